//! Puts each bill beside its usual amount, and beside the changes that touched it.

use std::collections::BTreeMap;

use wattle_client::api::{
    BrowserChange, ChangeReport, ChangedField as Field, ComparedBill, ComparedMonth,
    RegisteredPoint,
};
use wattle_formats::bill::LineKind;
use wattle_formats::books::{Books, CheckCode, Reconciliation, narrow};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::Money;
use wattle_reports::checks::reconciliation;
use wattle_state::State;
use wattle_state::billing::MonthDraft;
use wattle_words::moment;

use super::price_effect::{Charges, is_price};
use super::{ChangeLog, LoggedChange, Subject};
use crate::records::reconcile_drafts;
use crate::{Park, Period};

/// A month is shown once the changes have moved its bills by this much together.
const DIFFERENCE_MIN: i128 = 5_000 * Money::YUAN.0 as i128;
/// The usual amount is the median of this many earlier bills.
const HISTORY_MONTHS: usize = 3;
/// A bill for fewer days says too little about a month.
const HISTORY_DAYS_MIN: u64 = 4;

/// The limit on resale prices needs a month's load curve, which a node has for this many of the
/// latest closed months.
pub const WEIGHTED_MONTHS: usize = 2;

/// A park at the entry up to which a [`ChangeLog`] has read.
#[derive(Debug, Clone, Copy)]
pub struct ChangeInputs<'a> {
    park: Park<'a>,
    state: &'a State,
    books: &'a Books,
    drafts: &'a [MonthDraft],
}

#[derive(Debug, Clone, Default)]
pub(super) struct BilledMonths(BTreeMap<LocalMonth, BilledMonth>);

#[derive(Debug, Clone, Default)]
struct BilledMonth {
    /// The entry of its close. A draft follows all entries.
    entry: u64,
    has_average_price: bool,
    accounts: BTreeMap<ParticipantId, BilledAccount>,
}

#[derive(Debug, Clone, Default)]
struct BilledAccount {
    total: Money,
    charges: Charges,
    follows_utility_bill: bool,
    /// Each meter with the period in which its readings decide the bill.
    meters: Vec<(MeterId, Period)>,
    points: BTreeMap<PointId, BilledPoint>,
}

#[derive(Debug, Clone, Copy)]
struct BilledPoint {
    period: Period,
    energy: i128,
}

/// The closed and drafted months together.
struct Comparison<'a> {
    log: &'a ChangeLog,
    park: Park<'a>,
    months: BilledMonths,
    reconciled: Vec<Reconciliation>,
}

impl<'a> ChangeInputs<'a> {
    /// `drafts` are those of the unclosed months, oldest first.
    pub fn new(
        park: Park<'a>,
        state: &'a State,
        books: &'a Books,
        drafts: &'a [MonthDraft],
    ) -> Self {
        ChangeInputs {
            park,
            state,
            books,
            drafts,
        }
    }
}

fn length(period: Period) -> u64 {
    period.1.next().0.saturating_sub(period.0.0)
}

impl BilledMonths {
    pub(super) fn read(&mut self, entry: u64, participant: Option<ParticipantId>, fact: &Fact) {
        let participant = participant.unwrap_or_default();
        match fact {
            Fact::Billing(BillingFact::Closed(summary)) => {
                let month = self.0.entry(summary.month).or_default();
                month.entry = entry;
                month.has_average_price = summary.average_price.is_some();
            }
            Fact::Billing(BillingFact::Billed(bill)) => {
                let account = self.account(bill.month, participant);
                account.total = bill.total;
                account.charges = Charges::of(bill);
                account.follows_utility_bill = bill.lines.iter().any(|line| {
                    matches!(
                        line.kind,
                        LineKind::CapRefund | LineKind::PowerFactor | LineKind::Overrun
                    )
                });
            }
            Fact::Billing(BillingFact::MeterBilled(meter)) => {
                let account = self.account(meter.month, participant);
                let read_until = meter
                    .closing
                    .map_or(meter.last, |it| it.interval.max(meter.last));
                account
                    .meters
                    .push((meter.meter, (meter.first, read_until)));

                if !meter.is_deducted {
                    let period = (meter.first, meter.last);
                    let point = account
                        .points
                        .entry(meter.point)
                        .or_insert(BilledPoint { period, energy: 0 });
                    point.period = (
                        point.period.0.min(meter.first),
                        point.period.1.max(meter.last),
                    );
                    point.energy += i128::from(meter.energy.0).abs().max(1);
                }
            }
            _ => {}
        }
    }

