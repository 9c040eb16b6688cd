//! Finds the offer in the public order books that would save a point the most.

use crate::checks::price::{PoolForecast, grid_price};
use serde::Serialize;
use tr::tr;
use wattle_client::api::{BookPeriod, OpenOrder, RegisteredPoint, Registry, SettledLine};
use wattle_formats::books::narrow;
use wattle_formats::genesis::Genesis;
use wattle_market::exposure::energy_per_interval;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::settlement::PointSettlement;
use wattle_market::units::{Price, WattHours};
use wattle_words::{moment, shown};

use crate::schedule::time;

/// Less than this in an interval is not worth an order.
const QUANTITY_MIN: WattHours = WattHours(1_000);

/// One rainy day must not stand for what the pool usually supplies.
const COMPARABLE_DAYS_MIN: usize = 3;

/// Energy that is offered below what a point pays without an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Offer {
    /// The point that could buy it.
    pub point: PointId,
    /// The first interval.
    pub first: DeliveryInterval,
    /// The last interval, which is on the same local day.
    pub last: DeliveryInterval,
    /// The energy to bid for in each interval.
    pub quantity: WattHours,
    /// The seller's limit.
    pub price: Price,
    /// That limit with the wheeling charge.
    pub delivered: Price,
    /// The point's grid price.
    pub grid: Price,
}

/// A point that looks for offers.
#[derive(Debug, Clone, Copy)]
pub struct Buyer<'a> {
    point: &'a RegisteredPoint,
    orders: &'a [OpenOrder],
    recent: &'a [SettledLine],
    pool: Option<&'a dyn PoolForecast>,
}

impl<'a> Buyer<'a> {
    /// `orders` are its holder's open orders, and `recent` are its lines of the last week.
    pub fn new(
        point: &'a RegisteredPoint,
        orders: &'a [OpenOrder],
        recent: &'a [SettledLine],
    ) -> Self {
        Buyer {
            point,
            orders,
            recent,
            pool: None,
        }
    }

    /// Adds the pool's recent prices. Without them, a point in the pool is shown no offer.
    #[must_use]
    pub fn with_pool(self, pool: &'a dyn PoolForecast) -> Self {
        Buyer {
            pool: Some(pool),
            ..self
        }
    }

    /// The offer with the greatest saving, apart from intervals in which the holder has an order.
    pub fn best_offer(&self, periods: &[BookPeriod], park: (&Registry, &Genesis)) -> Option<Offer> {
        let mut merged: Vec<Offer> = Vec::new();
        for period in periods {
            let intervals = (period.first.0..=period.last.0).map(DeliveryInterval);
            let single = Vec::from_iter(intervals.filter_map(|at| self.offer(period, at, park)));
            let is_continued = |one: &Offer, next: &Offer| {
                one.last.next() == next.first
                    && (one.grid, one.delivered) == (next.grid, next.delivered)
            };
            merged.extend(single.chunk_by(is_continued).map(|run| {
                Offer {
                    last: run[run.len() - 1].last,
                    quantity: run
                        .iter()
                        .map(|it| it.quantity)
                        .fold(run[0].quantity, Ord::min),
                    ..run[0]
                }
            }));
        }
        merged.into_iter().rev().max_by_key(Offer::saving)
    }

    /// The cheapest energy of one interval that the other bids leave.
    fn offer(
        &self,
        period: &BookPeriod,
        at: DeliveryInterval,
        (registry, genesis): (&Registry, &Genesis),
    ) -> Option<Offer> {
        let point = &self.point.point;
        let is_active = point.from <= at && self.point.until.is_none_or(|end| at < end);
        if !is_active || self.orders.iter().any(|it| it.interval == at) {
            return None;
        }

        let mut offered = 0;
        let (price, left) = period.offers.iter().find_map(|level| {
            offered += level.quantity.0;
            let rivals = period.bids.iter().filter(|it| it.price >= level.price);
            let left = WattHours(offered - rivals.map(|it| it.quantity.0).sum::<i64>());
            (left >= QUANTITY_MIN).then_some((level.price, left))
        })?;

        let grid = grid_price(point.id, at, (registry, genesis))?;
        let wheeling = registry.price_schedule(genesis).terms(at).wheeling;
        let rated = energy_per_interval(registry.lease(point, at).connection_w);
        let most = left.min(rated).min(self.usual_need(at)?);
        let quantity = Some(WattHours(most.0 - most.0 % QUANTITY_MIN.0)).filter(|it| it.0 > 0)?;

        let own_price = self.usual_price(at, quantity, grid, wheeling)?;
        let delivered = Price(price.0 + wheeling.0);
        (delivered < own_price).then_some(Offer {
            point: point.id,
            first: at,
            last: at,
            quantity,
            price,
            delivered,
            grid,
        })
    }

