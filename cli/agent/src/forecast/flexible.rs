//! Removes a flexible load from a forecast that already contains it.

use super::Forecast;
use crate::peak::bisect;
use crate::plan::FlexibleLoad;

impl Forecast {
    /// Subtracts a load's energy from the highest intervals of its window, so that a plan can
    /// schedule it without counting it twice. A window with less than half of that energy cannot
    /// contain the load yet, and is left unchanged.
    pub fn exclude(&mut self, load: &FlexibleLoad) {
        let place = |at: u64| (at.saturating_sub(self.first.0) as usize).min(self.quarters.len());
        let from = place(load.earliest.0);
        let window = from..place(load.latest.next().0).max(from);
        let quarters = &mut self.quarters[window.clone()];
        let parts = shares(
            &quarters
                .iter()
                .map(|quarter| quarter.middle)
                .collect::<Vec<_>>(),
            load,
        );
        if parts.iter().sum::<f64>() < load.energy.0 as f64 / 2.0 {
            return;
        }
        for (quarter, part) in quarters.iter_mut().zip(parts) {
            for value in [&mut quarter.low, &mut quarter.middle, &mut quarter.high] {
                *value = (*value - part).max(0.0);
            }
        }
        for course in &mut self.courses {
            let values = &mut course[window.clone()];
            for (part, value) in shares(values, load).into_iter().zip(values) {
                *value -= part;
            }
        }
    }
}

/// The part of each value above the level that leaves the load's energy, within its power.
fn shares(values: &[f64], load: &FlexibleLoad) -> Vec<f64> {
    let most = f64::from(load.power_watts) / 4.0;
    let above = |level: f64| {
        values
            .iter()
            .map(move |value| (value - level).clamp(0.0, most))
    };
    let highest = values.iter().copied().fold(0.0, f64::max);
    let is_too_high = |level| above(level).sum::<f64>() < load.energy.0 as f64;
    above(bisect(0.0..highest, 40, is_too_high).start).collect()
}
