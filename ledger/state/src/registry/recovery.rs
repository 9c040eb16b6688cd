//! The recovery key and restores (rules.md, section 30). Everything about them follows from the
//! list of accepted requests.

use super::Registry;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::{State, ensure, table_number};
use wattle_formats::event::{Action, EventBody};
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::{APPROVALS_MAX, NODES_MAX, RESTORE_SEQUENCE_MAX, VOTERS_MAX};
use wattle_formats::recovery::{Operation, Record, Request, Restore};
use wattle_formats::registration::Role;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;
use wattle_ordered::Set;

/// Accepted recovery requests.
#[derive(Debug, Clone)]
pub struct Recovery {
    records: Table<u64, Record>,
    /// Each key's last sequence before a restore, by the restore's entry.
    kept: Table<(u64, PublicKey), u64>,
    park: Hash,
    founders: [(PublicKey, Role); 3],
}

parts!(Recovery { records, kept } beside { park, founders });

impl Recovery {
    pub(super) fn found(genesis: &Genesis) -> Recovery {
        let body = genesis.body();
        Recovery {
            records: Table::new(table_number::RECOVERY_RECORDS),
            kept: Table::new(table_number::KEPT_SEQUENCES),
            park: genesis.park(),
            founders: [
                (body.registrar, Role::Registrar),
                (body.treasurer, Role::Treasurer),
                (body.regulator, Role::Regulator),
            ],
        }
    }

    pub(super) fn check(&self) -> Result<(), RowError> {
        let holds = self
            .restores()
            .all(|(_, restore)| restore.sequence <= RESTORE_SEQUENCE_MAX);
        require(
            table_number::RECOVERY_RECORDS,
            holds,
            "has a sequence out of range",
        )
    }

    /// Every accepted request, oldest first.
    pub fn records(&self) -> impl DoubleEndedIterator<Item = &Record> {
        self.records.iter().map(|(_, record)| record)
    }

    /// Every restore, oldest first.
    pub fn restores(&self) -> impl DoubleEndedIterator<Item = (&Record, &Restore)> {
        self.records()
            .filter_map(|record| Some((record, record.operation.restore()?)))
    }

    /// The value that the next request must have in [`Request::previous`].
    pub fn previous(&self) -> Hash {
        self.records()
            .next_back()
            .map_or(Hash::ZERO, |record| record.id)
    }

    /// The current recovery key.
    pub fn key(&self) -> Option<PublicKey> {
        self.records()
            .rev()
            .find_map(|record| match record.operation {
                Operation::SetKey { key } => Some(key),
                _ => None,
            })?
    }

    /// The restores that the office has not finished, newest first.
    pub fn pending(&self) -> impl Iterator<Item = &Record> {
        let open = self
            .records()
            .rev()
            .take_while(|record| record.operation != Operation::Finish);
        open.filter(|record| record.operation.restore().is_some())
    }

    /// The sequence after which a new key starts: that of the last restore, or 0.
    pub fn sequence(&self) -> u64 {
        self.restores()
            .next_back()
            .map_or(0, |(_, restore)| restore.sequence)
    }

    /// The sequences that restores have skipped for a key, as `(after, through)`.
    pub fn skipped(&self, key: PublicKey) -> impl Iterator<Item = (u64, u64)> {
        self.restores().map(move |(record, restore)| {
            (
                self.kept.get(&(record.entry, key)).copied().unwrap_or(0),
                restore.sequence,
            )
        })
    }

    pub(super) fn check_ordinary(&self, key: &PublicKey) -> Result<(), Rejection> {
        ensure(self.key() != Some(*key), Rejection::RecoveryKeyProtected)
    }

    /// Rejects new payouts during a recovery. A payout dated before the restore point is allowed,
    /// because it re-enters a lost one.
    pub(crate) fn check_payout(&self, role: Role, body: &EventBody) -> Result<(), Rejection> {
        let is_payout = match body.action {
            Action::Withdraw { .. } => true,
            Action::MoveResidue { amount, .. } => amount.0 > 0,
            _ => false,
        };
        let is_held = is_payout
            && role == Role::Treasurer
            && self.pending().any(|record| body.issued_at >= record.time);
        ensure(!is_held, Rejection::RecoveryPending)
    }
}

impl Registry {
    /// The recovery key and restores.
    pub fn recovery(&self) -> &Recovery {
        &self.recovery
    }

    /// An administrative role's key that is independent of the registrar: the one appointed by the
    /// genesis or the recovery key, or its successor by rotation. `None` if it has been revoked.
    pub fn principal(&self, role: Role) -> Option<PublicKey> {
        let appointed = self
            .recovery
            .records()
            .filter_map(|record| match record.operation {
                Operation::ReplaceOffice { role, key } => Some((key, role)),
                _ => None,
            });
        let mut appointed = self.recovery.founders.into_iter().chain(appointed);
        let (mut key, _) = appointed.rfind(|(_, office)| *office == role)?;
        loop {
            let record = self.keys.get(&key)?;
            let Some(ended) = record.revoked else {
                return Some(key);
            };
            // Only a rotation ends one key and adds another in the same entry.
            let next = self
                .keys
                .iter()
                .find(|(_, next)| next.role == role && next.added == ended);
            if ended <= record.added {
                return None;
            }
            key = *next?.0;
        }
    }

