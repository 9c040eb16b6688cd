//! The witness's HTTP server.

use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use axum::body::to_bytes;
use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::serve::Listener;
use axum::{Json, Router};
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;
use tokio::runtime::{self, Runtime};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use wattle_formats::log::witness::REQUEST_BYTES_MAX;

use crate::witness::{Answer, Witness};

/// Connections at a time; a further one is closed at once.
const CONNECTIONS_MAX: usize = 64;
/// The maximum size of a request's line and headers. A larger request gets 431.
const HEAD_BYTES_MAX: usize = 8 * 1024;
/// The most headers in a request.
const HEADERS_MAX: usize = 64;
/// The time allowed for a request's headers, including the wait for them, and again for its body.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// After this time, a connection finishes its response and closes, so that others get its slot.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(60);

/// A witness that listens.
pub struct Server {
    runtime: Runtime,
    listener: std::net::TcpListener,
    witness: Arc<Witness>,
}

impl Server {
    /// Listens; port 0 takes a free one.
    ///
    /// # Errors
    /// If the address cannot be used.
    pub fn bind(address: SocketAddr, witness: Witness) -> io::Result<Server> {
        let listener = std::net::TcpListener::bind(address)?;
        listener.set_nonblocking(true)?;
        Ok(Server {
            runtime: runtime::Builder::new_current_thread()
                .enable_all()
                .build()?,
            listener,
            witness: Arc::new(witness),
        })
    }

    /// The witness that it serves.
    pub fn witness(&self) -> Arc<Witness> {
        Arc::clone(&self.witness)
    }

    /// Where it listens.
    ///
    /// # Errors
    /// If the system cannot tell.
    pub fn address(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }

    /// Serves until the process exits, which is safe at any time because every cosigned checkpoint
    /// is already on disk.
    pub fn run(self) -> ! {
        match self.runtime.block_on(serve(self.listener, self.witness)) {}
    }
}

async fn serve(listener: std::net::TcpListener, witness: Arc<Witness>) -> Infallible {
    let mut listener = TcpListener::from_std(listener).expect("the runtime has an I/O driver");
    let service = TowerToHyperService::new(router(witness));
    let slots = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    let mut builder = http1::Builder::new();
    builder
        .timer(TokioTimer::new())
        .title_case_headers(true)
        .header_read_timeout(REQUEST_TIMEOUT)
        .max_buf_size(HEAD_BYTES_MAX)
        .max_headers(HEADERS_MAX);

    loop {
        let (stream, _) = Listener::accept(&mut listener).await;
        let Ok(slot) = Arc::clone(&slots).try_acquire_owned() else {
            continue;
        };
        let mut connection =
            Box::pin(builder.serve_connection(TokioIo::new(stream), service.clone()));
        tokio::spawn(async move {
            // An error of the connection only means that its client has gone.
            if timeout(CONNECTION_TIMEOUT, &mut connection).await.is_err() {
                connection.as_mut().graceful_shutdown();
                let _ = timeout(REQUEST_TIMEOUT, connection).await;
            }
            drop(slot);
        });
    }
}

fn router(witness: Arc<Witness>) -> Router {
    type Shared = State<Arc<Witness>>;
    let status = async |State(witness): Shared| Json(witness.status());
    let checkpoint =
        async |State(witness): Shared, Path(log): Path<String>| witness.checkpoint(&log);
    let advice = "not found; use /add-checkpoint, /<log>/checkpoint or /v1/witness";

    Router::new()
        .route("/add-checkpoint", post(add_checkpoint))
        .route("/v1/witness", get(status))
        .route("/{log}/checkpoint", get(checkpoint))
        .method_not_allowed_fallback(async || Answer::text(405, "method not allowed"))
        .fallback(move || async move { Answer::text(404, advice) })
        .with_state(witness)
}

async fn add_checkpoint(State(witness): State<Arc<Witness>>, request: Request) -> Answer {
    let body = match timeout(
        REQUEST_TIMEOUT,
        to_bytes(request.into_body(), REQUEST_BYTES_MAX),
    )
    .await
    {
        Ok(Ok(body)) => body,
        Ok(Err(_)) => return Answer::text(413, "the request body is too large or incomplete"),
        Err(_) => return Answer::text(408, "the request body took too long"),
    };

    // A clock before 1970 counts as 0.
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    // It waits for the disk.
    let added = tokio::task::spawn_blocking(move || witness.add_checkpoint(&body, now.as_secs()));
    added.await.unwrap_or_else(|error| Answer::text(500, error))
}

impl IntoResponse for Answer {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status).expect("the witness uses standard codes");
        (
            status,
            [(header::CONTENT_TYPE, self.content_type)],
            self.body,
        )
            .into_response()
    }
}
