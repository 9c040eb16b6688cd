//! Recomputes an export's settlements under hypothetical terms, without changing the ledger.
//!
//! Readings and certificate rules stay the same, while prices, the pool or the trades change. The
//! log is replayed, and each interval's last settlement supplies its inputs ([`SettlementRun`]).
//! The replay must reproduce the log, so no result relies on inputs that the ledger did not use.

use crate::opening::next_batch;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use thiserror::Error;
use wattle_formats::derived::{Fact, Standing};
use wattle_formats::entry::Entry;
use wattle_formats::export::{Entries, EntriesError, IndexedEntry, Progress, Source};
use wattle_formats::genesis::Genesis;
use wattle_formats::holders::Holders;
use wattle_formats::registration::ParticipantId;
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::{
    Account, ForwardPosition, ParkTerms, PointInput, Settlement, SettlementError,
};
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::{Price, WattHours};
use wattle_state::State;
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_state::settlement::SettlementRun;

/// The retail prices of the scenario.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum Retail {
    /// Each point's own, as pinned.
    #[default]
    Pinned,
    /// One price for every point at all times.
    Flat(Price),
    /// One tariff for every point.
    Tariff(Tariff),
    /// A tariff that depends on the kind of day, with the known calendars. Years without a calendar
    /// are priced by weekday.
    Calendar(CalendarTariff, Vec<Calendar>),
}

/// The scenario's changes to the recorded terms.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Change {
    /// Retail prices.
    pub retail: Retail,
    /// A different feed-in price.
    pub feed_in: Option<Price>,
    /// A different export price.
    pub export: Option<Price>,
    /// A different wheeling charge.
    pub wheeling: Option<Price>,
    /// Nobody takes part in the pool.
    pub no_pool: bool,
    /// Nobody has traded forward.
    pub no_forward: bool,
}

/// An inclusive range of intervals. `None` leaves that end unbounded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Period {
    /// The first.
    pub from: Option<DeliveryInterval>,
    /// The last.
    pub to: Option<DeliveryInterval>,
}

/// One account's actual and hypothetical totals, in nano-yuan.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct AccountComparison {
    /// The participant's name; empty for the park's accounts.
    pub name: String,
    /// As the ledger settled.
    pub settled: i128,
    /// As it would have been settled.
    pub what_if: i128,
    /// The grid-only baseline at the actual prices.
    pub grid_alone_settled: i128,
    /// The grid-only baseline at the scenario's prices.
    pub grid_alone_what_if: i128,
}

/// The comparison of actual and hypothetical settlements.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct WhatIf {
    /// The park's name.
    pub park: String,
    /// The park's local clock, minutes ahead of UTC.
    pub utc_offset_minutes: i16,
    /// The first interval that was settled again.
    pub first: Option<DeliveryInterval>,
    /// The last one.
    pub last: Option<DeliveryInterval>,
    /// How many there were.
    pub intervals: u64,
    /// How many of them were recomputed from an adjusted, final settlement.
    pub adjusted: u64,
    /// Intervals of the period that are on hold, and so have no settlement to recompute.
    pub held: BTreeSet<DeliveryInterval>,
    /// By participant.
    pub participants: BTreeMap<ParticipantId, AccountComparison>,
    /// The park's own accounts.
    pub park_accounts: BTreeMap<&'static str, AccountComparison>,
    /// The landlord's margin: the tenants' payments less the utility's bill.
    pub landlord: AccountComparison,
    /// What the park receives from the utility behind one connection, at its tenants' mean retail
    /// price. It is the sum of the participants and the landlord.
    pub utility: AccountComparison,
    /// Matched in the pool, as settled.
    pub pool_settled: i128,
    /// Matched in the pool, as it would have been.
    pub pool_what_if: i128,
    /// Need covered from within the park, as settled.
    pub received_settled: i128,
    /// Need covered from within the park, as it would have been.
    pub received_what_if: i128,
}

/// Why there is no answer.
#[derive(Debug, Error)]
pub enum WhatIfError {
    /// The export cannot be read.
    #[error(transparent)]
    Entries(#[from] EntriesError),
    /// The genesis does not decode.
    #[error("entry 0 is not a valid genesis record; export the ledger again")]
    Genesis,
    /// A settlement's leaves are not reproduced by settling again.
    #[error(
        "recomputing interval {interval} does not reproduce its recorded settlement: \
         {reason}; verify the export"
    )]
    NotReproduced {
        /// Which interval.
        interval: DeliveryInterval,
        /// The first difference.
        reason: String,
    },
    /// The log cannot be replayed from this entry on.
    #[error("replaying the log does not reproduce entry {0}; verify the export")]
    NotReplayed(u64),
    /// The changed interval cannot be settled.
    #[error("interval {interval} cannot be settled at these prices; try different prices")]
    Terms {
        /// Which interval.
        interval: DeliveryInterval,
        /// Why.
        #[source]
        source: SettlementError,
    },
}

