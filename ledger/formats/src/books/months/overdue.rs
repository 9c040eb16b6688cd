//! Determines whether a tenant was overdue. If not, a late fee counts as an ordinary fee.

use super::Books;
use crate::derived::IssuedNote;
use crate::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth, Timestamp};

const DAY_MS: u64 = 86_400_000;
/// The usual payment term. The landlord's own term is ignored, because it could be set to make
/// every bill overdue at once.
const TERM_MS: u64 = 15 * DAY_MS;

/// The start in UTC of the value date that a reference may end with.
fn value_date(reference: &str) -> Option<Timestamp> {
    let (month, day) = reference.rsplit_once(" @")?.1.get(..10)?.rsplit_once('-')?;
    let days = u64::from(day.parse::<u8>().ok()?.checked_sub(1)?);
    let first = IntervalRange::of_month(month.parse().ok()?, 0).first;
    Some(first.plus(days * DeliveryInterval::PER_DAY).start())
}

impl Books {
    /// Notes when a debt was last paid. A payment without a value date may have been late.
    pub(super) fn read_deposit(&mut self, participant: ParticipantId, reference: &str) {
        if self
            .receivables
            .debts
            .get(&participant)
            .is_some_and(|debt| *debt > 0)
        {
            let date = value_date(reference).unwrap_or(Timestamp(u64::MAX));
            self.history.debts_paid.insert(participant, date);
        }
    }

    /// Whether the tenant owes a bill that is due, or paid its last debt after the note's month was
    /// due. Call this before the books read the note.
    pub(super) fn was_overdue(&self, issued: &IssuedNote) -> bool {
        let id = issued.note.participant;
        let due = |month: &LocalMonth| {
            let closed = self.history.closing_times.get(month).copied();
            closed.unwrap_or_default().plus_millis(TERM_MS)
        };
        let months = self
            .accounts
            .range((id, LocalMonth(0))..=(id, LocalMonth(u32::MAX)));
        let (recent, older): (Vec<_>, Vec<_>) =
            months.partition(|entry| issued.time <= due(&entry.0.1));
        let not_due = recent
            .iter()
            .map(|entry| entry.1.billed.unwrap_or(0) + entry.1.noted);
        let debt = self.receivables.debts.get(&id).copied().unwrap_or(0);
        let concerned = older.iter().rfind(|entry| entry.0.1 <= issued.note.month);
        let paid = self.history.debts_paid.get(&id);
        debt > not_due.sum::<i128>().max(0)
            || concerned
                .zip(paid)
                .is_some_and(|(it, paid)| *paid > due(&it.0.1))
    }
}
