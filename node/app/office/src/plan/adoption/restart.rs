//! Records that a gateway's meter was replaced, or has restarted its count.

use tr::tr;
use wattle_formats::event::{Action, Reading};
use wattle_formats::registration::Ratio;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_words::shown;

use super::case::{Case, Offer};
use super::{Answers, LastRegister, refusal, setup};
use crate::plan::meter_change::{self, MeterChange};
use crate::plan::{Doubt, DoubtCode, Plan, Refusal};
use crate::{Park, Records};

/// Whether a meter that gets its first gateway can have been replaced since its last reading.
pub(super) fn is_possible(offer: &Offer, park: Park<'_>) -> bool {
    let is_later = offer
        .latest()
        .is_some_and(|last| last.interval < offer.read.interval);
    is_later && !offer.continues(park)
}

/// Which case was found.
pub(super) fn finding(offer: &Offer, park: Park<'_>) -> String {
    let label = offer.label(park);
    let comparison = offer.comparison(park);
    match offer.case {
        Case::Reset if !offer.continues(park) => tr!(
            "The counter of {0} no longer continues its readings: {1}.",
            label,
            comparison
        ),
        _ if offer.meter.is_replaced || offer.continues(park) => {
            tr!("{0} has a new device: {1}.", label, comparison)
        }
        _ => tr!(
            "{0} has a new device, unless its ID was mistyped: {1}.",
            label,
            comparison
        ),
    }
}

pub(super) fn plan(
    offer: &Offer,
    answers: &Answers,
    park: Park<'_>,
    records: &dyn Records,
    plan: &mut Plan,
) -> Result<(), Refusal> {
    let meter = offer.id();
    if answers.openings.contains_key(&meter) {
        return Err(refusal(
            &finding(offer, park),
            tr!("omit --opening, and state the new first register with --start"),
        ));
    }

    let latest = offer.previous().or(offer.latest()).unwrap_or(offer.read);
    let stated = last_register(offer, answers, latest, park)?;
    let last = stated.unwrap_or(latest.register);
    let start = answers.start.get(&meter).copied();
    // A restart that no reading has confirmed was recorded wrongly, and is replaced.
    let interval = offer.recorded_restart().unwrap_or(offer.read.interval);

    let mut text = vec![finding(offer, park)];
    text.extend(stated.is_none().then(|| lost_before(offer, latest, park)));
    let registers = ((last, None), (start_register(offer, start)?, None));
    let mut change = MeterChange::new((meter, interval), registers, offer.meter.key);
    change.ratio = answers.ratios.get(&meter).copied();
    change.ratio = change.ratio.or(setup::offered_ratio(offer));
    let remedy = tr!("add --ratio {}=RATIO, even if it has not changed", meter);
    let replacement = meter_change::replace(&change, park, records);
    let mut replacement = replacement.map_err(|refusal| refusal.with_remedy(remedy))?;

    let ratio = change.ratio.unwrap_or(Ratio::ONE);
    if offer.case == Case::Reset {
        // A replacement needs an unused key.
        replacement.actions = vec![Action::ResetRegister {
            meter,
            interval,
            last,
            start: change.start.0,
        }];
        replacement
            .actions
            .extend(setup::change_ratio(meter, interval, ratio, park));
    }
    plan.append(replacement);
    plan.actions
        .extend(setup::end_hand_readings(meter, ratio, park));
    text.extend(lost_after(offer, ratio).filter(|_| start.is_none()));

    let doubt = Doubt::mistake(DoubtCode::MeterRestart, text.join(" "));
    plan.doubts.push(doubt.of_meter(meter));
    Ok(())
}

/// `None` if nobody knows it.
fn last_register(
    offer: &Offer,
    answers: &Answers,
    latest: Reading,
    park: Park<'_>,
) -> Result<Option<WattHours>, Refusal> {
    match answers.last.get(&offer.id()) {
        None => Err(refusal(
            &finding(offer, park),
            tr!(
                "state the last register before that with --last {0}=ENERGY, or leave the energy \
                 since the ledger's reading unbilled with --last {0}=unknown",
                offer.id()
            ),
        )),
        Some(LastRegister::Stated(last)) if *last < latest.register => Err(Refusal::new(
            tr!(
                "{0} had reached {1}, which is more than its last register of {2}",
                offer.label(park),
                shown::energy(latest.register),
                shown::energy(*last)
            ),
            tr!("enter the register as displayed"),
        )),
        Some(LastRegister::Stated(last)) => check_rise(offer, latest, *last, park).map(Some),
        Some(LastRegister::Unknown) => Ok(None),
    }
}

