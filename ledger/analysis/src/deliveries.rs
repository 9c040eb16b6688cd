//! Certificate deliveries from producers to consumers, which must be reported when they are
//! different companies.

use crate::opening::Opening;
use crate::rules_in_force::RulesInForce;
use std::collections::BTreeMap;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::export::{EntriesError, Source};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::Money;

/// An invoice, as proof of payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Invoiced {
    /// Its entry in the log.
    pub entry: u64,
    /// Its gross amount.
    pub gross: Money,
}

/// Deliveries of a month.
#[derive(Debug, Clone, Default)]
pub struct Deliveries {
    /// Watt-hours by generating point and consumer.
    pub rows: BTreeMap<(PointId, ParticipantId), i128>,
    /// The month's invoices.
    pub invoices: BTreeMap<ParticipantId, Invoiced>,
    /// The owner of each point.
    pub owners: BTreeMap<PointId, ParticipantId>,
    /// Participants' names.
    pub names: BTreeMap<ParticipantId, String>,
    /// Whether all of the month's intervals are final.
    pub is_final: bool,
}

impl Deliveries {
    /// Reads one month from an export, given its first and last intervals.
    ///
    /// # Errors
    /// Where the export cannot be read to its end.
    pub fn read(
        source: &dyn Source,
        month: LocalMonth,
        (first, last): (DeliveryInterval, DeliveryInterval),
    ) -> Result<Deliveries, EntriesError> {
        let opening = Opening::read(source)?;
        opening.covering(first)?;

        let mut holders = opening.holders();
        let mut rules = RulesInForce::active_in(opening.ledger.state());
        let mut is_settled = false;
        let mut found = Deliveries::default();
        let mut moved: BTreeMap<(PointId, PointId), i128> = BTreeMap::new();
        let within = |interval: DeliveryInterval| (first..=last).contains(&interval);

        for entry in opening.entries()? {
            let entry = entry?;
            holders.gather(&entry.entry);
            rules.gather(&entry.entry);

            let Entry::Derived {
                participant, fact, ..
            } = entry.entry
            else {
                continue;
            };
            match fact {
                Fact::CertificateDelivered {
                    interval,
                    from,
                    to,
                    quantity,
                } if within(interval) => {
                    *moved.entry((from, to)).or_default() += i128::from(quantity.0);
                }
                Fact::DeliveryAdjusted {
                    interval,
                    from,
                    to,
                    before,
                    after,
                } if within(interval) => {
                    let more = i128::from(after.0) - i128::from(before.0);
                    *moved.entry((from, to)).or_default() += more;
                }
                Fact::MonthInvoiced {
                    month: of, gross, ..
                } if of == month => {
                    let entry = entry.index;
                    let invoiced = Invoiced { entry, gross };
                    found
                        .invoices
                        .insert(participant.unwrap_or_default(), invoiced);
                }
                Fact::Billing(BillingFact::Billed(bill)) if bill.month == month => {
                    found.invoices.insert(
                        bill.participant,
                        Invoiced {
                            entry: entry.index,
                            gross: bill.total,
                        },
                    );
                }
                Fact::MonthClosed { last: of, .. } if of == last => found.is_final = true,
                Fact::IntervalSettled { interval, .. } if interval == last => is_settled = true,
                _ => {}
            }
        }

        // Without final settlement, the initial settlement is final.
        found.is_final |= is_settled && !rules.has_final_run(last);
        let points = holders.points();
        found.owners = points.map(|(id, held)| (id, held.participant)).collect();
        found.names = holders.names();

        for ((from, to), energy) in moved.into_iter().filter(|(_, energy)| *energy != 0) {
            // Sender and receiver have a leaf each.
            let energy = energy / 2;
            let user = found.owners.get(&to).copied().unwrap_or_default();
            *found.rows.entry((from, user)).or_default() += energy;
        }
        Ok(found)
    }
}
