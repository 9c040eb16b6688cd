//! The park and its node: status and genesis.

use super::extent::sealing;
use super::failure::Failure;
use super::{Api, evidence};
use crate::api::disk::free_bytes;
use crate::event_loop::{self, View};
use axum::Json;
use axum::extract::State;
use wattle_client::api::{
    Edition, MeterNotices, Role, Sealed, SilentMeter, SilentMeters, SnapshotStatus, Status,
    UnreachedNode,
};
use wattle_formats::edition::EDITIONS;
use wattle_market::interval::Timestamp;
use wattle_replica::replica::Role as RaftRole;
use wattle_reports::checks::membership::has_majority;

/// The most non-reporting meters listed in a response. The rest are only counted.
const SILENT_SHOWN_MAX: usize = 20;

/// `GET /v1/status`.
pub(super) async fn status(State(api): State<Api>) -> Result<Json<Status>, Failure> {
    let shared = api.clone();
    let mut status = api.ask(move |view| status_of(&shared, view)).await?;
    // A disk that hangs must not hold up the loop.
    status.disk_free_bytes = free_bytes(&api);
    Ok(Json(status))
}

pub(super) fn status_of(api: &Api, view: &View) -> Status {
    let replica = view.replica;
    let clock = view.ledger().state().clock();
    let membership = view.ledger().members().membership();
    let contradicted = replica.quarantine().map(|open| open.is_contradicted);
    let mut status = Status {
        park: api.genesis.park(),
        name: api.genesis.body().name.clone(),
        origin: api.genesis.origin(),
        node: api.node,
        role: role(replica.role()),
        leader: replica.leader(),
        term: replica.term(),
        commit: replica.commit_index(),
        applied: replica.applied_index(),
        park_time_ms: view.now,
        clock_speed: api.clock_speed,
        clock_speed_now: event_loop::speed(&api.clock),
        log_time_ms: clock.time,
        utc_offset_minutes: api.genesis.body().utc_offset_minutes,
        next_gate: clock.next_gate,
        next_settlement: clock.next_settlement,
        tree_size: view.ledger().size(),
        root: view.ledger().root(),
        state_root: view.index.state_root(),
        sealed: sealed(view),
        sealing: sealing(view),
        voters: membership.voters,
        learners: membership.learners,
        window_bytes: replica.window_bytes(),
        window_bytes_max: api.window_bytes_max,
        snapshot: snapshot(view),
        compacted: replica.log_start().index,
        catches_up_to: replica.catches_up_to(),
        evidence: evidence::counts(view),
        silent: silent(view),
        unreached: unreached(api),
        disk_free_bytes: None,
        has_forgotten: view.watch.advice_on_memory().is_some() || contradicted == Some(false),
        is_contradicted: contradicted == Some(true),
        clock_step_ms: super::clock::step_ms(api),
        time_hold: super::clock::time_hold(view),
        has_retired_authority: api
            .tls
            .as_ref()
            .is_some_and(|tls| tls.has_retired_authority()),
        certificate_ends_ms: api.tls.as_ref().map(|tls| tls.ends()),
        notices: MeterNotices::of(api.notices.all(view.now)),
        edition: Edition {
            park: replica.edition(),
            node: EDITIONS.newest(),
        },
        recovery: super::recovery::status(&view.ledger().state().registry),
        version: env!("CARGO_PKG_VERSION").to_owned(),
    };

    // A learner holds no election, so it would keep naming a leader that has lost its majority.
    if !replica.is_current() && replica.catches_up_to().is_none() && !has_majority(&status) {
        status.leader = None;
    }
    status
}

fn unreached(api: &Api) -> Vec<UnreachedNode> {
    let missing = api.network.unreached().into_iter();
    let missing = missing.map(|(node, cause)| UnreachedNode {
        node,
        cause: cause.map(|cause| cause.advice().to_owned()),
    });
    missing.collect()
}

pub(super) fn silent(view: &View) -> SilentMeters {
    let mut all = view.ledger().state().silent(view.now);
    let first = all.by_ref().take(SILENT_SHOWN_MAX);
    let first: Vec<SilentMeter> = first
        .map(|silent| SilentMeter {
            meter: silent.meter,
            since: silent.since,
        })
        .collect();
    SilentMeters {
        count: (first.len() + all.count()) as u64,
        first,
    }
}

fn snapshot(view: &View) -> Option<SnapshotStatus> {
    let head = view.replica.snapshot()?;
    let written = view.snapshots.last();
    Some(SnapshotStatus {
        index: head.entry.index,
        size: head.size,
        time_ms: head.time,
        bytes: written.map_or(0, |written| written.bytes),
    })
}

pub(super) fn role(role: RaftRole) -> Role {
    match role {
        RaftRole::Leader => Role::Leader,
        RaftRole::Follower => Role::Follower,
        RaftRole::PreCandidate | RaftRole::Candidate => Role::Candidate,
    }
}

fn sealed(view: &View) -> Option<Sealed> {
    let sealed = view.replica.sealed()?;
    let size = sealed.checkpoint.size();
    let signatures = view.replica.cosignatures(size);
    let times = signatures
        .into_iter()
        .flatten()
        .map(|(_, signed)| signed.cosignature.time);
    Some(Sealed {
        size,
        root: *sealed.checkpoint.root(),
        cosigners: sealed.cosigners.clone(),
        time_ms: Timestamp(times.max().unwrap_or_default().saturating_mul(1_000)),
    })
}

/// `GET /v1/genesis`: the signed bytes.
pub(super) async fn genesis(State(api): State<Api>) -> Vec<u8> {
    api.genesis.signed().to_vec()
}
