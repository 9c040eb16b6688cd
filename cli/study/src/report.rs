//! Lays out a study: the pages for the landlord, and then one page for each tenant.

mod assumptions;
mod charts;
mod connection;
mod decision;
mod details;
mod figures;
mod overview;
mod plan;
mod tenant_page;
mod zero_carbon;

use std::io;

use tr::tr;
use wattle_pages::assets::CHART_STYLE;
use wattle_words::document::Document;

use super::park::LANDLORD;
use super::results::Study;
pub use tenant_page::tenant;

const STYLE: &str = include_str!("report/study.css");

/// Every page.
pub fn full_report(study: &Study) -> Document {
    let mut document = findings(study);
    document.sheet(details::details(study));
    for party in LANDLORD + 1..study.parties.len() {
        document.sheet(tenant(study, party));
    }
    document
}

/// The answer to the study's question, and any gaps in the data.
pub fn answer(study: &Study) -> Document {
    let mut document = titled(study);
    match (&study.plan, &study.investment) {
        (Some(plan), _) => plan::add_answer(&mut document, study, plan),
        (_, Some(appraisal)) => decision::add_answer(&mut document, study, appraisal),
        (None, None) => {
            overview::add_answer(&mut document, study);
            zero_carbon::add_today(&mut document, study);
            document.notes(zero_carbon::unmetered_solar(study));
            document.notes([tr!(
                "For the cheapest plan to 90% clean energy, add --goal 90."
            )]);
        }
    }
    if study.transformer_kva.is_some() {
        overview::add_demand_billing(&mut document, study);
    }
    let mut gaps = super::notes::merged(&study.notes);
    gaps.extend(study.warnings.iter().map(|(_, text)| text.clone()));
    if !gaps.is_empty() {
        document.heading(tr!("Gaps in the data"));
        document.notes(gaps);
    }
    document
}

/// The findings and the gaps in the data, for a terminal.
pub fn summary(study: &Study) -> Document {
    let mut document = findings(study);
    assumptions::add_gaps(&mut document, study, None);
    document
}

/// A self-contained page, with the styles of the charts.
///
/// # Errors
/// If the document cannot be written.
pub fn html(document: &Document) -> io::Result<String> {
    let mut page = Vec::new();
    document.write_html(&mut page)?;
    let styles = format!("{}{STYLE}</style>", CHART_STYLE.text);
    Ok(String::from_utf8_lossy(&page).replacen("</style>", &styles, 1))
}

fn titled(study: &Study) -> Document {
    let mut document = Document::new(tr!("Feasibility study"));
    document.notes([tr!(
        "{0} · Tenants: {1} · Tariff: {2}",
        figures::period(study),
        study.tenants().len(),
        study.prices.tariff
    )]);
    document
}

/// The decision comes first, if there is one to make.
fn findings(study: &Study) -> Document {
    let mut document = titled(study);
    match (&study.plan, &study.investment) {
        (Some(plan), _) => {
            plan::add(&mut document, study, plan);
            document.notes(study.locality.warning());
        }
        (_, Some(appraisal)) => {
            decision::add(&mut document, study, appraisal);
            let mut next = Document::new(tr!("The way to zero carbon"));
            zero_carbon::add(&mut next, study);
            document.sheet(next);
        }
        (None, None) => {
            document.heading(tr!("The way to zero carbon"));
            zero_carbon::add(&mut document, study);
            assumptions::add_basis(&mut document, study);
        }
    }
    document.sheet(overview::overview(study));
    document
}
