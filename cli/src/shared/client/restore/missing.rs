//! The events that another copy of the ledger had confirmed, and that the park lacks.
//!
//! Somebody may have entered them again, so none is resent. They stay listed until the ledger has
//! their actions, or the office dismisses them.

use std::path::Path;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::outbox::repeats;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::hex;
use wattle_reports::payment;

use super::replay::describe;
use crate::shared::client::park::{EXPORT_KEYS, Park};
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::exports::ledger_copy::LedgerCopy;
use crate::shared::files::{folder, meter_file};
use crate::shared::terminal::failure::{Exit, Failure};

pub(crate) const FILE: &str = "not-restored.json";

/// The list in an office's data directory.
pub(crate) struct Missing<'a> {
    office: &'a Path,
    events: Vec<MissingEvent>,
}

struct MissingEvent {
    event: SignedEvent,
    /// The entry from which the ledger has yet to be searched for it.
    next: u64,
}

#[derive(Default, Serialize, Deserialize)]
struct MissingFile {
    /// Each event in hexadecimal, with its next entry.
    events: Vec<(String, u64)>,
}

impl<'a> Missing<'a> {
    pub(crate) fn read(office: &'a Path) -> Result<Missing<'a>, Failure> {
        let file: Option<MissingFile> = folder::read_checked_json(&office.join(FILE))?;
        let events = file.unwrap_or_default().events.into_iter();
        let events = events.filter_map(|(text, next)| {
            let event = SignedEvent::parse(&hex::decode(&text).ok()?).ok()?;
            Some(MissingEvent { event, next })
        });
        Ok(Missing {
            office,
            events: events.collect(),
        })
    }

    /// Adds events of a history that agrees with the park's up to the entry `common`.
    pub(crate) fn add(&mut self, events: Vec<SignedEvent>, common: u64) {
        for event in events {
            if self.events.iter().all(|listed| listed.event != event) {
                self.events.push(MissingEvent {
                    event,
                    next: common,
                });
            }
        }
    }

    /// Drops those whose actions the ledger has. Each of its events accounts for one.
    pub(crate) fn search(&mut self, ledger: &LedgerCopy) -> Result<(), Failure> {
        let Some(from) = self.events.iter().map(|listed| listed.next).min() else {
            return Ok(());
        };

        let mut next = from;
        for entry in ledger.entries(from)? {
            if let Some(new) = accepted_event(entry?) {
                let mut listed = self.events.iter();
                let found = listed.position(|old| old.next <= next && is_same(&new, &old.event));
                found.map(|place| self.events.remove(place));
            }
            next += 1;
            if self.events.is_empty() {
                break;
            }
        }
        for listed in &mut self.events {
            listed.next = listed.next.max(next);
        }
        Ok(())
    }

    pub(crate) fn save(&self) -> Result<(), Failure> {
        let path = self.office.join(FILE);
        // An empty list also replaces the backup's copy.
        if self.events.is_empty() && !path.exists() {
            return Ok(());
        }
        let events = self.events.iter();
        let events = events.map(|listed| (hex::encode(listed.event.bytes()), listed.next));
        let events = events.collect();
        folder::write_checked_json(&path, &MissingFile { events })
    }

    /// One line for each event.
    pub(crate) fn lines(&self) -> Result<Vec<String>, Failure> {
        if self.events.is_empty() {
            return Ok(Vec::new());
        }
        let genesis = read_genesis(&self.office.join(GENESIS_FILE))?;
        let offset = genesis.body().utc_offset_minutes;
        let events = self.events.iter();
        Ok(events
            .map(|listed| describe(&listed.event, offset))
            .collect())
    }
}

/// What is still missing. Without an office key, nothing is found to be entered again.
pub(crate) fn current(park: &Park<'_>) -> Result<Vec<String>, Failure> {
    let mut missing = Missing::read(park.settings.data_dir()?)?;
    if !missing.events.is_empty()
        && let Ok(key) = park.first_key(&EXPORT_KEYS)
        && missing
            .search(&LedgerCopy::Running(Box::new(park.private_client(key))))
            .is_ok()
    {
        missing.save()?;
    }
    missing.lines()
}

/// Fails while any event is missing. With `dismiss`, they are listed for the last time.
pub(crate) fn check(park: &Park<'_>, dismiss: bool) -> Result<(), Failure> {
    let lines = current(park);
    if dismiss {
        let reason = tr!("the park lacks it");
        let lines = lines.iter().flatten();
        let lines = lines.map(|line| tr!("dismissed: {0}: {1}", line, reason));
        meter_file::show(&Vec::from_iter(lines));
        let office = park.settings.data_dir()?;
        let events = Vec::new();
        return Missing { office, events }.save();
    }

    let lines = lines?;
    if lines.is_empty() {
        return Ok(());
    }
    Err(Failure::new(Exit::Failure, text(&lines), remedy()))
}

/// Tells the user at either end of a rejoin.
pub(crate) fn warn(lines: &[String]) {
    if !lines.is_empty() {
        inform!(
            "{}",
            tr!("warning: {}", tr!("{0}; {1}", text(lines), remedy()))
        );
    }
}

pub(crate) fn text(lines: &[String]) -> String {
    tr!(
        "the park lacks {n} event that was confirmed: {0}"
            | "the park lacks {n} events that were confirmed: {0}" % lines.len(),
        lines.join("; ")
    )
}

pub(crate) fn remedy() -> String {
    tr!(
        "enter each again at the office, or dismiss them there with: wattle outbox resend --dismiss"
    )
}

/// The event in an entry, if it had any effect.
pub(crate) fn accepted_event(entry: Entry) -> Option<SignedEvent> {
    match entry {
        Entry::Event { signed, outcome } if outcome.contains(&0) => {
            SignedEvent::parse(&signed).ok()
        }
        _ => None,
    }
}

fn is_same(new: &SignedEvent, old: &SignedEvent) -> bool {
    let payment = |event: &SignedEvent| without_date(&event.body().action);
    repeats(new, old) || payment(new).is_some_and(|new| Some(new) == payment(old))
}

/// A payment that is entered again may state another day in its reference.
fn without_date(action: &Action) -> Option<Action> {
    let mut action = action.clone();
    let (Action::Deposit { reference, .. }
    | Action::Withdraw { reference, .. }
    | Action::ReversePayment { reference, .. }) = &mut action
    else {
        return None;
    };
    *reference = payment::split(reference).0.to_owned();
    Some(action)
}
