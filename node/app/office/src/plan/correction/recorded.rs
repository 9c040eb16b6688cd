//! What a correction did to its closed months. Checking it repeats these actions and no planner, so
//! the planners can change without invalidating a recorded correction.

use serde::{Deserialize, Serialize};
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_formats::{codec, hex};
use wattle_market::interval::LocalMonth;

use super::Correction;

/// The actions of one correction, by closed month.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RecordedActions {
    /// What the office asked for.
    pub(super) request: Box<Correction>,
    /// Earlier calculations of the same request, which this one supersedes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) replaces: Vec<Hash>,
    pub(super) months: Vec<MonthActions>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct MonthActions {
    pub(super) month: LocalMonth,
    /// Each action's name and its encoding in hexadecimal.
    pub(super) actions: Vec<(String, String)>,
    /// Who pays the full difference. Everyone else is only credited.
    pub(super) liable: Vec<ParticipantId>,
    /// The meters whose correction ends with this month.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) ending: Vec<MeterId>,
}

impl RecordedActions {
    pub(super) fn of(&self, month: LocalMonth) -> Option<&MonthActions> {
        self.months.iter().find(|it| it.month == month)
    }
}

impl MonthActions {
    pub(super) fn add(&mut self, actions: &[Action]) {
        let encoded = |it: &Action| (it.name().to_owned(), hex::encode(&codec::encode(it)));
        self.actions.extend(actions.iter().map(encoded));
    }

    /// `None` if an action is malformed.
    pub(super) fn decoded(&self) -> Option<Vec<Action>> {
        let decode = |(_, text): &(String, String)| codec::decode(&hex::decode(text).ok()?).ok();
        self.actions.iter().map(decode).collect()
    }
}
