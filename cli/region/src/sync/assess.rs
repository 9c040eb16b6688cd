//! Derives a park's conditions from its sources, its verified state and the regulator's clock.

use super::job::Job;
use super::sources::{Kind, SourceProgress};
use crate::collect::Estimated;
use crate::manifest::Health;
use crate::status::{Condition, SourceState};
use wattle_formats::limits::CLOSE_DUE_MS;
use wattle_market::interval::Timestamp;
use wattle_state::ledger::Ledger;

const HOUR_MS: u64 = 3_600_000;
/// The defaults of the roster's thresholds.
const STALL_HOURS: u32 = 48;
const ESTIMATED_PERCENT: u8 = 50;
/// Nodes that are polled one after another always differ a little.
const LAG_SECONDS: u64 = 15 * 60;
/// How long a restore stays in the status.
const RECOVERED_MS: u64 = 30 * 24 * HOUR_MS;

pub(super) fn health(ledger: &Ledger, recent: Estimated) -> Health {
    let state = ledger.state();
    let offset = ledger.genesis().body().utc_offset_minutes;
    // The ledger waits longer for an approval, and pauses while the nodes are down.
    let close_due = state.runs.course().map(|course| {
        if state.rules_at(course.next).is_billing() {
            course
                .next
                .last_of_month(offset)
                .end()
                .plus_millis(CLOSE_DUE_MS)
        } else {
            state
                .month_close_at()
                .unwrap_or(state.final_due(course.next))
        }
    });
    Health {
        time: state.clock().time,
        utc_offset_minutes: offset,
        next_settlement: state.clock().next_settlement,
        close_due,
        estimated_percent: recent.estimated_lines * 100 / recent.lines.max(1),
    }
}

