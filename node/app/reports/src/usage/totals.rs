//! Sums of settled intervals, with their cost split into the lines of a bill.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wattle_client::api::{Day, SettledLine, Standing, Statement, StorageGain};
use wattle_formats::bill::LineKind;
use wattle_formats::books::{Booking, Energy, Restatement, bill_lines, narrow};
use wattle_formats::derived::Fact;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::ParkTerms;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::units::Money;
use wattle_market::units::{Price, WattHours};

use crate::daily::Measure;

/// A contribution to a line of a bill.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Charge {
    /// The kind of line.
    pub kind: LineKind,
    /// The price of grid energy or contract solar, which have one line per price.
    pub price: Option<Price>,
    /// Watt-hours.
    pub energy: i128,
    /// Nano-yuan; positive if the tenant pays.
    pub amount: i128,
}

/// A point's highest net import in an interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Peak {
    /// The metering point.
    pub point: PointId,
    /// The energy of that interval.
    pub need: WattHours,
    /// When it first occurred. `None` if the office read it from the meter.
    pub at: Option<DeliveryInterval>,
    /// Whether it is an estimate.
    pub is_estimate: bool,
}

impl Peak {
    /// The mean power.
    pub fn watts(&self) -> i128 {
        4 * i128::from(self.need.0)
    }
}

/// A participant's totals over any number of intervals. Energy is in Wh.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Totals {
    /// The figures of `wattle usage`.
    pub day: Day,
    /// The number of settled intervals.
    pub intervals: u32,
    /// The number of intervals with an estimated reading.
    pub estimated: u32,
    /// Solar generation.
    pub generated: i64,
    /// Battery discharge less charging.
    pub discharged: i64,
    /// Purchases within the park, including those that charge a battery.
    pub received: i64,
    /// Sales within the park.
    pub sold_park: i64,
    /// Sales to the grid.
    pub sold_grid: i64,
    /// Sales that were not delivered, whether the pool or the grid replaced them.
    pub undelivered: i64,
    /// The retail price, if it is the same throughout.
    pub retail: Option<Price>,
    /// Each point's peak demand.
    pub peaks: Vec<Peak>,
    /// The parts of the energy cost.
    pub charges: Vec<Charge>,
}

/// The settlement of one point in one interval.
#[derive(Debug, Clone)]
pub struct Settled {
    /// Its line in the statement.
    pub line: SettledLine,
    /// Its deliveries under solar contracts.
    pub deliveries: Vec<SupplyDelivery>,
    /// The park's prices and the pool's price.
    prices: Option<(ParkTerms, Option<Price>)>,
}

impl Settled {
    /// A line with its deliveries. Without the park's prices, a valley deduction counts as a part
    /// of other exports.
    pub fn new(
        line: SettledLine,
        deliveries: Vec<SupplyDelivery>,
        terms: Option<ParkTerms>,
    ) -> Settled {
        Settled {
            line,
            deliveries,
            prices: terms.map(|terms| (terms, None)),
        }
    }

    /// Collects one participant's settlements, by interval and point, from facts in ledger order.
    pub fn all(facts: impl IntoIterator<Item = (u64, Fact)>) -> Vec<Settled> {
        let mut statement =
            Statement::empty(ParticipantId(0), DeliveryInterval(0), DeliveryInterval(0));
        let mut supplied = BTreeMap::new();
        let mut prices = BTreeMap::new();
        for (leaf, fact) in facts {
            match Booking::of(&fact) {
                Booking::Deliveries(interval, point, deliveries) => {
                    supplied.insert((interval, point), deliveries.to_vec());
                }
                Booking::Interval(run) => {
                    _ = prices.insert(run.interval, (*run.terms, run.pool_price))
                }
                _ => {}
            }
            statement.take(leaf, fact, |_| Standing::Only);
        }
        let settled = |line: SettledLine| Settled {
            deliveries: supplied
                .remove(&(line.interval, line.point))
                .unwrap_or_default(),
            prices: prices.get(&line.interval).copied(),
            line,
        };
        statement.lines.into_iter().map(settled).collect()
    }

