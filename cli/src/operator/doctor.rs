//! `wattle doctor`: displays the nodes' list of faults, and checks what no node can see: this
//! computer, its connections, and whether the nodes agree with each other.

mod billing;
mod checks;
mod clocks;
mod faults;
mod recovery;
mod roots;
mod tariffs;

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use serde::Serialize;
use tr::tr;
use wattle_client::api::{Fault, FaultCode, NodeAddress, Registry, Status};
use wattle_client::clock::wall_ms;
use wattle_client::system;
use wattle_formats::hash::Hash;
use wattle_reports::checks::node::Problem;
use wattle_words::language::translated;
use wattle_words::terminal::{padded, paragraph};
use wattle_words::text::printable;

use crate::shared::client::addresses;
use crate::shared::client::park;
use crate::shared::client::restore::missing::{self, Missing};
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::files::settings::{OUTBOX_FOLDER, Settings};
use crate::shared::machines::exposed_keys;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// The width of the column that holds a check's result.
const LEVEL_COLUMNS: usize = 9;

/// A node's secret files that do not end in `.pem`.
const SECRET_FILES: [&str; 2] = ["network.key", "pass"];

/// Everything that the checks need, collected first so that they make no requests.
#[derive(Debug)]
struct Observations {
    nodes: Vec<ObservedNode>,
    /// The faults that the nodes list.
    faults: Vec<Fault>,
    /// The members' addresses, from the first node that answers.
    addresses: Vec<NodeAddress>,
    /// What the voters and learners need next.
    membership: Vec<Problem>,
    /// The active keys that a lost computer may have held.
    exposed_keys: usize,
    /// The registry, or only its public part if no key is at hand.
    registry: Option<Registry>,
    /// The park that the data directory is pinned to.
    pinned: Option<Hash>,
    /// The data directory and its secret files, with their modes.
    secrets: Vec<(PathBuf, u32)>,
    /// The data directory, unless it is known to be private.
    exposed: Option<PathBuf>,
    /// Paths in the data directory whose owner differs from the directory's.
    foreign: Vec<PathBuf>,
    /// Signed events without an outcome.
    waiting: usize,
    /// The events that were lost or damaged, and that are neither entered again nor dismissed.
    lost: Vec<Problem>,
}

/// Finds the membership's next steps, which depend on the files of `wattle setup`.
type Reminders = fn(&[&Status], Option<&Registry>, &Settings) -> Vec<Problem>;

/// What was observed at one node URL.
#[derive(Debug)]
struct ObservedNode {
    url: String,
    status: Result<Status, Problem>,
    /// How far its clock is ahead of this machine's, in milliseconds.
    ahead_ms: i64,
    /// Sizes and root hashes of its earlier checkpoints.
    earlier_roots: Vec<(u64, Hash)>,
}

/// The result of one check.
#[derive(Debug, Serialize)]
struct Check {
    name: &'static str,
    /// Whether the data that it needs was available. Otherwise its result is unknown.
    checked: bool,
    problems: Vec<Finding>,
    /// Findings that do not affect the exit code.
    warnings: Vec<Finding>,
    /// What is normal, but worth knowing.
    #[serde(skip_serializing_if = "Option::is_none")]
    note: Option<String>,
}

/// A problem or a warning.
#[derive(Debug, Serialize)]
struct Finding {
    #[serde(flatten)]
    problem: Problem,
    /// Its code, if it is one of the nodes' faults.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<FaultCode>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    consequences: Vec<String>,
    /// The finding that it follows from. It then fails its check, but gets no line of its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<String>,
}

impl From<Problem> for Finding {
    fn from(problem: Problem) -> Finding {
        Finding {
            problem,
            code: None,
            consequences: Vec::new(),
            cause: None,
        }
    }
}

pub(crate) fn run(
    reminders: Reminders,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let settings = &addresses::current(settings)?;
    let seen = observe(reminders, settings)?;
    let mut checks = checks::all(&seen);
    checks.extend(billing::check(&seen, settings));
    let is_verbose = output.is_verbose();
    output.print(&checks, |writer| {
        paragraph(writer, &summary(&checks))?;
        for check in checks.iter().filter(|it| is_verbose || !it.has_passed()) {
            check.write(writer)?;
        }
        for note in checks.iter().filter_map(|check| check.note.as_ref()) {
            paragraph(writer, &tr!("note: {}", note))?;
        }
        Ok(())
    })?;
    match checks.iter().flat_map(Check::causes).count() {
        0 => Ok(()),
        1 => Err(problems_found(&tr!("1 problem was found"))),
        many => Err(problems_found(&tr!("{} problems were found", many))),
    }
}

