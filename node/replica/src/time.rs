//! The time that a leader stamps on its batches.
//!
//! Ledger time never goes back, and a clock that is wrong at boot looks like an outage. So after an
//! outage the leader keeps ledger time short of the next month close for a day, and after a long
//! one it does not advance it at all, until an operator confirms the time. None of this is a ledger
//! rule (docs/guides/operator/clocks.md).

use crate::limits::{GAP_MAX_MS, MONTH_HOLD_MS, OUTAGE_MIN_MS};
use crate::replica::Replica;
use wattle_formats::codec;
use wattle_formats::event::{Action, Reading};
use wattle_formats::limits::SEAL_INTERVAL_MS;
use wattle_formats::registration::NodeId;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_ordered::Map;
use wattle_state::billing::MonthStatus;

/// Reports travel as introductions, which older nodes ignore.
const REPORT_DOMAIN: &[u8] = b"wattle/clock/v0\n";
/// Clocks further apart than this disagree about the time.
const SKEW_MS: u64 = 60_000;
/// Ledger time stops this long before a month close, which leaves room for seals.
const SEAL_ROOM_MS: u64 = 3_600_000;

/// What nodes remember about outages. They share it, so it survives a change of leader.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct Outages {
    /// When the last outage ended.
    pub ended: Timestamp,
    /// When the park was last known to run, if ledger time does not show it.
    pub running: Timestamp,
    /// When an operator last confirmed the time.
    pub confirmed: Timestamp,
}

/// Why ledger time is not following the clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hold {
    /// The clock is more than [`GAP_MAX_MS`] past the ledger.
    Gap,
    /// A month would close within `MONTH_HOLD_MS` of an outage.
    MonthClose {
        /// When the hold ends without a confirmation.
        until: Timestamp,
    },
}

/// How a clock compares with the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub enum ClockAgreement {
    /// It continues from the ledger's time.
    InStep,
    /// It implies an outage.
    Outage,
    /// It implies an outage of more than [`GAP_MAX_MS`].
    Gap,
    /// It is earlier than the ledger's time.
    Behind,
}

#[derive(Debug, bincode::Encode, bincode::Decode)]
struct Report {
    now: Timestamp,
    agreement: ClockAgreement,
    outages: Outages,
}

#[derive(Debug)]
struct PeerClock {
    ahead_ms: i64,
    agreement: ClockAgreement,
    ticks_left: usize,
}

#[derive(Debug, Default)]
pub(crate) struct TimeGuard {
    outages: Outages,
    peers: Map<NodeId, PeerClock>,
    /// The time of a peer at which an operator has just confirmed it.
    reference: Option<Timestamp>,
    /// When stopped ledger time was last advanced for a seal.
    sealed: Timestamp,
    is_outvoted: bool,
}

impl Replica {
    /// Guards ledger time against wrong clocks, starting from the stored [`Replica::outages`]. Not
    /// for test clocks, which jump on purpose.
    pub fn guard_time(&mut self, outages: Outages) {
        self.time = Some(TimeGuard {
            outages,
            ..TimeGuard::default()
        });
    }

    /// To be stored before outputs are performed, whenever it has changed.
    pub fn outages(&self) -> Outages {
        self.time
            .as_ref()
            .map(|guard| guard.outages)
            .unwrap_or_default()
    }

    /// How a clock that shows `now` compares with the ledger.
    pub fn fit(&self, now: Timestamp) -> ClockAgreement {
        let time = self.ledger_time();
        let overdue_ms = self.overdue_ms(now);
        if self.time.is_none() || time == Timestamp(0) {
            ClockAgreement::InStep
        } else if now.plus_millis(SKEW_MS) < time {
            ClockAgreement::Behind
        } else if overdue_ms > GAP_MAX_MS {
            ClockAgreement::Gap
        } else if overdue_ms > OUTAGE_MIN_MS {
            ClockAgreement::Outage
        } else {
            ClockAgreement::InStep
        }
    }

    /// Why ledger time cannot advance to `now`.
    pub fn hold(&self, now: Timestamp) -> Option<Hold> {
        let outages = self.outages();
        let ended = match self.fit(now) {
            ClockAgreement::Gap => return Some(Hold::Gap),
            ClockAgreement::Outage => now,
            _ if outages.ended > outages.confirmed => outages.ended,
            _ => return None,
        };
        let until = ended.plus_millis(MONTH_HOLD_MS);
        (now < until && self.month_close()? <= now).then_some(Hold::MonthClose { until })
    }

    /// Whether this node's clock does not fit the ledger and other voters have a better one.
    pub fn is_clock_outvoted(&self) -> bool {
        self.time.as_ref().is_some_and(|guard| guard.is_outvoted)
    }

