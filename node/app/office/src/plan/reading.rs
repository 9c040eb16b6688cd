//! A typed meter reading, or its correction.

use tr::tr;
use wattle_client::api::InstalledMeter;

use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::{BANDS, BillingRead};
use wattle_formats::registration::{MeterId, MeterKind, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_reports::bands;
use wattle_words::shown;

use super::history::{History, total};
use super::reading_rule::recorded_at;
use super::{Doubt, DoubtCode, Plan, Refusal, demand};
use crate::plan::history::without_bands;
use crate::readings::Converted;
use crate::readings::demand::{DemandRegister, Status};
use crate::{Park, Records, directory};

/// What a meter displayed, without its ratio.
#[derive(Debug, Clone)]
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
    /// Its fraction of a watt.
    demand_milliwatts: u16,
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
            demand_milliwatts: 0,
            is_automatic: false,
            is_correction: false,
            reason: None,
        }
    }

    /// Takes the maximum-demand register from a result of [`crate::values::demand_register`].
    pub(crate) fn set_demand(&mut self, register: Option<(u32, u16)>) {
        self.demand_w = register.map(|it| it.0);
        self.demand_milliwatts = register.map_or(0, |it| it.1);
    }

    pub(crate) fn read(&self, register: WattHours) -> BillingRead {
        let bands = stated_bands(self.bands);
        BillingRead {
            interval: self.time.minus(1),
            register,
            bands,
        }
    }
}

/// Plans a reading, as the office enters it for the meter. The plan has no actions if everything is
/// recorded already.
pub fn enter(
    request: &ReadingRequest,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    let meter = request.meter;
    let mut plan = preview(request, park);
    let request = &as_recorded(request, park);
    let at = request.time.minus(1);

    // The ledger explains an unknown meter, or a key that may not read it.
    let history = records
        .registers(meter, (at, at))
        .map(|known| History { known });
    let old = history.as_ref().and_then(|it| it.recorded(at));
    let Some(register) = request.register else {
        old.ok_or_else(|| tr!("No reading is recorded at this time."))?;
        plan.actions.push(correction(request, None, park, records)?);
        let entered = demand::of_registers([(at, 1)], meter, park, records).into_iter();
        let entered = entered.filter(|it| it.demand.status == Status::Differs);
        plan.notes.extend(entered.map(|watts| {
            tr!(
                "The maximum demand of {} stays as it was entered. If it came with this reading, \
                 correct it too.",
                watts.demand.month
            )
        }));
        return Ok(plan);
    };

    let read = request.read(register);
    let adds_bands = old
        == Some(BillingRead {
            bands: None,
            ..read
        });
    let kept = old
        .and_then(|it| it.bands)
        .filter(|_| request.is_correction && read.bands.is_none());
    let read = BillingRead {
        bands: read.bands.or(kept),
        ..read
    };
    if kept.is_some() && old != Some(read) {
        plan.answered.push(DoubtCode::BandMismatch);
        plan.notes.push(bands_kept());
    }

    if old != Some(read) {
        plan.actions.push(if request.is_correction && !adds_bands {
            correction(request, Some(read), park, records)?
        } else {
            submission(request, register, park).entered_for(meter)
        });
    }

    if history.is_some_and(|it| at < it.known.open_from) && park.registry.billing.is_some() {
        plan.notes.push(tr!(
            "The month is locked, so any difference appears on the next bill. Until it closes, you \
             can instead withdraw its approval, and approve it again."
        ));
    }
    add_demand(request, park, records, &mut plan)?;
    Ok(plan)
}

/// The request at the time under which the ledger keeps it, which differs for an opening register.
pub fn as_recorded(request: &ReadingRequest, park: Park<'_>) -> ReadingRequest {
    let time = recorded_at(request.meter, request.time.minus(1), park).next();
    ReadingRequest {
        time,
        ..request.clone()
    }
}

