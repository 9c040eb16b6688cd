//! Computes setpoints that are best on average over several scenarios.
//!
//! The linear program sees one scenario, so it relies on generation that may not come. Setpoints
//! instead use the value of stored energy, averaged over all load and solar scenarios. The battery
//! compares that value with the current price, whatever the meters then show. The average has
//! errors too, so where it is close to the price the timer decides, because its settings have been
//! validated on weeks of history.

use super::span::{Span, joint_scenario_count};
use super::{Draft, Situation};
use crate::limits::HORIZON;
use crate::peak;
use crate::prices::{Rate, yuan_of};
use crate::series::watt_hours;
use crate::setpoint::Setpoint;
use crate::site::Site;
use crate::worth::{PriceBlock, ValueCurve};
use wattle_market::units::Price;

/// The timer decides if the value is this close to the price, as a share of the range between the
/// highest and lowest price. Chosen on the months before September of SimBench's year.
const PRICE_DEADBAND: f64 = 0.04;

/// Under a demand charge, some futures get a higher load, so that the battery keeps energy for
/// peaks that recent days have not shown. Each pair is the added share of the forecast's 10–90%
/// range, and the cost of a kWh above the limit as a share of the demand price. Chosen on the
/// benchmark's development sites.
const STRESS: [(f64, f64); 5] = [
    (0.0, 0.06),
    (0.7, 0.01),
    (0.0, 0.06),
    (0.175, 0.04),
    (0.35, 0.025),
];

/// The import limit: the peak that is paid for anyway, raised if most futures force it within a
/// day. A peak that is merely possible permits no charging, but it does stop the battery from
/// draining itself to defend a limit that it may not hold.
pub(super) fn import_limit(site: &Site, situation: &Situation) -> f64 {
    let lowest = |course: usize| {
        let sun = situation.sun.map(|sun| sun.scenario_at(course));
        let load = situation
            .load
            .scenario_at(course)
            .iter()
            .take(HORIZON / 2)
            .enumerate();
        let nets = load.map(|(later, load)| load - sun.map_or(0.0, |sun| sun[later]));
        peak::lowest(
            &site.battery,
            &nets.collect::<Vec<_>>(),
            situation.held.0 as f64,
            situation.peak.0 as f64,
        )
    };
    let mut limits: Vec<f64> = (0..joint_scenario_count(situation.load, situation.sun))
        .map(lowest)
        .collect();
    limits.sort_by(f64::total_cmp);
    let quantile = |share: f64| limits[(limits.len() as f64 * share) as usize];
    let net = situation.load.quarters()[0].middle
        - situation.sun.map_or(0.0, |sun| sun.quarters()[0].middle);
    net.clamp(quantile(0.25), quantile(0.85))
}

/// The setpoints of a plan's spans that begin in the first `count` quarter hours. `peak` is the
/// import limit under a demand charge, and `flexible` the planned flexible load by interval.
pub(super) fn setpoints(
    draft: &Draft,
    peak: Option<f64>,
    flexible: &[f64],
    count: usize,
) -> Vec<Setpoint> {
    let Draft {
        site,
        situation,
        spans,
        ..
    } = draft;
    let most = [site.connection(), peak]
        .into_iter()
        .flatten()
        .min_by(f64::total_cmp);
    let connection = most.unwrap_or(f64::INFINITY);
    // For each span, the value of stored energy at its end in each scenario.
    let mut worths: Vec<Vec<(f64, ValueCurve)>> = vec![Vec::new(); spans.len()];
    let courses = joint_scenario_count(situation.load, situation.sun);
    let charge = site.demand_charge.filter(|_| peak.is_some() && courses > 1);
    let quarters = situation.load.quarters();
    let range = |later: usize| quarters[later].high - quarters[later].low;
    // A volatile load has short peaks, in which each kWh avoids more of the demand charge.
    let expected: f64 = quarters.iter().map(|quarter| quarter.middle).sum();
    let volatility =
        ((0..quarters.len()).map(range).sum::<f64>() / expected.max(1.0)).clamp(0.15, 1.0);
    for course in 0..courses {
        let load = situation.load.scenario_at(course);
        let sun = situation.sun.map(|sun| sun.scenario_at(course));
        let (stress, penalty) = STRESS[if charge.is_some() {
            course % STRESS.len()
        } else {
            0
        }];
        let net = |later: usize| {
            load[later] + stress * range(later) + flexible.get(later).unwrap_or(&0.0)
                - sun.map_or(0.0, |sun| sun[later])
        };
        let quarter = |span: &Span, later: usize| {
            let mut hour = PriceBlock::quarter(site, span.buy, span.sell, net(later), connection);
            hour.sell_most = hour.sell_most.min(draft.saleable[later]);
            if site.is_connection_assumed {
                hour.excess_price = span.buy;
            }
            if let Some(charge) = charge
                && site
                    .connection()
                    .filter(|_| !site.is_connection_assumed)
                    .is_none_or(|most| net(later) <= most + stress * range(later))
            {
                hour.excess_price = span.buy + volatility * penalty * yuan_of(charge);
            }
            if draft.due[later] > 0.0 {
                hour.deliver(site, net(later) + draft.due[later], draft.delivery_value);
            }
            hour
        };
        let mut worth = ValueCurve::terminal_value(site, draft.cheapest);
        for (span, worths) in spans.iter().zip(&mut worths).rev() {
            worth.keep(span.reserve);
            if span.from < count {
                worths.push((1.0 / courses as f64, worth.clone()));
            }
            let mut hour = quarter(span, span.from);
            for later in span.from + 1..span.from + span.quarters {
                hour.add(&quarter(span, later));
            }
            worth.before(site, &hour);
        }
    }
    let prices = || spans.iter().map(|span| span.buy);
    let dearest = prices().fold(f64::NEG_INFINITY, f64::max);
    let cheapest = prices().fold(f64::INFINITY, f64::min);
    // The timer knows nothing about peaks, so it breaks no ties under a demand charge.
    let doubt = if charge.is_some() {
        0.0
    } else {
        PRICE_DEADBAND
    };
    let setpoint = |(span, worths): (&Span, &Vec<(f64, ValueCurve)>)| {
        let rate = draft.rates[span.from];
        let worth = ValueCurve::mean(worths);
        let sun = span.storable / (site.battery.power() * span.quarters as f64).max(1.0);
        let mut setpoint = match courses {
            _ if span.due > 0.0 => {
                // Rounding up keeps later deliveries from outbidding this one.
                let buy = Price((draft.delivery_value * 1e6) as i64 + 1);
                worth.setpoint(site, Rate { buy, ..rate }, 0.0, 0.0)
            }
            // A single scenario has no uncertainty.
            1 => worth.setpoint(site, rate, sun, 0.0),
            _ => {
                let now = situation.load.first().plus(span.from as u64);
                let timer = situation.clock.setpoint(site, situation.prices, now);
                worth.correct(site, rate, sun, doubt * (dearest - cheapest), timer)
            }
        };
        setpoint.import_most = most.map(watt_hours);
        setpoint.with_reserve(watt_hours(span.reserve))
    };
    let wanted = spans
        .iter()
        .zip(&worths)
        .take_while(|(span, _)| span.from < count);
    wanted.map(setpoint).collect()
}
