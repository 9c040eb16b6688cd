//! The meters of a building that joins: what its gateway must be told, and their adoption.

use std::io;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::api::GatewayMeter;
use wattle_formats::registration::{MeterId, MeterKind, NodeId};
use wattle_market::point::BuildingId;
use wattle_office::directory;
use wattle_words::shown;
use wattle_words::text::one_line;

use crate::shared::changes::adoption;
use crate::shared::changes::review::{Consent, warn};
use crate::shared::client::park::Park;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::machines::enrollment::Application;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// Prints the command for each of a building's listed meters. Returns the flags with which its
/// machine joins.
pub(super) fn print_steps(
    stated: Option<u16>,
    node: NodeId,
    park: wattle_office::Park<'_>,
) -> String {
    let building = BuildingId(stated.unwrap_or(u16::try_from(node.0).unwrap_or(u16::MAX)));
    let ids = meters_in(building, park);
    let meters = park.registry.meters.iter();
    let meters = Vec::from_iter(meters.filter(|meter| ids.contains(&meter.id)));

    let flag = stated.map_or_else(String::new, |number| format!(" --building {number}"));
    if meters.is_empty() {
        let text = tr!("The tenant list has no meters in building {}.", building.0);
        inform!("{text}");
        return flag;
    }

    let text = tr!(
        "In building {}, first add each device that the gateway reads, with its address such as \
         tcp://10.0.0.7/1. If it reads none, leave out --gateway below.",
        building.0
    );
    inform!("{text}");
    for meter in meters {
        let label = directory::label(meter.id, park.now, park);
        inform!("  # {}", one_line(&label));
        inform!(
            "  sudo -u wattle-gateway wattle meter add ADDRESS --meter {}={}",
            register_name(meter.kind),
            meter.id
        );
    }
    flag + " --gateway"
}

fn meters_in(building: BuildingId, park: wattle_office::Park<'_>) -> Vec<MeterId> {
    let current = park
        .registry
        .points
        .iter()
        .filter(|row| row.until.is_none_or(|end| end > park.now));
    let own = current.filter(|row| row.point.building == building);
    Vec::from_iter(own.flat_map(|row| directory::meters_of(row.point.id, park.now, park)))
}

/// The word of `wattle meter add` for a kind of meter.
fn register_name(kind: MeterKind) -> &'static str {
    match kind {
        MeterKind::Load | MeterKind::Import => "import",
        MeterKind::Export => "export",
        MeterKind::Generation => "generation",
        MeterKind::Charge => "charge",
        MeterKind::Discharge => "discharge",
    }
}

/// Keeps a confirmed machine's meters in a file, so that their adoption can be repeated.
pub(super) fn save_offer(
    application: &Application,
    settings: &Settings,
) -> Result<Option<PathBuf>, Failure> {
    if application.meters.is_empty() {
        return Ok(None);
    }
    let name = format!("adopt-{}.json", application.record.node.id);
    let file = settings.data_dir()?.join(name);
    folder::write_json(&file, &application.meters)?;
    Ok(Some(file))
}

/// Adopts the meters in that file.
pub(super) fn adopt(
    file: &Path,
    building: Option<u16>,
    settings: &Settings,
) -> Result<(), Failure> {
    let offered = adoption::read_offer(file)?;
    let park = Park::open(settings)?;
    if let Some(building) = building {
        let registry = park.registry()?;
        warn_of_other_buildings(&offered, BuildingId(building), park.office(&registry));
    }

    let adopted = adoption::adopt(
        &offered,
        &adoption::AnswerArgs::default(),
        Consent::default(),
        &park,
        &mut Output::new(false, io::stderr()),
    );
    adopted.map_err(|failure| {
        failure.with_next(tr!(
            "the node has joined, but its meters are not adopted; run: wattle metering adopt {}",
            shown::path(file)
        ))
    })
}

/// A mistyped ID would bill one tenant for another's device.
fn warn_of_other_buildings(
    offered: &[GatewayMeter],
    building: BuildingId,
    park: wattle_office::Park<'_>,
) {
    let own = meters_in(building, park);
    for listed in &park.registry.meters {
        if offered.iter().any(|one| one.meter == listed.id) && !own.contains(&listed.id) {
            warn(&tr!(
                "{0} is not listed in building {1}; check the ID that wattle meter add was given",
                directory::label(listed.id, park.now, park),
                building.0
            ));
        }
    }
}
