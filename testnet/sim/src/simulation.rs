//! A whole park in one thread, driven only by a deterministic event queue.

mod checks;
mod clients;
mod clock_steps;
mod findings;
mod members;
mod month_end;
mod outages;
mod outputs;
mod snapshots;
mod stalls;

use crate::checkers::acknowledgements::Acknowledgements;
use crate::checkers::checkpoints::Checkpoints;
use crate::checkers::editions::Editions;
use crate::checkers::leaders::Leaders;
use crate::checkers::log::Log;
use crate::checkers::members::Members;
use crate::checkers::promises::Promises;
use crate::checkers::roots::Roots;
use crate::coverage::Coverage;
use crate::digest::Digest;
use crate::disk::Disk;
use crate::failure::Failure;
use crate::network::{Envelope, Network};
use crate::options::{ELECTION_TICKS, HEARTBEAT_TICKS, InjectedBug, Options, PROMISE_MS, TICK_MS};
use crate::park::Park;
use crate::random::Stream;
use crate::recall::CachedVerifications;
use crate::thin_link::ThinLink;
use crate::workload::Workload;
use clients::Clients;
use std::collections::VecDeque;
use std::sync::Arc;
use wattle_formats::edition::EDITIONS;
use wattle_formats::hash::Hash;
use wattle_formats::keys::judge::SignatureVerifier;
use wattle_formats::log::tree::EMPTY_ROOT;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;
use wattle_ordered::{Map, Set};
use wattle_replica::Replica;
use wattle_replica::config::Config;
use wattle_replica::input::Input;
use wattle_replica::output::Output;
use wattle_replica::snapshot::{FrozenLedger, Manifest, Snapshot};
use wattle_replica::time::Outages;

/// The ticks within which the park must converge after all faults end.
pub(crate) const LIVENESS_TICKS: u64 = 900;
/// Ticks after the end of all faults within which promises must be kept without clients' help.
const PROMISE_TICKS: u64 = 500;
/// Ticks after the end of faults at which one more event is signed.
const LAST_EVENT_TICK: u64 = 30;
/// How far the one bad clock is ahead, in milliseconds of real time.
const CLOCK_FAR_AHEAD_MS: i64 = 3_000;

/// How a run ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ending {
    /// Equal for two runs of the same options.
    pub digest: u64,
    /// The root of the final log, whose seals contain every state root.
    pub root: Option<Hash>,
    /// What happened, in numbers.
    pub statistics: Statistics,
    /// Which actions, rule sets and month-end crashes the run exercised.
    pub coverage: Coverage,
    /// The failure, if any.
    pub failure: Option<Failure>,
}

/// Counts that show whether the faults took effect and the park made progress.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Statistics {
    /// Milliseconds of real time that were simulated.
    pub real_ms: u64,
    /// Messages handed to the network.
    pub messages: u64,
    /// Crashes of nodes.
    pub crashes: u64,
    /// Messages that a guard has refused.
    pub refused: u64,
    /// Terms that had a leader.
    pub terms: u64,
    /// Leaves of the final log.
    pub leaves: u64,
    /// Events acknowledged to clients.
    pub acknowledged: u64,
    /// Checkpoints published, counted at each node.
    pub published: u64,
    /// Orders that were filled, in whole or in part.
    pub trades: u64,
    /// Trades of continuous intervals.
    pub matched: u64,
    /// Intervals that were settled.
    pub settled: u64,
    /// Snapshots that became durable.
    pub snapshots: u64,
    /// Times that a node has caught up by leaves.
    pub caught_up: u64,
    /// Membership steps taken.
    pub steps: u64,
    /// Items of events that a business rule has refused.
    pub refusals: u64,
    /// Reused sequence numbers that nodes detected and proved.
    pub second_uses: u64,
    /// Steps of a node's clock.
    pub clock_steps: u64,
}

/// A scheduled simulation event.
#[derive(Debug)]
enum SimEvent {
    Tick { node: usize, life: u64 },
    Arrive(Envelope),
    Broken { node: usize, peer: NodeId },
    Start { node: usize },
    Stored { node: usize, life: u64 },
    Crash { node: usize },
    Die { node: usize },
    Resume { node: usize, life: u64 },
    Slowdown,
    LongOutage,
    Repartition,
    ClockStep,
    Client,
}

