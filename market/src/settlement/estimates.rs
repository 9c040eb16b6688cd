//! Limits on what estimated energy may decide (docs/reference/rules/reading-periods.md).

use wattle_ordered::Set;

use super::{ParkTerms, PointInput, PoolRule, Settlement, valley_deductions};
use crate::point::PointId;
use crate::points::Points;
use crate::units::{Money, WattHours};

/// The limits of one interval. The default limits nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct EstimateLimits {
    /// The points that bear no valley deduction. Their part does not fall on the other sellers.
    pub exempt: Set<PointId>,
    /// The most energy that the surplus pool may trade.
    pub pool_max: Option<WattHours>,
}

impl EstimateLimits {
    /// The [`valley_deductions`] of a settlement, with zero for the exempt points.
    pub fn valley_deductions(
        &self,
        rule: PoolRule,
        park: &ParkTerms,
        points: &Points<PointInput>,
        settlement: &Settlement,
    ) -> Option<Vec<Money>> {
        let retail = points.values().map(|input| input.terms.retail);
        let mut parts = valley_deductions(rule, park, retail.zip(settlement.points.values()))?;
        for (part, (point, _)) in parts.iter_mut().zip(points.iter()) {
            if self.exempt.contains(point) {
                *part = Money::ZERO;
            }
        }
        Some(parts)
    }
}
