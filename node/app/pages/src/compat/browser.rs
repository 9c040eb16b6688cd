//! The former page for browser keys, which [`crate::devices`] and [`crate::join`] replace.

use tr::tr;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::ParticipantId;
use wattle_market::point::PointId;

use crate::frame::Content;

/// The authorization status of a browser's key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Standing {
    /// There is none yet.
    Missing,
    /// The tenant has authorized it to trade.
    Trades,
    /// It ended.
    Ended,
    /// It can be authorized, by signing a message that proves possession of the key.
    New {
        /// The key.
        key: PublicKey,
        /// In hexadecimal.
        message: String,
    },
    /// The signed-in user is not the tenant, who alone can authorize keys.
    NotTheTenant,
}

/// Everything on the page.
#[derive(Debug)]
pub struct Browser {
    /// The tenant.
    pub participant: ParticipantId,
    /// The tenant's points.
    pub points: Vec<PointId>,
    /// The key.
    pub standing: Standing,
    /// The suggested expiry date of the authorization, such as `2026-12-24`.
    pub until: String,
}

/// Explains how to add a device.
#[deprecated(since = "0.2.0", note = "use `devices::devices`")]
pub fn browser(_: &Browser) -> Content {
    Content {
        title: tr!("Linked devices"),
        body: crate::devices::add_device_help(),
    }
}
