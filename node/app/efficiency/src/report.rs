//! The efficiency report of one site.

use serde::{Deserialize, Serialize};

use crate::alerts::{self, WasteAlert};
use crate::baseline::{self, Baseline};
use crate::chart::{Chart, Quantity};
use crate::day::{Daily, Day, between, latest_year};
use crate::demand::DemandTerms;
use crate::findings::rise;
use crate::findings::{self, Finding};
use crate::hours::Schedule;
use crate::inputs::{Inputs, Measure};
use crate::savings::{self, SavingsEstimate, SavingsStatus};
use crate::solar;
use crate::statistics::mean;
use wattle_words::date::Date;

/// Everything that is measured at a site.
#[derive(Debug, Clone, Default)]
pub struct Site {
    /// Consumption, in chronological order.
    pub days: Vec<Day>,
    /// Each day's highest grid import, in kW.
    pub peaks: Daily,
    /// Daily generation, in kWh.
    pub generation: Daily,
    /// The mean value of that generation, in CNY/kWh.
    pub generation_price: f64,
    /// The daily generation of nearby plants, each with a different owner.
    pub neighbors: Vec<Daily>,
    /// The choices of demand billing, if there are any.
    pub demand: Option<DemandTerms>,
}

/// Findings, alerts and verified savings. Amounts are estimates in kWh and CNY.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EfficiencyReport {
    /// The first and last day with measured consumption, within the latest year of readings.
    pub period: Option<[Date; 2]>,
    /// The number of fully measured days in that period.
    pub measured_days: usize,
    /// Whether the readings are at least hourly.
    pub hourly: bool,
    /// The hours treated as open and closed; null without 14 days of hourly readings.
    #[serde(default)]
    pub schedule: Option<Schedule>,
    /// Progress toward a 10% reduction.
    pub progress: EfficiencyProgress,
    /// The baseline model; null with less than four weeks of readings.
    pub baseline: Option<BaselineFit>,
    /// Opportunities, the most valuable first.
    pub findings: Vec<Finding>,
    /// Alerts, active ones first and then the latest.
    pub alerts: Vec<WasteAlert>,
    /// Whether the solar plant could be compared with neighbors; null without a plant.
    pub solar_compared: Option<bool>,
    /// Recorded measures, in chronological order.
    pub measures: Vec<MeasureResult>,
}

/// Identified energy, verified energy and money, which must not be added together.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EfficiencyProgress {
    /// 10% of annual consumption before the first measure, or else of the latest year.
    pub target_kwh_per_year: f64,
    /// The energy of a lasting rise in closed hours and of a solar loss. Nothing is saved yet.
    pub identified_kwh_per_year: f64,
    /// The value of that energy, and of cheaper demand billing.
    pub identified_cny_per_year: f64,
    /// Savings of all measures together over at most a year: the whole meter's if they are
    /// significant, or those that tests have proven if they are larger.
    pub verified_kwh: f64,
    /// The value of the verified savings.
    pub verified_cny: f64,
    /// The estimate for all measures together.
    pub combined: Option<SavingsEstimate>,
}

/// The inputs and accuracy of the baseline.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BaselineFit {
    /// Whether it adjusts for temperature.
    pub temperature: bool,
    /// Whether it adjusts for production.
    pub production: bool,
    /// The hourly CV(RMSE) on held-out weeks, as a fraction; null for daily readings.
    pub hourly_cv_rmse: Option<f64>,
    /// The same for daily totals.
    pub daily_cv_rmse: f64,
    /// The last eight weeks.
    pub chart: Chart,
}

/// The effect of a measure in its first year, or until the next measure.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MeasureResult {
    /// The measure.
    pub measure: Measure,
    /// The result, or why savings cannot be determined.
    pub status: SavingsStatus,
    /// The estimate, if one is possible.
    pub estimate: Option<SavingsEstimate>,
    /// The reporting period against the adjusted baseline.
    pub chart: Option<Chart>,
}

impl Site {
    /// Drops the days without consumption, and sets the conditions of the others.
    pub(crate) fn prepare(&mut self, inputs: &Inputs) {
        self.days.retain(|day| day.total() > 0.0);
        inputs.apply(&mut self.days);
    }
}

impl EfficiencyReport {
    /// Analyzes a site. `inputs` must come from [`Inputs::with`].
    pub fn new(mut site: Site, inputs: &Inputs) -> EfficiencyReport {
        site.prepare(inputs);
        EfficiencyReport::of_prepared(&site, inputs)
    }

