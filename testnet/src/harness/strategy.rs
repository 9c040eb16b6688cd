//! Forward trading rules that use only what a tenant knows before gate closure.
//!
//! # What a tenant knows
//! Its own readings of *yesterday*, the tariff, the feed-in and export prices and the wheeling
//! charge. It knows nothing of the day being traded, or of any other tenant. [`TenantOutlook`]
//! holds exactly this.
//!
//! # The rule
//! 1. The tenant expects the net energy of the same quarter hour yesterday. Without yesterday's
//!    readings it places no order, and the surplus pool settles its metered energy.
//! 2. It sells a share of an expected surplus, or buys a share of an expected demand, rounded down.
//!    The share is below 100% because forward trades are firm, so forecast errors cost money.
//! 3. The *floor* is what the grid would pay: the feed-in price, or the export price for a seller
//!    whose battery discharged yesterday. The *ceiling* is the retail price less the wheeling
//!    charge that the receiver pays. If the ceiling is not above the floor, there is no gain from
//!    trade and no order.
//! 4. The limit price lies a fixed fraction of the way from floor to ceiling, rounded down. Sellers
//!    are more likely to be filled with a low fraction, and buyers with a high one.
//! 5. No order exceeds the connection's capacity.

use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::units::{Price, WattHours};

use crate::harness::profile::{MeterKind, ParkProfile, PointProfile};

/// A tenant's way of trading, in thousandths.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Strategy {
    /// The share of an expected surplus to sell; 0 to never sell forward.
    pub sell_share_per_mille: i64,
    /// The ask price, as a fraction of the way from floor to ceiling.
    pub ask_per_mille: i64,
    /// The share of an expected demand to buy; 0 to never buy forward.
    pub buy_share_per_mille: i64,
    /// The bid price, as a fraction of the way from floor to ceiling.
    pub bid_per_mille: i64,
}

/// What a tenant knows of one interval before its gate closes. See the module's documentation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TenantOutlook {
    /// Net energy in the same quarter hour yesterday, if all of the point's meters have a value.
    pub yesterday_net: Option<WattHours>,
    /// The battery's discharge in that quarter hour; 0 without a battery.
    pub yesterday_discharge: WattHours,
    /// The prices of this interval.
    pub prices: PublicPrices,
}

/// The prices that every tenant knows in advance for one interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PublicPrices {
    /// The retail price at the tenant's point.
    pub retail: Price,
    /// Feed-in price for own generation.
    pub feed_in: Price,
    /// Export price of anything else.
    pub export: Price,
    /// The wheeling charge that the receiver of park energy pays.
    pub wheeling: Price,
}

impl TenantOutlook {
    /// The same for orders placed before the previous day's readings exist. The day `days` days
    /// earlier is used instead of the previous day.
    #[must_use]
    pub fn days_before(
        days: u64,
        profile: &ParkProfile,
        point: &PointProfile,
        interval: DeliveryInterval,
        prices: PublicPrices,
    ) -> Self {
        let yesterday = interval
            .0
            .checked_sub(days * DeliveryInterval::PER_DAY)
            .map(DeliveryInterval);
        let discharge = yesterday.and_then(|yesterday| {
            let meter = profile.meter(point.point, MeterKind::Discharge)?;
            meter.energy.get(&yesterday).copied()
        });
        Self {
            yesterday_net: yesterday
                .and_then(|yesterday| profile.net_energy(point.point, yesterday)),
            yesterday_discharge: discharge.unwrap_or(WattHours(0)),
            prices,
        }
    }
}

/// An order that a tenant means to place.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PlannedOrder {
    /// Buy or sell.
    pub side: Side,
    /// Never zero.
    pub quantity: WattHours,
    /// The limit price.
    pub limit: Price,
}

/// The order that the tenant of `point` places given `outlook`, if any.
#[must_use]
pub fn order(point: &PointProfile, outlook: &TenantOutlook) -> Option<PlannedOrder> {
    let net = outlook.yesterday_net?.0;
    let strategy = &point.strategy;
    let selling = net > 0;
    let (side, expected, share, capacity) = if selling {
        (
            Side::Sell,
            net,
            strategy.sell_share_per_mille,
            point.rated.injection_per_interval(),
        )
    } else {
        (
            Side::Buy,
            -net,
            strategy.buy_share_per_mille,
            point.rated.withdrawal_per_interval(),
        )
    };
    let quantity = (expected * share / 1_000).min(capacity.0);
    if quantity <= 0 {
        return None;
    }
    let from_battery = selling && outlook.yesterday_discharge.0 > 0;
    let floor = if from_battery {
        outlook.prices.export.0
    } else {
        outlook.prices.feed_in.0
    };
    let ceiling = outlook.prices.retail.0 - outlook.prices.wheeling.0;
    if ceiling <= floor {
        return None;
    }
    let way_up = if selling {
        strategy.ask_per_mille
    } else {
        strategy.bid_per_mille
    };
    let limit = floor + (ceiling - floor) * way_up / 1_000;
    Some(PlannedOrder {
        side,
        quantity: WattHours(quantity),
        limit: Price(limit),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::harness::profile::RatedPower;
    use wattle_market::point::{BuildingId, PointId};

    fn tenant() -> PointProfile {
        PointProfile {
            point: PointId(1),
            participant: "workshop".to_owned(),
            building: BuildingId(1),
            rated: RatedPower {
                load_watts: 80_000,
                pv_watts: 40_000,
                ..RatedPower::default()
            },
            strategy: Strategy {
                sell_share_per_mille: 800,
                ask_per_mille: 250,
                buy_share_per_mille: 500,
                bid_per_mille: 900,
            },
        }
    }

    /// Checks the order for yesterday's net energy and discharge, and a retail price.
    fn check(net: Option<i64>, discharge: i64, retail: i64, expect: Option<(Side, i64, i64)>) {
        let outlook = TenantOutlook {
            yesterday_net: net.map(WattHours),
            yesterday_discharge: WattHours(discharge),
            prices: PublicPrices {
                retail: Price(retail),
                feed_in: Price(400_000),
                export: Price(300_000),
                wheeling: Price(50_000),
            },
        };
        let got = order(&tenant(), &outlook);
        let got = got.map(|order| (order.side, order.quantity.0, order.limit.0));
        assert_eq!(got, expect);
    }

    #[test]
    fn part_of_an_expected_surplus_is_offered_above_the_feed_in_price() {
        check(Some(5_001), 0, 850_000, Some((Side::Sell, 4_000, 500_000)));
    }

    #[test]
    fn part_of_expected_net_demand_is_bid_below_retail_less_wheeling() {
        check(Some(-5_001), 0, 850_000, Some((Side::Buy, 2_500, 760_000)));
    }

    #[test]
    fn battery_energy_uses_the_export_price_as_its_floor() {
        check(
            Some(5_001),
            5_001,
            850_000,
            Some((Side::Sell, 4_000, 425_000)),
        );
    }

    #[test]
    fn no_order_is_placed_without_a_forecast_quantity_or_a_price_spread() {
        check(None, 0, 850_000, None);
        check(Some(0), 0, 850_000, None);
        check(Some(1), 0, 850_000, None);
        check(Some(5_000), 0, 450_000, None);
        check(Some(-5_000), 0, 450_000, None);
    }

    #[test]
    fn order_quantity_is_capped_by_the_connection_rating() {
        check(
            Some(500_000),
            0,
            850_000,
            Some((Side::Sell, 10_000, 500_000)),
        );
        check(
            Some(-500_000),
            0,
            850_000,
            Some((Side::Buy, 20_000, 760_000)),
        );
    }
}
