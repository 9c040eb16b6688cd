//! The actions that give a tenant a unit for exactly one period.
//!
//! A point's start never changes, and its end cannot move once that month has closed. A new point
//! then continues the lease, and a point that is no longer needed ends at its own start.

use std::collections::BTreeSet;

use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::lease::NO_END;
use wattle_formats::registration::{Meter, MeterId, Point, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_state::State;

use super::input::{Input, Tenancy};
use super::reach::tariff_versions;
use super::working_copy::{Context, WorkingCopy};
use crate::plan::prices::Prices;
use crate::plan::tenants::next_id;
use crate::plan::{Refusal, demand};

impl WorkingCopy {
    /// Corrects the months from `first` on. Nothing before `changed_from` was wrong.
    pub(super) fn occupy(
        &mut self,
        wanted: &Tenancy,
        first: DeliveryInterval,
        changed_from: DeliveryInterval,
        context: &Context,
    ) -> Result<(), Refusal> {
        let start = wanted.point.from.max(first);
        let until = wanted.until.unwrap_or(NO_END);
        let own = own_points(self.state(), wanted, start.min(changed_from.max(first)));
        let kept = own.iter().find(|it| it.from.max(first) == start);
        let point = match kept {
            Some(point) => Some(point.id),
            None if start < until => Some(self.register(wanted, start, own.first(), context)?),
            None => None,
        };

        if let Some(point) = point {
            // A meter cannot be assigned to a point that has ended.
            if end_of(self.state(), point) < until {
                self.end(point, until)?;
            }

            let mut displaced = Vec::new();
            for &(meter, since) in &wanted.meters {
                let is_new = kept.is_none();
                let from = since.max(if is_new {
                    start
                } else {
                    start.max(changed_from)
                });
                displaced.extend(self.take_meter(meter, point, from, until, context)?);
            }
            displaced.retain(|(other, ..)| own.iter().all(|it| it.id != *other));
            self.displace(&displaced, first, until, context)?;
            self.end(point, until.max(start))?;
        }

        for other in own.iter().filter(|it| Some(it.id) != point) {
            self.end(other.id, other.from.max(first))?;
        }
        Ok(())
    }

    fn end(&mut self, point: PointId, from: DeliveryInterval) -> Result<(), Refusal> {
        if end_of(self.state(), point) == from {
            Ok(())
        } else {
            self.perform([Action::EndPoint { point, from }])
        }
    }

    /// Registers a point with the lease and the entered demands of the one that it stands for.
    fn register(
        &mut self,
        wanted: &Tenancy,
        from: DeliveryInterval,
        replaced: Option<&Point>,
        context: &Context,
    ) -> Result<PointId, Refusal> {
        let state = self.state();
        let template = &wanted.point;
        let registry = &state.registry;
        let id = if registry.points().contains(&template.id) {
            PointId(next_id(registry.points().iter().map(|(id, _)| id.0)))
        } else {
            template.id
        };

        let participant = context
            .participants
            .iter()
            .find(|it| it.id == template.participant);
        let participant = participant.filter(|it| !registry.participants().contains(&it.id));
        let mut actions = Vec::from_iter(participant.cloned().map(Action::RegisterParticipant));

        let all = registry.points().iter().map(|(_, it)| it);
        let ended = all.filter(|it| {
            is_same_unit(it, template) && it.from < from && end_of(state, it.id) > it.from
        });
        let old = replaced.or(ended.max_by_key(|it| it.from));
        let leased = old.map(|it| registry.lease_of(it, from.max(it.from)).tariff);
        let tariffs = BTreeSet::from_iter(leased.into_iter().chain([template.tariff]));
        actions.extend(
            tariffs
                .into_iter()
                .filter_map(|it| earlier_start(state, it, from)),
        );
        actions.push(Action::RegisterPoint(Point {
            id,
            from,
            ..template.clone()
        }));

        if let Some(old) = old {
            let start = from.max(old.from);
            let versions = registry
                .leases()
                .iter()
                .filter(|it| it.0 == old.id && it.1 > start);
            let current = registry
                .leases()
                .at(old.id, start)
                .map(|it| (from, Some(it)));
            let versions = current.into_iter().chain(versions.map(|it| (it.1, it.2)));
            actions.extend(versions.map(|(from, lease)| Action::SetLease {
                point: id,
                from,
                lease,
            }));

            let months = [from, self.park().now].map(|it| LocalMonth::of(it, self.park().offset()));
            for month in (months[0].0..=months[1].0).map(LocalMonth) {
                let watts = state.billing.demand(month, old.id);
                actions.extend(watts.map(|it| demand::action(id, month, it, &self.reason)));
            }
        }

        self.perform(actions).map(|()| id)
    }

    /// Gives a point a meter for a period. Returns who had it, and from when.
    fn take_meter(
        &mut self,
        meter: MeterId,
        point: PointId,
        from: DeliveryInterval,
        until: DeliveryInterval,
        context: &Context,
    ) -> Result<Vec<(PointId, MeterId, DeliveryInterval)>, Refusal> {
        let registry = &self.state().registry;
        let Some(row) = registry.meters().get(&meter) else {
            let (row, ratio, setup) = context
                .meters
                .get(&meter)
                .cloned()
                .ok_or_else(|| tr!("meter {0} is not registered", meter))?;
            let meter = Meter { point, from, ..row };
            let setup = Box::new(setup);
            return self
                .perform([Action::InstallMeter {
                    meter,
                    ratio,
                    setup,
                }])
                .map(|()| Vec::new());
        };

        let from = from.max(row.from);
        let tenancy = registry.tenancy();
        let later = tenancy
            .points_of(row)
            .into_iter()
            .map(|it| it.0)
            .filter(|at| *at > from);
        let holders = [from]
            .into_iter()
            .chain(later)
            .map(|at| (tenancy.point_of(row, at), meter, at));
        let others = Vec::from_iter(holders.filter(|it| it.0 != point && it.2 < until));

        self.perform(others.iter().map(|assignment| Action::AssignMeter {
            meter,
            point,
            from: assignment.2,
        }))?;
        Ok(others)
    }

    /// Ends the points that lost all their meters, and lets a successor start at `until` instead.
    fn displace(
        &mut self,
        displaced: &[(PointId, MeterId, DeliveryInterval)],
        first: DeliveryInterval,
        until: DeliveryInterval,
        context: &Context,
    ) -> Result<(), Refusal> {
        let mut points = Vec::from_iter(displaced.iter().map(|it| it.0));
        points.sort();
        points.dedup();

        for id in points {
            let lost = || displaced.iter().filter(|it| it.0 == id);
            let state = self.state();
            let at = lost().map(|it| it.2).max().unwrap_or(first);
            let registry = &state.registry;
            let end = end_of(state, id);
            let Some(point) = registry.points().get(&id).filter(|_| at < end).cloned() else {
                continue;
            };

            let has_others = registry
                .meters()
                .iter()
                .any(|(_, it)| registry.tenancy().point_of(it, at) == id);
            let is_successor = point.from >= at && point.from >= first && until < end;
            if is_successor && !has_others {
                let successor = Tenancy {
                    point: Point {
                        from: until,
                        ..point
                    },
                    until: Some(end),
                    meters: lost().map(|it| (it.1, until)).collect(),
                };
                self.occupy(&successor, first, at, context)?;
            } else if is_successor {
                self.perform(lost().map(|assignment| Action::AssignMeter {
                    meter: assignment.1,
                    point: id,
                    from: until,
                }))?;
            } else if !has_others {
                self.end(id, at.max(point.from))?;
            }
        }
        Ok(())
    }
}

/// Lets a tariff's first prices start at `from`, if they start later. A tenant's own price starts
/// with the tenancy.
fn earlier_start(state: &State, id: TariffId, from: DeliveryInterval) -> Option<Action> {
    let first = tariff_versions(state, id).min_by_key(|it| it.0);
    match first.filter(|it| it.0 > from)?.1 {
        Input::Tariff(id, prices) => Some(Prices::Tariff(id, prices).action(from)),
        Input::CalendarTariff(id, prices) => Some(Prices::CalendarTariff(id, prices).action(from)),
        _ => None,
    }
}

fn end_of(state: &State, point: PointId) -> DeliveryInterval {
    state.registry.tenancy().end(point).unwrap_or(NO_END)
}

fn is_same_unit(one: &Point, other: &Point) -> bool {
    (one.participant, one.building) == (other.participant, other.building)
}

/// The points that stand for a tenancy from an interval on, oldest first.
fn own_points(state: &State, wanted: &Tenancy, from: DeliveryInterval) -> Vec<Point> {
    let registry = &state.registry;
    let has_its_meter = |point: &Point| {
        let mut meters = wanted
            .meters
            .iter()
            .filter_map(|it| registry.meters().get(&it.0));
        meters.any(|meter| {
            registry
                .tenancy()
                .points_of(meter)
                .iter()
                .any(|it| it.1 == point.id)
        })
    };
    let is_own = |record: &&Point| {
        let end = end_of(state, record.id);
        // An end at the start of an open month can still be moved.
        let overlaps =
            end > record.from && end >= from && record.from < wanted.until.unwrap_or(NO_END);
        is_same_unit(record, &wanted.point)
            && (record.id == wanted.point.id || has_its_meter(record))
            && overlaps
    };

    let mut own = Vec::from_iter(
        registry
            .points()
            .iter()
            .map(|(_, it)| it)
            .filter(is_own)
            .cloned(),
    );
    own.sort_by_key(|it| it.from);
    own
}
