//! Open orders and fills. The ledger has one order per interval; the page shows time ranges.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use maud::{Markup, html};
use tr::tr;
use wattle_client::api::{OpenOrder, SettledLine, Trade};
use wattle_formats::event::{OrderChange, OrderId, OrderItem};
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::PointSettlement;
use wattle_market::units::{Price, WattHours};
use wattle_office::plan::order::{amend, cancel, cancel_all};
use wattle_reports::offers::period_text;
use wattle_words::shown;

use super::fields::{self, Fields};
use super::order::{self, headline, plain_kwh, quarter};
use super::{Account, review_page, shortfall_text};
use crate::frame::Content;
use crate::sign::Sign;
use crate::ui::{Icon, Tone, badge, empty, notice};

/// The rows that are visible without expanding a list.
const ROWS_VISIBLE: usize = 5;
/// Further rows are only counted. A battery agent can have thousands of orders.
const ROWS_MAX: usize = 200;

/// Orders of one submission with one price, for consecutive intervals of a day. Never empty.
struct Range<'a>(Vec<&'a OpenOrder>);

pub(super) fn orders(account: &Account, point: PointId, done: &str) -> Markup {
    let ranges = ranges(account, point);
    let done = match done {
        "placed" => Some(tr!("Order placed.")),
        "amended" => Some(tr!("Order amended.")),
        "cancelled" => Some(tr!("Order cancelled.")),
        _ => None,
    };
    let then = account.address(point, "&done=cancelled#orders");
    let all = cancel_all(Some(point), None);
    let all = Sign::plain(all, tr!("Cancel all"), &then)
        .class("plain")
        .confirm(tr!("Cancel all open orders of this point?"));
    html! { section id="orders" {
        div.card-head { h2 { (tr!("Open orders")) } @if ranges.len() > 1 { (all.form()) } }
        @if let Some(done) = done { (notice(Tone::Good, html! { p role="status" { (done) } })) }
        @if ranges.is_empty() { (empty(Icon::Trade, &tr!("You have no open orders."))) }
        (list(&ranges, |range| range.row(account, &then)))
    } }
}

/// The fills of one submission's items on one side. Never empty.
struct ClosedOrder<'a>(Vec<&'a Trade>);

pub(super) fn fills(
    account: &Account,
    point: PointId,
    trades: &[Trade],
    settled: &[SettledLine],
) -> Markup {
    let mut orders = BTreeMap::<_, Vec<&Trade>>::new();
    for fill in trades.iter().filter(|fill| fill.point == point) {
        let order = orders.entry((submission(&fill.order), fill.side as u8));
        order.or_default().push(fill);
    }
    let mut fills = Vec::from_iter(orders.into_values().map(ClosedOrder));
    fills.sort_by_cached_key(|order| Reverse(order.intervals().last().copied()));

    let settled = settled.iter().filter(|line| line.point == point);
    let settled =
        BTreeMap::from_iter(settled.filter_map(|line| Some((line.interval, &line.last()?.line))));
    let row = |order: &ClosedOrder<'_>| order.row(account, &settled);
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

/// The review of an amendment. It names the range by its last order, which closes last.
pub(super) fn review(account: &Account, fields: &Fields) -> Result<Content, String> {
    let point = account.point(fields)?.point.id;
    let is_named = |it: &Range<'_>| {
        it.last().order == fields.text("order") && fields.number("count") == Ok(it.0.len())
    };
    let range = ranges(account, point).into_iter().find(is_named);
    let range = range.ok_or_else(|| tr!("This order has changed or closed. Reload the page."))?;
    let total = fields.energy("quantity")?;
    let limit = fields.price("limit")?;
    // A change of price alone keeps an uneven profile.
    let quantities = if total == range.total() {
        range.0.iter().map(|it| it.quantity).collect()
    } else {
        order::split(total, range.0.len())?
    };
    let item = |(old, &quantity): (&&OpenOrder, _)| OrderItem {
        point,
        interval: old.interval,
        side: old.side,
        quantity,
        limit,
    };
    let items: Vec<_> = range.0.iter().zip(&quantities).map(item).collect();
    let changes = range.ids().zip(&items).map(|(order, item)| OrderChange {
        order,
        quantity: item.quantity,
        limit,
    });
    let then = account.address(point, "&done=amended#orders");
    let plan = account.with_trader(|trader| amend(changes.collect(), trader, account.park()));
    let content = order::checked(account, &items, plan, tr!("Amend order"), &then)?;
    Ok(review_page(
        tr!("Review order"),
        &account.address(point, "#orders"),
        content,
    ))
}

