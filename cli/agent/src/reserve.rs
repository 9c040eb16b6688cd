//! The charge that a critical load needs when the grid fails.

use crate::forecast::Forecast;
use crate::limits::HORIZON;
use crate::site::{Battery, Critical};

/// The reserve in watt-hours at the start of each forecast interval: the critical load's needs for
/// the outage duration, minus the low quantile of generation. It is capped at the capacity.
pub(crate) fn levels(
    critical: Critical,
    battery: &Battery,
    load: &Forecast,
    sun: Option<&Forecast>,
) -> Vec<f64> {
    let quarters = load.quarters().len();
    // Beyond the forecast, repeat its last day.
    let place = |later: usize| {
        if later < quarters {
            later
        } else {
            later - HORIZON / 2
        }
    };
    let short = |later: usize| {
        let place = place(later);
        let sun = sun.and_then(|sun| sun.quarters().get(place));
        let sun = sun.map_or(0.0, |sun| sun.low);
        let load = critical.share * load.quarters()[place].middle;
        (load - sun).min(battery.power())
    };
    let level = |from: usize| {
        let mut sum = 0.0_f64;
        let mut most = 0.0_f64;
        for later in from..from + usize::from(critical.hours) * 4 {
            sum += short(later);
            most = most.max(sum);
        }
        (most / battery.discharge_efficiency).min(battery.capacity.0 as f64)
    };
    (0..quarters).map(level).collect()
}
