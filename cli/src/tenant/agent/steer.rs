//! Controls a real battery through the building's gateway.

use std::path::PathBuf;

use tr::tr;
use wattle_agent::prelude::*;
use wattle_agent::setpoint::Setpoint;
use wattle_agent::site::{ServedMeter, SiteOptions};
use wattle_agent::steering::Steering;
use wattle_client::battery::{self, BatteryError, BatteryState, Order, Question};
use wattle_market::interval::Timestamp;
use wattle_words::shown;

use super::args::GatewayArgs;
use super::history::SiteHistory;
use super::site;
use crate::shared::terminal::failure::{Exit, Failure};

/// How long a power command lasts before the battery returns to local control. Commands are
/// repeated every minute, so a late one does no harm.
const SECONDS: u16 = 180;

/// For how many rounds a battery that ignored the load is commanded before it is tried again.
const EXPLICIT_ROUNDS: u32 = 60;

/// The advised backup level is a multiple of this percentage, so that it rarely changes.
const BACKUP_STEP: u64 = 5;

/// The battery at a gateway.
pub(super) struct GatewayBattery {
    folder: PathBuf,
    name: Option<String>,
    /// The energy at a state of charge of 100%.
    capacity: WattHours,
    /// The last command sent.
    told: Option<Order>,
    /// Remaining rounds in which self-consumption is commanded too.
    explicit_rounds: u32,
    steering: Steering,
    /// During an outage, the charge and whether the grid was back when the log last said so.
    logged_outage: Option<(Option<u8>, bool)>,
    /// Whether the log has named a fault that still holds.
    is_fault_logged: bool,
}

/// What the gateway reports before a plan is made.
pub(super) struct Observation {
    /// The battery's whole charge, including the part below its floor.
    pub(super) stored: WattHours,
    /// The power at the gateway's grid meter without the battery, if it has both.
    net_w: Option<i64>,
    /// The gateway's answer, with the stated capacity.
    state: BatteryState,
}

impl Observation {
    /// Whether a plan can promise nothing, because of an outage or a fault.
    pub(super) fn is_out_of_control(&self) -> bool {
        self.state.outage.is_some() || self.state.fault.is_some()
    }

    /// Says what stands between a plan and the supply in an outage.
    pub(super) fn backup_warnings(&self, plan: &Plan, site: &Site) -> Vec<String> {
        let outage = self.state.outage_text();
        let outage = outage.map(|text| tr!("{}; this plan needs the grid", text));
        let warnings = [
            outage,
            fault_text(&self.state),
            self.state.detection_warning(),
            self.reserve_warning(plan, site),
        ];
        warnings.into_iter().flatten().collect()
    }

    /// Says if the inverter would use up the plan's highest reserve once the agent has stopped.
    fn reserve_warning(&self, plan: &Plan, site: &Site) -> Option<String> {
        let reserve = plan.steps.iter().map(|step| step.setpoint.keep).max();
        let reserve = site::stored(site, reserve.filter(|it| it.0 > 0)?)
            .0
            .unsigned_abs();
        let capacity = self.state.capacity?.0.unsigned_abs().max(1);
        let needed = (100 * reserve).div_ceil(capacity).min(100);
        let advised = needed.next_multiple_of(BACKUP_STEP);

        let Some(level) = self.state.backup_level else {
            return Some(tr!(
                "the inverter's own backup level is unknown; set it to {}% on the inverter, so \
                 that the reserve stays if the agent stops",
                advised
            ));
        };
        (u64::from(level) < needed).then(|| {
            tr!(
                "the inverter's own backup level is {0}%, which is below the reserve; set it to \
                 {1}% on the inverter, so that the reserve stays if the agent stops",
                level,
                advised
            )
        })
    }

