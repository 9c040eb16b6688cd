use super::*;
use std::path::PathBuf;
use wattle_formats::hash::sha256;
use wattle_replica::output::{
    EntryId, PendingEvent, SignedHead, StoredEntry, StoredHardState, StoredReceipt,
};

const IDENTITY: Identity = Identity {
    park: Hash([1; 32]),
    node: NodeId(1),
};

fn open(folder: &Path) -> (Storage, Durable) {
    Storage::open(folder, IDENTITY).unwrap()
}

fn entries(range: std::ops::Range<u64>, term: u64, bytes: usize) -> Vec<StoredEntry> {
    let data = |index: u64| vec![index as u8; bytes];
    range
        .map(|index| StoredEntry {
            index,
            term,
            data: data(index),
        })
        .collect()
}

fn write(storage: &mut Storage, batch: WriteBatch) {
    storage.write(batch);
    storage.sync().unwrap();
}

fn hard_state(term: u64, vote: u64, commit: u64) -> Option<StoredHardState> {
    Some(StoredHardState { term, vote, commit })
}

#[test]
fn raft_state_pending_events_and_receipts_survive_reopening_the_store() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, durable) = open(folder.path());
    assert_eq!(durable, Durable::default());
    let pending = |byte: u8| PendingEvent {
        event: vec![byte; 300],
    };
    let receipt = |byte: u8, node: u64| StoredReceipt {
        event: sha256(&[&pending(byte).event]),
        node: NodeId(node),
        receipt: vec![byte; 193],
    };
    let batch = WriteBatch {
        entries: entries(1..40, 2, 4_000),
        hard_state: hard_state(2, 1, 7),
        signed: Some(SignedHead {
            size: 9,
            root: Hash([4; 32]),
        }),
        pending_added: vec![pending(1), pending(2)],
        receipts_added: vec![receipt(1, 3), receipt(2, 3), receipt(2, 300), receipt(1, 1)],
        ..WriteBatch::default()
    };
    write(&mut storage, batch.clone());
    let gone = sha256(&[&pending(1).event]);
    write(
        &mut storage,
        WriteBatch {
            pending_removed: vec![gone],
            ..WriteBatch::default()
        },
    );
    drop(storage);

    let (_, durable) = open(folder.path());
    assert_eq!(durable.entries, batch.entries);
    assert_eq!(Some(durable.hard_state), batch.hard_state);
    assert_eq!(durable.signed, batch.signed);
    assert_eq!(durable.pending, [pending(2)]);
    assert_eq!(durable.receipts, [receipt(2, 3), receipt(2, 300)]);
}

#[test]
fn conflicting_raft_log_suffix_is_replaced_from_any_index() {
    for conflict in [1, 2, 5, 9, 10] {
        let folder = tempfile::tempdir().unwrap();
        let (mut storage, _) = open(folder.path());
        for range in [1..5, 5..6, 6..10] {
            let entries = entries(range, 1, 6_000);
            write(
                &mut storage,
                WriteBatch {
                    entries,
                    ..WriteBatch::default()
                },
            );
        }
        let new = entries(conflict..conflict + 2, 3, 10);
        let batch = WriteBatch {
            entries: new.clone(),
            ..WriteBatch::default()
        };
        write(&mut storage, batch);
        let mut expected = entries(1..conflict, 1, 6_000);
        expected.extend(new);
        drop(storage);
        let (mut storage, durable) = open(folder.path());
        assert_eq!(durable.entries, expected, "conflict at {conflict}");
        // What was read back can be replaced as well.
        let entries = entries(1..2, 4, 10);
        write(
            &mut storage,
            WriteBatch {
                entries: entries.clone(),
                ..WriteBatch::default()
            },
        );
        drop(storage);
        assert_eq!(open(folder.path()).1.entries, entries);
    }
}

#[test]
fn closing_the_log_waits_for_preallocation() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, _) = open(folder.path());
    // More than half of the first file: the second is made beside it.
    let batch = WriteBatch {
        entries: entries(1..2, 1, 300_000),
        ..WriteBatch::default()
    };
    write(&mut storage, batch);
    drop(storage);
    let next = folder.path().join("wal/0000000002.wal");
    assert!(next.is_file() && !next.with_extension("tmp").exists());
}

