//! Checks an export's entries against its checkpoint by hashing alone, without checking signatures
//! or applying rules. This takes a fraction of the time of a full verification, and detects any
//! modified copy.

use crate::start::{aligned, path_in_log};
use wattle_formats::export::{Progress, Source, tile_bytes};
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::tiles::{
    TILE_WIDTH, TileBuilder, TileFile, TileKind, TilePath, parse_bundle, partials_of,
};

/// An export that does not match its checkpoint.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct ContentMismatch {
    /// The first modified entry, if it can be identified.
    pub entry: Option<u64>,
    /// What is wrong.
    pub reason: String,
}

impl From<String> for ContentMismatch {
    fn from(reason: String) -> ContentMismatch {
        ContentMismatch {
            entry: None,
            reason,
        }
    }
}

/// Hashes the entries of an export, from the first that it has, and compares them with its tiles
/// and its checkpoint.
///
/// # Errors
/// [`ContentMismatch`].
pub fn check(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    progress: &mut dyn FnMut(Progress),
) -> Result<(), ContentMismatch> {
    check_from(
        source,
        checkpoint,
        first_bundle(source)? * u64::from(TILE_WIDTH),
        progress,
    )
}

/// Like [`check`], for the entries from `first` onward.
///
/// # Errors
/// [`ContentMismatch`].
pub fn check_from(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    first: u64,
    progress: &mut dyn FnMut(Progress),
) -> Result<(), ContentMismatch> {
    check_part(source, checkpoint, first..checkpoint.size(), progress)
}

/// Like [`check`], for the bundles that hold a range of entries. A range that ends before the
/// checkpoint does is compared only with the hash tiles, which finds damage but not forgery.
///
/// # Errors
/// [`ContentMismatch`].
pub fn check_part(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    entries: std::ops::Range<u64>,
    progress: &mut dyn FnMut(Progress),
) -> Result<(), ContentMismatch> {
    let size = checkpoint.size();
    let width = u64::from(TILE_WIDTH);
    let mut builder = builder_at(source, checkpoint, entries.start.min(size))?;

    // The first mismatch between hash tiles and entries. Either side may be the damaged one.
    let mut differs = None;
    for index in builder.size() / width..entries.end.min(size).div_ceil(width) {
        let wanted = u16::try_from((size - index * width).min(width))
            .expect("a bundle is at most 256 leaves wide");
        let path = TilePath::new(TileKind::Entries, index, wanted).map_err(|e| e.to_string())?;
        let (path, bytes) = tile_bytes(source, path)?;
        let leaves = parse_bundle(&bytes, path.width()).map_err(|e| format!("{path}: {e}"))?;
        for leaf in leaves.into_iter().take(usize::from(wanted)) {
            builder.push(leaf);
        }
        let found = compare(source, &builder.take_full())?;
        differs = differs.or(found);
        let done = builder.size();
        progress(Progress { done, of: size });
    }

    if builder.size() < size {
        return differs.map_or(Ok(()), Err);
    }
    let found = compare(source, &builder.partials())?;
    let differs = differs.or(found);

    let is_signed = builder.root() == *checkpoint.root();
    match differs {
        None if is_signed => Ok(()),
        None => Err(format!("the entries hash to {}", builder.root()).into()),
        Some(ContentMismatch { reason, .. }) if is_signed => {
            Err(format!("{reason}, although the entries match the signed checkpoint").into())
        }
        Some(changed) => Err(changed),
    }
}

/// The index of the export's first bundle, which can be above 0 in a cut export.
fn first_bundle(source: &dyn Source) -> Result<u64, ContentMismatch> {
    let paths = source.list().map_err(|error| error.to_string())?;
    let bundles = paths.iter().filter_map(|path| {
        let path: TilePath = path.parse().ok()?;
        (path.kind() == TileKind::Entries).then(|| path.index())
    });
    bundles
        .min()
        .ok_or_else(|| "there are no entries".to_owned().into())
}

/// Restores the tile builder from the hash tiles, at the start of the bundle that holds entry
/// `size`.
pub(crate) fn builder_at(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    size: u64,
) -> Result<TileBuilder, String> {
    let size = aligned(size);
    if size == 0 {
        return Ok(TileBuilder::default());
    }
    let open = |path: TilePath| {
        let kind = path.kind();
        let wide = path_in_log(kind, path.index(), checkpoint.size());
        let (_, mut bytes) = wide.and_then(|wide| tile_bytes(source, wide))?;
        bytes.truncate(usize::from(path.width()) * 32);
        Ok(TileFile { path, bytes })
    };
    let files: Result<Vec<TileFile>, String> = partials_of(size).map(open).collect();
    TileBuilder::resume(size, &files?).map_err(|error| error.to_string())
}

/// Finds the first of `files` that differs from the export's hash tile.
fn compare(
    source: &dyn Source,
    files: &[TileFile],
) -> Result<Option<ContentMismatch>, ContentMismatch> {
    for file in files {
        let TileKind::Hashes(level) = file.path.kind() else {
            continue;
        };
        let (path, bytes) = tile_bytes(source, file.path)?;
        if bytes.starts_with(&file.bytes) {
            continue;
        }
        let hashes = bytes.chunks(32).zip(file.bytes.chunks(32));
        let place = hashes.take_while(|(one, other)| one == other).count();
        let entry = (level == 0).then(|| file.path.leaves().start + place as u64);
        let reason = format!("{path} does not match the hashes of its entries");
        return Ok(Some(ContentMismatch { entry, reason }));
    }
    Ok(None)
}
