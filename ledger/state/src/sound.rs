//! Checks the invariants of a restored state.
//!
//! A state built from a log satisfies them, because each change is validated. Restored rows might
//! not: a colluding quorum can sign the root of any rows, and a verifier starts from them
//! (`docs/internals/decisions/0029`). Each part therefore checks the assumptions behind its
//! unchecked lookups, sums and divisions. This ensures that replay does not panic, not that the
//! balances are correct.

use crate::rows::{RowError, require};
use crate::{State, table_number};
use wattle_formats::limits::RESTORED_LEAVES_MAX;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::{Money, WattHours};
use wattle_ordered::Map;

/// The bound on energy in a restored row: 2^50 Wh, so that a sum of thousands fits 64 bits.
pub(crate) const ENERGY_BOUND: i64 = 1 << 50;
/// The bound on 128-bit totals in a restored row.
pub(crate) const WIDE_BOUND: i128 = 1 << 100;
/// The bound on counters in a restored row, above anything a month or day can reach.
pub(crate) const COUNT_MAX: u32 = 1 << 30;

/// Whether an amount's absolute value is at most a bound.
pub(crate) trait Within<T> {
    fn is_within(&self, bound: T) -> bool;
}

impl Within<i64> for WattHours {
    fn is_within(&self, bound: i64) -> bool {
        (-bound..=bound).contains(&self.0)
    }
}

impl Within<i128> for i128 {
    fn is_within(&self, bound: i128) -> bool {
        (-bound..=bound).contains(self)
    }
}

/// Each participant's total collateral for open orders, positions and pending spot prices.
pub(crate) type CollateralTotals = Map<ParticipantId, i128>;

/// Adds a row's collateral to `held`, rejecting a negative amount.
pub(crate) fn hold(
    held: &mut CollateralTotals,
    table: u8,
    participant: ParticipantId,
    reserved: Money,
) -> Result<(), RowError> {
    require(table, reserved >= Money::ZERO, "reserves a negative amount")?;
    *held.entry(participant).or_default() += i128::from(reserved.0);
    Ok(())
}

impl State {
    /// Checks the invariants of all restored rows.
    ///
    /// # Errors
    /// [`RowError::Missing`] or [`RowError::Unsound`], for the first violation.
    pub(super) fn check_sound(&self) -> Result<(), RowError> {
        let leaves = self.clock().leaves;
        let has_room = leaves <= RESTORED_LEAVES_MAX;
        require(
            table_number::CLOCK,
            has_room,
            "has an entry count out of range",
        )?;
        let registry = &self.registry;
        registry.check()?;
        self.trading.check(registry)?;
        self.browsers.check(registry)?;
        self.readings.check(registry)?;
        self.billing.check(registry)?;
        self.check_closing()?;
        self.pins.check(registry)?;
        self.runs.check(registry)?;
        self.certificates.check(registry)?;
        self.months.check(registry)?;
        let mut held = CollateralTotals::new();
        self.check_orders(&mut held)?;
        self.check_bundles(&mut held)?;
        self.check_traded()?;
        self.accounts.check(&held)
    }
}
