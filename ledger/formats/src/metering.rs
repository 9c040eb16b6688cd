//! Meter attributes, readings and corrections of the billing rules
//! (docs/reference/rules/billing.md).

use crate::event::Reading;
use crate::registration::{MeterId, Ratio, is_name};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

/// The number of time-of-use registers: sharp, peak, flat, valley and deep valley, in that order.
pub const BANDS: usize = 5;
/// The register that counts outside all windows.
pub const FLAT_BAND: u8 = 2;

/// The band to which a register's advance is assigned: its own band if that has hours, and
/// otherwise the nearest band with hours. A tie goes to the band that is closer to flat, and then
/// to the cheaper.
pub fn band_with_hours(band: usize, has_hours: [bool; BANDS]) -> usize {
    let distance = |other: &usize| {
        (
            other.abs_diff(band),
            other.abs_diff(FLAT_BAND.into()),
            BANDS - other,
        )
    };
    let candidates = (0..BANDS).filter(|other| has_hours[*other]);
    candidates.min_by_key(distance).unwrap_or(band)
}

/// The expected shape of a meter's energy. It determines timing, never quantity.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct LoadProfile {
    /// The name shown to the tenant, 1 to 64 bytes.
    pub name: String,
    /// The weight of each local hour of a working day.
    pub workday: [u8; 24],
    /// The weight of each local hour of a weekend day or holiday.
    pub rest_day: [u8; 24],
}

/// A time during which a meter counts into one time-of-use register.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct BandWindow {
    /// The register: 0 sharp, 1 peak, 2 flat, 3 valley, 4 deep valley.
    pub band: u8,
    /// Bit 0 is January.
    pub months: u16,
    /// Bits 0 to 3: workday, weekend, holiday, worked weekend.
    pub days: u8,
    /// The first interval of the local day, 0 to 95.
    pub from_quarter: u8,
    /// The first interval after the window, up to 96.
    pub until_quarter: u8,
}

/// How a meter is wired and read.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct MeterSetup {
    /// The asset number on the nameplate, 1 to 64 bytes.
    pub asset: Option<String>,
    /// The plant's code in an external registry, 1 to 64 bytes.
    pub plant: Option<String>,
    /// The upstream meter, which also counts this meter's energy.
    pub parent: Option<MeterId>,
    /// Whether it is read about once a month instead of every interval.
    pub periodic: bool,
    /// The default is flat, or 07:00 to 17:00 for generation.
    pub profile: Option<LoadProfile>,
    /// The meter's time-of-use program. The first matching window applies.
    pub windows: Vec<BandWindow>,
}

impl MeterSetup {
    /// Whether all names and windows are within their limits.
    pub fn is_valid(&self) -> bool {
        let is_window = |window: &BandWindow| {
            usize::from(window.band) < BANDS
                && (1..1 << 12).contains(&window.months)
                && (1..1 << 4).contains(&window.days)
                && window.from_quarter < window.until_quarter
                && window.until_quarter <= 96
        };
        self.asset.as_deref().is_none_or(is_name)
            && self.plant.as_deref().is_none_or(is_name)
            && self
                .profile
                .as_ref()
                .is_none_or(|profile| is_name(&profile.name))
            && self.windows.len() <= crate::limits::BAND_WINDOWS_MAX
            && self.windows.iter().all(is_window)
    }

    /// The register that counts at a local time.
    pub fn band(&self, local: LocalQuarter, day: DayKind) -> u8 {
        let window = self.windows.iter().find(|window| {
            window.months & (1 << (local.month - 1)) != 0
                && window.days & (1 << day as u8) != 0
                && (window.from_quarter..window.until_quarter).contains(&local.quarter_of_day)
        });
        window.map_or(FLAT_BAND, |window| window.band)
    }
}

/// A meter's corrected attributes.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Amendment {
    /// The meter.
    pub meter: MeterId,
    /// The first interval with this setup, in an open month.
    pub from: DeliveryInterval,
    /// The transformer ratio, which applies from the last register before `from`.
    pub ratio: Ratio,
    /// The primary rating in watts, which applies to all open months.
    pub rated_w: u32,
    /// The other attributes.
    pub setup: MeterSetup,
    /// The reason shown to tenants and the regulator.
    pub reason: String,
}

