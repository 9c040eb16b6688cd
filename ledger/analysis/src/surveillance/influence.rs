//! Reruns auctions, both unchanged and without each participant's late orders.

use crate::surveillance::Influence;
use wattle_formats::event::{OrderId, OrderItem};
use wattle_formats::hash::Hash;
use wattle_formats::registration::ParticipantId;
use wattle_market::auction::Quote;
use wattle_market::interval::DeliveryInterval;
use wattle_market::minimum::{MinimumQuote, clear_with_minimums, clear_with_minimums_by_lot};
use wattle_market::order::Side;
use wattle_market::units::{Price, WattHours};
use wattle_ordered::{Map, Set};

/// An order that was open when its gate closed.
#[derive(Debug, Clone, Copy)]
pub(super) struct OrderAtGate {
    pub(super) participant: ParticipantId,
    pub(super) lot: Hash,
    pub(super) item: OrderItem,
    pub(super) filled: WattHours,
    pub(super) minimum: WattHours,
    pub(super) is_late: bool,
}

/// A call auction as the log has it.
#[derive(Debug, Clone)]
pub(super) struct Gate {
    pub(super) interval: DeliveryInterval,
    pub(super) entry: u64,
    pub(super) price: Option<Price>,
    pub(super) volume: WattHours,
    /// Whether ties between equal orders are broken by a draw.
    pub(super) is_fair: bool,
    /// Whether unfilled orders bound the price.
    pub(super) is_clamped: bool,
    pub(super) orders: Map<OrderId, OrderAtGate>,
}

impl Gate {
    fn quotes(
        &self,
        side: Side,
        takes_part: &impl Fn(&OrderAtGate) -> bool,
    ) -> Vec<MinimumQuote<OrderId>> {
        let orders = self.orders.iter();
        let orders = orders.filter(|(_, order)| order.item.side == side && takes_part(order));
        orders
            .map(|(id, order)| MinimumQuote {
                quote: Quote {
                    key: *id,
                    quantity: order.item.quantity,
                    limit: order.item.limit,
                },
                minimum: order.minimum,
            })
            .collect()
    }

    fn clear(&self, takes_part: &impl Fn(&OrderAtGate) -> bool) -> (Option<Price>, WattHours) {
        let asks = self.quotes(Side::Sell, takes_part);
        let bids = self.quotes(Side::Buy, takes_part);
        let mut cleared = if self.is_fair {
            clear_with_minimums_by_lot(&asks, &bids, |id| self.orders[id].lot)
        } else {
            clear_with_minimums(&asks, &bids)
        };
        if self.is_clamped {
            cleared.clamp_price(&asks, &bids);
        }
        let clearing = cleared.clearing;
        (clearing.price, clearing.volume)
    }

    /// The participants whose late orders changed the price or volume.
    ///
    /// # Errors
    /// A description of the mismatch, if rerunning with all orders does not give the recorded
    /// result.
    pub(super) fn influences(
        &self,
        is_allowed: impl Fn(&OrderItem) -> bool,
    ) -> Result<Vec<Influence>, String> {
        let allowed = |order: &OrderAtGate| is_allowed(&order.item);
        let price = self.price;
        let volume = self.volume;
        if self.clear(&allowed) != (price, volume) {
            return Err(format!(
                "recomputing the auction in entry {} gives a different result",
                self.entry
            ));
        }

        let late = self.orders.values().filter(|order| order.is_late);
        let late: Set<ParticipantId> = late.map(|order| order.participant).collect();

        let mut influences = Vec::new();
        for participant in late {
            let his = |order: &&OrderAtGate| order.participant == participant;
            let without = |order: &OrderAtGate| allowed(order) && !(order.is_late && his(&order));
            let (price_without, volume_without) = self.clear(&without);
            if (price_without, volume_without) == (price, volume) {
                continue;
            }

            let filled = |side: Side| {
                let orders = self.orders.values().filter(his);
                let of_side = orders.filter(|order| order.item.side == side);
                WattHours(of_side.map(|order| order.filled.0).sum())
            };
            let late_orders = self
                .orders
                .values()
                .filter(his)
                .filter(|order| order.is_late);
            influences.push(Influence {
                interval: self.interval,
                participant,
                late_orders: late_orders.count() as u64,
                sold: filled(Side::Sell),
                bought: filled(Side::Buy),
                price,
                volume,
                price_without,
                volume_without,
            });
        }

        Ok(influences)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    use wattle_formats::keys::PublicKey;
    use wattle_market::point::PointId;

    fn order(participant: u32, side: Side, limit: i64, is_late: bool) -> (OrderId, OrderAtGate) {
        let id = OrderId {
            key: PublicKey([u8::try_from(participant).unwrap(); 32]),
            sequence: 1,
            item: 0,
        };
        let item = OrderItem {
            point: PointId(participant),
            interval: DeliveryInterval(9),
            side,
            quantity: WattHours(1_000),
            limit: Price(limit),
        };
        let at_gate = OrderAtGate {
            participant: ParticipantId(participant),
            lot: Hash::ZERO,
            item,
            filled: WattHours::ZERO,
            minimum: WattHours::ZERO,
            is_late,
        };
        (id, at_gate)
    }

    fn gate(price: i64) -> Gate {
        let orders = [
            order(1, Side::Sell, 400, false),
            order(2, Side::Buy, 500, false),
            order(3, Side::Buy, 600, true),
        ];
        Gate {
            interval: DeliveryInterval(9),
            entry: 7,
            price: Some(Price(price)),
            volume: WattHours(1_000),
            is_fair: false,
            is_clamped: false,
            orders: Map::from(orders),
        }
    }

    #[test]
    fn late_order_that_displaced_another_is_reported() {
        let [one] = gate(500).influences(|_| true).unwrap()[..] else {
            panic!("one participant was late")
        };
        assert_eq!(one.participant, ParticipantId(3));
        assert_eq!(one.price_without, Some(Price(450)));
        assert_eq!(one.volume_without, WattHours(1_000));
    }

    #[test]
    fn auction_that_cannot_be_reproduced_is_an_error() {
        let difference = gate(499).influences(|_| true).unwrap_err();
        assert!(difference.contains("entry 7"), "{difference}");
        // The late bid is outside the price bounds, so it cannot have set the recorded price.
        let bounded = gate(500).influences(|item| item.limit < Price(600));
        assert!(bounded.is_err());
    }
}
