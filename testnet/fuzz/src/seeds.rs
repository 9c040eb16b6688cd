//! Valid seed inputs. They are generated from the types, so that they follow format changes.

mod actions;
mod billing;
mod browsers;
mod life;

use crate::park::{AUTHORS, founding, genesis, key, step};
use crate::targets::TARGETS;
use wattle_devices::dlt645::Frame;
use wattle_formats::batch::Batch;
use wattle_formats::change::ChangeBatch;
use wattle_formats::codec;
use wattle_formats::event::{Action, EventBody, OrderId, SignedEvent};
use wattle_formats::evidence::Evidence;
use wattle_formats::log::proof::{LeafHashes, prove_consistency, prove_inclusion, prove_prefix};
use wattle_formats::log::tiles::{TileBuilder, TileKind};
use wattle_formats::log::tree::leaf_hash;
use wattle_formats::log::witness::AddCheckpoint;
use wattle_formats::log::{Checkpoint, Note, TlogProof};
use wattle_formats::nodes::{MemberChange, NodeStanding};
use wattle_formats::receipt::{Promise, Receipt};
use wattle_formats::registration::{NodeId, ParticipantId};
use wattle_formats::view::{Header, PartWriter, Record};
use wattle_replica::message::{PeerMessage, Piece};
use wattle_replica::output::EntryId;
use wattle_replica::snapshot::{Manifest, Roster};
use wattle_testkit::Driver;
use wattle_verify::resume::VERIFIED_DOMAIN;
use wattle_verify::start::StartProof;

/// The leaves of a short log, with the signed events and the header that made them.
struct Log {
    leaves: Vec<Vec<u8>>,
    events: Vec<Vec<u8>>,
    batch: Batch,
    snapshot: Vec<u8>,
}

fn log() -> Log {
    let mut driver = Driver::from_genesis(&genesis(), crate::park::node());
    let sign = |(seed, action)| driver.sign(&key(seed), action);
    let events: Vec<Vec<u8>> = founding().into_iter().map(sign).collect();
    let park = driver.ledger.genesis().park();
    let batch = driver.node.batch(park, driver.now, events.clone());
    driver.apply(&batch.encode());
    Log {
        snapshot: driver.ledger.snapshot().to_bytes(),
        leaves: driver.leaves,
        events,
        batch,
    }
}

fn tiles(log: &Log) -> TileBuilder {
    let mut builder = TileBuilder::new();
    for leaf in &log.leaves {
        builder.push(leaf);
    }
    builder
}

/// The sealed checkpoint of a log, signed and cosigned.
fn checkpoint(log: &Log) -> Note {
    let head = (log.leaves.len() as u64, tiles(log).root());
    crate::park::node().checkpoint(&genesis(), head, 1_782_000_000)
}

fn proof(log: &Log) -> TlogProof {
    let hashes: Vec<_> = log.leaves.iter().map(|leaf| leaf_hash(leaf)).collect();
    let path = prove_inclusion(&mut LeafHashes(&hashes), 3, hashes.len() as u64)
        .expect("all leaves are there");
    TlogProof::new(3, path, checkpoint(log)).expect("the checkpoint is a note")
}

/// The first request of a log, and one with a proof.
fn add_checkpoints(log: &Log) -> Vec<Vec<u8>> {
    let hashes: Vec<_> = log.leaves.iter().map(|leaf| leaf_hash(leaf)).collect();
    let size = hashes.len() as u64;
    let request = |old: u64| {
        let proof = prove_consistency(&mut LeafHashes(&hashes), old, size);
        let proof = proof.expect("all leaves are there");
        let request = AddCheckpoint::new(old, proof, checkpoint(log));
        request
            .expect("the note holds a checkpoint")
            .to_string()
            .into_bytes()
    };
    vec![request(0), request(3), request(size)]
}

fn bundles(log: &Log) -> Vec<Vec<u8>> {
    let files = tiles(log).partials();
    let with_width = |width: u16, bytes: &[u8]| [&[(width - 1) as u8], bytes].concat();
    files
        .iter()
        .map(|file| with_width(file.path.width(), &file.bytes))
        .collect()
}

