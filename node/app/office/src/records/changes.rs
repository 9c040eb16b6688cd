//! Follows the values that office browsers can change, and keeps each change with its old value.

mod compare;
mod meters;
mod own_tariffs;
mod price_effect;
mod terms;

use std::collections::{BTreeMap, BTreeSet};

use wattle_client::api::{BrowserChange, ChangedField};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::keys::PublicKey;
use wattle_formats::lease::Lease;
use wattle_formats::record::Dismissal;
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::tariff::TariffId;
use wattle_market::units::WattHours;
use wattle_state::ledger::Ledger;

use compare::BilledMonths;
pub use compare::{ChangeInputs, WEIGHTED_MONTHS};

/// Reads the office's events and the monthly facts in ledger order. Other entries may be left out.
#[derive(Debug, Clone, Default)]
pub struct ChangeLog {
    /// The versions of every value, from any signer.
    values: BTreeMap<(Subject, ChangedField), BTreeMap<DeliveryInterval, Option<String>>>,
    registers: BTreeMap<MeterId, BTreeMap<DeliveryInterval, WattHours>>,
    leases: BTreeMap<PointId, BTreeMap<DeliveryInterval, Lease>>,
    /// The points that browsers have registered since the latest reading, and not yet leased.
    new_points: BTreeSet<PointId>,
    changes: Vec<LoggedChange>,
    approvals: BTreeMap<LocalMonth, BrowserChange>,
    dismissals: Vec<Dismissal>,
    /// The entry of each participant's latest payout.
    payouts: BTreeMap<ParticipantId, u64>,
    closed: BilledMonths,
    own_tariffs: own_tariffs::OwnTariffs,
    /// The latest event, which caused the facts that follow it.
    event: Option<Signing>,
}

/// What a value belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Meter(MeterId),
    Point(PointId),
    Tariff(TariffId),
    Participant(ParticipantId),
    Park,
}

#[derive(Debug, Clone, Copy)]
struct Signing {
    entry: u64,
    key: PublicKey,
    role: Role,
}

#[derive(Debug, Clone)]
struct LoggedChange {
    subject: Subject,
    change: BrowserChange,
    /// The first interval that it affects.
    first: DeliveryInterval,
    /// The last interval of its readings, or the one in which it was backdated.
    last: DeliveryInterval,
}

impl ChangeLog {
    /// Whether an action matters, besides the records, payments and a reconciliation's changes.
    pub fn also_reads(action: &Action) -> bool {
        matches!(
            action.backdated().as_ref().unwrap_or(action),
            Action::EnterReadings { .. }
                | Action::SubmitBillingReads(_)
                | Action::SetDemand { .. }
                | Action::SetBillingTerms { .. }
                | Action::RecordUtilityBill { .. }
                | Action::SetGridLines { .. }
                | Action::ApproveMonth { .. }
                | Action::GrantBrowserKey(_)
        )
    }

    /// Whether no browser has changed or approved anything.
    pub fn is_empty(&self) -> bool {
        self.changes.is_empty() && self.approvals.is_empty()
    }

    /// Reads the next entry. `ledger` must have reached it.
    pub fn read(&mut self, index: u64, entry: &Entry, ledger: &Ledger) {
        match entry {
            Entry::Event { signed, outcome } if outcome.contains(&0) => {
                let Ok(event) = SignedEvent::parse(signed) else {
                    return;
                };
                let key = event.body().author;
                if let Some(record) = ledger.state().registry.keys().get(&key) {
                    let signing = Signing {
                        entry: index,
                        key,
                        role: record.role,
                    };
                    self.read_event(signing, &event.body().action, outcome, ledger);
                }
            }
            Entry::Derived {
                participant, fact, ..
            } => {
                self.read_fact(*participant, fact);
                self.closed.read(index, *participant, fact);
            }
            _ => {}
        }
    }

    fn read_event(&mut self, signing: Signing, action: &Action, outcome: &[u16], ledger: &Ledger) {
        self.event = Some(signing);
        let backdated = action.backdated();
        let action = backdated.as_ref().unwrap_or(action);

        match action {
            Action::Withdraw { participant, .. } => {
                self.payouts.insert(*participant, signing.entry);
            }
            Action::ApproveMonth { month } if signing.role == Role::Clerk => {
                let approval =
                    BrowserChange::new(signing.entry, signing.key, ChangedField::Approval);
                self.approvals.insert(*month, approval);
            }
            Action::Record(record) if signing.role == Role::Treasurer => {
                self.dismissals.extend(record.dismissal());
            }
            _ => {}
        }
        let offset = ledger.state().registry.utc_offset_minutes();
        self.own_tariffs.read(action, offset);
        self.read_metering(action, outcome, ledger);
        self.read_terms(action, ledger);
    }

    fn read_fact(&mut self, participant: Option<ParticipantId>, fact: &Fact) {
        match fact {
            Fact::Billing(BillingFact::Reopened { month }) => {
                self.approvals.remove(month);
            }
            Fact::Billing(BillingFact::Backdated(it)) => {
                for logged in self.changes_of(it.event) {
                    logged.last = logged.last.max(it.last);
                    // A move-out takes effect at midnight, and is entered during that day.
                    let is_late = it.last > it.first.plus(DeliveryInterval::PER_DAY);
                    logged.change.is_replacement |=
                        is_late && logged.change.field == ChangedField::MoveOut;
                }
            }
            Fact::MeteringCorrected(correction) => self.read_correction(correction),
            Fact::PartyRecorded(party) => {
                // Only a full key records these details.
                self.event = None;
                self.read_details(participant.unwrap_or_default(), party);
            }
            _ => {}
        }
    }

    fn changes_of(&mut self, event: u64) -> impl Iterator<Item = &mut LoggedChange> {
        self.changes
            .iter_mut()
            .rev()
            .take_while(move |it| it.change.entry == event)
    }

    /// The version of a value that is in force in an interval.
    fn value(&self, subject: Subject, field: ChangedField, at: DeliveryInterval) -> Option<String> {
        self.values
            .get(&(subject, field))?
            .range(..=at)
            .next_back()?
            .1
            .clone()
    }

    /// Stores a version of a value, and returns any other with the same start.
    fn store(
        &mut self,
        subject: Subject,
        field: ChangedField,
        from: DeliveryInterval,
        new: Option<String>,
    ) -> Option<String> {
        self.values
            .entry((subject, field))
            .or_default()
            .insert(from, new)?
    }

    /// Lists a change, if a browser signed the current event.
    fn list(
        &mut self,
        subject: Subject,
        field: ChangedField,
        from: DeliveryInterval,
        old: Option<String>,
        new: Option<String>,
    ) -> Option<&mut LoggedChange> {
        let signing = self.event.filter(|it| it.role == Role::Clerk)?;

        let mut change = BrowserChange::new(signing.entry, signing.key, field);
        change.from = (!matches!(subject, Subject::Participant(_))).then_some(from);
        change.old = old;
        change.new = new;
        if let Subject::Meter(meter) = subject {
            change.meter = Some(meter);
        }

        self.changes.push(LoggedChange {
            subject,
            change,
            first: from,
            last: from,
        });
        self.changes.last_mut()
    }

    /// Lists a change as a replacement, unless the value stays the same.
    fn list_replacement(
        &mut self,
        subject: Subject,
        field: ChangedField,
        from: DeliveryInterval,
        old: Option<String>,
        new: Option<String>,
    ) {
        if old != new
            && let Some(logged) = self.list(subject, field, from, old, new)
        {
            logged.change.is_replacement = true;
        }
    }
}
