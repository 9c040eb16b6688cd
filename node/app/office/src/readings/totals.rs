//! Daily and monthly energy, added to the meter's recorded register.
//!
//! The ledger then divides each period's energy as it does between any two hand readings.

use wattle_files::{Total, Totals};
use wattle_formats::event::Reading;
use wattle_formats::registration::Ratio;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use super::bands::BandEnergies;
use super::plan::{Counts, RegisterHistory};
use super::{Import, is_primary};
use crate::plan::Usage;
use crate::plan::reading_rule::recorded_at;

/// A total of at least this many intervals is a month's, and can start at an opening register.
const MONTH_MIN: u64 = 20 * DeliveryInterval::PER_DAY;

/// The registers that some totals lead to.
#[derive(Debug, Default)]
pub(crate) struct AccumulatedRegisters {
    pub(super) registers: Vec<Reading>,
    pub(super) bands: BandEnergies,
    /// The totals that lead to no register.
    pub(super) left_out: Counts,
    /// The start of the first total that could be recorded, but continues no register.
    pub(super) unconnected: Option<DeliveryInterval>,
    /// The interval before the first register's period, and the energy of all their periods.
    pub(crate) usage: Option<(DeliveryInterval, Usage)>,
}

impl Import<'_> {
    /// The registers of the series' totals, if it has those. A period without a total ends the
    /// sum, until a recorded register starts it again.
    pub(crate) fn accumulated(&self, history: &RegisterHistory) -> Option<AccumulatedRegisters> {
        let summed = self.summed_for_bands(history);
        let Totals { periods, .. } = summed.as_ref().unwrap_or(self.series).totals.as_ref()?;

        let mut all = AccumulatedRegisters::default();
        for total in periods {
            let [start, end] = [total.first.minus(1), total.last].map(|at| {
                if total.intervals() >= MONTH_MIN {
                    recorded_at(self.meter, at, self.park)
                } else {
                    at
                }
            });

            let carried = all.registers.last().filter(|it| it.interval == start);
            let before = carried.map(|it| it.register).or_else(|| history.at(start));
            let opening = before.and_then(|it| history.opening_of(start.next(), end, it));

            match opening.zip(history.ratio(end)) {
                _ if total.last >= self.park.now => all.left_out.to_come += 1,
                Some((opening, ratio)) => {
                    let (advance, energy_wh) = self.advance(total, ratio);
                    all.registers.push(Reading {
                        interval: end,
                        register: WattHours(opening.0.saturating_add(advance.0)),
                    });
                    all.bands.extend(total.bands.map(|bands| (end, bands)));
                    let (_, usage) = all.usage.get_or_insert((
                        start,
                        Usage {
                            energy_wh: 0,
                            intervals: 0,
                        },
                    ));
                    usage.energy_wh += energy_wh;
                    usage.intervals += total.intervals();
                }
                None if !history.is_open(start.next())
                    && (history.at(end).is_some() || !history.is_open(end)) =>
                {
                    all.left_out.too_old += 1;
                }
                None => {
                    all.left_out.unconnected += 1;
                    all.unconnected.get_or_insert(total.first);
                }
            }
        }
        Some(all)
    }

    /// The register's advance, and the primary energy. Each total is rounded by itself, so that
    /// overlapping files lead to the same registers.
    fn advance(&self, total: &Total, ratio: Ratio) -> (WattHours, i128) {
        if !is_primary(self.series, self.options) {
            return (total.energy, ratio.primary(total.energy));
        }
        let energy = i128::from(total.energy.0);
        let numerator = i128::from(ratio.numerator.max(1));
        let advance = (energy * i128::from(ratio.denominator) + numerator / 2) / numerator;
        (WattHours(advance.try_into().unwrap_or(i64::MAX)), energy)
    }
}
