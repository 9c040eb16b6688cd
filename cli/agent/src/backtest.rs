//! Backtests: a battery's costs and savings on historical data, under the agent, simple rules and
//! perfect foresight.
//!
//! Each decision is executed against the measured data, so forecast errors have their real cost.
//! Data before the evaluated period serves as training history.

mod month;
mod outage;

use thiserror::Error;
use tr::tr;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Money, WattHours};

use crate::controller::{Controller, History};
use crate::days::Days;
use crate::forecast::{Forecast, ForecastError, Weather};
use crate::optimum::{MeasuredInterval, Period};
use crate::plan::{self, PlanError};
use crate::prices::{Prices, yuan_of};
use crate::reserve;
use crate::series::{Series, watt_hours};
use crate::setpoint::Setpoint;
use crate::site::{Critical, Site, SiteError};

pub use month::Month;
pub use outage::Outages;

/// A simulated outage starts every 7.25 hours, so that the starts cover all times of day.
const OUTAGE_EVERY: u64 = 29;

/// How a battery is run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strategy {
    /// No battery.
    Nothing,
    /// Self-consumption: store any surplus, and serve any demand.
    Greedy,
    /// A time-of-use timer, set each month to what worked best in the preceding weeks.
    Clock,
    /// It follows plans made from forecasts.
    Agent,
    /// The optimum of each billing month, computed from its actual readings and prices.
    Foresight,
}

/// A historical period on which to evaluate strategies.
#[derive(Clone, Debug)]
pub struct Backtest<'a> {
    /// The site.
    pub site: &'a Site,
    /// The measured load.
    pub load: &'a Series,
    /// The measured solar generation, if any.
    pub sun: Option<&'a Series>,
    /// The irradiance forecasts as they were issued, if the agent uses any.
    pub weather: Option<&'a Weather>,
    /// The actual prices.
    pub prices: &'a Prices,
    /// The expected prices, if actual ones are known only after delivery. The timer and the agent
    /// plan with these.
    pub expected: Option<&'a Prices>,
    /// The local clock and calendar.
    pub days: &'a Days,
    /// The first evaluated interval.
    pub from: DeliveryInterval,
    /// The end of the evaluated period, exclusive.
    pub until: DeliveryInterval,
    /// How many quarter hours pass until the next plan: 4 by default.
    pub every: u64,
    /// The critical load in simulated outages. Whether the battery keeps a reserve for it is a
    /// setting of the site.
    pub critical: Option<Critical>,
    /// The charge at the start: half the capacity by default.
    pub held: WattHours,
}

/// What a battery did in one measured interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dispatch {
    /// The interval.
    pub interval: DeliveryInterval,
    /// The energy that it took, which is negative while it discharges.
    pub taken: WattHours,
    /// Its charge at the end.
    pub held: WattHours,
}

