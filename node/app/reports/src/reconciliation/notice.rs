//! The notice of a closed month, which the office pins up or sends to all tenants.

use tr::tr;
use wattle_formats::books::Reconciliation;
use wattle_words::document::{Block, Document};
use wattle_words::shown;

use super::balances;
use crate::shared_energy;
use wattle_words::date::Date;

/// What a notice states besides the month's totals.
#[derive(Debug, Clone, Default)]
pub struct NoticeDetails {
    /// The landlord's legal name.
    pub issuer: String,
    /// The day of issue.
    pub date: Date,
    /// Each version of the park's tariffs in the month, with its band prices.
    pub prices: Vec<(String, String)>,
}

/// The notice with its band prices, its issuer and its date.
pub fn issued_notice(month: &Reconciliation, park_name: &str, details: NoticeDetails) -> Document {
    let mut document = notice(month, park_name);
    let issue = [
        (tr!("Issued by"), details.issuer),
        (tr!("Date"), details.date.to_string()),
    ];
    document.push(Block::Fields(
        details.prices.into_iter().chain(issue).collect(),
    ));
    document
}

/// Lays out the park's totals from a reconciliation on one page. It names no participant.
pub fn notice(month: &Reconciliation, park_name: &str) -> Document {
    let mut document = Document::new(tr!("Electricity notice for {}", month.month));
    document.text(park_name.to_owned());
    let bill = month.utility_bill.as_ref();
    let prices = &month.prices;
    let figures = [
        (
            tr!("Utility price, CNY/kWh"),
            prices.utility.map(shown::average),
        ),
        (
            tr!("Price charged, CNY/kWh"),
            prices.charged.map(shown::average),
        ),
    ];
    let figures = figures.map(|(label, it)| (label, it.unwrap_or_else(|| tr!("unknown"))));
    document.push(Block::Figures(figures.into()));
    document.heading(tr!("Utility bill"));
    match bill {
        Some(bill) => document.push(Block::Fields(vec![
            (tr!("Number of the utility bill"), bill.reference.clone()),
            (tr!("Imported from the grid"), shown::energy(bill.imported)),
            (
                tr!("Exported to the grid"),
                month
                    .billed_export()
                    .map_or_else(|| tr!("not stated"), shown::energy),
            ),
            (tr!("Amount"), shown::amount(bill.amount)),
        ])),
        None => document.text(tr!("The utility bill is not recorded.")),
    }
    document.table(balances::energy(&month.energy));
    match &month.shared_energy {
        Some(shared) => {
            document.table(shared_energy::table(shared));
            document.text(shared_energy::rate_formula(shared));
        }
        None => document.text(tr!("No shared energy was calculated for this month.")),
    }
    document.notes([
        tr!(
            "The price charged is the average for all tenants' grid energy. It includes demand \
             charges, shared energy and VAT. Your own prices are on your bill."
        ),
        tr!("Corrections are included, except in the shared energy, which is as it was billed."),
    ]);
    document
}
