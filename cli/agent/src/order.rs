//! Derives an order's quantity and limit price from the energy that is nearly certain.

use serde::{Deserialize, Serialize};
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::{self, Supply};
use wattle_market::units::{Price, WattHours};

use crate::forecast::Quantiles;
use crate::plan::Plan;
use crate::prices::Rate;
use crate::site::Site;

/// The minimum order quantity, in watt-hours. Smaller orders are not worth recording.
const MIN_ORDER_WH: f64 = 1_000.0;

/// An order of the agent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    /// When the energy is delivered.
    pub interval: DeliveryInterval,
    /// Whether it is bought or sold.
    pub side: Side,
    /// How much.
    pub quantity: WattHours,
    /// The worst price.
    pub limit: Price,
}

impl Order {
    /// An order for the demand or surplus that the 10% and 90% quantiles make nearly certain, at a
    /// price no worse than the grid's. The rest is left to the surplus pool. A bid allows for the
    /// wheeling charge, which the buyer pays.
    pub fn of(
        interval: DeliveryInterval,
        (load, sun): (Quantiles, Quantiles),
        rate: Rate,
        wheeling: Price,
    ) -> Option<Order> {
        let left = sun.low - load.high;
        let needed = load.low - sun.high;
        let (side, quantity, limit) = if left > needed {
            (Side::Sell, left, rate.sell)
        } else {
            (Side::Buy, needed, Price(rate.buy.0 - wheeling.0))
        };
        let is_worth = quantity >= MIN_ORDER_WH && limit >= rate.sell && limit.0 >= 0;
        is_worth.then_some(Order {
            interval,
            side,
            quantity: WattHours(quantity as i64),
            limit,
        })
    }

    /// The same order at the expected pool price, unless the grid's price is better.
    #[must_use]
    pub fn at_pool_price(self, expected: Option<Price>) -> Order {
        let limit = expected.map_or(self.limit, |price| match self.side {
            Side::Buy => price.max(Price::ZERO).min(self.limit),
            Side::Sell => price.max(self.limit),
        });
        Order { limit, ..self }
    }

    /// An offer without the output that solar contracts may take. `None` if too little is left.
    pub fn uncontracted(self, plant: PointId, supplies: &[Supply]) -> Option<Order> {
        match self.side {
            Side::Sell => self.of_quantity(supply::uncontracted(self.quantity, plant, supplies)),
            Side::Buy => Some(self),
        }
    }

    /// The part that the point still exchanges under a plan, which starts with the charge `held`.
    /// What the battery adds is left to the pool, because a later plan may choose another interval.
    #[must_use]
    pub fn within_plan(self, plan: &Plan, site: &Site, held: WattHours) -> Option<Order> {
        let place = plan.steps.iter().rposition(|it| it.from <= self.interval)?;
        let step = &plan.steps[place];
        let before = place.checked_sub(1).map_or(held, |it| plan.steps[it].held);
        let quantity = self.quantity.0 as f64;
        let each = |energy: WattHours| energy.0 as f64 / f64::from(step.quarters);

        // Between equal prices, the setpoint may use the battery sooner than the step does.
        let left = match self.side {
            Side::Buy => {
                let flow = site.follow(&step.setpoint, before.max(held).0 as f64, quantity, 0.0);
                (quantity - flow.given.max(each(step.given))).min(each(step.bought))
            }
            Side::Sell => {
                let flow = site.follow(&step.setpoint, before.min(held).0 as f64, 0.0, quantity);
                (quantity - flow.charged.max(each(step.charged))).min(each(step.sold))
            }
        };
        self.of_quantity(WattHours(left as i64))
    }

    /// The same order for another quantity, if that is worth recording.
    fn of_quantity(self, quantity: WattHours) -> Option<Order> {
        (quantity.0 as f64 >= MIN_ORDER_WH).then_some(Order { quantity, ..self })
    }

    /// The order at a point that already owes this much in its interval. Such a point buys nothing.
    #[must_use]
    pub fn after_sales(self, due: WattHours) -> Option<Order> {
        match self.side {
            _ if due == WattHours::ZERO => Some(self),
            Side::Buy => None,
            Side::Sell => self.of_quantity(WattHours(self.quantity.0 - due.0)),
        }
    }

