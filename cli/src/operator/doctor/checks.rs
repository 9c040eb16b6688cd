//! What `wattle doctor` looks for. Each check finds its mistakes in what was seen and asks nobody.

#[cfg(test)]
mod tests;

use tr::tr;
use wattle_checks::node::{self, Problem};
use wattle_checks::time;
use wattle_client::ClientError;
use wattle_client::api::FaultCode;
use wattle_client::api::Status;
use wattle_defaults::start::Choices;
use wattle_formats::registration::{MeterId, NodeId};
use wattle_ordered::{Map, Set};
use wattle_words::text::cause_and_remedy;

use super::faults;
use super::{Check, Seen, SeenNode, roots, tariffs};
use crate::client::start_plan;

/// Clocks further apart than this are a mistake, in milliseconds.
const CLOCK_MS: i64 = 2_000;

/// A node whose log ends this much earlier than another's is behind, in milliseconds.
const BEHIND_MS: u64 = 60_000;

const PREPARED: &str = "the park is prepared for failures";

type Finder = fn(&Seen) -> Vec<Problem>;

/// Whose answer a check needs before it says anything.
#[derive(Debug, Clone, Copy)]
enum Needs {
    Nobody,
    Node,
    Registry,
}

impl Needs {
    fn are_met(self, seen: &Seen) -> bool {
        match self {
            Self::Nobody => true,
            Self::Node => statuses(seen).next().is_some(),
            Self::Registry => seen.registry.is_some(),
        }
    }
}

/// All checks, in the order in which their mistakes are best mended.
const ALL: [(&str, Needs, Finder); 22] = [
    ("rights of keys and folders", Needs::Nobody, rights),
    ("nodes answer", Needs::Nobody, answers),
    ("nodes are of one park", Needs::Node, park),
    ("programs are of one version", Needs::Node, versions),
    ("clocks agree", Needs::Node, clocks),
    ("ledger time is current", Needs::Node, ledger_time),
    ("ledgers match", Needs::Node, roots::compare),
    ("nodes know what they signed", Needs::Node, memory),
    ("disks have room", Needs::Node, disks),
    ("certificates last", Needs::Node, certificates),
    ("nodes reach each other", Needs::Node, connections),
    ("a leader is known", Needs::Node, leader),
    ("nodes have the whole log", Needs::Node, behind),
    ("the log is sealed", Needs::Node, sealing),
    (
        "no recovery is pending",
        Needs::Node,
        super::recovery::problems,
    ),
    ("the park is started", Needs::Registry, started),
    ("the market is open", Needs::Registry, market),
    ("holidays are known", Needs::Registry, calendar),
    (
        "the market's prices are signed",
        Needs::Registry,
        market_prices,
    ),
    ("meters report", Needs::Node, meters),
    ("nobody signed twice", Needs::Node, evidence),
    ("no signed event waits", Needs::Nobody, outbox),
];

/// Checks whose findings are only warnings. They need the registry.
const WARNINGS: [(&str, Finder); 3] = [
    (PREPARED, super::recovery::warnings),
    ("billing is set up", billing),
    ("tariffs are current", outdated_tariffs),
];

pub(super) fn all(seen: &Seen) -> Vec<Check> {
    let check = |(name, needs, find): &(&'static str, Needs, Finder)| Check {
        name,
        checked: needs.are_met(seen),
        problems: find(seen),
        warnings: Vec::new(),
    };
    let warning = |(name, find): &(&'static str, Finder)| Check {
        name,
        checked: Needs::Registry.are_met(seen),
        problems: if *name == PREPARED {
            faults::of_backups(seen)
        } else {
            Vec::new()
        },
        warnings: find(seen),
    };
    ALL.iter()
        .map(check)
        .chain(WARNINGS.iter().map(warning))
        .collect()
}

fn problem(what: impl Into<String>, mend: impl Into<String>) -> Problem {
    Problem::new(what, mend)
}

/// Nodes that answered.
fn statuses(seen: &Seen) -> impl Iterator<Item = (&SeenNode, &Status)> {
    let nodes = seen.nodes.iter();
    nodes.filter_map(|node| Some((node, node.status.as_ref().ok()?)))
}

