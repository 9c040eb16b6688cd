//! The actions that give a recorded meter replacement other registers.

use wattle_formats::event::Action;
use wattle_formats::metering::{BillingRead, Revision};
use wattle_formats::registration::Role;
use wattle_market::interval::DeliveryInterval;

use super::input::Restart;
use super::reach::period_start;
use super::working_copy::WorkingCopy;
use crate::plan::Plan;
use crate::readings::Converted;

impl WorkingCopy {
    /// Plans the month that starts with `first`.
    pub(super) fn restarted(&self, restart: &Restart, first: DeliveryInterval) -> Plan {
        let Restart { meter, last, start } = *restart;
        let state = self.state();
        let interval = start.interval;
        let mut breaks = state.readings.breaks().since(meter, interval);
        let Some((_, old)) = breaks.next().filter(|it| it.0 == interval) else {
            return Plan::default();
        };

        // A reading that only repeats the wrong register is wrong too.
        let is_stated = |(read, wrong): &(BillingRead, _)| {
            read.bands.is_some() || state.readings.register(meter, read.interval) == Some(*wrong)
        };
        let reads = [(last, old.last), (start, old.start)]
            .into_iter()
            .filter(is_stated);
        let values = Converted {
            reads: reads.map(|it| it.0).collect(),
            ..Converted::default()
        };
        let mut plan = self.revised(meter, &values, true, first);
        if interval < period_start(state, meter, first)
            || (old.last, old.start) == (last.register, start.register)
        {
            return plan;
        }

        let reset = Action::ResetRegister {
            meter,
            interval,
            last: last.register,
            start: start.register,
        };
        let Some(Action::ReviseReadings(revision)) = plan.actions.pop() else {
            return Plan::of([reset]);
        };

        // The readings must fit the replacement after every step. They cannot be removed first if
        // one of them opens the month.
        let removal = Action::ReviseReadings(Revision {
            registers: Vec::new(),
            reads: Vec::new(),
            ..revision.clone()
        });
        let revision = Action::ReviseReadings(revision);
        let orders = [
            vec![reset.clone(), revision.clone()],
            vec![revision.clone(), reset.clone()],
            vec![removal, reset, revision],
        ];

        let is_accepted = |actions: &&Vec<Action>| {
            let mut copy = self.rehearsal.clone();
            actions
                .iter()
                .all(|it| copy.apply(Role::Registrar, it.clone()).is_ok())
        };
        plan.actions
            .clone_from(orders.iter().find(is_accepted).unwrap_or(&orders[2]));
        plan
    }
}
