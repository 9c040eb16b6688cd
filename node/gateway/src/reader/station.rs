//! One device on a bus: which tasks it has, how urgent they are, and how long it may take.

use super::{Reader, unix_seconds, update};
use crate::clock::Agreement;
use crate::counter::{LATE_MAX_MS, ended};
use crate::meter::lock;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use wattle_devices::{Device, DeviceError, Pace};
use wattle_market::interval::{DeliveryInterval, Timestamp};

/// The pause between attempts within a boundary's window.
const BOUNDARY_RETRY_MS: u64 = 2_000;
/// The pause after another failure. On a shared bus it doubles up to [`BACKOFF_DOUBLINGS`] times.
const RETRY_MS: u64 = 5_000;
const BACKOFF_DOUBLINGS: u32 = 6;
/// Keeps a fast test clock from turning retries into a busy loop.
const RETRY_MIN: Duration = Duration::from_millis(20);
/// After this many consecutive failures, a device is served after the others.
const DEAD_AFTER: u32 = 3;
/// The longest polling interval of batteries and their grid meters.
const CONTROL_POLL_MS: u64 = 10_000;
/// A shared bus starts no short or long background task this close to a boundary.
const SHORT_GUARD_MS: u64 = 5_000;
const LONG_GUARD_MS: u64 = 45_000;
/// For this long after midnight, current billing registers substitute for stored ones.
const RECENT_S: i64 = 300;
/// A meter with a slow clock settles late, so a month's registers are read again for this long.
const SETTLING_S: i64 = 3_600;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Task {
    Battery,
    /// The totals, within 30 seconds after a boundary.
    Boundary,
    /// The totals again, to confirm the sample of this time.
    Confirm(Timestamp),
    Poll,
    /// All values, including the device's clock.
    Details,
    /// The billing registers of a meter, by its index, at a Unix time.
    Billing(usize, i64),
    Backfill(usize, DeliveryInterval),
}

pub(super) struct Station {
    pub(super) reader: Reader,
    device: Option<Device>,
    is_shared: bool,
    /// Consecutive failures.
    failures: u32,
    /// Whether it responds only with its configured timeout.
    is_slow: bool,
    /// When its latest task ended.
    served: (Timestamp, Instant),
    polled: Timestamp,
    detailed: Option<DeliveryInterval>,
    /// The current boundary and the attempts made for it.
    attempts: (DeliveryInterval, u32),
    confirmed: Option<Timestamp>,
    /// For each meter and day, the interval in which its billing registers were last read.
    billed: BTreeMap<(usize, i64), DeliveryInterval>,
    /// For each meter, the first and last boundary that backfill has tried.
    searched: BTreeMap<usize, (DeliveryInterval, DeliveryInterval)>,
}

impl Station {
    pub(super) fn new(reader: Reader, is_shared: bool) -> Station {
        Station {
            reader,
            device: None,
            is_shared,
            failures: 0,
            is_slow: false,
            served: (Timestamp(0), Instant::now()),
            polled: Timestamp(0),
            detailed: None,
            attempts: (DeliveryInterval(0), 0),
            confirmed: None,
            billed: BTreeMap::new(),
            searched: BTreeMap::new(),
        }
    }

    /// The device's tasks, and when each is due.
    pub(super) fn tasks(&mut self, now: Timestamp) -> Vec<(Timestamp, Task)> {
        if self.attempts.0 != ended(now) {
            self.attempts = (ended(now), 0);
        }
        if self.served.0 > now {
            (self.served.0, self.polled) = (Timestamp(0), Timestamp(0));
            self.searched.clear();
        }
        let boundary = DeliveryInterval::containing(now).end();
        let mut tasks = vec![(boundary, Task::Boundary)];
        if self.device.as_ref().is_some_and(Device::is_draining) {
            return tasks;
        }
        if self
            .reader
            .controller
            .as_ref()
            .is_some_and(|controller| controller.is_due())
        {
            tasks.push((now, Task::Battery));
        }
        if is_in_window(now) && self.needs_sample(ended(now)) {
            let due = if self.attempts.1 == 0 {
                now
            } else {
                self.after(BOUNDARY_RETRY_MS, now)
            };
            tasks.push((due, Task::Boundary));
        }
        let is_guarded = self.is_shared && !self.reader.time.is_stepped();
        tasks.extend(self.background(now).into_iter().filter(|(_, task)| {
            let is_short = matches!(task, Task::Poll | Task::Confirm(_)) && self.failures == 0;
            let guard = if is_short {
                SHORT_GUARD_MS
            } else {
                LONG_GUARD_MS
            };
            !is_guarded || now.plus_millis(guard) < boundary && (is_short || !is_in_window(now))
        }));
        tasks
    }