impl Job<'_> {
    /// `before` is the verified size when the job started. `blocked` is the condition, if any, that
    /// kept it from reaching a newer checkpoint.
    pub(super) fn assess(&mut self, before: u64, blocked: Option<Condition>) {
        let has_lagging = self.mark_lagging(before);
        if self.found.is_empty() && self.manifest().pending.is_empty() {
            let problem = self.source_problem(blocked);
            self.found
                .extend(problem.map_or_else(|| self.freshness(has_lagging), |it| vec![it]));
        }
        let manifest = &self.transaction.manifest;
        let percent = manifest.health.map_or(0, |health| health.estimated_percent);
        if percent
            >= self
                .park
                .estimated_percent
                .unwrap_or(ESTIMATED_PERCENT)
                .into()
        {
            self.found.push(Condition::Estimated { percent });
        }
        for &(size, seen) in manifest
            .restores
            .values()
            .filter(|_| manifest.pending.is_empty())
        {
            if self.options.now < seen.plus_millis(RECOVERED_MS) {
                self.found.push(Condition::Restored { size });
            }
        }
    }

    pub(super) fn has_current_server(&self) -> bool {
        self.copies()
            .any(|it| matches!(it.kind, Kind::Server(_)) && self.is_current(it))
    }

    fn copies(&self) -> impl Iterator<Item = &SourceProgress> {
        self.tiles.places.iter().filter(|place| place.has_entries())
    }

    fn is_current(&self, progress: &SourceProgress) -> bool {
        progress.tip().is_some() && progress.tip() == self.largest_verified_tip()
    }

    /// Old deliveries and slow witnesses are normal, so only servers can lag.
    fn mark_lagging(&mut self, before: u64) -> bool {
        let signed_at = |progress: &SourceProgress| {
            self.policy
                .evaluate(&progress.head.as_ref()?.note)
                .cosigned
                .into_values()
                .min()
        };
        let newest = self
            .copies()
            .filter(|it| self.is_current(it))
            .filter_map(signed_at)
            .min();
        let size = self.manifest().size;
        let mut has_lagging = false;
        for progress in &mut self.tiles.places {
            let is_behind = matches!(progress.kind, Kind::Server(_))
                && progress.state == SourceState::Consistent
                && progress.size() < size;
            if is_behind
                && (progress.size() < before
                    || signed_at(progress).map(|at| at.saturating_add(LAG_SECONDS)) < newest)
            {
                (progress.state, has_lagging) = (SourceState::Lagging, true);
            }
        }
        has_lagging
    }

    /// A faulty source counts against the park only if no good one has equally recent data.
    fn source_problem(&self, blocked: Option<Condition>) -> Option<Condition> {
        if self.has_current_server() {
            return None;
        }
        let is_good = |copy: &SourceProgress| {
            self.is_current(copy)
                || matches!(copy.state, SourceState::Consistent | SourceState::Lagging)
        };
        let is_latest = |copy: &&SourceProgress| {
            !matches!(
                copy.kind,
                Kind::Delivery {
                    is_latest: false,
                    ..
                }
            )
        };
        let is_unsigned = |it: &SourceProgress| {
            it.state == SourceState::Unsigned && it.size() > self.manifest().size
        };
        let newer = blocked.or(self
            .copies()
            .any(is_unsigned)
            .then_some(Condition::Unsigned));
        if newer.is_some() || self.copies().filter(is_latest).any(is_good) {
            return newer;
        }
        let problems =
            self.copies()
                .filter(is_latest)
                .filter_map(|copy| match (copy.state, &copy.kind) {
                    (SourceState::Unsigned, _) => Some(Condition::Unsigned),
                    (SourceState::OtherLedger, _) => Some(Condition::OtherLedger),
                    (SourceState::Unreachable, Kind::Delivery { .. }) if copy.head.is_none() => {
                        Some(Condition::Incomplete {
                            file: copy.name.clone(),
                        })
                    }
                    (SourceState::Unreachable, _) => Some(Condition::NoSource),
                    _ => None,
                });
        // A misfiled or unsigned copy says more than a source that did not answer.
        problems
            .min_by_key(|it| !matches!(it, Condition::Unsigned | Condition::OtherLedger))
            .or((!self.copies().any(is_good)).then_some(Condition::NoSource))
    }

    fn freshness(&self, has_lagging: bool) -> Vec<Condition> {
        let manifest = self.manifest();
        let grace = self.park.stall_hours.unwrap_or(STALL_HOURS);
        let overdue = manifest
            .health
            .and_then(|health| overdue(&health, self.options.now, grace));
        let has_newest =
            manifest.unverified.is_empty() && self.copies().any(|it| self.is_current(it));
        let overdue = overdue.map(|condition| {
            if has_newest {
                condition
            } else {
                Condition::Outdated
            }
        });
        overdue
            .into_iter()
            .chain((has_lagging || !has_newest).then_some(Condition::Behind))
            .collect()
    }
}

fn overdue(health: &Health, now: Timestamp, grace_hours: u32) -> Option<Condition> {
    let late = |due: Timestamp| {
        let late_ms = now.0.saturating_sub(due.0);
        (late_ms > u64::from(grace_hours) * HOUR_MS).then_some(late_ms / HOUR_MS)
    };
    let settlement = late(health.next_settlement.settlement_due())
        .map(|hours| Condition::SettlementOverdue { hours });
    settlement.or_else(|| {
        Some(Condition::CloseOverdue {
            hours: late(health.close_due?)?,
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_market::interval::DeliveryInterval;

    #[test]
    fn a_park_that_settles_but_does_not_close_its_month_is_stalled() {
        let health = Health {
            next_settlement: DeliveryInterval(400),
            close_due: Some(Timestamp(50 * HOUR_MS)),
            ..Health::default()
        };
        let at = |hours| overdue(&health, Timestamp(hours * HOUR_MS), 48);
        assert_eq!(at(98), None);
        assert_eq!(at(99), Some(Condition::CloseOverdue { hours: 49 }));
    }
}
