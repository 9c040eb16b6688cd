//! The one reader that turns the ledger's facts into energy and money.
//!
//! Every figure that a person sees comes from here. Only the verifier's checks keep sums of their
//! own, because they must not share a mistake with what they check.
//!
//! * [`Booking`] says what a fact means for the books.
//! * [`Energy`] sums settlements, and [`bill_lines`] divides their cost as a bill does.
//! * [`movements`] lists what month closes and notes post to an account.
//! * [`Books`] reads the month closes. It gives each month's totals, and the [`Restatement`]s that
//!   turn the [`View`] as billed into the restated one.
//! * [`Books::reconcile`] gives each month's [`Reconciliation`], which every front end only prints.
//!   It includes the month's [`SolarAccount`], and gives its [`ParkFigures`].

mod bill_lines;
mod booking;
mod energy;
mod figures;
mod grid_purchases;
mod legacy;
mod months;
mod movements;
mod observed;
mod reconciliation;
mod restatement;
mod solar;

pub use bill_lines::{LineAmount, bill_lines, traded_energy};
pub use booking::{Booking, IntervalRun, MonthClose, PointRun, TrueUp};
pub use energy::Energy;
pub use figures::ParkFigures;
pub use grid_purchases::{GridPurchases, average_price};
pub use legacy::EarlierMarket;
pub use months::{Books, net_use_by_point};
pub use movements::{ChargeKind, movements};
pub use observed::{AwaitedReadings, Observed};
pub use reconciliation::bands::{BandComparison, MisplacedEnergy};
pub use reconciliation::bill_check::{BillCheck, BillException, MovedBand};
pub use reconciliation::change::{Change, ChangeKind};
pub use reconciliation::check::{Check, CheckCode, CheckOutcome, CheckPart, MissingInput};
pub use reconciliation::inputs::{
    LeaseHours, LeasePrices, MainMeterTotals, MonthInputs, PlantInputs, PricedImport,
    ReconciliationInputs, SolarInputs, TableMonth, TariffInForce,
};
pub use reconciliation::limits::{LIMITS, Limits, bill_mismatch};
pub use reconciliation::listed::{ChangeSigner, ListedChange, OfficeReadings};
pub use reconciliation::overcharge::{
    ComparedFlows, EnergyComparison, Overcharge, OverchargeAnswer, OverchargeObstacle, ResaleLimit,
    SolarResale, TenantExcess, UncountedCharges,
};
pub use reconciliation::reading_period::{HandReadMeters, ReadingPeriod};
pub use reconciliation::{
    EnergyBalance, GridSource, MoneyBalance, MonthTotals, Payout, Receivable, Reconciliation,
    ResalePrices,
};
pub use restatement::{Cause, Restatement, restate_park, withheld_by};
pub use solar::{
    Emissions, ImpossibleOutput, MeasuredOutput, PlantAccount, SolarAccount, SolarFlows,
};
pub use wattle_market::view::{View, Withheld};

/// A total in the 64 bits of a report. It saturates, because the entries may be forged.
pub fn narrow(value: i128) -> i64 {
    value.clamp(i64::MIN.into(), i64::MAX.into()) as i64
}
