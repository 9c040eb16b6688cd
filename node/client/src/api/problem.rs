//! Error responses (RFC 9457, `application/problem+json`).

use serde::{Deserialize, Serialize};
use wattle_formats::rejection::Rejection;

/// The problem name for a plain HTTP request to a node that requires TLS.
pub const TLS_ONLY: &str = "tls_only";

/// Every version ends the detail for a path that it does not serve with this advice.
pub const UNKNOWN_PATH_ADVICE: &str = "see /openapi.json for the available endpoints";

/// Every version begins the detail for a query parameter that it does not know with these words.
pub const UNKNOWN_PARAMETER: &str = "unknown parameter";

/// A problem document.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Problem {
    /// `urn:wattle:problem:` and the name.
    #[serde(rename = "type")]
    pub kind: String,
    /// A human-readable form of the name.
    pub title: String,
    /// The HTTP status.
    pub status: u16,
    /// The reason and remedy.
    pub detail: String,
    /// The stable rejection code, if a ledger rule rejected the event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<u16>,
    /// The stable name of the rejection or request error.
    pub name: String,
}

impl Problem {
    /// A problem without a ledger rejection code.
    pub fn new(status: u16, name: &str, detail: impl Into<String>) -> Problem {
        Problem {
            kind: format!("urn:wattle:problem:{name}"),
            title: name.replace('_', " "),
            status,
            detail: detail.into(),
            code: None,
            name: name.to_owned(),
        }
    }

    /// Whether the node does not know the request's path, method or one of its parameters.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn is_unsupported_request(&self) -> bool {
        match self.status {
            400 => self.detail.starts_with(UNKNOWN_PARAMETER),
            404 => self.detail.ends_with(UNKNOWN_PATH_ADVICE),
            405 => true,
            _ => false,
        }
    }

    /// The problem for an event that was rejected without being recorded in the log.
    pub fn refusal(rejection: Rejection) -> Problem {
        let status = match rejection {
            Rejection::MalformedEvent => 400,
            Rejection::EventTooLarge => 413,
            Rejection::WrongSequence | Rejection::SequenceUsed | Rejection::NodesTooOld => 409,
            Rejection::OutcomeForgotten => 410,
            Rejection::QuotaExceeded => 429,
            _ => 422,
        };
        let code = Some(rejection.code());
        Problem {
            code,
            ..Problem::new(status, rejection.name(), rejection.sentence())
        }
    }
}

/// The name of a problem whose response has a `Retry-After` header, because the node is overloaded
/// with reads.
pub const OVERLOADED: &str = "overloaded";

/// The name of the problem with which a node refuses to answer from a damaged file.
pub const DAMAGED: &str = "damaged";