/// A meter's display, before the transformer ratio.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct BillingRead {
    /// The interval at whose end it was read.
    pub interval: DeliveryInterval,
    /// The total register.
    pub register: WattHours,
    /// The sharp, peak, flat, valley and deep-valley registers. Unused ones are zero.
    pub bands: Option<[WattHours; BANDS]>,
}

/// One value of a load curve.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct IntervalEnergy {
    /// The interval.
    pub interval: DeliveryInterval,
    /// Primary energy: the transformer ratio is already applied.
    pub energy: WattHours,
}

/// Values that the office enters for a meter.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub enum MeterValues {
    /// Interval registers.
    Registers(Vec<Reading>),
    /// Billing reads.
    Reads(Vec<BillingRead>),
    /// Interval energy.
    Energy(Vec<IntervalEnergy>),
}

impl MeterValues {
    /// The interval of each value.
    pub fn intervals(&self) -> Vec<DeliveryInterval> {
        match self {
            MeterValues::Registers(items) => items.iter().map(|item| item.interval).collect(),
            MeterValues::Reads(items) => items.iter().map(|item| item.interval).collect(),
            MeterValues::Energy(items) => items.iter().map(|item| item.interval).collect(),
        }
    }
}

/// Replaces all of a meter's readings in a range.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Revision {
    /// The meter.
    pub meter: MeterId,
    /// The first interval of the range.
    pub first: DeliveryInterval,
    /// The last interval of the range.
    pub last: DeliveryInterval,
    /// The new interval registers.
    pub registers: Vec<Reading>,
    /// The new billing reads.
    pub reads: Vec<BillingRead>,
    /// The new interval energy.
    pub energies: Vec<IntervalEnergy>,
    /// The reason shown to tenants and the regulator.
    pub reason: String,
}

impl Revision {
    /// The interval of each new value.
    pub fn intervals(&self) -> impl Iterator<Item = DeliveryInterval> {
        let registers = self.registers.iter().map(|item| item.interval);
        let reads = self.reads.iter().map(|item| item.interval);
        registers
            .chain(reads)
            .chain(self.energies.iter().map(|item| item.interval))
    }
}

/// A change by the registrar to the metering data behind one point's bill.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct MeteringCorrection {
    /// The entry of the registrar's event.
    pub event: u64,
    /// The affected point. A main meter has none.
    pub point: Option<PointId>,
    /// The first affected interval.
    pub first: DeliveryInterval,
    /// The last affected interval. An amendment also applies afterwards.
    pub last: DeliveryInterval,
    /// What changed.
    pub change: MeteringChange,
    /// Certificates issued to the point for these intervals.
    pub certified: WattHours,
    /// The registrar's reason.
    pub reason: String,
}

impl MeteringCorrection {
    /// Whether it replaces a meter's opening register before any energy was recorded from it.
    pub fn states_opening(&self) -> bool {
        let is_lone_register = matches!(
            self.change,
            MeteringChange::Readings {
                removed: 1,
                added: 1,
                before: WattHours::ZERO,
                after: WattHours::ZERO,
                ..
            }
        );
        is_lone_register && self.first == self.last
    }
}

/// The subject of a correction.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum MeteringChange {
    /// Readings were replaced.
    Readings {
        /// The meter.
        meter: MeterId,
        /// The number of values removed.
        removed: u32,
        /// The number of values added.
        added: u32,
        /// The energy recorded for the range before the change.
        before: WattHours,
        /// The energy recorded for it afterwards.
        after: WattHours,
    },
    /// A meter's attributes were amended.
    Meter {
        /// The meter.
        meter: MeterId,
        /// The previous transformer ratio.
        before: Ratio,
        /// The new transformer ratio.
        after: Ratio,
    },
    /// A month's maximum demand was entered.
    Demand {
        /// The demand in watts.
        watts: u32,
    },
    /// A reset, replacement or ratio change was recorded for a past interval, without a reason.
    Restart {
        /// The meter.
        meter: MeterId,
        /// The previous transformer ratio.
        before: Ratio,
        /// The new transformer ratio.
        after: Ratio,
    },
}
