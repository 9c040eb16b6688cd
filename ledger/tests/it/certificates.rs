//! The certificate lifecycle: transfer, cancellation, withdrawal, expiry, roll-up and linking.

use crate::it::park::{ALICE, BOB, FIRST, METERS, Park, REGISTRAR, TREASURER, key};
use crate::it::runs;
use crate::it::trading::{facts, refused, verifies};
use wattle_formats::certificate::{
    CancelItem, CancelPurpose, CertificateFact, CertificateId, CertificatePolicy, ExternalLink,
    LocalMonth, RollUp, TransferItem, Withdrawal,
};
use wattle_formats::derived::Fact;
use wattle_formats::event::{Action, Reading};
use wattle_formats::registration::{ParticipantId, RuleSet};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};
use wattle_state::certificates::life::LifecycleTotals;

const ROOF: PointId = PointId(1);
const SHOP: PointId = PointId(2);

pub(crate) fn activate(park: &mut Park, from: DeliveryInterval) -> Vec<u16> {
    let rules = RuleSet::Certificates;
    park.submit(REGISTRAR, Action::ActivateRules { rules, from })
}

/// Everyone trades with the grid alone, so that surplus is exported and its certificates held.
pub(crate) fn leave_pool(park: &mut Park) {
    for (seed, point) in [(ALICE, ROOF), (BOB, SHOP)] {
        let leave = Action::SetStandingInstruction {
            point,
            enrolled: false,
            ask_limit: Price(0),
            bid_limit: None,
        };
        assert_eq!(park.submit(seed, leave), [0]);
    }
}

/// In the first interval, Alice exports 5 kWh and uses 1 herself, and Bob imports 3.
fn exported() -> Park {
    exported_in(Park::with_default_tenants())
}

fn exported_in(mut park: Park) -> Park {
    leave_pool(&mut park);
    assert_eq!(activate(&mut park, FIRST), [0]);
    park.read_all(FIRST, [1_000, 6_000, 3_000, 0]);
    for point in [ROOF, SHOP] {
        let from = FIRST.plus(10);
        assert_eq!(
            park.submit(REGISTRAR, Action::EndPoint { point, from }),
            [0]
        );
    }
    // Certificates are released when their month closes.
    park.finalize(FIRST, &key(TREASURER));
    park
}

pub(crate) fn direct(interval: DeliveryInterval) -> CertificateId {
    CertificateId::direct(interval, ROOF)
}

pub(crate) fn transfer(to: u32, certificate: CertificateId, quantity: i64) -> Action {
    Action::TransferCertificates(vec![TransferItem {
        certificate,
        to: ParticipantId(to),
        quantity: WattHours(quantity),
    }])
}

pub(crate) fn cancel(certificate: CertificateId, quantity: i64, purpose: CancelPurpose) -> Action {
    Action::CancelCertificates(vec![CancelItem {
        certificate,
        quantity: WattHours(quantity),
        purpose,
    }])
}

fn withdraw(certificate: CertificateId, holder: u32, quantity: i64, reason: &str) -> Action {
    Action::WithdrawCertificate(Withdrawal {
        certificate,
        holder: ParticipantId(holder),
        quantity: WattHours(quantity),
        reason: reason.to_owned(),
    })
}

fn declared(beneficiary: &str) -> CancelPurpose {
    CancelPurpose::Declared(beneficiary.to_owned())
}

fn holding(park: &Park, certificate: CertificateId, holder: u32) -> i64 {
    let holdings = &park.ledger.state().certificates.holdings;
    let row = holdings
        .of(certificate)
        .find(|row| row.0 == ParticipantId(holder));
    row.map_or(0, |(_, quantity)| quantity.0)
}

fn life(park: &Park, certificate: CertificateId) -> LifecycleTotals {
    let holdings = &park.ledger.state().certificates.holdings;
    *holdings.life(&certificate).unwrap()
}

fn certificate_facts(park: &Park) -> Vec<CertificateFact> {
    let of = |fact| match fact {
        Fact::Certificate(what) => Some(what),
        _ => None,
    };
    facts(park).into_iter().filter_map(of).collect()
}

