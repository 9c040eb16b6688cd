//! Meter register readings. An interval's energy is the difference between two readings.

mod edit;
pub mod estimates;
mod legacy;
pub mod registers;
pub mod silent;
mod sound;

use crate::metering::check_register;
use crate::readings::estimates::{Advance, Estimates, MonthGaps};
use crate::readings::registers::{Break, Breaks, MeterBreaks, Read};
use crate::registry::Registry;
use crate::rows::groups::{Groups, RowCursor, Walk};
use crate::rows::parts;
use crate::rows::table::Table;
use crate::{State, table_number};
use bincode::{Decode, Encode};
pub(crate) use legacy::estimator::Estimator;
use legacy::gap::Gap;
use serde::Serialize;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::READING_AGE_INTERVALS_MAX;
use wattle_formats::registration::{Meter, MeterId};
use wattle_formats::rejection::Rejection;
use wattle_market::exposure::energy_per_interval;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::substitute;
use wattle_market::units::WattHours;
use wattle_ordered::{Map, Set};

/// A register's maximum rise, as a percentage of the meter's rating. Ratings are rounded.
const RATING_MARGIN_PERCENT: i64 = 105;

/// A meter, and the interval at whose end it was read.
type RegisterKey = (MeterId, DeliveryInterval);

/// Registers at the ends of intervals.
#[derive(Debug, Clone)]
pub struct Readings {
    registers: Groups<RegisterKey, WattHours>,
    /// Register resets, meter replacements and ratio changes.
    breaks: Breaks,
    /// The original signed values of corrected readings, kept until the interval is final.
    corrected: Table<(DeliveryInterval, MeterId), WattHours>,
    /// A cache of each meter's last allocated gap, so that a long gap is not recomputed for every
    /// interval. Derived from the meter's rows.
    gaps: Map<MeterId, Gap>,
    /// The cutoff day of the last pruning, so that pruning is not repeated for every interval.
    kept_from: u64,
    /// Meters with no reading other than their opening register.
    unread: Set<MeterId>,
    /// Keys frozen for signing two different readings for one interval.
    frozen: Table<PublicKey, ConflictingReadings>,
    estimates: Estimates,
}

parts!(Readings { registers, breaks, corrected, frozen, estimates } beside {
    gaps, kept_from, unread
});

/// The conflicting readings for which a meter's key was frozen.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct ConflictingReadings {
    /// The meter it signed for.
    pub meter: MeterId,
    /// The interval for which it signed two registers.
    pub interval: DeliveryInterval,
    /// The register that was recorded.
    pub recorded: WattHours,
    /// The conflicting reading, which was rejected.
    pub claimed: WattHours,
}

impl Default for Readings {
    fn default() -> Readings {
        Readings {
            registers: Groups::new(table_number::READINGS),
            breaks: Breaks::default(),
            corrected: Table::new(table_number::CORRECTED),
            gaps: Map::new(),
            kept_from: 0,
            unread: Set::new(),
            frozen: Table::new(table_number::FROZEN_KEYS),
            estimates: Estimates::default(),
        }
    }
}

/// The energy of one meter in one interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Metered {
    /// Watt-hours.
    pub energy: WattHours,
    /// Whether readings exist at both ends of the interval. Otherwise the energy is an estimate.
    pub actual: bool,
}

/// The readings from which an interval's energy is computed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Span {
    /// Readings at both the start and the end of the interval.
    Interval(Read, Read),
    /// The readings on either side of the gap that contains the interval.
    Gap(Read, Read),
    /// A reading is missing on at least one side, so the gap's total is unknown.
    Open,
}

impl Readings {
    /// The register at the end of an interval, where it was read.
    pub fn register(&self, meter: MeterId, interval: DeliveryInterval) -> Option<WattHours> {
        self.registers.get(&(meter, interval)).copied()
    }

