//! Reads the irradiance forecast from a file that the user keeps up to date.

use std::ops::Range;

use tr::tr;
use wattle_agent::prelude::*;

use super::args::WeatherArgs;
use crate::shared::files::meter_file;
use crate::shared::terminal::failure::{Exit, Failure};

/// Reads the forecast, if there is one. Times without a UTC offset use `offset`, in minutes.
fn read(
    args: &WeatherArgs,
    period: Range<DeliveryInterval>,
    offset: i16,
) -> Result<Option<Weather>, Failure> {
    let Some(path) = &args.weather else {
        return Ok(None);
    };
    let bytes = meter_file::bytes(path, wattle_files::limits::LIST_BYTES_MAX)?;
    let table = wattle_files::weather_table(&bytes, offset).map_err(|error| {
        let next = tr!("provide a table with time and irradiance columns");
        Failure::of(Exit::Usage, &error, next)
    })?;
    let all = period.end.0 - period.start.0;
    let covered = table.values.range(period).count();
    meter_file::show(&[tr!(
        "weather: column {0} covers {1} of {2} intervals",
        format!("{:?}", table.column),
        covered,
        all
    )]);
    let radiation: Vec<(DeliveryInterval, f64)> = table.values.into_iter().collect();
    let weather = Weather::new(&radiation).map_err(|error| super::agent_failure(&error))?;
    Ok(Some(weather))
}

/// The same for a backtest, whose period the weather data must overlap.
pub(super) fn read_during(
    args: &WeatherArgs,
    period: Range<DeliveryInterval>,
    offset: i16,
) -> Result<Option<Weather>, Failure> {
    let nearby = period.start.next()..period.end.plus(4 * DeliveryInterval::PER_WEEK);
    match read(args, period.clone(), offset)? {
        Some(weather) if nearby.contains(&weather.end()) && !weather.can_calibrate(period.end) => {
            Err(Failure::usage(
                tr!("the weather file is missing the recent history needed for calibration"),
                tr!("include past days, for example with &past_days=31"),
            ))
        }
        Some(weather) if weather.end() <= period.start || !weather.can_calibrate(period.end) => {
            Err(Failure::usage(
                tr!("the weather data does not cover the period of the readings"),
                tr!("provide weather data for the same dates, or omit --weather"),
            ))
        }
        weather => Ok(weather),
    }
}

/// The same for a plan that begins with an interval. A forecast that has ended is refused, and so
/// is one without the past weeks that the agent learns from.
pub(super) fn read_from(
    args: &WeatherArgs,
    now: DeliveryInterval,
    offset: i16,
) -> Result<Option<Weather>, Failure> {
    let weather = read(
        args,
        now..now.plus(wattle_agent::limits::HORIZON as u64),
        offset,
    )?;
    match &weather {
        Some(old) if old.end() <= now => Err(Failure::new(
            Exit::Failure,
            tr!(
                "the weather forecast ends at {}",
                wattle_words::moment::plain_text(old.end(), offset)
            ),
            tr!("download a current forecast"),
        )),
        Some(new) if !new.can_calibrate(now) => Err(Failure::new(
            Exit::Failure,
            tr!("the weather file is missing the recent history needed for calibration"),
            tr!("include past days, for example with &past_days=31"),
        )),
        _ => Ok(weather),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn weather_file_must_cover_recent_weeks_and_the_future() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("weather.csv");
        // 2026-07-15 00:00 in Shanghai.
        let now = DeliveryInterval(1_980_928 + 14 * DeliveryInterval::PER_DAY);
        let read = |days: std::ops::Range<u32>| {
            let row = |day| format!("2026-07-{day:02} 00:00,0\n2026-07-{day:02} 12:00,700\n");
            let rows: String = days.map(row).collect();
            // The 01:00 row makes the step one hour, so that rows are not read as 12-hour values.
            fs::write(&path, format!("time,ghi\n2026-07-01 01:00,0\n{rows}")).unwrap();
            let weather = Some(path.clone());
            read_from(&WeatherArgs { weather }, now, 480)
        };
        assert!(read(1..17).unwrap().is_some());
        let told = read(1..10).unwrap_err().to_string();
        assert!(told.contains("ends at 2026-07-09"), "{told}");
        let args = WeatherArgs {
            weather: Some(path.clone()),
        };
        assert!(read_during(&args, now..now.plus(96), 480).is_err());
        assert!(read_during(&args, now.minus(960)..now, 480).is_ok());
        let nothing = WeatherArgs { weather: None };
        assert!(read_from(&nothing, now, 480).unwrap().is_none());

        let next_days =
            "time,ghi\n2026-07-14 12:00,600\n2026-07-15 12:00,700\n2026-07-15 13:00,650\n";
        fs::write(&path, next_days).unwrap();
        let weather = Some(path.clone());
        let told = read_from(&WeatherArgs { weather }, now, 480).unwrap_err();
        assert!(told.to_string().contains("past_days"), "{told}");
    }
}
