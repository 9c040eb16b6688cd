//! The park's tariff at the prices of the utility's bill.

use tr::tr;
use wattle_client::api::DraftMonth;
use wattle_defaults::hours::{BandPrices, Hours};
use wattle_defaults::park::TARIFF;
use wattle_formats::bill::LineKind;
use wattle_formats::record::UtilityLines;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Price;
use wattle_reports::bands;
use wattle_words::shown;

use super::{backdated, billed_period};
use crate::Park;
use crate::entry::tariff::with_band_prices;
use crate::plan::derive::tariff_at;
use crate::plan::prices::{Prices, name_bands};
use crate::plan::{DoubtCode, Plan, Refusal, utility_lines};

/// Whether a month's prices can come from its utility bill. Spot and average prices have their own
/// formulas.
pub fn can_bill_at_prices(month: LocalMonth, park: Park<'_>) -> bool {
    let registry = park.registry;
    let last = billed_period(month, park).last;
    let is_spot = registry.spot.iter().any(|it| it.at(last).is_some());
    let mut billing = registry.billing.iter();
    let is_average = billing.any(|it| it.terms_at(last).average.is_some());
    registry.leases().is_some() && !is_spot && !is_average
}

/// Sets the month's tariff, if the lines say so and it has other prices.
pub(super) fn plan(lines: &UtilityLines, purchases: i128, park: Park<'_>) -> Result<Plan, Refusal> {
    let month = lines.month;
    let mut plan = Plan::default();
    let Some(surcharge) = lines.surcharge else {
        return Ok(plan);
    };
    if !can_bill_at_prices(month, park) {
        let what = tr!("a park with spot or average prices cannot bill at the utility's bands");
        return Err(Refusal::new(what, tr!("leave out that choice")));
    }
    let Some(hours) = utility_lines::workday(lines).filter(|_| lines.has_prices()) else {
        plan.notes.push(tr!(
            "The tenants' prices stay provisional until the bill's prices are entered."
        ));
        return Ok(plan);
    };

    let mut with_hours = lines.windows.iter().map(|it| it.band);
    let has_price = |band: u8| {
        lines
            .prices
            .get(usize::from(band))
            .is_some_and(Option::is_some)
    };
    if let Some(band) = with_hours.find(|it| !has_price(*it)) {
        return Err(Refusal::new(
            tr!("the {} has hours but no price", bands::name(band)),
            tr!("enter its price, or give the utility's hours as its bill prints them"),
        ));
    }

    let added = Price(surcharge.0.saturating_add(remainder(lines, purchases)?.0));
    let given = lines
        .prices
        .map(|it| it.map(|price| Price(price.0.saturating_add(added.0))));
    let given = BandPrices::from(given);

    let from = billed_period(month, park).first;
    let (prices, named) = if utility_lines::tariff_hours(month, park).as_ref() == Some(&hours) {
        with_band_prices(TARIFF, from, &given, park)?
    } else {
        let hours = Hours::of(&[hours])?;
        let prices = Prices::CalendarTariff(TARIFF, hours.yearly_tariff(&given)?);
        (prices, hours.named_days())
    };

    let current = tariff_at(TARIFF, from, park.registry).filter(|it| it.from == from);
    let is_set = current.is_some_and(|it| match &prices {
        Prices::CalendarTariff(_, new) => it.by_calendar.as_ref() == Some(new),
        Prices::Tariff(_, new) => it.prices.as_ref() == Some(new),
        _ => false,
    });
    if is_set {
        return Ok(plan);
    }

    // The names come first, so that the prices never apply without them.
    if let Prices::CalendarTariff(id, new) = &prices {
        plan = name_bands(*id, new, &named, from, park);
    }
    plan.actions
        .push(backdated(prices.action(from), month, park));
    plan.show(
        tr!("Tenants' prices"),
        tr!("those of this bill, plus {}", shown::unit_price(added)),
    );

    // A market buyer's valley can cost more than its flat hours.
    plan.answered.push(DoubtCode::PriceOrder);
    plan.answered.extend(
        lines
            .explain(purchases)
            .then_some(DoubtCode::ImplausiblePrice),
    );
    Ok(plan)
}

/// What the lines do not explain, per kWh, if the tenants pay it.
fn remainder(lines: &UtilityLines, purchases: i128) -> Result<Price, Refusal> {
    if !lines.bills_remainder {
        return Ok(Price::ZERO);
    }
    let energies = lines.energies.iter().flatten();
    let energy: i128 = energies.map(|it| i128::from(it.0)).sum();
    let price = lines
        .remainder(purchases)
        .and_then(|it| it.checked_div(energy));
    let price = price.and_then(|it| i64::try_from(it).ok()).ok_or_else(|| {
        Refusal::new(
            tr!("the remainder is unknown, so it cannot be billed"),
            tr!("enter the energy and the price of each band"),
        )
    })?;
    Ok(Price(price))
}

/// Whether orders were filled or solar contracts delivered in a month.
pub fn has_trades(draft: &DraftMonth) -> bool {
    use LineKind::{ForwardBought, ForwardSold, SupplyBought, SupplySold};
    let mut lines = draft.bills.iter().flat_map(|it| &it.bill.lines);
    lines.any(|it| {
        matches!(
            it.kind,
            ForwardBought | ForwardSold | SupplyBought | SupplySold
        )
    })
}
