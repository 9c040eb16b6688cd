//! Checks on restores, the recovery key and the park's edition.

use tr::tr;
use wattle_checks::node::Problem;
use wattle_client::api::Status;

use super::Seen;

/// The backup service reports several times a minute.
const BACKUP_AGE_MAX_S: u64 = 600;

fn statuses(seen: &Seen) -> impl Iterator<Item = &Status> {
    seen.nodes
        .iter()
        .filter_map(|node| node.status.as_ref().ok())
}

/// An unfinished recovery, and nodes that it replaced.
pub(super) fn problems(seen: &Seen) -> Vec<Problem> {
    let restores = |status: &Status| status.recovery.as_ref().map_or(0, |it| it.restores.len());
    let Some(newest) = statuses(seen).max_by_key(|status| (restores(status), status.tree_size))
    else {
        return Vec::new();
    };
    let is_replaced = |status: &&Status| {
        restores(status) < restores(newest) && status.voters.contains(&status.node)
    };
    let mut problems: Vec<Problem> = statuses(seen)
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
        .collect();
    if newest
        .recovery
        .as_ref()
        .is_some_and(|recovery| recovery.pending)
    {
        problems.push(Problem::new(
            tr!("payouts, month close and private reads are suspended after a restore"),
            tr!("re-enter later payments and revocations, then run: wattle recovery finish"),
        ));
    }
    problems
}

/// Precautions that must be taken before they are needed.
pub(super) fn warnings(seen: &Seen) -> Vec<Problem> {
    let Some(status) = statuses(seen).max_by_key(|status| status.tree_size) else {
        return Vec::new();
    };
    let mut warnings = Vec::new();
    let what = match seen.backups.iter().filter_map(|backup| backup.age_s).min() {
        None if !seen.backups.is_empty() => Some(tr!("the ledger has never been backed up")),
        Some(age) if age > BACKUP_AGE_MAX_S => Some(tr!("the last backup is {} min old", age / 60)),
        _ => None,
    };
    warnings.extend(what.map(|what| {
        Problem::new(
            what,
            tr!("on a node, run: sudo systemctl enable --now wattle-backup"),
        )
    }));
    if status
        .recovery
        .as_ref()
        .is_some_and(|recovery| recovery.key.is_none())
    {
        warnings.push(Problem::new(
            tr!("the park has no recovery key to replace a lost or stolen registrar key"),
            "wattle recovery key --new FILE",
        ));
    }
    if statuses(seen).all(|status| {
        status
            .edition
            .is_some_and(|edition| edition.park < edition.node)
    }) {
        let what = tr!(
            "the ledger has an older edition than the nodes, so an offline node can block newer \
             operations"
        );
        warnings.push(Problem::new(what, "wattle node finish-upgrade"));
    }
    warnings
}
