//! The preview of a file of readings.

use std::collections::{BTreeMap, BTreeSet};

use maud::{Html, html};
use tr::tr;
use wattle_formats::registration::MeterId;
use wattle_office::directory::ListedMeter;
use wattle_office::review::Reviewed;
use wattle_office::review::{Confirmed, unconfirmed};
use wattle_office::upload::readings::Row;
use wattle_office::upload::{Kind, Parsed};
use wattle_office::{Fields, Park};
use wattle_words::shown;

use super::{Preview, Signable, answers, chooser};
use crate::doubts::{self, Checkbox};
use crate::office::{message, name, sentence};
use crate::ui::{self, Tone};

/// Renders the planned series of a file, with the review of the rows that are ready.
pub fn reviewed_readings(
    file: &Parsed,
    (rows, reviewed): (&[Row], &Reviewed),
    meters: &BTreeMap<MeterId, ListedMeter>,
    fields: &Fields,
    park: Park<'_>,
) -> Html {
    let ready = || rows.iter().filter(|row| !row.actions.is_empty());
    let number = |count: usize| shown::grouped(count as u128);
    // An option applies to the whole file, so it is offered once.
    let mut offered = BTreeSet::new();
    let asked = rows
        .iter()
        .flat_map(|row| row.stop.iter().chain(&row.warnings));
    let asked = asked.filter(|it| !it.options.is_empty() && offered.insert(&it.options));
    let mut choices: Vec<_> = meters
        .values()
        .map(|it| (it.id.to_string(), it.label()))
        .collect();
    choices.sort_by(|a, b| a.1.cmp(&b.1));
    let preview = Preview {
        kind: Kind::Readings,
        figures: vec![
            (
                tr!("New readings"),
                number(ready().map(|row| row.counts.new).sum()),
            ),
            (tr!("Meters to update"), number(ready().count())),
            (
                tr!("Already recorded"),
                number(rows.iter().map(|row| row.counts.known).sum()),
            ),
        ],
        undecided: rows.iter().filter(|row| row.needs_decision()).count(),
        signable: Signable::of(reviewed).named(
            rows.iter()
                .flat_map(|row| row.actions.iter().map(|_| row.name.clone()))
                .collect(),
        ),
        questions: html! { @for (index, it) in asked.enumerate() { div {
            (message(Tone::Warn, &it.text))
            (answers::choices(&format!("rows{index}"), &it.options))
            p.soft { (tr!("Your answer applies to all meters in the file.")) }
        } } },
        rows: rows
            .iter()
            .map(|row| item(row, row.meter.and_then(|id| meters.get(&id)), fields, park))
            .collect(),
        choices,
    };
    preview.render(file, fields)
}

fn item(row: &Row, meter: Option<&ListedMeter>, fields: &Fields, park: Park<'_>) -> Html {
    let (id, tone, status) = match row.meter {
        _ if row.is_skipped => ("skipped", Tone::Neutral, tr!("Left out")),
        None => ("open", Tone::Warn, tr!("Unknown meter")),
        _ if row.stop.is_some() => ("open", Tone::Warn, tr!("Needs a decision")),
        _ if row.actions.is_empty() => ("known", Tone::Neutral, tr!("Already recorded")),
        _ => ("new", Tone::Good, tr!("Ready to import")),
    };
    let field = format!("meter:{}", row.title);
    html! { li.match data-status=(id) {
        div {
            b { (name(&row.name)) }
            @if let Some((first, last)) = row.period { span.soft {
                (park.time(first)) @if first < last { " – " (park.time(last)) }
            } }
        }
        b.number { @if let Some(energy) = row.energy { (shown::short_kwh(energy)) " kWh" } }
        (chooser(&field, &row.name, meter.map(ListedMeter::label).as_deref(), fields))
        (ui::badge(tone, &status))
        @if let Some(previous) = row.previous {
            p.full.soft { (tr!("Previous period: {}", previous.text())) }
        }
        (remarks(row, fields))
    } }
}

/// What the planner says about a series, with the fields that answer it.
pub(super) fn remarks(row: &Row, fields: &Fields) -> Html {
    let [keep, reason, checked] =
        ["keep", "reason", "checked"].map(|it| format!("{it}:{}", row.title));
    let is_checked = unconfirmed(&row.doubts, Confirmed::in_field(fields.get(&checked))).is_empty();
    let counts = row.counts;
    let outside = (counts.too_old + counts.to_come > 0 && row.stop.is_none()).then(|| {
        tr!(
            "Left out: {0} before the open period, {1} in the future.",
            counts.too_old,
            counts.to_come
        )
    });
    html! {
        @for it in row.stop.iter().chain(&row.warnings) {
            p.full.text-warn { (sentence(&it.text)) }
        }
        // The row's stop or warnings have the texts.
        @for doubt in &row.doubts { (doubts::marked(doubt, &html! {})) }
        (doubts::confirmation(&checked, &row.doubts, Checkbox::Optional { is_checked }))
        @for note in row.notes.iter().chain(&outside) { p.full.soft { (sentence(note)) } }
        @if row.can_keep { div.full.choices {
            label.check {
                input type="checkbox" name=(keep) checked[fields.get(&keep).is_some()];
                (tr!("Keep the recorded values"))
            }
            @if row.can_replace && fields.get(&keep).is_none() {
                label {
                    (tr!("Or give a reason to replace them"))
                    input name=(reason) value=[fields.get(&reason)];
                }
                (answers::apply())
            }
        } }
    }
}
