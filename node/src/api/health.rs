//! Liveness and readiness checks.

use super::Api;
use super::failure::Failure;
use super::query::Parameters;
use super::{clock, park};
use crate::api::disk::free_bytes;
use crate::event_loop::{self, View};
use crate::safeguards::{self, CONTRADICTED, INCOMPLETE};
use axum::extract::{RawQuery, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use wattle_replica::time::Hold;

/// Below this much free space the node counts as not ready, before writes fail.
const FREE_BYTES_MIN: u64 = 64 * 1024 * 1024;
/// How far the log's time may be ahead of the node's clock, in milliseconds of real time.
const CLOCK_BEHIND_MAX_MS: u64 = 2_000;

/// `GET /livez`: whether the process and its event loop respond.
pub(super) async fn livez(State(api): State<Api>) -> Result<&'static str, Failure> {
    api.ask(|_| ()).await?;
    Ok("ok\n")
}

/// `GET /readyz?verbose`: whether the node can take and answer requests.
pub(super) async fn readyz(
    State(api): State<Api>,
    RawQuery(query): RawQuery,
) -> Result<Response, Failure> {
    let verbose = Parameters::parse(query.as_deref(), &["verbose"])?.has("verbose");
    let free = free_bytes(&api);
    let speed = u64::from(event_loop::speed(&api.clock));
    let asked = api.ask(move |view| {
        let watch = view.watch;
        let told = (
            watch.clock_off_ms(),
            watch.advice_on_memory(),
            clock::hold(view),
        );
        (checks(view, speed), told)
    });
    let (mut checks, (clock_off_ms, memory, hold)) = asked.await?;
    checks.push(match free {
        Some(free) if free < FREE_BYTES_MIN => ("disk", Err(format!("{free} bytes free"))),
        Some(_) => ("disk", Ok(())),
        None => ("disk", Err("cannot determine free disk space".to_owned())),
    });
    let step_ms = clock::step_ms(&api);
    if let Some(tls) = &api.tls {
        checks.push(("certificate", tls.check(step_ms.unwrap_or(0))));
    }
    let ready = checks.iter().all(|(_, result)| result.is_ok());
    let mut text = String::new();
    for (name, result) in &checks {
        match (result, clock_off_ms) {
            (Err(reason), _) => text += &format!("[-] {name}: {reason}\n"),
            (Ok(()), _) if !verbose => {}
            // Either clock may be wrong, so this is only a warning.
            (Ok(()), Some(ms)) if *name == "clock" => {
                text +=
                    &format!("[!] clock: {ms} ms ahead of the leader; synchronize both clocks\n");
            }
            (Ok(()), _) => text += &format!("[+] {name}: ok\n"),
        }
    }
    if verbose {
        if let Some(step_ms) = step_ms {
            text += &format!("[!] clock: ignoring a step of {step_ms} ms\n");
        }
        if let Some(hold @ Hold::MonthClose { .. }) = hold {
            text += &format!("[!] clock: {}\n", safeguards::describe(hold));
        }
        if let Some(advice) = memory {
            text += &format!("[!] memory: {advice}\n");
        }
        let silent = api.ask(park::silent).await?.count;
        if silent > 0 {
            text += &format!("[!] meters: {silent} not reporting (does not affect readiness)\n");
        }
        let certificates = api.tls.iter().flat_map(|tls| tls.certificates());
        for warning in certificates.filter_map(|tls| tls.warning()) {
            text += &format!("[!] tls: {warning}\n");
        }
    }
    text.push_str(if ready { "ready\n" } else { "not ready\n" });
    let status = if ready {
        StatusCode::OK
    } else {
        StatusCode::SERVICE_UNAVAILABLE
    };
    Ok((status, text).into_response())
}

type Check = (&'static str, Result<(), String>);

fn checks(view: &View, speed: u64) -> Vec<Check> {
    let replica = view.replica;
    let leader = replica.leader().map(|_| ());
    let lag = replica
        .commit_index()
        .saturating_sub(replica.applied_index());
    let ahead = view
        .ledger()
        .state()
        .clock()
        .time
        .0
        .saturating_sub(view.now.0)
        / speed.max(1);
    let behind = replica.catches_up_to().map(|size| {
        let own = view.history.size();
        format!("syncing, {own} of {size} entries")
    });
    let within = |good: bool, reason: String| if good { Ok(()) } else { Err(reason) };
    let clock = if replica.is_clock_outvoted() {
        Err("this node's clock disagrees with the ledger and other voters".to_owned())
    } else if clock::hold(view) == Some(Hold::Gap) {
        Err(safeguards::describe(Hold::Gap).to_owned())
    } else {
        within(
            ahead <= CLOCK_BEHIND_MAX_MS,
            format!("ledger time is {ahead} ms (real time) ahead of this node's clock"),
        )
    };
    vec![
        (
            "leader",
            leader.ok_or_else(|| "no leader is known".to_owned()),
        ),
        (
            "applied",
            within(
                lag == 0,
                format!("{lag} committed entries are not yet applied"),
            ),
        ),
        ("history", behind.map_or(Ok(()), Err)),
        (
            "replica",
            match replica.quarantine() {
                Some(open) if open.is_contradicted => Err(CONTRADICTED.to_owned()),
                Some(_) => Err(INCOMPLETE.to_owned()),
                None => within(replica.is_current(), "not ready".to_owned()),
            },
        ),
        ("clock", clock),
    ]
}
