//! Solar sales that notes reversed while their certificates remain in circulation.

use bincode::{Decode, Encode};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use wattle_formats::bill::{LineKind, Note};
use wattle_formats::certificate::CertificateFact;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;

/// Outstanding watt-hours by producer and month.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub struct OverIssued(BTreeMap<(ParticipantId, LocalMonth), i128>);

impl OverIssued {
    /// Applies the next fact of the log.
    pub fn gather(&mut self, participant: Option<ParticipantId>, fact: &Fact) {
        match fact {
            Fact::Billing(BillingFact::NoteIssued(issued)) => self.note(&issued.note),
            Fact::Certificate(CertificateFact::Withdrawn { quantity, .. }) => {
                self.withdrawn(participant, quantity.0.into());
            }
            _ => {}
        }
    }

    /// The outstanding watt-hours of some months.
    pub fn within(&self, months: RangeInclusive<LocalMonth>) -> i128 {
        let rows = self
            .0
            .iter()
            .filter(|((_, month), _)| months.contains(month));
        rows.map(|(_, open)| (*open).max(0)).sum()
    }

    fn note(&mut self, note: &Note) {
        let sales = note.lines.iter().filter(|line| {
            matches!(
                line.kind,
                LineKind::FeedIn | LineKind::SupplySold | LineKind::PoolSold
            )
        });
        *self.0.entry((note.participant, note.month)).or_default() -=
            sales.map(|line| i128::from(line.energy.0)).sum::<i128>();
    }

    /// A withdrawal offsets its holder's oldest over-issue first.
    fn withdrawn(&mut self, holder: Option<ParticipantId>, mut left: i128) {
        for (_, open) in self
            .0
            .iter_mut()
            .filter(|((producer, _), _)| Some(*producer) == holder)
        {
            let offset = left.min(*open).max(0);
            *open -= offset;
            left -= offset;
        }
    }
}
