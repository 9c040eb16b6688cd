//! A tenant's efficiency page.

use super::super::Api;
use super::super::access::Reader;
use super::super::efficiency::{analyze, inputs};
use super::super::failure::Failure;
use super::super::profile::points_of;
use super::tenant::participant;
use super::{PageContext, render_page};
use axum::extract::{Path, Query, State};
use axum::response::Response;
use serde::Deserialize;
use wattle_client::Client;
use wattle_efficiency::inputs::Inputs;
use wattle_efficiency::switch_off::TestRequest;
use wattle_pages::efficiency::{EfficiencyPage, Preview, efficiency};
use wattle_pages::frame::Part;
use wattle_words::language::within;

#[derive(Debug, Deserialize)]
pub(super) struct Form {
    point: Option<u32>,
    name: Option<String>,
    date: Option<String>,
    hours: Option<String>,
    equipment: Option<String>,
}

impl Form {
    /// The typed measure, if any, and the update that the submitted form asks for.
    fn record(&self) -> Result<Option<(String, Inputs)>, String> {
        let mut update = Inputs::default();
        let measure = match (&self.name, &self.date, &self.hours) {
            (Some(name), Some(date), _) => {
                let measure = format!("{name}={date}");
                update.measures.push(measure.parse()?);
                measure
            }
            (_, _, Some(hours)) => {
                update.opening_hours = Some(hours.parse()?);
                String::new()
            }
            _ => return Ok(None),
        };
        Ok(Some((measure, update)))
    }
}

/// `GET /participants/{participant}/efficiency`. A session can only read, so a record in the query
/// is a preview until the browser's key signs it.
pub(super) async fn page(
    State(api): State<Api>,
    reader: Reader,
    asked: PageContext,
    Path(id): Path<String>,
    Query(form): Query<Form>,
) -> Result<Response, Failure> {
    let (participant, name) = participant(&api, reader, &id).await?;
    let points = points_of(&api, participant).await?;
    let point = points
        .iter()
        .find(|point| form.point.is_none_or(|id| id == point.id.0));
    let point = point.ok_or_else(|| Failure::not_found("the metering point was not found"))?;
    let mut inputs = inputs::of(&api, point.id)?;
    let mut preview = None;
    let record = within(asked.language, || form.record()).map_err(Failure::malformed)?;
    if let Some((measure, update)) = record {
        let opening_hours = update.opening_hours;
        let body = serde_json::json!(update).to_string();
        inputs = within(asked.language, || inputs.with(update)).map_err(Failure::malformed)?;
        let target = Client::efficiency_target(Some((participant, point.id)), body.as_bytes());
        preview = Some(Preview {
            measure,
            opening_hours,
            target,
            body,
        });
    }
    let planner = inputs::TestPlanner::of(&api, point.id).await?;
    let mut tests = inputs::tests(&api, point.id)?;
    if let Some((equipment, date)) = form.equipment.as_ref().zip(form.date.as_ref()) {
        let start = within(asked.language, || date.parse()).map_err(Failure::malformed)?;
        let request = TestRequest::new(equipment, start);
        let conditions = planner.conditions(&api, point).await?;
        tests = within(asked.language, || planner.add(&request, conditions, tests))
            .map_err(Failure::malformed)?;
        let body = serde_json::json!(request).to_string();
        let target = Client::efficiency_test_target((participant, point.id), body.as_bytes());
        preview = Some(Preview {
            measure: String::new(),
            opening_hours: None,
            target,
            body,
        });
    }

    let analysis = analyze(&api, point, inputs, tests).await?;
    let page = EfficiencyPage {
        participant,
        name,
        point: point.id,
        points: points.iter().map(|point| point.id).collect(),
        report: analysis.report,
        preview,
    };
    Ok(render_page(&api, &asked, Part::Mine, || {
        efficiency(&page, &analysis.evidence, planner.next_evening)
    }))
}
