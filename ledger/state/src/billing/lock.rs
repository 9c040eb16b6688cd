//! Approval, running time, and the lock that freezes a month's inputs.

use super::BAND_REACH;
use super::forecast::Rates;
use super::setup::depths;
use super::{Billing, LATEST, clear, ensure};
use crate::runs::FinalSettlementProgress;
use crate::{Facts, State};
use bincode::{Decode, Encode};
use wattle_formats::derived::BillingFact;
use wattle_formats::edition::LONG_WAIT;
use wattle_formats::limits::{APPROVAL_MS, APPROVAL_WAIT_MS, LOCK_MS, PAUSE_MS_MAX};
use wattle_formats::registration::{Meter, MeterId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_ordered::Map;

/// A month's status under the billing rules.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MonthStatus {
    /// Readings and corrections are accepted.
    Open {
        /// Whether the treasurer can approve it now.
        can_approve: bool,
        /// The running time until it locks automatically, once it has ended.
        locks_in_ms: Option<u64>,
    },
    /// Its inputs are frozen.
    Locked {
        /// False if it locked automatically.
        is_approved: bool,
        /// When final settlement starts.
        closes_at: Timestamp,
        /// Whether the treasurer can still reopen it.
        can_withdraw: bool,
    },
    /// The month is closed. Only debit and credit notes can correct it.
    Closed,
}

/// The locked month.
#[derive(Debug, Clone, Copy, Encode, Decode)]
pub(super) struct Lock {
    /// Its last interval. A draft of the current month ends earlier.
    pub(super) last: DeliveryInterval,
    pub(super) is_approved: bool,
    pub(super) closes_at: Timestamp,
    /// The last point whose demand is fixed.
    pub(super) fixed_point: Option<PointId>,
}

/// A meter's data as captured when the month was locked.
#[derive(Debug, Clone, Copy, Encode, Decode)]
pub(super) struct Closing {
    /// The last interval that the month or the meter's parent needs.
    pub(super) reach: DeliveryInterval,
    /// The interval of the closing register. Later registers are ignored.
    pub(super) register: DeliveryInterval,
    pub(super) depth: u8,
    pub(super) rated_w: u32,
    pub(super) rates: Option<Rates>,
    pub(super) is_fixed: bool,
}

impl Closing {
    /// The last interval in which a change could affect the month.
    pub(super) fn frozen(&self) -> DeliveryInterval {
        self.reach.max(self.register)
    }
}

impl Billing {
    /// The first interval that is neither closed nor locked.
    pub fn first_unlocked(&self) -> DeliveryInterval {
        self.locked_range()
            .map_or(self.open(), |locked| locked.last.next())
    }

    /// The first and last interval of the locked month.
    pub(crate) fn locked_range(&self) -> Option<IntervalRange> {
        self.lock
            .get(&())
            .map(|lock| IntervalRange::new(self.open(), lock.last))
    }

    /// Rejects a change that starts in a closed or locked month.
    pub(crate) fn check_unlocked(&self, from: DeliveryInterval) -> Result<(), Rejection> {
        ensure(from >= self.open(), Rejection::AfterFinal)?;
        ensure(from >= self.first_unlocked(), Rejection::MonthLocked)
    }

    /// Rejects a change to a meter that could affect the locked month.
    pub(crate) fn check_unfrozen(
        &self,
        meter: MeterId,
        from: DeliveryInterval,
    ) -> Result<(), Rejection> {
        let frozen = self
            .closings
            .get(&meter)
            .map(Closing::frozen)
            .or(self.locked_range().map(|locked| locked.last));
        ensure(
            frozen.is_none_or(|frozen| from > frozen),
            Rejection::MonthLocked,
        )
    }

    /// Rejects a reading at or before the meter's closing reading for the locked month.
    pub(super) fn check_after_closing(
        &self,
        meter: MeterId,
        at: DeliveryInterval,
    ) -> Result<(), Rejection> {
        ensure(
            self.closings
                .get(&meter)
                .is_none_or(|closing| at > closing.register),
            Rejection::MonthLocked,
        )
    }

    /// Adds the time since the previous batch to the running time, capped at `PAUSE_MS_MAX`.
    pub(crate) fn tick(&mut self, now: Timestamp) {
        if let Some(progress) = self.progress.get_mut(&()) {
            let pause = now.0.saturating_sub(progress.ticked.0).min(PAUSE_MS_MAX);
            progress.running_ms = progress.running_ms.saturating_add(pause);
            progress.ticked = now;
        }
    }

    pub(super) fn unlock(&mut self) {
        self.lock.remove(&());
        clear(&mut self.closings);
        clear(&mut self.meter_periods);
        clear(&mut self.periodic_points);
        self.pool_bound.remove(&());
    }
}

