//! Compares a row's terms with its point's lease.

use wattle_formats::lease::Lease;
use wattle_formats::registration::{Point, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::{Money, Price};
use wattle_words::{moment, shown};

use super::{ABSENT, Finder, changed, compare_stated};
use crate::plan::correction::{Input, Tenancy};
use crate::plan::lease::{LeaseChange, LeasePricing, pricing_of};
use crate::plan::tenants::columns::{Line, heading};

/// One term of a lease.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Term {
    Connection(u32),
    Demand(Option<i64>),
    Pricing(LeasePricing),
    Fee(Option<Money>),
    Loss(Option<u32>),
    /// A share of the park's losses, on top of a fixed or average price.
    Share,
}

impl Term {
    fn stated(line: &Line, point: &Point, current: LeasePricing) -> impl Iterator<Item = Term> {
        let lease = line.lease;
        let cleared = line.lease.cleared;
        let tariff = line.tariff.map(TariffId);
        // Beside a fixed or average price, the tariff only says what the point falls back on.
        let has_tariff = matches!(current, LeasePricing::Tariff(_)) && tariff.is_some();
        let by_tariff = (line.clears_price && !matches!(current, LeasePricing::Tariff(_))
            || has_tariff)
            .then(|| LeasePricing::Tariff(tariff.unwrap_or(point.tariff)));
        let terms = [
            line.connection.map(Term::Connection),
            (lease.demand_price.is_some() || cleared.demand_price)
                .then_some(Term::Demand(lease.demand_price)),
            lease.pricing.or(by_tariff).map(Term::Pricing),
            (lease.fee.is_some() || cleared.fee).then_some(Term::Fee(lease.fee)),
            (lease.loss_bp.is_some() || cleared.loss_bp).then_some(Term::Loss(lease.loss_bp)),
            lease.bears_share.then_some(Term::Share),
        ];
        terms.into_iter().flatten()
    }

    /// The same term in a lease. The zeros of an inclusive price equal an empty cell.
    fn of(self, lease: &Lease, pricing: LeasePricing) -> Term {
        let is_inclusive = !matches!(pricing, LeasePricing::Tariff(_));
        match self {
            Term::Connection(_) => Term::Connection(lease.connection_w),
            Term::Demand(None) if is_inclusive && lease.demand_price == Some(0) => self,
            Term::Demand(_) => Term::Demand(lease.demand_price),
            Term::Pricing(LeasePricing::Tariff(id)) if id == lease.tariff => self,
            Term::Pricing(_) => Term::Pricing(pricing),
            Term::Fee(_) => Term::Fee(lease.fee),
            Term::Loss(None) if is_inclusive && lease.loss_bp == Some(0) => self,
            Term::Loss(_) if is_inclusive && lease.loss_bp.is_none() => Term::Share,
            Term::Share if lease.loss_bp.is_none() => self,
            Term::Loss(_) | Term::Share => Term::Loss(lease.loss_bp),
        }
    }

    fn change(self) -> LeaseChange {
        let mut change = LeaseChange::default();
        match self {
            Term::Connection(watts) => change.connection_w = Some(watts),
            Term::Demand(it) => {
                (change.demand_price, change.cleared.demand_price) = (it, it.is_none())
            }
            Term::Share => change.bears_share = true,
            Term::Pricing(it) => change.pricing = Some(it),
            Term::Fee(it) => (change.fee, change.cleared.fee) = (it, it.is_none()),
            Term::Loss(it) => (change.loss_bp, change.cleared.loss_bp) = (it, it.is_none()),
        }
        change
    }

    /// Its column and value.
    fn column_and_value(self) -> (&'static str, String) {
        let (column, value) = match self {
            Term::Connection(watts) => (
                "connection",
                Some(format!("{} kW", shown::kwh(watts.into()))),
            ),
            Term::Demand(price) => ("demand price", price.map(|it| shown::average(Price(it)))),
            Term::Pricing(LeasePricing::Tariff(id)) => ("tariff", Some(tr::tr!("Tariff {}", id))),
            Term::Pricing(LeasePricing::Fixed(it)) => ("fixed price", Some(shown::unit_price(it))),
            Term::Pricing(LeasePricing::Average(it)) => {
                ("average uplift", Some(wattle_reports::leases::average(it)))
            }
            Term::Share => ("loss uplift", Some(tr::tr!("shared"))),
            Term::Fee(fee) => ("fee", fee.map(shown::amount)),
            Term::Loss(loss) => ("loss uplift", loss.map(|it| shown::percent(i128::from(it)))),
        };
        (heading(column), value.unwrap_or_else(|| ABSENT.to_owned()))
    }
}

