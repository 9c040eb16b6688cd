//! An interval's recorded settlement, and how it differs from a recomputed one.

use std::collections::BTreeMap;
use wattle_formats::books::Booking;
use wattle_formats::derived::{BillingFact, Fact, Run};
use wattle_formats::entry::Entry;
use wattle_formats::export::IndexedEntry;
use wattle_formats::registration::{MeterKind, ParticipantId};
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
    /// In a final settlement, the previous line as recorded in the leaf, or `None` if initial
    /// settlement was on hold.
    pub before: Option<PointSettlement>,
    /// Quantities and sums.
    pub line: PointSettlement,
    /// Postings to the participant's account.
    pub postings: Vec<(PostingKind, Money)>,
}

/// The leaves of one interval's settlement. Those of a final settlement have only the points and
/// deliveries that changed, and their postings are the differences from the initial one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SettledInterval {
    /// Index of the park's leaf.
    pub entry: u64,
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

/// Gathers the leaves of one interval until a settlement is complete: its points, then the park.
#[derive(Debug, Default)]
pub(crate) struct SettledIntervals {
    points: BTreeMap<PointId, SettledPoint>,
    adjusted: BTreeMap<PointId, SettledPoint>,
    supplied: BTreeMap<PointId, Vec<SupplyDelivery>>,
}

impl SettledIntervals {
    /// Processes the next entry, and returns the settlement that it completes, if any.
    pub(crate) fn entry(&mut self, entry: &IndexedEntry) -> Option<SettledInterval> {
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
            Fact::IntervalSettled {
                terms,
                pool_price,
                pool_volume,
                postings,
                ..
            }
            | Fact::IntervalAdjusted {
                terms,
                pool_price,
                pool_volume,
                postings,
                ..
            } => {
                let points = match fact {
                    Fact::IntervalAdjusted { .. } => &mut self.adjusted,
                    _ => &mut self.points,
                };
                Some(SettledInterval {
                    entry: entry.index,
                    terms: *terms,
                    pool_price: *pool_price,
                    pool_volume: *pool_volume,
                    postings: postings.clone(),
                    points: std::mem::take(points),
                    supplied: std::mem::take(&mut self.supplied),
                })
            }
            _ => {
                self.point(entry.index, *participant, fact);
                None
            }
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
            before: run.before.copied(),
            line: *run.line,
            postings: run.postings.to_vec(),
        };
        if run.is_adjustment {
            self.adjusted.insert(run.point, settled);
        } else {
            self.points.insert(run.point, settled);
        }
    }
}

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
            if sums(leaf.postings.iter().copied()) != sums(recomputed) {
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

/// Sums amounts by key, omitting zero sums.
pub(crate) fn sums<K: Ord>(amounts: impl IntoIterator<Item = (K, Money)>) -> Map<K, i128> {
    let mut sums: Map<K, i128> = Map::new();
    for (key, amount) in amounts {
        *sums.entry(key).or_default() += i128::from(amount.0);
    }
    sums.retain(|_, sum| *sum != 0);
    sums
}

/// Sums the park's postings by kind and account, omitting zero sums.
pub(super) fn park_sums<'a>(
    postings: impl IntoIterator<Item = &'a (Account, PostingKind, Money)>,
) -> Map<(PostingKind, Account), i128> {
    let postings = postings.into_iter();
    sums(postings.map(|&(account, kind, amount)| ((kind, account), amount)))
}