    fn account(&mut self, month: LocalMonth, participant: ParticipantId) -> &mut BilledAccount {
        self.0
            .entry(month)
            .or_default()
            .accounts
            .entry(participant)
            .or_default()
    }
}

impl ChangeLog {
    /// The months that have ended, and that the treasurer should see and has not dismissed.
    pub fn items(&self, inputs: ChangeInputs<'_>) -> ChangeReport {
        let comparison = Comparison::new(self, inputs);
        let ended = comparison
            .reconciled
            .iter()
            .filter(|it| comparison.has_ended(it.month));

        ChangeReport {
            months: ended.filter_map(|it| comparison.item(it)).collect(),
            ..ChangeReport::default()
        }
    }

    /// A payee's bills and changes since its last payout.
    pub fn statement(&self, payee: ParticipantId, inputs: ChangeInputs<'_>) -> ChangeReport {
        let comparison = Comparison::new(self, inputs);
        let since = self.payouts.get(&payee).copied().unwrap_or(0);

        let mut report = ChangeReport::default();
        for reconciled in &comparison.reconciled {
            let is_new =
                reconciled.is_draft || comparison.months.0[&reconciled.month].entry > since;
            let bill = comparison.bill(
                payee,
                reconciled.month,
                &comparison.changes_near(reconciled.month),
            );
            if is_new && (bill.amount != Money::ZERO || !bill.changes.is_empty()) {
                let mut month = comparison.month(reconciled, Some(payee));
                month.bills.push(bill);
                report.months.push(month);
            }
        }

        let bills = report.months.iter().flat_map(|it| &it.bills);
        let shown = Vec::from_iter(bills.flat_map(|it| &it.changes));
        let is_own = |logged: &&LoggedChange| match logged.subject {
            Subject::Participant(id) => id == payee,
            Subject::Point(id) => comparison.points_of(payee).any(|it| it.point.id == id),
            Subject::Meter(id) => {
                logged.change.is_replacement
                    && crate::directory::tenant(id, logged.last, inputs.park) == Some(payee)
            }
            Subject::Tariff(_) | Subject::Park => false,
        };
        let own = self.changes.iter().filter(is_own).map(|it| &it.change);
        report.other_changes = own
            .filter(|it| it.entry > since && !shown.contains(it))
            .cloned()
            .collect();
        report
    }

    /// Whether the treasurer has seen a month up to an entry, with this participant's bill.
    fn is_dismissed(
        &self,
        month: LocalMonth,
        entry: u64,
        participant: Option<ParticipantId>,
    ) -> bool {
        self.dismissals.iter().any(|dismissal| {
            dismissal.month == month
                && dismissal.through >= entry
                && participant.is_none_or(|id| dismissal.participants.contains(&id))
        })
    }
}

impl<'a> Comparison<'a> {
    fn new(log: &'a ChangeLog, inputs: ChangeInputs<'a>) -> Comparison<'a> {
        let ChangeInputs {
            park,
            state,
            books,
            drafts,
        } = inputs;
        let mut months = log.closed.clone();
        let mut reconciled = reconciliation::closed(books, state, |it| months.0.contains_key(&it));

