//! The pass over the entries.

use crate::opening::Opening;
use crate::rules_in_force::RulesInForce;
use crate::surveillance::conduct::AcceptedOrder;
use crate::surveillance::grid::{GridPrices, TradedAt};
use crate::surveillance::influence::{Gate, OrderAtGate};
use crate::surveillance::unbacked::Pairs;
use crate::surveillance::{
    LATE_MS, REPEATED_MIN, RepeatedWithdrawals, SelfDealing, ShortSeller, Surveillance,
    SurveillanceError,
};
use crate::what_if::Period;
use std::collections::BTreeSet;
use wattle_formats::batch::SignedHeader;
use wattle_formats::books::Booking;
use wattle_formats::derived::{BundleState, Fact, TradeRole};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, OrderId, OrderItem, SignedEvent};
use wattle_formats::export::IndexedEntry;
use wattle_formats::hash::Hash;
use wattle_formats::holders::Holders;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{AffiliateGroupId, ParticipantId};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::limits::PRICE_MAX;
use wattle_market::order::Side;
use wattle_market::units::{Price, WattHours};
use wattle_ordered::Map;
use wattle_state::fairness::lot;
use wattle_state::trading::delegation::day_of;

/// How long after gate closure an interval is summarized. No gate closes later than this.
const KEPT_MS: u64 = 86_400_000;
/// How often to look for intervals to summarize.
const SUMMED_UP_EVERY_MS: u64 = 3_600_000;

/// A leg of what was traded for an interval.
#[derive(Debug, Clone, Copy)]
pub(super) struct Leg {
    pub(super) participant: ParticipantId,
    pub(super) side: Side,
    quantity: WattHours,
}

/// The state of the pass. An interval's data is dropped a day after its gate closure.
#[derive(Default)]
pub(super) struct Watch {
    pub(super) report: Surveillance,
    pub(super) period: Period,
    pub(super) now: Timestamp,
    summed_at: Timestamp,
    pub(super) holders: Holders,
    pub(super) orders: Map<OrderId, AcceptedOrder>,
    groups: Map<AffiliateGroupId, Vec<ParticipantId>>,
    rules: RulesInForce,
    /// Price floors and caps, by their first interval.
    bounds: Map<DeliveryInterval, (Price, Price)>,
    gates: Map<DeliveryInterval, Gate>,
    legs: Map<DeliveryInterval, Vec<Leg>>,
    pub(super) grid: Map<DeliveryInterval, GridPrices>,
    pub(super) traded_at: Map<DeliveryInterval, TradedAt>,
    /// The maker's leg of a continuous trade, until the taker's follows.
    maker: Option<(DeliveryInterval, Leg)>,
    /// Continuous trades, each of two legs.
    pairs: Map<DeliveryInterval, Vec<[Leg; 2]>>,
    sellers: Map<ParticipantId, ShortSeller>,
    unbacked: Pairs,
}

impl Watch {
    pub(super) fn new(opening: &Opening<'_>, period: Period) -> Watch {
        let genesis = opening.ledger.genesis();
        let state = opening.ledger.state();
        let groups = state.trading.affiliates.groups().iter();
        let report = Surveillance {
            park: genesis.body().name.clone(),
            utc_offset_minutes: genesis.body().utc_offset_minutes,
            ..Surveillance::default()
        };
        Watch {
            report,
            period,
            holders: opening.holders(),
            groups: groups.map(|(id, members)| (*id, members.clone())).collect(),
            rules: RulesInForce::active_in(state),
            bounds: state.trading.bounds.schedule().collect(),
            ..Watch::default()
        }
    }

    /// Extends the report's range to an interval with an accepted order.
    pub(super) fn extend_range(&mut self, interval: DeliveryInterval) {
        let report = &mut self.report;
        report.first = Some(report.first.map_or(interval, |first| first.min(interval)));
        report.last = Some(report.last.map_or(interval, |last| last.max(interval)));
    }