    /// Says if the gateway or the park's meters hide the load that the battery should serve.
    pub(super) fn warnings(
        &self,
        history: &SiteHistory,
        load: &Forecast,
        sun: Option<&Forecast>,
    ) -> Vec<String> {
        let unmetered = (!history.excludes_battery).then(|| {
            tr!(
                "point {} has no charge and discharge readings, so the agent takes the battery's \
                 own flows for load; register both meters",
                history.point.0
            )
        });
        let sun = sun.map_or(0.0, |sun| sun.quarters()[0].high);
        let least_w = (4.0 * (load.quarters()[0].low - sun)) as i64;
        let is_main = history.meter.meter == ServedMeter::Main;
        let other_meter = self
            .net_w
            .filter(|net| is_main && least_w > 0 && *net < least_w / 3);
        let other_meter = other_meter.map(|_| {
            tr!(
                "the gateway's grid meter shows far less than the park's usual load; set the \
                 battery's `grid` in gateway.toml to the main meter"
            )
        });
        unmetered.into_iter().chain(other_meter).collect()
    }
}

impl GatewayBattery {
    /// The battery that the arguments name, if any.
    pub(super) fn new(args: &GatewayArgs, capacity: WattHours) -> Option<GatewayBattery> {
        Some(GatewayBattery {
            folder: args.gateway.clone()?,
            name: args.at_gateway.clone(),
            capacity,
            told: None,
            explicit_rounds: 0,
            steering: Steering::default(),
            logged_outage: None,
            is_fault_logged: false,
        })
    }

    fn ask(&self, order: Option<Order>) -> Result<BatteryState, Failure> {
        let question = Question {
            battery: self.name.clone(),
            order,
        };
        battery::ask(&self.folder, &question).map_err(|error| {
            let next = match error {
                BatteryError::NoGateway { .. } => {
                    tr!("check the gateway: wattle meter battery --config gateway.toml")
                }
                _ => tr!("check gateway.toml and the battery controller"),
            };
            Failure::of(Exit::Failure, &error, next)
        })
    }

    /// The battery's state with the stated capacity, which not every device reports.
    fn state(&self) -> Result<BatteryState, Failure> {
        let mut state = self.ask(None)?;
        state.capacity = Some(self.capacity);
        Ok(state)
    }

    /// Whether the gateway reports an outage. Logs its start, each change of the charge and its
    /// end. The callers' next request reports a gateway that does not answer.
    pub(super) fn watch_outage(&mut self) -> bool {
        let Ok(state) = self.state() else {
            return false;
        };
        let current = state
            .outage
            .map(|it| (state.level, it.restored_ms.is_some()));
        if std::mem::replace(&mut self.logged_outage, current) != current {
            let text = state.outage_text().unwrap_or_else(|| {
                tr!("the outage is over; control resumes, and any reserve is refilled first")
            });
            inform!("{}", tr!("{0}: {1}", state.battery, text));
            self.told = None;
        }
        current.is_some()
    }

    /// Reads the battery, and narrows the options to what the gateway allows.
    pub(super) fn observe(&self, options: &mut SiteOptions) -> Result<Observation, Failure> {
        let state = self.state()?;
        let level = state.level.ok_or_else(|| unknown(&state.battery))?;
        if let Some(range) = state
            .least
            .zip(state.most)
            .and_then(|(least, most)| wattle_agent::site::UsableRange::new(least, most))
        {
            options.usable = options.usable.within(range).ok_or_else(|| {
                Failure::usage(
                    tr!("--usable lies outside the gateway's `least` and `most`"),
                    tr!("check the battery parameters"),
                )
            })?;
        }
        let power = state.power_w.or(state.told_w);
        Ok(Observation {
            stored: self.stored(level),
            net_w: state
                .grid_w
                .zip(power)
                .map(|(grid, power)| grid.saturating_sub(power)),
            state,
        })
    }

    fn stored(&self, level: u8) -> WattHours {
        WattHours(self.capacity.0 * i64::from(level) / 100)
    }

