//! `wattle log tail`: the newest entries of a node's ledger, of an export or of a view.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};

use clap::Args;
use serde::Serialize;
use tr::tr;
use wattle_client::api::{LogLine, LogPage};
use wattle_client::{Client, ClientError};
use wattle_formats::holders::Holders;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_reports::log::LogReader;
use wattle_words::language::{Language, current_language};
use wattle_words::terminal::padded;
use wattle_words::{moment, shown};

use super::view::resolve_participant;
use crate::shared::arguments::participant;
use crate::shared::client::market::{POLL_PAUSE, outlast_outage};
use crate::shared::client::park::Park;
use crate::shared::exports::leaves::Leaves;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// A node returns this many entries at a time.
const PAGE_ENTRIES: u64 = 1_000;
/// The search for the newest lines goes back at most this many entries.
const SEARCHED_MAX: u64 = 50_000;

/// `wattle log tail`.
#[derive(Debug, Args)]
pub(crate) struct TailArgs {
    /// Number of lines
    #[arg(
        short = 'n',
        long,
        value_name = "N",
        default_value_t = 10,
        conflicts_with = "from"
    )]
    lines: usize,

    /// Start at this entry instead
    #[arg(long, value_name = "ENTRY")]
    from: Option<u64>,

    /// Keep printing new entries
    #[arg(short, long, conflicts_with = "export")]
    follow: bool,

    /// Only the entries that concern this tenant
    #[arg(long, visible_alias = "tenant", value_name = "NAME")]
    participant: Option<String>,

    /// Only the kinds whose name contains this, such as `order`; --json shows the names
    #[arg(long, value_name = "TEXT", value_delimiter = ',')]
    kind: Vec<String>,

    /// List routine readings and postings one by one
    #[arg(long)]
    all: bool,

    /// Read this export or participant's view instead of a node
    #[arg(long, value_name = "PATH")]
    export: Option<PathBuf>,

    /// Trust policy (C2SP tlog-policy) that the export must meet [default: that of your park]
    #[arg(long, value_name = "FILE", requires = "export")]
    policy: Option<PathBuf>,
}

/// One entry, or a run of routine entries under the number of its last.
#[derive(Serialize)]
struct Row {
    #[serde(flatten)]
    line: LogLine,
    #[serde(flatten)]
    summary: Option<Summary>,
}

#[derive(Default, Serialize)]
struct Summary {
    first_entry: u64,
    reports: u64,
    postings: u64,
    pool_wh: i64,
    /// An interval's final settlement replaces its initial one.
    #[serde(skip)]
    pools: BTreeMap<DeliveryInterval, WattHours>,
}

impl Summary {
    fn text(&self) -> String {
        let [reports, postings] = [self.reports, self.postings].map(|it| shown::grouped(it.into()));
        match self.pool_wh {
            0 => tr!("meter reports: {0}, postings: {1}", reports, postings),
            energy => {
                let energy = shown::decimal(energy.into(), 1_000, 0);
                tr!("pool: {0} kWh, meter reports: {1}", energy, reports)
            }
        }
    }
}

/// The rows that are selected, and not printed yet.
struct Selection<'a> {
    args: &'a TailArgs,
    participant: Option<ParticipantId>,
    /// Whether the rows are one tenant's, whose trades in the pool are then no routine.
    is_of_one_tenant: bool,
    utc_offset_minutes: i16,
    rows: VecDeque<Row>,
}

pub(super) fn run(
    args: &TailArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if let Some(path) = &args.export {
        return read_export(path, args, settings, output);
    }
    let park = Park::open(settings)?;
    let key = park.reader_key()?;
    let tenant = match park.role_of(&key.public()) {
        Ok(Role::Tenant(id) | Role::Delegate(id)) => Some(id),
        _ => None,
    };
    let client = park.private_client(key);
    if tenant.is_some() {
        let text = tr!(
            "These lines are not verified. To verify them, save your view with `wattle log view \
             --download --out FILE`, and read it with --export."
        );
        inform!("{text}");
    }

    let log = NodeLog {
        client: &client,
        tenant,
    };
    let start = log.page(u64::MAX, None)?;
    let find = |name: &String| participant::find(&client.registry()?, name);
    let mut selection = Selection {
        args,
        participant: args.participant.as_ref().map(find).transpose()?,
        is_of_one_tenant: tenant.is_some() || args.participant.is_some(),
        utc_offset_minutes: park.offset(),
        rows: VecDeque::new(),
    };

    let end = start.log.committed;
    if args.from.is_none() {
        selection.search_back(&log, end)?;
        selection.print(0, output)?;
    }

    let mut next = args.from.unwrap_or(end);
    while args.follow || next < end {
        let page = if args.follow {
            log.await_page(next, start.restores)?
        } else {
            log.page(next, Some(start.restores))?
        };
        next = page.next;
        page.lines.into_iter().for_each(|it| selection.add(it));
        // The last row may be a summary that the next page continues.
        selection.print(usize::from(next < end), output)?;
    }
    Ok(())
}

fn language() -> &'static str {
    match current_language() {
        Language::English => "en",
        Language::Chinese => "zh",
    }
}

/// The entries on a node that the user may read.
struct NodeLog<'a> {
    client: &'a Client,
    /// The user, who then reads only the entries of its view.
    tenant: Option<ParticipantId>,
}

