//! Reduces a park's entries to the figures and assets that a region publishes.
//!
//! The result depends only on the log, never on where it was split. Point-level data is kept until
//! its month is final, because final settlement changes the green allocation of every later
//! interval through the batteries.

mod assets;
pub(crate) mod checks;
pub(crate) mod figures;
mod month;
mod readings;

use std::collections::BTreeMap;
use std::io;

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_analysis::green_use::Use;
use wattle_analysis::over_issued::OverIssued;
use wattle_defaults::published::table_month;
use wattle_formats::batch::SignedHeader;
use wattle_formats::books::narrow;
use wattle_formats::books::{Booking, Observed, ParkFigures, Reconciliation, Withheld};
use wattle_formats::certificate::{CancelPurpose, CertificateFact};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::genesis::Genesis;
use wattle_formats::identifier::IdentifierHistory;
use wattle_formats::keys::PublicKey;
use wattle_formats::log::tree::{Tree, leaf_hash};
use wattle_formats::metering::MeteringChange;
use wattle_formats::registration::{ParticipantId, Role, RuleSet};
use wattle_formats::yearly::{Purchases, YearlyInput};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::points::Points;
use wattle_market::trace::Stock;
use wattle_market::units::WattHours;
use wattle_office::records::reconcile_unapproved;
use wattle_state::State;
use wattle_state::ledger::Ledger;
use wattle_verify::collector::MonthCollector;

use assets::Assets;
use checks::{
    CHECKS, EXCESS, LATEST_MONTH, LatestMonth, MonthChecks, ParkChecks, ParkExcess, READ_MONTHS,
};
use figures::{
    ACCOUNTS, Accounts, Head, IMPORTS, Imports, Month, SUMMARY, Summary, Sums, pack, unpack,
};
use month::{Line, OpenMonth, Rules};
use readings::Punctuality;

/// The state that is carried from one verification of a park to the next.
#[derive(Debug, Default, Encode, Decode)]
pub struct Collector {
    tree: Tree,
    rules: Rules,
    /// The interval after the last initial settlement.
    settled_until: DeliveryInterval,
    open: BTreeMap<LocalMonth, OpenMonth>,
    /// Battery stocks at the start of the first open month.
    stocks: Points<Stock>,
    closed: Vec<Month>,
    /// Corrections, notes and certificate claims, which can follow a month's close.
    amendments: BTreeMap<LocalMonth, Sums>,
    over_issued: OverIssued,
    last_event: u64,
    last_correction: u64,
    /// The entry and quantity of each key's latest declarations.
    declared: BTreeMap<(u16, YearlyInput, PublicKey), (u64, i64)>,
    assets: Assets,
    /// The last day of the last closed month.
    last_day: OpenMonth,
    parts: Vec<(String, Vec<u8>)>,
    months: MonthCollector,
    identifiers: IdentifierHistory,
    punctuality: Punctuality,
    /// The interval of the latest batch.
    now: DeliveryInterval,
}

/// What a range of entries produced. All bytes are compressed.
#[derive(Debug)]
pub struct Increment {
    /// The input of [`Collector::resume`].
    pub carry: Vec<u8>,
    /// The parts that changed. Each replaces the earlier part with its name.
    pub parts: Vec<(String, Vec<u8>)>,
    /// The last settled day, excluding points whose meters are read monthly.
    pub recent: Estimated,
}

/// How much of a period was settled on estimates.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Estimated {
    /// Settled point-intervals.
    pub lines: u64,
    /// Those that are estimated although their readings are due.
    pub estimated_lines: u64,
}

impl Collector {
    /// Starts at entry 0.
    pub fn new() -> Collector {
        Collector::default()
    }

    /// Continues after an [`Increment`].
    ///
    /// # Errors
    /// If `carry` is damaged or has another format version.
    pub fn resume(carry: &[u8]) -> io::Result<Collector> {
        unpack(carry)
    }

