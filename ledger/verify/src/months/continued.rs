//! Initializes the monthly sums from a state, for verification that starts partway.

use super::{ClosedMonth, MonthBooks, wide};
use wattle_formats::billing::UtilityBill;
use wattle_market::interval::LocalMonth;
use wattle_market::settlement::PostingKind;
use wattle_market::units::Money;
use wattle_ordered::Map;
use wattle_state::State;

impl MonthBooks {
    /// Reconstructs the books from a state. The state counts energy when an interval becomes final,
    /// but these books count it at initial settlement. Provisional intervals are therefore added
    /// from the inputs kept for final settlement.
    pub(crate) fn from_state(state: &State) -> MonthBooks {
        let mut books = MonthBooks::empty(state.registry.utc_offset_minutes());
        books.finals_from = state.runs.course().map(|course| course.from);
        books.billing_from = state.billing.from();
        books.closes_from = state.months.from();

        for ((month, participant), account) in state.months.accounts() {
            let open = books.open.entry(*month).or_default();
            let own = open.participants.entry(*participant).or_default();
            own.postings = PostingKind::ALL.into_iter().zip(account.postings).collect();
            own.grid_alone = account.grid_alone;
        }
        for (month, park) in state.months.park() {
            let open = books.open.entry(*month).or_default();
            open.grid = park.grid;
            open.net = park.net;
            open.substituted = park.substituted.into();
            open.held = park.held;
        }

        // A close that is under way may have reported its meters already.
        let is_closing = state.next_close().is_some()
            || state
                .runs
                .course()
                .is_some_and(|course| course.next != course.month);
        if is_closing && state.billing.reading_rules().next().is_some() {
            books.bills.gathered = state
                .registry
                .participants()
                .iter()
                .map(|(id, _)| *id)
                .collect();
        }
        books.count_provisional(state);

        for (month, closed) in state.months.all_closed() {
            let bill = closed.bill.as_ref().map(|bill: &UtilityBill| {
                let residue = wide(closed.collected) - wide(bill.amount);
                // The ledger rejects a bill whose residue overflows.
                let residue = Money(i64::try_from(residue).unwrap_or_default());
                (bill.clone(), residue)
            });
            let closed = ClosedMonth {
                collected: closed.collected,
                bill,
                gains: gains(state, *month),
            };
            books.closed.insert(*month, closed);
        }
        books
    }

    fn count_provisional(&mut self, state: &State) {
        let Some(next) = state.runs.course().map(|course| course.next) else {
            return;
        };
        for ((interval, point), input) in state.runs.settled_from(next) {
            let participant = state.registry.points().get(&point);
            let participant = participant.map(|point| point.participant);
            let Some(open) = self.open(interval) else {
                continue;
            };
            open.net += i128::from(input.energy.net().0);
            open.substituted += i128::from(!input.energy.actual);
            if let Some(participant) = participant {
                open.participants.entry(participant).or_default();
            }
        }
    }
}

/// Each participant's savings in a closed month, and the amount deducted from them.
fn gains(
    state: &State,
    month: LocalMonth,
) -> Map<wattle_formats::registration::ParticipantId, (i128, i128)> {
    let rows = state.months.invoices_of(month);
    rows.map(|(participant, row)| {
        let gain = wide(row.credit) - wide(row.grid_alone);
        (participant, (gain, wide(row.cut)))
    })
    .collect()
}
