//! Runs a day-ahead auction, and applies the results to its orders and block orders.

use crate::joint::OpenBundle;
use crate::trading::price_index::Venue;
use crate::{Facts, State};
use wattle_formats::derived::{BundleState, Fact, JointInterval};
use wattle_formats::event::{OrderId, OrderItem};
use wattle_formats::hash::Hash;
use wattle_formats::registration::MarketMode;
use wattle_market::auction::Quote;
use wattle_market::interval::DeliveryInterval;
use wattle_market::joint::{
    Bundle, BundleClearing, IntervalOrders, JointClearing, Leg, clear_jointly,
    clear_jointly_clamped,
};
use wattle_market::order::Side;
use wattle_market::units::{Money, Price, WattHours};
use wattle_ordered::Map;

type OpenBundles = Map<OrderId, OpenBundle>;
/// A block order's draw and ID. The draw comes first, so it breaks ties between equal losses.
type TieBreakKey = (Hash, OrderId);
type DayAheadClearing = JointClearing<OrderId, TieBreakKey>;

impl State {
    /// Clears the local day that begins with `day`. Derives no facts if the day has no block orders
    /// and no eligible orders.
    pub(crate) fn clear_joint(&mut self, day: DeliveryInterval, facts: &mut Facts) {
        let course = self.joint.course.get_mut(&());
        let course = course.expect("a joint auction is due only after its activation");
        course.next = day.plus(DeliveryInterval::PER_DAY);

        let orders = self.joint_orders(day);
        let bundles: OpenBundles = self
            .joint
            .of_day(day)
            .map(|(id, bundle)| (*id, bundle.clone()))
            .collect();
        let count = |side: fn(&IntervalOrders<OrderId>) -> usize| {
            u32::try_from(orders.iter().map(side).sum::<usize>())
                .expect("a day has fewer than 2^32 orders")
        };
        let bids = count(|one| one.bids.len());
        let offers = count(|one| one.asks.len());
        if bundles.is_empty() && bids + offers == 0 {
            return;
        }

        // Exclude block orders with a leg in an interval that was halted after they were placed.
        let takes_part = |leg: &Leg| orders.iter().any(|one| one.interval == leg.interval);
        let is_fair = self.is_fair(day);
        let lot = |bundle: &OpenBundle| {
            if is_fair {
                self.lot(day, bundle.participant)
            } else {
                Hash::ZERO
            }
        };
        let taking_part: Vec<Bundle<TieBreakKey>> = bundles
            .iter()
            .filter(|(_, bundle)| bundle.legs.iter().all(takes_part))
            .map(|(id, bundle)| Bundle {
                id: (lot(bundle), *id),
                legs: bundle.legs.clone(),
                limit: bundle.limit,
            })
            .collect();

        let cleared = if self.pool_rule(day).is_metered() {
            clear_jointly_clamped(&orders, &taking_part)
        } else {
            clear_jointly(&orders, &taking_part)
        };

        let left_out = bundles.len() - taking_part.len();
        facts.push((None, summary(day, &cleared, bids, offers, left_out)));
        self.close_bundles(day, &bundles, &cleared, facts);
        self.fill_jointly(&cleared, facts);
    }

    /// The orders of every interval that takes part: those without a minimum and within the price
    /// bounds, where the market is neither halted nor continuous.
    fn joint_orders(&self, day: DeliveryInterval) -> Vec<IntervalOrders<OrderId>> {
        let intervals = (0..DeliveryInterval::PER_DAY).map(|count| day.plus(count));
        let trading = &self.trading;
        let intervals = intervals.filter(|interval| {
            !trading.halts.is_halted(*interval)
                && trading.modes.at(*interval) == MarketMode::CallAuction
        });

        intervals
            .map(|interval| {
                let quotes = |side: Side| -> Vec<Quote<OrderId>> {
                    let orders = self.orders.of_interval(interval).filter(|(id, order)| {
                        order.item.side == side
                            && self.orders.minimum(interval, id) == WattHours::ZERO
                            && trading.bounds.allow(&order.item)
                    });
                    orders
                        .map(|(id, order)| Quote {
                            key: *id,
                            quantity: order.item.quantity,
                            limit: order.item.limit,
                        })
                        .collect()
                };
                IntervalOrders {
                    interval,
                    neutral: self.neutral_price(interval),
                    asks: quotes(Side::Sell),
                    bids: quotes(Side::Buy),
                }
            })
            .collect()
    }

