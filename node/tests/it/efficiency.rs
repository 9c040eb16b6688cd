//! Load profiles and efficiency reports of a running park.

use std::ops::Range;

use crate::market::{BUYER, SELLER, meter, meter_key, point, register, tenant};
use crate::pages::private_page;
use crate::park::{FIRST, Park, participant, submit, wait_for};
use wattle_efficiency::evidence::SiteReport;
use wattle_efficiency::findings::FindingKind;
use wattle_efficiency::inputs::Inputs;
use wattle_efficiency::report::EfficiencyReport;
use wattle_formats::event::{Action, Reading};
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::{PointId, WattHours};
use wattle_words::date::Date;

#[test]
fn efficiency_report_shows_a_solar_loss_and_counts_only_measured_days() {
    const DAYS: u64 = 20;
    let date = Date::of(FIRST.start(), 480).plus(1);
    let first = date.first(480);
    let site = (SELLER, PointId(1));
    let park = Park::stepped(first);
    let node = park.start(1);
    let client = node.client();
    register(&park, &client, first);
    let mut registrar = park.author(&client, &park.registrar);
    for id in 4..7 {
        let owner = ParticipantId(id);
        let plant = Action::RegisterMeter(meter(id, owner, MeterKind::Generation, first));
        for action in [
            participant(id),
            Action::RegisterPoint(point(owner, first)),
            plant,
        ] {
            submit(&client, &mut registrar, action);
        }
    }
    let end = first.plus(DAYS * 96 + 1);
    park.advance_to(end.start());
    wait_for("the clock and the settlement", || {
        let status = node.status();
        let is_settled = status.next_settlement.settlement_due() > status.park_time_ms;
        (status.next_open() > end && is_settled).then_some(())
    });
    // All readings are late. Plant 1 loses 20% from day 16, and load meter 2 has a gap on day 2.
    for id in [1, 2, 4, 5, 6] {
        let mut author = park.author(&client, &meter_key(id));
        let mut total = 0;
        let readings = (0..DAYS * 96).filter_map(|at| {
            total += if id == 1 && at >= 16 * 96 {
                800
            } else {
                1_000 * i64::from(id)
            };
            (id != 2 || !(200..209).contains(&at)).then_some(Reading {
                interval: first.plus(at),
                register: WattHours(total),
            })
        });
        for day in readings.collect::<Vec<_>>().chunks(96) {
            submit(&client, &mut author, Action::SubmitReadings(day.to_vec()));
        }
    }
    let own = client.with_credentials(park.credentials(&tenant(SELLER)));
    let profile = own
        .load_profile(site, first, end)
        .unwrap()
        .unwrap()
        .intervals;
    assert_eq!(
        (profile.len() as u64, profile[0].net_import().0),
        (DAYS * 96 - 10, 1_000)
    );
    let neighbor = (SELLER, PointId(BUYER.0));
    assert_eq!(own.load_profile(neighbor, first, end).unwrap(), None);
    assert_eq!(
        own.efficiency::<EfficiencyReport>(neighbor, None).unwrap(),
        None
    );
    let update =
        br#"{"measures":[{"name":"LED","started":"2027-02-01","effective":"2027-02-01"}]}"#;
    assert!(own.update_efficiency(Some(neighbor), update)[0].1.is_err());
    own.update_efficiency(Some(site), update)
        .remove(0)
        .1
        .unwrap();

    let state = |hours: &str| {
        let update = format!(r#"{{"opening_hours":"{hours}"}}"#);
        own.update_efficiency(Some(site), update.as_bytes())
            .remove(0)
            .1
    };
    assert!(state("Mon-Fri").is_err());

    let start_test = |day| {
        let request = format!(r#"{{"equipment":"fan","start":"{}"}}"#, date.plus(day));
        own.start_efficiency_test(site, request.as_bytes())
            .remove(0)
            .1
    };
    state("24/7").unwrap();
    let refusal = start_test(20).unwrap_err().to_string();
    assert!(refusal.contains("fewer than five"), "{refusal}");
    state("周一至周六 8-18").unwrap();
    assert!(start_test(19).is_err());
    start_test(20).unwrap();

    node.terminate();
    let node = park.start(1);
    let own = node
        .client()
        .with_credentials(park.credentials(&tenant(SELLER)));
    let report = wait_for("all readings", || {
        let report: EfficiencyReport = own.efficiency(site, None).ok()??.report;
        (!report.alerts.is_empty()).then_some(report)
    });
    assert_eq!(
        (report.measured_days, &report.measures[0].measure.name[..]),
        (19, "LED")
    );
    let whole: SiteReport = own.efficiency(site, None).unwrap().unwrap().report;
    assert_eq!(whole.evidence.tests[0].test.nights.len(), 7);
    let schedule = report.schedule.as_ref().unwrap();
    assert_eq!(schedule.open.to_string(), "Mon-Sat 08:00-18:00");
    assert_eq!(
        report.findings[0].kind,
        FindingKind::SolarLoss {
            since: date.plus(16),
            share: 0.2
        }
    );
    assert!((report.findings[0].kwh_per_year - 0.2 * 96.0 * 365.0).abs() < 1e-6);
}

#[test]
fn switch_off_test_needs_readings_and_home_shows_its_steps_and_result() {
    let date = Date::of(FIRST.start(), 480).plus(1);
    let first = date.first(480);
    let park = Park::stepped(first);
    let node = park.start(1);
    let client = node.client();
    register(&park, &client, first);
    let advance = |interval: DeliveryInterval| {
        park.advance_to(interval.start());
        wait_for("the clock", || {
            (node.status().next_open() > interval).then_some(())
        });
    };
    let mut author = park.author(&client, &meter_key(3));
    let mut total = 0;
    let mut upload = |days: Range<i32>, nights: &[Date]| {
        for day in days.map(|day| date.plus(day)) {
            let readings = (0..96).map(|quarter| {
                let evening = day.plus(-i32::from(quarter < 24));
                let is_off = !(24..88).contains(&quarter) && nights.contains(&evening);
                total += if is_off { 750 } else { 1_000 };
                Reading {
                    interval: day.first(480).plus(quarter),
                    register: WattHours(total),
                }
            });
            submit(
                &client,
                &mut author,
                Action::SubmitReadings(readings.collect()),
            );
        }
    };

    let site = (BUYER, PointId(2));
    // A client keeps the time that it first learned, so each request needs a new one.
    let own = || {
        node.client()
            .with_credentials(park.credentials(&tenant(BUYER)))
    };
    let request = format!(r#"{{"equipment":"fan","start":"{}"}}"#, date.plus(2));
    let start_test = || {
        own()
            .start_efficiency_test(site, request.as_bytes())
            .remove(0)
            .1
    };
    advance(first.plus(97));
    let refusal = start_test().unwrap_err().to_string();
    assert!(refusal.contains("no 15-minute readings"), "{refusal}");

    upload(0..1, &[]);
    let hours = br#"{"opening_hours":"Mon-Fri 08:00-18:00"}"#;
    assert!(own().update_efficiency(Some(site), hours)[0].1.is_ok());
    start_test().unwrap();
    let tested = || {
        let mut whole: SiteReport = own().efficiency(site, None).unwrap().unwrap().report;
        whole.evidence.tests.remove(0)
    };
    let test = tested().test;
    let nights = Vec::from_iter(test.nights.iter().map(|pair| pair.off));
    let path = format!("/participants/{BUYER}");
    let home_says = |text: &str| {
        let home = || private_page(&park, &node, &tenant(BUYER), &path);
        wait_for(text, || home().contains(text).then_some(()));
    };
    advance(nights[0].first(480).plus(48));
    home_says("Tonight, switch fan off");

    let end = test.last_day().plus(1);
    advance(end.first(480).plus(1));
    upload(1..end.number() - date.number(), &nights);
    assert_eq!(wait_for("the result", || tested().estimate).kw, 1.0);
    home_says("fan: Proven: ");
}

#[test]
fn unset_opening_hours_are_omitted_from_serialized_efficiency_inputs() {
    let stored = r#"{"measures":[],"remove":[],"temperature":{},"production":{},"holidays":{}}"#;
    let inputs: Inputs = serde_json::from_str(stored).unwrap();
    assert_eq!(serde_json::to_string(&inputs).unwrap(), stored);
}

#[test]
fn load_profile_remains_available_after_its_readings_are_pruned() {
    let park = Park::stepped(FIRST);
    let node = park.start(1);
    let client = node
        .client()
        .with_credentials(park.credentials(&tenant(BUYER)));
    register(&park, &client, FIRST);
    let mut author = park.author(&client, &meter_key(3));
    for (interval, register) in [(FIRST, 700), (FIRST.plus(200), 9_000)] {
        park.advance_to(interval.end());
        wait_for("the clock", || {
            (node.status().next_open() > interval).then_some(())
        });
        crate::market::submit_reading(
            &client,
            &mut author,
            Reading {
                interval,
                register: WattHours(register),
            },
        );
    }
    park.advance_to(FIRST.plus(76 * 96).start());
    let private = || {
        node.client()
            .with_credentials(park.credentials(&tenant(BUYER)))
    };
    wait_for("the register to expire", || {
        private()
            .reading(MeterId(3), FIRST)
            .ok()
            .filter(|read| read.register.is_none())
    });
    // The second request is served from the cache.
    for _ in 0..2 {
        let profile = private()
            .load_profile((BUYER, PointId(2)), FIRST, FIRST.plus(300))
            .unwrap()
            .unwrap();
        let loads: Vec<_> = profile
            .intervals
            .iter()
            .map(|own| (own.interval, own.load.0))
            .collect();
        assert_eq!(loads, [(FIRST, 700)]);
    }
}
