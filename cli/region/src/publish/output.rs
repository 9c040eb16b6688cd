//! Brings a directory or bucket up to date, and recovers from an interrupted publication.
//!
//! Each file is replaced atomically, and `_SUCCESS` exists only while all of them belong together.
//! The index records what reusable files were made from. An entry is dropped before its file is
//! touched, so a crash cannot leave a file that is wrongly taken as current.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_formats::hash::{Hash, sha256};
use wattle_market::interval::Timestamp;
use wattle_ordered::Set;

use crate::Error;
use crate::store::Store;
use crate::survey::concurrently;

const INDEX: &str = "_index.json";
const SUCCESS: &str = "_SUCCESS";
const TABLES: [&str; 6] = [
    "assets",
    "findings",
    "indicators",
    "intervals",
    "months",
    "parks",
];

pub(super) struct File<'a> {
    key: String,
    source: Option<Hash>,
    content: Box<dyn Fn() -> Result<Vec<u8>, Error> + Sync + 'a>,
}

impl<'a> File<'a> {
    pub(super) fn new(
        key: String,
        content: impl Fn() -> Result<Vec<u8>, Error> + Sync + 'a,
    ) -> File<'a> {
        File {
            key,
            source: None,
            content: Box::new(content),
        }
    }

    /// Lets later publications skip the file while the hash of its inputs stays the same.
    pub(super) fn made_from(self, source: Hash) -> File<'a> {
        File {
            source: Some(source),
            ..self
        }
    }
}

#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Changes {
    pub(super) written: usize,
    pub(super) unchanged: usize,
    pub(super) removed: usize,
}

#[derive(Default, Serialize, Deserialize)]
struct Index {
    /// The publication that started last.
    publication: Hash,
    sources: BTreeMap<String, Hash>,
}

impl Index {
    /// A damaged index only causes every file to be written again.
    fn read(out: &Store) -> Result<Option<Index>, Error> {
        Ok(out
            .get(INDEX)?
            .map(|bytes| serde_json::from_slice(&bytes).unwrap_or_default()))
    }

    fn bytes(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("an index has string keys")
    }
}

/// Writes `files`, removes stale ones, and then writes the `entry_points` that refer to them.
pub(super) fn write(
    out: &Store,
    now: Timestamp,
    files: Vec<File<'_>>,
    entry_points: Vec<File<'_>>,
) -> Result<Changes, Error> {
    let before = Index::read(out)?;
    let existing = out.list("")?;
    let foreign = existing
        .iter()
        .find(|key| !key.starts_with('.') && !key.starts_with(INDEX));
    if let (None, Some(key)) = (&before, foreign) {
        return Err(Error::Input(tr!(
            "--out is not an earlier publication and already contains {0}; choose an empty location",
            format!("{key:?}")
        )));
    }
    let sources = files
        .iter()
        .filter_map(|file| Some((file.key.clone(), file.source?)));
    let mut after = Index {
        sources: sources.collect(),
        ..Index::default()
    };
    after.publication = sha256(&[&now.0.to_le_bytes(), &after.bytes()]);
    let mut kept = Index {
        publication: after.publication,
        ..before.unwrap_or_default()
    };
    kept.sources.retain(|key, source| {
        after.sources.get(key) == Some(source) && existing.binary_search(key).is_ok()
    });
    out.delete(SUCCESS)?;
    out.put(INDEX, &kept.bytes())?;

    let wanted: Set<&str> = files
        .iter()
        .chain(&entry_points)
        .map(|file| file.key.as_str())
        .chain([INDEX, SUCCESS])
        .collect();
    let stale: Vec<_> = existing
        .iter()
        .filter(|key| is_stale(key, &wanted))
        .collect();
    let changed: Vec<_> = files
        .iter()
        .filter(|file| !kept.sources.contains_key(&file.key))
        .collect();
    let put = |file: &File<'_>| out.put(&file.key, &(file.content)()?);
    let written = concurrently(&changed, |_, file| put(file))
        .and_then(|_| stale.iter().try_for_each(|key| out.prune(key)))
        .and_then(|()| entry_points.iter().try_for_each(put));
    if Index::read(out)?.is_none_or(|index| index.publication != after.publication) {
        out.put(INDEX, &Index::default().bytes())?;
        out.delete(SUCCESS)?;
        return Err(Error::access(
            INDEX,
            tr!("another publication is writing to the same location"),
        ));
    }
    written?;
    out.put(INDEX, &after.bytes())?;
    out.put(SUCCESS, b"")?;
    Ok(Changes {
        written: changed.len() + entry_points.len(),
        unchanged: kept.sources.len(),
        removed: stale.len(),
    })
}

/// Only files with names that a publication writes are ever deleted.
fn is_stale(key: &str, wanted: &Set<&str>) -> bool {
    let temporary = key
        .rsplit_once(".tmp-")
        .filter(|(_, suffix)| !suffix.contains('/'));
    let target = temporary.map_or(key, |(target, _)| target);
    if wanted.contains(&target) {
        return temporary.is_some();
    }
    match (target.split_once('/'), target.rsplit_once('/')) {
        (Some(("heads", name)), _) => name.ends_with(".checkpoint"),
        (Some((table, _)), Some((_, name))) => {
            TABLES.contains(&table) && name.starts_with("part-") && name.ends_with(".parquet")
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &str = "intervals/month=2026-07/part-0.parquet";

    fn version(text: &'static str) -> Vec<File<'static>> {
        vec![File::new(KEY.into(), move || Ok(text.into())).made_from(sha256(&[text.as_bytes()]))]
    }

    #[test]
    fn interrupted_publication_has_no_success_marker_until_the_next_run_repairs_it() {
        let scratch = tempfile::tempdir().unwrap();
        let out = &Store::open(scratch.path().to_str().unwrap()).unwrap();
        let publish = |text, last| write(out, Timestamp(0), version(text), last);
        publish("old", vec![]).unwrap();
        let crash = File::new("index.html".into(), || Err(Error::Conflict));
        let rival = File::new("index.html".into(), || {
            write(out, Timestamp(1), version("rival"), vec![]).map(|_| vec![])
        });
        for interruption in [crash, rival] {
            publish("new", vec![interruption]).unwrap_err();
            assert_eq!(out.get(SUCCESS).unwrap(), None);
            out.put(&format!("{KEY}.tmp-1f"), b"half").unwrap();
            assert_eq!(publish("old", vec![]).unwrap().removed, 1);
            assert_eq!(out.get(KEY).unwrap().unwrap(), b"old");
            assert!(out.get(SUCCESS).unwrap().is_some());
        }
    }
}
