//! How much of the account of losses a month shares.

use tr::tr;
use wattle_client::api::{DraftBill, DraftMonth};
use wattle_formats::bill::{BilledMeter, LineKind};
use wattle_formats::books::{CheckCode, Reconciliation, ResaleLimit, narrow};
use wattle_formats::record::{LossBalance, LossBasis};
use wattle_market::interval::DeliveryInterval;
use wattle_market::resale::WHOLE_BP;
use wattle_market::units::WattHours;
use wattle_reports::shared_energy::{balance_sentence, grid_cost};
use wattle_words::shown;

use super::{Awaited, Sharing, is_awaited, is_read_within};
use crate::Park;
use crate::plan::reading_rule::{hand_reading_day, unmeasured_losses};

/// The use between an early reading and the main meter's is only prorated. A quarter of it is
/// therefore held back from the losses, until the next month has measured it.
const RESERVE_DIVISOR: i64 = 4;

/// Adds the month's losses to its common areas.
pub(super) fn share(
    sharing: &mut Sharing,
    awaited: Awaited,
    draft: &DraftMonth,
    reconciliation: &Reconciliation,
    park: Park<'_>,
) {
    // Only a month that has closed since its draft was read can lack a balance.
    let Some(mut balance) = reconciliation.loss_balance else {
        sharing.is_measured = false;
        return;
    };

    // On the limit of a round, or in February, the utility's bill would fit in some months only.
    let unmeasured = unmeasured_losses(hand_reading_day(balance.month, park), park.registry);
    if unmeasured.is_some() {
        balance.basis = LossBasis::Unaligned;
        balance.added = WattHours::ZERO;
        balance.overhang = WattHours::ZERO;
        balance.last = None;
    }

    let mut meters = draft.bills.iter().flat_map(|it| &it.meters);
    let is_read = meters
        .all(|it| is_read_within(it, DeliveryInterval::PER_DAY) || !is_awaited(it, awaited, park));
    if (!is_read || has_only_opening(draft, reconciliation)) && balance.last.is_some() {
        balance.basis = LossBasis::Provisional;
    }
    let basis = i128::from(sharing.shared.basis.0);
    let shared = match balance.basis {
        LossBasis::Measured => {
            let reserve = (-balance.overhang.0).max(0) / RESERVE_DIVISOR;
            let [added, available] = [balance.added, balance.available()]
                .map(|energy| WattHours((energy.0 - reserve).max(0)));
            let own = added.min(available);
            // A forecast precedes the utility bill, and assumes that tenants pay its price.
            let forecast = (awaited == Awaited::HandReadMeters)
                .then_some(i128::from(ResaleLimit::default().markup_bp));
            let highest = highest_rate_bp(draft, reconciliation, park).or(forecast);
            let most = highest.map_or(0, |it| {
                of_basis(basis, it) - i128::from(sharing.shared.common_use.0)
            });
            Some(available.min(own.max(WattHours(narrow(most)))))
        }
        LossBasis::Provisional => balance
            .last_rate_bp
            .map(|it| WattHours(narrow(of_basis(basis, it.into())))),
        _ => None,
    };
    balance.shared = shared.unwrap_or_default();

    sharing.shared.losses = shared;
    sharing.balance = Some(balance);
    sharing.is_measured &= balance.basis == LossBasis::Measured;
    let remark = unmeasured.or_else(|| remark(&balance, reconciliation));
    sharing.remarks.extend(remark);
}

/// Whether a meter has only its opening register. The reconciliation also calls a meter unread in
/// the month that ends its estimates with a reading.
fn has_only_opening(draft: &DraftMonth, reconciliation: &Reconciliation) -> bool {
    let ends_estimates = |row: &BilledMeter| {
        row.first <= row.last
            && row.closing.is_some_and(|read| read.interval == row.last)
            && !row.is_read_at_ends()
            && row.estimated > 0
    };
    let mut meters = draft.bills.iter().flat_map(|it| &it.meters);
    reconciliation.has_unread_meter && !meters.any(ends_estimates)
}

fn of_basis(basis: i128, rate_bp: i128) -> i128 {
    basis.saturating_mul(rate_bp) / i128::from(WHOLE_BP)
}

/// The highest sharing rate at which no tenant who bears a share is above the limit on resale
/// prices. `None` if the limit is unknown.
fn highest_rate_bp(
    draft: &DraftMonth,
    reconciliation: &Reconciliation,
    park: Park<'_>,
) -> Option<i128> {
    let overcharge = reconciliation.overcharge.as_ref()?;
    let mut highest = i128::from(WHOLE_BP);

    for tenant in &overcharge.tenants {
        let allowed = overcharge.lowest_allowed(tenant)?;
        let mut bills = draft.bills.iter();
        let Some(own) = bills.find(|it| it.bill.participant == tenant.participant) else {
            continue;
        };
        let cost = grid_cost(&own.bill, &own.meters, park.registry, draft.status.last);
        if cost > 0 {
            // The draft may have an earlier rate, on which the result must not depend.
            let paid = i128::from(tenant.paid.0) - rate_dependent(own);
            let room = i128::from(allowed.0) - paid;
            highest = highest.min(room.saturating_mul(WHOLE_BP.into()) / cost);
        }
    }
    Some(highest)
}

