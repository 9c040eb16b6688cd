//! Fetches the nodes' list of faults, and shows each under its check.

use tr::tr;
use wattle_client::Credentials;
use wattle_client::api::{Fault, FaultCode, Status};
use wattle_client::clock::wall_ms;
use wattle_client::roster::host;
use wattle_formats::nodes::NodeStanding;
use wattle_market::interval::Timestamp;
use wattle_reports::checks::fault::{self, consequences, describe_cause};
use wattle_reports::checks::membership::reaches_leader;
use wattle_reports::checks::node::{self, Problem};

use super::checks::{ANSWERS, CLOCKS, PREPARED, newest, statuses};
use super::{Check, Finding, Observations, ObservedNode};
use crate::shared::client::park::{NODE_KEY, REGISTRAR_KEY, REGULATOR_KEY, TREASURER_KEY};
use crate::shared::files::secret;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// One node's list.
pub(super) struct NodeFaults<'a> {
    pub(super) status: &'a Status,
    pub(super) faults: Vec<Fault>,
}

/// The faults of all nodes that answered.
pub(super) fn fetch(nodes: &[ObservedNode], settings: &Settings) -> Result<Vec<Fault>, Failure> {
    let key = std::cell::LazyCell::new(|| {
        let names = [REGISTRAR_KEY, TREASURER_KEY, REGULATOR_KEY, NODE_KEY];
        let path = names
            .iter()
            .filter_map(|name| settings.key_path(name).ok())
            .find(|it| it.is_file())?;
        secret::read_key(settings, &path).ok()
    });
    let mut lists = Vec::new();
    for node in nodes {
        let Ok(status) = &node.status else { continue };
        let client = settings.client_of(std::slice::from_ref(&node.url))?;
        let mut faults = match client.faults() {
            Ok(listed) => listed.faults,
            // The node has stopped since it sent its status, or is too busy to list its faults.
            Err(_) => fault::reduce(
                fault::of_answers(status, None, Timestamp(wall_ms())),
                status,
            ),
        };
        if faults.iter().any(|it| it.code.has_private_details())
            && let Some(key) = key.clone()
        {
            let detailed = client
                .with_credentials(Credentials {
                    park: status.park,
                    key,
                })
                .fault_details();
            faults = detailed.map_or(faults, |it| it.faults);
        }
        lists.push(NodeFaults { status, faults });
    }
    Ok(merge(lists))
}

/// Merges the lists. A node's report on itself is the most recent. A node that is cut off from a
/// working majority is trusted only about itself.
pub(super) fn merge(mut lists: Vec<NodeFaults<'_>>) -> Vec<Fault> {
    lists.sort_by_key(|it| std::cmp::Reverse(it.status.tree_size));
    let has_leader = lists.iter().any(|list| reaches_leader(list.status));
    let lacks_backup = |listed: &NodeFaults| {
        listed
            .faults
            .iter()
            .any(|it| it.code == FaultCode::BackupMissing)
    };
    let was_asked = |fault: &Fault| lists.iter().any(|it| Some(it.status.node) == fault.node);
    let mut all: Vec<Fault> = Vec::new();
    for list in &lists {
        let is_cut_off = has_leader && !reaches_leader(list.status);
        for fault in &list.faults {
            let is_believed = match fault.code {
                _ if fault.node == Some(list.status.node) => true,
                FaultCode::LedgerForked => true,
                _ if is_cut_off => false,
                FaultCode::NodeUnreachable | FaultCode::LinkDown => true,
                FaultCode::BackupMissing => lists.iter().all(lacks_backup),
                _ => !was_asked(fault),
            };
            if is_believed && !all.iter().any(|it| is_same(it, fault)) {
                all.push(fault.clone());
            }
        }
    }
    all.sort();
    all
}

/// Most subjects are measurements, which differ from node to node. The others name a thing.
fn is_same(one: &Fault, other: &Fault) -> bool {
    let names_a_thing = one.code.has_private_details()
        || matches!(
            one.code,
            FaultCode::LinkDown | FaultCode::LedgerForked | FaultCode::MeterFailed
        );
    (one.code, one.node) == (other.code, other.node)
        && (!names_a_thing || one.subject == other.subject)
}

