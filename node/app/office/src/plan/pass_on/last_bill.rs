//! The prices of the utility's last bill, which stand in until a new park enters its first.

use tr::tr;
use wattle_client::api::BillingStatus;
use wattle_defaults::park::TARIFF;
use wattle_formats::record::UtilityLines;
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::units::Price;

use super::{backdated, billed_period, can_bill_at_prices, prices};
use crate::plan::derive::tariff_at;
use crate::plan::prices::{Prices, name_bands};
use crate::plan::tenants::{dated, move_in_reason, move_in_start};
use crate::plan::{DoubtCode, Plan, shared_energy, utility_lines};
use crate::{Park, price_basis};

/// Whether the park has no prices of its own, although a tenant pays its tariff or will.
pub fn is_needed(park: Park<'_>) -> bool {
    let registry = park.registry;
    let at = current_interval(park);
    let month = LocalMonth::of(at, park.offset());
    let version = tariff_at(TARIFF, at, registry);
    let lacks_prices = version.is_some_and(|own| price_basis::is_placeholder(own, month, registry))
        || price_basis::of_tariff(TARIFF, at, registry, park.offset()).is_unstated();

    let paid = price_basis::tariffs_paid(None, IntervalRange::of_month(month, park.offset()), park);
    lacks_prices && (paid.is_empty() || paid.iter().any(|(id, _)| *id == TARIFF))
}

/// The first month that would get those prices. `None` if it cannot be billed at the utility's.
pub fn first_month(status: &BillingStatus, park: Park<'_>) -> Option<LocalMonth> {
    let version = tariff_at(TARIFF, current_interval(park), park.registry)?;

    // A month that has the lines of its own bill keeps the choices that came with them.
    let entered = park.registry.utility_lines().last();
    let first = shared_energy::first_unlocked(status, park)
        .max(LocalMonth::of(version.from, park.offset()))
        .max(LocalMonth(entered.map_or(0, |lines| lines.month.0 + 1)));
    (park.registry.billing.is_some() && can_bill_at_prices(first, park)).then_some(first)
}

/// Now, or the start of billing if that is later.
fn current_interval(park: Park<'_>) -> DeliveryInterval {
    park.billed_from().unwrap_or_default().max(park.now)
}

/// The bands that have hours in the month of some lines, from the highest.
pub fn bands(lines: &UtilityLines) -> Vec<u8> {
    let days = DayKind::ALL.map(|kind| utility_lines::day(lines, lines.month, kind));
    let mut bands = days.concat();
    bands.sort_unstable();
    bands.dedup();
    bands
}

/// Gives the park's tariff the hours and prices of some lines, from their month on. The park then
/// bills at the utility's prices, so that these never pass as final.
pub fn plan(lines: &UtilityLines, status: &BillingStatus, park: Park<'_>) -> Plan {
    let month = lines.month;
    let period = billed_period(month, park);
    let replaced = tariff_at(TARIFF, period.last, park.registry);
    let from = replaced.map_or(period.first, |version| version.from.max(period.first));
    let (tariff, named) = prices::tariff(lines, Price::ZERO, park);

    // The names come first, so that the prices never apply without them.
    let mut plan = name_bands(TARIFF, &tariff, &named, from, park);
    let action = Prices::CalendarTariff(TARIFF, tariff).action(from);
    plan.actions
        .push(match move_in_start(park.genesis, status) {
            Some(_) => dated(action, &move_in_reason(), park.next_open()),
            None => backdated(action, month, park),
        });
    // A market buyer's valley can cost more than its flat hours.
    plan.answered.push(DoubtCode::PriceOrder);

    let mut choice = utility_lines::recorded(month, park);
    choice.surcharge.get_or_insert(Price::ZERO);
    plan.actions.extend(utility_lines::actions(&choice, park));
    plan.notes.push(tr!(
        "These prices are provisional. From {} on, each month is billed at the prices of its own \
         utility bill, unless you clear “Bill at these prices” when you enter that bill.",
        month
    ));
    plan
}