#[test]
fn certificates_can_be_partly_transferred_and_cover_consumption_only_once() {
    let mut park = exported();
    let id = direct(FIRST);
    assert_eq!(holding(&park, id, 1), 5_000);
    assert_eq!(park.submit(ALICE, transfer(2, id, 4_000)), [0]);
    assert_eq!(
        (holding(&park, id, 1), holding(&park, id, 2)),
        (1_000, 4_000)
    );

    let used = CancelPurpose::Use(SHOP);
    assert_eq!(park.submit(BOB, cancel(id, 2_000, used.clone())), [0]);
    // Bob took 3 kWh, and 2 of them are covered.
    let codes = park.submit(BOB, cancel(id, 1_001, used.clone()));
    assert_eq!(codes, refused(Rejection::UseExceeded));
    assert_eq!(park.submit(BOB, cancel(id, 1_000, used.clone())), [0]);
    let codes = park.submit(BOB, cancel(id, 1, used));
    assert_eq!(codes, refused(Rejection::UseExceeded));
    assert_eq!(
        park.submit(BOB, cancel(id, 1_000, declared("the fair"))),
        [0]
    );
    assert_eq!(park.submit(REGISTRAR, withdraw(id, 1, 400, "misread")), [0]);
    let expected = LifecycleTotals {
        held: WattHours(5_000),
        cancelled: WattHours(4_000),
        withdrawn: WattHours(400),
        ..LifecycleTotals::default()
    };
    assert_eq!(life(&park, id), expected);
    assert_eq!(holding(&park, id, 1), 600);
    let told = certificate_facts(&park);
    // The release, the month's roll-up, and two legs of one transfer.
    assert!(matches!(told[2], CertificateFact::Transferred { .. }));
    assert_eq!(told[2], told[3]);
    verifies(&mut park);
}

#[test]
fn rejected_actions_leave_certificates_unchanged() {
    let mut park = exported();
    let id = direct(FIRST);
    let root = |park: &Park| park.ledger.state().certificates.clone();
    let before = format!("{:?}", root(&park));
    let shop = CancelPurpose::Use(SHOP);
    let nobody = ParticipantId(9);
    let rows: Vec<(u8, Action, Rejection)> = vec![
        (
            ALICE,
            transfer(2, direct(FIRST.minus(1)), 1),
            Rejection::CertificatesInactive,
        ),
        (
            ALICE,
            transfer(2, id, 0),
            Rejection::CertificateQuantityInvalid,
        ),
        (
            ALICE,
            transfer(2, id, -5),
            Rejection::CertificateQuantityInvalid,
        ),
        (
            ALICE,
            transfer(2, direct(FIRST.plus(31 * 96)), 1),
            Rejection::CertificateProvisional,
        ),
        (BOB, transfer(1, id, 1), Rejection::CertificateUnknown),
        (ALICE, transfer(2, id, 5_001), Rejection::CertificateShort),
        (
            ALICE,
            transfer(nobody.0, id, 1),
            Rejection::UnknownParticipant,
        ),
        (ALICE, transfer(1, id, 1), Rejection::TransferToSelf),
        (ALICE, cancel(id, 1, shop), Rejection::NotYourPoint),
        (
            ALICE,
            cancel(id, 1, CancelPurpose::Use(PointId(9))),
            Rejection::UnknownPoint,
        ),
        (
            ALICE,
            cancel(id, 1, CancelPurpose::Use(ROOF)),
            Rejection::UseExceeded,
        ),
        (ALICE, cancel(id, 1, declared("")), Rejection::BadName),
        (REGISTRAR, withdraw(id, 1, 1, ""), Rejection::BadName),
        (
            REGISTRAR,
            withdraw(id, 2, 1, "misread"),
            Rejection::CertificateUnknown,
        ),
        (REGISTRAR, transfer(2, id, 1), Rejection::NotAllowed),
        (
            TREASURER,
            withdraw(id, 1, 1, "misread"),
            Rejection::NotAllowed,
        ),
        (ALICE, withdraw(id, 1, 1, "misread"), Rejection::NotAllowed),
    ];
    for (seed, action, rejection) in rows {
        let name = format!("{action:?}");
        assert_eq!(park.submit(seed, action), refused(rejection), "{name}");
    }
    assert_eq!(format!("{:?}", root(&park)), before);
    let none = Action::TransferCertificates(Vec::new());
    assert_eq!(park.submit(ALICE, none), refused(Rejection::ListEmpty));
    verifies(&mut park);
}

