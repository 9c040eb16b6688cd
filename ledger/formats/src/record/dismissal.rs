//! The treasurer's statement that it has seen what browsers changed in a month.

use bincode::{Decode, Encode};
use wattle_market::interval::LocalMonth;

use super::{Audience, Record};
use crate::event::Action;
use crate::registration::ParticipantId;

/// Readers accept it only from the treasurer's full key.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Dismissal {
    /// The month.
    pub month: LocalMonth,
    /// The newest entry that was shown.
    pub through: u64,
    /// The participants whose bills were shown.
    pub participants: Vec<ParticipantId>,
}

impl Record {
    /// A [`Dismissal`].
    pub const DISMISSAL: u16 = 20;

    /// The action that dismisses a month's item.
    pub fn of_dismissal(
        month: LocalMonth,
        through: u64,
        participants: Vec<ParticipantId>,
    ) -> Action {
        let dismissal = Dismissal {
            month,
            through,
            participants,
        };
        Record::action(Audience::Office, Record::DISMISSAL, &dismissal)
    }

    /// The dismissal in this record.
    pub fn dismissal(&self) -> Option<Dismissal> {
        self.read(Record::DISMISSAL)
    }
}
