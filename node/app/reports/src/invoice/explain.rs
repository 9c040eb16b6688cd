//! How each line of a bill is calculated, and which intervals contribute to it.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::bill::{LineKind, Section};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::Money;
use wattle_words::{moment, shown};

use super::measure::Measure;
use super::{Bill, Item};
use crate::usage::{Charge, Period, Usage};

/// A line of a bill with its calculation, in the current language.
#[derive(Debug, Clone)]
pub struct Line<'a> {
    /// The line.
    pub item: &'a Item,
    /// Its quantity times its price.
    pub formula: String,
    /// Where the quantity comes from.
    pub basis: Basis,
}

/// The source of a line's quantity.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Basis {
    /// A sum over settled intervals: see [`Bill::breakdown`].
    Intervals,
    /// The interval of the peak demand.
    Peak(DeliveryInterval),
    /// Other lines of the bill.
    Lines(&'static [LineKind]),
    /// Estimates on earlier bills.
    Months(Vec<LocalMonth>),
    /// The lease, or a value that the office entered.
    Terms,
}

/// The days or intervals that make up a line.
#[derive(Debug, Clone)]
pub struct Breakdown {
    /// Each contribution, and whether it includes estimates.
    pub rows: Vec<(Period, Charge, bool)>,
    /// Their sum.
    pub total: Charge,
}

impl Charge {
    /// The price per kWh. `≈` marks an average.
    pub fn unit_price(&self) -> String {
        let sign = if self.kind.section() == Section::Sales {
            -1
        } else {
            1
        };
        rate(sign * self.amount, self.energy)
    }

    /// The quantity times the price.
    pub fn formula(&self) -> String {
        per_kwh(self.energy, &self.unit_price())
    }
}

fn per_kwh(energy: i128, price: &str) -> String {
    tr!("{0} kWh × {1} CNY/kWh", shown::kwh(energy), price)
}

/// Nano-yuan per Wh or W, as CNY per kWh or kW.
fn rate(amount: i128, quantity: i128) -> String {
    let text = |decimals| {
        shown::decimal(
            amount * quantity.signum(),
            quantity.abs() * 1_000_000,
            decimals,
        )
    };
    match quantity {
        0 => "–".to_owned(),
        _ if amount % (quantity * 100) == 0 => text(4),
        _ if amount % quantity == 0 => text(6),
        _ => format!("≈{}", text(4)),
    }
}

impl Item {
    /// Identifies the line within its bill, even when a draft changes.
    pub fn key(&self) -> String {
        let kind = serde_json::to_value(self.kind).unwrap_or_default();
        let kind = kind.as_str().unwrap_or_default();
        match (self.point, self.price) {
            (Some(point), _) => format!("{kind}.{}", point.0),
            (_, Some(price)) => format!("{kind}.{}", price.0),
            _ => kind.to_owned(),
        }
    }

    fn formula(&self) -> String {
        let whole = || format!("1 × {}", shown::money(self.amount));
        self.measure.map_or_else(whole, Measure::formula)
    }

    fn charge(&self, (energy, amount): (i128, i128)) -> Charge {
        Charge {
            kind: self.kind,
            price: self.price,
            energy,
            amount,
        }
    }

    /// What the line is for.
    pub fn meaning(&self) -> String {
        use LineKind as Kind;
        match self.kind {
            Kind::GridEnergy => tr!("Energy that the grid supplied, at the retail price."),
            Kind::SupplyBought | Kind::SupplySold => {
                tr!("Solar energy delivered under a contract, at the contract price.")
            }
            Kind::ForwardBought | Kind::ForwardSold => {
                tr!("Your filled orders, netted within each interval.")
            }
            Kind::PoolBought | Kind::PoolSold => {
                tr!("Automatic trades with your neighbors, at each interval's pool price.")
            }
            Kind::Shortfall => tr!(
                "The part of your filled orders that your surplus did not cover. Solar contracts \
                 take their share of the surplus first."
            ),
            Kind::Excess => {
                tr!("The part of your filled orders that your meters did not record.")
            }
            Kind::Wheeling => tr!("The network charge on energy bought within the park."),
            Kind::FeedIn | Kind::Export => tr!("Surplus energy that was not sold within the park."),
            Kind::TrueUp | Kind::SalesTrueUp => {
                tr!("The difference between earlier estimates and the meter's next reading.")
            }
            Kind::Demand => {
                tr!("Your highest average power in any 15-minute interval of the month.")
            }
            Kind::Capacity => tr!(
                "Your share of the park's capacity or demand charge, by your kVA. Demand above \
                 105% of the contract increases the share."
            ),
            Kind::Steps => tr!("Surcharges on grid energy above the monthly tier thresholds."),
            Kind::PowerFactor => {
                tr!("Your share of the utility's power factor adjustment, by grid energy.")
            }
            Kind::Overrun => tr!(
                "Your share of the utility's excess demand charge, by your demand above 105% \
                 of your contracted power."
            ),
            Kind::Losses => tr!("A percentage of your grid energy cost, for distribution losses."),
            Kind::CapRefund => tr!(
                "The park collected more than the resale cap allows. The excess is refunded \
                 in proportion to what each tenant paid above the allowed price, or before the \
                 lease rules to all that each paid."
            ),
            Kind::Fee => tr!("A fixed monthly fee for each metering point."),
            Kind::ValleyDeduction => tr!(
                "Solar energy that stayed in the park while the retail price was below the \
                 feed-in price earns only the retail price."
            ),
            Kind::Other | Kind::LateFee | Kind::WriteOff => {
                tr!("Intervals whose final settlement is on hold, at their initial amounts.")
            }
        }
    }
}

