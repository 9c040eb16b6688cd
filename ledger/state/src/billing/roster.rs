//! The park's points, with their tariffs and energy, for consecutive intervals of final settlement.
//!
//! A roster ends where a point, a lease or a meter's occupant changes. It is derived from the
//! state, and must not outlive an action.

use super::hand_read_pool::PeriodicPoint;
use super::points::{Estimated, Sums};
use super::stretches::aligned;
use super::wide;
use crate::State;
use wattle_formats::registration::{Meter, MeterKind, ParticipantId, TariffId};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::{BuildingId, PointId};
use wattle_market::points::Points;
use wattle_market::settlement::{MeteredEnergy, ParkTerms, PointTerms};
use wattle_market::units::Price;
use wattle_ordered::{Map, Set};

/// What stays the same about the points during a range.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Roster {
    points: Vec<Member>,
    /// The tariffs of the active points.
    tariffs: Set<TariffId>,
}

#[derive(Debug, PartialEq, Eq)]
struct Member {
    id: PointId,
    participant: ParticipantId,
    building: BuildingId,
    tariff: TariffId,
    is_active: bool,
    periodic: Option<PeriodicPoint>,
}

/// A roster with the range for which it holds, and the locked month's energy in that range.
pub(crate) struct FinalPeriod {
    range: IntervalRange,
    pub(crate) roster: Roster,
    /// By point and interval. It is absent until the month's energy is fixed.
    energy: Option<Points<Vec<(MeteredEnergy, Estimated)>>>,
}

impl FinalPeriod {
    pub(crate) fn contains(&self, at: DeliveryInterval) -> bool {
        self.range.contains(at)
    }

    /// Each point's energy in an interval, if the month's energy is fixed.
    pub(crate) fn energies(
        &self,
        at: DeliveryInterval,
    ) -> Option<impl Iterator<Item = (PointId, &(MeteredEnergy, Estimated))>> {
        let index = (at.0 - self.range.first.0) as usize;
        let points = self.energy.as_ref()?.iter();
        Some(points.map(move |(point, curve)| (*point, &curve[index])))
    }

    /// The kinds of meter that are estimated at each point that has any.
    pub(crate) fn substituted(&self, at: DeliveryInterval) -> Points<Vec<MeterKind>> {
        let all = self.energies(at).into_iter().flatten();
        all.filter(|(_, (_, estimated))| !estimated.is_empty())
            .map(|(point, (_, estimated))| {
                (point, estimated.iter().map(|estimate| estimate.1).collect())
            })
            .collect()
    }
}

impl State {
    /// Resolves the points and their energy from an interval on, for at most `length` intervals.
    pub(crate) fn final_period(&self, first: DeliveryInterval, length: u64) -> FinalPeriod {
        let month_end = self
            .billing
            .locked_range()
            .map_or(first, |locked| locked.last);
        let mut last = first.plus(length - 1).min(month_end).max(first);
        if last > first {
            let changes = self.roster_changes(first).into_iter();
            last = changes.fold(last, |last, at| last.min(at.minus(1)));
        }

        let roster = self.roster(first);
        debug_assert!(last == first || roster == self.roster(last));
        let energy = self.is_energy_fixed(first).then(|| {
            let finish = |sums: Sums| (sums.energy(), sums.into_estimated());
            let points = self
                .fixed_points(IntervalRange::new(first, last))
                .into_iter();
            points
                .map(|(point, curve)| (point, curve.into_iter().map(finish).collect()))
                .collect()
        });

        FinalPeriod {
            range: IntervalRange::new(first, last),
            roster,
            energy,
        }
    }

    /// The intervals after `first` from which a roster or a point's meters may differ.
    fn roster_changes(&self, first: DeliveryInterval) -> Vec<DeliveryInterval> {
        let registry = &self.registry;
        let mut changes = Vec::from_iter(registry.tenancy().changes());
        changes.extend(registry.points().iter().map(|(_, point)| point.from));
        changes.extend(registry.meters().iter().map(|(_, meter)| meter.from));
        changes.extend(registry.leases().iter().map(|(_, from, _)| from));
        changes.retain(|at| *at > first);
        changes
    }

