//! `GET /export.zip`: the sealed ledger as one download, for readers who may see all entries.

use std::io::{self, BufWriter, Write};

use axum::body::Body;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use tokio::sync::{Semaphore, mpsc};
use wattle_archive::pack;
use wattle_formats::export::{self, Source};

use crate::api::Api;
use crate::api::access::Reader;
use crate::api::failure::Failure;
use crate::history::HistoryReader;

/// Compression takes a core, so further downloads wait until their request times out.
static DOWNLOADS: Semaphore = Semaphore::const_new(2);
const CHUNK_BYTES: usize = 64 * 1024;
/// Chunks that wait for a slow reader before compression pauses.
const CHUNKS_MAX: usize = 4;

pub(super) async fn download(State(api): State<Api>, reader: Reader) -> Result<Response, Failure> {
    reader.check_office()?;
    let permit = DOWNLOADS.acquire().await;
    let note = api
        .history
        .checkpoint()
        .map_err(|error| Failure::internal("read the checkpoint", &error))?;
    let sealed = Sealed {
        history: api.history.clone(),
        note,
    };
    let (_, checkpoint) = export::checkpoint(&sealed)
        .map_err(|_| Failure::not_found("no checkpoint has been sealed yet; try again shortly"))?;
    let (sender, mut receiver) = mpsc::channel(CHUNKS_MAX);
    tokio::task::spawn_blocking(move || {
        let _permit = permit;
        let out = BufWriter::with_capacity(CHUNK_BYTES, Chunks(sender.clone()));
        let packed = pack(&sealed, 0, out).and_then(|mut out| out.flush());
        if let Some(error) = packed.err().filter(|_| !sender.is_closed()) {
            tracing::warn!(%error, "a download of the ledger failed");
            // This aborts the response, so the browser does not keep an incomplete file.
            let _ = sender.blocking_send(Err(error));
        }
    });
    let name = format!("{}-{}.zip", api.genesis.body().name, checkpoint.size());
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
struct Sealed {
    history: HistoryReader,
    note: Option<Vec<u8>>,
}

impl Source for Sealed {
    fn read(&self, path: &str, _: usize) -> io::Result<Option<Vec<u8>>> {
        if let Some(Ok(size)) = path.strip_prefix("checkpoints/").map(str::parse) {
            return self.history.checkpoint_of(size);
        }
        match path.parse() {
            Ok(tile) => self.history.tile(&tile),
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
