//! Keeps the park's totals for the day, reading each settlement once.

use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_ordered::Map;
use wattle_pages::park::Flow;
use wattle_reports::park::{Audience, ParkDay, Totals};

use crate::api::Api;
use crate::api::failure::Failure;
use crate::api::history::indexed;
use crate::event_loop::View;

#[derive(Default)]
pub(super) struct Today {
    first: DeliveryInterval,
    /// The first interval that has not been read.
    next: DeliveryInterval,
    totals: Map<DeliveryInterval, [Totals; 3]>,
    /// Flows that were published while readings were missing.
    incomplete: Map<DeliveryInterval, Flow>,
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
        let last = end.minus(1);
        let local = LocalQuarter::of(last, api.genesis.body().utc_offset_minutes);
        self.first = last.minus(local.quarter_of_day.into());
        self.totals.retain(|at, _| *at >= self.first);
        self.incomplete.retain(|at, _| *at >= self.first);
        self.totals
            .extend(settled(api, self.next.max(self.first), last).await?);
        self.next = end;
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
) -> Result<Vec<(DeliveryInterval, [Totals; 3])>, Failure> {
    let find = move |view: &View| {
        let points = view.ledger().state().registry.points().iter();
        let holders: Map<_, _> = points.map(|(id, point)| (*id, point.participant)).collect();
        (view.index.cleared(first, last), holders)
    };
    api.read(find, |(cleared, holders), log| {
        let settled = indexed(cleared.intervals())?
            .into_iter()
            .filter(|it| it.settled);
        let totals = settled.map(|it| {
            // Each point's contract deliveries and settlement line directly precede the summary.
            let leaves = Vec::from_iter(it.leaf.saturating_sub(2 * holders.len() as u64)..=it.leaf);
            Ok((it.interval, Totals::of(&it, &log.facts(&leaves)?, &holders)))
        });
        totals.collect()
    })
    .await
}
