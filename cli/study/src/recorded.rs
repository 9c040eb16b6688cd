//! What a running park's export holds for a study: the latest year's energy, and the park's prices.
//!
//! The export is replayed, because hand readings and late ones reach the log's settlements only
//! when their month closes. Its signatures are not checked, since the owner studies its own park.

mod tariff;

use std::collections::BTreeMap;
use std::ops::Range;

use wattle_analysis::opening::Opening;
use wattle_formats::books::{Booking, Books};
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::export::{Progress, Source};
use wattle_formats::registration::MeterKind;
use wattle_market::green::Cell;
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::Price;
use wattle_reports::checks::energy_balance::Total;
use wattle_state::State;
use wattle_state::ledger::{Ledger, SignatureCheck};

use super::point::narrow;
use crate::{NamedTariff, StudyError};
use tariff::BilledPrices;

/// The months that are kept, of which the study takes the latest 365 days.
const MONTHS_MAX: usize = 14;
/// The most intervals of a month.
const MONTH_INTERVALS: usize = 31 * DeliveryInterval::PER_DAY as usize;

/// A replayed export.
pub struct Recorded {
    pub(super) ledger: Ledger,
    pub(super) months: BTreeMap<LocalMonth, RecordedMonth>,
    /// The whole days that have their readings.
    pub(super) period: Range<DeliveryInterval>,
    prices: BilledPrices,
}

#[derive(Default)]
pub(super) struct RecordedMonth {
    /// Each point's energy, by the interval's place in the month.
    pub(super) points: BTreeMap<PointId, Vec<Option<Energy>>>,
    /// The main meters' import and export.
    pub(super) main: [MainEnergy; 2],
}

/// A point's watt-hours in one interval.
#[derive(Clone, Copy)]
pub(super) struct Energy {
    pub(super) load: i32,
    pub(super) generation: i32,
    /// Export less import.
    pub(super) net: i32,
    pub(super) is_measured: bool,
}

/// What the main meters of one direction counted in a month.
#[derive(Default)]
pub(super) struct MainEnergy {
    /// The intervals that all of them measured.
    pub(super) intervals: Vec<(DeliveryInterval, i64)>,
    /// A range with its energy, from registers or the utility's bill.
    pub(super) total: Option<(Range<DeliveryInterval>, i64)>,
}

impl Recorded {
    /// Replays an export.
    ///
    /// # Errors
    /// If it is damaged, or has no whole day.
    pub fn replay(
        source: &dyn Source,
        mut report: impl FnMut(Progress),
    ) -> Result<Recorded, StudyError> {
        let opening = Opening::read(source)?;
        let size = opening.checkpoint()?.size();
        let ledger = match opening.ledger.size() {
            1 => Ledger::with_signatures(opening.ledger.genesis(), SignatureCheck::AlreadyVerified),
            _ => opening.ledger.clone(),
        };
        let mut recorded = Recorded {
            ledger,
            months: BTreeMap::new(),
            period: DeliveryInterval(0)..DeliveryInterval(0),
            prices: BilledPrices::default(),
        };

        let mut books = Books::continued(opening.ledger.state().invoiced_debts());
        let mut batch = Vec::new();
        for entry in opening.entries()? {
            let entry = entry?;
            report(Progress {
                done: entry.index + 1,
                of: size,
            });
            books.read_entry(&entry.entry);
            if matches!(entry.entry, Entry::Batch { .. } | Entry::Recovery(_)) {
                recorded.apply(std::mem::take(&mut batch))?;
            }
            batch.push(entry.entry);
        }
        recorded.apply(batch)?;

        recorded.add_open_months();
        recorded.add_utility_bills(&books);
        recorded.period = recorded.whole_days().ok_or(StudyError::NoWholeDay)?;
        Ok(recorded)
    }

    fn apply(&mut self, batch: Vec<Entry>) -> Result<(), StudyError> {
        if batch.is_empty() {
            return Ok(());
        }
        let inputs = batch
            .iter()
            .filter(|it| !matches!(it, Entry::Derived { .. }));
        self.ledger.replay_entries(inputs)?;

        for entry in &batch {
            match entry {
                Entry::Derived {
                    fact: Fact::MonthClosed { first, last, .. },
                    ..
                } => self.add_main_meters(*first, *last),
                Entry::Derived { fact, .. } => self.add_settlement(fact),
                _ => {}
            }
        }
        Ok(())
    }

    fn offset(&self) -> i16 {
        self.ledger.genesis().body().utc_offset_minutes
    }

    /// An interval's month, and its place in it.
    fn place(&self, at: DeliveryInterval) -> (LocalMonth, usize) {
        let local = LocalQuarter::of(at, self.offset());
        let day = usize::from(local.day - 1) * DeliveryInterval::PER_DAY as usize;
        (
            LocalMonth::of(at, self.offset()),
            day + usize::from(local.quarter_of_day),
        )
    }

    /// A point's energy in an interval, unless it was not settled.
    pub(super) fn energy(&self, point: PointId, at: DeliveryInterval) -> Option<Energy> {
        let (month, place) = self.place(at);
        self.months.get(&month)?.points.get(&point)?[place]
    }

    fn add_settlement(&mut self, fact: &Fact) {
        let Booking::Point(run) = Booking::of(fact) else {
            return;
        };
        let cell = Cell::of(run.line);
        let (month, place) = self.place(run.interval);

        let points = &mut self.months.entry(month).or_default().points;
        let own = points
            .entry(run.point)
            .or_insert_with(|| vec![None; MONTH_INTERVALS]);
        own[place] = Some(Energy {
            load: narrow(cell.load),
            generation: narrow(cell.generation),
            net: narrow(cell.net),
            is_measured: cell.actual,
        });
        if self.months.len() > MONTHS_MAX {
            self.months.pop_first();
        }
    }

