//! A report as plain text.

use std::fmt::Write;

use wattle_market::units::{Money, Price, WattHours};
use wattle_words::shown;
use wattle_words::table::Table;

use super::{CARBON_FACTOR_NAME, CARBON_GRAMS_PER_KWH, PointFigures, Report, TradeFigures};
use crate::harness::profile::{ParkProfile, park_time};
use crate::table::{decimal, kilowatt_hours, per_cent, ruled_table};

impl Report {
    /// Renders energy and money by tenant, then the park's totals. Names come from the profile.
    #[must_use]
    pub fn render(&self, profile: &ParkProfile) -> String {
        let energy = self.energy_table(profile);
        let money = self.money_table(profile);
        let totals = self.totals();
        format!("Energy, kWh\n{energy}\nMoney, CNY\n{money}\n{totals}")
    }

    /// What each tenant generated, used and traded, in kWh.
    #[must_use]
    pub(crate) fn energy_table(&self, profile: &ParkProfile) -> Table {
        let columns: &[Column<PointFigures>] = &[
            ("Generated", |point| point.generated.0),
            ("Used", |point| point.used.0),
            ("Self-used", |point| point.self_used.0),
            ("Stored", |point| point.stored.0),
            ("Sold fwd", |point| point.sold_forward.0),
            ("Bought fwd", |point| point.bought_forward.0),
            ("Sold pool", |point| point.sold_pool.0),
            ("Bought pool", |point| point.bought_pool.0),
            ("Grid in", |point| point.grid_import.0),
            ("Grid out", |point| point.grid_export.0),
        ];
        let rows = self
            .labeled_points(profile)
            .map(|([name, _], row)| ([name], row));
        kwh_table(columns, rows)
    }

    /// What each tenant paid and saved, in yuan.
    #[must_use]
    pub(crate) fn money_table(&self, profile: &ParkProfile) -> Table {
        let columns: &[Column<PointFigures>] = &[
            ("Paid", |point| point.paid.0),
            ("Grid alone", |point| point.grid_alone.0),
            ("Saved", |point| point.saved().0),
        ];
        savings_table(
            ["Tenant", "Building"],
            columns,
            self.labeled_points(profile),
        )
    }

    /// The park's totals, a line each.
    #[must_use]
    pub(crate) fn totals(&self) -> String {
        let used = self.total(|point| point.used);
        let generated = self.total(|point| point.generated);
        let mut text = String::new();
        let mut line = |name: &str, value: String| {
            writeln!(text, "{name:<22}{value}").expect("writing to a string cannot fail");
        };
        if let Some(first) = self.first_interval {
            let end = park_time(first.plus(self.intervals));
            let span = format!(
                "{} intervals, {} to {end} park time",
                self.intervals,
                park_time(first)
            );
            line("Settled", span);
        }
        line("Generated", kwh(generated));
        line("Used", kwh(used));
        let part = |part: WattHours, whole: WattHours| (kwh(part), per_cent(part.0, whole.0));
        let (energy, share) = part(self.total(|point| point.received), used);
        let delivered = format!("{energy} within the park ({share} of consumption)");
        line("Traded and delivered", delivered);
        line("Sold at gate closure", trades(&self.forward));
        line("Sold in surplus pool", trades(&self.pool));
        let (energy, share) = part(self.total(|point| point.grid_export), generated);
        let exported = format!("{energy} ({share} of generation)");
        line("Exported to the grid", exported);
        let imported = self.total(|point| point.grid_import);
        line("Grid import", kwh(imported));
        let paid = self.total_money(|point| point.paid);
        let alone = self.total_money(|point| point.grid_alone);
        line("Tenants paid", savings(paid, alone));
        let accounts = format!(
            "{} to the grid, {} wheeling, {} balancing",
            shown::amount(self.grid_account),
            shown::yuan(self.network_account.0.into()),
            shown::yuan(self.balancing_account.0.into())
        );
        line("Of which", accounts);
        let (energy, share) = part(self.green_used(), used);
        let green = format!("{energy} of park generation consumed directly ({share} of use)");
        line("Green use", green);
        line("Carbon avoided", self.carbon_text());
        if self.substituted > 0 {
            let substituted = format!("{} point-intervals", self.substituted);
            line("Substituted", substituted);
        }
        text
    }

    fn carbon_text(&self) -> String {
        format!(
            "{} kg CO2 at {} kg/kWh ({})",
            decimal(self.carbon_avoided_grams(), 1_000, 1),
            decimal(CARBON_GRAMS_PER_KWH, 1_000, 2),
            CARBON_FACTOR_NAME
        )
    }

