//! Simulated power cuts: a recorder logs the nodes' disk operations, and the storage code opens the
//! disk states that a cut could leave.

use crate::disk::{Disk, Step, UnsyncedData, Xorshift, recorded};
use crate::membership::set;
use crate::park::{Node, PATIENCE, Park, participant, submit, wait_for, wattled};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, OnceLock};
use tempfile::TempDir;
use wattle_client::{Author, Client, Outcome};
use wattle_formats::batch::Batch;
use wattle_formats::event::{Action, event_hash};
use wattle_formats::hash::Hash;
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::{NodeId, ParticipantId};
use wattle_market::interval::Timestamp;
use wattle_market::units::Money;
use wattle_node::storage::{Identity, Storage, StorageError};
use wattle_replica::output::{Durable, StoredHardState, WriteBatch};

/// The default number of simulated cuts. The nightly run raises it with `WATTLE_CUTS`.
const CUTS: usize = 300;
/// A node compacts after 40 entries, each of which takes some steps.
const STEPS_BETWEEN_READS: usize = 16;

fn cuts() -> usize {
    let wanted = std::env::var("WATTLE_CUTS").ok();
    wanted.map_or(CUTS, |wanted| wanted.parse().unwrap())
}

/// The compiled recorder.
fn recorder() -> &'static Path {
    static LIBRARY: OnceLock<(TempDir, PathBuf)> = OnceLock::new();
    let (_, library) = LIBRARY.get_or_init(|| {
        let folder = tempfile::tempdir().unwrap();
        let library = folder.path().join("recorder.so");
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/recorder.c");
        // Rust links with the same compiler.
        let compiled = Command::new("cc")
            .args(["-O1", "-shared", "-fPIC", "-o"])
            .arg(&library)
            .args([source, "-ldl"])
            .status();
        assert!(compiled.unwrap().success());
        (folder, library)
    });
    library
}

fn record(command: &mut Command, below: &Path, to: &Path) {
    command
        .env("LD_PRELOAD", recorder())
        .env("RECORD_BELOW", below)
        .env("RECORD_TO", to);
}

/// A temporary directory, in memory if possible, because thousands are created.
fn folder() -> TempDir {
    let memory = Path::new("/dev/shm");
    if memory.is_dir() {
        tempfile::tempdir_in(memory).unwrap()
    } else {
        tempfile::tempdir().unwrap()
    }
}

/// The clock that the recorder writes down.
fn monotonic_ns() -> u64 {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
    now.tv_sec as u64 * 1_000_000_000 + now.tv_nsec as u64
}

/// Events that a node has answered, each with the time of the answer.
type AnsweredEvents = Mutex<Vec<(Hash, u64)>>;

fn send(client: &Client, author: &mut Author, answered: &AnsweredEvents, action: Action) {
    let event = author.sign(action, Timestamp(0));
    let outcome = client.submit(&event, PATIENCE).unwrap();
    assert!(matches!(outcome, Outcome::Committed(_)));
    let at = monotonic_ns();
    answered
        .lock()
        .unwrap()
        .push((event_hash(event.bytes()), at));
}

/// A park whose nodes are recorded.
struct TracedPark {
    park: Park,
    traces: Vec<Vec<PathBuf>>,
}

impl TracedPark {
    fn new() -> TracedPark {
        let mut park = Park::new(3);
        for config in &mut park.configs {
            config.raft.snapshot_entries = 40;
        }
        for config in &park.configs {
            park.write_config(config);
        }
        // The disks as they are before the first start.
        for node in 1..=3 {
            let data_dir = park.path(&format!("node-{node}"));
            let before = park.path(&format!("before-{node}"));
            let copied = Command::new("cp")
                .arg("-r")
                .args([data_dir, before])
                .status();
            assert!(copied.unwrap().success());
        }
        TracedPark {
            traces: vec![Vec::new(); 3],
            park,
        }
    }

    fn disk(&self, node: u64) -> Disk {
        Disk::of(&self.park.path(&format!("before-{node}")))
    }

    fn start(&mut self, node: u64) -> Node {
        let traces = &mut self.traces[node as usize - 1];
        let data_dir = self.park.path(&format!("node-{node}"));
        let trace = self.park.path(&format!("trace-{node}-{}", traces.len()));
        let mut command = wattled(&self.park.config_path(node));
        record(&mut command, &data_dir, &trace);
        traces.push(trace);
        Node::start(command, &data_dir)
    }

