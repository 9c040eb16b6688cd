//! Asks witnesses to cosign what the park has sealed (C2SP tlog-witness).
//!
//! One thread per witness polls the published checkpoint and posts each new one, with a consistency
//! proof from the witness's last size. Sealing and publishing never wait, so a slow or absent
//! witness only falls behind. Cosignatures are stored in `DATA/witnesses/`, together with the
//! voters' signatures.

mod older;

use crate::config::RemoteEndpoint;
use crate::folder;
use crate::history::HistoryReader;
use crate::panics::lock;
use anyhow::Context as _;
use older::CosignatureArchive;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use wattle_client::api::AskedWitness;
use wattle_client::witness::{WitnessClient, WitnessError};
use wattle_formats::hash::Hash;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::{Note, VerifierKey};
use wattle_formats::log::proof::prove_consistency;
use wattle_formats::log::tiles::{TileHashes, TilePath};
use wattle_formats::log::witness::log_id;

/// The number of signature lines that every note reader must accept (C2SP signed-note).
pub(crate) const NOTE_LINES_MAX: usize = 16;
/// A witness answers within this time or is asked again later.
pub(crate) const WITNESS_TIMEOUT: Duration = Duration::from_secs(10);
/// The polling interval for the published checkpoint.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The first pause after a failure; it doubles up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_secs(1);
/// The longest pause after failures.
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// An unchanged checkpoint is cosigned again after this time, so that the timestamp shows that it
/// is still the latest.
const COSIGN_REFRESH: Duration = Duration::from_secs(3_600);

/// The witnesses of a node; cheap to clone.
#[derive(Clone)]
pub struct Witnesses {
    asked: Arc<Vec<ConfiguredWitness>>,
    older: Arc<CosignatureArchive>,
}

/// One configured witness and its status.
struct ConfiguredWitness {
    endpoint: RemoteEndpoint,
    vkey: VerifierKey,
    file: PathBuf,
    /// Rows are replaced whole; a panic cannot leave one half changed.
    known: Mutex<WitnessState>,
}

#[derive(Default)]
struct WitnessState {
    /// The voters' note that the witness last cosigned, ending with its signature line.
    cosigned: Option<CosignedNote>,
    error: Option<String>,
}

#[derive(Clone)]
struct CosignedNote {
    note: Note,
    size: u64,
    time: u64,
}

impl Witnesses {
    /// Loads the configured witnesses and their stored cosignatures.
    ///
    /// # Errors
    /// If the directory cannot be used.
    pub fn open(
        folder: &Path,
        witnesses: &[(RemoteEndpoint, VerifierKey)],
    ) -> anyhow::Result<Witnesses> {
        let mut asked = Vec::new();
        for (place, vkey) in witnesses {
            folder::create(folder)
                .with_context(|| format!("cannot create {}", folder.display()))?;
            let file = folder.join(format!("{}.checkpoint", log_id(&vkey.to_string())));
            let bytes = match folder::read_if_there(&file) {
                Err(error) if folder::is_damage(&error) => None,
                bytes => bytes.with_context(|| format!("cannot read {}", file.display()))?,
            };
            // An invalid file is ignored: the witness keeps its own state, and is asked again.
            let cosigned = bytes.and_then(|bytes| cosigned(Note::parse(&bytes).ok()?, vkey));
            asked.push(ConfiguredWitness {
                endpoint: place.clone(),
                vkey: vkey.clone(),
                file,
                known: Mutex::new(WitnessState {
                    cosigned,
                    error: None,
                }),
            });
        }
        Ok(Witnesses {
            asked: Arc::new(asked),
            older: Arc::new(CosignatureArchive::new(folder)),
        })
    }

    /// Starts a thread for each witness. They are safe to kill when the process exits.
    ///
    /// # Errors
    /// If a thread cannot be started.
    pub fn start(&self, history: &HistoryReader, origin: &str) -> anyhow::Result<()> {
        for place in 0..self.asked.len() {
            let witnesses = self.clone();
            let history = history.clone();
            let origin = origin.to_owned();
            std::thread::Builder::new()
                .name("witness".to_owned())
                .spawn(move || {
                    witnesses.asked[place].ask_forever(&history, &origin, &witnesses.older)
                })
                .context("cannot start the witness client thread")?;
        }
        Ok(())
    }

    /// What each witness has signed.
    pub fn status(&self) -> Vec<AskedWitness> {
        let status = |asked: &ConfiguredWitness| {
            let known = lock(&asked.known);
            AskedWitness {
                name: asked.vkey.name().to_owned(),
                vkey: asked.vkey.to_string(),
                url: asked.endpoint.url.clone(),
                size: known.cosigned.as_ref().map(|cosigned| cosigned.size),
                cosigned_at: known.cosigned.as_ref().map(|cosigned| cosigned.time),
                error: known.error.clone(),
            }
        };
        self.asked.iter().map(status).collect()
    }

    /// Adds the stored witness cosignatures to the checkpoint of this size.
    pub(crate) fn with_lines(&self, size: u64, note: Vec<u8>) -> Vec<u8> {
        self.older.with_lines(size, note)
    }

