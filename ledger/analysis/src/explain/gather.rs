//! Collects the inputs of one point's settlement while the ledger is replayed.
//!
//! The state supplies the values, and the leaves supply the entries that recorded them.

mod certificates;
mod orders;

use crate::explain::signed::{PinnedTerms, SignedEntries};
use crate::explain::{Auction, Continuous, Delivery, ExplainError, Issued, MeterUsed, OrderUsed};
use crate::intervals::{SettledInterval, SettledIntervals};
use crate::opening::{Opening, next_batch};
use wattle_formats::derived::{BillingFact, Fact, Run, Standing};
use wattle_formats::entry::Entry;
use wattle_formats::event::{OrderId, SignedEvent};
use wattle_formats::export::{EntriesError, IndexedEntry, Source};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::MeteredEnergy;
use wattle_ordered::Map;
use wattle_state::State;
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_state::settlement::SettlementRun;
use wattle_verify::recovery::contains;

/// The point's energy and its breakdown by meter, as used by one settlement.
pub(super) type MeterData = (MeteredEnergy, Vec<MeterUsed>);

/// The data collected for one point and interval.
pub(super) struct ExplanationInputs {
    pub(super) of: PointId,
    pub(super) interval: DeliveryInterval,
    /// The ledger as far as it was replayed.
    pub(super) ledger: Ledger,
    pub(super) signed: SignedEntries,
    /// What the gate pinned, or would pin if it closed now.
    pub(super) pinned: Option<PinnedTerms>,
    pub(super) auction: Option<Auction>,
    pub(super) continuous: Option<Continuous>,
    pub(super) orders: Map<OrderId, OrderUsed>,
    intervals: SettledIntervals,
    /// The meter data of the initial settlement.
    pub(super) initial: Option<MeterData>,
    pub(super) settled: Option<SettledInterval>,
    /// The meter data of the final settlement, if it adjusted anything.
    pub(super) last: Option<MeterData>,
    pub(super) adjusted: Option<SettledInterval>,
    /// The inputs of the interval's settlements in the replay.
    replayed: Vec<SettlementRun>,
    /// The entry and reason, if the latest settlement was put on hold.
    held: Option<(u64, String)>,
    pub(super) issued: Option<Issued>,
    pub(super) deliveries: Map<(PointId, PointId), Delivery>,
}

/// The settlement run that produced this leaf, if it is a point's leaf for the interval.
fn run_of(leaf: &IndexedEntry, of: DeliveryInterval) -> Option<Run> {
    let Entry::Derived { fact, .. } = &leaf.entry else {
        return None;
    };
    match fact {
        Fact::PointSettled { interval, run, .. } | Fact::PointAdjusted { interval, run, .. } => {
            (*interval == of).then_some(*run)
        }
        _ => None,
    }
}

impl ExplanationInputs {
    /// Replays the log up to the interval's last run.
    pub(super) fn read_from(
        source: &dyn Source,
        of: PointId,
        interval: DeliveryInterval,
        shortcut: &mut Option<Ledger>,
    ) -> Result<ExplanationInputs, ExplainError> {
        let opening = Opening::read(source)?;
        if interval < opening.complete_from().orders {
            return Err(EntriesError::Cut.into());
        }

        let mut entries = opening.entries()?.peekable();
        let signed = SignedEntries::new(of, interval, &opening.ledger);

        let is_usable = |ledger: &Ledger| {
            ledger.state().clock().next_gate <= interval
                && ledger.size() > opening.ledger.size()
                && contains(source, &ledger.checkpoint())
        };
        let ledger = match shortcut.take().filter(is_usable) {
            Some(ledger) => ledger,
            None if opening.ledger.size() > 1 => opening.ledger,
            None => {
                Ledger::with_signatures(opening.ledger.genesis(), SignatureCheck::AlreadyVerified)
            }
        };

        let mut inputs = ExplanationInputs {
            of,
            interval,
            ledger,
            signed,
            pinned: None,
            auction: None,
            continuous: None,
            orders: Map::new(),
            intervals: SettledIntervals::default(),
            initial: None,
            settled: None,
            last: None,
            adjusted: None,
            replayed: Vec::new(),
            held: None,
            issued: None,
            deliveries: Map::new(),
        };

        while !inputs.is_over() && entries.peek().is_some() {
            let batch = next_batch(&mut entries)?;
            if batch[0].index < inputs.ledger.size() {
                inputs.scan(&batch)?;
                continue;
            }
            let gate = inputs.state().clock().next_gate;
            if shortcut.is_none() && gate.plus(DeliveryInterval::PER_DAY) > interval {
                *shortcut = Some(inputs.ledger.clone());
            }
            inputs.batch(&batch)?;
        }
        Ok(inputs)
    }

