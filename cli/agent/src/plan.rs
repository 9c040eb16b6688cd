//! Plans: what a battery and movable loads should do in the next 48 hours, and why.

mod exports;
mod futures;
mod program;
mod rule;
mod span;
mod storm;

use std::time::Duration;

use serde::{Deserialize, Serialize};
use thiserror::Error;
use tr::tr;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Money, Price, WattHours};

use crate::clock::Clock;
use crate::delivery::{Deliveries, Shortfall};
use crate::forecast::Forecast;
use crate::limits::{HORIZON, MOVABLE_MAX};
use crate::prices::{Prices, Rate, money, yuan};
use crate::reserve;
use crate::sales::Sales;
use crate::series::watt_hours;
use crate::setpoint::Setpoint;
use crate::site::{Site, SiteError};
use program::{Move, OptimalSchedule, Program};
use span::Span;

/// A flexible load, such as truck charging.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FlexibleLoad {
    /// Its total energy.
    pub energy: WattHours,
    /// Its maximum power, in watts.
    pub power_watts: u32,
    /// The first quarter hour in which it may run.
    pub earliest: DeliveryInterval,
    /// The last one.
    pub latest: DeliveryInterval,
}

/// A plan's inputs other than the site.
#[derive(Clone, Debug)]
pub struct Situation<'a> {
    /// The load forecast, excluding flexible loads. The plan starts at its first interval.
    pub load: &'a Forecast,
    /// The solar forecast, if the site has generation.
    pub sun: Option<&'a Forecast>,
    /// Known prices. The plan ends with them, or after 48 hours.
    pub prices: &'a Prices,
    /// The stored energy.
    pub held: WattHours,
    /// The import per interval that adds nothing to the demand charge: the month's peak so far, or
    /// the [controller](crate::controller)'s target if that is higher.
    pub peak: WattHours,
    /// The timer's settings ([`Clock::best`]). A plan deviates from them only for a clear gain.
    pub clock: Clock,
    /// Loads that may run at another time.
    pub movable: &'a [FlexibleLoad],
    /// The solver's time limit. Without one, a plan is the same on every machine.
    pub time_most: Option<Duration>,
    /// Before this interval the battery is filled and kept full at any price, as in a storm
    /// warning.
    pub full_until: Option<DeliveryInterval>,
    /// What neighbors would buy. With it, a site that sells stored energy sells only to them.
    pub sales: Option<&'a Sales>,
    /// What was sold ahead. The battery delivers it only at a site that sells stored energy.
    pub deliveries: Option<&'a Deliveries>,
}

impl<'a> Situation<'a> {
    /// A situation without generation, flexible loads, a peak or a time limit.
    #[must_use]
    pub fn new(load: &'a Forecast, prices: &'a Prices, held: WattHours) -> Situation<'a> {
        Situation {
            load,
            sun: None,
            prices,
            held,
            peak: WattHours::ZERO,
            clock: Clock::default(),
            movable: &[],
            time_most: None,
            full_until: None,
            sales: None,
            deliveries: None,
        }
    }
}

/// The reason for a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// There is a solar surplus, which is worth more later.
    StoresSun,
    /// Energy from the grid is cheap.
    FillsInCheapHours,
    /// The charge is below the reserve.
    FillsReserve,
    /// Energy from the grid is expensive.
    ServesDearHours,
    /// The grid or the neighbors pay well.
    SellsInDearHours,
    /// The load exceeds the connection limit or the month's peak.
    CutsPeak,
    /// Only the reserve is left.
    KeepsReserve,
    /// The stored energy is worth more later.
    WaitsForDearerHours,
    /// The battery is full.
    Full,
    /// The battery is empty, and it is not time to fill it.
    Empty,
    /// The energy was sold ahead.
    DeliversOrder,
    /// Energy from the grid is not cheap, but a later delivery needs it.
    FillsForOrder,
}

/// One step of a plan: a single interval or, further ahead, several. Energies are expected values.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Step {
    /// Its first quarter hour.
    pub from: DeliveryInterval,
    /// The number of intervals.
    pub quarters: u8,
    /// The energy charged, measured at the connection.
    pub charged: WattHours,
    /// The energy discharged.
    pub given: WattHours,
    /// The stored energy at the end.
    pub held: WattHours,
    /// What comes from the grid.
    pub bought: WattHours,
    /// What goes to the grid.
    pub sold: WattHours,
    /// What each movable load uses.
    pub moved: Vec<WattHours>,
    /// The reason for this step.
    pub reason: Reason,
    /// The decisive price: what the energy costs, saves or would earn.
    pub price: Price,
    /// The command for the battery. Actual flows may differ from the expected ones.
    pub setpoint: Setpoint,
}

