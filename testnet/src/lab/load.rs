//! Measures a park's event throughput with closed-loop clients and real nodes.
//!
//! Each client's orders and readings are signed before timing starts. A client sends each event
//! after the previous one's outcome, through the HTTP API of one node, and clients are spread over
//! the nodes. An outcome means that a quorum has the event on disk and this node has applied it.
//! All processes share one machine and one disk, so the figures do not reflect a real network. etcd
//! can be measured in the same run.

pub(super) mod connection;
mod cores;
mod etcd;
mod workload;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use serde::Serialize;
use wattle_client::api::{EventOutcome, NO_RECEIPT};
use wattle_client::author::Author;
use wattle_client::client::{Client, Outcome};
use wattle_formats::event::Action;
use wattle_formats::hash::sha256;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_market::point::{BuildingId, PointId};

use crate::harness::drive::{self, Tally};
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::NodeProcess;
use crate::harness::park::{Park, client};
use crate::harness::replay::ParkPrices;
use crate::harness::script::Script;
use crate::lab::measure::quantiles;
use connection::Connection;

/// What is measured.
#[derive(Debug, Clone)]
pub(crate) struct LoadSettings {
    /// The program that runs a node.
    pub program: std::path::PathBuf,
    /// Nodes, each a process.
    pub nodes: u64,
    /// Clients, each a thread with a key.
    pub clients: usize,
    /// How long they send.
    pub duration: Duration,
    /// How long each client waits between events.
    pub pause: Duration,
    /// The readings in an event.
    pub items: u64,
    /// Whether the clients ask for receipts.
    pub with_receipts: bool,
    /// Whether etcd is measured afterwards.
    pub with_etcd: bool,
}

/// A node's resource use.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Footprint {
    /// Memory of the largest node, in kilobytes.
    pub memory_kb: u64,
    /// Files and sockets of the node that has most of them open.
    pub open_files: usize,
}

impl Footprint {
    fn of(park: &Park) -> Footprint {
        Footprint {
            memory_kb: park.max_of(NodeProcess::memory_kb).unwrap_or(0),
            open_files: park.max_of(NodeProcess::open_files).unwrap_or(0),
        }
    }

    /// Whether usage has not grown since `earlier`, allowing for noise.
    #[must_use]
    pub(crate) fn is_flat_since(&self, earlier: &Footprint) -> bool {
        self.memory_kb <= earlier.memory_kb + earlier.memory_kb / 4 + 16 * 1_024
            && self.open_files <= earlier.open_files + 16
    }
}

/// The results of a load test.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct LoadFigures {
    /// Nodes.
    pub nodes: u64,
    /// Clients.
    pub clients: usize,
    /// Events with an outcome.
    pub events: u64,
    /// Events with an outcome in a second.
    pub events_per_second: u64,
    /// The median latency, in microseconds.
    pub p50_us: u64,
    /// The 99th percentile latency, in microseconds.
    pub p99_us: u64,
    /// Bytes of an event, body and signature.
    pub event_bytes: usize,
    /// The highest peak memory of any node, in kilobytes.
    pub peak_memory_kb: u64,
    /// Resource use after a quarter of the run.
    pub early: Footprint,
    /// Resource use at the end.
    pub late: Footprint,
    /// Events per disk sync on a node.
    pub events_per_sync: u64,
    /// The events per second that the cores could handle if signatures were the only cost.
    pub signatures_allow_per_second: u64,
    /// Writes per second of an etcd cluster with the same members, clients and write size, if
    /// requested.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub etcd_per_second: Option<u64>,
    /// The same for transactions with one put for each of an event's items, if it has several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub etcd_transactions_per_second: Option<u64>,
}

/// The figures of a load test, with the CPU time that an event costs.
#[derive(Serialize)]
pub(crate) struct Measured {
    #[serde(flatten)]
    pub(crate) figures: LoadFigures,
    /// The microseconds of all nodes together, if the system reports them.
    pub(crate) cpu_us_per_event: Option<u128>,
}

