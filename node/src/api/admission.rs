//! Limits the requests of each key, and the memory that unsent responses hold.
//!
//! A request keeps its key's slot until its response has left the process. A client that does not
//! read its responses therefore stops only itself.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody as _};
use axum::extract::Request;
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use wattle_formats::keys::PublicKey;

use super::failure::{Failure, within_time};
use crate::panics::lock;

/// The requests of one key that are being answered or sent.
const KEY_SLOTS: usize = 4;
/// Further requests of that key that may wait for a slot, and for how long.
const KEY_WAITING_MAX: usize = 16;
const KEY_WAIT: Duration = Duration::from_secs(5);
/// A response of this size fits into the socket's buffer at once.
const SMALL_BYTES: usize = 64 * 1024;
/// Unsent responses to all keys, and to anonymous clients.
const MEMBERS_BYTES: usize = 48 << 20;
const VISITORS_BYTES: usize = 16 << 20;
/// A larger response counts as this much, so that one key cannot use the whole allowance.
const CHARGE_MAX: usize = 8 << 20;

const _: () = assert!(KEY_SLOTS * CHARGE_MAX < MEMBERS_BYTES);

pub(super) struct Admission {
    keys: Mutex<BTreeMap<PublicKey, Weak<Semaphore>>>,
    members: Arc<Semaphore>,
    visitors: Arc<Semaphore>,
}

/// Holds a request's slot once its key is known.
#[derive(Clone, Default)]
struct Slot(Arc<OnceLock<OwnedSemaphorePermit>>);

impl Default for Admission {
    fn default() -> Admission {
        Admission {
            keys: Mutex::default(),
            members: Arc::new(Semaphore::new(MEMBERS_BYTES)),
            visitors: Arc::new(Semaphore::new(VISITORS_BYTES)),
        }
    }
}

impl Admission {
    /// Gives a request one of its key's slots, unless it has one.
    pub(super) async fn admit(&self, parts: &Parts, key: PublicKey) -> Result<(), Failure> {
        let slot = parts.extensions.get::<Slot>().cloned();
        let Some(Slot(slot)) = slot.filter(|slot| slot.0.get().is_none()) else {
            return Ok(());
        };
        let slots = self.slots_of(key);
        if Arc::strong_count(&slots) > KEY_SLOTS + KEY_WAITING_MAX {
            return Err(Failure::too_many_requests());
        }
        let Ok(Ok(permit)) = tokio::time::timeout(KEY_WAIT, slots.acquire_owned()).await else {
            return Err(Failure::too_many_requests());
        };
        let _ = slot.set(permit);
        Ok(())
    }

    fn slots_of(&self, key: PublicKey) -> Arc<Semaphore> {
        let mut keys = lock(&self.keys);
        keys.get(&key).and_then(Weak::upgrade).unwrap_or_else(|| {
            let slots = Arc::new(Semaphore::new(KEY_SLOTS));
            keys.retain(|_, slots| slots.strong_count() > 0);
            keys.insert(key, Arc::downgrade(&slots));
            slots
        })
    }
}

/// A body with what it holds until the connection has written and dropped it.
struct PendingBody {
    bytes: Bytes,
    _held: (Slot, OwnedSemaphorePermit),
}

impl AsRef<[u8]> for PendingBody {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// Charges a large response to its client's allowance. Streams limit their own buffers.
pub(super) async fn limit(admission: &Admission, mut request: Request, next: Next) -> Response {
    let slot = Slot::default();
    request.extensions_mut().insert(slot.clone());
    let response = within_time(request, next).await;
    let length = response.body().size_hint().exact().unwrap_or(0) as usize;
    if length <= SMALL_BYTES {
        return response;
    }
    let allowance = match slot.0.get() {
        Some(_) => &admission.members,
        None => &admission.visitors,
    };
    let charge = Arc::clone(allowance).try_acquire_many_owned(length.min(CHARGE_MAX) as u32);
    let Ok(charge) = charge else {
        return Failure::overloaded().into_response();
    };
    let (parts, body) = response.into_parts();
    match axum::body::to_bytes(body, length).await {
        Ok(bytes) => {
            let _held = (slot, charge);
            let body = Body::from(Bytes::from_owner(PendingBody { bytes, _held }));
            Response::from_parts(parts, body)
        }
        Err(error) => Failure::internal("prepare a response", &error).into_response(),
    }
}
