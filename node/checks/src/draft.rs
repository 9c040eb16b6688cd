//! Drafts the unclosed months of a ledger state and checks their inputs. A node and an export
//! with the same state give the same result.

mod meters;
mod prices;

use std::collections::BTreeMap;

use wattle_client::api::{
    Draft, DraftBill, DraftMonth, Extent, Flag, FlagKind, Invoices, MonthState, Position,
    UnclosedMonth,
};
use wattle_formats::derived::BillingFact;
use wattle_formats::derived::Fact;
use wattle_formats::registration::MeterKind;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, WattHours};
use wattle_state::State;
use wattle_state::billing::{MonthDraft, MonthStatus};
use wattle_state::journal::AccountId;
use wattle_words::{moment, shown};

use crate::energy_balance::{Total, USUAL_LOSSES_BP, bill_mismatch};

/// Whether the billing rules have taken effect.
pub fn is_available(state: &State) -> bool {
    state.rules_at(state.clock().next_settlement).is_billing()
}

/// Calculates the draft. This costs about one final settlement per unclosed month.
pub fn calculate(state: &State, log: Extent) -> Draft {
    review(state, &state.clone().into_draft(), log)
}

/// Checks a draft of `state`, and converts it to the API's form.
pub fn review(state: &State, draft: &wattle_state::billing::Draft, log: Extent) -> Draft {
    let positions = draft.positions.iter().map(|(&participant, &position)| {
        let balance = state
            .accounts
            .get(AccountId::Participant(participant))
            .balance;
        let unbilled = Money(balance.0.saturating_sub(position.0));
        Position {
            participant,
            balance,
            unbilled,
            position,
            calculated_ms: draft.time,
        }
    });
    Draft {
        calculated_ms: draft.time,
        months: draft
            .months
            .iter()
            .filter_map(|month| checked(state, month))
            .collect(),
        positions: positions.collect(),
        log,
    }
}

/// The unclosed billing months that have a settled interval, oldest first.
pub fn unclosed_months(state: &State) -> Vec<UnclosedMonth> {
    let Some(from) = state.billing.from() else {
        return Vec::new();
    };
    let month = |at| LocalMonth::of(at, state.registry.utc_offset_minutes()).0;
    let months = month(from)..=month(state.clock().next_settlement);
    months
        .filter_map(|month| status(state, LocalMonth(month)))
        .collect()
}

fn status(state: &State, month: LocalMonth) -> Option<UnclosedMonth> {
    let (first, end) = moment::of_month(month, state.registry.utc_offset_minutes())?;
    let first = first.max(state.billing.from()?);
    let last =
        Some(end.min(state.clock().next_settlement.minus(1))).filter(|last| first <= *last)?;
    let (stage, approved) = match state.month_status(month)? {
        MonthStatus::Closed => return None,
        MonthStatus::Locked { is_approved, .. } => (MonthState::Locked, is_approved),
        MonthStatus::Open {
            can_approve: true, ..
        } => (MonthState::Open, false),
        MonthStatus::Open { .. } if last == end => (MonthState::Waiting, false),
        MonthStatus::Open { .. } => (MonthState::Running, false),
    };
    let main = |kind| Some(Total::of_main(state, kind, (first, last))?.energy);
    Some(UnclosedMonth {
        month,
        first,
        last,
        state: stage,
        approved,
        closes_ms: state.final_due(end),
        utility_bill: state.billing.utility_bill(month).cloned(),
        imported: main(MeterKind::Import),
        exported: main(MeterKind::Export),
    })
}

fn checked(state: &State, draft: &MonthDraft) -> Option<DraftMonth> {
    let status = status(state, draft.month)?;
    // Once the close is under way, the draft covers only the remaining work.
    let is_closing = status.state == MonthState::Locked && status.closes_ms <= state.clock().time;
    let consumed = (!is_closing).then(|| sum(&draft.net_import));
    let losses = || {
        Some(WattHours(
            status
                .imported?
                .0
                .checked_sub(status.exported?.0)?
                .checked_sub(consumed?.0)?,
        ))
    };
    let mut month = DraftMonth {
        bills: bills(draft, state.registry.utc_offset_minutes()),
        consumed,
        losses: losses(),
        average_price: state.average_price(status.first),
        flags: Vec::new(),
        status,
    };
    if !is_closing {
        let park = prices::jumps(state, (draft.first, draft.last))
            .into_iter()
            .chain(park_flags(state, draft, &month));
        month.flags.extend(park.map(|kind| Flag {
            participant: None,
            kind,
        }));
        month.flags.extend(meters::flags(state, draft));
    }
    Some(month)
}

fn bills(draft: &MonthDraft, offset: i16) -> Vec<DraftBill> {
    let mut facts: BTreeMap<_, Vec<(u64, Fact)>> = BTreeMap::new();
    for (participant, fact) in &draft.facts {
        facts
            .entry(*participant)
            .or_default()
            .push((0, fact.clone()));
    }
    let bills = draft.bills.iter().map(|(&participant, bill)| {
        let own = facts.remove(&Some(participant)).unwrap_or_default();
        let meters = own.iter().filter_map(|(_, fact)| match fact {
            Fact::Billing(BillingFact::MeterBilled(meter)) => Some((**meter).clone()),
            _ => None,
        });
        DraftBill {
            bill: bill.clone(),
            meters: meters.collect(),
            invoice: Invoices::of(participant, &own, offset).invoices.pop(),
        }
    });
    bills.collect()
}

fn park_flags(state: &State, draft: &MonthDraft, month: &DraftMonth) -> Vec<FlagKind> {
    let status = &month.status;
    let facts = || draft.facts.iter().map(|(_, fact)| fact);
    let losses = month
        .losses
        .zip(status.imported)
        .and_then(|(losses, imported)| {
            let share = shown::share(losses.0.into(), imported.0.into())?;
            let basis_points = i64::try_from(share).unwrap_or(i64::MIN);
            (!USUAL_LOSSES_BP.contains(&share)).then_some(FlagKind::Losses { basis_points })
        });
    let bill = match &status.utility_bill {
        Some(bill) => bill_mismatch(bill, [status.imported, status.exported], month.consumed)
            .map(|(billed, metered)| FlagKind::UtilityBillMismatch { billed, metered }),
        None => draft.is_complete.then_some(FlagKind::UtilityBillMissing),
    };
    let spot = facts().find_map(|fact| match *fact {
        Fact::EstimatesStand { intervals, .. } => Some(FlagKind::SpotPricesMissing { intervals }),
        _ => None,
    });
    let held = facts().find_map(|fact| match *fact {
        Fact::RunHeld { interval, .. } => Some(FlagKind::Held { first: interval }),
        _ => None,
    });
    let main = state
        .registry
        .boundary()
        .iter()
        .next()
        .is_none()
        .then_some(FlagKind::NoMainMeter);
    [losses, bill, spot, held, main]
        .into_iter()
        .flatten()
        .collect()
}

fn sum(energies: &[WattHours]) -> WattHours {
    WattHours(
        energies
            .iter()
            .map(|energy| energy.0)
            .fold(0, i64::saturating_add),
    )
}
