//! What the registry holds: participants, points, meters, keys' roles, tariffs and factors.

use crate::keys::PublicKey;
use crate::limits::{NAME_BYTES_MAX, TEXT_BYTES_MAX};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::fmt;
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::PRICE_MAX;
use wattle_market::point::{BuildingId, PointId};
use wattle_market::settlement::ParkTerms;
pub use wattle_market::tariff::TariffId;
use wattle_market::units::{Money, WattHours};

macro_rules! id {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
        #[derive(
            Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default,
            Encode, Decode, Serialize, Deserialize,
        )]
        #[serde(transparent)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(formatter)
            }
        }
    };
}

id!(
    /// A tenant, or anyone else who has an account in the park.
    ParticipantId(u32)
);
id!(
    /// A meter: one register that counts one direction of energy.
    MeterId(u32)
);
id!(
    /// A node's Raft id; never 0 and never reused.
    NodeId(u64)
);
id!(
    /// A group of affiliates.
    AffiliateGroupId(u16)
);

/// An account holder.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Participant {
    /// A unique ID assigned by the registrar.
    pub id: ParticipantId,
    /// Unique in the park (rules.md, section 4).
    pub name: String,
}

/// A point's metering method. The two methods cannot be combined (rules.md, section 8).
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Metering {
    /// A complete load meter, with sub-meters for generation and storage.
    LoadMeter,
    /// A meter at the building connection, from which the load is derived.
    ConnectionMeter,
}

/// A metering point: one participant at one building connection.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Point {
    /// A unique ID assigned by the registrar.
    pub id: PointId,
    /// The point's owner.
    pub participant: ParticipantId,
    /// The building connection.
    pub building: BuildingId,
    /// The retail tariff for grid imports.
    pub tariff: TariffId,
    /// Rated generation plus discharge power, in watts. Limits sales.
    pub generation_w: u32,
    /// Rated connection capacity, in watts. Limits purchases.
    pub connection_w: u32,
    /// The metering method.
    pub metering: Metering,
    /// The first active interval. Must be registered before its gate closure.
    pub from: DeliveryInterval,
}

/// What a meter's register counts.
pub use wattle_market::substitute::Register as MeterKind;

/// A cumulative energy meter and its signing key.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Meter {
    /// A unique ID assigned by the registrar.
    pub id: MeterId,
    /// The point it measures.
    pub point: PointId,
    /// The meter type.
    pub kind: MeterKind,
    /// The key that signs readings. Must not already be registered.
    pub key: PublicKey,
    /// The first metered interval. Must be registered before its gate closure.
    pub from: DeliveryInterval,
    /// The register reading at the start of that interval.
    pub register: WattHours,
    /// Rated power, in watts. Limits the increase between readings.
    pub rated_w: u32,
}

/// Greatest numerator and denominator of a transformer ratio.
pub const RATIO_MAX: u32 = 100_000;

/// What a register's watt-hours are multiplied with, for the current and voltage transformers
/// before the meter.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Ratio {
    /// 1 to [`RATIO_MAX`].
    pub numerator: u32,
    /// 1 to [`RATIO_MAX`].
    pub denominator: u32,
}

impl Ratio {
    /// The ratio of a meter that has no transformers, or already applies their ratio.
    pub const ONE: Ratio = Ratio {
        numerator: 1,
        denominator: 1,
    };

    /// Whether both parts are within their bounds.
    pub fn is_valid(self) -> bool {
        let parts = [self.numerator, self.denominator];
        parts.iter().all(|part| (1..=RATIO_MAX).contains(part))
    }

    /// Primary energy of a register, rounded down.
    pub fn primary(self, register: WattHours) -> i128 {
        let product = i128::from(register.0) * i128::from(self.numerator);
        product.div_euclid(i128::from(self.denominator))
    }
}

/// A main meter at one of the park's utility connections. It does not belong to a metering point.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct BoundaryMeter {
    /// An ID assigned by the registrar, unique among all meters.
    pub id: MeterId,
    /// Import or export, from the park's perspective.
    pub kind: MeterKind,
    /// The key that signs readings. Must not already be registered.
    pub key: PublicKey,
    /// The first metered interval. Must be registered before its gate closure.
    pub from: DeliveryInterval,
    /// The register reading at the start of that interval.
    pub register: WattHours,
    /// Rated power, in watts. Limits the increase between readings.
    pub rated_w: u32,
}

/// A key's role, which determines the events it can sign.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// The registry: participants, points, meters, keys, tariffs, terms, factors.
    Registrar,
    /// Deposits, withdrawals and credit limits.
    Treasurer,
    /// Read-only access to the park's private data.
    Regulator,
    /// Readings of one meter.
    Meter(MeterId),
    /// Orders and standing instructions of one participant.
    Tenant(ParticipantId),
    /// A participant's delegate key or browser key, which signs within limits.
    Delegate(ParticipantId),
    /// A node's own observations, such as checkpoints of other ledgers.
    Node(NodeId),
    /// An office browser key, which signs only what the registrar or treasurer has granted.
    Clerk,
}

