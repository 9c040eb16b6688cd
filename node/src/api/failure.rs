//! Error responses, as problem documents.

use super::{Api, REQUEST_TIMEOUT, pages};
use crate::history::HistoryError;
use crate::panics::{Bug, contain, contain_future};
use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures::FutureExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use wattle_client::api::{DAMAGED, OVERLOADED, Problem, TLS_ONLY};
use wattle_formats::rejection::Rejection;
use wattle_words::language::{current_language, within};

/// Closing the connection frees its slot for another client.
pub(super) const RETRY_LATER: [(header::HeaderName, &str); 2] =
    [(header::RETRY_AFTER, "2"), (header::CONNECTION, "close")];

/// An error response.
#[derive(Debug, Clone)]
pub(super) struct Failure(Box<Problem>);

impl Failure {
    pub(super) fn new(status: StatusCode, name: &str, detail: impl Into<String>) -> Failure {
        Failure(Box::new(Problem::new(status.as_u16(), name, detail)))
    }

    /// The request itself is wrong.
    pub(super) fn malformed(detail: impl Into<String>) -> Failure {
        Failure::new(StatusCode::BAD_REQUEST, "malformed_request", detail)
    }

    /// A ledger rejection with a more specific detail message.
    pub(super) fn refused(rejection: Rejection, detail: String) -> Failure {
        Failure(Box::new(Problem {
            detail,
            ..Problem::refusal(rejection)
        }))
    }

    /// The resource does not exist.
    pub(super) fn not_found(detail: impl Into<String>) -> Failure {
        Failure::new(StatusCode::NOT_FOUND, "not_found", detail)
    }

    /// Access is denied.
    pub(super) fn forbidden(detail: impl Into<String>) -> Failure {
        Failure::new(StatusCode::FORBIDDEN, "forbidden", detail)
    }

    /// Adds advice for a request that is not authenticated.
    pub(super) fn advise_unauthorized(mut self, advice: &str) -> Failure {
        if self.0.status == StatusCode::UNAUTHORIZED {
            self.0.detail = format!("{}; {advice}", self.0.detail);
        }
        self
    }

    /// The node is shutting down.
    pub(super) fn stopping() -> Failure {
        let detail = "the node is shutting down; try another node";
        Failure::new(StatusCode::SERVICE_UNAVAILABLE, "stopping", detail)
    }

    /// The key has too many requests in progress.
    pub(super) fn too_many_requests() -> Failure {
        let detail = "this key has too many requests in progress; read their responses first";
        Failure::new(StatusCode::TOO_MANY_REQUESTS, OVERLOADED, detail)
    }

    /// The node has too many requests in progress.
    pub(super) fn overloaded() -> Failure {
        let detail = "the node is serving too many requests; try again in a few seconds";
        Failure::new(StatusCode::SERVICE_UNAVAILABLE, OVERLOADED, detail)
    }

    /// A file is damaged, which the list of faults names.
    pub(super) fn damaged() -> Failure {
        let detail = "a file of this node is damaged; try again in a minute, or ask the operator \
                      to run wattle doctor";
        Failure::new(StatusCode::SERVICE_UNAVAILABLE, DAMAGED, detail)
    }

    /// An internal error. The cause is logged, but not sent to the client.
    pub(super) fn internal(what: &str, error: &dyn std::fmt::Display) -> Failure {
        tracing::error!(%error, "cannot {what}");
        let detail = format!("the node cannot {what}; ask the operator to check its log");
        Failure::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", detail)
    }
}

impl From<HistoryError> for Failure {
    fn from(error: HistoryError) -> Failure {
        match error {
            HistoryError::Damaged { .. } => Failure::damaged(),
            error => Failure::internal("read the history", &error),
        }
    }
}

impl From<Bug> for Failure {
    fn from(_: Bug) -> Failure {
        let detail = "a bug in Wattle stopped this request; the node keeps running, and the \
                      operator finds the details with wattle doctor";
        Failure::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", detail)
    }
}

