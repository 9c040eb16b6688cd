//! The public results of the auctions and the pool, as they clear.

use serde::Serialize;
use tr::tr;
use wattle_client::api::{Prices, Status};
use wattle_client::{Client, ClientError};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Price, WattHours};
use wattle_words::shown;

use crate::shared::client::park::{Park, parts};

/// A follower starts with the pools of this many intervals, so that it need not wait for the first.
const EARLIER_POOLS: u64 = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Market {
    Auction,
    Pool,
}

/// What one market has traded for one interval.
#[derive(Debug, Serialize)]
pub(super) struct Outcome {
    interval: DeliveryInterval,
    market: Market,
    /// `None` if nothing was traded.
    price: Option<Price>,
    /// `None` for the pool, unless the key has an administrative role.
    volume: Option<WattHours>,
}

/// How far a follower has come in each market.
pub(super) struct Results {
    next_auction: DeliveryInterval,
    next_pool: DeliveryInterval,
    /// The last interval that the user has asked for, if any.
    last: Option<DeliveryInterval>,
}

impl Results {
    /// Follows all intervals, or those from the first to the last of `chosen`.
    pub(super) fn new(
        status: &Status,
        chosen: Option<(DeliveryInterval, DeliveryInterval)>,
    ) -> Results {
        let first = chosen.map(|(first, _)| first);
        Results {
            next_auction: first.unwrap_or(status.next_gate),
            next_pool: first.unwrap_or(status.next_settlement.minus(EARLIER_POOLS)),
            last: chosen.map(|(_, last)| last),
        }
    }

    /// The results that are new since the last call. An auction without orders is left out.
    pub(super) fn next(
        &mut self,
        status: &Status,
        client: &Client,
    ) -> Result<Vec<Outcome>, ClientError> {
        let closed = status.next_gate.minus(1);
        let last = self.last.map_or(closed, |last| last.min(closed));
        if last < self.next_pool {
            return Ok(Vec::new());
        }
        let prices = parts(
            (self.next_pool, last),
            |from, to| client.prices(from, to),
            |all: &mut Prices, more| all.intervals.extend(more.intervals),
        )?;

        let mut outcomes = Vec::new();
        for cleared in prices.intervals {
            let interval = cleared.interval;
            let had_orders = cleared.bids + cleared.offers > 0 || cleared.price.is_some();
            if had_orders && interval >= self.next_auction {
                self.next_auction = interval.next();
                outcomes.push(Outcome {
                    interval,
                    market: Market::Auction,
                    price: cleared.price,
                    volume: Some(cleared.volume),
                });
            }
            if cleared.settled {
                self.next_pool = interval.next();
                outcomes.push(Outcome {
                    interval,
                    market: Market::Pool,
                    price: cleared.pool_price,
                    volume: cleared.pool_volume,
                });
            }
        }
        Ok(outcomes)
    }
}

impl Outcome {
    pub(super) fn text(&self, park: &Park<'_>) -> String {
        let time = park.interval_text(self.interval);
        let volume = shown::energy(self.volume.unwrap_or_default());
        match (self.market, self.price.map(shown::unit_price)) {
            (Market::Auction, Some(price)) => {
                tr!("{0}: the orders traded {1} at {2}", time, volume, price)
            }
            (Market::Auction, None) => tr!("{}: no orders matched", time),
            (Market::Pool, Some(price)) if self.volume.is_none() => {
                tr!("{0}: the pool traded at {1}", time, price)
            }
            (Market::Pool, Some(price)) => {
                tr!("{0}: the pool traded {1} at {2}", time, volume, price)
            }
            (Market::Pool, None) => tr!("{}: the pool traded nothing", time),
        }
    }
}
