//! The scheduled work of all parts of the state, in the order in which it falls due.

use crate::clock::{Due, earliest};
use crate::joint::joint_auction_due;
use crate::runs::FinalRun;
use crate::settlement::RunObserver;
use crate::{Facts, State};
use wattle_market::interval::Timestamp;

/// What a scheduled task means for its batch.
pub(crate) enum DueOutcome {
    Done,
    /// An interval was settled, or a month became final.
    Settled,
    /// A meter or a point was prepared for the close, which is a whole batch's work.
    Prepared,
}

impl State {
    /// The next scheduled task of each kind, with its due time. Ties are broken in this order.
    fn upcoming(&self) -> impl Iterator<Item = (Timestamp, Due)> {
        let offset = self.registry.utc_offset_minutes();
        let joint = self.joint.course().map(|course| course.next);
        let last = self
            .runs
            .course()
            .and_then(|course| Some((self.next_final_at(course)?, course.next)));
        let last = last.filter(|(at, _)| {
            self.deadlines_paused_at()
                .is_none_or(|paused| *at <= paused)
        });
        let certificates = self.certificates.holdings.course();
        // After a long outage, certificates must be released before they can expire.
        let expiry = certificates
            .filter(|course| {
                course.next_expiry < course.next || !self.rules_at(course.next).is_billing()
            })
            .map(|course| course.next_expiry);
        let [gate, settlement] = self.clock().upcoming();
        let upcoming = [
            Some(gate),
            Some(settlement),
            joint.map(|day| (joint_auction_due(day), Due::Joint(day))),
            last.map(|(at, interval)| (at, Due::Final(interval))),
            expiry.map(|interval| (interval.certificates_expire(offset), Due::Expiry(interval))),
        ];
        upcoming.into_iter().flatten()
    }

    /// The next task that is due as of the last batch's time.
    pub(crate) fn due(&self) -> Option<Due> {
        let now = self.clock().time;
        // Under the billing rules, a month close never delays trading or initial settlement.
        let urgent = self.billing.from().and_then(|_| {
            earliest(
                self.upcoming()
                    .filter(|(_, due)| !matches!(due, Due::Final(_) | Due::Expiry(_))),
                now,
            )
        });
        urgent
            .or_else(|| earliest(self.upcoming(), now))
            .map(|(_, due)| due)
    }

    /// Performs one scheduled task.
    pub(crate) fn perform_due(
        &mut self,
        due: Due,
        run: &mut FinalRun,
        observer: &mut RunObserver,
        facts: &mut Facts,
    ) -> DueOutcome {
        if !matches!(due, Due::Final(_)) {
            run.interrupt();
        }

        let mut is_settled = false;
        match due {
            Due::Gate(interval) => {
                let now = self.clock().time;
                self.clock_mut().next_gate = interval.next();
                self.pin_terms(interval);
                self.clear(interval, facts);
                self.pin_departed(interval);
                self.browsers.forget_expired(now);
            }
            Due::Settlement(interval) => {
                self.clock_mut().next_settlement = interval.next();
                is_settled = self.settle(interval, observer, facts);
                self.start_deadline(interval);
                self.publish_index(interval, facts);
            }
            Due::Joint(day) => self.clear_joint(day, facts),
            Due::Final(interval) => {
                if self.prepare_final(interval, facts) {
                    run.interrupt();
                    return DueOutcome::Prepared;
                }
                is_settled = self.run_final(interval, run, observer, facts);
            }
            Due::Expiry(interval) => self.expire_certificates(interval, facts),
        }

        if is_settled {
            DueOutcome::Settled
        } else {
            DueOutcome::Done
        }
    }

    /// What one due item counts towards a batch's limit of point- and meter-intervals.
    pub(crate) fn work_per_item(&self) -> usize {
        self.billing.from().map_or(0, |_| {
            self.registry.points().len() + self.registry.meters().len()
        })
    }

    /// When the next scheduled work or seal is due.
    pub fn next_due(&self) -> Timestamp {
        let work = self.upcoming().map(|(at, _)| at);
        let all = work.chain(self.clock().seal_due());
        all.min().expect("a gate is always to come")
    }
}
