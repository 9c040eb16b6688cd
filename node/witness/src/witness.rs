//! Handles a witness's requests.

use std::fmt;
use std::io::{self, Write as _};
use std::sync::{Arc, Mutex, PoisonError, RwLock};
use std::time::Instant;
use wattle_ordered::Map;

use wattle_client::api::{WitnessStatus, WitnessedLog};
use wattle_formats::keys::SigningKey;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::cosignature::Cosignature;
use wattle_formats::log::note::{NameError, Note, SignatureType, VerifierKey, VerifierKeyError};
use wattle_formats::log::policy::{Policy, PolicyVerdict};
use wattle_formats::log::witness::{AddCheckpoint, Head, Refusal, judge, log_id, origin_of};

use crate::pace::Pace;
use crate::store::{Store, StoreError};

/// The most logs that one witness accepts.
pub(crate) const LOGS_MAX: usize = 256;
/// The rate per second and burst size for all logs together. Further requests get status 429.
const GLOBAL_RATE_LIMIT: (u32, u32) = (100, 200);
/// The rate per second and burst size for one log.
const LOG_RATE_LIMIT: (u32, u32) = (5, 20);

/// An answer over HTTP.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// The HTTP status.
    pub status: u16,
    /// Its content type.
    pub content_type: &'static str,
    /// Its body.
    pub body: Vec<u8>,
}

impl Answer {
    /// A line of text.
    pub fn text(status: u16, text: impl fmt::Display) -> Answer {
        Answer {
            status,
            content_type: "text/plain; charset=utf-8",
            body: format!("{text}\n").into_bytes(),
        }
    }

    /// 409 with the size that the witness has (`text/x.tlog.size`).
    fn size(size: u64) -> Answer {
        Answer {
            content_type: "text/x.tlog.size",
            ..Answer::text(409, size)
        }
    }
}

/// Why a witness cannot start or load its policies.
#[derive(Debug, thiserror::Error)]
pub enum WitnessError {
    /// The witness's name is invalid.
    #[error("invalid witness name {name:?}; use a name such as witness.example/w1")]
    Name {
        /// The name.
        name: String,
        /// Why.
        #[source]
        source: NameError,
    },
    /// The key is not acceptable.
    #[error(transparent)]
    Key(VerifierKeyError),
    /// A policy does not name exactly one log.
    #[error("policy {place} must list exactly one log; use a separate policy for each log")]
    NotOneLog {
        /// Its place among the policies, from 1.
        place: usize,
    },
    /// A policy without a quorum: one log key would be enough.
    #[error(
        "the policy for {origin} requires no cosigners, so one node could mislead the \
         witness; use a policy with a quorum"
    )]
    NoQuorum {
        /// The log.
        origin: String,
    },
    /// A policy that counts this very witness would never be satisfied.
    #[error("the policy for {origin} includes this witness; use the policy without it")]
    Itself {
        /// The log.
        origin: String,
    },
    /// Two policies of one log.
    #[error("there are two policies for {origin}; remove one")]
    Twice {
        /// The log.
        origin: String,
    },
    /// More logs than `LOGS_MAX`.
    #[error("{found} logs exceed the limit of {LOGS_MAX} per witness; run a second witness")]
    TooManyLogs {
        /// Their number.
        found: usize,
    },
    /// A stored note was not written by this witness.
    #[error(
        "{path} is not a valid checkpoint cosigned by this witness ({reason}); find the cause \
         before removing it, because the witness may have signed its contents"
    )]
    State {
        /// The file.
        path: std::path::PathBuf,
        /// What is wrong.
        reason: String,
    },
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

struct Log {
    origin: String,
    known: Mutex<LogState>,
}

/// A log's policy, and the in-memory copy of its persistent state.
struct LogState {
    policy: Policy,
    head: Option<Head>,
    note: String,
    cosigned_at: u64,
    pace: Pace,
    /// A write failed, so the state on disk is unknown. Nothing is signed until a restart has read
    /// it again.
    is_unknown: bool,
}

/// A witness of logs.
pub struct Witness {
    vkey: VerifierKey,
    key: SigningKey,
    logs: RwLock<Map<String, Arc<Log>>>,
    store: Store,
    pace: Mutex<Pace>,
}

