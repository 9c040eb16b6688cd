//! Readings as parsed, before they are resampled to 15-minute intervals.

use std::collections::{BTreeMap, HashMap};

use tr::tr;

use crate::answer::Answer;
use crate::clock::Clock;
use crate::error::{FileError, Reason};
use crate::limits::{METERS_MAX, READINGS_MAX};
use crate::margin::Margin;
use crate::options::{Stamps, Unit};
use crate::series::Series;

/// One reading: its minute since 1970, its line, and thousandths of a watt-hour or watt.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Point {
    /// In UTC, or on the wall clock where the file has no offsets.
    pub(crate) minute: u32,
    pub(crate) line: u32,
    pub(crate) value: i64,
}

/// The quantity that a meter's values represent, in order of preference.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Quantity {
    Energy,
    Register,
    /// A counter that resets every day.
    Daily,
    /// The average power of the interval.
    Power,
}

impl Quantity {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Quantity::Energy => "interval energy",
            Quantity::Register => "register",
            Quantity::Daily => "daily counter",
            Quantity::Power => "average power",
        }
    }
}

/// A meter's total, or a value that accompanies it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Part {
    Whole,
    Phase,
    /// A time-of-use band, by its position in `BANDS`.
    Band(usize),
    /// A band whose header says that it holds a period's energy.
    BandEnergy(usize),
    /// A band's register at the previous read.
    PreviousBand(usize),
    Demand,
    /// The register at the previous read.
    Previous,
    /// The consumption that a reading sheet states.
    Stated,
}

impl Part {
    /// The band that it describes, if any.
    pub(crate) fn band(self) -> Option<usize> {
        match self {
            Part::Band(band) | Part::BandEnergy(band) | Part::PreviousBand(band) => Some(band),
            _ => None,
        }
    }
}

/// The readings of one meter in the order of the file.
#[derive(Debug)]
pub(crate) struct RawSeries {
    /// Names and kind; without values.
    pub(crate) series: Series,
    pub(crate) quantity: Quantity,
    pub(crate) part: Part,
    pub(crate) points: Vec<Point>,
    /// The bands of daily or monthly energy, by the minute of their total.
    pub(crate) bands: BTreeMap<u32, [Option<i64>; 5]>,
    /// The maximum demand in each of those periods, by the same minute.
    pub(crate) demands: BTreeMap<u32, i64>,
    /// Whether a word such as 读数, or the user, has named the quantity.
    pub(crate) is_decided: bool,
}

/// The parsed content of a file.
#[derive(Debug, Default)]
pub(crate) struct RawFile {
    pub(crate) series: Vec<RawSeries>,
    places: BTreeMap<(Names, Quantity, Part), usize>,
    pub(crate) count: usize,
    /// Whether the times have no offset.
    pub(crate) is_wall: bool,
    /// Which end of an interval the header says that the times name.
    pub(crate) stamps: Option<Stamps>,
    /// The unit of the first meter's values.
    pub(crate) unit: Option<Unit>,
    /// The first time and the last, each as a minute in UTC and as it is written.
    pub(crate) ends: Option<[(i64, i64); 2]>,
    /// Whether a value in Wh has decimals, which suggests that the unit is wrong.
    pub(crate) has_parts: bool,
    /// Columns that should have readings and have none.
    pub(crate) unread: Vec<String>,
    /// Warnings raised while the rows were read.
    pub(crate) flags: Vec<crate::Flag>,
    /// For each reason to skip rows: their number and the first line.
    pub(crate) skipped: BTreeMap<&'static str, (u64, u64)>,
    pub(crate) margin: Margin,
    /// The local minute of the previous read, by line.
    pub(crate) previous_times: HashMap<u32, i64>,
    /// Whether the rows have dates but no times of day.
    pub(crate) has_only_dates: bool,
    /// Whether every time is a midnight, however it is written.
    pub(crate) has_only_midnights: bool,
    /// Whether midnight is written as 24:00, which implies that the times are interval ends.
    pub(crate) has_24: bool,
    /// The earliest UTC minute seen for each local day and UTC offset.
    offsets: HashMap<(i64, i64), i64>,
    last_offset: Option<(i64, i64, i64)>,
}

