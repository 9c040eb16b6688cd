//! The node process: argument parsing, startup, shutdown and exit code.

mod allocator;
mod exit;
mod log;
mod unsealed;

pub use allocator::tune_allocator;

use crate::api::{self, Api, Live, Shared, Traffic};
use crate::clock::{Clock, wall_ms};
use crate::clones::Detector;
use crate::clones::marker::{self, Stopped};
use crate::config::Config;
use crate::event_loop::{self, EventLoop, Handle, LoopError, Receiver, SharedClock};
use crate::evidence::{self, EvidenceStore};
use crate::folder;
use crate::following;
use crate::history::BundleStorage;
use crate::history::{History, HistoryReader};
use crate::memory;
use crate::network::{self, NetworkEvent, Outbound};
use crate::notices::Notices;
use crate::panics;
use crate::recorder::Recorder;
use crate::replacement::Lookout;
use crate::restore;
use crate::scrub::{self, PeerHistory, PieceInbox};
use crate::sessions::Sessions;
use crate::snapshots::progress::{CatchUpSaver, SavedCatchUp};
use crate::snapshots::rebuild::rebuild;
use crate::snapshots::{self, SnapshotFile, Snapshots, StoredSnapshot};
use crate::storage::{Identity, Storage, StorageError, Sums};
use crate::upload_parser;
use crate::watchdog;
use crate::webhooks::{self, Webhooks};
use crate::witnesses::Witnesses;
use anyhow::{Context as _, anyhow};
use clap::Parser;
use log::LogFormat;
use std::ffi::OsString;
use std::io::IsTerminal as _;
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::net::TcpListener;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::{oneshot, watch};
use wattle_client::api::Ready;
use wattle_formats::edition::EDITIONS;
use wattle_formats::keys::SigningKey;
use wattle_replica::config::{Config as ReplicaConfig, NodeKeys};
use wattle_replica::output::Durable;
use wattle_replica::replica::Replica;
use wattle_state::ledger::Ledger;

/// Name of the file in the data folder that says where a started node listens.
pub(crate) const READY_FILE: &str = "ready.json";

/// Run a building's node in a Wattle park.
#[derive(Debug, Parser)]
#[command(name = "wattled", version, about)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// Run the node until stopped by SIGTERM or SIGINT.
    Run {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Format of the log written to stderr
        #[arg(
            long,
            value_name = "FORMAT",
            env = "WATTLE_LOG_FORMAT",
            default_value = "text"
        )]
        log_format: LogFormat,
        /// Exit with code 1 if a disk operation hangs for this many seconds
        #[arg(
            long,
            value_name = "SECONDS",
            env = "WATTLE_STALL_TIMEOUT",
            default_value_t = 120
        )]
        #[arg(value_parser = clap::value_parser!(u32).range(1..))]
        stall_timeout: u32,
        /// Only save the stopped node's unsealed entries, for `wattle node join`
        #[arg(long, hide = true)]
        save_unsealed: bool,
    },
    /// Prepare a new node to continue a park from a backup or an export.
    ///
    /// The node's `registration` must be the signed plan from `wattle recovery plan`.
    Restore {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// The backup or export that the plan was made from.
        #[arg(long, value_name = "DIR")]
        from: PathBuf,
    },
    /// Let a node start again that gave way to a clone of itself, or to a restore.
    ///
    /// Switch that machine off permanently first. If it has recorded more, copy its data instead.
    Reinstate {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Parse an uploaded file on behalf of a running node.
    #[command(hide = true)]
    ParseUpload(upload_parser::Job),
    /// Send a test message to a webhook. The node may be running.
    TestWebhook {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// The webhook's name.
        name: String,
    },
}

