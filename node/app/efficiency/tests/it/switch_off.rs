//! The holiday gap and switch-off tests, in an office that is closed for 118 hours a week.

use wattle_efficiency::evidence::SiteReport;
use wattle_efficiency::switch_off::{SwitchOffTest, TestRequest, TestStatus};

use super::hours::stated;
use super::*;

const HOURS: &str = "Mon-Fri 8-18";

fn drawn(equipment: &str, day: i32) -> SwitchOffTest {
    TestRequest::new(equipment, FIRST.plus(day))
        .draw("mill", &[])
        .unwrap()
}

/// A fan of 10 kW is off on a test's nights, and in all closed hours from day 112.
fn with_fan(days: i32, test: &SwitchOffTest) -> Site {
    site(days, |day, hour| {
        let evening = FIRST.plus(day - i32::from(hour < 6));
        let is_drawn = !(6..22).contains(&hour) && test.nights.iter().any(|it| it.off == evening);
        let is_permanent = day >= 112 && office(day, hour) < 50.0;
        office(day, hour) + noise(day) - 10.0 * f64::from(is_drawn || is_permanent)
    })
}

#[test]
fn holiday_gap_needs_stated_hours_and_is_no_saving() {
    let report = |holiday_kw: f64, hours| {
        let mut site = site(91, |day, hour| {
            if (40..49).contains(&day) {
                holiday_kw
            } else {
                office(day, hour)
            }
        });
        site.days[40..49]
            .iter_mut()
            .for_each(|day| day.is_workday = false);
        SiteReport::new(site, &stated(hours), &[])
    };

    let found = report(12.0, HOURS);
    let gap = found.evidence.holiday_gap.unwrap();
    assert_eq!(
        (gap.from, gap.holiday_kw, gap.ordinary_kw),
        (FIRST.plus(40), 12.0, 20.0)
    );
    near(
        gap.kwh_per_year,
        8.0 * (13.0 * 118.0 + 50.0) * 365.0 / 91.0,
        1e-9,
    );
    assert_eq!(found.report.progress.identified_kwh_per_year, 0.0);

    assert_eq!(report(12.0, "auto").evidence.holiday_gap, None);
    assert_eq!(report(20.0, HOURS).evidence.holiday_gap, None);
}

#[test]
fn test_has_a_result_only_after_its_last_night_and_failed_tests_are_listed() {
    let tests = [drawn("pump", 0), drawn("fan", 14)];
    let results = |days, hours| {
        SiteReport::new(with_fan(days, &tests[1]), &stated(hours), &tests)
            .evidence
            .tests
    };
    assert_eq!(results(28, HOURS)[1].status, TestStatus::Pending);
    assert_eq!(results(35, "24/7")[1].status, TestStatus::TooFewNights);

    let ended = results(35, HOURS);
    assert_eq!(
        [ended[0].status, ended[1].status],
        [TestStatus::NotShown, TestStatus::Proven]
    );
    let estimate = ended[1].estimate.unwrap();
    near(estimate.kwh_per_year, 10.0 * 118.0 * 365.0 / 7.0, 0.04);
    near(estimate.cny_per_year, 0.5 * estimate.kwh_per_year, 1e-9);
}

#[test]
fn proven_saving_counts_once_and_only_after_the_change_is_permanent() {
    let test = drawn("Fan", 14);
    let verified = |inputs: &Inputs, tests: &[SwitchOffTest]| {
        SiteReport::new(with_fan(140, &test), inputs, tests)
            .report
            .progress
            .verified_kwh
    };
    let only = [test.clone()];
    let mut inputs = stated(HOURS);
    assert_eq!(verified(&inputs, &only), 0.0);

    let mut early = inputs.clone();
    early
        .measures
        .push(format!("fan={}", FIRST.plus(56)).parse().unwrap());
    assert_eq!(verified(&early, &only), 0.0);

    let truth = 10.0 * 118.0 * 4.0;
    inputs
        .measures
        .push(format!("fan={}", FIRST.plus(112)).parse().unwrap());
    near(verified(&inputs, &only), truth, 0.04);
    assert_eq!(verified(&inputs, &[test.clone(), drawn("fan", 56)]), 0.0);

    // With temperatures, the whole meter shows the same saving.
    inputs.temperature = daily(140, |_| 15.0);
    near(verified(&inputs, &[]), truth, 0.05);
    near(verified(&inputs, &only), truth, 0.05);
}

#[test]
fn draw_follows_from_the_site_and_the_start() {
    let nights = Vec::from_iter(
        drawn("fan", 0)
            .nights
            .iter()
            .map(|it| it.off.number() - FIRST.number()),
    );
    assert_eq!(nights, [0, 3, 4, 7, 9, 10, 13]);
    assert_eq!(drawn("pump", 0).nights, drawn("fan", 0).nights);
    assert_ne!(
        TestRequest::new("fan", FIRST).draw("bakery", &[]).unwrap(),
        drawn("fan", 0)
    );
}

#[test]
fn test_that_has_begun_cannot_be_replaced_and_none_starts_in_the_past() {
    let mut tests = Vec::new();
    assert!(drawn("fan", 0).schedule(&mut tests, FIRST.plus(1)).is_err());
    drawn("fna", 2).schedule(&mut tests, FIRST).unwrap();
    drawn("fan", 1).schedule(&mut tests, FIRST).unwrap();

    assert!(
        drawn("pump", 14)
            .schedule(&mut tests, FIRST.plus(2))
            .is_err()
    );
    drawn("fan", 15)
        .schedule(&mut tests, FIRST.plus(2))
        .unwrap();
    assert_eq!(tests, [drawn("fan", 1), drawn("fan", 15)]);
}

#[test]
fn test_needs_five_pairs_of_closed_nights() {
    let test = drawn("fan", 70);
    for (hours, can_succeed) in [
        (HOURS, true),
        ("auto", true),
        ("Mon-Sun 00:00-01:00,04:00-24:00", true),
        ("Mon-Sun 00:00-01:00,03:00-24:00", false),
        ("Mon-Fri 00:00-24:00", false),
        ("24/7", false),
    ] {
        let checked = test.check_hours(None, &stated(hours), &[]);
        assert_eq!(checked.is_ok(), can_succeed, "{hours}");
    }
}

#[test]
fn reminder_names_each_drawn_night_until_its_morning() {
    let test = drawn("fan", 70);
    for date in (69..84).map(|day| FIRST.plus(day)) {
        let is_off = test.nights.iter().any(|pair| pair.off == date);
        let evening = test.step(date, 6).unwrap();
        let morning = test.step(date.plus(1), 5).unwrap();
        assert_eq!(evening.contains("switch fan off"), is_off, "{evening}");
        assert_eq!(morning.starts_with("Keep fan off"), is_off, "{morning}");
    }
    assert_eq!(test.step(FIRST.plus(68), 23), None);
    assert_eq!(test.step(FIRST.plus(84), 6), None);
}