type Names = (
    Option<String>,
    Option<String>,
    Option<String>,
    Option<String>,
    Option<wattle_formats::registration::MeterKind>,
);

impl RawFile {
    pub(crate) fn new(stamps: Option<Stamps>) -> Self {
        Self {
            stamps,
            ..Self::default()
        }
    }

    /// The index of a meter's series, which is created on first use.
    pub(crate) fn place(
        &mut self,
        series: Series,
        quantity: Quantity,
        part: Part,
    ) -> Result<usize, Reason> {
        let names = (
            series.participant.clone(),
            series.building.clone(),
            series.meter.clone(),
            series.label.clone(),
            series.kind,
        );
        if let Some(place) = self.places.get(&(names.clone(), quantity, part)) {
            if self.series[*place].series.multiplier != series.multiplier {
                let question = tr!(
                    "the multiplier of {0} changes or is missing here",
                    series.shown_title()
                );
                return Err(Reason::choice(
                    question,
                    tr!("--as multiplier=RATIO, or one file for each multiplier"),
                )
                .offering([Answer::multiplier()]));
            }
            return Ok(*place);
        }
        if self.series.len() == METERS_MAX {
            return Err(Reason::TooManyMeters);
        }
        let place = self.series.len();
        self.places.insert((names, quantity, part), place);
        let points = Vec::new();
        self.series.push(RawSeries {
            series,
            quantity,
            part,
            points,
            bands: BTreeMap::new(),
            demands: BTreeMap::new(),
            is_decided: true,
        });
        Ok(place)
    }

    /// Adds a reading of a meter.
    pub(crate) fn add(&mut self, place: usize, point: Point) -> Result<(), FileError> {
        self.count += 1;
        if self.count > READINGS_MAX {
            return Err(Reason::TooManyReadings.into());
        }
        self.series[place].points.push(point);
        Ok(())
    }

    /// Records a timestamp's UTC minute and its offset in minutes.
    pub(crate) fn note(&mut self, minute: i64, ahead: i64) {
        let written = minute + ahead;
        match &mut self.ends {
            None => self.ends = Some([(minute, written); 2]),
            Some([first, last]) => {
                if minute < first.0 {
                    *first = (minute, written);
                }
                if minute > last.0 {
                    *last = (minute, written);
                }
            }
        }
        let day = written.div_euclid(crate::clock::DAY);
        let is_known = |(known_day, known_ahead, earliest): (i64, i64, i64)| {
            (known_day, known_ahead) == (day, ahead) && earliest <= minute
        };
        if self.last_offset.is_none_or(|last| !is_known(last)) {
            let earliest = self.offsets.entry((day, ahead)).or_insert(minute);
            *earliest = minute.min(*earliest);
            self.last_offset = Some((day, ahead, *earliest));
        }
    }

    pub(crate) fn skip(&mut self, reason: &'static str, line: u64) {
        self.skipped.entry(reason).or_insert((0, line)).0 += 1;
    }

    /// In a day that runs 00:15, …, 23:45, 00:00 under one date, the last time is 24:00.
    pub(crate) fn close_days(&mut self) {
        const DAY: u32 = crate::clock::DAY as u32;
        for series in self.series.iter_mut().filter(|_| self.is_wall) {
            for day in series
                .points
                .chunk_by_mut(|a, b| a.minute / DAY == b.minute / DAY)
            {
                if let [first, .., before, last] = day
                    && last.minute % DAY == 0
                    && (1..=60).contains(&(first.minute % DAY))
                    && before.minute % DAY >= DAY - 60
                {
                    last.minute += DAY;
                    self.has_24 = true;
                }
            }
        }
    }

    /// The clock that the offsets show.
    pub(crate) fn clock(&self) -> Clock {
        let moments = self.offsets.iter();
        Clock::from_observations(moments.map(|((_, ahead), from)| (*from, *ahead)).collect())
    }
}
