//! The binary trie whose root commits to the whole state.
//!
//! A key's path is SHA-256 of its bytes, read from the most significant bit. An empty subtree's
//! hash is 32 zero bytes; a subtree with one leaf has the leaf's hash, however deep it lies; any
//! other is `SHA-256(0x03 ‖ left ‖ right)`. A leaf is `SHA-256(0x02 ‖ path ‖ SHA-256(value))`. The
//! root therefore depends only on the content, not on the order of insertion, and a change rehashes
//! only its own path.

use std::sync::Arc;
use wattle_formats::hash::{Hash, sha256, sha256_pair};

/// A Merkle trie that buffers changes until the root is requested, so that each changed subtree is
/// visited and hashed once.
#[derive(Debug, Clone, Default)]
pub struct Trie {
    root: Node,
    /// Pending changes. The last change to a path wins.
    changes: Vec<Change>,
}

/// A path and its new leaf hash, or `None` for a deletion.
type Change = (Hash, Option<Hash>);

#[derive(Debug, Clone, Default)]
enum Node {
    #[default]
    Empty,
    Leaf {
        path: Hash,
        hash: Hash,
    },
    /// At least two leaves lie below. Copies of the trie share unchanged subtrees.
    Branch {
        hash: Hash,
        children: Arc<[Node; 2]>,
    },
}

impl Trie {
    /// Sets a key to a value.
    pub fn insert(&mut self, key: &[u8], value: &[u8]) {
        let path = sha256(&[key]);
        let hash = sha256_pair(0x02, &path, &sha256(&[value]));
        self.changes.push((path, Some(hash)));
    }

    /// Removes a key. Removing an absent key has no effect.
    pub fn remove(&mut self, key: &[u8]) {
        self.changes.push((sha256(&[key]), None));
    }

    /// The hash that commits to the content.
    pub fn root(&mut self) -> Hash {
        let mut changes = std::mem::take(&mut self.changes);
        // Put the newest first, so that deduplication keeps each path's last change.
        changes.reverse();
        changes.sort_by_key(|(path, _)| *path);
        changes.dedup_by_key(|(path, _)| *path);
        self.root.apply(&changes, 0);
        self.root.hash()
    }
}

fn bit(path: &Hash, depth: usize) -> usize {
    usize::from(path.0[depth / 8] >> (7 - depth % 8) & 1)
}

/// Splits sorted paths that share their first `depth` bits into the left and right subtrees.
fn split<T>(sorted: &[(Hash, T)], depth: usize) -> [&[(Hash, T)]; 2] {
    let left = match sorted {
        [(path, _)] => 1 - bit(path, depth),
        _ => sorted.partition_point(|(path, _)| bit(path, depth) == 0),
    };
    sorted.split_at(left).into()
}

impl Node {
    fn hash(&self) -> Hash {
        match self {
            Node::Empty => Hash::ZERO,
            Node::Leaf { hash, .. } | Node::Branch { hash, .. } => *hash,
        }
    }

    /// Builds a subtree from leaves that are sorted by path and share their first `depth` bits.
    fn build(leaves: &[(Hash, Hash)], depth: usize) -> Node {
        match leaves {
            [] => Node::Empty,
            [(path, hash)] => Node::Leaf {
                path: *path,
                hash: *hash,
            },
            _ => {
                let [left, right] = split(leaves, depth);
                let children = [Node::build(left, depth + 1), Node::build(right, depth + 1)];
                Node::branch(Arc::new(children))
            }
        }
    }

    fn branch(children: Arc<[Node; 2]>) -> Node {
        let hash = Hash::ZERO;
        let mut node = Node::Branch { hash, children };
        node.settle();
        node
    }

    /// Rehashes a branch whose children changed, or collapses it if at most one leaf remains.
    fn settle(&mut self) {
        let Node::Branch { hash, children } = self else {
            return;
        };
        match &**children {
            [Node::Empty, only @ (Node::Empty | Node::Leaf { .. })]
            | [only @ Node::Leaf { .. }, Node::Empty] => *self = only.clone(),
            [left, right] => *hash = sha256_pair(0x03, &left.hash(), &right.hash()),
        }
    }

    /// Applies changes to the subtree. Their paths must be sorted and distinct, and share the
    /// subtree's first `depth` bits.
    fn apply(&mut self, changes: &[Change], depth: usize) {
        match self {
            Node::Branch { children, .. } => {
                let children = Arc::make_mut(children);
                let [left, right] = split(changes, depth);
                if !left.is_empty() {
                    children[0].apply(left, depth + 1);
                }
                if !right.is_empty() {
                    children[1].apply(right, depth + 1);
                }
                self.settle();
            }
            Node::Leaf { path, hash } => {
                let leaves = merge_leaves((*path, *hash), changes);
                *self = Node::build(&leaves, depth);
            }
            Node::Empty => {
                let leaves: Vec<(Hash, Hash)> = changes.iter().filter_map(leaf).collect();
                *self = Node::build(&leaves, depth);
            }
        }
    }
}

fn leaf((path, hash): &Change) -> Option<(Hash, Hash)> {
    hash.map(|hash| (*path, hash))
}

/// Merges changes with one existing leaf, and returns the resulting leaves sorted by path.
fn merge_leaves(old: (Hash, Hash), changes: &[Change]) -> Vec<(Hash, Hash)> {
    let place = changes.partition_point(|(path, _)| *path < old.0);
    let is_changed = changes.get(place).is_some_and(|(path, _)| *path == old.0);
    let (before, after) = changes.split_at(place);
    let kept = (!is_changed).then_some(old);
    let before = before.iter().filter_map(leaf);
    before
        .chain(kept)
        .chain(after.iter().filter_map(leaf))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    /// A direct implementation of the root's definition, without caching.
    fn reference(leaves: &[(Hash, Hash)], depth: usize) -> Hash {
        match leaves {
            [] => Hash::ZERO,
            [(_, hash)] => *hash,
            _ => {
                let (left, right): (Vec<_>, Vec<_>) =
                    leaves.iter().partition(|(path, _)| bit(path, depth) == 0);
                sha256(&[
                    &[0x03],
                    &reference(&left, depth + 1).0,
                    &reference(&right, depth + 1).0,
                ])
            }
        }
    }

    proptest! {
        #[test]
        fn incremental_trie_root_matches_the_reference_implementation(
            rounds in prop::collection::vec(
                prop::collection::vec((0u8..40, prop::option::of(any::<u16>())), 0..12),
                0..40,
            )
        ) {
            let mut trie = Trie::default();
            let mut content = BTreeMap::new();
            for round in rounds {
                for (key, value) in round {
                    match value {
                        Some(value) => {
                            trie.insert(&[key], &value.to_le_bytes());
                            content.insert(key, value);
                        }
                        None => {
                            trie.remove(&[key]);
                            content.remove(&key);
                        }
                    }
                }
                let leaves: Vec<(Hash, Hash)> = content
                    .iter()
                    .map(|(key, value)| {
                        let path = sha256(&[&[*key]]);
                        let value = sha256(&[&value.to_le_bytes()]);
                        (path, sha256(&[&[0x02], &path.0, &value.0]))
                    })
                    .collect();
                prop_assert_eq!(trie.root(), reference(&leaves, 0));
            }
        }
    }

    #[test]
    fn an_empty_trie_has_the_zero_root() {
        assert_eq!(Trie::default().root(), Hash::ZERO);
    }
}