    /// Whether most voters' clocks are `ahead_ms` ahead of this node's.
    pub fn are_peers_ahead_by(&self, ahead_ms: i64) -> bool {
        let agrees = |peer: &PeerClock| peer.ahead_ms.abs_diff(ahead_ms) <= self.clock_ahead_max_ms;
        self.is_majority(self.count_voters(agrees))
    }

    /// The current time, if an operator has just confirmed it at another node.
    pub fn take_confirmed_time(&mut self) -> Option<Timestamp> {
        self.time.as_mut()?.reference.take()
    }

    pub(crate) fn on_time_confirmed(&mut self, now: Timestamp, hold_month_close: bool) {
        if let Some(guard) = &mut self.time {
            guard.outages = Outages {
                ended: now.plus_millis(u64::from(hold_month_close)),
                running: now,
                confirmed: now,
            };
            guard.is_outvoted = false;
        }
        self.report_clock(now);
    }

    pub(crate) fn time_tick(&mut self, now: Timestamp) {
        let Some(guard) = &mut self.time else {
            return;
        };
        guard.peers.retain(|_, peer| {
            peer.ticks_left -= 1;
            peer.ticks_left > 0
        });
        // Times from a clock that has since been set back must not prolong or lift a hold.
        let future = now.plus_millis(SKEW_MS)..now.plus_millis(GAP_MAX_MS + MONTH_HOLD_MS);
        let Outages {
            ended,
            running,
            confirmed,
        } = &mut guard.outages;
        for (time, reset) in [(ended, now), (running, now), (confirmed, Timestamp(0))] {
            if future.contains(time) {
                *time = reset;
            }
        }
        let is_outvoted = self.has_better_clocks(now);
        if let Some(guard) = &mut self.time {
            guard.is_outvoted = is_outvoted;
        }
        // Only once its entries are committed can another node win the election.
        if is_outvoted && self.may_propose() {
            self.consensus.resign();
        }
    }

    /// The time of the leader's next batch; none while it should leave that to another node.
    pub(crate) fn batch_time(&mut self, now: Timestamp) -> Option<Timestamp> {
        if self.has_better_clocks(now) {
            return None;
        }
        self.note_outage(now);
        let limit = match self.hold(now) {
            None => now,
            Some(Hold::Gap) => Timestamp(0),
            Some(Hold::MonthClose { .. }) => self.month_close()?.minus_millis(SEAL_ROOM_MS),
        };
        Some(limit.max(self.ledger_time()))
    }

    /// The time of the next seal, if ledger time stands still and would never reach it. Seals come
    /// at half their usual rate at most, so real time still catches up with a ledger that is ahead.
    pub(crate) fn forced_seal_time(&mut self, now: Timestamp) -> Option<Timestamp> {
        let clock = self.ledger.state().clock();
        let due = clock.sealed_at.plus_millis(SEAL_INTERVAL_MS);
        let is_needed = clock.unsealed
            && (self.hold(now).is_some() || self.fit(now) == ClockAgreement::Behind)
            && self.month_close().is_none_or(|close| due < close);
        let is_gap = self.fit(now) == ClockAgreement::Gap;
        if !is_needed {
            return None;
        }
        let guard = self.time.as_mut()?;
        if is_gap && guard.sealed == Timestamp(0) {
            // The gap may not be real, and an immediate seal would then be ahead of real time.
            guard.sealed = now.minus_millis(SEAL_INTERVAL_MS);
        }
        (now.0.abs_diff(guard.sealed.0) >= 2 * SEAL_INTERVAL_MS).then(|| {
            guard.sealed = now;
            due
        })
    }

    /// The latest batch time that a follower accepts whatever its own clock shows.
    pub(crate) fn accepted_time(&self, now: Timestamp) -> Timestamp {
        let time = self.ledger_time();
        if self.time.is_some() && now.plus_millis(SKEW_MS / 2) < time {
            time.plus_millis(SEAL_INTERVAL_MS)
        } else {
            time
        }
    }

    /// Whether an action has to wait for the end of a hold. The ledger would let tenants trade
    /// intervals that are already delivered, and reject readings as coming from the future.
    pub(crate) fn must_wait(&self, action: &Action, now: Timestamp) -> bool {
        let Some(hold) = self.hold(now) else {
            return false;
        };
        let is_future = |interval| interval >= DeliveryInterval::containing(self.ledger_time());
        match action {
            Action::SubmitReadings(readings) => {
                // Waiting would make a reading for the closing month miss its deadline.
                let is_urgent = |reading: &Reading| {
                    !is_future(reading.interval)
                        && self.ledger.state().final_due(reading.interval) <= now
                };
                readings.iter().any(|reading| is_future(reading.interval))
                    && (hold == Hold::Gap || !readings.iter().any(is_urgent))
            }
            Action::EnterReadings { .. } => action
                .as_submitted()
                .is_some_and(|(_, action)| self.must_wait(&action, now)),
            Action::SubmitEnergy(items) => items.iter().any(|item| is_future(item.interval)),
            Action::SubmitBillingReads(items) => items.iter().any(|item| is_future(item.interval)),
            Action::CancelOrders(_) | Action::CancelAll { .. } | Action::CancelBundle { .. } => {
                true
            }
            action => Replica::is_order(action),
        }
    }

