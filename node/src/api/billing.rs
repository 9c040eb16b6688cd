//! Month-end status, solar contracts and the history of corrections.

use axum::Json;
use axum::extract::{RawQuery, State};

use wattle_client::api::{BillingStatus, Corrections};
use wattle_formats::derived::{Backdated, BillingFact, Fact};
use wattle_formats::registration::ParticipantId;
use wattle_office::records::status_of;

use super::Api;
use super::access::Reader;
use super::books::{first_entries, fold_monthly_facts};
use super::extent::extent;
use super::failure::Failure;
use super::months::change_details;
use super::query::Parameters;
use super::registry::shared_registry;
use crate::event_loop::View;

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
    if let Reader::Tenant(tenant) = reader {
        all.backdated = own_changes(&api, tenant, all.backdated).await?;
    }
    Ok(Json(Corrections { log, ..all }))
}

/// The changes as a tenant's bills list them, without those to tariffs that it does not pay.
async fn own_changes(
    api: &Api,
    tenant: ParticipantId,
    mut changes: Vec<Backdated>,
) -> Result<Vec<Backdated>, Failure> {
    let shared = api.clone();
    let find = move |view: &View| shared_registry(&shared, view);
    api.read(find, move |registry, log| {
        let facts = Vec::from_iter(
            changes
                .iter()
                .map(|it| BillingFact::Backdated(it.clone()).into()),
        );
        let details = change_details(facts.iter(), Vec::new(), log)?;
        details.personalize(&mut changes, tenant, &registry);
        Ok(changes)
    })
    .await
}
