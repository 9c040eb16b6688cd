//! A point's efficiency report, with a form for recording a measure.

use maud::{Markup, html};
use tr::tr;
use wattle_efficiency::chart::{Chart, Quantity};
use wattle_efficiency::limits::NAME_CHARS_MAX;
use wattle_efficiency::report::EfficiencyReport;
use wattle_formats::registration::ParticipantId;
use wattle_market::point::PointId;
use wattle_words::document::{Block, Document};
use wattle_words::shown;
use wattle_words::text::one_line;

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
    /// The analysis, including a previewed measure.
    pub report: EfficiencyReport,
    /// A measure that is not saved yet.
    pub preview: Option<Preview>,
}

/// The request that saves a measure.
#[derive(Debug)]
pub struct Preview {
    /// The measure, as `NAME=DATE`.
    pub measure: String,
    /// The path and query.
    pub target: String,
    /// The JSON body.
    pub body: String,
}

/// Renders the page.
pub fn efficiency(page: &EfficiencyPage) -> Content {
    let (document, base) = (
        page.report.document_with(draw),
        format!("/participants/{}", page.participant),
    );
    let body = html! {
        h1 { (document.title) }
        p {
            a href=(base) { bdi { (one_line(&page.name)) } }
            @for point in &page.points {
                @let name = tr!("Point {}", point.0);
                " · "
                @if *point == page.point { b { (name) } }
                @else { a href={ "?point=" (point.0) } { (name) } }
            }
        }
        @if let Some(preview) = &page.preview { (save(preview, page.point, &base)) }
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
        p.soft {
            (tr!("To add temperatures, production volumes or shutdown days, run:")) " "
            code { "wattle efficiency record --point " (page.point.0) " --conditions days.csv" }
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

fn save(preview: &Preview, point: PointId, base: &str) -> Markup {
    html! { section {
        h2 { (tr!("This measure is not saved yet")) }
        form data-post=(preview.target) data-body=(preview.body)
            data-then={ "?point=" (point.0) } {
            button { (tr!("Save measure")) } " " (crate::sign::status())
        }
        p {
            a href={ (base) "/devices" } { (tr!("Saving requires an authorized browser.")) } " "
            (tr!("You can also run:")) " "
            code {
                "wattle efficiency record --point " (point.0)
                " --measure " (shown::argument(&preview.measure))
            }
        }
    } }
}
