//! Orders for what is nearly sure: with a key that may be a delegated one, whose limits the ledger
//! enforces.

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_agent::forecast::Quantiles;
use wattle_agent::prelude::*;
use wattle_formats::event::OrderItem;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::{Sharing, Supply};
use wattle_office::plan::order::{Execution, placement};
use wattle_words::shown;

use super::history::Past;
use crate::client::failure::Failure;
use crate::client::park::{Park, TENANT_KEY};
use crate::client::settings::Settings;

/// Below this an order is not worth its entry.
const LEAST: f64 = 1_000.0;

/// An order that was signed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Order {
    pub(super) interval: DeliveryInterval,
    pub(super) side: Side,
    pub(super) quantity: WattHours,
    pub(super) limit: Price,
}

impl Order {
    /// What a site will need or have left in nine cases of ten, at a price that is no worse than
    /// the grid's. The rest is left to the surplus pool. Who receives energy also pays for its
    /// carriage.
    fn of(
        interval: DeliveryInterval,
        (load, sun): (Quantiles, Quantiles),
        rate: Rate,
        wheeling: Price,
    ) -> Option<Order> {
        let (left, needed) = (sun.low - load.high, load.low - sun.high);
        let (side, quantity, limit) = match left > needed {
            true => (Side::Sell, left, rate.sell),
            false => (Side::Buy, needed, Price(rate.buy.0 - wheeling.0)),
        };
        let is_worth = quantity >= LEAST && limit >= rate.sell && limit.0 >= 0;
        is_worth.then_some(Order {
            interval,
            side,
            quantity: WattHours(quantity as i64),
            limit,
        })
    }

    /// The order for the next interval whose gate is open; none: nothing is sure enough.
    pub(super) fn next(past: &Past, load: &Forecast, sun: Option<&Forecast>) -> Option<Order> {
        let later = usize::try_from(past.next_open.0.checked_sub(past.now.0)?).ok()?;
        let load = *load.quarters().get(later)?;
        let sun = sun.map_or(Some(Quantiles::default()), |sun| {
            sun.quarters().get(later).copied()
        });
        let rate = past.prices.at(past.next_open)?;
        let wheeling = *past.wheeling.get(&past.next_open)?;
        Order::of(past.next_open, (load, sun?), rate, wheeling)?
            .uncontracted(past.point, &past.supplies)
    }

    /// An offer without the output that solar contracts may take. `None` if too little is left.
    fn uncontracted(self, plant: PointId, supplies: &[Supply]) -> Option<Order> {
        let share = |supply: &Supply| {
            let buyers = || supply.buyers.iter();
            let all: f64 = buyers().map(|buyer| f64::from(buyer.1)).sum();
            let active: f64 = buyers()
                .filter(|buyer| buyer.2)
                .map(|buyer| f64::from(buyer.1))
                .sum();
            match supply.sharing {
                Sharing::Static => active / all.max(1.0),
                Sharing::ByUse => 1.0,
            }
        };
        let own = supplies
            .iter()
            .filter(|supply| supply.plant == plant && self.side == Side::Sell);
        let left = self.quantity.0 as f64 * (1.0 - own.map(share).sum::<f64>());
        (left >= LEAST).then_some(Order {
            quantity: WattHours(left as i64),
            ..self
        })
    }

    /// The same without what neighbors were asked for already; none: little is left.
    pub(super) fn beside(self, asked: WattHours) -> Option<Order> {
        if self.side == Side::Sell || asked == WattHours::ZERO {
            return Some(self);
        }
        let quantity = WattHours(self.quantity.0 - asked.0);
        (quantity.0 as f64 >= LEAST).then_some(Order { quantity, ..self })
    }

    /// Signs and sends it. Without an outcome it waits in the outbox, and goes first next time.
    pub(super) fn place(
        &self,
        point: u32,
        offset: i16,
        settings: &Settings,
    ) -> Result<(), Failure> {
        let park = Park::open(settings)?;
        let item = OrderItem {
            point: PointId(point),
            interval: self.interval,
            side: self.side,
            quantity: self.quantity,
            limit: self.limit,
        };
        let action = placement(&[item], Execution::default());
        let recorded = park.submit(&park.key(TENANT_KEY)?, action)?;
        let (energy, limit) = (shown::kwh(self.quantity.0.into()), shown::price(self.limit));
        let at = wattle_words::moment::plain_text(self.interval, offset);
        let what = match self.side {
            Side::Sell => tr!("offer of {0} kWh at {1} for {2}", energy, limit, at),
            Side::Buy => tr!("bid for {0} kWh at {1} for {2}", energy, limit, at),
        };
        eprintln!("{what}: {}", recorded.staged_text());
        recorded.check()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contracted_output_is_not_offered() {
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
    fn only_what_is_nearly_sure_is_ordered_and_never_worse_than_the_grid() {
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
        // Nobody knows which way it will go.
        assert_eq!(order(of(9_000.0, 12_000.0), of(8_000.0, 30_000.0)), None);
    }
}
