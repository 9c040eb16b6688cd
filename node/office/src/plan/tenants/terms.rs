//! The legal details, leases and opening balances in a tenant list.

use tr::tr;
use wattle_formats::event::Action;
use wattle_reports::labels::point_name;
use wattle_words::shown;

use super::registrations::{Work, updated};
use super::{Planned, Sources};
use crate::Park;
use crate::plan::lease::LeasePlanner;
use crate::plan::{Plan, Refusal, payment};

/// Adds the legal details that differ from those recorded.
pub(super) fn plan_details(work: &mut Work, park: Park<'_>, sources: &mut dyn Sources) {
    for (&participant, (line, listed)) in &work.details {
        let customer = park
            .name(participant)
            .and_then(|_| sources.account(participant));
        let old = customer.and_then(|it| it.invoices.account?.details.pop());
        let (_, old) = old.unwrap_or_default();
        let party = Box::new(updated(&old, listed));
        if *party != old {
            let texts = [
                &party.legal_name,
                &party.tax_id,
                &party.address,
                &party.bank,
                &party.bank_account,
            ];
            let texts = texts.into_iter().filter(|it| !it.is_empty()).cloned();
            let days = party.payment_days.map(|days| tr!("due in {} days", days));
            let all = Vec::from_iter(texts.chain(days)).join(" ");
            work.plan.planned.push(Planned {
                line: *line,
                what: tr!("details of {0}: {1}", work.name(participant), all),
                action: Action::RecordParty { participant, party },
            });
        }
    }
}

/// Adds the first lease of each point that has none. Later changes need a date, which a list lacks.
pub(super) fn plan_leases(work: &mut Work, park: Park<'_>) -> Result<(), Refusal> {
    if work.leases.is_empty() {
        return Ok(());
    }
    let mut planner = LeasePlanner::new(park)?;
    let versions = park.registry.leases().map_or(&[][..], |it| &it.versions);
    for (line, point, change) in work.leases.values() {
        let mut plan = Plan::default();
        if let Some((_, latest, _)) = versions.iter().rfind(|(id, ..)| *id == point.id) {
            let mut trial = LeasePlanner::new(park)?;
            if trial
                .add((point, *latest), Some(change), &mut plan)
                .is_err()
                || !plan.actions.is_empty()
            {
                let text = tr!(
                    "{} has another lease, which is kept. Change it with wattle registrar lease set",
                    point_name(point.id)
                );
                work.plan
                    .warnings
                    .push(tr!("warning: line {0}: {1}", line, text));
            }
            continue;
        }
        planner
            .add((point, point.from), Some(change), &mut plan)
            .map_err(|refusal| refusal.on_line(*line))?;
        for mut doubt in plan.doubts {
            doubt.text = format!("{}: {}", tr!("line {}", line), doubt.text);
            work.plan.doubts.push(doubt);
        }
        let terms = plan
            .preview
            .pop()
            .map(|(_, terms)| terms)
            .unwrap_or_default();
        work.plan
            .planned
            .extend(plan.actions.into_iter().map(|action| Planned {
                line: *line,
                what: match &action {
                    Action::SetLease { .. } => tr!("lease of {0} {1}", point_name(point.id), terms),
                    Action::SetTariff { tariff, .. } => {
                        tr!("tariff {0} for {1}", tariff, point_name(point.id))
                    }
                    _ => tr!("formula of the average price for {}", point_name(point.id)),
                },
                action,
            }));
    }
    Ok(())
}

/// The treasurer's entries for the opening balances that differ from those recorded.
pub(super) fn plan_balances(work: &mut Work, park: Park<'_>, sources: &mut dyn Sources) {
    for (&id, &(line, balance)) in &work.balances {
        let account = park.name(id).and_then(|_| sources.account(id));
        let action = payment::opening_balance((id, balance), account.as_ref(), park);
        let amount = shown::money(balance.0.unsigned_abs().into());
        let what = match balance.0 {
            ..0 => tr!(
                "balance of {0}: an opening debt of {1}",
                work.name(id),
                amount
            ),
            _ => tr!(
                "balance of {0}: an opening credit of {1}",
                work.name(id),
                amount
            ),
        };
        work.plan
            .balances
            .extend(action.map(|action| Planned { line, what, action }));
    }
}
