//! A full round of a backup: it copies the new entries, and replays them with every check.

use std::fs::File;
use std::path::{Path, PathBuf};

use serde::Serialize;
use tr::tr;
use wattle_client::export::tail::{self, Tail};
use wattle_client::retrying;
use wattle_client::{Client, export};
use wattle_formats::batch::SignedHeader;
use wattle_formats::entry::Entry;
use wattle_formats::export::{Entries, Source as _, unsealed};
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::log::Policy;
use wattle_state::ledger::{Ledger, begins_batch};
use wattle_verify::recovery::Lineage;
use wattle_verify::{Verified, content};
use wattle_words::terminal::line;

use super::generations::unsealed_entries;
use super::position::Position;
use crate::shared::client::park::Park;
use crate::shared::exports::replay::signed_entry;
use crate::shared::exports::verified;
use crate::shared::files::folder;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// Each run checks this many of the older entries for damage.
pub(super) const SCRUBBED_ENTRIES: u64 = 4_096;

#[derive(Debug, Serialize)]
pub(super) struct BackupSummary<'a> {
    folder: &'a Path,
    size: u64,
    root: Hash,
    sealed: u64,
    /// The sealed size of the previous backup, or 0.
    previous: u64,
    transferred: u64,
}

pub(super) fn save<'a>(
    out: &'a Path,
    options: export::Options,
    client: &Client,
    park: &Park<'_>,
) -> Result<BackupSummary<'a>, Failure> {
    let settings = park.settings;
    let data = park.settings.data_dir()?;
    folder::create(out)?;
    let state = state_file(out, data);
    let _lock = lock(out, data)?;

    let earlier = retrying::read_to_string(out.join("checkpoint")).ok();
    let exported = export::export_with(client, out, options);
    if let Err(export::ExportError::Diverged { .. }) = exported {
        // The cause may be damage to the backup rather than another ledger.
        verify(out, Some(&park.genesis), None)?;
    }
    let exported =
        exported.map_err(|error| crate::shared::client::restore::failure(error, out, settings))?;
    // Every backup has the same layout, even before a month's end gives it a checkpoint to retain.
    folder::create(&out.join("checkpoints"))?;
    let is_resumed = state.exists();
    let check = || verify_increment(out, &park.genesis, &state);
    // The saved state is only a cache, which may be damaged or belong to another disk.
    let checked = check().or_else(|failure| {
        if is_resumed && retrying::remove_file(&state).is_ok() {
            check()
        } else {
            Err(failure)
        }
    });
    let checked = checked.and_then(|ledger| {
        let files = verified::open(out, [])?;
        let sealed = Entries::open_partial(&files)?.starting_at(exported.previous);
        let sealed = sealed.map_while(|read| Some(read.ok()?.entry));
        keeps_unsealed(out, exported.previous, sealed, &ledger).map(|()| ledger)
    });
    if let (Err(_), Some(note)) = (&checked, &earlier) {
        export::revert(out, note, &exported.checkpoint)?;
    }
    let ledger = save_unsealed(client, out, checked?)?;
    Position::of(&ledger, exported.checkpoint.size()).write(&state)?;
    Ok(BackupSummary {
        folder: out,
        size: ledger.size(),
        root: ledger.root(),
        sealed: exported.checkpoint.size(),
        previous: exported.previous,
        transferred: exported.transferred,
    })
}

/// Where the replayed state of a backup is cached.
pub(super) fn state_file(out: &Path, data_dir: &Path) -> PathBuf {
    let place = out
        .canonicalize()
        .or_else(|_| std::path::absolute(out))
        .unwrap_or_default();
    let name = sha256(&[place.as_os_str().as_encoded_bytes()]).to_string();
    data_dir.join(format!("backup-{}.state", &name[..16]))
}

/// Makes the rounds of one backup take turns.
pub(super) fn lock(out: &Path, data_dir: &Path) -> Result<File, Failure> {
    let path = state_file(out, data_dir).with_extension("lock");
    let lock = retrying::create(&path).and_then(|file| file.lock().map(|()| file));
    lock.map_err(|error| Failure::file("write", &path, &error))
}