fn summary(checks: &[Check]) -> String {
    let passed = checks.iter().filter(|it| it.has_passed()).count();
    if passed == checks.len() {
        return tr!("All {} checks passed. To list them, add --verbose.", passed);
    }
    tr!(
        "Problems: {0}. Warnings: {1}. Checks passed: {2} of {3}.",
        checks.iter().flat_map(Check::causes).count(),
        checks.iter().map(|it| it.warnings.len()).sum::<usize>(),
        passed,
        checks.len()
    )
}

impl Check {
    /// The problems that do not follow from another.
    fn causes(&self) -> impl Iterator<Item = &Finding> {
        self.problems.iter().filter(|it| it.cause.is_none())
    }

    fn has_passed(&self) -> bool {
        self.checked && self.problems.is_empty() && self.warnings.is_empty()
    }

    fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        let name = translated(self.name);
        if !self.checked {
            let text = format!("{name}: {}", tr!("no data from any node"));
            write_row(writer, &tr!("unknown"), &text)?;
        } else if self.has_passed() {
            write_row(writer, &tr!("health" => "ok"), &name)?;
        }
        let problems = self.causes().map(|one| (tr!("PROBLEM"), one));
        let warnings = self.warnings.iter().map(|one| (tr!("warning"), one));
        for (level, finding) in problems.chain(warnings) {
            let problem = &finding.problem;
            write_row(writer, &level, &format!("{name}: {}", problem.what))?;
            for consequence in &finding.consequences {
                write_row(writer, "", &format!("- {consequence}"))?;
            }
            // A remedy is often a command, which must stay on one line to be copied.
            let remedy = tr!("fix: {}", printable(&problem.mend));
            writeln!(writer, "{:LEVEL_COLUMNS$}{remedy}", "")?;
        }
        Ok(())
    }
}

/// Wraps `text` beside the column of levels.
fn write_row(writer: &mut dyn Write, level: &str, text: &str) -> io::Result<()> {
    let mut wrapped = Vec::new();
    paragraph(&mut wrapped, &format!("{:LEVEL_COLUMNS$}{text}", ""))?;
    let wrapped = String::from_utf8_lossy(&wrapped);
    write!(
        writer,
        "{}{}",
        padded(level, LEVEL_COLUMNS),
        wrapped.trim_start()
    )
}

fn problems_found(what: &str) -> Failure {
    Failure::new(
        Exit::Failure,
        what,
        tr!("fix the first problem, then rerun: wattle doctor"),
    )
}

fn observe(reminders: Reminders, settings: &Settings) -> Result<Observations, Failure> {
    let mut nodes = Vec::new();
    let mut registry = None;
    let mut addresses = Vec::new();
    for url in settings.urls()? {
        let client = settings.client_of(std::slice::from_ref(url))?;
        let before = wall_ms();
        let status = client
            .status()
            .map_err(|error| checks::unanswered_problem(url, &error));
        // Assume that the node read its clock halfway through the round trip.
        let now = before.midpoint(wall_ms());
        if registry.is_none() && status.is_ok() {
            registry = client.park().ok();
            addresses = client.addresses().unwrap_or_default().nodes;
        }
        let theirs = status.as_ref().map_or(0, |status| status.park_time_ms.0);
        nodes.push(ObservedNode {
            url: url.clone(),
            ahead_ms: theirs.checked_signed_diff(now).unwrap_or(i64::MAX),
            earlier_roots: Vec::new(),
            status,
        });
    }
    roots::fetch(&mut nodes, settings)?;
    settings.return_files_to_owner()?;
    let folder = settings.data_dir()?;
    let genesis = folder.join(GENESIS_FILE);
    let pinned = if genesis.exists() {
        Some(read_genesis(&genesis)?.park())
    } else {
        None
    };
    let waiting = if folder.join("outbox").is_dir() {
        park::open_outbox(settings)?.waiting()?.len()
    } else {
        0
    };

    let faults = faults::fetch(&nodes, settings)?;
    if registry.is_some() && pinned.is_some() {
        registry = signed_registry(&faults, settings).or(registry);
    }
    let statuses = Vec::from_iter(nodes.iter().filter_map(|node| node.status.as_ref().ok()));
    Ok(Observations {
        membership: reminders(&statuses, registry.as_ref(), settings),
        faults,
        addresses,
        exposed_keys: exposed_keys::count_active(settings)?,
        nodes,
        registry,
        pinned,
        secrets: secrets(folder),
        exposed: (folder.exists() && !system::is_private(folder)).then(|| folder.to_owned()),
        foreign: foreign(folder),
        waiting,
        lost: lost_events(settings)?,
    })
}

