//! Checks day-ahead auctions from their leaves, using only comparisons and sums.
//!
//! All leaves of an auction are in one batch: the interval results, then the block orders, then the
//! filled orders.

use crate::claim::{Claim, Findings};
use crate::replay::Leaf;
use wattle_formats::derived::{BundleState, Fact, JointInterval};
use wattle_formats::entry::Entry;
use wattle_formats::event::OrderItem;
use wattle_market::interval::DeliveryInterval;
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::units::{Money, Price, WattHours};
use wattle_ordered::Map;

/// An interval's reported result, and the sums of its block orders and orders.
#[derive(Debug, Clone, Copy)]
struct IntervalSums {
    told: JointInterval,
    sold: i128,
    bought: i128,
    sold_in_bundles: i128,
    bought_in_bundles: i128,
}

/// The number of block orders with each outcome.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Counts {
    accepted: u32,
    rejected: u32,
    profitable: u32,
    left_out: u32,
}

/// One auction.
#[derive(Debug)]
struct Day {
    index: u64,
    intervals: Map<DeliveryInterval, IntervalSums>,
    told: Counts,
    counted: Counts,
}

/// The values in a block order's leaf.
struct BlockOrderResult<'a> {
    legs: &'a [Leg],
    prices: &'a [Price],
    limit: Money,
    state: BundleState,
    cash: Option<Money>,
    surplus: Option<Money>,
}

/// Checks the day-ahead auctions of one complete batch.
pub(crate) fn check_batch(leaves: &[Leaf], findings: &mut Findings) {
    let mut days: Map<DeliveryInterval, Day> = Map::new();
    let mut is_sound = true;
    for leaf in leaves {
        let Entry::Derived { fact, .. } = &leaf.entry else {
            continue;
        };
        if let Err(reason) = take(&mut days, leaf.index, fact) {
            findings.fail(Claim::Trades, Some(leaf.index), reason);
            is_sound = false;
        }
    }
    // An invalid leaf would make every sum wrong, so only that leaf is reported.
    if !is_sound {
        return;
    }
    for day in days.values() {
        if let Err(reason) = day.check() {
            findings.fail(Claim::Trades, Some(day.index), reason);
        }
    }
}

fn take(
    days: &mut Map<DeliveryInterval, Day>,
    index: u64,
    fact: &Fact,
) -> Result<(), &'static str> {
    match fact {
        Fact::JointCleared {
            day,
            intervals,
            accepted,
            rejected,
            profitable,
            left_out,
            rounds,
            ..
        } => {
            let told = Counts {
                accepted: *accepted,
                rejected: *rejected,
                profitable: *profitable,
                left_out: *left_out,
            };
            let one = Day::from_summary(index, *day, intervals, told)?;
            // Each round except the last rejects one block order.
            if rejected.checked_add(1) != Some(*rounds) || days.insert(*day, one).is_some() {
                return Err("the day-ahead auction has an invalid round count or day");
            }
            Ok(())
        }
        Fact::BundleClosed {
            day,
            legs,
            prices,
            limit,
            state,
            cash,
            surplus,
            ..
        } => {
            let day = days
                .get_mut(day)
                .ok_or("the block order does not belong to an auction")?;
            day.bundle(&BlockOrderResult {
                legs,
                prices,
                limit: *limit,
                state: *state,
                cash: *cash,
                surplus: *surplus,
            })
        }
        Fact::JointFilled {
            item,
            filled,
            price,
            ..
        } => {
            let day = days.range_mut(..=item.interval).next_back();
            let (_, day) = day.ok_or("the order does not belong to an auction")?;
            day.order(item, *filled, *price)
        }
        _ => Ok(()),
    }
}

