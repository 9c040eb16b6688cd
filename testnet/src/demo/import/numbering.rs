//! Builds a park profile by assigning IDs to named buildings, points and meters.

use std::ops::Range;

use wattle_ordered::{Map, Set};

use wattle_market::interval::DeliveryInterval;
use wattle_market::point::{BuildingId, PointId};

use super::gaps::filled;
use super::meters::{Energies, MeterKey};
use crate::harness::profile::{
    BuildingProfile, MeterProfile, ParkProfile, ParticipantProfile, PointProfile, RatedPower,
};
use crate::harness::strategy::Strategy;

/// A file says nothing of how its tenants trade, so the surplus pool settles all of their energy.
const NO_ORDERS: Strategy = Strategy {
    sell_share_per_mille: 0,
    ask_per_mille: 0,
    buy_share_per_mille: 0,
    bid_per_mille: 0,
};

/// Numbers buildings, points and meters in name order, with an energy for each interval of `days`.
/// The caller sets the period to settle.
pub(super) fn number(
    readings: Map<MeterKey, Energies>,
    source: &str,
    days: Range<DeliveryInterval>,
) -> ParkProfile {
    let buildings = buildings(&readings);
    let mut participants: Vec<ParticipantProfile> = Vec::new();
    let mut points: Vec<PointProfile> = Vec::new();
    let mut meters = Vec::new();
    // The keys are sorted, so that a participant's points and a point's meters come together.
    for ((participant, building, meter), energies) in readings {
        let place = buildings.binary_search_by(|listed| listed.name.cmp(&building));
        let building = buildings[place.expect("the list was made from these names")].id;
        if participants
            .last()
            .is_none_or(|last| last.name != participant)
        {
            let role = "Tenant of the data file".to_owned();
            participants.push(ParticipantProfile {
                name: participant.clone(),
                role,
            });
        }
        let belongs =
            |last: &PointProfile| last.participant == participant && last.building == building;
        if !points.last().is_some_and(belongs) {
            points.push(new_point(points.len(), &participant, building));
        }
        let point = points
            .last_mut()
            .expect("one was just put there if none was");
        let greatest = energies
            .iter()
            .map(|(_, energy)| *energy)
            .max()
            .unwrap_or(0);
        point.rated.set(meter, rated_watts(greatest));
        meters.push(MeterProfile {
            point: point.point,
            participant,
            building,
            meter,
            energy: filled(meter, &energies, days.clone()),
        });
    }
    ParkProfile {
        source: source.to_owned(),
        buildings,
        participants,
        points,
        meters,
        first_interval: DeliveryInterval(0),
        intervals: 0,
    }
}

fn buildings(readings: &Map<MeterKey, Energies>) -> Vec<BuildingProfile> {
    let names: Set<&String> = readings.keys().map(|(_, building, _)| building).collect();
    names
        .into_iter()
        .zip(1..)
        .map(|(name, id)| BuildingProfile {
            id: BuildingId(id),
            name: name.clone(),
        })
        .collect()
}

fn new_point(position: usize, participant: &str, building: BuildingId) -> PointProfile {
    let position = u32::try_from(position).expect("there are at most 5,000 meters");
    PointProfile {
        point: PointId(position + 1),
        participant: participant.to_owned(),
        building,
        rated: RatedPower::default(),
        strategy: NO_ORDERS,
    }
}

/// Four times the highest interval energy, rounded up to a whole kilowatt, and at least 1 kW.
fn rated_watts(greatest: i64) -> u32 {
    let watts = ((greatest * 4 + 999) / 1_000 * 1_000).max(1_000);
    u32::try_from(watts).expect("a quarter hour is read up to 250 MWh, which is a gigawatt")
}
