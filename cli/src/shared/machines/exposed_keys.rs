//! What remains to be done after the office's computer was lost.

use serde::{Deserialize, Serialize};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::ParticipantId;

use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

const FILE: &str = "lost-computer.json";

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Exposure {
    /// The keys that it may have held, less those that the office has ruled out.
    pub(crate) keys: Vec<PublicKey>,
    /// The tenants who had a phone.
    pub(crate) tenants: Vec<ParticipantId>,
    /// Whether the office has its new keys and CA.
    pub(crate) has_new_authority: bool,
    /// Whether every node has a certificate of that CA.
    pub(crate) has_new_certificates: bool,
}

impl Exposure {
    pub(crate) fn read(settings: &Settings) -> Result<Option<Exposure>, Failure> {
        folder::read_json(&settings.data_dir()?.join(FILE))
    }

    pub(crate) fn write(&self, settings: &Settings) -> Result<(), Failure> {
        folder::write_json(&settings.data_dir()?.join(FILE), self)
    }

    /// Ends the procedure, so that the next loss starts a new one.
    pub(crate) fn close(settings: &Settings) -> Result<(), Failure> {
        folder::remove(&settings.data_dir()?.join(FILE))
    }
}

/// The number of exposed keys that are not known to be revoked, including that of the CA.
pub(crate) fn count_active(settings: &Settings) -> Result<usize, Failure> {
    let Some(exposure) = Exposure::read(settings)? else {
        return Ok(0);
    };
    let all = settings
        .client()?
        .keys()
        .map(|it| it.keys)
        .unwrap_or_default();
    let revoked = all
        .iter()
        .filter(|it| it.revoked.is_some() && exposure.keys.contains(&it.key));
    Ok(exposure.keys.len() - revoked.count() + usize::from(!exposure.has_new_certificates))
}
