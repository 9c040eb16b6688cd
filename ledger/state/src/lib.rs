//! The state of a park: a pure function of its log.
//!
//! All rows are stored in a [`rows::table::Table`], so that the state root commits to them. Each
//! part of the state has its own module. Its rules are methods that validate everything before they
//! change anything, and that fail with a [`Rejection`].
//!
//! # Layout
//!
//! * how a batch becomes leaves, and who may sign what: [`ledger`]
//! * park time: [`clock`]; the work that falls due: `agenda`
//! * who and what is registered: [`registry`], [`browsers`]; what bounds trading: [`trading`]
//! * interval lifecycle: [`orders`] and [`joint`], then [`readings`], [`settlement`] and [`runs`];
//!   rule sets: [`rules`], [`fairness`], [`billing`]. Modules named `legacy` hold what
//!   applies only to intervals before the billing rules
//! * settlement results: [`accounts`], [`journal`], [`months`], [`certificates`]
//! * other parks' checkpoints and evidence of double-signing: [`foreign`], [`convictions`]
//! * row storage, hashing and serialization: [`rows`], [`snapshot`]
//!
//! # What this crate does not do
//!
//! It has no clock, no random numbers and no network, and it decides no order of events: time and
//! order come in with the batch.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod accounts;
mod agenda;
pub mod billing;
pub mod browsers;
pub mod certificates;
pub mod clock;
pub mod convictions;
pub mod fairness;
pub mod foreign;
mod identifiers;
pub mod joint;
pub mod journal;
pub mod ledger;
mod metering;
pub mod months;
mod offices;
pub mod orders;
pub mod outcomes;
pub mod readings;
pub mod registry;
mod retention;
pub mod rows;
pub mod rules;
pub mod runs;
pub mod settlement;
pub mod snapshot;
mod sound;
pub mod trading;

use accounts::Accounts;
use billing::Billing;
use browsers::Browsers;
use certificates::Certificates;
use clock::Clock;
use convictions::Convictions;
use fairness::Fairness;
use foreign::ForeignLogs;
use joint::Joint;
use months::Months;
use orders::Orders;
use readings::Readings;
use registry::Registry;
use rows::table::Table;
use rows::trie::Trie;
use rows::{Part as _, RowError, Rows, parts};
use runs::Runs;
use settlement::Pins;
use std::collections::BTreeMap;
use trading::Trading;
use wattle_formats::derived::Fact;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::identifier::{IdentifierKind, IdentifierPeriod};
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_formats::rejection::Rejection;

/// Derived facts, each with the participant it concerns, or `None` for the park.
pub(crate) type Facts = Vec<(Option<ParticipantId>, Fact)>;