    pub(super) fn entry(&mut self, entry: &IndexedEntry) -> Result<(), SurveillanceError> {
        let malformed = |_| SurveillanceError::Malformed(entry.index);
        match &entry.entry {
            Entry::Genesis(_) | Entry::Seal { .. } | Entry::Voters { .. } | Entry::Recovery(_) => {}
            Entry::Batch { header, .. } => {
                self.now = SignedHeader::parse(header).map_err(malformed)?.body().time;
                self.sum_up(self.now);
            }
            Entry::Event { signed, outcome } => {
                let event = SignedEvent::parse(signed);
                let event = event.map_err(|_| SurveillanceError::Malformed(entry.index))?;
                self.order_event(event.body(), outcome);
                let body = event.body();
                for action in body.action.accepted(outcome) {
                    self.accepted(body.author, &action);
                }
            }
            Entry::Derived {
                participant, fact, ..
            } => self.fact(entry.index, *participant, fact),
        }
        Ok(())
    }

    fn accepted(&mut self, author: PublicKey, action: &Action) {
        self.holders.accept(author, action);
        self.rules.accept(action);
        match action {
            Action::SetAffiliates { group, members } => {
                self.groups.insert(*group, members.clone());
            }
            Action::SetPriceBounds { from, floor, cap } => {
                self.bounds.insert(*from, (*floor, *cap));
            }
            _ => {}
        }
    }

    fn fact(&mut self, entry: u64, participant: Option<ParticipantId>, fact: &Fact) {
        if let Booking::Point(run) = Booking::of(fact)
            && let Some(participant) = participant.filter(|_| self.period.contains(run.interval))
        {
            self.count_night(participant, &run);
            self.unbacked.count(participant, &run);
            let seller = self.sellers.entry(participant).or_default();
            seller.participant = participant;
            seller.count(run.line, 1);
            if let Some(before) = run.before {
                seller.count(before, -1);
            }
        }

        match fact {
            Fact::IntervalCleared {
                interval,
                price,
                volume,
                ..
            } if self.period.contains(*interval) => {
                let gate = Gate {
                    interval: *interval,
                    entry,
                    price: *price,
                    volume: *volume,
                    is_fair: self.rules.is_fair(*interval),
                    is_clamped: self.rules.is_metered(*interval),
                    orders: Map::new(),
                };
                self.gates.insert(*interval, gate);
                if let Some(price) = price {
                    self.traded_at(*interval, *price);
                }
            }
            Fact::PointSettled {
                interval, terms, ..
            } if self.traded_at.contains_key(interval) => {
                self.retailed_at(*interval, terms.retail);
            }
            Fact::IntervalSettled {
                interval, terms, ..
            } if self.traded_at.contains_key(interval) => {
                self.fed_in_at(*interval, terms.feed_in);
            }
            Fact::OrderClosed {
                order,
                item,
                filled,
                ..
            } => self.closed(participant, order, item, *filled),
            Fact::OrderMatched {
                order,
                item,
                filled,
                role,
                price,
            } => {
                if self.period.contains(item.interval) {
                    self.traded_at(item.interval, *price);
                }
                self.matched(participant, order, item, *filled, *role);
            }
            Fact::JointFilled {
                order,
                item,
                filled,
                ..
            } => {
                self.record_fill(order, *filled);
                self.leg(participant, item.interval, item.side, *filled);
            }
            Fact::BundleClosed {
                legs,
                state: BundleState::Accepted,
                ..
            } => {
                for leg in legs {
                    self.leg(participant, leg.interval, leg.side, leg.quantity);
                }
            }
            Fact::RemainderCancelled { order, .. } => self.remainder_gone(order),
            Fact::AuctionHalted { interval, .. } if self.period.contains(*interval) => {
                self.report.halted.insert(*interval);
            }
            Fact::SettlementHeld { interval, .. } | Fact::RunHeld { interval, .. }
                if self.period.contains(*interval) =>
            {
                self.report.held.insert(*interval);
            }
            Fact::IntervalAdjusted { interval, .. } => {
                self.report.held.remove(interval);
            }
            _ => {}
        }
    }

