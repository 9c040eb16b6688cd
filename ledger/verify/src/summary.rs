//! Energy and money totals of a log.
//!
//! They are computed from the leaves being verified, so they are valid only if verification passes.

mod months;
mod period;

use crate::collector::MonthCollector;
use crate::coverage::{CompleteFrom, Coverage};
use crate::replay::Leaf;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use wattle_formats::batch::SignedHeader;
use wattle_formats::bill::LineKind;
use wattle_formats::books::{
    Booking, Cause, ChargeKind, Energy, View, Withheld, movements, narrow, withheld_by,
};
use wattle_formats::derived::{BillingFact, BundleState, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::holders::Holders;
use wattle_formats::identifier::IdentifierHistory;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{CarbonFactor, NodeId, ParticipantId, Role};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::{Account, PostingKind};
use wattle_market::units::{Money, Price, WattHours};
use wattle_ordered::Map;
use wattle_state::ledger::Ledger;

/// Sums over a log. Energies in Wh, money in nano-yuan.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Summary {
    /// The park's name.
    pub park: String,
    /// The park's local clock, minutes ahead of UTC.
    pub utc_offset_minutes: i16,
    /// Leaves by kind.
    pub entries: BTreeMap<&'static str, u64>,
    /// Bytes of all leaves.
    pub leaf_bytes: u64,
    /// Signatures by authors and leaders.
    pub signatures: u64,
    /// Settled intervals.
    pub intervals: BTreeSet<DeliveryInterval>,
    /// Intervals whose settlement is on hold.
    pub held: BTreeSet<DeliveryInterval>,
    /// Intervals that final settlement adjusted.
    pub adjusted: BTreeSet<DeliveryInterval>,
    /// Local months, as year and month, all of whose intervals are final.
    pub closed_months: Vec<(i64, u8)>,
    /// Call auctions in which something was traded.
    pub clearings: Vec<ClearingSummary>,
    /// Continuous intervals in which something was traded, at their average prices.
    pub continuous: Vec<ClearingSummary>,
    /// Intervals with trades in a day-ahead auction.
    pub joint: Vec<ClearingSummary>,
    /// The outcomes of block orders.
    pub bundles: BundlesSummary,
    /// Participants by id.
    pub participants: BTreeMap<ParticipantId, ParticipantSummary>,
    /// Postings to the park's own accounts, by account.
    pub park_accounts: BTreeMap<&'static str, i128>,
    /// Matched in the surplus pool.
    pub pool_volume: WattHours,
    /// Solar energy used within the park, at the generating point or another, times the applicable
    /// emission factor. The unit is micrograms, because mg/kWh × Wh needs no rounding.
    pub carbon_avoided_ug: i128,
    /// The factors that were applied.
    pub factors: Vec<CarbonFactor>,
    /// Recorded double-signing, in log order.
    pub convictions: Vec<ConvictionSummary>,
    /// Every restore, including those before the first entry that was read.
    pub recovered: Vec<crate::recovery::Recovered>,
    /// Every accepted recovery request, likewise.
    pub recovery: Vec<wattle_formats::recovery::Record>,
    /// The month that the totals are limited to, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub month: Option<LocalMonth>,
    /// The settlement stage and estimated share of these sums.
    #[serde(skip)]
    pub coverage: Coverage,
    /// Entries about earlier settlements are left out of the sums.
    #[serde(skip)]
    pub complete_from: CompleteFrom,
    /// Whether any entry of the requested period was left out for that reason.
    #[serde(skip)]
    pub has_left_out: bool,
    /// Refunds of estimates, which can follow a month's close. Included in `credit`.
    pub estimates_refunded: i128,
    /// Refunds under the resale price cap. Deducted from `charges`.
    pub resale_refunded: i128,
    /// The view that the energy totals show.
    pub view: View,
    /// The closed months, whose true-ups and notes restate the totals.
    #[serde(skip)]
    pub months: MonthCollector,
    /// The verified ledger, if it has overdue months.
    #[serde(skip)]
    pub(crate) overdue_ledger: Option<Ledger>,
    /// Whether the export is a cut, and so may end before a month's notes.
    #[serde(skip)]
    pub(crate) is_cut: bool,
    #[serde(skip)]
    identifiers: IdentifierHistory,
    /// Energy sold ahead, by delivery interval.
    #[serde(skip)]
    sold: Map<DeliveryInterval, i128>,
    /// Time of the batch that is read.
    #[serde(skip)]
    now: Timestamp,
}

