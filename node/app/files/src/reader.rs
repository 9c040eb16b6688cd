//! Reads a meter file from its bytes.

use crate::step::step;
use crate::{ListRow, cell, day_columns, list, month_days, months, number, quantity, records};
use tr::tr;
use wattle_formats::registration::MeterKind;
use wattle_words::language::translated;

use crate::answer::Answer;
use crate::clock::{Clock, DAY};
use crate::error::{FileError, Reason};
use crate::flag::Flag;
use crate::frame::{Frame, TimeLocation};
use crate::layout::Layout;
use crate::limits::FILE_BYTES_MAX;
use crate::options::{
    DecimalSign, ReadOptions, RegisterDay, Stamps, TotalPeriod, Unit, ValueKind, Zone,
};
use crate::quarters::{self, Rules};
use crate::raw::{Quantity, RawFile, RawSeries};
use crate::source::Source;
use crate::stamp_convention::{self, StampConvention};
use crate::step::QUARTER;
use crate::table::Table;
use crate::words::{self, Role};
use crate::{MeterFile, Series, Values, fill, findings, green_button, intake, parts, ratio_text};

/// Reads a meter file with the user's `options`.
///
/// ```
/// use wattle_files::{ReadOptions, read};
///
/// let text = "Zeit;Halle 1 (kWh)\n03.06.2024 00:00;1,5\n03.06.2024 00:15;2,25\n";
/// let mut options = ReadOptions::default();
/// options.add("zone=Europe/Vienna")?;
/// let file = read(text.as_bytes(), &options)?;
/// let energies = file.series[0].values.readings();
/// assert_eq!(energies.iter().map(|(_, energy)| energy.0).sum::<i64>(), 3_750);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
/// [`FileError`], whose text names the place, the value and what to do.
pub fn read(bytes: &[u8], options: &ReadOptions) -> Result<MeterFile, FileError> {
    let file = read_dated(bytes, options);
    let is_usable = file.as_ref().is_ok_and(|it| it.check().is_ok());
    // The date that the user gives for a bill does not make its month's energy a register.
    let may_be_bill = options.date.is_some()
        && (options.takes_bills_as_energy() || options.values == Some(ValueKind::Energy));
    if !options.accepts_totals
        || is_usable && !may_be_bill
        || file.as_ref().is_err_and(asks_for_sheet)
    {
        return file;
    }
    let rows = list(bytes, options).unwrap_or_default();
    if is_usable && !months::lists_bills(&rows) {
        return file;
    }

    let merged = check_merged(&rows);
    let mut rewritten = day_columns::with_dates(&rows, options)?;
    if rewritten.is_none() && !is_usable {
        rewritten = month_days::with_dates(&rows, options)?;
    }
    if rewritten.is_none() && (file.is_err() || options.date.is_some()) {
        rewritten = months::with_dates(rows, options)?;
    }
    let Some(table) = rewritten else {
        return file;
    };
    merged?;
    if table.period == Some(TotalPeriod::Month) && file.is_err() {
        check_one_sheet_has_months(bytes, options)?;
    }

    let options = ReadOptions {
        sheet: None,
        encoding: None,
        unit: options.unit.or(table.unit),
        column_period: table.period,
        column_words: table.words,
        is_from_workbook: matches!(Source::open(bytes, options), Ok(Source::Workbook(_))),
        ..options.clone()
    };
    read_dated(months::as_csv(table.rows).as_bytes(), &options)
}