    fn steps(&self, node: u64) -> Vec<Step> {
        let data_dir = self.park.path(&format!("node-{node}"));
        let traces = self.traces[node as usize - 1].iter();
        traces
            .flat_map(|trace| recorded(trace, &data_dir))
            .collect()
    }
}

/// Runs load, node crashes, a catch-up, snapshots and a voter's demotion.
fn run_workload(traced: &mut TracedPark) -> Vec<(Hash, u64)> {
    let answered = AnsweredEvents::default();
    let first = traced.start(1);
    let second = traced.start(2);
    let third = traced.start(3);
    let client = first.client();
    let mut registrar = traced.park.author(&client, &traced.park.registrar);
    let mut treasurer = traced.park.author(&client, &traced.park.treasurer);
    send(&client, &mut registrar, &answered, participant(1));
    let mut number = 1;
    let mut other = first.client();
    let mut busy = |events: u32| {
        let other = &mut other;
        let treasurer = &mut treasurer;
        let answered = &answered;
        std::thread::scope(|scope| {
            scope.spawn(move || {
                for _ in 0..events {
                    let deposit = Action::Deposit {
                        participant: ParticipantId(1),
                        amount: Money(1_000_000_000),
                        reference: "x".repeat(900),
                    };
                    send(other, treasurer, answered, deposit);
                }
            });
            for _ in 0..events {
                number += 1;
                send(&client, &mut registrar, answered, participant(number));
            }
        });
    };
    busy(30);
    third.kill();
    busy(60);
    let third = traced.start(3);
    busy(20);
    second.kill();
    let second = traced.start(2);
    let mut registrar = traced.park.author(&client, &traced.park.registrar);
    for standing in [NodeStanding::Learner, NodeStanding::Voter] {
        set(&client, &mut registrar, 3, standing);
    }
    for node in [first, second, third] {
        assert!(node.terminate().success());
    }
    answered.into_inner().unwrap()
}

fn is_of_the_log(name: &str) -> bool {
    name.starts_with("wal/")
}

struct PowerCutSimulator {
    identity: Identity,
    chance: Xorshift,
}

impl PowerCutSimulator {
    /// What the storage code finds after a cut.
    fn recover_after_cut(
        &mut self,
        disk: &Disk,
        left: UnsyncedData,
    ) -> Result<Durable, StorageError> {
        let folder = folder();
        disk.cut(left, &mut self.chance, folder.path(), is_of_the_log);
        let (_, durable) = open_store(folder.path(), self.identity)?;
        Ok(durable)
    }

    /// The Raft index of each event, including compacted ones. The log is read more often than it
    /// is compacted, so none is missed.
    fn indices(&mut self, mut disk: Disk, steps: &[Step]) -> BTreeMap<Hash, u64> {
        let mut indices = BTreeMap::new();
        for (place, step) in steps.iter().enumerate() {
            disk.take(step);
            if place % STEPS_BETWEEN_READS == 0 {
                // Before its first record there is nothing to read.
                let found = self.recover_after_cut(&disk, UnsyncedData::All);
                indices.extend(found.iter().flat_map(recorded_events));
            }
        }
        indices
    }

    /// Checks that the log accepts new writes after a cut.
    fn check_writable(&mut self, disk: &Disk) {
        let folder = folder();
        disk.cut(
            UnsyncedData::Some,
            &mut self.chance,
            folder.path(),
            is_of_the_log,
        );
        let (mut storage, before) = open_store(folder.path(), self.identity).unwrap();
        let hard_state = StoredHardState {
            term: before.hard_state.term + 1,
            vote: 2,
            commit: before.hard_state.commit,
        };
        storage.write(WriteBatch {
            hard_state: Some(hard_state),
            ..WriteBatch::default()
        });
        storage.sync().unwrap();
        drop(storage);
        let (_, after) = open_store(folder.path(), self.identity).unwrap();
        let expected = Durable {
            hard_state,
            ..before
        };
        assert_eq!(after, expected);
    }

    /// Checks that a flipped bit is never mistaken for a torn write.
    fn changed(&mut self, disk: &Disk, synced: &Durable) {
        let folder = folder();
        disk.cut(
            UnsyncedData::Nothing,
            &mut self.chance,
            folder.path(),
            is_of_the_log,
        );
        let files = fs::read_dir(folder.path().join("wal")).unwrap();
        let mut files: Vec<PathBuf> = files.map(|file| file.unwrap().path()).collect();
        files.sort();
        let path = &files[self.chance.below(files.len())];
        let mut bytes = fs::read(path).unwrap();
        let used = bytes
            .iter()
            .rposition(|byte| *byte != 0)
            .map_or(1, |last| last + 1);
        bytes[self.chance.below(used)] ^= 1 << self.chance.below(8);
        fs::write(path, bytes).unwrap();
        if let Ok((_, durable)) = open_store(folder.path(), self.identity) {
            assert_eq!(&durable, synced, "damage was taken for a cut");
        }
    }
}

