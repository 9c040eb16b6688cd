//! Drafts: final settlement applied to a copy of the state.

use super::setup::direction;
use super::{LATEST, keys, narrow, wide};
use crate::journal::AccountId;
use crate::ledger::Ledger;
use crate::runs::FinalRun;
use crate::settlement::RunObserver;
use crate::{Facts, State};
use std::collections::BTreeMap;
use wattle_formats::bill::Bill;
use wattle_formats::derived::Topic;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::event::Action;
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};

/// The projected close of the unclosed months, on current inputs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Draft {
    /// The park time of the inputs.
    pub time: Timestamp,
    /// The months, oldest first. The current month is included only under the billing rules.
    pub months: Vec<MonthDraft>,
    /// Each participant's account position: the balance after all these months.
    pub positions: BTreeMap<ParticipantId, Money>,
    /// The billed energy that a true-up can still change after these months.
    pub carried: PricedEnergy,
}

/// Billed energy and its price, by meter, interval and payer. Credited energy is negative.
pub type PricedEnergy = BTreeMap<(MeterId, DeliveryInterval, PointId), (WattHours, Price)>;

type Observer<'a> = &'a mut dyn FnMut(DeliveryInterval, &[(Option<ParticipantId>, Fact)]);

/// The draft of one month.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MonthDraft {
    /// The month.
    pub month: LocalMonth,
    /// Its first interval.
    pub first: DeliveryInterval,
    /// Its last settled interval.
    pub last: DeliveryInterval,
    /// Whether that is the end of the month.
    pub is_complete: bool,
    /// The bills. A month under earlier rules has only invoices, which are among the facts.
    pub bills: BTreeMap<ParticipantId, Bill>,
    /// What the close would add to each balance, including monthly charges.
    pub unposted: BTreeMap<ParticipantId, Money>,
    /// The facts that the close would derive, except interval adjustments and certificates.
    pub facts: Vec<(Option<ParticipantId>, Fact)>,
    /// The estimated periods, by meter.
    pub gaps: Vec<Gap>,
    /// The net import of all points in each interval. It is zero where already final.
    pub net_import: Vec<WattHours>,
}

/// Consecutive estimated intervals of one meter and occupant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Gap {
    /// The meter.
    pub meter: MeterId,
    /// The occupant.
    pub point: PointId,
    /// The first interval.
    pub first: DeliveryInterval,
    /// The last interval.
    pub last: DeliveryInterval,
    /// The estimated energy.
    pub energy: WattHours,
    /// The part of it that does not lie between registers at most an hour apart.
    pub guessed: WattHours,
}

/// A copy of a ledger on which to try corrections.
#[derive(Debug, Clone)]
pub struct Rehearsal(Ledger);

impl Rehearsal {
    /// To rerun a closed month, pass the ledger as of the batch that last locked it.
    pub fn new(ledger: Ledger) -> Rehearsal {
        Rehearsal(ledger)
    }

    /// Performs an unsigned action. A locked month is reopened, unless its close has begun.
    ///
    /// # Errors
    /// The rejection of the action, or of its first rejected item.
    pub fn apply(&mut self, role: Role, action: Action) -> Result<(), Rejection> {
        self.reopen();
        self.0.perform_unsigned(role, action)
    }

    /// Reopens a locked month, unless its close has begun.
    pub fn reopen(&mut self) {
        let state = self.0.state_mut();
        let lock = state.billing.lock.get(&());
        if lock.is_some_and(|lock| state.clock().time < lock.closes_at) {
            state.reopen_month();
        }
    }

    /// Reopens a month that has closed since. Its meters keep their periods whatever is corrected,
    /// because their next bills begin there.
    pub fn reopen_closed(&mut self) {
        let periods = self.state().billing.meter_periods.clone();
        self.reopen();
        self.0.state_mut().billing.meter_periods = periods;
    }

    /// Does the scheduled work up to a time, as if nothing were signed until then.
    pub fn run_until(&mut self, time: Timestamp) {
        let state = self.0.state_mut();
        state.clock_mut().time = time.max(state.clock().time);
        let mut run = FinalRun::of_draft(false);
        while let Some(due) = state.due() {
            state.perform_due(
                due,
                &mut run,
                &mut RunObserver::default(),
                &mut Facts::new(),
            );
        }
    }

    /// Performs an unsigned action as the ledger would at `time`, so a locked month stays locked.
    /// Scheduled work that is due by then is not done.
    ///
    /// # Errors
    /// The rejection of the action, or of its first rejected item.
    pub fn submit(&mut self, role: Role, action: Action, time: Timestamp) -> Result<(), Rejection> {
        let clock = self.0.state_mut().clock_mut();
        clock.time = clock.time.max(time);
        self.0.perform_unsigned(role, action)
    }

