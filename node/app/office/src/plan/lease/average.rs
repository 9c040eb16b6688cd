//! Each month's average prices, from its utility bill.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_client::api::UnclosedMonth;
use wattle_formats::billing::UtilityBill;
use wattle_formats::event::Action;
use wattle_formats::record::AveragePrice;
use wattle_formats::registration::TariffId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price};
use wattle_reports::checks::billing::record_command;
use wattle_reports::labels::point_name;
use wattle_reports::leases::{average_formula, fixed_price};
use wattle_words::shown;

use crate::Park;
use crate::plan::derive::Derived;
use crate::plan::prices::Prices;
use crate::plan::{Doubt, DoubtCode, Plan, Refusal};

/// An energy charge below this percentage of the bill suggests a slipped decimal point.
const ENERGY_PERCENT_MIN: i128 = 30;

/// Plans a month's average prices from its utility bill, also if they are set already. `exports` is
/// the feed-in revenue that was deducted from the amount payable. `energy_charge` is the bill's
/// charge for energy alone, unless it was recorded with the bill.
pub fn price_month(
    month: &UnclosedMonth,
    (exports, energy_charge): (Money, Option<Money>),
    park: Park<'_>,
) -> Result<Plan, Refusal> {
    let formulas = formulas(month, park);
    if formulas.is_empty() {
        return Err(tr!("no lease has an average price in {}", month.month).into());
    }
    let bill = month.utility_bill.as_ref().ok_or_else(|| {
        Refusal::new(
            tr!("the utility bill for {} is not recorded", month.month),
            record_command(month.month),
        )
    })?;
    let mut plan = Plan::default();
    plan.doubts
        .extend(energy_charge.and_then(|it| charge_doubt(it, bill, exports)));
    for (formula, points) in formulas {
        let stated = energy_charge.filter(|_| formula.is_energy_only);
        let applied = stated.map(|charge| formula.applied(month.month, bill, charge));
        let applied = applied.or_else(|| apply(formula, (month.month, bill, exports), park));
        let applied = applied.ok_or_else(|| {
            Refusal::new(
                tr!("some tenants pay for demand separately, so only energy is averaged"),
                tr!("add --energy-charge with the bill's charges for energy, in CNY"),
            )
        })?;
        let (text, actions) = priced(applied, month, park)
            .ok_or_else(|| tr!("the utility bill has no positive average price"))?;
        plan.show(names(&points), text);
        plan.actions.extend(actions);
    }
    Ok(plan)
}

/// Records a bill's charges for energy with each formula that needs them. The treasurer can sign
/// that, and the prices then follow.
pub(crate) fn energy_charge(
    month: &UnclosedMonth,
    bill: &UtilityBill,
    exports: Money,
    charge: Option<Money>,
    park: Park<'_>,
) -> Plan {
    let formulas = formulas(month, park)
        .into_iter()
        .filter(|(it, _)| it.is_energy_only);
    let Some(charge) = charge else {
        let text = tr!(
            "An average price stays provisional until the registrar enters this bill's charges for energy."
        );
        return Plan {
            notes: Vec::from_iter((formulas.count() > 0).then_some(text)),
            ..Plan::default()
        };
    };
    let mut plan = Plan::of(formulas.map(|(it, _)| it.applied(month.month, bill, charge).action()));
    plan.show(tr!("Charges for energy, CNY"), shown::yuan(charge.0.into()));
    plan.doubts.extend(charge_doubt(charge, bill, exports));
    if plan.actions.is_empty() {
        plan.notes.push(tr!(
            "No lease averages the charges for energy, so they are not recorded."
        ));
    }
    plan
}

/// The prices that do not yet follow from the month's utility bill, each with its actions.
pub(crate) fn outdated_averages(
    month: &UnclosedMonth,
    exports: Money,
    park: Park<'_>,
) -> Vec<(String, Vec<Action>)> {
    let outdated = formulas(month, park)
        .into_iter()
        .filter_map(|(formula, points)| {
            let applied = apply(
                formula,
                (month.month, month.utility_bill.as_ref()?, exports),
                park,
            )?;
            let is_set = recorded(formula.tariff, month, park) == Some(applied);
            let (text, actions) = priced(applied, month, park).filter(|_| !is_set)?;
            Some((
                tr!(
                    "the average price of {0} in {1} is {2}",
                    names(&points),
                    month.month,
                    text
                ),
                actions,
            ))
        });
    outdated.collect()
}

/// The price that a tariff's formula gives on a month's bill, whatever price the tariff has.
pub(crate) fn formula_price(
    tariff: TariffId,
    bill: (LocalMonth, &UtilityBill, Money),
    park: Park<'_>,
) -> Option<Price> {
    apply(park.average(tariff)?, bill, park)?.price()
}

