//! Breaks in a meter's register: resets, meter replacements and transformer ratio changes.
//!
//! A register's history consists of segments. A break holds the old segment's last reading and the
//! new one's first reading and ratio, as the technician read them on site. *Primary* energy is the
//! register value times the ratio. An interval's energy is a difference of *cumulative* primary
//! energy, which continues across breaks, so rounding errors do not accumulate.

use crate::metering::check_register;
use crate::rows::parts;
use crate::rows::table::Table;
use crate::{Facts, State, table_number};
use bincode::{Decode, Encode};
use serde::Serialize;
use wattle_formats::derived::Fact;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::{ORDER_HORIZON_INTERVALS, READING_AGE_INTERVALS_MAX};
use wattle_formats::registration::{Meter, MeterId, Ratio};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

/// The boundary between two segments, during an interval or at its start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct Break {
    /// The register at the end of the old segment.
    pub last: WattHours,
    /// The register at the start of the new one.
    pub start: WattHours,
    /// The new segment's ratio.
    pub ratio: Ratio,
}

/// All breaks. A register at the end of an interval lies in the segment of the latest break at or
/// before the interval.
#[derive(Debug, Clone)]
pub struct Breaks {
    rows: Table<(MeterId, DeliveryInterval), Break>,
}

parts!(Breaks { rows });

impl Default for Breaks {
    fn default() -> Breaks {
        Breaks {
            rows: Table::new(table_number::REGISTER_BREAKS),
        }
    }
}

/// An interval, and a register at its end.
pub type Read = (DeliveryInterval, WattHours);

/// The first segment of every meter.
const FIRST_SEGMENT: Break = Break {
    last: WattHours::ZERO,
    start: WattHours::ZERO,
    ratio: Ratio::ONE,
};

impl Breaks {
    /// All breaks, sorted by meter and interval.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&(MeterId, DeliveryInterval), &Break)> {
        self.rows.iter()
    }

    /// One meter's breaks. Most meters have none, so checking that here saves later lookups.
    pub fn of(&self, meter: MeterId) -> MeterBreaks<'_> {
        let latest = self.rows.in_force(meter, DeliveryInterval(u64::MAX));
        let rows = latest.map(|_| &self.rows);
        MeterBreaks { meter, rows }
    }

    /// A meter's breaks at or after an interval, in order.
    pub fn since(
        &self,
        meter: MeterId,
        first: DeliveryInterval,
    ) -> impl Iterator<Item = (DeliveryInterval, Break)> {
        let rows = self
            .rows
            .range((meter, first)..=(meter, DeliveryInterval(u64::MAX)));
        rows.map(|((_, at), row)| (*at, *row))
    }

    /// Stores a break that the caller has validated.
    pub fn set(&mut self, meter: MeterId, interval: DeliveryInterval, row: Break) {
        self.rows.insert((meter, interval), row);
    }
}

/// The breaks of one meter.
#[derive(Debug, Clone, Copy)]
pub struct MeterBreaks<'a> {
    meter: MeterId,
    /// `None` if the meter has no breaks.
    rows: Option<&'a Table<(MeterId, DeliveryInterval), Break>>,
}

impl MeterBreaks<'_> {
    /// The break that began the segment of an interval.
    pub fn at(&self, interval: DeliveryInterval) -> Break {
        self.until(interval).next_back().unwrap_or(FIRST_SEGMENT)
    }

    /// The breaks at an interval and before it, in order.
    fn until(&self, interval: DeliveryInterval) -> impl DoubleEndedIterator<Item = Break> {
        let range = (self.meter, DeliveryInterval(0))..=(self.meter, interval);
        let rows = self
            .rows
            .into_iter()
            .flat_map(move |rows| rows.range(range.clone()));
        rows.map(|(_, row)| *row)
    }

    fn next(&self, interval: DeliveryInterval) -> Option<Break> {
        let range = (self.meter, interval.next())..=(self.meter, DeliveryInterval(u64::MAX));
        self.rows?.range(range).next().map(|(_, row)| *row)
    }

    /// Cumulative primary energy at a register read at the end of an interval.
    pub fn cumulative(&self, (interval, register): Read) -> i128 {
        let mut sum = 0;
        let mut segment = FIRST_SEGMENT;
        for row in self.until(interval) {
            sum += segment.ratio.primary(row.last) - segment.ratio.primary(segment.start);
            segment = row;
        }
        sum + segment.ratio.primary(register) - segment.ratio.primary(segment.start)
    }

    /// The primary energy between two registers, in watt-hours.
    pub fn rise(&self, low: Read, high: Read) -> i128 {
        match self.rows {
            Some(_) => self.cumulative(high) - self.cumulative(low),
            None => i128::from(high.1.0) - i128::from(low.1.0),
        }
    }

    /// Whether a register lies within its segment.
    pub(crate) fn check(
        &self,
        interval: DeliveryInterval,
        register: WattHours,
    ) -> Result<(), Rejection> {
        let next = self.next(interval);
        if register < self.at(interval).start || next.is_some_and(|next| register > next.last) {
            return Err(Rejection::RegisterRunsBackwards);
        }
        Ok(())
    }
}