/// Why a plan falls back to the timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
#[serde(rename_all = "snake_case")]
pub enum FallbackReason {
    /// The program was not solved in time.
    #[error("{}", tr!("optimization timed out, so the battery follows a time-of-use schedule"))]
    Late,
    /// The program was not solved at all.
    #[error("{}", tr!("optimization failed, so the battery follows a time-of-use schedule"))]
    Unsolved,
}

/// What to do in the next hours.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Plan {
    /// Consecutive steps, in order.
    pub steps: Vec<Step>,
    /// Expected purchases minus sales.
    pub bill: Money,
    /// The same without a battery, while movable loads run as planned.
    pub bill_without: Money,
    /// Why the plan falls back to the timer ([`Clock`]), if it does.
    pub trouble: Option<FallbackReason>,
    /// What was sold ahead and cannot be delivered.
    pub shortfalls: Vec<Shortfall>,
}

/// Why there is no plan.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum PlanError {
    /// The site is invalid.
    #[error(transparent)]
    Site(#[from] SiteError),
    /// The first interval has no price.
    #[error("{}", tr!("no price is available for interval {0}; provide prices for the hours being planned", _0))]
    NoPrice(DeliveryInterval),
    /// Forecasts that begin at different times.
    #[error("{}", tr!("the load forecast starts at {0}, but the solar forecast starts at {1}; regenerate both", load, sun))]
    Apart {
        /// First quarter hour of the load's.
        load: DeliveryInterval,
        /// The solar forecast's first interval.
        sun: DeliveryInterval,
    },
    /// More movable loads than a plan can hold.
    #[error("{}", tr!("a plan supports at most {0} flexible loads, not {1}; remove or combine some", MOVABLE_MAX, _0))]
    TooMany(usize),
    /// A flexible load cannot get its energy within its window.
    #[error("{}", tr!("flexible load {0} needs {1}, but can draw only {2} in its time window; increase its power or extend the window", place, energy, most))]
    DoesNotFit {
        /// Its position, from 0.
        place: usize,
        /// The energy that it needs.
        energy: WattHours,
        /// The most that it can draw in its window.
        most: WattHours,
    },
}

impl Plan {
    /// Plans for a site.
    ///
    /// # Errors
    /// [`PlanError`]. A solver failure or timeout is not an error, and is reported in
    /// [`Plan::trouble`].
    pub fn make(site: &Site, situation: &Situation) -> Result<Plan, PlanError> {
        let draft = Draft::new(site, situation)?;
        match draft.program().solve(situation.time_most) {
            Ok(solved) => {
                // Only flexible loads, which the forecast excludes, can require a higher limit.
                let raised = solved
                    .peak
                    .filter(|_| draft.limit.is_some() && !situation.movable.is_empty());
                let flexible = draft
                    .spans
                    .iter()
                    .zip(&solved.moves)
                    .flat_map(|(span, done)| {
                        let each = done.moved.iter().sum::<f64>() / span.quarters as f64;
                        std::iter::repeat_n(each, span.quarters)
                    });
                let flexible: Vec<f64> = flexible.collect();
                let mut setpoints =
                    futures::setpoints(&draft, raised.or(draft.limit), &flexible, HORIZON);
                let exported = exports::adjust(&draft, &mut setpoints);

                let now = situation.load.first();
                let mut plan = draft.program().plan(now, &solved, &setpoints);
                // A delivery counts only if the steps show it and the setpoints carry it out.
                let both = plan.steps.iter().zip(exported);
                let exported = both.map(|(step, exported)| exported.min(step.sold.0 as f64));
                plan.shortfalls = exports::shortfalls(situation.deliveries, &plan.steps, exported);
                Ok(plan)
            }
            Err(trouble) => Ok(rule::plan(&draft, trouble)),
        }
    }

    /// The setpoint for an interval, if the plan covers it.
    #[must_use]
    pub fn setpoint(&self, interval: DeliveryInterval) -> Option<Setpoint> {
        let mut steps = self.steps.iter();
        let step = steps.find(|step| interval < step.from.plus(u64::from(step.quarters)))?;
        (step.from <= interval).then_some(step.setpoint)
    }
}

