//! Verification for every command that reads an export, and the files that it trusts.

mod history;
pub(crate) mod months;
mod policy_files;
pub(crate) mod shortcut;
pub(crate) mod stocks;

use std::fs;
use std::io::{self, IsTerminal as _, Read as _, Write as _};
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_archive::ArchiveError;
use wattle_archive::increment::first_entry;
use wattle_client::retrying;
use wattle_client::system;
use wattle_formats::export::Source;
use wattle_formats::export::{CHECKPOINT_BYTES_MAX, Progress, checkpoint, is_cut};
use wattle_formats::log::policy::Policy;
use wattle_region::archive::Files;
use wattle_verdict::verdict::status_text;
use wattle_verify::claim::{Claim, Finding, Report, Status};
use wattle_verify::resume::{self, Reading, Resumed};
use wattle_verify::{Context, Options, Verified, content, verify_in};
use wattle_words::language::translated;

use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};

pub(crate) use history::Records;
pub(crate) use policy_files::PolicyFiles;

/// Bytes read at once.
const PIECE_BYTES: usize = 64 * 1024;

/// Whether a path is a directory or a ZIP file, rather than a checkpoint or another small file.
pub(crate) fn is_export(path: &Path) -> bool {
    let mut magic = [0; 4];
    let mut read = || fs::File::open(path)?.read_exact(&mut magic);
    path.is_dir() || path.is_file() && read().is_ok() && magic == *b"PK\x03\x04"
}

/// Opens an export that is not an increment.
pub(crate) fn open<'a>(
    export: &Path,
    trusted: impl IntoIterator<Item = &'a PathBuf>,
) -> Result<Files, Failure> {
    let source = open_any(export, trusted)?;
    check_follows(&source, 0)?;
    Ok(source)
}

/// Reads the `--resume` file, if there is one, and prepares `source` to be verified from there.
pub(crate) fn resume(source: &mut Files, path: Option<&Path>) -> Result<Option<Resumed>, Failure> {
    let resumed = path.map(read).transpose()?.flatten();
    let known = resumed.as_ref().map_or(0, |kept| kept.ledger.size());
    check_follows(source, known)?;
    if let Files::Directory(directory) = source {
        directory.skip_listing_before(known);
    }
    Ok(resumed)
}

/// Opens a directory or ZIP file after checking that none of the `trusted` files came with it.
pub(crate) fn open_any<'a>(
    export: &Path,
    trusted: impl IntoIterator<Item = &'a PathBuf>,
) -> Result<Files, Failure> {
    let root = export.canonicalize();
    let root = root.map_err(|error| Failure::file("read the export in", export, &error))?;
    for path in trusted {
        // Ancestors catch a link inside the export that leads out of it. A `..` leaves it openly.
        let absolute = std::path::absolute(path).unwrap_or_default();
        let parts = absolute
            .components()
            .rev()
            .take_while(|part| part.as_os_str() != "..");
        let mut places = absolute.ancestors().take(parts.count() + 1);
        if !places.any(|place| {
            place
                .canonicalize()
                .is_ok_and(|place| place.starts_with(&root))
        }) {
            continue;
        }
        let what = tr!(
            "{} is inside the export, so whoever made the export may have written it",
            path.display()
        );
        if std::env::var_os("WATTLE_TRUST_EXPORT_FILES").is_none_or(|value| value != "1") {
            let next = tr!(
                "use your own copy, kept outside the export; if you put this file there yourself, set WATTLE_TRUST_EXPORT_FILES=1"
            );
            return Err(Failure::new(Exit::Verification, what, next));
        }
        inform!("{what}");
    }
    Files::open(&unwrapped(wattle_client::export::locate(export))).map_err(|error| {
        let exit = match &error {
            ArchiveError::Io(error) => return Failure::file("read the export in", export, error),
            ArchiveError::NotZip | ArchiveError::Encrypted | ArchiveError::Method { .. } => {
                Exit::Failure
            }
            _ => Exit::Verification,
        };
        Failure::of(exit, &error, "").with_context(tr!("{} cannot be used", export.display()))
    })
}

