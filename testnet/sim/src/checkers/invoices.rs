//! Each interval is settled once, each month is invoiced once, and invoices match the postings.

use crate::failure::Failure;
use wattle_formats::derived::{Fact, Run};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::registration::{ParticipantId, RuleSet};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::settlement::PostingKind;
use wattle_market::units::Money;
use wattle_ordered::{Map, Set};

/// Checks a log, in which the month `due` must have been invoiced.
///
/// # Errors
/// If a settlement or month close is repeated or held, or an invoice is missing, duplicated or
/// different from what was posted to its participant.
pub(crate) fn check(leaves: &[Vec<u8>], due: Option<LocalMonth>) -> Result<(), Failure> {
    let fail = |what| Failure::correctness("invoices", what);
    let mut books = Books::default();
    for (index, leaf) in leaves.iter().enumerate() {
        match Entry::decode(leaf) {
            Ok(Entry::Derived {
                participant, fact, ..
            }) => {
                let result = books.read(participant, &fact);
                result.map_err(|problem| fail(format!("leaf {index}: {problem}: {fact:?}")))?;
            }
            Ok(Entry::Event { signed, outcome }) if outcome == [0] => books.read_event(&signed),
            _ => {}
        }
    }
    if !books.invoices.is_empty() {
        return Err(fail("an invoice belongs to no month close".to_owned()));
    }
    match due.filter(|month| !books.closed.contains(month)) {
        Some(month) => Err(fail(format!("month {month} was not invoiced"))),
        None => Ok(()),
    }
}

#[derive(Default)]
struct Books {
    settled: Set<(DeliveryInterval, Run)>,
    posted: Vec<(DeliveryInterval, Option<ParticipantId>, i128)>,
    /// Energy amounts of the invoices since the last month close.
    invoices: Map<Option<ParticipantId>, i128>,
    finalized: Set<(i64, u8)>,
    closed: Set<LocalMonth>,
    activated: Map<RuleSet, DeliveryInterval>,
}

impl Books {
    fn read_event(&mut self, signed: &[u8]) {
        if let Ok(event) = SignedEvent::parse(signed)
            && let Action::ActivateRules { rules, from } = event.body().action
        {
            self.activated.insert(rules, from);
        }
    }

    /// The first close invoices everything since month closes began, but states billing's start.
    fn first_invoiced(&self, stated: DeliveryInterval) -> DeliveryInterval {
        let is_founding =
            self.closed.is_empty() && self.activated.get(&RuleSet::Billing) == Some(&stated);
        let start = self
            .activated
            .get(&RuleSet::MonthClose)
            .filter(|_| is_founding);
        start.copied().unwrap_or(stated)
    }

    fn read(&mut self, participant: Option<ParticipantId>, fact: &Fact) -> Result<(), String> {
        let mut is_first = true;
        match fact {
            Fact::PointSettled {
                interval, postings, ..
            }
            | Fact::PointAdjusted {
                interval, postings, ..
            } => {
                self.posted.push((*interval, participant, total(postings)));
            }
            Fact::EstimateRepaid { last, amount, .. } => {
                self.posted.push((*last, participant, i128::from(amount.0)));
            }
            Fact::IntervalSettled { interval, run, .. }
            | Fact::IntervalAdjusted { interval, run, .. } => {
                is_first = self.settled.insert((*interval, *run));
            }
            Fact::MonthClosed { year, month, .. } => {
                is_first = self.finalized.insert((*year, *month));
            }
            Fact::MonthInvoiced { postings, .. } => {
                is_first = self.invoices.insert(participant, total(postings)).is_none();
            }
            Fact::MonthBalanced {
                month, first, last, ..
            } => {
                self.reconcile(self.first_invoiced(*first), *last)?;
                is_first = self.closed.insert(*month);
            }
            Fact::SettlementHeld { .. } | Fact::RunHeld { .. } | Fact::MonthHeld { .. } => {
                return Err("held despite valid input".to_owned());
            }
            _ => {}
        }
        is_first
            .then_some(())
            .ok_or_else(|| "recorded twice".to_owned())
    }

    fn reconcile(&mut self, first: DeliveryInterval, last: DeliveryInterval) -> Result<(), String> {
        let mut posted: Map<_, i128> = Map::new();
        for (interval, participant, amount) in &self.posted {
            if (first..=last).contains(interval) {
                *posted.entry(*participant).or_default() += amount;
            }
        }
        let invoiced = std::mem::take(&mut self.invoices);
        if invoiced != posted {
            return Err(format!("invoiced {invoiced:?} but posted {posted:?}"));
        }
        Ok(())
    }
}

fn total(postings: &[(PostingKind, Money)]) -> i128 {
    postings
        .iter()
        .map(|(_, amount)| i128::from(amount.0))
        .sum()
}
