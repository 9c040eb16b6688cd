//! The energy prices in a tenant list. Each distinct price is a tariff, so its tenants still pay
//! for capacity and shared energy, which an all-inclusive price would exclude.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_defaults::park::TARIFF;
use wattle_formats::event::Action;
use wattle_formats::registration::{Point, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::tariff::Tariff;
use wattle_market::units::Price;
use wattle_reports::leases::fixed_price;
use wattle_words::{moment, shown};

use super::columns::{Line, heading};
use super::differences::changed;
use super::registrations::Work;
use super::{PlannedStep, Start};
use crate::Park;
use crate::plan::correction::{Correction, Input};
use crate::plan::lease::{LeaseChange, LeasePricing, unused_tariff};
use crate::plan::prices::Prices;
use crate::plan::replacement::Difference;

/// A point, and the price that its row gives it.
struct Priced<'a> {
    line: &'a Line,
    point: Point,
    is_new: bool,
    price: Price,
}

impl Priced<'_> {
    /// Describes the change from an old price to this one.
    fn change_from(&self, old: &str) -> String {
        let new = shown::unit_price(self.price);
        let column = heading("energy price");
        changed(self.line.line, column, &self.line.participant, (old, &new))
    }
}

struct Planner<'a> {
    work: &'a mut Work,
    park: Park<'a>,
    /// The start of the month from which registered points get their prices.
    from: DeliveryInterval,
    /// The first interval that is not in a closed month.
    unclosed: DeliveryInterval,
    /// The tariff that has each price in that month.
    tariffs: BTreeMap<Price, TariffId>,
    /// The registered tariffs whose price changes.
    repriced: BTreeSet<TariffId>,
    steps: Vec<PlannedStep>,
}

/// Adds the tariffs ahead of all other steps, and gives each point the one with its price.
pub(super) fn plan(work: &mut Work, lines: &[Line], start: &Start, park: Park<'_>) {
    let mut priced = BTreeMap::new();
    for row in &work.rows {
        let line = &lines[row.index];
        if let Some((point, price)) = row.point.clone().zip(line.energy_price) {
            let is_new = row.is_new_point;
            priced.entry(point.id).or_insert(Priced {
                line,
                point,
                is_new,
                price,
            });
        }
    }
    if priced.is_empty() {
        return;
    }

    let mut planner = Planner {
        work,
        park,
        from: changes_from(start, park),
        unclosed: start.unclosed,
        tariffs: BTreeMap::new(),
        repriced: BTreeSet::new(),
        steps: Vec::new(),
    };
    planner.reprice_tariffs(&priced);
    let starts = priced
        .values()
        .filter(|it| it.is_new)
        .map(|it| it.point.from);
    let earliest = starts.fold(planner.from.max(start.unclosed), Ord::min);
    for wanted in priced.values() {
        planner.assign(wanted, earliest);
    }

    let steps = planner.steps;
    work.plan.planned.splice(..0, steps);
}

/// Prices change with the next month, unless the list has a reason to change the open ones.
fn changes_from(start: &Start, park: Park<'_>) -> DeliveryInterval {
    let offset = park.offset();
    let within = match start.reason {
        Some(_) => start.changes_from.unwrap_or(start.unlocked),
        None => start.next_open.minus(1).last_of_month(offset).next(),
    };
    let first = moment::of_month(LocalMonth::of(within, offset), offset).map_or(within, |it| it.0);
    first.max(park.billed_from().unwrap_or(first))
}

