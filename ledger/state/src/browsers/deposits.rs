//! Deposits that await the treasurer's own key, and the payouts that they hold up.

use super::Browsers;
use crate::State;
use crate::journal::AccountId;
use wattle_formats::browser::{DepositId, UnconfirmedDeposit, reversed_entry};
use wattle_formats::event::{Action, EventBody};
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::units::Money;

impl Browsers {
    /// Unconfirmed deposits, by participant and then by entry.
    pub fn deposits(&self) -> impl Iterator<Item = &UnconfirmedDeposit> {
        self.deposits.iter().map(|(_, deposit)| deposit)
    }

    /// The sum of a participant's unconfirmed deposits.
    pub fn unconfirmed(&self, participant: ParticipantId) -> Money {
        sum(self.deposits_of(participant))
    }

    /// What a payout must leave in an account: its own unconfirmed deposits, and all that trades
    /// could have moved there.
    pub fn withheld(&self, participant: ParticipantId) -> Money {
        sum(self
            .deposits()
            .filter(|it| it.traded || it.participant == participant))
    }

    fn deposits_of(&self, participant: ParticipantId) -> impl Iterator<Item = &UnconfirmedDeposit> {
        self.deposits
            .range((participant, 0)..=(participant, u64::MAX))
            .map(|(_, deposit)| deposit)
    }

    fn deposit(&self, id: DepositId) -> Option<&UnconfirmedDeposit> {
        self.deposits
            .get(&(id.participant, id.entry))
            .filter(|it| it.amount == id.amount)
    }

    /// The unconfirmed deposit that an action reverses.
    pub(super) fn reversed_by(&self, action: &Action) -> Option<&UnconfirmedDeposit> {
        let Action::ReversePayment {
            participant,
            amount,
            ref reference,
        } = *action
        else {
            return None;
        };
        self.deposit(DepositId {
            entry: reversed_entry(reference)?,
            participant,
            amount,
        })
    }

    pub(crate) fn confirm(&mut self, id: DepositId) -> Result<(), Rejection> {
        self.deposit(id).ok_or(Rejection::UnknownDeposit)?;
        self.deposits.remove(&(id.participant, id.entry));
        Ok(())
    }
}

impl State {
    /// Updates the unconfirmed deposits after an accepted action of any key.
    pub(crate) fn track_deposits(&mut self, role: Role, body: &EventBody, leaf: u64) {
        match body.action {
            Action::Deposit {
                participant,
                amount,
                ref reference,
            } if role == Role::Clerk => {
                let deposit = UnconfirmedDeposit {
                    entry: leaf + 1,
                    participant,
                    amount,
                    reference: reference.clone(),
                    key: body.author,
                    time: self.clock().time,
                    traded: false,
                };
                self.browsers
                    .deposits
                    .insert((participant, deposit.entry), deposit);
            }
            Action::ReversePayment { participant, .. } => {
                if let Some(entry) = self.browsers.reversed_by(&body.action).map(|it| it.entry) {
                    self.browsers.deposits.remove(&(participant, entry));
                }
            }
            Action::PlaceOrders(_)
            | Action::PlaceOrdersWith(_)
            | Action::PlaceImmediate(_)
            | Action::ChangeOrders(_)
            | Action::PlaceBundle { .. } => {
                if let Role::Tenant(tenant) | Role::Delegate(tenant) = role {
                    self.mark_traded(tenant);
                }
            }
            _ => {}
        }
    }

    /// Marks the oldest deposits, until the tenant's collateral is covered without the others.
    /// Only orders need this: the pool and contracts do not depend on the balance.
    fn mark_traded(&mut self, tenant: ParticipantId) {
        let unmarked: Vec<DepositId> = self
            .browsers
            .deposits_of(tenant)
            .filter(|it| !it.traded)
            .map(UnconfirmedDeposit::id)
            .collect();
        let mut spare = self
            .accounts
            .get(AccountId::Participant(tenant))
            .available();
        for id in unmarked.iter().rev() {
            spare -= i128::from(id.amount.0);
            if spare < 0
                && let Some(deposit) = self.browsers.deposits.get_mut(&(tenant, id.entry))
            {
                deposit.traded = true;
            }
        }
    }
}

fn sum<'a>(deposits: impl Iterator<Item = &'a UnconfirmedDeposit>) -> Money {
    Money(deposits.fold(0, |sum, it| sum.saturating_add(it.amount.0)))
}
