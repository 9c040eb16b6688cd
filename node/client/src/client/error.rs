//! Client errors, and which of them allow failover.

use super::Proxy;
use crate::api::{DAMAGED, OVERLOADED, Problem, TLS_ONLY};
use crate::trust::describe_tls_error;
use crate::version::Version;
use tr::tr;
use wattle_formats::rejection::Rejection;

fn attempts(tried: &[(String, String)]) -> String {
    let each = tried.iter().map(|(url, why)| format!("{url}: {why}"));
    each.collect::<Vec<_>>().join("; ")
}

/// Why a request failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ClientError {
    /// Not the address of a node.
    #[error("{}", tr!("invalid node URL {0}; use a URL such as https://10.0.0.1:8080", format!("{url:?}")))]
    BadUrl {
        /// The invalid URL.
        url: String,
    },
    /// No node answered.
    #[error("{}", tr!("cannot reach any node ({0}); check the URL and that the node is running", attempts(tried)))]
    Unreachable {
        /// Each address with what happened.
        tried: Vec<(String, String)>,
    },
    /// The TLS connection failed, or the node requires TLS.
    #[error("{}", tr!("cannot connect securely to {0}: {1}", url, reason))]
    Tls {
        /// The address.
        url: String,
        /// What is wrong and what to do next.
        reason: String,
    },
    /// Nodes answered, but none knows a leader: fewer than a quorum of the park is up.
    #[error("{}", tr!("the park currently has no leader node ({0}); try again shortly, or ask \
         the operator to start offline nodes", detail))]
    NoQuorum {
        /// What a node said.
        detail: String,
    },
    /// The node is overloaded.
    #[error("{}", tr!("the node is busy ({0}); try again shortly", detail))]
    Busy {
        /// What the node said.
        detail: String,
    },
    /// The park takes no more events until an operator acts.
    #[error("{}", tr!("the park is not accepting submissions ({0})", detail))]
    Full {
        /// What the node said.
        detail: String,
    },
    /// A ledger rule rejected the event, and it was not recorded.
    #[error(transparent)]
    Refused(Refusal),
    /// The node did not do what it was asked, for another reason.
    #[error("{}", tr!(
        "the node returned HTTP {0} ({1}): {2}",
        _0.status,
        _0.name,
        translated(&_0.detail)
    ))]
    Problem(Box<Problem>),
    /// The node is older than [`Version::OLDEST_NODE`], or lacks something that this program needs.
    #[error("{}", tr!("the node at {0} runs Wattle {1}, which is too old for this program ({2}); \
         upgrade the node", url, version, Version::current()))]
    NodeTooOld {
        /// The address.
        url: String,
        /// The node's version.
        version: Version,
    },
    /// The node is newer than this program, and one did not understand the other.
    #[error("{}", tr!("the node at {0} runs Wattle {1}, which is too new for this program ({2}); \
         upgrade this program", url, version, Version::current()))]
    ProgramTooOld {
        /// The address.
        url: String,
        /// The node's version.
        version: Version,
    },
    /// The answer is not what a node of this version sends.
    #[error("{}", tr!("unexpected response from {0}, which may not be a compatible Wattle node: {1}", url, reason))]
    Malformed {
        /// The address.
        url: String,
        /// What is wrong.
        reason: String,
    },
}

impl ClientError {
    /// Whether the rejection may come from a lagging node that lacks the key's preceding events.
    pub fn may_be_behind(&self) -> bool {
        let code = Rejection::WrongSequence.code();
        matches!(self, ClientError::Refused(refusal) if refusal.code == code)
    }

    /// Whether the failure is specific to one node, so that a retry or another node may succeed.
    pub fn is_node_specific(&self) -> bool {
        match self {
            ClientError::Problem(problem) => {
                problem.name == DAMAGED || is_node_fault(problem.status)
            }
            _ => false,
        }
    }

    /// Whether the node or this program must be upgraded first.
    pub fn needs_upgrade(&self) -> bool {
        matches!(
            self,
            ClientError::NodeTooOld { .. } | ClientError::ProgramTooOld { .. }
        )
    }

    pub(super) fn is_not_found(&self) -> bool {
        matches!(self, ClientError::Problem(problem) if problem.status == 404)
    }

    /// Whether the park is unavailable or unreachable, so that a later retry may succeed.
    pub fn is_outage(&self) -> bool {
        matches!(
            self,
            ClientError::Unreachable { .. }
                | ClientError::Tls { .. }
                | ClientError::NoQuorum { .. }
                | ClientError::Busy { .. }
                | ClientError::Malformed { .. }
        )
    }
}

