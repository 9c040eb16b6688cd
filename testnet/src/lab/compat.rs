//! Released names of items that have been renamed.

use crate::lab::doctor::{ForgedExport, ForgedView, Forger};
use crate::lab::nightly::{CampaignTotals, InvariantViolation};

pub(crate) mod bench_agent {
    pub use crate::lab::bench::agent::AgentBenchmark as Judged;
}

pub(crate) mod doctor {
    pub use crate::lab::doctor::{
        ForgedExport as Doctored, ForgedView as DoctoredView, Forger as Surgery,
        SplitMix64 as Numbers,
    };
}

pub(crate) mod nightly {
    pub use crate::lab::nightly::{
        CampaignTotals as Nights, DayOutcome as Lived, InvariantViolation as Broken,
    };
}

impl Forger {
    #[doc(hidden)]
    pub fn doctored(&self, seed: u64) -> Option<ForgedExport> {
        self.forge(seed)
    }

    #[doc(hidden)]
    pub fn doctored_part(&self, seed: u64) -> Option<ForgedExport> {
        self.forge_part(seed)
    }

    #[doc(hidden)]
    pub fn doctored_rows(&self, seed: u64) -> Option<ForgedExport> {
        self.forge_rows(seed)
    }

    #[doc(hidden)]
    pub fn doctored_view(&self, seed: u64) -> Option<ForgedView> {
        self.forge_view(seed)
    }
}

impl CampaignTotals {
    #[doc(hidden)]
    pub fn live(&mut self, seed: u64) -> Result<(), InvariantViolation> {
        self.simulate_day(seed)
    }
}
