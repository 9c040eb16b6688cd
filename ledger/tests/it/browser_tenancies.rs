//! What an office browser may do to tenancies, and what the reconciliation says about it.

use crate::it::billed::{DAY, JULY, START, amendment, handover};
use crate::it::browser_keys::{CLERK, terms};
use crate::it::park::{Park, REGISTRAR, key, point};
use crate::it::trading::verifies;
use wattle_formats::books::{Books, ChangeKind, ReconciliationInputs};
use wattle_formats::browser::{Permission, unowned_key};
use wattle_formats::edition::EDITIONS;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::keys::PublicKey;
use wattle_formats::record::Record;
use wattle_formats::registration::{Meter, MeterId, MeterKind, ParticipantId, Point, Ratio};
use wattle_formats::rejection::Rejection::*;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

fn meter(kind: MeterKind, key: PublicKey) -> Action {
    Action::RegisterMeter(Meter {
        id: MeterId(9),
        point: PointId(1),
        kind,
        key,
        from: START.plus(20),
        register: WattHours::ZERO,
        rated_w: 9_000,
    })
}

fn replacement(meter: u32, key: PublicKey) -> Action {
    Action::ReplaceMeter {
        meter: MeterId(meter),
        interval: START.plus(2),
        last: WattHours(10),
        start: WattHours::ZERO,
        ratio: Ratio::ONE,
        key,
    }
}

#[test]
fn browser_key_cannot_set_meter_keys_change_generation_meters_or_backdate_leases() {
    let mut park = Park::billing_park().with_browsers();
    park.elapse(8);
    let unowned = |meter, at| unowned_key(MeterId(meter), at);
    let roof = Action::AssignMeter {
        meter: MeterId(4),
        point: PointId(1),
        from: START.plus(2),
    };
    for action in [
        meter(MeterKind::Load, key(70).public()),
        meter(MeterKind::Load, unowned(8, None)),
        meter(MeterKind::Generation, unowned(9, None)),
        replacement(1, key(70).public()),
        replacement(2, unowned(2, Some(START.plus(2)))),
        Action::AmendMeter(Box::new(amendment(2, 3))),
        roof.backdate("sold"),
        roof,
    ] {
        park.rejects(CLERK, action, BrowserMeterLimit);
    }
    let lease = Action::SetLease {
        point: PointId(1),
        from: START,
        lease: None,
    };
    park.rejects(CLERK, lease.backdate("late"), NotAllowed);
    let from = START.plus(63 * DAY);
    let distant = Action::RegisterPoint(Point { from, ..point(3) });
    park.rejects(CLERK, distant, BrowserTermLimit);
    park.accept(CLERK, meter(MeterKind::Load, unowned(9, None)));
    park.accept(CLERK, replacement(1, unowned(1, Some(START.plus(2)))));
    park.accept(CLERK, Record::of_request("payout", Vec::new()));
    verifies(&mut park);
}

#[test]
fn reconciliation_lists_only_the_tenancy_changes_signed_by_browser_keys() {
    let mut park = Park::billing_park().with_browsers();
    park.elapse(8);
    for action in handover(START.plus(4)) {
        park.accept(CLERK, action.backdate("late notice"));
    }
    park.accept(REGISTRAR, Action::AmendMeter(Box::new(amendment(1, 1))));
    park.close_july();
    let mut books = Books::default();
    let mut inputs = ReconciliationInputs::default();
    for leaf in &park.leaves {
        books.read_entry(&Entry::decode(leaf).unwrap());
    }
    park.ledger.state().observe(&mut inputs, &books, &[]);
    let july = books
        .reconcile(&inputs, &|_| None, |it| it == JULY)
        .remove(0);
    let listed = july.browser_changes.iter();
    let bob = Some(ParticipantId(2));
    let carol = Some(ParticipantId(3));
    assert_eq!(
        Vec::from_iter(listed.map(|it| (it.kind, it.participant))),
        [
            (ChangeKind::MoveOut, bob),
            (ChangeKind::MoveIn, carol),
            (ChangeKind::Handover, carol)
        ]
    );
    verifies(&mut park);
}

#[test]
fn granting_a_browser_permission_requires_the_edition_that_introduced_it() {
    let park = Park::with_default_tenants();
    for (permission, edition) in [(Permission::Readings, 5), (Permission::Tenancies, 6)] {
        let grant = park.grant(CLERK, None, terms(&park, &[permission]));
        let event = park.event_with_sequence(REGISTRAR, 1, grant);
        assert_eq!(
            EDITIONS.of_event(&SignedEvent::parse(&event).unwrap()),
            edition
        );
    }
}
