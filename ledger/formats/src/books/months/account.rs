//! The sums of one participant's documents for one month.

use super::notes::NotedEnergy;
use crate::bill::{Bill, BilledMeter, LineKind, Note, Section};
use crate::books::{GridPurchases, narrow};
use crate::record::SharedEnergy;
use crate::registration::{MeterId, MeterKind, Ratio};
use bincode::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::IntervalRange;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};

/// Amounts are nano-yuan that the participant pays, and energy is in watt-hours.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct AccountMonth {
    pub(super) meters: Vec<BilledPeriod>,
    /// The total of the bill, once there is one.
    pub(super) billed: Option<i128>,
    /// The part of the bill that was posted to the residue.
    pub(super) to_residue: i128,
    /// The bill's purchases less sales, without true-ups.
    pub(super) net_purchases: i128,
    /// The bill's energy that bears shared energy.
    pub(super) purchased: i128,
    /// The bill's sales to the grid, without true-ups.
    pub(super) exported: i128,
    pub(super) has_sales: bool,
    pub(super) noted: i128,
    pub(super) noted_energy: NotedEnergy,
    /// What the resale cap refunded, on the bill or by notes.
    pub(super) refunded: i128,
    /// The grid purchases on the bill and its notes.
    pub(super) grid: GridPurchases,
    /// The bill's grid energy and its cost.
    pub(super) grid_energy: (i128, i128),
    /// The bill's demand and capacity charges.
    pub(super) demand: i128,
    /// The bill's true-ups of purchases, which belong to earlier months.
    pub(super) carried: (i128, i128),
    /// Purchases in the park, their wheeling, and late fees.
    pub(super) uncounted: [i128; 3],
    /// The part of the late fees that was charged although nothing was overdue.
    pub(super) unearned_late_fees: i128,
    /// The sum of the points' billed demands, in watts.
    pub(super) demand_w: i128,
}

/// A meter's part of a bill.
#[derive(Debug, Clone, Copy, Encode, Decode)]
pub(super) struct BilledPeriod {
    pub(super) meter: MeterId,
    pub(super) point: PointId,
    pub(super) kind: MeterKind,
    pub(super) is_deducted: bool,
    pub(super) period: IntervalRange,
    pub(super) ratio: Ratio,
    pub(super) energy: WattHours,
    /// Whether registers at both ends give the energy, so that at most its timing is estimated.
    pub(super) is_read: bool,
}

impl AccountMonth {
    pub(super) fn add_meter(&mut self, meter: &BilledMeter) {
        self.meters.push(BilledPeriod {
            meter: meter.meter,
            point: meter.point,
            kind: meter.kind,
            is_deducted: meter.is_deducted,
            period: IntervalRange::new(meter.first, meter.last),
            ratio: meter.ratio,
            energy: meter.energy,
            is_read: meter.is_read_at_ends(),
        });
    }

    pub(super) fn add_bill(&mut self, bill: &Bill) {
        self.to_residue = bill.to_residue.0.into();
        for line in &bill.lines {
            let energy = i128::from(line.energy.0);
            self.add_line(line.kind, energy, line.amount);
            let add = |sum: &mut (i128, i128), amount| *sum = (sum.0 + energy, sum.1 + amount);
            let amount = i128::from(line.amount.0);
            match line.kind {
                LineKind::GridEnergy => add(&mut self.grid_energy, amount),
                LineKind::TrueUp => add(&mut self.carried, amount),
                LineKind::Demand | LineKind::Capacity => self.demand += amount,
                _ => {}
            }
            if SharedEnergy::BASIS.contains(&line.kind) {
                self.purchased += energy;
            }
            self.has_sales |= line.kind.section() == Section::Sales;
            match line.kind {
                LineKind::Wheeling | LineKind::TrueUp | LineKind::SalesTrueUp => {}
                LineKind::FeedIn | LineKind::Export => {
                    self.net_purchases -= energy;
                    self.exported += energy;
                }
                kind if kind.section() == Section::Sales => self.net_purchases -= energy,
                _ => self.net_purchases += energy,
            }
        }
    }

