//! `wattle region`: monitors the parks of a roster.

pub(crate) mod args;
mod publish;

use std::io::{self, Write as _};
use std::path::Path;
use std::process::Command;
use std::slice;
use std::time::Duration;

use tr::tr;
use wattle_client::keyfile;
use wattle_region::ranking::Ranking;
use wattle_region::roster::Roster;
use wattle_region::status::Status;
use wattle_region::store::Store;
use wattle_region::sync::pool::{self, Pool};
use wattle_region::sync::summary::{ParkReport, Summary};
use wattle_region::sync::{self, Options};
use wattle_region::{Error, manifest};
use wattle_words::language::{Language, within};
use wattle_words::shown;
use wattle_words::terminal::line;
use zeroize::Zeroizing;

use crate::shared::client::park::REGULATOR_KEY;
use crate::shared::exports::verified;
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use args::{RegionArgs, RegionCommand, SelectionArgs, StatusArgs, SyncArgs};

/// Marks a child process, which has its parent's arguments and runs one park's job.
const JOB_VARIABLE: &str = "WATTLE_REGION_JOB";

/// Jobs also wait for the network, so even a small machine runs this many by default.
const JOBS_MIN: usize = 4;

pub(crate) fn run(
    command: &RegionCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        RegionCommand::Sync(args) => run_sync(args, settings, output),
        RegionCommand::Status(args) => status(args, output),
        RegionCommand::Claims(args) => publish::claims(args, output),
        RegionCommand::Publish(args) => publish::run(args, output),
        RegionCommand::Resolve {
            region,
            park,
            accept,
            reason,
            clock,
        } => {
            let (_, store) = open(region, slice::from_ref(park))?;
            let decision = manifest::resolve(&store, park, *accept, reason, clock.now())?;
            let text = tr!(
                "Decision recorded. Next: wattle region sync --park {0} --roster FILE --store \
                 LOCATION",
                shown::value(park)
            );
            output.print(&decision, |writer| line(writer, &text))
        }
        RegionCommand::Extract { region, park, out } => {
            extract(&open(region, slice::from_ref(park))?.1, park, out, output)
        }
    }
}

/// Reads the roster's entries for `parks`, or all of them, and opens the store.
pub(super) fn open(args: &RegionArgs, parks: &[String]) -> Result<(Roster, Store), Failure> {
    Ok((
        Roster::read(&args.roster, parks)?,
        Store::open(&args.store)?,
    ))
}

fn status(args: &StatusArgs, output: &mut Output<'_>) -> Result<(), Failure> {
    let (roster, store) = select(&args.selection)?;
    let summary = Summary::stored(&roster.parks, &store, !args.selection.parks.is_empty())?;
    let limit = args.limit.apply_to(roster.resale_limit());
    let ranking = Ranking::read(&roster.parks, &store, (args.from, args.through), limit)?;
    if let Some(path) = &args.sheet {
        folder::write_sheet(path, &ranking.sheet())?;
    }
    conclude(&summary.ranked(ranking), output)
}

fn select(args: &SelectionArgs) -> Result<(Roster, Store), Failure> {
    let (mut roster, store) = open(&args.region, &args.parks)?;
    roster
        .parks
        .retain(|park| args.shard.is_none_or(|shard| shard.contains(&park.id)));
    Ok((roster, store))
}

