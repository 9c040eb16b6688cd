//! The state of the node's clock, and an operator's confirmation of the time.

use super::Api;
use super::access::{AuthenticatedReader, active_role};
use super::failure::Failure;
use super::query::Parameters;
use crate::event_loop::{self, View};
use crate::panics::lock;
use axum::extract::{RawQuery, State};
use axum::http::StatusCode;
use wattle_client::api::TimeHold;
use wattle_formats::registration::Role;
use wattle_market::interval::DeliveryInterval;
use wattle_market::interval::Timestamp;
use wattle_replica::time::Hold;
use wattle_words::moment::time_text;

/// `POST /v1/time?time_ms=…`, signed by a registrar or treasurer.
pub(super) async fn confirm(
    State(api): State<Api>,
    AuthenticatedReader(key, _): AuthenticatedReader,
    RawQuery(query): RawQuery,
) -> Result<StatusCode, Failure> {
    let role = api.ask(move |view| active_role(view, &key)).await?;
    if !matches!(role, Some(Role::Registrar | Role::Treasurer)) {
        return Err(Failure::forbidden(
            "access denied; use a registrar or treasurer key",
        ));
    }
    let parameters = Parameters::parse(query.as_deref(), &["time_ms", "hold_month_close"])?;
    let time = Timestamp(parameters.required("time_ms")?);
    let hold_month_close = parameters.optional("hold_month_close")?.unwrap_or(false);
    if !lock(&api.clock).confirm(time) {
        let own = time_text(
            event_loop::now(&api.clock),
            api.genesis.body().utc_offset_minutes,
        );
        let detail = format!(
            "the clock of node {} shows {own}, more than 5 minutes from the confirmed time",
            api.node
        );
        return Err(Failure::new(StatusCode::CONFLICT, "time_differs", detail));
    }
    let confirmed = api.handle.confirm_time(hold_month_close).await;
    confirmed.map_err(|_| Failure::stopping())?;
    tracing::info!(%key, time_ms = time.0, hold_month_close, "time confirmed");
    Ok(StatusCode::NO_CONTENT)
}

/// The hold on ledger time. A node that is out of sync cannot tell.
pub(super) fn hold(view: &View) -> Option<Hold> {
    view.replica
        .hold(view.now)
        .filter(|_| view.replica.is_current())
}

pub(super) fn time_hold(view: &View) -> Option<TimeHold> {
    let until_ms = match hold(view)? {
        Hold::Gap => None,
        Hold::MonthClose { until } => Some(until),
    };
    Some(TimeHold { until_ms })
}

/// The step of the system clock that the node is ignoring.
pub(super) fn step_ms(api: &Api) -> Option<i64> {
    lock(&api.clock).step_ms()
}

/// Whether the system clock says that more than a gate's lead time has passed unnoticed.
pub(super) fn is_in_doubt(api: &Api) -> bool {
    step_ms(api).is_some_and(|step| step > DeliveryInterval::GATE_BEFORE_START_MS.cast_signed())
}
