//! Closed months: invoices, what a close posted to an account, and the park's own figures.

use super::Extent;
use serde::{Deserialize, Serialize};
use wattle_formats::billing::{MonthCloseTerms, UtilityBill};
pub use wattle_formats::books::ChargeKind;
use wattle_formats::books::{MonthTotals, Reconciliation, average_price, movements, narrow};
use wattle_formats::derived::Fact;
use wattle_formats::derived::{Backdated, BillingFact};
use wattle_formats::metering::MeteringCorrection;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};

use super::{AccountHistory, BillDetails, Posting};

/// `GET /v1/invoices?participant=N`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invoices {
    /// The participant ID.
    pub participant: ParticipantId,
    /// One for each closed month, oldest first.
    pub invoices: Vec<Invoice>,
    /// Metering corrections that affect the participant, including those of open months.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub corrections: Vec<MeteringCorrection>,
    /// Retroactive changes of prices, terms and the participant's tenancy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub backdated: Vec<Backdated>,
    /// Payments, notes and legal details.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<AccountHistory>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// A participant's invoice for a month.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invoice {
    /// The ledger entry index.
    pub leaf: u64,
    /// The time the month was closed and charged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closed_ms: Option<Timestamp>,
    /// The month.
    pub month: LocalMonth,
    /// The month's postings from all settlements, by category.
    pub postings: Vec<Posting>,
    /// Charges per metering point.
    pub points: Vec<PointCharge>,
    /// Total demand charges and grid surcharges.
    pub demand: Money,
    /// Total fixed fees.
    pub fees: Money,
    /// The total payable; negative for a credit.
    pub gross: Money,
    /// The VAT rate, in basis points.
    pub vat_basis_points: u32,
    /// VAT included in the total.
    pub vat: Money,
    /// Net revenue under the grid-only baseline.
    pub grid_alone: Money,
    /// Default allocations (negative if deducted, positive if covered) and resale refunds.
    pub covers: Vec<Charge>,
    /// The bill under the billing rules. Its total replaces `gross`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub billing: Option<BillDetails>,
}

impl Invoice {
    /// The total payable under the month's rules.
    pub fn total(&self) -> Money {
        self.billing
            .as_ref()
            .map_or(self.gross, |details| details.bill.total)
    }
}

/// A metering point's monthly charges.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PointCharge {
    /// The ledger entry index.
    pub leaf: u64,
    /// The metering point.
    pub point: PointId,
    /// The peak import in a 15-minute interval.
    pub need: WattHours,
    /// The first interval in which the peak occurred.
    pub at: DeliveryInterval,
    /// The demand charge.
    pub demand: Money,
    /// The fixed fee.
    pub fee: Money,
    /// Grid surcharges, if configured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grid: Option<GridCharge>,
}

/// A point's monthly grid surcharges, in addition to energy and demand charges.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct GridCharge {
    /// The ledger entry index.
    pub leaf: u64,
    /// Energy imported from the grid.
    pub energy: WattHours,
    /// The tiered pricing surcharge.
    pub steps: Money,
    /// The point's share of the power factor adjustment.
    pub power_factor: Money,
    /// The point's share of the excess demand charge.
    pub overrun: Money,
    /// The highest average price that the resale cap allowed when the month closed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allowed_price: Option<Price>,
}

/// A charge or credit for a closed month, in addition to energy cost.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Charge {
    /// The ledger entry index.
    pub leaf: u64,
    /// The category.
    pub kind: ChargeKind,
    /// The amount; positive for a credit.
    pub amount: Money,
}

impl Charge {
    /// The charges that a leaf posts to its participant's account for a closed month.
    pub fn of(leaf: u64, fact: &Fact) -> Vec<Charge> {
        let charge = |(kind, amount)| Charge { leaf, kind, amount };
        movements(fact).map(charge).collect()
    }
}

