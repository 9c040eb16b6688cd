//! The sources that covered each point's consumption, for the carbon report and the hourly matched
//! share.
//!
//! Each watt-hour is counted once, where it was consumed. A certificate that a producer sends,
//! sells or loses does not count for that producer. Energy charged into a battery from outside the
//! point is counted at the time of charging, including its losses.

use crate::opening::Opening;
use serde::Serialize;
use std::collections::BTreeMap;
use std::ops::AddAssign;
use wattle_formats::books::{
    AwaitedReadings, Booking, Books, Energy, Observed, Restatement, narrow,
};
use wattle_formats::certificate::{CancelPurpose, CertificateFact};
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::export::EntriesError;
use wattle_formats::registration::{CarbonFactor, ParticipantId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::settlement::PointSettlement;
use wattle_market::units::WattHours;
use wattle_ordered::Map;

/// Consumption and the sources that covered it, in Wh.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Use {
    /// Consumed at the point, excluding battery charging.
    pub used: i128,
    /// Own generation, consumed in the same interval.
    pub own: i128,
    /// Own generation, consumed from a battery (policy `energytag`).
    pub stored: i128,
    /// Taken from outside the point, charging included.
    pub taken: i128,
    /// Certificates that came with energy from within the park.
    pub received: i128,
    /// Certificates that were cancelled for this use.
    pub claimed: i128,
    /// The lesser of consumption and its green coverage, summed over intervals.
    pub matched: i128,
    /// Taken from outside and covered by no certificate.
    pub rest: i128,
    /// Micrograms of CO2 of all that was taken, by the factor of each interval.
    pub taken_ug: i128,
    /// Micrograms of CO2 of the rest.
    pub rest_ug: i128,
    /// Intervals that were settled on an estimate.
    pub substituted: i128,
}

impl Use {
    /// A purchase with its certificates and emissions. The other fields are zero.
    pub fn purchased(taken: i128, received: i128, claimed: i128, mg_per_kwh: u32) -> Use {
        let rest = taken - received - claimed;
        // Milligrams per kilowatt-hour times watt-hours are micrograms.
        let factor = i128::from(mg_per_kwh);
        Use {
            taken,
            received,
            claimed,
            rest,
            taken_ug: taken * factor,
            rest_ug: rest * factor,
            ..Use::default()
        }
    }

    /// The effect of a true-up or of notes, which bring no certificates.
    pub fn restated(change: &Restatement, mg_per_kwh: u32) -> Use {
        let energy = change.energy();
        Use {
            used: energy.used,
            ..Use::purchased(energy.purchased, 0, 0, mg_per_kwh)
        }
    }
}

impl AddAssign for Use {
    fn add_assign(&mut self, other: Use) {
        self.used += other.used;
        self.own += other.own;
        self.stored += other.stored;
        self.taken += other.taken;
        self.received += other.received;
        self.claimed += other.claimed;
        self.matched += other.matched;
        self.rest += other.rest;
        self.taken_ug += other.taken_ug;
        self.rest_ug += other.rest_ug;
        self.substituted += other.substituted;
    }
}

/// One point's latest settlement of one interval. A year has 35,000 of these per point, so only the
/// values that are summed are kept.
#[derive(Debug, Clone, Copy, Default)]
struct Cell {
    is_settled: bool,
    is_estimate: bool,
    used: i64,
    own: i64,
    self_used: i64,
    taken: i64,
    received: i64,
    sent: i64,
    stored: i64,
    claimed: i64,
}

impl Cell {
    fn settle(&mut self, line: &PointSettlement) {
        self.is_settled = true;
        self.is_estimate = !line.actual;
        let energy = Energy::of(line);
        self.self_used = narrow(energy.self_used);
        [self.used, self.own, self.taken, self.received, self.sent] = [
            energy.used,
            energy.certified_on_site,
            energy.purchased,
            energy.certificates_received,
            energy.certificates_sent,
        ]
        .map(narrow);
    }
}

