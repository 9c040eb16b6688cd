//! The legal details, leases, feed-in prices and opening balances in a tenant list.

use std::collections::BTreeSet;

use tr::tr;
use wattle_formats::billing::Party;
use wattle_formats::event::Action;
use wattle_formats::record::{FeedInPrice, Override, Record};
use wattle_market::interval::LocalMonth;
use wattle_market::units::Money;
use wattle_reports::account::Customer;
use wattle_reports::changes::is_sheet_reason;
use wattle_reports::labels::point_name;
use wattle_words::shown;

use super::columns::{Line, heading};
use super::differences::changed;
use super::registrations::{Work, updated};
use super::{PlannedStep, Sources, Start};
use crate::Park;
use crate::plan::lease::{LeaseChange, LeasePlanner};
use crate::plan::replacement::Replace;
use crate::plan::tenancy::LATEST;
use crate::plan::{Plan, Refusal, payment, plant_terms};

type TextField = fn(&mut Party) -> &mut String;

const TEXTS: [(&str, TextField); 5] = [
    ("legal name", |it| &mut it.legal_name),
    ("tax id", |it| &mut it.tax_id),
    ("address", |it| &mut it.address),
    ("bank", |it| &mut it.bank),
    ("bank account", |it| &mut it.bank_account),
];

/// Adds the legal details that differ from those recorded.
pub(super) fn plan_details(
    work: &mut Work,
    start: &Start,
    park: Park<'_>,
    sources: &mut dyn Sources,
) {
    for (&participant, (line, listed)) in &work.details {
        let customer = park
            .name(participant)
            .and_then(|_| sources.account(participant));
        let mut versions = customer
            .and_then(|it| it.invoices.account)
            .map(|it| it.details)
            .unwrap_or_default();
        let (_, old) = versions.pop().unwrap_or_default();

        let mut party = Box::new(updated(&old, listed));
        for (name, field) in TEXTS.into_iter().filter(|_| start.replace < Replace::All) {
            let kept = field(&mut old.clone()).clone();
            let new = field(&mut party);
            if *new != kept && versions.iter_mut().any(|it| field(&mut it.1) == new) {
                work.plan.outdated.push(changed(
                    *line,
                    heading(name),
                    &work.name(participant),
                    (&kept, new),
                ));
                *new = kept;
            }
        }

        if *party != old {
            let texts = TEXTS.map(|(_, field)| field(&mut party).clone());
            let texts = texts.into_iter().filter(|it| !it.is_empty());
            let days = party.payment_days.map(|days| tr!("due in {} days", days));
            let all = Vec::from_iter(texts.chain(days)).join(" ");
            work.plan.planned.push(PlannedStep {
                line: *line,
                what: tr!("details of {0}: {1}", work.name(participant), all),
                action: Action::RecordParty { participant, party },
            });
        }
    }
}

