//! The one list of faults, behind `wattle doctor`, the checklist, the alerts and the metrics.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use serde::{Deserialize, Serialize};
use wattle_checks::node;
use wattle_client::api::{Fault, FaultCode, Faults};
use wattle_client::clock::wall_ms;
use wattle_market::interval::Timestamp;
use wattle_reports::payment::Date;

use super::access::Reader;
use super::disk::free_bytes;
use super::failure::Failure;
use super::{Api, addresses, backup};
use crate::event_loop::View;

const KEY_NOTICE_MS: u64 = 14 * 24 * 3_600_000;
/// A chat is not told of a node that only restarts.
const ALERT_AFTER_OUTAGE: Duration = Duration::from_secs(60);
/// Nor is it told of missing precautions while a park is being set up.
const ALERT_AFTER_START_MS: u64 = 3_600_000;

/// What only a node itself can know.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Health {
    faults: Vec<Fault>,
    /// The age of its last successful backup.
    backup_age_s: Option<u64>,
}

/// `GET /v1/faults`.
pub(super) async fn codes(State(api): State<Api>) -> Result<Json<Faults>, Failure> {
    let mut all = Faults::default();
    all.faults.extend(
        of_park(&api)
            .await?
            .iter()
            .map(|it| Fault::new(it.code, it.node)),
    );
    Ok(Json(all))
}

/// `GET /v1/faults/details`.
pub(super) async fn details(
    State(api): State<Api>,
    reader: Reader,
) -> Result<Json<Faults>, Failure> {
    reader.check_office()?;
    let (mut all, keys) = (Faults::default(), api.sessions.lasting_keys());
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

/// The faults that have lasted long enough to interrupt someone.
pub(super) async fn worth_an_alert(api: &Api) -> Result<Vec<Fault>, Failure> {
    let mut all = collect(api, backup::OVERDUE.as_secs()).await?;
    let (peers, uptime_ms) = (api.gossip.peers(), wall_ms().saturating_sub(api.started_ms));
    all.retain(|fault| match fault.code {
        FaultCode::NodeUnreachable => fault
            .node
            .and_then(|id| peers.get(&id))
            .is_some_and(|it| it.seen.elapsed() > ALERT_AFTER_OUTAGE),
        code => !code.is_precaution() || uptime_ms > ALERT_AFTER_START_MS,
    });
    all.dedup_by_key(|it| (it.code, it.node));
    Ok(all)
}

async fn collect(api: &Api, backup_age_max_s: u64) -> Result<Vec<Fault>, Failure> {
    let (own, mut all) = (of_this_node(api).await?, api.ask(of_keys).await?);
    let ((members, _), connected) = (api.ask(addresses::members).await?, api.network.connected());
    let (peers, mut reports) = (api.gossip.peers(), vec![&own]);
    for id in members.iter().map(|it| it.id).filter(|id| *id != api.node) {
        match connected.contains(&id) {
            true => reports.extend(peers.get(&id).map(|it| &it.health)),
            false => all.push(Fault::new(FaultCode::NodeUnreachable, Some(id))),
        }
    }
    if reports
        .iter()
        .all(|it| it.backup_age_s.is_none_or(|age| age > backup_age_max_s))
    {
        all.push(Fault::new(FaultCode::BackupMissing, None));
    }
    all.extend(reports.iter().flat_map(|it| it.faults.clone()));
    all.sort();
    all.dedup();
    Ok(all)
}

/// Checks this node, and publishes its addresses on the way.
pub(super) async fn of_this_node(api: &Api) -> Result<Health, Failure> {
    let ((members, _), api) = (api.ask(addresses::members).await?, api.clone());
    let checked = tokio::task::spawn_blocking(move || {
        let (mut faults, fault) = (backup::faults(&api), |code| {
            Fault::new(code, Some(api.node))
        });
        if free_bytes(&api).is_some_and(|free| free < node::FREE_BYTES_MIN) {
            faults.push(fault(FaultCode::DiskLow));
        }
        if let Some(tls) = &api.tls
            && (tls.has_retired_authority()
                || node::days_until(tls.ends(), Timestamp(wall_ms())) < node::CERTIFICATE_DAYS_MIN)
        {
            let date = Date::of(tls.ends(), api.genesis.body().utc_offset_minutes);
            faults.push(fault(FaultCode::CertificateExpiring).about(date));
        }
        let uncovered = addresses::publish(&api, &members);
        faults.extend(uncovered.map(|it| fault(FaultCode::AddressChanged).about(it)));
        Health {
            faults,
            backup_age_s: backup::status(&api).age_s,
        }
    });
    checked.await.map_err(|_| Failure::stopping())
}

fn of_keys(view: &View) -> Vec<Fault> {
    let (state, mut all) = (view.ledger().state(), Vec::new());
    // A new invitation makes a new key, so a device is known by its name.
    let mut ends = BTreeMap::new();
    for browser in state
        .browsers
        .active(view.now)
        .filter(|it| it.participant.is_none())
    {
        let first = browser.authorities.iter().map(|it| it.terms.expires).min();
        let end = ends.entry(browser.label.clone()).or_default();
        *end = first.max(*end);
    }
    for (label, end) in ends {
        if let Some(end) = end.filter(|end| *end < view.now.plus_millis(KEY_NOTICE_MS)) {
            let date = Date::of(end, state.registry.utc_offset_minutes());
            all.push(Fault::new(FaultCode::KeyExpiring, None).about(format!("{label}, {date}")));
        }
    }
    if state.registry.recovery().key().is_none() {
        all.push(Fault::new(FaultCode::RecoveryKeyMissing, None));
    }
    all
}
