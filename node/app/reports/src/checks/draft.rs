//! Drafts the unclosed months of a ledger state and checks their inputs. A node and an export
//! with the same state give the same result.

mod handovers;
mod meters;
mod prices;

use std::collections::BTreeMap;

use wattle_client::api::MeterRestart;
use wattle_client::api::{
    Draft, DraftBill, DraftMonth, Extent, Flag, FlagKind, Invoices, MonthState, Position,
    UnclosedMonth,
};
use wattle_formats::books::{Books, CheckCode, GridSource, Reconciliation, bill_mismatch};
use wattle_formats::derived::BillingFact;
use wattle_formats::derived::Fact;
use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, WattHours};
use wattle_state::State;
use wattle_state::billing::{MonthDraft, MonthStatus};
use wattle_state::journal::AccountId;
use wattle_words::moment;

use crate::checks::energy_balance::Total;
use crate::checks::reconciliation;

/// Whether the billing rules have taken effect.
pub fn is_available(state: &State) -> bool {
    state.rules_at(state.clock().next_settlement).is_billing()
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
            .filter_map(|month| review_month(state, month))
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
    let main = |kind| main_energy(state, kind, (first, last));
    Some(UnclosedMonth {
        month,
        first,
        last,
        state: stage,
        approved,
        closes_ms: state.final_due(end),
        utility_bill: state.billing.utility_bill(month).cloned(),
        imported: main(MeterKind::Import),
        exported: main(MeterKind::Export).filter(|_| !has_unmetered_export(state, last)),
    })
}

/// Whether a point can send energy out, and no main meter counts the park's export.
fn has_unmetered_export(state: &State, at: DeliveryInterval) -> bool {
    let mut meters = state.registry.meters().iter();
    !state.has_export_meter(at) && meters.any(|(_, it)| it.kind.is_credit() && it.from <= at)
}

/// What the main meters counted in a calendar month. Their reading period is prorated to it, unless
/// registers enclose the month itself.
fn main_energy(
    state: &State,
    kind: MeterKind,
    month: (DeliveryInterval, DeliveryInterval),
) -> Option<WattHours> {
    let prorated = || {
        let period = state.reading_period(month).filter(|it| it.main.is_some())?;
        Some(period.prorated(state.main_total(kind, month)?, month))
    };
    let has_reading_day = state
        .billing
        .reading_rule(month.0)
        .is_some_and(|it| it.day > 1);
    let total = Total::of_main(state, kind, month);
    let exact = total.filter(|it| !(it.is_prorated && has_reading_day));
    exact
        .map(|it| it.energy)
        .or_else(prorated)
        .or(total.map(|it| it.energy))
}

fn review_month(state: &State, draft: &MonthDraft) -> Option<DraftMonth> {
    let status = status(state, draft.month)?;
    // The energy balance needs no earlier month, so the flags do not wait for the park's books.
    let own = reconciliation::drafted(&Books::default(), state, std::slice::from_ref(draft)).pop();
    let by_main_meter = own
        .as_ref()
        .filter(|it| it.energy.source != Some(GridSource::UtilityBill));
    let mut month = DraftMonth {
        bills: bills(state, draft),
        consumed: own.as_ref().map(|it| it.energy.net_use),
        losses: by_main_meter.and_then(|it| it.energy.losses),
        average_price: state.average_price(status.first),
        flags: Vec::new(),
        share: None,
        status,
    };
    if let Some(own) = &own {
        let losses = by_main_meter.and_then(|it| it.failure(CheckCode::Losses)?.value);
        let park = prices::jumps(state, (draft.first, draft.last))
            .into_iter()
            .chain(losses.map(|basis_points| FlagKind::Losses { basis_points }))
            .chain(park_flags(state, draft, &month, own));
        month.flags.extend(park.map(|kind| Flag {
            participant: None,
            kind,
        }));
        month.flags.extend(meters::flags(state, draft, own));
        handovers::flag(state, draft, &mut month.flags);
    }
    Some(month)
}

fn bills(state: &State, draft: &MonthDraft) -> Vec<DraftBill> {
    let offset = state.registry.utc_offset_minutes();
    let mut facts: BTreeMap<_, Vec<(u64, Fact)>> = BTreeMap::new();
    for (participant, fact) in &draft.facts {
        facts
            .entry(*participant)
            .or_default()
            .push((0, fact.clone()));
    }
    let mut capped = facts.remove(&None).unwrap_or_default();
    capped.retain(|(_, fact)| matches!(fact, Fact::ResaleCapped { .. }));
    let bills = draft.bills.iter().map(|(&participant, bill)| {
        let mut own = facts.remove(&Some(participant)).unwrap_or_default();
        own.extend(capped.iter().cloned());
        let meters = own.iter().filter_map(|(_, fact)| match fact {
            Fact::Billing(BillingFact::MeterBilled(meter)) => Some((**meter).clone()),
            _ => None,
        });
        let mut meters: Vec<_> = meters.collect();
        let mut invoice = Invoices::of(participant, &own, offset).invoices.pop();
        if let Some(details) = invoice.as_mut().and_then(|it| it.billing.as_mut()) {
            let breaks = state.readings.breaks();
            let restarts = meters.iter().flat_map(|row| {
                breaks
                    .since(row.meter, DeliveryInterval(0))
                    .map(move |(at, it)| {
                        let before = breaks.of(row.meter).at(at.minus(1)).ratio;
                        MeterRestart::new(row.meter, at, (it.last, it.start), before)
                    })
            });
            details.guessed = meters::guessed(state, &draft.gaps, &meters);
            details.split_meters(&restarts.collect::<Vec<_>>());
            details.add_replaced_bands(|meter, at| state.billing_reads(meter, (at, at)).next());
            meters.clone_from(&details.meters);
        }
        DraftBill {
            bill: bill.clone(),
            meters,
            invoice,
        }
    });
    bills.collect()
}

fn park_flags(
    state: &State,
    draft: &MonthDraft,
    month: &DraftMonth,
    own: &Reconciliation,
) -> Vec<FlagKind> {
    let status = &month.status;
    // Only the reconciliation knows how far the figures of unequal periods may differ.
    let is_explained = own.reading_period.is_some_and(|it| it.day > 1)
        && own.failure(CheckCode::UtilityEnergy).is_none();
    let facts = || draft.facts.iter().map(|(_, fact)| fact);
    let bill = match &status.utility_bill {
        Some(bill) => bill_mismatch(bill, [status.imported, status.exported], month.consumed)
            .filter(|_| !is_explained)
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
    let mut mains = state.registry.boundary().iter();
    let main = mains
        .all(|main| main.kind != MeterKind::Import)
        .then_some(FlagKind::NoMainMeter);
    [bill, spot, held, main].into_iter().flatten().collect()
}
