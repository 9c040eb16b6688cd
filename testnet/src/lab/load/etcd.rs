//! Measures etcd on the same disk and cores, with as many clients and writes of the same size.

mod grpc;

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::Context;

use super::connection::Connection;
use super::{LoadSettings, runtime};
use crate::harness::drive::STEP_TIMEOUT;
use crate::harness::park::{Process, free_address, wait_for};

/// The bytes of a transaction's keys, and of its values. A reading has as many.
const ITEM_BYTES: usize = 16;

/// What each client sends again and again.
#[derive(Debug, Clone, Copy)]
pub(super) enum Request {
    /// One put with this many bytes of key and value.
    Put(usize),
    /// A transaction with this many small puts.
    Transaction(u64),
}

/// The requests a second that a new etcd cluster commits.
///
/// # Errors
/// If etcd is not on the path, does not come up, or rejects a write.
pub(super) fn writes_per_second(
    folder: &Path,
    settings: &LoadSettings,
    request: Request,
) -> anyhow::Result<u64> {
    let folder = folder.join(format!("etcd-{request:?}"));
    std::fs::create_dir(&folder)?;
    let (_members, urls) = start(&folder, settings.nodes)?;
    let runtime = runtime()?;
    for url in &urls {
        let health = async || {
            anyhow::Ok(
                Connection::open(url)
                    .await?
                    .ask("GET /health", &[])
                    .await?
                    .0,
            )
        };
        wait_for("etcd", STEP_TIMEOUT, || {
            Ok(runtime.block_on(health()).ok().filter(|it| *it == 200))
        })?;
    }

    let started = Instant::now();
    let mut clients = tokio::task::JoinSet::new();
    for (client, url) in urls.iter().cycle().take(settings.clients).enumerate() {
        let writing = write(
            url.clone(),
            client,
            request,
            started + settings.duration,
            settings.pause,
        );
        clients.spawn_on(writing, runtime.handle());
    }

    let counts = runtime.block_on(clients.join_all());
    let writes = counts.into_iter().sum::<anyhow::Result<u64>>()?;
    Ok(writes * 1_000_000 / u64::try_from(started.elapsed().as_micros())?.max(1))
}

/// One client's closed loop. Each write has a new key, as each event is a new entry.
async fn write(
    url: String,
    client: usize,
    request: Request,
    end: Instant,
    pause: Duration,
) -> anyhow::Result<u64> {
    let mut channel = grpc::Channel::open(&url).await?;
    let mut writes = 0;
    while Instant::now() < end {
        let key = |item: u64| format!("{client:04x}{writes:08x}{item:04x}").into_bytes();
        match request {
            Request::Put(bytes) => {
                let value = vec![0; bytes.saturating_sub(ITEM_BYTES)];
                channel.call("Put", &grpc::put(&key(0), &value)).await?;
            }
            Request::Transaction(items) => {
                let puts = (0..items).map(|item| grpc::put(&key(item), &[0; ITEM_BYTES]));
                channel.call("Txn", &grpc::transaction(puts)).await?;
            }
        }
        writes += 1;
        if !pause.is_zero() {
            tokio::time::sleep(pause).await;
        }
    }
    Ok(writes)
}

/// The members' processes, and their URLs for clients.
fn start(folder: &Path, members: u64) -> anyhow::Result<(Vec<Process>, Vec<String>)> {
    let url = || free_address().map(|address| format!("http://{address}"));
    let places = (0..members).map(|_| Ok((url()?, url()?)));
    let places: Vec<(String, String)> = places.collect::<anyhow::Result<_>>()?;
    let names = places.iter().enumerate();
    let cluster: Vec<String> = names
        .map(|(place, (_, peer))| format!("member-{place}={peer}"))
        .collect();
    let mut running = Vec::new();
    for (place, (client, peer)) in places.iter().enumerate() {
        let data = folder.join(format!("etcd-{place}"));
        let mut command = Command::new("etcd");
        command
            .args(["--name", &format!("member-{place}"), "--data-dir"])
            .arg(data)
            .args(["--listen-client-urls", client, "--advertise-client-urls"])
            .args([client, "--listen-peer-urls", peer])
            .args(["--initial-advertise-peer-urls", peer, "--initial-cluster"])
            .args([&cluster.join(","), "--log-level", "error"])
            // As long as Wattle's, so that neither loses its leader to a busy machine.
            .args(["--heartbeat-interval", "150", "--election-timeout", "1500"]);
        let member = Process::spawn(&mut command, &folder.join(format!("etcd-{place}.log")))
            .context("cannot start etcd; apt install etcd-server")?;
        running.push(member);
    }
    Ok((
        running,
        places.into_iter().map(|(client, _)| client).collect(),
    ))
}
