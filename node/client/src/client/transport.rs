//! HTTP requests, and failover between nodes.

use super::error::Failure;
use super::{Client, ClientError, PAUSE, Proxy};
use crate::api::{Problem, RESTORED_HEADER, STALE_HEADER};
use crate::retry_after;
use crate::trust::Trust;
use serde::de::DeserializeOwned;
use std::cell::Cell;
use std::io;
use std::time::{Duration, Instant};
use tr::tr;
use ureq::config::ConfigBuilder;
use ureq::typestate::AgentScope;
use wattle_formats::export::gzip;
use wattle_formats::log::note::Note;

/// The maximum size of a response body. A full entry bundle of the longest leaves has 16 MiB.
const ANSWER_BYTES_MAX: u64 = 17 * 1024 * 1024;
/// After finding no current node, the client stays with the stale one this long. Otherwise every
/// request of a command would wait for the same unreachable nodes.
const SEARCH_PAUSE: Duration = Duration::from_secs(2);

/// A download that takes longer is given up.
const DOWNLOAD_MAX: Duration = Duration::from_secs(3_600);

/// The content of a response, or why it is not Wattle's.
type ParseResult<T> = Result<T, Box<dyn std::error::Error>>;
type Parser<'a, T> = &'a dyn Fn(&mut Response) -> ParseResult<T>;
type HttpResult = Result<ureq::http::Response<ureq::Body>, ureq::Error>;

/// A response from any server.
pub(super) struct Response {
    pub(super) status: u16,
    pub(super) body: Vec<u8>,
    pub(super) stale_ms: Option<u64>,
    restored: String,
    retry_after: Duration,
}

impl Response {
    pub(super) fn json<T: DeserializeOwned>(&mut self) -> ParseResult<T> {
        Ok(serde_json::from_slice(&self.body)?)
    }

    pub(super) fn note(&mut self) -> ParseResult<String> {
        Note::parse(&self.body)?;
        Ok(String::from_utf8(std::mem::take(&mut self.body))?)
    }

    pub(super) fn empty(&mut self) -> ParseResult<()> {
        match self.status {
            204 => Ok(()),
            status => Err(tr!("status {status} instead of 204", status).into()),
        }
    }

    pub(super) fn read(result: HttpResult) -> Result<Response, ureq::Error> {
        let (head, body) = result?.into_parts();
        let text = |name| head.headers.get(name).and_then(|it| it.to_str().ok());
        let number = |name| text(name)?.parse::<u64>().ok();
        let mut body = body
            .into_with_config()
            .limit(ANSWER_BYTES_MAX)
            .read_to_vec()?;
        if text("content-encoding") == Some("gzip") {
            body = gzip::decompress(&body, ANSWER_BYTES_MAX as usize)?;
        }
        Ok(Response {
            restored: text(RESTORED_HEADER).unwrap_or_default().to_owned(),
            status: head.status.as_u16(),
            stale_ms: number(STALE_HEADER),
            retry_after: retry_after::requested(&head.headers).unwrap_or_default(),
            body,
        })
    }

    fn interpret<T>(
        &mut self,
        url: &str,
        target: &str,
        parse: Parser<'_, T>,
    ) -> Result<T, Failure> {
        let foreign = |reason| {
            let url = url.to_owned();
            Failure::Elsewhere(ClientError::Malformed { url, reason })
        };
        let status = self.status;
        if (200..300).contains(&status) {
            return parse(self).map_err(|error| foreign(error.to_string()));
        }
        let problem = self.json::<Problem>().ok();
        let is_log_file = target.starts_with("/tile/") || target.starts_with("/checkpoint");
        Err(
            match problem.filter(|it| it.kind.starts_with("urn:wattle:")) {
                // A lagging node may not have published the file yet.
                Some(problem) if is_log_file && status == 404 => {
                    Failure::Elsewhere(ClientError::Problem(Box::new(problem)))
                }
                Some(problem) => Failure::of(url, problem),
                // A mirror or proxy is overloaded or restarting.
                None if is_log_file && (status == 429 || status >= 500) => {
                    let detail = tr!("{url}: status {status}", url, status);
                    Failure::Elsewhere(ClientError::Busy { detail })
                }
                None => foreign(tr!("status {status} without a problem document", status)),
            },
        )
    }
}