impl Planner<'_> {
    /// An all-inclusive price belongs to its lease, so its point is on the park's tariff.
    fn tariff_of(&self, point: &Point) -> TariffId {
        let lease = self.park.registry.lease(point, self.from.max(point.from));
        let is_inclusive = lease.tariff != point.tariff && lease.demand_price == Some(0);
        if is_inclusive { TARIFF } else { lease.tariff }
    }

    /// The price of a tariff that is neither the park's nor a formula's.
    fn price_of(&self, tariff: TariffId, at: DeliveryInterval) -> Option<Price> {
        let registry = self.park.registry;
        let is_average = self.park.average(tariff).is_some();
        fixed_price(tariff, registry, at).filter(|_| tariff != TARIFF && !is_average)
    }

    /// Gives a tariff its new price if all of its points move to that. Notes the tariffs that other
    /// points can join.
    fn reprice_tariffs(&mut self, priced: &BTreeMap<PointId, Priced<'_>>) {
        let mut holders = BTreeMap::<TariffId, Vec<Option<&Priced<'_>>>>::new();
        let points = self.park.registry.points.iter();
        for row in points.filter(|it| it.until.is_none_or(|end| self.from < end)) {
            let own = holders.entry(self.tariff_of(&row.point)).or_default();
            own.push(priced.get(&row.point.id));
        }

        for (id, holders) in holders {
            let Some(old) = self.price_of(id, self.from) else {
                continue;
            };
            let prices = BTreeSet::from_iter(holders.iter().map(|it| it.map(|own| own.price)));
            match holders[0].filter(|it| prices.len() == 1 && it.price != old) {
                Some(first) => self.replace_price(id, old, first),
                None if prices.contains(&Some(old)) => _ = self.tariffs.entry(old).or_insert(id),
                None => {}
            }
        }
    }

    fn replace_price(&mut self, id: TariffId, old: Price, wanted: &Priced<'_>) {
        self.tariffs.entry(wanted.price).or_insert(id);
        self.repriced.insert(id);
        let versions = self.park.registry.tariffs.iter().filter(|it| it.id == id);
        let later = versions.map(|it| it.from).filter(|it| *it >= self.from);
        let later = BTreeSet::from_iter(later);
        if !later.contains(&self.from) && self.from >= self.unclosed {
            return self.set_price(id, wanted, self.from);
        }

        // The month had a price of its own, which this corrects.
        let text = wanted.change_from(&shown::unit_price(old));
        let next = later.into_iter().find(|it| *it > self.from);
        let through = next.map(|it| LocalMonth::of(it.minus(1), self.park.offset()));
        let input = Input::Tariff(id, Tariff::uniform(wanted.price));
        let difference = Difference::new(text, Correction::new(self.from, through, input));
        self.work.plan.differences.push(difference);
    }

    fn set_price(&mut self, id: TariffId, wanted: &Priced<'_>, from: DeliveryInterval) {
        self.steps.push(PlannedStep {
            line: wanted.line.line,
            what: tr!(
                "price {0} from {1}",
                shown::unit_price(wanted.price),
                self.park.time(from)
            ),
            action: Prices::Tariff(id, Tariff::uniform(wanted.price)).action(from),
        });
    }

    /// Moves a point to a tariff with its price. A new tariff starts at `earliest`.
    fn assign(&mut self, wanted: &Priced<'_>, earliest: DeliveryInterval) {
        let point = &wanted.point;
        let current = self.tariff_of(point);
        let keeps_price = self.price_of(current, self.from.max(point.from)) == Some(wanted.price);
        if !wanted.is_new && (keeps_price || self.repriced.contains(&current)) {
            return;
        }

        // A tariff's new price does not reach back to a point that starts before it.
        let is_in_force = |id: &TariffId| {
            !wanted.is_new
                || self.from <= point.from
                || self.work.new_tariffs.contains(id)
                || self.price_of(*id, point.from) == Some(wanted.price)
        };
        let known = self.tariffs.get(&wanted.price).copied().filter(is_in_force);
        let id = known.unwrap_or_else(|| self.add_tariff(wanted, earliest));
        if wanted.is_new {
            return self.register_with(point.id, id);
        }

        let change = LeaseChange {
            pricing: Some(LeasePricing::Tariff(id)),
            ..LeaseChange::default()
        };
        let from = self.from.max(point.from);
        let old = self
            .price_of(current, from)
            .map_or_else(|| tr!("Tariff {}", current), shown::unit_price);
        let text = wanted.change_from(&old);
        let correction = Correction::new(from, None, Input::Lease(point.id, change));
        self.work.plan.differences.push(Difference {
            overwrites: from == point.from || from < self.unclosed,
            ..Difference::new(text, correction)
        });
    }

    fn add_tariff(&mut self, wanted: &Priced<'_>, from: DeliveryInterval) -> TariffId {
        let registered = self.park.registry.tariffs.iter().map(|it| it.id);
        let id = unused_tariff(registered.chain(self.work.new_tariffs.iter().copied()));
        self.work.new_tariffs.push(id);
        self.tariffs.insert(wanted.price, id);
        self.set_price(id, wanted, from);
        id
    }

    fn register_with(&mut self, id: PointId, tariff: TariffId) {
        let work = &mut *self.work;
        let planned = work
            .plan
            .planned
            .iter_mut()
            .filter_map(|step| match &mut step.action {
                Action::RegisterPoint(point) => Some(point),
                _ => None,
            });
        let of_rows = work.rows.iter_mut().filter_map(|it| it.point.as_mut());
        let of_leases = work.leases.values_mut().map(|it| &mut it.1);
        for point in planned
            .chain(of_rows)
            .chain(of_leases)
            .filter(|it| it.id == id)
        {
            point.tariff = tariff;
        }
    }
}
