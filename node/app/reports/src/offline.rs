//! Closed bills and their notes from the entries of an export or a view, without a node.
//!
//! The entries are read into the responses that a node would give, so that the same code lays out
//! the bill.

mod registry;

use std::collections::BTreeMap;
use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_client::api::{AccountHistory, Extent, Funds, Invoices, Registry, Standing, Statement};
use wattle_formats::batch::SignedHeader;
use wattle_formats::books::{Booking, movements};
use wattle_formats::derived::{BillingFact, Fact, IssuedNote, Topic};
use wattle_formats::edition::REGISTER_RULES;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::export::{EntriesError, IndexedEntry};
use wattle_formats::genesis::Genesis;
use wattle_formats::holders::Holders;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::units::Money;
use wattle_words::document::{Document, Report};
use wattle_words::moment::of_month;

use crate::account::{Customer, EntryKind};
use crate::changes::ChangeDetails;
use crate::invoice::{Bill, note_document};
use wattle_words::date::Date;

/// Every account that some verified entries describe.
#[derive(Debug)]
pub struct LoggedAccounts {
    genesis: Genesis,
    registry: Registry,
    accounts: BTreeMap<ParticipantId, LoggedAccount>,
    /// Retroactive changes, approvals and resale caps, which concern the whole park.
    park: Vec<(u64, Fact)>,
    changes: ChangeDetails,
    holders: Holders,
    /// The published versions of the landlord's details.
    sellers: Vec<(u64, Fact)>,
    /// The time of each seal that follows a document, by the seal's entry.
    seals: BTreeMap<u64, Timestamp>,
    has_undated: bool,
    /// The first month that is neither locked nor closed, once one has been.
    first_unlocked: Option<LocalMonth>,
    /// Where the rules of edition 8 start, once it is recorded.
    registers_from: Option<DeliveryInterval>,
    now: Timestamp,
    /// The bank reference of the latest event.
    reference: Option<String>,
    /// The participant whose view was read, or `None` for a full export.
    view: Option<ParticipantId>,
}

#[derive(Debug, Clone, Default)]
struct LoggedAccount {
    history: AccountHistory,
    documents: Vec<(u64, Fact)>,
}

/// A closed bill with the notes that correct it.
#[derive(Debug, Serialize)]
pub struct CheckedBill {
    #[serde(flatten)]
    bill: Bill,
    issued_notes: Vec<IssuedNote>,
    /// The total of the bill and those notes.
    total_with_notes: i128,
    /// Whether it comes from a participant's view, and not from a full export.
    from_view: bool,
    /// Whether the view lacks the landlord's details, because they were never published.
    #[serde(skip)]
    lacks_seller: bool,
    #[serde(skip)]
    sheets: Vec<Document>,
}

impl LoggedAccounts {
    /// Reads all entries of a log of `size` entries, or of a participant's view of it.
    ///
    /// # Errors
    /// If the entries cannot be read, or do not start with the genesis.
    pub fn read(
        mut entries: impl Iterator<Item = Result<IndexedEntry, EntriesError>>,
        size: u64,
        view: Option<ParticipantId>,
    ) -> Result<LoggedAccounts, EntriesError> {
        let Some(Entry::Genesis(signed)) = entries.next().transpose()?.map(|it| it.entry) else {
            return Err(EntriesError::NoGenesis);
        };
        let genesis = Genesis::parse(&signed).map_err(EntriesError::Genesis)?;
        let log = Extent {
            committed: size,
            sealed: size,
        };
        let mut all = LoggedAccounts {
            registry: registry::genesis_registry(&genesis, log),
            holders: Holders::found(&genesis),
            genesis,
            accounts: BTreeMap::new(),
            park: Vec::new(),
            changes: ChangeDetails::default(),
            sellers: Vec::new(),
            seals: BTreeMap::new(),
            has_undated: false,
            first_unlocked: None,
            registers_from: None,
            now: Timestamp(0),
            reference: None,
            view,
        };
        for entry in entries {
            all.take(entry?);
        }
        if let Some(from) = all.registry.leases().map(|it| it.from) {
            all.registry.start_leases(from).registers_from = all.registers_from;
        }
        Ok(all)
    }

