//! The share of a point's consumption that certificates and own generation cover, hour by hour.

use tr::tr;
use wattle_formats::books::{AwaitedReadings, View, Withheld};
use wattle_ordered::Map;

use serde::Serialize;
use wattle_analysis::green_use::{GreenUse, Use};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_words::document::Document;
use wattle_words::language::translated;
use wattle_words::shown::{self, kilograms, percent, share};
use wattle_words::table::Table;
use wattle_words::{message, moment, view};

use super::factors::{FactorSet, Weight};
use super::usage::RestatedUse;
use super::{Basis, observed};

/// The explanation of the figures, included in every output.
pub const MEANING: &str = "\
Energy is matched only within the same 15-minute interval. The share is matched energy divided \
by consumption, and an hour is fully matched if all of its consumption is. Matching uses park \
certificates and on-site generation, not national GECs.";

/// The report.
#[derive(Debug, Serialize)]
pub struct Matched {
    #[serde(flatten)]
    basis: Basis,
    /// What the figures are.
    meaning: &'static str,
    point: PointId,
    hours: Vec<Hour>,
    /// The hours, with the true-ups and notes of the period.
    total: RestatedUse,
    view: View,
    #[serde(skip_serializing_if = "Option::is_none")]
    withheld: Option<Withheld>,
    #[serde(skip_serializing_if = "Option::is_none")]
    awaited: Option<AwaitedReadings>,
    /// The matched share of consumption in basis points, or `None` without consumption.
    share_bp: Option<i128>,
    /// The number of hours with consumption, and of those that are fully matched.
    hours_with_use: usize,
    hours_wholly_matched: usize,
    /// The hourly carbon-free share of consumption in basis points, including the grid's share.
    carbon_free_bp: Option<i128>,
    /// The grid's non-fossil share as supplied by the caller, in basis points.
    grid_clean_bp: u32,
    /// Published factors that were asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    factor_set: Option<FactorSet>,
    #[serde(skip_serializing_if = "Option::is_none")]
    weight: Option<Weight>,
}

/// One hour of the park's clock.
#[derive(Debug, Serialize)]
struct Hour {
    /// Its start in the park's clock.
    start: String,
    #[serde(flatten)]
    sums: Use,
    /// The matched share of consumption in basis points, or `None` without consumption.
    share_bp: Option<i128>,
}

/// An hour's carbon-free energy, in ten-thousandths of a watt-hour: the covered consumption,
/// ignoring any surplus, plus the grid's clean share of the rest.
fn carbon_free(sums: &Use, grid_clean_bp: u32) -> i128 {
    let covered = sums.own + sums.stored + sums.received + sums.claimed;
    let covered = covered.min(sums.used);
    covered * 10_000 + (sums.used - covered) * i128::from(grid_clean_bp)
}

impl Matched {
    /// Totals the uses of one point. `None` if nothing is settled.
    pub fn new(
        basis: Basis,
        (point, uses): (PointId, &GreenUse),
        grid_clean_bp: u32,
        set: Option<FactorSet>,
    ) -> Option<Matched> {
        let mut hours: Map<String, Use> = Map::new();
        let mut total = RestatedUse::default();
        for (_, interval, of) in uses.rows() {
            *hours.entry(hour(interval, basis.offset)).or_default() += of;
            total.sums += of;
        }
        uses.restatements()
            .for_each(|(change, added)| total.restate(change, added));
        total.cap_coverage();
        let is_unread = uses.is_unread();
        let is_known = total.withheld.is_none() && !is_unread;
        if hours.is_empty() {
            return None;
        }
        let with_use = hours.values().filter(|sums| sums.used > 0);
        let free: i128 = with_use
            .clone()
            .map(|sums| carbon_free(sums, grid_clean_bp))
            .sum();
        let free = (free + total.restated * i128::from(grid_clean_bp))
            .clamp(0, total.sums.used.max(0) * 10_000);
        Some(Matched {
            basis,
            meaning: MEANING,
            point,
            total,
            view: View::Restated,
            withheld: total.withheld,
            awaited: uses.missing_readings.clone(),
            share_bp: share(total.sums.matched, total.sums.used).filter(|_| is_known),
            hours_with_use: with_use.clone().count(),
            hours_wholly_matched: with_use.filter(|sums| sums.matched == sums.used).count(),
            carbon_free_bp: (is_known && total.sums.used > 0).then(|| free / total.sums.used),
            grid_clean_bp,
            weight: set.as_ref().map(|set| set.weigh(&total.sums)),
            factor_set: set,
            hours: hours
                .into_iter()
                .map(|(start, sums)| Hour {
                    start,
                    sums,
                    share_bp: share(sums.matched, sums.used).filter(|_| !is_unread),
                })
                .collect(),
        })
    }

