//! The sharing of common areas and losses (docs/reference/shared-energy.md).
//!
//! The ledger knows only a loss uplift. A month's approval sets that uplift to the rate at which
//! the tenants' energy bears the measured total.

mod losses;

use tr::tr;
use wattle_client::api::{BillingStatus, DraftMonth, DraftShare, MonthState, UnclosedMonth};
use wattle_formats::bill::BilledMeter;
use wattle_formats::books::{Reconciliation, narrow, net_use_by_point};
use wattle_formats::event::Action;
use wattle_formats::record::{LossBalance, SharedEnergy, SharingRule};
use wattle_formats::registration::Point;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::units::WattHours;
use wattle_reports::labels::point_name;
use wattle_reports::shared_energy::grid_energy;
use wattle_words::{moment, shown};

use super::derive::Derived;
use super::lease::{LeaseChange, LeasePlanner};
use super::reading_rule::{hand_reading_day, unmeasured_losses};
use super::tenants::dated;
use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::{Park, directory};

/// The landlord's metering points that have not ended by a month. They can be common areas.
pub fn candidates(month: LocalMonth, park: Park<'_>) -> Vec<&Point> {
    let landlord = park.landlord();
    let first = moment::of_month(month, park.offset()).unwrap_or_default().0;
    let rows = park.registry.points.iter().filter(|it| {
        Some(it.point.participant) == landlord && it.until.is_none_or(|end| end > first)
    });
    rows.map(|it| &it.point).collect()
}

/// The first month whose rule can still be changed.
pub fn first_unlocked(status: &BillingStatus, park: Park<'_>) -> LocalMonth {
    let unlocked = status.months.iter();
    let mut unlocked = unlocked.filter(|it| it.state != MonthState::Locked);
    let start = park.billed_from();
    let now = LocalMonth::of(park.now.max(start.unwrap_or_default()), park.offset());
    unlocked.next().map_or(now, |it| it.month)
}

/// A rule in words.
pub fn describe(rule: Option<&SharingRule>, park: Park<'_>) -> String {
    let Some(rule) = rule.filter(|it| it.is_on()) else {
        return tr!("nothing");
    };
    let points = park.registry.points.iter().map(|it| &it.point);
    let common = points.filter(|it| rule.common_points.contains(&it.id));
    let parts = common.map(|it| directory::point_label(it, park));
    let losses = rule.shares_losses.then(|| tr!("Losses"));
    Vec::from_iter(parts.chain(losses)).join(&tr!("; "))
}

/// Plans a rule. The common areas get a loss uplift of zero, because they bear no share.
///
/// # Errors
/// If the park or the month cannot have the rule, or if a point is not the landlord's.
pub fn set_rule(
    rule: &SharingRule,
    status: &BillingStatus,
    park: Park<'_>,
) -> Result<Plan, Refusal> {
    let registry = park.registry;
    let mut leases = LeasePlanner::new(park)?;
    let start = registry.leases().filter(|it| it.registers_from.is_some());
    let start = start.map(|it| it.from).ok_or_else(|| {
        Refusal::new(
            tr!("shared energy needs edition 8"),
            "wattle registrar start".to_owned(),
        )
    })?;

    let period = moment::of_month(rule.from, park.offset());
    let (first, last) = period
        .filter(|it| rule.from >= first_unlocked(status, park) && it.1 >= start)
        .ok_or(Rejection::MonthLocked)?;
    if rule.is_on() && park.billing_terms(last).average.is_some() {
        return Err(tr!(
            "the park resells at the utility's average price, which allows no loss uplift"
        )
        .into());
    }

    let mut plan = Plan::default();
    let candidates = candidates(rule.from, park);
    for id in &rule.common_points {
        let point = candidates.iter().find(|it| it.id == *id).ok_or_else(|| {
            Refusal::new(
                tr!(
                    "{} is not a metering point of the landlord",
                    point_name(*id)
                ),
                "wattle billing share".to_owned(),
            )
        })?;
        let change = LeaseChange {
            loss_bp: Some(0),
            ..LeaseChange::default()
        };
        let from = first.max(start).max(point.from);
        leases.add((point, from), Some(&change), &mut plan)?;
    }

    let reason = tr!("shared energy was set up");
    let actions = plan.actions.into_iter();
    plan.actions = Vec::from_iter(actions.map(|it| dated(it, &reason, park.next_open())));
    plan.actions.push(rule.action());

    plan.preview.clear();
    plan.show(tr!("First month"), rule.from);
    let [old, new] = [registry.sharing_rule(rule.from), Some(rule)].map(|it| describe(it, park));
    plan.show(tr!("Shared among the tenants"), format!("{old} → {new}"));
    if rule.is_on() {
        plan.notes.extend(consequences(last, park));
    }

    let unmeasured = unmeasured_losses(hand_reading_day(rule.from, park), registry);
    if let Some(text) = unmeasured.filter(|_| rule.shares_losses) {
        plan.doubts
            .push(Doubt::mistake(DoubtCode::UnmeasuredLosses, text));
    }
    Ok(plan)
}

