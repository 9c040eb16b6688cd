//! Restores in an export, and what they mean for someone who saw the ledger before them.

use crate::claim::{Claim, Finding, Report, Status};
use crate::reason::reason;
use crate::start::read_state;
use crate::summary::Summary;
use crate::view::ViewEntries;
use crate::voters::VoterHistory;
use serde::Serialize;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::export::{
    self, Entries, EntriesError, IndexedEntry, Source, is_cut, tile_bytes,
};
use wattle_formats::genesis::{Genesis, policy};
use wattle_formats::hash::Hash;
use wattle_formats::log::{Checkpoint, Note, Policy, TileHashes, proof};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::recovery::{Record, Restore};
use wattle_formats::registration::NodeId;
use wattle_ordered::Set;
use wattle_state::ledger::Ledger;

/// A point from which the ledger was continued on new voters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Recovered {
    /// The number of entries kept.
    pub size: u64,
    /// Their root hash.
    pub root: Hash,
    /// The ID with which regulators and witnesses accept the restore.
    pub id: Hash,
}

/// Entries that someone saw and that a restore discarded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Discarded {
    /// The restore.
    #[serde(flatten)]
    pub restore: Recovered,
    /// The size that was seen, which is greater than the restore's.
    pub seen: u64,
}

/// The nodes and restores that an export claims. Only a verification shows that they are valid.
#[derive(Debug)]
pub struct Lineage {
    genesis: Genesis,
    /// Each node with the entry that added it.
    nodes: Vec<(u64, NodeRecord)>,
    voters: VoterHistory,
    restores: Vec<Recovered>,
}

impl Recovered {
    fn new(id: Hash, restore: &Restore) -> Recovered {
        Recovered {
            size: restore.size,
            root: restore.root,
            id,
        }
    }

    pub(crate) fn of(record: &Record) -> Option<Recovered> {
        Some(Recovered::new(record.id, record.operation.restore()?))
    }
}

impl Lineage {
    /// Scans a full export, a cut or a view.
    ///
    /// # Errors
    /// A description of what cannot be read.
    pub fn read(source: &dyn Source) -> Result<Lineage, Box<dyn std::error::Error>> {
        if let Some(mut entries) = ViewEntries::open(source)? {
            let Some(Entry::Genesis(signed)) = entries.next().transpose()?.map(|first| first.entry)
            else {
                return Err(EntriesError::NoGenesis.into());
            };
            return Ok(Lineage::found(&Genesis::parse(&signed)?).after(entries)?);
        }

        let opening = if is_cut(source)? {
            read_state(source).map_err(|reason| reason.to_string())?
        } else {
            Ledger::found(&export::genesis(source)?)
        };
        let members = opening.members();
        let added = |id| members.registered().get(&id).map_or(0, |row| row.leaf);
        let records = opening.state().registry.recovery().records();
        let mut lineage = Lineage {
            nodes: members
                .records()
                .map(|node| (added(node.id), node.clone()))
                .collect(),
            restores: records.filter_map(Recovered::of).collect(),
            ..Lineage::found(opening.genesis())
        };
        lineage.voters.skip_to(&opening);

        Ok(lineage.after(Entries::open_partial(source)?.starting_at(opening.size()))?)
    }

    fn after(
        mut self,
        entries: impl Iterator<Item = Result<IndexedEntry, EntriesError>>,
    ) -> Result<Lineage, EntriesError> {
        for entry in entries {
            let entry = entry?;
            self.take(entry.index, &entry.entry);
        }
        Ok(self)
    }

    /// A new park's, whose founding nodes all vote.
    pub(crate) fn found(genesis: &Genesis) -> Lineage {
        let founders = &genesis.body().nodes;
        Lineage {
            genesis: genesis.clone(),
            nodes: founders.iter().map(|node| (0, node.clone())).collect(),
            voters: VoterHistory::found(genesis),
            restores: Vec::new(),
        }
    }

    /// Applies the next entry of an export or a view.
    pub(crate) fn take(&mut self, index: u64, entry: &Entry) {
        self.voters.take(index, entry);
        match entry {
            Entry::Event { signed, outcome } if *outcome == [0] => {
                if let Ok(event) = SignedEvent::parse(signed)
                    && let Action::RegisterNode(node) = &event.body().action
                {
                    self.nodes.push((index, node.clone()));
                }
            }
            Entry::Recovery(request) => {
                if let Some(restore) = request
                    .operation
                    .restore()
                    .filter(|restore| restore.size == index)
                {
                    self.nodes
                        .extend(restore.voters.iter().map(|node| (index, node.clone())));
                    self.restores.push(Recovered::new(request.id(), restore));
                }
            }
            _ => {}
        }
    }

    /// Whether a quorum of the voters of any one time has signed a checkpoint.
    pub fn has_sealed(&self, note: &Note) -> bool {
        let sets = self.voters.sets().iter();
        let mut policies = sets.filter_map(|set| self.policy_of_voters(&set.voters));
        policies.any(|policy| policy.evaluate(note).satisfied)
    }

    /// Whether the export has a restore.
    pub fn has_restore(&self, id: Hash) -> bool {
        self.restores.iter().any(|restore| restore.id == id)
    }

