//! A connection to one device.

mod stored;

use std::fmt;

use crate::address::{DeviceAddress, ParsedAddress, WireProtocol};
use crate::battery::{BatteryOrder, Control};
use crate::dlt645::Meter;
use crate::error::DeviceError;
use crate::line::{self, LineLock, RequestTiming};
use crate::modbus::Bus;
use crate::mqtt::Listener;
use crate::pace::Pace;
use crate::profile::{Profile, Profiles};
use crate::snapshot::{Basis, Direction, Snapshot};
use crate::sunspec::SunSpec;
use crate::topics::Topics;
use tr::tr;

/// The profile name for SunSpec devices.
pub(crate) const SUNSPEC: &str = "sunspec";
/// A SunSpec hybrid whose generation is read at the DC inputs.
pub(crate) const SUNSPEC_PV_INPUT: &str = "sunspec+pv-input";
/// The profile name for DL/T 645 meters.
pub(crate) const DLT645: &str = "dlt645";
/// The default Modbus unit ID, if neither the address nor the profile has one.
pub(crate) const UNIT: u8 = 1;

/// A device and its protocol driver.
///
/// Except with MQTT, each read opens and closes its own connection, because many inverters accept
/// only one and other clients need it too. Within this process, devices that share a serial port or
/// socket are accessed one at a time.
pub struct Device {
    address: DeviceAddress,
    driver: Driver,
    turns: LineLock,
    /// Seconds by which a local clock is ahead of UTC.
    zone_s: i64,
    /// Stays set, because a sleeping battery disappears from the registers.
    has_battery: bool,
}

impl fmt::Debug for Device {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut device = formatter.debug_struct("Device");
        device
            .field("address", &self.address)
            .finish_non_exhaustive()
    }
}

/// The protocol driver.
enum Driver {
    Modbus { bus: Bus, registers: Registers },
    Dlt645(Meter),
    Mqtt(Listener),
}

/// How to interpret a Modbus device's registers.
enum Registers {
    Profile { unit: u8, profile: Box<Profile> },
    SunSpec { unit: u8, models: SunSpec },
}

/// An identified device's profile name and register map.
type IdentifiedDevice = (String, Registers);

/// China Standard Time, the default time zone of device clocks.
const ZONE_S: i64 = 8 * 3600;

impl Device {
    /// Connects to a device, and detects its profile if the address has none.
    ///
    /// # Errors
    /// If the address or profile is invalid, or the device does not respond or cannot be
    /// identified.
    pub async fn open(address: &DeviceAddress) -> Result<Device, DeviceError> {
        Device::open_among(address, &Profiles::embedded()?).await
    }

    /// Connects to a device whose profile may be one of the user's own.
    ///
    /// # Errors
    /// As [`Device::open`].
    pub async fn open_among(
        address: &DeviceAddress,
        profiles: &Profiles,
    ) -> Result<Device, DeviceError> {
        Device::open_address(address.place()?, address.profile.as_deref(), profiles).await
    }

    /// Like [`Device::open_among`], but contacts the device only if it has to be identified.
    ///
    /// # Errors
    /// As [`Device::open`].
    pub async fn prepare(
        address: &DeviceAddress,
        profiles: &Profiles,
        pace: Pace,
    ) -> Result<Device, DeviceError> {
        let mut place = address.place()?;
        place.options.pace = pace;
        Device::identify(place, address.profile.as_deref(), profiles).await
    }

    pub(crate) async fn open_address(
        place: ParsedAddress,
        profile: Option<&str>,
        profiles: &Profiles,
    ) -> Result<Device, DeviceError> {
        let mut device = Device::identify(place, profile, profiles).await?;
        device.read().await?;
        Ok(device)
    }

    async fn identify(
        place: ParsedAddress,
        profile: Option<&str>,
        profiles: &Profiles,
    ) -> Result<Device, DeviceError> {
        let address = DeviceAddress::new(&place.at);
        let zone_s = place.options.zone_s.unwrap_or(ZONE_S);
        // MQTT subscriptions to one broker can run concurrently.
        let turns = match place.speech {
            WireProtocol::Mqtt => LineLock::default(),
            _ => line::line_lock(&place.line),
        };
        let turn = turns.lock().await;
        let (name, driver) = match place.speech {
            WireProtocol::Dlt645 => {
                let meter = Meter::new(place, zone_s);
                (DLT645.to_owned(), Driver::Dlt645(meter))
            }
            WireProtocol::Mqtt => {
                let listener = Listener::new(&place, Topics::named(&place, profile)?)?;
                let name = profile.unwrap_or_default().to_owned();
                (name, Driver::Mqtt(listener))
            }
            WireProtocol::ModbusTcp | WireProtocol::ModbusRtu => {
                let (bus, (name, registers)) = open_modbus(place, profile, profiles).await?;
                (name, Driver::Modbus { bus, registers })
            }
        };
        let mut device = Device {
            address: address.with_profile(&name),
            driver,
            turns: turns.clone(),
            zone_s,
            has_battery: false,
        };
        device.driver.release();
        drop(turn);
        Ok(device)
    }

