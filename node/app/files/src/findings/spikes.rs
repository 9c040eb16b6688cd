//! Single readings far above all others of a meter.

use tr::tr;
use wattle_market::interval::DeliveryInterval;

use super::{READINGS_MIN, at, energy};
use crate::answer::Answer;
use crate::clock::Clock;
use crate::flag::{Flag, FlagKind};
use crate::series::{Readings, Series, Values};

/// A spike exceeds this multiple of the meter's usual peak, and stands out from adjacent readings.
const TIMES: i64 = 20;
/// Above this multiple, a reading is a spike regardless of the adjacent readings.
const CERTAIN_SPIKE_FACTOR: i64 = 500;
/// Above this multiple, a reading is flagged but kept, because it may be a rarely used machine.
const WARNING_FACTOR: i64 = 8;
/// Smaller readings in Wh are never spikes: 10 kW for 15 minutes may be a kettle and an oven.
const SMALL: i64 = 2_500;

/// Removes spikes and flags them. If there are none, it flags milder outliers and keeps them.
pub(crate) fn take_spikes(place: usize, series: &mut Series, clock: &Clock) -> Option<Flag> {
    let Values::Energy(readings) = &series.values else {
        return None;
    };
    let all: Vec<(DeliveryInterval, i64)> = readings.iter().map(|(at, wh)| (at, wh.0)).collect();
    let usual = usual_peak(&all).filter(|usual| *usual > 0)?;
    if readings.greatest()?.0 <= usual * WARNING_FACTOR {
        return None;
    }
    let neighbors = |place: usize| {
        let before = place.checked_sub(1).and_then(|before| all.get(before));
        let beside = before.into_iter().chain(all.get(place + 1));
        beside.map(|(_, energy)| *energy).max().unwrap_or(0)
    };
    let is_spike = |place: &usize| {
        let value = all[*place].1;
        value >= SMALL
            && value > usual * TIMES
            && (neighbors(*place) * 10 <= value || value > usual * CERTAIN_SPIKE_FACTOR)
    };
    let spikes: Vec<usize> = (0..all.len()).filter(is_spike).collect();
    if spikes.is_empty() {
        let is_odd = |place: &usize| {
            let value = all[*place].1;
            value >= SMALL && value > usual * WARNING_FACTOR && neighbors(*place) * 4 <= value
        };
        let odd: Vec<usize> = (0..all.len()).filter(is_odd).collect();
        let end = &tr!("kept, but it may be an error");
        return outlier_flag(place, series, &all, &odd, usual, end, clock);
    }
    let end = &tr!("omitted (--as spikes keeps it)");
    let flag = outlier_flag(place, series, &all, &spikes, usual, end, clock);
    let mut kept = Readings::with_capacity(all.len());
    for (place, (interval, value)) in all.iter().enumerate() {
        if spikes.binary_search(&place).is_err() {
            kept.push(u32::try_from(interval.0).expect("it was one"), *value);
        }
    }
    series.values = Values::Energy(kept);
    flag.map(|it| it.offering([Answer::Spikes]))
}

/// The usual peak: about the 98th percentile, or `None` with too few readings.
fn usual_peak(all: &[(DeliveryInterval, i64)]) -> Option<i64> {
    if all.len() < READINGS_MIN {
        return None;
    }
    let mut values: Vec<i64> = all.iter().map(|(_, energy)| *energy).collect();
    let above = (values.len() / 50).max(2);
    let place = values.len() - 1 - above;
    Some(*values.select_nth_unstable(place).1)
}

/// One flag for all the outliers in `found`, which quotes the first.
fn outlier_flag(
    place: usize,
    series: &Series,
    all: &[(DeliveryInterval, i64)],
    found: &[usize],
    usual: i64,
    end: &str,
    clock: &Clock,
) -> Option<Flag> {
    let (first, greatest) = all[*found.first()?];
    let more = match found.len() {
        1 => String::new(),
        many => tr!(", and {} more like it,", many - 1),
    };
    let text = tr!(
        "{0}: {1} at {2}{more} is {3} times the usual peak; {end}",
        series.shown_title(),
        energy(greatest),
        at(clock, first),
        greatest / usual,
        more,
        end
    );
    Some(Flag::of(
        FlagKind::Spike,
        place,
        first,
        found.len() as u64,
        text,
    ))
}
