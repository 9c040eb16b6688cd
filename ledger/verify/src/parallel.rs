//! Parallel verification. This is the only module of the crate that starts threads.
//!
//! Signatures are independent of each other and of the state. They are handed out in chunks, and
//! the caller helps with them only where the other cores fall behind. The replay is sequential, so
//! it gets a [`Lane`] of its own. Without other cores, as in a browser, the caller does everything.

use std::collections::VecDeque;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Condvar, Mutex, MutexGuard};
use std::thread;
use wattle_formats::keys::together::{Check, verify_batch};
use wattle_formats::keys::{DecodedKey, Signature};

/// Signatures per chunk: enough to make the cost of the handover and of the chunk's shared field
/// inversion ([`verify_batch`]) negligible.
const CHUNK_JOBS: usize = 32;
/// The maximum number of queued chunks, beyond which the caller checks a chunk itself. With the
/// longest messages, they take 30 MB.
const CHUNKS_WAITING_MAX: usize = 16;

/// One signature to check.
#[derive(Debug, Clone)]
pub(crate) struct Job {
    /// The index of the entry that contains it.
    pub(crate) entry: u64,
    /// Who signed.
    pub(crate) key: DecodedKey,
    /// The signed message.
    pub(crate) message: Vec<u8>,
    /// The signature.
    pub(crate) signature: Signature,
}

impl Job {
    fn check(&self) -> Check<'_> {
        Check {
            key: &self.key,
            message: &self.message,
            signature: &self.signature,
        }
    }
}

/// The work queue shared by the caller and the worker threads.
#[derive(Debug, Default)]
struct Queue {
    waiting: Mutex<QueueState>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct QueueState {
    chunks: VecDeque<Vec<Job>>,
    is_closed: bool,
    /// The earliest entry found so far with an invalid signature.
    first_bad: Option<u64>,
}

impl Queue {
    fn lock(&self) -> MutexGuard<'_, QueueState> {
        self.waiting
            .lock()
            .expect("no thread panics while it holds the queue")
    }

    /// Checks a chunk in entry order, and records the first invalid signature.
    fn check(&self, chunk: &[Job]) {
        let verdicts = verify_batch(chunk.iter().map(Job::check));
        let mut judged = chunk.iter().zip(verdicts);
        if let Some((job, _)) = judged.find(|(_, holds)| !holds) {
            let mut waiting = self.lock();
            let earlier = waiting.first_bad.into_iter().chain([job.entry]).min();
            waiting.first_bad = earlier;
        }
    }

    /// The next chunk; waits for one until the queue is closed and empty.
    fn next(&self) -> Option<Vec<Job>> {
        let mut waiting = self.lock();
        loop {
            if let Some(chunk) = waiting.chunks.pop_front() {
                return Some(chunk);
            }
            if waiting.is_closed {
                return None;
            }
            waiting = self
                .changed
                .wait(waiting)
                .expect("no thread panics while it holds the queue");
        }
    }

    fn check_all(&self) {
        while let Some(chunk) = self.next() {
            self.check(&chunk);
        }
    }
}

/// Accepts signatures to check, in entry order.
pub(crate) struct Checker<'a> {
    queue: &'a Queue,
    chunk: Vec<Job>,
    has_threads: bool,
}

impl Checker<'_> {
    /// Queues a signature. It is checked before [`with_checker`] returns.
    pub(crate) fn push(&mut self, job: Job) {
        self.chunk.push(job);
        if self.chunk.len() == CHUNK_JOBS {
            self.hand_over();
        }
    }

    fn hand_over(&mut self) {
        let chunk = std::mem::take(&mut self.chunk);
        if self.has_threads {
            let mut waiting = self.queue.lock();
            if waiting.chunks.len() < CHUNKS_WAITING_MAX {
                waiting.chunks.push_back(chunk);
                drop(waiting);
                self.queue.changed.notify_one();
                return;
            }
        }
        self.queue.check(&chunk);
    }
}

impl Drop for Checker<'_> {
    /// Lets the threads exit, even if the caller's work panics.
    fn drop(&mut self) {
        self.hand_over();
        self.queue.lock().is_closed = true;
        self.queue.changed.notify_all();
    }
}

/// Runs `work` with a checker. Returns its result and the earliest entry with an invalid signature.
pub(crate) fn with_checker<T>(work: impl FnOnce(&mut Checker<'_>) -> T) -> (T, Option<u64>) {
    with_threads(other_cores(), work)
}

#[expect(clippy::disallowed_methods, reason = "results are order-independent")]
fn other_cores() -> usize {
    thread::available_parallelism().map_or(1, usize::from) - 1
}

#[expect(clippy::disallowed_methods, reason = "results are order-independent")]
fn with_threads<T>(threads: usize, work: impl FnOnce(&mut Checker<'_>) -> T) -> (T, Option<u64>) {
    let queue = Queue::default();
    let worked = thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| queue.check_all());
        }
        let mut checker = Checker {
            queue: &queue,
            chunk: Vec::with_capacity(CHUNK_JOBS),
            has_threads: threads > 0,
        };
        let worked = work(&mut checker);
        drop(checker);
        queue.check_all();
        worked
    });
    let first_bad = queue.lock().first_bad;
    (worked, first_bad)
}

