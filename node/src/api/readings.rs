//! What a meter has reported.

use super::Api;
use super::access::Reader;
use super::alerts::owner;
use super::extent::extent;
use super::failure::Failure;
use super::query::Parameters;
use crate::event_loop::View;
use axum::Json;
use axum::extract::{RawQuery, State};
use axum::response::{IntoResponse, Response};
use wattle_client::api::MeterReading;
use wattle_formats::limits::READING_AGE_INTERVALS_MAX;
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_market::interval::DeliveryInterval;
use wattle_office::records::registers_of;

/// `GET /v1/readings?meter=N`, with `&interval=N` for one reading or `&from=N&to=N` for a range.
/// The meter and administrative roles may use both. Its tenant may use only the first, because a
/// range could reach into an earlier tenancy. A meter reader may use both for the meters of its
/// round.
pub(super) async fn reading(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Response, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["meter", "interval", "from", "to"])?;
    let meter = MeterId(parameters.required("meter")?);
    let is_own_round =
        reader == Reader::Round && api.ask(move |view| is_in_round(view, meter)).await?;
    let reader = if is_own_round {
        Reader::Meter(meter)
    } else {
        reader
    };

    let from = parameters.optional("from")?.map(DeliveryInterval);
    let Some(from) = from else {
        let interval = DeliveryInterval(parameters.required("interval")?);
        let found = api.ask(move |view| {
            (
                reading_of(view, meter, interval),
                owner(view.ledger().state(), meter, interval),
            )
        });
        return answer(reader, meter, found.await?);
    };
    let to = DeliveryInterval(parameters.required("to")?);
    if to.0.saturating_sub(from.0) > READING_AGE_INTERVALS_MAX {
        let most = READING_AGE_INTERVALS_MAX + 1;
        let what = format!("the range exceeds {most} intervals; request a shorter range");
        return Err(Failure::malformed(what));
    }
    let found =
        api.ask(move |view| registers_of((view.ledger().state(), extent(view)), meter, (from, to)));
    answer(reader, meter, (found.await?, None))
}

/// Checks the reader's access, and returns the result as JSON.
fn answer<T: serde::Serialize>(
    reader: Reader,
    meter: MeterId,
    (found, holder): (Option<T>, Option<ParticipantId>),
) -> Result<Response, Failure> {
    match (reader, holder) {
        (Reader::Meter(own), _) if own == meter => {}
        (_, Some(holder)) => reader.check(holder)?,
        (_, None) => reader.check_office()?,
    }
    let unknown = || {
        Failure::not_found(format!(
            "meter {meter} was not found; check the ID in the registry"
        ))
    };
    Ok(Json(found.ok_or_else(unknown)?).into_response())
}

/// Whether a meter is read by hand, or is a main meter.
pub(super) fn is_in_round(view: &View, meter: MeterId) -> bool {
    let state = view.ledger().state();
    let setup = state
        .billing
        .setup(meter, DeliveryInterval::containing(view.now));
    setup.is_some_and(|it| it.periodic) || state.registry.boundary().iter().any(|it| it.id == meter)
}

fn reading_of(view: &View, meter: MeterId, interval: DeliveryInterval) -> Option<MeterReading> {
    let readings = &view.ledger().state().readings;
    readings.latest(meter).map(|_| MeterReading {
        meter,
        interval,
        register: readings.register(meter, interval),
        log: extent(view),
    })
}
