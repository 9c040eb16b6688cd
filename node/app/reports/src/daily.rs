//! Daily totals, and the single definition of each figure that tenant reports show.

use std::io::{self, Write};

use serde::ser::Error as _;
use serde::{Serialize, Serializer};
use tr::tr;
use wattle_client::api::{Day, Days};
use wattle_formats::books::{View, Withheld};
use wattle_words::document::{Block, Document, Report};
use wattle_words::message;
use wattle_words::table::Table;
use wattle_words::{csv, moment, shown, view};

use crate::footprint::{Footprint, withheld};
use crate::trading;

/// A figure of any number of settled intervals. `Own`, `Park` and `Grid` add up to `Used`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Measure {
    /// Consumption, excluding battery charging.
    Used,
    /// Consumption covered by on-site solar and batteries.
    Own,
    /// Consumption covered by other participants.
    Park,
    /// Consumption covered by the grid.
    Grid,
    /// Energy bought to charge batteries.
    Stored,
    /// Energy sold to the park or the grid.
    Sold,
    /// Energy charges, net of sales and excluding demand charges and fees. Negative is a credit.
    Charges,
    /// The same energy at grid prices, after any valley deduction.
    GridOnly,
    /// `GridOnly` minus `Charges`, plus the avoided loss uplift. See [`trading::label`].
    Savings,
}

impl Measure {
    /// The value in Wh or nano-yuan.
    pub fn value(self, day: &Day) -> i128 {
        match self {
            Measure::Used => day.used.0.into(),
            Measure::Own => day.own.0.into(),
            Measure::Park => day.park.0.into(),
            Measure::Grid => day.grid.0.into(),
            Measure::Stored => day.stored.0.into(),
            Measure::Sold => day.given.0.into(),
            Measure::Charges => -i128::from(day.credit.0),
            Measure::GridOnly => {
                let deduction = day.trading.map_or(0, |it| it.valley_deduction.0);
                i128::from(deduction) - i128::from(day.grid_alone.0)
            }
            Measure::Savings => {
                Measure::GridOnly.value(day) - Measure::Charges.value(day) + avoided_uplift(day)
            }
        }
    }

    /// The value, unless notes have made it unknown.
    pub fn known(self, day: &Day) -> Option<i128> {
        let is_metered = matches!(self, Measure::Used | Measure::Own);
        (!is_metered || day.withheld < Some(Withheld::Consumption)).then(|| self.value(day))
    }

    /// The label.
    pub fn label(self) -> String {
        match self {
            Measure::Used => tr!("Used"),
            Measure::Own => tr!("On-site"),
            Measure::Park => tr!("From park"),
            Measure::Grid => tr!("From grid"),
            Measure::Stored => tr!("To battery"),
            Measure::Sold => tr!("Sold"),
            Measure::Charges => message!("label.energy-cost"),
            Measure::GridOnly => message!("label.grid-only-cost"),
            Measure::Savings => tr!("Gain over grid prices"),
        }
    }

    /// The value in kWh or CNY, without its unit.
    pub fn cell(self, day: &Day) -> String {
        match self {
            Measure::Charges | Measure::GridOnly | Measure::Savings => shown::yuan(self.value(day)),
            _ => self
                .known(day)
                .map_or(view::WITHHELD.into(), shown::short_kwh),
        }
    }

    /// The columns of a table whose rows add up to `total`.
    pub fn columns(total: &Day) -> Vec<Measure> {
        use Measure::{Charges, Grid, Own, Park, Sold, Stored, Used};
        let mut all = vec![Used, Own, Park, Grid, Stored, Sold, Charges];
        all.retain(|measure| ![Own, Stored, Sold].contains(measure) || measure.value(total) != 0);
        all
    }
}

fn avoided_uplift(day: &Day) -> i128 {
    day.trading.map_or(0, |it| it.avoided_uplift.0.into())
}

/// The energy cost, its grid-only baseline and the gain, as labeled amounts. [`trading::remark`]
/// belongs beside them.
pub fn costs(total: &Day) -> Vec<(String, String)> {
    let mut rows =
        Vec::from([Measure::Charges, Measure::GridOnly].map(|it| (it.label(), it.value(total))));
    let uplift = avoided_uplift(total);
    rows.extend((uplift != 0).then(|| (tr!("Loss uplift avoided"), uplift)));
    rows.push((trading::label(total), Measure::Savings.value(total)));
    rows.into_iter()
        .map(|(label, amount)| (label, shown::money(amount)))
        .collect()
}

/// The names of the [`spreadsheet_cells`].
pub(crate) const SPREADSHEET_COLUMNS: [&str; 8] = [
    "used_kwh",
    "on_site_kwh",
    "from_park_kwh",
    "from_grid_kwh",
    "to_battery_kwh",
    "sold_kwh",
    "energy_cost_cny",
    "grid_only_cost_cny",
];

/// The figures on the screen as exact decimals in kWh and CNY.
pub(crate) fn spreadsheet_cells(day: &Day) -> impl Iterator<Item = String> + use<> {
    use Measure::{Charges, Grid, GridOnly, Own, Park, Sold, Stored, Used};
    let kwh = |it: Measure| csv::optional(it.known(day).map(|energy| shown::fixed(energy, 3)));
    let costs = [Charges, GridOnly].map(|it| shown::fixed(it.value(day), 9));
    [Used, Own, Park, Grid, Stored, Sold]
        .map(kwh)
        .into_iter()
        .chain(costs)
}