/// Events of a log's entries, each with the index of its entry.
fn recorded_events(durable: &Durable) -> impl Iterator<Item = (Hash, u64)> {
    let entries = durable
        .entries
        .iter()
        .filter(|entry| !entry.data.is_empty());
    // Membership steps are not batches, and are skipped.
    let batches = entries.filter_map(|entry| Some((entry.index, Batch::decode(&entry.data).ok()?)));
    batches.flat_map(|(index, batch)| {
        let events = batch.events.into_iter();
        events.map(move |event| (event_hash(&event), index))
    })
}

/// The recorded and the pending events.
fn events(durable: &Durable) -> BTreeSet<Hash> {
    let pending = durable.pending.iter();
    let pending = pending.map(|pending| event_hash(&pending.event));
    let recorded = recorded_events(durable).map(|(event, _)| event);
    recorded.chain(pending).collect()
}

#[test]
fn no_power_cut_loses_acknowledged_data() {
    let mut traced = TracedPark::new();
    let answered = run_workload(&mut traced);
    let park = traced.park.id();
    for node in 1..=3u64 {
        let steps = traced.steps(node);
        let mut disk = traced.disk(node);
        let mut simulator = PowerCutSimulator {
            identity: Identity {
                park,
                node: NodeId(node),
            },
            chance: Xorshift(0x9e37_79b9_7f4a_7c15 ^ node),
        };
        let places = cuts_among(&steps, self::cuts() / 12, &mut simulator.chance);
        // Clients spoke with the first node.
        let indices = match node {
            1 => simulator.indices(traced.disk(node), &steps),
            _ => BTreeMap::new(),
        };
        let mut last_start = 0;
        let mut checked = 0;
        for (place, step) in steps.iter().enumerate() {
            disk.take(step);
            if !places.contains(&place) {
                continue;
            }
            let synced = match simulator.recover_after_cut(&disk, UnsyncedData::Nothing) {
                Ok(synced) => synced,
                // Before its first record, the node has acknowledged nothing.
                Err(StorageError::Forgotten { .. }) if checked == 0 => continue,
                Err(error) => panic!("node {node}, step {place}: {error}"),
            };
            checked += 1;
            let written = simulator
                .recover_after_cut(&disk, UnsyncedData::All)
                .unwrap();
            for _ in 0..3 {
                let found = simulator
                    .recover_after_cut(&disk, UnsyncedData::Some)
                    .unwrap();
                assert!(
                    found == synced || found == written,
                    "node {node}, step {place}: neither what was synced nor what was written"
                );
            }
            simulator.check_writable(&disk);
            simulator.changed(&disk, &synced);
            last_start = synced.start.index;
            if node == 1 {
                let there = events(&synced);
                let is_compacted =
                    |event: &Hash| indices.get(event).is_some_and(|index| *index <= last_start);
                let said = answered.iter().filter(|(_, at)| *at < step.at);
                let missing = said
                    .filter(|(event, _)| !there.contains(event) && !is_compacted(event))
                    .count();
                assert_eq!(missing, 0, "step {place}: answered events are gone");
            }
        }
        assert!(
            checked > places.len() / 2 && (last_start > 0 || node > 1),
            "node {node}: {checked} of {} cuts, compacted up to {last_start}",
            places.len()
        );
    }
}

