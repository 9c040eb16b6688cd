//! Points' terms at an interval.

use super::{Registry, StandingInstruction};
use crate::settlement::advance_to_point;
use wattle_formats::registration::{Point, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::PointTerms;
use wattle_market::units::Price;
use wattle_ordered::Map;

fn terms_of(point: &Point, retail: Price, instruction: StandingInstruction) -> PointTerms {
    PointTerms {
        building: point.building,
        retail,
        enrolled: instruction.enrolled,
        ask_limit: instruction.ask_limit,
        bid_limit: instruction.bid_limit,
    }
}

impl Registry {
    pub(crate) fn takes_part(&self, point: &Point, interval: DeliveryInterval) -> bool {
        point.from <= interval && !self.tenancy.has_ended(point.id, interval)
    }

    /// The terms that would be pinned for a point if the interval's gate closed now, or `None` if
    /// the point is inactive.
    pub fn point_terms(&self, point: &Point, interval: DeliveryInterval) -> Option<PointTerms> {
        if !self.takes_part(point, interval) {
            return None;
        }
        let retail = self.retail_at(self.lease_of(point, interval).tariff, interval)?;
        let instruction = self.instructions.get(&point.id).copied();
        Some(terms_of(point, retail, instruction.unwrap_or_default()))
    }

    /// The [terms](Registry::point_terms) of all points active in an interval, sorted by point.
    /// Many points share a tariff, so each tariff is priced only once.
    pub(crate) fn terms_of_points(&self, interval: DeliveryInterval) -> Vec<(PointId, PointTerms)> {
        let mut prices: Map<TariffId, Option<Price>> = Map::new();
        let instructions = self.instructions.iter();
        let mut instructions = instructions.map(|(point, row)| (*point, *row)).peekable();
        let points = self.points.iter();
        let points = points.filter(|(_, point)| self.takes_part(point, interval));
        let terms = |(id, point): (&PointId, &Point)| {
            let tariff = self.lease_of(point, interval).tariff;
            let retail = *prices
                .entry(tariff)
                .or_insert_with(|| self.retail_at(tariff, interval));
            let instruction = advance_to_point(&mut instructions, *id).unwrap_or_default();
            let terms = terms_of(point, retail?, instruction);
            debug_assert_eq!(self.point_terms(point, interval), Some(terms));
            Some((*id, terms))
        };
        points.filter_map(terms).collect()
    }
}
