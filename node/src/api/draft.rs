//! Serves drafts. One thread at a time calculates on a copy of the state, and its result is cached
//! even if the request that started it has ended.

mod intervals;

pub(super) use intervals::Intervals;

use std::sync::atomic::AtomicU8;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{Draft, DraftResponse, Invoice, Position, Registry};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalQuarter, Timestamp};
use wattle_market::units::Money;
use wattle_office::Park;
use wattle_office::records::{ParkBooks, Proposal, ProposedMonths, Rehearsed};
use wattle_ordered::Map;
use wattle_reports::checks::draft::is_available;
use wattle_state::journal::AccountId;
use wattle_state::ledger::Ledger;

use super::Api;
use super::access::Reader;
use super::billing::scope;
use super::books::park_books;
use super::extent::extent;
use super::failure::Failure;
use super::query::Parameters;
use super::registry::shared_registry;
use crate::event_loop::View;
use crate::panics::{Bug, contain, contain_future};

/// A request waits this long before it reports that the draft is pending.
const WAIT: Duration = Duration::from_millis(750);
/// Tenants reuse a slow draft for this multiple of its duration, which limits their CPU share.
const REUSE_FACTOR: u32 = 20;
/// A draft that took longer is slow.
const SLOW: Duration = Duration::from_secs(5);
/// Pages reuse a draft for this much ledger time, unless more than routine events have followed.
const PAGE_REUSE_MS: u64 = 3_600_000;
/// A draft that panicked is not tried again for this long, unless the office changes an input.
const RETRY_PAUSE: Duration = Duration::from_secs(60);
/// How often the node checks whether a scheduled draft is due.
const SCHEDULE_PERIOD: Duration = Duration::from_secs(300);

#[derive(Default)]
pub(super) struct Drafts {
    /// Held during a calculation. It has the last one's failure, if any.
    worker: Arc<tokio::sync::Mutex<Option<FailedDraft>>>,
    latest: Mutex<Option<Arc<CachedDraft>>>,
    /// The participants whose pages were opened, most recent first.
    visitors: Mutex<Vec<ParticipantId>>,
    /// The percentage that is done of the review whose turn it is.
    pub(super) review_percent: AtomicU8,
}

struct CachedDraft {
    draft: Draft,
    /// The facts behind it, from which its months are reconciled.
    months: Arc<ProposedMonths>,
    intervals: Arc<Intervals>,
    /// The next interval of final settlement, which posts what the draft counts as unbilled.
    next_final: Option<DeliveryInterval>,
    reusable_until: Option<Instant>,
}

/// A calculation that panicked.
struct FailedDraft {
    ended: Instant,
    /// The number of entries that it covered.
    entries: u64,
}

impl CachedDraft {
    fn calculate(
        ledger: &Ledger,
        registry: &Registry,
        books: Option<&ParkBooks>,
        visitors: &[ParticipantId],
    ) -> CachedDraft {
        #[cfg(test)]
        crate::panics::tests::trip("draft");
        let start = Instant::now();
        let mut latest = None;
        let mut copy = Rehearsed::new(ledger, Park::of(ledger, registry), books);
        let proposal = Proposal::of(&mut copy, &mut |state| {
            latest = None;
            let (draft, intervals) = Intervals::draft(state, visitors);
            latest = Some(intervals);
            draft
        });
        let elapsed = start.elapsed();

        CachedDraft {
            draft: proposal.draft,
            months: Arc::new(proposal.months),
            intervals: Arc::new(latest.expect("a proposal has a draft")),
            next_final: ledger.state().runs.course().map(|course| course.next),
            reusable_until: (elapsed > SLOW).then(|| start + elapsed * REUSE_FACTOR),
        }
    }
}

impl Drafts {
    fn visitors(&self) -> MutexGuard<'_, Vec<ParticipantId>> {
        self.visitors.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn latest(&self) -> MutexGuard<'_, Option<Arc<CachedDraft>>> {
        self.latest.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// `GET /v1/draft`.
pub(super) async fn draft(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<DraftResponse>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "min_entries"])?;
    let participant = scope(&parameters, reader)?;
    let entries = parameters.optional("min_entries")?;
    Ok(Json(
        response(&api, participant, entries, reader == Reader::Office).await?,
    ))
}

/// A participant's part of the latest draft.
#[derive(Default)]
pub(super) struct OwnDraft {
    pub(super) draft: Option<Draft>,
    pub(super) intervals: Option<Arc<Intervals>>,
    /// Whether the park has drafts, but none is ready.
    pub(super) is_pending: bool,
}

