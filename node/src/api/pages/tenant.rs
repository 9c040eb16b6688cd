//! A participant's own pages: months, days and quarters of an hour.

use super::super::Api;
use super::super::access::Reader;
use super::super::days::days_of;
use super::super::draft::position_of;
use super::super::failure::Failure;
use super::super::market::read;
use super::super::months::invoices_of;
use super::super::private::{balance_of, orders_of, trades_of};
use super::super::registry::{point_of, registry_of};
use super::super::statement::statement_of;
use super::saved::saved;
use super::{Asked, framed};
use crate::event_loop::View;
use axum::extract::{Path, Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use wattle_client::api::{RegisteredPoint, SettledLine};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::Price;
use wattle_pages::day::{self, DayPage};
use wattle_pages::explained::{self, Explained, Point, Registers};
use wattle_pages::frame::Part;
use wattle_pages::month::{self, Ahead, Month};
use wattle_pages::notice;
use wattle_reports::account::Customer;
use wattle_reports::invoice::Bill;
use wattle_reports::payment::Date;
use wattle_words::moment;

/// Points whose quarter of an hour is taken apart on one page.
const POINTS_MAX: usize = 20;

/// `GET /mine`: a tenant's own page, or everybody's for offices.
pub(super) async fn mine(
    State(api): State<Api>,
    reader: Reader,
    asked: Asked,
) -> Result<Response, Failure> {
    match reader {
        Reader::Tenant(own) => {
            let to = [(header::LOCATION, format!("/participants/{own}"))];
            Ok((StatusCode::SEE_OTHER, to).into_response())
        }
        Reader::Office => {
            let all = api.ask(|view| {
                let all = view.ledger().state().registry.participants().iter();
                let all = all.map(|(id, row)| (id.0, row.name.clone()));
                all.collect::<Vec<_>>()
            });
            let all = all.await?;
            let content = || notice::participants(&all);
            Ok(framed(&api, &asked, Part::Mine, content))
        }
        Reader::Meter(_) => Err(Failure::forbidden(
            "a meter key cannot access account pages",
        )),
    }
}

/// A participant that the reader may see, by the id in the path.
pub(super) async fn participant(
    api: &Api,
    reader: Reader,
    id: &str,
) -> Result<(ParticipantId, String), Failure> {
    let id = id.parse().map(ParticipantId);
    let id = id.map_err(|_| Failure::not_found("the participant ID must be a number"))?;
    reader.check(id)?;
    let name = api.ask(move |view| {
        let participants = view.ledger().state().registry.participants();
        participants.get(&id).map(|row| row.name.clone())
    });
    let name = name.await?;
    name.map(|name| (id, name))
        .ok_or_else(|| Failure::not_found(format!("participant {id} was not found")))
}

/// The points that a participant has, or will have.
pub(super) fn points(view: &View, of: ParticipantId) -> Vec<RegisteredPoint> {
    let state = view.ledger().state();
    let next = state.clock().next_gate;
    let own = state.registry.points().iter().map(|(_, point)| point);
    let own = own.filter(|point| point.participant == of);
    let own = own.map(|point| point_of(state, point));
    own.filter(|point| point.until.is_none_or(|until| until > next))
        .collect()
}

#[derive(Debug, Deserialize)]
pub(super) struct Which {
    month: Option<String>,
    bill: Option<String>,
}

/// `GET /participants/{participant}?month=2026-07`.
pub(super) async fn month(
    State(api): State<Api>,
    reader: Reader,
    asked: Asked,
    Path(id): Path<String>,
    Query(which): Query<Which>,
) -> Result<Response, Failure> {
    let (participant, name) = participant(&api, reader, &id).await?;
    let offset = api.genesis.body().utc_offset_minutes;
    let next = api.live.look(&api).await?.park.status.next_open();
    let chosen = match which.month.filter(|text| !text.is_empty()) {
        Some(text) => text.parse().map_err(|_| {
            Failure::malformed(format!(
                "invalid month {text:?}; use YYYY-MM, such as 2026-07"
            ))
        })?,
        None => LocalMonth::of(next.minus(1), offset),
    };
    let range = moment::of_month(chosen, offset);
    let range = range.ok_or_else(|| Failure::not_found("invalid month"))?;
    let all = invoices_of(&api, participant).await?;
    let invoice = all.invoices.iter().find(|one| one.month == chosen).cloned();
    if let Some(invoice) = invoice.clone().filter(|_| which.bill.is_some()) {
        let mut lines = Vec::new();
        // One day at a time, like the CLI, to stay within the limit of a statement.
        for first in (range.0.0..=range.1.0).step_by(96).map(DeliveryInterval) {
            lines.extend(
                statement_of(&api, participant, (first, first.plus(95)))
                    .await?
                    .lines,
            );
        }
        let node = api.clone();
        let registry = api.ask(move |view| registry_of(&node, view)).await?;
        let offset = api.genesis.body().utc_offset_minutes;
        let customer = Customer::new(all, &registry, (Date::of(next.start(), offset), offset));
        let bill = Bill::new(
            (api.genesis.body(), &registry),
            &customer,
            (invoice, None),
            Some(lines),
        );
        let bill = bill
            .ok_or_else(|| Failure::not_found("the bill's line items do not sum to its total"))?;
        return Ok(framed(&api, &asked, Part::Mine, || month::bill(&bill)));
    }
    let days = days_of(&api, participant, range).await?.days;
    let (points, ahead) = ahead(&api, participant, next).await?;
    let page = Month {
        participant,
        name,
        month: chosen,
        invoice,
        saved: saved(&api, &days, range.0).await?,
        days,
        position: position_of(&api, participant).await?,
        balance: balance_of(&api, participant).await?,
        points,
        orders: orders_of(&api, participant).await?.orders,
        ahead,
        utc_offset_minutes: offset,
    };
    Ok(framed(&api, &asked, Part::Mine, || month::month(&page)))
}

/// A participant's points, and the prices of the day that begins with an interval.
pub(super) async fn ahead(
    api: &Api,
    participant: ParticipantId,
    first: DeliveryInterval,
) -> Result<(Vec<RegisteredPoint>, Ahead), Failure> {
    let before = first.minus(DeliveryInterval::PER_DAY);
    let asked = api.ask(move |view| {
        let points = points(view, participant);
        let registry = &view.ledger().state().registry;
        let tariff = points.first().map(|known| known.point.tariff);
        let price = |later| registry.retail_at(tariff?, first.plus(later));
        let grid: Vec<Option<Price>> = (0..DeliveryInterval::PER_DAY).map(price).collect();
        (points, grid, view.index.cleared(before, first.minus(1)))
    });
    let (points, grid, cleared) = asked.await?;
    let mut market = vec![None; grid.len()];
    for one in read(cleared.intervals())? {
        let place = usize::try_from(one.interval.0.saturating_sub(before.0));
        if let Some(price) = place.ok().and_then(|place| market.get_mut(place)) {
            *price = one.price.or(one.pool_price);
        }
    }
    let ahead = Ahead {
        first,
        grid,
        before: market,
    };
    Ok((points, ahead))
}

/// `GET /participants/{participant}/days/2026-07-08`.
pub(super) async fn day(
    State(api): State<Api>,
    reader: Reader,
    asked: Asked,
    Path((id, date)): Path<(String, String)>,
) -> Result<Response, Failure> {
    let (participant, name) = participant(&api, reader, &id).await?;
    let offset = api.genesis.body().utc_offset_minutes;
    let first = moment::first_of_day(&date, offset);
    let first = first.ok_or_else(|| Failure::not_found(format!("invalid date {date:?}")))?;
    let range = (first, first.plus(DeliveryInterval::PER_DAY - 1));
    let statement = statement_of(&api, participant, range).await?;
    let page = DayPage {
        name: &name,
        first,
        statement: &statement,
        utc_offset_minutes: offset,
    };
    Ok(framed(&api, &asked, Part::Mine, || day::day(&page)))
}

/// `GET /participants/{participant}/intervals/{interval}`.
pub(super) async fn interval(
    State(api): State<Api>,
    reader: Reader,
    asked: Asked,
    Path((id, interval)): Path<(String, u64)>,
) -> Result<Response, Failure> {
    let (participant, _) = participant(&api, reader, &id).await?;
    let interval = DeliveryInterval(interval);
    let range = (interval, interval);
    let lines = statement_of(&api, participant, range).await?.lines;
    let trades = trades_of(&api, participant, range).await?.trades;
    let lines = lines.into_iter().take(POINTS_MAX);
    let points = api.ask(move |view| {
        let read = lines.map(|line| (registers(view, &line), line));
        read.collect::<Vec<_>>()
    });
    let points = points.await?.into_iter().map(|(meters, line)| Point {
        trades: trades
            .iter()
            .filter(|trade| trade.point == line.point)
            .cloned()
            .collect(),
        line,
        meters,
    });
    let page = Explained {
        participant,
        interval,
        points: points.collect(),
        utc_offset_minutes: api.genesis.body().utc_offset_minutes,
    };
    let content = || explained::explained(&page);
    Ok(framed(&api, &asked, Part::Mine, content))
}

fn registers(view: &View, line: &SettledLine) -> Vec<Registers> {
    let state = view.ledger().state();
    let (_, meters) = state.metered(line.point, line.interval);
    let substituted = line.last().map(|run| run.substituted.clone());
    let substituted = substituted.unwrap_or_default();
    let read = meters.into_iter().map(|meter| Registers {
        meter: meter.id,
        kind: meter.kind,
        begin: state.readings.register(meter.id, line.interval.minus(1)),
        end: state.readings.register(meter.id, line.interval),
        energy: state.readings.actual(meter.id, line.interval),
        is_estimate: substituted.contains(&meter.kind),
    });
    read.collect()
}
