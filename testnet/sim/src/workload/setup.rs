//! The scripted steps that set up a park.
//!
//! A step is dated when it is signed. If its gate closes during an outage, it is signed again.

use super::context::{Context, next_month, reference};
use super::pricing;
use crate::options::{Options, TICK_MS};
use crate::park::{PARTICIPANTS, Park};
use crate::random::Stream;
use std::collections::VecDeque;
use wattle_defaults::park::UTC_OFFSET_MINUTES;
use wattle_defaults::start;
use wattle_formats::event::Action;
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::{MarketMode, ParticipantId, Role, RuleSet};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Money;
use wattle_state::joint::BEFORE_DAY_MS;
use wattle_state::trading::delegation::day_of;

/// How long the market is continuous before it returns to call auctions.
const CONTINUOUS_INTERVALS: u64 = 6;

/// Steps in order, each with its earliest time in milliseconds of real time.
pub(super) type Script = VecDeque<(u64, Step)>;

#[derive(Debug, Clone)]
pub(super) enum Step {
    Fixed(Box<Action>),
    Drawn(fn(&mut Context) -> Action),
    /// An index into [`start::actions`].
    Start(usize),
}

impl From<Action> for Step {
    fn from(action: Action) -> Step {
        Step::Fixed(Box::new(action))
    }
}

impl Step {
    pub(super) fn action(&self, cx: &mut Context, genesis: &Genesis) -> Option<Action> {
        let mut action = match self {
            Step::Fixed(action) => Some(dated(Action::clone(action), cx.upcoming_interval())),
            Step::Drawn(generator) => Some(generator(cx)),
            Step::Start(index) => start::actions(genesis, cx.upcoming_interval())
                .into_iter()
                .nth(*index),
        }?;
        if let Action::ActivateRules { rules, from } = &mut action {
            // Billing starts together with month close, or else with the next month. So do the
            // lease rules with billing.
            let prerequisite_from = match rules {
                RuleSet::Billing => cx.state.months.from(),
                RuleSet::Leases => cx.state.billing.from(),
                _ => None,
            };
            match prerequisite_from {
                Some(start) if start > cx.now.next() => *from = start,
                Some(_) => *from = next_month(*from),
                None => {}
            }
        }
        Some(action)
    }
}

/// The second registrar key, then the tenants with their points and meters.
pub(super) fn registrations(park: &Park) -> Script {
    let key = Action::AddKey {
        key: park.pricing.public(),
        role: Role::Registrar,
    };
    let actions = [key].into_iter().chain(park.registrations());
    actions.map(|action| (0, action.into())).collect()
}

/// Collateral for each tenant's first orders.
pub(super) fn deposits(stream: &mut Stream) -> Script {
    let actions = (1..=PARTICIPANTS).map(|id| Action::Deposit {
        participant: ParticipantId(id),
        amount: Money(stream.between(1, 5_000) as i64 * Money::YUAN.0),
        reference: reference(),
    });
    actions.map(|action| (0, action.into())).collect()
}

/// The default settings, if the park has them, and the further rule sets.
pub(super) fn rules(options: &Options, genesis: &Genesis, stream: &mut Stream) -> Script {
    let plan = &options.rules;
    let from = genesis.body().first_interval;
    let mut script = Script::new();
    // These charges apply to the first month only if they start no later than month close does.
    if options.crosses_month_end && plan.includes(RuleSet::MonthClose) {
        for generator in [pricing::capacity, pricing::grid_terms] {
            if stream.chance(550) {
                script.push_back((0, Step::Drawn(generator)));
            }
        }
    }
    if plan.is_default_park {
        let count = start::actions(genesis, from).len();
        script.extend((0..count).map(|index| (0, Step::Start(index))));
    }
    for &(tick, rules) in &plan.activations {
        if rules == RuleSet::MonthClose {
            script.push_back((tick * TICK_MS, Step::Drawn(pricing::month_terms)));
        }
        script.push_back((tick * TICK_MS, Action::ActivateRules { rules, from }.into()));
    }
    script
}

fn dated(mut action: Action, soon: DeliveryInterval) -> Action {
    match &mut action {
        Action::RegisterPoint(point) => point.from = soon,
        Action::RegisterMeter(meter) => meter.from = soon,
        Action::SetMarketMode { from, mode } => {
            *from = match mode {
                MarketMode::Continuous => soon,
                MarketMode::CallAuction => soon.plus(CONTINUOUS_INTERVALS),
            };
        }
        Action::ActivateRules {
            rules: RuleSet::JointAuction,
            from,
        } => {
            let auctioned = DeliveryInterval::containing(soon.start().plus_millis(BEFORE_DAY_MS));
            *from = day_of(auctioned, UTC_OFFSET_MINUTES).plus(DeliveryInterval::PER_DAY);
        }
        Action::ActivateRules { from, .. } => *from = soon,
        _ => {}
    }
    action
}
