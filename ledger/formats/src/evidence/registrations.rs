//! Identifies keys that are not in the genesis, from the registration events in an evidence file.

use super::{Evidence, EvidenceError};
use crate::event::{Action, SignedEvent};
use crate::holders::{Holders, registered_key};
use crate::keys::PublicKey;
use crate::nodes::NodeRecord;
use crate::registration::Role;
use wattle_ordered::{Map, Set};

/// Why an event does not register a key, as far as a file alone can tell.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RegistrationError {
    /// The author is a key that neither the genesis nor an earlier registration names.
    #[error("the signer is not in the genesis record or an earlier registration")]
    UnknownAuthor,
    /// The author's role may not register keys of this kind.
    #[error("the signer's role is not authorized to make this registration")]
    NotAllowed,
    /// It registers no key, or one that is named already.
    #[error("it does not register a new key")]
    NothingNew,
    /// The signature is invalid for this park.
    #[error("the signature is not valid for this park")]
    BadSignature,
    /// A key that it registers is not acceptable.
    #[error("a registered key is weak, non-canonical or used twice by one node")]
    KeyRefused,
}

/// The keys and nodes that a file's genesis and registrations identify.
pub(super) struct KnownSigners {
    /// Keys that sign events, with the roles that an authorized key gave them.
    pub(super) holders: Holders,
    /// Nodes that are not of the genesis, in the order of their registrations.
    pub(super) nodes: Vec<NodeRecord>,
}

/// What one registration adds.
enum NewSigners {
    Keys(Map<PublicKey, Role>),
    Node(NodeRecord),
}

impl Evidence {
    /// Collects the genesis keys, then applies each registration, whose author must already be
    /// known.
    pub(super) fn known_signers(&self) -> Result<KnownSigners, EvidenceError> {
        let mut named = KnownSigners {
            holders: Holders::found(&self.genesis),
            nodes: Vec::new(),
        };
        for (at, event) in self.registrations.iter().enumerate() {
            let place = at + 1;
            let registered = self.registered(&named, event);
            match registered.map_err(|error| EvidenceError::Registration { place, error })? {
                NewSigners::Keys(keys) => {
                    for (key, role) in keys {
                        named.holders.hold_key(key, role);
                    }
                }
                NewSigners::Node(node) => named.nodes.push(node),
            }
        }
        Ok(named)
    }

    fn registered(
        &self,
        named: &KnownSigners,
        event: &SignedEvent,
    ) -> Result<NewSigners, RegistrationError> {
        let author = named.holders.role(&event.body().author);
        let author = author.ok_or(RegistrationError::UnknownAuthor)?;
        let newcomer = match &event.body().action {
            Action::RegisterNode(node) if author == Role::Registrar => {
                self.check_node(named, node)?;
                NewSigners::Node(node.clone())
            }
            action => {
                let mut keys = registrations(action, author)?;
                // A list may also have items that were refused.
                keys.retain(|(key, _)| named.holders.role(key).is_none());
                if keys.is_empty() {
                    return Err(RegistrationError::NothingNew);
                }
                keys.retain(|(key, _)| key.check().is_ok());
                if keys.is_empty() {
                    return Err(RegistrationError::KeyRefused);
                }
                // If a key is listed twice, the ledger accepts the first occurrence.
                keys.reverse();
                NewSigners::Keys(keys.into_iter().collect())
            }
        };
        event
            .verify(&self.genesis.park())
            .map_err(|_| RegistrationError::BadSignature)?;
        Ok(newcomer)
    }

    /// Checks that the node's id is new and that its keys are valid, distinct and unused.
    fn check_node(&self, named: &KnownSigners, node: &NodeRecord) -> Result<(), RegistrationError> {
        let keys = node.keys().map(|(_, key)| key);
        let distinct: Set<PublicKey> = keys.into_iter().collect();
        let is_sound = |key: &PublicKey| key.check().is_ok();
        if distinct.len() < keys.len() || !keys.iter().all(is_sound) {
            return Err(RegistrationError::KeyRefused);
        }
        let nodes = self.genesis.body().nodes.iter().chain(&named.nodes);
        let is_other = |other: &NodeRecord| {
            let mut others = other.keys().into_iter();
            other.id != node.id && others.all(|(_, key)| !distinct.contains(&key))
        };
        let are_unnamed = keys.iter().all(|key| named.holders.role(key).is_none());
        if !are_unnamed || !nodes.into_iter().all(is_other) {
            return Err(RegistrationError::NothingNew);
        }
        Ok(())
    }
}

/// The keys that an action registers, and as what, if its author may sign that.
fn registrations(
    action: &Action,
    author: Role,
) -> Result<Vec<(PublicKey, Role)>, RegistrationError> {
    let Action::Register(items) = action else {
        return registration(action, author).map(|named| vec![named]);
    };
    if author != Role::Registrar {
        return Err(RegistrationError::NotAllowed);
    }
    let items = items.iter().map(|item| Action::from(item.clone()));
    Ok(items
        .filter_map(|action| registered_key(&action, Some(author)))
        .collect())
}

fn registration(action: &Action, author: Role) -> Result<(PublicKey, Role), RegistrationError> {
    match (action, registered_key(action, Some(author))) {
        // Its authority depends on the ledger's state, which a file cannot show.
        (Action::Recovery(_) | Action::GrantBrowserKey(_), _) => Err(RegistrationError::NothingNew),
        (Action::RotateKey { .. } | Action::Delegate { .. }, Some(named)) => Ok(named),
        (_, Some(named)) if author == Role::Registrar => Ok(named),
        // The caller handles a registrar's `RegisterNode`; nobody else may sign one.
        (_, Some(_)) | (Action::Delegate { .. } | Action::RegisterNode(_), None) => {
            Err(RegistrationError::NotAllowed)
        }
        (_, None) => Err(RegistrationError::NothingNew),
    }
}
