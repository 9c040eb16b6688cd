//! The state that an export starts from: its genesis, or the snapshot of a cut.

use wattle_formats::books::{Booking, Books, Restatement};
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::export::{self, Entries, EntriesError, IndexedEntry, Source};
use wattle_formats::holders::{HeldPoint, Holders};
use wattle_market::interval::DeliveryInterval;
use wattle_state::ledger::Ledger;
use wattle_verify::coverage::{CompleteFrom, Coverage};
use wattle_verify::start::read_state;

/// An export and its opening state.
pub struct Opening<'a> {
    source: &'a dyn Source,
    /// The ledger before the first of [`Opening::entries`].
    pub ledger: Ledger,
}

impl<'a> Opening<'a> {
    /// Reads the opening state without verifying it.
    ///
    /// # Errors
    /// [`EntriesError`].
    pub fn read(source: &'a dyn Source) -> Result<Opening<'a>, EntriesError> {
        let ledger = match export::genesis(source) {
            Err(EntriesError::Cut) => {
                read_state(source).map_err(|reason| EntriesError::Bundle {
                    first: 0,
                    reason: reason.to_string(),
                })?
            }
            genesis => Ledger::found(&genesis?),
        };
        Ok(Opening { source, ledger })
    }

    /// The first intervals that the export covers completely.
    pub fn complete_from(&self) -> CompleteFrom {
        CompleteFrom::after(self.ledger.state())
    }

    /// The entries that follow the opening state.
    ///
    /// # Errors
    /// [`EntriesError`].
    pub fn entries(
        &self,
    ) -> Result<impl Iterator<Item = Result<IndexedEntry, EntriesError>> + use<'a>, EntriesError>
    {
        Ok(Entries::open_partial(self.source)?.starting_at(self.ledger.size()))
    }

    /// Counts the settlements from `from` to `to`, inclusive.
    ///
    /// # Errors
    /// [`EntriesError`].
    pub fn coverage(
        &self,
        (from, to): (DeliveryInterval, DeliveryInterval),
    ) -> Result<Coverage, EntriesError> {
        let (mut coverage, mut books) = (Coverage::default(), Books::default());
        for entry in self.entries()? {
            if let Entry::Derived {
                participant, fact, ..
            } = entry?.entry
            {
                books.read(participant, &fact);
                let interval = match (&fact, Booking::of(&fact)) {
                    (Fact::RunHeld { interval, .. }, _) => Some(*interval),
                    (_, Booking::Meter(row)) => Some(row.last).filter(|_| from <= row.first),
                    _ => fact.place().interval,
                };
                if interval.is_some_and(|interval| (from..=to).contains(&interval)) {
                    coverage.count(&fact);
                }
            }
        }
        for change in self.restatements(&books, (from, to)) {
            coverage.add(&change.energy());
        }
        Ok(coverage)
    }

    /// The books of the whole park after the last entry.
    ///
    /// # Errors
    /// [`EntriesError`].
    pub fn books(&self) -> Result<Books, EntriesError> {
        let mut books = Books::continued(self.ledger.state().invoiced_debts());
        for entry in self.entries()? {
            books.read_entry(&entry?.entry);
        }
        Ok(books)
    }

    /// The restatements of the part of a period that the export covers.
    pub(crate) fn restatements(
        &self,
        books: &Books,
        (from, to): (DeliveryInterval, DeliveryInterval),
    ) -> Vec<Restatement> {
        let from = from.max(self.complete_from().settlements);
        books.restatements((from, to), self.ledger.genesis().body().utc_offset_minutes)
    }

    /// Fails if some settlements from `from` onward precede the export.
    pub(crate) fn covering(self, from: DeliveryInterval) -> Result<Opening<'a>, EntriesError> {
        match from >= self.complete_from().settlements {
            true => Ok(self),
            false => Err(EntriesError::Cut),
        }
    }

    /// The keys, names and points of the opening state.
    pub(crate) fn holders(&self) -> Holders {
        let mut holders = Holders::found(self.ledger.genesis());
        let registry = &self.ledger.state().registry;
        for (key, record) in registry.keys().iter() {
            holders.hold_key(*key, record.role);
        }
        for (id, participant) in registry.participants().iter() {
            holders.hold_name(*id, participant.name.clone());
        }
        for (id, point) in registry.points().iter() {
            let (participant, from) = (point.participant, point.from);
            let end = registry.tenancy().end(*id);
            holders.hold_point(
                *id,
                HeldPoint {
                    participant,
                    from,
                    end,
                },
            );
        }
        holders
    }
}
