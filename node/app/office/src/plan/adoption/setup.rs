//! The transformer ratio and the reading mode of a gateway's meter.

use tr::tr;
use wattle_client::api::InstalledMeter;
use wattle_formats::event::Action;
use wattle_formats::metering::{Amendment, MeterSetup};
use wattle_formats::registration::{MeterId, MeterKind, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_words::shown;

use super::Answers;
use super::case::{Case, Offer};
use crate::plan::history::is_same_ratio;
use crate::plan::tenancy::LATEST;
use crate::plan::tenants::DIRECT_W;
use crate::plan::{Doubt, DoubtCode, Plan, derive, meter_change};
use crate::{Park, Records};

/// The ratio that the installer or the device states.
pub(super) fn offered_ratio(offer: &Offer) -> Option<Ratio> {
    let numerator = offer.meter.ratio.filter(|ratio| *ratio > 1)?;
    Some(Ratio {
        numerator,
        denominator: 1,
    })
}

/// Why a meter's ratio of 1 is probably one that nobody stated. An inverter needs none.
pub(super) fn missing_ratio(offer: &Offer, park: Park<'_>) -> Option<String> {
    let installed = park.installed(offer.id())?;
    let is_inverter = match offer.meter.kind {
        MeterKind::Load | MeterKind::Import | MeterKind::Export => false,
        _ => offer.meter.ratio.is_none(),
    };
    if offer.ratio(park) != Ratio::ONE || is_inverter {
        return None;
    }

    let label = offer.label(park);
    match offered_ratio(offer) {
        Some(ratio) => Some(tr!(
            "{0} is listed without a transformer ratio, but its device has {1}.",
            label,
            ratio.numerator
        )),
        None if installed.rated_w > DIRECT_W => Some(tr!(
            "{0} is listed without a transformer ratio, but {1} kW is too much for a meter \
             without transformers.",
            label,
            shown::short_kwh(installed.rated_w.into())
        )),
        None => None,
    }
}

/// Applies a stated ratio from the meter's start, as far as those months are open. Returns the
/// ratio that the meter then has.
pub(super) fn state_ratio(
    offer: &Offer,
    answers: &Answers,
    park: Park<'_>,
    records: &dyn Records,
    plan: &mut Plan,
) -> Ratio {
    let meter = offer.id();
    let listed = offer.ratio(park);
    let Some(stated) = answers.ratios.get(&meter).copied() else {
        let missing = missing_ratio(offer, park).filter(|_| offer.case == Case::First);
        plan.doubts.extend(missing.map(|finding| {
            let remedy = tr!(
                "State it with --ratio {}=RATIO, or 1 if the device applies it.",
                meter
            );
            Doubt::missing(DoubtCode::RatioMissing, format!("{finding} {remedy}")).of_meter(meter)
        }));
        return listed;
    };

    let from = meter_change::ratio_start(meter, &records.billing().unwrap_or_default(), park);
    let amendments = change_ratio(meter, from, stated, park);
    let ratio = if amendments.is_empty() {
        listed
    } else {
        stated
    };
    plan.actions.extend(amendments);
    ratio
}

/// The amendments that give a meter a ratio from an interval on, unless it has that.
pub(super) fn change_ratio(
    meter: MeterId,
    from: DeliveryInterval,
    new: Ratio,
    park: Park<'_>,
) -> Vec<Action> {
    let differs = |installed: &&InstalledMeter| !is_same_ratio(new, installed.ratio(from));
    let reason = tr!("the transformer ratio of a gateway's meter");
    let changed = park.installed(meter).filter(differs).into_iter();
    let all = changed.flat_map(|it| derive::restated(it, from, &reason, |own| own.ratio = new));
    all.map(|own| Action::AmendMeter(Box::new(own))).collect()
}

/// Makes a hand-read meter an interval meter from now on.
pub(super) fn end_hand_readings(meter: MeterId, ratio: Ratio, park: Park<'_>) -> Option<Action> {
    let installed = park.installed(meter)?;
    let setup = Some(installed.setup(LATEST)).filter(|setup| setup.periodic)?;
    let changes = installed.setups.iter().map(|(from, _)| *from);

    Some(Action::AmendMeter(Box::new(Amendment {
        meter,
        from: changes.fold(park.next_open(), Ord::max),
        ratio,
        rated_w: installed.rated_w,
        setup: MeterSetup {
            periodic: false,
            ..setup
        },
        reason: tr!("a gateway reads this meter"),
    })))
}
