//! Caches a month's days as soon as it has closed, because most bills need them.
//!
//! A participant's facts are scattered over the whole month. Reading those of all participants
//! together opens each file once.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_reports::usage::{Period, Span};
use wattle_state::State;

use super::{Reader, Source};
use crate::api::Api;
use crate::api::failure::Failure;
use crate::api::history::indexed;
use crate::event_loop::View;
use crate::panics::contain_future;

const POLL: Duration = Duration::from_secs(1);

/// Runs until the node stops. It skips the closes that a node replays while it catches up.
pub(crate) async fn cache_closed_months(api: Api) {
    let open_month = |view: &View| {
        let course = view.ledger().state().runs.course();
        let current = course.filter(|_| view.replica.catches_up_to().is_none());
        current.map(|course| course.month)
    };
    let mut known = None;
    loop {
        let open = api.ask(open_month).await.unwrap_or(known);
        if let Some((before, open)) = known.zip(open)
            && before < open
        {
            let offset = api.genesis.body().utc_offset_minutes;
            for day in Period::of(Span::Month, open.minus(1), offset).parts() {
                // A request calculates a missing day itself, and reports the failure.
                let _ = contain_future(cache_day(&api, day)).await;
            }
        }
        known = open;
        tokio::time::sleep(POLL).await;
    }
}

async fn cache_day(api: &Api, day: Period) -> Result<(), Failure> {
    let find = move |view: &View| {
        let state = view.ledger().state();
        let own = |id| (id, view.index.settled(id, day.first, day.last));
        (
            Vec::from_iter(metered(state, day.last).into_iter().map(own)),
            view.index.cleared(day.first, day.last),
            state.earlier_market(day.first, day.last),
        )
    };
    let node = api.clone();
    let read = api.read(find, move |(cursors, cleared, market), log| {
        let park = BTreeSet::from_iter(indexed(cleared.places())?);
        let mut entries = Vec::from_iter(park.iter().map(|(_, entry)| *entry));
        let mut places = Vec::new();
        for (participant, cursor) in cursors {
            let mut own = indexed(cursor.places())?;
            own.sort_unstable();
            entries.extend(own.iter().map(|(_, entry)| *entry));
            places.push((participant, own));
        }
        entries.sort_unstable();
        entries.dedup();
        let loaded = BTreeMap::from_iter(log.facts(&entries)?);

        for (participant, own) in places.into_iter().filter(|(_, own)| !own.is_empty()) {
            let source = Source {
                api: node.clone(),
                participant,
                draft: None,
            };
            let mut reader = Reader {
                source,
                range: IntervalRange::new(day.first, day.last),
                own,
                cleared: None,
                park: park.clone(),
                market: market.clone(),
                log,
                loaded: Some(&loaded),
            };
            reader.calculate(day)?;
        }
        Ok(())
    });
    read.await
}

/// The participants with an interval meter. Other participants' bills need no days.
fn metered(state: &State, at: DeliveryInterval) -> BTreeSet<ParticipantId> {
    let meters = state.registry.meters().iter().map(|(_, meter)| meter);
    let meters = meters.filter(|meter| !state.billing.is_periodic(meter.id, at));
    let points = meters.map(|meter| state.registry.tenancy().point_of(meter, at));
    let points = points.filter_map(|point| state.registry.points().get(&point));
    points.map(|point| point.participant).collect()
}
