//! Prices indexed to the spot price, which is known only after delivery.
//!
//! Each price is linear in the spot price m. An ordering of two prices that holds at the floor and
//! the cap, with a margin for rounding, therefore holds for every m between them.

use std::fmt;

use std::ops::RangeInclusive;

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::limits::PRICE_MAX;
use crate::settlement::ParkTerms;
use crate::tariff::TariffId;
use crate::units::Price;

/// The maximum number of tariffs with their own formula.
pub const SPOT_TARIFFS_MAX: usize = 64;
/// A multiplier of 1, in millionths.
pub const FACTOR_ONE: u32 = 1_000_000;
/// Greatest factor of a formula: twice the market's price.
pub const FACTOR_MAX: u32 = 2 * FACTOR_ONE;

/// A price derived from the spot price m: `add + fdiv(m × factor, 10⁶)`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct SpotFormula {
    /// The spot price multiplier, in millionths.
    pub factor: u32,
    /// The fixed adder.
    pub add: Price,
}

/// `0.95 × market + 0.080000 CNY/kWh`.
impl fmt::Display for SpotFormula {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let whole = self.factor / FACTOR_ONE;
        let part = self.factor % FACTOR_ONE;
        match part {
            0 => write!(f, "{whole}")?,
            _ => write!(f, "{whole}.{}", format!("{part:06}").trim_end_matches('0'))?,
        }
        let sign = if self.add < Price::ZERO { '-' } else { '+' };
        let add = Price(self.add.0.saturating_abs());
        write!(f, " × market {sign} {add}")
    }
}

impl SpotFormula {
    /// Evaluates the formula at the spot price `market`, rounding down.
    pub fn price(self, market: Price) -> Price {
        let exact = self.exact(market).div_euclid(i128::from(FACTOR_ONE));
        // The clamp has no effect on a validated formula.
        Price(exact.clamp(i128::from(i64::MIN), i128::from(i64::MAX)) as i64)
    }

    /// The formula's exact value, in millionths of a price unit.
    fn exact(self, market: Price) -> i128 {
        i128::from(self.add.0) * i128::from(FACTOR_ONE)
            + i128::from(market.0) * i128::from(self.factor)
    }
}

/// Spot formulas that replace retail, feed-in and export prices. The wheeling charge is unchanged.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct SpotTerms {
    /// The minimum spot price.
    pub floor: Price,
    /// The maximum price.
    pub cap: Price,
    /// The feed-in price for a point's own generation.
    pub feed_in: SpotFormula,
    /// The price for all other exports to the grid.
    pub export: SpotFormula,
    /// The default retail price.
    pub retail: SpotFormula,
    /// Retail price overrides, in ascending tariff ID order.
    pub tariffs: Vec<(TariffId, SpotFormula)>,
}

impl SpotTerms {
    /// Checks that all prices stay in range and correctly ordered at every permitted spot price.
    ///
    /// # Errors
    /// The first check that fails.
    pub fn check(&self) -> Result<(), SpotError> {
        let paid = (self.feed_in, self.export);
        check((self.floor, self.cap), paid, &self.retail_formulas())
    }

    /// Like [`SpotTerms::check`], but a fixed feed-in price may exceed the retail price, as long as
    /// the export price does not. Behind a single connection, the valley deduction closes that gap.
    ///
    /// # Errors
    /// The first check that fails.
    pub fn check_with_deduction(&self) -> Result<(), SpotError> {
        let lowest = if self.feed_in.factor == 0 {
            self.export
        } else {
            self.feed_in
        };
        check_above(
            self.floor..=self.cap,
            self.feed_in,
            self.export,
            &self.retail_formulas(),
            lowest,
        )
    }

    fn retail_formulas(&self) -> Vec<SpotFormula> {
        let own = self.tariffs.iter().map(|(_, formula)| *formula);
        own.chain([self.retail]).collect()
    }

    /// Whether the tariff overrides are strictly sorted by ID and within the count limit.
    pub fn is_sorted(&self) -> bool {
        let mut pairs = self.tariffs.windows(2);
        self.tariffs.len() <= SPOT_TARIFFS_MAX && pairs.all(|pair| pair[0].0 < pair[1].0)
    }

    /// A tariff's retail formula, or the default if it has none.
    pub fn retail_of(&self, tariff: TariffId) -> SpotFormula {
        let own = self.tariffs.iter().find(|(id, _)| *id == tariff);
        own.map_or(self.retail, |(_, formula)| *formula)
    }

    /// The park's prices at the spot price `market`.
    pub fn park(&self, market: Price, wheeling: Price) -> ParkTerms {
        ParkTerms {
            feed_in: self.feed_in.price(market),
            export: self.export.price(market),
            wheeling,
        }
    }

    /// The midpoint of floor and cap, used when there is no better estimate.
    pub fn middle(&self) -> Price {
        Price((self.floor.0 + self.cap.0).div_euclid(2))
    }
}