#[test]
fn inactive_certificate_rules_release_no_certificates_and_reject_their_actions() {
    let mut park = Park::with_default_tenants();
    leave_pool(&mut park);
    park.read_all(FIRST, [1_000, 6_000, 3_000, 0]);
    park.advance_to(FIRST.settlement_due());
    assert_eq!(certificate_facts(&park), []);
    let inactive = refused(Rejection::CertificatesInactive);
    assert_eq!(park.submit(ALICE, transfer(2, direct(FIRST), 1)), inactive);
    let policy = CertificatePolicy::Cn;
    let from = FIRST.plus(50);
    let set = Action::SetCertificatePolicy { from, policy };
    assert_eq!(park.submit(REGISTRAR, set), inactive);
    assert_eq!(
        park.submit(REGISTRAR, link(FIRST, 1, true, "GEC-1")),
        inactive
    );
}

#[test]
fn certificate_rules_cannot_be_rescheduled_once_in_effect() {
    let mut park = Park::with_default_tenants();
    assert_eq!(activate(&mut park, FIRST.plus(2)), [0]);
    assert_eq!(activate(&mut park, FIRST), [0]);
    park.advance_to(FIRST.gate_closure());
    assert_eq!(activate(&mut park, FIRST), refused(Rejection::GateClosed));
    let later = activate(&mut park, FIRST.plus(2));
    assert_eq!(later, refused(Rejection::RulesActive));
}

#[test]
fn a_certificate_has_at_most_64_holders() {
    let mut park = exported();
    let id = direct(FIRST);
    for number in 3..=66_u32 {
        let participant = wattle_formats::registration::Participant {
            id: ParticipantId(number),
            name: format!("tenant {number}"),
        };
        let register = Action::RegisterParticipant(participant);
        assert_eq!(park.submit(REGISTRAR, register), [0]);
        let codes = park.submit(ALICE, transfer(number, id, 1));
        if number <= 65 {
            assert_eq!(codes, [0], "{number}");
        } else {
            assert_eq!(codes, refused(Rejection::TooManyHolders));
        }
    }
    assert_eq!(park.submit(ALICE, transfer(65, id, 1)), [0]);
    verifies(&mut park);
}

/// A park with final settlement, in which the roof's first reading is late.
fn with_final_run() -> (Park, DeliveryInterval) {
    let mut park = runs::park();
    leave_pool(&mut park);
    let first = runs::LAST_HOUR;
    assert_eq!(activate(&mut park, first), [0]);
    park.now = first.end();
    for (meter, register) in [(0, 1_000), (2, 3_000), (3, 0)] {
        assert_eq!(runs::read(&mut park, meter, first, register), [0]);
    }
    runs::catch_up(&mut park, first.plus(3).settlement_due());
    (park, first)
}

#[test]
fn certificates_are_provisional_until_final_settlement() {
    let (mut park, first) = with_final_run();
    let id = direct(first);
    let early = park.submit(ALICE, transfer(2, id, 1));
    assert_eq!(early, refused(Rejection::CertificateProvisional));
    assert_eq!(runs::read(&mut park, 1, first, 6_000), [0]);
    let early = park.submit(ALICE, transfer(2, id, 1));
    assert_eq!(early, refused(Rejection::CertificateProvisional));
    runs::catch_up(&mut park, runs::due());
    // Final settlement used the late reading.
    assert_eq!(holding(&park, id, 1), 5_000);
    assert_eq!(park.submit(ALICE, transfer(2, id, 5_000)), [0]);
    assert_eq!(
        park.submit(BOB, cancel(id, 3_000, CancelPurpose::Use(SHOP))),
        [0]
    );
    let late = runs::read(&mut park, 1, first, 6_000);
    assert_eq!(late, refused(Rejection::AfterFinal));
    verifies(&mut park);
}

