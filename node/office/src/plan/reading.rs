//! A typed meter reading, or its correction.

use tr::tr;
use wattle_client::api::InstalledMeter;
use wattle_files::ratio_text;
use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::{BANDS, BillingRead};
use wattle_formats::registration::{MeterId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_reports::bands;
use wattle_words::shown;

use super::history::{History, TYPED_WRONG_FACTOR};
use super::{Doubt, DoubtCode, Plan, Refusal, demand};
use crate::readings::demand::Status;
use crate::readings::{Converted, check_bands};
use crate::{Park, Records, directory};

/// What a meter displayed, without its ratio.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ReadingRequest {
    /// The meter.
    pub meter: MeterId,
    /// The interval at whose start it was read.
    pub time: DeliveryInterval,
    /// The total register. `None` removes the reading at that time.
    pub register: Option<WattHours>,
    /// The time-of-use registers.
    pub bands: [Option<WattHours>; BANDS],
    /// The maximum-demand register, in watts.
    pub demand_w: Option<u32>,
    /// Whether an interval meter's value is passed on by a program, and not read by a person.
    pub is_automatic: bool,
    /// Whether it replaces a reading that was recorded or removed.
    pub is_correction: bool,
    /// The reason for a correction.
    pub reason: Option<String>,
}

impl ReadingRequest {
    /// A total register alone.
    pub fn new(meter: MeterId, time: DeliveryInterval, register: Option<WattHours>) -> Self {
        ReadingRequest {
            meter,
            time,
            register,
            bands: [None; BANDS],
            demand_w: None,
            is_automatic: false,
            is_correction: false,
            reason: None,
        }
    }

    fn read(&self, register: WattHours) -> BillingRead {
        let has_bands = self.bands.iter().any(Option::is_some);
        let bands = has_bands.then(|| self.bands.map(Option::unwrap_or_default));
        BillingRead {
            interval: self.time.minus(1),
            register,
            bands,
        }
    }
}

/// Plans a reading. A new one is the meter's own action, which the registrar may enter for it. The
/// plan has no actions if everything is recorded already.
pub fn plan(
    request: &ReadingRequest,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    let (meter, at) = (request.meter, request.time.minus(1));
    // The ledger explains an unknown meter, or a key that may not read it.
    let history = History::load(meter, at, records);
    let old = history.as_ref().and_then(|it| it.recorded(at));
    let mut plan = preview(request, history.as_ref(), park);
    let Some(register) = request.register else {
        let old = old.ok_or_else(|| tr!("No reading is recorded at this time."))?;
        plan.show(tr!("Reading to remove"), shown::energy(old.register));
        plan.actions.push(correction(request, None, park, records)?);
        return Ok(plan);
    };
    let read = request.read(register);
    let adds_bands = old
        == Some(BillingRead {
            bands: None,
            ..read
        });
    if old != Some(read) {
        plan.actions.push(if request.is_correction && !adds_bands {
            plan.preview
                .extend(old.map(|it| (tr!("Replaces"), shown::energy(it.register))));
            correction(request, Some(read), park, records)?
        } else {
            submission(request, register, park)
        });
    }
    if history.is_some_and(|it| at < it.known.open_from) && park.registry.billing.is_some() {
        plan.notes.push(tr!(
            "The month is locked, so any difference appears on the next bill."
        ));
    }
    add_demand(request, park, records, &mut plan)?;
    Ok(plan)
}

/// The preview and doubts of a reading that a correction will enter.
pub fn review(request: &ReadingRequest, park: Park<'_>, records: &dyn Records) -> Plan {
    let at = request.time.minus(1);
    let history = History::load(request.meter, at, records);
    let mut plan = preview(request, history.as_ref(), park);
    let old = history.and_then(|it| it.recorded(at));
    plan.preview
        .extend(old.map(|it| (tr!("Replaces"), shown::energy(it.register))));
    plan
}

fn preview(request: &ReadingRequest, history: Option<&History>, park: Park<'_>) -> Plan {
    let (meter, at, mut plan) = (request.meter, request.time.minus(1), Plan::default());
    plan.preview
        .extend(history.map(|_| (tr!("Meter"), directory::label(meter, at, park))));
    plan.show(tr!("Time of the reading"), park.time(request.time));
    let Some(register) = request.register else {
        return plan;
    };
    let read = request.read(register);
    plan.show(tr!("New reading"), shown::energy(register));
    for (band, register) in request.bands.iter().enumerate() {
        if let Some(register) = *register {
            plan.show(bands::name(band as u8), shown::energy(register));
        }
    }
    let mismatch = park
        .installed(meter)
        .and_then(|it| check_bands(it, &read).err());
    plan.doubts
        .extend(mismatch.map(|it| Doubt::probable(DoubtCode::BandMismatch, it.what)));
    if let Some(history) = history {
        compare(&read, history, &mut plan);
    }
    plan
}

/// The meter's own action for a new reading. The billing rules mark one that a person read.
pub fn submission(request: &ReadingRequest, register: WattHours, park: Park<'_>) -> Action {
    let read = request.read(register);
    let is_manual = |it: &InstalledMeter| !request.is_automatic || it.setup(read.interval).periodic;
    match read.bands.is_some() || park.installed(request.meter).is_some_and(is_manual) {
        true => Action::SubmitBillingReads(vec![read]),
        false => Action::SubmitReadings(vec![total(&read)]),
    }
}

