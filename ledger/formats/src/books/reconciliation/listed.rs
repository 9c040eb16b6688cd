//! Changes that are listed for an inspector, because they move money outside the monthly bills or
//! have no evidence but the office's statement.

use crate::billing::UtilityBill;
use crate::keys::PublicKey;
use crate::registration::{MeterId, ParticipantId};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::{Money, Price, WattHours};

/// One such change.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ListedChange {
    /// A debit or credit note.
    Note {
        /// The month that it corrects.
        month: LocalMonth,
        /// Its number.
        number: u64,
        /// Whose account it is.
        participant: ParticipantId,
        /// The additional debt.
        amount: Money,
        /// The additional grid energy, which also raises what the tenant may be charged.
        energy: WattHours,
        /// The office's reason.
        reason: String,
    },
    /// A closed month's utility bill was reversed.
    UtilityBill {
        /// The month.
        month: LocalMonth,
        /// The reversed bill.
        old: UtilityBill,
        /// The next one that was recorded, if any.
        new: Option<UtilityBill>,
    },
    /// An opening balance changed after a close.
    OpeningBalance {
        /// The latest closed month at that time. The next month lists the change too.
        month: LocalMonth,
        /// Its place among the log's changes, which tells equal ones apart.
        sequence: u64,
        /// Whose account it is.
        participant: ParticipantId,
        /// The additional debt.
        amount: Money,
        /// The office's reason, if it gave one.
        reason: Option<String>,
    },
    /// A meter's device was replaced, at registers that nobody can read again.
    MeterReplacement {
        /// The meter.
        meter: MeterId,
        /// When.
        interval: DeliveryInterval,
        /// The old device's last register.
        last: WattHours,
        /// The new device's first register.
        start: WattHours,
    },
    /// The lines of a month's utility bill were recorded or replaced after its approval.
    DemandLine {
        /// The month.
        month: LocalMonth,
        /// The park's maximum demand in watts, or zero if the lines have none.
        watts: u32,
        /// The utility's price per kW.
        price: Price,
    },
    /// A closed month's main meters were corrected.
    MainMeter {
        /// The month.
        month: LocalMonth,
        /// The earlier import and export, if they were read.
        old: Option<(WattHours, WattHours)>,
        /// The corrected ones.
        new: (WattHours, WattHours),
    },
}

/// Who signed a change.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeSigner {
    /// The key.
    pub key: PublicKey,
    /// Whether it is a browser's key, and not a full key of the office.
    pub is_browser: bool,
}

/// Values that the office entered for a meter which also signs its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct OfficeReadings {
    /// The meter.
    pub meter: MeterId,
    /// The interval of the first value.
    pub first: DeliveryInterval,
    /// The interval of the last value.
    pub last: DeliveryInterval,
    /// The number of values.
    pub count: u64,
}
