//! The year's page. It loads no account, and reads only the history that its caches lack.

use axum::extract::{RawQuery, State};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_office::Fields;
use wattle_pages::frame::Part;
use wattle_pages::office::year::{self as view, Today};
use wattle_reports::account::fen;
use wattle_state::State as LedgerState;
use wattle_words::language::within;

use super::context::not_found;
use super::{Page, downloads};
use crate::api::access::Reader;
use crate::api::pages::{asked::PageContext, render_page};
use crate::api::registry::registry_of;
use crate::api::{Api, alerts, year};
use wattle_reports::park::Audience;

pub(super) async fn page(
    State(api): State<Api>,
    reader: Reader,
    asked: PageContext,
    RawQuery(query): RawQuery,
) -> Page {
    reader.check_office()?;
    let fields = Fields::decode(query.unwrap_or_default().as_bytes());
    let node = api.clone();
    let known = api.ask(move |view| {
        let state = view.ledger().state();
        let now = DeliveryInterval::containing(state.clock().time);
        let open = state.oldest_open_month();
        (registry_of(&node, view), debts(state), now, open)
    });
    let (registry, debts, now, open) = known.await?;

    let park = api.genesis.body();
    let year_of = |at| LocalMonth::of(at, park.utc_offset_minutes).0 / 12;
    let first = year_of(park.first_interval);
    let years = first..=year_of(now).max(first);
    // The year of the latest closed month has the latest margin.
    let usual = open.map_or(*years.end(), |it| (it.0 - 1) / 12).max(first);
    let wanted = fields.get("year").map_or(Some(usual), |it| it.parse().ok());
    let wanted = wanted.filter(|it| years.contains(it));

    let Some(year) = year::collect(
        &api,
        wanted.ok_or_else(not_found)?,
        &registry,
        Audience::Office,
        year::OWN_PAGE_WAIT,
    )
    .await?
    else {
        return Ok(render_page(&api, &asked, Part::Mine, view::pending));
    };
    if let Some(format) = fields.get("file") {
        let sheet = within(asked.language, || year.sheet());
        return downloads::attachment(&sheet, &format!("year-{}", year.year), format);
    }

    let today = Today {
        debts,
        offline_meters: alerts::offline_meters(&api).await?.len(),
    };
    Ok(render_page(&api, &asked, Part::Mine, || {
        view::page(&year, years, &today)
    }))
}

/// What each tenant with unpaid bills owes.
fn debts(state: &LedgerState) -> Vec<i128> {
    let landlord = state.months.terms().last().map(|it| it.1.residue_owner);
    let all = state.invoiced_debts().into_iter();
    all.filter(|(id, _)| Some(*id) != landlord)
        .map(|(_, debt)| fen(debt))
        .filter(|it| *it > 0)
        .collect()
}
