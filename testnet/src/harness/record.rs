//! Records a park's days in this process, without a network, as a signed one-node export.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use wattle_ordered::Map;
use wattle_testkit::Driver;

use thiserror::Error;
use wattle_formats::batch::Batch;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::genesis::{Genesis, GenesisError};
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::limits::BATCH_BYTES_MAX;
use wattle_formats::log::TileBuilder;
use wattle_formats::log::tiles::TileFile;
use wattle_formats::registration::NodeId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;
use wattle_market::point::BuildingId;
use wattle_state::ledger::{Ledger, SignatureCheck};

use crate::harness::keyring::{Keyring, NodeKey, Signer};
use crate::harness::profile::ParkProfile;
use crate::harness::replay::ParkPrices;
use crate::harness::script::{ItemsPerEvent, Script, may_be_rejected};

/// The one node of a recording.
pub(crate) const NODE: NodeId = NodeId(1);
/// Events put into one batch.
const EVENTS_PER_BATCH: usize = 50;
/// The limit on event bytes per batch, which only a single larger event may exceed.
const EVENT_BYTES_PER_BATCH: usize = BATCH_BYTES_MAX - 2_048;

/// Why a recording was not made.
#[derive(Debug, Error)]
pub enum RecordError {
    /// The profile gives an invalid genesis.
    #[error("cannot create a park from this profile")]
    Genesis(#[from] GenesisError),
    /// The ledger rejected one of the script's actions.
    #[error("{action} was rejected: {}", rejection.sentence())]
    Refused {
        /// The action's name.
        action: &'static str,
        /// The rejection.
        rejection: Rejection,
    },
    /// A file could not be written.
    #[error("cannot write {}; choose a new directory with --out", path.display())]
    Write {
        /// Which file.
        path: PathBuf,
        /// Why.
        #[source]
        source: io::Error,
    },
}

/// Receives the leaves of each batch, and the ledger after that batch.
type Sink<'a, E> = dyn FnMut(&Ledger, Vec<Vec<u8>>) -> Result<(), E> + 'a;

/// A ledger that one node leads alone.
pub(crate) struct Recorder<'a, E> {
    keyring: &'a Keyring,
    driver: Driver,
    sink: &'a mut Sink<'a, E>,
    keys: Map<Signer, SigningKey>,
    /// Whether the last batch has sealed.
    is_sealed: bool,
    open: Vec<Vec<u8>>,
}

/// A recorded log with the keys of its one node.
#[derive(Clone)]
pub struct Recording {
    pub(super) keyring: Keyring,
    pub(super) genesis: Genesis,
    /// They end with a seal.
    pub(super) leaves: Vec<Vec<u8>>,
    pub(super) sealed_at: Timestamp,
}

/// Records a profile's days and writes `export/` and `policy` to a new or empty directory. Leaves
/// are streamed to their files. Returns the number of leaves.
///
/// # Errors
/// [`RecordError`].
pub fn record(
    profile: &ParkProfile,
    prices: &ParkPrices,
    keyring: &Keyring,
    items_per_event: ItemsPerEvent,
    out: &Path,
) -> Result<u64, RecordError> {
    let export = out.join("export");
    let mut builder = TileBuilder::new();
    let mut write_leaves = |_: &Ledger, leaves: Vec<Vec<u8>>| {
        for leaf in &leaves {
            builder.push(leaf);
        }
        write_tiles(&export, builder.take_full())
    };
    let (genesis, sealed_at) = run(profile, prices, keyring, items_per_event, &mut write_leaves)?;
    write_tiles(&export, builder.partials())?;
    let note = signed_checkpoint(keyring, &genesis, &builder, sealed_at);
    write(&export.join("checkpoint"), note.as_bytes())?;
    write(&out.join("policy"), genesis.policy().to_string().as_bytes())?;
    Ok(builder.size())
}

/// Simulates a profile's days. Returns the genesis and the time of the last seal.
pub(crate) fn run<E: From<RecordError>>(
    profile: &ParkProfile,
    prices: &ParkPrices,
    keyring: &Keyring,
    items_per_event: ItemsPerEvent,
    sink: &mut Sink<'_, E>,
) -> Result<(Genesis, Timestamp), E> {
    let script = Script::new(profile, prices, keyring).with_lists(items_per_event);
    let mut recorder = Recorder::new(&script, keyring, sink)?;
    let days = script.timeline().flat_map(|(_, steps)| steps);
    for step in script.setup().into_iter().chain(days) {
        recorder.advance_to(step.at)?;
        recorder.sign(&step.signer, step.action)?;
    }
    recorder.advance_to(script.end())?;
    assert!(recorder.is_sealed, "a settled day ends with a seal");
    Ok((recorder.ledger().genesis().clone(), recorder.driver.now))
}

/// A checkpoint with the signatures of the one node.
pub(crate) fn signed_checkpoint(
    keyring: &Keyring,
    genesis: &Genesis,
    log: &TileBuilder,
    at: Timestamp,
) -> String {
    let head = (log.size(), log.root());
    keyring
        .leader(NODE)
        .checkpoint(genesis, head, at.0 / 1_000)
        .to_string()
}

