//! Recorded evidence of double-signing, and the resulting convictions and key freezes.
//!
//! See rules.md, section 22. A node submits the evidence, and every replica verifies it against the
//! nodes and keys registered in the log. Only a signer's own two conflicting signatures can convict
//! it, and each conviction is recorded once.

use crate::foreign::RecordingContext;
use crate::rows::parts;
use crate::rows::table::Table;
use crate::{Facts, State, table_number};
use bincode::{Decode, Encode};
use serde::Serialize;
use wattle_formats::derived::Fact;
use wattle_formats::evidence::{Contradiction, Evidence, Subject};
use wattle_formats::genesis::{Genesis, policy};
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::{CONVICTIONS_PER_KEY_MAX, EVIDENCE_RECORDED_BYTES_MAX};
use wattle_formats::registration::{MeterId, NodeId, ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;
use wattle_ordered::Set;

/// The location of recorded evidence in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct RecordedEvidence {
    /// SHA-256 of the evidence file, which is stored in the event's leaf.
    pub evidence: Hash,
    /// Time of the batch that recorded it.
    pub recorded_at: Timestamp,
    /// Index of the event's leaf.
    pub leaf: u64,
    /// The node that submitted it.
    pub node: NodeId,
}

/// Two conflicting tree heads that one node signed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct ConvictedNode {
    /// The size of the smaller tree.
    pub first_size: u64,
    /// Its root.
    pub first_root: Hash,
    /// The size of the larger tree.
    pub second_size: u64,
    /// Its root.
    pub second_root: Hash,
    /// The evidence.
    pub recorded: RecordedEvidence,
}

/// A meter key that signed two events with the same sequence number. Its events are rejected until
/// the registrar unfreezes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct FrozenByEvidence {
    /// The meter it signed for.
    pub meter: MeterId,
    /// The sequence that it used twice.
    pub sequence: u64,
}

/// Who is convicted by recorded evidence.
#[derive(Debug, Clone)]
pub struct Convictions {
    keys: Table<(PublicKey, u64), RecordedEvidence>,
    nodes: Table<NodeId, ConvictedNode>,
    frozen: Table<PublicKey, FrozenByEvidence>,
}

parts!(Convictions {
    keys,
    nodes,
    frozen
});

impl Default for Convictions {
    fn default() -> Convictions {
        Convictions {
            keys: Table::new(table_number::CONVICTED_KEYS),
            nodes: Table::new(table_number::CONVICTED_NODES),
            frozen: Table::new(table_number::KEYS_FROZEN_BY_EVIDENCE),
        }
    }
}

/// The new convictions that a piece of evidence would add.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewConvictions {
    evidence: Hash,
    whom: Offender,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Offender {
    Key {
        key: PublicKey,
        role: Role,
        sequence: u64,
        is_in_force: bool,
    },
    Nodes {
        nodes: Set<NodeId>,
        first: (u64, Hash),
        second: (u64, Hash),
    },
}

impl Convictions {
    /// Keys with the sequences that they used twice.
    pub fn keys(&self) -> &Table<(PublicKey, u64), RecordedEvidence> {
        &self.keys
    }

    /// Nodes with the first two heads that convicted each.
    pub fn nodes(&self) -> &Table<NodeId, ConvictedNode> {
        &self.nodes
    }

    /// Meter keys that evidence has frozen and that the registrar has not unfrozen.
    pub fn frozen(&self) -> &Table<PublicKey, FrozenByEvidence> {
        &self.frozen
    }

    /// The location in the log of the evidence about a subject, if any is recorded.
    pub fn recorded(&self, subject: &Subject) -> Option<RecordedEvidence> {
        match subject {
            Subject::Events { key, sequence } => self.keys.get(&(*key, *sequence)).copied(),
            Subject::Heads { first, second } => {
                let mut rows = self.nodes.iter().map(|(_, row)| row);
                let same = rows.find(|row| {
                    (row.first_size, row.first_root) == *first
                        && (row.second_size, row.second_root) == *second
                });
                same.map(|row| row.recorded)
            }
        }
    }

    fn is_full(&self, key: &PublicKey) -> bool {
        let of_key = self.keys.range((*key, 0)..=(*key, u64::MAX));
        of_key.count() >= CONVICTIONS_PER_KEY_MAX
    }
}

impl State {
    /// Whether a key is frozen because it signed two readings for one interval, or two events with
    /// one sequence number. Only the registrar can unfreeze it.
    pub fn is_frozen(&self, key: &PublicKey) -> bool {
        self.readings.is_frozen(key) || self.convictions.frozen.contains(key)
    }

    /// Unfreezes a key. Its convictions stay on record.
    pub(crate) fn lift_freeze(&mut self, key: &PublicKey) -> Result<(), Rejection> {
        let of_readings = self.readings.lift_freeze(key);
        let of_evidence = self.convictions.frozen.remove(key).is_some();
        if of_readings || of_evidence {
            Ok(())
        } else {
            Err(Rejection::KeyNotFrozen)
        }
    }

