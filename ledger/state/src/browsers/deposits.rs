//! Deposits and credit notes that await the treasurer's confirmation, and so limit payouts.

use super::Browsers;
use crate::journal::AccountId;
use crate::rows::table::Table;
use crate::{Facts, State};
use wattle_formats::bill::Note;
use wattle_formats::browser::{DepositId, UnconfirmedDeposit, reversed_entry};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::event::{Action, EventBody};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::units::Money;

type Key = (ParticipantId, u64);

impl Browsers {
    /// Unconfirmed deposits, by participant and then by entry.
    pub fn deposits(&self) -> impl Iterator<Item = &UnconfirmedDeposit> {
        self.deposits.iter().map(|(_, deposit)| deposit)
    }

    /// The credit notes that a browser issued or countersigned, until the treasurer confirms them.
    pub fn notes(&self) -> impl Iterator<Item = &UnconfirmedDeposit> {
        self.notes.iter().map(|(_, note)| note)
    }

    /// The amount that a payout must leave in an account: its own unconfirmed credits, plus any
    /// unconfirmed credits that trades could have transferred to it.
    pub fn withheld(&self, participant: ParticipantId) -> Money {
        sum(self
            .deposits()
            .chain(self.notes())
            .filter(|deposit| deposit.traded || deposit.participant == participant))
    }

    fn deposits_of(&self, participant: ParticipantId) -> impl Iterator<Item = &UnconfirmedDeposit> {
        self.deposits
            .range((participant, 0)..=(participant, u64::MAX))
            .map(|(_, deposit)| deposit)
    }

    fn deposit(&self, id: DepositId) -> Option<&UnconfirmedDeposit> {
        self.deposits
            .get(&(id.participant, id.entry))
            .filter(|deposit| deposit.amount == id.amount)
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

    /// The table that holds an unconfirmed credit. A note and a payment never share a ledger entry.
    fn table_of(&mut self, id: DepositId) -> Option<&mut Table<Key, UnconfirmedDeposit>> {
        let key = (id.participant, id.entry);
        [&mut self.deposits, &mut self.notes]
            .into_iter()
            .find(|table| {
                table
                    .get(&key)
                    .is_some_and(|deposit| deposit.amount == id.amount)
            })
    }

    pub(crate) fn confirm(&mut self, id: DepositId) -> Result<(), Rejection> {
        let table = self.table_of(id).ok_or(Rejection::UnknownDeposit)?;
        table.remove(&(id.participant, id.entry));
        Ok(())
    }
}

impl State {
    /// Updates the unconfirmed credits after an accepted action of any key, given its facts.
    pub(crate) fn track_credits(&mut self, role: Role, body: &EventBody, leaf: u64, facts: &Facts) {
        match body.action {
            Action::IssueNote(ref note) if role == Role::Clerk => {
                self.withhold_note(leaf, note, body.author);
            }
            Action::CountersignNotes(_) if role == Role::Clerk => {
                for (_, fact) in facts {
                    if let Fact::Billing(BillingFact::NoteIssued(issued)) = fact
                        && let Some(event) = issued.event
                    {
                        self.withhold_note(event, &issued.note, body.author);
                    }
                }
            }
            Action::CancelNote { event } => {
                let row = self.browsers.notes().find(|note| note.entry == event);
                if let Some(participant) = row.map(|note| note.participant) {
                    self.browsers.notes.remove(&(participant, event));
                }
            }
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
                if let Some(entry) = self
                    .browsers
                    .reversed_by(&body.action)
                    .map(|deposit| deposit.entry)
                {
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

    /// Records a credit note as unconfirmed, unless it is already recorded.
    fn withhold_note(&mut self, entry: u64, note: &Note, author: PublicKey) {
        let amount = Money(-note.total().0);
        let key = (note.participant, entry);
        if amount > Money::ZERO && !self.browsers.notes.contains(&key) {
            let row = UnconfirmedDeposit {
                entry,
                participant: note.participant,
                amount,
                reference: note.reason.clone(),
                key: author,
                time: self.clock().time,
                traded: false,
            };
            self.browsers.notes.insert(key, row);
        }
    }

    /// Marks a tenant's oldest unconfirmed credits as traded, until the collateral is covered
    /// without the rest. Only orders need this: the pool and contracts do not depend on the
    /// balance.
    fn mark_traded(&mut self, tenant: ParticipantId) {
        let notes = self.browsers.notes.range((tenant, 0)..=(tenant, u64::MAX));
        let mut unmarked: Vec<DepositId> = self
            .browsers
            .deposits_of(tenant)
            .chain(notes.map(|(_, note)| note))
            .filter(|deposit| !deposit.traded)
            .map(UnconfirmedDeposit::id)
            .collect();
        unmarked.sort_by_key(|deposit| deposit.entry);
        let mut spare = self
            .accounts
            .get(AccountId::Participant(tenant))
            .available();
        for id in unmarked.iter().rev() {
            spare -= i128::from(id.amount.0);
            if spare < 0
                && let Some(table) = self.browsers.table_of(*id)
                && let Some(credit) = table.get_mut(&(tenant, id.entry))
            {
                credit.traded = true;
            }
        }
    }
}

fn sum<'a>(deposits: impl Iterator<Item = &'a UnconfirmedDeposit>) -> Money {
    Money(deposits.fold(0, |sum, deposit| sum.saturating_add(deposit.amount.0)))
}
