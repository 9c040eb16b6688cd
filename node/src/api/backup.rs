//! The age of the last backup, which the backup itself reports.

use std::fs;
use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use wattle_client::api::BackupStatus;

use super::Api;
use super::access::Reader;
use super::failure::Failure;

/// Its modification time is the time of the last report.
const MARK: &str = "backed-up";
const OVERDUE: Duration = Duration::from_secs(3_600);

/// When this process first looked. A node that was switched off has missed no backup.
static STARTED: std::sync::LazyLock<Instant> = std::sync::LazyLock::new(Instant::now);

pub(super) fn status(api: &Api) -> BackupStatus {
    let modified = fs::metadata(api.data_dir.join(MARK)).and_then(|mark| mark.modified());
    let age = modified.ok().map(|time| time.elapsed().unwrap_or_default());
    let mut status = BackupStatus::default();
    status.age_s = age.map(|age| age.as_secs());
    status.is_overdue = STARTED.elapsed() > OVERDUE && age.is_none_or(|age| age > OVERDUE);
    status
}

/// `GET /v1/backup`.
pub(super) async fn show(State(api): State<Api>) -> Json<BackupStatus> {
    Json(status(&api))
}

/// `POST /v1/backup/report`, signed by a key that can read the whole ledger.
pub(super) async fn report(State(api): State<Api>, reader: Reader) -> Result<StatusCode, Failure> {
    reader.check_office()?;
    let written = tokio::task::spawn_blocking(move || fs::write(api.data_dir.join(MARK), "\n"));
    let written = written.await.map_err(|_| Failure::stopping())?;
    written.map_err(|error| Failure::internal("record the backup", &error))?;
    Ok(StatusCode::NO_CONTENT)
}