    /// The energy from the start of `first` to the end of `last`, if both ends were read. Readings
    /// in between may be missing.
    pub fn total(
        &self,
        meter: MeterId,
        (first, last): (DeliveryInterval, DeliveryInterval),
    ) -> Option<i128> {
        let before = first.minus(1);
        let low = (before, self.register(meter, before)?);
        let high = (last, self.register(meter, last)?);
        Some(self.breaks.of(meter).rise(low, high))
    }

    /// The latest register of a meter.
    pub fn latest(&self, meter: MeterId) -> Option<(DeliveryInterval, WattHours)> {
        self.before(meter, DeliveryInterval(u64::MAX))
    }

    /// Register resets, meter replacements and ratio changes.
    pub fn breaks(&self) -> &Breaks {
        &self.breaks
    }

    fn before(&self, meter: MeterId, interval: DeliveryInterval) -> Option<Read> {
        before(&self.place(meter, interval))
    }

    fn place(&self, meter: MeterId, interval: DeliveryInterval) -> Registers<'_> {
        self.registers.place((meter, interval))
    }

    /// The energy of an interval where both its registers were read.
    pub fn actual(&self, meter: MeterId, interval: DeliveryInterval) -> Option<WattHours> {
        let (low, high) = ends(&self.place(meter, interval))?;
        Some(rise(self.breaks.of(meter), low, high))
    }

    /// An interval's energy without the fairness rules. Missing readings are estimated by rules.md,
    /// section 7.
    pub fn energy(&self, meter: &Meter, interval: DeliveryInterval) -> Metered {
        self.energy_at(meter, &self.place(meter.id, interval))
    }

    /// A reader for many meters' energies in an interval before the fairness rules. It is fastest
    /// in ascending meter ID order.
    pub fn energies(&self, interval: DeliveryInterval) -> Energies<'_> {
        Energies {
            readings: self,
            registers: self.registers.walk(),
            interval,
            fair: None,
        }
    }

    /// Stores a meter's gap estimates and advance for a month's final settlement.
    pub(crate) fn keep_month(
        &mut self,
        meter: MeterId,
        gaps: &MonthGaps,
        advance: Option<Advance>,
    ) {
        self.estimates.keep(meter, gaps, advance);
    }

    /// Records an excused gap. The range's end is exclusive.
    pub(crate) fn record_excused_gap(
        &mut self,
        meter: MeterId,
        range: (DeliveryInterval, DeliveryInterval),
    ) {
        self.estimates.record_excused_gap(meter, range);
    }

    /// Marks all gaps up to and including `last` as settled.
    pub(crate) fn settle_until(&mut self, last: DeliveryInterval) {
        self.estimates.settle_until(last);
    }

    /// Drops the gap estimates of a month that has closed.
    pub(crate) fn forget_month(&mut self) {
        self.estimates.forget_energies();
    }

    /// The readings from which an interval's energy is computed.
    pub fn span(&self, meter: MeterId, interval: DeliveryInterval) -> Span {
        span(&self.place(meter, interval))
    }

    /// The earlier intervals with actual energy from which an open gap is estimated.
    pub fn history(
        &self,
        meter: MeterId,
        interval: DeliveryInterval,
    ) -> impl Iterator<Item = (DeliveryInterval, WattHours)> {
        let earlier = substitute::lookback(interval).into_iter();
        earlier.filter_map(move |earlier| Some((earlier, self.actual(meter, earlier)?)))
    }

    /// Sets a register and invalidates the meter's cached gap allocation.
    fn set(&mut self, meter: MeterId, interval: DeliveryInterval, register: WattHours) {
        self.registers.insert((meter, interval), register);
        self.gaps.remove(&meter);
        self.unread.remove(&meter);
    }

    /// Whether a key is frozen for signing conflicting readings.
    pub fn is_frozen(&self, key: &PublicKey) -> bool {
        self.frozen.contains(key)
    }

    /// Frozen keys, each with its conflicting readings.
    pub fn frozen(&self) -> impl Iterator<Item = (&PublicKey, &ConflictingReadings)> {
        self.frozen.iter()
    }

    /// Unfreezes a key, and returns whether it was frozen.
    pub(super) fn lift_freeze(&mut self, key: &PublicKey) -> bool {
        self.frozen.remove(key).is_some()
    }

    /// Drops the original signed values of an interval's corrected readings.
    pub(crate) fn forget_corrections(&mut self, interval: DeliveryInterval) {
        let keys = (interval, MeterId(0))..=(interval, MeterId(u32::MAX));
        let keys: Vec<_> = self.corrected.range(keys).map(|(key, _)| *key).collect();
        for key in keys {
            self.corrected.remove(&key);
        }
    }

    /// Drops readings before `day`, except each meter's latest such day.
    pub(crate) fn forget_before(&mut self, day: u64) {
        if day <= self.kept_from {
            return;
        }
        self.kept_from = day;
        self.registers.forget_all_but_latest(day);
    }

    /// A copy of a meter's breaks with `row` added, if its readings are consistent with them.
    pub(crate) fn with_break(
        &self,
        meter: &Meter,
        interval: DeliveryInterval,
        row: Break,
        lead: Lead<'_>,
    ) -> Result<Breaks, Rejection> {
        let breaks = self.breaks.of_meter_with(meter, interval, row)?;
        let rows = self
            .registers
            .range((meter.id, interval)..=(meter.id, DeliveryInterval(u64::MAX)));
        let later = rows.map(|((_, at), register)| (at, *register));
        let rows: Vec<_> = self
            .before(meter.id, interval)
            .into_iter()
            .chain(later)
            .collect();
        for (at, register) in &rows {
            breaks.of(meter.id).check(*at, *register)?;
        }
        let steps = rows.windows(2).map(|pair| (pair[0], pair[1]));
        check_steps(breaks.of(meter.id), meter, steps, lead)?;
        Ok(breaks)
    }

    /// Stores a break that `with_break` has validated.
    pub(crate) fn set_breaks(&mut self, tried: Breaks, meter: MeterId, at: DeliveryInterval) {
        self.breaks.take(&tried, meter, at);
        self.gaps.remove(&meter);
    }

    /// Sets the register a meter starts with.
    pub(crate) fn start(&mut self, meter: &Meter) {
        self.set(meter.id, meter.from.minus(1), meter.register);
        self.unread.insert(meter.id);
    }

    /// Rebuilds the set of never-read meters after a restore.
    pub(crate) fn index(&mut self, registry: &Registry) {
        let meters = registry.meters().iter().map(|(_, meter)| meter);
        let is_unread = |meter: &&Meter| {
            let latest = self.latest(meter.id);
            latest.is_none_or(|(at, _)| at < meter.from)
        };
        self.unread = meters.filter(is_unread).map(|meter| meter.id).collect();
    }
}