fn paths(log: &Log) -> Vec<Vec<u8>> {
    let order = OrderId {
        key: key(10).public(),
        sequence: 7,
        item: 3,
    };
    let far = wattle_formats::log::tiles::TilePath::new(TileKind::Entries, 1_234_067, 256)
        .expect("a bundle of a long log");
    let mut texts = vec![order.to_string(), far.to_string()];
    texts.extend(
        tiles(log)
            .partials()
            .iter()
            .map(|file| file.path.to_string()),
    );
    texts.into_iter().map(String::into_bytes).collect()
}

fn promise(log: &Log) -> Promise {
    let event = SignedEvent::parse(&log.events[0]).expect("an event that was signed here");
    let now = crate::park::FIRST.start();
    let times = (now, now.plus_millis(60_000));
    let receipt = Receipt::sign(genesis().park(), (NodeId(1), &key(45)), &event, times);
    Promise {
        event,
        receipts: vec![receipt],
    }
}

/// One piece of each kind: an event whose sequence was used again, and a head that the log of the
/// checkpoint does not continue.
fn evidence(log: &Log) -> [Vec<u8>; 2] {
    let genesis = genesis();
    let event = SignedEvent::parse(&log.events[1]).expect("an event that was signed here");
    let author = AUTHORS
        .iter()
        .find(|seed| key(**seed).public() == event.body().author);
    let body = EventBody {
        issued_at: event.body().issued_at.plus_millis(1),
        ..event.body().clone()
    };
    let author = key(*author.expect("an author of this park"));
    let second = SignedEvent::sign(&genesis.park(), &body, &author);
    let events = Evidence::two_events(&genesis, Vec::new(), event, second);

    let hashes: Vec<_> = log.leaves.iter().map(|leaf| leaf_hash(leaf)).collect();
    let path = prove_prefix(&mut LeafHashes(&hashes), 6, hashes.len() as u64);
    let forged = Checkpoint::new(genesis.origin(), 6, hashes[0]).expect("a name and a size");
    let mut note = forged.to_note();
    note.add(forged.sign(&key(42)))
        .expect("a note takes a signature");
    let path = path.expect("all leaves are there");
    let heads = Evidence::two_heads(&genesis, Vec::new(), note, checkpoint(log), path);
    [events, heads].map(|made| made.expect("these contradict").bytes().to_vec())
}

/// A header, and a part with leaves that are not neighbors.
fn views(log: &Log) -> Vec<Vec<u8>> {
    let mut part = PartWriter::default();
    let leaves = log.leaves.iter().enumerate().step_by(2);
    let leaves = leaves.map(|(index, leaf)| Record {
        index: index as u64,
        leaf,
    });
    assert!(leaves.clone().all(|record| part.push(record).is_none()));
    let header = Header {
        participant: ParticipantId(1),
        leaves: leaves.count() as u64,
        parts: 1,
    };
    let mut seeds = vec![header.to_string().into_bytes()];
    seeds.extend(part.finish());
    seeds
}

/// The start of a cut export, and the file of a verification.
fn starts(log: &Log) -> Vec<Vec<u8>> {
    let leaf = log.leaves.last().expect("the log has leaves");
    let proof = StartProof {
        seal: leaf.clone(),
        path: vec![leaf_hash(leaf); 3],
    };
    let note = checkpoint(log).to_string().into_bytes();
    let length = (note.len() as u64).to_le_bytes();
    let unchecked = 0u64.to_le_bytes();
    let parts = [VERIFIED_DOMAIN, &unchecked, &length, &note, &log.snapshot];
    vec![codec::encode(&proof), parts.concat()]
}

fn manifest(log: &Log) -> Manifest {
    let tree = tiles(log);
    Manifest {
        to: NodeId(2),
        from: NodeId(1),
        term: 3,
        entry: EntryId { index: 9, term: 2 },
        roster: Roster {
            voters: vec![NodeId(1), NodeId(2)],
            learners: vec![NodeId(3)],
        },
        size: tree.size(),
        root: tree.root(),
    }
}

