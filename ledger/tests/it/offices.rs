//! Batch registration, and the registrar's and treasurer's guarantees under the fairness rules
//! (rules.md, sections 4 and 23).

use crate::it::park::{ALICE, BOB, FIRST, Park, REGISTRAR, TREASURER, key, point};
use wattle_formats::event::Action;
use wattle_formats::limits::{EVENTS_PER_KEY_AND_HOUR_MAX, TEXT_BYTES_MAX};
use wattle_formats::log::policy::Policy;
use wattle_formats::registration::{
    Meter, MeterId, MeterKind, Participant, ParticipantId, Point, Registration, Role, RuleSet,
};
use wattle_formats::rejection::Rejection;
use wattle_market::units::{Money, WattHours};
use wattle_verify::directory::Directory;
use wattle_verify::verify;

const CAROL: u8 = 12;
const CAROLS_ID: ParticipantId = ParticipantId(3);

fn fair() -> Park {
    Park::founded_with(FIRST, &[RuleSet::FinalRuns, RuleSet::Fairness]).with_people()
}

fn named(id: u32, name: &str) -> Participant {
    Participant {
        id: ParticipantId(id),
        name: name.to_owned(),
    }
}

#[test]
fn batch_registration_applies_its_items_in_order() {
    let mut park = Park::legacy();
    let role = Role::Tenant(CAROLS_ID);
    let carols = Point {
        participant: CAROLS_ID,
        ..point(3)
    };
    let meter = Meter {
        id: MeterId(9),
        point: carols.id,
        kind: MeterKind::Load,
        key: key(CAROL + 1).public(),
        from: FIRST,
        register: WattHours(0),
        rated_w: 200_000,
    };
    let items = vec![
        Registration::Key {
            key: key(CAROL).public(),
            role,
        },
        Registration::Participant(named(3, "carol")),
        Registration::Key {
            key: key(CAROL).public(),
            role,
        },
        Registration::Point(carols),
        Registration::Meter(meter.clone()),
        Registration::Meter(meter),
    ];
    let list = || Action::Register(items.clone());
    assert_eq!(
        park.submit(ALICE, list()),
        [Rejection::NotAllowed.code()],
        "only a registrar registers"
    );
    let early = Rejection::UnknownParticipant.code();
    let twice = Rejection::IdTaken.code();
    assert_eq!(park.submit(REGISTRAR, list()), [early, 0, 0, 0, 0, twice]);

    // Carol's key can sign, and the verifier finds its owner from the leaves alone.
    let deposit = Action::Deposit {
        participant: CAROLS_ID,
        amount: Money(1),
        reference: "opening".to_owned(),
    };
    assert_eq!(park.submit(TREASURER, deposit), [0]);
    let all = Action::CancelAll {
        point: None,
        interval: None,
    };
    assert_eq!(park.submit(CAROL, all), [0]);
    park.advance_to(FIRST.end());
    let folder = tempfile::tempdir().unwrap();
    let policy: Policy = park.export(folder.path()).parse().unwrap();
    let report = verify(&Directory::new(folder.path()), &policy, &mut |_| {});
    assert!(report.is_ok(), "{:#?}", report.claims);
}

/// Uses up a key's hourly quota with events that change nothing.
fn fill_hour(park: &mut Park, seed: u8) {
    let nobody = Action::LiftFreeze {
        key: key(99).public(),
    };
    for _ in 0..EVENTS_PER_KEY_AND_HOUR_MAX.div_ceil(300) {
        let events = (0..300).map(|_| park.event(seed, nobody.clone())).collect();
        park.batch(events);
    }
}

#[test]
fn hourly_quota_does_not_block_halts_or_revocations() {
    let halt = Action::HaltMarket {
        from: FIRST,
        until: None,
    };
    let revoke = Action::RevokeKey {
        key: key(BOB).public(),
    };
    let office = Action::AddKey {
        key: key(CAROL).public(),
        role: Role::Registrar,
    };
    let tenant = Action::AddKey {
        key: key(CAROL + 1).public(),
        role: Role::Tenant(ParticipantId(1)),
    };
    let full = Err(Rejection::QuotaExceeded);
    for (mut park, urgent) in [(Park::legacy(), &full), (fair(), &Ok(vec![0]))] {
        fill_hour(&mut park, REGISTRAR);
        let mut result = |action: &Action| {
            let next = park.ledger.next_sequence(&key(REGISTRAR).public());
            let event = park.event_with_sequence(REGISTRAR, next.unwrap(), action.clone());
            let result = park.batch(vec![event]).outcomes[0].result.clone();
            result.map(|recorded| recorded.outcome)
        };
        assert_eq!(result(&tenant), full, "a tenant's key can wait");
        for action in [&halt, &revoke, &office] {
            assert_eq!(&result(action), urgent, "{}", action.name());
        }
    }
}

#[test]
fn hourly_event_quota_resets_in_the_next_hour_even_without_a_new_batch() {
    let mut park = Park::legacy();
    fill_hour(&mut park, REGISTRAR);
    let sequence = park.ledger.next_sequence(&key(REGISTRAR).public()).unwrap();
    let action = Action::RegisterParticipant(named(3, "carol"));
    let event = park.event_with_sequence(REGISTRAR, sequence, action);
    let judged = |millis| {
        let at = park.now.plus_millis(millis);
        park.ledger.judge_at(&event, at).map(|_| ())
    };
    assert_eq!(judged(0), Err(Rejection::QuotaExceeded));
    assert_eq!(judged(3_600_000), Ok(()));
}

#[test]
fn names_must_be_readable_and_unambiguous() {
    let company = "中国石油化工股份有限公司上海高桥石油化工分公司";
    let arabic = "شركة\u{200f} (1)";
    let longest = "x".repeat(TEXT_BYTES_MAX);
    let bad = Rejection::BadName.code();
    for (name, plain, fair_too) in [
        (company, bad, 0),
        (&longest, bad, 0),
        (&format!("{longest}x"), bad, bad),
        (arabic, 0, 0),
        (" Acme", 0, bad),
        ("Acme\u{3000}", 0, bad),
        ("Acme \u{202e}gnp.exe", 0, bad),
        ("Ac\u{200b}me", 0, bad),
        ("a\nb", bad, bad),
        ("", bad, bad),
    ] {
        for (mut park, expected) in [(Park::legacy(), plain), (fair(), fair_too)] {
            let action = Action::RegisterParticipant(named(3, name));
            assert_eq!(park.submit(REGISTRAR, action), [expected], "{name:?}");
        }
    }
}

#[test]
fn fairness_rules_reject_an_empty_unprintable_or_overlong_deposit_reference() {
    let deposit = |reference: &str| Action::Deposit {
        participant: ParticipantId(1),
        amount: Money(1),
        reference: reference.to_owned(),
    };
    let bad = [Rejection::BadName.code()];
    let mut plain = Park::legacy();
    let mut fair = fair();
    for reference in ["", "\u{1b}[31mICBC", &"x".repeat(TEXT_BYTES_MAX + 1)] {
        assert_eq!(plain.submit(TREASURER, deposit(reference)), [0]);
        assert_eq!(fair.submit(TREASURER, deposit(reference)), bad);
    }
    assert_eq!(fair.submit(TREASURER, deposit("ICBC 000017")), [0]);
}
