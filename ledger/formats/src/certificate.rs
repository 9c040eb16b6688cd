//! Certificates of origin: their identifiers, actions and derived facts.
//!
//! See rules.md, section 17. A park certificate is the park's own instrument, not a Chinese Green
//! Electricity Certificate (GEC), but it can be linked to one by number.

use crate::registration::ParticipantId;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;
use wattle_market::interval::DeliveryInterval;
pub use wattle_market::interval::LocalMonth;
use wattle_market::point::PointId;
use wattle_market::settlement::PointSettlement;
use wattle_market::units::WattHours;

/// What was issued to one point for one interval; the five parts sum to it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct PointCertificates {
    /// Metered generation.
    pub issued: WattHours,
    /// Used at the point itself: cancelled, not tradable.
    pub self_used: WattHours,
    /// Charged into storage: retired (policy `cn`) or moved to a charging record (`energytag`).
    pub stored: WattHours,
    /// Lost at the point: retired, never claimable.
    pub lost: WattHours,
    /// Delivered within the park: cancelled against the receivers' net demand.
    pub sent: WattHours,
    /// Still with the producer: the energy was exported.
    pub held: WattHours,
}

impl PointCertificates {
    /// The certificates of a point's settlement. All are zero if any input was estimated.
    pub fn of(line: &PointSettlement) -> PointCertificates {
        let green = line.certified();
        let parts = [
            green.self_used,
            green.stored,
            green.lost,
            line.sent,
            line.kept,
        ];
        PointCertificates {
            issued: WattHours(parts.iter().map(|part| part.0).sum()),
            self_used: green.self_used,
            stored: green.stored,
            lost: green.lost,
            sent: line.sent,
            held: line.kept,
        }
    }

    /// Whether every issued watt-hour is in exactly one state.
    pub fn is_conserved(&self) -> bool {
        let parts = [self.self_used, self.stored, self.lost, self.sent, self.held];
        let sum: i128 = parts.iter().map(|part| i128::from(part.0)).sum();
        parts.iter().all(|part| part.0 >= 0) && sum == i128::from(self.issued.0)
    }
}

/// A park certificate ID: the generating point, generation interval and delivery interval.
///
/// The intervals differ only for energy stored in a battery.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(into = "String", extend("pattern" = r"^\d+(-\d+){1,2}$")))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
pub struct CertificateId {
    /// The generation interval, which determines expiry.
    pub origin: DeliveryInterval,
    /// The generating point.
    pub point: PointId,
    /// The delivery interval. The certificate covers usage in this interval only.
    pub interval: DeliveryInterval,
}

impl CertificateId {
    /// Energy that was delivered as it was generated.
    pub fn direct(interval: DeliveryInterval, point: PointId) -> CertificateId {
        CertificateId {
            origin: interval,
            point,
            interval,
        }
    }

    /// Whether the energy did not pass through storage.
    pub fn is_direct(&self) -> bool {
        self.origin == self.interval
    }
}

/// `3-1980928`, or `3-1980928-1980960` for energy discharged from storage.
impl fmt::Display for CertificateId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}-{}", self.point.0, self.origin.0)?;
        if !self.is_direct() {
            write!(formatter, "-{}", self.interval.0)?;
        }
        Ok(())
    }
}

impl FromStr for CertificateId {
    type Err = String;

    fn from_str(text: &str) -> Result<CertificateId, String> {
        let wrong = || {
            format!(
                "invalid certificate ID {text:?}: expected POINT-INTERVAL or POINT-ORIGIN-INTERVAL"
            )
        };
        let mut parts = text.split('-');
        let (Some(point), Some(origin)) = (parts.next(), parts.next()) else {
            return Err(wrong());
        };
        let point = PointId(point.parse().map_err(|_| wrong())?);
        let origin = DeliveryInterval(origin.parse().map_err(|_| wrong())?);
        let interval = match parts.next() {
            Some(interval) => DeliveryInterval(interval.parse().map_err(|_| wrong())?),
            None => origin,
        };
        if parts.next().is_some() {
            return Err(wrong());
        }
        Ok(CertificateId {
            origin,
            point,
            interval,
        })
    }
}