/// All nodes lose power at once. Every acknowledged event survives, and the park keeps working.
#[test]
fn park_recovers_all_acknowledged_events_after_a_blackout() {
    let mut traced = TracedPark::new();
    let nodes = [1, 2, 3].map(|node| traced.start(node));
    let client = nodes[0].client();
    let mut registrar = traced.park.author(&client, &traced.park.registrar);
    let answered = AnsweredEvents::default();
    for number in 1..=60 {
        send(&client, &mut registrar, &answered, participant(number));
    }
    let answered = answered.into_inner().unwrap();
    drop(nodes);
    for (round, last) in [(1, 15), (2, 33), (3, 59)] {
        // Right after an acknowledgment, while other nodes may still be writing the event.
        let (_, at) = answered[last];
        for node in 1..=3u64 {
            let mut disk = traced.disk(node);
            for step in traced.steps(node).iter().filter(|step| step.at <= at) {
                disk.take(step);
            }
            let folder = traced.park.path(&format!("node-{node}"));
            fs::remove_dir_all(&folder).unwrap();
            let mut chance = Xorshift(round * 1_000 + node);
            disk.cut(UnsyncedData::Some, &mut chance, &folder, |name| {
                name != "ready.json"
            });
        }
        let nodes = [1, 2, 3].map(|node| traced.park.start(node));
        let client = traced.park.client(&[&nodes[0]]);
        wait_for("all that was answered", || {
            let there = client.registry().ok()?.participants.len();
            (there > last).then_some(())
        });
        // The registrar's next event may have been promised, and is then on its way.
        let mut treasurer = traced.park.author(&client, &traced.park.treasurer);
        let deposit = Action::Deposit {
            participant: ParticipantId(1),
            amount: Money(1_000_000_000),
            reference: "after the cut".to_owned(),
        };
        submit(&client, &mut treasurer, deposit);
    }
}

/// Chooses the steps after which the power is cut.
fn cuts_among(steps: &[Step], count: usize, chance: &mut Xorshift) -> BTreeSet<usize> {
    let count = count.min(steps.len() / 2);
    let mut places = BTreeSet::from([steps.len() - 1]);
    while places.len() < count {
        places.insert(chance.below(steps.len()));
    }
    places
}

/// Writes synced rounds as a node did when catching up: megabytes at once, replacing older data.
fn write_to_sled(folder: &Path) {
    let settings = sled::Config::new().path(folder).flush_every_ms(None);
    let database = settings.open().unwrap();
    let file = fs::File::options().write(true).open(folder.join("db"));
    let file = file.unwrap();
    for round in 0..8u64 {
        for record in 0..64u64 {
            let mut batch = sled::Batch::default();
            batch.insert(b"round", &round.to_be_bytes());
            for part in 0..16u64 {
                let key = |round: u64| [round, record, part].map(u64::to_be_bytes).concat();
                batch.insert(key(round), vec![part as u8; 4096]);
                batch.remove(key(round.wrapping_sub(2)));
            }
            database.apply_batch(batch).unwrap();
        }
        database.flush().unwrap();
        file.sync_data().unwrap();
        fs::write(folder.join("said"), round.to_be_bytes()).unwrap();
    }
}

/// Validates the harness against a known defect of sled 0.34, the first release's store: it treats
/// unsynced data as durable and overwrites the previous copy.
#[test]
fn the_harness_finds_that_sled_loses_what_was_synced() {
    // It runs itself under the recorder.
    if let Some(folder) = std::env::var_os("SLED_AT") {
        return write_to_sled(Path::new(&folder));
    }
    let data = tempfile::tempdir().unwrap();
    let trace = data.path().with_extension("trace");
    let mut command = Command::new(std::env::current_exe().unwrap());
    let this = "power_cut::the_harness_finds_that_sled_loses_what_was_synced";
    command.args(["--exact", this]);
    command.env("SLED_AT", data.path());
    record(&mut command, data.path(), &trace);
    let ran = command.output().unwrap();
    assert!(
        ran.status.success(),
        "{}",
        String::from_utf8_lossy(&ran.stdout)
    );
    let steps = recorded(&trace, data.path());
    fs::remove_file(&trace).unwrap();

    let mut disk = Disk::default();
    let mut chance = Xorshift(7);
    let places = cuts_among(&steps, 60, &mut chance);
    let is_lost = steps.iter().enumerate().any(|(place, step)| {
        disk.take(step);
        let said = disk.written("said").filter(|said| said.len() == 8);
        let Some(said) = said.filter(|_| places.contains(&place)) else {
            return false;
        };
        let folder = folder();
        disk.cut(UnsyncedData::Some, &mut chance, folder.path(), |_| true);
        // sled panics on some damaged files.
        let found = std::panic::catch_unwind(|| {
            let database = sled::open(folder.path()).ok()?;
            database.get("round").ok()?
        });
        found
            .ok()
            .flatten()
            .is_none_or(|found| found[..] < said[..])
    });
    assert!(is_lost, "sled lost nothing in {} cuts", places.len());
}

/// A process that another test is spawning holds a copy of the store's lock until it calls exec.
fn open_store(path: &Path, identity: Identity) -> Result<(Storage, Durable), StorageError> {
    wait_for("the store's lock", || {
        match Storage::reopen(path, identity) {
            Err(StorageError::InUse { .. }) => None,
            opened => Some(opened),
        }
    })
}