/// The node with the longest log.
fn newest(seen: &Seen) -> Option<&Status> {
    statuses(seen)
        .map(|(_, status)| status)
        .max_by_key(|status| status.tree_size)
}

fn rights(seen: &Seen) -> Vec<Problem> {
    let open = seen.secrets.iter().filter(|(_, mode)| mode & 0o077 != 0);
    let open = open.map(|(path, mode)| {
        let wanted = if path.is_dir() { "700" } else { "600" };
        let path = path.display();
        problem(
            tr!(
                "{path} is accessible to other users (mode {mode})",
                path,
                mode = format!("{mode:03o}")
            ),
            format!("chmod {wanted} {path}"),
        )
    });
    open.chain(owners(seen)).collect()
}

/// A service runs as the owner of its data folder. What somebody else has made there, such as root
/// with a first start by hand, it cannot use.
fn owners(seen: &Seen) -> Option<Problem> {
    let first = seen.foreign.first()?;
    let (folder, _) = seen.secrets.first()?;
    let more = match seen.foreign.len() {
        1 => String::new(),
        count => tr!(" and {} more", count - 1),
    };
    let (first, folder) = (first.display(), folder.display());
    Some(problem(
        tr!(
            "{first}{more}: the owner differs from that of {folder}, so the service has no access",
            first,
            more,
            folder
        ),
        format!("sudo chown -R --reference={folder} {folder}"),
    ))
}

/// What to say of a node that does not answer.
pub(super) fn silent(url: &str, error: &ClientError) -> Problem {
    // Whatever is wrong with TLS is told with what mends it.
    let text = error.to_string();
    let start = tr!(
        "start the node on its host: wattled run --config node.toml; if it is running, check --url \
         and its api_listen"
    );
    let (why, mend) = match error {
        ClientError::Tls { reason, .. } => cause_and_remedy(reason).unwrap_or((reason, &start)),
        _ => (text.as_str(), start.as_str()),
    };
    problem(tr!("{url} is not responding: {why}", url, why), mend)
}

fn answers(seen: &Seen) -> Vec<Problem> {
    let nodes = seen.nodes.iter();
    nodes
        .filter_map(|node| node.status.as_ref().err().cloned())
        .collect()
}

fn park(seen: &Seen) -> Vec<Problem> {
    let first = statuses(seen).map(|(_, status)| status.park).next();
    let Some(expected) = seen.pinned.or(first) else {
        return Vec::new();
    };
    let foreign = statuses(seen).filter(|(_, status)| status.park != expected);
    foreign
        .map(|(node, status)| {
            problem(
                tr!("{} belongs to another park, {}", node.url, status.name),
                tr!("remove it from --url, or use that park's --data-dir"),
            )
        })
        .collect()
}

fn versions(seen: &Seen) -> Vec<Problem> {
    let mut versions: Set<&str> = statuses(seen)
        .map(|(_, status)| status.version.as_str())
        .collect();
    versions.insert(env!("CARGO_PKG_VERSION"));
    if versions.len() < 2 {
        return Vec::new();
    }
    let told = statuses(seen).map(|(_, status)| tr!("node {0} {1}", status.node, status.version));
    let told: Vec<String> = told.collect();
    vec![problem(
        tr!(
            "{0}; this client {1}",
            told.join(", "),
            env!("CARGO_PKG_VERSION")
        ),
        tr!(
            "upgrade all hosts to the latest version, one node at a time \
             (docs/guides/operator/upgrade.md)"
        ),
    )]
}

