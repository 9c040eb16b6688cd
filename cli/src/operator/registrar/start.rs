//! `wattle registrar start`: applies the settings that a park needs before it settles real money.

mod hand_readings;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{EventOutcome, Registry};
use wattle_defaults::park::MONTH_TERMS;
use wattle_defaults::province;
use wattle_defaults::start::Choices;
use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::event::Action;
use wattle_formats::record::Record;
use wattle_formats::registration::RuleSet;
use wattle_market::grid_bill::GridTerms;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_office::plan::Plan;
use wattle_office::plan::prices::{Prices, name_bands};
use wattle_office::plan::tenants::move_in_reason;
use wattle_reports::comparison::real_bills_notice;
use wattle_words::shown;

use super::args::StartArgs;
use crate::shared::changes::billing_rules::move_in_start;
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::Gate;
use crate::shared::changes::review::{backdate_if_past, sign_all};
use crate::shared::changes::start_plan::{describe, is_billing, plan};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::files::published;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use hand_readings::HandReadings;

/// One setup step.
#[derive(Debug, Serialize)]
struct Step {
    what: String,
    /// When it takes effect, unless it was already set.
    from: Option<DeliveryInterval>,
    /// `None` if it was already set or is postponed, and with `--dry-run`.
    outcome: Option<EventOutcome>,
    #[serde(skip)]
    told: String,
}

/// Names the bands of a province's hours, where the ranks of their prices do not.
fn band_names(
    planned: &[(String, Option<Action>)],
    park: &Park<'_>,
    registry: &Registry,
) -> Option<(String, Option<Action>)> {
    let (tariff, from, prices) = planned.iter().find_map(|(_, action)| match action {
        Some(Action::SetCalendarTariff {
            tariff,
            from,
            prices,
        }) => Some((*tariff, *from, prices)),
        _ => None,
    })?;
    let province = province::all()
        .iter()
        .find(|it| it.assumed_tariff().as_ref() == Some(prices))?;

    let named = province.hours.as_ref()?.named_days();
    let registry = with_planned_leases(registry, planned);
    let action = name_bands(tariff, prices, &named, from, park.office(&registry))
        .actions
        .pop()?;
    Some((tr!("the names of the tariff's bands"), Some(action)))
}

