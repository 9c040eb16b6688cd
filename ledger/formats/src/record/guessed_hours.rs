//! How much of a bill's energy was measured without its hours of use.

use super::{Audience, Record};
use crate::event::Action;
use crate::registration::{MeterId, ParticipantId};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::LocalMonth;
use wattle_market::units::WattHours;

/// What an interval meter counted for one bill in gaps of more than an hour.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct GuessedEnergy {
    /// The meter.
    pub meter: MeterId,
    /// The primary energy.
    pub energy: WattHours,
}

impl Record {
    /// A month, and a list of [`GuessedEnergy`].
    pub const GUESSED_HOURS: u16 = 27;

    /// The action that records them for a participant's bill.
    pub fn of_guessed_hours(
        participant: ParticipantId,
        month: LocalMonth,
        meters: &[GuessedEnergy],
    ) -> Action {
        let audience = Audience::Participant(participant);
        Record::action(audience, Record::GUESSED_HOURS, &(month, meters))
    }

    /// The energies in this record, with the participant and the month of their bill.
    pub fn guessed_hours(&self) -> Option<(ParticipantId, LocalMonth, Vec<GuessedEnergy>)> {
        let Audience::Participant(participant) = self.audience else {
            return None;
        };
        let (month, meters) = self.read(Record::GUESSED_HOURS)?;
        Some((participant, month, meters))
    }
}
