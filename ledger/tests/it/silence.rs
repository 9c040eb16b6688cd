//! Meters whose readings are overdue.

use crate::it::park::{ALICE, BOB, FIRST, METERS, Park, REGISTRAR, TREASURER, order};
use crate::it::trading::open_of;
use wattle_formats::event::{Action, OrderChange, OrderItem, Reading};
use wattle_formats::registration::{ParticipantId, RuleSet};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};

fn silent(park: &Park, now: Timestamp) -> Vec<(u32, DeliveryInterval)> {
    let silent = park.ledger.state().silent(now);
    silent
        .map(|silent| (silent.meter.0, silent.since))
        .collect()
}

#[test]
fn reading_is_overdue_one_interval_after_its_interval_ends() {
    let mut park = Park::legacy();
    // Before anybody could have reported.
    assert_eq!(silent(&park, FIRST.plus(2).start().minus_millis(1)), []);
    park.read_all(FIRST, [1_000, 6_000, 6_000, 10]);
    assert_eq!(silent(&park, FIRST.plus(3).start().minus_millis(1)), []);
    let late = silent(&park, FIRST.plus(3).start());
    let since = FIRST.next();
    assert_eq!(late, [1, 2, 3, 4].map(|meter| (meter, since)));
}

#[test]
fn meters_of_an_ended_point_are_not_reported_as_overdue() {
    let mut park = Park::legacy();
    let point = PointId(2);
    let from = FIRST.plus(4);
    assert_eq!(
        park.submit(REGISTRAR, Action::EndPoint { point, from }),
        [0]
    );
    let meters = |now| silent(&park, now).into_iter().map(|(meter, _)| meter);
    assert!(meters(FIRST.plus(5).start()).any(|meter| meter == 3));
    let left: Vec<u32> = meters(FIRST.plus(6).start()).collect();
    assert!(!left.is_empty() && left.len() < 4, "{left:?}");
}

fn bid(point: u32, interval: DeliveryInterval) -> OrderItem {
    OrderItem {
        interval,
        ..order(point, Side::Buy, 1_000, 500_000)
    }
}

fn read(park: &mut Park, seed: u8, interval: DeliveryInterval) {
    let register = WattHours(5);
    let reading = Reading { interval, register };
    assert_eq!(
        park.submit(seed, Action::SubmitReadings(vec![reading])),
        [0]
    );
}

#[test]
fn orders_are_rejected_after_a_week_if_a_points_meter_was_never_read() {
    let rules = [RuleSet::FinalRuns, RuleSet::Fairness];
    let mut park = Park::founded_with(FIRST, &rules).with_people();
    let week = FIRST.plus(DeliveryInterval::PER_WEEK);
    park.advance_to(week.start().minus_millis(1));
    let item = bid(1, week.plus(8));
    let action = Action::PlaceOrders(vec![item]);
    assert_eq!(park.submit(ALICE, action.clone()), [0]);
    let (order, _) = open_of(&park, 1)[0];
    park.advance_to(week.start());
    let refused = [Rejection::MeterNeverRead.code()];
    assert_eq!(park.submit(ALICE, action.clone()), refused);
    let change = OrderChange {
        order,
        quantity: WattHours(2_000),
        limit: Price(500_000),
    };
    assert_eq!(
        park.submit(ALICE, Action::ChangeOrders(vec![change])),
        refused
    );
    // Her roof has a meter too.
    read(&mut park, METERS[0], week.minus(1));
    assert_eq!(park.submit(ALICE, action.clone()), refused);
    read(&mut park, METERS[1], week.minus(1));
    assert_eq!(park.submit(ALICE, action), [0]);
    let bobs = Action::PlaceOrders(vec![bid(2, week.plus(8))]);
    assert_eq!(park.submit(BOB, bobs), refused);
}

#[test]
fn orders_need_no_reading_without_the_fairness_rules() {
    let mut park = Park::legacy();
    let week = FIRST.plus(DeliveryInterval::PER_WEEK);
    park.advance_to(week.start());
    // Under the older rules, her missing readings were billed at the meter's rating.
    let deposit = Action::Deposit {
        participant: ParticipantId(1),
        amount: Money(100_000 * Money::YUAN.0),
        reference: "BANK-1".to_owned(),
    };
    assert_eq!(park.submit(TREASURER, deposit), [0]);
    let action = Action::PlaceOrders(vec![bid(1, week.plus(8))]);
    assert_eq!(park.submit(ALICE, action), [0]);
}
