//! The event loop's input queue, with separate capacity for each kind of message.

use super::View;
use crate::evidence::StoreOutcome;
use std::cell::Cell;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError, SyncSender};
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot, watch};
use wattle_client::api::Extent;
use wattle_formats::evidence::Evidence;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::NodeId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;
use wattle_replica::input::UpcomingInput;
use wattle_replica::output::Response;

/// Capacity for peer messages. Further ones are dropped, and Raft resends them.
const PEER_CAPACITY: usize = 4_096;
/// Capacity for submissions. Further clients are told that the node is busy.
const SUBMIT_CAPACITY: usize = 1_024;
/// Capacity for queries. Further callers wait for a slot.
const QUERY_CAPACITY: usize = 256;
/// Capacity for broken connections, messages from unknown peers and the stop request.
const OTHER_CAPACITY: usize = 256;

pub(super) type Query = Box<dyn FnOnce(&View) + Send>;

pub(super) enum Message {
    Peer { from: NodeId, bytes: Vec<u8> },
    Stranger { key: PublicKey, bytes: Vec<u8> },
    Unreachable(NodeId),
    Submit { event: Vec<u8>, waiter: Waiter },
    Query(Query),
    Evidence(Box<SubmittedEvidence>),
    TimeConfirmed { hold_month_close: bool },
    Stop,
}

impl Message {
    /// The part that the replica may inspect ahead of handling the message.
    pub(super) fn upcoming_input(&self) -> Option<UpcomingInput<'_>> {
        match self {
            Message::Peer { bytes, .. } => Some(UpcomingInput::PeerMessage(bytes)),
            Message::Submit { event, .. } => Some(UpcomingInput::Submission(event)),
            _ => None,
        }
    }

    /// The payload size in bytes.
    pub(super) fn bytes(&self) -> usize {
        match self {
            Message::Peer { bytes, .. } | Message::Submit { event: bytes, .. } => bytes.len(),
            _ => 0,
        }
    }
}

/// Evidence submitted by a client, with the channel for the reply.
pub(super) struct SubmittedEvidence {
    pub(super) evidence: Evidence,
    pub(super) reply: oneshot::Sender<Result<StoreOutcome, Rejection>>,
}

/// The confirmation that an event is stored, with the receipt if the client wants one.
#[derive(Debug)]
pub(crate) struct Promised(pub(crate) Option<Vec<u8>>);

/// A client's end of a submission.
#[derive(Debug)]
pub struct Submission {
    promise: oneshot::Receiver<Promised>,
    answer: oneshot::Receiver<(Response, Extent)>,
}

impl Submission {
    /// The promise, if one was made, and the response, if it arrives within `wait`. Both are
    /// missing only at a shutdown. A promise alone does not wake the task before that time.
    pub(crate) async fn outcome(
        mut self,
        wait: Duration,
    ) -> (Option<Promised>, Option<(Response, Extent)>) {
        let timely = tokio::time::timeout(wait, &mut self.answer).await;
        let promise = self.promise.await.ok();
        let answer = timely.map_or_else(|_| self.answer.try_recv().ok(), Result::ok);
        (promise, answer)
    }
}

/// The loop's end of a submission. The client may have disconnected, so sending can fail.
pub(super) struct Waiter {
    pub(super) wants_receipt: bool,
    promise: Option<oneshot::Sender<Promised>>,
    answer: oneshot::Sender<(Response, Extent)>,
}

impl Waiter {
    pub(super) fn promise(&mut self, receipt: Option<Vec<u8>>) {
        if let Some(sender) = self.promise.take() {
            let _ = sender.send(Promised(receipt));
        }
    }

    pub(super) fn answer(self, response: Response, log: Extent) {
        let _ = self.answer.send((response, log));
    }

    pub(super) fn is_gone(&self) -> bool {
        self.answer.is_closed()
    }
}

struct QueuedMessage {
    message: Message,
    /// Released when the loop takes the message.
    _place: OwnedSemaphorePermit,
}

/// The time out of sync after which a node counts as cut off.
const CUT_OFF: Duration = Duration::from_secs(60);
/// The time in which a starting node is expected to get in sync.
const START: Duration = Duration::from_secs(5);

#[derive(Clone, Copy)]
struct Staleness {
    /// The park time of the node's last entry.
    log_time: Timestamp,
    last_current: Option<Instant>,
}

