//! How reports show an interval that was settled before the metered market (rules.md, section 33).
//!
//! Its recorded baseline values solar energy at a capped feed-in price, and its received energy
//! includes what the grid supplied in place of undelivered sales. Reports use neither.

use crate::derived::Fact;
use std::collections::BTreeMap;
use wattle_market::interval::DeliveryInterval;
use wattle_market::settlement::{Account, PointSettlement, PostingKind};
use wattle_market::units::{Price, WattHours};

/// The park's figures for some intervals under the earlier market rules.
#[derive(Debug, Clone, Default)]
pub struct EarlierMarket {
    intervals: BTreeMap<DeliveryInterval, ParkFigures>,
}

#[derive(Debug, Clone, Copy, Default)]
struct ParkFigures {
    /// The feed-in price that the registrar set, if a cap may have lowered it.
    configured: Option<Price>,
    /// The feed-in price of the latest settlement.
    applied: Option<Price>,
    /// The wheeling charged on energy from the park's meters, and on grid energy.
    wheeling: [i128; 2],
}

impl EarlierMarket {
    /// Takes the intervals under the earlier rules, with the feed-in price set for each capped one.
    pub fn new(intervals: impl Iterator<Item = (DeliveryInterval, Option<Price>)>) -> Self {
        let figures = |configured| ParkFigures {
            configured,
            ..ParkFigures::default()
        };
        EarlierMarket {
            intervals: intervals.map(|(at, price)| (at, figures(price))).collect(),
        }
    }

    /// Reads a fact. It needs the park's fact of each of an interval's settlements, in order.
    pub fn read(&mut self, fact: &Fact) {
        if let Fact::IntervalSettled {
            interval,
            terms,
            postings,
            ..
        }
        | Fact::IntervalAdjusted {
            interval,
            terms,
            postings,
            ..
        } = fact
            && let Some(figures) = self.intervals.get_mut(interval)
        {
            figures.applied = Some(terms.feed_in);
            for (account, kind, amount) in postings {
                if *kind == PostingKind::Wheeling {
                    figures.wheeling[usize::from(*account == Account::Balancing)] +=
                        i128::from(amount.0);
                }
            }
        }
    }

    /// Corrects the baseline and the received energy of a point's latest settlement. Every buyer's
    /// received energy is reduced by the same proportion, which cannot be determined in a park
    /// without a wheeling charge.
    pub fn correct(&self, interval: DeliveryInterval, line: &mut PointSettlement) {
        let Some(figures) = self.intervals.get(&interval) else {
            return;
        };
        if let Some((configured, applied)) = figures.configured.zip(figures.applied) {
            let gap = configured.0.saturating_sub(applied.0).max(0);
            let withheld = line.green.surplus.0.saturating_mul(gap);
            line.grid_alone.0 = line.grid_alone.0.saturating_add(withheld);
        }
        let [metered, unmetered] = figures.wheeling;
        if metered >= 0 && unmetered > 0 {
            let part = i128::from(line.received.0).saturating_mul(metered) / (metered + unmetered);
            line.received = WattHours(part as i64).max(line.cancelled);
            line.pool_intake = line.pool_intake.min(line.received);
            line.forward_intake = WattHours(line.received.0 - line.pool_intake.0);
        }
    }
}