    /// Its postings as lines of a bill. They add up to its energy cost.
    pub fn charges(&self) -> Vec<Charge> {
        let (settled, Some(run)) = (&self.line, self.line.last()) else {
            return Vec::new();
        };
        let paid = |kind| {
            let postings = settled.postings().filter(|it| it.kind == kind);
            postings.map(|it| -i128::from(it.amount.0)).sum()
        };
        let export = self.prices.map(|(terms, _)| terms.export);
        let prices = (settled.retail, settled.feed_in.unwrap_or_default(), export);
        let charge = |(kind, energy, amount): (LineKind, i128, i128)| Charge {
            kind,
            price: match kind {
                LineKind::GridEnergy => Some(settled.retail),
                // Each delivery is a charge of its own, so this is its exact price.
                LineKind::SupplyBought | LineKind::SupplySold => {
                    amount.abs().checked_div(energy).map(|it| Price(narrow(it)))
                }
                _ => None,
            },
            energy,
            amount,
        };
        let lines = bill_lines((settled.point, &run.line), prices, &self.deliveries, paid);
        lines.into_iter().map(charge).collect()
    }

    /// What its orders gained against trading the same metered energy at the pool price. That
    /// leaves out the value of their priority, which depends on the neighbors' energy.
    fn order_gain(&self, charges: &[Charge]) -> Option<Money> {
        use LineKind as Kind;
        let is_order = |it: &Charge| matches!(it.kind, Kind::ForwardBought | Kind::ForwardSold);
        let (terms, pool_price) = self.prices.filter(|_| charges.iter().any(is_order))?;
        let line = &self.line.last()?.line;
        let retail = self.line.retail;
        let is_traded = |line: &&Charge| {
            let is_pooled = matches!(
                line.kind,
                Kind::PoolBought | Kind::PoolSold | Kind::Wheeling
            );
            is_order(line) || is_pooled || matches!(line.kind, Kind::Shortfall | Kind::Excess)
        };
        let mut paid: i128 = charges.iter().filter(is_traded).map(|it| it.amount).sum();
        let energy = Energy::of(line);
        let mut sold = energy.sold - energy.exported;
        let mut bought = energy.received;
        let value = |energy: i128, price: Price| energy * i128::from(price.0);
        for delivery in &self.deliveries {
            let (delivered, _) = delivery.sold_by(self.line.point);
            (sold, bought) = (sold - delivered.max(0), bought + delivered.min(0));
            paid += value(delivered.min(0), delivery.wheeling);
        }
        let unmetered = i128::from(line.wheeled().0) - energy.received;
        let pooled = match pool_price.or(terms.pool_price(retail)) {
            Some(price) => value(bought - sold, price) + value(bought, terms.wheeling),
            None => value(bought, retail) - value(sold, self.line.feed_in.unwrap_or(terms.feed_in)),
        };
        Some(Money(narrow(pooled + value(unmetered, retail) - paid)))
    }

    fn totals(&self) -> Option<Totals> {
        let run = self.line.last()?;
        let at = self.line.interval;
        let line = &run.line;
        let lines = std::slice::from_ref(&self.line);
        let is_estimate = !run.substituted.is_empty();
        let mut totals = Totals {
            day: Day::of_lines(at, lines)
                .with_storage(lines, |_| self.line.feed_in.unwrap_or_default()),
            intervals: 1,
            estimated: is_estimate.into(),
            undelivered: line.tranches.short.0,
            retail: Some(self.line.retail),
            peaks: vec![Peak {
                point: self.line.point,
                need: line.need,
                at: Some(at),
                is_estimate,
            }],
            charges: self.charges(),
            ..Totals::default()
        };
        totals.day.order_gain = self.order_gain(&totals.charges);
        totals.add_flows(&Energy::of(line));
        Some(totals)
    }
}

impl Totals {
    /// The totals of each interval, over all points.
    pub fn by_interval(settled: &[Settled]) -> Vec<Totals> {
        let intervals = settled.chunk_by(|left, right| left.line.interval == right.line.interval);
        let sum = |points: &[Settled]| {
            let points: Vec<Totals> = points.iter().filter_map(Settled::totals).collect();
            let sum: Totals = points.iter().sum();
            Totals {
                intervals: 1,
                estimated: sum.estimated.min(1),
                ..sum
            }
        };
        intervals.map(sum).collect()
    }

