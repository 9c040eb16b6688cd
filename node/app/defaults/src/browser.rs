//! Default terms of browser keys: wide enough for ordinary work, and too narrow for a misplaced
//! decimal point in a price.

use wattle_formats::browser::{
    BrowserLimits, BrowserTerms, Ceiling, Permission, PriceRange, days_after,
};
use wattle_market::interval::Timestamp;
use wattle_market::limits::PRICE_MAX;
use wattle_market::units::{Money, Price};

const TENANT_DAYS: u16 = 365;
const OFFICE_DAYS: u16 = 90;

/// A tenant's phone: one year, and orders of 10,000 CNY per submission and 20,000 CNY per day.
pub fn tenant(prices: PriceRange, now: Timestamp) -> BrowserTerms {
    BrowserTerms {
        expires: days_after(now, TENANT_DAYS),
        limits: limits(Permission::TENANT, 10_000, 20_000, prices),
        ceiling: None,
    }
}

/// The registrar's grant to an office browser: 90 days, notes of 5,000 CNY per submission and
/// 20,000 CNY per day, and invitations on the [`tenant`] terms.
pub fn registrar(prices: PriceRange, now: Timestamp) -> BrowserTerms {
    BrowserTerms {
        expires: days_after(now, OFFICE_DAYS),
        limits: limits(Permission::REGISTRAR, 5_000, 20_000, prices),
        ceiling: Some(Ceiling {
            limits: tenant(prices, now).limits,
            days: TENANT_DAYS,
        }),
    }
}

/// The registrar's grant to a meter reader's phone: 90 days, and only readings. Having no price
/// range also limits what it reads.
pub fn reader(_: PriceRange, now: Timestamp) -> BrowserTerms {
    let prices = PriceRange {
        lowest: Price::ZERO,
        highest: Price::ZERO,
    };
    BrowserTerms {
        expires: days_after(now, OFFICE_DAYS),
        limits: limits(&[Permission::Readings], 0, 0, prices),
        ceiling: None,
    }
}

/// The treasurer's grant: 90 days, one million CNY per deposit and ten million per day.
pub fn treasurer(prices: PriceRange, now: Timestamp) -> BrowserTerms {
    BrowserTerms {
        expires: days_after(now, OFFICE_DAYS),
        limits: limits(Permission::TREASURER, 1_000_000, 10_000_000, prices),
        ceiling: None,
    }
}

/// Prices may range from half the lowest grid price to twice the highest, rounded outward to fen.
fn limits(
    permissions: &[Permission],
    event_yuan: i64,
    day_yuan: i64,
    prices: PriceRange,
) -> BrowserLimits {
    const FEN: i64 = 10_000;
    BrowserLimits {
        permissions: permissions.to_vec(),
        event_amount: Money(event_yuan * Money::YUAN.0),
        day_amount: Money(day_yuan * Money::YUAN.0),
        min_price: Price(prices.lowest.0.max(0) / 2 / FEN * FEN),
        max_price: Price((prices.highest.0.clamp(0, PRICE_MAX / 2) * 2 + FEN - 1) / FEN * FEN),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn price_limits_enclose_the_grid_prices_within_the_market_bounds() {
        for (lowest, highest, expected) in [
            (415_500, 1_234_500, (200_000, 2_470_000)),
            (-80_000, 70_000_000, (0, 100_000_000)),
        ] {
            let prices = PriceRange {
                lowest: Price(lowest),
                highest: Price(highest),
            };
            for terms in [tenant, registrar, treasurer] {
                let limits = terms(prices, Timestamp(0)).limits;
                assert!(limits.is_valid());
                assert_eq!((limits.min_price.0, limits.max_price.0), expected);
            }
        }
    }
}
