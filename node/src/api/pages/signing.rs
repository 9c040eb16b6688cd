//! What `page.js` needs to sign for a browser key. All of it is public, as in `/v1/keys/{key}`.

use axum::Json;
use axum::extract::{RawQuery, State};
use serde::Serialize;
use wattle_client::request::REQUEST_DOMAIN;
use wattle_formats::event::{Action, EVENT_DOMAIN, EVENT_VERSION};
use wattle_formats::keys::PublicKey;
use wattle_formats::{codec, hex};
use wattle_pages::sign;
use wattle_words::language::within;

use super::PageContext;
use crate::api::Api;
use crate::api::access::active_role;
use crate::api::failure::Failure;
use crate::api::query::Parameters;
use crate::event_loop;

/// Byte strings are in hexadecimal.
#[derive(Debug, Serialize)]
pub(super) struct Context {
    time_ms: u64,
    /// The prefix of a signed request's message.
    request: String,
    /// The prefix of an event's message.
    event: String,
    /// The body of the key's next event up to its action, if the key is active.
    header: Option<String>,
    /// The action with which the key revokes itself when a new one replaces it.
    revoke: String,
}

/// `GET /signing?key=…`.
pub(super) async fn context(
    State(api): State<Api>,
    RawQuery(query): RawQuery,
) -> Result<Json<Context>, Failure> {
    let key: PublicKey = Parameters::parse(query.as_deref(), &["key"])?.required("key")?;
    let sequence =
        api.ask(move |view| active_role(view, &key).and(view.ledger().next_sequence(&key)));
    let sequence = sequence.await?;
    let now = event_loop::now(&api.clock);
    let prefix = |domain| hex::encode(&[domain, &api.genesis.park().0[..]].concat());
    Ok(Json(Context {
        time_ms: now.0,
        request: prefix(REQUEST_DOMAIN),
        event: prefix(EVENT_DOMAIN),
        revoke: hex::encode(&codec::encode(&Action::RevokeDelegate { key })),
        header: sequence.map(|next| hex::encode(&codec::encode(&(EVENT_VERSION, key, next, now)))),
    }))
}

/// `GET /signing/reason?name=…&code=…`: a translated explanation, or null if there is none.
pub(super) async fn reason(
    asked: PageContext,
    RawQuery(query): RawQuery,
) -> Result<Json<Option<String>>, Failure> {
    let query = Parameters::parse(query.as_deref(), &["name", "code", "lang"])?;
    let name = query.required::<String>("name")?;
    let code = query.required("code")?;
    Ok(Json(within(asked.language, || sign::reason(&name, code))))
}
