//! The landlord's billing sheet: its page, and its preview as a grid of its own cells.

mod table;

use maud::{Html, html};
use tr::tr;
use wattle_files::sheet::{BillingSheet, SheetRole};
use wattle_office::billing_sheet::{Conversion, RowStatus, SheetAmounts, SheetStep};
use wattle_office::plan::tenants::ReadMode;
use wattle_office::review::Reviewed;
use wattle_office::upload::Parsed;
use wattle_office::upload::options::chosen;
use wattle_office::{Fields, Park, directory};
use wattle_words::text::one_line;

use super::{Signable, answers, figures, grid, picker};
use crate::doubts;
use crate::frame::Content;
use crate::office::{TASK, collapsible_list, facts, message, meters, name, sentence};
use crate::ui::Tone;

/// The page's address.
pub const HERE: &str = "/office/sheet";

/// The options that can be added without a question. The menus cover the others.
const OPTIONS: [&str; 6] = [
    "day-first",
    "month-first",
    "decimal-point",
    "decimal-comma",
    "sheet=NAME",
    "encoding=NAME",
];

/// A converted sheet, with its next signature.
#[derive(Debug, Clone, Copy)]
pub struct Planned<'a> {
    /// Its rows.
    pub conversion: &'a Conversion<'a>,
    /// What is signed next.
    pub step: &'a SheetStep,
    /// The review of that.
    pub reviewed: &'a Reviewed,
    /// Whether the month's utility bill can be entered, and is not yet.
    pub needs_utility_bill: bool,
}

pub(in crate::office) fn upload_label() -> String {
    tr!("Upload the billing sheet")
}

/// The page.
pub fn page(fields: &Fields) -> Content {
    let subtitle = tr!(
        "Use the spreadsheet that you already keep, with one row for each meter: its tenant, its \
         previous and current readings, and any ratio, price and amount. New tenants are registered \
         from it, and its amounts are compared with the bills."
    );
    let body = html! {
        p.soft { (subtitle) }
        (picker("/office/sheet/preview", &upload_label()))
    };
    meters::frame(meters::View::Sheet, fields, &body)
}

/// The preview. A sheet that is not `planned` has a question about its columns or its date.
pub fn preview(
    mut file: Parsed,
    sheet: Option<&BillingSheet>,
    planned: Option<Planned<'_>>,
    fields: &Fields,
    park: Park<'_>,
) -> Html {
    let is_in_menu = |question: &str| {
        sheet.is_some()
            && ["column:", "row:", "header=", "date=", "reading-day="]
                .iter()
                .any(|start| question.starts_with(start))
    };
    grid::take_column_options(&mut file, |it| {
        sheet.is_some() && grid::column_of(it).is_some()
    });
    let how = sheet.map_or(&[][..], |it| &it.how);

    let form = html! { form.card.form #answers data-answers data-layout=[&file.layout]
        autocomplete="off" {
        (answers::questions(&file))
        @if let Some(sheet) = sheet {
            (settings(sheet, planned.map(|it| it.conversion), fields))
            (table::render(sheet, planned, fields, park))
        }
        @if let Some(it) = planned { (missing(it.conversion, park)) }
        (answers::previous_answers(&grid::hiding(fields, is_in_menu)))
        (answers::parsing_options(OPTIONS.into_iter(), how))
    } };
    let summary = planned.map(summary).unwrap_or_default();

    // New rows are confirmed after they have been seen.
    let is_routine = planned.is_some_and(|it| !it.step.registers && undecided(it) == 0);
    html! { @if is_routine { (summary) (form) } @else { (form) (summary) } }
}

fn undecided(planned: Planned<'_>) -> usize {
    let rows = planned
        .conversion
        .rows
        .iter()
        .filter(|it| it.needs_decision());
    rows.count()
        + planned
            .step
            .readings
            .iter()
            .filter(|it| it.1.needs_decision())
            .count()
}