impl serde::Serialize for CertificateId {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> serde::Deserialize<'de> for CertificateId {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

/// How certificates treat generation that is charged into storage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "policy")]
pub enum CertificatePolicy {
    /// It is retired, and discharge has no certificate: China's rule for GECs.
    Cn,
    /// Discharge carries on the origin, first in, first out, less losses: EnergyTag's rule.
    EnergyTag {
        /// The round-trip efficiency in basis points: 1 to 10,000.
        yield_bp: u16,
    },
}

/// What a certificate is cancelled for.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CancelPurpose {
    /// A point's metered use in the certificate's interval.
    Use(PointId),
    /// A named beneficiary whose consumption the park does not meter.
    Declared(String),
}

/// A tenant's transfer of all or part of a certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct TransferItem {
    /// The certificate.
    pub certificate: CertificateId,
    /// The recipient.
    pub to: ParticipantId,
    /// How much of it.
    pub quantity: WattHours,
}

/// A tenant's cancellation of all or part of a certificate, to claim its energy.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct CancelItem {
    /// The certificate.
    pub certificate: CertificateId,
    /// How much of it.
    pub quantity: WattHours,
    /// The consumption that it covers.
    pub purpose: CancelPurpose,
}

/// The registrar's withdrawal of a certificate that was issued in error.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Withdrawal {
    /// The certificate.
    pub certificate: CertificateId,
    /// Whose it is.
    pub holder: ParticipantId,
    /// How much of it.
    pub quantity: WattHours,
    /// Why: 1 to 64 bytes.
    pub reason: String,
}

/// Registrar: units of a month are registered elsewhere.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct ExternalLink {
    /// The generating point.
    pub point: PointId,
    /// The month of the roll-up.
    pub month: LocalMonth,
    /// Units of 1,000 kWh.
    pub units: u32,
    /// Whether the other registry lets them be traded: exported energy is, self-use is not.
    pub tradable: bool,
    /// The other registry's number: 1 to 64 bytes.
    pub number: String,
}

/// A month's certificates in units of 1,000 kWh: carried + month = units + left.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct RollUp {
    /// Carried forward from earlier months.
    pub carried: WattHours,
    /// Added this month.
    pub month: WattHours,
    /// Whole units.
    pub units: u32,
    /// Carried forward to the next month.
    pub left: WattHours,
}

