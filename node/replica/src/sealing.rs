//! Signs checkpoints, collects the peers' cosignatures, and publishes checkpoints that reach a
//! quorum.
//!
//! The ledger's rules determine where seals go, so all nodes sign the same sizes. A node signs a
//! size only after applying every entry up to it, and persists the head before sending the
//! signature. It never signs a smaller size than its last, and stops after a restart if its ledger
//! contradicts the root that it signed.

use crate::limits::{EARLY_PER_PEER_MAX, EVIDENCE_MAX, SEALS_KEPT_MAX};
use crate::message::{PeerMessage, SignedCheckpoint};
use crate::outbox::Outbox;
use crate::output::{Alarm, Finding, Output, WriteBatch};
use crate::position::SignedHead;
use std::sync::Arc;
use wattle_formats::evidence::Evidence;
use wattle_formats::genesis::{Genesis, policy};
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::keys::judge::SignatureVerifier;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::cosignature::Cosignature;
use wattle_formats::log::note::{Note, NoteSignature, SignatureType, key_id};
use wattle_formats::nodes::{NodeRecord, seal_quorum};
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;
use wattle_ordered::Map;
use wattle_state::registry::members::Members;

/// A checkpoint with its quorum of cosignatures.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sealed {
    /// Origin, size and root.
    pub checkpoint: Checkpoint,
    /// The signed note, as it is published.
    pub note: String,
    /// Who has cosigned.
    pub cosigners: Vec<NodeId>,
}

/// One size at which this node's log has a seal.
#[derive(Debug)]
struct Seal {
    checkpoint: Checkpoint,
    /// The voters at this seal. Only their signatures count.
    voters: Arc<[NodeRecord]>,
    signatures: Map<NodeId, SignedCheckpoint>,
}

/// This node's sealing state.
pub(crate) struct Sealing {
    node: NodeId,
    genesis: Genesis,
    log_key: SigningKey,
    cosigner_key: SigningKey,
    /// The current voters.
    voters: Arc<[NodeRecord]>,
    /// `voters` applies to seals larger than this size.
    voters_since: u64,
    /// The other members, who are sent signatures.
    peers: Vec<NodeId>,
    /// The last checkpoint that this node signed or, as a non-voter, published. It mirrors the
    /// persisted value, and only [`Self::sign`] and [`Self::persist_published_head`] change it.
    signed: Option<SignedHead>,
    /// Whether the ledger has been checked against `signed`.
    confirmed: bool,
    /// The last cosignature's timestamp, in seconds of park time. It never decreases.
    cosigned_at: u64,
    seals: Map<u64, Seal>,
    early: Map<NodeId, Map<u64, SignedCheckpoint>>,
    evidence: Map<(u64, NodeId), SignedCheckpoint>,
    sealed: Option<Sealed>,
    verifier: SignatureVerifier,
}

impl Sealing {
    pub(crate) fn new(
        genesis: &Genesis,
        node: NodeId,
        log_key: SigningKey,
        cosigner_key: SigningKey,
        signed: Option<SignedHead>,
    ) -> Sealing {
        Sealing {
            node,
            genesis: genesis.clone(),
            log_key,
            cosigner_key,
            voters: genesis.body().nodes.as_slice().into(),
            voters_since: 0,
            peers: others(genesis.body().nodes.iter().map(|record| record.id), node),
            signed,
            confirmed: signed.is_none(),
            cosigned_at: 0,
            seals: Map::new(),
            early: Map::new(),
            evidence: Map::new(),
            sealed: None,
            verifier: SignatureVerifier::default(),
        }
    }

    /// Sets the signature verifier.
    pub(crate) fn set_judge(&mut self, verifier: SignatureVerifier) {
        self.verifier = verifier;
    }

    /// Sets the voters and peers for subsequent seals.
    pub(crate) fn set_members(&mut self, members: &Members) {
        let membership = members.membership();
        self.voters = members.voters().into();
        self.voters_since = membership.since;
        self.peers = others(membership.members(), self.node);
        let peers = &self.peers;
        self.early.retain(|peer, _| peers.contains(peer));
    }

