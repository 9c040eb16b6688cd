//! Park time: the wall clock in production, an accelerated or stepped clock in tests.

mod steady;
mod step_file;

pub use step_file::StepFile;

use crate::system::uptime_ms;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};
use steady::SteadyClockState;
use wattle_market::interval::Timestamp;

/// Park time runs this many times as fast as real time at most; a day takes nine seconds then.
pub const SPEED_MAX: u32 = 10_000;
/// How far a confirmed time may differ from the clock that it confirms.
pub(crate) const CONFIRM_WITHIN_MS: u64 = 5 * 60_000;

/// How park time follows from the wall clock: `base + (wall − wall_base) × speed`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClockSettings {
    /// Milliseconds of park time per real millisecond: 1 in production, more in a testnet.
    pub speed: u32,
    /// The wall clock's reading at which park time has the value `base_ms`.
    pub wall_base_ms: u64,
    /// Park time at that moment.
    pub base_ms: u64,
    /// The park time at which a testnet's accelerated phase ends and real speed begins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slow_from_ms: Option<u64>,
    /// A file that gives park time instead of the wall clock. `speed` then only scales timeouts.
    /// It must be above 1, so that the node's status always reveals a test clock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step_file: Option<StepFile>,
}

impl Default for ClockSettings {
    /// Park time is the wall clock.
    fn default() -> ClockSettings {
        ClockSettings {
            speed: 1,
            wall_base_ms: 0,
            base_ms: 0,
            slow_from_ms: None,
            step_file: None,
        }
    }
}

impl ClockSettings {
    /// Creates a step file at `path` and returns a clock that it holds at `time`.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn stepped(path: &Path, time: Timestamp, speed: u32) -> io::Result<ClockSettings> {
        let file = StepFile::new(std::path::absolute(path)?);
        file.set(time)?;
        let settings = ClockSettings {
            base_ms: time.0,
            step_file: Some(file),
            ..ClockSettings::default()
        };
        Ok(ClockSettings {
            speed: speed.max(settings.speed_min()),
            ..settings
        })
    }

    /// Whether park time is real time. Test clocks are exempt from all checks for clock steps.
    pub fn is_real(&self) -> bool {
        *self == ClockSettings::default()
    }

    /// The lowest valid `speed`.
    pub fn speed_min(&self) -> u32 {
        if self.step_file.is_some() { 2 } else { 1 }
    }

    /// Park time when the wall clock shows `wall_ms`.
    pub fn park_time(&self, wall_ms: u64) -> Timestamp {
        if let Some(file) = self.step_file {
            return file
                .read()
                .map_or(Timestamp(self.base_ms), |step| step.park_time(wall_ms));
        }
        let wall = i128::from(wall_ms) - i128::from(self.wall_base_ms);
        let mut park = i128::from(self.base_ms) + wall * i128::from(self.speed);
        if let Some(slow_from) = self.slow_from_ms.map(i128::from) {
            // Undo the acceleration for the time after `slow_from`.
            park = park.min(slow_from + (park - slow_from) / i128::from(self.speed.max(1)));
        }
        Timestamp(u64::try_from(park.max(0)).unwrap_or(u64::MAX))
    }
}

/// Park time that ignores a step of the wall clock until the step has lasted or is confirmed.
///
/// It goes back only when it follows such a step. A test clock never goes back. The computer's
/// sleep is no step, because the time since boot counts it too.
#[derive(Debug)]
pub struct Clock {
    settings: ClockSettings,
    latest: Timestamp,
    steady: SteadyClockState,
}

impl Clock {
    /// A clock with these settings.
    pub fn new(settings: ClockSettings) -> Clock {
        Clock {
            settings,
            latest: Timestamp(0),
            steady: SteadyClockState::default(),
        }
    }

    /// The current park time.
    pub fn now(&mut self) -> Timestamp {
        self.read(wall_ms(), uptime_ms())
    }

    /// Park time for given readings of the wall clock and a monotonic clock, in simulations.
    pub fn read(&mut self, wall_ms: u64, monotonic_ms: u64) -> Timestamp {
        if self.settings.is_real() {
            Timestamp(self.steady.read(wall_ms, monotonic_ms))
        } else {
            self.at(wall_ms)
        }
    }

    /// Wall time minus park time at the last reading, while a step is being ignored.
    pub fn step_ms(&self) -> Option<i64> {
        self.steady.step_ms()
    }

    /// Follows a step that has lasted a few seconds. For callers with evidence that it is a
    /// correction.
    pub fn follow_settled_step(&mut self) {
        if self.steady.is_settled() {
            self.steady.follow();
        }
    }

