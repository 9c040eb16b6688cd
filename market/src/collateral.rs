//! The collateral required before an order may rest or trade.

use crate::interval::DeliveryInterval;
use crate::joint::Leg;
use crate::order::Side;
use crate::settlement::{PointSettlement, Settlement};
use crate::units::{Money, Price, WattHours};

/// The collateral of an order: the most that its trade can still cost whoever placed it.
///
/// A buyer pays at most the limit plus wheeling: `q · max(0, limit + w)`. A seller who delivers
/// nothing receives at least the limit and buys back at the shortfall price `h`:
/// `q · max(0, h − limit)`. Returns `None` on overflow, which requires inputs outside
/// [`crate::limits`].
pub fn collateral(
    side: Side,
    quantity: WattHours,
    limit: Price,
    shortfall: Price,
    wheeling: Price,
) -> Option<Money> {
    let price = match side {
        Side::Buy => limit.checked_add(wheeling)?,
        Side::Sell => shortfall.checked_sub(limit)?,
    };
    quantity.cost(price.max(Price::ZERO))
}

/// The prices that determine the collateral of an interval's orders.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CollateralPrices {
    /// The highest cost of energy that was sold but not delivered.
    pub shortfall: Price,
    /// The most that a buyer pays on top of the trade price: wheeling, or the cost of exporting
    /// unused energy at a negative spot price.
    pub surcharge: Price,
}

impl CollateralPrices {
    /// The [`collateral`] of an order.
    pub fn order(self, side: Side, quantity: WattHours, limit: Price) -> Option<Money> {
        collateral(side, quantity, limit, self.shortfall, self.surcharge)
    }
}

/// The collateral of a bundle: the shortfall price of each sale and the surcharge of each purchase,
/// less the cash that its limit guarantees. `None` on overflow.
pub fn bundle_collateral(
    legs: &[Leg],
    limit: Money,
    mut prices: impl FnMut(DeliveryInterval) -> CollateralPrices,
) -> Option<Money> {
    let costs = legs.iter().map(|leg| {
        let price = match leg.side {
            Side::Sell => prices(leg.interval).shortfall,
            Side::Buy => prices(leg.interval).surcharge,
        };
        i128::from(leg.quantity.0) * i128::from(price.0)
    });
    let most = costs.sum::<i128>() - i128::from(limit.0);
    i64::try_from(most.max(0)).ok().map(Money)
}

/// The most that a point's trades can still cost after settlement at an estimated spot price.
/// Compares the amounts settled for its imbalances with the worst case at the final price: the
/// highest shortfall price and the lowest excess price.
pub fn price_cover(
    line: &PointSettlement,
    settlement: &Settlement,
    (shortfall_max, excess_min): (Price, Price),
) -> Money {
    let product = |energy: WattHours, price: Price| i128::from(energy.0) * i128::from(price.0);
    let all = &line.tranches;
    let pool = &line.pool;
    let rest = &line.unmatched;
    let pooled = settlement.pool_price.unwrap_or_default();
    let totals = &settlement.totals;
    let received = product(pool.long, pooled) + product(rest.long, totals.excess_price);
    let paid = product(pool.short, pooled) + product(rest.short, totals.shortfall_price);
    let worst = product(all.short, shortfall_max) - product(all.long, excess_min);
    // Each tranche is below 2^34 Wh, so that the sum of these products fits 64 bits.
    Money(i64::try_from((received - paid + worst).max(0)).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHORTFALL: Price = Price(1_200_000);
    const WHEELING: Price = Price(50_000);

    fn required(side: Side, limit: i64) -> Option<i64> {
        collateral(side, WattHours(2_000), Price(limit), SHORTFALL, WHEELING).map(|money| money.0)
    }

    #[test]
    fn bid_collateral_is_the_limit_price_plus_wheeling() {
        // 2 kWh · (0.60 + 0.05) = 1.30 CNY.
        assert_eq!(required(Side::Buy, 600_000), Some(1_300_000_000));
        assert_eq!(required(Side::Buy, -600_000), Some(0));
    }

    #[test]
    fn offer_collateral_is_the_shortfall_price_minus_the_limit_price() {
        // 2 kWh · (1.20 − 0.60) = 1.20 CNY.
        assert_eq!(required(Side::Sell, 600_000), Some(1_200_000_000));
        assert_eq!(required(Side::Sell, 1_500_000), Some(0));
    }

    #[test]
    fn collateral_is_none_on_overflow() {
        assert_eq!(required(Side::Buy, i64::MAX), None);
        assert_eq!(required(Side::Sell, i64::MIN), None);
    }
}