    /// The last checkpoint with a quorum.
    pub(crate) fn sealed(&self) -> Option<&Sealed> {
        self.sealed.as_ref()
    }

    /// The signatures known of a size, by node.
    pub(crate) fn signatures(&self, size: u64) -> Option<&Map<NodeId, SignedCheckpoint>> {
        self.seals.get(&size).map(|seal| &seal.signatures)
    }

    /// The last seals of the log, smallest first.
    pub(crate) fn heads(&self) -> Vec<SignedHead> {
        let head = |seal: &Seal| SignedHead {
            size: seal.checkpoint.size(),
            root: *seal.checkpoint.root(),
        };
        self.seals.values().map(head).collect()
    }

    /// Cosignatures of other roots than this node's own.
    #[cfg(test)]
    pub(crate) fn evidence(&self) -> impl Iterator<Item = (NodeId, &SignedCheckpoint)> {
        self.evidence
            .iter()
            .map(|((_, node), signed)| (*node, signed))
    }

    /// Restores the latest seals, smallest first, from this node's own snapshot.
    ///
    /// A node signs only seals that it has computed. Its signed head must therefore be one of
    /// these, precede all of them, or result from the entries after the snapshot.
    pub(crate) fn resume(&mut self, seals: Vec<Checkpoint>, outbox: &mut Outbox) {
        let oldest = seals.first().map_or(0, Checkpoint::size);
        let newest = seals.last().map_or(0, Checkpoint::size);
        if let Some(head) = self.signed {
            let is_here = |seal: &Checkpoint| {
                let found = (seal.size(), *seal.root());
                found == (head.size, head.root)
            };
            self.confirmed = head.size <= newest;
            if (oldest..=newest).contains(&head.size) && !seals.iter().any(is_here) {
                outbox.push(Output::Stop {
                    reason: contradiction(&head),
                });
                return;
            }
        }
        // Skip seals from before the last membership change, because their voters are unknown.
        let since = self.voters_since;
        self.seals.clear();
        for checkpoint in seals.into_iter().filter(|seal| seal.size() > since) {
            let seal = Seal {
                checkpoint,
                voters: Arc::clone(&self.voters),
                signatures: Map::new(),
            };
            self.seals.insert(seal.checkpoint.size(), seal);
        }
    }

    /// Records a new seal in the ledger, without signing it.
    pub(crate) fn on_seal(&mut self, checkpoint: Checkpoint, outbox: &mut Outbox) {
        let size = checkpoint.size();
        if let Some(head) = self.signed
            && !self.confirmed
        {
            let contradicts = size == head.size && *checkpoint.root() != head.root;
            if contradicts || size > head.size {
                outbox.push(Output::Stop {
                    reason: contradiction(&head),
                });
                return;
            }
            self.confirmed = size == head.size;
        }

        self.seals.insert(
            size,
            Seal {
                checkpoint,
                voters: Arc::clone(&self.voters),
                signatures: Map::new(),
            },
        );
        if self.seals.len() > SEALS_KEPT_MAX {
            self.seals.pop_first();
        }

        for peer in self.peers.clone() {
            let Some(early) = self.early.get_mut(&peer) else {
                continue;
            };
            let signed = early.remove(&size);
            early.retain(|early_size, _| *early_size > size);
            if let Some(signed) = signed
                && self.voter(size, peer).is_some()
            {
                self.compare(peer, signed, outbox);
            }
        }
        self.publish(size, outbox);
    }