/// The time of the readings, the line of the headings, and the hours of new tenants.
fn settings(sheet: &BillingSheet, conversion: Option<&Conversion<'_>>, fields: &Fields) -> Html {
    let answers = chosen(fields);
    let answer = |name: &str| answers.iter().rev().find_map(|it| it.strip_prefix(name));
    let mode = fields.parse("read").unwrap_or(ReadMode::DayShift);

    html! { div.options {
        @if !sheet.has(SheetRole::Date) { label {
            (tr!("Date of the readings, if it differs"))
            input type="date" name="fill:date=YYYY-MM-DD" value=[answer("date=")] data-instant;
        } }
        @let days = conversion.map_or_default(Conversion::reading_days);
        @if !days.is_empty() { label {
            (tr!("When are the meters read?"))
            select name="as:reading-day" data-instant {
                option value="" {}
                @for day in days {
                    option value=(day.option) selected[day.is_chosen] { (day.label) }
                }
            }
        } }
        @if sheet.first_lines.len() > 1 { label {
            (tr!("Row of the headings"))
            select name="as:header" data-instant { @for (line, text) in &sheet.first_lines {
                @let is_chosen = *line == sheet.header_line;
                @let is_found = is_chosen && answer("header=").is_none();
                option value=(if is_found { String::new() } else { format!("header={line}") })
                    data-lasting[!is_found] selected[is_chosen] { (line) ": " (one_line(text)) }
            } }
        } }
        @if conversion.is_some_and(Conversion::asks_read_mode) { label {
            (tr!("New meters without a price or time-of-use registers"))
            select name="read" data-instant { @for it in ReadMode::ALL {
                option value=(it.name()) selected[*it == mode] { (it.label()) }
            } }
        } }
    } }
}

/// The meters without a row. Nobody is assumed to have moved out.
fn missing(conversion: &Conversion<'_>, park: Park<'_>) -> Html {
    let items = Vec::from_iter(conversion.missing.iter().map(|(meter, point)| {
        html! { li data-missing=(meter) {
            div { (name(&directory::label(*meter, park.now, park))) }
            @if let Some(point) = point {
                a.button.secondary.small href={ (TASK) "?form=move-out&point=" (point.id.0) } {
                    (tr!("Record a move-out"))
                }
            }
        } }
    }));
    html! { @if !items.is_empty() { div {
        (message(Tone::Warn, &tr!("These meters have no row. Without a reading, their energy is estimated.")))
        (collapsible_list(&items, 5))
    } } }
}

fn summary(planned: Planned<'_>) -> Html {
    let Planned {
        conversion,
        step,
        reviewed,
        needs_utility_bill,
    } = planned;
    let month = conversion.month();
    let count = |status| {
        conversion
            .rows
            .iter()
            .filter(|it| it.status == status)
            .count()
            .to_string()
    };
    let ready = step
        .readings
        .iter()
        .filter(|it| !it.1.actions.is_empty())
        .count();
    let mut counts = vec![
        (tr!("Registered rows"), count(RowStatus::Known)),
        (tr!("New rows"), count(RowStatus::New)),
    ];
    counts.extend((!step.registers).then(|| (tr!("New readings"), ready.to_string())));

    let signable = Signable::of(reviewed);
    // Corrected terms can be all that a sheet changes, so the first step keeps its amounts too.
    let stated = conversion.amounts();
    let amounts = stated.as_ref().filter(|_| !step.registers);
    let path = match &amounts {
        None => "",
        Some(_) if needs_utility_bill => "/utility-bill",
        Some(_) => "/draft",
    };
    let saved = if step.waits {
        crate::office::waiting::SENT
    } else {
        "1"
    };
    let then = Fields::default()
        .with("month", month)
        .with("saved", if signable.count > 0 { saved } else { "" });
    let label = match (step.registers, signable.count) {
        (true, _) => tr!("Confirm the rows and their terms"),
        (_, 0) => tr!("Compare the amounts"),
        _ => tr!("Record the readings"),
    };
    let waits = tr!(
        "Part of this sheet needs the registrar's own key, and takes effect once that has signed it."
    );

    html! { section #summary data-continues[step.registers] data-month=(month)
        data-amounts=[stated.as_ref().map(SheetAmounts::to_json)] {
        h2 { (tr!("Sheet for {0}, read at {1}", month, conversion.read_at_text())) }
        (figures(&counts))
        @for doubt in conversion.missing_facts() { (doubts::marked(&doubt, &html! {})) }
        @for note in conversion.notes.iter().chain(&step.plan.notes) { p.soft { (sentence(note)) } }
        @if let Some(problem) = &step.problem {
            div data-stop { (message(Tone::Bad, problem)) }
        } @else {
            @if !step.plan.preview.is_empty() { details open[step.plan.preview.len() <= 6] {
                summary { (tr!("What is registered or changed")) }
                (facts(&step.plan.preview))
            } }
            @if step.waits { div data-waits { (message(Tone::Neutral, &waits)) } }
            (signable.status(undecided(planned), false))
            @if signable.count > 0 || amounts.is_some() {
                (signable.form(label, &then.address(&format!("/office{path}")), undecided(planned)))
            }
        }
    } }
}
