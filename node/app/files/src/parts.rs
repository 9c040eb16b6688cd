//! Relates the series of one meter: its total and parts, and its two directions.

pub(crate) mod bands;

use std::collections::{BTreeMap, HashMap};

use tr::tr;
use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_words::language::translated;

use crate::answer::Answer;
use crate::flag::{Flag, FlagKind};
use crate::options::{DuplicatePolicy, ReadOptions, Side};
use crate::raw::{Part, Point, Quantity, RawFile, RawSeries};
use crate::series::{BillingRead, Series, stated_bands};
use crate::step::QUARTER;
use crate::{months, multiplier};

/// The values that accompany a meter's total register, by the line of that register.
pub(crate) type Details = HashMap<u32, Vec<(Part, i64)>>;

/// Takes the meters out of `raw`, each with the details of its billing reads.
pub(crate) fn meters(
    raw: &mut RawFile,
    options: &ReadOptions,
    how: &mut Vec<String>,
) -> Vec<(RawSeries, Details)> {
    let mut all = std::mem::take(&mut raw.series);
    all.retain(|own| !own.points.is_empty());
    bands::add_totals(&mut all, options, &mut raw.flags);

    let (wholes, parts): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|own| own.part == Part::Whole);
    let mut meters: Vec<_> = wholes
        .into_iter()
        .map(|own| (own, Details::new()))
        .collect();
    for part in parts {
        let kind = part.series.kind;
        let title = part.series.shown_title();
        let owners = meters.iter_mut().filter(|(own, _)| {
            own.series.is_same_meter(&part.series)
                && is_export(&own.series) == is_export(&part.series)
        });
        match owners.min_by_key(|(own, _)| {
            (
                own.series.kind != kind,
                own.series.kind == Some(MeterKind::Generation),
            )
        }) {
            Some((own, details)) => {
                let is_register = own.quantity == Quantity::Register;
                let is_used = match part.part {
                    Part::Phase => false,
                    _ if options.ignores_bands && part.part.band().is_some() => false,
                    Part::Band(_) | Part::BandEnergy(_) if !is_register => raw.has_only_midnights,
                    Part::BandEnergy(_) => is_periodic(own),
                    Part::Demand if !is_register => {
                        raw.has_only_midnights && options.assumes_months
                    }
                    _ => is_register,
                };
                match part.part.band().filter(|_| !is_register) {
                    _ if !is_used => how.push(tr!(
                        "{0}: rows for single phases or bands ignored in favor of the total",
                        title
                    )),
                    Some(band) => bands::attach(own, band, &part, options),
                    None if !is_register => attach_demand(own, &part, options),
                    None => raw.flags.extend(attach(own, &part, details, options)),
                }
            }
            None if matches!(part.part, Part::Previous | Part::PreviousBand(_)) => {
                how.push(tr!("{0}: ignored (no current reading)", title))
            }
            None if options.skips(&part.series) => {}
            None => {
                let text = tr!(
                    "{title} has partial values, such as single phases or bands, but no total; \
                     add the total, use {skip}, or read the parts as meters with --as \
                     column:NAME=label",
                    title,
                    skip = Answer::Skip(part.series.title())
                );
                let answers = [
                    Answer::Skip(part.series.title()),
                    Answer::any_column("label"),
                ];
                raw.flags
                    .push(Flag::blocking(FlagKind::Unexplained, text).offering(answers));
            }
        }
    }
    how.dedup();
    for (own, details) in meters.iter_mut().filter(|(_, details)| !details.is_empty()) {
        add_opening(own, details, raw, options);
    }
    if let [(only, _)] = &mut meters[..]
        && options.columns.iter().all(|(_, role)| role == "ignore")
    {
        only.series.kind = options.kind.or(only.series.kind);
    }
    split_directions(&mut meters, options, how);
    meters.retain(|(own, _)| {
        let is_skipped = options.skips(&own.series);
        if is_skipped {
            how.push(tr!("{0}: ignored as requested", own.series.shown_title()));
        }
        !is_skipped
    });
    meters
}

fn is_export(series: &Series) -> bool {
    series.kind == Some(MeterKind::Export)
}

fn is_periodic(series: &RawSeries) -> bool {
    crate::step::step(&series.points).is_none_or(|step| step > 60)
}