#[test]
fn unadjusted_interval_becomes_claimable_for_certificates_at_final_settlement() {
    let (mut park, first) = with_final_run();
    runs::catch_up(&mut park, runs::due());
    let holdings = &park.ledger.state().certificates.holdings;
    assert_eq!(holdings.rows().len(), 0, "the roof's reading never came");
    // Bob's reading was there, so his use can be covered; Alice's was not.
    assert_eq!(holdings.unclaimed(first, SHOP), WattHours(3_000));
    assert_eq!(holdings.unclaimed(first, ROOF), WattHours::ZERO);
    assert_eq!(holdings.course().unwrap().next, first.plus(4));
    verifies(&mut park);
}

#[test]
fn certificates_expire_two_years_after_the_start_of_their_month() {
    assert_eq!(life_after_expiry(exported()), None);
    // The older rules keep the totals.
    let expected = LifecycleTotals {
        held: WattHours(5_000),
        cancelled: WattHours(500),
        expired: WattHours(4_500),
        ..LifecycleTotals::default()
    };
    assert_eq!(
        life_after_expiry(exported_in(Park::legacy())),
        Some(expected)
    );
}

fn life_after_expiry(mut park: Park) -> Option<LifecycleTotals> {
    let id = direct(FIRST);
    assert_eq!(park.submit(ALICE, transfer(2, id, 2_000)), [0]);
    let due = FIRST.certificates_expire(480);
    park.now = due.minus_millis(1);
    while park.ledger.next_due() <= park.now {
        park.batch(Vec::new());
    }
    assert_eq!(holding(&park, id, 2), 2_000);
    assert_eq!(park.submit(BOB, cancel(id, 500, declared("the fair"))), [0]);
    park.advance_to(due);
    assert_eq!(holding(&park, id, 1) + holding(&park, id, 2), 0);
    let holdings = &park.ledger.state().certificates.holdings;
    assert_eq!(holdings.unclaimed(FIRST, SHOP), WattHours::ZERO);
    let codes = park.submit(BOB, cancel(id, 1, declared("the fair")));
    assert_eq!(codes, refused(Rejection::CertificateUnknown));
    let expired = |what: &&CertificateFact| matches!(what, CertificateFact::Expired { .. });
    assert_eq!(certificate_facts(&park).iter().filter(expired).count(), 2);
    park.ledger.state().certificates.holdings.life(&id).copied()
}

fn link(interval: DeliveryInterval, units: u32, tradable: bool, number: &str) -> Action {
    Action::LinkCertificates(ExternalLink {
        point: ROOF,
        month: LocalMonth::of(interval, 480),
        units,
        tradable,
        number: number.to_owned(),
    })
}

/// The last 24 intervals of July, in each of which Alice exports 50 kWh and uses 45.
fn july() -> (Park, DeliveryInterval) {
    let first = DeliveryInterval(FIRST.0 + 31 * 96 - 24);
    let mut park = Park::legacy_at(first);
    leave_pool(&mut park);
    assert_eq!(activate(&mut park, first), [0]);
    for step in 0..24_u64 {
        let sum = i64::try_from(step).unwrap() + 1;
        let interval = first.plus(step);
        let registers = [sum * 2_500, sum * 52_500, 0, 0];
        park.read_all(interval, registers);
    }
    runs::catch_up(&mut park, first.plus(23).settlement_due());
    (park, first)
}

