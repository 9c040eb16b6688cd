//! One target for each parser of untrusted bytes.

use crate::{park, state};
use std::io;
use wattle_devices::Profile;
use wattle_devices::dlt645::Frame;
use wattle_files::{ReadOptions, read};
use wattle_formats::batch::{Batch, SignedHeader};
use wattle_formats::change::ChangeBatch;
use wattle_formats::codec;
use wattle_formats::entry::Entry;
use wattle_formats::event::{OrderId, SignedEvent};
use wattle_formats::evidence::Evidence;
use wattle_formats::export::Source as _;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::log::tiles::{TilePath, encode_bundle, parse_bundle, parse_hash_tile};
use wattle_formats::log::witness::{AddCheckpoint, Head, judge};
use wattle_formats::log::{Checkpoint, Note, Policy, TlogProof};
use wattle_formats::receipt::Promise;
use wattle_formats::view::{Header, PartWriter, parse_part};
use wattle_replica::message::PeerMessage;
use wattle_state::ledger::SignatureCheck;
use wattle_state::snapshot::Restoring;
use wattle_verify::resume::Reading;
use wattle_verify::start::StartProof;

/// A parser and its property checks.
#[derive(Debug, Clone, Copy)]
pub struct Target {
    /// Its name, which is also that of its corpus.
    pub name: &'static str,
    /// Panics where a property does not hold.
    pub run: fn(&[u8]),
}

/// All targets.
pub const TARGETS: &[Target] = &[
    Target {
        name: "entry",
        run: entry,
    },
    Target {
        name: "event",
        run: event,
    },
    Target {
        name: "header",
        run: header,
    },
    Target {
        name: "batch",
        run: batch,
    },
    Target {
        name: "change",
        run: change,
    },
    Target {
        name: "genesis",
        run: genesis,
    },
    Target {
        name: "note",
        run: note,
    },
    Target {
        name: "policy",
        run: policy,
    },
    Target {
        name: "tlog_proof",
        run: tlog_proof,
    },
    Target {
        name: "add_checkpoint",
        run: add_checkpoint,
    },
    Target {
        name: "bundle",
        run: bundle,
    },
    Target {
        name: "path",
        run: path,
    },
    Target {
        name: "promise",
        run: promise,
    },
    Target {
        name: "evidence",
        run: evidence,
    },
    Target {
        name: "peer_message",
        run: peer_message,
    },
    Target {
        name: "snapshot",
        run: snapshot,
    },
    Target {
        name: "view",
        run: view,
    },
    Target {
        name: "start",
        run: start,
    },
    Target {
        name: "meter_file",
        run: meter_file,
    },
    Target {
        name: "meter_frame",
        run: meter_frame,
    },
    Target {
        name: "archive",
        run: archive,
    },
    Target {
        name: "device_profile",
        run: device_profile,
    },
    Target {
        name: "actions",
        run: park::act,
    },
    Target {
        name: "state",
        run: state::run,
    },
];

/// A meter frame that is found among other bytes survives a round trip.
fn meter_frame(bytes: &[u8]) {
    let Ok((frame, end)) = Frame::find(bytes) else {
        return;
    };
    assert!(end <= bytes.len(), "a frame ends within the bytes");
    let again = Frame::find(&frame.bytes()).map(|(frame, _)| frame);
    assert_eq!(
        again.as_ref(),
        Ok(&frame),
        "a frame is read as it is written"
    );
}

/// No file of a ZIP export exceeds the reader's limit.
fn archive(bytes: &[u8]) {
    let Ok(archive) = wattle_archive::Archive::new(io::Cursor::new(bytes)) else {
        return;
    };
    for path in archive.list().expect("the index is in memory") {
        let content = archive.read(&path, 4_096).ok().flatten();
        assert!(content.is_none_or(|content| content.len() <= 4_096));
    }
}

/// A valid profile decodes any registers or returns an error. The bytes from the first zero on are
/// the device's response.
fn device_profile(bytes: &[u8]) {
    let end = bytes.iter().position(|byte| *byte == 0);
    let (text, answer) = bytes.split_at(end.unwrap_or(bytes.len()));
    let Ok(text) = std::str::from_utf8(text) else {
        return;
    };
    let Ok(profile) = Profile::parse(text) else {
        return;
    };
    let (pairs, _) = answer.as_chunks();
    let words: Vec<u16> = pairs.iter().copied().map(u16::from_be_bytes).collect();
    if let Ok(snapshot) = profile.snapshot(&[(0, &words)]) {
        let mut registers = snapshot.registers.iter();
        assert!(
            registers.all(|one| one.energy.0 >= 0),
            "no total is below zero"
        );
    }
}

