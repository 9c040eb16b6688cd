use super::*;
use crate::storage::Storage;
use wattle_replica::output::{EntryId, SignedHead, StoredHardState};

const IDENTITY: Identity = Identity {
    park: Hash([1; 32]),
    node: NodeId(1),
};

/// What the first release wrote: blocks of entries and events in records of 4 KiB.
fn write(folder: &Path, durable: &Durable) {
    let database = sled::open(folder).unwrap();
    let put = |key: &[u8], value: Vec<u8>| drop(database.insert(key, value).unwrap());
    let put_long = |key: &[u8], value: &[u8]| {
        for (number, part) in value.chunks(4096).enumerate() {
            let number = u16::try_from(number).unwrap().to_be_bytes();
            put(&[key, &number].concat(), part.to_vec());
        }
    };
    put(b"f", codec::encode(&0u32));
    put(b"i", codec::encode(&IDENTITY));
    put(b"c", codec::encode(&durable.start));
    put(b"h", codec::encode(&durable.hard_state));
    put(b"s", codec::encode(&durable.signed.unwrap()));
    for block in durable.entries.chunks(3) {
        let mut value = codec::encode(&(block.len() as u64));
        for entry in block {
            codec::encode_onto(entry, &mut value);
        }
        let key = [&b"e"[..], &block[0].index.to_be_bytes()].concat();
        put_long(&key, &value);
    }
    for pending in &durable.pending {
        let hash = sha256(&[&pending.event]);
        put_long(&[&b"p"[..], &hash.0].concat(), &pending.event);
    }
    for receipt in &durable.receipts {
        let node = receipt.node.0.to_be_bytes();
        let key = [&b"r"[..], &receipt.event.0, &node].concat();
        put(&key, receipt.receipt.clone());
    }
    database.flush().unwrap();
}

fn durable() -> Durable {
    let event = vec![7; 9_000];
    let entry = |index| StoredEntry {
        index,
        term: 3,
        data: vec![index as u8; 5_000],
    };
    Durable {
        snapshot: None,
        start: EntryId { index: 4, term: 2 },
        entries: (5..=16).map(entry).collect(),
        hard_state: StoredHardState {
            term: 4,
            vote: 2,
            commit: 15,
        },
        signed: Some(SignedHead {
            size: 9,
            root: Hash([4; 32]),
        }),
        receipts: vec![StoredReceipt {
            event: sha256(&[&event]),
            node: NodeId(3),
            receipt: vec![5; 190],
        }],
        pending: vec![PendingEvent { event }],
    }
}

fn names(data_dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(data_dir).unwrap();
    let mut names: Vec<String> = entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    names
}

fn reopened(data_dir: &Path) -> Durable {
    Storage::reopen(data_dir, IDENTITY).unwrap().1
}

#[test]
fn legacy_store_is_migrated_completely_and_once() {
    let data = tempfile::tempdir().unwrap();
    write(&data.path().join("store"), &durable());
    for _ in 0..2 {
        assert_eq!(reopened(data.path()), durable());
        assert_eq!(names(data.path()), ["wal", "wal.lock"]);
    }
}

#[test]
fn interrupted_migration_resumes() {
    // Renamed, with a log that was not written to its end.
    let data = tempfile::tempdir().unwrap();
    write(&data.path().join("store.moving"), &durable());
    let half = data.path().join("wal");
    fs::create_dir(&half).unwrap();
    fs::write(half.join("0000000001.wal"), b"half").unwrap();
    assert_eq!(reopened(data.path()), durable());
    // All of it written, and the old one half removed.
    let moved = data.path().join("store.moved");
    fs::create_dir(&moved).unwrap();
    fs::write(moved.join("conf"), b"").unwrap();
    assert_eq!(reopened(data.path()), durable());
    assert_eq!(names(data.path()), ["wal", "wal.lock"]);
}

#[test]
fn migration_rejects_two_stores_with_votes_and_removes_an_empty_legacy_store() {
    let data = tempfile::tempdir().unwrap();
    drop(Storage::open(data.path(), IDENTITY).unwrap());
    // What the first release leaves when it finds no store.
    drop(sled::open(data.path().join("store")).unwrap());
    drop(Storage::reopen(data.path(), IDENTITY).unwrap());
    assert_eq!(names(data.path()), ["wal", "wal.lock"]);
    write(&data.path().join("store"), &durable());
    let error = Storage::reopen(data.path(), IDENTITY).unwrap_err();
    assert!(error.to_string().contains("contain votes"), "{error}");
}

#[test]
fn corrupt_legacy_store_is_rejected_and_left_in_place() {
    type Damage = fn(&sled::Db);
    let damages: [(Damage, &str); 5] = [
        (
            |db| {
                let second = [&b"e"[..], &5u64.to_be_bytes(), &[0, 1]].concat();
                db.remove(second).unwrap();
            },
            "part of a multi-record value is missing",
        ),
        (
            |db| drop(db.insert(b"h", &[1, 2][..]).unwrap()),
            "invalid encoding",
        ),
        (|db| drop(db.remove(b"i").unwrap()), "no node identity"),
        (
            |db| drop(db.insert(b"x", &[][..]).unwrap()),
            "unknown record type",
        ),
        (
            |db| drop(db.remove(b"c").unwrap()),
            "entry 5 follows entry 0",
        ),
    ];
    for (damage, expected) in damages {
        let data = tempfile::tempdir().unwrap();
        let store = data.path().join("store");
        write(&store, &durable());
        let database = open(&store).unwrap();
        damage(&database);
        database.flush().unwrap();
        drop(database);
        let error = Storage::reopen(data.path(), IDENTITY).unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
        assert!(store.exists() && !data.path().join("wal").exists());
    }
}
