//! The park of a meter file: its parties, and each metering point's energy in every interval.

mod meters;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use tr::tr;
use wattle_defaults::park::{OPERATOR_NAME, OPERATOR_NAMES};
use wattle_files::{FileDays, FlagKind, MeterFile, Series, Values, Zone};
use wattle_market::interval::DeliveryInterval;
use wattle_words::shown;

use super::args::StudyArgs;
use super::notes::{Note, NoteKind};
use crate::client::failure::{Exit, Failure};
use crate::client::meter_file;

/// The landlord's index among the parties.
pub(super) const LANDLORD: usize = 0;
/// Three years. A longer file is rejected.
const DAYS_MAX: usize = 3 * 366;

#[derive(Debug)]
pub(super) struct Park {
    /// Whole days.
    pub(super) period: Range<DeliveryInterval>,
    /// The landlord, and then the tenants by falling consumption.
    pub(super) parties: Vec<String>,
    pub(super) points: Vec<Point>,
    pub(super) notes: Vec<Note>,
    /// What the reader found odd, with the participant whose meter it concerns.
    pub(super) warnings: Vec<(Option<String>, String)>,
}

#[derive(Debug, Clone)]
pub(super) struct Point {
    /// An index into [`Park::parties`].
    pub(super) party: usize,
    pub(super) building: String,
    /// One for each interval of the period.
    pub(super) readings: Vec<Reading>,
    /// Whether each interval's load was measured, at least hourly.
    pub(super) has_load: Vec<bool>,
    /// Whether each interval's generation was measured by a meter of its own, at least hourly.
    pub(super) has_generation: Vec<bool>,
}

/// A point's energy in one interval, in watt-hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Reading {
    pub(super) load: i64,
    pub(super) generation: i64,
    pub(super) charge: i64,
    pub(super) discharge: i64,
}

impl Reading {
    pub(super) fn taken(&self) -> i64 {
        self.load + self.charge
    }

    pub(super) fn given(&self) -> i64 {
        self.generation + self.discharge
    }
}

impl Point {
    /// A new connection without any energy.
    pub(super) fn empty(party: usize, building: &str, intervals: usize) -> Point {
        Point {
            party,
            building: building.to_owned(),
            readings: vec![Reading::default(); intervals],
            has_load: vec![false; intervals],
            has_generation: vec![false; intervals],
        }
    }

    pub(super) fn consumption(&self) -> i64 {
        self.readings.iter().map(|it| it.load).sum()
    }
}

impl Park {
    pub(super) fn read(args: &StudyArgs) -> Result<Park, Failure> {
        // Inverters report nothing at night, which is no gap.
        let words = [&["nights=zero".to_owned()], &args.words[..]].concat();
        let mut options = meter_file::options(&words)?;
        options.default_zone = Some(Zone::fixed(args.offset()));
        let file = meter_file::read(&args.file, &options)?;
        meter_file::show(&file.how);
        let days =
            FileDays::of(&file, DAYS_MAX).map_err(|error| Failure::of(Exit::Usage, &error, ""))?;

        let mut meters: BTreeMap<(&str, &str), Vec<&Series>> = BTreeMap::new();
        for series in &file.series {
            meters.entry(series.point()).or_default().push(series);
        }
        let mut park = Park {
            period: period(&file, &days),
            parties: Vec::new(),
            points: Vec::new(),
            notes: general_notes(&file, &days, args.offset()),
            warnings: warnings(&file),
        };
        let mut is_read = vec![false; park.len()];
        for series in meters.values() {
            let point = meters::point(series, &mut park, options.spread, &mut is_read)?;
            park.points.push(point);
        }
        if !args.yes {
            check_coverage(&is_read)?;
            check_main_meter(&park.points, meters.values())?;
        }
        let owners: Vec<&str> = meters.keys().map(|(owner, _)| *owner).collect();
        park.name_parties(&owners, args.landlord.as_deref())?;
        Ok(park)
    }

    /// The number of intervals.
    pub(super) fn len(&self) -> usize {
        (self.period.end.0 - self.period.start.0) as usize
    }

    pub(super) fn intervals(&self) -> impl Iterator<Item = DeliveryInterval> + use<> {
        (self.period.start.0..self.period.end.0).map(DeliveryInterval)
    }

    /// The index of a party.
    pub(super) fn party(&self, name: &str) -> Option<usize> {
        let named = self.parties.iter().position(|party| party == name);
        named.or(OPERATOR_NAMES.contains(&name).then_some(LANDLORD))
    }

    /// The index of a party other than the landlord.
    pub(super) fn tenant(&self, name: &str) -> Result<usize, Failure> {
        let tenant = self.party(name).filter(|party| *party != LANDLORD);
        tenant.ok_or_else(|| unknown(name, &self.parties[LANDLORD + 1..]))
    }

