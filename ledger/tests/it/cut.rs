//! Cut exports and resumed verifications.

use crate::it::park::{FIRST, Park, files_of};
use crate::it::runs;
use std::collections::BTreeMap;
use std::io;
use wattle_formats::codec;
use wattle_formats::entry::Entry;
use wattle_formats::export::{Entries, EntriesError, Source};
use wattle_formats::genesis::Genesis;
use wattle_formats::log::policy::Policy;
use wattle_formats::log::{Checkpoint, Note};
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_verify::claim::{Claim, Report, Status};
use wattle_verify::cut::{CutAt, CutError, SealAt, cut, find_seal};
use wattle_verify::resume::{self, Reading, ResumeFileError, Resumed};
use wattle_verify::start::StartProof;
use wattle_verify::{Options, Verified, verify, verify_with};

/// An export in memory.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Files(pub(crate) BTreeMap<String, Vec<u8>>);

impl Source for Files {
    fn read(&self, path: &str, bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
        match self.0.get(path) {
            Some(bytes) if bytes.len() > bytes_max => Err(io::ErrorKind::InvalidData.into()),
            found => Ok(found.cloned()),
        }
    }

    fn list(&self) -> io::Result<Vec<String>> {
        Ok(self.0.keys().cloned().collect())
    }
}

fn policy_of(genesis: &Genesis) -> Policy {
    Policy::parse(&genesis.policy().to_string()).unwrap()
}

fn full_export(leaves: &[Vec<u8>], genesis: &Genesis) -> Files {
    Files(files_of(leaves, genesis))
}

pub(crate) fn part(whole: &Files, policy: &Policy, size: u64) -> (SealAt, Files) {
    let seal = find_seal(whole, CutAt::Size(size)).unwrap();
    let mut files = Files::default();
    let sink = &mut |path: &str, bytes: &[u8]| {
        files.0.insert(path.to_owned(), bytes.to_vec());
        Ok(())
    };
    let report = cut(whole, policy, &seal, sink, &mut |_| {}).unwrap();
    assert!(report.is_ok());
    (seal, files)
}

/// Verifies, resuming from `verified` if it is given, and also returns the ledger at `size`.
fn verify_resumed(
    files: &Files,
    policy: &Policy,
    verified: Option<Ledger>,
    size: u64,
) -> (Verified, Option<Ledger>) {
    let mut found = None;
    let mut take = |ledger: &mut Ledger| found = Some(ledger.clone());
    let options = Options {
        resumed: verified.map(|ledger| Resumed {
            ledger: Box::new(ledger),
            unchecked: 0,
        }),
        at: Some((size, &mut take)),
        ..Options::default()
    };
    let verified = verify_with(files, policy, options, &mut |_| {});
    (verified, found)
}

fn seals(leaves: &[Vec<u8>]) -> Vec<u64> {
    let is_seal = |leaf: &Vec<u8>| matches!(Entry::decode(leaf), Ok(Entry::Seal { .. }));
    let sizes = (1..).zip(leaves).filter(|(_, leaf)| is_seal(leaf));
    sizes.map(|(size, _)| size).collect()
}

/// Verifies a valid log again in three parts, each resuming from the state at which the previous
/// one ended. This also tests how the independent checks initialize from a state.
pub(crate) fn check_verifies_in_parts(leaves: &[Vec<u8>], genesis: &Genesis) {
    let policy = policy_of(genesis);
    let seals = seals(leaves);
    // A verification gives its ledger only if the log ends with a seal.
    let leaves = &leaves[..seals.last().map_or(leaves.len(), |it| *it as usize)];
    let files = full_export(leaves, genesis);
    let Some((first, second)) = seals
        .get(seals.len() / 3)
        .zip(seals.get(seals.len() * 2 / 3))
    else {
        return;
    };
    let (all, mut ledger) = verify_resumed(&files, &policy, None, *first);
    assert!(all.report.is_ok(), "{:#?}", all.report.claims);
    let mut at_the_end = all.ledger.unwrap();
    for (from, next) in [(*first, *second), (*second, leaves.len() as u64)] {
        let (verified, at_next) = verify_resumed(&files, &policy, ledger, next);
        let report = verified.report;
        assert!(report.is_ok(), "after {from}: {:#?}", report.claims);
        assert_eq!((report.from, history_status(&report)), (from, Status::Ok));
        ledger = at_next;
    }
    let again = ledger.unwrap().snapshot().to_bytes();
    assert_eq!(again, at_the_end.snapshot().to_bytes());
}