fn run_sync(args: &SyncArgs, settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    let options = Options {
        now: args.clock.now(),
        offline: args.offline,
        checkpoints_only: args.checkpoints_only,
        rebuild: args.rebuild,
        time_limit: Duration::from_secs(args.time_limit.into()),
        memory_bytes: u64::from(args.memory_limit) * 1_000_000,
        download_bytes: u64::from(args.download_limit) * 1_000_000,
        timeout: settings.timeout,
        proxy: settings.proxy.clone(),
        ca: settings.ca.clone(),
    };
    if std::env::var_os(JOB_VARIABLE).is_some() {
        let store = Store::open(&args.selection.region.store)?;
        // Stored messages are English, and are translated when they are shown.
        return Ok(within(Language::English, || pool::serve(&store, &options))?);
    }
    let (Roster { parks, .. }, store) = select(&args.selection)?;
    let needs_key =
        !args.offline && !args.checkpoints_only && parks.iter().any(|park| !park.nodes.is_empty());
    let seed = needs_key.then(|| read_seed(settings)).transpose()?;
    // A park can write to its delivery directory, so nothing trusted may be inside it.
    for park in &parks {
        let trusted = [
            park.policy.clone(),
            args.selection.region.store.clone().into(),
        ];
        park.exports
            .iter()
            .filter(|path| path.read_dir().is_ok())
            .try_for_each(|path| verified::open_any(path, &trusted).map(drop))?;
    }
    store.prepare()?;
    let program = std::env::current_exe()
        .map_err(|error| Failure::file("read", "wattle".as_ref(), &error))?;
    let show = |text: String| drop(writeln!(io::stderr(), "{text}"));
    let pool = Pool {
        store: &store,
        options: &options,
        seed: seed.as_deref(),
        command: &|| {
            let mut command = Command::new(&program);
            command
                .args(std::env::args_os().skip(1))
                .env(JOB_VARIABLE, "1");
            command
        },
        progress: &|park, at| show(tr!("{0}: {1} of {2} entries", park.id, at.done, at.of)),
    };
    let cpus = std::thread::available_parallelism().map_or(1, usize::from);
    let jobs = args.jobs.map_or(cpus.max(JOBS_MIN), usize::from);
    let reports = pool.run(&parks, jobs, |done, park| {
        show(format!(
            "[{done}/{}] {}: {}",
            parks.len(),
            park.id,
            park.status.label()
        ))
    });
    conclude(&Summary::new(reports), output)
}

fn read_seed(settings: &Settings) -> Result<Zeroizing<[u8; 32]>, Failure> {
    let path = settings.key_path(REGULATOR_KEY)?;
    if !path.exists() {
        return Err(Failure::usage(
            tr!(
                "reading from nodes requires your key, but {0} does not exist",
                path.display()
            ),
            tr!("specify --key FILE, or use --offline"),
        ));
    }
    let passphrase = secret::of_key(settings, &path)?;
    Ok(keyfile::read_seed(
        &path,
        passphrase.as_ref().map(|text| text.as_str()),
    )?)
}

/// Prints the results, and exits according to the most serious one.
fn conclude(summary: &Summary, output: &mut Output<'_>) -> Result<(), Failure> {
    let is_verbose = output.is_verbose();
    output.print(summary, |writer| {
        if is_verbose {
            summary.write(writer)
        } else {
            summary.write_brief(writer)
        }
    })?;
    let failed = summary.count(|park| park.status == Status::Failed);
    let unknown = summary.count(|park| park.status.is_unknown());
    let (exit, what) = match (failed, summary.count(ParkReport::needs_attention), unknown) {
        (0, 0, 0) => return Ok(()),
        (0, 0, count) => (
            Exit::Unreachable,
            tr!("parks whose current state is unknown: {0}", count),
        ),
        (0, count, _) => (
            Exit::Verification,
            tr!("parks that need attention: {0}", count),
        ),
        (count, ..) => (Exit::Failure, tr!("failed jobs: {0}", count)),
    };
    Err(Failure::new(
        exit,
        what,
        tr!("see the details above, and docs/guides/auditor/region.md"),
    ))
}

fn extract(store: &Store, park: &str, out: &Path, output: &mut Output<'_>) -> Result<(), Failure> {
    let extracted = sync::extract(store, park, out)?;
    let quoted = |path: &Path| shown::argument(path.display());
    output.print(&extracted, |writer| {
        line(
            writer,
            &tr!(
                "Extracted to {0}. Files and commands to check:",
                out.display()
            ),
        )?;
        for path in &extracted.exports {
            writeln!(
                writer,
                "  wattle verify {} --policy {}",
                quoted(path),
                quoted(&path.with_extension("policy"))
            )?;
        }
        extracted.evidence.iter().try_for_each(|path| {
            if path.extension().is_some_and(|it| it == "evidence") {
                writeln!(writer, "  wattle evidence verify {}", quoted(path))
            } else {
                writeln!(writer, "  {}", quoted(path))
            }
        })
    })
}

impl From<Error> for Failure {
    fn from(error: Error) -> Failure {
        let exit = if matches!(error, Error::Input(_)) {
            Exit::Usage
        } else {
            Exit::Failure
        };
        Failure::of(exit, &error, "")
    }
}