impl Client {
    pub(super) fn get<T>(
        &self,
        target: &str,
        private: bool,
        parse: impl Fn(&mut Response) -> ParseResult<T>,
    ) -> Result<T, ClientError> {
        let headers = self.signature("GET", target, private)?;
        self.try_nodes(target, &parse, &|agent, url| {
            let mut request = agent.get(url).header("accept-encoding", "gzip");
            for (name, value) in &headers {
                request = request.header(*name, value);
            }
            let request = request.config().timeout_global(Some(self.timeout));
            request.build().call()
        })
    }

    /// Streams a private response of any length from the last good node.
    pub(super) fn download(
        &self,
        target: &str,
        out: &mut dyn io::Write,
    ) -> Result<u64, ClientError> {
        let headers = self.signature("GET", target, true)?;
        let url = self.url();
        let failed = |failure| match failure {
            Failure::Final(error) | Failure::Elsewhere(error) => error,
        };
        let lost = |error| failed(Failure::unreachable(url, &error, self.proxy.as_ref()));
        let sent = self.pause.send(|| {
            self.send(url, |agent| {
                let mut request = agent.get(format!("{url}{target}"));
                for (name, value) in &headers {
                    request = request.header(*name, value);
                }
                request
                    .config()
                    .timeout_global(Some(DOWNLOAD_MAX))
                    .build()
                    .call()
            })
        });
        match sent {
            Ok(response) if response.status() == 200 => {
                io::copy(&mut response.into_body().into_reader(), out).map_err(|it| lost(it.into()))
            }
            sent => {
                let mut response = Response::read(sent).map_err(lost)?;
                let unexpected = |it: &mut Response| Err(tr!("status {}", it.status).into());
                let result = response.interpret(url, target, &unexpected);
                self.check_version(url, target, &response, result)
                    .map_err(failed)
            }
        }
    }

    pub(super) fn post<T>(
        &self,
        target: &str,
        private: bool,
        body: &[u8],
        parse: impl Fn(&mut Response) -> ParseResult<T>,
    ) -> Result<T, ClientError> {
        let headers = self.signature("POST", target, private)?;
        self.post_with(target, &headers, body, Duration::ZERO, parse)
    }

    /// Posts a body, which the node may take `hold` longer than usual to respond to.
    pub(super) fn post_with<T>(
        &self,
        target: &str,
        headers: &[(&str, String)],
        body: &[u8],
        hold: Duration,
        parse: impl Fn(&mut Response) -> ParseResult<T>,
    ) -> Result<T, ClientError> {
        self.try_nodes(target, &parse, &|agent, url| {
            let mut request = agent.post(url).content_type("application/octet-stream");
            for (name, value) in headers {
                request = request.header(*name, value);
            }
            let request = request.config().timeout_global(Some(self.timeout + hold));
            request.build().send(body)
        })
    }

    fn signature(
        &self,
        method: &str,
        target: &str,
        private: bool,
    ) -> Result<Vec<(&'static str, String)>, ClientError> {
        Ok(match self.credentials.as_ref().filter(|_| private) {
            Some(key) => key.sign(method, target, self.park_time()?).headers().into(),
            None => Vec::new(),
        })
    }