/// Some intervals, more than one bundle, ending with a seal.
fn active_park() -> Park {
    let mut park = Park::with_default_tenants();
    let mut registers = [0i64; 4];
    for step in 0..16 {
        runs::trade(&mut park, FIRST.plus(step), 4_000);
    }
    for step in 0..16 {
        let interval = FIRST.plus(step);
        for (register, step) in registers.iter_mut().zip([1_000, 6_000, 6_000, 10]) {
            *register += step;
        }
        park.read_all(interval, registers);
    }
    park.advance_to(FIRST.plus(15).settlement_due());
    assert!(park.leaves.len() > 300, "{} leaves", park.leaves.len());
    park
}

fn history_status(report: &Report) -> Status {
    let mut claims = report.claims.iter();
    let history = claims.find(|finding| finding.claim == Claim::History.name());
    history.unwrap().status
}

#[test]
fn partial_export_verifies_from_any_seal() {
    let park = active_park();
    let genesis = park.ledger.genesis();
    let policy = policy_of(genesis);
    let all = full_export(&park.leaves, genesis);
    let size = park.leaves.len() as u64;
    let sizes = seals(&park.leaves);
    assert!(sizes.len() > 8 && sizes[sizes.len() - 2] > 256);
    for at in sizes {
        let (seal, files) = part(&all, &policy, at);
        assert_eq!(seal.size, at);
        let report = verify(&files, &policy, &mut |_| {});
        assert!(report.is_ok(), "after {at}: {:#?}", report.claims);
        assert_eq!((report.from, report.size), (at, size));
        assert_eq!(history_status(&report), Status::NotChecked);
        assert_eq!(report.not_covered, Vec::<String>::new());
        let earlier = full_export(&park.leaves[..at as usize], genesis);
        let report = with_earlier(&files, &policy, &earlier);
        assert!(report.is_ok(), "{:#?}", report.claims);
        assert_eq!(history_status(&report), Status::Ok);
        let report = with_earlier(&all, &policy, &earlier);
        assert_eq!(history_status(&report), Status::Ok, "whole, and continued");
    }
}

fn checkpoint_of(files: &Files) -> Checkpoint {
    let note = Note::parse(&files.0["checkpoint"]).unwrap();
    Checkpoint::parse(note.text()).unwrap()
}

fn with_earlier(files: &Files, policy: &Policy, earlier: &Files) -> Report {
    let checkpoint = checkpoint_of(earlier);
    let options = Options {
        earlier: Some(&checkpoint),
        ..Options::default()
    };
    verify_with(files, policy, options, &mut |_| {}).report
}

/// An export cut after its first bundle, with the data needed to forge variants of it.
struct Forgery {
    park: Park,
    policy: Policy,
    files: Files,
    seal: u64,
}

impl Forgery {
    fn prepare() -> Forgery {
        let park = active_park();
        let genesis = park.ledger.genesis();
        let policy = policy_of(genesis);
        let all = full_export(&park.leaves, genesis);
        let sizes = seals(&park.leaves);
        let beyond_a_bundle = sizes.iter().find(|size| **size > 256);
        let (seal, files) = part(&all, &policy, *beyond_a_bundle.unwrap());
        let seal = seal.size;
        Forgery {
            park,
            policy,
            files,
            seal,
        }
    }

    fn verify_tampered(&self, change: impl FnOnce(&mut BTreeMap<String, Vec<u8>>)) -> Report {
        let mut files = self.files.clone();
        change(&mut files.0);
        assert_ne!(files, self.files, "something was changed");
        let report = verify(&files, &self.policy, &mut |_| {});
        assert!(!report.is_ok());
        report
    }

    /// The ledger at the seal, as the export has it.
    fn ledger(&self) -> Ledger {
        let state = &self.files.0["state/00000"];
        Ledger::restore(state, SignatureCheck::AlreadyVerified).unwrap()
    }

    fn start(&self) -> StartProof {
        codec::decode(&self.files.0["start"]).unwrap()
    }
}

