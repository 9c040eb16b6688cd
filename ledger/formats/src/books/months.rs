//! The books of closed months: their totals, and the true-ups and notes that restate them.

mod notes;
#[cfg(test)]
mod tests;

use super::{Booking, Cause, Restatement, TrueUp, narrow};
use crate::derived::Fact;
use crate::registration::{MeterId, MeterKind, ParticipantId};
use bincode::{Decode, Encode};
use notes::NotedEnergy;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};

type Period = (DeliveryInterval, DeliveryInterval);

/// The most months over which one true-up is divided, which bounds the work for a forged entry.
const TRUE_UP_MONTHS_MAX: usize = 120;

/// Reads month closes and notes, of a whole park or of one participant.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub struct Books {
    accounts: BTreeMap<(ParticipantId, LocalMonth), AccountMonth>,
    true_ups: Vec<(ParticipantId, TrueUp)>,
    closes: BTreeMap<LocalMonth, Close>,
    /// The first interval that a bill with meter details covers.
    itemized_from: Option<DeliveryInterval>,
}

/// One participant's documents for one month.
#[derive(Debug, Clone, Default, Encode, Decode)]
struct AccountMonth {
    meters: Vec<BilledPeriod>,
    billed: i128,
    noted: i128,
    noted_energy: NotedEnergy,
}

/// A meter's part of a bill.
#[derive(Debug, Clone, Copy, Encode, Decode)]
struct BilledPeriod {
    meter: MeterId,
    point: PointId,
    kind: MeterKind,
    is_deducted: bool,
    period: Period,
}

#[derive(Debug, Clone, Copy, Encode, Decode)]
struct Close {
    landlord: ParticipantId,
    net: WattHours,
    main_meter: Option<WattHours>,
    utility_bill: Option<Money>,
}

/// The restated totals of a closed month. Amounts include VAT.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MonthTotals {
    /// The month.
    pub month: LocalMonth,
    /// The purchases less sales of all metering points.
    pub net_use: WattHours,
    /// The main meters' import less export and `net_use`; null if that is unknown.
    pub losses: Option<WattHours>,
    /// All bills as they were issued, including the landlord's own.
    pub bills: Money,
    /// The landlord's own bill and notes.
    pub own_use: Money,
    /// Debit notes less credit notes and refunds.
    pub notes: Money,
    /// Bills and notes less the utility bill; null until that is recorded.
    pub margin: Option<Money>,
}

impl Books {
    /// Reads the next fact of the log.
    pub fn read(&mut self, participant: Option<ParticipantId>, fact: &Fact) {
        let participant = participant.unwrap_or_default();
        match Booking::of(fact) {
            Booking::Meter(it) => {
                self.itemized_from = Some(self.itemized_from.unwrap_or(it.first).min(it.first));
                self.account(participant, it.month)
                    .meters
                    .push(BilledPeriod {
                        meter: it.meter,
                        point: it.point,
                        kind: it.kind,
                        is_deducted: it.is_deducted,
                        period: (it.first, it.last),
                    });
            }
            Booking::TrueUp(true_up) => self.true_ups.push((participant, true_up)),
            Booking::Invoice { month, gross, .. } => {
                self.account(participant, month).billed = gross.0.into()
            }
            Booking::Bill(bill) => {
                self.account(participant, bill.month).billed = bill.total.0.into()
            }
            Booking::Refund(month, amount) => {
                self.account(participant, month).noted -= i128::from(amount.0)
            }
            Booking::Note(issued) => {
                let account = self.account(issued.note.participant, issued.note.month);
                account.noted += i128::from(issued.note.total().0);
                account.noted_energy.add(&issued.note);
            }
            Booking::Close {
                month,
                landlord,
                net,
                main_meter,
            } => {
                self.closes.insert(
                    month,
                    Close {
                        landlord,
                        net,
                        main_meter,
                        utility_bill: None,
                    },
                );
            }
            Booking::UtilityBill(month, amount) => {
                if let Some(close) = self.closes.get_mut(&month) {
                    close.utility_bill = amount;
                }
            }
            Booking::Point(_)
            | Booking::Interval(_)
            | Booking::Deliveries(..)
            | Booking::Transfer(..)
            | Booking::Payment(_)
            | Booking::None => {}
        }
    }

    fn account(&mut self, participant: ParticipantId, month: LocalMonth) -> &mut AccountMonth {
        self.accounts.entry((participant, month)).or_default()
    }