/// Refuses a last register that the meter cannot have reached, after which the ledger would reject
/// its readings.
fn check_rise(
    offer: &Offer,
    latest: Reading,
    last: WattHours,
    park: Park<'_>,
) -> Result<WattHours, Refusal> {
    let history = offer.history.as_ref();
    let ratio = history.map_or(Ratio::ONE, |history| history.ratio(latest.interval));
    let rise_wh = ratio.primary(last) - ratio.primary(latest.register);
    if offer.is_within_rating(rise_wh, park) {
        return Ok(last);
    }

    Err(Refusal::new(
        tr!(
            "{0} cannot have counted {1} kWh since it showed {2} at {3}",
            offer.label(park),
            shown::short_kwh(rise_wh),
            shown::energy(latest.register),
            park.time(latest.interval.next())
        ),
        tr!("enter the register as displayed, or correct the meter's rated power first"),
    ))
}

/// Refuses a stated register that has nothing to apply to, unless it repeats the recorded one.
pub(super) fn check_unused(
    offer: &Offer,
    answers: &Answers,
    park: Park<'_>,
) -> Result<(), Refusal> {
    let last = match answers.last.get(&offer.id()) {
        Some(LastRegister::Stated(last)) => Some(*last),
        _ => None,
    };
    let start = answers.start.get(&offer.id()).copied();
    let recorded = offer.latest_restart();
    let is_unknown = answers.last.get(&offer.id()) == Some(&LastRegister::Unknown);

    let repeats = |stated: Option<WattHours>, known| stated.is_none() || stated == known;
    if repeats(last, recorded.map(|part| part.last))
        && repeats(start, recorded.map(|part| part.start))
        && (!is_unknown || recorded.is_some())
    {
        return Ok(());
    }

    let label = offer.label(park);
    Err(match recorded {
        Some(part) => Refusal::new(
            tr!(
                "{0} is already recorded as going from {1} to {2} at {3}",
                label,
                shown::energy(part.last),
                shown::energy(part.start),
                park.time(part.from)
            ),
            tr!(
                "omit --last and --start. To charge or refund a difference, see: wattle billing \
                 note issue --help"
            ),
        ),
        None => Refusal::new(
            tr!("the register of {} continues its readings", label),
            tr!("check the ID, or omit --last and --start"),
        ),
    })
}

fn start_register(offer: &Offer, stated: Option<WattHours>) -> Result<WattHours, Refusal> {
    let current = offer.read.register;
    match stated {
        Some(start) if start > current => Err(Refusal::new(
            tr!(
                "the new device shows {0}, which is less than its first register of {1}",
                shown::energy(current),
                shown::energy(start)
            ),
            tr!("enter the register as displayed"),
        )),
        _ => Ok(stated.unwrap_or(current)),
    }
}

/// The energy that an unknown last register leaves unbilled.
fn lost_before(offer: &Offer, latest: Reading, park: Park<'_>) -> String {
    let since = park.time(latest.interval.next());
    let history = offer.history.as_ref();
    let usual = history.and_then(|history| history.previous(latest.interval));
    let Some(usual) = usual else {
        return tr!("The energy since {} is unknown, and is not billed.", since);
    };

    let read_ms = offer
        .meter
        .read_ms
        .0
        .min(offer.read.interval.next().start().0);
    let elapsed_ms = read_ms.saturating_sub(latest.interval.next().start().0);
    let usual_ms = DeliveryInterval(usual.intervals.max(1)).start().0;
    let energy_wh = usual.energy_wh * i128::from(elapsed_ms) / i128::from(usual_ms);
    tr!(
        "The energy since {0} is not billed. At the usual rate, that is {1} kWh.",
        since,
        shown::short_kwh(energy_wh)
    )
}

/// The energy that the new device had counted when it was added.
fn lost_after(offer: &Offer, ratio: Ratio) -> Option<String> {
    let counted_wh = ratio.primary(offer.read.register);
    (counted_wh > 0).then(|| {
        tr!(
            "The new device had already counted {0} kWh, which is not billed. If it counted some \
             of that here, state its first register with --start {1}=ENERGY.",
            shown::short_kwh(counted_wh),
            offer.id()
        )
    })
}
