//! One check of a reconciliation, and the office's explanation of its failure.

use crate::books::{ImpossibleOutput, OverchargeObstacle, narrow};
use crate::record::Override;
use crate::registration::{MeterId, ParticipantId};
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;
use strum::IntoStaticStr;
use wattle_market::interval::LocalMonth;

/// What a check asks, with the unit of its value. The names never change.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, IntoStaticStr,
)]
pub enum CheckCode {
    /// The meters, bills, residue and balances agree exactly.
    #[serde(rename = "books.identity")]
    #[strum(serialize = "books.identity")]
    Identity,
    /// The utility's energy agrees with the main meter, in Wh.
    #[serde(rename = "energy.utility")]
    #[strum(serialize = "energy.utility")]
    UtilityEnergy,
    /// Losses are usual, in basis points of the import plus generation.
    #[serde(rename = "energy.losses")]
    #[strum(serialize = "energy.losses")]
    Losses,
    /// Credited exports agree with the main meter, in Wh.
    #[serde(rename = "energy.exports")]
    #[strum(serialize = "energy.exports")]
    Exports,
    /// The margin before cap refunds is usual, in basis points of the utility's charges.
    #[serde(rename = "money.margin")]
    #[strum(serialize = "money.margin")]
    Margin,
    /// The utility's average price is usual, in micro-yuan per kWh.
    #[serde(rename = "money.price")]
    #[strum(serialize = "money.price")]
    UtilityPrice,
    /// No price table belongs to another month. The value is its month, counted from year 0.
    #[serde(rename = "money.tariff")]
    #[strum(serialize = "money.tariff")]
    Tariff,
    /// No write-off exceeds the debt, and no current tenant without sales is paid, in nano-yuan.
    #[serde(rename = "cash.unusual")]
    #[strum(serialize = "cash.unusual")]
    Cash,
    /// No transformer ratio changed since the previous month, in thousandths.
    #[serde(rename = "meter.ratio")]
    #[strum(serialize = "meter.ratio")]
    Ratio,
    /// Generation fits the rating and the daylight, in Wh per rated kW and day.
    #[serde(rename = "plant.yield")]
    #[strum(serialize = "plant.yield")]
    PlantYield,
    /// Use fits that of earlier months, in Wh per occupied day.
    #[serde(rename = "tenant.use")]
    #[strum(serialize = "tenant.use")]
    TenantUse,
}

impl CheckCode {
    /// The stable name, such as `energy.losses`.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// The result of a check, from the best to the worst.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CheckOutcome {
    /// The value is within its limits.
    Passed,
    /// An input is missing.
    NotChecked,
    /// The value is outside its limits.
    Failed,
}

/// Which comparison of a code a check is.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CheckPart {
    /// The meters' net use less the settled net use, in Wh.
    MeteredEnergy,
    /// The bills' net purchases less the settled net use, in Wh.
    BilledEnergy,
    /// The margin less the movement of the residue, in nano-yuan.
    Residue,
    /// The sum of the differences between debts and ledger balances, in nano-yuan.
    Balances,
    /// The utility's import.
    Import,
    /// The utility's export.
    Export,
    /// The change in price since the previous month.
    Change,
    /// One write-off.
    WriteOff,
    /// One payout.
    Payout,
}

/// Why a check could not be made.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MissingInput {
    /// The main meter was not read.
    MainMeter,
    /// The utility bill is not recorded.
    UtilityBill,
    /// Neither the main meter nor the utility bill gives the import, or the export.
    GridImport,
    /// The utility bill is net of a payment for exports that is unknown.
    ExportCredit,
    /// A final settlement is on hold, the log lacks part of the close, or a meter was not read.
    WholeMonth,
    /// The month or its accounts began before the billing rules.
    BillingRules,
    /// There is no earlier month to compare with.
    PreviousMonth,
    /// The prices are not those of a published table.
    TableName,
    /// The plant has no rating, or has never come near it.
    Rating,
    /// Notes have made the consumption and generation unknown.
    Restatement,
    /// Solar energy can count as exported although a neighbor uses it, because it is sold outside
    /// the pool or because its timing is estimated.
    Pool,
}

/// One comparison of a value with its limits.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Check {
    /// What it asks.
    pub code: CheckCode,
    /// Which comparison it is, if the code has several.
    pub part: Option<CheckPart>,
    /// The participant concerned, if any.
    pub participant: Option<ParticipantId>,
    /// The meter concerned, if any.
    pub meter: Option<MeterId>,
    /// The result.
    pub outcome: CheckOutcome,
    /// The value, in the unit of the code or part.
    pub value: Option<i64>,
    /// The lowest and highest value that is usual.
    pub limits: Option<(i64, i64)>,
    /// Why it could not be checked; null if a reading day makes the compared periods unequal.
    pub missing: Option<MissingInput>,
    /// The office's reason for this failure. A failure without one is unexplained.
    pub reason: Option<String>,
    /// A reason that no longer applies, because it was given for another value.
    pub lapsed: Option<Override>,
    /// Why a plant's output cannot be solar energy, if that is the failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub impossible_output: Option<ImpossibleOutput>,
    /// Whether missed readings or unequal periods could explain the failure, though it is unlikely.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_uncertain: bool,
    /// The first and the last month, if it compares several together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub months: Option<(LocalMonth, LocalMonth)>,
}

