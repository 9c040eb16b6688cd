//! The checks behind PASS fail for a ledger that verifies but does not match its input.

use tempfile::TempDir;
use wattle_testnet::audit::{Audit, audit};
use wattle_testnet::crowd::crowd;
use wattle_testnet::datasets::{DEFAULT_FIRST_DAY, bundled};
use wattle_testnet::keyring::Keyring;
use wattle_testnet::profile::{MeterKind, ParkProfile};
use wattle_testnet::reconcile;
use wattle_testnet::record::record;
use wattle_testnet::replay::{ParkPrices, replay};
use wattle_testnet::script::ItemsPerEvent;

use crate::wording;

/// Three hours from 11:00. Every tenth tenant has the same data, so their orders tie.
fn midday(tenants: usize) -> ParkProfile {
    let day = crowd(&bundled(DEFAULT_FIRST_DAY, 1).unwrap(), tenants, 1);
    ParkProfile {
        first_interval: day.first_interval.plus(44),
        intervals: 12,
        ..day
    }
}

fn recorded(profile: &ParkProfile, seed: u8, items_per_event: ItemsPerEvent) -> (TempDir, Audit) {
    let out = tempfile::tempdir().unwrap();
    let keyring = Keyring::from_seed([seed; 32]).with_sorted_tenants(profile.participants.len());
    record(
        profile,
        &ParkPrices::bundled(),
        &keyring,
        items_per_event,
        out.path(),
    )
    .unwrap();
    let audit = audit(
        &out.path().join("export"),
        &out.path().join("policy"),
        &mut |_| {},
    )
    .unwrap();
    assert!(audit.verified);
    (out, audit)
}

fn mismatch(input: &ParkProfile, out: &TempDir) -> String {
    reconcile::energy(input, &out.path().join("export"))
        .unwrap_err()
        .to_string()
}

#[test]
fn readings_that_arrive_after_settlement_are_detected() {
    let profile = midday(10);
    let (out, _) = recorded(
        &profile,
        1,
        ItemsPerEvent {
            readings: 12,
            ..ItemsPerEvent::default()
        },
    );
    wording::check(&mismatch(&profile, &out));
}

#[test]
fn one_wrong_watt_hour_and_one_missing_interval_are_detected() {
    let profile = midday(10);
    let (out, _) = recorded(&profile, 1, ItemsPerEvent::default());
    reconcile::energy(&profile, &out.path().join("export")).unwrap();
    for kind in MeterKind::ALL {
        let mut input = profile.clone();
        let meter = input
            .meters
            .iter_mut()
            .find(|meter| meter.meter == kind)
            .unwrap();
        meter.energy.get_mut(&profile.first_interval).unwrap().0 += 1;
        let tenant = meter.participant.clone();
        assert!(mismatch(&input, &out).contains(&tenant), "{kind}");
    }
    let longer = ParkProfile {
        intervals: 13,
        ..profile
    };
    wording::check_with(&mismatch(&longer, &out), "120 130");
}

#[test]
fn bills_depend_on_the_orders_but_not_on_the_keys() {
    let mut profile = midday(30);
    let expected = replay(&profile, &ParkPrices::bundled()).unwrap();
    for seed in 1..=3 {
        let (_, audit) = recorded(&profile, seed, ItemsPerEvent::default());
        reconcile::bills(&profile, &audit, &expected).unwrap();
    }
    for point in &mut profile.points {
        point.strategy.buy_share_per_mille = 0;
    }
    let (_, audit) = recorded(&profile, 1, ItemsPerEvent::default());
    assert!(reconcile::bills(&profile, &audit, &expected).is_err());
}

#[test]
fn a_park_larger_than_the_registrars_hourly_quota_is_replayed() {
    let profile = ParkProfile {
        intervals: 1,
        ..midday(700)
    };
    assert_eq!(
        replay(&profile, &ParkPrices::bundled())
            .unwrap()
            .points
            .len(),
        700
    );
}
