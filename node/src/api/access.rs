//! Access control. Signed requests, tickets and cookies all resolve to a key, and [`active_role`]
//! decides on every request whether that key still has access.

use super::Api;
use super::failure::Failure;
use crate::event_loop::{self, View};
use axum::extract::{FromRequestParts, OptionalFromRequestParts};
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, StatusCode, header};
use wattle_client::request::{RequestError, SignedRequest};
use wattle_formats::browser::BrowserKey;
use wattle_formats::keys::PublicKey;
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_state::registry::Registry;

/// The read access of a request's key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Reader {
    /// A node, registrar, treasurer, regulator or office browser: everything.
    Office,
    /// A tenant: their own data.
    Tenant(ParticipantId),
    /// A meter: what it has reported.
    Meter(MeterId),
    /// A meter reader's phone: the readings of its round.
    Round,
}

impl Reader {
    /// Whether the reader may see all leaves.
    pub(super) fn check_office(self) -> Result<(), Failure> {
        match self {
            Reader::Round => Err(round_only()),
            Reader::Office => Ok(()),
            Reader::Tenant(_) | Reader::Meter(_) => Err(Failure::forbidden(
                "access denied; use a registrar, treasurer, regulator or node key",
            )),
        }
    }

    /// Whether the reader may see what tenants and offices share.
    pub(super) fn check_member(self) -> Result<(), Failure> {
        match self {
            Reader::Meter(meter) => Err(meter_only(meter)),
            Reader::Round => Err(round_only()),
            Reader::Tenant(_) | Reader::Office => Ok(()),
        }
    }

    /// Whether the reader may see what concerns a participant.
    pub(super) fn check(self, participant: ParticipantId) -> Result<(), Failure> {
        match self {
            Reader::Tenant(own) if own != participant => Err(Failure::forbidden(format!(
                "this key belongs to participant {own} and cannot access participant \
                 {participant}'s data"
            ))),
            Reader::Meter(meter) => Err(meter_only(meter)),
            Reader::Round => Err(round_only()),
            Reader::Tenant(_) | Reader::Office => Ok(()),
        }
    }
}

fn round_only() -> Failure {
    Failure::forbidden("this key belongs to a meter reader and can only access the reading round")
}

fn meter_only(meter: MeterId) -> Failure {
    Failure::forbidden(format!(
        "this key belongs to meter {meter} and can only access that meter's readings"
    ))
}

impl FromRequestParts<Api> for Reader {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Reader, Failure> {
        let AuthenticatedReader(_, reader) =
            AuthenticatedReader::from_request_parts(parts, api).await?;
        Ok(reader)
    }
}

/// A request without a signature or a session is a visitor's.
impl OptionalFromRequestParts<Api> for Reader {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Option<Reader>, Failure> {
        if signer(parts, api) == Err(RequestError::Unsigned) && session(parts, api).is_none() {
            return Ok(None);
        }
        let reader = AuthenticatedReader::from_request_parts(parts, api).await?;
        Ok(Some(reader.1))
    }
}

/// The authenticated key and its access, from a request signature or a read-only browser session.
pub(super) struct AuthenticatedReader(pub(super) PublicKey, pub(super) Reader);

impl FromRequestParts<Api> for AuthenticatedReader {
    type Rejection = Failure;

    async fn from_request_parts(
        parts: &mut Parts,
        api: &Api,
    ) -> Result<AuthenticatedReader, Failure> {
        let key = authenticated_key(parts, api)?;
        let reader = reader(api, key).await?;
        api.admission.admit(parts, key).await?;
        Ok(AuthenticatedReader(key, reader))
    }
}

/// The key that signed a request, or else that of its session.
pub(super) fn authenticated_key(parts: &Parts, api: &Api) -> Result<PublicKey, Failure> {
    let session = session(parts, api).filter(|_| parts.method == Method::GET);
    match (signer(parts, api), session) {
        (Ok(key), _) | (Err(RequestError::Unsigned), Some(key)) => Ok(key),
        (Err(error), _) => Err(Failure::new(
            StatusCode::UNAUTHORIZED,
            "unauthorized",
            error.to_string(),
        )),
    }
}

/// The key of the request's browser session.
fn session(parts: &Parts, api: &Api) -> Option<PublicKey> {
    let token = cookie(&parts.headers, &api.sessions.cookie)?;
    api.sessions.key(token)
}

/// A cookie by its name.
pub(super) fn cookie<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    let all = headers.get_all(header::COOKIE).iter();
    // Another application's cookie for the same host need not be text.
    let pairs = all.flat_map(|cookies| cookies.as_bytes().split(|byte| *byte == b';'));
    let mut pairs = pairs.filter_map(|pair| str::from_utf8(pair).ok());
    pairs.find_map(|pair| {
        let (found, value) = pair.trim().split_once('=')?;
        (found == name).then_some(value)
    })
}

/// Who signed a request.
pub(super) fn signer(parts: &Parts, api: &Api) -> Result<PublicKey, RequestError> {
    let header = |name| {
        let value = parts.headers.get(name);
        value.and_then(|value| value.to_str().ok())
    };
    let signed = SignedRequest::from_headers(header)?;
    let target = parts
        .uri
        .path_and_query()
        .map_or("/", |target| target.as_str());
    signed.verify(
        &api.genesis.park(),
        parts.method.as_str(),
        target,
        event_loop::now(&api.clock),
        event_loop::speed(&api.clock),
    )?;
    Ok(signed.key)
}