/// A handle for sending to the event loop; cheap to clone.
#[derive(Clone)]
pub struct Handle {
    queue: SyncSender<QueuedMessage>,
    peers: Arc<Semaphore>,
    submissions: Arc<Semaphore>,
    queries: Arc<Semaphore>,
    others: Arc<Semaphore>,
    started: Instant,
    stale_since: watch::Receiver<Option<Staleness>>,
    restored: watch::Receiver<u64>,
}

/// The loop has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the node is shutting down")]
pub struct LoopClosed;

/// Why a submission was not taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// The queue is full.
    #[error("the submission queue is full")]
    Busy,
    /// The loop has ended.
    #[error(transparent)]
    Closed(#[from] LoopClosed),
}

/// The loop's end of the queue.
pub(crate) struct Receiver {
    queue: mpsc::Receiver<QueuedMessage>,
    stale_since: watch::Sender<Option<Staleness>>,
    /// When the node was last current, if it has been since its start.
    last_current: Cell<Option<Instant>>,
    /// The value of [`Handle::restored`].
    pub(super) restored: watch::Sender<u64>,
}

impl Receiver {
    /// A queue with its two ends.
    pub(crate) fn open() -> (Handle, Receiver) {
        let places = PEER_CAPACITY + SUBMIT_CAPACITY + QUERY_CAPACITY + OTHER_CAPACITY;
        let (queue, receiver) = mpsc::sync_channel(places);
        let semaphore = |places| Arc::new(Semaphore::new(places));
        let stale_since = watch::Sender::new(None);
        let restored = watch::Sender::new(0);
        let handle = Handle {
            queue,
            peers: semaphore(PEER_CAPACITY),
            submissions: semaphore(SUBMIT_CAPACITY),
            queries: semaphore(QUERY_CAPACITY),
            others: semaphore(OTHER_CAPACITY),
            started: Instant::now(),
            stale_since: stale_since.subscribe(),
            restored: restored.subscribe(),
        };
        (
            handle,
            Receiver {
                queue: receiver,
                stale_since,
                last_current: Cell::new(None),
                restored,
            },
        )
    }

    /// Publishes the value of [`Handle::stale_since`].
    pub(super) fn set_stale_since(&self, time: Option<Timestamp>) {
        if time.is_none() {
            self.last_current.set(Some(Instant::now()));
        }
        self.stale_since
            .send_replace(time.map(|log_time| Staleness {
                log_time,
                last_current: self.last_current.get(),
            }));
    }

    /// The next message, if one comes before `until`.
    pub(super) fn wait(&self, until: Instant) -> Option<Message> {
        let timeout = until.saturating_duration_since(Instant::now());
        match self.queue.recv_timeout(timeout) {
            Ok(queued) => Some(queued.message),
            Err(RecvTimeoutError::Timeout) => None,
            // All handles have been dropped.
            Err(RecvTimeoutError::Disconnected) => Some(Message::Stop),
        }
    }

    /// The next queued message, without blocking.
    pub(super) fn next(&self) -> Option<Message> {
        self.queue.try_recv().ok().map(|queued| queued.message)
    }
}

impl Handle {
    /// The sequence of the ledger's last restore, or 0.
    pub(crate) fn restored(&self) -> u64 {
        *self.restored.borrow()
    }

    /// The park time of the node's last entry, while the majority may have newer ones.
    pub(crate) fn stale_since(&self) -> Option<Timestamp> {
        self.stale_since.borrow().map(|stale| stale.log_time)
    }

    /// Whether the node has been out of sync for longer than an election takes.
    pub(crate) fn is_cut_off(&self, now: Timestamp) -> bool {
        self.stale_since.borrow().is_some_and(|stale| {
            // A node that has not been current since its start can only go by its last entry.
            let age = Duration::from_millis(now.0.saturating_sub(stale.log_time.0));
            stale.last_current.map_or(age, |at| at.elapsed()) > CUT_OFF
        })
    }

    /// Gives a node that has just started the time to find a leader.
    pub(crate) async fn finish_starting(&self) {
        let mut staleness = self.stale_since.clone();
        let current = staleness.wait_for(Option::is_none);
        let _ = tokio::time::timeout_at((self.started + START).into(), current).await;
    }

    /// Queues a peer's message, or drops it if the queue is full.
    pub(crate) fn peer_message(&self, from: NodeId, bytes: Vec<u8>) {
        if let Ok(place) = Arc::clone(&self.peers).try_acquire_owned() {
            let _ = self.put(Message::Peer { from, bytes }, place);
        }
    }

    /// Queues an unknown peer's first message, or drops it if the queue is full.
    pub(crate) fn stranger(&self, key: PublicKey, bytes: Vec<u8>) {
        if let Ok(place) = Arc::clone(&self.others).try_acquire_owned() {
            let _ = self.put(Message::Stranger { key, bytes }, place);
        }
    }

