//! The same forgeries on a partial export.

use wattle_formats::codec;
use wattle_formats::entry::Entry;
use wattle_formats::log::Policy;
use wattle_fuzz::mutate::Mutator;
use wattle_ordered::Map;
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_verify::cut::{CutAt, cut, find_seal};
use wattle_verify::start::StartProof;

use super::{Files, ForgedExport, Forger};

/// The path of the state, which is short in a small park.
pub(super) const STATE: &str = "state/00000";
/// The path of the proof of the seal that commits to that state.
pub(super) const START: &str = "start";

/// The honest part.
pub(super) struct Part {
    pub(super) files: Files,
    /// Entries before it.
    pub(super) from: usize,
    /// State and start at an earlier seal.
    pub(super) other: [Vec<u8>; 2],
}

impl Part {
    /// Cuts the export after a seal in its middle.
    pub(super) fn of(whole: &Files, policy: &Policy, leaves: usize) -> anyhow::Result<Self> {
        let (from, files) = cut_at(whole, policy, leaves * 2 / 3)?;
        let (earlier, other) = cut_at(whole, policy, from - 1)?;
        assert!(earlier < from, "the log has two seals by then");
        let other = [STATE, START].map(|path| other.0[path].clone());
        Ok(Self { files, from, other })
    }
}

fn cut_at(whole: &Files, policy: &Policy, most: usize) -> anyhow::Result<(usize, Files)> {
    let seal = find_seal(whole, CutAt::Size(most as u64))?;
    let mut files = Files(Map::new());
    let sink = &mut |path: &str, bytes: &[u8]| {
        files.0.insert(path.to_owned(), bytes.to_vec());
        Ok(())
    };
    cut(whole, policy, &seal, sink, &mut |_| {})?;
    Ok((usize::try_from(seal.size)?, files))
}

impl Forger {
    /// The mutation of the partial export for a seed. `None` if nothing changed, or if the result
    /// is the valid full export.
    #[must_use]
    pub(crate) fn forge_part(&self, seed: u64) -> Option<ForgedExport> {
        let mut rng = Mutator::new(seed);
        let honest = &self.part.files;
        let doctored = match rng.below(4) {
            0 | 1 => super::without_keys(honest, &mut rng),
            2 => self.forge_opening_state(&mut rng),
            _ => self.forge_later_leaves(&mut rng),
        };
        // The small log fits in one bundle, so without `start` the part is the full export.
        let is_whole = !doctored.files.0.contains_key(START);
        (doctored.files != *honest && !is_whole).then_some(doctored)
    }

    /// Replaces the opening state or its seal with a well-formed one that does not match.
    fn forge_opening_state(&self, rng: &mut Mutator) -> ForgedExport {
        let mut files = self.part.files.clone();
        let [state, start] = &self.part.other;
        let what = match rng.below(4) {
            0 => {
                files.0.insert(STATE.to_owned(), state.clone());
                "the state at an earlier seal".to_owned()
            }
            1 => {
                files.0.insert(START.to_owned(), start.clone());
                "an earlier seal".to_owned()
            }
            2 => {
                let bytes = &files.0[STATE];
                let honest = Ledger::restore(bytes, SignatureCheck::AlreadyVerified);
                let mut ledger = honest.expect("the honest state can be read");
                // Apply one more batch, and present the result as the sealed state.
                let park = self.recording.genesis().park();
                let batch = self.recording.batch_after(&ledger, park);
                let applied = ledger.apply(batch.header.body().term, &batch.encode());
                let bytes = ledger.snapshot().to_bytes();
                files.0.insert(STATE.to_owned(), bytes);
                format!("the state {} leaves later", applied.leaves.len())
            }
            _ => {
                let proof = codec::decode::<StartProof>(&files.0[START]);
                let mut proof = proof.expect("the honest start can be read");
                let state_root = wattle_formats::hash::sha256(&[&proof.seal]);
                proof.seal = Entry::Seal { state_root }.encode();
                files.0.insert(START.to_owned(), codec::encode(&proof));
                "a seal of another state".to_owned()
            }
        };
        ForgedExport { what, files }
    }

    /// Changes leaves after the seal, and rebuilds all hashes and signatures.
    fn forge_later_leaves(&self, rng: &mut Mutator) -> ForgedExport {
        let from = self.part.from;
        let (what, leaves) = self.other_leaves(from, rng);
        let mut files = self.part.files.clone();
        files.0.retain(|path, _| !path.starts_with("tile/"));
        files.0.extend(self.recording.resigned(&leaves));
        ForgedExport { what, files }
    }
}
