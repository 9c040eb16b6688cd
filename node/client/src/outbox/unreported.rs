//! Orders that failed, and that a later command has delivered.
//!
//! Whoever typed such an order has seen only an error, and may type it again. A copy in
//! `unreported/` lets that command report the original outcome instead of ordering twice.

use wattle_formats::event::{Action, OrderItem, SignedEvent};
use wattle_market::interval::{DeliveryInterval, Timestamp};

use super::{Outbox, OutboxError};
use crate::durable;

impl Outbox {
    /// The delivered placements whose outcome their own command has not reported, in sequence.
    /// Those whose last interval has ended at `now` are dropped.
    ///
    /// # Errors
    /// If the outbox cannot be read.
    pub fn unreported(&self, now: Timestamp) -> Result<Vec<SignedEvent>, OutboxError> {
        let copies = self.copies();
        if !copies.folder.exists() {
            return Ok(Vec::new());
        }

        let mut current = Vec::new();
        for event in copies.waiting()? {
            let last = last_interval(&event.body().action);
            if last.is_some_and(|last| now < last.next().start()) {
                current.push(event);
            } else {
                copies.remove(&event)?;
            }
        }
        Ok(current)
    }

    /// Drops an event from [`Outbox::unreported`], if it is there.
    ///
    /// # Errors
    /// If its copy cannot be removed.
    pub fn forget_unreported(&self, event: &SignedEvent) -> Result<(), OutboxError> {
        self.copies().remove(event)
    }

    /// Keeps a copy of a placement, before it is sent on another command's behalf.
    pub(crate) fn keep_unreported(&self, event: &SignedEvent) -> Result<(), OutboxError> {
        let body = event.body();
        if last_interval(&body.action).is_none() {
            return Ok(());
        }

        // An agent never asks for its copies, which would pile up.
        self.unreported(body.issued_at)?;
        let copies = self.copies();
        durable::create_folder(&copies.folder)
            .and_then(|()| durable::replace(&copies.path(event), event.bytes()))
            .map_err(|source| copies.failed(source))
    }

    /// The copies are stored as queued events are.
    pub(super) fn copies(&self) -> Outbox {
        let folder = self.folder.join("unreported");
        Outbox { folder }
    }
}

/// The independent orders that an action places.
pub fn placed_orders(action: &Action) -> Vec<OrderItem> {
    match action {
        Action::PlaceOrders(items) => items.clone(),
        Action::PlaceOrdersWith(items) | Action::PlaceImmediate(items) => {
            items.iter().map(|item| item.order).collect()
        }
        _ => Vec::new(),
    }
}

/// `None` unless the action is a placement.
fn last_interval(action: &Action) -> Option<DeliveryInterval> {
    match action {
        Action::PlaceBundle { legs, .. } => legs.iter().map(|leg| leg.interval).max(),
        _ => placed_orders(action).iter().map(|item| item.interval).max(),
    }
}
