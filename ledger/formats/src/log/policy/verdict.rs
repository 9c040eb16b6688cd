//! Evaluates a signed note against a policy.

use std::collections::BTreeMap;

use super::Policy;
use crate::keys::judge::SignatureVerifier;
use crate::log::note::{Note, NoteSignature, NoteVerifyError, VerifierKey};

/// A note's signature lines, classified under a policy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicyVerdict {
    /// The trusted log keys with valid signatures, without duplicates.
    pub log_signatures: Vec<VerifierKey>,
    /// The trusted cosigners with valid cosignatures, by their names in the policy, each with its
    /// latest timestamp in seconds since 1970.
    pub cosigned: BTreeMap<String, u64>,
    /// Lines of keys that the policy does not know, which are ignored.
    pub unknown: Vec<NoteSignature>,
    /// Invalid lines that name a trusted key. Any one invalidates the note, as signed-note advises:
    /// an honest export has none.
    pub bad: Vec<BadLine>,
    /// Whether the note is acceptable: a log signature, a quorum of cosigners, no bad line. A
    /// policy without log lines accepts nothing.
    pub satisfied: bool,
}

/// An invalid signature line that names a trusted key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadLine {
    /// The line.
    pub signature: NoteSignature,
    /// Why it is invalid.
    pub reason: BadLineReason,
}

/// Why a trusted key's line is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadLineReason {
    /// The signature fails verification.
    #[error(transparent)]
    Signature(#[from] NoteVerifyError),
    /// A log key signed a text whose first line is not its name: another log's checkpoint.
    #[error("the log key's name does not match the checkpoint's origin")]
    OtherOrigin,
}

impl Policy {
    /// Verifies every signature line of a note.
    pub fn evaluate(&self, note: &Note) -> PolicyVerdict {
        self.evaluate_by(&SignatureVerifier::default(), note)
    }

    /// Like [`Policy::evaluate`], with the given signature verifier.
    pub fn evaluate_by(&self, verifier: &SignatureVerifier, note: &Note) -> PolicyVerdict {
        let mut verdict = PolicyVerdict {
            log_signatures: Vec::new(),
            cosigned: BTreeMap::new(),
            unknown: Vec::new(),
            bad: Vec::new(),
            satisfied: false,
        };
        for signature in note.signatures() {
            let judged = self
                .judge_log(verifier, note, signature, &mut verdict)
                .or_else(|| self.judge_witness(verifier, note, signature, &mut verdict));
            match judged {
                None => verdict.unknown.push(signature.clone()),
                Some(Ok(())) => {}
                Some(Err(reason)) => {
                    verdict.bad.push(BadLine {
                        signature: signature.clone(),
                        reason,
                    });
                }
            }
        }
        verdict.satisfied = verdict.bad.is_empty()
            && !verdict.log_signatures.is_empty()
            && self.is_quorum(|name| verdict.cosigned.contains_key(name));
        verdict
    }

    /// `None` where no log key of the policy is named by the line.
    fn judge_log(
        &self,
        verifier: &SignatureVerifier,
        note: &Note,
        signature: &NoteSignature,
        verdict: &mut PolicyVerdict,
    ) -> Option<Result<(), BadLineReason>> {
        let key = &self
            .logs
            .iter()
            .find(|log| log.key.is_named_by(signature))?
            .key;
        let origin = note.text().split('\n').next();
        Some(match key.verify_by(verifier, note.text(), signature) {
            Err(error) => Err(error.into()),
            Ok(_) if origin != Some(key.name()) => Err(BadLineReason::OtherOrigin),
            Ok(_) => {
                if !verdict.log_signatures.contains(key) {
                    verdict.log_signatures.push(key.clone());
                }
                Ok(())
            }
        })
    }

    /// `None` where no cosigner of the policy is named by the line.
    fn judge_witness(
        &self,
        verifier: &SignatureVerifier,
        note: &Note,
        signature: &NoteSignature,
        verdict: &mut PolicyVerdict,
    ) -> Option<Result<(), BadLineReason>> {
        let witness = self
            .witnesses
            .iter()
            .find(|one| one.key.is_named_by(signature))?;
        Some(
            match witness.key.verify_by(verifier, note.text(), signature) {
                Err(error) => Err(error.into()),
                Ok(time) => {
                    let time = time.expect("a witness's key is of the type that signs a time");
                    let latest = verdict.cosigned.entry(witness.name.clone()).or_insert(time);
                    *latest = time.max(*latest);
                    Ok(())
                }
            },
        )
    }
}
