//! Released items that have been renamed or superseded.

pub(crate) mod intervals;

use crate::green_trace::GreenTrace;
use crate::green_use::GreenUse;
use wattle_formats::books::{Observed, ParkFigures, SolarAccount};
use wattle_market::interval::LocalMonth;

pub(crate) mod explain {
    pub use crate::explain::{InitialSettlement as Before, OrderOutcome as Fate};
}

pub(crate) mod green_use {
    pub use crate::green_use::OtherCertificates as Elsewhere;
}

pub(crate) mod named {
    pub use crate::named::{
        AttributedEntry as Named, EntryParty as Whom, attribute_entry as named,
    };
}

pub(crate) mod surveillance {
    pub use crate::surveillance::{RepeatedWithdrawals as Repeated, WithdrawnOrder as TakenBack};
}

pub(crate) mod what_if {
    pub use crate::what_if::AccountComparison as Compared;
}

impl GreenTrace {
    /// Lets a whole month follow its solar account. Returns whether its green energy changed.
    #[doc(hidden)]
    pub fn follow_account(&mut self, month: LocalMonth, account: &SolarAccount) -> bool {
        let Some(sums) = self.months.get_mut(&month) else {
            return false;
        };

        let before = sums.park.green;
        let has_estimates = sums.points.values().any(|it| it.not_measured > 0);
        account.correct(&mut sums.park, has_estimates);
        let after = sums.park.green;
        for point in sums.points.values_mut() {
            point.follow_park(before, after);
        }

        self.sum_months();
        before != after
    }
}

impl GreenUse {
    /// The park's import in Wh and its CO₂ in micrograms, without the months' accounts.
    #[doc(hidden)]
    pub fn grid_import(&self, factor: Option<u32>) -> [Observed<i128>; 2] {
        let months = self.imports.iter().map(|(_, import, own)| {
            ParkFigures::of_import(*import, factor.map_or(*own, i128::from))
        });
        let sum: ParkFigures = months.sum();
        [sum.imported, sum.co2_ug]
    }
}