/// The draft for a participant's pages. While a new one is pending, the previous one is used,
/// unless the office has changed an input since.
pub(super) async fn own_draft(api: &Api, id: ParticipantId) -> Result<OwnDraft, Failure> {
    {
        let mut visitors = api.drafts.visitors();
        visitors.retain(|other| *other != id);
        visitors.insert(0, id);
        visitors.truncate(intervals::PARTICIPANTS_MAX);
    }
    let changed = api.ask(|view| view.index.office_changed()).await?;
    let is_current = |it: &Arc<CachedDraft>| it.draft.log.committed >= changed;
    let is_outdated = api
        .drafts
        .latest()
        .as_ref()
        .is_some_and(|it| !is_current(it));
    let is_pending = request(api, is_outdated.then_some(changed)).await?;
    let latest = latest(api).await?.filter(is_current);
    Ok(OwnDraft {
        is_pending: is_pending && latest.is_none(),
        draft: latest.as_ref().map(|it| it.draft.of_participant(id)),
        intervals: latest
            .map(|it| Arc::clone(&it.intervals))
            .filter(|it| it.covers(id)),
    })
}

/// The latest draft, unless final settlement has overtaken it.
async fn latest(api: &Api) -> Result<Option<Arc<CachedDraft>>, Failure> {
    let next = api.ask(next_final).await?;
    Ok(api
        .drafts
        .latest()
        .clone()
        .filter(|it| it.next_final == next))
}

/// Whether neither final settlement nor another draft has overtaken this one.
pub(super) async fn is_latest(api: &Api, draft: &Draft) -> Result<bool, Failure> {
    Ok(latest(api)
        .await?
        .is_some_and(|it| it.draft.log == draft.log))
}

/// The intervals of the draft that pages use.
pub(super) async fn park_intervals(api: &Api) -> Result<Option<Arc<Intervals>>, Failure> {
    request(api, None).await?;
    latest_intervals(api).await
}

/// Updates the draft as a page needs it, and also if readings that it lacked have arrived. Returns
/// whether it is still pending.
pub(super) async fn request_readings(api: &Api) -> Result<bool, Failure> {
    let awaited = api
        .ask(|view| view.ledger().state().missing_readings())
        .await?;
    let is_outdated = latest(api)
        .await?
        .is_some_and(|it| it.intervals.awaited != awaited);
    request(api, is_outdated.then_some(u64::MAX)).await
}

/// The intervals of the latest draft, without starting a new one.
pub(super) async fn latest_intervals(api: &Api) -> Result<Option<Arc<Intervals>>, Failure> {
    Ok(latest(api).await?.map(|it| Arc::clone(&it.intervals)))
}

/// The months of the latest draft, without starting a new one.
pub(super) async fn latest_months(api: &Api) -> Result<Arc<ProposedMonths>, Failure> {
    Ok(latest(api)
        .await?
        .map_or_else(Arc::default, |it| Arc::clone(&it.months)))
}

/// The months of the latest draft, if it was calculated from exactly this many entries.
pub(super) fn months_at(api: &Api, entries: u64) -> Option<Arc<ProposedMonths>> {
    let latest = api.drafts.latest().clone()?;
    (latest.draft.log.committed == entries).then(|| Arc::clone(&latest.months))
}

/// A participant's closed bills, followed by those of its draft.
pub(super) fn with_drafts(closed: &[Invoice], draft: Option<&Draft>) -> Vec<Invoice> {
    let bills = draft
        .iter()
        .flat_map(|it| &it.months)
        .flat_map(|it| &it.bills);
    closed
        .iter()
        .chain(bills.filter_map(|it| it.invoice.as_ref()))
        .cloned()
        .collect()
}

impl Api {
    /// Recalculates the draft after each midnight and each approval, until the node stops.
    pub(crate) fn schedule_drafts(&self, mut stopped: tokio::sync::watch::Receiver<bool>) {
        let schedule = self.clone().draft_when_due();
        tokio::spawn(async move {
            tokio::select! {
                () = schedule => {}
                _ = stopped.changed() => {}
            }
        });
    }

    async fn draft_when_due(self) {
        let mut previous = None;
        loop {
            tokio::time::sleep(SCHEDULE_PERIOD).await;
            let occasion = self.ask(|view| {
                let state = view.ledger().state();
                let next = state.clock().next_settlement;
                let local = LocalQuarter::of(next, state.registry.utc_offset_minutes());
                (
                    next.minus(local.quarter_of_day.into()),
                    state.billing.first_unlocked(),
                )
            });
            let Ok(occasion) = occasion.await else {
                continue;
            };
            if previous != Some(occasion)
                && let Ok(Ok(_)) = contain_future(response(&self, None, None, true)).await
            {
                previous = Some(occasion);
            }
        }
    }
}

pub(super) async fn response(
    api: &Api,
    participant: Option<ParticipantId>,
    entries: Option<u64>,
    is_office: bool,
) -> Result<DraftResponse, Failure> {
    let now = api.ask(|view| {
        is_available(view.ledger().state()).then(|| (extent(view).committed, next_final(view)))
    });
    let Some((committed, next_final)) = now.await? else {
        return Ok(DraftResponse {
            pending: false,
            draft: None,
        });
    };
    let entries = entries.unwrap_or(committed).min(committed);
    let usable = |cached: &CachedDraft| {
        let is_recent = cached
            .reusable_until
            .is_some_and(|end| Instant::now() < end);
        cached.draft.log.committed >= entries
            || !is_office && is_recent && cached.next_final == next_final
    };
    let Some(cached) = wait_for(api, usable).await? else {
        return Ok(DraftResponse {
            pending: true,
            draft: None,
        });
    };
    let Some(id) = participant else {
        return Ok(DraftResponse {
            pending: false,
            draft: Some(cached.draft.clone()),
        });
    };
    let mut draft = cached.draft.of_participant(id);
    if let Some(position) = api
        .ask(move |view| current_position(view, &cached, id))
        .await?
    {
        draft.positions = vec![position];
    }
    Ok(DraftResponse {
        pending: false,
        draft: Some(draft),
    })
}

