//! An interval's final settlement, as changes to its initial settlement.

use crate::intervals::settled::{park_sums, sums};
use crate::intervals::{SettledInterval, SettledPoint};
use std::collections::BTreeMap;
use wattle_market::units::Money;

fn money<K>(sum: (K, i128)) -> Option<(K, Money)> {
    Some((sum.0, Money(i64::try_from(sum.1).ok()?)))
}

impl SettledInterval {
    /// Combines this final settlement with the `earlier` one, taking each point's latest line and
    /// the sum of the postings. `earlier` is `None` if the initial settlement was on hold.
    ///
    /// # Errors
    /// A description of the mismatch between the two settlements' leaves.
    pub(crate) fn on(&self, earlier: Option<&SettledInterval>) -> Result<SettledInterval, String> {
        let mut whole = SettledInterval {
            entry: self.entry,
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

        for (point, found) in &self.points {
            let before = whole.points.get(point);
            if before.map(|before| &before.line) != found.before.as_ref() {
                return Err(format!(
                    "the starting values in entry {} do not match the initial settlement",
                    found.entry
                ));
            }
            let earlier = before.iter().flat_map(|before| &before.postings);
            let both = sums(earlier.chain(&found.postings).copied());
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
