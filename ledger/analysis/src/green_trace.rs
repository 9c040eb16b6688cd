//! Allocates the park's green energy by share of consumption (rules.md, section 26), and collects
//! the inputs of its yearly ratios from an export.

use crate::opening::Opening;
use crate::over_issued::OverIssued;
use crate::rules_in_force::RulesInForce;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use wattle_formats::books::{
    AwaitedReadings, Booking, Books, Energy, Observed, ParkFigures, PointRun, Restatement,
    Withheld, restate_park,
};
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::export::{EntriesError, Source};
use wattle_formats::holders::Holders;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::trace::TraceTerms;
use wattle_formats::yearly::YearlyInput;
use wattle_market::capacity::CapacityPrices;
use wattle_market::green::{GreenSums, Settled};
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::trace::Stock;

pub use wattle_market::green::{ParkUse, PointUse};

/// A yearly figure that was declared rather than metered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Declared {
    /// The year.
    pub year: u16,
    /// The declaring participant, or `None` if the registrar declared it for the park.
    pub participant: Option<ParticipantId>,
    /// The kind of figure.
    pub input: YearlyInput,
    /// How much, in the input's unit.
    pub quantity: i64,
    /// The source cited for the figure.
    pub source: String,
}

/// The energy in each battery at the start of some months, by the month's first interval.
pub type OpeningStocks = BTreeMap<DeliveryInterval, Points<Stock>>;

/// The trace of a period.
#[derive(Debug, Clone, Default, Serialize)]
pub struct GreenTrace {
    /// The park.
    pub park: ParkUse,
    /// Its points.
    pub points: BTreeMap<PointId, PointUse>,
    /// The number of settled intervals.
    pub intervals: u64,
    /// The number of those that await final settlement.
    pub provisional: u64,
    /// The first and the last of them; none where nothing is settled.
    pub range: Option<(DeliveryInterval, DeliveryInterval)>,
    /// The settings by first interval. Without any, all plants count as the park's.
    pub settings: BTreeMap<DeliveryInterval, TraceTerms>,
    /// The capacity that is connected to the public grid, in watts, if that was signed.
    pub connected_w: Option<u32>,
    /// The owner of each point.
    pub owners: BTreeMap<PointId, ParticipantId>,
    /// Participants' names.
    pub names: BTreeMap<ParticipantId, String>,
    /// The latest declaration of each input, year and signer.
    pub declared: Vec<Declared>,
    /// Solar sales of these months that notes reversed and no certificate withdrawal has offset.
    pub over_issued_wh: i128,
    /// Whether batteries discharged energy of unknown origin, which invalidates all green totals.
    pub lacks_opening_stocks: bool,
    /// Whether yearly declarations were left out because the export is a cut.
    pub lacks_declarations: bool,
    /// The true-ups and notes of the period. `park` includes them and `points` does not, because a
    /// note names no point.
    pub restatements: Vec<Restatement>,
    /// The park totals that are withheld, because they are unknown.
    pub withheld: Option<Withheld>,
    /// The estimated point-intervals of the whole park, if `points` has only some of its points.
    pub estimated_lines: u64,
    /// The readings that the period awaits. If it ends before them, all of it has readings.
    pub missing_readings: Option<AwaitedReadings>,
    /// Stocks at the end of each finally settled month, for use with later cuts.
    #[serde(skip)]
    pub stocks: OpeningStocks,
    /// The restated totals of each month, of which the others are the sums.
    #[serde(skip)]
    pub(crate) months: BTreeMap<LocalMonth, GreenSums>,
    /// The months that [`GreenTrace::divide_months`] found no green energy for.
    #[serde(skip)]
    pub unknown_months: Vec<LocalMonth>,
    #[serde(skip)]
    offset: i16,
}

/// The data of the first pass. It omits settlement lines that arrive in order, which the second
/// pass streams, so that memory does not grow with the log.
#[derive(Default)]
struct Reader {
    /// Lines of later runs, and of intervals that were settled late.
    later: Settled,
    newest: DeliveryInterval,
    /// The first interval that is traced.
    start: DeliveryInterval,
    /// Whether a battery discharged in the traced intervals.
    has_discharge: bool,
    over_issued: OverIssued,
    books: Books,
    rules: RulesInForce,
    holders: Holders,
    settings: BTreeMap<DeliveryInterval, TraceTerms>,
    capacity: BTreeMap<DeliveryInterval, Option<CapacityPrices>>,
    final_until: Option<DeliveryInterval>,
    declared: BTreeMap<(u16, Option<ParticipantId>, YearlyInput), Declared>,
}

