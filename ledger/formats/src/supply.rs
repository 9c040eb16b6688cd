//! Pay-as-produced solar contracts (docs/reference/rules/billing-contracts.md).

use crate::limits::{NOTICE_DAYS_MAX, SUPPLY_BUYERS_MAX};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::PRICE_MAX;
use wattle_market::point::PointId;
use wattle_market::resale::WHOLE_BP;
use wattle_market::settlement::supply::{Sharing, Supply, SupplyPrice};
use wattle_market::units::Price;

/// The terms on which a plant's owner offers its output.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct SupplyOffer {
    /// The plant's point.
    pub plant: PointId,
    /// 1 to 64 points in ascending order, each with a positive key. Keys are relative weights.
    pub buyers: Vec<(PointId, u32)>,
    /// The first interval.
    pub from: DeliveryInterval,
    /// The first interval after the term.
    pub until: DeliveryInterval,
    /// The notice period.
    pub notice_days: u16,
    /// How output is divided.
    pub sharing: Sharing,
    /// The price.
    pub price: SupplyPrice,
    /// A reduced wheeling charge, which the registrar must accept before deliveries start.
    pub wheeling: Option<Price>,
}

impl SupplyOffer {
    /// Whether the terms are in range.
    pub fn is_valid(&self) -> bool {
        let is_price = |price: Price| (0..=PRICE_MAX).contains(&price.0);
        (1..=SUPPLY_BUYERS_MAX).contains(&self.buyers.len())
            && self.buyers.is_sorted_by(|a, b| a.0 < b.0)
            && self
                .buyers
                .iter()
                .all(|(point, key)| *point != self.plant && *key > 0)
            && self.from < self.until
            && self.notice_days <= NOTICE_DAYS_MAX
            && self.wheeling.is_none_or(is_price)
            && match self.price {
                SupplyPrice::Fixed(price) => is_price(price),
                SupplyPrice::TariffShare(bp) => bp <= WHOLE_BP,
            }
    }
}

/// When one buyer is supplied.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct SupplyShare {
    /// The first interval, once the buyer has accepted.
    pub from: Option<DeliveryInterval>,
    /// The end of the term or of the notice period (exclusive).
    pub until: DeliveryInterval,
}

/// An offer with its acceptances and notices.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct SupplyContract {
    /// The entry of the offer.
    pub id: u64,
    /// The terms.
    pub offer: SupplyOffer,
    /// The earliest delivery. It is absent while reduced wheeling awaits the registrar, and while
    /// a replacement or a past start awaits anyone.
    pub from: Option<DeliveryInterval>,
    /// One for each of the offer's buyers.
    pub shares: Vec<SupplyShare>,
}

impl SupplyContract {
    /// The first interval after all shares have ended.
    pub fn until(&self) -> DeliveryInterval {
        self.shares
            .iter()
            .map(|share| share.until)
            .max()
            .unwrap_or_default()
    }

    /// Whether an offer's term overlaps this one, from its offer's start to its last share's end.
    pub fn overlaps(&self, offer: &SupplyOffer) -> bool {
        offer.from < self.until() && self.offer.from < offer.until
    }

    /// The contract as it applies in an interval, if it does.
    pub fn at(&self, at: DeliveryInterval) -> Option<Supply> {
        let buyers = self
            .offer
            .buyers
            .iter()
            .zip(&self.shares)
            .map(|((point, key), share)| {
                (
                    *point,
                    *key,
                    share
                        .from
                        .is_some_and(|from| (from..share.until).contains(&at)),
                )
            });
        (self.from?..self.until()).contains(&at).then(|| Supply {
            contract: self.id,
            plant: self.offer.plant,
            buyers: buyers.collect(),
            sharing: self.offer.sharing,
            price: self.offer.price,
            wheeling: self.offer.wheeling,
        })
    }
}
