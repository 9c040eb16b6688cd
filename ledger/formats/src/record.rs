//! Typed statements by the office, which store nothing and move no money
//! (docs/reference/formats/records.md).
//!
//! The ledger checks only a record's signer and size. Readers interpret the content and skip what
//! they cannot decode, so that an interpretation can be repaired without changing any log. The
//! exceptions are a [`ReadingRule`] and a [`FeedInPrice`], which the ledger applies.

mod billing;
mod contact;
mod correction;
mod dismissal;
mod grid;
mod guessed_hours;
mod loss_balance;
mod payment_options;
mod prices;
mod reading_rule;
mod request;
mod shared_energy;
mod solar;
mod utility_lines;

pub use billing::{DerivedEntry, LeaseReason, READING_DAYS};
pub use contact::Contact;
pub use correction::{CORRECTION_BYTES_MAX, UncitedCorrection};
pub use dismissal::Dismissal;
pub use grid::DemandLine;
pub use guessed_hours::GuessedEnergy;
pub use loss_balance::{LossBalance, LossBasis};
pub use payment_options::PaymentOptions;
pub use prices::{AverageInputs, AveragePrice, BandNames};
pub use reading_rule::{HandReadPool, ReadingRule};
pub use request::{Decision, Request};
pub use shared_energy::{SharedEnergy, SharingRule};
pub use solar::{FeedInPrice, PlantRating, RestatedFactor};
pub use utility_lines::{BasicCharge, UtilityLines};

use crate::codec;
use crate::event::Action;
use crate::registration::{MeterId, ParticipantId};
use crate::rejection::Rejection;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::{DeliveryInterval, LocalMonth};

/// The first edition that knows [`Action::Record`].
pub const RECORD_EDITION: u32 = 6;
/// The largest content of a record. A longer statement spans several records.
pub const RECORD_BYTES_MAX: usize = 32 * 1024;
/// This many overrides fit into one record, even with the longest reasons.
const OVERRIDES_PER_RECORD: usize = 64;

/// Whose views include a record. The office and the regulator see all records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
pub enum Audience {
    /// No participant's.
    Office,
    /// One participant's.
    Participant(ParticipantId),
    /// Every participant's.
    Everyone,
}

/// A statement by the office.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Record {
    /// Who may see it.
    pub audience: Audience,
    /// The type of the content, such as [`Record::OVERRIDES`].
    pub kind: u16,
    /// The encoded statement.
    pub content: Vec<u8>,
}

/// A warning that the office overrode when it approved a month.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Override {
    /// The month.
    pub month: LocalMonth,
    /// The code of a check, such as `energy.losses`, or of a draft's flag, such as `draft.gap`.
    pub code: String,
    /// The participant concerned, if any.
    pub participant: Option<ParticipantId>,
    /// The meter concerned, if any.
    pub meter: Option<MeterId>,
    /// The value that the office saw. The reason lapses if it changes.
    pub value: Option<i64>,
    /// The version of the limits that the value exceeded.
    pub limits: u16,
    /// The office's reason. It is empty if none was given.
    pub reason: String,
}

/// The office's answer to a dispute.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Answer {
    /// The entry of the tenant's event.
    pub dispute: u64,
    /// What the office says.
    pub text: String,
}

impl Override {
    /// The code of the reason for an opening balance that changes after the first close. Its value
    /// is the additional debt.
    pub const OPENING_BALANCE: &str = "change.opening_balance";

    /// An override under the current limits, still without a reason.
    pub fn new(
        month: LocalMonth,
        code: &str,
        (participant, meter): (Option<ParticipantId>, Option<MeterId>),
        value: Option<i64>,
    ) -> Override {
        Override {
            month,
            code: code.to_owned(),
            participant,
            meter,
            value,
            limits: crate::books::LIMITS.version,
            reason: String::new(),
        }
    }

    /// Whether both concern the same check of the same subject, whatever its value.
    pub(crate) fn has_subject_of(&self, other: &Override) -> bool {
        (self.month, &self.code, self.participant, self.meter)
            == (other.month, &other.code, other.participant, other.meter)
    }
}

impl Record {
    /// A list of [`Override`]s.
    pub const OVERRIDES: u16 = 0;
    /// [`BandNames`].
    pub const BAND_NAMES: u16 = 1;
    /// An [`AveragePrice`].
    pub(crate) const AVERAGE_PRICE: u16 = 2;
    /// A part of a correction's inputs.
    pub(crate) const CORRECTION: u16 = 3;
    /// An [`Answer`].
    pub const ANSWER: u16 = 4;
    /// A [`Request`].
    pub const REQUEST: u16 = 5;
    /// A [`Decision`].
    pub const DECISION: u16 = 6;

