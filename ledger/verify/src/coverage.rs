//! What an export can show about a delivery period: where its data starts and ends, the settlement
//! stage, and the estimated share.

use crate::corrections::BillingRecord;
use crate::summary::{Convicted, ConvictionSummary};
use serde::Serialize;
use std::collections::BTreeSet;
use wattle_formats::books::{Booking, Energy, IntervalRun};
use wattle_formats::derived::{Fact, Standing};
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::metering::{MeteringChange, MeteringCorrection};
use wattle_formats::record::RestatedFactor;
use wattle_formats::registration::MeterKind;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_state::State;

/// The first delivery intervals for which all entries are available. Totals for earlier intervals
/// would be incomplete. The default describes a log that is read from its genesis.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CompleteFrom {
    /// For settlements.
    pub settlements: DeliveryInterval,
    /// For orders and trades, which can precede delivery by eight days.
    pub orders: DeliveryInterval,
    /// For deposits and other events that count when they are recorded.
    pub events: DeliveryInterval,
}

impl CompleteFrom {
    /// For the entries that follow `state`.
    pub fn after(state: &State) -> CompleteFrom {
        let clock = state.clock();
        if clock.time == Timestamp(0) {
            return CompleteFrom::default();
        }
        let events = DeliveryInterval::containing(clock.time).next();
        CompleteFrom {
            settlements: if clock.next_settlement > state.registry.first_interval() {
                clock.next_settlement
            } else {
                DeliveryInterval(0)
            },
            orders: events.plus(ORDER_HORIZON_INTERVALS),
            events,
        }
    }
}

/// Whether the totals of a period can still change.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// The export was not verified.
    #[default]
    Unverified,
    /// The export ends before the whole period was settled.
    Incomplete,
    /// Some intervals await final settlement or are held.
    Provisional,
    /// No settlement of the period is outstanding.
    Final,
}

/// The data behind the totals of one period.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Coverage {
    /// Park time of the last verified entry.
    pub complete_up_to: Option<Timestamp>,
    /// The settlement stage.
    pub stage: Stage,
    /// The first and last settled interval.
    pub settled: Option<(DeliveryInterval, DeliveryInterval)>,
    /// Intervals that await final settlement.
    pub provisional_intervals: u64,
    /// Intervals whose settlement is held.
    pub held: BTreeSet<DeliveryInterval>,
    /// Settled point-intervals.
    pub lines: i128,
    /// Point-intervals with an estimated reading.
    pub estimated_lines: i128,
    /// Consumption, in Wh.
    pub used: i128,
    /// Consumption in point-intervals with an estimated reading, in Wh.
    pub estimated_used: i128,
    /// The part of that which registers at both ends of a closed month confirm, so that only its
    /// timing is estimated.
    pub confirmed_used: i128,
    /// The events among the corrections that replace nothing, such as the terms of a park that
    /// moves in.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub first_entries: BTreeSet<u64>,
    /// Double-signing recorded anywhere in the log, including before a cut.
    pub double_signing: Vec<ConvictionSummary>,
    /// Metering corrections in the verified entries, with their certificates brought up to date.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub corrections: Option<Vec<MeteringCorrection>>,
    /// Backdated changes, notes and disputes in the verified entries.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub billing: Option<BillingRecord>,
    /// The restated emission factors in the verified entries, each with its event.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub restated_factors: Vec<(u64, RestatedFactor)>,
}

impl Coverage {
    /// Counts a fact of the period.
    pub fn count(&mut self, fact: &Fact) {
        match (Booking::of(fact), fact) {
            (Booking::Point(run), _) => self.add(&run.change()),
            (Booking::Meter(row), _)
                if row.is_read_at_ends()
                    && matches!(row.kind, MeterKind::Load | MeterKind::Import) =>
            {
                let intervals = i128::from(row.last.0.saturating_sub(row.first.0)) + 1;
                let estimated = i128::from(row.energy.0) * i128::from(row.estimated) / intervals;
                self.confirmed_used += estimated;
            }
            (Booking::Interval(IntervalRun { interval, .. }), _) => {
                let (first, last) = self.settled.unwrap_or((interval, interval));
                self.settled = Some((first.min(interval), last.max(interval)));
                self.held.remove(&interval);
            }
            (_, Fact::SettlementHeld { interval, .. } | Fact::RunHeld { interval, .. }) => {
                self.held.insert(*interval);
            }
            _ => {}
        }
    }

