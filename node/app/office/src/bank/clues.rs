//! Whom a transaction's account, name and texts point to.

use std::collections::{BTreeMap, BTreeSet};

use wattle_files::Transaction;
use wattle_formats::registration::ParticipantId;
use wattle_reports::account::{Customer, bill_number};

use super::plain;

type CustomerLookup = BTreeMap<String, BTreeSet<ParticipantId>>;

/// Customers by everything that identifies them on a statement.
#[derive(Default)]
pub(super) struct Index {
    accounts: CustomerLookup,
    names: CustomerLookup,
    bills: CustomerLookup,
    pub(super) landlord: Option<ParticipantId>,
}

impl Index {
    pub(super) fn of(customers: &[Customer]) -> Index {
        let mut index = Index::default();
        for customer in customers {
            let add = |lookup: &mut CustomerLookup, text: &str| {
                lookup.entry(plain(text)).or_default().insert(customer.id)
            };
            add(&mut index.accounts, &customer.party.bank_account);
            add(&mut index.names, &customer.party.legal_name);
            add(&mut index.names, &customer.name);
            for bill in &customer.invoices.invoices {
                add(&mut index.bills, &bill_number(bill.month, customer.id));
            }
            index.landlord = index
                .landlord
                .or(customer.is_landlord.then_some(customer.id));
        }
        index
    }
}

/// The customers that fit a transaction.
pub(super) struct Clues {
    /// Those that the account and the name agree on, if either is known.
    payers: Option<BTreeSet<ParticipantId>>,
    /// Those whose bills it quotes.
    pub(super) quoted: BTreeSet<ParticipantId>,
    /// Whether a bill's number stands alone, unlike the digits of `SO2026120002`.
    pub(super) has_whole_number: bool,
}

impl Clues {
    pub(super) fn of(one: &Transaction, index: &Index) -> Clues {
        let find = |lookup: &CustomerLookup, text: &str| {
            let text = plain(text);
            let found = lookup.get(&text).filter(|_| !text.is_empty());
            found.cloned().unwrap_or_default()
        };
        let named = if plain(&one.payer).is_empty() {
            // The payer's column may have a header that is not known.
            let named = one.other.iter().flat_map(|cell| find(&index.names, cell));
            named.filter(|id| Some(*id) != index.landlord).collect()
        } else {
            find(&index.names, &one.payer)
        };
        let known = [find(&index.accounts, &one.account), named].into_iter();

        let quoted = |is_part: fn(&char) -> bool| {
            let texts = one.other.iter().chain([&one.memo]);
            let numbers =
                texts.flat_map(|text| text.split(move |sign| !is_part(&sign) && sign != '-'));
            BTreeSet::from_iter(numbers.flat_map(|number| find(&index.bills, number)))
        };
        Clues {
            payers: known.filter(|ids| !ids.is_empty()).reduce(|a, b| &a & &b),
            quoted: quoted(char::is_ascii_digit),
            has_whole_number: !quoted(char::is_ascii_alphanumeric).is_empty(),
        }
    }

    /// Whether the account or the name is a customer's.
    pub(super) fn knows_payer(&self) -> bool {
        self.payers.is_some()
    }

    /// The customers that all clues agree on, or `None` if there is no clue.
    pub(super) fn candidates(&self) -> Option<Vec<ParticipantId>> {
        let quoted = Some(self.quoted.clone()).filter(|ids| !ids.is_empty());
        let all = self.payers.clone().into_iter().chain(quoted);
        all.reduce(|a, b| &a & &b).map(Vec::from_iter)
    }
}
