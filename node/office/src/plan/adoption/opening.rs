//! The opening register of a meter that was listed without one.

use tr::tr;
use wattle_client::api::{DraftMonth, GatewayMeter};
use wattle_formats::bill::BilledMeter;
use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::Revision;
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_words::shown;

use crate::plan::{Doubt, DoubtCode, Plan, Refusal, Usage};
use crate::{Park, Records, directory};

/// A device whose register is small enough for this many hours at its rating is taken to be new.
const NEW_DEVICE_HOURS: i128 = 2;

/// What a meter showed when its billing began.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Opening {
    /// The register that the office has stated.
    Stated(WattHours),
    /// Nobody knows. Billing starts from the gateway's reading, and earlier energy is not billed.
    Unknown,
}

/// A meter that has no register in the ledger, apart from the 0 that stands for a blank cell.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct MissingOpening {
    /// The meter.
    pub meter: MeterId,
    /// What the device shows, and since when the meter is billed.
    pub text: String,
}

/// The meters whose opening register the office must be asked for.
pub fn missing_openings(
    meters: &[GatewayMeter],
    park: Park<'_>,
    records: &dyn Records,
) -> Vec<MissingOpening> {
    let missing = |offered: &GatewayMeter| missing_opening(offered, park, records);
    meters.iter().filter_map(missing).collect()
}

/// The first interval of a meter's billing.
fn start_of(meter: MeterId, park: Park<'_>) -> Option<DeliveryInterval> {
    let own = park.registry.meters.iter().map(|own| (own.id, own.from));
    let main = park.registry.boundary.iter();
    let mut all = own.chain(main.map(|main| (main.id, main.from)));
    all.find(|(id, _)| *id == meter).map(|(_, from)| from)
}

pub(super) fn missing_opening(
    offered: &GatewayMeter,
    park: Park<'_>,
    records: &dyn Records,
) -> Option<MissingOpening> {
    let meter = offered.meter;
    let from = start_of(meter, park)?;
    let known = records.registers(meter, (from, from))?;
    let was_reset = known.segments.iter().any(|part| part.last != part.start);
    let is_blank = known.latest.interval < from && known.latest.register == WattHours::ZERO;
    if !is_blank || was_reset || offered.register == WattHours::ZERO {
        return None;
    }

    let text = tr!(
        "{0} shows {1}. It is billed from {2}, and has no opening register.",
        directory::label(meter, park.now, park),
        shown::energy(offered.register),
        park.time(from)
    );
    Some(MissingOpening { meter, text })
}

/// Stops a script, unless the device is evidently new.
pub(super) fn opening_doubt(
    offered: &GatewayMeter,
    missing: &MissingOpening,
    park: Park<'_>,
) -> Doubt {
    let text = tr!(
        "{0} Its whole count would be billed. State the register at that time with --opening \
         {1}=ENERGY, or leave the earlier energy unbilled with --opening {1}=unknown.",
        missing.text,
        missing.meter
    );
    let is_new = park.installed(missing.meter).is_some_and(|installed| {
        let counted_wh = installed.ratio(park.now).primary(offered.register);
        counted_wh <= i128::from(installed.rated_w) * NEW_DEVICE_HOURS
    });

    let doubt = if is_new {
        Doubt::question(DoubtCode::OpeningAtZero, text)
    } else {
        Doubt::blocking_doubt(DoubtCode::OpeningAtZero, text)
    };
    doubt.of_meter(missing.meter)
}

