//! Grid charges other than the tariff and demand charge, and the cap on the park's resale markup
//! (rules.md, section 18).

use super::{Demand, PARTICIPANTS, POINTS, of_month};
use crate::registry::Registry;
use crate::rows::in_force::InForce;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::sound::{WIDE_BOUND, Within as _};
use crate::{Facts, State, table_number};
use bincode::{Decode, Encode};
use wattle_formats::billing::UtilityBill;
use wattle_formats::derived::Fact;
use wattle_formats::registration::{ParticipantId, is_name};
use wattle_formats::rejection::Rejection;
use wattle_market::grid_bill::{GridLines, GridTerms, overrun, resale_allowed, share_line};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::invoice::round_to_fen;
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::{PointInput, PointSettlement};
use wattle_market::share::proportion;
use wattle_market::units::{Money, WattHours};
use wattle_ordered::Map;

/// A point's grid purchases in a month so far, in 128 bits so that they cannot overflow.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub(crate) struct GridUse {
    /// Watt-hours.
    pub energy: i128,
    /// What the tariff charged for them, in nano-yuan.
    pub paid: i128,
}

/// A closed month's totals for the resale cap.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Resale {
    /// The maximum markup over the park's cost, in basis points.
    pub cap_bp: u32,
    /// The grid energy resold to tenants, in watt-hours.
    pub sold: i128,
}

/// A participant's payment and refund in a month with a resale cap.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub(crate) struct ResalePart {
    /// The total paid for grid energy, including related charges.
    pub paid: Money,
    /// The refund under the resale cap.
    pub repaid: Money,
}

/// A month's resale, and what each participant paid for it.
pub(super) type ResaleWithPayments = (Resale, Map<ParticipantId, Money>);

/// Grid terms, utility bill line items, and monthly purchase and resale totals.
#[derive(Debug, Clone)]
pub struct GridCosts {
    terms: InForce<Option<GridTerms>>,
    lines: Table<LocalMonth, GridLines>,
    uses: Table<(LocalMonth, PointId), GridUse>,
    resales: Table<LocalMonth, Resale>,
    parts: Table<(LocalMonth, ParticipantId), ResalePart>,
    /// The watt-hours that each participant paid for, under the lease rules.
    resold: Table<(LocalMonth, ParticipantId), i128>,
}

parts!(GridCosts {
    terms,
    lines,
    uses,
    resales,
    parts,
    resold
});

impl Default for GridCosts {
    fn default() -> GridCosts {
        GridCosts {
            terms: InForce::new(table_number::GRID_TERMS),
            lines: Table::new(table_number::GRID_LINES),
            uses: Table::new(table_number::GRID_USES),
            resales: Table::new(table_number::RESALES),
            parts: Table::new(table_number::RESALE_PARTS),
            resold: Table::new(table_number::RESOLD_ENERGIES),
        }
    }
}

/// A point's monthly grid charges other than the tariff and the demand charge.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct GridCharge {
    pub(super) used: GridUse,
    pub(super) steps: i128,
    pub(super) power_factor: Money,
    pub(super) overrun: Money,
}

impl GridCharge {
    /// The sum of the tier surcharges, the power factor adjustment and the excess demand charge.
    pub(super) fn sum(&self) -> i128 {
        self.steps + i128::from(self.power_factor.0) + i128::from(self.overrun.0)
    }
}

/// A month's refunds under the resale cap.
pub(super) struct Excess {
    pub(super) fact: Fact,
    pub(super) parts: Vec<(ParticipantId, Money)>,
}

impl GridCosts {
    /// The grid terms of the month whose first invoiced interval is `interval`.
    pub fn terms_at(&self, interval: DeliveryInterval) -> Option<&GridTerms> {
        self.terms.at(interval)?.as_ref()
    }

    /// All versions of the grid terms, by first interval. `None` ends them.
    pub fn terms(
        &self,
    ) -> impl DoubleEndedIterator<Item = (&DeliveryInterval, &Option<GridTerms>)> {
        self.terms.iter()
    }

