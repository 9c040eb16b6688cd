//! Tracks a point's orders for the interval, from placement to gate closure.

use crate::explain::gather::ExplanationInputs;
use crate::explain::{Auction, Continuous, ExplainError, FillUsed, OrderOutcome, OrderUsed};
use wattle_formats::derived::{BundleState, Fact};
use wattle_formats::event::{Action, EventBody, OrderId, OrderItem};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::Role;
use wattle_market::units::{Price, WattHours};

impl ExplanationInputs {
    /// Records an event if it concerns the point's orders.
    pub(super) fn order_event(&mut self, entry: u64, body: &EventBody, outcome: &[u16]) {
        // A list that was rejected as a whole has a single code.
        let code = |place: usize| outcome.get(place).or(outcome.first()).copied();
        let is_done = |place: usize| outcome.get(place) == Some(&0);

        match &body.action {
            Action::PlaceOrders(items) => {
                for (place, item) in items.iter().enumerate() {
                    self.placed(entry, body, place, code(place), item, None);
                }
            }
            Action::PlaceOrdersWith(items) | Action::PlaceImmediate(items) => {
                for (place, with) in items.iter().enumerate() {
                    let minimum = Some(with.minimum).filter(|minimum| minimum.0 != 0);
                    self.placed(entry, body, place, code(place), &with.order, minimum);
                }
            }
            Action::ChangeOrders(changes) => {
                for (place, change) in changes.iter().enumerate() {
                    let known = self.orders.get_mut(&change.order);
                    if let (true, Some(order)) = (is_done(place), known) {
                        (order.quantity, order.limit) = (change.quantity, change.limit);
                        order.changed_by.push(entry);
                    }
                }
            }
            Action::CancelOrders(ids) => {
                for (place, id) in ids.iter().enumerate() {
                    if let (true, Some(order)) = (is_done(place), self.orders.get_mut(id)) {
                        order.fate = OrderOutcome::Cancelled { by_entry: entry };
                    }
                }
            }
            Action::PlaceBundle { point, legs, limit } if *point == self.of => {
                let leg = legs.iter().find(|leg| leg.interval == self.interval);
                if let Some(leg) = leg {
                    let item = OrderItem {
                        point: *point,
                        interval: leg.interval,
                        side: leg.side,
                        quantity: leg.quantity,
                        limit: Price::ZERO,
                    };
                    let id = self.placed(entry, body, 0, code(0), &item, None);
                    if let Some(order) = id.and_then(|id| self.orders.get_mut(&id)) {
                        order.bundle = Some(*limit);
                    }
                }
            }
            Action::CancelBundle { bundle } if outcome == [0] => {
                if let Some(order) = self.orders.get_mut(bundle) {
                    order.fate = OrderOutcome::Cancelled { by_entry: entry };
                }
            }
            Action::CancelAll { point, interval } if outcome == [0] => {
                let asked = point.is_none_or(|point| point == self.of)
                    && interval.is_none_or(|interval| interval == self.interval);
                // An order that is firm, or awaits a late gate closure, is not really cancelled.
                // Its leaf at gate closure then overwrites this outcome.
                if asked {
                    self.cancel_all(entry, body.author);
                }
            }
            _ => {}
        }
    }

    fn placed(
        &mut self,
        entry: u64,
        body: &EventBody,
        place: usize,
        code: Option<u16>,
        item: &OrderItem,
        minimum: Option<WattHours>,
    ) -> Option<OrderId> {
        if (item.point, item.interval) != (self.of, self.interval) {
            return None;
        }
        let id = OrderId {
            key: body.author,
            sequence: body.sequence,
            item: u16::try_from(place).unwrap_or(u16::MAX),
        };
        let fate = match code {
            Some(code) if code != 0 => OrderOutcome::Refused { code },
            _ => OrderOutcome::Unknown,
        };
        let order = OrderUsed {
            order: id.to_string(),
            entry,
            side: item.side,
            quantity: item.quantity,
            limit: item.limit,
            minimum,
            changed_by: Vec::new(),
            missed: None,
            fills: Vec::new(),
            bundle: None,
            fate,
        };
        self.orders.insert(id, order);
        Some(id)
    }