/// States the view of a total, how much true-ups and notes changed it, and what is withheld.
pub fn view_remark(view: View, total: &Day) -> String {
    let explanation = view::explanation(view, withheld(total));
    match total.restated.0 {
        0 => explanation,
        change => tr!(
            "{0} They change the consumption by {1} kWh.",
            explanation,
            shown::kwh(change.into())
        ),
    }
}

/// Explains the units and signs of a table in a view.
pub fn legend_of(view: View) -> String {
    match view {
        View::Restated => tr!(
            "Energy is in kWh and cost in CNY. Energy cost excludes demand charges and fees; a \
             negative cost is a credit."
        ),
        _ => tr!(
            "Energy is in kWh and cost in CNY. Energy cost excludes demand charges, \
             fees, true-ups and notes; a negative cost is a credit."
        ),
    }
}

/// A table of labeled totals. A tilde marks the rows that include estimates.
pub(crate) fn table(rows: impl IntoIterator<Item = (String, Day)>, total: &Day) -> Table {
    let columns = Measure::columns(total);
    let heads = columns
        .iter()
        .map(|measure| format!(">{}", measure.label()));
    let mut table = Table::of([tr!("Period")].into_iter().chain(heads));
    let add = |table: &mut Table, label: String, day: &Day| {
        let mark = if day.estimated > 0 { "~" } else { "" };
        table.labeled(
            label + mark,
            columns.iter().map(|measure| measure.cell(day)),
        );
    };
    for (label, day) in rows {
        add(&mut table, label, &day);
    }
    table.rule();
    add(&mut table, tr!("Total"), total);
    table
}

/// Appends that table with its notes.
pub(crate) fn add_table(
    document: &mut Document,
    view: View,
    rows: Vec<(String, Day)>,
    total: &Day,
) {
    if rows.is_empty() {
        return document.text(tr!("Nothing is settled in this period."));
    }
    document.table(table(rows, total));
    document.notes([legend_of(view), view_remark(view, total)]);
    document.notes(trading::remark(total));
    document.notes((total.estimated > 0).then(|| tr!("~ includes estimated readings.")));
}

/// A participant's totals for each day of a period.
#[derive(Debug)]
pub struct Daily {
    /// The node's response.
    pub days: Days,
    /// The park's offset from UTC.
    pub utc_offset_minutes: i16,
}

/// The response has numbers throughout, but a report gives null for what is withheld.
impl Serialize for Daily {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut value = serde_json::to_value(&self.days).map_err(S::Error::custom)?;
        let footprint = Footprint::of(&self.days.days.iter().sum());
        value["utc_offset_minutes"] = self.utc_offset_minutes.into();
        value["footprint"] = serde_json::to_value(footprint).map_err(S::Error::custom)?;
        for (index, (date, day)) in self.rows().enumerate() {
            value["days"][index]["date"] = date.into();
            for key in ["used", "own"]
                .into_iter()
                .filter(|_| Measure::Used.known(&day).is_none())
            {
                value["days"][index][key] = serde_json::Value::Null;
            }
        }
        value.serialize(serializer)
    }
}

impl Daily {
    fn rows(&self) -> impl Iterator<Item = (String, Day)> {
        let date = |day: &Day| moment::day_and_time(day.first, self.utc_offset_minutes).0;
        self.days.days.iter().map(move |day| (date(day), *day))
    }
}

impl Report for Daily {
    fn document(&self) -> Document {
        let total: Day = self.days.days.iter().sum();
        let mut document = Document::new(tr!(
            "Daily totals for participant {}",
            self.days.participant
        ));
        let footprint = Footprint::of(&total);
        document.push(Block::Figures(
            [costs(&total), footprint.figures()].concat(),
        ));
        add_table(&mut document, self.days.view, self.rows().collect(), &total);
        document.notes(footprint.remark());
        document.notes(self.days.is_drafted.then(|| {
            tr!("Provisional: calculated from the readings so far, like your draft bill.")
        }));
        document
    }

    fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        let mut csv = csv::Writer::crlf(writer);
        let header = "day,used_wh,own_wh,park_wh,grid_wh,stored_wh,given_wh,\
                      credit_ncny,grid_alone_ncny,estimated,restated_wh";
        csv.row(
            header
                .split(',')
                .chain(view::COLUMNS)
                .chain(SPREADSHEET_COLUMNS),
        )?;
        for (date, day) in self.rows() {
            use Measure::{Grid, Own, Park, Sold, Stored, Used};
            let mut row = vec![date];
            row.extend(
                [Used, Own, Park, Grid, Stored, Sold].map(|it| csv::optional(it.known(&day))),
            );
            let rest = [
                day.credit.0,
                day.grid_alone.0,
                day.estimated.into(),
                day.restated.0,
            ];
            row.extend(rest.map(|value| value.to_string()));
            csv.row(
                row.into_iter()
                    .chain(view::codes(self.days.view, day.withheld))
                    .chain(spreadsheet_cells(&day)),
            )?;
        }
        csv.finish().map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn green_share_is_clamped_to_0_to_100_percent_and_undefined_without_consumption() {
        for (green, used, share) in [
            (1, 3, "33.33 %"),
            (5, 3, "100.00 %"),
            (-5, 3, "0.00 %"),
            (5, 0, "–"),
        ] {
            let mut day = Day::default();
            (day.green.0, day.used.0) = (green, used);
            assert_eq!(Footprint::of(&day).green_share().1, share);
        }
    }
}
