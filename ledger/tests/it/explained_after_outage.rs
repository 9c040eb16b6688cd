//! Explanations around a late gate closure, after an outage left more work than one batch may do.

use crate::it::joint::{DAY, joint_park};
use crate::it::park::{ALICE, FIRST, Park};
use wattle_analysis::explain::{ExplainError, Explanation, explain};
use wattle_formats::event::Action;
use wattle_formats::limits::DUE_PER_BATCH_MAX;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::PointId;
use wattle_market::units::Price;
use wattle_state::joint::joint_auction_due;
use wattle_verify::directory::Directory;

fn pass(park: &mut Park, until: Timestamp) {
    park.now = until;
    while park.ledger.next_due() <= until {
        park.advance_to(until);
    }
}

fn explained(park: &Park, interval: DeliveryInterval) -> Explanation {
    let folder = tempfile::tempdir().unwrap();
    park.export(folder.path());
    let explained = explain(&Directory::new(folder.path()), PointId(1), interval).unwrap();
    assert_eq!(explained.differences, Vec::<String>::new());
    explained
}

#[test]
fn standing_instruction_applies_to_a_gate_closure_delayed_by_the_day_ahead_auction() {
    let mut park = joint_park();
    // From here, settlements and gate closures alternate, with the day-ahead auction among them.
    let last_seen = FIRST.plus(40);
    pass(&mut park, last_seen.gate_closure());
    let turns = u64::try_from(DUE_PER_BATCH_MAX).unwrap() / 2;
    let late = last_seen.plus(turns);
    park.now = late.plus(4).gate_closure();
    assert!(joint_auction_due(DAY) < late.gate_closure());

    let leave_the_pool = Action::SetStandingInstruction {
        point: PointId(1),
        enrolled: false,
        ask_limit: Price(7),
        bid_limit: None,
    };
    let event = park.event(ALICE, leave_the_pool);
    let applied = park.batch(vec![event]);
    let recorded = applied.outcomes[0].result.clone().unwrap();
    assert_eq!(recorded.outcome, [0]);
    assert_eq!(park.ledger.state().clock().next_gate, late);

    pass(&mut park, late.settlement_due());
    park.advance_to(park.now.plus_millis(60_000));
    let before = explained(&park, late.minus(1));
    assert!(before.terms.point.enrolled);
    assert_ne!(before.terms.instruction_entry, Some(recorded.leaf));
    let after = explained(&park, late);
    assert_eq!(after.terms.point.ask_limit, Price(7));
    assert!(!after.terms.point.enrolled);
    assert_eq!(after.terms.instruction_entry, Some(recorded.leaf));
}

#[test]
fn explaining_an_unsettled_interval_or_unknown_point_fails() {
    let park = Park::with_default_tenants();
    let folder = tempfile::tempdir().unwrap();
    park.export(folder.path());
    let export = Directory::new(folder.path());
    for interval in [DeliveryInterval(0), FIRST, DeliveryInterval(u64::MAX)] {
        let error = explain(&export, PointId(1), interval).unwrap_err();
        assert!(
            matches!(error, ExplainError::NotSettled { from: FIRST, .. }),
            "{error:?}"
        );
        let error = explain(&export, PointId(9), interval).unwrap_err();
        assert!(matches!(error, ExplainError::UnknownPoint(_)), "{error:?}");
    }
}
