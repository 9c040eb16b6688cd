//! Checks a participant's trades and settlements against each other within their view.
//!
//! A replay needs every leaf, but one participant's leaves must still be consistent: their trades
//! sum to the positions that were settled, and each settled interval has a settlement for each of
//! their points. This detects most leaves omitted from a view.

use crate::claim::{Claim, Findings};
use wattle_formats::derived::{BillingFact, BundleState, Fact, Run};
use wattle_formats::event::OrderItem;
use wattle_formats::holders::Holders;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::{PointSettlement, PostingKind};
use wattle_market::units::{Money, Price, WattHours};
use wattle_ordered::{Map, Set};

type IntervalPoint = (DeliveryInterval, PointId);

/// One participant's trades that are not settled yet, and points settled in the present interval.
#[derive(Debug)]
pub(super) struct OwnChecks {
    participant: ParticipantId,
    trades: Map<IntervalPoint, NetTrades>,
    settled: Set<IntervalPoint>,
    /// Settlements that the view lacks, unless a later entry shows that the point was backdated.
    missing: Map<IntervalPoint, u64>,
    /// The last interval whose gate closed before a point was backdated.
    backdated: Map<PointId, DeliveryInterval>,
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
    pub(super) fn new(participant: ParticipantId) -> OwnChecks {
        OwnChecks {
            participant,
            trades: Map::new(),
            settled: Set::new(),
            missing: Map::new(),
            backdated: Map::new(),
            legs: 0,
        }
    }

    /// Processes a fact about the participant or the park.
    pub(super) fn fact(
        &mut self,
        index: u64,
        fact: &Fact,
        holders: &Holders,
        findings: &mut Findings,
    ) {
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
                let place = (*interval, *point);
                self.settled.insert(place);
                let traded = self.trades.remove(&place).unwrap_or_default();
                check_line(index, line, postings, traded, findings);
            }
            Fact::IntervalSettled {
                interval,
                run: Run::Initial,
                ..
            } => self.check_complete(index, *interval, holders),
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
                    self.backdated.insert(point, change.last);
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

    /// Records the participant's active points that have no settlement for a settled interval.
    fn check_complete(&mut self, index: u64, interval: DeliveryInterval, holders: &Holders) {
        for (point, held) in holders.points() {
            let is_due = held.participant == self.participant
                && held.takes_part(interval)
                && self
                    .backdated
                    .get(&point)
                    .is_none_or(|last| interval > *last);
            if is_due && !self.settled.contains(&(interval, point)) {
                self.missing.insert((interval, point), index);
            }
        }
        self.settled.retain(|(settled, _)| *settled > interval);
    }

    /// Reports the settlements that are still missing at the end of the view.
    pub(super) fn finish(&self, findings: &mut Findings) {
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
