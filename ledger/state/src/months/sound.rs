//! Checks the invariants of restored month-close tables.

use super::Months;
use crate::registry::Registry;
use crate::rows::{RowError, require};
use crate::sound::{COUNT_MAX, ENERGY_BOUND, WIDE_BOUND, Within as _};
use crate::table_number;

impl Months {
    /// Checks that terms exist, points and participants are registered, and totals cannot overflow.
    pub(crate) fn check(&self, registry: &Registry) -> Result<(), RowError> {
        self.capacity.check(registry)?;
        self.grid.check(registry)?;

        let participants = registry.participants();
        for (_, terms) in self.terms.iter() {
            let owner = participants.contains(&terms.residue_owner);
            let holds = terms.prices.is_valid() && owner;
            let what = "has a price out of range or an unregistered owner";
            require(table_number::MONTH_TERMS, holds, what)?;
        }
        let has_terms = self.from().is_none_or(|from| self.terms_at(from).is_some());
        require(table_number::MONTH_CLOSE, has_terms, "has no terms")?;

        for ((_, point), demand) in self.demands.iter() {
            let holds =
                registry.points().contains(point) && (0..=ENERGY_BOUND).contains(&demand.need.0);
            let what = "refers to an unregistered point or has a demand out of range";
            require(table_number::DEMANDS, holds, what)?;
        }
        for ((_, participant), account) in self.accounts.iter() {
            let mut sums = account.postings.iter().chain([&account.grid_alone]);
            let holds =
                participants.contains(participant) && sums.all(|sum| sum.is_within(WIDE_BOUND));
            let what = "refers to an unregistered participant or has a total out of range";
            require(table_number::MONTH_ACCOUNTS, holds, what)?;
        }
        for (_, park) in self.park.iter() {
            let sums = park.grid.is_within(WIDE_BOUND) && park.net.is_within(WIDE_BOUND);
            let holds = sums && park.held <= COUNT_MAX;
            require(table_number::PARK_MONTHS, holds, "has a total out of range")?;
        }

        for ((_, participant), invoiced) in self.invoices.iter() {
            let holds = participants.contains(participant) && invoiced.cut.0 >= 0;
            let what = "refers to an unregistered participant or has a negative deduction";
            require(table_number::INVOICES, holds, what)?;
        }
        Ok(())
    }
}
