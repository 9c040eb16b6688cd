//! Reads a bundle from the backup that runs on the node's own machine.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::Path;
use std::sync::{Mutex, mpsc};
use std::time::Duration;

use wattle_client::api::BackupReport;
use wattle_formats::export::{FILE_BYTES_MAX, gzip};
use wattle_formats::log::tiles::TilePath;

const WAIT_MAX: Duration = Duration::from_secs(5);

/// Held while a thread reads, so that a share that hangs costs only one thread.
static READING: Mutex<()> = Mutex::new(());

/// The unproven content of a bundle. The backup may be on a share that hangs, so another thread
/// reads it, outside the watchdog.
pub(super) fn bundle(data_dir: &Path, path: TilePath) -> Option<Vec<u8>> {
    let packed = gzip::path_of(&path)?;
    let report = fs::read(data_dir.join("backup-reports/service")).ok()?;
    let report: BackupReport = serde_json::from_slice(&report).ok()?;

    let read = move |name: String| {
        let _turn = READING.try_lock().ok()?;
        let file = File::open(Path::new(&report.destination).join(name)).ok()?;
        let mut bytes = Vec::new();
        file.take(FILE_BYTES_MAX as u64)
            .read_to_end(&mut bytes)
            .ok()?;
        Some(bytes)
    };
    let content = move || {
        read(path.to_string()).or_else(|| gzip::decompress(&read(packed)?, FILE_BYTES_MAX).ok())
    };

    let (sender, result) = mpsc::channel();
    std::thread::Builder::new()
        .name("backup-reader".to_owned())
        .spawn(move || sender.send(content()))
        .ok()?;
    result.recv_timeout(WAIT_MAX).ok()?
}
