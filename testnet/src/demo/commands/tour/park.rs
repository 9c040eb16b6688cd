//! The demo's park: five nodes, the bundled tenants, and a home directory in which `wattle` works.

use std::ffi::OsString;
use std::os::unix::fs::{DirBuilderExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::{env, fs};

use anyhow::Context;
use jiff::civil::{Date, date};
use wattle_client::api::{Role, Status};
use wattle_formats::event::Action;
use wattle_formats::registration::{BoundaryMeter, MeterKind};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::BuildingId;
use wattle_market::units::WattHours;

use crate::demo::repeating_meters::RepeatingMeters;
use crate::harness::command::this_program;
use crate::harness::datasets::{DEFAULT_FIRST_DAY, bundled};
use crate::harness::drive::{self, STEP_TIMEOUT, Submitter, Tally};
use crate::harness::keyring::{Keyring, Signer, random_seed};
use crate::harness::park::{NodeProcess, Park, wait_for};
use crate::harness::profile::{self, MeterProfile, ParkProfile, first_interval_of};
use crate::harness::replay::ParkPrices;
use crate::harness::script::{Script, meter_id};

pub(super) const NODES: u64 = 5;
/// The tenant with the largest solar roof, and the largest consumer.
pub(super) const SELLER: &str = "logistics-hall";
pub(super) const BUYER: &str = "rolling-mill";
/// A Thursday near the end of the built-in tariff's month, so that a bill is only days away.
const FIRST_DAY: Date = date(2026, 10, 29);
/// The lowest speed of a stepped clock, which only scales timeouts.
const SPEED: u32 = 2;

pub(super) struct DemoPark {
    pub(super) park: Park,
    pub(super) profile: ParkProfile,
    pub(super) prices: ParkPrices,
    keyring: Keyring,
    pub(super) meters: RepeatingMeters,
}

impl DemoPark {
    /// Writes the park's files, without starting it. A main meter changes the export price of a
    /// battery, which the replay that checks the story does not model.
    pub(super) fn create(directory: &Path, has_main_meter: bool) -> anyhow::Result<DemoPark> {
        let mut profile = sunny_day()?;
        if has_main_meter {
            shorten_daylight(&mut profile);
        }
        let prices = ParkPrices::bundled();
        let keyring =
            Keyring::from_seed(random_seed()?).with_sorted_tenants(profile.participants.len());
        let script = Script::new(&profile, &prices, &keyring);
        let program = this_program()?;
        let park = Park::stepped(directory, &script, &program, NODES, SPEED)?;

        let keys = home(directory).join("keys");
        let data = directory.join("client");
        keyring.write_files(&profile, &keys)?;
        fs::copy(directory.join("policy"), home(directory).join("policy"))?;
        fs::DirBuilder::new().mode(0o700).create(&data)?;
        fs::copy(keys.join(format!("{SELLER}.pem")), data.join("key.pem"))?;
        for file in ["registrar.pem", "treasurer.pem", "regulator.pem"] {
            fs::copy(keys.join(file), data.join(file))?;
        }
        fs::create_dir(programs(directory))?;
        for name in ["wattle", "wattle-testnet"] {
            symlink(&program, programs(directory).join(name))?;
        }
        let meters = RepeatingMeters::new(&profile);
        Ok(DemoPark {
            meters: if has_main_meter {
                meters.with_main_meter(&profile)
            } else {
                meters
            },
            park,
            profile,
            prices,
            keyring,
        })
    }

    /// Starts the nodes, registers the tenants, and logs `wattle` in to every node.
    pub(super) fn start(&self) -> anyhow::Result<()> {
        self.park.start()?;
        let script = Script::new(&self.profile, &self.prices, &self.keyring);
        drive::register(&self.park, &script, &self.keyring, &Tally::default())?;
        let edition = self.leader()?.edition;
        self.sign(Action::SetEdition(edition.node))?;

        let urls = self.park.urls_from(BuildingId(1)).join(" ");
        self.succeed(&format!("login {urls}")).map(drop)
    }

    /// Registers the main meter and next month's tariff, which a month's checks need.
    pub(super) fn prepare_billing(&self) -> anyhow::Result<()> {
        for (index, kind) in
            (self.profile.meters.len()..).zip([MeterKind::Import, MeterKind::Export])
        {
            self.sign(Action::RegisterBoundaryMeter(BoundaryMeter {
                id: meter_id(index),
                kind,
                key: self.keyring.key(&Signer::Meter(index)).public(),
                from: self.profile.first_interval,
                register: WattHours::ZERO,
                rated_w: 20_000_000,
            }))?;
        }
        self.sign(super::month::next_tariff(self))
    }

    /// Signs an action as the registrar.
    fn sign(&self, action: Action) -> anyhow::Result<()> {
        let mut submitter = Submitter::new(&self.park, &self.keyring, BuildingId(1))?;
        submitter.submit(Signer::Registrar, action, &Tally::default())
    }

    pub(super) fn treasurer(&self) -> anyhow::Result<wattle_client::Client> {
        self.park.client_as(
            self.keyring.key(&Signer::Treasurer),
            &self.park.urls_from(BuildingId(1)),
        )
    }

    /// The start of an hour on the park's second day.
    pub(super) fn second_day_at(&self, hour: u64) -> DeliveryInterval {
        let hours = 24 + hour;
        self.profile
            .first_interval
            .plus(hours * DeliveryInterval::PER_HOUR)
    }

    /// Advances the clock with all meters reporting.
    pub(super) fn advance(&self, until: DeliveryInterval) -> anyhow::Result<()> {
        self.meters.advance(&self.park, &self.keyring, until)
    }

    /// Lets a minute pass, and waits until the running nodes have signed the same whole ledger.
    pub(super) fn seal(&self) -> anyhow::Result<Vec<Status>> {
        let time = self.park.now();
        self.park
            .advance_to(time.plus_millis(wattle_formats::limits::SEAL_INTERVAL_MS))?;
        let unsettled = DeliveryInterval::containing(time).minus(DeliveryInterval::PER_HOUR);
        self.park.wait_until_sealed(unsettled, STEP_TIMEOUT)
    }

    /// Waits until the running nodes follow one of them, and returns its status.
    pub(super) fn leader(&self) -> anyhow::Result<Status> {
        wait_for("a leader", STEP_TIMEOUT, || {
            let statuses = self.park.statuses()?;
            let is_followed = |own: &&Status| {
                own.role == Role::Leader && statuses.iter().all(|it| it.leader == Some(own.node))
            };
            Ok(statuses.iter().find(is_followed).cloned())
        })
    }

    pub(super) fn running(&self) -> impl Iterator<Item = &NodeProcess> {
        self.park.nodes().iter().filter(|node| node.is_started())
    }

    /// Whether enough nodes run to elect a leader and record entries.
    pub(super) fn has_majority(&self) -> bool {
        2 * self.running().count() > self.park.nodes().len()
    }

    /// A link that signs a browser in to a running node, as a tenant or else as the office.
    pub(super) fn link(&self, tenant: Option<usize>) -> anyhow::Result<String> {
        // A follower keeps showing the park when the user kills the leader.
        let is_follower =
            |node: &&NodeProcess| node.status().is_ok_and(|it| it.role != Role::Leader);
        let node = self.running().find(is_follower).or(self.running().next());
        let url = node.context("no node is running")?.url();
        let key = self
            .keyring
            .key(&tenant.map_or(Signer::Treasurer, Signer::Tenant));
        let ticket = self
            .park
            .client_as(key, &[url.to_owned()])?
            .session()?
            .ticket;
        let page = tenant.map_or("/", |_| "/mine");
        Ok(format!("{url}/open?to={page}&ticket={ticket}"))
    }

    /// Runs the real `wattle` in the home directory. Spaces separate the arguments.
    pub(super) fn wattle(&self, arguments: &str) -> anyhow::Result<Output> {
        let directory = self.park.folder();
        let mut command = Command::new(programs(directory).join("wattle"));
        enter_home(&mut command, directory)?;
        let command = command
            .args(["--timeout", "120"])
            .args(arguments.split(' '));
        command
            .stdin(Stdio::null())
            .output()
            .context("cannot run wattle")
    }

    /// Returns the JSON of a command that must succeed.
    pub(super) fn succeed(&self, arguments: &str) -> anyhow::Result<serde_json::Value> {
        let output = self.wattle(&format!("--json {arguments}"))?;
        let messages = String::from_utf8_lossy(&output.stderr);
        anyhow::ensure!(
            output.status.success(),
            "wattle {arguments} failed: {messages}"
        );
        Ok(serde_json::from_slice(&output.stdout)?)
    }
}

/// The bundled day on [`FIRST_DAY`]. Without a previous day, no simulated tenant places orders.
fn sunny_day() -> anyhow::Result<ParkProfile> {
    let mut profile = bundled(DEFAULT_FIRST_DAY, 1)?;
    let measured = profile.first_interval;
    let first = first_interval_of(FIRST_DAY).context("the first day is before 1970")?;
    for meter in &mut profile.meters {
        let day = meter.energy.range(measured..);
        meter.energy = day
            .map(|(at, energy)| (first.plus(at.0 - measured.0), *energy))
            .collect();
    }
    profile.first_interval = first;
    Ok(profile)
}

/// Removes the July dawn and dusk from the plants' output, which the month's check would reject.
fn shorten_daylight(profile: &mut ParkProfile) {
    const DAY_QUARTERS: u64 = 4 * 13;

    let midnight = profile.first_interval;
    let is_plant = |it: &&mut MeterProfile| it.meter == profile::MeterKind::Pv;
    for plant in profile.meters.iter_mut().filter(is_plant) {
        let day = |hour: u64| midnight.plus(4 * hour)..midnight.plus(4 * hour + DAY_QUARTERS);
        let output = |hour: &u64| -> i64 { plant.energy.range(day(*hour)).map(|it| it.1.0).sum() };
        let daylight = day((4..=8).max_by_key(output).unwrap_or_default());
        let is_lit = |at: &DeliveryInterval| daylight.contains(at);
        let lit = |(at, energy): (&DeliveryInterval, &WattHours)| {
            (*at, if is_lit(at) { *energy } else { WattHours::ZERO })
        };
        plant.energy = plant.energy.iter().map(lit).collect();
    }
}

/// The user's working directory, which has `keys/` and `policy`.
pub(super) fn home(directory: &Path) -> PathBuf {
    directory.join("home")
}

/// The directory that the demo puts first on the search path.
pub(super) fn programs(directory: &Path) -> PathBuf {
    directory.join("bin")
}

/// Makes a command run in the home directory, with the demo's `wattle` and none of the user's own
/// Wattle settings.
pub(super) fn enter_home(command: &mut Command, directory: &Path) -> anyhow::Result<()> {
    let inherited = env::var_os("PATH").unwrap_or_default();
    let path = [programs(directory)]
        .into_iter()
        .chain(env::split_paths(&inherited));
    let is_setting = |name: &OsString| name.as_encoded_bytes().starts_with(b"WATTLE_");
    for (name, _) in env::vars_os().filter(|(name, _)| is_setting(name)) {
        command.env_remove(name);
    }
    command
        .current_dir(home(directory))
        .env("PATH", env::join_paths(path)?)
        .env("WATTLE_DATA_DIR", directory.join("client"))
        .env("WATTLE_LANG", super::language_code());
    Ok(())
}