    pub(crate) fn of_prepared(site: &Site, inputs: &Inputs) -> EfficiencyReport {
        let end = site
            .days
            .last()
            .map_or(Date::from_number(0), |day| day.date.plus(1));
        let year = latest_year(&site.days);
        let schedule = Schedule::of(year, inputs.opening_hours);
        let (accepted, measures): (Vec<_>, Vec<_>) = inputs
            .measures
            .iter()
            .cloned()
            .partition(Measure::is_acknowledgement);
        let mut alerts = alerts::night(&site.days);
        let mut findings = Vec::new();
        alerts.retain(|alert| alert.to >= end.plus(-365));
        for alert in &mut alerts {
            alert.active &= accepted.iter().all(|it| it.effective < alert.from);
        }
        if let Some(hours) = &schedule {
            let mut rest = year.to_vec();
            findings.extend(
                rise::oldest_lasting_rise(&alerts)
                    .and_then(|it| rise::extract(it, &site.days, &mut rest, hours)),
            );
            findings.extend(findings::idle_load(&rest, hours));
        }
        findings.extend(site.demand.and_then(|terms| terms.finding(&site.peaks)));
        let losses = solar::losses(&site.generation, &site.neighbors);
        for loss in losses.iter().flatten() {
            alerts.push(loss.alert.clone());
            if loss.alert.active {
                findings.push(loss.finding(&site.generation, site.generation_price));
            }
        }
        findings.sort_by(|a, b| b.cny_per_year.total_cmp(&a.cny_per_year));
        alerts.sort_by_key(|alert| (!alert.active, -alert.from.number()));
        let first = measures.first();
        let before =
            first.map(|first| between(&site.days, first.started.plus(-365), first.started));
        let combined = first
            .and_then(|first| savings::estimate(before?, between(year, first.effective, end)).ok());
        let verified = combined
            .as_ref()
            .filter(|all| all.status() == SavingsStatus::Verified);
        let reference = before.filter(|_| combined.is_some()).unwrap_or(year);
        let result = |measure| verify(&site.days, measure, &measures);
        EfficiencyReport {
            period: year.first().map(|first| [first.date, end.plus(-1)]),
            measured_days: year.len(),
            hourly: year.iter().all(|day| day.kwh.len() == 24),
            schedule,
            progress: EfficiencyProgress {
                target_kwh_per_year: 0.1 * 365.0 * mean(reference.iter().map(Day::total)),
                identified_kwh_per_year: findings
                    .iter()
                    .fold(0.0, |sum, one| sum + one.kwh_per_year),
                identified_cny_per_year: findings
                    .iter()
                    .fold(0.0, |sum, one| sum + one.cny_per_year),
                verified_kwh: verified.map_or(0.0, |all| all.kwh),
                verified_cny: verified.map_or(0.0, |all| all.cny),
                combined,
            },
            baseline: fit(year),
            findings,
            alerts,
            solar_compared: site
                .generation
                .values()
                .any(|kwh| *kwh > 0.0)
                .then_some(losses.is_some()),
            measures: measures.iter().map(result).collect(),
        }
    }
}

fn fit(days: &[Day]) -> Option<BaselineFit> {
    let [hourly, daily] = baseline::validate(days)?;
    let model = Baseline::fit(days)?;
    Some(BaselineFit {
        temperature: model.drivers.temperature,
        production: model.drivers.production.is_some(),
        hourly_cv_rmse: (days[0].kwh.len() == 24).then_some(hourly),
        daily_cv_rmse: daily,
        chart: chart(&model, &days[days.len().saturating_sub(56)..]),
    })
}

/// One meter cannot separate overlapping measures, so each gets only the days between the others.
fn verify(days: &[Day], measure: &Measure, all: &[Measure]) -> MeasureResult {
    let mut from = measure.started.plus(-365);
    let mut until = measure.effective.plus(365);
    for other in all.iter().filter(|other| *other != measure) {
        if other.started <= measure.started {
            from = from.max(other.effective);
        } else {
            until = until.min(other.started);
        }
    }
    let before = between(days, from, measure.started);
    let after = between(days, measure.effective, until);
    let estimate = savings::estimate(before, after);
    MeasureResult {
        measure: measure.clone(),
        status: estimate
            .as_ref()
            .map_or_else(|status| *status, SavingsEstimate::status),
        chart: Baseline::fit(before)
            .filter(|_| estimate.is_ok())
            .map(|model| chart(&model, after)),
        estimate: estimate.ok(),
    }
}

/// Long periods are averaged by week to stay legible.
fn chart(model: &Baseline, days: &[Day]) -> Chart {
    let days: Vec<_> = days
        .iter()
        .filter_map(|day| Some((day.date, day.total(), model.total(day)?)))
        .collect();
    let points = days
        .chunks_exact(if days.len() > 84 { 7 } else { 1 })
        .map(|days| {
            (
                days[0].0.to_string(),
                mean(days.iter().map(|day| day.1)),
                mean(days.iter().map(|day| day.2)),
            )
        });
    Chart::new(Quantity::DailyConsumption, points.collect())
}