impl ClosedOrder<'_> {
    fn intervals(&self) -> BTreeSet<DeliveryInterval> {
        self.0.iter().map(|fill| fill.interval).collect()
    }

    /// An item can be filled several times, and was largest before the first.
    fn ordered(&self) -> WattHours {
        let mut items = BTreeMap::<&str, i64>::new();
        for fill in &self.0 {
            let quantity = items.entry(&fill.order).or_default();
            *quantity = fill.ordered.0.max(*quantity);
        }
        WattHours(items.values().sum())
    }

    fn row(
        &self,
        account: &Account,
        settled: &BTreeMap<DeliveryInterval, &PointSettlement>,
    ) -> Markup {
        let side = self.0[0].side;
        let ordered = self.ordered();
        let filled = WattHours(self.0.iter().map(|fill| fill.filled.0).sum());
        let rest = WattHours(ordered.0 - filled.0);
        let amounts = self.0.iter().map(|fill| i128::from(fill.amount.0).abs());
        let amount: i128 = amounts.sum();
        let intervals = Vec::from_iter(self.intervals());

        let lines = intervals.iter().filter_map(|at| settled.get(at));
        let lines =
            Vec::from_iter(lines.filter(|line| side == Side::Sell && line.contracted.0 > 0));
        let missing_wh: i64 = lines.iter().map(|line| (-line.deviation.0).max(0)).sum();
        let gains = lines
            .iter()
            .map(|line| i128::from(line.credit.0) - i128::from(line.grid_alone.0));

        html! { li {
            div {
                b { (headline(side, ordered)) }
                span.soft { (period_text(intervals[0], intervals[intervals.len() - 1], account.offset())) }
                @if filled.0 > 0 && filled < ordered { span.soft data-filled=(filled.0) {
                    (tr!("{0} was filled, and {1} was not.", shown::energy(filled), shown::energy(rest)))
                } }
                @if missing_wh > 0 && filled.0 > 0 { span data-shortfall {
                    (shortfall_text(WattHours(missing_wh.min(filled.0)))) " "
                    (tr!("Your gain in these intervals is {}.", shown::money(gains.sum())))
                } }
            }
            @if filled.0 == 0 { (badge(Tone::Neutral, &tr!("Lapsed without a fill"))) } @else {
                div.number {
                    b { (shown::money(amount)) }
                    span.soft { (shown::unit_price(Price((amount / i128::from(filled.0)) as i64))) }
                }
            }
        } }
    }
}

/// The part of an order's ID that all items of its submission share.
fn submission(order: &str) -> &str {
    order.rsplit_once('-').map_or(order, |(event, _)| event)
}

impl Range<'_> {
    fn last(&self) -> &OpenOrder {
        self.0[self.0.len() - 1]
    }

    fn total(&self) -> WattHours {
        WattHours(self.0.iter().map(|it| it.quantity.0).sum())
    }

    fn ids(&self) -> impl Iterator<Item = OrderId> {
        self.0.iter().filter_map(|it| it.order.parse().ok())
    }

    fn row(&self, account: &Account, then: &str) -> Markup {
        let first = self.0[0];
        let last = self.last();
        let cancel = Sign::plain(cancel(self.ids().collect()), tr!("Cancel order"), then);
        let inputs = html! {
            input type="hidden" name="order" value=(last.order);
            input type="hidden" name="count" value=(self.0.len());
            (fields::amounts(&plain_kwh(self.total()), &shown::price(first.limit)))
        };
        html! { li {
            div {
                b { (headline(first.side, self.total())) }
                span.soft { (period_text(first.interval, last.interval, account.offset())) }
                span.soft { (tr!("Limit price")) " " (shown::unit_price(first.limit)) }
            }
            @if account.firm.contains(&first.interval) {
                (badge(Tone::Neutral, &tr!("Too late to cancel")))
            } @else {
                (cancel.class("secondary small").form())
                details {
                    summary { (tr!("Amend")) }
                    (account.form("amend", first.point, tr!("Review order"), inputs))
                }
            }
        } }
    }
}

fn ranges(account: &Account, point: PointId) -> Vec<Range<'_>> {
    let kind = |open: &OpenOrder| {
        (
            submission(&open.order).to_owned(),
            open.side as u8,
            open.limit,
            account.firm.contains(&open.interval),
        )
    };
    let mut orders: Vec<_> = account
        .orders
        .iter()
        .filter(|it| it.point == point)
        .collect();
    orders.sort_by_cached_key(|it| (kind(it), it.interval));
    let continues = |one: &&OpenOrder, next: &&OpenOrder| {
        kind(one) == kind(next)
            && one.interval.next() == next.interval
            && quarter(next.interval, account.offset()) != 0
    };
    let mut ranges: Vec<_> = orders
        .chunk_by(continues)
        .map(|run| Range(run.to_vec()))
        .collect();
    ranges.sort_by_key(|it| it.0[0].interval);
    ranges
}

fn list<T>(all: &[T], row: impl Fn(&T) -> Markup) -> Markup {
    let (first, rest) = all[..all.len().min(ROWS_MAX)].split_at(all.len().min(ROWS_VISIBLE));
    let rows = |part: &[T]| html! { ul.rows.signing { @for one in part { (row(one)) } } };
    html! {
        (rows(first))
        @if !rest.is_empty() { details {
            summary { (tr!("Show {0} of {1}", first.len() + rest.len(), all.len())) }
            (rows(rest))
        } }
    }
}
