//! Startup recovery from the newest snapshot, the Raft entries after it and the pending events.

use crate::config::{NodeKeys, StartError};
use crate::outbox::Outbox;
use crate::output::{Durable, Output, WriteBatch};
use crate::pending::PendingEvents;
use crate::position::{EntryId, SignedHead};
use crate::sealing::Sealing;
use crate::snapshot::{Roster, Snapshot};
use wattle_formats::admission::Admission;
use wattle_formats::event::SignedEvent;
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::PublicKey;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::receipt::Receipt;
use wattle_formats::registration::NodeId;
use wattle_state::ledger::{Ledger, SignatureCheck};

/// Where the replay of entries begins.
pub(crate) struct InitialState {
    pub(crate) ledger: Ledger,
    /// The last entry that is applied in it.
    pub(crate) applied: u64,
    pub(crate) roster: Roster,
    /// The stored log lacks the snapshot's entry: the node stopped during catch-up, after writing
    /// the snapshot but before resetting the log.
    is_restarted: bool,
}

impl InitialState {
    /// Loads the snapshot, if any, and reconciles the entries and hard state with it.
    pub(crate) fn read(
        genesis: &Genesis,
        durable: &mut Durable,
        loaded: Option<Ledger>,
    ) -> Result<InitialState, StartError> {
        check_entries(durable)?;
        let roster = founders(genesis);
        let Some(snapshot) = durable.snapshot.as_deref() else {
            if durable.start.index > 0 {
                return Err(without_snapshot(durable.start));
            }
            check_hard_state(durable)?;
            return Ok(InitialState {
                ledger: Ledger::found(genesis),
                applied: 0,
                roster,
                is_restarted: false,
            });
        };

        let entry = snapshot.head.entry;
        if durable.start.index > entry.index {
            return Err(without_snapshot(durable.start));
        }

        let beginning = InitialState {
            ledger: restore(genesis, snapshot, loaded)?,
            applied: entry.index,
            roster: snapshot.head.roster.clone(),
            is_restarted: term_of(durable, entry.index) != Some(entry.term),
        };
        if beginning.is_restarted {
            durable.start = entry;
            durable.entries.clear();
        }

        // A snapshot covers only committed entries, but the stored commit index may lag.
        durable.hard_state.commit = durable.hard_state.commit.max(entry.index);
        check_hard_state(durable)?;
        Ok(beginning)
    }

    /// Emits the genesis leaf or restores the snapshot's seals, and resets the stored log if
    /// needed.
    pub(crate) fn emit_outputs(
        &self,
        genesis: &Genesis,
        durable: &Durable,
        sealing: &mut Sealing,
        outbox: &mut Outbox,
    ) -> Result<(), StartError> {
        sealing.set_members(self.ledger.members());
        let Some(snapshot) = durable.snapshot.as_deref() else {
            outbox.push(Output::Append {
                first: 0,
                leaves: vec![genesis.leaf()],
            });
            return Ok(());
        };
        let checkpoint = |seal: &SignedHead| {
            Checkpoint::new(genesis.origin(), seal.size, seal.root)
                .map_err(|error| invalid_snapshot(snapshot, &error))
        };
        let seals: Result<Vec<_>, _> = snapshot.head.seals.iter().map(checkpoint).collect();
        sealing.resume(seals?, outbox);
        if self.is_restarted {
            outbox.persist(WriteBatch {
                restarted: Some(durable.start),
                hard_state: Some(durable.hard_state),
                ..WriteBatch::default()
            });
        }
        Ok(())
    }
}

/// The initial membership, from the genesis.
pub(crate) fn founders(genesis: &Genesis) -> Roster {
    Roster {
        voters: genesis.body().nodes.iter().map(|node| node.id).collect(),
        learners: Vec::new(),
    }
}

fn restore(
    genesis: &Genesis,
    snapshot: &Snapshot,
    loaded: Option<Ledger>,
) -> Result<Ledger, StartError> {
    let decode = || Ledger::restore_of(genesis, &snapshot.ledger, SignatureCheck::Verify);
    let ledger = loaded
        .map_or_else(decode, Ok)
        .map_err(|error| invalid_snapshot(snapshot, &error))?;
    if ledger.genesis().park() != genesis.park() {
        return Err(invalid_snapshot(snapshot, &"it belongs to another park"));
    }
    let size = ledger.size();
    let root = ledger.root();
    if (size, root) != (snapshot.head.size, snapshot.head.root) {
        let reason = format!("its ledger has size {size} and root {root}");
        return Err(invalid_snapshot(snapshot, &reason));
    }
    if snapshot.head.roster != Roster::of(&ledger.members().membership()) {
        let reason = "its ledger and header list different members";
        return Err(invalid_snapshot(snapshot, &reason));
    }
    Ok(ledger)
}

