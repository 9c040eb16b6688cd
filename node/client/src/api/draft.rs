//! Draft bills: what the unclosed months would cost if they were approved on the current data.

use serde::{Deserialize, Serialize};
use wattle_formats::bill::{Bill, BilledMeter};
use wattle_formats::record::{LossBalance, SharedEnergy};
use wattle_formats::registration::{MeterId, ParticipantId, TariffId};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};

use super::{Extent, Invoice, UnclosedMonth};

/// `GET /v1/draft`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DraftResponse {
    /// Whether the calculation is still running. Repeat the request to get its result.
    pub pending: bool,
    /// The result. Null while it is pending, and in a park without the billing rules.
    pub draft: Option<Draft>,
}

/// Draft bills and account positions.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draft {
    /// The ledger time of the data.
    pub calculated_ms: Timestamp,
    /// Unclosed months, oldest first.
    pub months: Vec<DraftMonth>,
    /// Account positions.
    pub positions: Vec<Position>,
    /// The ledger position of the data.
    pub log: Extent,
}

/// The draft of one month.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DraftMonth {
    /// The month and its state.
    #[serde(flatten)]
    pub status: UnclosedMonth,
    /// One bill per participant.
    pub bills: Vec<DraftBill>,
    /// Net consumption of all metering points. Omitted from a participant's draft.
    pub consumed: Option<WattHours>,
    /// Main meter less all metering points, if known. Omitted from a participant's draft.
    pub losses: Option<WattHours>,
    /// The retail price under average-price resale.
    pub average_price: Option<Price>,
    /// What to check before approval.
    pub flags: Vec<Flag>,
    /// The shared energy that the bills include, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub share: Option<DraftShare>,
}

/// The rate at which a draft shares common areas and losses.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DraftShare {
    /// Its calculation, which is an earlier month's until this one can be measured.
    pub shared: SharedEnergy,
    /// The account of the losses that goes with this month's calculation.
    pub balance: Option<LossBalance>,
    /// Whether data that is still to come can change it.
    pub is_provisional: bool,
}

/// A participant's draft bill.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DraftBill {
    /// Its lines and totals.
    #[serde(flatten)]
    pub bill: Bill,
    /// The readings behind it.
    pub meters: Vec<BilledMeter>,
    /// The invoice as `/v1/invoices` will list it. Its entry numbers are zero.
    pub invoice: Option<Invoice>,
}

/// An account after all energy used so far and the monthly charges accrued to date.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// The account holder.
    pub participant: ParticipantId,
    /// The posted balance.
    pub balance: Money,
    /// Charges not yet posted; negative for a credit.
    pub unbilled: Money,
    /// The balance less unbilled charges.
    pub position: Money,
    /// The ledger time at which the unbilled charges were calculated.
    pub calculated_ms: Timestamp,
}

/// A possible error in a month's inputs.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Flag {
    /// The affected participant, unless it concerns the park.
    pub participant: Option<ParticipantId>,
    /// What was found.
    #[serde(flatten)]
    pub kind: FlagKind,
}

/// The subject of a flag.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum FlagKind {
    /// An interval meter has no data for at least four hours.
    Gap {
        /// The meter.
        meter: MeterId,
        /// The first estimated interval.
        first: DeliveryInterval,
        /// The last estimated interval.
        last: DeliveryInterval,
        /// The estimate.
        energy: WattHours,
        /// Main meter less all other meters, including losses. It is never billed.
        residual: Option<WattHours>,
    },
    /// Gaps that are not listed individually.
    OtherGaps {
        /// The meter.
        meter: MeterId,
        /// Their total length.
        intervals: u64,
    },
    /// A meter has no closing reading.
    MissingRead {
        /// The meter.
        meter: MeterId,
        /// The interval at whose start it should be read.
        due: DeliveryInterval,
    },
    /// A hand-read sub-meter was not read when its parent meter changed hands.
    HandoverUnread {
        /// The sub-meter.
        meter: MeterId,
        /// The interval at whose start it should be read.
        due: DeliveryInterval,
        /// Its register then, prorated from its nearest two readings, if it has those.
        register: Option<WattHours>,
    },
    /// A point's maximum demand is estimated and may be too low.
    DemandEstimated {
        /// The metering point.
        point: PointId,
    },
    /// A generation meter counted between 22:00 and 04:00.
    NightGeneration {
        /// The meter.
        meter: MeterId,
        /// The energy counted.
        energy: WattHours,
    },
    /// Losses are negative or unusually high.
    Losses {
        /// Their share of the park's import plus generation.
        basis_points: i64,
    },
    /// A price changed sharply or is unusually high.
    PriceJump {
        /// Which price.
        price: PriceName,
        /// The start of the new price.
        from: DeliveryInterval,
        /// The previous price.
        old: Option<Price>,
        /// The new price.
        new: Price,
    },
    /// The utility bill is not recorded.
    UtilityBillMissing,
    /// The utility bill disagrees with the park's meters.
    UtilityBillMismatch {
        /// The energy on the bill.
        billed: WattHours,
        /// The energy that the park measured.
        metered: WattHours,
    },
    /// Spot prices are still estimates.
    SpotPricesMissing {
        /// The number of intervals.
        intervals: u32,
    },
    /// Losses cannot be checked.
    NoMainMeter,
    /// Intervals keep their initial settlement.
    Held {
        /// The first of them.
        first: DeliveryInterval,
    },
}

