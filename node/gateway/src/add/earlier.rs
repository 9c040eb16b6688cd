//! Compares a device with those that the gateway reads already.

use std::io::{self, IsTerminal as _};
use std::time::Duration;

use anyhow::ensure;
use tr::tr;
use wattle_devices::{Device, DeviceAddress, Direction, Pace};
use wattle_formats::registration::MeterId;

use super::offer::Offer;
use super::{AddArgs, Mapping};
use crate::clock::ParkClock;
use crate::config::{Config, DeviceConfig};
use crate::counter::ended;
use crate::meter::MeterState;

/// How long an earlier device gets to answer.
const ANSWER_WAIT: Duration = Duration::from_secs(10);

/// The device that is being added.
pub(super) struct NewDevice<'a> {
    pub(super) address: &'a DeviceAddress,
    /// It is empty if the device reports none.
    pub(super) serial: &'a str,
}

impl NewDevice<'_> {
    /// Stops at a probably mistyped ID, and marks the meters whose register is replaced. Returns
    /// the place of the configuration's section that the device continues, if any.
    pub(super) async fn check(
        &self,
        mappings: &mut [Mapping],
        args: &AddArgs,
        config: &Config,
        offer: &Offer,
    ) -> anyhow::Result<Option<usize>> {
        let ids = Vec::from_iter(mappings.iter().map(|mapping| mapping.meter.0));
        let is_released = |id: &u32| ids.contains(id) || args.instead_of.contains(id);
        let mut own = None;
        let mut vacated = None;

        for (place, old) in config.devices.iter().enumerate() {
            let mut serials = old.meters.values().map(|id| offer.serial(MeterId(*id)));
            let is_same = self.address.is_same_place(&old.address())
                || !self.serial.is_empty() && serials.any(|serial| serial == self.serial);

            let mut has_room = true;
            for mapping in &mut *mappings {
                let other = old.meters.get(&mapping.register);
                if let Some(other) = other.filter(|id| is_same && !is_released(id)) {
                    check_unmapped(*other, args)?;
                    has_room = false;
                }

                if let Some(register) = register_of(old, mapping.meter) {
                    let serial = offer.serial(mapping.meter);
                    let is_other = ![serial, self.serial].contains(&"") && serial != self.serial;
                    mapping.is_replaced = is_other || register != mapping.register;
                    if !is_same || register != mapping.register {
                        check_silent(old, mapping.meter, args, config).await?;
                    }
                }
            }

            own = own.or((is_same && has_room).then_some(place));
            let is_vacated = !old.meters.is_empty() && old.meters.values().all(is_released);
            vacated = vacated.or(is_vacated.then_some(place));
        }
        Ok(own.or(vacated))
    }
}

fn register_of(device: &DeviceConfig, meter: MeterId) -> Option<Direction> {
    let mut meters = device.meters.iter();
    meters.find_map(|(register, id)| (*id == meter.0).then_some(*register))
}

/// Repeating the command with a corrected ID would bill one register to two meters.
fn check_unmapped(other: u32, args: &AddArgs) -> anyhow::Result<()> {
    ensure!(
        args.force,
        tr!(
            "this register is already meter {0}. If that ID was wrong, add --instead-of {0}. \
             --force reports it as both meters",
            other
        )
    );
    Ok(())
}

/// A mistyped ID must not take the place of a meter that works.
async fn check_silent(
    old: &DeviceConfig,
    meter: MeterId,
    args: &AddArgs,
    config: &Config,
) -> anyhow::Result<()> {
    if args.force || !answers(old, meter, config).await? {
        return Ok(());
    }

    let what = tr!(
        "meter {0} is read at {1}, and that device still answers",
        meter,
        old.at
    );
    ensure!(
        is_confirmed(&what),
        tr!("{}. Check the ID, or add --force to replace it", what)
    );
    Ok(())
}

async fn answers(old: &DeviceConfig, meter: MeterId, config: &Config) -> anyhow::Result<bool> {
    let address = old.address();
    if address.bus().is_none() {
        // A device that publishes cannot be asked, but the gateway has heard it.
        let now = ParkClock::new(config.clock, config.clock_tolerance_s).now();
        let kept = MeterState::stored(&config.data_dir, meter)?;
        return Ok(kept.is_some_and(|kept| kept.counter.next() >= ended(now)));
    }

    let read = async {
        let mut device = Device::prepare(&address, &config.profiles, Pace::Configured).await?;
        device.read().await
    };
    let result = tokio::time::timeout(ANSWER_WAIT, read).await;
    Ok(matches!(result, Ok(Ok(_))))
}

fn is_confirmed(what: &str) -> bool {
    if !io::stdin().is_terminal() || !io::stderr().is_terminal() {
        return false;
    }

    eprint!("{} [y/N] ", tr!("{}. Replace it?", what));
    let mut typed = String::new();
    io::stdin().read_line(&mut typed).is_ok() && matches!(typed.trim(), "y" | "Y" | "yes" | "是")
}
