//! Determines which of a file's readings a meter has not reported yet.

use serde::Serialize;
use wattle_client::api::{MeterRegisters, RegisterSegment};
use wattle_files::{Readings, Values};
use wattle_formats::event::Reading;
use wattle_formats::metering::BillingRead;
use wattle_formats::registration::Ratio;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_ordered::Map;

use crate::plan::history::segment_ratio;

/// A meter's recorded registers, together with those that are signed but not recorded yet.
#[derive(Debug)]
pub struct RegisterHistory {
    registers: Map<DeliveryInterval, WattHours>,
    pub(super) latest: Reading,
    /// The recorded reads that have time-of-use registers, in order.
    pub(super) band_reads: Vec<BillingRead>,
    /// The register segments of the period, in order.
    segments: Vec<RegisterSegment>,
    adds_up: bool,
    open_from: DeliveryInterval,
    /// The current interval.
    now: DeliveryInterval,
}

/// The number of a series' readings with each outcome.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Counts {
    /// In the file.
    pub read: usize,
    /// Not reported yet.
    pub new: usize,
    /// Reported before, with the same register.
    pub known: usize,
    /// Reported before, with another register.
    pub differing: usize,
    /// Too old for the ledger to accept.
    pub too_old: usize,
    /// Of intervals that are not over.
    pub to_come: usize,
    /// Energies that do not continue the last register.
    pub unconnected: usize,
}

/// The registers to sign, and why the others are left out.
#[derive(Debug, Default)]
pub(super) struct Plan {
    pub(super) counts: Counts,
    /// In the order of their intervals.
    pub(super) registers: Vec<Reading>,
    /// The file's first reading that differs from the recorded register, and that register.
    pub(super) differing: Option<(Reading, WattHours)>,
    /// The first interval whose energy does not continue the last register.
    pub(super) unconnected: Option<DeliveryInterval>,
}

impl RegisterHistory {
    /// Combines the ledger with the outbox.
    pub fn new(
        reported: &MeterRegisters,
        waiting: &[Reading],
        now: DeliveryInterval,
    ) -> RegisterHistory {
        let all = reported.registers.iter().chain(waiting);
        let latest = waiting.iter().copied().chain([reported.latest]);
        RegisterHistory {
            registers: all.map(|one| (one.interval, one.register)).collect(),
            latest: latest
                .max_by_key(|one| one.interval)
                .unwrap_or(reported.latest),
            band_reads: reported
                .billing
                .iter()
                .flat_map(|it| &it.reads)
                .filter(|it| it.bands.is_some())
                .copied()
                .collect(),
            adds_up: reported.adds_up,
            segments: reported.segments.clone(),
            open_from: reported.open_from,
            now,
        }
    }

    /// Whether the park accepts a reading for an interval.
    pub(super) fn is_open(&self, interval: DeliveryInterval) -> bool {
        (self.open_from..self.now).contains(&interval)
    }

    /// The transformer ratio in an interval, if the node reveals it.
    pub(super) fn ratio(&self, interval: DeliveryInterval) -> Option<Ratio> {
        let segment = self
            .segments
            .iter()
            .rfind(|segment| segment.from <= interval);
        let ratio = segment.map(segment_ratio);
        ratio.or(self.adds_up.then_some(Ratio::ONE))
    }

    /// The latest register, unless the meter has been reset or replaced since.
    pub(super) fn carried_register(&self, interval: DeliveryInterval) -> Option<WattHours> {
        let segment = self
            .segments
            .iter()
            .rfind(|segment| segment.from <= interval);
        let is_continuous = self.adds_up || segment.is_some_and(|own| own.last == own.start);
        is_continuous.then_some(self.latest.register)
    }

    /// The register at the start of an interval, given the one at the end of the previous interval.
    fn opening(&self, interval: DeliveryInterval, before: WattHours) -> Option<WattHours> {
        match self
            .segments
            .iter()
            .skip(1)
            .find(|segment| segment.from == interval)
        {
            Some(segment) => (segment.last == before).then_some(segment.start),
            None => Some(before),
        }
    }