impl Invoices {
    /// Collects a participant's invoices and corrections from their facts, in ledger order.
    pub fn of(
        participant: ParticipantId,
        facts: &[(u64, Fact)],
        utc_offset_minutes: i16,
    ) -> Invoices {
        let mut all = Invoices {
            participant,
            ..Invoices::default()
        };
        let mut points = Vec::new();
        for (leaf, fact) in facts {
            all.take(*leaf, fact, &mut points);
        }
        for invoice in &mut all.invoices {
            invoice.billing = BillDetails::of(invoice.month, facts, utc_offset_minutes);
        }
        all
    }

    /// Applies one of the participant's leaves. `points` holds point charges until their invoice.
    pub fn take(&mut self, leaf: u64, fact: &Fact, points: &mut Vec<PointCharge>) {
        match fact {
            Fact::MeteringCorrected(correction) => self.corrections.push(correction.clone()),
            Fact::Billing(BillingFact::Backdated(change)) => self.backdated.push(change.clone()),
            Fact::GridCharged {
                point,
                energy,
                steps,
                power_factor,
                overrun,
                ..
            } => {
                if let Some(own) = points.iter_mut().find(|own| own.point == *point) {
                    own.grid = Some(GridCharge {
                        leaf,
                        energy: *energy,
                        steps: *steps,
                        power_factor: *power_factor,
                        overrun: *overrun,
                        allowed_price: None,
                    });
                }
            }
            Fact::PointCharged {
                point,
                need,
                at,
                demand,
                fee,
                ..
            } => points.push(PointCharge {
                leaf,
                point: *point,
                need: *need,
                at: *at,
                demand: *demand,
                fee: *fee,
                grid: None,
            }),
            Fact::MonthInvoiced {
                month,
                postings,
                demand,
                fees,
                gross,
                vat_basis_points,
                vat,
                grid_alone,
            } => {
                let posting = |(kind, amount): &(_, _)| Posting {
                    kind: *kind,
                    amount: *amount,
                };
                self.invoices.push(Invoice {
                    leaf,
                    closed_ms: None,
                    month: *month,
                    postings: postings.iter().map(posting).collect(),
                    // A month close records a participant's point charges before the invoice.
                    points: std::mem::take(points),
                    demand: *demand,
                    fees: *fees,
                    gross: *gross,
                    vat_basis_points: *vat_basis_points,
                    vat: *vat,
                    grid_alone: *grid_alone,
                    covers: Vec::new(),
                    billing: None,
                });
            }
            Fact::ResaleCapped {
                month,
                sold,
                allowed,
                ..
            } => {
                let price = average_price(allowed.0.into(), sold.0.into());
                let own = self.invoices.iter_mut().filter(|own| own.month == *month);
                for grid in own
                    .flat_map(|it| &mut it.points)
                    .filter_map(|it| it.grid.as_mut())
                {
                    grid.allowed_price = grid.allowed_price.or(price.map(|it| Price(narrow(it))));
                }
            }
            Fact::DefaultCovered { month, .. }
            | Fact::GainCut { month, .. }
            | Fact::ResaleRepaid { month, .. } => {
                let own = self.invoices.iter_mut().find(|own| own.month == *month);
                if let Some(invoice) = own {
                    invoice.covers.extend(Charge::of(leaf, fact));
                }
            }
            _ => {}
        }
    }
}

/// `GET /v1/months`: for participants and administrative roles.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Months {
    /// Closed months, oldest first.
    pub months: Vec<ClosedMonth>,
    /// Participants in default who are visible to the caller.
    pub in_default: Vec<InDefault>,
    /// Grid charges collected but not yet billed by the utility.
    pub grid: Option<Money>,
    /// The balancing account, which pays for defaults first.
    pub balancing: Option<Money>,
    /// Fixed fees.
    pub fees: Option<Money>,
    /// The difference between grid charges collected and utility bills.
    pub residue: Option<Money>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// `GET /v1/months`, with the totals that only administrative roles see.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MonthsReport {
    /// The months as billed.
    #[serde(flatten)]
    pub billed: Months,
    /// The same months restated. Empty for participants.
    pub restated: Vec<MonthTotals>,
}

