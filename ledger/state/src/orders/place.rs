//! Validates and applies order placements, amendments and cancellations.

use crate::journal::AccountId;
use crate::orders::{Arrival, OpenOrder, OrderKey};
use crate::{Facts, State};
use wattle_formats::derived::Fact;
use wattle_formats::event::{OrderChange, OrderId, OrderItem};
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::{
    MINIMUM_ORDERS_PER_INTERVAL_MAX, OPEN_ORDERS_PER_PARTICIPANT_MAX, ORDER_HORIZON_INTERVALS,
};
use wattle_formats::registration::{ParticipantId, Point};
use wattle_formats::rejection::Rejection;
use wattle_market::book::Lifetime;
use wattle_market::exposure::{self, Excess};
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::{ENERGY_MAX_WH, PRICE_MAX};
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};

/// A new or amended order that awaits validation.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Candidate {
    /// The order's owner.
    pub(crate) participant: ParticipantId,
    /// The key that signed the request.
    pub(crate) author: PublicKey,
    pub(crate) item: OrderItem,
    /// The minimum fill, or zero for none.
    pub(crate) minimum: WattHours,
    /// For an amendment, the open order being replaced.
    pub(crate) replaced: Option<OrderKey>,
    /// In continuous trading, whether an unfilled remainder rests or is cancelled.
    pub(crate) lifetime: Lifetime,
}

/// A new order as it is recorded.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Placement {
    pub(crate) id: OrderId,
    pub(crate) item: OrderItem,
    /// The minimum fill, or zero for none.
    pub(crate) minimum: WattHours,
    /// Whether an unfilled remainder rests or is cancelled.
    pub(crate) lifetime: Lifetime,
    /// The event's leaf.
    pub(crate) leaf: u64,
}

/// Whether two orders are on opposite sides, with limits that allow a trade.
fn crosses(item: &OrderItem, other: &OrderItem) -> bool {
    match item.side {
        Side::Buy => other.side == Side::Sell && other.limit <= item.limit,
        Side::Sell => other.side == Side::Buy && other.limit >= item.limit,
    }
}

/// Whether an amendment reduces the quantity or makes the limit less competitive.
fn worsens(old: &OrderItem, new: &OrderItem) -> bool {
    let limit = match old.side {
        Side::Buy => new.limit < old.limit,
        Side::Sell => new.limit > old.limit,
    };
    limit || new.quantity < old.quantity
}

fn check_order_ranges(item: &OrderItem, minimum: WattHours) -> Result<(), Rejection> {
    if item.quantity.0 <= 0 {
        return Err(Rejection::QuantityZero);
    }
    if item.quantity.0 > ENERGY_MAX_WH {
        return Err(Rejection::QuantityTooLarge);
    }
    if !(0..=PRICE_MAX).contains(&item.limit.0) {
        return Err(Rejection::PriceOutOfBounds);
    }
    if minimum < WattHours::ZERO || minimum > item.quantity {
        return Err(Rejection::MinimumInvalid);
    }
    Ok(())
}

impl State {
    /// Validates an order and reserves its collateral. In continuous trading it is matched at once.
    pub(crate) fn place_order(
        &mut self,
        participant: ParticipantId,
        placement: &Placement,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let Placement { id, item, .. } = *placement;
        let candidate = Candidate {
            participant,
            author: id.key,
            item,
            minimum: placement.minimum,
            replaced: None,
            lifetime: placement.lifetime,
        };

        self.check_order(&candidate)?;
        let reserved = self.collateral_of(&item);
        let reserved = reserved.ok_or(Rejection::QuantityTooLarge)?;
        self.check_against_book(&candidate)?;
        self.accounts.reserve(participant, reserved)?;

        // Nothing below can be refused.
        let offset = self.registry.utc_offset_minutes();
        let placed = Some((&item, item.quantity));
        self.trading.delegations.count(&id, None, placed, offset);

        let order = OpenOrder {
            participant,
            item,
            reserved,
        };
        if !self.is_continuous(item.interval) {
            self.orders.insert(id, order, placement.minimum);
            return Ok(());
        }

        // The minimum fill applies only on arrival, and `check_against_book` has checked it.
        self.orders.insert(id, order, WattHours::ZERO);
        let arrival = Arrival {
            leaf: placement.leaf,
            item: id.item,
        };
        self.match_order(&id, &candidate, arrival, facts);
        Ok(())
    }

