//! Lays out a study: two parts for the landlord, and then one page for each tenant.

mod assumptions;
mod charts;
mod details;
mod figures;
mod overview;
mod tenant_page;

use std::io;

use wattle_pages::assets::CHART_STYLE;
use wattle_words::document::Document;

use super::park::LANDLORD;
use super::results::Study;
pub(super) use tenant_page::tenant;

const STYLE: &str = include_str!("report/study.css");

/// Every page.
pub(super) fn whole(study: &Study) -> Document {
    let mut document = overview::overview(study);
    document.sheet(details::details(study));
    for party in LANDLORD + 1..study.parties.len() {
        document.sheet(tenant(study, party));
    }
    document
}

/// The first page and the gaps in the data, for a terminal.
pub(super) fn summary(study: &Study) -> Document {
    let mut document = overview::overview(study);
    assumptions::add_gaps(&mut document, study, None);
    document
}

/// A self-contained page, with the styles of the charts.
pub(super) fn html(document: &Document) -> io::Result<String> {
    let mut page = Vec::new();
    document.write_html(&mut page)?;
    let styles = format!("{}{STYLE}</style>", CHART_STYLE.text);
    Ok(String::from_utf8_lossy(&page).replacen("</style>", &styles, 1))
}
