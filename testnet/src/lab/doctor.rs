//! Tampers with a small valid export, to test the verifier.
//!
//! There are two kinds of forger. One has no keys, and can change any byte or length of any file.
//! The other has all keys of the park's only node. It changes, drops, duplicates, swaps or
//! truncates leaves, and then rebuilds all hashes, tiles, checkpoints and cosignatures. The
//! verifier must detect both. It must also never panic, whatever rows are sealed as the opening
//! state of a partial export. Attacks that no file can reveal, such as presenting an older
//! checkpoint as the newest, are out of scope.

mod part;
mod rows;
mod views;

pub use crate::harness::export::Files;

use wattle_fuzz::mutate::Mutator;

use wattle_formats::log::Policy;
use wattle_verify::claim::{Finding, Report, Status};
use wattle_verify::verify;
use wattle_verify::voters::Obstacle;

use crate::harness::datasets::{self, BundledError};
use crate::harness::keyring::Keyring;
use crate::harness::profile::ParkProfile;
use crate::harness::record::Recording;
use crate::harness::replay::ParkPrices;

/// Tenants and intervals of the small park: enough for trades, estimates and certificates.
const TENANTS: usize = 3;
const INTERVALS: u64 = 3;

/// The honest export and everything a forger may hold.
pub(crate) struct Forger {
    recording: Recording,
    policy: Policy,
    files: Files,
    part: part::Part,
}

/// One doctored export.
#[derive(Debug)]
pub struct ForgedExport {
    /// What was done, in words.
    pub what: String,
    /// The result.
    pub files: Files,
}

/// The small park's profile: the last tenants of the bundled one, from noon on.
fn small_profile() -> Result<ParkProfile, BundledError> {
    let mut profile = datasets::bundled(datasets::DEFAULT_FIRST_DAY, 1)?;
    profile
        .participants
        .drain(..profile.participants.len() - TENANTS);
    let names: Vec<String> = profile
        .participants
        .iter()
        .map(|participant| participant.name.clone())
        .collect();
    profile
        .points
        .retain(|point| names.contains(&point.participant));
    profile
        .meters
        .retain(|meter| names.contains(&meter.participant));
    profile.first_interval = profile.first_interval.plus(48);
    profile.intervals = INTERVALS;
    Ok(profile)
}

fn is_failed_or_newer(finding: &Finding) -> bool {
    let is_newer = || finding.reason.contains(" was made by a newer program; ");
    finding.status == Status::Failed || finding.status == Status::NotChecked && is_newer()
}

/// Only its opening state could tell whether a cut's unknown signer is a voter, and that state is
/// not loaded without the policy's signatures.
fn is_cut_of_other_voters(report: &Report) -> bool {
    !report.is_ok() && matches!(report.succession(), Err(Obstacle::Cut))
}

impl Forger {
    /// Records the small park and checks that it is honest.
    ///
    /// # Errors
    /// If it cannot be recorded.
    ///
    /// # Panics
    /// If the honest export does not verify: there would be nothing to compare with.
    pub(crate) fn prepare() -> anyhow::Result<Self> {
        let profile = small_profile()?;
        let keyring = Keyring::from_seed([0; 32]);
        let recording = Recording::of(&profile, &ParkPrices::bundled(), &keyring)?;
        let files = Files(recording.files());
        let policy = recording.genesis().policy();
        let part = part::Part::of(&files, &policy, recording.leaves().len())?;
        let forger = Self {
            recording,
            policy,
            files,
            part,
        };
        for honest in [&forger.files, &forger.part.files] {
            let report = forger.judge(honest);
            assert!(
                report.is_ok(),
                "the honest export verifies: {:#?}",
                report.claims
            );
        }
        Ok(forger)
    }

    /// Leaves of the honest export.
    #[must_use]
    pub(crate) fn leaves(&self) -> usize {
        self.recording.leaves().len()
    }

    /// The verifier's report on an export, by the park's policy.
    #[must_use]
    pub(crate) fn judge(&self, files: &Files) -> Report {
        verify(files, &self.policy, &mut |_| {})
    }

    /// Whether the tampering is detected: a check fails, or the verifier gives no verdict because
    /// the changed data could come from a newer program, or be a cut that later voters signed.
    #[must_use]
    pub(crate) fn is_found(&self, forged: &ForgedExport) -> bool {
        let report = self.judge(&forged.files);
        report.claims.iter().any(is_failed_or_newer) || is_cut_of_other_voters(&report)
    }

    /// The mutation for a seed, or `None` if it leaves the export unchanged.
    #[must_use]
    pub(crate) fn forge(&self, seed: u64) -> Option<ForgedExport> {
        let mut rng = Mutator::new(seed);
        let forged = if rng.below(2) == 0 {
            without_keys(&self.files, &mut rng)
        } else {
            self.with_all_keys(&mut rng)
        };
        (forged.files != self.files).then_some(forged)
    }

