//! The last check before signing: a reading must fit what the ledger already has.
//!
//! One that does not is held until the registrar records a reset, or dropped once a later reading
//! is accepted. Rejections are permanent ledger entries, so they are not used to find this out.

use super::{Meter, MeterState, Opening, Registration};
use crate::clock::{Agreement, ClockReading};
use crate::counter::{Gap, rollovers};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use wattle_client::api::{MeterRegisters, RegisterSegment};
use wattle_formats::event::Reading;
use wattle_formats::metering::BillingRead;
use wattle_formats::registration::{MeterId, Ratio};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::WattHours;
use wattle_words::moment;

/// After a rejection, a meter submits at most one reading in this time until one is accepted.
const RETRY_MS: u64 = 3_600_000;

/// A meter's part of the ledger, for some range of intervals.
#[derive(Debug, Clone, Default)]
pub(crate) struct View {
    /// Includes the latest register, even if that is outside the range.
    pub(crate) registers: BTreeMap<DeliveryInterval, WattHours>,
    /// In order.
    pub(crate) segments: Vec<RegisterSegment>,
    pub(crate) open_from: DeliveryInterval,
    /// Billing reads, which may have been typed in and then yield to the meter's own registers.
    pub(crate) reads: BTreeMap<DeliveryInterval, BillingRead>,
}

/// The result of checking queued readings.
#[derive(Debug, Default)]
pub(crate) struct Batch {
    pub(crate) readings: Vec<Reading>,
    /// The first reading that is held because it does not fit.
    pub(crate) held: Option<Reading>,
}

impl View {
    pub(crate) fn add(&mut self, part: MeterRegisters) {
        let registers = part.registers.iter().chain([&part.latest]);
        self.registers
            .extend(registers.map(|one| (one.interval, one.register)));
        self.segments.extend(part.segments);
        self.segments.sort_by_key(|segment| segment.from);
        self.segments
            .dedup_by_key(|one| (one.last, one.start, ratio(one)));
        self.open_from = part.open_from;
        let reads = part.billing.into_iter().flat_map(|billing| billing.reads);
        self.reads.extend(reads.map(|read| (read.interval, read)));
    }

    pub(crate) fn latest(&self) -> DeliveryInterval {
        self.registers
            .keys()
            .next_back()
            .copied()
            .unwrap_or_default()
    }

    pub(crate) fn ratio(&self, at: DeliveryInterval) -> Ratio {
        self.segments
            .get(self.segment(at))
            .map_or(Ratio::ONE, ratio)
    }

    fn segment(&self, at: DeliveryInterval) -> usize {
        self.segments
            .partition_point(|segment| segment.from <= at)
            .saturating_sub(1)
    }

    fn neighbors(&self, at: DeliveryInterval) -> (Option<Reading>, Option<Reading>) {
        let reading = |(&interval, &register): (&DeliveryInterval, &WattHours)| {
            let is_typed = self.reads.contains_key(&interval)
                && !self.registers.contains_key(&interval.minus(1));
            (!is_typed).then_some(Reading { interval, register })
        };
        let before = self.registers.range(..at).rev().find_map(reading);
        (before, self.registers.range(at.next()..).find_map(reading))
    }

    /// The ledger's checks 303 and 304.
    fn fits(&self, reading: Reading, rated_w: u32) -> bool {
        let index = self.segment(reading.interval);
        let Some(segment) = self.segments.get(index) else {
            return true;
        };
        let is_step = |low: Reading, high: Reading| {
            let most = most_wh(rated_w, high.interval.0 - low.interval.0);
            (0..=most).contains(&(self.cumulative(high) - self.cumulative(low)))
        };
        let (before, after) = self.neighbors(reading.interval);
        reading.register >= segment.start
            && self
                .segments
                .get(index + 1)
                .is_none_or(|next| reading.register <= next.last)
            && before.is_none_or(|before| is_step(before, reading))
            && after.is_none_or(|after| is_step(reading, after))
    }

