//! Released names of items that have been renamed.

pub(crate) mod root {
    pub use crate::enable_translation as speaks_here;
}

pub(crate) mod page {
    pub use crate::page::VerificationRun as Made;
}

pub(crate) mod reports {
    pub use crate::reports::ExportIdentity as About;
}

pub(crate) mod told {
    pub use crate::told::{FailureDescription as Told, diagnostics as told};
}
