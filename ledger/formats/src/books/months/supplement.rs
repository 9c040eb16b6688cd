//! What the books keep besides the totals of the bills, mostly for the solar account.

use super::Books;
use crate::bill::{Bill, BilledMeter, LineKind};
use crate::books::{Booking, MeasuredOutput, PointRun, narrow};
use crate::derived::Fact;
use crate::metering::MeteringChange;
use crate::record::Record;
use crate::registration::{CarbonFactor, MeterId, MeterKind, ParticipantId};
use bincode::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};

/// A park that closes no months keeps its plants' output for this many intervals.
const OPEN_OUTPUT_MAX: u64 = 120 * DeliveryInterval::PER_DAY;

#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct Supplement {
    /// The measured generation of the open months, which final settlement can still replace.
    open_output: BTreeMap<(DeliveryInterval, PointId), WattHours>,
    pub(super) output: BTreeMap<LocalMonth, MeasuredOutput>,
    pub(super) bills: BTreeMap<(ParticipantId, LocalMonth), BillDetails>,
    /// The corrected ratings, in watts.
    pub(super) ratings: BTreeMap<PointId, u32>,
    /// The restated emission factors, by year.
    factors: BTreeMap<u16, CarbonFactor>,
    pub(super) opening_date: Option<DeliveryInterval>,
    /// The latest demand that was entered for each point, with its interval and in watts.
    pub(super) demands: BTreeMap<PointId, (DeliveryInterval, u32)>,
    legal_names: BTreeMap<ParticipantId, String>,
}

/// What a bill says about sales and prices. Amounts are nano-yuan, and energy is in watt-hours.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct BillDetails {
    /// The energy that was sold to neighbors, or to the grid at a feed-in price.
    pub(super) sold: i128,
    /// The payment for it, before any valley deduction.
    pub(super) revenue: i128,
    /// The part of `sold` that earned a feed-in price.
    pub(super) fed_in: i128,
    /// The part of `revenue` for it.
    pub(super) feed_in_revenue: i128,
    /// The purchases of meters that have neither intervals nor time-of-use registers.
    pub(super) untimed: i128,
    /// Whether orders were filled, whose energy need not match the meters.
    pub(super) has_orders: bool,
    /// The meters that have estimated intervals.
    pub(super) estimated: BTreeSet<MeterId>,
    /// The prices of its grid energy.
    pub(super) prices: BTreeSet<Price>,
}

impl BillDetails {
    fn add(&mut self, bill: &Bill) {
        use LineKind::*;
        for line in &bill.lines {
            if matches!(line.kind, FeedIn | SupplySold | ForwardSold | PoolSold) {
                self.sold += i128::from(line.energy.0);
                self.revenue -= i128::from(line.amount.0);
            }
            if line.kind == FeedIn {
                self.fed_in += i128::from(line.energy.0);
                self.feed_in_revenue -= i128::from(line.amount.0);
            }
            self.has_orders |=
                matches!(line.kind, ForwardBought | ForwardSold | Shortfall | Excess);
            self.prices
                .extend(line.price.filter(|_| line.kind == GridEnergy));
        }
    }
}

fn untimed_purchases(meter: &BilledMeter) -> i128 {
    let is_purchase =
        matches!(meter.kind, MeterKind::Load | MeterKind::Import) && !meter.is_deducted;
    let has_bands = [meter.opening, meter.closing]
        .iter()
        .all(|end| end.is_some_and(|read| read.bands.is_some()));
    if !is_purchase || has_bands {
        return 0;
    }

    let intervals = IntervalRange::new(meter.first, meter.last).length().max(1);
    i128::from(meter.energy.0) * i128::from(meter.estimated).min(intervals) / intervals
}

impl Supplement {
    pub(super) fn read_record(&mut self, record: &Record) {
        self.ratings.extend(
            record
                .plant_rating()
                .map(|rating| (rating.point, rating.watts)),
        );
        self.factors.extend(
            record
                .restated_factor()
                .map(|restated| (restated.year, restated.factor)),
        );
        self.opening_date = record.opening_date().or(self.opening_date);
    }

    pub(super) fn read(&mut self, participant: ParticipantId, fact: &Fact, booking: Booking<'_>) {
        match (booking, fact) {
            (Booking::Point(run), _) => self.read_output(&run),
            (Booking::Interval(run), _) => {
                let oldest = run.interval.minus(OPEN_OUTPUT_MAX);
                while self.take_output_before(oldest).is_some() {}
            }
            (Booking::Meter(meter), _) if meter.estimated > 0 => {
                let details = self.bills.entry((participant, meter.month)).or_default();
                details.estimated.insert(meter.meter);
                details.untimed += untimed_purchases(meter);
            }
            (Booking::Bill(bill), _) => {
                self.bills
                    .entry((participant, bill.month))
                    .or_default()
                    .add(bill);
            }
            (Booking::Close(close), _) => {
                let range = close.range();
                while let Some(((at, point), energy)) = self.take_output_before(range.last.next()) {
                    if range.contains(at) {
                        self.output
                            .entry(close.month)
                            .or_default()
                            .add(point, at, energy);
                    }
                }
            }
            (_, Fact::MeteringCorrected(it)) => {
                if let (Some(point), &MeteringChange::Demand { watts }) = (it.point, &it.change)
                    && self
                        .demands
                        .get(&point)
                        .is_none_or(|(at, _)| *at <= it.first)
                {
                    self.demands.insert(point, (it.first, watts));
                }
            }
            (_, Fact::PartyRecorded(party)) => {
                self.legal_names
                    .insert(participant, party.legal_name.clone());
            }
            _ => {}
        }
    }

    fn read_output(&mut self, run: &PointRun<'_>) {
        let generated = run.line.green.total();
        let key = (run.interval, run.point);

        if generated > 0 && !run.substituted.contains(&MeterKind::Generation) {
            self.open_output.insert(key, WattHours(narrow(generated)));
        } else if run.is_adjustment {
            self.open_output.remove(&key);
        }
    }

    fn take_output_before(
        &mut self,
        end: DeliveryInterval,
    ) -> Option<((DeliveryInterval, PointId), WattHours)> {
        let oldest = self.open_output.first_entry()?;
        (oldest.key().0 < end).then(|| oldest.remove_entry())
    }
}

impl Books {
    /// Supplies a closed month's measured output, for a caller who does not pass its settlements.
    pub fn set_measured_output(&mut self, month: LocalMonth, output: MeasuredOutput) {
        self.supplement.output.insert(month, output);
    }

    /// The factor with which the office has restated a month's year, if it has.
    pub fn restated_factor(&self, month: LocalMonth) -> Option<&CarbonFactor> {
        self.supplement
            .factors
            .get(&u16::try_from(month.0 / 12).ok()?)
    }

    /// The landlord's registered company name, if the books have read it and a month close.
    pub fn landlord_name(&self) -> Option<&str> {
        let name = self
            .supplement
            .legal_names
            .get(&self.closes().next_back()?.landlord)?;
        Some(name.as_str()).filter(|text| !text.is_empty())
    }
}
