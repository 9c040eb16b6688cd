//! The output of a new solar plant.
//!
//! Each month's energy follows from the annual yield and the sun's path over Shanghai. Within the
//! month, it follows the park's own plants, so that the same clouds pass over all roofs. Without
//! such plants, it follows the sun's path and a fixed sequence of clear and cloudy days.

use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;
use wattle_words::date::Date;

use super::park::Park;
use super::prices::Prices;
use super::sky::{modeled, sunlight};

/// A plant's output in Wh per watt of its power.
pub(super) struct Yield {
    pub(super) per_watt: Vec<f64>,
    /// The months in which the file has no plant to follow.
    pub(super) modeled_months: usize,
}

impl Yield {
    pub(super) fn of(&self, power_w: u32) -> impl Iterator<Item = i64> {
        self.per_watt
            .iter()
            .map(move |it| (it * f64::from(power_w)).round() as i64)
    }
}

pub(super) fn new_plant(yield_kwh_per_kw: u16, park: &Park, prices: &Prices) -> Yield {
    let mut per_watt = Vec::new();
    let year = (0..365)
        .flat_map(|day| (0..96).map(move |quarter| sunlight(Date::from_number(day), quarter)));
    let wh_per_sunlight = f64::from(yield_kwh_per_kw) / year.sum::<f64>();
    let date = |at: &DeliveryInterval| Date::of(at.start(), prices.offset());
    let clear = |at: &DeliveryInterval| sunlight(date(at), prices.days.quarter(*at));
    let cloudy = |at: &DeliveryInterval| modeled(*at, prices);

    let mut first = 0;
    let mut modeled_months = 0;
    let intervals: Vec<DeliveryInterval> = park.intervals().collect();
    for month in intervals.chunk_by(|a, b| prices.days.month(*a) == prices.days.month(*b)) {
        let range = first..first + month.len();
        first = range.end;
        let mut shape = vec![0.0; month.len()];
        for plant in park
            .points
            .iter()
            .filter(|it| it.has(MeterKind::Generation))
        {
            // The hours that a plant missed would be dark for the new one too.
            if range
                .clone()
                .filter(|it| !plant.has_generation(*it))
                .count()
                * 20
                <= month.len()
            {
                for (sum, reading) in shape
                    .iter_mut()
                    .zip(range.clone().map(|it| plant.reading(it)))
                {
                    *sum += reading.generation as f64;
                }
            }
        }
        // A plant that started or failed within the month does not show its weather.
        let days = shape.chunks(DeliveryInterval::PER_DAY as usize);
        if days.filter(|day| day.iter().all(|it| *it == 0.0)).count() * 96 * 5 > month.len() {
            shape = month.iter().map(cloudy).collect();
            modeled_months += 1;
        }
        let energy = wh_per_sunlight * month.iter().map(clear).sum::<f64>();
        let scale = energy / shape.iter().sum::<f64>().max(f64::MIN_POSITIVE);
        per_watt.extend(shape.iter().map(|share| (share * scale).min(0.25)));
    }
    Yield {
        per_watt,
        modeled_months,
    }
}
