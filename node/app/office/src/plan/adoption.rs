//! A gateway takes over meters that the office has listed, and reports what has happened to them.
//!
//! The building measures, and the office decides. `case` compares each offered meter with the
//! ledger. Where the device and its register stay the same, the meter only changes its key, and no
//! energy can be lost or counted twice. Every other fact is a [`Question`].

mod case;
mod opening;
mod questions;
mod restart;
mod setup;

pub use opening::{Opening, OpeningSource};
pub(crate) use opening::{billed_from_zero, start_of};
pub use questions::{Answers, LastRegister, Question, Subject, questions};

use tr::tr;
use wattle_client::api::GatewayMeter;
use wattle_formats::event::Action;
use wattle_formats::metering::MeterSetup;
use wattle_formats::registration::{Meter, MeterId, MeterKind, Role};
use wattle_market::units::WattHours;
use wattle_reports::labels::meter_name;
use wattle_words::shown;

use super::tenancy::LATEST;
use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::directory::kind_of;
use crate::{Park, Records};
use case::{Case, Offer};
use opening::{Openings, opening_doubt};

/// Binds each listed meter to the gateway's key. A repeated plan has only what is still missing.
///
/// # Errors
/// If a listed meter measures something else than the gateway's, if an answer cannot be that
/// meter's, or if one is missing without which a meter would be billed wrongly or silenced.
pub fn plan(
    meters: &[GatewayMeter],
    answers: &Answers,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    answers.check_meters(meters)?;
    let offers = Offer::all(meters, answers, park, records);
    let mut plan = Plan::default();
    for unlisted in meters
        .iter()
        .filter(|meter| kind_of(meter.meter, park).is_none())
    {
        plan.notes.push(tr!(
            "Meter {} is not listed. Add it to the tenant list, and repeat this command.",
            unlisted.meter
        ));
    }

    let openings = Openings::of(&offers, answers, park, records, &mut plan);
    for offer in &offers {
        plan.doubts.extend(kind_doubt(offer, park)?);
        plan.doubts.extend(twin_doubt(offer, meters, park));
        match offer.case {
            Case::Revoked => return Err(revoked(&offers, park)),
            Case::Outdated => return Err(outdated(offer, park)),
            Case::Replaced | Case::Reset => {
                restart::plan(offer, answers, park, records, &mut plan)?;
            }
            Case::Unchanged | Case::First | Case::NewGateway => {
                restart::check_unused(offer, answers, park)?;
                let ratio = setup::state_ratio(offer, answers, park, records, &mut plan);
                if !openings.state(offer, ratio, park, records, &mut plan)? {
                    describe_register(offer, park, &mut plan);
                }
                change_key(offer, answers, park, &mut plan)?;
                plan.actions
                    .extend(setup::end_hand_readings(offer.id(), ratio, park));
            }
        }
    }
    Ok(plan)
}

/// Shows how a new key's register relates to the ledger's.
fn describe_register(offer: &Offer, park: Park<'_>, plan: &mut Plan) {
    if let Some(missing) = &offer.missing_opening {
        plan.doubts.push(opening_doubt(missing));
    } else if offer.case != Case::Unchanged {
        plan.show(offer.label(park), offer.comparison(park));
        plan.doubts.extend(offer.use_doubt(park));
    }
}

/// A meter has one gateway, so a new key ends the earlier ones.
fn change_key(
    offer: &Offer,
    answers: &Answers,
    park: Park<'_>,
    plan: &mut Plan,
) -> Result<(), Refusal> {
    if offer.case != Case::Unchanged {
        let role = Role::Meter(offer.id());
        let key = offer.meter.key;
        plan.actions.push(Action::AddKey { key, role });
    }
    if offer.earlier_keys.is_empty() {
        return Ok(());
    }

    let label = offer.label(park);
    if offer.case == Case::NewGateway && offer.has_just_reported(park) {
        let what = questions::activity_text(offer, park);
        if !answers.takeovers.contains(&offer.id()) {
            let remedy = tr!(
                "check the ID. If this gateway does replace the other, add --take-over {}",
                offer.id()
            );
            return Err(refusal(&what, remedy));
        }
        let doubt = Doubt::mistake(DoubtCode::GatewayActive, what);
        plan.doubts.push(doubt.of_meter(offer.id()));
    }

    plan.notes.push(tr!(
        "{} has another gateway from now on. The earlier one's key is revoked.",
        label
    ));
    let revocations = offer.earlier_keys.iter();
    plan.actions
        .extend(revocations.map(|key| Action::RevokeKey { key: *key }));
    Ok(())
}

fn revoked(offers: &[Offer], park: Park<'_>) -> Refusal {
    let all = offers.iter().filter(|offer| offer.case == Case::Revoked);
    let labels = Vec::from_iter(all.map(|offer| offer.label(park)));
    Refusal::new(
        tr!(
            "this file's key for {} was revoked",
            labels.join(&tr!(", "))
        ),
        tr!(
            "use the file of the meter's current gateway. To return to this gateway, repeat its \
             wattle meter add with --new-key"
        ),
    )
}

fn outdated(offer: &Offer, park: Park<'_>) -> Refusal {
    Refusal::new(
        tr!(
            "{0} has been read since this file was made: {1}",
            offer.label(park),
            offer.comparison(park)
        ),
        tr!(
            "check the ID. If the device was replaced, stop the earlier gateway, and repeat wattle \
             meter add with --new-key"
        ),
    )
}

/// One device that was added under two IDs would be billed twice.
fn twin_doubt(offer: &Offer, all: &[GatewayMeter], park: Park<'_>) -> Option<Doubt> {
    let register = offer.meter.register;
    let is_twin = |other: &&GatewayMeter| other.meter != offer.id() && other.register == register;
    let is_new = offer.case != Case::Unchanged && register != WattHours::ZERO;
    let twin = all.iter().find(is_twin).filter(|_| is_new)?;

    let text = tr!(
        "{0} shows the same {1} as meter {2}, so one device was probably added twice.",
        offer.label(park),
        shown::energy(register),
        twin.meter
    );
    Some(Doubt::mistake(DoubtCode::SecondMeter, text).of_meter(offer.id()))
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
    Doubt::mistake(DoubtCode::SecondMeter, text)
}

/// A plant's own meter counts its output as an import or an export, but so does a mistyped ID's.
fn kind_doubt(offer: &Offer, park: Park<'_>) -> Result<Option<Doubt>, Refusal> {
    // A device cannot tell whether its import is a whole load.
    let is_import = |kind| matches!(kind, MeterKind::Load | MeterKind::Import);
    let offered = offer.meter.kind;
    if offered == offer.kind || is_import(offered) && is_import(offer.kind) {
        return Ok(None);
    }

    let what = tr!(
        "{0} measures {1}, but the gateway reads {2} for it",
        offer.label(park),
        meter_name(offer.kind),
        meter_name(offered)
    );
    let is_plain = is_import(offered) || offered == MeterKind::Export;
    if offer.kind != MeterKind::Generation || !is_plain {
        let remedy = tr!(
            "find the ID with wattle park list meters, and add the device to the gateway again"
        );
        return Err(Refusal::new(what, remedy));
    }

    let text = tr!("{}. That is right only for the plant's own meter.", what);
    let doubt = Doubt::mistake(DoubtCode::OtherDevice, text).of_meter(offer.id());
    Ok((offer.case != Case::Unchanged).then_some(doubt))
}

/// Refuses with a finding, whose sentence the remedy continues.
fn refusal(finding: &str, remedy: String) -> Refusal {
    Refusal::new(finding.trim_end_matches(['.', '。']).to_owned(), remedy)
}
