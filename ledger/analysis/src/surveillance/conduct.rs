//! Tracks orders from placement to gate closure.

use crate::surveillance::LATE_MS;
use crate::surveillance::watch::Watch;
use wattle_formats::event::{Action, EventBody, OrderId, OrderItem};
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

/// An accepted order.
#[derive(Debug, Clone)]
pub(super) struct AcceptedOrder {
    pub(super) participant: ParticipantId,
    /// The order, with its unfilled quantity.
    pub(super) item: OrderItem,
    pub(super) minimum: WattHours,
    /// When it was placed or last changed.
    pub(super) said_at: Timestamp,
    /// When it was withdrawn.
    pub(super) withdrawn_at: Option<Timestamp>,
    pub(super) traded: WattHours,
}

impl AcceptedOrder {
    /// Whether it was placed or last changed shortly before gate closure.
    pub(super) fn is_late(&self) -> bool {
        self.said_at.plus_millis(LATE_MS) >= self.item.interval.gate_closure()
    }
}

impl Watch {
    /// The participant that a key trades for.
    fn owner(&self, key: &PublicKey) -> Option<ParticipantId> {
        match self.holders.role(key) {
            Some(Role::Tenant(participant) | Role::Delegate(participant)) => Some(participant),
            _ => None,
        }
    }

    pub(super) fn order_event(&mut self, body: &EventBody, outcome: &[u16]) {
        // A list that was rejected as a whole has a single code.
        let code = |place: usize| outcome.get(place).or(outcome.first()).copied();
        let none = WattHours::ZERO;

        match &body.action {
            Action::PlaceOrders(items) => {
                for (place, item) in items.iter().enumerate() {
                    self.placed(body, place, code(place), *item, none);
                }
            }
            Action::PlaceOrdersWith(items) | Action::PlaceImmediate(items) => {
                for (place, with) in items.iter().enumerate() {
                    self.placed(body, place, code(place), with.order, with.minimum);
                }
            }
            Action::ChangeOrders(changes) => {
                for (place, change) in changes.iter().enumerate() {
                    if outcome.get(place) == Some(&0) {
                        self.changed(&change.order, change.quantity, change.limit);
                    }
                }
            }
            Action::CancelOrders(ids) => {
                for (place, id) in ids.iter().enumerate() {
                    let now = self.now;
                    if let (Some(&0), Some(order)) = (outcome.get(place), self.orders.get_mut(id)) {
                        order.withdrawn_at = Some(now);
                    }
                }
            }
            Action::CancelAll { point, interval } if outcome == [0] => {
                self.withdraws_all(body.author, *point, *interval);
            }
            _ => {}
        }
    }

    fn placed(
        &mut self,
        body: &EventBody,
        place: usize,
        code: Option<u16>,
        item: OrderItem,
        minimum: WattHours,
    ) {
        let Some(participant) = self.owner(&body.author) else {
            return;
        };

        // A rejected order can name any time. It counts at the nearest tradable interval, so that a
        // month's report does not depend on entries outside that month's cut.
        let now = DeliveryInterval::containing(self.now);
        if !self
            .period
            .contains(item.interval.clamp(now, now.plus(ORDER_HORIZON_INTERVALS)))
        {
            return;
        }
        if code == Some(0) {
            self.extend_range(item.interval);
        }

        let row = self.report.conduct.entry(participant).or_default();
        match code {
            Some(0) => {
                row.placed += 1;
                row.placed_wh += i128::from(item.quantity.0);
            }
            code => {
                let is = |rejection: Rejection| u64::from(code == Some(rejection.code()));
                row.refused += 1;
                row.refused_own += is(Rejection::CrossesOwnOrder);
                row.refused_affiliate += is(Rejection::CrossesAffiliate);
                return;
            }
        }

        let id = OrderId {
            key: body.author,
            sequence: body.sequence,
            item: u16::try_from(place).unwrap_or(u16::MAX),
        };
        let order = AcceptedOrder {
            participant,
            item,
            minimum,
            said_at: self.now,
            withdrawn_at: None,
            traded: WattHours::ZERO,
        };
        self.orders.insert(id, order);
    }

    fn changed(&mut self, id: &OrderId, quantity: WattHours, limit: wattle_market::units::Price) {
        let now = self.now;
        if let Some(order) = self.orders.get_mut(id) {
            (order.item.quantity, order.item.limit) = (quantity, limit);
            order.said_at = now;
            let row = self.report.conduct.entry(order.participant).or_default();
            row.changed += 1;
        }
    }

    /// Marks the orders that a `CancelAll` covers as withdrawn. Which orders are firm depends on
    /// the market mode, so the mark is cleared if an order later appears at gate closure.
    fn withdraws_all(
        &mut self,
        author: PublicKey,
        point: Option<PointId>,
        interval: Option<DeliveryInterval>,
    ) {
        let Some(owner) = self.owner(&author) else {
            return;
        };
        let is_delegate = matches!(self.holders.role(&author), Some(Role::Delegate(_)));
        let now = self.now;
        for (id, order) in &mut self.orders {
            let item = &order.item;
            let asked = point.is_none_or(|point| point == item.point)
                && interval.is_none_or(|interval| interval == item.interval);
            let is_his = order.participant == owner && (!is_delegate || id.key == author);
            let is_open = order.withdrawn_at.is_none() && item.quantity > WattHours::ZERO;
            if asked && is_his && is_open && now < item.interval.gate_closure() {
                order.withdrawn_at = Some(now);
            }
        }
    }

    /// Records a fill, or the order's closing at gate closure.
    pub(super) fn record_fill(&mut self, id: &OrderId, filled: WattHours) {
        if let Some(order) = self.orders.get_mut(id) {
            order.withdrawn_at = None;
            order.traded.0 = order.traded.0.saturating_add(filled.0);
            let open = order.item.quantity.0.saturating_sub(filled.0);
            order.item.quantity = WattHours(open.max(0));
        }
    }

    /// Drops the remainder of an immediate order. It never rested, so this is not a withdrawal.
    pub(super) fn remainder_gone(&mut self, id: &OrderId) {
        if let Some(order) = self.orders.get_mut(id) {
            order.item.quantity = WattHours::ZERO;
        }
    }
}
