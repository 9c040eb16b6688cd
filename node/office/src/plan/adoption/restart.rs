//! Records that a gateway's meter was replaced, or has restarted its count.

use tr::tr;
use wattle_formats::event::{Action, Reading};
use wattle_formats::registration::Ratio;
use wattle_market::units::WattHours;
use wattle_words::shown;

use super::case::{Case, Offer};
use super::{Answers, LastRegister, setup};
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
        Case::Reset => tr!(
            "The counter of {0} no longer continues its readings: {1}.",
            label,
            comparison
        ),
        _ if offer.meter.is_replaced => tr!("{0} has a new device: {1}.", label, comparison),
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
    let latest = offer.latest().unwrap_or(offer.read);
    let stated = last_register(offer, answers, latest, park)?;
    let last = stated.unwrap_or(latest.register);
    // A restart that no reading has confirmed was recorded wrongly, and is replaced.
    let interval = offer.recorded_restart().unwrap_or(offer.read.interval);

    let mut text = vec![finding(offer, park)];
    text.extend(stated.is_none().then(|| lost_before(offer, latest, park)));
    if offer.case == Case::Reset {
        plan.show(offer.label(park), offer.comparison(park));
        plan.actions.push(Action::ResetRegister {
            meter,
            interval,
            last,
            start: offer.read.register,
        });
        text.push(tr!(
            "What it counted between the break and {} is not billed.",
            park.time(offer.read.interval.next())
        ));
    } else {
        let start = answers.start.get(&meter).copied();
        let registers = ((last, None), (start_register(offer, start)?, None));
        let mut change = MeterChange::new((meter, interval), registers, offer.meter.key);
        change.ratio = answers.ratios.get(&meter).copied();
        change.ratio = change.ratio.or(setup::offered_ratio(offer));
        let remedy = tr!("add --ratio {}=RATIO, even if it has not changed", meter);
        let replacement = meter_change::replace(&change, park, records);
        plan.append(replacement.map_err(|refusal| refusal.with_remedy(remedy))?);

        let ratio = change.ratio.unwrap_or(Ratio::ONE);
        plan.actions
            .extend(setup::end_hand_readings(meter, ratio, park));
        text.extend(lost_after(offer, ratio).filter(|_| start.is_none()));
    }

    let doubt = Doubt::blocking_doubt(DoubtCode::MeterRestart, text.join(" "));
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
        None => Err(Refusal::new(
            finding(offer, park)
                .trim_end_matches(['.', '。'])
                .to_owned(),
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
        Some(LastRegister::Stated(last)) => Ok(Some(*last)),
        Some(LastRegister::Unknown) => Ok(None),
    }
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

    let intervals = offer
        .read
        .interval
        .0
        .saturating_sub(latest.interval.next().0);
    let energy_wh = usual.energy_wh * i128::from(intervals) / i128::from(usual.intervals.max(1));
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
