//! Limits and timing of alert delivery.

use std::time::Duration;

const HOUR_MS: u64 = 3_600_000;

/// How often the ledger is checked for alerts. A testnet divides this by its clock speed.
pub(crate) const SCAN_PERIOD: Duration = Duration::from_secs(15);
/// The lower bound of that period.
pub(crate) const SCAN_PERIOD_MIN: Duration = Duration::from_millis(250);
/// After an outage, gateways get this long to upload their readings before meters count as offline.
pub(crate) const BACKFILL_TIME: Duration = Duration::from_secs(300);
/// An older draft is calculated again.
pub(crate) const DRAFT_AGE_MS: u64 = HOUR_MS;
/// The next alert about the same condition waits this long, in ledger time.
pub(super) const QUIET_MS: u64 = 24 * HOUR_MS;
/// A delivery is remembered this long, after which a condition that persists is announced again.
pub(super) const REMEMBER_MS: u64 = 30 * 24 * HOUR_MS;
/// A configuration with more webhooks is rejected, and a peer's further ones get no lease.
pub(super) const WEBHOOKS_MAX: usize = 2_000;
/// A slower request has failed.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// A longer response is not from a chat service, and counts as a failure.
pub(super) const RESPONSE_BYTES_MAX: u64 = 16 * 1024;
/// A lease expires after this time, or when its holder disconnects.
pub(super) const LEASE_TIME: Duration = Duration::from_secs(30);
/// After its start, a node waits this long for all voters before a majority suffices.
pub(super) const CONNECT_TIME: Duration = Duration::from_secs(10);
/// Further alerts go into the next message.
pub(super) const BATCH_MAX: usize = 100;
/// WeCom accepts 2,048 bytes of text.
pub(super) const WECOM_BYTES_MAX: usize = 2_048;
/// DingTalk accepts a body of 20,000 bytes, but such a message is too long to read on a phone.
pub(super) const DINGTALK_BYTES_MAX: usize = 4_000;
/// Both accept 20 messages a minute. This leaves room for two test messages.
pub(super) const CHAT_SPACING: Duration = Duration::from_millis(3_400);
/// The delay after a failure, which doubles each time.
pub(super) const RETRY_MIN: Duration = Duration::from_secs(1);
/// The longest such delay.
pub(super) const RETRY_MAX: Duration = Duration::from_secs(600);
/// The longest `Retry-After` that is honored, and the delay of an alert whose text was rejected.
pub(super) const PAUSE_MAX: Duration = Duration::from_secs(3_600);
/// Deliveries that have failed for this long are a fault.
pub(super) const FAULT_AFTER: Duration = Duration::from_secs(30);
