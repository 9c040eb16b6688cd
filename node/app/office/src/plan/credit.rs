//! Credit limits that let tenants who pay in arrears place orders.

use wattle_client::api::RegisteredPoint;
use wattle_formats::event::Action;
use wattle_formats::limits::TREASURY_AMOUNT_MAX;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Money;
use wattle_reports::account::Customer;

use super::Plan;
use crate::{Park, Records};

/// The days from the start of a month until its bill is usually issued.
const DAYS_UNTIL_BILLED: i128 = 31 + 10;
/// The payment term that is assumed if none is recorded.
const PAYMENT_DAYS: u16 = 30;
/// The hours at rated power that a week of offers may cover.
const OFFERED_HOURS: i128 = 7 * 5;
/// Limits are multiples of 1,000 CNY.
const STEP: i128 = 1_000_000_000_000;

/// A limit that covers the charges from the start of a month until its bill is due, and the
/// collateral for a week of offers.
///
/// A month's charges are the highest of the last twelve bills. A first bill may cover only a few
/// days, so until the second one they are at least the cost of running at half the rating.
pub fn cycle_limit(customer: &Customer, park: Park<'_>) -> Money {
    let schedule = park.registry.price_schedule(park.genesis);
    let mut rated_month = 0;
    let mut offers = 0;

    for row in points(customer, park) {
        let first = park.next_open().max(row.point.from);
        let lease = park.registry.lease(&row.point, first);
        let week = (0..DeliveryInterval::PER_WEEK).map(|later| first.plus(later));
        let prices = week.filter_map(|at| schedule.retail(lease.tariff, at));
        let mean = prices.map(|it| i128::from(it.0)).sum::<i128>()
            / i128::from(DeliveryInterval::PER_WEEK);

        let monthly = park
            .registry
            .month_prices(row.point.id, (first, first))
            .unwrap_or_default();
        rated_month += i128::from(lease.connection_w / 2)
            * (30 * 24 * mean + i128::from(monthly.demand))
            + i128::from(monthly.fee.0);

        if row.point.generation_w > 0 {
            let day = (0..DeliveryInterval::PER_DAY).map(|later| first.plus(later));
            let shortfall = day.map(|at| schedule.collateral(at).shortfall.0).max();
            offers += i128::from(row.point.generation_w)
                * OFFERED_HOURS
                * i128::from(shortfall.unwrap_or(0));
        }
    }

    let bills = &customer.invoices.invoices;
    let billed = bills
        .iter()
        .rev()
        .take(12)
        .map(|it| i128::from(it.total().0));
    let month = billed
        .chain((bills.len() < 2).then_some(rated_month))
        .fold(0, i128::max);

    let term = customer
        .party
        .payment_days
        .or(customer.landlord.payment_days);
    let days = DAYS_UNTIL_BILLED + i128::from(term.unwrap_or(PAYMENT_DAYS));
    let limit = ((month * days / 30 + offers) / STEP + 1) * STEP;
    Money(
        i64::try_from(limit)
            .unwrap_or(i64::MAX)
            .min(TREASURY_AMOUNT_MAX),
    )
}

/// Gives every current tenant who pays in arrears this limit. Without one, each gets its
/// [`cycle_limit`], unless it has a higher limit already.
pub fn grant_all(limit: Option<Money>, park: Park<'_>, records: &dyn Records) -> Plan {
    let customers = park
        .registry
        .participants
        .iter()
        .filter_map(|it| records.customer(it.id));
    let tenants = customers
        .filter(|it| !it.is_landlord && !it.is_prepaid && points(it, park).next().is_some());
    Plan::of(tenants.filter_map(|customer| {
        let participant = customer.id;
        let old = records.credit_limit(customer.id)?;
        let limit = limit.unwrap_or_else(|| cycle_limit(&customer, park).max(old));
        (limit != old).then_some(Action::SetCreditLimit { participant, limit })
    }))
}

/// The customer's points that have not ended.
fn points<'a>(customer: &Customer, park: Park<'a>) -> impl Iterator<Item = &'a RegisteredPoint> {
    park.registry.points.iter().filter(move |row| {
        row.point.participant == customer.id && row.until.is_none_or(|end| park.now < end)
    })
}