/// Runs the program. `arguments` starts with the program name, and `version` is printed by
/// `--version`. Returns 0 after a requested stop, 2 for a usage error, 1 for a failure that a
/// restart may fix, and 3 or 4 for one that needs an operator (docs/reference/exit-codes.md).
pub fn main(version: &'static str, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let arguments: Vec<_> = arguments.into_iter().collect();
    upload_parser::remember_invocation(arguments.len());
    let arguments: Arguments = match wattle_program::parse(version, arguments) {
        Ok(arguments) => arguments,
        Err(code) => return code,
    };
    let log_format = match arguments.command {
        Command::Run { log_format, .. } => log_format,
        _ => LogFormat::Text,
    };
    log::start(log_format);
    wattle_pages::enable_translation();
    panics::install_hook();
    let result = match arguments.command {
        Command::Run {
            config,
            save_unsealed: true,
            ..
        } => unsealed::save(&config),
        Command::Run {
            config,
            stall_timeout,
            ..
        } => run(&config, version, stall_timeout),
        Command::Restore { config, from } => {
            wattle_client::system::exit_on_signals_as_init();
            restore::run(&config, &from)
        }
        Command::Reinstate { config } => marker::remove(&config),
        Command::ParseUpload(job) => job.serve(),
        Command::TestWebhook { config, name } => webhooks::send_test(&config, &name),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            log::report_fatal(log_format, &error);
            ExitCode::from(exit::code(&error))
        }
    }
}

fn run(path: &Path, version: &'static str, stall_timeout_s: u32) -> anyhow::Result<()> {
    watchdog::start(stall_timeout_s).context("cannot start the watchdog")?;
    let watched = watchdog::watch();
    let config = Config::load(path).context("cannot start the node")?;
    marker::check(&config.data_dir)?;
    drop(watched);
    folder::create(&config.data_dir).with_context(|| {
        format!(
            "cannot create the data directory {}",
            config.data_dir.display()
        )
    })?;
    warn_if_readable_by_others(&config.data_dir);
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        // Unoptimized, the office's pages use most of the default 2 MiB.
        .thread_stack_size(4 << 20)
        .enable_all()
        .build()
        .context("cannot start the runtime")?;
    let result = runtime.block_on(node(config, version));
    // A hung handler must not block the exit.
    runtime.shutdown_timeout(Duration::from_secs(1));
    result
}

/// Warns if other local users can read tenants' usage and trades. This is not an error, because
/// some operators let a web server read the history.
fn warn_if_readable_by_others(data_dir: &Path) {
    let mode = std::fs::metadata(data_dir).map_or(0, |metadata| metadata.permissions().mode());
    if mode & 0o077 != 0 {
        tracing::warn!(
            folder = %data_dir.display(),
            mode = format!("{:o}", mode & 0o777),
            "other users can read the data directory, including tenant usage and trades; \
             restrict it with chmod 700"
        );
    }
}

/// The shutdown signals. SIGHUP stops only a node started from a terminal, because log rotation and
/// service managers also send it to services that should keep running.
struct Stop {
    terminate: Signal,
    interrupt: Signal,
    hang_up: Signal,
    has_terminal: bool,
}

impl Stop {
    fn listen() -> anyhow::Result<Stop> {
        Ok(Stop {
            terminate: signal(SignalKind::terminate()).context("cannot listen for SIGTERM")?,
            interrupt: signal(SignalKind::interrupt()).context("cannot listen for SIGINT")?,
            hang_up: signal(SignalKind::hangup()).context("cannot listen for SIGHUP")?,
            has_terminal: std::io::stdin().is_terminal(),
        })
    }

    async fn wait_for_signal(&mut self) {
        loop {
            tokio::select! {
                _ = self.terminate.recv() => return,
                _ = self.interrupt.recv() => return,
                _ = self.hang_up.recv() => {}
            }
            if self.has_terminal {
                return;
            }
            tracing::info!(
                "ignoring SIGHUP: logs go to stderr, and configuration changes require a restart"
            );
        }
    }
}