impl Witness {
    /// Creates a witness for the logs of these policies, resuming from its store.
    ///
    /// # Errors
    /// Any [`WitnessError`].
    pub fn new(
        name: &str,
        key: SigningKey,
        policies: Vec<Policy>,
        store: Store,
    ) -> Result<Witness, WitnessError> {
        let vkey = VerifierKey::new(name, SignatureType::Cosignature, key.public());
        let vkey = vkey.map_err(|error| match error {
            VerifierKeyError::Name(source) => WitnessError::Name {
                name: name.to_owned(),
                source,
            },
            other => WitnessError::Key(other),
        })?;
        if policies.len() > LOGS_MAX {
            let found = policies.len();
            return Err(WitnessError::TooManyLogs { found });
        }

        let pace = Mutex::new(Pace::new(
            GLOBAL_RATE_LIMIT.0,
            GLOBAL_RATE_LIMIT.1,
            Instant::now(),
        ));
        let witness = Witness {
            vkey,
            key,
            logs: RwLock::default(),
            store,
            pace,
        };
        witness.take_policies(policies)?;
        Ok(witness)
    }

    /// Replaces the policies of known logs, and opens further logs from the store. A log that has
    /// no policy in the list keeps its current one. Returns the origins of the logs that are new or
    /// whose policy changed.
    ///
    /// # Errors
    /// Any [`WitnessError`]; nothing has changed then.
    pub fn take_policies(&self, policies: Vec<Policy>) -> Result<Vec<String>, WitnessError> {
        let mut logs = self.logs.write().unwrap_or_else(PoisonError::into_inner);
        let mut opened = Map::new();
        let mut changed = Vec::new();
        for (place, policy) in policies.into_iter().enumerate() {
            let origin = check_policy(place + 1, &policy, &self.vkey)?;
            let id = log_id(&origin);
            let log = match logs.get(&id) {
                Some(log) => Arc::clone(log),
                None => Arc::new(open_log(
                    origin.clone(),
                    policy.clone(),
                    &self.vkey,
                    &self.store,
                )?),
            };
            if opened.insert(id, (log, policy)).is_some() {
                return Err(WitnessError::Twice { origin });
            }
        }
        let further = opened.keys().filter(|id| !logs.contains_key(*id)).count();
        let found = logs.len() + further;
        if found > LOGS_MAX {
            return Err(WitnessError::TooManyLogs { found });
        }
        // Nothing below can fail.
        for (id, (log, policy)) in opened {
            let mut known = log.known.lock().unwrap_or_else(PoisonError::into_inner);
            let is_new = !logs.contains_key(&id);
            if is_new || known.policy.to_string() != policy.to_string() {
                changed.push(log.origin.clone());
            }
            known.policy = policy;
            drop(known);
            logs.insert(id, log);
        }
        Ok(changed)
    }

    fn log(&self, id: &str) -> Option<Arc<Log>> {
        let logs = self.logs.read().unwrap_or_else(PoisonError::into_inner);
        logs.get(id).map(Arc::clone)
    }

    /// The witness's verifier key, for use in verifiers' policies.
    pub const fn vkey(&self) -> &VerifierKey {
        &self.vkey
    }

    /// `POST /add-checkpoint`, at a time in seconds since 1970.
    pub fn add_checkpoint(&self, body: &[u8], now: u64) -> Answer {
        if !take(&self.pace) {
            return Answer::text(429, "too many requests; try again in a second");
        }
        let request = match AddCheckpoint::parse(body) {
            Ok(request) => request,
            Err(error) => return Answer::text(400, chain(&error)),
        };
        let origin = request.checkpoint().origin();
        let Some(log) = self.log(&log_id(origin)) else {
            return Answer::text(404, "this witness is not configured for the log");
        };
        // Hold the log's lock from the comparison until the head is replaced.
        let mut known = log.known.lock().unwrap_or_else(PoisonError::into_inner);
        if known.is_unknown {
            return Answer::text(500, "the witness could not store a checkpoint; restart it");
        }
        match judge(&request, &known.policy, known.head.as_ref()) {
            // Only requests signed by the log's quorum count against its rate limit.
            Ok(_) | Err(Refusal::Contradiction { .. }) if !known.pace.take(Instant::now()) => {
                Answer::text(429, "too many requests for this log; try again in a second")
            }
            Ok(verdict) => self.cosign(&log, &mut known, &request, &verdict, now),
            Err(refusal) => self.refuse(&log, &known, &request, &refusal),
        }
    }

