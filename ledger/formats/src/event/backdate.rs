//! Which actions can be backdated.

use super::Action;
use crate::codec;
use wattle_market::interval::DeliveryInterval;

impl Action {
    /// Wraps this action so that it can start in the past.
    pub fn backdate(&self, reason: &str) -> Action {
        Action::Backdate {
            action: codec::encode(self),
            reason: reason.to_owned(),
        }
    }

    /// The action inside a `Backdate`, if it is of a kind that can be backdated.
    pub fn backdated(&self) -> Option<Action> {
        let Action::Backdate { action, .. } = self else {
            return None;
        };
        let action: Action = codec::decode(action).ok()?;
        (action.effective_from().is_some() || matches!(action, Action::SetCalendar(_)))
            .then_some(action)
    }

    /// The first interval of an action that can be backdated. A calendar names none.
    pub fn effective_from(&self) -> Option<DeliveryInterval> {
        match self {
            Action::SetTariff { from, .. }
            | Action::SetCalendarTariff { from, .. }
            | Action::SetTerms { from, .. }
            | Action::SetSpotTerms { from, .. }
            | Action::SetMonthClose { from, .. }
            | Action::SetCapacity { from, .. }
            | Action::SetContract { from, .. }
            | Action::SetLease { from, .. }
            | Action::SetGridTerms { from, .. }
            | Action::SetBillingTerms { from, .. }
            | Action::EndPoint { from, .. }
            | Action::AssignMeter { from, .. } => Some(*from),
            Action::RegisterPoint(point) => Some(point.from),
            Action::RegisterMeter(meter) | Action::InstallMeter { meter, .. } => Some(meter.from),
            Action::RegisterBoundaryMeter(meter) => Some(meter.from),
            _ => None,
        }
    }
}