/// Why a backtest cannot run.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum BacktestError {
    /// The site is invalid.
    #[error(transparent)]
    Site(#[from] SiteError),
    /// A quarter hour without a price.
    #[error("{}", tr!("no price is available for interval {0}; add it, or choose another period", _0))]
    NoPrice(DeliveryInterval),
    /// No history to learn from.
    #[error(transparent)]
    Forecast(#[from] ForecastError),
    /// A plan cannot be made.
    #[error(transparent)]
    Plan(#[from] PlanError),
}

/// Looks up the setpoint that was recorded for an interval, if any.
pub type SetpointLookup<'a> = &'a dyn Fn(DeliveryInterval) -> Option<Setpoint>;

/// Looks up the energy cost that the ledger settled for an interval, if it settled any.
pub type CostLookup<'a> = &'a dyn Fn(DeliveryInterval) -> Option<Money>;

/// The source of a battery's dispatch.
#[derive(Clone, Copy)]
enum DispatchSource<'a> {
    Strategy(Strategy),
    /// Recorded setpoints.
    Recorded(SetpointLookup<'a>),
    /// The battery's metered energy, which is negative while it discharges.
    Measured(&'a Series, CostLookup<'a>),
}

/// The state of a backtest in progress.
struct Run<'a> {
    decider: DispatchSource<'a>,
    controller: Controller<'a>,
    /// The latest plan's first interval and its setpoints.
    planned: (DeliveryInterval, Vec<Setpoint>),
    held: f64,
}

impl<'a> Backtest<'a> {
    /// A backtest of the intervals in `stretch`, with default settings.
    #[must_use]
    pub fn new(
        site: &'a Site,
        load: &'a Series,
        prices: &'a Prices,
        days: &'a Days,
        stretch: std::ops::Range<DeliveryInterval>,
    ) -> Backtest<'a> {
        Backtest {
            site,
            load,
            sun: None,
            weather: None,
            prices,
            expected: None,
            days,
            from: stretch.start,
            until: stretch.end,
            every: DeliveryInterval::PER_HOUR,
            critical: None,
            held: WattHours(site.battery.capacity.0 / 2),
        }
    }

    /// Simulates a strategy and returns the results by local month. Intervals without readings are
    /// skipped and counted.
    ///
    /// # Errors
    /// [`BacktestError`].
    pub fn run(&self, strategy: Strategy) -> Result<Vec<Month>, BacktestError> {
        self.run_observed(strategy, &mut |_| {})
    }

    /// Like [`Backtest::run`], and passes each interval's dispatch to `observe`.
    ///
    /// # Errors
    /// [`BacktestError`].
    pub fn run_observed(
        &self,
        strategy: Strategy,
        observe: &mut dyn FnMut(Dispatch),
    ) -> Result<Vec<Month>, BacktestError> {
        self.walk(DispatchSource::Strategy(strategy), observe)
    }

    /// Like `run`, but replays recorded setpoints. The battery is idle in intervals without one.
    ///
    /// # Errors
    /// [`BacktestError`].
    pub fn run_recorded(&self, recorded: SetpointLookup<'_>) -> Result<Vec<Month>, BacktestError> {
        self.walk(DispatchSource::Recorded(recorded), &mut |_| {})
    }

    /// Like `run`, but uses a real battery's metered energy, which is negative while it discharges.
    /// Only an interval without a `settled` cost is valued at the prices.
    ///
    /// # Errors
    /// [`BacktestError`].
    pub fn run_settled(
        &self,
        taken: &Series,
        settled: CostLookup<'_>,
    ) -> Result<Vec<Month>, BacktestError> {
        self.walk(DispatchSource::Measured(taken, settled), &mut |_| {})
    }

    /// The charge nearest to `held` from which the battery can have taken and given what its meters
    /// show on the first day. An impossible start would count as a gain or loss of stored energy.
    #[must_use]
    pub fn plausible_charge(&self, taken: &Series) -> WattHours {
        let battery = &self.site.battery;
        let capacity = battery.capacity.0 as f64;
        let end = self.until.min(self.from.plus(DeliveryInterval::PER_DAY));

        let mut gained = 0.0_f64;
        let mut least = 0.0_f64;
        let mut most = capacity;
        for energy in (self.from.0..end.0).filter_map(|at| taken.get(DeliveryInterval(at))) {
            gained += battery.stored_by(energy.0 as f64);
            least = least.max(-gained);
            most = most.min(capacity - gained);
        }
        watt_hours((self.held.0 as f64).min(most).max(least).min(capacity))
    }

    fn walk(
        &self,
        decider: DispatchSource<'_>,
        observe: &mut dyn FnMut(Dispatch),
    ) -> Result<Vec<Month>, BacktestError> {
        self.site.check()?;
        self.critical.map_or(Ok(()), Critical::check)?;
        let history = History {
            load: self.load,
            sun: self.sun,
            weather: self.weather,
            prices: self.known(),
            days: self.days,
        };
        let mut controller = Controller::new(self.site, history);
        controller.from = self.from;
        let mut run = Run {
            controller,
            decider,
            planned: (self.from, Vec::new()),
            held: match decider {
                DispatchSource::Strategy(Strategy::Nothing) => 0.0,
                _ => {
                    self.held
                        .clamp(WattHours::ZERO, self.site.battery.capacity)
                        .0 as f64
                }
            },
        };
        let mut months: Vec<Month> = Vec::new();
        for interval in (self.from.0..self.until.0).map(DeliveryInterval) {
            let rate = self
                .prices
                .at(interval)
                .ok_or(BacktestError::NoPrice(interval))?;
            let name = self.days.month(interval);
            if months.last().is_none_or(|month| month.month != name) {
                months.push(Month::new(name, run.held));
                if let DispatchSource::Strategy(Strategy::Foresight) = decider {
                    run.planned = (interval, self.optimum(interval, run.held));
                }
            }
            let month = months.last_mut().expect("a month was begun");
            if interval == self.from || self.days.quarter(interval) == 0 {
                month.begin_day();
            }
            let Some((load, sun)) = self.measured(interval) else {
                month.gaps += 1;
                continue;
            };
            let is_due = (interval.0 - self.from.0).is_multiple_of(OUTAGE_EVERY);
            if let Some(critical) = self.critical.filter(|_| is_due) {
                let mut outage = self.outage(critical, interval, run.held);
                // Without a battery to form an island, a solar inverter shuts down with the grid.
                if let DispatchSource::Strategy(Strategy::Nothing) = decider {
                    (outage.whole, outage.served) = Default::default();
                }
                month.outages.get_or_insert_default().add(outage);
            }
            let flow = match decider {
                DispatchSource::Measured(taken, _) => {
                    let taken = taken.value(interval);
                    let taken = if taken.is_finite() { taken } else { 0.0 };
                    self.site.flow(taken, run.held, load - sun)
                }
                _ => {
                    let setpoint = self.setpoint(&mut run, month, interval)?;
                    self.site.follow(&setpoint, run.held, load, sun)
                }
            };
            run.held = flow.held;
            let settled = match decider {
                DispatchSource::Measured(_, settled) => settled(interval),
                _ => None,
            };
            month.add(self.site, rate, &flow, settled);
            observe(Dispatch {
                interval,
                taken: watt_hours(flow.charged - flow.given),
                held: watt_hours(flow.held),
            });
        }
        let charge = self.site.demand_charge;
        months.iter_mut().for_each(|month| month.close(charge));
        Ok(months)
    }

    /// Load and sun of a quarter hour, if both were measured.
    fn measured(&self, interval: DeliveryInterval) -> Option<(f64, f64)> {
        let load = self.load.value(interval);
        let sun = self.sun.map_or(0.0, |sun| sun.value(interval));
        (load + sun).is_finite().then_some((load, sun))
    }

    /// The prices that strategies plan with.
    fn known(&self) -> &'a Prices {
        self.expected.unwrap_or(self.prices)
    }

    /// The optimal setpoints from `now` to the end of its billing month.
    fn optimum(&self, now: DeliveryInterval, held: f64) -> Vec<Setpoint> {
        const SEARCH_STEPS: usize = 24;
        let site = self.site;
        let known = |at: DeliveryInterval| {
            let (load, sun) = self.measured(at)?;
            let reserve = site.reserve.map_or(0.0, |critical| {
                let certain = |series| Forecast::perfect(series, at.next());
                let load = certain(self.load);
                let sun = self.sun.map(certain);
                reserve::levels(critical, &site.battery, &load, sun.as_ref())[0]
            });
            Some(MeasuredInterval {
                rate: self.prices.at(at)?,
                net: load - sun,
                reserve,
                saleable: f64::INFINITY,
            })
        };
        let month = (now.0..self.until.0).map(DeliveryInterval);
        let month = month.take_while(|at| self.days.month(*at) == self.days.month(now));
        let month: Vec<Option<MeasuredInterval>> = month.map(known).collect();
        let intervals: Vec<MeasuredInterval> = month.iter().flatten().copied().collect();
        let period = Period {
            site,
            intervals: &intervals,
            held,
        };
        let limit = site
            .demand_charge
            .map(|charge| period.best_limit(yuan_of(charge), SEARCH_STEPS));
        let mut setpoints = period.setpoints(limit).into_iter();
        let all = month
            .iter()
            .map(|known| known.and_then(|_| setpoints.next()));
        all.map(|setpoint| setpoint.unwrap_or(Setpoint::IDLE))
            .collect()
    }

    fn setpoint(
        &self,
        run: &mut Run<'_>,
        month: &mut Month,
        now: DeliveryInterval,
    ) -> Result<Setpoint, BacktestError> {
        let strategy = match run.decider {
            DispatchSource::Recorded(recorded) => {
                return Ok(recorded(now).unwrap_or(Setpoint::IDLE));
            }
            DispatchSource::Measured(..) => return Ok(Setpoint::IDLE),
            DispatchSource::Strategy(strategy) => strategy,
        };
        let age = now.0 - run.planned.0.0;
        let planned = run.planned.1.get(age as usize).copied();
        Ok(match strategy {
            Strategy::Nothing => Setpoint::IDLE,
            Strategy::Greedy => Setpoint::GREEDY,
            Strategy::Clock => {
                run.controller
                    .timer(now)
                    .setpoint(self.site, self.known(), now, month.greatest)
            }
            Strategy::Foresight => planned.unwrap_or(Setpoint::IDLE),
            Strategy::Agent => {
                // A new billing month or a new peak makes the import limit obsolete.
                let is_current = |setpoint: &Setpoint| {
                    let limit = self.site.demand_charge.and(setpoint.import_most);
                    age < self.every
                        && month.plans > 0
                        && limit.is_none_or(|limit| month.greatest <= limit)
                };
                if let Some(setpoint) = planned.filter(is_current) {
                    return Ok(setpoint);
                }
                let outlook = run.controller.outlook(now)?;
                let situation = outlook.situation(watt_hours(run.held), month.greatest);
                run.planned = (now, plan::setpoints(self.site, &situation)?);
                month.plans += 1;
                run.planned.1[0]
            }
        })
    }

    /// Simulates an outage that starts at `from`.
    fn outage(&self, critical: Critical, from: DeliveryInterval, held: f64) -> Outages {
        let quarters = u64::from(critical.hours) * DeliveryInterval::PER_HOUR;
        let measured = (0..quarters).filter_map(|later| self.measured(from.plus(later)));
        let battery = &self.site.battery;
        outage::serve(
            battery,
            held,
            measured.map(|(load, sun)| (critical.share * load, sun)),
        )
    }
}
