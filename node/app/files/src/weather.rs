//! Tables of the sun's radiation by time, as weather services forecast it.

use std::collections::BTreeMap;

use thiserror::Error;
use wattle_market::interval::DeliveryInterval;

use crate::curve;
use crate::error::FileError;
use crate::frame::Frame;
use crate::list::{ListRow, list};
use crate::options::{ReadOptions, Stamps, Zone};
use crate::price_error::PriceError;
use crate::words;

/// Keywords of irradiance headers, in order of preference: tilted surfaces before horizontal ones.
const HEADINGS: [&str; 11] = [
    "global tilted",
    "shortwave",
    "ghi",
    "总辐",
    "global",
    "irradiance",
    "radiation",
    "strahlung",
    "辐射",
    "辐照",
    "w m2",
];
/// The column in which Open-Meteo says how far its times are ahead of UTC.
const OFFSET: &str = "utc offset seconds";

/// Why a weather forecast cannot be read.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum WeatherError {
    /// The file cannot be read as a table.
    #[error(transparent)]
    File(#[from] FileError),
    /// The file is JSON, which weather services also offer, but which is not supported.
    #[error("the forecast is in JSON format; download it as CSV, for example with &format=csv")]
    Json,
    /// No row has a time and a number.
    #[error("no row has a date, a time and an irradiance value")]
    NoRadiation,
    /// Several columns hold numbers, and none is called radiation.
    #[error("no irradiance column among {columns}; name that column \"irradiance\"")]
    Columns {
        /// Their headings.
        columns: String,
    },
    /// A cell is not a number.
    #[error("line {line}: invalid irradiance {cell:?}; enter a number")]
    NoNumber {
        /// The line.
        line: u64,
        /// The cell's text.
        cell: String,
    },
    /// Times lie too close together or too far apart.
    #[error(
        "the forecast rows are {minutes} minutes apart; provide one every 15, \
         30 or 60 minutes"
    )]
    Distance {
        /// The shortest time between two rows.
        minutes: i64,
    },
    /// One time has two values.
    #[error("line {line} conflicts with an earlier value for the same time; remove one of them")]
    Twice {
        /// The line.
        line: u64,
    },
}

impl From<PriceError> for WeatherError {
    fn from(error: PriceError) -> WeatherError {
        match error {
            PriceError::File(error) => WeatherError::File(error),
            PriceError::NoPrices => WeatherError::NoRadiation,
            PriceError::Columns { columns, .. } => WeatherError::Columns { columns },
            PriceError::NoPrice { line, cell } => WeatherError::NoNumber { line, cell },
            PriceError::Distance { minutes } => WeatherError::Distance { minutes },
            PriceError::Twice { line } => WeatherError::Twice { line },
        }
    }
}

/// Reads irradiance per 15-minute interval, in the file's own unit. Times without an offset use
/// `utc_offset_minutes`, unless the file states its offset.
///
/// ```
/// let text = "latitude,longitude,utc_offset_seconds\n31.25,121.5,28800\n\n\
///     time,shortwave_radiation (W/m²)\n2026-07-01T11:00,650.0\n2026-07-01T12:00,700.0\n";
/// let radiation = wattle_files::weather(text.as_bytes(), 0)?;
/// // Open-Meteo names the end of each hour.
/// let ten = wattle_market::interval::DeliveryInterval(1_980_928 + 40);
/// assert_eq!((radiation[&ten], radiation.len()), (650.0, 8));
/// # Ok::<(), wattle_files::WeatherError>(())
/// ```
///
/// # Errors
/// [`WeatherError`].
pub fn weather(
    bytes: &[u8],
    utc_offset_minutes: i16,
) -> Result<BTreeMap<DeliveryInterval, f64>, WeatherError> {
    Ok(weather_table(bytes, utc_offset_minutes)?.values)
}

/// An irradiance forecast.
#[derive(Debug, Clone, PartialEq)]
pub struct WeatherTable {
    /// The irradiance by interval.
    pub values: BTreeMap<DeliveryInterval, f64>,
    /// The header of the column that was read.
    pub column: String,
}

/// Like [`weather`], but also names the column.
///
/// # Errors
/// [`WeatherError`].
pub fn weather_table(bytes: &[u8], utc_offset_minutes: i16) -> Result<WeatherTable, WeatherError> {
    if bytes.trim_ascii_start().starts_with(b"{") {
        return Err(WeatherError::Json);
    }
    let options = ReadOptions {
        default_zone: Some(Zone::fixed(utc_offset_minutes)),
        ..ReadOptions::default()
    };
    let section = list(bytes, &Default::default())
        .ok()
        .and_then(|rows| irradiance_section(&rows));
    let bytes = section.as_ref().map_or(bytes, String::as_bytes);
    let header = std::cell::Cell::new(String::new());
    let choose = |frame: &Frame, columns: &[usize]| {
        column(frame, columns).inspect(|at| header.set(frame.headers[*at].clone()))
    };
    let values = curve::read(bytes, options, "radiation", open_meteo, &choose)?.values;
    let values = values
        .into_iter()
        .map(|(at, value)| (at, value as f64 / 1e6));
    Ok(WeatherTable {
        values: values.collect(),
        column: header.take(),
    })
}

/// The UTC offset in minutes, if the rows come from Open-Meteo.
pub(crate) fn stated_offset(rows: &[ListRow]) -> Option<i64> {
    let column = rows
        .first()?
        .cells
        .iter()
        .position(|cell| words::plain(cell) == OFFSET)?;
    Some(rows.get(1)?.cells.get(column)?.parse::<i64>().ok()? / 60)
}

