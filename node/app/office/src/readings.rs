//! Plans the import of a meter's readings: what is new, and what needs attention.

mod bands;
mod billing;
mod convert;
pub mod demand;
mod differences;
mod guards;
pub mod meaning;
pub mod meters;
mod plan;
pub mod sheet;
mod stated;
mod totals;

use tr::tr;
use wattle_client::api::{InstalledMeter, MeterRegisters};
use wattle_files::{ReadOptions, Series, Side, Values};
use wattle_formats::event::{Action, Reading};
use wattle_formats::limits::READING_AGE_INTERVALS_MAX;
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::plan::history::without_bands;
use crate::plan::reading_rule::recorded_at;
use crate::{Park, Period};
pub use billing::Events;
pub(crate) use convert::check_bands;
pub use convert::{Converted, convert};
pub use guards::check;
use plan::Plan;
pub use plan::{Counts, RegisterHistory};

/// How far back the band registers are sought that a sheet's band energy continues.
const PREVIOUS_READ_INTERVALS_MAX: u64 = 62 * DeliveryInterval::PER_DAY;

/// Something that only the user can resolve.
#[derive(Debug)]
pub struct Problem {
    /// What is wrong.
    pub what: String,
    /// Selects the remedy: a flag in the CLI, a form field in a browser.
    pub cause: Cause,
}

/// The kinds of problems. Times are in park time.
#[derive(Debug)]
pub enum Cause {
    /// The meter does not exist.
    Unregistered,
    /// Two series have the same meter.
    MappedTwice,
    /// Outgoing energy is mapped to a consumption meter.
    Direction,
    /// The file's multiplier is not the registered ratio.
    Ratio {
        /// The meter.
        meter: MeterId,
        /// The file's multiplier.
        stated: Ratio,
        /// Whether the billing rules apply.
        can_amend: bool,
    },
    /// Energy values may or may not include the ratio.
    Side,
    /// The file's previous reading is not the last recorded one.
    Previous,
    /// The meter has no time-of-use windows, or no registers that the bands' energy continues.
    NoWindows,
    /// The time-of-use registers do not add up to the total.
    BandSum,
    /// Interpolated values extend past this start of the billing rules.
    Interpolated(String),
    /// Values differ from those recorded, and a revision can replace them.
    Differing(MeterId),
    /// Before the billing rules, the register of this interval differs.
    DifferingRegister(MeterId, String, WattHours),
    /// Before the billing rules, several registers differ.
    DifferingRange,
    /// Energy cannot be added up without the register at this time.
    Unconnected(MeterId, String),
    /// No value is in an open month.
    OutsideOpenMonths,
    /// Before the billing rules, no value is in the last 40 days.
    OutsideWindow,
    /// The series with this title names another tenant or asset number than its meter has.
    Identity(String),
    /// Interval values continue the meter's recorded register.
    Register,
}

impl Problem {
    fn new(what: String, cause: Cause) -> Problem {
        Problem { what, cause }
    }
}

/// One series of a file with its meter.
#[derive(Debug)]
pub struct Import<'a> {
    /// The meter.
    pub meter: MeterId,
    /// Its values.
    pub series: &'a Series,
    options: &'a ReadOptions,
    /// The start of the billing rules and the meter's attributes, if they cover the series.
    billing: Option<(DeliveryInterval, &'a InstalledMeter)>,
    park: Park<'a>,
}

/// What to sign for a series.
#[derive(Debug, Default)]
pub struct SeriesPlan {
    /// What became of its values.
    pub counts: Counts,
    /// The new values.
    pub events: Events,
    /// Why others are left out.
    pub problems: Vec<Problem>,
    /// Remarks that need no decision.
    pub notes: Vec<String>,
}

/// The reason that is recorded for a file's differences if the user gives none.
pub fn correction_reason() -> String {
    tr!("the readings were corrected")
}

/// Whether a series' energy values include the transformer ratio.
pub fn is_primary(series: &Series, options: &ReadOptions) -> bool {
    series.stated_multiplier().is_some() || options.side != Some(Side::Secondary)
}

impl<'a> Import<'a> {
    /// Selects the rules that apply to a series.
    pub fn new(
        meter: MeterId,
        series: &'a Series,
        options: &'a ReadOptions,
        park: Park<'a>,
    ) -> Result<Self, Problem> {
        let start = park.billed_from();
        // Earlier rules need interval energy to be added up into registers.
        let is_covered = !matches!(&series.values, Values::Energy(all) if all.first() < start);
        let billing = start.zip(park.installed(meter)).filter(|_| is_covered);
        if billing.is_none()
            && let Some(start) = start
            && series.interpolated.last() >= Some(&start)
        {
            return Err(Problem::new(
                tr!("interpolated values cannot be signed under the billing rules"),
                Cause::Interpolated(park.time(start)),
            ));
        }
        Ok(Import {
            meter,
            series,
            options,
            billing,
            park,
        })
    }

