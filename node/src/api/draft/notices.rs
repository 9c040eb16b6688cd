//! Caches the payment notices, whose calculation is a draft of its own.

use std::sync::{Arc, Mutex, PoisonError};

use tokio::runtime::Handle;
use wattle_formats::books::ResaleLimit;
use wattle_office::Park;
use wattle_office::plan::Refusal;
use wattle_office::records::Notices;
use wattle_state::ledger::Ledger;
use wattle_words::language::{Language, current_language};

use super::basis::Basis;
use crate::api::failure::Failure;
use crate::api::{Api, books, reconciliation, requests};

/// The lock admits one calculation at a time.
#[derive(Default)]
pub(super) struct NoticeCache(Mutex<Option<CachedNotices>>);

struct CachedNotices {
    basis: Basis,
    language: Language,
    limit: ResaleLimit,
    notices: Result<Arc<Notices>, Refusal>,
}

/// The notices of a copy of the node's ledger. It blocks.
pub(in crate::api) fn notices(
    api: &Api,
    ledger: &Ledger,
    park: Park<'_>,
) -> Result<Result<Arc<Notices>, Refusal>, Failure> {
    let runtime = Handle::current();
    let cache = api.drafts.notices.0.lock();
    let mut cache = cache.unwrap_or_else(PoisonError::into_inner);
    let language = current_language();
    let limit = reconciliation::limit(api);
    cache.take_if(|cached| cached.language != language || cached.limit != limit);
    if let Some(cached) = &*cache {
        let basis = cached.basis.clone();
        if runtime.block_on(api.ask(move |view| basis.has_same_past(view)))? {
            return Ok(cached.notices.clone());
        }
    }

    let books = runtime.block_on(books::park_books(api))?;
    let waiting = runtime.block_on(requests::waiting(api))?;
    let cached = cache.insert(CachedNotices {
        basis: Basis::of(ledger),
        language,
        limit,
        notices: Notices::of(ledger, &books, &waiting, park).map(Arc::new),
    });
    Ok(cached.notices.clone())
}
