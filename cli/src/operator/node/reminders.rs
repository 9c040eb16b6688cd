//! Reminds the office of the membership's next step, and of the machines that a restore has left
//! behind.

use tr::tr;
use wattle_client::api::{Registry, Status};
use wattle_formats::registration::NodeId;
use wattle_reports::checks::membership::reaches_leader;
use wattle_reports::checks::node::Problem;

use super::next_step::NextStep;
use super::setup;
use crate::shared::client::addresses;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::messages;

/// A damaged file of setup must not keep doctor's other checks from running.
pub(crate) fn for_doctor(
    statuses: &[&Status],
    registry: Option<&Registry>,
    settings: &Settings,
) -> Vec<Problem> {
    match find(statuses, registry, settings) {
        Ok(reminders) => reminders,
        Err(Failure::Described(told)) => vec![Problem::new(told.chain.join(": "), &told.next)],
        Err(Failure::BrokenPipe | Failure::Explained(_)) => Vec::new(),
    }
}

/// The step for an absent voter is left out, because it is the remedy of that node's fault.
fn find(
    statuses: &[&Status],
    registry: Option<&Registry>,
    settings: &Settings,
) -> Result<Vec<Problem>, Failure> {
    let best = statuses
        .iter()
        .max_by_key(|status| (reaches_leader(status), status.tree_size));
    let Some((status, registry)) = best.zip(registry) else {
        return Ok(Vec::new());
    };

    let next = NextStep::of(status, registry, settings)?.filter(|next| !next.step.is_fault());
    let mut reminders = Vec::from_iter(next.map(|next| next.problem));
    for (node, url) in setup::stranded_nodes(settings)? {
        if messages::suppressed(|| still_runs(node, &url, status, settings)) {
            reminders.push(stranded(node, &url, registry));
        }
    }
    Ok(reminders)
}

/// A machine that has joined again answers with another ID.
fn still_runs(node: NodeId, url: &str, park: &Status, settings: &Settings) -> bool {
    let client = url
        .strip_prefix("https://")
        .and_then(|api| addresses::probe(api, settings));
    let status = client.and_then(|client| client.status().ok());
    status.is_some_and(|status| (status.park, status.node) == (park.park, node))
}

fn stranded(node: NodeId, url: &str, registry: &Registry) -> Problem {
    let record = registry.nodes.iter().find(|record| record.id == node);
    let flag = record.map(|record| format!(" --building {}", record.building.0));
    Problem::new(
        tr!(
            "node {0} still runs at {1}, but has not joined again since the restore",
            node,
            url
        ),
        format!("wattle node register{}", flag.unwrap_or_default()),
    )
}