    pub(super) fn add_note(&mut self, note: &Note, was_overdue: bool) {
        self.noted += i128::from(note.total().0);
        self.noted_energy.add(note);
        for line in &note.lines {
            self.add_line(line.kind, line.energy.0.into(), line.amount);
            if line.kind == LineKind::LateFee && (!was_overdue || line.amount < Money::ZERO) {
                self.unearned_late_fees =
                    (self.unearned_late_fees + i128::from(line.amount.0)).max(0);
            }
        }
    }

    /// Adds a cap refund that is on no bill or note.
    pub(super) fn add_refund(&mut self, amount: Money) {
        self.noted -= i128::from(amount.0);
        self.refunded += i128::from(amount.0);
    }

    fn add_line(&mut self, kind: LineKind, energy: i128, amount: Money) {
        self.grid.add_line(kind, energy, amount.0.into());
        let amount = i128::from(amount.0);
        match kind {
            LineKind::CapRefund => self.refunded -= amount,
            LineKind::SupplyBought
            | LineKind::ForwardBought
            | LineKind::PoolBought
            | LineKind::Shortfall => self.uncounted[0] += amount,
            LineKind::Wheeling => self.uncounted[1] += amount,
            LineKind::LateFee => self.uncounted[2] += amount,
            _ => {}
        }
    }

    /// From the first to the last interval of its meters.
    pub(super) fn period(&self) -> Option<IntervalRange> {
        self.meters
            .iter()
            .map(|row| row.period)
            .reduce(IntervalRange::span)
    }

    /// The energy of the participant's own meters of one kind.
    pub(super) fn metered(&self, kind: MeterKind) -> i128 {
        let own = self
            .meters
            .iter()
            .filter(|row| row.kind == kind && !row.is_deducted);
        own.map(|row| i128::from(row.energy.0)).sum()
    }

    /// Whether the participant has plants, and no meter for purchases.
    pub(super) fn is_producer(&self) -> bool {
        self.has_sales && self.meters.iter().all(|row| row.kind.is_credit())
    }

    /// The bill with its notes.
    pub(super) fn total(&self) -> i128 {
        self.billed.unwrap_or(0) + self.noted
    }

    /// The net import of the participant's points.
    pub(super) fn net_use(&self) -> i128 {
        self.signed_meters().map(|signed| signed.1).sum()
    }

    /// What each meter adds to the net use of its point.
    pub(super) fn signed_meters(&self) -> impl Iterator<Item = (PointId, i128)> {
        let is_connection = |kind| matches!(kind, MeterKind::Import | MeterKind::Export);
        let connections = self
            .meters
            .iter()
            .filter(|row| is_connection(row.kind) && !row.is_deducted);
        let connected: BTreeSet<PointId> = connections.map(|row| row.point).collect();
        let signed = move |row: &BilledPeriod| {
            let energy = i128::from(row.energy.0) * if row.kind.is_credit() { -1 } else { 1 };
            if row.is_deducted {
                -energy
            } else if connected.contains(&row.point) && !is_connection(row.kind) {
                // A connection meter already includes the meters behind it.
                0
            } else {
                energy
            }
        };
        self.meters.iter().map(move |row| (row.point, signed(row)))
    }

    /// Consumption, excluding battery charging.
    pub(super) fn used(&self) -> i128 {
        self.net_use() + self.metered(MeterKind::Generation) + self.metered(MeterKind::Discharge)
            - self.metered(MeterKind::Charge)
    }
}

/// The net import of each metering point on one bill, excluding its sub-meters' energy.
pub fn net_use_by_point(meters: &[BilledMeter]) -> BTreeMap<PointId, WattHours> {
    let mut account = AccountMonth::default();
    let mut sums = BTreeMap::<_, i128>::new();
    meters.iter().for_each(|row| account.add_meter(row));
    for (point, energy) in account.signed_meters() {
        *sums.entry(point).or_default() += energy;
    }
    let sums = sums.into_iter();
    sums.map(|(point, sum)| (point, WattHours(narrow(sum))))
        .collect()
}
