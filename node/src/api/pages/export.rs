//! The sealed ledger as one download: whole for the office, or as a tenant's view.

use std::io::{self, BufWriter, Write};
use std::time::Duration;

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use tokio::sync::{Semaphore, mpsc};
use wattle_archive::{Writer, pack};
use wattle_client::api::OVERLOADED;
use wattle_formats::export::{self, Source};
use wattle_formats::view::make;

use super::tenant::participant;
use crate::api::Api;
use crate::api::access::Reader;
use crate::api::failure::Failure;
use crate::history::{FullFiles, HistoryReader};
use crate::panics::contain;

/// Compression takes a core, so further downloads wait until their request times out.
static DOWNLOADS: Semaphore = Semaphore::const_new(2);
/// A view costs two passes over the whole ledger, so a second request waits briefly or gets 429.
static VIEWS: Semaphore = Semaphore::const_new(1);
const VIEW_WAIT: Duration = Duration::from_secs(10);
const CHUNK_BYTES: usize = 64 * 1024;
/// Chunks that wait for a slow reader before compression pauses.
const CHUNKS_MAX: usize = 4;

/// `GET /export.zip`.
pub(super) async fn download(State(api): State<Api>, reader: Reader) -> Result<Response, Failure> {
    reader.check_office()?;
    let permit = DOWNLOADS.acquire().await;
    stream(&api, "", move |sealed, out| {
        let _permit = permit;
        pack(sealed, 0, out)?.flush()
    })
    .await
}

/// `GET /participants/{participant}/view.zip`.
pub(super) async fn view(
    State(api): State<Api>,
    reader: Reader,
    Path(id): Path<String>,
) -> Result<Response, Failure> {
    let (id, _) = participant(&api, reader, &id).await?;
    let turn = tokio::time::timeout(VIEW_WAIT, VIEWS.acquire());
    let permit = turn.await.map_err(|_| {
        let detail = "another tenant's view is being prepared; try again in a few minutes";
        Failure::new(StatusCode::TOO_MANY_REQUESTS, OVERLOADED, detail)
    })?;
    stream(&api, &format!("-view-{id}"), move |sealed, out| {
        let _permit = permit;
        let mut zip = Writer::new(out);
        make(sealed, id, &mut |_| {}, &mut |path, bytes| {
            zip.file(path, bytes)
        })
        .map_err(io::Error::other)?;
        zip.finish()?.flush()
    })
    .await
}

/// Responds with what `write` makes of the history up to the latest checkpoint.
async fn stream(
    api: &Api,
    suffix: &str,
    write: impl FnOnce(&SealedHistory, BufWriter<Chunks>) -> io::Result<()> + Send + 'static,
) -> Result<Response, Failure> {
    let note = api
        .history
        .checkpoint()
        .map_err(|error| Failure::internal("read the checkpoint", &error))?;
    let sealed = SealedHistory {
        history: api.history.clone(),
        files: api.ask(|view| view.history.full_files()).await?,
        note,
    };
    let (_, checkpoint) = export::checkpoint(&sealed)
        .map_err(|_| Failure::not_found("no checkpoint has been sealed yet; try again shortly"))?;
    let (sender, mut receiver) = mpsc::channel(CHUNKS_MAX);
    tokio::task::spawn_blocking(move || {
        let out = BufWriter::with_capacity(CHUNK_BYTES, Chunks(sender.clone()));
        let written =
            contain(|| write(&sealed, out)).unwrap_or_else(|bug| Err(io::Error::other(bug)));
        if let Some(error) = written.err().filter(|_| !sender.is_closed()) {
            tracing::warn!(%error, "a download of the ledger failed");
            // This aborts the response, so the browser does not keep an incomplete file.
            let _ = sender.blocking_send(Err(error));
        }
    });
    let name = format!(
        "{}-{}{suffix}.zip",
        api.genesis.body().name,
        checkpoint.size()
    );
    let headers = [
        (header::CONTENT_TYPE, "application/zip".to_owned()),
        (
            header::CONTENT_DISPOSITION,
            format!("attachment; filename=\"{name}\""),
        ),
    ];
    let body = futures::stream::poll_fn(move |context| receiver.poll_recv(context));
    Ok((headers, Body::from_stream(body)).into_response())
}

/// The history up to one checkpoint.
struct SealedHistory {
    history: HistoryReader,
    files: FullFiles,
    note: Option<Vec<u8>>,
}

impl Source for SealedHistory {
    fn read(&self, path: &str, _: usize) -> io::Result<Option<Vec<u8>>> {
        if let Some(Ok(size)) = path.strip_prefix("checkpoints/").map(str::parse) {
            return self.history.checkpoint_of(size);
        }
        match path.parse() {
            Ok(tile) => self.files.tile(&tile).map_err(io::Error::other),
            Err(_) => Ok(self.note.clone().filter(|_| path == "checkpoint")),
        }
    }

    /// Nothing is listed, so that only the checkpoints that an export needs are included.
    fn list(&self) -> io::Result<Vec<String>> {
        Ok(Vec::new())
    }
}

struct Chunks(mpsc::Sender<io::Result<Vec<u8>>>);

impl Write for Chunks {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let sent = self.0.blocking_send(Ok(bytes.to_vec()));
        sent.map(|()| bytes.len())
            .map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
