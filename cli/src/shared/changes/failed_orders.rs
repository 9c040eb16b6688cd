//! Orders whose command ended in an error. They are signed, and a node may hold them, so they
//! cannot be discarded. They count as placed until the ledger says otherwise.

use tr::tr;
use wattle_client::api::{EventState, OpenOrder};
use wattle_client::outbox::placed_orders;
use wattle_client::{ClientError, Outcome};
use wattle_formats::event::{Action, OrderChange, OrderId, SignedEvent};
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_office::plan::order::FailedOrder;

use crate::shared::arguments::order_name::short;
use crate::shared::changes::review::warn;
use crate::shared::client::park::{Park, RecordedEvent};
use crate::shared::terminal::failure::Failure;

/// A failed placement that a command repeats.
pub(crate) struct Repeat {
    pub(crate) recorded: RecordedEvent,
    /// Its orders that were since cancelled, changed or closed without a fill.
    pub(crate) closed: Vec<String>,
}

/// The failed placement that this command repeats, if any of it still stands. It may be that of a
/// key that an invitation has replaced, because an equal action names the same tenant's point.
pub(crate) fn repeated(
    is_same: impl Fn(&Action) -> bool,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<Option<Repeat>, Failure> {
    let matches = |event: &SignedEvent| is_same(&event.body().action);
    let outbox = park.outbox()?;
    for event in left_behind(key, park)?.into_iter().filter(matches) {
        send_queue_of(&event.body().author, key, park)?;
    }

    for event in delivered(park)?.into_iter().filter(matches) {
        let repeat = standing(&event, key, park)?;
        outbox.forget_unreported(&event)?;
        if repeat.is_some() {
            let text = tr!(
                "An earlier attempt has placed this order, so it is not placed again. For a \
                 second one, repeat the command."
            );
            inform!("{text}");
            return Ok(repeat);
        }
    }
    Ok(None)
}

/// Whether a dry run repeats a failed placement that still counts, which it then says.
pub(crate) fn would_repeat(
    is_same: impl Fn(&Action) -> bool,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<bool, Failure> {
    let mut events = failed(key, park)?;
    events.retain(|event| is_same(&event.body().action));
    let is_repeat = !counting_among(&events, key, park).is_empty();
    if is_repeat {
        let text = tr!("An earlier attempt has placed this order, so it would not be added.");
        inform!("{text}");
    }
    Ok(is_repeat)
}

/// Sends an author's queue. Without its key, an event that the ledger refuses is only dropped.
fn send_queue_of(author: &PublicKey, key: &SigningKey, park: &Park<'_>) -> Result<(), Failure> {
    if *author == key.public() {
        return park.send_waiting(key);
    }

    for event in queue(author, park)? {
        if let Err(failure) = park.send(&event)
            && queue(author, park)?.contains(&event)
        {
            return Err(failure);
        }
    }
    Ok(())
}

/// The queued orders that the ledger lacks, and that can still trade.
pub(crate) fn unconfirmed(key: &PublicKey, park: &Park<'_>) -> Result<Vec<OpenOrder>, Failure> {
    let mut all = Vec::new();
    for event in queue(key, park)? {
        let mut own = orders(&event);
        own.retain(|order| order.interval >= park.status.next_gate);
        let is_recorded = || {
            let state = park.client.event(&event.hash());
            matches!(state, Ok(EventState::Committed(_)))
        };
        if !own.is_empty() && !is_recorded() {
            all.append(&mut own);
        }
    }
    Ok(all)
}

/// The open orders of the participant with this key, and then the key's unconfirmed ones.
pub(crate) fn open_orders(park: &Park<'_>, key: &SigningKey) -> Result<Vec<OpenOrder>, Failure> {
    let participant = park.holder(&key.public())?;
    let mut open = park.private_client(key.clone()).orders(participant)?.orders;
    open.extend(unconfirmed(&key.public(), park)?);
    Ok(open)
}

/// All failed orders that count: those that are unconfirmed, open as they were typed, or filled.
pub(crate) fn counting(key: &SigningKey, park: &Park<'_>) -> Result<Vec<FailedOrder>, Failure> {
    Ok(counting_among(&failed(key, park)?, key, park))
}

fn counting_among(events: &[SignedEvent], key: &SigningKey, park: &Park<'_>) -> Vec<FailedOrder> {
    let typed = Vec::from_iter(events.iter().flat_map(orders));
    let intervals = || typed.iter().map(|order| order.interval);
    let Some((from, to)) = intervals().min().zip(intervals().max()) else {
        return Vec::new();
    };

    // Without the ledger's lists, any of them may be open.
    let open = open_orders(park, key).unwrap_or_else(|_| typed.clone());
    let client = park.private_client(key.clone());
    let holder = park.holder(&key.public()).ok();
    let fills = holder.and_then(|id| client.trades(id, from, to).ok());
    let fills = fills.map(|fills| fills.trades).unwrap_or_default();

    let counted = |mut typed: OpenOrder| {
        let is_open = open.iter().any(|open| is_unchanged(&typed, open));
        let has_traded = fills.iter().any(|fill| fill.order == typed.order);
        typed.order = short(&typed.order, &key.public());
        (is_open || has_traded).then_some(FailedOrder { typed, is_open })
    };
    typed.into_iter().filter_map(counted).collect()
}

/// The last change of an order that is still queued, and that a new one would therefore follow.
pub(crate) fn queued_change(
    order: OrderId,
    key: &PublicKey,
    park: &Park<'_>,
) -> Result<Option<OrderChange>, Failure> {
    let mut last = None;
    for event in queue(key, park)? {
        if let Action::ChangeOrders(changes) = &event.body().action {
            let own = changes.iter().rfind(|change| change.order == order);
            last = own.copied().or(last);
        }
    }
    Ok(last)
}

/// Sends the queue before a cancellation or change of an order in it, which can only follow it.
/// During an outage, that command is queued too.
pub(crate) fn deliver_first(
    is_meant: impl Fn(&OpenOrder) -> bool,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<(), Failure> {
    if unconfirmed(&key.public(), park)?.iter().any(is_meant) {
        warn(&tr!(
            "an unconfirmed order reaches the park first, so it may fill or become firm"
        ));
        let _ = park.send_waiting(key);
    }
    Ok(())
}

/// The orders of a signed event, with the IDs that they get.
pub(crate) fn orders(event: &SignedEvent) -> Vec<OpenOrder> {
    let items = (0..).zip(placed_orders(&event.body().action));
    items
        .map(|(place, item)| OpenOrder {
            order: id(event, place),
            point: item.point,
            interval: item.interval,
            side: item.side,
            quantity: item.quantity,
            limit: item.limit,
            reserved: None,
        })
        .collect()
}

pub(crate) fn id(event: &SignedEvent, item: u16) -> String {
    let body = event.body();
    let id = OrderId {
        key: body.author,
        sequence: body.sequence,
        item,
    };
    id.to_string()
}

fn is_unchanged(typed: &OpenOrder, open: &OpenOrder) -> bool {
    (&typed.order, typed.quantity, typed.limit) == (&open.order, open.quantity, open.limit)
}

fn queue(key: &PublicKey, park: &Park<'_>) -> Result<Vec<SignedEvent>, Failure> {
    Ok(park.outbox()?.queued(key)?)
}

fn delivered(park: &Park<'_>) -> Result<Vec<SignedEvent>, Failure> {
    Ok(park.outbox()?.unreported(park.status.park_time_ms)?)
}

fn left_behind(key: &SigningKey, park: &Park<'_>) -> Result<Vec<SignedEvent>, Failure> {
    let outbox = park.outbox()?;
    Ok(outbox.left_behind(&key.public(), park.settings.timeout)?)
}

fn failed(key: &SigningKey, park: &Park<'_>) -> Result<Vec<SignedEvent>, Failure> {
    Ok([left_behind(key, park)?, delivered(park)?].concat())
}

/// A delivered placement's outcome, unless a restore has discarded it, or all of its orders were
/// cancelled or changed without a fill. The ledger knows that, whichever device did it.
fn standing(
    event: &SignedEvent,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<Option<Repeat>, Failure> {
    // A node that does not know the event may only be behind, which sending it again settles.
    let answer = match park.client.event(&event.hash()) {
        Ok(EventState::Committed(outcome)) => Ok(Outcome::Committed(outcome)),
        _ => park.client.submit(event, park.settings.timeout),
    };
    let outcome = match answer {
        Ok(Outcome::Committed(outcome)) => outcome,
        Err(ClientError::Refused(refusal)) if refusal.is_final() => return Ok(None),
        Ok(Outcome::Pending(_)) => {
            let detail = tr!("the node is still syncing");
            return Err(ClientError::NoQuorum { detail }.into());
        }
        Err(error) => return Err(error.into()),
    };

    let participant = park.holder(&key.public())?;
    let client = park.private_client(key.clone());
    let typed = orders(event);
    let intervals = || typed.iter().map(|order| order.interval);
    let mut closed = Vec::new();
    let (stands, extent) = match intervals().min().zip(intervals().max()) {
        Some((from, to)) => {
            let open = client.orders(participant)?;
            let fills = client.trades(participant, from, to)?.trades;
            let stands = |order: &OpenOrder| {
                open.orders.iter().any(|open| is_unchanged(order, open))
                    || fills.iter().any(|fill| fill.order == order.order)
            };
            let others = typed.iter().filter(|order| !stands(order));
            closed.extend(others.map(|order| order.order.clone()));
            (closed.len() < typed.len(), open.log)
        }
        None => {
            let now = park.status.next_gate;
            let blocks = client.bundles(participant, now, now)?;
            let name = id(event, 0);
            let is_open = blocks.open.iter().any(|block| block.bundle == name);
            (is_open, blocks.log)
        }
    };

    let is_node_behind = extent.committed <= outcome.leaf;
    closed.retain(|_| !is_node_behind);
    let event = event.clone();
    let recorded = RecordedEvent { event, outcome };
    Ok((stands || is_node_behind).then_some(Repeat { recorded, closed }))
}