    /// Applies the next verified entry and its encoding. Any other index is ignored.
    pub fn entry(&mut self, index: u64, bytes: &[u8], entry: &Entry) {
        if index != self.tree.size() {
            return;
        }
        self.tree.push(leaf_hash(bytes));
        match entry {
            Entry::Genesis(signed) => {
                if let Ok(genesis) = Genesis::parse(signed) {
                    self.rules = Rules::of(&genesis);
                }
            }
            Entry::Event { signed, outcome } if outcome.contains(&0) => {
                self.last_event = index;
                if let Ok(event) = SignedEvent::parse(signed) {
                    self.assets.event(event.body(), outcome);
                    self.action(event.body().author, &event.body().action);
                }
            }
            Entry::Batch { header, .. } => {
                if let Ok(header) = SignedHeader::parse(header) {
                    self.now = DeliveryInterval::containing(header.body().time);
                }
            }
            Entry::Derived {
                participant, fact, ..
            } => {
                self.over_issued.gather(*participant, fact);
                // A first entry is marked as counted, so that it is no correction.
                self.last_correction = self
                    .months
                    .books
                    .first_entry(fact)
                    .unwrap_or(self.last_correction);
                self.months.books.read(*participant, fact);
                self.assets.fact(fact, self.rules.offset);
                self.settlement(participant.unwrap_or_default(), fact);
                self.amendment(fact);
            }
            Entry::Seal { .. } => self.close_months(),
            _ => {}
        }
    }

    /// Totals everything up to the verified `ledger`.
    ///
    /// # Errors
    /// If the collected entries are not exactly those of `ledger`.
    pub fn finish(mut self, ledger: &Ledger) -> io::Result<Increment> {
        let head = self.head();
        let state = ledger.state();
        if head.root != ledger.root() {
            return Err(io::Error::other(
                "the collected entries differ from the verified log",
            ));
        }
        let mut parts = std::mem::take(&mut self.parts);
        let mut months = self.closed.clone();
        let mut stocks = self.stocks.clone();
        let mut assets = self.assets.clone();
        for (name, open) in &self.open {
            let (month, rows) = open.total(*name, head, &self.rules, &mut stocks);
            assets.add_curves(open, self.rules.offset);
            parts.push((name.to_string(), pack(&rows)));
            months.push(month);
        }
        months.retain(|month| month.sums.lines > 0);
        let mut changes = BTreeMap::<_, Vec<_>>::new();
        let mut imports = Imports::new();
        let mut accounts = Accounts::default();
        for change in self
            .months
            .books
            .restatements((DeliveryInterval(0), self.settled_until), self.rules.offset)
        {
            changes
                .entry(LocalMonth::of(change.first, self.rules.offset))
                .or_default()
                .push(change);
        }
        self.months.observe(state);
        let reconciled = self.months.reconcile(&table_month, None);
        let unexplained = self.months.unexplained_entries(state);
        for Month { name, sums, .. } in &mut months {
            sums.corrections += unexplained.values().filter(|month| *month == name).count() as i128;
            *sums += self.amendments.get(name).copied().unwrap_or_default();
            sums.reversed_wh = self.over_issued.within(*name..=*name);
            sums.restate(changes.get(name).map_or(&[], Vec::as_slice));

            let own = reconciled.iter().find(|it| it.month == *name);
            let figures = ParkFigures::of_month(own, Observed::Estimated(sums.park_use()), None);
            imports.insert(*name, figures.imported.map(|it| WattHours(narrow(it))));
            match figures.divide(sums.park_use(), []) {
                Some(park) => sums.set_park_use(park),
                None => _ = accounts.withheld.insert(*name, Withheld::GreenEnergy),
            }
        }
        accounts.factor_mg = reconciled.last().and_then(Reconciliation::factor_mg);
        parts.push((IMPORTS.to_owned(), pack(&imports)));
        parts.push((ACCOUNTS.to_owned(), pack(&accounts)));
        parts.extend(self.reconciled_parts(reconciled, ledger));
        let (assets, inventory) = assets.list(state, self.identifiers.retractions());
        let summary = Summary {
            ledger: ledger.genesis().park(),
            head,
            offset: self.rules.offset,
            settled_until: self.settled_until,
            months,
            declared: self.park_declarations(state),
            assets,
            inventory,
        };
        parts.push((SUMMARY.to_owned(), pack(&summary)));
        Ok(Increment {
            carry: pack(&self),
            parts,
            recent: self.recent(state),
        })
    }

