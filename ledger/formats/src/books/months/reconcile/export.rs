//! The park's export, which is unknown unless something measured it or nothing can have left.

use super::super::account::BilledPeriod;
use super::ClosedMonth;
use super::periods::DAY;
use crate::books::{GridSource, MainMeterTotals, SolarInputs};
use crate::registration::MeterKind;
use wattle_market::units::WattHours;

/// A value of the export, and what measured it.
#[derive(Debug, Clone, Copy)]
pub(super) struct GridExport {
    pub(super) source: GridSource,
    pub(super) energy: WattHours,
}

impl ClosedMonth<'_> {
    pub(super) fn solar_inputs(&self) -> Option<&SolarInputs> {
        self.all.inputs.restored.solar.get(&self.month)
    }

    /// The ledger sums no export meters to zero.
    fn is_metered(&self, exported: WattHours) -> bool {
        exported.0 > 0
            || self
                .solar_inputs()
                .is_some_and(|inputs| inputs.has_export_meter)
    }

    /// The main meter's export, if it counts any.
    pub(super) fn metered_export(&self) -> Option<GridExport> {
        let (source, (_, energy)) = self.main_meter()?;
        self.is_metered(energy)
            .then_some(GridExport { source, energy })
    }

    /// The utility often settles exports on another document, so a bill without any says nothing
    /// by itself.
    pub(super) fn billed_export(&self) -> Option<GridExport> {
        let energy = self.close.utility_bill.as_ref()?.exported;
        let source = GridSource::UtilityBill;
        (energy.0 > 0 || self.states_no_export()).then_some(GridExport { source, energy })
    }

    /// Whether the main export register did not advance, although the utility's did.
    pub(super) fn has_stuck_export(&self) -> bool {
        let both = self.metered_export().zip(self.billed_export());
        both.is_some_and(|(main, billed)| main.energy.0 == 0 && billed.energy.0 > 0)
    }

    /// The main meter's export and the utility's, as far as they state one.
    pub(super) fn stated_exports(&self) -> impl Iterator<Item = GridExport> {
        let main = self.metered_export().filter(|_| !self.has_stuck_export());
        main.into_iter().chain(self.billed_export())
    }

    /// Whether the office states that the utility's meter counted no export.
    pub(super) fn states_no_export(&self) -> bool {
        let bill = self.close.utility_bill.as_ref();
        bill.is_some_and(|utility| utility.exported.0 == 0)
            && self
                .utility_lines()
                .is_some_and(|lines| lines.has_no_export)
    }

    /// The export that the points' curves show whenever their estimated energy was used, if only
    /// the office's statement says that there was none.
    pub(super) fn denied_export(&self) -> i128 {
        if !self.states_no_export() || self.metered_export().is_some() {
            return 0;
        }

        let estimated = self.estimated_rows().map(|row| i128::from(row.energy.0));
        let shown = self.export_of_points();
        shown.map_or(0, |energy| (energy - estimated.sum::<i128>()).max(0))
    }

    /// The bills' meters that have estimated intervals.
    fn estimated_rows(&self) -> impl Iterator<Item = &BilledPeriod> {
        self.accounts.iter().flat_map(|(id, account)| {
            let details = self.all.books.supplement.bills.get(&(*id, self.month));
            let rows = account.meters.iter();
            rows.filter(move |row| {
                details.is_some_and(|known| known.estimated.contains(&row.meter))
            })
        })
    }

    /// Whether interval meters alone took up all that the plants delivered, in every interval.
    fn is_export_ruled_out(&self) -> bool {
        let drafted = self
            .solar_inputs()
            .and_then(|inputs| inputs.drafted_without_export);
        drafted.unwrap_or_else(|| self.all.books.is_export_ruled_out(self.month))
    }

    /// What the points sent out together, summed over the intervals. `None` without the load curve.
    pub(super) fn export_of_points(&self) -> Option<i128> {
        let drafted = self
            .solar_inputs()
            .and_then(|inputs| inputs.drafted_curve.clone());
        let curve = drafted.or_else(|| {
            // An interval without any point has no settlement.
            let known = Vec::from_iter(self.all.books.history.curve(self.period()).flatten());
            Some(known).filter(|curve| !curve.is_empty())
        })?;
        Some(
            curve
                .iter()
                .map(|energy| -i128::from(energy.0.min(0)))
                .sum(),
        )
    }

    /// The most that can have left the park, by its bills alone. `None` if an unread meter leaves
    /// it open.
    pub(super) fn possible_export(&self) -> Option<i128> {
        if self.unread_sellers().next().is_some() {
            return None;
        }

        let credited = self.sum(|account| account.exported);
        if !self.close.sums.has_estimates {
            return Some(self.export_of_points().unwrap_or(credited).min(credited));
        }

        if self.is_export_ruled_out() {
            return Some(0);
        }

        // A profile can hide a surplus, but an export register cannot.
        let unregistered = self.sum(|account| {
            let has_register = account
                .meters
                .iter()
                .any(|row| row.kind == MeterKind::Export);
            if has_register {
                account.metered(MeterKind::Export)
            } else {
                account.metered(MeterKind::Generation)
            }
        });
        Some(credited.max(unregistered))
    }

    /// The same after true-ups and notes.
    pub(super) fn unmeasured_export(&self) -> Option<i128> {
        Some((self.possible_export()? + self.restated_sum(|restated| restated.exported)).max(0))
    }

    /// The net import by the main meter and by the utility bill. Each is `None` if the export of
    /// its period is unknown.
    pub(super) fn net_imports(
        &self,
        main: Option<MainMeterTotals>,
        bill: Option<MainMeterTotals>,
    ) -> (Option<i128>, Option<i128>) {
        // Only a node lacks the curve, when it checks a rate that an earlier draft has derived.
        let is_unchecked = self.export_of_points().is_none()
            && !self.estimated_rows().any(|row| row.kind.is_credit());

        // Bills that were issued with a register that did not advance keep their losses.
        let billed = bill.map(|(_, it)| it).filter(|energy| energy.0 > 0);
        let metered = main
            .map(|(_, it)| it)
            .filter(|energy| self.is_metered(*energy));
        let metered = metered.map(|energy| {
            billed
                .filter(|_| energy.0 == 0 && self.is_draft)
                .unwrap_or(energy)
        });
        let approved = self.all.books.utility.approved(self.month);
        let is_stated = approved.is_some_and(|lines| lines.has_no_export)
            && metered.or(billed).is_none_or(|energy| energy.0 == 0);
        let is_zero = is_stated || is_unchecked || self.possible_export() == Some(0);
        let none = is_zero.then_some(WattHours::ZERO);

        let is_aligned = self.main_shift().0 < DAY;
        let net = |totals: Option<MainMeterTotals>, own: Option<WattHours>, other: Option<_>| {
            let (imported, _) = totals?;
            let exported = own.or(other.filter(|_| is_aligned)).or(none)?;
            Some(i128::from(imported.0) - i128::from(exported.0))
        };
        (net(main, metered, billed), net(bill, billed, metered))
    }
}
