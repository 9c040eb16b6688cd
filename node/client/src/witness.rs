//! A blocking client that requests cosignatures from a witness (C2SP tlog-witness). Plain HTTP is
//! allowed: checkpoints and cosignatures are signed and public, so an on-path attacker can only
//! deny service.

use std::time::Duration;

use tr::tr;
use wattle_formats::hash::Hash;
use wattle_formats::log::note::{Note, NoteSignature, VerifierKey};
use wattle_formats::log::witness::{AddCheckpoint, RequestError, log_id};

use crate::api::WitnessStatus;
use crate::client::{ClientError, Proxy, agent, base_url};
use crate::retry_after::Pause;
use crate::trust::{Trust, describe_tls_error};

/// The maximum size of a response body.
const ANSWER_BYTES_MAX: u64 = 256 * 1024;
/// The most attempts per call while the witness keeps reporting a different tree size.
const ROUNDS_MAX: usize = 3;

/// Why a witness gave no cosignature.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum WitnessError {
    /// The witness did not respond.
    #[error("{}", tr!("cannot reach {0} ({1}); check the URL and that the witness is running", url, reason))]
    Unreachable {
        /// The address.
        url: String,
        /// What happened.
        reason: String,
    },
    /// The witness has a larger checkpoint than this one.
    #[error("{}", tr!("the witness has already cosigned a newer checkpoint of size {0}; submit \
         the latest checkpoint", size))]
    Ahead {
        /// The witness's tree size.
        size: u64,
    },
    /// The witness has a different root hash at this size.
    #[error("{}", tr!("the witness cosigned a different root at size {0}; keep this checkpoint \
         and download the witness's as evidence of double-signing", size))]
    Contradicted {
        /// The size.
        size: u64,
    },
    /// The witness rejected the request.
    #[error("{}", tr!("the witness returned HTTP {0}: {1}", status, text))]
    Refused {
        /// The HTTP status.
        status: u16,
        /// The response text.
        text: String,
    },
    /// The response does not follow the witness protocol.
    #[error("{}", tr!("unexpected response from {0}, which may not be a witness: {1}", url, reason))]
    Malformed {
        /// The address.
        url: String,
        /// What is wrong.
        reason: String,
    },
    /// The consistency proof cannot be made from this log.
    #[error("{}", tr!("cannot build a proof from the witness's checkpoint of size {0}: {1}", old, reason))]
    Proof {
        /// The witness's tree size.
        old: u64,
        /// What is wrong.
        reason: String,
    },
    /// No valid request can be built from the note.
    #[error(transparent)]
    Request(#[from] RequestError),
}

/// A client of one witness.
#[derive(Debug)]
pub struct WitnessClient {
    url: String,
    agent: ureq::Agent,
    pause: Pause,
}

struct Answer {
    status: u16,
    content_type: String,
    body: String,
}

impl WitnessClient {
    /// A client of the witness with this submission prefix, such as `http://10.0.0.9:7070`.
    /// `timeout` applies to each request.
    /// `trust` has the TLS roots for an `https` URL.
    ///
    /// # Errors
    /// [`ClientError::BadUrl`].
    pub fn new(
        url: &str,
        timeout: Duration,
        trust: &Trust,
        proxy: Option<&Proxy>,
    ) -> Result<WitnessClient, ClientError> {
        let url = base_url(url)?;
        let config = agent(&url, trust, proxy)
            .timeout_connect(Some(timeout.min(Duration::from_secs(3))))
            .timeout_global(Some(timeout));
        Ok(WitnessClient {
            agent: config.build().new_agent(),
            pause: Pause::default(),
            url,
        })
    }

    /// Requests a cosignature on `note` and verifies it with `vkey`. `known` is the witness's last
    /// known tree size. `prove` builds a consistency proof from an older to a newer size.
    ///
    /// # Errors
    /// Any [`WitnessError`].
    pub fn cosign(
        &self,
        vkey: &VerifierKey,
        note: &Note,
        known: u64,
        prove: &mut dyn FnMut(u64, u64) -> Result<Vec<Hash>, String>,
    ) -> Result<NoteSignature, WitnessError> {
        let mut old = known;
        for _ in 0..ROUNDS_MAX {
            let mut request = AddCheckpoint::new(old, Vec::new(), note.clone())?;
            let size = request.checkpoint().size();
            if old > size {
                return Err(WitnessError::Ahead { size: old });
            }
            request.proof =
                prove(old, size).map_err(|reason| WitnessError::Proof { old, reason })?;
            let body = request.to_string();
            let answer =
                self.answer(|| self.agent.post(self.path("add-checkpoint")).send(&body))?;
            match answer.status {
                200 => return self.line_of(vkey, note, &answer.body),
                409 => {
                    let said = self.size(&answer)?;
                    if said == old {
                        return Err(WitnessError::Contradicted { size });
                    }
                    old = said;
                }
                // The proof comes from the log's own history, so the witness must have another
                // root.
                422 => {
                    let size = if old == 0 { size } else { old };
                    return Err(WitnessError::Contradicted { size });
                }
                status => {
                    let text = answer.body.trim().chars().take(300).collect();
                    return Err(WitnessError::Refused { status, text });
                }
            }
        }
        Err(WitnessError::Ahead { size: old })
    }

