//! One meter's readings in the market's 15-minute intervals.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_formats::registration::{MeterKind, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::answer::Answer;
use crate::error::{FileError, Reason};
use crate::layout::role_name;
use crate::multiplier;

/// One meter of a file. What the file does not say is `None`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Series {
    /// Whose meter it is.
    pub participant: Option<String>,
    /// Where it stands.
    pub building: Option<String>,
    /// The meter's own name or number.
    pub meter: Option<String>,
    /// What it counts, where the file says it.
    pub kind: Option<MeterKind>,
    /// What was read.
    pub values: Values,
    /// The descriptive cells that distinguish it from other series of the same meter.
    pub label: Option<String>,
    /// The utility's asset number (资产编号).
    pub asset: Option<String>,
    /// Every meter, asset and account number in its first row.
    pub aliases: Vec<String>,
    /// The file's transformer multiplier. Energy values include it; registers are as displayed.
    pub multiplier: Option<Ratio>,
    /// The registers that come with a previous reading, time-of-use bands or a maximum demand.
    pub reads: Vec<BillingRead>,
    /// The fractions of a watt that the reads' demand registers show beyond three decimals.
    #[serde(default, skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub demand_milliwatts: std::collections::BTreeMap<DeliveryInterval, u16>,
    /// The intervals whose values were interpolated rather than measured, in order.
    pub interpolated: Vec<DeliveryInterval>,
    /// The daily or monthly energy, if the file has that. The values are then its running sum.
    #[serde(default)]
    pub totals: Option<Totals>,
    /// Whether its participant is only the name of a plant, such as 屋顶光伏, and so no tenant.
    #[serde(default)]
    pub is_named_plant: bool,
}

/// A meter's energy by day or by month.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Totals {
    /// The listed periods, in order. They do not overlap.
    pub periods: Vec<Total>,
    /// The file's transformer multiplier, which the energy includes.
    pub multiplier: Option<Ratio>,
}

/// The energy of one day or month.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Total {
    /// Its first interval.
    pub first: DeliveryInterval,
    /// Its last interval.
    pub last: DeliveryInterval,
    /// The energy.
    pub energy: WattHours,
    /// Its parts in the time-of-use bands, in the order of [`BillingRead::bands`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bands: Option<[WattHours; 5]>,
    /// Its maximum demand in watts, with the multiplier applied, if the file states one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub demand_w: Option<i64>,
}

impl Total {
    /// The number of its intervals.
    #[must_use]
    pub fn intervals(&self) -> u64 {
        self.last.next().0 - self.first.0
    }
}

/// One row of a reading sheet. All values are as the meter displays them, before the multiplier.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct BillingRead {
    /// The interval at whose end the meter was read.
    pub interval: DeliveryInterval,
    /// The total register.
    pub register: WattHours,
    /// The total register at the previous read.
    pub previous: Option<WattHours>,
    /// The time-of-use registers: sharp (尖), peak (峰), flat (平), valley (谷), deep valley (深谷).
    pub bands: [Option<WattHours>; 5],
    /// The same registers at the previous read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_bands: Option<[WattHours; 5]>,
    /// Each band's energy since the previous read. It may include the multiplier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub band_energy: Option<[WattHours; 5]>,
    /// The maximum demand, in watts.
    pub demand_w: Option<i64>,
    /// The energy that the row states for its period, usually with the multiplier. It is kept only
    /// for a registered meter, whose ledger can check it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stated: Option<WattHours>,
}

/// All five bands, if any has a value.
pub(crate) fn stated_bands(bands: [Option<WattHours>; 5]) -> Option<[WattHours; 5]> {
    (bands != [None; 5]).then(|| bands.map(Option::unwrap_or_default))
}

pub(crate) fn kind_name(kind: MeterKind) -> &'static str {
    match kind {
        MeterKind::Load => "load",
        MeterKind::Generation => "pv",
        MeterKind::Charge => "charge",
        MeterKind::Discharge => "discharge",
        MeterKind::Import => "import",
        MeterKind::Export => "export",
    }
}

impl Series {
    /// The meter in words, such as `load of bakery in Hall 2`.
    #[must_use]
    pub fn title(&self) -> String {
        self.title_with(self.kind, &self.meter)
    }

    /// The title in the reader's language. [`Series::title`] is the name for options and profiles.
    #[must_use]
    pub fn shown_title(&self) -> String {
        let mut title = role_name(self.kind.map_or("meter", kind_name));
        for name in [&self.meter, &self.label].into_iter().flatten() {
            title = format!("{title} {name}");
        }
        if let Some(participant) = &self.participant {
            title = tr!("{title} of {participant}", title, participant);
        }
        match &self.building {
            Some(building) => tr!("{title} in {building}", title, building),
            None => title,
        }
    }

