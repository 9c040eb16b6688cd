//! Allocates the park's green energy (rules.md, section 26), so that a tenant can show their own
//! share without a full export. An export yields the same figures.
//!
//! Batteries carry energy into the next month, so months are calculated in order. Final months are
//! stored in the totals cache, and open months continue from the last request's progress. A
//! background task keeps both up to date.

use super::Api;
use super::access::Reader;
use super::books::restatements_of;
use super::contributors::{Total, public_months};
use super::draft::{self, Intervals};
use super::extent::extent;
use super::failure::{Failure, detach};
use super::history::{ENTRIES_AT_ONCE, Log, indexed};
use super::private::participant;
use super::query::Parameters;
use super::reconciliation::accounts;
use crate::event_loop::View;
use crate::index::LeafCursor;
use crate::panics::contain_future;
use axum::Json;
use axum::extract::{RawQuery, State};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, watch};
use wattle_client::api::{Extent, GreenMonth, GreenPark, GreenPoint, GreenSettings};
use wattle_formats::books::{AwaitedReadings, Booking, Observed, Withheld, narrow, restate_park};
use wattle_formats::hash::Hash;
use wattle_formats::registration::ParticipantId;
use wattle_formats::trace::TraceTerms;
use wattle_market::green::{GreenSums, ParkUse, PointUse, Settled};
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::trace::Stock;
use wattle_market::units::WattHours;
use wattle_reports::checks::reconciliation::Accounts;

/// After this time, the response reports only the calculation's progress.
const CALCULATION_WAIT: Duration = Duration::from_secs(5);
/// How often the background task catches up with settlement.
const REFRESH: Duration = Duration::from_secs(300);

/// The open months by their first interval. The lock admits one calculation at a time.
#[derive(Default)]
pub struct GreenCache {
    open: Mutex<BTreeMap<DeliveryInterval, Progress>>,
    years: Arc<Mutex<Years>>,
}

/// One month of a year.
#[derive(Clone)]
pub(super) struct TracedMonth {
    pub(super) range: IntervalRange,
    /// Its totals, unless it awaits its readings.
    pub(super) park: Observed<ParkUse>,
}

/// The months of each year as they were settled, valid until a settlement or a draft changes them.
#[derive(Default)]
struct Years {
    version: (DeliveryInterval, DeliveryInterval, Option<Hash>),
    months: BTreeMap<u32, Vec<TracedMonth>>,
}

/// A month that is traced up to `next`. It is valid until final settlement passes `revised`, or a
/// draft has other energy.
#[derive(Clone)]
struct Progress {
    revised: Option<DeliveryInterval>,
    drafted: Option<Hash>,
    next: DeliveryInterval,
    trace: GreenSums,
    stocks: Points<Stock>,
}

/// The park's state at the time of a request.
struct GreenInputs {
    participants: Vec<ParticipantId>,
    /// The owner of each point.
    points: BTreeMap<PointId, ParticipantId>,
    settings: BTreeMap<DeliveryInterval, TraceTerms>,
    offset: i16,
    first: DeliveryInterval,
    /// The first interval that is not settled, and the first that can still change.
    settled: DeliveryInterval,
    changing: DeliveryInterval,
    /// The next interval of final settlement, in a park that has it.
    revised: Option<DeliveryInterval>,
    /// The latest draft, which has the open months' readings, and the digest of its energy.
    draft: Option<Arc<Intervals>>,
    drafted: Option<Hash>,
    awaited: Option<AwaitedReadings>,
    /// The first interval of any point.
    occupied: DeliveryInterval,
    log: Extent,
}

/// A month's calculated totals.
#[derive(Default, Clone, Serialize, Deserialize)]
struct Month {
    settled: Option<(DeliveryInterval, DeliveryInterval)>,
    intervals: u64,
    park: GreenPark,
    points: Vec<GreenPoint>,
    /// Each battery's charge at the month's end: the total, and the green part.
    stocks: Vec<(PointId, WattHours, WattHours)>,
}

