//! Debit and credit notes with their lines.

use crate::checks::participant::ParticipantLabel;
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::bill::{LineKind, Note};
use wattle_words::document::Document;
use wattle_words::shown;
use wattle_words::table::Table;

use crate::labels::line_name;

/// Appends a note under a heading that starts with `label`, such as its number.
pub fn append(document: &mut Document, label: &str, note: &Note, registry: &Registry) {
    let participant_label = ParticipantLabel::of(registry, note.participant);
    let total = i128::from(note.total().0);
    let amount = match total {
        ..0 => tr!("credit of {}", shown::money(-total)),
        _ => tr!("debit of {}", shown::money(total)),
    };
    document.heading(tr!(
        "{0}: {1}, {2}, {3} (reason: {4})",
        label,
        participant_label,
        note.month,
        amount,
        if note.is_side_effect() {
            tr!("effect of a neighbor's correction")
        } else {
            note.reason.clone()
        }
    ));
    let mut table = Table::new(&["", &tr!(">kWh"), &tr!(">CNY")]);
    let is_shared = registry.shared_energy_of(note.month).is_some();
    for line in &note.lines {
        table.row([
            match line.kind {
                LineKind::Losses if is_shared => tr!("Shared energy"),
                kind => line_name(kind),
            },
            match line.energy.0 {
                0 => String::new(),
                energy => shown::kwh(energy.into()),
            },
            shown::yuan(line.amount.0.into()),
        ]);
    }
    document.table(table);
}

/// Appends notes with their labels. Those that follow from a neighbor's correction share one line.
pub fn append_all<'a>(
    document: &mut Document,
    notes: impl IntoIterator<Item = (String, &'a Note)>,
    registry: &Registry,
) {
    let mut count = 0;
    let mut total = 0;
    for (label, note) in notes {
        if note.is_side_effect() {
            (count, total) = (count + 1, total + i128::from(note.total().0));
        } else {
            append(document, &label, note, registry)
        }
    }
    if count > 0 {
        let (label, text) = side_effects(count, total);
        document.text(tr!("{0}: {1}", label, text));
    }
}

/// The one row for some notes that follow from a neighbor's correction, with their total.
pub fn side_effects(count: usize, total: i128) -> (String, String) {
    (
        tr!("Neighbors' bills ({})", count),
        tr!("{}, settled with their next bills", shown::money(total)),
    )
}