/// Numbers of the tables: the first byte of a record's key in the trie. Never reused.
pub mod table_number {
    #![allow(missing_docs)]
    pub const CLOCK: u8 = 0;
    pub const PARTICIPANTS: u8 = 1;
    pub const POINTS: u8 = 2;
    pub const METERS: u8 = 3;
    pub const KEYS: u8 = 4;
    pub const TARIFFS: u8 = 5;
    pub const TERMS: u8 = 6;
    pub(crate) const FACTORS: u8 = 7;
    pub(crate) const INSTRUCTIONS: u8 = 8;
    pub const ACCOUNTS: u8 = 9;
    pub const ORDERS: u8 = 10;
    pub(crate) const POSITIONS: u8 = 11;
    pub const READINGS: u8 = 12;
    pub(crate) const PARK_PINS: u8 = 13;
    pub const POINT_PINS: u8 = 14;
    pub const CERTIFICATES: u8 = 15;
    pub const OUTCOMES: u8 = 16;
    pub(crate) const FINAL_RUN: u8 = 17;
    pub(crate) const SETTLED_INPUTS: u8 = 18;
    pub(crate) const CORRECTED: u8 = 19;
    pub(crate) const FROZEN_KEYS: u8 = 20;
    pub(crate) const ORDER_MINIMUMS: u8 = 21;
    pub(crate) const AFFILIATES: u8 = 22;
    pub(crate) const HALTS: u8 = 23;
    pub(crate) const PRICE_BOUNDS: u8 = 24;
    pub(crate) const REGISTER_BREAKS: u8 = 25;
    pub(crate) const POINT_ENDS: u8 = 26;
    pub(crate) const METER_POINTS: u8 = 27;
    pub(crate) const DELEGATIONS: u8 = 30;
    pub(crate) const DELEGATION_USES: u8 = 31;
    pub(crate) const PRICE_INDEX: u8 = 32;
    pub(crate) const DAY_TURNOVERS: u8 = 33;
    pub(crate) const SCHEDULES: u8 = 34;
    pub(crate) const MARKET_MODES: u8 = 35;
    pub(crate) const ARRIVALS: u8 = 36;
    pub(crate) const SESSIONS: u8 = 37;
    pub(crate) const JOINT_COURSE: u8 = 40;
    pub(crate) const BUNDLES: u8 = 41;
    pub(crate) const CERTIFICATE_COURSE: u8 = 45;
    pub(crate) const CERTIFICATE_LIVES: u8 = 46;
    pub(crate) const CERTIFICATE_HOLDINGS: u8 = 47;
    pub(crate) const UNCLAIMED_USE: u8 = 48;
    pub(crate) const CERTIFICATE_POLICIES: u8 = 49;
    pub(crate) const STORAGE_LOTS: u8 = 50;
    pub(crate) const OPEN_MONTHS: u8 = 51;
    pub(crate) const ROLLED_UP_MONTHS: u8 = 52;
    pub(crate) const EXTERNAL_CERTIFICATES: u8 = 53;
    pub(crate) const BOUNDARY_METERS: u8 = 55;
    pub const MONTH_TERMS: u8 = 56;
    pub(crate) const MONTH_CLOSE: u8 = 57;
    pub(crate) const DEMANDS: u8 = 58;
    pub(crate) const MONTH_ACCOUNTS: u8 = 59;
    pub(crate) const PARK_MONTHS: u8 = 60;
    pub(crate) const CLOSED_MONTHS: u8 = 61;
    pub(crate) const INVOICES: u8 = 62;
    pub(crate) const DEFAULTERS: u8 = 63;
    pub(crate) const DEFAULT_COVERS: u8 = 64;
    pub(crate) const REGISTERED_NODES: u8 = 65;
    pub(crate) const NODE_STANDINGS: u8 = 66;
    pub(crate) const MEMBERSHIP: u8 = 67;
    pub(crate) const FOLLOWED_LOGS: u8 = 68;
    pub(crate) const FOREIGN_CHECKPOINTS: u8 = 69;
    pub(crate) const CONTRADICTIONS: u8 = 70;
    pub(crate) const CONVICTED_KEYS: u8 = 71;
    pub(crate) const CONVICTED_NODES: u8 = 72;
    pub(crate) const KEYS_FROZEN_BY_EVIDENCE: u8 = 73;
    pub(crate) const FAIRNESS: u8 = 74;
    pub(crate) const GAPS_SETTLED: u8 = 75;
    pub(crate) const GAP_ENERGIES: u8 = 76;
    pub(crate) const ADVANCES: u8 = 77;
    pub(crate) const EXCUSES: u8 = 78;
    pub const CALENDARS: u8 = 79;
    pub(crate) const CALENDAR_TARIFFS: u8 = 80;
    pub(crate) const SPOT_TERMS: u8 = 81;
    pub(crate) const SPOT_PRICES: u8 = 82;
    pub(crate) const PRICE_COVERS: u8 = 83;
    pub(crate) const CAPACITY_PRICES: u8 = 84;
    pub(crate) const CONTRACTS: u8 = 85;
    pub(crate) const TRACE_TERMS: u8 = 86;
    pub(crate) const GRID_TERMS: u8 = 87;
    pub(crate) const GRID_LINES: u8 = 88;
    pub(crate) const GRID_USES: u8 = 89;
    pub(crate) const RESALES: u8 = 90;
    pub(crate) const RESALE_PARTS: u8 = 91;
    pub(crate) const BILLING: u8 = 92;
    pub(crate) const METER_SETUPS: u8 = 93;
    pub(crate) const BILLING_READS: u8 = 94;
    pub(crate) const INTERVAL_ENERGIES: u8 = 95;
    pub(crate) const REVISED: u8 = 96;
    pub(crate) const USAGE_RATES: u8 = 97;
    pub(crate) const ENTERED_DEMANDS: u8 = 98;
    pub(crate) const FINAL_ENERGIES: u8 = 99;
    pub(crate) const BILLED_ENERGIES: u8 = 100;
    pub(crate) const RESOLD_TRUE_UPS: u8 = 101;
    pub(crate) const CLIPPED_USE: u8 = 102;
    pub(crate) const MONTH_LOCK: u8 = 103;
    pub(crate) const CLOSING_REGISTERS: u8 = 104;
    pub(crate) const APPROVAL_DEADLINES: u8 = 105;
    pub(crate) const OPEN_UTILITY_BILLS: u8 = 106;
    pub(crate) const SUB_METER_SUMS: u8 = 107;
    pub(crate) const SCALED_USE: u8 = 108;
    pub(crate) const AWAITING_TRUE_UP: u8 = 109;
    pub(crate) const BILL_LINES: u8 = 110;
    pub(crate) const OPEN_INCOME: u8 = 111;
    pub(crate) const PENDING_NOTES: u8 = 112;
    pub(crate) const SUPPLY_CONTRACTS: u8 = 113;
    pub(crate) const BILLING_TERMS: u8 = 114;
    pub(crate) const UNMOVED_CERTIFICATES: u8 = 115;
    pub(crate) const CLAIMABLE_USE: u8 = 116;
    pub(crate) const LEASE_RULES: u8 = 117;
    pub(crate) const LEASES: u8 = 118;
    pub(crate) const RESOLD_ENERGIES: u8 = 119;
    pub(crate) const RECENT_DEPOSITS: u8 = 120;
    pub(crate) const SUPPLY_REVISIONS: u8 = 121;
    pub(crate) const SUPERSEDED_SUPPLIES: u8 = 122;
    pub(crate) const LATE_CONNECTIONS: u8 = 123;
    pub(crate) const INCLUSIVE_FROM: u8 = 124;
    pub(crate) const REGISTERS_FROM: u8 = 125;
    pub(crate) const UNSEPARATED_POINTS: u8 = 126;
    pub const EDITION: u8 = 130;
    pub(crate) const RECOVERY_RECORDS: u8 = 131;
    pub(crate) const KEPT_SEQUENCES: u8 = 132;
    pub(crate) const BROWSER_KEYS: u8 = 133;
    pub(crate) const BROWSER_TOTALS: u8 = 134;
    pub(crate) const UNCONFIRMED_DEPOSITS: u8 = 135;
    pub(crate) const IDENTIFIERS: u8 = 136;
    pub(crate) const UNCONFIRMED_NOTES: u8 = 137;
    pub(crate) const BROWSER_NOTE_TOTAL: u8 = 138;
    pub(crate) const NOTE_LIMITS_FROM: u8 = 139;
    pub(crate) const READING_RULES: u8 = 140;
    pub(crate) const FIRST_UNBILLED: u8 = 141;
    pub(crate) const METER_PERIODS: u8 = 142;
    pub(crate) const PERIODIC_POINTS: u8 = 143;
    pub(crate) const POOL_BOUND: u8 = 144;
    pub(crate) const REPRICED_BANDS: u8 = 145;
    pub const READING_PERIODS: u8 = 146;
    pub(crate) const SOLAR_SHARING_FROM: u8 = 147;
    pub(crate) const FEED_IN_PRICES: u8 = 148;
    pub(crate) const SOLAR_PINS: u8 = 149;
}

