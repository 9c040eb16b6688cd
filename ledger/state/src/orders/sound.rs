//! Checks the invariants of open orders and positions that matching and filling rely on.

use super::{OpenOrder, OrderKey, Position};
use crate::rows::{RowError, require};
use crate::sound::{CollateralTotals, hold};
use crate::{State, table_number};
use wattle_formats::limits::BOOK_ORDERS_MAX;
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::{ENERGY_MAX_WH, POSITION_MAX_WH, PRICE_MAX};
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_ordered::Map;

/// An upper bound on a session's trade count that leaves room to increment it.
const TRADES_BOUND: u64 = 1 << 62;

/// An interval, a point and a side (`true` for buying).
type ExposureKey = (DeliveryInterval, PointId, bool);

impl State {
    /// Validates orders, sessions and positions, and adds their collateral to `held`. An order must
    /// be at its owner's point, with a whole amount of collateral per watt-hour.
    pub(crate) fn check_orders(&self, held: &mut CollateralTotals) -> Result<(), RowError> {
        for (key, order) in self.orders.open.iter() {
            let holds = self.is_order(&key, order);
            let what = "is not a valid order for the participant's point";
            require(table_number::ORDERS, holds, what)?;
            hold(
                held,
                table_number::ORDERS,
                order.participant,
                order.reserved,
            )?;
            let held = order.reserved.0;
            let quantity = order.item.quantity.0;
            let what = "has collateral that is not a whole amount per watt-hour";
            require(table_number::ORDERS, held % quantity == 0, what)?;
        }

        for (key, minimum) in self.orders.minimums.iter() {
            let order = self.orders.open.get(&key);
            let holds = minimum.0 > 0 && order.is_some_and(|order| *minimum <= order.item.quantity);
            let what = "is not a valid minimum fill for an open order";
            require(table_number::ORDER_MINIMUMS, holds, what)?;
        }
        for (_, session) in self.orders.sessions.iter() {
            let holds = session.trades <= TRADES_BOUND && session.turnover.is_sound();
            require(table_number::SESSIONS, holds, "has a count out of range")?;
        }

        let mut counts: Map<DeliveryInterval, u32> = Map::new();
        for ((interval, _), _) in self.orders.open.iter() {
            *counts.entry(interval).or_default() += 1;
        }
        let fits = |(at, count): (&DeliveryInterval, &u32)| {
            *count <= BOOK_ORDERS_MAX || !self.is_continuous(*at)
        };
        let what = "exceeds the order book's size limit";
        require(table_number::ORDERS, counts.iter().all(fits), what)?;

        for ((_, point), position) in self.orders.positions.iter() {
            let of = self.registry.points().get(&point);
            let what = "refers to an unregistered point";
            require(table_number::POSITIONS, of.is_some(), what)?;
            if let Some(of) = of {
                let table = table_number::POSITIONS;
                hold(held, table, of.participant, position.reserved)?;
            }
            let holds = has_price(position);
            let what = "has an amount outside the possible price range";
            require(table_number::POSITIONS, holds, what)?;
        }

        for ((_, point), cover) in self.orders.price_covers.iter() {
            let of = self.registry.points().get(&point);
            let what = "refers to an unregistered point";
            require(table_number::PRICE_COVERS, of.is_some(), what)?;
            if let Some(of) = of {
                hold(held, table_number::PRICE_COVERS, of.participant, *cover)?;
            }
        }
        Ok(())
    }

    fn is_order(&self, key: &OrderKey, order: &OpenOrder) -> bool {
        let item = &order.item;
        let point = self.registry.points().get(&item.point);
        let registered = self.registry.participants();
        key.0 == item.interval
            && (1..=ENERGY_MAX_WH).contains(&item.quantity.0)
            && (0..=PRICE_MAX).contains(&item.limit.0)
            && registered.contains(&order.participant)
            && point.is_some_and(|point| point.participant == order.participant)
    }

    /// Checks that a point's trades, open orders and block orders together stay within the position
    /// limit for each interval and side, so that their sums fit 64 bits.
    pub(crate) fn check_traded(&self) -> Result<(), RowError> {
        let mut all: Map<ExposureKey, i128> = Map::new();
        let mut add = |interval, point, side: Side, quantity: i64| {
            let sum = all.entry((interval, point, side == Side::Buy));
            *sum.or_default() += i128::from(quantity);
        };
        for ((interval, point), position) in self.orders.positions.iter() {
            add(interval, point, Side::Sell, position.forward.sold.0);
            add(interval, point, Side::Buy, position.forward.bought.0);
        }
        for ((interval, _), order) in self.orders.open.iter() {
            let item = &order.item;
            add(interval, item.point, item.side, item.quantity.0);
        }
        for (_, bundle) in self.joint.bundles().iter() {
            for leg in &bundle.legs {
                add(leg.interval, bundle.point, leg.side, leg.quantity.0);
            }
        }
        let holds = all.values().all(|sum| *sum <= i128::from(POSITION_MAX_WH));
        let what = "exceeds the point's position limit for an interval";
        require(table_number::POSITIONS, holds, what)
    }
}

/// Whether a position's quantities are in range and its cash is possible at valid prices.
fn has_price(position: &Position) -> bool {
    let forward = &position.forward;
    let bounds = 0..=POSITION_MAX_WH;
    let most = |energy: i64| i128::from(energy) * i128::from(PRICE_MAX);
    bounds.contains(&forward.sold.0)
        && bounds.contains(&forward.bought.0)
        && (-most(forward.bought.0)..=most(forward.sold.0)).contains(&i128::from(forward.cash.0))
}
