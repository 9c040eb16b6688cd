//! Stores full bundles either as they are or with gzip. While both files exist, the plain one
//! counts.

use std::cell::RefCell;
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use wattle_formats::export::{FILE_BYTES_MAX, gzip};
use wattle_formats::log::tiles::{TILE_WIDTH, TileFile, TileKind, TilePath};

use super::FullFiles;
use crate::folder;

const SETTING: &str = "WATTLE_HISTORY";
/// Unpacking pauses while less than this is free.
const FREE_BYTES_MIN: u64 = 1 << 30;

thread_local! {
    static RANGE_READER: RefCell<gzip::RangeReader> = RefCell::default();
}

/// The form in which full bundles are written, and to which older ones are converted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BundleStorage {
    Plain,
    Gzip,
}

/// A full bundle that can be read in parts.
pub(crate) enum StoredBundle {
    Plain(File),
    Packed(Vec<u8>),
    Unpacked(Vec<u8>),
}

impl BundleStorage {
    /// Writes a new full file.
    pub(super) fn write(self, history: &Path, file: &TileFile) -> io::Result<()> {
        match gzip::path_of(&file.path) {
            Some(name) if self == BundleStorage::Gzip => {
                folder::write_durably(&history.join(name), &gzip::compress_blocks(&file.bytes))
            }
            _ => folder::write_durably(&history.join(file.path.to_string()), &file.bytes),
        }
    }

    pub(crate) fn from_environment() -> anyhow::Result<BundleStorage> {
        match std::env::var(SETTING).unwrap_or_default().as_str() {
            "" | "plain" => Ok(BundleStorage::Plain),
            "gzip" => Ok(BundleStorage::Gzip),
            other => anyhow::bail!("invalid {SETTING} {other:?}: expected plain or gzip"),
        }
    }
}

fn bundle_path(index: u64) -> io::Result<TilePath> {
    TilePath::new(TileKind::Entries, index, TILE_WIDTH).map_err(io::Error::other)
}

/// A file's content, in whichever form it is stored.
pub(super) fn read(history: &Path, path: &TilePath) -> io::Result<Option<Vec<u8>>> {
    let plain = || folder::read_if_there(&history.join(path.to_string()));
    let Some(name) = gzip::path_of(path) else {
        return plain();
    };
    if let Some(bytes) = plain()? {
        return Ok(Some(bytes));
    }
    match folder::read_if_there(&history.join(name))? {
        Some(packed) => gzip::decompress(&packed, FILE_BYTES_MAX).map(Some),
        // It may have been unpacked meanwhile.
        None => plain(),
    }
}

/// Renames a damaged file in both of its forms.
pub(super) fn set_aside(history: &Path, path: &TilePath) -> io::Result<()> {
    let mut names = gzip::path_of(path).into_iter().chain([path.to_string()]);
    names.try_for_each(|name| folder::set_aside(&history.join(name)))
}

impl StoredBundle {
    pub(super) fn open(history: &Path, index: u64) -> io::Result<StoredBundle> {
        let path = bundle_path(index)?;
        let plain = || File::open(history.join(path.to_string())).map(StoredBundle::Plain);
        let packed =
            || fs::read(history.join(format!("{path}{}", gzip::SUFFIX))).map(StoredBundle::Packed);
        plain().or_else(|_| packed()).or_else(|_| plain())
    }

    pub(crate) fn read(&mut self, range: Range<usize>) -> io::Result<Vec<u8>> {
        match self {
            StoredBundle::Plain(file) => {
                let mut bytes = vec![0; range.len()];
                file.read_exact_at(&mut bytes, range.start as u64)?;
                Ok(bytes)
            }
            StoredBundle::Packed(packed) => {
                if let Some(bytes) =
                    RANGE_READER.with_borrow_mut(|reader| reader.read(packed, range.clone()))
                {
                    return Ok(bytes);
                }
                // A file from a backup has no blocks.
                *self = StoredBundle::Unpacked(gzip::decompress(packed, FILE_BYTES_MAX)?);
                self.read(range)
            }
            StoredBundle::Unpacked(bytes) => Ok(bytes
                .get(range)
                .ok_or(io::ErrorKind::UnexpectedEof)?
                .to_vec()),
        }
    }
}

impl FullFiles {
    /// Converts a bundle that has just passed its check. The old file is deleted only once the new
    /// one is synced, and reads back the same. Returns whether there was anything to convert.
    pub(crate) fn convert(&self, index: u64, storage: BundleStorage) -> io::Result<bool> {
        let path = bundle_path(index)?;
        let plain = self.folder.join(path.to_string());
        let packed = self.folder.join(format!("{path}{}", gzip::SUFFIX));
        let (old, new) = match storage {
            BundleStorage::Plain => (packed, plain),
            BundleStorage::Gzip => (plain, packed),
        };
        let is_crowded =
            || folder::free_bytes(&self.folder).is_some_and(|free| free < FREE_BYTES_MIN);
        if !old.exists() {
            return Ok(false);
        }
        if storage == BundleStorage::Plain && is_crowded() {
            return Err(io::Error::other(
                "unpacking is paused while less than 1 GiB is free",
            ));
        }

        let content = read(&self.folder, &path)?.ok_or(io::ErrorKind::NotFound)?;
        let copy = match storage {
            BundleStorage::Plain => {
                folder::write_durably(&new, &content).and_then(|()| fs::read(&new))
            }
            BundleStorage::Gzip => folder::write_durably(&new, &gzip::compress_blocks(&content))
                .and_then(|()| gzip::decompress(&fs::read(&new)?, FILE_BYTES_MAX)),
        };

        if copy? != content {
            fs::remove_file(new)?;
            return Err(io::Error::other("the copy differs from the original"));
        }
        fs::remove_file(old).map(|()| true)
    }