    /// What to add to the settlements of an inclusive period in order to restate it.
    pub fn restatements(&self, period: Period, utc_offset_minutes: i16) -> Vec<Restatement> {
        let true_ups =
            self.true_ups
                .iter()
                .enumerate()
                .flat_map(|(index, &(participant, true_up))| {
                    // The owner of both a sub-meter and its parent gets two, the parent's second.
                    let is_second = index.checked_sub(1).is_some_and(|previous| {
                        let (owner, other) = self.true_ups[previous];
                        (owner, other.meter, other.since, other.last)
                            == (participant, true_up.meter, true_up.since, true_up.last)
                    });
                    let whole = self.true_up(participant, &true_up, is_second, utc_offset_minutes);
                    by_month(whole, utc_offset_minutes)
                });
        let notes = self
            .accounts
            .iter()
            .filter_map(|(&(participant, month), account)| {
                let billed = account.meters.iter().map(|it| it.period).reduce(span);
                let period = billed.unwrap_or_else(|| intervals_of(month, utc_offset_minutes));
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

    /// The totals of each closed month. They need the facts of the whole park.
    pub fn months(&self, utc_offset_minutes: i16) -> Vec<MonthTotals> {
        let mut changes = BTreeMap::<_, i128>::new();
        for change in self.restatements(
            (DeliveryInterval(0), DeliveryInterval(u64::MAX)),
            utc_offset_minutes,
        ) {
            *changes
                .entry(LocalMonth::of(change.first, utc_offset_minutes))
                .or_default() += change.energy().net_import();
        }
        let totals = self.closes.iter().map(|(&month, close)| {
            let (mut bills, mut notes, mut own_use) = (0, 0, 0);
            for ((owner, _), account) in self.accounts.iter().filter(|((_, it), _)| *it == month) {
                bills += account.billed;
                notes += account.noted;
                own_use += i128::from(*owner == close.landlord) * (account.billed + account.noted);
            }
            let net_use = changes.get(&month).unwrap_or(&0) - i128::from(close.net.0);
            MonthTotals {
                month,
                net_use: WattHours(narrow(net_use)),
                losses: close
                    .main_meter
                    .map(|it| WattHours(narrow(i128::from(it.0) - net_use))),
                bills: Money(narrow(bills)),
                own_use: Money(narrow(own_use)),
                notes: Money(narrow(notes)),
                margin: close
                    .utility_bill
                    .map(|it| Money(narrow(bills + notes - i128::from(it.0)))),
            }
        });
        totals.collect()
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
            .flat_map(|(_, account)| &account.meters)
            .filter(|row| row.meter == true_up.meter);
        let covering = rows
            .clone()
            .filter(|row| (row.period.0..=row.period.1).contains(&true_up.since));
        let row = covering.min_by_key(|row| row.is_deducted != is_second);
        let last = match row {
            Some(row) => {
                let same =
                    rows.filter(|it| (it.point, it.is_deducted) == (row.point, row.is_deducted));
                same.map(|it| it.period).fold(row.period, span).1
            }
            // The old rules record no meter details, and a cut may lack them.
            None => {
                let end = intervals_of(carried, offset).0;
                end.min(self.itemized_from.unwrap_or(end))
                    .minus(1)
                    .max(true_up.since)
            }
        };
        let mut change = unchanged(participant, Cause::TrueUp, (true_up.since, last));
        change.point = row.map(|row| row.point);
        change.cost = Money(true_up.amount.0.saturating_neg());
        let (excess, missed) = (true_up.energy, WattHours(true_up.energy.0.saturating_neg()));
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

fn unchanged(participant: ParticipantId, cause: Cause, (first, last): Period) -> Restatement {
    Restatement {
        participant,
        point: None,
        cause,
        first,
        last,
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

fn span(one: Period, other: Period) -> Period {
    (one.0.min(other.0), one.1.max(other.1))
}

/// Finds the month's ends from its middle, which the mean Gregorian month gives within two days.
fn intervals_of(month: LocalMonth, offset: i16) -> Period {
    let months = u64::from(month.0).saturating_sub(1970 * 12);
    let middle = DeliveryInterval((months * 146_097 / 4_800 + 15) * DeliveryInterval::PER_DAY);
    let previous = middle.minus(30 * DeliveryInterval::PER_DAY);
    (
        previous.last_of_month(offset).next(),
        middle.last_of_month(offset),
    )
}