    /// Whether an action could trade an interval that has in truth been delivered, if the clock is
    /// behind.
    pub fn is_order(action: &Action) -> bool {
        matches!(
            action,
            Action::PlaceOrders(_)
                | Action::PlaceOrdersWith(_)
                | Action::PlaceImmediate(_)
                | Action::PlaceBundle { .. }
                | Action::ChangeOrders(_)
                | Action::SetStandingInstruction { .. }
                | Action::SetSchedule { .. }
        )
    }

    pub(crate) fn report_clock(&mut self, now: Timestamp) {
        if self.time.is_none() {
            return;
        }
        let report = Report {
            now,
            agreement: self.fit(now),
            outages: self.outages(),
        };
        self.announce(REPORT_DOMAIN, &codec::encode(&report));
    }

    pub(crate) fn on_clock_report(&mut self, now: Timestamp, from: NodeId, introduction: &[u8]) {
        let report = introduction
            .strip_prefix(REPORT_DOMAIN)
            .map(codec::decode::<Report>);
        let (Some(guard), Some(Ok(report))) = (&mut self.time, report) else {
            return;
        };
        let peer = PeerClock {
            ahead_ms: report.now.0.wrapping_sub(now.0).cast_signed(),
            agreement: report.agreement,
            ticks_left: 3 * self.election_ticks,
        };
        guard.peers.insert(from, peer);
        let own = &mut guard.outages;
        let theirs = report.outages;
        if report.now.0.abs_diff(theirs.confirmed.0) <= SKEW_MS {
            guard.reference = Some(report.now);
        }
        for (own, theirs) in [
            (&mut own.ended, theirs.ended),
            (&mut own.running, theirs.running),
            (&mut own.confirmed, theirs.confirmed),
        ] {
            if theirs < now.plus_millis(SKEW_MS) {
                *own = theirs.max(*own);
            }
        }
    }

    fn note_outage(&mut self, now: Timestamp) {
        let fit = self.fit(now);
        let overdue_ms = self.overdue_ms(now);
        let Some(guard) = self.time.as_mut() else {
            return;
        };
        if overdue_ms <= SKEW_MS {
            return;
        }
        match fit {
            ClockAgreement::Outage => guard.outages.ended = now,
            ClockAgreement::InStep => {}
            ClockAgreement::Gap | ClockAgreement::Behind => return,
        }
        guard.outages.running = now;
        self.report_clock(now);
    }

    fn has_better_clocks(&self, now: Timestamp) -> bool {
        let is_better = |peer: &PeerClock| {
            matches!(
                peer.agreement,
                ClockAgreement::InStep | ClockAgreement::Outage
            ) && peer.ahead_ms.unsigned_abs() > SKEW_MS
        };
        match self.fit(now) {
            ClockAgreement::InStep => false,
            ClockAgreement::Gap => self.count_voters(is_better) > 0,
            ClockAgreement::Outage => {
                self.is_majority(self.count_voters(|peer| is_better(peer) && peer.ahead_ms < 0))
            }
            ClockAgreement::Behind => self.is_majority(self.count_voters(is_better)),
        }
    }

    fn count_voters(&self, counts: impl Fn(&PeerClock) -> bool) -> usize {
        let voters = self.consensus.roster().voters.iter();
        let clocks = voters.filter_map(|id| self.time.as_ref()?.peers.get(id));
        clocks.filter(|peer| counts(peer)).count()
    }

    fn is_majority(&self, voters: usize) -> bool {
        2 * voters > self.consensus.roster().voters.len()
    }

    /// How long the next scheduled batch is overdue.
    fn overdue_ms(&self, now: Timestamp) -> u64 {
        let clock = self.ledger.state().clock();
        let due = clock
            .next_gate
            .gate_closure()
            .min(clock.next_settlement.settlement_due());
        now.0
            .saturating_sub(due.max(clock.time).max(self.outages().running).0)
    }

    /// The next close that an outage must not bring about. Under the billing rules there is none,
    /// because a month's inputs are frozen three days before it closes.
    fn month_close(&self) -> Option<Timestamp> {
        let state = self.ledger.state();
        let is_frozen =
            |month| matches!(state.month_status(month), Some(MonthStatus::Locked { .. }));
        if state.oldest_open_month().is_some_and(is_frozen) {
            return None;
        }
        state.month_close_at()
    }

    pub(crate) fn ledger_time(&self) -> Timestamp {
        self.ledger.state().clock().time
    }
}
