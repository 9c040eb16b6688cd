//! The payments, legal details and metering data behind a participant's bills.

mod restarts;

pub use restarts::MeterRestart;

use serde::{Deserialize, Serialize};
use wattle_formats::bill::{Bill, BilledMeter};
use wattle_formats::billing::Party;
use wattle_formats::derived::Fact;
use wattle_formats::derived::{BillingFact, IssuedNote};
use wattle_formats::record::Contact;
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};

use super::{Charge, Funds};

/// Everything other than bills that determines what a participant owes.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountHistory {
    /// The current balance.
    pub balance: Money,
    /// The part of the balance that was posted for months that are not closed.
    pub open_months: Money,
    /// All deposits, withdrawals and reversals.
    pub payments: Vec<Funds>,
    /// Debit and credit notes, each with its ledger entry index.
    pub notes: Vec<(u64, IssuedNote)>,
    /// Shared defaults, resale refunds and residue transfers, each with its time.
    pub adjustments: Vec<(Timestamp, Charge)>,
    /// Each version of the participant's legal details, with its ledger entry index.
    pub details: Vec<(u64, Party)>,
    /// The owner of the residue, who issues the bills.
    pub landlord: Option<ParticipantId>,
    /// Each version of the landlord's legal details.
    pub landlord_details: Vec<(u64, Party)>,
}

impl AccountHistory {
    /// Collects the notes, adjustments and legal details among the facts of the participant and of
    /// the landlord. Adjustments get no time yet.
    pub fn add_documents(&mut self, own: &[(u64, Fact)], landlord: &[(u64, Fact)]) {
        let details = |facts: &[(u64, Fact)]| {
            let all = facts.iter().filter_map(|(leaf, fact)| match fact {
                Fact::PartyRecorded(party) => Some((*leaf, (**party).clone())),
                _ => None,
            });
            all.collect()
        };
        (self.details, self.landlord_details) = (details(own), details(landlord));
        for (leaf, fact) in own {
            match fact {
                Fact::Billing(BillingFact::NoteIssued(note)) => {
                    self.notes.push((*leaf, (**note).clone()))
                }
                Fact::DefaultCovered { .. }
                | Fact::GainCut { .. }
                | Fact::ResaleRepaid { .. }
                | Fact::ResidueMoved { .. } => {
                    self.adjustments.extend(
                        Charge::of(*leaf, fact)
                            .into_iter()
                            .map(|charge| (Timestamp(0), charge)),
                    );
                }
                _ => {}
            }
        }
    }

    /// Adds the participant's contact records to its `details`, each with its ledger entry index.
    /// They keep the bank account of the version before them.
    pub fn add_contacts<'a>(&mut self, contacts: impl IntoIterator<Item = (u64, &'a Contact)>) {
        for (leaf, contact) in contacts {
            let place = self.details.partition_point(|(earlier, _)| *earlier < leaf);
            let earlier = self.details[..place].last().map(|(_, it)| it.clone());
            let party = contact.applied_to(&earlier.unwrap_or_default());
            self.details.insert(place, (leaf, party));
        }
    }
}

/// A bill under the billing rules.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BillDetails {
    /// The ledger entry index.
    pub leaf: u64,
    /// The lines and totals in whole fen.
    #[serde(flatten)]
    pub bill: Bill,
    /// The readings and energy of each meter.
    pub meters: Vec<BilledMeter>,
    /// The share of the month for which each point pays monthly charges.
    pub occupancy: Vec<Occupancy>,
    /// Corrections of earlier estimates.
    pub true_ups: Vec<TrueUp>,
    /// What interval meters counted in gaps of more than an hour, unless that is negligible.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub guessed: Vec<wattle_formats::record::GuessedEnergy>,
    /// Whether the month closed without an approval.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unapproved: bool,
}

/// A point's share of a calendar month.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Occupancy {
    /// The metering point.
    pub point: PointId,
    /// The intervals in which it was active.
    pub occupied: u32,
    /// The intervals of the month.
    pub intervals: u32,
    /// The demand that the registrar entered, in watts.
    pub entered_w: Option<u32>,
}

/// The correction of one meter's estimate in closed months.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrueUp {
    /// The meter.
    pub meter: MeterId,
    /// The first estimated interval.
    pub since: DeliveryInterval,
    /// The energy that was overestimated.
    pub energy: WattHours,
    /// The amount; positive for a credit.
    pub amount: Money,
}

impl BillDetails {
    /// Collects a month's bill from one participant's facts. `None` under earlier rules.
    pub fn of(
        month: LocalMonth,
        facts: &[(u64, Fact)],
        utc_offset_minutes: i16,
    ) -> Option<BillDetails> {
        let mut meters = Vec::new();
        let mut occupancy = Vec::new();
        let mut true_ups = Vec::new();
        let mut billed = None;
        let mut is_unapproved = false;
        for (leaf, fact) in facts {
            match fact {
                &Fact::EstimateRepaid {
                    meter,
                    since,
                    last,
                    energy,
                    amount,
                    ..
                } if LocalMonth::of(last, utc_offset_minutes) == month => {
                    true_ups.push(TrueUp {
                        meter,
                        since,
                        energy,
                        amount,
                    });
                }
                Fact::Billing(fact) if fact.month() == Some(month) => match fact {
                    BillingFact::MeterBilled(meter) => meters.push((**meter).clone()),
                    &BillingFact::Prorated {
                        point,
                        occupied,
                        intervals,
                        entered_w,
                        ..
                    } => {
                        occupancy.push(Occupancy {
                            point,
                            occupied,
                            intervals,
                            entered_w,
                        });
                    }
                    BillingFact::Billed(bill) => billed = Some((*leaf, (**bill).clone())),
                    BillingFact::Locked { is_approved, .. } => is_unapproved = !is_approved,
                    _ => {}
                },
                _ => {}
            }
        }
        let (leaf, bill) = billed?;
        let mut details = BillDetails {
            leaf,
            bill,
            meters,
            occupancy,
            true_ups,
            guessed: Vec::new(),
            is_unapproved,
        };
        // What was recorded after the close must not change the bill.
        let earlier = facts.iter().filter(|(entry, _)| *entry <= leaf);
        details.split_meters(&MeterRestart::all(earlier.map(|(_, fact)| fact)));
        Some(details)
    }
}