/// What the office should know before it shares energy in the month that ends with `last`.
fn consequences(last: DeliveryInterval, park: Park<'_>) -> Vec<String> {
    let registry = park.registry;
    let mut notes = vec![
        super::pass_on::legal_notice(),
        tr!("The shares count toward the overcharge figure."),
    ];
    if let Some(cap) = park.grid_terms(last).and_then(|terms| terms.resale_cap_bp) {
        notes.push(tr!(
            "The resale cap of {} refunds whatever the shares add above it.",
            shown::percent(i128::from(cap))
        ));
    }
    let own = candidates(LocalMonth::of(last, park.offset()), park);
    let exempt = registry.points.iter().filter(|record| {
        !own.contains(&&record.point)
            && record.until.is_none_or(|end| end > last)
            && registry.lease(&record.point, last).loss_bp.is_some()
    });
    match exempt.count() {
        0 => {}
        count => notes.push(tr!(
            "Leases with a fixed price, an average price or a loss uplift of their own: {}. The \
             landlord bears their part, unless their loss uplift is set to \"shared\".",
            count
        )),
    }
    notes
}

/// A month's shared energy.
#[derive(Debug, Clone)]
pub(crate) struct Sharing {
    pub(crate) shared: SharedEnergy,
    /// The account of the losses, if they are shared.
    pub(crate) balance: Option<LossBalance>,
    /// What had to be left out, or has to wait.
    pub(crate) remarks: Vec<String>,
    /// Whether every part of the rate was measured.
    pub(crate) is_measured: bool,
}

impl Sharing {
    /// What a draft says about it. Before the utility's bill, the limit on catching up is unknown.
    pub(crate) fn of_draft(
        &self,
        draft: &DraftMonth,
        awaited: Awaited,
        park: Park<'_>,
    ) -> DraftShare {
        let mut meters = draft.bills.iter().flat_map(|it| &it.meters);
        let is_forecast = meters.any(|it| it.estimated > 0 && !is_awaited(it, awaited, park));
        let catches_up = self.balance.is_some_and(|it| it.brought_forward.0 > 0);
        DraftShare {
            shared: self.shared,
            balance: self.balance,
            is_provisional: is_forecast || catches_up && draft.status.utility_bill.is_none(),
        }
    }
}

/// Which meters must have been read for a measurement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Awaited {
    /// All meters, as for an approval.
    AllMeters,
    /// The hand-read meters. Interval data is forecast to the end of the month.
    HandReadMeters,
}

/// Measures a month's shared energy, with a remark on whatever had to be left out. `None` if the
/// month shares nothing, or has not ended.
pub fn measure(
    draft: &DraftMonth,
    reconciliation: &Reconciliation,
    park: Park<'_>,
) -> Option<(SharedEnergy, Vec<String>)> {
    let sharing = sharing(draft, reconciliation, Awaited::AllMeters, park)?;
    Some((sharing.shared, sharing.remarks))
}

pub(crate) fn sharing(
    draft: &DraftMonth,
    reconciliation: &Reconciliation,
    awaited: Awaited,
    park: Park<'_>,
) -> Option<Sharing> {
    let last = draft.status.last;
    let mut sharing = common_areas(draft, awaited, park)?;

    if park
        .registry
        .sharing_rule(draft.status.month)?
        .shares_losses
    {
        losses::share(&mut sharing, awaited, draft, reconciliation, park);
    }

    let landlord = park.landlord()?;
    let shared = &mut sharing.shared;
    let tenants = draft.bills.iter();
    let shares = tenants
        .filter(|it| it.bill.participant != landlord)
        .map(|it| shared.share_of(grid_energy(&it.bill, &it.meters, park.registry, last)));
    shared.charged = WattHours(narrow(shares.map(|it| i128::from(it.0)).sum()));
    (!shared.is_withdrawal()).then_some(sharing)
}

