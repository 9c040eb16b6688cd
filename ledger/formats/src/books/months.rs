//! The books of closed months: their documents, and the true-ups and notes that restate them.

mod account;
mod bill_inputs;
mod derivation;
mod estimated_load;
mod grid;
mod history;
mod notes;
mod overdue;
mod papers;
mod receivables;
mod reconcile;
mod sharing_records;
mod stored;
mod supplement;
#[cfg(test)]
mod tests;
mod utility_records;

pub use account::net_use_by_point;

use super::{Booking, Cause, Change, MonthClose, Restatement, TrueUp};
use crate::billing::{OPENING_BALANCE, UtilityBill};
use crate::derived::{BillingFact, Dispute, Fact};
use crate::entry::Entry;
use crate::event::{Action, SignedEvent};
use crate::keys::PublicKey;
use crate::record::Override;
use crate::registration::{MeterKind, ParticipantId};
use account::{AccountMonth, BilledPeriod};
use bincode::{Decode, Encode};
use history::History;
use receivables::{CashPeriod, Receivables};
use std::collections::BTreeMap;
use supplement::Supplement;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::units::{Money, WattHours};

/// The most months over which one true-up is divided, which bounds the work for a forged entry.
const TRUE_UP_MONTHS_MAX: usize = 120;

/// Reads month closes and notes, of a whole park or of one participant.
#[derive(Debug, Clone, Default)]
pub struct Books {
    accounts: BTreeMap<(ParticipantId, LocalMonth), AccountMonth>,
    true_ups: Vec<(ParticipantId, TrueUp)>,
    closes: BTreeMap<LocalMonth, Close>,
    /// The first interval that a bill with meter details covers.
    itemized_from: Option<DeliveryInterval>,
    receivables: Receivables,
    /// The office's overrides by month. Readings moved from the reading day are stored here too.
    overrides: BTreeMap<LocalMonth, Vec<Override>>,
    /// Unresolved disputes, each with the number of month closes before it. An answer or a credit
    /// note resolves a dispute.
    open_disputes: Vec<(usize, Dispute)>,
    /// Changes to tenancies, meters and prices, each with the number of month closes before it.
    changes: Vec<(usize, Change)>,
    history: History,
    supplement: Supplement,
    utility: utility_records::UtilityRecords,
    estimated_load: estimated_load::EstimatedLoad,
    bill_inputs: bill_inputs::BillInputs,
    papers: papers::Papers,
}

#[derive(Debug, Clone, Encode, Decode)]
struct Close {
    sums: MonthClose,
    utility_bill: Option<UtilityBill>,
    /// The income that moved to the residue. Only the billing rules move any.
    swept: Option<i128>,
    /// The energy resold under a cap, and its charges before refunds.
    resale: Option<(WattHours, Money)>,
    /// The payments and notes since the previous close.
    cash: CashPeriod,
}

impl Books {
    /// Books that start in the middle of a log, where the participants have these debts.
    pub fn continued(debts: BTreeMap<ParticipantId, i128>) -> Books {
        let mut books = Books {
            receivables: Receivables::from_debts(debts),
            ..Books::default()
        };
        // Participants have accounts only once the park has been set up.
        books.history.is_running = books.receivables.opening.len() > 1;
        books.history.derivation.is_partial = books.history.is_running;
        books
    }

    /// Reads the next entry of the log. A reconciliation needs its events as well as its facts.
    pub fn read_entry(&mut self, entry: &Entry) {
        match entry {
            Entry::Derived {
                participant, fact, ..
            } => self.read(*participant, fact),
            Entry::Event { signed, outcome } if outcome.contains(&0) => {
                if let Ok(event) = SignedEvent::parse(signed) {
                    self.read_action(event.body().author, &event.body().action);
                }
            }
            _ => {}
        }
    }

    /// Reads an accepted action, for a caller who passes the facts to [`Books::read`].
    pub fn read_action(&mut self, author: PublicKey, action: &Action) {
        let change = Change::of(author, action).map(|change| (self.closes.len(), change));
        self.changes.extend(change);
        self.record_action_history(author, action);

        if let Action::Deposit {
            participant,
            reference,
            ..
        } = action
        {
            self.read_deposit(*participant, reference);
        }

        match action {
            Action::Withdraw {
                participant,
                amount,
                reference,
            } => self.receivables.pay_out(*participant, *amount, reference),
            Action::Deposit { reference, .. } | Action::ReversePayment { reference, .. } => {
                self.receivables.is_opening_next = reference.starts_with(OPENING_BALANCE);
            }
            Action::Record(record) => {
                for one in record.overrides() {
                    self.overrides.entry(one.month).or_default().push(one);
                }
                self.read_derived(&record.derived_entries());
                self.read_grid_record(record);
                self.read_utility_lines(record.utility_lines());
                self.supplement.read_record(record);
                self.read_shared_energy(record.shared_energy());
                self.read_loss_balances(record.loss_balance());
                if let Some((tenant, answer)) = record.answer() {
                    self.open_disputes
                        .retain(|(_, it)| (it.participant, it.event) != (tenant, answer.dispute));
                }
            }
            _ => {}
        }

        self.history
            .signers
            .resize(self.history.listed.len(), Some(author));
    }

