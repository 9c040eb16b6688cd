//! Converts between readings that a meter submits and those that the office enters for it.

use super::Action;
use crate::metering::MeterValues;
use crate::registration::MeterId;

impl Action {
    /// A meter's submission as the office signs it. Other actions are unchanged.
    #[must_use]
    pub fn entered_for(self, meter: MeterId) -> Action {
        let values = match self {
            Action::SubmitReadings(items) => MeterValues::Registers(items),
            Action::SubmitBillingReads(items) => MeterValues::Reads(items),
            Action::SubmitEnergy(items) => MeterValues::Energy(items),
            other => return other,
        };
        Action::EnterReadings { meter, values }
    }

    /// The meter of an `EnterReadings`, and the action that its own key would have signed.
    pub fn as_submitted(&self) -> Option<(MeterId, Action)> {
        let Action::EnterReadings { meter, values } = self else {
            return None;
        };
        let action = match values.clone() {
            MeterValues::Registers(items) => Action::SubmitReadings(items),
            MeterValues::Reads(items) => Action::SubmitBillingReads(items),
            MeterValues::Energy(items) => Action::SubmitEnergy(items),
        };
        Some((*meter, action))
    }
}
