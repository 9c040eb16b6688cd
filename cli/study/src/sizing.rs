//! Chooses the sizes of new solar and of a battery that reach a goal at the lowest annual cost.
//!
//! New exports count as unpaid, because at a feed-in price every size of plant would pay. The
//! search runs the battery with foresight, so the caller must test the result with the agent.

use serde::Serialize;
use wattle_agent::prelude::Strategy;
use wattle_agent::site::UsableRange;
use wattle_market::units::{Money, WattHours};

use super::battery::{self, Battery, PLANNING_WEIGHT};
use super::connection::{Connection, connection_readings};
use super::finance::Terms;
use super::pathway::{Baseline, with_plant};
use super::point::{DAY, Point, Reading};
use super::solar::Yield;
use super::utility::demand_charge;
use crate::Request;
use crate::StudyError;
use crate::progress::Progress;

/// A battery discharges fully in this many hours, as most commercial ones do.
const BATTERY_HOURS: i64 = 2;
/// A price above this multiple of its day's mean is worth avoiding with a battery.
const HIGH_PRICE_RATIO: f64 = 1.2;
/// The ratios between the sizes that the search tries.
const BATTERY_STEP: f64 = 1.5;
const SOLAR_STEP: f64 = 1.2;
/// The search takes at most this many steps from its first guess.
const STEPS_MAX: i32 = 6;
/// About as many trials as a search needs. Together they take as long as one year of the agent.
const USUAL_TRIALS: usize = 8;

/// New equipment.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize)]
pub(super) struct Size {
    pub(super) solar_w: u32,
    pub(super) battery: WattHours,
}

/// The year at the main meter. Energy is in Wh, and money in nano-yuan.
pub(super) struct Sizer<'a> {
    base: &'a Baseline<'a>,
    request: &'a Request,
    plant: Yield,
    connection: Connection,
    pub(super) readings: Vec<Reading>,
    /// Each interval's net import today.
    pub(super) nets: Vec<f64>,
    /// Each interval's price.
    prices: Vec<f64>,
    /// Each month's number of intervals, and its demand charge per Wh of the peak interval.
    months: Vec<(usize, f64)>,
    /// The import that the goal allows without any purchase of green power.
    allowed: f64,
    /// The annual costs of equipment, for the length of the period.
    per_watt: f64,
    per_watt_hour: f64,
}

