//! Baseline accuracy, savings intervals and night alerts, against methods that ignore the weather,
//! and how often a switch-off test is right.

use std::io::Write;
use std::path::Path;

use anyhow::Result;
use wattle_agent::prelude::{Days, WattHours};
use wattle_efficiency::alerts::{self, NIGHT_HOURS};
use wattle_efficiency::day::{Day, between};
use wattle_efficiency::inputs::Inputs;
use wattle_efficiency::report::{EfficiencyReport, Site};
use wattle_efficiency::switch_off::{SwitchOffTest, TestRequest, TestStatus};
use wattle_efficiency::{baseline, savings};
use wattle_market::units::Money;
use wattle_reports::savings::Saving;
use wattle_words::date::Date;

use super::data::{self, Building, OFFSET, Sheet};
use super::{header, mean, verdict};

/// Estimates savings and their margin, in percent, from a baseline and a reporting period.
type Estimator = fn(&[Day], &[Day]) -> Option<[f64; 2]>;
/// Returns the days on which alerts begin.
type Detector = fn(&[Day]) -> Vec<Date>;

pub(super) fn run(directory: &Path, out: &mut dyn Write) -> Result<()> {
    let buildings: Vec<Vec<Day>> = data::buildings(directory)?.iter().map(days).collect();
    if buildings.len() > 1 {
        of_buildings(&buildings, out)?;
        switch_off_tests(&buildings, out)?;
    }
    for sheet in Sheet::all(&directory.join("retrofit"))? {
        let dates: Vec<Date> = sheet
            .times()?
            .iter()
            .map(|at| Date::of(at.start(), OFFSET))
            .collect();
        let column = |name| -> Result<_> {
            Ok(dates
                .iter()
                .copied()
                .zip(sheet.numbers(name)?)
                .filter(|(_, value)| value.is_finite()))
        };
        let mut days: Vec<Day> = column("load_kwh")?
            .map(|(date, kwh)| Day::new(date, vec![kwh]))
            .collect();
        Inputs {
            temperature: column("temp_c")?.collect(),
            ..Inputs::default()
        }
        .apply(&mut days);
        let year = |first: Date| between(&days, first, first.plus(365));
        let before = year(dates[0]);
        let after = year(dates[dates.len() - 1].plus(-364));
        let [saved, margin] = adjusted(before, after).unwrap_or([f64::NAN; 2]);
        // The simple method always takes the preceding year, so the installation year is cut out.
        let earlier = after
            .iter()
            .map(|day| Day::new(day.date.plus(-364), day.kwh.clone()));
        let [old, _] = unadjusted(before, &earlier.collect::<Vec<_>>()).unwrap_or([f64::NAN; 2]);
        header(out, "retrofit | without weather | Wattle | target")?;
        writeln!(
            out,
            "| {} | {old:.1}% | {saved:.1}% ± {margin:.1} | 7.4 ± 1%, {} |",
            sheet.name(),
            verdict((saved - 7.4).abs() <= 1.0)
        )?;
    }
    Ok(())
}

fn of_buildings(buildings: &[Vec<Day>], out: &mut dyn Write) -> Result<()> {
    let score = |fit: fn(&[Day]) -> Option<[f64; 2]>, estimator, detector| {
        let scores = buildings.iter().map(|days| {
            let [hourly, daily] =
                [0, 1].map(|at| fit(days).iter().map(|error| 100.0 * error[at]).collect());
            let mut scores = vec![hourly, daily];
            scores.extend(windows(days, 84, 28, estimator));
            scores.extend(windows(days, 182, 84, estimator));
            scores.extend(last_weeks(days, estimator));
            scores.extend(faults(days, detector));
            scores
        });
        scores.collect::<Vec<Vec<Vec<f64>>>>()
    };
    let old = score(
        day_type_means,
        unadjusted as Estimator,
        fixed_threshold as Detector,
    );
    let new = score(baseline::validate, adjusted, |days| {
        alerts::night(days).iter().map(|alert| alert.from).collect()
    });
    header(
        out,
        "metric | simple method | Wattle, all buildings | held-out half | target",
    )?;
    let rows = [
        ("median hourly CV(RMSE), %", Some(("≤", 11.0))),
        ("median daily CV(RMSE), %", Some(("≤", 9.0))),
        ("4-week intervals that miss zero, %", Some(("≤", 12.0))),
        ("median half-width, %", Some(("≤", 10.0))),
        ("windows without an estimate, %", None),
        ("12-week intervals that miss zero, %", None),
        ("median half-width, %", None),
        ("windows without an estimate, %", None),
        (
            "saving of 15% verified after 48 weeks, %",
            Some(("≥", 50.0)),
        ),
        ("saving shown without a change, %", Some(("≤", 10.0))),
        (
            "night waste of 20% of mean load found, %",
            Some(("≥", 85.0)),
        ),
        ("night waste of 20% of night load found, %", None),
        ("alerts a year on unmodified data", Some(("≤", 2.5))),
    ];
    for (row, (name, target)) in rows.into_iter().enumerate() {
        let [old, all, held] = [(&old, 1), (&new, 1), (&new, 2)].map(|(scores, step)| {
            let values = scores.iter().skip(step - 1).step_by(step);
            let values = values.flat_map(|own| own[row].clone());
            if name.starts_with("median") {
                median(values.collect())
            } else {
                mean(values)
            }
        });
        let target = target.map_or(String::new(), |(sign, bound)| {
            let is_met = if sign == "≤" {
                all.max(held) <= bound
            } else {
                all.min(held) >= bound
            };
            format!("{sign} {bound}, {}", verdict(is_met))
        });
        writeln!(
            out,
            "| {name} | {old:.1} | {all:.1} | {held:.1} | {target} |"
        )?;
    }
    Ok(())
}

