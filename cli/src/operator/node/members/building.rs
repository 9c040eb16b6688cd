//! The meters of a building that joins: what its gateway must be told, and their adoption.

use std::io;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::api::{GatewayMeter, Registry};
use wattle_formats::registration::{MeterId, MeterKind, NodeId, Point};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::BuildingId;
use wattle_office::directory;
use wattle_words::shown;
use wattle_words::text::one_line;

use crate::operator::node::devices::Device;
use crate::shared::changes::adoption;
use crate::shared::changes::review::{Consent, warn};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::client::records::with_records;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::machines::enrollment::Application;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// A meter that reports by itself, or should.
pub(crate) struct IntervalMeter {
    pub(crate) id: MeterId,
    kind: MeterKind,
    from: DeliveryInterval,
    /// A main meter has none.
    pub(crate) point: Option<Point>,
}

impl IntervalMeter {
    pub(crate) fn all(park: wattle_office::Park<'_>) -> Vec<IntervalMeter> {
        let meter = |id, kind, from, point| IntervalMeter {
            id,
            kind,
            from,
            point,
        };
        let main = park.registry.boundary.iter();
        let mut all = Vec::from_iter(main.map(|main| meter(main.id, main.kind, main.from, None)));

        let points = park.registry.points.iter();
        for row in points.filter(|row| row.until.is_none_or(|end| end > park.now)) {
            let ids = directory::meters_of(row.point.id, park.now, park);
            let own = park
                .registry
                .meters
                .iter()
                .filter(|own| ids.contains(&own.id));
            all.extend(own.map(|own| meter(own.id, own.kind, own.from, Some(row.point.clone()))));
        }
        let is_hand_read = |id| {
            park.installed(id)
                .is_some_and(|own| own.setup(DeliveryInterval(u64::MAX)).periodic)
        };
        all.retain(|meter| !is_hand_read(meter.id));
        all
    }

    /// Those that have neither a gateway's key nor a reading.
    pub(crate) fn unread(park: &Park<'_>) -> Result<Vec<IntervalMeter>, Failure> {
        let registry = park.registry()?;
        let mut all = IntervalMeter::all(park.office(&registry));
        with_records(park, &registry, &park.key(REGISTRAR_KEY)?, |records| {
            let keys = records.meter_keys();
            all.retain(|meter| {
                // The first key is the one with which the office has listed it.
                keys.iter().filter(|key| key.meter == meter.id).count() < 2
                    && records
                        .latest(meter.id)
                        .is_none_or(|latest| latest.interval < meter.from)
            });
        })?;
        Ok(all)
    }

    pub(crate) fn building(&self) -> Option<BuildingId> {
        self.point.as_ref().map(|point| point.building)
    }

    /// Whether one device usually has both meters, as its two directions.
    fn pairs_with(&self, other: &IntervalMeter) -> bool {
        use MeterKind::{Charge, Discharge, Export, Import};
        let kinds = (self.kind.min(other.kind), self.kind.max(other.kind));
        self.point == other.point && matches!(kinds, (Import, Export) | (Charge, Discharge))
    }
}

/// Prints whose each meter is, and returns their devices with the addresses in an `earlier` offer.
pub(crate) fn list_devices(
    meters: &[IntervalMeter],
    earlier: &[GatewayMeter],
    park: wattle_office::Park<'_>,
) -> Vec<Device> {
    let mut devices: Vec<(&IntervalMeter, Device)> = Vec::new();
    for meter in meters {
        let register = register_name(meter.kind);
        let label = directory::label(meter.id, park.now, park);
        inform!("  {register}={}  {}", meter.id, one_line(&label));

        let offered = earlier.iter().find(|offered| offered.meter == meter.id);
        let last_address = offered.and_then(|offered| offered.address.clone());
        let last_address = last_address.filter(|address| is_plain_address(address));
        let mapping = (register.to_owned(), meter.id);
        let shared = devices.iter_mut().find(|(first, device)| {
            first.pairs_with(meter)
                && device.meters.len() == 1
                && device.last_address == last_address
        });
        match shared {
            Some((_, device)) => device.meters.push(mapping),
            None => devices.push((
                meter,
                Device {
                    meters: vec![mapping],
                    last_address,
                },
            )),
        }
    }
    devices.into_iter().map(|(_, device)| device).collect()
}

/// Another machine has stated the address, so it must bring no option but its profile.
fn is_plain_address(address: &str) -> bool {
    let is_value = |word: &str| !word.starts_with('-') && one_line(word) == word;
    match Vec::from_iter(address.split(' '))[..] {
        [at] => is_value(at),
        [at, "--profile", profile] => is_value(at) && is_value(profile),
        _ => false,
    }
}

/// Prints a building's listed meters. Returns the flags with which its machine joins.
pub(super) fn join_flags(
    stated: Option<u16>,
    node: NodeId,
    park: wattle_office::Park<'_>,
    settings: &Settings,
) -> Result<String, Failure> {
    let building = BuildingId(stated.unwrap_or(u16::try_from(node.0).unwrap_or(u16::MAX)));
    let mut meters = IntervalMeter::all(park);
    meters.retain(|meter| meter.building() == Some(building));
    let text = if meters.is_empty() {
        tr!(
            "The tenant list has no meters in building {} that report by themselves.",
            building.0
        )
    } else {
        tr!(
            "The machine in building {} will ask for the addresses of these meters:",
            building.0
        )
    };
    inform!("{text}");

    let earlier = last_offer(building, park.registry, settings)?;
    let earlier = earlier.as_deref().map(adoption::read_offer).transpose()?;
    let devices = list_devices(&meters, &earlier.unwrap_or_default(), park);
    let flags = devices
        .iter()
        .map(|device| shown::option("meter", device.to_string()));
    let flags = stated
        .map(|number| format!("--building {number}"))
        .into_iter()
        .chain(flags);
    Ok(flags.map(|flag| format!(" {flag}")).collect())
}

/// The file with the meters of the building's latest machine.
pub(crate) fn last_offer(
    building: BuildingId,
    registry: &Registry,
    settings: &Settings,
) -> Result<Option<PathBuf>, Failure> {
    let directory = settings.data_dir()?;
    let nodes = registry
        .nodes
        .iter()
        .filter(|node| node.building == building);
    let mut files = nodes.map(|node| offer_file(node.id, directory));
    Ok(files.rfind(|file| file.exists()))
}

fn offer_file(node: NodeId, directory: &Path) -> PathBuf {
    directory.join(format!("adopt-{node}.json"))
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
    let file = offer_file(application.record.node.id, settings.data_dir()?);
    folder::write_json(&file, &application.meters)?;
    Ok(Some(file))
}

/// Adopts the meters in that file.
pub(crate) fn adopt(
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
            "the meters are not adopted yet; run: wattle metering adopt {}",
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
    let is_offered = |meter: &IntervalMeter| offered.iter().any(|one| one.meter == meter.id);
    for listed in IntervalMeter::all(park).into_iter().filter(is_offered) {
        if listed.building().is_some_and(|own| own != building) {
            warn(&tr!(
                "{0} is not listed in building {1}; check the ID that wattle meter add was given",
                directory::label(listed.id, park.now, park),
                building.0
            ));
        }
    }
}
