//! The list of `wattle doctor` checks, and those that it evaluates itself. They make no requests.

#[cfg(test)]
mod tests;

use tr::tr;
use wattle_client::ClientError;
use wattle_client::api::{FaultCode, Status};
use wattle_defaults::start::Choices;
use wattle_ordered::Set;
use wattle_reports::checks::node::Problem;
use wattle_words::text::cause_and_remedy;

use super::faults;
use super::{Check, Finding, Observations, ObservedNode, clocks, roots, tariffs};
use crate::shared::changes::start_plan;

/// A node whose log ends this much earlier than another's is behind, in milliseconds.
const BEHIND_MS: u64 = 60_000;

pub(super) const ANSWERS: &str = "nodes answer";
pub(super) const CLOCKS: &str = "clocks agree";
pub(super) const PREPARED: &str = "the park is prepared for failures";
const TARIFFS: &str = "tariffs are current";

type Finder = fn(&Observations) -> Vec<Problem>;

/// The data that a check needs in order to have a result.
#[derive(Debug, Clone, Copy)]
enum Needs {
    Nobody,
    Node,
    Registry,
}

impl Needs {
    fn are_met(self, seen: &Observations) -> bool {
        match self {
            Self::Nobody => true,
            Self::Node => statuses(seen).next().is_some(),
            Self::Registry => seen.registry.is_some(),
        }
    }
}

/// All checks, in the order in which their problems should be fixed.
const ALL: [(&str, Needs, Finder); 23] = [
    ("rights of keys and folders", Needs::Nobody, rights),
    (ANSWERS, Needs::Nobody, answers),
    ("nodes are of one park", Needs::Node, park),
    ("programs are of one version", Needs::Node, versions),
    (CLOCKS, Needs::Node, clocks::compare),
    ("ledger time is current", Needs::Node, only_faults),
    ("ledgers match", Needs::Node, roots::compare),
    ("nodes know what they signed", Needs::Node, only_faults),
    ("disks have room", Needs::Node, only_faults),
    ("certificates last", Needs::Node, only_faults),
    ("nodes reach each other", Needs::Node, only_faults),
    ("a leader is known", Needs::Node, only_faults),
    ("nodes have the whole log", Needs::Node, lagging_nodes),
    ("the log is sealed", Needs::Node, only_faults),
    (
        "no recovery is pending",
        Needs::Node,
        super::recovery::problems,
    ),
    ("the park is started", Needs::Registry, started),
    ("the market is open", Needs::Registry, only_faults),
    ("holidays are known", Needs::Registry, only_faults),
    (
        "the market's prices are signed",
        Needs::Registry,
        only_faults,
    ),
    ("months are approved", Needs::Registry, only_faults),
    ("meters report", Needs::Node, only_faults),
    ("nobody signed twice", Needs::Node, only_faults),
    ("no signed event waits", Needs::Nobody, outbox),
];

/// Checks whose findings are only warnings. They need the registry.
const WARNINGS: [(&str, Finder); 3] = [
    (PREPARED, super::recovery::warnings),
    ("billing is set up", billing),
    (TARIFFS, outdated_tariffs),
];

pub(super) fn all(seen: &Observations) -> Vec<Check> {
    let findings = |find: &Finder| find(seen).into_iter().map(Finding::from).collect();
    let check = |(name, needs, find): &(&'static str, Needs, Finder)| Check {
        name,
        checked: needs.are_met(seen),
        problems: findings(find),
        warnings: Vec::new(),
        note: None,
    };
    let warning = |(name, find): &(&'static str, Finder)| Check {
        name,
        checked: Needs::Registry.are_met(seen),
        problems: Vec::new(),
        warnings: findings(find),
        note: tariff_note(seen).filter(|_| *name == TARIFFS),
    };
    let mut checks = Vec::from_iter(ALL.iter().map(check).chain(WARNINGS.iter().map(warning)));
    faults::display(seen, &mut checks);
    checks
}

/// For a check whose findings all come from the nodes' fault lists.
fn only_faults(_: &Observations) -> Vec<Problem> {
    Vec::new()
}

