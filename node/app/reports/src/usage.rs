//! A participant's energy over a day, a month or a year.

mod period;
mod totals;

use std::collections::BTreeMap;
use std::io::{self, Write};

use wattle_client::api::{Day, Invoice, Registry};
use wattle_formats::bill::LineKind;
use wattle_formats::books::View;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Price;
use wattle_words::{csv, shown, view};

use crate::daily::Measure;
use crate::invoice::band;
use crate::savings::Saving;
pub use period::{Period, Span, month_name};
pub use totals::{Charge, Peak, Settled, Totals};

/// The totals of a period and its parts.
#[derive(Debug, Clone)]
pub struct Usage {
    /// The period.
    pub period: Period,
    /// Its intervals, days or months.
    pub parts: Vec<Part>,
    /// Their sum.
    pub total: Totals,
    /// The change in average consumption, or else generation, from the previous period, in basis
    /// points.
    pub change_bp: Option<i128>,
    /// Grid energy in Wh and its cost in nano-yuan, by time-of-use band.
    pub bands: BTreeMap<Option<u8>, (i128, i128)>,
    /// What batteries saved.
    pub battery: Option<Saving>,
}

/// One interval, day or month of a period.
#[derive(Debug, Clone)]
pub struct Part {
    /// When it is.
    pub period: Period,
    /// `None` if nothing is settled.
    pub totals: Option<Totals>,
    /// The consumption, or else generation, in the same part of the previous period.
    pub previous: Option<i64>,
    /// The time-of-use band of an interval.
    pub band: Option<u8>,
}

impl Usage {
    /// Sums `totals`, which are per interval for a day and otherwise per day. They are in order of
    /// time, and may include the previous period.
    pub fn new(period: Period, totals: &[Totals]) -> Usage {
        let own = select(totals, period);
        let days: Vec<Day> = own.iter().map(|it| it.day).collect();
        let total: Totals = own.iter().sum();
        let mut usage = Usage {
            period,
            parts: Vec::new(),
            change_bp: None,
            bands: BTreeMap::new(),
            battery: match period.span {
                Span::Day => Saving::of_batteries(&[total.day]),
                _ => Saving::of_batteries(&days),
            },
            total,
        };
        let sum =
            |part| Some(select(totals, part).iter().sum::<Totals>()).filter(|it| it.intervals > 0);
        let mut earlier = period.previous().parts();
        let parts = period.parts().map(|part| Part {
            period: part,
            totals: sum(part),
            previous: earlier
                .next()
                .and_then(sum)
                .map(|it| usage.comparison_energy(&it)),
            band: None,
        });
        usage.parts = parts.collect();
        usage.change_bp = usage.change(totals);
        usage
    }

    /// Whether comparisons use generation, because nothing was consumed.
    pub fn is_generator(&self) -> bool {
        self.total.day.used.0 == 0 && self.total.generated > 0
    }

    fn comparison_energy(&self, totals: &Totals) -> i64 {
        if self.is_generator() {
            totals.generated
        } else {
            totals.day.used.0
        }
    }

    /// Compares the same times of two days, the same months of two years, or two months. It uses
    /// averages of complete days, so that neither a move-in nor a running day counts as a change.
    fn change(&self, totals: &[Totals]) -> Option<i128> {
        let period = self.period;
        let previous = self.period.previous();
        let pairs = match period.span {
            Span::Month => vec![(period, previous)],
            _ => period.parts().zip(previous.parts()).collect(),
        };
        let sum = |part: Period| {
            let complete = select(totals, part).iter().filter(|it| {
                period.span == Span::Day || u64::from(it.intervals) == DeliveryInterval::PER_DAY
            });
            complete.fold((0, 0), |(sum, count), it| {
                (sum + i128::from(self.comparison_energy(it)), count + 1)
            })
        };
        let mut actual = 0;
        let mut expected = 0;
        for (now, before) in pairs.into_iter().map(|pair| (sum(pair.0), sum(pair.1))) {
            if before.1 > 0 {
                actual += now.0;
                expected += before.0 * now.1 / before.1;
            }
        }
        shown::share(actual - expected, expected)
    }

    /// Assigns time-of-use bands as the participant's bills do.
    #[must_use]
    pub fn with_bands(mut self, registry: &Registry, participant: ParticipantId) -> Usage {
        let mut known = BTreeMap::new();
        for part in &mut self.parts {
            let Some(totals) = &part.totals else { continue };
            let month = part.period.within(Span::Month);
            let at = part.period.first;
            let is_spot = registry
                .spot
                .as_ref()
                .is_some_and(|spot| spot.at(at).is_some());
            let mut band = |price: Price| {
                let find = || {
                    band(
                        price,
                        registry,
                        participant,
                        (month.month(), month.first, month.last),
                    )
                };
                (!is_spot).then(|| *known.entry((month.first, price)).or_insert_with(find))?
            };
            part.band = totals
                .retail
                .filter(|_| self.period.span == Span::Day)
                .and_then(&mut band);
            for charge in &totals.charges {
                if let (LineKind::GridEnergy, Some(price)) = (charge.kind, charge.price) {
                    let sum = self.bands.entry(band(price)).or_default();
                    *sum = (sum.0 + charge.energy, sum.1 + charge.amount);
                }
            }
        }
        self
    }