    pub(super) fn roster(&self, at: DeliveryInterval) -> Roster {
        let registry = &self.registry;
        let points = registry.points().iter().map(|(id, point)| Member {
            id: *id,
            participant: point.participant,
            building: point.building,
            tariff: registry.lease_of(point, at).tariff,
            is_active: registry.takes_part(point, at),
            periodic: self.billing.periodic_points.get(id).copied(),
        });
        let points = Vec::from_iter(points);

        let active = points.iter().filter(|point| point.is_active);
        let tariffs = active.map(|point| point.tariff).collect();
        Roster { points, tariffs }
    }

    /// The sums of each point that has an occupied meter, in a range without a change of occupant.
    pub(super) fn fixed_points(&self, range: IntervalRange) -> Vec<(PointId, Vec<Sums>)> {
        let meters = self.registry.meters().iter().map(|(_, meter)| meter);
        let mut occupied: Vec<(PointId, &Meter)> = meters
            .filter(|meter| meter.from <= range.first)
            .filter_map(|meter| Some((self.occupant(meter, range.first)?, meter)))
            .collect();
        occupied.sort_by_key(|(point, _)| *point);

        let of_point = |meters: &[(PointId, &Meter)]| {
            let point = meters[0].0;
            let mut curve = vec![Sums::default(); range.length() as usize];
            for (_, meter) in meters {
                self.add_fixed(&mut curve, point, range, meter);
            }

            let scaled = aligned(&self.billing.own_use, point, range);
            for (sums, own) in curve.iter_mut().zip(scaled) {
                if let Some(own) = own {
                    sums.set_own_use(wide(*own));
                }
            }
            (point, curve)
        };
        occupied.chunk_by(|a, b| a.0 == b.0).map(of_point).collect()
    }

    /// An interval's final terms for the park, and for each point that was pinned at gate closure
    /// or became active retroactively.
    pub(crate) fn terms_of(
        &self,
        roster: &Roster,
        at: DeliveryInterval,
    ) -> (ParkTerms, Vec<(PointId, PointTerms)>) {
        let (park, prices) = self.final_price_list(at, roster.tariffs.iter().copied());
        let landlord = self.months.terms_at(at).map(|terms| terms.residue_owner);
        let enrolls_all = self.enrolls_all(at);
        let admits_estimates = if at < self.billing.first_unlocked() {
            self.admits_estimates(at)
        } else {
            None
        };
        let mut pins = self.pins.of_interval(at).peekable();

        let mut all = Vec::with_capacity(roster.points.len());
        for member in &roster.points {
            let pinned = crate::settlement::advance_to_point(&mut pins, member.id).copied();
            if pinned.is_none() && !member.is_active {
                continue;
            }

            let by_default = enrolls_all
                && !(Some(member.participant) == landlord
                    && self.is_landlords_plant(member.id, at));
            let mut terms = pinned.unwrap_or(PointTerms {
                building: member.building,
                retail: Price::ZERO,
                enrolled: by_default,
                ask_limit: Price::ZERO,
                bid_limit: None,
            });
            terms.retail = retail_of(&prices, member.tariff).unwrap_or(terms.retail);
            if let Some((periodic, admits_estimates)) = member.periodic.zip(admits_estimates)
                && (periodic.follows_default || pinned.is_none())
            {
                terms.enrolled = by_default && (admits_estimates || !periodic.is_hand_read);
            }
            all.push((member.id, terms));
        }
        (park, all)
    }
}

/// The tariff of a point that has left must not affect the prices of deviations, so that point gets
/// the price of one that is in use.
fn retail_of(prices: &Map<TariffId, Price>, tariff: TariffId) -> Option<Price> {
    prices
        .get(&tariff)
        .or_else(|| prices.values().next())
        .copied()
}
