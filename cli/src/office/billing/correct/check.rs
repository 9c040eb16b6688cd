//! `wattle correct check`: repeats the calculation of an export's corrections.

use std::collections::BTreeMap;

use serde::Serialize;
use tr::tr;
use wattle_client::api::ClosedMonth;
use wattle_formats::bill::Note;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::export::Entries;
use wattle_formats::hash::Hash;
use wattle_formats::record::{Record, UncitedCorrection};
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::LocalMonth;
use wattle_office::plan::correction::{EarlierCorrections, Pricing, in_force};
use wattle_office::plan::note::standing;
use wattle_words::document::Document;
use wattle_words::shown;
use wattle_words::table::Table;

use crate::shared::exports::export::{Export, ExportArgs, verification_note};
use crate::shared::exports::replay;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, PageFormat};

#[derive(Debug, Serialize)]
struct CheckResult {
    /// The evidence hashes of the corrections that were repeated, in order.
    corrections: Vec<Hash>,
    months: Vec<LocalMonth>,
    /// Notes without recorded inputs, which cannot be checked.
    unchecked_notes: usize,
    /// The notes that would still be needed.
    differences: Vec<Note>,
}

/// What the calculation needs from the log, besides the months' states.
#[derive(Default)]
struct Corrections {
    records: BTreeMap<Hash, Vec<Record>>,
    notes: Vec<Note>,
    uncited: Vec<UncitedCorrection>,
    months: Vec<ClosedMonth>,
    bill_lines: BTreeMap<LocalMonth, GridLines>,
}

impl Corrections {
    fn read(&mut self, index: u64, entry: Entry) {
        match entry {
            Entry::Derived {
                fact: Fact::Billing(BillingFact::NoteIssued(issued)),
                ..
            } => {
                self.notes.push(issued.note);
            }
            Entry::Derived { fact, .. } => ClosedMonth::take(&mut self.months, index, &fact),
            Entry::Event { signed, outcome } if outcome == [0] => {
                match SignedEvent::parse(&signed)
                    .as_ref()
                    .map(|it| &it.body().action)
                {
                    Ok(Action::Record(record)) => {
                        self.uncited.extend(record.uncited_correction());
                        if let Some(evidence) = record.correction_evidence() {
                            self.records
                                .entry(evidence)
                                .or_default()
                                .push(record.clone());
                        }
                    }
                    Ok(Action::SetGridLines { month, lines, .. }) => {
                        self.bill_lines.insert(*month, *lines);
                    }
                    _ => {}
                }
            }
            _ => {}
        }
    }
}

pub(super) fn run(
    args: &ExportArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let export = Export::open(args, settings)?;
    let unreadable = |error| Failure::of(Exit::Failure, &error, tr!("use a full export"));
    let entries = || Entries::open(&export.directory).map_err(unreadable);
    let mut log = Corrections::default();
    for entry in entries()? {
        let entry = entry.map_err(unreadable)?;
        log.read(entry.index, entry.entry);
    }
    let all = standing(&log.notes);
    let earlier = EarlierCorrections::of(
        in_force(&all, &Vec::from_iter(&log.notes), &log.uncited),
        &mut |hash| Record::correction(log.records.get(&hash)?, hash),
    );
    let is_checked =
        |note: &&Note| note.evidence == Hash::ZERO || earlier.evidence.contains(&note.evidence);
    let (notes, manual): (Vec<&Note>, Vec<&Note>) = all.into_iter().partition(is_checked);
    let lines = log.bill_lines.into_iter().collect();
    let mut pricing = Pricing::new(earlier.corrections, log.months, lines).of_all();
    let entries = entries()?.map(|entry| entry.map(|it| it.entry).map_err(unreadable));
    let ledger = replay::offline(entries, &export.genesis, &mut pricing)?;
    let result = CheckResult {
        corrections: earlier.evidence,
        months: pricing.recalculated().collect(),
        unchecked_notes: manual.len(),
        differences: pricing.notes(ledger.state(), &notes, ("", Hash::ZERO)),
    };

    let mut document = Document::new(tr!(
        "Corrections that were recalculated: {}",
        result.corrections.len()
    ));
    let mut table = Table::of([
        tr!("month"),
        tr!("participant"),
        tr!(">Still to be noted, CNY"),
    ]);
    for note in &result.differences {
        let holder = ledger
            .state()
            .registry
            .participants()
            .get(&note.participant);
        table.row([
            note.month.to_string(),
            holder.map(|it| it.name.clone()).unwrap_or_default(),
            shown::yuan(
                note.lines
                    .iter()
                    .map(|line| i128::from(line.amount.0))
                    .sum(),
            ),
        ]);
    }
    if table.is_empty() {
        document.text(tr!("Their notes agree with the calculation."));
    } else {
        document.table(table);
    }
    document.notes([
        tr!(
            "Notes without recorded inputs, which were not checked: {}",
            result.unchecked_notes
        ),
        verification_note(export.is_verified),
    ]);
    output.document(&result, &document, PageFormat::Text)?;
    if result.differences.is_empty() {
        Ok(())
    } else {
        Err(Failure::new(
            Exit::Verification,
            tr!("the notes differ from the calculation"),
            tr!("ask the billing office to countersign its notes, or to repeat the correction"),
        ))
    }
}
