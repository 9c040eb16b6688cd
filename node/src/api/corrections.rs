//! What the office needs in order to recalculate a month: its state, and earlier corrections.

use axum::extract::{RawQuery, State};
use std::fmt::Display;
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::hash::Hash;
use wattle_formats::record::Record;
use wattle_market::interval::LocalMonth;
use wattle_replica::LockDetector;
use wattle_state::ledger::Ledger;

use super::Api;
use super::access::Reader;
use super::failure::Failure;
use super::history::indexed;
use super::query::{Parameters, PathParameter, parsed};
use crate::event_loop::View;
use crate::history::HistoryError;
use crate::index::record_in;
use crate::lock_states::{LockStates, MonthLock};
use crate::panics::{contain, contain_future};

/// A state is as large as a snapshot, so only one is prepared at a time.
static STATE_PERMIT: Semaphore = Semaphore::const_new(1);

/// Only one thread replays the history.
static REBUILD_PERMIT: Semaphore = Semaphore::const_new(1);
/// How long a request waits for a state to be saved, before it has the state rebuilt.
const SAVE_POLL: Duration = Duration::from_millis(200);
const SAVE_POLLS: usize = 5;

/// How often the node looks for missing states, and how long it waits after a rebuild has failed.
const CHECK_PERIOD: Duration = Duration::from_secs(10);
const RETRY_PERIOD: Duration = Duration::from_secs(3_600);

