//! The tokens of one setup, addition or restore, and the machines that have used them.

use std::io;
use std::net::SocketAddr;

use serde::{Deserialize, Serialize};
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::hex;

use super::channel::Identity;
use super::token::SECRET_DIGITS;
use super::{Answer, Application, Channel, Token};

/// How long an unused token is valid.
pub(super) const LIFETIME_MS: u64 = 30 * 60_000;

#[derive(Serialize, Deserialize)]
pub(super) struct Session {
    pub(super) identity: Identity,
    pub(super) listen: SocketAddr,
    pub(super) slots: Vec<Slot>,
    /// The hashes of the secrets that were withdrawn.
    void: Vec<Hash>,
    /// The size of the ledger when the session began.
    pub(super) first_entry: u64,
    /// Whether a machine may have received files.
    pub(super) has_delivered: bool,
}

/// One token, and the machine that has used it.
#[derive(Serialize, Deserialize)]
pub(super) struct Slot {
    pub(super) token: Token,
    issued_ms: u64,
    pub(super) application: Option<Application>,
    pub(super) is_confirmed: bool,
}

impl Session {
    pub(super) fn new(listen: SocketAddr, first_entry: u64) -> io::Result<Session> {
        Ok(Session {
            identity: Identity::generate()?,
            listen,
            slots: Vec::new(),
            void: Vec::new(),
            first_entry,
            has_delivered: false,
        })
    }

    /// Whether a running command answers with this session's certificate.
    pub(super) fn is_served(&self) -> bool {
        let mut slots = self.slots.iter();
        slots.next().is_some_and(|slot| {
            let office = self.listen.to_string();
            let token = Token {
                office,
                ..slot.token.clone()
            };
            let is_own = wattle_client::roster::is_own_address(self.listen.ip());
            is_own && Channel::connect(&token).is_ok()
        })
    }

    /// Issues a token for a node ID, in place of any earlier one.
    pub(super) fn issue(&mut self, node: u64, now_ms: u64) -> io::Result<Token> {
        let mut secret = [0; SECRET_DIGITS / 2];
        getrandom::fill(&mut secret).map_err(io::Error::other)?;
        let token = Token {
            node,
            secret: hex::encode(&secret),
            pin: self.identity.pin(),
            office: self.listen.to_string(),
        };
        let earlier = self.slots.extract_if(.., |it| it.token.node == node);
        self.void.extend(earlier.map(|it| digest(&it.token.secret)));
        self.slots.push(Slot {
            token: token.clone(),
            issued_ms: now_ms,
            application: None,
            is_confirmed: false,
        });
        self.slots.sort_by_key(|it| it.token.node);
        Ok(token)
    }

    /// Binds a token to the keys of the first machine that uses it. That machine may come back, but
    /// anything new in its application needs the fingerprint again.
    pub(super) fn apply(
        &mut self,
        application: &Application,
        objection: Option<Answer>,
        now_ms: u64,
    ) -> Result<(), Answer> {
        // Comparing hashes reveals nothing about a secret by its timing.
        let secret = digest(&application.secret);
        let has_keys = |slot: &Slot| {
            slot.application
                .as_ref()
                .is_some_and(|it| it.record.node.transport == application.record.node.transport)
        };
        let is_elsewhere = self
            .slots
            .iter()
            .any(|it| has_keys(it) && digest(&it.token.secret) != secret);
        let others = self.slots.iter().filter(|it| !has_keys(it));
        let taken = others
            .filter_map(|it| it.application.as_ref())
            .flat_map(|it| [&it.api, &it.p2p])
            .find(|it| [&application.api, &application.p2p].contains(it));
        let objection = objection.or(taken.cloned().map(Answer::AddressInUse));
        let slot = match self
            .slots
            .iter_mut()
            .find(|it| digest(&it.token.secret) == secret)
        {
            None if self.void.contains(&secret) => return Err(Answer::UsedToken),
            Some(slot) if !slot.has_expired(now_ms) => slot,
            _ => return Err(Answer::UnknownToken),
        };
        if is_elsewhere || slot.application.is_some() && !has_keys(slot) {
            return Err(Answer::UsedToken);
        }
        if !slot.holds(application) {
            objection.map_or(Ok(()), Err)?;
            (slot.application, slot.is_confirmed) = (Some(application.clone()), false);
        }
        Ok(())
    }
}

impl Slot {
    pub(super) fn has_expired(&self, now_ms: u64) -> bool {
        self.application.is_none() && now_ms.abs_diff(self.issued_ms) > LIFETIME_MS
    }

    /// Whether the slot has exactly this application, including its randomized certificate request.
    pub(super) fn holds(&self, application: &Application) -> bool {
        self.application
            .as_ref()
            .is_some_and(|it| it.digest() == application.digest())
    }
}

fn digest(secret: &str) -> Hash {
    sha256(&[secret.as_bytes()])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn enrollment_token_binds_to_one_machine_and_expires_only_if_unused() {
        let mut session = Session::new("127.0.0.1:1".parse().unwrap(), 0).unwrap();
        let tokens = [1, 2].map(|node| session.issue(node, 0).unwrap());
        let apply = |session: &mut Session, token: usize, machine: &str, api: &str, now_ms| {
            let key = machine.repeat(64);
            let application = serde_json::json!({
                "secret": tokens[token].secret, "api": api, "p2p": "a:2",
                "record": { "id": 1, "building": 1, "transport": key, "log": key,
                            "cosigner": key, "batch": key, "receipt": key },
            });
            format!(
                "{:?}",
                session.apply(&serde_json::from_value(application).unwrap(), None, now_ms)
            )
        };
        assert_eq!(apply(&mut session, 0, "a", "a:1", 0), "Ok(())");
        session.slots[0].is_confirmed = true;
        assert_eq!(apply(&mut session, 0, "b", "a:1", 0), "Err(UsedToken)");
        assert_eq!(apply(&mut session, 1, "a", "a:1", 0), "Err(UsedToken)");
        let shared_port = apply(&mut session, 1, "b", "b:1", 0);
        assert_eq!(shared_port, r#"Err(AddressInUse("a:2"))"#);
        let late = LIFETIME_MS + 1;
        assert_eq!(
            apply(&mut session, 1, "b", "b:1", late),
            "Err(UnknownToken)"
        );
        assert_eq!(apply(&mut session, 0, "a", "a:1", late), "Ok(())");
        assert!(session.slots[0].is_confirmed);
        assert_eq!(apply(&mut session, 0, "a", "other:1", late), "Ok(())");
        assert!(!session.slots[0].is_confirmed);
    }
}
