//! A billing sheet's cells, with a menu for each column and each row.

use std::collections::{BTreeMap, BTreeSet};

use maud::{Html, html};
use tr::tr;
use wattle_files::sheet::{BillingSheet, SheetColumn, SheetRole};
use wattle_office::billing_sheet::{ConvertedRow, RowStatus};
use wattle_office::upload::options::chosen;
use wattle_office::upload::readings::Row;
use wattle_office::{Fields, Park};
use wattle_words::date::Date;
use wattle_words::shown;
use wattle_words::text::one_line;

use super::Planned;
use crate::office::upload::readings::remarks as reading_remarks;
use crate::office::{TASK, sentence};
use crate::ui::{self, Tone};

pub(super) fn render(
    sheet: &BillingSheet,
    planned: Option<Planned<'_>>,
    fields: &Fields,
    park: Park<'_>,
) -> Html {
    let readings = planned.into_iter().flat_map(|it| &it.step.readings);
    let readings = BTreeMap::from_iter(readings.map(|(line, row)| (*line, row)));
    let cells = |all: &[String]| {
        html! { @for (cell, column) in all.iter().zip(&sheet.columns) {
            td.soft[column.role == Some(SheetRole::Ignore)] { (one_line(cell)) }
        } }
    };

    html! {
        p.soft { (tr!(
            "Check the menus of all {} columns. Scroll sideways if some are out of sight.",
            sheet.columns.len()
        )) }
        div.wide tabindex="0" { table.grid data-grid {
            thead {
                tr {
                    @if planned.is_some() { td colspan="2" {} }
                    @for (index, it) in sheet.columns.iter().enumerate() {
                        td { (role_menu(index, it)) }
                    }
                }
                tr {
                    @if planned.is_some() { th { (tr!("This row is")) } th.number { "kWh" } }
                    @for it in &sheet.columns { th { (one_line(&it.header)) } }
                }
            }
            tbody { @match planned {
                None => @for row in &sheet.rows { tr { (cells(&row.cells)) } },
                Some(it) => @for row in &it.conversion.rows {
                    @let reading = readings.get(&row.source.line).copied();
                    tr data-line=(row.source.line) data-status=(status(row, reading)) {
                        td { (kind_menu(row, park)) }
                        td.number { (row.energy.map(shown::short_kwh).unwrap_or_default()) }
                        (cells(&row.source.cells))
                    }
                    (remarks(row, reading, sheet.columns.len() + 2, fields))
                },
            } }
        } }
        // The answers about rows outlast a question about a column.
        @if planned.is_none() { @for (index, it) in chosen(fields).iter().enumerate() {
            @if it.starts_with("row:") { input type="hidden" name=(format!("kept:row{index:04}")) value=(it); }
        } }
    }
}

/// A role that was only proposed has no value, so it follows another row of headings. It is
/// remembered all the same, unless it leaves out a column that next month may fill.
fn role_menu(index: usize, column: &SheetColumn) -> Html {
    let option = |role: SheetRole| {
        let word = format!("column:#{}={}", index + 1, role.word());
        let is_proposed = column.proposed == Some(role);
        let lasting = (!is_proposed || role != SheetRole::Ignore).then_some(&word);
        html! { option value=(if is_proposed { "" } else { &word }) data-lasting=[lasting]
        selected[column.role == Some(role) && column.factor.is_none()] { (role.label()) } }
    };
    let offered = column
        .qualifier
        .iter()
        .flat_map(|qualifier| &qualifier.factors);
    let factors = BTreeSet::from_iter(offered.chain(&column.factor));
    let lacks_factor = column.qualifier.is_some() && column.factor.is_none();
    let is_open = column.role.is_none() || column.objection.is_some() || lacks_factor;
    let name = format!("as:column{index:03}");
    html! { select.open[is_open] name=(name) data-instant aria-label=(one_line(&column.header)) {
        @if column.proposed.is_none() { option value="" { (tr!("Choose…")) } }
        @if let Some(role) = column.role { @for factor in factors {
            @let word = format!("column:#{}={}*{factor}", index + 1, role.word());
            @let is_chosen = column.factor.as_ref() == Some(factor);
            option value=(word) data-lasting=(word) selected[is_chosen] {
                (role.label()) " × " (factor)
            }
        } }
        @for role in SheetRole::all() { (option(role)) }
    } }
}

fn status(row: &ConvertedRow<'_>, reading: Option<&Row>) -> &'static str {
    match row.status {
        _ if row.needs_decision() || reading.is_some_and(Row::needs_decision) => "open",
        RowStatus::Omitted => "skipped",
        RowStatus::New | RowStatus::Successor => "new",
        _ => "known",
    }
}

fn kilowatts(watts: u32) -> String {
    let text = wattle_words::shown::fixed(watts, 3);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// What a row is, and what its kind still needs.
fn kind_menu(row: &ConvertedRow<'_>, park: Park<'_>) -> Html {
    let key = &row.source.key;
    let is_open = row.choices.iter().all(|it| !it.is_chosen);
    let name = format!("as:row{:07}", row.source.line);
    let is_lasting = |option: &str| !option.is_empty() && wattle_office::layout::is_lasting(option);
    html! { div.row-menu {
        select.open[is_open] name=(name) data-instant aria-label=(one_line(row.source.name())) {
            @if is_open { option value="" { (tr!("Choose…")) } }
            @for it in &row.choices {
                option value=(it.option) selected[it.is_chosen]
                    data-lasting[is_lasting(&it.option)] {
                    (one_line(&it.label))
                }
            }
        }
        @if row.status == RowStatus::New { (ui::badge(Tone::Good, &tr!("New"))) }
        @if let Some(rating) = row.plant_rating() { label {
            (tr!("Rating, kW"))
            input.open[rating.is_none()] name={ "fill:row:" (key) "=POWER" } inputmode="decimal"
                data-instant value=[rating.map(kilowatts)];
        } }
        @if let Some(from) = row.move_in().filter(|_| !park.registry.meters.is_empty()) { label {
            (tr!("First day, if not the 1st"))
            input type="date" name={ "fill:row:" (key) "=YYYY-MM-DD" } data-instant
                value=[from.map(|it| Date::of(it.start(), park.offset()))];
        } }
    } }
}

/// A row of its own below one that has a problem or a remark.
fn remarks(row: &ConvertedRow<'_>, reading: Option<&Row>, columns: usize, fields: &Fields) -> Html {
    let all = html! {
        @if let Some(text) = &row.problem { p.text-warn { (sentence(text)) } }
        @for note in &row.notes { p.soft { (sentence(note)) } }
        @if let Some(form) = &row.replacement {
            a.button.secondary.small data-replacement href=(form.address(TASK)) {
                (tr!("Replace a meter"))
            }
        }
        @if let Some(it) = reading { (reading_remarks(it, fields)) }
    };
    html! { @if !crate::ui::is_blank(&all) {
        tr.remarks { td colspan=(columns) { div { (all) } } }
    } }
}
