//! The charts of a typical day and of the months, side by side.

use maud::{Html, html};
use tr::tr;
use wattle_pages::plot::{Plot, Series, Slot, Unit};
use wattle_reports::daily::Measure;
use wattle_words::document::Block;

use crate::accounts::Energy;
use crate::appraisal::{Appraisal, Supply};
use crate::results::{Party, Study};

/// The most labels that fit below half a page.
const MONTH_TICKS_MAX: usize = 4;

/// The energy of these parties together. They are drawn from nothing else.
pub(super) fn charts(study: &Study, parties: &[Party]) -> Block {
    let hours = (0..24).map(|hour: usize| {
        let title = format!("{hour:02}:00");
        let energy: Energy = parties.iter().map(|party| party.hours[hour]).sum();
        (slot(title, hour.is_multiple_of(6)), energy)
    });
    let every = study.utility.len().div_ceil(MONTH_TICKS_MAX);
    let months = study.utility.iter().enumerate().map(|(index, it)| {
        let energy: Energy = parties.iter().map(|party| party.months[index].energy).sum();
        (
            slot(it.month.to_string(), index.is_multiple_of(every)),
            energy,
        )
    });
    // An hour's watt-hours per day are its mean power in watts.
    Block::Html(html! { div.charts {
        (chart(tr!("Typical day (mean of all days)"), Unit::Power, study.days.max(1) as i64, hours.collect()))
        (chart(tr!("Months"), Unit::Energy, 1, months.collect()))
    } })
}

fn slot(title: String, has_tick: bool) -> Slot {
    Slot {
        tick: has_tick.then(|| title.clone()),
        title,
        ..Slot::default()
    }
}

/// Consumption by source above zero, and sales below, as on the tenants' web pages.
fn chart(title: String, unit: Unit, divisor: i64, parts: Vec<(Slot, Energy)>) -> Html {
    let (slots, energies): (Vec<Slot>, Vec<Energy>) = parts.into_iter().unzip();
    let height = |it: &Energy| it.used + it.sold_park + it.sold_grid;
    let visible = energies.iter().map(height).max().unwrap_or(0) / 500;
    // A series that is too small to see would still take a place in the legend and on the axis.
    let bars = |color, name, of: fn(&Energy) -> i64| {
        let is_visible = energies.iter().any(|it| of(it) > visible);
        let values = energies
            .iter()
            .map(|it| is_visible.then(|| of(it) / divisor));
        Series::bars(color, name, values)
    };
    let plot = Plot::new(title.clone(), unit, slots)
        .with(bars("sun", Measure::Own.label(), |it| it.on_site))
        .with(bars("park", Measure::Park.label(), |it| it.from_park))
        .with(bars("grid", Measure::Grid.label(), |it| it.from_grid))
        .with(bars("shared", tr!("Sold in the park"), |it| it.sold_park).below())
        .with(bars("sold", tr!("Sold to the grid"), |it| it.sold_grid).below());
    html! { div { h2 { (title) } (plot.draw()) } }
}

/// The park's supply with the investment, beside today's grid import.
pub(super) fn with_investment(appraisal: &Appraisal) -> Block {
    let hours = (0..24).map(|hour: usize| slot(format!("{hour:02}:00"), hour.is_multiple_of(6)));
    let every = appraisal.months.len().div_ceil(MONTH_TICKS_MAX);
    let months = appraisal.utility.iter().enumerate();
    let months = months.map(|(index, it)| slot(it.month.to_string(), index.is_multiple_of(every)));
    let day = supply(
        tr!("Typical day (mean of all days)"),
        Unit::Power,
        hours.collect(),
        &appraisal.hours,
    );
    let year = supply(
        tr!("Months"),
        Unit::Energy,
        months.collect(),
        &appraisal.months,
    );
    Block::Html(html! { div.charts { (day) (year) } })
}

fn supply(title: String, unit: Unit, slots: Vec<Slot>, parts: &[Supply]) -> Html {
    let bars = |color, name, of: fn(&Supply) -> i64| {
        let is_visible = parts.iter().any(|it| of(it) > it.import_before / 500);
        Series::bars(
            color,
            name,
            parts.iter().map(|it| is_visible.then(|| of(it))),
        )
    };
    let plot = Plot::new(title.clone(), unit, slots)
        .with(bars("grid", Measure::Grid.label(), |it| it.import))
        .with(bars("sun", tr!("New solar"), |it| it.solar))
        .with(bars("park", tr!("Battery discharge"), |it| it.discharge))
        .with(bars("shared", tr!("Battery charge"), |it| it.charge).below())
        .with(bars("sold", tr!("Sold to the grid"), |it| it.export).below())
        .with(Series::dashed(
            "before",
            tr!("Grid import today"),
            parts.iter().map(|it| Some(it.import_before)),
        ));
    html! { div { h2 { (title) } (plot.draw()) } }
}
