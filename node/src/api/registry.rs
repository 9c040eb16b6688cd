//! Endpoints for the registry and its signing keys.

mod narrow;
mod neighborhood;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use super::Api;
use super::access::{self, Reader};
use super::extent::extent;
use super::failure::Failure;
use super::query::{PathParameter, parsed};
use super::readings::is_in_round;
use crate::event_loop::View;
use crate::panics::lock;
use axum::Json;
use axum::extract::State;
use narrow::Scope;
use wattle_client::api::{
    KeyStatus, RegisteredIdentifiers, RegisteredKey, RegisteredKeys, Registry, StatedPrices,
};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_market::interval::DeliveryInterval;
use wattle_office::records;

/// The version of the settings and the gate for which prices were stated.
type PricesVersion = (u64, DeliveryInterval);

/// What is built only after the ledger has changed.
#[derive(Default)]
pub(super) struct Cache {
    /// The whole registry, with the Raft index at which it was built.
    whole: Mutex<Option<(u64, Arc<Registry>)>>,
    prices: tokio::sync::Mutex<Option<(PricesVersion, Vec<StatedPrices>)>>,
}

/// `GET /v1/keys`: the current and former signing keys that a reader may see. Those of office
/// browsers are in `/v1/browser-keys`.
pub(super) async fn keys(
    State(api): State<Api>,
    reader: Option<Reader>,
) -> Result<Json<RegisteredKeys>, Failure> {
    let shared = api.clone();
    let keys = api.ask(move |view| {
        let state = view.ledger().state();
        let is_visible_meter = visible_meters(&shared, view, reader);
        let all = state
            .registry
            .keys()
            .iter()
            .filter(|(_, record)| match record.role {
                Role::Registrar | Role::Treasurer | Role::Regulator | Role::Node(_) => true,
                Role::Tenant(id) | Role::Delegate(id) => {
                    reader.is_some_and(|it| it.check(id).is_ok())
                }
                Role::Meter(meter) => is_visible_meter(meter),
                Role::Clerk => false,
            });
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

fn visible_meters(
    api: &Api,
    view: &View,
    reader: Option<Reader>,
) -> impl Fn(MeterId) -> bool + use<> {
    let own = match reader {
        Some(Reader::Office) => None,
        Some(Reader::Tenant(id)) => {
            let whole = shared_registry(api, view);
            Some(Scope::of_tenant(id, BTreeSet::new(), &whole, &api.genesis).meters)
        }
        Some(Reader::Meter(meter)) => Some(BTreeSet::from([meter])),
        Some(Reader::Round) => Some(round(view)),
        None => Some(BTreeSet::new()),
    };
    move |meter| own.as_ref().is_none_or(|own| own.contains(&meter))
}

fn round(view: &View) -> BTreeSet<MeterId> {
    let registry = &view.ledger().state().registry;
    let main = registry.boundary().iter().map(|it| it.id);
    let all = registry.meters().iter().map(|(_, it)| it.id).chain(main);
    all.filter(|it| is_in_round(view, *it)).collect()
}

/// `GET /v1/keys/{key}`: a key that signs events.
pub(super) async fn key(
    State(api): State<Api>,
    PathParameter(key): PathParameter,
) -> Result<Json<KeyStatus>, Failure> {
    let key: PublicKey = parsed("public key", &key)?;
    let found = api.ask(move |view| {
        let state = view.ledger().state();
        let record = state.registry.keys().get(&key)?;
        Some(KeyStatus {
            key,
            role: record.role,
            next_sequence: record.sequence + 1,
            added: record.added,
            revoked: record.revoked,
            frozen: state.is_frozen(&key),
            skipped: super::recovery::skipped(&state.registry, key),
            log: extent(view),
        })
    });
    let status = found.await?.ok_or_else(|| {
        Failure::not_found(format!(
            "the key {key} is not registered; ask the registrar to add it"
        ))
    })?;
    Ok(Json(status))
}

/// `GET /v1/identifiers`.
pub(super) async fn identifiers(
    State(api): State<Api>,
    reader: Reader,
) -> Result<Json<RegisteredIdentifiers>, Failure> {
    let shared = api.clone();
    let found = api.ask(move |view| {
        let is_visible = visible_meters(&shared, view, Some(reader));
        let mut identifiers = view.ledger().state().identifiers();
        identifiers.retain(|it| is_visible(it.meter));
        RegisteredIdentifiers {
            identifiers,
            log: extent(view),
        }
    });
    Ok(Json(found.await?))
}

/// `GET /v1/park`.
pub(super) async fn park(State(api): State<Api>) -> Result<Json<Registry>, Failure> {
    Ok(Json(narrowed(&api, Scope::of_visitor(&api.genesis)).await?))
}

/// `GET /v1/registry`.
pub(super) async fn registry(
    State(api): State<Api>,
    reader: Result<Reader, Failure>,
) -> Result<Json<Registry>, Failure> {
    let advice = "only /v1/park is public, so sign this request, or upgrade the program";
    let reader = reader.map_err(|failure| failure.advise_unauthorized(advice))?;
    let shared = api.clone();
    Ok(Json(match reader {
        Reader::Tenant(id) => of_tenant(&api, id).await?,
        Reader::Meter(meter) => {
            narrowed(&api, Scope::of_meters([meter].into(), &api.genesis)).await?
        }
        Reader::Round => {
            let meters = api.ask(round).await?;
            narrowed(&api, Scope::of_meters(meters, &api.genesis)).await?
        }
        Reader::Office => api.ask(move |view| registry_of(&shared, view)).await?,
    }))
}

async fn narrowed(api: &Api, scope: Scope) -> Result<Registry, Failure> {
    let shared = api.clone();
    api.ask(move |view| {
        let next_gate = view.ledger().state().clock().next_gate;
        scope.narrow(&shared_registry(&shared, view), next_gate)
    })
    .await
}

/// The registry as a tenant may read it.
pub(super) async fn of_tenant(api: &Api, tenant: ParticipantId) -> Result<Registry, Failure> {
    let shared = api.clone();
    let asked = api.ask(move |view| {
        let state = view.ledger().state();
        (
            shared_registry(&shared, view),
            records::status_of(state, Some(tenant), extent(view)).contracts,
            view.index.revised(),
            state.clock().next_gate,
        )
    });
    let (whole, contracts, revised, next_gate) = asked.await?;

    let plants = BTreeSet::from_iter(contracts.iter().map(|it| it.offer.plant));
    let buyers = contracts.iter().flat_map(|it| &it.offer.buyers);
    let parties = BTreeSet::from_iter(buyers.map(|it| it.0).chain(plants.iter().copied()));
    let mut own = Scope::of_tenant(tenant, plants, &whole, &api.genesis).narrow(&whole, next_gate);
    let mut rest = neighborhood::of(tenant, &parties, next_gate, &whole, &api.genesis);

    let version = (revised, next_gate);
    let mut cached = api.registry.prices.lock().await;
    rest.prices = match cached.as_ref().filter(|it| it.0 == version) {
        Some((_, prices)) => prices.clone(),
        None => {
            let stated = move |api: &Api| Ok(neighborhood::prices(next_gate, &whole, &api.genesis));
            cached
                .insert((version, api.read_files(stated).await?))
                .1
                .clone()
        }
    };
    own.neighborhood = Some(rest);
    Ok(own)
}

/// A copy of the whole registry, for a caller that keeps or changes it.
pub(super) fn registry_of(api: &Api, view: &View) -> Registry {
    Registry::clone(&shared_registry(api, view))
}

/// The whole registry.
pub(super) fn shared_registry(api: &Api, view: &View) -> Arc<Registry> {
    let applied = view.replica.applied_index();
    let mut cached = lock(&api.registry.whole);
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
