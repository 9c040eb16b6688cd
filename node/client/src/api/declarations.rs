//! The yearly figures that a park or a tenant has declared.

use serde::{Deserialize, Serialize};
use wattle_formats::yearly::YearlyInput;

/// One party's declarations for a year.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Declarations {
    /// Oldest first. Each one replaces the earlier ones of its kind.
    pub declarations: Vec<Declaration>,
}

/// A declared total.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Declaration {
    /// The kind of figure.
    pub input: YearlyInput,
    /// The year's total, in the unit of its kind.
    pub quantity: i64,
    /// The supporting document.
    pub reference: String,
}

impl Declarations {
    /// Appends a declaration.
    pub fn push(&mut self, input: YearlyInput, quantity: i64, reference: String) {
        self.declarations.push(Declaration {
            input,
            quantity,
            reference,
        });
    }

    /// The total of a kind that is in force, if there is one.
    pub fn total(&self, input: YearlyInput) -> Option<i64> {
        let latest = self.declarations.iter().rfind(|it| it.input == input);
        latest.map(|it| it.quantity)
    }
}
