//! `wattle agent run`: plans each interval, and then controls the battery and places orders.

use std::thread;
use std::time::{Duration, Instant};

use tr::tr;
use wattle_agent::order::Order;
use wattle_agent::prelude::*;
use wattle_agent::setpoint::Setpoint;
use wattle_agent::site::{ServedMeter, SiteOptions};
use wattle_market::interval::Timestamp;
use wattle_words::shown;

use super::args::{PointArgs as AgentPointArgs, WeatherArgs};
use super::history::SiteHistory;
use super::journal::{Note, Notes};
use super::movable::MovableLoad;
use super::plan::{Start, full_text, make, reason_text, shortfall_warnings};
use super::shifting::{BidEnergy, BlockBid, Loads};
use super::steer::{GatewayBattery, Observation};
use super::{site, weather};
use crate::shared::arguments::point::point_of;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// How long before its start an interval is planned, in milliseconds.
const BEFORE_MS: u64 = 30_000;

/// The delay before a failed step is retried, and the period at which the battery is commanded.
const RETRY_INTERVAL: Duration = Duration::from_secs(60);

/// How often the gateway is asked during an outage, which is how often it reads the battery.
const OUTAGE_INTERVAL: Duration = Duration::from_secs(10);

/// How long before the day-ahead auction the bid for flexible loads is placed.
const ASKS_BEFORE_MS: u64 = 2 * 3_600_000;

/// The options of a run.
pub(super) struct RunOptions {
    /// The battery to control. Without one, its dispatch is only simulated.
    pub(super) battery: Option<GatewayBattery>,
    /// The stated meter, if any.
    pub(super) serves: Option<ServedMeter>,
    /// The end of the time in which the battery is kept full.
    pub(super) full_until: Option<DeliveryInterval>,
    /// Whether orders are placed, and stored energy is sold.
    pub(super) trades: bool,
    /// The flexible loads.
    pub(super) movable: Vec<MovableLoad>,
    /// The weather forecast file, which is read again for each plan.
    pub(super) weather: WeatherArgs,
    /// Whether it ends after one plan.
    pub(super) once: bool,
}

/// The last plan, and the park's clock when it was made.
struct LatestPlan {
    plan: Plan,
    site: Site,
    full_until: Option<DeliveryInterval>,
    /// What the log has said about the site and its problems, so that only changes are repeated.
    remarks: Vec<String>,
    park_time: Timestamp,
    speed: u64,
    at: Instant,
}

impl LatestPlan {
    /// The park's time, extrapolated from the time at which the plan was made.
    fn now(&self) -> Timestamp {
        let passed = u64::try_from(self.at.elapsed().as_millis()).unwrap_or(u64::MAX);
        let passed = passed.saturating_mul(self.speed);
        self.park_time.plus_millis(passed)
    }

    /// The time until the next command. No command outlasts the interval that it was meant for.
    fn until_command(&self) -> Duration {
        let now = self.now();
        let end = DeliveryInterval::containing(now).next().start();
        Duration::from_millis((end.0 - now.0) / self.speed + 1).min(RETRY_INTERVAL)
    }

    /// The time until the next plan is due.
    fn wait(&self) -> Duration {
        let next = DeliveryInterval::containing(self.park_time.plus_millis(2 * BEFORE_MS));
        let next = next.next().start().0 - BEFORE_MS;
        let next = next.saturating_sub(self.park_time.0) / self.speed;
        Duration::from_millis(next.max(1_000))
    }
}

pub(super) fn run(
    args: &AgentPointArgs,
    options: &SiteOptions,
    mut way: RunOptions,
    settings: &Settings,
) -> Result<(), Failure> {
    // Resolved once, so that a point registered later does not affect a running agent.
    let point = point_of(args.point, &args.who, settings)?.0;
    let args = &AgentPointArgs {
        point: Some(point),
        ..args.clone()
    };
    let mut notes = Notes::open(point, settings)?;
    let mut last: Option<LatestPlan> = None;
    loop {
        // An outage needs no node, and allows no plan, promise or order.
        if way
            .battery
            .as_mut()
            .is_some_and(GatewayBattery::watch_outage)
        {
            if way.once {
                return Ok(());
            }
            thread::sleep(OUTAGE_INTERVAL);
            continue;
        }

        let logged = last.as_ref().map_or(&[][..], |made| &made.remarks);
        let wait = match step(args, *options, &way, &mut notes, logged, settings) {
            Ok(made) => last.insert(made).wait(),
            // A usage error would recur on every retry.
            Err(failure) if way.once || failure.is_usage() => return Err(failure),
            Err(failure) => {
                inform!("{failure}");
                RETRY_INTERVAL
            }
        };
        if way.once {
            return Ok(());
        }
        let until = Instant::now() + wait;
        while let Some(left) = until.checked_duration_since(Instant::now()) {
            if way
                .battery
                .as_mut()
                .is_some_and(GatewayBattery::watch_outage)
            {
                break;
            }
            if let Some(steered) = &mut way.battery
                && let Some(last) = &last
                && let now = last.now()
                && let Some(setpoint) = setpoint(&notes, last, DeliveryInterval::containing(now))
                && let Err(failure) = steered.follow(&last.site, &setpoint, now, last.full_until)
            {
                // Without commands, the battery falls back to local control.
                inform!("{failure}");
            }
            let pause = last
                .as_ref()
                .map_or(RETRY_INTERVAL, LatestPlan::until_command);
            thread::sleep(left.min(pause));
        }
    }
}

