//! Which retroactive changes concern a tenant, and the reasons that this tenant may read.
//!
//! The ledger reports a backdated tariff as a change for the whole park, although a fixed or
//! average price is a tariff of one lease. Only the event says which tariff it was.

use std::collections::BTreeMap;

use wattle_client::api::{Invoice, Registry};
use wattle_formats::derived::Backdated;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::metering::{BillingRead, MeterValues};
use wattle_formats::record::{Contact, GuessedEnergy, LeaseReason};
use wattle_formats::registration::{MeterId, ParticipantId, Point, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_words::language::{Language, within};

/// The reason in the `Backdate` of a lease, which every participant can read.
pub const NEUTRAL_REASON: &str = "lease terms";

/// The reason for the terms that a month's billing sheet states.
pub fn sheet_reason(month: LocalMonth) -> String {
    tr::tr!("the billing sheet for {}", month)
}

/// The reason for the terms that follow from a month's utility bill.
pub fn utility_bill_reason(month: LocalMonth) -> String {
    tr::tr!("the utility bill for {}", month)
}

/// Whether a month's sheet gave a reason. A tenant's view does not show whether a price preceded
/// its readings, so its reason decides.
pub fn is_sheet_reason(reason: &str, month: LocalMonth) -> bool {
    is_in_any_language(reason, || sheet_reason(month))
}

/// Whether a month's utility bill gave a reason. A tenant's view lacks that bill.
pub(crate) fn is_utility_bill_reason(reason: &str, month: LocalMonth) -> bool {
    is_in_any_language(reason, || utility_bill_reason(month))
}

fn is_in_any_language(text: &str, message: impl Fn() -> String) -> bool {
    let languages = [Language::English, Language::Chinese];
    languages.into_iter().any(|it| within(it, &message) == text)
}

/// Details of retroactive changes that only their events record.
#[derive(Debug, Clone, Default)]
pub struct ChangeDetails {
    /// The tariff of each backdated version, by entry.
    tariffs: BTreeMap<u64, TariffId>,
    /// The reasons for leases, by entry.
    reasons: BTreeMap<u64, (ParticipantId, LeaseReason)>,
    /// The contact details that were recorded without a bank account, by participant and entry.
    contacts: BTreeMap<(ParticipantId, u64), Contact>,
    /// The time-of-use readings that the office entered, by meter, interval and entry.
    reads: BTreeMap<(MeterId, DeliveryInterval, u64), BillingRead>,
    /// The energy with guessed hours that approvals recorded, by participant, month and entry.
    guessed: BTreeMap<(ParticipantId, LocalMonth, u64), Vec<GuessedEnergy>>,
}

impl ChangeDetails {
    /// Reads an entry of the log. Only accepted backdated tariffs, lease reasons, contact details,
    /// guessed hours and time-of-use readings matter.
    pub fn read(&mut self, index: u64, entry: &Entry) {
        if let Entry::Event { signed, outcome } = entry
            && outcome[..] == [0]
            && let Ok(event) = SignedEvent::parse(signed)
        {
            self.read_action(index, &event.body().action);
        }
    }

    pub(crate) fn read_action(&mut self, index: u64, action: &Action) {
        match (action, action.backdated()) {
            (Action::Record(record), _) => {
                self.reasons
                    .extend(record.lease_reason().map(|it| (index, it)));
                self.contacts
                    .extend(record.contact().map(|(id, it)| ((id, index), it)));
                let guessed = record.guessed_hours();
                self.guessed
                    .extend(guessed.map(|(id, month, it)| ((id, month, index), it)));
            }
            (
                _,
                Some(Action::SetTariff { tariff, .. } | Action::SetCalendarTariff { tariff, .. }),
            ) => {
                self.tariffs.insert(index, tariff);
            }
            (
                Action::EnterReadings {
                    meter,
                    values: MeterValues::Reads(reads),
                },
                _,
            ) => self.keep_reads(*meter, reads, index),
            (Action::ReviseReadings(it), _) => self.keep_reads(it.meter, &it.reads, index),
            _ => {}
        }
    }

    fn keep_reads(&mut self, meter: MeterId, reads: &[BillingRead], index: u64) {
        let banded = reads.iter().filter(|it| it.bands.is_some());
        self.reads
            .extend(banded.map(|it| ((meter, it.interval, index), *it)));
    }

    /// Adds the guessed hours, and the registers at which a meter was replaced, as they were when
    /// each bill was issued.
    pub fn complete(&self, invoices: &mut [Invoice]) {
        for details in invoices.iter_mut().filter_map(|it| it.billing.as_mut()) {
            let id = details.bill.participant;
            let month = details.bill.month;
            let leaf = details.leaf;
            let mut recorded = self.guessed.range((id, month, 0)..=(id, month, leaf));
            details.guessed = recorded.next_back().map_or(Vec::new(), |it| it.1.clone());
            details.add_replaced_bands(|meter, at| {
                let mut versions = self.reads.range((meter, at, 0)..=(meter, at, leaf));
                versions.next_back().map(|it| *it.1)
            });
        }
    }

    /// A participant's contact records, each with its entry.
    pub fn contacts(&self, id: ParticipantId) -> impl Iterator<Item = (u64, &Contact)> {
        let own = self.contacts.range((id, 0)..=(id, u64::MAX));
        own.map(|((_, entry), contact)| (*entry, contact))
    }

    /// Whether a park-wide change concerns a participant. Another tenant's price does not, and an
    /// average price is the lease's own calculation.
    pub(crate) fn concerns(
        &self,
        change: &Backdated,
        id: ParticipantId,
        registry: &Registry,
    ) -> bool {
        let average = self
            .tariffs
            .get(&change.event)
            .and_then(|it| registry.leases()?.average(*it));
        average.is_none() && self.applies_to(change, id, registry)
    }

    /// Whether a park-wide change reaches one of a participant's points.
    pub(crate) fn applies_to(
        &self,
        change: &Backdated,
        id: ParticipantId,
        registry: &Registry,
    ) -> bool {
        let Some(&tariff) = self.tariffs.get(&change.event) else {
            return true;
        };
        let mut own = registry
            .points
            .iter()
            .map(|it| &it.point)
            .filter(|it| it.participant == id);
        own.any(|point| uses(point, tariff, change, registry))
    }

    /// Keeps the changes that concern a participant, with the reasons that were given to them.
    pub fn personalize(&self, all: &mut Vec<Backdated>, id: ParticipantId, registry: &Registry) {
        all.retain(|it| self.concerns(it, id, registry));
        all.iter_mut().for_each(|it| self.explain(it, id));
        // A lease's new tariff is signed just before the lease, which reports the change itself.
        let leases: Vec<_> = all
            .iter()
            .filter(|it| it.action == "set_lease")
            .cloned()
            .collect();
        let reports = |lease: &Backdated, change: &Backdated| {
            lease.first == change.first
                && lease.event > change.event
                && changes_tariff(lease, registry)
        };
        all.retain(|change| {
            !change.is_of_tariff() || !leases.iter().any(|own| reports(own, change))
        });
    }

    /// Gives a backdated lease the reason that was recorded for this tenant before it.
    pub(crate) fn explain(&self, change: &mut Backdated, id: ParticipantId) {
        let mut earlier = self.reasons.range(..change.event).map(|(_, it)| it);
        let own = earlier.rfind(|(tenant, it)| {
            (*tenant, Some(it.point), it.from) == (id, change.point, change.first)
        });
        if let Some((_, reason)) = own.filter(|_| change.action == "set_lease") {
            change.reason.clone_from(&reason.text);
        }
    }
}

/// Whether a point has another tariff from the start of a lease than it had before.
fn changes_tariff(lease: &Backdated, registry: &Registry) -> bool {
    let mut points = registry.points.iter().map(|row| &row.point);
    let point = points.find(|point| Some(point.id) == lease.point);
    point.is_none_or(|point| {
        let [before, after] =
            [lease.first.minus(1), lease.first].map(|at| registry.lease(point, at));
        before.tariff != after.tariff
    })
}

fn uses(point: &Point, tariff: TariffId, change: &Backdated, registry: &Registry) -> bool {
    let versions = registry.leases().into_iter().flat_map(|it| &it.versions);
    let later = versions.filter(|it| it.0 == point.id).map(|it| it.1);
    let period = change.first..=change.last;
    let mut starts = later
        .filter(|at| period.contains(at))
        .chain([change.first.max(point.from)]);
    starts.any(|at: DeliveryInterval| registry.lease(point, at).tariff == tariff)
}
