//! The opening register of a meter that was listed without one.

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::{DraftMonth, GatewayMeter, MonthState};
use wattle_formats::bill::BilledMeter;
use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::Revision;
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::units::WattHours;
use wattle_words::date::Date;
use wattle_words::shown;

use super::Answers;
use super::case::{Case, Offer};
use crate::plan::{Doubt, DoubtCode, DoubtKind, Plan, Refusal, Usage};
use crate::{Park, Records, directory};

/// What a meter showed when its billing began.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Opening {
    /// The register that the office has stated.
    Stated(WattHours),
    /// It is estimated from the register that was read at the start of this other interval.
    Dated(WattHours, DeliveryInterval),
    /// Nobody knows. Billing starts from the gateway's reading, and earlier energy is not billed.
    Unknown,
}

/// Where the office can find an opening register.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OpeningSource {
    /// The device has stored it.
    Stored(WattHours),
    /// The reading sheet of another day has a register, from which it can be estimated.
    Sheet(DeliveryInterval),
}

impl OpeningSource {
    /// `None` if the meters were read when this one's billing began.
    pub(super) fn of(offered: &GatewayMeter, park: Park<'_>) -> Option<OpeningSource> {
        let from = start_of(offered.meter, park)?;
        if let Some((_, register)) = offered.stored.iter().find(|(at, _)| *at == from.start()) {
            return Some(OpeningSource::Stored(*register));
        }

        // A tenant who arrives within a month has its meter read on that day.
        let month = LocalMonth::of(from, park.offset());
        let is_month_start = Date::first_of(month).first(park.offset()) == from;
        let day = park
            .registry
            .reading_day()
            .filter(|day| *day > 1 && is_month_start)?;
        let read = Date::first_of(LocalMonth(month.0 - 1)).plus(day - 1);
        Some(OpeningSource::Sheet(read.first(park.offset())))
    }
}

/// A meter that has no register in the ledger, apart from the 0 that stands for a blank cell.
#[derive(Debug, Clone)]
pub(crate) struct MissingOpening {
    /// The meter.
    pub meter: MeterId,
    /// What the device shows, and since when the meter is billed.
    pub text: String,
}

/// The first interval of a meter's billing.
pub(crate) fn start_of(meter: MeterId, park: Park<'_>) -> Option<DeliveryInterval> {
    directory::installation(meter, park).map(|(from, _)| from)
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

    let mut text = tr!(
        "{0} shows {1}. It is billed from {2}, and has no opening register.",
        directory::label(meter, park.now, park),
        shown::energy(offered.register),
        park.time(from)
    );
    if let Some(OpeningSource::Stored(register)) = OpeningSource::of(offered, park) {
        let stored = tr!(
            "The device has stored {} for that time.",
            shown::energy(register)
        );
        text = format!("{text} {stored}");
    }
    Some(MissingOpening { meter, text })
}

/// The opening register must be stated, even if the device seems new.
pub(super) fn opening_doubt(missing: &MissingOpening) -> Doubt {
    let text = tr!(
        "{0} Its whole count would be billed. State the register at that time with --opening \
         {1}=ENERGY, or that of another day with --opening {1}=ENERGY@DATE, or leave the earlier \
         energy unbilled with --opening {1}=unknown.",
        missing.text,
        missing.meter
    );
    Doubt::missing(DoubtCode::OpeningAtZero, text).of_meter(missing.meter)
}

/// What the adoption does to each meter's opening register.
pub(super) struct Openings(BTreeMap<MeterId, Decision>);

#[derive(Clone, Copy)]
enum Decision {
    Answered(Opening),
    /// It starts from the gateway's reading, because another meter of its point does.
    Restarted,
    /// It was decided together with such a meter.
    Settled,
}

impl Openings {
    /// An unknown opening restarts its whole point. Otherwise a tenant would pay for the load that
    /// its own roof had supplied.
    pub(super) fn of(
        offers: &[Offer],
        answers: &Answers,
        park: Park<'_>,
        records: &dyn Records,
        plan: &mut Plan,
    ) -> Openings {
        let answered = answers.openings.iter();
        let mut all =
            BTreeMap::from_iter(answered.map(|(id, own)| (*id, Decision::Answered(*own))));
        let is_unknown = |id: MeterId| answers.openings.get(&id) == Some(&Opening::Unknown);

        for unknown in offers.iter().filter(|offer| is_unknown(offer.id())) {
            let recorded = recorded_opening(unknown.id(), park, records);
            let is_pending = recorded.is_some_and(|register| register != unknown.read.register);
            let point = directory::point_at(unknown.id(), park.now, park);
            let others = point.into_iter();
            let others = others.flat_map(|row| directory::meters_of(row.point.id, park.now, park));

            for other in others.filter(|id| !is_unknown(*id)) {
                let offer = offers.iter().find(|offer| offer.id() == other);
                let start = start_of(other, park).unwrap_or(park.now);
                let is_unread =
                    |offer: &Offer| offer.latest().is_some_and(|last| last.interval < start);
                if !is_pending {
                    all.insert(other, Decision::Settled);
                } else if offer.is_some_and(is_unread) {
                    all.insert(other, Decision::Restarted);
                } else {
                    plan.doubts.push(partial_doubt(unknown, other, park));
                }
            }
        }

        let openings = Openings(all);
        for offer in offers {
            openings.note_restart(offer, answers, park, records, plan);
        }
        openings
    }

