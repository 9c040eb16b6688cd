//! What office browsers and readers' phones changed, beside the bills concerned.

use serde::{Deserialize, Serialize};
use wattle_formats::books::CheckCode;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::Money;

/// `GET /v1/changes`: the months that the treasurer should see, or one payee's statement.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeReport {
    /// Whether a draft is still being calculated. Repeat the request to get the result.
    pub pending: bool,
    /// The months, oldest first.
    pub months: Vec<ComparedMonth>,
    /// A payee's changes that are on none of its bills, such as its name or a new device.
    pub other_changes: Vec<BrowserChange>,
    /// The versions of the park's tariff that no utility bill has set, including replaced ones.
    /// Only a request with `own_tariffs=true` gets them, and nothing else.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub own_tariffs: Option<Vec<super::RegisteredTariff>>,
}

/// Some bills of one month.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComparedMonth {
    /// The month.
    pub month: LocalMonth,
    /// Whether it is still unclosed.
    pub is_draft: bool,
    /// Its approval, if a browser signed that.
    pub approval: Option<BrowserChange>,
    /// The checks of its reconciliation that failed.
    pub failed_checks: Vec<CheckCode>,
    /// Whether a bill does not follow from its lease, or exceeds the limit on resale prices.
    pub has_failed_bills: bool,
    /// The bills.
    pub bills: Vec<ComparedBill>,
}

/// A bill beside its usual amount.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComparedBill {
    /// Whose bill it is.
    pub participant: ParticipantId,
    /// Its total; negative for a credit.
    pub amount: Money,
    /// The median of up to three earlier bills, scaled to its days; null without history.
    pub usual: Option<Money>,
    /// What changed prices add to the bill, against the previous bill's prices at the same energy;
    /// null if no price changed, or without an earlier bill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_effect: Option<Money>,
    /// What browsers changed, oldest first.
    pub changes: Vec<BrowserChange>,
    /// Whether the treasurer has dismissed an item that showed all of these changes.
    pub is_dismissed: bool,
}

/// One value that a browser signed.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrowserChange {
    /// The entry of the event.
    pub entry: u64,
    /// The browser's key.
    pub key: PublicKey,
    /// Which value it is.
    pub field: ChangedField,
    /// The meter, if it concerns one.
    pub meter: Option<MeterId>,
    /// When it was read or takes effect.
    pub from: Option<DeliveryInterval>,
    /// The value before, as people read it. A new reading has the previous register.
    pub old: Option<String>,
    /// The value afterwards.
    pub new: Option<String>,
    /// Whether it replaced a recorded value, or ended a tenancy on a past day.
    pub is_replacement: bool,
}

/// The values that a browser can change.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangedField {
    /// A register, in kWh.
    Reading,
    /// A corrected register, in kWh.
    CorrectedReading,
    /// The energy of some intervals, in kWh.
    Energy,
    /// A maximum demand, in kW.
    Demand,
    /// A new meter's first register, in kWh.
    NewMeter,
    /// A replaced device's final register, in kWh.
    Replacement,
    /// A transformer ratio.
    Ratio,
    /// The upstream meter.
    Parent,
    /// A meter's other attributes.
    MeterSetup,
    /// The point that has a meter.
    Handover,
    /// A new point.
    MoveIn,
    /// The end of a tenancy.
    MoveOut,
    /// A lease's prices, in CNY/kWh.
    LeasePrice,
    /// A lease's demand price, in CNY/kW.
    DemandPrice,
    /// A lease's fee, in CNY.
    Fee,
    /// A lease's connection rating, in kW.
    Connection,
    /// The loss uplift of a lease or of the park.
    LossUplift,
    /// A tariff's prices, in CNY/kWh.
    Prices,
    /// The amount of the utility bill, in CNY.
    UtilityBill,
    /// Its charges for the power factor and for excess demand, in CNY.
    UtilityItems,
    /// The registered company name.
    LegalName,
    /// The taxpayer identification number.
    TaxId,
    /// The address and phone number.
    Address,
    /// The days to pay.
    PaymentDays,
    /// A tenant's newly invited device.
    Device,
    /// A month's approval.
    Approval,
    /// A value that only a newer node knows.
    #[serde(other)]
    Other,
}

impl BrowserChange {
    /// A change that has no values yet.
    pub fn new(entry: u64, key: PublicKey, field: ChangedField) -> BrowserChange {
        BrowserChange {
            entry,
            key,
            field,
            meter: None,
            from: None,
            old: None,
            new: None,
            is_replacement: false,
        }
    }
}

impl ComparedMonth {
    /// A month that has no bills or failures yet.
    pub fn new(month: LocalMonth, is_draft: bool) -> ComparedMonth {
        ComparedMonth {
            month,
            is_draft,
            approval: None,
            failed_checks: Vec::new(),
            has_failed_bills: false,
            bills: Vec::new(),
        }
    }

    /// The newest entry that it shows.
    pub fn newest_entry(&self) -> u64 {
        let changes = self.bills.iter().flat_map(|bill| &bill.changes);
        changes
            .chain(&self.approval)
            .map(|it| it.entry)
            .max()
            .unwrap_or(0)
    }
}

impl ComparedBill {
    /// The amount less the usual one, if they differ by over a third of the latter.
    pub fn unusual_difference(&self) -> Option<i128> {
        let usual = i128::from(self.usual?.0);
        let difference = i128::from(self.amount.0) - usual;
        (3 * difference.abs() > usual.abs()).then_some(difference)
    }

    /// Whether a browser replaced a value, and no earlier bill shows what that did.
    pub fn has_unpriced_replacement(&self) -> bool {
        self.usual.is_none() && self.changes.iter().any(|it| it.is_replacement)
    }
}
