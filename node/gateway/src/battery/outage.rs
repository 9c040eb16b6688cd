//! Decides when a battery's site has lost the grid, and when the grid is back.
//!
//! Only readings end an outage. It is kept on disk, so that a restart does not end it either.

use crate::clock::ClockReading;
use std::path::PathBuf;
use std::{fs, io};
use wattle_client::battery::Outage;
use wattle_client::durable;
use wattle_devices::GridState;
use wattle_market::interval::Timestamp;

/// How long the grid must be back, because a reconnection often fails again.
const STABLE_MS: u64 = 300_000;
/// After a longer silence of the device, that time starts again.
const SILENCE_MAX_MS: u64 = 60_000;

/// What one reading shows about the grid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Evidence {
    Present,
    Absent,
    /// The inverter is disconnected, and no meter tells an outage from its sleep.
    Doubtful,
    Unknown,
}

/// Follows the grid of one battery.
#[derive(Debug)]
pub(super) struct OutageWatch {
    file: PathBuf,
    /// When the current outage began, once one is certain.
    since: Option<Timestamp>,
    /// Whether setpoints are refused, which a doubtful reading also causes.
    is_holding: bool,
    /// The first of the consecutive readings that have shown the grid since then.
    restored: Option<ClockReading>,
    last_read: Timestamp,
}

impl Evidence {
    /// Combines the inverter's state with whether its grid meter shows a flow of power. The meter
    /// cannot overrule an inverter that runs an island, because it may be upstream of the fault.
    pub(super) fn of(state: Option<GridState>, has_flow: Option<bool>) -> Evidence {
        match (state, has_flow) {
            (Some(GridState::OffGrid), _) | (Some(GridState::Disconnected), Some(false)) => {
                Evidence::Absent
            }
            (Some(GridState::Connected), _) | (_, Some(true)) => Evidence::Present,
            (Some(GridState::Disconnected), None) => Evidence::Doubtful,
            _ => Evidence::Unknown,
        }
    }
}

impl OutageWatch {
    /// Continues the outage that an earlier process left in `file`, even if that is damaged.
    pub(super) fn open(file: PathBuf) -> OutageWatch {
        let since = file.exists().then(|| {
            let text = fs::read_to_string(&file).unwrap_or_default();
            Timestamp(text.trim().parse().unwrap_or_default())
        });
        OutageWatch {
            file,
            since,
            is_holding: since.is_some(),
            restored: None,
            last_read: Timestamp(0),
        }
    }

    pub(super) fn is_holding(&self) -> bool {
        self.is_holding
    }

    pub(super) fn outage(&self) -> Option<Outage> {
        let mut outage = Outage::new(self.since?);
        outage.restored_ms = self.restored.as_ref().map(|first| first.at);
        Some(outage)
    }

    pub(super) fn observe(&mut self, evidence: Evidence, now: &ClockReading) {
        self.last_read = now.at;
        self.is_holding |= matches!(evidence, Evidence::Absent | Evidence::Doubtful);
        if evidence == Evidence::Absent && self.since.is_none() {
            self.since = Some(now.at);
            self.warn_of(durable::replace(
                &self.file,
                now.at.0.to_string().as_bytes(),
            ));
        }

        if evidence != Evidence::Present || !self.is_holding {
            self.restored = None;
            return;
        }

        // A step of the clock must not shorten the wait.
        self.restored
            .take_if(|first| !first.epoch.matches(&now.epoch));
        let first = self.restored.get_or_insert_with(|| now.clone());
        if now.at >= first.at.plus_millis(STABLE_MS) {
            self.is_holding = false;
            self.restored = None;
            if self.since.take().is_some() {
                self.warn_of(fs::remove_file(&self.file));
            }
        }
    }

    /// Notes that the device has not answered.
    pub(super) fn miss(&mut self, now: Timestamp) {
        if now > self.last_read.plus_millis(SILENCE_MAX_MS) {
            self.restored = None;
        }
    }

    /// A full disk must not keep the battery from being released.
    fn warn_of(&self, stored: io::Result<()>) {
        if let Err(error) = stored {
            tracing::warn!(%error, file = %self.file.display(), "cannot update the outage file");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Evidence::{Absent, Doubtful, Present, Unknown};
    use super::*;
    use crate::clock::{Agreement, Epoch};

    fn at(second: u64, offset_ms: i64) -> ClockReading {
        ClockReading {
            at: Timestamp(second * 1_000),
            epoch: Epoch {
                boot: String::new(),
                offset_ms,
            },
            agreement: Agreement::Unknown,
        }
    }

    /// A watch that lost the grid at second 0, and saw it again at second 100.
    fn restored() -> (tempfile::TempDir, OutageWatch) {
        let folder = tempfile::tempdir().unwrap();
        let mut watch = OutageWatch::open(folder.path().join("outage"));
        watch.observe(Absent, &at(0, 0));
        watch.observe(Present, &at(100, 0));
        (folder, watch)
    }

    #[test]
    fn only_five_minutes_of_readings_with_the_grid_end_an_outage() {
        type Interruption = fn(&mut OutageWatch);
        let cases: [(Interruption, bool); 7] = [
            (|watch| watch.observe(Present, &at(399, 0)), true),
            (|watch| watch.miss(Timestamp(160_000)), true),
            (|watch| watch.miss(Timestamp(161_000)), false),
            (|watch| watch.observe(Absent, &at(200, 0)), false),
            (|watch| watch.observe(Unknown, &at(200, 0)), false),
            (|watch| watch.observe(Present, &at(400, 290_000)), false),
            (
                |watch| *watch = OutageWatch::open(watch.file.clone()),
                false,
            ),
        ];
        for (index, (interrupt, ends)) in cases.into_iter().enumerate() {
            let (_folder, mut watch) = restored();
            interrupt(&mut watch);
            assert!(watch.is_holding(), "case {index}");

            watch.observe(Present, &at(400, 0));
            assert_eq!(watch.is_holding(), !ends, "case {index}");
            assert_eq!(watch.file.exists(), !ends, "case {index}");
        }
    }

    #[test]
    fn disconnected_inverter_without_a_meter_is_released_but_announces_no_outage() {
        let evidence = |has_flow| Evidence::of(Some(GridState::Disconnected), has_flow);
        let found = [Some(true), Some(false), None].map(evidence);
        assert_eq!(found, [Present, Absent, Doubtful]);
        assert_eq!(Evidence::of(Some(GridState::OffGrid), Some(true)), Absent);

        let folder = tempfile::tempdir().unwrap();
        let mut watch = OutageWatch::open(folder.path().join("outage"));
        watch.observe(Doubtful, &at(0, 0));
        assert_eq!((watch.is_holding(), watch.outage()), (true, None));
    }
}
