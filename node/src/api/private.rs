//! Endpoints restricted to the participant concerned and to administrative roles.

use super::Api;
use super::access::Reader;
use super::extent::extent;
use super::failure::Failure;
use super::history::indexed;
use super::market::range;
use super::query::Parameters;
use crate::event_loop::View;
use crate::index::{Index, LeafCursor};
use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{
    Balance, Entries, EntryRecord, JointPart, OpenOrder, OpenOrders, Trade, Trades,
};
use wattle_formats::books::narrow;
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::export::unsealed;
use wattle_formats::log::tiles::TILE_WIDTH;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::order::Side;
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::journal::AccountId;

/// The most entries per response. A longer range is truncated.
const ENTRIES_MAX: u64 = 1_000;

/// `GET /v1/orders?participant=N`.
pub(super) async fn orders(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<OpenOrders>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant"])?;
    let participant = participant(&parameters, reader)?;
    Ok(Json(orders_of(&api, participant).await?))
}

/// A participant's open orders.
pub(super) async fn orders_of(
    api: &Api,
    participant: ParticipantId,
) -> Result<OpenOrders, Failure> {
    api.ask(move |view| {
        let orders = view.ledger().state().orders.of_participant(participant);
        let open = orders.map(|(id, order)| OpenOrder {
            order: id.to_string(),
            point: order.item.point,
            interval: order.item.interval,
            side: order.item.side,
            quantity: order.item.quantity,
            limit: order.item.limit,
            reserved: Some(order.reserved),
        });
        OpenOrders {
            participant,
            orders: open.collect(),
            schedules: super::pool::schedules(view.ledger().state(), participant),
            log: extent(view),
        }
    })
    .await
}

/// `GET /v1/balance?participant=N`.
pub(super) async fn balance(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Balance>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant"])?;
    let participant = participant(&parameters, reader)?;
    Ok(Json(balance_of(&api, participant).await?))
}

/// A participant's balance and available funds.
pub(super) async fn balance_of(api: &Api, participant: ParticipantId) -> Result<Balance, Failure> {
    let account = api.ask(move |view| {
        let state = view.ledger().state();
        let is_registered = state.registry.participants().contains(&participant);
        is_registered.then(|| {
            let account = state.accounts.get(AccountId::Participant(participant));
            (account, extent(view))
        })
    });
    let (account, log) = account.await?.ok_or_else(|| unknown(participant))?;
    Ok(Balance {
        participant,
        balance: account.balance,
        reserved: account.reserved,
        credit_limit: account.credit_limit,
        available: Money(narrow(account.available())),
        log,
    })
}

/// `GET /v1/trades?participant=N&from=N&to=N`.
pub(super) async fn trades(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Trades>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "from", "to", "lapsed"])?;
    let participant = participant(&parameters, reader)?;
    let range = range(&parameters)?;
    Ok(Json(match parameters.optional("lapsed")? {
        Some(true) => lapsed_of(&api, participant, range.into()).await?,
        _ => trades_of(&api, participant, range.into()).await?,
    }))
}

/// A participant's filled orders.
pub(super) async fn trades_of(
    api: &Api,
    participant: ParticipantId,
    range: IntervalRange,
) -> Result<Trades, Failure> {
    closed_orders(api, participant, range, Index::trades).await
}

/// A participant's orders that closed without any fill.
pub(super) async fn lapsed_of(
    api: &Api,
    participant: ParticipantId,
    range: IntervalRange,
) -> Result<Trades, Failure> {
    closed_orders(api, participant, range, Index::lapsed).await
}

async fn closed_orders(
    api: &Api,
    participant: ParticipantId,
    range: IntervalRange,
    search: fn(&Index, ParticipantId, DeliveryInterval, DeliveryInterval) -> LeafCursor,
) -> Result<Trades, Failure> {
    let find = move |view: &View| {
        (
            search(view.index, participant, range.first, range.last),
            extent(view),
        )
    };
    api.read(find, move |(found, extent), log| {
        // A bundle's one leaf stands for all its legs.
        let facts = log.facts(&indexed(found.leaves())?)?.into_iter();
        let trades = facts.flat_map(|(leaf, fact)| legs(leaf, fact, range.first, range.last));
        Ok(Trades {
            participant,
            trades: trades.collect(),
            log: extent,
        })
    })
    .await
}

