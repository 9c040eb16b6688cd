//! Compares traded prices with grid prices. Both sides gain at a price between the feed-in and
//! retail prices; outside that range, one of them loses.

use crate::surveillance::watch::{Leg, Watch};
use crate::surveillance::{FarPrice, WithdrawnOrder};
use std::collections::BTreeSet;
use wattle_formats::event::OrderId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::units::Price;

use super::conduct::AcceptedOrder;

/// The grid's prices for an interval, as its settlement pins them.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct GridPrices {
    feed_in: Option<Price>,
    retail: Option<Price>,
}

/// The lowest and highest traded prices.
#[derive(Debug, Clone, Copy)]
pub(super) struct TradedAt {
    least: Price,
    most: Price,
}

impl Watch {
    pub(super) fn fed_in_at(&mut self, interval: DeliveryInterval, price: Price) {
        self.grid.entry(interval).or_default().feed_in = Some(price);
    }

    pub(super) fn retailed_at(&mut self, interval: DeliveryInterval, price: Price) {
        let retail = &mut self.grid.entry(interval).or_default().retail;
        *retail = (*retail).max(Some(price));
    }

    pub(super) fn traded_at(&mut self, interval: DeliveryInterval, price: Price) {
        let traded = self.traded_at.entry(interval).or_insert(TradedAt {
            least: price,
            most: price,
        });
        traded.least = traded.least.min(price);
        traded.most = traded.most.max(price);
    }

    /// Compares an interval's prices with the grid's, once it is settled.
    pub(super) fn compare_with_grid(&mut self, interval: DeliveryInterval, legs: &[Leg]) {
        let grid = self.grid.remove(&interval).unwrap_or_default();
        let Some(traded) = self.traded_at.remove(&interval) else {
            return;
        };
        let (Some(feed_in), Some(retail)) = (grid.feed_in, grid.retail) else {
            self.report.not_compared += 1;
            return;
        };
        let price = match (traded.least < feed_in, traded.most > retail) {
            (_, true) => traded.most,
            (true, false) => traded.least,
            (false, false) => return,
        };
        let who = |side: Side| {
            let of_side = legs.iter().filter(|leg| leg.side == side);
            of_side.map(|leg| leg.participant).collect::<BTreeSet<_>>()
        };
        self.report.far_prices.push(FarPrice {
            interval,
            price,
            feed_in,
            retail,
            sellers: who(Side::Sell),
            buyers: who(Side::Buy),
        });
    }

    /// Lists the individual orders behind repeated withdrawals.
    pub(super) fn list_withdrawals(&mut self, orders: &[(OrderId, AcceptedOrder)]) {
        for (id, order) in orders {
            let item = &order.item;
            let is_repeated = self.report.repeated.iter().any(|row| {
                (row.participant, row.interval) == (order.participant, item.interval)
                    && (row.point, row.side) == (item.point, item.side)
            });
            if let (true, Some(at)) = (is_repeated, order.withdrawn_at) {
                self.report.taken_back.push(WithdrawnOrder {
                    order: *id,
                    participant: order.participant,
                    interval: item.interval,
                    at,
                });
            }
        }
    }
}