    /// Primary energy since the start of the first segment.
    fn cumulative(&self, reading: Reading) -> i128 {
        let segments = &self.segments[..=self.segment(reading.interval)];
        let ends = segments[1..]
            .iter()
            .map(|next| next.last)
            .chain([reading.register]);
        let energy = |(one, end)| ratio(one).primary(end) - ratio(one).primary(one.start);
        segments.iter().zip(ends).map(energy).sum()
    }

    /// Whether a held reading may end its hold. Time makes any total plausible, so it must be the
    /// first one, or be the first after a recorded reset and fit the register that this states.
    fn may_end_hold(&self, own: Reading, held_before: Option<Reading>, rated_w: u32) -> bool {
        let Some(previous) = held_before else {
            return true;
        };
        let index = self.segment(own.interval);
        let restart = self.segments.get(index);
        restart.is_some_and(|segment| {
            let energy =
                ratio(segment).primary(own.register) - ratio(segment).primary(segment.start);
            let intervals = own.interval.0.saturating_sub(segment.from.0) + 1;
            self.segment(previous.interval) != index && energy <= most_wh(rated_w, intervals)
        })
    }

    /// The reading as it fits the ledger, whose rollover count takes precedence over the counter's.
    fn fitted(&self, own: Reading, kept: &MeterState, known: &Registration) -> Option<Reading> {
        let segment = self.segment(own.interval);
        let before = self.neighbors(own.interval).0;
        let before = before.filter(|before| self.segment(before.interval) == segment);
        if kept.needs_reset && before.is_some_and(|before| before.interval >= known.from) {
            return None;
        }
        // Only a reset or an entered reading ends a hold.
        let held_from = kept.held_from.filter(|from| own.interval > *from);
        if let Some(from) = held_from.filter(|from| self.latest() <= *from) {
            let queued = &kept.due;
            let place = queued.partition_point(|due| due.reading.interval < own.interval);
            let previous = queued[..place].last().map(|due| due.reading);
            let held_before = previous.filter(|previous| previous.interval > from);
            if before.is_some() || !self.may_end_hold(own, held_before, known.rated_w) {
                return None;
            }
        }
        let Some(start) = self.segments.get(segment).map(|segment| segment.start) else {
            return Some(own);
        };
        let base = before.map_or(start, |before| before.register);
        let wraps_at = kept.counter.wraps_at;
        let shown = own.register.0 - rollovers(own.register, wraps_at);
        let aligned = shown.saturating_add(rollovers(base, wraps_at));
        // A rollover that the counter missed must be a small step, or it could be a reset.
        let missed = wraps_at.and_then(|range| {
            let register = aligned.checked_add(range.0)?;
            (shown > 0 && register - base.0 < range.0 / 1_000).then_some(register)
        });
        let candidates = [aligned, own.register.0].into_iter().chain(missed);
        candidates
            .map(|register| Reading {
                register: WattHours(register),
                ..own
            })
            .find(|reading| self.fits(*reading, known.rated_w))
    }
}

/// The most primary energy that the ledger accepts in some intervals.
fn most_wh(rated_w: u32, intervals: u64) -> i128 {
    i128::from((rated_w / 4).max(1)) * i128::from(intervals) * 105 / 100 + 1
}

fn ratio(segment: &RegisterSegment) -> Ratio {
    Ratio {
        numerator: segment.numerator,
        denominator: segment.denominator.max(1),
    }
}