/// A file of readings is refused with a reason, or gives energies that can be settled.
fn meter_file(bytes: &[u8]) {
    let mut options = ReadOptions::default();
    options.zone = "Europe/Vienna".parse().ok();
    if let Ok(statement) = wattle_files::bank_statement(bytes, &options) {
        let mut amounts = statement.transactions.iter().map(|one| one.amount.0);
        assert!(amounts.all(|nano| nano % 10_000_000 == 0), "whole fen");
    }
    drop(wattle_files::daily(bytes, &options, 480));
    drop(wattle_files::weather(bytes, 480));
    match read(bytes, &options) {
        Ok(file) => {
            for series in &file.series {
                let readings: Vec<_> = series.values.readings().iter().collect();
                assert!(
                    readings.is_sorted_by(|a, b| a.0 < b.0),
                    "each interval once"
                );
                assert!(
                    readings.iter().all(|(_, energy)| energy.0 >= 0),
                    "nothing below zero"
                );
            }
            let _ = file.gaps(file.period());
        }
        Err(error) => assert!(error.to_string().len() < 2_000, "a message is no file"),
    }
}

/// A leaf has exactly one encoding.
fn entry(bytes: &[u8]) {
    let _ = wattle_formats::export::unsealed::decode(bytes, u64::MAX);
    if let Ok(entry) = Entry::decode(bytes) {
        assert_eq!(entry.encode(), bytes, "one encoding for each entry");
    }
}

/// An event keeps its bytes, and checking its signature does not panic.
fn event(bytes: &[u8]) {
    let _ = wattle_formats::admission::Admission::parse(bytes, &Hash::ZERO);
    if let Ok(event) = SignedEvent::parse(bytes) {
        assert_eq!(event.bytes(), bytes, "signed bytes stay as they came");
        let again = wattle_formats::codec::encode(event.body());
        assert_eq!(again, bytes[..bytes.len() - 64], "one encoding");
        let _ = event.verify(&Hash::ZERO);
    }
}

fn header(bytes: &[u8]) {
    if let Ok(header) = SignedHeader::parse(bytes) {
        assert_eq!(header.bytes(), bytes, "signed bytes stay as they came");
        assert!(header.message().ends_with(&bytes[..bytes.len() - 64]));
    }
}

fn batch(bytes: &[u8]) {
    if let Ok(batch) = Batch::decode(bytes) {
        assert_eq!(batch.encode(), bytes, "one encoding for each batch");
    }
}

/// A membership step has one encoding, and never also decodes as a batch.
fn change(bytes: &[u8]) {
    if let Ok(step) = ChangeBatch::decode(bytes) {
        assert_eq!(step.encode(), bytes, "one encoding for each step");
        assert!(Batch::decode(bytes).is_err(), "a step is no batch");
    }
}

/// The policy of any accepted genesis survives a round trip.
fn genesis(bytes: &[u8]) {
    if let Ok(genesis) = Genesis::parse(bytes) {
        let text = genesis.policy().to_string();
        let policy = Policy::parse(&text).expect("a park's own policy is one");
        assert_eq!(policy.to_string(), text);
    }
}

/// A note, and the checkpoint in it, are printed as they were read.
fn note(bytes: &[u8]) {
    let Ok(note) = Note::parse(bytes) else {
        return;
    };
    assert_eq!(note.to_string().as_bytes(), bytes, "one text for each note");
    if let Ok(checkpoint) = Checkpoint::parse(note.text()) {
        let again = Checkpoint::parse(&checkpoint.text()).expect("a checkpoint's text is one");
        assert_eq!(again, checkpoint);
    }
}

fn policy(bytes: &[u8]) {
    let Ok(text) = std::str::from_utf8(bytes) else {
        return;
    };
    if let Ok(policy) = Policy::parse(text) {
        let again = Policy::parse(&policy.to_string()).expect("a policy's text is one");
        assert_eq!(again.to_string(), policy.to_string());
        let _ = policy.is_quorum(|_| true);
    }
}

fn tlog_proof(bytes: &[u8]) {
    if let Ok(proof) = TlogProof::parse(bytes) {
        let again = TlogProof::parse(proof.to_string().as_bytes());
        let again = again.expect("a proof's text is one");
        assert_eq!(again.to_string(), proof.to_string());
    }
}