/// Adds a part's values to the totals in the same row, or else to those of the same time.
fn attach(
    total: &RawSeries,
    part: &RawSeries,
    details: &mut Details,
    options: &ReadOptions,
) -> Option<Flag> {
    let mut lines: HashMap<u32, Vec<u32>> = HashMap::new();
    // A row with a total for every time of day is no billing read.
    for row in total
        .points
        .chunk_by(|a, b| a.line == b.line)
        .filter(|row| row.len() == 1)
    {
        lines.entry(row[0].minute).or_default().push(row[0].line);
    }
    for point in &part.points {
        let Some(lines) = lines.get(&point.minute) else {
            continue;
        };
        let line = lines[lines
            .partition_point(|line| *line <= point.line)
            .saturating_sub(1)];
        let known = details.entry(line).or_default();
        let value = point.value;
        match known.iter_mut().find(|(own, _)| *own == part.part) {
            None => known.push((part.part, value)),
            Some((_, other)) if *other / 1_000 != value / 1_000 && !options.resolves_conflicts => {
                let text = tr!(
                    "{0}: conflicting time-of-use or demand values; use --as first or --as last",
                    total.series.shown_title()
                );
                return Some(Flag {
                    line: Some(point.line.into()),
                    ..Flag::blocking(FlagKind::Corrected, text)
                        .offering([Answer::First, Answer::Last])
                });
            }
            Some((_, other)) if options.repeated == DuplicatePolicy::Last => *other = value,
            Some(_) => {}
        }
    }
    None
}

/// Gives daily or monthly totals their maximum demand, on the same side as their energy.
fn attach_demand(total: &mut RawSeries, demand: &RawSeries, options: &ReadOptions) {
    let is_secondary = options.side == Some(Side::Secondary);
    let ratio = total.series.multiplier.filter(|_| is_secondary);
    for point in &demand.points {
        let value = multiplier::apply(point.value, ratio);
        let known = total.demands.entry(point.minute).or_insert(value);
        if options.repeated == DuplicatePolicy::Last {
            *known = value;
        }
    }
}

fn detail(details: &Details, line: u32, part: Part) -> Option<WattHours> {
    thousandths(details, line, part).map(|it| WattHours(it / 1_000))
}

/// The fraction of a watt in a row's demand register, unless it has none.
pub(crate) fn demand_milliwatts(details: &Details, line: u32) -> Option<u16> {
    let fraction = thousandths(details, line, Part::Demand)? % 1_000;
    u16::try_from(fraction).ok().filter(|it| *it > 0)
}

fn thousandths(details: &Details, line: u32, part: Part) -> Option<i64> {
    details
        .get(&line)?
        .iter()
        .find(|(own, _)| *own == part)
        .map(|(_, value)| *value)
}

/// Checks each row of a reading sheet, and adds the first previous reading if its date is known.
fn add_opening(own: &mut RawSeries, details: &Details, raw: &mut RawFile, options: &ReadOptions) {
    let quarter = |minute: u32| minute - minute % QUARTER as u32;
    let is_periodic = is_periodic(own);
    for point in &mut own.points {
        if is_periodic {
            point.minute = quarter(point.minute);
        }
        let Some(previous) = detail(details, point.line, Part::Previous) else {
            continue;
        };
        let used = multiplier::apply(point.value / 1_000 - previous.0, own.series.multiplier);
        let problem = match detail(details, point.line, Part::Stated) {
            _ if used < 0 => tr!("the current reading is below the previous one"),
            // Only the ledger knows the ratio, and the import compares the energy there.
            _ if options.has_registry && own.series.multiplier.is_none() => continue,
            // Sheets round consumption to whole kilowatt-hours.
            Some(stated) if stated.0.abs_diff(used) > 1_000 => tr!(
                "the sheet states {0}, but the readings and multiplier give {1}",
                stated,
                WattHours(used)
            ),
            _ => continue,
        };
        let text = tr!(
            "{0}: {1}; correct the row, or drop the wrong column with --as column:NAME=ignore",
            own.series.shown_title(),
            translated(&problem)
        );
        raw.flags.push(Flag {
            line: Some(point.line.into()),
            ..Flag::blocking(FlagKind::Consumption, text).offering([Answer::any_column("ignore")])
        });
    }
    if let Some(first) = own.points.iter().min_by_key(|point| point.minute).copied()
        && let Some(previous) = detail(details, first.line, Part::Previous)
        && let Some(minute) = raw
            .previous_times
            .get(&first.line)
            .copied()
            .or(options.since)
            .or_else(|| {
                let is_monthly = options.column_period.and(options.register_day).is_some();
                is_monthly.then(|| months::month_before(first.minute.into()))
            })
        && let Ok(minute) = u32::try_from(minute)
    {
        if minute >= first.minute {
            let text = tr!(
                "{}: the previous reading is not dated before the current one; correct the date or \
                 --as since",
                own.series.shown_title()
            );
            raw.flags.push(Flag::blocking(FlagKind::Consumption, text));
        }
        // No row has line 0, so this point has no details.
        own.points.insert(
            0,
            Point {
                minute: quarter(minute),
                line: 0,
                value: previous.0 * 1_000,
            },
        );
    }
}

