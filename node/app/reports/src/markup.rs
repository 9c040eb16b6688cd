//! What each tenant paid for grid energy, compared with the utility's average price.

use serde::Serialize;
use tr::tr;
use wattle_client::api::{ChargeKind, ClosedMonth};
use wattle_formats::bill::LineKind;
use wattle_formats::billing::UtilityBill;
use wattle_formats::books::{GridPurchases, average_price};
use wattle_formats::registration::ParticipantId;
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::shown;

use crate::account::{Customer, EntryKind};
use crate::invoice::Bill;
use crate::sheet::{Cell, Sheet};

/// A month's resale prices in micro-yuan per kWh, including VAT.
#[derive(Debug, Serialize)]
pub struct Markup {
    /// Utility charges before export credits, divided by imports. `None` without a utility bill.
    pub utility_price: Option<i128>,
    /// The markup above which a tenant is marked, in basis points.
    pub limit_bp: u32,
    /// Tenants who bought grid energy.
    pub tenants: Vec<TenantMarkup>,
}

/// One tenant's grid purchases, after refunds and notes.
#[derive(Debug, Serialize)]
pub struct TenantMarkup {
    /// The participant ID.
    pub participant: ParticipantId,
    /// The legal name.
    pub name: String,
    /// Grid energy sold to the tenant, in Wh.
    pub energy: i128,
    /// Energy, demand and other grid charges, in nano-yuan.
    pub paid: i128,
    /// Fixed fees, in nano-yuan.
    pub fees: i128,
    /// `paid` divided by `energy`.
    pub price: i128,
    /// The markup in basis points.
    pub markup_bp: Option<i128>,
    /// The markup including fixed fees, in basis points.
    pub with_fees_bp: Option<i128>,
    /// Whether either markup exceeds the limit.
    pub above_limit: bool,
}

/// Divides by a positive number, rounding halves away from zero.
pub(crate) fn divide(value: i128, by: i128) -> i128 {
    (2 * value + value.signum() * by) / (2 * by)
}

impl Markup {
    /// Compares bills with the utility's bill and its credit for exports.
    pub fn of(
        customers: &[Customer],
        bills: &[Bill],
        utility: Option<(&UtilityBill, Money)>,
        limit_bp: u32,
    ) -> Markup {
        let utility_price = utility.and_then(|(bill, exports)| {
            average_price(
                i128::from(bill.amount.0) + i128::from(exports.0),
                bill.imported.0.into(),
            )
        });
        let tenant = |bill: &Bill| {
            let customer = customers
                .iter()
                .find(|it| it.id == bill.participant && !it.is_landlord)?;
            let grid = purchases(customer, bill);
            let [markup_bp, with_fees_bp] =
                [grid, grid.with_fees()].map(|it| it.markup_bp(utility_price?));
            Some(TenantMarkup {
                participant: customer.id,
                name: customer.party.legal_name.clone(),
                energy: grid.energy,
                paid: grid.paid,
                fees: grid.fees,
                price: grid.price()?,
                markup_bp,
                with_fees_bp,
                above_limit: markup_bp.max(with_fees_bp) > Some(limit_bp.into()),
            })
        };
        Markup {
            utility_price,
            limit_bp,
            tenants: bills.iter().filter_map(tenant).collect(),
        }
    }

    /// One row for each tenant.
    pub fn sheet(&self) -> Sheet {
        let row = |tenant: &TenantMarkup| {
            vec![
                Cell::text(&tenant.name),
                Cell::Number(tenant.energy, 3),
                Cell::yuan(tenant.paid),
                Cell::Number(tenant.price, 6),
                Cell::optional(self.utility_price, 6),
                Cell::optional(tenant.markup_bp, 2),
                Cell::yuan(tenant.fees),
                Cell::optional(tenant.with_fees_bp, 2),
                Cell::Number(self.limit_bp.into(), 2),
                Cell::Text(if tenant.above_limit {
                    tr!("above the limit")
                } else {
                    String::new()
                }),
            ]
        };
        Sheet {
            title: tr!("Markup on grid energy"),
            header: vec![
                tr!("Customer"),
                tr!(">Grid kWh sold"),
                tr!(">Grid charges"),
                tr!(">Tenant's price"),
                tr!(">Utility's price"),
                tr!(">Markup %"),
                tr!(">Fees"),
                tr!(">With fees %"),
                tr!(">Limit %"),
                tr!("Remark"),
            ],
            rows: self.tenants.iter().map(row).collect(),
        }
    }
}

/// The grid purchases on a bill and its notes.
fn purchases(customer: &Customer, bill: &Bill) -> GridPurchases {
    let mut sums = GridPurchases::default();
    let mut add = |kind, energy, amount| sums.add_line(kind, energy, amount);
    bill.items
        .iter()
        .for_each(|item| add(item.kind, item.energy, item.amount));
    for entry in customer
        .entries
        .iter()
        .filter(|entry| entry.month == Some(bill.month()))
    {
        match &entry.kind {
            EntryKind::Note(issued) => {
                for line in &issued.note.lines {
                    add(line.kind, line.energy.0.into(), line.amount.0.into());
                }
            }
            EntryKind::Adjustment(ChargeKind::Resale) => add(LineKind::CapRefund, 0, entry.amount),
            _ => {}
        }
    }
    sums
}

/// The park's price per kWh bought and the tenants' price per kWh sold, before refunds. Money for
/// exports is in both sums, so a month with exports has no such price.
pub fn grid_text(month: &ClosedMonth) -> Option<String> {
    let bill = month
        .bill
        .as_ref()
        .filter(|bill| bill.imported.0 > 0 && bill.exported.0 == 0)?;
    let net = (month.collected, WattHours(-month.net.0));
    let (revenue, sold) = month
        .resale
        .map_or(net, |resale| (resale.paid, resale.sold));
    let price = |sum: Money, energy: i64| {
        (energy > 0).then(|| Price(sum.0.saturating_add(energy / 2) / energy))
    };
    let paid = price(bill.amount, bill.imported.0)?;
    let collected = price(revenue, sold.0)?;
    let part = shown::share(i128::from(collected.0) - i128::from(paid.0), paid.0.into());
    let part = part.map_or_else(String::new, |part| {
        let sign = if part < 0 { "-" } else { "+" };
        format!(" ({sign}{})", shown::percent(part.abs()))
    });
    Some(tr!(
        "{0}: for grid energy, the park paid {1} and tenants paid {2}{3}",
        month.month,
        shown::unit_price(paid),
        shown::unit_price(collected),
        part
    ))
}
