//! `GET /metrics`: the node's figures for Prometheus.
//!
//! Metric names are stable. docs/reference/metrics.md lists them with their help texts, and a test
//! compares the two. New names use base units: seconds, bytes, watt-hours.

mod page;
mod process;

use super::Api;
use super::extent::{extent, sealing};
use super::failure::Failure;
use super::park;
use super::sources::CONNECTIONS_MAX;
use super::traffic::Traffic;
use super::{clock, evidence};
use crate::api::disk::free_bytes;
use crate::event_loop::{self, View};
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use page::Page;
use wattle_client::api::Fault;

/// `GET /metrics`: Prometheus text format.
pub(super) async fn metrics(State(api): State<Api>) -> Result<Response, Failure> {
    let mut page = api
        .ask(|view| {
            let mut page = Page::default();
            write_consensus(&mut page, view);
            write_safeguards(&mut page, view);
            write_log(&mut page, view);
            write_seals(&mut page, view);
            write_events(&mut page, view);
            write_market(&mut page, view);
            page
        })
        .await?;
    write_peers(&mut page, &api);
    write_disk(&mut page, &api);
    write_host(&mut page, &api);
    write_faults(&mut page, &super::faults::of_park(&api).await?);
    write_traffic(&mut page, &api.traffic);
    page.add(&api.webhooks.pending);
    page.add(&api.webhooks.requests);
    process::write(&mut page, api.version, api.started_ms);
    let version = [(header::CONTENT_TYPE, prometheus::TEXT_FORMAT)];
    Ok((version, page.into_text()).into_response())
}

fn write_consensus(page: &mut Page, view: &View) {
    let replica = view.replica;
    page.gauge(
        "wattle_raft_term",
        "Current Raft term, which increases with each election.",
        replica.term(),
    );
    page.gauge(
        "wattle_raft_commit_index",
        "Index of the last committed Raft entry.",
        replica.commit_index(),
    );
    page.gauge(
        "wattle_raft_applied_index",
        "Index of the last applied Raft entry.",
        replica.applied_index(),
    );
    page.gauge(
        "wattle_raft_is_leader",
        "1 if this node is the leader.",
        replica.leader() == Some(replica.node()),
    );
    page.gauge(
        "wattle_raft_has_leader",
        "1 if this node knows the current leader.",
        replica.leader().is_some(),
    );
    page.gauge(
        "wattle_window_bytes",
        "Size of the uncompacted Raft log, in bytes.",
        replica.window_bytes(),
    );
    page.gauge(
        "wattle_raft_compacted_index",
        "Index of the last compacted Raft entry.",
        replica.log_start().index,
    );
    page.float(
        "wattle_consensus_pause_max_seconds",
        "Longest event loop round since startup. One near the election timeout risks an election.",
        Some(view.counters.pause.elapsed.as_secs_f64()),
    );
    page.float(
        "wattle_consensus_pause_cpu_max_seconds",
        "Most CPU time used by one event loop round since startup; this excludes disk waits.",
        Some(view.counters.pause.cpu.as_secs_f64()),
    );
    let snapshot = replica.snapshot();
    page.gauge(
        "wattle_snapshot_index",
        "Raft index of the latest snapshot.",
        snapshot.map_or(0, |head| head.entry.index),
    );
    page.gauge(
        "wattle_snapshot_leaves",
        "Ledger entries covered by the latest snapshot.",
        snapshot.map_or(0, |head| head.size),
    );
    page.gauge(
        "wattle_snapshot_bytes",
        "Size of the latest snapshot, in bytes.",
        view.snapshots.last().map_or(0, |written| written.bytes),
    );
    page.counter(
        "wattle_snapshots_written_total",
        "Snapshots written.",
        view.snapshots.count() as f64,
    );
    page.float(
        "wattle_clock_ahead_seconds",
        "Clock offset from the leader, in seconds; negative if this node is behind.",
        view.watch.clock_ahead_ms().map(|ahead| ahead as f64 / 1e3),
    );
}

fn write_safeguards(page: &mut Page, view: &View) {
    let contradicted = view.replica.quarantine().map(|open| open.is_contradicted);
    page.gauge(
        "wattle_log_contradicted",
        "1 if the leader contradicts entries that this node has committed.",
        contradicted == Some(true),
    );
    page.gauge(
        "wattle_log_incomplete",
        "1 if this node has lost entries that it acknowledged, and does not vote.",
        contradicted == Some(false),
    );
    page.gauge(
        "wattle_time_held",
        "1 if ledger time is on hold after an outage.",
        clock::hold(view).is_some(),
    );
    let ahead_ms = view
        .ledger()
        .state()
        .clock()
        .time
        .0
        .saturating_sub(view.now.0);
    page.float(
        "wattle_log_ahead_seconds",
        "How far ledger time is ahead of this node's clock, in seconds.",
        ahead_ms as f64 / 1e3,
    );
}