/// Returns a usable draft, starting a calculation if there is none. `None` if that takes too long.
async fn wait_for(
    api: &Api,
    usable: impl Fn(&CachedDraft) -> bool,
) -> Result<Option<Arc<CachedDraft>>, Failure> {
    let cached = || api.drafts.latest().clone().filter(|cached| usable(cached));
    let deadline = tokio::time::Instant::now() + WAIT;
    while cached().is_none() {
        let turn = tokio::time::timeout_at(deadline, Arc::clone(&api.drafts.worker).lock_owned());
        let (Ok(mut turn), None) = (turn.await, cached()) else {
            break;
        };
        let shared = api.clone();
        let copy = api.ask(move |view| {
            let registry = shared_registry(&shared, view);
            (view.ledger().clone(), registry, view.index.office_changed())
        });
        let (ledger, registry, office_changed) = copy.await?;

        turn.take_if(|failed| {
            failed.ended.elapsed() >= RETRY_PAUSE || failed.entries < office_changed
        });
        if turn.is_some() {
            return Err(Bug.into());
        }

        let mut books = None;
        if ParkBooks::are_needed(&registry) {
            books = Some(park_books(api).await?);
        }

        let drafts = Arc::clone(&api.drafts);
        // Unlike a blocking task, a detached thread does not delay shutdown.
        let thread = std::thread::Builder::new()
            .name("draft".to_owned())
            .spawn(move || {
                let visitors = drafts.visitors().clone();
                let books = books.as_ref();
                match contain(|| CachedDraft::calculate(&ledger, &registry, books, &visitors)) {
                    Ok(calculated) => *drafts.latest() = Some(Arc::new(calculated)),
                    Err(Bug) => {
                        *turn = Some(FailedDraft {
                            ended: Instant::now(),
                            entries: registry.log.committed,
                        });
                    }
                }
            });
        thread.map_err(|error| Failure::internal("start a draft", &error))?;
    }
    Ok(cached())
}

/// Updates the draft as far as a page needs it, or to at least `entries`. Returns whether it is
/// still pending.
pub(super) async fn request(api: &Api, entries: Option<u64>) -> Result<bool, Failure> {
    let latest = api.drafts.latest().clone().filter(|_| entries.is_none());
    if let Some(latest) = latest
        && api.ask(move |view| suits_pages(&latest, view)).await?
    {
        return Ok(false);
    }
    // Naming a participant avoids a copy of every bill.
    let response = response(api, Some(ParticipantId(0)), entries, entries.is_some());
    Ok(response.await?.pending)
}

fn suits_pages(
    CachedDraft {
        draft,
        next_final: next,
        ..
    }: &CachedDraft,
    view: &View,
) -> bool {
    *next == next_final(view)
        && draft.log.committed >= view.index.revised()
        && view.ledger().state().clock().time < draft.calculated_ms.plus_millis(PAGE_REUSE_MS)
}

/// The months of a draft from at least `entries` entries. `None` while it is pending.
pub(super) async fn months(
    api: &Api,
    entries: Option<u64>,
) -> Result<Option<Arc<ProposedMonths>>, Failure> {
    if request(api, entries.or(Some(u64::MAX))).await? {
        return Ok(None);
    }
    let latest = api.drafts.latest().clone();
    Ok(Some(
        latest.map_or_else(Arc::default, |it| Arc::clone(&it.months)),
    ))
}

/// The time and unbilled charges of the latest draft, unless final settlement has overtaken it.
pub(super) fn unbilled(api: &Api, view: &View) -> Option<(Timestamp, Map<ParticipantId, Money>)> {
    let cached = api
        .drafts
        .latest()
        .clone()
        .filter(|it| it.next_final == next_final(view))?;
    let charges = cached
        .draft
        .positions
        .iter()
        .map(|it| (it.participant, it.unbilled));
    Some((cached.draft.calculated_ms, charges.collect()))
}

/// The cached position with the payments and initial settlements since then.
fn current_position(view: &View, cached: &CachedDraft, id: ParticipantId) -> Option<Position> {
    let balance = view
        .ledger()
        .state()
        .accounts
        .get(AccountId::Participant(id))
        .balance;
    let position = cached
        .draft
        .position(id)
        .filter(|_| cached.next_final == next_final(view))?;
    Some(position.with_balance(balance))
}

fn next_final(view: &View) -> Option<DeliveryInterval> {
    view.ledger()
        .state()
        .runs
        .course()
        .map(|course| course.next)
}