impl NodeLog<'_> {
    fn page(&self, from: u64, restores: Option<u64>) -> Result<LogPage, ClientError> {
        let Some(tenant) = self.tenant else {
            return self.client.log_page(from, language(), restores);
        };
        let mut page = self.client.view_page(tenant, from, language(), restores)?;
        // A tenant would take the whole park's pool for its own.
        page.lines.iter_mut().for_each(|it| it.pool = None);
        Ok(page)
    }

    /// A follower outlasts an outage, because every node has the same entry under the same number.
    fn await_page(&self, from: u64, restores: u64) -> Result<LogPage, ClientError> {
        let page = outlast_outage(
            || tr!("No node answers. Waiting to continue at entry {}.", from),
            || self.page(from, Some(restores)),
        )?;
        // The node waits for the office, but not for a tenant.
        if self.tenant.is_some() && page.next == from {
            std::thread::sleep(POLL_PAUSE);
        }
        Ok(page)
    }
}

fn read_export(
    path: &Path,
    args: &TailArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let leaves = Leaves::verified(path, args.policy.as_ref(), settings)?;
    let mut holders = Holders::found(&leaves.genesis);
    for entry in leaves.entries()? {
        holders.gather(&entry?.entry);
    }

    let find = |name: &String| resolve_participant(&holders, name).map(|(id, _)| id);
    let mut selection = Selection {
        args,
        participant: args.participant.as_ref().map(find).transpose()?,
        is_of_one_tenant: leaves.view.is_some() || args.participant.is_some(),
        utc_offset_minutes: leaves.genesis.body().utc_offset_minutes,
        rows: VecDeque::new(),
    };

    let mut reader = LogReader::new(&holders, selection.utc_offset_minutes, leaves.size);
    for entry in leaves.entries()? {
        let entry = entry?;
        let mut line = reader.line(entry.index, &entry.entry);
        // A tenant would take the whole park's pool for its own.
        line.pool = line.pool.filter(|_| leaves.view.is_none());
        selection.add(line);
        match args.from {
            Some(_) => selection.print(1, output)?,
            None => selection.keep_newest(),
        }
    }
    selection.print(0, output)
}

impl Selection<'_> {
    fn is_wanted(&self, line: &LogLine) -> bool {
        let kinds = &self.args.kind;
        self.args.from.is_none_or(|from| from <= line.entry)
            && self
                .participant
                .is_none_or(|id| line.participants.contains(&id))
            && (kinds.is_empty() || kinds.iter().any(|it| line.kind.contains(it)))
    }

    fn is_summarized(&self, line: &LogLine) -> bool {
        let is_own_trade = line.is_pool_trade && self.is_of_one_tenant;
        line.is_routine && !is_own_trade && !self.args.all && self.args.kind.is_empty()
    }

    fn add(&mut self, mut line: LogLine) {
        if !self.is_wanted(&line) {
            return;
        }
        if !self.is_summarized(&line) {
            return self.rows.push_back(Row {
                line,
                summary: None,
            });
        }
        if ["batch", "seal"].contains(&line.kind.as_str()) {
            return;
        }

        let earlier = self.rows.back_mut().and_then(|it| it.summary.take());
        if earlier.is_some() {
            self.rows.pop_back();
        }
        let mut summary = earlier.unwrap_or(Summary {
            first_entry: line.entry,
            ..Summary::default()
        });
        if let Some((interval, energy)) = line.pool.take() {
            let earlier = summary.pools.insert(interval, energy).unwrap_or_default();
            summary.pool_wh = summary
                .pool_wh
                .saturating_add(energy.0.saturating_sub(earlier.0));
        }
        match line.signer.take() {
            Some(_) => summary.reports += 1,
            None => summary.postings += 1,
        }
        self.rows.push_back(Row {
            line,
            summary: Some(summary),
        });
    }

    fn keep_newest(&mut self) {
        self.rows
            .drain(..self.rows.len().saturating_sub(self.args.lines));
    }

    /// Selects the newest rows before `end`.
    fn search_back(&mut self, log: &NodeLog<'_>, end: u64) -> Result<(), Failure> {
        let mut pages = Vec::new();
        let mut first = end;
        let mut found = 0;
        while found < self.args.lines && first > end.saturating_sub(SEARCHED_MAX) {
            let from = first.saturating_sub(PAGE_ENTRIES);
            let mut lines = log.page(from, None)?.lines;
            lines.retain(|it| it.entry < first && self.is_wanted(it));
            found += lines.iter().filter(|it| !self.is_summarized(it)).count();
            pages.push(lines);
            first = from;
        }

        pages
            .into_iter()
            .rev()
            .flatten()
            .for_each(|it| self.add(it));
        self.keep_newest();
        if self.rows.len() < self.args.lines && (first > 0 || self.rows.is_empty()) {
            inform!(
                "{}",
                tr!(
                    "No other entry matches since entry {}. --from sets the start.",
                    first
                )
            );
        }
        Ok(())
    }

    /// Prints all but the last `kept` rows.
    fn print(&mut self, kept: usize, output: &mut Output<'_>) -> Result<(), Failure> {
        for mut row in self.rows.drain(..self.rows.len().saturating_sub(kept)) {
            if let Some(summary) = &row.summary {
                row.line.text = summary.text();
                row.line.kind = "summary".to_owned();
                row.line.participants.clear();
            }
            output.line(&row, &text(&row.line, self.utc_offset_minutes))?;
        }
        Ok(())
    }
}

fn text(line: &LogLine, utc_offset_minutes: i16) -> String {
    let time = moment::minute_text(line.time_ms, utc_offset_minutes);
    let time = time
        .split_once('-')
        .filter(|_| line.time_ms.0 > 0)
        .map_or("", |(_, rest)| rest);
    let stage = if line.is_sealed {
        tr!("sealed")
    } else {
        tr!("unsealed")
    };
    let signer = padded(line.signer.as_deref().unwrap_or("–"), 14);
    format!(
        "{} {time:11} {} {signer} {}",
        line.entry,
        padded(&stage, 8),
        line.text
    )
}
