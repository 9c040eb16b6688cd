//! The scheduler of one serial port or socket. It runs the most urgent task that is due.

use super::Reader;
use super::station::{Station, Task};
use std::time::Duration;
use tokio::time::sleep;

/// The longest sleep, which bounds how late a clock step or a retry is noticed.
const TICK: Duration = Duration::from_secs(1);
/// The same on a bus with a battery, whose commands wait this long at most.
const BATTERY_TICK: Duration = Duration::from_millis(100);
/// The same under a stepped test clock.
const STEP_TICK: Duration = Duration::from_millis(10);

/// Polls the devices that share a bus, forever.
pub(crate) async fn run(readers: Vec<Reader>) {
    let Some(clock) = readers.first().map(|reader| reader.time.clone()) else {
        return;
    };
    let tick = if clock.is_stepped() {
        STEP_TICK
    } else if readers.iter().any(|reader| reader.controller.is_some()) {
        BATTERY_TICK
    } else {
        TICK
    };
    let is_shared = readers.len() > 1;
    let mut stations: Vec<_> = readers
        .into_iter()
        .map(|one| Station::new(one, is_shared))
        .collect();
    loop {
        let now = clock.now();
        let mut wake = now.plus_millis(900_000);
        let mut best: Option<(_, usize, Task)> = None;
        for (index, station) in stations.iter_mut().enumerate() {
            station.reader.audit(now);
            for (due, task) in station.tasks(now) {
                let rank = (station.priority(task), due);
                if due > now {
                    wake = wake.min(due);
                } else if best.is_none_or(|(other, ..)| rank < other) {
                    best = Some((rank, index, task));
                }
            }
        }
        match best {
            Some((_, index, task)) => {
                stations[index].perform(task).await;
                tokio::task::yield_now().await;
            }
            None if clock.is_stepped() => sleep(tick).await,
            None => sleep(tick.min(clock.real_duration(wake.0 - now.0))).await,
        }
    }
}