/// Open-Meteo writes current, hourly and daily values as separate sections, and `#NUM!` for gaps.
/// Returns the metadata and the longest section with irradiance as CSV, on their original lines.
fn irradiance_section(rows: &[ListRow]) -> Option<String> {
    stated_offset(rows)?;
    let is_irradiance = |cell: &String| {
        HEADINGS
            .iter()
            .any(|name| words::plain(cell).contains(name))
    };
    let sections = rows[2..].chunk_by(|_, row| row.cells.iter().all(|cell| cell != "time"));
    let section = sections.max_by_key(|rows| {
        (
            rows.len() > 2,
            rows[0].cells.iter().any(is_irradiance),
            rows.len(),
        )
    })?;
    let mut rows = [&rows[..2], section].concat();
    for cell in rows.iter_mut().flat_map(|row| &mut row.cells) {
        *cell = cell.replace("#NUM!", "");
    }
    Some(crate::months::as_csv(rows) + "\n")
}

/// The column headed as radiation, or the only numeric one if its header names nothing else.
fn column(frame: &Frame, columns: &[usize]) -> Option<usize> {
    const NEUTRAL: [&str; 6] = ["", "value", "sun", "solar", "forecast", "数值"];
    let header = |at: usize| words::plain(&frame.headers[at]);
    // Yesterday's model run is what a plan could have known. Later runs would be look-ahead.
    let named = ["previous day1", "forecast", ""].iter().find_map(|run| {
        HEADINGS.iter().find_map(|name| {
            columns
                .iter()
                .copied()
                .find(|at| header(*at).contains(name) && header(*at).contains(run))
        })
    });
    named.or_else(|| {
        curve::sole_match(columns, |at| frame.has_numbers(at))
            .filter(|at| NEUTRAL.contains(&&header(*at)[..]))
    })
}

/// Open-Meteo states its UTC offset above the table, and its times are interval ends.
fn open_meteo(frame: &Frame, options: &mut ReadOptions) {
    let offset = frame.titles().iter().enumerate().find_map(|(place, row)| {
        let column = row
            .cells
            .iter()
            .position(|cell| words::plain(cell) == OFFSET)?;
        let seconds: f64 = frame.titles()[place..]
            .iter()
            .find_map(|row| row.cell(column).parse().ok())?;
        Some((seconds / 60.0) as i16)
    });
    if let Some(minutes) = offset {
        (options.zone, options.stamps) = (Some(Zone::fixed(minutes)), Some(Stamps::End));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2026-07-01 00:00 in Shanghai.
    const JULY: u64 = 1_980_928;

    fn read(text: &str) -> Result<Vec<(i64, f64)>, WeatherError> {
        let read = weather(text.as_bytes(), 480)?;
        let rows = read.into_iter();
        Ok(rows
            .map(|(at, value)| (at.0 as i64 - JULY as i64, value))
            .collect())
    }

    #[test]
    fn weather_file_is_read_with_the_utc_offset_that_it_states() {
        let text = |place: &str, offset: &str| {
            format!(
                "latitude,longitude,elevation,utc_offset_seconds,timezone\n{place},4.0,{offset}\n\n\
                 time,temperature_2m (°C),shortwave_radiation (W/m²),cloud_cover (%)\n\
                 2026-07-01T04:00,25.1,700.5,10\n2026-07-01T05:00,25.4,710,9\n\
                 2026-07-01T06:00,26.0,,12\n"
            )
        };
        // Of the hour from 11:00 to 12:00 in Shanghai. A place may look like a date.
        for place in ["31.25,121.5", "12.05,121.5"] {
            let hour = |from: i64, value: f64| (from..from + 4).map(move |at| (at, value));
            let hours: Vec<_> = hour(44, 700.5).chain(hour(48, 710.0)).collect();
            assert_eq!(read(&text(place, "0,GMT")).unwrap(), hours);
        }
        let at_home = read(&text("31.25,121.5", "28800,Asia/Shanghai")).unwrap();
        assert_eq!(at_home[0].0, 12);
    }

    #[test]
    fn weather_file_with_several_sections_yields_the_hourly_day_ahead_forecast() {
        let text = "latitude,longitude,utc_offset_seconds\n31.25,121.5,28800\n\n\
            time,shortwave_radiation (W/m²)\n2026-07-01T03:15,24\n\n\
            time,shortwave_radiation (W/m²),shortwave_radiation_previous_day1 (W/m²)\n\
            2026-07-01T11:00,1,#NUM!\n2026-07-01T12:00,2,600\n2026-07-01T13:00,3,600\n\n\
            time,shortwave_radiation_sum (MJ/m²)\n2026-07-01,20\n2026-07-02,21\n";
        assert_eq!(
            read(text).unwrap(),
            (44..52).map(|at| (at, 600.0)).collect::<Vec<_>>()
        );
    }

    #[test]
    fn weather_timestamps_without_metadata_are_read_as_local_interval_starts() {
        let text = "时间;总辐射\n2026-07-01 12:00;812,5\n2026-07-01 12:15;790\n";
        assert_eq!(read(text).unwrap(), [(48, 812.5), (49, 790.0)]);
    }

    #[test]
    fn a_table_without_irradiance_is_refused_with_the_cause() {
        let refused = |text: &str| read(text).unwrap_err().to_string();
        let told = refused("time,rain,wind\n2026-07-01 12:00,1,2\n");
        assert!(told.contains("\"rain\", \"wind\""), "{told}");
        assert!(refused("time,ghi\n").contains("no row"));
        assert!(refused("time,ghi\n2026-07-01 12:00,sunny\n").contains("\"sunny\""));
        assert!(refused("{\"hourly\": {}}").contains("JSON"));
    }
}
