//! What the index needs to know about an event.

use wattle_formats::books::Change;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, EventBody, SignedEvent};
use wattle_formats::keys::PublicKey;
use wattle_formats::record::Record;
use wattle_office::records::ChangeLog;

/// More than an hour of readings is an upload or a backlog, which people expect to see at once.
const ROUTINE_READINGS_MAX: usize = 4;

/// The accepted record in an encoded entry.
pub(crate) fn record_in(leaf: &[u8]) -> Option<Record> {
    signed_record_in(leaf).map(|(_, record)| record)
}

/// The same with its author.
pub(super) fn signed_record_in(leaf: &[u8]) -> Option<(PublicKey, Record)> {
    match Entry::decode(leaf).ok()? {
        Entry::Event { signed, outcome } => {
            let event = SignedEvent::parse(&signed).ok()?;
            Some((
                event.body().author,
                accepted_record(event.body(), &outcome)?,
            ))
        }
        _ => None,
    }
}

pub(super) fn is_input(action: &Action) -> bool {
    ChangeLog::also_reads(action)
        || is_stated_by_papers(action)
        || matches!(
            action,
            Action::Register(_)
                | Action::DeclareYearly { .. }
                | Action::IssueNote(_)
                | Action::CountersignNotes(_)
                | Action::ReverseUtilityBill { .. }
        )
}

/// What else the books need to tell a month's first statements from corrections.
fn is_stated_by_papers(action: &Action) -> bool {
    matches!(
        action.backdated().as_ref().unwrap_or(action),
        Action::SetCapacity { .. }
            | Action::SetContract { .. }
            | Action::SetGridTerms { .. }
            | Action::RegisterBoundaryMeter(_)
    )
}

pub(super) fn changes_bills(body: &EventBody) -> bool {
    let action = &body.action;
    match action {
        Action::GrantBrowserKey(_) => false,
        Action::Backdate { .. } => true,
        _ => ChangeLog::also_reads(action) || Change::of(body.author, action).is_some(),
    }
}

pub(super) fn is_routine(action: &Action) -> bool {
    if let Action::SubmitReadings(readings) = action {
        return readings.len() <= ROUTINE_READINGS_MAX;
    }
    matches!(
        action,
        Action::Deposit { .. }
            | Action::PlaceOrders(_)
            | Action::PlaceOrdersWith(_)
            | Action::PlaceImmediate(_)
            | Action::PlaceBundle { .. }
            | Action::ChangeOrders(_)
            | Action::CancelOrders(_)
            | Action::CancelBundle { .. }
            | Action::CancelAll { .. }
            | Action::SetSchedule { .. }
    )
}

pub(super) fn accepted_record(body: &EventBody, outcome: &[u16]) -> Option<Record> {
    match &body.action {
        Action::Record(record) if outcome == [0] => Some(record.clone()),
        _ => None,
    }
}

/// The bank's reference in a signed deposit or withdrawal.
pub(crate) fn reference(signed: &[u8]) -> Option<String> {
    match SignedEvent::parse_body(signed).ok()?.action {
        Action::Deposit { reference, .. }
        | Action::Withdraw { reference, .. }
        | Action::ReversePayment { reference, .. } => Some(reference),
        _ => None,
    }
}
