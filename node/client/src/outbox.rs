//! Signed events on disk until each has its outcome.
//!
//! An event is stored before it is sent. After a crash or network failure, the same bytes are
//! resent until the park reports an outcome. The park answers a duplicate with the original
//! outcome, so no event takes effect twice.

mod damaged;
mod discarded;
mod journal;
mod unreported;

pub use damaged::Damaged;
pub use discarded::{Discarded, repeats};
pub use unreported::placed_orders;

use crate::author::Author;
use crate::client::{Client, ClientError, Outcome};
use crate::durable;
use crate::retrying;
use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io, thread};
use tr::tr;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::hash::Hash;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::limits::EVENT_BYTES_MAX;
use wattle_market::interval::Timestamp;

/// The file that a process locks while it signs.
const LOCK_FILE: &str = "lock";
/// How often to retry a key's send lock while another process holds it.
const SEND_LOCK_POLL: Duration = Duration::from_millis(20);
/// How long to wait for the outcome of an event whose sequence number is already used.
const CATCH_UP: Duration = Duration::from_secs(2);

/// A folder of files `<key>-<sequence>.event`.
#[derive(Debug, Clone)]
pub struct Outbox {
    pub(crate) folder: PathBuf,
}

/// Why an event was not sent, or has no outcome yet; it stays in the outbox.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OutboxError {
    /// A different event with this key and sequence number is already queued. Sending both would be
    /// double-signing.
    #[error("{}", tr!("another event with sequence number {0} is pending for this key in {1}; send it first", sequence, path.display()))]
    SequenceTaken {
        /// The sequence.
        sequence: u64,
        /// The file.
        path: PathBuf,
    },
    /// The folder or a file in it cannot be used.
    #[error("{}", tr!("cannot access the outbox file {0}; check the directory and its permissions", path.display()))]
    File {
        /// The file or folder.
        path: PathBuf,
        /// The I/O error.
        #[source]
        source: io::Error,
    },
    /// A file's content is not an event.
    #[error("{}", tr!("{0} is not a signed event; move it out of the outbox", path.display()))]
    NotAnEvent {
        /// The file.
        path: PathBuf,
    },
    /// The park did not take it or did not answer.
    #[error(transparent)]
    Client(#[from] ClientError),
}

impl Outbox {
    /// An outbox in a folder, which is made if it is not there.
    ///
    /// # Errors
    /// [`OutboxError::File`].
    pub fn open(folder: &Path) -> Result<Outbox, OutboxError> {
        fs::create_dir_all(folder).map_err(|source| OutboxError::File {
            path: folder.to_owned(),
            source,
        })?;
        Ok(Outbox {
            folder: folder.to_owned(),
        })
    }

    /// Signs an action as a key's next event and stores it. The folder is locked meanwhile, so that
    /// no two of its events get the same sequence number. A key that has signed here before can
    /// also sign during an outage. A recorded sequence number is never used again, whatever a node
    /// reports.
    ///
    /// # Errors
    /// [`OutboxError::File`], or [`OutboxError::Client`] if the key's sequence number cannot be
    /// fetched.
    pub fn sign(
        &self,
        client: &Client,
        (park, key): (Hash, &SigningKey),
        (action, issued_at): (Action, Timestamp),
    ) -> Result<SignedEvent, OutboxError> {
        let _lock = self.lock()?;
        let author = match Author::fetch(client, park, key.clone()) {
            Ok(author) => author,
            // Use the locally saved sequence number. If another computer has used it meanwhile, the
            // event is signed again later.
            Err(error) if error.is_outage() => match self.next_sequence(&key.public()) {
                Some(next) => Author::new(park, key.clone(), next),
                None => return Err(error.into()),
            },
            Err(error) => return Err(error.into()),
        };
        self.sign_with(author, action, issued_at)
    }

