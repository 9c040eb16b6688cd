//! Released names of items that have been renamed.

use crate::message::PeerMessage;

pub(crate) mod input {
    pub use crate::input::UpcomingInput as Ahead;
}

pub(crate) mod snapshot {
    pub use crate::snapshot::FrozenLedger as Frozen;
}

pub(crate) mod time {
    pub use crate::time::ClockAgreement as Fit;
}

impl PeerMessage {
    #[doc(hidden)]
    pub fn told_edition(introduction: &[u8]) -> Option<u32> {
        Self::announced_edition(introduction)
    }
}