    /// Lines of the utility's bills by month.
    pub fn lines(&self) -> impl Iterator<Item = (&LocalMonth, &GridLines)> {
        self.lines.iter()
    }

    /// The utility's charges before export credits.
    pub(crate) fn charges(&self, month: LocalMonth, bill: &UtilityBill) -> i128 {
        i128::from(bill.amount.0)
            + self
                .lines
                .get(&month)
                .map_or(0, |lines| i128::from(lines.exports.0))
    }

    pub(crate) fn uses(&self, month: LocalMonth) -> impl Iterator<Item = (PointId, &GridUse)> {
        of_month(&self.uses, month, POINTS)
    }

    pub(super) fn add_use(&mut self, key: (LocalMonth, PointId), used: GridUse) {
        let row = self.uses.entry(key);
        row.energy += used.energy;
        row.paid += used.paid;
    }

    pub(super) fn keep_resold(&mut self, key: (LocalMonth, ParticipantId), energy: i128) {
        self.resold.insert(key, energy);
    }

    /// The nonzero resale cap refunds of a month.
    pub(super) fn repaid(&self, month: LocalMonth) -> Vec<(ParticipantId, Money)> {
        let parts = of_month(&self.parts, month, PARTICIPANTS);
        let repaid = parts.map(|(participant, part)| (participant, part.repaid));
        repaid
            .filter(|(_, amount)| *amount != Money::ZERO)
            .collect()
    }

    /// Records each participant's refund, or resets it to zero if the bill was reversed.
    pub(super) fn note_repaid(
        &mut self,
        month: LocalMonth,
        parts: &[(ParticipantId, Money)],
        is_reversed: bool,
    ) {
        for (participant, amount) in parts {
            if let Some(part) = self.parts.get_mut(&(month, *participant)) {
                part.repaid = if is_reversed { Money::ZERO } else { *amount };
            }
        }
    }

    /// Drops a closed month's purchase totals and stores its resale totals for the cap. Also drops
    /// rows older than a year.
    pub(super) fn store_close(&mut self, month: LocalMonth, resale: Option<ResaleWithPayments>) {
        let used = of_month(&self.uses, month, POINTS);
        for key in used.map(|(point, _)| (month, point)).collect::<Vec<_>>() {
            self.uses.remove(&key);
        }
        if let Some((resale, paid)) = resale {
            self.resales.insert(month, resale);
            for (participant, paid) in paid {
                let repaid = Money::ZERO;
                let part = ResalePart { paid, repaid };
                self.parts.insert((month, participant), part);
            }
        }
        let oldest = month.year_before();
        let lines = self.lines.range(..oldest).map(|(month, _)| *month);
        for key in lines.collect::<Vec<_>>() {
            self.lines.remove(&key);
        }
        let resales = self.resales.range(..oldest).map(|(month, _)| *month);
        for key in resales.collect::<Vec<_>>() {
            self.resales.remove(&key);
        }
        let parts = self.parts.range(..(oldest, ParticipantId(0)));
        for key in parts.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.parts.remove(&key);
            self.resold.remove(&key);
        }
    }

    pub(super) fn check(&self, registry: &Registry) -> Result<(), RowError> {
        for (_, terms) in self.terms.iter() {
            let holds = terms.as_ref().is_none_or(GridTerms::is_valid);
            let what = "has non-increasing tiers or a value out of range";
            require(table_number::GRID_TERMS, holds, what)?;
        }
        for (_, lines) in self.lines.iter() {
            let what = "has a line item out of range";
            require(table_number::GRID_LINES, lines.is_valid(), what)?;
        }
        for ((_, point), used) in self.uses.iter() {
            let bounded = used.energy.is_within(WIDE_BOUND) && used.paid.is_within(WIDE_BOUND);
            let holds = registry.points().contains(point) && bounded;
            let what = "refers to an unregistered point or has a total out of range";
            require(table_number::GRID_USES, holds, what)?;
        }
        for (_, resale) in self.resales.iter() {
            let holds = resale.cap_bp <= 10_000 && resale.sold.is_within(WIDE_BOUND);
            require(table_number::RESALES, holds, "has a value out of range")?;
        }
        for ((_, participant), _) in self.parts.iter() {
            let holds = registry.participants().contains(participant);
            let what = "refers to an unregistered participant";
            require(table_number::RESALE_PARTS, holds, what)?;
        }
        Ok(())
    }
}

