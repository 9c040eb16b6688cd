//! Endpoints for the registry and its signing keys.

use std::sync::{Arc, Mutex, PoisonError};

use super::Api;
use super::access::{self, Reader};
use super::extent::extent;
use super::failure::Failure;
use super::query::PathParameter;
use crate::event_loop::View;
use axum::Json;
use axum::extract::{FromRequestParts, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use wattle_client::api::{
    KeyStatus, RegisteredIdentifiers, RegisteredKey, RegisteredKeys, Registry,
};
use wattle_formats::keys::PublicKey;
use wattle_formats::record::Record;
use wattle_formats::registration::Role;
use wattle_office::records;

/// `GET /v1/keys`: all current and former signing keys, except those of office browsers.
pub(super) async fn keys(State(api): State<Api>) -> Result<Json<RegisteredKeys>, Failure> {
    let keys = api.ask(|view| {
        let state = view.ledger().state();
        // `/v1/browser-keys` lists those of office browsers, and only to the office.
        let all = state
            .registry
            .keys()
            .iter()
            .filter(|(_, record)| record.role != Role::Clerk);
        let keys = all.map(|(key, record)| RegisteredKey {
            key: *key,
            role: record.role,
            added: record.added,
            revoked: record.revoked,
            frozen: state.is_frozen(key),
            expired: record.revoked.is_none() && access::active_role(view, key).is_none(),
            until: access::delegated_until(view, key),
        });
        RegisteredKeys {
            keys: keys.collect(),
            log: extent(view),
        }
    });
    Ok(Json(keys.await?))
}

/// `GET /v1/keys/{key}`: a key that signs events.
pub(super) async fn key(
    State(api): State<Api>,
    PathParameter(key): PathParameter,
) -> Result<Json<KeyStatus>, Failure> {
    let key: PublicKey = key
        .parse()
        .map_err(|error| Failure::malformed(format!("invalid public key {key:?}: {error}")))?;
    let found = api.ask(move |view| {
        let state = view.ledger().state();
        let record = state.registry.keys().get(&key).cloned();
        let skipped = super::recovery::skipped(&state.registry, key);
        record.map(|record| (record, state.is_frozen(&key), skipped, extent(view)))
    });
    let (record, frozen, skipped, log) = found.await?.ok_or_else(|| {
        Failure::not_found(format!(
            "the key {key} is not registered; ask the registrar to add it"
        ))
    })?;
    Ok(Json(KeyStatus {
        key,
        role: record.role,
        next_sequence: record.sequence + 1,
        added: record.added,
        revoked: record.revoked,
        frozen,
        skipped,
        log,
    }))
}

/// Whether this node's configuration or the park's latest record hides names from visitors.
pub(super) fn hides_names(api: &Api, view: &View) -> bool {
    let recorded = view.index.public_records().filter_map(Record::hides_names);
    api.hide_names || recorded.last() == Some(true)
}

/// What a request may see of the registry.
pub(super) struct Disclosure {
    /// Names and asset numbers.
    has_names: bool,
    /// The quantities on the utility's bills, which only a signed request sees.
    has_quantities: bool,
}

impl FromRequestParts<Api> for Disclosure {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Disclosure, Failure> {
        let shared = api.clone();
        let hides_names = api.ask(move |view| hides_names(&shared, view)).await?;
        let is_signed = match Reader::from_request_parts(parts, api).await {
            Err(failure) if hides_names && !failure.is_denial() => return Err(failure),
            reader => reader.is_ok(),
        };
        Ok(Disclosure {
            has_names: is_signed || !hides_names,
            has_quantities: is_signed,
        })
    }
}

/// `GET /v1/identifiers`.
pub(super) async fn identifiers(
    State(api): State<Api>,
    disclosure: Disclosure,
) -> Result<Json<RegisteredIdentifiers>, Failure> {
    if !disclosure.has_names {
        let detail = "this node shows identifiers only to registered keys; sign the request";
        return Err(Failure::new(
            StatusCode::UNAUTHORIZED,
            "unauthorized",
            detail,
        ));
    }
    let found = api.ask(|view| RegisteredIdentifiers {
        identifiers: view.ledger().state().identifiers(),
        log: extent(view),
    });
    Ok(Json(found.await?))
}

/// `GET /v1/registry`.
pub(super) async fn registry(
    State(api): State<Api>,
    disclosure: Disclosure,
) -> Result<Json<Registry>, Failure> {
    let shared = api.clone();
    let mut registry = api.ask(move |view| registry_of(&shared, view)).await?;
    if !disclosure.has_names {
        registry.hide_names();
    }
    if !disclosure.has_quantities {
        registry.hide_utility_quantities();
    }
    Ok(Json(registry))
}

/// The latest registry, with the Raft index at which it was built.
pub(super) type Cache = Mutex<Option<(u64, Arc<Registry>)>>;

/// A copy of the current registry, for a caller that keeps or changes it.
pub(super) fn registry_of(api: &Api, view: &View) -> Registry {
    Registry::clone(&shared_registry(api, view))
}

/// The current registry, which is built only after the ledger has changed.
pub(super) fn shared_registry(api: &Api, view: &View) -> Arc<Registry> {
    let applied = view.replica.applied_index();
    let mut cached = api.registry.lock().unwrap_or_else(PoisonError::into_inner);
    cached.take_if(|(index, registry)| *index != applied || registry.log != extent(view));

    let (_, registry) = cached.get_or_insert_with(|| (applied, Arc::new(build(api, view))));
    Arc::clone(registry)
}

fn build(api: &Api, view: &View) -> Registry {
    #[cfg(test)]
    crate::panics::tests::trip("query");
    let records = view.index.public_records();
    let mut registry = records::registry_of(view.ledger(), records, extent(view));
    registry.display_name.clone_from(&api.display_name);

    let keys = view.ledger().state().registry.keys();
    for (author, record) in view.index.signed_records() {
        if let Some(key) = keys.get(author) {
            registry.add_signed_record(record, key.role);
        }
    }
    registry
}