    /// The export's genesis.
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// The policy of the last voters. Their authority derives from the genesis alone, so this
    /// suits an operator's own backup, but not a regulator.
    pub fn policy(&self) -> Option<Policy> {
        self.policy_of_voters(&self.voters.sets().last()?.voters)
    }

    fn policy_of_voters(&self, voters: &[NodeId]) -> Option<Policy> {
        let nodes = self.nodes.iter();
        let nodes = nodes.filter(|(_, node)| voters.contains(&node.id));
        self.policy_of(&nodes.map(|(_, node)| node.clone()).collect::<Vec<_>>())
    }

    fn policy_of(&self, nodes: &[NodeRecord]) -> Option<Policy> {
        let mut ids = Set::new();
        let mut keys = Set::new();
        let are_valid = (1..=wattle_formats::limits::VOTERS_MAX).contains(&nodes.len())
            && nodes.iter().all(|node| {
                ids.insert(node.id)
                    && node
                        .keys()
                        .iter()
                        .all(|(_, key)| key.check().is_ok() && keys.insert(*key))
            });
        are_valid.then(|| policy(&self.genesis, nodes))
    }

    /// The entries that added the known nodes which signed a note.
    fn signers(&self, note: &Note) -> impl Iterator<Item = u64> {
        self.nodes.iter().filter_map(|(added, node)| {
            let verdict = self.policy_of(std::slice::from_ref(node))?.evaluate(note);
            (!verdict.log_signatures.is_empty() || !verdict.cosigned.is_empty()).then_some(*added)
        })
    }
}

/// The restore that explains why an export does not contain a signed checkpoint. There is none if
/// nodes from the same side of the restore signed both, because that is a fork.
pub fn discards(source: &dyn Source, note: &Note) -> Option<Discarded> {
    let seen = Checkpoint::parse(note.text()).ok()?;
    let (own, lineage) = diverging(source, &seen)?;
    let newest = lineage.signers(note).max().unwrap_or(0);
    let restore = *lineage
        .restores
        .iter()
        .find(|restore| restore.size > newest)?;
    (!shares_signer(&own, note) && restore.size < seen.size()).then_some(Discarded {
        restore,
        seen: seen.size(),
    })
}

/// Whether one of the park's nodes has signed both checkpoints. A witness may follow a restore.
pub(crate) fn shares_signer(one: &Note, other: &Note) -> bool {
    let origin = one.text().lines().next().unwrap_or_default();
    let mut lines = one.signatures().iter();
    lines.any(|line| {
        let mut others = other.signatures().iter();
        line.name().starts_with(origin)
            && others.any(|other| (other.name(), other.key_id()) == (line.name(), line.key_id()))
    })
}

/// Whether an export's hash tiles contain a checkpoint.
pub fn contains(source: &dyn Source, seen: &Checkpoint) -> bool {
    export::checkpoint(source).is_ok_and(|(_, own)| {
        let mut hashes = TileHashes::new(own.size(), |path| {
            tile_bytes(source, *path).map(|(_, bytes)| bytes)
        });
        seen.size() <= own.size()
            && proof::root(&mut hashes, seen.size()).is_ok_and(|root| root == *seen.root())
    })
}

/// Whether a checkpoint is in the part of an export that a restore kept. The current policy does
/// not know its signers.
pub fn precedes_restore(source: &dyn Source, seen: &Checkpoint) -> bool {
    contains(source, seen)
        && Lineage::read(source).is_ok_and(|lineage| {
            lineage
                .restores
                .iter()
                .any(|restore| seen.size() <= restore.size)
        })
}

/// Like [`discards`], for the result of an earlier verification.
pub(crate) fn discards_ledger(source: &dyn Source, kept: &Ledger) -> Option<Discarded> {
    let (_, lineage) = diverging(source, &kept.checkpoint())?;
    let known = kept.state().registry.recovery();
    let is_new = |restore: &&Recovered| known.records().all(|record| record.id != restore.id);
    let restore = *lineage.restores.iter().find(is_new)?;
    (restore.size < kept.size()).then_some(Discarded {
        restore,
        seen: kept.size(),
    })
}

fn diverging(source: &dyn Source, seen: &Checkpoint) -> Option<(Note, Lineage)> {
    let (note, own) = export::checkpoint(source).ok()?;
    if own.origin() != seen.origin() || contains(source, seen) {
        return None;
    }
    Some((note, Lineage::read(source).ok()?))
}

impl Summary {
    pub(crate) fn list_recovery(&mut self, records: &[Record]) {
        self.recovered = records.iter().filter_map(Recovered::of).collect();
        self.recovery = records.to_vec();
    }
}

impl Report {
    /// Fails the history check because a restore discarded entries that the caller had seen.
    pub fn discard(&mut self, discarded: Discarded) {
        let claim = Claim::History.name();
        let message = reason!(
            "a restore kept only the first {0} of the {1} entries that were seen before",
            discarded.restore.size,
            discarded.seen
        );
        self.claims.retain(|finding| finding.claim != claim);
        self.claims.push(Finding {
            claim,
            status: Status::Failed,
            entry: None,
            reason: message.to_string(),
            message,
        });
        self.discarded = Some(discarded);
        self.records.clear();
    }
}
