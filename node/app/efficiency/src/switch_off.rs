//! A randomized test of what switching some equipment off saves.
//!
//! In each of seven pairs of nights, a draw picks the one in which the equipment stays off. Weather
//! and workload cannot follow the draw, so the differences need no baseline.

use std::str::FromStr;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_market::calendar::{Calendar, DayKind};

use crate::day::{Day, between};
use crate::hours::{HoursSource, Schedule};
use crate::inputs::{Inputs, Measure, check_name};
use crate::limits::{TEST_LEAD_DAYS_MAX, TESTS_MAX};
use crate::statistics::{mean, rms};
use wattle_words::date::Date;

const PAIRS: usize = 7;
const PAIRS_MIN: usize = 5;
/// Student's t for a 90% interval from five, six and seven pairs.
const T_VALUES: [f64; 3] = [2.132, 2.015, 1.943];
/// The hour at which a night begins.
pub const EVENING_HOUR: usize = 22;
pub(crate) const MORNING_HOUR: usize = 6;
/// A night with fewer closed hours is not compared.
const CLOSED_HOURS_MIN: usize = 3;

/// What a tenant wants to test, and when.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TestRequest {
    /// What is switched off. A measure of this name makes the change permanent.
    pub equipment: String,
    /// The date of the first evening.
    pub start: Date,
}

/// Two consecutive nights, each named by the date of its evening.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct NightPair {
    /// The equipment stays off from 22:00 to 06:00.
    pub off: Date,
    /// It runs as usual.
    pub on: Date,
}

/// A test with its drawn nights.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SwitchOffTest {
    /// What is switched off.
    pub equipment: String,
    /// The date from which the nights were drawn.
    pub start: Date,
    /// The nights, in order.
    pub nights: Vec<NightPair>,
}

/// What a test has shown.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TestStatus {
    /// The readings do not reach its last day yet. Looking earlier would favor chance results.
    Pending,
    /// The whole interval is above zero.
    Proven,
    /// The interval reaches zero.
    NotShown,
    /// Fewer than five pairs of nights were closed and measured.
    TooFewNights,
}

/// The load that was missing on the drawn nights, if it runs in all closed hours of a year.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct TestEstimate {
    /// The pairs of nights that were compared.
    pub pairs: usize,
    /// Their mean difference.
    pub kw: f64,
    /// Its annual energy.
    pub kwh_per_year: f64,
    /// Half the width of that energy's 90% interval.
    pub margin_kwh_per_year: f64,
    /// Its annual cost.
    pub cny_per_year: f64,
    /// Half the width of that cost's 90% interval.
    pub margin_cny_per_year: f64,
}

/// A test and its outcome.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TestResult {
    /// The test.
    #[serde(flatten)]
    pub test: SwitchOffTest,
    /// What it has shown.
    pub status: TestStatus,
    /// The estimate, once enough nights were compared.
    pub estimate: Option<TestEstimate>,
    /// The day from which it counts as a verified saving, if it does.
    pub counted_from: Option<Date>,
    /// Whether it does not count, because the night load did not fall after its measure.
    pub is_contradicted: bool,
}

impl TestRequest {
    /// A test that starts on an evening.
    pub fn new(equipment: &str, start: Date) -> TestRequest {
        TestRequest {
            equipment: equipment.trim().to_owned(),
            start,
        }
    }

    /// Draws the nights from the site's name and the start, so that asking again changes nothing.
    /// Pairs that touch a public holiday are skipped.
    ///
    /// # Errors
    /// A message for the user if the equipment's name is invalid.
    pub fn draw(&self, site: &str, calendars: &[Calendar]) -> Result<SwitchOffTest, String> {
        check_name(&self.equipment)?;
        let site = site.trim().to_lowercase();
        let seed = site
            .bytes()
            .fold(mix(self.start.number() as u64), |seed, byte| {
                mix(seed ^ u64::from(byte))
            });

        let is_holiday =
            |date: Date| DayKind::among(date.first(0), 0, calendars) == DayKind::Holiday;
        let firsts = (0..).map(|pair| self.start.plus(2 * pair));
        let firsts = firsts.filter(|first| !(0..3).any(|day| is_holiday(first.plus(day))));
        let pair = |first: Date| {
            let coin = (mix(seed ^ first.number() as u64) >> 63) as i32;
            NightPair {
                off: first.plus(coin),
                on: first.plus(1 - coin),
            }
        };

        Ok(SwitchOffTest {
            equipment: self.equipment.clone(),
            start: self.start,
            nights: firsts.take(PAIRS).map(pair).collect(),
        })
    }
}