/// Unpacking an archive often adds a directory around the export.
fn unwrapped(path: PathBuf) -> PathBuf {
    let entries = fs::read_dir(&path).into_iter().flatten().flatten();
    let exports = entries
        .map(|it| it.path())
        .filter(|it| it.join("checkpoint").is_file() && it.join("tile").is_dir());
    match &Vec::from_iter(exports)[..] {
        [only] if !path.join("checkpoint").exists() && !path.join("tile").exists() => only.clone(),
        _ => path,
    }
}

/// Fails if a directory or archive has no part of an export, so that it deserves no verdict.
pub(crate) fn check_is_export(source: &dyn Source, path: &Path) -> Result<(), Failure> {
    let has_checkpoint = !matches!(source.read("checkpoint", CHECKPOINT_BYTES_MAX), Ok(None));
    let has_tiles = || {
        source
            .list()
            .map_or(true, |all| all.iter().any(|it| it.starts_with("tile/")))
    };
    if has_checkpoint || has_tiles() {
        return Ok(());
    }
    Err(Failure::new(
        Exit::Verification,
        tr!(
            "{} is not an export, because it has no file named checkpoint",
            path.display()
        ),
        tr!("name the ZIP file itself, or the directory that contains checkpoint and tile"),
    ))
}

/// Verifies a whole export before it is used. With a resume file, only new entries are replayed,
/// and the earlier ones must still have the bytes that were verified before.
///
/// The export must agree with the [`Records`] of a `reader`. A command that copies a ledger, and
/// reports nothing about it, has no reader.
pub(crate) fn verify_full_export(
    directory: &Files,
    policy: &Policy,
    resume: Option<&Path>,
    reader: Option<&Settings>,
) -> Result<Verified, Failure> {
    let resumed = resume.map(read).transpose()?.flatten();
    let mut verified = starting_at(directory, policy, resumed, resume, 0, reader)?;
    if let Some(path) = resume {
        keep(path, &mut verified)?;
    }
    Ok(verified)
}

/// Verifies an export for a caller that reads only the entries from `first` onward.
pub(crate) fn starting_at(
    directory: &Files,
    policy: &Policy,
    mut resumed: Option<Resumed>,
    path: Option<&Path>,
    first: u64,
    reader: Option<&Settings>,
) -> Result<Verified, Failure> {
    let is_whole = !is_cut(directory).unwrap_or(true);
    // A verification that started from a cut never replayed the older entries that reports read.
    let earlier = resumed.take_if(|kept| is_whole && kept.unchecked > first);
    let earlier = earlier.map(|kept| kept.ledger.checkpoint());
    let is_resumed = is_whole
        && resumed
            .as_ref()
            .is_some_and(|kept| kept.ledger.size() > first);
    let records = reader.map(|settings| Records::of(directory, settings));
    let history = records.as_ref().map(Records::read).transpose()?;
    let context = Context {
        collected: months::read(path, resumed.as_ref()),
        month: None,
        history: history.unwrap_or_default(),
    };
    let options = Options {
        resumed,
        earlier: earlier.as_ref(),
        at: None,
    };
    let mut replayed = progress("verified");
    let verified = verify_in(context, directory, policy, options, &mut replayed);
    if !verified.report.is_ok() {
        return Err(verdict(&verified.report));
    }
    if is_resumed {
        let next = tr!("download the export again");
        let (_, checkpoint) =
            checkpoint(directory).map_err(|what| Failure::new(Exit::Verification, what, &next))?;
        let mut hashed = progress("hashed");
        content::check_from(directory, &checkpoint, first, &mut hashed)
            .map_err(|error| Failure::of(Exit::Verification, &error, &next))?;
    }
    if let Some(records) = records {
        records.save_or_warn(&verified.report);
    }
    Ok(verified)
}

