//! A value marked as measured, estimated or unknown, so that an unknown value cannot be shown as
//! zero.

use crate::registration::MeterId;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::ops::Add;
use wattle_market::interval::DeliveryInterval;

/// A figure that is measured, estimated or unknown.
#[cfg_attr(
    feature = "schema",
    derive(schemars::JsonSchema),
    schemars(rename = "Observed")
)]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(tag = "basis", content = "value", rename_all = "snake_case")]
pub enum Observed<T> {
    /// Meters give all of it.
    Measured(T),
    /// Some of it is an estimate.
    Estimated(T),
    /// Nothing gives it.
    #[default]
    Unknown,
}

impl<T> Observed<T> {
    /// A value, if there is one.
    pub fn new(value: Option<T>, is_measured: bool) -> Observed<T> {
        match value {
            Some(value) if is_measured => Observed::Measured(value),
            Some(value) => Observed::Estimated(value),
            None => Observed::Unknown,
        }
    }

    /// The value, unless it is unknown.
    pub fn value(self) -> Option<T> {
        match self {
            Observed::Measured(value) | Observed::Estimated(value) => Some(value),
            Observed::Unknown => None,
        }
    }

    /// Whether the value is entirely measured.
    pub fn is_measured(&self) -> bool {
        matches!(self, Observed::Measured(_))
    }

    /// The name of the variant, as in JSON.
    pub fn basis(&self) -> &'static str {
        match self {
            Observed::Measured(_) => "measured",
            Observed::Estimated(_) => "estimated",
            Observed::Unknown => "unknown",
        }
    }

    /// Maps the value, and keeps its status as measured, estimated or unknown.
    pub fn map<U>(self, derive: impl FnOnce(T) -> U) -> Observed<U> {
        let is_measured = self.is_measured();
        Observed::new(self.value().map(derive), is_measured)
    }
}

/// A sum is as certain as its least certain part.
impl<T: Add<Output = T>> Add for Observed<T> {
    type Output = Observed<T>;

    fn add(self, other: Observed<T>) -> Observed<T> {
        let is_measured = self.is_measured() && other.is_measured();
        let parts = self.value().zip(other.value());
        Observed::new(parts.map(|(one, other)| one + other), is_measured)
    }
}

/// The readings without which the open months have no green share.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AwaitedReadings {
    /// The first interval that lacks them.
    pub from: DeliveryInterval,
    /// The meters.
    pub meters: Vec<MeterId>,
}

impl AwaitedReadings {
    /// Some meters that have no reading from an interval on.
    pub fn new(from: DeliveryInterval, meters: Vec<MeterId>) -> AwaitedReadings {
        AwaitedReadings { from, meters }
    }

    /// The last interval of a period to report. A period with no readings at all is not shortened.
    pub fn end_of(&self, first: DeliveryInterval, last: DeliveryInterval) -> DeliveryInterval {
        if first < self.from {
            last.min(self.from.minus(1))
        } else {
            last
        }
    }
}