/// Nodes that answered.
pub(super) fn statuses(seen: &Observations) -> impl Iterator<Item = (&ObservedNode, &Status)> {
    let nodes = seen.nodes.iter();
    nodes.filter_map(|node| Some((node, node.status.as_ref().ok()?)))
}

/// The node with the longest log.
pub(super) fn newest(seen: &Observations) -> Option<&Status> {
    statuses(seen)
        .map(|(_, status)| status)
        .max_by_key(|status| status.tree_size)
}

fn rights(seen: &Observations) -> Vec<Problem> {
    let open = seen.secrets.iter().filter(|(_, mode)| mode & 0o077 != 0);
    let open = open.map(|(path, mode)| {
        let wanted = if path.is_dir() { "700" } else { "600" };
        let path = wattle_words::shown::path(path);
        Problem::new(
            tr!(
                "{path} is accessible to other users (mode {mode})",
                path,
                mode = format!("{mode:03o}")
            ),
            format!("chmod {wanted} {path}"),
        )
    });
    open.chain(location(seen)).chain(owners(seen)).collect()
}

/// Where files have no modes, only their location protects them.
fn location(seen: &Observations) -> Option<Problem> {
    let directory = seen.exposed.as_ref().filter(|_| seen.secrets.is_empty())?;
    Some(Problem::new(
        tr!(
            "other users of this computer may be able to read {}",
            directory.display()
        ),
        tr!("move it into your own user directory"),
    ))
}

/// A service runs as the owner of its data directory, so it cannot use files that another user
/// created there, as happens when root first starts the node by hand.
fn owners(seen: &Observations) -> Option<Problem> {
    let first = seen.foreign.first()?;
    let (folder, _) = seen.secrets.first()?;
    let more = match seen.foreign.len() {
        1 => String::new(),
        count => tr!(" and {} more", count - 1),
    };
    let first = first.display();
    let folder = wattle_words::shown::path(folder);
    Some(Problem::new(
        tr!(
            "{first}{more}: the owner differs from that of {folder}, so the service has no access",
            first,
            more,
            folder
        ),
        format!("sudo chown -R --reference={folder} {folder}"),
    ))
}

/// The remedy for a node that does not answer, if nothing more is known.
pub(super) fn outage_remedy() -> String {
    tr!(
        "check its power and network cable, and run there `wattle setup` if that made the node, \
         or else: systemctl status wattled; if it is running, check --url and its api_listen; if \
         its address has changed, run: wattle node certificate --address ID=HOST:PORT"
    )
}

/// The problem to report for a node that does not answer.
pub(super) fn unanswered_problem(url: &str, error: &ClientError) -> Problem {
    if error.needs_upgrade() {
        return Problem::new(error.to_string(), "docs/guides/operator/upgrade.md");
    }

    let start = outage_remedy();
    let text = match error {
        ClientError::Unreachable { tried } if !tried.is_empty() => tried[0].1.clone(),
        _ => error.to_string(),
    };
    let (why, remedy) = match error {
        // A TLS error includes its own remedy.
        ClientError::Tls { reason, .. } => cause_and_remedy(reason).unwrap_or((reason, &start)),
        _ => (text.as_str(), start.as_str()),
    };
    Problem::new(tr!("{url} does not answer: {why}", url, why), remedy)
}

fn answers(seen: &Observations) -> Vec<Problem> {
    let nodes = seen.nodes.iter();
    nodes
        .filter_map(|node| node.status.as_ref().err().cloned())
        .collect()
}

fn park(seen: &Observations) -> Vec<Problem> {
    let first = statuses(seen).map(|(_, status)| status.park).next();
    let Some(expected) = seen.pinned.or(first) else {
        return Vec::new();
    };
    let foreign = statuses(seen).filter(|(_, status)| status.park != expected);
    foreign
        .map(|(node, status)| {
            Problem::new(
                tr!("{} belongs to another park, {}", node.url, status.name),
                tr!("remove it from --url, or use that park's --data-dir"),
            )
        })
        .collect()
}

