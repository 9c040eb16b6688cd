//! Estimates for missing readings under the fairness rules (rules.md, section 24).

use crate::readings::estimates::{Estimated, FREE_INTERVALS, MonthGaps, OpenPart};
use crate::readings::registers::Read;
use crate::readings::{Metered, Readings, Registers, Span, before, read, rise, span};
use wattle_formats::registration::{Meter, MeterId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::substitute;
use wattle_market::substitute::GapInterval;
use wattle_market::units::{Price, WattHours};

/// The shared inputs for estimating one meter's missing readings.
#[derive(Clone, Copy)]
pub(crate) struct Estimator<'a> {
    pub(crate) readings: &'a Readings,
    pub(crate) meter: &'a Meter,
    /// The first fair interval.
    pub(crate) from: DeliveryInterval,
}

impl Estimator<'_> {
    /// The estimated energy of an interval that lacks its start or end reading.
    pub(in crate::readings) fn energy(&self, place: &Registers<'_>) -> WattHours {
        let (meter, interval) = place.key();
        let estimates = &self.readings.estimates;
        if estimates.covers(interval) {
            let energy = estimates.energies.get(&(meter, interval));
            return energy.copied().unwrap_or_default();
        }
        match self.span(place) {
            Span::Gap(low, high) => {
                let part = self.open_part(low, high);
                let weights = self.readings.week_earlier(meter, (part.after, part.until));
                let shares = substitute::known_gap(part.left(), &weights);
                let index = usize::try_from(interval.0 - part.after.0 - 1);
                shares[index.expect("a gap fits into memory")]
            }
            _ => self.estimate(interval),
        }
    }

    /// The readings on either side of an interval. The reading before a long gap may be pruned once
    /// a later one arrives, so this falls back to the copy in the meter's advance.
    fn span(&self, place: &Registers<'_>) -> Span {
        let (_, interval) = place.key();
        let at = place.at().map(|register| (interval, *register));
        match (before(place).or_else(|| self.advanced()), at) {
            (Some(low), None) => match place.after() {
                Some(after) => Span::Gap(low, read(after)),
                None => Span::Open,
            },
            (Some(low), Some(high)) => Span::Gap(low, high),
            (None, _) => span(place),
        }
    }

    /// The inputs of an interval's estimate, or `None` if the interval has both of its readings.
    pub(crate) fn basis(&self, interval: DeliveryInterval) -> Option<Estimated> {
        let place = self.readings.registers.place((self.meter.id, interval));
        Some(match self.span(&place) {
            Span::Interval(..) => return None,
            Span::Gap(low, high) if low.0.next() == high.0 => return None,
            Span::Gap(low, high) => Estimated::Gap { low, high },
            Span::Open => Estimated::Usual {
                of: if self.meter.kind.is_credit() {
                    Vec::new()
                } else {
                    self.history(interval).map(|(at, _)| at).collect()
                },
            },
        })
    }

    fn advanced(&self) -> Option<Read> {
        let advance = self.readings.estimates.advance(self.meter.id);
        advance.map(|advance| (advance.since, advance.register))
    }

    /// The estimate for an interval with no later reading.
    pub(crate) fn estimate(&self, interval: DeliveryInterval) -> WattHours {
        let history: Vec<WattHours> = self.history(interval).map(|(_, energy)| energy).collect();
        substitute::estimate(self.meter.kind, &history)
    }

    /// The earlier intervals, with their actual energy, that are averaged to estimate `interval`.
    pub(crate) fn history(
        &self,
        interval: DeliveryInterval,
    ) -> impl Iterator<Item = (DeliveryInterval, WattHours)> + use<> {
        let read = |earlier: &[DeliveryInterval]| -> Vec<_> {
            let actual = |at: &DeliveryInterval| {
                let energy = self.readings.actual(self.meter.id, *at)?;
                Some((*at, energy))
            };
            earlier.iter().filter_map(actual).collect()
        };
        let mut found = read(&substitute::weeks_back(interval));
        if found.is_empty() {
            found = read(&substitute::lookback(interval));
        }
        found.into_iter()
    }

    /// The unsettled part of a gap between two readings, and the energy not yet billed for it.
    pub(crate) fn open_part(&self, low: Read, high: Read) -> OpenPart {
        let mut total = i128::from(rise(self.readings.breaks.of(self.meter.id), low, high).0);
        let before = self.from.minus(1);
        if low.0 < before {
            // The earlier part of the gap precedes the fairness rules, so prorate by time.
            let fair = i128::from(high.0.0 - before.0);
            total = total * fair / i128::from(high.0.0 - low.0.0);
        }
        let estimates = &self.readings.estimates;
        let advance = estimates.advance(self.meter.id);
        let advance = advance.filter(|advance| advance.since == low.0);
        let counted = advance.map_or(0, |advance| i128::from(advance.energy.0));
        let settled = estimates.settled().unwrap_or_default();
        OpenPart {
            after: low.0.max(before).max(settled),
            until: high.0,
            energy: i64::try_from(total - counted).expect("energies are far below their bounds"),
        }
    }

    /// Final settlement's gap estimates for a month's fair intervals. `price` gives the grid price
    /// that the meter's point pays or receives.
    pub(crate) fn month(
        &self,
        (first, last): (DeliveryInterval, DeliveryInterval),
        price: impl Fn(DeliveryInterval) -> Option<Price>,
    ) -> MonthGaps {
        let registers = &self.readings.registers;
        let id = self.meter.id;
        let mut low = before(&registers.place((id, first))).or_else(|| self.advanced());
        let mut free = FREE_INTERVALS;
        let mut gaps = MonthGaps::default();
        let after = registers.place((id, last)).after().map(read);
        let within = registers.range((id, first)..=(id, last)).map(read_row);
        for high in within.chain(after) {
            if let Some(low) = low.filter(|low| low.0.next() < high.0) {
                self.share_out(low, high, last, &mut free, &price, &mut gaps);
            }
            low = Some(high);
        }
        // No later reading gives this gap's total, so estimate each interval separately.
        if let Some(low) = low.filter(|low| low.0 < last) {
            let estimated = low.0.next().max(first).0..=last.0;
            let estimate = |at| (DeliveryInterval(at), self.estimate(DeliveryInterval(at)));
            gaps.energies.extend(estimated.map(estimate));
            gaps.open = Some(low);
        }
        gaps
    }

    /// Allocates the energy of a gap between two readings to its intervals, up to the month's
    /// `last` interval.
    fn share_out(
        &self,
        low: Read,
        high: Read,
        last: DeliveryInterval,
        free: &mut u64,
        price: &impl Fn(DeliveryInterval) -> Option<Price>,
        gaps: &mut MonthGaps,
    ) {
        let part = self.open_part(low, high);
        let weights = self
            .readings
            .week_earlier(self.meter.id, (part.after, part.until));

        let mut free_later = FREE_INTERVALS;
        let intervals = part.after.0 + 1..=part.until.0;
        let intervals = intervals.zip(&weights).map(|(at, week_earlier)| {
            let at = DeliveryInterval(at);
            let left = if at <= last {
                &mut *free
            } else {
                &mut free_later
            };
            let is_excused = self.readings.estimates.is_excused(self.meter.id, at);
            let is_free = is_excused || *left > 0;
            *left -= u64::from(is_free && !is_excused);
            GapInterval {
                week_earlier: *week_earlier,
                price: price(at),
                is_free,
            }
        });
        let intervals: Vec<GapInterval> = intervals.collect();

        let most = self.most_before(low.0);
        let shares = substitute::settled_gap(self.meter.kind, part.left(), &intervals, most);
        let shares = (part.after.0 + 1..).map(DeliveryInterval).zip(shares);
        gaps.energies
            .extend(shares.take_while(|(at, _)| *at <= last));

        if high.0 > last {
            gaps.open = Some(low);
        } else {
            gaps.excess.0 += part.energy.min(0).abs();
        }
    }

    /// The cap on one interval of a long gap: twice the peak of the preceding 28 days, or the
    /// meter's rating if there is no history.
    fn most_before(&self, low: DeliveryInterval) -> WattHours {
        let id = self.meter.id;
        let days = low.minus(4 * DeliveryInterval::PER_WEEK);
        let registers = self.readings.registers.range((id, days)..=(id, low));
        let registers: Vec<_> = registers.map(read_row).collect();
        let breaks = self.readings.breaks.of(id);
        let steps = registers
            .windows(2)
            .filter(|pair| pair[0].0.next() == pair[1].0);
        let most = steps.map(|pair| rise(breaks, pair[0], pair[1])).max();
        most.map_or_else(
            || wattle_market::exposure::energy_per_interval(self.meter.rated_w),
            |most| WattHours(2 * most.0),
        )
    }
}

fn read_row(
    ((_, interval), register): ((MeterId, DeliveryInterval), &WattHours),
) -> (DeliveryInterval, WattHours) {
    (interval, *register)
}

impl Readings {
    /// The energy of an interval. `fair` is the first interval under the fairness rules, or `None`
    /// if those rules do not apply.
    pub(in crate::readings) fn metered_at(
        &self,
        meter: &Meter,
        place: &Registers<'_>,
        fair: Option<DeliveryInterval>,
    ) -> Metered {
        let Some(from) = fair else {
            return self.energy_at(meter, place);
        };
        let readings = self;
        let estimator = Estimator {
            readings,
            meter,
            from,
        };
        match span(place) {
            Span::Interval(low, high) => Metered {
                energy: rise(self.breaks.of(meter.id), low, high),
                actual: true,
            },
            _ => Metered {
                energy: estimator.energy(place),
                actual: false,
            },
        }
    }
}
