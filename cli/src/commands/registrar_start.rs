//! `wattle registrar start`: what a park should have before it settles real money.

use serde::Serialize;
use tr::tr;
use wattle_client::api::{EventOutcome, PriceBounds, Registry};
use wattle_defaults::park::{MONTH_TERMS, RULES, TARIFF};
use wattle_defaults::start::{Choices, Setup};
use wattle_formats::event::Action;
use wattle_formats::registration::RuleSet;
use wattle_market::grid_bill::GridTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::Price;

use super::park_list::bounds_text;
use crate::args::{RulesArg, StartArgs};
use crate::failure::{Exit, Failure};
use crate::output::Output;
use crate::park::{Park, REGISTRAR_KEY};
use crate::{published, shown};

/// One thing that a park should have.
#[derive(Debug, Serialize)]
struct Step {
    what: String,
    /// Since when, where this command has put it in force or would.
    from: Option<DeliveryInterval>,
    /// What became of it; none if it was already set or is postponed, and with `--dry-run`.
    outcome: Option<EventOutcome>,
    #[serde(skip)]
    told: String,
}

pub(super) fn run(
    args: &StartArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let from = park.next_open(None)?;
    let mut steps = Vec::new();
    let mut planned = plan(registry, &choices(args, registry)?, from, park.offset())?;
    planned.retain(|(_, action)| !(args.no_billing && action.as_ref().is_some_and(is_billing)));
    planned.extend(resale_cap(args, registry, from)?);
    // Whether tenants pay the utility's demand price depends on their leases, so it is no default.
    if registry.month_terms.is_empty() && args.demand.is_none() && !args.no_month_close {
        let plain = published::current(&registry.tariffs, from).filter(|row| row.prices.is_some());
        let table = plain.filter_map(published::recognize).next();
        if let Some(charges) = table.and_then(published::monthly_charges) {
            eprintln!("note: {charges}; without --demand, tenants pay no demand charge");
        }
    }
    for action in planned.iter().filter_map(|(_, action)| action.as_ref()) {
        if matches!(action, Action::SetMonthClose { .. })
            && (args.demand.is_some() || args.fee.is_some())
        {
            crate::review::prices(action, park, registry, args.yes || args.dry_run, output)?;
        }
    }
    let has_work = planned.iter().any(|(_, action)| action.is_some());
    let key = match has_work && !args.dry_run {
        true => Some(park.key(REGISTRAR_KEY)?),
        false => None,
    };
    for (what, action) in planned {
        let from = match action {
            Some(Action::ActivateRules { from, .. }) => from,
            _ => from,
        };
        let since = park.interval_text(from);
        let mut step = Step {
            told: format!("{what}: already active"),
            what,
            from: action.as_ref().map(|_| from),
            outcome: None,
        };
        match (action, &key) {
            (None, _) => {}
            // Nodes accept these actions only while they can confirm each other's versions.
            (Some(action), Some(_))
                if needs_all_nodes(&action) && !park.status.unreached.is_empty() =>
            {
                eprintln!(
                    "warning: not set: {}; repeat this command when all nodes are online",
                    step.what
                );
                step.told = format!("{}: postponed", step.what);
            }
            (Some(_), None) => step.told = format!("{}: would take effect at {since}", step.what),
            (Some(action), Some(key)) => {
                let is_optional = is_billing(&action);
                let recorded = match park.submit(key, action) {
                    // Older nodes reject it before it enters the ledger.
                    Err(Failure::Told(told)) if is_optional && told.exit == Exit::Refused => {
                        eprintln!(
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
                    eprintln!(
                        "{} was rejected; the earlier steps remain in effect",
                        step.what
                    );
                })?;
                let staged = recorded.staged_text();
                step.told = format!("{}: effective {since}; {staged}", step.what);
                step.outcome = Some(recorded.outcome);
            }
        }
        steps.push(step);
    }
    if registry.boundary.is_empty() {
        eprintln!("{}", without_main_meter());
    }
    output.print(&steps, |writer| {
        steps
            .iter()
            .try_for_each(|step| writeln!(writer, "{}", step.told))
    })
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

fn is_billing(action: &Action) -> bool {
    matches!(
        action,
        Action::ActivateRules {
            rules: RuleSet::Billing,
            ..
        }
    )
}

fn needs_all_nodes(action: &Action) -> bool {
    is_billing(action)
        || matches!(
            action,
            Action::SetCalendar(_) | Action::SetCalendarTariff { .. } | Action::SetGridTerms { .. }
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
            eprintln!(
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
    let what = format!("resale cap {}", shown::percent(i128::from(cap)));
    Ok(Some((
        what,
        current
            .is_none()
            .then_some(Action::SetGridTerms { from, terms }),
    )))
}

fn choices(args: &StartArgs, registry: &Registry) -> Result<Choices, Failure> {
    let current = registry.month_terms.last().map(|row| row.terms);
    let mut terms = current.unwrap_or(MONTH_TERMS);
    terms.prices.demand = args.demand.map_or(terms.prices.demand, |price| price.0);
    terms.prices.fee = args.fee.unwrap_or(terms.prices.fee);
    if current.is_some_and(|current| current != terms) {
        return Err(Failure::usage(
            tr!("the park already has a different demand charge or fee"),
            tr!("change them with wattle registrar month-close set"),
        ));
    }
    Ok(Choices {
        cap: args.cap,
        month_terms: (!args.no_month_close).then_some(terms),
    })
}

/// Describes each setting of a default park, with the action that adds it if it is missing.
pub(super) fn plan(
    registry: &Registry,
    choices: &Choices,
    from: DeliveryInterval,
    utc_offset_minutes: i16,
) -> Result<Vec<(String, Option<Action>)>, Failure> {
    let (Some(rules), Some(bounds)) = (&registry.rules, registry.bounds_later) else {
        return Err(Failure::new(
            Exit::Failure,
            tr!("the node runs an older version that does not report its active rules"),
            tr!("upgrade the node, or choose another with --url"),
        ));
    };
    let tariffs = registry.tariffs.iter();
    let tariffs = tariffs.filter(|row| row.id == TARIFF && row.from <= from);
    let setup = Setup {
        utc_offset_minutes,
        rules: rules.clone(),
        plain_tariff: tariffs
            .max_by_key(|row| row.from)
            .and_then(|row| row.prices.clone()),
        calendar_years: registry.calendars.iter().map(|one| one.year).collect(),
        retail_max: retail_max(registry),
        bounds: bounds.is_set().then_some((bounds.floor, bounds.cap)),
        participants: registry.participants.clone(),
        month_terms_from: registry.month_terms.first().map(|row| row.from),
    };
    let active = RULES.iter().filter(|set| rules.contains(set));
    let mut present: Vec<Action> = active
        .map(|&rules| Action::ActivateRules { rules, from })
        .collect();
    if bounds.is_set() && choices.cap.is_none_or(|cap| cap == bounds.cap) {
        let PriceBounds { floor, cap } = bounds;
        present.push(Action::SetPriceBounds { from, floor, cap });
    }
    // A park in operation switches rules only on request, because its hand-read meters need setup.
    let is_new = registry
        .points
        .iter()
        .all(|row| row.point.from >= from && registry.month_close_from.is_none());
    let mut steps: Vec<(Action, bool)> = present.into_iter().map(|one| (one, false)).collect();
    steps.extend(
        setup
            .missing(choices, from)
            .into_iter()
            .filter(|one| is_new || !is_billing(one))
            .map(|one| (one, true)),
    );
    // JSON clients find the essential steps at fixed positions.
    steps.sort_by_key(|(action, _)| {
        (
            !is_essential(action),
            matches!(action, Action::SetPriceBounds { .. }),
        )
    });
    let described =
        |(action, is_missing): (Action, bool)| (describe(&action), is_missing.then_some(action));
    Ok(steps.into_iter().map(described).collect())
}

/// Whether trading is unsafe without this step. `doctor` only warns about the others.
pub(super) fn is_essential(action: &Action) -> bool {
    matches!(
        action,
        Action::SetPriceBounds { .. }
            | Action::ActivateRules {
                rules: RuleSet::FinalRuns | RuleSet::Fairness,
                ..
            }
    )
}

fn describe(action: &Action) -> String {
    match action {
        Action::ActivateRules { rules, .. } => format!("rules {}", RulesArg::name(*rules)),
        &Action::SetPriceBounds { floor, cap, .. } => {
            format!("price bounds {}", bounds_text(PriceBounds { floor, cap }))
        }
        Action::RegisterParticipant(operator) => format!("account {}", operator.name),
        Action::SetMonthClose { terms, .. } => format!(
            "invoice terms (demand charge {} CNY/kW, fee {} CNY, VAT {}%)",
            shown::price(Price(terms.prices.demand)),
            shown::yuan(terms.prices.fee.0.into()),
            f64::from(terms.prices.vat_basis_points) / 100.0
        ),
        Action::SetCalendar(calendar) => format!("holiday calendar {}", calendar.year),
        Action::SetCalendarTariff { .. } => "weekend and holiday prices".to_owned(),
        other => other.name().replace('_', " "),
    }
}

/// The highest retail price that any tariff has at any time: nobody has a reason to pay more.
fn retail_max(registry: &Registry) -> Option<Price> {
    let highest = registry.tariffs.iter().filter_map(|one| {
        let by_calendar = one.by_calendar.as_ref().and_then(CalendarTariff::price_max);
        by_calendar.or(one.prices.as_ref().and_then(Tariff::price_max))
    });
    highest.max()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registered::registry;
    use wattle_client::api::RegisteredTariff;
    use wattle_formats::registration::TariffId;

    const FROM: DeliveryInterval = DeliveryInterval(1_900_000);

    fn lacking(registry: &Registry, cap: Option<Price>) -> Vec<Action> {
        let month_terms = None;
        let steps = plan(registry, &Choices { cap, month_terms }, FROM, 480).unwrap();
        steps.into_iter().filter_map(|(_, action)| action).collect()
    }

    #[test]
    fn what_is_missing_is_put_in_force_once() {
        let mut park = registry(&[]);
        assert!(
            plan(&park, &Choices::default(), FROM, 480).is_err(),
            "a node of the first release"
        );
        let any = PriceBounds {
            floor: Price::ZERO,
            cap: Price(wattle_market::limits::PRICE_MAX),
        };
        (park.rules, park.bounds_later) = (Some(Vec::new()), Some(any));
        let prices = published::formula_2023(Price(650_000)).unwrap();
        let cap = prices.price_max().unwrap();
        park.tariffs.push(RegisteredTariff {
            id: TariffId(1),
            from: FROM,
            price: Price(650_000),
            lowest: None,
            prices: Some(prices),
            by_calendar: None,
        });
        let rules = |rules| Action::ActivateRules { rules, from: FROM };
        let bounds = |cap| Action::SetPriceBounds {
            from: FROM,
            floor: Price::ZERO,
            cap,
        };
        let all = [
            rules(RuleSet::FinalRuns),
            rules(RuleSet::Fairness),
            bounds(cap),
        ];
        assert_eq!(lacking(&park, None), all);

        park.rules = Some(vec![RuleSet::FinalRuns, RuleSet::Fairness]);
        park.bounds_later = Some(PriceBounds { cap, ..any });
        assert_eq!(lacking(&park, None), []);
        assert_eq!(lacking(&park, Some(cap)), []);
        assert_eq!(
            lacking(&park, Some(Price(2_000_000))),
            [bounds(Price(2_000_000))]
        );
    }
}
