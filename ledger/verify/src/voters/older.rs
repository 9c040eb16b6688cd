//! Checks the older checkpoints that an export keeps beside its own.

use wattle_formats::export::CHECKPOINT_BYTES_MAX;
use wattle_formats::genesis;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::Note;
use wattle_formats::log::policy::Policy;
use wattle_state::ledger::Ledger;

use super::{OLDER_FOLDER, SignedCheckpoint, sizes_after};
use crate::claim::{Claim, Findings};
use crate::reason::reason;
use crate::start::{Prefix, prefix};

impl SignedCheckpoint<'_> {
    /// A damaged one fails the form check. One that is sound but belongs to another history is
    /// listed as not covered, and so are all of them without a `ledger` to name their signers.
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
            let Some(older) = self
                .read_older(&path, signers)
                .filter(|own| own.size() == size)
            else {
                let reason = reason!("`{0}` is damaged or has an invalid signature", path);
                findings.fail(Claim::Form, None, reason);
                continue;
            };
            let relation = prefix(self.source, size, older.root(), self.checkpoint);
            if matches!(relation, Prefix::Contradicted(_)) {
                findings.not_covered.push(path);
            }
        }
    }

    /// `None` unless each of its signatures is a valid one by one of the `signers`.
    fn read_older(&self, path: &str, signers: &[Policy]) -> Option<Checkpoint> {
        let bytes = self.source.read(path, CHECKPOINT_BYTES_MAX).ok()??;
        let note = Note::parse(&bytes).ok()?;
        let verdicts = Vec::from_iter(signers.iter().map(|policy| policy.evaluate(&note)));

        let is_unknown = |line| {
            verdicts
                .iter()
                .all(|verdict| verdict.unknown.contains(line))
        };
        let is_sound = verdicts.iter().all(|verdict| verdict.bad.is_empty())
            && !verdicts[0].unknown.iter().any(is_unknown);
        Checkpoint::parse(note.text()).ok().filter(|_| is_sound)
    }
}
