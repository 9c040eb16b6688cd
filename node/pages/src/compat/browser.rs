//! The former page for browser keys, which [`crate::devices`] and [`crate::join`] replace.

use tr::tr;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::ParticipantId;
use wattle_market::point::PointId;

use crate::frame::Content;

/// How far a browser's key has come.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Standing {
    /// There is none yet.
    Missing,
    /// The tenant has let it trade.
    Trades,
    /// It ended.
    Ended,
    /// It can be let trade: the message that it signs to show that it is there.
    New {
        /// The key.
        key: PublicKey,
        /// In hexadecimal.
        message: String,
    },
    /// Who is signed in is not the tenant himself, who alone lets others trade.
    NotTheTenant,
}

/// Everything on the page.
#[derive(Debug)]
pub struct Browser {
    /// Whose.
    pub participant: ParticipantId,
    /// His points.
    pub points: Vec<PointId>,
    /// The key.
    pub standing: Standing,
    /// Until when it may trade if the tenant takes the example as it is: `2026-12-24`.
    pub until: String,
}

/// Explains how to add a device.
#[deprecated(since = "0.2.0", note = "use `devices::devices`")]
pub fn browser(_: &Browser) -> Content {
    Content {
        title: tr!("Linked devices"),
        body: crate::devices::adding(),
    }
}