    /// Signs an action as a key's next event and stores it without contacting the park, for use
    /// during a known outage. Returns `None` if the key has never signed here.
    ///
    /// # Errors
    /// [`OutboxError::File`].
    pub fn sign_alone(
        &self,
        (park, key): (Hash, &SigningKey),
        (action, issued_at): (Action, Timestamp),
    ) -> Result<Option<SignedEvent>, OutboxError> {
        let _lock = self.lock()?;
        let Some(next) = self.next_sequence(&key.public()) else {
            return Ok(None);
        };
        let author = Author::new(park, key.clone(), next);
        self.sign_with(author, action, issued_at).map(Some)
    }

    /// Signs and stores an event that follows the author's queued ones. The caller holds the lock.
    fn sign_with(
        &self,
        mut author: Author,
        action: Action,
        issued_at: Timestamp,
    ) -> Result<SignedEvent, OutboxError> {
        let failed = |source| self.failed(source);
        author.skip_waiting(self).map_err(failed)?;
        author.skip_through(self.last_recorded(&author.public()));
        let event = author.sign(action, issued_at);
        self.store(&event)?;
        let next = author.next_sequence().to_string();
        durable::replace_line(&self.next_path(&author.public()), &next).map_err(failed)?;
        Ok(event)
    }

    /// Re-signs a key's queued events from sequence number `from`, in order, with the numbers that
    /// the park expects next. None may be in flight. Returns the old hashes with the new events.
    pub(crate) fn renew(
        &self,
        client: &Client,
        (park, key): (Hash, &SigningKey),
        from: u64,
    ) -> Result<Vec<(Hash, SignedEvent)>, OutboxError> {
        let _lock = self.lock()?;
        let mut author = Author::fetch(client, park, key.clone())?;
        let next = author.next_sequence();
        let recorded_through = self.last_recorded(&key.public());
        if next <= recorded_through {
            let detail = tr!(
                "the node has not received this key's event {} yet",
                recorded_through
            );
            return Err(ClientError::NoQuorum { detail }.into());
        }
        let mut renewed = Vec::new();
        for old in self.waiting_of(&key.public())? {
            let body = old.body();
            if body.sequence < from {
                continue;
            }
            if body.sequence < next
                && let Some(outcome) = recorded(client, &old)?
            {
                self.confirm(&old, &outcome)?;
                continue;
            }
            let (action, issued_at) =
                journal::renewed(&old, &renewed, body.sequence <= client.restored());
            let new = author.sign(action, issued_at);
            renewed.push((old, new));
        }
        // Order the renames so that none overwrites a file that has yet to be moved.
        let is_later =
            |(old, new): &&(SignedEvent, SignedEvent)| new.body().sequence > old.body().sequence;
        let later = renewed.iter().rev().filter(is_later);
        let earlier = renewed.iter().filter(|both| !is_later(both));
        for (old, new) in later.chain(earlier) {
            let failed = |source| self.failed(source);
            durable::replace(&self.path(old), new.bytes()).map_err(failed)?;
            retrying::rename(self.path(old), self.path(new)).map_err(failed)?;
        }
        if !renewed.is_empty() {
            let next = author.next_sequence().to_string();
            durable::replace_line(&self.next_path(&key.public()), &next)
                .map_err(|source| self.failed(source))?;
        }
        let renewed = renewed.into_iter();
        Ok(renewed.map(|(old, new)| (old.hash(), new)).collect())
    }

    /// A key's queued events, in sequence, for a process that does not hold its send lock.
    ///
    /// # Errors
    /// Those of [`Outbox::waiting`].
    pub fn queued(&self, key: &PublicKey) -> Result<Vec<SignedEvent>, OutboxError> {
        // Another process may be signing them again, which renames their files.
        let _lock = self.lock()?;
        self.waiting_of(key)
    }

