//! The day-ahead auction, which clears a day's intervals jointly to support block orders.
//!
//! A *block order* ([`Bundle`]) is an all-or-nothing list of legs, each buying or selling in one
//! interval: for example, a battery's noon purchase and evening sale, or a mill's production run.
//! Instead of a price per leg it has one *limit*, the minimum net cash of all legs. The optimal set
//! of block orders is hard to compute and cannot be checked by hand, so a bounded loop removes one
//! block order per round instead.
//!
//! Within an interval, legs are price takers with priority over all simple orders. To prevent queue
//! jumping, each leg is valued at the limit of the best unfilled order on its side, if that is less
//! favorable than the clearing price. Accepted block orders settle at the clearing price, which is
//! never worse.
//!
//! A removed block order is never reinstated, even if a later round could fill it. It may therefore
//! be rejected though profitable (paradoxically rejected), which the result reports.

mod quarter;

use wattle_ordered::Map;

use crate::auction::Quote;
use crate::interval::DeliveryInterval;
use crate::limits::{BUNDLE_ENERGY_MAX_WH, BUNDLE_LEGS_MAX, BUNDLES_MAX};
use crate::order::Side;
use crate::units::{Money, Price, WattHours};
use quarter::{IntervalAuction, RoundResult};

/// The simple orders of one interval.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IntervalOrders<K> {
    /// The interval.
    pub interval: DeliveryInterval,
    /// The fallback price when the orders do not determine one.
    pub neutral: Price,
    /// Orders to sell.
    pub asks: Vec<Quote<K>>,
    /// Orders to buy.
    pub bids: Vec<Quote<K>>,
}

/// One interval of a block order.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    bincode::Encode,
    bincode::Decode,
    serde::Serialize,
    serde::Deserialize,
)]
pub struct Leg {
    /// The interval.
    pub interval: DeliveryInterval,
    /// Buy or sell.
    pub side: Side,
    /// The quantity, which must be positive.
    pub quantity: WattHours,
}

/// A block order, whose legs fill completely or not at all.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bundle<B> {
    /// Identifies the block order and breaks ties between equal losses. To break ties by a draw,
    /// use an ID that sorts by the draw first.
    pub id: B,
    /// The legs, at most one per interval.
    pub legs: Vec<Leg>,
    /// The minimum net cash of all legs: sales minus purchases. A negative limit caps the payment.
    pub limit: Money,
}

/// One interval's result in the day-ahead auction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IntervalClearing<K> {
    /// The interval.
    pub interval: DeliveryInterval,
    /// The price of every fill and leg, or `None` if nothing traded.
    pub price: Option<Price>,
    /// The price for valuing block orders: `price`, or the neutral price if nothing traded.
    pub reckoned: Price,
    /// The energy that changed hands, legs included.
    pub volume: WattHours,
    /// The part of the volume that block orders sold.
    pub sold_in_bundles: WattHours,
    /// The part of the volume that block orders bought.
    pub bought_in_bundles: WattHours,
    /// The nonzero quantity sold by each ask, sorted by key.
    pub asks: Vec<(K, WattHours)>,
    /// The nonzero quantity bought by each bid, sorted by key.
    pub bids: Vec<(K, WattHours)>,
}

/// A block order's result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BundleClearing<B> {
    /// The block order.
    pub id: B,
    /// Whether all its legs are filled. If not, none is.
    pub accepted: bool,
    /// Its net cash at the final prices, using the neutral price for intervals without trades.
    pub cash: Money,
    /// `cash` minus the limit. A rejected block order with a positive surplus would have
    /// been profitable.
    pub surplus: Money,
}

/// A day-ahead auction's result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JointClearing<K, B> {
    /// Every interval, in order.
    pub intervals: Vec<IntervalClearing<K>>,
    /// Every block order, by its id.
    pub bundles: Vec<BundleClearing<B>>,
    /// The number of clearing rounds, which is the number of removed block orders plus one.
    pub rounds: usize,
}

/// Clears a day.
///
/// 1. Clear every interval with the legs of the block orders that are left.
/// 2. A block order is *stuck* if it has a leg on a side of an interval whose legs cannot all be
///    filled. Its *loss* is its limit less its net cash. Each leg is valued at the clearing price
///    or at the limit of the best incompletely filled order on its side, whichever is worse for it.
/// 3. If any block orders are stuck, remove the stuck one with the greatest loss, even if negative.
///    Otherwise, remove the block order with the greatest positive loss, or stop if there is none.
///    A tie removes the greatest ID. Go to 1.
///
/// The price of an interval lies midway between the last filled limits of both sides, as in
/// [`clear`](crate::auction::clear). Where legs trade and no simple order of a side is filled,
/// the neutral price stands for its limit, or the other side's limit if that is beyond it.
///
/// The result does not depend on the order of any input list.
///
/// # Panics
/// Where [`clear`](crate::auction::clear) does, and on inputs that the ledger rejects:
/// * more than [`BUNDLES_MAX`] block orders, or duplicate block order IDs
/// * a block order with no legs, over [`BUNDLE_LEGS_MAX`] legs, or over [`BUNDLE_ENERGY_MAX_WH`]
/// * a leg without a positive quantity, or in an interval that is missing from `orders`
/// * two legs of one block order, or two entries of `orders`, for the same interval
pub fn clear_jointly<K: Ord + Clone, B: Ord + Clone>(
    orders: &[IntervalOrders<K>],
    bundles: &[Bundle<B>],
) -> JointClearing<K, B> {
    clear_day(orders, bundles, false)
}

