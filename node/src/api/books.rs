//! Reads the month closes and notes of the ledger.

use std::sync::{Arc, Weak};

use wattle_client::api::ChangeReport;
use wattle_formats::books::{Books, ReconciliationInputs, Restatement};
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, IntervalRange, Timestamp};
use wattle_office::records::{ChangeLog, ParkBooks, ProposedMonths};
use wattle_ordered::Set;
use wattle_state::State;
use wattle_state::ledger::Ledger;

use super::Api;
use super::contributors::Contributors;
use super::declarations::DeclarationLog;
use super::failure::Failure;
use super::history::{ENTRIES_AT_ONCE, indexed};
use crate::event_loop::View;

/// Folds the monthly facts of the park and of one or all participants, in ledger order.
pub(super) async fn fold_monthly_facts<T: Default + Send + 'static>(
    api: &Api,
    only: Option<ParticipantId>,
    take: fn(&mut T, Option<ParticipantId>, Fact),
) -> Result<T, Failure> {
    let find = move |view: &View| {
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
        own.chain([(None, view.index.months())]).collect::<Vec<_>>()
    };
    api.read(find, move |found, log| {
        let mut entries = Vec::new();
        let mut result = T::default();
        for (owner, found) in found {
            entries.extend(
                indexed(found.leaves())?
                    .into_iter()
                    .map(|entry| (entry, owner)),
            );
        }
        entries.sort_unstable();
        for part in entries.chunks(ENTRIES_AT_ONCE) {
            let indexes: Vec<u64> = part.iter().map(|(entry, _)| *entry).collect();
            for ((_, fact), (_, owner)) in log.facts(&indexes)?.into_iter().zip(part) {
                take(&mut result, *owner, fact);
            }
        }
        Ok(result)
    })
    .await
}

/// What the node has read from the monthly facts and the office's events.
#[derive(Default)]
pub(super) struct ParkHistory {
    pub(super) books: Books,
    pub(super) changes: ChangeLog,
    pub(super) declarations: DeclarationLog,
    pub(super) contributors: Contributors,
    /// The events that the ledger reports as corrections, although they correct nothing.
    first_entries: Set<u64>,
    /// The treasurer's items, until an entry or a draft changes them.
    pub(super) items: Option<(Weak<ProposedMonths>, ChangeReport)>,
    /// The number of entries that it covers.
    size: u64,
}

/// Brings the park's books up to date, and works on them and the state at the same entry.
pub(super) async fn with_park_books<T: Send + 'static>(
    api: &Api,
    work: impl FnOnce(&mut Books, &State) -> T + Send + 'static,
) -> Result<T, Failure> {
    with_park_history(api, |history, ledger| {
        work(&mut history.books, ledger.state())
    })
    .await
}

/// A copy of the books, with the office's limit.
pub(super) async fn park_books(api: &Api) -> Result<ParkBooks, Failure> {
    let books = with_park_books(api, |books, _| books.clone()).await?;
    let limit = super::reconciliation::limit(api);
    Ok(ParkBooks { books, limit })
}

/// The same as [`with_park_books`], with the changes that browsers made.
pub(super) async fn with_park_history<T: Send + 'static>(
    api: &Api,
    work: impl FnOnce(&mut ParkHistory, &Ledger) -> T + Send + 'static,
) -> Result<T, Failure> {
    let mut shared = Arc::clone(&api.books).lock_owned().await;
    let find = |view: &View| {
        let index = &view.index;
        let state = view.ledger().state();
        let ids = || state.registry.participants().iter().map(|(id, _)| *id);
        let months =
            ids().map(|id| index.months_of(id, DeliveryInterval(0), DeliveryInterval(u64::MAX)));
        let documents: Vec<_> = months
            .chain([
                index.months(),
                index.records(),
                index.public_record_events(),
            ])
            .chain(index.changes())
            .collect();
        let funds: Vec<_> = ids()
            .map(|id| index.funds(id, Timestamp(0), Timestamp(u64::MAX)))
            .collect();
        (documents, funds, view.ledger().clone())
    };
    api.read(find, move |(documents, funds, ledger), log| {
        let mut new = Vec::new();
        for found in documents {
            new.extend(indexed(found.leaves())?);
        }
        for found in funds {
            // The event before a movement of funds tells a payout from a reversal.
            new.extend(
                indexed(found.leaves())?
                    .into_iter()
                    .flat_map(|leaf| [leaf - 1, leaf]),
            );
        }
        new.retain(|entry| *entry >= shared.size);
        new.sort_unstable();
        new.dedup();

        // After a failure, the next request starts from nothing, so that no entry counts twice.
        let mut cached = std::mem::take(&mut *shared);
        for part in new.chunks(ENTRIES_AT_ONCE) {
            for (index, entry) in part.iter().zip(log.entries(part)?) {
                if let Entry::Derived { fact, .. } = &entry
                    && let Some(event) = cached.books.first_entry(fact)
                {
                    cached.first_entries.insert(event);
                }
                if let Entry::Derived {
                    participant: Some(participant),
                    fact,
                    ..
                } = &entry
                {
                    cached.contributors.read(*participant, fact);
                }
                cached.books.read_entry(&entry);
                #[cfg(test)]
                crate::panics::tests::trip(&format!("entry-{index}"));
                cached.changes.read(*index, &entry, &ledger);
                cached.declarations.read(&entry, ledger.state());
                cached.items = None;
                cached.size = index + 1;
            }
        }
        let result = work(&mut cached, &ledger);
        *shared = cached;
        Ok(result)
    })
    .await
}

/// The events that correct nothing, by the verifier's rule. A sharing rate is judged at the close.
pub(super) async fn first_entries(api: &Api) -> Result<Set<u64>, Failure> {
    with_park_history(api, |history, ledger| {
        let mut inputs = ReconciliationInputs::default();
        ledger.state().observe(&mut inputs, &history.books, &[]);
        let unexplained = history.books.unexplained_entries(&inputs);
        history
            .first_entries
            .iter()
            .copied()
            .filter(|it| !unexplained.contains_key(it))
            .collect()
    })
    .await
}

/// The true-ups and notes for a period.
pub(super) async fn restatements_of(
    api: &Api,
    only: Option<ParticipantId>,
    period: IntervalRange,
) -> Result<Vec<Restatement>, Failure> {
    let open = api.ask(|view| {
        view.ledger()
            .state()
            .runs
            .course()
            .map(|course| course.month)
    });
    // Only closed months have any.
    if open.await?.is_none_or(|open| open <= period.first) {
        return Ok(Vec::new());
    }
    let offset = api.genesis.body().utc_offset_minutes;
    if only.is_none() {
        return with_park_books(api, move |books, _| {
            books.restatements(period.into(), offset)
        })
        .await;
    }
    let own = fold_monthly_facts(api, only, |books: &mut Books, owner, fact| {
        books.read(owner, &fact)
    });
    Ok(own.await?.restatements(period.into(), offset))
}
