//! Records that explain bills: the reading day, derived metering entries, the reason for a lease,
//! and the seller.

use super::{Audience, Record};
use crate::billing::Party;
use crate::event::Action;
use crate::registration::{MeterId, ParticipantId, is_text};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;

/// The valid reading days, which exist in every month. Day 1 means billing by calendar month.
pub const READING_DAYS: RangeInclusive<u8> = 1..=28;

/// This many derived entries fit into one record.
const ENTRIES_PER_RECORD: usize = 1_000;

/// A change to a meter's data that followed from other inputs, and so corrects no mistake.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct DerivedEntry {
    /// The meter.
    pub meter: MeterId,
    /// The month of `interval`.
    pub month: LocalMonth,
    /// The first interval of new time-of-use hours, or the interval to which a reading was moved.
    pub interval: DeliveryInterval,
    /// The interval at whose end a moved reading was taken. New hours have none. If it equals
    /// `interval`, the reading has returned to its own time.
    pub read_at: Option<DeliveryInterval>,
}

impl DerivedEntry {
    /// Whether this entry cancels an earlier entry that moved a reading.
    pub fn cancels(&self, earlier: &DerivedEntry) -> bool {
        self.read_at == Some(self.interval)
            && (self.meter, self.read_at) == (earlier.meter, earlier.read_at)
    }

    /// An entry in a park with this offset from UTC.
    pub fn new(
        meter: MeterId,
        (interval, utc_offset_minutes): (DeliveryInterval, i16),
        read_at: Option<DeliveryInterval>,
    ) -> DerivedEntry {
        let month = LocalMonth::of(interval, utc_offset_minutes);
        DerivedEntry {
            meter,
            month,
            interval,
            read_at,
        }
    }
}

/// The office's reason for backdating a lease. Only its tenant sees it.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct LeaseReason {
    /// The metering point.
    pub point: PointId,
    /// The first interval of the lease.
    pub from: DeliveryInterval,
    /// The reason.
    pub text: String,
}

impl Record {
    /// The day of the month on which the park reads its meters by hand.
    pub(crate) const READING_DAY: u16 = 7;
    /// A list of [`DerivedEntry`]s.
    pub(crate) const DERIVED_ENTRIES: u16 = 8;
    /// A [`LeaseReason`].
    pub(crate) const LEASE_REASON: u16 = 9;
    /// The landlord's legal details.
    pub const SELLER: u16 = 10;

    /// The action that records the reading day.
    pub fn of_reading_day(day: u8) -> Action {
        Record::action(Audience::Everyone, Record::READING_DAY, &day)
    }

    /// The reading day in this record, if it is one of [`READING_DAYS`].
    pub fn reading_day(&self) -> Option<u8> {
        self.read_public(Record::READING_DAY)
            .filter(|day| READING_DAYS.contains(day))
    }

    /// The actions that record some derived entries.
    pub fn of_derived_entries(entries: &[DerivedEntry]) -> Vec<Action> {
        let record = |part: &[DerivedEntry]| {
            Record::action(Audience::Everyone, Record::DERIVED_ENTRIES, &part.to_vec())
        };
        entries.chunks(ENTRIES_PER_RECORD).map(record).collect()
    }

    /// The derived entries in this record. It has none if it is of another kind or malformed.
    pub fn derived_entries(&self) -> Vec<DerivedEntry> {
        self.read_public(Record::DERIVED_ENTRIES)
            .unwrap_or_default()
    }

    /// The action that tells a tenant why the lease of their point is backdated.
    pub fn of_lease_reason(
        tenant: ParticipantId,
        (point, from): (PointId, DeliveryInterval),
        text: String,
    ) -> Action {
        let reason = LeaseReason { point, from, text };
        Record::action(Audience::Participant(tenant), Record::LEASE_REASON, &reason)
    }

    /// The reason in this record, with the tenant who can see it.
    pub fn lease_reason(&self) -> Option<(ParticipantId, LeaseReason)> {
        let Audience::Participant(tenant) = self.audience else {
            return None;
        };
        let reason = self.read::<LeaseReason>(Record::LEASE_REASON)?;
        is_text(&reason.text).then_some((tenant, reason))
    }

    /// The action that publishes the landlord's legal details to all participants.
    pub fn of_seller(seller: &Party) -> Action {
        Record::action(Audience::Everyone, Record::SELLER, seller)
    }

    /// The landlord's details in this record, unless a text could not be printed on a bill.
    pub fn seller(&self) -> Option<Party> {
        self.read_public(Record::SELLER).filter(|seller: &Party| {
            let texts = [
                &seller.legal_name,
                &seller.tax_id,
                &seller.address,
                &seller.bank,
                &seller.bank_account,
            ];
            texts.iter().all(|text| text.is_empty() || is_text(text))
        })
    }

    /// Decodes a record of a public kind. It is ignored unless its audience is everyone.
    pub(super) fn read_public<T: Decode<()>>(&self, kind: u16) -> Option<T> {
        self.read(kind)
            .filter(|_| self.audience == Audience::Everyone)
    }
}
