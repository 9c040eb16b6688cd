//! The park page's data, built at most once a second for all viewers and streamed to open pages.

use super::super::failure::Failure;
use super::super::history::indexed;
use super::super::market::book_of;
use super::super::park::status_of;
use super::super::registry::shared_registry;
use super::super::{Api, year};
use super::flows::{BilledMonth, UnredactedFlows};
use super::today::Today;
use super::{PageContext, flow, render_page};
use crate::clock::wall_ms;
use crate::event_loop::{self, View};
use crate::panics::contain_future;
use axum::extract::{RawQuery, State};
use axum::http::StatusCode;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use futures::stream;
use std::convert::Infallible;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;
use wattle_client::api::{ClearedInterval, Registry};
use wattle_formats::registration::{ParticipantId, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter, Timestamp};
use wattle_market::units::Price;
use wattle_office::Fields;
use wattle_ordered::{Map, Set};
use wattle_pages::frame::{Part, Viewer};
use wattle_pages::market::{Auction, DayPrices};
use wattle_pages::park::Overview;
use wattle_pages::{Language, park};
use wattle_reports::park::disclosure::CONTRIBUTORS_MIN;
use wattle_reports::park::{Audience, ParkDay};
use wattle_reports::year::Year;
use wattle_state::ledger::Ledger;
use wattle_words::language::within;

/// The maximum age of the displayed data.
const CACHE_TTL: Duration = Duration::from_secs(1);
/// Names and prices change seldom, and a large park has many.
const REGISTRY_EVERY: Duration = Duration::from_secs(15);
/// The most pages that receive live updates, so that connections remain for events. Further pages
/// stay static.
const WATCHERS_MAX: usize = 256;
/// Auctions that are shown.
const AUCTIONS: u64 = 6;

/// A recent view of the park.
pub(super) struct ParkView {
    pub(super) park: park::Park,
    /// The buildings with their tenants' names, which signed-in users see.
    named: Vec<park::Building>,
    /// Today's prices with all of the market's, which they see too.
    prices: DayPrices,
    unredacted: Option<UnredactedFlows>,
    english: OnceLock<Arc<str>>,
    chinese: OnceLock<Arc<str>>,
}

impl ParkView {
    fn overview(&self, viewer: Viewer) -> Overview<'_> {
        let unredacted = self.unredacted.as_ref();
        let flows = unredacted.map(|it| it.seen_by(viewer, &self.park.registry));
        Overview::new(&self.park, flows)
    }

    /// The part of the page that changes.
    fn text(&self, language: Language) -> Arc<str> {
        let made = match language {
            Language::English => &self.english,
            Language::Chinese => &self.chinese,
        };
        let make = || {
            within(language, || {
                self.overview(Viewer::Visitor)
                    .content()
                    .into_string()
                    .into()
            })
        };
        Arc::clone(made.get_or_init(make))
    }
}

#[derive(Default)]
struct LiveCache {
    shown: Option<(Instant, Arc<ParkView>)>,
    registry: Option<(Instant, Arc<Registry>)>,
    today: Today,
    billed: BilledMonth,
}

/// The cache behind the park page.
pub struct Live {
    kept: Mutex<LiveCache>,
    watchers: Arc<Semaphore>,
}

impl Default for Live {
    fn default() -> Live {
        Live {
            kept: Mutex::default(),
            watchers: Arc::new(Semaphore::new(WATCHERS_MAX)),
        }
    }
}

impl Live {
    /// The day's totals as of the latest refresh.
    pub(super) async fn day(&self, audience: Audience) -> ParkDay {
        self.kept.lock().await.today.day(audience)
    }

    /// The park's data, at most a second old. Concurrent callers wait for the same refresh.
    pub(super) async fn get_or_refresh(&self, api: &Api) -> Result<Arc<ParkView>, Failure> {
        let mut kept = self.kept.lock().await;
        let is_new = |(at, _): &&(Instant, Arc<ParkView>)| at.elapsed() < CACHE_TTL;
        if let Some((_, shown)) = kept.shown.as_ref().filter(is_new) {
            return Ok(Arc::clone(shown));
        }

        let refreshed = contain_future(kept.refresh(api)).await;
        // Half-updated totals would count an interval twice.
        refreshed.inspect_err(|_| *kept = LiveCache::default())?
    }
}