/// Reads a resume file. Returns `None` if it does not exist yet.
pub(crate) fn read(path: &Path) -> Result<Option<Resumed>, Failure> {
    let mut file = match fs::File::open(path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(Failure::file("read", path, &error)),
    };
    let mut reading = Reading::default();
    let mut piece = vec![0; PIECE_BYTES];
    let useless = |error| {
        let what = tr!("{} cannot be used", path.display());
        let next = tr!("choose another --resume file, or omit it to verify the full export");
        Failure::of(Exit::Failure, &error, &next).with_context(what)
    };
    loop {
        let read = file
            .read(&mut piece)
            .map_err(|error| Failure::file("read", path, &error))?;
        if read == 0 {
            break;
        }
        reading.push(&piece[..read]).map_err(useless)?;
    }
    reading.finish().map(Some).map_err(useless)
}

/// Saves the resume file, and the months that the verification has collected.
pub(crate) fn keep(path: &Path, verified: &mut Verified) -> Result<(), Failure> {
    keep_state(path, verified)?;
    let ledger = verified.ledger.as_ref();
    let months = &verified.report.summary.months;
    ledger.map_or(Ok(()), |ledger| months::write(path, ledger, months))
}

/// Atomically saves the resume file. The state is private, so only the file's owner can read it.
pub(crate) fn keep_state(path: &Path, verified: &mut Verified) -> Result<(), Failure> {
    let (Some(ledger), Some(note)) = (&mut verified.ledger, &verified.note) else {
        return Ok(());
    };
    if !path.exists() {
        stocks::discard(path)?;
    }
    let new = path.with_added_extension(format!("new-{}", std::process::id()));
    let unchecked = verified.report.unchecked;
    let mut written = || -> io::Result<()> {
        let mut file = io::BufWriter::new(system::create_private(&new)?);
        let sink = &mut |bytes: &[u8]| file.write_all(bytes);
        resume::write((ledger, unchecked, note), sink)?;
        file.into_inner()?.sync_all()?;
        retrying::rename(&new, path)?;
        system::sync_parent(path)
    };
    written().map_err(|error| {
        // Best-effort cleanup of the partial file.
        let _ = retrying::remove_file(&new);
        Failure::file("write", path, &error)
    })
}

/// The failure for a report that did not pass.
pub(crate) fn verdict(report: &Report) -> Failure {
    PolicyFiles::placeholders().failure(report)
}

/// The same, where a new policy would not help.
fn failed_checks(report: &Report) -> Failure {
    if let Some(discarded) = report.discarded {
        return self::discarded_entries_failure(discarded.restore.size, discarded.seen).with_next(
            tr!(
                "keep your earlier files, and verify again without them or with a new --resume file"
            ),
        );
    }
    let of = |status| {
        report
            .claims
            .iter()
            .filter(move |claim| claim.status == status)
    };
    let failed: Vec<&str> = of(Status::Failed).map(|claim| claim.claim).collect();
    let is_open =
        |claim: &&Finding| claim.claim != Claim::History.name() || report.unlinked.is_some();
    if failed.is_empty() {
        return unchecked_verdict(of(Status::NotChecked).filter(is_open));
    }
    let unchecked = match of(Status::NotChecked).filter(is_open).count() {
        0 => String::new(),
        count => tr!(" ({count} more could not be checked)", count),
    };
    let what = tr!(
        "the export failed these checks: {0}{unchecked}",
        failed.join(", "),
        unchecked
    );
    let next = tr!(
        "keep this export unchanged, download one from another node, and compare them: wattle \
         log compare EXPORT OTHER-EXPORT --policy FILE"
    );
    let mut failure = Failure::new(Exit::Verification, what, next);
    if let (Failure::Described(told), Some(first)) = (&mut failure, of(Status::Failed).next()) {
        told.chain
            .push(format!("{}: {}", first.claim, finding_text(first)));
    }
    failure
}