impl Meter {
    /// Checks the queued readings in a range that `ledger` covers.
    pub(crate) fn signable(
        &mut self,
        ledger: &View,
        range: RangeInclusive<DeliveryInterval>,
        now: &ClockReading,
    ) -> Batch {
        let mut batch = Batch::default();
        self.check_clock(now);
        let is_usable = self
            .kept
            .basis
            .is_none_or(|basis| self.check_basis(basis).is_ok());
        let (Some(known), Agreement::Agrees, true) =
            (self.kept.registration, now.agreement, is_usable)
        else {
            return batch;
        };
        let mut view = ledger.clone();
        let mut void = BTreeSet::new();
        let awaits_opening = matches!(self.kept.opening, Opening::Differs { .. });
        for index in 0..self.kept.due.len() {
            let own = self.kept.due[index].reading;
            let interval = own.interval;
            if !range.contains(&interval) || interval.end() > now.at || self.is_doubted(interval) {
                continue;
            }
            if interval < ledger.open_from.max(known.from) {
                void.insert(interval);
            } else if let Some(recorded) = view.registers.get(&interval) {
                // A second value for one interval would freeze the key.
                if *recorded != own.register {
                    let meter = self.id;
                    let measured = own.register;
                    tracing::warn!(%meter, %interval, %recorded, %measured, "already recorded");
                }
                void.insert(interval);
            } else if let Some(reading) = view.fitted(own, &self.kept, &known) {
                self.kept.counter.align(own.register, reading.register);
                self.kept.due[index].reading = reading;
                self.kept.needs_reset = false;
                self.kept.held_from.take_if(|from| interval > *from);
                view.registers.insert(interval, reading.register);
                batch.readings.push(reading);
            } else if interval < ledger.latest() && !awaits_opening {
                tracing::warn!(meter = %self.id, %interval, "discarded a disproved reading");
                self.missed += 1;
                void.insert(interval);
            } else {
                batch.held.get_or_insert(own);
            }
        }
        self.discard(|reading| void.contains(&reading.interval));
        if let Some(rejected_at) = self.rejected_at() {
            let probe = batch.readings.pop();
            batch.readings.clear();
            batch
                .readings
                .extend(probe.filter(|_| now.at.0.abs_diff(rejected_at.0) >= RETRY_MS));
        }
        batch
    }

    /// The time of the latest rejection, unless a reading was accepted since.
    pub(crate) fn rejected_at(&self) -> Option<Timestamp> {
        self.kept.due.iter().filter_map(|due| due.refused_at).max()
    }

    /// Applies the ledger's result code for each submitted reading.
    pub(crate) fn record_outcome(
        &mut self,
        outcomes: impl Iterator<Item = (Reading, u16)>,
        ledger: &View,
        now: Timestamp,
    ) {
        let mut done = BTreeSet::new();
        for (reading, code) in outcomes {
            let is_done = match Rejection::from_code(code) {
                _ if code == 0 => true,
                Some(
                    Rejection::ReadingTooOld
                    | Rejection::AfterFinal
                    | Rejection::ReadingContradicts
                    | Rejection::ReadingRevised,
                ) => true,
                Some(Rejection::ReadingFromFuture) => continue,
                Some(Rejection::KeyFrozen) => false,
                _ => reading.interval < ledger.latest(),
            };
            for due in &mut self.kept.due {
                if code == 0 || due.reading == reading {
                    due.refused_at = (code != 0).then_some(now);
                }
            }
            done.extend(is_done.then_some(reading.interval));
            self.is_dirty = true;
        }
        self.discard(|reading| done.contains(&reading.interval));
    }

    /// Whether [`Meter::check_opening`] has anything to do.
    pub(crate) fn has_open_start(&self, from: DeliveryInterval) -> bool {
        let mut queued = self.kept.due.iter().map(|due| due.reading.interval);
        match self.kept.opening {
            Opening::Unknown => queued.any(|interval| interval.next() >= from),
            Opening::Missed => queued.any(|interval| interval.next() == from),
            Opening::Differs { .. } => true,
            Opening::Settled => false,
        }
    }

