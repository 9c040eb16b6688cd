//! A file's readings in the forms of the billing rules.

use tr::tr;
use wattle_client::api::{InstalledMeter, MeterRegisters};
use wattle_files::{Series, Values};
use wattle_formats::event::Reading;
use wattle_formats::metering::{BillingRead, IntervalEnergy, Revision};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use super::{Cause, Problem};
use crate::Period;
use crate::plan::reading::stated_bands;

/// The values of one series.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Converted {
    /// Interval registers.
    pub registers: Vec<Reading>,
    /// Billing reads.
    pub reads: Vec<BillingRead>,
    /// Primary interval energy.
    pub energies: Vec<IntervalEnergy>,
}

impl Converted {
    /// Drops the values outside a period.
    pub fn restrict(&mut self, (first, last): Period) {
        let period = first..=last;
        self.registers
            .retain(|item| period.contains(&item.interval));
        self.reads.retain(|item| period.contains(&item.interval));
        self.energies.retain(|item| period.contains(&item.interval));
    }

    /// The revision that replaces the `old` values of a period, and their number.
    pub fn revision(
        mut self,
        (first, last): Period,
        old: MeterRegisters,
        reason: &str,
    ) -> (Revision, usize) {
        let other = old.billing.unwrap_or_default();
        let removed = old.registers.len() + other.energies.len();
        // A load curve says nothing about the billing reads around it, nor they about the curve.
        if !self.energies.is_empty() {
            self.reads = other.reads;
        } else if self.intervals().next().is_some() {
            self.energies = other.energies;
            self.energies.retain(|item| item.interval >= old.open_from);
        }
        let revision = Revision {
            meter: old.meter,
            first,
            last,
            registers: self.registers,
            reads: self.reads,
            energies: self.energies,
            reason: reason.to_owned(),
        };
        (revision, removed)
    }

    /// The interval of each value.
    pub fn intervals(&self) -> impl Iterator<Item = DeliveryInterval> {
        self.totals()
            .map(|(at, _)| at)
            .chain(self.energies.iter().map(|item| item.interval))
    }

    /// Interval registers and the totals of billing reads.
    pub fn totals(&self) -> impl Iterator<Item = (DeliveryInterval, WattHours)> {
        let registers = self
            .registers
            .iter()
            .map(|item| (item.interval, item.register));
        registers.chain(self.reads.iter().map(|item| (item.interval, item.register)))
    }
}

/// Registers stay as displayed, and energy becomes primary energy.
pub fn convert(
    series: &Series,
    meter: &InstalledMeter,
    is_primary: bool,
) -> Result<Converted, Problem> {
    let mut all = Converted::default();
    // The running sum of daily or monthly energy is not the meter's register.
    let values = series.values.readings().iter();
    for (interval, register) in values.filter(|_| series.totals.is_none()) {
        // The ledger estimates gaps itself, and marks them as estimates.
        if series.interpolated.binary_search(&interval).is_ok() {
            continue;
        }

        let read = series.reads.iter().find(|read| read.interval == interval);
        if matches!(series.values, Values::Energy(_)) {
            let scaled = meter
                .ratio(interval)
                .primary(register)
                .try_into()
                .unwrap_or(i64::MAX);
            let energy = if is_primary {
                register
            } else {
                WattHours(scaled)
            };
            all.energies.push(IntervalEnergy { interval, energy });
        } else if read.is_some() || meter.setup(interval).periodic {
            let bands = read.and_then(|read| stated_bands(read.bands));
            all.reads.push(BillingRead {
                interval,
                register,
                bands,
            });
        } else {
            all.registers.push(Reading { interval, register });
        }
    }

    all.reads
        .iter()
        .try_for_each(|read| check_bands(meter, read))?;
    Ok(all)
}

/// Stops time-of-use registers that are mistyped or would be ignored.
pub(crate) fn check_bands(meter: &InstalledMeter, read: &BillingRead) -> Result<(), Problem> {
    let (id, Some(bands)) = (meter.meter, read.bands) else {
        return Ok(());
    };
    check_windows(meter)?;
    // A display without decimals drops up to 1 kWh from each register.
    let sum: i128 = bands.iter().map(|band| i128::from(band.0)).sum();
    if (sum - i128::from(read.register.0)).abs() > 5_000 {
        return Err(Problem::new(
            tr!(
                "the time-of-use registers of meter {0} do not add up to {1}",
                id,
                read.register
            ),
            Cause::BandSum,
        ));
    }
    Ok(())
}

pub(super) fn check_windows(meter: &InstalledMeter) -> Result<(), Problem> {
    if meter
        .setups
        .iter()
        .all(|(_, setup)| setup.windows.is_empty())
    {
        return Err(Problem::new(
            tr!("meter {} has no time-of-use windows", meter.meter),
            Cause::NoWindows,
        ));
    }
    Ok(())
}
