//! Checks the invariants of restored block orders.

use super::OpenBundle;
use super::place::BlockOrderTerms;
use crate::rows::{RowError, require};
use crate::sound::{CollateralTotals, hold};
use crate::{State, table_number};
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::BUNDLES_MAX;
use wattle_ordered::Map;

impl State {
    /// Checks that each block order is valid for its day and its owner's point, and adds its
    /// collateral to `held`.
    pub(crate) fn check_bundles(&self, held: &mut CollateralTotals) -> Result<(), RowError> {
        let table = table_number::BUNDLES;
        let mut counts: Map<DeliveryInterval, usize> = Map::new();
        for ((day, _), bundle) in self.joint.bundles.iter() {
            let holds = self.is_bundle(*day, bundle);
            require(
                table,
                holds,
                "is not a valid block order for the participant's point",
            )?;
            hold(held, table, bundle.participant, bundle.reserved)?;
            *counts.entry(*day).or_default() += 1;
        }
        let few = counts.values().all(|count| *count <= BUNDLES_MAX);
        require(table, few, "exceeds the daily limit on block orders")
    }

    fn is_bundle(&self, day: DeliveryInterval, bundle: &OpenBundle) -> bool {
        let figures = BlockOrderTerms {
            point: bundle.point,
            legs: &bundle.legs,
            limit: bundle.limit,
        };
        let offset = self.registry.utc_offset_minutes();
        let point = self.registry.points().get(&bundle.point);
        let registered = self.registry.participants();
        figures.check(offset) == Ok(day)
            && registered.contains(&bundle.participant)
            && point.is_some_and(|point| point.participant == bundle.participant)
    }
}