    /// Amends an open order's quantity and limit price, keeping its ID and minimum fill. In
    /// continuous trading it may trade at once.
    pub(crate) fn change_order(
        &mut self,
        participant: ParticipantId,
        author: PublicKey,
        change: &OrderChange,
        arrival: Arrival,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let key = self.open_order_of(participant, author, &change.order)?;
        let old = self.orders.open.get(&key).expect("a held order is open");
        let old_item = old.item;
        let freed = old.reserved;
        let item = OrderItem {
            quantity: change.quantity,
            limit: change.limit,
            ..old_item
        };

        // A continuous order is firm only after gate closure, which `check_order` reports instead.
        if worsens(&old_item, &item) && self.is_firm(key.0) && !self.is_continuous(key.0) {
            return Err(Rejection::TooLateToWorsen);
        }

        let minimum = self.orders.minimum(key.0, &key.1);
        let candidate = Candidate {
            participant,
            author,
            item,
            minimum,
            replaced: Some(key),
            lifetime: Lifetime::Resting,
        };
        self.check_order(&candidate)?;
        let reserved = self.collateral_of(&item);
        let reserved = reserved.ok_or(Rejection::QuantityTooLarge)?;
        self.check_against_book(&candidate)?;
        self.check_replacement_collateral(participant, freed, reserved)?;

        // Nothing below can be refused.
        let offset = self.registry.utc_offset_minutes();
        let changed = Some((&item, item.quantity));
        let delegations = &mut self.trading.delegations;
        delegations.count(&key.1, Some(&old_item), changed, offset);
        self.accounts.release(participant, freed);
        self.accounts.reserve_again(participant, reserved);

        let order = self
            .orders
            .open
            .get_mut(&key)
            .expect("a held order is open");
        (order.item, order.reserved) = (item, reserved);
        if self.is_continuous(key.0) {
            self.match_order(&key.1, &candidate, arrival, facts);
        }
        Ok(())
    }

    fn open_order_of(
        &self,
        participant: ParticipantId,
        author: PublicKey,
        order: &OrderId,
    ) -> Result<OrderKey, Rejection> {
        // A delegate key can amend or cancel only the orders that it placed.
        if self.trading.delegations.is_delegated(&author) && order.key != author {
            return Err(Rejection::UnknownOrder);
        }
        self.orders
            .key_of(participant, order)
            .ok_or(Rejection::UnknownOrder)
    }

    /// Whether the account covers `needed` once `freed` is released.
    fn check_replacement_collateral(
        &self,
        participant: ParticipantId,
        freed: Money,
        needed: Money,
    ) -> Result<(), Rejection> {
        let account = self.accounts.get(AccountId::Participant(participant));
        if account.available() + i128::from(freed.0) < i128::from(needed.0) {
            return Err(Rejection::InsufficientCollateral);
        }
        let reserved = i128::from(account.reserved.0) - i128::from(freed.0) + i128::from(needed.0);
        i64::try_from(reserved).map_err(|_| Rejection::AccountOverflow)?;
        Ok(())
    }

    /// Runs all order checks except the collateral check, in the order that rules.md specifies.
    fn check_order(&self, candidate: &Candidate) -> Result<(), Rejection> {
        let Candidate {
            participant, item, ..
        } = candidate;
        check_order_ranges(item, candidate.minimum)?;
        let point = self
            .registry
            .points()
            .get(&item.point)
            .ok_or(Rejection::UnknownPoint)?;
        if point.participant != *participant {
            return Err(Rejection::NotYourPoint);
        }
        self.check_interval(point, item.interval)?;
        self.check_solvent(*participant)?;
        let is_continuous = self.is_continuous(item.interval);
        if candidate.lifetime != Lifetime::Resting && !is_continuous {
            return Err(Rejection::NotContinuous);
        }
        self.trading.admit(item)?;
        self.check_counts(candidate)?;
        let own: Vec<&OrderItem> = self.others_of(*participant, candidate).collect();
        self.check_exposure(point, item.interval, item.side, item.quantity, &own)?;
        self.check_crossing(candidate, &own)?;
        let replaced = candidate
            .replaced
            .and_then(|key| self.orders.open.get(&key));
        let replaced = replaced.map(|order| &order.item);
        let offset = self.registry.utc_offset_minutes();
        self.trading.delegations.check(candidate, replaced, offset)
    }

