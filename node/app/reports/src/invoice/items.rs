//! The lines of a bill, in whole fen.

use std::collections::BTreeSet;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{BillDetails, Invoice, PointCharge, RegisteredTariff, Registry};
use wattle_formats::bill::{LineKind, NoteLine, Section};
use wattle_formats::registration::ParticipantId;
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::invoice::vat_in_fen;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::moment;

use super::measure::Measure;
use crate::account::fen;
use crate::bands::{self, Bands};
use crate::labels::line_name;
use wattle_words::date::Date;

/// One line of a bill or note.
#[derive(Debug, Clone, Serialize)]
pub struct Item {
    /// What it is for.
    pub kind: LineKind,
    /// The metering point of a monthly charge.
    pub point: Option<PointId>,
    /// The time-of-use band, from 0 (sharp peak) to 4 (deep valley).
    pub band: Option<u8>,
    /// The first and last day of a price that applied for only a part of the month.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dates: Option<(Date, Date)>,
    /// Watt-hours.
    pub energy: i128,
    /// The tenant's part of the common areas and losses, if the line charges for that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shared_energy: Option<WattHours>,
    /// The billed demand in watts.
    pub demand_w: Option<i128>,
    /// The occupied and total intervals of the month, if the charge is prorated.
    pub prorated: Option<(u32, u32)>,
    /// The tariff's price per kWh, or per kW of demand. Lines at varying prices have none.
    pub price: Option<Price>,
    /// Nano-yuan in whole fen, including VAT; positive if the customer pays.
    pub amount: i128,
    /// Whether the customer is the seller.
    pub is_sale: bool,
    /// The VAT rate.
    pub vat_basis_points: u32,
    /// The quantity and the price that the bill prints.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) measure: Option<Measure>,
    /// Whether it is a share whose rate can still change.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_provisional: bool,
    /// The amount in the ledger, which rules before billing do not round.
    #[serde(skip)]
    pub(super) posted: i128,
    #[serde(skip)]
    pub(super) entry: u64,
    /// The `item` column of the CSV format.
    #[serde(skip)]
    pub(super) category: &'static str,
}

/// The VAT included in an amount of whole fen.
pub(crate) fn vat(gross: i128, basis_points: u32) -> i128 {
    let gross = Money(gross.try_into().unwrap_or(i64::MAX));
    vat_in_fen(gross, basis_points).0.into()
}

impl Item {
    pub(crate) fn new(kind: LineKind, energy: i128, amount: i128, vat_basis_points: u32) -> Item {
        Item {
            kind,
            point: None,
            band: None,
            dates: None,
            energy,
            shared_energy: None,
            demand_w: None,
            prorated: None,
            price: None,
            amount,
            is_sale: kind.section() == Section::Sales,
            vat_basis_points,
            measure: None,
            is_provisional: false,
            posted: amount,
            entry: 0,
            category: category(kind),
        }
    }

    pub(crate) fn of_note(line: &NoteLine) -> Item {
        Item::new(
            line.kind,
            line.energy.0.into(),
            line.amount.0.into(),
            line.vat_bp,
        )
    }

    /// The energy behind a valley deduction, whose price is the amount deducted per kWh.
    pub(super) fn deducted_energy(&self) -> Option<i128> {
        let price = self
            .price
            .filter(|_| self.kind == LineKind::ValleyDeduction)?;
        self.amount.checked_div(price.0.into())
    }

    /// The energy that changed hands. Surcharges repeat the energy of other lines.
    pub fn delivered(&self) -> i128 {
        match self.kind {
            LineKind::Wheeling
            | LineKind::Steps
            | LineKind::PowerFactor
            | LineKind::Losses
            | LineKind::CapRefund => 0,
            _ => self.energy,
        }
    }

    /// The description in the current language.
    pub fn label(&self) -> String {
        let name = match self.shared_energy {
            Some(_) if self.is_provisional => tr!("Shared energy, provisional"),
            Some(_) => tr!("Shared energy"),
            None => line_name(self.kind),
        };
        let label = match (self.band, self.point) {
            (Some(band), _) => tr!("{name}, {0}", bands::name(band), name),
            (_, Some(point)) => tr!("{name}, point {0}", point.0, name),
            _ => name,
        };
        match self.dates {
            Some((first, last)) => tr!("{0} ({1} to {2})", label, first, last),
            None => label,
        }
    }
}