    /// Tries all nodes in rounds, until there is a result, retrying cannot help or time runs out.
    fn try_nodes<T>(
        &self,
        target: &str,
        parse: Parser<'_, T>,
        send: &dyn Fn(&ureq::Agent, String) -> HttpResult,
    ) -> Result<T, ClientError> {
        // Retrying cannot produce an old checkpoint that no node has retained.
        let size = target.strip_prefix("/checkpoint/");
        let is_older = size.is_some_and(|size| size.parse::<u64>().is_ok());
        let is_refusal = |error: &ClientError| {
            error.may_be_behind() || error.needs_upgrade() || is_older && error.is_not_found()
        };
        let send = |url: &str| self.send(url, |agent| send(agent, format!("{url}{target}")));
        let pause = Cell::new(Duration::ZERO);
        let ask = |url: &str| match Response::read(send(url)) {
            Ok(mut response) => {
                pause.set(
                    pause
                        .get()
                        .max(response.retry_after.min(retry_after::PAUSE_MAX)),
                );
                let result = self.check_fence(url, &response.restored).and_then(|()| {
                    let result = response.interpret(url, target, parse);
                    self.check_version(url, target, &response, result)
                });
                (result, response.stale_ms)
            }
            Err(error) => (
                Err(Failure::unreachable(url, &error, self.proxy.as_ref())),
                None,
            ),
        };
        let start = Instant::now();
        loop {
            self.pause.wait();
            let mut failures = Vec::new();
            if let Some(result) = self.round(ask, &mut failures) {
                return result;
            }
            self.pause.extend(pause.get());
            let pause = pause.take().max(PAUSE);
            if failures.iter().all(is_refusal) || start.elapsed() + pause > self.retry_for {
                return Err(ClientError::of_all(failures));
            }
            self.pause.extend(pause);
        }
    }

    /// The first current result, starting at the last good node, or else the least stale one.
    fn round<T>(
        &self,
        ask: impl Fn(&str) -> (Result<T, Failure>, Option<u64>),
        failures: &mut Vec<ClientError>,
    ) -> Option<Result<T, ClientError>> {
        let is_paused = self
            .searched
            .get()
            .is_some_and(|at| at.elapsed() < SEARCH_PAUSE);
        let mut results = Vec::new();
        for offset in 0..self.urls.len() {
            let place = (self.last_good.get() + offset) % self.urls.len();
            let (result, stale_ms) = ask(&self.urls[place]);
            match result {
                Ok(value) => results.push((stale_ms, place, Ok(value))),
                Err(Failure::Final(error)) => results.push((stale_ms, place, Err(error))),
                Err(Failure::Elsewhere(error)) => {
                    failures.push(error);
                    continue;
                }
            }
            if stale_ms.is_none() || is_paused {
                break;
            }
        }
        let (stale_ms, place, result) = results.into_iter().min_by_key(|(age, ..)| *age)?;
        self.last_good.set(place);
        self.stale_ms.set(stale_ms);
        if !is_paused || stale_ms.is_none() {
            self.searched.set(stale_ms.map(|_| Instant::now()));
        }
        if let Some(age_ms) = stale_ms {
            (self.on_stale)(self.url(), age_ms);
        }
        Some(result)
    }
}

/// The HTTP settings of all requests. Redirects are disabled to prevent a downgrade from TLS to
/// plain HTTP.
pub(crate) fn agent(url: &str, trust: &Trust, proxy: Option<&Proxy>) -> ConfigBuilder<AgentScope> {
    let config = ureq::Agent::config_builder()
        .http_status_as_error(false)
        .max_redirects(0)
        .proxy(proxy.map(|proxy| proxy.0.clone()))
        .user_agent(concat!("wattle-client/", env!("CARGO_PKG_VERSION")));
    if url.starts_with("https:") {
        config.tls_config(trust.config(url))
    } else {
        config
    }
}

pub(crate) fn base_url(url: &str) -> Result<String, ClientError> {
    let trimmed = url.trim_end_matches('/');
    let rest = trimmed.strip_prefix("http://");
    let rest = rest.or_else(|| trimmed.strip_prefix("https://"));
    let good = rest.is_some_and(|rest| {
        let uri = trimmed.parse::<ureq::http::Uri>();
        !rest.is_empty() && !rest.contains(['?', '#']) && uri.is_ok_and(|uri| uri.host().is_some())
    });
    if good {
        Ok(trimmed.to_owned())
    } else {
        Err(ClientError::BadUrl {
            url: url.to_owned(),
        })
    }
}