fn lost_events(settings: &Settings) -> Result<Vec<Problem>, Failure> {
    let folder = settings.data_dir()?;
    let mut lines = Missing::read(folder)?.lines()?;
    if !lines.is_empty()
        && let Ok(park) = park::Park::open(settings)
    {
        lines = missing::current(&park)?;
    }
    let missing =
        (!lines.is_empty()).then(|| Problem::new(missing::text(&lines), missing::remedy()));
    let mut problems = Vec::from_iter(missing);
    if !folder.join(OUTBOX_FOLDER).is_dir() {
        return Ok(problems);
    }

    let outbox = park::open_outbox(settings)?;
    for damaged in outbox.damaged()? {
        let remedy = tr!("afterwards, run: wattle outbox resend --dismiss");
        problems.push(Problem::new(park::damage_text(&damaged), remedy));
    }
    let discarded = outbox.discarded()?.len();
    if discarded > 0 {
        let what = tr!("{} discarded event(s) are not restored", discarded);
        problems.push(Problem::new(what, "wattle outbox resend"));
    }
    Ok(problems)
}

/// The registry with the tenants and their tariffs, unless only it would cause a passphrase prompt.
fn signed_registry(faults: &[Fault], settings: &Settings) -> Option<Registry> {
    let park = park::Park::open(settings).ok()?;
    if faults.iter().any(|it| it.code.has_private_details()) {
        return park.registry().ok();
    }

    let mut names = park::READER_KEYS.into_iter();
    let key = names.find_map(|name| park.key_unasked(&settings.key_path(name).ok()?).ok()?)?;
    park.private_client(key).registry().ok()
}

/// The modes of the data directory, if it exists, and of the key files in it and in `keys/`.
fn secrets(folder: &Path) -> Vec<(PathBuf, u32)> {
    let mut paths = vec![folder.to_owned()];
    for inner in [folder.to_owned(), folder.join("keys")] {
        let entries = fs::read_dir(inner).into_iter().flatten().flatten();
        let mut keys: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
        keys.retain(|path| {
            let is_named = |name: &std::ffi::OsStr| SECRET_FILES.iter().any(|known| name == *known);
            path.extension().is_some_and(|ending| ending == "pem")
                || path.file_name().is_some_and(is_named)
        });
        keys.sort();
        paths.extend(keys);
    }
    let mode = |path: PathBuf| {
        let mode = system::mode_of(&fs::metadata(&path).ok()?)?;
        Some((path, mode))
    };
    paths.into_iter().filter_map(mode).collect()
}

/// The paths up to two levels below the data directory whose owner differs from the directory's.
fn foreign(folder: &Path) -> Vec<PathBuf> {
    let owner = |path: &Path| system::owner_of(&fs::symlink_metadata(path).ok()?);
    let Some(expected) = fs::metadata(folder)
        .ok()
        .as_ref()
        .and_then(system::owner_of)
    else {
        return Vec::new();
    };
    let inside = |folder: &Path| {
        let entries = fs::read_dir(folder).into_iter().flatten().flatten();
        entries.map(|entry| entry.path()).collect::<Vec<_>>()
    };
    let first = inside(folder);
    let second: Vec<PathBuf> = first.iter().flat_map(|path| inside(path)).collect();
    let mut foreign: Vec<PathBuf> = first.into_iter().chain(second).collect();
    // Every file system has its own `lost+found`, which belongs to root.
    foreign.retain(|path| !path.ends_with("lost+found"));
    foreign.retain(|path| owner(path).is_some_and(|owner| owner != expected));
    foreign.sort();
    foreign
}
