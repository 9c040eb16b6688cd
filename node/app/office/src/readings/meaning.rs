//! Decides from the ledger whether 总电量 under months is each month's energy or a register.
//!
//! Version 0.6 read registers there, and 0.7 energy. A script may rely on either, and nobody can be
//! asked, so a meaning is taken only if the recorded registers or the ratings rule out the other.

use tr::tr;
use wattle_client::api::Registry;
use wattle_files::{
    Answer, FileError, FlagKind, MeterFile, ReadOptions, Reason, Series, Side, ValueKind,
};
use wattle_formats::event::Reading;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;

use super::is_primary;
use super::meters::{Mapping, find};
use crate::plan::history::{History, total};
use crate::{Park, Records};

const MONTH: u64 = 31 * DeliveryInterval::PER_DAY;
/// The ledger accepts this share of a meter's rating.
const RATING_PERCENT: i128 = 105;
/// Energy that was divided by a ratio and recorded differs from its file by less than this.
const ROUNDING_WH: u128 = 1_000;

/// A file in both of its meanings.
#[derive(Debug)]
pub struct Meanings {
    energy: Result<MeterFile, FileError>,
    /// The energy, even if the file leaves open whether it includes the multiplier.
    least_energy: Vec<Series>,
    registers: MeterFile,
    options: ReadOptions,
}

/// What one meter's records say about the meanings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Evidence {
    Energy,
    Register,
    /// Both are possible, or neither is.
    Open,
    /// Both give the same bill.
    Irrelevant,
}

impl Meanings {
    /// `None` unless the file can have both meanings.
    pub fn read(bytes: &[u8], options: &ReadOptions) -> Option<Meanings> {
        if !wattle_files::has_open_quantity(bytes, options) {
            return None;
        }
        let read = |values, side| {
            let mut options = options.clone();
            options.values = Some(values);
            options.side = side;
            wattle_files::read(bytes, &options)
        };

        let least = read(ValueKind::Energy, options.side.or(Some(Side::Primary)));
        Some(Meanings {
            registers: read(ValueKind::Register, options.side).ok()?,
            energy: read(ValueKind::Energy, options.side),
            least_energy: least.map(|it| it.series).unwrap_or_default(),
            options: options.clone(),
        })
    }

    /// The meters whose records [`Meanings::decide`] reads.
    pub fn meters(&self, mapping: &Mapping, registry: &Registry) -> Vec<MeterId> {
        find(&self.registers.series, mapping, registry)
            .into_iter()
            .flatten()
            .collect()
    }

    /// The file in the meaning that most meters prove and none contradicts. One mistyped register
    /// among many therefore decides nothing.
    ///
    /// # Errors
    /// The question, if the ledger leaves it open.
    pub fn decide(
        self,
        mapping: &Mapping,
        park: Park<'_>,
        records: &dyn Records,
    ) -> Result<MeterFile, FileError> {
        let meters = find(&self.registers.series, mapping, park.registry);
        let matched = self.registers.series.iter().zip(meters);
        let evidence = matched.filter_map(|(series, meter)| {
            Some(
                self.evidence(series, meter?, park, records)
                    .unwrap_or(Evidence::Open),
            )
        });
        let evidence = Vec::from_iter(evidence.filter(|it| *it != Evidence::Irrelevant));
        let count = |wanted| evidence.iter().filter(|it| **it == wanted).count();
        let is_proven = |own, other| 2 * count(own) > evidence.len() && count(other) == 0;

        if evidence.is_empty() || is_proven(Evidence::Energy, Evidence::Register) {
            self.energy
        } else if is_proven(Evidence::Register, Evidence::Energy) {
            Ok(self.registers)
        } else {
            let question = tr!(
                "the values under the months could be totals or register readings, and the \
                 recorded readings do not show which"
            );
            let words = tr!("--as energy for each month's energy, or --as register for readings");
            let error = FileError::from(Reason::Choice { question, words });
            Err(error.offering([Answer::Energy, Answer::Register]))
        }
    }

