//! `wattle export`: a copy of the ledger, or of its new entries.

use std::io::{self, IsTerminal as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde::Serialize;
use tr::tr;
use wattle_client::api::Status;
use wattle_client::export::{ExportError, Exported, FileSource, Origin};
use wattle_formats::hash::Hash;
use wattle_formats::limits::SEAL_INTERVAL_MS;
use wattle_words::shown;
use wattle_words::terminal::line;

use super::args::ExportArgs;
use crate::shared::client::park::{EXPORT_KEYS, Park};
use crate::shared::client::restore::failure;
use crate::shared::exports::destination::{Destination, is_zip};
use crate::shared::exports::increment::IncrementBase;
use crate::shared::exports::verified;
use crate::shared::exports::verified::check_follows;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// What was copied.
#[derive(Debug, Serialize)]
struct ExportSummary {
    folder: PathBuf,
    origin: String,
    size: u64,
    root: Hash,
    files: u64,
    bytes: u64,
    /// The size of the export that was extended or that an increment follows, or 0.
    previous: u64,
    transferred: u64,
}

pub(crate) fn run(
    args: &ExportArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let out = &*args.out;
    let since = args.since.as_deref();
    let from = args.from.as_deref();
    let mut recorded = 0;
    let explain = |error| match (&error, from) {
        (ExportError::Fetch { .. }, Some(place)) => Failure::from(error).with_next(tr!(
            "check that {place} serves the directory that contains checkpoint and tile/",
            place
        )),
        (_, None) => failure(error, since.unwrap_or(out), settings),
        _ => error.into(),
    };
    let known = since.map(IncrementBase::read).transpose()?;
    let (files, plain, client);
    let origin = match from {
        Some(place) if is_delivery(Path::new(place)) => {
            files = verified::open_any(Path::new(place), [])?;
            let extended = || {
                IncrementBase::read(&out.join("checkpoint"))
                    .unwrap_or_default()
                    .size()
            };
            check_follows(
                &files,
                known.as_ref().map_or_else(extended, IncrementBase::size),
            )?;
            Origin::Files(&files)
        }
        Some(place) => {
            plain = if FileSource::is_server(place) {
                FileSource::Server(Box::new(settings.external_client(place)?))
            } else {
                FileSource::at(place)?
            };
            Origin::Plain(&plain)
        }
        None => {
            let park = Park::open(settings)?;
            client = park.private_client(park.first_key(&EXPORT_KEYS)?);
            recorded = park.status.tree_size;
            if args.wait {
                await_seal(&park)?;
            }
            Origin::Node(&client)
        }
    };
    let note = match origin {
        Origin::Node(client) if args.witnessed => client.witnessed_checkpoint()?,
        _ => origin.checkpoint().map_err(explain)?,
    };
    let exported = if known.is_some() || is_zip(out) {
        let known = known.unwrap_or_default();
        let mut out = Destination::create(out)?;
        known.check(&note)?;
        let summary = with_file_progress(|progress| known.copy(origin, &note, &mut out, progress));
        let summary = summary.map_err(explain)?;
        let (files, bytes) = out.finish()?;
        Exported {
            files,
            bytes,
            ..summary
        }
    } else {
        with_file_progress(|progress| origin.extend(&note, out, progress)).map_err(explain)?
    };
    let summary = ExportSummary {
        folder: out.to_owned(),
        origin: exported.checkpoint.origin().to_owned(),
        size: exported.checkpoint.size(),
        root: *exported.checkpoint.root(),
        files: exported.files,
        bytes: exported.bytes,
        previous: exported.previous,
        transferred: exported.transferred,
    };
    print(&summary, since.is_some(), output)?;
    if recorded > summary.size {
        inform!(
            "{}",
            missing_entries(recorded - summary.size, args.witnessed)
        );
    }
    Ok(())
}

/// A park that cannot seal is exported as it is, with the note on its missing entries.
fn await_seal(park: &Park<'_>) -> Result<(), Failure> {
    let recorded = park.status.tree_size;
    let is_sealed = |status: &Status| status.sealed.as_ref().is_some_and(|it| it.size >= recorded);
    if is_sealed(&park.status) {
        return Ok(());
    }

    inform!(
        "{}",
        tr!("Waiting up to a minute for the nodes to sign the latest entries…")
    );
    let deadline = Instant::now() + Duration::from_millis(2 * SEAL_INTERVAL_MS);
    while Instant::now() < deadline && !is_sealed(&park.client.status()?) {
        std::thread::sleep(Duration::from_millis(500));
    }
    Ok(())
}

fn missing_entries(count: u64, is_witnessed: bool) -> String {
    if is_witnessed {
        tr!(
            "note: recent entries that no witness has signed are missing: {}",
            count
        )
    } else {
        tr!(
            "note: recent entries that the nodes have not signed yet are missing: {}\nExport \
             again in a minute. If they are still missing, run: wattle doctor",
            count
        )
    }
}

fn print(
    summary: &ExportSummary,
    is_increment: bool,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let out = &summary.folder;
    let is_verbose = output.is_verbose();
    output.print(summary, |writer| {
        let count = shown::grouped((summary.size - summary.previous).into());
        line(
            writer,
            &tr!("Copied {0} entries to {1}.", count, out.display()),
        )?;
        if is_verbose {
            line(
                writer,
                &tr!(
                    "{0} files, {1} bytes\nroot {2}",
                    summary.files,
                    summary.bytes,
                    summary.root
                ),
            )
        } else {
            Ok(())
        }
    })?;
    let advice = match summary.previous {
        previous if previous == 0 || !is_increment => tr!(
            "Not verified yet. Run: wattle verify {} --policy FILE",
            shown::path(out)
        ),
        previous => tr!(
            "These entries follow the first {0} and are not verified yet. Run: wattle verify {1} --policy FILE --resume FILE",
            previous,
            shown::path(out)
        ),
    };
    inform!("{advice}");
    Ok(())
}

/// Whether a path is a ZIP file or an extracted increment, rather than a full directory.
fn is_delivery(path: &Path) -> bool {
    path.is_file() || path.join(wattle_archive::increment::FILE).exists()
}

/// Counts the copied files on a terminal.
fn with_file_progress<T>(copy: impl FnOnce(&dyn Fn(u64, u64)) -> T) -> T {
    if !io::stderr().is_terminal() {
        return copy(&|_, _| {});
    }
    let copied = copy(&|done, of| {
        let _ = write!(io::stderr(), "\r{}", tr!("{0} of {1} files", done, of));
    });
    crate::shared::exports::verified::erase_line();
    copied
}