#[test]
fn monthly_certificates_roll_up_into_mwh_units_that_link_to_external_certificates() {
    let (mut park, first) = july();
    let july = LocalMonth::of(first, 480);
    let tradable = RollUp {
        carried: WattHours::ZERO,
        month: WattHours(1_200_000),
        units: 1,
        left: WattHours(200_000),
    };
    let months = park.ledger.state().certificates.months.clone();
    let row = *months.closed().get(&(ROOF, july)).unwrap();
    assert_eq!(row.tradable, tradable);
    assert_eq!(row.self_use.left, WattHours(60_000));
    assert!(months.closed().get(&(SHOP, july)).is_none());

    // Alice holds 1,200 kWh, which backs one unit even after she transfers 50.
    let last = direct(first.plus(23));
    let codes = park.submit(REGISTRAR, link(first, 2, true, "GEC-1"));
    assert_eq!(codes, refused(Rejection::UnitsExceeded));
    let codes = park.submit(REGISTRAR, link(first, 1, false, "GEC-1"));
    assert_eq!(codes, refused(Rejection::UnitsExceeded));
    let codes = park.submit(REGISTRAR, link(first.plus(96), 1, true, "GEC-1"));
    assert_eq!(codes, refused(Rejection::MonthNotRolledUp));
    assert_eq!(park.submit(ALICE, transfer(2, last, 50_000)), [0]);
    assert_eq!(park.submit(REGISTRAR, link(first, 1, true, "GEC-1")), [0]);
    let codes = park.submit(REGISTRAR, link(first, 1, true, "GEC-1"));
    assert_eq!(codes, refused(Rejection::ExternalNumberTaken));
    let codes = park.submit(REGISTRAR, link(first, 1, true, "GEC-2"));
    assert_eq!(codes, refused(Rejection::UnitsExceeded));

    // The oldest 20 certificates are registered externally and cannot be transferred.
    let codes = park.submit(ALICE, transfer(2, direct(first.plus(19)), 1));
    assert_eq!(codes, refused(Rejection::CertificateUnknown));
    assert_eq!(
        park.submit(ALICE, transfer(2, direct(first.plus(20)), 50_000)),
        [0]
    );
    assert_eq!(life(&park, direct(first)).linked, WattHours(50_000));
    verifies(&mut park);
}

#[test]
fn certificate_units_cannot_be_linked_externally_after_a_transfer() {
    let (mut park, first) = july();
    for step in 0..5 {
        let id = direct(first.plus(step));
        assert_eq!(park.submit(ALICE, transfer(2, id, 50_000)), [0]);
    }
    let codes = park.submit(REGISTRAR, link(first, 1, true, "GEC-1"));
    assert_eq!(codes, refused(Rejection::UnitsExceeded));
    // August adds 50 kWh to the 200 carried over, which is not enough for a unit.
    let august = first.plus(24);
    let reading = Reading {
        interval: august,
        register: WattHours(24 * 52_500 + 50_000),
    };
    let events = [(1, reading.register), (0, WattHours(60_000))];
    park.now = park.now.max(august.end());
    for (meter, register) in events {
        let reading = Reading {
            register,
            ..reading
        };
        let submit = Action::SubmitReadings(vec![reading]);
        assert_eq!(park.submit(METERS[meter], submit), [0]);
    }
    for (meter, register) in [(2, 0), (3, 0)] {
        assert_eq!(runs::read(&mut park, meter, august, register), [0]);
    }
    runs::catch_up(&mut park, august.plus(31 * 96).settlement_due());
    let months = &park.ledger.state().certificates.months;
    let row = months.closed().get(&(ROOF, LocalMonth::of(august, 480)));
    let expected = RollUp {
        carried: WattHours(200_000),
        month: WattHours(50_000),
        units: 0,
        left: WattHours(250_000),
    };
    assert_eq!(row.unwrap().tradable, expected);
    verifies(&mut park);
}

/// A log in which certificates were released, moved, used and withdrawn, ending with a seal.
fn active_park() -> Park {
    let mut park = exported();
    let id = direct(FIRST);
    assert_eq!(park.submit(ALICE, transfer(2, id, 4_000)), [0]);
    let used = CancelPurpose::Use(SHOP);
    assert_eq!(park.submit(BOB, cancel(id, 2_000, used)), [0]);
    assert_eq!(park.submit(REGISTRAR, withdraw(id, 1, 400, "misread")), [0]);
    park.advance_to(park.now.plus_millis(60_000));
    park
}

#[test]
fn tampered_certificate_entries_fail_verification() {
    let park = active_park();
    for kind in [
        "certificate_released",
        "certificate_transferred",
        "certificate_cancelled",
        "certificate_withdrawn",
    ] {
        let failed = runs::failing(&park, kind, |fact| {
            let Fact::Certificate(what) = fact else {
                panic!("{kind} is about certificates");
            };
            match what {
                CertificateFact::Released { quantity, .. }
                | CertificateFact::Transferred { quantity, .. }
                | CertificateFact::Cancelled { quantity, .. }
                | CertificateFact::Withdrawn { quantity, .. } => quantity.0 += 1_500,
                other => panic!("{other:?}"),
            }
        });
        assert!(failed.contains(&"certificates"), "{kind}: {failed:?}");
        assert!(failed.contains(&"replay"), "{kind}: {failed:?}");
    }
}
