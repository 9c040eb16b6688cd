//! Fetches the nodes' list of faults, and selects from it for the checks.

use wattle_checks::fault::describe;
use wattle_checks::node::Problem;
use wattle_client::Credentials;
use wattle_client::api::{Fault, FaultCode, Status};

use super::{Seen, SeenNode};
use crate::client::failure::Failure;
use crate::client::park::{NODE_KEY, REGISTRAR_KEY, REGULATOR_KEY, TREASURER_KEY};
use crate::client::secret;
use crate::client::settings::Settings;

/// For an older node, which only knows the age of its last backup.
const BACKUP_AGE_MAX_S: u64 = 600;

/// Joins the lists of all nodes that answered. What a node says of itself is the most recent.
pub(super) fn fetch(nodes: &[SeenNode], settings: &Settings) -> Result<Vec<Fault>, Failure> {
    let (mut all, mut has_backup) = (Vec::new(), false);
    let key = std::cell::LazyCell::new(|| {
        let names = [REGISTRAR_KEY, TREASURER_KEY, REGULATOR_KEY, NODE_KEY];
        let path = names
            .iter()
            .filter_map(|name| settings.key_path(name).ok())
            .find(|it| it.is_file())?;
        secret::read_key(settings, &path).ok()
    });
    for node in nodes {
        let Ok(status) = &node.status else { continue };
        let client = settings.client_of(std::slice::from_ref(&node.url))?;
        let mut faults = match client.faults() {
            Ok(listed) => listed.faults,
            Err(_) => of_older_node(status, client.backup().ok().and_then(|it| it.age_s)),
        };
        let has_details = |it: &Fault| {
            !matches!(
                it.code,
                FaultCode::NodeUnreachable
                    | FaultCode::BackupMissing
                    | FaultCode::RecoveryKeyMissing
            )
        };
        if faults.iter().any(has_details)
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
        has_backup |= faults.iter().all(|it| it.code != FaultCode::BackupMissing);
        faults.retain(|it| it.node == Some(status.node) || !was_asked(nodes, it));
        all.extend(faults);
    }
    all.retain(|it| !has_backup || it.code != FaultCode::BackupMissing);
    all.sort();
    all.dedup();
    Ok(all)
}

/// The backups that have stopped working, and any fault that this version does not know.
pub(super) fn of_backups(seen: &Seen) -> Vec<Problem> {
    select(seen, |it| {
        matches!(
            it.code,
            FaultCode::BackupFailed | FaultCode::BackupStopped | FaultCode::Other
        )
    })
}

/// One kind of fault of the nodes whose status, which has the exact figures, was not seen.
pub(super) fn of_unasked(seen: &Seen, code: FaultCode) -> Vec<Problem> {
    select(seen, |it| it.code == code && !was_asked(&seen.nodes, it))
}

pub(super) fn select(seen: &Seen, is_wanted: impl Fn(&Fault) -> bool) -> Vec<Problem> {
    seen.faults
        .iter()
        .filter(|it| is_wanted(it))
        .map(describe)
        .collect()
}

fn was_asked(nodes: &[SeenNode], fault: &Fault) -> bool {
    nodes
        .iter()
        .flat_map(|it| &it.status)
        .any(|status| Some(status.node) == fault.node)
}

fn of_older_node(status: &Status, backup_age_s: Option<u64>) -> Vec<Fault> {
    let codes = [
        backup_age_s
            .is_none_or(|age| age > BACKUP_AGE_MAX_S)
            .then_some(FaultCode::BackupMissing),
        status
            .recovery
            .as_ref()
            .is_some_and(|it| it.key.is_none())
            .then_some(FaultCode::RecoveryKeyMissing),
    ];
    codes
        .into_iter()
        .flatten()
        .map(|code| Fault::new(code, None))
        .collect()
}
