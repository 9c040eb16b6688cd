//! Takes a park through a month close under faults.
//!
//! All clocks jump to the month's last hour, to the 8th, and past the lock that follows approval.
//! The ledger still settles every skipped interval, as it would after an outage.

use super::Simulation;
use crate::failure::Failure;
use crate::options::TICK_MS;
use wattle_defaults::park::UTC_OFFSET_MINUTES;
use wattle_formats::entry::Entry;
use wattle_formats::registration::RuleSet;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_replica::Replica;
use wattle_replica::output::Output;
use wattle_state::billing::MonthStatus;

/// Targeted crashes stop after this many crashes in a stage, so that the month does close.
const CRASHES_PER_STAGE_MAX: u64 = 2;
/// Chance of a targeted crash at each opportunity, per 1,000.
const CRASH_PER_MILLE: u64 = 400;

impl Simulation {
    /// The fault phase of a run that crosses a month end.
    pub(super) fn run_month_end(&mut self) -> Result<(), Failure> {
        let ticks = self.options.ticks;
        let events = self.options.events;
        let last = self.last_of_month();
        self.run_while(ticks / 2, |run| !run.clients.workload.is_registered())?;
        self.run_stage(ticks * 3 / 10, events * 2 / 3)?;
        self.jump_to(last.minus(3).start());
        self.run_stage(ticks / 5, events / 2)?;
        if self.options.rules.includes(RuleSet::Billing) {
            self.jump_to(last.settlement_due());
            self.run_stage(ticks / 10, events / 6)?;
        }
        self.jump_to(last.final_run_due(UTC_OFFSET_MINUTES));
        self.run_while(ticks, |run| !run.is_month_final())?;
        self.run_stage(ticks / 4, events * 2 / 3)
    }

    /// Runs for `ticks`, during which the workload signs up to `events` events.
    pub(super) fn run_stage(&mut self, ticks: u64, events: u64) -> Result<(), Failure> {
        let end_ms = self.now_ms + ticks * TICK_MS;
        self.clients.workload.pace(events, end_ms);
        self.run_until(end_ms)
    }

    fn run_while(&mut self, ticks_max: u64, waits: fn(&Self) -> bool) -> Result<(), Failure> {
        for _ in 0..ticks_max {
            if !waits(self) {
                break;
            }
            self.run_until(self.now_ms + TICK_MS)?;
        }
        Ok(())
    }

    /// From the 8th on, skips the 72 hours for which an approved month is locked.
    pub(super) fn skip_lock(&mut self) {
        let now = self.park_time(0);
        let last = self.last_of_month();
        let month = LocalMonth::of(last, UTC_OFFSET_MINUTES);
        if let Some(MonthStatus::Locked { closes_at, .. }) = self
            .most_advanced_replica()
            .and_then(|replica| replica.ledger().state().month_status(month))
            && (last.final_run_due(UTC_OFFSET_MINUTES)..closes_at).contains(&now)
        {
            self.jump_to(closes_at);
        }
    }

    fn jump_to(&mut self, time: Timestamp) {
        let skipped_ms = time.0.saturating_sub(self.park_time(0).0);
        self.skipped_ms += skipped_ms;
        self.emit_trace(0, || {
            format!("all clocks jump {skipped_ms} ms of park time")
        });
    }

    fn last_of_month(&self) -> DeliveryInterval {
        self.options
            .first_interval
            .last_of_month(UTC_OFFSET_MINUTES)
    }

    /// Whether some node has completed all settlements of the park's first month.
    pub(super) fn is_month_final(&self) -> bool {
        self.most_advanced_replica().is_some_and(|replica| {
            let state = replica.ledger().state();
            let next_final = state.runs.course().map(|course| course.next);
            next_final.unwrap_or(state.clock().next_settlement) > self.last_of_month()
        })
    }

    /// The month that must have been invoiced by the end of the run.
    pub(super) fn month_due(&self) -> Option<LocalMonth> {
        let from = self
            .most_advanced_replica()?
            .ledger()
            .state()
            .months
            .from()?;
        let is_due = self.options.crosses_month_end && from <= self.last_of_month();
        is_due.then(|| LocalMonth::of(from, UTC_OFFSET_MINUTES))
    }

    /// Draws whether a node crashes among these outputs. Final settlement takes only a few batches,
    /// which random crashes would rarely hit, so those are targeted.
    pub(super) fn draw_crash(&mut self, node: usize, outputs: &[Output]) -> bool {
        let Some(replica) = &self.nodes[node].replica else {
            return false;
        };
        let coverage = &mut self.coverage;
        let has_closed = replica
            .ledger()
            .state()
            .months
            .all_closed()
            .next()
            .is_some();
        let is_closing = has_closed && appended(outputs).any(|leaf| is_invoice(leaf));
        let is_target = if is_closing {
            coverage.crashes_in_month_close < CRASHES_PER_STAGE_MAX
        } else {
            is_in_final_settlement(replica)
                && appended(outputs).next().is_some()
                && coverage.crashes_in_final_settlement < CRASHES_PER_STAGE_MAX
        };
        let crashes = self.crashes.chance(self.options.crash_in_outputs)
            || (is_target && self.crashes.chance(CRASH_PER_MILLE));
        coverage.crashes_in_month_close += u64::from(crashes && is_closing);
        crashes
    }
}

/// Whether the replica has begun but not completed a month's final settlement.
pub(super) fn is_in_final_settlement(replica: &Replica) -> bool {
    let state = replica.ledger().state();
    state.runs.course().is_some_and(|course| {
        if state.rules_at(course.next).is_billing() {
            state.final_due(course.next) <= state.clock().time
        } else {
            course.next > course.month
        }
    })
}

fn appended(outputs: &[Output]) -> impl Iterator<Item = &Vec<u8>> {
    outputs.iter().flat_map(|output| match output {
        Output::Append { leaves, .. } => leaves.as_slice(),
        _ => &[],
    })
}

fn is_invoice(leaf: &[u8]) -> bool {
    Entry::decode(leaf).is_ok_and(|entry| entry.kind() == "month_invoiced")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkers::invoices;
    use crate::options::Options;
    use wattle_formats::derived::Fact;

    #[test]
    fn missing_duplicate_or_wrong_invoice_is_detected() {
        let mut simulation = Simulation::new(Options::draw(0, Some(1), None), None);
        simulation.run().unwrap();
        let log = simulation.log.leaves();
        let due = simulation.month_due();
        let at = log.iter().position(|leaf| is_invoice(leaf)).unwrap();
        let end = at + log[at..].iter().take_while(|leaf| is_invoice(leaf)).count();
        let mut wrong = Entry::decode(&log[at]).unwrap();
        if let Entry::Derived {
            fact: Fact::MonthInvoiced { postings, .. },
            ..
        } = &mut wrong
        {
            postings[0].1.0 += 1;
        }
        let cases = [
            ([&log[..=at], &log[at..]].concat(), "twice"),
            ([log, &log[at..=end]].concat(), "twice"),
            ([log, &log[at..=at]].concat(), "no month close"),
            ([&log[..at], &log[at + 1..]].concat(), "but posted"),
            (
                [&log[..at], &[wrong.encode()], &log[at + 1..]].concat(),
                "but posted",
            ),
            (log[..at].to_vec(), "not invoiced"),
        ];
        for (leaves, expected) in cases {
            let failure = invoices::check(&leaves, due).unwrap_err().to_string();
            assert!(failure.contains(expected), "{failure}");
        }
    }
}