/// A change in a certificate's lifecycle after issuance. Variants are only ever appended.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
#[serde(tag = "what", rename_all = "snake_case")]
pub enum CertificateFact {
    /// Producer: their holding of a certificate bundle is final and transferable.
    Released {
        /// The certificate's id from now on.
        certificate: CertificateId,
        /// Watt-hours.
        quantity: WattHours,
    },
    /// A transfer, recorded once for the sender and once for the recipient.
    Transferred {
        /// The certificate.
        certificate: CertificateId,
        /// The sender.
        from: ParticipantId,
        /// The recipient.
        to: ParticipantId,
        /// Watt-hours.
        quantity: WattHours,
    },
    /// Holder: a certificate was cancelled for a consumption claim.
    Cancelled {
        /// The certificate.
        certificate: CertificateId,
        /// Watt-hours.
        quantity: WattHours,
        /// The consumption that it covers.
        purpose: CancelPurpose,
    },
    /// Holder: the registrar withdrew a certificate.
    Withdrawn {
        /// The certificate.
        certificate: CertificateId,
        /// Watt-hours.
        quantity: WattHours,
    },
    /// Holder: a certificate expired.
    Expired {
        /// The certificate.
        certificate: CertificateId,
        /// Watt-hours.
        quantity: WattHours,
    },
    /// Producer: a storage charging record, which opens a lot of stored energy.
    StorageCharged {
        /// The interval.
        interval: DeliveryInterval,
        /// The point.
        point: PointId,
        /// Own generation.
        green: WattHours,
        /// Anything else.
        grey: WattHours,
    },
    /// Producer: a storage discharge record; taken = lost + covered + held.
    StorageDischarged {
        /// The id of the resulting certificate, whose origin identifies the lot.
        certificate: CertificateId,
        /// Green energy taken from the lot.
        taken: WattHours,
        /// The part that is lost.
        lost: WattHours,
        /// The part that covered the point's own use: cancelled, not tradable.
        covered: WattHours,
        /// The part that left the point. The producer keeps its certificates and may transfer them.
        held: WattHours,
    },
    /// Producer: stored green energy that was never discharged.
    StorageLost {
        /// The lot's interval.
        origin: DeliveryInterval,
        /// The point.
        point: PointId,
        /// Watt-hours.
        quantity: WattHours,
    },
    /// Producer: a month in units of 1,000 kWh.
    RolledUp {
        /// The generating point.
        point: PointId,
        /// The local month.
        month: LocalMonth,
        /// The certificates that the producer held when they became final.
        tradable: RollUp,
        /// The generation that the producer consumed on site.
        self_use: RollUp,
    },
    /// Producer: units were registered externally, and cannot be transferred in the park.
    Linked {
        /// The generating point.
        point: PointId,
        /// The month of the roll-up.
        month: LocalMonth,
        /// Units of 1,000 kWh.
        units: u32,
        /// Whether the units are tradable rather than self-consumed.
        tradable: bool,
        /// The other registry's number.
        number: String,
    },
}

impl CertificateFact {
    /// The fact's name in snake case.
    pub fn name(&self) -> &'static str {
        match self {
            CertificateFact::Released { .. } => "certificate_released",
            CertificateFact::Transferred { .. } => "certificate_transferred",
            CertificateFact::Cancelled { .. } => "certificate_cancelled",
            CertificateFact::Withdrawn { .. } => "certificate_withdrawn",
            CertificateFact::Expired { .. } => "certificate_expired",
            CertificateFact::StorageCharged { .. } => "storage_charged",
            CertificateFact::StorageDischarged { .. } => "storage_discharged",
            CertificateFact::StorageLost { .. } => "storage_lost",
            CertificateFact::RolledUp { .. } => "certificates_rolled_up",
            CertificateFact::Linked { .. } => "certificates_linked",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificate_id_round_trips_through_text_and_rejects_malformed_ids() {
        let direct = CertificateId::direct(DeliveryInterval(1_980_928), PointId(3));
        let stored = CertificateId {
            interval: DeliveryInterval(1_980_960),
            ..direct
        };
        for (certificate, text) in [(direct, "3-1980928"), (stored, "3-1980928-1980960")] {
            assert_eq!(certificate.to_string(), text);
            assert_eq!(text.parse(), Ok(certificate));
        }
        for text in ["", "3", "3-", "x-1", "3-1-2-3", "-1-2"] {
            let error = text.parse::<CertificateId>().unwrap_err();
            assert!(error.contains("invalid certificate ID"), "{error}");
        }
    }

    #[test]
    fn months_follow_the_local_calendar() {
        // 2026-07-01 00:00 in Shanghai, and a quarter before.
        let july = DeliveryInterval(1_980_928);
        assert_eq!(LocalMonth::of(july, 480).to_string(), "2026-07");
        assert_eq!(LocalMonth::of(july.minus(1), 480).to_string(), "2026-06");
        assert_eq!(LocalMonth::new(2026, 7), Some(LocalMonth::of(july, 480)));
        assert_eq!(LocalMonth::new(2026, 0), None);
        assert_eq!(LocalMonth::new(2026, 13), None);
        let last = LocalMonth::of(DeliveryInterval(u64::MAX), 0);
        assert_eq!(last, LocalMonth(u32::MAX));
    }
}