fn failed(report: &Report) -> Vec<&'static str> {
    let failed = report.claims.iter();
    let failed = failed.filter(|one| one.status == Status::Failed);
    failed.map(|one| one.claim).collect()
}

/// A snapshot with one row changed, and with a matching state root and digest.
fn with_another_row(ledger: &mut Ledger) -> Vec<u8> {
    let bytes = ledger.snapshot().to_bytes();
    let old_root = ledger.snapshot().head().state_root;
    let finished = |mut forged: Vec<u8>| {
        forged.extend(wattle_formats::hash::sha256(&[&forged]).0);
        forged
    };
    let rows = &bytes[..bytes.len() - 32];
    let at = rows
        .windows(32)
        .position(|part| part == old_root.0)
        .unwrap();
    let with_flipped = |place: usize| {
        let mut forged = rows.to_vec();
        forged[place] ^= 1;
        // Take the forged rows' root from a reader, and write it into the header.
        let mut restoring = wattle_state::snapshot::Restoring::new(SignatureCheck::Verify);
        restoring.push(&finished(forged.clone())).ok()?;
        forged[at..at + 32].copy_from_slice(&restoring.root()?.0);
        let forged = finished(forged);
        Ledger::restore(&forged, SignatureCheck::Verify)
            .is_ok()
            .then_some(forged)
    };
    // The last byte whose change leaves a sound state.
    (at + 32..rows.len()).rev().find_map(with_flipped).unwrap()
}

#[test]
fn partial_export_with_a_tampered_opening_state_fails_the_expected_check() {
    let forgery = Forgery::prepare();
    let state = "state/00000".to_owned();
    // A snapshot with a flipped bit, a truncated one and a missing one.
    for at in [3, 60, 700, 2_000] {
        let report = forgery.verify_tampered(|files| files.get_mut(&state).unwrap()[at] ^= 1);
        assert_eq!(failed(&report), ["form"], "byte {at}");
    }
    let report = forgery.verify_tampered(|files| files.get_mut(&state).unwrap().truncate(1_000));
    assert_eq!(failed(&report), ["form"]);
    let report = forgery.verify_tampered(|files| drop(files.remove(&state)));
    assert_eq!(failed(&report), ["form"]);
    // A self-consistent snapshot with one row changed.
    let other_row = with_another_row(&mut forgery.ledger());
    let report = forgery.verify_tampered(|files| drop(files.insert(state.clone(), other_row)));
    assert_eq!(failed(&report), ["replay"]);
    // Another park's snapshot, and this park's at another seal.
    let mut stranger = Park::founded_at(FIRST.next(), &[]);
    let strange = stranger.ledger.snapshot().to_bytes();
    let report = forgery.verify_tampered(|files| drop(files.insert(state.clone(), strange)));
    assert_eq!(failed(&report), ["form"]);
    let mut later = forgery.park.ledger.clone();
    let later = later.snapshot().to_bytes();
    let report = forgery.verify_tampered(|files| drop(files.insert(state.clone(), later)));
    assert_eq!(
        failed(&report),
        ["bytes to root"],
        "the seal is not its last leaf"
    );
    let report = forgery.verify_tampered(|files| drop(files.remove("start")));
    assert!(failed(&report).contains(&"form"), "it is no whole export");
}

#[test]
fn partial_export_with_a_tampered_seal_proof_fails_verification() {
    let forgery = Forgery::prepare();
    let start = |change: fn(&mut StartProof)| {
        let mut start = forgery.start();
        change(&mut start);
        let bytes = codec::encode(&start);
        let report = forgery.verify_tampered(|files| drop(files.insert("start".to_owned(), bytes)));
        failed(&report)
    };
    assert_eq!(start(|proof| proof.path[0].0[0] ^= 1), ["bytes to root"]);
    assert_eq!(start(|proof| proof.path.truncate(1)), ["bytes to root"]);
    assert_eq!(start(|proof| proof.seal[10] ^= 1), ["bytes to root"]);
    let report = forgery.verify_tampered(|files| files.get_mut("start").unwrap().truncate(9));
    assert_eq!(failed(&report), ["form"]);
}

