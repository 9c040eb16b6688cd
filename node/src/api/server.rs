//! The HTTP server, with its limits on connection count, lifetime and header size.

use super::failure;
use super::sources::{CONNECTIONS_MAX, Share, Sources};
use super::traffic::{ConnectionGuard, Traffic};
use crate::panics::contain_future;
use crate::tls::Tls;
use axum::Router;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use std::io;
use std::net::IpAddr;
use std::os::fd::AsFd as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio_rustls::server::TlsStream;

/// The kernel's buffer for each connection, which Linux doubles.
const SEND_BUFFER_BYTES: u32 = 128 * 1024;
/// The total size limit for a request's headers.
const HEADER_BYTES_MAX: usize = 16 * 1024;
/// The most headers in a request.
const HEADERS_MAX: usize = 64;
/// From a connection's start to the end of the TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// The first byte of a TLS handshake (RFC 8446, section 5.1).
const HANDSHAKE: u8 = 22;
/// From the end of an answer (or the connection's start) to the end of the next request's headers.
const HEADER_TIMEOUT: Duration = Duration::from_secs(30);
/// After this time, a connection finishes its current response and closes.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(600);
/// The time allowed for that last response, so that a client that does not read frees its slot.
const FINAL_RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);
/// When the node stops, requests that are under way get this long.
const DRAIN: Duration = Duration::from_secs(2);
/// After a failed accept (mostly: too many open files).
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Which connections are served.
#[derive(Clone)]
pub enum Security {
    /// Only those with TLS.
    Tls(Arc<Tls>),
    /// Plain HTTP from this computer.
    Loopback,
    /// Plain HTTP from anywhere, which the operator has allowed.
    Plain,
}

impl Security {
    /// What a peer is served, and with which certificate.
    fn service(&self, peer: IpAddr, router: &Router) -> (Router, Option<Arc<Tls>>) {
        match self {
            Security::Tls(tls) => (router.clone(), Some(Arc::clone(tls))),
            Security::Loopback if !peer.to_canonical().is_loopback() => {
                (Router::new().fallback(failure::loopback_only), None)
            }
            Security::Loopback | Security::Plain => (router.clone(), None),
        }
    }
}

/// Serves until `stop` becomes true and current requests have finished.
pub async fn serve(
    listener: TcpListener,
    router: Router,
    traffic: Arc<Traffic>,
    security: Security,
    mut stop: watch::Receiver<bool>,
) {
    let places = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    let mut sources = Sources::default();
    loop {
        let Ok(place) = Arc::clone(&places).acquire_owned().await else {
            break;
        };
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, peer)) => {
                    let Some(share) = sources.admit(peer.ip()) else {
                        continue;
                    };
                    let (router, tls) = security.service(peer.ip(), &router);
                    let stop = stop.clone();
                    let place = (place, share, traffic.connect());
                    // A streamed body is produced here, after its handler has returned.
                    let served = connection(stream, router, tls, stop, place);
                    tokio::spawn(contain_future(served));
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            },
            _ = stop.changed() => break,
        }
    }
    drop(listener);
    // All permits are available once the last connection has ended.
    let all = u32::try_from(CONNECTIONS_MAX).unwrap_or(u32::MAX);
    let _ = tokio::time::timeout(DRAIN, places.acquire_many(all)).await;
}

async fn connection(
    stream: TcpStream,
    router: Router,
    tls: Option<Arc<Tls>>,
    mut stop: watch::Receiver<bool>,
    _place: (OwnedSemaphorePermit, Share, ConnectionGuard),
) {
    // A failure only costs latency.
    let _ = stream.set_nodelay(true);
    let _ = limit_send_buffer(&stream);
    let Some(tls) = tls else {
        return answer(stream, router, CONNECTION_TIMEOUT, stop).await;
    };
    let begun = tokio::select! {
        begun = begin(stream, &tls, HANDSHAKE_TIMEOUT) => begun,
        _ = stop.changed() => return,
    };
    match begun {
        Ok(ClientStream::Tls(stream)) => answer(*stream, router, CONNECTION_TIMEOUT, stop).await,
        Ok(ClientStream::Plain(stream)) => {
            let refusal = Router::new().fallback(failure::tls_only);
            answer(stream, refusal, CONNECTION_TIMEOUT, stop).await;
        }
        // Anyone who can reach the port can trigger this, so it is logged only at debug level.
        Err(error) => tracing::debug!(%error, "TLS handshake failed"),
    }
}

/// Otherwise the kernel would take megabytes of each unread response, beyond all of our limits.
fn limit_send_buffer(stream: &TcpStream) -> io::Result<()> {
    let same = stream.as_fd().try_clone_to_owned()?;
    TcpSocket::from_std_stream(same.into()).set_send_buffer_size(SEND_BUFFER_BYTES)
}

