//! A plan's time steps (*spans*): single intervals at first, and longer ones further ahead.

use super::{Situation, storm};
use crate::forecast::Forecast;
use crate::prices::{Rate, yuan};
use crate::site::Site;

/// Quarter hours that a plan decides one by one: two hours. The next plan comes before they end.
pub(super) const SINGLE: usize = 8;
/// From this interval on, a day ahead, spans are two hours long.
const HOURS_TOGETHER: usize = 96;
/// The most spans if every price change starts one. Above this, as when prices change every
/// interval, later prices are averaged, because planning would take ten times as long.
const SPANS_MOST: usize = 80;

/// Quarter hours that a plan treats as one. Energies are in watt-hours.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Span {
    /// Its first quarter hour, counted from the plan's.
    pub(super) from: usize,
    pub(super) quarters: usize,
    /// Yuan per kilowatt-hour.
    pub(super) buy: f64,
    pub(super) sell: f64,
    /// The expected net demand and solar surplus.
    pub(super) need: f64,
    pub(super) surplus: f64,
    /// The highest net demand in one of its intervals, at the load's 90% quantile.
    pub(super) need_most: f64,
    /// The parts of need and surplus that the battery's power can serve and store.
    pub(super) servable: f64,
    pub(super) storable: f64,
    /// The stored energy that finds a buyer.
    pub(super) saleable: f64,
    /// The energy that was sold ahead, and its revenue in thousandths of a yuan.
    pub(super) due: f64,
    pub(super) due_revenue: f64,
    /// The charge to keep until its end.
    pub(super) reserve: f64,
}

/// The spans of a plan that starts with its load forecast and is as long as `rates`.
pub(super) fn spans(
    site: &Site,
    situation: &Situation,
    rates: &[Rate],
    saleable: &[f64],
    due: &[f64],
    reserve: &[f64],
) -> Vec<Span> {
    let load = situation.load;
    let sun = situation.sun;
    let power = site.battery.power();
    let single = |from: usize| {
        let (need, surplus) = mean_demand_and_surplus(load, sun, from);
        let usual_sun = sun.map_or(0.0, |sun| sun.quarters()[from].middle);
        let at = load.first().plus(from as u64);
        let due_price = situation.deliveries.map_or(0.0, |it| yuan(it.price(at)));
        // An order takes the solar surplus first, and the place of any sale in the pool.
        let saleable = if due[from] > 0.0 {
            (due[from] - surplus).max(0.0)
        } else {
            saleable[from]
        };
        Span {
            from,
            quarters: 1,
            buy: yuan(rates[from].buy),
            sell: yuan(rates[from].sell),
            need,
            surplus,
            need_most: (load.quarters()[from].high - usual_sun).max(0.0),
            servable: need.min(power),
            storable: (surplus - due[from]).clamp(0.0, power),
            saleable,
            due: due[from],
            due_revenue: due[from] * due_price,
            reserve: reserve
                .get(from + 1)
                .or(reserve.last())
                .copied()
                .unwrap_or(0.0),
        }
    };
    let singles: Vec<Span> = (0..rates.len()).map(single).collect();
    let hour_begins = |from: usize| (load.first().0 + from as u64).is_multiple_of(4);
    let hour_is_even = |from: usize| (load.first().0 + from as u64).is_multiple_of(8);
    let begins = |from: usize| match from {
        ..=SINGLE => true,
        _ if from == storm::quarters(situation) => true,
        _ if (due[from] > 0.0) != (due[from - 1] > 0.0) => true,
        HOURS_TOGETHER.. => hour_is_even(from),
        _ => hour_begins(from),
    };
    let same_price = |from: usize| rates[from] == rates[from - 1];
    let exact = join(&singles, |from| begins(from) || !same_price(from));
    if exact.len() > SPANS_MOST {
        join(&singles, begins)
    } else {
        exact
    }
}

fn join(singles: &[Span], begins: impl Fn(usize) -> bool) -> Vec<Span> {
    let mut spans: Vec<Span> = Vec::new();
    for single in singles {
        match spans.last_mut() {
            Some(span) if !begins(single.from) => span.add(single),
            _ => spans.push(single.clone()),
        }
    }
    spans
}

impl Span {
    fn add(&mut self, single: &Span) {
        let mean = |mean: f64, next: f64| mean + (next - mean) / (self.quarters as f64 + 1.0);
        self.buy = mean(self.buy, single.buy);
        self.sell = mean(self.sell, single.sell);
        self.quarters += 1;
        self.need += single.need;
        self.surplus += single.surplus;
        self.need_most = self.need_most.max(single.need_most);
        self.servable += single.servable;
        self.storable += single.storable;
        self.saleable += single.saleable;
        self.due += single.due;
        self.due_revenue += single.due_revenue;
        self.reserve = single.reserve;
    }

    /// What an export of `sold` Wh earns, in thousandths of a yuan. A shortfall costs at least the
    /// retail price.
    pub(super) fn revenue(&self, sold: f64) -> f64 {
        let beyond = sold - self.due;
        self.due_revenue + beyond * if beyond < 0.0 { self.buy } else { self.sell }
    }
}

/// The mean net demand and mean surplus over all scenarios. Both can be positive, because the
/// scenarios differ.
fn mean_demand_and_surplus(load: &Forecast, sun: Option<&Forecast>, from: usize) -> (f64, f64) {
    let courses = joint_scenario_count(load, sun);
    let mut need = 0.0;
    let mut surplus = 0.0;
    for course in 0..courses {
        let net =
            load.scenario_at(course)[from] - sun.map_or(0.0, |sun| sun.scenario_at(course)[from]);
        need += net.max(0.0) / courses as f64;
        surplus += (-net).max(0.0) / courses as f64;
    }
    (need, surplus)
}

/// The number of joint load and solar scenarios.
pub(super) fn joint_scenario_count(load: &Forecast, sun: Option<&Forecast>) -> usize {
    load.scenario_count()
        .max(sun.map_or(1, Forecast::scenario_count))
}
