//! Account balances, reserved collateral and credit limits.

use crate::journal::{AccountId, JournalEntry};
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::sound::CollateralTotals;
use crate::{Facts, State, ensure, table_number};
use bincode::{Decode, Encode};
use serde::Serialize;
use wattle_formats::billing::Party;
use wattle_formats::derived::Fact;
use wattle_formats::edition::REGISTER_RULES;
use wattle_formats::limits::{TEXT_BYTES_MAX, TREASURY_AMOUNT_MAX};
use wattle_formats::registration::{MeterKind, ParticipantId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Money;

/// One account, in nano-yuan.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct Account {
    /// The current balance.
    pub balance: Money,
    /// Collateral of open orders and of trades not yet settled.
    pub reserved: Money,
    /// How far below zero the holder may trade.
    pub credit_limit: Money,
}

impl Account {
    /// The funds available for new orders. Negative if settlement has overdrawn the account.
    pub fn available(&self) -> i128 {
        i128::from(self.balance.0) + i128::from(self.credit_limit.0) - i128::from(self.reserved.0)
    }
}

/// All accounts.
#[derive(Debug, Clone)]
pub struct Accounts {
    rows: Table<AccountId, Account>,
}

parts!(Accounts { rows });

impl Accounts {
    pub(crate) fn found() -> Accounts {
        let mut rows = Table::new(table_number::ACCOUNTS);
        for id in AccountId::OF_THE_PARK {
            rows.insert(id, Account::default());
        }
        Accounts { rows }
    }

    /// Checks that the park's own accounts exist, that amounts are in range, and that each
    /// participant has reserved at least the collateral in `held`.
    pub(crate) fn check(&self, held: &CollateralTotals) -> Result<(), RowError> {
        let mut founded = AccountId::OF_THE_PARK.iter();
        if founded.any(|id| !self.rows.contains(id)) {
            return Err(RowError::Missing("the park's own accounts"));
        }
        let table = table_number::ACCOUNTS;
        for (participant, held) in held {
            let account = self.get(AccountId::Participant(*participant));
            let covers = i128::from(account.reserved.0) >= *held;
            require(table, covers, "reserves less than the required collateral")?;
        }
        for (_, account) in self.rows.iter() {
            let limit = (0..=TREASURY_AMOUNT_MAX).contains(&account.credit_limit.0);
            require(table, limit, "has a credit limit out of range")?;
            require(table, account.reserved.0 >= 0, "has negative collateral")?;
        }
        Ok(())
    }

    /// An account, or an empty one if it has no postings.
    pub fn get(&self, id: AccountId) -> Account {
        self.rows.get(&id).copied().unwrap_or_default()
    }

    /// All accounts in order.
    pub fn iter(&self) -> impl Iterator<Item = (&AccountId, &Account)> {
        self.rows.iter()
    }

    /// Opens a participant's account.
    pub(crate) fn open(&mut self, participant: ParticipantId) {
        self.rows
            .insert(AccountId::Participant(participant), Account::default());
    }

    /// Posts a journal entry atomically.
    pub(crate) fn post(&mut self, entry: &JournalEntry) -> Result<(), Rejection> {
        let balance = |(id, sum): &(AccountId, i128)| {
            let balance = i128::from(self.get(*id).balance.0) + sum;
            let balance = i64::try_from(balance).map_err(|_| Rejection::AccountOverflow);
            balance.map(|balance| (*id, Money(balance)))
        };
        let balances = entry.sums().iter().map(balance);
        let balances: Vec<(AccountId, Money)> = balances.collect::<Result<_, Rejection>>()?;
        // Nothing below can be refused.
        for (id, balance) in balances {
            self.rows.entry(id).balance = balance;
        }
        Ok(())
    }

