//! Closed orders as they were placed, with what was filled and what a seller failed to deliver.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{SettledLine, Trade};
use wattle_formats::event::{OrderId, OrderItem};
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::PostingKind;
use wattle_market::units::{Price, WattHours};
use wattle_reports::offers::period_text;
use wattle_words::shown;

use super::open::{list, submission};
use super::order::headline;
use super::{Account, shortfall_text};
use crate::ui::{Tone, badge};

/// One submission's items on one side.
#[derive(Default)]
struct ClosedOrder<'a> {
    /// Never empty.
    fills: Vec<&'a Trade>,
    cancelled: Vec<&'a OrderItem>,
}

/// What a point sold by orders in an interval, and what became of it.
#[derive(Default)]
struct Delivery {
    sold_wh: i128,
    missing_wh: i128,
    /// What replacing the missing energy cost, in nano-yuan.
    cost: i128,
}

pub(super) fn card(
    account: &Account,
    point: PointId,
    trades: &[Trade],
    placed: &[(OrderId, OrderItem)],
    settled: &[SettledLine],
) -> Html {
    let mut orders = BTreeMap::<_, ClosedOrder<'_>>::new();
    let mut deliveries = BTreeMap::<DeliveryInterval, Delivery>::new();
    for fill in trades.iter().filter(|fill| fill.point == point) {
        let order = orders.entry((submission(&fill.order).to_owned(), fill.side as u8));
        order.or_default().fills.push(fill);
        if fill.side == Side::Sell && fill.filled.0 > 0 {
            deliveries.entry(fill.interval).or_default().sold_wh += i128::from(fill.filled.0);
        }
    }
    let open = account.orders.iter().map(|open| &open.order);
    let known = BTreeSet::from_iter(open.chain(trades.iter().map(|fill| &fill.order)));
    let oldest = account.now.next_open.minus(DeliveryInterval::PER_WEEK);
    for (id, item) in placed {
        let id = id.to_string();
        if item.point == point && item.interval >= oldest && !known.contains(&id) {
            let order = orders.entry((submission(&id).to_owned(), item.side as u8));
            order.and_modify(|order| order.cancelled.push(item));
        }
    }
    for line in settled.iter().filter(|line| line.point == point) {
        deliveries
            .entry(line.interval)
            .and_modify(|delivery| delivery.settle(line));
    }

    let mut fills = Vec::from_iter(orders.into_values());
    fills.sort_by_cached_key(|order| Reverse(order.intervals().last().copied()));
    let row = |order: &ClosedOrder<'_>| order.row(account, &deliveries);
    html! { section id="fills" {
        h2 { (tr!("Closed orders, last 7 days")) }
        (list(&fills, row))
        p.soft {
            @if fills.is_empty() { (tr!("No order was filled.")) }
            @else { (tr!("Amounts exclude wheeling.")) }
            " "
            a href={ "/participants/" (account.participant) "/energy" } {
                (tr!("See automatically traded energy"))
            }
        }
    } }
}

impl Delivery {
    /// The pool replaces what it can, at the price of the point's other purchases there.
    fn settle(&mut self, settled: &SettledLine) {
        let Some(line) = settled
            .last()
            .map(|run| &run.line)
            .filter(|line| line.tranches.short.0 > 0)
        else {
            return;
        };
        let paid = |kind: PostingKind| -> i128 {
            let postings = settled.postings().filter(|posting| posting.kind == kind);
            postings.map(|posting| -i128::from(posting.amount.0)).sum()
        };
        let pooled_wh = i128::from(line.pool.short.0) + i128::from(line.pool.need.0);
        let in_pool =
            (paid(PostingKind::Pool) * i128::from(line.pool.short.0)).checked_div(pooled_wh);

        self.missing_wh = line.tranches.short.0.into();
        self.cost = paid(PostingKind::Balancing) + in_pool.unwrap_or(0);
    }
}

impl ClosedOrder<'_> {
    fn intervals(&self) -> BTreeSet<DeliveryInterval> {
        let cancelled = self.cancelled.iter().map(|item| item.interval);
        let filled = self.fills.iter().map(|fill| fill.interval);
        filled.chain(cancelled).collect()
    }

    /// An item can be filled several times, and was largest before the first.
    fn ordered(&self) -> WattHours {
        let mut items = BTreeMap::<&str, i64>::new();
        for fill in &self.fills {
            let quantity = items.entry(&fill.order).or_default();
            *quantity = fill.ordered.0.max(*quantity);
        }
        WattHours(items.values().sum())
    }

    /// Its share of each interval's missing energy and of the cost.
    fn shortfall(&self, deliveries: &BTreeMap<DeliveryInterval, Delivery>) -> (WattHours, i128) {
        let (mut missing_wh, mut cost) = (0, 0);
        for fill in self.fills.iter().filter(|fill| fill.side == Side::Sell) {
            if let Some(all) = deliveries.get(&fill.interval) {
                missing_wh += all.missing_wh * i128::from(fill.filled.0) / all.sold_wh;
                cost += all.cost * i128::from(fill.filled.0) / all.sold_wh;
            }
        }
        (WattHours(missing_wh as i64), cost)
    }

    fn row(&self, account: &Account, deliveries: &BTreeMap<DeliveryInterval, Delivery>) -> Html {
        let cancelled = WattHours(self.cancelled.iter().map(|item| item.quantity.0).sum());
        let ordered = WattHours(self.ordered().0 + cancelled.0);
        let filled = WattHours(self.fills.iter().map(|fill| fill.filled.0).sum());
        let rest = WattHours(ordered.0 - filled.0 - cancelled.0);
        let amounts = self
            .fills
            .iter()
            .map(|fill| i128::from(fill.amount.0).abs());
        let amount: i128 = amounts.sum();
        let (missing, cost) = self.shortfall(deliveries);

        let intervals = Vec::from_iter(self.intervals());
        let period = period_text(
            intervals[0],
            intervals[intervals.len() - 1],
            account.offset(),
        );
        let part = tr!(
            "{0} was filled, and {1} was not.",
            shown::energy(filled),
            shown::energy(rest)
        );
        let price = amount
            .checked_div(filled.0.into())
            .map(|mean| Price(mean as i64));

        html! { li {
            div {
                b { (headline(self.fills[0].side, ordered)) }
                span.soft { (period) }
                @if filled.0 > 0 && rest.0 > 0 { span.soft data-filled=(filled.0) { (part) } }
                @if cancelled.0 > 0 {
                    span.soft { (tr!("{} was cancelled.", shown::energy(cancelled))) }
                }
                @if missing.0 > 0 { span data-shortfall {
                    (shortfall_text(missing)) " "
                    (tr!("That cost {0}, against sales of {1}.",
                        shown::money(cost), shown::money(amount)))
                } }
            }
            @if let Some(price) = price {
                div.number {
                    b { (shown::money(amount - cost)) }
                    span.soft { (shown::unit_price(price)) }
                }
            } @else { (badge(Tone::Neutral, &tr!("Lapsed without a fill"))) }
        } }
    }
}
