//! Asks for the addresses of a building's devices, and adds them to this machine's gateway.

use std::fmt;
use std::io;
use std::path::Path;
use std::process::Command;
use std::str::FromStr;

use tr::tr;
use wattle_client::api::{GATEWAY_CONFIG, GATEWAY_OFFER, GatewayMeter};
use wattle_formats::registration::MeterId;

use crate::shared::changes::adoption::read_offer;
use crate::shared::files::settings::Settings;
use crate::shared::machines::gateway;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::question;

/// The packaged gateway's user and service.
const GATEWAY: &str = "wattle-gateway";

/// A device and its listed meters, written as `import=1,export=2`, with any last address after a
/// space.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Device {
    /// Each meter's register, in the words of `wattle meter add`.
    pub(super) meters: Vec<(String, MeterId)>,
    pub(super) last_address: Option<String>,
}

impl Device {
    fn mappings(&self) -> impl Iterator<Item = String> {
        let meters = self.meters.iter();
        meters.map(|(register, meter)| format!("{register}={meter}"))
    }

    /// Asks until the device is added or skipped. A script takes the last address of a new one.
    fn ask(
        &self,
        offered: &[GatewayMeter],
        node: &str,
        settings: &Settings,
    ) -> Result<(), Failure> {
        let present = offered
            .iter()
            .find(|offered| offered.meter == self.meters[0].1);
        let proposed = present.and_then(|offered| offered.address.as_ref());
        let proposed = proposed.or(self.last_address.as_ref());
        if !question::is_possible(settings) {
            let new = proposed.filter(|_| present.is_none());
            return new.map_or(Ok(()), |address| self.add(address, node));
        }

        let meters = Vec::from_iter(self.mappings()).join(", ");
        let prompt = match proposed {
            Some(address) => tr!(
                "Address for {0} (Enter for {1}, n to skip):",
                meters,
                address
            ),
            None => tr!(
                "Address for {}, such as tcp://10.0.0.7/1 (n to skip):",
                meters
            ),
        };
        let retry = tr!("Check the address. Options such as --profile NAME can follow it.");
        question::until_valid(settings, &prompt, |typed| match (typed, proposed) {
            _ if question::is_no(typed) => Ok(()),
            ("", None) => Err(retry.clone()),
            ("", Some(address)) => self.add(address, node).map_err(|_| retry.clone()),
            (address, _) => self.add(address, node).map_err(|_| retry.clone()),
        });
        Ok(())
    }

    /// The gateway prints what it has found, or why it has failed.
    fn add(&self, address: &str, node: &str) -> Result<(), Failure> {
        let mut command = Command::new("sudo");
        command.args(["-u", GATEWAY]).arg(gateway::program());
        command.args(["add", "--listed", "--node", node]);
        command.args(self.mappings().map(|mapping| format!("--meter={mapping}")));
        command.args(address.split_whitespace());
        run(command.env("LC_ALL", gateway::locale()), "wattle meter add")
    }
}

impl fmt::Display for Device {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&Vec::from_iter(self.mappings()).join(","))?;
        let mut address = self.last_address.iter();
        address.try_for_each(|address| write!(formatter, " {address}"))
    }
}

impl FromStr for Device {
    type Err = String;

    fn from_str(text: &str) -> Result<Device, String> {
        let (meters, address) = text.split_once(' ').unwrap_or((text, ""));
        let meter = |mapping: &str| {
            let (register, meter) = mapping.split_once('=')?;
            Some((register.to_owned(), MeterId(meter.parse().ok()?)))
        };
        let meters = meters.split(',').map(meter).collect::<Option<_>>();
        Ok(Device {
            meters: meters.ok_or_else(|| tr!("expected TOTAL=ID, such as import=3"))?,
            last_address: (!address.is_empty()).then(|| address.to_owned()),
        })
    }
}

/// Whether this machine has the gateway's package.
pub(super) fn has_gateway() -> bool {
    Path::new(GATEWAY_CONFIG).parent().is_some_and(Path::exists)
}

/// Adds devices to the packaged gateway, which reports to the URL `node` if it is new.
pub(super) fn add(devices: &[Device], node: &str, settings: &Settings) -> Result<(), Failure> {
    if !devices.is_empty() && !has_gateway() {
        return Err(Failure::usage(
            tr!("this machine has no gateway to read its meters"),
            tr!("install the package wattle-gateway, or leave out --meter"),
        ));
    }
    let offered = offered()?;
    devices
        .iter()
        .try_for_each(|device| device.ask(&offered, node, settings))
}

/// The meters of the packaged gateway.
pub(super) fn offered() -> Result<Vec<GatewayMeter>, Failure> {
    let file = Path::new(GATEWAY_OFFER);
    if !file.exists() {
        return Ok(Vec::new());
    }
    read_offer(file)
}

/// Starts the packaged gateway for a user who may use sudo.
pub(super) fn start_gateway() -> Result<(), Failure> {
    let words = ["systemctl", "enable", "--now", GATEWAY];
    run(Command::new("sudo").args(words), &words.join(" "))
}

fn run(command: &mut Command, name: &str) -> Result<(), Failure> {
    match command.stdout(io::stderr()).status() {
        Ok(status) if status.success() => return Ok(()),
        Ok(_) => {}
        Err(error) => inform!("sudo: {error}"),
    }
    Err(Failure::new(
        Exit::Failure,
        tr!("`{}` failed", name),
        tr!("remove the cause, and repeat this command"),
    ))
}
