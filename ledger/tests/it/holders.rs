//! `Holders`, built from the leaves alone, must agree with the state machine's registry.

use crate::it::delegation::{AGENT, delegated};
use crate::it::park::{ALICE, FIRST, METERS, Park, REGISTRAR, TREASURER, key, point, write_export};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent, rotation_message};
use wattle_formats::holders::Holders;
use wattle_formats::registration::{MeterId, Participant, ParticipantId, Point, Ratio, Role};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_verify::claim::{Claim, Status};
use wattle_verify::directory::Directory;
use wattle_verify::verify;

/// Bob's load meter.
const METER: MeterId = MeterId(3);

fn rotate(park: &mut Park, old: u8, new: u8) {
    let old_key = key(old).public();
    let new = key(new);
    let message = rotation_message(&park.ledger.genesis().park(), &old_key, &new.public());
    let proof = new.sign(&message);
    let new = new.public();
    assert_eq!(park.submit(old, Action::RotateKey { new, proof }), [0]);
}

/// Bob moved out and Carol in, on the same meter, after its device was replaced; keys of a tenant,
/// a meter and an office were rotated, and a tenant has delegated.
fn moved() -> Park {
    let mut park = delegated();
    let from = FIRST.plus(2);
    let carol = Participant {
        id: ParticipantId(3),
        name: "carol".to_owned(),
    };
    let replaced = Action::ReplaceMeter {
        meter: METER,
        interval: FIRST,
        last: WattHours(0),
        start: WattHours(0),
        ratio: Ratio::ONE,
        key: key(70).public(),
    };
    let left = PointId(2);
    let entered = PointId(3);
    let assigned = Action::AssignMeter {
        meter: METER,
        point: entered,
        from,
    };
    let actions = [
        Action::RegisterParticipant(carol),
        Action::RegisterPoint(Point { from, ..point(3) }),
        Action::EndPoint { point: left, from },
        assigned,
        replaced,
    ];
    for action in actions {
        assert_eq!(park.submit(REGISTRAR, action.clone()), [0], "{action:?}");
    }
    for (old, new) in [(ALICE, 71), (METERS[0], 72), (70, 73), (TREASURER, 74)] {
        rotate(&mut park, old, new);
    }
    park
}

#[test]
fn key_roles_and_meter_owners_rebuilt_from_the_log_match_the_registry() {
    let park = moved();
    let mut holders = Holders::found(park.ledger.genesis());
    for leaf in &park.leaves {
        holders.gather(&Entry::decode(leaf).unwrap());
    }
    let registry = &park.ledger.state().registry;
    for (key, record) in registry.keys().iter() {
        assert_eq!(holders.role(key), Some(record.role), "{key}");
    }
    let of_meter = holders.keys_of(Role::Meter(METER)).count();
    assert_eq!(
        of_meter, 3,
        "its first, that of the new device, and that one's next"
    );
    let agent = holders.role(&key(AGENT).public());
    assert_eq!(agent, Some(Role::Delegate(ParticipantId(1))));

    for (id, participant) in registry.participants().iter() {
        assert_eq!(holders.name(*id), Some(participant.name.as_str()));
    }
    assert_eq!(holders.points().count(), registry.points().len());
    for (id, held) in holders.points() {
        let point = registry.points().get(&id).unwrap();
        assert_eq!(
            (held.participant, held.from),
            (point.participant, point.from)
        );
        assert_eq!(held.end, registry.tenancy().end(id));
    }
    for (id, meter) in registry.meters().iter() {
        for interval in (0..4).map(|step| FIRST.plus(step)) {
            let measured = registry.tenancy().point_of(meter, interval);
            assert_eq!(
                holders.point(*id, interval),
                Some(measured),
                "{id} {interval}"
            );
        }
    }
    let owners = holders.owners(METER);
    assert!(owners.into_iter().eq([ParticipantId(2), ParticipantId(3)]));
}

/// A forged log records a delegation by the registrar, although only tenants may delegate.
#[test]
fn key_delegated_by_a_non_tenant_fails_verification_as_unregistered() {
    let mut park = delegated();
    let mut actions = park.leaves.iter().filter_map(|leaf| {
        let Entry::Event { signed, .. } = Entry::decode(leaf).unwrap() else {
            return None;
        };
        Some(SignedEvent::parse(&signed).unwrap().body().action.clone())
    });
    let mut delegation = actions.next_back().unwrap();
    let Action::Delegate { key: agent, .. } = &mut delegation else {
        panic!("{delegation:?}")
    };
    *agent = key(75).public();
    let cancel = Action::CancelAll {
        point: None,
        interval: None,
    };
    for (author, action) in [(REGISTRAR, delegation), (75, cancel)] {
        let signed = park.event(author, action);
        let outcome = vec![0];
        park.leaves.push(Entry::Event { signed, outcome }.encode());
    }

    let folder = tempfile::tempdir().unwrap();
    let genesis = park.ledger.genesis();
    write_export(&park.leaves, genesis, folder.path());
    let source = Directory::new(folder.path());
    let report = verify(&source, &genesis.policy(), &mut |_| {});
    let mut claims = report.claims.iter();
    let validity = claims.find(|found| found.claim == Claim::KeyValidity.name());
    let validity = validity.unwrap();
    let last = park.leaves.len() as u64 - 1;
    assert_eq!(
        (validity.status, validity.entry),
        (Status::Failed, Some(last))
    );
    assert!(
        validity.reason.ends_with("was never registered"),
        "{validity:?}"
    );
}
