//! Settlement under spot prices: properties that hold at every price, including negative ones.

use proptest::prelude::*;
use wattle_market::collateral::{collateral, price_cover};
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::{
    ParkTerms, PointInput, PointSettlement, PoolRule, Settlement, settle,
};
use wattle_market::spot::{FACTOR_MAX, FACTOR_ONE, SpotFormula, check};
use wattle_market::units::{Money, Price, WattHours};
use wattle_testkit::properties;
use wattle_testkit::property::occurs;

use crate::parks::{Park, Trade, idle_park, idle_point, trade};

const FLOOR: Price = Price(-200_000);
const CAP: Price = Price(1_500_000);
const WHEELING: Price = Price(50_000);

fn line(add: i64) -> SpotFormula {
    SpotFormula {
        factor: FACTOR_ONE,
        add: Price(add),
    }
}

/// A park whose prices all follow the market's.
#[derive(Clone, Debug)]
struct SpotPark {
    points: Points<PointInput>,
    feed_in: SpotFormula,
    export: SpotFormula,
    retail: Vec<SpotFormula>,
    /// The collateral for each point's trades.
    held: Vec<i64>,
}

impl SpotPark {
    fn at(&self, market: Price) -> Park {
        let mut points = self.points.clone();
        for ((_, input), retail) in points.iter_mut().zip(&self.retail) {
            input.terms.retail = retail.price(market);
        }
        let terms = ParkTerms {
            feed_in: self.feed_in.price(market),
            export: self.export.price(market),
            wheeling: WHEELING,
        };
        Park { terms, points }
    }

    /// Checks all invariants too.
    fn settled(&self, market: Price) -> Settlement {
        let park = self.at(market);
        settle(PoolRule::Values, &park.terms, &park.points).unwrap()
    }

    /// The shortfall price at the spot cap, and the excess price at the spot floor.
    fn worst(&self) -> (Price, Price) {
        let dearest = self.at(CAP);
        let retail = dearest.points.values().map(|input| input.terms.retail);
        let shortfall = dearest.terms.shortfall_price(retail);
        (shortfall, self.export.price(FLOOR))
    }

    /// Books a trade and reserves collateral on both sides.
    fn trade(&mut self, one: Trade) {
        let (shortfall, excess) = self.worst();
        let wheeling = WHEELING.max(Price(-excess.0));
        let shortfall = shortfall.max(Price::ZERO);
        for (place, side) in [(one.seller, Side::Sell), (one.buyer, Side::Buy)] {
            let quantity = WattHours(one.quantity);
            let price = Price(one.price);
            let needed = collateral(side, quantity, price, shortfall, wheeling).unwrap();
            let count = self.held.len();
            self.held[place % count] += needed.0;
        }
        trade(&mut self.points, one);
    }
}

fn spot_park() -> impl Strategy<Value = SpotPark> {
    let retail = prop::collection::vec(1..300_000i64, 12);
    let trade_of = (0..12usize, 0..12usize, 0i64..25_000, 0i64..1_600_000);
    let trades = prop::collection::vec(trade_of, 0..12);
    let park = (
        idle_park(),
        retail,
        -50_000..50_000i64,
        0..60_000i64,
        trades,
    );
    park.prop_map(|(park, retail, feed_in, less, trades)| {
        let retail = retail.into_iter().take(park.points.len());
        let mut park = SpotPark {
            retail: retail.map(|more| line(feed_in + more)).collect(),
            held: vec![0; park.points.len()],
            points: park.points,
            feed_in: line(feed_in),
            export: line(feed_in - less),
        };
        let paid = (park.feed_in, park.export);
        check((FLOOR, CAP), paid, &park.retail).unwrap();
        for (seller, buyer, quantity, price) in trades {
            park.trade(Trade {
                seller,
                buyer,
                quantity,
                price,
            });
        }
        park
    })
}

/// The cash from a line's deviations, in nano-yuan.
fn of_deviations(line: &PointSettlement, settlement: &Settlement) -> i64 {
    let pool = &line.pool;
    let rest = &line.unmatched;
    let pooled = settlement.pool_price.unwrap_or_default().0;
    let totals = &settlement.totals;
    (pool.long.0 - pool.short.0) * pooled + rest.long.0 * totals.excess_price.0
        - rest.short.0 * totals.shortfall_price.0
}