fn write_faults(page: &mut Page, faults: &[Fault]) {
    let gauge = page.labeled(
        "wattle_faults",
        "Faults in the park and their consequences, by code and by the node concerned.",
        &["code", "node"],
    );
    for fault in faults {
        let node = fault.node.map(|id| id.to_string()).unwrap_or_default();
        gauge.with_label_values(&[fault.code.name(), node]).inc();
        for code in &fault.consequences {
            gauge
                .with_label_values(&[code.name(), String::new()])
                .set(1.0);
        }
    }
}

fn write_host(page: &mut Page, api: &Api) {
    page.float(
        "wattle_backup_age_seconds",
        "Time since a complete backup reported to this node, or -1 if none has.",
        super::backup::status(api)
            .age_s
            .map_or(-1.0, |age| age as f64),
    );
    page.float(
        "wattle_clock_step_seconds",
        "Step of the system clock that this node is ignoring, in seconds.",
        clock::step_ms(api).unwrap_or(0) as f64 / 1e3,
    );
    page.float(
        "wattle_tls_certificate_expiry_timestamp_seconds",
        "Expiry of the API certificate, in seconds since 1970.",
        api.tls.as_ref().map(|tls| tls.ends().0 as f64 / 1e3),
    );
    page.float(
        "wattle_tls_public_certificate_expiry_timestamp_seconds",
        "Expiry of the certificate for browsers, in seconds since 1970.",
        api.tls
            .as_ref()
            .and_then(|tls| Some(tls.public()?.ends().0 as f64 / 1e3)),
    );
}

fn write_log(page: &mut Page, view: &View) {
    let size = view.history.size();
    page.gauge("wattle_log_leaves", "Entries in the ledger.", size);
    page.gauge(
        "wattle_log_sealed_leaves",
        "Ledger entries sealed by a quorum of voters.",
        extent(view).sealed,
    );
    page.counter(
        "wattle_history_repaired_files_total",
        "Damaged or missing history files that this node has repaired.",
        view.history.repaired() as f64,
    );
    let behind = view.replica.catches_up_to();
    page.gauge(
        "wattle_catching_up_leaves",
        "Ledger entries still to be fetched from peers.",
        behind.map_or(0, |to| to.saturating_sub(size)),
    );
    page.gauge(
        "wattle_park_time_ms",
        "Park time, in milliseconds since 1970.",
        view.now.0,
    );
    page.float(
        "wattle_park_time_seconds",
        "Park time, in seconds since 1970.",
        view.now.0 as f64 / 1e3,
    );
}

fn write_seals(page: &mut Page, view: &View) {
    let sealing = sealing(view);
    page.gauge(
        "wattle_log_unsealed_leaves",
        "Ledger entries not yet sealed.",
        sealing.unsealed,
    );
    page.gauge(
        "wattle_seal_cosigners",
        "Voters that signed the latest seal.",
        sealing.cosigners.len(),
    );
    page.gauge(
        "wattle_seal_cosigners_needed",
        "Signatures required for a seal.",
        sealing.needed,
    );
    let waiting = sealing
        .waiting_since_ms
        .map_or(0, |since| view.now.0.saturating_sub(since.0));
    page.gauge(
        "wattle_seal_waiting_ms",
        "Age of the oldest pending seal, in milliseconds.",
        waiting,
    );
    page.float(
        "wattle_seal_waiting_seconds",
        "Age of the oldest pending seal, in seconds.",
        waiting as f64 / 1e3,
    );
    let last = extent(view).sealed.checked_sub(1);
    let last = last.and_then(|before| view.index.seal_after(before));
    page.float(
        "wattle_seal_age_seconds",
        "Time since the last completed seal, in seconds.",
        last.map(|at| view.now.0.saturating_sub(at.0) as f64 / 1e3),
    );
}

