use super::*;
use crate::history::History;
use wattle_formats::batch::Batch;
use wattle_formats::event::{Action, EVENT_VERSION, EventBody, SignedEvent};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::NodeId;
use wattle_market::units::Money;

const PARK: Hash = Hash([7; 32]);

fn fact(participant: u32, fact: Fact) -> Vec<u8> {
    let entry = Entry::Derived {
        participant: Some(ParticipantId(participant)),
        blind: Hash([0; 32]),
        fact,
    };
    entry.encode()
}

fn header(time: u64) -> Vec<u8> {
    let key = SigningKey::from_seed(&[1; 32]);
    let batch = Batch::sign(PARK, (NodeId(1), &key), 1, Timestamp(time), Vec::new());
    let entry = Entry::Batch {
        header: batch.header.bytes().to_vec(),
        dropped: Vec::new(),
    };
    entry.encode()
}

fn event(sequence: u64) -> SignedEvent {
    let key = SigningKey::from_seed(&[2; 32]);
    let body = EventBody {
        version: EVENT_VERSION,
        author: key.public(),
        sequence,
        issued_at: Timestamp(0),
        action: Action::Deposit {
            participant: ParticipantId(1),
            amount: Money(1),
            reference: format!("bank {sequence}"),
        },
    };
    SignedEvent::sign(&PARK, &body, &key)
}

/// A log of batches of four leaves: header, event, a deposit, and a seal.
struct Log {
    header: Vec<u8>,
    event: Vec<u8>,
}

impl Log {
    fn new() -> Log {
        let event = Entry::Event {
            signed: event(1).bytes().to_vec(),
            outcome: vec![0],
        };
        Log {
            header: header(60_000),
            event: event.encode(),
        }
    }

    fn leaf(&self, index: u64) -> Vec<u8> {
        match index % 4 {
            0 => self.header.clone(),
            1 => self.event.clone(),
            2 => {
                let amount = Money(i64::try_from(index).unwrap());
                fact(
                    u32::try_from(index / 4 % 3).unwrap(),
                    Fact::FundsMoved { amount },
                )
            }
            _ => {
                let state_root = Hash([u8::try_from(index % 251).unwrap(); 32]);
                Entry::Seal { state_root }.encode()
            }
        }
    }

    fn leaves(&self, range: std::ops::Range<u64>) -> Vec<Vec<u8>> {
        range.map(|index| self.leaf(index)).collect()
    }
}

/// The expected positions of a participant's deposits.
fn deposits(size: u64, of: u32) -> Vec<u64> {
    (0..size)
        .filter(|index| index % 4 == 2 && index / 4 % 3 == u64::from(of))
        .collect()
}

fn check(index: &Index, log: &Log, size: u64) {
    for of in 0..3 {
        let ever = (Timestamp(0), Timestamp(u64::MAX));
        let found = index.funds(ParticipantId(of), ever.0, ever.1);
        assert_eq!(found.leaves().unwrap(), deposits(size, of));
        let later = index.funds(ParticipantId(of), Timestamp(60_001), ever.1);
        assert!(later.leaves().unwrap().is_empty());
    }
    let events = index.event(&event(1).hash()).leaves().unwrap();
    assert_eq!(events.len() as u64, (size + 2) / 4);
    assert!(index.event(&event(2).hash()).leaves().unwrap().is_empty());
    let named = |reference| {
        index
            .reference(&reference_hash(reference))
            .leaves()
            .unwrap()
    };
    let all: Vec<u64> = (0..size).filter(|index| index % 4 == 2).collect();
    assert_eq!(named("bank 1"), all);
    assert!(named("bank 2").is_empty());
    let last = (0..size).rev().find(|index| index % 4 == 3).unwrap();
    assert_eq!(index.last_seal(), Some(last + 1));
    let Entry::Seal { state_root } = Entry::decode(&log.leaf(last)).unwrap() else {
        panic!("a seal");
    };
    assert_eq!(index.state_root(), Some(state_root));
    assert_eq!(index.seal_after(0), Some(Timestamp(60_000)));
    assert_eq!(index.seal_after(last), Some(Timestamp(60_000)));
    assert_eq!(index.seal_after(last + 1), None);
    let offsets = index.offsets();
    let bytes = |leaves| -> usize { log.leaves(leaves).iter().map(|leaf| 2 + leaf.len()).sum() };
    for leaf in (0..size / 256 * 256).step_by(251) {
        let count = (256 - leaf % 256).min(3);
        let (found, stored) = offsets.find(leaf, count as usize).unwrap();
        assert!(stored[0].matches(&log.leaf(leaf)));
        assert!(!stored[0].matches(&log.leaf(leaf + 1)));
        assert_eq!(found.start, bytes(leaf / 256 * 256..leaf), "{leaf}");
        assert_eq!(found.len(), bytes(leaf..leaf + count), "{leaf}");
    }
}

