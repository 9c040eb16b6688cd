//! The guards on the prices of orders, pool limits and solar contracts.

use std::collections::BTreeSet;

use tr::tr;
use wattle_formats::event::{OrderChange, OrderItem};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyPrice;
use wattle_market::units::{Money, Price};
use wattle_reports::checks::advice::{Warning, is_usual_contract_price};
use wattle_reports::checks::order::high_limit_warning;
use wattle_reports::checks::price::highest_grid_price;
use wattle_words::shown;

use super::Examiner;
use crate::plan::order::amended;
use crate::plan::{Doubt, DoubtCode, Plan};
use crate::{Park, price_basis};

pub(crate) fn contract_doubt(price: SupplyPrice) -> Option<Doubt> {
    let text = tr!("the contract price looks like a typing error");
    (!is_usual_contract_price(price))
        .then(|| Doubt::blocking_doubt(DoubtCode::ImplausiblePrice, text))
}

impl Plan {
    /// Says where the retail prices come from when a trade takes place. Unstated ones are a
    /// question, which stops a script only if they also give the trade its own price.
    pub(crate) fn check_price_basis(
        &mut self,
        at: DeliveryInterval,
        sets_price: bool,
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
            self.doubts.push(Doubt {
                is_probably_wrong: sets_price,
                ..Doubt::question(code, text)
            });
        }
    }
}

impl Examiner<'_> {
    pub(super) fn contract(&mut self, price: SupplyPrice) {
        self.raise(contract_doubt(price));
        self.plan
            .check_price_basis(self.park.next_open(), false, self.park);
    }

    /// Explains a lack of funds with the figures of the signer's account.
    pub(super) fn collateral(&mut self) {
        if let Some(obstacle) = &mut self.plan.obstacle
            && obstacle.rule == Some(Rejection::InsufficientCollateral)
            && let Some(needed) = self.plan.collateral
            && let Some(account) = self.records.own_account()
        {
            obstacle.what = tr!(
                "this order requires collateral of {0}. {1}",
                shown::amount(needed),
                account.funds_calculation()
            );
            obstacle.remedy = Some(account.funds_remedy(needed));
        }
    }

    pub(super) fn orders(&mut self, items: &[OrderItem]) {
        let doubts = self.limit_doubts(items.chunks(1));
        self.raise(doubts);
    }

    /// An order that is not among the tenant's open ones is left to the ledger.
    pub(super) fn order_changes(&mut self, changes: &[OrderChange]) {
        let open = self.records.open_orders();
        let (old, new): (Vec<_>, Vec<_>) = amended(changes, &open).unzip();
        let is_riskier = old.iter().zip(&new).any(|(old, new)| match old.side {
            Side::Buy => new.limit > old.limit,
            Side::Sell => new.limit < old.limit,
        });
        if let Some((first_old, first_new)) = old.first().zip(new.first()) {
            let before: i128 = old.iter().map(|it| i128::from(it.quantity.0)).sum();
            let after: i128 = new.iter().map(|it| i128::from(it.quantity.0)).sum();
            self.change(tr!("Quantity, kWh"), shown::kwh(before), shown::kwh(after));
            let limits = [first_old.limit, first_new.limit].map(shown::unit_price);
            self.change(tr!("Limit price"), &limits[0], &limits[1]);
        }
        let doubts = self.limit_doubts(new.chunks(1));
        if is_riskier {
            self.raise(doubts)
        } else {
            // The limit was confirmed when the order was placed.
            doubts.into_iter().for_each(|it| self.note(it.text))
        }
    }

    /// A block's limit is the least that the tenant receives for all its legs.
    pub(super) fn block(&mut self, point: PointId, legs: &[Leg], limit: Money) {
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
        let doubts = self.limit_doubts([&items[..]]);
        self.raise(doubts);
    }

    /// The pool never trades beyond the grid's prices, and a high selling limit is a valid way to
    /// only buy. So a mistyped limit stops no script.
    pub(super) fn pool_limits(&mut self, point: PointId, ask: Price, bid: Option<Price>) {
        let mut points = self.park.registry.points.iter().map(|it| &it.point);
        let start = points.find(|it| it.id == point).map(|it| it.from);
        let first = self.park.next_open().max(start.unwrap_or(self.park.now));
        let day = (0..DeliveryInterval::PER_DAY).map(|later| first.plus(later));
        let text = high_limit_warning(ask.max(bid.unwrap_or(ask)), self.highest_price(point, day));
        self.raise(text.map(|text| Doubt::question(DoubtCode::PoolLimitTooHigh, text)));
    }

    fn highest_price(
        &self,
        point: PointId,
        intervals: impl Iterator<Item = DeliveryInterval>,
    ) -> Option<Price> {
        let prices = (self.park.registry, self.park.genesis);
        intervals
            .filter_map(|at| highest_grid_price(point, at, prices))
            .max()
    }

    /// Each order is its legs, at one limit. A low offer stops no script, because it is a valid way
    /// to accept the clearing price. Lesser warnings become notes.
    fn limit_doubts<'a>(
        &mut self,
        orders: impl IntoIterator<Item = &'a [OrderItem]>,
    ) -> Vec<Doubt> {
        let mut too_high = None;
        let mut warnings = Vec::new();
        let mut months = BTreeSet::new();
        for legs in orders {
            let first = legs[0];
            if months.insert(LocalMonth::of(first.interval, self.park.offset())) {
                self.plan
                    .check_price_basis(first.interval, false, self.park);
            }
            if too_high.is_none() && legs.iter().all(|it| it.side == Side::Buy) {
                let highest = self.highest_price(first.point, legs.iter().map(|it| it.interval));
                too_high = high_limit_warning(first.limit, highest);
            }
            let warning = Warning::of(legs, self.park.registry, self.park.genesis);
            warnings.extend(warning.map(|it| (it, first.interval)));
        }
        let mut doubts =
            Vec::from_iter(too_high.map(|text| Doubt::blocking_doubt(DoubtCode::BidTooHigh, text)));
        let typo = warnings.iter().find(|(it, _)| it.is_likely_typo());
        if let Some((warning, at)) = typo.or(warnings.first()) {
            let text = tr!("{0}: {1}", self.park.time(*at), warning.text());
            match typo {
                Some(_) => doubts.push(Doubt::question(DoubtCode::OfferTooLow, text)),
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
