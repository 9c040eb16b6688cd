//! Turns the replica's findings into self-contained evidence files.

use super::EvidenceStore;
use crate::history::History;
use std::io;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::evidence::{Contradiction, Evidence, Subject};
use wattle_formats::genesis;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::EVIDENCE_REGISTRATIONS_MAX;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::Role;
use wattle_ordered::Set;
use wattle_replica::output::Finding;
use wattle_state::ledger::Ledger;

impl EvidenceStore {
    /// Builds the evidence for a finding, if it is worth storing. The first event with that
    /// sequence number and the key's registrations are read from the log.
    ///
    /// # Errors
    /// If the history cannot be read.
    pub(crate) fn of_finding(
        &self,
        finding: Finding,
        ledger: &Ledger,
        history: &History,
    ) -> io::Result<Option<Evidence>> {
        let (leaf, event) = match finding {
            Finding::Heads(evidence) => {
                return Ok(Some(with_node_registrations(*evidence, ledger, history)?));
            }
            Finding::SequenceUsed { leaf, event } => (leaf, *event),
        };
        let key = event.body().author;
        let sequence = event.body().sequence;
        if !self.wants(&Subject::Events { key, sequence }) || is_tenant_or_browser_key(ledger, &key)
        {
            return Ok(None);
        }
        let Some(first) = event_at(history, leaf)? else {
            return Ok(None);
        };
        let registrations = registrations(ledger, history, &event.body().author)?;
        let genesis = ledger.genesis();
        // This fails only for two signatures over the same body, which is not a contradiction.
        Ok(Evidence::two_events(genesis, registrations, first, event).ok())
    }
}

/// Whether a tenant or a browser signed. Using two computers or tabs at once is no misconduct: only
/// one of the two events is recorded, and the other is signed again.
fn is_tenant_or_browser_key(ledger: &Ledger, key: &PublicKey) -> bool {
    let record = ledger.state().registry.keys().get(key);
    matches!(
        record.map(|record| record.role),
        Some(Role::Tenant(_) | Role::Delegate(_) | Role::Clerk)
    )
}

fn event_at(history: &History, leaf: u64) -> io::Result<Option<SignedEvent>> {
    let bytes = history.entry(leaf).map_err(io::Error::other)?;
    Ok(bytes.and_then(|bytes| match Entry::decode(&bytes) {
        Ok(Entry::Event { signed, .. }) => SignedEvent::parse(&signed).ok(),
        _ => None,
    }))
}

/// Adds the registrations of signers that are not in the genesis, so that the evidence can be
/// checked against the genesis alone. If that is impossible, returns the evidence unchanged.
fn with_node_registrations(
    evidence: Evidence,
    ledger: &Ledger,
    history: &History,
) -> io::Result<Evidence> {
    let members = ledger.members();
    let nodes: Vec<NodeRecord> = members.records().cloned().collect();
    let policy = genesis::policy(ledger.genesis(), &nodes);
    let Ok(verdict) = evidence.judge(Some(&policy)) else {
        return Ok(evidence);
    };
    let Contradiction::Heads { first, second, .. } = verdict.contradiction else {
        return Ok(evidence);
    };
    let signers = first.signers.union(&second.signers);
    let keys: Set<PublicKey> = signers.map(|signer| signer.key).collect();
    let mut chain: Vec<SignedEvent> = Vec::new();
    for (_, row) in members.registered().iter() {
        let record = &row.record;
        if !keys.contains(&record.log) && !keys.contains(&record.cosigner) {
            continue;
        }
        let Some(registration) = event_at(history, row.leaf)? else {
            return Ok(evidence);
        };
        let author = registration.body().author;
        let before = registrations(ledger, history, &author)?;
        for event in before.into_iter().chain([registration]) {
            if !chain.contains(&event) {
                chain.push(event);
            }
        }
    }
    if chain.is_empty() {
        return Ok(evidence);
    }
    let whole = evidence.clone().with_registrations(chain, Some(&policy));
    Ok(whole.unwrap_or(evidence))
}

/// The chain of registration events from a genesis key to the author. It is empty if it cannot be
/// established, and the evidence then convicts an anonymous key.
fn registrations(
    ledger: &Ledger,
    history: &History,
    author: &PublicKey,
) -> io::Result<Vec<SignedEvent>> {
    let body = ledger.genesis().body();
    let founding = [body.registrar, body.treasurer, body.regulator];
    let mut chain = Vec::new();
    let mut author = *author;
    while !founding.contains(&author) {
        let record = ledger.state().registry.keys().get(&author);
        let added = match record {
            Some(record) if chain.len() < EVIDENCE_REGISTRATIONS_MAX => record.added,
            _ => return Ok(Vec::new()),
        };
        let is_provable = |event: &SignedEvent| !matches!(event.body().action, Action::Recovery(_));
        let Some(registration) = event_at(history, added)?.filter(is_provable) else {
            return Ok(Vec::new());
        };
        author = registration.body().author;
        chain.push(registration);
    }
    chain.reverse();
    Ok(chain)
}
