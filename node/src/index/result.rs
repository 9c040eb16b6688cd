//! Clearing results stored in the index, so that price queries need not read leaves.

use super::row::VALUE_BYTES;
use wattle_client::api::{ClearedInterval, IndexedDay, JointPrice};
use wattle_formats::codec;
use wattle_formats::derived::{AveragePrice, Fact};
use wattle_formats::registration::MarketMode;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Price, WattHours};
use wattle_ordered::Map;

/// The value of a row.
#[derive(Debug, Clone, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub(super) enum Outcome {
    /// The result of an auction or of continuous trading.
    Traded {
        mode: MarketMode,
        price: Option<Price>,
        volume: WattHours,
        bids: u32,
        offers: u32,
    },
    /// A run settled the interval.
    Settled {
        pool_price: Option<Price>,
        pool_volume: WattHours,
    },
    /// The day-ahead auction.
    Joint {
        price: Price,
        volume: WattHours,
        sold_in_bundles: WattHours,
        bought_in_bundles: WattHours,
    },
    /// A day of the price index.
    Day {
        auction: AveragePrice,
        pool: AveragePrice,
        together: AveragePrice,
    },
}

impl Outcome {
    pub(super) fn encode(&self) -> Vec<u8> {
        let bytes = codec::encode(self);
        assert!(bytes.len() < VALUE_BYTES, "an outcome fits its row");
        bytes
    }

    /// The outcomes in a fact, one per interval.
    pub(super) fn of(fact: &Fact) -> Vec<(DeliveryInterval, Outcome)> {
        match fact {
            Fact::IntervalCleared {
                interval,
                price,
                volume,
                bids,
                offers,
            } => {
                let outcome = Outcome::Traded {
                    mode: MarketMode::CallAuction,
                    price: *price,
                    volume: *volume,
                    bids: *bids,
                    offers: *offers,
                };
                vec![(*interval, outcome)]
            }
            Fact::ContinuousClosed {
                interval,
                traded,
                bids,
                offers,
                ..
            } => {
                let outcome = Outcome::Traded {
                    mode: MarketMode::Continuous,
                    price: traded.price,
                    volume: traded.volume,
                    bids: *bids,
                    offers: *offers,
                };
                vec![(*interval, outcome)]
            }
            Fact::IntervalSettled {
                interval,
                pool_price,
                pool_volume,
                ..
            }
            | Fact::IntervalAdjusted {
                interval,
                pool_price,
                pool_volume,
                ..
            } => {
                let outcome = Outcome::Settled {
                    pool_price: *pool_price,
                    pool_volume: *pool_volume,
                };
                vec![(*interval, outcome)]
            }
            Fact::JointCleared { intervals, .. } => intervals
                .iter()
                .map(|one| {
                    let outcome = Outcome::Joint {
                        price: one.price,
                        volume: one.volume,
                        sold_in_bundles: one.sold_in_bundles,
                        bought_in_bundles: one.bought_in_bundles,
                    };
                    (one.interval, outcome)
                })
                .collect(),
            _ => Vec::new(),
        }
    }
}

/// Builds intervals from outcomes in log order. A later settlement overrides an earlier one.
pub(super) fn intervals(rows: Vec<(DeliveryInterval, u64, Outcome)>) -> Vec<ClearedInterval> {
    let mut intervals: Map<DeliveryInterval, ClearedInterval> = Map::new();
    for (interval, leaf, outcome) in rows {
        let empty = || ClearedInterval {
            interval,
            pool_volume: Some(WattHours::ZERO),
            ..ClearedInterval::default()
        };
        let cleared = intervals.entry(interval).or_insert_with(empty);
        cleared.leaf = leaf;
        match outcome {
            Outcome::Traded {
                mode,
                price,
                volume,
                bids,
                offers,
            } => {
                (cleared.price, cleared.volume) = (price, volume);
                (cleared.bids, cleared.offers) = (bids, offers);
                if mode == MarketMode::Continuous {
                    cleared.mode = mode;
                }
            }
            Outcome::Settled {
                pool_price,
                pool_volume,
            } => {
                cleared.settled = true;
                (cleared.pool_price, cleared.pool_volume) = (pool_price, Some(pool_volume));
            }
            Outcome::Joint {
                price,
                volume,
                sold_in_bundles,
                bought_in_bundles,
            } => {
                cleared.joint = Some(JointPrice {
                    price,
                    volume,
                    sold_in_bundles,
                    bought_in_bundles,
                });
            }
            Outcome::Day { .. } => {}
        }
    }
    intervals.into_values().collect()
}

/// A day of the price index out of its row.
pub(super) fn day(day: DeliveryInterval, leaf: u64, outcome: Outcome) -> Option<IndexedDay> {
    match outcome {
        Outcome::Day {
            auction,
            pool,
            together,
        } => Some(IndexedDay {
            day,
            auction: auction.into(),
            pool: pool.into(),
            together: together.into(),
            leaf,
        }),
        _ => None,
    }
}