/// Doubts a hand-read meter's first reading if it counts from zero. The ledger does not record
/// whether that zero was read from a new meter or was left blank.
pub(crate) fn opening_doubt(
    previous: BillingRead,
    read: BillingRead,
    history: &History,
    park: Park<'_>,
) -> Option<Doubt> {
    let meter = park.installed(history.known.meter)?;
    let (from, _) = meter.setups.first()?;
    let is_first = previous.interval < *from && history.known.latest.interval < *from;
    let usage = history.usage(total(&previous), total(&read))?;
    // An office's list without the columns `meter` and `mode` registers interval load meters.
    let is_load = directory::devices(park).any(|it| (it.0, it.1) == (meter.meter, MeterKind::Load));
    let is_hand_read = meter.setup(read.interval).periodic
        || is_load && usage.intervals >= 20 * DeliveryInterval::PER_DAY;
    let is_from_zero = previous.register == WattHours::ZERO && usage.energy_wh > 0;
    (is_hand_read && is_first && is_from_zero).then(|| {
        let text = tr!(
            "The opening register is 0, so the whole display is billed: {}. Unless the meter was \
             new, first enter its opening register in the tenant list.",
            usage.text()
        );
        Doubt::mistake(DoubtCode::OpeningAtZero, text)
    })
}

/// The remark on a corrected total that keeps its time-of-use registers.
pub(crate) fn bands_kept() -> String {
    tr!("The recorded time-of-use registers are kept, and are scaled to the new total.")
}

/// A reading as it was understood.
pub fn preview(request: &ReadingRequest, park: Park<'_>) -> Plan {
    let meter = request.meter;
    let mut plan = Plan::default();
    if directory::devices(park).any(|it| it.0 == meter) {
        plan.show(
            tr!("Meter"),
            directory::label(meter, request.time.minus(1), park),
        );
    }
    plan.show(tr!("Time of the reading"), park.time(request.time));
    plan.preview.extend(
        request
            .register
            .map(|it| (tr!("New reading"), shown::energy(it))),
    );
    for (band, register) in (0..).zip(request.bands) {
        plan.preview
            .extend(register.map(|it| (bands::name(band), shown::energy(it))));
    }
    plan
}

/// The meter's own action for a new reading. The billing rules mark one that a person read.
pub fn submission(request: &ReadingRequest, register: WattHours, park: Park<'_>) -> Action {
    let read = request.read(register);
    let is_manual = |it: &InstalledMeter| !request.is_automatic || it.setup(read.interval).periodic;
    if read.bands.is_some() || park.installed(request.meter).is_some_and(is_manual) {
        Action::SubmitBillingReads(vec![read])
    } else {
        Action::SubmitReadings(vec![total(&read)])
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
    let impossible = Action::SubmitBillingReads(vec![without_bands(interval, WattHours(1 << 52))]);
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

fn correction(
    request: &ReadingRequest,
    read: Option<BillingRead>,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Action, Refusal> {
    let meter = request.meter;
    let at = request.time.minus(1);
    let old = records
        .registers(meter, (at, at))
        .filter(|it| at >= it.open_from);
    let old = old.ok_or_else(crate::entry::frozen)?;
    let reason = request.reason.as_deref().ok_or_else(|| {
        tr!("A reading was already entered for this time. To change it, give a reason.")
    })?;
    if let Some(read) = read.filter(|_| !park.has_billing_at(at)) {
        // This is the correction of one register that every rule set accepts.
        return Ok(Action::CorrectReading {
            meter,
            interval: read.interval,
            register: read.register,
            reason: reason.to_owned(),
        });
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

fn add_demand(
    request: &ReadingRequest,
    park: Park<'_>,
    records: &dyn Records,
    plan: &mut Plan,
) -> Result<(), Refusal> {
    let register = request.demand_w.map(|watts| DemandRegister {
        at: request.time.minus(1),
        watts: watts.into(),
        milliwatts: request.demand_milliwatts,
    });

    for entry in demand::of_registers(register, request.meter, park, records) {
        let month = entry.demand.month;
        let watts = entry.demand.watts;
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
                    .push(Doubt::mistake(DoubtCode::DemandNotEntered, text));
            }
        }
    }
    Ok(())
}

/// All time-of-use registers if any is stated. The others are zero.
pub(crate) fn stated_bands(bands: [Option<WattHours>; BANDS]) -> Option<[WattHours; BANDS]> {
    (bands != [None; BANDS]).then(|| bands.map(Option::unwrap_or_default))
}