/// A price that the registrar sets.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PriceName {
    /// The four-week average of a tariff.
    Tariff(TariffId),
    /// The feed-in price.
    FeedIn,
    /// The wheeling charge.
    Wheeling,
    /// The demand charge per kW.
    Demand,
}

impl Draft {
    /// The part that a participant may see.
    pub fn of_participant(&self, id: ParticipantId) -> Draft {
        let own_flag = |flag: &Flag| {
            let mut flag = *flag;
            if let FlagKind::Gap { residual, .. } = &mut flag.kind {
                *residual = None;
            }
            (flag.participant == Some(id)).then_some(flag)
        };
        let months = self.months.iter().map(|month| DraftMonth {
            status: month.status.without_metering(),
            bills: month
                .bills
                .iter()
                .filter(|own| own.bill.participant == id)
                .cloned()
                .collect(),
            consumed: None,
            losses: None,
            average_price: month.average_price,
            flags: month.flags.iter().filter_map(own_flag).collect(),
            share: month.share,
        });
        Draft {
            months: months.collect(),
            positions: Vec::from_iter(self.position(id)),
            ..*self
        }
    }

    /// A participant's account position.
    pub fn position(&self, id: ParticipantId) -> Option<Position> {
        self.positions
            .iter()
            .find(|own| own.participant == id)
            .copied()
    }
}

impl DraftMonth {
    /// Whether a flag is a gap with registers on both sides. Those give its energy, so that only
    /// the timing is estimated.
    pub fn has_registers_around(&self, flag: &Flag) -> bool {
        let FlagKind::Gap {
            meter, first, last, ..
        } = flag.kind
        else {
            return false;
        };
        let rows = self.bills.iter().flat_map(|bill| &bill.meters);
        let own = rows.filter(|row| row.meter == meter);
        own.filter_map(|row| row.opening.zip(row.closing))
            .any(|(opening, closing)| opening.interval < first && last <= closing.interval)
    }

    /// Whether a flag is such a gap of a day or more, for which nobody is likely to have a file.
    pub fn is_shaped_gap(&self, flag: &Flag) -> bool {
        let is_long = matches!(flag.kind, FlagKind::Gap { first, last, .. }
            if first.plus(DeliveryInterval::PER_DAY) <= last.next());
        is_long && self.has_registers_around(flag)
    }
}

impl Position {
    /// Gives an account the posted balance that these unbilled charges belong to. Final settlement
    /// moves money between the two, so that values from different entries must not be combined.
    pub fn align(&self, posted: &mut super::Balance) {
        let change = self.balance.0.saturating_sub(posted.balance.0);
        posted.balance = self.balance;
        posted.available.0 = posted.available.0.saturating_add(change);
    }

    /// The position with a more recent balance.
    #[must_use]
    pub fn with_balance(self, balance: Money) -> Position {
        let position = Money(balance.0.saturating_sub(self.unbilled.0));
        Position {
            balance,
            position,
            ..self
        }
    }

    /// The same without unconfirmed deposits, which cannot be paid out.
    #[must_use]
    pub fn withholding(self, withheld: Money) -> Position {
        self.with_balance(Money(self.balance.0.saturating_sub(withheld.0)))
    }

    /// The most that can be refunded without leaving a debt, in whole fen.
    pub fn refundable(&self) -> Money {
        let most = self.balance.min(self.position).0.max(0);
        Money(most - most % Money::FEN.0)
    }
}

impl Flag {
    /// Whether approval needs confirmation. Other flags are for information.
    pub fn is_warning(&self) -> bool {
        use FlagKind::{DemandEstimated, NoMainMeter, OtherGaps};
        !matches!(
            self.kind,
            OtherGaps { .. } | DemandEstimated { .. } | NoMainMeter
        )
    }
}