    /// The state with the corrections so far.
    pub fn state(&self) -> &State {
        self.0.state()
    }

    /// The ledger with the corrections so far.
    pub fn ledger(&self) -> &Ledger {
        &self.0
    }

    /// Drafts the unclosed months up to and including one.
    pub fn draft_through(mut self, month: LocalMonth) -> Draft {
        let state = self.0.state_mut();
        state.draft_through(month, FinalRun::of_draft(false), &mut |_, _| {})
    }
}

impl State {
    /// The locked month and its closing time, until its final settlement begins.
    pub fn next_close(&self) -> Option<(LocalMonth, Timestamp)> {
        let course = self
            .runs
            .course()
            .filter(|course| course.next == course.month)?;
        Some((
            self.month_of(course.month),
            self.billing.lock.get(&())?.closes_at,
        ))
    }

    /// Drafts all unclosed months. This costs as much as their final settlement.
    pub fn into_draft(self) -> Draft {
        self.into_draft_reporting(&mut |_| {})
    }

    /// Like `into_draft`, but only up to and including a month.
    pub fn into_draft_through(mut self, month: LocalMonth) -> Draft {
        self.draft_through(month, FinalRun::of_draft(false), &mut |_, _| {})
    }

    /// Like `into_draft`, but passes the percentage that is done to `report` after each interval.
    pub fn into_draft_reporting(mut self, report: &mut dyn FnMut(u8)) -> Draft {
        let first = self.runs.course().map_or(0, |course| course.next.0);
        let count = self.clock().next_settlement.0.saturating_sub(first).max(1);
        let observe: Observer<'_> = &mut |at, _| report(((at.0 + 1 - first) * 100 / count) as u8);
        self.draft_through(LocalMonth(u32::MAX), FinalRun::of_draft(false), observe)
    }

    /// Adds a utility bill to the months that were drafted before this state recorded it, without
    /// settling them again. `None` if the bill can change prices or lead to refunds.
    pub fn redraft_with_utility_bill(
        &self,
        month: LocalMonth,
        drafted: &[MonthDraft],
    ) -> Option<Vec<MonthDraft>> {
        let bill = self.billing.utility_bill(month)?.clone();
        let place = drafted.iter().position(|draft| draft.month == month)?;
        let first = drafted[place].first;
        let grid = self.months.grid().terms_at(first);
        if self.average_price(first).is_some()
            || grid.is_some_and(|terms| terms.resale_cap_bp.is_some())
        {
            return None;
        }

        let facts = &drafted[place].facts;
        let fact = facts.iter().find_map(|(_, fact)| match fact {
            Fact::MonthBalanced {
                terms, collected, ..
            } => Some(Fact::UtilityBilled {
                month,
                residue: collected.checked_sub(bill.amount)?,
                bill: bill.clone(),
                collected: *collected,
                residue_owner: terms.residue_owner,
            }),
            _ => None,
        })?;
        let is_bill = |fact: &Fact| matches!(fact, Fact::Billing(BillingFact::Billed(_)));
        let before_bills = facts.iter().position(|(_, fact)| is_bill(fact))?;

        let mut months = drafted.to_vec();
        months[place].facts.insert(before_bills, (None, fact));
        Some(months)
    }

    /// Like `into_draft`, but passes each interval's final settlement facts to `observe`, in order.
    pub fn into_draft_with(mut self, observe: Observer<'_>) -> Draft {
        self.draft_through(LocalMonth(u32::MAX), FinalRun::of_draft(true), observe)
    }

    fn draft_through(
        &mut self,
        through: LocalMonth,
        mut run: FinalRun,
        observe: Observer<'_>,
    ) -> Draft {
        let mut months = Vec::new();
        let unsettled = self.clock().next_settlement;
        while let Some(course) = self.runs.course().copied() {
            let end = course
                .next
                .last_of_month(self.registry.utc_offset_minutes());
            let last = end.min(unsettled.minus(1));
            if course.next >= unsettled
                || self.month_of(end) > through
                || (last < end && !self.rules_at(last).is_billing())
            {
                break;
            }
            let first = if self.rules_at(last).is_billing() {
                self.billing.open()
            } else {
                course.month
            };
            let range = IntervalRange::new(first, last);
            months.push(self.draft_month(range, course.next, &mut run, observe));
        }
        Draft {
            time: self.clock().time,
            months,
            positions: self.balances(),
            carried: self.carried(),
        }
    }

