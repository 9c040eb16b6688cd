//! The grid's purchase and sale prices, by interval.

use thiserror::Error;
use tr::tr;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Money, Price};

use crate::days::Days;
use crate::limits::QUARTERS_MAX;

/// The number of past days from which a price is estimated.
const DAYS_BACK: u64 = 28;

/// The prices of a quarter hour. They may be below zero.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate {
    /// What a kilowatt-hour from the grid costs.
    pub buy: Price,
    /// What the grid pays for one.
    pub sell: Price,
}

/// Known prices. They may have gaps, and end.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Prices {
    first: DeliveryInterval,
    rates: Vec<Option<Rate>>,
}

/// Estimates a price that is known only after delivery, as the mean of the known prices at the same
/// time on days of the same type in the previous four weeks. `None` if there are none.
#[must_use]
pub fn expected_price(
    interval: DeliveryInterval,
    days: &Days,
    known: impl Fn(DeliveryInterval) -> Option<Price>,
) -> Option<Price> {
    let (habit, _) = days.day_class(interval);
    let earlier = (1..=DAYS_BACK).map(|back| interval.minus(back * DeliveryInterval::PER_DAY));
    let alike = earlier.filter(|earlier| days.day_class(*earlier).0 == habit);
    let mut sum = 0;
    let mut count = 0;
    for price in alike.filter_map(known) {
        sum += i128::from(price.0);
        count += 1;
    }
    let mean = sum.checked_div(count)?;
    i64::try_from(mean).ok().map(Price)
}

/// The price period exceeds the maximum length.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("{}", tr!("the price period from {0} to {1} exceeds 40 years; correct the dates", from, until))]
pub struct PeriodTooLong {
    /// The first quarter hour.
    pub from: DeliveryInterval,
    /// The end of the period, exclusive.
    pub until: DeliveryInterval,
}

impl Prices {
    /// Builds the prices by calling `rate` for each interval in `from..until`.
    ///
    /// # Errors
    /// [`PeriodTooLong`].
    pub fn by(
        from: DeliveryInterval,
        until: DeliveryInterval,
        rate: impl FnMut(DeliveryInterval) -> Option<Rate>,
    ) -> Result<Prices, PeriodTooLong> {
        if until.0.saturating_sub(from.0) > QUARTERS_MAX {
            return Err(PeriodTooLong { from, until });
        }
        let intervals = (from.0..until.0).map(DeliveryInterval);
        Ok(Prices {
            first: from,
            rates: intervals.map(rate).collect(),
        })
    }

    /// The prices of a quarter hour, if they are known.
    #[must_use]
    pub fn at(&self, interval: DeliveryInterval) -> Option<Rate> {
        let place = usize::try_from(interval.0.checked_sub(self.first.0)?).ok()?;
        self.rates.get(place).copied().flatten()
    }

    /// The prices from an interval on, until one is not known.
    pub(crate) fn known_from(&self, interval: DeliveryInterval) -> impl Iterator<Item = Rate> {
        (0..).map_while(move |later| self.at(interval.plus(later)))
    }
}

/// Yuan per kilowatt-hour.
pub(crate) fn yuan(price: Price) -> f64 {
    price.0 as f64 / 1e6
}

/// Yuan as money.
pub(crate) fn money(yuan: f64) -> Money {
    Money((yuan * 1e9).round() as i64)
}

/// Money as yuan.
pub(crate) fn yuan_of(money: Money) -> f64 {
    money.0 as f64 / 1e9
}
