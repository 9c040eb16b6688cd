//! Month-end status, solar contracts and the history of corrections.

use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_checks::draft::unclosed_months;
use wattle_client::api::{BillingStatus, Corrections, PendingNote};
use wattle_formats::derived::BillingFact;
use wattle_formats::derived::Fact;
use wattle_formats::registration::ParticipantId;
use wattle_market::point::PointId;

use super::Api;
use super::access::Reader;
use super::books::fold_monthly_facts;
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
    let status = api.ask(move |view| {
        let state = view.ledger().state();
        let is_visible = |id| only.is_none_or(|only| only == id);
        let is_party = |point: &PointId| {
            state
                .registry
                .points()
                .get(point)
                .is_some_and(|row| is_visible(row.participant))
        };
        let contracts = state.billing.contracts().filter(|contract| {
            is_party(&contract.offer.plant)
                || contract
                    .offer
                    .buyers
                    .iter()
                    .any(|(point, _)| is_party(point))
                || state
                    .awaited_by_revision(contract.id)
                    .is_some_and(|(buyers, _)| buyers.into_iter().any(|it| is_party(&it)))
        });
        let notes = state
            .billing
            .pending_notes()
            .filter(|(_, note)| is_visible(note.participant));
        let months = unclosed_months(state).into_iter();
        BillingStatus {
            months: months
                .map(|month| {
                    if only.is_some() {
                        month.without_metering()
                    } else {
                        month
                    }
                })
                .collect(),
            bill_lines: state
                .months
                .grid()
                .lines()
                .map(|(month, lines)| (*month, *lines))
                .collect(),
            pending_notes: notes
                .map(|(event, note)| PendingNote {
                    event,
                    note: note.clone(),
                })
                .collect(),
            contracts: contracts.cloned().collect(),
            log: extent(view),
        }
    });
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
    Ok(Json(Corrections { log, ..all.await? }))
}
