//! Registration, rotation and revocation of the keys that sign events.

use super::{KeyRecord, Registry};
use crate::State;
use crate::trading::delegation::{Delegation, check_limits};
use wattle_formats::event::{delegation_message, rotation_message};
use wattle_formats::hash::Hash;
use wattle_formats::keys::{PublicKey, Signature};
use wattle_formats::limits::{DELEGATES_PER_PARTICIPANT_MAX, REGISTRATIONS_MAX};
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_formats::rejection::Rejection;

impl Registry {
    pub(crate) fn key_mut(&mut self, key: &PublicKey) -> Option<&mut KeyRecord> {
        self.keys.get_mut(key)
    }

    pub(crate) fn insert_key(&mut self, key: PublicKey, role: Role, leaf: u64) {
        let record = KeyRecord {
            role,
            sequence: self.recovery.sequence(),
            added: leaf,
            revoked: None,
            hour: 0,
            hour_events: 0,
        };
        self.keys.insert(key, record);
    }

    pub(crate) fn check_new_key(&self, key: &PublicKey) -> Result<(), Rejection> {
        key.check().map_err(|_| Rejection::KeyRefused)?;
        if self.keys.contains(key) || self.members.has_key(key) {
            return Err(Rejection::KeyTaken);
        }
        Ok(())
    }

    pub(crate) fn add_key(
        &mut self,
        key: PublicKey,
        role: Role,
        leaf: u64,
    ) -> Result<(), Rejection> {
        self.check_new_key(&key)?;
        match role {
            Role::Registrar | Role::Treasurer | Role::Regulator => {}
            Role::Meter(meter) if self.device(meter).is_some() => {}
            Role::Meter(_) => return Err(Rejection::UnknownMeter),
            Role::Tenant(participant) if self.participants.contains(&participant) => {}
            Role::Tenant(_) => return Err(Rejection::UnknownParticipant),
            // These keys exist only together with their limits.
            Role::Delegate(_) | Role::Clerk => return Err(Rejection::NotAllowed),
            Role::Node(node) => match self.members.wanted(node) {
                None => return Err(Rejection::UnknownNode),
                Some(NodeStanding::Removed) => return Err(Rejection::NodeRemoved),
                Some(_) => {}
            },
        }
        if self.keys.len() >= 4 * REGISTRATIONS_MAX {
            return Err(Rejection::RegistryFull);
        }
        self.insert_key(key, role, leaf);
        Ok(())
    }

    /// Registers a key that trades for a participant.
    pub(crate) fn add_delegated_key(
        &mut self,
        key: PublicKey,
        participant: ParticipantId,
        leaf: u64,
    ) -> Result<(), Rejection> {
        self.check_new_key(&key)?;
        let role = Role::Delegate(participant);
        let delegated = self.keys.iter().filter(|(_, record)| record.role == role);
        if delegated.count() >= DELEGATES_PER_PARTICIPANT_MAX {
            return Err(Rejection::TooManyDelegates);
        }
        if self.keys.len() >= 4 * REGISTRATIONS_MAX {
            return Err(Rejection::RegistryFull);
        }
        self.insert_key(key, role, leaf);
        Ok(())
    }

    /// Revokes `old` and gives its role to `new`. The caller has verified the new key's consent.
    pub(crate) fn rotate_key(
        &mut self,
        old: PublicKey,
        new: PublicKey,
        leaf: u64,
    ) -> Result<(), Rejection> {
        self.check_new_key(&new)?;
        self.recovery.check_ordinary(&old)?;
        let record = self.keys.get_mut(&old).ok_or(Rejection::KeyUnknown)?;
        record.revoked = Some(leaf);
        let role = record.role;
        self.insert_key(new, role, leaf);
        Ok(())
    }

