//! The park's tariff at the prices of the utility's bill, or at its own again.

use tr::tr;
use wattle_client::api::{DraftMonth, RegisteredTariff};
use wattle_defaults::hours::NamedDays;
use wattle_defaults::park::TARIFF;
use wattle_formats::bill::LineKind;
use wattle_formats::metering::BANDS;
use wattle_formats::record::UtilityLines;
use wattle_market::calendar::DayKind;
use wattle_market::interval::LocalMonth;
use wattle_market::tariff::{CalendarTariff, PriceRange};
use wattle_market::units::Price;
use wattle_reports::bands::{self, Bands};
use wattle_words::shown;

use super::costs::ChosenBill;
use super::{backdated, billed_period};
use crate::plan::derive::{self, tariff_at};
use crate::plan::prices::{Prices, name_bands, registered};
use crate::plan::{Doubt, DoubtCode, Plan, Refusal, utility_lines};
use crate::{Park, Records};

/// Levies that are the same in every band stay below this percentage of a bill.
const FLAT_CHARGES_PERCENT_MAX: i128 = 15;

/// Whether a month's prices can come from its utility bill. Spot and average prices have their own
/// formulas.
pub(crate) fn can_bill_at_prices(month: LocalMonth, park: Park<'_>) -> bool {
    let registry = park.registry;
    let last = billed_period(month, park).last;
    let is_spot = registry.spot.iter().any(|it| it.at(last).is_some());
    let is_average = park.billing_terms(last).average.is_some();
    registry.leases().is_some() && !is_spot && !is_average
}

/// Gives the month the prices that the office has chosen, unless it has them. Its meters follow.
pub(super) fn plan(
    bill: &ChosenBill<'_>,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    let month = bill.lines.month;
    let was_chosen = utility_lines::recorded(month, park).surcharge.is_some();
    let mut plan = match bill.lines.surcharge {
        Some(surcharge) => at_utility_prices(bill, surcharge, park)?,
        None if was_chosen && can_bill_at_prices(month, park) => {
            at_own_prices(month, park, records)
        }
        None => Plan::default(),
    };

    derive::complete(&mut plan, park, records);
    Ok(plan)
}

fn at_utility_prices(
    bill: &ChosenBill<'_>,
    surcharge: Price,
    park: Park<'_>,
) -> Result<Plan, Refusal> {
    let lines = bill.lines;
    let mut plan = Plan::default();
    if !can_bill_at_prices(lines.month, park) {
        let what = tr!("a park with spot or average prices cannot bill at the utility's bands");
        return Err(Refusal::new(what, tr!("leave out that choice")));
    }
    if !lines.has_prices() {
        plan.notes.push(tr!(
            "The tenants' prices stay provisional until the bill's prices are entered."
        ));
        return Ok(plan);
    }

    check_prices(lines)?;
    let remainder = bill.billed_remainder().ok_or_else(|| {
        Refusal::new(
            tr!("the remainder is unknown, so it cannot be billed"),
            tr!("enter the energy and the price of each band"),
        )
    })?;
    let added = Price(surcharge.0.saturating_add(remainder.0));
    let (prices, named) = tariff(lines, added, park);

    // The names come first, so that the prices never apply without them.
    let from = billed_period(lines.month, park).first;
    plan = name_bands(TARIFF, &prices, &named, from, park);
    let action = Prices::CalendarTariff(TARIFF, prices).action(from);
    let is_set = registered(&action).is_some_and(|new| is_in_force(&new, lines.month, park));
    if is_set && plan.actions.is_empty() {
        return Ok(Plan::default());
    }

    plan.actions.push(backdated(action, lines.month, park));
    plan.show(
        tr!("Tenants' prices"),
        tr!("those of this bill, plus {}", shown::unit_price(added)),
    );
    plan.doubts.extend(remainder_doubt(bill));

    // A market buyer's valley can cost more than its flat hours.
    plan.answered.push(DoubtCode::PriceOrder);
    if lines.add_up_to(bill.purchases - lines.unlisted_losses(bill.imported)) {
        plan.answered.push(DoubtCode::ImplausiblePrice);
    }
    Ok(plan)
}

/// Only the bands of the month's workdays, and those with energy, are certain to be on its bill.
fn check_prices(lines: &UtilityLines) -> Result<(), Refusal> {
    let workday = utility_lines::day(lines, lines.month, DayKind::Workday);
    let has_energy = |band: u8| lines.energies.is_some_and(|it| it[usize::from(band)].0 > 0);
    let mut unpriced = (0..).zip(lines.prices).filter(|(_, price)| price.is_none());

    match unpriced.find(|(band, _)| workday.contains(band) || has_energy(*band)) {
        Some((band, _)) => Err(Refusal::new(
            tr!("the {} has hours but no price", bands::name(band)),
            tr!("enter its price, or give the utility's hours as its bill prints them"),
        )),
        None => Ok(()),
    }
}

