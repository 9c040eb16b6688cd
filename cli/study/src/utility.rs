//! The utility's bill at the main meter. A real park records it, so only a study calculates it.

use serde::Serialize;
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_market::invoice::MonthPrices;
use wattle_market::units::{Price, WattHours};

use super::park::Park;
use super::prices::Prices;

/// One interval at the main meter, in watt-hours.
#[derive(Debug, Clone, Copy)]
pub(super) struct Exchange {
    /// Negative for an export.
    pub(super) import: i64,
    /// The points' solar surplus, up to which exports earn the feed-in price.
    pub(super) solar: i64,
    /// What the demand charge adds to the import, because the files state a higher peak.
    pub(super) peak_margin: i64,
}

/// A month at the main meter.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct UtilityMonth {
    pub(super) month: LocalMonth,
    pub(super) imported: i64,
    pub(super) exported: i64,
    pub(super) demand_charge: i128,
    pub(super) export_revenue: i128,
    /// Energy, demand and capacity charges, less the revenue of exports.
    pub(super) bill: i128,
}

pub(super) fn months(
    mut exchanges: &[Exchange],
    park: &Park,
    prices: &Prices,
) -> Vec<UtilityMonth> {
    let intervals = Vec::from_iter(park.intervals());
    let months = intervals.chunk_by(|a, b| prices.days.month(*a) == prices.days.month(*b));
    months
        .filter_map(|it| Some(month(it, exchanges.split_off(..it.len())?, prices)))
        .collect()
}

pub(super) fn month(
    intervals: &[DeliveryInterval],
    exchanges: &[Exchange],
    prices: &Prices,
) -> UtilityMonth {
    let mut imported = 0;
    let mut exported = 0;
    let mut peak = 0;
    let mut purchases = 0;
    let mut export_revenue = 0;
    for (at, exchange) in intervals.iter().zip(exchanges) {
        let import = exchange.import.max(0);
        let export = (-exchange.import).max(0);
        let retail = prices.retail(*at);
        let terms = prices.terms.with_export_price_cap([retail], false);
        let solar = export.min(exchange.solar);
        imported += import;
        exported += export;
        peak = peak.max(import + exchange.peak_margin);
        purchases += cost(import, retail);
        export_revenue += cost(solar, terms.feed_in) + cost(export - solar, terms.export);
    }

    let monthly = |price, peak_wh| demand_charge(price, peak_wh, intervals, prices.offset());
    let demand_charge = monthly(prices.demand, peak);
    let by_capacity = prices.capacity_charge;
    let capacity_charge = by_capacity.map_or(0, |it| monthly(it.price, i64::from(it.watts) / 4));
    UtilityMonth {
        month: prices.days.month(intervals[0]),
        imported,
        exported,
        demand_charge,
        export_revenue,
        bill: purchases + demand_charge + capacity_charge - export_revenue,
    }
}

fn cost(watt_hours: i64, price: Price) -> i128 {
    i128::from(watt_hours) * i128::from(price.0)
}

/// A part of a month is charged pro rata, as on a bill.
pub(super) fn demand_charge(
    price: Price,
    peak_wh: i64,
    intervals: &[DeliveryInterval],
    offset: i16,
) -> i128 {
    let prices = MonthPrices {
        demand: price.0,
        ..MonthPrices::default()
    };
    let days = LocalQuarter::of(intervals[0].last_of_month(offset), offset).day;
    let whole = i128::from(days) * i128::from(DeliveryInterval::PER_DAY);
    prices.demand_charge(WattHours(peak_wh)) * intervals.len() as i128 / whole
}