    /// Renames a damaged file, so that it is not served.
    pub(crate) fn set_aside(&self, path: &TilePath) -> io::Result<()> {
        set_aside(&self.folder, path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::History;

    fn history(folder: &Path) -> (History, Vec<u8>) {
        let mut history = History::open(folder).unwrap();
        let leaves = Vec::from_iter((0..=300_u16).map(|number| number.to_le_bytes().repeat(100)));
        history.append(0, &leaves).unwrap();
        (history, fs::read(folder.join("tile/entries/000")).unwrap())
    }

    #[test]
    fn new_bundles_are_written_only_in_the_chosen_form() {
        let folder = tempfile::tempdir().unwrap();
        let mut history = History::open(folder.path()).unwrap();
        history.storage = BundleStorage::Gzip;
        history.append(0, &vec![b"leaf".to_vec(); 300]).unwrap();

        let exists = |name| folder.path().join("tile/entries").join(name).exists();
        assert_eq!(["000", "000.gz"].map(exists), [false, true]);
        assert_eq!(history.entry(7).unwrap().unwrap(), b"leaf");
    }

    #[test]
    fn a_conversion_recovers_from_every_state_that_a_power_cut_can_leave() {
        let states: [&[&str]; 5] = [
            &["000"],
            &["000", "000.gz.tmp"],
            &["000", "000.gz"],
            &["000.gz"],
            &["000.gz", "000.tmp"],
        ];
        for (names, storage) in states
            .into_iter()
            .flat_map(|names| [(names, BundleStorage::Gzip), (names, BundleStorage::Plain)])
        {
            let folder = tempfile::tempdir().unwrap();
            let (_, content) = history(folder.path());
            let file = |name: &str| folder.path().join("tile/entries").join(name);
            fs::remove_file(file("000")).unwrap();
            for name in names {
                let bytes = match *name {
                    "000" => content.clone(),
                    "000.gz" => gzip::compress_blocks(&content),
                    _ => b"torn".to_vec(),
                };
                fs::write(file(name), bytes).unwrap();
            }

            // A restart appends the same leaves again.
            let mut restarted = History::open(folder.path()).unwrap();
            let leaves = wattle_formats::log::tiles::parse_bundle(&content, TILE_WIDTH).unwrap();
            restarted
                .append(0, &Vec::from_iter(leaves.into_iter().map(<[u8]>::to_vec)))
                .unwrap();
            restarted.full_files().convert(0, storage).unwrap();

            restarted.full_files().check(0).unwrap();
            let part = StoredBundle::open(folder.path(), 0)
                .unwrap()
                .read(9_000..20_000);
            assert_eq!(part.unwrap(), content[9_000..20_000]);
            assert_eq!(restarted.entry(7).unwrap(), Some([7, 0].repeat(100)));
            let is_packed = storage == BundleStorage::Gzip;
            assert_eq!(
                [file("000.gz").exists(), !file("000").exists()],
                [is_packed; 2],
                "{names:?}"
            );
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_full_disk_leaves_the_original() {
        let folder = tempfile::tempdir().unwrap();
        let (history, _) = history(folder.path());
        std::os::unix::fs::symlink("/dev/full", folder.path().join("tile/entries/000.gz.tmp"))
            .unwrap();

        let error = history
            .full_files()
            .convert(0, BundleStorage::Gzip)
            .unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        history.full_files().check(0).unwrap();
    }

    #[test]
    fn a_damaged_bundle_is_taken_from_a_backup_only_if_the_root_proves_it() {
        let data = tempfile::tempdir().unwrap();
        let (own, mut content) = history(&data.path().join("history"));
        let backup = data.path().join("backup");
        let path = bundle_path(0).unwrap();
        let report = wattle_client::api::BackupReport {
            destination: backup.display().to_string(),
            ..wattle_client::api::BackupReport::default()
        };
        folder::write_whole(
            &data.path().join("backup-reports/service"),
            &serde_json::to_vec(&report).unwrap(),
        )
        .unwrap();
        own.full_files().convert(0, BundleStorage::Gzip).unwrap();
        fs::write(data.path().join("history/tile/entries/000.gz"), "damaged").unwrap();

        for is_true in [false, true] {
            content[500] ^= 1;
            folder::write_whole(
                &backup.join("tile/entries/000.gz"),
                &gzip::compress(&content),
            )
            .unwrap();
            assert_eq!(
                own.full_files().repair(&path, &mut |_, _, _| None).unwrap(),
                is_true
            );
            assert_eq!(own.full_files().check(0).is_ok(), is_true);
        }
    }
}
