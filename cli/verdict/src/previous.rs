//! What a verdict says about this computer's earlier verifications.

use tr::tr;
use wattle_verify::claim::Report;
use wattle_verify::previous::Relation;
use wattle_verify::recovery::Discarded;

use crate::recovery;

/// The verdict, if an earlier verification keeps the export from passing.
pub fn objection(report: &Report) -> Option<String> {
    let previous = report.previous.as_ref()?;
    let size = previous.size;
    Some(match previous.relation {
        Relation::Same | Relation::Extends | Relation::Older | Relation::Restored => return None,
        Relation::Contradicts => tr!(
            "Verification failed: the park has signed two histories. This export contradicts the \
             {} entries that this computer has verified. Keep both as evidence.",
            size
        ),
        Relation::Unknown => tr!(
            "No verdict: this export is older than the {} entries that this computer has \
             verified, and may have been rolled back. Verify a newer, full export, with this one \
             as the earlier export.",
            size
        ),
        Relation::Gap => tr!(
            "No verdict: this export starts after the {} entries that this computer has verified. \
             Request a full export, or one that starts earlier.",
            size
        ),
        Relation::Replaced => tr!(
            "No verdict: a restore that you have accepted has replaced this export's history. \
             Request an export of the restored park."
        ),
        Relation::Untrusted => tr!(
            "No verdict: this export contradicts the record {}, whose signers your policy does \
             not name.",
            previous.file
        ),
        Relation::Damaged => tr!(
            "No verdict: the record {} of an earlier verification is damaged.",
            previous.file
        ),
    })
}

/// What a passing verdict adds.
pub fn notice(report: &Report) -> Option<String> {
    let previous = report.previous.as_ref()?;
    match previous.relation {
        Relation::Extends => Some(tr!(
            "It continues the {} entries that this computer verified before.",
            previous.size
        )),
        Relation::Older => Some(tr!(
            "This is an older export: this computer has verified the same ledger up to {} entries.",
            previous.size
        )),
        _ => loss(report),
    }
}

/// Says so if a restore has discarded entries that this computer has verified.
pub fn loss(report: &Report) -> Option<String> {
    let previous = report.previous.as_ref()?;
    let restore = *report.summary.recovered.last()?;
    let seen = previous.size;
    let has_discarded = previous.relation == Relation::Restored && restore.size < seen;
    has_discarded.then(|| recovery::discarded(&Discarded { restore, seen }))
}

/// What a passing verdict adds if its record could not be saved.
pub fn unsaved() -> String {
    tr!("This verification could not be saved, so it cannot expose a later rollback.")
}
