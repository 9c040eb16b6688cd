//! Recomputes each draft bill from its registers and lease (docs/reference/reconciliation.md).
//!
//! It calls no settlement code, so that it cannot share a mistake with what it checks. Lines that
//! no lease determines, such as trades, true-ups and cap refunds, are taken from the bill.

mod energy;

use std::collections::BTreeMap;

use wattle_checks::reconciliation;
use wattle_formats::bill::{Bill, BilledMeter, LineKind, Section};
use wattle_formats::books::{BillCheck, Books, Reconciliation, narrow};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::registration::{MeterKind, Point};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};
use wattle_state::State;
use wattle_state::billing::MonthDraft;
use wattle_words::moment::of_month;

use crate::{Park, Period};
use energy::{Cost, Pricer};

/// The reconciliations of some drafts of `state`, with the check of each bill of a complete month.
pub fn reconcile_drafts(
    books: &Books,
    (state, park): (&State, Park<'_>),
    drafts: &[MonthDraft],
) -> Vec<Reconciliation> {
    let mut all = reconciliation::drafted(books, state, drafts);
    for month in &mut all {
        if let Some(draft) = drafts
            .iter()
            .find(|it| it.month == month.month && it.is_complete)
        {
            let mut calculation = Calculation::new(state, park, draft);
            month.bills = draft
                .bills
                .values()
                .map(|bill| calculation.check(bill))
                .collect();
        }
    }
    all
}

/// What a point's monthly charges are calculated from.
#[derive(Clone, Copy)]
struct Occupancy<'a> {
    point: &'a Point,
    intervals: i128,
    demand_w: i128,
    contracted_w: i128,
    /// The energy by which it shares the power factor adjustment, if the park passes that on.
    grid_energy: Option<i128>,
}

impl Occupancy<'_> {
    /// Demand above 105% of the contract.
    fn excess_w(&self) -> i128 {
        (self.demand_w - self.contracted_w * 105 / 100).max(0)
    }
}

struct Calculation<'a> {
    state: &'a State,
    park: Park<'a>,
    draft: &'a MonthDraft,
    meters: BTreeMap<PointId, Vec<&'a BilledMeter>>,
    points: BTreeMap<PointId, Occupancy<'a>>,
    pricer: Pricer<'a>,
}