#[derive(Default)]
struct Node {
    id: NodeId,
    replica: Option<Replica>,
    disk: Disk,
    /// Counts starts, so that ticks scheduled before a restart are ignored.
    life: u64,
    clock_off_ms: i64,
    /// A further error, in park time.
    clock_step_ms: i64,
    /// Stored outside the Raft log.
    outages: Outages,
    /// It never comes back.
    is_dead: bool,
    /// The signed registration of a node that the genesis does not name.
    registration: Option<Vec<u8>>,
    /// The peers that it accepts messages from.
    peers: Set<NodeId>,
    /// Peers that have introduced themselves since its last start.
    met: Set<NodeId>,
    /// Snapshots that are being written, oldest first.
    writing: VecDeque<Box<Snapshot>>,
    /// The saved progress of a catch-up.
    progress: Option<(Manifest, FrozenLedger)>,
    stall: Option<stalls::Stall>,
    /// How long a sync takes until `slow_until_ms`.
    sync_ms: u64,
    slow_until_ms: u64,
}

/// The simulated world.
pub struct Simulation {
    options: Options,
    park: Park,
    nodes: Vec<Node>,
    network: Network,
    thin_link: Option<ThinLink>,
    clients: Clients,
    queue: Map<(u64, u64), SimEvent>,
    queued: u64,
    now_ms: u64,
    /// Park time that all clocks have jumped over.
    skipped_ms: u64,
    is_healed: bool,
    crashes: Stream,
    clocks: Stream,
    schedule: Stream,
    snapshots: Stream,
    stalls: Stream,
    outages: Stream,
    leaders: Leaders,
    log: Log,
    members: Members,
    roots: Roots,
    checkpoints: Checkpoints,
    acknowledgements: Acknowledgements,
    promises: Promises,
    editions: Editions,
    coverage: Coverage,
    verifier: SignatureVerifier,
    digest: Digest,
    statistics: Statistics,
    trace: Option<fn(&str)>,
}

/// Runs a seed to its end.
pub fn run(options: &Options, trace: Option<fn(&str)>) -> Ending {
    let mut simulation = Simulation::new(options.clone(), trace);
    let failure = simulation.run().err();
    simulation.statistics.real_ms = simulation.now_ms;
    simulation.statistics.terms = simulation.leaders.count() as u64;
    simulation.statistics.leaves = simulation.log.leaves().len() as u64;
    simulation.statistics.acknowledged = simulation.acknowledgements.count() as u64;
    simulation.count_leaves();
    let statistics = simulation.statistics;
    let mut coverage = simulation.coverage;
    coverage.count_log(&simulation.park.genesis, simulation.log.leaves());
    coverage.default_parks = u64::from(options.rules.is_default_park);
    Ending {
        digest: simulation.digest.value(),
        root: simulation.log.root_at(statistics.leaves),
        statistics,
        coverage,
        failure,
    }
}

impl Simulation {
    fn new(options: Options, trace: Option<fn(&str)>) -> Simulation {
        let first = options.first_interval;
        let rules = &options.rules.founding;
        let park = Park::found(options.seed, options.nodes, first, rules);
        let ids: Vec<NodeId> = (1..=options.nodes).map(NodeId).collect();
        let mut clocks = Stream::new(options.seed, "clocks");
        let far_ahead = options.clock_far_ahead.then(|| *clocks.pick(&ids));
        let node = |id: NodeId| {
            let off = clocks.between(0, 2 * options.clock_off_most_ms) as i64;
            let off = off - options.clock_off_most_ms as i64;
            let clock_off_ms = if far_ahead == Some(id) {
                CLOCK_FAR_AHEAD_MS
            } else {
                off
            };
            Node {
                id,
                clock_off_ms,
                ..Node::default()
            }
        };
        let nodes = ids.iter().copied().map(node).collect();
        let workload = Workload::new(&options, park.clone());
        let verifier = SignatureVerifier::sharing(Arc::new(CachedVerifications::default()));
        Simulation {
            nodes,
            thin_link: ThinLink::draw(options.seed, &ids),
            network: Network::new(options.seed, ids),
            clients: Clients::new(options.seed, workload),
            queue: Map::new(),
            queued: 0,
            now_ms: 0,
            skipped_ms: 0,
            is_healed: false,
            crashes: Stream::new(options.seed, "crashes"),
            schedule: Stream::new(options.seed, "schedule"),
            snapshots: Stream::new(options.seed, "snapshots of a run"),
            stalls: Stream::new(options.seed, "stalls"),
            outages: Stream::new(options.seed, "outages"),
            clocks,
            leaders: Leaders::default(),
            log: Log::default(),
            members: Members::new(&park.genesis),
            roots: Roots::default(),
            checkpoints: Checkpoints::new(&park.genesis, &park.spares, verifier.clone()),
            acknowledgements: Acknowledgements::default(),
            promises: Promises::default(),
            editions: Editions::default(),
            coverage: Coverage::default(),
            verifier,
            digest: Digest::default(),
            statistics: Statistics::default(),
            trace,
            options,
            park,
        }
    }