impl BackupSummary<'_> {
    pub(super) fn print(&self, output: &mut Output<'_>) -> Result<(), Failure> {
        let text = tr!(
            "backed up and verified {0} entries ({1} sealed) in {2}\nroot {3}",
            self.size,
            self.sealed,
            self.folder.display(),
            self.root
        );
        output.print(self, |writer| line(writer, &text))
    }
}

/// Fails if the node's `entries` from `first` on contradict the backup's unsealed ones, which may
/// be their only copy. A difference without a signature is only damage to the backup.
fn keeps_unsealed(
    backup: &Path,
    first: u64,
    entries: impl Iterator<Item = Entry>,
    ledger: &Ledger,
) -> Result<(), Failure> {
    let kept = unsealed_entries(|name| Ok(retrying::read(backup.join(name)).ok()), first);
    let end = first + kept.len() as u64;
    for ((index, kept), entry) in (first..).zip(kept).zip(entries) {
        match (Entry::decode(&kept), entry) {
            (Ok(Entry::Recovery(_)), Entry::Recovery(_)) => {}
            (_, Entry::Recovery(_)) => return Err(verified::discarded_entries_failure(index, end)),
            (Ok(Entry::Batch { header, .. }), entry) if is_other_batch(&header, &entry, ledger) => {
                return Err(Failure::new(
                    Exit::Verification,
                    tr!(
                        "the node has lost the backup's entries {0} to {1}",
                        index,
                        end - 1
                    ),
                    tr!("keep that directory, and restore the park from it"),
                ));
            }
            _ => {}
        }
    }
    Ok(())
}

fn is_other_batch(header: &[u8], entry: &Entry, ledger: &Ledger) -> bool {
    let is_signed = |signed: SignedHeader| {
        let node = ledger.members().node(signed.body().node);
        node.is_some_and(|node| {
            node.batch
                .verify(&signed.message(), signed.signature())
                .is_ok()
        })
    };
    !matches!(entry, Entry::Batch { header: own, .. } if own == header)
        && SignedHeader::parse(header).is_ok_and(is_signed)
}

/// Verifies the sealed part of a backup, and returns its ledger.
pub(super) fn verify(
    path: &Path,
    genesis: Option<&Genesis>,
    policy: Option<Policy>,
) -> Result<Ledger, Failure> {
    let (directory, found) = open(path, genesis)?;
    let policy = policy.unwrap_or_else(|| own_policy(&directory, &found));
    Ok(ledger_of(verified::verify_full_export(
        &directory, &policy, None, None,
    )?))
}

/// Verifies the entries since the run that left `state`, and the next few of the older ones.
fn verify_increment(path: &Path, genesis: &Genesis, state: &Path) -> Result<Ledger, Failure> {
    let (mut directory, _) = open(path, Some(genesis))?;
    let resumed = verified::resume(&mut directory, Some(state))?;
    let progress = state.with_extension("progress");
    let kept = retrying::read_to_string(&progress)
        .ok()
        .filter(|_| resumed.is_some());
    let kept = kept.and_then(|text| {
        let (next, policy) = text.split_once('\n')?;
        Some((next.parse::<u64>().ok()?, policy.parse::<Policy>().ok()?))
    });
    let (next, policy) = kept.unwrap_or_else(|| (0, own_policy(&directory, genesis)));
    let known = resumed.as_ref().map_or(0, |resumed| resumed.ledger.size());
    let mut checked = verified::starting_at(&directory, &policy, resumed, None, known, None)?;
    let next = if next < known { next } else { 0 };
    if let Some(ledger) = checked.ledger.as_ref().filter(|_| known > 0) {
        content::check_part(
            &directory,
            &ledger.checkpoint(),
            next..next + SCRUBBED_ENTRIES,
            &mut |_| {},
        )
        .map_err(|error| {
            Failure::of(
                Exit::Verification,
                &error,
                tr!("back up to a new directory"),
            )
        })?;
    }
    verified::keep_state(state, &mut checked)?;
    let text = format!("{}\n{policy}", next + SCRUBBED_ENTRIES);
    folder::replace(&progress, text.as_bytes())?;
    Ok(ledger_of(checked))
}