/// Calculates on a blocking thread, which goes on even if its request is dropped.
pub(super) async fn calculate<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Failure> {
    let language = current_language();
    let task = tokio::task::spawn_blocking(move || contain(|| within(language, work)));
    // An uncontained panic aborts, so only a shutdown ends a task early.
    Ok(task.await.or(Err(Failure::stopping()))??)
}

/// Starts a reader that goes on even if its request is dropped.
pub(super) fn detach<T: Send + 'static>(
    work: impl Future<Output = Result<T, Failure>> + Send + 'static,
) -> impl Future<Output = Result<T, Failure>> {
    let task = tokio::spawn(contain_future(work));
    async { task.await.or(Err(Failure::stopping()))?? }
}

/// A handler's response, or else the failure that names its panic as a bug.
pub(super) fn contain_handler(
    handler: impl Future<Output = Response>,
) -> impl Future<Output = Response> {
    contain_future(handler)
        .map(|handled| handled.unwrap_or_else(|bug| Failure::from(bug).into_response()))
}

impl From<Rejection> for Failure {
    fn from(rejection: Rejection) -> Failure {
        Failure(Box::new(Problem::refusal(rejection)))
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.0.status)
            .expect("every status in this package is a valid one");
        let body = serde_json::to_vec(&self.0).expect("a problem has nothing JSON cannot say");
        (
            status,
            [(header::CONTENT_TYPE, "application/problem+json")],
            (self.0.name == OVERLOADED).then_some(RETRY_LATER),
            body,
        )
            .into_response()
    }
}

pub(super) async fn no_such_path(State(api): State<Api>, request: Request) -> Response {
    let failure = Failure::not_found(format!(
        "{} was not found; {}",
        request.uri().path(),
        wattle_client::api::UNKNOWN_PATH_ADVICE
    ));
    pages::no_such_page(&api, request, failure).await
}

pub(super) async fn wrong_method(request: Request) -> Failure {
    let detail = format!(
        "{} does not support {}",
        request.uri().path(),
        request.method()
    );
    Failure::new(StatusCode::METHOD_NOT_ALLOWED, "method_not_allowed", detail)
}

/// Rejects plain HTTP on a TLS port. Browsers are redirected to HTTPS.
pub(super) async fn tls_only(request: Request) -> Response {
    if let Some(address) = pages::over_tls(&request) {
        let to = [
            (header::LOCATION, address),
            (header::CONNECTION, "close".to_owned()),
        ];
        return (StatusCode::TEMPORARY_REDIRECT, to).into_response();
    }
    let detail = "this port requires TLS; use https://";
    let failure = Failure::new(StatusCode::BAD_REQUEST, TLS_ONLY, detail);
    ([(header::CONNECTION, "close")], failure).into_response()
}

/// Rejects plain HTTP from another computer.
pub(super) async fn loopback_only() -> Response {
    let detail = "this node has no TLS certificate, so it serves only its own computer; its \
                  operator can install one (wattle node certificate) and restart it, or add \
                  allow_http = true to node.toml";
    let failure = Failure::new(StatusCode::FORBIDDEN, "loopback_only", detail);
    ([(header::CONNECTION, "close")], failure).into_response()
}

/// Lets an authorized request that has been read in full take as long as its calculation does.
#[derive(Clone, Default)]
pub(super) struct Deadline(Arc<AtomicBool>);

impl Deadline {
    pub(super) fn lift(&self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Ends requests that take too long, such as a body that comes byte by byte.
pub(super) async fn within_time(mut request: Request, next: Next) -> Response {
    let deadline = Deadline::default();
    request.extensions_mut().insert(deadline.clone());
    let mut response = std::pin::pin!(next.run(request));

    match tokio::time::timeout(REQUEST_TIMEOUT, &mut response).await {
        Ok(response) => response,
        Err(_) if deadline.0.load(Ordering::Relaxed) => response.await,
        Err(_) => {
            let detail = "the request timed out after 30 seconds; try again";
            Failure::new(StatusCode::REQUEST_TIMEOUT, "too_slow", detail).into_response()
        }
    }
}
