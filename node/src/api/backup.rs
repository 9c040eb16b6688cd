//! What the backups report about themselves.

use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io};

use axum::Json;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use wattle_client::api::{BackupReport, BackupStatus, Fault, FaultCode};
use wattle_formats::hash::sha256;

use super::access::Reader;
use super::failure::Failure;
use super::{Api, body};
use crate::{folder, memory};

pub(super) const OVERDUE: Duration = Duration::from_secs(3_600);
/// The last report of each continuous backup, dated by its modification time.
const REPORTS: &str = "backup-reports";
/// Reports of further destinations are not kept.
const REPORTS_MAX: usize = 16;
/// A continuous backup reports several times a minute.
pub(super) const AGE_MAX_S: u64 = 600;

/// When this process first looked. A node that was switched off has missed no backup.
static STARTED: std::sync::LazyLock<Instant> = std::sync::LazyLock::new(Instant::now);

pub(super) fn status(api: &Api) -> BackupStatus {
    let age = age_of(&api.data_dir.join(memory::BACKUP_MARK));
    BackupStatus {
        age_s: age.map(|age| age.as_secs()),
        is_overdue: STARTED.elapsed() > OVERDUE && age.is_none_or(|age| age > OVERDUE),
    }
}

/// `GET /v1/backup`.
pub(super) async fn show(State(api): State<Api>) -> Json<BackupStatus> {
    Json(status(&api))
}

/// `POST /v1/backup/report`, signed by a key that can read the whole ledger.
pub(super) async fn report(
    State(api): State<Api>,
    reader: Reader,
    request: Request,
) -> Result<StatusCode, Failure> {
    reader.check_office()?;
    // An empty body reports a success.
    let empty = format!("sha256={}", sha256(&[]));
    let report = match request.uri().query().filter(|query| *query != empty) {
        Some(_) => body::signed_json(request).await?,
        None => BackupReport::default(),
    };
    let commit = api.ask(|view| view.replica.commit_index()).await?;
    let written = tokio::task::spawn_blocking(move || record(&api.data_dir, &report, commit));
    let written = written.await.map_err(|_| Failure::stopping())?;
    written.map_err(|error| Failure::internal("record the backup", &error))?;
    Ok(StatusCode::NO_CONTENT)
}

/// The faults of each continuous backup.
pub(super) fn faults(api: &Api) -> Vec<Fault> {
    let files = fs::read_dir(api.data_dir.join(REPORTS))
        .into_iter()
        .flatten()
        .flatten();
    let fault = |path: &Path| {
        let report: BackupReport = serde_json::from_slice(&fs::read(path).ok()?).ok()?;
        let code = match report.error {
            Some(_) => FaultCode::BackupFailed,
            None if age_of(path)?.as_secs() > AGE_MAX_S => FaultCode::BackupStopped,
            None => report
                .is_on_own_disk
                .then_some(FaultCode::BackupOnOwnDisk)?,
        };
        let mut fault =
            Fault::new(code, report.is_on_node.then_some(api.node)).about(report.destination);
        fault.error = report.error;
        Some(fault)
    };
    let paths = files
        .map(|file| file.path())
        .filter(|path| path.extension().is_none());
    paths.filter_map(|path| fault(&path)).collect()
}

/// The node's service has one report, so that a new destination replaces the old one. A backup on
/// another computer is retired by a last single run.
fn record(data_dir: &Path, report: &BackupReport, commit: u64) -> io::Result<()> {
    if report.error.is_none() {
        memory::mark_backup(data_dir, commit)?;
    }
    let directory = data_dir.join(REPORTS);
    let path = directory.join(if report.is_on_node {
        "service".to_owned()
    } else {
        sha256(&[report.destination.as_bytes()]).to_string()
    });
    if report.is_continuous {
        folder::create(&directory)?;
        if report.is_on_node || path.exists() || fs::read_dir(&directory)?.count() < REPORTS_MAX {
            folder::write_whole(&path, &serde_json::to_vec(report)?)?;
        }
    } else if !report.is_on_node && path.exists() {
        fs::remove_file(path)?;
    }
    Ok(())
}

fn age_of(path: &Path) -> Option<Duration> {
    Some(
        fs::metadata(path)
            .ok()?
            .modified()
            .ok()?
            .elapsed()
            .unwrap_or_default(),
    )
}
