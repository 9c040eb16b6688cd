//! The views in which a report can show a month.

use serde::{Deserialize, Serialize};

/// The two views of a month. Every report states which one it shows.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum View {
    /// A true-up belongs to the bill that carries it, and notes are left out. This never changes.
    #[default]
    AsBilled,
    /// True-ups and notes belong to the months of use.
    Restated,
}

/// The figures that cannot be restated. Each variant includes the ones before it.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    bincode::Encode,
    bincode::Decode,
)]
#[serde(rename_all = "snake_case")]
pub enum Withheld {
    /// Green energy, because readings are awaited. Up to version 0.4, a note had this effect too.
    GreenEnergy,
    /// Also consumption and generation, because notes do not record which of them was wrong.
    Consumption,
}