/// The books with which a closed month is drafted again. If it shared losses although nothing
/// measured its export, it took that for zero, and a correction keeps it so.
pub(crate) fn books_for_correction(
    recorded: SharedEnergy,
    registry: &wattle_client::api::Registry,
) -> wattle_formats::books::Books {
    let mut books = crate::records::books_of(registry);
    let month = recorded.month;
    let lines = books.utility_lines(month).cloned();
    let mut lines = lines.unwrap_or_else(|| wattle_formats::record::UtilityLines::new(month));
    lines.has_no_export = recorded.losses.is_some();
    books.read_utility_lines([lines]);
    books
}

/// The rate of a closed month whose inputs were corrected. `before` is that month without any
/// correction, if it shared losses.
pub(crate) fn corrected_rate_bp(
    draft: &DraftMonth,
    reconciliation: &Reconciliation,
    before: Option<&Reconciliation>,
    park: Park<'_>,
) -> Option<u32> {
    let mut shared = common_areas(draft, Awaited::AllMeters, park)?.shared;
    if park
        .registry
        .sharing_rule(draft.status.month)?
        .shares_losses
    {
        shared.losses = losses::corrected(draft, reconciliation, before, park);
    }
    (!shared.is_withdrawal()).then(|| shared.rate_bp())
}

/// The use of the common areas, and the energy that bears it.
fn common_areas(draft: &DraftMonth, awaited: Awaited, park: Park<'_>) -> Option<Sharing> {
    let month = draft.status.month;
    let rule = park.registry.sharing_rule(month)?;
    let terms = park.billing_terms(draft.status.last);
    if draft.status.state == MonthState::Running || terms.average.is_some() {
        return None;
    }

    let applied = applied_in(&draft.status, park);
    let fixed_bp = applied.map_or(terms.loss_bp, |it| it.replaced_bp);
    let mut shared = SharedEnergy::new(month, fixed_bp);
    let mut remarks = Vec::new();

    let mut common_use = 0;
    let mut basis = 0;
    for own in &draft.bills {
        let lines = own.bill.lines.iter();
        let lines = lines.filter(|it| SharedEnergy::BASIS.contains(&it.kind));
        let mut bought: i128 = lines.map(|it| i128::from(it.energy.0)).sum();
        for (point, used) in net_use_by_point(&own.meters) {
            if !rule.common_points.contains(&point) {
                continue;
            }
            bought -= i128::from(used.0.max(0));
            if has_closing_readings(point, draft, awaited, park) {
                common_use += i128::from(used.0.max(0));
            } else {
                remarks.push(unread_text(point))
            }
        }
        basis += bought.max(0);
    }
    shared.common_use = WattHours(narrow(common_use));
    shared.basis = WattHours(narrow(basis));

    Some(Sharing {
        shared,
        balance: None,
        is_measured: remarks.is_empty(),
        remarks,
    })
}

fn is_awaited(meter: &BilledMeter, awaited: Awaited, park: Park<'_>) -> bool {
    awaited == Awaited::AllMeters || park.setup(meter.meter, meter.last).periodic
}

/// One sentence for each common area whose use would be left out for lack of a reading.
pub(crate) fn unread_common_areas(draft: &DraftMonth, park: Park<'_>) -> Vec<String> {
    let rule = park.registry.sharing_rule(draft.status.month);
    let points = rule.into_iter().flat_map(|it| &it.common_points).copied();
    let unread = points.filter(|it| !has_closing_readings(*it, draft, Awaited::AllMeters, park));
    unread.map(unread_text).collect()
}

/// Whether a month shares energy.
pub(crate) fn shares(status: &UnclosedMonth, park: Park<'_>) -> bool {
    let rule = park.registry.sharing_rule(status.month);
    rule.is_some_and(SharingRule::is_on) && park.billing_terms(status.last).average.is_none()
}