#[test]
fn partial_export_with_the_opening_state_of_a_fork_fails_verification() {
    // A fork of the same park, whose snapshot, seal and proof are self-consistent.
    let forgery = Forgery::prepare();
    let mut other = Park::with_default_tenants();
    let mut now = other.now;
    while other.seals.is_empty() || other.ledger.size() < forgery.seal {
        now = now.plus_millis(60_000);
        other.advance_to(now);
        runs::trade(&mut other, FIRST.plus(90), 10);
    }
    let genesis = other.ledger.genesis();
    let all = full_export(
        &other.leaves[..other.seals.last().unwrap().size as usize],
        genesis,
    );
    let (_, forked) = part(&all, &forgery.policy, other.seals.last().unwrap().size);
    let report = forgery.verify_tampered(|files| {
        for name in ["start", "state/00000"] {
            files.insert(name.to_owned(), forked.0[name].clone());
        }
    });
    assert_eq!(failed(&report), ["bytes to root"]);
    // Without the quorum, the snapshot is not even loaded.
    let report = forgery.verify_tampered(|files| {
        let note = String::from_utf8(files["checkpoint"].clone()).unwrap();
        let lines: Vec<&str> = note
            .lines()
            .filter(|line| !line.contains("/node/"))
            .collect();
        let note = lines.join("\n") + "\n";
        files.insert("checkpoint".to_owned(), note.into_bytes());
    });
    assert_eq!(failed(&report), ["quorum"]);
    assert_eq!(history_status(&report), Status::NotChecked);
}

#[test]
fn tampered_entries_in_a_partial_export_are_detected() {
    let forgery = Forgery::prepare();
    let genesis = forgery.park.ledger.genesis();
    let mut leaves = forgery.park.leaves.clone();
    let at = leaves.len() - 3;
    let (first, last) = leaves[at].split_at_mut(30);
    last[0] ^= 1;
    assert!(!first.is_empty());
    // Recompute all hashes and signatures for the changed leaf.
    let forged = full_export(&leaves, genesis);
    let report = forgery.verify_tampered(|files| {
        for (path, bytes) in forged.0 {
            if files.contains_key(&path) {
                files.insert(path, bytes);
            }
        }
    });
    assert!(!failed(&report).is_empty());
    let tile = |path: &String| path.starts_with("tile/");
    let paths: Vec<String> = forgery
        .files
        .0
        .keys()
        .filter(|path| tile(path))
        .cloned()
        .collect();
    assert!(paths.len() >= 2, "{paths:?}");
    for path in paths {
        let report = forgery.verify_tampered(|files| drop(files.remove(&path)));
        assert!(!failed(&report).is_empty(), "{path} is missing");
        let report = forgery
            .verify_tampered(|files| *files.get_mut(&path).unwrap().last_mut().unwrap() ^= 1);
        assert!(!failed(&report).is_empty(), "{path} is another");
    }
}

#[test]
fn export_must_extend_the_earlier_checkpoint_and_the_saved_verification() {
    let forgery = Forgery::prepare();
    let park = &forgery.park;
    let policy = &forgery.policy;
    let genesis = park.ledger.genesis();
    let other_size = full_export(&park.leaves[..park.leaves.len() - 20], genesis);
    let report = with_earlier(&forgery.files, policy, &other_size);
    assert!(
        report.is_ok(),
        "a checkpoint within the cut is the same history"
    );
    assert_eq!(history_status(&report), Status::Ok);
    let mut rewritten = park.leaves[..forgery.seal as usize].to_vec();
    rewritten[5].push(0);
    let report = with_earlier(&forgery.files, policy, &full_export(&rewritten, genesis));
    assert_eq!(failed(&report), ["history"]);
    let all = full_export(&park.leaves, genesis);
    let report = with_earlier(&all, policy, &full_export(&rewritten, genesis));
    assert_eq!(
        failed(&report),
        ["history"],
        "also where all of it is there"
    );

    // The new export does not extend the log that was verified.
    let mut shorter = Park::with_default_tenants();
    shorter.advance_to(FIRST.gate_closure());
    runs::trade(&mut shorter, FIRST.plus(9), 100);
    shorter.advance_to(shorter.now.plus_millis(120_000));
    let verified = full_export(&shorter.leaves, genesis);
    let ledger = verify_resumed(&verified, policy, None, 0).0.ledger.unwrap();
    let (forked, _) = verify_resumed(&all, policy, Some(ledger.clone()), 0);
    assert_eq!(failed(&forked.report), ["history"]);
    assert!(forked.ledger.is_none());
    let older = full_export(&park.leaves[..seals(&park.leaves)[0] as usize], genesis);
    let (older, _) = verify_resumed(&older, policy, Some(park.ledger.clone()), 0);
    assert!(!older.report.is_ok() && failed(&older.report).is_empty());
    assert_eq!(
        older.report.unlinked,
        Some(wattle_verify::claim::Unlinked::Older)
    );
}