    /// All queued events whose commands have ended. A command that is sending with this key gets
    /// `patience` to finish, because its event is queued too.
    ///
    /// # Errors
    /// Those of [`Outbox::waiting`].
    pub fn left_behind(
        &self,
        key: &PublicKey,
        patience: Duration,
    ) -> Result<Vec<SignedEvent>, OutboxError> {
        let files = self.files().map_err(|source| self.failed(source))?;
        if files.is_empty() {
            return Ok(Vec::new());
        }
        let _turn = self.acquire_send_lock(key, patience)?;
        let _lock = self.lock()?;
        self.waiting()
    }

    /// A key's queued events, in sequence.
    pub(crate) fn waiting_of(&self, key: &PublicKey) -> Result<Vec<SignedEvent>, OutboxError> {
        self.read_events(self.files_of(key).map_err(|source| self.failed(source))?)
    }

    /// A key's first waiting event. It avoids reading a long backlog once for each event.
    pub(crate) fn first_of(&self, key: &PublicKey) -> Result<Option<SignedEvent>, OutboxError> {
        let Some(sequence) = self
            .sequences(key)
            .map_err(|source| self.failed(source))?
            .into_iter()
            .min()
        else {
            return Ok(None);
        };
        let path = self.folder.join(format!("{key}-{sequence}.event"));
        let bytes = crate::given::read(&path, EVENT_BYTES_MAX as u64).unwrap_or_default();
        match SignedEvent::parse(&bytes) {
            Ok(event) if self.path(&event) == path => Ok(Some(event)),
            _ => Ok(self.waiting_of(key)?.into_iter().next()),
        }
    }

    /// Takes a key's send lock (its turn). The park records a key's events serially in any case.
    /// Returns `None` if another process holds the lock for all of `patience`.
    pub(crate) fn acquire_send_lock(
        &self,
        key: &PublicKey,
        patience: Duration,
    ) -> Result<Option<File>, OutboxError> {
        let path = self.folder.join(format!("{key}.turn"));
        let start = Instant::now();
        let held = || -> io::Result<Option<File>> {
            let file = retrying::create(&path)?;
            loop {
                match file.try_lock() {
                    Ok(()) => return Ok(Some(file)),
                    Err(TryLockError::WouldBlock) if start.elapsed() >= patience => {
                        return Ok(None);
                    }
                    Err(TryLockError::WouldBlock) => thread::sleep(SEND_LOCK_POLL),
                    Err(TryLockError::Error(error)) => return Err(error),
                }
            }
        };
        held().map_err(|source| OutboxError::File { path, source })
    }

    /// Takes the folder's signing lock.
    fn lock(&self) -> Result<File, OutboxError> {
        let path = self.folder.join(LOCK_FILE);
        let lock = retrying::create(&path).and_then(|lock| lock.lock().map(|()| lock));
        lock.map_err(|source| OutboxError::File { path, source })
    }

    /// The next sequence number, as saved when the key last signed here.
    fn next_sequence(&self, key: &PublicKey) -> Option<u64> {
        durable::read_line(&self.next_path(key))?.parse().ok()
    }

    /// The highest sequence number of a key that the park has confirmed to this outbox, or 0. A
    /// node that is behind reports a lower one, and signing that again would be double-signing.
    pub(crate) fn last_recorded(&self, key: &PublicKey) -> u64 {
        let text = durable::read_line(&self.recorded_path(key)).unwrap_or_default();
        text.parse().unwrap_or(0)
    }

    fn remember_recorded(&self, event: &SignedEvent) -> Result<(), OutboxError> {
        let body = event.body();
        if body.sequence <= self.last_recorded(&body.author) {
            return Ok(());
        }
        let path = self.recorded_path(&body.author);
        durable::replace_line(&path, &body.sequence.to_string())
            .map_err(|source| OutboxError::File { path, source })
    }

    fn recorded_path(&self, key: &PublicKey) -> PathBuf {
        self.folder.join(format!("{key}.recorded"))
    }

    fn next_path(&self, key: &PublicKey) -> PathBuf {
        self.folder.join(format!("{key}.next"))
    }

