//! What the monitor keeps of a park's reconciliations.

use std::collections::BTreeMap;

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_formats::books::{CheckCode, CheckOutcome, Overcharge, Reconciliation};
use wattle_formats::identifier::Retraction;
use wattle_formats::registration::Participant;
use wattle_market::interval::LocalMonth;

/// The name of the part that holds [`ParkChecks`]. Version 0.2 wrote none.
pub(crate) const CHECKS: &str = "checks";
/// The name of the part that holds a [`LatestMonth`] as JSON. It is never published.
pub(crate) const LATEST_MONTH: &str = "reconciliation";

/// The name of the part that holds [`ParkExcess`] as JSON. It is never published, and version 0.3
/// wrote none.
pub(crate) const EXCESS: &str = "excess";
/// The name of the part that lists the months whose energy is given by registers at their ends.
pub(crate) const READ_MONTHS: &str = "read-months";

/// What each tenant paid in each closed or overdue month, to which any limit can be applied.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct ParkExcess {
    pub(crate) months: Vec<(LocalMonth, Overcharge)>,
    /// The overdue months, whose amounts are those of their drafts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) drafted: Vec<LocalMonth>,
    pub(crate) participants: Vec<Participant>,
}

/// The checks that concern no single tenant.
const PUBLIC_CODES: [CheckCode; 7] = [
    CheckCode::Identity,
    CheckCode::UtilityEnergy,
    CheckCode::Losses,
    CheckCode::Exports,
    CheckCode::Margin,
    CheckCode::UtilityPrice,
    CheckCode::Tariff,
];

#[derive(Debug, Clone, Default, Encode, Decode)]
pub(crate) struct ParkChecks {
    /// The first month that awaits final settlement, in a park that has it.
    pub(crate) open_from: Option<LocalMonth>,
    pub(crate) months: BTreeMap<LocalMonth, MonthChecks>,
    pub(crate) retractions: Vec<Retraction>,
}

/// The codes of a month's public checks, by outcome.
#[derive(Debug, Clone, Default, Encode, Decode, Serialize)]
pub(crate) struct MonthChecks {
    pub(crate) passed: Vec<String>,
    pub(crate) failed: Vec<String>,
    pub(crate) not_checked: Vec<String>,
    #[serde(skip)]
    pub(crate) contradicts_green_energy: bool,
}

/// The whole reconciliation of the latest closed month.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct LatestMonth {
    #[serde(flatten)]
    pub(crate) month: Reconciliation,
    pub(crate) participants: Vec<Participant>,
}

impl MonthChecks {
    pub(super) fn of(month: &Reconciliation) -> MonthChecks {
        let outcomes = month.outcomes();
        let codes = |outcome| {
            let public = PUBLIC_CODES
                .iter()
                .filter(|code| outcomes.get(code) == Some(&outcome));
            public.map(|code| code.name().to_owned()).collect()
        };
        MonthChecks {
            passed: codes(CheckOutcome::Passed),
            failed: codes(CheckOutcome::Failed),
            not_checked: codes(CheckOutcome::NotChecked),
            contradicts_green_energy: month.contradicts_green_energy(),
        }
    }
}