/// Adds each fault to its check, and fails the checks of its consequences.
pub(super) fn display(seen: &Observations, checks: &mut [Check]) {
    // Comparing all clocks with this computer's says more than the fault does.
    let has_clock_finding = !named(checks, CLOCKS).problems.is_empty();
    let mut excused = Vec::new();
    for fault in &seen.faults {
        if fault.code == FaultCode::ClockSkew && has_clock_finding {
            continue;
        }
        let mut cause = describe_observed(fault, seen);
        // A clock that is behind makes a sound ledger seem ahead, and a restore would lose entries.
        if fault.code == FaultCode::LedgerAhead && has_clock_finding {
            cause.mend = tr!("correct the clocks first, then rerun: wattle doctor");
        }
        let mut finding = Finding::from(cause.clone());
        (finding.code, finding.consequences) = (Some(fault.code), consequences(fault).collect());
        for (code, what) in fault.consequences.iter().zip(&finding.consequences) {
            let mut effect = Finding::from(Problem::new(what, &cause.mend));
            (effect.code, effect.cause) = (Some(*code), Some(cause.what.clone()));
            named(checks, check_of(*code)).problems.push(effect);
        }
        if let Some(status) = newest(seen).filter(|_| fault.code == FaultCode::MetersSilent) {
            let meters = node::meters(status, seen.registry.as_ref());
            finding
                .consequences
                .extend(meters.into_iter().map(|it| it.what));
        }
        let silent = seen.nodes.iter().filter(|it| it.status.is_err());
        for (node, unanswered) in silent.zip(&mut named(checks, ANSWERS).problems) {
            let is_down = || {
                seen.faults
                    .iter()
                    .any(|it| is_unreachable_at(it, &node.url, seen))
            };
            let has_moved = fault.code == FaultCode::AddressChanged && !is_down();
            if has_moved || is_unreachable_at(fault, &node.url, seen) {
                unanswered.cause = Some(cause.what.clone());
            }
        }
        let check = named(checks, check_of(fault.code));
        if is_absent_learner(fault, seen) {
            excused.push(Some(cause.what));
            check.warnings.push(finding)
        } else if is_warning(fault.code) {
            check.warnings.push(finding)
        } else {
            check.problems.push(finding)
        }
    }

    let unanswered = &mut named(checks, ANSWERS).problems;
    unanswered.retain(|finding| !excused.contains(&finding.cause));
    blame_the_route(seen, named(checks, ANSWERS));
}

/// The park records and seals without a learner, and the office's desktop is often off. One that
/// answers this computer is not off, but cut off from the park.
fn is_absent_learner(fault: &Fault, seen: &Observations) -> bool {
    let Some(node) = fault
        .node
        .filter(|_| fault.code == FaultCode::NodeUnreachable)
    else {
        return false;
    };
    let mut records = seen.registry.iter().flat_map(|registry| &registry.nodes);
    statuses(seen).all(|(_, status)| status.node != node && !status.voters.contains(&node))
        && records.any(|record| record.id == node && record.wanted == Some(NodeStanding::Learner))
}

/// A node that answers this computer is running, whatever its peers say.
fn describe_observed(fault: &Fault, seen: &Observations) -> Problem {
    let mut answering = seen.nodes.iter().filter_map(|it| it.status.as_ref().ok());
    match answering
        .find(|it| fault.code == FaultCode::NodeUnreachable && fault.node == Some(it.node))
    {
        Some(status) => Problem::new(
            tr!(
                "node {} is running, but other nodes cannot reach it",
                status.node
            ),
            tr!(
                "check that it has the same network.key as the others, and then the network and \
                 the firewalls between those machines"
            ),
        ),
        None => with_pending_removal(fault, seen),
    }
}

