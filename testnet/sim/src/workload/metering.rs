//! Readings, corrections and changes to meters.

use super::context::{Context, Generator, reference};
use crate::park::{PARTICIPANTS, RATED_W, START_REGISTER};
use wattle_formats::event::{Action, Reading};
use wattle_formats::registration::{BoundaryMeter, Meter, MeterId, MeterKind, Ratio, Registration};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

/// A meter buffers two days of readings. After a longer silence it reports only the last hour.
const BUFFER_INTERVALS: u64 = 2 * DeliveryInterval::PER_DAY;

/// The actions that a node admits while its peers are offline.
pub(super) const REGISTRAR: &[Generator] = &[
    (4, correct_reading),
    (2, reset_register),
    (2, replace_meter),
    (2, set_ratio),
    (3, excuse_gap),
    (30, lift_freeze),
    (1, assign_meter),
    (1, end_point),
    (1, boundary_meter),
];

/// Readings for the intervals that have ended, with gaps and an occasional contradiction.
/// `last_signed` is used if the state does not know the meter.
pub(super) fn readings(
    cx: &mut Context,
    meter: MeterId,
    last_signed: &mut (DeliveryInterval, WattHours),
) -> Option<Action> {
    let (latest, mut register) = cx.state.readings.latest(meter).unwrap_or(*last_signed);
    let breaks = cx.state.readings.breaks().of(meter);
    let (least_wh, most_wh) = match cx.state.registry.device(meter).map(|device| device.kind) {
        Some(MeterKind::Generation) => (10_000, 85_000),
        Some(MeterKind::Charge | MeterKind::Discharge) => (0, 10_000),
        _ => (0, 60_000),
    };
    let has_overflowed = latest.plus(BUFFER_INTERVALS) < cx.now;
    // Closing a week-long gap before it is settled would dominate the run's CPU time.
    if has_overflowed && cx.state.clock().next_settlement.plus(16) < cx.now {
        return None;
    }
    let mut readings = Vec::new();
    for interval in (latest.0 + 1..cx.now.0).map(DeliveryInterval) {
        if breaks.at(interval) != breaks.at(interval.minus(1)) {
            register = breaks.at(interval).start;
        }
        register.0 += cx.energy(least_wh, most_wh).0;
        let is_lost = has_overflowed && interval < cx.now.minus(DeliveryInterval::PER_HOUR);
        if !is_lost && cx.stream.chance(900) {
            readings.push(Reading { interval, register });
        }
    }
    let mut last = *readings.last()?;
    *last_signed = (last.interval, last.register);
    if cx.stream.chance(50) {
        last.register.0 += 1;
        readings.push(last);
    }
    Some(Action::SubmitReadings(readings))
}

/// Adds a battery's two meters to a point in one event.
pub(super) fn battery(cx: &mut Context) -> Option<Action> {
    let meters = [
        (MeterId(20), MeterKind::Charge),
        (MeterId(21), MeterKind::Discharge),
    ];
    if cx.state.registry.device(meters[0].0).is_some() {
        return None;
    }
    let items = meters.map(|(id, kind)| {
        Registration::Meter(Meter {
            id,
            point: PointId(cx.participant.0),
            kind,
            key: cx.new_meter_key(),
            from: cx.upcoming_interval(),
            register: START_REGISTER,
            rated_w: RATED_W,
        })
    });
    Some(Action::Register(items.into()))
}

fn boundary_meter(cx: &mut Context) -> Option<Action> {
    let meters = [
        (MeterId(10), MeterKind::Import),
        (MeterId(11), MeterKind::Export),
    ];
    let (id, kind) = *meters.get(cx.state.registry.boundary().iter().count())?;
    Some(Action::RegisterBoundaryMeter(BoundaryMeter {
        id,
        kind,
        key: cx.new_meter_key(),
        from: cx.upcoming_interval(),
        register: START_REGISTER,
        rated_w: RATED_W,
    }))
}

/// The latest reading of an idle meter. Replacing a busy one would revoke its key while a node
/// has promised to record its event.
fn latest_reading(cx: &mut Context) -> Option<(MeterId, DeliveryInterval, WattHours)> {
    let meter = cx.choose(cx.idle_meters.clone())?;
    let (interval, register) = cx.state.readings.latest(meter)?;
    Some((meter, interval, register))
}

fn ratio(cx: &mut Context) -> Ratio {
    Ratio {
        numerator: cx.stream.between(4, 8) as u32,
        denominator: 7,
    }
}

fn correct_reading(cx: &mut Context) -> Option<Action> {
    let (meter, interval, register) = latest_reading(cx)?;
    let has_reported = interval >= cx.state.registry.device(meter)?.from;
    has_reported.then(|| Action::CorrectReading {
        meter,
        interval,
        register: WattHours(register.0 - cx.energy(1, 500).0),
        reason: reference(),
    })
}

fn reset_register(cx: &mut Context) -> Option<Action> {
    let (meter, interval, last) = latest_reading(cx)?;
    Some(Action::ResetRegister {
        meter,
        interval: interval.next(),
        last,
        start: cx.energy(0, 900),
    })
}

fn replace_meter(cx: &mut Context) -> Option<Action> {
    let (meter, interval, last) = latest_reading(cx)?;
    Some(Action::ReplaceMeter {
        meter,
        interval: interval.next(),
        last,
        start: cx.energy(0, 900),
        ratio: ratio(cx),
        key: cx.new_meter_key(),
    })
}

fn set_ratio(cx: &mut Context) -> Option<Action> {
    let (meter, interval, register) = latest_reading(cx)?;
    Some(Action::SetRatio {
        meter,
        from: interval.next(),
        register,
        ratio: ratio(cx),
    })
}

fn excuse_gap(cx: &mut Context) -> Option<Action> {
    let (meter, interval, _) = latest_reading(cx)?;
    let from = interval.next();
    let until = cx.now;
    let is_gap = from < until && cx.state.is_fair(from);
    is_gap.then(|| Action::ExcuseGap {
        meter,
        from,
        until,
        reason: reference(),
    })
}

fn lift_freeze(cx: &mut Context) -> Option<Action> {
    let (&key, _) = cx.choose(cx.state.readings.frozen())?;
    Some(Action::LiftFreeze { key })
}

/// Moves a generation meter to the point that starts without one.
fn assign_meter(cx: &mut Context) -> Option<Action> {
    let meters = cx.state.registry.meters().iter();
    let (&meter, _) = cx.choose(meters.filter(|(_, meter)| meter.kind == MeterKind::Generation))?;
    Some(Action::AssignMeter {
        meter,
        point: PointId(1),
        from: cx.upcoming_interval(),
    })
}

/// Only the last point ever ends, so that a buyer and a seller remain.
fn end_point(cx: &mut Context) -> Option<Action> {
    let point = PointId(PARTICIPANTS);
    let from = cx.upcoming_interval().plus(cx.stream.between(2, 40));
    let is_open = cx.state.registry.tenancy().end(point).is_none();
    is_open.then_some(Action::EndPoint { point, from })
}