/// A plan's validated and preprocessed inputs.
struct Draft<'a> {
    site: &'a Site,
    situation: &'a Situation<'a>,
    rates: Vec<Rate>,
    /// The stored energy that finds a buyer in each interval.
    saleable: Vec<f64>,
    /// The energy that was sold ahead for each interval, and what it is worth to deliver a kWh.
    due: Vec<f64>,
    delivery_value: f64,
    spans: Vec<Span>,
    windows: Vec<(Vec<usize>, f64)>,
    /// The lowest price in the plan's last day, which values the energy left at the end.
    cheapest: f64,
    /// The import limit under a demand charge, in Wh per interval.
    limit: Option<f64>,
}

impl<'a> Draft<'a> {
    fn new(site: &'a Site, situation: &'a Situation) -> Result<Draft<'a>, PlanError> {
        site.check()?;
        let now = situation.load.first();
        if let Some(sun) = situation.sun.filter(|sun| sun.first() != now) {
            let sun = sun.first();
            return Err(PlanError::Apart { load: now, sun });
        }
        let most = HORIZON.min(situation.load.quarters().len());
        let mut rates: Vec<Rate> = situation.prices.known_from(now).take(most).collect();
        if rates.is_empty() {
            return Err(PlanError::NoPrice(now));
        }
        let saleable = (0..)
            .zip(&mut rates)
            .map(|(later, rate)| match situation.sales {
                Some(sales) => sales.apply(now.plus(later), rate),
                None => f64::INFINITY,
            });
        let saleable = Vec::from_iter(saleable);
        let due = (0..rates.len() as u64).map(|later| {
            situation
                .deliveries
                .map_or(0.0, |it| it.due(now.plus(later)).0 as f64)
        });
        let due = Vec::from_iter(due);
        let mut reserve = site.reserve.map_or(Vec::new(), |critical| {
            reserve::levels(critical, &site.battery, situation.load, situation.sun)
        });
        storm::raise_reserve(&mut reserve, site, situation);
        let spans = span::spans(site, situation, &rates, &saleable, &due, &reserve);
        let windows = windows(situation.movable, now, &spans)?;
        let day = &rates[rates.len().saturating_sub(HORIZON / 2)..];
        let cheapest = day
            .iter()
            .map(|rate| yuan(rate.buy))
            .fold(f64::INFINITY, f64::min);
        Ok(Draft {
            limit: site.demand_charge.filter(|charge| charge.0 > 0).map(|_| {
                futures::import_limit(site, situation).max(storm::import_limit(site, situation))
            }),
            delivery_value: exports::delivery_value(site, &rates),
            site,
            situation,
            rates,
            saleable,
            due,
            spans,
            windows,
            cheapest,
        })
    }

    fn program(&self) -> Program<'_> {
        let site = self.site;
        let situation = self.situation;
        Program {
            site,
            spans: &self.spans,
            held: (situation.held.0 as f64).clamp(0.0, site.battery.capacity.0 as f64),
            peak: self.limit.unwrap_or(0.0),
            left: 0.99 * self.cheapest.max(0.0) / site.battery.charge_efficiency,
            delivery_value: self.delivery_value,
            movable: situation.movable,
            windows: &self.windows,
        }
    }
}

/// The first setpoints of [`Plan::make`], without the linear program that only explains them.
///
/// # Errors
/// [`PlanError`].
pub fn setpoints(site: &Site, situation: &Situation) -> Result<Vec<Setpoint>, PlanError> {
    let draft = Draft::new(site, situation)?;
    let mut setpoints = futures::setpoints(&draft, draft.limit, &[], span::SINGLE);
    exports::adjust(&draft, &mut setpoints);
    Ok(setpoints)
}

/// For each flexible load, the number of intervals in each span in which it may run, and the energy
/// that it must use within the plan. Energy that can wait is left to a later plan.
fn windows(
    movable: &[FlexibleLoad],
    now: DeliveryInterval,
    spans: &[Span],
) -> Result<Vec<(Vec<usize>, f64)>, PlanError> {
    if movable.len() > MOVABLE_MAX {
        return Err(PlanError::TooMany(movable.len()));
    }
    let end = spans.last().map_or(0, |span| span.from + span.quarters) as u64;
    let window = |(place, load): (usize, &FlexibleLoad)| {
        let from = load.earliest.0.saturating_sub(now.0);
        let until = load.latest.0.saturating_add(1).saturating_sub(now.0);
        let in_span = |span: &Span| {
            let begin = span.from as u64;
            let end = (span.from + span.quarters) as u64;
            until.min(end).saturating_sub(from.max(begin)) as usize
        };
        let quarter = f64::from(load.power_watts) / 4.0;
        let most = quarter * until.saturating_sub(from) as f64;
        let energy = load.energy.0.max(0) as f64;
        // Allow half a watt-hour for rounding.
        if energy > most + 0.5 {
            return Err(PlanError::DoesNotFit {
                place,
                energy: load.energy,
                most: watt_hours(most),
            });
        }
        let later = quarter * until.saturating_sub(from.max(end)) as f64;
        let window: Vec<usize> = spans.iter().map(in_span).collect();
        let within = quarter * window.iter().sum::<usize>() as f64;
        Ok((window, (energy - later).clamp(0.0, within)))
    };
    movable.iter().enumerate().map(window).collect()
}