fn has_closing_readings(
    point: PointId,
    draft: &DraftMonth,
    awaited: Awaited,
    park: Park<'_>,
) -> bool {
    let meters = || draft.bills.iter().flat_map(|it| &it.meters);
    let own = Vec::from_iter(meters().filter(|it| it.point == point).map(|it| it.meter));
    // A sub-meter's readings are on its own bill.
    let mut rows = meters().filter(|it| own.contains(&it.meter));
    rows.all(|it| is_read_within(it, u64::MAX) || !is_awaited(it, awaited, park))
}

fn unread_text(point: PointId) -> String {
    tr!(
        "The common area at {} has no closing reading, so its use is not shared.",
        point_name(point)
    )
}

/// The actions that bring an open month's loss uplift up to date with its shared energy, if any do.
pub(crate) fn outdated(
    draft: &DraftMonth,
    reconciliation: &Reconciliation,
    park: Park<'_>,
) -> Option<Derived> {
    let sharing = sharing(draft, reconciliation, Awaited::AllMeters, park);
    update(draft, sharing.as_ref(), park)
}

/// The same for a measurement that the caller has made.
pub(crate) fn update(
    draft: &DraftMonth,
    sharing: Option<&Sharing>,
    park: Park<'_>,
) -> Option<Derived> {
    let month = draft.status.month;
    let terms = park.billing_terms(draft.status.last);
    let recorded = park.registry.shared_energy_of(month);
    let applied = applied_in(&draft.status, park);
    let balance = sharing.and_then(|it| it.balance);
    let is_balanced = balance == park.registry.loss_balance_of(month);
    let (loss_bp, record, text) = match sharing.map(|it| it.shared) {
        Some(shared) if applied == Some(shared) && is_balanced => return None,
        Some(shared) => {
            let text = tr!(
                "the shared energy of {0} is {1}, or {2} of the tenants' energy, and {3} of it \
                 stays with the landlord",
                month,
                shown::energy(shared.total()),
                shown::percent(i128::from(shared.rate_bp())),
                shown::energy(shared.retained())
            );
            (shared.rate_bp(), shared.action(), text)
        }
        None => (
            applied.map_or(terms.loss_bp, |it| it.replaced_bp),
            SharedEnergy::withdrawal(recorded?.month),
            tr!("{} no longer has shared energy", month),
        ),
    };

    let mut actions = set_rate(&draft.status, loss_bp, park);
    actions.push(record);
    actions.extend(balance.map(|it| it.action()));

    Some(Derived {
        month: Some(month),
        text,
        actions,
    })
}

/// The actions that give one month a loss uplift, unless it has that.
pub(crate) fn set_rate(status: &UnclosedMonth, loss_bp: u32, park: Park<'_>) -> Vec<Action> {
    let terms = park.billing_terms(status.last);
    let set = |from, terms| {
        let action = Action::SetBillingTerms { from, terms };
        action.backdate(&tr!("shared energy of {}", status.month))
    };
    if loss_bp == terms.loss_bp {
        return Vec::new();
    }

    // The next month gets its own terms first, so that an interruption cannot change it.
    let next = status.last.next();
    let mut versions = park.registry.billing.iter().flat_map(|it| &it.terms);
    let inherits = status.state != MonthState::Running && versions.all(|(from, _)| *from != next);
    let own = set(status.first, BillingTerms { loss_bp, ..terms });
    Vec::from_iter(inherits.then(|| set(next, terms)).into_iter().chain([own]))
}

/// The month's recorded calculation, unless its loss uplift was changed afterwards.
pub(crate) fn applied_in(status: &UnclosedMonth, park: Park<'_>) -> Option<SharedEnergy> {
    let recorded = park.registry.shared_energy_of(status.month);
    recorded.filter(|it| it.rate_bp() == park.billing_terms(status.last).loss_bp)
}

/// Whether a meter's energy ends with a measurement, at most some intervals after its period.
fn is_read_within(meter: &BilledMeter, intervals: u64) -> bool {
    let delay = meter
        .closing
        .and_then(|it| it.interval.0.checked_sub(meter.last.0));
    meter.is_deducted || meter.estimated == 0 || delay.is_some_and(|it| it < intervals)
}
