//! Compares parsing a meter file with only splitting its text into cells.

use serde::Serialize;
use wattle_files::{FileError, ReadOptions, read};

use crate::lab::measure::{median, peak_memory_kb, timed};

/// How a table has its readings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Form {
    /// One row per meter and 15-minute interval.
    Long,
    /// One row per 15-minute interval, with a column per meter.
    Wide,
}

/// What reading a file took.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct FileFigures {
    /// The size of its text.
    pub bytes: usize,
    /// How many readings it has.
    pub readings: usize,
    /// Processor time of the thread for the whole file, the median of the passes.
    pub read_ms: f64,
    /// For each reading.
    pub read_ns_each: f64,
    /// The time to only split the same text at its separators.
    pub cut_ms: f64,
    /// `read_ms / cut_ms`.
    pub ratio: f64,
    /// The process's peak memory, including the file's text.
    pub peak_memory_kb: u64,
}

/// A meter's watt-hours in an interval.
fn energy(meter: u32, quarter: u32) -> u32 {
    2_000 + (meter * 7_919 + quarter % 1_000 * 10_007) % 9_000
}

/// A file with `meters` meters over `days` days from the start of 2025, in whole watt-hours.
#[must_use]
pub fn text(form: Form, meters: u32, days: u32) -> String {
    let mut writer = csv::Writer::from_writer(Vec::new());
    let mut row = |first: &str, rest: &[String]| {
        let cells = std::iter::once(first).chain(rest.iter().map(String::as_str));
        writer.write_record(cells).expect("rows have equal length");
    };
    let each = |cell: &dyn Fn(u32) -> String| (0..meters).map(cell).collect::<Vec<_>>();
    let long_header = ["building", "meter", "interval_start", "watt_hours"];
    match form {
        Form::Long => row("participant", &long_header.map(String::from)),
        Form::Wide => row("time", &each(&|meter| format!("Tenant {meter} (Wh)"))),
    }
    let first = jiff::civil::date(2025, 1, 1).at(0, 0, 0, 0);
    for quarter in 0..days * 96 {
        let time = first.saturating_add(jiff::SignedDuration::from_mins(i64::from(quarter) * 15));
        let time = time.strftime("%Y-%m-%dT%H:%M:%S+08:00").to_string();
        let energies = each(&|meter| energy(meter, quarter).to_string());
        if form == Form::Wide {
            row(&time, &energies);
            continue;
        }
        for (meter, energy) in energies.into_iter().enumerate() {
            let cells = ["Hall 1".into(), "load".into(), time.clone(), energy];
            row(&format!("Tenant {meter}"), &cells);
        }
    }
    let bytes = writer.into_inner().expect("writing to memory cannot fail");
    String::from_utf8(bytes).expect("all cells are text")
}

/// Parses such a file `passes` times.
///
/// # Errors
/// [`FileError`] if the file exceeds a limit.
///
/// # Panics
/// If the parsed energy differs from what was written, which is a bug.
pub fn measure(
    form: Form,
    meters: u32,
    days: u32,
    passes: usize,
) -> Result<FileFigures, FileError> {
    let text = text(form, meters, days);
    let quarters = 0..days * 96;
    let energies =
        quarters.flat_map(|quarter| (0..meters).map(move |meter| energy(meter, quarter)));
    let expected: i64 = energies.map(i64::from).sum();
    let mut read_ns = Vec::new();
    let mut cut_ns = Vec::new();
    let mut readings = 0;
    for _ in 0..passes {
        let (file, ns) = timed(|| read(text.as_bytes(), &ReadOptions::default()));
        let all = file?.series;
        let values = || all.iter().map(|series| series.values.readings());
        let sum: i64 = values()
            .flat_map(|own| own.iter().map(|(_, energy)| energy.0))
            .sum();
        assert_eq!(sum, expected, "every energy is read as it was written");
        readings = values().map(wattle_files::Readings::len).sum();
        read_ns.push(ns);
        let (cells, ns) = timed(|| {
            text.split([',', '\n'])
                .filter(|cell| !cell.is_empty())
                .count()
        });
        assert!(cells > readings, "each reading has a cell");
        cut_ns.push(ns);
    }
    let read_ns = median(read_ns);
    let cut_ns = median(cut_ns);
    Ok(FileFigures {
        bytes: text.len(),
        readings,
        read_ms: read_ns / 1e6,
        read_ns_each: read_ns / readings as f64,
        cut_ms: cut_ns / 1e6,
        ratio: read_ns / cut_ns,
        peak_memory_kb: peak_memory_kb(),
    })
}
