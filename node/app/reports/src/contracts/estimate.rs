//! What an offered solar contract would have changed for a buyer. This needs the whole registry and
//! the pool's volumes, so it runs on a node.

use wattle_client::api::{ClearedInterval, ContractEstimate, Registry, SettledLine};
use wattle_formats::books::narrow;
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::MeterKind;
use wattle_formats::supply::{SupplyContract, SupplyOffer};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::PostingKind;
use wattle_market::units::{Money, WattHours};
use wattle_words::shown;

use super::comparison::delivery_terms;
use crate::trading::with_uplift;
use crate::usage::{Period, Span};

/// Applies an offer to the past.
#[derive(Debug, Clone, Copy)]
pub struct Estimator<'a> {
    contract: u64,
    offer: &'a SupplyOffer,
    registry: &'a Registry,
    genesis: &'a Genesis,
}

/// A buyer's fraction of the pool's supply: the plant's rating among all plants in the pool, times
/// the buyer's weight among the contract's buyers.
#[derive(Clone, Copy)]
struct SupplyShare {
    rating: i128,
    all_ratings: i128,
    weight: i128,
    all_weights: i128,
}

impl<'a> Estimator<'a> {
    /// An estimator for a contract that its buyers have yet to accept.
    pub fn new(contract: &'a SupplyContract, registry: &'a Registry, genesis: &'a Genesis) -> Self {
        Estimator {
            contract: contract.id,
            offer: &contract.offer,
            registry,
            genesis,
        }
    }

    /// The period for [`Self::estimate`]: last month, or this one in a park that is younger.
    pub fn past_period(&self, now: DeliveryInterval) -> (DeliveryInterval, DeliveryInterval) {
        let month = Period::of(Span::Month, now, self.genesis.body().utc_offset_minutes);
        let first = self.genesis.body().first_interval.min(now);
        if first < month.first {
            (month.previous().first.max(first), month.previous().last)
        } else {
            (first, now)
        }
    }

    /// Recalculates a buyer's past intervals with the contract, from its own lines, the pool's
    /// volume and the plants' ratings. `None` if the pool never traded, because nothing is then
    /// known of the plant's output.
    pub fn estimate(
        &self,
        buyer: PointId,
        lines: &[SettledLine],
        market: &[ClearedInterval],
    ) -> Option<ContractEstimate> {
        let share = self.share_of_supply(buyer)?;
        let with = |share| self.estimate_with(share, buyer, lines, market);
        let mut estimate = with(share)?;

        // Ratings say nothing of what a plant's owner uses itself, so any plant may have supplied
        // as little as half of its share.
        if share.rating < share.all_ratings {
            let ratings = [share.rating / 2, share.all_ratings.midpoint(share.rating)];
            let mut costs = Vec::from_iter(
                ratings
                    .into_iter()
                    .filter_map(|rating| Some(with(SupplyShare { rating, ..share })?.extra_cost)),
            );
            costs.push(estimate.extra_cost);
            estimate.extra_cost_range =
                costs.iter().copied().min().zip(costs.iter().copied().max());
        }
        Some(estimate)
    }

    fn estimate_with(
        &self,
        share: SupplyShare,
        buyer: PointId,
        lines: &[SettledLine],
        market: &[ClearedInterval],
    ) -> Option<ContractEstimate> {
        let owner = self
            .registry
            .points
            .iter()
            .find(|it| it.point.id == buyer)?
            .point
            .participant;
        let own = Vec::from_iter(lines.iter().filter(|it| it.point == buyer));
        let part = share.rating * share.weight;
        let whole = share.all_ratings * share.all_weights;
        let mut delivered = 0;
        let mut extra_cost = 0;
        let mut gained = 0;
        let mut has_traded = false;
        for settled in &own {
            let (at, Some(run)) = (settled.interval, settled.last()) else {
                continue;
            };
            let need = run.line.tranches.need.0;
            let pooled = run.line.pool.need.0;
            let found = market.binary_search_by_key(&at, |it| it.interval);
            let volume = found
                .map_or(0, |index| market[index].pool_volume.unwrap_or_default().0)
                .max(pooled);
            has_traded |= volume > 0;
            let Some((price, wheeling)) =
                delivery_terms(self.offer, settled.retail, at, self.registry, self.genesis)
            else {
                continue;
            };
            let [need, pooled, volume] = [need, pooled, volume].map(i128::from);
            let supplied = need.min(volume * part / whole);
            // The pool serves equal buyers in proportion, so this buyer's share gives the pool's
            // total demand.
            let still_pooled = match (need * volume).checked_div(pooled) {
                Some(demand) if demand > supplied => {
                    (need - supplied) * (volume - supplied) / (demand - supplied)
                }
                _ => 0,
            };
            let paid = settled.postings().filter(|it| it.kind == PostingKind::Pool);
            let paid: i128 = paid.map(|it| -i128::from(it.amount.0)).sum();
            let park = self.registry.terms_of(self.offer.plant, at, self.genesis);
            let pool_price = paid.checked_div(pooled).unwrap_or(0) + i128::from(park.wheeling.0);
            let retail = i128::from(with_uplift(settled.retail, owner, at, self.registry).0);
            delivered += supplied;
            gained += supplied + still_pooled - pooled;
            extra_cost += supplied * (i128::from(price.0 + wheeling.0) - retail)
                + (still_pooled - pooled) * (pool_price - retail);
        }
        has_traded.then_some(ContractEstimate {
            contract: self.contract,
            buyer,
            period: (own.first()?.interval, own.last()?.interval),
            delivered: WattHours(narrow(delivered)),
            extra_cost: Money(narrow(extra_cost)),
            extra_cost_range: None,
            green_share_bp: green_shares(&own, gained),
        })
    }

    fn share_of_supply(&self, buyer: PointId) -> Option<SupplyShare> {
        let is_plant = |point: PointId| {
            let mut meters = self.registry.meters.iter();
            meters.any(|it| {
                it.point == point && matches!(it.kind, MeterKind::Generation | MeterKind::Export)
            })
        };
        let rating = |only: Option<PointId>| -> i128 {
            let plants = self.registry.points.iter().filter(|row| {
                let is_pooled = row.enrolled || row.scheduled.is_some();
                is_pooled && is_plant(row.point.id) && only.is_none_or(|it| it == row.point.id)
            });
            plants.map(|row| i128::from(row.point.generation_w)).sum()
        };
        let weight = |only: Option<PointId>| -> i128 {
            let buyers = self.offer.buyers.iter();
            let buyers = buyers.filter(|(id, _)| only.is_none_or(|it| it == *id));
            buyers.map(|(_, weight)| i128::from(*weight).max(1)).sum()
        };
        let share = SupplyShare {
            rating: rating(Some(self.offer.plant)),
            all_ratings: rating(None),
            weight: weight(Some(buyer)),
            all_weights: weight(None),
        };
        (share.rating * share.weight > 0).then_some(share)
    }
}

/// A buyer's green share as it was, and with `gained` more watt-hours of solar power.
fn green_shares(own: &[&SettledLine], gained: i128) -> Option<(i128, i128)> {
    let mut used = 0;
    let mut green = 0;
    for run in own.iter().filter_map(|it| it.last()) {
        if !run.line.actual {
            return None;
        }
        used += i128::from(run.line.load.0);
        green += i128::from(run.line.green.self_used.0 + run.line.cancelled.0);
    }

    let share = |energy: i128| shown::share(energy.clamp(0, used.max(0)), used);
    share(green).zip(share(green + gained))
}
