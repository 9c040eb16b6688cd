//! Invitations carry a browser's public key to whoever can authorize it. They are not part of the
//! ledger, and the node signs nothing: only a `GrantBrowserKey` event gives access.

mod limits;
mod store;

pub(super) use store::Store;

use axum::Json;
use axum::extract::{FromRequestParts, RawQuery, Request, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use wattle_client::api::{Invitation, Invitations, JoinProgress, JoinRequest};
use wattle_formats::browser::browser_key_message;
use wattle_formats::hex;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::NAME_BYTES_MAX;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_words::text::is_invisible;

use super::access::{AuthenticatedReader, active_role};
use super::failure::Failure;
use super::pages::PageContext;
use super::query::{Parameters, PathParameter};
use super::{Api, body};
use crate::event_loop;
use limits::{HOURS_MAX, PER_HOLDER_MAX, PER_NODE_MAX, REQUEST_BYTES_MAX};

/// A printed invitation takes days to reach a tenant.
const TENANT_HOURS: u16 = 7 * 24;
const OFFICE_HOURS: u16 = 24;

/// The role of a key that can confirm invitations.
#[derive(Debug, Clone, Copy)]
pub(super) struct Issuer(Role);

impl Issuer {
    pub(super) async fn of(api: &Api, key: PublicKey) -> Result<Option<Issuer>, Failure> {
        api.ask(move |view| {
            let role = active_role(view, &key)?;
            let can_confirm = match view.ledger().state().browsers.get(&key) {
                Some(browser) => browser.ceiling(view.now).is_some(),
                None => matches!(role, Role::Registrar | Role::Treasurer | Role::Tenant(_)),
            };
            can_confirm.then_some(Issuer(role))
        })
        .await
    }

    fn covers(self, holder: Option<ParticipantId>) -> bool {
        match self.0 {
            Role::Registrar => true,
            Role::Treasurer => holder.is_none(),
            Role::Tenant(own) => holder == Some(own),
            _ => holder.is_some(),
        }
    }

    /// The unexpired invitations that this key can confirm.
    pub(super) async fn invitations(self, api: &Api) -> Vec<Invitation> {
        let now = event_loop::now(&api.clock);
        api.invitations
            .select(|it| self.covers(it.participant) && now < it.expires_ms)
            .await
    }
}

impl FromRequestParts<Api> for Issuer {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Issuer, Failure> {
        let AuthenticatedReader(key, _) =
            AuthenticatedReader::from_request_parts(parts, api).await?;
        Issuer::of(api, key).await?.ok_or_else(forbidden)
    }
}

/// `POST /v1/invitations?participant=N` or `?office=true`.
pub(super) async fn issue(
    State(api): State<Api>,
    issuer: Issuer,
    asked: PageContext,
    RawQuery(query): RawQuery,
) -> Result<Json<Invitation>, Failure> {
    let query = Parameters::parse(query.as_deref(), &["participant", "office", "hours"])?;
    let participant = query.optional("participant")?.map(ParticipantId);
    if participant.is_some() == query.optional("office")?.unwrap_or(false) {
        return Err(Failure::malformed(
            "specify either participant or office=true",
        ));
    }
    if !issuer.covers(participant) {
        return Err(forbidden());
    }
    let hours = query
        .optional("hours")?
        .unwrap_or(participant.map_or(OFFICE_HOURS, |_| TENANT_HOURS));
    if !(1..=HOURS_MAX).contains(&hours) {
        return Err(Failure::malformed(format!(
            "invalid hours {hours}: expected 1 to {HOURS_MAX}"
        )));
    }
    if let Some(id) = participant
        && !api
            .ask(move |view| view.ledger().state().registry.participants().contains(&id))
            .await?
    {
        return Err(Failure::not_found(format!(
            "participant {id} was not found"
        )));
    }
    let mut secret = [0; 16];
    getrandom::fill(&mut secret)
        .map_err(|error| Failure::internal("create an invitation", &error))?;
    let id = format!("{}-{}", api.node, hex::encode(&secret));
    let invitation = Invitation {
        url: format!(
            "{}/join/{id}#{}",
            api.public_url.as_deref().unwrap_or(&asked.url),
            api.genesis.park()
        ),
        id,
        participant,
        expires_ms: event_loop::now(&api.clock).plus_millis(u64::from(hours) * 3_600_000),
        request: None,
    };
    insert(&api, invitation.clone()).await?;
    Ok(Json(invitation))
}

async fn insert(api: &Api, new: Invitation) -> Result<(), Failure> {
    let confirmed = confirmed(
        api,
        &api.invitations.select(|it| it.request.is_some()).await,
    )
    .await?;
    let now = event_loop::now(&api.clock);
    let is_open = |it: &Invitation| now < it.expires_ms && !confirmed.contains(&it.id);
    let holder = new.participant;
    let count = |all: &[Invitation]| all.iter().filter(|it| it.participant == holder).count();
    let add = |all: &mut Vec<Invitation>| {
        if all.len() >= PER_NODE_MAX {
            all.retain(is_open);
        } else if count(all) >= PER_HOLDER_MAX {
            all.retain(|it| it.participant != holder || is_open(it));
        }
        if all.len() >= PER_NODE_MAX || count(all) >= PER_HOLDER_MAX {
            let detail = "too many invitations are open; use or cancel an existing one";
            return Err(Failure::new(
                StatusCode::CONFLICT,
                "too_many_invitations",
                detail,
            ));
        }
        all.push(new);
        Ok(())
    };
    api.invitations.change(add).await
}

/// The IDs of those invitations whose keys are in the ledger.
pub(super) async fn confirmed(
    api: &Api,
    invitations: &[Invitation],
) -> Result<Vec<String>, Failure> {
    let accepted = invitations
        .iter()
        .filter_map(|it| Some((it.request.as_ref()?.key, it.id.clone())));
    let mut accepted: Vec<_> = accepted.collect();
    api.ask(move |view| {
        accepted.retain(|(key, _)| view.ledger().state().registry.keys().contains(key));
        accepted.into_iter().map(|(_, id)| id).collect()
    })
    .await
}

/// `GET /v1/invitations`.
pub(super) async fn list(State(api): State<Api>, issuer: Issuer) -> Json<Invitations> {
    Json(Invitations {
        invitations: issuer.invitations(&api).await,
    })
}

/// `POST /v1/invitations/{id}/cancel`.
pub(super) async fn cancel(
    State(api): State<Api>,
    issuer: Issuer,
    PathParameter(id): PathParameter,
) -> Result<StatusCode, Failure> {
    let remove = |all: &mut Vec<Invitation>| {
        let place = all
            .iter()
            .position(|it| it.id == id && issuer.covers(it.participant));
        all.remove(place.ok_or_else(unavailable)?);
        Ok(())
    };
    api.invitations.change(remove).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /join/{id}/request`. The first key takes the invitation, and repeats the request to poll.
pub(super) async fn accept(
    State(api): State<Api>,
    PathParameter(id): PathParameter,
    request: Request,
) -> Result<Json<JoinProgress>, Failure> {
    let body = body::read(request, REQUEST_BYTES_MAX)
        .await?
        .unwrap_or_default();
    let request: JoinRequest = serde_json::from_slice(&body)
        .map_err(|error| Failure::malformed(format!("invalid request: {error}")))?;
    let mut invitation = api.invitations.get(&id).await.ok_or_else(unavailable)?;
    let key = request.key;
    let label = &request.label;
    let message = browser_key_message(&api.genesis.park(), &key, invitation.participant);
    if key.check().is_err() || key.verify(&message, &request.proof).is_err() {
        return Err(Failure::malformed(
            "invalid proof; reload the page and try again",
        ));
    }
    if !(1..=NAME_BYTES_MAX).contains(&label.len())
        || label.trim() != label
        || label.chars().any(|it| it.is_control() || is_invisible(it))
    {
        let detail = "invalid device name: expected 1 to 64 bytes of printable text";
        return Err(Failure::new(
            StatusCode::BAD_REQUEST,
            "invalid_label",
            detail,
        ));
    }
    let confirmed = api
        .ask(move |view| view.ledger().state().registry.keys().contains(&key))
        .await?;
    if !confirmed && invitation.expires_ms <= event_loop::now(&api.clock) {
        return Err(unavailable());
    }
    if invitation.request.is_none() && !confirmed {
        let take = |all: &mut Vec<Invitation>| {
            let stored = all
                .iter_mut()
                .find(|it| it.id == id)
                .ok_or_else(unavailable)?;
            stored.request.get_or_insert(request);
            invitation = stored.clone();
            Ok(())
        };
        api.invitations.change(take).await?;
    }
    match &invitation.request {
        Some(first) if first.key == key => Ok(Json(JoinProgress::of(&invitation, confirmed))),
        _ => Err(unavailable()),
    }
}

fn forbidden() -> Failure {
    Failure::forbidden("this key cannot manage these invitations; use the registrar's key")
}

fn unavailable() -> Failure {
    let detail = "the invitation is used, expired or unknown to this node; issue a new one";
    Failure::new(StatusCode::NOT_FOUND, "invitation_unavailable", detail)
}
