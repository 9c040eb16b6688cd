//! The marginal value of stored energy, computed by backward dynamic programming.
//!
//! The value falls as the charge rises: the first segment serves the most expensive hour, and the
//! next one a cheaper hour. It is therefore a list of segments in descending order of value. The
//! curve before a period follows from the curve after it. The period's charging options, at their
//! cost, and discharging options, at their saving, are merged into the list, and whatever lies
//! beyond an empty or full battery is cut from its ends. This is exact for one scenario. For
//! several, the curves are averaged.

use wattle_market::units::WattHours;

use crate::prices::{Rate, yuan};
use crate::series::watt_hours;
use crate::setpoint::Setpoint;
use crate::site::Site;

/// Penalties in CNY/kWh, above any real price: for a shortfall in the reserve during one interval,
/// and for imports above the connection limit.
const RESERVE: f64 = 1e3;
const EXCESS_PENALTY_PRICE: f64 = 1e2;

/// Segments of the charge as (CNY per kWh stored, watt-hours), in descending order of value.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ValueCurve {
    parts: Vec<(f64, f64)>,
}

/// A period with constant prices, and the battery's options in it. Energies are in watt-hours at
/// the connection.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct PriceBlock {
    /// Yuan per kilowatt-hour.
    pub(crate) buy: f64,
    pub(crate) sell: f64,
    /// The energy that can be charged from solar surplus, and from the grid.
    pub(crate) store: f64,
    pub(crate) fill: f64,
    /// The demand that can be served, the part of it above the import limit, and the energy that
    /// can be sold.
    pub(crate) serve: f64,
    pub(crate) beyond: f64,
    pub(crate) sell_most: f64,
    /// The cost of exceeding the import limit, in CNY/kWh.
    pub(crate) excess_price: f64,
}

impl PriceBlock {
    /// One interval with the net load `net` and the import limit `most`.
    pub(crate) fn quarter(site: &Site, buy: f64, sell: f64, net: f64, most: f64) -> PriceBlock {
        let power = site.battery.power();
        let need = net.max(0.0);
        let store = (-net).clamp(0.0, power);
        let serve = need.min(power);
        let sells = site.sells_stored && sell <= buy;
        PriceBlock {
            buy,
            sell,
            store,
            fill: (power - store).min(most - need).max(0.0),
            serve,
            excess_price: EXCESS_PENALTY_PRICE,
            beyond: (need - most).clamp(0.0, serve),
            sell_most: if sells {
                (power - serve).min(most)
            } else {
                0.0
            },
        }
    }

    /// Makes this an interval with an order, in which the site lacks this much energy to cover its
    /// load and the order. The grid cannot supply an order, so nothing is charged from it.
    pub(crate) fn deliver(&mut self, site: &Site, lacking: f64, value: f64) {
        let power = site.battery.power();
        if site.sells_stored {
            self.serve = lacking.clamp(0.0, power);
        }
        self.buy = value;
        self.excess_price = self.excess_price.max(value);
        self.store = (-lacking).clamp(0.0, power);
        self.fill = 0.0;
        self.sell_most = 0.0;
    }

    /// Adds a quarter hour of the same price.
    pub(crate) fn add(&mut self, next: &PriceBlock) {
        self.store += next.store;
        self.fill += next.fill;
        self.serve += next.serve;
        self.beyond += next.beyond;
        self.excess_price = self.excess_price.max(next.excess_price);
        self.sell_most += next.sell_most;
    }
}

/// The costs of charging and the gains from discharging, per kWh stored.
struct MarginalPrices {
    store: f64,
    fill: f64,
    give: f64,
    sell: f64,
}

impl MarginalPrices {
    fn of(site: &Site, buy: f64, sell: f64) -> MarginalPrices {
        let battery = &site.battery;
        // Assume a small loss, so that even a lossless battery does not charge and discharge at
        // once.
        let charge = battery.charge_efficiency.min(0.999);
        let discharge = battery.discharge_efficiency;
        let wear = yuan(battery.wear);
        let give = (buy - wear) * discharge;
        MarginalPrices {
            store: sell / charge,
            // At negative prices, losses would earn money. Rule out charging and discharging at
            // once.
            fill: (buy / charge).max(give),
            give,
            sell: (sell - wear) * discharge,
        }
    }

    fn at(site: &Site, rate: Rate, surplus: f64) -> MarginalPrices {
        let mut terms = MarginalPrices::of(site, yuan(rate.buy), yuan(rate.sell));
        terms.take_sun_first(surplus);
        terms
    }

