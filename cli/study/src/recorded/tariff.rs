//! The utility's prices in an export: those of its recorded bills, and otherwise the tariff's.

use std::collections::BTreeMap;

use tr::tr;
use wattle_defaults::published::{self, resembling};
use wattle_formats::books::Books;
use wattle_formats::metering::{FLAT_BAND, MeterSetup};
use wattle_formats::record::{BasicCharge, UtilityLines};
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_market::schedule::{PriceRecords as _, Rates};
use wattle_market::tariff::{BandRange, CalendarTariff, PriceRange, Season, Tariff};
use wattle_market::units::{Money, Price};
use wattle_state::State;

use crate::prices::NamedTariff;

/// A bill repeats the tariff if none of its prices differs by more, in micro-yuan per kWh.
const SAME_PRICE: u64 = 1_000;

/// What the recorded utility bills say about prices.
#[derive(Default)]
pub(super) struct BilledPrices {
    /// The bills that have band prices, oldest first.
    bands: Vec<UtilityLines>,
    /// The latest charge for demand or capacity. It is `Some(None)` for a single-part tariff.
    basic: Option<Option<BasicCharge>>,
}

impl BilledPrices {
    /// Adds the next month's bill. Its lines show a single-part tariff only if they explain it.
    pub(super) fn add(&mut self, books: &Books, month: LocalMonth, amount: Option<Money>) {
        let lines = books.utility_lines(month);
        let priced = lines.filter(|it| it.energy_charge().is_some() && it.has_prices());
        self.bands.extend(priced.cloned());

        let demand = books.demand_line(month);
        let demand = demand.map(|it| BasicCharge::demand(it.watts, it.price));
        let basic = lines.and_then(|it| it.basic).or(demand);
        let is_whole = priced
            .zip(amount)
            .is_some_and(|(it, amount)| it.explain(amount.0.into()));
        if basic.is_some() || is_whole {
            self.basic = Some(basic);
        }
    }

    /// The price per kW that the park pays. It is zero under a charge per kVA.
    pub(super) fn demand(&self) -> Option<Price> {
        let by_demand = self.basic?.filter(|it| !it.is_capacity);
        Some(by_demand.map_or(Price::ZERO, |it| it.price))
    }

    /// The park's tariff with the bills' prices, or else with its published table's.
    pub(super) fn tariff(&self, state: &State, at: DeliveryInterval) -> Option<NamedTariff> {
        let mut rates = first_tariff(state, at)?;
        let table = resembling(&rates);
        let calendars = calendars(state, &rates);
        let by_capacity = self.basic.flatten().filter(|it| it.is_capacity);
        let capacity = by_capacity.map(|it| it.price);

        let mut name = tr!("the park's own");
        let is_billed = !self.bands.is_empty();
        if self.bands.iter().any(|it| !repeats(it, &rates)) {
            (name, rates) = (tr!("the utility's bills"), self.rates());
        }
        Some(NamedTariff {
            name,
            rates,
            calendars,
            demand: table.and_then(|it| it.demand),
            capacity: capacity.or(table.and_then(|it| it.capacity)),
            capacity_charge: by_capacity,
            is_billed,
        })
    }

    /// A month of the year has the prices of its own bill, or else those of the latest.
    fn rates(&self) -> CalendarTariff {
        let mut rates = CalendarTariff {
            months: [[0; 12]; 4],
            days: Vec::new(),
        };
        for month in 0..12 {
            let own = self.bands.iter().rfind(|it| it.month.0 % 12 == month);
            let bill = own.or(self.bands.last()).expect("a bill has prices");
            for kind in DayKind::ALL {
                rates.months[kind as usize][month as usize] = rates.days.len() as u8;
                rates.days.push(day_of(bill, month, kind));
            }
        }
        rates
    }
}

/// Whether a bill's workdays have the prices that a tariff has in its month.
fn repeats(bill: &UtilityLines, rates: &CalendarTariff) -> bool {
    let month = bill.month.0 % 12;
    let day = &rates.days[usize::from(rates.months[DayKind::Workday as usize][month as usize])];
    day_of(bill, month, DayKind::Workday).iter().all(|billed| {
        let own = day
            .iter()
            .find(|it| it.until_quarter >= billed.until_quarter);
        own.is_some_and(|it| it.price.0.abs_diff(billed.price.0) <= SAME_PRICE)
    })
}

/// Each quarter hour at a bill's prices, in a month of the year from 0. A bill that has no hours
/// for that month keeps its own, and a band that it lacks has the price of the nearest one.
fn day_of(bill: &UtilityLines, month: u32, kind: DayKind) -> Vec<PriceRange> {
    let has_hours = bill.windows.iter().any(|it| it.months & (1 << month) != 0);
    let month = if has_hours { month } else { bill.month.0 % 12 };
    let meter = MeterSetup {
        windows: bill.windows.clone(),
        ..MeterSetup::default()
    };

    let mut local = LocalQuarter::of(DeliveryInterval(0), 0);
    local.month = month as u8 + 1;
    let quarter = |quarter: u8| {
        local.quarter_of_day = quarter;
        let band = meter.band(local, kind);
        let priced = (0_u8..)
            .zip(bill.prices)
            .filter_map(|(band, it)| Some((band, it?)));
        let nearest = priced.min_by_key(|it| (it.0.abs_diff(band), it.0.abs_diff(FLAT_BAND)));
        PriceRange {
            until_quarter: quarter + 1,
            price: nearest.expect("the bill has a price").1,
        }
    };
    (0..DeliveryInterval::PER_DAY as u8).map(quarter).collect()
}

/// The park's first tariff. Later ones hold the prices of leases.
fn first_tariff(state: &State, at: DeliveryInterval) -> Option<CalendarTariff> {
    let records = state.price_schedule().records;
    let registry = &state.registry;
    let seasonal = registry.tariffs().iter().map(|((id, _), _)| *id);
    let by_calendar = registry
        .calendars()
        .tariffs()
        .iter()
        .map(|((id, _), _)| *id);

    match records.rates(seasonal.chain(by_calendar).min()?, at)? {
        Rates::Calendar(rates, _) => Some(rates.clone()),
        Rates::Seasonal(rates) => Some(for_all_days(rates)),
        Rates::Fixed(_) => None,
    }
}

fn for_all_days(tariff: &Tariff) -> CalendarTariff {
    let day = |season: &Season| {
        let range = |range: &BandRange| {
            let priced = season.prices.iter().find(|it| it.band == range.band)?;
            Some(PriceRange {
                until_quarter: range.until_quarter,
                price: priced.price,
            })
        };
        season.ranges.iter().filter_map(range).collect()
    };
    CalendarTariff {
        months: [tariff.months; 4],
        days: tariff.seasons.iter().map(day).collect(),
    }
}

/// The park's holidays, and for other years the published ones of its tariff's province.
fn calendars(state: &State, rates: &CalendarTariff) -> Vec<Calendar> {
    let published = resembling(rates).map_or_else(published::calendars, |it| it.calendars());
    let own = state
        .registry
        .calendars()
        .years()
        .iter()
        .map(|(_, it)| it.clone());
    let by_year = BTreeMap::from_iter(published.into_iter().chain(own).map(|it| (it.year, it)));
    by_year.into_values().collect()
}
