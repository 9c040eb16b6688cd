//! A tenant's Home page.

use axum::extract::{Path, Query, State};
use axum::response::{IntoResponse, Redirect, Response};
use wattle_client::api::MeasuredInterval;
use wattle_formats::registration::{MeterKind, Point};
use wattle_market::interval::DeliveryInterval;
use wattle_pages::frame::Part;
use wattle_pages::tenant::Links;
use wattle_pages::tenant::home::{Home, render};
use wattle_reports::contracts::stages;
use wattle_reports::overview::{Dues, MonthCost};
use wattle_reports::trading::has_counterparty;
use wattle_reports::usage::Span;
use wattle_state::State as LedgerState;

use super::account::Account;
use super::{Options, loading_page, participant, period};
use crate::api::Api;
use crate::api::access::Reader;
use crate::api::alerts::{credit_of, of_tenant};
use crate::api::disputes::with_answers_since;
use crate::api::failure::Failure;
use crate::api::pages::{PageContext, render_page};
use crate::api::profile::recorded;

/// With more points, the flow shows the last settled interval, which spares the event loop.
const LIVE_POINTS_MAX: usize = 20;

/// `GET /participants/{participant}`. With `?month=`, it redirects to that month's energy.
pub(in crate::api::pages) async fn page(
    State(api): State<Api>,
    reader: Reader,
    asked: PageContext,
    Path(id): Path<String>,
    Query(options): Query<Options>,
) -> Result<Response, Failure> {
    let (id, _) = participant(&api, reader, &id).await?;
    if let Some(month) = options.month.filter(|text| !text.is_empty()) {
        let month = period(&api, &month)?;
        let target = match options.bill {
            Some(_) => format!("{}?format=print", Links(id).bill(month.month())),
            None => Links(id).energy(month),
        };
        return Ok(Redirect::to(&target).into_response());
    }
    let (account, credit, alerts) = tokio::try_join!(
        Account::load(&api, id, None),
        credit_of(&api, id),
        of_tenant(&api, id, asked.language)
    )?;
    let day = account.usage(account.latest(Span::Day)).await?;
    let Some((day, month)) = day.zip(account.usage(account.latest(Span::Month)).await?) else {
        return Ok(loading_page(&api, &asked));
    };
    let bill = account.bill(month.period).await?;
    let active = account
        .points()
        .filter(|it| it.until.is_none_or(|end| end > account.settled.next()));
    let active: Vec<_> = active.collect();
    let points: Vec<Point> = active.iter().map(|it| it.point.clone()).collect();
    let meters = api.ask(move |view| {
        let state = view.ledger().state();
        let contracts = Vec::from_iter(state.billing.contracts().cloned());
        (
            meter_kinds(state, &points),
            measured(state, &points),
            contracts,
            view.now,
        )
    });
    let (kinds, measured, contracts, now) = meters.await?;
    let contracts = stages(
        &contracts,
        id,
        DeliveryInterval::containing(now),
        &account.registry,
        api.genesis.body().utc_offset_minutes,
    );
    let today = account
        .source
        .period(Span::Day, DeliveryInterval::containing(now));
    let schedule = account.registry.price_schedule(&api.genesis);
    let price = |at| {
        let tariff = account.registry.lease(&active.first()?.point, at).tariff;
        schedule.retail(tariff, at)
    };
    let prices = Vec::from_iter(
        (today.first.0..=today.last.0)
            .map(DeliveryInterval)
            .map(price),
    );
    let dated = account.provisional_remarks(month.period);
    let readings = super::measured::load(&account, &month, &asked).await?;
    // An answer stays until two more bills are issued, which takes at least a month.
    let since = account
        .customer
        .invoices
        .invoices
        .iter()
        .nth_back(1)
        .map_or(0, |it| it.leaf);
    let mut answered = with_answers_since(&api, Some(id), since).await?;
    answered.retain(|it| !it.answers.is_empty());
    let page = Home {
        summary: account.summary().await?,
        dues: Dues::of(&account.customer, account.today),
        credit,
        is_pending: account.is_pending,
        stage: account.stage(month.period),
        alerts,
        cost: bill.as_ref().map_or_else(
            || MonthCost::accrued(&month, &account.registry),
            MonthCost::billed,
        ),
        has_bill: bill.is_some(),
        day,
        month,
        measured,
        has_solar: kinds.contains(&MeterKind::Generation),
        has_battery: kinds.contains(&MeterKind::Discharge),
        readings: readings.as_ref(),
        answered: &answered,
        contracts: &contracts,
        traders: Vec::from_iter(
            active
                .iter()
                .copied()
                .filter(|point| {
                    readings.is_none()
                        && has_counterparty(point, account.settled, &account.registry)
                })
                .cloned(),
        ),
        payment_options: account.registry.payment_options(),
        prices: &prices,
        customer: account.customer,
    };
    Ok(render_page(&api, &asked, Part::Mine, || {
        dated(render(&page))
    }))
}

fn meter_kinds(state: &LedgerState, points: &[Point]) -> Vec<MeterKind> {
    let meters = state.registry.meters().iter().filter(|(_, meter)| {
        let point = state
            .registry
            .tenancy()
            .point_of(meter, state.clock().next_gate);
        points.iter().any(|own| own.id == point)
    });
    meters.map(|(_, meter)| meter.kind).collect()
}

/// The latest unsettled interval that the meters of all points have reported.
fn measured(state: &LedgerState, points: &[Point]) -> Option<MeasuredInterval> {
    let last = state.clock().next_gate;
    let range = (state.clock().next_settlement.max(last.minus(8)), last);
    let reported = points
        .iter()
        .take(LIVE_POINTS_MAX)
        .flat_map(|it| recorded(state, it, range));
    let mut reported: Vec<_> = reported.map(|(energy, _)| energy).collect();
    reported.sort_by_key(|it| it.interval);
    let mut intervals = reported.chunk_by(|left, right| left.interval == right.interval);
    let latest = intervals.rfind(|interval| interval.len() == points.len())?;
    latest.iter().copied().reduce(|mut sum, point| {
        sum.load.0 += point.load.0;
        sum.generation.0 += point.generation.0;
        sum.stored.0 += point.stored.0;
        sum
    })
}
