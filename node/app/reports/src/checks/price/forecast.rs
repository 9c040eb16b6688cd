//! The expected pool price, which is the same for every tenant and needs no private data.

use std::collections::BTreeMap;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{ClearedInterval, Registry};
use wattle_formats::genesis::Genesis;
use wattle_market::interval::DeliveryInterval;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::{Price, WattHours};

use super::ratings;

/// The pool's recent results. The default has none, so all its prices come from ratings.
#[derive(Debug, Clone, Default)]
pub struct PoolHistory {
    /// The price and the volume of each settled interval, by quarter of the UTC day.
    quarters: BTreeMap<u64, Vec<PoolResult>>,
}

/// The price at which the pool is expected to trade.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ExpectedPrice {
    /// The price, without wheeling.
    pub price: Price,
    /// What it is based on.
    pub source: PriceSource,
}

/// What an expected price is based on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum PriceSource {
    /// The pool's prices at that time of day, while the grid's prices were the same.
    RecentPrices,
    /// The registered ratings, because the pool has no such prices.
    Ratings,
}

#[derive(Debug, Clone, Copy)]
struct PoolResult {
    interval: DeliveryInterval,
    price: Option<Price>,
    volume: WattHours,
}

/// The prices from which the pool derives its own.
#[derive(PartialEq, Eq)]
struct GridPrices {
    park: ParkTerms,
    retail: Vec<Price>,
    own_feed_in: Vec<Option<Price>>,
}

impl PoolHistory {
    /// The first and the last interval whose results [`PoolHistory::new`] needs: the last week.
    pub fn period(now: DeliveryInterval) -> (DeliveryInterval, DeliveryInterval) {
        (now.minus(DeliveryInterval::PER_WEEK), now)
    }

    /// Takes the public clearing results of a [period](PoolHistory::period).
    pub fn new(cleared: &[ClearedInterval]) -> PoolHistory {
        let mut history = PoolHistory::default();
        for one in cleared.iter().filter(|it| it.settled) {
            let results = history.quarters.entry(quarter(one.interval)).or_default();
            results.push(PoolResult {
                interval: one.interval,
                price: one.pool_price.filter(|_| one.pool_volume > WattHours::ZERO),
                volume: one.pool_volume,
            });
        }
        history
    }

    /// An interval's expected price. There is none if no retail price leaves room for a trade.
    pub fn expected(
        &self,
        at: DeliveryInterval,
        registry: &Registry,
        genesis: &Genesis,
    ) -> Option<ExpectedPrice> {
        let (price, source) = match self.recent_price(at, registry, genesis) {
            Some(price) => (price, PriceSource::RecentPrices),
            None => (
                ratings::solar_price(at, registry, genesis)?,
                PriceSource::Ratings,
            ),
        };
        Some(ExpectedPrice { price, source })
    }

    /// The price of the middle kilowatt-hour that the pool traded in the
    /// comparable intervals, if it traded in any.
    pub fn recent_price(
        &self,
        at: DeliveryInterval,
        registry: &Registry,
        genesis: &Genesis,
    ) -> Option<Price> {
        let results = self.comparable_results(at, registry, genesis);
        let mut trades = Vec::from_iter(results.filter_map(|it| Some((it.price?, it.volume))));
        trades.sort_unstable();

        let total: i128 = trades.iter().map(|(_, it)| i128::from(it.0)).sum();
        let mut passed = 0;
        let middle = trades.into_iter().find(|(_, volume)| {
            passed += i128::from(volume.0);
            2 * passed >= total
        });
        middle.map(|(price, _)| price)
    }

    /// The settled intervals that had the same time of day and the same grid prices as `at`, each
    /// with the pool's price if it traded.
    pub(crate) fn comparable(
        &self,
        at: DeliveryInterval,
        registry: &Registry,
        genesis: &Genesis,
    ) -> BTreeMap<DeliveryInterval, Option<Price>> {
        let results = self.comparable_results(at, registry, genesis);
        results.map(|it| (it.interval, it.price)).collect()
    }

    fn comparable_results(
        &self,
        at: DeliveryInterval,
        registry: &Registry,
        genesis: &Genesis,
    ) -> impl Iterator<Item = &PoolResult> {
        let prices = GridPrices::at(at, registry, genesis);
        let results = self.quarters.get(&quarter(at)).into_iter().flatten();
        results.filter(move |it| GridPrices::at(it.interval, registry, genesis) == prices)
    }
}

impl PriceSource {
    /// A phrase that follows a price in parentheses.
    pub fn text(self) -> String {
        match self {
            PriceSource::RecentPrices => tr!("from last week's pool prices"),
            PriceSource::Ratings => tr!("estimated from ratings"),
        }
    }

    /// The [`text`](PriceSource::text) of several prices. `None` if there are none.
    pub fn text_of_all(sources: impl IntoIterator<Item = PriceSource>) -> Option<String> {
        let mut sources = sources.into_iter();
        let first = sources.next()?;
        Some(if sources.all(|it| it == first) {
            first.text()
        } else {
            tr!("from last week's pool prices, and partly estimated from ratings")
        })
    }
}

impl GridPrices {
    fn at(at: DeliveryInterval, registry: &Registry, genesis: &Genesis) -> GridPrices {
        let schedule = registry.price_schedule(genesis);
        let versions = registry
            .leases()
            .into_iter()
            .flat_map(|it| &it.feed_in_prices);
        let own_feed_in = versions.map(|(point, ..)| registry.own_feed_in(*point, at));
        GridPrices {
            park: schedule.uncapped_terms(at),
            retail: schedule.retail_prices(at).collect(),
            own_feed_in: own_feed_in.collect(),
        }
    }
}

fn quarter(at: DeliveryInterval) -> u64 {
    at.0 % DeliveryInterval::PER_DAY
}