    /// Whether visitors see a small park's rounded totals.
    pub(crate) const PUBLIC_TOTALS: u16 = 21;

    /// The action that publishes the park's totals, or withholds them again.
    pub fn of_public_totals(is_on: bool) -> Action {
        Record::action(Audience::Everyone, Record::PUBLIC_TOTALS, &is_on)
    }

    /// Whether this record publishes the totals. `None` if it is of another kind.
    pub fn publishes_totals(&self) -> Option<bool> {
        self.read_public(Record::PUBLIC_TOTALS)
    }

    /// When the opening registers of the park's hand-read meters were read.
    pub(crate) const OPENING_DATE: u16 = 24;

    /// The action that says in which interval the opening registers began to count.
    pub fn of_opening_date(from: DeliveryInterval) -> Action {
        Record::action(Audience::Everyone, Record::OPENING_DATE, &from)
    }

    /// The date in this record. `None` if it is of another kind.
    pub fn opening_date(&self) -> Option<DeliveryInterval> {
        self.read_public(Record::OPENING_DATE)
    }

    /// The action that answers a tenant's dispute.
    pub fn of_answer(tenant: ParticipantId, dispute: u64, text: String) -> Action {
        let answer = Answer { dispute, text };
        Record::action(Audience::Participant(tenant), Record::ANSWER, &answer)
    }

    /// The answer in this record, with the tenant who can see it. Any other answer is ignored.
    pub fn answer(&self) -> Option<(ParticipantId, Answer)> {
        let Audience::Participant(tenant) = self.audience else {
            return None;
        };
        let answer = self.read::<Answer>(Record::ANSWER)?;
        crate::registration::is_text(&answer.text).then_some((tenant, answer))
    }

    /// The actions that record some overrides. A tenant sees only their own.
    pub fn of_overrides(mut overrides: Vec<Override>) -> Vec<Action> {
        overrides.sort_by_key(|given| given.participant);
        let by_audience = overrides.chunk_by(|a, b| a.participant == b.participant);
        let parts = by_audience.flat_map(|own| own.chunks(OVERRIDES_PER_RECORD));
        let record = |part: &[Override]| {
            let audience = part[0]
                .participant
                .map_or(Audience::Office, Audience::Participant);
            Record::action(audience, Record::OVERRIDES, &part.to_vec())
        };
        parts.map(record).collect()
    }

    /// The overrides in this record. It has none if it is of another kind or malformed.
    pub(crate) fn overrides(&self) -> Vec<Override> {
        self.read(Record::OVERRIDES).unwrap_or_default()
    }

    fn read<T: Decode<()>>(&self, kind: u16) -> Option<T> {
        (self.kind == kind).then(|| codec::decode(&self.content).ok())?
    }

    fn action(audience: Audience, kind: u16, content: &impl Encode) -> Action {
        Action::Record(Record {
            audience,
            kind,
            content: codec::encode(content),
        })
    }

    /// The ledger's rule for the content of every kind.
    ///
    /// # Errors
    /// [`Rejection::RecordInvalid`].
    pub fn check(&self) -> Result<(), Rejection> {
        match self.content.len() {
            1..=RECORD_BYTES_MAX => Ok(()),
            _ => Err(Rejection::RecordInvalid),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::TEXT_BYTES_MAX;

    #[test]
    fn overrides_are_split_into_records_by_tenant_within_the_size_limit() {
        let overrides = (0..300).map(|number| {
            let tenant = (number % 3 > 0).then_some(ParticipantId(number % 3));
            let subject = (tenant, Some(MeterId(number)));
            let mut one = Override::new(LocalMonth(9), "draft.night_generation", subject, Some(1));
            one.reason = "x".repeat(TEXT_BYTES_MAX);
            one
        });
        let mut count = 0;
        for action in Record::of_overrides(overrides.collect()) {
            let Action::Record(record) = action else {
                panic!("{action:?}")
            };
            assert_eq!(record.check(), Ok(()));
            for one in record.overrides() {
                let own = one
                    .participant
                    .map_or(Audience::Office, Audience::Participant);
                assert_eq!(record.audience, own);
                count += 1;
            }
        }
        assert_eq!(count, 300);
    }
}