/// The replicated state of a park.
#[derive(Debug, Clone)]
pub struct State {
    /// Park time, the Raft term and the next scheduled work.
    pub clock: Table<(), Clock>,
    /// Who and what is registered, and the prices in force.
    pub registry: Registry,
    /// Account balances, collateral and credit limits.
    pub accounts: Accounts,
    /// Open orders and forward positions.
    pub orders: Orders,
    /// Block orders and the progress of the day-ahead auctions.
    pub joint: Joint,
    /// The registrar's rules on trading.
    pub trading: Trading,
    /// Meter readings and estimates.
    pub readings: Readings,
    /// Terms pinned at gate closure.
    pub pins: Pins,
    /// Certificates of origin.
    pub certificates: Certificates,
    /// The progress and stored inputs of final settlement.
    pub runs: Runs,
    /// The first interval under the fairness rules.
    pub fairness: Fairness,
    /// Meter attributes, billing reads and true-ups.
    pub billing: Billing,
    /// Running totals of open months, and invoices of closed ones.
    pub months: Months,
    /// Logs that the park follows.
    pub foreign: ForeignLogs,
    /// Keys and nodes proven to have double-signed.
    pub convictions: Convictions,
    /// The outcomes of each key's latest events.
    pub outcomes: outcomes::Outcomes,
    /// Browser keys and unconfirmed deposits.
    pub browsers: Browsers,
    identifiers: Table<(MeterId, IdentifierKind), Vec<IdentifierPeriod>>,
    trie: Trie,
}

