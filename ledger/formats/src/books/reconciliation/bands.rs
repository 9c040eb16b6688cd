//! Energy that the utility's bill and the park's meters have in different time-of-use bands.

use serde::{Deserialize, Serialize};
use wattle_market::units::{Money, WattHours};

/// One band, on the utility's bill and by the park's meters.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BandComparison {
    /// The band, from 0 (sharp peak) to 4 (deep valley).
    pub band: u8,
    /// Its energy on the utility's bill.
    pub bought: WattHours,
    /// Its energy by the park's meters.
    pub metered: WattHours,
}

/// What the main meter's intervals put into other bands than the utility's bill does.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MisplacedEnergy {
    /// That energy. Intervals without a reading are assumed to fit the bill.
    pub energy: WattHours,
    /// How much more the import costs in the main meter's bands. It is negative if it costs less.
    pub amount: Money,
    /// The band that lacks the most.
    pub shortest: BandComparison,
}
