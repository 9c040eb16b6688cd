//! Compares a month's metered energy with the energy at the grid connection.

use super::ClosedMonth;
use super::balance::Judgment;
use super::export::GridExport;
use crate::books::{
    Check, CheckCode, CheckOutcome, CheckPart, EnergyBalance, GridSource, LIMITS, MainMeterTotals,
    MissingInput, narrow,
};
use crate::registration::MeterKind;
use wattle_market::units::WattHours;

impl ClosedMonth<'_> {
    /// The main meters' totals, if they were read at both ends. The ledger sums no import meters to
    /// zero, although the import is then unknown.
    pub(super) fn read_main_meter(&self) -> Option<MainMeterTotals> {
        let lacks_meter = self
            .solar_inputs()
            .is_some_and(|inputs| inputs.lacks_import_meter);
        let totals = self.close.sums.main_meter;
        totals.filter(|(imported, _)| imported.0 > 0 || !lacks_meter)
    }

    pub(super) fn main_meter(&self) -> Option<(GridSource, MainMeterTotals)> {
        let exact = self
            .read_main_meter()
            .map(|energies| (GridSource::MainMeter, energies));
        exact.or_else(|| Some((GridSource::MainMeterProrated, self.inputs?.main_meter?)))
    }

    /// Whether the bills have a value, measured or estimated, for all that was used and generated.
    fn has_all_energy(&self) -> bool {
        !self.close.sums.is_held && !self.has_unknown_output()
    }

    /// The purchases less sales of all points, after true-ups and notes.
    pub(super) fn net_use(&self) -> i128 {
        self.restated_sum(|restated| restated.net_use) - i128::from(self.close.sums.net.0)
    }

    /// `None` before the billing rules.
    pub(super) fn generated(&self) -> Option<i128> {
        let billed = self.sum(|account| account.metered(MeterKind::Generation));
        self.is_itemized()
            .then(|| billed + self.restated_sum(|restated| restated.generated))
    }

    pub(super) fn energy(&self) -> EnergyBalance {
        let billed = self.close.utility_bill.as_ref();
        let billed = billed.map(|bill| (GridSource::UtilityBill, (bill.imported, bill.exported)));
        // The utility measured the days that a main meter without its closing reading prorates.
        let is_read = self.read_main_meter().is_some();
        let sources = if is_read {
            [self.main_meter(), billed]
        } else {
            [billed, self.main_meter()]
        };
        let (source, totals) = sources.into_iter().flatten().next().unzip();
        let imported = totals.map(|(imported, _)| imported);
        let none = source.map(|source| GridExport {
            source,
            energy: WattHours::ZERO,
        });
        let export = if is_read {
            self.stated_exports().next()
        } else {
            self.stated_exports().last()
        };
        let export = export.or_else(|| none.filter(|_| self.possible_export() == Some(0)));
        let exported = export.map(|stated| stated.energy);

        let energy = |value| WattHours(narrow(value));
        let itemized = |value| self.is_itemized().then(|| energy(value));
        let net_use = self.net_use() + self.interval_difference();
        let losses = imported
            .zip(exported)
            .filter(|_| self.has_all_energy())
            .map(|(import, export)| i128::from(import.0) - i128::from(export.0) - net_use);
        let mut balance = EnergyBalance {
            source,
            imported,
            exported,
            export_source: export.map(|stated| stated.source),
            net_use: energy(net_use),
            generated: self.generated().map(energy),
            losses: losses.map(energy),
            losses_bp: None,
            credited_exports: itemized(
                self.sum(|account| account.exported)
                    + self.restated_sum(|restated| restated.exported),
            ),
        };
        balance.losses_bp = losses.map(|lost| narrow(lost * 10_000 / supply(&balance).max(1)));
        balance
    }

    pub(super) fn energy_checks(&self, energy: &EnergyBalance, judged: &Judgment) -> Vec<Check> {
        let missing = match self.main_meter() {
            Some(_) => MissingInput::UtilityBill,
            None => MissingInput::MainMeter,
        };
        let utility = judged.utility_check();
        let utility = utility.unwrap_or(Check::missing_input(CheckCode::UtilityEnergy, missing));

        let mut losses = match (&judged.balance, energy.source) {
            (Some(balance), _) => balance.check(),
            (None, Some(_)) => Check::missing_input(CheckCode::Losses, MissingInput::WholeMonth),
            (None, None) => Check::missing_input(CheckCode::Losses, MissingInput::GridImport),
        };
        // A forecast can be too low by more than all of it.
        losses.is_uncertain |= losses.outcome == CheckOutcome::Failed
            && losses.value > Some(0)
            && self.has_unread_meter();

        let mut checks = vec![utility, losses];
        checks.extend(self.export_check(energy));
        checks
    }

    /// `None` if the park neither generates nor exports.
    fn export_check(&self, energy: &EnergyBalance) -> Option<Check> {
        let code = CheckCode::Exports;
        let credited = i128::from(energy.credited_exports?.0);
        let has_any = |known: Option<WattHours>| known.is_some_and(|amount| amount.0 != 0);
        if credited == 0 && !has_any(energy.generated) && !has_any(energy.exported) {
            return None;
        }
        if self.has_unknown_output() {
            return Some(Check::missing_input(code, MissingInput::WholeMonth));
        }
        let Some(metered) = energy.exported.map(|amount| i128::from(amount.0)) else {
            return Some(Check::missing_input(code, MissingInput::GridImport));
        };
        let tolerance = (metered * LIMITS.exports_percent / 100)
            .max(supply(energy) * LIMITS.exports_of_supply_percent / 100)
            .max(LIMITS.energy_tolerance_wh);
        let denied = self.denied_export();
        if denied > LIMITS.energy_tolerance_wh {
            let check = Check::compare(code, denied, 0..=LIMITS.energy_tolerance_wh);
            return Some(check.of_part(CheckPart::Export));
        }

        let check = Check::compare(
            code,
            credited,
            (metered - tolerance).max(0)..=metered + tolerance,
        );
        // Pool settings and estimated timing both move energy between neighbors and the grid.
        // Neither lets a park export more than it generates.
        let supplied = self.sum(|account| {
            account.metered(MeterKind::Discharge) + account.metered(MeterKind::Export)
        });
        let generated = energy.generated.map_or(0, |amount| i128::from(amount.0)) + supplied;
        let is_timing = self.close.sums.has_estimates && metered <= generated + tolerance;
        Some(match check.outcome {
            CheckOutcome::Failed if credited > metered || is_timing => {
                check.without(MissingInput::Pool)
            }
            _ => check,
        })
    }
}

/// The import plus generation. Where generation is unknown, it was at least the export.
pub(super) fn supply(energy: &EnergyBalance) -> i128 {
    let parts = [energy.imported, energy.generated.or(energy.exported)];
    parts
        .into_iter()
        .flatten()
        .map(|part| i128::from(part.0))
        .sum()
}