/// Starts a test every two weeks, with inferred opening hours. Nothing was really switched off, so
/// every saving in the unchanged readings is false.
fn switch_off_tests(buildings: &[Vec<Day>], out: &mut dyn Write) -> Result<()> {
    let mut margins = Vec::new();
    let mut shown = [Vec::new(), Vec::new()];
    for (index, days) in buildings.iter().enumerate() {
        let site = Site {
            days: days.clone(),
            ..Site::default()
        };
        let schedule = EfficiencyReport::new(site, &Inputs::default()).schedule;
        let annual_kwh = 365.0 * mean(days.iter().map(Day::total));

        for first in days.iter().step_by(14) {
            let test = TestRequest::new("test", first.date)
                .draw(&index.to_string(), &[])
                .map_err(anyhow::Error::msg)?;
            let result = |kw| test.result(&switched_off(days, &test, kw), schedule.as_ref());
            let Some(probe) = result(1.0).estimate else {
                continue;
            };

            let closed_hours = probe.kwh_per_year / probe.kw;
            margins.push(100.0 * probe.margin_kwh_per_year / annual_kwh);
            for (shown, share) in shown.iter_mut().zip([0.0, 0.03]) {
                let status = result(share * annual_kwh / closed_hours).status;
                shown.push(100.0 * f64::from(status == TestStatus::Proven));
            }
        }
    }

    let [wrong, confirmed] = shown.map(mean);
    header(
        out,
        "switch-off tests | median margin, % | false savings, % | 3% confirmed, % | target",
    )?;
    writeln!(
        out,
        "| {} | {:.1} | {wrong:.1} | {confirmed:.1} | ≤ 6 and ≥ 70, {} |",
        margins.len(),
        median(margins),
        verdict(wrong <= 6.0 && confirmed >= 70.0)
    )?;
    Ok(())
}

/// The days without some load on a test's drawn nights.
fn switched_off(days: &[Day], test: &SwitchOffTest, kw: f64) -> Vec<Day> {
    let mut days = days.to_vec();
    for day in &mut days {
        for (evening, hours) in [(day.date, 22..24), (day.date.plus(-1), 0..6)] {
            if test.nights.iter().any(|pair| pair.off == evening) {
                day.kwh[hours].iter_mut().for_each(|kwh| *kwh -= kw);
            }
        }
    }
    days
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(f64::NAN)
}

fn days(building: &Building) -> Vec<Day> {
    let mut days = Vec::new();
    let mut inputs = Inputs::default();
    let mut end = 0;
    for times in building
        .times
        .chunk_by(|a, b| Date::of(a.start(), OFFSET) == Date::of(b.start(), OFFSET))
    {
        let date = Date::of(times[0].start(), OFFSET);
        let hours = end..end + times.len();
        end = hours.end;
        let temperature = mean(
            building.temperature[hours.clone()]
                .iter()
                .copied()
                .filter(|value| value.is_finite()),
        );
        inputs
            .temperature
            .extend(temperature.is_finite().then_some((date, temperature)));
        inputs
            .holidays
            .insert(date, building.holiday[hours.start] > 0.0);
        days.push(Day::new(date, building.kwh[hours].to_vec()));
    }
    days.retain(|day| day.kwh.len() == 24 && day.total() > 0.0);
    inputs.apply(&mut days);
    days
}

/// Misses, widths and refusals in windows that start every four weeks.
fn windows(days: &[Day], before: usize, after: usize, estimate: Estimator) -> [Vec<f64>; 3] {
    let all = days
        .windows(before + after)
        .step_by(28)
        .map(|days| estimate(&days[..before], &days[before..]));
    let all: Vec<_> = all.collect();
    [
        all.iter()
            .flatten()
            .map(|[saved, margin]| 100.0 * f64::from(saved.abs() > *margin))
            .collect(),
        all.iter().flatten().map(|[_, margin]| *margin).collect(),
        all.iter()
            .map(|one| 100.0 * f64::from(one.is_none()))
            .collect(),
    ]
}

/// Whether the last four weeks show a saving, with 15% less consumption and unchanged.
fn last_weeks(days: &[Day], estimate: Estimator) -> [Vec<f64>; 2] {
    let (before, after) = days.split_at(days.len().saturating_sub(28));
    [0.85, 1.0].map(|share| {
        let mut after = after.to_vec();
        let hours = after.iter_mut().flat_map(|day| &mut day.kwh);
        hours.for_each(|kwh| *kwh *= share);
        let is_shown = estimate(before, &after).is_some_and(|[saved, margin]| saved > margin);
        vec![100.0 * f64::from(is_shown)]
    })
}

