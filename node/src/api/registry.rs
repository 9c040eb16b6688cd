//! Who and what is registered, and the keys that sign.

use super::Api;
use super::access::{self, Reader};
use super::extent::extent;
use super::failure::Failure;
use super::query::Named;
use crate::event_loop::View;
use axum::Json;
use axum::extract::{FromRequestParts, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use wattle_client::api::{
    KeyStatus, PriceBounds, RegisteredCapacity, RegisteredCapacityPrices, RegisteredContract,
    RegisteredGridTerms, RegisteredIdentifiers, RegisteredKey, RegisteredKeys,
    RegisteredMonthTerms, RegisteredNode, RegisteredPoint, RegisteredSpot, RegisteredSpotTerms,
    RegisteredTariff, RegisteredTerms, Registry,
};
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::RuleSet;
use wattle_formats::registration::{MeterId, Point, Role, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::tariff::Tariff;
use wattle_state::State as LedgerState;

/// `GET /v1/keys`: all current and former signing keys, except those of office browsers.
pub(super) async fn keys(State(api): State<Api>) -> Result<Json<RegisteredKeys>, Failure> {
    let keys = api.ask(|view| {
        let state = view.ledger().state();
        // Released clients reject a list that has an unknown role.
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
    Named(key): Named,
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

/// Whether a request may see names and asset numbers.
pub(super) struct Names(bool);

impl FromRequestParts<Api> for Names {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Names, Failure> {
        if !api.hide_names {
            return Ok(Names(true));
        }
        match Reader::from_request_parts(parts, api).await {
            Err(failure) if failure.is_denial() => Ok(Names(false)),
            reader => reader.map(|_| Names(true)),
        }
    }
}

/// `GET /v1/identifiers`.
pub(super) async fn identifiers(
    State(api): State<Api>,
    Names(is_shown): Names,
) -> Result<Json<RegisteredIdentifiers>, Failure> {
    if !is_shown {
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
    Names(is_shown): Names,
) -> Result<Json<Registry>, Failure> {
    let shared = api.clone();
    let mut registry = api.ask(move |view| registry_of(&shared, view)).await?;
    if !is_shown {
        registry.hide_names();
    }
    Ok(Json(registry))
}

pub(super) fn registry_of(api: &Api, view: &View) -> Registry {
    let state = view.ledger().state();
    let registry = &state.registry;
    let gate = state.clock().next_gate;
    let bounds = |interval| {
        let (floor, cap) = state.trading.bounds.at(interval);
        Some(PriceBounds { floor, cap })
    };
    let tariff = |id: TariffId, from: DeliveryInterval, prices: &Tariff| RegisteredTariff {
        id,
        from,
        lowest: prices.price_min(),
        prices: Some(prices.clone()),
        by_calendar: None,
        price: registry
            .retail_at(id, gate.max(from))
            .expect("a tariff is in force at its own first interval"),
    };
    let plain = registry.tariffs().iter();
    let plain = plain.map(|((id, from), prices)| tariff(*id, *from, prices));
    let dated = registry.calendars().tariffs().iter();
    let dated = dated.map(|((id, from), prices)| RegisteredTariff {
        id: *id,
        from: *from,
        lowest: prices.price_min(),
        prices: None,
        by_calendar: Some(prices.clone()),
        price: registry
            .retail_at(*id, gate.max(*from))
            .expect("a tariff is in force at its own first interval"),
    });
    let mut served = Registry {
        billing: super::metering::registered(state),
        park: api.genesis.park(),
        display_name: api.display_name.clone(),
        participants: registry
            .participants()
            .iter()
            .map(|(_, row)| row.clone())
            .collect(),
        points: registry
            .points()
            .iter()
            .map(|(_, row)| point_of(state, row))
            .collect(),
        meters: registry
            .meters()
            .iter()
            .map(|(_id, row): (&MeterId, _)| row.clone())
            .collect(),
        boundary: registry.boundary().iter().cloned().collect(),
        month_terms: state
            .months
            .terms()
            .map(|(from, terms)| RegisteredMonthTerms {
                from: *from,
                terms: *terms,
            })
            .collect(),
        month_close_from: state.months.from(),
        fair_from: state.fair_from(),
        nodes: nodes(view),
        tariffs: plain.chain(dated).collect(),
        calendars: registry
            .calendars()
            .years()
            .iter()
            .map(|(_, one)| one.clone())
            .collect(),
        terms: registry.terms_at(gate),
        fixed_terms: registry
            .terms()
            .map(|(&from, &terms)| RegisteredTerms { from, terms })
            .collect(),
        spot: spot(state),
        capacity: capacity(state),
        grid: state
            .months
            .grid()
            .terms()
            .map(|(from, terms)| RegisteredGridTerms {
                from: *from,
                terms: terms.clone(),
            })
            .collect(),
        factor: registry.factor_at(gate).clone(),
        // Released clients reject a list that has an unknown rule set.
        rules: Some(
            view.ledger()
                .activated()
                .filter(|it| *it != RuleSet::Leases)
                .collect(),
        ),
        bounds: bounds(gate),
        bounds_later: bounds(DeliveryInterval(u64::MAX)),
        halted: state.trading.halts.is_halted(gate),
        log: extent(view),
    };
    if let Some(from) = registry.leases().from() {
        served.start_leases(from).versions = registry.leases().iter().collect();
    }
    view.index
        .public_records()
        .for_each(|record| served.add_record(record));
    served
}

/// Prices that follow the market's; none where that was never signed.
fn spot(state: &LedgerState) -> Option<RegisteredSpot> {
    let spot = state.registry.spot();
    let terms = spot.terms().map(|(from, terms)| RegisteredSpotTerms {
        from: *from,
        terms: terms.clone(),
    });
    let terms: Vec<RegisteredSpotTerms> = terms.collect();
    let next = state.clock().next_gate;
    let estimate = |at| spot.expected(at).map(|(_, price)| price);
    let ahead = (0..=ORDER_HORIZON_INTERVALS).map(|later| estimate(next.plus(later)));
    let recent = (1..=2 * DeliveryInterval::PER_HOUR).map(|back| estimate(next.minus(back)));
    let listed = |mut prices: Vec<Option<_>>| {
        while prices.pop_if(|price| price.is_none()).is_some() {}
        prices.into_iter().map(Option::unwrap_or_default).collect()
    };
    (!terms.is_empty()).then(|| RegisteredSpot {
        terms,
        next,
        expected: listed(ahead.collect()),
        recent: listed(recent.collect()),
        missing_since: state.first_unpriced(),
    })
}

/// What the connection costs and who has contracted it; none where neither was ever signed.
pub(super) fn capacity(state: &LedgerState) -> Option<RegisteredCapacity> {
    let capacity = state.months.capacity();
    let prices = capacity
        .prices()
        .map(|(from, prices)| RegisteredCapacityPrices {
            from: *from,
            prices: *prices,
        });
    let contracts = capacity
        .contracts()
        .map(|((point, from), watts)| RegisteredContract {
            point: *point,
            from: *from,
            watts: *watts,
        });
    RegisteredCapacity::new(prices.collect(), contracts.collect())
}

/// A point and how it takes part in the surplus pool at the next gate.
pub(super) fn point_of(state: &LedgerState, point: &Point) -> RegisteredPoint {
    let (registry, gate) = (&state.registry, state.clock().next_gate);
    let (schedules, offset) = (&state.trading.schedules, registry.utc_offset_minutes());
    let instruction = state.instruction(point.id, gate.max(point.from));
    RegisteredPoint {
        point: point.clone(),
        enrolled: instruction.enrolled,
        ask_limit: instruction.ask_limit,
        bid_limit: instruction.bid_limit,
        retail: registry.point_terms(point, gate).map(|terms| terms.retail),
        scheduled: schedules.entry(point.id, gate, offset).cloned(),
        until: registry.tenancy().end(point.id),
    }
}

/// All nodes that the park ever had.
fn nodes(view: &View) -> Vec<RegisteredNode> {
    let members = view.ledger().members();
    let membership = members.membership();
    let node = |record: &NodeRecord| RegisteredNode {
        standing: membership.standing(record.id),
        wanted: members.wanted(record.id),
        ..RegisteredNode::of(record)
    };
    members.records().map(node).collect()
}