proptest! {
    #[test]
    fn moving_energy_between_two_batteries_earns_no_profit_at_any_spot_price(
        market in FLOOR.0..=CAP.0,
    ) {
        let mut points = Points::new();
        for point in [1, 2] {
            points.insert(PointId(point), idle_point(1, 0));
        }
        points.get_mut(&PointId(1)).unwrap().energy.discharge = WattHours(100_000);
        points.get_mut(&PointId(2)).unwrap().energy.charge = WattHours(100_000);
        let park = SpotPark {
            points,
            feed_in: line(-10_000),
            export: line(-10_000),
            retail: vec![line(-9_999); 2],
            held: vec![0; 2],
        };
        let settled = park.settled(Price(market));
        let earned: i64 = settled.points.values().map(|line| line.credit.0).sum();
        prop_assert!(earned <= 0);
    }
}

properties! {
    #[test]
    fn collateral_covers_the_loss_at_any_final_spot_price(
        park in spot_park(),
        estimate in FLOOR.0..=CAP.0,
        market in FLOOR.0..=CAP.0,
    ) {
        let first = park.settled(Price(estimate));
        let last = park.settled(Price(market));
        let lines = first.points.iter().zip(&park.held).zip(park.points.values());
        for (((point, line), held), input) in lines {
            let cover = price_cover(line, &first, park.worst()).0;
            let before = of_deviations(line, &first);
            let after = &last.points[point];
            occurs("a loss", before > of_deviations(after, &last));
            // The loss from the final price never exceeds the collateral for it.
            prop_assert!(before - of_deviations(after, &last) <= cover);
            // The trades' cash plus their initial collateral covers the collateral that is still
            // needed.
            let wheeling = line.forward_intake.0 * WHEELING.0;
            let brought = input.position.cash.0 + before - wheeling;
            prop_assert!(brought - cover + held >= 0, "{point}: {brought} {cover} {held}");
        }
    }
}

/// At negative prices, a plant without a limit still sells to its neighbor. The plant pays less
/// than it would pay the grid, and the neighbor receives more than it would from the grid.
#[test]
fn pool_trade_benefits_both_sides_at_negative_spot_prices() {
    let mut points = Points::new();
    for point in [1, 2] {
        points.insert(PointId(point), idle_point(1, 0));
    }
    points.get_mut(&PointId(1)).unwrap().energy.generation = WattHours(10_000);
    points.get_mut(&PointId(2)).unwrap().energy.load = WattHours(10_000);
    let park = SpotPark {
        points,
        feed_in: line(-10_000),
        export: line(-10_000),
        retail: vec![line(80_000); 2],
        held: vec![0; 2],
    };
    // m = -0.20: f = -0.21, r = -0.12, and what a need is worth, r - w = -0.17.
    let settled = park.settled(Price(-200_000));
    assert_eq!(settled.pool_price, Some(Price(-190_000)));
    let credits: Vec<Money> = settled.points.values().map(|line| line.credit).collect();
    // 10 kWh at -0.19; 10 kWh at 0.19 less the wheeling of 0.05.
    assert_eq!(credits, [Money(-1_900_000_000), Money(1_400_000_000)]);
    let alone: Vec<Money> = settled
        .points
        .values()
        .map(|line| line.grid_alone)
        .collect();
    assert_eq!(alone, [Money(-2_100_000_000), Money(1_200_000_000)]);
}

properties! {
    #![proptest_config(ProptestConfig::with_cases(2_048))]

    /// An ordering validated at the floor and cap holds between them: export ≤ feed-in <
    /// retail.
    #[test]
    fn valid_spot_formulas_keep_export_feed_in_and_retail_prices_ordered(
        factors in prop::array::uniform3(0..=FACTOR_MAX),
        adds in prop::array::uniform3(-900_000..900_000i64),
        market in -200_000..1_500_000i64,
    ) {
        let formula = |at: usize| SpotFormula { factor: factors[at], add: Price(adds[at]) };
        let [feed_in, export, retail] = [0, 1, 2].map(formula);
        let bounds = (Price(-200_000), Price(1_500_000));
        let is_valid = check(bounds, (feed_in, export), &[retail]).is_ok();
        occurs("valid formulas", is_valid);
        if is_valid {
            let at = |formula: SpotFormula| formula.price(Price(market));
            prop_assert!(at(export) <= at(feed_in) && at(feed_in) < at(retail));
        }
    }
}