    /// Reserves collateral if the account covers it.
    pub(crate) fn reserve(
        &mut self,
        participant: ParticipantId,
        amount: Money,
    ) -> Result<(), Rejection> {
        let id = AccountId::Participant(participant);
        let account = self.get(id);
        let reserved = account.reserved.checked_add(amount);
        if account.available() < i128::from(amount.0) {
            return Err(Rejection::InsufficientCollateral);
        }
        self.rows.entry(id).reserved = reserved.ok_or(Rejection::AccountOverflow)?;
        Ok(())
    }

    /// Reserves collateral after a release, without checking available funds, which settlement may
    /// have reduced. A caller that reserves more than it released must check the funds itself.
    pub(crate) fn reserve_again(&mut self, participant: ParticipantId, amount: Money) {
        let row = self.rows.entry(AccountId::Participant(participant));
        row.reserved = row
            .reserved
            .checked_add(amount)
            .expect("as much was reserved just before");
    }

    /// Reserves without checking available funds, capped to avoid overflow. Returns the amount
    /// reserved.
    pub(crate) fn reserve_saturating(
        &mut self,
        participant: ParticipantId,
        amount: Money,
    ) -> Money {
        let row = self.rows.entry(AccountId::Participant(participant));
        let held = amount.0.min(i64::MAX - row.reserved.0);
        row.reserved = Money(row.reserved.0 + held);
        Money(held)
    }

    /// Releases collateral and, in the same step, reserves an amount that must not be larger.
    ///
    /// # Panics
    /// As [`Accounts::release`] does.
    pub(crate) fn replace_reservation(
        &mut self,
        participant: ParticipantId,
        released: Money,
        reserved: Money,
    ) {
        let row = self.rows.entry(AccountId::Participant(participant));
        let left = without(row.reserved, released);
        let again = left.checked_add(reserved);
        row.reserved = again.expect("as much was reserved just before");
    }

    /// Releases collateral that was reserved.
    ///
    /// # Panics
    /// If more is released than was reserved: the books would be wrong.
    pub(crate) fn release(&mut self, participant: ParticipantId, amount: Money) {
        let row = self.rows.entry(AccountId::Participant(participant));
        row.reserved = without(row.reserved, amount);
    }

    /// Sets how far below zero a participant may trade.
    pub(crate) fn set_credit_limit(
        &mut self,
        participant: ParticipantId,
        limit: Money,
    ) -> Result<(), Rejection> {
        if !(0..=TREASURY_AMOUNT_MAX).contains(&limit.0) {
            return Err(Rejection::AmountInvalid);
        }
        self.rows
            .entry(AccountId::Participant(participant))
            .credit_limit = limit;
        Ok(())
    }

    /// Moves money in (above zero) or out (below zero) of a participant's account.
    pub(crate) fn move_funds(
        &mut self,
        participant: ParticipantId,
        amount: Money,
    ) -> Result<(), Rejection> {
        check_amount(amount)?;
        let id = AccountId::Participant(participant);
        self.post(&JournalEntry::transfer(AccountId::Cash, id, amount))
    }
}

impl State {
    /// Credits a deposit to a participant's account.
    pub(crate) fn deposit(
        &mut self,
        participant: ParticipantId,
        amount: Money,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        self.check_participant(participant)?;
        if amount < Money::ZERO {
            return Err(Rejection::AmountInvalid);
        }
        self.move_funds(participant, amount, facts)
    }

    /// Pays money out to a participant.
    pub(crate) fn withdraw(
        &mut self,
        participant: ParticipantId,
        amount: Money,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let moved = amount.checked_neg().ok_or(Rejection::AmountInvalid)?;
        self.check_participant(participant)?;
        if amount < Money::ZERO {
            return Err(Rejection::AmountInvalid);
        }
        check_amount(amount)?;
        self.check_payout(amount)?;
        let left = self.payable(participant) - i128::from(amount.0);
        ensure(left >= 0, Rejection::InsufficientFunds)?;
        let withheld = self.browsers.withheld(participant);
        ensure(left >= withheld.0.into(), Rejection::DepositUnconfirmed)?;
        self.move_funds(participant, moved, facts)
    }

