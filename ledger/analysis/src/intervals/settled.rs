//! An interval's recorded settlement, and how it differs from a recomputed one.

use crate::intervals::{AdjustedInterval, AdjustedPoint};
use std::collections::BTreeMap;
use wattle_formats::books::Booking;
use wattle_formats::derived::{BillingFact, Fact, Run};
use wattle_formats::entry::Entry;
use wattle_formats::export::IndexedEntry;
use wattle_formats::registration::{MeterKind, ParticipantId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::settlement::{
    Account, ParkTerms, PointSettlement, PointTerms, PostingKind, Settlement,
};
use wattle_market::units::{Money, Price, WattHours};
use wattle_ordered::Map;

/// One point's leaf.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SettledPoint {
    /// Index of the leaf.
    pub entry: u64,
    /// Whose account the postings belong to.
    pub participant: Option<ParticipantId>,
    /// Whether this is the initial or final settlement.
    pub run: Run,
    /// The pinned terms.
    pub terms: PointTerms,
    /// The kinds of meters whose energy is estimated.
    pub substituted: Vec<MeterKind>,
    /// Quantities and sums.
    pub line: PointSettlement,
    /// Postings to the participant's account.
    pub postings: Vec<(PostingKind, Money)>,
}

/// The leaves of one interval's settlement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SettledInterval {
    /// Index of the park's leaf.
    pub entry: u64,
    /// Index of the interval's first leaf.
    pub first_entry: u64,
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The park's pinned prices.
    pub terms: ParkTerms,
    /// The pool's price.
    pub pool_price: Option<Price>,
    /// Watt-hours matched in the pool.
    pub pool_volume: WattHours,
    /// Postings to the park's own accounts.
    pub postings: Vec<(Account, PostingKind, Money)>,
    /// What was settled for each point.
    pub points: BTreeMap<PointId, SettledPoint>,
    /// Deliveries under solar contracts, listed for both parties.
    pub supplied: BTreeMap<PointId, Vec<SupplyDelivery>>,
}

/// The leaves of one run of an interval.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum IntervalLeaves {
    /// The initial settlement.
    Settled(SettledInterval),
    /// The final settlement, if it changed anything.
    Adjusted(AdjustedInterval),
}

/// Gathers leaves until an interval is complete: its points, then the park.
#[derive(Debug, Default)]
pub(crate) struct SettledIntervals {
    points: BTreeMap<PointId, SettledPoint>,
    adjusted: BTreeMap<PointId, AdjustedPoint>,
    supplied: BTreeMap<PointId, Vec<SupplyDelivery>>,
    of: DeliveryInterval,
}

impl SettledIntervals {
    /// Processes the next entry, and returns the settlement that it completes, if any.
    pub(crate) fn entry(&mut self, entry: &IndexedEntry) -> Option<IntervalLeaves> {
        let Entry::Derived {
            participant, fact, ..
        } = &entry.entry
        else {
            return None;
        };

        match fact {
            Fact::Billing(BillingFact::Supplied {
                point, deliveries, ..
            }) => {
                self.supplied.insert(*point, deliveries.clone());
                None
            }
            Fact::PointSettled { interval, .. } | Fact::PointAdjusted { interval, .. } => {
                if self.of != *interval {
                    self.points.clear();
                    self.adjusted.clear();
                    self.of = *interval;
                }
                self.point(entry.index, *participant, fact);
                None
            }
            Fact::IntervalSettled {
                interval,
                terms,
                pool_price,
                pool_volume,
                postings,
                ..
            } => {
                let points = std::mem::take(&mut self.points);
                let points = self.filter_by_interval(*interval, points);
                let first = points.values().map(|point| point.entry).min();
                Some(IntervalLeaves::Settled(SettledInterval {
                    entry: entry.index,
                    first_entry: first
                        .unwrap_or(entry.index)
                        .saturating_sub(self.supplied.len() as u64),
                    supplied: std::mem::take(&mut self.supplied),
                    interval: *interval,
                    terms: *terms,
                    pool_price: *pool_price,
                    pool_volume: *pool_volume,
                    postings: postings.clone(),
                    points,
                }))
            }
            Fact::IntervalAdjusted {
                interval,
                terms,
                pool_price,
                pool_volume,
                postings,
                ..
            } => {
                let points = std::mem::take(&mut self.adjusted);
                Some(IntervalLeaves::Adjusted(AdjustedInterval {
                    entry: entry.index,
                    interval: *interval,
                    terms: *terms,
                    pool_price: *pool_price,
                    pool_volume: *pool_volume,
                    postings: postings.clone(),
                    points: self.filter_by_interval(*interval, points),
                    supplied: std::mem::take(&mut self.supplied),
                }))
            }
            _ => None,
        }
    }

