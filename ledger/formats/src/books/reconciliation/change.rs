//! Changes to tenancies, meters and prices, which a reconciliation lists if a browser signed them.

use crate::event::Action;
use crate::keys::PublicKey;
use crate::registration::{MeterId, ParticipantId};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;

/// What was changed.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeKind {
    /// A tenant was registered.
    Tenant,
    /// A metering point began.
    MoveIn,
    /// A metering point ended.
    MoveOut,
    /// A meter was installed.
    Meter,
    /// A meter passed to another point.
    Handover,
    /// A meter's device was replaced.
    Replacement,
    /// A meter's ratio or wiring was corrected.
    Amendment,
    /// Recorded readings were corrected.
    Readings,
    /// A lease was set or ended.
    Lease,
    /// A tariff's prices were set.
    Prices,
}

/// One accepted change.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Change {
    /// What was changed.
    pub kind: ChangeKind,
    /// The key that signed it.
    pub key: PublicKey,
    /// The first interval that it affects. A tenant's registration has none.
    pub from: Option<DeliveryInterval>,
    /// The participant concerned, if known.
    pub participant: Option<ParticipantId>,
    /// The point that it names, if any.
    pub point: Option<PointId>,
    /// The meter that it names, if any.
    pub meter: Option<MeterId>,
}

impl Change {
    /// The change that an accepted action makes, if it is of a listed kind.
    pub fn of(key: PublicKey, action: &Action) -> Option<Change> {
        use ChangeKind::*;
        let mut from = action.effective_from();
        let mut participant = None;
        let mut at = |kind, meter: &MeterId, first: &DeliveryInterval| {
            from = Some(*first);
            (kind, None, Some(*meter))
        };

        let (kind, point, meter) = match action {
            Action::Backdate { .. } => return Change::of(key, &action.backdated()?),
            Action::RegisterParticipant(new) => {
                participant = Some(new.id);
                (Tenant, None, None)
            }
            Action::RegisterPoint(point) => (MoveIn, Some(point.id), None),
            Action::EndPoint { point, .. } => (MoveOut, Some(*point), None),
            Action::RegisterMeter(meter) | Action::InstallMeter { meter, .. } => {
                (Meter, Some(meter.point), Some(meter.id))
            }
            Action::AssignMeter { meter, point, .. } => (Handover, Some(*point), Some(*meter)),
            Action::ReplaceMeter {
                meter, interval, ..
            } => at(Replacement, meter, interval),
            Action::AmendMeter(it) => at(Amendment, &it.meter, &it.from),
            Action::ReviseReadings(it) => at(Readings, &it.meter, &it.first),
            Action::CorrectReading {
                meter, interval, ..
            } => at(Readings, meter, interval),
            Action::SetLease { point, .. } => (Lease, Some(*point), None),
            Action::SetTariff { .. } | Action::SetCalendarTariff { .. } => (Prices, None, None),
            _ => return None,
        };

        Some(Change {
            kind,
            key,
            from,
            participant,
            point,
            meter,
        })
    }
}
