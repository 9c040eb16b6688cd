//! Appending, publishing and rereading the history.

use super::*;
use wattle_formats::log::tiles::{files_of, parse_bundle};
use wattle_formats::log::tree::{Tree, leaf_hash};

fn leaves(range: std::ops::Range<u64>) -> Vec<Vec<u8>> {
    range
        .map(|index| format!("leaf {index}").into_bytes())
        .collect()
}

fn check_export(folder: &Path, size: u64, note: &str) {
    let mut expected = TileBuilder::new();
    let mut files = Vec::new();
    for leaf in leaves(0..size) {
        expected.push(&leaf);
        files.extend(expected.take_full());
    }
    files.extend(expected.partials());
    assert_eq!(files.len(), files_of(size).count());
    for file in files {
        let path = folder.join(file.path.to_string());
        assert_eq!(fs::read(path).unwrap(), file.bytes, "{}", file.path);
    }
    assert_eq!(fs::read_to_string(folder.join("checkpoint")).unwrap(), note);
}

#[test]
fn earlier_root_is_unknown_instead_of_wrong_if_a_tile_is_damaged() {
    let root = |size| {
        let mut tree = Tree::default();
        leaves(0..size)
            .iter()
            .for_each(|leaf| tree.push(leaf_hash(leaf)));
        tree.root()
    };
    let folder = tempfile::tempdir().unwrap();
    let mut history = History::open(folder.path()).unwrap();
    history.append(0, &leaves(0..300)).unwrap();
    for size in [1, 7, 256, 299, 300] {
        assert_eq!(history.root_at(size, &root(300)), Some(root(size)));
    }
    assert_eq!(history.root_at(301, &root(300)), None);

    let tile = folder.path().join("tile/0/000");
    let mut bytes = fs::read(&tile).unwrap();
    bytes[0] ^= 1;
    fs::write(tile, bytes).unwrap();
    assert_eq!(history.root_at(7, &root(300)), None);
}

#[test]
fn oldest_checkpoint_is_evicted_first() {
    let folder = tempfile::tempdir().unwrap();
    let mut history = History::open(folder.path()).unwrap();
    history.append(0, &leaves(0..5)).unwrap();
    for size in 1..=3 {
        history.publish(size, "a note\n").unwrap();
    }
    drop(history);
    let mut history = History::open(folder.path()).unwrap();
    assert_eq!(history.kept.iter().copied().collect::<Vec<_>>(), [1, 2, 3]);
    history.forget_oldest();
    let left = kept_sizes(&folder.path().join("checkpoints")).unwrap();
    assert_eq!(left.into_iter().collect::<Vec<_>>(), [2, 3]);
}

#[test]
fn deleted_checkpoint_is_restored_from_its_copy() {
    let folder = tempfile::tempdir().unwrap();
    let mut history = History::open(folder.path()).unwrap();
    history.append(0, &leaves(0..5)).unwrap();
    history.publish(3, "a note\n").unwrap();
    for path in ["checkpoint", "checkpoints/3"].map(|name| folder.path().join(name)) {
        std::fs::remove_file(&path).unwrap();
        history.repair_checkpoint().unwrap();
        assert_eq!(std::fs::read(path).unwrap(), b"a note\n");
    }
}

#[test]
fn history_directory_is_a_valid_export_at_every_published_checkpoint() {
    let folder = tempfile::tempdir().unwrap();
    let mut history = History::open(folder.path()).unwrap();
    let mut size = 0;
    // The checkpoint may be behind the leaves, also across the end of a bundle.
    for (appended, published) in [
        (1, 1),
        (300, 200),
        (300, 256),
        (300, 300),
        (700, 520),
        (70_000, 65_537),
    ] {
        history.append(size, &leaves(size..appended)).unwrap();
        size = appended;
        let note = format!("note of {published}");
        history.publish(published, &note).unwrap();
        check_export(folder.path(), published, &note);
        let reader = history.reader();
        let found = reader.checkpoint_of(published).unwrap();
        assert_eq!(found.as_deref(), Some(note.as_bytes()));
    }
    assert_eq!(history.published(), 65_537);
}

#[test]
fn partial_files_of_older_checkpoints_are_retained_then_removed() {
    let folder = tempfile::tempdir().unwrap();
    let mut history = History::open(folder.path()).unwrap();
    history.append(0, &leaves(0..500)).unwrap();
    for size in [10, 20, 300] {
        history.publish(size, "note").unwrap();
    }
    let at = |path: &str| folder.path().join(path).exists();
    assert!(at("tile/0/000.p/10") && at("tile/entries/000.p/20") && at("tile/0/001.p/44"));
    let last = 300 + partials::SETS_MAX as u64;
    for size in 301..=last {
        history.publish(size, "note").unwrap();
    }
    assert!(!at("tile/0/000.p") && !at("tile/0/001.p/44") && at("tile/0/001.p/45"));
    // They are still tracked after a restart.
    drop(history);
    let mut history = History::open(folder.path()).unwrap();
    history.append(0, &leaves(0..500)).unwrap();
    history.publish(last + 1, "note").unwrap();
    assert!(!at("tile/0/001.p/45") && at("tile/0/001.p/46"));
    // Yet any width that was ever published can still be served, out of a wider file.
    let path: TilePath = "tile/entries/000.p/20".parse().unwrap();
    let bytes = history.reader().tile(&path).unwrap().unwrap();
    assert_eq!(parse_bundle(&bytes, 20).unwrap().len(), 20);
}

