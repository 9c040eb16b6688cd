//! Profiles, history and usage rates: the basis for estimates.

use super::spread::{has_weight, spread};
use super::{DAY, LATEST, narrow, wide};
use crate::State;
use crate::readings::registers::Read;
use bincode::{Decode, Encode};
use std::cell::OnceCell;
use wattle_formats::limits::LOOKBACK_INTERVALS_MAX;
use wattle_formats::metering::BANDS;
use wattle_formats::registration::{Meter, MeterId};
use wattle_market::calendar::DayKind;
use wattle_market::exposure::energy_per_interval;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

pub(super) const HISTORY_DAYS: u64 = 28;
/// The longest gap, in intervals, whose two readings can both be known when its first interval is
/// settled.
const SHORT_GAP: u64 = 5;
/// An energy per interval, in Wh, that exceeds every possible meter rating.
pub(super) const INTERVAL_ENERGY_BOUND: i128 = 1 << 31;

/// A meter's usage rates in its last reading period, stored so that initial settlement need not
/// scan that period.
#[derive(Debug, Clone, Copy, Encode, Decode)]
pub(super) struct Rates {
    read_at: DeliveryInterval,
    point: PointId,
    /// The energy and the profile weight by which each band is estimated.
    pub(super) bands: [(WattHours, u32); BANDS],
}

/// The intervals that `State::history` averages: the same time and kind of day as `at`, in the 28
/// days before a gap. Meters share them, so the calendar is consulted at most once.
pub(super) struct SimilarDays {
    at: DeliveryInterval,
    /// The same time of day, on the first day of the gap.
    in_gap: DeliveryInterval,
    intervals: OnceCell<Vec<DeliveryInterval>>,
}

impl SimilarDays {
    /// For an interval of a gap that begins at `start`.
    pub(super) fn new(at: DeliveryInterval, start: DeliveryInterval) -> SimilarDays {
        SimilarDays {
            at,
            in_gap: start.plus((at.0 - start.0) % DAY),
            intervals: OnceCell::new(),
        }
    }

    fn days_before(&self, days: u64) -> DeliveryInterval {
        self.in_gap.minus(days * DAY)
    }

    fn intervals(&self, state: &State) -> &[DeliveryInterval] {
        self.intervals.get_or_init(|| {
            let is_workday = state.is_workday(self.at);
            (1..=HISTORY_DAYS)
                .map(|days| self.days_before(days))
                .filter(|at| state.is_workday(*at) == is_workday)
                .collect()
        })
    }
}

pub(super) fn is_worked(kind: DayKind) -> bool {
    matches!(kind, DayKind::Workday | DayKind::WorkedWeekend)
}

impl State {
    /// An interval's energy from its two registers, or else as reported.
    pub fn measured(&self, meter: MeterId, at: DeliveryInterval) -> Option<WattHours> {
        self.measured_until(meter, at, LATEST)
    }

    /// Like `measured`, but ignores register readings after the `closing` interval.
    pub(super) fn measured_until(
        &self,
        meter: MeterId,
        at: DeliveryInterval,
        closing: DeliveryInterval,
    ) -> Option<WattHours> {
        let reported = || self.billing.energies.get(&(meter, at)).copied();
        let actual = if at <= closing {
            self.readings.actual(meter, at)
        } else {
            None
        };
        let energy = actual.or_else(reported)?;
        Some(energy.min(narrow(INTERVAL_ENERGY_BOUND)))
    }

    pub(super) fn day_kind(&self, at: DeliveryInterval) -> DayKind {
        self.registry
            .calendars()
            .kind(at, self.registry.utc_offset_minutes())
    }

    pub(super) fn is_workday(&self, at: DeliveryInterval) -> bool {
        is_worked(self.day_kind(at))
    }

    /// An interval's profile weight and time-of-use band.
    pub(super) fn weight_and_band(&self, meter: &Meter, at: DeliveryInterval) -> (u8, usize) {
        self.meter_day(meter, at).weight_and_band(at)
    }

    /// The occupant's mean energy on similar days.
    pub(super) fn history(
        &self,
        meter: &Meter,
        days: &SimilarDays,
        closing: DeliveryInterval,
    ) -> Option<i128> {
        let [first, last] = [HISTORY_DAYS, 1].map(|count| days.days_before(count));
        // Fast path: every interval of a hand-read meter gets here, with no history to average.
        if !self.may_have_measured(meter.id, first, last) {
            return None;
        }
        let occupant = self.occupant(meter, days.at);
        let mut sum = 0;
        let mut count = 0;
        for &earlier in days.intervals(self) {
            if let Some(energy) = self.measured_until(meter.id, earlier, closing)
                && self.occupant(meter, earlier) == occupant
            {
                sum += wide(energy);
                count += 1;
            }
        }
        (count > 0).then(|| sum / count)
    }

    /// The result of `measured_until` for each interval of a range.
    pub(super) fn measured_curve(
        &self,
        meter: MeterId,
        range: IntervalRange,
        closing: DeliveryInterval,
    ) -> impl Iterator<Item = Option<WattHours>> {
        let has_any =
            range.first <= range.last && self.may_have_measured(meter, range.first, range.last);
        range
            .intervals()
            .map(move |at| has_any.then(|| self.measured_until(meter, at, closing))?)
    }

