//! The registers of the points and of the grid connection, over a month and its neighbors.

use super::super::account::BilledPeriod;
use super::ClosedMonth;
use super::estimate::{Estimate, Register};
use super::periods::ROUND_SPREAD;
use crate::books::GridSource;
use crate::registration::{MeterId, MeterKind, ParticipantId};
use std::collections::BTreeMap;
use std::ops::Range;
use wattle_market::interval::{DeliveryInterval, IntervalRange};

/// What one meter adds to the park's net use.
pub(super) struct PointRegister {
    register: Register,
    in_use: IntervalRange,
    /// The end of its latest bill.
    billed_until: DeliveryInterval,
    pub(super) is_hand_read: bool,
    pub(super) is_delivery: bool,
}

impl PointRegister {
    /// `None` if the meter was in use for longer than a round, and nothing gives its energy.
    pub(super) fn measure(&self, window: IntervalRange) -> Option<Estimate> {
        let days = self.in_use.overlap(window);
        let measured = (days > 0).then(|| self.register.measure(window.clamped(self.in_use)));
        measured
            .flatten()
            .or((days <= ROUND_SPREAD).then_some(Estimate::exact(0)))
    }
}

/// The points' meters in some consecutive months, and the notes that changed their energy.
pub(super) fn of_points(months: &[ClosedMonth<'_>]) -> Vec<PointRegister> {
    let mut meters = BTreeMap::new();
    let mut others = Vec::new();
    for month in months {
        month.add_meters(&mut meters);
        others.extend(month.unmetered_parts().map(|(period, energy)| {
            let mut register = Register::default();
            register.add_read(period, energy);
            PointRegister {
                register,
                in_use: period,
                billed_until: period.last,
                is_hand_read: true,
                is_delivery: false,
            }
        }));
    }
    meters.into_values().chain(others).collect()
}

impl ClosedMonth<'_> {
    fn add_meters(&self, meters: &mut BTreeMap<MeterId, PointRegister>) {
        let moved = self.moved_readings();
        let mut rows = self.owned_rows();
        rows.sort_by_key(|(_, row, _)| row.period.first);

        for (owner, row, energy) in rows {
            let period = self.true_period(row, self.unmoved_period(row, &moved));
            let in_use = self.time_in_use(row);
            let own = meters.entry(row.meter).or_insert_with(|| PointRegister {
                register: Register::default(),
                in_use,
                billed_until: period.first.minus(1),
                is_hand_read: false,
                is_delivery: row.kind.is_credit(),
            });
            own.is_hand_read |= self.is_hand_read(row.meter);
            own.in_use.last = in_use.last;

            // Nobody is billed for a vacant unit.
            let vacancy = IntervalRange::new(own.billed_until.next(), period.first.minus(1));
            own.register.parts.push((vacancy, 0));
            own.billed_until = period.last;

            let true_ups = self.true_ups_of(row);
            if true_ups.is_some() || !self.is_unknown(owner, row) {
                let energy = energy + true_ups.unwrap_or(0);
                own.register.parts.push((period, energy));
            }
            own.register.readings.extend(self.readings(row, period));
        }
    }

    /// Whether a meter was billed at zero for want of a reading, and no note has corrected that.
    fn is_unknown(&self, owner: ParticipantId, row: &BilledPeriod) -> bool {
        self.is_unread_zero(owner, row) && !self.all.restated(owner, self.month).has_energy_notes
    }

    /// The opening register of a first period was read in the round, also if its closing one is
    /// missing or ends a tenancy.
    fn true_period(&self, row: &BilledPeriod, period: IntervalRange) -> IntervalRange {
        let month = self.period();
        let is_unread = !row.is_read && period == month;
        let has_ended = period.first == month.first && self.time_in_use(row).last < month.last;

        match self.reading_period() {
            _ if !self.is_hand_read(row.meter) => period,
            Some(it) if (is_unread || has_ended) && self.has_uncertain_start() => {
                IntervalRange::new(period.first.minus(it.lead), period.last)
            }
            _ => self.with_lead(period),
        }
    }

    /// A meter that was in use at an end of the month was so beyond it.
    fn time_in_use(&self, row: &BilledPeriod) -> IntervalRange {
        let month = self.period();
        let stated = self
            .hand_read_meters()
            .and_then(|meters| meters.in_use.get(&row.meter));
        let (first, last) = match stated {
            Some(stated) => *stated,
            None if row.period.last < month.last => row.period.into(),
            None => (row.period.first, DeliveryInterval(u64::MAX)),
        };
        let is_from_start = first == month.first && row.period.first == first;
        IntervalRange::new(
            if is_from_start {
                DeliveryInterval(0)
            } else {
                first
            },
            last,
        )
    }

    /// What later bills changed in a row's net use. `None` if none of them did.
    fn true_ups_of(&self, row: &BilledPeriod) -> Option<i128> {
        let all = self.all.true_ups.get(&row.meter)?.iter();
        let own = all.filter(|(period, _)| period.overlap(row.period) > 0);
        own.map(|(period, energy)| {
            energy.saturating_mul(period.overlap(row.period)) / period.length()
        })
        .reduce(i128::saturating_add)
    }

    /// The readings around a row, of which those at its ends move to the ends of `period`.
    fn readings(&self, row: &BilledPeriod, period: IntervalRange) -> Vec<DeliveryInterval> {
        let ends = [period.first, period.last.next()];
        if row.is_read || !self.is_hand_read(row.meter) {
            return ends.to_vec();
        }

        let stored = &self.all.books.bill_inputs.readings;
        let stored = stored.get(&(row.meter, self.month)).into_iter().flatten();
        let moved = |at: &DeliveryInterval| {
            let billed = [row.period.first, row.period.last.next()];
            billed
                .iter()
                .position(|end| end == at)
                .map_or(*at, |index| ends[index])
        };
        stored.map(moved).collect()
    }

    /// The net use that has no register: that of notes, of sub-meters that were not deducted
    /// throughout, and of invoices before the billing rules.
    fn unmetered_parts(&self) -> impl Iterator<Item = (IntervalRange, i128)> {
        let accounts = self.accounts.iter().filter(|_| self.is_itemized());
        let notes = accounts.map(|(id, account)| {
            let period = account.period().filter(|days| days.length() > 0);
            let noted = self.all.restated(*id, self.month).noted_net_use;
            (period.unwrap_or(self.period()), noted)
        });
        let invoices = (!self.is_itemized()).then(|| (self.period(), self.net_use()));
        let sub_meters = self
            .undeducted()
            .map(|entry| (self.with_lead(entry.0), entry.1));
        notes
            .chain(sub_meters)
            .chain(invoices)
            .filter(|entry| entry.1 != 0)
    }
}