/// Recorded evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ConvictionSummary {
    /// The index of the conviction. The preceding entry is the event with the evidence.
    pub entry: u64,
    /// SHA-256 of the evidence file.
    pub evidence: Hash,
    /// The convicted key or nodes.
    #[serde(flatten)]
    pub whom: Convicted,
}

/// The signer of two conflicting statements.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "convicted", rename_all = "snake_case")]
pub enum Convicted {
    /// A key that used a sequence number twice.
    Key {
        /// The key.
        key: PublicKey,
        /// What it is registered for.
        role: Role,
        /// The sequence.
        sequence: u64,
        /// Whether it was frozen for it.
        frozen: bool,
    },
    /// Nodes that signed two conflicting checkpoints.
    Nodes {
        /// Their IDs.
        nodes: Vec<NodeId>,
        /// The sizes of the two checkpoints.
        sizes: [u64; 2],
    },
}

/// The number of block orders with each outcome.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct BundlesSummary {
    /// Accepted.
    pub accepted: u64,
    /// Rejected.
    pub rejected: u64,
    /// Those of them that would have been profitable at the final prices.
    pub profitable: u64,
    /// Left out, because the market was halted in one of their intervals.
    pub left_out: u64,
}

/// One call auction, or all continuous trades of an interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct ClearingSummary {
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The price.
    pub price: Price,
    /// Watt-hours traded.
    pub volume: WattHours,
}

/// One participant's totals over all their points.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct ParticipantSummary {
    /// The participant's name.
    pub name: String,
    /// The participant's metering points.
    pub points: BTreeSet<PointId>,
    /// Generated.
    pub generated: WattHours,
    /// Consumed, excluding battery charging.
    pub used: WattHours,
    /// Generated and consumed at the same point in the same interval.
    pub self_used: WattHours,
    /// Sold in auctions and continuous trades.
    pub sold_forward: WattHours,
    /// Bought in auctions and continuous trades.
    pub bought_forward: WattHours,
    /// Sold in the surplus pool.
    pub pool_sold: WattHours,
    /// Bought in the surplus pool.
    pub pool_bought: WattHours,
    /// Net demand supplied from within the park.
    pub received: WattHours,
    /// Surplus that went to the grid.
    pub exported: WattHours,
    /// Net demand supplied by the grid.
    pub imported: WattHours,
    /// Certificates sent to neighbors.
    pub certificates_sent: WattHours,
    /// Certificates cancelled against the participant's own net demand.
    pub certificates_cancelled: WattHours,
    /// The sum of settlement postings and refunded estimates. Negative if the participant paid.
    pub credit: Money,
    /// The grid-only baseline for the same readings.
    pub grid_alone: Money,
    /// Deposits less withdrawals.
    pub funds: Money,
    /// Monthly charges, rounding and notes of closed months, less cap refunds.
    pub charges: Money,
    /// Savings deducted to cover other participants' defaults.
    pub cut: Money,
    /// The participant's unpaid debt that others covered.
    pub covered: Money,
    /// The residue received as its owner.
    pub residue: Money,
    /// Point-intervals settled on an estimate.
    pub substituted: u64,
    /// The part of `charges` by which notes changed the energy cost.
    pub noted: Money,
    /// The energy totals that notes have made unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withheld: Option<Withheld>,
}

fn conviction(entry: u64, fact: &Fact) -> Option<ConvictionSummary> {
    let (evidence, whom) = match fact {
        Fact::KeyConvicted {
            key,
            role,
            sequence,
            evidence,
            frozen,
        } => {
            let key = *key;
            let role = *role;
            let sequence = *sequence;
            let frozen = *frozen;
            let whom = Convicted::Key {
                key,
                role,
                sequence,
                frozen,
            };
            (*evidence, whom)
        }
        Fact::NodesConvicted {
            nodes,
            first_size,
            second_size,
            evidence,
            ..
        } => {
            let nodes = nodes.clone();
            let sizes = [*first_size, *second_size];
            (*evidence, Convicted::Nodes { nodes, sizes })
        }
        _ => return None,
    };

    Some(ConvictionSummary {
        entry,
        evidence,
        whom,
    })
}

