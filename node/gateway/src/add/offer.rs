//! The meters' keys, and the file that offers them to the office.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::api::{GATEWAY_OFFER, GatewayMeter};
use wattle_client::{durable, keyfile};
use wattle_devices::{Device, Direction, Snapshot};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{MeterId, MeterKind};
use wattle_market::interval::Timestamp;
use wattle_market::units::WattHours;

use super::{AddArgs, Mapping};
use crate::clock::ParkClock;
use crate::config::Config;
use crate::meter::MeterState;
use crate::meter::retired;

/// The file in the data directory that lists the public keys and registers of the meters.
pub(crate) const OFFER_FILE: &str = "adopt.json";

/// A meter in that file. The office ignores the serial number.
#[derive(Serialize, Deserialize)]
struct Offered {
    #[serde(flatten)]
    meter: GatewayMeter,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    serial: String,
}

/// What the gateway knows of its meters.
pub(super) struct Offer {
    listed: Vec<Offered>,
    states: BTreeMap<MeterId, MeterState>,
}

impl Offer {
    pub(super) fn read(config: &Config) -> anyhow::Result<Offer> {
        let file = config.data_dir.join(OFFER_FILE);
        let listed = match fs::read(&file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            bytes => bytes.and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)),
        };
        let listed = listed.with_context(|| tr!("cannot read {}", file.display()))?;

        let mut states = BTreeMap::new();
        for meter in config.meters() {
            let kept = MeterState::stored(&config.data_dir, meter)?;
            states.extend(kept.map(|kept| (meter, kept)));
        }
        Ok(Offer { listed, states })
    }

    fn entry(&self, meter: MeterId) -> Option<&Offered> {
        self.listed.iter().find(|own| own.meter.meter == meter)
    }

    /// The serial number of a meter's device. It is empty if that is unknown.
    pub(super) fn serial(&self, meter: MeterId) -> &str {
        let offered = self.entry(meter).map(|own| &own.serial[..]);
        let read = self.states.get(&meter).map(|kept| &kept.serial[..]);
        let known = offered.filter(|serial| !serial.is_empty()).or(read);
        known.unwrap_or_default()
    }

    /// Describes a meter for the office. Another register gets another key.
    pub(super) fn add(
        &mut self,
        mapping: Mapping,
        snapshot: &Snapshot,
        stored: &[StoredRegister],
        args: &AddArgs,
        config: &Config,
    ) -> anyhow::Result<GatewayMeter> {
        let id = mapping.meter;
        let is_adopted = |key: PublicKey| {
            let kept = self.states.get(&id);
            kept.is_some_and(|kept| kept.key == key && kept.registration.is_some())
        };
        let earlier = self.entry(id).map(|own| own.meter.clone());
        let awaited = earlier.filter(|meter| meter.is_replaced && !is_adopted(meter.key));
        let key = key(id, mapping.is_replaced || args.new_key, config)?;

        let register = snapshot.register(mapping.register);
        let register = register.expect("the register was checked");
        let now = ParkClock::new(config.clock, config.clock_tolerance_s).now();
        let kept = self.states.get(&id).filter(|kept| kept.key == key);
        // The readings since then are queued, and would be lost behind a later start.
        let (total, read_ms) = match (awaited.as_ref().filter(|meter| meter.key == key), kept) {
            (Some(meter), _) => (meter.register, meter.read_ms),
            (None, Some(kept)) => kept.offered_register(register, now),
            (None, None) => (register.energy, now),
        };

        let mut meter = GatewayMeter::new(id, mapping.kind, key, total, read_ms);
        meter.is_replaced = mapping.is_replaced || awaited.is_some();
        let stated = args.ratio.or(snapshot.ratio).filter(|ratio| *ratio > 1);
        let is_plants_meter =
            mapping.kind == MeterKind::Generation && mapping.register != Direction::Generation;
        meter.ratio = stated.and_then(|ratio| u32::try_from(ratio).ok());
        meter.ratio = meter.ratio.or(is_plants_meter.then_some(1));
        let profile = args
            .profile
            .as_ref()
            .map(|name| format!(" --profile {name}"));
        meter.address = Some(args.address.clone() + &profile.unwrap_or_default());
        let own = stored
            .iter()
            .filter(|own| own.direction == mapping.register);
        meter.stored = own.map(|own| (own.at, own.register)).collect();

        let serial = Some(&snapshot.identity.serial[..]).filter(|serial| !serial.is_empty());
        let serial = serial.unwrap_or(self.serial(id)).to_owned();
        self.listed.retain(|own| own.meter.meter != id);
        self.listed.push(Offered {
            meter: meter.clone(),
            serial,
        });
        Ok(meter)
    }

    /// Writes the meters that are still configured, and returns the file's path.
    pub(super) fn write(mut self, config: &Config) -> anyhow::Result<PathBuf> {
        let file = config.data_dir.join(OFFER_FILE);
        self.listed.retain(|own| config.has_meter(own.meter.meter));
        let written = durable::replace(&file, &serde_json::to_vec_pretty(&self.listed)?);
        written.with_context(|| tr!("cannot write {}", file.display()))?;
        Ok(file)
    }
}

/// A register from a device's own memory.
pub(super) struct StoredRegister {
    direction: Direction,
    at: Timestamp,
    register: WattHours,
}

/// What a device has stored at the start of this month and of the last, at which a new park's
/// billing begins. The office is asked for whatever cannot be read.
pub(super) async fn stored_registers(
    device: &mut Device,
    snapshot: &Snapshot,
    config: &Config,
) -> Vec<StoredRegister> {
    let now = ParkClock::new(config.clock, config.clock_tolerance_s).now();
    let [_, this_month] = device.billing_times((now.0 / 1_000) as i64);
    let [_, last_month] = device.billing_times(this_month - 1);

    let mut all = Vec::new();
    for direction in [Direction::Import, Direction::Export] {
        for at in [last_month, this_month] {
            if snapshot.register(direction).is_some()
                && let Ok(Some(register)) = device.stored_total(direction, at).await
            {
                let at = Timestamp(at as u64 * 1_000);
                all.push(StoredRegister {
                    direction,
                    at,
                    register,
                });
            }
        }
    }
    all
}

/// A meter's key, which is created if there is none or a new one is needed.
fn key(meter: MeterId, needs_new: bool, config: &Config) -> anyhow::Result<PublicKey> {
    durable::create_folder(&config.data_dir)?;
    let file = config.key_file(meter);
    if needs_new && file.exists() {
        let kept = retired::keep_key(meter, config);
        kept.with_context(|| tr!("cannot write {}", config.data_dir.display()))?;
    }

    let passphrase = config.passphrase()?;
    let key = if file.exists() {
        keyfile::read(&file, passphrase.as_deref())?
    } else {
        keyfile::generate(&file, passphrase.as_deref())?
    };
    Ok(key.public())
}

/// Copies the offer to where the machine's other users can read it.
pub(super) fn publish(offer: &Path) -> io::Result<()> {
    durable::replace(Path::new(GATEWAY_OFFER), &fs::read(offer)?)?;
    fs::set_permissions(GATEWAY_OFFER, fs::Permissions::from_mode(0o644))
}
