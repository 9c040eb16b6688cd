//! A round that costs only what is new: it checks hashes and the voters' signatures, and leaves the
//! replay to the next full round.

use std::path::{Path, PathBuf};

use wattle_client::export::tail::{self, Tail};
use wattle_client::retrying;
use wattle_client::{Client, export};
use wattle_formats::export::unsealed;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::log::Policy;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::Note;
use wattle_formats::log::tree::{Tree, leaf_hash};
use wattle_verify::content::check_part;

use super::full::{SCRUBBED_ENTRIES, lock, state_file};
use super::position::Position;
use crate::shared::client::park::Park;
use crate::shared::exports::verified;
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

/// A backup between two full rounds.
pub(super) struct Follower {
    out: PathBuf,
    /// What the last full round recorded, which changes if someone runs another.
    position: Vec<u8>,
    note: String,
    sealed: u64,
    /// All its entries, sealed or not.
    tree: Tree,
    /// `None` while it has no unsealed entries.
    tail: Option<Tail>,
    /// The hash of those entries as they were written.
    tail_hash: Hash,
    policy: Policy,
    /// The next of the older entries to check for damage.
    scrubbed: u64,
}

impl Follower {
    pub(super) fn after_full_round(
        out: &Path,
        park: &Park<'_>,
    ) -> Result<Option<Follower>, Failure> {
        let path = state_file(out, park.settings.data_dir()?).with_extension("position");
        Ok(folder::read_json(&path)?.and_then(
            |Position {
                 sealed,
                 size,
                 edge,
                 policy,
             }| {
                let tree = Tree::from_edge(size, edge)?;
                Some(Follower {
                    out: out.to_owned(),
                    position: retrying::read(&path).ok()?,
                    note: retrying::read_to_string(out.join("checkpoint")).ok()?,
                    sealed,
                    // A day's rounds may not reach every entry, so each day starts somewhere else.
                    scrubbed: u64::from_le_bytes(*tree.root().0.first_chunk()?) % sealed.max(1),
                    tail: (size > sealed).then(|| Tail::starting_at(size)),
                    tail_hash: tail_hash(out),
                    tree,
                    policy: policy.parse().ok()?,
                })
            },
        ))
    }

    /// Returns `None` if a full round is needed, as after damage, a restore or a change of voters.
    pub(super) fn advance(
        mut self,
        client: &Client,
        mut options: export::Options,
        park: &Park<'_>,
    ) -> Option<Follower> {
        let data_dir = park.settings.data_dir().ok()?;
        let _lock = lock(&self.out, data_dir).ok()?;
        (retrying::read(state_file(&self.out, data_dir).with_extension("position")).ok()?
            == self.position)
            .then_some(())?;
        (retrying::read_to_string(self.out.join("checkpoint")).ok()? == self.note).then_some(())?;
        // A stick that was pulled may have lost its unsealed entries, and a bad one changed them.
        (export::Backup::read(&self.out)?.entries == self.tree.size()).then_some(())?;
        (tail_hash(&self.out) == self.tail_hash).then_some(())?;
        // The checkpoint comes first, so that the entries reach at least as far.
        let note = client.checkpoint().ok()?;
        let parsed = Note::parse(note.as_bytes()).ok()?;
        let checkpoint = Checkpoint::parse(parsed.text()).ok()?;
        let status = client.status().ok()?;
        let sealed = checkpoint.size().max(self.sealed);
        let known = self.tree.size();
        let mut new = Vec::new();
        while self.tree.size() < status.tree_size {
            let page = client.leaves(self.tree.size(), status.tree_size - self.tree.size());
            for leaf in page.ok().filter(|it| !it.is_empty())? {
                self.tree.push(leaf_hash(&leaf));
                new.extend((self.tree.size() > sealed).then_some(leaf));
            }
        }
        (self.tree.root() == status.root).then_some(())?;
        if sealed > self.sealed {
            self.policy.evaluate(&parsed).satisfied.then_some(())?;
            options.skips_older = true;
            export::export_at(client, &note, &self.out, options).ok()?;
            if self.check(&checkpoint).is_none() {
                export::revert(&self.out, &self.note, &checkpoint).ok()?;
                return None;
            }
            (self.note, self.sealed) = (note, sealed);
            self.tail = self.tail.filter(|_| known > sealed);
        } else {
            // An idle park's backup can be damaged too.
            self.check(&Checkpoint::parse(Note::parse(self.note.as_bytes()).ok()?.text()).ok()?)?;
            if new.is_empty() {
                return Some(self);
            }
        }
        self.save_unsealed(new)
    }

    /// Compares the copied entries, and some older ones, with the checkpoint.
    fn check(&mut self, checkpoint: &Checkpoint) -> Option<()> {
        let files = verified::open(&self.out, []).ok()?;
        let older = self.scrubbed..self.scrubbed + SCRUBBED_ENTRIES;
        self.scrubbed = if older.end < self.sealed {
            older.end
        } else {
            0
        };
        [self.sealed.saturating_sub(1)..checkpoint.size(), older]
            .into_iter()
            .try_for_each(|entries| check_part(&files, checkpoint, entries, &mut |_| {}).ok())
    }

    fn save_unsealed(mut self, new: Vec<Vec<u8>>) -> Option<Follower> {
        match &mut self.tail {
            Some(tail) if self.out.join(unsealed::FILE).exists() => {
                tail.append(&self.out, new).ok()?
            }
            Some(_) => return None,
            None => self.tail = Some(Tail::replace(&self.out, self.sealed, new).ok()?),
        }
        self.tail_hash = tail_hash(&self.out);
        Some(self)
    }
}

fn tail_hash(backup: &Path) -> Hash {
    let tail = tail::joined(|name| Ok(retrying::read(backup.join(name)).ok()));
    sha256(&[&tail.ok().flatten().unwrap_or_default()])
}
