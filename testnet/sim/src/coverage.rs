//! What runs have exercised. Actions and rule sets are counted in the committed log.

use crate::kind::Kind;
use std::fmt;
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::RuleSet;
use wattle_ordered::Map;

/// Counts for one run, or the sum of several.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Coverage {
    /// Runs counted.
    pub runs: u64,
    /// Runs founded as the default park.
    pub default_parks: u64,
    /// Runs that ended without any rule set.
    pub without_rules: u64,
    /// Rule sets activated after the park's first settlement.
    pub activated_mid_run: u64,
    /// Months whose final settlement was completed.
    pub months_final: u64,
    /// Months closed with invoices.
    pub months_invoiced: u64,
    /// Crashes of a node that had finalized some but not all intervals of a month.
    pub crashes_in_final_settlement: u64,
    /// Crashes among the outputs of the batch that issues a month's invoices.
    pub crashes_in_month_close: u64,
    /// Writes that waited for a slow or hung disk.
    pub slow_syncs: u64,
    /// Times that a process was paused.
    pub pauses: u64,
    /// Outages in which a node missed about a thousand terms or more.
    pub long_outages: u64,
    /// Runs in which the park kept committing after it had lost all the nodes that it could spare.
    pub minorities_lost: u64,
    /// Catch-ups that continued from saved progress after a restart.
    pub resumed_catch_ups: u64,
    accepted: Map<Kind, u64>,
    rules: Map<RuleSet, u64>,
}

impl Coverage {
    /// Events of this kind in which the ledger accepted at least one item.
    pub fn accepted(&self, kind: Kind) -> u64 {
        self.accepted.get(&kind).copied().unwrap_or(0)
    }

    /// Kinds that the ledger never accepted.
    pub fn missing(&self) -> Vec<Kind> {
        let all = Kind::ALL.iter().copied();
        all.filter(|kind| self.accepted(*kind) == 0).collect()
    }

    /// Runs that had the rule set in their genesis or activated it.
    pub fn runs_with(&self, set: RuleSet) -> u64 {
        self.rules.get(&set).copied().unwrap_or(0)
    }

    /// Adds the counts of other runs.
    pub fn merge(&mut self, other: &Coverage) {
        self.runs += other.runs;
        self.default_parks += other.default_parks;
        self.without_rules += other.without_rules;
        self.activated_mid_run += other.activated_mid_run;
        self.months_final += other.months_final;
        self.months_invoiced += other.months_invoiced;
        self.crashes_in_final_settlement += other.crashes_in_final_settlement;
        self.crashes_in_month_close += other.crashes_in_month_close;
        self.slow_syncs += other.slow_syncs;
        self.pauses += other.pauses;
        self.long_outages += other.long_outages;
        self.minorities_lost += other.minorities_lost;
        self.resumed_catch_ups += other.resumed_catch_ups;
        for (kind, count) in &other.accepted {
            *self.accepted.entry(*kind).or_default() += count;
        }
        for (set, count) in &other.rules {
            *self.rules.entry(*set).or_default() += count;
        }
    }

    /// Completes the counts of a single run from its final log.
    pub(crate) fn count_log(&mut self, genesis: &Genesis, leaves: &[Vec<u8>]) {
        self.runs = 1;
        self.rules
            .extend(genesis.rules().iter().map(|set| (*set, 1)));
        let mut has_settled = false;
        for leaf in leaves {
            match Entry::decode(leaf) {
                Ok(Entry::Event { signed, outcome }) if outcome.contains(&0) => {
                    if let Ok(event) = SignedEvent::parse(&signed) {
                        self.count_action(&event.body().action, has_settled);
                    }
                }
                Ok(Entry::Derived { fact, .. }) => match fact {
                    Fact::IntervalSettled { .. } => has_settled = true,
                    Fact::MonthClosed { .. } => self.months_final += 1,
                    Fact::MonthBalanced { invoices: 1.., .. } => self.months_invoiced += 1,
                    _ => {}
                },
                _ => {}
            }
        }
        self.without_rules = u64::from(self.rules.is_empty());
    }

    fn count_action(&mut self, action: &Action, has_settled: bool) {
        if let Some(kind) = Kind::of(action) {
            *self.accepted.entry(kind).or_default() += 1;
        }
        if let Action::ActivateRules { rules, .. } = action {
            self.rules.insert(*rules, 1);
            self.activated_mid_run += u64::from(has_settled);
        }
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "accepted events:")?;
        for row in Kind::ALL.chunks(3) {
            for kind in row {
                write!(
                    out,
                    "  {:<23}{:>7}",
                    format!("{kind:?}"),
                    self.accepted(*kind)
                )?;
            }
            writeln!(out)?;
        }
        writeln!(out, "seeds per rule set:")?;
        for set in RuleSet::ALL {
            let name = format!("{set:?}");
            let on = self.runs_with(set);
            writeln!(out, "  {name:<23}{on:>7} on{:>7} off", self.runs - on)?;
        }
        writeln!(
            out,
            "parks: {} default, {} without rule sets, {} activations mid-run",
            self.default_parks, self.without_rules, self.activated_mid_run
        )?;
        writeln!(
            out,
            "months: {} final, {} invoiced, {} crashes in final settlement, {} in month close",
            self.months_final,
            self.months_invoiced,
            self.crashes_in_final_settlement,
            self.crashes_in_month_close
        )?;
        writeln!(
            out,
            "faults: {} slow syncs, {} pauses, {} long outages, {} minorities lost, {} catch-ups \
             resumed",
            self.slow_syncs,
            self.pauses,
            self.long_outages,
            self.minorities_lost,
            self.resumed_catch_ups
        )?;
        let runs = self.runs;
        let kinds = Kind::ALL.len();
        let accepted = self.accepted.len();
        write!(
            out,
            "coverage: {runs} seeds, {accepted} of {kinds} kinds of action accepted"
        )
    }
}
