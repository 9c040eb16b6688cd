//! Which failed checks contradict a month's green share and its CO₂.

use crate::books::{Check, CheckCode, CheckOutcome, CheckPart, LIMITS, Observed, Reconciliation};
use wattle_market::units::WattHours;

impl Reconciliation {
    /// The failed checks that make the green share not credible: impossible output, and impossible
    /// losses in a month with generation. A missed reading alone never does.
    pub fn green_contradictions(&self) -> impl Iterator<Item = &Check> {
        self.failures_against_green()
            .filter(|check| !check.is_uncertain)
    }

    /// Whether there are any [`Reconciliation::green_contradictions`].
    pub fn contradicts_green_energy(&self) -> bool {
        self.green_contradictions().next().is_some()
    }

    /// Whether a failed check, also an uncertain one, keeps the green share from being measured.
    pub fn has_failure_against_green(&self) -> bool {
        self.failures_against_green().next().is_some()
    }

    /// Whether a failed check makes the import, and so the CO₂, not credible.
    pub fn contradicts_import(&self) -> bool {
        self.failures_against_import()
            .any(|check| !check.is_uncertain)
    }

    /// Both unmetered lighting and a fictitious plant appear as losses, so positive losses count
    /// only above 20%.
    fn failures_against_green(&self) -> impl Iterator<Item = &Check> {
        let has_generation = self.energy.generated != Some(WattHours::ZERO);
        self.failures().filter(move |check| {
            let possible = 0..=LIMITS.contradicting_losses_bp;
            let is_possible = check
                .value
                .is_none_or(|value| possible.contains(&value.into()));
            check.impossible_output.is_some()
                || check.code == CheckCode::Losses && !is_possible && has_generation
        })
    }

    /// If the main meter and the utility agree, negative losses are a fault of the other meters.
    fn failures_against_import(&self) -> impl Iterator<Item = &Check> {
        let mut checks = self.checks.iter();
        let is_confirmed = checks.any(|other| {
            let is_export = other.part == Some(CheckPart::Export);
            other.code == CheckCode::UtilityEnergy
                && (other.outcome == CheckOutcome::Passed || is_export)
        });
        self.failures().filter(move |check| match check.code {
            CheckCode::UtilityEnergy => !is_confirmed,
            CheckCode::Losses => !is_confirmed && check.value < Some(0),
            _ => false,
        })
    }

    /// No figure is called measured while a failed check contradicts it.
    pub(crate) fn withdraw_contradicted_figures(&mut self) {
        fn withdraw<T: Copy>(figure: &mut Observed<T>) {
            *figure = Observed::new(figure.value(), false);
        }

        if self.failures_against_import().next().is_some() {
            withdraw(&mut self.grid_import);
        }

        let has_failure = self.has_failure_against_green();
        if let Some(account) = self.solar.as_mut().filter(|_| has_failure) {
            withdraw(&mut account.green);
            withdraw(&mut account.consumption);
            let plants = account.plants.iter_mut().map(|plant| &mut plant.energy);
            for flows in plants.chain([&mut account.total]) {
                withdraw(&mut flows.generated);
                withdraw(&mut flows.used_on_site);
                withdraw(&mut flows.used_elsewhere);
            }
        }
    }
}