fn wait_for_runs(index: &mut Index, runs: usize) {
    while index.runs.files().len() != runs || index.runs.writing().count() > 0 {
        index.runs.poll().unwrap();
        std::thread::yield_now();
    }
}

fn grow(history: &mut History, index: &mut Index, log: &Log, to: u64) {
    let first = history.size();
    let leaves = log.leaves(first..to);
    history.append(first, &leaves).unwrap();
    index.append(first, &leaves).unwrap();
}

fn names(folder: &Path) -> Vec<PathBuf> {
    run::paths(folder).unwrap()
}

#[test]
fn index_rows_are_found_in_memory_in_files_and_after_a_merge() {
    let folder = tempfile::tempdir().unwrap();
    let history_folder = folder.path().join("h");
    let index_folder = folder.path().join("i");
    let log = Log::new();
    let mut history = History::open(&history_folder).unwrap();
    let mut index = Index::open(&index_folder, &history).unwrap();
    let s = SEGMENT_LEAVES;
    // In memory only; at a segment boundary and one past it; seven files; eight merged into one.
    for (size, runs) in [
        (100, 0),
        (s, 1),
        (s + 1, 1),
        (7 * s + 9, 7),
        (8 * s, 1),
        (9 * s + 5, 2),
    ] {
        grow(&mut history, &mut index, &log, size);
        check(&index, &log, size);
        wait_for_runs(&mut index, runs);
        check(&index, &log, size);
    }
    assert_eq!(names(&index_folder).len(), 2);

    // A start reads what no file has, and nothing before the last seal of it.
    let size = history.size();
    drop(index);
    let index = Index::open(&index_folder, &history).unwrap();
    assert_eq!(index.open.first, 9 * s);
    check(&index, &log, size);
    drop(index);

    // Older bundles are not read by it.
    std::fs::remove_file(history_folder.join("tile/entries/003")).unwrap();
    check(&Index::open(&index_folder, &history).unwrap(), &log, size);
}

#[test]
fn missing_or_invalid_index_files_are_rebuilt() {
    let folder = tempfile::tempdir().unwrap();
    let history_folder = folder.path().join("h");
    let index_folder = folder.path().join("i");
    let log = Log::new();
    let mut history = History::open(&history_folder).unwrap();
    let mut index = Index::open(&index_folder, &history).unwrap();
    let size = 3 * SEGMENT_LEAVES + 700;
    grow(&mut history, &mut index, &log, size);
    wait_for_runs(&mut index, 3);
    drop(index);
    let written: Vec<Vec<u8>> = names(&index_folder)
        .iter()
        .map(|path| std::fs::read(path).unwrap())
        .collect();
    for damage in ["gone", "cut", "head", "unreadable"] {
        let middle = names(&index_folder).swap_remove(1);
        let mut bytes = std::fs::read(&middle).unwrap();
        match damage {
            "gone" => std::fs::remove_file(&middle).unwrap(),
            "cut" => std::fs::write(&middle, &bytes[..bytes.len() - 1]).unwrap(),
            // A directory in place of a file causes an I/O error, as a bad sector does.
            "unreadable" => {
                std::fs::remove_file(&middle).unwrap();
                std::fs::create_dir(&middle).unwrap();
            }
            _ => {
                bytes[20] ^= 1;
                std::fs::write(&middle, bytes).unwrap();
            }
        }
        let mut index = Index::open(&index_folder, &history).unwrap();
        check(&index, &log, size);
        wait_for_runs(&mut index, 3);
        let again = names(&index_folder);
        let again: Vec<Vec<u8>> = again
            .iter()
            .map(|path| std::fs::read(path).unwrap())
            .collect();
        assert!(again == written, "one log has one index");
    }
}

