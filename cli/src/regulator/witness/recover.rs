//! `wattle witness recover`: a witness's operator accepts a park's restore.

use std::error::Error;
use std::path::{Path, PathBuf};

use serde::Serialize;
use tr::tr;
use wattle_client::clock::wall_ms;
use wattle_client::durable;
use wattle_formats::export::checkpoint;
use wattle_formats::hash::Hash;
use wattle_formats::log::witness::{log_id, origin_of};
use wattle_formats::log::{Checkpoint, Note, Policy};
use wattle_verify::recovery::{self, Discarded};
use wattle_verify::verify;
use wattle_witness::config::Config;
use wattle_words::shown;
use wattle_words::terminal::line;

use crate::shared::exports::verified::PolicyFiles;
use crate::shared::exports::verified::{self};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

#[derive(Debug, Serialize)]
struct RecoverySummary {
    policy: PathBuf,
    discarded: Option<Discarded>,
    /// Where the abandoned checkpoint is kept.
    kept: Option<PathBuf>,
}

pub(super) fn run(
    config_path: &Path,
    export: &Path,
    accepted: Option<Hash>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let failed = |error: &dyn Error| {
        Failure::of(Exit::Failure, error, "")
            .with_next(tr!("stop the witness, and check its configuration"))
    };
    let config = Config::load(config_path).map_err(|error| failed(&error))?;
    let witness = config.witness().map_err(|error| failed(&error))?;
    let source = verified::open(export, [])?;
    let (note, head) = checkpoint(&source)
        .map_err(|what| Failure::new(Exit::Failure, what, tr!("download the export again")))?;
    let (path, policy) = policy_of(&config, head.origin())?;

    let last = Note::parse(&witness.checkpoint(&log_id(head.origin())).body).ok();
    let is_kept = |last: &Note| {
        Checkpoint::parse(last.text()).is_ok_and(|last| recovery::contains(&source, &last))
    };
    let discarded = last.filter(|last| !is_kept(last)).map(|last| {
        recovery::discards(&source, &last).ok_or_else(|| Failure::new(
            Exit::Verification,
            tr!("the export lacks the checkpoint that this witness cosigned, and no restore explains that"),
            tr!("download a newer export, and compare them: wattle log compare EXPORT \
                 OTHER-EXPORT --policy FILE"),
        ))
    });
    let discarded = discarded.transpose()?;
    if let Some(discarded) = &discarded {
        inform!("{}", wattle_verdict::recovery::discarded(discarded));
    }
    let report = verify(&source, &policy, &mut verified::progress("verified"));
    let accept = |id| {
        format!(
            "    wattle witness recover --config {} --export {} --accept-recovery {id}",
            shown::path(config_path),
            shown::path(export)
        )
    };
    let policy = PolicyFiles::new(export, &path, None).successor(&report, accepted, accept)?;
    let text = policy.to_string();
    witness
        .take_policies(vec![policy])
        .map_err(|error| failed(&error))?;
    let kept = discarded.map(|_| witness.follow_restore(note, wall_ms() / 1_000));
    let kept = kept.transpose().map_err(|error| failed(&*error))?;
    durable::replace(&path, text.as_bytes())
        .map_err(|error| Failure::file("write", &path, &error))?;
    let summary = RecoverySummary {
        policy: path,
        discarded,
        kept,
    };
    output.print(&summary, |writer| {
        if let Some(kept) = &summary.kept {
            line(
                writer,
                &tr!("The discarded checkpoint is kept in {}", kept.display()),
            )?;
        }
        line(
            writer,
            &tr!("The witness now trusts the new voting nodes. You can start it again."),
        )
    })
}

fn policy_of(config: &Config, origin: &str) -> Result<(PathBuf, Policy), Failure> {
    let files = std::fs::read_dir(&config.logs)
        .into_iter()
        .flatten()
        .flatten()
        .map(|file| file.path());
    for path in files.filter(|path| path.extension().is_some_and(|end| end == "policy")) {
        let policy = verified::read_policy(&path)?;
        if origin_of(&policy) == Some(origin) {
            return Ok((path, policy));
        }
    }
    Err(Failure::usage(
        tr!("this witness has no policy for the exported ledger"),
        tr!("check the configuration and the files that it refers to"),
    ))
}
