//! Released names of items that have been renamed, and superseded items.

pub(crate) mod content {
    pub use crate::content::ContentMismatch as Changed;
}

pub(crate) mod promise {
    pub use crate::promise::{RecordedEvent as Recorded, VoidReason as Void};
}

pub(crate) mod witnessed {
    pub use crate::witnessed::IndependentCheckpoint as Seen;
}

impl crate::voters::VoterReport {
    /// Superseded by [`Report::succession`](crate::claim::Report::succession), which also checks
    /// the policy's pin.
    #[doc(hidden)]
    pub fn follows_policy(&self) -> bool {
        self.is_sealed && (self.vouched.is_some() || self.is_rooted)
    }
}

impl crate::claim::Report {
    /// Superseded by the restores of [`Report::succession`](crate::claim::Report::succession).
    #[doc(hidden)]
    pub fn unaccepted(&self) -> impl Iterator<Item = &crate::recovery::Recovered> {
        let vouched = self.voters.as_ref().and_then(|voters| voters.vouched);
        let restores = self.summary.recovered.iter();
        restores.filter(move |restore| restore.size >= vouched.unwrap_or(0))
    }
}
