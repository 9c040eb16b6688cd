//! Meter faults reported by gateways.

use serde::{Deserialize, Serialize};
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::MeterId;
use wattle_market::interval::Timestamp;

/// The maximum length of a notice, in bytes.
pub const NOTICE_BYTES_MAX: usize = 500;
/// A notice contains these words while the gateway withholds the readings of a working meter.
pub const HELD_NOTICE: &str = "held until the office decides";
/// A notice begins with these words while the meter's site has lost the grid.
pub const OFF_GRID_NOTICE: &str = "the site is off the grid";

/// A meter fault reported by a gateway.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeterNotice {
    /// The meter.
    pub meter: MeterId,
    /// The start of the fault, in park time.
    pub since_ms: Timestamp,
    /// The fault and its remedy.
    pub text: String,
}

impl MeterNotice {
    /// A notice about a meter, in effect since `since_ms`.
    #[must_use]
    pub fn new(meter: MeterId, since_ms: Timestamp, text: String) -> MeterNotice {
        MeterNotice {
            meter,
            since_ms,
            text,
        }
    }

    /// Whether it reports an outage of the grid, rather than a fault of the meter.
    #[must_use]
    pub fn is_off_grid(&self) -> bool {
        self.text.starts_with(OFF_GRID_NOTICE)
    }

    /// Where a notice is posted. Its text is the body, and the signed path has the text's hash.
    #[must_use]
    pub fn target(meter: MeterId, text: &str) -> String {
        format!("/v1/meters/{meter}/notice?sha256={}", Self::hash(text))
    }

    /// The hash of a notice's text.
    #[must_use]
    pub fn hash(text: &str) -> Hash {
        sha256(&[text.as_bytes()])
    }
}

/// The notices of all meters.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeterNotices {
    /// The total count.
    pub count: u64,
    /// The first 20, by meter.
    pub first: Vec<MeterNotice>,
}

impl MeterNotices {
    /// The maximum number of notices listed.
    pub(crate) const SHOWN_MAX: usize = 20;

    /// Counts all notices and keeps the first `Self::SHOWN_MAX`.
    #[must_use]
    pub fn of(all: Vec<MeterNotice>) -> MeterNotices {
        let mut first = all;
        let count = first.len() as u64;
        first.truncate(Self::SHOWN_MAX);
        MeterNotices { count, first }
    }
}