    fn closed(
        &mut self,
        participant: Option<ParticipantId>,
        order: &OrderId,
        item: &OrderItem,
        filled: WattHours,
    ) {
        let Some(participant) = participant else {
            return;
        };
        let placed = self.orders.get(order);
        let at_gate = OrderAtGate {
            participant,
            lot: self.lot(item.interval, participant),
            item: *item,
            filled,
            minimum: placed.map_or(WattHours::ZERO, |placed| placed.minimum),
            is_late: placed.is_some_and(AcceptedOrder::is_late),
        };
        if let Some(gate) = self.gates.get_mut(&item.interval) {
            gate.orders.insert(*order, at_gate);
        }
        self.record_fill(order, filled);
        self.leg(Some(participant), item.interval, item.side, filled);
    }

    /// The draw that breaks ties between equal orders. Affiliates share the draw of their group's
    /// first member, as of gate closure.
    fn lot(&self, interval: DeliveryInterval, participant: ParticipantId) -> Hash {
        if !self.rules.is_fair(interval) {
            return Hash::ZERO;
        }
        let mut groups = self.groups.values();
        let group = groups.find(|members| members.contains(&participant));
        let first = group.and_then(|members| members.first());
        lot(interval, *first.unwrap_or(&participant))
    }

    fn leg(
        &mut self,
        participant: Option<ParticipantId>,
        interval: DeliveryInterval,
        side: Side,
        quantity: WattHours,
    ) {
        if let Some(participant) = participant
            && quantity > WattHours::ZERO
            && self.period.contains(interval)
        {
            let leg = Leg {
                participant,
                side,
                quantity,
            };
            self.legs.entry(interval).or_default().push(leg);
            let row = self.report.conduct.entry(participant).or_default();
            row.traded_wh += i128::from(quantity.0);
        }
    }

    fn matched(
        &mut self,
        participant: Option<ParticipantId>,
        order: &OrderId,
        item: &OrderItem,
        filled: WattHours,
        role: TradeRole,
    ) {
        let Some(participant) = participant else {
            return;
        };
        self.record_fill(order, filled);
        self.leg(Some(participant), item.interval, item.side, filled);
        let leg = Leg {
            participant,
            side: item.side,
            quantity: filled,
        };
        match (role, self.maker.take()) {
            (TradeRole::Maker, _) => self.maker = Some((item.interval, leg)),
            (TradeRole::Taker, Some((interval, maker))) if interval == item.interval => {
                if self.period.contains(interval) {
                    self.pairs.entry(interval).or_default().push([maker, leg]);
                }
            }
            (TradeRole::Taker, _) => {}
        }
    }

    /// Once an hour, summarizes the intervals whose gates closed at least `KEPT_MS` ago.
    fn sum_up(&mut self, now: Timestamp) {
        // Clock hours make the result independent of where the export starts.
        if now.0 / SUMMED_UP_EVERY_MS == self.summed_at.0 / SUMMED_UP_EVERY_MS {
            return;
        }
        self.summed_at = now;

        let is_over =
            |interval: DeliveryInterval| interval.gate_closure().plus_millis(KEPT_MS) <= now;
        while let Some((interval, _)) = self.legs.first_key_value()
            && is_over(*interval)
        {
            let (interval, legs) = self.legs.pop_first().expect("it was just there");
            self.traded(interval, &legs);
            self.compare_with_grid(interval, &legs);
        }
        while let Some((interval, _)) = self.gates.first_key_value()
            && is_over(*interval)
        {
            let (_, gate) = self.gates.pop_first().expect("it was just there");
            self.auction(&gate);
        }

        let over: Vec<OrderId> = self
            .orders
            .iter()
            .filter(|(_, order)| is_over(order.item.interval))
            .map(|(id, _)| *id)
            .collect();
        let over: Vec<(OrderId, AcceptedOrder)> = over
            .iter()
            .filter_map(|id| Some((*id, self.orders.remove(id)?)))
            .collect();
        self.withdrawn(over.iter().map(|(_, order)| order));
        self.list_withdrawals(&over);
    }

