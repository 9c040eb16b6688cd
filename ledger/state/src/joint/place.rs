//! Placing and cancelling bundles.

use crate::State;
use crate::joint::{OpenBundle, joint_auction_due};
use crate::trading::delegation::day_of;
use wattle_formats::event::OrderId;
use wattle_formats::limits::BUNDLES_PER_PARTICIPANT_MAX;
use wattle_formats::registration::{MarketMode, ParticipantId, Point};
use wattle_formats::rejection::Rejection;
use wattle_market::collateral::bundle_collateral;
use wattle_market::interval::DeliveryInterval;
use wattle_market::joint::Leg;
use wattle_market::limits::{
    BUNDLE_ENERGY_MAX_WH, BUNDLE_LEGS_MAX, BUNDLES_MAX, ENERGY_MAX_WH, PRICE_MAX,
};
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};

/// The terms of a submitted block order.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BlockOrderTerms<'a> {
    /// The point that all legs are for.
    pub(crate) point: PointId,
    /// The legs.
    pub(crate) legs: &'a [Leg],
    /// The minimum net proceeds, negative for a maximum net cost.
    pub(crate) limit: Money,
}

impl BlockOrderTerms<'_> {
    /// Runs the checks that need no state, and returns the first interval of the delivery day.
    pub(super) fn check(&self, utc_offset_minutes: i16) -> Result<DeliveryInterval, Rejection> {
        let legs = self.legs;
        let day = |leg: &Leg| day_of(leg.interval, utc_offset_minutes);
        let first = legs.first().ok_or(Rejection::LegsInvalid)?;
        if legs.len() > BUNDLE_LEGS_MAX
            || legs
                .windows(2)
                .any(|pair| pair[0].interval >= pair[1].interval)
            || legs.iter().any(|leg| day(leg) != day(first))
        {
            return Err(Rejection::LegsInvalid);
        }
        if legs.iter().any(|leg| leg.quantity <= WattHours::ZERO) {
            return Err(Rejection::QuantityZero);
        }
        let energy: i128 = legs.iter().map(|leg| i128::from(leg.quantity.0)).sum();
        if legs.iter().any(|leg| leg.quantity.0 > ENERGY_MAX_WH)
            || energy > i128::from(BUNDLE_ENERGY_MAX_WH)
        {
            return Err(Rejection::QuantityTooLarge);
        }
        if i128::from(self.limit.0).abs() > energy * i128::from(PRICE_MAX) {
            return Err(Rejection::BundleLimitInvalid);
        }
        Ok(day(first))
    }
}

impl State {
    /// Validates a block order, reserves its collateral and stores it for the day-ahead auction.
    pub(crate) fn place_bundle(
        &mut self,
        participant: ParticipantId,
        id: OrderId,
        bundle: &BlockOrderTerms,
    ) -> Result<(), Rejection> {
        let day = bundle.check(self.registry.utc_offset_minutes())?;
        let point = self
            .registry
            .points()
            .get(&bundle.point)
            .ok_or(Rejection::UnknownPoint)?;
        if point.participant != participant {
            return Err(Rejection::NotYourPoint);
        }

        self.check_day(day)?;
        for leg in bundle.legs {
            self.check_leg(point, leg)?;
        }

        self.check_solvent(participant)?;
        self.check_bundle_counts(participant, day)?;
        for leg in bundle.legs {
            let own = self.own_items(participant, leg.interval);
            self.check_exposure(point, leg.interval, leg.side, leg.quantity, &own)?;
        }
        self.check_legs_cross(participant, bundle.legs)?;

        let reserved = self.collateral_of_bundle(bundle)?;
        self.accounts.reserve(participant, reserved)?;

        // Nothing below can be refused.
        let open = OpenBundle {
            participant,
            point: bundle.point,
            legs: bundle.legs.to_vec(),
            limit: bundle.limit,
            reserved,
        };
        self.joint.bundles.insert((day, id), open);
        Ok(())
    }

    /// Checks that a day has a day-ahead auction that is not yet due.
    fn check_day(&self, day: DeliveryInterval) -> Result<(), Rejection> {
        let course = self.joint.course().filter(|course| course.from <= day);
        let course = course.ok_or(Rejection::NoJointAuction)?;
        if day < course.next || self.clock().time >= joint_auction_due(day) {
            return Err(Rejection::JointAuctionOver);
        }
        Ok(())
    }

    fn check_leg(&self, point: &Point, leg: &Leg) -> Result<(), Rejection> {
        self.check_interval(point, leg.interval)?;
        if self.trading.modes.at(leg.interval) != MarketMode::CallAuction {
            return Err(Rejection::NotJoint);
        }
        if self.trading.halts.is_halted(leg.interval) {
            return Err(Rejection::MarketHalted);
        }
        Ok(())
    }

    fn check_bundle_counts(
        &self,
        participant: ParticipantId,
        day: DeliveryInterval,
    ) -> Result<(), Rejection> {
        let of_day = || self.joint.of_day(day);
        let own = of_day().filter(|(_, bundle)| bundle.participant == participant);
        if own.count() >= BUNDLES_PER_PARTICIPANT_MAX {
            return Err(Rejection::TooManyBundles);
        }
        if of_day().count() >= BUNDLES_MAX {
            return Err(Rejection::JointAuctionFull);
        }
        Ok(())
    }

    /// Self-trade prevention. A leg has no limit price, so it crosses any order on the other side.
    fn check_legs_cross(&self, participant: ParticipantId, legs: &[Leg]) -> Result<(), Rejection> {
        let meets = |participant: ParticipantId| {
            legs.iter().any(|leg| {
                let side = leg.side.opposite();
                self.has_leg(participant, leg.interval, side)
                    || self.has_order(participant, leg.interval, side)
            })
        };
        if meets(participant) {
            return Err(Rejection::CrossesOwnOrder);
        }
        let affiliates = self.trading.affiliates.of(participant);
        if affiliates.into_iter().any(meets) {
            return Err(Rejection::CrossesAffiliate);
        }
        Ok(())
    }

    fn collateral_of_bundle(&mut self, bundle: &BlockOrderTerms) -> Result<Money, Rejection> {
        let prices = |interval| self.registry.cover_prices(interval);
        bundle_collateral(bundle.legs, bundle.limit, prices).ok_or(Rejection::QuantityTooLarge)
    }

    /// Cancels a block order before its auction.
    pub(crate) fn cancel_bundle(
        &mut self,
        participant: ParticipantId,
        id: &OrderId,
    ) -> Result<(), Rejection> {
        let is_meant = |of: &OrderId, row: &OpenBundle| of == id && row.participant == participant;
        let found = self
            .joint
            .bundles
            .iter()
            .find(|((_, of), row)| is_meant(of, row))
            .map(|(key, _)| *key);
        let key = found.ok_or(Rejection::UnknownBundle)?;
        if self.clock().time >= joint_auction_due(key.0) {
            return Err(Rejection::JointAuctionOver);
        }
        let row = self.joint.bundles.remove(&key);
        let row = row.expect("the bundle was just found");
        self.accounts.release(participant, row.reserved);
        Ok(())
    }
}