/// The forward trades that a fact records.
fn trades(fact: &Fact) -> Vec<(DeliveryInterval, Side, WattHours)> {
    match fact {
        Fact::OrderClosed { item, filled, .. }
        | Fact::OrderMatched { item, filled, .. }
        | Fact::JointFilled { item, filled, .. } => vec![(item.interval, item.side, *filled)],
        Fact::BundleClosed {
            legs,
            state: BundleState::Accepted,
            ..
        } => legs
            .iter()
            .map(|leg| (leg.interval, leg.side, leg.quantity))
            .collect(),
        _ => Vec::new(),
    }
}

fn add(sum: &mut WattHours, value: WattHours) {
    sum.0 += value.0;
}

impl Summary {
    pub(crate) fn found(genesis: &Genesis) -> Summary {
        Summary {
            park: genesis.body().name.clone(),
            utc_offset_minutes: genesis.body().utc_offset_minutes,
            ..Summary::default()
        }
    }

    /// Names the participants. Those for whom nothing was summed are listed too.
    pub(crate) fn name(&mut self, holders: &Holders) {
        for (id, name) in holders.participants() {
            let row = self.participants.entry(id).or_default();
            name.clone_into(&mut row.name);
        }
    }

    /// Adds the true-ups and notes for the summed period, once all entries are read.
    pub(crate) fn restate(&mut self) {
        let offset = self.utc_offset_minutes;
        let period = (self.complete_from.settlements, DeliveryInterval(u64::MAX));
        for change in self.months.books.restatements(period, offset) {
            if self
                .month
                .is_some_and(|month| month != LocalMonth::of(change.first, offset))
            {
                continue;
            }
            let energy = change.energy();
            let sums = self.participants.entry(change.participant).or_default();
            sums.add_energy(&energy);
            sums.withheld = sums.withheld.max(withheld_by([&change], false));
            self.coverage.add(&energy);
            if change.cause == Cause::TrueUp {
                accumulate(&mut sums.credit.0, energy.credit);
                self.estimates_refunded += energy.credit;
                self.park_posting("grid", -energy.credit);
            } else {
                accumulate(&mut sums.noted.0, -energy.credit);
            }
        }
        self.view = View::Restated;
    }

    /// Sums over all participants.
    pub fn total<T: std::iter::Sum>(&self, of: impl Fn(&ParticipantSummary) -> T) -> T {
        self.participants.values().map(of).sum()
    }

    pub(crate) fn leaf(&mut self, leaf: &Leaf) {
        *self.entries.entry(leaf.entry.kind()).or_default() += 1;
        self.leaf_bytes += leaf.raw.bytes().len() as u64;

        match &leaf.entry {
            Entry::Batch { header, .. } => {
                self.signatures += 1;
                if let Ok(header) = SignedHeader::parse(header) {
                    self.now = header.body().time;
                }
            }
            Entry::Event { signed, outcome } => {
                self.signatures += 1;
                if outcome.contains(&0)
                    && let Ok(event) = SignedEvent::parse(signed)
                {
                    let action = &event.body().action;
                    let now = DeliveryInterval::containing(self.now);
                    self.months.books.read_action(event.body().author, action);
                    self.identifiers.read((leaf.index, now), action);
                    self.note_restatement(leaf.index, action);
                }
            }
            Entry::Derived {
                participant, fact, ..
            } => {
                if self.is_counted(fact) {
                    self.fact(*participant, fact);
                } else {
                    self.has_left_out |= self.is_requested(fact);
                }
                if self.is_correction_of_period(fact) {
                    self.coverage
                        .first_entries
                        .extend(self.months.books.first_entry(fact));
                    self.coverage.note_correction(fact);
                }
                if matches!(fact, Fact::MonthClosed { .. }) {
                    self.months.closed_at = Some(self.now);
                }
                self.months.books.read(*participant, fact);
                self.convictions.extend(conviction(leaf.index, fact));
            }
            Entry::Genesis(_) | Entry::Seal { .. } | Entry::Voters { .. } | Entry::Recovery(_) => {}
        }
    }

    fn note_restatement(&mut self, event: u64, action: &Action) {
        if let Action::Record(record) = action
            && let Some(restated) = record.restated_factor()
            && self
                .month
                .is_none_or(|month| month.0 / 12 == u32::from(restated.year))
        {
            self.coverage.restated_factors.push((event, restated));
        }
    }

