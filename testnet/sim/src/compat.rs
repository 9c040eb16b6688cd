//! Released names of items that have been renamed.

use std::collections::VecDeque;

use wattle_formats::event::Action;
use wattle_formats::rejection::Rejection;

use crate::workload::{Submission, Workload};

pub(crate) mod network {
    pub use crate::network::{DeliveryOutcome as Fate, Envelope as Letter};
}

pub(crate) mod options {
    pub use crate::options::InjectedBug as Plant;
}

pub(crate) mod recall {
    pub use crate::recall::CachedVerifications as Recalled;
}

impl Workload {
    #[doc(hidden)]
    pub fn say_of_nodes(&mut self, actions: VecDeque<(u64, Action)>) {
        self.schedule_membership_changes(actions)
    }

    #[doc(hidden)]
    pub fn has_said_all(&self) -> bool {
        self.has_signed_membership_changes()
    }

    #[doc(hidden)]
    pub fn nonsense(&mut self) -> (Submission, Rejection) {
        self.invalid_event()
    }
}
