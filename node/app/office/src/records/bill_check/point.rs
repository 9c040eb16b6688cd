//! What a point's registers say that it bought and sold, and what they leave to timing.

use wattle_formats::bill::BilledMeter;
use wattle_formats::books::{BillCheck, BillException};
use wattle_formats::registration::{MeterKind, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_state::State;
use wattle_state::billing::MonthDraft;

use super::energy::{Cost, Pricer, SalesPrice};
use crate::Period;

/// One point's month, as if it had not traded.
pub(super) struct PointMonth {
    /// Purchases less sales, in watt-hours.
    pub(super) net: i128,
    /// The purchases, unless timing decides how much of the energy offsets the sales.
    pub(super) bought: Option<Cost>,
    /// The highest import in one interval, if every interval was measured.
    pub(super) peak: Option<i128>,
    pub(super) exception: Option<BillException>,
}

/// The meters on one point's bill.
pub(super) struct PointMeters<'a> {
    pub(super) state: &'a State,
    pub(super) draft: &'a MonthDraft,
    pub(super) rows: &'a [&'a BilledMeter],
}

/// Whether a meter adds to its payer's purchases.
fn adds_to_purchases(row: &BilledMeter) -> bool {
    row.kind.is_credit() == row.is_deducted
}

fn is_connection(kind: MeterKind) -> bool {
    matches!(kind, MeterKind::Import | MeterKind::Export)
}