fn invalid_snapshot(snapshot: &Snapshot, reason: &dyn std::fmt::Display) -> StartError {
    StartError::Snapshot {
        index: snapshot.head.entry.index,
        reason: reason.to_string(),
    }
}

fn without_snapshot(start: EntryId) -> StartError {
    let reason = format!(
        "the Raft log starts after index {}, and no snapshot covers the gap",
        start.index
    );
    StartError::DurableInvalid { reason }
}

fn term_of(durable: &Durable, index: u64) -> Option<u64> {
    match index.checked_sub(durable.start.index + 1) {
        None => (index == durable.start.index).then_some(durable.start.term),
        Some(at) => durable
            .entries
            .get(usize::try_from(at).ok()?)
            .map(|entry| entry.term),
    }
}

/// Restores pending events and their receipts.
pub(crate) fn pending(node: NodeId, durable: &Durable) -> Result<PendingEvents, StartError> {
    let mut pending = PendingEvents::default();
    for stored in &durable.pending {
        let event = SignedEvent::parse(&stored.event).map_err(|rejection| {
            let reason = format!("invalid pending event: {}", rejection.name());
            StartError::DurableInvalid { reason }
        })?;
        pending.insert(event);
    }
    for stored in &durable.receipts {
        let receipt = Receipt::parse(&stored.receipt).map_err(|error| {
            let reason = format!("a receipt: {error}");
            StartError::DurableInvalid { reason }
        })?;
        pending.keep(receipt, node);
    }
    Ok(pending)
}

pub(crate) fn check_keys(
    genesis: &Genesis,
    node: NodeId,
    keys: &NodeKeys,
    registration: Option<&[u8]>,
) -> Result<(), StartError> {
    let nodes = &genesis.body().nodes;
    let founding = nodes.iter().find(|record| record.id == node).cloned();
    let shown = || {
        let admission = Admission::parse(registration?, &genesis.park())?;
        admission
            .nodes()
            .iter()
            .find(|record| record.id == node)
            .cloned()
    };
    let record = founding.or_else(shown);
    let record = record.ok_or(StartError::UnknownNode(node))?;
    for (role, key, expected) in [
        ("batch", &keys.batch, record.batch),
        ("log", &keys.log, record.log),
        ("cosigner", &keys.cosigner, record.cosigner),
        ("receipt", &keys.receipt, record.receipt),
    ] {
        if key.public() != expected {
            return Err(StartError::OtherKey { node, role });
        }
    }
    Ok(())
}

/// The key that registered this node, and the members that its registration lists.
pub(crate) fn introductions(
    genesis: &Genesis,
    registration: Option<&[u8]>,
) -> (Option<PublicKey>, Vec<NodeRecord>) {
    match registration.and_then(|file| Admission::parse(file, &genesis.park())) {
        Some(Admission::Registered { event, members }) => (Some(event.body().author), members),
        _ => (None, Vec::new()),
    }
}

fn check_entries(durable: &Durable) -> Result<(), StartError> {
    let invalid = |reason: String| Err(StartError::DurableInvalid { reason });
    let mut last_term = durable.start.term.max(1);
    for (expected, entry) in (durable.start.index + 1..).zip(&durable.entries) {
        if entry.index != expected {
            return invalid(format!("found entry {}, expected {expected}", entry.index));
        }
        if entry.term < last_term {
            return invalid(format!("the term decreases at entry {expected}"));
        }
        last_term = entry.term;
    }
    Ok(())
}

fn check_hard_state(durable: &Durable) -> Result<(), StartError> {
    let invalid = |reason: String| Err(StartError::DurableInvalid { reason });
    let hard_state = durable.hard_state;
    let last = durable.entries.last();
    let last = last.map_or(durable.start, |entry| EntryId {
        index: entry.index,
        term: entry.term,
    });
    if hard_state.commit > last.index {
        return invalid(format!(
            "the commit index is {}, but the entries end at {}",
            hard_state.commit, last.index
        ));
    }
    if hard_state.term < last.term {
        return invalid(format!(
            "term {} is lower than the last entry's term",
            hard_state.term
        ));
    }
    Ok(())
}
