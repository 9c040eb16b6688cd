//! The rules of edition 10 (docs/reference/rules/solar-sharing.md), against true energy flows.

use proptest::prelude::*;
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::supply::settle_supplied;
use wattle_market::settlement::{
    EstimateLimits, OwnFeedIn, ParkTerms, PointInput, PoolRule, Settlement, SolarRules,
};
use wattle_market::units::{Price, WattHours};
use wattle_testkit::properties;
use wattle_testkit::property::occurs;

use crate::parks::idle_point;

const KWH: i64 = 1_000;
const FEN: i64 = 10_000_000;
const METERED: PoolRule = PoolRule::Metered {
    has_one_connection: true,
};
const TERMS: ParkTerms = ParkTerms {
    feed_in: Price(400_000),
    export: Price(150_000),
    wheeling: Price(50_000),
};

/// Points from their retail price, and their solar output and load in kWh.
fn park(flows: &[(i64, i64, i64)]) -> Points<PointInput> {
    let point = |(id, &(retail, solar, load))| {
        let mut input = idle_point(1, retail);
        input.energy.generation = WattHours(solar * KWH);
        input.energy.load = WattHours(load * KWH);
        (PointId(id), input)
    };
    (0..).zip(flows).map(point).collect()
}

fn rules() -> SolarRules {
    SolarRules {
        is_active: true,
        certifies_untraded: true,
        ..SolarRules::default()
    }
}

fn settled(points: &Points<PointInput>, rules: SolarRules) -> Settlement {
    let terms = TERMS.with_export_price_cap(points.values().map(|it| it.terms.retail), false);
    let limits = EstimateLimits {
        solar: rules,
        ..EstimateLimits::default()
    };
    settle_supplied(METERED, &terms, points, &[], &limits).unwrap()
}

fn certified_kwh(settlement: &Settlement) -> Vec<i64> {
    Vec::from_iter(settlement.points.values().map(|it| it.cancelled.0 / KWH))
}

fn credits_in_fen(settlement: &Settlement) -> Vec<i64> {
    Vec::from_iter(settlement.points.values().map(|it| it.credit.0 / FEN))
}

#[test]
fn a_shop_outside_the_pool_does_not_lift_its_price_above_the_mills() {
    let mut points = park(&[(630_000, 400, 0), (630_000, 0, 500), (1_000_000, 0, 900)]);
    points.at_mut(2).terms.enrolled = false;
    assert_eq!(settled(&points, rules()).pool_volume, WattHours::ZERO);

    let mut rules = rules();
    rules.non_bidders = vec![PointId(2)];
    let settlement = settled(&points, rules);
    assert_eq!(
        (settlement.pool_volume.0, settlement.pool_price),
        (400 * KWH, Some(Price(490_000)))
    );
}

#[test]
fn the_part_of_an_estimated_point_or_a_withholding_plant_goes_to_nobody() {
    let mut points = park(&[
        (190_000, 60, 0),
        (190_000, 60, 0),
        (190_000, 0, 100),
        (190_000, 0, 300),
    ]);
    assert_eq!(certified_kwh(&settled(&points, rules())), [0, 0, 30, 90]);

    let mut withheld = rules();
    withheld.withholders = vec![PointId(1)];
    assert_eq!(certified_kwh(&settled(&points, withheld)), [0, 0, 15, 45]);

    points.at_mut(3).energy.actual = false;
    assert_eq!(certified_kwh(&settled(&points, rules())), [0, 0, 30, 0]);
}

#[test]
fn each_plant_earns_its_own_price_for_exports_and_bears_its_own_deduction() {
    let points = park(&[(300_000, 100, 0), (300_000, 100, 0), (300_000, 0, 100)]);
    let mut rules = rules();
    rules.feed_in = vec![OwnFeedIn::new(PointId(1), Price(260_000), true)];

    // Half of each roof's energy leaves. The rest earns the lower of its price and 0.30.
    assert_eq!(
        credits_in_fen(&settled(&points, rules)),
        [3_500, 2_600, -3_000]
    );
}

#[test]
fn a_negative_retail_price_takes_no_more_than_the_feed_in_payment() {
    let points = park(&[(-50_000, 100, 0), (-50_000, 0, 100)]);
    assert_eq!(credits_in_fen(&settled(&points, rules()))[0], 0);
}

properties! {
    #[test]
    fn certificates_cover_exactly_the_solar_energy_that_stays_and_move_no_money(
        retail in prop::sample::select(vec![190_000, 420_000, 630_000, 1_100_000]),
        flows in prop::collection::vec(
            (0..3_i64, 0..400_i64, 0..200_i64, 150_000..=400_000_i64),
            2..8,
        ),
        has_landlords_roof: bool,
    ) {
        let own = |&(kind, solar, load, _): &(i64, i64, i64, i64)| {
            (retail, solar * kind.min(1), load * (2 - kind).min(1))
        };
        let mut points = park(&Vec::from_iter(flows.iter().map(own)));
        points.at_mut(0).terms.enrolled = !has_landlords_roof;
        let mut rules = rules();
        rules.feed_in = Vec::from_iter(
            (0..).zip(&flows).map(|(id, it)| OwnFeedIn::new(PointId(id), Price(it.3), true)),
        );

        let settlement = settled(&points, rules.clone());
        let lines = || settlement.points.values();
        let generated: i64 = points.values().map(|it| it.energy.generation.0).sum();
        let used: i64 = points.values().map(|it| it.energy.load.0).sum();
        let green: i64 = lines().map(|it| it.green.self_used.0 + it.cancelled.0).sum();
        occurs("an export", generated > used);
        occurs("a certificate transfer", !settlement.transfers.is_empty());
        prop_assert_eq!(green, generated.min(used));
        prop_assert!(lines().all(|it| it.cancelled <= it.need && it.sent <= it.green.surplus));

        rules.certifies_untraded = false;
        prop_assert_eq!(settled(&points, rules).postings, settlement.postings);
    }
}
