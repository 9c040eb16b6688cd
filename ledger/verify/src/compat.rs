//! Released names of items that have been renamed.

pub(crate) mod content {
    pub use crate::content::ContentMismatch as Changed;
}

pub(crate) mod promise {
    pub use crate::promise::{RecordedEvent as Recorded, VoidReason as Void};
}

pub(crate) mod witnessed {
    pub use crate::witnessed::IndependentCheckpoint as Seen;
}
