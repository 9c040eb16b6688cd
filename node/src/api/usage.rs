//! Reads a participant's settlements on a blocking thread, and caches the totals of each day.
//!
//! The event loop only hands out index cursors, one month at a time. A request that runs out of
//! time keeps what it has cached, and the browser continues with the next request.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::Semaphore;
use wattle_formats::books::{EarlierMarket, Restatement};
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::usage::{Period, Settled, Span, Totals};

use crate::api::Api;
use crate::api::books::restatements_of;
use crate::api::draft::Intervals;
use crate::api::failure::Failure;
use crate::api::log::OpenBundle;
use crate::api::market::read;
use crate::api::private::facts;
use crate::index::FoundIntervals;

/// How long one request may spend on days that are not cached.
const BUDGET: Duration = Duration::from_secs(4);
/// Readers take turns, so that pages use at most one core.
static TURN: Semaphore = Semaphore::const_new(1);

pub(super) type Range = (DeliveryInterval, DeliveryInterval);

/// One participant's settlements, with the changes of a draft.
#[derive(Clone)]
pub(super) struct Source {
    pub(super) api: Api,
    pub(super) participant: ParticipantId,
    pub(super) draft: Option<Arc<Intervals>>,
}

impl Source {
    /// The settlements of a range within one day.
    pub(super) async fn settled(&self, range: Range) -> Result<Vec<Settled>, Failure> {
        let day = self.period(Span::Day, range.0);
        self.read(range, move |mut reader| reader.settled(day))
            .await
    }

    /// The totals of each interval for a span of a day, and otherwise of each day. `None` if the
    /// time ran out.
    pub(super) async fn totals(
        &self,
        span: Span,
        (mut first, last): Range,
    ) -> Result<Option<Vec<Totals>>, Failure> {
        let (mut all, mut budget) = (Vec::new(), BUDGET);
        while first <= last {
            let step = self.period(if span == Span::Day { span } else { Span::Month }, first);
            let range = (first, step.last.min(last));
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

    /// The same totals with the true-ups and notes of the range, which are also returned.
    pub(super) async fn restated(
        &self,
        span: Span,
        range: Range,
    ) -> Result<Option<(Vec<Totals>, Vec<Restatement>)>, Failure> {
        let Some(mut totals) = self.totals(span, range).await? else {
            return Ok(None);
        };
        // A day's share depends on the energy of its whole month.
        let months = (
            self.period(Span::Month, range.0).first,
            self.period(Span::Month, range.1).last,
        );
        let mut applied = Vec::new();
        for change in restatements_of(&self.api, Some(self.participant), months).await? {
            if change.within(range).is_none() {
                continue;
            }
            let month = self.period(Span::Month, change.first);
            let Some(mut days) = self.totals(Span::Month, (month.first, month.last)).await? else {
                return Ok(None);
            };
            for day in Totals::restate(&mut days, &change) {
                if let Some(part) = day.within(range) {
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
        range @ (first, last): Range,
        work: impl FnOnce(Reader) -> Result<T, Failure> + Send + 'static,
    ) -> Result<T, Failure> {
        let turn = TURN.acquire().await.map_err(|_| Failure::stopping())?;
        let (source, id) = (self.clone(), self.participant);
        let found = self.api.ask(move |view| {
            (
                view.index.settled(id, first, last),
                view.index.cleared(first, last),
                view.history.open_bundle(),
                view.ledger().state().earlier_market(first, last),
            )
        });
        let (own, cleared, open, market) = found.await?;
        let task = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            let mut own = read(own.places())?;
            own.sort_unstable();
            work(Reader {
                source,
                range,
                own,
                cleared: Some(cleared),
                park: BTreeSet::new(),
                market,
                open,
            })
        });
        task.await.map_err(|_| Failure::stopping())?
    }
}

struct Reader {
    source: Source,
    range: Range,
    /// The interval and entry of each of the participant's facts, in order.
    own: Vec<(u64, u64)>,
    /// The cursor that fills `park` on the first cache miss.
    cleared: Option<FoundIntervals>,
    /// The entries with each interval's prices.
    park: BTreeSet<(DeliveryInterval, u64)>,
    market: EarlierMarket,
    open: OpenBundle,
}

impl Reader {
    /// The totals of the days with settlements, and the remaining time.
    fn days(
        mut self,
        month: Period,
        mut budget: Duration,
    ) -> Result<Option<(Vec<Totals>, Duration)>, Failure> {
        let (sums, id, (first, last)) = (
            self.source.api.sums.clone(),
            self.source.participant,
            self.range,
        );
        let days: Vec<_> = month
            .parts()
            .filter(|day| first <= day.last && day.first <= last)
            .collect();
        let key = |day: &Period| format!("usage3/{id}/{}", day.first.0).into_bytes();
        let mut all = Vec::new();
        for (day, cached) in days.iter().zip(sums.get(days.iter().map(key).collect())) {
            let version = self.version(*day);
            let cached = cached.and_then(|it| serde_json::from_slice::<(Hash, Totals)>(&it).ok());
            if let Some((_, totals)) = cached.filter(|(known, _)| *known == version) {
                all.push(totals);
                continue;
            }
            let start = Instant::now();
            let totals: Totals = Totals::by_interval(&self.settled(*day)?).iter().sum();
            let value = serde_json::to_vec(&(version, &totals));
            let value = value.map_err(|error| Failure::internal("cache daily totals", &error))?;
            sums.put(vec![(key(day), value)]);
            all.push(totals);
            budget = budget.saturating_sub(start.elapsed());
            // Without a working cache, the next request would get no further.
            if budget.is_zero() && sums.get(vec![key(day)])[0].is_some() {
                return Ok(None);
            }
        }
        all.retain(|day| day.intervals > 0);
        Ok(Some((all, budget)))
    }

    /// Identifies everything from which a day's totals are calculated.
    fn version(&self, day: Period) -> Hash {
        let mut numbers = self.entries(day);
        numbers.extend([day.first.max(self.range.0).0, day.last.min(self.range.1).0]);
        sha256(&[&mark(&numbers).0, &sha256(&self.drafted(day)).0])
    }

    fn entries(&self, day: Period) -> Vec<u64> {
        let rest = &self.own[self.own.partition_point(|(at, _)| *at < day.first.0)..];
        rest.iter()
            .take_while(|(at, _)| *at <= day.last.0)
            .map(|(_, entry)| *entry)
            .collect()
    }

    fn drafted(&self, day: Period) -> Vec<&[u8]> {
        let draft = self.source.draft.iter();
        draft
            .flat_map(|draft| draft.packed(self.source.participant, day.first))
            .collect()
    }

    fn settled(&mut self, day: Period) -> Result<Vec<Settled>, Failure> {
        if let Some(cleared) = self.cleared.take() {
            self.park.extend(read(cleared.places())?);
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
        let mut facts = facts(&self.source.api, &entries, &self.open)?;
        for packed in self.drafted(day) {
            facts.extend(Intervals::unpack(packed)?.into_iter().map(|fact| (0, fact)));
        }
        facts.iter().for_each(|(_, fact)| self.market.read(fact));
        let mut all = Settled::all(facts);
        all.iter_mut().for_each(|it| it.line.correct(&self.market));
        all.retain(|it| (self.range.0..=self.range.1).contains(&it.line.interval));
        Ok(all)
    }
}

/// Identifies the entries from which a cached value was calculated.
pub(super) fn mark(entries: &[u64]) -> Hash {
    let bytes: Vec<u8> = entries
        .iter()
        .flat_map(|entry| entry.to_le_bytes())
        .collect();
    sha256(&[&bytes])
}