    /// The period whose recorded values are needed. `open_from` fetches the meter's first open
    /// interval, if that matters.
    pub fn period<E>(
        &self,
        open_from: impl FnOnce() -> Result<DeliveryInterval, E>,
    ) -> Result<Period, E> {
        let now = self.park.now;
        let readings = self.series.values.readings();
        // The register before the first interval tells its energy.
        let recorded = |at| recorded_at(self.meter, at, self.park);
        let continues_bands = self.series.reads.iter().any(|it| it.band_energy.is_some());
        let lead = if continues_bands {
            PREVIOUS_READ_INTERVALS_MAX
        } else {
            1
        };
        let first = readings
            .first()
            .map_or(now, |at| at.min(recorded(at)))
            .minus(lead);
        let last = readings.last().map_or(now, |at| at.max(recorded(at)));
        let mut oldest = now.minus(READING_AGE_INTERVALS_MAX + 1);
        if self.billing.is_some() && first < oldest {
            oldest = oldest.min(open_from()?.minus(1));
        }
        let from = first.clamp(oldest, now);
        Ok((from, last.clamp(from, now.minus(1).max(from))))
    }

    /// Stops a series that does not fit its meter. `waiting` are signed, unrecorded registers.
    pub fn check(&self, reported: &MeterRegisters, waiting: &[Reading]) -> Result<(), Problem> {
        let history = RegisterHistory::new(reported, waiting, self.park.now);
        check(
            self.meter,
            self.series,
            &history,
            self.options,
            self.billing.is_some(),
        )?;
        self.values(&history).map(drop)
    }

    /// Leaves out what is recorded, too old or in the future.
    pub fn plan(
        &self,
        reported: &MeterRegisters,
        waiting: &[Reading],
    ) -> Result<SeriesPlan, Problem> {
        let meter = self.meter;
        let mut plan = SeriesPlan::default();
        let history = RegisterHistory::new(reported, waiting, self.park.now);

        if let Some(((start, _), file)) = self.billing.zip(self.values(&history)?) {
            (plan.counts, plan.events) = billing::plan(file, reported, start, self.park.now);
            if plan.counts.differing > 0 {
                let what = tr!(
                    "meter {0}: {1} readings differ from those recorded",
                    meter,
                    plan.counts.differing
                );
                plan.problems
                    .push(Problem::new(what, Cause::Differing(meter)));
            }
            if !self.series.interpolated.is_empty() {
                plan.notes.push(tr!(
                    "meter {}: interpolated values are not signed, because the ledger \
                     estimates gaps itself",
                    meter
                ));
            }
        } else {
            plan = self.plan_registers(&history);
        }

        let mut totals = self.series.totals.iter().flat_map(|it| &it.periods);
        if totals.any(|it| it.bands.is_some())
            && self.billing.is_none_or(|(_, it)| self.needs_no_bands(it))
        {
            plan.notes.push(tr!(
                "meter {} is not billed by time-of-use values, so they are left out",
                meter
            ));
        }
        if self.summed_for_bands(&history).is_some() {
            plan.notes.push(tr!(
                "meter {}: the days of each month are summed, because some have energy in a band \
                 that has no hours on that day",
                meter
            ));
        }

        self.add_left_out_totals(&history, &mut plan);
        let counts = plan.counts;
        if counts.too_old + counts.to_come > 0
            && counts.new + counts.known + counts.differing + counts.unconnected == 0
        {
            let what = tr!(
                "meter {0}: no readings can be recorded: {1} are too old and {2} are in \
                 the future",
                meter,
                counts.too_old,
                counts.to_come
            );
            let cause = match self.billing {
                Some(_) => Cause::OutsideOpenMonths,
                None => Cause::OutsideWindow,
            };
            plan.problems.push(Problem::new(what, cause));
        }
        Ok(plan)
    }

