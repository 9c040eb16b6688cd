//! Annual figures that the park does not meter, signed by the responsible party (rules.md, section
//! 26).

use crate::limits::REGISTER_MAX;
use crate::registration::is_name;
use crate::rejection::Rejection;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

/// The type and unit of an annual declaration.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum YearlyInput {
    /// Curtailed generation, in watt-hours.
    Curtailed,
    /// Non-fossil electricity bought under contract through the public grid, in watt-hours.
    GreenTrade,
    /// External certificates retired for the year, in watt-hours.
    Certificates,
    /// Fuel, heat and other non-electric energy, in grams of coal equivalent.
    OtherEnergy,
    /// Emissions from non-electric energy and industrial processes, in grams of CO2.
    OtherEmissions,
}

/// Whether a figure can be declared.
///
/// # Errors
/// [`Rejection::BadName`] for the source, [`Rejection::DeclarationInvalid`] for the rest.
pub fn check_declared(year: u16, quantity: i64, source: &str) -> Result<(), Rejection> {
    if !is_name(source) {
        return Err(Rejection::BadName);
    }
    let holds = (2_000..=2_999).contains(&year) && (0..REGISTER_MAX).contains(&quantity);
    if holds {
        Ok(())
    } else {
        Err(Rejection::DeclarationInvalid)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn annual_declaration_requires_a_valid_year_quantity_and_source() {
        assert_eq!(check_declared(2026, 0, "bill 7"), Ok(()));
        let invalid = Err(Rejection::DeclarationInvalid);
        assert_eq!(check_declared(26, 0, "bill 7"), invalid);
        assert_eq!(check_declared(2026, -1, "bill 7"), invalid);
        assert_eq!(check_declared(2026, REGISTER_MAX, "bill 7"), invalid);
        assert_eq!(check_declared(2026, 0, ""), Err(Rejection::BadName));
    }
}