    pub(crate) fn check_interval(
        &self,
        point: &Point,
        interval: DeliveryInterval,
    ) -> Result<(), Rejection> {
        if interval < self.registry.first_interval() {
            return Err(Rejection::BeforeFirstInterval);
        }
        if point.from > interval {
            return Err(Rejection::PointNotActive);
        }
        if self.registry.tenancy().has_ended(point.id, interval) {
            return Err(Rejection::PointEnded);
        }
        self.clock().check_gate(interval)?;
        let today = DeliveryInterval::containing(self.clock().time);
        if interval.0 > today.0 + ORDER_HORIZON_INTERVALS {
            return Err(Rejection::TooFarAhead);
        }
        self.check_read(point.id, interval)
    }

    fn check_counts(&self, candidate: &Candidate) -> Result<(), Rejection> {
        // Amendments and immediate orders do not add to the number of open orders.
        if candidate.replaced.is_some() || candidate.lifetime != Lifetime::Resting {
            return Ok(());
        }
        if self.orders.held_by(candidate.participant) >= OPEN_ORDERS_PER_PARTICIPANT_MAX {
            return Err(Rejection::TooManyOrders);
        }
        let interval = candidate.item.interval;
        if candidate.minimum == WattHours::ZERO || self.is_continuous(interval) {
            return Ok(());
        }
        let own = self
            .orders
            .open_in_interval(candidate.participant, interval);
        let with_minimum = own.filter(|(key, _)| self.orders.minimums.contains(key));
        if with_minimum.count() >= MINIMUM_ORDERS_PER_INTERVAL_MAX {
            return Err(Rejection::TooManyMinimums);
        }
        Ok(())
    }

    pub(super) fn collateral_of(&mut self, item: &OrderItem) -> Option<Money> {
        let prices = self.registry.cover_prices(item.interval);
        prices.order(item.side, item.quantity, item.limit)
    }

    /// A participant's open orders in the candidate's interval, except the one being amended.
    fn others_of(
        &self,
        participant: ParticipantId,
        candidate: &Candidate,
    ) -> impl Iterator<Item = &OrderItem> {
        let replaced = candidate.replaced;
        self.orders
            .open_in_interval(participant, candidate.item.interval)
            .filter(move |(key, _)| Some(**key) != replaced)
            .map(|(_, order)| &order.item)
    }

    /// Checks that a point's exposure on one side of an interval stays within its rated power and
    /// the position limit. Exposure covers its trades, its open orders in `own`, its block orders
    /// and the new `quantity`.
    pub(crate) fn check_exposure(
        &self,
        point: &Point,
        interval: DeliveryInterval,
        side: Side,
        quantity: WattHours,
        own: &[&OrderItem],
    ) -> Result<(), Rejection> {
        let open = own
            .iter()
            .filter(|item| item.point == point.id && item.side == side)
            .map(|item| i128::from(item.quantity.0))
            .sum::<i128>();
        let bundled = self.open_block_quantity(point.participant, point.id, interval, side);
        let open = open + bundled + i128::from(quantity.0);
        let open = i64::try_from(open).map_err(|_| Rejection::ExceedsCapacity)?;
        let capacity = match side {
            Side::Sell => point.generation_w,
            Side::Buy => self.registry.lease_of(point, interval).connection_w,
        };
        let traded = self.orders.position(interval, point.id).forward;
        exposure::check(&traded, side, WattHours(open), capacity).map_err(|excess| match excess {
            Excess::Capacity => Rejection::ExceedsCapacity,
            Excess::Position => Rejection::PositionTooLarge,
        })
    }