    /// False only if no interval in `first..=last` is measured.
    pub(super) fn may_have_measured(
        &self,
        meter: MeterId,
        first: DeliveryInterval,
        last: DeliveryInterval,
    ) -> bool {
        let reads = self.readings.earlier(meter, last.next());
        // Examining many readings would cost more than it saves.
        reads
            .take_while(|read| read.0 >= first)
            .enumerate()
            .any(|(index, read)| index > 4 || self.readings.actual(meter, read.0).is_some())
            || self
                .billing
                .energies
                .range((meter, first)..=(meter, last))
                .next()
                .is_some()
    }

    /// Initial settlement's estimate for an unmeasured, occupied interval.
    pub(super) fn provisional(&self, meter: &Meter, days: &SimilarDays) -> i128 {
        let at = days.at;
        if let Some((low, high)) = self.readings.enclosing(meter.id, at)
            && high.0 <= low.0.plus(SHORT_GAP)
        {
            let advance = self.advance_between(meter.id, low, high);
            let until =
                |end: u64| advance * i128::from(end - low.0.0) / i128::from(high.0.0 - low.0.0);
            return (until(at.0) - until(at.0 - 1)).min(rating(meter));
        }
        // The forecast is zero, so the search of its history can be skipped.
        if meter.kind.is_credit() && !self.billing.is_periodic(meter.id, at) {
            return 0;
        }
        let history = self.history(meter, days, LATEST);
        self.forecast(meter, at, history, self.billing.rates.get(&meter.id))
    }

    /// The estimate for an interval without a later register.
    pub(super) fn forecast(
        &self,
        meter: &Meter,
        at: DeliveryInterval,
        history: Option<i128>,
        rates: Option<&Rates>,
    ) -> i128 {
        let Some(point) = self.occupant(meter, at) else {
            return 0;
        };
        let rates = rates.filter(|rates| rates.point == point);
        let is_recent = rates.is_some_and(|rates| at <= rates.read_at.plus(7 * DAY));
        if meter.kind.is_credit() && !(is_recent && self.billing.is_periodic(meter.id, at)) {
            return 0;
        }
        let by_rate = || {
            let (weight, band) = self.weight_and_band(meter, at);
            let (energy, weights) = rates?.bands[band];
            (wide(energy) * i128::from(weight)).checked_div(weights.into())
        };
        history.or_else(by_rate).unwrap_or(0).min(rating(meter))
    }

    /// Recomputes the rates after a correction.
    pub(super) fn reset_rates(&mut self, meter: &Meter) {
        self.billing.rates.remove(&meter.id);
        self.update_rates(meter.id);
    }

    /// Derives the usage rates from the last two readings, if they are at least a day apart.
    pub(crate) fn update_rates(&mut self, id: MeterId) {
        let latest: Vec<Read> = self.readings.earlier(id, LATEST).take(2).collect();
        let (Some(meter), &[high, low]) = (self.registry.meters().get(&id), &latest[..]) else {
            return;
        };
        if !(DAY..=LOOKBACK_INTERVALS_MAX).contains(&(high.0.0 - low.0.0)) {
            return;
        }

        let mut weights = [0_u32; BANDS];
        let first = low.0.next();
        let stated = IntervalRange::new(first, high.0);
        let read = IntervalRange::new(first.minus(self.likely_lead(meter, stated)), high.0);
        let payers = self.payer_history(meter, stated);
        for (at, (weight, band)) in read.intervals().zip(self.weights_and_bands(meter, read)) {
            if payers.at(first.max(at)).occupant.is_some() {
                weights[band] += u32::from(weight);
            }
        }

        let total = self.advance_between(id, low, high);
        let mut bands = [(narrow(total), weights.iter().sum()); BANDS];
        if let Some(advances) = self.band_advances(id, low, high) {
            let used: Vec<usize> = (0..BANDS).filter(|band| weights[*band] > 0).collect();
            let advances: Vec<i128> = used.iter().map(|band| advances[*band]).collect();
            for (band, energy) in used.into_iter().zip(spread(total, &advances)) {
                bands[band] = (narrow(energy), weights[band]);
            }
        }

        let point = self.registry.tenancy().point_of(meter, high.0);
        self.billing.rates.insert(
            id,
            Rates {
                read_at: high.0,
                point,
                bands,
            },
        );
    }

    /// The energy between two register readings, after applying the transformer ratio.
    pub(super) fn advance_between(&self, meter: MeterId, low: Read, high: Read) -> i128 {
        wide(narrow(
            self.readings.breaks().of(meter).rise(low, high).max(0),
        ))
    }

    /// The energy between two reads by time-of-use band, if their band registers are comparable.
    pub(super) fn band_advances(&self, meter: MeterId, low: Read, high: Read) -> Option<Vec<i128>> {
        let bands = |at| self.billing.reads.get(&(meter, at))?.bands;
        let pairs = bands(low.0)?.into_iter().zip(bands(high.0)?);
        let advances: Vec<i128> = pairs.map(|(low, high)| wide(high) - wide(low)).collect();
        let mut breaks = self.readings.breaks().since(meter, low.0.next());
        let is_continuous = breaks.all(|(at, row)| at > high.0 || row.last == row.start);
        (is_continuous && has_weight(&advances) && advances.iter().all(|advance| *advance >= 0))
            .then(|| spread(self.advance_between(meter, low, high), &advances))
    }
}

/// The energy of one interval at the meter's rated power.
pub(super) fn rating(meter: &Meter) -> i128 {
    wide(energy_per_interval(meter.rated_w))
}
