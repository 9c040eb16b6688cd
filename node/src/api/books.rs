//! Reads the month closes and notes of the ledger.

use wattle_formats::books::{Books, Restatement};
use wattle_formats::derived::Fact;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;

use super::Api;
use super::failure::Failure;
use super::market::read;
use super::private::facts;
use super::usage::Range;

/// The number of entries that are decoded at a time.
const ENTRIES_AT_ONCE: usize = 1_024;

/// Folds the monthly facts of the park and of one or all participants, in ledger order.
pub(super) async fn fold_monthly_facts<T: Default + Send + 'static>(
    api: &Api,
    only: Option<ParticipantId>,
    take: fn(&mut T, Option<ParticipantId>, Fact),
) -> Result<T, Failure> {
    let indexed = api.ask(move |view| {
        let all = view
            .ledger()
            .state()
            .registry
            .participants()
            .iter()
            .map(|(id, _)| *id);
        let own = all.filter(|id| only.is_none_or(|only| only == *id));
        let own = own.map(|id| {
            (
                Some(id),
                view.index
                    .months_of(id, DeliveryInterval(0), DeliveryInterval(u64::MAX)),
            )
        });
        (
            own.chain([(None, view.index.months())]).collect::<Vec<_>>(),
            view.history.open_bundle(),
        )
    });
    let ((found, open), api) = (indexed.await?, api.clone());
    let fold = tokio::task::spawn_blocking(move || {
        let (mut entries, mut result) = (Vec::new(), T::default());
        for (owner, found) in found {
            entries.extend(
                read(found.leaves())?
                    .into_iter()
                    .map(|entry| (entry, owner)),
            );
        }
        entries.sort_unstable();
        for part in entries.chunks(ENTRIES_AT_ONCE) {
            let indexes: Vec<u64> = part.iter().map(|(entry, _)| *entry).collect();
            for ((_, fact), (_, owner)) in facts(&api, &indexes, &open)?.into_iter().zip(part) {
                take(&mut result, *owner, fact);
            }
        }
        Ok(result)
    });
    fold.await.map_err(|_| Failure::stopping())?
}

/// The books of one participant or of the whole park.
pub(super) async fn books_of(api: &Api, only: Option<ParticipantId>) -> Result<Books, Failure> {
    fold_monthly_facts(api, only, |books: &mut Books, owner, fact| {
        books.read(owner, &fact)
    })
    .await
}

/// The true-ups and notes for a period.
pub(super) async fn restatements_of(
    api: &Api,
    only: Option<ParticipantId>,
    period: Range,
) -> Result<Vec<Restatement>, Failure> {
    let open = api.ask(|view| {
        view.ledger()
            .state()
            .runs
            .course()
            .map(|course| course.month)
    });
    // Only closed months have any.
    if open.await?.is_none_or(|open| open <= period.0) {
        return Ok(Vec::new());
    }
    Ok(books_of(api, only)
        .await?
        .restatements(period, api.genesis.body().utc_offset_minutes))
}
