//! Steps the park of `run` through its days, and kills and restarts one node.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::Context;
use indicatif::{ProgressBar, ProgressStyle};
use wattle_client::Client;
use wattle_client::api::{Role, Status};
use wattle_client::export::export;
use wattle_formats::registration::NodeId;
use wattle_market::interval::DeliveryInterval;

use super::{METERED, Run, page, this_program};
use crate::demo::commands::{Kill, WeatherArg};
use crate::demo::green;
use crate::harness::drive::{self, Driver, STEP_TIMEOUT, Tally};
use crate::harness::keyring::Signer;
use crate::harness::metered::{MeterModel, MeteredBuilding};
use crate::harness::park::{Park, wait_for};
use crate::harness::profile::park_time;

/// How long the killed node stays offline, in intervals: normally and in a storm.
const OFFLINE_INTERVALS: u64 = 4;
const STORM_OFFLINE_INTERVALS: u64 = 4 * DeliveryInterval::PER_DAY;

impl Run<'_> {
    /// Registers the tenants, simulates all days, and takes an export from a follower.
    pub(super) fn simulate_days(
        &self,
        park: &Park,
        folder: &Path,
    ) -> anyhow::Result<(Vec<Status>, PathBuf)> {
        let tally = Tally::default();
        let progress = progress_bar(self.profile.intervals);
        progress.set_message("registering tenants, points and meters");
        drive::register(park, &self.script, self.keyring, &tally)?;
        progress.suspend(|| self.show_tenant(park))?;
        self.trade(park, &progress, &tally)?;
        progress.set_message("waiting for the last seal");
        park.advance_to(self.script.end())?;
        let end = self.profile.first_interval.plus(self.profile.intervals);
        let statuses = park.wait_until_sealed(end, STEP_TIMEOUT)?;
        progress.finish_and_clear();
        let export_dir = folder.join("export");
        self.export_from_follower(park, &statuses, &export_dir)?;
        Ok((statuses, export_dir))
    }

    /// Prints a sign-in link for the first tenant.
    fn show_tenant(&self, park: &Park) -> anyhow::Result<()> {
        let Some(tenant) = self.profile.participants.first() else {
            return Ok(());
        };
        let url = page(park);
        let client = park.client_as(self.keyring.key(&Signer::Tenant(0)), &[url.to_owned()])?;
        let ticket = client.session()?.ticket;
        let mut output = io::stdout();
        writeln!(
            output,
            "Sign in as tenant {} (link valid for one minute): {url}/open?ticket={ticket}",
            tenant.name
        )?;
        Ok(output.flush()?)
    }

    /// Sends all orders and readings. Time advances only when they are committed.
    fn trade(&self, park: &Park, progress: &ProgressBar, tally: &Tally) -> anyhow::Result<()> {
        let whose = (METERED, this_program()?);
        let model = MeterModel::Modbus;
        let mut metered =
            MeteredBuilding::with_model(park, &self.script, self.keyring, whose, model)?;
        metered.start()?;
        let mut driver = Driver::new(park, self.profile, self.keyring);
        let observer = Client::new(&park.urls_from(METERED))?.with_timeout(Duration::from_secs(2));
        let first = self.profile.first_interval;
        let noon = first.plus(DeliveryInterval::PER_DAY / 2);
        let back = noon.plus(match self.args.profile.weather {
            Some(WeatherArg::Storm) => STORM_OFFLINE_INTERVALS,
            None => OFFLINE_INTERVALS,
        });
        let mut offline = None;
        let mut began = Instant::now();
        for (interval, steps) in self.script.timeline() {
            if interval > first {
                let previous = interval.minus(1);
                pace(park, previous, began, self.args.speed)?;
                began = Instant::now();
                metered.read_interval(park, self.keyring, previous)?;
            }
            if interval == noon && self.args.kill != Kill::None && park.nodes().len() > 1 {
                offline = Some(self.kill_one(park)?);
            }
            if let Some(node) = offline.take_if(|_| interval == back) {
                park.node(node)?.start_and_wait()?;
            }
            driver.submit(steps, tally)?;
            self.tick(&observer, park, progress, tally, offline);
        }
        offline.map_or(Ok(()), |node| park.node(node)?.start_and_wait())
    }

    fn tick(
        &self,
        client: &Client,
        park: &Park,
        progress: &ProgressBar,
        tally: &Tally,
        away: Option<NodeId>,
    ) {
        let interval = DeliveryInterval::containing(park.now());
        let lived = interval.0.saturating_sub(self.profile.first_interval.0);
        progress.set_position(lived.min(self.profile.intervals));
        let events = tally.events.load(Ordering::Relaxed);
        // Nodes may be briefly unreachable, which the progress bar ignores.
        let heads = client.status().map_or(String::new(), |status| {
            let sealed = status.sealed.map_or(0, |sealed| sealed.size);
            let leader = status
                .leader
                .map_or("none".to_owned(), |leader| leader.to_string());
            format!(
                ", leader {leader}, {} entries, {sealed} sealed",
                status.tree_size
            )
        });
        let away = away.map_or(String::new(), |node| format!(", node {node} killed"));
        progress.set_message(format!(
            "{}: {events} events{heads}{away}",
            park_time(interval)
        ));
    }

    fn kill_one(&self, park: &Park) -> anyhow::Result<NodeId> {
        let leader = wait_for("a leader", STEP_TIMEOUT, || {
            Ok(park.statuses()?.iter().find_map(|status| status.leader))
        })?;
        let mut nodes = park.nodes().iter().rev();
        let chosen = match self.args.kill {
            Kill::Leader => nodes.find(|node| node.id() == leader),
            _ => nodes.find(|node| node.id() != leader),
        };
        let chosen = chosen.context("there is a node to kill")?;
        chosen.kill()?;
        Ok(chosen.id())
    }

    fn export_from_follower(
        &self,
        park: &Park,
        statuses: &[Status],
        export_dir: &Path,
    ) -> anyhow::Result<()> {
        let follower = statuses.iter().find(|status| status.role != Role::Leader);
        let source = follower.or(statuses.first()).context("a node is running")?;
        let url = park.node(source.node)?.url().to_owned();
        let client = park.client_as(self.keyring.key(&Signer::Regulator), &[url])?;
        export(&client, export_dir, |_, _| {}).context("the export over HTTP failed")?;
        let offset = park.genesis().body().utc_offset_minutes;
        green::compare(&client, export_dir, offset)
    }
}

/// Waits until `interval`, which started at `began`, is over at `speed`. At low speeds the clock is
/// moved every second, so that the park's page shows time passing.
fn pace(park: &Park, interval: DeliveryInterval, began: Instant, speed: u32) -> anyhow::Result<()> {
    let length = Duration::from_millis(DeliveryInterval::LENGTH_MS) / speed;
    let second = Duration::from_secs(1);
    while began.elapsed() + second < length {
        let passed = u64::try_from((began.elapsed() * speed).as_millis())?;
        let time = interval.start().plus_millis(passed);
        park.advance_to(time.min(interval.end()))?;
        std::thread::sleep(second);
    }
    std::thread::sleep(length.saturating_sub(began.elapsed()));
    Ok(())
}

fn progress_bar(intervals: u64) -> ProgressBar {
    let style = ProgressStyle::with_template("{bar:30} {pos}/{len} {msg}")
        .expect("the template has known keys");
    ProgressBar::new(intervals).with_style(style)
}