/// Computes meters' energies in one interval, reusing a cursor between lookups.
pub struct Energies<'a> {
    readings: &'a Readings,
    registers: Walk<'a, RegisterKey, WattHours>,
    interval: DeliveryInterval,
    /// The first interval under the fairness rules, if they apply to `interval`.
    fair: Option<DeliveryInterval>,
}

impl Energies<'_> {
    /// The energy of a meter.
    pub fn of(&mut self, meter: &Meter) -> Metered {
        let place = self.registers.place((meter.id, self.interval));
        self.readings.metered_at(meter, &place, self.fair)
    }
}

/// A meter's reading at the end of an interval, if any, and the readings on either side.
type Registers<'a> = RowCursor<'a, RegisterKey, WattHours>;

fn read(((_, interval), register): (RegisterKey, &WattHours)) -> Read {
    (interval, *register)
}

/// The last register before the end of an interval.
fn before(place: &Registers<'_>) -> Option<Read> {
    place.before().map(read)
}

/// The register at the end of an interval.
fn end(place: &Registers<'_>) -> Option<Read> {
    let (_, interval) = place.key();
    place.at().map(|register| (interval, *register))
}

/// The registers at the start of an interval and at its end, where both were read.
fn ends(place: &Registers<'_>) -> Option<(Read, Read)> {
    let end = end(place)?;
    let start = end.0.minus(1);
    // Interval 0 has no predecessor, so its reading serves as both ends.
    let low = before(place).or((start == end.0).then_some(end));
    Some((low.filter(|(at, _)| *at == start)?, end))
}