/// `GET /v1/green?participant=N&interval=N`.
pub(super) async fn green(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<GreenMonth>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "interval"])?;
    let participant = participant(&parameters, reader)?;
    let wanted: DeliveryInterval = DeliveryInterval(parameters.required("interval")?);
    let is_open = api.ask(move |view| {
        let billing = &view.ledger().state().billing;
        billing.from().is_some() && billing.open() <= wanted
    });
    let is_pending = is_open.await? && draft::request_readings(&api).await?;
    let known = known(&api).await?;
    let name = |interval| LocalMonth::of(interval, known.offset);
    let mut answer = GreenMonth::new(participant, name(wanted), known.log);
    if wanted < known.first || wanted >= known.settled {
        return Ok(Json(answer));
    }
    if is_pending {
        answer.reached = LocalMonth(answer.month.0.saturating_sub(1));
        return Ok(Json(answer));
    }
    let (reached, progress) = watch::channel(known.month_before_first());
    let mut unfinished = answer.clone();
    // The task outlives a request that gives up, so the next request finds its result.
    let task = detach(async move {
        let (month, range) = month_of(&api, &known, wanted, &reached).await?;
        answer.reached = answer.month;
        fill(&mut answer, &known, month, range);
        answer.restatements = restatements_of(&api, None, range.into()).await?;
        answer.awaited = known.awaited.clone().filter(|it| it.from <= range.1);
        let accounts = accounts(&api, answer.month..=answer.month).await?;
        let is_known = divide(&mut answer, &accounts).is_some() && !known.is_unread(range.into());
        answer.withheld = (!is_known).then_some(Withheld::GreenEnergy);
        answer
            .restatements
            .retain(|change| change.participant == participant);
        if reader != Reader::Office {
            let public = public_months(&api, Total::OF_GREEN).await?;
            answer.park.take_if(|_| !public.contains(&answer.month));
        }
        Ok(Json(answer))
    });
    match tokio::time::timeout(CALCULATION_WAIT, task).await {
        Ok(finished) => finished,
        Err(_) => {
            unfinished.reached = *progress.borrow();
            Ok(Json(unfinished))
        }
    }
}

/// The traced totals of each month of a year that has a settlement. `None` if they are not ready
/// in time. A slow calculation finishes in the background.
pub(super) async fn months_of_year(
    api: &Api,
    year: u32,
    wait: Duration,
) -> Result<Option<Vec<TracedMonth>>, Failure> {
    let traced = async {
        let mut cached = Arc::clone(&api.green.years).lock_owned().await;
        let api = api.clone();
        let task = detach(async move {
            if draft::request_readings(&api).await? {
                return Ok(cached.months.get(&year).cloned());
            }
            let known = known(&api).await?;
            let version = (known.settled, known.changing, known.drafted);
            if cached.version != version {
                (cached.version, cached.months) = (version, BTreeMap::new());
            }
            if let Entry::Vacant(place) = cached.months.entry(year) {
                place.insert(trace_year(&api, &known, year).await?);
            }
            Ok(cached.months.get(&year).cloned())
        });
        task.await
    };
    tokio::time::timeout(wait, traced).await.unwrap_or(Ok(None))
}

/// The traced totals of a closed month. `None` if they are not ready in time.
pub(super) async fn closed_month(
    api: &Api,
    first: DeliveryInterval,
) -> Result<Option<TracedMonth>, Failure> {
    let api = api.clone();
    let task = detach(async move { traced(&api, &known(&api).await?, first).await });
    match tokio::time::timeout(CALCULATION_WAIT, task).await {
        Ok(finished) => finished.map(Some),
        Err(_) => Ok(None),
    }
}

async fn traced(
    api: &Api,
    known: &GreenInputs,
    at: DeliveryInterval,
) -> Result<TracedMonth, Failure> {
    let (reached, _) = watch::channel(known.month_before_first());
    let (month, range) = month_of(api, known, at, &reached).await?;
    let is_read = !known.is_unread(range.into()) && month.settled.is_some();
    let is_measured = month.points.iter().all(|it| it.not_measured == 0);
    let park = Observed::new(is_read.then(|| month.park.into()), is_measured);
    Ok(TracedMonth {
        range: range.into(),
        park,
    })
}

async fn trace_year(
    api: &Api,
    known: &GreenInputs,
    year: u32,
) -> Result<Vec<TracedMonth>, Failure> {
    let year_of = |at| LocalMonth::of(at, known.offset).0 / 12;
    let mut months = Vec::new();
    let mut at = known.first;

    while at < known.settled && year_of(at) <= year {
        let last = at.last_of_month(known.offset);
        if year_of(at) == year && known.occupied <= last {
            months.push(traced(api, known, at).await?);
        }
        at = last.next();
    }
    Ok(months)
}

/// Divides the month's figures among its points. `None` if its green energy is unknown.
fn divide(month: &mut GreenMonth, accounts: &Accounts) -> Option<()> {
    let mut traced = month.park?.into();
    restate_park(&mut traced, &month.restatements);
    let figures = accounts.figures(month.month, Observed::Estimated(traced), None);

    let mut points = Vec::from_iter(month.points.iter().map(|it| PointUse::from(*it)));
    month.park = Some(figures.divide(traced, &mut points)?.into());
    for (point, own) in month.points.iter_mut().zip(points) {
        point.green = WattHours(narrow(own.green));
        point.green_not_measured = WattHours(narrow(own.green_not_measured));
    }
    Some(())
}