    /// Reports a broken connection. Dropped if the queue is full, since many such reports are then
    /// waiting.
    pub(crate) fn unreachable(&self, peer: NodeId) {
        if let Ok(place) = Arc::clone(&self.others).try_acquire_owned() {
            let _ = self.put(Message::Unreachable(peer), place);
        }
    }

    /// Queues a client's event.
    ///
    /// # Errors
    /// [`SubmitError`].
    pub fn submit(&self, event: Vec<u8>, wants_receipt: bool) -> Result<Submission, SubmitError> {
        let place = Arc::clone(&self.submissions);
        let place = place.try_acquire_owned().map_err(|_| SubmitError::Busy)?;
        let (promise_sender, promise) = oneshot::channel();
        let (answer_sender, answer) = oneshot::channel();
        let waiter = Waiter {
            wants_receipt,
            promise: Some(promise_sender),
            answer: answer_sender,
        };

        self.put(Message::Submit { event, waiter }, place)?;
        Ok(Submission { promise, answer })
    }

    /// Runs a query on the node's state between two rounds. It blocks the event loop, so it should
    /// be short.
    ///
    /// # Errors
    /// [`LoopClosed`].
    pub async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&View) -> T + Send + 'static,
    ) -> Result<T, LoopClosed> {
        let place = Arc::clone(&self.queries);
        let place = place.acquire_owned().await.map_err(|_| LoopClosed)?;
        let (sender, answer) = oneshot::channel();
        let query: Query = Box::new(move |view| {
            // The caller may have disconnected.
            let _ = sender.send(question(view));
        });
        self.put(Message::Query(query), place)?;
        answer.await.map_err(|_| LoopClosed)
    }

    /// Stores submitted evidence if the ledger would accept it.
    ///
    /// # Errors
    /// [`LoopClosed`]. The inner error is the ledger's rejection; already known evidence is not an
    /// error.
    pub async fn give(
        &self,
        evidence: Evidence,
    ) -> Result<Result<StoreOutcome, Rejection>, LoopClosed> {
        let place = Arc::clone(&self.queries);
        let place = place.acquire_owned().await.map_err(|_| LoopClosed)?;
        let (reply, answer) = oneshot::channel();
        let gift = Box::new(SubmittedEvidence { evidence, reply });
        self.put(Message::Evidence(gift), place)?;
        answer.await.map_err(|_| LoopClosed)
    }

    /// Passes on an operator's confirmation of the time, and waits until it is durable.
    pub(crate) async fn confirm_time(&self, hold_month_close: bool) -> Result<(), LoopClosed> {
        let place = Arc::clone(&self.queries).acquire_owned().await;
        self.put(
            Message::TimeConfirmed { hold_month_close },
            place.map_err(|_| LoopClosed)?,
        )?;
        self.ask(|_| ()).await
    }

    /// Asks the loop to end after its present round.
    pub async fn stop(&self) {
        if let Ok(place) = Arc::clone(&self.others).acquire_owned().await {
            let _ = self.put(Message::Stop, place);
        }
    }

    fn put(&self, message: Message, place: OwnedSemaphorePermit) -> Result<(), LoopClosed> {
        // The queue has a slot for each permit, so this fails only if the receiver is gone.
        self.queue
            .try_send(QueuedMessage {
                message,
                _place: place,
            })
            .map_err(|_| LoopClosed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn peer_messages_and_submissions_have_separate_queue_limits() {
        let (handle, receiver) = Receiver::open();
        for _ in 0..PEER_CAPACITY + 100 {
            handle.peer_message(NodeId(2), vec![1]);
        }
        let mut submissions: Vec<Submission> = Vec::new();
        for _ in 0..SUBMIT_CAPACITY {
            submissions.push(handle.submit(vec![2], true).unwrap());
        }
        assert_eq!(handle.submit(vec![2], true).unwrap_err(), SubmitError::Busy);
        handle.unreachable(NodeId(2));

        let mut taken = 0;
        while let Some(message) = receiver.next() {
            taken += 1;
            if let Message::Submit { mut waiter, .. } = message {
                waiter.promise(None);
                waiter.answer(Response::Busy, Extent::default());
            }
        }
        assert_eq!(taken, PEER_CAPACITY + SUBMIT_CAPACITY + 1);
        handle.submit(vec![2], true).unwrap();
        drop(receiver);
        assert_eq!(
            handle.submit(vec![2], true).unwrap_err(),
            SubmitError::Closed(LoopClosed)
        );
    }
}