impl Program<'_> {
    fn plan(
        &self,
        now: DeliveryInterval,
        schedule: &OptimalSchedule,
        setpoints: &[Setpoint],
    ) -> Plan {
        let moves = &schedule.moves;
        let mut steps = Vec::with_capacity(moves.len());
        let mut bill = 0.0;
        let mut bill_without = 0.0;
        let mut held = self.held;
        for (span, done) in self.spans.iter().zip(moves) {
            let moved: f64 = done.moved.iter().sum();
            // Flexible loads use the solar surplus first.
            let flows = |surplus: f64, net: f64| {
                let of_sun = surplus.min(moved);
                let bought = (span.need + net + moved - of_sun).max(0.0);
                (bought, (surplus - of_sun).max(0.0))
            };
            let (bought, left) = flows(span.surplus - done.stored, done.filled - done.given);
            let sold = left + done.sold;
            bill += (span.buy * bought - span.revenue(sold)) / 1e3;
            let (all_bought, all_sold) = flows(span.surplus, 0.0);
            bill_without += (span.buy * all_bought - span.revenue(all_sold)) / 1e3;
            let most = [self.site.connection(), schedule.peak];
            let most = most.into_iter().flatten().fold(f64::INFINITY, f64::min);
            let is_full = bought >= 0.95 * most * span.quarters as f64;
            let (reason, price) = self.reason(span, done, held, is_full);
            steps.push(Step {
                from: now.plus(span.from as u64),
                quarters: span.quarters as u8,
                charged: watt_hours(done.stored + done.filled),
                given: watt_hours(done.given + done.sold),
                held: watt_hours(done.held),
                bought: watt_hours(bought),
                sold: watt_hours(sold),
                moved: done
                    .moved
                    .iter()
                    .map(|energy| watt_hours(*energy))
                    .collect(),
                reason,
                price: Price((price * 1e6).round() as i64),
                setpoint: setpoints[steps.len()],
            });
            held = done.held;
        }
        Plan {
            steps,
            bill: money(bill),
            bill_without: money(bill_without),
            trouble: None,
            shortfalls: Vec::new(),
        }
    }

    /// The energy below which a flow counts as idle: 1% of the battery's power over the span.
    fn idle_threshold(&self, span: &Span) -> f64 {
        0.01 * self.site.battery.power() * span.quarters as f64
    }

    /// A step's reason and decisive price. `is_full` means that imports are at the connection limit
    /// or the month's peak.
    fn reason(&self, span: &Span, done: &Move, held: f64, is_full: bool) -> (Reason, f64) {
        let little = self.idle_threshold(span);
        let capacity = self.site.battery.capacity.0 as f64;
        let flows = [done.stored, done.filled, done.given, done.sold];
        let greatest = flows.into_iter().fold(0.0, f64::max);
        let is_no_dearer_delivery =
            |it: &Span| it.from > span.from && it.due > 0.0 && it.buy <= span.buy;
        match greatest {
            _ if greatest <= little => match held {
                _ if held >= capacity - little => (Reason::Full, span.buy),
                _ if held <= little => (Reason::Empty, span.buy),
                _ if held <= span.reserve + little => (Reason::KeepsReserve, span.buy),
                _ => (Reason::WaitsForDearerHours, span.buy),
            },
            _ if span.due > 0.0 && done.sold > 0.0 => {
                (Reason::DeliversOrder, span.due_revenue / span.due)
            }
            _ if greatest == done.stored => (Reason::StoresSun, span.sell),
            _ if greatest == done.filled && held < span.reserve - little => {
                (Reason::FillsReserve, span.buy)
            }
            _ if greatest == done.filled && self.spans.iter().any(is_no_dearer_delivery) => {
                (Reason::FillsForOrder, span.buy)
            }
            _ if greatest == done.filled => (Reason::FillsInCheapHours, span.buy),
            _ if greatest == done.sold => (Reason::SellsInDearHours, span.sell),
            _ if !done.gives_all && is_full => (Reason::CutsPeak, span.buy),
            _ => (Reason::ServesDearHours, span.buy),
        }
    }
}
