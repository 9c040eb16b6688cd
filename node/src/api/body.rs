//! Request bodies of bounded size.

use super::failure::Failure;
use super::query::Parameters;
use axum::body::HttpBody as _;
use axum::extract::Request;
use axum::http::header;
use futures::StreamExt as _;
use serde::de::DeserializeOwned;
use std::time::Duration;
use wattle_formats::hash::{Hash, sha256};

/// How long a rejected body is discarded. Closing at once would reset the connection of a client
/// that is still sending, and it would never see the response (RFC 9112, section 9.6).
const LINGER: Duration = Duration::from_secs(2);
/// A longer JSON body is rejected.
const JSON_BYTES_MAX: usize = 16 * 1024;

/// Reads a body, or returns `None` as soon as its declared or received length exceeds the limit.
pub(super) async fn read(request: Request, bytes_max: usize) -> Result<Option<Vec<u8>>, Failure> {
    let is_sending = !request.headers().contains_key(header::EXPECT);
    let declared = request.body().size_hint().lower();
    let mut chunks = request.into_body().into_data_stream();
    let mut bytes = Vec::new();
    while declared <= bytes_max as u64 && bytes.len() <= bytes_max {
        let Some(chunk) = chunks.next().await else {
            return Ok(Some(bytes));
        };
        let failed = |error| Failure::malformed(format!("cannot read the request body: {error}"));
        bytes.extend_from_slice(&chunk.map_err(failed)?);
    }
    if is_sending {
        let discard = async move { while let Some(Ok(_)) = chunks.next().await {} };
        tokio::spawn(tokio::time::timeout(LINGER, discard));
    }
    Ok(None)
}

/// The same for a body whose hash is in the signed parameter `sha256`.
pub(super) async fn signed(
    request: Request,
    parameters: &Parameters,
    bytes_max: usize,
) -> Result<Option<Vec<u8>>, Failure> {
    match read(request, bytes_max).await? {
        Some(bytes) if parameters.required::<Hash>("sha256")? != sha256(&[&bytes]) => Err(
            Failure::malformed("the body does not match the signed hash"),
        ),
        bytes => Ok(bytes),
    }
}

/// A small JSON body whose hash the request has signed.
pub(super) async fn signed_json<T: DeserializeOwned>(request: Request) -> Result<T, Failure> {
    let parameters = Parameters::parse(request.uri().query(), &["sha256"])?;
    let bytes = signed(request, &parameters, JSON_BYTES_MAX).await?;
    let bytes = bytes.ok_or_else(|| Failure::malformed("the body is too large"))?;
    serde_json::from_slice(&bytes)
        .map_err(|error| Failure::malformed(format!("invalid body: {error}")))
}