/// A meter and the interval of a break.
type BreakKey = (MeterId, DeliveryInterval);

impl State {
    /// Records a register reset that keeps the transformer ratio.
    pub(crate) fn reset_register(
        &mut self,
        at: BreakKey,
        last: WattHours,
        start: WattHours,
        leaf: u64,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let ratio = self.readings.breaks().of(at.0).at(at.1).ratio;
        self.break_register(at, Break { last, start, ratio }, leaf, facts)
    }

    /// Changes a meter's transformer ratio from the start of an interval.
    pub(crate) fn set_ratio(
        &mut self,
        at: BreakKey,
        register: WattHours,
        ratio: Ratio,
        leaf: u64,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let last = register;
        let start = register;
        self.break_register(at, Break { last, start, ratio }, leaf, facts)
    }

    /// Records a meter replacement, revoking the old keys and registering the new one.
    pub(crate) fn replace_meter(
        &mut self,
        at: BreakKey,
        row: Break,
        key: PublicKey,
        leaf: u64,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        self.registry.check_new_key(&key)?;
        self.break_register(at, row, leaf, facts)?;
        self.registry.replace_meter_keys(at.0, key, leaf);
        Ok(())
    }

    fn break_register(
        &mut self,
        (meter, interval): BreakKey,
        row: Break,
        leaf: u64,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let meter = self.registry.device(meter).ok_or(Rejection::UnknownMeter)?;

        let today = DeliveryInterval::containing(self.clock().time);
        let is_old = interval.plus(READING_AGE_INTERVALS_MAX) < today;
        if interval < meter.from || (is_old && !self.rules_at(interval).is_billing()) {
            return Err(Rejection::ReadingTooOld);
        }
        if interval > today.plus(ORDER_HORIZON_INTERVALS) {
            return Err(Rejection::TooFarAhead);
        }
        self.billing.check_unfrozen(meter.id, interval)?;
        if self.is_billed(meter.id, interval) {
            return Err(Rejection::AfterFinal);
        }

        check_register(row.last)?;
        check_register(row.start)?;
        if !row.ratio.is_valid() {
            return Err(Rejection::RatioInvalid);
        }

        // Validate the change on a copy of this meter's breaks before applying it.
        let lead = |at| self.possible_lead(meter.id, at);
        let breaks = self.readings.with_break(&meter, interval, row, &lead)?;

        // Nothing below can be refused.
        let participant = self.participant_of(&meter, interval);
        let before = self.readings.breaks().of(meter.id).at(interval).ratio;
        let corrections = self.report_restart(&meter, interval, before, row.ratio, leaf);
        let meter = meter.id;
        self.readings.set_breaks(breaks, meter, interval);

        let fact = Fact::RegisterRestarted {
            meter,
            interval,
            last: row.last,
            start: row.start,
            numerator: row.ratio.numerator,
            denominator: row.ratio.denominator,
        };
        facts.push((participant, fact));
        facts.extend(corrections);
        Ok(())
    }
}

impl Breaks {
    /// A copy of a meter's breaks with `row` added. Rejected if a later break exists.
    pub(crate) fn of_meter_with(
        &self,
        meter: &Meter,
        interval: DeliveryInterval,
        row: Break,
    ) -> Result<Breaks, Rejection> {
        if self.of(meter.id).next(interval).is_some() {
            return Err(Rejection::LaterBreak);
        }
        let mut breaks = Breaks::default();
        let before = (meter.id, DeliveryInterval(0))..(meter.id, interval);
        for (key, row) in self.rows.range(before) {
            breaks.rows.insert(*key, *row);
        }
        if row.last < breaks.of(meter.id).at(interval).start {
            return Err(Rejection::RegisterRunsBackwards);
        }
        breaks.rows.insert((meter.id, interval), row);
        Ok(breaks)
    }

    /// Copies one break from `other`.
    pub(crate) fn take(&mut self, other: &Breaks, meter: MeterId, interval: DeliveryInterval) {
        self.set(meter, interval, other.of(meter).at(interval));
    }
}
