use super::*;
use crate::event::{EVENT_VERSION, EventBody};
use crate::keys::Signature;
use crate::registration::{Meter, MeterKind, Participant, Ratio, Registration};
use wattle_market::interval::Timestamp;
use wattle_market::units::WattHours;

const METER: MeterId = MeterId(7);
const ALICE: ParticipantId = ParticipantId(1);
const FIRST: DeliveryInterval = DeliveryInterval(100);

/// These keys are only identifiers, and need not be valid.
fn key(seed: u8) -> PublicKey {
    PublicKey([seed; 32])
}

fn event(author: u8, action: Action) -> EventBody {
    EventBody {
        version: EVENT_VERSION,
        author: key(author),
        sequence: 1,
        issued_at: Timestamp(0),
        action,
    }
}

fn rotate(author: u8, new: u8) -> EventBody {
    let new = key(new);
    let proof = Signature([0; 64]);
    event(author, Action::RotateKey { new, proof })
}

fn delegate(author: u8, to: u8) -> EventBody {
    let limits = crate::registration::DelegationLimits {
        points: vec![PointId(1)],
        order_energy: WattHours(1),
        day_energy: WattHours(1),
        day_money: wattle_market::units::Money(0),
        from: FIRST,
        until: FIRST.next(),
    };
    let key = key(to);
    let proof = Signature([0; 64]);
    event(author, Action::Delegate { key, limits, proof })
}

fn assign(point: u32, from: u64) -> EventBody {
    let action = Action::AssignMeter {
        meter: METER,
        point: PointId(point),
        from: DeliveryInterval(from),
    };
    event(0, action)
}

fn accept(holders: &mut Holders, event: &EventBody) -> Option<PublicKey> {
    holders.accept(event.author, &event.action)
}

/// A meter that measures point 1 from the first interval on.
fn metered() -> Holders {
    let mut holders = Holders::default();
    let meter = Meter {
        id: METER,
        point: PointId(1),
        kind: MeterKind::Load,
        key: key(1),
        from: FIRST,
        register: WattHours(0),
        rated_w: 1,
    };
    accept(&mut holders, &event(0, Action::RegisterMeter(meter)));
    holders
}

#[test]
fn a_new_key_has_the_role_of_the_key_that_it_replaces() {
    let mut holders = metered();
    assert_eq!(accept(&mut holders, &rotate(1, 2)), Some(key(2)));
    let action = Action::ReplaceMeter {
        meter: METER,
        interval: FIRST,
        last: WattHours(0),
        start: WattHours(0),
        ratio: Ratio::ONE,
        key: key(3),
    };
    assert_eq!(accept(&mut holders, &event(0, action)), Some(key(3)));
    let of_meter: Vec<_> = holders.keys_of(Role::Meter(METER)).copied().collect();
    assert_eq!(of_meter, [key(1), key(2), key(3)]);
    assert_eq!(
        accept(&mut holders, &rotate(9, 10)),
        None,
        "nobody has key 9"
    );
}

#[test]
fn only_a_tenant_key_can_register_a_delegate_key() {
    let mut holders = metered();
    holders.hold_key(key(4), Role::Tenant(ALICE));
    assert_eq!(accept(&mut holders, &delegate(4, 5)), Some(key(5)));
    assert_eq!(holders.role(&key(5)), Some(Role::Delegate(ALICE)));
    for author in [1, 5, 9] {
        assert_eq!(accept(&mut holders, &delegate(author, 6)), None, "{author}");
    }
    assert_eq!(holders.role(&key(6)), None);
}

#[test]
fn a_moved_meter_measures_the_point_of_its_latest_assignment() {
    let mut holders = metered();
    let at = |holders: &Holders, interval| holders.point(METER, DeliveryInterval(interval));
    assert_eq!(
        [99, 100].map(|interval| at(&holders, interval)),
        [None, Some(PointId(1))]
    );
    accept(&mut holders, &assign(2, 110));
    accept(&mut holders, &assign(3, 110));
    let points = [109, 110].map(|interval| at(&holders, interval));
    assert_eq!(points, [Some(PointId(1)), Some(PointId(3))]);

    // An assignment from before the meter's first interval holds at that interval too.
    let mut holders = metered();
    accept(&mut holders, &assign(2, 90));
    let points = [89, 90, 100].map(|interval| at(&holders, interval));
    assert_eq!(points, [None, Some(PointId(2)), Some(PointId(2))]);
}

#[test]
fn rejected_registration_adds_no_participant() {
    let name = "alice".to_owned();
    let body = event(
        0,
        Action::RegisterParticipant(Participant { id: ALICE, name }),
    );
    let mut signed = crate::codec::encode(&body);
    signed.extend_from_slice(&[0; 64]);
    let mut holders = Holders::default();
    for (outcome, name) in [(105, None), (0, Some("alice"))] {
        holders.gather(&Entry::Event {
            signed: signed.clone(),
            outcome: vec![outcome],
        });
        assert_eq!(holders.name(ALICE), name);
    }
}

#[test]
fn registration_list_adds_only_its_accepted_items() {
    let participant = |id, name: &str| {
        Registration::Participant(Participant {
            id: ParticipantId(id),
            name: name.to_owned(),
        })
    };
    let role = Role::Tenant(ParticipantId(2));
    let items = vec![
        participant(1, "alice"),
        participant(2, "bob"),
        Registration::Key { key: key(5), role },
    ];
    let mut signed = crate::codec::encode(&event(0, Action::Register(items)));
    signed.extend_from_slice(&[0; 64]);
    let mut holders = Holders::default();
    holders.gather(&Entry::Event {
        signed,
        outcome: vec![104, 0, 0],
    });
    let names: Vec<_> = holders.participants().collect();
    assert_eq!(names, [(ParticipantId(2), "bob")]);
    assert_eq!(holders.role(&key(5)), Some(role));
}