#[test]
fn write_to_a_deleted_log_fails() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, _) = open(folder.path());
    std::fs::remove_dir_all(folder.path().join("wal")).unwrap();
    storage.write(WriteBatch {
        hard_state: hard_state(2, 1, 0),
        ..WriteBatch::default()
    });
    assert!(matches!(storage.sync(), Err(StorageError::Write { .. })));
}

#[test]
fn buffered_writes_share_one_sync() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, _) = open(folder.path());
    let before = storage.syncs();
    for commit in 0..3 {
        let batch = WriteBatch {
            hard_state: hard_state(2, 1, commit),
            ..WriteBatch::default()
        };
        storage.write(batch);
    }
    storage.sync().unwrap();
    storage.sync().unwrap();
    assert_eq!(storage.syncs(), before + 1);
}

#[test]
fn store_of_another_park_or_node_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    drop(open(folder.path()));
    let others = [
        Identity {
            park: Hash([2; 32]),
            ..IDENTITY
        },
        Identity {
            node: NodeId(2),
            ..IDENTITY
        },
    ];
    for other in others {
        let error = Storage::open(folder.path(), other).unwrap_err();
        assert!(
            matches!(error, StorageError::OtherIdentity { .. }),
            "{error}"
        );
    }
    open(folder.path());
}

#[test]
fn a_store_that_is_open_cannot_be_opened_again() {
    let folder = tempfile::tempdir().unwrap();
    let first = open(folder.path());
    let error = Storage::open(folder.path(), IDENTITY).unwrap_err();
    assert!(matches!(error, StorageError::InUse { .. }), "{error}");
    drop(first);
    open(folder.path());
}

#[test]
fn missing_store_is_an_error_for_a_node_that_has_run_before() {
    let folder = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        let error = Storage::reopen(folder.path(), IDENTITY).unwrap_err();
        assert!(matches!(error, StorageError::Forgotten { .. }), "{error}");
    }
    drop(open(folder.path()));
    assert!(Storage::reopen(folder.path(), IDENTITY).is_ok());
}

/// Compares the store with a model under random appends, truncations and compactions.
#[test]
fn random_compactions_conflicts_and_restarts_match_the_model() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, mut model) = open(folder.path());
    let mut state = 7u64;
    let mut below = |bound: u64| {
        // Numerical Recipes' linear congruential generator: enough to vary what is done.
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (state >> 16) % bound
    };
    let id = |model: &Durable, index: u64| EntryId {
        index,
        term: match model.entries.iter().find(|entry| entry.index == index) {
            Some(entry) => entry.term,
            None => model.start.term,
        },
    };
    for term in 1..=120 {
        let start = model.start.index;
        let last = start + model.entries.len() as u64;
        let first = start + 1 + below(last - start + 1);
        let bytes = usize::try_from(1 + below(9_000)).unwrap();
        let mut batch = WriteBatch {
            entries: entries(first..first + 1 + below(6), term, bytes),
            ..WriteBatch::default()
        };
        match below(6) {
            0 | 1 => {
                // Compaction goes with the next write, of entries or not.
                let index = start + below(first - start);
                batch.compacted = Some(id(&model, index));
            }
            2 => {
                let index = last + 1 + below(50);
                batch.restarted = Some(EntryId { index, term });
                batch.entries = entries(index + 1..index + 1 + below(4), term, bytes);
            }
            3 => {
                let index = start + below(last - start + 1);
                batch.entries = Vec::new();
                batch.compacted = Some(id(&model, index));
            }
            _ => {}
        }
        model.store(batch.clone());
        write(&mut storage, batch);
        if below(3) == 0 {
            drop(storage);
            let (opened, durable) = open(folder.path());
            assert_eq!(durable, model, "after {term} writes");
            storage = opened;
        }
    }
    assert!(model.start.index > 100);
}

/// Writes entries of 64 KiB, syncing after each few, until the log has several files.
fn fill(storage: &mut Storage, model: &mut Durable, files: u64) {
    let long = wattle_formats::limits::BATCH_BYTES_MAX;
    let count = files * 8 * 1024 * 1024 / long as u64;
    for _ in 0..count / 4 {
        let first = model.start.index + model.entries.len() as u64 + 1;
        let batch = WriteBatch {
            entries: entries(first..first + 4, 1, long),
            hard_state: hard_state(1, 1, first),
            ..WriteBatch::default()
        };
        model.store(batch.clone());
        write(storage, batch);
    }
}

