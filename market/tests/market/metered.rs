//! The economics of the metered market (rules.md, section 33), in parks with one tariff.

use wattle_market::auction::Quote;
use wattle_market::minimum::{MinimumQuote, clear_with_minimums};
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::{ParkTerms, PointInput, PoolRule, Settlement, settle};
use wattle_market::units::{Price, WattHours};

use crate::parks::{Trade, idle_point, trade};

const KWH: i64 = 1_000;
const FEN: i64 = 10_000_000;
const METERED: PoolRule = PoolRule::Metered {
    has_one_connection: true,
};
const TERMS: ParkTerms = ParkTerms {
    feed_in: Price(400_000),
    export: Price(300_000),
    wheeling: Price(50_000),
};
/// The rounding of a few watt-hours, in nano-yuan.
const NOISE: i64 = 4_000_000;

/// Points from their solar output, battery output and load in kWh.
fn park(retail: i64, flows: &[[i64; 3]]) -> Points<PointInput> {
    let point = |(id, [solar, battery, load]): (u32, &[i64; 3])| {
        let mut input = idle_point(1, retail);
        input.energy.generation = WattHours(solar * KWH);
        input.energy.discharge = WattHours(battery * KWH);
        input.energy.load = WattHours(load * KWH);
        (PointId(id), input)
    };
    (0..).zip(flows).map(point).collect()
}

fn sell(points: &mut Points<PointInput>, seller: usize, buyer: usize, kwh: i64, price: i64) {
    let (seller, buyer) = if kwh < 0 {
        (buyer, seller)
    } else {
        (seller, buyer)
    };
    trade(
        points,
        Trade {
            seller,
            buyer,
            quantity: kwh.abs() * KWH,
            price,
        },
    );
}

fn settled(rule: PoolRule, retail: i64, points: &Points<PointInput>) -> Settlement {
    settle(
        rule,
        &TERMS.with_export_price_cap([Price(retail)], !rule.is_metered()),
        points,
    )
    .unwrap()
}

fn credits(settlement: &Settlement) -> Vec<i64> {
    settlement
        .points
        .values()
        .map(|line| line.credit.0)
        .collect()
}

#[test]
fn solar_exported_in_valley_hours_earns_the_full_feed_in_price() {
    // 700 kWh leave at 0.40, and 300 kWh save the mill 0.33. The roofs share that 60 to 40.
    let points = park(330_000, &[[600, 0, 0], [400, 0, 0], [0, 0, 300]]);
    let fen = [22_740, 15_160, -9_900].map(|it| it * FEN);
    assert_eq!(credits(&settled(METERED, 330_000, &points)), fen);
    let separate = PoolRule::Metered {
        has_one_connection: false,
    };
    assert_eq!(
        credits(&settled(separate, 330_000, &points))[0],
        24_000 * FEN
    );
}

#[test]
fn solar_sold_to_a_point_without_load_loses_its_priority_in_the_pool() {
    let mut points = park(800_000, &[[50, 0, 0], [50, 0, 0], [0, 0, 50], [0, 0, 0]]);
    sell(&mut points, 0, 3, 50, 500_000);
    let credits = credits(&settled(METERED, 800_000, &points));
    assert_eq!(
        [credits[0] + credits[3], credits[1]],
        [1_500 * FEN, 2_875 * FEN]
    );
}

#[test]
fn buyer_receives_as_park_energy_only_the_amount_that_the_seller_delivered() {
    let mut points = park(800_000, &[[20, 0, 0], [0, 0, 60]]);
    sell(&mut points, 0, 1, 60, 450_000);
    let settlement = settled(METERED, 800_000, &points);
    assert_eq!(credits(&settlement), [-500 * FEN, -3_000 * FEN]);
    assert_eq!(settlement.points[&PointId(1)].received, WattHours(20 * KWH));
}

#[test]
fn one_watt_hour_order_does_not_move_the_price_of_a_partly_filled_auction() {
    let order = |key, limit, wh| MinimumQuote {
        quote: Quote {
            key,
            limit: Price(limit),
            quantity: WattHours(wh),
        },
        minimum: WattHours::ZERO,
    };
    let price = |asks: &[_], bids: &[_]| {
        let mut cleared = clear_with_minimums(asks, bids);
        cleared.clamp_price(asks, bids);
        cleared.clearing.price.unwrap().0
    };
    for (offered, wanted, expected) in [(100, 60, 450_000), (60, 100, 750_000)] {
        let ask = order(0, 450_000, offered * KWH);
        let bid = order(1, 750_000, wanted * KWH);
        assert_eq!(price(&[ask], &[bid]), expected);
        for limit in [0, 450_000, 600_000, 750_000, 900_000] {
            let tiny = order(2, limit, 1);
            assert_eq!(price(&[ask, tiny], &[bid]), expected);
            assert_eq!(price(&[ask], &[bid, tiny]), expected);
        }
    }
}

