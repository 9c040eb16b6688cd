//! The reconciliation of a month: three balances and their checks
//! (docs/reference/reconciliation.md).

pub(super) mod bands;
pub(super) mod bill_check;
pub(super) mod change;
pub(super) mod check;
mod credibility;
pub(super) mod inputs;
pub(super) mod limits;
pub(super) mod listed;
pub(super) mod overcharge;
pub(super) mod reading_period;

use crate::billing::UtilityBill;
use crate::books::{Emissions, Observed, SolarAccount};
use crate::derived::Dispute;
use crate::record::{LossBalance, Override, SharedEnergy};
use crate::registration::ParticipantId;
use bill_check::BillCheck;
use change::Change;
use check::{Check, CheckCode, CheckOutcome};
use listed::ListedChange;
use overcharge::{Overcharge, ResaleLimit};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use wattle_market::interval::LocalMonth;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};

/// One month, restated. Amounts include VAT.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reconciliation {
    /// The month.
    pub month: LocalMonth,
    /// The park's offset from UTC.
    #[serde(default)]
    pub utc_offset_minutes: i16,
    /// Whether it is calculated from a draft.
    pub is_draft: bool,
    /// The utility's bill, if it is recorded.
    pub utility_bill: Option<UtilityBill>,
    /// The meters against the grid connection.
    pub energy: EnergyBalance,
    /// The import on which the park's CO₂ rests.
    #[serde(default)]
    pub grid_import: Observed<WattHours>,
    /// The emissions of that import. Older stored copies have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub emissions: Option<Emissions>,
    /// The solar energy. Older stored copies and a month before the billing rules have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub solar: Option<SolarAccount>,
    /// The common areas and losses that the tenants shared, as the office calculated them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared_energy: Option<SharedEnergy>,
    /// The lines of the utility bill, if the office has recorded any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub utility_lines: Option<crate::record::UtilityLines>,
    /// The account of shared losses. A closed month has the one that the office recorded. A draft
    /// has what its readings give, with nothing shared yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loss_balance: Option<LossBalance>,
    /// The bills against the utility bill.
    pub money: MoneyBalance,
    /// The prices of grid energy.
    pub prices: ResalePrices,
    /// Each account from the previous close to this one.
    pub receivables: Vec<Receivable>,
    /// The payouts of that time. The latest closed month also lists those since its close.
    pub payouts: Vec<Payout>,
    /// Disputes about the month or filed in that time, unless an answer or a credit note followed.
    pub open_disputes: Vec<Dispute>,
    /// Changes that office browsers signed since the previous close, or that start in the month.
    #[serde(default)]
    pub browser_changes: Vec<Change>,
    /// What each tenant paid above the limit on resale prices. Older stored copies lack it.
    #[serde(default)]
    pub overcharge: Option<Overcharge>,
    /// The notes, reversed utility bills, changed opening balances and meter replacements.
    #[serde(default)]
    pub listed_changes: Vec<ListedChange>,
    /// Who signed each of the listed changes; null if it was automatic or is unknown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub listed_signers: Vec<Option<listed::ChangeSigner>>,
    /// Whether registers at both ends of the month give the energy of any meter.
    #[serde(default)]
    pub is_read_at_ends: bool,
    /// Whether a hand-read meter that was in use has no closing reading.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unread_meter: bool,
    /// Whether it is the draft of the first reading period, and nobody has stated when that began.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_assumed_opening: bool,
    /// What its hand readings cover, under a reading rule.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reading_period: Option<reading_period::ReadingPeriod>,
    /// The checks, by code and subject.
    pub checks: Vec<Check>,
    /// Each draft bill against its registers and lease. A closed month has none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub bills: Vec<BillCheck>,
    /// What does not fit the hours of the utility's bands, if it matters. A closed month has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub misplaced_energy: Option<bands::MisplacedEnergy>,
    /// The latest demand, in watts, of each point that has one only from an earlier month. A closed
    /// month has none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_demands: Vec<(PointId, u32)>,
    /// Warnings about the draft's inputs that the approval overrode.
    pub overridden_warnings: Vec<Override>,
    /// The version of the limits.
    pub limits: u16,
}

