//! Connects the replica's safeguards against wrong clocks and lost data to the node: stores their
//! state in `safeguards.json`, and uses the ledger to judge clock steps.

use crate::clock::Clock;
use crate::folder;
use crate::storage::StorageError;
use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use wattle_client::system;
use wattle_market::interval::Timestamp;
use wattle_replica::limits::GAP_MAX_MS;
use wattle_replica::quarantine::Quarantine;
use wattle_replica::replica::Replica;
use wattle_replica::time::{ClockAgreement, Hold, Outages};

/// A node that starts this soon after its host may have the host's wrong boot time.
const BOOT_MS: u64 = 15 * 60_000;

pub(crate) const CONTRADICTED: &str = "the leader's ledger contradicts entries that this node has \
    committed; stop payouts, keep every node's data directory and run wattle doctor";
pub(crate) const INCOMPLETE: &str = "entries that this node acknowledged are missing, so it does \
    not vote; remove it from the park and add it under a new id";

pub(crate) struct Safeguards {
    path: PathBuf,
    record: SafeguardsRecord,
    /// The computer's uptime at the node's start.
    started_ms: u64,
    /// The earliest time at which the node can have started, according to the ledger.
    earliest_start: Timestamp,
    started_after_outage: bool,
    confirmed_at_start: Timestamp,
    /// The time service may return days after the power, but it corrects the clock only once.
    has_corrected_boot: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
struct SafeguardsRecord {
    outage_ended_ms: Timestamp,
    running_ms: Timestamp,
    confirmed_ms: Timestamp,
    quarantine: Option<(bool, u64, u64)>,
    /// Whether the node was running. At a start, it means that the power may have failed.
    #[serde(default)]
    is_running: bool,
}

impl Safeguards {
    /// Restores the stored state in `replica`. `now` is none on a test clock.
    pub(crate) fn open(
        data_dir: &Path,
        replica: &mut Replica,
        now: Option<Timestamp>,
    ) -> Safeguards {
        let path = data_dir.join("safeguards.json");
        let stored = read(&path).unwrap_or_else(|error| {
            tracing::warn!(path = %path.display(), %error, "unreadable file; assuming an outage");
            SafeguardsRecord {
                outage_ended_ms: now.unwrap_or_default(),
                ..SafeguardsRecord::default()
            }
        });
        let quarantine = |(is_contradicted, index, term)| Quarantine {
            is_contradicted,
            index,
            term,
        };
        replica.guard_log(stored.quarantine.map(quarantine));
        if now.is_some() {
            replica.guard_time(Outages {
                ended: stored.outage_ended_ms,
                running: stored.running_ms,
                confirmed: stored.confirmed_ms,
            });
        }
        let now = now.unwrap_or_default();
        let ledger = replica.ledger();
        let founded = ledger.genesis().body().first_interval.minus(4).start();
        Safeguards {
            path,
            record: stored,
            started_ms: system::uptime_ms(),
            earliest_start: ledger.state().clock().time.max(founded.min(now)),
            started_after_outage: stored.is_running
                || replica.fit(now) == ClockAgreement::Outage
                || has_just_booted(),
            confirmed_at_start: stored.confirmed_ms,
            has_corrected_boot: false,
        }
    }

    /// Makes the replica's state durable if it has changed.
    pub(crate) fn store(
        &mut self,
        replica: &Replica,
        is_running: bool,
    ) -> Result<(), StorageError> {
        let outages = replica.outages();
        let current = SafeguardsRecord {
            outage_ended_ms: outages.ended,
            running_ms: outages.running,
            confirmed_ms: outages.confirmed,
            quarantine: replica
                .quarantine()
                .map(|it| (it.is_contradicted, it.index, it.term)),
            is_running,
        };
        let before = std::mem::replace(&mut self.record, current);
        if current == before {
            return Ok(());
        }
        let bytes = wattle_client::checked::to_json(&current).expect("numbers serialize");
        folder::write_durably(&self.path, &bytes).map_err(|source| StorageError::Write {
            path: self.path.clone(),
            source,
        })
    }

    /// Follows a step of the wall clock early if there is evidence that it is a correction.
    pub(crate) fn check_clock(&mut self, replica: &mut Replica, clock: &mut Clock) {
        if let Some(reference) = replica.take_confirmed_time() {
            clock.confirm(reference);
        }
        let now = clock.now();
        if clock
            .step_ms()
            .is_some_and(|step_ms| self.is_correction(replica, now, step_ms))
        {
            clock.follow_settled_step();
            self.has_corrected_boot |= clock.step_ms().is_none();
        }
    }

    fn is_correction(&self, replica: &Replica, now: Timestamp, step_ms: i64) -> bool {
        let uptime_ms = system::uptime_ms().saturating_sub(self.started_ms);
        let wall = Timestamp(now.0.saturating_add_signed(step_ms));
        // The boot time has no more support than any other time that the ledger allows.
        let corrects_boot = match step_ms {
            _ if self.record.confirmed_ms > self.confirmed_at_start => false,
            ..0 => wall >= self.earliest_start.plus_millis(uptime_ms),
            _ => {
                self.started_after_outage
                    && (uptime_ms < BOOT_MS || uptime_ms < GAP_MAX_MS && !self.has_corrected_boot)
                    && step_ms.unsigned_abs() <= GAP_MAX_MS
            }
        };
        let fits_better = match replica.fit(now) {
            ClockAgreement::Gap => step_ms < 0,
            ClockAgreement::Behind => step_ms > 0,
            ClockAgreement::InStep | ClockAgreement::Outage => false,
        };
        corrects_boot || fits_better || replica.are_peers_ahead_by(step_ms)
    }
}

/// A hold and its remedy, for the readiness check.
pub(crate) fn describe(hold: Hold) -> &'static str {
    match hold {
        Hold::Gap => {
            "ledger time is on hold because the clock is more than 3 days past the last entry; \
             correct the clock, or run wattle node confirm-time TIME"
        }
        Hold::MonthClose { .. } => {
            "ledger time is on hold so that no month closes within a day of an outage; wait, or \
             run wattle node confirm-time TIME"
        }
    }
}

/// A host without a hardware clock boots with the time of its shutdown, which hides the outage.
fn has_just_booted() -> bool {
    clock_gettime(ClockId::Monotonic).tv_sec.unsigned_abs() < BOOT_MS / 1_000
}

fn read(path: &Path) -> std::io::Result<SafeguardsRecord> {
    match folder::read_if_there(path)? {
        Some(bytes) => wattle_client::checked::from_json(&bytes),
        None => Ok(SafeguardsRecord::default()),
    }
}