    /// Signs the seal of this size and sends the signatures to all, unless a larger one was signed
    /// before.
    pub(crate) fn sign(&mut self, size: u64, now: Timestamp, outbox: &mut Outbox) {
        let votes = self.voter(size, self.node).is_some();
        let Some(seal) = self.seals.get_mut(&size) else {
            return;
        };
        if !votes {
            return;
        }
        if outbox.is_stopped() || self.signed.is_some_and(|head| size < head.size) {
            return;
        }

        let head = SignedHead {
            size,
            root: *seal.checkpoint.root(),
        };
        match self.signed {
            Some(before) if before.size == size => {
                assert_eq!(
                    before, head,
                    "a contradicting log has stopped the node already"
                );
            }
            _ => {
                // Persist first, so that the node cannot sign a conflicting head after a crash.
                let write = WriteBatch {
                    signed: Some(head),
                    ..WriteBatch::default()
                };
                outbox.persist(write);
            }
        }
        self.signed = Some(head);
        self.confirmed = true;

        self.cosigned_at = self.cosigned_at.max(now.0 / 1_000);
        let text = seal.checkpoint.text();
        let signed = SignedCheckpoint {
            size,
            root: head.root,
            log_signature: self.log_key.sign(text.as_bytes()),
            cosignature: Cosignature::sign(&text, self.cosigned_at, &self.cosigner_key)
                .expect("milliseconds of 64 bits are seconds that a cosignature can hold"),
            wants_answer: false,
        };
        seal.signatures.insert(self.node, signed);

        self.report_evidence(size, outbox);
        self.send_to_peers(size, false, outbox);
        self.publish(size, outbox);
    }

    /// Signs the last seal, as it stands after the log was replayed at start.
    pub(crate) fn sign_last(&mut self, now: Timestamp, outbox: &mut Outbox) {
        if let Some(size) = self.seals.last_key_value().map(|(size, _)| *size) {
            self.sign(size, now, outbox);
        }
    }

    /// Resends this node's latest signatures to peers whose own for that size are missing.
    pub(crate) fn send_again(&mut self, outbox: &mut Outbox) {
        if let Some(size) = self.last_own() {
            self.send_to_peers(size, true, outbox);
        }
    }

    /// Handles a peer's signatures. `log_size` is the size of this node's ledger.
    pub(crate) fn on_signatures(
        &mut self,
        from: NodeId,
        mut signed: SignedCheckpoint,
        log_size: u64,
        outbox: &mut Outbox,
    ) {
        if std::mem::take(&mut signed.wants_answer) {
            self.answer(from, signed.size, outbox);
        }
        if self.is_known(from, &signed) {
            return;
        }

        let oldest = self.seals.first_key_value().map_or(0, |(size, _)| *size);
        if signed.size <= log_size && signed.size < oldest {
            return;
        }
        if signed.size <= log_size && !self.seals.contains_key(&signed.size) {
            let reason = format!(
                "the peer signed size {}, where the ledger has no seal",
                signed.size
            );
            outbox.alarm(Alarm::PeerMessageRefused { from, reason });
            return;
        }

        let Some(record) = self.voter(signed.size, from).cloned() else {
            // One of the two nodes has yet to apply a membership change. A voter will resend.
            return;
        };
        if let Err(reason) = self.verify(&record, &signed) {
            outbox.alarm(Alarm::PeerMessageRefused { from, reason });
            return;
        }

        if signed.size > log_size {
            let early = self.early.entry(from).or_default();
            early.insert(signed.size, signed);
            if early.len() > EARLY_PER_PEER_MAX {
                early.pop_first();
            }
            return;
        }
        let size = signed.size;
        self.compare(from, signed, outbox);
        self.publish(size, outbox);
    }

    /// Records verified signatures for a local seal, as evidence if the roots differ. Stops the
    /// node if a quorum has signed another root.
    fn compare(&mut self, from: NodeId, signed: SignedCheckpoint, outbox: &mut Outbox) {
        let seal = self
            .seals
            .get_mut(&signed.size)
            .expect("the caller has looked for the seal");
        let size = signed.size;
        if *seal.checkpoint.root() == signed.root {
            seal.signatures.insert(from, signed);
            self.report_evidence(size, outbox);
            return;
        }
        if self.evidence.len() < EVIDENCE_MAX {
            self.evidence.insert((size, from), signed);
        }
        outbox.alarm(Alarm::RootsDiffer { peer: from, size });
        let voters = seal.voters.len();
        self.report_evidence(size, outbox);
        let against = self
            .evidence
            .range((size, NodeId(0))..=(size, NodeId(u64::MAX)))
            .filter(|(_, other)| other.root == signed.root)
            .count();
        if against >= seal_quorum(voters) {
            let reason = format!(
                "the root sealed by the quorum at size {size} differs from this node's; keep \
                 this node's data as evidence, and compare versions and ledgers before \
                 restarting"
            );
            outbox.push(Output::Stop { reason });
        }
    }