    /// The largest checkpoint that a witness has cosigned: the voters' note, then the lines of all
    /// witnesses that have cosigned it.
    pub fn note(&self) -> Option<String> {
        let all: Vec<CosignedNote> = self
            .asked
            .iter()
            .filter_map(|asked| lock(&asked.known).cosigned.clone())
            .collect();
        let largest = all.iter().max_by_key(|cosigned| cosigned.size)?;
        let mut note = largest.note.clone();
        let same = |one: &&CosignedNote| one.note.text() == largest.note.text();
        for other in all.iter().filter(same) {
            // Voters added later may have used up the line limit.
            if note.signatures().len() >= NOTE_LINES_MAX {
                break;
            }
            let line = other.note.signatures().last()?;
            note.add(line.clone()).ok()?;
        }
        Some(note.to_string())
    }
}

impl ConfiguredWitness {
    fn ask_forever(&self, history: &HistoryReader, origin: &str, older: &CosignatureArchive) {
        let RemoteEndpoint { url, trust } = &self.endpoint;
        let client = match WitnessClient::new(url, WITNESS_TIMEOUT, trust, None) {
            Ok(client) => client,
            Err(error) => {
                lock(&self.known).error = Some(error.to_string());
                return;
            }
        };
        let mut pause = PAUSE_MIN;
        let mut asked = Instant::now();
        loop {
            let is_old = asked.elapsed() >= COSIGN_REFRESH;
            let asked_now = match self.note_to_cosign(history, is_old) {
                Some(note) => {
                    asked = Instant::now();
                    Some(self.ask(&client, older, history, note))
                }
                None => None,
            };
            match asked_now {
                None => std::thread::sleep(POLL_INTERVAL),
                Some(Ok(())) => pause = PAUSE_MIN,
                Some(Err(error)) => {
                    self.report_failure(origin, error);
                    std::thread::sleep(pause);
                    pause = (pause * 2).min(PAUSE_MAX);
                }
            }
        }
    }

    /// The published note, if the witness has not cosigned it or `is_old` calls for a refresh.
    fn note_to_cosign(&self, history: &HistoryReader, is_old: bool) -> Option<Note> {
        let bytes = history.checkpoint().ok()??;
        let note = Note::parse(&bytes).ok()?;
        let size = Checkpoint::parse(note.text()).ok()?.size();
        let known = lock(&self.known);
        let signed = known.cosigned.as_ref().map_or(0, |cosigned| cosigned.size);
        (size > signed || is_old && size == signed).then_some(note)
    }

    fn ask(
        &self,
        client: &WitnessClient,
        older: &CosignatureArchive,
        history: &HistoryReader,
        mut note: Note,
    ) -> Result<(), WitnessError> {
        let known = lock(&self.known)
            .cosigned
            .as_ref()
            .map_or(0, |one| one.size);
        let mut prove = |old, new| prove(history, old, new);
        let line = client.cosign(&self.vkey, &note, known, &mut prove)?;
        let size = Checkpoint::parse(note.text()).map(|checkpoint| checkpoint.size());
        if let Err(error) = size.map_or(Ok(()), |size| older.keep(size, &note, &line)) {
            tracing::warn!(%error, "cannot save a witness's signature on a checkpoint");
        }
        note.add(line)
            .map_err(wattle_formats::log::witness::RequestError::from)?;
        let text = note.to_string();
        if let Err(error) = folder::write_durably(&self.file, text.as_bytes()) {
            // Only this node's copy is lost; the witness keeps its own.
            tracing::warn!(%error, file = %self.file.display(), "cannot store a cosignature");
        }
        let mut known = lock(&self.known);
        known.cosigned = cosigned(note, &self.vkey);
        known.error = None;
        Ok(())
    }

    fn report_failure(&self, origin: &str, error: WitnessError) {
        let text = error.to_string();
        let witness = self.vkey.name();
        match &error {
            WitnessError::Contradicted { .. } => {
                tracing::error!(
                    witness,
                    origin,
                    text,
                    "this ledger conflicts with the witness's \
                     checkpoint"
                );
            }
            // Another node of the park was faster; the next checkpoint will do.
            WitnessError::Ahead { .. } => tracing::debug!(witness, text, "the witness is ahead"),
            _ => tracing::warn!(witness, text, "the witness has not cosigned"),
        }
        lock(&self.known).error = Some(text);
    }
}

/// Accepts a note whose last line is a valid cosignature by this witness.
fn cosigned(note: Note, vkey: &VerifierKey) -> Option<CosignedNote> {
    let size = Checkpoint::parse(note.text()).ok()?.size();
    let line = note.signatures().last()?;
    let time = vkey.verify(note.text(), line).ok()??;
    Some(CosignedNote { note, size, time })
}

fn prove(history: &HistoryReader, old: u64, new: u64) -> Result<Vec<Hash>, String> {
    let read = |path: &TilePath| match history.tile(path) {
        Ok(Some(bytes)) => Ok(bytes),
        Ok(None) => Err(std::io::Error::from(std::io::ErrorKind::NotFound)),
        Err(error) => Err(error),
    };
    let mut reader = TileHashes::new(new, read);
    prove_consistency(&mut reader, old, new).map_err(|error| error.to_string())
}