pub(super) fn run(
    args: &StartArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if park.genesis.is_move_in() && args.no_month_close {
        return Err(Failure::usage(
            tr!("this park was founded with the billing rules, because it starts in the past"),
            tr!("found it again with: wattle park init --rules final-runs --rules fairness"),
        ));
    }
    let past = move_in_start(park)?;
    let from = past.unwrap_or(park.status.next_open());
    let mut steps = Vec::new();
    let (choices, first_terms) = choices(args, park, registry)?;
    let mut planned = plan(registry, &choices, from, park.offset());
    let first_terms = first_terms.map(|terms| Prices::Monthly(terms).action(from));
    planned.extend(first_terms.map(|action| (describe(&action), Some(action))));
    for action in planned.iter_mut().filter_map(|(_, action)| action.as_mut()) {
        // No order can be placed in the past.
        if let Action::SetPriceBounds { from, .. } = action {
            *from = park.status.next_open();
        }
    }
    planned.extend(resale_cap(args, registry, from)?);
    // A new park has no older version to return to, and its approvals need the current edition.
    let is_new = planned
        .iter()
        .any(|(_, action)| action.as_ref().is_some_and(is_billing));
    let needs_edition =
        is_new || park.genesis.is_move_in() || HandReadings::need_edition(args, registry);
    let edition = park.status.edition;
    let mut recorded = edition.park;
    if needs_edition {
        let action = (edition.park < edition.node).then_some(Action::SetEdition(edition.node));
        planned.push((tr!("edition {}", edition.node), action));
        recorded = edition.node;
    }
    let hand_readings = HandReadings::plan(
        args,
        recorded,
        park,
        &with_planned_leases(registry, &planned),
    )?;
    planned.extend(hand_readings.steps);
    planned.extend(band_names(&planned, park, registry));
    planned.extend(totals(args));
    planned.extend(opening_date(args, park, registry)?);
    // Whether tenants pay the utility's demand price depends on their leases, so it is no default.
    if (registry.month_terms.is_empty() || past.is_some())
        && args.demand.is_none()
        && !args.no_month_close
    {
        let plain = published::current(&registry.tariffs, from).filter(|row| row.prices.is_some());
        let table = plain.filter_map(published::recognize).next();
        if let Some(charges) = table.and_then(published::monthly_charges) {
            inform!(
                "{}",
                tr!(
                    "note: {charges}; without --demand, tenants pay no demand charge",
                    charges
                )
            );
        }
    }
    let has_work = planned.iter().any(|(_, action)| action.is_some());
    let key = if args.dry_run {
        park.key(REGISTRAR_KEY).ok()
    } else {
        has_work.then(|| park.key(REGISTRAR_KEY)).transpose()?
    };
    let (labels, actions): (Vec<_>, Vec<_>) = planned
        .iter()
        .filter_map(|(what, action)| Some((what.clone(), action.clone()?)))
        .unzip();
    let actions = actions.into_iter().map(|action| match action {
        Action::SetCalendar(_) if past.is_some() => action.backdate(&move_in_reason()),
        _ if past.is_some() => backdate_if_past(action, &move_in_reason(), park),
        _ => action,
    });
    let consent = Consent::new(args.yes, args.dry_run);
    let gate = Gate::with_key(park, registry, consent, key.clone()).for_items(labels);
    let mut whole = Plan::of(actions);
    whole.preview = hand_readings.preview;
    if !is_new
        && whole
            .actions
            .iter()
            .any(|it| matches!(it, Action::SetEdition(_)))
    {
        whole.notes.push(tr!(
            "This records edition {}, which ends any rollback: older nodes and verifiers stop at \
             that entry.",
            recorded
        ));
    }
    let mut confirmed = gate.confirm(whole, output)?.into_iter().flatten();
    for (what, action) in planned {
        let from = match action {
            Some(Action::ActivateRules { from, .. } | Action::SetPriceBounds { from, .. }) => from,
            Some(Action::Record(ref record)) => record.reading_rule().map_or(from, |it| it.from),
            _ => from,
        };
        let since = park.interval_text(from);
        let mut step = Step {
            told: tr!("{what}: already active", what),
            what,
            from: action.as_ref().map(|_| from),
            outcome: None,
        };
        let signable = action.as_ref().and_then(|_| confirmed.next());
        match (action, signable.zip(key.as_ref())) {
            (None, _) => {}
            // Nodes accept these actions only while they can confirm each other's versions.
            (Some(action), Some(_))
                if needs_all_nodes(&action) && !park.status.unreached.is_empty() =>
            {
                inform!(
                    "{}",
                    tr!(
                        "warning: not set: {}; repeat this command when all nodes are online",
                        step.what
                    )
                );
                step.told = tr!("{}: postponed", step.what);
            }
            (Some(_), None) => {
                step.told = tr!("{0}: would take effect at {since}", step.what, since)
            }
            (Some(action), Some((signable, key))) => {
                let is_optional = is_billing(&action) || matches!(action, Action::SetEdition(_));
                let recorded = match signable.sign(key, park) {
                    // It is refused while a node's edition is unknown or too old.
                    Err(Failure::Described(told)) if is_optional && told.exit == Exit::Refused => {
                        inform!(
                            "{}",
                            tr!(
                                "warning: the billing rules were not activated ({}). \
                                 Upgrade all nodes, then run: \
                                 wattle registrar rules activate billing",
                                told.chain[0]
                            )
                        );
                        continue;
                    }
                    recorded => recorded?,
                };
                recorded.check().inspect_err(|_| {
                    inform!(
                        "{}",
                        tr!(
                            "{} was rejected; the earlier steps remain in effect",
                            step.what
                        )
                    );
                })?;
                let staged = recorded.staged_text();
                step.told = tr!("{0}: effective {since}; {staged}", step.what, since, staged);
                step.outcome = Some(recorded.outcome);
            }
        }
        steps.push(step);
    }
    // The review adds the amendments of any meters that follow a new tariff.
    if let Some(key) = &key {
        sign_all(confirmed, key, park)?.map_or(Ok(()), |last| last.check())?;
    }
    if let Some(first) = past {
        inform!(
            "{}",
            real_bills_notice(LocalMonth::of(first, park.offset()))
        );
    }
    if registry.boundary.is_empty() {
        inform!("{}", without_main_meter());
    }
    output.print(&steps, |writer| {
        steps
            .iter()
            .try_for_each(|step| writeln!(writer, "{}", step.told))
    })
}

/// The registry once the planned steps have activated the lease rules, which a reading rule needs.
fn with_planned_leases(registry: &Registry, planned: &[(String, Option<Action>)]) -> Registry {
    let mut registry = registry.clone();
    for (_, action) in planned {
        if let Some(Action::ActivateRules {
            rules: RuleSet::Leases,
            from,
        }) = action
        {
            registry.start_leases(*from);
        }
    }
    registry
}

