//! Detects a solar plant that falls behind its neighbors.
//!
//! Nothing that leaves this module depends on a neighbor's size or shows a neighbor's day. A loss
//! is a median over at least three plants and three days, rounded to 5%, and all energies are
//! derived from that figure and the site's own readings.

use crate::alerts::{CONFIRMATION_DAYS, WasteAlert, WasteKind};
use crate::chart::{Chart, Quantity};
use crate::day::Daily;
use crate::findings::{Finding, FindingKind};
use crate::statistics::{mean, quantile};
use wattle_words::date::Date;

/// The fewest plants of other owners that a comparison needs.
pub const NEIGHBORS_MIN: usize = 3;
/// Relative output below this counts as a loss.
const THRESHOLD: f64 = 0.9;
/// The number of earlier normal days that define the usual ratio to a neighbor.
const REFERENCE_DAYS: usize = 28;

/// A period of low output.
#[derive(Debug, Clone, PartialEq)]
pub struct Loss {
    /// The period and the lost energy.
    pub alert: WasteAlert,
    /// The lost share of output, in steps of 0.05.
    pub share: f64,
}

/// Compares daily generation. `None` if no day could be compared.
pub fn losses(own: &Daily, neighbors: &[Daily]) -> Option<Vec<Loss>> {
    let mut normal = Vec::new();
    let mut low = Vec::new();
    let mut losses = Vec::new();
    let mut recovered = 0;
    let mut is_compared = false;
    for (date, kwh) in own {
        let reference = &normal[normal.len().saturating_sub(REFERENCE_DAYS)..];
        let ratios = neighbors
            .iter()
            .filter_map(|neighbor| relative(*date, *kwh, reference, neighbor));
        let ratios: Vec<f64> = ratios.collect();
        if ratios.len() < NEIGHBORS_MIN {
            if low.len() < CONFIRMATION_DAYS {
                normal.push((*date, *kwh));
            }
            continue;
        }
        is_compared = true;
        let ratio = quantile(ratios, 0.5);
        if ratio < THRESHOLD {
            low.push((*date, ratio));
            recovered = 0;
            continue;
        }
        recovered += 1;
        if low.len() < CONFIRMATION_DAYS {
            // Dropping isolated low days would bias the reference upward.
            normal.extend(low.drain(..).map(|(date, _)| (date, own[&date])));
        } else if recovered >= CONFIRMATION_DAYS {
            losses.push(loss(own, &std::mem::take(&mut low), false));
        }
        normal.push((*date, *kwh));
    }
    if low.len() >= CONFIRMATION_DAYS {
        losses.push(loss(own, &low, true));
    }
    is_compared.then_some(losses)
}

/// A day's ratio to a neighbor, over the usual ratio. Very dull days are too noisy to compare.
fn relative(date: Date, kwh: f64, reference: &[(Date, f64)], neighbor: &Daily) -> Option<f64> {
    let pairs = reference
        .iter()
        .filter_map(|(date, own)| Some((*own, *neighbor.get(date)?)));
    let pairs: Vec<(f64, f64)> = pairs
        .filter(|(own, other)| *own > 0.0 && *other > 0.0)
        .collect();
    let other = *neighbor.get(&date)?;
    let is_usable =
        2 * pairs.len() >= REFERENCE_DAYS && other > 0.25 * mean(pairs.iter().map(|pair| pair.1));
    is_usable.then(|| {
        kwh / other / quantile(pairs.iter().map(|(own, other)| own / other).collect(), 0.5)
    })
}

fn loss(own: &Daily, low: &[(Date, f64)], active: bool) -> Loss {
    let from = low[0].0;
    let to = low[low.len() - 1].0;
    let share =
        ((1.0 - quantile(low.iter().map(|day| day.1).collect(), 0.5)) * 20.0).round() / 20.0;
    let kwh_per_day = share * mean_generation(own, from, REFERENCE_DAYS);
    Loss {
        alert: WasteAlert {
            kind: WasteKind::SolarLoss,
            from,
            to,
            active,
            kwh_per_day,
        },
        share,
    }
}

/// The mean generation of the days before a date.
fn mean_generation(own: &Daily, before: Date, days: usize) -> f64 {
    mean(own.range(..before).rev().take(days).map(|(_, kwh)| *kwh))
}

impl Loss {
    /// The annual loss if nothing is done, at a value in CNY/kWh.
    pub(crate) fn finding(&self, own: &Daily, price: f64) -> Finding {
        let from = self.alert.from;
        let kwh = self.share * mean_generation(own, from, 365) * 365.0;
        let points = own.range(from.plus(-28)..).map(|(date, kwh)| {
            let lost = if *date >= from {
                self.alert.kwh_per_day
            } else {
                0.0
            };
            (date.to_string(), *kwh, kwh + lost)
        });
        Finding {
            kind: FindingKind::SolarLoss {
                since: from,
                share: self.share,
            },
            kwh_per_year: kwh,
            cny_per_year: kwh * price,
            chart: Chart::new(Quantity::DailyGeneration, points.collect()),
        }
    }
}