    /// Reads the next fact of the log.
    pub fn read(&mut self, participant: Option<ParticipantId>, fact: &Fact) {
        let participant = participant.unwrap_or_default();
        let booking = Booking::of(fact);
        self.record_fact_history(participant, fact, booking);
        self.supplement.read(participant, fact, booking);
        self.bill_inputs.read(participant, booking);
        match (booking, fact) {
            (Booking::Point(run), _) => self.estimated_load.read(&run),
            (Booking::Interval(run), _) => self.estimated_load.settle(run.interval),
            (Booking::Close(close), _) => self.close_estimated_load(close.month, close.range()),
            (_, &Fact::Billing(BillingFact::Locked { month, .. })) => self.utility.freeze(month),
            (_, &Fact::Billing(BillingFact::Reopened { month })) => self.utility.reopen(month),
            _ => {}
        }

        match booking {
            Booking::Meter(it) => {
                self.itemized_from = Some(self.itemized_from.unwrap_or(it.first).min(it.first));
                self.account(participant, it.month).add_meter(it);
            }
            Booking::TrueUp(true_up) => self.true_ups.push((participant, true_up)),
            Booking::Invoice { month, gross, .. } => self.charge(participant, month, gross),
            Booking::Bill(bill) => {
                self.charge(participant, bill.month, bill.total);
                self.account(participant, bill.month).add_bill(bill);
            }
            Booking::Refund(month, amount) => {
                self.account(participant, month).add_refund(amount);
                self.receivables.adjust(participant, -i128::from(amount.0));
            }
            Booking::Note(issued) => {
                let note = &issued.note;
                let was_overdue = self.was_overdue(issued);
                self.account(note.participant, note.month)
                    .add_note(note, was_overdue);
                self.receivables.post_note(note);
                if note.total() < Money::ZERO {
                    self.open_disputes.retain(|(_, it)| {
                        (it.participant, it.month) != (note.participant, note.month)
                    });
                }
            }
            Booking::Close(sums) => {
                let close = Close {
                    sums,
                    utility_bill: None,
                    swept: None,
                    resale: None,
                    cash: self.receivables.end_period(),
                };
                self.closes.insert(sums.month, close);
            }
            Booking::Sweep(it) => self.amend(it.month, |close| {
                let income = [it.wheeling, it.fees, it.balancing];
                close.swept = Some(income.iter().map(|amount| i128::from(amount.0)).sum());
            }),
            Booking::UtilityBill(month, bill) => self.amend(month, |close| {
                (close.utility_bill, close.resale) = (bill.cloned(), None);
            }),
            Booking::Resale(month, sold, paid) => {
                self.amend(month, |close| close.resale = Some((sold, paid)));
            }
            Booking::Transfer(_, amount) => {
                self.receivables.adjust(participant, -i128::from(amount.0))
            }
            Booking::Payment(amount) => self.receivables.receive(participant, amount),
            Booking::Dispute(dispute) => self
                .open_disputes
                .push((self.closes.len(), dispute.clone())),
            Booking::Point(_) | Booking::Interval(_) | Booking::Deliveries(..) | Booking::None => {}
        }
    }

    /// The sums of each month close that was read, oldest first.
    pub fn closes(&self) -> impl DoubleEndedIterator<Item = &MonthClose> {
        self.closes.values().map(|close| &close.sums)
    }

    /// Sets the total of a month's bill, which replaces that of its invoice.
    fn charge(&mut self, participant: ParticipantId, month: LocalMonth, total: Money) {
        let before = self
            .account(participant, month)
            .billed
            .replace(total.0.into());
        self.receivables
            .bill(participant, i128::from(total.0) - before.unwrap_or(0));
    }

    fn amend(&mut self, month: LocalMonth, change: impl FnOnce(&mut Close)) {
        if let Some(close) = self.closes.get_mut(&month) {
            change(close);
        }
    }

    fn account(&mut self, participant: ParticipantId, month: LocalMonth) -> &mut AccountMonth {
        self.accounts.entry((participant, month)).or_default()
    }

    /// What to add to the settlements of an inclusive period in order to restate it.
    pub fn restatements(
        &self,
        period: (DeliveryInterval, DeliveryInterval),
        utc_offset_minutes: i16,
    ) -> Vec<Restatement> {
        let true_ups = self
            .whole_true_ups(utc_offset_minutes)
            .flat_map(|whole| by_month(whole, utc_offset_minutes));

        let notes = self
            .accounts
            .iter()
            .filter_map(|(&(participant, month), account)| {
                let whole = IntervalRange::of_month(month, utc_offset_minutes);
                let period = account.period().unwrap_or(whole).clamped(whole);
                account.noted_energy.restatement(
                    unchanged(participant, Cause::Notes, period),
                    &account.meters,
                )
            });

        true_ups
            .chain(notes)
            .filter_map(|change| change.within(period))
            .collect()
    }

