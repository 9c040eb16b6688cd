//! The leases and opening balances in a tenant list.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_office::plan::lease::LeasePlanner;
use wattle_office::plan::{Doubt, Plan, payment};
use wattle_words::shown;

use super::plan::{Planned, Step, Work};
use crate::client::accounts;
use crate::client::failure::Failure;
use crate::client::park::{Park, TREASURER_KEY};

/// Adds the first lease of each point that has none. Later changes need a date, which a list lacks.
pub(super) fn plan_leases(
    work: &mut Work,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Vec<Doubt>, Failure> {
    if work.leases.is_empty() {
        return Ok(Vec::new());
    }
    let (mut planner, mut doubts) = (LeasePlanner::new(park.office(registry))?, Vec::new());
    let versions = registry.leases().map_or(&[][..], |it| &it.versions);
    for (line, point, change) in work.leases.values() {
        let mut plan = Plan::default();
        if let Some((_, latest, _)) = versions.iter().rfind(|(id, ..)| *id == point.id) {
            let mut trial = LeasePlanner::new(park.office(registry))?;
            if trial
                .add((point, *latest), Some(change), &mut plan)
                .is_err()
                || !plan.actions.is_empty()
            {
                let text = tr!(
                    "{} has another lease, which is kept. Change it with wattle registrar lease set",
                    point.id
                );
                work.warnings
                    .push(tr!("warning: line {0}: {1}", line, text));
            }
            continue;
        }
        planner
            .add((point, point.from), Some(change), &mut plan)
            .map_err(|refusal| Failure::from(refusal).on_line(*line))?;
        for mut doubt in plan.doubts {
            doubt.text = format!("{}: {}", tr!("line {}", line), doubt.text);
            doubts.push(doubt);
        }
        let terms = plan
            .preview
            .pop()
            .map(|(_, terms)| terms)
            .unwrap_or_default();
        work.planned
            .extend(plan.actions.into_iter().map(|action| Planned {
                line: *line,
                what: match &action {
                    Action::SetLease { .. } => format!("lease of {} {terms}", point.id),
                    Action::SetTariff { tariff, .. } => format!("tariff {tariff} for {}", point.id),
                    _ => format!("formula of the average price for {}", point.id),
                },
                step: Step::Alone(action),
            }));
    }
    Ok(doubts)
}

/// The treasurer's entries for the opening balances that differ from those recorded.
pub(super) fn plan_balances(
    work: &Work,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Option<(SigningKey, Vec<Planned>)>, Failure> {
    if work.balances.is_empty() {
        return Ok(None);
    }
    let key = park.own_key(TREASURER_KEY).map_err(|failure| {
        failure.with_next(tr!(
            "opening balances need treasurer.pem. Copy it here, or import the list without them \
             and have the treasurer import it again"
        ))
    })?;
    let (client, office) = (park.private_client(key.clone())?, park.office(registry));
    let mut planned = Vec::new();
    for (&id, &(line, balance)) in &work.balances {
        let account = office
            .name(id)
            .map(|_| accounts::customer(&client, id, office));
        let action = payment::opening_balance((id, balance), account.transpose()?.as_ref(), office);
        let kind = if balance.0 < 0 { "debt" } else { "credit" };
        let amount = shown::money(balance.0.unsigned_abs().into());
        planned.extend(action.map(|action| Planned {
            line,
            what: format!("balance of #{id}: an opening {kind} of {amount}"),
            step: Step::Alone(action),
        }));
    }
    Ok(Some((key, planned)))
}
