//! The one list of faults, behind `wattle doctor`, the checklist, the alerts, the log and the
//! metrics.
//!
//! Each node detects its own faults and those of its ledger. It adds the ones that its peers have
//! gossiped and the peers that do not answer, and reduces them all to their causes.

mod detect;
mod monitor;

pub(super) use monitor::{PersistentFault, worth_an_alert};

use axum::Json;
use axum::extract::State;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use wattle_client::api::{Fault, FaultCode, Faults};
use wattle_client::roster::host;
use wattle_formats::registration::NodeId;
use wattle_reports::checks::fault;

use super::access::Reader;
use super::failure::Failure;
use super::{Api, backup};
use crate::panics::{contain_future, lock};

/// The state that fault detection and logging keep between checks.
#[derive(Default)]
pub(super) struct FaultState {
    detection: detect::DetectorState,
    onsets: monitor::Onsets,
    /// The result of the last detection that succeeded.
    latest: watch::Sender<Vec<Fault>>,
}

/// What only a node itself can know.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Health {
    faults: Vec<Fault>,
    /// The age of its last successful backup.
    backup_age_s: Option<u64>,
    /// The peers that it has just heard from.
    pub(super) hears: Vec<NodeId>,
}

impl Health {
    pub(super) fn has(&self, code: FaultCode) -> bool {
        self.faults.iter().any(|it| it.code == code)
    }
}

/// `GET /v1/faults`.
pub(super) async fn codes(State(api): State<Api>) -> Result<Json<Faults>, Failure> {
    let mut all = Faults::default();
    let faults = of_park(&api).await?;
    all.faults
        .extend(faults.into_iter().map(Fault::without_private_details));
    Ok(Json(all))
}

/// `GET /v1/faults/details`.
pub(super) async fn details(
    State(api): State<Api>,
    reader: Reader,
) -> Result<Json<Faults>, Failure> {
    reader.check_office()?;
    let mut all = Faults::default();
    let keys = api.sessions.lasting_keys();
    all.faults = of_park(&api).await?;
    let tenants = api.ask(move |view| {
        let active = view.ledger().state().browsers.active(view.now);
        active
            .filter(|it| keys.contains(&it.key))
            .filter_map(|it| it.participant)
            .collect()
    });
    // Under a public name, phones follow the DNS.
    if api.public_url.is_none() {
        all.phones = tenants.await?;
    }
    Ok(Json(all))
}

/// The faults of every member and of the park.
pub(super) async fn of_park(api: &Api) -> Result<Vec<Fault>, Failure> {
    collect(api, backup::AGE_MAX_S).await
}

/// What this node tells its peers. If detection fails, that is only the bug and what needs none.
pub(super) async fn health(api: &Api, members: usize) -> Health {
    match contain_future(detect::of_this_node(api)).await {
        Ok(Ok(own)) => own.health,
        _ => Health {
            faults: Vec::from_iter(detect::internal_error(api)),
            backup_age_s: backup::status(api).age_s,
            hears: api.gossip.responsive_peers(members),
        },
    }
}

/// While a bug stops detection, nothing is known to have cleared, so the last faults stay listed.
async fn collect(api: &Api, backup_age_max_s: u64) -> Result<Vec<Fault>, Failure> {
    let detected = contain_future(detect_all(api, backup_age_max_s)).await;
    match detected.unwrap_or_else(|bug| Err(bug.into())) {
        Ok(faults) => {
            api.faults.latest.send_replace(faults.clone());
            Ok(faults)
        }
        Err(failure) => {
            let bug = detect::internal_error(api).ok_or(failure)?;
            let mut faults = api.faults.latest.borrow().clone();
            faults.retain(|fault| (fault.code, fault.node) != (bug.code, bug.node));
            faults.push(bug);
            Ok(faults)
        }
    }
}

async fn detect_all(api: &Api, backup_age_max_s: u64) -> Result<Vec<Fault>, Failure> {
    let own = detect::of_this_node(api).await?;
    let mut all = api.ask(detect::of_state).await?;
    all.extend(own.of_park);
    let peers = lock(&api.gossip.peers);
    let mut reports = vec![&own.health];
    reports.extend(
        own.answering
            .iter()
            .filter_map(|id| Some(&peers.get(id)?.health)),
    );
    for id in own.missing {
        let address = api.network.addresses.get(id).p2p;
        let mut fault = fault::detect::unreachable(id);
        fault.subject = address.as_deref().map(|it| host(it).to_owned());
        all.push(fault);
    }
    if reports
        .iter()
        .all(|it| it.backup_age_s.is_none_or(|age| age > backup_age_max_s))
    {
        all.push(Fault::new(FaultCode::BackupMissing, None));
    }
    all.extend(reports.iter().flat_map(|it| it.faults.clone()));
    Ok(fault::reduce(all, &own.status))
}
