//! Certificates of origin: private to their holders, producers and the park's offices.

use super::Extent;
use serde::{Deserialize, Serialize};
use wattle_formats::certificate::{CertificateId, LocalMonth, RollUp};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

/// `GET /v1/certificates?participant=N&from=N&to=N`: holdings generated between `from` and `to`
/// inclusive.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Certificates {
    /// The participant ID.
    pub participant: ParticipantId,
    /// The first interval with transferable certificates; null if the rules are not active.
    pub active_from: Option<DeliveryInterval>,
    /// The next interval to become final.
    pub next_final: Option<DeliveryInterval>,
    /// Certificates by origin, provisional ones included.
    pub certificates: Vec<HeldCertificate>,
    /// Usage not yet covered by certificates.
    pub uncovered: Vec<UncoveredUse>,
    /// Monthly totals per point, in units of 1,000 kWh.
    pub months: Vec<RolledUpMonth>,
    /// Whether the response was truncated. If so, request a shorter period.
    pub is_cut: bool,
    /// The ledger position of this response.
    pub log: Extent,
}

/// A certificate holding.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldCertificate {
    /// The certificate ID.
    pub certificate: CertificateId,
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// Watt-hours.
    pub quantity: WattHours,
    /// Whether it awaits final settlement and cannot be transferred yet.
    pub is_provisional: bool,
    /// The expiry time.
    pub expires_ms: Timestamp,
}

/// Metered usage that certificates can still cover.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UncoveredUse {
    /// The metering point.
    pub point: PointId,
    /// The interval.
    pub interval: DeliveryInterval,
    /// Watt-hours.
    pub quantity: WattHours,
}

/// A point's monthly certificate totals.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RolledUpMonth {
    /// The generating point.
    pub point: PointId,
    /// The local month.
    pub month: LocalMonth,
    /// Certificates held by the producer.
    pub tradable: RollUp,
    /// Generation consumed on site.
    pub self_use: RollUp,
    /// Units linked to an external registry.
    pub links: Vec<Link>,
}

/// Units linked to an external registry.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// The external certificate number.
    pub number: String,
    /// Units of 1,000 kWh.
    pub units: u32,
    /// Whether the units are tradable in the external registry.
    pub tradable: bool,
}

/// `GET /v1/certificates/ID?participant=N`: one certificate, for its producer, a holder or an
/// administrative role.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificateRecord {
    /// The certificate ID.
    pub certificate: CertificateId,
    /// The generation interval.
    pub origin: DeliveryInterval,
    /// The generating point.
    pub point: PointId,
    /// The owner of the generating point.
    pub producer: ParticipantId,
    /// The delivery interval, whose usage it can cover.
    pub interval: DeliveryInterval,
    /// The expiry time.
    pub expires_ms: Timestamp,
    /// The quantity held at final settlement.
    pub held: WattHours,
    /// The quantity retired.
    pub cancelled: WattHours,
    /// The quantity expired.
    pub expired: WattHours,
    /// The quantity withdrawn by the registrar.
    pub withdrawn: WattHours,
    /// The quantity linked to an external registry.
    pub linked: WattHours,
    /// The participant's current holding.
    pub holding: WattHours,
    /// The ledger position of this response.
    pub log: Extent,
}