/// A fact as legs of trades; a bundle's are those for intervals `from` to `to`.
fn legs(leaf: u64, fact: Fact, from: DeliveryInterval, to: DeliveryInterval) -> Vec<Trade> {
    let (order, item, filled, price, role, joint) = match fact {
        Fact::OrderClosed {
            order,
            item,
            filled,
            price,
        } => (
            order,
            item,
            filled,
            price.unwrap_or(Price::ZERO),
            None,
            None,
        ),
        Fact::OrderMatched {
            order,
            item,
            filled,
            price,
            role,
        } => (order, item, filled, price, Some(role), None),
        Fact::JointFilled {
            order,
            item,
            filled,
            price,
        } => (order, item, filled, price, None, Some(JointPart::Order)),
        Fact::BundleClosed {
            bundle,
            point,
            legs,
            prices,
            ..
        } => {
            let priced = legs.iter().zip(prices);
            let asked = priced.filter(|(leg, _)| (from..=to).contains(&leg.interval));
            let trades = asked.map(|(leg, price)| Trade {
                leaf,
                order: bundle.to_string(),
                point,
                interval: leg.interval,
                side: leg.side,
                ordered: leg.quantity,
                filled: leg.quantity,
                price,
                role: None,
                joint: Some(JointPart::Bundle),
                amount: amount(leg.side, leg.quantity, price),
            });
            return trades.collect();
        }
        _ => return Vec::new(),
    };
    vec![Trade {
        leaf,
        order: order.to_string(),
        point: item.point,
        interval: item.interval,
        side: item.side,
        ordered: item.quantity,
        filled,
        price,
        role,
        joint,
        amount: amount(item.side, filled, price),
    }]
}

/// Positive if the participant receives the money.
fn amount(side: Side, filled: WattHours, price: Price) -> Money {
    let cost = filled.cost(price).unwrap_or_default();
    match side {
        Side::Buy => cost.checked_neg().unwrap_or_default(),
        Side::Sell => cost,
    }
}

/// `GET /v1/entries?from=N&count=N`: leaves as JSON.
pub(super) async fn entries(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Entries>, Failure> {
    reader.check_office()?;
    let parameters = Parameters::parse(query.as_deref(), &["from", "count"])?;
    let from: u64 = parameters.required("from")?;
    let count = parameters
        .optional("count")?
        .unwrap_or(ENTRIES_MAX)
        .min(ENTRIES_MAX);
    let find = |view: &View| (view.history.size(), extent(view));
    api.read(find, move |(size, extent), log| {
        let indexes: Vec<u64> = (from..size.min(from.saturating_add(count))).collect();
        let entries = indexes.iter().zip(log.entries(&indexes)?);
        Ok(Json(Entries {
            entries: entries.map(|(at, it)| entry_record(*at, &it)).collect(),
            log: extent,
        }))
    })
    .await
}

/// `GET /v1/leaves?from=N&count=N`.
pub(super) async fn leaves(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Vec<u8>, Failure> {
    reader.check_office()?;
    let parameters = Parameters::parse(query.as_deref(), &["from", "count"])?;
    let from: u64 = parameters.required("from")?;
    let count = parameters.required::<u64>("count")?.min(TILE_WIDTH.into());
    api.read(
        |view| view.history.size(),
        move |size, log| {
            let indexes: Vec<u64> = (from..size.min(from.saturating_add(count))).collect();
            Ok(unsealed::encode(from, &log.leaves(&indexes)?))
        },
    )
    .await
}

fn entry_record(index: u64, entry: &Entry) -> EntryRecord {
    let hex = wattle_formats::hex::encode;
    let (participant, value) = match entry {
        Entry::Genesis(signed) => (None, serde_json::json!({ "signed": hex(signed) })),
        Entry::Batch { header, dropped } => {
            let dropped: Vec<_> = dropped
                .iter()
                .map(|dropped| serde_json::json!({"place": dropped.place, "event": dropped.event}))
                .collect();
            let header = serde_json::json!({ "header": hex(header), "dropped": dropped });
            (None, header)
        }
        Entry::Event { signed, outcome } => {
            let event = wattle_formats::event::SignedEvent::parse(signed).ok();
            let body = event.as_ref().map(|event| event.body());
            let value = serde_json::json!({
                "signed": hex(signed),
                "author": body.map(|body| body.author),
                "sequence": body.map(|body| body.sequence),
                "action": body.map(|body| body.action.name()),
                "outcome": outcome,
            });
            (None, value)
        }
        Entry::Derived {
            participant,
            blind,
            fact,
        } => {
            let value = serde_json::json!({ "blind": blind, "fact": fact });
            (*participant, value)
        }
        Entry::Seal { state_root } => (None, serde_json::json!({ "state_root": state_root })),
        Entry::Recovery(request) => {
            let signed = hex(&request.to_file());
            let restore = request.operation.restore();
            (
                None,
                serde_json::json!({ "signed": signed, "restore": restore }),
            )
        }
        Entry::Voters {
            change,
            voters,
            learners,
        } => {
            let value =
                serde_json::json!({ "change": change, "voters": voters, "learners": learners });
            (None, value)
        }
    };
    EntryRecord {
        index,
        kind: entry.kind().to_owned(),
        participant,
        value,
    }
}

pub(super) fn participant(
    parameters: &Parameters,
    reader: Reader,
) -> Result<ParticipantId, Failure> {
    let participant = ParticipantId(parameters.required("participant")?);
    reader.check(participant)?;
    Ok(participant)
}

fn unknown(participant: ParticipantId) -> Failure {
    Failure::not_found(format!(
        "participant {participant} was not found; check the ID in the registry"
    ))
}