/// Adds the first lease of each point that has none, as far as it can still be signed.
pub(super) fn plan_leases(work: &mut Work, start: &Start, park: Park<'_>) -> Result<(), Refusal> {
    if work.leases.is_empty() {
        return Ok(());
    }

    let mut planner = LeasePlanner::new(park)?;
    planner.reserve(work.new_tariffs.iter().copied());
    let versions = park.lease_versions();
    // A sheet states the terms of its own month, and not those of an earlier, open one.
    let sheet_start = start.changes_from.filter(|from| {
        let month = LocalMonth::of(*from, park.offset());
        start
            .reason
            .as_ref()
            .is_some_and(|reason| is_sheet_reason(reason, month))
    });
    work.leases.retain(|id, (_, point, change)| {
        let is_registered = park.registry.points.iter().any(|it| it.point.id == *id);
        let earliest = start
            .reason
            .as_ref()
            .map_or(start.next_open, |_| start.unlocked);
        let only_clears = LeaseChange {
            cleared: Default::default(),
            ..*change
        } == LeaseChange::default();
        let is_first = earliest.max(sheet_start.unwrap_or(earliest)) <= point.from
            && versions.iter().all(|it| it.0 != *id);
        !only_clears && (!is_registered || is_first)
    });

    for (line, point, change) in work.leases.values() {
        let mut plan = Plan::default();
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
            .extend(plan.actions.into_iter().map(|action| PlannedStep {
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

/// Adds the plants' own feed-in prices that differ from those recorded. A registered plant's price
/// changes with the next month, unless the list has a reason to change the open ones.
pub(super) fn plan_feed_in(
    work: &mut Work,
    lines: &[Line],
    start: &Start,
    park: Park<'_>,
) -> Result<(), Refusal> {
    let next_month = start.next_open.minus(1).last_of_month(park.offset()).next();
    let changes_from = match start.reason {
        Some(_) => start.changes_from.unwrap_or(start.unlocked),
        None => next_month,
    };
    let reason = start
        .reason
        .clone()
        .unwrap_or_else(plant_terms::default_reason);

    let mut seen = BTreeSet::new();
    let mut prices = Vec::new();
    let mut sources = Vec::new();
    for row in &work.rows {
        let line = &lines[row.index];
        let Some((point, price)) = row.point.as_ref().zip(line.feed_in) else {
            continue;
        };

        let from = if row.is_new_point {
            point.from
        } else {
            changes_from.max(point.from)
        };
        let recorded = [from, LATEST].map(|at| park.registry.own_feed_in(point.id, at));
        if seen.insert(point.id) && !recorded.contains(&price) {
            let own = FeedInPrice::new(point.id, from, price, reason.clone());
            plant_terms::check_park_price(&own, park).map_err(|it| it.on_line(line.line))?;
            let label = tr!("Feed-in price of {}", point_name(point.id));
            let text = price.map_or_else(|| tr!("the park's terms"), shown::unit_price);
            sources.push((line.line, tr!("{0}: {1}", label, text)));
            prices.push(own);
        }
    }

    let actions = plant_terms::feed_in(&prices, park)?.actions;
    let lowered = sources
        .first()
        .map(|it| (it.0, tr!("export price, lowered to the plants' own")));
    let lowered = std::iter::repeat_n(lowered, actions.len() - prices.len()).flatten();
    let steps = lowered.chain(sources).zip(actions);
    work.plan
        .planned
        .extend(steps.map(|((line, what), action)| PlannedStep { line, what, action }));
    Ok(())
}

/// Ends the new points whose rows have a move-out.
pub(super) fn plan_ends(work: &mut Work, lines: &[Line], start: &Start) {
    let mut ended = BTreeSet::new();
    for row in work.rows.iter().filter(|it| it.is_new_point) {
        let line = &lines[row.index];
        if let Some((point, until)) = row.point.as_ref().zip(line.until.flatten())
            && ended.insert(point.id)
        {
            work.plan.planned.push(PlannedStep {
                line: line.line,
                what: tr!("move-out from {}", point_name(point.id)),
                action: Action::EndPoint {
                    point: point.id,
                    from: until.max(start.unclosed),
                },
            });
        }
    }
}

/// The treasurer's entries for the opening balances that differ from those recorded.
pub(super) fn plan_balances(
    work: &mut Work,
    start: &Start,
    park: Park<'_>,
    sources: &mut dyn Sources,
) -> Result<(), Refusal> {
    let sum = |sign: i64| {
        Money(
            work.balances
                .values()
                .fold(0, |sum: i64, it| sum.saturating_add((sign * it.1.0).max(0))),
        )
    };
    work.plan.opening_totals = (!work.balances.is_empty()).then(|| (sum(-1), sum(1)));

    let has_closed = park.billed_from().is_some_and(|from| from < start.unclosed);
    for (&id, &(line, balance)) in &work.balances {
        let account = park.name(id).and_then(|_| sources.account(id));
        let Some(action) = payment::opening_balance((id, balance), account.as_ref(), park) else {
            continue;
        };

        let entered = account
            .iter()
            .flat_map(Customer::payments)
            .filter(|it| it.is_opening());
        let history = Vec::from_iter(entered.scan(0_i64, |sum, it| {
            *sum = sum.saturating_add(it.amount.0);
            Some(Money(*sum))
        }));
        let name = work.name(id);
        let old = history.last().copied().unwrap_or_default();
        if history.contains(&balance) && start.replace < Replace::All {
            let [old, new] = [old, balance].map(shown::amount);
            work.plan.outdated.push(changed(
                line,
                heading("opening balance"),
                &name,
                (&old, &new),
            ));
            continue;
        }

        if has_closed {
            let what = tr!(
                "the opening balance of {} changes after a month has closed, which needs a reason",
                name
            );
            let Some(reason) = start.stated_reason.clone() else {
                let next = tr!("add --reason TEXT, or clear the cell");
                return Err(Refusal::new(what, next).on_line(line));
            };
            if reason.is_empty() {
                work.plan
                    .warnings
                    .push(tr!("{}; the regulator will see it as unexplained", what));
            }

            let month = LocalMonth::of(start.unclosed, park.offset());
            let debt = old.0.saturating_sub(balance.0);
            let mut record = Override::new(
                month,
                Override::OPENING_BALANCE,
                (Some(id), None),
                Some(debt),
            );
            let what = tr!("reason for the balance of {0}: {1}", name, reason);
            // Records came with the lease rules.
            let is_recorded = !reason.is_empty() && park.registry.leases().is_some();
            record.reason = reason;
            let records = Record::of_overrides(vec![record])
                .into_iter()
                .filter(|_| is_recorded);
            work.plan.balances.extend(records.map(|action| PlannedStep {
                line,
                what: what.clone(),
                action,
            }));
        }

        let amount = shown::money(balance.0.unsigned_abs().into());
        let what = match balance.0 {
            ..0 => tr!("balance of {0}: an opening debt of {1}", name, amount),
            _ => tr!("balance of {0}: an opening credit of {1}", name, amount),
        };
        work.plan.balances.push(PlannedStep { line, what, action });
    }
    Ok(())
}
