//! The `Retry-After` header, which every HTTP client of Wattle honors through this module.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use ureq::http::HeaderMap;

/// A longer pause is shortened to this, so that no server can hang a command.
pub(crate) const PAUSE_MAX: Duration = Duration::from_secs(30);

/// The pause that a response asks for, in seconds or until a date on the server's own clock.
pub fn requested(headers: &HeaderMap) -> Option<Duration> {
    let text = |name| Some(headers.get(name)?.to_str().ok()?.trim());
    let date = |name| httpdate::parse_http_date(text(name)?).ok();
    text("retry-after")?
        .parse()
        .ok()
        .map(Duration::from_secs)
        .or_else(|| {
            let now = date("date").unwrap_or_else(SystemTime::now);
            Some(date("retry-after")?.duration_since(now).unwrap_or_default())
        })
}

/// When a client may send its next request. It outlives a failed call, so it also binds a caller
/// that retries by itself.
#[derive(Debug, Default)]
pub struct Pause(Mutex<Option<Instant>>);

impl Pause {
    /// Waits for the pause to end, sends a request, and notes the pause that its response asks for.
    ///
    /// # Errors
    /// Those of the request.
    pub fn send<B, E>(
        &self,
        request: impl FnOnce() -> Result<ureq::http::Response<B>, E>,
    ) -> Result<ureq::http::Response<B>, E> {
        self.wait();
        request().inspect(|it| self.extend(requested(it.headers()).unwrap_or_default()))
    }

    pub(crate) fn wait(&self) {
        let end = *self.end();
        std::thread::sleep(end.map_or(Duration::ZERO, |it| {
            it.saturating_duration_since(Instant::now())
        }));
    }

    pub(crate) fn extend(&self, length: Duration) {
        let mut end = self.end();
        *end = (*end).max(Some(Instant::now() + length.min(PAUSE_MAX)));
    }

    fn end(&self) -> MutexGuard<'_, Option<Instant>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    use super::*;
    use crate::Client;
    use crate::witness::WitnessClient;

    #[test]
    fn node_and_witness_clients_honor_retry_after() {
        let dated = "Sun, 06 Nov 1994 08:49:38 GMT\r\ndate: Sun, 06 Nov 1994 08:49:37 GMT";
        for (header, is_witness) in [("1", false), (dated, false), ("1", true)] {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            let url = format!("http://{}", listener.local_addr().unwrap());
            let server = std::thread::spawn(move || {
                [(); 2].map(|()| {
                    let mut socket = listener.accept().unwrap().0;
                    let arrival = Instant::now();
                    BufReader::new(&socket)
                        .lines()
                        .find(|it| it.as_ref().unwrap().is_empty());
                    write!(socket, "HTTP/1.0 429 Busy\r\nretry-after: {header}\r\n\r\n").unwrap();
                    arrival
                })
            });
            let witness = WitnessClient::new(&url, PAUSE_MAX, &Default::default(), None).unwrap();
            let client = Client::new(&[url]).unwrap();
            for _ in 0..2 {
                assert!(if is_witness {
                    witness.status().is_err()
                } else {
                    client.checkpoint().is_err()
                });
            }
            let [first, second] = server.join().unwrap();
            assert!(second - first >= Duration::from_secs(1), "{header}");
        }
    }
}