async fn node(config: Config, version: &'static str) -> anyhow::Result<()> {
    let started_ms = wall_ms();
    let mut stop_signal = Stop::listen()?;
    let storage = BundleStorage::from_environment()?;
    let ready_file = config.data_dir.join(READY_FILE);
    let listener = TcpListener::bind(config.api_listen)
        .await
        .with_context(|| {
            let address = config.api_listen;
            format!(
                "cannot listen on {address}; change api_listen or stop the process using the port"
            )
        })?;
    let api_addr = listener
        .local_addr()
        .context("cannot determine the API address")?;

    let clock: SharedClock = Arc::new(Mutex::new(Clock::new(config.clock)));
    let event_loop = recover(&config, Arc::clone(&clock))?;
    let history = event_loop.history_reader();
    let (handle, receiver) = Receiver::open();
    let (stop, stopped) = watch::channel(false);
    let pieces = Arc::new(PieceInbox::default());
    let deliver = deliver_to(handle.clone(), Arc::clone(&pieces));
    let (outbound, p2p_addr) = network::start(&config, deliver, stopped.clone()).await?;
    let mut ended = std::pin::pin!(start_loop(event_loop, receiver, outbound.clone())?);

    let lookout = Lookout::new(&config, handle.clone(), outbound.clone())?;
    if let Some(replacement) = lookout.round().await {
        let stopped = Stopped::by_restore(&replacement);
        return Err(give_way(stopped, &config.data_dir, &stop, &handle, ended).await);
    }

    let witnesses = Witnesses::open(&config.data_dir.join("witnesses"), &config.witnesses)?;
    witnesses.start(&history, &config.genesis.origin())?;
    if let Some(recorder) = Recorder::open(&config, api_addr)? {
        let recorder = Arc::new(recorder);
        following::start(&config.follow, Arc::clone(&recorder))?;
        evidence::record::start(handle.clone(), recorder)?;
    }
    let peers = PeerHistory::new(outbound.clone(), pieces);
    let scrub = scrub::start(handle.clone(), peers, storage)?;
    let webhooks = Webhooks::start(&config, outbound.clone())?;
    let tls = config.tls.map(Arc::new);
    match &tls {
        Some(tls) => {
            tls.review_authority(&handle, &config.data_dir).await?;
            for certificate in tls.certificates().cloned() {
                let handle = handle.clone();
                let data_dir = config.data_dir.clone();
                tokio::spawn(certificate.watch_for_renewal(handle, data_dir, stopped.clone()));
            }
        }
        None if !config.allow_http => tracing::warn!(
            "the API serves only this computer, with plain HTTP; see \
             docs/guides/operator/tls.md to enable TLS"
        ),
        None => tracing::warn!(
            "the API uses plain HTTP, so traffic can be read or modified in transit; see \
             docs/guides/operator/tls.md to enable TLS"
        ),
    }

    let sums = Sums::open(&config.data_dir.join("sums"));
    let traffic = Arc::new(Traffic::default());
    let api = Api::new(Shared {
        handle: handle.clone(),
        history,
        network: outbound,
        clock,
        clock_speed: config.clock.speed,
        node: config.record.id,
        data_dir: config.data_dir.clone(),
        window_bytes_max: config.raft.window_bytes_max,
        witnesses,
        scrub,
        notices: Notices::default(),
        sums: sums.clone(),
        sessions: Sessions::new(&config.genesis.park(), config.record.id)
            .stored_in(&config.data_dir),
        live: Live::default(),
        green: api::GreenCache::default(),
        genesis: config.genesis,
        display_name: config.display_name,
        public_url: config.public_url,
        webhooks: Arc::clone(&webhooks),
        traffic: Arc::clone(&traffic),
        version,
        started_ms,
        tls: tls.clone(),
    })
    .with_network_key(config.network_key);
    tokio::spawn(api::refresh_green(api.clone()));
    tokio::spawn(api::cache_closed_months(api.clone()));
    api.schedule_drafts(stopped.clone());
    let transport_key = SigningKey::from_seed(&config.secrets.transport_seed);
    let gossip = api.start_gossip(
        SocketAddr::new(config.p2p_listen.ip(), p2p_addr.port()),
        api_addr,
        Detector::new(transport_key, random_number()?, started_ms),
    );
    tokio::spawn(api.clone().monitor_faults());
    tokio::spawn(api.clone().rebuild_lock_states());
    if !config.webhooks.is_empty() {
        tokio::spawn(api.clone().scan_alerts());
    }
    let router = api::router(api);
    let security = match tls {
        Some(tls) => api::Security::Tls(tls),
        None if config.allow_http => api::Security::Plain,
        None => api::Security::Loopback,
    };
    let server = tokio::spawn(api::serve(listener, router, traffic, security, stopped));
    write_ready_file(&ready_file, api_addr, p2p_addr)?;

    let displaced = async {
        tokio::select! {
            Ok(pair) = gossip => Stopped::by_clone(&pair),
            replacement = lookout.watch() => Stopped::by_restore(&replacement),
        }
    };
    let asked = tokio::select! {
        () = stop_signal.wait_for_signal() => None,
        result = ended.as_mut() => Some(result),
        stopped = displaced => {
            let error = give_way(stopped, &config.data_dir, &stop, &handle, ended.as_mut()).await;
            Some(Ok(Err(error)))
        }
    };
    webhooks.stop().await;
    let _watched = watchdog::watch();
    let result = match asked {
        Some(result) => result,
        None => {
            tracing::info!("stopping");
            // Finish requests first, so that their responses still hold when the loop ends.
            let _ = stop.send(true);
            let _ = server.await;
            handle.stop().await;
            ended.await
        }
    };
    let _ = stop.send(true);
    sums.close();
    let _ = std::fs::remove_file(&ready_file);
    result.context("the event loop ended without a result")?
}

