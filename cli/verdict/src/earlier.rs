//! A checkpoint that was verified before, and its export if that was kept.

use tr::tr;
use wattle_formats::export::{EntriesError, Progress, Source, checkpoint_bytes};
use wattle_formats::log::policy::Policy;
use wattle_formats::log::{Checkpoint, Note};
use wattle_verify::claim::{Claim, Status};
use wattle_verify::recovery::{self, Discarded, Lineage};
use wattle_verify::verify;

use crate::dropped::{self, DroppedEntry};

/// The reader's own earlier copy of a ledger.
pub struct EarlierCopy {
    note: Note,
    export: Option<Box<dyn Source>>,
}

/// How an export relates to an earlier copy. Exactly one of the two fields is set.
#[derive(Debug, Default)]
pub struct Continuity {
    /// The checkpoint that the export must extend.
    pub checkpoint: Option<Checkpoint>,
    /// The restore that explains why it does not.
    pub discarded: Option<Discarded>,
}

impl EarlierCopy {
    /// Reads a whole export.
    ///
    /// # Errors
    /// Why it has no valid checkpoint.
    pub fn of_export(export: Box<dyn Source>) -> Result<EarlierCopy, String> {
        let copy = EarlierCopy::of_checkpoint(&checkpoint_bytes(&*export)?)?;
        Ok(EarlierCopy {
            export: Some(export),
            ..copy
        })
    }

    /// Reads a `checkpoint` file.
    ///
    /// # Errors
    /// Why it is no signed note.
    pub fn of_checkpoint(bytes: &[u8]) -> Result<EarlierCopy, String> {
        let note = Note::parse(bytes).map_err(|error| error.to_string())?;
        Ok(EarlierCopy { note, export: None })
    }

    /// What the verification of `export` has to establish about this copy.
    ///
    /// # Errors
    /// Why the checkpoint cannot have been valid when it was kept.
    pub fn continuity(&self, export: &dyn Source, policy: &Policy) -> Result<Continuity, String> {
        if let Some(discarded) = recovery::discards(export, &self.note) {
            return Ok(Continuity {
                checkpoint: None,
                discarded: Some(discarded),
            });
        }
        let checkpoint = Checkpoint::parse(self.note.text()).map_err(|error| error.to_string())?;

        // An updated policy no longer names the voters of that time.
        let was_sealed =
            || Lineage::read(export).is_ok_and(|lineage| lineage.has_sealed(&self.note));
        if !policy.evaluate(&self.note).satisfied
            && !recovery::precedes_restore(export, &checkpoint)
            && !was_sealed()
        {
            return Err(tr!(
                "this checkpoint does not have the signatures that the policy requires"
            ));
        }
        Ok(Continuity {
            checkpoint: Some(checkpoint),
            discarded: None,
        })
    }

    /// What a restore discarded of this copy, or `None` if its entries are missing or altered.
    ///
    /// # Errors
    /// If either export cannot be read.
    pub fn dropped(
        &self,
        restored: &dyn Source,
        policy: &Policy,
        discarded: &Discarded,
        progress: &mut dyn FnMut(Progress),
    ) -> Result<Option<Vec<DroppedEntry>>, EntriesError> {
        let Some(export) = self.export.as_deref() else {
            return Ok(None);
        };

        // The checkpoint's signatures are already checked, possibly under an earlier policy.
        let on_entries = Claim::ON_LEAVES.map(Claim::name);
        let mut claims = verify(export, policy, progress).claims.into_iter();
        let is_intact = claims
            .all(|finding| finding.status == Status::Ok || !on_entries.contains(&finding.claim));
        is_intact
            .then(|| dropped::compare(export, restored, discarded.restore.size))
            .transpose()
    }
}