        for month in reconcile_drafts(books, (state, park), drafts) {
            months.0.entry(month.month).or_default();
            let facts = drafts
                .iter()
                .filter(|it| it.month == month.month)
                .flat_map(|it| &it.facts);
            facts.for_each(|(participant, fact)| months.read(u64::MAX, *participant, fact));
            reconciled.push(month);
        }
        Comparison {
            log,
            park,
            months,
            reconciled,
        }
    }

    fn period(&self, month: LocalMonth) -> Period {
        moment::of_month(month, self.park.offset()).unwrap_or_default()
    }

    fn has_ended(&self, month: LocalMonth) -> bool {
        self.period(month).1 < self.park.now
    }

    fn points_of(&self, id: ParticipantId) -> impl Iterator<Item = &'a RegisteredPoint> + use<'a> {
        self.park
            .registry
            .points
            .iter()
            .filter(move |it| it.point.participant == id)
    }

    fn item(&self, reconciled: &Reconciliation) -> Option<ComparedMonth> {
        let mut month = self.month(reconciled, None);
        let changes = self.changes_near(month.month);
        let all = self
            .park
            .registry
            .participants
            .iter()
            .map(|it| self.bill(it.id, month.month, &changes));
        let mut touched = Vec::from_iter(all.filter(|it| !it.changes.is_empty()));

        let has_failed = month.has_failed_bills
            || month
                .failed_checks
                .iter()
                .any(|it| *it != CheckCode::TenantUse);
        let is_overridden = has_failed
            && month
                .approval
                .as_ref()
                .is_some_and(|it| !self.log.is_dismissed(month.month, it.entry, None));
        let unseen = || touched.iter().filter(|it| !it.is_dismissed);
        let difference: i128 = unseen().map(|it| difference(it, reconciled)).sum();
        if !is_overridden
            && difference < DIFFERENCE_MIN
            && !unseen().any(ComparedBill::has_unpriced_replacement)
        {
            return None;
        }

        let is_notable = |it: &BrowserChange| it.is_replacement || it.field == Field::MoveOut;
        touched.retain(|bill| {
            bill.unusual_difference().is_some()
                || bill.price_effect.is_some_and(|it| it != Money::ZERO)
                || bill.changes.iter().any(is_notable)
                || has_failed && bill.usual.is_none()
                || reconciled
                    .failures()
                    .any(|it| it.participant == Some(bill.participant))
        });
        month.bills = touched;
        Some(month)
    }

    /// A month without its bills. With `only`, other participants' failures are left out.
    fn month(&self, reconciled: &Reconciliation, only: Option<ParticipantId>) -> ComparedMonth {
        let mut month = ComparedMonth::new(reconciled.month, reconciled.is_draft);
        month.approval = self.log.approvals.get(&month.month).cloned();
        if !self.has_ended(month.month) {
            return month;
        }

        let concerns = |id: ParticipantId| only.is_none_or(|only| only == id);
        let failures = reconciled
            .failures()
            .filter(|it| it.participant.is_none_or(concerns));
        month.failed_checks = failures.map(|it| it.code).collect();
        month.failed_checks.sort_unstable();
        month.failed_checks.dedup();

        let later = self.log.closed.0.range(month.month..).skip(1);
        let is_weighted = later.count() < WEIGHTED_MONTHS;
        let overcharged = reconciled
            .overcharge
            .iter()
            .filter(|_| is_weighted)
            .flat_map(|it| it.overcharged())
            .map(|it| it.0.participant);
        month.has_failed_bills = overcharged
            .chain(reconciled.failed_bills().map(|it| it.participant))
            .any(concerns);
        month
    }

    /// The changes that can have reached a month's bills. A reading period extends into the months
    /// beside its own.
    fn changes_near(&self, month: LocalMonth) -> Vec<&'a LoggedChange> {
        let first = self.period(LocalMonth(month.0 - 1)).0;
        let last = self.period(LocalMonth(month.0 + 1)).1;
        let close = self
            .log
            .closed
            .0
            .get(&month)
            .map_or(u64::MAX, |it| it.entry);
        let all = self.log.changes.iter();
        all.filter(|it| it.first <= last && first <= it.last && it.change.entry < close)
            .collect()
    }

    fn bill(
        &self,
        participant: ParticipantId,
        month: LocalMonth,
        changes: &[&LoggedChange],
    ) -> ComparedBill {
        let empty = BilledAccount::default();
        let account = self.months.0[&month]
            .accounts
            .get(&participant)
            .unwrap_or(&empty);
        let points = Vec::from_iter(self.points_of(participant));

        let mut bill = ComparedBill {
            participant,
            amount: account.total,
            ..ComparedBill::default()
        };
        // The changes that somebody chose, as opposed to prices that follow the utility bill.
        let mut chosen = Vec::new();
        for logged in changes
            .iter()
            .filter(|it| self.touches(it, month, account, &points))
            .filter(|it| !self.was_dismissed_before(it, participant, month, &points))
        {
            let mut change = logged.change.clone();
            let is_derived = matches!(logged.subject, Subject::Tariff(tariff)
                if self.park.average(tariff).is_some());
            change.is_replacement &= !is_derived;
            chosen.extend((!is_derived).then(|| change.clone()));
            add_change(&mut bill.changes, change);
        }
        bill.price_effect = self.price_effect(participant, month, &chosen);

        let newest = bill.changes.iter().map(|it| it.entry).max();
        bill.is_dismissed =
            newest.is_some_and(|it| self.log.is_dismissed(month, it, Some(participant)));
        let expected = points.iter().map(|row| {
            (
                row.point.id,
                self.expected_intervals(row, month, account, changes),
            )
        });
        bill.usual = self.usual(participant, month, &expected.collect());
        bill
    }

    /// Whether the treasurer has dismissed a change with the previous month's bill.
    fn was_dismissed_before(
        &self,
        logged: &LoggedChange,
        participant: ParticipantId,
        month: LocalMonth,
        points: &[&RegisteredPoint],
    ) -> bool {
        let previous = LocalMonth(month.0 - 1);
        let account = self.months.0.get(&previous);
        let account = account.and_then(|it| it.accounts.get(&participant));
        self.log
            .is_dismissed(previous, logged.change.entry, Some(participant))
            && account.is_some_and(|it| self.touches(logged, previous, it, points))
    }

    /// Compares a bill's prices with those of the participant's previous bill.
    fn price_effect(
        &self,
        participant: ParticipantId,
        month: LocalMonth,
        changes: &[BrowserChange],
    ) -> Option<Money> {
        let months = self.months.0.range(..=month).rev();
        let mut bills =
            months.filter_map(|(month, it)| Some((*month, it.accounts.get(&participant)?)));
        let (_, own) = bills.next().filter(|it| it.0 == month)?;
        let (previous, earlier) = bills.next()?;

        let occupied = |month| {
            let (first, last) = self.period(month);
            let days = self.points_of(participant).map(|record| {
                let end = record.until.map_or(last, |until| last.min(until.minus(1)));
                length((first.max(record.point.from), end))
            });
            days.sum::<u64>() * 10_000 / length((first, last)).max(1)
        };
        let earlier = earlier
            .charges
            .prorated(occupied(month), occupied(previous));
        Some(Money(narrow(own.charges.effect(earlier, changes)?)))
    }

    fn touches(
        &self,
        logged: &LoggedChange,
        month: LocalMonth,
        account: &BilledAccount,
        points: &[&RegisteredPoint],
    ) -> bool {
        // A lasting change has its full effect only in the first whole month after its start.
        let reach = match logged.change.field {
            Field::Reading
            | Field::CorrectedReading
            | Field::Energy
            | Field::Demand
            | Field::UtilityBill
            | Field::UtilityItems
            | Field::MoveOut => logged.last,
            _ => logged
                .last
                .max(logged.first.plus(27 * DeliveryInterval::PER_DAY)),
        };
        let overlaps = |period: Period| logged.first <= period.1 && period.0 <= reach;
        let period = self.period(month);

        match logged.subject {
            Subject::Meter(meter) => account
                .meters
                .iter()
                .any(|(id, read)| *id == meter && overlaps(*read)),
            _ if !overlaps(period) => false,
            Subject::Point(point) => points.iter().any(|it| it.point.id == point),
            Subject::Tariff(tariff) => points.iter().any(|record| {
                account.points.contains_key(&record.point.id)
                    && self.park.registry.lease(&record.point, period.1).tariff == tariff
            }),
            Subject::Park if logged.change.field != Field::LossUplift => {
                account.follows_utility_bill || self.months.0[&month].has_average_price
            }
            Subject::Park => !account.points.is_empty(),
            Subject::Participant(_) => false,
        }
    }

    /// The time for which a point would be billed if no browser had backdated its end or taken its
    /// meters away.
    fn expected_intervals(
        &self,
        row: &RegisteredPoint,
        month: LocalMonth,
        account: &BilledAccount,
        changes: &[&LoggedChange],
    ) -> u64 {
        let (first, last) = self.period(month);
        let last = last.min(self.park.now);
        let first = first.max(row.point.from);
        let mut period = account
            .points
            .get(&row.point.id)
            .map_or((first, first.minus(1)), |it| it.period);

        let own = || {
            changes
                .iter()
                .filter(|it| it.subject == Subject::Point(row.point.id) && it.change.is_replacement)
        };
        for logged in own().filter(|it| it.first < last) {
            let end = match logged.change.field {
                Field::MoveOut => logged.last,
                Field::Handover => row.until.map_or(last, |it| it.minus(1)),
                _ => continue,
            };
            period.1 = period.1.max(end.min(last));
        }
        length(period)
    }

    /// Each earlier bill is divided among its points by their energy, and scaled to their time.
    fn usual(
        &self,
        participant: ParticipantId,
        month: LocalMonth,
        intervals: &BTreeMap<PointId, u64>,
    ) -> Option<Money> {
        let scaled = |account: &BilledAccount| {
            let energy: i128 = account.points.values().map(|it| it.energy).sum();
            let parts = account.points.iter().map(|(id, point)| {
                let part = i128::from(account.total.0).saturating_mul(point.energy) / energy;
                part * i128::from(intervals.get(id).copied().unwrap_or(0))
                    / i128::from(length(point.period).max(1))
            });
            parts.sum::<i128>()
        };
        let is_long = |account: &&BilledAccount| {
            account
                .points
                .values()
                .any(|it| length(it.period) >= HISTORY_DAYS_MIN * DeliveryInterval::PER_DAY)
        };

        let earlier = self
            .months
            .0
            .range(..month)
            .rev()
            .filter_map(|(_, it)| it.accounts.get(&participant));
        let mut amounts = Vec::from_iter(earlier.filter(is_long).take(HISTORY_MONTHS).map(scaled));
        amounts.sort_unstable();
        let upper = amounts.get(amounts.len() / 2)?;
        Some(Money(narrow(
            (upper + amounts[(amounts.len() - 1) / 2]) / 2,
        )))
    }
}

/// How far the changes have moved a bill. A price counts with its whole effect. A new reading
/// counts only if a check contradicts it, because consumption also changes by itself.
fn difference(bill: &ComparedBill, reconciled: &Reconciliation) -> i128 {
    let is_replaced = |it: &BrowserChange| it.is_replacement && !is_price(it.field);
    let is_contradicted = reconciled
        .failures()
        .any(|it| it.participant == Some(bill.participant) || it.code == CheckCode::Losses);
    let is_suspect = is_contradicted || bill.changes.iter().any(is_replaced);

    let unusual = bill.unusual_difference().filter(|_| is_suspect);
    let priced = bill.price_effect.map(|it| i128::from(it.0));
    let sizes = [unusual, priced].into_iter().flatten().map(i128::abs);
    sizes.max().unwrap_or(0)
}

/// A file's readings take many events, and are shown as one change.
fn add_change(all: &mut Vec<BrowserChange>, mut new: BrowserChange) {
    let continues = |old: &mut BrowserChange| {
        new.field == Field::Reading
            && (old.field, old.meter, old.key, &old.new)
                == (new.field, new.meter, new.key, &new.old)
    };
    if let Some(earlier) = all.pop_if(continues) {
        new.old = earlier.old;
    }
    all.push(new);
}
