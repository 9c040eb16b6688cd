//! Recomputes each draft bill from its registers and lease (docs/reference/reconciliation.md).
//!
//! It calls no settlement code, so that it cannot share a mistake with what it checks. A trader's
//! energy is compared at the grid's prices, through the baseline that settlement sums over the same
//! intervals. Lines that no lease determines, such as cap refunds, are taken from the bill.

mod energy;
mod point;

use std::collections::BTreeMap;

use wattle_client::api::Extent;
use wattle_formats::bill::{Bill, BilledMeter, LineKind, Section};
use wattle_formats::books::{
    BillCheck, BillException, Books, CheckOutcome, Reconciliation, narrow,
};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::registration::{ParticipantId, Point};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};
use wattle_reports::checks::reconciliation;
use wattle_state::State;
use wattle_state::billing::MonthDraft;
use wattle_words::moment::of_month;

use super::registers_of;
use crate::Park;
use crate::plan::band_check::misplaced_energy;
use energy::{Cost, Pricer};
use point::{PointMeters, PointMonth};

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

        let registers = |meter, period| registers_of((state, Extent::default()), meter, period);
        let lines = month.utility_lines.as_ref();
        month.misplaced_energy = lines.and_then(|lines| misplaced_energy(lines, park, &registers));
    }
    all
}

fn has_trades(bill: &Bill) -> bool {
    use LineKind::*;
    bill.lines.iter().any(|line| {
        matches!(
            line.kind,
            ForwardBought
                | ForwardSold
                | Shortfall
                | Excess
                | SupplyBought
                | SupplySold
                | PoolBought
                | PoolSold
        )
    })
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
    /// What each participant's energy would have cost without trading.
    baselines: BTreeMap<ParticipantId, i128>,
    pricer: Pricer<'a>,
}

/// The sum of a participant's points.
struct ExpectedTotals {
    net: i128,
    bought: Option<Cost>,
    /// The revenue at the usual prices, and at all possible ones.
    revenue: [Cost; 2],
    /// The loss uplift on all purchases.
    losses: (i128, i128),
    monthly: i128,
    exception: Option<BillException>,
}

