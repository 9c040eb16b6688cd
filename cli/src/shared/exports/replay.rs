//! Finds each closed month's state at its lock: in a node's cache, or by replaying the log.

use serde_json::Value;
use tr::tr;
use wattle_client::Client;
use wattle_client::api::EntryRecord;
use wattle_formats::batch::SignedHeader;
use wattle_formats::entry::{Dropped, Entry};
use wattle_formats::export::Progress;
use wattle_formats::genesis::Genesis;
use wattle_formats::hex;
use wattle_formats::log::tiles::{TileKind, files_of, parse_bundle};
use wattle_formats::nodes::MemberChange;
use wattle_formats::recovery::Request;
use wattle_formats::registration::NodeId;
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_office::plan::correction::Pricing;
use wattle_state::billing::MonthStatus;
use wattle_state::ledger::{Ledger, SignatureCheck};

use crate::shared::exports::verified::progress;
use crate::shared::terminal::failure::{Exit, Failure};

/// Gives `pricing` its months, and returns the current ledger. Like a draft, the result relies on
/// the office's own node.
pub(crate) fn online(
    client: &Client,
    genesis: &Genesis,
    pricing: &mut Pricing,
) -> Result<Ledger, Failure> {
    let restore = |month| -> Result<Option<Ledger>, Failure> {
        let restore =
            |bytes: Vec<u8>| Ledger::restore_of(genesis, &bytes, SignatureCheck::AlreadyVerified);
        Ok(client.state(month)?.and_then(|bytes| restore(bytes).ok()))
    };
    let mut months = pricing.months();
    while let Some(&month) = months.first() {
        let Some(locked) = restore(Some(month))? else {
            return replay(client, Replay::new(genesis, months, pricing));
        };
        pricing.add_month(months.remove(0), locked)?;
    }
    restore(None)?.map_or_else(|| replay(client, Replay::new(genesis, months, pricing)), Ok)
}

/// The same with the entries of an export.
pub(crate) fn offline(
    entries: impl Iterator<Item = Result<Entry, Failure>>,
    genesis: &Genesis,
    pricing: &mut Pricing,
) -> Result<Ledger, Failure> {
    let mut replay = Replay::new(genesis, pricing.months(), pricing);
    for entry in entries {
        replay.take(entry?)?;
    }
    replay.apply_batch()?;
    Ok(replay.ledger)
}

fn replay(client: &Client, mut replay: Replay<'_>) -> Result<Ledger, Failure> {
    let log = client.entries(0, 1)?.log;
    let mut report = progress("replayed");
    for path in files_of(log.sealed).filter(|path| path.kind() == TileKind::Entries) {
        let bundle = client.tile(&path)?;
        for leaf in parse_bundle(&bundle, path.width()).map_err(|_| damaged())? {
            replay.take(Entry::decode(leaf).map_err(|_| damaged())?)?;
        }
        report(Progress {
            done: path.leaves().end,
            of: log.sealed,
        });
    }
    // The log's files end at the last seal. Later entries are served only as JSON.
    let mut next = log.sealed;
    while next < log.committed {
        let records = client.entries(next, log.committed - next)?.entries;
        next = records.last().ok_or_else(damaged)?.index + 1;
        records
            .iter()
            .filter_map(signed_entry)
            .try_for_each(|entry| replay.take(entry))?;
    }
    replay.apply_batch()?;
    (replay.ledger.size() == log.committed)
        .then_some(replay.ledger)
        .ok_or_else(damaged)
}

struct Replay<'a> {
    ledger: Ledger,
    batch: Vec<Entry>,
    /// The month that closes next, its closing time and its ledger.
    locked: Option<(LocalMonth, Timestamp, Ledger)>,
    /// The months that are wanted.
    months: Vec<LocalMonth>,
    pricing: &'a mut Pricing,
}

impl<'a> Replay<'a> {
    fn new(genesis: &Genesis, months: Vec<LocalMonth>, pricing: &'a mut Pricing) -> Replay<'a> {
        Replay {
            ledger: Ledger::with_signatures(genesis, SignatureCheck::AlreadyVerified),
            batch: Vec::new(),
            locked: None,
            months,
            pricing,
        }
    }

    fn take(&mut self, entry: Entry) -> Result<(), Failure> {
        match &entry {
            Entry::Genesis(_) | Entry::Derived { .. } => return Ok(()),
            Entry::Batch { header, .. } => {
                self.apply_batch()?;
                self.keep_if_final(
                    SignedHeader::parse(header)
                        .map_err(|_| damaged())?
                        .body()
                        .time,
                );
            }
            _ => {}
        }
        self.batch.push(entry);
        Ok(())
    }

    fn apply_batch(&mut self) -> Result<(), Failure> {
        if !self.batch.is_empty() {
            self.ledger
                .replay_entries(self.batch.iter())
                .map_err(|_| damaged())?;
            self.batch.clear();
        }
        let months = &self.ledger.state().months;
        match self
            .locked
            .take_if(|(month, ..)| months.closed(*month).is_some())
        {
            Some((month, _, ledger)) => Ok(self.pricing.add_month(month, ledger)?),
            None => Ok(()),
        }
    }

    /// Copies the ledger right after a lock or, under the old rules, just before final settlement.
    fn keep_if_final(&mut self, next_batch: Timestamp) {
        let state = self.ledger.state();
        let Some(course) = state
            .runs
            .course()
            .filter(|course| course.next == course.month)
        else {
            return;
        };
        let month = LocalMonth::of(course.month, state.registry.utc_offset_minutes());
        let closes = match state.month_status(month) {
            _ if !self.months.contains(&month) => return self.locked = None,
            Some(MonthStatus::Locked { closes_at, .. }) => closes_at,
            None if next_batch >= state.final_due(course.month) => state.final_due(course.month),
            _ => return self.locked = None,
        };
        if self
            .locked
            .as_ref()
            .is_none_or(|(known, at, _)| (*known, *at) != (month, closes))
        {
            self.locked = Some((month, closes, self.ledger.clone()));
        }
    }
}

fn damaged() -> Failure {
    Failure::new(
        Exit::Failure,
        tr!("the node's ledger could not be replayed"),
        tr!("try again, or use another node"),
    )
}

/// The input that a replay needs of an entry. It recomputes the fields left empty here.
pub(crate) fn signed_entry(record: &EntryRecord) -> Option<Entry> {
    let value = &record.value;
    let bytes = |name: &str| hex::decode(value[name].as_str()?).ok();
    let dropped = |item: &Value| {
        Some(Dropped {
            place: item["place"].as_u64()?.try_into().ok()?,
            event: item["event"].as_str()?.parse().ok()?,
        })
    };
    Some(match record.kind.as_str() {
        "batch" => Entry::Batch {
            header: bytes("header")?,
            dropped: value["dropped"]
                .as_array()?
                .iter()
                .map(dropped)
                .collect::<Option<_>>()?,
        },
        "event" => Entry::Event {
            signed: bytes("signed")?,
            outcome: Vec::new(),
        },
        "voters" => Entry::Voters {
            change: MemberChange {
                node: NodeId(value["change"]["node"].as_u64()?),
                standing: serde_json::from_value(value["change"]["standing"].clone()).ok()?,
            },
            voters: Vec::new(),
            learners: Vec::new(),
        },
        "recovery" => Entry::Recovery(Box::new(Request::from_file(&bytes("signed")?)?)),
        _ => return None,
    })
}
