//! What a tenant's registry says about the rest of the park.

use serde::{Deserialize, Serialize};
use wattle_formats::registration::{ParticipantId, TariffId};
use wattle_market::collateral::CollateralPrices;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::schedule::ParkPrices;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::Price;

use super::Registry;

/// The other participants' points, and what follows from their private terms.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Neighborhood {
    /// The points that have not ended, and those that are party to one of the tenant's contracts.
    pub points: Vec<PointHolder>,
    /// Whether anybody can sell to a tenant.
    pub has_sellers: bool,
    /// Whether a neighbor takes part in the surplus pool.
    pub has_pool_member: bool,
    /// Whether one of those can sell.
    pub has_pool_seller: bool,
    /// Whether a neighbor has a rated plant.
    pub has_plant: bool,
    /// Whether a neighbor has a battery.
    pub has_battery: bool,
    /// The first interval in which the park has a main meter.
    pub main_meter_from: Option<DeliveryInterval>,
    /// Those of the park's own tariffs that a tenant pays now.
    pub park_tariffs: Vec<TariffId>,
    /// The park's prices from eight days ago to the end of the order horizon, in order.
    pub prices: Vec<StatedPrices>,
}

/// Who holds a metering point.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PointHolder {
    /// The metering point.
    pub id: PointId,
    /// Its holder.
    pub participant: ParticipantId,
    /// Whether one of its meters is read by hand.
    pub is_hand_read: bool,
    /// The first interval in which it is closed. A neighbor's is null until then.
    pub until: Option<DeliveryInterval>,
}

/// Consecutive intervals with the same prices.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatedPrices {
    /// The first interval.
    pub first: DeliveryInterval,
    /// The last interval.
    pub last: DeliveryInterval,
    /// The feed-in, export and wheeling prices after the fairness cap.
    pub terms: ParkTerms,
    /// The price of energy that is sold but not delivered.
    pub shortfall: Price,
    /// The highest value that it can reach, at which offers reserve collateral.
    pub shortfall_max: Price,
    /// The most that a buyer pays on top of the trade price.
    pub surcharge: Price,
}

impl Neighborhood {
    pub(super) fn prices_at(&self, at: DeliveryInterval) -> Option<ParkPrices> {
        let row = self
            .prices
            .get(self.prices.partition_point(|it| it.last < at))?;
        (row.first <= at).then_some(ParkPrices {
            terms: row.terms,
            shortfall: row.shortfall,
            collateral: CollateralPrices {
                shortfall: row.shortfall_max,
                surcharge: row.surcharge,
            },
        })
    }
}

impl Registry {
    /// The holders of the listed points and of the neighbors' points, by point.
    pub fn holders(&self, at: DeliveryInterval) -> Vec<PointHolder> {
        let meters = self.billing.iter().flat_map(|it| &it.meters);
        let by_hand = meters.filter(|it| it.setup(at).periodic);
        let by_hand = std::collections::BTreeSet::from_iter(by_hand.filter_map(|it| it.point(at)));

        let listed = self.points.iter().map(|row| PointHolder {
            id: row.point.id,
            participant: row.point.participant,
            is_hand_read: by_hand.contains(&row.point.id),
            until: row.until,
        });
        let others = self.neighborhood.iter().flat_map(|it| &it.points);
        let mut all = Vec::from_iter(listed.chain(others.copied()));
        all.sort_by_key(|it| it.id);
        all
    }

    /// Whether the park has a main meter in an interval.
    pub fn has_main_meter(&self, at: DeliveryInterval) -> bool {
        let stated = self.neighborhood.as_ref().and_then(|it| it.main_meter_from);
        let mut starts = self.boundary.iter().map(|it| it.from).chain(stated);
        starts.any(|from| from <= at)
    }

    /// The holder of a point, which may be a neighbor's, and the first interval without it.
    pub fn holder(&self, point: PointId) -> Option<(ParticipantId, Option<DeliveryInterval>)> {
        let listed = self.points.iter().find(|row| row.point.id == point);
        listed
            .map(|row| (row.point.participant, row.until))
            .or_else(|| {
                let mut others = self.neighborhood.as_ref()?.points.iter();
                others
                    .find(|it| it.id == point)
                    .map(|it| (it.participant, it.until))
            })
    }
}
