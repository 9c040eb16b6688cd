//! The file in which a gateway offers its meters to the office.

use serde::{Deserialize, Serialize};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{MeterId, MeterKind};
use wattle_market::interval::Timestamp;
use wattle_market::units::WattHours;

/// The configuration of the packaged gateway.
pub const GATEWAY_CONFIG: &str = "/var/lib/wattle-gateway/gateway.toml";
/// The copy of the packaged gateway's file that every user of its machine can read.
pub const GATEWAY_OFFER: &str = "/var/lib/wattle-meters/adopt.json";

/// A meter that a gateway reads. The file is a JSON array of these, and holds no secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GatewayMeter {
    /// The ID under which the gateway reports it.
    pub meter: MeterId,
    /// What its register measures.
    pub kind: MeterKind,
    /// The key that signs its readings.
    pub key: PublicKey,
    /// Its register, without the transformer ratio.
    pub register: WattHours,
    /// When that register was read.
    pub read_ms: Timestamp,
    /// Whether its device has taken the place of another.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_replaced: bool,
    /// The transformer ratio that the installer or the device states. A plant's separate meter
    /// always has one, which can be 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ratio: Option<u32>,
    /// The device's address as the installer typed it, followed by any `--profile`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
    /// The registers that the device has stored at the starts of the latest months.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stored: Vec<(Timestamp, WattHours)>,
}

impl GatewayMeter {
    /// A meter with the register that it showed at `read_ms`.
    pub fn new(
        meter: MeterId,
        kind: MeterKind,
        key: PublicKey,
        register: WattHours,
        read_ms: Timestamp,
    ) -> GatewayMeter {
        GatewayMeter {
            meter,
            kind,
            key,
            register,
            read_ms,
            is_replaced: false,
            ratio: None,
            address: None,
            stored: Vec::new(),
        }
    }
}
