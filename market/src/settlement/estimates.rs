//! Limits on what estimated energy may decide (docs/reference/rules/reading-periods.md), and the
//! other inputs that a settlement has gained since its terms were frozen.

use wattle_ordered::Set;

use super::{ParkTerms, PointInput, PoolRule, Settlement, SolarRules, metered};
use crate::point::PointId;
use crate::points::Points;
use crate::units::{Money, Price, WattHours};

/// The limits of one interval. The default limits nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EstimateLimits {
    /// The points that bear no valley deduction. Their part does not fall on the other sellers.
    pub exempt: Set<PointId>,
    /// The most energy that the surplus pool may trade.
    pub pool_max: Option<WattHours>,
    /// The rules of edition 10.
    pub solar: SolarRules,
    /// The pool's price, for a reader who repeats a settlement without knowing its bidders.
    pub pool_price: Option<Price>,
}

impl EstimateLimits {
    /// What each point pays back because its solar energy stayed in the park, where it replaced
    /// grid energy that costs less than the feed-in price.
    ///
    /// The result is in the order of the points, with zero for the exempt ones, or is empty if
    /// nobody pays. It is `None` if the total does not fit 64 bits.
    pub fn valley_deductions(
        &self,
        rule: PoolRule,
        park: &ParkTerms,
        points: &Points<PointInput>,
        settlement: &Settlement,
    ) -> Option<Vec<Money>> {
        let retail = points.values().map(|input| input.terms.retail);
        let feed_in = points
            .keys()
            .map(|point| self.solar.terms_of(*point, park).feed_in);
        let lines = retail.zip(settlement.points.values());
        let mut parts = metered::deductions(rule, park, lines, feed_in, self.solar.is_active)?;
        for (part, (point, _)) in parts.iter_mut().zip(points.iter()) {
            if self.exempt.contains(point) {
                *part = Money::ZERO;
            }
        }
        Some(parts)
    }
}
