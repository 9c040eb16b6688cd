use super::*;
use wattle_formats::hash::Hash;
use wattle_formats::log::tiles::TileBuilder;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;
use wattle_replica::output::{EntryId, SignedHead};
use wattle_replica::snapshot::{Roster, Snapshot, SnapshotHead};

fn file(index: u64) -> SnapshotFile {
    let mut builder = TileBuilder::new();
    for leaf in 0..300 {
        builder.push(format!("leaf {leaf}").as_bytes());
    }
    let head = SnapshotHead {
        entry: EntryId { index, term: 2 },
        roster: Roster {
            voters: vec![NodeId(1)],
            learners: Vec::new(),
        },
        size: 300,
        root: builder.root(),
        time: Timestamp(7),
        seals: vec![SignedHead {
            size: 5,
            root: Hash([3; 32]),
        }],
    };
    let ledger = b"a ledger".to_vec();
    SnapshotFile {
        snapshot: Snapshot { head, ledger },
        partials: builder.partials(),
    }
}

/// The newest intact snapshot with its ledger's bytes, and the files that were set aside.
fn read_newest(folder: &Path) -> (Option<SnapshotFile>, Vec<PathBuf>) {
    let mut broken = Vec::new();
    let newest = open_newest(folder, &mut broken).unwrap().map(|mut opened| {
        let mut ledger = Vec::new();
        io::Read::read_to_end(&mut opened.ledger, &mut ledger).unwrap();
        contents(opened, ledger).0
    });
    (newest, broken)
}

#[test]
fn snapshot_position_files_are_retained_as_long_as_their_snapshots() {
    let folder = tempfile::tempdir().unwrap();
    for index in [5, 90, 1_000] {
        write(folder.path(), &file(index)).unwrap();
    }
    let places = read_places(folder.path()).unwrap();
    assert_eq!(places, [file(1_000).place(), file(90).place()]);
    let bytes = places[0].encode();
    for at in (0..bytes.len()).step_by(7) {
        let mut changed = bytes.clone();
        changed[at] ^= 1;
        assert!(SnapshotPosition::decode(&changed).is_err(), "byte {at}");
        assert!(
            SnapshotPosition::decode(&bytes[..at]).is_err(),
            "cut at {at}"
        );
    }
    let path = folder.path().join(format!("{:020}.place", 1_000));
    fs::write(&path, &bytes[1..]).unwrap();
    let left = read_places(folder.path()).unwrap();
    assert_eq!(left, [file(90).place()], "a broken one is passed over");
}

#[test]
fn snapshot_file_round_trips_and_detects_corruption() {
    let file = file(9);
    let bytes = file.encode();
    let folder = tempfile::tempdir().unwrap();
    let read = |bytes: &[u8]| {
        fs::write(folder.path().join("00000000000000000009.snapshot"), bytes).unwrap();
        read_newest(folder.path()).0
    };
    assert_eq!(read(&bytes), Some(file));
    for at in (0..bytes.len()).step_by(7) {
        let mut changed = bytes.clone();
        changed[at] ^= 1;
        assert!(read(&changed).is_none(), "byte {at}");
        assert!(read(&bytes[..at]).is_none(), "cut at {at}");
    }
}

#[test]
fn two_snapshots_are_kept_and_the_older_is_the_fallback() {
    let folder = tempfile::tempdir().unwrap();
    for index in [5, 90, 1_000] {
        let written = write(folder.path(), &file(index)).unwrap();
        assert_eq!(written.index, index);
    }
    assert_eq!(paths(folder.path(), EXTENSION).unwrap().len(), 2);
    let (newest, broken) = read_newest(folder.path());
    assert_eq!(newest, Some(file(1_000)));
    assert!(broken.is_empty());

    let path = paths(folder.path(), EXTENSION).unwrap().pop().unwrap();
    let mut bytes = fs::read(&path).unwrap();
    let last = bytes.len() - 1;
    bytes[last] ^= 1;
    fs::write(&path, bytes).unwrap();
    let (newest, broken) = read_newest(folder.path());
    assert_eq!(newest, Some(file(90)));
    assert_eq!(broken.len(), 1);
    // It is kept for inspection and skipped by later reads.
    assert!(broken[0].exists());
    assert!(read_newest(folder.path()).1.is_empty());
}

#[test]
fn half_written_snapshot_is_ignored() {
    let folder = tempfile::tempdir().unwrap();
    write(folder.path(), &file(5)).unwrap();
    fs::write(
        folder.path().join("00000000000000000009.snapshot.tmp"),
        b"half",
    )
    .unwrap();
    let (newest, broken) = read_newest(folder.path());
    assert_eq!((newest, broken.len()), (Some(file(5)), 0));
}

#[test]
fn unreadable_snapshot_falls_back_to_the_previous_one() {
    let folder = tempfile::tempdir().unwrap();
    for index in [5, 90] {
        write(folder.path(), &file(index)).unwrap();
    }
    // A directory in place of a file causes an I/O error, as a bad sector does.
    for extension in [EXTENSION, PLACE_EXTENSION] {
        let path = paths(folder.path(), extension).unwrap().pop().unwrap();
        fs::remove_file(&path).unwrap();
        fs::create_dir(&path).unwrap();
    }
    let (newest, broken) = read_newest(folder.path());
    assert_eq!((newest, broken.len()), (Some(file(5)), 1));
    assert_eq!(read_places(folder.path()).unwrap(), [file(5).place()]);
}
