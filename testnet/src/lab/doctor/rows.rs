//! A malicious quorum, which signs an unreachable state and the log after it.

use wattle_formats::codec;
use wattle_formats::log::Tree;
use wattle_formats::log::tree::leaf_hash;
use wattle_fuzz::mutate::Mutator;
use wattle_fuzz::rows::{Row, change, forge, rows_of};
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_verify::start::StartProof;

use super::part::{START, STATE};
use super::{ForgedExport, Forger};

impl Forger {
    /// The partial export with altered opening rows, resealed and re-signed, followed by the
    /// original log. `None` if the rows are unchanged. Changes to rows that the log overwrites are
    /// undetectable, so the verifier is only required to terminate normally.
    ///
    /// # Panics
    /// If the honest state cannot be read.
    #[must_use]
    pub(crate) fn forge_rows(&self, seed: u64) -> Option<ForgedExport> {
        let honest = &self.part.files;
        let rows = |bytes: &[u8]| -> Vec<Row> {
            let ledger = Ledger::restore(bytes, SignatureCheck::AlreadyVerified);
            rows_of(&ledger.expect("the honest state can be read"))
        };
        let before = rows(&honest.0[STATE]);
        let [earlier_state, _] = &self.part.other;
        let other = rows(earlier_state);
        let mut mutator = Mutator::new(seed);
        let mut changed = before.clone();
        change(&mut mutator, &mut changed, &other);
        if changed == before {
            return None;
        }
        let mut leaves = self.recording.leaves().to_vec();
        let last = self.part.from - 1;
        let mut tree = Tree::default();
        for leaf in &leaves[..last] {
            tree.push(leaf_hash(leaf));
        }
        let forged = forge(self.recording.genesis(), &tree, changed);
        let proof = codec::decode::<StartProof>(&honest.0[START]);
        let mut proof = proof.expect("the honest start can be read");
        proof.seal.clone_from(&forged.seal);
        leaves[last] = forged.seal;
        let mut files = honest.clone();
        files.0.retain(|path, _| !path.starts_with("tile/"));
        files.0.extend(self.recording.resigned(&leaves));
        files.0.insert(STATE.to_owned(), forged.snapshot);
        files.0.insert(START.to_owned(), codec::encode(&proof));
        Some(ForgedExport {
            what: format!("{} fabricated rows, re-signed", forged.rows),
            files,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_verify::claim::{Claim, Status};

    #[test]
    fn forged_opening_states_are_mostly_detected_and_never_panic() {
        let forger = Forger::prepare().unwrap();
        let mut refused = 0;
        let mut followed = 0;
        let mut passed = 0;
        for seed in 0..300 {
            let Some(doctored) = forger.forge_rows(seed) else {
                continue;
            };
            let report = forger.judge(&doctored.files);
            let failed = |claim: Claim| {
                let mut of = report.claims.iter();
                of.any(|it| it.claim == claim.name() && it.status == Status::Failed)
            };
            // The hashes and signatures are valid, so any failure is due to the rows.
            assert!(
                !failed(Claim::Quorum) && !failed(Claim::BytesToRoot),
                "seed {seed}"
            );
            if report.is_ok() {
                passed += 1;
                continue;
            }
            if failed(Claim::Replay) {
                followed += 1;
            } else {
                refused += 1;
            }
        }
        assert!(refused > 50 && followed > 50, "{refused} {followed}");
        // Values that the next batch overwrites, such as the clock's time, are undetectable.
        assert!(passed < 20, "{passed} states passed");
    }
}