    /// The state after the last replayed batch.
    pub(super) fn state(&self) -> &State {
        self.ledger.state()
    }

    /// The replay's inputs to the settlement that these leaves record.
    pub(super) fn replayed(&self, settled: &SettledInterval) -> Option<&SettlementRun> {
        let adjusted = self.adjusted.as_ref();
        let is_final = adjusted.is_some_and(|it| it.entry == settled.entry);
        let run = if is_final { Run::Final } else { Run::Initial };
        self.replayed.iter().find(|it| it.run == run)
    }

    /// The error to report if the point, whose first interval is `from`, has no settlement.
    pub(super) fn unsettled_error(&self, from: DeliveryInterval) -> ExplainError {
        let point = self.of;
        let interval = self.interval;
        match self.held.clone() {
            Some((entry, reason)) => ExplainError::Held {
                interval,
                entry,
                reason,
            },
            None => ExplainError::NotSettled {
                point,
                interval,
                from,
            },
        }
    }

    /// Whether later entries can no longer affect the explanation.
    fn is_over(&self) -> bool {
        let state = self.state();
        self.interval < state.clock().next_settlement
            && state.standing(self.interval) != Standing::Provisional
            && state.registry.points().contains(&self.of)
    }

    fn batch(&mut self, batch: &[IndexedEntry]) -> Result<(), ExplainError> {
        // Scheduled work precedes a batch's events, so gates and settlements use the prior state.
        if self.interval >= self.state().clock().next_gate {
            self.pinned = self.signed.terms_at_gate(self.state());
        }

        let adjusts = |leaf: &IndexedEntry| match &leaf.entry {
            Entry::Derived {
                fact: Fact::IntervalAdjusted { interval, .. },
                ..
            } => *interval == self.interval,
            _ => false,
        };
        if self.state().rules_at(self.interval).is_billing() && batch.iter().any(adjusts) {
            self.pinned = self.signed.repriced(self.state(), self.pinned);
        }

        let mut runs = batch
            .iter()
            .filter_map(|leaf| Some((leaf.index, run_of(leaf, self.interval)?)));
        if let Some((entry, run)) = runs.next() {
            let seen = self.meter_data(run).ok_or(ExplainError::Malformed(entry))?;
            match run {
                Run::Initial => self.initial = Some(seen),
                Run::Final => self.last = Some(seen),
            }
        }

        let first = batch.first().map_or(0, |first| first.index);
        let replayed = self
            .ledger
            .replay_settlements(batch.iter().map(|leaf| &leaf.entry));
        let (_, runs) = replayed.map_err(|_| ExplainError::Malformed(first))?;
        self.replayed
            .extend(runs.into_iter().filter(|it| it.interval == self.interval));
        self.scan(batch)
    }

    /// Notes the relevant entries of a batch that the ledger already contains.
    fn scan(&mut self, batch: &[IndexedEntry]) -> Result<(), ExplainError> {
        for leaf in batch {
            match &leaf.entry {
                Entry::Event { signed, outcome } => {
                    let event = SignedEvent::parse(signed);
                    let event = event.map_err(|_| ExplainError::Malformed(leaf.index))?;
                    self.order_event(leaf.index, event.body(), outcome);
                    let state = self.ledger.state();
                    self.signed.event(leaf.index, event.body(), outcome, state);
                }
                Entry::Derived { fact, .. } => self.fact(leaf, fact)?,
                _ => {}
            }
        }
        Ok(())
    }

    fn fact(&mut self, leaf: &IndexedEntry, fact: &Fact) -> Result<(), ExplainError> {
        match fact {
            Fact::PointSettled { interval, .. }
            | Fact::PointAdjusted { interval, .. }
            | Fact::Billing(BillingFact::Supplied { interval, .. })
            | Fact::IntervalSettled { interval, .. }
            | Fact::IntervalAdjusted { interval, .. }
                if *interval == self.interval =>
            {
                let complete = self.intervals.entry(leaf);
                match fact {
                    Fact::IntervalSettled { .. } => self.settled = complete,
                    Fact::IntervalAdjusted { .. } => self.adjusted = complete,
                    _ => {}
                }
            }
            Fact::SettlementHeld { interval, reason }
            | Fact::RunHeld {
                interval, reason, ..
            } if *interval == self.interval => self.held = Some((leaf.index, reason.clone())),
            _ => {
                self.gate_fact(leaf.index, fact)?;
                self.certificates(leaf.index, fact);
            }
        }
        Ok(())
    }
}