impl LiveCache {
    async fn refresh(&mut self, api: &Api) -> Result<Arc<ParkView>, Failure> {
        let known = self.registry.take();
        let known = known.filter(|(at, _)| at.elapsed() < REGISTRY_EVERY);
        let registry = match known {
            Some(known) => known,
            None => {
                let shared = api.clone();
                let made = api.ask(move |view| shared_registry(&shared, view));
                (Instant::now(), made.await?)
            }
        };
        let shown = Arc::new(build_view(api, &registry.1, self).await?);
        self.registry = Some(registry);
        self.shown = Some((Instant::now(), Arc::clone(&shown)));
        Ok(shown)
    }
}

async fn build_view(
    api: &Api,
    registry: &Arc<Registry>,
    kept: &mut LiveCache,
) -> Result<ParkView, Failure> {
    let published = kept.shown.as_ref().and_then(|(_, shown)| shown.park.flow);
    let shared = api.clone();
    let speed = event_loop::speed(&api.clock);
    let find = move |view: &View| {
        let state = view.ledger().state();
        let status = status_of(&shared, view);
        let day = day(view.ledger(), view.now);
        let cleared = view.index.cleared(day.first, day.first.plus(95));
        let seen = (
            flow::measured(state, view.now, published),
            flow::buildings(state, view.now, speed),
            state.runs.course().map(|course| course.month),
        );
        (status, day, cleared, seen)
    };
    let asked = api.read(find, |(status, mut day, cleared, seen), _| {
        day.cleared = indexed(cleared.intervals())?;
        Ok((status, day, seen))
    });
    let (mut status, prices, (measured, named, open)) = asked.await?;
    status.disk_free_bytes = crate::api::disk::free_bytes(api);
    let flow = measured.as_ref().and_then(|it| it.public(published));
    kept.today.is_published = api
        .ask(|view| view.index.totals_published().is_some())
        .await?;
    kept.today.update(api, status.next_settlement, flow).await?;
    let last = kept
        .shown
        .as_ref()
        .and_then(|(_, it)| it.unredacted.as_ref());
    let unredacted = match &measured {
        Some(measured) => Some(UnredactedFlows::live(measured, flow, &kept.today)),
        None if last.is_some_and(|it| it.is_recent(status.next_settlement)) => last.cloned(),
        None => kept.billed.picture(api, registry, open).await?,
    };
    let unredacted = unredacted.map(|it| it.with_publication(&kept.today));
    let mut buildings = named.clone();
    buildings.iter_mut().for_each(|it| it.names.clear());

    let day = kept.today.day(Audience::Public);
    let mut public_prices = prices.clone();
    public_prices.cleared.retain(|it| {
        let totals = day.intervals.get(&it.interval);
        totals.is_some_and(|totals| totals.traded.is_some())
    });
    let park = park::Park {
        flow,
        buildings,
        prices: public_prices,
        registry: Arc::clone(registry),
        stale_since: api.handle.stale_since(),
        now: Timestamp(wall_ms()),
        seals: Vec::from_iter(status.sealed.as_ref().map(|it| (it.size, it.time_ms))),
        day,
        status,
    };
    Ok(ParkView {
        park,
        named,
        prices,
        unredacted,
        english: OnceLock::new(),
        chinese: OnceLock::new(),
    })
}

/// The most common tariff, with which market prices are compared. One that only one or two tenants
/// pay is private, unless it is the park's own.
fn usual_tariff(ledger: &Ledger) -> Option<TariffId> {
    let state = ledger.state();
    let mut payers: Map<TariffId, Set<ParticipantId>> = Map::new();
    for (_, point) in state.registry.points().iter() {
        let lease = state.registry.lease_of(point, state.clock().next_gate);
        payers
            .entry(lease.tariff)
            .or_default()
            .insert(point.participant);
    }

    let own = &ledger.genesis().body().tariffs;
    let public = payers.iter().filter(|(tariff, payers)| {
        payers.len() >= CONTRIBUTORS_MIN || own.iter().any(|(id, _)| id == *tariff)
    });
    public
        .max_by_key(|(_, payers)| payers.len())
        .map(|(tariff, _)| *tariff)
}

