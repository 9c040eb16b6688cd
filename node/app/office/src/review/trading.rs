//! The guards on the prices of orders, pool limits and solar contracts.

use std::collections::BTreeSet;

use tr::tr;
use wattle_formats::event::OrderItem;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyPrice;
use wattle_market::units::{Money, Price};
use wattle_reports::checks::advice::{Warning, is_usual_contract_price};
use wattle_reports::checks::order::high_limit_warning;
use wattle_reports::checks::price::highest_grid_price;

use super::statement::TradeTerms;
use crate::plan::{Doubt, DoubtCode, DoubtKind, Plan};
use crate::{Park, price_basis};

pub(crate) fn contract_doubt(price: SupplyPrice) -> Option<Doubt> {
    let text = tr!("the contract price looks like a typing error");
    (!is_usual_contract_price(price)).then(|| Doubt::mistake(DoubtCode::ImplausiblePrice, text))
}

impl Plan {
    /// Says where the retail prices come from when a trade takes place. Unstated ones are a
    /// doubt of the given kind.
    pub(crate) fn check_price_basis(
        &mut self,
        at: DeliveryInterval,
        unstated: DoubtKind,
        park: Park<'_>,
    ) {
        let basis = price_basis::of_market(at, park);
        let code = DoubtCode::UnstatedPrices;
        let Some(text) = basis.sentence(LocalMonth::of(at, park.offset())) else {
            return;
        };

        if !basis.is_unstated() {
            self.price_note = Some(text);
        } else if self.doubts.iter().all(|doubt| doubt.code != code) {
            self.doubts.push(Doubt::new(unstated, code, text));
        }
    }

    pub(super) fn examine_trade(&mut self, terms: &TradeTerms, park: Park<'_>) {
        match terms {
            TradeTerms::Orders(items) => {
                let doubts = self.limit_doubts(items.chunks(1), park);
                self.raise(doubts);
            }
            // The planner compares a change with the tenant's open order.
            TradeTerms::OrderChanges => {}
            TradeTerms::Block(point, legs, limit) => self.block(*point, legs, *limit, park),
            TradeTerms::PoolLimits(point, ask, bid) => self.pool_limits(*point, *ask, *bid, park),
            TradeTerms::Contract(price) => {
                self.raise(contract_doubt(*price));
                self.check_price_basis(park.next_open(), DoubtKind::Note, park);
            }
        }
    }

    /// A block's limit is the least that the tenant receives for all its legs.
    fn block(&mut self, point: PointId, legs: &[Leg], limit: Money, park: Park<'_>) {
        let volume = legs
            .iter()
            .map(|leg| leg.quantity.0)
            .fold(0, i64::saturating_add);
        if volume <= 0 {
            return;
        }
        let is_purchase = legs.iter().all(|leg| leg.side == Side::Buy);
        let average = limit.0 / volume;
        let item = |leg: &Leg| OrderItem {
            point,
            interval: leg.interval,
            side: leg.side,
            quantity: leg.quantity,
            limit: Price(if is_purchase {
                average.saturating_neg()
            } else {
                average
            }),
        };
        let items: Vec<_> = legs.iter().map(item).collect();
        let doubts = self.limit_doubts([&items[..]], park);
        self.raise(doubts);
    }

    fn pool_limits(&mut self, point: PointId, ask: Price, bid: Option<Price>, park: Park<'_>) {
        let start = park.point(point).map(|row| row.point.from);
        let first = park.next_open().max(start.unwrap_or(park.now));
        let day = (0..DeliveryInterval::PER_DAY).map(|later| first.plus(later));
        let text = high_limit_warning(ask.max(bid.unwrap_or(ask)), highest_price(point, day, park));
        self.raise(text.map(|text| Doubt::mistake(DoubtCode::PoolLimitTooHigh, text)));
    }

    /// Each order is its legs, at one limit. Lesser warnings become remarks.
    pub(crate) fn limit_doubts<'a>(
        &mut self,
        orders: impl IntoIterator<Item = &'a [OrderItem]>,
        park: Park<'_>,
    ) -> Vec<Doubt> {
        let mut too_high = None;
        let mut warnings = Vec::new();
        let mut months = BTreeSet::new();
        for legs in orders {
            let first = legs[0];
            if months.insert(LocalMonth::of(first.interval, park.offset())) {
                self.check_price_basis(first.interval, DoubtKind::Note, park);
            }
            if too_high.is_none() && legs.iter().all(|it| it.side == Side::Buy) {
                let highest = highest_price(first.point, legs.iter().map(|it| it.interval), park);
                too_high = high_limit_warning(first.limit, highest);
            }
            let warning = Warning::of(legs, park.registry, park.genesis);
            warnings.extend(warning.map(|it| (it, first.interval)));
        }
        let mut doubts =
            Vec::from_iter(too_high.map(|text| Doubt::mistake(DoubtCode::BidTooHigh, text)));
        let typo = warnings.iter().find(|(it, _)| it.is_likely_typo());
        if let Some((warning, at)) = typo.or(warnings.first()) {
            let text = tr!("{0}: {1}", park.time(*at), warning.text());
            match typo {
                Some(_) => doubts.push(Doubt::mistake(DoubtCode::OfferTooLow, text)),
                None => self.note(text),
            }
        }
        if warnings.len() > 1 {
            self.note(tr!(
                "Other intervals with a price warning: {}",
                warnings.len() - 1
            ));
        }
        doubts
    }
}

fn highest_price(
    point: PointId,
    intervals: impl Iterator<Item = DeliveryInterval>,
    park: Park<'_>,
) -> Option<Price> {
    let prices = (park.registry, park.genesis);
    intervals
        .filter_map(|at| highest_grid_price(point, at, prices))
        .max()
}