    /// Moves a log to the checkpoint of a restored park without a consistency proof. Only the
    /// witness's operator can request this. Returns where the abandoned checkpoint is kept.
    ///
    /// # Errors
    /// If the checkpoint does not satisfy the log's policy, or cannot be stored.
    pub fn follow_restore(
        &self,
        note: Note,
        now: u64,
    ) -> Result<std::path::PathBuf, Box<dyn std::error::Error>> {
        let request = AddCheckpoint::new(0, Vec::new(), note)?;
        let id = log_id(request.checkpoint().origin());
        let log = self
            .log(&id)
            .ok_or("this witness is not configured for the log")?;
        let mut known = log.known.lock().unwrap_or_else(PoisonError::into_inner);
        let verdict = judge(&request, &known.policy, None)?;
        let Head { size, root } = known.head.unwrap_or(Head::EMPTY);
        let name = format!("{size}-{}", &root.to_string()[..16]);
        let kept = self.store.keep_discarded(&id, &name, &known.note)?;
        match self.cosign(&log, &mut known, &request, &verdict, now) {
            Answer { status: 200, .. } => Ok(kept),
            refused => Err(String::from_utf8_lossy(&refused.body).trim().into()),
        }
    }

    /// `GET /<SHA-256 of the origin>/checkpoint`: the last note that was cosigned, for monitors.
    pub fn checkpoint(&self, log: &str) -> Answer {
        let note = self.log(log).map(|log| {
            let known = log.known.lock().unwrap_or_else(PoisonError::into_inner);
            known.note.clone()
        });
        match note {
            Some(note) if !note.is_empty() => Answer {
                status: 200,
                content_type: "text/plain; charset=utf-8",
                body: note.into_bytes(),
            },
            Some(_) => Answer::text(404, "no checkpoint has been cosigned for this log yet"),
            None => Answer::text(404, "this witness is not configured for the log"),
        }
    }

    /// The witness's name, key and the state of each log.
    pub fn status(&self) -> WitnessStatus {
        let logs = self.logs.read().unwrap_or_else(PoisonError::into_inner);
        let logs = logs.iter().map(|(id, log)| {
            let known = log.known.lock().unwrap_or_else(PoisonError::into_inner);
            WitnessedLog {
                origin: log.origin.clone(),
                id: id.clone(),
                size: known.head.map(|head| head.size),
                root: known.head.map(|head| head.root),
                cosigned_at: known.head.map(|_| known.cosigned_at),
                contradictions: self.store.contradictions(id).len() as u64,
            }
        });
        WitnessStatus {
            name: self.vkey.name().to_owned(),
            vkey: self.vkey.to_string(),
            logs: logs.collect(),
        }
    }

    /// Stores what is accepted, and only then answers with the cosignature.
    fn cosign(
        &self,
        log: &Log,
        known: &mut LogState,
        request: &AddCheckpoint,
        verdict: &PolicyVerdict,
        now: u64,
    ) -> Answer {
        let text = request.checkpoint().text();
        // A clock that was set back would make the later statement look like the earlier one.
        let time = now.max(known.cosigned_at);
        let line = Cosignature::sign(&text, time, &self.key)
            .ok()
            .and_then(|cosignature| {
                let public = self.key.public();
                cosignature
                    .to_note_signature(self.vkey.name(), &public)
                    .ok()
            });
        let Some(line) = line else {
            return Answer::text(500, "the witness's system time is out of range");
        };
        let mut note = request.checkpoint().to_note();
        let trusted = request
            .note()
            .signatures()
            .iter()
            .filter(|one| !verdict.unknown.contains(one));
        for signature in trusted.chain([&line]) {
            if note.add(signature.clone()).is_err() {
                return Answer::text(400, "the signed note has too many signatures");
            }
        }
        let note = note.to_string();
        if let Err(error) = self.store.write(&log_id(&log.origin), &note) {
            known.is_unknown = true;
            log_line(format_args!("{}: {}", log.origin, chain(&error)));
            return Answer::text(500, "the witness cannot store the checkpoint");
        }
        known.head = Some(Head::of(request.checkpoint()));
        known.note = note;
        known.cosigned_at = time;
        Answer::text(200, line)
    }