    fn evidence(
        &self,
        series: &Series,
        meter: MeterId,
        park: Park<'_>,
        records: &dyn Records,
    ) -> Option<Evidence> {
        let readings = series.values.readings().iter();
        let readings =
            Vec::from_iter(readings.map(|(interval, register)| Reading { interval, register }));
        let first = *readings.first()?;
        let last = *readings.last()?;
        let period = (
            first.interval.min(park.now),
            last.interval.plus(MONTH).min(park.now),
        );
        let history = History::load_registers(meter, period, records)?;
        let is_recorded = |it: Reading| history.known.registers.contains(&it);

        // Without a date, the reader has put each register at the start of its month.
        let is_dated = self
            .registers
            .flags
            .iter()
            .all(|it| it.kind != FlagKind::Assumed);
        let before = history.before(first.interval.plus((!is_dated).into()));
        let before = before.as_ref().map(total);
        let is_same_flow = |it: &&Series| it.is_same_meter(series) && it.kind == series.kind;
        let energy = self.least_energy.iter().find(is_same_flow);
        let totals = energy.and_then(|it| self.totals(it, &history));

        let rated_w = park.installed(meter).map_or(u32::MAX, |it| it.rated_w);
        let is_possible = |energy_wh: i128, intervals: u64| {
            let most = i128::from(rated_w) * i128::from(intervals) * RATING_PERCENT / 400;
            (0..=most).contains(&energy_wh)
        };
        let can_be_energy =
            totals.is_none_or(|it| is_possible(it.energy_wh, it.last.0 - it.start.0));
        let mut steps = before
            .iter()
            .chain(&readings)
            .zip(&readings[usize::from(before.is_none())..]);
        let can_be_register = steps.all(|(from, to)| {
            let interval = to.interval.plus(if is_dated { 0 } else { MONTH });
            let usage = history.usage(*from, Reading { interval, ..*to });
            usage.is_some_and(|it| is_possible(it.energy_wh, it.intervals))
        });

        let is_same_bill = totals.zip(before).is_some_and(|(totals, before)| {
            let usage = history.usage(before, last);
            totals.last == last.interval && usage.is_some_and(|it| it.energy_wh == totals.energy_wh)
        });
        Some(
            if is_same_bill || readings.iter().all(|it| it.register.0 == 0) {
                Evidence::Irrelevant
            } else if totals.is_some_and(|it| it.is_recorded(&history)) {
                Evidence::Energy
            } else if is_recorded(last) && (is_dated || readings.len() > 1) {
                Evidence::Register
            } else if can_be_energy && !can_be_register {
                Evidence::Energy
            } else if can_be_register && !can_be_energy && (is_dated || is_recorded(first)) {
                Evidence::Register
            } else {
                Evidence::Open
            },
        )
    }

    fn totals(&self, series: &Series, history: &History) -> Option<SummedTotals> {
        let periods = &series.totals.as_ref()?.periods;
        let last = periods.last()?.last;
        let energy_wh = if is_primary(series, &self.options) {
            series.total().0.into()
        } else {
            history.ratio(last).primary(series.total())
        };
        Some(SummedTotals {
            start: periods.first()?.first.minus(1),
            last,
            energy_wh,
        })
    }
}

/// A meter's primary energy in all months, if the values are totals.
#[derive(Clone, Copy)]
struct SummedTotals {
    /// The interval before the first month.
    start: DeliveryInterval,
    last: DeliveryInterval,
    energy_wh: i128,
}

impl SummedTotals {
    /// Whether an earlier import has recorded this energy.
    fn is_recorded(self, history: &History) -> bool {
        let ends = history
            .recorded(self.start)
            .zip(history.recorded(self.last));
        let usage = ends.and_then(|(from, to)| history.usage(total(&from), total(&to)));
        usage.is_some_and(|it| it.energy_wh.abs_diff(self.energy_wh) < ROUNDING_WH)
    }
}