    /// Each point's figures with the names of its participant and building; bare numbers where the
    /// profile has none.
    fn labeled_points<'a>(
        &'a self,
        profile: &ParkProfile,
    ) -> impl Iterator<Item = ([String; 2], &'a PointFigures)> {
        let names = |point| {
            let known = profile.points.iter().find(|known| known.point == point);
            let building = known.and_then(|known| {
                profile
                    .buildings
                    .iter()
                    .find(|building| building.id == known.building)
            });
            [
                known.map_or_else(|| point.to_string(), |known| known.participant.clone()),
                building.map_or_else(String::new, |building| building.name.clone()),
            ]
        };
        let points = self.points.iter();
        points.map(move |(point, figures)| (names(*point), figures))
    }
}

/// Volume, intervals and prices of one kind of trade.
fn trades(figures: &TradeFigures) -> String {
    let prices = [figures.price_min, figures.price_max, figures.price_mean()];
    format_volume(figures.volume, figures.intervals, prices)
}

/// A column's heading and how to get its value from a row.
pub(crate) type Column<R> = (&'static str, fn(&R) -> i64);

/// A table of the tenants' energy in kWh that ends with the park's totals.
pub(crate) fn kwh_table<'a, R: 'a>(
    columns: &[Column<R>],
    rows: impl Iterator<Item = ([String; 1], &'a R)>,
) -> Table {
    let show = |wh: i64| kilowatt_hours(WattHours(wh));
    with_totals(["Tenant"], "Park", columns, rows, show).0
}

/// A table of money whose last column is the saving. Behind one connection, trading leaves the
/// utility bill as it is, so the landlord loses what the tenants save.
pub(crate) fn savings_table<'a, R: 'a, const N: usize>(
    labels: [&str; N],
    columns: &[Column<R>],
    rows: impl Iterator<Item = ([String; N], &'a R)>,
) -> Table {
    let show = |nano: i64| shown::yuan(nano.into());
    let (mut table, totals) = with_totals(labels, "All tenants", columns, rows, show);
    let saved = totals.last().copied().unwrap_or(0);
    for (name, amount) in [("Landlord", -saved), ("Utility bill", 0)] {
        let mut cells = vec![name.to_owned()];
        cells.resize(N + columns.len() - 1, String::new());
        cells.push(show(amount));
        table.row(cells);
    }
    table
}

fn with_totals<'a, R: 'a, const N: usize>(
    labels: [&str; N],
    total: &str,
    columns: &[Column<R>],
    rows: impl Iterator<Item = ([String; N], &'a R)>,
    show: fn(i64) -> String,
) -> (Table, Vec<i64>) {
    let mut headings = labels.map(str::to_owned).to_vec();
    headings.extend(columns.iter().map(|(name, _)| format!(">{name}")));
    let mut table = ruled_table(&headings);
    let mut totals = vec![0; columns.len()];
    for (names, row) in rows {
        let mut cells = names.to_vec();
        for ((_, value), total) in columns.iter().zip(&mut totals) {
            *total += value(row);
            cells.push(show(value(row)));
        }
        table.row(cells);
    }
    let mut cells = vec![total.to_owned()];
    cells.resize(N, String::new());
    cells.extend(totals.iter().copied().map(show));
    table.rule();
    table.row(cells);
    (table, totals)
}

pub(crate) fn kwh(energy: WattHours) -> String {
    format!("{} kWh", kilowatt_hours(energy))
}

/// What tenants paid, compared with the grid-only baseline.
pub(crate) fn savings(paid: Money, alone: Money) -> String {
    let saved = Money(alone.0 - paid.0);
    let share = per_cent(saved.0, alone.0);
    let [paid, alone, saved] = [paid, alone, saved].map(|money| shown::yuan(money.0.into()));
    format!("{paid} CNY; {alone} with the grid alone; {saved} saved ({share})")
}

/// A traded volume with its minimum, maximum and mean price.
pub(crate) fn format_volume(
    volume: WattHours,
    intervals: u64,
    prices: [Option<Price>; 3],
) -> String {
    let [Some(min), Some(max), Some(mean)] = prices.map(|price| price.map(shown::average)) else {
        return "nothing".to_owned();
    };
    let volume = kwh(volume);
    format!("{volume} in {intervals} intervals, clearing price {min} to {max} CNY/kWh, mean {mean}")
}
