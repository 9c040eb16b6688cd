//! Settings for allocating green energy (rules.md, section 26). Reports use them, but no ledger
//! rule does.

use super::Registry;
use crate::clock::Clock;
use crate::rows::{RowError, require};
use crate::table_number;
use wattle_formats::rejection::Rejection;
use wattle_formats::trace::TraceTerms;
use wattle_market::interval::DeliveryInterval;

impl Registry {
    /// All versions of the green energy allocation settings, by first interval.
    pub fn traces(&self) -> impl DoubleEndedIterator<Item = (&DeliveryInterval, &TraceTerms)> {
        self.traces.iter()
    }

    /// Sets the green energy allocation settings from an interval on.
    pub(crate) fn set_trace(
        &mut self,
        clock: &Clock,
        from: DeliveryInterval,
        terms: &TraceTerms,
    ) -> Result<(), Rejection> {
        clock.check_gate(from)?;
        if !self.can_trace(terms) {
            return Err(Rejection::TraceInvalid);
        }
        self.traces.set(from, terms.clone());
        Ok(())
    }

    fn can_trace(&self, terms: &TraceTerms) -> bool {
        let mut own = terms.own.iter();
        terms.is_valid() && own.all(|point| self.points.contains(point))
    }

    pub(super) fn check_traces(&self) -> Result<(), RowError> {
        let holds = self.traces.iter().all(|(_, terms)| self.can_trace(terms));
        require(
            table_number::TRACE_TERMS,
            holds,
            "allocates green energy to unregistered points",
        )
    }
}