/// The current setpoint. While no node answers, it comes from the last plan.
fn setpoint(notes: &Notes, last: &LatestPlan, now: DeliveryInterval) -> Option<Setpoint> {
    // An agent that was restarted with other options does not follow its earlier plan.
    let is_current = |note: &&Note| note.site == last.site && note.full_until == last.full_until;
    let noted = notes.at(now).filter(is_current).map(|note| note.setpoint);
    noted.or_else(|| last.plan.setpoint(now))
}

/// Plans for the next quarter of an hour.
fn step(
    args: &AgentPointArgs,
    mut options: SiteOptions,
    way: &RunOptions,
    notes: &mut Notes,
    logged: &[String],
    settings: &Settings,
) -> Result<LatestPlan, Failure> {
    let started = Instant::now();
    let mut history = SiteHistory::read(args, way.serves, None, way.trades, settings)?;
    match weather::read_from(&way.weather, history.now, history.offset) {
        Ok(weather) => history.weather = weather,
        // Without a weather file, solar generation is still forecast from recent weeks.
        Err(failure) => inform!("{failure}"),
    }
    let observed = way
        .battery
        .as_ref()
        .map(|it| it.observe(&mut options))
        .transpose()?;
    let site = &history.site(&options)?;
    let (held, peak) = match &observed {
        Some(observed) => (site::usable(site, observed.stored), history.peak()),
        None => notes.simulate(&history, site),
    };
    let start = Start {
        held,
        peak,
        full_until: way.full_until,
    };
    let loads = Loads::new(&way.movable, &history);
    let (plan, load, sun) = make(&history, site, start, &loads)?;
    let warnings = observed
        .iter()
        .flat_map(|it| it.warnings(&history, &load, sun.as_ref()));
    let backup = observed
        .iter()
        .flat_map(|it| it.backup_warnings(&plan, site));
    let warnings = history
        .warnings
        .iter()
        .cloned()
        .chain(warnings)
        .chain(backup)
        .chain(shortfall_warnings(&plan, history.offset));
    let mut remarks = Vec::from_iter(warnings.map(|text| tr!("warning: {}", text)));
    remarks.push(site::text(site));
    remarks.push(super::months::demand_text(site));
    if !observed
        .as_ref()
        .is_some_and(Observation::is_out_of_control)
    {
        remarks.extend(full_text(&plan, site, start, history.offset));
    }
    for remark in remarks.iter().filter(|it| !logged.contains(it)) {
        inform!("{remark}");
    }
    if notes.at(history.now).is_none() {
        let asked = notes.all().iter().filter_map(|note| note.asked.as_ref());
        let asked: Vec<&BidEnergy> = asked.collect();
        for run in loads.runs_starting_at(&plan, history.now, &asked) {
            inform!("{}", run.text(history.offset));
        }
        let (order, wanted) = if way.trades && history.has_stated_prices {
            (
                order(&history, &load, sun.as_ref(), &asked)
                    .and_then(|it| it.within_plan(&plan, site, held)),
                due_block_bid(&history, &loads, &plan, &asked),
            )
        } else {
            (None, None)
        };
        let rate = history.prices.at(history.now);
        let note = plan.steps.first().zip(rate).map(|(step, rate)| Note {
            at: history.now,
            held,
            setpoint: step.setpoint,
            reason: step.reason,
            load: load.quarters()[0],
            sun: sun.as_ref().map(|sun| sun.quarters()[0]),
            buy: rate.buy,
            sell: rate.sell,
            trouble: plan.trouble,
            order,
            asked: wanted.as_ref().map(|wanted| wanted.asked.clone()),
            site: site.clone(),
            full_until: way.full_until,
        });
        if let Some(note) = note {
            inform!(
                "{}",
                tr!(
                    "{0}: {1}; state of charge {2} kWh",
                    wattle_words::moment::plain_text(note.at, history.offset),
                    reason_text(note.reason),
                    shown::short_kwh(site::stored(site, note.held).0.into())
                )
            );
            // Write the note first, so that a retry cannot sign the same order twice.
            notes.add(note)?;
            // Submit both, even if the first is rejected.
            let ordered = order.map(|order| {
                super::trade::place(&order, history.point.0, history.offset, settings)
            });
            let asked = wanted.map(|wanted| wanted.place(history.point.0, settings));
            ordered
                .into_iter()
                .chain(asked)
                .collect::<Result<(), _>>()?;
        }
    }
    Ok(LatestPlan {
        plan,
        site: site.clone(),
        full_until: way.full_until,
        remarks,
        park_time: history.park_time,
        speed: history.speed,
        at: started,
    })
}

/// The order for the next open interval, less the energy that day-ahead bids already cover.
fn order(
    history: &SiteHistory,
    load: &Forecast,
    sun: Option<&Forecast>,
    asked: &[&BidEnergy],
) -> Option<Order> {
    let order = super::trade::next_order(history, load, sun)?;
    let asked = asked.iter().map(|asked| asked.at(order.interval).0);
    order.beside(WattHours(asked.sum()))
}

/// The daily bid for tomorrow's flexible loads. It is placed shortly before the auction, to use the
/// latest forecasts and prices.
fn due_block_bid(
    history: &SiteHistory,
    loads: &Loads,
    plan: &Plan,
    asked: &[&BidEnergy],
) -> Option<BlockBid> {
    let wanted = loads.day_ahead_bid(plan, history)?;
    let is_asked = asked.iter().any(|asked| asked.day == wanted.asked.day);
    let is_time = history.park_time.plus_millis(ASKS_BEFORE_MS) >= wanted.due;
    (!is_asked && is_time).then_some(wanted)
}
