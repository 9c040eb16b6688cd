//! The pages on which browsers are invited, confirmed, listed and revoked.

use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use wattle_formats::browser::BrowserKey;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_pages::devices::{self, Devices};
use wattle_pages::frame::Part;
use wattle_pages::invitations::{self, Office};
use wattle_pages::join::{self, Unavailable};

use super::tenant::participant;
use super::{PageContext, render_page};
use crate::api::Api;
use crate::api::access::{AuthenticatedReader, active_role};
use crate::api::failure::Failure;
use crate::api::invitations::{Issuer, confirmed};
use crate::api::query::PathParameter;
use crate::event_loop;

/// `GET /join/{id}`. It changes nothing, so a link preview cannot use up the invitation.
pub(super) async fn invitation(
    State(api): State<Api>,
    asked: PageContext,
    PathParameter(id): PathParameter,
) -> Result<Response, Failure> {
    let issuer = id.split_once('-').and_then(|(node, _)| node.parse().ok());
    let (status, why) = match (api.invitations.get(&id).await, issuer) {
        (Some(invitation), _) if event_loop::now(&api.clock) < invitation.expires_ms => {
            let holder = invitation.participant;
            let name = api.ask(move |view| {
                let participants = view.ledger().state().registry.participants();
                Some(participants.get(&holder?)?.name.clone())
            });
            let name = name.await?;
            let content = || join::join(&invitation, name.as_deref(), &api.genesis.park());
            return Ok(render_page(&api, &asked, Part::Mine, content));
        }
        (Some(_), _) => (StatusCode::GONE, Unavailable::Expired),
        (None, Some(node)) if node != api.node.0 => {
            (StatusCode::NOT_FOUND, Unavailable::OtherNode(node))
        }
        (None, _) => (StatusCode::NOT_FOUND, Unavailable::Unknown),
    };
    let mut page = render_page(&api, &asked, Part::Mine, || join::unavailable(why));
    *page.status_mut() = status;
    Ok(page)
}

#[derive(Debug, Deserialize)]
pub(super) struct Selection {
    /// An invitation, or `all` for the printable sheets of all that are unused.
    id: Option<String>,
    code: Option<String>,
}

/// `GET /office/invitations`.
pub(super) async fn office(
    State(api): State<Api>,
    AuthenticatedReader(key, reader): AuthenticatedReader,
    asked: PageContext,
    Query(selection): Query<Selection>,
) -> Result<Response, Failure> {
    reader.check_office()?;
    let mut open = match Issuer::of(&api, key).await? {
        Some(issuer) => issuer.invitations(&api).await,
        None => Vec::new(),
    };
    let confirmed = confirmed(&api, &open).await?;
    open.retain(|it| it.participant.is_some() && !confirmed.contains(&it.id));
    let registered = api.ask(|view| {
        let registry = &view.ledger().state().registry;
        let now = DeliveryInterval::containing(view.now);
        let names = registry
            .participants()
            .iter()
            .map(|(id, row)| (*id, row.name.clone()));
        let points = registry
            .points()
            .iter()
            .filter(|(id, _)| !registry.tenancy().has_ended(**id, now));
        (
            names.collect(),
            points.map(|(_, point)| point.participant).collect(),
        )
    });
    let (participants, tenants) = registered.await?;
    let page = Office {
        participants,
        tenants,
        open,
        devices: devices_of(&api, key, None).await?,
        node: api.node.0,
    };
    Ok(render_page(&api, &asked, Part::Mine, || {
        match (&selection.id, &selection.code) {
            (Some(id), Some(code)) => invitations::confirmation(&page, id, code),
            (Some(id), None) => invitations::sheets(&page, id),
            (None, _) => invitations::overview(&page),
        }
    }))
}

/// `GET /participants/{participant}/devices`.
pub(super) async fn devices(
    State(api): State<Api>,
    AuthenticatedReader(key, reader): AuthenticatedReader,
    asked: PageContext,
    Path(id): Path<String>,
) -> Result<Response, Failure> {
    let (participant, _) = participant(&api, reader, &id).await?;
    let page = devices_of(&api, key, Some(participant)).await?;
    Ok(render_page(&api, &asked, Part::Mine, || {
        devices::devices(&page, participant)
    }))
}

async fn devices_of(
    api: &Api,
    viewer: PublicKey,
    only: Option<ParticipantId>,
) -> Result<Devices, Failure> {
    let utc_offset_minutes = api.genesis.body().utc_offset_minutes;
    api.ask(move |view| {
        let browsers = &view.ledger().state().browsers;
        let is_listed = |it: &&BrowserKey| {
            (only.is_none() || it.participant == only) && active_role(view, &it.key).is_some()
        };
        let mut keys: Vec<_> = browsers
            .active(view.now)
            .filter(is_listed)
            .cloned()
            .collect();
        keys.sort_by_key(|it| (it.participant, it.expires()));
        Devices {
            keys,
            viewer: browsers.get(&viewer).cloned(),
            now: view.now,
            utc_offset_minutes,
        }
    })
    .await
}

/// When a browser key first loses a permission, and whether it is an office key.
pub(super) async fn expiry(api: &Api, key: PublicKey) -> Option<(Timestamp, bool)> {
    let expiry = api.ask(move |view| {
        let grants = view.ledger().state().browsers.get(&key)?.current(view.now);
        grants
            .map(|it| (it.terms.expires, !matches!(it.role, Role::Tenant(_))))
            .min()
    });
    expiry.await.ok()?
}
