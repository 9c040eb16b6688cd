//! Clocks that jump by days or years, on one node, several or all.
//!
//! Replicas see the wrong time unfiltered, as after a boot, so only their own guard protects the
//! ledger.

use super::{SimEvent, Simulation};
use crate::failure::Failure;

const DAY_MS: u64 = 24 * 3_600_000;

impl Simulation {
    /// Corrects all clocks if any is wrong, and otherwise steps some.
    pub(super) fn step_clocks(&mut self) {
        // An empty ledger has no time to compare a clock with.
        let may_step = !self.is_healed
            && self.log.leaves().len() > 1
            && self.nodes.iter().all(|node| node.clock_step_ms == 0);
        let size_ms = self.clocks.between(5 * DAY_MS, 730 * DAY_MS) as i64;
        let size_ms = size_ms * self.clocks.pick(&[1, 1, -1]);
        let per_mille = *self.clocks.pick(&[400, 1_000]);
        for node in 0..self.nodes.len() {
            let steps = may_step && self.clocks.chance(per_mille);
            let step_ms = if steps { size_ms } else { 0 };
            self.nodes[node].clock_step_ms = step_ms;
            self.statistics.clock_steps += u64::from(steps);
            self.emit_trace(node, || format!("has a clock error of {step_ms} ms"));
        }
        if !self.is_healed {
            let after_ms = self.clocks.between(500, 6_000);
            self.after(after_ms, SimEvent::ClockStep);
        }
    }

    /// No stepped time may reach a ledger.
    pub(super) fn check_time(&self, node: usize) -> Result<(), Failure> {
        let replica = self.nodes[node].replica.as_ref();
        let time = replica.map_or(0, |replica| replica.ledger().state().clock().time.0);
        match time.saturating_sub(self.park_time(node).0) {
            ..DAY_MS => Ok(()),
            ahead_ms => Err(Failure::correctness(
                "time",
                format!("ledger time is {ahead_ms} ms ahead"),
            )),
        }
    }
}
