//! Confirmed events, kept so that they can be resent after the park is restored from a backup.
//!
//! `sent/KEY/DAY` has one hex-encoded event per line, after `!` if it cannot be repeated, and a
//! line `@SEQUENCE ENTRY` for each. `sent/KEY/handled` lists the skipped sequence ranges that were
//! already dealt with. Discarded events are listed in `discarded`, and those that need no decision
//! go back into the outbox unchanged. The park rejects their sequence numbers, and the sender signs
//! them again as for any such rejection.

use super::{Discarded, Outbox, OutboxError, repeats};
use crate::api::{EventOutcome, Skipped};
use crate::retrying;
use crate::{Client, ClientError, Credentials, durable};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use wattle_formats::event::{Action, OrderId, SignedEvent};
use wattle_formats::hash::Hash;
use wattle_formats::hex;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::Role;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;
use wattle_market::units::Money;

/// Days of activity that are kept for each key. The ledger accepts readings for 40 days.
const DAYS_KEPT: usize = 45;
const DAY_MS: u64 = 86_400_000;

impl Outbox {
    /// Moves a recorded event from the outbox to the journal.
    pub(crate) fn confirm(
        &self,
        event: &SignedEvent,
        outcome: &EventOutcome,
    ) -> Result<(), OutboxError> {
        let action = &event.body().action;
        let is_repeatable = is_worth_resending(action, outcome);
        let had_effect = outcome.items.iter().any(|item| item.is_accepted());
        if is_repeatable || had_effect && !matches!(action, Action::RecordCheckpoint { .. }) {
            let path = self.journal(&event.body().author);
            append(&path, event, outcome.leaf, is_repeatable)
                .map_err(|source| OutboxError::File { path, source })?;
        }
        if is_repeatable {
            self.note_restored(event, outcome.leaf)
                .map_err(|error| self.failed(error))?;
        }
        self.remember_recorded(event)?;
        self.remove(event)
    }

    /// The keys that have signed here and may have events that the newest restore discarded.
    ///
    /// # Errors
    /// If the outbox cannot be read.
    pub fn keys_to_recover(&self, client: &Client) -> Result<Vec<PublicKey>, OutboxError> {
        let mut keys: Vec<PublicKey> =
            names(&self.folder.join("sent")).map_err(|error| self.failed(error))?;
        keys.retain(|key| self.needs_recovery(client, key) && self.may_have_lost(client, key));
        let waiting = self.waiting()?;
        let outdated = waiting
            .iter()
            .map(SignedEvent::body)
            .filter(|body| body.sequence <= client.restored());
        keys.extend(outdated.map(|body| body.author));
        keys.sort_unstable();
        keys.dedup();
        Ok(keys)
    }

    /// The events that were confirmed here, but that a later copy of this outbox never had.
    ///
    /// # Errors
    /// If either outbox cannot be read.
    pub fn sent_without(&self, later: &Outbox) -> Result<Vec<SignedEvent>, OutboxError> {
        let failed = |error| self.failed(error);
        let mut all = Vec::new();
        for key in names::<PublicKey>(&self.folder.join("sent")).map_err(failed)? {
            let mut own = read(&self.journal(&key)).map_err(failed)?.events;
            let known = read(&later.journal(&key)).map_err(failed)?.events;

            // The later journal has dropped its oldest days, once it has the most that it keeps.
            let is_full = days(&later.journal(&key)).map_err(failed)?.len() >= DAYS_KEPT;
            let oldest = known.first().filter(|_| is_full);
            let oldest = oldest.map_or(0, |it| it.body().sequence);
            let known = BTreeSet::from_iter(known.iter().map(SignedEvent::bytes));
            own.retain(|it| it.body().sequence >= oldest && !known.contains(it.bytes()));
            all.extend(own);
        }
        Ok(all)
    }

    /// Whether a restore may have discarded any of this key's events. The check needs no private
    /// key, so the user is not asked for one that was replaced long ago.
    fn may_have_lost(&self, client: &Client, key: &PublicKey) -> bool {
        let (Ok(status), Ok(journal)) = (client.key(key), read(&self.journal(key))) else {
            return true;
        };
        let handled = self.handled(key);
        journal
            .sequences()
            .any(|it| Skipped::any(&status.skipped, it) && !Skipped::any(&handled, it))
    }

    fn needs_recovery(&self, client: &Client, key: &PublicKey) -> bool {
        client.restored() > 0
            && self
                .handled(key)
                .iter()
                .all(|range| range.through < client.restored())
    }