    /// Uses the billed demand of each month, which the office may have read from the meter.
    #[must_use]
    pub fn with_billed_demand(mut self, invoices: &[Invoice]) -> Usage {
        let apply = |period: Period, totals: &mut Totals| {
            let Some(invoice) = invoices.iter().find(|it| it.month == period.month()) else {
                return;
            };
            for peak in &mut totals.peaks {
                let Some(billed) = invoice.points.iter().find(|it| it.point == peak.point) else {
                    continue;
                };
                let mut shares = invoice.billing.iter().flat_map(|it| &it.occupancy);
                if shares.any(|it| it.point == peak.point && it.entered_w.is_some()) {
                    (peak.need, peak.at, peak.is_estimate) = (billed.need, None, false);
                } else if billed.need.0 > 0 {
                    (peak.need, peak.at) = (billed.need, Some(billed.at));
                }
            }
        };
        match self.period.span {
            Span::Month => apply(self.period, &mut self.total),
            Span::Year => {
                self.total.peaks.clear();
                for part in &mut self.parts {
                    if let Some(totals) = &mut part.totals {
                        apply(part.period, totals);
                        totals
                            .peaks
                            .iter()
                            .for_each(|peak| self.total.add_peak(*peak));
                    }
                }
            }
            Span::Day | Span::Interval => {}
        }
        self
    }

    /// The parts in which something is settled.
    pub fn settled(&self) -> impl DoubleEndedIterator<Item = (Period, &Totals)> {
        self.parts
            .iter()
            .filter_map(|part| Some((part.period, part.totals.as_ref()?)))
    }

    /// Writes the exact values of each part.
    pub fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        let mut csv = csv::Writer::crlf(writer);
        let header = "period,used_kwh,on_site_kwh,from_park_kwh,from_grid_kwh,to_battery_kwh,\
                      generated_kwh,sold_park_kwh,sold_grid_kwh,peak_demand_kw,\
                      energy_cost_cny,grid_only_cost_cny,estimated_intervals,restated_kwh";
        csv.row(header.split(',').chain(view::COLUMNS))?;
        for (period, it) in self.settled() {
            let day = &it.day;
            let mut row = vec![period.to_string()];
            let kwh =
                |energy: Option<i128>| energy.map(|it| shown::fixed(it, 3)).unwrap_or_default();
            let used = [
                Measure::Used,
                Measure::Own,
                Measure::Park,
                Measure::Grid,
                Measure::Stored,
            ];
            row.extend(used.map(|measure| kwh(measure.known(day))));
            row.push(kwh(it.known_generation()));
            row.extend([it.sold_park, it.sold_grid].map(|it| shown::fixed(it, 3)));
            row.push(shown::fixed(it.peak().map_or(0, Peak::watts), 3));
            row.extend(
                [Measure::Charges, Measure::GridOnly].map(|it| shown::fixed(it.value(day), 9)),
            );
            row.push(it.estimated.to_string());
            row.push(shown::fixed(day.restated.0, 3));
            row.extend(view::codes(View::Restated, day.withheld));
            csv.row(row)?;
        }
        csv.finish().map(drop)
    }
}

fn select(totals: &[Totals], period: Period) -> &[Totals] {
    let start = totals.partition_point(|it| it.day.first < period.first);
    &totals[start..totals.partition_point(|it| it.day.first <= period.last)]
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The change for a period, from the start, length and consumption of each total.
    fn change(period: &str, rows: &[(&str, u64, u32, i64)]) -> Option<i128> {
        let totals = rows.iter().map(|&(date, quarter, intervals, used)| {
            let mut totals = Totals {
                intervals,
                ..Totals::default()
            };
            totals.day.first = Period::parse(date, 480).unwrap().first.plus(quarter);
            totals.day.used.0 = used;
            totals
        });
        Usage::new(
            Period::parse(period, 480).unwrap(),
            &totals.collect::<Vec<_>>(),
        )
        .change_bp
    }

    #[test]
    fn change_in_consumption_compares_only_matching_parts_of_incomplete_periods() {
        let days = [
            ("2027-01-29", 90, 6, 1),
            ("2027-01-30", 0, 96, 80),
            ("2027-01-31", 0, 96, 120),
            ("2027-02-01", 0, 96, 110),
            ("2027-02-02", 0, 8, 3),
            ("2028-01-01", 0, 96, 75),
            ("2028-07-01", 0, 96, 900),
        ];
        assert_eq!(change("2027-01", &days), None);
        assert_eq!(change("2027-02", &days), Some(1_000));
        assert_eq!(change("2028", &days), Some(-2_500));
        let night = [
            ("2027-01-01", 0, 1, 10),
            ("2027-01-01", 48, 1, 500),
            ("2027-01-02", 0, 1, 12),
        ];
        assert_eq!(change("2027-01-02", &night), Some(2_000));
    }
}