impl State {
    /// The oldest month under the billing rules that is not closed.
    pub fn oldest_open_month(&self) -> Option<LocalMonth> {
        self.billing
            .from()
            .map(|_| self.month_of(self.billing.open()))
    }

    /// The running time for which an ended month waits for its approval.
    fn approval_wait(&self) -> u64 {
        if self.registry.members().edition() >= LONG_WAIT {
            APPROVAL_WAIT_MS
        } else {
            APPROVAL_MS
        }
    }

    /// The running time left to approve a month whose initial settlement is complete. Edition 11
    /// also extends the deadlines that were stored before it.
    fn time_left(&self, month: LocalMonth) -> Option<u64> {
        let stored = self.billing.deadlines.get(&month)?;
        let deadline = stored.saturating_add(self.approval_wait() - APPROVAL_MS);
        Some(deadline.saturating_sub(self.billing.progress.get(&())?.running_ms))
    }

    /// The month that could be approved, if it ended 28 days ago or earlier.
    pub fn overdue_approval(&self) -> Option<LocalMonth> {
        let month = self.oldest_open_month()?;
        let offset = self.registry.utc_offset_minutes();
        let end = self.billing.open().last_of_month(offset).end();
        let is_approvable = matches!(
            self.month_status(month)?,
            MonthStatus::Open {
                can_approve: true,
                ..
            }
        );
        (is_approvable && self.clock().time >= end.plus_millis(APPROVAL_MS)).then_some(month)
    }

    /// A month's status, or `None` if it precedes the billing rules.
    pub fn month_status(&self, month: LocalMonth) -> Option<MonthStatus> {
        let oldest = self.oldest_open_month()?;
        if month < oldest {
            return (month >= self.month_of(self.billing.from()?)).then_some(MonthStatus::Closed);
        }
        let locks_in_ms = self.time_left(month);
        Some(match self.billing.lock.get(&()) {
            Some(lock) if month == oldest => MonthStatus::Locked {
                is_approved: lock.is_approved,
                closes_at: lock.closes_at,
                can_withdraw: lock.is_approved
                    && locks_in_ms != Some(0)
                    && self.withdrawal_time(lock) < lock.closes_at,
            },
            _ => MonthStatus::Open {
                can_approve: month == oldest
                    && locks_in_ms.is_some()
                    && self.runs.course()?.next == self.billing.open(),
                locks_in_ms,
            },
        })
    }

    /// The time against which the deadline for withdrawing an approval is checked. Under the lease
    /// rules, a withdrawal that a restore discarded can be repeated until the recovery is finished.
    fn withdrawal_time(&self, lock: &Lock) -> Timestamp {
        if self.registry.leases().covers(lock.last) {
            self.deadline_time()
        } else {
            self.clock().time
        }
    }

    /// The future time at which the next month close starts without further action, if any.
    pub fn month_close_at(&self) -> Option<Timestamp> {
        let course = self.runs.course()?;
        let at = if self.rules_at(course.next).is_billing() {
            self.billing.lock.get(&())?.closes_at
        } else {
            self.final_run_at(course)
        };
        (at > self.clock().time).then_some(at)
    }

    /// When an interval's month closes, unless it is approved earlier or the nodes stop.
    pub(crate) fn expected_close(&self, at: DeliveryInterval) -> Timestamp {
        let now = self.clock().time;
        let end = at.last_of_month(self.registry.utc_offset_minutes()).end();
        match self.month_status(self.month_of(at)) {
            Some(MonthStatus::Locked { closes_at, .. }) => closes_at,
            Some(MonthStatus::Open { locks_in_ms, .. }) => now
                .max(end)
                .plus_millis(locks_in_ms.unwrap_or(self.approval_wait()))
                .plus_millis(LOCK_MS),
            Some(MonthStatus::Closed) | None => end,
        }
    }

    /// When the next step of final settlement is due, if that is known yet.
    pub(crate) fn next_final_at(&self, progress: &FinalSettlementProgress) -> Option<Timestamp> {
        if self.rules_at(progress.next).is_billing() {
            let is_overdue = || self.time_left(self.month_of(progress.next)) == Some(0);
            let closes_at = self.billing.lock.get(&()).map(|lock| lock.closes_at);
            return closes_at.or_else(|| is_overdue().then(|| self.clock().time));
        }
        // Empty intervals between the founding and the billing rules must not delay approval.
        let founding = self.billing.from().filter(|from| {
            self.month_of(*from) == self.month_of(progress.next)
                && self.pins.is_empty(progress.next..*from)
        });
        Some(founding.map_or_else(
            || self.final_run_at(progress),
            DeliveryInterval::settlement_due,
        ))
    }