fn piece(log: &Log) -> Piece {
    let hashes: Vec<_> = log.leaves.iter().map(|leaf| leaf_hash(leaf)).collect();
    let size = hashes.len() as u64;
    Piece {
        first: 1,
        leaves: log.leaves[1..4].to_vec(),
        size,
        proof: prove_consistency(&mut LeafHashes(&hashes), 4, size)
            .expect("all hashes are in memory"),
    }
}

/// Forwarding and catch-up messages, and prefixes of Raft and cosignature messages for the fuzzer
/// to complete.
fn peer_messages(log: &Log) -> Vec<Vec<u8>> {
    let events = log.events[..3].to_vec();
    let receipts = promise(log).receipts;
    let receipts = receipts.iter().map(|receipt| receipt.bytes().to_vec());
    let receipts = receipts.collect();
    let mut messages = vec![
        PeerMessage::Forward { events }.encode(),
        PeerMessage::Receipts { receipts }.encode(),
        PeerMessage::Manifest(manifest(log)).encode(),
        PeerMessage::LeavesWanted { first: 1, size: 9 }.encode(),
        PeerMessage::Leaves(piece(log)).encode(),
    ];
    for kind in 0..4u32 {
        messages.push([&kind.to_le_bytes()[..], &[0; 217]].concat());
    }
    messages
}

fn change() -> ChangeBatch {
    let change = MemberChange {
        node: NodeId(2),
        standing: NodeStanding::Learner,
    };
    let time = crate::park::FIRST.start();
    ChangeBatch::sign(genesis().park(), (NodeId(1), &key(44)), 1, time, change)
}

/// All actions, each by its author, with an hour between them; and each alone.
fn steps() -> Vec<Vec<u8>> {
    let actions = actions::actions();
    let alone = actions.iter().map(|(seed, action)| step(*seed, action));
    let mut seeds: Vec<Vec<u8>> = alone.collect();
    for chunk in seeds.clone().chunks(12) {
        let hour = [127 + 60];
        seeds.push(chunk.join(&hour[..]));
    }
    for life in [billing::lifecycle_steps()]
        .into_iter()
        .chain(browsers::action_scripts())
    {
        let steps = life.into_iter().flat_map(|(minutes, seed, action)| {
            [vec![127 + 60; minutes as usize / 60], step(seed, &action)].concat()
        });
        seeds.push(steps.collect());
    }
    assert!(AUTHORS.len() < 128, "an author's place is no time");
    seeds
}

/// State rows from before the gates close and after settlement, each followed by some actions.
fn states() -> Vec<Vec<u8>> {
    let lived = crate::park::run_actions(&life::lifecycle_steps());
    let stories = steps().into_iter().filter(|seed| seed.len() > 600);
    let places = [0, 2];
    let rows = places.into_iter().zip(stories);
    rows.map(|(place, steps)| crate::state::encode(&crate::rows::rows_of(&lived[place]), &steps))
        .collect()
}

/// State rows from parks that have run all seed actions, sampled from before initial settlement
/// until after the month's final settlement.
pub fn sampled_states() -> Vec<Vec<crate::rows::Row>> {
    let mut actions = actions::actions();
    // Some actions conflict in any order, so they are also run in smaller groups.
    let at_once = |part: &[(u8, Action)]| -> Vec<(u64, u8, Action)> {
        let steps = part.iter().map(|(seed, action)| (0, *seed, action.clone()));
        steps.collect()
    };
    let mut lives: Vec<_> = actions.chunks(18).map(at_once).collect();
    lives.push(at_once(&actions));
    actions.reverse();
    lives.push(at_once(&actions));
    lives.push(life::lifecycle_steps());
    lives.push(billing::lifecycle_steps());
    lives.extend(browsers::action_scripts());
    let ledgers = lives.iter().flat_map(|life| crate::park::run_actions(life));
    ledgers
        .map(|ledger| crate::rows::rows_of(&ledger))
        .collect()
}