pub(crate) fn measure(folder: &Path, settings: &LoadSettings) -> anyhow::Result<Measured> {
    let profile = workload::profile(settings)?;
    let prices = ParkPrices::bundled();
    let keyring = Keyring::from_seed([0; 32]);
    let script = Script::new(&profile, &prices, &keyring);
    let park = Park::stepped(folder, &script, &settings.program, settings.nodes, 1)?;
    park.start()?;
    drive::register(&park, &script, &keyring, &Tally::default())?;
    let signed = workload::prepare(&park, &profile, &keyring, settings)?;
    park.release_clock()?;
    // Until they restart, nodes read the step file for every message, which real nodes never do.
    park.stop()?;
    park.start()?;
    let event_bytes = signed.first().and_then(|events| events.first());
    let event_bytes = event_bytes.context("somebody sends something")?.len();
    let syncs = syncs(&park)?;
    let processor_before = processor_time(&park);
    let started = Instant::now();
    let (latencies, early) = send_all(&park, signed, settings)?;
    let late = Footprint::of(&park);
    let elapsed = started.elapsed();
    let processor = processor_time(&park).zip(processor_before);
    let syncs = self::syncs(&park)?.saturating_sub(syncs);
    let memory = park.max_of(NodeProcess::peak_memory_kb);
    park.stop()?;
    let events = latencies.len() as u64;
    anyhow::ensure!(events > 0, "no event was committed");
    let [p50_us, p99_us] = quantiles(latencies, [500, 990]);
    let etcd = |request| etcd::writes_per_second(folder, settings, request);
    let puts = settings
        .with_etcd
        .then_some(etcd::Request::Put(event_bytes));
    let transactions = puts.filter(|_| settings.items > 1);
    let transactions = transactions.map(|_| etcd::Request::Transaction(settings.items));
    let figures = LoadFigures {
        nodes: settings.nodes,
        clients: settings.clients,
        events,
        events_per_second: events * 1_000_000 / u64::try_from(elapsed.as_micros())?.max(1),
        p50_us,
        p99_us,
        event_bytes,
        peak_memory_kb: memory.unwrap_or(0),
        early,
        late,
        events_per_sync: events * settings.nodes / syncs.max(1),
        signatures_allow_per_second: cores::events_per_second(settings),
        etcd_per_second: puts.map(etcd).transpose()?,
        etcd_transactions_per_second: transactions.map(etcd).transpose()?,
    };
    let used = processor.map(|(after, before)| after.saturating_sub(before));
    Ok(Measured {
        figures,
        cpu_us_per_event: used.map(|it| it.as_micros() / u128::from(events)),
    })
}

fn processor_time(park: &Park) -> Option<Duration> {
    park.nodes().iter().map(NodeProcess::processor_time).sum()
}

/// The total number of disk syncs on all nodes.
fn syncs(park: &Park) -> anyhow::Result<u64> {
    let runtime = runtime()?;
    let mut syncs = 0;
    for node in park.nodes() {
        let asked = async {
            let mut connection = Connection::open(node.url()).await?;
            let (_, metrics) = connection.ask("GET /metrics", &[]).await?;
            anyhow::Ok(String::from_utf8_lossy(metrics).into_owned())
        };
        let metrics = runtime.block_on(asked)?;
        let line = metrics
            .lines()
            .find_map(|line| line.strip_prefix("wattle_disk_syncs_total "));
        syncs += line
            .context("the node reports no disk sync metric")?
            .parse::<u64>()?;
    }
    Ok(syncs)
}

fn runtime() -> anyhow::Result<tokio::runtime::Runtime> {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    Ok(runtime.enable_all().build()?)
}

