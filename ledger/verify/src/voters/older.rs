//! Checks the older checkpoints that an export keeps beside its own.

use wattle_formats::export::CHECKPOINT_BYTES_MAX;
use wattle_formats::genesis;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::{Note, NoteSignature};
use wattle_formats::log::policy::Policy;
use wattle_state::ledger::Ledger;

use super::{OLDER_FOLDER, SignedCheckpoint, sizes_after};
use crate::claim::{Claim, Findings};
use crate::reason::reason;
use crate::start::{Prefix, prefix};

impl SignedCheckpoint<'_> {
    /// A damaged one fails the form check. One that has a stranger's signature, such as that of an
    /// unknown witness, or that belongs to another history, is listed as not covered. So are all of
    /// them without a `ledger` to name their signers.
    pub(crate) fn judge_older(&self, ledger: Option<&Ledger>, findings: &mut Findings) {
        let signers = ledger.map(|ledger| {
            let own = |node| genesis::policy(ledger.genesis(), std::slice::from_ref(node));
            let mut all = Vec::from_iter(ledger.members().records().map(own));
            all.push(self.policy.clone());
            all
        });

        let sizes = sizes_after(self.source, 0).into_iter();
        for size in sizes.filter(|size| *size <= self.checkpoint.size()) {
            let path = format!("{OLDER_FOLDER}{size}");
            let Some(signers) = &signers else {
                findings.not_covered.push(path);
                continue;
            };
            let read = self.read_older(&path, signers);
            let Some((older, has_stranger)) = read.filter(|(own, _)| own.size() == size) else {
                let reason = reason!("`{0}` is damaged or has an invalid signature", path);
                findings.fail(Claim::Form, None, reason);
                continue;
            };
            let relation = prefix(self.source, size, older.root(), self.checkpoint);
            if has_stranger || matches!(relation, Prefix::Contradicted(_)) {
                findings.not_covered.push(path);
            }
        }
    }

    /// The checkpoint, and whether a stranger has signed it too. `None` if it is damaged.
    fn read_older(&self, path: &str, signers: &[Policy]) -> Option<(Checkpoint, bool)> {
        let bytes = self.source.read(path, CHECKPOINT_BYTES_MAX).ok()??;
        let note = Note::parse(&bytes).ok()?;
        let keys = Vec::from_iter(signers.iter().flat_map(|policy| {
            let logs = policy.logs().iter().map(|log| &log.key);
            logs.chain(policy.witnesses().iter().map(|witness| &witness.key))
        }));

        let is_known = |line: &&NoteSignature| keys.iter().any(|key| key.is_named_by(line));
        let unknown = Vec::from_iter(note.signatures().iter().filter(|line| !is_known(line)));
        // A changed byte leaves either the name or the ID of a known key.
        let is_changed = |line: &&NoteSignature| {
            let mut all = keys.iter();
            all.any(|key| key.name() == line.name() || key.id() == line.key_id())
        };
        let is_sound = !unknown.iter().any(is_changed)
            && signers
                .iter()
                .all(|policy| policy.evaluate(&note).bad.is_empty());

        let older = Checkpoint::parse(note.text()).ok().filter(|_| is_sound)?;
        Some((older, !unknown.is_empty()))
    }
}