    fn head(&self) -> Head {
        Head {
            tree_size: self.tree.size(),
            root: self.tree.root(),
        }
    }

    /// The parts that hold the reconciliations.
    fn reconciled_parts(
        &self,
        mut months: Vec<Reconciliation>,
        ledger: &Ledger,
    ) -> [(String, Vec<u8>); 4] {
        let state = ledger.state();
        let participants = Vec::from_iter(
            state
                .registry
                .participants()
                .iter()
                .map(|(_, it)| it.clone()),
        );
        let judge = |months| reconcile_unapproved(ledger, &self.months.books, months);
        let overdue = self.months.overdue(state).map_or_default(judge);
        let excess = ParkExcess {
            drafted: overdue.iter().map(|it| it.month).collect(),
            months: months
                .iter()
                .chain(&overdue)
                .filter_map(|it| Some((it.month, it.overcharge.clone()?)))
                .collect(),
            participants: participants.clone(),
        };
        let read = Vec::from_iter(
            months
                .iter()
                .filter(|it| it.is_read_at_ends)
                .map(|it| it.month),
        );
        let checks = ParkChecks {
            open_from: self
                .rules
                .provisional_from
                .map(|at| LocalMonth::of(at, self.rules.offset)),
            months: months
                .iter()
                .map(|it| (it.month, MonthChecks::of(it)))
                .collect(),
            retractions: self.identifiers.retractions().to_vec(),
        };
        let latest = months.pop().map(|month| LatestMonth {
            month,
            participants,
        });
        let excess = serde_json::to_vec(&excess).expect("the months serialize");
        let latest = serde_json::to_vec(&latest).expect("a reconciliation serializes");
        [
            (CHECKS.to_owned(), pack(&checks)),
            (LATEST_MONTH.to_owned(), pack(&latest)),
            (EXCESS.to_owned(), pack(&excess)),
            (READ_MONTHS.to_owned(), pack(&read)),
        ]
    }

    fn action(&mut self, author: PublicKey, action: &Action) {
        self.months.books.read_action(author, action);
        self.identifiers.read((self.last_event, self.now), action);
        match action {
            Action::ActivateRules {
                rules: RuleSet::FinalRuns,
                from,
            } => self.rules.provisional_from = Some(*from),
            Action::SetTrace { from, terms } => {
                self.rules.traces.insert(*from, terms.clone());
            }
            Action::DeclareYearly {
                year,
                input,
                quantity,
                ..
            } => {
                self.declared
                    .insert((*year, *input, author), (self.last_event, *quantity));
            }
            _ => {}
        }
    }

    fn open_month(&mut self, interval: DeliveryInterval) -> &mut OpenMonth {
        self.settled_until = self.settled_until.max(interval.next());
        self.open
            .entry(LocalMonth::of(interval, self.rules.offset))
            .or_default()
    }

    fn settlement(&mut self, participant: ParticipantId, fact: &Fact) {
        if let Booking::Point(run) = Booking::of(fact) {
            self.punctuality.read(&run);
            let lines = self
                .open_month(run.interval)
                .lines
                .entry(run.interval)
                .or_default();
            lines.insert(run.point, Line::of(participant, run.line));
        }
        match fact {
            Fact::IntervalAdjusted { interval, .. } => {
                self.open_month(*interval).held.remove(interval);
            }
            Fact::SettlementHeld { interval, .. } | Fact::RunHeld { interval, .. } => {
                self.open_month(*interval).held.insert(*interval);
            }
            Fact::MonthClosed { last, .. } => {
                self.rules.provisional_from = Some(last.next());
                self.settled_until = self.settled_until.max(last.next());
            }
            _ => {}
        }
    }

    fn amended(&mut self, interval: DeliveryInterval) -> &mut Sums {
        self.amendments
            .entry(LocalMonth::of(interval, self.rules.offset))
            .or_default()
    }