/// Recall for seven-day faults of two sizes, and the alert rate. Only a new alert counts as found.
fn faults(days: &[Day], detect: Detector) -> [Vec<f64>; 3] {
    let recall = |kw: f64| {
        let trials = days.windows(49).step_by(23).map(|days| {
            let mut days = days.to_vec();
            for day in &mut days[42..] {
                NIGHT_HOURS
                    .iter()
                    .for_each(|hour| day.kwh[*hour] += 0.2 * kw);
            }
            100.0 * f64::from(detect(&days).iter().any(|from| *from >= days[40].date))
        });
        trials.collect()
    };
    let rate = detect(days).len() as f64 * 365.0 / (days.len() as f64 - 28.0);
    [
        recall(mean(days.iter().map(Day::total)) / 24.0),
        recall(mean(days.iter().map(night_kw))),
        vec![rate],
    ]
}

fn night_kw(day: &Day) -> f64 {
    mean(NIGHT_HOURS.map(|hour| day.kwh[hour]))
}

/// Three nights 10% above the mean of the previous four weeks.
fn fixed_threshold(days: &[Day]) -> Vec<Date> {
    let nights: Vec<f64> = days.iter().map(night_kw).collect();
    let is_high = |nights: &[f64]| {
        nights[28..]
            .iter()
            .all(|kw| *kw > 1.1 * nights[..28].iter().sum::<f64>() / 28.0)
    };
    let high = nights
        .windows(31)
        .zip(days.iter().skip(28))
        .filter(|(nights, _)| is_high(nights));
    let dates: Vec<Date> = high.map(|(_, day)| day.date).collect();
    dates
        .chunk_by(|a, b| *b <= a.plus(7))
        .map(|run| run[0])
        .collect()
}

fn day_type_means(days: &[Day]) -> Option<[f64; 2]> {
    let first = days.first()?.date.number();
    let (test, training): (Vec<&Day>, Vec<&Day>) = days
        .iter()
        .partition(|day| (day.date.number() - first) / 7 % 4 == 3);
    let means = [false, true].map(|is_workday| {
        let alike = || {
            training
                .iter()
                .filter(move |day| day.is_workday == is_workday)
        };
        (0..24)
            .map(|hour| mean(alike().map(|day| day.kwh[hour])))
            .collect::<Vec<_>>()
    });
    let errors = test
        .iter()
        .flat_map(|day| day.kwh.iter().zip(&means[usize::from(day.is_workday)]));
    let errors: Vec<f64> = errors.map(|(kwh, usual)| kwh - usual).collect();
    let load = mean(test.iter().map(|day| day.total())) / 24.0;
    Some([1, 24].map(|hours| {
        mean(
            errors
                .chunks(hours)
                .map(|errors| mean(errors.iter().copied()).powi(2)),
        )
        .sqrt()
            / load
    }))
}

fn adjusted(before: &[Day], after: &[Day]) -> Option<[f64; 2]> {
    let estimate = savings::estimate(before, after).ok()?;
    Some([estimate.kwh, estimate.margin_kwh].map(|kwh| 100.0 * kwh / estimate.baseline_kwh))
}

/// Compares each day with the mean of the same type of day, whatever the weather. The baseline is
/// the same season of the previous year, or else the preceding twelve weeks, and needs eight weeks.
fn unadjusted(before: &[Day], after: &[Day]) -> Option<[f64; 2]> {
    let from = after.first()?.date;
    let until = after.last()?.date.plus(1);
    let last_year = between(before, from.plus(-364 - 28), until.plus(-364 + 28));
    let recent = between(before, from.plus(-84), from);
    let baseline = [last_year, recent]
        .into_iter()
        .find(|days| days.len() >= 56)?;

    let calendar = Days::new(OFFSET, Vec::new()).ok()?;
    let class = |day: &Day| calendar.day_class(day.date.first(OFFSET)).0;
    let saved = |days: &[Day]| {
        let of_day = |day: &Day| {
            let alike = baseline.iter().filter(|other| class(other) == class(day));
            let kwh = mean(alike.map(Day::total)) - day.total();
            kwh.is_finite()
                .then_some((Money::ZERO, WattHours((kwh * 1e3) as i64)))
        };
        days.iter().filter_map(of_day).collect::<Vec<_>>()
    };

    // The margin covers the variance of both the evaluated days and the baseline's means.
    let evaluated = saved(after);
    let ratio = evaluated.len() as f64 / baseline.len() as f64;
    let error = Saving::of_days(&saved(baseline)).bought_margin?;
    let margin = error.0 as f64 * (ratio + ratio.powi(2)).sqrt();
    let saving = Saving::of_days(&evaluated).bought.0 as f64;
    let expected = after.iter().map(Day::total).sum::<f64>() * 1e3 + saving;
    (!evaluated.is_empty()).then(|| [saving, margin].map(|energy| 100.0 * energy / expected))
}
