//! The flows of a new battery, from the backtest of `wattle agent`.

use std::error::Error;
use std::ops::Range;

use serde::Serialize;
use wattle_agent::backtest::BacktestError;
use wattle_agent::limits::HORIZON;
use wattle_agent::prelude::{self as agent, Backtest, Rate, Series, Strategy, WattHours};
use wattle_agent::site::{Site, SiteOptions, UsableRange};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Price;

use super::connection::Connection;
use super::park::Park;
use super::point::{DAY, Reading};
use super::prices::Prices;
use crate::InvestmentRequest;
use crate::StudyError;
use crate::progress::Progress;

/// A study plans several years, so it follows each plan for two hours.
const PLAN_EVERY: u64 = 2 * DeliveryInterval::PER_HOUR;
/// Before the period, the agent observes one day and runs the battery for another.
const LEAD_DAYS: u64 = 2;

#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Battery {
    pub(super) capacity: WattHours,
    pub(super) usable: UsableRange,
    pub(super) power_w: u32,
    /// The round-trip efficiency, in basis points.
    pub(super) efficiency_bp: u16,
}

/// Planning an interval takes about as long as settling this many, which weighs it in the progress.
pub(super) const PLANNING_WEIGHT: usize = 4;

/// A battery with the energy behind its connection, from the lead days to the end of the period.
#[derive(PartialEq)]
pub(super) struct Simulation {
    site: Site,
    period: Range<DeliveryInterval>,
    /// Each interval's load and generation.
    energy: Vec<[i64; 2]>,
    /// What an export earns in each interval of the period, unless that is the feed-in price.
    export_prices: Option<Vec<Price>>,
}

/// What a battery does.
#[derive(Clone)]
pub(super) struct Dispatch {
    /// The energy that it takes in each interval, which is negative while it discharges.
    pub(super) flows: Vec<i64>,
    /// The mean of its usable charge.
    pub(super) mean_charge: WattHours,
}

impl Battery {
    pub(super) fn of(request: &InvestmentRequest) -> Option<Battery> {
        Some(Battery {
            capacity: request.battery?,
            usable: request.usable.unwrap_or(UsableRange::GATEWAY_DEFAULT),
            power_w: request.power?,
            efficiency_bp: request.efficiency,
        })
    }

    pub(super) fn usable_energy(self) -> WattHours {
        self.usable.energy(self.capacity)
    }

    /// How long a usable charge supplies a load.
    pub(super) fn minutes(self, charge: WattHours, load_w: u32) -> i64 {
        let usable = charge.0 as f64 * (f64::from(self.efficiency_bp) / 1e4).sqrt();
        if load_w > self.power_w {
            0
        } else {
            (60.0 * usable / f64::from(load_w.max(1))).round() as i64
        }
    }

    /// The battery behind a connection with these readings. Days of the period also precede it, so
    /// that the first day has a forecast and the usual charge, and its peak is shaved like any
    /// other.
    pub(super) fn behind(
        self,
        connection: &Connection,
        served: &[Reading],
        park: &Park,
        prices: &Prices,
    ) -> Result<Simulation, StudyError> {
        let mut options = SiteOptions::new(self.capacity, self.power_w, self.efficiency_bp);
        (options.usable, options.connection_watts) = (self.usable, connection.stated_w);
        let site = options.site(&connection.supply).map_err(failure)?;
        let start = park.period.start;
        let days = Vec::from_iter(served.chunks(DAY));
        let before = start.minus(LEAD_DAYS * DeliveryInterval::PER_DAY);
        let lead = (0..LEAD_DAYS).flat_map(|day| {
            let is_workday = |first: DeliveryInterval, day: u64| {
                prices.is_workday(first.plus(day * DeliveryInterval::PER_DAY))
            };
            let is_alike = |it: &usize| is_workday(start, *it as u64) == is_workday(before, day);
            // The first day comes last, because it would be its own forecast.
            days[(1..days.len()).find(is_alike).unwrap_or(0)]
        });
        let all = lead.chain(served);
        let energy = all.map(|it| [it.load_and_charge(), it.generation_and_discharge()]);
        Ok(Simulation {
            site,
            period: park.period.clone(),
            energy: energy.collect(),
            export_prices: None,
        })
    }
}