    fn publish(&mut self, size: u64, outbox: &mut Outbox) {
        let Some(seal) = self.seals.get(&size) else {
            return;
        };
        let count = seal.signatures.len();

        // A voter publishes only what it has signed. Its signed head is durable and never shrinks,
        // so it cannot publish a smaller checkpoint after a restart.
        let votes = seal.voters.iter().any(|record| record.id == self.node);
        let is_own = seal.signatures.contains_key(&self.node);
        if (votes && !is_own) || count < seal_quorum(seal.voters.len()) {
            return;
        }

        let is_news = self.sealed.as_ref().is_none_or(|sealed| {
            let before = (sealed.checkpoint.size(), sealed.cosigners.len());
            (size, count) > before
        });
        if !is_news {
            return;
        }
        if !votes && !self.persist_published_head(size, outbox) {
            return;
        }

        let seal = &self.seals[&size];
        let note = self
            .note(&seal.checkpoint, &seal.voters, &seal.signatures)
            .to_string();
        let cosigners = seal.signatures.keys().copied().collect();
        let checkpoint = seal.checkpoint.clone();
        self.sealed = Some(Sealed {
            checkpoint,
            note: note.clone(),
            cosigners,
        });
        outbox.push(Output::Publish { size, note });
    }

    /// Persists the head that a non-voter is about to publish, so that its checkpoints never shrink
    /// either. Returns `false` if the stored head is larger.
    fn persist_published_head(&mut self, size: u64, outbox: &mut Outbox) -> bool {
        let head = SignedHead {
            size,
            root: *self.seals[&size].checkpoint.root(),
        };
        match self.signed {
            Some(before) if before.size > size => return false,
            Some(before) if before.size == size => {}
            _ => outbox.persist(WriteBatch {
                signed: Some(head),
                ..WriteBatch::default()
            }),
        }
        self.signed = Some(head);
        self.confirmed = true;
        true
    }

    /// Emits evidence for each conflicting root at `size`, with all known signatures. There is no
    /// evidence until some node has also signed the local root.
    fn report_evidence(&self, size: u64, outbox: &mut Outbox) {
        let all = (size, NodeId(0))..=(size, NodeId(u64::MAX));
        let mut others: Map<Hash, Map<NodeId, SignedCheckpoint>> = Map::new();
        for ((_, node), signed) in self.evidence.range(all) {
            others
                .entry(signed.root)
                .or_default()
                .insert(*node, *signed);
        }
        let Some(seal) = self.seals.get(&size) else {
            return;
        };
        if others.is_empty() {
            return;
        }

        let own = self.note(&seal.checkpoint, &seal.voters, &seal.signatures);
        let known = policy(&self.genesis, &seal.voters);
        for (root, signatures) in others {
            let checkpoint = Checkpoint::new(self.genesis.origin(), size, root)
                .expect("the signatures over it were verified");
            let other = self.note(&checkpoint, &seal.voters, &signatures);
            let notes = [own.clone(), other];
            let heads = Evidence::two_heads_by(&known, &self.genesis, notes, Vec::new());
            if let Ok(evidence) = heads {
                outbox.push(Output::Found(Finding::Heads(Box::new(evidence))));
            }
        }
    }

