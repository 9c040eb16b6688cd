//! Signed and published checkpoints never contradict each other, also across restarts.

use crate::checkers::log::Log;
use crate::failure::Failure;
use wattle_formats::genesis;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::keys::judge::SignatureVerifier;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::Note;
use wattle_formats::log::policy::Policy;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_ordered::{Map, Set};
use wattle_replica::message::SignedCheckpoint;
use wattle_replica::output::SignedHead;

/// What each node has stored, sent and published.
#[derive(Debug)]
pub(crate) struct Checkpoints {
    genesis: Genesis,
    /// All nodes that the park may ever have.
    nodes: Vec<NodeRecord>,
    stored: Map<NodeId, SignedHead>,
    published: Map<NodeId, u64>,
    verified: Set<Hash>,
    /// Cached by voter set, because building a policy costs as much as several signature checks.
    policies: Map<Vec<NodeId>, Policy>,
    verifier: SignatureVerifier,
}

fn fail(what: String) -> Result<(), Failure> {
    Err(Failure::correctness("checkpoints", what))
}

impl Checkpoints {
    /// A checker for a park.
    pub(crate) fn new(
        genesis: &Genesis,
        spares: &[NodeRecord],
        verifier: SignatureVerifier,
    ) -> Checkpoints {
        Checkpoints {
            genesis: genesis.clone(),
            nodes: genesis.body().nodes.iter().chain(spares).cloned().collect(),
            stored: Map::new(),
            published: Map::new(),
            verified: Set::new(),
            policies: Map::new(),
            verifier,
        }
    }

    /// A node stores the head that it is about to sign.
    ///
    /// # Errors
    /// If it is not larger than the node's previous head, or its root differs from the log's. The
    /// root is not checked if the leaves have not been appended yet.
    pub(crate) fn on_stored(
        &mut self,
        node: NodeId,
        head: SignedHead,
        log: &Log,
    ) -> Result<(), Failure> {
        if let Some(before) = self
            .stored
            .insert(node, head)
            .filter(|last| head.size <= last.size)
        {
            return fail(format!("node {node} stored {before:?} and now {head:?}"));
        }
        match log.root_at(head.size) {
            Some(_) => check_root(node, head.size, head.root, log),
            None => Ok(()),
        }
    }

    /// A node sends its signatures over a checkpoint.
    ///
    /// # Errors
    /// If it has stored no head as large, or the checkpoint is not of the log.
    pub(crate) fn on_sent(
        &self,
        node: NodeId,
        signed: &SignedCheckpoint,
        log: &Log,
    ) -> Result<(), Failure> {
        match self.stored.get(&node) {
            Some(head) if head.size > signed.size => {}
            Some(head) if head.size == signed.size && head.root == signed.root => {}
            stored => {
                let size = signed.size;
                return fail(format!(
                    "node {node} sent size {size} having stored {stored:?}"
                ));
            }
        }
        check_root(node, signed.size, signed.root, log)
    }

    /// A node publishes a note.
    ///
    /// # Errors
    /// If it is smaller than the node's previous one, does not match the log, or lacks a quorum of
    /// valid cosignatures.
    pub(crate) fn on_published(
        &mut self,
        node: NodeId,
        size: u64,
        note: &str,
        log: &Log,
    ) -> Result<(), Failure> {
        let before = self.published.insert(node, size).unwrap_or(0);
        if size < before {
            return fail(format!(
                "node {node} published size {before} and now {size}"
            ));
        }
        if !self.verified.insert(sha256(&[note.as_bytes()])) {
            return Ok(());
        }
        let parsed = match Note::parse(note.as_bytes()) {
            Ok(parsed) => parsed,
            Err(error) => return fail(format!("node {node} published no note: {error}")),
        };
        let checkpoint = match Checkpoint::parse(parsed.text()) {
            Ok(checkpoint) => checkpoint,
            Err(error) => return fail(format!("node {node} published no checkpoint: {error}")),
        };
        if checkpoint.size() != size {
            return fail(format!(
                "node {node} published {size} as {}",
                checkpoint.size()
            ));
        }
        let verifier = self.verifier.clone();
        let verdict = self.policy_at(size, log).evaluate_by(&verifier, &parsed);
        if !verdict.satisfied || !verdict.unknown.is_empty() {
            return fail(format!(
                "node {node} published a note that the policy refuses: {note}"
            ));
        }
        check_root(node, size, *checkpoint.root(), log)
    }

    /// The policy of the voters at a log size.
    fn policy_at(&mut self, size: u64, log: &Log) -> &Policy {
        let genesis = &self.genesis;
        let Some(voters) = log.voters_at(size) else {
            let founding = self.policies.entry(Vec::new());
            return founding.or_insert_with(|| genesis.policy());
        };
        let nodes = self.nodes.iter().filter(|node| voters.contains(&node.id));
        let nodes: Vec<NodeRecord> = nodes.cloned().collect();
        let ids = nodes.iter().map(|node| node.id).collect();
        let policy = || genesis::policy(genesis, &nodes);
        self.policies.entry(ids).or_insert_with(policy)
    }

    /// The size that a node published last.
    pub(crate) fn published_by(&self, node: NodeId) -> u64 {
        self.published.get(&node).copied().unwrap_or(0)
    }
}

fn check_root(node: NodeId, size: u64, root: Hash, log: &Log) -> Result<(), Failure> {
    let expected = log.root_at(size);
    if expected != Some(root) {
        return fail(format!(
            "node {node} has {root} at size {size}, the log has {expected:?}"
        ));
    }
    Ok(())
}
