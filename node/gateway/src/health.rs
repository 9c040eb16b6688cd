//! The gateway's HTTP endpoints: `/livez`, `/readyz`, `/status` and `/metrics`.

use crate::battery::{Battery, LatestResponse};
use crate::board::{ActiveProblem, ProblemBoard, Subject};
use crate::config::DeviceConfig;
use crate::meter::{Meter, lock};
use crate::reader::DeviceResponse;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use axum::{Json, Router};
use prometheus::core::Collector as _;
use prometheus::{Gauge, IntCounterVec, Opts, TEXT_FORMAT, TextEncoder};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io;
use std::sync::{Arc, Mutex};
use tokio::net::TcpListener;
use wattle_client::battery::BatteryState;
use wattle_client::clock::{ClockSettings, wall_ms};
use wattle_devices::Direction;
use wattle_formats::registration::MeterId;
use wattle_market::interval::{DeliveryInterval, Timestamp};

/// The state behind the endpoints.
#[derive(Debug, Clone)]
pub(crate) struct Health {
    pub(crate) board: Arc<ProblemBoard>,
    pub(crate) meters: Vec<Arc<Mutex<Meter>>>,
    pub(crate) devices: Vec<(DeviceConfig, LatestResponse)>,
    pub(crate) batteries: Vec<Arc<Battery>>,
    pub(crate) clock: ClockSettings,
}

/// `GET /status`.
#[derive(Debug, Clone, Serialize)]
pub struct Status {
    /// The program's version.
    pub version: String,
    /// Park time by the gateway's clock.
    pub park_time_ms: Timestamp,
    /// The configured devices.
    pub devices: Vec<DeviceStatus>,
    /// The meters that it signs for.
    pub meters: Vec<MeterStatus>,
    /// The controllable batteries.
    pub batteries: Vec<BatteryState>,
    /// The current problems.
    pub troubles: Vec<ActiveProblem>,
}

/// A device that is read.
#[derive(Debug, Clone, Serialize)]
pub struct DeviceStatus {
    /// The device address.
    pub at: String,
    /// The meter ID for each of its energy registers.
    pub meters: BTreeMap<Direction, u32>,
    /// Its latest response, or `None` if it has not responded yet.
    pub shown: Option<DeviceResponse>,
}

/// A meter of the park.
#[derive(Debug, Clone, Serialize)]
pub struct MeterStatus {
    /// Its id.
    pub meter: MeterId,
    /// The first interval whose end has no register yet.
    pub next: DeliveryInterval,
    /// Registers that the park has not recorded yet.
    pub due: usize,
    /// Boundaries missed since the gateway started, including those that were backfilled later.
    pub missed: u64,
    /// Boundaries whose register was interpolated between two reports since the gateway started.
    pub interpolated: u64,
    /// The first and last interval of each recent run without closing registers.
    pub gaps: Vec<(DeliveryInterval, DeliveryInterval)>,
}

impl Health {
    fn status(&self) -> Status {
        let devices = self.devices.iter().map(|(device, shown)| DeviceStatus {
            at: device.at.clone(),
            meters: device.meters.clone(),
            shown: lock(shown).clone(),
        });
        let meters = self.meters.iter().map(|meter| {
            let meter = lock(meter);
            MeterStatus {
                meter: meter.id(),
                next: meter.next(),
                due: meter.due().len(),
                missed: meter.missed,
                interpolated: meter.kept.counter.interpolated,
                gaps: meter
                    .kept
                    .counter
                    .gaps()
                    .iter()
                    .map(|gap| (gap.first, gap.last))
                    .collect(),
            }
        });
        Status {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            park_time_ms: self.clock.park_time(wall_ms()),
            devices: devices.collect(),
            meters: meters.collect(),
            batteries: self
                .batteries
                .iter()
                .map(|battery| battery.state())
                .collect(),
            troubles: self.board.all(),
        }
    }
}

/// Serves until the program ends.
pub(crate) async fn serve(listener: TcpListener, health: Health) -> io::Result<()> {
    let router = Router::new()
        .route("/livez", get(|| async { "ok\n" }))
        .route("/readyz", get(readyz))
        .route(
            "/status",
            get(|State(health): State<Health>| async move { Json(health.status()) }),
        )
        .route("/metrics", get(metrics))
        .with_state(health);
    axum::serve(listener, router).await
}