/// Settles an export's intervals again under other terms.
///
/// # Errors
/// [`WhatIfError`].
pub fn what_if(
    source: &dyn Source,
    change: &Change,
    period: Period,
    progress: &mut dyn FnMut(Progress),
) -> Result<WhatIf, WhatIfError> {
    let entries = Entries::open(source)?;
    let of = entries.checkpoint().size();
    let mut entries = entries.peekable();
    let mut holders = Holders::default();

    let genesis = entries.next().ok_or(WhatIfError::Genesis)??.entry;
    holders.gather(&genesis);
    let mut ledger = founded(&genesis).ok_or(WhatIfError::Genesis)?;
    let mut answer = WhatIf {
        park: ledger.genesis().body().name.clone(),
        utc_offset_minutes: ledger.genesis().body().utc_offset_minutes,
        ..WhatIf::default()
    };

    // The intervals of the period whose initial settlement can still be replaced.
    let mut provisional = BTreeSet::new();
    while entries.peek().is_some() {
        let batch = next_batch(&mut entries)?;
        for entry in &batch {
            answer.count(&entry.entry, period);
            holders.gather(&entry.entry);
        }

        if !period.is_final(ledger.state()) {
            let runs = replay(&mut ledger, &batch)?;
            for run in runs.into_iter().filter(|it| period.contains(it.interval)) {
                if run.is_last {
                    provisional.remove(&run.interval);
                    answer.compare(run, change, ledger.state())?;
                } else {
                    provisional.insert(run.interval);
                }
            }
        }
        let done = batch.last().map_or(0, |it| it.index + 1);
        progress(Progress { done, of });
    }

    let state = ledger.state();
    for run in provisional
        .iter()
        .filter_map(|at| state.provisional_run(*at))
    {
        answer.compare(run, change, state)?;
    }

    for (id, name) in holders.participants() {
        let row = answer.participants.entry(id).or_default();
        name.clone_into(&mut row.name);
    }

    let utility = &mut answer.utility;
    let landlord = &mut answer.landlord;
    (utility.grid_alone_settled, utility.grid_alone_what_if) = (utility.settled, utility.what_if);
    *landlord = utility.clone();
    for row in answer.participants.values() {
        landlord.settled -= row.settled;
        landlord.what_if -= row.what_if;
        landlord.grid_alone_settled -= row.grid_alone_settled;
        landlord.grid_alone_what_if -= row.grid_alone_what_if;
    }

    Ok(answer)
}

fn founded(first: &Entry) -> Option<Ledger> {
    let Entry::Genesis(signed) = first else {
        return None;
    };
    let genesis = Genesis::parse(signed).ok()?;
    Some(Ledger::with_signatures(
        &genesis,
        SignatureCheck::AlreadyVerified,
    ))
}

/// Replays a batch, and returns its settlements if all its entries are reproduced.
fn replay(ledger: &mut Ledger, batch: &[IndexedEntry]) -> Result<Vec<SettlementRun>, WhatIfError> {
    let first = ledger.size();
    let (applied, runs) = ledger
        .replay_settlements(batch.iter().map(|it| &it.entry))
        .map_err(|_| WhatIfError::NotReplayed(first))?;

    let mut pairs = batch.iter().zip(&applied.leaves);
    if let Some((differing, _)) = pairs.find(|(it, leaf)| it.entry.encode() != **leaf) {
        let index = differing.index;
        if let Entry::Derived { fact, .. } = &differing.entry
            && let Some(interval) = fact.place().interval
        {
            let reason = format!("entry {index} differs");
            return Err(WhatIfError::NotReproduced { interval, reason });
        }
        return Err(WhatIfError::NotReplayed(index));
    }
    if batch.len() != applied.leaves.len() {
        return Err(WhatIfError::NotReplayed(first));
    }
    Ok(runs)
}

impl Period {
    /// Whether the last settlement of every interval has run.
    fn is_final(self, state: &State) -> bool {
        self.to.is_some_and(|to| {
            to < state.clock().next_settlement && state.standing(to) != Standing::Provisional
        })
    }

    /// Whether an interval is one of them.
    pub fn contains(self, interval: DeliveryInterval) -> bool {
        self.from.is_none_or(|from| from <= interval) && self.to.is_none_or(|to| interval <= to)
    }
}

impl Change {
    /// The park's prices in the scenario.
    fn park(&self, terms: &ParkTerms) -> ParkTerms {
        ParkTerms {
            feed_in: self.feed_in.unwrap_or(terms.feed_in),
            export: self.export.unwrap_or(terms.export),
            wheeling: self.wheeling.unwrap_or(terms.wheeling),
        }
    }