    /// The most that an account can be paid if it has no unconfirmed deposits.
    ///
    /// Estimates in open months include a seller's consumption but not its unread generation. From
    /// edition 8, those months therefore do not reduce the payout of credit from issued bills.
    fn payable(&self, participant: ParticipantId) -> i128 {
        let account = self.accounts.get(AccountId::Participant(participant));
        let balance = i128::from(account.balance.0);
        let free = balance - i128::from(account.reserved.0);
        if self.registry.members().edition() < REGISTER_RULES || !self.is_seller(participant) {
            return free;
        }
        let open = self
            .months
            .accounts()
            .filter(|account| account.0.1 == participant);
        let billed = balance - open.flat_map(|account| account.1.postings).sum::<i128>();
        free.max(match account.reserved {
            Money::ZERO => billed,
            _ => billed.min(account.available()),
        })
    }

    /// Whether a generation or export meter measures one of a participant's points.
    fn is_seller(&self, participant: ParticipantId) -> bool {
        let registry = &self.registry;
        let now = DeliveryInterval::containing(self.clock().time);
        registry.meters().iter().any(|(_, meter)| {
            matches!(meter.kind, MeterKind::Generation | MeterKind::Export)
                && self
                    .point(registry.tenancy().point_of(meter, now))
                    .participant
                    == participant
        })
    }

    fn move_funds(
        &mut self,
        participant: ParticipantId,
        amount: Money,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        self.accounts.move_funds(participant, amount)?;
        facts.push((Some(participant), Fact::FundsMoved { amount }));
        Ok(())
    }

    /// Sets how far below zero a participant may trade.
    pub(crate) fn set_credit_limit(
        &mut self,
        participant: ParticipantId,
        limit: Money,
    ) -> Result<(), Rejection> {
        self.check_participant(participant)?;
        self.accounts.set_credit_limit(participant, limit)
    }

    /// Undoes a deposit, whatever the balance.
    pub(crate) fn reverse_payment(
        &mut self,
        participant: ParticipantId,
        amount: Money,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        self.check_participant(participant)?;
        check_amount(amount.max(Money::ZERO))?;
        let amount = Money(-amount.0);
        self.accounts.post(&JournalEntry::transfer(
            AccountId::Cash,
            AccountId::Participant(participant),
            amount,
        ))?;
        facts.push((Some(participant), Fact::FundsMoved { amount }));
        Ok(())
    }

    /// Records an account holder's details. They are not kept in the state.
    pub(crate) fn record_party(
        &self,
        participant: ParticipantId,
        party: &Party,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        self.check_participant(participant)?;
        let texts = [
            &party.legal_name,
            &party.tax_id,
            &party.address,
            &party.bank,
            &party.bank_account,
        ];
        if texts.iter().any(|text| text.len() > TEXT_BYTES_MAX) {
            return Err(Rejection::BadName);
        }
        facts.push((
            Some(participant),
            Fact::PartyRecorded(Box::new(party.clone())),
        ));
        Ok(())
    }

    pub(crate) fn check_participant(&self, participant: ParticipantId) -> Result<(), Rejection> {
        if self.registry.participants().contains(&participant) {
            Ok(())
        } else {
            Err(Rejection::UnknownParticipant)
        }
    }
}

/// The collateral that remains after a release.
fn without(reserved: Money, released: Money) -> Money {
    let left = reserved.checked_sub(released);
    let left = left.expect("no overflow below what is reserved");
    assert!(left.0 >= 0, "more collateral was released than reserved");
    left
}

/// Checks that an amount of either sign is nonzero and within the limit for one event.
pub(crate) fn check_amount(amount: Money) -> Result<(), Rejection> {
    let size = i128::from(amount.0).abs();
    if size == 0 || size > i128::from(TREASURY_AMOUNT_MAX) {
        return Err(Rejection::AmountInvalid);
    }
    Ok(())
}
