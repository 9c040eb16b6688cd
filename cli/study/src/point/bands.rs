//! Divides a total among the intervals so that each time-of-use band gets its stated energy.

use std::ops::Range;
use std::rc::Rc;

use wattle_formats::metering::{BANDS, band_with_hours};
use wattle_market::units::WattHours;

use super::Shape;

/// The sum of a period's weights. The smallest weight is one, which is negligible beside it.
const PERIOD_WEIGHT: f64 = 1e12;

/// What a meter's file says about its bands.
#[derive(Debug)]
pub(crate) struct StatedBands {
    /// The tariff's band in each interval.
    pub(crate) hours: Rc<[u8]>,
    pub(crate) periods: Vec<(Range<usize>, [WattHours; BANDS])>,
}

impl Shape {
    /// This shape within each band, scaled to the band's share of each period.
    pub(crate) fn with_bands(&self, bands: Rc<StatedBands>) -> Shape {
        let band = |index: usize| usize::from(bands.hours[index]);
        let mut weights = Vec::from_iter((0..self.len()).map(|index| self.weight(index)));
        for (span, stated) in &bands.periods {
            let mut sums = [0; BANDS];
            for index in span.clone() {
                sums[band(index)] += weights[index];
            }

            // As on a bill, a band without hours in the period counts for the nearest one.
            let mut energies = [0.0; BANDS];
            for (own, energy) in stated.iter().enumerate() {
                energies[band_with_hours(own, sums.map(|it| it > 0))] += energy.0 as f64;
            }

            let total = energies.iter().sum::<f64>().max(1.0);
            for index in span.clone() {
                let share = weights[index] as f64 / sums[band(index)] as f64;
                weights[index] = (PERIOD_WEIGHT * share * energies[band(index)] / total) as i64;
            }
        }
        Shape {
            bands: Some(bands),
            ..Shape::new(weights.into_iter())
        }
    }

    /// Takes another shape, and keeps its own bands.
    pub(super) fn follow(&mut self, new: &Shape) {
        *self = self
            .bands
            .take()
            .map_or_else(|| new.clone(), |it| new.with_bands(it));
    }
}
