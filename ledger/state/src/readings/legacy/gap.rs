//! Estimates without the fairness rules. A gap between two readings gets their difference, and a
//! gap with no later reading is estimated from history.

use crate::readings::{Metered, Registers, span};
use crate::readings::{Read, Readings, Span, rise};
use wattle_formats::registration::Meter;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::substitute;
use wattle_market::units::WattHours;

/// A gap between two readings, with the energy allocated to each interval.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::readings) struct Gap {
    /// The last interval before the gap.
    from: DeliveryInterval,
    /// Its last interval.
    to: DeliveryInterval,
    shares: Vec<WattHours>,
}

impl Gap {
    pub(in crate::readings) fn share(&self, interval: DeliveryInterval) -> WattHours {
        let place = interval.0.checked_sub(self.from.0 + 1);
        let place = place.and_then(|place| usize::try_from(place).ok());
        let share = place.and_then(|place| self.shares.get(place));
        share.copied().unwrap_or_default()
    }
}

impl Readings {
    pub(in crate::readings) fn cached_gap(
        &self,
        meter: MeterId,
        low: Read,
        high: Read,
    ) -> Option<&Gap> {
        let gap = self.gaps.get(&meter)?;
        ((gap.from, gap.to) == (low.0, high.0)).then_some(gap)
    }

    /// Caches the allocation of the gap around an interval, if any, for the following intervals.
    pub(crate) fn cache_gap(&mut self, meter: MeterId, interval: DeliveryInterval) {
        if let Span::Gap(low, high) = self.span(meter, interval)
            && self.cached_gap(meter, low, high).is_none()
        {
            let gap = self.share_out(meter, low, high);
            self.gaps.insert(meter, gap);
        }
    }

    /// Allocates the difference between two readings to the intervals between them.
    pub(in crate::readings) fn share_out(&self, meter: MeterId, low: Read, high: Read) -> Gap {
        let from = low.0;
        let to = high.0;
        let total = rise(self.breaks.of(meter), low, high);
        let shares = substitute::known_gap(total, &self.week_earlier(meter, (from, to)));
        Gap { from, to, shares }
    }

    /// The weights for allocating a gap: the actual energy one week earlier, or zero if unread, for
    /// each interval after `from` up to and including `to`.
    pub fn week_earlier(
        &self,
        meter: MeterId,
        (from, to): (DeliveryInterval, DeliveryInterval),
    ) -> Vec<WattHours> {
        let energy = |at| {
            let earlier = DeliveryInterval(at).minus(DeliveryInterval::PER_WEEK);
            self.actual(meter, earlier).unwrap_or_default()
        };
        (from.0 + 1..=to.0).map(energy).collect()
    }
}

impl Readings {
    pub(in crate::readings) fn energy_at(&self, meter: &Meter, place: &Registers<'_>) -> Metered {
        let (_, interval) = place.key();
        let span = span(place);
        let energy = match span {
            Span::Interval(low, high) => rise(self.breaks.of(meter.id), low, high),
            Span::Gap(low, high) => match self.cached_gap(meter.id, low, high) {
                Some(gap) => gap.share(interval),
                None => self.share_out(meter.id, low, high).share(interval),
            },
            Span::Open => {
                let history = self.history(meter.id, interval);
                let history: Vec<WattHours> = history.map(|(_, energy)| energy).collect();
                substitute::open_gap(meter.kind, &history, meter.rated_w)
            }
        };
        Metered {
            energy,
            actual: matches!(span, Span::Interval(..)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::readings::Metered;
    use wattle_formats::keys::SigningKey;
    use wattle_formats::registration::Meter;
    use wattle_market::substitute::Register;

    fn meter() -> Meter {
        Meter {
            id: MeterId(1),
            point: wattle_market::point::PointId(1),
            kind: Register::Load,
            key: SigningKey::from_seed(&[1; 32]).public(),
            from: DeliveryInterval(1),
            register: WattHours(0),
            rated_w: 100_000,
        }
    }

    /// The energies of a ten-interval gap, with or without the cache.
    fn energies(readings: &mut Readings, keep: bool) -> Vec<Metered> {
        let energy = |at| {
            if keep {
                readings.cache_gap(MeterId(1), DeliveryInterval(at));
            }
            readings.energy(&meter(), DeliveryInterval(at))
        };
        (1_000..1_010).map(energy).collect()
    }

    #[test]
    fn cached_gap_allocation_matches_a_fresh_one_after_new_readings() {
        let mut readings = Readings::default();
        readings.start(&meter());
        let week = DeliveryInterval::PER_WEEK;
        readings.set(MeterId(1), DeliveryInterval(999), WattHours(10_000));
        readings.set(MeterId(1), DeliveryInterval(1_009), WattHours(10_107));
        for (at, register) in [
            (1_002 - week, 100),
            (1_003 - week, 130),
            (1_004 - week, 131),
            (1_006, 10_055),
        ] {
            let before = energies(&mut readings.clone(), false);
            assert_eq!(energies(&mut readings, true), before);
            readings.set(MeterId(1), DeliveryInterval(at), WattHours(register));
            let after = energies(&mut readings.clone(), false);
            assert_eq!(energies(&mut readings, true), after);
        }
        let total: i64 = energies(&mut readings, true)
            .iter()
            .map(|one| one.energy.0)
            .sum();
        assert_eq!(total, 107);
        let even: Vec<i64> = energies(&mut readings, true)[7..]
            .iter()
            .map(|one| one.energy.0)
            .collect();
        assert_eq!(even, [18, 17, 17], "nothing is known of a week earlier");
    }
}
