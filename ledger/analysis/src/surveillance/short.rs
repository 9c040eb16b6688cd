//! Sellers who habitually fail to deliver. A pair can use this to share lower price tiers.

use serde::Serialize;
use wattle_formats::registration::ParticipantId;
use wattle_market::settlement::PointSettlement;

/// Undelivered sales are habitual from this many point-intervals on.
const INTERVALS_MIN: i128 = 8;

/// A participant's forward sales and how much of them was not delivered.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct ShortSeller {
    /// The seller.
    pub participant: ParticipantId,
    /// Point-intervals with a shortfall.
    pub intervals: i128,
    /// Net sales ahead of the pool, in Wh.
    pub sold_wh: i128,
    /// The undelivered part, in Wh.
    pub short_wh: i128,
}

impl ShortSeller {
    /// Adds a settlement line, or with sign −1 removes one that was adjusted.
    pub(super) fn count(&mut self, line: &PointSettlement, sign: i128) {
        self.intervals += sign * i128::from(line.tranches.short.0 > 0);
        self.sold_wh += sign * i128::from(line.contracted.0.max(0));
        self.short_wh += sign * i128::from(line.tranches.short.0);
    }

    /// Forecast errors rarely leave half of all sales undelivered.
    pub(super) fn is_habitual(&self) -> bool {
        self.intervals >= INTERVALS_MIN && 2 * self.short_wh >= self.sold_wh
    }
}