impl MonthsReport {
    /// Combines both views.
    pub fn new(billed: Months, restated: Vec<MonthTotals>) -> MonthsReport {
        MonthsReport { billed, restated }
    }
}

/// `GET /v1/reconciliation`: for administrative roles.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReconciliationResponse {
    /// Whether the month's draft is still being calculated. Repeat the request to get the result.
    pub pending: bool,
    /// The result. Null if the month has neither a close nor a draft, or is being closed.
    pub reconciliation: Option<Reconciliation>,
}

/// A participant in default, who cannot place orders.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct InDefault {
    /// The participant ID.
    pub participant: ParticipantId,
    /// The time the default was declared.
    pub since_ms: Timestamp,
}

/// A closed month of the park.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClosedMonth {
    /// The ledger entry index.
    pub leaf: u64,
    /// The month.
    pub month: LocalMonth,
    /// The first billed interval.
    pub first: DeliveryInterval,
    /// The last billed interval.
    pub last: DeliveryInterval,
    /// The billing terms applied.
    pub terms: MonthCloseTerms,
    /// Import measured by the main meters.
    pub imported: Option<WattHours>,
    /// Export measured by the main meters.
    pub exported: Option<WattHours>,
    /// Net export of all metering points.
    pub net: WattHours,
    /// The difference between main meters and sub-meters; null if data is missing.
    pub losses: Option<WattHours>,
    /// The number of settlement lines based on estimates.
    pub substituted: u32,
    /// Intervals whose final settlement is on hold.
    pub held: u32,
    /// Invoices of the month.
    pub invoices: u32,
    /// Total demand charges.
    pub demand: Money,
    /// Total fixed fees.
    pub fees: Money,
    /// Grid charges collected.
    pub collected: Money,
    /// The current utility bill.
    pub bill: Option<UtilityBill>,
    /// The utility's payment for exports, if it was entered. It is kept for a year.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exports: Option<Money>,
    /// The amount left from collections after the utility bill.
    pub residue: Option<Money>,
    /// The resale cap calculation, if a cap applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resale: Option<Resale>,
}

/// Tenant payments for resold grid electricity, compared with the cap.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resale {
    /// Energy resold.
    pub sold: WattHours,
    /// The amount tenants paid.
    pub paid: Money,
    /// The maximum allowed amount.
    pub allowed: Money,
    /// The amount refunded.
    pub excess: Money,
}

impl ClosedMonth {
    /// Applies a park-wide leaf to the list of closed months.
    pub fn take(months: &mut Vec<ClosedMonth>, leaf: u64, fact: &Fact) {
        match fact {
            Fact::MonthBalanced {
                month,
                first,
                last,
                terms,
                imported,
                exported,
                net,
                losses,
                substituted,
                held,
                invoices,
                demand,
                fees,
                collected,
            } => months.push(ClosedMonth {
                leaf,
                month: *month,
                first: *first,
                last: *last,
                terms: *terms,
                imported: *imported,
                exported: *exported,
                net: *net,
                losses: *losses,
                substituted: *substituted,
                held: *held,
                invoices: *invoices,
                demand: *demand,
                fees: *fees,
                collected: *collected,
                bill: None,
                exports: None,
                residue: None,
                resale: None,
            }),
            Fact::ResaleCapped {
                month,
                sold,
                paid,
                allowed,
                excess,
            } => {
                if let Some(own) = months.iter_mut().find(|own| own.month == *month) {
                    own.resale = Some(Resale {
                        sold: *sold,
                        paid: *paid,
                        allowed: *allowed,
                        excess: *excess,
                    });
                }
            }
            Fact::UtilityBilled {
                month,
                bill,
                residue,
                ..
            } => {
                if let Some(own) = months.iter_mut().find(|own| own.month == *month) {
                    (own.bill, own.residue) = (Some(bill.clone()), Some(*residue));
                }
            }
            Fact::UtilityBillReversed { month, .. } => {
                if let Some(own) = months.iter_mut().find(|own| own.month == *month) {
                    (own.bill, own.residue, own.resale) = (None, None, None);
                }
            }
            _ => {}
        }
    }
}