    fn filter_by_interval<T>(
        &self,
        interval: DeliveryInterval,
        points: BTreeMap<PointId, T>,
    ) -> BTreeMap<PointId, T> {
        if self.of == interval {
            points
        } else {
            BTreeMap::new()
        }
    }

    fn point(&mut self, entry: u64, participant: Option<ParticipantId>, fact: &Fact) {
        let Booking::Point(run) = Booking::of(fact) else {
            return;
        };
        let settled = SettledPoint {
            entry,
            participant,
            run: run.run,
            terms: *run.terms,
            substituted: run.substituted.to_vec(),
            line: *run.line,
            postings: run.postings.to_vec(),
        };
        if run.is_adjustment {
            let adjusted = AdjustedPoint {
                before: run.before.copied(),
                found: settled,
            };
            self.adjusted.insert(run.point, adjusted);
        } else {
            self.points.insert(run.point, settled);
        }
    }
}

impl SettledPoint {}

impl SettledInterval {
    /// Describes each difference between these leaves and a recomputed settlement.
    pub fn differences(&self, settlement: &Settlement) -> Vec<String> {
        let mut found = Vec::new();

        let mut of_points: Map<PointId, Vec<(PostingKind, Money)>> = Map::new();
        let mut of_park = Vec::new();
        for posting in &settlement.postings {
            match posting.account {
                Account::Point(point) => of_points
                    .entry(point)
                    .or_default()
                    .push((posting.kind, posting.amount)),
                account => of_park.push((account, posting.kind, posting.amount)),
            }
        }

        for (point, line) in &settlement.points {
            let Some(leaf) = self.points.get(point) else {
                found.push(format!("{point} has no settlement entry"));
                continue;
            };
            if leaf.line != *line {
                found.push(format!(
                    "entry {} has different quantities or totals for {point}: {}",
                    leaf.entry,
                    first_difference(&leaf.line, line)
                ));
            }
            let recomputed = of_points.remove(point).unwrap_or_default();
            if sums(&leaf.postings) != sums(&recomputed) {
                let entry = leaf.entry;
                found.push(format!("entry {entry} has different postings for {point}"));
            }
        }

        if self.pool_price != settlement.pool_price || self.pool_volume != settlement.pool_volume {
            let entry = self.entry;
            found.push(format!(
                "entry {entry} has a different pool price or volume"
            ));
        }
        if park_sums(&self.postings) != park_sums(&of_park) {
            let entry = self.entry;
            found.push(format!(
                "entry {entry} has different postings for the park's accounts"
            ));
        }
        found
    }
}

/// Describes the first value that differs, checking money before energy.
fn first_difference(leaf: &PointSettlement, settled: &PointSettlement) -> String {
    let told = |name: &str, leaf: String, settled: String| {
        format!("{name} {leaf} recorded, {settled} recomputed")
    };
    if leaf.credit != settled.credit {
        return told(
            "credit",
            leaf.credit.to_string(),
            settled.credit.to_string(),
        );
    }
    let energies = |line: &PointSettlement| {
        [
            ("load", line.load),
            ("need", line.need),
            ("surplus", line.surplus),
            ("received", line.received),
            ("contracted", line.contracted),
            ("deviation", line.deviation),
        ]
    };
    let mut pairs = energies(leaf).into_iter().zip(energies(settled));
    match pairs.find(|(leaf, settled)| leaf != settled) {
        Some(((name, leaf), (_, settled))) => told(name, leaf.to_string(), settled.to_string()),
        None => "certificates or other fields".to_owned(),
    }
}

/// Sums postings by kind, omitting zero sums.
pub(super) fn sums<'a>(
    postings: impl IntoIterator<Item = &'a (PostingKind, Money)>,
) -> Map<PostingKind, i128> {
    let mut sums: Map<PostingKind, i128> = Map::new();
    for (kind, amount) in postings {
        *sums.entry(*kind).or_default() += i128::from(amount.0);
    }
    sums.retain(|_, sum| *sum != 0);
    sums
}

/// Sums the park's postings by kind and account, omitting zero sums.
pub(super) fn park_sums<'a>(
    postings: impl IntoIterator<Item = &'a (Account, PostingKind, Money)>,
) -> Map<(PostingKind, Account), i128> {
    let mut sums: Map<(PostingKind, Account), i128> = Map::new();
    for (account, kind, amount) in postings {
        *sums.entry((*kind, *account)).or_default() += i128::from(amount.0);
    }
    sums.retain(|_, sum| *sum != 0);
    sums
}
