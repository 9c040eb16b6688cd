//! Billing inputs: the registrar's terms for closing a month, and the utility bill that the
//! treasurer records.

use crate::limits::REGISTER_MAX;
use crate::registration::{ParticipantId, is_name};
use crate::rejection::Rejection;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::invoice::MonthPrices;
use wattle_market::units::{Money, WattHours};

/// The largest absolute amount of a utility bill: a billion yuan.
pub(crate) const BILL_AMOUNT_MAX: Money = Money(1_000_000_000 * Money::YUAN.0);

/// Billing terms used at month close.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct MonthCloseTerms {
    /// Demand price, fixed fee and VAT rate.
    pub prices: MonthPrices,
    /// The owner of the residue: the surplus or shortfall between grid charges collected and the
    /// utility bill.
    pub residue_owner: ParticipantId,
}

/// The utility's bill for a month.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct UtilityBill {
    /// Energy imported, as metered by the utility.
    pub imported: WattHours,
    /// Energy exported, as metered by the utility.
    pub exported: WattHours,
    /// Amount payable by the park; negative for a credit.
    pub amount: Money,
    /// The bill's number: 1 to 64 bytes.
    pub reference: String,
}

impl UtilityBill {
    /// Checks that the reference is valid and that the energy and amount are in range.
    pub fn check(&self) -> Result<(), Rejection> {
        if !is_name(&self.reference) {
            return Err(Rejection::BadName);
        }
        let energies = [self.imported, self.exported];
        let in_bounds = energies
            .iter()
            .all(|energy| (0..REGISTER_MAX).contains(&energy.0));
        let most = BILL_AMOUNT_MAX.0;
        if !in_bounds || !(-most..=most).contains(&self.amount.0) {
            return Err(Rejection::BillInvalid);
        }
        Ok(())
    }
}

/// A participant's details for bills and tax invoices. Each text has at most 256 bytes.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Party {
    /// The registered company name.
    pub legal_name: String,
    /// The taxpayer identification number.
    pub tax_id: String,
    /// The postal address.
    pub address: String,
    /// The bank's name.
    pub bank: String,
    /// The account number.
    pub bank_account: String,
    /// Days from a bill's date until it is due.
    pub payment_days: Option<u16>,
}

/// The start of the reference of a deposit or a reversed payment that enters an opening balance.
pub const OPENING_BALANCE: &str = "#opening";