/// Four points with 0 to 30 kWh of one flow or of solar and battery output, and an idle fifth.
fn seeded_park(seed: u64) -> (i64, Vec<[i64; 3]>) {
    let mut state = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
    let mut below = move |count: u64| {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        ((state >> 33) % count) as usize
    };
    let retail = [980_000, 634_000, 634_000, 440_000, 335_000, 245_000][below(6)];
    let kinds = [
        [1, 0, 0],
        [1, 0, 0],
        [0, 1, 0],
        [1, 1, 0],
        [0, 0, 1],
        [0, 0, 1],
        [0, 0, 1],
    ];
    let flows = (0..4).map(|_| kinds[below(7)].map(|has| has * 10 * (1 + below(3) as i64)));
    (retail, flows.chain([[0; 3]]).collect())
}

/// Each way in which two points can trade up to 30 kWh each with the idle point, and whether all
/// three meters back it.
fn coalition_trades(
    retail: i64,
    flows: &[[i64; 3]],
    pair: [usize; 2],
) -> impl Iterator<Item = (Points<PointInput>, bool)> {
    let sales = (-3..=3).flat_map(|first| (-3..=3).map(move |second| [10 * first, 10 * second]));
    sales.map(move |sales| {
        let mut points = park(retail, flows);
        let mut is_backed = sales[0] + sales[1] == 0;
        for (member, kwh) in pair.into_iter().zip(sales) {
            sell(&mut points, member, 4, kwh, 500_000);
            let [solar, battery, load] = flows[member];
            is_backed &= (-load..=solar + battery).contains(&kwh);
        }
        (points, is_backed)
    })
}

fn pairs() -> impl Iterator<Item = [usize; 2]> {
    (0..4).flat_map(|first| (first + 1..4).map(move |second| [first, second]))
}

/// The number of coalitions for which a sham beats the best backed trade.
fn profitable_shams(rule: PoolRule) -> usize {
    let has_sham = |&(seed, pair): &(u64, [usize; 2])| {
        let (retail, flows) = seeded_park(seed);
        let mut best = [i64::MIN; 2];
        for (points, is_backed) in coalition_trades(retail, &flows, pair) {
            let credits = credits(&settled(rule, retail, &points));
            let best = &mut best[usize::from(is_backed)];
            *best = (credits[pair[0]] + credits[pair[1]] + credits[4]).max(*best);
        }
        best[0] > best[1] + NOISE
    };
    let cases = (0..150).flat_map(|seed| pairs().map(move |pair| (seed, pair)));
    cases.filter(has_sham).count()
}

#[test]
fn no_sham_trade_earns_more_than_the_best_trade_backed_by_metered_energy() {
    assert_eq!(profitable_shams(METERED), 0);
    assert!(
        profitable_shams(PoolRule::Values) > 0,
        "the search finds the earlier rules' shams"
    );
}

#[test]
fn collusive_trades_harm_no_third_party_and_do_not_inflate_park_energy() {
    for (seed, pair) in (0..150).flat_map(|seed| pairs().map(move |pair| (seed, pair))) {
        let (retail, flows) = seeded_park(seed);
        let export = TERMS.export.0.min(retail);
        let [solar, battery, load] =
            [0, 1, 2].map(|kind| flows.iter().map(|it| it[kind] * KWH).sum::<i64>());
        let net = solar + battery - load;
        let fed_in = net.clamp(0, solar);
        let from_utility =
            fed_in * TERMS.feed_in.0 + (net.max(0) - fed_in) * export + net.min(0) * retail;
        // At most the neighbors' whole load replaces grid energy that is cheaper than feed-in.
        let gap = (TERMS.feed_in.0 - retail).max(0);
        for (points, _) in coalition_trades(retail, &flows, pair) {
            let settlement = settled(METERED, retail, &points);
            let credits = credits(&settlement);
            assert!(
                credits.iter().sum::<i64>() <= from_utility,
                "{seed} {pair:?}"
            );
            let received: i64 = settlement.points.values().map(|line| line.received.0).sum();
            assert!(received <= load.min(solar + battery), "{seed} {pair:?}");
            for other in (0..4).filter(|it| !pair.contains(it)) {
                let [own, stored, used] = flows[other].map(|it| it * KWH);
                let alone = own * TERMS.feed_in.0 + stored * export - used * retail;
                assert!(
                    credits[other] >= alone - own.min(load) * gap,
                    "{seed} {pair:?} {other}"
                );
            }
        }
    }
}