pub(super) fn category(kind: LineKind) -> &'static str {
    use LineKind as Kind;
    match kind {
        Kind::GridEnergy
        | Kind::TrueUp
        | Kind::FeedIn
        | Kind::Export
        | Kind::SalesTrueUp
        | Kind::ValleyDeduction => "grid",
        Kind::SupplyBought | Kind::SupplySold => "contract",
        Kind::ForwardBought | Kind::ForwardSold => "forward",
        Kind::PoolBought | Kind::PoolSold => "pool",
        Kind::Shortfall | Kind::Excess => "balancing",
        Kind::Wheeling => "wheeling",
        Kind::Demand | Kind::Capacity => "demand",
        Kind::Steps => "steps",
        Kind::PowerFactor => "power_factor",
        Kind::Overrun => "overrun",
        Kind::Losses => "losses",
        Kind::CapRefund => "cap_refund",
        Kind::Fee => "fee",
        Kind::Other | Kind::LateFee | Kind::WriteOff => "other",
    }
}

/// All lines of a bill. `lines` builds them from each point's monthly charges. `None` if they do
/// not add up to its total.
pub(super) fn of(
    invoice: &Invoice,
    lines: impl FnOnce(Vec<Item>) -> Option<Vec<Item>>,
    registry: &Registry,
    participant: ParticipantId,
    first: DeliveryInterval,
    last: DeliveryInterval,
    offset: i16,
) -> Option<Vec<Item>> {
    let is_shared = registry
        .capacity
        .as_ref()
        .is_some_and(|it| it.at(first).is_some());
    let demand = if is_shared {
        LineKind::Capacity
    } else {
        LineKind::Demand
    };
    let monthly: Vec<Item> = invoice
        .points
        .iter()
        .flat_map(|point| monthly(point, demand, invoice.vat_basis_points))
        .collect();
    let mut items = lines(monthly)?;
    for item in &mut items {
        match (item.kind, item.price) {
            (LineKind::Demand, _) => {
                let mut shares = invoice
                    .billing
                    .iter()
                    .flat_map(|details| &details.occupancy);
                let share =
                    shares.find(|it| Some(it.point) == item.point && it.occupied < it.intervals);
                item.prorated = share.map(|it| (it.occupied, it.intervals));
                let mut points = item
                    .point
                    .into_iter()
                    .chain(invoice.points.iter().map(|it| it.point));
                let prices = points
                    .next()
                    .and_then(|point| registry.month_prices(point, (first, last)));
                item.price = prices.map(|prices| Price(prices.demand));
            }
            (LineKind::GridEnergy, Some(price)) => {
                let month = (invoice.month, first, last);
                let neighbors = || neighboring_band(price, registry, participant, month, offset);
                item.band = band(price, registry, participant, month).or_else(neighbors);
                let date = |at: DeliveryInterval| Date::of(at.start(), offset);
                item.dates = price_period(price, (registry, participant), month)
                    .map(|it| (date(it.first), date(it.last)));
            }
            _ => {}
        }
    }
    let posted: i128 = items.iter().map(|item| item.posted).sum();
    (posted == invoice.total().0.into()).then_some(items)
}

/// The band of a price, if all the customer's tariffs in the month agree on it.
pub(crate) fn band(
    price: Price,
    registry: &Registry,
    participant: ParticipantId,
    (month, first, last): (LocalMonth, DeliveryInterval, DeliveryInterval),
) -> Option<u8> {
    let used = versions((registry, participant), IntervalRange::new(first, last));
    let all = used
        .filter_map(|(row, _)| Bands::of(row, registry).by_price(month))
        .filter(|bands| bands.len() > 1);
    let mut found: BTreeSet<u8> = all.filter_map(|bands| bands.get(&price).copied()).collect();
    found.pop_first().filter(|_| found.is_empty())
}

/// The band of a price that only a neighboring month has, for a period that reaches into it.
fn neighboring_band(
    price: Price,
    registry: &Registry,
    participant: ParticipantId,
    (month, first, last): (LocalMonth, DeliveryInterval, DeliveryInterval),
    offset: i16,
) -> Option<u8> {
    registry.reading_rule(last)?;

    let neighbors = [month.0.checked_sub(1)?, month.0 + 1].map(LocalMonth);
    neighbors.into_iter().find_map(|other| {
        let (start, end) = moment::of_month(other, offset)?;
        band(
            price,
            registry,
            participant,
            (other, start.min(first), end.max(last)),
        )
    })
}

