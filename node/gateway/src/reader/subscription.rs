//! Turns MQTT messages into samples as they arrive.
//!
//! Silence from a source that publishes only changes means either no consumption or a failure. Its
//! last value therefore counts only with evidence: zero power, or the next message.

use super::{CLOCK_OFF_MAX_S, Reader, ReaderProblem};
use crate::board::Subject;
use crate::clock::ClockReading;
use crate::counter::{LATE_MAX_MS, ended};
use crate::meter::lock;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use wattle_devices::{Device, Direction, Pace, Register, Snapshot};
use wattle_market::interval::Timestamp;

/// How often the source is checked between messages.
const TICK_MS: u64 = 5_000;
const TICK_MIN: Duration = Duration::from_millis(20);
/// A value applied until the next change if that came this soon, or was as small as
/// [`IDLE_STEP_WH`].
const UPDATE_MAX_MS: u64 = 330_000;
const IDLE_STEP_WH: i64 = 100;
/// A message that could not be processed within this time is no longer a sample.
const BACKLOG_MAX: Duration = Duration::from_secs(5);
/// A report is this late at most, unless its device's clock was seen to be right before.
const DELAY_MAX_MS: u64 = 300_000;
/// A boundary waits this long for the next message of a meter that reports every 15 minutes.
const REPORT_MAX_MS: u64 = 960_000;

/// The latest message for each total, and when it arrived.
type LatestTotals = BTreeMap<Direction, (Register, ClockReading)>;

pub(crate) async fn run(mut reader: Reader) {
    reader.report(Some("no message has arrived yet"));
    let mut device = loop {
        reader.audit(reader.time.now());
        match Device::prepare(&reader.address, &reader.profiles, Pace::Configured).await {
            Ok(device) => break device,
            Err(error) => reader.report(Some(error)),
        }
        sleep(Duration::from_millis(TICK_MS)).await;
    };
    let mut latest = LatestTotals::new();
    loop {
        let tick = reader.time.real_duration(TICK_MS).max(TICK_MIN);
        reader.observations.excused.clear();
        // Only the first read can wait.
        if let Ok(result) = timeout(tick, device.read()).await {
            reader.report(result.as_ref().err());
            if let Ok(snapshot) = result {
                receive(&mut reader, &mut latest, snapshot).await;
            }
        }
        let now = reader.time.now();
        let changes_only = |(register, _): &(Register, ClockReading)| {
            register
                .arrival
                .is_some_and(|arrival| arrival.available_since.is_some())
        };
        // The next change may still cover the boundary.
        let grace = if latest.values().any(changes_only) {
            UPDATE_MAX_MS
        } else {
            0
        };
        if grace == 0 && !latest.is_empty() {
            reader.audit(now.minus_millis(REPORT_MAX_MS));
        } else if now >= ended(now).end().plus_millis(grace) {
            reader.audit(now);
        }
        let _idle = timeout(tick, device.changed()).await;
    }
}

async fn receive(reader: &mut Reader, latest: &mut LatestTotals, snapshot: Snapshot) {
    let now = reader.time.moment();
    for (direction, meter) in reader.meters.clone() {
        let Some((register, arrival)) = snapshot
            .register(direction)
            .and_then(|one| Some((one, one.arrival?)))
        else {
            continue;
        };
        let is_new = latest
            .get(&direction)
            .is_none_or(|(old, _)| old.arrival != register.arrival);
        if let Some(measured) = arrival
            .measured_ms
            .filter(|_| arrival.available_since.is_none())
        {
            let previous = latest.get(&direction).map(|(old, then)| (old, then.at));
            if is_new && let Some(at) = measured_at(reader, register, measured, previous, now.at) {
                let then = ClockReading { at, ..now.clone() };
                reader.take_total(&meter, register, &snapshot, &then).await;
                latest.insert(direction, (register.clone(), then));
            }
            continue;
        }
        let previous = is_new.then(|| latest.insert(direction, (register.clone(), now.clone())));
        if is_new && !arrival.is_retained && arrival.at.elapsed() <= BACKLOG_MAX {
            if let Some((old, then)) = previous.flatten()
                && applied_until(&old, &then, register, &now)
                && !lock(&meter).kept.counter.covers(ended(now.at))
            {
                // It applied from its own arrival to the latest boundary.
                let boundary = ClockReading {
                    at: ended(now.at).end(),
                    ..now.clone()
                };
                reader.take_total(&meter, &old, &snapshot, &boundary).await;
            }
            reader.take_total(&meter, register, &snapshot, &now).await;
        } else if arrival.available_since.is_some() {
            let hold = reader
                .time
                .real_duration(u64::from(reader.config.hold_s) * 1_000);
            if snapshot.power_w == Some(0) || arrival.at.elapsed() < hold {
                reader.take_total(&meter, register, &snapshot, &now).await;
            } else if direction != Direction::Import {
                // Solar and battery totals are idle for hours every day.
                reader.observations.excused.insert(direction);
            }
        }
    }
    reader.show(snapshot, now.at);
}

/// The time of a timestamped total: the device's own, or its arrival if that clock is wrong. `None`
/// for a report that is repeated or older than the latest.
fn measured_at(
    reader: &mut Reader,
    register: &Register,
    measured_ms: i64,
    previous: Option<(&Register, Timestamp)>,
    now: Timestamp,
) -> Option<Timestamp> {
    let own = Timestamp(measured_ms.max(0).cast_unsigned());
    let earlier = previous.filter(|(_, then)| own <= *then);
    let is_old = |(old, _): (&Register, Timestamp)| {
        let sent = old.arrival.and_then(|it| it.measured_ms);
        register.energy <= old.energy && Some(measured_ms) <= sent
    };
    if earlier.is_some_and(is_old) {
        return None;
    }
    let is_ahead = own > now.plus_millis(CLOCK_OFF_MAX_S.cast_unsigned() * 1_000);
    let is_prompt = now <= own.plus_millis(DELAY_MAX_MS);
    // After an outage, a gateway sends its backlog with the original times.
    let is_right =
        !is_ahead && earlier.is_none() && (is_prompt || reader.observations.has_good_clock);
    reader.observations.has_good_clock = is_right;
    let off = (own.0.cast_signed() - now.0.cast_signed()) / 1_000;
    let subject = Subject::Clock(reader.config.at.clone());
    reader.board.set(
        subject,
        now,
        (!is_right).then_some(ReaderProblem::ClockOff(off)),
    );
    Some(if is_right { own } else { now })
}

/// Whether a new message shows that the previous value still applied at the boundaries between.
fn applied_until(old: &Register, then: &ClockReading, new: &Register, now: &ClockReading) -> bool {
    let since = |register: &Register| register.arrival.and_then(|one| one.available_since);
    let is_continuous =
        since(old).is_some() && since(old) == since(new) && then.epoch.matches(&now.epoch);
    let is_prompt = old.arrival.is_some_and(|one| !one.is_retained)
        && now.at <= then.at.plus_millis(UPDATE_MAX_MS);
    let step = new.energy.0 - old.energy.0;
    is_continuous
        && now.at > ended(then.at).next().end().plus_millis(LATE_MAX_MS)
        && step >= 0
        && (is_prompt || step <= IDLE_STEP_WH)
}
