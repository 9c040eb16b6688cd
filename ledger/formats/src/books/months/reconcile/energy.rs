//! Compares a month's metered energy with the energy at the grid connection.

use super::ClosedMonth;
use super::export::GridExport;
use super::periods::{ROUND_SPREAD, UNSHARED_DAYS_PERCENT};
use crate::books::{
    Check, CheckCode, CheckOutcome, CheckPart, EnergyBalance, GridSource, LIMITS, MainMeterTotals,
    MissingInput, narrow,
};
use crate::registration::MeterKind;
use wattle_market::units::WattHours;

impl ClosedMonth<'_> {
    pub(super) fn main_meter(&self) -> Option<(GridSource, MainMeterTotals)> {
        let exact = self
            .close
            .sums
            .main_meter
            .map(|it| (GridSource::MainMeter, it));
        exact.or_else(|| Some((GridSource::MainMeterProrated, self.inputs?.main_meter?)))
    }

    /// Whether the bills have a value, measured or estimated, for all that was used and generated.
    fn has_all_energy(&self) -> bool {
        !self.close.sums.is_held && !self.has_unknown_output()
    }

    pub(super) fn energy(&self) -> EnergyBalance {
        let billed = self.close.utility_bill.as_ref();
        let billed = billed.map(|it| (GridSource::UtilityBill, (it.imported, it.exported)));
        let (source, totals) = self.main_meter().or(billed).unzip();
        let imported = totals.map(|(imported, _)| imported);
        let none = source.map(|source| GridExport {
            source,
            energy: WattHours::ZERO,
        });
        let export = self.stated_exports().next();
        let export = export.or_else(|| none.filter(|_| self.possible_export() == Some(0)));
        let exported = export.map(|it| it.energy);

        let energy = |value| WattHours(narrow(value));
        let itemized = |value| self.is_itemized().then(|| energy(value));
        let net_use = self.restated_sum(|it| it.net_use) - i128::from(self.close.sums.net.0)
            + self.interval_difference();
        let generated = self.sum(|it| it.metered(MeterKind::Generation));
        let losses = imported
            .zip(exported)
            .filter(|_| self.has_all_energy())
            .map(|(import, export)| i128::from(import.0) - i128::from(export.0) - net_use);
        let mut balance = EnergyBalance {
            source,
            imported,
            exported,
            export_source: export.map(|it| it.source),
            net_use: energy(net_use),
            generated: itemized(generated + self.restated_sum(|it| it.generated)),
            losses: losses.map(energy),
            losses_bp: None,
            credited_exports: itemized(
                self.sum(|it| it.exported) + self.restated_sum(|it| it.exported),
            ),
        };
        balance.losses_bp = losses.map(|it| narrow(it * 10_000 / supply(&balance).max(1)));
        balance
    }

    pub(super) fn energy_checks(&self, energy: &EnergyBalance) -> Vec<Check> {
        let losses = match (energy.losses_bp, energy.source) {
            (Some(share), _) => self.losses_check(share.into(), energy),
            (None, Some(_)) if self.has_all_energy() => self.losses_without_export(energy),
            (None, Some(_)) => Check::missing_input(CheckCode::Losses, MissingInput::WholeMonth),
            (None, None) => Check::missing_input(CheckCode::Losses, MissingInput::GridImport),
        };
        let mut checks = vec![self.utility_check(), losses];
        checks.extend(self.export_check(energy));
        checks
    }

    /// Any export would lower the losses, so they fail if they are too low even without one.
    fn losses_without_export(&self, energy: &EnergyBalance) -> Check {
        let check = self.losses_check(highest_losses_bp(energy), energy);
        if check.obstacle().is_some() {
            check
        } else {
            Check::missing_input(CheckCode::Losses, MissingInput::GridImport)
        }
    }

    /// The limits allow for the days that the bills and the grid's period do not share. Beyond one
    /// round, the losses are not measured, and only a value that those days cannot explain fails.
    fn losses_check(&self, share: i128, energy: &EnergyBalance) -> Check {
        let ends = self
            .reading_period()
            .map(|_| self.overhangs(self.grid_period()))
            .unwrap_or_default();
        let of_supply = |wh: i128| wh.saturating_mul(10_000) / supply(energy).max(1);
        let shift = of_supply(ends.iter().map(|it| it.net_use).sum());
        let within = |margin: i128| {
            let low = LIMITS.losses_bp.start() - shift.max(0) - margin;
            let high = LIMITS.losses_bp.end() - shift.min(0) + margin;
            Check::compare(CheckCode::Losses, share, low..=high)
        };

        // The weather can change the export of a few days by all of it.
        let mismatch =
            self.export_mismatch(energy.export_source, energy.exported.unwrap_or_default());
        let mismatch = of_supply(mismatch);
        let unshared = of_supply(ends[0].unshared.max(ends[1].unshared));
        let usual = within(unshared * UNSHARED_DAYS_PERCENT / 100 + mismatch);
        let is_aligned = ends.iter().all(|it| it.is_within(ROUND_SPREAD));
        if is_aligned && usual.outcome == CheckOutcome::Passed {
            return usual;
        }
        usual.unless_explained(within(unshared + 2 * mismatch).outcome == CheckOutcome::Passed)
    }

    /// Exports are left out, because the utility often settles them on another document.
    fn utility_check(&self) -> Check {
        let code = CheckCode::UtilityEnergy;
        let Some((_, (imported, _))) = self.main_meter() else {
            return Check::missing_input(code, MissingInput::MainMeter);
        };
        let Some(bill) = &self.close.utility_bill else {
            return Check::missing_input(code, MissingInput::UtilityBill);
        };
        let usual = self.usual_import(imported, bill);
        let added = self
            .utility_lines()
            .map_or(0, |it| self.added_losses(it, imported, bill.imported));
        let billed = i128::from(bill.imported.0) - added;
        let check = Check::compare(code, billed, usual.clone()).of_part(CheckPart::Import);
        if check.outcome == CheckOutcome::Passed {
            return check;
        }

        let (unshared, length) = self.main_shift();
        let rest = billed.max(imported.0.into()).saturating_mul(unshared) / length
            * (100 - UNSHARED_DAYS_PERCENT)
            / 100;
        check.unless_explained((usual.start() - rest..=usual.end() + rest).contains(&billed))
    }

    /// `None` if the park neither generates nor exports.
    fn export_check(&self, energy: &EnergyBalance) -> Option<Check> {
        let code = CheckCode::Exports;
        let credited = i128::from(energy.credited_exports?.0);
        let has_any = |it: Option<WattHours>| it.is_some_and(|it| it.0 != 0);
        if credited == 0 && !has_any(energy.generated) && !has_any(energy.exported) {
            return None;
        }
        if self.has_unknown_output() {
            return Some(Check::missing_input(code, MissingInput::WholeMonth));
        }
        let Some(metered) = energy.exported.map(|it| i128::from(it.0)) else {
            return Some(Check::missing_input(code, MissingInput::GridImport));
        };
        let tolerance = (metered * LIMITS.exports_percent / 100)
            .max(supply(energy) * LIMITS.exports_of_supply_percent / 100)
            .max(LIMITS.energy_tolerance_wh);
        let is_only_stated = energy.export_source == Some(GridSource::UtilityBill);
        if is_only_stated
            && self.states_no_export()
            && let Some(proven) = self
                .proven_export()
                .filter(|it| *it > LIMITS.energy_tolerance_wh)
        {
            let check = Check::compare(code, proven, 0..=LIMITS.energy_tolerance_wh);
            return Some(check.of_part(CheckPart::Export));
        }

        let check = Check::compare(
            code,
            credited,
            (metered - tolerance).max(0)..=metered + tolerance,
        );
        // Pool settings and estimated timing both move energy between neighbors and the grid.
        // Neither lets a park export more than it generates.
        let supplied =
            self.sum(|it| it.metered(MeterKind::Discharge) + it.metered(MeterKind::Export));
        let generated = energy.generated.map_or(0, |it| i128::from(it.0)) + supplied;
        let is_timing = self.close.sums.has_estimates && metered <= generated + tolerance;
        Some(match check.outcome {
            CheckOutcome::Failed if credited > metered || is_timing => {
                check.without(MissingInput::Pool)
            }
            _ => check,
        })
    }
}

/// The losses in basis points if the park exported no more than is known.
pub(super) fn highest_losses_bp(energy: &EnergyBalance) -> i128 {
    let wide = |it: Option<WattHours>| i128::from(it.unwrap_or_default().0);
    let losses = wide(energy.imported) - wide(energy.exported) - i128::from(energy.net_use.0);
    losses * 10_000 / supply(energy).max(1)
}

/// The import plus generation. Where generation is unknown, it was at least the export.
pub(super) fn supply(energy: &EnergyBalance) -> i128 {
    let parts = [energy.imported, energy.generated.or(energy.exported)];
    parts.into_iter().flatten().map(|it| i128::from(it.0)).sum()
}
