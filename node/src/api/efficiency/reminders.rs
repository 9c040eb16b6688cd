//! What a tenant's Home says about switch-off tests.

use std::time::Duration;

use tokio::time::{Instant, timeout_at};
use wattle_efficiency::limits::TEST_RESULT_DAYS_MAX;
use wattle_efficiency::switch_off::TestResult;
use wattle_formats::registration::{ParticipantId, Point};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_reports::alerts::Alert;
use wattle_words::date::Date;
use wattle_words::language::{Language, within};

use super::{analyze, inputs};
use crate::api::Api;
use crate::api::alerts::recipient;
use crate::api::failure::Failure;
use crate::api::profile::points_of;

/// How long Home waits for results, which may need a point's history. It then links to them.
const RESULTS_TIMEOUT: Duration = Duration::from_secs(3);

/// For each of a tenant's points, tonight's step and the result of a test that ended recently.
pub(in crate::api) async fn of_tenant(
    api: &Api,
    id: ParticipantId,
    language: Language,
) -> Result<Vec<Alert>, Failure> {
    let offset = api.genesis.body().utc_offset_minutes;
    let asked = api.ask(move |view| (view.now, recipient(view.ledger().state(), Some(id))));
    let (now, tenant) = asked.await?;
    let now = DeliveryInterval::containing(now);
    let today = Date::of(now.start(), offset);
    let hour = usize::from(LocalQuarter::of(now, offset).quarter_of_day / 4);
    let deadline = Instant::now() + RESULTS_TIMEOUT;

    let mut alerts = Vec::new();
    for point in points_of(api, id).await? {
        // A damaged file is logged, and must not take Home down.
        let tests = inputs::tests(api, point.id).unwrap_or_default();
        let alert = |start: Date, text| tenant.switch_off(point.id, start.first(offset), text);
        let running = tests.iter().find_map(|test| {
            let step = within(language, || test.step(today, hour))?;
            Some((test.start, step))
        });

        let recent = today.plus(-TEST_RESULT_DAYS_MAX)..=today;
        let ended = tests.iter().rfind(|test| {
            let is_running = running
                .as_ref()
                .is_some_and(|(start, _)| *start == test.start);
            !is_running && recent.contains(&test.last_day())
        });
        alerts.extend(running.map(|(start, step)| alert(start, step)));

        if let Some(test) = ended {
            let results = timeout_at(deadline, results(api, &point)).await;
            let results = results.ok().and_then(Result::ok).unwrap_or_default();
            let result = results.iter().find(|result| result.test == *test);
            let text = || result.map_or_else(|| test.ended_text(), TestResult::summary);
            alerts.push(alert(test.start, within(language, text)));
        }
    }
    Ok(alerts)
}

/// The same results that the point's report shows.
async fn results(api: &Api, point: &Point) -> Result<Vec<TestResult>, Failure> {
    let tests = inputs::tests(api, point.id)?;
    let report = analyze(api, point, inputs::of(api, point.id)?, tests).await?;
    Ok(report.evidence.tests)
}