    fn draft_month(
        &mut self,
        range: IntervalRange,
        next: DeliveryInterval,
        run: &mut FinalRun,
        observe: Observer<'_>,
    ) -> MonthDraft {
        let month = self.month_of(range.first);
        let before = self.balances();
        let mut facts = Facts::new();
        let mut gaps = Vec::new();
        let mut net_import = vec![WattHours::ZERO; range.length() as usize];
        let mut counted = self.months.net(month);

        for at in IntervalRange::new(next, range.last).intervals() {
            let mut derived = Facts::new();
            while self.prepare_final(at, &mut derived) {
                run.interrupt();
            }
            if at == next.max(range.first) {
                gaps = self.gaps(range);
            }
            self.run_final(at, run, &mut RunObserver::default(), &mut derived);
            observe(at, &derived);

            derived.retain(|(_, fact)| is_monthly(fact));
            let closed = derived.iter().find_map(|(_, fact)| match fact {
                Fact::MonthBalanced { net, .. } => Some(wide(*net)),
                _ => None,
            });
            let net = closed.unwrap_or_else(|| self.months.net(month));
            if let Some(index) = at.0.checked_sub(range.first.0) {
                net_import[index as usize] = narrow(counted - net);
            }
            counted = net;
            facts.extend(derived);
        }

        let bills = facts.iter().filter_map(|(_, fact)| match fact {
            Fact::Billing(BillingFact::Billed(bill)) => Some((bill.participant, (**bill).clone())),
            _ => None,
        });
        let unposted = self
            .balances()
            .into_iter()
            .zip(before.values())
            .map(|((id, after), before)| (id, Money(after.0.saturating_sub(before.0))));

        MonthDraft {
            month,
            first: range.first,
            last: range.last,
            is_complete: self.is_month_start(range.last.next()),
            bills: bills.collect(),
            unposted: unposted.collect(),
            facts,
            gaps,
            net_import,
        }
    }

    fn carried(&self) -> PricedEnergy {
        let mut all = PricedEnergy::new();
        for ((id, at), row) in self.billing.billed.iter() {
            let Some(meter) = self.registry.meters().get(&id) else {
                continue;
            };
            let [own, parent] = row.payers;
            let own = own.map(|payer| (payer, self.import_sign(meter, payer.0)));
            let parent = parent.map(|payer| (payer, -direction(meter)));
            for ((point, price), sign) in own.into_iter().chain(parent) {
                let (sum, _) = all.entry((id, at, point)).or_insert((WattHours(0), price));
                *sum = narrow(wide(*sum) + sign * wide(row.energy));
            }
        }
        all
    }

    fn balances(&self) -> BTreeMap<ParticipantId, Money> {
        self.registry
            .participants()
            .iter()
            .map(|(id, _)| (*id, self.accounts.get(AccountId::Participant(*id)).balance))
            .collect()
    }

    fn gaps(&self, range: IntervalRange) -> Vec<Gap> {
        let mut gaps: Vec<Gap> = Vec::new();
        for (id, row) in self.registry.meters().iter() {
            let payers = self.payer_history(row, range);
            // The next register, and whether it follows the one before within an hour.
            let mut span = None;
            for ((meter, at), &(energy, is_actual)) in self.billing.finals.range(keys(*id, range)) {
                let Some(point) = payers.at(at).occupant.filter(|_| !is_actual) else {
                    continue;
                };
                span.take_if(|(end, _)| *end < at);
                let (_, is_timed) = *span.get_or_insert_with(|| self.register_span(meter, at));

                let continues =
                    |gap: &Gap| (gap.meter, gap.point, gap.last.next()) == (meter, point, at);
                if !gaps.last().is_some_and(continues) {
                    gaps.push(Gap {
                        meter,
                        point,
                        first: at,
                        last: at,
                        energy: WattHours::ZERO,
                        guessed: WattHours::ZERO,
                    });
                }
                let gap = gaps.last_mut().expect("a gap is open");
                (gap.last, gap.energy) = (at, narrow(wide(gap.energy) + wide(energy)));
                if !is_timed {
                    gap.guessed = narrow(wide(gap.guessed) + wide(energy));
                }
            }
        }
        gaps
    }

    /// The first register from an interval on, and whether the one before is at most an hour older.
    fn register_span(&self, meter: MeterId, at: DeliveryInterval) -> (DeliveryInterval, bool) {
        let end = self
            .readings
            .since(meter, at)
            .next()
            .map_or(LATEST, |it| it.0);
        let start = self.readings.earlier(meter, at).next();
        let is_short =
            start.is_some_and(|(start, _)| end <= start.plus(DeliveryInterval::PER_HOUR));
        (end, is_short)
    }
}

fn is_monthly(fact: &Fact) -> bool {
    let place = fact.place();
    place.interval.is_none()
        && place.topic != Topic::Certificates
        && !matches!(fact, Fact::Billing(BillingFact::Locked { .. }))
}
