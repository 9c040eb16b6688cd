//! Keeps the park's totals for the day, reading each settlement once.

use wattle_formats::books::Booking;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::point::BuildingId;
use wattle_ordered::Map;
use wattle_pages::park::Flow;
use wattle_reports::park::flows::Flows;
use wattle_reports::park::{Audience, ParkDay, Totals};

use crate::api::Api;
use crate::api::failure::Failure;
use crate::api::history::indexed;
use crate::event_loop::View;

/// The night ends at 06:00.
const NIGHT_INTERVALS: u64 = 6 * DeliveryInterval::PER_HOUR;

/// An interval with its totals for each audience, and each point's building and flows.
type IntervalSummary = (DeliveryInterval, [Totals; 2], Vec<(BuildingId, Flows)>);

#[derive(Default)]
pub(super) struct Today {
    first: DeliveryInterval,
    /// The first interval that has not been read.
    next: DeliveryInterval,
    totals: Map<DeliveryInterval, [Totals; 2]>,
    /// The same intervals by building, which only some may see.
    pub(super) buildings: Map<BuildingId, Flows>,
    /// Flows that were published while readings were missing.
    incomplete: Map<DeliveryInterval, Flow>,
    /// Whether the landlord publishes the park's totals.
    pub(super) is_published: bool,
}

impl Today {
    /// Takes in the latest published flow, and the intervals before `end`.
    pub(super) async fn update(
        &mut self,
        api: &Api,
        end: DeliveryInterval,
        flow: Option<Flow>,
    ) -> Result<(), Failure> {
        let incomplete = flow.filter(|flow| flow.reported < flow.meters);
        self.incomplete
            .extend(incomplete.map(|flow| (flow.interval, flow)));
        if end <= self.next {
            return Ok(());
        }
        let offset = api.genesis.body().utc_offset_minutes;
        let midnight =
            |at: DeliveryInterval| at.minus(LocalQuarter::of(at, offset).quarter_of_day.into());
        // A day's totals stay until the next morning, unless the park is younger than that.
        let shown = end
            .minus(1 + NIGHT_INTERVALS)
            .max(api.genesis.body().first_interval);
        let first = midnight(shown.min(end.minus(1)));
        let last = end.min(first.plus(DeliveryInterval::PER_DAY)).minus(1);
        if first != self.first {
            (self.first, self.next) = (first, first);
            self.totals.clear();
            self.buildings.clear();
            self.incomplete.retain(|at, _| *at >= first);
        }
        if self.next <= last {
            for (at, totals, points) in settled(api, self.next, last).await? {
                self.totals.insert(at, totals);
                for (building, flows) in points {
                    *self.buildings.entry(building).or_default() += flows;
                }
            }
        }
        self.next = last.next();
        Ok(())
    }

    pub(super) fn day(&self, audience: Audience) -> ParkDay {
        let intervals = self.totals.iter().map(|(at, totals)| {
            let mut totals = totals[audience as usize];
            if let Some(flow) = self
                .incomplete
                .get(at)
                .filter(|_| audience == Audience::Public)
            {
                totals.keep_published(flow.used.0, flow.sun.0);
            }
            if self.is_published && audience == Audience::Public {
                totals.publish(&self.totals[at][Audience::Office as usize]);
            }
            (*at, totals)
        });
        ParkDay {
            audience,
            first: self.first,
            intervals: intervals.collect(),
        }
    }
}

async fn settled(
    api: &Api,
    first: DeliveryInterval,
    last: DeliveryInterval,
) -> Result<Vec<IntervalSummary>, Failure> {
    let find = move |view: &View| {
        let points = view.ledger().state().registry.points().iter();
        let holders: Map<_, _> = points.map(|(id, point)| (*id, point.participant)).collect();
        let points = view.ledger().state().registry.points().iter();
        let located: Map<_, _> = points.map(|(id, point)| (*id, point.building)).collect();
        (view.index.cleared(first, last), holders, located)
    };
    api.read(find, |(cleared, holders, located), log| {
        let settled = indexed(cleared.intervals())?
            .into_iter()
            .filter(|it| it.settled);
        let totals = settled.map(|summary| {
            // Each point's contract deliveries and settlement line directly precede the summary.
            let leaves = Vec::from_iter(
                summary.leaf.saturating_sub(2 * holders.len() as u64)..=summary.leaf,
            );
            let facts = log.facts(&leaves)?;
            let points = facts
                .iter()
                .filter_map(|(_, fact)| match Booking::of(fact) {
                    Booking::Point(run)
                        if !run.is_adjustment && run.interval == summary.interval =>
                    {
                        Some((*located.get(&run.point)?, Flows::settled(run.line)))
                    }
                    _ => None,
                });
            Ok((
                summary.interval,
                Totals::of(&summary, &facts, &holders),
                points.collect(),
            ))
        });
        totals.collect()
    })
    .await
}