    /// The state keeps a month's readings only until the close after its own.
    fn add_main_meters(&mut self, first: DeliveryInterval, last: DeliveryInterval) {
        let state = self.ledger.state();
        let Some(month) = self
            .months
            .get_mut(&LocalMonth::of(first, state.registry.utc_offset_minutes()))
        else {
            return;
        };

        month.main = [MeterKind::Import, MeterKind::Export].map(|kind| {
            let meters = Vec::from_iter(
                state
                    .registry
                    .boundary()
                    .iter()
                    .filter(|it| it.kind == kind),
            );
            let measured = |at| {
                let active = meters.iter().filter(|it| it.from <= at);
                let energies = active.map(|it| Some(state.measured(it.id, at)?.0));
                Some((at, energies.reduce(|sum, it| Some(sum? + it?))??))
            };
            let total = Total::of_main(state, kind, (first, last));
            MainEnergy {
                intervals: (first.0..=last.0)
                    .map(DeliveryInterval)
                    .filter_map(measured)
                    .collect(),
                total: total.map(|it| (first..last.next(), it.energy.0)),
            }
        });
    }

    fn add_open_months(&mut self) {
        let state = self.ledger.state().clone();
        let draft = state.into_draft_with(&mut |_, facts| {
            facts.iter().for_each(|(_, fact)| self.add_settlement(fact));
        });
        for month in &draft.months {
            self.add_main_meters(month.first, month.last);
        }
    }

    /// A utility bill gives the import of a month without a main meter.
    fn add_utility_bills(&mut self, books: &Books) {
        let offset = self.offset();
        let state = self.ledger.state();
        for (name, month) in &mut self.months {
            let closed = state.months.closed(*name).and_then(|it| it.bill.as_ref());
            let bill = closed.or(state.billing.utility_bill(*name));
            self.prices.add(books, *name, bill.map(|it| it.amount));

            let range = wattle_words::moment::of_month(*name, offset);
            if let Some((bill, (first, last))) = bill.zip(range) {
                let [import, export] = &mut month.main;
                import
                    .total
                    .get_or_insert((first..last.next(), bill.imported.0));
                if bill.exported.0 > 0 {
                    export
                        .total
                        .get_or_insert((first..last.next(), bill.exported.0));
                }
            }
        }
    }

    fn whole_days(&self) -> Option<Range<DeliveryInterval>> {
        let state = self.ledger.state();
        let (oldest, _) =
            wattle_words::moment::of_month(*self.months.keys().next()?, self.offset())?;
        let has_any = |at: &DeliveryInterval| {
            let (month, place) = self.place(*at);
            let mut points = self
                .months
                .get(&month)
                .into_iter()
                .flat_map(|it| it.points.values());
            points.any(|it| it[place].is_some())
        };
        let settled = state.clock().next_settlement;
        let first = (oldest.0..settled.0).map(DeliveryInterval).find(has_any)?;
        let awaited = state.missing_readings().map_or(settled, |it| it.from);
        let end = awaited.min(read_until(state)?).min(settled);

        let midnight = |at: DeliveryInterval| {
            at.minus(LocalQuarter::of(at, self.offset()).quarter_of_day.into())
        };
        let period = midnight(first.plus(DeliveryInterval::PER_DAY - 1))..midnight(end);
        (!period.is_empty()).then_some(period)
    }

    /// The park's own values, with its tariff unless another one is studied.
    pub fn terms(&self, with_tariff: bool) -> RecordedTerms {
        let state = self.ledger.state();
        let now = state.clock().next_settlement;
        let month_terms = state.months.terms_at(now);
        let tenant_demand = month_terms.map(|it| Price(it.prices.demand));
        let tariff = self.prices.tariff(state, now).filter(|_| with_tariff);
        // A landlord who charges no demand may still pay for it, so without a table the study asks.
        let published = tariff.as_ref().and_then(|it| it.demand);
        let charged = tenant_demand.filter(|it| it.0 > 0);
        RecordedTerms {
            park: state.price_schedule().uncapped_terms(now),
            demand: self.prices.demand().or(published).or(charged),
            tenant_demand,
            tariff,
            carbon_mg_per_kwh: state.registry.factor_at(now).milligrams_per_kwh,
            utc_offset_minutes: self.offset(),
        }
    }
}

/// The values that an export states.
pub struct RecordedTerms {
    /// The feed-in price and the wheeling charge.
    pub park: ParkTerms,
    /// The utility's price per kW.
    pub demand: Option<Price>,
    /// What tenants pay per kW.
    pub tenant_demand: Option<Price>,
    /// The utility's tariff.
    pub tariff: Option<NamedTariff>,
    /// The grid's emission factor.
    pub carbon_mg_per_kwh: u32,
    /// The park's time zone.
    pub utc_offset_minutes: i16,
}

/// The end of the latest interval that any meter has reported.
fn read_until(state: &State) -> Option<DeliveryInterval> {
    let latest = state.registry.meters().iter().filter_map(|(meter, _)| {
        let register = state.readings.latest(*meter).map(|(at, _)| at);
        register.max(state.billing.latest_energy(*meter))
    });
    latest.max().map(DeliveryInterval::next)
}
