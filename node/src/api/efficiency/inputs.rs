//! Measures, conditions and opening hours. They are outside consensus, so each node keeps its
//! own copy in the `efficiency` directory.

use super::super::access::Reader;
use super::super::failure::Failure;
use super::super::profile::requested_point;
use super::super::query::Parameters;
use super::super::{Api, body};
use axum::extract::{RawQuery, Request, State};
use axum::http::StatusCode;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::{fs, io};
use wattle_client::durable;
use wattle_efficiency::inputs::Inputs;
use wattle_efficiency::limits::UPDATE_BYTES_MAX;
use wattle_market::point::PointId;

/// Keeps concurrent updates from overwriting each other.
static WRITE_LOCK: Mutex<()> = Mutex::new(());

/// A point's records, with the park's temperatures on dates for which it has none.
pub(in super::super) fn of(api: &Api, point: PointId) -> Result<Inputs, Failure> {
    let (own, mut park) = (read(&path(api, Some(point)))?, read(&path(api, None))?);
    park.temperature.extend(own.temperature);
    Ok(Inputs {
        temperature: park.temperature,
        ..own
    })
}

/// `POST /v1/efficiency/inputs?participant=N&point=N&sha256=HASH`.
pub(in super::super) async fn of_point(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
    request: Request,
) -> Result<StatusCode, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "point", "sha256"])?;
    let point = requested_point(&api, &parameters, reader).await?;
    if reader != Reader::Tenant(point.participant) {
        return Err(Failure::forbidden(
            "only the tenant can change these records",
        ));
    }
    store(
        path(&api, Some(point.id)),
        update(&parameters, request).await?,
    )
    .await
}

/// `POST /v1/efficiency/temperatures?sha256=HASH`.
pub(in super::super) async fn of_park(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
    request: Request,
) -> Result<StatusCode, Failure> {
    reader.check_office()?;
    let parameters = Parameters::parse(query.as_deref(), &["sha256"])?;
    let temperature = update(&parameters, request).await?.temperature;
    store(
        path(&api, None),
        Inputs {
            temperature,
            ..Inputs::default()
        },
    )
    .await
}

async fn update(parameters: &Parameters, request: Request) -> Result<Inputs, Failure> {
    let bytes = body::signed(request, parameters, UPDATE_BYTES_MAX)
        .await?
        .ok_or_else(|| {
            let detail = format!("the update exceeds {UPDATE_BYTES_MAX} bytes; send fewer days");
            Failure::new(StatusCode::PAYLOAD_TOO_LARGE, "too_large", detail)
        })?;
    serde_json::from_slice(&bytes).map_err(|error| Failure::malformed(error.to_string()))
}

async fn store(path: PathBuf, update: Inputs) -> Result<StatusCode, Failure> {
    const ERROR_CONTEXT: &str = "store the efficiency records";
    let stored = tokio::task::spawn_blocking(move || {
        let _guard = WRITE_LOCK.lock();
        let inputs = read(&path)?.with(update).map_err(Failure::malformed)?;
        let write = || {
            path.parent().map_or(Ok(()), durable::create_folder)?;
            durable::replace(&path, &serde_json::to_vec(&inputs)?)
        };
        write().map_err(|error| Failure::internal(ERROR_CONTEXT, &error))?;
        Ok(StatusCode::NO_CONTENT)
    });
    stored
        .await
        .map_err(|error| Failure::internal(ERROR_CONTEXT, &error))?
}

fn path(api: &Api, point: Option<PointId>) -> PathBuf {
    let name = point.map_or("park.json".to_owned(), |point| {
        format!("point-{}.json", point.0)
    });
    api.data_dir.join("efficiency").join(name)
}

fn read(path: &Path) -> Result<Inputs, Failure> {
    match fs::read(path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Inputs::default()),
        read => read.map_err(|error| Failure::internal("read the efficiency records", &error)),
    }
}