    pub(crate) fn revoke_key(&mut self, key: PublicKey, leaf: u64) -> Result<(), Rejection> {
        let record = self.keys.get(&key).ok_or(Rejection::KeyUnknown)?;
        if record.revoked.is_some() {
            return Err(Rejection::KeyAlreadyRevoked);
        }
        self.recovery.check_ordinary(&key)?;
        let is_live_registrar =
            |record: &KeyRecord| record.role == Role::Registrar && record.revoked.is_none();
        let registrars = self
            .keys
            .iter()
            .filter(|(_, record)| is_live_registrar(record))
            .count();
        if is_live_registrar(record) && registrars == 1 {
            return Err(Rejection::LastRegistrar);
        }
        let record = self.keys.get_mut(&key).expect("the key was found above");
        record.revoked = Some(leaf);
        Ok(())
    }

    /// Revokes all of a meter's keys, and registers a new key that the caller has validated.
    pub(crate) fn replace_meter_keys(&mut self, meter: MeterId, key: PublicKey, leaf: u64) {
        let is_old =
            |record: &KeyRecord| record.role == Role::Meter(meter) && record.revoked.is_none();
        let rows = self.keys.iter().filter(|(_, record)| is_old(record));
        let old: Vec<PublicKey> = rows.map(|(key, _)| *key).collect();
        for key in old {
            if let Some(record) = self.keys.get_mut(&key) {
                record.revoked = Some(leaf);
            }
        }
        self.insert_key(key, Role::Meter(meter), leaf);
        if let Some(row) = self.meters.get_mut(&meter) {
            row.key = key;
        }
        self.boundary.set_key(meter, key);
    }
}

impl State {
    /// Replaces the event's signing key with `new`, whose signed consent is `proof`.
    pub(crate) fn rotate_key(
        &mut self,
        park: &Hash,
        old: &PublicKey,
        new: &PublicKey,
        proof: &Signature,
        leaf: u64,
    ) -> Result<(), Rejection> {
        new.check().map_err(|_| Rejection::KeyRefused)?;
        let message = rotation_message(park, old, new);
        new.verify(&message, proof)
            .map_err(|_| Rejection::BadRotationProof)?;
        self.registry.rotate_key(*old, *new, leaf)?;
        self.trading.delegations.hand_over(old, *new);
        self.browsers.hand_over(old, *new);
        Ok(())
    }

    /// Revokes a key and, because it may have been stolen, the delegate and browser keys it
    /// granted.
    pub(crate) fn revoke_key(&mut self, key: &PublicKey, leaf: u64) -> Result<(), Rejection> {
        self.registry.revoke_key(*key, leaf)?;
        let delegations = &mut self.trading.delegations;
        delegations.remove(key);
        for delegated in delegations.granted_by(key) {
            self.registry
                .revoke_key(delegated, leaf)
                .expect("a delegation in force has a key in force");
            delegations.remove(&delegated);
        }
        self.revoke_orphaned_browsers(leaf);
        Ok(())
    }

    /// Registers a delegate key with the tenant's limits. `proof` is that key's signed consent.
    pub(crate) fn delegate(
        &mut self,
        park: &Hash,
        key: &PublicKey,
        proof: &Signature,
        delegation: Delegation,
        leaf: u64,
    ) -> Result<(), Rejection> {
        let participant = delegation.participant;
        key.check().map_err(|_| Rejection::KeyRefused)?;
        check_limits(&self.registry, participant, &delegation.limits)?;
        let message = delegation_message(park, &delegation.by, key);
        key.verify(&message, proof)
            .map_err(|_| Rejection::BadDelegationProof)?;
        self.registry.add_delegated_key(*key, participant, leaf)?;
        self.trading.delegations.insert(*key, delegation);
        Ok(())
    }

    /// Revokes a delegate key. A tenant can revoke their own, and the registrar (`None`) any.
    pub(crate) fn revoke_delegate(
        &mut self,
        tenant: Option<ParticipantId>,
        key: &PublicKey,
        leaf: u64,
    ) -> Result<(), Rejection> {
        let delegations = &mut self.trading.delegations;
        let row = delegations.rows().get(key).ok_or(Rejection::KeyUnknown)?;
        if tenant.is_some_and(|tenant| tenant != row.participant) {
            return Err(Rejection::KeyUnknown);
        }
        delegations.remove(key);
        self.registry.revoke_key(*key, leaf)
    }
}
