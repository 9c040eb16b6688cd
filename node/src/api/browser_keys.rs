//! Browser keys and unconfirmed credits. The office sees all, and a tenant their own.

use super::Api;
use super::access::{Reader, expiry_time};
use super::extent::extent;
use super::failure::Failure;
use axum::Json;
use axum::extract::State;
use wattle_client::api::{BrowserKeys, UnconfirmedDeposits};
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_formats::registration::ParticipantId;
use wattle_state::browsers::Browsers;

/// `GET /v1/browser-keys`.
pub(super) async fn keys(
    State(api): State<Api>,
    reader: Reader,
) -> Result<Json<BrowserKeys>, Failure> {
    reader.check_member()?;
    let found = api.ask(move |view| {
        let active = view.ledger().state().browsers.active(expiry_time(view));
        let mut keys: Vec<_> = active
            .filter(|key| may_view(reader, key.participant))
            .cloned()
            .collect();
        keys.sort_by_key(|key| (key.participant, key.expires()));
        BrowserKeys {
            keys,
            log: extent(view),
        }
    });
    Ok(Json(found.await?))
}

/// `GET /v1/unconfirmed-deposits`.
pub(super) async fn deposits(
    State(api): State<Api>,
    reader: Reader,
) -> Result<Json<UnconfirmedDeposits>, Failure> {
    unconfirmed(&api, reader, |it| it.deposits().cloned().collect()).await
}

/// `GET /v1/unconfirmed-notes`.
pub(super) async fn notes(
    State(api): State<Api>,
    reader: Reader,
) -> Result<Json<UnconfirmedDeposits>, Failure> {
    unconfirmed(&api, reader, |it| it.notes().cloned().collect()).await
}

async fn unconfirmed(
    api: &Api,
    reader: Reader,
    select: fn(&Browsers) -> Vec<UnconfirmedDeposit>,
) -> Result<Json<UnconfirmedDeposits>, Failure> {
    reader.check_member()?;
    let found = api.ask(move |view| {
        let mut deposits = select(&view.ledger().state().browsers);
        deposits.retain(|it| may_view(reader, Some(it.participant)));
        deposits.sort_by_key(|deposit| deposit.entry);
        UnconfirmedDeposits {
            deposits,
            log: extent(view),
        }
    });
    Ok(Json(found.await?))
}

fn may_view(reader: Reader, holder: Option<ParticipantId>) -> bool {
    reader == Reader::Office || holder.map(Reader::Tenant) == Some(reader)
}
