//! One round of the event loop: how much it takes in, and how long it takes.

use super::gate::{Message, Query, Receiver, SubmittedEvidence};
use rustix::time::{ClockId, clock_gettime};
use std::time::{Duration, Instant};
use wattle_replica::output::Output;

/// The most inputs handled before their outputs are performed.
const ROUND_INPUTS_MAX: usize = 512;
/// The byte limit per round. A node that is catching up receives megabytes at once, while others
/// wait for its replies.
const ROUND_BYTES_MAX: usize = 1024 * 1024;
/// After this time, the remaining inputs wait for the next round, so that heartbeats go out.
const ROUND_TIME_MAX: Duration = Duration::from_millis(25);

/// Collects the messages for one round, waiting until `until` for the first.
pub(super) fn gather(receiver: &Receiver, until: Instant) -> Vec<Message> {
    let mut messages: Vec<Message> = receiver.wait(until).into_iter().collect();
    let mut bytes = messages.first().map_or(0, Message::bytes);
    while !messages.is_empty() && messages.len() < ROUND_INPUTS_MAX && bytes < ROUND_BYTES_MAX {
        let Some(message) = receiver.next() else {
            break;
        };
        bytes += message.bytes();
        messages.push(message);
    }
    messages
}

/// The longest round, during which a node neither sends nor answers heartbeats.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Pause {
    /// Including waits for the disk and for other processes.
    pub elapsed: Duration,
    /// Computation only.
    pub cpu: Duration,
}

/// The outputs and deferred requests collected in one round.
pub(super) struct Round {
    pub(super) outputs: Vec<Output>,
    pub(super) queries: Vec<Query>,
    pub(super) gifts: Vec<SubmittedEvidence>,
    pub(super) stop: bool,
    began: Instant,
    cpu_before: Duration,
}

impl Round {
    pub(super) fn begin() -> Round {
        Round {
            outputs: Vec::new(),
            queries: Vec::new(),
            gifts: Vec::new(),
            stop: false,
            began: Instant::now(),
            cpu_before: cpu_time(),
        }
    }

    pub(super) fn is_over(&self) -> bool {
        self.began.elapsed() >= ROUND_TIME_MAX
    }

    /// The maximum of this round and the earlier ones.
    pub(super) fn longest(&self, earlier: Pause) -> Pause {
        Pause {
            elapsed: earlier.elapsed.max(self.began.elapsed()),
            cpu: earlier.cpu.max(cpu_time().saturating_sub(self.cpu_before)),
        }
    }
}

fn cpu_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime)
        .try_into()
        .unwrap_or_default()
}