    /// Checks a request's signatures, and returns whether the recovery key is among them.
    ///
    /// # Errors
    /// The rejection that names what is missing.
    pub fn authorize(&self, request: &Request) -> Result<bool, Rejection> {
        ensure(
            request.park == self.recovery.park,
            Rejection::RecoveryOutdated,
        )?;

        let message = request.message();
        let signers = request.signers();
        let has_signed = |key: Option<PublicKey>| key.is_some_and(|key| signers.contains(&key));
        let mut approvals = request.approvals.iter();
        let are_valid = signers.len() <= APPROVALS_MAX
            && approvals.all(|(key, signature)| {
                key.check().is_ok() && key.verify(&message, signature).is_ok()
            })
            && request
                .operation
                .new_key()
                .is_none_or(|(key, _)| signers.contains(&key));
        ensure(are_valid, Rejection::RecoveryUnauthorized)?;

        if has_signed(self.recovery.key()) {
            return Ok(true);
        }
        let replaces = matches!(request.operation, Operation::ReplaceOffice { .. });
        ensure(!replaces, Rejection::RecoveryKeyRequired)?;

        let has_office = |role| {
            let mut records = signers.iter().filter_map(|key| self.keys.get(key));
            records.any(|record| record.role == role && record.revoked.is_none())
        };
        ensure(
            has_office(Role::Registrar) && has_office(Role::Treasurer),
            Rejection::RecoveryUnauthorized,
        )?;

        // A registrar can add treasurer keys, so such a key is not an independent second signature.
        let is_independent = has_signed(self.principal(Role::Treasurer))
            || has_signed(self.principal(Role::Regulator));
        ensure(is_independent, Rejection::TreasurerNotIndependent)?;
        Ok(false)
    }

    /// Checks a restore's new voters and sequence.
    ///
    /// # Errors
    /// The first rule that it violates.
    pub fn check_restore(&self, restore: &Restore) -> Result<(), Rejection> {
        let Restore {
            voters, sequence, ..
        } = restore;
        let is_valid = (1..=VOTERS_MAX).contains(&voters.len())
            && voters.is_sorted_by(|a, b| a.id < b.id)
            && restore.sealed <= restore.size
            && *sequence <= RESTORE_SEQUENCE_MAX
            && self
                .keys
                .iter()
                .all(|(_, record)| record.sequence < *sequence);
        ensure(is_valid, Rejection::RecoveryInvalid)?;
        ensure(
            self.members.records().count() + voters.len() <= NODES_MAX,
            Rejection::TooManyNodes,
        )?;
        let mut keys = Set::new();
        for node in voters {
            self.members.check_id(node.id)?;
            for (_, key) in node.keys() {
                self.check_new_key(&key)?;
                ensure(keys.insert(key), Rejection::KeyTaken)?;
            }
        }
        Ok(())
    }

    /// Performs a request that was submitted in an event.
    pub(crate) fn submit_recovery(
        &mut self,
        request: &Request,
        entry: u64,
        time: Timestamp,
    ) -> Result<(), Rejection> {
        ensure(
            request.operation.restore().is_none(),
            Rejection::RecoveryInvalid,
        )?;
        self.recover(request, entry, time)
    }

    pub(crate) fn recover(
        &mut self,
        request: &Request,
        entry: u64,
        time: Timestamp,
    ) -> Result<(), Rejection> {
        ensure(
            request.previous == self.recovery.previous(),
            Rejection::RecoveryOutdated,
        )?;
        let by_recovery_key = self.authorize(request)?;
        let new_key = request.operation.new_key();
        if let Some((key, _)) = &new_key {
            self.check_new_key(key)?;
        }

        match &request.operation {
            Operation::SetKey { key } => {
                let old = self.recovery.key();
                ensure(old != *key, Rejection::RecoveryInvalid)?;
                self.revoke_all(entry, |key, _| Some(key) == old);
            }
            Operation::ReplaceOffice { role, .. } => {
                ensure(
                    matches!(role, Role::Registrar | Role::Treasurer),
                    Rejection::RecoveryInvalid,
                )?;
                self.revoke_all(entry, |_, office| office == *role);
            }
            Operation::Restore(restore) => {
                self.check_restore(restore)?;
                self.members.replace_all(&restore.voters, entry);
                for key in self.keys.iter().map(|(key, _)| *key).collect::<Vec<_>>() {
                    let record = self.keys.get_mut(&key).expect("the key was just listed");
                    let kept = std::mem::replace(&mut record.sequence, restore.sequence);
                    self.recovery.kept.insert((entry, key), kept);
                }
            }
            Operation::Finish => ensure(
                self.recovery.pending().next().is_some(),
                Rejection::RecoveryInvalid,
            )?,
        }
        if let Some((key, role)) = new_key {
            self.insert_key(key, role, entry);
        }

        let id = request.id();
        let operation = request.operation.clone();
        let signers = request.signers();
        self.recovery.records.insert(
            entry,
            Record {
                entry,
                id,
                time,
                operation,
                by_recovery_key,
                signers,
            },
        );
        Ok(())
    }

    fn revoke_all(&mut self, entry: u64, is_meant: impl Fn(PublicKey, Role) -> bool) {
        let meant = self
            .keys
            .iter()
            .filter(|(key, record)| is_meant(**key, record.role));
        for key in meant.map(|(key, _)| *key).collect::<Vec<_>>() {
            let record = self.keys.get_mut(&key).expect("the key was just listed");
            record.revoked.get_or_insert(entry);
        }
    }
}

impl State {
    /// The restore point, while a recovery is unfinished. No month's deadline passes after it, so
    /// that resent readings still count.
    pub(crate) fn deadlines_paused_at(&self) -> Option<Timestamp> {
        self.registry
            .recovery
            .pending()
            .last()
            .map(|record| record.time)
    }

    /// The time that a month's deadline is compared with.
    pub(crate) fn deadline_time(&self) -> Timestamp {
        self.deadlines_paused_at().unwrap_or(self.clock().time)
    }
}