    fn traded(&mut self, interval: DeliveryInterval, legs: &[Leg]) {
        let day = day_of(interval, self.report.utc_offset_minutes);
        for leg in legs {
            let participant = leg.participant;
            let side = leg.side;
            self.report.traded.count(participant, side, leg.quantity);
            let of_day = self.report.days.entry(day).or_default();
            of_day.count(participant, side, leg.quantity);
        }
        // Continuous trades have counterparties, but auction fills do not.
        let pairs = self.pairs.remove(&interval);
        for (group, members) in &self.groups {
            let is_of = |leg: &&Leg| members.contains(&leg.participant);
            let mut row = SelfDealing {
                interval,
                group: *group,
                sold: WattHours::ZERO,
                bought: WattHours::ZERO,
                between: WattHours::ZERO,
                sellers: BTreeSet::new(),
                buyers: BTreeSet::new(),
                is_continuous: pairs.is_some(),
            };
            if let Some(pairs) = &pairs {
                let between = pairs
                    .iter()
                    .filter(|pair| pair.iter().all(|leg| is_of(&leg)));
                between.flatten().for_each(|leg| count(&mut row, leg));
            } else {
                legs.iter()
                    .filter(is_of)
                    .for_each(|leg| count(&mut row, leg));
            }
            row.between = row.sold.min(row.bought);
            if row.between > WattHours::ZERO {
                self.report.self_dealing.push(row);
            }
        }
    }

    fn auction(&mut self, gate: &Gate) {
        let bounds = self.bounds.range(..=gate.interval).next_back();
        let (floor, cap) = bounds.map_or((Price::ZERO, Price(PRICE_MAX)), |(_, row)| *row);
        self.report.auctions += 1;
        match gate.influences(|item| (floor..=cap).contains(&item.limit)) {
            Ok(influences) => self.report.influences.extend(influences),
            Err(difference) => self.report.differences.push(difference),
        }
    }

    fn withdrawn<'a>(&mut self, orders: impl Iterator<Item = &'a AcceptedOrder>) {
        let mut again: Map<_, (u64, WattHours)> = Map::new();
        for order in orders {
            let item = &order.item;
            let key = (item.interval, order.participant, item.point, item.side);
            let row = again.entry(key).or_default();
            row.1.0 = row.1.0.saturating_add(order.traded.0);

            let Some(at) = order.withdrawn_at else {
                continue;
            };
            row.0 += 1;
            let conduct = self.report.conduct.entry(order.participant).or_default();
            conduct.withdrawn += 1;
            conduct.withdrawn_wh += i128::from(item.quantity.0);
            if at.plus_millis(LATE_MS) >= item.interval.firm_from() {
                conduct.withdrawn_late += 1;
                conduct.withdrawn_late_wh += i128::from(item.quantity.0);
            }
        }

        for ((interval, participant, point, side), (withdrawn, traded)) in again {
            if withdrawn >= REPEATED_MIN {
                self.report.repeated.push(RepeatedWithdrawals {
                    participant,
                    interval,
                    point,
                    side,
                    withdrawn,
                    traded,
                });
            }
        }
    }

    pub(super) fn report(mut self) -> Surveillance {
        self.sum_up(Timestamp(u64::MAX));
        self.report.names = self.holders.names();
        self.report.short_sellers = self
            .sellers
            .values()
            .copied()
            .filter(ShortSeller::is_habitual)
            .collect();
        self.report.unbacked_pairs = self.unbacked.repeated();
        self.report.night_generation.retain(|_, wh| *wh >= 1_000);
        self.report.traded.finish();
        for day in self.report.days.values_mut() {
            day.finish();
        }
        self.report
    }
}

fn count(row: &mut SelfDealing, leg: &Leg) {
    let (sum, members) = match leg.side {
        Side::Sell => (&mut row.sold, &mut row.sellers),
        Side::Buy => (&mut row.bought, &mut row.buyers),
    };
    sum.0 = sum.0.saturating_add(leg.quantity.0);
    members.insert(leg.participant);
}
