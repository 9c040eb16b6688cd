//! What the utility charges for each month: demand or capacity.

use serde::{Deserialize, Serialize};

/// What the monthly charge is based on.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Copy)]
#[serde(tag = "basis", rename_all = "snake_case")]
pub enum DemandBasis {
    /// The month's maximum demand.
    Actual,
    /// A contracted demand, with a surcharge above 105% of it.
    Contract {
        /// The contracted power.
        kw: f64,
    },
    /// The transformer capacity.
    Capacity,
}
