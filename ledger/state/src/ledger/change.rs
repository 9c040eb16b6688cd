//! Validates and records Raft membership changes.

use crate::ledger::{Applied, BatchRefusal, Leaves, Ledger};
use wattle_formats::batch::{BatchError, SignedHeader};
use wattle_formats::change::{ChangeBatch, change_hash};
use wattle_formats::entry::Entry;
use wattle_formats::nodes::MemberChange;

impl Ledger {
    /// Applies a committed Raft entry that is marked as a membership change.
    pub(super) fn apply_change(&mut self, term: u64, data: &[u8]) -> Applied {
        let taken = match ChangeBatch::decode(data) {
            Ok(batch) => self
                .check_header(term, &batch.header)
                .and_then(|()| self.take_step(&batch.header, &batch.change)),
            Err(error) => Err(error.into()),
        };
        taken.unwrap_or_else(|refusal| self.refused(refusal))
    }

    /// Replays a membership change from the log, as an auditor does.
    ///
    /// # Errors
    /// If the header is invalid or does not match the change, or the registry disallows the change.
    pub(crate) fn replay_change(
        &mut self,
        header: &SignedHeader,
        change: &MemberChange,
    ) -> Result<Applied, BatchRefusal> {
        if change_hash(change) != header.body().events {
            return Err(BatchError::EventsDiffer.into());
        }
        self.check_header(header.body().term, header)?;
        self.take_step(header, change)
    }

    /// Records and seals a membership change, if the registry allows it.
    fn take_step(
        &mut self,
        header: &SignedHeader,
        change: &MemberChange,
    ) -> Result<Applied, BatchRefusal> {
        let mut leaves = Leaves::new(self.size());
        let members = self.state.registry.members_mut();
        let membership = members
            .take_step(change, leaves.first + 1)
            .ok_or(BatchRefusal::StepNotWanted(*change))?;
        let clock = self.state.clock_mut();
        clock.time = header.body().time;
        clock.term = header.body().term;
        clock.record_signature(header.signature());
        leaves.push(&Entry::Batch {
            header: header.bytes().to_vec(),
            dropped: Vec::new(),
        });
        leaves.push(&Entry::Voters {
            change: *change,
            voters: membership.voters,
            learners: membership.learners,
        });
        self.seal(&mut leaves);
        Ok(Applied {
            changed: Some(*change),
            ..self.close(leaves, &[], Vec::new(), true)
        })
    }
}
