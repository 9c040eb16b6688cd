//! The flows of a new battery, from the backtest of `wattle agent`.

use std::error::Error;

use serde::Serialize;
use tr::tr;
use wattle_agent::limits::HORIZON;
use wattle_agent::prelude::{self as agent, Backtest, Rate, Series, Strategy, WattHours};
use wattle_agent::site::{SiteOptions, UsableRange};
use wattle_market::interval::DeliveryInterval;

use super::args::InvestmentArgs;
use super::connection::Connection;
use super::park::Park;
use super::point::{DAY, Reading};
use super::prices::Prices;
use super::progress::Progress;
use crate::client::failure::{Exit, Failure};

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

/// What a battery does.
pub(super) struct Dispatch {
    /// The energy that it takes in each interval, which is negative while it discharges.
    pub(super) flows: Vec<i64>,
    /// The mean of its usable charge.
    pub(super) mean_charge: WattHours,
}

impl Battery {
    pub(super) fn of(args: &InvestmentArgs) -> Option<Battery> {
        Some(Battery {
            capacity: args.battery?,
            usable: args.usable.unwrap_or(UsableRange::GATEWAY_DEFAULT),
            power_w: args.power?,
            efficiency_bp: args.efficiency,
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

    /// Runs it behind a connection with these readings. Days of the period also precede it, so that
    /// the first day has a forecast and the usual charge, and its peak is shaved like any other.
    pub(super) fn run(
        self,
        connection: &Connection,
        served: &[Reading],
        park: &Park,
        prices: &Prices,
    ) -> Result<Dispatch, Failure> {
        let mut options = SiteOptions::new(self.capacity, self.power_w, self.efficiency_bp);
        (options.usable, options.connection_watts) = (self.usable, connection.stated_w);
        let site = options.site(&connection.supply).map_err(failure)?;
        let start = park.period.start;
        let end = park.period.end;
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
        let series = |energy: fn(&Reading) -> i64| {
            let all = lead.clone().chain(served);
            Series::new(before, all.map(|it| Some(WattHours(energy(it)))).collect())
                .map_err(failure)
        };
        let load = series(Reading::load_and_charge)?;
        let sun = series(Reading::generation_and_discharge)?;
        let rate = |at| {
            let buy = prices.retail(at);
            let sell = prices.terms.feed_in;
            Some(Rate { buy, sell })
        };
        let rates = agent::Prices::by(before, end.plus(HORIZON as u64), rate).map_err(failure)?;
        let from = before.plus(DeliveryInterval::PER_DAY);
        let mut test = Backtest::new(&site, &load, &rates, &prices.days, from..end);
        test.sun = served
            .iter()
            .any(|it| it.generation_and_discharge() > 0)
            .then_some(&sun);
        (test.held, test.every) = (WattHours::ZERO, PLAN_EVERY);

        let mut progress = Progress::new(Some(tr!("Planning the battery:")), park.len());
        let mut flows = vec![0; park.len()];
        let mut charge = 0;
        test.run_observed(Strategy::Agent, &mut |done| {
            let Some(index) = done.interval.0.checked_sub(start.0).map(|it| it as usize) else {
                return;
            };
            flows[index] = done.taken.0;
            charge += done.held.0;
            progress.done(index);
        })
        .map_err(failure)?;
        Ok(Dispatch {
            flows,
            mean_charge: WattHours(charge / park.len() as i64),
        })
    }
}

fn failure(error: impl Error) -> Failure {
    Failure::of(Exit::Usage, &error, tr!("check the battery parameters"))
}