parts!(State {
    clock, registry, accounts, orders, joint, trading, readings, pins, certificates, runs,
    fairness, billing, months, foreign, convictions, outcomes, browsers, identifiers
} beside { trie });

impl State {
    /// The initial state, after the genesis leaf.
    pub fn found(genesis: &Genesis) -> State {
        let mut clock = Table::new(table_number::CLOCK);
        clock.insert((), Clock::found(genesis));
        let mut state = State {
            clock,
            registry: Registry::found(genesis),
            accounts: Accounts::found(),
            orders: Orders::default(),
            joint: Joint::default(),
            trading: Trading::default(),
            readings: Readings::default(),
            pins: Pins::default(),
            certificates: Certificates::default(),
            runs: Runs::default(),
            fairness: Fairness::default(),
            billing: Billing::default(),
            months: Months::default(),
            foreign: ForeignLogs::default(),
            convictions: Convictions::default(),
            outcomes: outcomes::Outcomes::default(),
            browsers: Browsers::default(),
            identifiers: Table::new(table_number::IDENTIFIERS),
            trie: Trie::default(),
        };
        state.activate_founding(genesis);
        state
    }

    /// The clock's row.
    pub fn clock(&self) -> &Clock {
        clock::row(&self.clock)
    }

    /// Mutable access to the clock's row.
    pub(crate) fn clock_mut(&mut self) -> &mut Clock {
        self.clock
            .get_mut(&())
            .expect("the clock has had its row since the genesis")
    }

    /// The state root. Only rows changed since the last call are rehashed.
    pub fn root(&mut self) -> Hash {
        let mut trie = std::mem::take(&mut self.trie);
        let mut tables = Vec::new();
        self.tables_mut(&mut tables);
        for table in tables {
            table.commit(&mut trie);
        }
        self.trie = trie;
        self.trie.root()
    }

    /// The state root as recorded in a seal that is the log's last leaf. Its leaf count excludes
    /// the seal itself.
    pub fn root_in_seal(&mut self) -> Hash {
        let leaves = self.clock().leaves;
        self.clock_mut().leaves = leaves.saturating_sub(1);
        let root = self.root();
        self.clock_mut().leaves = leaves;
        root
    }

    /// All tables by number, which is their order in a snapshot.
    pub fn by_number(&self) -> BTreeMap<u8, &dyn Rows> {
        rows::by_number(self)
    }

    /// An empty state into which a snapshot's rows can be loaded.
    pub(crate) fn without_rows(genesis: &Genesis) -> State {
        let mut state = State::found(genesis);
        let mut tables = Vec::new();
        state.tables_mut(&mut tables);
        for table in tables {
            table.clear();
        }
        state
    }

    /// Loads rows, each given as an encoded key and value.
    ///
    /// # Errors
    /// The [`RowError`] of the first invalid row.
    pub(crate) fn load<'a>(
        &mut self,
        rows: impl Iterator<Item = (&'a [u8], &'a [u8])>,
    ) -> Result<(), RowError> {
        let mut trie = std::mem::take(&mut self.trie);
        let loaded = rows::load(self, &mut trie, rows);
        self.trie = trie;
        loaded
    }

    /// Finishes a restore: checks the invariants of the loaded rows and rebuilds the indexes.
    ///
    /// # Errors
    /// [`RowError::Missing`] and [`RowError::Unsound`].
    pub(crate) fn complete(&mut self) -> Result<(), RowError> {
        if self.clock.get(&()).is_none() {
            return Err(RowError::Missing("a clock"));
        }
        self.check_sound()?;
        self.orders.index();
        self.trading.affiliates.index();
        self.readings.index(&self.registry);
        Ok(())
    }
}

fn ensure(holds: bool, otherwise: Rejection) -> Result<(), Rejection> {
    holds.then_some(()).ok_or(otherwise)
}
