//! The period that a month's hand readings cover.

use crate::registration::MeterId;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::units::WattHours;

/// What a month's hand readings cover, in a park with a reading rule.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct ReadingPeriod {
    /// The month's reading day.
    pub day: u8,
    /// The reading day of the month before.
    pub previous_day: u8,
    /// The median first and last interval of the tenants' hand-read meters.
    pub tenants: (DeliveryInterval, DeliveryInterval),
    /// The first and last interval of the main meter, if hand readings give both.
    pub main: Option<(DeliveryInterval, DeliveryInterval)>,
    /// How many intervals before the month a register at its start may have been read.
    pub lead: u64,
    /// The interval meters' net use in the reading period, less that in the month. Null if unknown.
    pub interval_difference: Option<WattHours>,
}

impl ReadingPeriod {
    /// The lead of some readings of a month. They have one if only their start is the month's.
    pub fn lead_of(
        &self,
        read: (DeliveryInterval, DeliveryInterval),
        month: (DeliveryInterval, DeliveryInterval),
    ) -> u64 {
        self.lead * u64::from(read.0 == month.0 && read.1 != month.1)
    }

    /// A main meter's energy, scaled from its reading period to the length of a month.
    pub fn prorated(
        &self,
        energy: WattHours,
        month: (DeliveryInterval, DeliveryInterval),
    ) -> WattHours {
        let main = self.main.unwrap_or(month);
        let length = |period: (_, _)| IntervalRange::from(period).length().max(1);
        let read = length(main) + i128::from(self.lead_of(main, month));
        WattHours(crate::books::narrow(
            i128::from(energy.0) * length(month) / read,
        ))
    }
}

/// The meters that are read by hand in a month.
#[derive(Debug, Clone, Default)]
pub struct HandReadMeters {
    /// When each of the tenants' meters was in use, as far as that limits the month's readings.
    pub in_use: BTreeMap<MeterId, (DeliveryInterval, DeliveryInterval)>,
    /// Those among them that count generation or exports.
    pub of_plants: BTreeSet<MeterId>,
    /// Whether the month before had no reading period, so that its opening registers have a lead.
    pub is_first_period: bool,
}