fn versions(seen: &Observations) -> Vec<Problem> {
    let mut versions: Set<&str> = statuses(seen)
        .map(|(_, status)| status.version.as_str())
        .collect();
    versions.insert(env!("CARGO_PKG_VERSION"));
    if versions.len() < 2 {
        return Vec::new();
    }
    let told = statuses(seen).map(|(_, status)| tr!("node {0} {1}", status.node, status.version));
    let told: Vec<String> = told.collect();
    vec![Problem::new(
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

/// Nodes whose ledger ends earlier than another's, unless a fault already says why.
fn lagging_nodes(seen: &Observations) -> Vec<Problem> {
    let latest = statuses(seen).map(|(_, status)| status.log_time_ms.0).max();
    let late = statuses(seen).filter_map(|(node, status)| {
        if is_removed(status, seen) {
            let what = tr!("node {0} still runs at {1}, but was removed from the park", status.node, node.url);
            let mend = tr!("stop it there, with `wattle setup --stop` if setup made it, and use the machine that has replaced it");
            return Some(Problem::new(what, mend));
        }

        let late_ms = latest?.saturating_sub(status.log_time_ms.0) / status.speed();
        let is_explained = seen.faults.iter().any(|fault| {
            use FaultCode::{CatchingUp, DataLost, LedgerContradicted, NodeUnreachable};
            fault.node == Some(status.node)
                && matches!(
                    fault.code,
                    CatchingUp | DataLost | LedgerContradicted | NodeUnreachable
                )
        });
        let what = tr!(
            "node {} is {} s behind the others",
            status.node,
            late_ms / 1_000
        );
        let mend = tr!(
            "monitor it with `wattle node status`; if it makes no progress, check its logs \
                 and restart it"
        );
        (late_ms > BEHIND_MS && !is_explained).then(|| Problem::new(what, mend))
    });
    late.collect()
}

/// Whether a node counts itself as a member, although a longer ledger of its park does not.
fn is_removed(status: &Status, seen: &Observations) -> bool {
    let lists =
        |own: &Status| own.voters.contains(&status.node) || own.learners.contains(&status.node);
    let is_ahead =
        |newest: &&Status| newest.park == status.park && newest.tree_size > status.tree_size;
    lists(status)
        && newest(seen)
            .filter(is_ahead)
            .is_some_and(|newest| !lists(newest))
}

fn started(seen: &Observations) -> Vec<Problem> {
    missing_setup(seen, true).into_iter().collect()
}

fn billing(seen: &Observations) -> Vec<Problem> {
    missing_setup(seen, false).into_iter().collect()
}

/// The essential steps, or the other steps, that `registrar start` would sign.
fn missing_setup(seen: &Observations, essential: bool) -> Option<Problem> {
    let (status, registry) = newest(seen).zip(seen.registry.as_ref())?;
    let from = status.next_open();
    let offset = status.utc_offset_minutes;
    let mut steps = start_plan::plan(registry, &Choices::default(), from, offset);
    steps.retain(|(_, action)| action.as_ref().map(start_plan::is_essential) == Some(essential));
    let missing: Vec<String> = steps.into_iter().map(|(what, _)| what).collect();
    let what = tr!("not active: {}", missing.join(", "));
    (!missing.is_empty()).then(|| Problem::new(what, "wattle registrar start"))
}

fn outdated_tariffs(seen: &Observations) -> Vec<Problem> {
    let known = newest(seen).zip(seen.registry.as_ref());
    known.map_or_else(Vec::new, |(status, registry)| {
        tariffs::outdated(status, registry)
    })
}

fn tariff_note(seen: &Observations) -> Option<String> {
    tariffs::note(newest(seen)?, seen.registry.as_ref()?)
}

fn outbox(seen: &Observations) -> Vec<Problem> {
    let waiting = seen.waiting;
    let what = tr!("{waiting} submissions are waiting to be sent", waiting);
    let queued = (waiting > 0).then(|| Problem::new(what, "wattle outbox resend"));
    queued.into_iter().chain(seen.lost.clone()).collect()
}