/// The meter's own action that adds time-of-use registers to its opening reading.
pub fn opening(read: BillingRead) -> Action {
    Action::SubmitBillingReads(vec![read])
}

/// Whether a reading at this time was removed. The ledger takes it back only as a correction.
pub(crate) fn was_removed(
    meter: MeterId,
    interval: DeliveryInterval,
    park: Park<'_>,
    records: &mut dyn Records,
) -> bool {
    let impossible = Action::SubmitBillingReads(vec![BillingRead {
        interval,
        register: WattHours(1 << 52),
        bands: None,
    }]);
    park.registry.billing.is_some()
        && records.rehearse(Role::Meter(meter), &impossible) == Err(Rejection::ReadingRevised)
}

/// The registers in one of a meter's own actions.
pub fn registers_of(action: &Action) -> Vec<Reading> {
    match action {
        Action::SubmitReadings(readings) => readings.clone(),
        Action::SubmitBillingReads(reads) => reads.iter().map(total).collect(),
        _ => Vec::new(),
    }
}

fn total(read: &BillingRead) -> Reading {
    Reading {
        interval: read.interval,
        register: read.register,
    }
}

/// Shows the energy to be billed, and doubts what does not fit the earlier readings.
fn compare(read: &BillingRead, history: &History, plan: &mut Plan) {
    let Some(previous) = history.before(read.interval) else {
        return;
    };
    let Some(usage) = history.usage(total(&previous), total(read)) else {
        return;
    };
    plan.show(tr!("Previous reading"), shown::energy(previous.register));
    if usage.energy_wh < 0 {
        let text = tr!(
            "This is below the previous reading of {}. Check both readings. If the meter \
             was replaced, ask the registrar to record that first.",
            shown::energy(previous.register)
        );
        plan.obstacle = Some(text.into());
        return;
    }
    plan.show(
        tr!("Transformer ratio"),
        ratio_text(history.ratio(read.interval)),
    );
    plan.show(tr!("Energy since then, kWh"), shown::kwh(usage.energy_wh));
    if let Some(usual) = history.previous(previous.interval) {
        plan.show(tr!("Previous period"), usual.text());
        plan.doubts.extend(usage.doubt(usual, TYPED_WRONG_FACTOR));
    }
    plan.doubts.extend(match (previous.bands, read.bands) {
        (Some(_), None) => Some(Doubt::question(
            DoubtCode::BandsMissing,
            tr!("Without time-of-use registers, the split between prices is estimated."),
        )),
        (Some(old), Some(new)) if old.iter().zip(new).any(|(old, new)| new < *old) => {
            Some(Doubt::question(
                DoubtCode::BandDecrease,
                tr!("A time-of-use register is below its previous reading."),
            ))
        }
        _ => None,
    });
}

fn correction(
    request: &ReadingRequest,
    read: Option<BillingRead>,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Action, Refusal> {
    let (meter, at) = (request.meter, request.time.minus(1));
    let old = records
        .registers(meter, (at, at))
        .filter(|it| at >= it.open_from);
    let old = old.ok_or_else(crate::entry::frozen)?;
    let reason = request.reason.as_deref().ok_or_else(|| {
        tr!("A reading was already entered for this time. To change it, give a reason.")
    })?;
    if let Some(read) = read.filter(|_| !park.has_billing_at(at)) {
        return Ok(replace_register(meter, total(&read), reason));
    }
    let energies = old.billing.clone().unwrap_or_default().energies;
    let values = Converted {
        reads: Vec::from_iter(read),
        ..Converted::default()
    };
    let (mut revision, _) = values.revision((at, at), old, reason);
    revision.energies = energies;
    Ok(Action::ReviseReadings(revision))
}

/// The correction of one register that every rule set accepts.
pub fn replace_register(
    meter: MeterId,
    Reading { interval, register }: Reading,
    reason: &str,
) -> Action {
    Action::CorrectReading {
        meter,
        interval,
        register,
        reason: reason.to_owned(),
    }
}

fn add_demand(
    request: &ReadingRequest,
    park: Park<'_>,
    records: &dyn Records,
    plan: &mut Plan,
) -> Result<(), Refusal> {
    let register = request
        .demand_w
        .map(|watts| (request.time.minus(1), watts.into()));
    for entry in demand::of_registers(register, request.meter, park, records) {
        let (month, watts) = (entry.demand.month, entry.demand.watts);
        let replacement = entry.point.zip(request.reason.as_deref());
        let replacement = replacement.filter(|_| entry.demand.status == Status::Differs);
        let replacement =
            replacement.map(|(point, reason)| demand::action(point, month, watts, reason));
        match (entry.action.or(replacement), entry.demand.status.outcome()) {
            (Some(action), _) => {
                plan.show(
                    tr!("Maximum demand in {}, kW", month),
                    shown::kwh(watts.into()),
                );
                plan.actions.push(action);
            }
            (None, Ok(outcome)) => plan.notes.push(entry.demand.describe(&outcome)),
            (None, Err(cause)) => {
                let text = entry.demand.describe(&tr!("not entered: {}", cause));
                if plan.actions.is_empty() {
                    return Err(text.into());
                }
                plan.doubts
                    .push(Doubt::question(DoubtCode::DemandNotEntered, text));
            }
        }
    }
    Ok(())
}