    fn refuse(
        &self,
        log: &Log,
        known: &LogState,
        request: &AddCheckpoint,
        refusal: &Refusal,
    ) -> Answer {
        match refusal {
            Refusal::Policy { .. } => Answer::text(403, refusal),
            Refusal::OldDiffers { known } => Answer::size(*known),
            Refusal::Proof(error) => Answer::text(422, error),
            Refusal::Contradiction { size } => {
                self.save_contradiction(log, known, request, *size);
                Answer::text(422, refusal)
            }
            _ => Answer::text(400, refusal),
        }
    }

    /// Stores both notes of a contradiction as evidence.
    fn save_contradiction(&self, log: &Log, known: &LogState, request: &AddCheckpoint, size: u64) {
        let root = request.checkpoint().root().to_string();
        let name = format!("{size}-{}", &root[..16]);
        let notes = (known.note.as_str(), &*request.note().to_string());
        let kept = self
            .store
            .keep_contradiction(&log_id(&log.origin), &name, notes);
        match kept {
            Ok(Some(path)) => log_line(format_args!(
                "{} signed conflicting checkpoints at size {size}; keep {} and the matching \
                 .first file as evidence",
                log.origin,
                path.display()
            )),
            Ok(None) => {}
            Err(error) => log_line(format_args!("{}: {}", log.origin, chain(&error))),
        }
    }
}

fn take(pace: &Mutex<Pace>) -> bool {
    let mut pace = pace.lock().unwrap_or_else(PoisonError::into_inner);
    pace.take(Instant::now())
}

/// Checks that a policy is usable by this witness, and returns the origin of its one log.
fn check_policy(place: usize, policy: &Policy, vkey: &VerifierKey) -> Result<String, WitnessError> {
    let origin = origin_of(policy).ok_or(WitnessError::NotOneLog { place })?;
    let origin = origin.to_owned();
    if policy.quorum().is_none() {
        return Err(WitnessError::NoQuorum { origin });
    }
    let mut cosigners = policy.witnesses().iter();
    if cosigners.any(|one| one.key.key() == vkey.key()) {
        return Err(WitnessError::Itself { origin });
    }
    Ok(origin)
}

fn open_log(
    origin: String,
    policy: Policy,
    vkey: &VerifierKey,
    store: &Store,
) -> Result<Log, WitnessError> {
    let id = log_id(&origin);
    let mut known = LogState {
        policy,
        head: None,
        note: String::new(),
        cosigned_at: 0,
        pace: Pace::new(LOG_RATE_LIMIT.0, LOG_RATE_LIMIT.1, Instant::now()),
        is_unknown: false,
    };
    if let Some(bytes) = store.read(&id)? {
        let (head, cosigned_at, note) =
            read_state(&bytes, &origin, vkey).map_err(|reason| WitnessError::State {
                path: store.path(&id),
                reason,
            })?;
        (known.head, known.cosigned_at, known.note) = (Some(head), cosigned_at, note);
    }
    Ok(Log {
        origin,
        known: Mutex::new(known),
    })
}

/// The head of a stored note, which this witness must have cosigned.
fn read_state(
    bytes: &[u8],
    origin: &str,
    vkey: &VerifierKey,
) -> Result<(Head, u64, String), String> {
    let note = Note::parse(bytes).map_err(|error| error.to_string())?;
    let checkpoint = Checkpoint::parse(note.text()).map_err(|error| error.to_string())?;
    if checkpoint.origin() != origin {
        return Err(format!("it belongs to log {}", checkpoint.origin()));
    }
    let own = note.signatures().iter();
    let mut own = own.filter(|line| vkey.is_named_by(line));
    let line = own
        .next()
        .ok_or("it is not signed by this witness's current key")?;
    let time = vkey.verify(note.text(), line);
    let time = time.map_err(|error| error.to_string())?.unwrap_or_default();
    Ok((Head::of(&checkpoint), time, note.to_string()))
}

/// Logs a line to standard error, which may be closed.
pub(crate) fn log_line(text: fmt::Arguments<'_>) {
    let _ = writeln!(io::stderr(), "witness: {text}");
}

/// An error with its causes in one line.
pub(crate) fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        text = format!("{text}: {cause}");
        source = cause.source();
    }
    text
}
