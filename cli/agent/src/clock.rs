//! The timer that every battery has: it fills in cheap hours and gives in dear ones.

use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::limits::HORIZON;
use crate::peak;
use crate::prices::{Prices, Rate, yuan};
use crate::series::{Series, watt_hours};
use crate::setpoint::Setpoint;
use crate::site::Site;
use crate::worth::{Hour, Worth};

/// How far back settings are tried: four weeks.
const LEARNS: u64 = 4 * DeliveryInterval::PER_WEEK;
/// What is tried.
const NEEDS: [f64; 4] = [1.0, 0.5, 0.25, 0.1];
const FILLS: [f64; 5] = [1.0, 0.75, 0.5, 0.25, 0.0];
/// In the cheapest hours it fills even what may not be needed: this is more than the loss of a
/// hundredth that is counted for what is left.
const TIE: f64 = 0.015;

/// How a timer is set. It knows the tariff, with its weekends and holidays, and the battery, but
/// neither the load nor the sun: what an engineer knows of them are these two numbers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Clock {
    /// What the site usually needs in dear hours, as a share of the battery's power. The smaller it
    /// is, the longer a charge lasts, and the less dear hours are served too.
    pub need: f64,
    /// Up to which share of its capacity it fills from the grid. The rest is left to the sun.
    pub fill: f64,
}

impl Default for Clock {
    /// For a site that needs more than the battery gives, and has no sun left.
    fn default() -> Clock {
        Clock {
            need: 1.0,
            fill: 1.0,
        }
    }
}

impl Clock {
    /// The settings that would have cost least in the four weeks before `now`: those that an
    /// engineer would find. Without history they are the usual ones.
    #[must_use]
    pub fn best(
        site: &Site,
        load: &Series,
        sun: Option<&Series>,
        prices: &Prices,
        now: DeliveryInterval,
    ) -> Clock {
        let from = now.minus(LEARNS).max(load.first());
        let quarter = |interval: DeliveryInterval| {
            let sun = sun.map_or(0.0, |sun| sun.value(interval));
            let load = load.value(interval);
            let rate = prices.at(interval).filter(|_| (load + sun).is_finite())?;
            Some((interval, rate, load, sun))
        };
        let past = (from.0..now.0).map(DeliveryInterval).filter_map(quarter);
        let past: Vec<_> = past.collect();
        let cost = |setpoints: &[Setpoint], clock: Clock| {
            let mut held = site.battery.capacity.0 as f64 / 2.0;
            let (mut cost, mut last) = (0.0, 0.0);
            for ((_, rate, load, sun), setpoint) in past.iter().zip(setpoints) {
                let flow = site.follow(&clock.leave_room(site, *setpoint), held, *load, *sun);
                held = flow.held;
                last = yuan(rate.buy);
                cost += last * flow.bought - yuan(rate.sell) * flow.sold;
                cost += yuan(site.battery.wear) * flow.given;
            }
            cost - last * held
        };
        let costs = NEEDS.into_iter().flat_map(|need| {
            let full = Clock { need, fill: 1.0 };
            let setpoint = |(interval, ..): &(DeliveryInterval, Rate, f64, f64)| {
                full.setpoint(site, prices, *interval)
            };
            let setpoints: Vec<Setpoint> = past.iter().map(setpoint).collect();
            let clocks = FILLS.map(|fill| Clock { need, fill });
            clocks.map(|clock| (cost(&setpoints, clock), clock))
        });
        // Of equal ones the first counts, which is the usual one.
        let best = costs.min_by(|a, b| a.0.total_cmp(&b.0));
        best.map_or(Clock::default(), |(_, clock)| clock)
    }

    /// Fills from the grid no further than it should.
    fn leave_room(&self, site: &Site, mut setpoint: Setpoint) -> Setpoint {
        let most = watt_hours(self.fill * site.battery.capacity.0 as f64);
        setpoint.fill_up_to = setpoint.fill_up_to.min(most);
        setpoint
    }

    /// What it tells the battery in a quarter hour. Without a price it is idle.
    #[must_use]
    pub fn setpoint(&self, site: &Site, prices: &Prices, now: DeliveryInterval) -> Setpoint {
        let mut rates = prices.known_from(now).take(HORIZON);
        let Some(rate) = rates.next() else {
            return Setpoint::IDLE;
        };
        let later: Vec<Rate> = rates.collect();
        let cheapest = later.iter().chain([&rate]).map(|rate| rate.buy).min();
        let mut worth = Worth::left(site, yuan(cheapest.unwrap_or(rate.buy)));
        for hours in later.chunk_by(|a, b| a == b).rev() {
            let power = site.battery.power() * hours.len() as f64;
            let hour = Hour {
                buy: yuan(hours[0].buy),
                sell: yuan(hours[0].sell),
                fill: power,
                serve: self.need * power,
                ..Hour::default()
            };
            worth.before(site, &hour);
        }
        self.leave_room(site, worth.setpoint(site, rate, 0.0, TIE))
    }
}

/// A timer as it runs for a month: its schedule, and its import limit under a demand charge.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timer {
    pub(crate) clock: Clock,
    pub(crate) limit: Option<WattHours>,
}

impl Timer {
    /// The settings that the four weeks before `now` suggest.
    pub(crate) fn fit(
        site: &Site,
        load: &Series,
        sun: Option<&Series>,
        prices: &Prices,
        now: DeliveryInterval,
    ) -> Timer {
        Timer {
            clock: Clock::best(site, load, sun, prices, now),
            limit: site
                .demand_charge
                .map(|_| peak::attainable(site, load, sun, now)),
        }
    }

    /// The setpoint of an interval. Imports up to the month's peak so far cost no demand charge.
    pub(crate) fn setpoint(
        &self,
        site: &Site,
        prices: &Prices,
        now: DeliveryInterval,
        month_peak: WattHours,
    ) -> Setpoint {
        let mut setpoint = self.clock.setpoint(site, prices, now);
        let limit = self.limit.map(|limit| limit.max(month_peak));
        setpoint.import_most = setpoint.import_most.into_iter().chain(limit).min();
        setpoint
    }
}