/// The import or the export of the grid connection, by its two sources.
#[derive(Default)]
pub(super) struct GridRegisters {
    pub(super) main: GridRegister,
    pub(super) utility: GridRegister,
}

#[derive(Default)]
pub(super) struct GridRegister {
    register: Register,
    /// The total of each month, if the month has one.
    totals: Vec<Option<i128>>,
}

impl GridRegister {
    fn push(&mut self, period: IntervalRange, total: Option<i128>, is_read: bool) {
        match total {
            Some(total) if is_read => self.register.add_read(period, total),
            Some(total) => self.register.parts.push((period, total)),
            None => {}
        }
        self.totals.push(total);
    }

    /// The sum of some months. `None` unless each of them has a total.
    pub(super) fn total(&self, months: Range<usize>) -> Option<i128> {
        self.totals[months].iter().copied().sum()
    }

    /// The same months' energy in a window.
    pub(super) fn measure(&self, months: Range<usize>, window: IntervalRange) -> Option<Estimate> {
        self.total(months).and(self.register.measure(window))
    }
}

impl GridRegisters {
    /// The utility's import is that of its meter, without the transformer losses that it added.
    pub(super) fn of(months: &[ClosedMonth<'_>], kind: MeterKind) -> GridRegisters {
        let mut all = GridRegisters::default();
        for month in months {
            let main = month.main_meter();
            let is_read = main.is_some_and(|stated| stated.0 == GridSource::MainMeter);
            let bill = month.close.utility_bill.as_ref();
            let added = month
                .utility_lines()
                .map_or(0, |lines| lines.added_losses.0);

            let [metered, billed] = match kind {
                MeterKind::Export => [month.metered_export(), month.billed_export()]
                    .map(|export| Some(export?.energy.0.into())),
                _ => [
                    main.map(|(_, (imported, _))| imported.0.into()),
                    bill.map(|utility| i128::from(utility.imported.0) - i128::from(added)),
                ],
            };
            all.main.push(month.main_period(), metered, is_read);
            all.utility.push(month.period(), billed, true);
        }
        all
    }
}