fn totals(args: &StartArgs) -> Option<(String, Option<Action>)> {
    let what = if args.publish_totals {
        tr!("rounded totals shown to visitors; the plants' owners are told")
    } else {
        tr!("totals of fewer than three plants withheld from visitors")
    };
    (args.publish_totals || args.withhold_totals)
        .then(|| (what, Some(Record::of_public_totals(args.publish_totals))))
}

/// The opening registers belong to the park's start, and were read up to a month before it.
fn opening_date(
    args: &StartArgs,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Option<(String, Option<Action>)>, Failure> {
    if args.opening_date.is_none() {
        return Ok(None);
    }

    let read = park.next_open(args.opening_date)?;
    let start = registry
        .billing
        .as_ref()
        .map_or(park.status.next_open(), |it| it.from);
    let earliest = start.minus(31 * DeliveryInterval::PER_DAY);
    if !(earliest..=start).contains(&read) {
        return Err(Failure::usage(
            tr!(
                "invalid --opening-date: expected a time from {0} to {1}",
                park.interval_text(earliest),
                park.interval_text(start)
            ),
            tr!("enter later registers as ordinary readings"),
        ));
    }

    if args.reading_day.or(registry.reading_day()).unwrap_or(1) == 1 {
        let note = tr!(
            "--opening-date has no effect while the reading day is 1, because the opening registers \
             then count at the month's start. Add --reading-day DAY"
        );
        inform!("{}", tr!("note: {}", note));
    }

    let what = tr!("opening registers of {}", park.interval_text(read));
    Ok(Some((what, Some(Record::of_opening_date(read)))))
}

/// What a park loses until its main meter is registered.
pub(super) fn without_main_meter() -> String {
    tr!(
        "note: no main meter is registered. Without one, tenants are not in the \
         surplus pool by default, so their solar energy earns only the feed-in \
         price. Losses are unknown, and a wrong transformer ratio can go \
         unnoticed. Add a main-import row to the tenant list, or use wattle \
         registrar boundary add"
    )
}

fn needs_all_nodes(action: &Action) -> bool {
    is_billing(action)
        || matches!(
            action,
            Action::SetCalendar(_)
                | Action::SetCalendarTariff { .. }
                | Action::SetGridTerms { .. }
                | Action::SetEdition(_)
                | Action::Record(_)
        )
}

/// The legal limit is local and unconfirmed, so a cap is suggested but never assumed.
fn resale_cap(
    args: &StartArgs,
    registry: &Registry,
    from: DeliveryInterval,
) -> Result<Option<(String, Option<Action>)>, Failure> {
    let current = registry
        .grid
        .last()
        .map(|row| row.terms.as_ref().and_then(|terms| terms.resale_cap_bp));
    let Some(cap) = args.resale_cap else {
        if current.is_none() && !args.no_month_close {
            inform!(
                "{}",
                tr!(
                    "note: the markup on grid energy is not capped. Shanghai is reported to \
                     allow at most 10%; check your local rule and set it with --resale-cap"
                )
            );
        }
        return Ok(None);
    };
    if current.is_some_and(|current| current != Some(cap)) {
        return Err(Failure::usage(
            tr!("the park already has different grid terms"),
            tr!("change them with wattle registrar grid set"),
        ));
    }
    let terms = Some(GridTerms {
        steps: Vec::new(),
        resale_cap_bp: Some(cap),
    });
    let what = tr!("resale cap {}", shown::percent(i128::from(cap)));
    Ok(Some((
        what,
        current
            .is_none()
            .then_some(Action::SetGridTerms { from, terms }),
    )))
}

/// Also returns the terms that replace the placeholders in the genesis.
fn choices(
    args: &StartArgs,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<(Choices, Option<MonthCloseTerms>), Failure> {
    let current = registry.month_terms.last().map(|row| row.terms);
    let mut terms = current.unwrap_or(MONTH_TERMS);
    terms.prices.demand = args.demand.map_or(terms.prices.demand, |price| price.0);
    terms.prices.fee = args.fee.unwrap_or(terms.prices.fee);
    let is_changed = current.is_some_and(|current| current != terms);
    let is_unset =
        registry.month_terms.len() == 1 && park.genesis.billing().map(|it| it.terms()) == current;
    if is_changed && !is_unset {
        return Err(Failure::usage(
            tr!("the park already has a different demand charge or fee"),
            tr!("change them with wattle registrar month-close set"),
        ));
    }
    let choices = Choices {
        cap: args.cap,
        month_terms: (!args.no_month_close).then_some(terms),
    };
    Ok((choices, is_changed.then_some(terms)))
}