/// The consumption of a period and its coverage.
#[derive(Debug, Clone, Default)]
pub struct GreenUse {
    cells: Map<(PointId, DeliveryInterval), Cell>,
    /// The only point to count, or `None` for all points.
    only: Option<PointId>,
    factors: Map<DeliveryInterval, CarbonFactor>,
    restatements: Vec<Restatement>,
    /// Each month's import without its account, and its mean factor in mg/kWh.
    pub imports: Vec<(LocalMonth, Observed<WattHours>, i128)>,
    /// The readings that the period awaits. If it ends before them, all of it has readings.
    pub missing_readings: Option<AwaitedReadings>,
    /// The owner of each point.
    pub owners: BTreeMap<PointId, ParticipantId>,
    /// Participants' names.
    pub names: BTreeMap<ParticipantId, String>,
    /// Certificates that participants sent, transferred or cancelled for others. These are excluded
    /// from their own totals.
    pub elsewhere: BTreeMap<ParticipantId, OtherCertificates>,
}

/// A participant's certificates that do not cover their own consumption.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct OtherCertificates {
    /// Sent to neighbors with their energy.
    pub sent: i128,
    /// Transferred to other participants.
    pub transferred: i128,
    /// Cancelled for a named beneficiary.
    pub declared: i128,
}