    fn run(&mut self) -> Result<(), Failure> {
        for node in 0..self.nodes.len() {
            let after_ms = self.schedule.below(TICK_MS);
            self.after(after_ms, SimEvent::Start { node });
            self.schedule_crash(node);
        }
        self.after(0, SimEvent::Client);
        self.schedule_partition();
        self.schedule_death();
        self.schedule_long_faults();
        if self.options.clock_steps {
            self.step_clocks();
        }
        if self.options.crosses_month_end {
            self.run_month_end()?;
        } else {
            self.run_stage(self.options.ticks, self.options.events)?;
        }
        self.heal();
        // Data loss can surface as a stall, so check the log before reporting a liveness failure.
        let survived = self.run_without_minority();
        if let Err(failure) = survived.and_then(|()| self.run_to_convergence()) {
            if matches!(failure, Failure::Liveness { .. }) {
                self.check_log()?;
            }
            return Err(failure);
        }
        self.check_log()?;
        self.check_states()
    }

    fn run_until(&mut self, end_ms: u64) -> Result<(), Failure> {
        let is_due = |queue: &Map<(u64, u64), SimEvent>| {
            let first = queue.first_key_value();
            first.is_some_and(|((at, _), _)| *at <= end_ms)
        };
        while is_due(&self.queue)
            && let Some(((now_ms, _), happening)) = self.queue.pop_first()
        {
            self.now_ms = now_ms;
            self.dispatch(happening)?;
        }
        self.now_ms = end_ms;
        self.skip_lock();
        Ok(())
    }

    fn after(&mut self, delay_ms: u64, happening: SimEvent) {
        self.queued += 1;
        self.queue
            .insert((self.now_ms + delay_ms, self.queued), happening);
    }

    fn dispatch(&mut self, happening: SimEvent) -> Result<(), Failure> {
        match happening {
            SimEvent::Tick { node, life } => {
                if self.nodes[node].replica.is_some() && self.nodes[node].life == life {
                    self.after(TICK_MS, SimEvent::Tick { node, life });
                    self.handle(node, Input::Tick)?;
                }
            }
            SimEvent::Arrive(letter) => self.arrive(letter)?,
            SimEvent::Die { node } => self.die(node),
            SimEvent::Broken { node, peer } => {
                self.handle(node, Input::PeerUnreachable { peer })?;
            }
            SimEvent::Start { node } => self.start(node)?,
            SimEvent::Stored { node, life } => self.snapshot_stored(node, life)?,
            SimEvent::Crash { node } => {
                if !self.is_healed {
                    self.crash(node);
                    self.schedule_crash(node);
                }
            }
            SimEvent::Repartition => {
                if !self.is_healed {
                    self.network.change_partition();
                    self.schedule_partition();
                }
            }
            SimEvent::Resume { node, life } => self.resume(node, life)?,
            SimEvent::Slowdown => self.slow_down(),
            SimEvent::LongOutage if self.is_healed => {}
            SimEvent::LongOutage => self.miss_terms(),
            SimEvent::ClockStep => self.step_clocks(),
            SimEvent::Client => self.client()?,
        }
        Ok(())
    }

    fn place(&self, node: NodeId) -> usize {
        let place = self.nodes.iter().position(|other| other.id == node);
        place.expect("messages go to nodes of the park")
    }

    fn schedule_crash(&mut self, node: usize) {
        if self.options.crash_every_ms > 0 {
            let after_ms = self.crashes.between(1, 2 * self.options.crash_every_ms);
            self.after(after_ms, SimEvent::Crash { node });
        }
    }

    fn schedule_partition(&mut self) {
        if self.options.partition_every_ms > 0 {
            let after_ms = self
                .schedule
                .between(1, 2 * self.options.partition_every_ms);
            self.after(after_ms, SimEvent::Repartition);
        }
    }