/// A testnet's clock runs as it likes, so only clocks in real time are compared. Right are those on
/// which more than half agree, this machine's among them.
fn clocks(seen: &Seen) -> Vec<Problem> {
    let real = statuses(seen).filter(|(_, status)| status.clock_speed == 1);
    let real = real.map(|(node, status)| (node.ahead_ms, Some(status.node)));
    let clocks: Vec<(i64, Option<NodeId>)> = std::iter::once((0, None)).chain(real).collect();
    let is_apart = |one: i64, other: i64| one.saturating_sub(other).abs() > CLOCK_MS;
    let agree = |at: i64| {
        clocks
            .iter()
            .filter(|(ahead, _)| !is_apart(*ahead, at))
            .count()
    };
    let Some((right, _)) = clocks
        .iter()
        .copied()
        .max_by_key(|(ahead, _)| agree(*ahead))
    else {
        return Vec::new();
    };
    let offset = |ms: i64, reference: &str| {
        let seconds = format!("{}.{}", ms.abs() / 1_000, ms.abs() % 1_000 / 100);
        match ms > 0 {
            true => tr!("{seconds} s ahead of {reference}", seconds, reference),
            false => tr!("{seconds} s behind {reference}", seconds, reference),
        }
    };
    let mend = "timedatectl set-ntp true";
    // Nodes often share a time server, so their majority means little if the ledger disagrees.
    let are_nodes_wrong = statuses(seen).any(|(node, status)| {
        let gap_ms = status.park_time_ms.0.saturating_sub(status.log_time_ms.0);
        status.time_hold.is_some() && node.ahead_ms > (gap_ms / 2).cast_signed().max(CLOCK_MS)
    });
    let (right, others) = match are_nodes_wrong {
        true => (0, tr!("this host")),
        false => (right, tr!("the others")),
    };
    if !are_nodes_wrong && 2 * agree(right) <= clocks.len() {
        let told = clocks.iter().filter_map(|(ahead, node)| {
            let (node, offset) = ((*node)?, offset(*ahead, &tr!("this host")));
            Some(tr!("node {0} is {1}", node, offset))
        });
        let told: Vec<String> = told.collect();
        return vec![problem(
            tr!(
                "the clocks differ, and no majority agrees: {}",
                told.join(", ")
            ),
            tr!(
                "check each host with timedatectl, and enable time synchronization where it is \
                 off: {mend}",
                mend
            ),
        )];
    }
    let wrong = clocks.iter().filter(|(ahead, _)| is_apart(*ahead, right));
    let wrong = wrong.map(|(ahead, node)| {
        let apart = ahead.saturating_sub(right);

        match node {
            Some(node) => problem(
                tr!("the clock of node {0} is {1}", node, offset(apart, &others)),
                tr!("on that host, run: {mend}", mend),
            ),
            None => problem(
                tr!("this host's clock is {}", offset(apart, &tr!("the nodes"))),
                mend,
            ),
        }
    });
    wrong.collect()
}

/// Ledger time is judged by the node whose clock is closest to this host's.
fn ledger_time(seen: &Seen) -> Vec<Problem> {
    let steps = statuses(seen).filter_map(|(_, status)| time::step(status));
    let closest = statuses(seen)
        .min_by_key(|(node, status)| (status.leader.is_none(), node.ahead_ms.unsigned_abs()));
    steps
        .chain(closest.and_then(|(_, status)| time::ledger(status)))
        .collect()
}

fn memory(seen: &Seen) -> Vec<Problem> {
    statuses(seen)
        .filter_map(|(_, status)| node::memory(status))
        .collect()
}

fn disks(seen: &Seen) -> Vec<Problem> {
    statuses(seen)
        .filter_map(|(_, status)| node::disk(status))
        .chain(faults::of_unasked(seen, FaultCode::DiskLow))
        .collect()
}

fn certificates(seen: &Seen) -> Vec<Problem> {
    let ending = statuses(seen);
    ending
        .filter_map(|(node, status)| node::certificate(status, node.certificate_days?))
        .chain(faults::of_unasked(seen, FaultCode::CertificateExpiring))
        .chain(faults::select(seen, |it| {
            it.code == FaultCode::AddressChanged
        }))
        .collect()
}

fn connections(seen: &Seen) -> Vec<Problem> {
    statuses(seen)
        .flat_map(|(_, status)| node::connections(status))
        .collect()
}

fn leader(seen: &Seen) -> Vec<Problem> {
    if statuses(seen).any(|(_, status)| status.leader.is_some()) {
        return Vec::new();
    }
    newest(seen).and_then(node::leader).into_iter().collect()
}

fn behind(seen: &Seen) -> Vec<Problem> {
    let latest = statuses(seen).map(|(_, status)| status.log_time_ms.0).max();
    let late = statuses(seen).filter_map(|(_, status)| {
        let late_ms = latest?.saturating_sub(status.log_time_ms.0) / real_speed(status);
        let what = match status.catches_up_to {
            Some(size) => tr!(
                "node {0} is catching up and has {1} of {size} entries",
                status.node,
                status.tree_size,
                size
            ),
            None if late_ms > BEHIND_MS => tr!(
                "node {} is {} s behind the others",
                status.node,
                late_ms / 1_000
            ),
            None => return None,
        };
        let mend = tr!(
            "monitor it with `wattle node status`; if it makes no progress, check its logs \
                 and restart it"
        );
        Some(problem(what, mend))
    });
    late.collect()
}

