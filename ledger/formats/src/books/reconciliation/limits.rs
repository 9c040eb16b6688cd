//! The limits of the checks, as data. docs/reference/reconciliation.md gives their calibration.

use crate::billing::UtilityBill;
use std::ops::RangeInclusive;
use wattle_market::units::WattHours;

/// The current limits. Raise the version with every change, because approvals record it.
pub const LIMITS: Limits = Limits {
    version: 3,
    utility_energy_percent: 3,
    utility_without_main_meter_percent: 20,
    energy_tolerance_wh: 1_000,
    losses_bp: -50..=700,
    exports_percent: 5,
    exports_of_supply_percent: 1,
    margin_bp: -500..=1_000,
    utility_price: 350_000..=1_200_000,
    utility_price_change_percent: 20,
    plant_yield_wh: 500..=7_000,
    plant_power_percent: 125,
    emission_factor_mg: 100_000..=1_000_000,
    contradicting_losses_bp: 2_000,
    history_months: 3,
    usual_use_factor: (4, 3),
    extreme_use_factor: 2,
    short_period_use_factor: 5,
    short_period_days: 7,
    furthest_tenants: 5,
    festival_percent: 40,
    negligible_use_wh: 1_000,
};

/// The limits of a reconciliation. Ranges include both ends.
#[derive(Debug, Clone)]
pub struct Limits {
    /// The version that an approval records.
    pub version: u16,
    /// How far the utility may differ from the main meter, as a percentage of the billed import
    /// plus export.
    pub utility_energy_percent: i128,
    /// How far it may differ from the points' net use, in a park without a main meter.
    pub utility_without_main_meter_percent: i128,
    /// A smaller difference in energy never fails.
    pub energy_tolerance_wh: i128,
    /// Losses as a share of the import plus generation. Meter tolerances can make them slightly
    /// negative.
    pub losses_bp: RangeInclusive<i128>,
    /// How far credited exports may differ from the main meter's.
    pub exports_percent: i128,
    /// A difference in exports below this share of the import plus generation never fails.
    pub exports_of_supply_percent: i128,
    /// The margin before cap refunds, as a share of the utility's charges.
    pub margin_bp: RangeInclusive<i128>,
    /// The utility's average price, in micro-yuan per kWh.
    pub utility_price: RangeInclusive<i128>,
    /// How far that price may move from one month to the next.
    pub utility_price_change_percent: i128,
    /// A plant's daily output per rated kW. Each month has a ceiling of its own, which for a whole
    /// month is no higher than this one.
    pub plant_yield_wh: RangeInclusive<i128>,
    /// A plant's highest power in an interval, as a percentage of its rating.
    pub plant_power_percent: i128,
    /// The emission factors of the provinces' grids lie in this range, in mg/kWh.
    pub emission_factor_mg: RangeInclusive<u32>,
    /// Unmetered use can explain losses up to this share of the import plus generation.
    pub contradicting_losses_bp: i128,
    /// The number of earlier months that a tenant is compared with.
    pub history_months: u32,
    /// The usual range reaches this fraction above the highest of them, and below the lowest.
    pub usual_use_factor: (i128, i128),
    /// Use beyond this factor always fails.
    pub extreme_use_factor: i128,
    /// The only factor for short periods, and for one of a tenant's several meters.
    pub short_period_use_factor: i128,
    /// A period of fewer days is short, because it may be mostly weekend.
    pub short_period_days: u64,
    /// The most tenants that fail for use between the usual and the extreme range.
    pub furthest_tenants: usize,
    /// The lower limits of January and February, in which the Spring Festival falls.
    pub festival_percent: i128,
    /// Daily use that stays below this is not compared.
    pub negligible_use_wh: i128,
}

impl Limits {
    /// The energy on a utility bill that agrees with a metered total.
    pub(crate) fn tolerance_range(
        &self,
        metered: WattHours,
        bill: &UtilityBill,
        percent: i128,
    ) -> RangeInclusive<i128> {
        let turnover = i128::from(bill.imported.0) + i128::from(bill.exported.0);
        let tolerance = self.utility_tolerance(turnover, percent);
        i128::from(metered.0) - tolerance..=i128::from(metered.0) + tolerance
    }

    /// How far such figures may differ in a park whose import plus export is `turnover`.
    pub(crate) fn utility_tolerance(&self, turnover: i128, percent: i128) -> i128 {
        (turnover.saturating_mul(percent) / 100).max(self.energy_tolerance_wh)
    }
}

/// The billed and the metered energy, if they differ by more than the limits allow. Without main
/// meter totals, the bill is compared with the points' net consumption.
pub fn bill_mismatch(
    bill: &UtilityBill,
    [imported, exported]: [Option<WattHours>; 2],
    consumed: Option<WattHours>,
) -> Option<(WattHours, WattHours)> {
    let differs = |billed: WattHours, metered: Option<WattHours>, percent| {
        let usual = LIMITS.tolerance_range(metered?, bill, percent);
        (!usual.contains(&billed.0.into())).then_some((billed, metered?))
    };
    let percent = LIMITS.utility_energy_percent;
    match imported {
        Some(_) => differs(bill.imported, imported, percent).or_else(|| {
            differs(
                bill.exported,
                exported.filter(|_| bill.exported.0 != 0),
                percent,
            )
        }),
        None => differs(
            WattHours(bill.imported.0.saturating_sub(bill.exported.0)),
            consumed,
            LIMITS.utility_without_main_meter_percent,
        ),
    }
}