/// Stops the node permanently, and returns the error with which it exits.
async fn give_way(
    stopped: Stopped,
    data_dir: &Path,
    stop: &watch::Sender<bool>,
    handle: &Handle,
    ended: impl Future,
) -> anyhow::Error {
    // The network stops first, so that this node acknowledges nothing more.
    let _ = stop.send(true);
    let _watched = watchdog::watch();
    let error = marker::write(data_dir, stopped);

    handle.stop().await;
    ended.await;
    error
}

/// Opens the store and history, and performs the replica's startup outputs.
fn recover(config: &Config, clock: SharedClock) -> anyhow::Result<EventLoop> {
    let began = Instant::now();
    restore::check_done(config)?;
    let (storage, mut durable) = open_store(config)?;
    let forgotten = memory::published_size_beyond_wal(
        &config.data_dir.join("history"),
        &config.genesis,
        config.secrets.log.public(),
        durable.signed.map_or(0, |head| head.size),
    );
    if let Some(size) = forgotten {
        let path = config.data_dir.join("wal");
        let reason = format!("it is older than the checkpoint of {size} entries that it signed");
        return Err(StorageError::Corrupt { path, reason }.into());
    }
    let (mut history, snapshots, loaded) = resume(config, &mut durable)?;
    let entries = durable.entries.len();
    let from = history.size();
    let evidence = EvidenceStore::open(&config.data_dir.join("evidence"))?;
    let speed = event_loop::speed(&clock);
    let seed = random_number()?;
    let saved = SavedCatchUp::load(&config.data_dir, &config.genesis);
    // A resumed catch-up moves the end of the history, so the index has to wait for it.
    let mut index = match saved {
        None => Some(scrub::open_index(config, &history, loaded.as_ref())?),
        Some(_) => None,
    };
    let mut replayed: Result<(), LoopError> = Ok(());
    let mut replica = Replica::streaming(
        replica_config(config, speed, seed),
        durable,
        loaded,
        |first, leaves| {
            if replayed.is_ok() {
                let stored = history.append(first, leaves).map_err(LoopError::from);
                replayed = stored.and_then(|()| {
                    Ok(index
                        .as_mut()
                        .map_or(Ok(()), |it| it.append(first, leaves))?)
                });
            }
        },
    )?;
    replayed?;
    if let Some(resumed) = saved.and_then(|it| it.resume(&mut replica, &config.data_dir)) {
        history = resumed;
    }
    let index = match index {
        Some(index) => index,
        None => scrub::open_index(config, &history, Some(replica.ledger()))?,
    };
    refuse_removed(&replica)?;
    if replica.ledger().members().membership().voters == [config.record.id] {
        memory::check_backup(&config.data_dir, replica.last_entry().index)?;
    }
    let leaves = replica.ledger().size();
    let tick = Duration::from_millis(config.raft.tick_ms);
    let mut event_loop = EventLoop::new(
        replica,
        storage,
        (history, index),
        (snapshots, evidence),
        clock,
        tick,
    )?;
    event_loop.safeguard(&config.data_dir, config.clock.is_real());
    event_loop.save_catch_ups(CatchUpSaver::new(
        &config.data_dir,
        config.raft.snapshot_entries,
    ));
    tracing::info!(
        park = %config.genesis.park(),
        node = %config.record.id,
        from,
        entries,
        leaves,
        ms = u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX),
        "recovered"
    );
    Ok(event_loop)
}

