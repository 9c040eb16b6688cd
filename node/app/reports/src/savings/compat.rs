//! Deprecated consumption savings, kept for programs written against earlier releases.

use super::{Consumption, ConsumptionChange, margin_of_error, watt_hours};
use wattle_market::days::{DayClass, Days};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

/// Days that a baseline needs: eight weeks.
const BASELINE_DAYS_MIN: usize = 56;

/// How far the baseline extends on either side of the same period last year.
const SEASON: u64 = 4 * DeliveryInterval::PER_WEEK;

/// The same weekday a year ago.
const YEAR: u64 = 364 * DeliveryInterval::PER_DAY;

impl ConsumptionChange {
    /// Compares a period with the same weeks of the previous year, or else with the twelve weeks
    /// before it. `None` if neither has enough days.
    #[must_use]
    #[deprecated(note = "reports weather as savings; use `wattle_efficiency::savings`")]
    #[allow(deprecated)]
    pub fn judge(
        load: &impl Consumption,
        days: &Days,
        stretch: (DeliveryInterval, DeliveryInterval),
    ) -> Option<ConsumptionChange> {
        ConsumptionChange::by_day(&load.whole_days(days), days, stretch)
    }

    /// The candidate baseline periods, in order of preference.
    #[must_use]
    pub fn baselines(
        (from, until): (DeliveryInterval, DeliveryInterval),
    ) -> [(DeliveryInterval, DeliveryInterval); 2] {
        let end = until.minus(YEAR).plus(SEASON).min(from);
        let recent = from.minus(12 * DeliveryInterval::PER_WEEK);
        [(from.minus(YEAR + SEASON), end), (recent, from)]
    }

    /// Like [`ConsumptionChange::judge`], from the consumption of complete local days, each
    /// identified by its first interval.
    #[must_use]
    #[deprecated(note = "reports weather as savings; use `wattle_efficiency::savings`")]
    pub fn by_day(
        used: &[(DeliveryInterval, WattHours)],
        days: &Days,
        stretch: (DeliveryInterval, DeliveryInterval),
    ) -> Option<ConsumptionChange> {
        let within = |(from, until): (DeliveryInterval, DeliveryInterval)| {
            let lies = move |first: DeliveryInterval| {
                first >= from && first.plus(DeliveryInterval::PER_DAY) <= until
            };
            let within = used.iter().filter(move |(first, _)| lies(*first));
            let day = |(first, energy): &(DeliveryInterval, WattHours)| {
                (*first, days.day_class(*first).0, energy.0 as f64)
            };
            within.map(day).collect::<Vec<_>>()
        };
        let judged = within(stretch);
        let mut baselines = ConsumptionChange::baselines(stretch)
            .into_iter()
            .map(within);
        let baseline = baselines.find(|baseline| baseline.len() >= BASELINE_DAYS_MIN)?;
        let baseline_from = baseline.iter().map(|(first, ..)| *first).min()?;
        let usual = |habit: DayClass| {
            let alike = baseline.iter().filter(|(_, other, _)| *other == habit);
            let (sum, count) = alike.fold((0.0, 0.0), |(sum, count), (.., energy)| {
                (sum + energy, count + 1.0)
            });
            (count > 0.0).then(|| sum / count)
        };
        let less = judged
            .iter()
            .filter_map(|(_, habit, energy)| Some(usual(*habit)? - energy));
        let less: Vec<f64> = less.collect();
        let errors = baseline
            .iter()
            .filter_map(|(_, habit, energy)| Some(usual(*habit)? - energy));
        let errors: Vec<f64> = errors.collect();
        let count = less.len() as f64;
        let learnt = errors.len() as f64;
        // The margin covers the variance of both the evaluated days and the baseline means.
        let margin = margin_of_error(&errors)? * (count / learnt + (count / learnt).powi(2)).sqrt();
        (!less.is_empty()).then(|| ConsumptionChange {
            energy: watt_hours(less.iter().sum()),
            margin: watt_hours(margin),
            days: less.len(),
            baseline_from,
            baseline_days: errors.len(),
        })
    }
}