impl<'a> Calculation<'a> {
    fn new(state: &'a State, park: Park<'a>, draft: &'a MonthDraft) -> Self {
        let mut meters = BTreeMap::<_, Vec<_>>::new();
        let mut points = BTreeMap::new();
        let registry = &state.registry;
        let mut baselines = BTreeMap::new();

        for (participant, fact) in &draft.facts {
            match fact {
                Fact::MonthInvoiced { grid_alone, .. } => {
                    baselines.extend(participant.map(|id| (id, -i128::from(grid_alone.0))));
                }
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
            baselines,
            pricer,
        }
    }

    fn check(&mut self, bill: &Bill) -> BillCheck {
        self.pricer.is_baseline = has_trades(bill);
        let Some(expected) = self.expected(bill.participant) else {
            return BillCheck::new((bill.participant, bill.total), None);
        };
        let [usual, possible] = expected.revenue.map(|it| self.compare(bill, &expected, it));
        let has_failed = |it: &BillCheck| it.outcome == CheckOutcome::Failed;
        let mut check = if has_failed(&usual) && !has_failed(&possible) {
            possible.except(Some(BillException::SelfUse))
        } else {
            usual
        };
        check.moved_band = expected.bought.and_then(|it| it.moved);
        check.except(expected.exception)
    }

    fn compare(&self, bill: &Bill, expected: &ExpectedTotals, revenue: Cost) -> BillCheck {
        use LineKind::*;
        let has = |kinds: &[LineKind]| bill.lines.iter().any(|it| kinds.contains(&it.kind));
        let sum = |kinds: &[LineKind]| -> i128 {
            let own = bill.lines.iter().filter(|it| kinds.contains(&it.kind));
            own.map(|it| i128::from(it.amount.0)).sum()
        };
        let has_orders = has(&[ForwardBought, ForwardSold, Shortfall, Excess]);
        let trades = has_trades(bill);

        let cost = expected.bought.filter(|_| !has(&[Other]));
        let cost = cost.map(|it| it.plus(revenue, false).range);
        let mut rest =
            i128::from(bill.total.0) - sum(&[Demand, Capacity, PowerFactor, Overrun, Fee]);
        let mut low = 0;
        let mut high = 0;
        if let Some(cost) = cost.flatten() {
            rest -= match self.baselines.get(&bill.participant).filter(|_| trades) {
                Some(baseline) => *baseline,
                None => sum(&[GridEnergy, FeedIn, Export]),
            };
            (low, high) = cost;
            // The uplift applies to true-ups of earlier months, but not to a neighbor's energy.
            if !has(&[TrueUp]) && !trades {
                rest -= sum(&[Losses]);
                (low, high) = (low + expected.losses.0, high + expected.losses.1);
            }
        }

        let (bought, sold) = energy_of(bill);
        let gross = expected.bought.filter(|_| !has_orders);
        let differences = [
            Some(bought - sold - expected.net),
            gross.map(|it| bought - it.energy),
        ];
        let difference = differences.into_iter().flatten().max_by_key(|it| it.abs());
        let difference = difference.filter(|_| !has(&[Other])).unwrap_or(0);

        let total = |cost: i128| Money(narrow(rest + expected.monthly + cost));
        let calculated = ((total(low), total(high)), WattHours(narrow(difference)));

        let is_unpriced = cost.is_some_and(|it| it.is_none());
        let exceptions = [
            (has(&[Other]), BillException::Held),
            (has_orders, BillException::Orders),
            (is_unpriced, BillException::MarketPrices),
            (has(&[TrueUp, SalesTrueUp]), BillException::TrueUp),
        ];
        BillCheck::new((bill.participant, bill.total), Some(calculated))
            .except(exceptions.into_iter().find(|it| it.0).map(|it| it.1))
    }

    /// `None` if a register is missing.
    fn expected(&mut self, participant: ParticipantId) -> Option<ExpectedTotals> {
        let mut sum = ExpectedTotals {
            net: 0,
            bought: Some(Cost::ZERO),
            revenue: [Cost::ZERO; 2],
            losses: (0, 0),
            monthly: 0,
            exception: None,
        };

        let own = self.points.values();
        for occupancy in own.filter(|it| it.point.participant == participant) {
            let point = occupancy.point;
            let state = self.state;
            let draft = self.draft;
            let rows = self.meters.get(&point.id).map_or(&[][..], Vec::as_slice);
            let meters = PointMeters { state, draft, rows };
            let tariff = state.registry.lease_of(point, draft.last).tariff;
            let metered = meters.metered(&mut self.pricer, tariff)?;

            sum.net += metered.net;
            sum.bought = sum.bought.zip(metered.bought).map(|(a, b)| a.plus(b, true));
            let sold = metered.bought.map_or(0, |it| it.energy - metered.net);
            for (revenue, is_usual) in sum.revenue.iter_mut().zip([true, false]) {
                let own = self
                    .pricer
                    .revenue(point.id, sold, &meters.sales_prices(is_usual));
                *revenue = revenue.plus(own, true);
            }

            let (low, high) = metered.bought.and_then(|it| it.range).unwrap_or_default();
            sum.losses.0 += low * self.loss_bp(point) / 10_000;
            sum.losses.1 += high * self.loss_bp(point) / 10_000;

            let demand_w = self.demand_w(occupancy, &meters, &metered);
            let charge = |demand_w| {
                self.monthly(&Occupancy {
                    demand_w,
                    ..*occupancy
                })
            };
            let monthly = charge(demand_w.unwrap_or(occupancy.demand_w));
            let is_estimated = demand_w.is_none() && monthly != charge(0);
            let exceptions = [
                sum.exception,
                metered.exception,
                is_estimated.then_some(BillException::Demand),
            ];
            sum.exception = exceptions.into_iter().flatten().min();
            sum.monthly += monthly;
        }

        Some(sum)
    }

    /// The maximum demand that a load curve or a register shows.
    fn demand_w(
        &self,
        own: &Occupancy<'_>,
        meters: &PointMeters<'_>,
        point_month: &PointMonth,
    ) -> Option<i128> {
        let entered = self.state.billing.demand(self.draft.month, own.point.id);
        let entered = entered.map(|watts| {
            if meters.is_unmeasured() {
                i128::from(watts / 4 * 4)
            } else {
                // Measured intervals can exceed the register that was typed for the others.
                own.demand_w
            }
        });
        point_month.peak.map(|it| 4 * it).or(entered)
    }

    fn loss_bp(&self, point: &Point) -> i128 {
        let terms = self.state.registry.billing_terms_at(self.draft.first);
        let own = self.state.registry.lease_of(point, self.draft.last).loss_bp;
        i128::from(own.unwrap_or(terms.loss_bp)) * i128::from(terms.average.is_none())
    }

    /// The fee, the demand or capacity charge, and the shares of the utility's other items.
    fn monthly(&self, own: &Occupancy<'_>) -> i128 {
        let state = self.state;
        let MonthDraft {
            month, first, last, ..
        } = self.draft;
        let terms = state
            .months
            .terms_at(*first)
            .filter(|_| state.average_price(*first).is_none());
        let Some((terms, (start, end))) = terms.zip(of_month(*month, self.park.offset())) else {
            return 0;
        };

        let lease = state.registry.lease_of(own.point, *last);
        let length = i128::from(end.0 - start.0 + 1);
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

/// The energy that a bill buys and the energy that it sells, without true-ups.
fn energy_of(bill: &Bill) -> (i128, i128) {
    let mut bought = 0;
    let mut sold = 0;
    for line in &bill.lines {
        match line.kind {
            LineKind::Wheeling | LineKind::TrueUp | LineKind::SalesTrueUp => {}
            kind if kind.section() == Section::Sales => sold += i128::from(line.energy.0),
            _ => bought += i128::from(line.energy.0),
        }
    }
    (bought, sold)
}