/// The local day, with the grid's prices.
fn day(ledger: &Ledger, now: Timestamp) -> DayPrices {
    let registry = &ledger.state().registry;
    let interval = DeliveryInterval::containing(now);
    let quarter = LocalQuarter::of(interval, registry.utc_offset_minutes()).quarter_of_day;
    let first = interval.minus(quarter.into());
    let tariff = usual_tariff(ledger);
    let price = |later: u64| registry.retail_at(tariff?, first.plus(later));
    DayPrices {
        grid: (0..DeliveryInterval::PER_DAY).map(price).collect(),
        cleared: Vec::<ClearedInterval>::new(),
        first,
        begun: usize::from(quarter) + 1,
        is_estimate: registry.spot().at(interval).is_some(),
    }
}

/// The auctions whose gates close next.
pub(super) fn auctions(view: &View) -> Vec<Auction> {
    let state = view.ledger().state();
    let tariff = usual_tariff(view.ledger());
    let next = state.clock().next_gate;
    let all = (0..AUCTIONS).map(|later| next.plus(later));
    let grid = |interval| -> Option<Price> { state.registry.retail_at(tariff?, interval) };
    all.map(|interval| Auction {
        book: book_of(view, interval),
        grid: grid(interval),
    })
    .collect()
}

/// `GET /`: the park. With `year`, a signed-in reader sees that year's energy.
pub(super) async fn page(
    State(api): State<Api>,
    asked: PageContext,
    RawQuery(query): RawQuery,
) -> Result<Response, Failure> {
    #[cfg(test)]
    crate::panics::tests::trip("page");
    let shown = api.live.get_or_refresh(&api).await?;
    let audience = match asked.viewer {
        Viewer::Tenant(_) => Audience::Public,
        Viewer::Office => Audience::Office,
        Viewer::Visitor => {
            let address = format!("/live?lang={}", asked.language.code());
            return Ok(render_page(&api, &asked, Part::Park, || {
                shown.overview(Viewer::Visitor).page(Some(&address))
            }));
        }
    };
    let day = api.live.day(audience).await;
    let status = &shown.park.status;
    let month = LocalMonth::of(status.next_settlement.minus(1), status.utc_offset_minutes);
    let current = month.0 / 12;
    let wanted = Fields::decode(query.unwrap_or_default().as_bytes()).parse("year");
    let wanted = wanted.filter(|it| (2000..current).contains(it));
    let registry = &shown.park.registry;
    let year = year::latest_energy(&api, wanted.unwrap_or(current), registry, audience).await;
    let year = year.filter(|it| audience == Audience::Office || !it.months.is_empty());
    Ok(render_page(&api, &asked, Part::Park, || {
        let mut overview = shown.overview(asked.viewer);
        (overview.buildings, overview.day) = (&shown.named, &day);
        overview.prices = &shown.prices;
        overview.year = year.as_ref().and_then(Year::ratios);
        overview.months = year.as_ref();
        overview.page(None)
    }))
}

/// A subscriber to the live stream.
struct Watcher {
    api: Api,
    language: Language,
    sent: Option<Arc<str>>,
    next: Instant,
    _place: OwnedSemaphorePermit,
}

/// `GET /live?lang=…`: the changing part of the park's page, whenever it changes.
///
/// A stream can outlive the key that opened it, so it must carry public data only.
pub(super) async fn stream(
    State(api): State<Api>,
    asked: PageContext,
) -> Result<impl IntoResponse, Failure> {
    let place = Arc::clone(&api.live.watchers).try_acquire_owned();
    let place = place.map_err(|_| {
        let detail = "too many live page connections; reload the page later";
        Failure::new(StatusCode::SERVICE_UNAVAILABLE, "busy", detail)
    })?;
    let watcher = Watcher {
        language: asked.language,
        sent: None,
        next: Instant::now() + CACHE_TTL,
        _place: place,
        api,
    };
    let events = Sse::new(stream::unfold(watcher, next_change)).keep_alive(KeepAlive::default());
    // Otherwise nginx holds the events back until its buffer is full.
    Ok(([("x-accel-buffering", "no")], events))
}

async fn next_change(mut watcher: Watcher) -> Option<(Result<Event, Infallible>, Watcher)> {
    loop {
        tokio::time::sleep_until(watcher.next).await;
        watcher.next = Instant::now() + CACHE_TTL;
        // When the node stops, the stream ends, and the browser asks again.
        let shown = watcher.api.live.get_or_refresh(&watcher.api).await.ok()?;
        let text = shown.text(watcher.language);
        if watcher.sent.as_ref() != Some(&text) {
            let event = Event::default().data(&*text);
            watcher.sent = Some(text);
            return Some((Ok(event), watcher));
        }
    }
}