    fn take(&mut self, IndexedEntry { index, entry }: IndexedEntry) {
        match entry {
            Entry::Batch { header, .. } => {
                self.now = SignedHeader::parse(&header).map_or(self.now, |it| it.body().time);
            }
            Entry::Event { signed, outcome } => {
                let Ok(event) = SignedEvent::parse(&signed) else {
                    return;
                };
                if outcome[..] == [0] {
                    self.changes.read_action(index, &event.body().action);
                }
                for action in event.body().action.accepted(&outcome) {
                    if let Action::Record(record) = &*action
                        && let Some(seller) = record.seller()
                    {
                        self.sellers
                            .push((index, Fact::PartyRecorded(Box::new(seller))));
                    }
                    registry::apply(&mut self.registry, &action);
                    self.holders.accept(event.body().author, &action);
                    if let Action::Record(record) = &*action
                        && let Some(signer) = self.holders.role(&event.body().author)
                    {
                        self.registry.add_signed_record(record, signer);
                    }
                    if let Action::SetEdition(REGISTER_RULES..) = *action {
                        let offset = self.genesis.body().utc_offset_minutes;
                        let month = self.first_unlocked.and_then(|it| of_month(it, offset));
                        self.registers_from
                            .get_or_insert(month.unwrap_or_default().0);
                    }
                    if let Action::Deposit { reference, .. }
                    | Action::Withdraw { reference, .. }
                    | Action::ReversePayment { reference, .. } = &*action
                    {
                        self.reference = Some(reference.clone());
                    }
                }
            }
            Entry::Derived {
                participant: Some(id),
                fact,
                ..
            } => self.post(id, index, fact),
            Entry::Derived {
                fact: fact @ (Fact::Billing(BillingFact::Backdated(_)) | Fact::ResaleCapped { .. }),
                ..
            } => {
                self.park.push((index, fact));
            }
            Entry::Derived {
                fact: Fact::Billing(fact),
                ..
            } => match fact {
                BillingFact::Locked { month, .. } => {
                    self.first_unlocked = Some(LocalMonth(month.0 + 1));
                    self.park.push((index, fact.into()));
                }
                BillingFact::Reopened { month } => self.first_unlocked = Some(month),
                _ => {}
            },
            Entry::Seal { .. } if self.has_undated => {
                self.seals.insert(index, self.now);
                self.has_undated = false;
            }
            _ => {}
        }
    }

    fn post(&mut self, participant: ParticipantId, leaf: u64, fact: Fact) {
        let account = self.accounts.entry(participant).or_default();
        let history = &mut account.history;
        let add = |sum: &mut Money, amount: i64| sum.0 = sum.0.saturating_add(amount);
        let is_invoiced = |at| {
            self.registry
                .month_close_from
                .is_some_and(|from| from <= at)
        };
        movements(&fact).for_each(|(_, amount)| add(&mut history.balance, amount.0));
        match Booking::of(&fact) {
            Booking::Point(run) => {
                for (_, amount) in run.postings {
                    add(&mut history.balance, amount.0);
                    add(
                        &mut history.open_months,
                        amount.0 * i64::from(is_invoiced(run.interval)),
                    );
                }
            }
            Booking::TrueUp(it) if is_invoiced(it.last) => {
                add(&mut history.open_months, it.amount.0)
            }
            Booking::Invoice {
                gross,
                demand,
                fees,
                ..
            } => {
                add(
                    &mut history.open_months,
                    gross.0.saturating_sub(demand.0).saturating_sub(fees.0),
                );
            }
            Booking::Payment(amount) => {
                add(&mut history.balance, amount.0);
                history.payments.push(Funds {
                    leaf,
                    time_ms: self.now,
                    amount,
                    reference: self.reference.take(),
                });
            }
            _ => {}
        }
        if matches!(fact.place().topic, Topic::Money | Topic::Readings) {
            account.documents.push((leaf, fact));
            self.has_undated = true;
        }
    }

    /// The registered participants, points and tariffs.
    pub fn registry(&self) -> &Registry {
        &self.registry
    }

    /// A participant's account, as a node would report it.
    pub fn customer(&self, id: ParticipantId) -> Customer {
        let offset = self.genesis.body().utc_offset_minutes;
        let LoggedAccount {
            mut history,
            mut documents,
        } = self.accounts.get(&id).cloned().unwrap_or_default();
        documents.extend(self.park.iter().cloned());
        documents.sort_by_key(|(leaf, _)| *leaf);
        history.landlord = self
            .registry
            .month_terms
            .last()
            .map(|row| row.terms.residue_owner);
        let landlord = history.landlord.and_then(|id| self.accounts.get(&id));
        // A tenant's view has only the details that the landlord published.
        let is_complete = self.view.is_none_or(|id| Some(id) == history.landlord);
        let landlord = landlord
            .filter(|_| is_complete)
            .map_or(&self.sellers, |it| &it.documents);
        history.add_documents(&documents, landlord);
        history.add_contacts(self.changes.contacts(id));
        let sealed = |leaf: u64| {
            self.seals
                .range(leaf..)
                .next()
                .map_or(self.now, |(_, time)| *time)
        };
        for (time, charge) in &mut history.adjustments {
            *time = sealed(charge.leaf);
        }
        let mut invoices = Invoices::of(id, &documents, offset);
        self.changes
            .personalize(&mut invoices.backdated, id, &self.registry);
        self.changes.complete(&mut invoices.invoices);
        for invoice in &mut invoices.invoices {
            invoice.closed_ms = Some(sealed(invoice.leaf));
        }
        (invoices.account, invoices.log) = (Some(history), self.registry.log);
        Customer::new(
            invoices,
            &self.registry,
            (Date::of(self.now, offset), offset),
        )
    }