fn replica_config(config: &Config, speed: u32, seed: u64) -> ReplicaConfig {
    ReplicaConfig {
        editions: EDITIONS,
        genesis: config.genesis.clone(),
        node: config.record.id,
        keys: NodeKeys {
            batch: config.secrets.batch.clone(),
            log: config.secrets.log.clone(),
            cosigner: config.secrets.cosigner.clone(),
            receipt: config.secrets.receipt.clone(),
        },
        registration: config.registration.clone(),
        election_ticks: config.raft.election_ticks,
        heartbeat_ticks: config.raft.heartbeat_ticks,
        seed,
        clock_ahead_max_ms: config
            .raft
            .clock_ahead_max_ms
            .saturating_mul(u64::from(speed)),
        promise_ms: config.raft.promise_ms.saturating_mul(u64::from(speed)),
        window_bytes_max: config.raft.window_bytes_max,
        snapshots: config.raft.snapshot_rule(),
    }
}

fn random_number() -> anyhow::Result<u64> {
    getrandom::u64().map_err(|error| anyhow!("cannot get random bytes from the system: {error}"))
}

/// Refuses to start a node that its own log lists as removed, since no peer would accept it.
fn refuse_removed(replica: &Replica) -> Result<(), exit::Removed> {
    let node = replica.node();
    let members = replica.ledger().members();
    if members.node(node).is_some() && !members.is_in(node) {
        Err(exit::Removed(node))
    } else {
        Ok(())
    }
}

/// Loads the newest intact snapshot, and opens the history at its position.
fn resume(
    config: &Config,
    durable: &mut Durable,
) -> anyhow::Result<(History, Snapshots, Option<Ledger>)> {
    let folder = config.data_dir.join("snapshots");
    let history_folder = config.data_dir.join("history");
    let (newest, loaded) = snapshots::load_newest(&folder, &config.genesis)?.unzip();
    let newest = match newest {
        Some(newest) => Some(newest),
        None => rebuilt(config, &folder, &history_folder)?,
    };
    let newest = match newest {
        None if durable.start.index > 0 => restore::snapshot_from_history(config, durable)?,
        newest => newest,
    };
    let (history, last) = match newest {
        Some((file, written)) => {
            let head = &file.snapshot.head;
            let place = (head.size, head.root);
            let history = History::resume(&history_folder, place, &file.partials)?;
            durable.snapshot = Some(Box::new(file.snapshot));
            (history, Some(written))
        }
        None => (History::open(&history_folder)?, None),
    };
    Ok((history, Snapshots::start(&folder, last)?, loaded))
}

