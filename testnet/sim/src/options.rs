//! The random parameters of a run. A seed's meaning changes with this file, so all options are
//! printed with every failure.

use crate::park::FIRST_INTERVAL;
use crate::random::Stream;
use crate::rules::RulePlan;
use wattle_defaults::park::UTC_OFFSET_MINUTES;
use wattle_formats::registration::RuleSet;
use wattle_market::interval::DeliveryInterval;

/// A deliberately injected bug, to test that a checker finds it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InjectedBug {
    /// Entries are reported durable at once but reach the disk with the next write; a crash loses
    /// them.
    EntriesNotSynced,
    /// Term and vote are not stored where no entries come with them.
    VoteNotStored,
    /// The last signed head is not stored.
    SignedHeadNotStored,
    /// Promised events are not stored.
    PromiseNotStored,
    /// A client is told that its event is committed as soon as a node has promised it.
    AnswerBeforeCommit,
    /// One node's leaves have a flipped bit now and then.
    LeafChanged,
    /// A snapshot records the current term instead of its entry's.
    SnapshotOfOtherTerm,
    /// A snapshot is reported durable before it reaches the disk, so a crash loses both it and the
    /// entries that were compacted.
    SnapshotNotSynced,
    /// Nodes sometimes corrupt a leaf that they send to a peer.
    PieceChanged,
    /// Nodes seal with a removed node's cosignature in place of a voter's.
    RemovedVoterCounted,
    /// A membership step also drops a voter that the registrar did not remove.
    StepNotWanted,
    /// Leaders stamp batches with whatever their clock shows.
    TimeNotGuarded,
}

/// All parameters of a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// The seed.
    pub seed: u64,
    /// Replicas.
    pub nodes: u64,
    /// Ticks of the first phase, in which faults happen. A run that crosses a month end waits for
    /// the month to close, and takes 0.75 to 2.25 times as many.
    pub ticks: u64,
    /// Random events that the workload signs after setup, at most. A run that crosses a month end
    /// signs up to twice as many.
    pub events: u64,
    /// Shortest one-way delay of a message, in milliseconds of real time.
    pub delay_least_ms: u64,
    /// Longest.
    pub delay_most_ms: u64,
    /// Messages of 1,000 that are lost.
    pub lost: u64,
    /// Messages of 1,000 that arrive twice.
    pub doubled: u64,
    /// Messages of 1,000 that arrive over the connection of a wrong node, or damaged.
    pub strayed: u64,
    /// Mean time between changes of the partition, in milliseconds; 0 for no partitions.
    pub partition_every_ms: u64,
    /// Mean time between crashes of one node, in milliseconds; 0 for none.
    pub crash_every_ms: u64,
    /// The chance per 1,000 replica calls that the node crashes partway through the outputs.
    pub crash_in_outputs: u64,
    /// Longest time until a crashed node is started again.
    pub down_most_ms: u64,
    /// How far clocks may be off, in milliseconds of real time.
    pub clock_off_most_ms: u64,
    /// Whether one node's clock is far ahead until faults end.
    pub clock_far_ahead: bool,
    /// Whether clocks jump by days or years until faults end.
    pub clock_steps: bool,
    /// How many milliseconds of park time pass in one of real time.
    pub acceleration: u64,
    /// Answers to clients of 1,000 that are lost.
    pub answers_lost: u64,
    /// Whether clients rely on a node's promise instead of sending again.
    pub clients_trust: bool,
    /// Entries after which a node takes a snapshot; 0 for never.
    pub snapshot_entries: u64,
    /// Longest time that a snapshot takes to become durable.
    pub snapshot_most_ms: u64,
    /// The chance per 1,000 starts that the newest snapshot is unreadable, if an older one
    /// suffices.
    pub snapshot_lost: u64,
    /// The chance per 1,000 crashes of a long outage.
    pub stays_away: u64,
    /// The longest such outage.
    pub away_most_ms: u64,
    /// Whether the membership changes.
    pub members_change: bool,
    /// The park's rule sets.
    pub rules: RulePlan,
    /// The first interval of the genesis.
    pub first_interval: DeliveryInterval,
    /// Whether the clocks skip ahead to the final settlement of the first month.
    pub crosses_month_end: bool,
    /// A planted mistake.
    pub plant: Option<InjectedBug>,
}

/// Real time between two ticks of a node.
pub(crate) const TICK_MS: u64 = 100;
/// A node campaigns after this many ticks without a leader.
pub(crate) const ELECTION_TICKS: usize = 10;
/// The deadline for recording a promised event, in park time.
pub(crate) const PROMISE_MS: u64 = 60_000;
/// Ticks between a leader's heartbeats.
pub(crate) const HEARTBEAT_TICKS: usize = 2;

