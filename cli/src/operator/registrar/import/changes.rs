//! Plans the corrections for rows of a tenant list that differ from the ledger.

use tr::tr;
use wattle_client::api::Registry;
use wattle_office::plan::Plan;
use wattle_office::plan::replacement::{Replace, Replacement, kept};
use wattle_office::plan::tenants::{ListPlan, correction_reason};

use super::super::args::RegistryImportArgs;
use crate::shared::changes::replacement::{self, AvailableKeys};
use crate::shared::changes::review::{ConfirmedAction, Consent};
use crate::shared::client::park::Park;
use crate::shared::terminal::failure::Failure;

#[derive(Default)]
pub(super) struct Changes {
    pub(super) plan: Plan,
    /// The error and the remedy with which a script stops after showing unconfirmed changes.
    pub(super) stop: Option<(String, String)>,
    calculated: Option<(Replacement, AvailableKeys)>,
}

impl Changes {
    /// Calculates the corrections. With `--yes` but without `--replace`, the recorded values stay,
    /// and the list gets a warning for each of them.
    pub(super) fn of(
        list: &mut ListPlan,
        args: &RegistryImportArgs,
        choice: Replace,
        park: &Park<'_>,
        registry: &Registry,
    ) -> Result<Changes, Failure> {
        if list.differences.is_empty() {
            return Ok(Changes::default());
        }
        let keys = AvailableKeys::at_hand(park);
        let consent = Consent::new(args.yes, args.dry_run);
        let pending = Vec::from_iter(list.planned.iter().map(|it| it.action.clone()));
        let reason = args.reason.clone().unwrap_or_else(correction_reason);
        let calculate =
            |choice| keys.calculate(&list.differences, choice, &pending, &reason, park, registry);
        let is_allowed = args.replace.is_allowed(consent, park);
        let mut calculated = calculate(choice);
        if args.yes.is_bare() && !is_allowed {
            // These values will not be replaced, so a failure to calculate their correction is
            // not an error.
            let candidates = list
                .differences
                .iter()
                .filter(|it| it.overwrites && !it.is_outdated);
            let texts = match &calculated {
                Ok(all) => all.iter().flat_map(|it| it.overwritten.clone()).collect(),
                Err(_) => Vec::from_iter(candidates.map(|it| it.text.clone())),
            };
            if !texts.is_empty() {
                calculated = calculate(Replace::Nothing);
            }
            list.warnings
                .extend(texts.iter().map(|it| tr!("warning: {}", kept(it))));
        }
        let Some(calculated) = calculated? else {
            return Ok(Changes::default());
        };
        replacement::show(&calculated);
        let stops = !is_allowed && !args.dry_run && !calculated.overwritten.is_empty();
        let mut plan = keys.signable(
            &calculated.correction,
            Consent::new(args.yes, args.dry_run || stops),
        )?;
        let since = list
            .kept_since
            .filter(|_| !calculated.overwritten.is_empty());
        plan.notes.extend(since.map(|start| {
            let time = wattle_reports::checks::billing::time_argument(start, park.offset());
            tr!(
                "closed months keep the old ratios and terms. To correct them too, import the \
                 changed rows with --from {} --replace=all",
                time
            )
        }));
        Ok(Changes {
            plan,
            stop: stops.then(|| replacement::confirmation_error(&calculated)),
            calculated: Some((calculated, keys)),
        })
    }

    pub(super) fn overwritten(&self) -> &[String] {
        self.calculated.as_ref().map_or(&[], |it| &it.0.overwritten)
    }

    pub(super) fn sign(
        &self,
        actions: Vec<ConfirmedAction>,
        park: &Park<'_>,
        registry: &Registry,
    ) -> Result<(), Failure> {
        match &self.calculated {
            Some((it, offices)) => offices.sign(&it.correction, actions, park, registry),
            // The review can add amendments to a list that replaces nothing.
            None if actions.is_empty() => Ok(()),
            None => crate::shared::changes::replacement::sign_as_offices(&actions, park, registry),
        }
    }
}