/// What a bill charges for shared energy, less the cap's refund of it.
fn rate_dependent(own: &DraftBill) -> i128 {
    let lines = own.bill.lines.iter();
    let lines = lines.filter(|it| matches!(it.kind, LineKind::Losses | LineKind::CapRefund));
    lines.map(|it| i128::from(it.amount.0)).sum()
}

fn remark(balance: &LossBalance, reconciliation: &Reconciliation) -> Option<String> {
    match (balance.basis, balance.last_rate_bp) {
        (LossBasis::Unaligned, _) => Some(unaligned_text(reconciliation)),
        (LossBasis::Provisional, None) => Some(tr!(
            "The losses are not shared yet, because a meter was not read. The next month in which \
             all meters are read shares them."
        )),
        _ => balance_sentence(balance),
    }
}

fn unaligned_text(reconciliation: &Reconciliation) -> String {
    let energy = &reconciliation.energy;
    let has_other_days = reconciliation.reading_period.is_some_and(|it| it.day > 1)
        && energy.export_source != energy.source;
    if energy.imported.is_some() && (energy.exported.is_none() || has_other_days) {
        return tr!(
            "The losses are not shared, because nothing measured the park's export over the \
             tenants' reading period. List the main meter as both main-import and \
             main-export, and read it with each round. If the reading day is the 1st, the exports \
             on the utility's statement will do."
        );
    }

    let solar = reconciliation.solar.as_ref();
    let has_unknown_surplus = solar.is_some_and(|it| it.total.used_elsewhere.value().is_none());
    if has_unknown_surplus && reconciliation.has_unread_meter && energy.exported.is_some() {
        return tr!(
            "The losses are unknown and not shared, because a plant's meter was not read. Enter \
             its reading before you approve, or the landlord bears them."
        );
    }

    let losses_bp = reconciliation
        .failure(CheckCode::Losses)
        .and_then(|it| it.value);
    if let Some(losses_bp) = losses_bp {
        return tr!(
            "The losses are not shared, because {0} is too unlikely to start their account with. \
             Check the opening registers. If they were not read on the reading day, state their \
             date with \"{1}\".",
            shown::percent(i128::from(losses_bp)),
            "wattle registrar start --opening-date DATE"
        );
    }

    let month = reconciliation.month;
    tr!(
        "The losses are not shared, because the main meter was not read at both ends of the \
         tenants' reading period. Read it with each round. Or end the sharing with \"{0}\", and \
         set a fixed uplift with \"{1}\".",
        "wattle billing share --off",
        format!("wattle billing terms --loss-uplift PERCENT --from {month}-01T00:00 --reason TEXT")
    )
}

/// The losses that a closed month shares after a correction of its inputs. They change only by what
/// the correction changes, because an earlier version may have measured them by other rules.
pub(super) fn corrected(
    draft: &DraftMonth,
    now: &Reconciliation,
    before: Option<&Reconciliation>,
    park: Park<'_>,
) -> Option<WattHours> {
    let month = draft.status.month;
    let recorded = park.registry.shared_energy_of(month)?;
    let Some(balance) = park.registry.loss_balance_of(month) else {
        return without_balance(recorded.losses, draft, now, before);
    };

    // The next month has already deducted the recorded overhang.
    let added = |closed: &Reconciliation| {
        let own = closed.loss_balance.filter(|it| it.last.is_some())?;
        Some(own.added.0 - own.overhang.0)
    };
    match added(now).zip(before.and_then(added)) {
        Some((now, before)) if balance.basis == LossBasis::Measured => {
            let added = WattHours(balance.added.0 + now - before);
            Some(balance.corrected(added).shared)
        }
        _ => recorded.losses,
    }
}

/// The rule under which version 0.6 and earlier closed their months.
fn without_balance(
    recorded: Option<WattHours>,
    draft: &DraftMonth,
    now: &Reconciliation,
    before: Option<&Reconciliation>,
) -> Option<WattHours> {
    let mut lines = draft.bills.iter().flat_map(|it| &it.bill.lines);
    let has_true_up = lines.any(|it| matches!(it.kind, LineKind::TrueUp | LineKind::SalesTrueUp));
    let mut meters = draft.bills.iter().flat_map(|it| &it.meters);
    if has_true_up || !meters.all(|it| is_read_within(it, DeliveryInterval::PER_DAY)) {
        return None;
    }

    let losses = |closed: &Reconciliation| {
        let exported = closed.energy.exported.unwrap_or_default();
        Some(closed.energy.imported?.0 - exported.0 - closed.energy.net_use.0)
    };
    if let Some(recorded) = recorded {
        return Some(WattHours(recorded.0 + losses(now)? - losses(before?)?));
    }

    let period = now.reading_period;
    let is_aligned = period.is_none_or(|it| it.interval_difference.is_some());
    let measured = now.measured_losses().filter(|_| is_aligned);
    measured.and(losses(now)).map(WattHours)
}
