//! How much of an amount is based on estimates, and which meters did not report.

use serde::Serialize;
use tr::tr;
use wattle_client::api::SettledLine;
use wattle_formats::registration::{Meter, MeterId, MeterKind};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::point::PointId;
use wattle_ordered::Map;

use crate::labels::meter_name;
use wattle_words::moment;
use wattle_words::shown;

/// The most meters, and the most date ranges per meter, that the sentence lists.
const LISTED_MAX: usize = 3;

/// The part of some settled lines that is based on estimates.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Estimates {
    /// Lines in which a reading was missing.
    pub lines: u64,
    /// The net credit of those lines, in nano-yuan.
    pub credit: i128,
    /// The meters whose readings were missing.
    pub meters: Vec<Estimated>,
}

/// The meters of one kind at a point.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Estimated {
    point: PointId,
    kind: MeterKind,
    /// The IDs of the point's registered meters of this kind.
    pub meters: Vec<MeterId>,
    /// The local dates that have an estimate.
    pub days: Vec<String>,
    /// How many intervals were estimated.
    pub intervals: u64,
    /// The first and last date of each run of consecutive days.
    #[serde(skip)]
    spans: Vec<(String, String)>,
}

impl Estimates {
    /// Collects the estimates among settled lines. `meters` are the registered meters.
    pub fn of(lines: &[SettledLine], meters: &[Meter], utc_offset_minutes: i16) -> Estimates {
        let mut estimates = Estimates::default();
        let mut missing: Map<(PointId, MeterKind), Vec<DeliveryInterval>> = Map::new();
        for settled in lines {
            let Some(run) = settled.last().filter(|run| !run.substituted.is_empty()) else {
                continue;
            };
            estimates.lines += 1;
            estimates.credit += i128::from(run.line.credit.0);
            for kind in &run.substituted {
                let of_meter = missing.entry((settled.point, *kind)).or_default();
                of_meter.push(settled.interval);
            }
        }
        for ((point, kind), intervals) in missing {
            let known = meters.iter();
            let known = known.filter(|meter| meter.point == point && meter.kind == kind);
            let (days, spans) = days(&intervals, utc_offset_minutes);
            estimates.meters.push(Estimated {
                point,
                kind,
                meters: known.map(|meter| meter.id).collect(),
                days,
                intervals: intervals.len() as u64,
                spans,
            });
        }
        estimates
    }

    /// A sentence that says that `sum`, a credit or a charge, is based on estimates, and lists the
    /// meters. `None` if no reading was missing.
    pub fn sentence(&self, sum: i128) -> Option<String> {
        let named = self.meters.iter().take(LISTED_MAX).map(Estimated::text);
        let mut named: Vec<String> = named.collect();
        match self.meters.len().saturating_sub(LISTED_MAX) {
            0 => {}
            more => named.push(tr!("{} more meters", more)),
        }
        let sum = shown::money(sum);
        let named = named.join("; ");
        let sentence = tr!(
            "{0} of this amount is based on estimated readings: {1}.",
            sum,
            named
        );
        (self.lines > 0).then_some(sentence)
    }
}

impl Estimated {
    fn text(&self) -> String {
        let ids = self.meters.iter().map(MeterId::to_string);
        let ids: Vec<String> = ids.collect();
        let meter = match ids.len() {
            0 => String::new(),
            1 => tr!("meter {}, ", ids[0]),
            _ => tr!("meters {}, ", ids.join(", ")),
        };
        let spans = self.spans.iter().take(LISTED_MAX);
        let mut days: Vec<String> = spans
            .map(|(first, last)| {
                if first == last {
                    first.clone()
                } else {
                    tr!("{0} to {1}", first, last)
                }
            })
            .collect();
        if self.spans.len() > LISTED_MAX {
            let last = &self.spans[self.spans.len() - 1].1;
            days.push(tr!("and other days up to {}", last));
        }
        let kind = meter_name(self.kind);
        let point = self.point.0;
        let days = days.join(", ");
        tr!("{0}{1} at point {2}, on {3}", meter, kind, point, days)
    }
}

/// The local dates of ascending intervals, and their runs of consecutive days.
fn days(intervals: &[DeliveryInterval], offset: i16) -> (Vec<String>, Vec<(String, String)>) {
    let mut days: Vec<String> = Vec::new();
    let mut spans: Vec<(String, String)> = Vec::new();
    // The first interval after the day that was looked at last.
    let mut next_day = DeliveryInterval(0);
    for interval in intervals {
        if !days.is_empty() && *interval < next_day {
            continue;
        }
        let (day, _) = moment::day_and_time(*interval, offset);
        let quarter = u64::from(LocalQuarter::of(*interval, offset).quarter_of_day);
        let begins = interval.minus(quarter);
        match spans.last_mut().filter(|_| begins == next_day) {
            Some((_, last)) => last.clone_from(&day),
            None => spans.push((day.clone(), day.clone())),
        }
        days.push(day);
        next_day = begins.plus(DeliveryInterval::PER_DAY);
    }
    (days, spans)
}
