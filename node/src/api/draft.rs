//! Serves drafts. One thread at a time calculates on a copy of the state, and its result is cached
//! even if the request that started it has ended.

mod basis;
mod intervals;
mod notices;

pub(super) use intervals::Intervals;
pub(super) use notices::notices;

use std::sync::atomic::AtomicU8;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{Draft, DraftResponse, Invoice, Position, Registry};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::Timestamp;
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
use super::failure::Failure;
use super::query::Parameters;
use super::registry::shared_registry;
use crate::event_loop::View;
use crate::panics::{Bug, contain, contain_future};
use basis::{AGE_MAX_MS, Basis};

/// A request waits this long before it reports that the draft is pending.
const WAIT: Duration = Duration::from_millis(750);
/// A draft that panicked is not tried again for this long, unless the office changes an input.
const RETRY_PAUSE: Duration = Duration::from_secs(60);
/// How often the node checks whether its draft needs renewing.
const SCHEDULE_PERIOD_MS: u64 = 300_000;

#[derive(Default)]
pub(super) struct Drafts {
    /// Held during a calculation. It has the last one's failure, if any.
    worker: Arc<tokio::sync::Mutex<Option<FailedDraft>>>,
    latest: Mutex<Option<Arc<CachedDraft>>>,
    notices: notices::NoticeCache,
    /// The participants who have asked for their draft, most recent first.
    visitors: Mutex<Vec<ParticipantId>>,
    /// The percentage that is done of the review whose turn it is.
    pub(super) review_percent: AtomicU8,
}

struct CachedDraft {
    draft: Draft,
    /// The facts behind it, from which its months are reconciled.
    months: Arc<ProposedMonths>,
    intervals: Arc<Intervals>,
    basis: Basis,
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
        let mut latest = None;
        let mut copy = Rehearsed::new(ledger, Park::of(ledger, registry), books);
        let proposal = Proposal::of(&mut copy, &mut |state| {
            latest = None;
            let (draft, intervals) = Intervals::draft(state, visitors);
            latest = Some(intervals);
            draft
        });

        CachedDraft {
            draft: proposal.draft,
            months: Arc::new(proposal.months),
            intervals: Arc::new(latest.expect("a proposal has a draft")),
            basis: Basis::of(ledger),
        }
    }
}

impl Drafts {
    fn visitors(&self) -> MutexGuard<'_, Vec<ParticipantId>> {
        self.visitors.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn visit(&self, id: ParticipantId) {
        let mut visitors = self.visitors();
        visitors.retain(|other| *other != id);
        visitors.insert(0, id);
        visitors.truncate(intervals::PARTICIPANTS_MAX);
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
    let need = match reader {
        Reader::Office => Need::Exact,
        _ => Need::Recent(participant),
    };
    Ok(Json(response(&api, participant, entries, need).await?))
}

/// Which earlier draft may take the place of one with all entries.
#[derive(Clone, Copy)]
pub(super) enum Need {
    /// None.
    Exact,
    /// One that has the same figures for the months that have ended.
    EndedMonths,
    /// One that lacks only routine events, and has the intervals of this participant.
    Recent(Option<ParticipantId>),
}

impl Need {
    fn accepts(self, basis: &Basis, view: &View) -> bool {
        match self {
            Need::Exact => false,
            Need::EndedMonths => basis.has_same_past(view),
            Need::Recent(_) => basis.is_recent(view, AGE_MAX_MS),
        }
    }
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
    let is_pending = is_pending(api, None, Need::Recent(Some(id))).await?;
    let changed = api.ask(|view| view.index.office_changed()).await?;
    let is_current = |cached: &Arc<CachedDraft>| cached.basis.entries >= changed;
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
    let latest = api.drafts.latest().clone();
    api.ask(|view| latest.filter(|cached| !cached.basis.is_overtaken(view)))
        .await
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
    /// Renews the draft before it is too old for tenants, so that they rarely wait for one.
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
        loop {
            tokio::time::sleep(Duration::from_millis(SCHEDULE_PERIOD_MS)).await;
            let latest = self.drafts.latest().clone();
            let is_due = self.ask(move |view| {
                let age_ms = AGE_MAX_MS - SCHEDULE_PERIOD_MS;
                view.replica.catches_up_to().is_none()
                    && latest.is_none_or(|cached| !cached.basis.is_recent(view, age_ms))
            });
            if is_due.await.unwrap_or(false) {
                // A request repeats the calculation and reports the failure.
                let _ = contain_future(is_pending(&self, None, Need::Exact)).await;
            }
        }
    }
}

/// A draft of at least `entries` entries, or else of all, unless `need` accepts an earlier one.
pub(super) async fn response(
    api: &Api,
    participant: Option<ParticipantId>,
    entries: Option<u64>,
    need: Need,
) -> Result<DraftResponse, Failure> {
    let pending = is_pending(api, entries, need).await?;
    let latest = api.drafts.latest().clone().filter(|_| !pending);
    let draft = match (latest, participant) {
        (Some(cached), Some(id)) => {
            let mut draft = cached.draft.of_participant(id);
            let position = api.ask(move |view| current_position(view, &cached, id));
            if let Some(position) = position.await? {
                draft.positions = vec![position];
            }
            Some(draft)
        }
        (latest, _) => latest.map(|cached| cached.draft.clone()),
    };
    Ok(DraftResponse { pending, draft })
}

/// Updates the draft as [`response`] needs it, and returns whether that is still going on.
async fn is_pending(api: &Api, entries: Option<u64>, need: Need) -> Result<bool, Failure> {
    let visitor = match need {
        Need::Recent(visitor) => visitor.inspect(|id| api.drafts.visit(*id)),
        Need::Exact | Need::EndedMonths => None,
    };
    let latest = api.drafts.latest().clone();
    let enough = api.ask(move |view| {
        let accepted = latest.filter(|cached| need.accepts(&cached.basis, view));
        let enough = accepted.map_or(view.ledger().size(), |cached| cached.basis.entries);
        is_available(view.ledger().state()).then_some(enough)
    });
    let Some(enough) = enough.await? else {
        return Ok(false);
    };
    let entries = entries.unwrap_or(enough).min(enough);
    let usable = |cached: &CachedDraft| {
        cached.basis.entries >= entries && visitor.is_none_or(|id| cached.intervals.covers(id))
    };
    Ok(wait_for(api, usable).await?.is_none())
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
    let need = entries.map_or(Need::Recent(None), |_| Need::Exact);
    is_pending(api, entries, need).await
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
        .filter(|cached| !cached.basis.is_overtaken(view))?;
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
        .filter(|_| !cached.basis.is_overtaken(view))?;
    Some(position.with_balance(balance))
}
