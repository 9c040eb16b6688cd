//! Keys that an import generates. They are saved before anything is registered.

use std::collections::BTreeMap;
use std::path::PathBuf;

use tr::tr;
use wattle_client::keyfile;
use wattle_formats::keys::{PublicKey, SigningKey};
use zeroize::Zeroizing;

use crate::shared::client::park::REGISTRAR_KEY;
use crate::shared::files::secret;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};

/// Starts the name of a key file that is handed to its tenant.
pub(super) const TENANT_PREFIX: &str = "tenant-";

pub(super) struct Keys<'a> {
    settings: &'a Settings,
    new: Vec<(PathBuf, Zeroizing<[u8; 32]>)>,
    // The index in `new` of each name.
    places: BTreeMap<String, usize>,
}

impl<'a> Keys<'a> {
    pub(super) fn new(settings: &'a Settings) -> Keys<'a> {
        Keys {
            settings,
            new: Vec::new(),
            places: BTreeMap::new(),
        }
    }

    /// The key of this name in the data directory, saved or not.
    pub(super) fn find(&self, name: &str) -> Result<Option<SigningKey>, Failure> {
        let path = self.settings.data_dir()?.join(name);
        match self.places.get(name) {
            Some(place) => Ok(Some(SigningKey::from_seed(&self.new[*place].1))),
            None => path
                .exists()
                .then(|| secret::read_key(self.settings, &path))
                .transpose(),
        }
    }

    /// Generates a key, or reuses the one that an interrupted import left.
    pub(super) fn provide(&mut self, name: &str) -> Result<PublicKey, Failure> {
        if let Some(key) = self.find(name)? {
            return Ok(key.public());
        }
        let mut seed = Zeroizing::new([0; 32]);
        getrandom::fill(&mut *seed)
            .map_err(|error| Failure::new(Exit::Failure, error.to_string(), tr!("try again")))?;
        let public = SigningKey::from_seed(&seed).public();
        self.places.insert(name.to_owned(), self.new.len());
        self.new.push((self.settings.data_dir()?.join(name), seed));
        Ok(public)
    }

    /// Writes the new keys and returns their paths.
    pub(super) fn save(&self, no_passphrase: bool) -> Result<Vec<PathBuf>, Failure> {
        if self.new.is_empty() {
            return Ok(Vec::new());
        }
        // Keys that stay with the office share the registrar's passphrase, and a tenant's does not.
        let registrar = self.settings.key_path(REGISTRAR_KEY)?;
        let is_plain = no_passphrase || !keyfile::is_encrypted(&registrar)?;
        let has_tenants = self
            .places
            .keys()
            .any(|name| name.starts_with(TENANT_PREFIX));
        let own = (!is_plain)
            .then(|| secret::of_key(self.settings, &registrar))
            .transpose()?
            .flatten();
        let passphrase = secret::new_passphrase(self.settings, is_plain || !has_tenants)?;
        for (name, place) in &self.places {
            let (path, seed) = &self.new[*place];
            let passphrase = if name.starts_with(TENANT_PREFIX) {
                &passphrase
            } else {
                &own
            };
            keyfile::write(path, seed, passphrase.as_ref().map(|text| text.as_str()))?;
            secret::warn_if_exposed(path);
        }

        let directory = self.settings.data_dir()?.display();
        let count = self.new.len();
        let advice = if !has_tenants {
            tr!(
                "Generated {0} key files in {1}. They stay with the office.",
                count,
                directory
            )
        } else if passphrase.is_some() && self.settings.passphrase_file.is_some() {
            tr!(
                "Generated {0} key files in {1}. They have the registrar's passphrase, so back \
                 them up and keep them. Have each tenant run wattle key new, then register the \
                 public key: wattle registrar key add KEY --tenant NAME",
                count,
                directory
            )
        } else {
            tr!(
                "Generated {0} key files in {1}. Back them up, and hand each tenant-ID.pem to its \
                 tenant, who saves it as key.pem.",
                count,
                directory
            )
        };
        inform!("{advice}");
        Ok(self.new.iter().map(|(path, _)| path.clone()).collect())
    }
}