impl Recording {
    /// Records a profile's days.
    ///
    /// # Errors
    /// If the genesis is invalid, or the ledger rejects one of the script's actions.
    pub fn of(
        profile: &ParkProfile,
        prices: &ParkPrices,
        keyring: &Keyring,
    ) -> Result<Self, RecordError> {
        let mut leaves = Vec::new();
        let mut keep = |_: &Ledger, new: Vec<Vec<u8>>| -> Result<(), RecordError> {
            leaves.extend(new);
            Ok(())
        };
        let (genesis, sealed_at) = run(
            profile,
            prices,
            keyring,
            ItemsPerEvent::default(),
            &mut keep,
        )?;
        Ok(Self {
            keyring: keyring.clone(),
            genesis,
            leaves,
            sealed_at,
        })
    }

    /// The park's genesis.
    #[must_use]
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// The leaves in order.
    #[must_use]
    pub fn leaves(&self) -> &[Vec<u8>] {
        &self.leaves
    }

    /// The export's files by path.
    #[must_use]
    pub fn files(&self) -> Map<String, Vec<u8>> {
        self.resigned(&self.leaves)
    }

    /// Builds an export from arbitrary leaves, with matching tiles and a signed checkpoint.
    #[must_use]
    pub(crate) fn resigned(&self, leaves: &[Vec<u8>]) -> Map<String, Vec<u8>> {
        let node = self.keyring.leader(NODE);
        let files = node.export(&self.genesis, leaves, self.sealed_at.0 / 1_000);
        files.into_iter().collect()
    }

    /// An empty batch, signed by the node, one minute after the ledger's current time.
    #[must_use]
    pub(crate) fn batch_after(&self, ledger: &Ledger, park: Hash) -> Batch {
        let clock = ledger.state().clock();
        let key = self.keyring.node_key(NODE, NodeKey::Batch);
        let time = clock.time.plus_millis(60_000);
        Batch::sign(park, (NODE, &key), clock.term, time, Vec::new())
    }
}

impl<'a, E: From<RecordError>> Recorder<'a, E> {
    /// Creates the script's park, at the time of its first step.
    pub(crate) fn new(
        script: &Script<'_>,
        keyring: &'a Keyring,
        sink: &'a mut Sink<'a, E>,
    ) -> Result<Self, E> {
        let genesis = script.genesis(vec![keyring.node_record(NODE, BuildingId(1))]);
        let genesis = genesis.map_err(RecordError::from)?;
        // The recorder makes every signature itself.
        let ledger = Ledger::with_signatures(&genesis, SignatureCheck::AlreadyVerified);
        sink(&ledger, vec![genesis.leaf()])?;
        let now = script.setup().first().map_or(script.end(), |step| step.at);
        Ok(Self {
            keyring,
            driver: Driver::resume(ledger, keyring.leader(NODE), now),
            sink,
            keys: Map::new(),
            is_sealed: false,
            open: Vec::new(),
        })
    }

    pub(crate) fn ledger(&self) -> &Ledger {
        &self.driver.ledger
    }

    pub(crate) fn sign(&mut self, signer: &Signer, action: Action) -> Result<(), E> {
        let key = self
            .keys
            .entry(signer.clone())
            .or_insert_with(|| self.keyring.key(signer));
        let event = self.driver.sign(key, action);
        let waiting: usize = self.open.iter().map(Vec::len).sum();
        let is_full = waiting + event.len() > EVENT_BYTES_PER_BATCH;
        if is_full || self.open.len() >= EVENTS_PER_BATCH {
            self.commit()?;
        }
        self.open.push(event);
        Ok(())
    }

    /// Lets park time pass, with a batch whenever something is due.
    pub(crate) fn advance_to(&mut self, time: Timestamp) -> Result<(), E> {
        if time <= self.driver.now {
            return Ok(());
        }
        if !self.open.is_empty() {
            self.commit()?;
        }
        while self.driver.ledger.next_due() <= time {
            self.driver.now = self.driver.now.max(self.driver.ledger.next_due());
            self.commit()?;
        }
        self.driver.now = self.driver.now.max(time);
        Ok(())
    }

    fn commit(&mut self) -> Result<(), E> {
        let events = std::mem::take(&mut self.open);
        let applied = self.driver.batch(events.clone());
        // The leaves go to the sink, so that a long recording needs little memory.
        self.driver.leaves.clear();
        (self.sink)(&self.driver.ledger, applied.leaves)?;
        self.is_sealed = applied.sealed.is_some();
        for (outcome, event) in applied.outcomes.iter().zip(&events) {
            let rejection = match &outcome.result {
                Ok(recorded) => recorded
                    .outcome
                    .iter()
                    .find_map(|code| Rejection::from_code(*code)),
                Err(rejection) => Some(*rejection),
            };
            let Some(rejection) = rejection else { continue };
            let event = SignedEvent::parse(event).expect("the recorder signed it");
            let action = &event.body().action;
            if outcome.result.is_err() || !may_be_rejected(action) {
                let action = action.name();
                return Err(RecordError::Refused { action, rejection }.into());
            }
        }
        Ok(())
    }
}

pub(crate) fn write_tiles(export: &Path, files: Vec<TileFile>) -> Result<(), RecordError> {
    let mut files = files.iter();
    files.try_for_each(|file| write(&export.join(file.path.to_string()), &file.bytes))
}

pub(crate) fn write(path: &Path, bytes: &[u8]) -> Result<(), RecordError> {
    let failed = |source| RecordError::Write {
        path: path.to_owned(),
        source,
    };
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder).map_err(failed)?;
    }
    fs::write(path, bytes).map_err(failed)
}
