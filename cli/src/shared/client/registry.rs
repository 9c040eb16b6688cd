//! Fetches the registry with whichever keys a computer has.

use std::fs;
use std::path::PathBuf;

use tr::tr;
use wattle_client::ClientError;
use wattle_client::api::Registry;
use wattle_formats::keys::SigningKey;
use wattle_formats::rejection::Rejection;

use crate::shared::client::park::{Park, READER_KEYS, unknown_key};
use crate::shared::files::secret;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::question;

impl Park<'_> {
    /// The registry, as far as the [key for reading](Park::reader_key) may read it. A computer that
    /// has only meters' keys gets those meters.
    pub(crate) fn registry(&self) -> Result<Registry, Failure> {
        let may_choose = self.settings.key.is_none();
        let is_candidate = |name: &&str| may_choose && self.has_key(name);
        let mut names = READER_KEYS.into_iter().filter(is_candidate);
        if may_choose
            && names.next().is_none()
            && let Some(registry) = self.registry_of_meters()?
        {
            return Ok(registry);
        }
        self.registry_of(self.reader_key()?, names)
    }

    /// The registry for a command that signs with this key, so that no other key is asked for.
    pub(crate) fn registry_as(&self, name: &str) -> Result<Registry, Failure> {
        if self.has_key(name) && question::is_possible(self.settings) {
            self.registry_of(self.key(name)?, [].into_iter())
        } else {
            self.registry()
        }
    }

    pub(super) fn has_key(&self, name: &str) -> bool {
        self.settings.key_path(name).is_ok_and(|it| it.is_file())
    }

    /// The key may be new or revoked while one of the `others` is active. If none is, the key is
    /// rejected as its event would be.
    fn registry_of(
        &self,
        key: SigningKey,
        others: impl Iterator<Item = &'static str>,
    ) -> Result<Registry, Failure> {
        let public = key.public();
        let denied = match self.private_client(key).registry() {
            Err(error) if is_denial(&error) => error,
            answer => return Ok(answer?),
        };
        let mut others = others.filter_map(|name| self.key(name).ok());
        if let Some(registry) = others.find_map(|it| self.private_client(it).registry().ok()) {
            return Ok(registry);
        }
        Err(match self.client.key(&public) {
            Ok(status) if status.revoked.is_some() => Rejection::KeyRevoked.into(),
            Ok(_) => denied.into(),
            Err(error) => unknown_key(&public, error, self.settings),
        })
    }

    /// `None` if the data directory has no active key of a meter.
    fn registry_of_meters(&self) -> Result<Option<Registry>, Failure> {
        let mut joined: Option<Registry> = None;
        for path in self.meter_key_files()? {
            let key = secret::read_key(self.settings, &path)?;
            match (
                self.read_as(key, wattle_client::Client::registry),
                &mut joined,
            ) {
                (Err(error), _) if is_denial(&error) => {}
                (answer, Some(joined)) => join(joined, answer?),
                (answer, None) => joined = Some(answer?),
            }
        }
        Ok(joined)
    }

    fn meter_key_files(&self) -> Result<Vec<PathBuf>, Failure> {
        let entries = fs::read_dir(self.settings.data_dir()?)
            .into_iter()
            .flatten()
            .flatten();
        let keys = entries.filter_map(|entry| {
            let name = entry.file_name().into_string().ok()?;
            let id: u32 = name
                .strip_prefix("meter-")?
                .strip_suffix(".pem")?
                .parse()
                .ok()?;
            Some((id, entry.path()))
        });
        Ok(std::collections::BTreeMap::from_iter(keys)
            .into_values()
            .collect())
    }
}

/// Tells a tenant that a list is not the whole park's.
pub(crate) fn note_own_part(registry: &Registry) {
    if registry.neighborhood.is_some() {
        let text = tr!("this key shows only your own points, meters, leases and tariffs");
        inform!("{}", tr!("note: {}", text));
    }
}

pub(crate) fn is_denial(error: &ClientError) -> bool {
    matches!(error, ClientError::Problem(problem) if problem.status == 403)
}

/// Adds what one more meter's key has read.
fn join(all: &mut Registry, own: Registry) {
    all.participants.extend(own.participants);
    all.participants.sort_by_key(|it| it.id);
    all.participants.dedup_by_key(|it| it.id);
    all.points.extend(own.points);
    all.points.sort_by_key(|row| row.point.id);
    all.points.dedup_by_key(|row| row.point.id);
    all.meters.extend(own.meters);
    all.boundary.extend(own.boundary);
    if let Some((all, own)) = all.billing.as_mut().zip(own.billing) {
        all.meters.extend(own.meters);
    }
    if let Some((all, own)) = all.capacity.as_mut().zip(own.capacity) {
        all.derived_entries.extend(own.derived_entries);
    }
}
