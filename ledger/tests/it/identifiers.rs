//! Externally issued identifiers.

use crate::it::billed::{START, amendment};
use crate::it::park::{Park, REGISTRAR};
use wattle_formats::event::Action;
use wattle_formats::identifier::{IdentifierKind, IdentifierPeriod, Identifiers, serial_range};
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;

type Periods<'a> = &'a [(&'a str, u64, Option<u64>)];

fn set(periods: Periods) -> Action {
    let periods = periods.iter().map(|(name, from, until)| IdentifierPeriod {
        identifier: (*name).into(),
        from: START.plus(*from),
        until: until.map(|until| START.plus(until)),
    });
    Action::SetIdentifiers(Box::new(Identifiers {
        meter: MeterId(1),
        kind: IdentifierKind::Meter,
        periods: periods.collect(),
        reason: "survey".into(),
    }))
}

fn amend(asset: &str, from: u64) -> Action {
    let mut amendment = amendment(1, 1);
    (amendment.from, amendment.setup.asset) = (START.plus(from), Some(asset.into()));
    Action::AmendMeter(Box::new(amendment))
}

#[track_caller]
fn check(park: &mut Park, action: Action, expected: Periods) {
    park.accept(REGISTRAR, action);
    let all = park.ledger.state().identifiers();
    let found = all.iter().map(|period| {
        (
            &*period.identifier,
            period.from.0 - START.0,
            period.until.map(|until| until.0 - START.0),
        )
    });
    assert_eq!(Vec::from_iter(found), expected);
}

#[test]
fn meter_identifier_corrected_after_month_close_survives_later_amendments() {
    let park = &mut Park::billing_park();
    check(park, amend("A7", 0), &[("A7", 0, None)]);
    check(park, amend("A7", 5), &[("A7", 0, None)]);
    park.close_july();
    check(park, set(&[("A1", 0, None)]), &[("A1", 0, None)]);
    check(park, amend("A7", 100), &[("A1", 0, None)]);
    check(
        park,
        amend("B", 200),
        &[("A1", 0, Some(200)), ("B", 200, None)],
    );
    check(park, set(&[]), &[]);
}

#[test]
fn meter_identifier_periods_need_no_billing_rules_and_must_not_overlap() {
    let park = &mut Park::with_default_tenants();
    let relocated: Periods = &[("A", 0, Some(5)), ("B", 5, Some(9))];
    check(park, set(relocated), relocated);
    let invalid: [Periods; 4] = [
        &[("", 0, None)],
        &[("A", 5, Some(5))],
        &[("A", 0, None), ("B", 5, None)],
        &[("A", 0, Some(6)), ("B", 5, None)],
    ];
    for periods in invalid {
        park.rejects(REGISTRAR, set(periods), Rejection::IdentifiersInvalid);
    }
}

#[test]
fn certificate_numbers_are_read_as_serial_ranges() {
    assert_eq!(serial_range("绿证0101"), Some(("绿证", 101..=101)));
    assert_eq!(serial_range("G1-0101..0105"), Some(("G1-", 101..=105)));
    assert_eq!(serial_range("G101..G105"), Some(("G", 101..=105)));
    for text in ["", "G", "G5..4", "G1..H2", "G1.."] {
        assert_eq!(serial_range(text), None);
    }
}
