//! How messages refer to a participant.

use std::fmt;

use serde::Serialize;
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::registration::ParticipantId;

/// A participant's name and ID, which are displayed together to avoid ambiguity.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ParticipantLabel {
    /// The id.
    pub id: ParticipantId,
    /// The name, or `None` if the ID is not registered.
    pub name: Option<String>,
}

impl ParticipantLabel {
    /// Looks up the participant's name in the registry.
    pub fn of(registry: &Registry, id: ParticipantId) -> ParticipantLabel {
        let known = registry.participants.iter().find(|known| known.id == id);
        let name = known.map(|known| known.name.clone());
        ParticipantLabel { id, name }
    }
}

impl fmt::Display for ParticipantLabel {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.name {
            Some(name) => write!(
                formatter,
                "{}",
                tr!("participant {name} (#{0})", self.id, name)
            ),
            None => write!(formatter, "{}", tr!("participant #{}", self.id)),
        }
    }
}
