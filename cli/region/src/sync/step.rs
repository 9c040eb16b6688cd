//! One step of a replay: authenticated entries up to a seal, held in memory as an increment.

use super::Head;
use super::tiles::{TileMap, Tiles, Unavailable, WIDTH};
use crate::status::Condition;
use std::io;
use std::time::Instant;
use wattle_formats::entry::Entry;
use wattle_formats::export::{Progress, Source};
use wattle_formats::log::Checkpoint;
use wattle_formats::log::tiles::{TileKind, parse_bundle, truncate};
use wattle_state::ledger::Ledger;
use wattle_verify::claim::Status;
use wattle_verify::prefix::verify_prefix;
use wattle_verify::start::files_from;

pub(super) struct Step {
    pub(super) from: u64,
    pub(super) end: Checkpoint,
    /// The checkpoint that the entries lead to. It is `end` only in the last step.
    note: String,
    is_last: bool,
    /// Compressed, because a month's final settlement is large and has no seal to stop at.
    files: TileMap,
}

impl Step {
    /// Reads up to `head`, or to the first seal after the budget or the deadline, or to the
    /// last seal before a file that is unavailable.
    pub(super) fn fetch(
        tiles: &mut Tiles<'_>,
        head: &Head,
        from: u64,
        budget: u64,
        deadline: Instant,
    ) -> Result<Step, Unavailable> {
        let tip = head.tip();
        let mut to = head.size();
        let mut bundles = Vec::new();
        let mut bytes = 0;
        let mut sealed = None;
        for index in from / WIDTH..tip.0.div_ceil(WIDTH) {
            let (path, bundle) = match (tiles.bundle(tip, index), sealed) {
                (Ok(found), _) => found,
                // What was read is kept, and the next step reports the missing file.
                (Err(_), Some(size)) => {
                    to = size;
                    break;
                }
                (Err(unavailable), None) => return Err(unavailable),
            };
            bytes += bundle.len() as u64;
            let leaves = parse_bundle(&bundle, path.width()).unwrap_or_default();
            let last = leaves
                .iter()
                .rposition(|leaf| matches!(Entry::decode(leaf), Ok(Entry::Seal { .. })));
            let own = last.map(|last| index * WIDTH + last as u64 + 1);
            let own = own.filter(|size| *size > from && path.leaves().end < tip.0);
            sealed = own.or(sealed);
            bundles.push(compress(&bundle));
            if let Some(size) = own.filter(|_| bytes >= budget || Instant::now() >= deadline) {
                to = size;
                break;
            }
        }
        let end = Checkpoint::new(head.checkpoint.origin(), to, tiles.root_at(tip, to)?);
        let end = end.expect("a prefix of a checkpoint is a checkpoint");
        let mut bundles = bundles.into_iter();
        let mut files = TileMap::new();
        for path in files_from(from, &end) {
            let bytes = match path.kind() {
                TileKind::Entries => {
                    let bundle = bundles.next().expect("every bundle was read");
                    if path.is_full() {
                        bundle
                    } else {
                        compress(&truncate(expand(&bundle), &path).expect("the bundle was parsed"))
                    }
                }
                TileKind::Hashes(_) => compress(&tiles.hashes(tip, path)?),
            };
            files.insert(path, bytes);
        }
        tiles.release(tip, to);
        Ok(Step {
            from,
            end,
            note: head.note.to_string(),
            is_last: to == tip.0,
            files,
        })
    }

    pub(super) fn verify(
        &self,
        opening: Option<Ledger>,
        progress: &mut dyn FnMut(Progress),
    ) -> Result<Ledger, Condition> {
        verify_prefix(self, opening, &self.end, progress).map_err(|finding| match finding.status {
            Status::Failed => Condition::Rejected {
                check: finding.claim.to_owned(),
                entry: finding.entry,
                reason: finding.reason,
            },
            // All files are present, so only an entry of a newer format stops a check.
            _ => Condition::NewerFormat,
        })
    }

    /// Passes the verified entries on.
    pub(super) fn each_entry(&self, mut take: impl FnMut(u64, &[u8], &Entry)) {
        for (path, bundle) in self
            .files
            .iter()
            .filter(|(path, _)| path.kind() == TileKind::Entries)
        {
            let bundle = expand(bundle);
            let leaves = parse_bundle(&bundle, path.width()).expect("the bundle was verified");
            for (index, leaf) in path
                .leaves()
                .zip(leaves)
                .filter(|(index, _)| *index >= self.from)
            {
                take(
                    index,
                    leaf,
                    &Entry::decode(leaf).expect("the entry was verified"),
                );
            }
        }
    }

    /// Packs the step. Nobody signed the end of an intermediate one, so it has no `checkpoint`.
    pub(super) fn pack(&self) -> io::Result<Vec<u8>> {
        if self.is_last {
            return crate::archive::pack(self, self.from, Vec::new());
        }
        let mut writer = wattle_archive::Writer::new(Vec::new());
        for (path, bytes) in &self.files {
            writer.file(&path.to_string(), &expand(bytes))?;
        }
        writer.finish()
    }
}

impl Source for Step {
    fn read(&self, path: &str, _: usize) -> io::Result<Option<Vec<u8>>> {
        Ok(match path {
            "checkpoint" => self.is_last.then(|| self.note.clone().into_bytes()),
            _ => path
                .parse()
                .ok()
                .and_then(|path| self.files.get(&path))
                .map(|it| expand(it)),
        })
    }

    fn list(&self) -> io::Result<Vec<String>> {
        Ok(self.files.keys().map(ToString::to_string).collect())
    }
}

fn compress(bytes: &[u8]) -> Vec<u8> {
    let packed = zstd::bulk::compress(bytes, 1).expect("compression in memory cannot fail");
    // The buffer has room for the uncompressed size, so only a copy is small.
    packed.as_slice().to_vec()
}

fn expand(packed: &[u8]) -> Vec<u8> {
    zstd::decode_all(packed).expect("this process compressed it")
}
