//! Totals one month with the calculations of `carbon green` and `carbon report`.

use std::collections::{BTreeMap, BTreeSet};

use bincode::{Decode, Encode};
use wattle_analysis::green_use::Use;
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::{ParticipantId, RuleSet};
use wattle_formats::trace::TraceTerms;
use wattle_market::green::{Cell, GreenSums, Settled};
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_market::points::Points;
use wattle_market::settlement::PointSettlement;
use wattle_market::trace::Stock;
use wattle_ordered::Map;

use super::figures::{Contributors, Head, Interval, Month, Sums};
use crate::limits::{COVER_PERCENT_MIN, PARTICIPANTS_MIN};

/// The park settings that the figures depend on.
#[derive(Debug, Default, Encode, Decode)]
pub(super) struct Rules {
    pub(super) offset: i16,
    /// The first interval that awaits final settlement, once that is enabled.
    pub(super) provisional_from: Option<DeliveryInterval>,
    pub(super) traces: BTreeMap<DeliveryInterval, TraceTerms>,
}

impl Rules {
    pub(super) fn of(genesis: &Genesis) -> Rules {
        let body = genesis.body();
        Rules {
            offset: body.utc_offset_minutes,
            provisional_from: genesis
                .rules()
                .contains(&RuleSet::FinalRuns)
                .then_some(body.first_interval),
            traces: BTreeMap::new(),
        }
    }
}

/// The latest settlement of a point in an interval.
#[derive(Debug, Clone, Copy, Encode, Decode)]
pub(super) struct Line {
    participant: ParticipantId,
    pub(super) energy: Cell,
    purchased: i64,
    certificates: i64,
}

impl Line {
    pub(super) fn of(participant: ParticipantId, line: &PointSettlement) -> Line {
        Line {
            participant,
            energy: Cell::of(line),
            purchased: line.need.0,
            certificates: line.cancelled.0,
        }
    }
}

#[derive(Debug, Default, Encode, Decode)]
pub(super) struct OpenMonth {
    pub(super) lines: BTreeMap<DeliveryInterval, Points<Line>>,
    pub(super) held: BTreeSet<DeliveryInterval>,
}

impl OpenMonth {
    /// Totals the month as provisional, and advances `stocks` to its end.
    pub(super) fn total(
        &self,
        name: LocalMonth,
        head: Head,
        rules: &Rules,
        stocks: &mut Points<Stock>,
    ) -> (Month, Vec<Interval>) {
        let mut rows = Vec::new();
        let mut sums = Sums::default();
        let unsigned = TraceTerms::default();
        let mut next = DeliveryInterval(0);
        while let Some((&first, _)) = self.lines.range(next..).next() {
            let terms = rules
                .traces
                .range(..=first)
                .next_back()
                .map_or(&unsigned, |(_, terms)| terms);
            let quarter = u64::from(LocalQuarter::of(first, rules.offset).quarter_of_day % 4);
            next = first.plus(if terms.is_hourly { 4 - quarter } else { 1 });
            let mut settled = Settled::default();
            let mut traced = GreenSums::default();
            for (interval, lines) in self.lines.range(first..next) {
                for (point, line) in lines {
                    settled.insert(*interval, *point, line.energy);
                }
            }
            traced.add_intervals(&settled, stocks, &|_| terms.rule(), rules.offset, first);
            sums.exported_wh += traced.park.exported;
            // An hourly allocation is spread over the hour by consumption.
            let mut green = traced.park.green;
            let mut used = traced.park.used;
            for (interval, lines) in self.lines.range(first..next) {
                let mut row = self.row(*interval, lines, rules);
                row.sums.green_wh = (green * row.sums.consumed_wh)
                    .checked_div(used)
                    .unwrap_or(green);
                green -= row.sums.green_wh;
                used -= row.sums.consumed_wh;
                sums += row.sums;
                rows.push(row);
            }
        }
        if !self.hides_every_load() {
            for row in &mut rows {
                row.contributors.consumers = row.contributors.consumers.min(1);
            }
        }
        let contributors = contributors(self.lines.values().flat_map(Points::values));
        (
            Month {
                name,
                head,
                is_final: false,
                contributors,
                sums,
            },
            rows,
        )
    }

    /// Whether the other tenants' measured loads vary enough to cover each tenant's curve. Constant
    /// loads and estimates, which follow a known profile, cover nothing.
    fn hides_every_load(&self) -> bool {
        let mut previous = Map::new();
        let mut variation = Map::<_, (i128, i128)>::new();
        for (point, line) in self.lines.values().flatten() {
            let Some(before) = previous.insert(*point, line.energy) else {
                continue;
            };
            let change = i128::from(before.load.abs_diff(line.energy.load));
            let (all, measured) = variation.entry(line.participant).or_default();
            *all += change;
            *measured += change * i128::from(before.actual && line.energy.actual);
        }
        let mut ranked: Vec<(i128, i128)> = variation.into_values().collect();
        ranked.sort_unstable();
        let (largest, _) = ranked.pop().unwrap_or_default();
        // One neighbor knows their own load, so the best cover does not count.
        let covers = ranked.iter().map(|(_, measured)| *measured);
        let cover = covers.clone().sum::<i128>() - covers.max().unwrap_or(0);
        cover * 100 >= largest * COVER_PERCENT_MIN
    }

    fn row(&self, interval: DeliveryInterval, lines: &Points<Line>, rules: &Rules) -> Interval {
        let sum = |of: fn(&Line) -> i64| lines.values().map(|line| i128::from(of(line))).sum();
        let purchased = Use::purchased(
            sum(|line| line.purchased),
            sum(|line| line.certificates),
            0,
            0,
        );
        Interval {
            interval,
            is_final: rules.provisional_from.is_none_or(|from| interval < from)
                && !self.held.contains(&interval),
            contributors: measured_contributors(lines),
            sums: Sums {
                generated_wh: sum(|line| line.energy.generation),
                consumed_wh: sum(|line| line.energy.load),
                intervals: 1,
                lines: lines.len() as i128,
                estimated_lines: sum(|line| (!line.energy.actual).into()),
                ..purchased.into()
            },
        }
    }
}

/// Estimates can be subtracted from a sum, so they never make a group large enough.
fn measured_contributors(lines: &Points<Line>) -> Contributors {
    let all = contributors(lines.values());
    let measured = contributors(lines.values().filter(|line| line.energy.actual));
    Contributors {
        consumers: measured.consumers.max(all.consumers.min(1)),
        buyers: measured.buyers.max(all.buyers.min(1)),
        producers: measured.producers.max(all.producers.min(1)),
    }
}

/// Counts participants, not points, and only as far as the privacy threshold.
fn contributors<'a>(lines: impl Iterator<Item = &'a Line>) -> Contributors {
    let mut groups: [Vec<ParticipantId>; 3] = Default::default();
    for line in lines {
        for (group, energy) in
            groups
                .iter_mut()
                .zip([line.energy.load, line.purchased, line.energy.generation])
        {
            if energy != 0 && group.len() < PARTICIPANTS_MIN && !group.contains(&line.participant) {
                group.push(line.participant);
            }
        }
    }
    let [consumers, buyers, producers] = groups.map(|group| group.len());
    Contributors {
        consumers,
        buyers,
        producers,
    }
}
