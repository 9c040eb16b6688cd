//! What a new park still lacks, which `registrar start` adds and `doctor` reports.

use tr::tr;
use wattle_client::api::{PriceBounds, Registry};
use wattle_defaults::park::{RULES, TARIFF};
use wattle_defaults::province;
use wattle_defaults::start::{Choices, Setup};
use wattle_formats::event::Action;
use wattle_formats::registration::RuleSet;
use wattle_market::interval::DeliveryInterval;
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::Price;
use wattle_words::language::translated;
use wattle_words::shown;

use crate::shared::arguments::rule_sets::RulesArg;
use crate::shared::arguments::values::bounds_text;

pub(crate) fn is_billing(action: &Action) -> bool {
    matches!(
        action,
        Action::ActivateRules {
            rules: RuleSet::Billing | RuleSet::Leases,
            ..
        }
    )
}

/// Describes each setting of a default park, with the action that adds it if it is missing.
pub(crate) fn plan(
    registry: &Registry,
    choices: &Choices,
    from: DeliveryInterval,
    utc_offset_minutes: i16,
) -> Vec<(String, Option<Action>)> {
    let rules = registry.activated().unwrap_or_default();
    let bounds = registry.bounds_later.filter(|bounds| bounds.is_set());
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
        bounds: bounds.map(|bounds| (bounds.floor, bounds.cap)),
        participants: registry.participants.clone(),
        month_terms_from: registry.month_terms.first().map(|row| row.from),
    };
    let active = RULES.iter().filter(|set| rules.contains(set));
    let mut present: Vec<Action> = active
        .map(|&rules| Action::ActivateRules { rules, from })
        .collect();
    if let Some(PriceBounds { floor, cap }) = bounds
        && choices.cap.is_none_or(|chosen| chosen == cap)
    {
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
    steps.into_iter().map(described).collect()
}

/// Whether trading is unsafe without this step. `doctor` only warns about the others.
pub(crate) fn is_essential(action: &Action) -> bool {
    matches!(
        action,
        Action::SetPriceBounds { .. }
            | Action::ActivateRules {
                rules: RuleSet::FinalRuns | RuleSet::Fairness,
                ..
            }
    )
}

pub(crate) fn describe(action: &Action) -> String {
    match action {
        Action::ActivateRules { rules, .. } => tr!("rules {}", RulesArg::name(*rules)),
        &Action::SetPriceBounds { floor, cap, .. } => {
            tr!("price bounds {}", bounds_text(PriceBounds { floor, cap }))
        }
        Action::RegisterParticipant(operator) => tr!("account {}", operator.name),
        Action::SetMonthClose { terms, .. } => tr!(
            "invoice terms (demand charge {0} CNY/kW, fee {1} CNY, VAT {2}%)",
            shown::price(Price(terms.prices.demand)),
            shown::yuan(terms.prices.fee.0.into()),
            f64::from(terms.prices.vat_basis_points) / 100.0
        ),
        Action::SetCalendar(calendar) => tr!("holiday calendar {}", calendar.year),
        Action::SetCalendarTariff { prices, .. } if province::has_assumed_prices(prices) => {
            tr!("the province's hours, at assumed prices")
        }
        Action::SetCalendarTariff { .. } => tr!("weekend and holiday prices"),
        other => translated(other.name()).replace('_', " "),
    }
}

/// The highest retail price of any tariff at any time. Nobody has a reason to pay more.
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
    use crate::shared::client::registry_fixture::registry;
    use wattle_client::api::RegisteredTariff;
    use wattle_formats::registration::TariffId;

    const FROM: DeliveryInterval = DeliveryInterval(1_900_000);

    fn missing_actions(registry: &Registry, cap: Option<Price>) -> Vec<Action> {
        let month_terms = None;
        let steps = plan(registry, &Choices { cap, month_terms }, FROM, 480);
        steps.into_iter().filter_map(|(_, action)| action).collect()
    }

    #[test]
    fn start_plan_adds_only_the_missing_park_settings() {
        let mut park = registry(&[]);
        let any = PriceBounds {
            floor: Price::ZERO,
            cap: Price(wattle_market::limits::PRICE_MAX),
        };
        (park.rules, park.bounds_later) = (Some(Vec::new()), Some(any));
        let prices = wattle_testkit::shanghai::two_part(Price(650_000));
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
        assert_eq!(missing_actions(&park, None), all);

        park.rules = Some(vec![RuleSet::FinalRuns, RuleSet::Fairness]);
        park.bounds_later = Some(PriceBounds { cap, ..any });
        assert_eq!(missing_actions(&park, None), []);
        assert_eq!(missing_actions(&park, Some(cap)), []);
        assert_eq!(
            missing_actions(&park, Some(Price(2_000_000))),
            [bounds(Price(2_000_000))]
        );
    }
}
