//! Reads a participant's settlements, and keeps the one cache of days: totals and measured energy.
//!
//! Each read covers at most a month. A request that runs out of time keeps what it has cached, and
//! the browser continues with the next request.

mod closed;

pub(crate) use closed::cache_closed_months;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use wattle_client::api::{MeasuredInterval, SettledLine};
use wattle_formats::books::{EarlierMarket, Restatement};
use wattle_formats::derived::Fact;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};
use wattle_reports::usage::{Period, Settled, Span, Totals};

use crate::api::Api;
use crate::api::books::restatements_of;
use crate::api::draft::Intervals;
use crate::api::failure::Failure;
use crate::api::history::{Log, indexed};
use crate::event_loop::View;
use crate::index::IntervalCursor;

/// How long one request may spend on days that are not cached.
const BUDGET: Duration = Duration::from_secs(4);

/// A point's settled interval without estimates: its load, generation and storage, and its price.
pub(super) type PointMeasurement = (PointId, DeliveryInterval, [WattHours; 3], Price);

/// One participant's settlements, with the changes of a draft.
#[derive(Clone)]
pub(super) struct Source {
    pub(super) api: Api,
    pub(super) participant: ParticipantId,
    pub(super) draft: Option<Arc<Intervals>>,
}

impl Source {
    /// The settlements of a range within one day.
    pub(super) async fn settled(&self, range: IntervalRange) -> Result<Vec<Settled>, Failure> {
        let day = self.period(Span::Day, range.first);
        self.read(range, move |mut reader| reader.settled(day, true))
            .await
    }

    /// The totals of each interval for a span of a day, and otherwise of each day. `None` if the
    /// time ran out.
    pub(super) async fn totals(
        &self,
        span: Span,
        range: IntervalRange,
    ) -> Result<Option<Vec<Totals>>, Failure> {
        let IntervalRange {
            mut first, last, ..
        } = range;
        let mut all = Vec::new();
        let mut budget = BUDGET;
        while first <= last {
            let step = self.period(if span == Span::Day { span } else { Span::Month }, first);
            let range = IntervalRange::new(first, step.last.min(last));
            if span == Span::Day {
                all.extend(Totals::by_interval(&self.settled(range).await?));
            } else {
                let days = self.read(range, move |reader| reader.days(step, budget));
                let Some((days, left)) = days.await? else {
                    return Ok(None);
                };
                all.extend(days);
                budget = left;
            }
            first = step.last.next();
        }
        Ok(Some(all))
    }

    /// The measured intervals of a range within one month, as the ledger has settled them.
    pub(super) async fn measured(
        &self,
        range: IntervalRange,
    ) -> Result<Vec<PointMeasurement>, Failure> {
        let month = self.period(Span::Month, range.first);
        self.read(range, move |reader| reader.measured(month)).await
    }

    /// The same totals with the true-ups and notes of the range, which are also returned.
    pub(super) async fn restated(
        &self,
        span: Span,
        range: IntervalRange,
    ) -> Result<Option<(Vec<Totals>, Vec<Restatement>)>, Failure> {
        let Some(mut totals) = self.totals(span, range).await? else {
            return Ok(None);
        };
        // A day's share depends on the energy of its whole month.
        let months = IntervalRange::new(
            self.period(Span::Month, range.first).first,
            self.period(Span::Month, range.last).last,
        );
        let mut applied = Vec::new();
        for change in restatements_of(&self.api, Some(self.participant), months).await? {
            if change.within(range.into()).is_none() {
                continue;
            }
            let month = self.period(Span::Month, change.first);
            let Some(mut days) = self
                .totals(Span::Month, IntervalRange::new(month.first, month.last))
                .await?
            else {
                return Ok(None);
            };
            for day in Totals::restate(&mut days, &change) {
                if let Some(part) = day.within(range.into()) {
                    Totals::restate(&mut totals, &part);
                }
            }
            applied.push(change);
        }
        Ok(Some((totals, applied)))
    }