impl Bill {
    /// Whether the month is not closed yet.
    pub fn is_draft(&self) -> bool {
        self.draft.is_some()
    }

    /// The intervals that the bill covers. Trades can lie outside the tenancy.
    pub fn intervals(&self, registry: &Registry) -> (DeliveryInterval, DeliveryInterval) {
        let (first, last) =
            moment::of_month(self.month(), self.utc_offset_minutes).unwrap_or(self.period);
        (
            first.max(registry.month_close_from.unwrap_or_default()),
            self.draft.map_or(last, |it| it.last),
        )
    }

    /// The lines that are not zero.
    pub fn lines(&self, _registry: &Registry) -> Vec<Line<'_>> {
        self.explained_lines()
    }

    pub(super) fn explained_lines(&self) -> Vec<Line<'_>> {
        let mut items: Vec<_> = self
            .items
            .iter()
            .filter(|it| (it.energy, it.amount) != (0, 0))
            .collect();
        items.sort_by_key(|item| item.kind.section());
        let line = |item| Line {
            item,
            formula: item.formula(),
            basis: self.basis(item),
        };
        items.into_iter().map(line).collect()
    }

    /// The sum of the lines of some kinds.
    pub fn sum_of(&self, kinds: &[LineKind]) -> i128 {
        self.items
            .iter()
            .filter(|it| kinds.contains(&it.kind))
            .map(|it| it.amount)
            .sum()
    }

    pub(super) fn basis(&self, item: &Item) -> Basis {
        use LineKind as Kind;
        let details = self.invoice.billing.iter();
        match item.kind {
            Kind::Demand | Kind::Capacity | Kind::Overrun => {
                let mut shares = details.flat_map(|it| &it.occupancy);
                let is_entered =
                    shares.any(|it| Some(it.point) == item.point && it.entered_w.is_some());
                let point = self
                    .invoice
                    .points
                    .iter()
                    .find(|it| Some(it.point) == item.point);
                point
                    .filter(|it| !is_entered && it.need.0 > 0)
                    .map_or(Basis::Terms, |it| Basis::Peak(it.at))
            }
            Kind::TrueUp | Kind::SalesTrueUp => {
                let since = details.flat_map(|it| &it.true_ups).map(|it| it.since).min();
                let first = since.map_or(self.month().0 - 1, |at| {
                    LocalMonth::of(at, self.utc_offset_minutes).0
                });
                Basis::Months((first..self.month().0).map(LocalMonth).collect())
            }
            Kind::Steps | Kind::PowerFactor => Basis::Lines(&[Kind::GridEnergy]),
            Kind::Losses => Basis::Lines(&[Kind::GridEnergy, Kind::TrueUp]),
            Kind::CapRefund => Basis::Lines(&[
                Kind::GridEnergy,
                Kind::Shortfall,
                Kind::TrueUp,
                Kind::Demand,
                Kind::Capacity,
                Kind::Steps,
                Kind::PowerFactor,
                Kind::Overrun,
                Kind::Losses,
            ]),
            Kind::Fee | Kind::Other | Kind::LateFee | Kind::WriteOff => Basis::Terms,
            _ => Basis::Intervals,
        }
    }

    /// What each part of a month or day contributes to a line.
    pub fn breakdown(&self, item: &Item, usage: &Usage) -> Breakdown {
        let belongs = |charge: &&Charge| {
            let kind = match charge.kind {
                LineKind::Export => self.form.export_line,
                other => other,
            };
            let has_line = self
                .items
                .iter()
                .any(|it| (it.kind, it.price) == (kind, charge.price));
            (kind, charge.price.filter(|_| has_line)) == (item.kind, item.price)
        };
        let sum = |charges: &[Charge]| {
            let own = charges.iter().filter(belongs);
            item.charge(own.fold((0, 0), |sum, it| (sum.0 + it.energy, sum.1 + it.amount)))
        };
        let rows = usage
            .settled()
            .map(|(period, it)| (period, sum(&it.charges), it.estimated > 0));
        Breakdown {
            rows: rows
                .filter(|(_, it, _)| (it.energy, it.amount) != (0, 0))
                .collect(),
            total: sum(&usage.total.charges),
        }
    }
}

impl Breakdown {
    /// The part of a line that a month's intervals do not explain, beyond rounding.
    pub fn remainder(&self, item: &Item) -> Option<i128> {
        Some(item.amount - self.total.amount).filter(|it| it.abs() > Money::FEN.0.into())
    }
}
