//! The part of the registry that a bill needs, from accepted actions. A view has no state to read
//! it from, but it contains all these actions.

use wattle_client::api::{
    Extent, RegisteredBilling, RegisteredCapacityPrices, RegisteredGridTerms, RegisteredMonthTerms,
    RegisteredPoint, RegisteredTariff, Registry,
};
use wattle_formats::event::Action;
use wattle_formats::genesis::Genesis;
use wattle_formats::lease::NO_END;
use wattle_formats::record::Audience;
use wattle_formats::registration::{RuleSet, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::Price;

pub(super) fn genesis_registry(genesis: &Genesis, log: Extent) -> Registry {
    let body = genesis.body();
    let first =
        |(id, prices): &(TariffId, Tariff)| tariff(*id, DeliveryInterval(0), Some(prices), None);
    let mut registry = Registry {
        park: genesis.park(),
        display_name: None,
        participants: Vec::new(),
        points: Vec::new(),
        meters: Vec::new(),
        boundary: Vec::new(),
        month_terms: Vec::new(),
        month_close_from: None,
        fair_from: None,
        nodes: Vec::new(),
        tariffs: body.tariffs.iter().map(first).collect(),
        calendars: Vec::new(),
        terms: body.terms,
        fixed_terms: Vec::new(),
        spot: None,
        capacity: None,
        grid: Vec::new(),
        factor: body.factor.clone(),
        rules: None,
        bounds: None,
        bounds_later: None,
        halted: false,
        billing: None,
        neighborhood: None,
        log,
    };
    for action in genesis.founding_actions() {
        apply(&mut registry, &action);
    }
    registry
}

pub(super) fn apply(registry: &mut Registry, action: &Action) {
    match action {
        Action::RegisterParticipant(participant) => registry.participants.push(participant.clone()),
        Action::RegisterMeter(meter) => registry.meters.push(meter.clone()),
        Action::RegisterPoint(point) => registry.points.push(RegisteredPoint {
            point: point.clone(),
            enrolled: false,
            ask_limit: Price::ZERO,
            bid_limit: None,
            retail: None,
            scheduled: None,
            until: None,
        }),
        Action::EndPoint { point, from } => {
            let own = registry
                .points
                .iter_mut()
                .filter(|row| row.point.id == *point);
            own.for_each(|row| row.until = Some(*from).filter(|it| *it < NO_END));
        }
        Action::SetTariff {
            tariff: id,
            from,
            prices,
        } => {
            upsert(
                &mut registry.tariffs,
                tariff(*id, *from, Some(prices), None),
                |it| (it.id, it.from),
            );
        }
        Action::SetCalendarTariff {
            tariff: id,
            from,
            prices,
        } => {
            upsert(
                &mut registry.tariffs,
                tariff(*id, *from, None, Some(prices)),
                |it| (it.id, it.from),
            );
        }
        &Action::SetMonthClose { from, terms } => {
            upsert(
                &mut registry.month_terms,
                RegisteredMonthTerms { from, terms },
                |it| it.from,
            );
        }
        Action::SetGridTerms { from, terms } => {
            let version = RegisteredGridTerms {
                from: *from,
                terms: terms.clone(),
            };
            upsert(&mut registry.grid, version, |it| it.from);
        }
        &Action::SetBillingTerms { from, terms } => {
            if let Some(billing) = &mut registry.billing {
                upsert(&mut billing.terms, (from, terms), |it| it.0);
            }
        }
        Action::SetFactor { from, factor } => {
            let original = (DeliveryInterval(0), registry.factor.milligrams_per_kwh);
            let versions = &mut registry.capacity.get_or_insert_default().factors;
            upsert(versions, original, |it| it.0);
            upsert(versions, (*from, factor.milligrams_per_kwh), |it| it.0);
        }
        &Action::SetCapacity { from, prices } => {
            let versions = &mut registry.capacity.get_or_insert_default().prices;
            upsert(versions, RegisteredCapacityPrices { from, prices }, |it| {
                it.from
            });
        }
        &Action::ActivateRules {
            rules: RuleSet::MonthClose,
            from,
        } => registry.month_close_from = Some(from),
        &Action::ActivateRules {
            rules: RuleSet::Billing,
            from,
        } => {
            registry.billing = Some(RegisteredBilling {
                overdue_approval: None,
                from,
                meters: Vec::new(),
                terms: Vec::new(),
            });
        }
        &Action::ActivateRules {
            rules: RuleSet::Leases,
            from,
        } => _ = registry.start_leases(from),
        &Action::SetLease { point, from, lease } => {
            if let Some(leases) = registry.capacity.as_mut().and_then(|it| it.leases.as_mut()) {
                upsert(&mut leases.versions, (point, from, lease), |it| {
                    (it.0, it.1)
                });
            }
        }
        Action::Record(record) if record.audience == Audience::Everyone => {
            registry.add_record(record)
        }
        _ => {}
    }
}

fn tariff(
    id: TariffId,
    from: DeliveryInterval,
    prices: Option<&Tariff>,
    by_calendar: Option<&CalendarTariff>,
) -> RegisteredTariff {
    RegisteredTariff {
        id,
        from,
        price: Price::ZERO,
        lowest: None,
        prices: prices.cloned(),
        by_calendar: by_calendar.cloned(),
    }
}

/// Inserts a version in order, in place of one with the same key.
fn upsert<T, K: Ord>(versions: &mut Vec<T>, new: T, key: impl Fn(&T) -> K) {
    match versions.binary_search_by_key(&key(&new), &key) {
        Ok(index) => versions[index] = new,
        Err(index) => versions.insert(index, new),
    }
}