    /// The midpoint of the feed-in and shortfall prices, clamped to the price bounds.
    fn neutral_price(&self, interval: DeliveryInterval) -> Price {
        let feed_in = self.registry.terms_at(interval).feed_in;
        let shortfall = self.registry.shortfall_price(interval);
        let (floor, cap) = self.trading.bounds.at(interval);
        Price(feed_in.0 + (shortfall.0 - feed_in.0) / 2).clamp(floor, cap)
    }

    fn close_bundles(
        &mut self,
        day: DeliveryInterval,
        bundles: &OpenBundles,
        clearing: &DayAheadClearing,
        facts: &mut Facts,
    ) {
        let reckoned: Map<DeliveryInterval, Price> = clearing
            .intervals
            .iter()
            .map(|one| (one.interval, one.reckoned))
            .collect();
        let outcomes: Map<OrderId, &BundleClearing<TieBreakKey>> =
            clearing.bundles.iter().map(|one| (one.id.1, one)).collect();

        for (id, bundle) in bundles {
            self.joint.bundles.remove(&(day, *id));
            self.accounts.release(bundle.participant, bundle.reserved);

            let outcome = outcomes.get(id);
            let state = match outcome {
                Some(outcome) if outcome.accepted => BundleState::Accepted,
                Some(_) => BundleState::Rejected,
                None => BundleState::LeftOut,
            };
            let prices: Vec<Price> = match outcome {
                Some(_) => bundle
                    .legs
                    .iter()
                    .map(|leg| reckoned[&leg.interval])
                    .collect(),
                None => Vec::new(),
            };
            if state == BundleState::Accepted {
                self.book_block_order(bundle, &prices);
            }

            let fact = Fact::BundleClosed {
                bundle: *id,
                day,
                point: bundle.point,
                legs: bundle.legs.clone(),
                prices,
                limit: bundle.limit,
                state,
                cash: outcome.map(|outcome| outcome.cash),
                surplus: outcome.map(|outcome| outcome.surplus),
            };
            facts.push((Some(bundle.participant), fact));
        }
    }

    /// Adds an accepted block order's legs to its point's positions. Each leg takes collateral at
    /// its price, up to the total reserved for the order.
    fn book_block_order(&mut self, bundle: &OpenBundle, prices: &[Price]) {
        let mut held = bundle.reserved;
        for (leg, price) in bundle.legs.iter().zip(prices.iter().copied()) {
            let item = OrderItem {
                point: bundle.point,
                interval: leg.interval,
                side: leg.side,
                quantity: leg.quantity,
                limit: price,
            };
            let used = self.add_to_position(&item, leg.quantity, price, held);
            self.accounts.reserve_again(bundle.participant, used);
            held = Money(held.0 - used.0);
        }
    }

    fn fill_jointly(&mut self, clearing: &DayAheadClearing, facts: &mut Facts) {
        for one in &clearing.intervals {
            self.count_turnover(Venue::Auction, one.interval, one.price, one.volume);
            let Some(price) = one.price else {
                continue;
            };
            let mut fills: Vec<(OrderId, WattHours)> =
                one.asks.iter().chain(&one.bids).copied().collect();
            fills.sort_unstable_by_key(|(id, _)| *id);
            for (order, filled) in fills {
                let participant = self.orders.holder(one.interval, &order);
                let participant = participant.expect("only open orders take part");
                let item = self.fill_order(&(one.interval, order), filled, price);
                let fact = Fact::JointFilled {
                    order,
                    item,
                    filled,
                    price,
                };
                facts.push((Some(participant), fact));
            }
        }
    }
}

fn summary(
    day: DeliveryInterval,
    clearing: &DayAheadClearing,
    bids: u32,
    offers: u32,
    left_out: usize,
) -> Fact {
    let number = |count: usize| u32::try_from(count).expect("a day has at most 64 bundles");
    let bundles = || clearing.bundles.iter();
    let rejected = || bundles().filter(|bundle| !bundle.accepted);
    let profitable = rejected().filter(|bundle| bundle.surplus > Money::ZERO);
    let intervals = clearing.intervals.iter().filter_map(|one| {
        Some(JointInterval {
            interval: one.interval,
            price: one.price?,
            volume: one.volume,
            sold_in_bundles: one.sold_in_bundles,
            bought_in_bundles: one.bought_in_bundles,
        })
    });
    Fact::JointCleared {
        day,
        intervals: intervals.collect(),
        bids,
        offers,
        accepted: number(bundles().count() - rejected().count()),
        rejected: number(rejected().count()),
        profitable: number(profitable.count()),
        left_out: number(left_out),
        rounds: number(clearing.rounds),
    }
}
