//! A point's efficiency report, with forms for a test, a measure and opening hours.

use maud::{Html, html};
use tr::tr;
use wattle_efficiency::chart::{Chart, Quantity};
use wattle_efficiency::evidence::Evidence;
use wattle_efficiency::hours::OpeningHours;
use wattle_efficiency::limits::NAME_CHARS_MAX;
use wattle_efficiency::report::EfficiencyReport;
use wattle_formats::registration::ParticipantId;
use wattle_market::point::PointId;
use wattle_reports::labels::shown_name;
use wattle_words::date::Date;
use wattle_words::document::{Block, Document};

use crate::frame::Content;
use crate::plot::{Plot, Series, Slot, Unit};

/// The content of the page.
#[derive(Debug)]
pub struct EfficiencyPage {
    /// The tenant.
    pub participant: ParticipantId,
    /// The tenant's name.
    pub name: String,
    /// The point that is shown.
    pub point: PointId,
    /// All points of the tenant.
    pub points: Vec<PointId>,
    /// The analysis, including a previewed record.
    pub report: EfficiencyReport,
    /// A record that is not saved yet.
    pub preview: Option<Preview>,
}

/// The request that saves a test, a measure or opening hours.
#[derive(Debug)]
pub struct Preview {
    /// The measure, as `NAME=DATE`. It is empty if the request saves something else.
    pub measure: String,
    /// The opening hours, if the request saves them.
    pub opening_hours: Option<OpeningHours>,
    /// The path and query.
    pub target: String,
    /// The JSON body.
    pub body: String,
}

/// Renders the page with the holiday gap, the tests, and a form that starts one.
pub fn efficiency(page: &EfficiencyPage, evidence: &Evidence, next_evening: Date) -> Content {
    let title = tr!("Start a switch-off test");
    let offer = Block::Html(html! { p { a href="#test" { (title) } } });
    let earliest = evidence
        .tests
        .iter()
        .map(|it| it.test.last_day())
        .fold(next_evening, Date::max);
    let form = html! {
        h2 #test { (title) }
        form.ticket {
            input type="hidden" name="point" value=(page.point.0);
            label {
                (tr!("What you will switch off"))
                input name="equipment" required maxlength=(NAME_CHARS_MAX);
            }
            label {
                (tr!("First evening"))
                input type="date" name="date" required min=(next_evening) value=(earliest);
            }
            button { (tr!("Draw the nights")) }
        }
    };
    render(
        page,
        page.report.document(evidence, Some(offer), draw),
        form,
    )
}

fn render(page: &EfficiencyPage, document: Document, test_form: Html) -> Content {
    let base = format!("/participants/{}", page.participant);
    let hours = page.report.schedule.as_ref().map(|schedule| schedule.open);
    let body = html! {
        h1 { (document.title) }
        p {
            a href=(base) { bdi { (shown_name(&page.name)) } }
            @for point in page.points.iter().filter(|_| page.points.len() > 1) {
                @let name = tr!("Point {}", point.0);
                " · "
                @if *point == page.point { b { (name) } }
                @else { a href={ "?point=" (point.0) } { (name) } }
            }
        }
        @if let Some(preview) = &page.preview { (save(preview, page.point)) }
        section { (document.body()) }
        h2 { (tr!("Record a measure")) }
        form.ticket {
            input type="hidden" name="point" value=(page.point.0);
            label {
                (tr!("What you changed"))
                input name="name" required maxlength=(NAME_CHARS_MAX);
            }
            label { (tr!("Date")) input type="date" name="date" required; }
            button { (tr!("Preview savings")) }
        }
        (test_form)
        h2 { (tr!("State your opening hours")) }
        form.ticket {
            input type="hidden" name="point" value=(page.point.0);
            label {
                (tr!("Opening hours"))
                input name="hours" required value=[hours];
            }
            button { (tr!("Preview findings")) }
        }
        p.soft {
            (tr!("For example: Mon-Fri 08:00-18:00; Sat 08:00-12:00. Enter auto to infer them."))
        }
        p.soft {
            (tr!("To add temperatures, production volumes or shutdown days, see:")) " "
            code { "wattle help efficiency record" }
        }
    };
    Content {
        title: document.title,
        body,
    }
}

fn draw(document: &mut Document, chart: &Chart) {
    let (title, _, reference) = chart.titles();
    let (unit, factor) = match chart.quantity {
        Quantity::OffHoursPower => (Unit::Power, 1e3),
        Quantity::DailyConsumption | Quantity::DailyGeneration => (Unit::Energy, 1e3),
        Quantity::MonthlyCharge => (Unit::Money, 1e9),
    };
    let every = chart.labels.len().div_ceil(4);
    let slots = chart.labels.iter().enumerate().map(|(index, label)| Slot {
        title: label.clone(),
        tick: (index % every == 0).then(|| label.clone()),
        ..Slot::default()
    });
    let value = |value: &f64| Some((value * factor).round() as i64);
    let plot = Plot::new(title.clone(), unit, slots.collect())
        .with(Series::area(
            "grid",
            tr!("Actual"),
            chart.actual.iter().map(value),
        ))
        .with(Series::dashed(
            "use",
            reference,
            chart.reference.iter().map(value),
        ));
    if chart.labels.len() > 1 {
        document.push(Block::Html(html! { h3 { (title) } (plot.draw()) }));
    }
}

fn save(preview: &Preview, point: PointId) -> Html {
    let (title, button) = match preview.opening_hours {
        None if preview.measure.is_empty() => (tr!("This test is not saved yet"), tr!("Save test")),
        None => (tr!("This measure is not saved yet"), tr!("Save measure")),
        Some(_) => (
            tr!("These opening hours are not saved yet"),
            tr!("Save opening hours"),
        ),
    };
    html! { section {
        h2 { (title) }
        form data-post=(preview.target) data-body=(preview.body)
            data-then={ "?point=" (point.0) } {
            button { (button) } " " (crate::sign::status())
        }
    } }
}