    fn fact(&mut self, participant: Option<ParticipantId>, fact: &Fact) {
        self.coverage.count(fact);

        if let Some(participant) = participant {
            let sums = self.participants.entry(participant).or_default();
            sums.fact(fact);
            for (interval, side, quantity) in trades(fact) {
                sums.forward(side, quantity);
                if side == Side::Sell {
                    *self.sold.entry(interval).or_default() += i128::from(quantity.0);
                }
            }
        }

        match fact {
            Fact::IntervalCleared {
                interval,
                price: Some(price),
                volume,
                ..
            } => {
                let interval = *interval;
                let price = *price;
                let volume = *volume;
                self.clearings.push(ClearingSummary {
                    interval,
                    price,
                    volume,
                });
            }
            Fact::ContinuousClosed {
                interval, traded, ..
            } => self
                .continuous
                .extend(traded.price.map(|price| ClearingSummary {
                    interval: *interval,
                    price,
                    volume: traded.volume,
                })),
            Fact::JointCleared {
                intervals,
                accepted,
                rejected,
                profitable,
                left_out,
                ..
            } => {
                self.joint
                    .extend(intervals.iter().map(|one| ClearingSummary {
                        interval: one.interval,
                        price: one.price,
                        volume: one.volume,
                    }));
                self.bundles.accepted += u64::from(*accepted);
                self.bundles.rejected += u64::from(*rejected);
                self.bundles.profitable += u64::from(*profitable);
                self.bundles.left_out += u64::from(*left_out);
            }
            Fact::IntervalSettled {
                interval,
                factor,
                pool_volume,
                postings,
                ..
            } => {
                self.intervals.insert(*interval);
                add(&mut self.pool_volume, *pool_volume);
                self.park_postings(postings);
                if !self.factors.contains(factor) {
                    self.factors.push(factor.clone());
                }
            }
            Fact::SettlementHeld { interval, .. } => {
                self.held.insert(*interval);
            }
            Fact::IntervalAdjusted {
                interval,
                factor,
                pool_volume_before,
                pool_volume,
                postings,
                ..
            } => {
                self.intervals.insert(*interval);
                self.held.remove(interval);
                self.adjusted.insert(*interval);
                let more = pool_volume.0.saturating_sub(pool_volume_before.0);
                self.pool_volume.0 = self.pool_volume.0.saturating_add(more);
                self.park_postings(postings);
                if !self.factors.contains(factor) {
                    self.factors.push(factor.clone());
                }
            }
            Fact::RunHeld { interval, .. } => {
                self.held.insert(*interval);
            }
            Fact::MonthClosed { year, month, .. } => {
                self.closed_months.push((*year, *month));
            }
            Fact::MonthBalanced { demand, fees, .. } => {
                self.park_posting("grid", i128::from(demand.0));
                self.park_posting("fees", i128::from(fees.0));
            }
            Fact::UtilityBilled { bill, residue, .. } => {
                self.park_billed(bill.amount, *residue, 1);
            }
            Fact::UtilityBillReversed {
                amount, residue, ..
            } => self.park_billed(*amount, *residue, -1),
            Fact::Billing(fact) => self.billing(fact),
            Fact::ResidueMoved { amount } => self.park_posting("residue", -i128::from(amount.0)),
            Fact::ResaleRepaid { amount, .. } => {
                self.resale_refunded += i128::from(amount.0);
                self.park_posting("residue", -i128::from(amount.0));
            }
            Fact::DefaultCovered { from_balancing, .. } => {
                self.park_posting("balancing", -i128::from(from_balancing.0));
            }
            _ => {}
        }
    }

    fn billing(&mut self, fact: &BillingFact) {
        let refunds: i128 = match fact {
            BillingFact::Billed(bill) => bill
                .lines
                .iter()
                .filter(|line| line.kind == LineKind::CapRefund)
                .map(|line| i128::from(line.amount.0))
                .sum(),
            BillingFact::NoteIssued(issued) => {
                issued.event.map_or(issued.note.total().0.into(), |_| 0)
            }
            BillingFact::Closed(swept) => {
                for (account, amount) in [
                    ("network", swept.wheeling),
                    ("fees", swept.fees),
                    ("balancing", swept.balancing),
                ] {
                    self.park_posting(account, -i128::from(amount.0));
                    self.park_posting("residue", amount.0.into());
                }
                return;
            }
            _ => return,
        };
        self.resale_refunded -= refunds;
        self.park_posting("residue", fact.to_residue().0.into());
    }

