//! Turns a park's archives back into an ordinary export, which any verifier can check.

use super::Head;
use super::stored::unpack;
use crate::Error;
use crate::manifest::{Manifest, Segment};
use crate::store::Store;
use serde::Serialize;
use std::fs;
use std::path::{Path, PathBuf};
use tr::tr;
use wattle_client::durable;
use wattle_formats::export::{self, Source as _, tile_bytes};
use wattle_formats::log::{Policy, TilePath};
use wattle_verify::directory::Directory;
use wattle_verify::recovery::Lineage;

/// What [`extract`] wrote.
#[derive(Debug, Default, Serialize)]
pub struct Extracted {
    /// The current history, and any that the regulator stopped following.
    pub exports: Vec<PathBuf>,
    /// Evidence files.
    pub evidence: Vec<PathBuf>,
}

/// Writes each history as `NAME/` with `NAME.policy`, and the evidence, to a new directory.
///
/// # Errors
/// If `out` is not empty, nothing is stored, or a file is inaccessible or damaged.
pub fn extract(store: &Store, park: &str, out: &Path) -> Result<Extracted, Error> {
    if fs::read_dir(out).is_ok_and(|mut entries| entries.next().is_some()) {
        return Err(Error::Input(tr!(
            "{0} already exists; export to an empty directory",
            out.display()
        )));
    }
    let manifest = Manifest::load(store, park)?.unwrap_or_default();
    let mut extracted = Extracted::default();
    for object in &manifest.evidence {
        let path = out
            .join("evidence")
            .join(object.key.rsplit('/').next().unwrap_or_default());
        write(&path, &object.read(store)?)?;
        extracted.evidence.push(path);
    }
    let abandoned = (1..)
        .map(|number| format!("abandoned-{number}"))
        .zip(&manifest.abandoned);
    for (name, segments) in [("export".to_owned(), &manifest.segments)]
        .into_iter()
        .chain(abandoned)
    {
        let directory = out.join(name);
        let Some(head) = write_history(store, segments, &directory)? else {
            continue;
        };
        let mut policies = manifest
            .policies
            .iter()
            .rev()
            .filter_map(|text| Policy::parse(text).ok());
        let policy = policies
            .find(|it| head.satisfies(it))
            .ok_or_else(|| Error::Manifest(park.to_owned()))?;
        write(
            &directory.with_extension("policy"),
            policy.to_string().as_bytes(),
        )?;

        // The voters are read from the export, which needs a checkpoint for that.
        let checkpoint = directory.join("checkpoint");
        write(&checkpoint, head.note.to_string().as_bytes())?;
        if !policy.evaluate(&head.note).unknown.is_empty() {
            let lineage = Lineage::read(&Directory::new(&directory)).ok();
            let own = lineage.and_then(|lineage| lineage.policy());
            write(&checkpoint, head.note_for(&policy, own.as_ref()).as_bytes())?;
        }
        extracted.exports.push(directory);
    }
    if extracted.exports.is_empty() && extracted.evidence.is_empty() {
        return Err(Error::Input(tr!(
            "the store has no verified checkpoint of park {0}; run: wattle region sync --roster \
             FILE --store LOCATION",
            park
        )));
    }
    Ok(extracted)
}

/// Writes the tiles up to the last signed checkpoint, and returns it.
fn write_history(
    store: &Store,
    segments: &[Segment],
    directory: &Path,
) -> Result<Option<Head>, Error> {
    let mut last = None;
    for segment in segments.iter().rev() {
        let damaged = || Error::Damaged(segment.archive.key.clone());
        let archive = unpack(store, segment)?;
        if let Ok((note, checkpoint)) = export::checkpoint(&archive) {
            write(
                &directory.join(format!("checkpoints/{}", segment.to)),
                note.to_string().as_bytes(),
            )?;
            last.get_or_insert(Head { note, checkpoint });
        }
        let Some(head) = &last else { continue };
        let names = archive.list().map_err(|_| damaged())?;
        for path in names
            .iter()
            .filter_map(|name| name.parse::<TilePath>().ok())
        {
            if path.is_full() || segment.to == head.size() {
                let (_, bytes) = tile_bytes(&archive, path).map_err(|_| damaged())?;
                write(&directory.join(path.to_string()), &bytes)?;
            }
        }
    }
    Ok(last)
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    let parent = path.parent().map_or(Ok(()), durable::create_folder);
    parent
        .and_then(|()| fs::write(path, bytes))
        .map_err(|error| Error::access(path, error))
}