/// A request for a register, and a response preceded by an echo of the request.
fn meter_frames() -> Vec<Vec<u8>> {
    let frame = |control, data: &[u8]| Frame {
        meter: [0x56, 0x34, 0x12, 0, 0, 0],
        control,
        data: data.to_vec(),
    };
    let question = frame(0x11, &[0, 0, 1, 0]).bytes();
    let answer = frame(0x91, &[0, 0, 1, 0, 0x78, 0x56, 0x34, 0x12]).bytes();
    vec![question.clone(), [question, answer].concat()]
}

fn archive() -> std::io::Result<Vec<u8>> {
    let mut writer = wattle_archive::Writer::new(Vec::new());
    writer.file("park/tile/0/000", &[7; 8_192])?;
    writer.file("park/checkpoint", b"note")?;
    writer.finish()
}

/// A device profile that uses most features, followed by matching register values.
fn device_profiles() -> Vec<Vec<u8>> {
    let text = r#"
title = "a meter"
source = "its manual"
tried = "on nothing"
[power]
at = 2
type = "i16"
scale = 3
[register.import]
at = 4
type = "u32"
order = "CDAB"
unit = "kWh"
gain = 100
nothing = [-1]
only_if = { at = 6, is = 1 }
[register.export]
at = 8
type = "f32"
"#;
    let words = [0, 0, 42, 1, 0x5678, 0x1234, 1, 0, 0x4480, 0];
    let answer = words.into_iter().flat_map(u16::to_be_bytes);
    vec![text.bytes().chain(answer).collect()]
}

/// Readings as three kinds of files have them.
fn meter_files() -> Vec<Vec<u8>> {
    let mut table = "Teilnehmer;Zeit;Verbrauch (kWh);PV (kWh)\n".to_owned();
    let mut feed = "<feed><ReadingType><uom>72</uom></ReadingType><IntervalBlock>".to_owned();
    for quarter in 0..8_u32 {
        let hour = quarter / 4;
        let minute = quarter % 4 * 15;
        let row =
            format!("\"Müller\";03.06.2024 {hour:02}:{minute:02};1.{quarter}25,5;0,{quarter}\n");
        table.push_str(&row);
        let start = 1_717_372_800 + 900 * quarter;
        let period =
            format!("<timePeriod><duration>900</duration><start>{start}</start></timePeriod>");
        feed.push_str(&format!(
            "<IntervalReading>{period}<value>{quarter}</value></IntervalReading>\n"
        ));
    }
    feed.push_str("</IntervalBlock></feed>");
    let days = "电表编号,日期,0:15,0:30,24:00\n0071,2024-06-03,1,2,3\n0071,2024-06-04,4,5,6\n";
    [table, feed, days.to_owned()]
        .map(String::into_bytes)
        .to_vec()
}

/// The seeds of a target.
///
/// # Panics
/// If there is no such target.
pub fn seeds(target: &str) -> Vec<Vec<u8>> {
    let log = log();
    match target {
        "entry" => log.leaves,
        "event" => log.events,
        "header" => vec![log.batch.header.bytes().to_vec()],
        "batch" => vec![log.batch.encode()],
        "change" => vec![change().encode()],
        "genesis" => vec![genesis().signed().to_vec()],
        "note" => vec![checkpoint(&log).to_string().into_bytes()],
        "policy" => vec![genesis().policy().to_string().into_bytes()],
        "tlog_proof" => vec![proof(&log).to_string().into_bytes()],
        "add_checkpoint" => add_checkpoints(&log),
        "bundle" => bundles(&log),
        "path" => paths(&log),
        "evidence" => evidence(&log).to_vec(),
        "promise" => vec![promise(&log).encode()],
        "snapshot" => vec![log.snapshot],
        "start" => starts(&log),
        "peer_message" => peer_messages(&log),
        "view" => views(&log),
        "archive" => vec![archive().expect("writing to memory succeeds")],
        "meter_file" => meter_files(),
        "meter_frame" => meter_frames(),
        "device_profile" => device_profiles(),
        "actions" => steps(),
        "state" => states(),
        _ => {
            let names: Vec<&str> = TARGETS.iter().map(|target| target.name).collect();
            panic!("there is no target {target:?}; choose one of {names:?}")
        }
    }
}
