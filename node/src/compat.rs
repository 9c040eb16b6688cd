//! Released names of items that have been renamed.

pub(crate) mod config {
    pub use crate::config::RemoteEndpoint as Place;
}

pub(crate) mod evidence {
    pub use crate::evidence::{StoreOutcome as Recorded, StoredEvidence as Kept};
}

pub(crate) mod index {
    pub use crate::index::{IntervalCursor as FoundIntervals, LeafCursor as Found};
}

pub(crate) mod snapshots {
    pub use crate::snapshots::{
        SnapshotPosition as Place, SnapshotScan as Found, StoredSnapshot as Written,
    };
}

pub(crate) mod storage {
    pub use crate::storage::contain_sled_panics as outlive_panics;
}

pub(crate) mod watch {
    pub use crate::watch::ClearingResult as Cleared;
}