    /// Lower values run first.
    pub(super) fn priority(&self, task: Task) -> (u8, u32, bool) {
        let is_alive = self.failures < DEAD_AFTER;
        match task {
            Task::Battery if self.failures == 0 => (0, 0, false),
            Task::Boundary if is_alive => (1, self.attempts.1, self.is_slow || self.failures > 0),
            Task::Battery | Task::Confirm(_) => (2, 0, false),
            Task::Poll if is_alive && self.is_controlled() => (3, 0, false),
            Task::Boundary => (4, self.attempts.1, false),
            Task::Billing(..) => (5, 0, false),
            _ => (6, 0, false),
        }
    }

    fn is_controlled(&self) -> bool {
        self.reader.config.battery.is_some() || self.reader.is_grid_meter
    }

    fn needs_sample(&self, interval: DeliveryInterval) -> bool {
        self.reader
            .meters
            .iter()
            .any(|(_, meter)| !lock(meter).kept.counter.covers(interval))
    }

    /// When a retry is due. This uses real time, because a stepped clock waits for the result.
    fn after(&self, pause_ms: u64, now: Timestamp) -> Timestamp {
        if self.served.1.elapsed() >= self.reader.time.real_duration(pause_ms).max(RETRY_MIN) {
            self.served.0
        } else {
            self.served
                .0
                .plus_millis(pause_ms)
                .max(now.plus_millis(100))
        }
    }

    fn background(&self, now: Timestamp) -> Vec<(Timestamp, Task)> {
        let mut every_ms = self.reader.config.every().as_secs() * 1_000;
        if self.is_controlled() {
            every_ms = every_ms.min(CONTROL_POLL_MS);
        } else if self.reader.meters.is_empty() {
            return Vec::new();
        }
        if self.failures > 0 {
            let pause_ms = if self.is_shared {
                RETRY_MS << (self.failures - 1).min(BACKOFF_DOUBLINGS)
            } else {
                RETRY_MS.min(every_ms)
            };
            return vec![(self.after(pause_ms, now), Task::Poll)];
        }
        let poll_at = self
            .polled
            .plus_millis(every_ms)
            .min(DeliveryInterval::containing(self.polled).end());
        let mut tasks = vec![(poll_at, Task::Poll)];
        let Some(device) = &self.device else {
            return tasks;
        };
        let samples = self.reader.meters.iter().filter_map(|(_, meter)| {
            let meter = lock(meter);
            Some((meter.kept.counter.unconfirmed_since()?, meter.confirm_ms))
        });
        if let Some((at, delay)) = samples.max().filter(|(at, _)| self.confirmed != Some(*at)) {
            tasks.push((at.plus_millis(delay), Task::Confirm(at)));
        }
        // Lower-priority work takes turns, starting with the device that has waited longest.
        if self.detailed != Some(ended(now)) {
            tasks.push((self.served.0, Task::Details));
        }
        if self.detailed.is_some() && !self.reader.observations.is_foreign {
            let stored =
                (0..self.reader.meters.len()).filter_map(|index| self.stored(device, index, now));
            tasks.extend(stored.map(|task| (self.served.0, task)));
        }
        tasks
    }

    /// The next of a meter's stored values to fetch.
    fn stored(&self, device: &Device, index: usize, now: Timestamp) -> Option<Task> {
        let meter = lock(&self.reader.meters[index].1);
        // Waiting for the window to close lets a meter with a slightly slow clock finish its day.
        let own_time = self.device_time(now.minus_millis(LATE_MAX_MS));
        let days = device.billing_times(own_time);
        let day = days
            .into_iter()
            .find(|at| match self.billed.get(&(index, *at)) {
                Some(read) => *at == days[1] && own_time - at < SETTLING_S && *read < ended(now),
                None => !meter.kept.reads.contains_key(&ending_at(*at).0),
            });
        if let Some(at) = day.filter(|_| self.reader.time.moment().agreement == Agreement::Agrees) {
            return Some(Task::Billing(index, at));
        }
        let counter = &meter.kept.counter;
        let oldest = counter.gap_from(DeliveryInterval(0))?;
        let gap = match self.searched.get(&index) {
            Some((first, last)) if *first <= oldest => counter.gap_from(last.next())?,
            _ => oldest,
        };
        let is_stored = device.has_history() && self.reader.observations.has_good_clock;
        is_stored.then_some(Task::Backfill(index, gap))
    }

    /// Unix seconds, by the device's clock if that is slow.
    fn device_time(&self, now: Timestamp) -> i64 {
        let off = self.reader.observations.clock_off_s;
        unix_seconds(now)
            + if (-SETTLING_S..0).contains(&off) {
                off
            } else {
                0
            }
    }