impl<'a> Calculation<'a> {
    fn new(state: &'a State, park: Park<'a>, draft: &'a MonthDraft) -> Self {
        let (mut meters, mut points) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::new());
        let registry = &state.registry;
        for (_, fact) in &draft.facts {
            match fact {
                Fact::Billing(BillingFact::MeterBilled(row)) => {
                    meters.entry(row.point).or_default().push(&**row);
                }
                Fact::PointCharged {
                    point: id, need, ..
                } => {
                    let Some(point) = registry.points().get(id) else {
                        continue;
                    };
                    let end = registry
                        .tenancy()
                        .end(*id)
                        .unwrap_or(DeliveryInterval(u64::MAX));
                    let intervals = end
                        .min(draft.last.next())
                        .0
                        .saturating_sub(point.from.max(draft.first).0);
                    let contract = state.months.capacity().contract(*id, draft.last);
                    let rating = registry.lease_of(point, draft.last).connection_w;
                    let occupancy = Occupancy {
                        point,
                        intervals: intervals.into(),
                        demand_w: 4 * i128::from(need.0),
                        contracted_w: contract.map_or(rating, |(_, watts)| watts).into(),
                        grid_energy: None,
                    };
                    points.insert(*id, occupancy);
                }
                Fact::GridCharged { point, energy, .. } => {
                    points
                        .entry(*point)
                        .and_modify(|it| it.grid_energy = Some(energy.0.into()));
                }
                _ => {}
            }
        }
        let pricer = Pricer::new(state, park, draft);
        Calculation {
            state,
            park,
            draft,
            meters,
            points,
            pricer,
        }
    }

    fn check(&mut self, bill: &Bill) -> BillCheck {
        BillCheck::new((bill.participant, bill.total), self.expected(bill))
    }

    /// The range of the total, and the bill's energy less that of the registers.
    fn expected(&mut self, bill: &Bill) -> Option<((Money, Money), WattHours)> {
        use LineKind::*;
        let has = |kind| bill.lines.iter().any(|it| it.kind == kind);
        let sum = |kinds: &[LineKind]| -> i128 {
            let own = bill.lines.iter().filter(|it| kinds.contains(&it.kind));
            own.map(|it| i128::from(it.amount.0)).sum()
        };
        let trades = bill.lines.iter().any(|it| {
            it.kind.section() == Section::Sales || (SupplyBought..=Wheeling).contains(&it.kind)
        });
        let own = self
            .points
            .values()
            .filter(|it| it.point.participant == bill.participant);
        let own: Vec<Occupancy<'_>> = own.copied().collect();
        let (mut energy, mut cost, mut losses, mut monthly) = (0, Some((0, 0)), (0, 0), 0);
        for occupancy in &own {
            let used = self.energy(occupancy.point)?;
            let rate = self.loss_bp(occupancy.point);
            energy += used.energy;
            cost = cost
                .zip(used.range)
                .map(|(sum, it)| (sum.0 + it.0, sum.1 + it.1));
            let (low, high) = used.range.unwrap_or_default();
            losses = (
                losses.0 + low * rate / 10_000,
                losses.1 + high * rate / 10_000,
            );
            monthly += self.monthly(occupancy);
        }
        let mut rest =
            i128::from(bill.total.0) - sum(&[Demand, Capacity, PowerFactor, Overrun, Fee]);
        let (mut low, mut high) = (0, 0);
        if let Some(cost) = cost.filter(|_| !trades && !has(Other)) {
            rest -= sum(&[GridEnergy]);
            (low, high) = cost;
            // The uplift also applies to true-ups, which belong to earlier months.
            if !has(TrueUp) {
                rest -= sum(&[Losses]);
                (low, high) = (low + losses.0, high + losses.1);
            }
        }
        let total = |cost: i128| Money(narrow(rest + monthly + cost));
        let difference = if has(Other) {
            0
        } else {
            net_purchases(bill) - energy
        };
        Some(((total(low), total(high)), WattHours(narrow(difference))))
    }

    /// A point's meters less its sub-meters. `None` if a register is missing.
    fn energy(&mut self, point: &Point) -> Option<Cost> {
        let rows = self.meters.get(&point.id).map_or(&[][..], Vec::as_slice);
        let is_connection =
            |it: &BilledMeter| matches!(it.kind, MeterKind::Import | MeterKind::Export);
        let has_connection = rows.iter().any(|it| is_connection(it) && !it.is_deducted);
        let tariff = self.state.registry.lease_of(point, self.draft.last).tariff;
        let mut sum = Cost::ZERO;
        for row in rows
            .iter()
            .filter(|it| it.is_deducted || is_connection(it) || !has_connection)
        {
            let period: Period = (row.first, row.last);
            let cost = self.pricer.cost(row.meter, period, tariff)?;
            sum = sum.plus(cost, row.kind.is_credit() == row.is_deducted);
        }
        // Sub-meters that exceed their parent fail the identity of the books.
        let is_clipped = sum.energy < 0 && rows.iter().any(|it| it.is_deducted);
        (!is_clipped).then_some(sum)
    }

    fn loss_bp(&self, point: &Point) -> i128 {
        let terms = self.state.registry.billing_terms_at(self.draft.first);
        let own = self.state.registry.lease_of(point, self.draft.last).loss_bp;
        i128::from(own.unwrap_or(terms.loss_bp)) * i128::from(terms.average.is_none())
    }

    /// The fee, the demand or capacity charge, and the shares of the utility's other items.
    fn monthly(&self, own: &Occupancy<'_>) -> i128 {
        let (
            state,
            MonthDraft {
                month, first, last, ..
            },
        ) = (self.state, self.draft);
        let terms = state
            .months
            .terms_at(*first)
            .filter(|_| state.average_price(*first).is_none());
        let Some((terms, (start, end))) = terms.zip(of_month(*month, self.park.offset())) else {
            return 0;
        };
        let (lease, length) = (
            state.registry.lease_of(own.point, *last),
            i128::from(end.0 - start.0 + 1),
        );
        let prorated = |amount: i128| amount * own.intervals / length;
        let fee = prorated(lease.fee.unwrap_or(terms.prices.fee).0.into());
        if lease.demand_price == Some(0) && self.park.registry.allows_inclusive(*last) {
            return fee;
        }
        let share = |amount: i128, weight: &dyn Fn(&Occupancy<'_>) -> i128, unlet: i128| {
            let all: i128 = self.points.values().map(weight).sum();
            amount.saturating_mul(weight(own)) / (all + unlet).max(1)
        };
        let is_plant = state.is_landlords_plant(own.point.id, *last);
        let demand = match state.months.capacity().prices_at(*first) {
            Some(_) if is_plant => 0,
            Some(prices) => {
                let connected = i128::from(prices.connected_w);
                let occupied: i128 = self
                    .points
                    .values()
                    .map(|it| it.intervals * it.contracted_w)
                    .sum();
                share(
                    connected * i128::from(prices.rate()),
                    &|it| it.intervals * (it.contracted_w + 3 * it.excess_w()),
                    (connected * length - occupied).max(0),
                )
            }
            None => prorated(
                own.demand_w * i128::from(lease.demand_price.unwrap_or(terms.prices.demand)),
            ),
        };
        let mut lines = state
            .months
            .grid()
            .lines()
            .filter(|_| own.grid_energy.is_some() && !is_plant);
        let items = lines.find(|(of, _)| *of == month).map_or(0, |(_, lines)| {
            share(
                lines.power_factor.0.into(),
                &|it| it.grid_energy.unwrap_or(0),
                0,
            ) + share(lines.overrun.0.into(), &|it| it.excess_w(), 0)
        });
        fee + demand + items
    }
}

/// The energy that a bill buys less the energy that it sells, without true-ups.
fn net_purchases(bill: &Bill) -> i128 {
    let signed = bill.lines.iter().map(|line| match line.kind {
        LineKind::Wheeling | LineKind::TrueUp | LineKind::SalesTrueUp => 0,
        kind if kind.section() == Section::Sales => -i128::from(line.energy.0),
        _ => line.energy.0.into(),
    });
    signed.sum()
}
