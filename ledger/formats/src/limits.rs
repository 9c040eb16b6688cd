//! Bounds of the ledger, each with what happens when it is reached.

/// A decoder reads at most this many bytes for one value; more is malformed.
pub const DECODE_BYTES_MAX: usize = 128 * 1024;
/// A leaf is at most this long: tlog-tiles gives an entry a 16-bit length.
pub const LEAF_BYTES_MAX: usize = 65_535;
/// A signed event is at most this long; a longer one is malformed and leaves no leaf.
pub const EVENT_BYTES_MAX: usize = 60_000;
/// An evidence file is at most this long: two events of the greatest length with a genesis. A
/// longer one is not read.
pub const EVIDENCE_BYTES_MAX: usize = 256 * 1024;
/// Registrations that travel in an evidence file; a file with more is refused.
pub const EVIDENCE_REGISTRATIONS_MAX: usize = 16;
/// An evidence file that is recorded has at most this many bytes, so that it fits an event; a
/// longer one is refused, and stays a file.
pub const EVIDENCE_RECORDED_BYTES_MAX: usize = 56 * 1024;
/// Sequence numbers of one key for which evidence is recorded. The first already convicts the key;
/// evidence beyond the limit is rejected.
pub const CONVICTIONS_PER_KEY_MAX: usize = 16;
/// An encoded batch is at most this long; the leader closes a batch before it.
pub const BATCH_BYTES_MAX: usize = 64 * 1024;
/// A batch carries at most this many events, so that the list of dropped hashes fits its leaf.
pub const BATCH_EVENTS_MAX: usize = 1_024;
/// A list under one signature has at most this many items; a longer event is refused whole.
pub const ITEMS_MAX: usize = 1_000;
/// A name or reason has at most this many bytes where the rules of fairness are not activated.
pub const NAME_BYTES_MAX: usize = 64;
/// Under the fairness rules, a name, reason or reference has at most this many bytes: 85 Chinese
/// characters.
pub const TEXT_BYTES_MAX: usize = 256;
/// A key records at most this many events an hour of park time; further ones leave no leaf.
pub const EVENTS_PER_KEY_AND_HOUR_MAX: u32 = 3_600;
/// Gates and settlements that one batch performs; the rest follow in the next batch.
pub const DUE_PER_BATCH_MAX: usize = 32;
/// Outcomes kept for each key, newest first, so that a repeated event gets its first answer.
pub const OUTCOMES_PER_KEY_MAX: u64 = 256;
/// An order is for an interval at most this far ahead: eight days of 96 intervals.
pub const ORDER_HORIZON_INTERVALS: u64 = 8 * 96;
/// Open orders of one participant; the next one is refused.
pub const OPEN_ORDERS_PER_PARTICIPANT_MAX: usize = 4_000;
/// Open orders with a minimum of one participant for one interval; the next one is refused.
pub const MINIMUM_ORDERS_PER_INTERVAL_MAX: usize = 8;
/// Open bundles of one participant for one day; the next one is refused.
pub const BUNDLES_PER_PARTICIPANT_MAX: usize = 8;
/// Keys that one participant ever delegated to, since keys are never removed; the next is refused.
pub const DELEGATES_PER_PARTICIPANT_MAX: usize = 256;
/// Points of one delegation; a longer one is refused.
pub const DELEGATED_POINTS_MAX: usize = 64;
/// Entries of a point's schedule; a longer one is refused.
pub const SCHEDULE_ENTRIES_MAX: usize = 32;
/// Members of one group of affiliates; a larger one is refused.
pub const AFFILIATES_MAX: usize = 64;
/// Halts in force or to come; the next one is refused.
pub const HALTS_MAX: usize = 64;
/// Participants that hold parts of one certificate; a further one is refused.
pub const HOLDERS_PER_CERTIFICATE_MAX: usize = 64;
/// Certificate policies in force or to come; the next one is refused.
pub const CERTIFICATE_POLICIES_MAX: usize = 64;
/// A storage lot older than this is lost: 180 days, within the six months over which EnergyTag
/// wants losses counted.
pub const LOT_AGE_INTERVALS_MAX: u64 = 180 * 96;
/// Intervals from the oldest unexpired certificate to the newest final one in a loaded state: 27
/// months. A state with more is rejected.
pub const CERTIFICATE_LIFE_INTERVALS_MAX: u64 = 27 * 31 * 96;
/// Open orders of one continuous interval; the next one that might rest is refused.
pub const BOOK_ORDERS_MAX: u32 = 1 << 20;
/// Changes of the market's mode in force or to come; the next one is refused.
pub const MARKET_MODES_MAX: usize = 64;
/// A reading is for an interval at most this old: the final run is on the 8th of the next month.
pub const READING_AGE_INTERVALS_MAX: u64 = 40 * 96;
/// How far before an open interval readings and certificates are retained. This covers the longest
/// month, whose boundary meters need its opening reading, and an estimate's one-week lookback.
pub const RETENTION_INTERVALS: u64 = 32 * 96;
/// Participants, points and meters in a park; the next registration is refused.
pub const REGISTRATIONS_MAX: usize = 10_000;
/// Meters at the park's connections to the utility; the next registration is refused.
pub const BOUNDARY_METERS_MAX: usize = 16;
/// Meters at one point under the billing rules; the next one is rejected.
pub const METERS_PER_POINT_MAX: usize = 16;
/// Meters above a sub-meter; deeper nesting is rejected.
pub const SUB_METER_DEPTH_MAX: usize = 3;
/// Time-of-use windows of one meter; a setup with more is rejected.
pub(crate) const BAND_WINDOWS_MAX: usize = 64;
/// How far usage rates and correction notices look back; earlier intervals are ignored.
pub const LOOKBACK_INTERVALS_MAX: u64 = 400 * 96;
/// Under the billing rules, a batch starts no due item after this many point- and meter-intervals.
pub const WORK_PER_BATCH_MAX: usize = 2_048;
/// A locked month closes after this long: 72 hours.
pub const LOCK_MS: u64 = 72 * 3_600_000;
/// A month's approval is due this long after its end: 28 days. Before edition 11, the month locks
/// automatically after this much running time.
pub const APPROVAL_MS: u64 = 28 * 86_400_000;
/// From edition 11, a month locks automatically after this much running time from its end: 180
/// days. That only bounds the memory of an abandoned node.
pub const APPROVAL_WAIT_MS: u64 = 180 * 86_400_000;
/// A month that is approved when that is due has closed this long after its end: 31 days.
pub const CLOSE_DUE_MS: u64 = APPROVAL_MS + LOCK_MS;
/// A pause between batches counts as at most this much running time: one hour.
pub const PAUSE_MS_MAX: u64 = 3_600_000;
/// Time-of-use lines on a bill; energy at further prices shares one line.
pub const PRICE_LINES_MAX: usize = 32;
/// Lines of a note; a longer one is rejected.
pub const NOTE_LINES_MAX: usize = 64;
/// Notes that await a countersignature; the next one is rejected.
pub const PENDING_NOTES_MAX: usize = 10_000;
/// Buyers in a solar contract; an offer with more is rejected.
pub(crate) const SUPPLY_BUYERS_MAX: usize = 64;
/// Simultaneous contracts of a buyer, and successive ones of a plant; the next one is rejected.
pub const SUPPLIES_PER_POINT_MAX: usize = 4;
/// A solar contract's notice period in days; a longer one is rejected.
pub(crate) const NOTICE_DAYS_MAX: u16 = 3_660;
/// The lifetime of a tenant's browser key in days; a longer grant is rejected.
pub const TENANT_BROWSER_DAYS_MAX: u16 = 400;
/// The lifetime of an office browser key in days; a longer grant is rejected.
pub const OFFICE_BROWSER_DAYS_MAX: u16 = 92;
/// Active browser keys of a tenant or of the office, and new ones that office browsers may grant
/// to a tenant per day; the next one is rejected.
pub const BROWSER_KEYS_MAX: usize = 16;
/// With this many keys ever registered, browser keys are rejected, to leave room for other keys.
pub const KEYS_WITH_BROWSERS_MAX: usize = 3 * REGISTRATIONS_MAX;
/// The notice period in days of a contract signed in a browser; a longer one is rejected.
pub const BROWSER_NOTICE_DAYS_MAX: u16 = 92;
/// With this many participants, points or meters, a browser cannot register another of them.
pub const BROWSER_REGISTRATIONS_MAX: usize = REGISTRATIONS_MAX / 2;
/// How many days ahead a tariff or tenancy set in a browser may start; a later one is rejected.
pub const BROWSER_TARIFF_DAYS_MAX: u16 = 62;
/// The highest demand price that a browser with a note limit may set, in micro-yuan per kW.
pub const BROWSER_DEMAND_PRICE_MAX: i64 = 100_000_000;
/// The highest loss uplift that a browser with a note limit may set, in basis points.
pub const BROWSER_LOSS_BP_MAX: u32 = 2_000;
/// Deposits that await confirmation; the next one from a browser is rejected.
pub const UNCONFIRMED_DEPOSITS_MAX: usize = 10_000;
/// Periods in the history of a meter's identifier; a longer one is rejected.
pub(crate) const IDENTIFIER_PERIODS_MAX: usize = 64;
/// Logs that a park follows; a further one is refused.
pub const FOLLOWED_LOGS_MAX: usize = 64;
/// A followed log's policy has at most this many bytes; a longer one is refused.
pub const FOLLOWED_POLICY_BYTES_MAX: usize = 16 * 1024;
/// A recorded note has at most this many bytes; a longer one is refused.
pub const FOREIGN_NOTE_BYTES_MAX: usize = 8 * 1024;
/// The maximum number of voters, so that a checkpoint stays within 16 signature lines.
pub const VOTERS_MAX: usize = 7;
/// The maximum number of voters and learners at one time; the next registration is refused.
pub const MEMBERS_MAX: usize = 64;
/// Nodes over a park's lifetime, including removed ones, since ids and keys are never reused.
pub const NODES_MAX: usize = 1_024;
/// Signatures on a recovery request. A request with more is rejected.
pub const APPROVALS_MAX: usize = 8;
/// The highest sequence number that a restore may set, so that JSON readers keep it exact.
pub const RESTORE_SEQUENCE_MAX: u64 = 1 << 52;
/// A seal follows a recorded event after this much park time, in milliseconds.
pub const SEAL_INTERVAL_MS: u64 = 60_000;
/// Money moved by one deposit, withdrawal or credit limit: ten million yuan, in nano-yuan.
pub const TREASURY_AMOUNT_MAX: i64 = 10_000_000 * 1_000_000_000;
/// Leaves of a log whose state is loaded: half the maximum tree size, to leave room for growth. A
/// longer log is rejected.
pub const RESTORED_LEAVES_MAX: u64 = 1 << 39;
/// Intervals between two readings of a meter in a loaded state, about 480 years. The energy between
/// them is apportioned in memory, so a state with a longer gap is rejected.
pub const GAP_INTERVALS_MAX: u64 = 1 << 24;
/// A snapshot of the state is at most this long, 64 GiB: a hundred times the readings of ten
/// thousand meters in the days that are kept. A longer one is not read.
pub const SNAPSHOT_BYTES_MAX: u64 = 1 << 36;
/// The greatest register a meter may have: beyond any real one, and exact in every language.
pub const REGISTER_MAX: i64 = 1 << 53;

const _: () = assert!(EVENT_BYTES_MAX + ITEMS_MAX * 2 + 64 < LEAF_BYTES_MAX);
const _: () = assert!(EVENT_BYTES_MAX < BATCH_BYTES_MAX);
const _: () = assert!(EVIDENCE_RECORDED_BYTES_MAX + 256 < EVENT_BYTES_MAX);
const _: () = assert!(BATCH_EVENTS_MAX * 34 + 512 < LEAF_BYTES_MAX);
const _: () = assert!(VOTERS_MAX * 2 <= 16);
const _: () = assert!(BOOK_ORDERS_MAX <= wattle_market::book::ORDERS_MAX);
/// For how many days a deposit with the same account, amount, reference and date is rejected.
pub const DEPOSIT_MEMORY_DAYS: u64 = 92;
