//! The result of a run, as JSON and as text. It is private to the regulator.

use crate::Error;
use crate::collect::checks::{LATEST_MONTH, LatestMonth};
use crate::manifest::{Choice, Manifest};
use crate::ranking::Ranking;
use crate::roster::Park;
use crate::status::{Condition, SourceReport, Status};
use crate::store::Store;
use crate::survey::{concurrently, read_json_part};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{self, Write};
use tr::tr;
use wattle_formats::books::OverchargeAnswer;
use wattle_formats::hash::Hash;
use wattle_market::interval::Timestamp;
use wattle_reports::reconciliation::ReconciliationReport;
use wattle_words::document::Document;
use wattle_words::language::translated;
use wattle_words::moment::minute_text;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;
use wattle_words::text::printable;

/// A roster of up to this many parks is shown whole.
const FEW_PARKS: usize = 10;
/// The rows of each table for a larger one.
const BRIEF_ROWS: usize = 5;

/// What one job did and cost.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Usage {
    /// Entries that this job verified and committed.
    pub new_entries: u64,
    /// Uncompressed tiles read from the park's sources.
    pub bytes_fetched: u64,
    /// Objects written to the store, including the new state.
    pub bytes_stored: u64,
    /// CPU time of the job's process.
    pub cpu_ms: u64,
    /// Its peak resident memory.
    pub peak_memory_bytes: u64,
    /// Its wall time.
    pub elapsed_ms: u64,
}

/// One park's result.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ParkReport {
    /// The roster ID.
    pub id: String,
    name: String,
    district: String,
    /// The most serious status.
    pub status: Status,
    conditions: Vec<Condition>,
    size: u64,
    root: Option<Hash>,
    checked_at: Option<Timestamp>,
    data_until: Option<Timestamp>,
    utc_offset_minutes: Option<i16>,
    /// What the job cost.
    #[serde(flatten)]
    pub usage: Usage,
    sources: Vec<SourceReport>,
    pending: Vec<Choice>,
    evidence: Vec<String>,
    error: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    reconciliation: Option<LatestMonth>,
}

/// The results of all selected parks.
#[derive(Debug, Serialize)]
pub struct Summary {
    parks: Vec<ParkReport>,
    /// The number of parks with each status.
    pub counts: BTreeMap<Status, usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ranking: Option<Ranking>,
}

impl ParkReport {
    /// The result of a park's last sync. With `is_detailed`, it has the reconciliation of the
    /// park's latest closed month, which is private.
    fn stored(store: &Store, park: &Park, is_detailed: bool) -> Result<ParkReport, Error> {
        let manifest = Manifest::load(store, &park.id).map_err(|error| error.to_string());
        let manifest = manifest.map(|stored| stored.unwrap_or_else(Manifest::unsynced));
        let parts = manifest.as_ref().ok().map(|manifest| &manifest.parts);
        let latest = parts.and_then(|parts| parts.get(LATEST_MONTH)).cloned();

        let mut report = ParkReport::new(park, manifest, Usage::default());
        if is_detailed && let Some(part) = latest {
            report.reconciliation = read_json_part(&part, store)?;
        }
        Ok(report)
    }

    pub(super) fn new(park: &Park, result: Result<Manifest, String>, usage: Usage) -> ParkReport {
        let status = result.as_ref().map_or(Status::Failed, Manifest::status);
        let error = result.as_ref().err().cloned();
        let manifest = result.unwrap_or_default();
        ParkReport {
            id: park.id.clone(),
            name: park.name.clone(),
            district: park.district.clone(),
            status,
            conditions: manifest.conditions,
            size: manifest.size,
            root: manifest.root,
            checked_at: Some(manifest.checked_at).filter(|time| time.0 > 0),
            data_until: manifest.health.map(|health| health.time),
            utc_offset_minutes: manifest.health.map(|health| health.utc_offset_minutes),
            usage,
            sources: manifest.sources,
            pending: manifest.pending,
            evidence: manifest
                .evidence
                .into_iter()
                .map(|object| object.key)
                .collect(),
            error,
            reconciliation: None,
        }
    }

    /// Whether the regulator has to follow up or decide something.
    pub fn needs_attention(&self) -> bool {
        self.status.is_finding() || !self.pending.is_empty()
    }

    fn write_details(&self, writer: &mut dyn Write) -> io::Result<()> {
        if let Some(latest) = &self.reconciliation {
            let mut document = Document::new(String::new());
            let report = ReconciliationReport::among(&latest.month, &latest.participants);
            document.heading(format!(
                "{}: {}",
                self.id,
                tr!("Reconciliation of {}", latest.month.month)
            ));
            report.add_details(&mut document);
            report.add_changes(&mut document);
            report.add_balances(&mut document);
            document.write_text(writer)?;
        }
        let mut lines: Vec<String> = self.conditions.iter().map(Condition::describe).collect();
        lines.extend(self.error.as_deref().map(translated));
        lines.extend(
            self.sources
                .iter()
                .filter_map(|it| Some(format!("{}: {}", it.place, it.problem()?))),
        );
        if !lines.is_empty() {
            writeln!(writer, "\n{}: {}", self.id, self.status.label())?;
        }
        for line in lines {
            paragraph(writer, &format!("  {}", printable(&line)))?;
        }
        for choice in &self.pending {
            let source = choice
                .sources
                .first()
                .map_or_else(|| tr!("an earlier sync"), |it| printable(it));
            let text = if choice.keeps_verified {
                tr!("To follow the {0} entries from {1}:", choice.size, source)
            } else {
                tr!(
                    "To follow the {0} entries from {1}, which replace entries that you verified:",
                    choice.size,
                    source
                )
            };
            paragraph(writer, &format!("  {text}"))?;
            writeln!(
                writer,
                "    wattle region resolve --park {} --reason TEXT \\\n      --accept {} --roster \
                 FILE --store LOCATION",
                wattle_words::shown::value(&self.id),
                choice.id
            )?;
        }
        Ok(())
    }
}