    /// Lays out the report by hour or by day.
    pub fn document(&self, hourly: bool) -> Document {
        let title = tr!("Hourly matching for point {}", self.point.0);
        self.basis
            .document(title, |document| add_content(document, self, hourly))
    }
}

/// The start of the hour in the park's clock.
fn hour(interval: DeliveryInterval, offset: i16) -> String {
    let (day, time) = moment::day_and_time(interval, offset);
    let hour = time.split_once(':').map_or("", |(hour, _)| hour);
    format!("{day}T{hour}:00")
}

fn add_content(document: &mut Document, matched: &Matched, hourly: bool) {
    if let Some(awaited) = &matched.awaited {
        document.text(observed::awaited_text(awaited, matched.basis.offset));
        if matched.hours.iter().all(|it| it.share_bp.is_none()) {
            return;
        }
    }
    let mut rows: Map<&str, Use> = Map::new();
    for hour in &matched.hours {
        let day = hour.start.split_once('T').map_or("", |(day, _)| day);
        let name = if hourly { hour.start.as_str() } else { day };
        *rows.entry(name).or_default() += hour.sums;
    }
    // Estimated intervals are never matched, so a share of them says nothing.
    let is_measured = matched.total.sums.matched > 0 || matched.total.sums.substituted == 0;
    let percent = |share| {
        if is_measured {
            percent(share)
        } else {
            tr!("not measured")
        }
    };

    let first = if hourly { tr!("hour") } else { tr!("day") };
    let mut table = Table::new(&[
        &first,
        &tr!(">used"),
        &tr!(">own solar"),
        &tr!(">stored"),
        &tr!(">received"),
        &tr!(">claimed"),
        &tr!(">matched"),
        &tr!(">share"),
    ]);
    let energies = |sums: &Use| {
        [
            sums.used,
            sums.own,
            sums.stored,
            sums.received,
            sums.claimed,
            sums.matched,
        ]
    };
    for (name, sums) in rows {
        let cells = energies(&sums).map(shown::short_kwh).into_iter();
        table.labeled(
            name.to_owned(),
            cells.chain([percent(share(sums.matched, sums.used))]),
        );
    }
    let total = &matched.total;
    if total.restated != 0 {
        let blank = std::iter::repeat_n(String::new(), 6);
        table.labeled(
            message!("view.restatements"),
            [shown::short_kwh(total.restated)].into_iter().chain(blank),
        );
    }
    let cells = energies(&total.sums).map(|energy| {
        total
            .unless_withheld(energy)
            .map_or(view::WITHHELD.into(), shown::short_kwh)
    });
    table.labeled(
        tr!("total"),
        cells.into_iter().chain([percent(matched.share_bp)]),
    );
    document.heading(tr!("Electricity, kWh"));
    document.table(table);
    let text = tr!(
        "Matched share including certificate claims: {0}. Fully matched hours: {1} of {2}. Estimated intervals are never matched.",
        percent(matched.share_bp),
        matched.hours_wholly_matched,
        matched.hours_with_use
    );
    document.text(text);
    add_score(document, matched);
    document.notes([
        view::explanation(matched.view, matched.withheld),
        translated(MEANING),
    ]);
}

/// Appends the 24/7 score and the emissions.
fn add_score(document: &mut Document, matched: &Matched) {
    let score = percent(matched.carbon_free_bp);
    let text = match matched.grid_clean_bp {
        0 => tr!(
            "Hourly 24/7 carbon-free score: {}. To include the grid's carbon-free share, specify \
             --grid-clean",
            score
        ),
        clean => tr!(
            "Hourly 24/7 carbon-free score: {0}, counting {1} of grid energy as carbon-free",
            score,
            percent(i128::from(clean))
        ),
    };
    document.text(text);
    if let Some((set, weight)) = matched.factor_set.as_ref().zip(matched.weight) {
        let text = tr!(
            "CO2: location-based {0} kg, market-based {1} kg",
            kilograms(weight.location_ug),
            kilograms(weight.market_ug)
        );
        document.text(text);
        document.text(set.text());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hourly_matching_does_not_carry_surplus_to_other_hours() {
        let hour = |used, own| Use {
            used,
            own,
            ..Use::default()
        };
        // Noon generates twice its consumption and night nothing, so half is carbon-free.
        let score = |clean| {
            let free = carbon_free(&hour(100, 200), clean) + carbon_free(&hour(100, 0), clean);
            free / 200
        };
        assert_eq!(score(0), 5_000);
        // If 30% of grid energy is clean, 30% of the night's consumption also counts.
        assert_eq!(score(3_000), 6_500);
    }
}