    fn handled(&self, key: &PublicKey) -> Vec<Skipped> {
        let bytes = retrying::read(self.journal(key).join("handled")).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    /// Lists a key's events that a restore discarded, once per restore. With `should_queue`, it
    /// also queues and returns those that need no decision. The caller holds the key's send lock.
    pub(crate) fn collect(
        &self,
        client: &Client,
        (park, key): (Hash, &SigningKey),
        should_queue: bool,
    ) -> Result<Vec<SignedEvent>, OutboxError> {
        let public = key.public();
        if !self.needs_recovery(client, &public) {
            return Ok(Vec::new());
        }
        let folder = self.journal(&public);
        let failed = |error| self.failed(error);
        let status = client.key(&public)?;
        let handled = self.handled(&public);
        let is_in =
            |ranges: &[Skipped], event: &SignedEvent| Skipped::any(ranges, event.body().sequence);
        let journal = read(&folder).map_err(failed)?;
        let mut unreadable = BTreeSet::from_iter(journal.sequences());
        let Journal {
            events,
            entries,
            unrepeatable,
        } = journal;
        let (mut lost, kept): (Vec<_>, Vec<_>) = events
            .into_iter()
            .partition(|event| is_in(&status.skipped, event));
        lost.retain(|event| !is_in(&handled, event) && event.verify(&park).is_ok());

        let unconfirmed = self.waiting_of(&public)?;
        for event in lost.iter().chain(&unconfirmed) {
            unreadable.remove(&event.body().sequence);
        }
        for sequence in unreadable {
            if Skipped::any(&status.skipped, sequence) && !Skipped::any(&handled, sequence) {
                self.list_unreadable(public, sequence).map_err(failed)?;
            }
        }

        // If `handled` is damaged, the journal itself shows what was already signed again.
        lost.retain(|old| !kept.iter().any(|new| is_renewal(new, old)));
        // A second restore, from a newer backup, brings back the originals of what was resent.
        for original in kept.iter().filter(|event| is_in(&handled, event)) {
            if let Some(copy) = lost
                .iter()
                .position(|event| event.body().action == original.body().action)
            {
                lost.remove(copy);
            }
        }
        let unconfirmed = unconfirmed.into_iter();
        lost.extend(unconfirmed.filter(|event| is_in(&status.skipped, event)));
        lost.sort_by_key(|event| event.body().sequence);
        lost.dedup_by_key(|event| event.body().sequence);

        let reader = client.clone().with_credentials(Credentials {
            park,
            key: key.clone(),
        });
        let mut queued = Vec::new();
        let mut matched = Vec::new();
        // A gateway compares its readings with the ledger itself, and has nobody to read a list.
        let is_listed = !(should_queue && matches!(status.role, Role::Meter(_)));
        for event in lost {
            let sequence = event.body().sequence;
            let is_repeatable = status.revoked.is_none()
                && !unrepeatable.contains(&sequence)
                && !depends_on_its_moment(&event.body().action);
            if is_removal(&event.body().action)
                || is_repeatable && is_reentered(&reader, &event, &kept, &mut matched)?
            {
                self.remove(&event)?;
                continue;
            }
            if is_listed {
                let entry = entries.get(&sequence).copied().flatten();
                self.list(&Discarded {
                    event: event.clone(),
                    entry,
                    is_repeatable,
                })
                .map_err(failed)?;
            }
            if should_queue && is_repeatable && !needs_new_decision(&event.body().action) {
                durable::replace(&self.path(&event), event.bytes()).map_err(failed)?;
                queued.push(event);
            } else {
                self.remove(&event)?;
            }
        }
        let ranges = serde_json::to_vec(&status.skipped).expect("ranges are plain JSON");
        durable::create_folder(&folder).map_err(failed)?;
        durable::replace(&folder.join("handled"), &ranges).map_err(failed)?;
        Ok(queued)
    }

    /// What the park has confirmed under a key's sequence number: `None` if that had no effect, and
    /// `Some(None)` if it cannot simply be sent again.
    pub(crate) fn confirmed(
        &self,
        park: Hash,
        key: &PublicKey,
        sequence: u64,
    ) -> Result<Option<Option<SignedEvent>>, OutboxError> {
        let journal = read(&self.journal(key)).map_err(|error| self.failed(error))?;
        if journal.sequences().all(|other| other != sequence) {
            return Ok(None);
        }

        let is_repeatable = !journal.unrepeatable.contains(&sequence);
        Ok(Some(journal.events.into_iter().find(|event| {
            event.body().sequence == sequence
                && is_repeatable
                && !needs_new_decision(&event.body().action)
                && event.verify(&park).is_ok()
        })))
    }

    fn journal(&self, key: &PublicKey) -> PathBuf {
        self.folder.join("sent").join(key.to_string())
    }
}

/// What to sign in place of `old`, given the earlier events that have new sequence numbers.
pub(super) fn renewed(
    old: &SignedEvent,
    earlier: &[(SignedEvent, SignedEvent)],
    is_discarded: bool,
) -> (Action, Timestamp) {
    let mut action = old.body().action.clone();
    let mut issued_at = old.body().issued_at;
    if !is_discarded {
        return (action, issued_at);
    }
    renumber_orders(&mut action, |order| {
        let mut earlier = earlier.iter().map(|(old, new)| (old.body(), new.body()));
        let found =
            earlier.find(|(old, _)| (old.author, old.sequence) == (order.key, order.sequence));
        found.map(|(_, new)| new.sequence)
    });
    issued_at = reissued_at(&action, issued_at);
    (action, issued_at)
}

/// Gives the orders that an action names the sequence numbers that they were restored with.
pub(super) fn renumber_orders(action: &mut Action, restored: impl Fn(&OrderId) -> Option<u64>) {
    let rename = |order: &mut OrderId| order.sequence = restored(order).unwrap_or(order.sequence);
    match action {
        Action::CancelOrders(orders) => orders.iter_mut().for_each(rename),
        Action::ChangeOrders(changes) => changes
            .iter_mut()
            .for_each(|change| rename(&mut change.order)),
        Action::CancelBundle { bundle } => rename(bundle),
        _ => {}
    }
}

/// The date with which to sign an action again. A payout gets time zero, which marks it as a
/// re-entry.
pub(super) fn reissued_at(action: &Action, issued_at: Timestamp) -> Timestamp {
    match action {
        Action::Withdraw { .. } | Action::MoveResidue { .. } => Timestamp(0),
        _ => issued_at,
    }
}

/// Entry numbers are reused after a restore, and a month's figures may have changed. These actions
/// are therefore restored only in their original order, by `wattle outbox resend`.
fn needs_new_decision(action: &Action) -> bool {
    matches!(
        action,
        Action::IssueNote(_)
            | Action::CountersignNotes(_)
            | Action::CancelNote { .. }
            | Action::Dispute { note: Some(_), .. }
            | Action::OfferSupply(_)
            | Action::AcceptSupply { .. }
            | Action::EndSupply { .. }
            | Action::ApproveMonth { .. }
    )
}

fn is_renewal(new: &SignedEvent, old: &SignedEvent) -> bool {
    new.body().sequence > old.body().sequence
        && new.body().issued_at == old.body().issued_at
        && repeats(new, old)
}

/// A restore removes every former node, and its own may have taken that ID.
fn is_removal(action: &Action) -> bool {
    matches!(action, Action::SetNodeStanding { standing, .. } if *standing == NodeStanding::Removed)
}

/// Whether it depends on the membership, the ledger or the order book at the time of signing.
fn depends_on_its_moment(action: &Action) -> bool {
    matches!(
        action,
        Action::RegisterNode(_)
            | Action::SetNodeStanding { .. }
            | Action::RecordCheckpoint { .. }
            | Action::Recovery(_)
            | Action::PlaceImmediate(_)
    )
}

fn is_worth_resending(action: &Action, outcome: &EventOutcome) -> bool {
    let has = |code| outcome.items.iter().any(|item| item.code == code);
    match action {
        _ if depends_on_its_moment(action) => false,
        // Repeating an item of these has no effect, unless it is what froze the key.
        Action::SubmitReadings(_)
        | Action::SubmitBillingReads(_)
        | Action::SubmitEnergy(_)
        | Action::EnterReadings { .. }
        | Action::ConfirmDeposits(_)
        | Action::Register(_)
        | Action::CancelOrders(_) => has(0) && !has(Rejection::ReadingContradicts.code()),
        // The author may have replaced a rejected item, which could now succeed as well.
        _ => outcome.first_refusal().is_none(),
    }
}

/// Whether someone else has booked a discarded payment. `kept` are this key's surviving events, and
/// `matched` the entries that already account for another discarded payment.
fn is_reentered(
    client: &Client,
    event: &SignedEvent,
    kept: &[SignedEvent],
    matched: &mut Vec<u64>,
) -> Result<bool, ClientError> {
    let action = &event.body().action;
    let (participant, amount, reference) = match action {
        Action::Deposit {
            participant,
            amount,
            reference,
        } => (*participant, *amount, reference),
        Action::Withdraw {
            participant,
            amount,
            reference,
        }
        | Action::ReversePayment {
            participant,
            amount,
            reference,
        } => (*participant, Money(amount.0.saturating_neg()), reference),
        _ => return Ok(false),
    };
    let own = kept
        .iter()
        .filter(|event| event.body().action == *action)
        .count();
    let booked = client.references(reference)?.moved.into_iter();
    let same = booked.filter(|booked| (booked.participant, booked.amount) == (participant, amount));
    let found = same
        .skip(own)
        .map(|booked| booked.leaf)
        .find(|leaf| !matched.contains(leaf));
    matched.extend(found);
    Ok(found.is_some())
}

fn append(folder: &Path, event: &SignedEvent, entry: u64, is_repeatable: bool) -> io::Result<()> {
    // Files are named by day but removed by age, so one wrong date cannot empty the journal.
    let path = folder.join((event.body().issued_at.0 / DAY_MS).to_string());
    if !path.exists() {
        durable::create_folder(folder)?;
        let mut days = days(folder)?;
        days.sort_by_cached_key(|day| fs::metadata(day).and_then(|file| file.modified()).ok());
        days.iter()
            .rev()
            .skip(DAYS_KEPT - 1)
            .try_for_each(retrying::remove_file)?;
        durable::replace(&path, b"")?;
    }
    let mut file = File::options().append(true).open(path)?;
    // The leading line break isolates a line that a power cut left incomplete.
    let mark = if is_repeatable { "" } else { "!" };
    let bytes = hex::encode(event.bytes());
    file.write_all(format!("\n@{} {entry}\n{mark}{bytes}", event.body().sequence).as_bytes())?;
    file.sync_data()
}

/// One key's events in order. The other fields refer to them by sequence number.
#[derive(Default)]
struct Journal {
    events: Vec<SignedEvent>,
    entries: BTreeMap<u64, Option<u64>>,
    unrepeatable: BTreeSet<u64>,
}

impl Journal {
    /// Each event states its number on two lines, so damage to one of them cannot hide it.
    fn sequences(&self) -> impl Iterator<Item = u64> {
        let of_events = self.events.iter().map(|event| event.body().sequence);
        of_events.chain(self.entries.keys().copied())
    }
}

fn read(folder: &Path) -> io::Result<Journal> {
    let mut journal = Journal::default();
    let parse = |line: &str| SignedEvent::parse(&hex::decode(line).ok()?).ok();
    for day in days(folder)? {
        for line in String::from_utf8_lossy(&retrying::read(day)?).lines() {
            if let Some((sequence, entry)) =
                line.strip_prefix('@').and_then(|it| it.split_once(' '))
            {
                let sequence = sequence.parse::<u64>().ok();
                let entry = sequence.map(|sequence| (sequence, entry.parse().ok()));
                journal.entries.extend(entry);
            } else if let Some(event) = parse(line.trim_start_matches('!')) {
                journal
                    .unrepeatable
                    .extend(line.starts_with('!').then_some(event.body().sequence));
                journal.events.push(event);
            }
        }
    }
    journal.events.sort_by_key(|event| event.body().sequence);
    journal.events.dedup();
    Ok(journal)
}

fn days(folder: &Path) -> io::Result<Vec<PathBuf>> {
    Ok(names::<u64>(folder)?
        .iter()
        .map(|day| folder.join(day.to_string()))
        .collect())
}

/// The names in a directory that parse as `T`, in order.
pub(super) fn names<T: std::str::FromStr + Ord>(folder: &Path) -> io::Result<Vec<T>> {
    let mut names = Vec::new();
    if folder.exists() {
        for entry in fs::read_dir(folder)? {
            names.extend(
                entry?
                    .file_name()
                    .to_str()
                    .and_then(|name| name.parse().ok()),
            );
        }
    }
    names.sort();
    Ok(names)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::author::Author;

    #[test]
    fn the_journal_is_bounded_and_survives_a_torn_line() {
        let folder = tempfile::tempdir().unwrap();
        let mut author = Author::new(Hash::ZERO, SigningKey::from_seed(&[1; 32]), 1);
        let mut send = |day: u64| {
            let event = author.sign(Action::SubmitReadings(Vec::new()), Timestamp(day * DAY_MS));
            append(folder.path(), &event, day, true).unwrap();
        };
        (1..=50).for_each(&mut send);
        let file = File::options()
            .write(true)
            .open(folder.path().join("50"))
            .unwrap();
        file.set_len(41).unwrap();
        send(50);
        let kept: Vec<u64> = read(folder.path())
            .unwrap()
            .events
            .iter()
            .map(|event| event.body().sequence)
            .collect();
        assert_eq!(kept, Vec::from_iter((6..50).chain([51])));
    }
}