impl GreenUse {
    /// Like `read_of`, for an open export, including any draft.
    ///
    /// # Errors
    /// Where the export cannot be read to its end.
    pub fn of(
        opening: &Opening<'_>,
        point: Option<PointId>,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<GreenUse, EntriesError> {
        let mut uses = GreenUse {
            only: point,
            missing_readings: opening.missing_readings().cloned(),
            ..GreenUse::default()
        };
        opening.covering(from)?;

        let mut holders = opening.holders();
        let mut books = Books::default();
        for entry in opening.entries_and_draft()? {
            let entry = entry?;
            books.read_entry(&entry);
            match entry {
                entry @ Entry::Event { .. } => holders.gather(&entry),
                Entry::Derived {
                    participant, fact, ..
                } => {
                    let within = |interval: DeliveryInterval| (from..=to).contains(&interval);
                    uses.fact(participant.unwrap_or_default(), fact, within);
                }
                _ => {}
            }
        }

        let points = holders.points();
        uses.owners = points.map(|(id, held)| (id, held.participant)).collect();
        uses.names = holders.names();
        uses.restatements = opening.restatements(&books, from, to);
        let offset = opening.ledger.genesis().body().utc_offset_minutes;
        for (at, factor) in uses.factors.iter_mut() {
            if let Some(restated) = books.restated_factor(LocalMonth::of(*at, offset)) {
                factor.clone_from(restated);
            }
        }
        uses.add_imports(&books, from, to, offset);

        if let Some(point) = point {
            let at_points = uses
                .restatements
                .iter()
                .flat_map(|change| change.at_points(&uses.owners));
            let own = at_points.filter_map(|(at, change)| (at == point).then_some(change));
            uses.restatements = own.collect();
        }
        Ok(uses)
    }

    /// Finds the park's import in each month that has a settlement.
    fn add_imports(
        &mut self,
        books: &Books,
        from: DeliveryInterval,
        to: DeliveryInterval,
        offset: i16,
    ) {
        let mut next = from;
        while let Some((&settled, _)) = self.factors.range(next..).next() {
            let last = settled.last_of_month(offset);
            let previous = last
                .minus(32 * DeliveryInterval::PER_DAY)
                .last_of_month(offset);
            let factors = self
                .factors
                .range(settled..=last)
                .map(|it| i128::from(it.1.milligrams_per_kwh));
            let (sum, count) = factors.fold((0, 0), |(sum, count), it| (sum + it, count + 1));
            let import = if self.is_unread() {
                Observed::Unknown
            } else {
                books.grid_import((previous.next().max(from), last.min(to)), offset)
            };
            self.imports
                .push((LocalMonth::of(last, offset), import, sum / count));
            next = last.next();
        }
    }

    /// Whether the whole period awaits its readings.
    pub fn is_unread(&self) -> bool {
        let first = || self.cells.keys().map(|(_, at)| at).min();
        self.missing_readings
            .as_ref()
            .is_some_and(|it| Some(&it.from) <= first())
    }

    /// What each point used of its own generation in estimated intervals. That earns no
    /// certificates, so [`GreenUse::rows`] lacks it.
    pub fn uncertified_own_use(&self) -> impl Iterator<Item = (PointId, i128)> {
        let cells = self.cells.iter();
        cells.map(|((point, _), it)| (*point, i128::from(it.self_used) - i128::from(it.own)))
    }

    fn fact(&mut self, whom: ParticipantId, fact: Fact, within: impl Fn(DeliveryInterval) -> bool) {
        match Booking::of(&fact) {
            Booking::Point(run) if within(run.interval) && self.counts(run.point) => {
                let cell = self.cells.entry((run.point, run.interval)).or_default();
                let sent = i128::from(run.line.sent.0) - i128::from(cell.sent);
                cell.settle(run.line);
                self.elsewhere.entry(whom).or_default().sent += sent;
            }
            Booking::Interval(run) if within(run.interval) => {
                self.factors.insert(run.interval, run.factor.clone());
            }
            _ => {}
        }
        if let Fact::Certificate(what) = fact {
            self.certificate(whom, what, within);
        }
    }

    fn counts(&self, point: PointId) -> bool {
        self.only.is_none_or(|only| only == point)
    }

    /// The cell of a point and interval, or `None` if the point is not counted.
    fn cell(&mut self, point: PointId, interval: DeliveryInterval) -> Option<&mut Cell> {
        let place = (point, interval);
        self.counts(point)
            .then(|| self.cells.entry(place).or_default())
    }

    fn certificate(
        &mut self,
        whom: ParticipantId,
        what: CertificateFact,
        within: impl Fn(DeliveryInterval) -> bool,
    ) {
        match what {
            CertificateFact::Cancelled {
                certificate,
                quantity,
                purpose,
            } if within(certificate.interval) => match purpose {
                CancelPurpose::Use(point) => {
                    if let Some(cell) = self.cell(point, certificate.interval) {
                        cell.claimed = cell.claimed.saturating_add(quantity.0);
                    }
                }
                CancelPurpose::Declared(_) => {
                    let row = self.elsewhere.entry(whom).or_default();
                    row.declared += i128::from(quantity.0);
                }
            },
            CertificateFact::StorageDischarged {
                certificate,
                covered,
                ..
            } if within(certificate.interval) => {
                if let Some(cell) = self.cell(certificate.point, certificate.interval) {
                    cell.stored = cell.stored.saturating_add(covered.0);
                }
            }
            CertificateFact::Transferred {
                certificate,
                from,
                quantity,
                ..
            } if within(certificate.interval) && from == whom => {
                let row = self.elsewhere.entry(whom).or_default();
                row.transferred += i128::from(quantity.0);
            }
            _ => {}
        }
    }

    /// What each point used in each interval, in the order of points.
    pub fn rows(&self) -> impl Iterator<Item = (PointId, DeliveryInterval, Use)> {
        self.cells.iter().filter_map(|((point, interval), cell)| {
            let factor = self.factors.get(interval)?;
            cell.is_settled
                .then(|| (*point, *interval, use_of(cell, factor)))
        })
    }

    /// The true-ups and notes of the period, with what they add to the sums of [`GreenUse::rows`].
    pub fn restatements(&self) -> impl Iterator<Item = (&Restatement, Use)> {
        self.restatements.iter().map(|change| {
            let factor = self.factors.range(..=change.last).next_back();
            (
                change,
                Use::restated(change, factor.map_or(0, |(_, it)| it.milligrams_per_kwh)),
            )
        })
    }

    /// Factors that were in force, each once, with the first interval of its use.
    pub fn factors(&self) -> Vec<(DeliveryInterval, &CarbonFactor)> {
        let mut factors: Vec<(DeliveryInterval, &CarbonFactor)> = Vec::new();
        for (interval, factor) in &self.factors {
            if factors.iter().all(|(_, known)| *known != factor) {
                factors.push((*interval, factor));
            }
        }
        factors
    }
}

fn use_of(cell: &Cell, factor: &CarbonFactor) -> Use {
    let own = i128::from(cell.own);
    let used = i128::from(cell.used);
    let taken = i128::from(cell.taken);
    let received = i128::from(cell.received);
    let stored = i128::from(cell.stored);
    let claimed = i128::from(cell.claimed);
    let covered = own + stored + received + claimed;
    Use {
        used,
        own,
        stored,
        matched: used.min(covered),
        substituted: i128::from(cell.is_estimate),
        ..Use::purchased(taken, received, claimed, factor.milligrams_per_kwh)
    }
}
