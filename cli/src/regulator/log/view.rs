//! `wattle log view`: one participant's view of a whole export.

use std::io;
use std::path::{Path, PathBuf};

use serde::Serialize;
use tr::tr;
use wattle_client::{retrying, system};
use wattle_formats::registration::{Participant, ParticipantId};
use wattle_formats::view::{MakeError, Registry, gather, make};
use wattle_words::shown;
use wattle_words::terminal::line;
use wattle_words::text::printable;

use super::args::ViewArgs;
use crate::shared::arguments::participant;
use crate::shared::client::park::{Park, WhoArgs};
use crate::shared::exports::destination::{Destination, is_zip};
use crate::shared::exports::export;
use crate::shared::exports::leaves::Leaves;
use crate::shared::exports::verified::progress;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// A summary of the view that was written.
#[derive(Debug, Serialize)]
struct ViewSummary {
    folder: PathBuf,
    participant: ParticipantId,
    name: String,
    /// Leaves in the view.
    leaves: u64,
    /// Leaves of the log.
    size: u64,
    files: u64,
    bytes: u64,
    is_verified: bool,
}

pub(crate) fn run(
    args: &ViewArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    must_not_exist(&args.out)?;
    let Some((leaves, participant)) = args.leaves.as_ref().zip(args.participant.as_ref()) else {
        return download(args, settings, output);
    };
    let leaves = Leaves::open(leaves, None)?;
    if let Some(view) = leaves.view {
        return Err(Failure::usage(
            tr!(
                "this directory is already a view for participant {}",
                view.participant
            ),
            tr!("create views from the full export"),
        ));
    }
    let registry = gather(&leaves.directory)?;
    let (participant, name) = resolve_participant(&registry, participant)?;
    let mut out = Destination::create(&args.out)?;
    let made = make(
        &leaves.directory,
        participant,
        &mut progress("read"),
        &mut |path, bytes| out.file(path, bytes),
    );
    let made = made.map_err(|error| match error {
        MakeError::Entries(source) => source.into(),
        _ => Failure::of(Exit::Failure, &error, tr!("download the export again")),
    })?;
    let (files, bytes) = out.finish()?;
    let made = ViewSummary {
        folder: args.out.clone(),
        participant,
        name,
        leaves: made.header.leaves,
        size: made.size,
        files,
        bytes,
        is_verified: leaves.is_verified,
    };
    output.print(&made, |writer| {
        line(
            writer,
            &tr!(
                "{0} of {1} entries concern {2} (participant {3}): {4} files, {5} bytes in {6}",
                made.leaves,
                made.size,
                printable(&made.name),
                made.participant,
                made.files,
                made.bytes,
                made.folder.display()
            ),
        )?;
        writeln!(writer, "{}", export::verification_note(made.is_verified))
    })?;
    inform!(
        "{}",
        tr!(
            "The recipient can verify it with: wattle verify {} --view --policy FILE",
            shown::path(&args.out)
        )
    );
    Ok(())
}

fn download(args: &ViewArgs, settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    let path = &args.out;
    let park = Park::open(settings)?;
    if !is_zip(path) {
        let what = tr!("a view is downloaded as a ZIP file");
        return Err(Failure::usage(
            what,
            tr!("choose an --out that ends in .zip"),
        ));
    }
    let who = WhoArgs {
        participant: args.participant.clone(),
    };
    let (client, participant) = park.private_of(&who)?;
    let unwritable = |error: io::Error| {
        let what = format!("{}: {error}", path.display());
        Failure::new(Exit::Failure, what, tr!("choose another --out"))
    };
    let mut file = system::create_private(path).map_err(unwritable)?;
    let bytes = client
        .view(participant, &mut file)
        .inspect_err(|_| drop(retrying::remove_file(path)))?;
    let saved = serde_json::json!({ "folder": path, "participant": participant, "bytes": bytes });
    output.print(&saved, |writer| {
        let text = tr!(
            "Saved {0}. Check a bill with: wattle bill --export {0}",
            shown::path(path)
        );
        line(writer, &text)
    })
}

/// Fails if the output path exists, so that the output is never mixed with other files.
pub(super) fn must_not_exist(out: &Path) -> Result<(), Failure> {
    if out.exists() {
        Err(Failure::new(
            Exit::Failure,
            tr!("{} already exists", out.display()),
            tr!("choose another --out"),
        ))
    } else {
        Ok(())
    }
}

pub(super) fn resolve_participant(
    registry: &Registry,
    text: &str,
) -> Result<(ParticipantId, String), Failure> {
    let all = Vec::from_iter(registry.participants().map(|(id, name)| Participant {
        id,
        name: name.to_owned(),
    }));
    let id = participant::resolve_in(&all, text)?;
    Ok((id, registry.names().remove(&id).unwrap_or_default()))
}