    fn park_posting(&mut self, account: &'static str, amount: i128) {
        *self.park_accounts.entry(account).or_default() += amount;
    }

    /// Posts a utility bill and its residue, or reverses them if `sign` is -1.
    fn park_billed(&mut self, amount: Money, residue: Money, sign: i128) {
        let amount = i128::from(amount.0);
        let residue = i128::from(residue.0);
        self.park_posting("grid", -sign * (amount + residue));
        self.park_posting("residue", sign * residue);
    }

    fn park_postings(&mut self, postings: &[(Account, PostingKind, Money)]) {
        for (account, _, amount) in postings {
            let name = match account {
                Account::Clearing => "clearing",
                Account::Grid => "grid",
                Account::Balancing => "balancing",
                Account::Network => "network",
                // A point's postings are in its own leaf.
                Account::Point(_) => continue,
            };
            *self.park_accounts.entry(name).or_default() += i128::from(amount.0);
        }
    }

    /// Counts the carbon of one batch: settlement lines with the factor of their interval.
    pub(crate) fn count_carbon(&mut self, leaves: &[Leaf]) {
        let mut solar: Map<DeliveryInterval, i128> = Map::new();
        for leaf in leaves {
            let Entry::Derived { fact, .. } = &leaf.entry else {
                continue;
            };
            if !self.is_counted(fact) {
                continue;
            }
            match Booking::of(fact) {
                Booking::Point(run) => {
                    *solar.entry(run.interval).or_default() += run.change().solar_used()
                }
                Booking::Interval(run) => {
                    let used = solar.get(&run.interval).copied().unwrap_or(0);
                    self.carbon_avoided_ug += used * i128::from(run.factor.milligrams_per_kwh);
                }
                _ => {}
            }
        }
    }
}

fn accumulate(sum: &mut i64, value: i128) {
    *sum = narrow(i128::from(*sum) + value);
}

impl ParticipantSummary {
    /// The sum of everything that was posted to the account, in nano-yuan.
    pub fn balance(&self) -> i128 {
        let sum = |all: &[Money]| all.iter().map(|money| i128::from(money.0)).sum::<i128>();
        sum(&[self.credit, self.funds, self.covered, self.residue]) - sum(&[self.charges, self.cut])
    }

    fn fact(&mut self, fact: &Fact) {
        match Booking::of(fact) {
            Booking::Point(run) => {
                let change = run.change();
                self.points.insert(run.point);
                self.substituted = self
                    .substituted
                    .saturating_add_signed(change.estimated_lines as i64);
                self.add_energy(&change);
                accumulate(&mut self.credit.0, change.credit);
                accumulate(&mut self.grid_alone.0, change.grid_alone);
            }
            Booking::Payment(amount) => accumulate(&mut self.funds.0, amount.0.into()),
            _ => {}
        }
        for (kind, amount) in movements(fact) {
            let (sum, sign) = match kind {
                ChargeKind::Demand
                | ChargeKind::Fees
                | ChargeKind::Resale
                | ChargeKind::Billed
                | ChargeKind::Note => (&mut self.charges, -1),
                ChargeKind::Cut => (&mut self.cut, -1),
                ChargeKind::Covered => (&mut self.covered, 1),
                ChargeKind::Residue => (&mut self.residue, 1),
                // `Summary::restate` counts a true-up in its months of use.
                ChargeKind::Repaid => continue,
            };
            accumulate(&mut sum.0, sign * i128::from(amount.0));
        }
    }

    fn forward(&mut self, side: Side, traded: WattHours) {
        match side {
            Side::Sell => add(&mut self.sold_forward, traded),
            Side::Buy => add(&mut self.bought_forward, traded),
        }
    }

    fn add_energy(&mut self, energy: &Energy) {
        for (sum, value) in [
            (&mut self.generated, energy.generated),
            (&mut self.used, energy.used),
            (&mut self.self_used, energy.self_used),
            (&mut self.pool_sold, energy.pool_sold),
            (&mut self.pool_bought, energy.pool_bought),
            (&mut self.received, energy.received),
            (&mut self.exported, energy.exported),
            (&mut self.imported, energy.imported),
            (&mut self.certificates_sent, energy.certificates_sent),
            (
                &mut self.certificates_cancelled,
                energy.certificates_received,
            ),
        ] {
            accumulate(&mut sum.0, value);
        }
    }
}
