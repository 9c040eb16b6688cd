//! What a park costs its nodes, with the default rules and certificates, across month closes.
//!
//! Readings arrive once a day, so that final settlement adjusts nearly every interval. The office
//! asks for a draft and approves it, by default on the 10th. At the end a node is killed and
//! restarted.

mod traffic;

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, ensure};
use jiff::civil::date;
use serde::Serialize;
use wattle_client::Client;
use wattle_formats::event::Action;
use wattle_formats::limits::TREASURY_AMOUNT_MAX;
use wattle_formats::registration::RuleSet;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::Money;

use crate::harness::command::{nodes, this_program};
use crate::harness::crowd::crowd;
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::{NodeProcess, Park, wait_for};
use crate::harness::profile::ParkProfile;
use crate::harness::replay::ParkPrices;
use crate::harness::script::{Script, participant_id};
use crate::harness::{datasets, drive};
use crate::lab::measure::bytes_in;
use traffic::Traffic;
use wattle_defaults::park::UTC_OFFSET_MINUTES as OFFSET;

const DAY: u64 = DeliveryInterval::PER_DAY;
/// Days from a month's approval to its close.
const LOCKED_DAYS: u64 = 3;
const PREPAYMENT: Money = Money(TREASURY_AMOUNT_MAX / 4);
/// Scales timeouts that are measured in park time.
const SPEED: u32 = 10_000;
const TIMEOUT: Duration = Duration::from_secs(1_800);

#[derive(Debug, clap::Args)]
pub(crate) struct Settings {
    /// Number of node processes
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = nodes)]
    nodes: u64,

    /// Number of month closes
    #[arg(long, value_name = "N", default_value_t = 3,
        value_parser = clap::value_parser!(u8).range(1..=36))]
    closes: u8,

    /// Length of the first month, in days
    #[arg(long, value_name = "N", default_value_t = 30,
        value_parser = clap::value_parser!(u64).range(1..=30))]
    first_month: u64,

    /// Days from the end of a month to its approval
    #[arg(long, value_name = "DAYS", default_value_t = 9,
        value_parser = clap::value_parser!(u64).range(4..=170))]
    approve_after: u64,

    /// Another build of wattle-testnet that runs the nodes
    #[arg(long, value_name = "FILE")]
    program: Option<PathBuf>,
}

/// Memory is resident memory in MiB. Memory and CPU time are those of the first node.
#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct Figures {
    tenants: u16,
    meters: usize,
    days: u64,
    entries: u64,
    history_mb: u64,
    /// The highest daily sample in the period that ends with each close.
    memory_mb: Vec<u64>,
    /// Includes drafts, final settlement and snapshots.
    peak_mb: u64,
    cpu_s: f64,
    pause_ms: f64,
    pause_cpu_ms: f64,
    elections: u64,
    statement_cpu_s: f64,
    /// With no month traced yet, and for the next tenant.
    first_green_cpu_s: f64,
    next_green_cpu_s: f64,
    restart_peak_mb: u64,
    restart_cpu_s: f64,
}

impl Figures {
    pub(crate) fn text(&self, baseline: &Figures) -> String {
        let Figures {
            tenants,
            meters,
            days,
            entries,
            history_mb,
            memory_mb,
            peak_mb,
            cpu_s,
            pause_ms,
            pause_cpu_ms,
            elections,
            statement_cpu_s,
            first_green_cpu_s,
            next_green_cpu_s,
            restart_peak_mb,
            restart_cpu_s,
        } = self;
        format!(
            "{tenants} tenants, {meters} meters, {days} days: {entries} entries, {history_mb} MB\n  \
             memory by month {memory_mb:?} MB, peak {peak_mb} MB; CPU {cpu_s:.1} s\n  \
             compared with {} tenants: {:.1} times the peak, {:.1} times the CPU\n  \
             longest pause {pause_ms:.0} ms, {pause_cpu_ms:.0} ms of CPU; {elections} elections\n  \
             CPU for a month's statement {statement_cpu_s:.2} s, first green report \
             {first_green_cpu_s:.2} s, next {next_green_cpu_s:.2} s\n  \
             restart after a kill: peak {restart_peak_mb} MB, CPU {restart_cpu_s:.2} s",
            baseline.tenants,
            *peak_mb as f64 / baseline.peak_mb as f64,
            cpu_s / baseline.cpu_s,
        )
    }
}