    /// The same for the intervals from `first` to `last`, unless the register restarts within them.
    pub(super) fn opening_of(
        &self,
        first: DeliveryInterval,
        last: DeliveryInterval,
        before: WattHours,
    ) -> Option<WattHours> {
        let mut restarts = self.segments.iter().skip(1);
        let is_continuous = restarts.all(|it| !(first.next()..=last).contains(&it.from));
        self.opening(first, before).filter(|_| is_continuous)
    }

    /// The register at the end of an interval.
    pub(super) fn at(&self, interval: DeliveryInterval) -> Option<WattHours> {
        let latest = (interval == self.latest.interval).then_some(self.latest.register);
        self.registers.get(&interval).copied().or(latest)
    }
}

impl Plan {
    /// Compares a series with what is known. `is_primary`: energy includes the transformer ratio.
    pub(super) fn of(values: &Values, history: &RegisterHistory, is_primary: bool) -> Plan {
        let mut plan = Plan::default();
        match values {
            Values::Register(readings) => {
                for (interval, register) in readings.iter() {
                    plan.take(Reading { interval, register }, history);
                }
            }
            Values::Energy(readings) => plan.add_up(readings, history, is_primary),
        }
        plan.counts.read = values.readings().len();
        plan.counts.new = plan.registers.len();
        plan
    }

    /// Compares registers with what is known.
    pub(super) fn of_registers(registers: &[Reading], history: &RegisterHistory) -> Plan {
        let mut plan = Plan::default();
        registers.iter().for_each(|it| plan.take(*it, history));
        (plan.counts.read, plan.counts.new) = (registers.len(), plan.registers.len());
        plan
    }

    /// Classifies a register. A differing one is never signed, because a meter that signs two
    /// values for one interval is frozen.
    fn take(&mut self, reading: Reading, history: &RegisterHistory) {
        let counts = &mut self.counts;
        match history.at(reading.interval) {
            _ if reading.interval >= history.now => counts.to_come += 1,
            Some(register) if register == reading.register => counts.known += 1,
            Some(register) => {
                counts.differing += 1;
                self.differing.get_or_insert((reading, register));
            }
            None if reading.interval < history.open_from => counts.too_old += 1,
            None => self.registers.push(reading),
        }
    }

