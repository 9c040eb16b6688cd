//! How a park bills its hand-read meters (docs/reference/rules/reading-periods.md).

use super::{Audience, READING_DAYS, Record};
use crate::event::Action;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::DeliveryInterval;

const DAY: u64 = DeliveryInterval::PER_DAY;
/// A round of readings may be this many days early or late.
const ROUND_DAYS_MAX: u64 = 10;
/// An earlier reading day closes the previous month.
const MID_MONTH: u8 = 15;

/// The reading day and the pool's treatment of hand-read points, from one month on.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct ReadingRule {
    /// The first interval of its first month.
    pub from: DeliveryInterval,
    /// The day of the month on which the meters are read, from 1 to 28.
    pub day: u8,
    /// What the estimated timing of hand-read energy may decide.
    pub pool: HandReadPool,
}

/// How the surplus pool treats hand-read points.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HandReadPool {
    /// They stay out unless they enroll themselves, and bear no valley deduction.
    Excluded,
    /// They are enrolled within the main meter's export register, and bear no valley deduction.
    Bounded,
    /// They are treated like all other points, as they were before edition 9.
    Unbounded,
}

impl ReadingRule {
    /// A rule from the start of a month.
    pub fn new(from: DeliveryInterval, day: u8, pool: HandReadPool) -> ReadingRule {
        ReadingRule { from, day, pool }
    }

    /// The registrar's action that records it.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::READING_RULE, self)
    }

    /// The start of the reading day that closes the month of `within`.
    pub fn closing_day(&self, within: DeliveryInterval, offset: i16) -> DeliveryInterval {
        let mut before = within.last_of_month(offset);
        if self.day >= MID_MONTH {
            before = before.minus(45 * DAY).last_of_month(offset);
        }
        before
            .next()
            .plus(u64::from(self.day.saturating_sub(1)) * DAY)
    }

    /// The first and last interval at whose end a reading can close the month of `within`.
    pub fn closing_window(
        &self,
        within: DeliveryInterval,
        offset: i16,
    ) -> (DeliveryInterval, DeliveryInterval) {
        let day = self.closing_day(within, offset);
        let early = day.minus(ROUND_DAYS_MAX * DAY + 1);
        let late = day.plus((ROUND_DAYS_MAX + 1) * DAY).minus(2);
        (early, late.max(within.last_of_month(offset)))
    }
}

impl Record {
    /// A [`ReadingRule`].
    pub const READING_RULE: u16 = 19;

    /// The rule in this record, if it is valid. Only the ledger's state says whether it applies.
    pub fn reading_rule(&self) -> Option<ReadingRule> {
        self.read_public(Record::READING_RULE)
            .filter(|rule: &ReadingRule| READING_DAYS.contains(&rule.day))
    }
}