impl<'a> Sizer<'a> {
    /// `allowed` is the annual import that needs no green power.
    pub(super) fn new(allowed: i128, request: &'a Request, base: &'a Baseline<'a>) -> Sizer<'a> {
        let park = base.park;
        let prices = base.prices;
        let intervals = Vec::from_iter(park.intervals());
        let months = intervals.chunk_by(|a, b| prices.days.month(*a) == prices.days.month(*b));
        let charge = |month| demand_charge(prices.demand, 1_000_000, month, prices.offset());

        let investment = &request.investment;
        let years = park.len() as f64 / (365 * DAY) as f64;
        let unit_cost = |yuan: u32, battery_share| {
            let cost = i128::from(yuan) * i128::from(Money::YUAN.0);
            years * Terms::new(investment, battery_share).annual_cost(cost) / 1e3
        };

        Sizer {
            base,
            request,
            plant: base.new_plant(),
            connection: base.main_connection(investment.connection),
            readings: connection_readings(&Point::default(), park),
            nets: Vec::from_iter(base.accounts.exchanges.iter().map(|it| it.import as f64)),
            prices: Vec::from_iter(intervals.iter().map(|at| prices.retail(*at).0 as f64)),
            months: Vec::from_iter(months.map(|it| (it.len(), charge(it) as f64 / 1e6))),
            allowed: allowed as f64 * years,
            per_watt: unit_cost(investment.solar_price, 0.0),
            per_watt_hour: unit_cost(investment.battery_price, 1.0),
        }
    }

    pub(super) fn battery(&self, capacity: WattHours) -> Battery {
        let investment = &self.request.investment;
        Battery {
            capacity,
            usable: investment.usable.unwrap_or(UsableRange::GATEWAY_DEFAULT),
            power_w: u32::try_from(capacity.0 / BATTERY_HOURS).unwrap_or(u32::MAX),
            efficiency_bp: investment.efficiency,
        }
    }

    /// The best plant without a battery, for these net imports.
    pub(super) fn solar_alone(&self, nets: &[f64]) -> u32 {
        self.within_roof(self.solar_beside(0.0, nets))
    }

    /// The best plant for a battery of a given size.
    pub(super) fn beside(&self, capacity: f64) -> Size {
        Size {
            solar_w: self.within_roof(self.solar_beside(capacity, &self.nets)),
            battery: WattHours(rounded(capacity) as i64),
        }
    }

    /// The best sizes with foresight. The battery's is zero if even that does not make it pay.
    pub(super) fn with_battery(&self, progress: &Progress<'_>) -> Result<Size, StudyError> {
        let trial = |size: Size| {
            progress.advance(self.nets.len() * PLANNING_WEIGHT / USUAL_TRIALS);
            self.cost_with_foresight(size)
        };
        let alone = self.beside(0.0);
        let alone_cost = self.cost(&self.nets, alone.solar_w.into(), &[]);

        let guess = self.first_guess(alone.solar_w.into());
        if guess < 1_000.0 {
            return Ok(alone);
        }
        let (capacity, mut cost) = descend(guess, BATTERY_STEP, |it| trial(self.beside(it)))?;
        let mut size = self.beside(capacity);
        if size.solar_w > 0 && cost < alone_cost {
            let resized = |watts| Size {
                solar_w: self.within_roof(watts),
                ..size
            };
            let found = descend(size.solar_w.into(), SOLAR_STEP, |it| trial(resized(it)))?;
            (size, cost) = (resized(found.0), found.1);
        }
        Ok(if cost < alone_cost { size } else { alone })
    }

    fn within_roof(&self, watts: f64) -> u32 {
        let roof = self.request.investment.roof.unwrap_or(u32::MAX);
        // The search stops just short of the roof.
        if watts > 0.995 * f64::from(roof) {
            roof
        } else {
            rounded(watts) as u32
        }
    }

    /// The cost of the grid's energy, its peaks, the green power and a plant. `flows` are those of
    /// a battery, which also pays for any of today's exports that it takes.
    fn cost(&self, nets: &[f64], watts: f64, flows: &[i64]) -> f64 {
        let feed_in = self.base.prices.terms.feed_in.0 as f64;
        let mut cost = watts * self.per_watt;
        let mut imported = 0.0;
        let mut first = 0;
        for &(length, demand_price) in &self.months {
            let mut peak = 0.0_f64;
            for (index, net) in (first..).zip(&nets[first..first + length]) {
                let flow = flows.get(index).copied().unwrap_or(0) as f64;
                let exchange = net + flow - watts * self.plant.per_watt[index];
                let import = exchange.max(0.0);
                let displaced = (exchange.min(0.0) - net.min(0.0)).max(0.0);
                cost += import * self.prices[index] + displaced * feed_in;
                imported += import;
                peak = peak.max(import);
            }
            cost += peak * demand_price;
            first += length;
        }
        cost + (imported - self.allowed).max(0.0) * self.request.green_premium.0 as f64
    }

    fn cost_with_foresight(&self, size: Size) -> Result<f64, StudyError> {
        let Baseline { park, prices, .. } = *self.base;
        let served = with_plant(&self.readings, self.plant.of(size.solar_w));
        let battery = self.battery(size.battery);
        let simulation = battery.behind(&self.connection, &served, park, prices)?;
        let simulation = simulation.with_new_exports_unpaid(&self.nets, prices.terms.feed_in);
        let dispatch = simulation.run(Strategy::Foresight, prices, || {});

        let flows = dispatch.map_err(battery::failure)?.flows;
        let cost = self.cost(&self.nets, size.solar_w.into(), &flows);
        Ok(cost + size.battery.0 as f64 * self.per_watt_hour)
    }

    /// The best plant if a battery takes some of each day's surplus, which then replaces energy at
    /// that day's lowest price.
    fn solar_beside(&self, capacity: f64, nets: &[f64]) -> f64 {
        let battery = self.battery(WattHours(capacity as i64));
        let room = battery.usable_energy().0 as f64 / one_way(battery);
        let stored_value = |watts: f64| -> f64 {
            let days = nets.chunks(DAY).zip(self.plant.per_watt.chunks(DAY));
            let value = |((nets, outputs), prices): ((&[f64], &[f64]), &[f64])| {
                let surplus = nets
                    .iter()
                    .zip(outputs)
                    .map(|(net, it)| (watts * it - net).max(0.0));
                let lowest = prices.iter().copied().fold(f64::MAX, f64::min);
                surplus.sum::<f64>().min(room) * (lowest + self.request.green_premium.0 as f64)
            };
            days.zip(self.prices.chunks(DAY)).map(value).sum()
        };

        // No plant pays whose output is several times the park's import.
        let imported: f64 = nets.iter().map(|it| it.max(0.0)).sum();
        let useful = 3.0 * imported / self.plant.per_watt.iter().sum::<f64>().max(1e-9);
        let roof = self.request.investment.roof.unwrap_or(u32::MAX);
        minimum(useful.min(roof.into()), |watts| {
            let stored = if room > 0.0 { stored_value(watts) } else { 0.0 };
            self.cost(nets, watts, &[]) - stored
        })
    }

    /// The battery that covers the median day's largest block of peak imports. Without peak hours,
    /// it can still shave peaks or store a surplus, so the search starts from half an hour's
    /// import.
    fn first_guess(&self, watts: f64) -> f64 {
        let imports = self.nets.iter().zip(&self.plant.per_watt);
        let imports = Vec::from_iter(imports.map(|(net, it)| (net - watts * it).max(0.0)));
        let largest_block = |(imports, prices): (&[f64], &[f64])| {
            let limit = HIGH_PRICE_RATIO * prices.iter().sum::<f64>() / prices.len() as f64;
            let running = imports
                .iter()
                .zip(prices)
                .scan(0.0, |block, (import, price)| {
                    *block = if *price > limit { *block + import } else { 0.0 };
                    Some(*block)
                });
            running.fold(0.0, f64::max)
        };
        let days = imports.chunks(DAY).zip(self.prices.chunks(DAY));
        let mut blocks = Vec::from_iter(days.map(largest_block));
        blocks.sort_by(f64::total_cmp);

        let unit = self.battery(WattHours(1_000_000));
        let delivered = unit.usable_energy().0 as f64 / 1e6 * one_way(unit);
        let half_an_hour = 2.0 * imports.iter().sum::<f64>() / imports.len() as f64;
        blocks[blocks.len() / 2].max(half_an_hour) / delivered.max(0.01)
    }
}

fn one_way(battery: Battery) -> f64 {
    (f64::from(battery.efficiency_bp) / 1e4).sqrt().max(0.01)
}

/// Watts or watt-hours to three digits, and in whole thousands.
fn rounded(value: f64) -> f64 {
    let unit = 10_f64.powf((value.max(1.0).log10().floor() - 2.0).max(3.0));
    (value / unit).round() * unit
}

/// The minimum of a convex function from zero to `high`, by ternary search.
fn minimum(mut high: f64, cost: impl Fn(f64) -> f64) -> f64 {
    let mut low = 0.0;
    for _ in 0..20 {
        let left = low + 0.45 * (high - low);
        let right = high - 0.45 * (high - low);
        if cost(left) <= cost(right) {
            high = right;
        } else {
            low = left;
        }
    }
    low.midpoint(high)
}

/// Steps from a guess by a constant ratio while the cost falls. Returns the vertex of the parabola
/// through the last three sizes, which does not jump when the data change a little, and the lowest
/// cost that was found.
fn descend<E>(
    guess: f64,
    ratio: f64,
    cost: impl Fn(f64) -> Result<f64, E>,
) -> Result<(f64, f64), E> {
    let at = |step: i32| cost(guess * ratio.powi(step));
    let mut step = 0;
    let mut middle = at(0)?;
    let mut below = at(-1)?;
    let mut above = None;
    while below < middle && step > -STEPS_MAX {
        step -= 1;
        above = Some(middle);
        middle = below;
        below = at(step - 1)?;
    }

    let mut above = above.map_or_else(|| at(1), Ok)?;
    while above < middle && step < STEPS_MAX {
        step += 1;
        below = middle;
        middle = above;
        above = at(step + 1)?;
    }

    // Equal costs mean that a limit has stopped the growth.
    let is_curved = below > middle && above > middle;
    let shift = if is_curved {
        (below - above) / (2.0 * (below + above - 2.0 * middle))
    } else {
        0.0
    };
    Ok((guess * ratio.powf(f64::from(step) + shift), middle))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn search_finds_a_minimum_on_either_side_of_its_guess() {
        let cost = |size: f64| Ok::<_, ()>((size / 700.0).ln().powi(2));
        for guess in [100.0, 690.0, 4_000.0] {
            let (found, _) = descend(guess, BATTERY_STEP, cost).unwrap();
            assert!((found - 700.0).abs() < 1e-6, "{guess}: {found}");
        }
        assert!((minimum(1e6, |it| (it - 123_456.0).abs()) - 123_456.0).abs() < 10.0);
    }
}