    pub(super) fn period(&self, span: Span, at: DeliveryInterval) -> Period {
        Period::of(span, at, self.api.genesis.body().utc_offset_minutes)
    }

    async fn read<T: Send + 'static>(
        &self,
        range: IntervalRange,
        work: impl FnOnce(Reader<'_>) -> Result<T, Failure> + Send + 'static,
    ) -> Result<T, Failure> {
        let source = self.clone();
        let id = self.participant;
        let find = move |view: &View| {
            (
                view.index.settled(id, range.first, range.last),
                view.index.cleared(range.first, range.last),
                view.ledger()
                    .state()
                    .earlier_market(range.first, range.last),
            )
        };
        let read = self.api.read(find, move |(own, cleared, market), log| {
            let mut own = indexed(own.places())?;
            own.sort_unstable();
            work(Reader {
                source,
                range,
                own,
                cleared: Some(cleared),
                park: BTreeSet::new(),
                market,
                log,
                loaded: None,
            })
        });
        read.await
    }
}

struct Reader<'a> {
    source: Source,
    range: IntervalRange,
    /// The interval and entry of each of the participant's facts, in order.
    own: Vec<(u64, u64)>,
    /// The cursor that fills `park` on the first cache miss.
    cleared: Option<IntervalCursor>,
    /// The entries with each interval's prices.
    park: BTreeSet<(DeliveryInterval, u64)>,
    market: EarlierMarket,
    log: &'a Log,
    /// The facts by entry, if they were read together with those of other participants.
    loaded: Option<&'a BTreeMap<u64, Fact>>,
}

/// Changes when the totals gain a figure, so that older ones are calculated again.
const TOTALS_FORMAT: &[u8] = b"3";

/// A cached day is two lines of JSON, each a version and a value, so that either is parsed alone.
#[derive(Clone, Copy)]
enum Part {
    Totals,
    Measured,
}