impl Reader {
    fn new(opening: &Opening<'_>, start: DeliveryInterval) -> Reader {
        let state = opening.ledger.state();
        let settings = state.registry.traces();
        let capacity = state.months.capacity().prices();
        Reader {
            start,
            rules: RulesInForce::active_in(state),
            holders: opening.holders(),
            settings: settings
                .map(|(from, terms)| (*from, terms.clone()))
                .collect(),
            capacity: capacity.map(|(from, prices)| (*from, *prices)).collect(),
            ..Reader::default()
        }
    }

    fn is_provisional(&self, interval: DeliveryInterval) -> bool {
        self.rules.has_final_run(interval) && self.final_until.is_none_or(|last| interval > last)
    }

    fn entry(&mut self, entry: &Entry, last: DeliveryInterval) {
        self.rules.gather(entry);

        match entry {
            Entry::Event { signed, outcome } => {
                self.holders.gather(entry);
                if let (Ok(event), [0]) = (SignedEvent::parse(signed), &outcome[..]) {
                    let action = &event.body().action;
                    match action.backdated().as_ref().unwrap_or(action) {
                        Action::SetTrace { from, terms } => {
                            self.settings.insert(*from, terms.clone());
                        }
                        Action::SetCapacity { from, prices } => {
                            self.capacity.insert(*from, *prices);
                        }
                        Action::DeclareYearly {
                            year,
                            input,
                            quantity,
                            source,
                        } => {
                            let whose = match self.holders.role(&event.body().author) {
                                Some(Role::Tenant(participant)) => Some(participant),
                                _ => None,
                            };
                            let declared = Declared {
                                year: *year,
                                participant: whose,
                                input: *input,
                                quantity: *quantity,
                                source: source.clone(),
                            };
                            self.declared.insert((*year, whose, *input), declared);
                        }
                        _ => {}
                    }
                }
            }
            Entry::Derived {
                participant, fact, ..
            } => match (Booking::of(fact), fact) {
                (Booking::Point(run), _) if (self.start..=last).contains(&run.interval) => {
                    if run.interval < self.newest || run.is_adjustment {
                        self.later.take(run.interval, run.point, run.line);
                    } else {
                        self.newest = run.interval;
                    }
                    self.has_discharge |= Energy::of(run.line).discharged > 0;
                }
                (_, Fact::MonthClosed { last, .. }) => self.final_until = Some(*last),
                _ => {
                    self.over_issued.gather(*participant, fact);
                    self.books.read(*participant, fact);
                }
            },
            _ => {}
        }
    }
}

impl GreenTrace {
    /// Traces an export from its start, and totals the intervals of an inclusive period.
    ///
    /// # Errors
    /// If the export cannot be read, or is a cut that lacks data which the totals depend on.
    pub fn read(
        source: &dyn Source,
        period: (DeliveryInterval, DeliveryInterval),
    ) -> Result<GreenTrace, EntriesError> {
        let trace = GreenTrace::of(&Opening::read(source)?, period, &OpeningStocks::new())?;
        if trace.lacks_opening_stocks {
            Err(EntriesError::Cut)
        } else {
            Ok(trace)
        }
    }

    /// Like [`GreenTrace::read`], for an open export, including any draft, and with the battery
    /// stocks from earlier traces of the same log. Check [`GreenTrace::lacks_opening_stocks`]
    /// before using the result. A cut yields no yearly declarations, because some may precede it.
    ///
    /// # Errors
    /// If the export cannot be read, or starts after `from`.
    pub fn of(
        opening: &Opening<'_>,
        (from, to): (DeliveryInterval, DeliveryInterval),
        known: &OpeningStocks,
    ) -> Result<GreenTrace, EntriesError> {
        opening.covering(from)?;
        let first = opening.complete_from().settlements;
        let (start, stocks) = match known.range(first..=from).next_back() {
            _ if first.0 == 0 => (first, Some(Points::new())),
            Some((start, stocks)) => (*start, Some(stocks.clone())),
            None => (from, None),
        };
        let mut reader = Reader::new(opening, start);
        for entry in opening.entries_and_draft()? {
            reader.entry(&entry?, to);
        }
        GreenTrace::trace(opening, reader, from, to, stocks)
    }

    /// Takes each month's totals from its `figures`, and returns their sum. A month whose green
    /// energy is unknown is left out, and everything is withheld if that leaves none.
    pub fn divide_months(
        &mut self,
        figures: impl Fn(LocalMonth, Observed<ParkUse>) -> ParkFigures,
    ) -> ParkFigures {
        let offset = self.offset;
        let month_of = |it: &Restatement| LocalMonth::of(it.first, offset);
        let restated = BTreeSet::from_iter(self.restatements.iter().map(month_of));

        let mut known = Vec::new();
        for (month, sums) in &mut self.months {
            let is_measured =
                !restated.contains(month) && sums.points.values().all(|it| it.not_measured == 0);
            let own = figures(*month, Observed::new(Some(sums.park), is_measured));
            if let Some(park) = own.divide(sums.park, sums.points.values_mut()) {
                sums.park = park;
                known.push(own);
            } else {
                self.unknown_months.push(*month);
            }
        }

        if known.is_empty() {
            self.withheld = Some(Withheld::Consumption);
        } else {
            let unknown = &self.unknown_months;
            self.months.retain(|month, _| !unknown.contains(month));
            self.restatements
                .retain(|it| !unknown.contains(&month_of(it)));
        }
        self.sum_months();
        known.into_iter().sum()
    }

