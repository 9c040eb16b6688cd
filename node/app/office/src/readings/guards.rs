//! Compares a series with its registered meter before anything is signed.

use tr::tr;
use wattle_files::{ReadOptions, Series, Values, ratio_text};
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::units::WattHours;

use super::plan::RegisterHistory;
use super::{Cause, Problem};
use crate::plan::history::is_same_ratio;

/// Stops at a wrong ratio or previous reading. `can_amend` is true under the billing rules.
pub fn check(
    meter: MeterId,
    series: &Series,
    history: &RegisterHistory,
    options: &ReadOptions,
    can_amend: bool,
) -> Result<(), Problem> {
    let is_energy = matches!(series.values, Values::Energy(_));
    // The first of several registers only opens the period, possibly under an earlier ratio.
    let readings = series.values.readings();
    let intervals = readings
        .iter()
        .skip(usize::from(!is_energy && readings.len() > 1));
    let mut ratios: Vec<_> = intervals
        .filter(|(at, _)| history.is_open(*at))
        .map(|(at, _)| history.ratio(at))
        .collect();
    ratios.dedup();

    for ratio in ratios {
        match (series.stated_multiplier(), ratio) {
            (Some(stated), Some(ratio))
                if !is_same_ratio(stated, ratio) && !options.ignore_ratio =>
            {
                return Err(Problem::new(
                    tr!(
                        "the file gives meter {0} multiplier {1}, but its registered transformer \
                         ratio is {2}",
                        meter,
                        ratio_text(stated),
                        ratio_text(ratio)
                    ),
                    Cause::Ratio {
                        meter,
                        stated,
                        can_amend,
                    },
                ));
            }
            (None, Some(ratio))
                if (is_energy || series.totals.is_some())
                    && options.side.is_none()
                    && !is_same_ratio(ratio, Ratio::ONE) =>
            {
                return Err(Problem::new(
                    tr!(
                        "meter {0} has transformer ratio {1}, and the file's values may or may \
                         not include it",
                        meter,
                        ratio_text(ratio)
                    ),
                    Cause::Side,
                ));
            }
            _ => {}
        }
    }

    // The reader has asked about a single total already.
    let energies = match &series.totals {
        Some(totals) if totals.periods.len() > 1 => {
            Vec::from_iter(totals.periods.iter().map(|it| it.energy))
        }
        _ if is_energy => Vec::from_iter(readings.iter().map(|(_, energy)| energy)),
        _ => Vec::new(),
    };
    if options.values.is_none() && continues(&energies, history.latest.register) {
        let what = tr!(
            "the values of meter {0} continue its last recorded reading of {1}, so they look like \
             register readings",
            meter,
            history.latest.register
        );
        return Err(Problem::new(what, Cause::Register));
    }

    // Another previous reading suggests a wrong meter or a missing period.
    let first_new = series
        .reads
        .iter()
        .find(|read| read.interval > history.latest.interval);
    if let Some(read) = first_new
        && let Some(previous) = read.previous
        && let Some(last) = history.carried_register(read.interval)
        && previous.0.abs_diff(last.0) >= 1_000
    {
        return Err(Problem::new(
            tr!(
                "the file gives meter {0} the previous reading {1}, but its last recorded \
                 reading is {2}",
                meter,
                previous,
                last
            ),
            Cause::Previous,
        ));
    }
    Ok(())
}

/// Whether values start just above a recorded register and never fall.
fn continues(values: &[WattHours], register: WattHours) -> bool {
    /// Below this, a register is no larger than an ordinary interval's energy.
    const REGISTER_MIN_WH: i64 = 10_000;
    let start = register.0..=register.0.saturating_add(register.0 / 10);
    let is_near = values.first().is_some_and(|first| start.contains(&first.0));
    register.0 >= REGISTER_MIN_WH && is_near && values.is_sorted()
}