/// `GET /v1/state`.
pub(super) async fn state(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Vec<u8>, Failure> {
    reader.check_office()?;
    let parameters = Parameters::parse(query.as_deref(), &["month"])?;
    let month: Option<LocalMonth> = parameters.optional("month")?;
    snapshot(&api, month).await
}

/// `GET /v1/books`.
pub(super) async fn books(State(api): State<Api>, reader: Reader) -> Result<Vec<u8>, Failure> {
    reader.check_office()?;
    Ok(super::books::park_books(&api).await?.encode())
}

/// The current state, or the one in which a month was locked.
pub(super) async fn snapshot(api: &Api, month: Option<LocalMonth>) -> Result<Vec<u8>, Failure> {
    let turn = STATE_PERMIT
        .acquire()
        .await
        .map_err(|_| Failure::stopping())?;
    let mut ledger = match month {
        None => api.ask(|view| Box::new(view.ledger().clone())).await?,
        Some(month) => locked_ledger(api, month).await?.ok_or_else(|| {
            Failure::not_found(format!(
                "this node has no state of {month}; replay the log instead"
            ))
        })?,
    };
    api.read_files(move |_| {
        let _turn = turn;
        Ok(ledger.snapshot().to_bytes())
    })
    .await
}

/// The ledger in which a recent month was locked. It waits for a state that must be rebuilt.
pub(super) async fn locked_ledger(
    api: &Api,
    month: LocalMonth,
) -> Result<Option<Box<Ledger>>, Failure> {
    let locks = locks(api).await?;
    let Some(lock) = locks.iter().copied().find(|lock| lock.month == month) else {
        return Ok(None);
    };
    let load = move |api: &Api| {
        let ledger = LockStates::new(&api.data_dir).load(lock, &api.genesis);
        Ok(ledger.map(Box::new))
    };

    // A new lock's state may still be on its way to the disk.
    for _ in 0..SAVE_POLLS {
        if let Some(ledger) = api.read_files(load).await? {
            return Ok(Some(ledger));
        }
        tokio::time::sleep(SAVE_POLL).await;
    }
    api.rebuild(locks).await?;
    api.read_files(load).await
}

/// The latest lock of each recent month, oldest first.
async fn locks(api: &Api) -> Result<Vec<MonthLock>, Failure> {
    api.read(
        |view| view.index.months(),
        |found, log| {
            let mut locks = Vec::<MonthLock>::new();
            for (entry, fact) in log.facts(&indexed(found.leaves())?)? {
                if let Fact::Billing(BillingFact::Locked {
                    month,
                    closes_at: closes,
                    ..
                }) = fact
                {
                    locks.retain(|it| it.month != month);
                    locks.push(MonthLock {
                        month,
                        closes,
                        entry,
                    });
                }
            }
            Ok(locks.split_off(locks.len().saturating_sub(LockDetector::MONTHS_KEPT)))
        },
    )
    .await
}

/// What one search for missing states leaves for the next.
struct RebuildProgress {
    next_attempt: Instant,
    /// A new lock's state may still be on its way to the disk, so it must be missed twice.
    missed: Option<MonthLock>,
}

impl Api {
    /// Rebuilds missing states from the history, for as long as the node runs.
    pub(crate) async fn rebuild_lock_states(self) {
        let mut progress = RebuildProgress {
            next_attempt: Instant::now(),
            missed: None,
        };
        loop {
            // The next round tries again.
            let _ = contain_future(self.rebuild_missing_state(&mut progress)).await;
            tokio::time::sleep(CHECK_PERIOD).await;
        }
    }

    async fn rebuild_missing_state(&self, progress: &mut RebuildProgress) -> Result<(), Failure> {
        let states = LockStates::new(&self.data_dir);
        let locks = locks(self).await?;

        let missing = locks.iter().copied().find(|lock| !states.has(*lock));
        let previous = std::mem::replace(&mut progress.missed, missing);
        let is_due = missing == previous && progress.next_attempt <= Instant::now();
        let Some(lock) = missing.filter(|_| is_due) else {
            return Ok(());
        };

        // The failure is logged.
        let _ = self.rebuild(locks).await;
        if !states.has(lock) {
            progress.next_attempt = Instant::now() + RETRY_PERIOD;
        }
        Ok(())
    }

    /// Unlike a blocking task, a detached thread does not delay shutdown.
    async fn rebuild(&self, locks: Vec<MonthLock>) -> Result<(), Failure> {
        let turn = REBUILD_PERMIT.acquire().await;
        let history = self.ask(|view| view.history.full_files()).await?;
        let (sender, result) = tokio::sync::oneshot::channel();
        let states = LockStates::new(&self.data_dir);
        let genesis = self.genesis.clone();
        let rebuild = move || {
            let _turn = turn;
            tracing::info!("rebuilding the states of locked months");
            sender.send(contain(|| states.rebuild(&locks, &genesis, history)))
        };

        let failed = |error: &dyn Display| Failure::internal("rebuild a month's state", error);
        let thread = std::thread::Builder::new().name("lock-state".to_owned());
        thread.spawn(rebuild).map_err(|error| failed(&error))?;
        let rebuilt = result.await.map_err(|_| Failure::stopping())??;
        rebuilt.map_err(|error| match error.downcast::<HistoryError>() {
            Ok(error) => error.into(),
            Err(error) => failed(&error),
        })
    }
}

/// `GET /v1/corrections/{hash}`.
pub(super) async fn inputs(
    State(api): State<Api>,
    reader: Reader,
    PathParameter(hash): PathParameter,
) -> Result<Vec<u8>, Failure> {
    reader.check_office()?;
    let evidence: Hash = parsed("hash", &hash)?;
    inputs_of(&api, evidence).await
}

/// The inputs of the correction that notes cite with this hash.
pub(super) async fn inputs_of(api: &Api, evidence: Hash) -> Result<Vec<u8>, Failure> {
    let find = move |view: &View| view.index.correction_records(&evidence);
    api.read(find, move |found, log| {
        let all = log.leaves(&indexed(found.leaves())?)?;
        let records: Vec<Record> = all.iter().filter_map(|leaf| record_in(leaf)).collect();
        Record::correction(&records, evidence).ok_or_else(|| {
            Failure::not_found(format!(
                "no correction has the hash {evidence}; check the note"
            ))
        })
    })
    .await
}
