//! What the office sets for an existing plant: its rating, its own feed-in price, and the
//! certificates that it registers for sale. The actions are not backdated.

use std::collections::BTreeSet;

use tr::tr;
use wattle_formats::books::Reconciliation;
use wattle_formats::certificate::ExternalLink;
use wattle_formats::event::Action;
use wattle_formats::record::{FeedInPrice, PlantRating};
use wattle_formats::registration::{Meter, Point};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::Price;
use wattle_reports::labels::point_name;
use wattle_words::shown;

use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::Park;

/// The energy of one external certificate.
const UNIT_WH: i128 = 1_000_000;

/// A plant is rarely rated at more than this many times its connection.
const OVERSIZE_MAX: u32 = 10;

/// Corrects the rating against which all of a plant's output is judged.
pub fn rating(point: &Point, watts: u32, reason: &str, park: Park<'_>) -> Result<Plan, Refusal> {
    if watts == 0 {
        return Err(Refusal::new(
            tr!("a plant's rating cannot be zero"),
            tr!("enter the peak power of its panels"),
        ));
    }

    let is_plant = |it: &Meter| it.point == point.id && it.kind.is_credit();
    if point.generation_w == 0 && !park.registry.meters.iter().any(is_plant) {
        return Err(Refusal::new(
            tr!("{} has no plant", point_name(point.id)),
            tr!("see wattle park list points"),
        ));
    }

    let kw = |watts: u32| tr!("{} kW", shown::short_kwh(watts.into()));
    let change = format!("{} → {}", kw(park.registry.plant_rating(point)), kw(watts));
    let mut plan = Plan::of([PlantRating::new(point.id, watts, reason.to_owned()).action()]);
    plan.show(tr!("Rating of {}", point_name(point.id)), change);

    let connection_w = park.registry.lease(point, park.now).connection_w;
    if watts / OVERSIZE_MAX > connection_w {
        let text = tr!(
            "{0} is far above the connection's {1}",
            kw(watts),
            kw(connection_w)
        );
        plan.doubts
            .push(Doubt::mistake(DoubtCode::RatingAboveConnection, text));
    }
    Ok(plan)
}

/// The reason that is recorded for a price if the user gives none.
pub fn default_reason() -> String {
    tr!("the plant's own price")
}

/// Sets some plants' own prices, after lowering the export price to the lowest of them.
pub fn feed_in(prices: &[FeedInPrice], park: Park<'_>) -> Result<Plan, Refusal> {
    for own in prices {
        check_park_price(own, park)?;
    }

    let mut plan = Plan::of(lower_export_price(prices, park));
    plan.actions.extend(prices.iter().map(FeedInPrice::action));
    Ok(plan)
}

/// A plant's own feed-in price must not exceed the park's.
pub(super) fn check_park_price(own: &FeedInPrice, park: Park<'_>) -> Result<(), Refusal> {
    if !park.registry.shares_solar(own.from) {
        return Err(Refusal::new(
            tr!(
                "a plant's own feed-in price needs the lease rules and edition 10 on {}",
                park.time(own.from)
            ),
            tr!("run wattle node finish-upgrade, and choose a month that is not approved"),
        ));
    }

    let shared = park
        .registry
        .price_schedule(park.genesis)
        .uncapped_terms(own.from)
        .feed_in;
    match own.price {
        Some(price) if price > shared => Err(Refusal::new(
            tr!(
                "a plant's feed-in price cannot exceed the park's, which is {}",
                shown::unit_price(shared)
            ),
            tr!(
                "give the park the highest price with wattle registrar terms set, and the other plants their own"
            ),
        )),
        _ => Ok(()),
    }
}

/// The ledger pays no plant less than the export price.
fn lower_export_price(prices: &[FeedInPrice], park: Park<'_>) -> Vec<Action> {
    let registry = park.registry;
    let versions = registry.fixed_terms.iter().map(|it| it.from);
    let changes = BTreeSet::from_iter(prices.iter().map(|it| it.from).chain(versions));

    let lowered = |from: DeliveryInterval| {
        let begun = prices.iter().filter(|it| it.from <= from);
        let export = begun.filter_map(|it| it.price).min()?;
        let version = registry.fixed_terms.iter().rfind(|it| it.from <= from);
        let terms = version.map_or(registry.terms, |it| it.terms);

        (export < terms.export).then_some(Action::SetTerms {
            from,
            terms: ParkTerms { export, ..terms },
        })
    };
    changes.into_iter().filter_map(lowered).collect()
}

/// The price of a point that gains a plant, weighted by the ratings of the old and the new one.
pub(super) fn blended_price(
    old: &Point,
    (watts, price): (u32, Option<Price>),
    from: DeliveryInterval,
    park: Park<'_>,
) -> Option<Price> {
    let Some(price) = price else {
        return park.registry.own_feed_in(old.id, from);
    };

    let old_w = i64::from(park.registry.plant_rating(old));
    let old_price = park.registry.terms_of(old.id, from, park.genesis).feed_in;
    let value = old_w * old_price.0 + i64::from(watts) * price.0;
    Some(
        value
            .checked_div(old_w + i64::from(watts))
            .map_or(price, Price),
    )
}

/// Links units to an external registry. Only exported energy may be sold there, because the park's
/// reports count the rest as its own green energy.
pub fn link(link: ExternalLink, month: Option<&Reconciliation>) -> Plan {
    let doubt = month
        .filter(|_| link.tradable)
        .and_then(|it| above_export(link.point, link.units, it));
    let mut plan = Plan::of([Action::LinkCertificates(link)]);
    plan.doubts.extend(doubt);
    plan
}

fn above_export(point: PointId, units: u32, month: &Reconciliation) -> Option<Doubt> {
    let plant = month
        .solar
        .as_ref()?
        .plants
        .iter()
        .find(|it| it.point == point)?;
    let exported = i128::from(plant.energy.exported.value()?.0);
    let linked = i128::from(plant.linked_for_sale.0) + i128::from(units) * UNIT_WH;

    // The registry carries a month's remainder forward, which can complete one more unit.
    (linked >= exported + UNIT_WH).then(|| {
        let text = tr!(
            "{0} kWh would be registered for sale, but only {1} kWh of this plant left the park. \
             The rest already counts as the park's green energy; link it with --self-use.",
            shown::short_kwh(linked),
            shown::short_kwh(exported)
        );
        Doubt::mistake(DoubtCode::UnitsAboveExport, text)
    })
}
