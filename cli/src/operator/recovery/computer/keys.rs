//! Replaces keys in the ledger and in the data directory. A new key is saved before it is
//! registered, and takes its usual name afterward.

use std::cell::OnceCell;
use std::path::PathBuf;

use tr::tr;
use wattle_client::api::{RegisteredKey, Registry};
use wattle_formats::event::Action;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::recovery::{Operation, Request};
use wattle_formats::registration::Role;
use zeroize::Zeroizing;

use crate::shared::client::park::{Park, REGISTRAR_KEY, REGULATOR_KEY, TREASURER_KEY, meter_key};
use crate::shared::client::records::if_available;
use crate::shared::files::{folder, secret};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::short;

pub(super) struct Replacer<'a> {
    park: &'a Park<'a>,
    no_passphrase: bool,
    passphrase: OnceCell<Option<Zeroizing<String>>>,
    exposed: Vec<PublicKey>,
}

impl<'a> Replacer<'a> {
    pub(super) fn new(park: &'a Park<'a>, exposed: &[PublicKey], no_passphrase: bool) -> Self {
        Replacer {
            park,
            no_passphrase,
            passphrase: OnceCell::new(),
            exposed: exposed.to_vec(),
        }
    }

    /// The registrar's key, if the data directory has one that is still active.
    pub(super) fn copy_of_registrar(&self) -> Result<Option<SigningKey>, Failure> {
        self.active(REGISTRAR_KEY)
    }

    /// Revokes every exposed office key. Rotating a copy of the registrar's key keeps the phones
    /// that it authorized, whereas replacing it with the recovery key revokes them too.
    pub(super) fn replace_office(&self, recovery: &SigningKey) -> Result<(), Failure> {
        let registrar = self.successor(REGISTRAR_KEY, |new| match self.copy_of_registrar()? {
            Some(old) => self.sign(&old, self.park.rotation(&old, new)),
            None => self.appoint(Role::Registrar, new, recovery),
        })?;
        self.successor(TREASURER_KEY, |new| {
            self.appoint(Role::Treasurer, new, recovery)
        })?;
        let mut keys = self.park.client.keys()?.keys;
        keys.retain(|it| self.exposed.contains(&it.key));
        for old in keys
            .iter()
            .filter(|it| matches!(it.role, Role::Registrar | Role::Regulator | Role::Clerk))
        {
            // Revoking one key also ends the browsers that it granted.
            if self.park.client.key(&old.key)?.revoked.is_none() {
                self.sign(&registrar, Action::RevokeKey { key: old.key })?;
            }
        }
        if keys.iter().any(|it| it.role == Role::Regulator) {
            self.successor(REGULATOR_KEY, |new| {
                self.sign(
                    &registrar,
                    Action::AddKey {
                        key: new.public(),
                        role: Role::Regulator,
                    },
                )
            })?;
        }
        Ok(())
    }

    /// Whether an earlier run has added the successor of a meter's key.
    pub(super) fn has_started(&self, old: &RegisteredKey) -> Result<bool, Failure> {
        let Role::Meter(meter) = old.role else {
            return Ok(false);
        };
        Ok(self
            .active(&meter_key(meter))?
            .is_some_and(|it| !self.exposed.contains(&it.public())))
    }

    /// Replaces a tenant's or a meter's key. A gateway may still be signing with the old one, which
    /// therefore stays until the new one has signed.
    pub(super) fn replace_held(
        &self,
        old: &RegisteredKey,
        registry: &Registry,
    ) -> Result<(), Failure> {
        let name = match old.role {
            Role::Meter(meter) => meter_key(meter),
            Role::Tenant(id) => format!("tenant-{id}.pem"),
            _ => return Ok(()),
        };
        let registrar = self.park.own_key(REGISTRAR_KEY)?;
        let office = self.park.office(registry);
        let new = self.successor(&name, |new| {
            self.sign(
                &registrar,
                Action::AddKey {
                    key: new.public(),
                    role: old.role,
                },
            )
        })?;
        let path = self.path(&name)?.display().to_string();
        if let Role::Meter(meter) = old.role
            && !office
                .installed(meter)
                .is_some_and(|it| it.setup(office.now).periodic)
            && self.has_signed(&old.key)?
            && !self.has_signed(&new.public())?
        {
            let text = tr!(
                "Meter {0} has the new key {1}. Give it to the meter's gateway, if it has one. \
                 Once it has signed a reading, repeat this command to end the old key.",
                meter,
                path
            );
            inform!("{text}");
            return Ok(());
        }
        self.sign(&registrar, Action::RevokeKey { key: old.key })?;
        inform!(
            "{}",
            tr!(
                "Key {0} is replaced by {1}. Hand that file to its holder.",
                short(&old.key),
                path
            )
        );
        Ok(())
    }

    /// A restore raises every key's sequence number, and new keys then start there.
    fn has_signed(&self, key: &PublicKey) -> Result<bool, Failure> {
        let status = self.park.client.key(key)?;
        let first = status.skipped.last().map_or(0, |it| it.through) + 1;
        Ok(status.next_sequence > first || status.skipped.iter().any(|it| it.after > 0))
    }

    /// The unexposed key with this name. It is made and registered if there is none.
    fn successor(
        &self,
        name: &str,
        register: impl FnOnce(&SigningKey) -> Result<(), Failure>,
    ) -> Result<SigningKey, Failure> {
        if let Some(key) = self
            .active(name)?
            .filter(|it| !self.exposed.contains(&it.public()))
        {
            return Ok(key);
        }
        let path = self.path(name)?;
        let staged = self.path(&format!("{name}.successor"))?;
        let new = if staged.exists() {
            secret::read_key(self.park.settings, &staged)?
        } else {
            secret::generate(&staged, self.passphrase()?)?
        };
        if if_available(self.park.client.key(&new.public()))?.is_none() {
            register(&new)?;
        }
        if path.exists() {
            let old = self.park.own_key(name)?.public();
            folder::rename(&path, &self.path(&format!("{name}.old-{}", short(&old)))?)?;
        }
        folder::rename(&staged, &path).map(|()| new)
    }

    fn appoint(&self, role: Role, new: &SigningKey, recovery: &SigningKey) -> Result<(), Failure> {
        let park = Park::open(self.park.settings)?;
        let operation = Operation::ReplaceOffice {
            role,
            key: new.public(),
        };
        let mut request = Request::new(
            park.genesis.park(),
            park.status.recovery.previous,
            operation,
        );
        [recovery, new]
            .into_iter()
            .for_each(|key| request.approve(key));
        self.sign(recovery, Action::Recovery(Box::new(request)))
    }

    fn active(&self, name: &str) -> Result<Option<SigningKey>, Failure> {
        if !self.path(name)?.exists() {
            return Ok(None);
        }
        let key = self.park.own_key(name)?;
        let status = if_available(self.park.client.key(&key.public()))?;
        Ok(status.filter(|it| it.revoked.is_none()).map(|_| key))
    }

    fn passphrase(&self) -> Result<Option<&str>, Failure> {
        if self.passphrase.get().is_none() {
            let typed = secret::new_passphrase(self.park.settings, self.no_passphrase)?;
            self.passphrase.get_or_init(|| typed);
        }
        Ok(self
            .passphrase
            .get()
            .and_then(|it| Some(it.as_ref()?.as_str())))
    }

    fn sign(&self, key: &SigningKey, action: Action) -> Result<(), Failure> {
        self.park.submit_plain(key, action)?.check()
    }

    fn path(&self, name: &str) -> Result<PathBuf, Failure> {
        Ok(self.park.settings.data_dir()?.join(name))
    }
}