    /// A checkpoint as a signed note: first the log's signatures, then the cosignatures.
    fn note(
        &self,
        checkpoint: &Checkpoint,
        voters: &[NodeRecord],
        signatures: &Map<NodeId, SignedCheckpoint>,
    ) -> Note {
        let origin = self.genesis.origin();
        let mut note = checkpoint.to_note();
        let signers = || {
            let records = voters.iter();
            records.filter_map(|record| Some((record, signatures.get(&record.id)?)))
        };
        let log_lines = signers().map(|(record, signed)| {
            let id = key_id(&origin, SignatureType::Ed25519, &record.log);
            NoteSignature::new(&*origin, id, signed.log_signature.0.to_vec())
                .expect("an origin is a name and a signature is not empty")
        });
        let cosignature_lines = signers().map(|(record, signed)| {
            let name = self.genesis.cosigner_name(record.id);
            let line = signed
                .cosignature
                .to_note_signature(&name, &record.cosigner);
            line.expect("an origin with an id is a name")
        });
        for line in log_lines.chain(cosignature_lines) {
            note.add(line).expect("seven voters have fourteen lines");
        }
        note
    }

    /// A voter's record at the seal of `size`, or among the current voters if that seal is unknown.
    fn voter(&self, size: u64, node: NodeId) -> Option<&NodeRecord> {
        let seal = self.seals.get(&size);
        let voters = seal.map_or(&self.voters, |seal| &seal.voters);
        voters.iter().find(|record| record.id == node)
    }

    fn verify(&self, record: &NodeRecord, signed: &SignedCheckpoint) -> Result<(), String> {
        let checkpoint = Checkpoint::new(self.genesis.origin(), signed.size, signed.root)
            .map_err(|error| error.to_string())?;
        let text = checkpoint.text();
        self.verifier
            .verify(&record.log, text.as_bytes(), &signed.log_signature)
            .map_err(|error| format!("invalid log signature: {error}"))?;
        signed
            .cosignature
            .verify_by(&self.verifier, &text, &record.cosigner)
            .map_err(|error| format!("invalid cosignature: {error}"))
    }

    /// Whether the peer's signatures for this size and root are already stored and need no check.
    fn is_known(&self, from: NodeId, signed: &SignedCheckpoint) -> bool {
        let of_log = self
            .seals
            .get(&signed.size)
            .and_then(|seal| seal.signatures.get(&from));
        let early = self
            .early
            .get(&from)
            .and_then(|early| early.get(&signed.size));
        let known = of_log
            .or(early)
            .or_else(|| self.evidence.get(&(signed.size, from)));
        known.is_some_and(|known| known.root == signed.root)
    }

    /// Sends a peer this node's signatures for `size`, or its latest ones if it has none for that
    /// size.
    fn answer(&self, to: NodeId, size: u64, outbox: &mut Outbox) {
        let own = |size: u64| self.seals.get(&size)?.signatures.get(&self.node);
        let latest = || own(self.last_own()?);
        if let Some(signed) = own(size).or_else(latest) {
            outbox.send(to, &PeerMessage::Cosignature(*signed));
        }
    }

    fn last_own(&self) -> Option<u64> {
        let own = |seal: &Seal| seal.signatures.contains_key(&self.node);
        self.seals
            .iter()
            .rev()
            .find(|(_, seal)| own(seal))
            .map(|(size, _)| *size)
    }

    /// Sends this node's signatures to all peers. With `only_missing`, sends them only to peers
    /// whose signatures are missing, and requests those.
    fn send_to_peers(&self, size: u64, only_missing: bool, outbox: &mut Outbox) {
        let seal = &self.seals[&size];
        let own = seal.signatures[&self.node];
        for peer in self.peers.iter().copied() {
            let missing = !seal.signatures.contains_key(&peer);
            if missing || !only_missing {
                let signed = SignedCheckpoint {
                    wants_answer: only_missing,
                    ..own
                };
                outbox.send(peer, &PeerMessage::Cosignature(signed));
            }
        }
    }
}

fn others(all: impl Iterator<Item = NodeId>, node: NodeId) -> Vec<NodeId> {
    all.filter(|id| *id != node).collect()
}

fn contradiction(head: &SignedHead) -> String {
    format!(
        "this node signed size {} with root {}, but its ledger no longer matches, so its data \
         was mixed up or rewritten; keep the data as evidence and rejoin under a new id",
        head.size, head.root
    )
}

#[cfg(test)]
mod tests;