    /// A participant's open orders in an interval.
    pub(crate) fn own_items(
        &self,
        participant: ParticipantId,
        interval: DeliveryInterval,
    ) -> Vec<&OrderItem> {
        let own = self.orders.open_in_interval(participant, interval);
        own.map(|(_, order)| &order.item).collect()
    }

    /// Whether a participant has an open order on one side for an interval.
    pub(crate) fn has_order(
        &self,
        participant: ParticipantId,
        interval: DeliveryInterval,
        side: Side,
    ) -> bool {
        let mut own = self.orders.open_in_interval(participant, interval);
        own.any(|(_, order)| order.item.side == side)
    }

    /// Self-trade prevention: an order must not cross one of the same participant or an affiliate.
    /// A block order's leg has no limit price, so it crosses every order on the other side.
    fn check_crossing(&self, candidate: &Candidate, own: &[&OrderItem]) -> Result<(), Rejection> {
        let item = &candidate.item;
        let has_leg = |participant: ParticipantId| {
            self.has_leg(participant, item.interval, item.side.opposite())
        };
        if own.iter().any(|other| crosses(item, other)) || has_leg(candidate.participant) {
            return Err(Rejection::CrossesOwnOrder);
        }
        let meets = |affiliate: ParticipantId| {
            let mut others = self.others_of(affiliate, candidate);
            others.any(|other| crosses(item, other)) || has_leg(affiliate)
        };
        let affiliates = self.trading.affiliates.of(candidate.participant);
        if affiliates.into_iter().any(meets) {
            return Err(Rejection::CrossesAffiliate);
        }
        Ok(())
    }

    /// Cancels an open order, unless it is firm.
    pub(crate) fn cancel_order(
        &mut self,
        participant: ParticipantId,
        author: PublicKey,
        id: &OrderId,
    ) -> Result<(), Rejection> {
        let key = self.open_order_of(participant, author, id)?;
        if self.is_firm(key.0) {
            return Err(if self.is_continuous(key.0) {
                Rejection::GateClosed
            } else {
                Rejection::TooLateToCancel
            });
        }
        self.withdraw_order(&key);
        Ok(())
    }

    /// Removes an open order and releases its collateral.
    pub(super) fn withdraw_order(&mut self, key: &OrderKey) {
        let order = self.orders.remove(key).expect("a held order is open");
        self.accounts.release(order.participant, order.reserved);
        let offset = self.registry.utc_offset_minutes();
        let delegations = &mut self.trading.delegations;
        delegations.count(&key.1, Some(&order.item), None, offset);
    }

    /// Cancels a participant's open orders, optionally for one point or interval. Firm orders stay
    /// open, and the fact reports their number.
    pub(crate) fn cancel_all(
        &mut self,
        participant: ParticipantId,
        author: PublicKey,
        point: Option<PointId>,
        interval: Option<DeliveryInterval>,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        if let Some(id) = point {
            let point = self.registry.points().get(&id);
            if point.ok_or(Rejection::UnknownPoint)?.participant != participant {
                return Err(Rejection::NotYourPoint);
            }
        }
        let is_delegated = self.trading.delegations.is_delegated(&author);
        let held = self.orders.held.get(&participant).into_iter().flatten();
        let meant = held.filter(|key| {
            let order = self.orders.open.get(key).expect("a held order is open");
            interval.is_none_or(|interval| key.0 == interval)
                && point.is_none_or(|point| order.item.point == point)
                && (!is_delegated || key.1.key == author)
        });
        let (firm, free): (Vec<OrderKey>, Vec<OrderKey>) =
            meant.partition(|key| self.is_firm(key.0));
        for key in &free {
            self.withdraw_order(key);
        }
        let count = |keys: &[OrderKey]| {
            u32::try_from(keys.len()).expect("a participant has at most 4,000 open orders")
        };
        let fact = Fact::OrdersCancelled {
            cancelled: count(&free),
            firm: count(&firm),
        };
        facts.push((Some(participant), fact));
        Ok(())
    }
}
