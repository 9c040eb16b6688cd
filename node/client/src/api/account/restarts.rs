//! Divides a bill's meter into one row for each device or ratio that it had.

use wattle_formats::bill::BilledMeter;
use wattle_formats::derived::Fact;
use wattle_formats::metering::{BillingRead, MeteringChange};
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use super::BillDetails;

/// A replacement, reset or new transformer.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct MeterRestart {
    meter: MeterId,
    at: DeliveryInterval,
    /// The final reading of the old register and the initial reading of the new register.
    registers: (WattHours, WattHours),
    /// The ratio until then, if it is known.
    ratio: Option<Ratio>,
}

impl MeterRestart {
    /// A restart in interval `at`, with the last and first registers and the earlier ratio.
    pub fn new(
        meter: MeterId,
        at: DeliveryInterval,
        registers: (WattHours, WattHours),
        ratio: Ratio,
    ) -> MeterRestart {
        MeterRestart {
            meter,
            at,
            registers,
            ratio: Some(ratio),
        }
    }

    /// The restarts among a participant's facts, in order of time.
    pub(super) fn all<'a>(facts: impl Iterator<Item = &'a Fact>) -> Vec<MeterRestart> {
        let mut all: Vec<MeterRestart> = Vec::new();
        let mut ratios = Vec::new();
        for fact in facts {
            match *fact {
                Fact::RegisterRestarted {
                    meter,
                    interval: at,
                    last,
                    start,
                    ..
                } => {
                    all.retain(|it| (it.meter, it.at) != (meter, at));
                    all.push(MeterRestart {
                        meter,
                        at,
                        registers: (last, start),
                        ratio: None,
                    });
                }
                Fact::MeteringCorrected(ref it) => ratios.push((it.first, it.change)),
                _ => {}
            }
        }
        for restart in &mut all {
            for (first, change) in &ratios {
                match *change {
                    MeteringChange::Restart { meter, before, .. }
                        if (meter, *first) == (restart.meter, restart.at) =>
                    {
                        restart.ratio = Some(before);
                    }
                    MeteringChange::Meter {
                        meter,
                        before,
                        after,
                    } if meter == restart.meter
                        && *first < restart.at
                        && restart.ratio == Some(before) =>
                    {
                        restart.ratio = Some(after);
                    }
                    _ => {}
                }
            }
        }
        all.sort_by_key(|it| it.at);
        all
    }

    /// Splits off the part of a row that precedes the restart, if that lies between its readings.
    fn split(&self, row: &mut BilledMeter) -> Option<BilledMeter> {
        let (opening, closing) = row.opening.zip(row.closing)?;
        let ratio = self.ratio.unwrap_or(row.ratio);
        let (last, start) = self.registers;
        let is_between = opening.interval < self.at && self.at <= closing.interval;
        // A ratio that was replaced before the row's first interval applies to none of its energy.
        let is_unused = self.at <= row.first && last == opening.register;
        let is_same = last == start && (ratio == row.ratio || is_unused);
        if row.meter != self.meter || !is_between || is_same {
            return None;
        }
        let read = |register, bands| BillingRead {
            interval: self.at.minus(1),
            register,
            bands,
        };
        let energy = ratio.primary(last) - ratio.primary(opening.register);
        let old = BilledMeter {
            last: row.last.min(self.at.minus(1)),
            closing: Some(read(last, None)),
            ratio,
            energy: WattHours(energy.try_into().ok()?),
            estimated: 0,
            ..row.clone()
        };
        row.energy = row.energy.checked_sub(old.energy)?;
        row.first = row.first.max(self.at);
        row.opening = Some(read(start, (start.0 == 0).then(Default::default)));
        Some(old)
    }
}

impl BillDetails {
    /// Gives each device or ratio its own row. The restarts must be in order of time.
    pub fn split_meters(&mut self, restarts: &[MeterRestart]) {
        for mut row in std::mem::take(&mut self.meters) {
            self.meters
                .extend(restarts.iter().filter_map(|it| it.split(&mut row)));
            self.meters.push(row);
        }
    }

    /// Adds the time-of-use registers at which a meter was replaced, which no fact records. `read`
    /// gives a meter's reading at the end of an interval.
    pub fn add_replaced_bands(
        &mut self,
        read: impl Fn(MeterId, DeliveryInterval) -> Option<BillingRead>,
    ) {
        for index in 1..self.meters.len() {
            let [old, new] = &mut self.meters[index - 1..=index] else {
                continue;
            };
            let (Some(last), Some(start)) = (&mut old.closing, &mut new.opening) else {
                continue;
            };
            if old.meter != new.meter || last.interval != start.interval {
                continue;
            }

            // The new device is read one interval after the old one.
            for (own, at) in [(last, 0), (start, 1)] {
                let recorded = read(old.meter, own.interval.plus(at));
                let same = recorded.filter(|it| it.register == own.register);
                own.bands = own.bands.or(same.and_then(|it| it.bands));
            }
        }
    }
}
