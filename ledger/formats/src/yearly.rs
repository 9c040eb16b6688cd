//! Annual figures that the park does not meter, signed by the responsible party (rules.md, section
//! 26).

use crate::limits::REGISTER_MAX;
use crate::registration::{ParticipantId, is_name};
use crate::rejection::Rejection;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

/// The type and unit of an annual declaration.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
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

/// The green power that was declared as bought for one year, in watt-hours. No meter measures it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Purchases {
    /// The registrar's figures for the whole park, in the order of `Purchases::KINDS`.
    park: [i128; 2],
    /// The sums of the tenants' own figures.
    tenants: [i128; 2],
}

impl Purchases {
    /// The declarations that are purchases of green power.
    pub const KINDS: [YearlyInput; 2] = [YearlyInput::GreenTrade, YearlyInput::Certificates];

    /// Adds the latest figure of a tenant or, for `None`, of the park. Other kinds are ignored.
    pub fn add(&mut self, declarer: Option<ParticipantId>, input: YearlyInput, quantity: i64) {
        let sums = match declarer {
            Some(_) => &mut self.tenants,
            None => &mut self.park,
        };
        if let Some(kind) = Purchases::KINDS.iter().position(|known| *known == input) {
            sums[kind] += i128::from(quantity);
        }
    }

    /// Whether the tenants together declared more than the park.
    pub fn is_by_tenants(&self) -> bool {
        self.tenants.iter().sum::<i128>() > self.park.iter().sum()
    }

    /// The figures that count, by kind. The park's total may include the tenants' purchases, so
    /// only the greater of the two counts, and never their sum.
    pub fn counted(&self) -> [i128; 2] {
        if self.is_by_tenants() {
            self.tenants
        } else {
            self.park
        }
    }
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
    fn the_greater_of_the_parks_and_the_tenants_purchases_counts() {
        let tenant = |id| Some(ParticipantId(id));
        let mut purchases = Purchases::default();
        purchases.add(None, YearlyInput::Certificates, 40);
        purchases.add(None, YearlyInput::Curtailed, 500);
        purchases.add(tenant(1), YearlyInput::GreenTrade, 30);
        assert_eq!(purchases.counted(), [0, 40]);

        purchases.add(tenant(2), YearlyInput::Certificates, 15);
        assert_eq!(purchases.counted(), [30, 15]);
    }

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
