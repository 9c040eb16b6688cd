//! What an office's own list leaves out: a meter's kind, and the rating of its connection.

use wattle_client::api::Registry;
use wattle_formats::registration::{MeterKind, Ratio};
use wattle_market::units::WattHours;

use super::columns::Line;
use crate::plan::tenancy::LATEST;

/// A three-phase meter at 220 V carries 66 kW directly (100 A), or 4 kW behind transformers (6 A).
pub(crate) const DIRECT_W: u32 = 66_000;
const SECONDARY_W: i64 = 4_000;

/// A row that describes a meter without its kind keeps the registered kind. A new one measures a
/// load, unless the row has a plant.
pub(super) fn assume_kinds(lines: &mut [Line], registry: &Registry) {
    for line in lines.iter_mut().filter(|it| it.meter.is_none()) {
        let has_register = line.register.is_some_and(|it| it != WattHours::ZERO);
        if line.building.is_none() || line.asset.is_none() && !has_register {
            continue;
        }
        let installed = registry.billing.iter().flat_map(|it| &it.meters);
        let same = installed.filter(|meter| {
            line.asset.is_some() && meter.setup(LATEST).asset == line.asset
                || line.meter_id == Some(meter.meter.0)
        });
        let kinds = same.map(|meter| registry.meters.iter().find(|it| it.id == meter.meter));
        line.meter = match Vec::from_iter(kinds)[..] {
            [] if line.generation.unwrap_or(0) == 0 => Some(MeterKind::Load),
            [Some(meter)] => Some(meter.kind),
            _ => None,
        };
        line.is_kind_assumed = line.meter.is_some();
    }
}

/// The most that the meters of a row's point can carry, in watts. `None` if it has no meter.
pub(super) fn connection_w(line: &Line, lines: &[Line]) -> Option<u32> {
    let own = lines.iter().filter(|other| {
        (&other.participant, other.building, &other.group)
            == (&line.participant, line.building, &line.group)
            && other.meter.is_some()
    });
    let capacity = |other: &Line| {
        other
            .rated
            .unwrap_or(carried_w(other.ratio.unwrap_or(Ratio::ONE)))
    };
    own.map(capacity).reduce(u32::saturating_add)
}

/// The most that a meter with this transformer ratio can carry, in watts.
pub(crate) fn carried_w(ratio: Ratio) -> u32 {
    let primary = ratio.primary(WattHours(SECONDARY_W));
    u32::try_from(primary).unwrap_or(u32::MAX).max(DIRECT_W)
}

/// The rating of a meter whose stated connection equals the one that would be assumed. The ledger
/// keeps only the number, so a watt less is what shows that somebody stated it.
pub(crate) fn rating_of_stated(connection_w: Option<u32>, ratio: Ratio) -> Option<u32> {
    let carried = carried_w(ratio);
    (connection_w == Some(carried)).then_some(carried - 1)
}