/// Rewriting a table loses its merges, so that each of their rows would have the whole quantity.
fn check_merged(rows: &[ListRow]) -> Result<(), FileError> {
    let heads = &rows[..rows.len().min(months::HEADER_ROWS_MAX)];
    let width = heads.iter().map(|row| row.cells.len()).max().unwrap_or(0);
    // The first column has names or years.
    for at in 1..width {
        let mut roles = heads
            .iter()
            .filter_map(|row| words::role(records::cell(row, at)));
        let is_merged = |row: &&ListRow| {
            let number = number::parse(records::cell(row, at), Some(DecimalSign::Point));
            row.mark(at).is_merged && number.is_ok()
        };
        if let Some(row) = rows.iter().find(is_merged)
            && roles.all(|role| matches!(role, Role::Energy | Role::Register))
        {
            let header = format!("#{}", at + 1);
            return Err(cell::merged_quantity(&header, records::cell(row, at)).at(row.line));
        }
    }
    Ok(())
}

fn asks_for_sheet(error: &FileError) -> bool {
    error
        .answers
        .iter()
        .any(|it| matches!(it, Answer::Sheet(_)))
}

/// A sheet of months has no dates, so the ordinary choice of a sheet overlooks it.
fn check_one_sheet_has_months(bytes: &[u8], options: &ReadOptions) -> Result<(), FileError> {
    let mut has_months =
        |table: &mut Table<'_>| Ok(list::rows(table).is_ok_and(months::are_listed));
    Source::open(bytes, options)?.read(options, &mut has_months, |_, _| Ok(()))
}

/// Whether a table has 总电量 under months, and `options` do not say what that means. Bills use the
/// word for a month's energy, and metering platforms for the register.
#[must_use]
pub fn has_open_quantity(bytes: &[u8], options: &ReadOptions) -> bool {
    let is_answered = !options.takes_bills_as_energy()
        || options.total_period.is_some()
        || options
            .columns
            .iter()
            .any(|(name, _)| words::is_bill_total(name));
    !is_answered && list(bytes, options).is_ok_and(|rows| months::lists_only_bill_totals(&rows))
}

fn read_dated(bytes: &[u8], options: &ReadOptions) -> Result<MeterFile, FileError> {
    if bytes.len() > FILE_BYTES_MAX {
        return Err(Reason::TooLarge.into());
    }
    let source = Source::open(bytes, options)?;
    if let Source::Text(text) = &source
        && text.text.trim_start().starts_with('<')
        && green_button::is_feed(&text.text)
    {
        let raw = green_button::read(&text.text, options)?;
        return finish(raw, options, vec!["Green Button".to_owned()]);
    }
    source.read(options, &mut Frame::probe, |table, mut how| {
        let frame = Frame::find(table, options, true)?;
        let mut options = options.clone();
        // Every region that writes Chinese headers is eight hours ahead of UTC.
        let is_chinese = |sign: char| ('\u{4e00}'..='\u{9fff}').contains(&sign);
        if options.zone.is_none()
            && frame
                .headers
                .iter()
                .any(|header| header.contains(is_chinese))
        {
            options.zone = "Asia/Shanghai".parse().ok();
        }
        match frame.time_location {
            TimeLocation::Day(at) => {
                options.has_reading_days = words::is_reading_day(&frame.headers[at]);
                options.total_stamps = match frame.roles[at] {
                    Some(Role::Time(Some(stamps))) => Some(stamps),
                    _ => words::is_period_end(&frame.headers[at]).then_some(Stamps::End),
                };
            }
            TimeLocation::Fixed(_) => {
                options.has_reading_days = frame.minutes.iter().all(Option::is_none);
            }
            _ => {}
        }
        options.has_reading_days |=
            options.column_period.and(options.register_day) == Some(RegisterDay::MonthEnd);
        let line = frame.head().line;
        let mut layout = Layout::readings(frame, &options).map_err(|reason| reason.at(line))?;
        let raw = intake::read(table, &mut layout, &mut options, &mut how)?;
        if layout.values.iter().any(|value| {
            value
                .assigned
                .is_some_and(|own| own.quantity == Some(Quantity::Energy))
        }) {
            options.values = Some(ValueKind::Energy);
        }
        let mut file = finish(raw, &options, how)?;
        file.flags.extend(layout.frame.update_time_warning());
        let warnings = std::mem::take(&mut layout.warnings);
        file.flags
            .extend(warnings.into_iter().map(Flag::assumption));
        file.has_participant_column = layout.participant.is_some();
        Ok(file)
    })
}

