//! Converts an invoice from before the billing rules into the lines and form of a bill.

use super::Form;
use super::SettlementSummary;
use super::items::{Item, category};
use wattle_client::api::{Invoice, PointCharge};
use wattle_formats::bill::LineKind;
use wattle_market::settlement::PostingKind;

pub(super) fn energy(invoice: &Invoice, summary: &SettlementSummary) -> Vec<Item> {
    let mut items = Vec::new();
    for (kind, ways) in summary.energy.iter() {
        let (bought, sold) = match kind {
            PostingKind::Forward => (LineKind::ForwardBought, LineKind::ForwardSold),
            PostingKind::Pool => (LineKind::PoolBought, LineKind::PoolSold),
            PostingKind::Grid => (LineKind::GridEnergy, LineKind::FeedIn),
            PostingKind::Balancing => (LineKind::Shortfall, LineKind::Excess),
            PostingKind::Wheeling => (LineKind::Wheeling, LineKind::Wheeling),
            PostingKind::Replacement => (LineKind::Other, LineKind::Other),
        };
        let item = |kind, energy, amount| Item {
            entry: invoice.leaf,
            category: category(bought),
            ..Item::new(kind, energy, amount, invoice.vat_basis_points)
        };
        items.push(item(bought, ways.bought.energy, ways.bought.amount));
        items.push(item(sold, ways.sold.energy, ways.sold.amount));
        items.push(item(LineKind::TrueUp, 0, ways.corrected));
    }
    items.retain(|item| (item.energy, item.amount) != (0, 0));
    items
}

impl Form {
    /// An old invoice has one line for all sales to the grid, and charges its estimates.
    pub(super) fn of_legacy(invoice: &Invoice, summary: Option<&SettlementSummary>) -> Form {
        let estimated_charge = summary.map(|summary| {
            let is_estimated = |it: &&PointCharge| summary.estimated_demand.contains(&it.point);
            let points = invoice.points.iter().filter(is_estimated);
            points.map(|it| i128::from(it.demand.0)).sum::<i128>() - summary.estimates.credit
        });
        Form {
            leaf: invoice.leaf,
            export_line: LineKind::FeedIn,
            estimated_charge,
        }
    }
}