/// A rejection by a ledger rule.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", tr!("rejected, {0} ({1}): {2}", name, code, translated(sentence)))]
pub struct Refusal {
    /// The stable number.
    pub code: u16,
    /// The stable name.
    pub name: String,
    /// What happened and what to do next.
    pub sentence: String,
}

impl Refusal {
    /// Whether resending the same bytes can never help. An hourly quota resets, and an unknown key
    /// may yet be registered.
    pub fn is_final(&self) -> bool {
        !matches!(self.name.as_str(), "quota_exceeded" | "unknown_key")
    }

    /// Whether the key was used elsewhere since the event was signed, so that signing again helps.
    pub fn is_overtaken(&self) -> bool {
        let rules = [Rejection::SequenceUsed, Rejection::WrongSequence];
        rules.iter().any(|rule| rule.code() == self.code)
    }
}

/// One node's failure, classified by whether to try another node.
pub(super) enum Failure {
    Elsewhere(ClientError),
    Final(ClientError),
}

impl Failure {
    pub(super) fn unreachable(url: &str, error: &ureq::Error, proxy: Option<&Proxy>) -> Failure {
        let via = proxy.map_or_else(String::new, |proxy| tr!(", via proxy {proxy}", proxy));
        let url = url.to_owned();
        Failure::Elsewhere(match describe_tls_error(error) {
            Some(reason) => ClientError::Tls { url, reason },
            None => ClientError::Unreachable {
                tried: vec![(url, translated(&error.to_string()) + &via)],
            },
        })
    }

    pub(super) fn of(url: &str, problem: Problem) -> Failure {
        if problem.name == TLS_ONLY {
            let url = url.to_owned();
            let reason = translated(&problem.detail);
            return Failure::Elsewhere(ClientError::Tls { url, reason });
        }
        let detail = format!("{url}: {}", translated(&problem.detail));
        match (problem.code, problem.status) {
            (Some(code), _) => {
                let name = problem.name;
                let sentence = problem.detail;
                let refused = ClientError::Refused(Refusal {
                    code,
                    name,
                    sentence,
                });
                if refused.may_be_behind() {
                    Failure::Elsewhere(refused)
                } else {
                    Failure::Final(refused)
                }
            }
            (None, 429) => Failure::Elsewhere(ClientError::Busy { detail }),
            (None, 503) if problem.name == OVERLOADED => {
                Failure::Elsewhere(ClientError::Busy { detail })
            }
            (None, 503) if problem.name == DAMAGED => {
                Failure::Elsewhere(ClientError::Problem(Box::new(problem)))
            }
            (None, 503) => Failure::Elsewhere(ClientError::NoQuorum { detail }),
            (None, 507) => Failure::Final(ClientError::Full {
                detail: translated(&problem.detail),
            }),
            (None, status) if is_node_fault(status) => {
                Failure::Elsewhere(ClientError::Problem(Box::new(problem)))
            }
            (None, _) => Failure::Final(ClientError::Problem(Box::new(problem))),
        }
    }
}

/// Translates a fixed message of a node or the operating system, if the catalog has it.
fn translated(message: &str) -> String {
    tr!(message)
}

/// Whether an HTTP status indicates a fault of the node or its reverse proxy rather than of the
/// request (RFC 9110, 15.5.9 and 15.6).
fn is_node_fault(status: u16) -> bool {
    matches!(status, 408 | 500 | 502 | 504)
}

impl ClientError {
    /// Picks the most informative error when every node failed: a busy node ranks above a missing
    /// quorum, which ranks above an unreachable node. A malformed response is chosen only if all
    /// responses were malformed.
    pub(super) fn of_all(failures: Vec<ClientError>) -> ClientError {
        let rank = |error: &ClientError| match error {
            ClientError::Tls { .. } => 0,
            ClientError::NoQuorum { .. } => 1,
            _ => 2,
        };
        let is_foreign = |error: &ClientError| matches!(error, ClientError::Malformed { .. });
        let has_node = !failures.iter().all(is_foreign);
        let mut unreachable = Vec::new();
        let mut selected: Option<ClientError> = None;
        for failure in failures {
            match failure {
                ClientError::Unreachable { tried } => unreachable.extend(tried),
                ClientError::Malformed { url, reason } if has_node => {
                    unreachable.push((url, reason))
                }
                other
                    if selected
                        .as_ref()
                        .is_none_or(|best| rank(best) < rank(&other)) =>
                {
                    selected = Some(other);
                }
                _ => {}
            }
        }
        selected.unwrap_or(ClientError::Unreachable { tried: unreachable })
    }
}
