//! Synthetic sites whose waste and savings are known by construction.
#![allow(clippy::unwrap_used)]

#[path = "it/hours.rs"]
mod hours;
#[path = "it/potential.rs"]
mod potential;
#[path = "it/switch_off.rs"]
mod switch_off;

use wattle_efficiency::day::{Daily, Day, Sample};
use wattle_efficiency::demand::{DemandBasis, DemandTerms};
use wattle_efficiency::findings::FindingKind;
use wattle_efficiency::inputs::{Inputs, Measure};
use wattle_efficiency::report::{EfficiencyReport, Site};
use wattle_efficiency::savings::SavingsStatus;
use wattle_words::date::Date;

/// 2024-01-01, a Monday.
const FIRST: Date = Date(jiff::civil::date(2024, 1, 1));

fn daily(days: i32, value: impl Fn(i32) -> f64) -> Daily {
    (0..days).map(|day| (FIRST.plus(day), value(day))).collect()
}

/// An irregular sequence between 0 and 1.
fn noise(day: i32) -> f64 {
    f64::from(day * day * 37 % 101) / 100.0
}

/// A site that pays 0.50 CNY/kWh.
fn site(days: i32, kw: impl Fn(i32, i32) -> f64) -> Site {
    let day = |day| Day {
        prices: vec![0.5; 24],
        ..Day::new(FIRST.plus(day), (0..24).map(|hour| kw(day, hour)).collect())
    };
    Site {
        days: (0..days).map(day).collect(),
        ..Site::default()
    }
}

fn office(day: i32, hour: i32) -> f64 {
    if day % 7 < 5 && (8..18).contains(&hour) {
        100.0
    } else {
        20.0
    }
}

fn measures(days: &[i32], temperature: Daily) -> Inputs {
    let measures = days
        .iter()
        .map(|day| FIRST.plus(*day).to_string().parse().unwrap())
        .collect();
    Inputs {
        measures,
        temperature,
        ..Inputs::default()
    }
}

/// The annual energy in closed hours.
fn idle_kwh(report: &EfficiencyReport) -> f64 {
    let kwh = report.findings.iter().map(|finding| match finding.kind {
        FindingKind::IdleLoad {
            total_kwh_per_year, ..
        } => total_kwh_per_year,
        _ => 0.0,
    });
    kwh.sum()
}

#[track_caller]
fn near(value: f64, expected: f64, share: f64) {
    assert!(
        (value - expected).abs() <= share * expected,
        "{value} is not {expected}"
    );
}

#[test]
fn weather_adjustment_separates_real_savings_from_cooler_weather() {
    let celsius = |day| 18.0 + noise(day) * if day < 112 { 14.0 } else { 7.0 };
    let report = |saved: f64, known: i32| {
        let load = |day, hour| {
            office(day, hour) + 3.0 * (celsius(day) - 18.0) - saved * f64::from(day >= 112)
        };
        EfficiencyReport::new(site(140, load), &measures(&[112], daily(known, celsius)))
    };
    let weather = report(0.0, 140);
    assert_eq!(weather.measures[0].status, SavingsStatus::NotSignificant);
    assert_eq!(weather.progress.verified_kwh, 0.0);
    let real = report(10.0, 140).progress;
    near(real.verified_kwh, 10.0 * 24.0 * 28.0, 0.05);
    near(real.verified_cny, 5.0 * 24.0 * 28.0, 0.05);
    assert_eq!(
        report(-10.0, 140).measures[0].status,
        SavingsStatus::Increased
    );
    assert_eq!(
        report(10.0, 0).measures[0].status,
        SavingsStatus::NoTemperature
    );
    assert_eq!(
        report(10.0, 120).measures[0].status,
        SavingsStatus::ShortReporting
    );
}

#[test]
fn saving_is_verified_despite_seasonal_load_if_the_baseline_covers_a_year() {
    // Cooling doubles the load in summer. The reporting period is the second summer.
    let celsius = |day| 17.0 + 12.0 * (f64::from(day + 45) / 58.13).sin() + 4.0 * noise(day);
    let status = |share: f64| {
        let load = |day, hour| {
            let kw = office(day, hour) + 4.0 * (celsius(day) - 18.0).max(0.0);
            kw * (0.95 + 0.1 * noise(day + 7)) * if day < 365 { 1.0 } else { share }
        };
        let mut site = site(449, load);
        // A gap of six weeks does not make it a shorter baseline.
        site.days.drain(200..242);
        EfficiencyReport::new(site, &measures(&[365], daily(449, celsius))).measures[0].status
    };
    assert_eq!(status(0.9), SavingsStatus::Verified);
    assert_eq!(status(1.0), SavingsStatus::NotSignificant);
}

#[test]
fn winter_savings_cannot_be_verified_against_a_summer_baseline() {
    let inputs = measures(&[84], daily(140, |day| if day < 84 { 28.0 } else { 10.0 }));
    let report = EfficiencyReport::new(site(140, office), &inputs);
    assert_eq!(report.measures[0].status, SavingsStatus::OutOfRange);
}

#[test]
fn lower_use_due_to_lower_production_is_not_counted_as_a_saving() {
    let tonnes = |day| noise(day) * if day < 112 { 50.0 } else { 35.0 };
    let factory = site(140, |day, _| 10.0 + 4.0 * tonnes(day));
    let mut inputs = measures(&[112], daily(140, |_| 15.0));
    assert_eq!(
        EfficiencyReport::new(factory.clone(), &inputs).measures[0].status,
        SavingsStatus::PoorFit
    );
    (inputs.temperature, inputs.production) = (Daily::new(), daily(140, tonnes));
    let estimate = EfficiencyReport::new(factory, &inputs)
        .progress
        .combined
        .unwrap();
    assert!(estimate.kwh.abs() < 0.001 * estimate.baseline_kwh);
}