    /// The point's lines for the intervals that its meters measured.
    fn measured(&self) -> impl Iterator<Item = (DeliveryInterval, &PointSettlement)> {
        let own = self
            .recent
            .iter()
            .filter(|it| it.point == self.point.point.id);
        let lines = own.filter_map(|it| Some((it.interval, &it.last()?.line)));
        lines.filter(|(_, line)| line.actual)
    }

    /// The least that the point needed beyond its contracts at this time of day, or at any time
    /// before its first whole day. `None` if its meters show no intervals.
    fn usual_need(&self, at: DeliveryInterval) -> Option<WattHours> {
        let alike = self.measured().filter(|(past, _)| is_same_time(*past, at));
        let least = alike.map(|(_, line)| line.tranches.need).min();
        least.or_else(|| self.measured().map(|(_, line)| line.tranches.need).min())
    }

    /// The lowest mean price that the point paid for its cheapest `quantity`, on the days with this
    /// interval's grid prices. An order takes its energy out of the pool, so it replaces that part
    /// first. `None` without several such days, because ratings do not show what the pool charges.
    fn usual_price(
        &self,
        at: DeliveryInterval,
        quantity: WattHours,
        grid: Price,
        wheeling: Price,
    ) -> Option<Price> {
        if !self.point.enrolled && self.point.scheduled.is_none() {
            return Some(grid);
        }

        let mean_price = |(past, pool): (DeliveryInterval, Option<Price>)| {
            let delivered = pool.map_or(grid, |it| Price(it.0 + wheeling.0).min(grid));
            let own = self.measured().find(|(interval, _)| *interval == past);
            // Without a need of its own on that day, the pool might have supplied everything.
            let Some((_, line)) = own.filter(|(_, line)| line.tranches.need.0 > 0) else {
                return delivered;
            };
            let pooled = line.pool.need.min(quantity);
            let saved = i128::from(pooled.0) * i128::from(grid.0 - delivered.0);
            Price(grid.0 - narrow(saved / i128::from(quantity.0)))
        };
        let days = self.pool?.comparable(at);
        if days.len() < COMPARABLE_DAYS_MIN {
            return None;
        }
        days.into_iter().map(mean_price).min()
    }
}

impl Offer {
    /// The energy of all its intervals.
    pub fn total(&self) -> WattHours {
        WattHours(self.quantity.0 * (self.last.0 - self.first.0 + 1) as i64)
    }

    /// The saving over the grid's price, in billionths of a yuan.
    pub fn saving(&self) -> i128 {
        i128::from(self.total().0) * i128::from(self.grid.0 - self.delivered.0)
    }

    /// One sentence that compares it with the grid.
    pub fn sentence(&self, utc_offset_minutes: i16) -> String {
        tr!(
            "A neighbor offers {0} kWh for {1} at {2} with wheeling, where your grid price is {3}.",
            shown::decimal(self.total().0.into(), 1_000, 0),
            period_text(self.first, self.last, utc_offset_minutes),
            shown::average(self.delivered),
            shown::average(self.grid)
        )
    }
}

/// Whether two intervals have the same time of day.
pub fn is_same_time(one: DeliveryInterval, other: DeliveryInterval) -> bool {
    one.0
        .abs_diff(other.0)
        .is_multiple_of(DeliveryInterval::PER_DAY)
}

/// `2027-02-14 11:00–14:00`, for intervals of one local day.
pub fn period_text(first: DeliveryInterval, last: DeliveryInterval, offset: i16) -> String {
    let quarter = |at| LocalQuarter::of(at, offset).quarter_of_day;
    format!(
        "{} {}–{}",
        moment::day_and_time(first, offset).0,
        time(quarter(first)),
        time(quarter(last) + 1)
    )
}