    /// Verifies an evidence file, and returns the convictions that recording it would add.
    ///
    /// # Errors
    /// The rejection that submitting the evidence would get.
    pub fn judge_evidence(
        &self,
        genesis: &Genesis,
        file: &[u8],
    ) -> Result<NewConvictions, Rejection> {
        if file.len() > EVIDENCE_RECORDED_BYTES_MAX {
            return Err(Rejection::EvidenceTooLarge);
        }
        let evidence = Evidence::parse(file).map_err(|_| Rejection::EvidenceProvesNothing)?;
        if evidence.genesis().park() != genesis.park() {
            return Err(Rejection::EvidenceProvesNothing);
        }

        let members = self.registry.members();
        let nodes: Vec<_> = members.records().cloned().collect();
        let policy = policy(genesis, &nodes);
        let verdict = evidence.judge(Some(&policy));
        let verdict = verdict.map_err(|_| Rejection::EvidenceProvesNothing)?;

        let whom = match (verdict.contradiction, evidence.subject()) {
            (Contradiction::Events { key, sequence, .. }, _) => self.convict_key(key, sequence)?,
            (Contradiction::Heads { convicted, .. }, Subject::Heads { first, second }) => {
                let signed = |key: &PublicKey| {
                    let mut nodes = nodes.iter();
                    nodes.find(|node| node.log == *key || node.cosigner == *key)
                };
                let nodes = convicted.iter().filter_map(|signer| signed(&signer.key));
                let nodes = self.convict_nodes(nodes.map(|node| node.id).collect())?;
                Offender::Nodes {
                    nodes,
                    first,
                    second,
                }
            }
            (Contradiction::Heads { .. }, Subject::Events { .. }) => {
                unreachable!("evidence about heads has heads for its subject")
            }
        };

        Ok(NewConvictions {
            evidence: sha256(&[file]),
            whom,
        })
    }

    fn convict_key(&self, key: PublicKey, sequence: u64) -> Result<Offender, Rejection> {
        let record = self.registry.keys().get(&key);
        let record = record.ok_or(Rejection::EvidenceAboutStranger)?;
        let is_known = self.convictions.keys.contains(&(key, sequence));
        if is_known || self.convictions.is_full(&key) {
            return Err(Rejection::EvidenceKnown);
        }
        Ok(Offender::Key {
            key,
            role: record.role,
            sequence,
            is_in_force: record.revoked.is_none(),
        })
    }

    fn convict_nodes(&self, signed: Set<NodeId>) -> Result<Set<NodeId>, Rejection> {
        if signed.is_empty() {
            return Err(Rejection::EvidenceConvictsNobody);
        }
        let known = |node: &NodeId| self.convictions.nodes.contains(node);
        let news: Set<NodeId> = signed.into_iter().filter(|node| !known(node)).collect();
        if news.is_empty() {
            Err(Rejection::EvidenceKnown)
        } else {
            Ok(news)
        }
    }

    /// Records the convictions that [`State::judge_evidence`] returned. This cannot fail.
    pub(crate) fn record_evidence(
        &mut self,
        convictions: NewConvictions,
        recording: RecordingContext,
        facts: &mut Facts,
    ) {
        let evidence = convictions.evidence;
        let recorded = RecordedEvidence {
            evidence,
            recorded_at: recording.time,
            leaf: recording.leaf,
            node: recording.node,
        };

        match convictions.whom {
            Offender::Key {
                key,
                role,
                sequence,
                is_in_force,
            } => {
                self.convictions.keys.insert((key, sequence), recorded);
                let mut frozen = false;
                if let (Role::Meter(meter), true) = (role, is_in_force) {
                    let row = FrozenByEvidence { meter, sequence };
                    self.convictions.frozen.insert(key, row);
                    frozen = true;
                }
                let fact = Fact::KeyConvicted {
                    key,
                    role,
                    sequence,
                    evidence,
                    frozen,
                };
                facts.push((participant_of_role(role), fact));
            }
            Offender::Nodes {
                nodes,
                first,
                second,
            } => {
                let row = ConvictedNode {
                    first_size: first.0,
                    first_root: first.1,
                    second_size: second.0,
                    second_root: second.1,
                    recorded,
                };
                for node in &nodes {
                    self.convictions.nodes.insert(*node, row);
                }
                let fact = Fact::NodesConvicted {
                    nodes: nodes.into_iter().collect(),
                    first_size: first.0,
                    first_root: first.1,
                    second_size: second.0,
                    second_root: second.1,
                    evidence,
                };
                facts.push((None, fact));
            }
        }
    }
}

/// The participant that a convicted key signs for, or `None` for the park.
fn participant_of_role(role: Role) -> Option<ParticipantId> {
    match role {
        Role::Tenant(participant) | Role::Delegate(participant) => Some(participant),
        Role::Registrar
        | Role::Treasurer
        | Role::Regulator
        | Role::Clerk
        | Role::Meter(_)
        | Role::Node(_) => None,
    }
}