    /// The latest checkpoint of a log that the witness has cosigned, if any, as served to monitors.
    ///
    /// # Errors
    /// [`WitnessError::Unreachable`], [`WitnessError::Refused`], [`WitnessError::Malformed`].
    pub fn checkpoint(&self, origin: &str) -> Result<Option<String>, WitnessError> {
        let answer = self.get(&format!("{}/checkpoint", log_id(origin)))?;
        match answer.status {
            200 => Ok(Some(answer.body)),
            404 => Ok(None),
            status => Err(WitnessError::Refused {
                status,
                text: answer.body,
            }),
        }
    }

    /// The witness's status. Only Wattle's own witness serves this.
    ///
    /// # Errors
    /// As [`WitnessClient::checkpoint`].
    pub fn status(&self) -> Result<WitnessStatus, WitnessError> {
        let answer = self.get("v1/witness")?;
        if answer.status != 200 {
            return Err(self.malformed(&tr!("/v1/witness was not found")));
        }
        serde_json::from_str(&answer.body).map_err(|error| self.malformed(&error.to_string()))
    }

    fn get(&self, path: &str) -> Result<Answer, WitnessError> {
        self.answer(|| self.agent.get(self.path(path)).call())
    }

    fn path(&self, path: &str) -> String {
        format!("{}/{path}", self.url)
    }

    fn answer(
        &self,
        request: impl FnOnce() -> Result<ureq::http::Response<ureq::Body>, ureq::Error>,
    ) -> Result<Answer, WitnessError> {
        let unreachable = |error: ureq::Error| WitnessError::Unreachable {
            url: self.url.clone(),
            reason: describe_tls_error(&error).unwrap_or_else(|| error.to_string()),
        };
        let mut response = self.pause.send(request).map_err(unreachable)?;
        let content_type = response.headers().get("content-type");
        let content_type = content_type.and_then(|value| value.to_str().ok());
        let content_type = content_type.unwrap_or_default().to_owned();
        let body = response.body_mut().with_config().limit(ANSWER_BYTES_MAX);
        let body = body.read_to_vec().map_err(unreachable)?;
        Ok(Answer {
            status: response.status().as_u16(),
            content_type,
            body: String::from_utf8(body).map_err(|_| self.malformed(&tr!("not UTF-8")))?,
        })
    }

    /// Parses the tree size in a 409 Conflict response.
    fn size(&self, answer: &Answer) -> Result<u64, WitnessError> {
        let line = answer.body.strip_suffix('\n');
        let size = line.filter(|line| line.bytes().all(|byte| byte.is_ascii_digit()));
        let size = size.and_then(|line| line.parse().ok());
        match size {
            Some(size) if answer.content_type.starts_with("text/x.tlog.size") => Ok(size),
            _ => Err(self.malformed(&tr!(
                "the conflict response is missing the witness's tree size"
            ))),
        }
    }

    /// Finds and verifies this key's signature line in the response, ignoring those of other keys.
    fn line_of(
        &self,
        vkey: &VerifierKey,
        note: &Note,
        body: &str,
    ) -> Result<NoteSignature, WitnessError> {
        let lines = body
            .lines()
            .filter_map(|line| NoteSignature::parse_line(line).ok());
        let mut own = lines.filter(|line| vkey.is_named_by(line));
        let line = own
            .next()
            .ok_or_else(|| self.malformed(&tr!("no cosignature from {}", vkey.name())))?;
        match vkey.verify(note.text(), &line) {
            Ok(_) => Ok(line),
            Err(error) => Err(self.malformed(&tr!("invalid cosignature: {error}", error))),
        }
    }

    fn malformed(&self, reason: &str) -> WitnessError {
        WitnessError::Malformed {
            url: self.url.clone(),
            reason: reason.to_owned(),
        }
    }
}
