//! Records about solar energy: a plant's rating and feed-in price, and a year's emission factor.

use super::{Audience, Record};
use crate::event::Action;
use crate::registration::{CarbonFactor, is_text};
use bincode::{Decode, Encode};
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::PRICE_MAX;
use wattle_market::point::PointId;
use wattle_market::units::Price;

/// A plant's rating, in place of the one that its point was registered with.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct PlantRating {
    /// The plant's point.
    pub point: PointId,
    /// The rating of its panels, in watts.
    pub watts: u32,
    /// The office's reason.
    pub reason: String,
}

impl PlantRating {
    /// A rating with its reason.
    pub fn new(point: PointId, watts: u32, reason: String) -> PlantRating {
        PlantRating {
            point,
            watts,
            reason,
        }
    }

    /// The action that records it.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::PLANT_RATING, self)
    }
}

/// A plant's own feed-in price. The ledger applies it from edition 10 on.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct FeedInPrice {
    /// The plant's point.
    pub point: PointId,
    /// The start of a month, or of the point.
    pub from: DeliveryInterval,
    /// The price. `None` returns the plant to the park's.
    pub price: Option<Price>,
    /// The registrar's reason, which the plant's owner sees if the change is backdated.
    pub reason: String,
}

impl FeedInPrice {
    /// The name under which the ledger reports a backdated price.
    pub const NAME: &str = "set_feed_in_price";

    /// A price with its reason.
    pub fn new(
        point: PointId,
        from: DeliveryInterval,
        price: Option<Price>,
        reason: String,
    ) -> FeedInPrice {
        FeedInPrice {
            point,
            from,
            price,
            reason,
        }
    }

    /// The action that records it.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::FEED_IN_PRICE, self)
    }
}

/// The emission factor with which the park's reports restate a whole year.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize)]
pub struct RestatedFactor {
    /// The year of the park's energy. The factor has its own data year.
    pub year: u16,
    /// The factor.
    pub factor: CarbonFactor,
}

impl RestatedFactor {
    /// A year's factor.
    pub fn new(year: u16, factor: CarbonFactor) -> RestatedFactor {
        RestatedFactor { year, factor }
    }

    /// The action that records it.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::RESTATED_FACTOR, self)
    }
}

impl Record {
    /// A [`PlantRating`].
    pub(crate) const PLANT_RATING: u16 = 23;
    /// A [`RestatedFactor`].
    pub(crate) const RESTATED_FACTOR: u16 = 25;
    /// A [`FeedInPrice`].
    pub const FEED_IN_PRICE: u16 = 26;

    /// The price in this record, if it is valid. Only the ledger's state says whether it applies.
    pub fn feed_in_price(&self) -> Option<FeedInPrice> {
        self.read_public(Record::FEED_IN_PRICE)
            .filter(|record: &FeedInPrice| {
                record
                    .price
                    .is_none_or(|price| (0..=PRICE_MAX).contains(&price.0))
                    && is_text(&record.reason)
            })
    }

    /// The rating in this record, if it is of that kind and valid.
    pub fn plant_rating(&self) -> Option<PlantRating> {
        self.read_public(Record::PLANT_RATING)
            .filter(|rating: &PlantRating| rating.watts > 0 && is_text(&rating.reason))
    }

    /// The factor in this record, if it is of that kind and valid.
    pub fn restated_factor(&self) -> Option<RestatedFactor> {
        self.read_public(Record::RESTATED_FACTOR)
            .filter(|restated: &RestatedFactor| {
                is_text(&restated.factor.name) && is_text(&restated.factor.source)
            })
    }
}