/// Converts all readings to 15-minute intervals and checks their plausibility.
fn finish(
    mut raw: RawFile,
    options: &ReadOptions,
    mut how: Vec<String>,
) -> Result<MeterFile, FileError> {
    let step = usual_step(&raw);
    let mut meters = parts::meters(&mut raw, options, &mut how);
    meters.sort_by(|(a, _), (b, _)| names(&a.series).cmp(&names(&b.series)));
    let mut file = MeterFile {
        how,
        flags: std::mem::take(&mut raw.flags),
        ..MeterFile::default()
    };
    let (Some(ends), Some((first, _))) = (raw.ends, meters.first()) else {
        file.check()?;
        return Err(match raw.skipped.first_key_value() {
            Some((reason, _)) => Reason::Header(tr!(
                "no readings remain after ignoring rows ({}); check the file and the --as options",
                translated(reason)
            )),
            None => Reason::Empty,
        }
        .into());
    };
    let default = options.default_zone.as_ref().filter(|_| raw.is_wall);
    let zone = options.zone.as_ref().or(default).map(Zone::time_zone);
    let clock = match zone {
        // A wall clock is less than a day from UTC.
        Some(zone) => Clock::of_zone(zone, ends[0].0 - DAY, ends[1].0 + DAY),
        None => raw.clock(),
    };
    let named = stamp_convention::find(&raw, options, ends, step);
    let may_have_totals = options.accepts_totals && raw.is_wall && raw.has_only_midnights;
    let gaps = meters.iter().filter(|_| may_have_totals);
    let shortest_gap = gaps
        .filter_map(|(own, _)| quarters::shortest_gap(&own.points))
        .min();
    // A single value at 00:00 is that of an interval.
    let has_totals = may_have_totals && (raw.has_only_dates || shortest_gap.is_some());
    file.how.push(match first.quantity {
        Quantity::Energy | Quantity::Daily if has_totals => {
            tr!(
                "daily or monthly energy in {}",
                raw.unit.map_or("", Unit::name)
            )
        }
        _ => timing(first, &raw, &named, step),
    });
    let rules = Rules {
        options,
        clock: &clock,
        has_only_dates: raw.has_only_dates,
        has_totals,
        shortest_gap,
        wall: zone.filter(|_| raw.is_wall),
        stamps: named.stamps,
        register_stamps: named.said.unwrap_or(Stamps::End),
        step,
    };
    file.flags.extend(quantity::check(&meters, &rules)?);
    let mut count = 0;
    for (place, (own, details)) in meters.into_iter().enumerate() {
        let is_power = own.quantity == Quantity::Power;
        let is_open = options.values.is_none() && (is_power || own.quantity == Quantity::Energy);
        let (mut series, mended) = quarters::series(own, &details, &rules)?;
        if !options.has_registry {
            series.reads.iter_mut().for_each(|it| it.stated = None);
        }
        // The values of totals are their running sum, and `quantity` has judged them already.
        if is_open
            && series.totals.is_none()
            && let Some(question) = findings::counter_question(&series, is_power)
        {
            return Err(question.into());
        }
        file.flags.extend(findings::repair_flags(
            place, &series, &mended, options, &clock,
        ));
        if !options.spikes {
            file.flags
                .extend(findings::take_spikes(place, &mut series, &clock));
        }
        file.flags.extend(fill::fill(&mut series, options, &clock));
        count += series.values.readings().len();
        if options.readings_max.is_some_and(|most| count > most) {
            return Err(Reason::TooManyReadings.into());
        }
        file.series.push(series);
    }
    for place in 0..file.series.len() {
        file.flags
            .extend(findings::zeros(place, &file.series, &[], &clock));
        file.flags
            .extend(findings::generation(place, &file.series, &clock));
    }
    if options.unit.is_none() {
        file.flags
            .extend(findings::check_small_values(&file.series, raw.has_parts)?);
    }
    let more = [
        named.flag,
        findings::unread(&raw.unread),
        findings::total(&file.series),
    ];
    file.flags.extend(more.into_iter().flatten());
    file.flags.sort_by_key(|flag| flag.kind);
    file.clock = clock;
    file.how.extend(summary(&file));
    Ok(file)
}

