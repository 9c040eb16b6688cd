//! Decides which author signs next, and what.

use super::context::Context;
use super::setup::Step;
use super::{Job, PRICING, REGISTRAR, TREASURER, Workload};
use super::{billing, browsers, certificates, closing, metering, pricing, trading, treasury};
use crate::park::PARTICIPANTS;
use wattle_formats::event::Action;
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_state::State;

/// Random events come in bursts of this size, so that they compete for the same batches.
const BURST_EVENTS: u64 = 10;

/// An action that is ready to be signed.
pub(super) struct Draft {
    pub(super) place: usize,
    pub(super) action: Action,
    /// The step to repeat if the ledger rejects the action.
    pub(super) retry: Option<Step>,
}

impl Draft {
    /// An action that is not signed again if the ledger rejects it.
    pub(super) fn once(place: usize, action: Action) -> Draft {
        Draft {
            place,
            action,
            retry: None,
        }
    }
}

impl Workload {
    /// Spreads up to `events` random events over the real time until `end_ms`.
    pub(crate) fn pace(&mut self, events: u64, end_ms: u64) {
        (self.budget, self.end_ms, self.next_burst_ms) = (events, end_ms, 0);
    }

    /// Scripted steps have priority over random events.
    pub(super) fn draft(&mut self, state: &State, real_ms: u64, time: Timestamp) -> Option<Draft> {
        let now = DeliveryInterval::containing(time);
        self.membership_change(real_ms)
            .or_else(|| self.scripted(state, real_ms, now))
            .or_else(|| self.overdue_prices(state, now))
            .or_else(|| self.overdue_approval(state, now))
            .or_else(|| self.random(state, real_ms, now))
    }

    /// Each change waits for the outcome of the one before.
    fn membership_change(&mut self, real_ms: u64) -> Option<Draft> {
        let (at_ms, _) = self.of_nodes.front()?;
        if !self.authors[REGISTRAR].open.is_empty() || (*at_ms > real_ms && self.is_signing) {
            return None;
        }
        let (_, action) = self.of_nodes.pop_front()?;
        Some(Draft {
            place: REGISTRAR,
            retry: Some(action.clone().into()),
            action,
        })
    }

    fn scripted(&mut self, state: &State, real_ms: u64, now: DeliveryInterval) -> Option<Draft> {
        let place = (0..self.authors.len()).find(|place| {
            let next = self.authors[*place].script.front();
            let is_due = next.is_some_and(|(at_ms, _)| *at_ms <= real_ms);
            self.is_signing && is_due && self.may_sign(*place)
        })?;
        let (_, step) = self.authors[place].script.pop_front()?;
        let genesis = self.park.genesis.clone();
        let action = step.action(&mut self.context(state, now), &genesis)?;
        Some(Draft {
            place,
            action,
            retry: Some(step),
        })
    }

    /// Signed even after faults end, because the month cannot close without them.
    fn overdue_prices(&mut self, state: &State, now: DeliveryInterval) -> Option<Draft> {
        state.registry.spot().terms().next()?;
        if !self.authors[PRICING].open.is_empty() {
            return None;
        }
        let action = pricing::overdue_spot_results(&mut self.context(state, now))?;
        Some(Draft::once(PRICING, action))
    }

    /// Likewise signed after faults end.
    fn overdue_approval(&mut self, state: &State, now: DeliveryInterval) -> Option<Draft> {
        if state.billing.from().is_none() || !self.authors[TREASURER].open.is_empty() {
            return None;
        }
        let action = closing::overdue_approval(&mut self.context(state, now))?;
        Some(Draft::once(TREASURER, action))
    }