/// The part of a month in which a price applied, unless that is the whole month.
fn price_period(
    price: Price,
    customer: (&Registry, ParticipantId),
    (month, first, last): (LocalMonth, DeliveryInterval, DeliveryInterval),
) -> Option<IntervalRange> {
    let has_price = |row| {
        let days = DayKind::ALL
            .into_iter()
            .filter_map(|kind| bands::day(row, month, kind));
        days.flatten().any(|other| other == price)
    };
    let periods =
        versions(customer, IntervalRange::new(first, last)).filter(|(row, _)| has_price(row));
    let period = periods
        .map(|(_, period)| period)
        .reduce(IntervalRange::span)?;
    let points = customer
        .0
        .points
        .iter()
        .filter(|it| it.point.participant == customer.1);
    let start = points.map(|it| it.point.from).min()?.max(first);
    (period.first > start || period.last < last).then_some(period)
}

/// The versions of a customer's tariffs in a month, each with its part of the month.
fn versions(
    (registry, participant): (&Registry, ParticipantId),
    month: IntervalRange,
) -> impl Iterator<Item = (&RegisteredTariff, IntervalRange)> {
    let points = registry.points.iter().map(|it| &it.point);
    let points = points.filter(|point| point.participant == participant);
    let own: BTreeSet<_> = points
        .map(|point| registry.lease(point, month.last).tariff)
        .collect();
    let rows = registry
        .tariffs
        .iter()
        .filter(move |row| own.contains(&row.id));
    rows.filter_map(move |row| {
        let later = registry
            .tariffs
            .iter()
            .filter(|it| it.id == row.id && it.from > row.from);
        let end = later.map(|it| it.from.minus(1)).fold(month.last, Ord::min);
        let own = IntervalRange::new(row.from.max(month.first), end);
        (own.length() > 0).then_some((row, own))
    })
}

/// The ledger's own lines, with monthly charges split by point.
pub(super) fn billed(details: &BillDetails, monthly: &[Item]) -> Vec<Item> {
    let bill = &details.bill;
    let mut items = Vec::new();
    for line in &bill.lines {
        let vat_basis_points =
            [bill.purchases, bill.fees, bill.sales][line.kind.section() as usize].vat_bp;
        let mut parts = rounded(
            monthly
                .iter()
                .filter(|it| it.kind == line.kind)
                .cloned()
                .collect(),
        );
        if parts.is_empty()
            || parts.iter().map(|it| it.amount).sum::<i128>() != line.amount.0.into()
        {
            parts = vec![Item::new(
                line.kind,
                line.energy.0.into(),
                line.amount.0.into(),
                0,
            )];
        }
        let entry = details.leaf;
        items.extend(parts.into_iter().map(|part| Item {
            price: line.price,
            posted: part.amount,
            vat_basis_points,
            entry,
            ..part
        }));
    }
    items.sort_by_key(|item| (item.kind, std::cmp::Reverse(item.price)));
    items
}

/// Rounds lines so that they add up to their rounded sum, by largest remainder.
pub(super) fn rounded(mut items: Vec<Item>) -> Vec<Item> {
    let total = fen(items.iter().map(|item| item.posted).sum());
    items
        .iter_mut()
        .for_each(|item| item.amount = fen(item.posted));
    let missing =
        (total - items.iter().map(|item| item.amount).sum::<i128>()) / i128::from(Money::FEN.0);
    let mut nearest: Vec<&mut Item> = items.iter_mut().collect();
    nearest.sort_by_key(|item| (item.amount - item.posted) * missing.signum());
    for item in nearest.into_iter().take(missing.unsigned_abs() as usize) {
        item.amount += missing.signum() * i128::from(Money::FEN.0);
    }
    items
}

fn monthly(point: &PointCharge, demand: LineKind, vat_basis_points: u32) -> Vec<Item> {
    let item = |kind, amount: Money, entry| Item {
        point: Some(point.point),
        entry,
        ..Item::new(kind, 0, amount.0.into(), vat_basis_points)
    };
    let demand_w = Some(i128::from(point.need.0) * 4);
    let mut items = vec![
        Item {
            demand_w,
            ..item(demand, point.demand, point.leaf)
        },
        item(LineKind::Fee, point.fee, point.leaf),
    ];
    if let Some(grid) = point.grid {
        let more = [
            Item {
                energy: grid.energy.0.into(),
                ..item(LineKind::Steps, grid.steps, grid.leaf)
            },
            item(LineKind::PowerFactor, grid.power_factor, grid.leaf),
            item(LineKind::Overrun, grid.overrun, grid.leaf),
        ];
        items.extend(more.into_iter().filter(|item| item.amount != 0));
    }
    items
}