/// The order of meters: by participant, building, name and kind, of which the load comes first.
fn names(series: &Series) -> impl Ord + use<'_> {
    let kind = series.kind.map(|kind| (kind != MeterKind::Load, kind));
    (
        &series.participant,
        &series.building,
        &series.meter,
        &series.label,
        kind,
    )
}

/// The median of the meters' steps in minutes, ignoring registers.
fn usual_step(raw: &RawFile) -> i64 {
    let energies = raw.series.iter();
    let energies = energies.filter(|series| series.quantity != Quantity::Register);
    let mut steps: Vec<i64> = energies.filter_map(|series| step(&series.points)).collect();
    steps.sort_unstable();
    steps.get(steps.len() / 2).copied().unwrap_or(QUARTER)
}

/// What the first meter's values and times mean.
fn timing(first: &RawSeries, raw: &RawFile, convention: &StampConvention, step: i64) -> String {
    let values = tr!(
        "{quantity} in {0}",
        raw.unit.map_or("", Unit::name),
        quantity = translated(first.quantity.name())
    );
    let end = match (first.quantity, convention.stamps, convention.is_known) {
        _ if raw.has_only_dates => return tr!("{0}, read at 00:00 on each date", values),
        (Quantity::Register | Quantity::Daily, ..) if convention.said != Some(Stamps::Start) => {
            return tr!("{0}, read at the stated times", values);
        }
        (_, Stamps::Start, true) => "times mark the start of each interval",
        (_, Stamps::Start, false) => "times are assumed to mark the start (otherwise use --as end)",
        (_, Stamps::End, _) => "times mark the end of each interval",
    };
    tr!("{0} every {1} minutes; {2}", values, step, translated(end))
}

/// The period, the peak and each meter's total.
fn summary(file: &MeterFile) -> Vec<String> {
    let mut period = file.period();
    let count = |series: &Series| match &series.totals {
        Some(totals) => totals.periods.len(),
        None => series.values.readings().len(),
    };
    let readings: usize = file.series.iter().map(count).sum();
    if file.series.iter().all(|series| series.totals.is_some()) {
        period.start = period.start.next();
    }
    let mut lines = vec![tr!(
        "{0} to {1}; {2} meter(s), {3} reading(s)",
        findings::at(&file.clock, period.start),
        findings::at(&file.clock, period.end),
        file.series.len(),
        readings
    )];
    let greatest = |series: &&Series| match &series.values {
        Values::Energy(readings) => readings.greatest(),
        Values::Register(_) => None,
    };
    if let Some(series) = file.series.iter().max_by_key(greatest)
        && let Some(most) = greatest(&series)
    {
        let watts = most.0 * 4;
        lines.push(tr!(
            "peak: {0} with {1}.{2} kW",
            series.shown_title(),
            watts / 1_000,
            watts / 100 % 10
        ));
    }
    // A single register has no total. Its energy depends on the previous reading in the ledger.
    let has_total = |series: &&crate::Series| {
        matches!(series.values, crate::Values::Energy(_))
            || series.values.readings().len() > 1
            || series.total().0 != 0
    };
    lines.extend(file.series.iter().filter(has_total).map(|series| {
        let ratio = series
            .multiplier
            .map(|ratio| tr!(" (multiplier {0})", ratio_text(ratio)));
        tr!(
            "total of {0}: {1}{2}",
            series.shown_title(),
            series.total(),
            ratio.unwrap_or_default()
        )
    }));
    lines
}