impl Check {
    /// A check that found nothing to compare or object to.
    pub(crate) fn passed(code: CheckCode) -> Check {
        Check {
            code,
            part: None,
            participant: None,
            meter: None,
            outcome: CheckOutcome::Passed,
            value: None,
            limits: None,
            missing: None,
            reason: None,
            lapsed: None,
            impossible_output: None,
            is_uncertain: false,
            months: None,
        }
    }

    pub(crate) fn compare(code: CheckCode, value: i128, limits: RangeInclusive<i128>) -> Check {
        Check {
            outcome: if limits.contains(&value) {
                CheckOutcome::Passed
            } else {
                CheckOutcome::Failed
            },
            value: Some(narrow(value)),
            limits: Some((narrow(*limits.start()), narrow(*limits.end()))),
            ..Check::passed(code)
        }
    }

    pub(crate) fn missing_input(code: CheckCode, input: MissingInput) -> Check {
        Check::passed(code).without(input)
    }

    /// Marks the check as not checked for lack of `input`, and keeps its value.
    pub(crate) fn without(self, input: MissingInput) -> Check {
        Check {
            outcome: CheckOutcome::NotChecked,
            missing: Some(input),
            ..self
        }
    }

    pub(crate) fn over(self, (first, last): (LocalMonth, LocalMonth)) -> Check {
        Check {
            months: (first != last).then_some((first, last)),
            ..self
        }
    }

    pub(crate) fn of_part(self, part: CheckPart) -> Check {
        Check {
            part: Some(part),
            ..self
        }
    }

    pub(crate) fn with_subject(self, participant: ParticipantId, meter: Option<MeterId>) -> Check {
        Check {
            participant: Some(participant),
            meter,
            ..self
        }
    }

    /// Whether it could not be made, because the reading day makes two periods unequal.
    pub fn has_unequal_periods(&self) -> bool {
        self.outcome == CheckOutcome::NotChecked && self.missing.is_none()
    }

    /// Whether the energy differs from the grid's by more than usual, but by no more than unequal
    /// periods can explain. That deserves a warning.
    pub fn is_unusual_for_shifted_periods(&self) -> bool {
        let is_outside = |(value, (low, high)): (i64, (i64, i64))| !(low..=high).contains(&value);
        matches!(self.code, CheckCode::UtilityEnergy | CheckCode::Losses)
            && self.has_unequal_periods()
            && self.value.zip(self.limits).is_some_and(is_outside)
    }

    /// Why this failure keeps a month from being cleared. Other failures are hints for the office.
    pub fn obstacle(&self) -> Option<OverchargeObstacle> {
        match self.code {
            _ if self.outcome != CheckOutcome::Failed => None,
            CheckCode::Identity => Some(OverchargeObstacle::Identity),
            // Less import or more export raises the utility's price.
            CheckCode::UtilityEnergy => {
                let is_low = self.value < self.limits.map(|range| range.0);
                let is_export = self.part == Some(CheckPart::Export);
                (is_low != is_export).then_some(OverchargeObstacle::UtilityEnergy)
            }
            CheckCode::Losses if self.value < Some(0) => Some(OverchargeObstacle::NegativeLosses),
            CheckCode::UtilityPrice if self.part != Some(CheckPart::Change) => {
                Some(OverchargeObstacle::UtilityPrice)
            }
            _ => None,
        }
    }

    /// What an approval records for this failure, still without a reason.
    pub fn to_override(&self, month: LocalMonth) -> Override {
        Override::new(
            month,
            self.code.name(),
            (self.participant, self.meter),
            self.value,
        )
    }

    /// Finds the latest reason for a failure among a month's overrides. If only later readings can
    /// have moved the value, the approval's reason still applies.
    pub(crate) fn explain(&mut self, month: LocalMonth, overrides: &[Override], is_trued_up: bool) {
        let own = self.to_override(month);
        let mut given = overrides.iter().filter(|given_reason| {
            given_reason.has_subject_of(&own) && !given_reason.reason.is_empty()
        });
        let approved = overrides
            .iter()
            .rfind(|given_reason| given_reason.has_subject_of(&own))
            .filter(|given_reason| is_trued_up && !given_reason.reason.is_empty());
        let current = given
            .clone()
            .rfind(|given_reason| given_reason.value == own.value)
            .or(approved);
        self.reason = current.map(|given_reason| given_reason.reason.clone());
        self.lapsed = given.next_back().filter(|_| current.is_none()).cloned();
    }
}
