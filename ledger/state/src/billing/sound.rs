//! Checks that restored billing tables are within the bounds that the rules rely on.

use super::supply::parties;
use super::{Billing, DAY};
use crate::State;
use crate::metering::check_register;
use crate::registry::Registry;
use crate::rows::{RowError, require};
use crate::sound::{ENERGY_BOUND, WIDE_BOUND, Within as _};
use crate::table_number;
use wattle_formats::limits::GAP_INTERVALS_MAX;
use wattle_formats::record::READING_DAYS;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

impl Billing {
    pub(crate) fn check(&self, registry: &Registry) -> Result<(), RowError> {
        let check = |table, holds| require(table, holds, "has a value out of range");
        let is_energy = |energy: WattHours| (0..=ENERGY_BOUND).contains(&energy.0);

        for (_, progress) in self.progress.iter() {
            check(table_number::BILLING, progress.from <= progress.open)?;
        }
        for (_, setup) in self.setups.iter() {
            check(table_number::METER_SETUPS, setup.is_valid())?;
        }

        for band in self
            .reads
            .iter()
            .filter_map(|(_, read)| read.bands)
            .flatten()
        {
            check(table_number::BILLING_READS, check_register(band).is_ok())?;
        }
        for (_, energy) in self.energies.scan() {
            check(table_number::INTERVAL_ENERGIES, is_energy(energy))?;
        }
        for (energy, _) in self.rates.iter().flat_map(|(_, rates)| rates.bands) {
            check(table_number::USAGE_RATES, is_energy(energy))?;
        }

        for (_, row) in self.finals.scan() {
            check(table_number::FINAL_ENERGIES, is_energy(row.0))?;
        }
        for ((_, at), row) in self.billed.scan() {
            let has_payers = row.payers.iter().flatten().all(|(point, price)| {
                registry.points().contains(point) && price.0.unsigned_abs() < 1 << 40
            });
            let is_bounded = [row.energy, row.known]
                .into_iter()
                .chain(row.peak)
                .all(is_energy);
            check(
                table_number::BILLED_ENERGIES,
                has_payers && is_bounded && at < self.first_unlocked(),
            )?;
        }

        for (participant, row) in self.resold.iter() {
            let is_bounded = row.energy.is_within(WIDE_BOUND) && row.paid.is_within(WIDE_BOUND);
            check(
                table_number::RESOLD_TRUE_UPS,
                is_bounded && registry.participants().contains(participant),
            )?;
        }
        for (_, deficit) in self.deficits.iter() {
            check(table_number::CLIPPED_USE, is_energy(*deficit))?;
        }
        Ok(())
    }
}

impl State {
    /// Checks the tables of the reading rule. A period never ends far from its month.
    fn check_periods(&self) -> Result<(), RowError> {
        let check = |table, holds| require(table, holds, "has a value out of range");
        let billing = &self.billing;
        let is_near = |at: DeliveryInterval| {
            billing.from().is_some() && at.0.abs_diff(billing.open().0) <= 62 * DAY
        };

        for (from, rule) in billing.reading_rules.iter() {
            let is_valid = *from == rule.from
                && self.rules_at(*from).is_billing()
                && READING_DAYS.contains(&rule.day);
            check(table_number::READING_RULES, is_valid)?;
        }
        for (_, first) in billing.first_unbilled.iter() {
            check(table_number::FIRST_UNBILLED, is_near(*first))?;
        }
        for (_, period) in billing.meter_periods.iter() {
            check(
                table_number::METER_PERIODS,
                is_near(period.first) && is_near(period.last),
            )?;
        }

        for (_, bound) in billing.pool_bound.iter() {
            check(
                table_number::POOL_BOUND,
                bound.exported.0 >= 0 && bound.surplus.is_within(ENERGY_BOUND),
            )?;
        }
        for ((point, settled, billed), _) in billing.repriced.iter() {
            let is_bounded = [settled, billed]
                .iter()
                .all(|price| price.0.unsigned_abs() < 1 << 40);
            check(
                table_number::REPRICED_BANDS,
                is_bounded && self.registry.points().contains(point),
            )?;
        }
        Ok(())
    }

    /// Checks the tables of the month close, notes and contracts.
    pub(crate) fn check_closing(&self) -> Result<(), RowError> {
        let check = |table, holds| require(table, holds, "has a value out of range");
        let billing = &self.billing;
        let registry = &self.registry;

        let next = self.runs.course().map(|course| course.next);
        if let Some(from) = billing.from() {
            let is_in_step = next.is_some_and(|next| match billing.locked_range() {
                Some(locked) => {
                    locked.contains(next)
                        && locked.last.0 - locked.first.0 < 31 * DAY
                        && locked.last < self.clock().next_settlement
                }
                None => next.max(from) == billing.open(),
            });
            check(table_number::BILLING, is_in_step)?;
        }

        for (_, closing) in billing.closings.iter() {
            let is_near = billing.locked_range().is_some_and(|locked| {
                (locked.last..=locked.last.plus(GAP_INTERVALS_MAX)).contains(&closing.reach)
            });
            let mut rates = closing.rates.iter().flat_map(|rates| rates.bands);
            check(
                table_number::CLOSING_REGISTERS,
                is_near && rates.all(|(energy, _)| (0..=ENERGY_BOUND).contains(&energy.0)),
            )?;
        }
        for (point, _) in billing.unseparated.iter() {
            check(
                table_number::UNSEPARATED_POINTS,
                billing.locked_range().is_some() && registry.points().contains(point),
            )?;
        }
        self.check_periods()?;

        for (_, bill) in billing.utility_bills.iter() {
            check(table_number::OPEN_UTILITY_BILLS, bill.check().is_ok())?;
        }
        for (_, row) in billing.lines.iter() {
            check(
                table_number::BILL_LINES,
                row.energy.is_within(WIDE_BOUND) && row.paid.is_within(WIDE_BOUND),
            )?;
        }
        for income in billing.income.iter().flat_map(|(_, income)| income) {
            check(table_number::OPEN_INCOME, income.is_within(WIDE_BOUND))?;
        }

        for (_, note) in billing.pending_notes() {
            let is_valid = note.is_valid() && self.fairness.check_text(&note.reason).is_ok();
            check(
                table_number::PENDING_NOTES,
                is_valid && registry.participants().contains(&note.participant),
            )?;
        }

        let superseded = billing.superseded.iter().flat_map(|(_, all)| all);
        for contract in billing.contracts().chain(superseded) {
            let offer = &contract.offer;
            let is_valid = offer.is_valid() && offer.buyers.len() == contract.shares.len();
            check(
                table_number::SUPPLY_CONTRACTS,
                is_valid && parties(offer).all(|point| registry.points().contains(&point)),
            )?;
        }

        check(
            table_number::BILLING_TERMS,
            registry.billing_terms().all(|(_, terms)| terms.is_valid()),
        )
    }
}
