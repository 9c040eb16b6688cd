//! Checks a participant's trades and settlements against each other within their view.
//!
//! A replay needs every leaf, but one participant's leaves must still be consistent: their trades
//! sum to the positions that were settled, and the settlements of each of their points have no
//! gap. This detects most leaves omitted from a view.

use std::ops::Range;

use crate::claim::{Claim, Findings};
use wattle_formats::derived::{BillingFact, BundleState, Fact, Run};
use wattle_formats::event::OrderItem;
use wattle_formats::genesis::Genesis;
use wattle_formats::holders::Holders;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::{PointSettlement, PostingKind};
use wattle_market::units::{Money, Price, WattHours};
use wattle_ordered::{Map, Set};

type IntervalPoint = (DeliveryInterval, PointId);

/// One participant's trades that are not settled yet, and how far its points are settled.
#[derive(Debug)]
pub(super) struct OwnChecks {
    trades: Map<IntervalPoint, NetTrades>,
    /// The intervals that each point has yet to be settled in.
    due: Map<PointId, Range<u64>>,
    /// The latest interval that is known to be settled, and the entry that shows it.
    latest: Option<(DeliveryInterval, u64)>,
    /// The intervals in which nobody was settled.
    held: Set<DeliveryInterval>,
    /// The start of each gap, unless a later entry shows that the point was backdated.
    missing: Map<IntervalPoint, u64>,
    /// The number of trade legs read, including each leg of a block order.
    pub(super) legs: u64,
}

#[derive(Debug, Default, Clone, Copy)]
struct NetTrades {
    /// Sold less bought.
    energy: i128,
    cash: i128,
}

impl OwnChecks {
    pub(super) fn new(
        participant: ParticipantId,
        genesis: &Genesis,
        holders: &Holders,
    ) -> OwnChecks {
        let own = holders
            .points()
            .filter(|(_, it)| it.participant == participant);
        let due = own.map(|(point, it)| {
            let first = it.from.max(genesis.body().first_interval);
            (point, first.0..it.end.map_or(u64::MAX, |end| end.0))
        });
        OwnChecks {
            trades: Map::new(),
            due: due.collect(),
            latest: None,
            held: Set::new(),
            missing: Map::new(),
            legs: 0,
        }
    }

    /// Processes a fact about the participant or the park.
    pub(super) fn fact(&mut self, index: u64, fact: &Fact, findings: &mut Findings) {
        match fact {
            Fact::OrderClosed {
                item,
                filled,
                price: Some(price),
                ..
            }
            | Fact::OrderMatched {
                item,
                filled,
                price,
                ..
            }
            | Fact::JointFilled {
                item,
                filled,
                price,
                ..
            } => self.fill(item, *filled, *price),
            Fact::BundleClosed {
                point,
                legs,
                prices,
                state: BundleState::Accepted,
                ..
            } => {
                for (leg, price) in legs.iter().zip(prices) {
                    let place = (leg.interval, *point);
                    self.add(place, leg.side, leg.quantity, *price);
                }
            }
            Fact::PointSettled {
                interval,
                point,
                line,
                postings,
                ..
            } => {
                self.reach(*interval, index);
                self.skip_through(*point, *interval);
                let traded = self.trades.remove(&(*interval, *point)).unwrap_or_default();
                check_line(index, line, postings, traded, findings);
            }
            Fact::IntervalSettled {
                interval,
                run: Run::Initial,
                ..
            }
            | Fact::MonthClosed { last: interval, .. } => self.reach(*interval, index),
            Fact::SettlementHeld { interval, .. } => _ = self.held.insert(*interval),
            Fact::Billing(BillingFact::Supplied {
                interval,
                point,
                deliveries,
            }) => {
                let traded = self.trades.entry((*interval, *point)).or_default();
                for (energy, cash) in deliveries.iter().map(|delivery| delivery.sold_by(*point)) {
                    traded.energy += energy;
                    traded.cash = traded.cash.saturating_add(cash);
                }
            }
            Fact::PointAdjusted {
                interval, point, ..
            } => {
                self.trades.remove(&(*interval, *point));
            }
            Fact::Billing(BillingFact::Backdated(change)) => {
                if let Some(point) = change.point {
                    self.missing
                        .retain(|(at, other), _| *other != point || *at < change.first);
                    self.skip_through(point, change.last);
                }
            }
            _ => {}
        }
    }

    fn fill(&mut self, item: &OrderItem, filled: WattHours, price: Price) {
        self.add((item.interval, item.point), item.side, filled, price);
    }

    fn add(
        &mut self,
        interval_point: IntervalPoint,
        side: Side,
        quantity: WattHours,
        price: Price,
    ) {
        let sign = match side {
            Side::Sell => 1,
            Side::Buy => -1,
        };
        let energy = sign * i128::from(quantity.0);
        let traded = self.trades.entry(interval_point).or_default();
        traded.energy += energy;
        traded.cash += energy * i128::from(price.0);
        self.legs += 1;
    }

    /// Notes that an interval is settled, so that every earlier one must be.
    fn reach(&mut self, interval: DeliveryInterval, index: u64) {
        if self.latest.is_none_or(|(latest, _)| latest < interval) {
            self.latest = Some((interval, index));
            self.check_complete(interval.0, index);
        }
    }

    fn skip_through(&mut self, point: PointId, last: DeliveryInterval) {
        if let Some(due) = self.due.get_mut(&point) {
            due.start = due.start.max(last.0.saturating_add(1));
        }
    }

    /// Records the points that lack a settlement before `end`.
    fn check_complete(&mut self, end: u64, index: u64) {
        for (point, due) in &mut self.due {
            let mut gap = (due.start..due.end.min(end)).map(DeliveryInterval);
            if let Some(first) = gap.find(|at| !self.held.contains(at)) {
                self.missing.insert((first, *point), index);
            }
            due.start = due.start.max(end);
        }
    }

    /// Reports the settlements that are still missing at the end of the view.
    pub(super) fn finish(&mut self, findings: &mut Findings) {
        if let Some((latest, index)) = self.latest {
            self.check_complete(latest.0.saturating_add(1), index);
        }
        for ((interval, point), index) in &self.missing {
            let reason = format!(
                "{interval} was settled, but the view is missing the settlement for point {}",
                point.0
            );
            findings.fail(Claim::Settlement, Some(*index), reason);
        }
    }
}

fn check_line(
    index: u64,
    line: &PointSettlement,
    postings: &[(PostingKind, Money)],
    net_trades: NetTrades,
    findings: &mut Findings,
) {
    let sum = |wanted: Option<PostingKind>| -> i128 {
        let of_kind = postings
            .iter()
            .filter(|(kind, _)| wanted.is_none_or(|wanted| wanted == *kind));
        of_kind.map(|(_, amount)| i128::from(amount.0)).sum()
    };
    if i128::from(line.contracted.0) != net_trades.energy
        || sum(Some(PostingKind::Forward)) != net_trades.cash
    {
        let reason = format!(
            "the view's trades total {} Wh and {} nCNY, but settlement used {} Wh and {} nCNY",
            net_trades.energy,
            net_trades.cash,
            line.contracted.0,
            sum(Some(PostingKind::Forward))
        );
        findings.fail(Claim::Trades, Some(index), reason);
    }
    if sum(None) != i128::from(line.credit.0) {
        let reason = "its postings do not sum to its credit";
        findings.fail(Claim::Journal, Some(index), reason);
    }
}