    /// Limits how long later requests wait for a response.
    pub fn set_pace(&mut self, pace: Pace) {
        match &mut self.driver {
            Driver::Modbus { bus, .. } => bus.manners.pace = pace,
            Driver::Dlt645(meter) => meter.manners.pace = pace,
            Driver::Mqtt(_) => {}
        }
    }

    /// Whether a request would first wait for late responses, while others could use the bus.
    #[must_use]
    pub fn is_draining(&self) -> bool {
        matches!(&self.driver, Driver::Modbus { bus, .. } if bus.is_draining())
    }

    /// Waits until an MQTT source has news since the last read. Polled devices never do.
    pub async fn changed(&mut self) {
        match &mut self.driver {
            Driver::Mqtt(listener) => listener.changed().await,
            _ => std::future::pending().await,
        }
    }

    /// The device's address with the profile that was found.
    #[must_use]
    pub fn address(&self) -> &DeviceAddress {
        &self.address
    }

    /// Reads all of the device's current values.
    ///
    /// # Errors
    /// If the device does not respond, or its response is invalid.
    pub async fn read(&mut self) -> Result<Snapshot, DeviceError> {
        self.read_some(None).await
    }

    /// Reads these totals with as few requests as possible. Other values may be absent.
    ///
    /// # Errors
    /// As [`Device::read`].
    pub async fn read_totals(&mut self, wanted: &[Direction]) -> Result<Snapshot, DeviceError> {
        self.read_some(Some(wanted)).await
    }

    async fn read_some(&mut self, only: Option<&[Direction]>) -> Result<Snapshot, DeviceError> {
        let _turn = self.turns.lock().await;
        // The response to a cancelled read may still be in flight.
        self.driver.release();
        let snapshot = self.driver.read(self.zone_s, only).await;
        self.driver.release();
        let mut snapshot = snapshot?;
        // An MQTT profile may combine the totals of separate meters.
        self.has_battery |= snapshot.has_battery() && !matches!(self.driver, Driver::Mqtt(_));
        for register in &mut snapshot.registers {
            let is_solar = register.direction == Direction::Generation;
            if self.has_battery && is_solar && register.basis == Basis::Terminals {
                register.basis = Basis::IncludesBattery;
            }
        }
        Ok(snapshot)
    }

    /// Applies a temporary setpoint, or returns the battery to local control if `order` is `None`.
    /// Returns whether the command was written, which restarts the revert timer.
    ///
    /// # Errors
    /// After any error but [`DeviceError::NoBattery`] and [`DeviceError::NoRevertTimer`], the
    /// battery's state is unknown and it must be released.
    pub async fn control(
        &mut self,
        order: Option<BatteryOrder>,
        options: Control,
    ) -> Result<bool, DeviceError> {
        let at = self.address.at.clone();
        let Driver::Modbus { bus, registers } = &mut self.driver else {
            return Err(DeviceError::NoBattery { at });
        };
        let _turn = self.turns.lock().await;
        bus.release();
        let steered = registers.steer(bus, order, options).await;
        bus.release();
        steered
    }
}

impl Driver {
    async fn read(
        &mut self,
        zone_s: i64,
        only: Option<&[Direction]>,
    ) -> Result<Snapshot, DeviceError> {
        match self {
            Driver::Modbus { bus, registers } => registers.read(bus, zone_s, only).await,
            Driver::Dlt645(meter) => match only {
                Some(wanted) => meter.read_totals(wanted).await,
                None => meter.read().await,
            },
            Driver::Mqtt(listener) => listener.read().await,
        }
    }

    /// Ends the connection.
    fn release(&mut self) {
        match self {
            Driver::Modbus { bus, .. } => bus.release(),
            Driver::Dlt645(meter) => meter.release(),
            // Disconnecting would lose the messages published in between.
            Driver::Mqtt(_) => {}
        }
    }
}

impl Registers {
    async fn read(
        &mut self,
        bus: &mut Bus,
        zone_s: i64,
        only: Option<&[Direction]>,
    ) -> Result<Snapshot, DeviceError> {
        let at = bus.place().at.clone();
        let (unit, models) = match self {
            Registers::Profile { unit, profile } => {
                let reduced = only.map(|wanted| profile.layout.for_totals(wanted));
                let layout = reduced.as_ref().unwrap_or(&profile.layout);
                let spans = layout.spans(0, profile.head.gap);
                let image = bus.image(*unit, profile.head.table, &spans).await?;
                let snapshot = layout.snapshot(&image, 0);
                let mut snapshot = snapshot.map_err(|reason| DeviceError::Odd { at, reason })?;
                if profile.head.clock_is_local {
                    snapshot.clock = snapshot.clock.map(|clock| clock.saturating_sub(zone_s));
                }
                return Ok(snapshot);
            }
            Registers::SunSpec { unit, models } => (*unit, models),
        };
        if let Some(snapshot) = models.read(bus).await? {
            return Ok(snapshot);
        }
        // The device was replaced, or its model list changed.
        if let Some(mut listed) = SunSpec::discover(bus, unit).await? {
            listed.reads_pv_input = models.reads_pv_input;
            *models = listed;
            if let Some(snapshot) = models.read(bus).await? {
                return Ok(snapshot);
            }
        }
        let reason = tr!("the SunSpec model list is no longer available");
        Err(DeviceError::Odd { at, reason })
    }
}

