//! The day-ahead auction: its schedule and its block orders. The released names say `joint` for the
//! auction and `Bundle` for a block order.
//!
//! At noon on the previous day, a local day's intervals are cleared together
//! ([`wattle_market::joint`]), so that a block order can span several of them. Unfilled ordinary
//! orders go on to each interval's call auction.

mod auction;
mod place;
mod sound;

use crate::rows::parts;
use crate::rows::table::Table;
use crate::trading::delegation::day_of;
use crate::{State, table_number};
use bincode::{Decode, Encode};
pub(crate) use place::BlockOrderTerms;
use wattle_formats::event::OrderId;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::Money;

/// The day-ahead auction runs 12 hours before the local day begins.
pub const BEFORE_DAY_MS: u64 = 12 * 60 * 60 * 1000;

/// A block order that awaits its auction.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct OpenBundle {
    /// The participant who placed it.
    pub participant: ParticipantId,
    /// The point that all legs are for.
    pub point: PointId,
    /// Its legs, intervals ascending.
    pub legs: Vec<Leg>,
    /// The minimum net proceeds, negative for a maximum net cost.
    pub limit: Money,
    /// Collateral held for it.
    pub reserved: Money,
}

impl OpenBundle {
    fn leg_at(&self, interval: DeliveryInterval) -> Option<&Leg> {
        let found = self
            .legs
            .binary_search_by(|leg| leg.interval.cmp(&interval));
        found.ok().map(|place| &self.legs[place])
    }
}

/// The progress of the day-ahead auctions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct DayAheadProgress {
    /// The first interval of the first day.
    pub from: DeliveryInterval,
    /// The first interval of the next day to be cleared.
    pub next: DeliveryInterval,
}

/// Open block orders and the progress of the auctions.
#[derive(Debug, Clone)]
pub struct Joint {
    course: Table<(), DayAheadProgress>,
    /// By the first interval of the local day.
    bundles: Table<(DeliveryInterval, OrderId), OpenBundle>,
}

parts!(Joint { course, bundles });

impl Default for Joint {
    fn default() -> Joint {
        Joint {
            course: Table::new(table_number::JOINT_COURSE),
            bundles: Table::new(table_number::BUNDLES),
        }
    }
}

impl Joint {
    /// The auctions' progress, or `None` before activation.
    pub fn course(&self) -> Option<&DayAheadProgress> {
        self.course.get(&())
    }

    /// Open block orders by day and id.
    pub fn bundles(&self) -> &Table<(DeliveryInterval, OrderId), OpenBundle> {
        &self.bundles
    }

    /// The open block orders of a day.
    pub fn of_day(&self, day: DeliveryInterval) -> impl Iterator<Item = (&OrderId, &OpenBundle)> {
        let least = OrderId::LEAST;
        self.bundles
            .range((day, least)..(day.next(), least))
            .map(|((_, id), bundle)| (id, bundle))
    }

    /// The legs of a participant's open block orders in an interval of the day.
    fn legs_at(
        &self,
        participant: ParticipantId,
        day: DeliveryInterval,
        interval: DeliveryInterval,
    ) -> impl Iterator<Item = (PointId, &Leg)> {
        self.of_day(day)
            .filter(move |(_, bundle)| bundle.participant == participant)
            .filter_map(move |(_, bundle)| Some((bundle.point, bundle.leg_at(interval)?)))
    }

    fn is_committed(&self, point: PointId, from: DeliveryInterval) -> bool {
        let mut bundles = self.bundles.iter().map(|(_, bundle)| bundle);
        bundles.any(|bundle| bundle.point == point && bundle.reaches(from))
    }
}

impl OpenBundle {
    fn reaches(&self, from: DeliveryInterval) -> bool {
        self.legs.last().is_some_and(|leg| leg.interval >= from)
    }
}

/// When the day-ahead auction of the day that begins with `day` is due: noon of the day before.
pub fn joint_auction_due(day: DeliveryInterval) -> Timestamp {
    day.start().minus_millis(BEFORE_DAY_MS)
}

impl State {
    /// Activates the day-ahead auction for the local day that begins at `from`, and all later days.
    pub(crate) fn activate_joint(&mut self, from: DeliveryInterval) -> Result<(), Rejection> {
        let clock = self.clock();
        clock.check_gate(from)?;
        let is_begun = |course: &DayAheadProgress| course.next > course.from;
        if self.joint.course().is_some_and(is_begun) || !self.joint.bundles.is_empty() {
            return Err(Rejection::RulesActive);
        }
        if day_of(from, self.registry.utc_offset_minutes()) != from {
            return Err(Rejection::NotStartOfDay);
        }
        if clock.time >= joint_auction_due(from) {
            return Err(Rejection::JointAuctionOver);
        }
        let course = DayAheadProgress { from, next: from };
        self.joint.course.insert((), course);
        Ok(())
    }

    /// Whether a point has open orders, forward trades or block orders at or after an interval.
    pub(crate) fn is_committed(
        &self,
        participant: ParticipantId,
        point: PointId,
        from: DeliveryInterval,
    ) -> bool {
        self.orders.is_committed(participant, point, from) || self.joint.is_committed(point, from)
    }

    /// Whether anybody has open orders, unsettled trades or block orders at or after an interval.
    pub(crate) fn is_used_from(&self, from: DeliveryInterval) -> bool {
        let mut bundles = self.joint.bundles.iter();
        self.orders.is_used_from(from) || bundles.any(|(_, bundle)| bundle.reaches(from))
    }

    /// The total quantity of a participant's open block order legs for one point, interval and
    /// side.
    pub(crate) fn open_block_quantity(
        &self,
        participant: ParticipantId,
        point: PointId,
        interval: DeliveryInterval,
        side: Side,
    ) -> i128 {
        self.bundle_legs(participant, interval)
            .filter(|(at, leg)| *at == point && leg.side == side)
            .map(|(_, leg)| i128::from(leg.quantity.0))
            .sum()
    }

    /// Whether a participant has a block order that trades on one side in an interval.
    pub(crate) fn has_leg(
        &self,
        participant: ParticipantId,
        interval: DeliveryInterval,
        side: Side,
    ) -> bool {
        self.bundle_legs(participant, interval)
            .any(|(_, leg)| leg.side == side)
    }

    fn bundle_legs(
        &self,
        participant: ParticipantId,
        interval: DeliveryInterval,
    ) -> impl Iterator<Item = (PointId, &Leg)> {
        let offset = self.registry.utc_offset_minutes();
        let joint = (!self.joint.bundles.is_empty()).then_some(&self.joint);
        joint.into_iter().flat_map(move |joint| {
            let day = day_of(interval, offset);
            joint.legs_at(participant, day, interval)
        })
    }
}
