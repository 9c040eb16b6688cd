//! Released names of items that have been renamed, and superseded items.

pub(crate) mod event;

use crate::books::SolarAccount;
use crate::entry::Entry;
use crate::holders::Holders;
use crate::view::EntryAudience;
use wattle_market::green::ParkUse;

pub(crate) mod derived {
    pub use crate::derived::FactScope as Place;
}

pub(crate) mod keys_judge {
    pub use crate::keys::judge::{SharedVerifications as Recall, SignatureVerifier as Judge};
}

pub(crate) mod keys_together {
    pub use crate::keys::together::verify_batch as hold;
}

pub(crate) mod log_tiles {
    pub use crate::log::tiles::truncate as beginning;
}

pub(crate) mod view {
    pub use crate::view::{EntryAudience as Whose, WrittenView as Made};
}

impl Holders {
    #[doc(hidden)]
    pub fn whose(&self, entry: &Entry) -> EntryAudience {
        self.audience(entry)
    }
}

impl SolarAccount {
    /// Corrects the month's traced totals, which follow load profiles wherever `has_estimates`.
    /// [`crate::books::ParkFigures::of_month`] supersedes it.
    #[doc(hidden)]
    pub fn correct(&self, traced: &mut ParkUse, has_estimates: bool) {
        let exported = self.total.exported;
        let is_better = self.is_export_from_grid && (has_estimates || exported.is_measured());
        let Some(exported) = exported.value().filter(|_| is_better) else {
            return;
        };

        traced.exported = i128::from(exported.0).min(traced.generated).max(0);
        let stayed = traced.generated - traced.exported;
        let green = if has_estimates {
            stayed - traced.stored + traced.returned
        } else {
            traced.green.min(stayed + traced.returned)
        };
        traced.green = green.min(traced.used).max(0);
    }
}
