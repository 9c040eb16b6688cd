//! Declaring and clearing a participant's default, and the resulting ban on orders.

use crate::journal::AccountId;
use crate::{Facts, State};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Money;

impl State {
    /// Declares a participant in default for a closed month. Only parks without the billing rules
    /// also cover the debt.
    pub(crate) fn declare_default(
        &mut self,
        participant: ParticipantId,
        month: LocalMonth,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        if !self.registry.participants().contains(&participant) {
            return Err(Rejection::UnknownParticipant);
        }
        if self.billing.from().is_some() {
            return self.suspend(participant, month, facts);
        }
        self.cover_default(participant, month, facts)
    }

    /// Under the billing rules a default only suspends orders. The debt remains a receivable.
    fn suspend(
        &mut self,
        participant: ParticipantId,
        month: LocalMonth,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let debt = Money(
            self.accounts
                .get(AccountId::Participant(participant))
                .balance
                .0
                .saturating_neg(),
        );
        if debt.0 <= 0 {
            return Err(Rejection::NotInDefault);
        }
        if self.months.in_default_since(participant).is_none() {
            self.months
                .defaulters
                .insert(participant, self.clock().time);
            facts.push((
                Some(participant),
                BillingFact::Suspended { month, debt }.into(),
            ));
        }
        Ok(())
    }

    /// Lets a participant trade again.
    pub(crate) fn clear_default(
        &mut self,
        participant: ParticipantId,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let cleared = self.months.defaulters.remove(&participant);
        cleared.ok_or(Rejection::DefaultNotDeclared)?;
        facts.push((Some(participant), Fact::DefaultCleared));
        Ok(())
    }

    /// Rejects new and amended orders from a participant in default.
    pub(crate) fn check_solvent(&self, participant: ParticipantId) -> Result<(), Rejection> {
        match self.months.in_default_since(participant) {
            Some(_) => Err(Rejection::ParticipantInDefault),
            None => Ok(()),
        }
    }
}