impl State {
    /// Sets the grid terms of months whose first invoiced interval is at or after `from`.
    pub(crate) fn set_grid_terms(
        &mut self,
        from: DeliveryInterval,
        terms: Option<&GridTerms>,
    ) -> Result<(), Rejection> {
        self.clock().check_gate(from)?;
        if !terms.is_none_or(GridTerms::is_valid) {
            return Err(Rejection::GridTermsInvalid);
        }
        self.months.grid.terms.set(from, terms.cloned());
        Ok(())
    }

    /// Sets the utility bill's line items for a month that has begun. After the close only the
    /// export credit can change, and nothing can once the closed month's utility bill is recorded.
    pub(crate) fn set_grid_lines(
        &mut self,
        month: LocalMonth,
        lines: &GridLines,
        source: &str,
    ) -> Result<(), Rejection> {
        if !is_name(source) {
            return Err(Rejection::BadName);
        }
        if !lines.is_valid() {
            return Err(Rejection::BillInvalid);
        }
        if month > self.month_of(DeliveryInterval::containing(self.clock().time)) {
            return Err(Rejection::MonthNotClosed);
        }
        self.check_month_open(month)?;
        if let Some(closed) = self.months.closed(month) {
            if closed.bill.is_some() {
                return Err(Rejection::MonthBilled);
            }
            let before = self.months.grid.lines.get(&month);
            let before = before.copied().unwrap_or_default();
            let charged = |lines: &GridLines| (lines.power_factor, lines.overrun);
            if charged(&before) != charged(lines) {
                return Err(Rejection::MonthIsClosed);
            }
        }
        self.months.grid.lines.insert(month, *lines);
        Ok(())
    }

    /// Adds a settlement's grid purchases to the month's totals, or subtracts them if `sign` is −1.
    pub(crate) fn count_grid_use(
        &mut self,
        interval: DeliveryInterval,
        inputs: &Points<PointInput>,
        lines: &Points<PointSettlement>,
        sign: i128,
    ) {
        // The billing rules count grid purchases in the final settlement only.
        if self.rules_at(interval).is_billing()
            || !self.is_counted(interval)
            || self.months.grid.terms_at(interval).is_none()
        {
            return;
        }
        let month = self.month_of(interval);
        for (point, line) in lines.iter() {
            let energy = i128::from(line.unmatched.need.0);
            let Some(input) = inputs.get(point) else {
                continue;
            };
            if energy == 0 {
                continue;
            }
            let used = GridUse {
                energy: sign * energy,
                paid: sign * energy * i128::from(input.terms.retail.0),
            };
            self.months.grid.add_use((month, *point), used);
        }
    }

