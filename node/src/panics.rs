//! Decides what a bug costs. A panic aborts the node, unless it happens inside [`contain`].
//!
//! Only code that reads the ledger, or works on a copy of it, may be contained. Whatever applies,
//! stores or replicates entries must stop at once, because it cannot tell what it left half done.

#[cfg(test)]
pub(crate) mod tests;

use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::Poll;
use std::time::{Duration, Instant};

use wattle_office::records::TRIAL_THREAD;

use crate::storage::contain_sled_panics;

/// How long a contained panic is listed as a fault.
const FAULT_DURATION: Duration = Duration::from_secs(24 * 3_600);
/// A line that fails in every background round is logged only this often.
const LOG_PERIOD: Duration = Duration::from_secs(60);

thread_local!(static IS_CONTAINED: Cell<bool> = const { Cell::new(false) });

/// The source lines of contained panics, and when each was last logged.
static SOURCE_LINES: Mutex<BTreeMap<String, Instant>> = Mutex::new(BTreeMap::new());

/// A contained panic, which is already in the log and in the list of faults.
#[derive(Debug, Clone, Copy, thiserror::Error)]
#[error("a bug in Wattle stopped this work")]
pub(crate) struct Bug;

/// Makes every panic of this process fatal, apart from contained ones and those of sled.
pub(crate) fn install_hook() {
    panic::set_hook(Box::new(log));
    contain_sled_panics();

    let log_or_park = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        if !is_contained() {
            log_or_park(panic);
            std::process::abort();
        }
        if record(panic) {
            log(panic);
        }
    }));
}

/// Runs a reader, whose panic then costs only its result. Shared state that it changes must be
/// valid at every step, or be discarded after an error.
pub(crate) fn contain<T>(work: impl FnOnce() -> T) -> Result<T, Bug> {
    let outer = IS_CONTAINED.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    IS_CONTAINED.set(outer);
    result.map_err(|_| Bug)
}

/// Contains each poll of a future. The tasks that it spawns are not contained.
pub(crate) fn contain_future<F: Future>(work: F) -> impl Future<Output = Result<F::Output, Bug>> {
    let mut work = Box::pin(work);
    std::future::poll_fn(
        move |context| match contain(|| work.as_mut().poll(context)) {
            Ok(polled) => polled.map(Ok),
            Err(bug) => Poll::Ready(Err(bug)),
        },
    )
}

/// Locks a mutex, even if a contained panic has poisoned it. A panic must not be able to leave its
/// value half changed.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The source line of the latest contained panic, unless a quiet day has followed it.
pub(crate) fn recent_source_line(now: Instant) -> Option<String> {
    let lines = source_lines();
    let (line, logged) = lines.iter().max_by_key(|(_, logged)| **logged)?;
    (now.saturating_duration_since(*logged) < FAULT_DURATION).then(|| line.clone())
}

/// A review's second thread hands its panic to the first, which is contained.
fn is_contained() -> bool {
    IS_CONTAINED.get() || std::thread::current().name() == Some(TRIAL_THREAD)
}

/// Remembers a panic's source line, and returns whether it is due for the log.
fn record(panic: &PanicHookInfo<'_>) -> bool {
    let line = panic.location().map_or_else(String::new, |location| {
        format!("{}:{}", location.file(), location.line())
    });

    let mut lines = source_lines();
    let last = lines.get(&line);
    let is_due = last.is_none_or(|logged| logged.elapsed() >= LOG_PERIOD);
    if is_due {
        lines.insert(line, Instant::now());
    }
    is_due
}

fn log(panic: &PanicHookInfo<'_>) {
    let backtrace = Some(Backtrace::capture())
        .filter(|backtrace| backtrace.status() == BacktraceStatus::Captured)
        .map(tracing::field::display);
    tracing::error!(
        %panic,
        thread = std::thread::current().name(),
        contained = is_contained(),
        backtrace,
        "a bug in Wattle caused a panic"
    );
}

fn source_lines() -> MutexGuard<'static, BTreeMap<String, Instant>> {
    lock(&SOURCE_LINES)
}