    /// A customer's closed bill, by default the latest. `entries` are the same entries again, which
    /// supply the month's settlements.
    ///
    /// # Errors
    /// If the entries cannot be read.
    pub fn bill(
        &self,
        customer: &Customer,
        month: Option<LocalMonth>,
        entries: impl Iterator<Item = Result<IndexedEntry, EntriesError>>,
    ) -> Result<Option<CheckedBill>, EntriesError> {
        let park = self.genesis.body();
        let mut invoices = customer.invoices.invoices.iter();
        let invoice = invoices.rfind(|it| month.is_none_or(|month| it.month == month));
        let period = invoice.and_then(|it| of_month(it.month, park.utc_offset_minutes));
        let Some((invoice, (from, to))) = invoice.zip(period) else {
            return Ok(None);
        };
        let mut statement = Statement::empty(customer.id, from, to);
        for entry in entries {
            let IndexedEntry { index, entry } = entry?;
            if index > invoice.leaf {
                break;
            }
            if let Entry::Derived {
                participant, fact, ..
            } = entry
                && participant.is_none_or(|id| id == customer.id)
                && fact
                    .place()
                    .interval
                    .is_some_and(|at| (from..=to).contains(&at))
            {
                statement.take(index, fact, |_| Standing::Final);
            }
        }
        let bill = Bill::new(
            (park, &self.registry),
            customer,
            (invoice.clone(), None),
            Some(statement.lines),
        );
        Ok(bill.map(|bill| CheckedBill::new(bill, customer, self.view.is_some())))
    }
}

impl CheckedBill {
    fn new(mut bill: Bill, customer: &Customer, from_view: bool) -> CheckedBill {
        let own = customer
            .entries
            .iter()
            .filter(|it| it.month == Some(bill.month()));
        let notes: Vec<_> = own
            .filter_map(|entry| match &entry.kind {
                EntryKind::Note(issued) => Some((entry, issued)),
                _ => None,
            })
            .collect();
        // The park's default payment term is among the landlord's details.
        let lacks_seller = from_view
            && customer
                .invoices
                .account
                .iter()
                .all(|it| it.landlord_details.is_empty());
        if lacks_seller && customer.party.payment_days.is_none() {
            bill.account
                .iter_mut()
                .for_each(|account| account.due_date = None);
        }
        CheckedBill {
            total_with_notes: bill.total
                + notes.iter().map(|(entry, _)| entry.amount).sum::<i128>(),
            issued_notes: notes.iter().map(|(_, issued)| (*issued).clone()).collect(),
            sheets: notes
                .iter()
                .filter(|(entry, _)| !entry.is_side_effect())
                .map(|(entry, issued)| note_document(customer, entry, issued))
                .collect(),
            bill,
            from_view,
            lacks_seller,
        }
    }

    /// See [`Bill::set_verbose`].
    pub fn set_verbose(&mut self, is_verbose: bool) {
        self.bill.set_verbose(is_verbose);
    }
}

impl Report for CheckedBill {
    fn document(&self) -> Document {
        let mut document = self.bill.document();
        if !self.issued_notes.is_empty() {
            let total = wattle_words::shown::money(self.total_with_notes);
            document.text(tr!("With its notes, this bill comes to {}.", total));
        }
        document.notes([if !self.from_view {
            tr!("Reproduced offline from a verified export of the signed ledger.")
        } else if self.lacks_seller {
            tr!(
                "Reproduced offline from your view of the signed ledger. A view omits the \
                 supplier's legal details and default payment term, and only a full export proves \
                 that no entry is missing."
            )
        } else {
            tr!(
                "Reproduced offline from your view of the signed ledger. Only a full export proves \
                 that no entry is missing."
            )
        }]);
        self.sheets
            .iter()
            .for_each(|sheet| document.sheet(sheet.clone()));
        document
    }

    fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        self.bill.write_csv(writer)
    }
}
