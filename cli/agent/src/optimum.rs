//! The cheapest dispatch of a period whose load, generation and prices are known.
//!
//! For a given import limit, dynamic programming ([`ValueCurve`]) solves the dispatch exactly. The
//! total cost is convex in that limit, so a golden-section search finds the optimum.

use crate::peak;
use crate::prices::{Rate, yuan};
use crate::series::watt_hours;
use crate::setpoint::Setpoint;
use crate::site::Site;
use crate::worth::{PriceBlock, ValueCurve};

/// A measured interval. Energies are in Wh.
#[derive(Clone, Copy)]
pub(crate) struct MeasuredInterval {
    pub(crate) rate: Rate,
    /// Load minus generation.
    pub(crate) net: f64,
    /// The backup reserve at its end.
    pub(crate) reserve: f64,
    /// The most stored energy that finds a buyer, at a site that sells any.
    pub(crate) saleable: f64,
}

/// A period and the energy stored at its start.
pub(crate) struct Period<'a> {
    pub(crate) site: &'a Site,
    pub(crate) intervals: &'a [MeasuredInterval],
    pub(crate) held: f64,
}

impl Period<'_> {
    /// The import limit, in Wh per interval, that minimizes energy cost plus demand charge.
    pub(crate) fn best_limit(&self, cny_per_kw: f64, steps: usize) -> f64 {
        const GOLDEN: f64 = 0.618_033_988_75;
        let nets: Vec<f64> = self.intervals.iter().map(|known| known.net).collect();
        let mut low = peak::lowest(&self.site.battery, &nets, self.held, 0.0);
        let mut high = nets.iter().copied().fold(0.0, f64::max) + self.site.battery.power();
        let trial = |limit: f64| (limit, self.cost_at(limit, cny_per_kw));
        let mut left = trial(high - GOLDEN * (high - low));
        let mut right = trial(low + GOLDEN * (high - low));
        for _ in 0..steps {
            if left.1 <= right.1 {
                (high, right) = (right.0, left);
                left = trial(high - GOLDEN * (high - low));
            } else {
                (low, left) = (left.0, right);
                right = trial(low + GOLDEN * (high - low));
            }
        }
        left.0
    }

    /// The optimal setpoint of each interval.
    pub(crate) fn setpoints(&self, limit: Option<f64>) -> Vec<Setpoint> {
        let site = self.site;
        let limit = limit.into_iter().chain(site.connection()).reduce(f64::min);
        let mut worth = ValueCurve::flat(site, self.closing_value());
        let mut setpoints = Vec::with_capacity(self.intervals.len());
        for known in self.intervals.iter().rev() {
            let mut hour = PriceBlock::quarter(
                site,
                yuan(known.rate.buy),
                yuan(known.rate.sell),
                known.net,
                limit.unwrap_or(f64::INFINITY),
            );
            hour.sell_most = hour.sell_most.min(known.saleable);
            worth.keep(known.reserve);
            let surplus = hour.store / site.battery.power().max(1.0);
            let mut setpoint = worth.setpoint(site, known.rate, surplus, 0.0);
            setpoint.import_most = limit.map(watt_hours);
            setpoints.push(setpoint.with_reserve(watt_hours(known.reserve)));
            worth.before(site, &hour);
        }
        setpoints.reverse();
        setpoints
    }

    /// The value of the remaining charge in CNY/kWh, as a backtest counts it.
    fn closing_value(&self) -> f64 {
        let last = self.intervals.last();
        last.map_or(0.0, |known| yuan(known.rate.buy)) / self.site.battery.charge_efficiency
    }

    /// The cost of the optimal dispatch under an import limit, all of which is charged for.
    pub(crate) fn cost_at(&self, limit: f64, cny_per_kw: f64) -> f64 {
        let setpoints = self.setpoints(Some(limit));
        let (energy, peak) = self.dispatch(&setpoints);
        energy + 4.0 * cny_per_kw * peak.max(limit)
    }

    /// The energy cost and the peak import that these setpoints lead to.
    fn dispatch(&self, setpoints: &[Setpoint]) -> (f64, f64) {
        let mut held = self.held;
        let mut cost = 0.0;
        let mut peak = 0.0_f64;
        for (known, setpoint) in self.intervals.iter().zip(setpoints) {
            let mut setpoint = *setpoint;
            setpoint.limit_sale(self.site, held, known.net.max(0.0), known.saleable);
            let flow = self.site.follow(&setpoint, held, known.net, 0.0);
            cost += yuan(known.rate.buy) * flow.bought - yuan(known.rate.sell) * flow.sold;
            cost += yuan(self.site.battery.wear) * flow.given;
            (held, peak) = (flow.held, peak.max(flow.bought));
        }
        (cost - self.closing_value() * held, peak)
    }
}
