//! Released names of items that have been renamed.

use crate::harness::park::NodeProcess;

pub(crate) mod datasets {
    pub use crate::harness::datasets::AvailableDays as Available;
}

pub(crate) mod dispatch {
    pub use crate::harness::dispatch::ServedDemand as Serves;
}

pub(crate) mod drive {
    pub use crate::harness::drive::run_script as live;
}

pub(crate) mod script {
    pub use crate::harness::script::ItemsPerEvent as Lists;
}

pub(crate) mod solo {
    pub use crate::harness::solo::LoggedFact as Told;
}

pub(crate) mod strategy {
    pub use crate::harness::strategy::TenantOutlook as Knowledge;
}

impl NodeProcess {
    #[doc(hidden)]
    pub fn go_on(&self) -> anyhow::Result<()> {
        self.resume()
    }
}