/// Says which average prices do not follow from the recorded utility bill.
pub(crate) fn unpriced(month: &UnclosedMonth, due: &[Derived], park: Park<'_>) -> Option<String> {
    let own = due.iter().filter(|it| it.month == Some(month.month));
    let derived = own
        .flat_map(|it| &it.actions)
        .filter_map(|action| match action {
            Action::Record(record) => Some(record.average_price()?.tariff),
            _ => None,
        });
    let derived = BTreeSet::from_iter(derived);
    let all = formulas(month, park).into_iter();
    let all: Vec<_> = all
        .filter(|(it, _)| recorded(it.tariff, month, park).is_none())
        .filter(|(it, _)| !derived.contains(&it.tariff))
        .collect();
    let points = all
        .iter()
        .flat_map(|(_, points)| points)
        .map(|point| point.0.to_string());
    let command = match month.utility_bill {
        None => record_command(month.month),
        Some(_) if all.iter().any(|(it, _)| it.is_energy_only) => {
            "wattle registrar lease price --energy-charge CNY".to_owned()
        }
        Some(_) => "wattle registrar lease price".to_owned(),
    };
    let points = Vec::from_iter(points).join(", ");
    (!all.is_empty()).then(|| {
        tr!(
            "the average price of points {0} is still provisional, until the utility bill and its \
             price are recorded ({1})",
            points,
            command
        )
    })
}

/// The formulas that some point uses in a month, with those points.
fn formulas(month: &UnclosedMonth, park: Park<'_>) -> Vec<(AveragePrice, BTreeSet<PointId>)> {
    let registry = park.registry;
    let last = month.first.last_of_month(park.offset());
    let mut users: BTreeMap<TariffId, BTreeSet<PointId>> = BTreeMap::new();
    for row in &registry.points {
        if row.point.from <= last && row.until.is_none_or(|end| end > month.first) {
            let tariff = registry.lease(&row.point, last).tariff;
            users.entry(tariff).or_default().insert(row.point.id);
        }
    }
    let formula = |(tariff, points)| Some((park.average(tariff)?, points));
    users.into_iter().filter_map(formula).collect()
}

/// The calculations for a month that used its current bill, newest first.
fn calculations<'a>(
    month: LocalMonth,
    bill: &'a UtilityBill,
    park: Park<'a>,
) -> impl Iterator<Item = &'a AveragePrice> {
    let all = park
        .registry
        .leases()
        .into_iter()
        .flat_map(|it| it.average_prices.iter().rev());
    all.filter(move |applied| {
        applied.inputs.is_some_and(|it| {
            (it.month, it.amount, it.imported) == (month, bill.amount, bill.imported)
        })
    })
}

/// A tariff's latest calculation from the current bill, if the tariff has the resulting price.
fn recorded(tariff: TariffId, month: &UnclosedMonth, park: Park<'_>) -> Option<AveragePrice> {
    let mut all = calculations(month.month, month.utility_bill.as_ref()?, park);
    let latest = *all.find(|it| it.tariff == tariff)?;
    let has_price = |at| fixed_price(tariff, park.registry, at) == latest.price();
    starts(tariff, month, park)
        .into_iter()
        .all(has_price)
        .then_some(latest)
}

/// A formula applied to a bill. `None` if it needs the charges for energy, and none are recorded.
fn apply(
    formula: AveragePrice,
    (month, bill, exports): (LocalMonth, &UtilityBill, Money),
    park: Park<'_>,
) -> Option<AveragePrice> {
    let charges = if formula.is_energy_only {
        calculations(month, bill, park)
            .find(|it| it.is_energy_only)?
            .inputs?
            .charges
    } else {
        Money(bill.amount.0.saturating_add(exports.0))
    };
    Some(formula.applied(month, bill, charges))
}

/// A tariff that was introduced during the month has a version of its own there.
fn starts(tariff: TariffId, month: &UnclosedMonth, park: Park<'_>) -> BTreeSet<DeliveryInterval> {
    let last = month.first.last_of_month(park.offset());
    let versions = park
        .registry
        .tariffs
        .iter()
        .filter(|it| it.id == tariff && it.from <= last);
    versions.map(|it| it.from.max(month.first)).collect()
}

/// The calculation in words, and the actions that set its price, if that is positive.
fn priced(
    applied: AveragePrice,
    month: &UnclosedMonth,
    park: Park<'_>,
) -> Option<(String, Vec<Action>)> {
    let prices = Tariff::uniform(applied.price().filter(|it| it.0 > 0)?);
    let reason = tr!("average price of the utility bill for {}", month.month);
    let versions = starts(applied.tariff, month, park).into_iter().map(|from| {
        Prices::Tariff(applied.tariff, prices.clone())
            .action(from)
            .backdate(&reason)
    });
    Some((
        average_formula(&applied)?,
        [applied.action()].into_iter().chain(versions).collect(),
    ))
}

fn charge_doubt(charge: Money, bill: &UtilityBill, exports: Money) -> Option<Doubt> {
    let all = i128::from(bill.amount.0) + i128::from(exports.0);
    let text = tr!(
        "an energy charge of {0} does not fit a bill of {1}",
        shown::amount(charge),
        shown::money(all)
    );
    (!(all * ENERGY_PERCENT_MIN / 100..=all).contains(&charge.0.into()))
        .then(|| Doubt::mistake(DoubtCode::UtilityAmount, text))
}

fn names(points: &BTreeSet<PointId>) -> String {
    Vec::from_iter(points.iter().copied().map(point_name)).join(", ")
}