    /// The values, if the billing rules cover them. Totals are added to the recorded registers.
    fn values(&self, history: &RegisterHistory) -> Result<Option<Converted>, Problem> {
        let Some(((_, meter), mut file)) = self.billing.zip(self.converted()?) else {
            return Ok(None);
        };

        let bands = match self.accumulated(history) {
            Some(accumulated) => {
                // As hand readings, they yield to what a device reports later.
                let registers = accumulated.registers.iter();
                file.reads
                    .extend(registers.map(|read| without_bands(read.interval, read.register)));
                accumulated.bands
            }
            None => {
                let end = |at| recorded_at(self.meter, at, self.park);
                self.series
                    .reads
                    .iter()
                    .filter_map(|it| Some((end(it.interval), it.band_energy?)))
                    .collect()
            }
        };

        if !self.needs_no_bands(meter) {
            self.continue_bands(&mut file.reads, &bands, meter, history)?;
        }
        Ok(Some(file))
    }

    /// Counts the totals that lead to no register, and explains what they lack.
    fn add_left_out_totals(&self, history: &RegisterHistory, plan: &mut SeriesPlan) {
        let Some(accumulated) = self.accumulated(history) else {
            return;
        };

        let counts = &mut plan.counts;
        let left_out = accumulated.left_out;
        counts.read += left_out.too_old + left_out.to_come + left_out.unconnected;
        counts.too_old += left_out.too_old;
        counts.to_come += left_out.to_come;
        counts.unconnected += left_out.unconnected;

        if let Some(at) = accumulated.unconnected.map(|at| self.park.time(at)) {
            let what = tr!(
                "meter {0}: {1} daily or monthly values from {2} were not imported because the \
                 register reading at that time is unknown",
                self.meter,
                left_out.unconnected,
                at
            );
            let cause = Cause::Unconnected(self.meter, at);
            plan.problems.push(Problem::new(what, cause));
        }

        let last = accumulated.registers.last();
        if last.is_some_and(|previous| {
            previous.interval < history.latest.interval
                && history
                    .at(previous.interval)
                    .is_some_and(|old| old != previous.register)
        }) {
            plan.notes.push(tr!(
                "warning: meter {}: later readings keep their registers; if they came from daily \
                 or monthly energy, import their files together with this one",
                self.meter
            ));
        }
    }

    /// The values, if the billing rules cover them. Daily and monthly energy has none of its own,
    /// and only [`Import::plan`] converts it.
    pub(crate) fn converted(&self) -> Result<Option<Converted>, Problem> {
        let is_primary = is_primary(self.series, self.options);
        let converted = self
            .billing
            .map(|(_, meter)| convert(self.series, meter, is_primary));
        let mut converted = converted.transpose()?;
        for read in converted.iter_mut().flat_map(|it| &mut it.reads) {
            read.interval = recorded_at(self.meter, read.interval, self.park);
        }
        Ok(converted)
    }

    /// Before the billing rules, the ledger takes only registers.
    fn plan_registers(&self, history: &RegisterHistory) -> SeriesPlan {
        let plan = match self.accumulated(history) {
            Some(accumulated) => Plan::of_registers(&accumulated.registers, history),
            None => Plan::of(
                &self.series.values,
                history,
                is_primary(self.series, self.options),
            ),
        };
        let meter = self.meter;
        let counts = plan.counts;
        let park = self.park;
        let mut problems = Vec::new();
        let mut notes = Vec::new();

        if let Some((reading, register)) = plan.differing {
            let what = tr!(
                "meter {0}: {1} readings differ from those recorded, first at {2}: \
                 {3} in the ledger, {4} in the file",
                meter,
                counts.differing,
                park.time(reading.interval.next()),
                register,
                reading.register
            );
            // Each correction must fit its neighbors, which in a wrong range are wrong too.
            let cause = match counts.differing {
                1 => Cause::DifferingRegister(
                    meter,
                    park.time(reading.interval.next()),
                    reading.register,
                ),
                _ => Cause::DifferingRange,
            };
            problems.push(Problem::new(what, cause));
        }

        if let Some(at) = plan.unconnected.map(|at| park.time(at)) {
            let what = tr!(
                "meter {0}: {1} intervals from {2} were not imported because the \
                 register reading at that time is unknown",
                meter,
                counts.unconnected,
                at
            );
            problems.push(Problem::new(what, Cause::Unconnected(meter, at)));
        }

        if self.series.multiplier.is_some() && history.ratio(park.now).is_none() {
            notes.push(tr!(
                "warning: this node does not report the transformer ratio of meter {meter}, so the \
                 multiplier was not checked",
                meter
            ));
        }

        let events = billing::events(&plan.registers, Action::SubmitReadings, |item| {
            item.interval
        });
        SeriesPlan {
            counts,
            events,
            problems,
            notes,
        }
    }
}
