//! The gaps in a study's data, and what was done about them.

use std::collections::BTreeMap;

use serde::Serialize;
use tr::tr;
use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;

#[derive(Debug, Clone, Serialize)]
pub(super) struct Note {
    /// The meter, if the note is about one. Only its owner and the landlord may read the note.
    #[serde(flatten)]
    pub(super) meter: Option<MeterName>,
    #[serde(flatten)]
    pub(super) kind: NoteKind,
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct MeterName {
    pub(super) participant: String,
    pub(super) building: String,
    pub(super) measures: MeterKind,
}

#[derive(Debug, Clone, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(super) enum NoteKind {
    /// Consumption that was copied from other days.
    Estimated { intervals: usize },
    /// Generation, or a period without a total, that counts as zero.
    Missing { intervals: usize },
    /// No meter has a total for these intervals.
    Averaged { intervals: usize },
    /// Readings that are further apart than an interval.
    Spread { minutes: u64 },
    /// Totals that are divided by a load profile, or else by the main meter's curve.
    Shaped { profile: Option<String> },
    /// Totals whose time-of-use bands have the file's energy.
    ShapedByBands,
    /// Time-of-use values without hours or opening registers.
    BandsLeftOut,
    /// The files state a maximum demand for some of the months.
    StatedDemand { stated_months: usize, months: usize },
    /// Several points state one, but no main meter does.
    SummedDemand,
    /// A connection meter beside a complete set of other meters.
    Skipped,
    /// An export meter without a generation meter.
    ExportIsSolar,
    /// Import and generation meters without an export meter.
    NoExportMeter,
    /// An incomplete last day.
    CutOff { readings: u64 },
    /// A file whose clock is not the park's.
    OtherClock { offset: String },
    /// A year whose holidays are not known.
    NoCalendar { year: i64 },
    /// An export's latest days lack the readings of some hand-read meters.
    AwaitsReadings { meters: usize },
    /// An export's park is billed at spot prices.
    SpotPricesLeftOut,
}

impl Note {
    pub(super) fn general(kind: NoteKind) -> Note {
        Note { meter: None, kind }
    }

    pub(super) fn text(&self) -> String {
        match &self.meter {
            Some(meter) => tr!(
                "{0} ({1}): {2}",
                meter.point(),
                meter.label(),
                self.finding()
            ),
            None => self.finding(),
        }
    }

    fn finding(&self) -> String {
        match &self.kind {
            NoteKind::Estimated { intervals } if *intervals as u64 > DeliveryInterval::PER_WEEK => {
                tr!(
                    "{} missing intervals are copied from the nearest day. Those more than a week \
                 outside the meter's readings count as zero.",
                    intervals
                )
            }
            NoteKind::Estimated { intervals } => tr!(
                "{} missing interval is copied from the nearest day."
                    | "{} missing intervals are copied from the nearest day." % *intervals,
                intervals
            ),
            NoteKind::Averaged { intervals } => tr!(
                "{} days without a figure get this meter's average use.",
                (*intervals as u64).div_ceil(DeliveryInterval::PER_DAY)
            ),
            NoteKind::Missing { intervals } => {
                tr!(
                    "{} missing interval counts as zero."
                        | "{} missing intervals count as zero." % *intervals,
                    intervals
                )
            }
            NoteKind::Spread { minutes } => tr!(
                "Readings are {} minutes apart and are spread evenly, which understates peak \
                 demand.",
                minutes
            ),
            NoteKind::Shaped { profile: None } => tr!(
                "Daily or monthly totals are shaped by the main meter's curve, so each tenant's \
                 result is an estimate."
            ),
            NoteKind::Shaped {
                profile: Some(name),
            } => tr!(
                "Daily or monthly totals are shaped by an assumed load profile (--profile {}). The \
                 bill, peak demand and use of solar are rough estimates.",
                name
            ),
            NoteKind::ShapedByBands => tr!(
                "Each time-of-use band has the file's energy, so only the timing within a band is \
                 estimated."
            ),
            NoteKind::BandsLeftOut => tr!(
                "The time-of-use values are left out, because their previous registers or the \
                 tariff's bands are unknown."
            ),
            NoteKind::StatedDemand {
                stated_months,
                months,
            } => tr!(
                "The files state a maximum demand for {0} of {1} months. Demand charges use it, \
                 and an estimate wherever it is missing.",
                stated_months,
                months
            ),
            NoteKind::SummedDemand => tr!(
                "No main meter states the park's maximum demand, so the meters' peaks are assumed \
                 to coincide. The utility's demand charge may be lower."
            ),
            NoteKind::Skipped => tr!("Not used, because the point also has a load meter."),
            NoteKind::ExportIsSolar => tr!(
                "There is no generation meter. Exports count as solar energy, and solar energy \
                 used on site is unknown."
            ),
            NoteKind::NoExportMeter => {
                tr!("There is no export meter, so all generation counts as used on site.")
            }
            NoteKind::CutOff { readings } => tr!(
                "The last day is incomplete, and its {} reading is left out."
                    | "The last day is incomplete, and its {} readings are left out." % *readings,
                readings
            ),
            NoteKind::OtherClock { offset } => tr!(
                "The file's clock is UTC{}, but the tariff's hours are in park time. Use \
                 --utc-offset-minutes if the park is in another time zone.",
                offset
            ),
            NoteKind::AwaitsReadings { meters } => tr!(
                "The latest days are left out, because {} meter awaits its reading."
                    | "The latest days are left out, because {} meters await their readings."
                        % *meters,
                meters
            ),
            NoteKind::SpotPricesLeftOut => {
                tr!("The study uses the tariff's fixed prices, and not the park's spot prices.")
            }
            NoteKind::NoCalendar { year } => tr!(
                "The public holidays of {} are not built in, and count as ordinary days.",
                year
            ),
        }
    }
}

/// The notes' texts, in which a finding about several meters appears once, with their number.
pub(super) fn merged(notes: &[Note]) -> Vec<String> {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for note in notes.iter().filter(|it| it.meter.is_some()) {
        *counts.entry(note.finding()).or_default() += 1;
    }
    let texts = notes.iter().filter_map(|note| {
        let finding = note.finding();
        match note
            .meter
            .as_ref()
            .map_or(Some(1), |_| counts.remove(&finding))?
        {
            1 => Some(note.text()),
            count => Some(tr!("Each of {0} meters: {1}", count, finding)),
        }
    });
    texts.collect()
}

impl MeterName {
    fn point(&self) -> String {
        if self.building == self.participant {
            self.participant.clone()
        } else {
            format!("{}/{}", self.participant, self.building)
        }
    }

    fn label(&self) -> String {
        match self.measures {
            MeterKind::Load => tr!("load meter"),
            MeterKind::Generation => tr!("generation meter"),
            MeterKind::Charge => tr!("charge meter"),
            MeterKind::Discharge => tr!("discharge meter"),
            MeterKind::Import => tr!("import meter"),
            MeterKind::Export => tr!("export meter"),
        }
    }
}