/// A step of SplitMix64. A file's tests are drawn again for each report, so it must never change.
fn mix(value: u64) -> u64 {
    let bits = value.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ (bits >> 31)
}

impl FromStr for TestRequest {
    type Err = String;

    /// Parses `EQUIPMENT=DATE`.
    fn from_str(text: &str) -> Result<TestRequest, String> {
        let measure: Measure = text.parse()?;
        Ok(TestRequest::new(&measure.name, measure.started))
    }
}

impl SwitchOffTest {
    /// The day on which its last night ends.
    pub fn last_day(&self) -> Date {
        self.nights
            .last()
            .map_or(self.start, |pair| pair.off.max(pair.on).plus(1))
    }

    /// Adds it to a site's tests, in place of one that has not begun by `next_evening`. A test that
    /// has begun stays, whatever it shows.
    ///
    /// # Errors
    /// A message for the user if it starts too early or too late.
    pub fn schedule(
        self,
        tests: &mut Vec<SwitchOffTest>,
        next_evening: Date,
    ) -> Result<(), String> {
        if tests.contains(&self) {
            return Ok(());
        }
        let latest = next_evening.plus(TEST_LEAD_DAYS_MAX);
        if !(next_evening..=latest).contains(&self.start) {
            return Err(tr!(
                "a test's nights are drawn before they begin; choose a start from {0} to {1}",
                next_evening,
                latest
            ));
        }

        tests.retain(|test| {
            test.start < next_evening || !test.overlaps(&self) && !test.is_of(&self.equipment)
        });
        self.add_to(tests)
    }

    /// Adds it to a site's tests, which stay in order.
    ///
    /// # Errors
    /// A message for the user if it shares nights with another, which would count a saving twice.
    pub fn add_to(self, tests: &mut Vec<SwitchOffTest>) -> Result<(), String> {
        if let Some(other) = tests.iter().find(|test| test.overlaps(&self)) {
            return Err(tr!(
                "the test of {0} runs until {1}; start the next one on that day or later",
                other.equipment,
                other.last_day()
            ));
        }

        tests.push(self);
        tests.sort_by_key(|test| test.start);
        tests.drain(..tests.len().saturating_sub(TESTS_MAX));
        Ok(())
    }

    /// Checks that the site is closed on enough of its nights. `reported` is the schedule of the
    /// site's report, without which only stated hours are known.
    ///
    /// # Errors
    /// A message for the user if the test could not give a result.
    pub fn check_hours(
        &self,
        reported: Option<Schedule>,
        inputs: &Inputs,
        calendars: &[Calendar],
    ) -> Result<(), String> {
        let Some(schedule) = reported.or_else(|| Schedule::stated(inputs.opening_hours)) else {
            return Ok(());
        };

        // The evaluation itself decides, on days that lack no reading.
        let dates = (self.start.number()..=self.last_day().number()).map(Date::from_number);
        let mut days = Vec::from_iter(dates.map(|date| Day::new(date, vec![1.0; 24])));
        for day in &mut days {
            let kind = DayKind::among(day.date.first(0), 0, calendars);
            day.is_workday = matches!(kind, DayKind::Workday | DayKind::WorkedWeekend);
        }
        inputs.apply(&mut days);
        if self.estimate(&days, &schedule).is_some() {
            return Ok(());
        }

        // Each message is a fixed text, so that a client can translate a node's refusal.
        Err(if schedule.source == HoursSource::Stated {
            tr!(
                "this test cannot give a result, because your opening hours leave fewer than five \
                 pairs of nights with three closed hours; correct the hours if they are wrong, or \
                 record a measure instead"
            )
        } else {
            tr!(
                "this test cannot give a result, because your readings suggest fewer than five \
                 pairs of nights with three closed hours; state your opening hours if that is wrong"
            )
        })
    }

