//! Tests of the fairness rules that the scenarios do not cover (rules.md, section 23).

use crate::it::park::{ALICE, FIRST, Park, REGISTRAR, key, point};
use wattle_analysis::explain::explain;
use wattle_analysis::what_if::{Change, Period, Retail, what_if};
use wattle_formats::event::Action;
use wattle_formats::registration::{
    BoundaryMeter, MeterId, MeterKind, ParticipantId, RuleSet, TariffId,
};
use wattle_market::auction::Quote;
use wattle_market::interval::DeliveryInterval;
use wattle_market::minimum::{MinimumQuote, clear_with_minimums_by_lot};
use wattle_market::point::PointId;
use wattle_market::tariff::Tariff;
use wattle_market::units::{Price, WattHours};
use wattle_state::fairness::lot;
use wattle_verify::directory::Directory;

/// How often each participant wins over a year in which all bid for the whole of the same offer.
fn won(participants: &[u32]) -> Vec<u32> {
    let order = |key: usize, limit: i64, minimum: i64| MinimumQuote {
        quote: Quote {
            key,
            quantity: WattHours(10_000),
            limit: Price(limit),
        },
        minimum: WattHours(minimum),
    };
    let ask = order(participants.len(), 400_000, 0);
    let bids: Vec<_> = (0..participants.len())
        .map(|place| order(place, 600_000, 10_000))
        .collect();
    let mut won = vec![0; participants.len()];
    for ahead in 0..365 * DeliveryInterval::PER_DAY {
        let lot = |place: &usize| lot(FIRST.plus(ahead), ParticipantId(participants[*place]));
        let cleared = clear_with_minimums_by_lot(&[ask], &bids, lot);
        let [(winner, _)] = cleared.clearing.bids[..] else {
            panic!("one order is filled whole")
        };
        won[winner] += 1;
    }
    won
}

#[test]
fn tie_break_between_two_equal_bids_is_about_even_over_a_year() {
    let won = won(&[2, 3]);
    assert_eq!(won.iter().sum::<u32>(), 35_040);
    // Three standard deviations of a fair coin are 281.
    assert!(won[0].abs_diff(17_520) < 281, "{won:?}");
}

#[test]
fn third_equal_bid_does_not_bias_the_tie_break_between_the_other_two() {
    let won = won(&[2, 3, 4]);
    assert!(won[0].abs_diff(won[1]) < 500, "{won:?}");
}

fn connect(park: &mut Park, connected: DeliveryInterval) {
    let connection = BoundaryMeter {
        id: MeterId(90),
        kind: MeterKind::Export,
        key: key(90).public(),
        from: connected,
        register: WattHours(0),
        rated_w: 1_000_000,
    };
    let connect = Action::RegisterBoundaryMeter(connection);
    assert_eq!(park.submit(REGISTRAR, connect), [0]);
}

/// Registers a main meter from `connected`, and activates the fairness rules from `fair`.
fn make_fair(park: &mut Park, connected: DeliveryInterval, fair: DeliveryInterval) {
    connect(park, connected);
    for (rules, from) in [(RuleSet::FinalRuns, FIRST), (RuleSet::Fairness, fair)] {
        let activate = Action::ActivateRules { rules, from };
        assert_eq!(park.submit(REGISTRAR, activate), [0]);
    }
}

#[test]
fn what_if_with_higher_retail_prices_restores_the_uncapped_feed_in_price() {
    let mut later = Park::legacy();
    make_fair(&mut later, FIRST, FIRST);
    other_retail_prices(later);
    // The same where the park began with these rules.
    let rules = [RuleSet::FinalRuns, RuleSet::Fairness];
    let mut founded = Park::founded_with(FIRST, &rules).with_people();
    connect(&mut founded, FIRST);
    other_retail_prices(founded);
}

fn other_retail_prices(mut park: Park) {
    let cheap = Action::SetTariff {
        tariff: TariffId(1),
        from: FIRST,
        prices: Tariff::uniform(Price(130_000)),
    };
    assert_eq!(park.submit(REGISTRAR, cheap), [0]);
    // Alice's roof gives 5 kWh and nobody needs any: they are exported.
    park.read_all(FIRST, [1_000, 6_000, 0, 0]);
    park.advance_to(FIRST.settlement_due());
    let folder = tempfile::tempdir().unwrap();
    park.export(folder.path());
    let export = Directory::new(folder.path());
    let explained = explain(&export, PointId(1), FIRST).unwrap();
    assert_eq!(explained.differences, Vec::<String>::new());
    assert_eq!(explained.terms.park.feed_in, Price(130_000));
    assert_eq!(explained.terms.park_set.feed_in, Price(400_000));
    let alice = |change: &Change| {
        let answer = what_if(&export, change, Period::default(), &mut |_| {}).unwrap();
        let row = &answer.participants[&ParticipantId(1)];
        (row.settled, row.what_if)
    };
    let settled = 5_000 * 130_000;
    assert_eq!(alice(&Change::default()), (settled, settled));
    let dear = Change {
        retail: Retail::Flat(Price(800_000)),
        ..Change::default()
    };
    assert_eq!(alice(&dear), (settled, 5_000 * 400_000));
}

#[test]
fn points_join_the_pool_by_default_under_the_fairness_rules_with_a_main_meter() {
    let mut park = Park::legacy();
    let newcomer = Action::RegisterPoint(wattle_formats::registration::Point {
        id: PointId(7),
        ..point(1)
    });
    assert_eq!(park.submit(REGISTRAR, newcomer), [0]);
    let connected = FIRST.plus(2);
    let fair = FIRST.plus(4);
    let is_in = |park: &Park, interval| {
        let terms = park.ledger.state().terms_to_pin(PointId(7), interval);
        terms.unwrap().enrolled
    };
    make_fair(&mut park, connected, fair);
    assert!(!is_in(&park, fair.minus(1)));
    assert!(is_in(&park, fair));
    let leave = Action::SetStandingInstruction {
        point: PointId(7),
        enrolled: false,
        ask_limit: Price(0),
        bid_limit: None,
    };
    assert_eq!(park.submit(ALICE, leave), [0]);
    assert!(!is_in(&park, fair));
}