    /// Whether a name is the series' title or one of its numbers. The title may use any of those
    /// numbers or none, and `meter` in place of `import`.
    #[must_use]
    pub fn is_named(&self, name: &str) -> bool {
        let mut numbers = self
            .aliases
            .iter()
            .cloned()
            .map(Some)
            .chain([self.meter.clone(), None]);
        let kinds = [
            self.kind,
            self.kind.filter(|kind| *kind != MeterKind::Import),
        ];
        self.shown_title() == name
            || numbers.any(|number| {
                number.as_deref() == Some(name)
                    || kinds
                        .iter()
                        .any(|kind| self.title_with(*kind, &number) == name)
            })
    }

    /// The participant and building of its metering point. In a file that names only buildings or
    /// meters, each is a participant in a building of its own.
    #[must_use]
    pub fn point(&self) -> (&str, &str) {
        let names = [&self.participant, &self.building, &self.meter];
        let participant = names.into_iter().flatten().next();
        let participant = participant.map_or("tenant", String::as_str);
        (participant, self.building.as_deref().unwrap_or(participant))
    }

    /// Whether both series come from the same meter, in either direction.
    #[must_use]
    pub fn is_same_meter(&self, other: &Series) -> bool {
        self.participant == other.participant
            && self.meter == other.meter
            && self.building == other.building
            && self.label == other.label
    }

    /// Whether the file gives it no participant, building or meter number.
    #[must_use]
    pub fn is_unnamed(&self) -> bool {
        self.participant.is_none() && self.building.is_none() && self.meter.is_none()
    }

    /// The multiplier that the file states, whatever its values are.
    #[must_use]
    pub fn stated_multiplier(&self) -> Option<Ratio> {
        let of_totals = self.totals.as_ref().and_then(|it| it.multiplier);
        self.multiplier.or(of_totals)
    }

    /// Replaces the values by totals, and their running sum from zero.
    pub(crate) fn set_totals(&mut self, totals: Totals) {
        let mut sums = Readings::default();
        let mut sum = 0_i64;
        for total in &totals.periods {
            if sums.last() < Some(total.first.minus(1)) {
                sums.push_at(total.first.minus(1), sum);
            }
            sum = sum.saturating_add(total.energy.0);
            sums.push_at(total.last, sum);
        }
        (self.values, self.multiplier) = (Values::Register(sums), None);
        self.totals = Some(totals);
    }

    /// The total energy in the file, with the multiplier applied.
    #[must_use]
    pub fn total(&self) -> WattHours {
        let readings = self.values.readings();
        let values = readings.watt_hours.iter().copied();
        if matches!(self.values, Values::Energy(_)) {
            return WattHours(values.fold(0, i64::saturating_add));
        }
        let first = self
            .reads
            .first()
            .filter(|read| Some(read.interval) == readings.first());
        let opening = first
            .and_then(|read| read.previous)
            .map(|register| register.0);
        let values = opening.into_iter().chain(values);
        let advances = values
            .clone()
            .zip(values.skip(1))
            .map(|(before, after)| (after - before).max(0));
        WattHours(multiplier::apply(
            advances.fold(0, i64::saturating_add),
            self.multiplier,
        ))
    }

    /// The energy of each interval, with the multiplier applied. Unlike [`Values::energies`], it
    /// also spreads a register's advance over a billing period, or over a gap of up to an hour.
    ///
    /// # Errors
    /// [`FileError`] if a reading sheet does not say when its period began.
    pub fn energies(&self) -> Result<Cow<'_, Readings>, FileError> {
        let has_previous = self.reads.iter().any(|read| read.previous.is_some());
        if has_previous && self.values.readings().len() == 1 {
            let question = tr!(
                "{0} used {1}, but the date of its previous reading is missing",
                self.shown_title(),
                self.total()
            );
            let reason = Reason::choice(question, "--as since=YYYY-MM-DD --as spread");
            let answers = [Answer::setting("since", "YYYY-MM-DD"), Answer::Spread];
            return Err(reason.offering(answers).into());
        }
        let least = if has_previous {
            62 * DeliveryInterval::PER_DAY
        } else {
            DeliveryInterval::PER_HOUR
        };
        Ok(self
            .values
            .spread(self.values.usual_step().max(least), self.multiplier))
    }

    fn title_with(&self, kind: Option<MeterKind>, meter: &Option<String>) -> String {
        let mut title = kind.map_or("meter", kind_name).to_owned();
        for (word, name) in [
            (" ", meter),
            (" ", &self.label),
            (" of ", &self.participant),
            (" in ", &self.building),
        ] {
            if let Some(name) = name {
                title.push_str(word);
                title.push_str(name);
            }
        }
        title
    }
}

/// What was read of a meter, in the order of the intervals.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Values {
    /// The energy of each interval that was read.
    Energy(Readings),
    /// The register, the total counted so far, at the end of each interval.
    Register(Readings),
}

impl Values {
    /// The readings, whichever they are.
    #[must_use]
    pub fn readings(&self) -> &Readings {
        match self {
            Values::Energy(readings) | Values::Register(readings) => readings,
        }
    }
}

