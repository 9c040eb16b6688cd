//! The battery control socket, which exchanges one JSON request and one JSON response per line.

use crate::battery::Battery;
use anyhow::Context as _;
use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::task::JoinSet;
use wattle_client::battery::{Answer, BatteryState, Question, SOCKET};

/// The maximum length of a request.
const LINE_BYTES_MAX: u64 = 4096;
/// Programs that may be connected at a time.
const CLIENTS_MAX: usize = 16;
/// The delay after a failed accept, such as when file descriptors run out.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_secs(1);

/// Listens in a directory. A shared socket is also open to its group.
pub(crate) fn listen(folder: &Path, is_shared: bool) -> anyhow::Result<UnixListener> {
    let path = folder.join(SOCKET);
    // Remove an earlier gateway's socket. Holding the lock proves that it has exited.
    match fs::remove_file(&path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            return Err(error).with_context(|| format!("cannot replace {}", path.display()));
        }
        _ => {}
    }
    let listener = UnixListener::bind(&path).with_context(|| {
        let path = path.display();
        format!("cannot listen on {path}; check that the socket path is at most 107 bytes")
    })?;
    if is_shared {
        fs::set_permissions(&path, fs::Permissions::from_mode(0o660))?;
    }
    Ok(listener)
}

/// Answers until the program ends.
pub(crate) async fn serve(listener: UnixListener, batteries: Vec<Arc<Battery>>) {
    let mut clients = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept(), if clients.len() < CLIENTS_MAX => match accepted {
                Ok((stream, _)) => {
                    clients.spawn(serve_client(stream, batteries.clone()));
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a battery control connection");
                    tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
                }
            },
            // A panic ends the gateway, so that its service starts it again.
            Some(ended) = clients.join_next() => {
                if let Err(error) = ended
                    && error.is_panic()
                {
                    std::panic::resume_unwind(error.into_panic());
                }
            }
        }
    }
}

/// Serves one client until it disconnects.
async fn serve_client(stream: UnixStream, batteries: Vec<Arc<Battery>>) -> io::Result<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let mut line = String::new();
        let read = (&mut stream)
            .take(LINE_BYTES_MAX)
            .read_line(&mut line)
            .await?;
        if read == 0 {
            return Ok(());
        }
        let answer = match answer(&line, &batteries).await {
            Ok(state) => Answer::State(state),
            Err(text) => Answer::Error(text),
        };
        let mut bytes = serde_json::to_vec(&answer)?;
        bytes.push(b'\n');
        stream.write_all(&bytes).await?;
    }
}

async fn answer(line: &str, batteries: &[Arc<Battery>]) -> Result<BatteryState, String> {
    let question: Question =
        serde_json::from_str(line).map_err(|error| format!("invalid request: {error}"))?;
    let names = || {
        let names: Vec<&str> = batteries.iter().map(|battery| battery.name()).collect();
        names.join(", ")
    };
    let battery = match (&question.battery, batteries) {
        (Some(name), _) => {
            let mut known = batteries.iter();
            let found = known.find(|battery| battery.name() == name);
            found.ok_or_else(|| format!("unknown battery {name:?}; choose one of: {}", names()))?
        }
        (None, [only]) => only,
        (None, _) => return Err(format!("specify one of these batteries: {}", names())),
    };
    if let Some(order) = question.order {
        battery.execute(order).await?;
    }
    Ok(battery.state())
}