/// The usual advice to remove a lost node would also complete a removal that waits for that node.
fn with_pending_removal(fault: &Fault, seen: &Observations) -> Problem {
    let problem = describe_cause(fault);
    let mut nodes = seen.registry.iter().flat_map(|it| &it.nodes);
    let leaving = nodes.find(|member| {
        member.standing.is_some()
            && member.wanted == Some(NodeStanding::Removed)
            && Some(member.id) != fault.node
    });
    let Some(leaving) = leaving.filter(|_| fault.code == FaultCode::NodeUnreachable) else {
        return problem;
    };

    Problem::new(
        tr!(
            "{0}, and the removal of node {1} is pending",
            problem.what,
            leaving.id
        ),
        tr!(
            "node {0} leaves as soon as the others have a majority, so keep it running and plan \
             its replacement too. For the offline node, {1}",
            leaving.id,
            problem.mend
        ),
    )
}

/// While the nodes all reach each other, one that does not answer this computer is running.
fn blame_the_route(seen: &Observations, answers: &mut Check) {
    let has_outage = seen
        .faults
        .iter()
        .any(|it| it.code == FaultCode::NodeUnreachable);
    if has_outage || !newest(seen).is_some_and(|it| it.voters.len() > 1 && it.unreached.is_empty())
    {
        return;
    }
    for finding in answers
        .problems
        .iter_mut()
        .filter(|it| it.problem.mend == super::checks::outage_remedy())
    {
        finding.problem.mend = tr!(
            "all nodes reach each other, so check --url, that node's api_listen, and the \
             firewalls on the way to that port"
        );
    }
}

/// Whether a fault says that the node at this URL is down. Without TLS, only its host is known.
fn is_unreachable_at(fault: &Fault, url: &str, seen: &Observations) -> bool {
    let api = url
        .rsplit("://")
        .next()
        .unwrap_or(url)
        .trim_end_matches('/');
    let mut addresses = seen.addresses.iter();
    let address = addresses.find(|it| Some(it.node) == fault.node);
    fault.code == FaultCode::NodeUnreachable
        && address.is_some_and(|address| match &address.api {
            Some(own) => own == api,
            None => address.p2p.as_deref().map(host) == Some(host(api)),
        })
}

fn named<'a>(checks: &'a mut [Check], name: &str) -> &'a mut Check {
    let check = checks.iter_mut().find(|it| it.name == name);
    check.expect("every fault belongs to a listed check")
}

/// Whether the park works despite the fault, so that it does not affect the exit code.
fn is_warning(code: FaultCode) -> bool {
    code.is_precaution()
        || matches!(
            code,
            FaultCode::PublicCertificateExpiring
                | FaultCode::SettlementHeld
                | FaultCode::ConnectionsFull
        )
}

fn check_of(code: FaultCode) -> &'static str {
    match code {
        FaultCode::ConnectionsFull | FaultCode::InternalError => ANSWERS,
        FaultCode::ClockSkew => CLOCKS,
        FaultCode::TimeHeld
        | FaultCode::CloseHeld
        | FaultCode::LedgerAhead
        | FaultCode::ClockStepped => "ledger time is current",
        FaultCode::LedgerContradicted | FaultCode::LedgerForked => "ledgers match",
        FaultCode::DataLost | FaultCode::NodeCloned => "nodes know what they signed",
        FaultCode::DiskLow | FaultCode::RaftLogFull => "disks have room",
        FaultCode::CertificateExpiring
        | FaultCode::PublicCertificateExpiring
        | FaultCode::AddressChanged => "certificates last",
        FaultCode::NodeUnreachable | FaultCode::LinkDown => "nodes reach each other",
        FaultCode::NoLeader => "a leader is known",
        FaultCode::CatchingUp | FaultCode::HistoryDamaged | FaultCode::IndexDamaged => {
            "nodes have the whole log"
        }
        FaultCode::SealingStalled => "the log is sealed",
        FaultCode::RecoveryPending => "no recovery is pending",
        FaultCode::MarketHalted | FaultCode::SettlementHeld => "the market is open",
        FaultCode::CalendarMissing => "holidays are known",
        FaultCode::ApprovalOverdue => "months are approved",
        FaultCode::SpotPricesMissing => "the market's prices are signed",
        FaultCode::MetersSilent | FaultCode::MeterFailed | FaultCode::OffGrid => "meters report",
        FaultCode::EvidenceUnrecorded | FaultCode::KeysFrozen => "nobody signed twice",
        _ => PREPARED,
    }
}