impl Registers {
    async fn steer(
        &self,
        bus: &mut Bus,
        order: Option<BatteryOrder>,
        options: Control,
    ) -> Result<bool, DeviceError> {
        let at = bus.place().at.clone();
        let found = match self {
            Registers::Profile { unit, profile } => {
                let battery = profile.layout.battery.as_ref();
                battery.map(|battery| (*unit, 0, battery))
            }
            Registers::SunSpec { unit, models } => {
                let found = models.battery(bus).await?;
                found.map(|(base, battery)| (*unit, base, battery))
            }
        };
        let steered = found.filter(|(_, _, battery)| battery.is_controllable());
        let (unit, base, battery) =
            steered.ok_or_else(|| DeviceError::NoBattery { at: at.clone() })?;
        battery.control(bus, unit, base, order, options).await
    }
}

async fn open_modbus(
    place: ParsedAddress,
    profile: Option<&str>,
    profiles: &Profiles,
) -> Result<(Bus, IdentifiedDevice), DeviceError> {
    match profile {
        None => {
            let mut bus = Bus::new(place.clone(), RequestTiming::new(&place, 50, 0));
            let found = recognize(&mut bus, profiles).await?;
            Ok((bus, found))
        }
        Some(name @ (SUNSPEC | SUNSPEC_PV_INPUT)) => {
            let mut bus = Bus::new(place.clone(), RequestTiming::new(&place, 20, 0));
            let found = sunspec(&mut bus, place.unit.unwrap_or(UNIT)).await?;
            let (_, mut registers) = found.ok_or_else(|| unrecognized(&place, profiles))?;
            if let Registers::SunSpec { models, .. } = &mut registers {
                models.reads_pv_input = name == SUNSPEC_PV_INPUT;
            }
            Ok((bus, (name.to_owned(), registers)))
        }
        Some(name) => {
            let profile = Box::new(profiles.find(name)?);
            let head = &profile.head;
            let manners = RequestTiming::new(&place, head.pause_ms, head.settle_ms);
            let unit = place.unit.unwrap_or(head.unit);
            let registers = Registers::Profile { unit, profile };
            Ok((Bus::new(place, manners), (name.to_owned(), registers)))
        }
    }
}

/// Detects a device's profile.
async fn recognize(bus: &mut Bus, profiles: &Profiles) -> Result<IdentifiedDevice, DeviceError> {
    let mut silent = None;
    let mut units = vec![bus.place().unit.unwrap_or(UNIT)];
    if bus.place().unit.is_none() {
        for (_, profile, _) in profiles.detectable() {
            if !units.contains(&profile.head.unit) {
                units.push(profile.head.unit);
            }
        }
    }
    for unit in units {
        match recognize_unit(bus, unit, profiles).await {
            Ok(Some(found)) => return Ok(found),
            Ok(None) => {}
            Err(error @ DeviceError::Silent { .. }) => silent = Some(error),
            Err(error) => return Err(error),
        }
    }
    let unrecognized = || unrecognized(bus.place(), profiles);
    Err(silent.unwrap_or_else(unrecognized))
}

async fn recognize_unit(
    bus: &mut Bus,
    unit: u8,
    profiles: &Profiles,
) -> Result<Option<IdentifiedDevice>, DeviceError> {
    if let Some(found) = sunspec(bus, unit).await? {
        return Ok(Some(found));
    }
    for (name, profile, recognize) in profiles.detectable() {
        let table = profile.head.table;
        match bus.words(unit, table, recognize.at, recognize.words).await {
            Ok(words) if recognize.matches_registers(&words) => {
                let place = bus.place().clone();
                bus.manners =
                    RequestTiming::new(&place, profile.head.pause_ms, profile.head.settle_ms);
                let name = name.to_owned();
                let profile = Box::new(profile);
                return Ok(Some((name, Registers::Profile { unit, profile })));
            }
            Ok(_) | Err(DeviceError::Refused { .. }) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(None)
}

async fn sunspec(bus: &mut Bus, unit: u8) -> Result<Option<IdentifiedDevice>, DeviceError> {
    let Some(models) = SunSpec::discover(bus, unit).await? else {
        return Ok(None);
    };
    if !models.counts() {
        return Ok(None);
    }
    Ok(Some((
        SUNSPEC.to_owned(),
        Registers::SunSpec { unit, models },
    )))
}

fn unrecognized(place: &ParsedAddress, profiles: &Profiles) -> DeviceError {
    DeviceError::Unrecognized {
        at: place.at.clone(),
        profiles: profiles.list(),
    }
}
