//! Pairs who repeatedly trade energy that their meters do not back.

use serde::Serialize;
use wattle_formats::books::PointRun;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_ordered::Map;

/// Unbacked trades are repeated from this many intervals on.
const INTERVALS_MIN: u64 = 8;

/// The trades between one seller and one buyer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct UnbackedPair {
    /// The seller.
    pub seller: ParticipantId,
    /// The buyer.
    pub buyer: ParticipantId,
    /// Intervals in which at least half of the trade was not delivered or not needed.
    pub intervals: u64,
    /// The energy that they traded, in Wh.
    pub traded_wh: i128,
    /// The part that was not delivered or not needed, in Wh.
    pub unbacked_wh: i128,
}

/// One side of an interval's trades, in Wh.
#[derive(Debug, Clone, Copy)]
struct Position {
    participant: ParticipantId,
    traded: i128,
    unbacked: i128,
}

/// Collects the initial settlements, one interval at a time.
#[derive(Debug, Default)]
pub(super) struct Pairs {
    interval: DeliveryInterval,
    /// The sellers and the buyers.
    sides: [Vec<Position>; 2],
    pairs: Map<(ParticipantId, ParticipantId), UnbackedPair>,
}

impl Pairs {
    pub(super) fn count(&mut self, participant: ParticipantId, run: &PointRun<'_>) {
        let line = run.line;
        if run.is_adjustment || line.contracted.0 == 0 {
            return;
        }
        if run.interval != self.interval {
            self.finish_interval();
            self.interval = run.interval;
        }
        // An estimate says nothing about what the meters back.
        let unbacked = line.tranches.short.0.max(line.tranches.long.0);
        self.sides[usize::from(line.contracted.0 < 0)].push(Position {
            participant,
            traded: line.contracted.0.unsigned_abs().into(),
            unbacked: if run.substituted.is_empty() {
                unbacked.into()
            } else {
                0
            },
        });
    }

    /// An auction names no counterparties. Two count as such if their quantities are equal, or as
    /// far as all others together were too small to take their place.
    fn finish_interval(&mut self) {
        let [sellers, buyers] = std::mem::take(&mut self.sides);
        let volume: i128 = sellers.iter().map(|it| it.traded).sum();
        for (seller, buyer) in sellers
            .iter()
            .flat_map(|it| buyers.iter().map(move |other| (it, other)))
        {
            let traded = if seller.traded == buyer.traded {
                seller.traded
            } else {
                seller.traded + buyer.traded - volume
            };
            if traded > 0 {
                let unbacked = seller.unbacked.max(buyer.unbacked).min(traded);
                let pair = self
                    .pairs
                    .entry((seller.participant, buyer.participant))
                    .or_default();
                (pair.seller, pair.buyer) = (seller.participant, buyer.participant);
                pair.intervals += u64::from(2 * unbacked >= traded);
                pair.traded_wh += traded;
                pair.unbacked_wh += unbacked;
            }
        }
    }

    /// The pairs whose meters back no more than half of their trades.
    pub(super) fn repeated(&mut self) -> Vec<UnbackedPair> {
        self.finish_interval();
        let is_repeated =
            |it: &UnbackedPair| it.intervals >= INTERVALS_MIN && 2 * it.unbacked_wh >= it.traded_wh;
        self.pairs.values().copied().filter(is_repeated).collect()
    }
}