/// Replaces an opening register of 0, also after the gateway's first readings.
pub(super) fn state_opening(
    offered: &GatewayMeter,
    opening: Opening,
    park: Park<'_>,
    records: &dyn Records,
    plan: &mut Plan,
) -> Result<(), Refusal> {
    let meter = offered.meter;
    let label = directory::label(meter, park.now, park);
    let from = start_of(meter, park).unwrap_or(park.now);
    let interval = from.minus(1);
    let register = match opening {
        Opening::Stated(register) => register,
        Opening::Unknown => offered.register,
    };

    let known = records.registers(meter, (interval, from));
    let recorded = known.as_ref().and_then(|known| {
        let reset = known.segments.iter().find(|part| part.last != part.start);
        let first = known.registers.iter().chain([&known.latest]).next()?;
        Some(reset.map_or(first.register, |part| part.start))
    });
    if recorded == Some(register) {
        return Ok(());
    }
    if let Some(recorded) = recorded.filter(|recorded| *recorded != WattHours::ZERO) {
        let what = tr!(
            "{0} already has the opening register {1}",
            label,
            shown::energy(recorded)
        );
        return Err(Refusal::new(what, tr!("correct it in the tenant list")));
    }

    let read_at = DeliveryInterval::containing(offered.read_ms).min(park.now);
    if from <= read_at {
        show_energy_since(from, register, offered, park, plan)?;
    }
    plan.actions.push(if interval < park.now {
        Action::ReviseReadings(Revision {
            meter,
            first: interval,
            last: interval,
            registers: vec![Reading { interval, register }],
            reads: Vec::new(),
            energies: Vec::new(),
            reason: tr!("the opening register of a gateway's meter"),
        })
    } else {
        // A reading cannot lie in the future.
        Action::ResetRegister {
            meter,
            interval: from,
            last: WattHours::ZERO,
            start: register,
        }
    });
    Ok(())
}

/// Shows what a stated opening register bills, and doubts it if the rating does not allow that.
fn show_energy_since(
    from: DeliveryInterval,
    opening: WattHours,
    offered: &GatewayMeter,
    park: Park<'_>,
    plan: &mut Plan,
) -> Result<(), Refusal> {
    let label = directory::label(offered.meter, park.now, park);
    if opening > offered.register {
        let what = tr!(
            "{0} shows {1}, which is less than its opening register of {2}",
            label,
            shown::energy(offered.register),
            shown::energy(opening)
        );
        return Err(Refusal::new(what, tr!("enter the register as displayed")));
    }

    let installed = park.installed(offered.meter);
    let ratio = installed.map_or(Ratio::ONE, |installed| installed.ratio(from));
    let usage = Usage {
        energy_wh: ratio.primary(offered.register) - ratio.primary(opening),
        intervals: park.now.0 - from.0 + 1,
    };
    let billed = tr!("bills {} so far", usage.text());
    if installed.is_some_and(|installed| usage.mean_w() > installed.rated_w.into()) {
        let text = tr!(
            "{0} {1}, which is more than its rating allows.",
            label,
            billed
        );
        let doubt = Doubt::blocking_doubt(DoubtCode::OtherDevice, text);
        plan.doubts.push(doubt.of_meter(offered.meter));
    }
    plan.show(label, billed);
    Ok(())
}

/// The billed interval meters whose energy is counted from 0 across a gap of a day or more, each
/// with its warning. The ledger does not record whether that 0 was read or was left blank.
pub(crate) fn billed_from_zero(draft: &DraftMonth, park: Park<'_>) -> Vec<(MeterId, String)> {
    let is_doubtful = |billed: &&BilledMeter| {
        let Some((opening, closing)) = billed.opening.zip(billed.closing) else {
            return false;
        };
        let is_first = start_of(billed.meter, park) == Some(opening.interval.next());
        let counted_wh = billed.ratio.primary(closing.register);
        let counted = closing.interval.0.saturating_sub(opening.interval.0);
        let length = billed.last.0 - billed.first.0 + 1;
        // After a reset, only a fraction of the register is billed.
        let is_whole_count = 2 * i128::from(billed.energy.0) * i128::from(counted.max(length))
            > counted_wh * i128::from(length);

        // A clerk who types a month's reading has been asked already.
        let is_typed = billed.is_read_at_ends() && u64::from(billed.estimated) + 1 >= length;
        let installed = park.installed(billed.meter);
        let is_hand_read = installed.is_some_and(|meter| meter.setup(billed.last).periodic);
        let has_gap = u64::from(billed.estimated) >= DeliveryInterval::PER_DAY;

        is_first
            && opening.register == WattHours::ZERO
            && counted_wh > 0
            && is_whole_count
            && has_gap
            && !is_typed
            && !is_hand_read
    };
    let warning = |billed: &BilledMeter| {
        let text = tr!(
            "{0} is billed {1} from an opening register of 0; unless the meter was new, enter its \
             register in the tenant list, and import the list again",
            directory::label(billed.meter, billed.last, park),
            shown::energy(billed.energy)
        );
        (billed.meter, text)
    };

    let meters = draft.bills.iter().flat_map(|bill| &bill.meters);
    let own = meters.filter(|billed| !billed.is_deducted);
    own.filter(is_doubtful).map(warning).collect()
}