    /// Adds each interval's energy to the previous register. A gap stops this, because the advance
    /// during the gap is unknown.
    fn add_up(&mut self, energies: &Readings, history: &RegisterHistory, is_primary: bool) {
        let mut last = history.latest;
        // Rounding remainders carry over, in millionths of a register watt-hour.
        let mut rest = 0_i128;

        for (interval, energy) in energies.iter() {
            let is_reported = history.at(interval).is_some();
            let before = if interval <= history.latest.interval {
                history.at(interval.minus(1)).filter(|_| is_reported)
            } else {
                let continues = interval == last.interval.next();
                continues.then_some(last.register)
            };
            let before = before.and_then(|before| history.opening(interval, before));

            match before.zip(history.ratio(interval)) {
                Some((before, ratio)) => {
                    let ratio = if is_primary { ratio } else { Ratio::ONE };
                    let exact = rest
                        + i128::from(energy.0) * 1_000_000 * i128::from(ratio.denominator)
                            / i128::from(ratio.numerator.max(1));
                    let advance = (exact + 500_000).div_euclid(1_000_000);
                    rest = exact - advance * 1_000_000;
                    let register = WattHours(
                        before
                            .0
                            .saturating_add(i64::try_from(advance).unwrap_or(i64::MAX)),
                    );

                    // An earlier file that began elsewhere may have rounded the other way.
                    let is_close =
                        |own: &WattHours| ratio != Ratio::ONE && own.0.abs_diff(register.0) <= 1;
                    let register = history.at(interval).filter(is_close).unwrap_or(register);
                    let reading = Reading { interval, register };
                    self.take(reading, history);
                    if interval > last.interval {
                        last = reading;
                    }
                }
                // The register before it was never reported, so there is nothing to compare.
                None if is_reported => self.counts.known += 1,
                None if interval >= history.now => self.counts.to_come += 1,
                None if interval < history.open_from => self.counts.too_old += 1,
                None => {
                    self.counts.unconnected += 1;
                    self.unconnected.get_or_insert(interval);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_client::api::Extent;
    use wattle_files::{ReadOptions, read};
    use wattle_formats::registration::MeterId;

    /// 2026-07-01T00:00Z.
    const FIRST: DeliveryInterval = DeliveryInterval(1_980_960);

    /// Quarters of an hour from [`FIRST`] on, as a file has them; none is a gap.
    fn values(word: &str, numbers: &[Option<i64>]) -> Values {
        let mut text = "time,value Wh\n".to_owned();
        for (place, number) in numbers.iter().enumerate() {
            if let Some(number) = number {
                let hour = place / 4;
                let minute = place % 4 * 15;
                text += &format!("2026-07-01T{hour:02}:{minute:02}:00Z,{number}\n");
            }
        }
        let mut options = ReadOptions::default();
        for word in ["start", "Wh", "spikes", word] {
            options.add(word).unwrap();
        }
        let file = read(text.as_bytes(), &options).unwrap();
        file.series[0].values.clone()
    }

    fn reading(place: u64, register: i64) -> Reading {
        Reading {
            interval: FIRST.plus(place),
            register: WattHours(register),
        }
    }

    /// A park that has these registers; the day's first twelve hours are over.
    fn known(registers: &[Reading], adds_up: bool) -> RegisterHistory {
        let began = Reading {
            interval: FIRST.minus(1),
            register: WattHours(100),
        };
        let reported = MeterRegisters {
            billing: None,
            meter: MeterId(3),
            registers: registers.to_vec(),
            latest: registers.last().copied().unwrap_or(began),
            adds_up,
            segments: Vec::new(),
            open_from: FIRST,
            log: Extent::default(),
        };
        RegisterHistory::new(&reported, &[], FIRST.plus(48))
    }

    #[test]
    fn primary_energy_is_divided_by_the_ratio_without_losing_remainders() {
        let mut history = known(&[], false);
        let segment = |from, numerator| RegisterSegment {
            from,
            last: WattHours(100),
            start: WattHours(100),
            numerator,
            denominator: 5,
        };
        history.segments = vec![segment(FIRST.minus(1), 5), segment(FIRST, 400)];
        let energies = values("energy", &[Some(100); 4]);
        let last = |is_primary| Plan::of(&energies, &history, is_primary).registers.pop();
        assert_eq!(last(true), Some(reading(3, 105)));
        assert_eq!(last(false), Some(reading(3, 500)));
    }

    #[test]
    fn interval_energy_is_added_to_the_last_register_reading_up_to_the_first_gap() {
        let energies = values(
            "energy",
            &[Some(5), Some(6), Some(7), None, Some(8), Some(9)],
        );
        let plan = Plan::of(&energies, &known(&[], true), true);
        let registers = [reading(0, 105), reading(1, 111), reading(2, 118)];
        assert_eq!(plan.registers, registers);
        assert_eq!((plan.counts.new, plan.counts.unconnected), (3, 2));
        assert_eq!(plan.unconnected, Some(FIRST.plus(4)));

        let again = Plan::of(&energies, &known(&registers, true), true);
        assert_eq!((again.counts.new, again.counts.known), (0, 3));
        let ratio = Plan::of(&energies, &known(&[], false), true);
        assert_eq!((ratio.counts.new, ratio.counts.unconnected), (0, 5));
    }

    #[test]
    fn register_import_submits_only_readings_that_are_not_yet_recorded() {
        let registers = values(
            "register",
            &[Some(105), Some(111), None, Some(118), Some(130)],
        );
        let history = known(&[reading(0, 105), reading(1, 110)], true);
        let plan = Plan::of(&registers, &history, true);
        assert_eq!(plan.registers, [reading(3, 118), reading(4, 130)]);
        assert_eq!((plan.counts.known, plan.counts.differing), (1, 1));
        assert_eq!(plan.differing, Some((reading(1, 111), WattHours(110))));
    }
}
