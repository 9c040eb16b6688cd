//! Externally issued identifiers of meters, plants and national certificates, by which a regulator
//! finds the same asset in two parks.

mod history;

pub use history::{IdentifierHistory, Retraction};

use crate::limits::IDENTIFIER_PERIODS_MAX;
use crate::registration::{MeterId, is_name, is_text};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;
use wattle_market::interval::DeliveryInterval;

/// What an identifier names.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum IdentifierKind {
    /// The meter, by its asset number.
    Meter,
    /// The plant behind the meter, by its registry code.
    Plant,
}

/// An identifier and its period of validity.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct IdentifierPeriod {
    /// 1 to 64 bytes.
    pub identifier: String,
    /// The first interval.
    pub from: DeliveryInterval,
    /// The first interval after the period, if it ends.
    pub until: Option<DeliveryInterval>,
}

/// Replaces the whole history of one kind of identifier of a meter.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Identifiers {
    /// The meter.
    pub meter: MeterId,
    /// The kind.
    pub kind: IdentifierKind,
    /// In order, without overlaps.
    pub periods: Vec<IdentifierPeriod>,
    /// The reason shown to the regulator.
    pub reason: String,
}

impl Identifiers {
    /// Whether the periods are well-formed.
    pub fn is_valid(&self) -> bool {
        let is_period = |period: &IdentifierPeriod| {
            is_name(&period.identifier)
                && is_text(&period.identifier)
                && period.until.is_none_or(|until| period.from < until)
        };
        self.periods.len() <= IDENTIFIER_PERIODS_MAX
            && self.periods.iter().all(is_period)
            && self
                .periods
                .is_sorted_by(|a, b| a.until.is_some_and(|until| until <= b.from))
    }
}

/// A meter's identifier during a period.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Binding {
    /// The meter.
    pub meter: MeterId,
    /// What the identifier names.
    pub kind: IdentifierKind,
    /// The identifier, as entered.
    pub identifier: String,
    /// The first interval.
    pub from: DeliveryInterval,
    /// The first interval after the period, if it ends.
    pub until: Option<DeliveryInterval>,
}

/// Replaces a history from an interval on with one identifier, or with none.
pub fn continue_with(
    periods: &mut Vec<IdentifierPeriod>,
    from: DeliveryInterval,
    identifier: Option<&str>,
) {
    periods.retain(|period| period.from < from);
    if let Some(last) = periods
        .last_mut()
        .filter(|last| last.until.is_none_or(|until| until >= from))
    {
        if identifier == Some(&last.identifier) {
            last.until = None;
            return;
        }
        last.until = Some(from);
    }
    periods.extend(identifier.map(|identifier| IdentifierPeriod {
        identifier: identifier.to_owned(),
        from,
        until: None,
    }));
}

/// The prefix and serials of a certificate number such as `GEC0101`, or of a range such as
/// `GEC0101..0105`. The serial is the last 18 digits at most.
pub fn serial_range(number: &str) -> Option<(&str, RangeInclusive<u128>)> {
    let (first, last) = number.split_once("..").unwrap_or((number, number));
    let (prefix, first) = split_serial(first)?;
    let (repeated, last) = split_serial(last)?;
    let is_range = first <= last && (repeated.is_empty() || repeated == prefix);
    is_range.then_some((prefix, first..=last))
}

fn split_serial(number: &str) -> Option<(&str, u128)> {
    let digits = number
        .bytes()
        .rev()
        .take(18)
        .take_while(u8::is_ascii_digit)
        .count();
    let (prefix, serial) = number.split_at(number.len() - digits);
    Some((prefix, serial.parse().ok()?))
}