    /// Solar surplus is always charged first, even if the grid is cheaper. In that case both
    /// sources get their weighted mean cost.
    fn take_sun_first(&mut self, share: f64) {
        if self.store > self.fill {
            self.fill += (self.store - self.fill) * share;
            self.store = self.fill;
        }
    }
}

impl ValueCurve {
    /// The terminal value: 1% less than the cost of recharging the energy at `price`.
    pub(crate) fn terminal_value(site: &Site, price: f64) -> ValueCurve {
        let worth = MarginalPrices::of(site, price, price).fill;
        ValueCurve::flat(site, worth - worth.abs() * 0.01)
    }

    /// The same value, in CNY/kWh, for the entire charge.
    pub(crate) fn flat(site: &Site, worth: f64) -> ValueCurve {
        ValueCurve {
            parts: vec![(worth, site.battery.capacity.0 as f64)],
        }
    }

    /// Steps the curve back from the end of `hour` to its start.
    pub(crate) fn before(&mut self, site: &Site, hour: &PriceBlock) {
        let mut terms = MarginalPrices::of(site, hour.buy, hour.sell);
        if hour.store > 0.0 {
            terms.take_sun_first(hour.store / (hour.store + hour.fill));
        }
        let battery = &site.battery;
        let taken = [(terms.store, hour.store), (terms.fill, hour.fill)];
        let taken = taken.map(|(cost, energy)| (cost, energy * battery.charge_efficiency));
        let given = [
            (hour.excess_price, hour.beyond),
            (terms.give, hour.serve - hour.beyond),
            (terms.sell, hour.sell_most),
        ];
        let given = given.map(|(gain, energy)| (gain, energy / battery.discharge_efficiency));
        let offers = taken.into_iter().chain(given);
        self.parts
            .extend(offers.filter(|(_, length)| *length > 0.0));
        self.parts.sort_by(|a, b| b.0.total_cmp(&a.0));
        let all = |offers: &[(f64, f64)]| offers.iter().map(|(_, length)| length).sum::<f64>();
        cut(self.parts.iter_mut(), all(&taken));
        cut(self.parts.iter_mut().rev(), all(&given));
        self.parts.retain(|(_, length)| *length > 0.0);
        self.parts.dedup_by(|next, part| {
            let is_same = next.0 == part.0;
            part.1 += if is_same { next.1 } else { 0.0 };
            is_same
        });
    }

    /// Adds one interval's reserve penalty to the value of the first `reserve` watt-hours.
    pub(crate) fn keep(&mut self, reserve: f64) {
        if reserve <= 0.0 {
            return;
        }
        let mut kept = Vec::new();
        let mut missing = reserve;
        for (worth, length) in &mut self.parts {
            let part = length.min(missing);
            if part > 0.0 {
                kept.push((*worth + RESERVE, part));
                *length -= part;
                missing -= part;
            }
        }
        kept.extend(self.parts.iter().filter(|(_, length)| *length > 0.0));
        self.parts = kept;
    }

    /// The weighted mean of several curves. The weights must sum to one.
    pub(crate) fn mean(several: &[(f64, ValueCurve)]) -> ValueCurve {
        let mut mean = Vec::new();
        let mut rest: Vec<_> = several
            .iter()
            .map(|(_, worth)| worth.parts.clone())
            .collect();
        rest.iter_mut().for_each(|parts| parts.reverse());
        loop {
            let mut worth = 0.0;
            let mut length = f64::INFINITY;
            for ((weight, _), parts) in several.iter().zip(&rest) {
                let Some(part) = parts.last() else {
                    return ValueCurve { parts: mean };
                };
                worth += weight * part.0;
                length = length.min(part.1);
            }
            mean.push((worth, length));
            for parts in &mut rest {
                if let Some(part) = parts.last_mut() {
                    part.1 -= length;
                    if part.1 <= 0.0 {
                        parts.pop();
                    }
                }
            }
        }
    }

    /// The charge whose marginal value exceeds `price`.
    fn above(&self, price: f64) -> WattHours {
        let dearer = self.parts.iter().take_while(|(worth, _)| *worth > price);
        watt_hours(dearer.map(|(_, length)| length).sum())
    }

