//! A tenant's Energy page, and the page of one interval.

use axum::extract::{Path, Query, State};
use axum::response::Response;
use wattle_client::api::SettledLine;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_pages::explained::{Billing, Explained, Point, Registers, explained};
use wattle_pages::frame::Part;
use wattle_pages::tenant::energy::{Energy, energy};
use wattle_pages::tenant::{Links, Stage};
use wattle_reports::usage::{Period, Span};
use wattle_state::State as LedgerState;
use wattle_words::moment;

use super::account::Account;
use super::{Options, csv, loading_page, participant, period};
use crate::api::Api;
use crate::api::access::Reader;
use crate::api::failure::Failure;
use crate::api::pages::{PageContext, render_page};
use crate::api::private::trades_of;

/// `GET /participants/{participant}/energy?period=2027-01`, optionally with `format=csv`.
pub(in crate::api::pages) async fn page(
    State(api): State<Api>,
    reader: Reader,
    asked: PageContext,
    Path(id): Path<String>,
    Query(options): Query<Options>,
) -> Result<Response, Failure> {
    let (id, name) = participant(&api, reader, &id).await?;
    let chosen = options.period.map(|text| period(&api, &text)).transpose()?;
    let account = Account::load(&api, id, chosen).await?;
    let period = chosen.unwrap_or_else(|| account.latest(Span::Month));
    let usage = if account.is_pending {
        None
    } else {
        account.usage(period).await?
    };
    let Some(usage) = usage else {
        return Ok(loading_page(&api, &asked));
    };
    if options.format.as_deref() == Some("csv") {
        return csv(&asked, &format!("energy-{id}-{period}"), |file| {
            usage.write_csv(file)
        });
    }
    // The office still sees the estimate, with which it explains a bill's split between prices.
    if matches!(reader, Reader::Tenant(_))
        && let Some(readings) = super::measured::load(&account, &usage, &asked).await?
    {
        return Ok(render_page(&api, &asked, Part::Mine, || {
            readings.page(&name, Links(id))
        }));
    }
    let factor = api.ask(move |view| {
        view.ledger()
            .state()
            .registry
            .factor_at(period.first)
            .milligrams_per_kwh
    });
    let stage = account.stage(period);
    let spot = account.registry.spot.as_ref();
    let invoice = account
        .invoices()
        .into_iter()
        .find(|it| it.month == period.month());
    let page = Energy {
        available: account.tenancy().into(),
        stage,
        is_price_estimated: stage != Stage::Final
            && spot.is_some_and(|it| it.at(period.last).is_some()),
        invoice: invoice.filter(|_| period.span == Span::Month),
        milligrams_per_kwh: factor.await?,
        ..Energy::new(Links(id), &name, usage)
    };
    Ok(render_page(&api, &asked, Part::Mine, || {
        account.provisional_remarks(period)(energy(&page))
    }))
}

/// `GET /participants/{participant}/days/2027-01-15`.
pub(in crate::api::pages) async fn day(
    State(api): State<Api>,
    reader: Reader,
    asked: PageContext,
    Path((id, date)): Path<(String, String)>,
) -> Result<Response, Failure> {
    period(&api, &date).map_err(|_| Failure::not_found(format!("invalid date {date:?}")))?;
    let options = Options {
        period: Some(date),
        ..Options::default()
    };
    page(State(api), reader, asked, Path(id), Query(options)).await
}

/// `GET /participants/{participant}/intervals/{interval}`.
pub(in crate::api::pages) async fn interval(
    State(api): State<Api>,
    reader: Reader,
    asked: PageContext,
    Path((id, interval)): Path<(String, u64)>,
) -> Result<Response, Failure> {
    let (id, _) = participant(&api, reader, &id).await?;
    let interval = DeliveryInterval(interval);
    let offset = api.genesis.body().utc_offset_minutes;
    let day = Period::parse(&moment::day_and_time(interval, offset).0, offset);
    let day = day.ok_or_else(|| Failure::not_found("invalid interval"))?;
    let account = Account::load(&api, id, Some(day)).await?;
    let mut billing = Billing {
        stage: account.stage(day),
        ..Billing::default()
    };
    if account.is_itemized(interval) {
        billing.bill = account.bill(day.within(Span::Month)).await?;
    }
    let trades = trades_of(&api, id, IntervalRange::new(interval, interval))
        .await?
        .trades;
    let mut page = Explained {
        participant: id,
        interval,
        points: Vec::new(),
        utc_offset_minutes: offset,
    };
    for settled in account
        .source
        .settled(IntervalRange::new(interval, interval))
        .await?
    {
        let line = settled.line;
        billing.deliveries.insert(line.point, settled.deliveries);
        let trades = trades
            .iter()
            .filter(|it| it.point == line.point)
            .cloned()
            .collect();
        let read = api.ask(move |view| {
            let meters = registers(view.ledger().state(), &line, &mut billing);
            page.points.push(Point {
                line,
                trades,
                meters,
            });
            (page, billing)
        });
        (page, billing) = read.await?;
    }
    Ok(render_page(&api, &asked, Part::Mine, || {
        explained(&page, &billing)
    }))
}

/// The readings of the meters that belonged to a point, never those of another tenancy.
fn registers(state: &LedgerState, line: &SettledLine, billing: &mut Billing) -> Vec<Registers> {
    let at = line.interval;
    let meters = state.registry.meters();
    let tenancy = state.registry.tenancy();
    let own = meters.iter().filter(|(_, meter)| {
        meter.from <= at
            && tenancy.point_of(meter, at) == line.point
            && !tenancy.has_ended(line.point, at)
    });
    let read = own.map(|(&id, meter)| {
        let setup = |id| state.billing.setup(id, at);
        let is_parent = meters
            .iter()
            .any(|(other, _)| setup(*other).is_some_and(|it| it.parent == Some(id)));
        let ratio = state.readings.breaks().of(id).at(at).ratio;
        billing.meters.insert(
            id,
            (setup(id).and_then(|it| it.asset.clone()), ratio, is_parent),
        );
        Registers {
            meter: id,
            kind: meter.kind,
            begin: state.readings.register(id, at.minus(1)),
            end: state.readings.register(id, at),
            energy: state.measured(id, at),
            is_estimate: line
                .last()
                .is_some_and(|run| run.substituted.contains(&meter.kind)),
        }
    });
    read.collect()
}
