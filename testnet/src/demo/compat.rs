//! Released names of items that have been renamed.

pub(crate) mod scenario {
    pub use crate::demo::scenario::{
        ScenarioCounts as Passed, ScenarioFailure as Failed, StatementError as Wrong,
    };
}

pub(crate) mod storm {
    pub use crate::demo::storm::SuppliedLoad as Served;
}