#[test]
fn savings_of_overlapping_efficiency_measures_are_counted_once() {
    let load = |day, hour| office(day, hour) - 5.0 * (f64::from(day >= 84) + f64::from(day >= 112));
    let report =
        EfficiencyReport::new(site(140, load), &measures(&[84, 112], daily(140, |_| 15.0)));
    near(
        report.measures[0].estimate.as_ref().unwrap().kwh,
        5.0 * 24.0 * 28.0,
        0.02,
    );
    assert_eq!(report.measures[1].status, SavingsStatus::ShortBaseline);
    near(report.progress.verified_kwh, 15.0 * 24.0 * 28.0, 0.02);
}

#[test]
fn equipment_left_on_for_a_week_raises_an_alert_but_is_no_saving() {
    let load =
        |day, hour| office(day, hour) + 12.0 * f64::from((70..77).contains(&day) && hour < 6);
    let report = |days| EfficiencyReport::new(site(days, load), &Inputs::default());
    assert_eq!(report(72).alerts, []);
    assert!(report(73).alerts[0].active);
    let report = report(91);
    let [alert] = &report.alerts[..] else {
        panic!("{:?}", report.alerts)
    };
    assert_eq!(
        (alert.from, alert.to, alert.active),
        (FIRST.plus(70), FIRST.plus(76), false)
    );
    near(alert.kwh_per_day, 72.0, 0.001);
    assert_eq!(report.progress.identified_kwh_per_year, 0.0);
    near(
        idle_kwh(&report),
        (20.0 * 118.0 * 13.0 + 7.0 * 72.0) * 365.0 / 91.0,
        1e-9,
    );
}

#[test]
fn solar_underperformance_is_detected_without_revealing_neighbors_output() {
    let sun = |day| 1.0 + noise(day);
    let report = |neighbors: Vec<Daily>| {
        let generation = daily(60, |day| sun(day) * if day < 50 { 100.0 } else { 80.0 });
        EfficiencyReport::new(
            Site {
                generation,
                neighbors,
                ..Site::default()
            },
            &Inputs::default(),
        )
    };
    let found = report(vec![daily(60, sun); 3]);
    assert_eq!(
        found.findings[0].kind,
        FindingKind::SolarLoss {
            since: FIRST.plus(50),
            share: 0.2
        }
    );
    // Other sizes, other daily values and a neighbor's own fault leave no trace.
    let other = |size: f64| daily(60, |day| size * sun(day) * (1.0 + 0.02 * noise(day + 5)));
    let faulty = daily(60, |day| sun(day) * if day < 55 { 9.0 } else { 4.0 });
    assert_eq!(report(vec![other(7.0), other(900.0), faulty]), found);
    let few = report(vec![daily(60, sun); 2]);
    assert_eq!(
        (few.solar_compared, few.findings.len(), few.alerts.len()),
        (Some(false), 0, 0)
    );
}

#[test]
fn the_cheapest_demand_billing_is_suggested() {
    // Peaks of 400, 500 and 600 kW cost 20,000 CNY a month on average.
    let peaks = daily(91, |day| 400.0 + 100.0 * f64::from(day / 31));
    let saving = |current, charge| {
        let terms = DemandTerms {
            current,
            price: 40.0,
            excess_factor: 2.0,
            offers_actual: true,
            capacity_charge: Some(charge),
        };
        let site = Site {
            peaks: peaks.clone(),
            demand: Some(terms),
            ..Site::default()
        };
        EfficiencyReport::new(site, &Inputs::default())
            .progress
            .identified_cny_per_year
            / 12.0
    };
    near(saving(DemandBasis::Actual, 25_000.0), 0.0, 0.0);
    near(saving(DemandBasis::Actual, 17_000.0), 3_000.0, 1e-9);
    near(saving(DemandBasis::Capacity, 25_000.0), 5_000.0, 1e-9);
    near(
        saving(DemandBasis::Contract { kw: 400.0 }, 25_000.0),
        16_000.0 + 80.0 * (80.0 + 180.0) / 3.0 - 20_000.0,
        1e-9,
    );
}

#[test]
fn day_with_a_whole_hour_of_readings_missing_is_discarded() {
    let samples = (0..96).map(|at| Sample {
        date: FIRST,
        hour: at / 4,
        kwh: 1.0,
        price: 0.0,
    });
    let samples: Vec<_> = samples.collect();
    assert_eq!(Day::complete(&samples[2..])[0].total(), 96.0);
    assert_eq!(Day::complete(&samples[2..94]), []);
}

#[test]
fn invalid_efficiency_measures_and_temperatures_are_rejected() {
    assert!("LED=2026-02-30".parse::<Measure>().is_err());
    let one = |text: &str| Inputs {
        measures: vec![text.parse().unwrap()],
        ..Inputs::default()
    };
    let removal = Inputs {
        remove: vec!["LED".to_owned()],
        ..Inputs::default()
    };
    assert_eq!(
        one("LED=2026-01-01").with(removal.clone()),
        Ok(Inputs::default())
    );
    for update in [
        one("=2026-01-01"),
        one("LED=2026-02-01..2026-01-01"),
        removal,
        measures(&[], daily(1, |_| 86.0)),
        measures(&(0..51).collect::<Vec<_>>(), Daily::new()),
    ] {
        assert!(Inputs::default().with(update).is_err());
    }
}