    /// Logs the start and the end of a fault, and withdraws the promise of a full battery.
    fn log_fault(&mut self, state: &BatteryState, is_kept_full: bool) {
        let was_logged = std::mem::replace(&mut self.is_fault_logged, state.fault.is_some());
        match fault_text(state) {
            Some(text) if !was_logged => {
                site::warn(&text);
                if is_kept_full {
                    site::warn(&tr!("the battery will not be full unless this is fixed"));
                }
            }
            None if was_logged => inform!("{}", tr!("{}: the fault has ended", state.battery)),
            _ => {}
        }
    }

    /// Commands the battery to follow the current setpoint.
    pub(super) fn follow(
        &mut self,
        site: &Site,
        setpoint: &Setpoint,
        now: Timestamp,
        full_until: Option<DeliveryInterval>,
    ) -> Result<(), Failure> {
        let state = self.ask(None)?;
        self.log_fault(&state, full_until.is_some_and(|end| now < end.start()));

        let known = state.level.zip(state.grid_w);
        let (level, grid) = known.ok_or_else(|| unknown(&state.battery))?;
        let held = site::usable(site, self.stored(level));
        let top = site::stored(site, site.battery.capacity);
        let watts = match state.power_w.or(state.told_w) {
            // Without a measured power, the load is known only while the battery is commanded.
            None => Some(0),
            Some(power) => {
                let net = grid.saturating_sub(power);
                self.steering.measure(now, grid, power);
                let planned = self.steering.power(site, setpoint, held);
                let local = self.steering.power(site, &Setpoint::GREEDY, held);
                // The device itself knows neither the usable range nor the main meter.
                let is_at_limit = if net > 0 {
                    held == WattHours::ZERO && site.floor > WattHours::ZERO
                } else {
                    self.stored(level) >= top && top < self.capacity
                };
                let is_needed = is_at_limit || site.serves == ServedMeter::Main || planned != local;
                let needed = is_needed.then_some(planned);
                let is_local = needed.is_none() && state.told_w.is_none();
                let is_idle =
                    planned.abs() >= 1_000 && power * planned.signum() < planned.abs() / 4;
                self.explicit_rounds = if is_local && is_idle || state.power_w.is_none() {
                    EXPLICIT_ROUNDS
                } else {
                    self.explicit_rounds.saturating_sub(1)
                };
                needed.or((self.explicit_rounds > 0).then_some(planned))
            }
        };
        let order = match watts {
            Some(watts) => Order::Power {
                watts,
                seconds: SECONDS,
            },
            None => Order::Release,
        };
        if order == Order::Release && state.told_w.is_none() {
            self.told = Some(order);
            return Ok(());
        }
        let state = self.ask(Some(order))?;
        if self.told != Some(order) {
            inform!("{}", command_text(&state));
        }
        self.told = Some(order);
        Ok(())
    }
}

fn fault_text(state: &BatteryState) -> Option<String> {
    let fault = state.fault.as_ref()?;
    Some(tr!("battery {0} has a fault: {1}", state.battery, fault))
}

fn unknown(name: &str) -> Failure {
    Failure::new(
        Exit::Failure,
        tr!(
            "battery {} is not reporting its state of charge, its power or the grid connection's \
             power",
            name
        ),
        tr!(
            "check the values with `wattle meter battery`, and set the grid meter in \
             gateway.toml if needed"
        ),
    )
}

/// Describes the battery's current command, for the log.
fn command_text(state: &BatteryState) -> String {
    let kilowatts = |watts: i64| shown::short_kwh(i128::from(watts.abs()));
    match state.told_w {
        Some(0) => tr!("{}: idle", state.battery),
        Some(watts) if watts > 0 => tr!(
            "{0}: commanded to charge at {1} kW",
            state.battery,
            kilowatts(watts)
        ),
        Some(watts) => tr!(
            "{0}: commanded to discharge at {1} kW",
            state.battery,
            kilowatts(watts)
        ),
        None => tr!("{}: under local control", state.battery),
    }
}