fn files(folder: &Path) -> Vec<PathBuf> {
    folder::with_extension(&folder.join("wal"), "wal").unwrap()
}

#[test]
fn fully_compacted_files_are_removed() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, mut model) = open(folder.path());
    fill(&mut storage, &mut model, 3);
    assert!(files(folder.path()).len() >= 4);
    let last = model.entries.last().unwrap();
    let batch = WriteBatch {
        compacted: Some(EntryId {
            index: last.index - 5,
            term: 1,
        }),
        ..WriteBatch::default()
    };
    model.store(batch.clone());
    write(&mut storage, batch);
    // The file with the last entries, and the one that is prepared.
    assert!(files(folder.path()).len() <= 3);
    drop(storage);
    assert_eq!(open(folder.path()).1, model);
}

#[test]
fn missing_or_corrupt_file_is_reported_and_not_repaired() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, mut model) = open(folder.path());
    fill(&mut storage, &mut model, 2);
    drop(storage);
    let files = files(folder.path());
    let reason = |expected: &str| {
        let error = Storage::reopen(folder.path(), IDENTITY).unwrap_err();
        assert!(matches!(error, StorageError::Corrupt { .. }), "{error}");
        let text = error.to_string();
        assert!(text.contains(expected), "{text}");
        assert!(text.contains("under a new id"), "{text}");
    };
    for (file, expected) in [
        (&files[0], "entry 5 follows entry 0"),
        (&files[1], ", expected "),
    ] {
        let bytes = fs::read(file).unwrap();
        fs::remove_file(file).unwrap();
        reason(expected);
        fs::write(file, bytes).unwrap();
    }
    for (file, place) in [(&files[0], 700), (&files[0], 5), (&files[1], 100_000)] {
        let whole = fs::read(file).unwrap();
        let mut bytes = whole.clone();
        bytes[place] ^= 4;
        fs::write(file, bytes).unwrap();
        reason("is corrupt at byte");
        fs::write(file, whole).unwrap();
    }
    assert_eq!(open(folder.path()).1, model);
}

/// Tears the last record as a power cut would, and checks that later records are intact.
#[test]
fn torn_record_is_discarded_and_the_log_continues() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, mut model) = open(folder.path());
    let first = WriteBatch {
        entries: entries(1..2, 1, 300),
        ..WriteBatch::default()
    };
    model.store(first.clone());
    write(&mut storage, first);
    for round in 0..20 {
        let first = model.entries.len() as u64 + 1;
        let batch = WriteBatch {
            entries: entries(first..first + 3, 1, 300),
            ..WriteBatch::default()
        };
        write(&mut storage, batch.clone());
        drop(storage);
        let path = files(folder.path()).pop().unwrap();
        let mut bytes = fs::read(&path).unwrap();
        let end = bytes.iter().rposition(|byte| *byte != 0).unwrap() + 1;
        let is_lost = round % 4 != 3;
        if is_lost {
            let sector = end - record::SECTOR * (1 + round % 2);
            bytes[sector..sector + record::SECTOR].fill(0);
            fs::write(&path, bytes).unwrap();
        } else {
            model.store(batch);
        }
        let (opened, durable) = Storage::reopen(folder.path(), IDENTITY).unwrap();
        assert_eq!(durable, model, "round {round}");
        storage = opened;
    }
    assert_eq!(model.entries.len(), 16);
}

#[test]
fn truncated_wal_segment_is_reported_as_corrupt() {
    for (name, length) in [
        ("0000000001", 512),
        ("0000000002", 512 * 1024),
        ("0000000002", 0),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let (mut storage, _) = open(folder.path());
        for index in 1..=2 {
            let entries = entries(index..index + 1, 1, 300_000);
            write(
                &mut storage,
                WriteBatch {
                    entries,
                    ..WriteBatch::default()
                },
            );
        }
        drop(storage);
        let path = folder.path().join(format!("wal/{name}.wal"));
        File::options()
            .write(true)
            .open(path)
            .unwrap()
            .set_len(length)
            .unwrap();
        let error = Storage::reopen(folder.path(), IDENTITY).unwrap_err();
        assert!(matches!(error, StorageError::Corrupt { .. }), "{error}");
    }
}
