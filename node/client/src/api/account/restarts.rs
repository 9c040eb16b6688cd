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
    /// A row that only one of the two devices measured stays whole, with that device's registers.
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
        let old_closing = Some(read(last, None));
        let new_opening = Some(read(start, (start.0 == 0).then(Default::default)));
        if row.last < self.at {
            row.closing = old_closing;
            return None;
        }
        // An earlier bill has estimated the old device's energy, unless it ended with its reading.
        if is_unused || self.at <= row.first && opening.interval.next() < row.first {
            row.opening = new_opening;
            return None;
        }

        let counted = ratio.primary(last) - ratio.primary(opening.register);
        let energy = counted.min(row.energy.0.max(0).into());
        let old = BilledMeter {
            last: row.first.max(self.at.minus(1)),
            closing: old_closing,
            ratio,
            energy: WattHours(energy.try_into().ok()?),
            estimated: 0,
            ..row.clone()
        };
        row.energy = row.energy.checked_sub(old.energy)?;
        row.first = self.at;
        row.opening = new_opening;
        Some(old)
    }
}

/// A meter's rows, which add up to its energy.
fn device_rows(mut row: BilledMeter, restarts: &[MeterRestart]) -> Vec<BilledMeter> {
    let opens_earlier = row
        .opening
        .is_some_and(|read| read.interval.next() < row.first);
    let earlier = restarts
        .iter()
        .filter_map(|restart| restart.split(&mut row));
    let mut rows = Vec::from_iter(earlier);
    rows.push(row);

    if opens_earlier {
        leave_adjustment_with_first_device(&mut rows);
    }
    rows
}

/// If a meter's opening reading precedes its period, an earlier bill has a part of the first
/// device's count. The later devices' rows then keep what their own registers show.
fn leave_adjustment_with_first_device(rows: &mut [BilledMeter]) {
    let [first, later @ ..] = rows else { return };
    for row in later.iter_mut().filter(|row| row.is_read_at_ends()) {
        let Some((opening, closing)) = row.opening.zip(row.closing) else {
            continue;
        };
        let counted = row.ratio.primary(closing.register) - row.ratio.primary(opening.register);
        let missing = (counted - i128::from(row.energy.0)).min(first.energy.0.into());
        let missing = i64::try_from(missing).unwrap_or(0);
        row.energy.0 += missing;
        first.energy.0 -= missing;
    }
}

impl BillDetails {
    /// Gives each device or ratio its own row. The restarts must be in order of time.
    pub fn split_meters(&mut self, restarts: &[MeterRestart]) {
        let rows = std::mem::take(&mut self.meters).into_iter();
        self.meters = rows.flat_map(|row| device_rows(row, restarts)).collect();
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

#[cfg(test)]
mod tests {
    use wattle_formats::registration::MeterKind;
    use wattle_market::interval::LocalMonth;
    use wattle_market::point::PointId;

    use super::*;

    /// Splits a row of the intervals 100 to 199, whose old device opens with 1,000 Wh and ends with
    /// 1,900 Wh. The new one counts from 0 to 300 Wh. Returns each row's intervals and energy.
    fn split(read_at: [u64; 2], replaced_at: u64, billed: i64) -> Vec<(u64, u64, i64)> {
        let read = |interval, register| BillingRead {
            interval: DeliveryInterval(interval),
            register: WattHours(register),
            bands: None,
        };
        let row = BilledMeter {
            month: LocalMonth(0),
            point: PointId(1),
            meter: MeterId(1),
            kind: MeterKind::Load,
            is_deducted: false,
            asset: None,
            profile: None,
            first: DeliveryInterval(100),
            last: DeliveryInterval(199),
            opening: Some(read(read_at[0], 1_000)),
            closing: Some(read(read_at[1], 300)),
            ratio: Ratio::ONE,
            energy: WattHours(billed),
            estimated: 0,
        };
        let registers = (WattHours(1_900), WattHours::ZERO);
        let at = DeliveryInterval(replaced_at);

        let rows = device_rows(
            row,
            &[MeterRestart::new(MeterId(1), at, registers, Ratio::ONE)],
        );
        Vec::from_iter(
            rows.iter()
                .map(|row| (row.first.0, row.last.0, row.energy.0)),
        )
    }

    #[test]
    fn each_device_of_a_period_has_the_energy_that_it_counted() {
        assert_eq!(
            split([99, 199], 150, 1_200),
            [(100, 149, 900), (150, 199, 300)]
        );
        assert_eq!(
            split([99, 199], 100, 1_200),
            [(100, 100, 900), (100, 199, 300)]
        );
    }

    #[test]
    fn device_outside_the_period_has_no_row() {
        assert_eq!(split([99, 260], 200, 900), [(100, 199, 900)]);
        assert_eq!(split([99, 260], 240, 535), [(100, 199, 535)]);
        assert_eq!(split([50, 199], 80, 260), [(100, 199, 260)]);
    }

    #[test]
    fn energy_of_an_earlier_bill_is_deducted_from_the_old_device() {
        assert_eq!(
            split([50, 199], 150, 665),
            [(100, 149, 365), (150, 199, 300)]
        );
        assert_eq!(split([50, 260], 150, 665), [(100, 149, 665), (150, 199, 0)]);
    }
}
