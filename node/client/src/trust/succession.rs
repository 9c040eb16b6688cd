//! The registrar's keys, derived from the genesis and the signed events that changed them.

use std::collections::{BTreeMap, BTreeSet};
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::recovery::{Operation, Request};
use wattle_formats::registration::{Registration, Role};

#[derive(Debug, Clone)]
pub(super) struct Succession {
    park: Hash,
    /// Each registrar key, and whether it is active. A retired key never becomes active again.
    registrars: BTreeMap<PublicKey, bool>,
    /// The treasurer's and regulator's keys that no registrar can appoint alone.
    treasurer: PublicKey,
    regulator: PublicKey,
    recovery_key: Option<PublicKey>,
    requests: BTreeSet<Hash>,
}

impl Succession {
    pub(super) fn new(genesis: &Genesis) -> Succession {
        Succession {
            park: genesis.park(),
            registrars: BTreeMap::from([(genesis.body().registrar, true)]),
            treasurer: genesis.body().treasurer,
            regulator: genesis.body().regulator,
            recovery_key: None,
            requests: BTreeSet::new(),
        }
    }

    /// Every registrar key, and whether it is active.
    pub(super) fn registrars(&self) -> &BTreeMap<PublicKey, bool> {
        &self.registrars
    }

    /// Applies an event if keys that are still active authorize it. Returns whether they did.
    pub(super) fn apply(&mut self, bytes: &[u8]) -> bool {
        let event = SignedEvent::parse(bytes).ok();
        let Some(event) = event.filter(|event| event.verify(&self.park).is_ok()) else {
            return false;
        };
        let author = event.body().author;
        match &event.body().action {
            Action::Recovery(request) => return self.recover(request),
            Action::RotateKey { new, .. } if author == self.treasurer => self.treasurer = *new,
            Action::RotateKey { new, .. } if author == self.regulator => self.regulator = *new,
            _ if !self.is_active(&author) => return false,
            Action::RotateKey { new, .. } => {
                self.registrars.insert(author, false);
                self.registrars.entry(*new).or_insert(true);
            }
            Action::AddKey {
                key,
                role: Role::Registrar,
            } => {
                self.registrars.entry(*key).or_insert(true);
            }
            Action::Register(items) => {
                for item in items {
                    if let Registration::Key {
                        key,
                        role: Role::Registrar,
                    } = item
                    {
                        self.registrars.entry(*key).or_insert(true);
                    }
                }
            }
            Action::RevokeKey { key } if self.is_active(key) => {
                self.registrars.insert(*key, false);
            }
            _ => return false,
        }
        true
    }

    fn recover(&mut self, request: &Request) -> bool {
        let message = request.message();
        let valid = request
            .approvals
            .iter()
            .filter(|(key, by)| key.verify(&message, by).is_ok());
        let signers: Vec<PublicKey> = valid.map(|(key, _)| *key).collect();
        let by_offices = matches!(request.operation, Operation::SetKey { .. })
            && (signers.contains(&self.treasurer) || signers.contains(&self.regulator))
            && signers.iter().any(|key| self.is_active(key));
        let by_recovery_key = self.recovery_key.is_some_and(|key| signers.contains(&key));
        let is_authorized = request.park == self.park && (by_recovery_key || by_offices);
        if !is_authorized || !self.requests.insert(request.id()) {
            return false;
        }
        match request.operation {
            Operation::SetKey { key } => self.recovery_key = key,
            Operation::ReplaceOffice {
                role: Role::Registrar,
                key,
            } => {
                for (known, is_active) in &mut self.registrars {
                    *is_active &= *known == key;
                }
                self.registrars.entry(key).or_insert(true);
            }
            Operation::ReplaceOffice {
                role: Role::Treasurer,
                key,
            } => self.treasurer = key,
            _ => return false,
        }
        true
    }

    fn is_active(&self, key: &PublicKey) -> bool {
        self.registrars.get(key) == Some(&true)
    }
}
