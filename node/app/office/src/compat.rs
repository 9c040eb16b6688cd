//! Released names of items that have been renamed.

pub(crate) mod directory {
    pub use crate::directory::ListedMeter as Listed;
}

pub(crate) mod root {
    pub use crate::enable_translation as speaks_here;
}

#[cfg(feature = "correction")]
pub(crate) mod plan_correction {
    pub use crate::plan::correction::EarlierCorrections as Earlier;
}

pub(crate) mod plan_tenants {
    pub use crate::plan::tenants::PlannedStep as Planned;
}

pub(crate) mod readings {
    pub use crate::readings::{RegisterHistory as Known, SeriesPlan as Planned};
}

pub(crate) mod utility_bill {
    pub use crate::utility_bill::BillChecks as Checked;
}