    /// Reduces a bid by the energy already requested from neighbors. `None` if too little is left.
    pub fn beside(self, asked: WattHours) -> Option<Order> {
        if self.side == Side::Sell || asked == WattHours::ZERO {
            return Some(self);
        }
        self.of_quantity(WattHours(self.quantity.0 - asked.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_market::settlement::supply::Sharing;

    #[test]
    fn output_under_a_supply_contract_is_not_offered_on_the_market() {
        let left = |side, plant, sharing| {
            let supply = Supply {
                contract: 1,
                plant: PointId(plant),
                buyers: vec![(PointId(2), 3, true), (PointId(3), 1, false)],
                sharing,
                price: wattle_market::settlement::supply::SupplyPrice::Fixed(Price(1)),
                wheeling: None,
            };
            let order = Order {
                interval: DeliveryInterval(7),
                side,
                quantity: WattHours(8_000),
                limit: Price(1),
            };
            order
                .uncontracted(PointId(1), &[supply])
                .map(|order| order.quantity.0)
        };
        assert_eq!(left(Side::Sell, 1, Sharing::Static), Some(2_000));
        assert_eq!(left(Side::Sell, 1, Sharing::ByUse), None);
        assert_eq!(left(Side::Sell, 9, Sharing::ByUse), Some(8_000));
        assert_eq!(left(Side::Buy, 1, Sharing::ByUse), Some(8_000));
    }

    #[test]
    fn no_order_is_placed_for_energy_that_the_battery_supplies_or_stores() {
        use crate::prelude::*;

        // Energy is cheap for an hour, and expensive after that.
        let now = DeliveryInterval(1_980_928);
        let days = Days::new(480, Vec::new()).unwrap();
        let load = Series::new(now.minus(672), vec![Some(WattHours(40_000)); 672]).unwrap();
        let load = Forecast::load(&load, now, &days).unwrap();
        let rate = |at| {
            let buy = Price(if at < now.plus(4) { 300_000 } else { 900_000 });
            Some(Rate {
                buy,
                sell: Price(0),
            })
        };
        let prices = Prices::by(now, now.plus(8), rate).unwrap();
        let kwh = |power_watts, side, later| {
            let site = Site::new(Battery {
                capacity: WattHours(1_000_000),
                power_watts,
                charge_efficiency: 1.0,
                discharge_efficiency: 1.0,
                wear: Price(0),
            });
            let held = WattHours(500_000);
            let plan = Plan::make(&site, &Situation::new(&load, &prices, held)).unwrap();
            let order = Order {
                interval: now.plus(later),
                side,
                quantity: WattHours(40_000),
                limit: Price(1),
            };
            let order = order.within_plan(&plan, &site, held);
            order.map(|it| (it.quantity.0 + 500) / 1_000)
        };

        assert_eq!(kwh(200_000, Side::Buy, 5), None);
        assert_eq!(kwh(60_000, Side::Buy, 5), Some(25));
        assert_eq!(kwh(0, Side::Buy, 5), Some(40));
        assert_eq!(kwh(200_000, Side::Sell, 1), None);
    }

    #[test]
    fn orders_cover_only_nearly_certain_energy_at_no_worse_than_grid_prices() {
        let of = |low, high| Quantiles {
            low,
            middle: (low + high) / 2.0,
            high,
        };
        let rate = Rate {
            buy: Price(800_000),
            sell: Price(400_000),
        };
        let order = |load, sun| {
            let order = Order::of(DeliveryInterval(7), (load, sun), rate, Price(50_000));
            order.map(|order| (order.side, order.quantity.0, order.limit.0))
        };
        let night = of(0.0, 0.0);
        let bought = Some((Side::Buy, 9_000, 750_000));
        assert_eq!(order(of(9_000.0, 12_000.0), night), bought);
        let sold = Some((Side::Sell, 8_000, 400_000));
        assert_eq!(order(of(9_000.0, 12_000.0), of(20_000.0, 30_000.0)), sold);
        let beside = |asked| {
            let order = Order::of(
                DeliveryInterval(7),
                (of(9_000.0, 12_000.0), night),
                rate,
                Price(50_000),
            );
            let order = order.and_then(|order| order.beside(WattHours(asked)));
            order.map(|order| order.quantity.0)
        };
        assert_eq!(
            [0, 5_000, 8_500].map(beside),
            [Some(9_000), Some(4_000), None]
        );
        let bid = Order::of(
            DeliveryInterval(7),
            (of(9e3, 12e3), night),
            rate,
            Price(50_000),
        );
        let limit = |pool| bid.unwrap().at_pool_price(Some(Price(pool))).limit.0;
        assert_eq!([575_000, 900_000].map(limit), [575_000, 750_000]);
        // No order is placed if the site could have either a surplus or a demand.
        assert_eq!(order(of(9_000.0, 12_000.0), of(8_000.0, 30_000.0)), None);
    }
}
