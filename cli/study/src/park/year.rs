//! Whole years from a period of any length, so that no season stands for the others.

use std::rc::Rc;

use wattle_market::interval::DeliveryInterval;

use super::Park;
use crate::point::{DAY, Point, Source};
use crate::prices::Prices;
use crate::sky;

const YEAR_DAYS: usize = 365;
/// A shorter period lacks some kinds of days, and is only scaled up.
pub(crate) const DAYS_MIN: usize = 7;

impl Park {
    /// The latest whole years, or a year in which the measured working days and days off repeat.
    /// `None` if the measured period serves as it is.
    pub(crate) fn whole_years(&self, prices: &Prices) -> Option<Park> {
        let days = self.len() / DAY;
        if days < DAYS_MIN || days >= YEAR_DAYS && days % YEAR_DAYS <= 1 {
            return None;
        }
        let length = (days / YEAR_DAYS).max(1) * YEAR_DAYS;
        let skipped = days.saturating_sub(length);
        let start = |day: usize| {
            self.period
                .start
                .plus(day as u64 * DeliveryInterval::PER_DAY)
        };
        let mut turns = [false, true].map(|kind| {
            (0..days)
                .filter(move |day| prices.is_workday(start(*day)) == kind)
                .cycle()
        });
        let source = |day: usize| {
            if day < days {
                Source {
                    first: day * DAY,
                    sunlight: None,
                }
            } else {
                let alike = turns[usize::from(prices.is_workday(start(day)))]
                    .next()
                    .unwrap_or(day % days);
                let [wanted, measured] =
                    [day, alike].map(|it| sky::daily_sunlight(start(it), prices));
                Source {
                    first: alike * DAY,
                    sunlight: Some(wanted / measured),
                }
            }
        };
        let sources: Rc<[Source]> = (skipped..skipped + length).map(source).collect();
        let repeated = |point: &Point| Point {
            sources: sources.clone(),
            ..point.clone()
        };
        Some(Park {
            period: start(skipped)..start(skipped + length),
            points: self.points.iter().map(repeated).collect(),
            excess: repeated(&self.excess),
            ..self.clone()
        })
    }
}