    /// Shows the energy that a restarted meter's own opening register would have billed.
    fn note_restart(
        &self,
        offer: &Offer,
        answers: &Answers,
        park: Park<'_>,
        records: &dyn Records,
        plan: &mut Plan,
    ) {
        if !matches!(self.0.get(&offer.id()), Some(Decision::Restarted)) {
            return;
        }
        let known = match answers.openings.get(&offer.id()) {
            Some(Opening::Stated(register)) => Some(*register),
            _ if offer.missing_opening.is_some() => None,
            _ => recorded_opening(offer.id(), park, records),
        };

        let stated_ratio = answers.ratios.get(&offer.id()).copied();
        let ratio = stated_ratio.unwrap_or(offer.ratio(park));
        let mut text = tr!(
            "{} also starts from today's register, so that all meters of its point cover the same \
             days.",
            offer.label(park)
        );
        if let Some(opening) = known {
            let forgone_wh = ratio.primary(offer.read.register) - ratio.primary(opening);
            let forgone = tr!(
                "Its {} kWh so far are not billed.",
                shown::short_kwh(forgone_wh)
            );
            text = format!("{text} {forgone}");
        }
        let doubt = Doubt::new(DoubtKind::Note, DoubtCode::PartialOpening, text);
        plan.doubts.push(doubt.of_meter(offer.id()));
    }

    /// Plans a meter's opening register. Returns whether anything was decided about it.
    pub(super) fn state(
        &self,
        offer: &Offer,
        ratio: Ratio,
        park: Park<'_>,
        records: &dyn Records,
        plan: &mut Plan,
    ) -> Result<bool, Refusal> {
        let register = match self.0.get(&offer.id()) {
            None => {
                let listed = recorded_opening(offer.id(), park, records);
                let listed = listed.filter(|_| offer.missing_opening.is_none());
                plan.doubts
                    .extend(listed.and_then(|listed| stored_doubt(offer, listed, park)));
                return Ok(false);
            }
            Some(Decision::Settled) => return Ok(offer.missing_opening.is_none()),
            Some(Decision::Answered(Opening::Stated(register))) => {
                plan.doubts.extend(stored_doubt(offer, *register, park));
                *register
            }
            Some(Decision::Answered(Opening::Dated(register, at))) => {
                estimate(offer, *register, *at, ratio, park, plan)?
            }
            Some(Decision::Answered(Opening::Unknown) | Decision::Restarted) => offer.read.register,
        };
        let recorded = recorded_opening(offer.id(), park, records).unwrap_or_default();
        if recorded == register {
            return Ok(true);
        }

        let is_restarted = matches!(self.0[&offer.id()], Decision::Restarted);
        if recorded != WattHours::ZERO && !is_restarted {
            let what = tr!(
                "{0} already has the opening register {1}",
                offer.label(park),
                shown::energy(recorded)
            );
            return Err(Refusal::new(what, tr!("correct it in the tenant list")));
        }
        let start = start_of(offer.id(), park);
        // The tenant's bill prints the reason.
        let reason = match self.0[&offer.id()] {
            Decision::Answered(Opening::Dated(_, at)) if Some(at) != start => tr!(
                "estimated from the register of {}, so the first month's kWh are an estimate too",
                Date::of(at.start(), park.offset())
            ),
            _ => tr!("the opening register of a gateway's meter"),
        };
        let registers = [recorded, register];
        replace_opening(&offer.meter, registers, ratio, reason, park, records, plan).map(|()| true)
    }
}

/// A register from the last reading sheet is often that of another day.
fn stored_doubt(offer: &Offer, opening: WattHours, park: Park<'_>) -> Option<Doubt> {
    let Some(OpeningSource::Stored(stored)) = OpeningSource::of(&offer.meter, park) else {
        return None;
    };
    let text = tr!(
        "{0} has stored {1} for the start of its billing, but its opening register is {2}. Correct \
         that where it was stated, or the first bill has the wrong energy.",
        offer.label(park),
        shown::energy(stored),
        shown::energy(opening)
    );
    // A sheet leaves out the decimals.
    let differs = stored.0.abs_diff(opening.0) >= 1_000 && offer.case == Case::First;
    differs.then(|| Doubt::mistake(DoubtCode::OtherDevice, text).of_meter(offer.id()))
}

