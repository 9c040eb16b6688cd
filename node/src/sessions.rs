//! Browser sessions. Each lasts an hour and has the read access of its key.
//!
//! A signed request obtains a single-use ticket that is valid for one minute, and a browser
//! exchanges it for a cookie. Both are random, and the node keeps only their hashes, in memory.
//! Only the session of a tenant's browser key is also stored, and lasts as long as that key.

mod persistent;

use crate::panics::lock;
use persistent::PersistentSessions;
use std::path::Path;
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::hex;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;
use wattle_ordered::Map;

/// The lifetime of a ticket.
const TICKET: Duration = Duration::from_secs(60);
/// The lifetime of a session.
pub(crate) const SESSION: Duration = Duration::from_secs(3_600);
/// The most tickets and sessions per key. Beyond this, the one that expires first is evicted.
const OF_ONE_KEY_MAX: usize = 16;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Ticket,
    Session,
}

#[derive(Debug, Clone, Copy)]
struct Token {
    kind: Kind,
    key: PublicKey,
    ends: Instant,
}

/// The valid tickets and sessions.
#[derive(Debug)]
pub struct Sessions {
    /// The cookie's name: a browser keeps one for each node, though several may share a machine.
    pub cookie: String,
    given: Mutex<Map<Hash, Token>>,
    persistent: PersistentSessions,
}

impl Sessions {
    /// Creates an empty session store for a node.
    pub fn new(park: &Hash, node: NodeId) -> Sessions {
        let park = park.to_string();
        Sessions {
            cookie: format!("wattle-{}-{node}", &park[..8]),
            given: Mutex::new(Map::new()),
            persistent: PersistentSessions::default(),
        }
    }

    /// Keeps lasting sessions in a data directory.
    pub(crate) fn stored_in(self, data_dir: &Path) -> Sessions {
        let persistent = PersistentSessions::open(data_dir.join("sessions.json"));
        Sessions { persistent, ..self }
    }

    /// The keys of the tenants' browsers that use this node.
    pub(crate) fn lasting_keys(&self) -> Vec<PublicKey> {
        self.persistent.keys()
    }

    /// Lets a session last until `expires`, in place of its key's earlier one. It writes a file.
    pub(crate) fn prolong(&self, session: &str, (now, expires): (Timestamp, Timestamp)) {
        if let Some(key) = self.key(session) {
            self.persistent.insert(hash(session), key, now, expires);
        }
    }

    /// A ticket for the key that signed a request; none if the system gives no random bytes.
    pub fn ticket(&self, key: PublicKey) -> Option<String> {
        self.issue_secret(Kind::Ticket, key, Instant::now() + TICKET)
    }

    /// Redeems a ticket for a session.
    pub fn open(&self, ticket: &str) -> Option<String> {
        let ticket = hash(ticket);
        let now = Instant::now();
        let key = {
            let mut all = self.lock();
            let is_good = |given: &&Token| given.kind == Kind::Ticket && given.ends > now;
            let key = all.get(&ticket).filter(is_good)?.key;
            all.remove(&ticket);
            key
        };
        self.issue_secret(Kind::Session, key, now + SESSION)
    }

    /// Whose session it is.
    pub fn key(&self, session: &str) -> Option<PublicKey> {
        let session = hash(session);
        let given = self.lock().get(&session).copied();
        let given = given.filter(|it| it.kind == Kind::Session && it.ends > Instant::now());
        given
            .map(|it| it.key)
            .or_else(|| self.persistent.key(&session))
    }

    /// Ends a session.
    pub fn close(&self, session: &str) {
        self.lock().remove(&hash(session));
        self.persistent.remove(&hash(session));
    }

    fn issue_secret(&self, kind: Kind, key: PublicKey, ends: Instant) -> Option<String> {
        let mut secret = [0; 32];
        getrandom::fill(&mut secret).ok()?;
        let secret = hex::encode(&secret);
        let mut all = self.lock();
        let now = Instant::now();
        all.retain(|_, given| given.ends > now);
        let own = all.iter().filter(|(_, given)| given.key == key);
        let own: Vec<(Instant, Hash)> = own.map(|(hash, given)| (given.ends, *hash)).collect();
        if own.len() >= OF_ONE_KEY_MAX
            && let Some((_, oldest)) = own.iter().min()
        {
            all.remove(oldest);
        }
        all.insert(hash(&secret), Token { kind, key, ends });
        Some(secret)
    }

    fn lock(&self) -> MutexGuard<'_, Map<Hash, Token>> {
        // The map is consistent after each change, so a poisoned lock is safe to use.
        lock(&self.given)
    }
}

fn hash(secret: &str) -> Hash {
    sha256(&[secret.as_bytes()])
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::keys::SigningKey;

    #[test]
    fn login_token_is_single_use_and_is_not_a_session_token() {
        let sessions = Sessions::new(&Hash([0xab; 32]), NodeId(3));
        assert_eq!(sessions.cookie, "wattle-abababab-3");
        let key = SigningKey::from_seed(&[1; 32]).public();
        let ticket = sessions.ticket(key).unwrap();
        assert_eq!(sessions.key(&ticket), None);
        let session = sessions.open(&ticket).unwrap();
        assert_eq!(sessions.open(&ticket), None, "it is used up");
        assert_eq!(sessions.key(&session), Some(key));
        assert_eq!(sessions.open(&session), None, "a session opens no other");
        sessions.close(&session);
        assert_eq!(sessions.key(&session), None);
    }

    #[test]
    fn only_a_keys_latest_extended_session_survives_a_restart_and_only_until_logout() {
        let folder = tempfile::tempdir().unwrap();
        let start = || Sessions::new(&Hash::ZERO, NodeId(1)).stored_in(folder.path());
        let sessions = start();
        let key = SigningKey::from_seed(&[1; 32]).public();
        let all = [(); 3].map(|()| sessions.open(&sessions.ticket(key).unwrap()).unwrap());
        for session in &all[..2] {
            sessions.prolong(session, (Timestamp(0), Timestamp(1)));
        }
        let stored = std::fs::read_to_string(folder.path().join("sessions.json")).unwrap();
        assert!(!stored.contains(&all[1]));
        let again = start();
        assert_eq!(
            all.each_ref().map(|it| again.key(it)),
            [None, Some(key), None]
        );
        again.close(&all[1]);
        assert_eq!(start().key(&all[1]), None);
    }

    #[test]
    fn sessions_are_limited_per_key() {
        let sessions = Sessions::new(&Hash::ZERO, NodeId(1));
        let [one, other] = [1, 2].map(|seed| SigningKey::from_seed(&[seed; 32]).public());
        let first = sessions
            .ticket(one)
            .and_then(|it| sessions.open(&it))
            .unwrap();
        let kept = sessions
            .ticket(other)
            .and_then(|it| sessions.open(&it))
            .unwrap();
        for _ in 0..OF_ONE_KEY_MAX + 4 {
            sessions
                .ticket(one)
                .and_then(|it| sessions.open(&it))
                .unwrap();
        }
        assert_eq!(sessions.key(&first), None);
        assert_eq!(sessions.key(&kept), Some(other));
        assert!(sessions.lock().len() <= OF_ONE_KEY_MAX + 1);
    }
}