/// The relative paths of all files, listing each directory once as a copy tool would.
fn list_files(folder: &Path) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    let mut folders = vec![folder.to_owned()];
    while let Some(next) = folders.pop() {
        for entry in fs::read_dir(next).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                folders.push(path)
            } else {
                paths.push(path.strip_prefix(folder).unwrap().to_owned())
            }
        }
    }
    paths.sort();
    paths
}

/// `checkpoint` is taken first; then everything is listed and copied in orders that differ,
/// while the node appends and publishes between any two files.
#[test]
fn copy_of_a_growing_history_is_complete_if_the_checkpoint_is_copied_first() {
    for stride in [1, 7, 31, 101] {
        let folder = tempfile::tempdir().unwrap();
        let copy = tempfile::tempdir().unwrap();
        let mut history = History::open(folder.path()).unwrap();
        let mut size = 0;
        let mut go_on = |history: &mut History, by: u64| {
            history.append(size, &leaves(size..size + by)).unwrap();
            size += by;
            history.publish(size, &format!("note of {size}")).unwrap();
            size
        };
        let taken = (0..9).map(|_| go_on(&mut history, 61)).last().unwrap();
        let note = fs::read(folder.path().join("checkpoint")).unwrap();
        fs::write(copy.path().join("checkpoint"), &note).unwrap();
        let mut left: u64 = partials::SETS_MAX as u64 - 1;
        let mut step = |history: &mut History| {
            if left > 0 {
                left -= 1;
                go_on(history, 41 + left % 7);
            }
        };
        (0..10).for_each(|_| step(&mut history));
        let files = list_files(folder.path());
        let mut files: Vec<_> = files.iter().enumerate().collect();
        files.sort_by_key(|(place, _)| place * stride % 257);
        for (_, path) in files {
            step(&mut history);
            if let Ok(bytes) = fs::read(folder.path().join(path))
                && path.as_path() != Path::new("checkpoint")
            {
                fs::create_dir_all(copy.path().join(path).parent().unwrap()).unwrap();
                fs::write(copy.path().join(path), bytes).unwrap();
            }
        }
        check_export(copy.path(), taken, &format!("note of {taken}"));
    }
}

#[test]
fn replay_repairs_corrupt_history_files_but_fails_on_a_different_log() {
    let folder = tempfile::tempdir().unwrap();
    let mut history = History::open(folder.path()).unwrap();
    history.append(0, &leaves(0..600)).unwrap();
    for name in ["tile/entries/001", "tile/0/000"] {
        let path = folder.path().join(name);
        let mut bytes = fs::read(&path).unwrap();
        bytes[5] ^= 1;
        fs::write(&path, bytes).unwrap();
    }
    let mut again = History::open(folder.path()).unwrap();
    again.append(0, &leaves(0..600)).unwrap();
    again.publish(600, "note").unwrap();
    assert_eq!(again.repaired(), 2);
    check_export(folder.path(), 600, "note");

    let mut other = History::open(folder.path()).unwrap();
    let error = other.append(0, &leaves(1..601)).unwrap_err();
    assert!(matches!(error, HistoryError::Differs { .. }), "{error}");
    assert_eq!(other.repaired(), 0);
}

#[test]
fn partial_files_lost_in_a_power_cut_are_rewritten() {
    use wattle_formats::keys::SigningKey;
    let folder = tempfile::tempdir().unwrap();
    let mut history = History::open(folder.path()).unwrap();
    history.append(0, &leaves(0..300)).unwrap();
    let checkpoint = Checkpoint::new("wattle/test", 300, history.builder.root()).unwrap();
    let mut note = checkpoint.to_note();
    note.add(checkpoint.sign(&SigningKey::from_seed(&[1; 32])))
        .unwrap();
    history.publish(300, &note.to_string()).unwrap();
    let partial = folder.path().join("tile/entries/001.p/44");
    fs::write(&partial, b"").unwrap();

    let mut again = History::open(folder.path()).unwrap();
    assert_eq!(again.published(), 300);
    again.append(0, &leaves(0..310)).unwrap();
    again.restore_partials().unwrap();
    check_export(folder.path(), 300, &note.to_string());
    again.publish(310, "next").unwrap();
    assert!(partial.exists(), "a slow copy may still want it");

    fs::write(folder.path().join("checkpoint"), b"").unwrap();
    let third = History::open(folder.path()).unwrap();
    assert_eq!(third.published(), 0);
    assert_eq!(third.reader().checkpoint().unwrap(), None);
}

