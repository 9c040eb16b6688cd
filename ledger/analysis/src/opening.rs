//! The state that an export starts from: its genesis, or the snapshot of a cut.

use std::iter::Peekable;
use wattle_formats::books::{AwaitedReadings, Booking, Books, Restatement};
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::export::{self, Entries, EntriesError, IndexedEntry, Source};
use wattle_formats::hash::Hash;
use wattle_formats::holders::{HeldPoint, Holders};
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_market::interval::DeliveryInterval;
use wattle_state::State;
use wattle_state::billing::MonthDraft;
use wattle_state::ledger::Ledger;
use wattle_verify::coverage::{CompleteFrom, Coverage};
use wattle_verify::start::read_state;

/// An export and its opening state.
pub struct Opening<'a> {
    source: &'a dyn Source,
    /// The ledger before the first of [`Opening::entries`].
    pub ledger: Ledger,
    /// What the draft of the open months would add to the log, as encoded entries.
    drafted: Vec<Vec<u8>>,
    months: Vec<MonthDraft>,
    missing_readings: Option<AwaitedReadings>,
}

/// A draft closes no month, and its true-ups do not restate the closed ones yet.
fn is_reported(fact: &Fact) -> bool {
    matches!(
        Booking::of(fact),
        Booking::Point(_)
            | Booking::Interval(_)
            | Booking::Meter(_)
            | Booking::Close(_)
            | Booking::UtilityBill(..)
    )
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
        Ok(Opening {
            source,
            ledger,
            drafted: Vec::new(),
            months: Vec::new(),
            missing_readings: None,
        })
    }

    /// Lets the reports on a period use the open months' readings, which reach the log's
    /// settlements only at the close. `state` is the verified state after the last entry. Returns
    /// the period without any end that awaits its readings.
    pub fn add_draft(
        &mut self,
        state: &State,
        period @ (first, last): (DeliveryInterval, DeliveryInterval),
    ) -> (DeliveryInterval, DeliveryInterval) {
        if state.billing.from().is_none() || last < state.billing.open() {
            return period;
        }
        let draft = state.clone().into_draft_with(&mut |at, facts| {
            for (participant, fact) in facts.iter().filter(|it| at <= last && is_reported(&it.1)) {
                let participant = *participant;
                let fact = fact.clone();
                let entry = Entry::Derived {
                    participant,
                    blind: Hash::ZERO,
                    fact,
                };
                self.drafted.push(entry.encode());
            }
        });
        self.months = draft.months;
        self.missing_readings = state.missing_readings().filter(|it| it.from <= last);
        // Nothing is settled before the first point.
        let points = state.registry.points().iter().map(|(_, point)| point.from);
        let start = first.max(points.min().unwrap_or(first));
        (
            first,
            self.missing_readings
                .as_ref()
                .map_or(last, |it| it.end_of(start, last)),
        )
    }

    /// The open months, if [`Opening::add_draft`] has drafted them.
    pub fn drafted_months(&self) -> &[MonthDraft] {
        &self.months
    }

    /// The readings that the drafted period awaits.
    pub fn missing_readings(&self) -> Option<&AwaitedReadings> {
        self.missing_readings.as_ref()
    }

    /// The export's checkpoint.
    ///
    /// # Errors
    /// [`EntriesError`].
    pub fn checkpoint(&self) -> Result<Checkpoint, EntriesError> {
        Ok(Entries::open_partial(self.source)?.checkpoint().clone())
    }

    /// The entries that follow the opening state, and then those of the draft.
    pub(crate) fn entries_and_draft(
        &self,
    ) -> Result<impl Iterator<Item = Result<Entry, EntriesError>>, EntriesError> {
        let decode = |bytes: &Vec<u8>| Ok(Entry::decode(bytes).expect("a derived entry decodes"));
        let logged = self.entries()?.map(|it| Ok(it?.entry));
        Ok(logged.chain(self.drafted.iter().map(decode)))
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
        let mut coverage = Coverage::default();
        let mut books = Books::default();
        for entry in self.entries_and_draft()? {
            if let Entry::Derived {
                participant, fact, ..
            } = entry?
            {
                books.read(participant, &fact);
                let interval = match (&fact, Booking::of(&fact)) {
                    (Fact::RunHeld { interval, .. }, _) => Some(*interval),
                    (_, Booking::Meter(row)) => {
                        let (first, last) =
                            row.within_month(self.ledger.genesis().body().utc_offset_minutes);
                        (from <= first).then_some(last)
                    }
                    _ => fact.place().interval,
                };
                if interval.is_some_and(|interval| (from..=to).contains(&interval)) {
                    coverage.count(&fact);
                }
            }
        }
        for change in self.restatements(&books, from, to) {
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
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Vec<Restatement> {
        let from = from.max(self.complete_from().settlements);
        books.restatements((from, to), self.ledger.genesis().body().utc_offset_minutes)
    }

    /// Fails if some settlements from `from` onward precede the export.
    pub(crate) fn covering(&self, from: DeliveryInterval) -> Result<(), EntriesError> {
        if from >= self.complete_from().settlements {
            Ok(())
        } else {
            Err(EntriesError::Cut)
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
            let participant = point.participant;
            let from = point.from;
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

/// The leaves of the next batch.
pub(crate) fn next_batch(
    entries: &mut Peekable<impl Iterator<Item = Result<IndexedEntry, EntriesError>>>,
) -> Result<Vec<IndexedEntry>, EntriesError> {
    let begins_batch = |entry: &Result<IndexedEntry, _>| {
        let entry = entry.as_ref().map(|indexed| &indexed.entry);
        entry.is_ok_and(Entry::begins_batch)
    };
    let mut batch = Vec::new();
    while let Some(entry) = entries.next_if(|entry| batch.is_empty() || !begins_batch(entry)) {
        batch.push(entry?);
    }
    Ok(batch)
}