    /// Each point's monthly grid charges other than the tariff and the demand charge, or `None` if
    /// no grid terms apply.
    pub(super) fn charge_grid(
        &self,
        month: LocalMonth,
        (first, last): (DeliveryInterval, DeliveryInterval),
    ) -> Option<Map<PointId, GridCharge>> {
        let terms = self.months.grid.terms_at(first)?;
        let lines = self.months.grid.lines.get(&month);
        let lines = lines.copied().unwrap_or_default();

        let demands: Vec<(PointId, &Demand)> =
            of_month(&self.months.demands, month, POINTS).collect();
        let used = |point: PointId| {
            let row = self.months.grid.uses.get(&(month, point));
            row.copied().unwrap_or_default()
        };

        let energies = demands
            .iter()
            .map(|(point, _)| (*point, clamp_to_watt_hours(used(*point).energy)));
        let beyond = |(point, demand): &(PointId, &Demand)| {
            let contracted = i64::from(self.contracted_w(*point, last));
            (*point, overrun(demand.need, contracted))
        };
        let factors = share_line(lines.power_factor, &energies.collect::<Vec<_>>());
        let overruns: Vec<_> = demands.iter().map(beyond).collect();
        let overruns = share_line(lines.overrun, &overruns);

        let charge = |((point, _), (power_factor, overrun)): (&(PointId, _), (Money, Money))| {
            let used = used(*point);
            let steps = terms.step_charge(used.energy);
            let (power_factor, overrun) = if self.is_inclusive(*point, last) {
                (Money::ZERO, Money::ZERO)
            } else {
                (power_factor, overrun)
            };
            let charge = GridCharge {
                used,
                steps,
                power_factor,
                overrun,
            };
            (*point, charge)
        };
        let shared = factors.into_iter().zip(overruns);
        Some(demands.iter().zip(shared).map(charge).collect())
    }

    /// The amount that tenants paid above the resale cap, or `None` if the month has no cap or the
    /// park imported nothing.
    pub(super) fn resale_excess(
        &self,
        month: LocalMonth,
        bill: &UtilityBill,
    ) -> Result<Option<Excess>, Rejection> {
        let grid = &self.months.grid;
        let resale = grid.resales.get(&month);
        let Some(resale) = resale else {
            return Ok(None);
        };
        if bill.imported <= WattHours::ZERO {
            return Ok(None);
        }

        let bought = grid.charges(month, bill);
        let allowed = resale_allowed(bought, (resale.sold, bill.imported), resale.cap_bp);
        let allowed = allowed.ok_or(Rejection::AccountOverflow)?;

        let parts = of_month(&grid.parts, month, PARTICIPANTS);
        let mut weights: Vec<(ParticipantId, WattHours)> = parts
            .map(|(participant, part)| (participant, WattHours(part.paid.0.max(0))))
            .collect();
        let paid: i128 = weights.iter().map(|(_, paid)| i128::from(paid.0)).sum();
        let paid = i64::try_from(paid).map_err(|_| Rejection::AccountOverflow)?;
        let excess = Money((paid - allowed.0).max(0));

        // Under the lease rules, only what a tenant paid above the allowed price counts.
        for (participant, weight) in &mut weights {
            if let Some(energy) = grid.resold.get(&(month, *participant)) {
                let own = resale_allowed(bought, (*energy, bill.imported), resale.cap_bp);
                weight.0 = (weight.0 - own.ok_or(Rejection::AccountOverflow)?.0).max(0);
            }
        }
        let shared = proportion(WattHours(excess.0), &weights);
        let is_in_fen = self.month_status(month).is_some();
        let parts = shared
            .into_iter()
            .map(|(who, part)| match round_to_fen(part.0.into()) {
                Some(rounded) if is_in_fen => (who, rounded),
                _ => (who, Money(part.0)),
            });

        let fact = Fact::ResaleCapped {
            month,
            sold: clamp_to_watt_hours(resale.sold),
            paid: Money(paid),
            allowed,
            excess,
        };
        let parts = parts.filter(|(_, part)| *part != Money::ZERO).collect();
        Ok(Some(Excess { fact, parts }))
    }
}

/// Emits one fact for each refund or, with sign −1, its reversal.
pub(super) fn repaid_facts(
    month: LocalMonth,
    parts: &[(ParticipantId, Money)],
    sign: i64,
    facts: &mut Facts,
) {
    for (participant, amount) in parts {
        let amount = Money(sign * amount.0);
        let fact = Fact::ResaleRepaid { month, amount };
        facts.push((Some(*participant), fact));
    }
}

/// Converts a monthly total to `WattHours`, clamped to `0..=i64::MAX`.
pub(super) fn clamp_to_watt_hours(energy: i128) -> WattHours {
    WattHours(i64::try_from(energy.max(0)).unwrap_or(i64::MAX))
}