/// The entries that are handed to a lane's thread together.
const LANE_GROUP_ENTRIES: usize = 1_024;
/// The groups that may wait for it.
const LANE_GROUPS_MAX: usize = 4;

/// A state that processes its items in order, on another core if there is one.
pub(crate) struct Lane<S, T> {
    /// `None` while the thread has it.
    state: Option<S>,
    #[expect(clippy::disallowed_types, reason = "items keep their order")]
    thread: Option<(SyncSender<Vec<T>>, thread::JoinHandle<S>)>,
    has_core: bool,
    take: fn(&mut S, T),
    group: Vec<T>,
    entries: usize,
}

impl<S: Send + 'static, T: Send + 'static> Lane<S, T> {
    pub(crate) fn new(state: S, take: fn(&mut S, T)) -> Lane<S, T> {
        Lane {
            state: Some(state),
            thread: None,
            has_core: other_cores() > 0,
            take,
            group: Vec::new(),
            entries: 0,
        }
    }

    /// Adds an item that stands for a number of entries.
    pub(crate) fn push(&mut self, item: T, entries: usize) {
        self.group.push(item);
        self.entries += entries;
        if !self.has_core {
            self.wait();
        } else if self.entries >= LANE_GROUP_ENTRIES {
            self.hand_over();
        }
    }

    fn hand_over(&mut self) {
        if let Some(mut state) = self.state.take() {
            let (sender, groups) = sync_channel::<Vec<T>>(LANE_GROUPS_MAX);
            let take = self.take;
            #[expect(clippy::disallowed_methods, reason = "items keep their order")]
            let thread = thread::spawn(move || {
                for item in groups.into_iter().flatten() {
                    take(&mut state, item);
                }
                state
            });
            self.thread = Some((sender, thread));
        }
        let (sender, _) = self.thread.as_ref().expect("the thread has the state");
        // If the thread has panicked, `wait` reports it.
        let _ = sender.send(std::mem::take(&mut self.group));
        self.entries = 0;
    }

    /// The state after all items so far.
    pub(crate) fn wait(&mut self) -> &mut S {
        if let Some((sender, thread)) = self.thread.take() {
            drop(sender);
            let joined = thread.join();
            self.state = Some(joined.unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        }
        let state = self.state.as_mut().expect("the thread has returned it");
        for item in self.group.drain(..) {
            (self.take)(state, item);
        }
        self.entries = 0;
        state
    }

    /// The state after the last item.
    pub(crate) fn finish(mut self) -> S {
        self.wait();
        self.state.expect("the thread has returned it")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::keys::SigningKey;

    fn jobs() -> Vec<Job> {
        let key = SigningKey::from_seed(&[1; 32]);
        let job = |entry: u64| {
            let message = entry.to_le_bytes().to_vec();
            let signature = key.sign(&message);
            Job {
                entry,
                key: key.public().decoded(),
                message,
                signature,
            }
        };
        (0..1_000).map(job).collect()
    }

    fn first_bad(threads: usize, jobs: &[Job]) -> Option<u64> {
        let push =
            |checker: &mut Checker<'_>| jobs.iter().cloned().for_each(|job| checker.push(job));
        with_threads(threads, push).1
    }

    #[test]
    fn the_earliest_bad_signature_is_named_however_many_threads_there_are() {
        let mut jobs = jobs();
        for threads in [0, 1, 2, 7] {
            assert_eq!(first_bad(threads, &jobs), None);
            assert_eq!(first_bad(threads, &[]), None);
        }
        jobs[993].message.push(0);
        jobs[999].message.push(0);
        for threads in [0, 1, 2, 7] {
            assert_eq!(first_bad(threads, &jobs), Some(993));
        }
        jobs[41].signature.0[3] ^= 1;
        for threads in [0, 1, 2, 7] {
            assert_eq!(first_bad(threads, &jobs), Some(41));
        }
    }

    #[test]
    fn panic_during_parallel_verification_leaves_no_thread_waiting() {
        let panicked = std::panic::catch_unwind(|| {
            with_threads(2, |checker| {
                checker.push(jobs().remove(0));
                panic!("on purpose");
            })
        });
        assert!(panicked.is_err());
    }

    #[test]
    fn worker_lane_preserves_item_order_with_or_without_a_spare_core() {
        for has_core in [false, true] {
            let mut lane = Lane::new(Vec::new(), Vec::push);
            lane.has_core = has_core;
            for item in 0..10_000 {
                lane.push(item, 7);
                if item % 3_001 == 0 {
                    assert_eq!(lane.wait().last(), Some(&item));
                }
            }
            assert!(lane.finish().into_iter().eq(0..10_000));
        }
    }

    #[test]
    fn parallel_signature_checker_returns_the_result_of_its_closure() {
        assert_eq!(with_checker(|_| 7), (7, None));
    }
}
