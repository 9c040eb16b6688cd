//! The last readings of a tenant whose meters are read by hand.

use wattle_formats::event::Reading;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_office::{Park, directory};
use wattle_pages::tenant::measured::HandReadings;
use wattle_reports::overview;
use wattle_reports::usage::{Period, Usage};
use wattle_state::State;
use wattle_words::language::within;

use super::account::Account;
use crate::api::failure::Failure;
use crate::api::pages::PageContext;

/// Returns `None` if the tenant has an interval meter, or if part of `usage` was measured.
pub(super) async fn load(
    account: &Account,
    usage: &Usage,
    asked: &PageContext,
) -> Result<Option<HandReadings>, Failure> {
    if usage.total.estimated < usage.total.intervals {
        return Ok(None);
    }
    let api = &account.source.api;
    let (first, last) = account.tenancy().into();
    let at = last.max(first);
    let points = Vec::from_iter(account.points().map(|it| it.point.id));
    let readings = api.ask(move |view| last_readings(view.ledger().state(), &points, at));
    let Some(readings) = readings.await? else {
        return Ok(None);
    };
    let park = Park {
        genesis: &api.genesis,
        registry: &account.registry,
        now: at,
    };
    let mut page = HandReadings::default();
    let described = readings
        .into_iter()
        .map(|(id, reading)| (directory::details(id, at, park), reading));
    page.meters = within(asked.language, || described.collect());
    page.months = overview::months(&account.customer, account.draft.as_ref(), account.today);
    page.utc_offset_minutes = park.offset();
    let issued = account.customer.invoices.invoices.iter();
    let mut issued = issued.filter_map(|it| Period::parse(&it.month.to_string(), park.offset()));
    if let Some(month) = issued.rfind(|it| it.first <= usage.period.last) {
        page.bill = account.bill(month).await?;
    }
    Ok(Some(page))
}

/// A former tenant gets the reading at the move-out, and never a successor's.
fn last_readings(
    state: &State,
    points: &[PointId],
    at: DeliveryInterval,
) -> Option<Vec<(MeterId, Reading)>> {
    let tenancy = state.registry.tenancy();
    let mut readings = Vec::new();
    let mut has_meter = false;
    for (&id, meter) in state.registry.meters().iter() {
        let is_own = |at| {
            let point = tenancy.point_of(meter, at);
            points.contains(&point) && !tenancy.has_ended(point, at)
        };
        if is_own(at) {
            state
                .billing
                .setup(id, at.max(meter.from))
                .filter(|it| it.periodic)?;
            let latest = state
                .readings
                .latest(id)
                .filter(|it| is_own(it.0) || is_own(it.0.next()));
            let latest = latest.or_else(|| Some((at, state.readings.register(id, at)?)));
            readings
                .extend(latest.map(|(interval, register)| (id, Reading { interval, register })));
            has_meter = true;
        }
    }
    has_meter.then_some(readings)
}