    /// The setpoint for a period at whose end this curve applies. `surplus` is the share of the
    /// battery's power that solar surplus is expected to fill. To prefer the earliest of equal
    /// periods, grid charging may cost more than its value by the share `tie` of its price.
    pub(crate) fn setpoint(&self, site: &Site, rate: Rate, surplus: f64, tie: f64) -> Setpoint {
        let terms = MarginalPrices::at(site, rate, surplus);
        let slack = 1e-9;
        let fill = self.above(terms.fill - slack - tie * terms.fill.abs());
        Setpoint {
            store_up_to: self.above(terms.store - slack),
            fill_up_to: fill,
            give_down_to: self.above(terms.give + slack).max(fill),
            sell_down_to: if rate.sell <= rate.buy {
                self.above(terms.sell + slack).max(fill)
            } else {
                WattHours(i64::MAX)
            },
            keep: WattHours::ZERO,
            import_most: site.connection().map(watt_hours),
        }
    }

    /// Corrects `setpoint` by an uncertain curve. Its levels are kept wherever the value is within
    /// `doubt` of the period's price.
    pub(crate) fn correct(
        &self,
        site: &Site,
        rate: Rate,
        surplus: f64,
        doubt: f64,
        mut setpoint: Setpoint,
    ) -> Setpoint {
        let terms = MarginalPrices::at(site, rate, surplus);
        let within = |level: WattHours, price: f64| {
            level.clamp(self.above(price + doubt), self.above(price - doubt))
        };
        setpoint.store_up_to = within(setpoint.store_up_to, terms.store);
        setpoint.fill_up_to = within(setpoint.fill_up_to, terms.fill);
        let give = within(setpoint.give_down_to, terms.give);
        setpoint.give_down_to = give.max(setpoint.fill_up_to);
        if rate.sell <= rate.buy {
            let sell = within(setpoint.sell_down_to, terms.sell);
            setpoint.sell_down_to = sell.max(setpoint.fill_up_to);
        }
        setpoint
    }
}

/// Removes `length` watt-hours from the first segments.
fn cut<'a>(parts: impl Iterator<Item = &'a mut (f64, f64)>, mut length: f64) {
    for (_, part) in parts {
        let off = part.min(length);
        *part -= off;
        length -= off;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::site::Battery;
    use wattle_market::units::Price;

    fn site() -> Site {
        Site::new(Battery {
            capacity: WattHours(10),
            power_watts: 8,
            charge_efficiency: 0.5,
            discharge_efficiency: 1.0,
            wear: Price(0),
        })
    }

    #[test]
    fn expensive_hour_raises_the_value_of_stored_energy_only_up_to_its_demand() {
        // The terminal value is 1% less than 2, the cost of a price of 1 at 50% efficiency.
        let mut worth = ValueCurve::terminal_value(&site(), 1.0);
        assert_eq!(worth.parts, [(1.98, 10.0)]);
        // In the last hour the site uses 3 at a price of 9.
        let dear = PriceBlock {
            buy: 9.0,
            serve: 3.0,
            ..PriceBlock::default()
        };
        worth.before(&site(), &dear);
        assert_eq!(worth.parts, [(9.0, 3.0), (1.98, 7.0)]);
        // In the hour before, 2 can be charged at a price of 3, which stores 1 at a cost of 6.
        let cheap = PriceBlock {
            buy: 3.0,
            fill: 2.0,
            ..PriceBlock::default()
        };
        worth.before(&site(), &cheap);
        assert_eq!(worth.parts, [(9.0, 2.0), (6.0, 1.0), (1.98, 7.0)]);
        assert_eq!(worth.above(7.0), WattHours(2));
    }

    #[test]
    fn weighted_mean_of_value_curves_averages_their_marginal_values() {
        let one = ValueCurve {
            parts: vec![(8.0, 4.0), (2.0, 6.0)],
        };
        let other = ValueCurve {
            parts: vec![(4.0, 10.0)],
        };
        let mean = ValueCurve::mean(&[(0.5, one), (0.5, other)]);
        assert_eq!(mean.parts, [(6.0, 4.0), (3.0, 6.0)]);
    }

    #[test]
    fn backup_reserve_is_valued_above_any_hourly_price() {
        let mut worth = ValueCurve {
            parts: vec![(8.0, 4.0), (2.0, 6.0)],
        };
        worth.keep(5.0);
        let parts = [(8.0 + RESERVE, 4.0), (2.0 + RESERVE, 1.0), (2.0, 5.0)];
        assert_eq!(worth.parts, parts);
    }
}