/// Runs batteries on one thread each. Equal ones are run only once.
pub(super) fn dispatch_all(
    all: &[Simulation],
    prices: &Prices,
    progress: &Progress<'_>,
) -> Result<Vec<Dispatch>, StudyError> {
    let original = |index: usize| all.iter().position(|it| *it == all[index]).unwrap_or(index);

    let done: Vec<_> = std::thread::scope(|scope| {
        let start = |index: usize| {
            let steps = PLANNING_WEIGHT
                * (index..all.len())
                    .filter(|it| original(*it) == index)
                    .count();
            let one = &all[index];
            (steps > 0).then(|| {
                scope.spawn(move || one.run(Strategy::Agent, prices, || progress.advance(steps)))
            })
        };
        let threads = Vec::from_iter((0..all.len()).map(start));
        let threads = threads.into_iter().map(|it| it.map(|thread| thread.join()));
        threads
            .map(|thread| {
                thread.map(|done| done.unwrap_or_else(|it| std::panic::resume_unwind(it)))
            })
            .collect()
    });

    let result = |index| done[original(index)].clone().expect("an original was run");
    (0..all.len())
        .map(|it| result(it).map_err(failure))
        .collect()
}

impl Simulation {
    /// Pays only for the exports that today's net imports already have. The agent knows one price
    /// for each interval, so that is the mean cost of as much surplus as the battery can take.
    pub(super) fn with_new_exports_unpaid(mut self, today: &[f64], feed_in: Price) -> Simulation {
        let power = f64::from(self.site.battery.power_watts) / 4.0;
        let price = |(&[load, sun], today): (&[i64; 2], &f64)| {
            let surplus = (sun - load) as f64;
            let taken = surplus.min(power).max(1.0);
            let new = (surplus + today.min(0.0)).max(0.0);
            let paid_share = if *today < 0.0 { 1.0 - new / taken } else { 0.0 };
            Price((feed_in.0 as f64 * paid_share.max(0.0)) as i64)
        };

        let measured = self.energy[LEAD_DAYS as usize * DAY..].iter();
        self.export_prices = Some(measured.zip(today).map(price).collect());
        self
    }

    /// The prices from the lead days to the end of the last plan.
    fn rates(&self, prices: &Prices) -> agent::Prices {
        let Range { start, end } = self.period;
        let rate = |at: DeliveryInterval| {
            let place = at.0.wrapping_sub(start.0) as usize;
            let sell = match &self.export_prices {
                Some(own) => own.get(place).copied().unwrap_or_default(),
                None => prices.terms.feed_in,
            };
            let buy = prices.retail(at);
            Some(Rate { buy, sell })
        };
        let before = start.minus(LEAD_DAYS * DeliveryInterval::PER_DAY);
        agent::Prices::by(before, end.plus(HORIZON as u64), rate)
            .expect("a study covers at most three years")
    }

    /// Calls `tick` after each interval of the period.
    pub(super) fn run(
        &self,
        strategy: Strategy,
        prices: &Prices,
        tick: impl Fn(),
    ) -> Result<Dispatch, BacktestError> {
        let rates = &self.rates(prices);
        let days = &prices.days;
        let start = self.period.start;
        let before = start.minus(LEAD_DAYS * DeliveryInterval::PER_DAY);
        let [load, sun] = [0, 1].map(|side| {
            let energies = self.energy.iter().map(|it| Some(WattHours(it[side])));
            Series::new(before, energies.collect()).expect("a study covers at most three years")
        });
        let from = before.plus(DeliveryInterval::PER_DAY);
        let mut test = Backtest::new(&self.site, &load, rates, days, from..self.period.end);
        let measured = &self.energy[LEAD_DAYS as usize * DAY..];
        test.sun = measured.iter().any(|[_, sun]| *sun > 0).then_some(&sun);
        test.held = WattHours::ZERO;
        test.every = PLAN_EVERY;

        let mut flows = vec![0; measured.len()];
        let mut charge = 0;
        test.run_observed(strategy, &mut |done| {
            if let Some(index) = done.interval.0.checked_sub(start.0) {
                flows[index as usize] = done.taken.0;
                charge += done.held.0;
                tick();
            }
        })?;
        Ok(Dispatch {
            mean_charge: WattHours(charge / flows.len() as i64),
            flows,
        })
    }
}

pub(super) fn failure(error: impl Error + Send + Sync + 'static) -> StudyError {
    StudyError::Battery(error.into())
}
