//! Estimates of missing readings, for simulations.
//!
//! * **Generation, discharge and export** count as 0: nobody is paid for energy that no meter saw.
//! * **Load, charge and import** are copied from the same time on the nearest day with a reading.
//!   If no day has one, as when a modem sleeps every night, the value is interpolated linearly.
//! * **More than a week before the first reading or after the last**, a meter counts as 0, because
//!   it was not installed yet or has been removed.

use std::ops::Range;

use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

/// The energy of each interval of a range, from readings in watt-hours. It is meant for
/// simulations, because the ledger makes its own estimates.
#[must_use]
pub fn with_estimates(
    kind: MeterKind,
    readings: &[(DeliveryInterval, i64)],
    range: Range<DeliveryInterval>,
) -> Vec<WattHours> {
    let length = usize::try_from(range.end.0 - range.start.0).expect("a park lives for days");
    let mut read: Vec<Option<i64>> = vec![None; length];
    for (interval, energy) in readings {
        let place = interval.0.checked_sub(range.start.0);
        let place = place.and_then(|place| usize::try_from(place).ok());
        if let Some(slot) = place.and_then(|place| read.get_mut(place)) {
            *slot = Some(*energy);
        }
    }
    let is_credit = matches!(
        kind,
        MeterKind::Generation | MeterKind::Discharge | MeterKind::Export
    );
    let ends = read
        .iter()
        .position(Option::is_some)
        .zip(read.iter().rposition(Option::is_some));
    let energies = (0..length).map(|place| {
        let energy = match (read[place], ends) {
            (Some(energy), _) => energy,
            (None, Some(ends)) if !is_credit => estimate(&read, place, ends),
            _ => 0,
        };
        WattHours(energy)
    });
    energies.collect()
}

/// Estimates the load at index `place`. `first` and `last` are the outermost indexes with a
/// reading.
fn estimate(read: &[Option<i64>], place: usize, (first, last): (usize, usize)) -> i64 {
    const DAY: usize = DeliveryInterval::PER_DAY as usize;
    const WEEK: usize = DeliveryInterval::PER_WEEK as usize;
    if place + WEEK < first || place > last + WEEK {
        return 0;
    }
    let days = (1..=read.len() / DAY + 1).map(|days| days * DAY);
    let same_time = days.into_iter().find_map(|back| {
        let earlier = place.checked_sub(back).and_then(|place| read[place]);
        earlier.or_else(|| read.get(place + back).copied().flatten())
    });
    if let Some(energy) = same_time {
        return energy;
    }
    let before = read[..place].iter().rposition(Option::is_some);
    let after = read[place..]
        .iter()
        .position(Option::is_some)
        .map(|steps| place + steps);
    let energy = |place: usize| read[place].unwrap_or(0);
    match (before, after) {
        (Some(before), Some(after)) => {
            let low = energy(before);
            let high = energy(after);
            let way = i64::try_from(place - before).unwrap_or(0);
            let whole = i64::try_from(after - before).unwrap_or(1);
            low + (high - low) * way / whole
        }
        (Some(known), None) | (None, Some(known)) => energy(known),
        (None, None) => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Three days of energy, estimated from readings given by interval number.
    fn fill(kind: MeterKind, readings: &[(u64, i64)]) -> Vec<i64> {
        let readings: Vec<_> = readings
            .iter()
            .map(|(at, wh)| (DeliveryInterval(*at), *wh))
            .collect();
        let filled = with_estimates(kind, &readings, DeliveryInterval(0)..DeliveryInterval(288));
        filled.iter().map(|energy| energy.0).collect()
    }

    #[test]
    fn a_missing_load_is_copied_from_the_nearest_day() {
        let readings: Vec<(u64, i64)> = (0..288)
            .filter(|at| !(96..120).contains(at))
            .map(|at| (at, 1_000 * (at as i64 / 96) + at as i64 % 96))
            .collect();
        let filled = fill(MeterKind::Load, &readings);
        assert_eq!(filled[96..120], filled[..24]);
        assert_eq!(filled[120], 1_024);
    }

    #[test]
    fn an_hour_that_is_missing_every_day_is_interpolated() {
        let readings: Vec<(u64, i64)> = (0..288)
            .filter(|at| !(12..16).contains(&(at % 96)))
            .map(|at| (at, if at % 96 < 12 { 100 } else { 200 }))
            .collect();
        let filled = fill(MeterKind::Load, &readings);
        assert_eq!(filled[11..17], [100, 120, 140, 160, 180, 200]);
    }

    #[test]
    fn missing_generation_and_discharge_are_estimated_as_zero() {
        let readings: Vec<(u64, i64)> = (0..288).step_by(2).map(|at| (at, 500)).collect();
        for kind in [MeterKind::Generation, MeterKind::Discharge] {
            assert_eq!(fill(kind, &readings)[..4], [500, 0, 500, 0]);
        }
        assert_eq!(
            fill(MeterKind::Charge, &readings)[..4],
            [500, 500, 500, 500]
        );
    }

    #[test]
    fn load_more_than_a_week_before_a_meters_first_reading_is_estimated_as_zero() {
        let first = 8 * 96;
        let readings: Vec<_> = (first..first + 96)
            .map(|at| (DeliveryInterval(at), 100))
            .collect();
        let all = DeliveryInterval(0)..DeliveryInterval(first + 96);
        let filled = with_estimates(MeterKind::Load, &readings, all);
        assert_eq!(filled[95], WattHours(0));
        assert_eq!(filled[96], WattHours(100));
    }
}
