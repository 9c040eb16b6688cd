//! The gateway's clock, and whether it agrees with the park's.
//!
//! The offset between the wall clock and the time since boot changes only when the clock is
//! stepped. One comparison with a node therefore verifies every sample taken at the same offset,
//! including earlier ones and those of an earlier process.

use serde::{Deserialize, Serialize};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use wattle_client::api::Status;
use wattle_client::clock::{Clock, ClockSettings, wall_ms};
use wattle_client::system;
use wattle_market::interval::{DeliveryInterval, Timestamp};

/// The default for `clock_tolerance_s`.
pub(crate) const TOLERANCE_S: u16 = 30;
/// Smaller steps, such as leap seconds, do not start a new epoch.
const STEP_MIN_MS: u64 = 2_000;
const VERDICTS_MAX: usize = 8;

/// A period without clock steps or reboots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Epoch {
    pub(crate) boot: String,
    pub(crate) offset_ms: i64,
}

impl Epoch {
    pub(crate) fn matches(&self, other: &Epoch) -> bool {
        self.boot == other.boot && self.offset_ms.abs_diff(other.offset_ms) <= STEP_MIN_MS
    }
}

/// The result of an epoch's latest comparison with the park.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Agreement {
    Unknown,
    Agrees,
    /// The gateway is ahead by this many seconds.
    Differs(i64),
}

/// A reading of the clock.
#[derive(Debug, Clone)]
pub(crate) struct ClockReading {
    pub(crate) at: Timestamp,
    pub(crate) epoch: Epoch,
    pub(crate) agreement: Agreement,
}

#[derive(Debug)]
pub(crate) struct ParkClock {
    pub(crate) settings: ClockSettings,
    boot: String,
    tolerance_ms: u64,
    /// Newest first.
    verdicts: Mutex<Vec<(Epoch, Agreement)>>,
}

impl ParkClock {
    pub(crate) fn new(settings: ClockSettings, tolerance_s: u16) -> ParkClock {
        let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id");
        let boot = boot.unwrap_or_else(|_| format!("{}/{}", std::process::id(), wall_ms()));
        ParkClock {
            boot: format!(
                "{}/{}/{}",
                boot.trim(),
                settings.base_ms,
                settings.wall_base_ms
            ),
            settings,
            tolerance_ms: u64::from(tolerance_s) * 1_000,
            verdicts: Mutex::default(),
        }
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.settings.park_time(wall_ms())
    }

    pub(crate) fn moment(&self) -> ClockReading {
        let wall = wall_ms();
        let epoch = Epoch {
            boot: self.boot.clone(),
            offset_ms: wall.cast_signed() - system::uptime_ms().cast_signed(),
        };
        let verdicts = self.verdicts.lock().unwrap_or_else(PoisonError::into_inner);
        let verdict = verdicts.iter().find(|(known, _)| known.matches(&epoch));
        ClockReading {
            at: self.settings.park_time(wall),
            agreement: verdict.map_or(Agreement::Unknown, |(_, agreement)| *agreement),
            epoch,
        }
    }

    /// Compares the clock with a status that was requested at `asked`.
    pub(crate) fn compare(&self, asked: &ClockReading, status: &Status) -> Agreement {
        let now = self.moment();
        let park = status.park_time_ms;
        let latest = now.at.plus_millis(self.tolerance_ms);
        // A node on the same machine shares a wrong clock, but its ledger does not follow a step.
        let is_ledger_current = status.log_time_ms <= latest
            && DeliveryInterval::containing(asked.at) <= status.next_gate;
        if !now.epoch.matches(&asked.epoch) {
            Agreement::Unknown
        } else if !(asked.at.minus_millis(self.tolerance_ms)..=latest).contains(&park) {
            Agreement::Differs(now.at.0.wrapping_sub(park.0).cast_signed() / 1_000)
        } else if is_ledger_current || now.agreement == Agreement::Agrees {
            Agreement::Agrees
        } else {
            Agreement::Unknown
        }
    }

    pub(crate) fn record(&self, epoch: Epoch, agreement: Agreement) {
        let mut verdicts = self.verdicts.lock().unwrap_or_else(PoisonError::into_inner);
        verdicts.retain(|(known, _)| !known.matches(&epoch));
        verdicts.insert(0, (epoch, agreement));
        verdicts.truncate(VERDICTS_MAX);
    }

    /// Whether this is a test clock that stands still between steps.
    pub(crate) fn is_stepped(&self) -> bool {
        self.settings.step_file.is_some()
    }

    /// The real duration of some park time.
    pub(crate) fn real_duration(&self, park_ms: u64) -> Duration {
        let mut clock = Clock::new(self.settings);
        clock.now();
        Duration::from_millis(park_ms) / clock.speed().max(1)
    }
}