    /// Assigns the points, whose owners have these names, to parties.
    fn name_parties(&mut self, owners: &[&str], landlord: Option<&str>) -> Result<(), Failure> {
        let mut used: BTreeMap<&str, i64> = BTreeMap::new();
        for (owner, point) in owners.iter().zip(&self.points) {
            *used.entry(owner).or_default() += point.consumption();
        }
        let mut names: Vec<&str> = used.keys().copied().collect();
        let usual = OPERATOR_NAMES.into_iter().find(|it| names.contains(it));
        let landlord = match landlord {
            Some(name) if !names.contains(&name) => return Err(unknown(name, &names)),
            _ => landlord.or(usual).unwrap_or(OPERATOR_NAME),
        };
        names.retain(|name| *name != landlord);
        names.sort_by_key(|name| Reverse(used[name]));
        names.insert(LANDLORD, landlord);
        for (owner, point) in owners.iter().zip(&mut self.points) {
            let party = names.iter().position(|name| name == owner);
            point.party = party.expect("every owner is a party");
        }
        self.parties = names.into_iter().map(str::to_owned).collect();
        Ok(())
    }
}

/// A name that is not among the choices.
pub(super) fn unknown(name: &str, choices: &[impl AsRef<str>]) -> Failure {
    let choices: Vec<&str> = choices.iter().map(AsRef::as_ref).collect();
    Failure::usage(
        tr!("the file has no participant {}", format!("{name:?}")),
        tr!("choose one of: {}", choices.join(", ")),
    )
}

/// The days from the first energy on. An opening register at midnight only ends the day before.
fn period(file: &MeterFile, days: &FileDays) -> Range<DeliveryInterval> {
    let first = |series: &Series| match &series.values {
        Values::Energy(readings) => readings.first(),
        Values::Register(readings) => readings.first().map(DeliveryInterval::next),
    };
    let (first, all) = (file.series.iter().filter_map(first).min(), days.period());
    let starts = days.bounds().iter().copied();
    let mut starts = starts.filter(|start| Some(*start) <= first && *start < all.end);
    starts.next_back().unwrap_or(all.start)..all.end
}

fn general_notes(file: &MeterFile, days: &FileDays, offset_minutes: i16) -> Vec<Note> {
    let (readings, start) = (days.readings_after(file), days.period().start);
    let park_time = wattle_words::moment::plain_text(start, offset_minutes);
    let offset = file.clock.offset(start);
    let kinds = [
        (readings > 0).then_some(NoteKind::CutOff { readings }),
        (file.clock.time(start) != park_time).then_some(NoteKind::OtherClock { offset }),
    ];
    kinds.into_iter().flatten().map(Note::general).collect()
}

/// Filled nights are not worth a warning, but interpolated values are.
fn warnings(file: &MeterFile) -> Vec<(Option<String>, String)> {
    let is_interpolated = file.series.iter().any(|it| !it.interpolated.is_empty());
    let flags = file.flags.iter();
    let flags = flags.filter(|flag| flag.kind != FlagKind::Filled || is_interpolated);
    let owner = |index: usize| Some(file.series.get(index)?.point().0.to_owned());
    flags
        .map(|flag| (flag.series.and_then(owner), flag.to_string()))
        .collect()
}

/// A mistyped date, or a missing month, would distort every annual figure.
fn check_coverage(is_read: &[bool]) -> Result<(), Failure> {
    let missing = is_read.iter().filter(|is_read| !**is_read).count();
    match missing * 10 > is_read.len() {
        true => Err(Failure::usage(
            tr!(
                "no meter has a reading in {0} of the file's {1} intervals",
                missing,
                is_read.len()
            ),
            tr!("check the dates and add the missing readings, or estimate them with --yes"),
        )),
        false => Ok(()),
    }
}

/// A main meter would count the park's energy twice. It imports what all other points do together,
/// give or take a tenth for losses and unmetered loads.
fn check_main_meter<'a>(
    points: &[Point],
    meters: impl Iterator<Item = &'a Vec<&'a Series>>,
) -> Result<(), Failure> {
    let net = |reading: &Reading| reading.taken() - reading.given();
    let import = |point: &Point| point.readings.iter().map(|it| net(it).max(0)).sum::<i64>();
    let mut all: Vec<_> = points.iter().map(import).zip(points).zip(meters).collect();
    all.sort_by_key(|((import, _), _)| Reverse(*import));
    // With solar in the park, its largest tenant can import more than the main meter does.
    for ((import, candidate), meters) in all.iter().take(3).filter(|_| all.len() > 2) {
        let difference = candidate.readings.iter().enumerate().map(|(index, own)| {
            let park: i64 = points.iter().map(|it| net(&it.readings[index])).sum();
            ((park - net(own)).max(0) - net(own).max(0)).abs()
        });
        if difference.sum::<i64>() * 10 < *import {
            let skip =
                |it: &&Series| format!("--as {}", shown::argument(format!("skip={}", it.title())));
            let skips: Vec<String> = meters.iter().map(skip).collect();
            return Err(Failure::usage(
                tr!(
                    "{} looks like the main meter, because it measures the sum of the others",
                    meters[0].title()
                ),
                tr!(
                    "leave it out with {}, or use --yes if it is a tenant",
                    skips.join(" ")
                ),
            ));
        }
    }
    Ok(())
}
