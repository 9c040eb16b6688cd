//! The park of a meter file: its parties, and each metering point's energy in every interval.

mod balance;
mod demand;
mod export;
mod files;
pub(crate) mod input;
mod main_meter;
mod meters;
mod names;
mod plants;
mod subtotals;
pub(super) mod year;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use tr::tr;
use wattle_defaults::park::{OPERATOR_NAME, OPERATOR_NAMES};
use wattle_files::{
    Answer, FileDays, FileError, FlagKind, MeterFile, Placement, ReadOptions, Reason, Series,
    Values,
};
use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;
use wattle_office::layout::Attempt;

use super::notes::{Note, NoteKind};
use super::point::{Point, Shape, net_sum};
use super::prices::Prices;
use super::sky;
use crate::Request;
use crate::StudyError;
pub use export::of_export;
pub use files::Source;
use main_meter::imported;
use meters::{Builder, has_bands, is_curve};

/// The building of the landlord's point for what only the main meter measures.
pub(super) const COMMON: &str = "common";
/// The landlord's index among the parties.
pub(super) const LANDLORD: usize = 0;
/// A meter with one of these in its name is no tenant by default.
const MAIN_METER_NAMES: [&str; 2] = ["总表", "关口"];
/// Three years. A longer file is rejected.
const DAYS_MAX: usize = 3 * 366;

/// The parties and metering points that are studied.
#[derive(Debug, Clone)]
pub struct Park {
    /// Whole days.
    pub(super) period: Range<DeliveryInterval>,
    /// The landlord, and then the tenants by falling consumption.
    pub(super) parties: Vec<String>,
    pub(super) points: Vec<Point>,
    /// Its load is what the points have beyond the main meter, which the utility does not bill.
    /// Its peak margins are those of the utility's meter.
    pub(super) excess: Point,
    pub(super) has_main_meter: bool,
    has_main_curve: bool,
    /// Whether the park's load is known at least hourly, for the most part.
    pub(super) has_curve: bool,
    pub(super) notes: Vec<Note>,
    /// What the reader found odd, with the participant whose meter it concerns.
    pub(super) warnings: Vec<(Option<String>, String)>,
}

