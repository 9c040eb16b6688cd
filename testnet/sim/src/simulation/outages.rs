//! Outages that last longer than a run.

use super::{LIVENESS_TICKS, SimEvent, Simulation};
use crate::failure::Failure;
use crate::options::TICK_MS;
use wattle_formats::entry::Entry;
use wattle_formats::registration::NodeId;
use wattle_replica::limits::TERM_LEAD_MAX;

/// By this tick, whatever the lost nodes had sent has arrived.
const IN_FLIGHT_TICKS: u64 = 10;
/// The others must extend the log in this many different ticks.
const COMMITS_MIN: u64 = 3;

impl Simulation {
    /// Draws the stalls and the long outage of a seed. They would only hide a planted bug.
    pub(super) fn schedule_long_faults(&mut self) {
        if self.options.plant.is_some() {
            return;
        }
        if self.stalls.chance(400) {
            self.schedule_slowdown();
        }
        if self.options.nodes > 1 && self.outages.chance(250) {
            let after_ms = self.outages.below(self.options.ticks * TICK_MS + 1);
            self.after(after_ms, SimEvent::LongOutage);
        }
    }

    /// One node misses thousands of failed elections, which leave only a higher stored term.
    pub(super) fn miss_terms(&mut self) {
        let absent = self.outages.below(self.nodes.len() as u64) as usize;
        let terms = self
            .nodes
            .iter()
            .map(|it| it.disk.durable().hard_state.term);
        let term =
            terms.max().unwrap_or(0) + self.outages.between(TERM_LEAD_MAX - 2, 5 * TERM_LEAD_MAX);
        self.emit_trace(absent, || format!("misses the terms up to {term}"));
        self.coverage.long_outages += 1;

        for node in 0..self.nodes.len() {
            self.crash(node);
            if node != absent {
                self.nodes[node].disk.advance_term(term);
            }
        }
    }

    /// In some seeds, a minority is lost just as the other faults end, and the rest must commit
    /// without it. Only after that verdict does it return, for the comparison of all nodes.
    pub(super) fn run_without_minority(&mut self) -> Result<(), Failure> {
        if self.options.plant.is_some() || !self.outages.chance(400) {
            return Ok(());
        }
        let lost = self.lose_minority();
        if lost.is_empty() {
            return Ok(());
        }

        if self.keeps_committing()? {
            self.coverage.minorities_lost += 1;
        } else if self.has_majority() {
            let what = "a majority runs, but does not commit".to_owned();
            return Err(Failure::Liveness { what });
        }

        for node in lost {
            self.nodes[node].is_dead = false;
            self.after(1, SimEvent::Start { node });
        }
        Ok(())
    }

    /// Stops as many nodes as the park can spare.
    fn lose_minority(&mut self) -> Vec<usize> {
        let mut candidates = Vec::from_iter(0..self.nodes.len());
        candidates.rotate_left(self.outages.below(self.nodes.len() as u64) as usize);
        candidates.retain(|it| !self.nodes[*it].is_dead);

        let mut lost = Vec::new();
        for node in candidates {
            self.nodes[node].is_dead = true;
            if self.has_majority() {
                self.die(node);
                lost.push(node);
            } else {
                self.nodes[node].is_dead = false;
            }
        }
        lost
    }

    fn keeps_committing(&mut self) -> Result<bool, Failure> {
        self.run_until(self.now_ms + IN_FLIGHT_TICKS * TICK_MS)?;

        let mut commits = 0;
        for _ in 0..LIVENESS_TICKS {
            let size = self.log.leaves().len();
            self.run_until(self.now_ms + TICK_MS)?;
            commits += u64::from(self.log.leaves().len() > size);
            if commits == COMMITS_MIN {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether most voters are alive, both after the last change and before it. Raft needs both,
    /// because the survivors may not know that the change is committed.
    fn has_majority(&self) -> bool {
        let founders = Vec::from_iter((1..=self.options.nodes).map(NodeId));
        let changes = self
            .log
            .leaves()
            .iter()
            .rev()
            .filter_map(|leaf| match Entry::decode(leaf) {
                Ok(Entry::Voters { voters, .. }) => Some(voters),
                _ => None,
            });

        let is_alive = |id: &&NodeId| !self.nodes[self.place(**id)].is_dead;
        let mut latest = changes.chain([founders]).take(2);
        latest.all(|voters| 2 * voters.iter().filter(is_alive).count() > voters.len())
    }
}