fn span(place: &Registers<'_>) -> Span {
    if let Some((low, high)) = ends(place) {
        return Span::Interval(low, high);
    }
    let high = end(place).or_else(|| place.after().map(read));
    match (before(place), high) {
        (Some(low), Some(high)) => Span::Gap(low, high),
        _ => Span::Open,
    }
}

/// The energy between two consecutive readings, after applying the transformer ratio.
fn rise(breaks: MeterBreaks<'_>, low: Read, high: Read) -> WattHours {
    let rise = breaks.rise(low, high);
    WattHours(i64::try_from(rise).expect("a rise was checked against the rating"))
}

/// Checks that a new reading is consistent with the readings before and after it.
fn check_neighbors(
    breaks: MeterBreaks<'_>,
    meter: &Meter,
    place: &Registers<'_>,
    register: WattHours,
) -> Result<(), Rejection> {
    let (_, interval) = place.key();
    breaks.check(interval, register)?;
    let this = (interval, register);
    let before = before(place).map(|before| (before, this));
    let after = place.after().map(|after| (this, read(after)));
    check_steps(breaks, meter, before.into_iter().chain(after), &|_| 0)
}

/// How many intervals before its recorded time a register may have been read.
pub(crate) type Lead<'a> = &'a dyn Fn(DeliveryInterval) -> u64;

/// Checks that each pair of readings neither decreases nor rises by more than the rating allows.
fn check_steps(
    breaks: MeterBreaks<'_>,
    meter: &Meter,
    steps: impl Iterator<Item = (Read, Read)>,
    lead: Lead<'_>,
) -> Result<(), Rejection> {
    let mut jumps = false;
    for (low, high) in steps {
        jumps |= exceeds_rating(breaks, meter, low, high, lead)?;
    }
    if jumps {
        Err(Rejection::RegisterJumps)
    } else {
        Ok(())
    }
}

/// Whether the rise between two readings exceeds the meter's rating and margin. A decrease is an
/// error.
fn exceeds_rating(
    breaks: MeterBreaks<'_>,
    meter: &Meter,
    low: Read,
    high: Read,
    lead: Lead<'_>,
) -> Result<bool, Rejection> {
    let rise = breaks.rise(low, high);
    if rise < 0 {
        return Err(Rejection::RegisterRunsBackwards);
    }
    let rated = i128::from(energy_per_interval(meter.rated_w).0.max(1));
    // Nearly every step is within the rating of a single interval.
    if rise <= rated {
        return Ok(false);
    }
    let intervals = i128::from(high.0.0 - low.0.0 + lead(low.0));
    let most = rated * intervals * i128::from(RATING_MARGIN_PERCENT) / 100 + 1;
    Ok(rise > most)
}

impl State {
    /// A reader for many meters' energies in an interval. It is fastest in ascending meter ID
    /// order.
    pub fn energies(&self, interval: DeliveryInterval) -> Energies<'_> {
        Energies {
            fair: if self.is_fair(interval) {
                self.fair_from()
            } else {
                None
            },
            ..self.readings.energies(interval)
        }
    }
}

/// Checks that a reading's interval has ended, is at most 40 days old and does not precede the
/// meter's first interval.
fn check_interval_of(
    meter: &Meter,
    interval: DeliveryInterval,
    now: Timestamp,
) -> Result<(), Rejection> {
    if interval.0 >= u64::MAX / DeliveryInterval::LENGTH_MS / 2 || interval.end() > now {
        return Err(Rejection::ReadingFromFuture);
    }
    let today = DeliveryInterval::containing(now);
    if interval < meter.from || interval.0 + READING_AGE_INTERVALS_MAX < today.0 {
        return Err(Rejection::ReadingTooOld);
    }
    Ok(())
}