impl Park {
    /// The park of some series, with a line for the role of each point and any open question.
    fn of(
        file: &MeterFile,
        options: &ReadOptions,
        request: &Request,
        prices: &Prices,
    ) -> Result<Attempt<Park>, FileError> {
        let mut builder = builder(file, options, request, prices)?;
        let mut groups = balance::Groups::new();
        let is_placed = |series: &Series| {
            let own = file.series.iter().filter(|it| it.point() == series.point());
            own.into_iter()
                .any(|it| stated_placement(it, options).is_some())
                || request.landlord.as_deref() == Some(series.point().0)
        };
        let mut connections = balance::connections(&file.series);
        let has_main = file
            .series
            .iter()
            .any(|it| stated_placement(it, options) == Some(Placement::Main));
        connections.retain(|(series, _)| !has_main && !is_placed(series));
        let placement = |series: &Series| {
            let is_main = connections
                .iter()
                .any(|(it, is_main)| *is_main && it.point() == series.point());
            let is_own = request
                .landlord
                .as_deref()
                .map_or(OPERATOR_NAMES.contains(&series.point().0), |it| {
                    it == series.point().0
                });
            stated_placement(series, options)
                .or(is_main.then_some(Placement::Main))
                .or(is_own.then_some(Placement::Landlord))
        };
        for series in &file.series {
            groups
                .entry((placement(series) == Some(Placement::Main), series.point()))
                .or_default()
                .push(series);
        }
        let plant = balance::place_plant_exports(&mut groups, is_placed);
        let mut how = file.how.clone();
        let mut mains = Vec::new();
        let mut points = Vec::new();
        let mut owners = Vec::new();
        let mut is_open = Vec::new();
        for ((is_main, (name, _)), series) in &groups {
            let placed = series.iter().find_map(|it| placement(it));
            let role = match placed {
                Some(Placement::Main) => tr!("Main meter"),
                Some(Placement::Landlord) => tr!("Landlord"),
                _ => tr!("Tenant"),
            };
            how.push(tr!("{0}: {1}", role, name));
            if !request.accepts_risks {
                balance::check_balance(series)?;
            }
            if *is_main { &mut mains } else { &mut points }.push(builder.point(series)?);
            if !is_main {
                owners.push((*name, placed == Some(Placement::Landlord)));
                is_open.push(
                    series
                        .iter()
                        .all(|it| stated_placement(it, options).is_none()),
                );
            }
        }
        let count = builder.is_read.len();
        let mut open = Vec::new();
        if let Some(plant) = main_meter::complete(&mut mains, &points, &builder.load_shape, count) {
            let landlord = owners.iter().find(|it| it.1).copied();
            owners.push(landlord.unwrap_or((OPERATOR_NAME, true)));
            points.push(plant);
            is_open.push(false);
        }
        if !request.accepts_risks {
            balance::check_purchases(&file.series)?;
            check_coverage(&builder.is_read)?;
            builder.check_each_coverage(&file.series)?;
            if let Some((series, _)) = connections.iter().find(|(_, is_main)| !is_main) {
                return Err(balance::connection_question(series));
            }
            let mut firsts = groups.values().map(|it| it[0]);
            if mains.is_empty()
                && groups.len() > 1
                && let Some(series) = firsts.find(|it| is_named_main(it) && !is_placed(it))
            {
                return Err(main_name_question(series));
            }
            if let Some(series) = plant {
                return Err(balance::plant_question(series));
            }
            let suspects = main_meter::suspects(&points, &mains, &is_open, count);
            open.extend(
                suspects
                    .iter()
                    .filter_map(|it| groups.values().nth(*it))
                    .map(|it| role_question(it[0], file)),
            );
            if open.is_empty() {
                let sums = subtotals::find(&points, count)
                    .into_iter()
                    .filter(|it| is_open[*it]);
                open.extend(
                    sums.filter_map(|it| groups.values().nth(it))
                        .map(|it| subtotal_question(it[0])),
                );
            }
            if open.is_empty()
                && !mains.is_empty()
                && imported(&net_sum(&points, count)) > 1.25 * imported(&net_sum(&mains, count))
            {
                open.push(
                    Reason::Header(tr!(
                        "the other meters add up to much more than the main meter; check its ratio \
                     and unit, add any missing solar plant, or use --yes"
                    ))
                    .into(),
                );
            }
        }
        // The exports of a main meter come from the plants behind it.
        if points.iter().any(|it| it.has(MeterKind::Generation)) {
            let is_main = |name: &str| groups.keys().any(|it| it.0 && it.1.0 == name);
            builder.notes.retain(|note| {
                !matches!(note.kind, NoteKind::ExportIsSolar)
                    || !note
                        .meter
                        .as_ref()
                        .is_some_and(|it| is_main(&it.participant))
            });
        }
        let mut park = Park {
            period: builder.period,
            parties: Vec::new(),
            points,
            excess: Point::default(),
            has_main_meter: !mains.is_empty(),
            has_main_curve: !mains.is_empty() && mains.iter().all(Point::has_curve),
            has_curve: false,
            notes: builder.notes,
            warnings: warnings(file),
        };
        park.name_parties(&owners);
        park.fit_to(mains, &builder.load_shape, request);

        let peaks = |of_mains: bool| {
            let groups = groups.iter().filter(move |it| it.0.0 == of_mains);
            groups.map(|(_, series)| demand::stated_peaks(series, prices))
        };
        park.state_demand(
            &Vec::from_iter(peaks(false)),
            &demand::sum(peaks(true)),
            prices,
        );

        let mut attempt = Attempt::new(how, park);
        attempt.unresolved = open;
        Ok(attempt)
    }

    /// Takes the park's total from its main meters, if it has any.
    fn fit_to(&mut self, mut mains: Vec<Point>, profile: &Shape, request: &Request) {
        let count = self.len();
        let has_main_curve = self.has_main_curve;
        // Behind a main meter, a plant alone says nothing about the load's curve.
        let loads = self
            .points
            .iter()
            .filter(|it| mains.is_empty() || it.consumes());
        let (curves, totals): (Vec<_>, Vec<_>) = loads.partition(|it| it.has_curve());
        let used = |points: &[&Point]| points.iter().map(|it| it.consumption(count)).sum::<i64>();
        self.has_curve = has_main_curve
            || !curves.is_empty() && (totals.is_empty() || used(&curves) > used(&totals));
        if !totals.is_empty() || !self.has_curve {
            let profile = (!has_main_curve).then(|| request.profile.name.clone());
            self.notes.push(Note::general(NoteKind::Shaped { profile }));
        }
        if !mains.is_empty() {
            let mut remainder = main_meter::reconcile(&mut self.points, &mut mains, profile, count);
            COMMON.clone_into(&mut remainder.common.building);
            self.points.push(remainder.common);
            self.excess = remainder.excess;
        }
    }

