//! Compares the ledger of a node that is set aside with the park's, before that node is forgotten.
//!
//! The machine sends some roots of its ledger. The office answers with the greatest size at which
//! the park agrees. The machine then sends its later events, and the office says which are missing.

use std::io;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::hash::Hash;
use wattle_formats::hex;
use wattle_formats::recovery::Operation;
use wattle_words::shown;
use wattle_words::text::printable;

use super::{Channel, Report};
use crate::shared::changes::review::warn;
use crate::shared::client::restore::missing::{self, Missing, accepted_event};
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::exports::ledger_copy::LedgerCopy;
use crate::shared::terminal::failure::Failure;

/// The directory of a stopped node, whose unsealed entries are saved.
pub(crate) struct RetiredNode {
    directory: PathBuf,
    park: Hash,
    ledger: LedgerCopy,
}

impl RetiredNode {
    /// Returns `None` if the directory has no ledger of this park.
    pub(crate) fn open(directory: &Path, park: Hash) -> Option<RetiredNode> {
        let genesis = read_genesis(&directory.join(GENESIS_FILE));
        if genesis.is_ok_and(|genesis| genesis.park() != park) {
            return None;
        }
        Some(RetiredNode {
            directory: directory.to_owned(),
            park,
            ledger: LedgerCopy::of_node(directory.to_owned()).ok()?,
        })
    }

    /// The machine's side.
    pub(crate) fn send(&self, channel: &mut Channel) -> io::Result<()> {
        channel.send(&Report::Retired(self.ledger.roots()))?;
        for event in self.events_from(channel.receive()?) {
            channel.send(&hex::encode(event.bytes()))?;
        }
        channel.send(&())?;

        let lines: Vec<String> = channel.receive()?;
        missing::warn(&Vec::from_iter(lines.iter().map(|line| printable(line))));
        Ok(())
    }

    /// Both sides, for the office's own node.
    pub(crate) fn compare(&self, park: &LedgerCopy, office: &Path) -> Result<(), Failure> {
        let common = park.common_size(&self.ledger.roots());
        list(self.events_from(common), common, park, office).map(drop)
    }

    fn events_from(&self, first: u64) -> Vec<SignedEvent> {
        let mut events = Vec::new();
        let mut read = || {
            for entry in self.ledger.entries(first).ok()? {
                if let Some(event) = accepted_event(entry.ok()?).filter(needs_a_person) {
                    event.verify(&self.park).ok()?;
                    events.push(event);
                }
            }
            Some(())
        };
        if read().is_none() {
            warn(&tr!(
                "the ledger in {} is damaged, so it may have further events that the park lacks",
                shown::path(&self.directory)
            ));
        }
        events
    }
}

/// The office's side.
pub(super) fn receive(
    roots: &[(u64, Hash)],
    park: &LedgerCopy,
    office: &Path,
    channel: &mut Channel,
) -> Result<(), Failure> {
    let id = read_genesis(&office.join(GENESIS_FILE))?.park();
    let common = park.common_size(roots);
    channel.send(&common)?;

    let mut events = Vec::new();
    while let Some(text) = channel.receive::<Option<String>>()? {
        let event = hex::decode(&text).ok();
        let event = event.and_then(|bytes| SignedEvent::parse(&bytes).ok());
        events.extend(event.filter(|event| event.verify(&id).is_ok()));
    }
    Ok(channel.send(&list(events, common, park, office)?)?)
}

fn list(
    events: Vec<SignedEvent>,
    common: u64,
    park: &LedgerCopy,
    office: &Path,
) -> Result<Vec<String>, Failure> {
    let mut missing = Missing::read(office)?;
    missing.add(events, common);
    missing.search(park)?;
    missing.save()?;

    let lines = missing.lines()?;
    missing::warn(&lines);
    Ok(lines)
}

/// Gateways resend their readings, orders lapse, and the park has its own nodes.
fn needs_a_person(event: &SignedEvent) -> bool {
    match &event.body().action {
        Action::SubmitReadings(_)
        | Action::SubmitEnergy(_)
        | Action::PlaceOrders(_)
        | Action::PlaceOrdersWith(_)
        | Action::PlaceImmediate(_)
        | Action::PlaceBundle { .. }
        | Action::ChangeOrders(_)
        | Action::CancelOrders(_)
        | Action::CancelBundle { .. }
        | Action::CancelAll { .. }
        | Action::RegisterNode(_)
        | Action::SetNodeStanding { .. }
        | Action::RecordCheckpoint { .. } => false,
        Action::Recovery(request) => request.operation != Operation::Finish,
        _ => true,
    }
}
