//! A move-out, and the handover of meters. The actions are not backdated.

use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::registration::{MeterId, ParticipantId, Point};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;

use super::Plan;
use super::tenants::next_id;
use crate::{Park, directory};

/// Ends a point. A successor gets a point with the same ratings, and all of its meters.
pub(crate) fn move_out(
    point: &Point,
    from: DeliveryInterval,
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
        let id = PointId(next_id(park.registry.points.iter().map(|it| it.point.id.0)));
        let next = Point {
            id,
            participant,
            from,
            ..point.clone()
        };
        plan.actions.push(Action::RegisterPoint(next.clone()));
        for meter in &meters {
            hand_over(*meter, (&next, from), park, &mut plan);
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
    (point, from): (&Point, DeliveryInterval),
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
    is_hand_read.then(|| {
        tr!(
            "Enter each hand-read meter's reading of {} under Meters.",
            park.time(at)
        )
    })
}
