//! Released names of items that have been renamed, and superseded items.

use wattle_analysis::opening::Opening;
use wattle_formats::export::{EntriesError, Source};
use wattle_market::interval::DeliveryInterval;
use wattle_state::ledger::Ledger;

use crate::reports::green::Green;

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

pub(crate) mod verdict {
    /// Superseded by [`offer`](crate::succession::offer), which also covers an intact export.
    pub fn has_new_voters(report: &wattle_verify::claim::Report) -> bool {
        crate::succession::offer(report).is_some() && !report.is_ok()
    }
}

impl Green {
    /// Like [`Green::add_accounts`], but drafts the open months again.
    #[doc(hidden)]
    pub fn reconcile(
        &mut self,
        source: &dyn Source,
        ledger: Option<&Ledger>,
    ) -> Result<(), EntriesError> {
        let mut opening = Opening::read(source)?;
        if let Some(ledger) = ledger {
            opening.add_draft(ledger.state(), (DeliveryInterval(0), self.last_interval));
        }
        self.add_accounts(&opening, ledger)
    }
}
