//! The number and value of the office's corrections under the billing rules.

use crate::coverage::Coverage;
use serde::ser::SerializeStruct as _;
use serde::{Serialize, Serializer};
use std::ops::RangeInclusive;
use wattle_formats::books::Booking;
use wattle_formats::derived::{Backdated, BillingFact, Dispute, Fact, IssuedNote};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_ordered::Set;
use wattle_state::State;

/// Corrections and disputes in the verified entries. Amounts are nano-yuan and not negative.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BillingRecord {
    /// Retroactive changes of prices, terms and tenancy.
    pub backdated: Vec<Backdated>,
    /// Posted notes.
    pub notes: Vec<IssuedNote>,
    /// Tenants' objections.
    pub disputes: Vec<Dispute>,
    /// Months that closed without the treasurer's approval.
    pub unapproved: Vec<LocalMonth>,
    /// The total of debit notes.
    pub debited: i128,
    /// The total of credit notes.
    pub credited: i128,
    /// What corrections of open months added to the energy cost of the corrected points.
    /// Read it through [`BillingRecord::value`].
    pub raised: i128,
    /// What they deducted from it.
    pub lowered: i128,
    /// Whether final settlement also replaced estimates in the corrected intervals.
    is_mixed: bool,
}

impl Serialize for BillingRecord {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (raised, lowered) = self.value().unzip();
        let mut record = serializer.serialize_struct("BillingRecord", 8)?;
        record.serialize_field("backdated", &self.backdated)?;
        record.serialize_field("notes", &self.notes)?;
        record.serialize_field("disputes", &self.disputes)?;
        record.serialize_field("unapproved", &self.unapproved)?;
        record.serialize_field("debited", &self.debited)?;
        record.serialize_field("credited", &self.credited)?;
        record.serialize_field("raised", &raised)?;
        record.serialize_field("lowered", &lowered)?;
        record.end()
    }
}

impl Coverage {
    /// Correcting events plus notes. An event counts once, however many tenants it affects, and a
    /// first entry does not count.
    pub fn correction_count(&self) -> usize {
        let metering = self.corrections.iter().flatten().map(|change| change.event);
        let events: Set<u64> = metering
            .chain(self.backdated().map(|change| change.event))
            .filter(|event| !self.first_entries.contains(event))
            .collect();
        let notes = self.billing.as_ref().map_or(0, |record| record.notes.len());
        events.len() + notes + self.restated_factors.len()
    }

    fn backdated(&self) -> impl Iterator<Item = &Backdated> {
        self.billing.iter().flat_map(|record| &record.backdated)
    }

    /// The intervals of each correction, and its point unless it applies to the whole park.
    fn corrected_ranges(
        &self,
    ) -> impl Iterator<Item = (RangeInclusive<DeliveryInterval>, Option<PointId>)> {
        // A main meter's correction has no point and changes no bill.
        let metering = self.corrections.iter().flatten().filter(|correction| {
            correction.point.is_some() && !self.first_entries.contains(&correction.event)
        });
        let metering =
            metering.map(|correction| (correction.first..=correction.last, correction.point));
        let backdated = self
            .backdated()
            .filter(|change| !self.first_entries.contains(&change.event));
        metering.chain(backdated.map(|change| (change.first..=change.last, change.point)))
    }

    pub(crate) fn note_billing(&mut self, fact: &Fact) {
        if let Fact::Billing(fact) = fact {
            return self.billing.get_or_insert_default().note(fact);
        }
        let Booking::Point(run) = Booking::of(fact) else {
            return;
        };
        let points = self
            .corrected_ranges()
            .filter(|(intervals, _)| intervals.contains(&run.interval));
        let is_own = points
            .map(|(_, point)| point.is_none_or(|point| point == run.point))
            .max();
        let (Some(is_own), true) = (is_own, run.is_adjustment) else {
            return;
        };
        let record = self.billing.get_or_insert_default();
        // Through the pool, a neighbor's late reading also changes this point's cost.
        record.is_mixed |= run.before.is_none_or(|before| !before.actual);
        if is_own {
            let credit = run.change().credit;
            record.raised -= credit.min(0);
            record.lowered += credit.max(0);
        }
    }

    /// Final settlement also replaces estimated spot prices.
    pub(crate) fn exclude_spot_prices(&mut self, state: &State) {
        let follows_spot = |at: &DeliveryInterval| state.registry.spot().at(*at).is_some();
        if self
            .corrected_ranges()
            .any(|(at, _)| follows_spot(RangeInclusive::start(&at)) || follows_spot(at.end()))
        {
            self.billing.get_or_insert_default().is_mixed = true;
        }
    }
}

impl BillingRecord {
    /// What corrections of open months added and deducted, as far as those months have closed.
    /// `None` if the ledger does not separate this from the effect of late readings and prices.
    pub fn value(&self) -> Option<(i128, i128)> {
        (!self.is_mixed).then_some((self.raised, self.lowered))
    }

    fn note(&mut self, fact: &BillingFact) {
        match fact {
            BillingFact::Backdated(change) => self.backdated.push(change.clone()),
            BillingFact::Disputed(dispute) => self.disputes.push(dispute.clone()),
            BillingFact::Closed(summary) if !summary.is_approved => {
                self.unapproved.push(summary.month)
            }
            BillingFact::NoteIssued(issued) => {
                let total = i128::from(issued.note.total().0);
                self.debited += total.max(0);
                self.credited -= total.min(0);
                self.notes.push((**issued).clone());
            }
            _ => {}
        }
    }
}
