//! A move-out, its change, and the handover of meters. The actions are not backdated.

use tr::tr;
use wattle_client::api::RegisteredPoint;
use wattle_formats::event::Action;
use wattle_formats::lease::Lease;
use wattle_formats::registration::{MeterId, ParticipantId, Point};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;

use super::Plan;
use super::correction::{Correction, Input, Tenancy};
use super::tenants::next_id;
use crate::{Park, directory};

pub(crate) const LATEST: DeliveryInterval = DeliveryInterval(u64::MAX);

/// The correction that moves or cancels the end of a tenancy. A recorded successor gives way.
pub fn change_end(
    row: &RegisteredPoint,
    until: Option<DeliveryInterval>,
    park: Park<'_>,
) -> Correction {
    let from = row.until.into_iter().chain(until).min().unwrap_or(park.now);
    Correction::new(
        from,
        None,
        Input::Tenancy(Tenancy {
            until,
            ..recorded(row, park)
        }),
    )
}

/// A tenancy as it is registered, with the meters that it has at its end.
pub(crate) fn recorded(row: &RegisteredPoint, park: Park<'_>) -> Tenancy {
    let last = row
        .until
        .map_or(LATEST, |it| it.minus(1).max(row.point.from));
    let meters = directory::meters_of(row.point.id, last, park).into_iter();
    Tenancy {
        point: row.point.clone(),
        until: row.until,
        meters: meters
            .map(|id| (id, held_since(id, last, park).max(row.point.from)))
            .collect(),
    }
}

/// Since when a meter has belonged to the point that it has in an interval.
pub(crate) fn held_since(meter: MeterId, at: DeliveryInterval, park: Park<'_>) -> DeliveryInterval {
    let Some(installed) = park.installed(meter) else {
        return at;
    };
    let changes = installed.points.iter().rev().filter(|it| it.0 <= at);
    let run = changes.take_while(|it| installed.point(it.0) == installed.point(at));
    let start = || {
        park.registry
            .boundary
            .iter()
            .find(|it| it.id == meter)
            .map(|it| it.from)
    };
    run.last().map(|it| it.0).or_else(start).unwrap_or(at)
}

/// Ends a point. A successor gets all of its meters, at a point that waits for them in the same
/// building or else at a new one with the same ratings.
pub(crate) fn move_out(
    point: &Point,
    from: DeliveryInterval,
    open_from: DeliveryInterval,
    successor: Option<ParticipantId>,
    park: Park<'_>,
) -> Plan {
    let mut plan = Plan::default();
    plan.show(tr!("Moves out"), directory::point_label(point, park));
    plan.show(tr!("Billed until"), park.time(from));
    plan.actions.push(Action::EndPoint {
        point: point.id,
        from,
    });

    let meters = directory::meters_of(point.id, from, park);
    if let Some(participant) = successor {
        let is_waiting = |record: &&RegisteredPoint| {
            (
                record.point.participant,
                record.point.building,
                record.until,
            ) == (participant, point.building, None)
                && directory::meters_of(record.point.id, LATEST, park).is_empty()
        };
        let waiting = park
            .registry
            .points
            .iter()
            .find(is_waiting)
            .map(|it| &it.point);
        let next = match waiting {
            Some(it) if it.from == from => it.clone(),
            _ => {
                let id = PointId(next_id(park.registry.points.iter().map(|it| it.point.id.0)));
                let next = Point {
                    id,
                    participant,
                    from,
                    ..waiting.unwrap_or(point).clone()
                };
                plan.actions.push(Action::RegisterPoint(next.clone()));
                // A point's start cannot change, so the one that waited hands over its lease.
                if let Some(old) = waiting {
                    let lease = Some(park.registry.lease(old, from.max(old.from)));
                    let lease = lease.filter(|it| *it != Lease::of(old));
                    plan.actions.extend(lease.map(|_| Action::SetLease {
                        point: id,
                        from,
                        lease,
                    }));
                    plan.actions.push(Action::EndPoint {
                        point: old.id,
                        from: old.from.max(open_from),
                    });
                }
                next
            }
        };

        for meter in &meters {
            hand_over(*meter, &next, from, park, &mut plan);
        }
    } else {
        plan.notes.push(tr!(
            "The landlord pays for what the meters count until they are handed over."
        ));
        plan.notes
            .extend(meters.iter().find_map(|it| reading_note(*it, from, park)));
    }
    plan
}

/// Adds a meter's handover to a plan.
pub(crate) fn hand_over(
    meter: MeterId,
    point: &Point,
    from: DeliveryInterval,
    park: Park<'_>,
    plan: &mut Plan,
) {
    plan.show(tr!("Meter"), directory::label(meter, from, park));
    plan.show(tr!("Passes to"), directory::point_label(point, park));
    plan.notes.extend(reading_note(meter, from, park));
    plan.notes.dedup();
    plan.actions.push(Action::AssignMeter {
        meter,
        point: point.id,
        from,
    });
}

fn reading_note(meter: MeterId, at: DeliveryInterval, park: Park<'_>) -> Option<String> {
    let is_hand_read = park.installed(meter)?.setup(at).periodic;
    is_hand_read.then(|| reading_reminder(at, park))
}

pub(crate) fn reading_reminder(at: DeliveryInterval, park: Park<'_>) -> String {
    tr!(
        "Enter each hand-read meter's reading of {} under Meters.",
        park.time(at)
    )
}