/// The bill's hours at its prices, and the bands of each of those days. A reading period can reach
/// into the previous month, so a band that only that month has keeps its price.
pub(super) fn tariff(
    lines: &UtilityLines,
    added: Price,
    park: Park<'_>,
) -> (CalendarTariff, NamedDays) {
    let previous = LocalMonth(lines.month.0.saturating_sub(1));
    let earlier = tariff_prices(previous, park);
    let price = |band: u8, month: LocalMonth| {
        let is_printed = lines.prices[usize::from(band)].is_some();
        let kept = earlier[usize::from(band)].filter(|_| month == previous && !is_printed);
        let nearest = lines.nearest_price(band).unwrap_or_default();
        kept.unwrap_or(Price(nearest.0.saturating_add(added.0)))
    };

    let mut days = Vec::<(Vec<PriceRange>, Option<Vec<u8>>)>::new();
    let mut months = [[0; 12]; 4];
    for month in (previous.0..previous.0 + 12).map(LocalMonth) {
        for kind in DayKind::ALL {
            let bands = utility_lines::day(lines, month, kind);
            let ranges = bands.chunk_by(|a, b| a == b).scan(0, |end, run| {
                *end += run.len() as u8;
                Some(PriceRange {
                    until_quarter: *end,
                    price: price(run[0], month),
                })
            });

            let day = (ranges.collect(), Some(bands));
            let place = days.iter().position(|it| *it == day).unwrap_or(days.len());
            if place == days.len() {
                days.push(day);
            }
            months[kind as usize][month.0 as usize % 12] = place as u8;
        }
    }

    let (days, named) = days.into_iter().unzip();
    (CalendarTariff { months, days }, named)
}

/// What tenants paid in each band of a month, if the park billed it.
pub(crate) fn tariff_prices(month: LocalMonth, park: Park<'_>) -> [Option<Price>; BANDS] {
    let period = billed_period(month, park);
    let version = tariff_at(TARIFF, period.last, park.registry).filter(|_| period.length() > 0);

    let mut prices = [None; BANDS];
    for kind in DayKind::ALL {
        let own = version.and_then(|tariff| {
            let bands = Bands::of(tariff, park.registry).day(month, kind)?;
            Some(bands.into_iter().zip(bands::day(tariff, month, kind)?))
        });
        for (band, price) in own.into_iter().flatten() {
            prices[usize::from(band)].get_or_insert(price);
        }
    }
    prices
}

/// Whether the month has a version of its own with the same prices in that month.
fn is_in_force(new: &RegisteredTariff, month: LocalMonth, park: Park<'_>) -> bool {
    let current = tariff_at(TARIFF, new.from, park.registry).filter(|it| it.from == new.from);
    let is_same =
        |kind| current.and_then(|it| bands::day(it, month, kind)) == bands::day(new, month, kind);
    DayKind::ALL.into_iter().all(is_same)
}

/// Further price lines of each band are the likeliest cause of a large remainder.
fn remainder_doubt(bill: &ChosenBill<'_>) -> Option<Doubt> {
    let remainder = bill.lines.remainder(bill.purchases)?;
    let is_large = remainder.abs() * 100 > bill.purchases.abs() * FLAT_CHARGES_PERCENT_MAX;
    (bill.lines.bills_remainder && is_large).then(|| {
        let text = tr!(
            "a remainder of {} is added equally to every kWh. If the bill has several prices for \
             each band, enter their sum, such as 0.4517+0.1263",
            shown::money(remainder)
        );
        Doubt::mistake(DoubtCode::UtilityPrice, text)
    })
}

/// Returns to the prices that the park had before a bill set them.
fn at_own_prices(month: LocalMonth, park: Park<'_>, records: &dyn Records) -> Plan {
    let from = billed_period(month, park).first;
    let mut plan = Plan::default();
    let Some(versions) = records.own_tariffs() else {
        plan.notes.push(tr!(
            "The utility's prices still apply until you enter the park's own."
        ));
        return plan;
    };

    let latest = versions.into_iter().rfind(|it| it.from <= from);
    let signed = latest.and_then(|version| {
        let by_calendar = version
            .by_calendar
            .map(|it| Prices::CalendarTariff(TARIFF, it));
        by_calendar.or(version.prices.map(|it| Prices::Tariff(TARIFF, it)))
    });
    let founding = park.genesis.body().tariffs.iter().find(|it| it.0 == TARIFF);
    let own = signed.or(founding.map(|(id, prices)| Prices::Tariff(*id, prices.clone())));

    let action = own.map(|prices| prices.action(from));
    let is_new = |action: &_| registered(action).is_some_and(|new| !is_in_force(&new, month, park));
    if let Some(action) = action.filter(is_new) {
        plan.actions.push(backdated(action, month, park));
        plan.show(tr!("Tenants' prices"), tr!("the park's own again"));
        plan.answered.push(DoubtCode::PriceOrder);
    }
    plan
}

/// Whether orders were filled or solar contracts delivered in a month.
pub fn has_trades(draft: &DraftMonth) -> bool {
    use LineKind::{ForwardBought, ForwardSold, SupplyBought, SupplySold};
    let mut lines = draft.bills.iter().flat_map(|it| &it.bill.lines);
    lines.any(|line| {
        matches!(
            line.kind,
            ForwardBought | ForwardSold | SupplyBought | SupplySold
        )
    })
}