fn real_speed(status: &Status) -> u64 {
    status.speed()
}

fn sealing(seen: &Seen) -> Vec<Problem> {
    newest(seen).and_then(node::sealing).into_iter().collect()
}

fn started(seen: &Seen) -> Vec<Problem> {
    missing_setup(seen, true).into_iter().collect()
}

fn billing(seen: &Seen) -> Vec<Problem> {
    missing_setup(seen, false).into_iter().collect()
}

/// The essential steps, or the other steps, that `registrar start` would sign.
fn missing_setup(seen: &Seen, essential: bool) -> Option<Problem> {
    let (status, registry) = newest(seen).zip(seen.registry.as_ref())?;
    let (from, offset) = (status.next_open(), status.utc_offset_minutes);
    let mut steps = start_plan::plan(registry, &Choices::default(), from, offset).ok()?;
    steps.retain(|(_, action)| action.as_ref().map(start_plan::is_essential) == Some(essential));
    let missing: Vec<String> = steps.into_iter().map(|(what, _)| what).collect();
    let what = tr!("not active: {}", missing.join(", "));
    (!missing.is_empty()).then(|| problem(what, "wattle registrar start"))
}

fn outdated_tariffs(seen: &Seen) -> Vec<Problem> {
    let known = newest(seen).zip(seen.registry.as_ref());
    known.map_or_else(Vec::new, |(status, registry)| {
        tariffs::outdated(status, registry)
    })
}

fn market(seen: &Seen) -> Vec<Problem> {
    let registry = seen.registry.as_ref();
    registry.and_then(node::market).into_iter().collect()
}

fn calendar(seen: &Seen) -> Vec<Problem> {
    let told = newest(seen).zip(seen.registry.as_ref());
    let problem = told.and_then(|(status, registry)| node::calendar(status, registry));
    problem.into_iter().collect()
}

fn market_prices(seen: &Seen) -> Vec<Problem> {
    let told = newest(seen).zip(seen.registry.as_ref());
    let problem = told.and_then(|(status, registry)| node::market_prices(status, registry));
    problem.into_iter().collect()
}

fn meters(seen: &Seen) -> Vec<Problem> {
    let Some(status) = newest(seen) else {
        return Vec::new();
    };
    let mut problems = node::meters(status, seen.registry.as_ref());
    let notices = statuses(seen).flat_map(|(_, status)| &status.notices.first);
    let notices: Map<MeterId, &str> = notices
        .map(|notice| (notice.meter, notice.text.as_str()))
        .collect();
    for (meter, text) in notices {
        problems.push(problem(
            tr!("the gateway of meter {meter} reports: {text}", meter, text),
            tr!("on the gateway's host, run: wattle meter check --config gateway.toml"),
        ));
    }
    problems
}

fn evidence(seen: &Seen) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (node, status) in statuses(seen) {
        let counts = &status.evidence;
        let count = counts.kept.saturating_sub(counts.kept_and_recorded);
        if count > 0 {
            let id = status.node;
            problems.push(problem(
                tr!(
                    "node {id} has {count} proofs of double-signing that are not yet in the \
                         ledger",
                    id,
                    count
                ),
                format!(
                    "wattle --url {} evidence list (docs/guides/auditor/evidence.md)",
                    node.url
                ),
            ));
        }
    }
    let frozen = newest(seen).map_or(0, |status| status.evidence.frozen_keys);
    if frozen > 0 {
        problems.push(problem(
            tr!("{frozen} meter keys are frozen for double-signing", frozen),
            tr!(
                "find them with `wattle park list keys`, then run: wattle registrar key \
                 lift-freeze KEY"
            ),
        ));
    }
    problems
}

fn outbox(seen: &Seen) -> Vec<Problem> {
    match seen.waiting {
        0 => Vec::new(),
        waiting => vec![problem(
            tr!("{waiting} submissions are waiting to be sent", waiting),
            "wattle outbox resend",
        )],
    }
}