    fn amendment(&mut self, fact: &Fact) {
        match fact {
            Fact::ReadingCorrected { interval, .. } => self.correction(self.last_event, *interval),
            Fact::MeteringCorrected(it) => {
                // Setting up a main meter ahead of its readings corrects nothing.
                let is_setup = it.point.is_none()
                    && it.first == it.last
                    && matches!(it.change, MeteringChange::Meter { .. });
                if !is_setup {
                    self.correction(it.event, it.first);
                }
            }
            Fact::Billing(BillingFact::Backdated(it)) => self.correction(it.event, it.first),
            Fact::Billing(BillingFact::NoteIssued(issued)) => {
                self.amendments.entry(issued.note.month).or_default().notes += 1;
            }
            Fact::Certificate(CertificateFact::Cancelled {
                certificate,
                quantity,
                purpose: CancelPurpose::Use(_),
            }) => {
                *self.amended(certificate.interval) +=
                    Use::purchased(0, 0, quantity.0.into(), 0).into();
            }
            _ => {}
        }
    }

    /// An event counts once, in the first month that it affects.
    fn correction(&mut self, event: u64, first: DeliveryInterval) {
        if std::mem::replace(&mut self.last_correction, event) != event {
            self.amended(first).corrections += 1;
        }
    }

    /// Drops the point-level data of months that can no longer be settled again.
    fn close_months(&mut self) {
        let mutable = self
            .rules
            .provisional_from
            .unwrap_or(self.settled_until)
            .min(self.settled_until);
        let first_open = LocalMonth::of(mutable, self.rules.offset);
        while let Some(entry) = self.open.first_entry().filter(|it| *it.key() < first_open) {
            let (name, mut open) = entry.remove_entry();
            let (mut month, rows) = open.total(name, self.head(), &self.rules, &mut self.stocks);
            month.is_final = open.held.is_empty();
            self.assets.add_curves(&open, self.rules.offset);
            self.parts.push((name.to_string(), pack(&rows)));
            self.closed.push(month);
            self.last_day.lines = open.lines.split_off(&self.recent_from());
        }
    }

    fn recent_from(&self) -> DeliveryInterval {
        self.settled_until.minus(DeliveryInterval::PER_DAY)
    }

    fn recent(&self, state: &State) -> Estimated {
        let last = self.settled_until.minus(1);
        let open_from = self.rules.provisional_from;
        let overdue = self.punctuality.overdue_after(state, last, open_from);
        let months = self.open.values().chain([&self.last_day]);
        let mut recent = Estimated::default();
        for (interval, lines) in months.flat_map(|month| month.lines.range(self.recent_from()..)) {
            for (point, line) in lines {
                if let Some(read_until) = overdue.get(point) {
                    recent.lines += 1;
                    recent.estimated_lines +=
                        u64::from(!line.energy.actual && interval > read_until);
                }
            }
        }
        recent
    }

    /// The registrar's latest declarations. The tenants' are private, and only their sum takes the
    /// place of a smaller total of purchases.
    fn park_declarations(&self, state: &State) -> BTreeMap<(u16, YearlyInput), i64> {
        let mut in_order: Vec<_> = self.declared.iter().collect();
        in_order.sort_by_key(|(_, (entry, _))| *entry);
        let mut latest = BTreeMap::new();
        for ((year, input, key), (_, quantity)) in in_order {
            let declarer = match state.registry.keys().get(key).map(|it| it.role) {
                Some(Role::Tenant(tenant)) => Some(tenant),
                _ => None,
            };
            latest.insert((*year, *input, declarer), *quantity);
        }

        let mut counted = BTreeMap::new();
        let mut years = BTreeMap::<u16, Purchases>::new();
        for ((year, input, declarer), quantity) in latest {
            years
                .entry(year)
                .or_default()
                .add(declarer, input, quantity);
            counted.extend(declarer.is_none().then_some(((year, input), quantity)));
        }
        for (year, purchases) in years.iter().filter(|(_, it)| it.is_by_tenants()) {
            for (kind, sum) in Purchases::KINDS.into_iter().zip(purchases.counted()) {
                counted.insert((*year, kind), narrow(sum));
            }
        }
        counted
    }
}