    /// Park time as a node's clock shows it.
    fn park_time(&self, node: usize) -> Timestamp {
        // Ten seconds in, so that a clock that is behind still shows a time after the start.
        let real_ms = self.now_ms as i64 + 10_000 + self.nodes[node].clock_off_ms;
        let elapsed_ms = real_ms as u64 * self.options.acceleration;
        self.park.start().plus_millis(elapsed_ms + self.skipped_ms)
    }

    fn start(&mut self, node: usize) -> Result<(), Failure> {
        if self.nodes[node].replica.is_some() || self.nodes[node].is_dead {
            return Ok(());
        }
        let id = self.nodes[node].id;
        let config = Config {
            genesis: self.park.genesis.clone(),
            node: id,
            keys: self.park.nodes[node].clone(),
            registration: self.nodes[node].registration.clone(),
            election_ticks: ELECTION_TICKS,
            heartbeat_ticks: HEARTBEAT_TICKS,
            seed: self.options.seed,
            clock_ahead_max_ms: self.options.clock_ahead_max_ms(),
            promise_ms: PROMISE_MS,
            window_bytes_max: 64 * 1024 * 1024,
            snapshots: self.snapshot_rule(),
            editions: EDITIONS,
        };
        let durable = self.after_crash(node);
        let (size, root) = durable
            .snapshot
            .as_ref()
            .map_or((0, EMPTY_ROOT), |snapshot| {
                (snapshot.head.size, snapshot.head.root)
            });
        self.emit_trace(node, || {
            let entries = durable.entries.len();
            let start = durable.start.index;
            format!("starts from {size} leaves with {entries} entries after {start}")
        });
        let mut replica =
            Replica::new(config, durable, self.verifier.clone()).map_err(|error| {
                let what = format!("node {id} does not start: {error}");
                Failure::correctness("start", what)
            })?;
        self.log.on_start(id, size, root)?;
        self.resume_catch_up(node, &mut replica)?;

        replica.guard_log(None);
        // The time guard would take the skip to the month's end for a wrong clock.
        if !self.options.crosses_month_end
            && self.options.plant != Some(InjectedBug::TimeNotGuarded)
        {
            replica.guard_time(self.nodes[node].outages);
        }

        let outputs = std::iter::from_fn(|| replica.poll_output()).collect();
        self.nodes[node].stall = None;
        self.editions.on_start(id);
        self.nodes[node].replica = Some(replica);
        self.nodes[node].life += 1;
        self.nodes[node].met.clear();
        let life = self.nodes[node].life;
        let tick_after_ms = self.schedule.between(1, TICK_MS);
        self.after(tick_after_ms, SimEvent::Tick { node, life });
        self.perform_outputs(node, outputs)
    }

    fn crash(&mut self, node: usize) {
        let Some(replica) = self.nodes[node].replica.take() else {
            return;
        };
        if month_end::is_in_final_settlement(&replica) {
            self.coverage.crashes_in_final_settlement += 1;
        }
        self.statistics.crashes += 1;
        self.digest.number(self.now_ms);
        self.emit_trace(node, || "crashes".to_owned());
        let down_ms = self.down_ms();
        self.nodes[node].writing.clear();
        self.after(down_ms, SimEvent::Start { node });
    }

    /// Lets a node handle an input, if it runs.
    fn handle(&mut self, node: usize, input: Input) -> Result<(), Failure> {
        if let Some(stall) = &mut self.nodes[node].stall {
            stall.queue(input);
            return Ok(());
        }

        let outputs = self.step(node, input)?;
        self.finish_round(node, outputs)
    }

    /// Passes an input to a node's replica, and returns the outputs.
    fn step(&mut self, node: usize, input: Input) -> Result<Vec<Output>, Failure> {
        let step_ms = self.nodes[node].clock_step_ms;
        let now = Timestamp(self.park_time(node).0.saturating_add_signed(step_ms));
        let Some(replica) = self.nodes[node].replica.as_mut() else {
            return Ok(Vec::new());
        };

        self.editions.on_input(replica, &input);
        replica.handle(now, input);
        let outputs = Vec::from_iter(std::iter::from_fn(|| replica.poll_output()));
        self.nodes[node].outages = replica.outages();
        self.check_time(node)?;
        self.check_editions(node, &outputs)?;
        Ok(outputs)
    }

    fn emit_trace(&self, node: usize, what: impl FnOnce() -> String) {
        if let Some(trace) = self.trace {
            trace(&format!(
                "{:>8} ms  node {}  {}",
                self.now_ms,
                self.nodes[node].id,
                what()
            ));
        }
    }
}