fn resumed(folder: &Path, before: &History) -> Result<History, HistoryError> {
    let place = (before.size(), before.builder.root());
    History::resume(folder, place, &before.open_files())
}

fn read_all(history: &History) -> Result<Vec<Vec<u8>>, HistoryError> {
    let mut files = history.full_files();
    let mut read = Vec::new();
    while (read.len() as u64) < history.size() {
        read.extend(files.bundle(read.len() as u64)?);
    }
    Ok(read)
}

#[test]
fn resumed_history_can_be_read_and_extended() {
    let folder = tempfile::tempdir().unwrap();
    let mut before = History::open(folder.path()).unwrap();
    before.append(0, &leaves(0..700)).unwrap();
    before.publish(600, "note").unwrap();
    let mut history = resumed(folder.path(), &before).unwrap();
    assert_eq!(read_all(&history).unwrap(), leaves(0..700));
    history.restore_partials().unwrap();
    history.append(700, &leaves(700..900)).unwrap();
    history.publish(900, "later").unwrap();
    check_export(folder.path(), 900, "later");

    let other = (before.size(), wattle_formats::hash::Hash([1; 32]));
    let error = History::resume(folder.path(), other, &before.open_files()).unwrap_err();
    assert!(matches!(error, HistoryError::Snapshot { .. }), "{error}");
}

#[test]
fn corrupt_bundle_is_reported_with_its_path() {
    let folder = tempfile::tempdir().unwrap();
    let mut before = History::open(folder.path()).unwrap();
    before.append(0, &leaves(0..700)).unwrap();
    let path = folder.path().join("tile/entries/001");
    let good = fs::read(&path).unwrap();
    let mut bytes = good.clone();
    bytes[40] ^= 1;
    for damaged in [Some(bytes), Some(good[..100].to_vec()), None] {
        match damaged {
            Some(bytes) => fs::write(&path, bytes).unwrap(),
            None => fs::remove_file(&path).unwrap(),
        }
        let history = resumed(folder.path(), &before).unwrap();
        let error = read_all(&history).unwrap_err();
        let is_named = matches!(&error, HistoryError::Damaged { path: p, .. } if *p == path);
        assert!(is_named, "{error}");
    }
}

#[test]
fn catch_up_chunks_carry_valid_consistency_proofs() {
    use wattle_formats::log::proof::verify_consistency;
    use wattle_formats::log::tree::{Tree, leaf_hash};
    let folder = tempfile::tempdir().unwrap();
    let mut history = History::open(folder.path()).unwrap();
    history.append(0, &leaves(0..1_000)).unwrap();
    for size in [1, 255, 256, 700, 1_000] {
        let mut whole = Tree::new();
        for leaf in leaves(0..size) {
            whole.push(leaf_hash(&leaf));
        }
        let mut tree = Tree::new();
        while tree.size() < size {
            let piece = history.piece(tree.size(), size).unwrap();
            assert_eq!((piece.first, piece.size), (tree.size(), size));
            for leaf in &piece.leaves {
                tree.push(leaf_hash(leaf));
            }
            let root = tree.root();
            let end = tree.size();
            verify_consistency(end, &root, size, &whole.root(), &piece.proof).unwrap();
        }
        assert_eq!(tree.root(), whole.root());
    }
    // In the middle of a bundle, and one leaf that is as long as any may be.
    history
        .append(1_000, &[vec![7; 65_535], vec![8; 100]])
        .unwrap();
    assert_eq!(history.piece(1_000, 1_002).unwrap().leaves.len(), 1);
    assert_eq!(history.piece(900, 1_000).unwrap().leaves.len(), 100);
}

/// A directory in place of a file causes an I/O error, as a bad sector does.
fn make_unreadable(path: &Path) {
    fs::remove_file(path).unwrap();
    fs::create_dir(path).unwrap();
}

#[test]
fn unreadable_files_are_rewritten_during_replay() {
    let folder = tempfile::tempdir().unwrap();
    let mut history = History::open(folder.path()).unwrap();
    history.append(0, &leaves(0..600)).unwrap();
    history.publish(600, "note").unwrap();
    let bundle = folder.path().join("tile/entries/001");
    for path in [&bundle, &folder.path().join("checkpoint")] {
        make_unreadable(path);
    }
    let mut again = History::open(folder.path()).unwrap();
    again.append(0, &leaves(0..600)).unwrap();
    again.publish(600, "note").unwrap();
    check_export(folder.path(), 600, "note");
    assert!(folder.path().join("tile/entries/001.damaged").is_dir());
}

#[test]
fn partial_entry_bundle_is_skipped_if_the_full_bundle_is_unreadable() {
    let folder = tempfile::tempdir().unwrap();
    let mut history = History::open(folder.path()).unwrap();
    history.append(0, &leaves(0..600)).unwrap();
    make_unreadable(&folder.path().join("tile/entries/001"));
    history.publish(300, "note").unwrap();
    let there = |name: &str| folder.path().join(name).exists();
    assert!(there("checkpoint") && there("tile/0/001.p/44"));
    assert!(!there("tile/entries/001.p/44"));
}