#[test]
fn damaged_block_gives_an_error_or_the_right_rows_and_is_rebuilt_while_running() {
    let folder = tempfile::tempdir().unwrap();
    let index_folder = folder.path().join("i");
    let log = Log::new();
    let mut history = History::open(&folder.path().join("h")).unwrap();
    let mut index = Index::open(&index_folder, &history).unwrap();
    let size = 2 * SEGMENT_LEAVES + 1;
    grow(&mut history, &mut index, &log, size);
    wait_for_runs(&mut index, 2);
    let path = names(&index_folder).swap_remove(1);
    let good = std::fs::read(&path).unwrap();

    let mut refused = 0;
    for eighth in 0..8 {
        let mut bytes = good.clone();
        bytes[good.len() * eighth / 8 + 100] ^= 1;
        std::fs::write(&path, bytes).unwrap();
        for of in 0..3 {
            let funds = index.funds(ParticipantId(of), Timestamp(0), Timestamp(u64::MAX));
            match funds.leaves() {
                Ok(found) => assert_eq!(found, deposits(size, of)),
                Err(_) => {
                    assert!(index.files().is_damaged());
                    refused += 1;
                }
            }
        }

        assert_eq!(index.files().checks().filter(Result::is_err).count(), 1);
        index.files().rebuild(&mut history.full_files()).unwrap();
        assert!(!index.files().is_damaged());
        assert!(std::fs::read(&path).unwrap() == good);
        check(&index, &log, size);
    }
    assert!(refused > 0, "no flipped bit was in the rows that were read");
}

#[test]
fn index_hides_entries_beyond_the_restored_log_until_they_are_reapplied() {
    let folder = tempfile::tempdir().unwrap();
    let index_folder = folder.path().join("i");
    let log = Log::new();
    let size = SEGMENT_LEAVES + 4;
    {
        let mut history = History::open(&folder.path().join("h")).unwrap();
        let mut index = Index::open(&index_folder, &history).unwrap();
        grow(&mut history, &mut index, &log, size);
        wait_for_runs(&mut index, 1);
    }
    // As after a start from a snapshot that is older than the last run.
    let mut older = History::open(&folder.path().join("other")).unwrap();
    older.append(0, &log.leaves(0..500)).unwrap();
    let mut index = Index::open(&index_folder, &older).unwrap();
    check(&index, &log, 500);
    grow(&mut older, &mut index, &log, 1_500);
    check(&index, &log, 1_500);
    grow(&mut older, &mut index, &log, size);
    check(&index, &log, size);
    assert_eq!(names(&index_folder).len(), 1);
}

#[test]
fn corrupt_index_file_stops_merging_but_not_indexing() {
    let folder = tempfile::tempdir().unwrap();
    let history_folder = folder.path().join("h");
    let index_folder = folder.path().join("i");
    let log = Log::new();
    let mut history = History::open(&history_folder).unwrap();
    let mut index = Index::open(&index_folder, &history).unwrap();
    grow(&mut history, &mut index, &log, 7 * SEGMENT_LEAVES);
    wait_for_runs(&mut index, 7);
    let third = names(&index_folder).swap_remove(2);
    let mut bytes = std::fs::read(&third).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(&third, bytes).unwrap();
    let size = 9 * SEGMENT_LEAVES + 1;
    grow(&mut history, &mut index, &log, size);
    wait_for_runs(&mut index, 9);
    assert!(index.files().is_damaged());
    index.files().rebuild(&mut history.full_files()).unwrap();
    check(&index, &log, size);

    // The next file is merged with the seven before it.
    let size = size + SEGMENT_LEAVES;
    grow(&mut history, &mut index, &log, size);
    wait_for_runs(&mut index, 3);
    check(&index, &log, size);
}

#[test]
fn index_of_an_earlier_release_is_rebuilt_from_the_history() {
    let folder = tempfile::tempdir().unwrap();
    let index_folder = folder.path().join("i");
    let log = Log::new();
    let size = SEGMENT_LEAVES + 4;
    let mut history = History::open(&folder.path().join("h")).unwrap();
    let mut index = Index::open(&index_folder, &history).unwrap();
    grow(&mut history, &mut index, &log, size);
    wait_for_runs(&mut index, 1);
    drop(index);

    // Its rows lack the declarations, and those of version 0.4 have other tags.
    let run = names(&index_folder).remove(0);
    let current = std::fs::read(&run).unwrap();
    let head = [b"wattle/index/v2\n", &current[16..48]].concat();
    let digest = wattle_formats::hash::sha256(&[&head]);
    std::fs::write(&run, [&head[..], &digest.0, &current[80..]].concat()).unwrap();

    let mut index = Index::open(&index_folder, &history).unwrap();
    wait_for_runs(&mut index, 1);
    check(&index, &log, size);
    assert!(std::fs::read(&run).unwrap() == current);
}
