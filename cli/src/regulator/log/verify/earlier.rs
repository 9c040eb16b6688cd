//! `wattle verify --earlier`: a checkpoint that was verified before, and its export if it was kept.

use std::path::Path;

use tr::tr;
use wattle_formats::export::checkpoint_bytes;
use wattle_formats::log::policy::Policy;
use wattle_formats::log::{Checkpoint, Note};
use wattle_region::archive::Files;
use wattle_verdict::dropped::{self, DroppedEntry};
use wattle_verify::claim::{Claim, Status};
use wattle_verify::recovery::{self, Lineage};
use wattle_verify::verify;

use crate::shared::changes::review;
use crate::shared::exports::verified::{self, progress};
use crate::shared::files::folder;
use crate::shared::terminal::failure::{Exit, Failure};

pub(super) struct EarlierCheckpoint<'a> {
    path: &'a Path,
    pub(super) note: Note,
    export: Option<Files>,
}

impl<'a> EarlierCheckpoint<'a> {
    /// Opens an export, or a checkpoint file, which may still be inside its export.
    pub(super) fn open(path: &'a Path) -> Result<EarlierCheckpoint<'a>, Failure> {
        let (bytes, export) = if verified::is_export(path) {
            let export = verified::open_any(path, [])?;
            let bytes =
                checkpoint_bytes(&export).map_err(|reason| invalid_earlier(path, reason))?;
            (bytes, Some(export))
        } else {
            let bytes = folder::read(path)?;
            let parent = path.parent().and_then(|it| Files::open(it).ok());
            let export = parent.filter(|it| checkpoint_bytes(it).is_ok_and(|own| own == bytes));
            (bytes, export)
        };
        let note = Note::parse(&bytes).map_err(|error| invalid_earlier(path, error))?;
        Ok(EarlierCheckpoint { path, note, export })
    }

    /// The checkpoint, which must have been valid when it was kept.
    pub(super) fn checkpoint(
        &self,
        policy: &Policy,
        export: &Files,
    ) -> Result<Checkpoint, Failure> {
        let checkpoint = Checkpoint::parse(self.note.text())
            .map_err(|error| invalid_earlier(self.path, error))?;

        // An updated policy no longer names the voters of that time.
        let was_sealed =
            || Lineage::read(export).is_ok_and(|lineage| lineage.has_sealed(&self.note));
        if !policy.evaluate(&self.note).satisfied
            && !recovery::precedes_restore(export, &checkpoint)
            && !was_sealed()
        {
            let reason =
                tr!("this checkpoint does not have the signatures that the policy requires");
            return Err(invalid_earlier(self.path, reason));
        }
        Ok(checkpoint)
    }

    /// What a restore that kept `size` entries discarded of the earlier export.
    pub(super) fn discarded_entries(
        &self,
        restored: &Files,
        policy: &Policy,
        size: u64,
    ) -> Result<Vec<DroppedEntry>, Failure> {
        // The checkpoint's signatures are already checked, possibly under an earlier policy.
        let is_intact = |export: &&Files| {
            let report = verify(*export, policy, &mut progress("verified"));
            let on_entries = Claim::ON_LEAVES.map(Claim::name);
            let mut claims = report.claims.iter();
            claims.all(|it| it.status == Status::Ok || !on_entries.contains(&it.claim))
        };
        let Some(export) = self.export.as_ref().filter(is_intact) else {
            review::warn(&tr!(
                "to list the discarded payments, notes and disputes, set --earlier to the intact \
                 earlier export"
            ));
            return Ok(Vec::new());
        };
        Ok(dropped::compare(export, restored, size)?)
    }
}

fn invalid_earlier(path: &Path, reason: impl std::fmt::Display) -> Failure {
    let next = tr!("set --earlier to the `checkpoint` file of an export that you verified");
    Failure::new(Exit::Failure, format!("{}: {reason}", path.display()), next)
}