/// What measured the park's exchange with the grid.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GridSource {
    /// The main meters, read at both ends of the month.
    MainMeter,
    /// The main meters, prorated between readings on other days.
    MainMeterProrated,
    /// The utility bill, which is used if main meter readings are missing.
    UtilityBill,
}

/// A month's energy.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnergyBalance {
    /// The source of `imported`; null if that is unknown.
    pub source: Option<GridSource>,
    /// The import from the grid.
    pub imported: Option<WattHours>,
    /// The export to the grid; null if nothing measured it, and the park may have exported.
    pub exported: Option<WattHours>,
    /// The source of `exported`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub export_source: Option<GridSource>,
    /// The purchases less sales of all metering points.
    pub net_use: WattHours,
    /// The generation; null before the billing rules.
    pub generated: Option<WattHours>,
    /// The import less the export and `net_use`; null if those cover different days.
    pub losses: Option<WattHours>,
    /// The losses in basis points of the import plus generation.
    pub losses_bp: Option<i64>,
    /// The energy that the bills credit as sold to the grid; null before the billing rules.
    pub credited_exports: Option<WattHours>,
}

/// The landlord's result for a month.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoneyBalance {
    /// All bills as they were issued, including the landlord's own.
    pub bills: Money,
    /// Debit notes less credit notes and refunds.
    pub notes: Money,
    /// The landlord's own bill and notes.
    pub own_use: Money,
    /// Bills and notes less the utility bill; null until that is recorded.
    pub margin: Option<Money>,
    /// Later true-ups for this month, less those that its bills carry for earlier months.
    pub true_ups: Money,
    /// The refunds under the resale cap, which the margin already deducts.
    pub cap_refunds: Money,
    /// What the tenants owe for the month, after notes. Older stored copies have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owed_by_tenants: Option<Money>,
    /// What the landlord owes to those who sold more than they bought.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owed_to_sellers: Option<Money>,
    /// Whether the utility may have paid for exports on a document that is not recorded. The margin
    /// then lacks that payment.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_export_payment: bool,
}

impl MoneyBalance {
    /// What the landlord keeps: the tenants' bills, less the sellers, less the utility. Its own
    /// points are neither income nor cost. `None` until the utility bill is recorded.
    pub fn kept(&self) -> Option<Money> {
        self.margin
            .map(|margin| Money(margin.0.saturating_sub(self.own_use.0)))
    }
}

/// The price of grid energy for the park and for its tenants, per kWh.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResalePrices {
    /// The utility's charges before its payment for exports, divided by its imports.
    pub utility: Option<Price>,
    /// The utility's payment for exports, divided by its exports; null if either is not recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exports: Option<Price>,
    /// The tenants' grid charges after refunds and notes, divided by their grid energy.
    pub charged: Option<Price>,
    /// The markup of `charged` on `utility`, in basis points.
    pub markup_bp: Option<i64>,
    /// The tenant with the highest markup, and that markup.
    pub highest_markup_bp: Option<(ParticipantId, i64)>,
}

/// One account between two closes. Debts are positive.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receivable {
    /// The account holder.
    pub participant: ParticipantId,
    /// The debt after the previous close.
    pub opening: Money,
    /// The month's bill.
    pub bills: Money,
    /// Notes and other adjustments that were posted, for whatever month.
    pub notes: Money,
    /// Money paid to the participant.
    pub payouts: Money,
    /// Money received, less reversals.
    pub receipts: Money,
    /// The debt after this close.
    pub closing: Money,
}

/// Money that the office recorded as paid to a participant. Only the bank can confirm it.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Payout {
    /// The payee.
    pub participant: ParticipantId,
    /// The amount.
    pub amount: Money,
    /// The bank reference.
    pub reference: String,
    /// Whether it followed the close. It then moves to the next month once that closes.
    pub is_after_close: bool,
}

