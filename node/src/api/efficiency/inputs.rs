//! Measures, tests, conditions and opening hours. They are outside consensus, so each node keeps
//! its own copy in the `efficiency` directory.

use super::super::access::Reader;
use super::super::failure::Failure;
use super::super::profile::{measured, requested_point};
use super::super::query::Parameters;
use super::super::{Api, body};
use super::{analyze, calendars};
use axum::extract::{RawQuery, Request, State};
use axum::http::StatusCode;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::{fs, io};
use wattle_client::durable;
use wattle_efficiency::hours::Schedule;
use wattle_efficiency::inputs::Inputs;
use wattle_efficiency::limits::{TEST_READING_DAYS_MAX, UPDATE_BYTES_MAX};
use wattle_efficiency::switch_off::{EVENING_HOUR, SwitchOffTest, TestRequest, missing_readings};
use wattle_formats::registration::Point;
use wattle_market::calendar::Calendar;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_words::date::Date;

/// Keeps concurrent updates from overwriting each other.
static WRITE_LOCK: Mutex<()> = Mutex::new(());

/// A point's records, with the park's temperatures on dates for which it has none.
pub(in super::super) fn of(api: &Api, point: PointId) -> Result<Inputs, Failure> {
    let own: Inputs = read(&path(api, Some(point)))?;
    let mut park: Inputs = read(&path(api, None))?;
    park.temperature.extend(own.temperature);
    Ok(Inputs {
        temperature: park.temperature,
        ..own
    })
}

/// A point's switch-off tests.
pub(in super::super) fn tests(api: &Api, point: PointId) -> Result<Vec<SwitchOffTest>, Failure> {
    read(&tests_path(api, point))
}

/// What decides a point's next test. Every node of the park draws the same nights.
pub(in super::super) struct TestPlanner {
    site: String,
    calendars: Vec<Calendar>,
    pub(in super::super) next_evening: Date,
}

/// What decides whether a point's test can give a result.
pub(in super::super) struct TestConditions {
    has_readings: bool,
    schedule: Option<Schedule>,
    inputs: Inputs,
}

impl TestPlanner {
    pub(in super::super) async fn of(api: &Api, point: PointId) -> Result<TestPlanner, Failure> {
        let site = format!("{}/{}", api.genesis.park(), point.0);
        let offset = api.genesis.body().utc_offset_minutes;
        let until_midnight = (24 - EVENING_HOUR as u64) * DeliveryInterval::PER_HOUR;

        api.ask(move |view| {
            let state = view.ledger().state();
            let now = DeliveryInterval::containing(state.clock().time);
            TestPlanner {
                site,
                calendars: calendars(state),
                next_evening: Date::of(now.plus(until_midnight).start(), offset),
            }
        })
        .await
    }

    /// Reads the point's readings, so it is only for a request that starts a test.
    pub(in super::super) async fn conditions(
        &self,
        api: &Api,
        point: &Point,
    ) -> Result<TestConditions, Failure> {
        let offset = api.genesis.body().utc_offset_minutes;
        let first = self.next_evening.plus(-TEST_READING_DAYS_MAX).first(offset);
        let last = self.next_evening.plus(1).first(offset);
        let recent = measured(api, point, (first, last)).await?;

        let inputs = of(api, point.id)?;
        let analysis = analyze(api, point, inputs.clone(), Vec::new()).await?;
        Ok(TestConditions {
            has_readings: !recent.is_empty(),
            schedule: analysis.report.schedule,
            inputs,
        })
    }

    /// The point's tests with a new one, unless that could not give a result.
    pub(in super::super) fn add(
        &self,
        request: &TestRequest,
        conditions: TestConditions,
        mut tests: Vec<SwitchOffTest>,
    ) -> Result<Vec<SwitchOffTest>, String> {
        let test = request.draw(&self.site, &self.calendars)?;
        if !tests.contains(&test) {
            test.check_hours(conditions.schedule, &conditions.inputs, &self.calendars)?;
            if !conditions.has_readings {
                return Err(missing_readings());
            }
        }

        test.schedule(&mut tests, self.next_evening)?;
        Ok(tests)
    }
}

/// `POST /v1/efficiency/tests?participant=N&point=N&sha256=HASH`.
pub(in super::super) async fn start_test(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
    request: Request,
) -> Result<StatusCode, Failure> {
    let (point, request): (_, TestRequest) = own_update(&api, reader, query, request).await?;
    let planner = TestPlanner::of(&api, point.id).await?;
    let conditions = planner.conditions(&api, &point).await?;
    store(tests_path(&api, point.id), move |tests| {
        planner.add(&request, conditions, tests)
    })
    .await
}

/// `POST /v1/efficiency/inputs?participant=N&point=N&sha256=HASH`.
pub(in super::super) async fn of_point(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
    request: Request,
) -> Result<StatusCode, Failure> {
    let (point, update) = own_update(&api, reader, query, request).await?;
    store(path(&api, Some(point.id)), |inputs: Inputs| {
        inputs.with(update)
    })
    .await
}

/// The point and body of a request that only the point's tenant may make.
async fn own_update<T: DeserializeOwned>(
    api: &Api,
    reader: Reader,
    query: Option<String>,
    request: Request,
) -> Result<(Point, T), Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "point", "sha256"])?;
    let point = requested_point(api, &parameters, reader).await?;
    if reader != Reader::Tenant(point.participant) {
        return Err(Failure::forbidden(
            "only the tenant can change these records",
        ));
    }
    Ok((point, update(&parameters, request).await?))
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
    let temperature = update::<Inputs>(&parameters, request).await?.temperature;
    let update = Inputs {
        temperature,
        ..Inputs::default()
    };
    store(path(&api, None), |inputs: Inputs| inputs.with(update)).await
}

async fn update<T: DeserializeOwned>(
    parameters: &Parameters,
    request: Request,
) -> Result<T, Failure> {
    let bytes = body::signed(request, parameters, UPDATE_BYTES_MAX)
        .await?
        .ok_or_else(|| {
            let detail = format!("the update exceeds {UPDATE_BYTES_MAX} bytes; send fewer days");
            Failure::new(StatusCode::PAYLOAD_TOO_LARGE, "too_large", detail)
        })?;
    serde_json::from_slice(&bytes).map_err(|error| Failure::malformed(error.to_string()))
}

async fn store<T: Default + Serialize + DeserializeOwned>(
    path: PathBuf,
    change: impl FnOnce(T) -> Result<T, String> + Send + 'static,
) -> Result<StatusCode, Failure> {
    const ERROR_CONTEXT: &str = "store the efficiency records";
    let stored = tokio::task::spawn_blocking(move || {
        let _guard = WRITE_LOCK.lock();
        let inputs = change(read(&path)?).map_err(Failure::malformed)?;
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

/// Tests have a file of their own, because earlier versions reject unknown keys in the other.
fn tests_path(api: &Api, point: PointId) -> PathBuf {
    path(api, Some(point)).with_extension("tests.json")
}

fn read<T: Default + DeserializeOwned>(path: &Path) -> Result<T, Failure> {
    match fs::read(path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
        read => read.map_err(|error| Failure::internal("read the efficiency records", &error)),
    }
}