    /// A forger with the node's keys changes leaves and rebuilds everything else.
    fn with_all_keys(&self, rng: &mut Mutator) -> ForgedExport {
        let (what, leaves) = self.other_leaves(0, rng);
        ForgedExport {
            what,
            files: Files(self.recording.resigned(&leaves)),
        }
    }

    /// The leaves with one change at or after a place.
    fn other_leaves(&self, from: usize, rng: &mut Mutator) -> (String, Vec<Vec<u8>>) {
        let mut leaves = self.recording.leaves().to_vec();
        let at = from + rng.below(leaves.len() - from);
        let what = match rng.below(7) {
            0..=2 => {
                let leaf = &mut leaves[at];
                let byte = rng.below(leaf.len());
                let bit = rng.below(8);
                leaf[byte] ^= 1 << bit;
                format!("leaf {at}: bit {bit} of byte {byte} flipped, re-signed")
            }
            3 => {
                leaves.remove(at);
                format!("leaf {at} dropped, re-signed")
            }
            4 => {
                let copy = leaves[at].clone();
                leaves.insert(at, copy);
                format!("leaf {at} duplicated, re-signed")
            }
            5 => {
                let other = from + rng.below(leaves.len() - from);
                leaves.swap(at, other);
                format!("leaves {at} and {other} swapped, re-signed")
            }
            _ => {
                // A log that ends with an earlier seal is no forgery but an old copy.
                let last_seal = self.recording.leaves().len() - 1;
                leaves.truncate(last_seal.saturating_sub(at % 7));
                format!("truncated to {} leaves, re-signed", leaves.len())
            }
        };
        (what, leaves)
    }
}

/// The forger without keys changes one file.
fn without_keys(honest: &Files, rng: &mut Mutator) -> ForgedExport {
    let mut files = honest.clone();
    let paths: Vec<String> = files.0.keys().cloned().collect();
    let path = paths[rng.below(paths.len())].clone();
    let bytes = files
        .0
        .get_mut(&path)
        .expect("the path is one of the export's");
    let what = match rng.below(5) {
        0 | 1 => {
            let at = rng.below(bytes.len());
            let bit = rng.below(8);
            bytes[at] ^= 1 << bit;
            format!("{path}: bit {bit} of byte {at} flipped")
        }
        2 => {
            let length = rng.below(bytes.len());
            bytes.truncate(length);
            format!("{path}: cut to {length} bytes")
        }
        3 => {
            let at = rng.below(bytes.len() + 1);
            let added = u8::try_from(rng.below(256)).expect("below 256");
            bytes.insert(at, added);
            format!("{path}: byte {added} inserted at {at}")
        }
        _ => {
            files.0.remove(&path);
            format!("{path}: removed")
        }
    };
    ForgedExport { what, files }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_gives_the_splitmix64_sequence() {
        let mut rng = Mutator::new(1_234_567);
        let drawn = [(); 3].map(|()| rng.below(1_000_000));
        assert_eq!(drawn, [365_317, 807_973, 370_423]);
    }

    #[test]
    fn every_tampered_export_fails_verification() {
        let forger = Forger::prepare().unwrap();
        assert!(forger.leaves() > 60, "{} leaves", forger.leaves());
        let mut found = 0;
        for seed in 0..300 {
            let Some(forged) = forger.forge(seed) else {
                continue;
            };
            assert!(forger.is_found(&forged), "seed {seed}: {}", forged.what);
            found += 1;
        }
        assert!(found > 290, "{found} of 300 seeds changed something");
    }

    #[test]
    fn every_tampered_partial_export_fails_verification() {
        let forger = Forger::prepare().unwrap();
        let mut found = 0;
        for seed in 0..200 {
            let Some(forged) = forger.forge_part(seed) else {
                continue;
            };
            assert!(forger.is_found(&forged), "seed {seed}: {}", forged.what);
            found += 1;
        }
        assert!(found > 180, "{found} of 200 seeds changed something");
    }

    #[test]
    fn renamed_cosigner_fails_a_whole_export_and_leaves_a_cut_without_a_verdict() {
        let forger = Forger::prepare().unwrap();
        let renamed = |honest: &Files| {
            let note = String::from_utf8(honest.0["checkpoint"].clone()).unwrap();
            let note = note.replace("/node/1 ", "/node/0 ");
            let mut files = honest.clone();
            files.0.insert("checkpoint".to_owned(), note.into_bytes());
            files
        };

        let whole = forger.judge(&renamed(&forger.files));
        assert!(whole.claims.iter().any(is_failed_or_newer));
        assert!(!is_cut_of_other_voters(&whole));

        let cut = forger.forge_part(20_270_105_001_585).unwrap();
        assert!(cut.files == renamed(&forger.part.files), "{}", cut.what);
        assert!(!forger.judge(&cut.files).is_ok());
        assert!(forger.is_found(&cut));
        assert!(!is_cut_of_other_voters(&forger.judge(&forger.part.files)));
    }
}