    /// Follows the wall clock if an independent `reference` time supports it. Returns whether park
    /// time is then within `CONFIRM_WITHIN_MS` of the reference; a test clock always is.
    pub fn confirm(&mut self, reference: Timestamp) -> bool {
        let now = self.now().0;
        let wall = now.saturating_add_signed(self.step_ms().unwrap_or(0));
        let [own_ms, wall_ms] = [now, wall].map(|time| time.abs_diff(reference.0));
        if wall_ms < own_ms && wall_ms <= CONFIRM_WITHIN_MS {
            self.steady.follow();
        }
        own_ms.min(wall_ms) <= CONFIRM_WITHIN_MS || !self.settings.is_real()
    }

    /// The current speed, in milliseconds of park time per real millisecond.
    pub fn speed(&self) -> u32 {
        let slow_from = self.settings.slow_from_ms;
        let step = self.settings.step_file.and_then(StepFile::read);
        let is_released = step.is_some_and(|step| step.released_at_ms.is_some());
        if is_released || slow_from.is_some_and(|from| self.latest.0 >= from) {
            1
        } else {
            self.settings.speed
        }
    }

    fn at(&mut self, wall_ms: u64) -> Timestamp {
        self.latest = self.latest.max(self.settings.park_time(wall_ms));
        self.latest
    }
}

/// Milliseconds since 1970-01-01 UTC by the wall clock; 0 for a clock set before that.
pub fn wall_ms() -> u64 {
    let since = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn production_time_is_the_wall_clock() {
        assert_eq!(
            ClockSettings::default().park_time(1_700_000_000_000).0,
            1_700_000_000_000
        );
    }

    #[test]
    fn accelerated_clock_scales_the_time_since_its_base() {
        let settings = ClockSettings {
            speed: 720,
            wall_base_ms: 1_000,
            base_ms: 50_000_000,
            slow_from_ms: None,
            step_file: None,
        };
        assert_eq!(settings.park_time(1_000), Timestamp(50_000_000));
        assert_eq!(settings.park_time(2_000), Timestamp(50_720_000));
        assert_eq!(settings.park_time(999), Timestamp(49_999_280));
        assert_eq!(settings.park_time(0), Timestamp(49_280_000));
    }

    #[test]
    fn accelerated_clock_returns_to_real_speed_at_the_configured_time() {
        let slow_from_ms = Some(1_000_000);
        let settings = ClockSettings {
            speed: 1_000,
            wall_base_ms: 0,
            base_ms: 0,
            slow_from_ms,
            step_file: None,
        };
        assert_eq!(settings.park_time(999), Timestamp(999_000));
        assert_eq!(settings.park_time(1_000), Timestamp(1_000_000));
        assert_eq!(settings.park_time(1_001), Timestamp(1_000_001));
        assert_eq!(settings.park_time(3_000), Timestamp(1_002_000));
    }

    #[test]
    fn a_stepped_clock_ignores_the_wall_clock_until_it_is_released() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("clock");
        let settings = ClockSettings::stepped(&path, Timestamp(500), 600).unwrap();
        let file = settings.step_file.unwrap();
        let mut clock = Clock::new(settings);
        assert_eq!((clock.at(9_000).0, clock.speed()), (500, 600));
        file.set(Timestamp(800)).unwrap();
        assert_eq!(clock.at(9_000).0, 800);
        std::fs::remove_file(path).unwrap();
        assert_eq!(clock.at(10_000).0, 800);
        file.release(Timestamp(800), 10_000).unwrap();
        assert_eq!((clock.at(10_007).0, clock.speed()), (807, 1));
    }

    #[test]
    fn time_stands_still_during_a_small_backward_adjustment() {
        let mut clock = Clock::new(ClockSettings::default());
        assert_eq!(clock.read(500, 0), Timestamp(500));
        assert_eq!(clock.read(400, 0), Timestamp(500));
        assert_eq!(clock.read(501, 101), Timestamp(501));
    }

    #[test]
    fn park_time_saturates_with_extreme_clock_settings() {
        let settings = ClockSettings {
            speed: u32::MAX,
            wall_base_ms: u64::MAX,
            base_ms: 0,
            slow_from_ms: None,
            step_file: None,
        };
        assert_eq!(settings.park_time(0), Timestamp(0));
        let settings = ClockSettings {
            speed: u32::MAX,
            wall_base_ms: 0,
            base_ms: u64::MAX,
            slow_from_ms: None,
            step_file: None,
        };
        assert_eq!(settings.park_time(u64::MAX), Timestamp(u64::MAX));
    }
}
