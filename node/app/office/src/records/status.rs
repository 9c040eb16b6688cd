//! The state of the month-end work, read from a ledger's state.

use wattle_client::api::{BillingStatus, Extent, PendingNote};
use wattle_formats::registration::ParticipantId;
use wattle_market::point::PointId;
use wattle_reports::checks::draft::unclosed_months;
use wattle_state::State;

/// The unclosed months, pending notes and contracts, as `only` or else the office may see them.
pub fn status_of(state: &State, only: Option<ParticipantId>, log: Extent) -> BillingStatus {
    let is_visible = |id| only.is_none_or(|only| only == id);
    let is_party = |point: &PointId| {
        state
            .registry
            .points()
            .get(point)
            .is_some_and(|row| is_visible(row.participant))
    };

    let contracts = state.billing.contracts().filter(|contract| {
        is_party(&contract.offer.plant)
            || contract
                .offer
                .buyers
                .iter()
                .any(|(point, _)| is_party(point))
            || state
                .awaited_by_revision(contract.id)
                .is_some_and(|(buyers, _)| buyers.into_iter().any(|it| is_party(&it)))
    });
    let notes = state
        .billing
        .pending_notes()
        .filter(|(_, note)| is_visible(note.participant));

    let months = unclosed_months(state).into_iter();
    BillingStatus {
        months: months
            .map(|month| {
                if only.is_some() {
                    month.without_metering()
                } else {
                    month
                }
            })
            .collect(),
        bill_lines: state
            .months
            .grid()
            .lines()
            .filter(|_| only.is_none())
            .map(|(month, lines)| (*month, *lines))
            .collect(),
        pending_notes: notes
            .map(|(event, note)| PendingNote {
                event,
                note: note.clone(),
            })
            .collect(),
        contracts: contracts.cloned().collect(),
        log,
    }
}