#[test]
fn partial_export_is_not_read_as_a_whole_log_and_needs_a_verified_source() {
    let forgery = Forgery::prepare();
    let opened = Entries::open(&forgery.files).map(|_| ());
    assert!(matches!(opened, Err(EntriesError::Cut)));
    let genesis = forgery.park.ledger.genesis();
    let mut all = full_export(&forgery.park.leaves, genesis);
    let early = find_seal(&all, CutAt::Size(1));
    assert!(matches!(early, Err(CutError::NoSeal)));
    let before = forgery.park.ledger.state().clock().time;
    let seal = find_seal(&all, CutAt::Before(before)).unwrap();
    assert!(seal.time < before && seal.size < forgery.park.ledger.size());
    all.0.get_mut("tile/entries/000").unwrap()[900] ^= 1;
    let sink = &mut |_: &str, _: &[u8]| Ok(());
    let made = cut(&all, &forgery.policy, &seal, sink, &mut |_| {});
    assert!(matches!(made, Err(CutError::NotVerified(_))));
}

/// The saved verification file.
fn kept(verified: Verified) -> Vec<u8> {
    let mut ledger = verified.ledger.unwrap();
    let note = verified.note.unwrap();
    let mut bytes = Vec::new();
    let unchecked = verified.report.unchecked;
    let sink = &mut |piece: &[u8]| {
        bytes.extend_from_slice(piece);
        Ok::<(), std::convert::Infallible>(())
    };
    resume::write((&mut ledger, unchecked, &note), sink).unwrap();
    bytes
}

fn read_back(bytes: &[u8], length: usize) -> Result<Resumed, ResumeFileError> {
    let mut reading = Reading::default();
    for piece in bytes.chunks(length) {
        reading.push(piece)?;
    }
    reading.finish()
}

#[test]
fn saved_verification_round_trips_and_records_unchecked_entries() {
    let forgery = Forgery::prepare();
    let verified = verify_with(
        &forgery.files,
        &forgery.policy,
        Options::default(),
        &mut |_| {},
    );
    let bytes = kept(verified);
    for length in [1_000, 13, bytes.len()] {
        let resumed = read_back(&bytes, length).unwrap();
        assert_eq!(resumed.unchecked, forgery.seal);
    }
    let options = Options {
        resumed: Some(read_back(&bytes, 4_096).unwrap()),
        ..Options::default()
    };
    // A cut is verified from its own start again.
    let again = verify_with(&forgery.files, &forgery.policy, options, &mut |_| {});
    let report = &again.report;
    assert!(report.is_ok(), "{:#?}", report.claims);
    assert_eq!(
        (report.from, report.unchecked),
        (forgery.seal, forgery.seal)
    );
    assert_eq!(history_status(report), Status::NotChecked);
    assert_eq!(kept(again), bytes);

    assert_eq!(
        read_back(b"wattle/verified/v1", 9).unwrap_err(),
        ResumeFileError::NoFile
    );
    assert_eq!(
        read_back(&bytes[..200], 9).unwrap_err(),
        ResumeFileError::NoFile
    );
    let cut_short = read_back(&bytes[..bytes.len() - 1], 4_096).unwrap_err();
    assert!(matches!(cut_short, ResumeFileError::Snapshot(_)));
    let note = forgery.files.0["checkpoint"].clone();
    let at = bytes
        .windows(note.len())
        .position(|part| part == note)
        .unwrap();
    let mut other = bytes[..at + note.len()].to_vec();
    other.extend(forgery.ledger().snapshot().to_bytes());
    assert_eq!(
        read_back(&other, 4_096).unwrap_err(),
        ResumeFileError::Mismatch
    );
}
