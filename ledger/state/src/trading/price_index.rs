//! The price index: each delivery day's volume-weighted average prices in auction and pool.

use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::sound::{ENERGY_BOUND, Within as _};
use crate::trading::delegation::day_of;
use crate::{Facts, State, table_number};
use bincode::{Decode, Encode};
use wattle_formats::derived::{AveragePrice, Fact};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::PRICE_MAX;
use wattle_market::units::{Price, WattHours};

/// Traded volume and its value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub struct Turnover {
    /// Watt-hours.
    pub volume: WattHours,
    /// Nano-yuan.
    pub value: i128,
}

impl Turnover {
    pub(crate) fn of(volume: WattHours, price: Price) -> Turnover {
        Turnover {
            volume,
            value: i128::from(volume.0) * i128::from(price.0),
        }
    }

    pub(crate) fn add(self, other: Turnover) -> Turnover {
        Turnover {
            volume: WattHours(self.volume.0 + other.volume.0),
            value: self.value + other.value,
        }
    }

    /// Whether the volume leaves room for additions and the value implies a price in range.
    pub(crate) fn is_sound(self) -> bool {
        let volume = i128::from(self.volume.0);
        (0..=i128::from(ENERGY_BOUND)).contains(&volume)
            && self.value.is_within(volume * i128::from(PRICE_MAX))
    }

    /// The volume and its weighted average price, rounded down.
    pub fn average(self) -> AveragePrice {
        let price = (self.volume.0 > 0).then(|| {
            let price = self.value.div_euclid(i128::from(self.volume.0));
            Price(i64::try_from(price).expect("an average lies between prices"))
        });
        AveragePrice {
            volume: self.volume,
            price,
        }
    }
}

/// The turnover of one local day so far.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub struct DayTurnover {
    /// Call auctions and continuous trades.
    pub auction: Turnover,
    /// The surplus pool, as of initial settlement.
    pub pool: Turnover,
}

/// The start of the price index, and the turnover of days not yet published.
#[derive(Debug, Clone)]
pub struct PriceIndex {
    from: Table<(), DeliveryInterval>,
    /// By the first interval of the local day.
    days: Table<DeliveryInterval, DayTurnover>,
}

parts!(PriceIndex { from, days });

impl Default for PriceIndex {
    fn default() -> PriceIndex {
        PriceIndex {
            from: Table::new(table_number::PRICE_INDEX),
            days: Table::new(table_number::DAY_TURNOVERS),
        }
    }
}

impl PriceIndex {
    /// Checks that each day's turnover is in range.
    pub(crate) fn check(&self) -> Result<(), RowError> {
        let is_sound = |day: &DayTurnover| day.auction.is_sound() && day.pool.is_sound();
        let holds = self.days.iter().all(|(_, day)| is_sound(day));
        require(
            table_number::DAY_TURNOVERS,
            holds,
            "has a value outside the possible price range",
        )
    }

    /// The turnover so far of a day that is not yet published.
    pub fn day(&self, day: DeliveryInterval) -> DayTurnover {
        self.days.get(&day).copied().unwrap_or_default()
    }

    pub(crate) fn is_activated(&self) -> bool {
        self.from.get(&()).is_some()
    }

    fn covers(&self, day: DeliveryInterval) -> bool {
        self.from.get(&()).is_some_and(|from| *from <= day)
    }
}

/// The market in which energy was traded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Venue {
    Auction,
    Pool,
}

impl State {
    /// Publishes the index of every local day that begins at or after an interval.
    pub(crate) fn activate_index(&mut self, from: DeliveryInterval) -> Result<(), Rejection> {
        let given = self.trading.index.from.get(&()).copied();
        self.clock().check_activation(from, given)?;
        self.trading.index.from.insert((), from);
        Ok(())
    }

    /// Adds a volume traded at one price to the turnover of its delivery day.
    pub(crate) fn count_turnover(
        &mut self,
        venue: Venue,
        interval: DeliveryInterval,
        price: Option<Price>,
        volume: WattHours,
    ) {
        let day = day_of(interval, self.registry.utc_offset_minutes());
        let Some(price) = price else {
            return;
        };
        if !self.trading.index.covers(day) {
            return;
        }
        let turnover = Turnover::of(volume, price);
        let row = self.trading.index.days.entry(day);
        match venue {
            Venue::Auction => row.auction = row.auction.add(turnover),
            Venue::Pool => row.pool = row.pool.add(turnover),
        }
    }

    /// Publishes the index of the local day that ends with a settled interval.
    pub(crate) fn publish_index(&mut self, interval: DeliveryInterval, facts: &mut Facts) {
        let offset = self.registry.utc_offset_minutes();
        let day = day_of(interval, offset);
        if day_of(interval.next(), offset) == day || !self.trading.index.covers(day) {
            return;
        }
        let turnover = self.trading.index.days.remove(&day).unwrap_or_default();
        let fact = Fact::DayPriced {
            day,
            auction: turnover.auction.average(),
            pool: turnover.pool.average(),
            together: turnover.auction.add(turnover.pool).average(),
        };
        facts.push((None, fact));
    }
}
