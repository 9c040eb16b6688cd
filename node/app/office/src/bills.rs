//! A month's bills as a list, whether draft or final.

use std::collections::BTreeMap;

use wattle_client::api::{DraftMonth, Invoice};
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_market::invoice::round_to_fen;
use wattle_market::units::Money;
use wattle_reports::account::{Customer, bill_number};
use wattle_reports::trading::has_sellers;

use crate::Park;

/// The bills of one month. Amounts are nano-yuan in whole fen.
#[derive(Debug)]
pub struct BillList {
    /// The month.
    pub month: LocalMonth,
    /// One row per bill.
    pub rows: Vec<BillRow>,
    /// The sum of the bills that tenants pay.
    pub charged: i128,
    /// The sum of the bills in tenants' favor, as a positive amount.
    pub credited: i128,
}

/// One bill.
#[derive(Debug)]
pub struct BillRow {
    /// The customer.
    pub participant: ParticipantId,
    /// Their registered name.
    pub name: String,
    /// Their legal name.
    pub legal_name: String,
    /// The bill number.
    pub number: String,
    /// The bill total.
    pub total: i128,
    /// The total of the previous month's final bill.
    pub previous: Option<i128>,
}

impl BillList {
    /// Lists the bills of the draft, or else the final ones.
    pub fn of(month: LocalMonth, customers: &[Customer], draft: Option<&DraftMonth>) -> BillList {
        let drafts = draft.iter().flat_map(|month| &month.bills);
        let drafts: BTreeMap<_, _> = drafts
            .map(|it| (it.bill.participant, it.bill.total))
            .collect();
        let fen = |amount: Money| i128::from(round_to_fen(amount.0.into()).unwrap_or(amount).0);

        let row = |customer: &Customer| {
            let total = |month| invoice(customer, month).map(Invoice::total);
            Some(BillRow {
                participant: customer.id,
                name: customer.name.clone(),
                legal_name: customer.party.legal_name.clone(),
                number: bill_number(month, customer.id),
                total: fen(drafts.get(&customer.id).copied().or(total(month))?),
                previous: total(LocalMonth(month.0.saturating_sub(1))).map(fen),
            })
        };

        let rows: Vec<_> = customers.iter().filter_map(row).collect();
        let landlord = customers.iter().find(|it| it.is_landlord).map(|it| it.id);
        let tenants = || rows.iter().filter(|row| Some(row.participant) != landlord);
        BillList {
            month,
            charged: tenants().map(|row| row.total.max(0)).sum(),
            credited: tenants().map(|row| -row.total.min(0)).sum(),
            rows,
        }
    }

    /// Leaves out the landlord's bill to itself, unless the park has a market in which it trades.
    #[must_use]
    pub fn for_office(mut self, customers: &[Customer], park: Park<'_>) -> BillList {
        let landlord = customers.iter().find(|customer| customer.is_landlord);
        if let Some(landlord) = landlord
            && !has_sellers(park.registry, park.now)
        {
            self.rows.retain(|row| row.participant != landlord.id);
        }
        self
    }
}

/// Identifies what the office reviewed: every line of every bill, and the utility bill.
pub fn fingerprint(draft: &DraftMonth) -> Hash {
    let bills: Vec<_> = draft.bills.iter().map(|it| &it.bill).collect();
    let content = (draft.status.month, &draft.status.utility_bill, bills);
    sha256(&[&serde_json::to_vec(&content).expect("bills serialize")])
}

/// A customer's invoice for a month.
pub(crate) fn invoice(customer: &Customer, month: LocalMonth) -> Option<&Invoice> {
    let mut invoices = customer.invoices.invoices.iter();
    invoices.find(|invoice| invoice.month == month)
}
