//! `wattle registrar meter-replace`.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::browser::unowned_key;
use wattle_formats::event::Action;
use wattle_formats::registration::{MeterId, Ratio};
use wattle_office::plan::meter_change::{self, MeterChange};
use wattle_verdict::corrections::ratio_text;

use super::rules::args::MeterReplaceArgs;
use crate::shared::arguments::values;
use crate::shared::changes::meter_setup::args::all_bands;
use crate::shared::changes::review::Gate;
use crate::shared::changes::{replacement, review};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::client::records::with_records;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

pub(super) fn run(
    args: &MeterReplaceArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let meter = MeterId(args.meter);
    let office = park.office(registry);
    let interval = args.interval.interval(park.clock())?;
    let is_hand_read = office
        .installed(meter)
        .is_some_and(|it| it.setup(interval).periodic);
    let new_key = match args.meter_key {
        Some(key) => key,
        None if is_hand_read => unowned_key(meter, Some(interval)),
        None => {
            return Err(Failure::usage(
                tr!("a meter that reports by itself needs a new key"),
                tr!("specify {}", "--meter-key"),
            ));
        }
    };
    let registers = (
        (args.last, all_bands(&args.last_band)),
        (args.start, all_bands(&args.start_band)),
    );
    let mut change = MeterChange::new((meter, interval), registers, new_key);
    let key = park.key(REGISTRAR_KEY)?;
    let (plan, correction) = with_records(park, registry, &key, |records| {
        change.ratio = args
            .ratio
            .or_else(|| ask_ratio(change.old_ratio(records), park));
        let plan = meter_change::replace(&change, office, records);
        (plan, change.correction(office, records))
    })?;
    let plan = plan?;
    if let Some(correction) = correction {
        let reason = args
            .reason
            .clone()
            .unwrap_or_else(meter_change::repeat_reason);
        return replacement::enter_again(
            &correction,
            plan,
            &reason,
            args.consent,
            park,
            registry,
            output,
        );
    }
    let gate = Gate::with_key(park, registry, args.consent, key.clone());
    let Some(actions) = gate.confirm(plan, output)? else {
        return review::print_unsigned(output);
    };
    for action in actions {
        let is_replacement = matches!(action.action(), Action::ReplaceMeter { .. });
        let recorded = action.sign(&key, park)?;
        if is_replacement {
            review::print(&recorded, park, registry, output)?
        } else {
            recorded.check()?
        }
    }
    Ok(())
}

fn ask_ratio(old: Ratio, park: &Park<'_>) -> Option<Ratio> {
    let prompt = tr!(
        "The old ratio is {}. The new meter's ratio:",
        ratio_text(old)
    );
    let answer = (old != Ratio::ONE).then(|| question::answer(park.settings, &prompt))??;
    values::ratio(&answer).ok()
}