    /// Stores an event; storing the same bytes again changes nothing.
    ///
    /// # Errors
    /// [`OutboxError::SequenceTaken`] and [`OutboxError::File`].
    pub fn store(&self, event: &SignedEvent) -> Result<(), OutboxError> {
        let path = self.path(event);
        match durable::create(&path, event.bytes()) {
            Ok(()) => Ok(()),
            Err(source) if source.kind() == io::ErrorKind::AlreadyExists => {
                let stored = retrying::read(&path).map_err(|source| OutboxError::File {
                    path: path.clone(),
                    source,
                })?;
                let sequence = event.body().sequence;
                let same = stored == event.bytes();
                if same {
                    Ok(())
                } else {
                    Err(OutboxError::SequenceTaken { sequence, path })
                }
            }
            Err(source) => Err(OutboxError::File { path, source }),
        }
    }

    /// All queued events, ordered by key and sequence number.
    ///
    /// # Errors
    /// [`OutboxError::File`] and [`OutboxError::NotAnEvent`].
    pub fn waiting(&self) -> Result<Vec<SignedEvent>, OutboxError> {
        self.read_events(self.files().map_err(|source| self.failed(source))?)
    }

    fn read_events(&self, paths: Vec<PathBuf>) -> Result<Vec<SignedEvent>, OutboxError> {
        let mut events = Vec::new();
        for path in paths {
            let not_an_event = || OutboxError::NotAnEvent { path: path.clone() };
            let failed = |source| OutboxError::File {
                path: path.clone(),
                source,
            };
            let length = match fs::metadata(&path) {
                // Another process has just sent it.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                metadata => metadata.map_err(failed)?.len(),
            };
            if length > EVENT_BYTES_MAX as u64 {
                return Err(not_an_event());
            }
            let bytes = match retrying::read(&path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                bytes => bytes.map_err(failed)?,
            };
            events.push(SignedEvent::parse(&bytes).map_err(|_| not_an_event())?);
        }
        events.sort_by_key(|event| (event.body().author, event.body().sequence));
        Ok(events)
    }

    /// The highest sequence number among a key's queued events.
    pub(crate) fn last_sequence(&self, key: &PublicKey) -> io::Result<Option<u64>> {
        Ok(self.sequences(key)?.into_iter().max())
    }

    fn sequences(&self, key: &PublicKey) -> io::Result<Vec<u64>> {
        let files = self.files_of(key)?;
        Ok(files
            .iter()
            .filter_map(|path| Some(named(path)?.1))
            .collect())
    }

    fn files_of(&self, key: &PublicKey) -> io::Result<Vec<PathBuf>> {
        let mut files = self.files()?;
        files.retain(|path| named(path).is_some_and(|(named, _)| named == *key));
        Ok(files)
    }

    fn files(&self) -> io::Result<Vec<PathBuf>> {
        let mut files = Vec::new();
        for entry in fs::read_dir(&self.folder)? {
            let name = entry?.file_name();
            if name.as_encoded_bytes().ends_with(b".event") {
                files.push(self.folder.join(name));
            }
        }
        Ok(files)
    }

    pub(crate) fn remove(&self, event: &SignedEvent) -> Result<(), OutboxError> {
        let path = self.path(event);
        match retrying::remove_file(&path) {
            Err(source) if source.kind() != io::ErrorKind::NotFound => {
                Err(OutboxError::File { path, source })
            }
            _ => Ok(()),
        }
    }

    fn path(&self, event: &SignedEvent) -> PathBuf {
        let body = event.body();
        self.folder
            .join(format!("{}-{}.event", body.author, body.sequence))
    }

    pub(crate) fn failed(&self, source: io::Error) -> OutboxError {
        OutboxError::File {
            path: self.folder.clone(),
            source,
        }
    }
}