impl Day {
    fn from_summary(
        index: u64,
        day: DeliveryInterval,
        intervals: &[JointInterval],
        told: Counts,
    ) -> Result<Day, &'static str> {
        let is_within = |one: &JointInterval| {
            one.interval >= day && one.interval < day.plus(DeliveryInterval::PER_DAY)
        };
        let ascending = intervals
            .windows(2)
            .all(|pair| pair[0].interval < pair[1].interval);
        if !ascending || !intervals.iter().all(is_within) {
            return Err("the day-ahead auction's intervals do not match its delivery day");
        }
        let row = |one: &JointInterval| IntervalSums {
            told: *one,
            sold: 0,
            bought: 0,
            sold_in_bundles: 0,
            bought_in_bundles: 0,
        };
        Ok(Day {
            index,
            intervals: intervals
                .iter()
                .map(|one| (one.interval, row(one)))
                .collect(),
            told,
            counted: Counts::default(),
        })
    }

    fn order(
        &mut self,
        item: &OrderItem,
        filled: WattHours,
        price: Price,
    ) -> Result<(), &'static str> {
        let row = self.intervals.get_mut(&item.interval);
        let row = row.ok_or("the order was filled in an interval with no trades")?;
        let is_within = match item.side {
            Side::Sell => price >= item.limit,
            Side::Buy => price <= item.limit,
        };
        if price != row.told.price || !is_within {
            return Err(
                "the fill price differs from the clearing price or violates the order's limit",
            );
        }
        if filled.0 <= 0 || filled > item.quantity {
            return Err("the fill exceeds the order's quantity");
        }
        match item.side {
            Side::Sell => row.sold += i128::from(filled.0),
            Side::Buy => row.bought += i128::from(filled.0),
        }
        Ok(())
    }

    fn bundle(&mut self, result: &BlockOrderResult) -> Result<(), &'static str> {
        let count = match result.state {
            BundleState::Accepted => &mut self.counted.accepted,
            BundleState::Rejected => &mut self.counted.rejected,
            BundleState::LeftOut => &mut self.counted.left_out,
        };
        *count = count.saturating_add(1);

        let (cash, surplus) = match (result.state, result.cash, result.surplus) {
            (BundleState::LeftOut, None, None) if result.prices.is_empty() => return Ok(()),
            (BundleState::Accepted | BundleState::Rejected, Some(cash), Some(surplus)) => {
                (i128::from(cash.0), i128::from(surplus.0))
            }
            _ => {
                return Err(
                    "the block order's prices, amount and surplus are inconsistent with its status",
                );
            }
        };
        if surplus != cash - i128::from(result.limit.0) {
            return Err("the block order's surplus does not equal its amount minus its limit");
        }
        if self.cash(result) != Some(cash) {
            return Err("the block order's amount does not match the clearing prices");
        }

        if result.state == BundleState::Rejected {
            self.counted.profitable += u32::from(surplus > 0);
            return Ok(());
        }
        if surplus < 0 {
            return Err("the block order was accepted without meeting its limit");
        }

        for leg in result.legs {
            let row = self.intervals.get_mut(&leg.interval);
            let row = row.ok_or("the block order was accepted in an interval with no trades")?;
            let quantity = i128::from(leg.quantity.0);
            let (sum, in_bundles) = match leg.side {
                Side::Sell => (&mut row.sold, &mut row.sold_in_bundles),
                Side::Buy => (&mut row.bought, &mut row.bought_in_bundles),
            };
            *sum += quantity;
            *in_bundles += quantity;
        }
        Ok(())
    }

    /// The net cash of a block order's legs, or `None` if a leg's price differs from its
    /// interval's. The replay checks the neutral price of intervals without trades.
    fn cash(&self, result: &BlockOrderResult) -> Option<i128> {
        if result.legs.len() != result.prices.len() {
            return None;
        }
        let mut cash = 0;
        for (leg, price) in result.legs.iter().zip(result.prices) {
            let told = self.intervals.get(&leg.interval);
            if told.is_some_and(|row| row.told.price != *price) {
                return None;
            }
            let amount = i128::from(leg.quantity.0) * i128::from(price.0);
            cash += match leg.side {
                Side::Sell => amount,
                Side::Buy => -amount,
            };
        }
        Some(cash)
    }

    fn check(&self) -> Result<(), String> {
        for row in self.intervals.values() {
            let told = &row.told;
            let volume = i128::from(told.volume.0);
            if volume <= 0 || (row.sold, row.bought) != (volume, volume) {
                let sold = row.sold;
                let bought = row.bought;
                return Err(format!(
                    "{sold} Wh were sold and {bought} Wh bought day-ahead in {}, but {volume} Wh \
                     are reported",
                    told.interval
                ));
            }
            let in_bundles = (
                i128::from(told.sold_in_bundles.0),
                i128::from(told.bought_in_bundles.0),
            );
            if (row.sold_in_bundles, row.bought_in_bundles) != in_bundles {
                return Err(format!(
                    "the block orders do not sum to the volume reported for {}",
                    told.interval
                ));
            }
        }
        if self.told != self.counted {
            return Err(
                "the number of block orders does not match the day-ahead auction result".to_owned(),
            );
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