/// What a key may read now.
pub(super) async fn reader(api: &Api, key: PublicKey) -> Result<Reader, Failure> {
    let is_cut_off = || api.handle.is_cut_off(event_loop::now(&api.clock));
    let (reader, needs_sync) = recorded_access(api, key).await?;
    if !(needs_sync && is_cut_off()) {
        return Ok(reader);
    }

    // The park may have revoked the key since this node last heard from it.
    api.handle.finish_starting().await;
    if is_cut_off() {
        return Err(out_of_sync());
    }
    Ok(recorded_access(api, key).await?.0)
}

/// A key's access by this node's ledger, and whether only a node in sync may grant it.
async fn recorded_access(api: &Api, key: PublicKey) -> Result<(Reader, bool), Failure> {
    let reader = api.ask(move |view| {
        let registry = &view.ledger().state().registry;
        let browser = view.ledger().state().browsers.get(&key);
        let access = |role| match role {
            Role::Clerk if browser.is_some_and(BrowserKey::is_limited_to_round) => Reader::Round,
            Role::Registrar | Role::Treasurer | Role::Regulator | Role::Clerk | Role::Node(_) => {
                Reader::Office
            }
            Role::Tenant(id) | Role::Delegate(id) => Reader::Tenant(id),
            Role::Meter(meter) => Reader::Meter(meter),
        };
        let checked = |role| {
            let needs_sync = access(role) == Reader::Office && !can_restore(registry, key, role);
            super::recovery::check_read(registry, key, role).map(|()| (access(role), needs_sync))
        };
        active_role(view, &key).map(checked).transpose()
    });
    reader.await??.ok_or_else(|| {
        Failure::forbidden(
            "the key is unregistered, revoked or expired; ask the park office for a new \
             invitation, and open its link or run: wattle login LINK",
        )
    })
}

/// Whether backups and restores need this key, and so may use it when the majority is lost.
fn can_restore(registry: &Registry, key: PublicKey, role: Role) -> bool {
    matches!(role, Role::Node(_))
        || registry.principal(Role::Registrar) == Some(key)
        || registry.recovery().key() == Some(key)
}

/// The answer of a node that cannot know whether a key is still active.
pub(super) fn out_of_sync() -> Failure {
    let detail = "this node is out of sync with the park; try another node";
    Failure::new(StatusCode::SERVICE_UNAVAILABLE, "no_leader", detail)
}

/// A key's role, unless the key is unknown, revoked, expired or belongs to a removed node.
///
/// The ledger marks rotated keys and the delegates of a revoked key as revoked.
pub(super) fn active_role(view: &View, key: &PublicKey) -> Option<Role> {
    let state = view.ledger().state();
    let members = state.registry.members();
    let role = match state.registry.keys().get(key) {
        Some(record) => record.revoked.is_none().then_some(record.role)?,
        None => {
            let mut nodes = members.records();
            let node = nodes.find(|node| node.keys().iter().any(|(_, own)| own == key))?;
            Role::Node(node.id)
        }
    };
    let now = expiry_time(view);
    let is_active = match role {
        Role::Node(node) => members.wanted(node)? != NodeStanding::Removed,
        Role::Delegate(_) | Role::Clerk => match state.browsers.get(key) {
            Some(browser) => now < browser.expires(),
            None => DeliveryInterval::containing(now) < delegated_until(view, key)?,
        },
        Role::Registrar | Role::Treasurer | Role::Regulator => true,
        Role::Tenant(_) | Role::Meter(_) => true,
    };
    is_active.then_some(role)
}

/// The time by which keys expire. Neither a slow local clock nor a stalled ledger delays it.
pub(super) fn expiry_time(view: &View) -> Timestamp {
    view.now.max(view.ledger().state().clock().time)
}

/// The first interval that a key's delegation does not cover.
pub(super) fn delegated_until(view: &View, key: &PublicKey) -> Option<DeliveryInterval> {
    let delegations = view.ledger().state().trading.delegations.rows();
    Some(delegations.get(key)?.limits.until)
}

/// Fails unless the key is an active registrar key.
pub(super) async fn check_registrar(api: &Api, key: PublicKey) -> Result<(), Failure> {
    match api.ask(move |view| active_role(view, &key)).await? {
        Some(Role::Registrar) => Ok(()),
        _ => Err(Failure::forbidden("access denied; use a registrar key")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::http::HeaderValue;

    #[test]
    fn cookie_is_found_beside_others_in_any_encoding() {
        for other in [&b"wang"[..], "王伟".as_bytes(), b"\xcd\xf5\xce\xb0"] {
            let text = [b"user=", other, b"; session=1; last=", other].concat();
            let value = HeaderValue::from_bytes(&text).unwrap();
            let headers = HeaderMap::from_iter([(header::COOKIE, value)]);
            assert_eq!(cookie(&headers, "session"), Some("1"));
        }
    }
}