    /// Compares the registered opening register with the one at the starting boundary. A meter is
    /// registered before that boundary, so only the registrar can enter the difference.
    pub(crate) fn check_opening(&mut self, ledger: &View) {
        let Some(known) = self
            .kept
            .registration
            .filter(|known| self.has_open_start(known.from))
        else {
            return;
        };
        if self.kept.provisional.is_some() {
            return;
        }
        let before = known.from.minus(1);
        let restart = ledger.segments.get(ledger.segment(known.from));
        let is_corrected = restart.is_some_and(|one| one.last != one.start);
        let registered = ledger
            .registers
            .get(&before)
            .filter(|_| ledger.open_from <= known.from);
        let first = self
            .kept
            .due
            .iter()
            .map(|due| due.reading)
            .find(|one| one.interval >= before);
        let compare = |registered: WattHours, measured: WattHours| {
            let ratio = ledger.ratio(known.from);
            // Readings are taken up to 30 seconds after the boundary.
            let tolerance = (known.rated_w / 120).min(1_000);
            if ratio.primary(measured).abs_diff(ratio.primary(registered)) <= tolerance.into() {
                Opening::Settled
            } else if measured.0 == 0 {
                Opening::Missed
            } else {
                Opening::Differs {
                    registered,
                    measured,
                }
            }
        };
        let opening = match (
            registered.filter(|_| !is_corrected),
            self.kept.opening,
            first,
        ) {
            (None, ..) => Opening::Settled,
            (Some(&registered), Opening::Differs { measured, .. }, _) => {
                compare(registered, measured)
            }
            (Some(&registered), _, Some(first)) if first.interval == before => {
                compare(registered, first.register)
            }
            (Some(&low), _, Some(first)) if ledger.latest() == before => {
                let last = first.interval.minus(1);
                let high = first.register;
                self.kept.counter.prepend_gap(Gap {
                    first: before,
                    last,
                    low,
                    high,
                });
                Opening::Missed
            }
            _ => Opening::Missed,
        };
        self.is_dirty |= std::mem::replace(&mut self.kept.opening, opening) != opening;
    }

    /// The daily reads whose total is no longer on its way to the ledger.
    pub(crate) fn open_reads(&self) -> Vec<DeliveryInterval> {
        let open = self.kept.reads.iter().filter(|(_, read)| !read.is_done);
        let is_delivered = |interval: &DeliveryInterval| {
            *interval < self.next()
                && self.kept.counter.covers(*interval)
                && self
                    .kept
                    .due
                    .iter()
                    .all(|due| due.reading.interval != *interval)
        };
        open.map(|(interval, _)| DeliveryInterval(*interval))
            .filter(is_delivered)
            .collect()
    }

    /// Checks a daily read against the recorded total, and returns it if it should be signed.
    pub(crate) fn check_read(
        &mut self,
        interval: DeliveryInterval,
        ledger: &View,
    ) -> Option<BillingRead> {
        let known = self.kept.registration?;
        let read = self.kept.reads.get_mut(&interval.0)?;
        read.register = ledger.registers.get(&interval).copied();
        let register = read.register?;
        let bands = read.values.bands?;
        let sum = bands.iter().fold(0, |sum, band| band.0.saturating_add(sum));
        let excess = WattHours(sum.saturating_sub(register.0).saturating_abs());
        // Bands may be read five minutes late, and each is rounded and rolls over separately.
        let tolerance = i64::from(known.secondary_w()) / 12 + 100;
        let shifted = WattHours(excess.0.saturating_add(tolerance));
        if shifted.0 - rollovers(shifted, self.kept.counter.wraps_at) > 2 * tolerance {
            tracing::warn!(meter = %self.id, %interval, "time-of-use registers do not add up");
            read.values.bands = None;
            return None;
        }
        let is_new = ledger
            .reads
            .get(&interval)
            .is_none_or(|read| read.bands.is_none());
        let is_billed = known.has_windows && interval >= ledger.open_from;
        (is_new && is_billed).then_some(BillingRead {
            interval,
            register,
            bands: Some(bands),
        })
    }

    pub(crate) fn close_read(&mut self, interval: DeliveryInterval) {
        if let Some(read) = self.kept.reads.get_mut(&interval.0) {
            read.is_done = true;
            self.is_dirty = true;
        }
    }
}

impl MeterState {
    /// The registrar's command that makes billing start from the measured opening register.
    pub(crate) fn opening_command(&self, meter: MeterId) -> Option<String> {
        let (
            known,
            Opening::Differs {
                registered,
                measured,
            },
        ) = (self.registration?, self.opening)
        else {
            return None;
        };
        let (day, time) = moment::day_and_time(known.from, known.utc_offset_minutes);
        Some(format!(
            "wattle registrar meter-reset --meter {meter} --interval {day}T{time} --last {}Wh \
             --start {}Wh",
            registered.0, measured.0
        ))
    }
}