    fn random(&mut self, state: &State, real_ms: u64, now: DeliveryInterval) -> Option<Draft> {
        if self.budget == 0 || real_ms < self.next_burst_ms || !self.is_registered {
            return None;
        }
        let is_billing = state.months.all_closed().next().is_some()
            || state.oldest_open_month().is_some_and(|month| {
                month < LocalMonth::of(now, state.registry.utc_offset_minutes())
            });
        let weights = self.authors.iter().map(|author| match author.job {
            Job::Treasurer if is_billing => 40,
            Job::Registrar if is_billing => 12,
            Job::Treasurer | Job::Meter { .. } => 2,
            Job::Registrar | Job::Pricing | Job::Browser(_) => 3,
            Job::Tenant(_) => 7,
        });
        let place = self.stream.weighted(weights);
        // Random administrative events go one at a time, so that each sees the effect of the last.
        let author = &self.authors[place];
        let is_free = author.open.is_empty() || matches!(author.job, Job::Tenant(_));
        if !is_free || !self.may_sign(place) {
            return None;
        }
        let mut job = author.job;
        let action = generate(&mut job, &mut self.context(state, now))?;
        self.authors[place].job = job;
        self.budget -= 1;
        if self.budget.is_multiple_of(BURST_EVENTS) {
            let pauses = self.budget / BURST_EVENTS + 2;
            self.next_burst_ms = real_ms + self.end_ms.saturating_sub(real_ms) / pauses;
        }
        Some(Draft::once(place, action))
    }

    fn may_sign(&self, place: usize) -> bool {
        let author = &self.authors[place];
        let is_ready = match author.job {
            Job::Registrar | Job::Browser(_) => true,
            Job::Pricing => self.has_pricing_key,
            Job::Treasurer | Job::Tenant(_) => self.is_registered,
            Job::Meter { id, .. } => !self.is_being_replaced(id),
        };
        let has_rival = author.open.values().any(|open| open.has_rival);
        is_ready && author.open.len() < author.open_max && !has_rival
    }

    fn is_being_replaced(&self, id: MeterId) -> bool {
        self.authors[REGISTRAR].open.values().any(|open| {
            matches!(open.event.body().action, Action::ReplaceMeter { meter, .. } if meter == id)
        })
    }

    fn context<'a>(&'a mut self, state: &'a State, now: DeliveryInterval) -> Context<'a> {
        let idle = self.authors.iter().filter(|author| author.open.is_empty());
        Context {
            participant: ParticipantId(self.stream.between(1, u64::from(PARTICIPANTS)) as u32),
            idle_meters: idle.filter_map(|author| author.meter()).collect(),
            park: self.park.genesis.park(),
            stream: &mut self.stream,
            meter_keys: &mut self.meter_keys,
            state,
            now,
        }
    }
}

fn generate(job: &mut Job, cx: &mut Context) -> Option<Action> {
    match job {
        Job::Registrar if cx.state.rules_at(cx.now).is_billing() => cx.generate(&[
            metering::REGISTRAR,
            certificates::REGISTRAR,
            billing::REGISTRAR,
            closing::REGISTRAR,
        ]),
        Job::Registrar => cx.generate(&[metering::REGISTRAR, certificates::REGISTRAR]),
        Job::Pricing => cx.generate(&[
            pricing::REGISTRAR,
            trading::REGISTRAR,
            browsers::REGISTRAR,
            &[(1, metering::battery)],
        ]),
        Job::Treasurer => {
            cx.generate(&[treasury::TREASURER, closing::TREASURER, browsers::TREASURER])
        }
        Job::Browser(holder) => {
            cx.state.browsers.get(&browsers::key(*holder).public())?;
            match holder {
                Some(tenant) => generate(&mut Job::Tenant(*tenant), cx),
                None => cx.generate(&[browsers::CLERK]),
            }
        }
        Job::Tenant(participant) => {
            cx.participant = *participant;
            cx.generate(&[trading::TENANT, certificates::TENANT, closing::TENANT])
        }
        Job::Meter { id, last_signed } => {
            metering::readings(cx, *id, last_signed).map(|action| billing::vary(cx, action))
        }
    }
}