    /// Counts a settlement or a restatement of the period.
    pub fn add(&mut self, energy: &Energy) {
        self.lines += energy.lines;
        self.used += energy.used;
        self.estimated_lines += energy.estimated_lines;
        self.estimated_used += energy.estimated_used;
    }

    /// Collects the corrections of the period, and follows the certificates that rest on them.
    pub(crate) fn note_correction(&mut self, fact: &Fact) {
        self.note_billing(fact);

        let (interval, point, change) = match fact {
            // Setting up a main meter ahead of its readings corrects nothing.
            Fact::MeteringCorrected(MeteringCorrection {
                point: None,
                change: MeteringChange::Meter { .. },
                first,
                last,
                ..
            }) if first == last => return,
            Fact::MeteringCorrected(correction) => {
                return self
                    .corrections
                    .get_or_insert_default()
                    .push(correction.clone());
            }
            Fact::CertificateIssued {
                interval,
                point,
                quantity,
                ..
            } => (interval, point, quantity.0),
            Fact::CertificateAdjusted {
                interval,
                point,
                before,
                after,
            } => (
                interval,
                point,
                after.issued.0.saturating_sub(before.issued.0),
            ),
            _ => return,
        };

        for known in self.corrections.iter_mut().flatten() {
            if known.point == Some(*point) && (known.first..=known.last).contains(interval) {
                known.certified.0 = known.certified.0.saturating_add(change);
            }
        }
    }

    /// Adds what the verified closing state shows. `is_over` is false if a requested period extends
    /// beyond the last settlement.
    pub fn conclude(&mut self, state: &State, is_over: bool) {
        // A note can lower the consumption without saying whether that was estimated.
        self.estimated_used = self.estimated_used.min(self.used);
        self.confirmed_used = self.confirmed_used.min(self.estimated_used);
        let intervals = self
            .settled
            .into_iter()
            .flat_map(|(first, last)| first.0..=last.0);
        let standings = intervals.map(|interval| state.standing(DeliveryInterval(interval)));
        let provisional = standings.filter(|standing| *standing == Standing::Provisional);
        self.provisional_intervals = provisional.count() as u64;
        self.stage = if !is_over || self.settled.is_none() {
            Stage::Incomplete
        } else if self.provisional_intervals > 0 || !self.held.is_empty() {
            Stage::Provisional
        } else {
            Stage::Final
        };
        self.complete_up_to = Some(state.clock().time);
        self.double_signing = double_signing(state);
        self.exclude_spot_prices(state);
    }
}

fn double_signing(state: &State) -> Vec<ConvictionSummary> {
    let convictions = &state.convictions;
    let keys = convictions
        .keys()
        .iter()
        .filter_map(|((key, sequence), recorded)| {
            let whom = Convicted::Key {
                key: *key,
                role: state.registry.keys().get(key)?.role,
                sequence: *sequence,
                frozen: convictions.frozen().contains(key),
            };
            Some((*recorded, whom))
        });
    let nodes = convictions.nodes().iter().map(|(node, row)| {
        let nodes = vec![*node];
        let sizes = [row.first_size, row.second_size];
        (row.recorded, Convicted::Nodes { nodes, sizes })
    });
    let all = keys.chain(nodes).map(|(recorded, whom)| ConvictionSummary {
        entry: recorded.leaf.saturating_add(1),
        evidence: recorded.evidence,
        whom,
    });
    all.collect()
}