pub(crate) fn measure(folder: &Path, tenants: u16, settings: &Settings) -> anyhow::Result<Figures> {
    let base = datasets::bundled(date(2016, 7, 2), 13)?;
    let source = crowd(&base, tenants.into(), base.days());
    let month_end = source.first_interval.last_of_month(OFFSET).next();
    let first = month_end
        .minus(settings.first_month * DAY)
        .max(source.first_interval);
    let profile = ParkProfile {
        first_interval: first,
        ..source.clone()
    };
    let prices = ParkPrices::bundled();
    let keyring = Keyring::from_seed([9; 32]);
    let script = Script::new(&profile, &prices, &keyring);
    let park = start(folder, &script, settings)?;
    drive::register(&park, &script, &keyring, &drive::Tally::default())?;

    let node = &park.nodes()[0];
    let office = park.client_as(keyring.key(&Signer::Treasurer), &[node.url().to_owned()])?;
    let mut run = Run {
        park: &park,
        node,
        office,
        traffic: Traffic::new(&park, &source, &keyring)?,
        today: first,
        figures: Figures {
            tenants,
            meters: source.meters.len(),
            ..Figures::default()
        },
    };
    run.prepare()?;
    let term = node.status()?.term;
    let mut month = first;
    for close in 0..settings.closes {
        run.close(month, settings.approve_after)?;
        if close == 0 {
            run.reports(month)?;
        }
        month = month.last_of_month(OFFSET).next();
    }
    run.figures.elections = node.status()?.term - term;
    run.finish()
}

fn start(folder: &Path, script: &Script<'_>, settings: &Settings) -> anyhow::Result<Park> {
    let program = match &settings.program {
        Some(program) => program.clone(),
        None => this_program()?,
    };
    let park = Park::stepped(folder, script, &program, settings.nodes, SPEED)?;
    if let [node] = park.nodes() {
        // Scheduled work gets one batch per tick. A single node has no elections to distort.
        let mut config = node.read_config()?;
        config.raft.election_ticks *= 25;
        config.raft.tick_ms /= 25;
        wattle_node::setup::write_config(node.config(), &config)?;
    }
    park.start()?;
    Ok(park)
}

struct Run<'a> {
    park: &'a Park,
    node: &'a NodeProcess,
    office: Client,
    traffic: Traffic<'a>,
    today: DeliveryInterval,
    figures: Figures,
}