impl Finder<'_> {
    pub(super) fn lease(&mut self, line: &Line, point: &Point, tenancy: &Tenancy) {
        let moved_in = line
            .from
            .map_or(self.moved_in(point), |_| tenancy.point.from);
        let until = tenancy.until;
        let registry = self.park.registry;
        let offset = self.park.offset();
        let Some(leases) = registry.leases() else {
            return;
        };

        let own = leases
            .versions
            .iter()
            .filter(|it| it.0 == point.id)
            .map(|it| it.1);
        let starts = Vec::from_iter([point.from].into_iter().chain(own));
        let latest = starts.iter().fold(self.park.now, |a, b| a.max(*b));
        let pricing =
            |lease: &Lease, at: DeliveryInterval| pricing_of(lease, registry, at.max(point.from));
        let value = |term: Term, at: DeliveryInterval| {
            let lease = registry.lease(point, at.max(point.from));
            term.of(&lease, pricing(&lease, at))
        };

        for stated in Term::stated(line, point, pricing(&registry.lease(point, latest), latest)) {
            let current = value(stated, latest);
            let run = starts
                .iter()
                .rev()
                .take_while(|at| value(stated, **at) == current);
            let since = run
                .last()
                .filter(|at| **at > point.from)
                .map_or(moved_in, |at| *at);
            let month = moment::of_month(LocalMonth::of(self.changes_from(since), offset), offset);
            let from = month
                .map_or(since, |it| it.0)
                .max(leases.from)
                .max(moved_in.min(point.from));

            let history = || {
                let replaced = leases.replaced.iter().filter(|it| it.0 == point.id);
                let replaced = replaced.map(|it| stated.of(&it.1, pricing(&it.1, latest)));
                starts
                    .iter()
                    .map(|at| value(stated, *at))
                    .chain(replaced)
                    .collect()
            };
            let old = value(stated, from);
            let Some(is_outdated) = compare_stated(&stated, &old, &current, history) else {
                continue;
            };
            // A cleared term always equals what the point had before its lease.
            let is_outdated = is_outdated && (stated == current || !is_cleared(stated, line));
            // A month's own fee replaces nothing. It and the price may repeat an earlier month's.
            let is_new_month = self.start.changes_from == Some(from)
                && self.start.unclosed <= from
                && starts.iter().all(|start| *start < from);
            let is_months_fee = is_new_month && matches!(stated, Term::Fee(_));
            let is_months_price = is_new_month && matches!(stated, Term::Pricing(_));
            let is_outdated = is_outdated && !is_months_fee && !is_months_price;
            if !is_outdated {
                self.keeps_closed(since);
            }

            if until.is_none_or(|end| from < end) {
                let (column, new) = stated.column_and_value();
                let (_, old) = old.column_and_value();
                let text = changed(line.line, column, &line.participant, (&old, &new));
                let difference = self.add(text, from, Input::Lease(point.id, stated.change()));
                (difference.overwrites, difference.is_outdated) = (!is_months_fee, is_outdated);
            }
        }
    }

    /// The lease of a new point, in the closed months before its registration.
    pub(super) fn late_lease(&mut self, line: &Line, point: &Point) {
        if line.lease != LeaseChange::default() {
            let text = format!(
                "{}, {}",
                tr::tr!("line {}", line.line),
                tr::tr!(
                    "lease of {0} {1}",
                    line.participant,
                    self.park.time(point.from)
                )
            );
            self.add(text, point.from, Input::Lease(point.id, line.lease))
                .overwrites = false;
        }
    }
}

fn is_cleared(term: Term, line: &Line) -> bool {
    match term {
        Term::Pricing(LeasePricing::Tariff(_)) => line.clears_price,
        other => matches!(
            other,
            Term::Demand(None) | Term::Fee(None) | Term::Loss(None) | Term::Share
        ),
    }
}