    fn apply(&self, input: &mut PointInput, interval: DeliveryInterval, utc_offset_minutes: i16) {
        match &self.retail {
            Retail::Pinned => {}
            Retail::Flat(price) => input.terms.retail = *price,
            Retail::Tariff(tariff) => {
                input.terms.retail = tariff.price(interval, utc_offset_minutes);
            }
            Retail::Calendar(tariff, calendars) => {
                let kind = DayKind::among(interval, utc_offset_minutes, calendars);
                input.terms.retail = tariff.price(interval, utc_offset_minutes, kind);
            }
        }
        if self.no_pool {
            input.terms.enrolled = false;
        }
        if self.no_forward {
            input.position = ForwardPosition::default();
        }
    }
}

impl WhatIf {
    /// Counts the period's intervals that are on hold or were adjusted.
    fn count(&mut self, entry: &Entry, period: Period) {
        let Entry::Derived { fact, .. } = entry else {
            return;
        };
        match fact {
            Fact::SettlementHeld { interval, .. } if period.contains(*interval) => {
                self.held.insert(*interval);
            }
            Fact::IntervalAdjusted { interval, .. } if period.contains(*interval) => {
                self.held.remove(interval);
                self.adjusted += 1;
            }
            _ => {}
        }
    }

    /// Adds an interval's actual and hypothetical settlements.
    fn compare(
        &mut self,
        mut run: SettlementRun,
        change: &Change,
        state: &State,
    ) -> Result<(), WhatIfError> {
        let interval = run.interval;
        let mut deliveries = run.deliveries();
        let before = run.settle(&deliveries).map_err(|error| {
            let reason = error.to_string();
            WhatIfError::NotReproduced { interval, reason }
        })?;
        // The utility pays the configured feed-in price, whatever caps it inside the park.
        self.utility.settled += utility_credit(&before, &run.points, &run.uncapped);

        for input in run.points.values_mut() {
            change.apply(input, interval, self.utc_offset_minutes);
        }
        let uncapped = change.park(&run.uncapped);
        let retail = run.points.values().map(|input| input.terms.retail);
        run.park = state.pinned_prices(interval, uncapped, retail);
        // Like forward trades, contract deliveries keep their quantity and price.
        deliveries.retain(|_| !change.no_forward);

        let after = run.settle(&deliveries);
        let after = after.map_err(|source| WhatIfError::Terms { interval, source })?;
        self.utility.what_if += utility_credit(&after, &run.points, &uncapped);

        self.intervals += 1;
        self.first = Some(self.first.map_or(interval, |first| first.min(interval)));
        self.last = Some(self.last.map_or(interval, |last| last.max(interval)));
        self.add(&before, &after, state);
        Ok(())
    }

    fn add(&mut self, before: &Settlement, after: &Settlement, state: &State) {
        self.pool_settled += i128::from(before.pool_volume.0);
        self.pool_what_if += i128::from(after.pool_volume.0);
        self.received_settled += received(before);
        self.received_what_if += received(after);

        let owner = |point: &PointId| {
            let registered = state.registry.points().get(point);
            registered.map(|it| it.participant).unwrap_or_default()
        };
        for (point, line) in &before.points {
            let row = self.participants.entry(owner(point)).or_default();
            row.settled += i128::from(line.credit.0);
            row.grid_alone_settled += i128::from(line.grid_alone.0);
        }
        for (point, line) in &after.points {
            let row = self.participants.entry(owner(point)).or_default();
            row.what_if += i128::from(line.credit.0);
            row.grid_alone_what_if += i128::from(line.grid_alone.0);
        }
        for (settlement, is_after) in [(before, false), (after, true)] {
            for posting in &settlement.postings {
                let Some(name) = account_name(posting.account) else {
                    continue;
                };
                let row = self.park_accounts.entry(name).or_default();
                let sum = if is_after {
                    &mut row.what_if
                } else {
                    &mut row.settled
                };
                *sum += i128::from(posting.amount.0);
            }
        }
    }
}

/// The value of the net flow through the park's connection. Imports are negative.
fn utility_credit(settlement: &Settlement, inputs: &Points<PointInput>, terms: &ParkTerms) -> i128 {
    let mut need = 0;
    let mut cost = 0;
    let mut surplus = 0;
    for (line, input) in settlement.points.values().zip(inputs.values()) {
        need += i128::from(line.need.0);
        cost += i128::from(line.need.0) * i128::from(input.terms.retail.0);
        surplus += i128::from(line.surplus.0);
    }
    if need > surplus {
        -cost * (need - surplus) / need
    } else {
        (surplus - need) * i128::from(terms.feed_in.0)
    }
}

fn received(settlement: &Settlement) -> i128 {
    let lines = settlement.points.values();
    lines
        .map(|line| line.received)
        .map(|WattHours(received)| i128::from(received))
        .sum()
}

fn account_name(account: Account) -> Option<&'static str> {
    match account {
        Account::Point(_) => None,
        Account::Clearing => Some("clearing"),
        Account::Grid => Some("grid"),
        Account::Balancing => Some("balancing"),
        Account::Network => Some("network"),
    }
}