/// The key and the sequence number in a file's name.
fn named(path: &Path) -> Option<(PublicKey, u64)> {
    let (key, sequence) = path.file_stem()?.to_str()?.split_once('-')?;
    key.parse().ok().zip(sequence.parse().ok())
}

/// The event's outcome if it was recorded, or `None` if another event took its sequence number.
fn recorded(
    client: &Client,
    event: &SignedEvent,
) -> Result<Option<crate::api::EventOutcome>, ClientError> {
    match client.submit(event, CATCH_UP) {
        Ok(Outcome::Committed(outcome)) => Ok(Some(outcome)),
        Ok(Outcome::Pending(_)) => Err(ClientError::NoQuorum {
            detail: tr!("the node is still syncing"),
        }),
        Err(ClientError::Refused(refusal)) if refusal.is_overtaken() => Ok(None),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cancel() -> Action {
        Action::CancelOrders(Vec::new())
    }

    #[test]
    fn queued_events_are_ordered_and_signing_continues_after_the_last() {
        let folder = tempfile::tempdir().unwrap();
        let outbox = Outbox::open(&folder.path().join("outbox")).unwrap();
        let key = SigningKey::from_seed(&[9; 32]);
        let mut author = Author::new(Hash::ZERO, key.clone(), 9);
        let events: Vec<_> = (0..3)
            .map(|_| author.sign(cancel(), Timestamp(0)))
            .collect();
        for event in events.iter().rev() {
            outbox.store(event).unwrap();
            outbox.store(event).unwrap();
        }
        assert_eq!(outbox.waiting().unwrap(), events);

        let mut restarted = Author::new(Hash::ZERO, key, 10);
        restarted.skip_waiting(&outbox).unwrap();
        assert_eq!(restarted.next_sequence(), 12);
    }

    #[test]
    fn outbox_rejects_a_different_event_with_the_same_sequence_number() {
        let folder = tempfile::tempdir().unwrap();
        let outbox = Outbox::open(folder.path()).unwrap();
        let key = SigningKey::from_seed(&[9; 32]);
        let sign = |time| Author::new(Hash::ZERO, key.clone(), 1).sign(cancel(), Timestamp(time));
        outbox.store(&sign(0)).unwrap();
        let error = outbox.store(&sign(1)).unwrap_err();
        assert!(
            matches!(error, OutboxError::SequenceTaken { sequence: 1, .. }),
            "{error}"
        );
    }

    #[test]
    fn event_that_another_command_is_sending_is_not_left_behind() {
        let folder = tempfile::tempdir().unwrap();
        let outbox = Outbox::open(folder.path()).unwrap();
        let key = SigningKey::from_seed(&[1; 32]);
        let public = key.public();
        let author = Author::new(Hash::ZERO, key, 0);
        let event = outbox.sign_with(author, cancel(), Timestamp(1)).unwrap();
        let left = |patience| outbox.left_behind(&public, patience).unwrap().len();
        assert_eq!(left(Duration::ZERO), 1);

        let turn = outbox.acquire_send_lock(&public, Duration::ZERO).unwrap();
        thread::scope(|scope| {
            let other = scope.spawn(|| left(Duration::MAX));
            thread::sleep(5 * SEND_LOCK_POLL);
            outbox.remove(&event).unwrap();
            drop(turn);
            assert_eq!(other.join().unwrap(), 0);
        });
    }

    #[test]
    fn outbox_lock_is_exclusive_per_key() {
        let folder = tempfile::tempdir().unwrap();
        let outbox = Outbox::open(folder.path()).unwrap();
        let [one, other] = [1, 2].map(|seed| SigningKey::from_seed(&[seed; 32]).public());
        let turn = |key| {
            outbox
                .acquire_send_lock(key, Duration::from_millis(1))
                .unwrap()
        };
        let first = turn(&one);
        assert!(first.is_some());
        assert!(turn(&one).is_none());
        assert!(turn(&other).is_some());
        drop(first);
        assert!(turn(&one).is_some());
    }
}
