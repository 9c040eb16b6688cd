//! Reads the leaves of an export on disk, without verifying them.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::{Context, bail};
use wattle_formats::entry::Entry;
use wattle_formats::export::Source;
use wattle_formats::genesis::Genesis;
use wattle_formats::log::tiles::{TILE_WIDTH, TileKind, TilePath, parse_bundle};
use wattle_formats::log::{Checkpoint, Note};
use wattle_ordered::Map;

/// A folder with `checkpoint` and `tile/`, opened for reading.
#[derive(Debug)]
pub(crate) struct Export {
    folder: PathBuf,
    checkpoint: Checkpoint,
    genesis: Genesis,
}

impl Export {
    /// Opens the export in a folder.
    ///
    /// # Errors
    /// If checkpoint or genesis cannot be read.
    pub(crate) fn open(folder: &Path) -> anyhow::Result<Self> {
        let path = folder.join("checkpoint");
        let note = fs::read_to_string(&path).with_context(|| {
            format!(
                "cannot read {}; specify an export directory",
                path.display()
            )
        })?;
        let checkpoint = Checkpoint::parse(Note::parse(note.as_bytes())?.text())?;
        let first = bundle(folder, checkpoint.size(), 0)?;
        let leaf = first.first().context("the log is empty")?;
        let Entry::Genesis(signed) = Entry::decode(leaf)? else {
            bail!("the log does not begin with a genesis");
        };
        let genesis = Genesis::parse(&signed)?;
        Ok(Self {
            folder: folder.to_owned(),
            checkpoint,
            genesis,
        })
    }

    /// The park's genesis.
    #[must_use]
    pub(crate) fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// Calls `take` with each entry in order.
    ///
    /// # Errors
    /// If a bundle cannot be read, or `take` fails.
    pub(crate) fn entries(
        &self,
        mut take: impl FnMut(Entry) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let size = self.checkpoint.size();
        for index in 0..size.div_ceil(u64::from(TILE_WIDTH)) {
            for leaf in bundle(&self.folder, size, index)? {
                take(Entry::decode(&leaf)?)?;
            }
        }
        Ok(())
    }
}

fn bundle(folder: &Path, size: u64, index: u64) -> anyhow::Result<Vec<Vec<u8>>> {
    let width = u64::from(TILE_WIDTH);
    let leaves = u16::try_from((size - index * width).min(width))?;
    let path = TilePath::new(TileKind::Entries, index, leaves)?.to_string();
    let bytes = fs::read(folder.join(&path)).with_context(|| format!("no {path}"))?;
    let leaves = parse_bundle(&bytes, leaves)?;
    Ok(leaves.into_iter().map(<[u8]>::to_vec).collect())
}

/// An export in memory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Files(pub Map<String, Vec<u8>>);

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

pub(crate) fn copy_tree(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_tree(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}