impl Values {
    /// The usual number of intervals between two registers. It is 1 for interval energy.
    #[must_use]
    pub fn usual_step(&self) -> u64 {
        let Values::Register(readings) = self else {
            return 1;
        };
        let pairs = readings.intervals.windows(2);
        let mut steps: Vec<u32> = pairs.map(|pair| pair[1] - pair[0]).collect();
        steps.sort_unstable();
        steps
            .get(steps.len() / 2)
            .map_or(1, |step| u64::from(*step))
    }

    /// The energy of each interval. A register's advance is spread evenly between two readings that
    /// are the usual step apart. Longer gaps, and decreases such as at a meter replacement, yield
    /// no values.
    #[must_use]
    pub fn energies(&self) -> Cow<'_, Readings> {
        self.spread(self.usual_step(), None)
    }

    fn spread(&self, step: u64, ratio: Option<Ratio>) -> Cow<'_, Readings> {
        let registers = match self {
            Values::Energy(readings) => return Cow::Borrowed(readings),
            Values::Register(registers) => registers,
        };
        let mut energies = Readings::with_capacity(registers.len());
        let places = 1..registers.len();
        for (before, after) in places.map(|place| (place - 1, place)) {
            let from = registers.intervals[before];
            let parts = i64::from(registers.intervals[after] - from);
            let primary = |at: usize| multiplier::apply(registers.watt_hours[at], ratio);
            let rise = primary(after) - primary(before);
            if parts.unsigned_abs() > step || rise < 0 {
                continue;
            }
            for (interval, part) in (from + 1..).zip(0..parts) {
                let so_far = |part| i128::from(rise) * i128::from(part) / i128::from(parts);
                let share = so_far(part + 1) - so_far(part);
                energies.push(interval, share as i64);
            }
        }
        Cow::Owned(energies)
    }
}

impl Default for Values {
    fn default() -> Self {
        Values::Energy(Readings::default())
    }
}

/// Watt-hours by interval, stored compactly because a file can have ten million of them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Readings {
    /// In ascending order.
    intervals: Vec<u32>,
    watt_hours: Vec<i64>,
}

impl Readings {
    pub(crate) fn with_capacity(count: usize) -> Self {
        Self {
            intervals: Vec::with_capacity(count),
            watt_hours: Vec::with_capacity(count),
        }
    }

    /// Appends a reading, which must be later than all others.
    pub(crate) fn push(&mut self, interval: u32, watt_hours: i64) {
        debug_assert!(self.intervals.last().is_none_or(|last| *last < interval));
        self.intervals.push(interval);
        self.watt_hours.push(watt_hours);
    }

    pub(crate) fn push_at(&mut self, interval: DeliveryInterval, watt_hours: i64) {
        let interval = u32::try_from(interval.0).expect("a file's intervals have 32 bits");
        self.push(interval, watt_hours);
    }

    /// How many there are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.intervals.len()
    }

    /// Whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.intervals.is_empty()
    }

    /// Every reading, by interval.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (DeliveryInterval, WattHours)> {
        let values = self.intervals.iter().zip(&self.watt_hours);
        values.map(|(interval, wh)| (DeliveryInterval(u64::from(*interval)), WattHours(*wh)))
    }

    /// The reading of an interval.
    #[must_use]
    pub fn get(&self, interval: DeliveryInterval) -> Option<WattHours> {
        let interval = u32::try_from(interval.0).ok()?;
        let place = self.intervals.binary_search(&interval).ok()?;
        Some(WattHours(self.watt_hours[place]))
    }

    /// The first interval that was read.
    #[must_use]
    pub fn first(&self) -> Option<DeliveryInterval> {
        let first = self.intervals.first()?;
        Some(DeliveryInterval(u64::from(*first)))
    }

    /// The last interval that was read.
    #[must_use]
    pub fn last(&self) -> Option<DeliveryInterval> {
        let last = self.intervals.last()?;
        Some(DeliveryInterval(u64::from(*last)))
    }

    /// The greatest value.
    #[must_use]
    pub fn greatest(&self) -> Option<WattHours> {
        self.watt_hours.iter().max().copied().map(WattHours)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn registers(of: &[(u32, i64)]) -> Values {
        let mut readings = Readings::default();
        of.iter()
            .for_each(|(at, register)| readings.push(*at, *register));
        Values::Register(readings)
    }

    #[test]
    fn hourly_register_readings_are_spread_over_intervals_but_not_over_gaps() {
        let values = registers(&[(4, 100), (8, 110), (12, 114), (24, 200), (28, 50), (32, 90)]);
        assert_eq!(values.usual_step(), 4);
        let energies = values.energies();
        let all: Vec<(u64, i64)> = energies
            .iter()
            .map(|(at, energy)| (at.0, energy.0))
            .collect();
        let first = [
            (5, 2),
            (6, 3),
            (7, 2),
            (8, 3),
            (9, 1),
            (10, 1),
            (11, 1),
            (12, 1),
        ];
        let last = [(29, 10), (30, 10), (31, 10), (32, 10)];
        assert_eq!(all, [&first[..], &last].concat());
    }
}
