//! Compares the energy that a sheet states beside its readings with the energy to bill.

use tr::tr;
use wattle_files::{BillingRead, Side, ratio_text};
use wattle_formats::event::Reading;
use wattle_formats::registration::Ratio;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_words::shown;

use super::Import;
use crate::Records;
use crate::plan::history::History;
use crate::plan::reading_rule::recorded_at;
use crate::plan::{Doubt, DoubtCode, DoubtKind};

const DAY: u64 = DeliveryInterval::PER_DAY;
/// A reading this many days before another may be the previous one of a monthly sheet.
const MONTH_DAYS: std::ops::RangeInclusive<u64> = 27..=33;
/// Sheets round their energy to whole kilowatt-hours.
const ROUNDING_WH: i128 = 1_000;

/// A meter's registers in the ledger and in the file.
struct Comparison<'a> {
    import: &'a Import<'a>,
    history: History,
    in_file: Vec<Reading>,
}

impl Import<'_> {
    /// One doubt for each unrecorded reading whose stated energy would not be billed.
    pub(crate) fn stated_energy_doubts(
        &self,
        waiting: &[Reading],
        records: &dyn Records,
    ) -> Vec<Doubt> {
        let reads = self
            .series
            .reads
            .iter()
            .filter(|it| it.interval < self.park.now);
        let reads = Vec::from_iter(reads.filter(|it| it.stated.is_some()));
        let period = reads.first().zip(reads.last());
        let history = period.and_then(|(first, last)| {
            History::load_registers(self.meter, (first.interval, last.interval), records)
        });
        let Some(mut history) = history else {
            return Vec::new();
        };
        history.known.registers.extend(waiting);
        history.known.registers.sort_by_key(|it| it.interval);

        let in_file = self.series.values.readings().iter();
        let comparison = Comparison {
            import: self,
            history,
            in_file: in_file
                .map(|(at, register)| self.reading(at, register))
                .collect(),
        };
        if comparison.states_following_periods(&reads) {
            return Vec::new();
        }
        reads.iter().filter_map(|it| comparison.doubt(it)).collect()
    }

    fn reading(&self, at: DeliveryInterval, register: WattHours) -> Reading {
        let interval = recorded_at(self.meter, at, self.park);
        Reading { interval, register }
    }
}

impl Comparison<'_> {
    /// Whether each register opens the period whose energy stands beside it, as in a daily report.
    fn states_following_periods(&self, reads: &[&BillingRead]) -> bool {
        let reading = |it: &BillingRead| self.import.reading(it.interval, it.register);
        reads.len() > 1
            && reads.windows(2).all(|pair| {
                let stated = pair[0].stated.unwrap_or_default();
                self.agrees(stated, reading(pair[0]), reading(pair[1]))
            })
    }

    fn doubt(&self, read: &BillingRead) -> Option<Doubt> {
        let known = &self.history.known;
        let stated = read.stated?;
        let to = self.import.reading(read.interval, read.register);
        let is_closed = to.interval < known.open_from && to.interval <= known.latest.interval;
        if is_closed || known.registers.contains(&to) {
            return None;
        }

        // The ledger itself explains a register that falls.
        let earlier = |it: &&Reading| it.interval < to.interval;
        let recorded = known.registers.iter().filter(earlier);
        let previous_row = self.in_file.iter().rfind(earlier);
        let nearest = recorded.clone().next_back().into_iter().chain(previous_row);
        let from = *nearest.max_by_key(|it| it.interval)?;
        let usage = self
            .history
            .usage(from, to)
            .filter(|it| it.energy_wh >= 0)?;

        // The ledger may have readings within the sheet's period.
        let is_month_before = |earlier: &&Reading| {
            let length = to.interval.0 - earlier.interval.0;
            MONTH_DAYS.contains(&(length / DAY))
                && (length.is_multiple_of(DAY) || known.registers.len() < DAY as usize)
        };
        let mut starts = recorded
            .filter(is_month_before)
            .chain(previous_row)
            .chain([&from]);
        if starts.any(|it| self.agrees(stated, *it, to)) {
            return None;
        }

        let ratio = self.history.ratio(to.interval);
        let text = tr!(
            "meter {0}: the file states {1} kWh, but {2} kWh would be billed, from the reading {3} \
             to {4} at ratio {5}",
            self.import.meter,
            shown::short_kwh(stated.0.into()),
            shown::short_kwh(usage.energy_wh),
            from.register,
            to.register,
            ratio_text(ratio)
        );
        let kind = DoubtKind::mistake_if(!self.is_explained(read, from, to));
        let doubt = Doubt::new(kind, DoubtCode::StatedEnergy, text);
        Some(doubt.of_meter(self.import.meter))
    }

    /// Whether a stated figure is the energy between two readings, as the user's options read it.
    fn agrees(&self, stated: WattHours, from: Reading, to: Reading) -> bool {
        let options = self.import.options;
        let ratio = self.history.ratio(to.interval);
        let overruled = self
            .import
            .series
            .multiplier
            .filter(|_| options.ignore_ratio);
        let registers = [from.register, to.register];

        let usage = self.history.usage(from, to);
        usage.is_some_and(|it| is_rounded(stated, it.energy_wh, registers, ratio))
            || options.side == Some(Side::Secondary) && is_advance(stated, registers, Ratio::ONE)
            || overruled.is_some_and(|it| is_advance(stated, registers, it))
    }

    /// Whether the readings can be right although the figure differs: it leaves out the ratio, or
    /// it covers a shorter period than the ledger will bill.
    fn is_explained(&self, read: &BillingRead, from: Reading, to: Reading) -> bool {
        let stated = read.stated.unwrap_or_default();
        let ratio = self.history.ratio(to.interval);
        let steps = self
            .in_file
            .windows(2)
            .map(|it| it[1].interval.0.abs_diff(it[0].interval.0));
        let usual = steps.max().unwrap_or(MONTH_DAYS.end() * DAY);

        is_advance(stated, [from.register, to.register], Ratio::ONE)
            || read
                .previous
                .is_some_and(|it| is_advance(stated, [it, to.register], ratio))
            || 2 * (to.interval.0 - from.interval.0) > 3 * usual
    }
}

/// Whether a figure is a register's advance times a ratio.
fn is_advance(stated: WattHours, registers: [WattHours; 2], ratio: Ratio) -> bool {
    let energy_wh = ratio.primary(registers[1]) - ratio.primary(registers[0]);
    is_rounded(stated, energy_wh, registers, ratio)
}

/// The figure is rounded, and may come from registers with more decimals than the sheet shows. That
/// explains less than one unit of their last digit.
fn is_rounded(stated: WattHours, energy_wh: i128, registers: [WattHours; 2], ratio: Ratio) -> bool {
    let is_last_digit = |unit: &i64| registers.iter().any(|it| it.0 % unit == 0);
    let unit = [1_000, 100, 10]
        .into_iter()
        .find(is_last_digit)
        .unwrap_or(1);
    let difference = (i128::from(stated.0) - energy_wh).abs();
    difference <= ROUNDING_WH || difference < ratio.primary(WattHours(unit))
}
