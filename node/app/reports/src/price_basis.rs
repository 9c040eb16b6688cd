//! Where the retail prices of a month come from.

use serde::Serialize;
use tr::tr;
use wattle_market::interval::LocalMonth;

/// Who stated the prices that apply in a month, from the best case to the worst.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(tag = "basis", rename_all = "snake_case")]
pub enum PriceBasis {
    /// They are this month's, or fixed.
    #[default]
    Current,
    /// They are another month's. That is normal, because the utility's bill comes afterwards.
    Earlier {
        /// That month. It is unknown for prices that were entered in advance of the bill.
        month: Option<LocalMonth>,
    },
    /// Nobody stated them, so they are assumed or another province's.
    Unstated {
        /// Whether the hours of the bands are another province's too.
        has_foreign_hours: bool,
    },
}

impl PriceBasis {
    /// Whether nobody stated the prices.
    pub fn is_unstated(self) -> bool {
        matches!(self, PriceBasis::Unstated { .. })
    }

    /// What every command and page says about the prices of `month`, unless they are current.
    pub fn sentence(self, month: LocalMonth) -> Option<String> {
        Some(match self {
            PriceBasis::Current => return None,
            PriceBasis::Earlier { month: Some(other) } => tr!(
                "The prices of {0} are not entered yet, so those of {1} apply, and amounts are \
                 provisional.",
                month,
                other
            ),
            PriceBasis::Earlier { month: None } => tr!(
                "The utility's prices for {} are not entered yet, so the latest known ones apply, \
                 and amounts are provisional.",
                month
            ),
            PriceBasis::Unstated {
                has_foreign_hours: false,
            } => tr!(
                "Nobody has stated the prices of {}, so assumed ones apply, and amounts are \
                 provisional.",
                month
            ),
            PriceBasis::Unstated {
                has_foreign_hours: true,
            } => tr!(
                "Nobody has stated the hours and prices of {}, so another province's apply, and \
                 amounts are provisional.",
                month
            ),
        })
    }
}