/// The billing read of a register, if its row has details.
pub(crate) fn billing_read(
    details: &Details,
    point: &Point,
    interval: DeliveryInterval,
) -> Option<BillingRead> {
    details.get(&point.line)?;
    let register = WattHours(point.value / 1_000);
    let of = |part| detail(details, point.line, part);
    let each = |part: fn(usize) -> Part| std::array::from_fn(|band| of(part(band)));
    let mut read = BillingRead {
        interval,
        register,
        previous: of(Part::Previous),
        bands: each(Part::Band),
        previous_bands: stated_bands(each(Part::PreviousBand)),
        band_energy: stated_bands(each(Part::BandEnergy)),
        demand_w: of(Part::Demand).map(|watts| watts.0),
        stated: of(Part::Stated),
    };

    // Some systems call a register 峰电量, which its sum gives away.
    if read.bands == [None; 5]
        && read
            .band_energy
            .take_if(|it| bands::add_up_to(it, register))
            .is_some()
    {
        read.bands = each(Part::BandEnergy);
    }
    Some(read)
}

/// Splits signed values in two, and marks the counterpart of an export series as import.
fn split_directions(
    meters: &mut Vec<(RawSeries, Details)>,
    options: &ReadOptions,
    how: &mut Vec<String>,
) {
    let of_kind = |kind| -> Vec<Series> {
        meters
            .iter()
            .map(|(own, _)| &own.series)
            .filter(|own| own.kind == Some(kind))
            .cloned()
            .collect()
    };
    let [exports, imports, plants] =
        [MeterKind::Export, MeterKind::Import, MeterKind::Generation].map(of_kind);
    let mut added = Vec::new();
    for (own, _) in meters.iter_mut() {
        let [has_export, has_import, has_plant] = [&exports, &imports, &plants]
            .map(|all| all.iter().any(|other| other.is_same_meter(&own.series)));
        if has_export && !has_import {
            own.series.kind.get_or_insert(MeterKind::Import);
        }
        let (forward, reverse) = match own.series.kind {
            _ if !matches!(own.quantity, Quantity::Energy | Quantity::Power) => continue,
            None | Some(MeterKind::Load | MeterKind::Import) if !has_export => {
                (MeterKind::Import, MeterKind::Export)
            }
            Some(MeterKind::Charge) => (MeterKind::Charge, MeterKind::Discharge),
            _ => continue,
        };
        let count = |sign| {
            own.points
                .iter()
                .filter(|point| point.value.signum() == sign)
                .count()
        };
        // Mostly positive power is a load curve with backflow. Anything else needs the user's word.
        let is_backflow = own.quantity == Quantity::Power
            && forward == MeterKind::Import
            && !has_plant
            && (1..=count(1) / 2).contains(&count(-1));
        let is_plain_load = own.series.kind == Some(MeterKind::Load) && has_plant && count(-1) == 0;
        let Some(sign) = options
            .import_sign
            .or(is_backflow.then_some(1))
            .filter(|_| !is_plain_load)
        else {
            continue;
        };
        let side = |kind, sign: i64| RawSeries {
            series: Series {
                kind: Some(kind),
                ..own.series.clone()
            },
            points: own
                .points
                .iter()
                .map(|point| Point {
                    value: (point.value * sign).max(0),
                    ..*point
                })
                .collect(),
            bands: BTreeMap::new(),
            demands: BTreeMap::new(),
            ..*own
        };
        let forward = side(forward, sign);
        let reverse = side(reverse, -sign);
        let which = if sign > 0 {
            tr!("values" => "negative")
        } else {
            tr!("values" => "positive")
        };
        how.push(tr!(
            "{0}: {which} values are read as {1}",
            own.series.shown_title(),
            reverse.series.shown_title(),
            which
        ));
        *own = forward;
        added.push((reverse, Details::new()));
    }
    meters.append(&mut added);
}
