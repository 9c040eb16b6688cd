//! Meter attributes, billing reads and revisions under the billing rules.

use super::context::{Context, Generator, reference};
use crate::park::{RATED_W, START_REGISTER};
use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::{Amendment, BillingRead, IntervalEnergy, MeterSetup, Revision};
use wattle_formats::registration::{Meter, MeterId, MeterKind, Ratio};
use wattle_market::interval::LocalMonth;
use wattle_market::point::PointId;

const SUB_METER: MeterId = MeterId(30);

pub(super) const REGISTRAR: &[Generator] = &[(4, install), (3, amend), (4, revise), (2, demand)];

/// Sometimes turns a meter's registers into a billing read or interval energy.
pub(super) fn vary(cx: &mut Context, action: Action) -> Action {
    let Action::SubmitReadings(readings) = &action else {
        return action;
    };
    let Some(&Reading { interval, register }) = readings
        .last()
        .filter(|last| cx.state.rules_at(last.interval).is_billing())
    else {
        return action;
    };
    match cx.stream.below(4) {
        0 => Action::SubmitBillingReads(vec![BillingRead {
            interval,
            register,
            bands: Some([register; 5]),
        }]),
        1 => Action::SubmitEnergy(vec![IntervalEnergy {
            interval,
            energy: cx.energy(0, 60_000),
        }]),
        _ => action,
    }
}

fn install(cx: &mut Context) -> Option<Action> {
    if cx.state.registry.device(SUB_METER).is_some() {
        return None;
    }
    let loads = cx
        .state
        .registry
        .meters()
        .iter()
        .filter(|(_, meter)| meter.kind == MeterKind::Load);
    let setup = MeterSetup {
        parent: cx.choose(loads.map(|(id, _)| *id)),
        ..MeterSetup::default()
    };
    let meter = Meter {
        id: SUB_METER,
        point: PointId(cx.participant.0),
        kind: MeterKind::Load,
        key: cx.new_meter_key(),
        from: cx.upcoming_interval(),
        register: START_REGISTER,
        rated_w: RATED_W,
    };
    Some(Action::InstallMeter {
        meter,
        ratio: Ratio {
            numerator: 1,
            denominator: 3,
        },
        setup: Box::new(setup),
    })
}

fn amend(cx: &mut Context) -> Option<Action> {
    let meter = cx.choose(cx.idle_meters.clone())?;
    Some(Action::AmendMeter(Box::new(Amendment {
        meter,
        from: cx.now.minus(cx.stream.below(3)),
        ratio: Ratio {
            numerator: cx.stream.between(5, 7) as u32,
            denominator: 7,
        },
        rated_w: RATED_W,
        setup: MeterSetup {
            periodic: cx.stream.chance(500),
            ..cx.state
                .billing
                .setup(meter, cx.now)
                .cloned()
                .unwrap_or_default()
        },
        reason: reference(),
    })))
}

fn revise(cx: &mut Context) -> Option<Action> {
    let meter = cx.choose(cx.idle_meters.clone())?;
    let (interval, register) = cx.state.readings.latest(meter)?;
    Some(Action::ReviseReadings(Revision {
        meter,
        first: interval.minus(cx.stream.below(3)),
        last: interval,
        registers: vec![Reading { interval, register }],
        reads: Vec::new(),
        energies: Vec::new(),
        reason: reference(),
    }))
}

fn demand(cx: &mut Context) -> Option<Action> {
    Some(Action::SetDemand {
        point: PointId(cx.participant.0),
        month: LocalMonth::of(cx.now, cx.state.registry.utc_offset_minutes()),
        watts: cx.stream.between(0, 100_000) as u32,
        reason: reference(),
    })
}
