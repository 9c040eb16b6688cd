//! Double entry: every journal entry sums to zero.

use bincode::{Decode, Encode};
use serde::Serialize;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;

/// Identifies an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum AccountId {
    /// A participant.
    Participant(ParticipantId),
    /// The bank account. Its balance is the negative of the participants' net deposits.
    Cash,
    /// The clearing account for forward trades, between the buyers' payment and the sellers'
    /// credit.
    Clearing,
    /// The grid company.
    Grid,
    /// The counterparty for imbalances, which are priced so that it never makes a loss.
    Balancing,
    /// The owner of the park's network, who receives wheeling.
    Network,
    /// Fixed fees of points.
    Fees,
    /// The amount collected for the grid, minus the utility bills.
    Residue,
}

impl AccountId {
    /// The accounts that a park has from its genesis on.
    pub(crate) const OF_THE_PARK: [AccountId; 5] = [
        AccountId::Cash,
        AccountId::Clearing,
        AccountId::Grid,
        AccountId::Balancing,
        AccountId::Network,
    ];
}

/// A set of postings that sum to zero.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JournalEntry {
    /// One net amount per account, sorted by account.
    sums: Vec<(AccountId, i128)>,
}

impl JournalEntry {
    /// Creates an entry, or returns `None` if the postings do not sum to zero.
    pub fn new(postings: impl IntoIterator<Item = (AccountId, Money)>) -> Option<JournalEntry> {
        let postings = postings.into_iter();
        JournalEntry::of_sums(postings.map(|(account, amount)| (account, i128::from(amount.0))))
    }

    /// Like [`JournalEntry::new`], for 128-bit amounts in nano-yuan. Accounts may repeat.
    pub(crate) fn of_sums(
        sums: impl IntoIterator<Item = (AccountId, i128)>,
    ) -> Option<JournalEntry> {
        let mut postings: Vec<(AccountId, i128)> = sums.into_iter().collect();
        postings.sort_by_key(|(account, _)| *account);
        let mut total = 0;
        let mut sums: Vec<(AccountId, i128)> = Vec::with_capacity(postings.len());
        for (account, amount) in postings {
            total += amount;
            match sums.last_mut() {
                Some((last, sum)) if *last == account => *sum += amount,
                _ => sums.push((account, amount)),
            }
        }
        (total == 0).then_some(JournalEntry { sums })
    }

    /// An entry that transfers `amount` between two accounts.
    pub fn transfer(from: AccountId, to: AccountId, amount: Money) -> JournalEntry {
        let amount = i128::from(amount.0);
        JournalEntry::of_sums([(from, -amount), (to, amount)]).expect("what goes out comes in")
    }

    /// The net amount for each account in the entry, in nano-yuan, sorted by account.
    pub fn sums(&self) -> &[(AccountId, i128)] {
        &self.sums
    }
}
