//! Gate closure: runs an interval's call auction and closes its orders.

use crate::orders::ClosingOrder;
use crate::trading::price_index::Venue;
use crate::{Facts, State};
use wattle_formats::derived::Fact;
use wattle_formats::hash::Hash;
use wattle_market::auction::{Clearing, Quote};
use wattle_market::interval::DeliveryInterval;
use wattle_market::minimum::{MinimumQuote, clear_with_minimums, clear_with_minimums_by_lot};
use wattle_market::order::Side;
use wattle_market::units::{Money, Price, WattHours};

pub(super) fn count(orders: &[ClosingOrder], side: Side) -> u32 {
    let of_side = orders.iter().filter(|due| due.order.item.side == side);
    u32::try_from(of_side.count()).expect("a gate has fewer than 2^32 orders")
}

impl State {
    /// Gate closure: clears the interval's orders at one price, or releases them if the market is
    /// continuous or halted. Derives no facts for an interval without orders or trades.
    pub(crate) fn clear(&mut self, interval: DeliveryInterval, facts: &mut Facts) {
        let orders = self.orders.take_interval(interval);
        if self.is_continuous(interval) {
            self.close_session(interval, &orders, facts);
        } else if !orders.is_empty() {
            if self.trading.halts.is_halted(interval) {
                self.release_orders(interval, &orders, facts);
            } else {
                self.auction(interval, &orders, facts);
            }
        }
        let offset = self.registry.utc_offset_minutes();
        self.trading.forget_before(interval.next(), offset);
        self.registry.forget_prices(interval.next());
    }

    fn release_orders(
        &mut self,
        interval: DeliveryInterval,
        orders: &[ClosingOrder],
        facts: &mut Facts,
    ) {
        let fact = Fact::AuctionHalted {
            interval,
            bids: count(orders, Side::Buy),
            offers: count(orders, Side::Sell),
        };
        facts.push((None, fact));
        for due in orders {
            self.close_order(due, WattHours::ZERO, None, facts);
        }
    }

    /// Runs the call auction, which identifies orders by index. `orders` must be sorted by ID.
    fn auction(&mut self, interval: DeliveryInterval, orders: &[ClosingOrder], facts: &mut Facts) {
        let (floor, cap) = self.trading.bounds.at(interval);
        let quotes = |side: Side| -> Vec<MinimumQuote<usize>> {
            let of_side = orders.iter().enumerate().filter(|(_, due)| {
                let item = &due.order.item;
                item.side == side && (floor..=cap).contains(&item.limit)
            });
            of_side.map(|(place, due)| quote(place, due)).collect()
        };
        let asks = quotes(Side::Sell);
        let bids = quotes(Side::Buy);

        let mut cleared = if self.is_fair(interval) {
            let lots = self.lots(interval, orders);
            clear_with_minimums_by_lot(&asks, &bids, |place| lots[*place])
        } else {
            clear_with_minimums(&asks, &bids)
        };
        if self.pool_rule(interval).is_metered() {
            cleared.clamp_price(&asks, &bids);
        }

        let clearing = cleared.clearing;
        let fact = Fact::IntervalCleared {
            interval,
            price: clearing.price,
            volume: clearing.volume,
            bids: count(orders, Side::Buy),
            offers: count(orders, Side::Sell),
        };
        facts.push((None, fact));
        self.count_turnover(Venue::Auction, interval, clearing.price, clearing.volume);

        let fills = fills(orders.len(), &clearing);
        let mut offered = vec![None; orders.len()];
        for removal in &cleared.removed {
            offered[removal.key] = Some(removal.offered);
        }
        for (due, (filled, offered)) in orders.iter().zip(fills.into_iter().zip(offered)) {
            if let Some(offered) = offered {
                let fact = Fact::MinimumMissed {
                    order: due.id,
                    interval,
                    minimum: due.minimum,
                    offered,
                };
                facts.push((Some(due.order.participant), fact));
            }
            self.close_order(due, filled, clearing.price, facts);
        }
    }

    /// Each order's tie-breaking draw, by index. Only orders with a minimum fill need one.
    fn lots(&self, interval: DeliveryInterval, orders: &[ClosingOrder]) -> Vec<Hash> {
        let lot = |due: &ClosingOrder| match due.minimum {
            WattHours::ZERO => Hash::ZERO,
            _ => self.lot(interval, due.order.participant),
        };
        orders.iter().map(lot).collect()
    }

    /// Closes an order that was removed from the book. Its fill moves into the position, with
    /// collateral at the clearing price, and the remaining collateral is released.
    pub(super) fn close_order(
        &mut self,
        due: &ClosingOrder,
        filled: WattHours,
        price: Option<Price>,
        facts: &mut Facts,
    ) {
        let ClosingOrder { id, order, .. } = due;
        let item = order.item;
        let price = if filled.0 > 0 { price } else { None };
        let offset = self.registry.utc_offset_minutes();
        let closed = Some((&item, filled));
        let delegations = &mut self.trading.delegations;
        delegations.count(id, Some(&item), closed, offset);
        let held = match price {
            Some(price) => self.add_to_position(&item, filled, price, order.reserved),
            None => Money::ZERO,
        };
        self.accounts
            .replace_reservation(order.participant, order.reserved, held);
        let fact = Fact::OrderClosed {
            order: *id,
            item,
            filled,
            price,
        };
        facts.push((Some(order.participant), fact));
    }
}

fn quote(place: usize, due: &ClosingOrder) -> MinimumQuote<usize> {
    MinimumQuote {
        quote: Quote {
            key: place,
            quantity: due.order.item.quantity,
            limit: due.order.item.limit,
        },
        minimum: due.minimum,
    }
}

/// Each order's filled quantity, by index.
fn fills(orders: usize, clearing: &Clearing<usize>) -> Vec<WattHours> {
    let mut fills = vec![WattHours::ZERO; orders];
    for (place, filled) in clearing.asks.iter().chain(&clearing.bids) {
        fills[*place] = *filled;
    }
    fills
}