/// A witness request has one encoding, and evaluating it does not panic.
fn add_checkpoint(bytes: &[u8]) {
    if let Ok(request) = AddCheckpoint::parse(bytes) {
        assert_eq!(request.to_string().as_bytes(), bytes, "one text");
        let policy = park::genesis().policy();
        for known in [None, Some(Head::of(request.checkpoint()))] {
            let _ = judge(&request, &policy, known.as_ref());
        }
    }
}

/// The first byte is the width; the rest a bundle and a tile.
fn bundle(bytes: &[u8]) {
    let Some((width, rest)) = bytes.split_first() else {
        return;
    };
    let width = u16::from(*width) + 1;
    if let Ok(leaves) = parse_bundle(rest, width) {
        assert_eq!(leaves.len(), usize::from(width));
        assert_eq!(encode_bundle(leaves), rest, "one encoding for each bundle");
    }
    if let Ok(hashes) = parse_hash_tile(rest, width) {
        assert_eq!(hashes.len() * 32, rest.len());
    }
}

fn path(bytes: &[u8]) {
    let Ok(text) = std::str::from_utf8(bytes) else {
        return;
    };
    if let Ok(path) = text.parse::<TilePath>() {
        assert_eq!(path.to_string(), text, "one path for each tile");
        let outside = text.split('/').any(|part| part == ".." || part.is_empty());
        assert!(!outside, "a path stays in its folder");
    }
    if let Ok(order) = text.parse::<OrderId>() {
        assert_eq!(order.to_string(), text, "one text for each order");
    }
}

/// A promise has one encoding, and checking its receipts does not panic.
fn promise(bytes: &[u8]) {
    if let Ok(promise) = Promise::parse(bytes) {
        assert_eq!(promise.encode(), bytes, "one encoding for each promise");
        let genesis = park::genesis();
        let _ = promise.verify(genesis.park(), &genesis.body().nodes);
    }
}

/// The file of an earlier verification, and what a cut export begins with.
fn start(bytes: &[u8]) {
    let mut reading = Reading::default();
    if reading.push(bytes).is_ok() {
        let _ = reading.finish();
    }
    if let Ok(proof) = codec::decode::<StartProof>(bytes) {
        assert_eq!(codec::encode(&proof), bytes, "one encoding for each start");
        let _ = Entry::decode(&proof.seal);
    }
}

/// An accepted snapshot survives a round trip. Its trailing checksum is recomputed, because a
/// fuzzer cannot find it.
fn snapshot(bytes: &[u8]) {
    let end = bytes.len().saturating_sub(32);
    let whole = [&bytes[..end], &sha256(&[&bytes[..end]]).0].concat();
    let mut restoring = Restoring::new(SignatureCheck::Verify);
    let (first, second) = whole.split_at(whole.len() / 2);
    if restoring.push(first).and(restoring.push(second)).is_err() {
        return;
    }
    if let Ok(mut ledger) = restoring.finish() {
        let again = ledger.snapshot().to_bytes();
        assert_eq!(again, whole, "one snapshot for each ledger");
    }
}

/// Evidence keeps its bytes, and evaluating it does not panic. Valid evidence must concern this
/// park, because the fuzzer has no other park's keys.
fn evidence(bytes: &[u8]) {
    let Ok(evidence) = Evidence::parse(bytes) else {
        return;
    };
    assert_eq!(evidence.bytes(), bytes, "evidence stays as it came");
    let genesis = park::genesis();
    if let Ok(verdict) = evidence.judge(Some(&genesis.policy())) {
        assert_eq!(verdict.park, genesis.park());
        assert!(evidence.judge(None).is_ok(), "a policy only asks for more");
    }
}

/// A view's header and parts have one encoding each.
fn view(bytes: &[u8]) {
    if let Ok(header) = Header::parse(bytes) {
        assert_eq!(
            header.to_string().as_bytes(),
            bytes,
            "one text for each header"
        );
    }
    if let Ok(records) = parse_part(bytes) {
        let mut writer = PartWriter::default();
        assert!(records.iter().all(|record| writer.push(*record).is_none()));
        assert_eq!(
            writer.finish().as_deref(),
            Some(bytes),
            "one encoding for each part"
        );
    }
}

fn peer_message(bytes: &[u8]) {
    if let Ok(message) = PeerMessage::decode(bytes) {
        assert_eq!(message.encode(), bytes, "one encoding for each message");
    }
}