/// The gateway is ready if it has no problems, so that all readings reach the park.
async fn readyz(State(health): State<Health>) -> impl IntoResponse {
    let troubles = health.board.all();
    let mut text = String::new();
    for ActiveProblem {
        subject, text: why, ..
    } in &troubles
    {
        writeln!(text, "[-] {subject}: {why}").expect("writing to a String cannot fail");
    }
    let (code, last) = if troubles.is_empty() {
        (StatusCode::OK, "ready\n")
    } else {
        (StatusCode::SERVICE_UNAVAILABLE, "not ready\n")
    };
    text.push_str(last);
    (code, text)
}

/// A gauge's name, its help, and the problems that it counts.
type Problem = (&'static str, &'static str, fn(&Subject) -> bool);

const PROBLEMS: [Problem; 13] = [
    (
        "devices_silent",
        "Devices that are unreachable or return invalid responses.",
        |one| matches!(one, Subject::Device(_)),
    ),
    ("clocks_off", "Devices with an incorrect clock.", |one| {
        matches!(one, Subject::Clock(_))
    }),
    (
        "registers_doubted",
        "Meters whose readings the gateway cannot use.",
        |one| matches!(one, Subject::Register(_)),
    ),
    (
        "meters_refused",
        "Meters with a reading that the park rejected or would reject.",
        |one| matches!(one, Subject::Refused(_)),
    ),
    (
        "park_unreachable",
        "1 if readings cannot be submitted to the park.",
        |one| matches!(one, Subject::Park),
    ),
    (
        "clock_unverified",
        "1 if the gateway's clock does not agree with the park's.",
        |one| matches!(one, Subject::GatewayClock),
    ),
    (
        "meters_missing",
        "Meters without a register for the latest boundary.",
        |one| matches!(one, Subject::Gap(_)),
    ),
    (
        "openings_stale",
        "Meters whose opening register must be corrected.",
        |one| matches!(one, Subject::Opening(_)),
    ),
    (
        "generation_withheld",
        "Generation meters that cannot be separated from a battery.",
        |one| matches!(one, Subject::Hybrid(_)),
    ),
    (
        "power_contradicted",
        "Grid meters whose power contradicts their energy counter.",
        |one| matches!(one, Subject::Power(_)),
    ),
    (
        "batteries_unreleased",
        "Batteries whose release is not confirmed.",
        |one| matches!(one, Subject::Release(_)),
    ),
    (
        "batteries_faulted",
        "Batteries that did not accept their latest setpoint.",
        |one| matches!(one, Subject::Battery(_)),
    ),
    (
        "batteries_off_grid",
        "Batteries whose site has lost the grid.",
        |one| matches!(one, Subject::Outage { .. }),
    ),
];

/// Prometheus text format.
async fn metrics(State(health): State<Health>) -> impl IntoResponse {
    let status = health.status();
    let untimed = health
        .batteries
        .iter()
        .filter(|one| one.config.allow_no_revert_timer);
    let totals = [
        ("devices", "Configured devices.", status.devices.len()),
        (
            "registers_due",
            "Readings waiting to be recorded in the ledger.",
            status.meters.iter().map(|meter| meter.due).sum(),
        ),
        (
            "batteries_without_timer",
            "Batteries that may be controlled without a revert timer.",
            untimed.count(),
        ),
    ];
    let problems = PROBLEMS.map(|(name, help, is_counted)| {
        (
            name,
            help,
            status
                .troubles
                .iter()
                .filter(|one| is_counted(&one.subject))
                .count(),
        )
    });
    let help = "Boundaries at which a meter had no valid reading.";
    let missed = Opts::new("wattle_gateway_boundaries_missed_total", help);
    let missed = IntCounterVec::new(missed, &["meter"]).expect("the name is valid");
    for meter in &status.meters {
        missed
            .with_label_values(&[meter.meter.to_string()])
            .inc_by(meter.missed);
    }
    let families = totals
        .into_iter()
        .chain(problems)
        .flat_map(|(name, help, value)| {
            let gauge =
                Gauge::new(format!("wattle_gateway_{name}"), help).expect("the name is valid");
            gauge.set(value as f64);
            gauge.collect()
        });
    let missed = missed
        .collect()
        .into_iter()
        .filter(|_| !status.meters.is_empty());
    let text = TextEncoder.encode_to_string(&families.chain(missed).collect::<Vec<_>>());
    let text = text.expect("every gauge has a sample");
    ([(header::CONTENT_TYPE, TEXT_FORMAT)], text)
}