/// Rebuilds an unreadable snapshot from the local history.
fn rebuilt(
    config: &Config,
    folder: &Path,
    history: &Path,
) -> anyhow::Result<Option<(SnapshotFile, StoredSnapshot)>> {
    let history = HistoryReader::new(history);
    for place in snapshots::read_places(folder)? {
        let index = place.head.entry.index;
        let leaves = place.head.size;
        let sealed = place.head.seals.last().map_or(0, |seal| seal.size);
        tracing::warn!(
            index,
            leaves,
            sealed,
            "no usable snapshot; replaying the local history"
        );
        match rebuild(&place, &history, &config.genesis, &config.secrets.log) {
            Ok(file) => {
                let written = snapshots::write(folder, &file)?;
                tracing::info!(index, leaves, "state rebuilt");
                return Ok(Some((file, written)));
            }
            Err(error) => {
                let error = format!("{error:#}");
                tracing::error!(index, leaves, error, "cannot replay the history");
            }
        }
    }
    Ok(None)
}

/// Opens the store, which must already exist if the node has run before.
fn open_store(config: &Config) -> anyhow::Result<(Storage, Durable)> {
    let identity = Identity {
        park: config.genesis.park(),
        node: config.record.id,
    };
    let mark = config.used_mark();
    let has_run = mark.exists()
        || config.data_dir.join("history").exists()
        || config.data_dir.join("snapshots").exists();
    let opened = if has_run {
        Storage::reopen(&config.data_dir, identity)
    } else {
        Storage::open(&config.data_dir, identity)
    };
    let opened = opened?;
    mark_used(&mark)?;
    Ok(opened)
}

/// Writes a marker beside the keys, so that emptying the rest of the data directory or moving the
/// keys to another disk cannot produce a node that has forgotten its votes.
fn mark_used(mark: &Path) -> anyhow::Result<()> {
    if mark.exists() {
        return Ok(());
    }
    let text = "A node has run with these keys. It starts again only with its store.\n";
    folder::write_durably(mark, text.as_bytes())
        .with_context(|| format!("cannot write {}", mark.display()))
}

fn deliver_to(
    handle: Handle,
    pieces: Arc<PieceInbox>,
) -> impl Fn(NetworkEvent) + Send + Sync + 'static {
    move |event| match event {
        NetworkEvent::Message { from, bytes } => {
            pieces.offer(&bytes);
            handle.peer_message(from, bytes);
        }
        NetworkEvent::Stranger { key, bytes } => handle.stranger(key, bytes),
        NetworkEvent::Unreachable(peer) => handle.unreachable(peer),
    }
}

/// Starts the event loop's thread. The returned future resolves when it ends.
fn start_loop(
    event_loop: EventLoop,
    receiver: Receiver,
    network: Outbound,
) -> anyhow::Result<impl Future<Output = Result<anyhow::Result<()>, oneshot::error::RecvError>>> {
    let (sender, ended) = oneshot::channel();
    std::thread::Builder::new()
        .name("replica".to_owned())
        .spawn(move || {
            let result: Result<(), LoopError> = event_loop.run(&receiver, network);
            // The receiver is gone if the process is already exiting.
            let _ = sender.send(result.map_err(anyhow::Error::from));
        })
        .context("cannot start the node's thread")?;
    Ok(ended)
}

fn write_ready_file(path: &Path, api_addr: SocketAddr, p2p_addr: SocketAddr) -> anyhow::Result<()> {
    let ready = Ready {
        api_addr,
        p2p_addr,
        pid: std::process::id(),
    };
    let text =
        serde_json::to_vec(&ready).context("cannot write the node's listen addresses to disk")?;
    folder::write_whole(path, &text).with_context(|| format!("cannot write {}", path.display()))?;
    tracing::info!(api = %api_addr, p2p = %p2p_addr, "listening");
    Ok(())
}