    /// What each of the true-ups restates, in their order.
    fn whole_true_ups(&self, utc_offset_minutes: i16) -> impl Iterator<Item = Restatement> {
        let all = self.true_ups.iter().enumerate();
        all.map(move |(index, &(participant, true_up))| {
            // The owner of both a sub-meter and its parent gets two true-ups, of which the second
            // is the parent meter's.
            let is_second = index.checked_sub(1).is_some_and(|previous| {
                let (owner, other) = self.true_ups[previous];
                (owner, other.meter, other.since, other.last)
                    == (participant, true_up.meter, true_up.since, true_up.last)
            });
            self.true_up(participant, &true_up, is_second, utc_offset_minutes)
        })
    }

    /// A whole true-up, from its first estimated interval to the last that was billed.
    fn true_up(
        &self,
        participant: ParticipantId,
        true_up: &TrueUp,
        is_second: bool,
        offset: i16,
    ) -> Restatement {
        let [since, carried] = [true_up.since, true_up.last].map(|at| LocalMonth::of(at, offset));
        let closed = self
            .accounts
            .range((participant, since.min(carried))..(participant, carried));
        let rows = closed
            .clone()
            .flat_map(|(_, account)| &account.meters)
            .filter(|row| row.meter == true_up.meter);
        let covering = rows
            .clone()
            .filter(|row| row.period.contains(true_up.since));
        let row = covering.min_by_key(|row| row.is_deducted != is_second);
        let last = match row {
            Some(row) => {
                let same = rows.filter(|other| {
                    (other.point, other.is_deducted) == (row.point, row.is_deducted)
                });
                same.map(|other| other.period)
                    .fold(row.period, IntervalRange::span)
                    .last
            }
            // The old rules record no meter details, and a partial export may lack them.
            None => {
                let end = IntervalRange::of_month(carried, offset).first;
                end.min(self.itemized_from.unwrap_or(end))
                    .minus(1)
                    .max(true_up.since)
            }
        };
        // A bill can estimate days of the month before its own, and the true-up corrects that bill.
        let covers = |noted: &BilledPeriod| {
            row.is_some_and(|row| (noted.meter, noted.period) == (row.meter, row.period))
        };
        let billed_in = closed
            .into_iter()
            .find(|(_, account)| account.meters.iter().any(covers));
        let first = billed_in.map_or(true_up.since, |(&(_, month), _)| {
            IntervalRange::of_month(month, offset)
                .first
                .clamp(true_up.since, last)
        });

        let mut change = unchanged(participant, Cause::TrueUp, IntervalRange::new(first, last));
        change.point = row.map(|row| row.point);
        change.cost = Money(true_up.amount.0.saturating_neg());
        let excess = true_up.energy;
        let missed = WattHours(true_up.energy.0.saturating_neg());
        let is_sale = true_up.amount.0.signum() * excess.0.signum() * true_up.price.0.signum() < 0;
        let guess = if is_sale {
            MeterKind::Generation
        } else {
            MeterKind::Load
        };
        match row.map_or((guess, false), |row| (row.kind, row.is_deducted)) {
            (kind, true) => {
                change.used = if kind.is_credit() { missed } else { excess };
                change.imported = change.used;
            }
            (MeterKind::Load | MeterKind::Import, _) => {
                (change.used, change.imported) = (missed, missed)
            }
            (MeterKind::Generation | MeterKind::Export, _) => {
                (change.generated, change.exported) = (missed, missed)
            }
            (MeterKind::Charge, _) => change.imported = missed,
            (MeterKind::Discharge, _) => change.exported = missed,
        }
        change
    }
}

fn unchanged(participant: ParticipantId, cause: Cause, period: IntervalRange) -> Restatement {
    Restatement {
        participant,
        point: None,
        cause,
        first: period.first,
        last: period.last,
        used: WattHours::ZERO,
        generated: WattHours::ZERO,
        imported: WattHours::ZERO,
        received: WattHours::ZERO,
        exported: WattHours::ZERO,
        delivered: WattHours::ZERO,
        cost: Money::ZERO,
        withheld: None,
    }
}

fn by_month(whole: Restatement, offset: i16) -> impl Iterator<Item = Restatement> {
    let month = move |first: DeliveryInterval| whole.within((first, first.last_of_month(offset)));
    let months = std::iter::successors(month(whole.first), move |part| month(part.last.next()));
    months.take(TRUE_UP_MONTHS_MAX)
}
