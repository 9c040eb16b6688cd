//! Month-end status, solar contracts and corrections under the billing rules.

use serde::{Deserialize, Serialize};
use wattle_formats::bill::Note;
use wattle_formats::billing::UtilityBill;
use wattle_formats::derived::{Backdated, Dispute, IssuedNote};
use wattle_formats::keys::PublicKey;
use wattle_formats::metering::MeteringCorrection;
use wattle_formats::record::Request;
use wattle_formats::supply::SupplyContract;
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::units::WattHours;

use super::Extent;

/// `GET /v1/billing`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BillingStatus {
    /// Unclosed months under the billing rules, oldest first.
    pub months: Vec<UnclosedMonth>,
    /// Utility bill items by month. Only for administrative roles.
    pub bill_lines: Vec<(LocalMonth, GridLines)>,
    /// Notes that await the registrar's countersignature.
    pub pending_notes: Vec<PendingNote>,
    /// Solar contracts and offers.
    pub contracts: Vec<SupplyContract>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// A month whose bills are not final.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnclosedMonth {
    /// The month.
    pub month: LocalMonth,
    /// Its first billed interval.
    pub first: DeliveryInterval,
    /// Its last settled interval.
    pub last: DeliveryInterval,
    /// Its stage.
    pub state: MonthState,
    /// Whether the treasurer has approved it.
    pub approved: bool,
    /// When it closes. Until it is locked, this assumes no approval and no outage.
    pub closes_ms: Timestamp,
    /// The recorded utility bill. Only for administrative roles.
    pub utility_bill: Option<UtilityBill>,
    /// Import at the main meters, if known. Only for administrative roles.
    pub imported: Option<WattHours>,
    /// Export at the main meters, if known. Only for administrative roles.
    pub exported: Option<WattHours>,
}

impl UnclosedMonth {
    /// Omits the main meters and the utility bill, whose totals would reveal the neighbors' load.
    #[must_use]
    pub fn without_metering(&self) -> UnclosedMonth {
        UnclosedMonth {
            utility_bill: None,
            imported: None,
            exported: None,
            ..self.clone()
        }
    }
}

/// The stage of an unclosed month.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MonthState {
    /// Not all of its intervals are settled.
    Running,
    /// It has ended, but the previous month has not closed.
    Waiting,
    /// It can be approved.
    Open,
    /// Its inputs are frozen.
    Locked,
}

/// A note that only the treasurer has signed.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingNote {
    /// The entry of the treasurer's event.
    pub event: u64,
    /// Its content.
    pub note: Note,
}

/// `GET /v1/corrections`. Each list is in ledger order.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Corrections {
    /// Revised readings, amended meters and entered demand.
    pub metering: Vec<MeteringCorrection>,
    /// Backdated prices, terms and tenancy.
    pub backdated: Vec<Backdated>,
    /// Posted debit and credit notes.
    pub notes: Vec<IssuedNote>,
    /// Tenants' objections.
    pub disputes: Vec<Dispute>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// `GET /v1/requests`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requests {
    /// The forms that wait for a signature, oldest first.
    pub requests: Vec<WaitingRequest>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// A form that waits for a signature.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingRequest {
    /// The entry of its event.
    pub entry: u64,
    /// The key that prepared it.
    pub key: PublicKey,
    /// The form.
    pub request: Request,
}

impl WaitingRequest {
    /// The request in an entry.
    pub fn new(entry: u64, key: PublicKey, request: Request) -> WaitingRequest {
        WaitingRequest {
            entry,
            key,
            request,
        }
    }
}

/// `GET /v1/disputes`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disputes {
    /// The disputes, oldest first.
    pub disputes: Vec<DisputeThread>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// A dispute with the office's answers.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DisputeThread {
    /// What the tenant has filed.
    pub dispute: Dispute,
    /// The answers, oldest first.
    pub answers: Vec<String>,
}

impl From<Dispute> for DisputeThread {
    fn from(dispute: Dispute) -> DisputeThread {
        let answers = Vec::new();
        DisputeThread { dispute, answers }
    }
}