/// Why formulas cannot be used together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum SpotError {
    /// The spot floor and cap are reversed or out of range.
    #[error("the spot floor and cap must be between -100 and 100 CNY/kWh, floor first")]
    Bounds,
    /// A factor is too great.
    #[error("the multiplier must be between 0 and 2")]
    Factor,
    /// A formula's result is outside the valid price range.
    #[error("a spot price of {market} gives {price}, which is outside -100 to 100 CNY/kWh")]
    OutOfRange {
        /// The price.
        price: Price,
        /// The spot floor or cap at which this happens.
        market: Price,
    },
    /// The export price can be above the feed-in price.
    #[error("the export price exceeds the feed-in price at a spot price of {market}")]
    ExportAboveFeedIn {
        /// The spot floor or cap at which this happens.
        market: Price,
    },
    /// A producer could get more for energy than a tenant pays for it.
    #[error("the feed-in price is not below every retail price at a spot price of {market}")]
    FeedInAboveRetail {
        /// The spot floor or cap at which this happens.
        market: Price,
    },
}

/// Checks that at every spot price from `floor` to `cap`, all prices are in range and export ≤
/// feed-in < retail. This rules out arbitrage between them, even at negative prices.
///
/// # Errors
/// The first check that fails.
pub fn check(
    (floor, cap): (Price, Price),
    (feed_in, export): (SpotFormula, SpotFormula),
    retail: &[SpotFormula],
) -> Result<(), SpotError> {
    check_above(floor..=cap, feed_in, export, retail, feed_in)
}

/// Checks that retail prices stay above `lowest`, which is the feed-in or the export price.
fn check_above(
    bounds: RangeInclusive<Price>,
    feed_in: SpotFormula,
    export: SpotFormula,
    retail: &[SpotFormula],
    lowest: SpotFormula,
) -> Result<(), SpotError> {
    let (floor, cap) = bounds.into_inner();
    if floor > cap || floor.0 < -PRICE_MAX || cap.0 > PRICE_MAX {
        return Err(SpotError::Bounds);
    }
    let all = || [feed_in, export].into_iter().chain(retail.iter().copied());
    if all().any(|formula| formula.factor > FACTOR_MAX) {
        return Err(SpotError::Factor);
    }

    let one = i128::from(FACTOR_ONE);
    // Formulas with equal slopes round identically. Others need a margin of one price unit.
    let apart = if feed_in.factor == export.factor {
        0
    } else {
        one
    };

    for market in [floor, cap] {
        let most = i128::from(PRICE_MAX) * one;
        let beyond = all().find(|formula| formula.exact(market).abs() > most);
        if let Some(formula) = beyond {
            let price = formula.price(market);
            return Err(SpotError::OutOfRange { price, market });
        }
        let paid = feed_in.exact(market);
        if export.exact(market) + apart > paid {
            return Err(SpotError::ExportAboveFeedIn { market });
        }
        if retail
            .iter()
            .any(|price| price.exact(market) < lowest.exact(market) + one)
        {
            return Err(SpotError::FeedInAboveRetail { market });
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(factor: u32, add: i64) -> SpotFormula {
        let add = Price(add);
        SpotFormula { factor, add }
    }

    #[test]
    fn spot_formula_rounds_down_for_positive_and_negative_prices() {
        // 0.95 m + 0.08.
        let retail = line(950_000, 80_000);
        assert_eq!(retail.price(Price(400_001)), Price(460_000));
        assert_eq!(retail.price(Price(-100_001)), Price(-15_001));
        assert_eq!(line(0, 7).price(Price(-5)), Price(7));
        assert_eq!(retail.to_string(), "0.95 × market + 0.080000 CNY/kWh");
        assert_eq!(
            line(FACTOR_ONE, -10_000).to_string(),
            "1 × market - 0.010000 CNY/kWh"
        );
    }

    #[test]
    fn spot_formulas_that_allow_arbitrage_or_exceed_limits_are_rejected() {
        let bounds = (Price(-100_000), Price(1_500_000));
        let one = FACTOR_ONE;
        let checked = |feed_in, export, retail| check(bounds, (feed_in, export), &[retail]);
        let paid = line(one, -10_000);
        assert_eq!(checked(paid, paid, line(one, 80_000)), Ok(()));
        assert_eq!(checked(paid, paid, line(one, -9_999)), Ok(()));
        let wrong = [
            checked(paid, paid, line(one, -10_000)),
            checked(paid, line(one, -9_999), line(one, 80_000)),
            // Retail is above feed-in at the floor, but below it at the cap.
            checked(paid, paid, line(900_000, 80_000)),
            checked(paid, paid, line(FACTOR_MAX + 1, 80_000)),
            checked(paid, paid, line(one, PRICE_MAX)),
            check((Price(1), Price(0)), (paid, paid), &[]),
            check((Price(0), Price(PRICE_MAX + 1)), (paid, paid), &[]),
        ];
        assert!(wrong.iter().all(Result::is_err), "{wrong:?}");
    }
}