impl Reader<'_> {
    /// The totals of the days with settlements, and the remaining time.
    fn days(
        mut self,
        month: Period,
        mut budget: Duration,
    ) -> Result<Option<(Vec<Totals>, Duration)>, Failure> {
        let mut all = Vec::new();
        for (day, cached) in self.cached::<Totals>(month, Part::Totals) {
            if let Some(totals) = cached {
                all.push(totals);
                continue;
            }
            let start = Instant::now();
            all.push(self.calculate(day)?.0);
            budget = budget.saturating_sub(start.elapsed());
            // Without a working cache, the next request would get no further.
            if budget.is_zero() && self.source.api.sums.get(vec![self.key(day)])[0].is_some() {
                return Ok(None);
            }
        }
        all.retain(|day| day.intervals > 0);
        Ok(Some((all, budget)))
    }

    fn measured(mut self, month: Period) -> Result<Vec<PointMeasurement>, Failure> {
        let mut all = Vec::new();
        for (day, cached) in self.cached::<Vec<PointMeasurement>>(month, Part::Measured) {
            all.extend(cached.map_or_else(|| self.calculate(day).map(|it| it.1), Ok)?);
        }
        Ok(all)
    }

    /// The month's days in the range that have facts, each with its value if that is current.
    fn cached<T: DeserializeOwned>(&self, month: Period, part: Part) -> Vec<(Period, Option<T>)> {
        let IntervalRange { first, last, .. } = self.range;
        let days: Vec<Period> = month
            .parts()
            .filter(|day| first <= day.last && day.first <= last)
            .filter(|day| !self.entries(*day).is_empty() || !self.draft_records(*day).is_empty())
            .collect();
        let keys = days.iter().map(|day| self.key(*day)).collect();
        let current = |day: Period, bytes: Vec<u8>| {
            let line = bytes.splitn(2, |byte| *byte == b'\n').nth(part as usize)?;
            let (version, value): (Hash, T) = serde_json::from_slice(line).ok()?;
            (version == self.version(day, part)).then_some(value)
        };
        let cached = days.into_iter().zip(self.source.api.sums.get(keys));
        cached
            .map(|(day, bytes)| (day, bytes.and_then(|bytes| current(day, bytes))))
            .collect()
    }

    /// Calculates a day from its entries, and caches it.
    fn calculate(&mut self, day: Period) -> Result<(Totals, Vec<PointMeasurement>), Failure> {
        let mut settled = self.settled(day, false)?;
        let measured: Vec<_> = settled.iter().filter_map(|it| measured(&it.line)).collect();
        if !self.draft_records(day).is_empty() {
            settled = self.settled(day, true)?;
        }
        let totals: Totals = Totals::by_interval(&settled).iter().sum();
        let failed = |error| Failure::internal("cache a day", &error);
        let lines = [
            serde_json::to_vec(&(self.version(day, Part::Totals), &totals)).map_err(failed)?,
            serde_json::to_vec(&(self.version(day, Part::Measured), &measured)).map_err(failed)?,
        ];
        self.source
            .api
            .sums
            .put(vec![(self.key(day), lines.join(&b'\n'))]);
        Ok((totals, measured))
    }

    fn key(&self, day: Period) -> Vec<u8> {
        format!("day5/{}/{}", self.source.participant, day.first.0).into_bytes()
    }

    /// Identifies everything from which a part of a day is calculated.
    fn version(&self, day: Period, part: Part) -> Hash {
        let mut numbers = self.entries(day);
        numbers.extend([
            day.first.max(self.range.first).0,
            day.last.min(self.range.last).0,
        ]);
        match part {
            Part::Totals => sha256(&[
                TOTALS_FORMAT,
                &mark(&numbers).0,
                &sha256(&self.draft_records(day)).0,
            ]),
            Part::Measured => mark(&numbers),
        }
    }

    fn entries(&self, day: Period) -> Vec<u64> {
        let rest = &self.own[self.own.partition_point(|(at, _)| *at < day.first.0)..];
        rest.iter()
            .take_while(|(at, _)| *at <= day.last.0)
            .map(|(_, entry)| *entry)
            .collect()
    }

    fn draft_records(&self, day: Period) -> Vec<&[u8]> {
        let draft = self.source.draft.iter();
        draft
            .flat_map(|draft| draft.packed(self.source.participant, day.first))
            .collect()
    }

    fn settled(&mut self, day: Period, with_draft: bool) -> Result<Vec<Settled>, Failure> {
        if let Some(cleared) = self.cleared.take() {
            self.park.extend(indexed(cleared.places())?);
        }
        let mut entries = self.entries(day);
        if !entries.is_empty() {
            entries.extend(
                self.park
                    .range((day.first, 0)..=(day.last, u64::MAX))
                    .map(|(_, entry)| entry),
            );
        }
        entries.sort_unstable();
        let mut facts = match self.loaded {
            Some(loaded) => {
                let fact = |entry: &u64| Some((*entry, loaded.get(entry)?.clone()));
                entries.iter().filter_map(fact).collect()
            }
            None => self.log.facts(&entries)?,
        };
        for packed in self.draft_records(day).into_iter().filter(|_| with_draft) {
            facts.extend(Intervals::unpack(packed)?.into_iter().map(|fact| (0, fact)));
        }
        facts.iter().for_each(|(_, fact)| self.market.read(fact));
        let mut all = Settled::all(facts);
        all.iter_mut().for_each(|it| it.line.correct(&self.market));
        all.retain(|it| self.range.contains(it.line.interval));
        Ok(all)
    }
}

fn measured(line: &SettledLine) -> Option<PointMeasurement> {
    let own = MeasuredInterval::of(line)?;
    let energy = [own.load, own.generation, own.stored];
    Some((line.point, own.interval, energy, line.retail))
}

/// Identifies the entries from which a cached value was calculated.
pub(super) fn mark(entries: &[u64]) -> Hash {
    let bytes: Vec<u8> = entries
        .iter()
        .flat_map(|entry| entry.to_le_bytes())
        .collect();
    sha256(&[&bytes])
}