impl Options {
    /// The options for a seed, with optional overrides of `nodes` and `ticks`.
    pub fn draw(seed: u64, nodes: Option<u64>, ticks: Option<u64>) -> Options {
        let mut stream = Stream::new(seed, "options");
        let drawn_nodes = *stream.pick(&[1, 3, 3, 3, 3, 5]);
        let mut some = |per_mille, least, most| stream.sometimes(per_mille, least, most);
        let delay_least_ms = some(1_000, 1, 10);
        let drawn = Options {
            seed,
            nodes: nodes.unwrap_or(drawn_nodes),
            ticks: ticks.unwrap_or(1_000),
            events: 60,
            delay_least_ms,
            delay_most_ms: delay_least_ms + some(1_000, 1, 120),
            lost: some(700, 1, 200),
            doubled: some(700, 1, 200),
            strayed: some(500, 1, 20),
            partition_every_ms: some(700, 2_000, 15_000),
            crash_every_ms: some(800, 8_000, 60_000),
            crash_in_outputs: some(800, 1, 8),
            down_most_ms: some(1_000, 200, 12_000),
            clock_off_most_ms: some(800, 1, 150),
            clock_far_ahead: some(150, 1, 1) == 1,
            // Multiples of five skip to the month end, which needs an unguarded clock.
            clock_steps: seed % 7 == 6 && !seed.is_multiple_of(5),
            acceleration: some(1_000, 80, 300),
            answers_lost: some(700, 1, 200),
            clients_trust: some(500, 1, 1) == 1,
            snapshot_entries: 0,
            snapshot_most_ms: 0,
            snapshot_lost: 0,
            stays_away: 0,
            away_most_ms: 0,
            members_change: false,
            rules: RulePlan::default(),
            first_interval: FIRST_INTERVAL,
            crosses_month_end: false,
            plant: None,
        };
        drawn.with_snapshots().with_members().with_park()
    }

    /// Parks start on a morning from January to November, shortly before a day-ahead auction.
    fn with_park(self) -> Options {
        let mut stream = Stream::new(self.seed, "calendar");
        let rules = RulePlan::draw(self.seed, self.ticks);
        let crosses_month_end = self.seed.is_multiple_of(5) && rules.includes(RuleSet::FinalRuns);
        let days_left = if crosses_month_end {
            // Block orders need a delivery day within the month.
            1 + u64::from(rules.includes(RuleSet::JointAuction))
        } else {
            stream.between(1, 28)
        };
        let first_interval = FIRST_INTERVAL
            .plus(stream.below(11) * 30 * DeliveryInterval::PER_DAY)
            .last_of_month(UTC_OFFSET_MINUTES)
            .next()
            .minus(days_left * DeliveryInterval::PER_DAY)
            .plus(stream.between(7, 9) * DeliveryInterval::PER_HOUR);
        Options {
            rules,
            first_interval,
            crosses_month_end,
            ..self
        }
    }

    /// Uses a separate stream, so that the seed's other options are unaffected.
    fn with_snapshots(self) -> Options {
        let mut stream = Stream::new(self.seed, "snapshots");
        let mut some = |per_mille, least, most| stream.sometimes(per_mille, least, most);
        // Usually so few that a node that was down finds its missing entries compacted.
        let few = some(1_000, 2, 8);
        let many = some(1_000, 10, 60);
        let snapshot_entries = if some(650, 1, 1) == 1 { few } else { many };
        Options {
            snapshot_entries: some(850, 1, 1) * snapshot_entries,
            snapshot_most_ms: some(900, 1, 3_000),
            snapshot_lost: some(500, 1, 400),
            stays_away: some(600, 100, 700),
            away_most_ms: some(1_000, 10_000, 45_000),
            ..self
        }
    }

    /// Also uses a separate stream. A removed node cannot keep its promises, so clients do not rely
    /// on promises when the membership changes.
    fn with_members(self) -> Options {
        let members_change = Stream::new(self.seed, "members").chance(400);
        Options {
            members_change,
            clients_trust: self.clients_trust && !members_change,
            ..self
        }
    }

    /// How far ahead a leader's batch time may be, in milliseconds of park time: more than two
    /// clocks within their bounds can differ, and far less than the one bad clock does.
    pub(crate) fn clock_ahead_max_ms(&self) -> u64 {
        (2 * self.clock_off_most_ms + 100) * self.acceleration
    }
}