/// Clears a day as [`clear_jointly`] does, but keeps each interval's price between the highest bid
/// and the lowest offer that are not completely filled (rules.md, section 33).
///
/// # Panics
/// Where [`clear_jointly`] does.
pub fn clear_jointly_clamped<K: Ord + Clone, B: Ord + Clone>(
    orders: &[IntervalOrders<K>],
    bundles: &[Bundle<B>],
) -> JointClearing<K, B> {
    clear_day(orders, bundles, true)
}

fn clear_day<K: Ord + Clone, B: Ord + Clone>(
    orders: &[IntervalOrders<K>],
    bundles: &[Bundle<B>],
    is_clamped: bool,
) -> JointClearing<K, B> {
    let mut quarters: Map<DeliveryInterval, IntervalAuction<K>> = Map::new();
    for of_interval in orders {
        let twice = quarters.insert(
            of_interval.interval,
            IntervalAuction::new(of_interval, is_clamped),
        );
        assert!(twice.is_none(), "an interval's orders stand in one list");
    }

    let mut by_id: Vec<&Bundle<B>> = bundles.iter().collect();
    by_id.sort_by(|one, other| one.id.cmp(&other.id));
    check(&by_id);
    for leg in by_id.iter().flat_map(|bundle| &bundle.legs) {
        count(&mut quarters, leg, 1);
    }

    let mut found: Map<DeliveryInterval, RoundResult> = quarters
        .iter()
        .map(|(interval, quarter)| (*interval, quarter.clear()))
        .collect();
    let mut left = by_id.clone();
    let mut rounds = 1;
    while let Some(worst) = worst(&left, &found) {
        let gone = left.remove(worst);
        for leg in &gone.legs {
            count(&mut quarters, leg, -1);
            // Only the removed block order's intervals need to be cleared again.
            found.insert(leg.interval, quarters[&leg.interval].clear());
        }
        rounds += 1;
    }

    let is_left = |id: &B| left.binary_search_by(|bundle| bundle.id.cmp(id)).is_ok();
    let price = |leg: &Leg| found[&leg.interval].reckoned;
    JointClearing {
        bundles: by_id
            .iter()
            .map(|bundle| {
                let cash = net_cash(bundle, price);
                BundleClearing {
                    id: bundle.id.clone(),
                    accepted: is_left(&bundle.id),
                    cash: money(cash),
                    surplus: money(cash - i128::from(bundle.limit.0)),
                }
            })
            .collect(),
        intervals: quarters
            .iter()
            .map(|(interval, quarter)| quarter.settle(&found[interval]))
            .collect(),
        rounds,
    }
}

fn check<B: Ord>(by_id: &[&Bundle<B>]) {
    assert!(
        by_id.len() <= BUNDLES_MAX,
        "a day has a bounded number of bundles"
    );
    assert!(
        by_id.windows(2).all(|pair| pair[0].id < pair[1].id),
        "a bundle has an id of its own"
    );

    for bundle in by_id {
        let legs = &bundle.legs;
        assert!(
            (1..=BUNDLE_LEGS_MAX).contains(&legs.len()),
            "a bundle has a leg, and not more than a day has intervals"
        );
        assert!(
            legs.iter().all(|leg| leg.quantity.0 > 0),
            "a leg trades something"
        );

        let mut intervals: Vec<DeliveryInterval> = legs.iter().map(|leg| leg.interval).collect();
        intervals.sort_unstable();
        assert!(
            intervals.windows(2).all(|pair| pair[0] < pair[1]),
            "a bundle has one leg in an interval"
        );

        let energy: i128 = legs.iter().map(|leg| i128::from(leg.quantity.0)).sum();
        assert!(
            energy <= i128::from(BUNDLE_ENERGY_MAX_WH),
            "limits bound the energy of a bundle"
        );
    }
}

/// Adds a leg to its interval's totals, or subtracts it if `sign` is -1.
fn count<K>(quarters: &mut Map<DeliveryInterval, IntervalAuction<K>>, leg: &Leg, sign: i128) {
    let quarter = quarters
        .get_mut(&leg.interval)
        .expect("a bundle has legs only in intervals that are cleared");
    let energy = sign * i128::from(leg.quantity.0);
    match leg.side {
        Side::Sell => quarter.selling += energy,
        Side::Buy => quarter.buying += energy,
    }
}

fn net_cash<B>(bundle: &Bundle<B>, price: impl Fn(&Leg) -> Price) -> i128 {
    let cash = |leg: &Leg| {
        let amount = i128::from(leg.quantity.0) * i128::from(price(leg).0);
        match leg.side {
            Side::Sell => amount,
            Side::Buy => -amount,
        }
    };
    bundle.legs.iter().map(cash).sum()
}

fn money(amount: i128) -> Money {
    Money(i64::try_from(amount).expect("limits bound the cash of a bundle"))
}

/// The index of the next block order to remove, if any.
fn worst<B: Ord>(left: &[&Bundle<B>], found: &Map<DeliveryInterval, RoundResult>) -> Option<usize> {
    let ranked = left.iter().enumerate().map(|(place, bundle)| {
        let legs = &mut bundle.legs.iter();
        let stuck = legs.any(|leg| found[&leg.interval].stuck == Some(leg.side));
        let reckoned = net_cash(bundle, |leg| match leg.side {
            Side::Sell => found[&leg.interval].sale,
            Side::Buy => found[&leg.interval].purchase,
        });
        // Block orders are sorted by ID, so a tie removes the greatest ID.
        (stuck, i128::from(bundle.limit.0) - reckoned, place)
    });
    let (stuck, loss, place) = ranked.max()?;
    (stuck || loss > 0).then_some(place)
}
