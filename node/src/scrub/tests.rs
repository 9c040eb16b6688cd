//! Damaged files are restored byte for byte, and only from proven leaves.

use std::fs;
use std::path::Path;

use super::*;
use crate::history::History;
use wattle_formats::log::tiles::files_of;

/// More than a full tile of level 1, and a few bundles after it.
const LARGE: u64 = 66_500;

fn history(folder: &Path, size: u64, seed: u8) -> History {
    let mut history = History::open(folder).unwrap();
    let leaves = Vec::from_iter((0..size).map(|it| [&it.to_be_bytes()[..], &[seed]].concat()));
    history.append(0, &leaves).unwrap();
    history
}

/// A checker whose only peer has this history.
fn checker(peer: Option<History>) -> Checker {
    Checker {
        scrub: Arc::default(),
        fetch: Box::new(move |tree, size, root| {
            let piece = peer.as_ref()?.piece(tree.size(), size).ok()?;
            piece.prove(tree, size, root).ok().map(|_| piece.leaves)
        }),
        retried: None,
    }
}

fn pass(checker: &mut Checker, history: &History) -> u64 {
    let mut files = history.full_files();
    (0..files.bundles()).for_each(|bundle| _ = checker.check(&mut files, bundle));
    checker.retry(&mut files);
    checker.scrub.damaged()
}

fn full_files(folder: &Path, size: u64) -> Vec<Option<Vec<u8>>> {
    let paths = files_of(size).filter(TilePath::is_full);
    paths
        .map(|it| fs::read(folder.join(it.to_string())).ok())
        .collect()
}

fn flip(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    bytes[70] ^= 1;
    fs::write(path, bytes).unwrap();
}

#[test]
fn every_kind_of_history_file_corruption_is_repaired_from_a_peer() {
    let own = tempfile::tempdir().unwrap();
    let other = tempfile::tempdir().unwrap();
    let peer = history(other.path(), LARGE, 0);
    let history = history(own.path(), LARGE, 0);
    let mut checker = checker(Some(peer));
    let intact = full_files(other.path(), LARGE);
    let path = |name: &str| own.path().join("tile").join(name);
    let damages: [&dyn Fn(); 6] = [
        &|| flip(&path("entries/001")),
        &|| fs::write(path("entries/258"), "").unwrap(),
        &|| ["0/007", "entries/007"].map(|it| flip(&path(it)))[0],
        // A directory in place of a file causes an I/O error, as a bad sector does.
        &|| {
            fs::remove_file(path("entries/009")).unwrap();
            fs::create_dir(path("entries/009")).unwrap();
        },
        &|| {
            flip(&path("1/000"));
            fs::remove_file(path("entries/005")).unwrap();
        },
        &|| fs::remove_dir_all(path("")).unwrap(),
    ];
    for (case, damage) in damages.iter().enumerate() {
        let before = history.repaired();
        damage();
        assert_eq!(pass(&mut checker, &history), 0, "{case}");
        assert!(full_files(own.path(), LARGE) == intact, "{case}");
        assert!(history.repaired() > before, "{case}");
    }
}

#[test]
fn a_hash_tile_is_repaired_without_a_peer() {
    let folder = tempfile::tempdir().unwrap();
    let history = history(folder.path(), 1_000, 0);
    let intact = full_files(folder.path(), 1_000);
    flip(&folder.path().join("tile/0/002"));
    assert_eq!(pass(&mut checker(None), &history), 0);
    assert_eq!(full_files(folder.path(), 1_000), intact);
}

#[test]
fn corrupt_entry_bundle_without_a_valid_peer_copy_is_not_served_until_restored() {
    let own = tempfile::tempdir().unwrap();
    let other = tempfile::tempdir().unwrap();
    let liar = history(other.path(), 1_000, 1);
    let history = history(own.path(), 1_000, 0);
    let mut checker = checker(Some(liar));
    let name = "tile/entries/001";
    let file = own.path().join(name);
    let path = name.parse::<TilePath>().unwrap();
    let intact = fs::read(&file).unwrap();
    flip(&file);
    for _ in 0..2 {
        assert_eq!(pass(&mut checker, &history), 1);
        assert_eq!(checker.scrub.first_damaged(), Some(path));
        assert_eq!(history.reader().tile(&path).unwrap(), None);
    }
    assert!(own.path().join("tile/entries/001.damaged").is_file());
    fs::write(&file, &intact).unwrap();
    assert_eq!(pass(&mut checker, &history), 0);
    assert_eq!(history.repaired(), 0);
}

#[test]
fn the_partial_files_of_the_published_checkpoint_are_repaired() {
    let folder = tempfile::tempdir().unwrap();
    let mut history = history(folder.path(), 300, 0);
    history.publish(290, "note").unwrap();
    let file = folder.path().join("tile/entries/001.p/34");
    let intact = fs::read(&file).unwrap();
    flip(&file);
    for partial in history.published_partials() {
        history.full_files().repair_partial(&partial).unwrap();
    }
    assert_eq!((fs::read(&file).unwrap(), history.repaired()), (intact, 1));
}