    pub(crate) fn sum_months(&mut self) {
        self.park = ParkUse::default();
        self.points.clear();
        self.intervals = self.months.values().map(|it| it.intervals).sum();
        let ranges = self.months.values().filter_map(|it| it.range);
        self.range = ranges.reduce(|(first, _), (_, last)| (first, last));

        for month in self.months.values() {
            self.park += month.park;
            for (point, own) in &month.points {
                *self.points.entry(*point).or_default() += *own;
            }
        }
    }

    fn trace(
        opening: &Opening<'_>,
        mut reader: Reader,
        from: DeliveryInterval,
        to: DeliveryInterval,
        stocks: Option<Points<Stock>>,
    ) -> Result<GreenTrace, EntriesError> {
        let mut found = GreenTrace::default();

        let settings = std::mem::take(&mut reader.settings);
        let offset = opening.ledger.genesis().body().utc_offset_minutes;
        found.offset = offset;
        let unsigned = TraceTerms::default();
        let rule = |interval| {
            let begun = settings.range(..=interval).next_back();
            begun.map_or(&unsigned, |(_, terms)| terms).rule()
        };

        let is_known = stocks.is_some();
        found.lacks_opening_stocks = !is_known && reader.has_discharge;
        let mut stocks = stocks.unwrap_or_default();

        let mut settled = Settled::default();
        let mut newest = reader.start;
        let mut day = |settled: &mut Settled, end: DeliveryInterval| {
            let mut rest = settled.before(end, &mut reader.later);
            while let Some(first) = { rest.intervals().next() } {
                let end_of_month = first.last_of_month(offset).max(first);
                let day = rest.before(end_of_month.next(), &mut Settled::default());
                let Some(last) = day.intervals().last() else {
                    break;
                };

                let sums = found
                    .months
                    .entry(LocalMonth::of(first, offset))
                    .or_default();
                sums.add_intervals(&day, &mut stocks, &rule, offset, from);
                for interval in day.intervals().filter(|at| *at >= from) {
                    found.provisional += u64::from(reader.is_provisional(interval));
                }
                if is_known && last == end_of_month && !reader.is_provisional(last) {
                    found.stocks.insert(last.next(), stocks.clone());
                }
            }
        };

        for entry in opening.entries()? {
            if let Entry::Derived { fact, .. } = entry?.entry
                && let Booking::Point(PointRun {
                    interval,
                    point,
                    line,
                    is_adjustment: false,
                    ..
                }) = Booking::of(&fact)
                && (newest..=to).contains(&interval)
            {
                let quarter = LocalQuarter::of(interval, offset).quarter_of_day;
                let midnight = DeliveryInterval(interval.0.saturating_sub(quarter.into()));
                // Allocation never spans midnight.
                if newest < midnight {
                    day(&mut settled, midnight);
                }
                newest = interval;
                settled.take(interval, point, line);
            }
        }
        day(&mut settled, DeliveryInterval(u64::MAX));

        found.restatements = opening.restatements(&reader.books, from, to);
        let mut changes = BTreeMap::<_, Vec<_>>::new();
        for change in &found.restatements {
            changes
                .entry(LocalMonth::of(change.first, offset))
                .or_default()
                .push(*change);
        }
        for (month, changes) in changes {
            restate_park(&mut found.months.entry(month).or_default().park, &changes);
        }
        found.sum_months();
        found.missing_readings = opening.missing_readings().cloned();

        let last = found.range.map_or(to, |(_, last)| last);
        let months = LocalMonth::of(from, offset)..=LocalMonth::of(last, offset);
        found.over_issued_wh = reader.over_issued.within(months);
        let connected = reader.capacity.range(..=last).next_back();
        found.connected_w = connected.and_then(|(_, prices)| Some((*prices)?.connected_w));

        let points = reader.holders.points();
        found.owners = points.map(|(id, held)| (id, held.participant)).collect();
        found.names = reader.holders.names();
        found.settings = settings;

        found.lacks_declarations = opening.ledger.size() > 1;
        if !found.lacks_declarations {
            found.declared = reader.declared.into_values().collect();
        }

        Ok(found)
    }
}
