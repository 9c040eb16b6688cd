//! Serves the log at its C2SP paths (tlog-tiles).

use super::Api;
use super::access::Reader;
use super::encoding::Encoding;
use super::failure::Failure;
use super::query::PathParameter;
use crate::history::{FullFiles, HistoryError};
use axum::extract::{FromRequestParts as _, Request, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use std::time::{Duration, Instant};
use wattle_formats::log::tiles::{TileKind, TilePath};

/// How long a request waits for the repair of its file.
const REPAIR_WAIT: Duration = Duration::from_secs(3);

/// Content type of checkpoints, which are soon out of date.
pub(super) const TEXT: [(header::HeaderName, &str); 2] = [
    (header::CONTENT_TYPE, "text/plain; charset=utf-8"),
    (header::CACHE_CONTROL, "no-cache"),
];
/// Content type of tiles, which never change.
const TILE: [(header::HeaderName, &str); 2] = [
    (header::CONTENT_TYPE, "application/octet-stream"),
    (header::CACHE_CONTROL, "public, max-age=31536000, immutable"),
];

/// `GET /checkpoint`: the last one with its quorum of cosignatures.
pub(super) async fn checkpoint(State(api): State<Api>) -> Result<Response, Failure> {
    let note = api.history.checkpoint();
    note_or_none(note, "no checkpoint has been sealed yet; try again shortly")
}

/// `GET /checkpoint/{size}`: an older one, with the lines of witnesses that cosigned it.
pub(super) async fn checkpoint_of(
    State(api): State<Api>,
    PathParameter(size): PathParameter,
) -> Result<Response, Failure> {
    let size: u64 = size
        .parse()
        .map_err(|_| Failure::malformed(format!("invalid tree size {size:?}")))?;
    let note = api.history.checkpoint_of(size);
    let note = note.map(|note| note.map(|note| api.witnesses.with_lines(size, note)));
    note_or_none(
        note,
        &format!("this node has not published a checkpoint of size {size}"),
    )
}

fn note_or_none(
    note: std::io::Result<Option<Vec<u8>>>,
    otherwise: &str,
) -> Result<Response, Failure> {
    match note {
        Ok(Some(note)) => Ok((TEXT, note).into_response()),
        Ok(None) => Err(Failure::not_found(otherwise)),
        Err(error) => Err(Failure::internal("read the checkpoint", &error)),
    }
}

/// `GET /tile/…`: hash tiles for everyone, entry bundles for those who may read all entries.
pub(super) async fn tile(
    State(api): State<Api>,
    encoding: Encoding,
    request: Request,
) -> Result<Response, Failure> {
    let (mut parts, _) = request.into_parts();
    let path: TilePath = parts
        .uri
        .path()
        .trim_start_matches('/')
        .parse()
        .map_err(|error| {
            Failure::not_found(format!("invalid tile path {}: {error}", parts.uri.path()))
        })?;
    if path.kind() == TileKind::Entries {
        Reader::from_request_parts(&mut parts, &api)
            .await?
            .check_office()?;
    }
    let bytes = intact(&api, path).await?;
    let bytes =
        bytes.ok_or_else(|| Failure::not_found(format!("{path} has not been published yet")))?;
    match path.kind() {
        TileKind::Entries => {
            api.read_files(move |_| Ok(encoding.respond("application/octet-stream", bytes)))
                .await
        }
        TileKind::Hashes(_) => Ok((TILE, bytes).into_response()),
    }
}

/// Reads a checked file, and gives a damaged one a moment to be repaired.
async fn intact(api: &Api, path: TilePath) -> Result<Option<Vec<u8>>, Failure> {
    let deadline = Instant::now() + REPAIR_WAIT;
    loop {
        let read = move |files: FullFiles, _: &_| Ok(files.tile(&path));
        match api.read(|view| view.history.full_files(), read).await? {
            Err(HistoryError::Damaged { .. }) if Instant::now() < deadline => {
                tokio::time::sleep(REPAIR_WAIT / 10).await;
            }
            bytes => return Ok(bytes?),
        }
    }
}
