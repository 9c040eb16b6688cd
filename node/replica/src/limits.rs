//! A replica's limits, and the behavior when each is reached.

use wattle_formats::limits::{BATCH_BYTES_MAX, DECODE_BYTES_MAX, EVENT_BYTES_MAX, LEAF_BYTES_MAX};

/// A peer's message is at most this long; a longer one is refused before it is decoded.
pub(crate) const PEER_MESSAGE_BYTES_MAX: usize = DECODE_BYTES_MAX;
/// One append carries entries of at most this many stored bytes, or a single larger one; the rest
/// follow in the next message.
pub(crate) const APPEND_BYTES_MAX: u64 = 64 * 1024;
/// One append carries at most this many entries; the rest follow in the next message.
pub(crate) const APPEND_ENTRIES_MAX: usize = 512;
/// The bytes that an entry needs besides its data: index, term and length.
pub(crate) const ENTRY_OVERHEAD_BYTES: u64 = 24;
/// The most unacknowledged appends to one peer, after which the leader waits.
pub(crate) const APPENDS_IN_FLIGHT_MAX: usize = 64;
/// The limit on uncommitted bytes, above which Raft drops a proposal and it is retried. Only one
/// batch is in flight at a time, plus at most a new term's no-op entry.
pub(crate) const UNCOMMITTED_BYTES_MAX: u64 = 1024 * 1024;
/// The most bytes of committed entries that Raft delivers at once.
pub(crate) const COMMITTED_BYTES_PER_STEP_MAX: u64 = 1024 * 1024;
/// How far one message can raise this node's term, so that no peer can exhaust the term numbers.
/// A message that is further ahead raises the term by this much, and is dropped.
pub const TERM_LEAD_MAX: u64 = 1_000;
/// Terms and indexes stay below this, so that adding to them cannot overflow.
pub(crate) const NUMBER_MAX: u64 = 1 << 62;
/// The most pending events. Further submissions are answered with `Busy`.
pub(crate) const PENDING_EVENTS_MAX: usize = 4_096;
/// The most bytes of pending events. Further submissions are answered with `Busy`.
pub(crate) const PENDING_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The most applied events whose receipts are retained until sealed. The oldest are evicted first.
pub(crate) const KEPT_EVENTS_MAX: usize = 4_096;
/// The most bytes of applied events retained with their receipts. The oldest are evicted first.
pub(crate) const KEPT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Clients that wait for one event; a further one is answered with `Busy`.
pub(crate) const CLIENTS_PER_EVENT_MAX: usize = 16;
/// The most events in the leader's queue. Further ones are dropped, and the node that accepted them
/// resends them.
pub(crate) const QUEUE_EVENTS_MAX: usize = 8_192;
/// The most bytes in the leader's queue. Further events are dropped and later resent.
pub const QUEUE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Events in one forwarded message.
pub(crate) const FORWARD_EVENTS_MAX: usize = 256;
/// The most bytes of events in one forwarded message. The rest follow in the next.
pub(crate) const FORWARD_BYTES_MAX: usize = 64 * 1024;
/// The most bytes of leaves in one catch-up piece, unless it holds a single larger leaf. The peer
/// then requests the next piece.
pub const PIECE_BYTES_MAX: usize = 64 * 1024;
/// The most leaves in one piece, which equals the size of an entry bundle.
pub const PIECE_LEAVES_MAX: usize = 256;
/// The most bytes of one batch's leaves buffered during catch-up, above which the node stops. This
/// is far more than the largest park produces.
pub(crate) const CATCH_UP_BATCH_BYTES_MAX: usize = 1024 * 1024 * 1024;
/// Learners that a manifest may name; one with more is refused.
pub(crate) const LEARNERS_MAX: usize = 256;
/// Hashes of a consistency proof: fewer than twice the levels of the tallest tree.
pub(crate) const PROOF_HASHES_MAX: usize = 80;
/// The most bytes resent in one round. The next round continues where it stopped.
pub(crate) const RESEND_BYTES_MAX: usize = 512 * 1024;
/// The most introduced nodes that are not yet in this node's ledger. Further ones are not admitted.
pub(crate) const STRANGERS_MAX: usize = 8;
/// Checkpoints whose cosignatures are kept; older ones are forgotten.
pub const SEALS_KEPT_MAX: usize = 64;
/// The most cosignatures kept per peer for sizes that this node has not reached. The smallest size
/// is evicted first.
pub(crate) const EARLY_PER_PEER_MAX: usize = 8;
/// The most cosignatures of conflicting roots kept as evidence. Further ones only raise an alarm.
pub(crate) const EVIDENCE_MAX: usize = 64;
/// A batch that is overdue by more than this ends an outage.
pub(crate) const OUTAGE_MIN_MS: u64 = 5 * 60_000;
/// No month closes for this long after an outage, unless an operator confirms the time.
pub(crate) const MONTH_HOLD_MS: u64 = 24 * 3_600_000;
/// After a longer outage, ledger time stands still until an operator confirms the time.
pub const GAP_MAX_MS: u64 = 3 * 24 * 3_600_000;

const _: () = assert!(EVENT_BYTES_MAX <= FORWARD_BYTES_MAX);
const _: () = assert!(FORWARD_BYTES_MAX + FORWARD_EVENTS_MAX * 32 < PEER_MESSAGE_BYTES_MAX);
// The decoder's limit counts each entry's in-memory size as well as its encoded bytes.
const _: () = assert!(BATCH_BYTES_MAX + APPEND_ENTRIES_MAX * 40 + 1_024 < PEER_MESSAGE_BYTES_MAX);
const _: () = assert!(LEAF_BYTES_MAX <= PIECE_BYTES_MAX);
const _: () = assert!(
    PIECE_BYTES_MAX + PIECE_LEAVES_MAX * 40 + PROOF_HASHES_MAX * 32 + 1_024
        < PEER_MESSAGE_BYTES_MAX
);
const _: () = assert!(APPEND_BYTES_MAX as usize >= BATCH_BYTES_MAX);
const _: () = assert!(UNCOMMITTED_BYTES_MAX as usize > 2 * BATCH_BYTES_MAX);