    /// Scales an amount of the period to 365 days.
    pub(super) fn per_year(&self, amount: impl Into<i128>) -> i128 {
        amount.into() * 365 * i128::from(DeliveryInterval::PER_DAY) / self.len() as i128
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

    /// Checks that a name is the landlord's.
    ///
    /// # Errors
    /// If the park has no such participant.
    pub fn check_landlord(&self, name: &str) -> Result<(), StudyError> {
        match self.party(name) {
            Some(LANDLORD) => Ok(()),
            _ => Err(unknown(name, &self.parties[LANDLORD + 1..])),
        }
    }

    /// The index of a party other than the landlord.
    ///
    /// # Errors
    /// If the park has no such tenant.
    pub fn tenant(&self, name: &str) -> Result<usize, StudyError> {
        let tenant = self.party(name).filter(|party| *party != LANDLORD);
        tenant.ok_or_else(|| unknown(name, &self.parties[LANDLORD + 1..]))
    }

    /// Assigns the points to parties, by each owner's name and whether that is the landlord.
    fn name_parties(&mut self, owners: &[(&str, bool)]) {
        let mut used: BTreeMap<&str, i64> = BTreeMap::new();
        for ((owner, _), point) in owners.iter().zip(&self.points).filter(|(it, _)| !it.1) {
            *used.entry(owner).or_default() += point.consumption(self.len());
        }
        let mut names: Vec<&str> = used.keys().copied().collect();
        names.sort_by_key(|name| Reverse(used[name]));
        for ((owner, is_landlord), point) in owners.iter().zip(&mut self.points) {
            let tenant = names.iter().position(|name| name == owner && !is_landlord);
            point.party = tenant.map_or(LANDLORD, |it| it + 1);
        }
        names.insert(
            LANDLORD,
            owners
                .iter()
                .find(|it| it.1)
                .map_or(OPERATOR_NAME, |it| it.0),
        );
        self.parties = names.into_iter().map(str::to_owned).collect();
    }
}

/// A name that is not among the choices.
pub(super) fn unknown(name: &str, choices: &[String]) -> StudyError {
    StudyError::UnknownParticipant(name.to_owned(), choices.to_vec())
}

fn is_named(series: &Series, name: &str) -> bool {
    series.point().0 == name || series.is_named(name)
}

/// The place in the park that the user gave a series.
fn stated_placement(series: &Series, options: &ReadOptions) -> Option<Placement> {
    let places = options.placements.iter().filter(|(name, place)| {
        !matches!(place, Placement::Import | Placement::Export) && is_named(series, name)
    });
    places.map(|it| it.1).next_back()
}

fn role_question(series: &Series, file: &MeterFile) -> FileError {
    let name = series.point().0;
    let title = series.title();
    let is_shared = file
        .series
        .iter()
        .any(|it| it.point().0 == name && it.point() != series.point());
    let name = if is_shared { &title } else { name };
    let what = tr!(
        "{} is about as large as the others together: is it the main meter, or a large tenant?",
        name
    );
    input::question(
        what,
        &[
            Answer::setting("main", name),
            Answer::setting("tenant", name),
            Answer::setting("landlord", name),
            Answer::Skip(series.title()),
        ],
    )
}

fn is_named_main(series: &Series) -> bool {
    MAIN_METER_NAMES
        .iter()
        .any(|it| series.point().0.contains(it))
}

fn main_name_question(series: &Series) -> FileError {
    let name = series.point().0;
    input::question(
        tr!("is {} the main meter of the whole park?", name),
        &["main", "tenant", "landlord"].map(|it| Answer::setting(it, name)),
    )
}

fn subtotal_question(series: &Series) -> FileError {
    let title = series.title();
    let what = tr!(
        "{} equals the sum of some other meters, so their energy would count twice",
        series.point().0
    );
    input::question(
        what,
        &[
            Answer::Skip(series.title()),
            Answer::setting("tenant", &title),
        ],
    )
}

fn builder(
    file: &MeterFile,
    options: &ReadOptions,
    request: &Request,
    prices: &Prices,
) -> Result<Builder, FileError> {
    let (period, notes) = period(file, prices)?;
    let count = (period.end.0 - period.start.0) as usize;
    let curves = file
        .series
        .iter()
        .filter(|it| is_curve(it) || has_bands(it))
        .count();
    if !request.accepts_risks && count * curves > 2 * input::READINGS_MAX {
        return Err(input::too_large());
    }
    let intervals = || (period.start.0..period.end.0).map(DeliveryInterval);
    let [load_shape, solar_shape] = shapes(&period, request, prices);
    let mut builder = Builder {
        load_shape,
        solar_shape,
        band_hours: intervals().map(|at| prices.band(at)).collect(),
        period,
        may_spread: options.spread,
        notes,
        is_read: vec![false; count],
        unlisted: Vec::new(),
    };
    builder.find_unlisted(&file.series);
    Ok(builder)
}

/// How totals of consumption and of generation are divided.
fn shapes(period: &Range<DeliveryInterval>, request: &Request, prices: &Prices) -> [Shape; 2] {
    let intervals = || (period.start.0..period.end.0).map(DeliveryInterval);
    [
        Shape::new(intervals().map(|at| prices.weight(&request.profile, at))),
        Shape::new(intervals().map(|at| (1e6 * sky::modeled(at, prices)) as i64)),
    ]
}

/// The whole days that the curves cover, or else the totals.
fn period(
    file: &MeterFile,
    prices: &Prices,
) -> Result<(Range<DeliveryInterval>, Vec<Note>), FileError> {
    let days = FileDays::of(file, DAYS_MAX).map_err(|it| Reason::Header(it.to_string()))?;
    let has_curves = file.series.iter().any(is_curve);
    let deciding = || file.series.iter().filter(|it| is_curve(it) == has_curves);
    // An opening register at midnight only ends the day before.
    let first = |series: &Series| match &series.values {
        Values::Energy(readings) => readings.first(),
        Values::Register(readings) => readings.first().map(DeliveryInterval::next),
    };
    let first = deciding().filter_map(first).min();
    let last = deciding()
        .filter_map(|it| it.values.readings().last())
        .max();
    let all = days.period();
    let bounds = || days.bounds().iter().copied();
    let start = bounds()
        .rfind(|it| Some(*it) <= first && *it < all.end)
        .unwrap_or(all.start);
    Ok(match last {
        Some(last) if !has_curves => (
            start
                ..file
                    .clock
                    .day_start(last.next())
                    .max(file.clock.next_day(start)),
            Vec::new(),
        ),
        _ => (
            start
                ..bounds()
                    .find(|it| Some(*it) > last && *it > start)
                    .unwrap_or(all.end),
            general_notes(file, &days, prices.offset()),
        ),
    })
}

fn general_notes(file: &MeterFile, days: &FileDays, offset_minutes: i16) -> Vec<Note> {
    let readings = days.readings_after(file);
    let start = days.period().start;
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
    let flags = flags.filter(|flag| {
        flag.kind != FlagKind::Total && (flag.kind != FlagKind::Filled || is_interpolated)
    });
    let owner = |index: usize| Some(file.series.get(index)?.point().0.to_owned());
    flags
        .map(|flag| (flag.series.and_then(owner), flag.to_string()))
        .collect()
}

/// A mistyped date, or a missing month, would distort every annual figure.
fn check_coverage(is_read: &[bool]) -> Result<(), Reason> {
    let missing = is_read.iter().filter(|is_read| !**is_read).count();
    if missing * 10 > is_read.len() {
        Err(Reason::Header(format!(
            "{}; {}",
            tr!(
                "no meter has a reading in {0} of the file's {1} intervals",
                missing,
                is_read.len()
            ),
            tr!("check the dates and add the missing readings, or estimate them with --yes")
        )))
    } else {
        Ok(())
    }
}
