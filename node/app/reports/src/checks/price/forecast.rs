//! The expected pool price. It is the same for every tenant, but only a node can calculate it.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use tr::tr;
use wattle_client::api::{
    ClearedInterval, ExpectedPrice, IntervalOutlook, Outlook, PriceSource, Registry,
};
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::Point;
use wattle_market::interval::DeliveryInterval;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::{Price, WattHours};

use super::ratings;

/// The pool's future, as a node calculates it or as a client has received it.
pub trait PoolForecast: std::fmt::Debug {
    /// An interval's expected price. There is none if no retail price leaves room for a trade.
    fn expected(&self, at: DeliveryInterval) -> Option<ExpectedPrice>;

    /// The settled intervals that had the same time of day and the same grid prices as `at`, each
    /// with the pool's price if it traded.
    fn comparable(&self, at: DeliveryInterval) -> Vec<(DeliveryInterval, Option<Price>)>;
}

/// The pool's recent results, with the whole registry. Without results, all prices come from
/// ratings.
#[derive(Debug, Clone)]
pub struct PoolHistory {
    /// The settled intervals, by quarter of the UTC day.
    quarters: BTreeMap<u64, Vec<PoolResult>>,
    registry: Arc<Registry>,
    genesis: Genesis,
}

#[derive(Debug, Clone)]
struct PoolResult {
    interval: DeliveryInterval,
    price: Option<Price>,
    volume: WattHours,
    grid: OnceLock<GridPrices>,
}

/// The prices from which the pool derives its own.
#[derive(Debug, Clone, PartialEq, Eq)]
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

    /// Takes the clearing results of a [period](PoolHistory::period).
    pub fn new(cleared: &[ClearedInterval], registry: Arc<Registry>, genesis: Genesis) -> Self {
        let mut quarters = BTreeMap::<_, Vec<_>>::new();
        for one in cleared.iter().filter(|it| it.settled) {
            let volume = one.pool_volume.unwrap_or_default();
            quarters
                .entry(quarter(one.interval))
                .or_default()
                .push(PoolResult {
                    interval: one.interval,
                    price: one.pool_price.filter(|_| volume > WattHours::ZERO),
                    volume,
                    grid: OnceLock::new(),
                });
        }
        PoolHistory {
            quarters,
            registry,
            genesis,
        }
    }

    /// What a client gets for an interval, and for the battery of a point.
    pub fn outlook(&self, at: DeliveryInterval, battery: Option<&Point>) -> IntervalOutlook {
        let results = self.comparable_results(at);
        let park = (&*self.registry, &self.genesis);
        let stored = |point: &Point| {
            middle_price(&results)
                .or_else(|| ratings::stored_energy_forecast(point.generation_w, at, park))
        };
        IntervalOutlook {
            interval: at,
            expected: self.expected_from(&results, at),
            stored: battery.and_then(stored),
            comparable: results.iter().map(|it| (it.interval, it.price)).collect(),
        }
    }

    fn expected_from(
        &self,
        results: &[&PoolResult],
        at: DeliveryInterval,
    ) -> Option<ExpectedPrice> {
        let (price, source) = match middle_price(results) {
            Some(price) => (price, PriceSource::RecentPrices),
            None => (
                ratings::solar_price(at, &self.registry, &self.genesis)?,
                PriceSource::Ratings,
            ),
        };
        Some(ExpectedPrice { price, source })
    }

    fn comparable_results(&self, at: DeliveryInterval) -> Vec<&PoolResult> {
        let Some(results) = self.quarters.get(&quarter(at)) else {
            return Vec::new();
        };
        let prices = self.grid_prices(at);
        let is_alike =
            |it: &&PoolResult| *it.grid.get_or_init(|| self.grid_prices(it.interval)) == prices;
        results.iter().filter(is_alike).collect()
    }

    fn grid_prices(&self, at: DeliveryInterval) -> GridPrices {
        let registry = &self.registry;
        let schedule = registry.price_schedule(&self.genesis);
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

impl PoolForecast for PoolHistory {
    fn expected(&self, at: DeliveryInterval) -> Option<ExpectedPrice> {
        self.expected_from(&self.comparable_results(at), at)
    }

    fn comparable(&self, at: DeliveryInterval) -> Vec<(DeliveryInterval, Option<Price>)> {
        let results = self.comparable_results(at).into_iter();
        results.map(|it| (it.interval, it.price)).collect()
    }
}

impl PoolForecast for Outlook {
    fn expected(&self, at: DeliveryInterval) -> Option<ExpectedPrice> {
        self.at(at)?.expected
    }

    fn comparable(&self, at: DeliveryInterval) -> Vec<(DeliveryInterval, Option<Price>)> {
        self.at(at)
            .map_or_else(Vec::new, |it| it.comparable.clone())
    }
}

/// A phrase that follows prices in parentheses, and says what they are based on. `None` if there
/// are none.
pub fn source_text(sources: impl IntoIterator<Item = PriceSource>) -> Option<String> {
    let mut sources = sources.into_iter();
    let first = sources.next()?;
    Some(match (first, sources.all(|it| it == first)) {
        (PriceSource::RecentPrices, true) => tr!("from last week's pool prices"),
        (PriceSource::Ratings, true) => tr!("estimated from ratings"),
        (_, false) => tr!("from last week's pool prices, and partly estimated from ratings"),
    })
}

/// The price of the middle kilowatt-hour that the pool traded, if it traded any.
fn middle_price(results: &[&PoolResult]) -> Option<Price> {
    let mut trades = Vec::from_iter(results.iter().filter_map(|it| Some((it.price?, it.volume))));
    trades.sort_unstable();

    let total: i128 = trades.iter().map(|(_, it)| i128::from(it.0)).sum();
    let mut passed = 0;
    let middle = trades.into_iter().find(|(_, volume)| {
        passed += i128::from(volume.0);
        2 * passed >= total
    });
    middle.map(|(price, _)| price)
}

fn quarter(at: DeliveryInterval) -> u64 {
    at.0 % DeliveryInterval::PER_DAY
}
