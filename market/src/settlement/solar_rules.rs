//! What edition 10 changes in a settlement (docs/reference/rules/solar-sharing.md).

use bincode::{Decode, Encode};

use super::ParkTerms;
use crate::point::PointId;
use crate::units::Price;

/// The rules of one interval. The default is those of earlier editions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
pub struct SolarRules {
    /// Whether the edition applies.
    pub is_active: bool,
    /// Whether certificates also follow the solar energy that stays in the park without a trade.
    pub certifies_untraded: bool,
    /// The points that the park keeps out of the pool by default, in order. They do not bid for
    /// its price.
    pub non_bidders: Vec<PointId>,
    /// The points whose owners have left the pool, in order. They keep their certificates.
    pub withholders: Vec<PointId>,
    /// The plants that have a feed-in price of their own, in order of their points.
    pub feed_in: Vec<OwnFeedIn>,
}

/// A plant's own feed-in price.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct OwnFeedIn {
    /// The plant's point.
    pub point: PointId,
    /// The price, before it is limited to the park's prices.
    pub price: Price,
    /// Whether the plant asks this price in the pool. The landlord's asks the park's, because the
    /// landlord sets its price and could otherwise move the pool's.
    pub is_quoted: bool,
}

impl OwnFeedIn {
    /// A plant's price.
    pub fn new(point: PointId, price: Price, is_quoted: bool) -> OwnFeedIn {
        OwnFeedIn {
            point,
            price,
            is_quoted,
        }
    }
}

impl ParkTerms {
    /// fᵢ: a plant's `own` feed-in price within f0 and f, or f if it has none.
    pub fn feed_in_of(&self, own: Option<Price>) -> Price {
        own.map_or(self.feed_in, |price| {
            price.max(self.export).min(self.feed_in)
        })
    }
}

impl SolarRules {
    fn own(&self, point: PointId) -> Option<&OwnFeedIn> {
        let place = self.feed_in.binary_search_by_key(&point, |own| own.point);
        place.ok().map(|place| &self.feed_in[place])
    }

    /// The park's prices as they apply to one point.
    pub fn terms_of(&self, point: PointId, park: &ParkTerms) -> ParkTerms {
        ParkTerms {
            feed_in: park.feed_in_of(self.own(point).map(|own| own.price)),
            ..*park
        }
    }

    /// The price at which a point offers its solar energy in the pool.
    pub(super) fn ask(&self, point: PointId, park: &ParkTerms) -> Price {
        park.feed_in_of(
            self.own(point)
                .filter(|own| own.is_quoted)
                .map(|own| own.price),
        )
    }
}
