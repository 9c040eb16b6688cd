//! Compares the nodes' restores and editions, and counts the keys of a lost computer.

use tr::tr;
use wattle_client::api::Status;
use wattle_reports::checks::node::Problem;

use super::Observations;
use super::checks::statuses;

/// Nodes that a restore has replaced.
pub(super) fn problems(seen: &Observations) -> Vec<Problem> {
    let all = || statuses(seen).map(|(_, status)| status);
    let restores = |status: &Status| status.recovery.restores.len();
    let Some(newest) = all().max_by_key(|status| (restores(status), status.tree_size)) else {
        return Vec::new();
    };
    let is_replaced = |status: &&Status| {
        restores(status) < restores(newest) && status.voters.contains(&status.node)
    };
    all()
        .filter(is_replaced)
        .map(|status| {
            Problem::new(
                tr!(
                    "node {} was replaced by a restore but is still running",
                    status.node
                ),
                tr!("stop it, and remove its address from all clients"),
            )
        })
        .collect()
}

/// Precautions that must be taken before they are needed.
pub(super) fn warnings(seen: &Observations) -> Vec<Problem> {
    if statuses(seen).next().is_none() {
        return Vec::new();
    }
    let mut warnings = seen.membership.clone();
    if seen.exposed_keys > 0 {
        warnings.push(Problem::new(
            tr!(
                "active keys that the lost office computer may have held: {}",
                seen.exposed_keys
            ),
            "wattle recovery replace computer",
        ));
    }
    if statuses(seen).all(|(_, status)| status.edition.park < status.edition.node) {
        let what = tr!(
            "the ledger has an older edition than the nodes, so an offline node can block newer \
             operations"
        );
        warnings.push(Problem::new(what, "wattle node finish-upgrade"));
    }
    warnings
}