fn write_events(page: &mut Page, view: &View) {
    let counters = view.counters;
    page.gauge(
        "wattle_events_promised",
        "Events acknowledged with a receipt but not yet recorded.",
        view.replica.pending_len(),
    );
    page.gauge(
        "wattle_events_queued",
        "Events queued on the leader for the next batch.",
        view.replica.queue_len(),
    );
    page.gauge(
        "wattle_clients_waiting",
        "Clients waiting for a submission result.",
        counters.waiting,
    );
    page.counter(
        "wattle_submissions_total",
        "Events submitted by clients.",
        counters.submissions as f64,
    );
    page.counter(
        "wattle_replies_total",
        "Responses to event submissions.",
        counters.replies as f64,
    );
    page.counter(
        "wattle_peer_messages_sent_total",
        "Messages sent to peers.",
        counters.sent as f64,
    );
    page.counter(
        "wattle_alarms_total",
        "Alarms raised; see the node's log for details.",
        counters.alarms as f64,
    );
    page.gauge(
        "wattle_evidence",
        "Double-signing evidence files stored on this node.",
        view.evidence.len(),
    );
    page.gauge(
        "wattle_evidence_recorded",
        "Stored evidence files whose incident is recorded in the ledger.",
        evidence::counts(view).kept_and_recorded,
    );
    page.counter(
        "wattle_evidence_kept_total",
        "Evidence files created or extended.",
        counters.evidence as f64,
    );
    page.counter(
        "wattle_disk_syncs_total",
        "Disk sync operations.",
        counters.syncs as f64,
    );
}

fn write_market(page: &mut Page, view: &View) {
    let state = view.ledger().state();
    let figures = view.watch.market();
    let start = page.labeled(
        "wattle_cleared_interval_start_seconds",
        "Start time of the last cleared interval, by market (gate or pool).",
        &["market"],
    );
    for (market, cleared) in [("gate", figures.gate), ("pool", figures.pool)] {
        if let Some(interval) = cleared {
            start
                .with_label_values(&[market])
                .set(interval.start().0 as f64 / 1e3);
        }
    }
    page.gauge("wattle_orders_open", "Open orders.", state.orders.count());
    page.counter(
        "wattle_intervals_settled_total",
        "Intervals settled.",
        figures.settled as f64,
    );
    page.gauge(
        "wattle_intervals_held",
        "Intervals on hold because settlement failed.",
        figures.held,
    );
    let clock = state.clock();
    page.gauge(
        "wattle_intervals_waiting",
        "Intervals past gate closure and awaiting settlement; about six is normal.",
        clock.next_gate.0.saturating_sub(clock.next_settlement.0),
    );
    page.counter(
        "wattle_readings_substituted_total",
        "Missing readings that were estimated at settlement.",
        figures.substituted as f64,
    );
    page.gauge(
        "wattle_meters_silent",
        "Non-reporting meters.",
        park::silent(view).count,
    );
}

fn write_peers(page: &mut Page, api: &Api) {
    let connected = api.network.connected();
    let unreached = api.network.unreached();
    page.gauge(
        "wattle_peers_connected",
        "Connected peers.",
        connected.len(),
    );
    let name = "wattle_peer_connected";
    let peers = page.labeled(name, "1 if this peer is connected.", &["node"]);
    for node in connected {
        peers.with_label_values(&[node.to_string()]).set(1.0);
    }
    for (node, _) in unreached {
        peers.with_label_values(&[node.to_string()]).set(0.0);
    }
    page.counter(
        "wattle_peer_messages_dropped_total",
        "Outgoing peer messages dropped by this node.",
        api.network.dropped() as f64,
    );
    let asked = api.witnesses.status().into_iter();
    page.gauge(
        "wattle_log_witnessed_leaves",
        "Ledger entries cosigned by a witness.",
        asked.filter_map(|asked| asked.size).max().unwrap_or(0),
    );
    page.gauge(
        "wattle_meter_notices",
        "Meters with a fault reported by their gateway.",
        api.notices.all(event_loop::now(&api.clock)).len(),
    );
}

fn write_disk(page: &mut Page, api: &Api) {
    page.gauge(
        "wattle_window_bytes_max",
        "Uncompacted Raft log size at which submissions are suspended, in bytes.",
        api.window_bytes_max,
    );
    page.counter(
        "wattle_history_checked_bundles_total",
        "Entry bundles checked by the background integrity scan.",
        api.scrub.checked() as f64,
    );
    page.gauge(
        "wattle_history_damaged_files",
        "Damaged or missing history files.",
        api.scrub.damaged(),
    );
    if let Some(free) = free_bytes(api) {
        page.gauge(
            "wattle_disk_free_bytes",
            "Free disk space for the data directory, in bytes.",
            free,
        );
    }
}

fn write_traffic(page: &mut Page, traffic: &Traffic) {
    page.gauge(
        "wattle_http_connections",
        "Open API connections.",
        traffic.open(),
    );
    page.gauge(
        "wattle_http_connections_max",
        "Maximum concurrent API connections; additional connections wait.",
        CONNECTIONS_MAX,
    );
    page.add(&traffic.requests);
    page.add(&traffic.durations);
}
