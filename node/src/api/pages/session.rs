//! Browser sign-in: a signed request obtains a ticket, which is exchanged for a cookie.

use super::super::Api;
use super::super::access::{AuthenticatedReader, Reader, cookie, expiry_time, reader};
use super::super::failure::Failure;
use crate::sessions;
use axum::Json;
use axum::extract::{Query, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use serde::Deserialize;
use wattle_client::api::SessionTicket;
use wattle_formats::keys::PublicKey;
use wattle_market::interval::Timestamp;

/// `POST /v1/sessions`: a ticket for the key that signed the request.
pub(in super::super) async fn ticket(
    State(api): State<Api>,
    AuthenticatedReader(key, _): AuthenticatedReader,
) -> Result<Json<SessionTicket>, Failure> {
    let ticket = api.sessions.ticket(key);
    let ticket = ticket.ok_or_else(|| {
        Failure::internal(
            "create a sign-in ticket",
            &"cannot get random bytes from the system",
        )
    })?;
    Ok(Json(SessionTicket::new(ticket)))
}

#[derive(Debug, Deserialize)]
pub(super) struct OpenQuery {
    ticket: String,
    to: Option<String>,
}

/// `GET /open?ticket=…&to=…`: a browser's session.
pub(super) async fn open(
    State(api): State<Api>,
    Query(opened): Query<OpenQuery>,
    headers: HeaderMap,
) -> Result<Response, Failure> {
    // Another site must not replace the visitor's session with one of its own choice.
    let current = cookie(&headers, &api.sessions.cookie).and_then(|it| api.sessions.key(it));
    if current.is_some() && is_from_elsewhere(&headers) {
        return Ok(Redirect::to("/mine").into_response());
    }
    let session = api.sessions.open(&opened.ticket).ok_or_else(|| {
        let detail =
            "this sign-in link has been used or is more than a minute old; get a new one: wattle \
             open";
        Failure::new(StatusCode::FORBIDDEN, "used_ticket", detail)
    })?;
    // The key may have ended since it requested the ticket.
    let key = api.sessions.key(&session);
    let mut seconds = sessions::SESSION.as_secs();
    let is_tenant = match key {
        Some(key) => matches!(reader(&api, key).await?, Reader::Tenant(_)),
        None => false,
    };
    if let Some(key) = key.filter(|_| is_tenant)
        && let Some(life @ (now, expires)) = browser_life(&api, key).await?
    {
        let api = api.clone();
        let session = session.clone();
        let stored = tokio::task::spawn_blocking(move || api.sessions.prolong(&session, life));
        stored.await.map_err(|_| Failure::stopping())?;
        seconds = seconds.max(expires.0.saturating_sub(now.0) / 1_000);
    }
    // A tenant follows links from chat apps. That is safe, because a cookie can only read.
    let same_site = if is_tenant { "Lax" } else { "Strict" };
    let secure = if api.tls.is_some() { "; Secure" } else { "" };
    let cookie = format!(
        "{}={session}; Path=/; Max-Age={seconds}; HttpOnly; SameSite={same_site}{secure}",
        api.sessions.cookie
    );
    let to = opened.to.filter(|to| is_own(to));
    Ok(redirect_with_cookie(
        to.as_deref().unwrap_or("/mine"),
        cookie,
    ))
}

/// The present and the expiry of a browser key. A full key has none, and gets no lasting session.
async fn browser_life(
    api: &Api,
    key: PublicKey,
) -> Result<Option<(Timestamp, Timestamp)>, Failure> {
    api.ask(move |view| {
        let browser = view.ledger().state().browsers.get(&key)?;
        Some((expiry_time(view), browser.expires()))
    })
    .await
}

/// Whether an address leads to this node and nowhere else.
fn is_own(address: &str) -> bool {
    let bytes = address.as_bytes();
    let is_path = bytes.first() == Some(&b'/') && !matches!(bytes.get(1), Some(b'/' | b'\\'));
    is_path && bytes.iter().all(u8::is_ascii_graphic)
}

/// `POST /close`: the session ends.
pub(super) async fn close(State(api): State<Api>, headers: HeaderMap) -> Response {
    let Some(session) =
        cookie(&headers, &api.sessions.cookie).filter(|_| !is_from_elsewhere(&headers))
    else {
        return Redirect::to("/").into_response();
    };
    let node = api.clone();
    let session = session.to_owned();
    let _ = tokio::task::spawn_blocking(move || node.sessions.close(&session)).await;
    let gone = format!(
        "{}=; Path=/; Max-Age=0; HttpOnly; SameSite=Strict",
        api.sessions.cookie
    );
    redirect_with_cookie("/", gone)
}

/// Whether the browser says that a page of another origin caused the request.
fn is_from_elsewhere(headers: &HeaderMap) -> bool {
    headers
        .get("sec-fetch-site")
        .is_some_and(|it| it == "cross-site" || it == "same-site")
}

fn redirect_with_cookie(to: &str, cookie: String) -> Response {
    let headers = [
        (header::LOCATION, to.to_owned()),
        (header::SET_COOKIE, cookie),
        (header::REFERRER_POLICY, "no-referrer".to_owned()),
    ];
    (StatusCode::SEE_OTHER, headers).into_response()
}

#[cfg(test)]
mod tests {
    use super::is_own;

    #[test]
    fn redirect_targets_must_be_local_paths() {
        assert!(is_own("/participants/3?month=2026-07"));
        for other in ["//evil", "/\\evil", "https://evil", "", "/a b", "/a\r\nb"] {
            assert!(!is_own(other), "{other:?}");
        }
    }
}
