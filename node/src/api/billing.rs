//! Month-end status, solar contracts and the history of corrections.

use axum::Json;
use axum::extract::{RawQuery, State};

use wattle_client::api::{BillingStatus, Corrections};
use wattle_formats::derived::BillingFact;
use wattle_formats::derived::Fact;
use wattle_formats::registration::ParticipantId;
use wattle_office::records::status_of;

use super::Api;
use super::access::Reader;
use super::books::{first_entries, fold_monthly_facts};
use super::extent::extent;
use super::failure::Failure;
use super::query::Parameters;

/// Whose data a request is limited to. Only administrative roles get everyone's.
pub(super) fn scope(
    parameters: &Parameters,
    reader: Reader,
) -> Result<Option<ParticipantId>, Failure> {
    match (
        parameters.optional("participant")?.map(ParticipantId),
        reader,
    ) {
        (Some(id), _) | (None, Reader::Tenant(id)) => reader.check(id).map(|()| Some(id)),
        (None, _) => reader.check_office().map(|()| None),
    }
}

/// `GET /v1/billing`.
pub(super) async fn status(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<BillingStatus>, Failure> {
    let only = scope(
        &Parameters::parse(query.as_deref(), &["participant"])?,
        reader,
    )?;
    let status = api.ask(move |view| status_of(view.ledger().state(), only, extent(view)));
    Ok(Json(status.await?))
}

/// `GET /v1/corrections`.
pub(super) async fn corrections(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Corrections>, Failure> {
    let only = scope(
        &Parameters::parse(query.as_deref(), &["participant"])?,
        reader,
    )?;
    let log = api.ask(extent).await?;
    let all = fold_monthly_facts(&api, only, |all: &mut Corrections, _, fact| match fact {
        Fact::MeteringCorrected(correction) => all.metering.push(correction),
        Fact::Billing(BillingFact::Backdated(change)) => all.backdated.push(change),
        Fact::Billing(BillingFact::NoteIssued(note)) => all.notes.push(*note),
        Fact::Billing(BillingFact::Disputed(dispute)) => all.disputes.push(dispute),
        _ => {}
    });
    let mut all = all.await?;

    let first = first_entries(&api).await?;
    all.metering.retain(|it| !first.contains(&it.event));
    all.backdated.retain(|it| !first.contains(&it.event));
    Ok(Json(Corrections { log, ..all }))
}