fn open(
    path: &Path,
    genesis: Option<&Genesis>,
) -> Result<(wattle_region::archive::Files, Genesis), Failure> {
    let directory = verified::open(path, [])?;
    let found = wattle_formats::export::genesis(&directory).map_err(|error| {
        let next =
            tr!("keep that directory, and back up to a new one; to restore, use another backup");
        Failure::from(error).with_next(next)
    })?;
    if genesis.is_some_and(|genesis| *genesis != found) {
        let what = tr!("{} belongs to another park", path.display());
        return Err(Failure::new(
            Exit::Verification,
            what,
            tr!("choose another --data-dir"),
        ));
    }
    Ok((directory, found))
}

/// The voters that follow from the genesis. If this scan fails, the verification names the damage.
fn own_policy(directory: &wattle_region::archive::Files, genesis: &Genesis) -> Policy {
    let followed = Lineage::read(directory)
        .ok()
        .and_then(|lineage| lineage.policy());
    followed.unwrap_or_else(|| genesis.policy())
}

fn ledger_of(verified: Verified) -> Ledger {
    let mut ledger = verified
        .ledger
        .expect("a verification that passes yields its ledger");
    ledger.verify_signatures();
    ledger
}

/// Replays a backup's unsealed entries, if it has any.
pub(super) fn with_unsealed(backup: &Path, mut ledger: Ledger) -> Result<Ledger, Failure> {
    let path = backup.join(unsealed::FILE);
    let files = verified::open(backup, [])?;
    let bytes = tail::joined(|name| files.read(name, usize::MAX));
    let Some(bytes) = bytes.map_err(|error| Failure::file("read", &path, &error))? else {
        return Ok(ledger);
    };
    let damaged = || {
        Failure::new(
            Exit::Verification,
            tr!("{} is damaged", path.display()),
            tr!(
                "use another backup, or move this file away to continue from the last sealed entry"
            ),
        )
    };
    let leaves = unsealed::decode(&bytes, ledger.size()).ok_or_else(damaged)?;
    for batch in leaves.chunk_by(|_, next| !begins_batch(next)) {
        ledger.apply_leaves(batch).map_err(|_| damaged())?;
    }
    Ok(ledger)
}

/// Fetches the signed entries after the checkpoint, derives the others, and saves them all.
fn save_unsealed(client: &Client, out: &Path, mut ledger: Ledger) -> Result<Ledger, Failure> {
    let status = client.status()?;
    let first = ledger.size();
    let kept = with_unsealed(out, ledger.clone()).ok();
    let invalid = || {
        Failure::new(
            Exit::Verification,
            tr!(
                "the node's unsealed entries failed verification, so only sealed entries were saved"
            ),
            tr!("try again, or use another node"),
        )
    };
    let mut signed = Vec::new();
    let mut next = first;
    while next < status.tree_size {
        let page = client.entries(next, status.tree_size - next)?.entries;
        if page.is_empty() {
            return Err(invalid());
        }
        next += page.len() as u64;
        signed.extend(page.iter().filter_map(signed_entry));
    }
    let mut leaves = Vec::new();
    for batch in signed.chunk_by(|_, next| !next.begins_batch()) {
        leaves.extend(
            ledger
                .replay_entries(batch.iter())
                .map_err(|_| invalid())?
                .leaves,
        );
    }
    if first < status.tree_size && ledger.root() != status.root {
        return Err(invalid());
    }

    let entries = leaves.iter().map_while(|leaf| Entry::decode(leaf).ok());
    keeps_unsealed(out, first, entries, &ledger)?;
    // A lagging node never shortens a backup.
    if let Some(kept) = kept.filter(|kept| kept.size() > ledger.size()) {
        return Ok(kept);
    }
    Tail::replace(out, first, leaves).map_err(|error| Failure::file("write", out, &error))?;
    Ok(ledger)
}