/// The opening register, if the meter counted evenly from a dated register to the offered one.
fn estimate(
    offer: &Offer,
    register: WattHours,
    at: DeliveryInterval,
    ratio: Ratio,
    park: Park<'_>,
    plan: &mut Plan,
) -> Result<WattHours, Refusal> {
    let from = start_of(offer.id(), park).unwrap_or(park.now);
    if at == from {
        return Ok(register);
    }

    let since = |time: Timestamp| i128::from(time.0) - i128::from(at.start().0);
    let counted_wh = i128::from(offer.read.register.0) - i128::from(register.0);
    // A few days say little about the weeks before them.
    let is_too_late = at > from && at.plus(DeliveryInterval::PER_WEEK) > offer.read.interval;
    if is_too_late || counted_wh < 0 || at >= offer.read.interval {
        let what = tr!(
            "the opening register of {0} cannot be estimated from {1} at {2}",
            offer.label(park),
            shown::energy(register),
            park.time(at)
        );
        let remedy = tr!(
            "a few days cannot show the use since {}; take the register and the date of a sheet \
             from before that",
            park.time(from)
        );
        return Err(Refusal::new(what, remedy));
    }

    let until_start_wh = counted_wh * since(from.start()) / since(offer.meter.read_ms);
    let opening = (i128::from(register.0) + until_start_wh).clamp(0, offer.read.register.0.into());
    let opening = WattHours(opening as i64);
    let mut note = tr!(
        "The opening register of {0} is estimated as {1}, from its register at {2}.",
        offer.label(park),
        shown::energy(opening),
        park.time(at)
    );
    if at < from
        && park
            .registry
            .meters
            .iter()
            .any(|meter| meter.id == offer.id())
    {
        let earlier_wh = ratio.primary(opening) - ratio.primary(register);
        let advice = tr!(
            "The {} kWh until its billing began are not billed here.",
            shown::short_kwh(earlier_wh)
        );
        note = format!("{note} {advice}");
    }
    plan.notes.push(note);
    Ok(opening)
}

fn partial_doubt(unknown: &Offer, other: MeterId, park: Park<'_>) -> Doubt {
    let text = tr!(
        "{0} would start from today's register, but meter {1} of the same point is billed for the \
         earlier days too. The bill would then be wrong. Estimate the opening register instead, \
         or add both devices before the adoption.",
        unknown.label(park),
        other
    );
    Doubt::mistake(DoubtCode::PartialOpening, text).of_meter(unknown.id())
}

/// The register from which a meter is billed.
fn recorded_opening(meter: MeterId, park: Park<'_>, records: &dyn Records) -> Option<WattHours> {
    let from = start_of(meter, park).unwrap_or(park.now);
    let known = records.registers(meter, (from.minus(1), from))?;
    let reset = known.segments.iter().find(|part| part.last != part.start);
    let first = known.registers.iter().chain([&known.latest]).next()?;
    Some(reset.map_or(first.register, |part| part.start))
}

/// Replaces an opening register, also after the gateway's first readings.
fn replace_opening(
    offered: &GatewayMeter,
    [recorded, register]: [WattHours; 2],
    ratio: Ratio,
    reason: String,
    park: Park<'_>,
    records: &dyn Records,
    plan: &mut Plan,
) -> Result<(), Refusal> {
    let meter = offered.meter;
    let from = start_of(meter, park).unwrap_or(park.now);
    let interval = from.minus(1);

    let read_at = DeliveryInterval::containing(offered.read_ms).min(park.now);
    if from <= read_at {
        show_energy_since(from, register, ratio, offered, park, plan)?;
    }

    let months = records.billing().unwrap_or_default().months;
    let mut locked = months
        .iter()
        .filter(|month| month.state == MonthState::Locked);
    let is_locked = locked.any(|month| month.last == interval);
    plan.actions.push(if interval < park.now && !is_locked {
        Action::ReviseReadings(Revision {
            meter,
            first: interval,
            last: interval,
            registers: vec![Reading { interval, register }],
            reads: Vec::new(),
            energies: Vec::new(),
            reason,
        })
    } else {
        // A reading can lie neither in the future, nor in the approved month before the meter's.
        Action::ResetRegister {
            meter,
            interval: from,
            last: recorded,
            start: register,
        }
    });
    Ok(())
}

/// Shows what a stated opening register bills, and doubts it if the rating does not allow that.
fn show_energy_since(
    from: DeliveryInterval,
    opening: WattHours,
    ratio: Ratio,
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
        let doubt = Doubt::mistake(DoubtCode::OtherDevice, text);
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
        let is_hand_read = park.setup(billed.meter, billed.last).periodic;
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