impl PointMeters<'_> {
    fn has(&self, kind: MeterKind) -> bool {
        self.rows
            .iter()
            .any(|it| it.kind == kind && !it.is_deducted)
    }

    /// The meters that decide the bill. A connection meter already counts what is behind it.
    fn counted(&self) -> impl Iterator<Item = &BilledMeter> {
        let has_connection = self.has(MeterKind::Import) || self.has(MeterKind::Export);
        let rows = self.rows.iter().copied();
        rows.filter(move |it| it.is_deducted || is_connection(it.kind) || !has_connection)
    }

    /// The intervals whose prices apply to a row. A reading period takes its point's month.
    fn priced_period(&self, row: &BilledMeter) -> Option<Period> {
        let registry = &self.state.registry;
        let meter = registry.meters().get(&row.meter)?;
        if self
            .state
            .meter_period(meter, (self.draft.first, self.draft.last))
            .is_none()
        {
            return Some((row.first, row.last));
        }

        let start = registry.points().get(&row.point)?.from.max(meter.from);
        let end = registry
            .tenancy()
            .end(row.point)
            .map_or(self.draft.last, |it| it.minus(1));
        Some((start, end))
    }

    /// A sub-meter's whole period, if the row's point had its parent throughout. A vacant unit's
    /// row omits the intervals without energy, so its own ends need not have registers.
    fn deducted_period(&self, row: &BilledMeter) -> Option<Period> {
        let registry = &self.state.registry;
        let meter = registry.meters().get(&row.meter)?;
        let month = (self.draft.first, self.draft.last);
        let read = self.state.meter_period(meter, month);
        let (first, last) = read.map_or(month, |period| (period.first, period.last));

        let start = registry.points().get(&row.point)?.from;
        let has_parent = |at| {
            let parent = self.state.parent_meter(meter, at);
            parent.is_some_and(|parent| registry.tenancy().point_of(parent, at) == row.point)
        };
        let is_occupied = start <= first && !registry.tenancy().has_ended(row.point, last);
        (row.is_deducted && is_occupied && has_parent(first) && has_parent(last))
            .then_some((first, last))
    }

    /// Whether no interval of the point was measured.
    pub(super) fn is_unmeasured(&self) -> bool {
        let mut own = self.counted().filter(|it| !it.is_deducted);
        own.all(|it| u64::from(it.estimated) > it.last.0 - it.first.0)
    }

    /// `None` if a register is missing.
    pub(super) fn metered(&self, pricer: &mut Pricer<'_>, tariff: TariffId) -> Option<PointMonth> {
        let mut sum = Cost::ZERO;
        let mut added = Cost::ZERO;
        for row in self.counted() {
            let priced = self.priced_period(row)?;
            let cost = pricer
                .cost(row.meter, (row.first, row.last), priced, tariff)
                .or_else(|| pricer.cost(row.meter, self.deducted_period(row)?, priced, tariff))?;
            sum = sum.plus(cost, adds_to_purchases(row));
            if adds_to_purchases(row) {
                added = added.plus(cost, true);
            }
        }

        let is_parent = self.rows.iter().any(|it| it.is_deducted);
        let has_source = self.has(MeterKind::Generation) || self.has(MeterKind::Discharge);
        let can_sell = has_source || self.has(MeterKind::Export) && !is_parent;
        // Sub-meters that exceed their parent fail the identity of the books.
        if sum.energy < 0 && is_parent && !can_sell {
            return None;
        }

        let curve = self.curve(sum.energy);
        let peak = curve
            .as_ref()
            .map(|it| it.iter().copied().fold(0, Ord::max));
        let nets_own_use = is_parent && !(has_source && self.has(MeterKind::Import));
        let (bought, exception) = match curve {
            Some(curve) if nets_own_use && curve.iter().any(|it| *it < 0) => {
                let bought = (!can_sell).then(|| sum.unpriced());
                (bought, Some(BillException::SubMeters))
            }
            Some(curve) => {
                let bought = pricer.cost_of_curve(&curve, tariff)?;
                let netted = added.energy - bought.energy;
                let is_netted = self.has(MeterKind::Import)
                    && !is_parent
                    && netted > BillCheck::ENERGY_TOLERANCE.0.into();
                (
                    Some(bought),
                    is_netted.then_some(BillException::BothDirections),
                )
            }
            None if !can_sell => (Some(sum), None),
            None if is_parent => (None, Some(BillException::SubMeters)),
            None if self.has(MeterKind::Import) && self.measures_both_directions() => {
                (None, Some(BillException::BothDirections))
            }
            None if self.has(MeterKind::Import) || added.energy == 0 => (Some(added), None),
            None => (None, Some(BillException::SelfUse)),
        };

        Some(PointMonth {
            net: sum.energy,
            bought,
            peak: peak.filter(|_| exception != Some(BillException::SubMeters)),
            exception,
        })
    }

    /// The prices that the point's sales usually earn, and all that they can earn.
    pub(super) fn sales_prices(&self, is_usual: bool) -> Vec<SalesPrice> {
        let is_solar = self.has(MeterKind::Generation);
        let is_only_solar = is_solar && is_usual && !self.has(MeterKind::Discharge);
        let all: [(bool, SalesPrice); 2] = [
            (is_solar, |it| it.feed_in),
            (!is_only_solar, |it| it.export),
        ];
        all.into_iter().filter(|it| it.0).map(|it| it.1).collect()
    }

    /// The net import of each interval of the month, if measured values add up to the registers'.
    fn curve(&self, total: i128) -> Option<Vec<i128>> {
        let first = self.draft.first;
        let last = self.draft.last;
        let mut curve = vec![0; (last.0 - first.0 + 1) as usize];
        for row in self.counted() {
            for at in row.first.0..=row.last.0 {
                let energy = i128::from(self.state.measured(row.meter, DeliveryInterval(at))?.0);
                *curve.get_mut(at.checked_sub(first.0)? as usize)? += if adds_to_purchases(row) {
                    energy
                } else {
                    -energy
                };
            }
        }
        (curve.iter().sum::<i128>() == total).then_some(curve)
    }

    /// Whether import and export were both measured in some interval.
    fn measures_both_directions(&self) -> bool {
        let flows = |kind, at| {
            self.counted().any(|row| {
                row.kind == kind
                    && (row.first..=row.last).contains(&at)
                    && self
                        .state
                        .measured(row.meter, at)
                        .is_some_and(|it| it.0 > 0)
            })
        };
        let mut month = (self.draft.first.0..=self.draft.last.0).map(DeliveryInterval);
        month.any(|at| flows(MeterKind::Export, at) && flows(MeterKind::Import, at))
    }
}