/// The restated totals of a closed month. Amounts include VAT.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MonthTotals {
    /// The month.
    pub month: LocalMonth,
    /// The import from the grid, if anything measured it.
    pub imported: Option<WattHours>,
    /// The export to the grid, if anything measured it.
    pub exported: Option<WattHours>,
    /// The purchases less sales of all metering points.
    pub net_use: WattHours,
    /// The import less the export and `net_use`.
    pub losses: Option<WattHours>,
    /// All bills as they were issued, including the landlord's own.
    pub bills: Money,
    /// The landlord's own bill and notes.
    pub own_use: Money,
    /// Debit notes less credit notes and refunds.
    pub notes: Money,
    /// Bills and notes less the utility bill; null until that is recorded.
    pub margin: Option<Money>,
    /// The same without the landlord's own bill, which is what the landlord keeps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kept: Option<Money>,
    /// Whether both lack a payment for exports that is not recorded.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_export_payment: bool,
    /// Whether a round of hand readings closed the month, and missed no meter.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_read: bool,
    /// The number of check codes that failed.
    pub failed_checks: usize,
}

impl Reconciliation {
    /// The export on the utility bill. A bill without any says nothing, unless the office stated
    /// that there was none.
    pub fn billed_export(&self) -> Option<WattHours> {
        let is_none = self
            .utility_lines
            .as_ref()
            .is_some_and(|lines| lines.has_no_export);
        let exported = self.utility_bill.as_ref()?.exported;
        (exported.0 > 0 || is_none).then_some(exported)
    }

    /// The worst outcome of each check code that applies to the park.
    pub fn outcomes(&self) -> BTreeMap<CheckCode, CheckOutcome> {
        let mut worst = BTreeMap::new();
        for check in &self.checks {
            let outcome = worst.entry(check.code).or_insert(check.outcome);
            *outcome = check.outcome.max(*outcome);
        }
        worst
    }

    /// The number of check codes with an outcome.
    pub fn count(&self, outcome: CheckOutcome) -> usize {
        self.outcomes()
            .into_values()
            .filter(|own| *own == outcome)
            .count()
    }

    /// The checks that failed.
    pub fn failures(&self) -> impl Iterator<Item = &Check> {
        self.checks
            .iter()
            .filter(|check| check.outcome == CheckOutcome::Failed)
    }

    /// The bills that do not follow from their registers and leases.
    pub fn failed_bills(&self) -> impl Iterator<Item = &BillCheck> {
        self.bills
            .iter()
            .filter(|check| check.outcome == CheckOutcome::Failed)
    }

    /// Calculates the excess under another limit than the default.
    pub fn apply_limit(&mut self, limit: ResaleLimit) {
        self.overcharge
            .iter_mut()
            .for_each(|overcharge| overcharge.apply(limit));
    }

    /// The failure of a check that has no subject.
    pub fn failure(&self, code: CheckCode) -> Option<&Check> {
        self.failures().find(|check| check.code == code)
    }

    /// The losses, unless the grid's energy is prorated or covers another period than the bills.
    pub fn measured_losses(&self) -> Option<WattHours> {
        let check = self
            .checks
            .iter()
            .find(|check| check.code == CheckCode::Losses)?;
        let is_measured = check.outcome != CheckOutcome::NotChecked
            && self.energy.source != Some(GridSource::MainMeterProrated);
        self.energy.losses.filter(|_| is_measured)
    }

    /// The month's row in a list of months.
    pub fn totals(&self) -> MonthTotals {
        MonthTotals {
            month: self.month,
            imported: self.energy.imported,
            exported: self.energy.exported,
            net_use: self.energy.net_use,
            losses: self.energy.losses,
            bills: self.money.bills,
            own_use: self.money.own_use,
            notes: self.money.notes,
            margin: self.money.margin,
            kept: self.money.kept(),
            lacks_export_payment: self.money.lacks_export_payment,
            is_read: self.reading_period.is_some() && !self.has_unread_meter,
            failed_checks: self.count(CheckOutcome::Failed),
        }
    }
}