/// Traces newly settled intervals until the node stops.
pub(crate) async fn refresh_green(api: Api) {
    loop {
        tokio::time::sleep(REFRESH).await;
        let round = async {
            let known = known(&api).await?;
            let (reached, _) = watch::channel(known.month_before_first());
            month_of(&api, &known, known.settled.minus(1), &reached).await
        };
        // A request repeats the calculation and reports the failure.
        let _ = contain_future(round).await;
    }
}

impl GreenInputs {
    /// The interval after the last one that a month's totals include.
    fn end_of(&self, range: IntervalRange) -> DeliveryInterval {
        let IntervalRange { first, last, .. } = range;
        let awaited = self.awaited.as_ref();
        let last = awaited.map_or(last, |it| it.end_of(first.max(self.occupied), last));
        last.next().min(self.settled)
    }

    /// Whether a whole month awaits its readings.
    fn is_unread(&self, month: IntervalRange) -> bool {
        self.awaited
            .as_ref()
            .is_some_and(|it| it.from < self.end_of(month))
    }

    fn month_before_first(&self) -> LocalMonth {
        LocalMonth(LocalMonth::of(self.first, self.offset).0.saturating_sub(1))
    }
}

/// The month of an interval and its range. `reached` receives each earlier month.
async fn month_of(
    api: &Api,
    known: &GreenInputs,
    wanted: DeliveryInterval,
    reached: &watch::Sender<LocalMonth>,
) -> Result<(Month, (DeliveryInterval, DeliveryInterval)), Failure> {
    let mut open = api.green.open.lock().await;
    let mut first = known.first;
    let mut before = Month::default();
    loop {
        let name = LocalMonth::of(first, known.offset);
        let last = first.last_of_month(known.offset);
        let is_final = last < known.changing;
        let cached = if is_final {
            api.read_files(move |api| Ok(cached_month(api, name)))
                .await?
        } else {
            None
        };
        let month = match cached {
            Some(month) => month,
            None => {
                let progress = open.remove(&first).filter(|saved| {
                    (saved.revised, saved.drafted) == (known.revised, known.drafted)
                        && saved.next <= known.end_of(IntervalRange::new(first, last))
                });
                let (month, progress) =
                    trace_month(api, known, first, last, &before, progress).await?;
                if is_final {
                    keep(api, name, &month)?;
                } else {
                    drop(open.insert(first, progress));
                }
                month
            }
        };
        if wanted <= last {
            return Ok((month, (first, last)));
        }
        reached.send_replace(name);
        (first, before) = (last.next(), month);
    }
}

fn fill(
    answer: &mut GreenMonth,
    known: &GreenInputs,
    month: Month,
    (first, last): (DeliveryInterval, DeliveryInterval),
) {
    answer.settled = month.settled;
    answer.intervals = month.intervals;
    let end = month.settled.map_or(first, |(_, last)| last.next());
    answer.provisional = end.0.saturating_sub(known.changing.max(first).0);
    answer.park = Some(month.park);
    answer.estimated_lines = month.points.iter().map(|it| it.not_measured).sum();
    let is_own = |of: &GreenPoint| known.points.get(&of.point) == Some(&answer.participant);
    answer.points = month.points.into_iter().filter(is_own).collect();
    let before = known.settings.range(..=first).next_back();
    let later = known.settings.range(first.next()..=last);
    let settings = before.into_iter().chain(later);
    let settings = settings.map(|(from, terms)| GreenSettings {
        from: *from,
        terms: terms.clone(),
    });
    answer.settings = settings.collect();
}

async fn known(api: &Api) -> Result<GreenInputs, Failure> {
    let first = api.genesis.body().first_interval;
    let draft = draft::latest_intervals(api).await?;
    let drafted = draft.as_ref().map(|it| it.energy_digest());
    api.ask(move |view| {
        let state = view.ledger().state();
        let registry = &state.registry;
        let points = registry.points().iter();
        let settled = state.clock().next_settlement;
        // Intervals before final settlement was introduced were final when first settled.
        let course = state.runs.course();
        let changing = course.map_or(settled, |course| course.next.min(settled));
        let settings = registry.traces();
        GreenInputs {
            participants: registry.participants().iter().map(|(id, _)| *id).collect(),
            points: points.map(|(id, point)| (*id, point.participant)).collect(),
            settings: settings
                .map(|(from, terms)| (*from, terms.clone()))
                .collect(),
            offset: registry.utc_offset_minutes(),
            first,
            settled,
            changing,
            revised: course.map(|course| course.next),
            draft,
            drafted,
            awaited: state.missing_readings(),
            occupied: registry
                .points()
                .iter()
                .map(|(_, it)| it.from)
                .min()
                .unwrap_or(first),
            log: extent(view),
        }
    })
    .await
}