    /// Adds a restatement to consecutive totals that cover its whole period, in proportion to their
    /// energy. A day on which nothing was used therefore stays at zero. Returns the parts.
    pub fn restate(all: &mut [Totals], change: &Restatement) -> Vec<Restatement> {
        let overlap = |totals: &Totals| {
            let (first, last) = totals.period();
            (first.max(change.first), last.min(change.last))
        };
        let mut affected: Vec<_> = all
            .iter_mut()
            .filter(|it| overlap(it).0 <= overlap(it).1)
            .collect();
        let weights = |energy: &dyn Fn(&Totals) -> i64| -> Vec<_> {
            let weighed = affected.iter().map(|totals| {
                let period @ (first, last) = overlap(totals);
                let weight = energy(totals)
                    .max(0)
                    .unsigned_abs()
                    .saturating_mul(last.0 - first.0 + 1);
                (period, weight.div_ceil(totals.intervals.max(1).into()))
            });
            weighed.collect()
        };
        let by_energy = weights(&|total| match (change.used.0, change.generated.0) {
            (0, 0) => total.day.used.0.saturating_add(total.generated),
            (0, _) => total.generated,
            _ => total.day.used.0,
        });
        let parts = if by_energy.iter().any(|(_, weight)| *weight > 0) {
            change.divide(&by_energy)
        } else {
            change.divide(&weights(&|it| it.intervals.into()))
        };
        for (totals, part) in affected.iter_mut().zip(&parts) {
            totals.day.restate(&part.energy(), part.withheld);
            totals.add_flows(&part.energy());
        }
        parts
    }

    /// The first and last interval, assuming that none in between is missing.
    pub(crate) fn period(&self) -> (DeliveryInterval, DeliveryInterval) {
        (
            self.day.first,
            self.day.first.plus(self.intervals.into()).minus(1),
        )
    }

    fn add_flows(&mut self, energy: &Energy) {
        for (sum, added) in [
            (&mut self.generated, energy.generated),
            (&mut self.discharged, energy.discharged),
            (&mut self.received, energy.received),
            (&mut self.sold_park, energy.sold - energy.exported),
            (&mut self.sold_grid, energy.exported),
        ] {
            *sum = sum.saturating_add(narrow(added));
        }
    }

    /// The generation, unless notes have made it unknown.
    pub fn known_generation(&self) -> Option<i128> {
        Measure::Used
            .known(&self.day)
            .map(|_| self.generated.into())
    }

    /// Net purchases from other participants.
    pub fn net_park(&self) -> i64 {
        self.received - self.sold_park
    }

    /// Net import from the grid.
    pub fn net_grid(&self) -> i64 {
        self.day.used.0 - self.generated - self.discharged - self.net_park()
    }

    /// The highest peak demand of any point.
    pub fn peak(&self) -> Option<&Peak> {
        self.peaks
            .iter()
            .filter(|it| it.need.0 > 0)
            .max_by_key(|it| it.need)
    }

    pub(super) fn add_peak(&mut self, peak: Peak) {
        match self.peaks.iter_mut().find(|it| it.point == peak.point) {
            Some(known) if known.need < peak.need => *known = peak,
            Some(_) => {}
            None => self.peaks.push(peak),
        }
    }
}

impl<'a> std::iter::Sum<&'a Totals> for Totals {
    /// Adds totals that are in order of time.
    fn sum<I: Iterator<Item = &'a Totals>>(parts: I) -> Totals {
        let parts: Vec<_> = parts.collect();
        let Some(first) = parts.first() else {
            return Totals::default();
        };
        let add =
            |of: fn(&Totals) -> i64| parts.iter().map(|it| of(it)).fold(0, i64::saturating_add);
        let mut sum = Totals {
            day: parts.iter().map(|it| &it.day).sum(),
            intervals: parts.iter().map(|it| it.intervals).sum(),
            estimated: parts.iter().map(|it| it.estimated).sum(),
            generated: add(|it| it.generated),
            discharged: add(|it| it.discharged),
            received: add(|it| it.received),
            sold_park: add(|it| it.sold_park),
            sold_grid: add(|it| it.sold_grid),
            undelivered: add(|totals| totals.undelivered),
            retail: first
                .retail
                .filter(|_| parts.iter().all(|it| it.retail == first.retail)),
            ..Totals::default()
        };
        sum.day.first = first.day.first;
        if parts.iter().any(|it| it.day.storage.is_some()) {
            let gain = sum.day.storage.insert(StorageGain::default());
            gain.money.0 = add(|it| it.day.storage.unwrap_or_default().money.0);
            gain.energy.0 = add(|it| it.day.storage.unwrap_or_default().energy.0);
        }
        parts
            .iter()
            .flat_map(|it| &it.peaks)
            .for_each(|peak| sum.add_peak(*peak));
        let mut charges = BTreeMap::new();
        for charge in parts.iter().flat_map(|it| &it.charges) {
            let add = |known: &mut Charge| {
                known.energy += charge.energy;
                known.amount += charge.amount;
            };
            charges
                .entry((charge.kind, charge.price))
                .and_modify(add)
                .or_insert(*charge);
        }
        sum.charges = charges.into_values().collect();
        sum
    }
}
