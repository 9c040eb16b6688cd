//! A real battery, told through the building's gateway what the plan wants of it.

use std::path::PathBuf;

use tr::tr;
use wattle_agent::prelude::*;
use wattle_agent::setpoint::Setpoint;
use wattle_client::battery::{self, BatteryError, BatteryState, Order, Question};
use wattle_words::shown;

use super::args::GatewayArgs;
use crate::client::failure::{Exit, Failure};

/// How long the battery holds a power before it follows its own device again. The next one comes
/// after a minute; one that is late does no harm.
const SECONDS: u16 = 180;

/// For how many rounds a battery that ignored the load is commanded before it is tried again.
const EXPLICIT_ROUNDS: u32 = 60;

/// The battery at a gateway.
pub(super) struct Steered {
    folder: PathBuf,
    name: Option<String>,
    /// What it was told last.
    told: Option<Order>,
    /// Remaining rounds in which self-consumption is commanded too.
    explicit_rounds: u32,
}

impl Steered {
    /// The battery that was typed, if one was.
    pub(super) fn new(args: &GatewayArgs) -> Option<Steered> {
        Some(Steered {
            folder: args.gateway.clone()?,
            name: args.at_gateway.clone(),
            told: None,
            explicit_rounds: 0,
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

    /// What it holds.
    pub(super) fn held(&self, site: &Site) -> Result<WattHours, Failure> {
        let state = self.ask(None)?;
        let level = state.level.ok_or_else(|| unknown(&state.battery))?;
        Ok(WattHours(site.battery.capacity.0 * i64::from(level) / 100))
    }

    /// Tells it what a plan wants of it at this moment.
    pub(super) fn follow(&mut self, site: &Site, setpoint: &Setpoint) -> Result<(), Failure> {
        let state = self.ask(None)?;
        let known = state.level.zip(state.grid_w);
        let (level, grid) = known.ok_or_else(|| unknown(&state.battery))?;
        let held = WattHours(site.battery.capacity.0 * i64::from(level) / 100);
        let watts = match state.power_w.or(state.told_w) {
            // Without a measured power, the load is known only while the battery is commanded.
            None => Some(0),
            Some(power) => {
                let net = grid.saturating_sub(power);
                let planned = site.planned_power(setpoint, held, net);
                let needed = site.power_now(setpoint, held, net);
                let is_local = needed.is_none() && state.told_w.is_none();
                let is_idle =
                    planned.abs() >= 1_000 && power * planned.signum() < planned.abs() / 4;
                self.explicit_rounds = match is_local && is_idle || state.power_w.is_none() {
                    true => EXPLICIT_ROUNDS,
                    false => self.explicit_rounds.saturating_sub(1),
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
            eprintln!("{}", told_text(&state));
        }
        self.told = Some(order);
        Ok(())
    }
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

/// What it does now, for the log.
fn told_text(state: &BatteryState) -> String {
    let kilowatts = |watts: i64| shown::short_kwh(i128::from(watts.abs()));
    match state.told_w {
        Some(0) => tr!("{}: idle", state.battery),
        Some(watts) if watts > 0 => tr!("{0}: charging at {1} kW", state.battery, kilowatts(watts)),
        Some(watts) => tr!(
            "{0}: discharging at {1} kW",
            state.battery,
            kilowatts(watts)
        ),
        None => tr!("{}: under local control", state.battery),
    }
}