impl Summary {
    /// Reads the results of the parks' last sync, and with `is_detailed` their latest months.
    ///
    /// # Errors
    /// If the store is inaccessible or damaged.
    pub fn stored(parks: &[Park], store: &Store, is_detailed: bool) -> Result<Summary, Error> {
        let read = |_, park: &Park| ParkReport::stored(store, park, is_detailed);
        Ok(Summary::new(concurrently(parks, read)?))
    }

    /// Counts the results.
    pub fn new(parks: Vec<ParkReport>) -> Summary {
        let mut counts = BTreeMap::new();
        for park in &parks {
            *counts.entry(park.status).or_default() += 1;
        }
        Summary {
            parks,
            counts,
            ranking: None,
        }
    }

    /// Adds the ranking by excess, whose limit also applies to each reconciliation.
    #[must_use]
    pub fn ranked(mut self, ranking: Ranking) -> Summary {
        let months = self
            .parks
            .iter_mut()
            .filter_map(|it| it.reconciliation.as_mut());
        months.for_each(|it| it.month.apply_limit(ranking.limit));
        Summary {
            ranking: Some(ranking),
            ..self
        }
    }

    /// The number of parks that meet a condition.
    pub fn count(&self, filter: impl Fn(&ParkReport) -> bool) -> usize {
        self.parks.iter().filter(|park| filter(park)).count()
    }

    /// The parks, the most serious status first.
    fn by_urgency(&self) -> Vec<&ParkReport> {
        let mut parks = Vec::from_iter(&self.parks);
        parks.sort_by_key(|park| (!park.needs_attention(), park.status));
        parks
    }

    /// Writes what fits a screen: everything about a few parks, or else the counts and the parks
    /// that need attention most.
    ///
    /// # Errors
    /// Those of the writer.
    pub fn write_brief(&self, writer: &mut dyn Write) -> io::Result<()> {
        let is_detailed = self.parks.iter().any(|it| it.reconciliation.is_some());
        if self.parks.len() <= FEW_PARKS || is_detailed {
            return self.write(writer);
        }
        let attention = self.count(ParkReport::needs_attention);
        let counts = self
            .counts
            .iter()
            .map(|(status, count)| format!("{} {count}", status.label()));
        let counts = Vec::from_iter(counts).join(&tr!(", "));
        let text = tr!(
            "{0} of {1} parks need attention ({2}).",
            attention,
            self.parks.len(),
            counts
        );
        paragraph(writer, &text)?;
        let urgent = self.by_urgency().into_iter();
        let urgent = urgent.filter(|it| it.needs_attention() || it.status != Status::Verified);
        let urgent = Vec::from_iter(urgent.take(BRIEF_ROWS));
        if !urgent.is_empty() {
            Summary::write_table(writer, &urgent)?;
        }
        if let Some(ranking) = &self.ranking {
            let [excess, unclear] = [OverchargeAnswer::Excess, OverchargeAnswer::CannotTell]
                .map(|it| ranking.count(it));
            if excess + unclear > 0 {
                ranking.write(writer, BRIEF_ROWS.min(excess + unclear), false)?;
                paragraph(
                    writer,
                    &tr!(
                        "Parks with an excess: {0}. Cannot tell: {1}.",
                        excess,
                        unclear
                    ),
                )?;
            }
        }
        paragraph(
            writer,
            &tr!("For one park, add --park ID. For all of them, add --verbose."),
        )
    }

    fn write_table(writer: &mut dyn Write, parks: &[&ParkReport]) -> io::Result<()> {
        let mut table = Table::of([
            tr!("park"),
            tr!("name"),
            tr!("status"),
            tr!(">entries"),
            tr!(">new entries"),
            tr!("data until"),
        ]);
        table.limit(1, 20);
        for park in parks {
            let until = park
                .data_until
                .zip(park.utc_offset_minutes)
                .map(|(time, offset)| minute_text(time, offset));
            let size = park.root.map_or("-".to_owned(), |_| park.size.to_string());
            table.row([
                park.id.clone(),
                park.name.clone(),
                park.status.label(),
                size,
                park.usage.new_entries.to_string(),
                until.unwrap_or("-".to_owned()),
            ]);
        }
        table.write(writer, &tr!("This shard has no parks."))
    }

    /// Writes a table, then the details with the most serious last, then the counts.
    ///
    /// # Errors
    /// Those of the writer.
    pub fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        Summary::write_table(writer, &self.by_urgency())?;
        if let Some(ranking) = &self.ranking {
            ranking.write(
                writer,
                usize::MAX,
                self.parks.iter().any(|it| it.reconciliation.is_some()),
            )?;
        }
        let mut counts = Table::of([tr!("status"), tr!(">parks")]);
        for (status, count) in self.counts.iter().rev() {
            self.parks
                .iter()
                .filter(|park| park.status == *status)
                .try_for_each(|park| park.write_details(writer))?;
            counts.row([status.label(), count.to_string()]);
        }
        if self.parks.len() > 1 {
            writeln!(writer)?;
            counts.write(writer, "")?;
        }
        Ok(())
    }
}
