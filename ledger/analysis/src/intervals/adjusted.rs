//! An interval's final settlement, as changes to its initial settlement.

use crate::intervals::settled::{park_sums, sums};
use crate::intervals::{SettledInterval, SettledPoint};
use std::collections::BTreeMap;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::settlement::{Account, ParkTerms, PointSettlement, PostingKind};
use wattle_market::units::{Money, Price, WattHours};

/// One point's leaf of a final settlement. Unchanged points have none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AdjustedPoint {
    /// The previous line as recorded in the leaf, or `None` if initial settlement was on hold.
    pub before: Option<PointSettlement>,
    /// The final line. Its postings are the differences from the initial settlement.
    pub found: SettledPoint,
}

/// The leaves of one interval's final run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AdjustedInterval {
    /// Index of the park's leaf.
    pub entry: u64,
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The park's pinned prices.
    pub terms: ParkTerms,
    /// The pool's price in this run.
    pub pool_price: Option<Price>,
    /// Watt-hours matched in the pool in this run.
    pub pool_volume: WattHours,
    /// Differences to the park's own accounts.
    pub postings: Vec<(Account, PostingKind, Money)>,
    /// The points whose figures differ.
    pub points: BTreeMap<PointId, AdjustedPoint>,
    /// The contract deliveries of the points for which they differ.
    pub supplied: BTreeMap<PointId, Vec<SupplyDelivery>>,
}

fn money<K>(sum: (K, i128)) -> Option<(K, Money)> {
    Some((sum.0, Money(i64::try_from(sum.1).ok()?)))
}

impl AdjustedInterval {
    /// Combines both settlements, taking each point's latest line and the sum of the postings.
    /// `earlier` is `None` if the initial settlement was on hold.
    ///
    /// # Errors
    /// A description of the mismatch between the two settlements' leaves.
    pub(crate) fn on(&self, earlier: Option<&SettledInterval>) -> Result<SettledInterval, String> {
        let mut whole = SettledInterval {
            entry: self.entry,
            first_entry: earlier.map_or(self.entry, |earlier| earlier.first_entry),
            interval: self.interval,
            terms: self.terms,
            pool_price: self.pool_price,
            pool_volume: self.pool_volume,
            postings: self.postings.clone(),
            points: earlier.map_or_else(BTreeMap::new, |earlier| earlier.points.clone()),
            supplied: earlier.map_or_else(BTreeMap::new, |earlier| earlier.supplied.clone()),
        };
        whole.supplied.extend(self.supplied.clone());

        let overflow = || "a posting overflows 64 bits".to_owned();
        if let Some(earlier) = earlier {
            let both = park_sums(earlier.postings.iter().chain(&self.postings));
            let both: Option<Vec<_>> = both.into_iter().map(money).collect();
            let both = both.ok_or_else(overflow)?;
            let posting = |((kind, account), amount)| (account, kind, amount);
            whole.postings = both.into_iter().map(posting).collect();
        }

        for (point, adjusted) in &self.points {
            let found = &adjusted.found;
            let before = whole.points.get(point);
            if before.map(|before| &before.line) != adjusted.before.as_ref() {
                return Err(format!(
                    "the starting values in entry {} do not match the initial settlement",
                    found.entry
                ));
            }
            let earlier = before.iter().flat_map(|before| &before.postings);
            let both = sums(earlier.chain(&found.postings));
            let both: Option<Vec<_>> = both.into_iter().map(money).collect();
            let settled = SettledPoint {
                postings: both.ok_or_else(overflow)?,
                ..found.clone()
            };
            whole.points.insert(*point, settled);
        }
        Ok(whole)
    }
}
