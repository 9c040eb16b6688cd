//! What a file of readings changes in the values that are recorded.

use std::io;

use tr::tr;
use wattle_client::api::Registry;
use wattle_office::plan::replacement::{Difference, kept};
use wattle_office::readings::correction_reason;
use wattle_office::review::Effect;

use super::args::ImportArgs;
use crate::shared::changes::replacement::{self, AvailableKeys};
use crate::shared::changes::review::{self, Consent, Gate};
use crate::shared::client::park::Park;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// The result of handling a file's differences.
#[derive(Default)]
pub(super) struct Outcome {
    /// The values that are replaced, or would be in a dry run.
    pub(super) replaced: Vec<String>,
    pub(super) effect: Option<Effect>,
    /// Whether the differences are resolved, so that they need not be reported as problems.
    pub(super) is_settled: bool,
    /// Why a script fails once the new readings are imported, and what it can do.
    pub(super) stop: Option<(String, String)>,
}

/// Shows the differences with their effect, and signs them if that is confirmed.
pub(super) fn settle(
    differences: &[Difference],
    args: &ImportArgs,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Outcome, Failure> {
    if differences.is_empty() {
        return Ok(Outcome::default());
    }
    let keys = AvailableKeys::at_hand(park);
    let consent = Consent::new(args.yes, args.dry_run);
    let is_allowed = args.replace.is_allowed(consent, park);
    if keys.reader().is_none() && args.replace.replace.is_none() {
        return Ok(Outcome::default());
    }
    let outdated = Vec::from_iter(
        differences
            .iter()
            .filter(|it| it.is_outdated)
            .map(|it| it.text.as_str()),
    );
    let choice = args.replace.choose(&outdated, consent, park);
    let reason = args.reason.clone().unwrap_or_else(correction_reason);
    let calculated = match keys.calculate(differences, choice, &[], &reason, park, registry) {
        // Values that nobody asked to replace must not hold up the new ones.
        Err(failure) if args.replace.replace.is_none() => {
            eprint!("{failure}");
            return Ok(Outcome::default());
        }
        calculated => calculated?,
    };
    let Some(calculated) = calculated else {
        return Ok(Outcome {
            is_settled: is_allowed || outdated.is_empty(),
            ..Outcome::default()
        });
    };
    replacement::show(&calculated);
    let consent = if is_allowed {
        consent
    } else {
        Consent::PREVIEW
    };
    let mut plan = keys.signable(&calculated.correction, consent)?;
    let gate = Gate::with_key(park, registry, consent, keys.reader().cloned());
    let mut shown = Output::new(false, io::sink());
    if !is_allowed {
        plan.obstacle = None;
        gate.confirm(plan, &mut shown)
            .err()
            .inspect(|failure| eprint!("{failure}"));
        calculated
            .overwritten
            .iter()
            .for_each(|it| review::warn(&kept(it)));
        let stop = (!args.yes.is_bare()).then(|| replacement::confirmation_error(&calculated));
        return Ok(Outcome {
            stop,
            effect: shown.effect,
            ..Outcome::default()
        });
    }
    if let Some(actions) = gate
        .with_question(tr!("Replace these values?"))
        .confirm(plan, &mut shown)?
    {
        keys.sign(&calculated.correction, actions, park, registry)?;
    }
    Ok(Outcome {
        replaced: calculated.overwritten,
        effect: shown.effect,
        is_settled: true,
        stop: None,
    })
}
