//! A report together with what a site's holiday suggests and its tests prove.

use serde::{Deserialize, Serialize};

use crate::day::{Day, latest_year};
use crate::holiday::HolidayGap;
use crate::hours::Schedule;
use crate::inputs::{Inputs, Measure};
use crate::report::{EfficiencyProgress, EfficiencyReport, Site};
use crate::switch_off::{SwitchOffTest, TestResult, TestStatus};

/// What is known about equipment that could be switched off.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Evidence {
    /// Null without stated opening hours, a break of four days, or a clear gap.
    pub holiday_gap: Option<HolidayGap>,
    /// All switch-off tests in chronological order, including those that showed nothing.
    pub tests: Vec<TestResult>,
}

/// Findings, alerts, tests and verified savings. Amounts are estimates in kWh and CNY.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SiteReport {
    /// Its verified savings include those that tests have proven.
    #[serde(flatten)]
    pub report: EfficiencyReport,
    /// The holiday gap and the tests.
    #[serde(flatten)]
    pub evidence: Evidence,
}

impl SiteReport {
    /// Analyzes a site. `inputs` must come from [`Inputs::with`], and `tests` must be in order.
    pub fn new(mut site: Site, inputs: &Inputs, tests: &[SwitchOffTest]) -> SiteReport {
        site.prepare(inputs);
        let mut report = EfficiencyReport::of_prepared(&site, inputs);
        let schedule = report.schedule.as_ref();
        let year = latest_year(&site.days);

        let mut tests = Vec::from_iter(tests.iter().map(|test| test.result(&site.days, schedule)));
        if let Some(schedule) = schedule {
            mark_permanent(&mut tests, &inputs.measures, &site.days, schedule);
            count_proven(&mut report.progress, &tests, year, schedule);
        }

        let holiday_gap = schedule.and_then(|it| HolidayGap::of(year, it));
        SiteReport {
            report,
            evidence: Evidence { holiday_gap, tests },
        }
    }
}

/// Only the latest result of a measure's equipment counts.
fn mark_permanent(
    results: &mut [TestResult],
    measures: &[Measure],
    days: &[Day],
    schedule: &Schedule,
) {
    for measure in measures {
        let latest = results
            .iter_mut()
            .rfind(|it| it.test.is_of(&measure.name) && it.estimate.is_some());
        if let Some(result) = latest.filter(|it| it.status == TestStatus::Proven)
            && let Some(estimate) = result.estimate
        {
            let from = measure.effective.max(result.test.last_day());
            result.is_contradicted = result
                .test
                .is_contradicted(estimate.kw, from, days, schedule);
            result.counted_from = (!result.is_contradicted).then_some(from);
        }
    }
}

/// The whole meter's verified saving already contains the tested measures, so the larger counts.
fn count_proven(
    progress: &mut EfficiencyProgress,
    results: &[TestResult],
    year: &[Day],
    schedule: &Schedule,
) {
    let mut kwh = 0.0;
    let mut cny = 0.0;
    for (from, estimate) in results
        .iter()
        .filter_map(|it| it.counted_from.zip(it.estimate))
    {
        let per_kw = schedule.per_kw(&year[year.partition_point(|day| day.date < from)..]);
        kwh += estimate.kw * per_kw.kwh;
        cny += estimate.kw * per_kw.cny;
    }

    if kwh > progress.verified_kwh {
        progress.verified_kwh = kwh;
        progress.verified_cny = cny;
    }
}