    fn pace(&self, task: Task) -> Pace {
        // An occasional full timeout finds devices that are slow rather than dead.
        let is_probe = task == Task::Poll && self.failures % 8 == 2;
        match task {
            _ if !self.is_shared || self.is_slow || is_probe => Pace::Configured,
            Task::Boundary if self.attempts.1 == 0 || self.failures >= DEAD_AFTER => Pace::Urgent,
            Task::Poll if !self.is_controlled() => Pace::Urgent,
            _ => Pace::Shared,
        }
    }

    pub(super) async fn perform(&mut self, task: Task) {
        let pace = self.pace(task);
        let begun = Instant::now();
        let result = self.attempt(task, pace).await;
        self.served = (self.reader.time.now(), Instant::now());
        match task {
            Task::Boundary => self.attempts.1 += 1,
            Task::Confirm(at) => self.confirmed = Some(at),
            Task::Details => self.detailed = Some(self.attempts.0),
            _ => {}
        }
        // A device needs the full timeout only if a short read takes longer than the short one.
        let is_quick = task == Task::Boundary && begun.elapsed() < Duration::from_secs(1);
        self.is_slow = result.is_ok() && pace == Pace::Configured && !is_quick;
        self.failures = if result.is_ok() {
            0
        } else {
            self.failures.saturating_add(1)
        };
        if result.is_err() {
            let now = self.reader.time.moment();
            self.reader.watch_grid(None, &now);
        }
        if task != Task::Battery {
            if matches!(result, Err(DeviceError::Refused { .. }))
                && self.reader.address.profile.is_none()
            {
                // Another model may have taken its place.
                self.device = None;
            }
            self.reader.report_read(result.err());
        }
    }

    async fn attempt(&mut self, task: Task, pace: Pace) -> Result<(), DeviceError> {
        let is_full = task == Task::Details
            || task == Task::Poll && (!self.is_shared || self.is_controlled());
        let own_time = self.device_time(self.reader.time.now());
        let reader = &mut self.reader;
        let device = match &mut self.device {
            Some(device) => {
                device.set_pace(pace);
                Ok(device)
            }
            none => {
                let prepared = Device::prepare(&reader.address, &reader.profiles, pace).await;
                prepared.map(|device| none.insert(device))
            }
        };
        let asked = reader.time.moment();
        match (task, &mut reader.controller) {
            (Task::Battery, Some(controller)) => {
                controller.step(device, &reader.board, asked.at).await?
            }
            (Task::Billing(index, at), _) => {
                let (direction, meter) = &reader.meters[index];
                let is_recent = own_time - at <= RECENT_S;
                let values = device?.billing_registers(*direction, at, is_recent).await?;
                self.billed
                    .retain(|(_, day), _| day.abs_diff(at) < 32 * 86_400);
                self.billed.insert((index, at), ended(asked.at));
                lock(meter).add_read(ending_at(at), values);
                reader.wake_uplink();
            }
            (Task::Backfill(index, interval), _) => {
                let (direction, meter) = &reader.meters[index];
                let total = device?
                    .stored_total(*direction, unix_seconds(interval.end()))
                    .await?;
                let range = self.searched.entry(index).or_insert((interval, interval));
                *range = (range.0.min(interval), interval);
                if let Some(total) = total {
                    // The next round submits these as one batch.
                    let saved = update(meter, move |meter| {
                        meter.backfill(interval, total);
                        meter.save()
                    });
                    if let Err(error) = saved.await {
                        tracing::warn!(%error, "cannot save a stored reading");
                    }
                }
            }
            _ => {
                let wanted: Vec<_> = reader
                    .meters
                    .iter()
                    .map(|(direction, _)| *direction)
                    .collect();
                let snapshot = if is_full {
                    device?.read().await?
                } else {
                    device?.read_totals(&wanted).await?
                };
                let now = reader.time.moment();
                if is_full {
                    reader.watch_grid(Some(&snapshot), &now);
                }

                // The totals alone do not show an outage, so they replace no poll of a battery.
                let is_poll = is_full || reader.controller.is_none();
                // A read that spans a boundary or a clock step has no usable time.
                if ended(asked.at) == ended(now.at) && asked.epoch.matches(&now.epoch) {
                    reader.take(&snapshot, asked.at, &now).await;
                    if is_poll {
                        self.polled = now.at;
                    }
                }
                if is_full {
                    self.detailed = Some(ended(asked.at));
                }
                if is_full || is_poll && self.detailed.is_none() {
                    reader.show(snapshot, now.at);
                }
            }
        }
        Ok(())
    }
}

fn is_in_window(now: Timestamp) -> bool {
    now.0 % DeliveryInterval::LENGTH_MS <= LATE_MAX_MS
}

fn ending_at(unix_seconds: i64) -> DeliveryInterval {
    ended(Timestamp(unix_seconds.max(0).cast_unsigned() * 1_000))
}