/// The failure for someone who holds entries that a restore discarded.
pub(crate) fn discarded_entries_failure(kept: u64, seen: u64) -> Failure {
    Failure::new(
        Exit::Verification,
        tr!(
            "the park was restored, and entries {0} to {1} of your earlier copy were discarded",
            kept,
            seen - 1
        ),
        tr!("keep that copy, and use a new directory for the restored ledger"),
    )
}

/// Nothing failed, but not everything could be checked.
fn unchecked_verdict<'a>(claims: impl Iterator<Item = &'a Finding>) -> Failure {
    let claims: Vec<&Finding> = claims.collect();
    let names: Vec<&str> = claims.iter().map(|claim| claim.claim).collect();
    let what = tr!(
        "verification is incomplete: {} not checked",
        names.join(", ")
    );
    let next = tr!("provide what the unchecked items require, or download a newer export");
    let mut failure = Failure::new(Exit::Verification, what, next);
    if let (Failure::Described(told), Some(first)) = (&mut failure, claims.first()) {
        told.chain
            .push(format!("{}: {}", first.claim, finding_text(first)));
    }
    failure
}

pub(crate) fn read_policy(path: &Path) -> Result<Policy, Failure> {
    Policy::from_file(&folder::read(path)?).map_err(|error| {
        let what = tr!("invalid policy file {}", path.display());
        let next = tr!("get a new copy of the policy from a source that you trust");
        Failure::of(Exit::Failure, &error, next).with_context(what)
    })
}

/// Removes a finished progress line from the terminal.
pub(crate) fn erase_line() {
    let _ = write!(io::stderr(), "{}", system::line_eraser());
}

/// Shows a percentage on one line, which it overwrites, if standard error is a terminal.
pub(crate) fn progress(done: &str) -> impl FnMut(Progress) {
    let is_terminal = io::stderr().is_terminal();
    let mut shown = u64::MAX;
    let done = wattle_words::language::translated(done);
    move |progress| {
        let percent = progress.done.saturating_mul(100) / progress.of.max(1);
        if is_terminal && percent != shown {
            shown = percent;
            if progress.done == progress.of {
                erase_line();
            } else {
                let _ = write!(io::stderr(), "\r{done} {percent} %");
            }
        }
    }
}

pub(crate) fn finding_text(finding: &Finding) -> String {
    match finding.reason.as_str() {
        "" => status_text(finding),
        _ => format!(
            "{}: {}",
            status_text(finding),
            finding.message.render(translated)
        ),
    }
}

/// Fails if `source` is an increment that does not continue the `known` entries. Verification would
/// report its missing files as damage.
pub(crate) fn check_follows(source: &dyn Source, known: u64) -> Result<(), Failure> {
    let first = first_entry(source);
    let size =
        wattle_formats::export::checkpoint(source).map_or(u64::MAX, |(_, found)| found.size());
    let (what, next) = match known {
        _ if first == 0 || (first..=size).contains(&known) => return Ok(()),
        0 => (
            tr!(
                "this increment starts at entry {} and cannot be used on its own",
                first
            ),
            tr!(
                "verify it with the --resume file of the earlier export, or add it to that export: wattle export --from INCREMENT --out DIR"
            ),
        ),
        _ if known < first => return Err(gap(known, first)),
        _ => (
            tr!(
                "this increment is out of date: it ends at {0} entries, and you already have {1}",
                size,
                known
            ),
            tr!("use a newer increment"),
        ),
    };
    Err(Failure::new(Exit::Verification, what, next))
}

/// The failure for an export that starts at entry `first`, when only `known` entries are at hand.
pub(crate) fn gap(known: u64, first: u64) -> Failure {
    Failure::new(
        Exit::Verification,
        tr!(
            "entries {0} to {1} are missing before this export",
            known,
            first - 1
        ),
        tr!(
            "process the increments in order, or request a new one: wattle export --since {} --out FILE.zip",
            known
        ),
    )
}