    fn cancel_all(&mut self, entry: u64, author: PublicKey) {
        let registry = &self.ledger.state().registry;
        let role = registry.keys().get(&author).map(|record| record.role);
        let holder = registry.points().get(&self.of);
        let holder = holder.map(|point| Role::Tenant(point.participant));
        for (id, order) in self.orders.iter_mut() {
            // A delegated key cancels only its own orders.
            let is_his = id.key == author || role == holder;
            // Only `CancelBundle` cancels a block order.
            if is_his && order.fate == OrderOutcome::Unknown && order.bundle.is_none() {
                order.fate = OrderOutcome::Cancelled { by_entry: entry };
            }
        }
    }

    /// Records a fact if it concerns the interval's trading.
    pub(super) fn gate_fact(&mut self, entry: u64, fact: &Fact) -> Result<(), ExplainError> {
        let fill = |filled, price, role| FillUsed {
            entry,
            filled,
            price,
            role,
        };

        match fact {
            Fact::IntervalCleared {
                interval,
                price,
                volume,
                bids,
                offers,
            } if *interval == self.interval => {
                self.auction = Some(Auction {
                    entry,
                    price: *price,
                    volume: *volume,
                    bids: *bids,
                    offers: *offers,
                    is_halted: false,
                });
            }
            Fact::AuctionHalted {
                interval,
                bids,
                offers,
            } if *interval == self.interval => {
                self.auction = Some(Auction {
                    entry,
                    price: None,
                    volume: WattHours::ZERO,
                    bids: *bids,
                    offers: *offers,
                    is_halted: true,
                });
            }
            Fact::ContinuousClosed {
                interval,
                trades,
                traded,
                bids,
                offers,
            } if *interval == self.interval => {
                self.continuous = Some(Continuous {
                    entry,
                    trades: *trades,
                    volume: traded.volume,
                    average: traded.price,
                    bids: *bids,
                    offers: *offers,
                });
            }
            Fact::OrderMatched {
                order,
                item,
                filled,
                price,
                role,
            } => self.record_fill(order, fill(*filled, *price, Some(*role)), item.quantity),
            Fact::JointFilled {
                order,
                item,
                filled,
                price,
            } => self.record_fill(order, fill(*filled, *price, None), item.quantity),
            Fact::BundleClosed {
                bundle,
                legs,
                prices,
                state,
                ..
            } => {
                let mut legs = legs.iter().zip(prices);
                let leg = legs.find(|(leg, _)| leg.interval == self.interval);
                match (state, leg) {
                    (BundleState::Accepted, Some((leg, price))) => {
                        self.record_fill(bundle, fill(leg.quantity, *price, None), leg.quantity);
                    }
                    _ => {
                        if let Some(known) = self.orders.get_mut(bundle) {
                            known.fate = OrderOutcome::Closed {
                                by_entry: entry,
                                filled: WattHours::ZERO,
                                price: None,
                            };
                        }
                    }
                }
            }
            Fact::RemainderCancelled { order, .. } => {
                if let Some(known) = self.orders.get_mut(order) {
                    known.fate = OrderOutcome::Cancelled { by_entry: entry };
                }
            }
            Fact::MinimumMissed { order, .. } => {
                if let Some(known) = self.orders.get_mut(order) {
                    known.missed = Some(entry);
                }
            }
            Fact::OrderClosed {
                order,
                item,
                filled,
                price,
            } if item.point == self.of && item.interval == self.interval => {
                let known = self.orders.get_mut(order);
                let known = known.ok_or(ExplainError::Malformed(entry))?;
                known.fate = OrderOutcome::Closed {
                    by_entry: entry,
                    filled: *filled,
                    price: *price,
                };
            }
            _ => {}
        }

        Ok(())
    }

    /// Records a fill before gate closure, for an order or block leg with `open` Wh remaining.
    fn record_fill(&mut self, order: &OrderId, fill: FillUsed, open: WattHours) {
        if let Some(known) = self.orders.get_mut(order) {
            known.fills.push(fill);
            // A fully filled order has no further leaf.
            if fill.filled == open {
                known.fate = OrderOutcome::Traded {
                    by_entry: fill.entry,
                };
            }
        }
    }
}