/// The protocol that a client used on a TLS port.
enum ClientStream {
    Tls(Box<TlsStream<TcpStream>>),
    /// Plain HTTP.
    Plain(TcpStream),
}

async fn begin(stream: TcpStream, tls: &Tls, limit: Duration) -> io::Result<ClientStream> {
    let begun = async {
        let mut first = [0];
        if stream.peek(&mut first).await? == 1 && first != [HANDSHAKE] {
            return Ok(ClientStream::Plain(stream));
        }
        let stream = tls.accept(stream).await?;
        Ok(ClientStream::Tls(Box::new(stream)))
    };
    tokio::time::timeout(limit, begun).await?
}

/// Answers the requests of one connection.
async fn answer(
    stream: impl AsyncRead + AsyncWrite + Unpin + 'static,
    router: Router,
    limit: Duration,
    mut stop: watch::Receiver<bool>,
) {
    let mut builder = http1::Builder::new();
    builder
        .timer(TokioTimer::new())
        // A body is then kept, not copied, until it is sent; see `admission`.
        .writev(true)
        .header_read_timeout(HEADER_TIMEOUT)
        .max_buf_size(HEADER_BYTES_MAX)
        .max_headers(HEADERS_MAX);
    let service = TowerToHyperService::new(router);
    let connection = builder.serve_connection(TokioIo::new(stream), service);
    let mut connection = std::pin::pin!(connection);
    tokio::select! {
        result = connection.as_mut() => {
            if let Err(error) = result {
                tracing::debug!(%error, "connection closed early");
            }
        }
        () = tokio::time::sleep(limit) => {
            connection.as_mut().graceful_shutdown();
            let _ = tokio::time::timeout(FINAL_RESPONSE_TIMEOUT, connection).await;
        }
        _ = stop.changed() => {
            connection.as_mut().graceful_shutdown();
            let _ = tokio::time::timeout(DRAIN, connection).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write as _;

    /// The client learns that the connection ends, and loses no request.
    #[tokio::test]
    async fn expired_connection_finishes_its_current_response() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let slow = || async {
            tokio::time::sleep(Duration::from_millis(300)).await;
            "whole"
        };
        let router = Router::new().route("/", axum::routing::get(slow));
        let client = std::thread::spawn(move || {
            let mut client = std::net::TcpStream::connect(address).unwrap();
            client
                .write_all(b"GET / HTTP/1.1\r\nhost: a\r\n\r\n")
                .unwrap();
            std::io::read_to_string(client).unwrap()
        });
        let (stream, _) = listener.accept().await.unwrap();
        let (_stop, stopped) = watch::channel(false);
        answer(stream, router, Duration::from_millis(50), stopped).await;
        let answer = client.join().unwrap().to_lowercase();
        assert!(
            answer.contains("connection: close") && answer.ends_with("whole"),
            "{answer}"
        );
    }

    #[tokio::test]
    async fn plain_http_is_served_to_another_computer_only_if_that_is_allowed() {
        use hyper::service::Service as _;

        let router = Router::new().route("/", axum::routing::get(|| async {}));
        for (security, peer, status) in [
            (Security::Loopback, "127.0.0.1", 200),
            (Security::Loopback, "::1", 200),
            (Security::Loopback, "::ffff:127.0.0.1", 200),
            (Security::Loopback, "10.0.0.7", 403),
            (Security::Loopback, "::ffff:10.0.0.7", 403),
            (Security::Plain, "10.0.0.7", 200),
        ] {
            let (served, _) = security.service(peer.parse().unwrap(), &router);
            let request = axum::http::Request::new(axum::body::Body::empty());
            let response = TowerToHyperService::new(served)
                .call(request)
                .await
                .unwrap();
            assert_eq!(response.status(), status, "{peer}");
        }
    }

    #[tokio::test]
    async fn stalled_handshake_times_out() {
        let folder = tempfile::tempdir().unwrap();
        let tls = crate::tls::tests::example(folder.path());
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        // One client sends nothing, and the other stops partway through its first message.
        for said in [&[][..], &[HANDSHAKE, 3, 1, 1, 0]] {
            let mut client = std::net::TcpStream::connect(address).unwrap();
            client.write_all(said).unwrap();
            let (stream, _) = listener.accept().await.unwrap();
            let begun = begin(stream, &tls, Duration::from_millis(20)).await;
            let error = begun.err().expect("there was no handshake");
            assert_eq!(error.kind(), io::ErrorKind::TimedOut, "{error}");
        }
    }
}