/// Registers a new tenant key for each of the points.
pub(crate) fn register_clients(
    park: &Park,
    keyring: &Keyring,
    points: impl Iterator<Item = PointId>,
) -> anyhow::Result<Vec<Author>> {
    let client = client(&park.urls_from(BuildingId(1)))?;
    let park_id = park.genesis().park();
    let mut registrar = Author::fetch(&client, park_id, keyring.key(&Signer::Registrar))?;
    let mut keys = Vec::new();
    for (place, point) in points.enumerate() {
        let seed = sha256(&[b"load client", &place.to_le_bytes()]).0;
        let key = SigningKey::from_seed(&seed);
        // The bundled park has one point for each tenant, with the same number.
        let role = Role::Tenant(ParticipantId(point.0));
        let action = Action::AddKey {
            key: key.public(),
            role,
        };
        let event = registrar.sign(action, park.now());
        commit(&client, &event)?;
        keys.push(Author::new(park_id, key, 1));
    }
    Ok(keys)
}

fn commit(client: &Client, event: &wattle_formats::event::SignedEvent) -> anyhow::Result<()> {
    match client.submit(event, Duration::from_secs(30))? {
        Outcome::Committed(outcome) => match outcome.first_refusal() {
            Some((_, item)) => bail!("{}: {}", item.name, item.sentence),
            None => Ok(()),
        },
        Outcome::Pending(_) => bail!("an event has no outcome after 30 s"),
    }
}

/// Runs all clients until the duration is over. Returns each event's latency in microseconds, and
/// the resource use after a quarter of the run.
fn send_all(
    park: &Park,
    signed: Vec<Vec<Vec<u8>>>,
    settings: &LoadSettings,
) -> anyhow::Result<(Vec<u64>, Footprint)> {
    let duration = settings.duration;
    // A single client speaks to the leader.
    let leader = park.statuses()?.first().and_then(|status| status.leader);
    let first = leader.map_or(0, |leader| leader.0.saturating_sub(1));
    let first = usize::try_from(first)?;
    runtime()?.block_on(async {
        let over = Arc::new(AtomicBool::new(false));
        let mut clients = tokio::task::JoinSet::new();
        for (place, events) in signed.into_iter().enumerate() {
            let url = park.nodes()[(first + place) % park.nodes().len()].url();
            clients.spawn(send(
                url.to_owned(),
                events,
                settings.clone(),
                Arc::clone(&over),
            ));
        }
        let mut latencies = Vec::new();
        tokio::time::sleep(duration / 4).await;
        let early = Footprint::of(park);
        // A client that has sent all its events ends the run.
        tokio::select! {
            () = tokio::time::sleep(duration - duration / 4) => {}
            Some(client) = clients.join_next() => latencies.extend(client??),
        }
        over.store(true, Ordering::Relaxed);
        while let Some(client) = clients.join_next().await {
            latencies.extend(client??);
        }
        Ok((latencies, early))
    })
}

/// One client's closed loop. Returns each event's latency in microseconds.
async fn send(
    url: String,
    events: Vec<Vec<u8>>,
    settings: LoadSettings,
    over: Arc<AtomicBool>,
) -> anyhow::Result<Vec<u64>> {
    let mut connection = Connection::open(&url).await?;
    if !settings.with_receipts {
        let (name, value) = NO_RECEIPT;
        connection.add_header(name, value);
    }
    let mut latencies = Vec::new();
    for event in events {
        if over.load(Ordering::Relaxed) {
            return Ok(latencies);
        }
        let sent = Instant::now();
        let (status, body) = connection.submit(&event).await?;
        latencies.push(u64::try_from(sent.elapsed().as_micros())?);
        if status != 200 {
            bail!("status {status}: {}", String::from_utf8_lossy(body));
        }
        let outcome: EventOutcome = serde_json::from_slice(body)?;
        if let Some((_, item)) = outcome.first_refusal() {
            bail!("{}: {}", item.name, item.sentence);
        }
        if !settings.pause.is_zero() {
            tokio::time::sleep(settings.pause).await;
        }
    }
    Ok(latencies)
}