    /// Starts the approval period at the initial settlement of a month's last interval.
    pub(crate) fn start_deadline(&mut self, at: DeliveryInterval) {
        if let Some(progress) = self
            .billing
            .progress
            .get(&())
            .filter(|progress| progress.from <= at)
            && self.is_month_start(at.next())
        {
            // Initial settlement is an hour after the month's end.
            let deadline = progress
                .running_ms
                .saturating_add(APPROVAL_MS - PAUSE_MS_MAX);
            self.billing.deadlines.insert(self.month_of(at), deadline);
        }
    }

    pub(crate) fn approve_month(
        &mut self,
        month: LocalMonth,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        match self.month_status(month).ok_or(Rejection::BillingInactive)? {
            MonthStatus::Open {
                can_approve: true, ..
            } => {
                self.lock_month(true, facts);
                Ok(())
            }
            MonthStatus::Locked { .. } => Err(Rejection::MonthLocked),
            MonthStatus::Open { .. } | MonthStatus::Closed => Err(Rejection::MonthNotReady),
        }
    }

    pub(crate) fn withdraw_approval(
        &mut self,
        month: LocalMonth,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        match self.month_status(month).ok_or(Rejection::BillingInactive)? {
            MonthStatus::Locked {
                can_withdraw: true, ..
            } => {
                self.reopen_month();
                facts.push((None, BillingFact::Reopened { month }.into()));
                Ok(())
            }
            MonthStatus::Open { .. } => Err(Rejection::MonthNotLocked),
            MonthStatus::Locked { .. } | MonthStatus::Closed => Err(Rejection::ApprovalFinal),
        }
    }

    /// Removes the lock of a month whose close has not begun.
    pub(super) fn reopen_month(&mut self) {
        let month = self.month_of(self.billing.open());
        self.billing.reading_periods.remove(&month);
        self.billing.unlock();
    }

    /// Locks the oldest open month as far as it is settled, and records the closing registers.
    pub(super) fn lock_month(&mut self, is_approved: bool, facts: &mut Facts) {
        let first = self.billing.open();
        let settled = self.clock().next_settlement.minus(1).max(first);
        let last = first
            .last_of_month(self.registry.utc_offset_minutes())
            .min(settled);
        self.lock_periods(IntervalRange::new(first, last));
        for (meter, closing) in self.closing_registers(last) {
            self.billing.closings.insert(meter, closing);
        }
        let month = self.month_of(first);
        let closes_at = self.clock().time.plus_millis(LOCK_MS);
        self.billing.lock.insert(
            (),
            Lock {
                last,
                is_approved,
                closes_at,
                fixed_point: None,
            },
        );
        facts.push((
            None,
            BillingFact::Locked {
                month,
                is_approved,
                closes_at,
            }
            .into(),
        ));
    }

    /// Selects each meter's closing reading. Parents come first, because their sub-meters must
    /// cover the parent's last reading period.
    fn closing_registers(&self, last: DeliveryInterval) -> Map<MeterId, Closing> {
        let links = self.links();
        let depths = depths(&links);
        let meters = self.registry.meters().iter();
        let mut meters: Vec<_> = meters
            .map(|(id, meter)| (depths.get(id).map_or(0, |depth| *depth as u8), meter))
            .collect();
        meters.sort_by_key(|(depth, _)| *depth);

        let mut closings: Map<MeterId, Closing> = Map::new();
        for (
            depth,
            &Meter {
                id, from, rated_w, ..
            },
        ) in meters
        {
            let own = links[links.partition_point(|link| link.0 < id)..]
                .iter()
                .take_while(|link| link.0 == id);
            let reach = own
                .filter_map(|(_, parent, _)| closings.get(parent))
                .map(Closing::frozen)
                .chain(
                    self.billing
                        .meter_periods
                        .get(&id)
                        .map(|period| period.last),
                )
                .fold(last, Ord::max);

            let mut registers = self
                .readings
                .since(id, reach)
                .chain(self.readings.earlier(id, LATEST));
            let Some((read_at, _)) = registers.next() else {
                continue;
            };
            if from > reach {
                continue;
            }
            let banded = self
                .billing_reads(id, (read_at, read_at.plus(BAND_REACH)))
                .find(|read| read.bands.is_some());
            let register = banded.map_or(read_at, |read| read.interval);

            let rates = self.billing.rates.get(&id).copied();
            closings.insert(
                id,
                Closing {
                    reach,
                    register,
                    depth,
                    rated_w,
                    rates,
                    is_fixed: false,
                },
            );
        }

        closings
    }
}
