//! Text validation and quota exemptions for urgent actions under the fairness rules (rules.md,
//! section 23).
//!
//! Both apply to events, not intervals, so they take effect as soon as the activation is recorded,
//! even before the first fair interval.

use crate::State;
use crate::fairness::Fairness;
use wattle_formats::event::Action;
use wattle_formats::registration::{Role, is_name, is_text};
use wattle_formats::rejection::Rejection;

impl Fairness {
    /// Validates a name or reason.
    pub(crate) fn check_text(&self, text: &str) -> Result<(), Rejection> {
        let is_good = match self.from() {
            Some(_) => is_text(text),
            None => is_name(text),
        };
        is_good.then_some(()).ok_or(Rejection::BadName)
    }

    /// Validates a payment reference. Any text is accepted without the fairness rules.
    pub(crate) fn check_reference(&self, reference: &str) -> Result<(), Rejection> {
        let is_good = self.from().is_none() || is_text(reference);
        is_good.then_some(()).ok_or(Rejection::BadName)
    }
}

impl State {
    /// Whether an action prevents harm and is therefore exempt from the hourly quota. A tenant's is
    /// exempt only if it revokes one of their active delegates, so it cannot flood the log.
    pub(crate) fn is_urgent(&self, role: Role, action: &Action) -> bool {
        if self.fairness.from().is_none() {
            return false;
        }
        match (role, action) {
            (Role::Registrar, Action::AddKey { role, .. }) => {
                matches!(role, Role::Registrar | Role::Treasurer | Role::Regulator)
            }
            (Role::Registrar, action) => matches!(
                action,
                Action::HaltMarket { .. }
                    | Action::ResumeMarket { .. }
                    | Action::RevokeKey { .. }
                    | Action::RevokeDelegate { .. }
                    | Action::SetNodeStanding { .. }
            ),
            (Role::Tenant(tenant), Action::RevokeDelegate { key }) => {
                let delegation = self.trading.delegations.rows().get(key);
                delegation.is_some_and(|delegation| delegation.participant == tenant)
            }
            _ => false,
        }
    }
}
