//! The time-of-use timer that every battery has: it charges in cheap hours and discharges in
//! expensive ones.

use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::controller::History;
use crate::limits::HORIZON;
use crate::peak;
use crate::prices::{Prices, Rate, yuan};
use crate::series::{Series, watt_hours};
use crate::setpoint::Setpoint;
use crate::site::Site;
use crate::worth::{PriceBlock, ValueCurve};

/// The period over which settings are evaluated: four weeks.
const TRAINING_INTERVALS: u64 = 4 * DeliveryInterval::PER_WEEK;
/// The candidate settings.
const NEEDS: [f64; 4] = [1.0, 0.5, 0.25, 0.1];
const FILLS: [f64; 5] = [1.0, 0.75, 0.5, 0.25, 0.0];
/// A tolerance that makes the timer charge in the cheapest hours even if the energy may not be
/// needed. It exceeds the 1% discount on energy left at the end.
const TIE: f64 = 0.015;

/// A timer's settings. The timer knows the battery and the tariff, including weekends and holidays.
/// These two numbers are all that it knows about load and generation.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Clock {
    /// The site's typical demand in expensive hours, as a share of the battery's power. With a
    /// lower value a charge lasts longer, so moderately priced hours are served too.
    pub need: f64,
    /// The share of the capacity to charge from the grid. The rest is left for solar surplus.
    pub fill: f64,
}

impl Default for Clock {
    /// Settings for a site whose demand exceeds the battery's power, with no solar surplus.
    fn default() -> Clock {
        Clock {
            need: 1.0,
            fill: 1.0,
        }
    }
}

impl Clock {
    /// The settings that would have cost least in the four weeks before `now`, as an engineer would
    /// tune them. Without history, returns the defaults.
    #[must_use]
    pub fn best(
        site: &Site,
        load: &Series,
        sun: Option<&Series>,
        prices: &Prices,
        now: DeliveryInterval,
    ) -> Clock {
        let from = now.minus(TRAINING_INTERVALS).max(load.first());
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
            let mut cost = 0.0;
            let mut last = 0.0;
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
        // On a tie the first candidate wins, and the very first is the default.
        let best = costs.min_by(|a, b| a.0.total_cmp(&b.0));
        best.map_or(Clock::default(), |(_, clock)| clock)
    }

    /// Caps grid charging at the `fill` share of the capacity.
    fn leave_room(&self, site: &Site, mut setpoint: Setpoint) -> Setpoint {
        let most = watt_hours(self.fill * site.battery.capacity.0 as f64);
        setpoint.fill_up_to = setpoint.fill_up_to.min(most);
        setpoint
    }

    /// The timer's setpoint for an interval. It is idle if the price is unknown.
    #[must_use]
    pub fn setpoint(&self, site: &Site, prices: &Prices, now: DeliveryInterval) -> Setpoint {
        let mut rates = prices.known_from(now).take(HORIZON);
        let Some(rate) = rates.next() else {
            return Setpoint::IDLE;
        };
        let later: Vec<Rate> = rates.collect();
        let cheapest = later.iter().chain([&rate]).map(|rate| rate.buy).min();
        let mut worth = ValueCurve::terminal_value(site, yuan(cheapest.unwrap_or(rate.buy)));
        for hours in later.chunk_by(|a, b| a == b).rev() {
            let power = site.battery.power() * hours.len() as f64;
            let hour = PriceBlock {
                buy: yuan(hours[0].buy),
                sell: yuan(hours[0].sell),
                fill: power,
                serve: self.need * power,
                ..PriceBlock::default()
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
    pub(crate) fn fit(site: &Site, history: &History<'_>, now: DeliveryInterval) -> Timer {
        Timer {
            clock: Clock::best(site, history.load, history.sun, history.prices, now),
            limit: site
                .demand_charge
                .map(|_| peak::attainable(site, history, now)),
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