impl fmt::Display for Role {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Role::Registrar => formatter.write_str("registrar"),
            Role::Treasurer => formatter.write_str("treasurer"),
            Role::Regulator => formatter.write_str("regulator"),
            Role::Clerk => formatter.write_str("office browser"),
            Role::Meter(meter) => write!(formatter, "meter {meter}"),
            Role::Tenant(participant) => write!(formatter, "tenant {participant}"),
            Role::Delegate(participant) => write!(formatter, "delegate of tenant {participant}"),
            Role::Node(node) => write!(formatter, "node {node}"),
        }
    }
}

/// An optional rule set, enabled at initialization or activated by the registrar. Variants are only
/// ever appended.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum RuleSet {
    /// Final settlement, rejection of later readings, and freezing of meter keys that sign
    /// conflicting readings (rules.md, section 9).
    FinalRuns,
    /// The daily price index (rules.md, section 13).
    PriceIndex,
    /// Transfer, retirement and expiry of park certificates (rules.md, section 17).
    Certificates,
    /// Invoices, demand charges and fees at month close (rules.md, section 18).
    MonthClose,
    /// A day-ahead auction at noon each day (rules.md, section 16).
    JointAuction,
    /// Pricing that participants cannot move with their own limits, and estimates that are
    /// reconciled at the next reading (rules.md, sections 23 and 24).
    Fairness,
    /// rules.md, section 27: sub-meters, periodic reads, true-ups and revisions.
    Billing,
    /// Leases per point, and a market that follows the meters (rules.md, sections 33 and 34).
    Leases,
}

impl RuleSet {
    /// All of them, in order.
    pub const ALL: [RuleSet; 8] = [
        RuleSet::FinalRuns,
        RuleSet::PriceIndex,
        RuleSet::Certificates,
        RuleSet::MonthClose,
        RuleSet::JointAuction,
        RuleSet::Fairness,
        RuleSet::Billing,
        RuleSet::Leases,
    ];
}

/// The matching method for an interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MarketMode {
    /// A uniform-price auction at gate closure. This is the default.
    #[default]
    CallAuction,
    /// Orders match on arrival at the resting order's price (rules.md, section 15).
    Continuous,
}

/// What a delegated key may do.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct DelegationLimits {
    /// Points it may order for: 1 to 64, ids ascending.
    pub points: Vec<PointId>,
    /// The maximum energy of one order.
    pub order_energy: WattHours,
    /// The maximum total energy of its orders for one local delivery day.
    pub day_energy: WattHours,
    /// The maximum total value of those orders at their limit prices, in nano-yuan.
    pub day_money: Money,
    /// The first delivery interval it may order for.
    pub from: DeliveryInterval,
    /// The first delivery interval after those.
    pub until: DeliveryInterval,
}

/// One thing that a registrar registers in a list.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub enum Registration {
    /// A participant with an empty account.
    Participant(Participant),
    /// A key with a role.
    Key {
        /// The new key.
        key: PublicKey,
        /// What it may sign.
        role: Role,
    },
    /// A point of a participant.
    Point(Point),
    /// A meter at a point, with its key.
    Meter(Meter),
}

/// The emission factor for grid electricity, and its source.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct CarbonFactor {
    /// The factor's name.
    pub name: String,
    /// The reference year.
    pub year: u16,
    /// Milligrams of CO2 per kWh.
    pub milligrams_per_kwh: u32,
    /// The source document.
    pub source: String,
}

impl CarbonFactor {
    /// A named factor of at most 10 kg per kWh.
    pub fn check(&self) -> Result<(), String> {
        if !is_name(&self.name) || !is_name(&self.source) {
            return Err(
                "the emission factor's name and source must each be 1 to 64 bytes".to_owned(),
            );
        }
        if self.milligrams_per_kwh > 10_000_000 {
            return Err("the emission factor must not exceed 10 kg of CO2 per kWh".to_owned());
        }
        Ok(())
    }
}

/// Whether a text is safe to display: 1 to 256 bytes, without leading or trailing spaces, and
/// without control, invisible or bidirectional override characters. The marks that Arabic and
/// Hebrew need within a word (U+200C to U+200F) are allowed.
pub fn is_text(text: &str) -> bool {
    let is_blank = |c| matches!(c, ' ' | '\u{a0}' | '\u{3000}');
    let is_unseen = |c| {
        matches!(c, '\0'..='\u{1f}' | '\u{7f}'..='\u{9f}' | '\u{200b}' | '\u{feff}'
            | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}')
    };
    (1..=TEXT_BYTES_MAX).contains(&text.len())
        && !text.starts_with(is_blank)
        && !text.ends_with(is_blank)
        && !text.contains(is_unseen)
}

/// 1 to 64 bytes without control characters.
pub fn is_name(text: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&text.len()) && !text.chars().any(char::is_control)
}

/// Checks that the park's prices are in range, and that the export price is at most the feed-in
/// price.
pub fn check_terms(terms: &ParkTerms) -> Result<(), String> {
    for (name, price) in [
        ("feed-in", terms.feed_in),
        ("export", terms.export),
        ("wheeling", terms.wheeling),
    ] {
        if !(0..=PRICE_MAX).contains(&price.0) {
            return Err(format!(
                "the {name} price {price} is not between 0 and 100 CNY/kWh"
            ));
        }
    }
    if terms.export > terms.feed_in {
        return Err("the export price must not be above the feed-in price".to_owned());
    }
    Ok(())
}