impl Run<'_> {
    fn prepare(&mut self) -> anyhow::Result<()> {
        let rules = RuleSet::Certificates;
        let from = self.today;
        self.traffic.send(vec![(
            Signer::Registrar,
            Action::ActivateRules { rules, from },
        )])?;
        self.park.advance_to(from.start())
    }

    /// Restores each tenant's prepayment, without which orders would run out of collateral.
    fn top_up(&mut self, month: LocalMonth) -> anyhow::Result<()> {
        for place in 0..self.figures.tenants {
            let participant = participant_id(place.into());
            let amount = Money(PREPAYMENT.0 - self.office.balance(participant)?.available.0);
            if amount > Money(0) {
                let reference = format!("prepayment {month}");
                let deposit = Action::Deposit {
                    participant,
                    amount,
                    reference,
                };
                self.traffic.send(vec![(Signer::Treasurer, deposit)])?;
            }
        }
        Ok(())
    }

    /// Runs until the month of `first` is closed.
    fn close(&mut self, first: DeliveryInterval, approve_after: u64) -> anyhow::Result<()> {
        let month = LocalMonth::of(first, OFFSET);
        let approval = first.last_of_month(OFFSET).next().plus(approve_after * DAY);
        let mut memory = 0;
        while self.today <= approval.plus(LOCKED_DAYS * DAY) {
            self.day()?;
            memory = memory.max(megabytes(self.node.memory_kb())?);
            if self.today == approval {
                self.approve(month)?;
            }
        }
        wait_for("the month to close", TIMEOUT, || {
            std::thread::sleep(Duration::from_millis(200));
            let closed = self.office.months()?.months;
            Ok(closed.iter().any(|it| it.month == month).then_some(()))
        })?;
        self.figures
            .memory_mb
            .push(memory.max(megabytes(self.node.memory_kb())?));
        eprintln!("{} tenants: closed {month}", self.figures.tenants);
        Ok(())
    }

    fn approve(&mut self, month: LocalMonth) -> anyhow::Result<()> {
        let draft = wait_for("the draft", TIMEOUT, || Ok(self.office.draft(None)?))?;
        ensure!(
            draft.months.iter().any(|it| it.status.month == month),
            "{month} has no draft"
        );
        self.traffic
            .send(vec![(Signer::Treasurer, Action::ApproveMonth { month })])
    }

    fn day(&mut self) -> anyhow::Result<()> {
        let day = self.today;
        let month = LocalMonth::of(day, OFFSET);
        if self.figures.days == 0 || month != LocalMonth::of(day.minus(DAY), OFFSET) {
            self.top_up(month)?;
        }

        self.today = day.plus(DAY);
        let now = self.today.start().plus_millis(60_000);
        self.park.advance_to(now)?;
        wait_for("settlement", TIMEOUT, || {
            let statuses = self.park.statuses()?;
            Ok(statuses
                .iter()
                .all(|it| it.next_settlement.settlement_due() > now)
                .then_some(()))
        })?;
        self.figures.days += 1;
        self.traffic.read_meters(day)?;
        self.traffic.place_orders(self.today)
    }

    fn reports(&mut self, first: DeliveryInterval) -> anyhow::Result<()> {
        let green = |place| {
            wait_for("the green report", TIMEOUT, || {
                let report = self.office.green(participant_id(place), first)?;
                Ok((report.reached == report.month).then_some(()))
            })
        };
        let before = self.cpu()?;
        self.office
            .statement(participant_id(0), first, first.last_of_month(OFFSET))?;
        let stated = self.cpu()?;
        green(0)?;
        let traced = self.cpu()?;
        green(usize::from(self.figures.tenants) - 1)?;
        self.figures.next_green_cpu_s = self.cpu()? - traced;
        self.figures.first_green_cpu_s = traced - stated;
        self.figures.statement_cpu_s = stated - before;
        Ok(())
    }

    fn finish(self) -> anyhow::Result<Figures> {
        self.park.advance_to(self.park.now().plus_millis(60_000))?;
        let before = self
            .park
            .wait_until_sealed(self.today.minus(DAY), TIMEOUT)?
            .remove(0);
        let running = Figures {
            entries: before.tree_size,
            history_mb: bytes_in(&self.node.data().join("history"))? >> 20,
            peak_mb: megabytes(self.node.peak_memory_kb())?,
            cpu_s: self.cpu()?,
            pause_ms: 1e3 * self.traffic.metric("wattle_consensus_pause_max_seconds")?,
            pause_cpu_ms: 1e3
                * self
                    .traffic
                    .metric("wattle_consensus_pause_cpu_max_seconds")?,
            ..self.figures.clone()
        };
        self.node.kill()?;
        self.node.start()?;
        self.node.wait_until_ready(TIMEOUT)?;
        let after = self
            .park
            .wait_until_sealed(before.next_settlement, TIMEOUT)?;
        ensure!(
            after[0].state_root == before.state_root,
            "the restart changed the state"
        );
        Ok(Figures {
            restart_peak_mb: megabytes(self.node.peak_memory_kb())?,
            restart_cpu_s: self.cpu()?,
            ..running
        })
    }

    fn cpu(&self) -> anyhow::Result<f64> {
        Ok(self
            .node
            .processor_time()
            .context("cannot read the node's CPU time")?
            .as_secs_f64())
    }
}

fn megabytes(kb: Option<u64>) -> anyhow::Result<u64> {
    Ok(kb.context("cannot read the node's memory use")? / 1_024)
}