    fn overlaps(&self, other: &SwitchOffTest) -> bool {
        self.start < other.last_day() && other.start < self.last_day()
    }

    pub(crate) fn is_of(&self, name: &str) -> bool {
        self.equipment.to_lowercase() == name.to_lowercase()
    }

    /// Evaluates it on a site's chronological days. A schedule implies hourly values.
    pub fn result(&self, days: &[Day], schedule: Option<&Schedule>) -> TestResult {
        let has_ended = days.last().is_some_and(|day| day.date >= self.last_day());
        let estimate = schedule
            .filter(|_| has_ended)
            .and_then(|it| self.estimate(days, it));
        let status = match estimate {
            // Less than a kilowatt-hour is a rounding error.
            Some(it) if it.kwh_per_year > it.margin_kwh_per_year.max(1.0) => TestStatus::Proven,
            Some(_) => TestStatus::NotShown,
            None if has_ended => TestStatus::TooFewNights,
            None => TestStatus::Pending,
        };
        TestResult {
            test: self.clone(),
            status,
            estimate,
            counted_from: None,
            is_contradicted: false,
        }
    }

    /// Whether the four weeks from a date clearly lack half of a saving. They are compared with
    /// the weeks before and with the test's ordinary nights, because either can have other weather.
    pub(crate) fn is_contradicted(
        &self,
        kw: f64,
        from: Date,
        days: &[Day],
        schedule: &Schedule,
    ) -> bool {
        let loads = |first: Date, until: Date| {
            let evenings = (first.number()..until.number())
                .map(Date::from_number)
                .filter(|date| self.nights.iter().all(|pair| pair.off != *date));
            Vec::from_iter(evenings.filter_map(|date| night_load(days, schedule, date)))
        };
        let after = loads(from, from.plus(28));

        [
            loads(from.plus(-28), from),
            loads(self.start, self.last_day()),
        ]
        .iter()
        .all(|before| {
            let fall = mean(before.iter().copied()) - mean(after.iter().copied());
            let margin = T_VALUES[0] * standard_error(before).hypot(standard_error(&after));
            before.len().min(after.len()) >= PAIRS_MIN && fall + margin < kw / 2.0
        })
    }

    fn estimate(&self, days: &[Day], schedule: &Schedule) -> Option<TestEstimate> {
        let load = |evening| night_load(days, schedule, evening);
        let difference = |pair: &NightPair| Some(load(pair.on)? - load(pair.off)?);
        let differences = Vec::from_iter(self.nights.iter().filter_map(difference));
        let pairs = differences.len();
        let t_value = T_VALUES.get(pairs.checked_sub(PAIRS_MIN)?)?;

        let kw = mean(differences.iter().copied());
        let margin_kw = t_value * standard_error(&differences);

        let per_kw = schedule.annual_per_kw(days);
        Some(TestEstimate {
            pairs,
            kw,
            kwh_per_year: kw * per_kw.kwh,
            margin_kwh_per_year: margin_kw * per_kw.kwh,
            cny_per_year: kw * per_kw.cny,
            margin_cny_per_year: margin_kw * per_kw.cny,
        })
    }
}

fn standard_error(values: &[f64]) -> f64 {
    let middle = mean(values.iter().copied());
    rms(values.iter().map(|it| it - middle)) / (values.len() as f64 - 1.0).sqrt()
}

/// The mean kW in the closed hours of a measured night that borders on no holiday.
fn night_load(days: &[Day], schedule: &Schedule, evening: Date) -> Option<f64> {
    let [before, after] = between(days, evening, evening.plus(2)) else {
        return None;
    };
    let late = schedule.closed_loads(before, EVENING_HOUR..24);
    let loads = Vec::from_iter(late.chain(schedule.closed_loads(after, 0..MORNING_HOUR)));
    let is_ordinary = !before.is_holiday() && !after.is_holiday();
    (is_ordinary && loads.len() >= CLOSED_HOURS_MIN).then(|| mean(loads))
}

/// Why a site without recent 15-minute readings cannot start a test, in the current language.
pub fn missing_readings() -> String {
    tr!(
        "this test cannot give a result, because the point has no 15-minute readings from the last \
         two months; connect its meter to a gateway or import such readings first"
    )
}
