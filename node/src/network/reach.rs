//! Classifies dial failures and detects repeated disconnects.

use libp2p::core::transport::TransportError;
use libp2p::swarm::DialError;
use std::error::Error;
use std::io::{self, ErrorKind};
use std::time::{Duration, Instant};

/// How a dial failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// The connection was refused.
    NobodyThere,
    /// Nothing answers.
    NoAnswer,
    /// There is no route to the host.
    NoWay,
    /// No longer reported, because a wrong network key looks like any other failed handshake.
    WrongKey,
    /// Another node listens there.
    AnotherNode,
    /// This node itself listens there.
    Itself,
    /// No address is known, and the peer has not connected.
    NoAddress,
}

impl Cause {
    /// The cause with what to do about it.
    pub fn advice(self) -> &'static str {
        match self {
            Cause::NobodyThere => "connection refused; run there: systemctl status wattled",
            Cause::NoAnswer | Cause::WrongKey => {
                "no answer; check that machine's power and network cable"
            }
            Cause::NoWay => "no route to host; check both machines' power and network cables",
            Cause::AnotherNode => "another node answers at its address; correct the address",
            Cause::Itself => "its address points to this node itself; correct the address",
            Cause::NoAddress => "its address is unknown, and it has not connected; start it",
        }
    }

    /// Classifies a dial error. Returns `None` if it says nothing about the remote end.
    pub(super) fn of(error: &DialError) -> Option<Cause> {
        match error {
            DialError::LocalPeerId { .. } => Some(Cause::Itself),
            DialError::WrongPeerId { .. } => Some(Cause::AnotherNode),
            DialError::Transport(tried) => tried.iter().find_map(|(_, error)| match error {
                TransportError::Other(error) => Some(of_transport(error)),
                TransportError::MultiaddrNotSupported(_) => None,
            }),
            _ => None,
        }
    }
}

fn of_transport(error: &io::Error) -> Cause {
    let mut cause: Option<&(dyn Error + 'static)> = Some(error);
    while let Some(error) = cause {
        let Some(io) = error.downcast_ref::<io::Error>() else {
            cause = error.source();
            continue;
        };
        match io.kind() {
            ErrorKind::ConnectionRefused => return Cause::NobodyThere,
            ErrorKind::TimedOut => return Cause::NoAnswer,
            ErrorKind::HostUnreachable
            | ErrorKind::NetworkUnreachable
            | ErrorKind::AddrNotAvailable => return Cause::NoWay,
            // An error's source leaves out the error that it wraps.
            _ => cause = io.get_ref().map(|inner| inner as &(dyn Error + 'static)),
        }
    }
    Cause::NoAnswer
}

/// A connection's I/O error. libp2p's wrappers expose only each error's source, so this makes the
/// I/O error a source.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct NoConnection(#[source] pub(super) io::Error);

/// A shorter connection suggests that the peer does not accept this node, since unknown peers are
/// disconnected after a few seconds.
const CUT_OFF: Duration = Duration::from_secs(20);
/// The number of consecutive short connections that triggers a warning.
const CUT_OFF_TIMES: u32 = 3;

/// Counts consecutive short connections to one node.
#[derive(Debug, Default)]
pub(super) struct ConnectionChurn {
    since: Option<Instant>,
    cut_off: u32,
}

/// How to log a disconnect.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum DisconnectLogging {
    /// Log an ordinary disconnect.
    Once,
    /// Warn that the peer seems not to accept this node.
    AgainAndAgain,
    /// Log nothing, because the warning was already given.
    AsBefore,
}

impl ConnectionChurn {
    /// Records a connection, and returns whether to log it.
    pub(super) fn begin(&mut self, now: Instant) -> bool {
        self.since = Some(now);
        self.cut_off < CUT_OFF_TIMES
    }

    /// Records a disconnect.
    pub(super) fn end(&mut self, now: Instant) -> DisconnectLogging {
        let since = self.since.take();
        let is_short = since.is_some_and(|since| now.duration_since(since) < CUT_OFF);
        self.cut_off = if is_short { self.cut_off + 1 } else { 0 };
        match self.cut_off {
            CUT_OFF_TIMES => DisconnectLogging::AgainAndAgain,
            0..CUT_OFF_TIMES => DisconnectLogging::Once,
            _ => DisconnectLogging::AsBefore,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_short_connections_cause_one_warning() {
        let start = Instant::now();
        let mut churn = ConnectionChurn::default();
        let mut visit = |from: u64, seconds: u64| {
            let at = |second| start + Duration::from_secs(second);
            (churn.begin(at(from)), churn.end(at(from + seconds)))
        };
        assert_eq!(visit(0, 10), (true, DisconnectLogging::Once));
        assert_eq!(visit(10, 10), (true, DisconnectLogging::Once));
        assert_eq!(visit(20, 10), (true, DisconnectLogging::AgainAndAgain));
        assert_eq!(visit(30, 10), (false, DisconnectLogging::AsBefore));
        assert_eq!(visit(40, 600), (false, DisconnectLogging::Once));
        assert_eq!(visit(640, 10), (true, DisconnectLogging::Once));
    }
}
