//! One log: the same leaf at the same index on all nodes, ever, also across crashes.

use crate::failure::Failure;
use wattle_formats::entry::Entry;
use wattle_formats::hash::Hash;
use wattle_formats::log::proof::{HashReader, LeafMissing, prove_consistency};
use wattle_formats::log::tree::{Tree, leaf_hash, node_hash};
use wattle_formats::registration::NodeId;
use wattle_ordered::Map;
use wattle_replica::message::Piece;

/// The leaves that any node has appended, and each node's progress since its last start.
#[derive(Debug)]
pub(crate) struct Log {
    leaves: Vec<Vec<u8>>,
    hashes: Subtrees,
    tree: Tree,
    /// The root at each size, from 0 on.
    roots: Vec<Hash>,
    sizes: Map<NodeId, u64>,
    /// The voter sets, by the index of the leaf that records them.
    voters: Map<u64, Vec<NodeId>>,
}

impl Default for Log {
    fn default() -> Log {
        let tree = Tree::default();
        let roots = vec![tree.root()];
        Log {
            leaves: Vec::new(),
            hashes: Subtrees::default(),
            tree,
            roots,
            sizes: Map::new(),
            voters: Map::new(),
        }
    }
}

impl Log {
    /// A node starts from a snapshot of `size` leaves, and will append the later ones again.
    ///
    /// # Errors
    /// If the log never had this root at this size.
    pub(crate) fn on_start(&mut self, node: NodeId, size: u64, root: Hash) -> Result<(), Failure> {
        self.sizes.insert(node, size);
        if self.root_at(size) == Some(root) {
            return Ok(());
        }
        let what = format!("node {node} starts from {size} leaves with another root");
        Err(Failure::correctness("log", what))
    }

    /// A node appends leaves.
    ///
    /// # Errors
    /// If they leave a gap, or another leaf was ever at an index.
    pub(crate) fn on_append(
        &mut self,
        node: NodeId,
        first: u64,
        leaves: &[Vec<u8>],
    ) -> Result<(), Failure> {
        let fail = |what| Err(Failure::correctness("log", what));
        let size = self.sizes.entry(node).or_default();
        if first != *size {
            return fail(format!(
                "node {node} has {size} leaves and appends leaf {first}"
            ));
        }
        for (index, leaf) in (first..).zip(leaves) {
            match self.leaves.get(index as usize) {
                Some(before) if before != leaf => {
                    return fail(format!("node {node} has another leaf {index} than before"));
                }
                Some(_) => {}
                None => {
                    if let Ok(Entry::Voters { voters, .. }) = Entry::decode(leaf) {
                        self.voters.insert(index, voters);
                    }
                    let hash = leaf_hash(leaf);
                    self.tree.push(hash);
                    self.hashes.push(hash);
                    self.roots.push(self.tree.root());
                    self.leaves.push(leaf.clone());
                }
            }
        }
        *size += leaves.len() as u64;
        Ok(())
    }

    /// All leaves that any node ever appended.
    pub(crate) fn leaves(&self) -> &[Vec<u8>] {
        &self.leaves
    }

    /// A range of a node's leaves with a proof, as sent to a peer that is catching up.
    pub(crate) fn piece(&self, node: NodeId, first: u64, size: u64, most: u64) -> Option<Piece> {
        if size > self.size_of(node) || first >= size {
            return None;
        }
        let end = size.min(first + most);
        let range = usize::try_from(first).ok()?..usize::try_from(end).ok()?;
        let proof = prove_consistency(&mut &self.hashes, end, size).ok()?;
        Some(Piece {
            first,
            leaves: self.leaves[range].to_vec(),
            size,
            proof,
        })
    }

    /// The voters at a log size, or `None` if they are still those of the genesis.
    pub(crate) fn voters_at(&self, size: u64) -> Option<&[NodeId]> {
        let (_, voters) = self.voters.range(..size).next_back()?;
        Some(voters)
    }

    /// The root at a size that some node has reached.
    pub(crate) fn root_at(&self, size: u64) -> Option<Hash> {
        self.roots.get(usize::try_from(size).ok()?).copied()
    }

    /// How many leaves a node has appended since it was started.
    pub(crate) fn size_of(&self, node: NodeId) -> u64 {
        self.sizes.get(&node).copied().unwrap_or(0)
    }
}

/// The hashes of all complete subtrees by level, so that a proof does not rehash the log.
#[derive(Debug, Default)]
struct Subtrees(Map<u8, Vec<Hash>>);

impl Subtrees {
    fn push(&mut self, mut hash: Hash) {
        for level in 0..u8::MAX {
            let row = self.0.entry(level).or_default();
            row.push(hash);
            if !row.len().is_multiple_of(2) {
                return;
            }
            hash = node_hash(&row[row.len() - 2], &hash);
        }
    }
}

impl HashReader for &Subtrees {
    type Error = LeafMissing;

    fn subtree(&mut self, level: u8, index: u64) -> Result<Hash, LeafMissing> {
        let hash = self.0.get(&level).and_then(|row| row.get(index as usize));
        hash.copied().ok_or(LeafMissing {
            index: index << level,
        })
    }
}
