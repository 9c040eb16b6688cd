//! A gateway takes over meters that the office has listed.
//!
//! The device and its register stay the same, so the meter only gains a key. Its readings continue
//! the earlier ones, and no energy can be lost or counted twice. A meter that was listed without a
//! register has no earlier reading, so the office states its opening register.

mod opening;

pub(crate) use opening::billed_from_zero;
pub use opening::{MissingOpening, Opening, missing_openings};

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::GatewayMeter;
use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::{Amendment, MeterSetup};
use wattle_formats::registration::{Meter, MeterId, MeterKind, Role};
use wattle_market::interval::DeliveryInterval;
use wattle_reports::labels::meter_name;
use wattle_words::shown;

use super::history::{History, TYPED_WRONG_FACTOR};
use super::tenancy::LATEST;
use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::{Park, Records, directory};
use opening::{missing_opening, opening_doubt, state_opening};

/// Binds each listed meter to the gateway's key. A repeated plan has only what is still missing.
///
/// # Errors
/// If a listed meter measures something else than the gateway's.
pub fn plan(
    meters: &[GatewayMeter],
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    plan_with_openings(meters, &BTreeMap::new(), park, records)
}

/// The same, with the office's answers to [`missing_openings`].
///
/// # Errors
/// Those of [`plan`], and an opening register that cannot be that meter's.
pub fn plan_with_openings(
    meters: &[GatewayMeter],
    openings: &BTreeMap<MeterId, Opening>,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    let is_offered = |id: &&MeterId| meters.iter().any(|offered| offered.meter == **id);
    if let Some(id) = openings.keys().find(|id| !is_offered(id)) {
        let what = tr!("the gateway does not read meter {}", id);
        return Err(Refusal::new(what, tr!("correct {}", "--opening")));
    }

    let keys = records.keys();
    let mut plan = Plan::default();

    for offered in meters {
        let id = offered.meter;
        let Some((_, kind, _)) = directory::devices(park).find(|it| it.0 == id) else {
            plan.notes.push(tr!(
                "Meter {} is not listed. Add it to the tenant list, and repeat this command.",
                id
            ));
            continue;
        };
        check_kind(offered, kind, park)?;

        let role = Role::Meter(id);
        let is_adopted = keys.contains(&(offered.key, role));
        if let Some(opening) = openings.get(&id) {
            state_opening(offered, *opening, park, records, &mut plan)?;
        } else if let Some(missing) = missing_opening(offered, park, records) {
            plan.doubts.push(opening_doubt(offered, &missing, park));
        } else if !is_adopted {
            compare_register(offered, park, records, &mut plan);
        }

        if !is_adopted {
            let key = offered.key;
            plan.actions.push(Action::AddKey { key, role });
        }
        plan.actions.extend(end_hand_readings(id, park));
    }
    Ok(plan)
}

/// Questions a new meter if its point has one of the same kind, because both would be billed.
/// Different asset numbers show that they are two devices, and a sub-meter is deducted.
pub fn second_meter(new: &Meter, setup: &MeterSetup, park: Park<'_>) -> Option<Doubt> {
    let is_twin = |old: &&Meter| {
        let installed = park.installed(old.id);
        let point = installed.and_then(|it| it.point(LATEST));
        let asset = installed.and_then(|it| it.setup(LATEST).asset);
        let is_another = asset.is_some() && setup.asset.is_some() && asset != setup.asset;
        (point.unwrap_or(old.point), old.kind) == (new.point, new.kind) && !is_another
    };
    let twin = park.registry.meters.iter().find(is_twin);
    twin.filter(|it| setup.parent.is_none() && it.id != new.id)
        .map(|it| second_meter_doubt(it.id))
}

pub(super) fn second_meter_doubt(first: MeterId) -> Doubt {
    let text = tr!(
        "This point already has meter {} of the same kind, and both will be billed. If it is the \
         same device, let the gateway adopt that meter instead (wattle metering adopt).",
        first
    );
    Doubt::question(DoubtCode::SecondMeter, text)
}

fn check_kind(offered: &GatewayMeter, listed: MeterKind, park: Park<'_>) -> Result<(), Refusal> {
    // A device cannot tell whether its import is a whole load.
    let is_import = |kind| matches!(kind, MeterKind::Load | MeterKind::Import);
    if offered.kind == listed || is_import(offered.kind) && is_import(listed) {
        return Ok(());
    }

    let what = tr!(
        "{0} measures {1}, but the gateway reads {2} for it",
        directory::label(offered.meter, park.now, park),
        meter_name(listed),
        meter_name(offered.kind)
    );
    Err(Refusal::new(what, wrong_id_remedy()))
}

fn wrong_id_remedy() -> String {
    tr!("find the ID with wattle park list meters, and add the device to the gateway again")
}

/// Shows the energy since the last reading, and doubts a register that does not continue it.
fn compare_register(
    offered: &GatewayMeter,
    park: Park<'_>,
    records: &dyn Records,
    plan: &mut Plan,
) {
    let id = offered.meter;
    let label = directory::label(id, park.now, park);
    let read = Reading {
        interval: DeliveryInterval::containing(offered.read_ms).min(park.now),
        register: offered.register,
    };
    let Some(history) = History::load(id, read.interval, records) else {
        return;
    };

    let last = history.known.latest;
    let comparison = tr!(
        "the device shows {0}, and the ledger has {1} at {2}",
        shown::energy(read.register),
        shown::energy(last.register),
        park.time(last.interval.next())
    );
    plan.show(label.clone(), &comparison);

    // A listed meter that starts later has its opening register in the future.
    let usage = history.usage(last, read);
    let ratio = history.ratio(last.interval);
    let difference = ratio.primary(read.register) - ratio.primary(last.register);
    let energy_wh = usage.map_or(difference.abs(), |it| it.energy_wh);
    let hours = i128::from(read.interval.0.abs_diff(last.interval.0) / 4 + 2);
    let most_wh = park.installed(id).map(|it| i128::from(it.rated_w) * hours);

    if energy_wh < 0 || most_wh.is_some_and(|most| energy_wh > most) {
        let text = tr!(
            "{0}: {1}. Its readings would be rejected. Check the ID and the listed register, or \
             record another device (wattle registrar meter-replace).",
            label,
            comparison
        );
        let doubt = Doubt::blocking_doubt(DoubtCode::OtherDevice, text);
        plan.doubts.push(doubt.of_meter(id));
    } else if let Some((usage, previous)) = usage.zip(history.previous(last.interval)) {
        let doubt = usage.daily_use_doubt(previous, TYPED_WRONG_FACTOR);
        plan.doubts.extend(doubt.map(|it| it.of_meter(id)));
    }
}

/// Makes a hand-read meter an interval meter from now on.
fn end_hand_readings(meter: MeterId, park: Park<'_>) -> Option<Action> {
    let installed = park.installed(meter)?;
    let setup = Some(installed.setup(LATEST)).filter(|it| it.periodic)?;
    let changes = installed.setups.iter().map(|it| it.0);
    let from = changes.fold(park.next_open(), Ord::max);

    Some(Action::AmendMeter(Box::new(Amendment {
        meter,
        from,
        ratio: installed.ratio(from),
        rated_w: installed.rated_w,
        setup: MeterSetup {
            periodic: false,
            ..setup
        },
        reason: tr!("a gateway reads this meter"),
    })))
}