/// Traces a month day by day, so that memory does not grow with it.
async fn trace_month(
    api: &Api,
    known: &GreenInputs,
    first: DeliveryInterval,
    last: DeliveryInterval,
    before: &Month,
    progress: Option<Progress>,
) -> Result<(Month, Progress), Failure> {
    let stocks = before.stocks.iter();
    let stock = |(point, charged, green): &(PointId, WattHours, WattHours)| {
        let charged = *charged;
        let green = *green;
        (*point, Stock { charged, green })
    };
    let mut progress = progress.unwrap_or_else(|| Progress {
        revised: known.revised,
        drafted: known.drafted,
        next: first,
        trace: GreenSums::default(),
        stocks: stocks.map(stock).collect(),
    });
    let unsigned = TraceTerms::default();
    let rule = |interval| {
        let begun = known.settings.range(..=interval).next_back();
        begun.map_or(&unsigned, |(_, terms)| terms).rule()
    };
    let mut whole_days = None;
    let end = known.end_of(IntervalRange::new(first, last));
    while progress.next < end {
        let day = progress.next;
        let quarter = LocalQuarter::of(day, known.offset).quarter_of_day;
        let next = day.plus(DeliveryInterval::PER_DAY - u64::from(quarter));
        // Hourly matching needs whole hours, so an incomplete day is traced again next time.
        whole_days = (next > end).then(|| progress.clone());
        let next = next.min(end);
        let participants = known.participants.clone();
        let find = move |view: &View| {
            let of = |id: &ParticipantId| view.index.settled(*id, day, next.minus(1));
            participants.iter().map(of).collect()
        };
        let draft = known.draft.clone();
        let read = move |found, log: &Log| {
            let mut settled = settled(found, log)?;
            let drafted = draft.map(|it| it.energy(day, next.minus(1))).transpose()?;
            for (interval, point, energy) in drafted.into_iter().flatten() {
                settled.insert(interval, point, energy);
            }
            Ok(settled)
        };
        let settled = api.read(find, read).await?;
        progress
            .trace
            .add_intervals(&settled, &mut progress.stocks, &rule, known.offset, first);
        progress.next = next;
    }
    let month = Month::of(&progress.trace, &progress.stocks);
    Ok((month, whole_days.unwrap_or(progress)))
}

/// All lines of a day.
fn settled(cursors: Vec<LeafCursor>, log: &Log) -> Result<Settled, Failure> {
    let mut settled = Settled::default();
    let mut places = Vec::new();
    for cursor in cursors {
        places.extend(indexed(cursor.leaves())?);
    }
    // In log order, each bundle is read once and adjustments follow what they replace.
    places.sort_unstable();
    for part in places.chunks(ENTRIES_AT_ONCE) {
        for (_, fact) in log.facts(part)? {
            if let Booking::Point(run) = Booking::of(&fact) {
                settled.take(run.interval, run.point, run.line);
            }
        }
    }
    Ok(settled)
}

impl Month {
    fn of(trace: &GreenSums, stocks: &Points<Stock>) -> Month {
        let energy = |sum: i128| WattHours(narrow(sum));
        let points = trace.points.iter().map(|(point, of)| GreenPoint {
            point: *point,
            used: energy(of.used),
            green: energy(of.green),
            green_not_measured: energy(of.green_not_measured),
            not_measured: of.not_measured,
        });
        let stocks = stocks.iter();
        Month {
            settled: trace.range,
            intervals: trace.intervals,
            park: trace.park.into(),
            points: points.collect(),
            stocks: stocks
                .map(|(point, stock)| (*point, stock.charged, stock.green))
                .collect(),
        }
    }
}

fn key(month: LocalMonth) -> Vec<u8> {
    format!("green1/{month}").into_bytes()
}

fn cached_month(api: &Api, month: LocalMonth) -> Option<Month> {
    let found = api.sums.get(vec![key(month)]).pop().flatten()?;
    serde_json::from_slice(&found).ok()
}

fn keep(api: &Api, name: LocalMonth, month: &Month) -> Result<(), Failure> {
    let value = serde_json::to_vec(month);
    let value =
        value.map_err(|error| Failure::internal("cache monthly green energy totals", &error))?;
    api.sums.put(vec![(key(name), value)]);
    Ok(())
}
