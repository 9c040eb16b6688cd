//! Open orders. The ledger has one order per interval; the page shows time ranges.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::OpenOrder;
use wattle_formats::event::{OrderChange, OrderId, OrderItem};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_office::plan::order::{amend, cancel, cancel_all};
use wattle_reports::offers::period_text;
use wattle_words::shown;

use super::fields::{self, Fields};
use super::order::{self, headline, plain_kwh, quarter};
use super::{Account, review_page};
use crate::frame::Content;
use crate::sign::Sign;
use crate::ui::{Icon, Tone, badge, empty, notice};

/// The rows that are visible without expanding a list.
const ROWS_VISIBLE: usize = 5;
/// Further rows are only counted. A battery agent can have thousands of orders.
const ROWS_MAX: usize = 200;

/// Orders of one submission with one price, for consecutive intervals of a day. Never empty.
struct Range<'a>(Vec<&'a OpenOrder>);

pub(super) fn orders(account: &Account, point: PointId, done: &str) -> Html {
    let ranges = ranges(account, point);
    let done = match done {
        "placed" => Some(tr!("Order placed.")),
        "amended" => Some(tr!("Order amended.")),
        "cancelled" => Some(tr!("Order cancelled.")),
        "closed" => Some(tr!(
            "Some or all of this order had already closed, and any rest is cancelled. Your closed \
             orders show what was filled."
        )),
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

/// The part of an order's ID that all items of its submission share.
pub(super) fn submission(order: &str) -> &str {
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

    fn row(&self, account: &Account, then: &str) -> Html {
        let first = self.0[0];
        let last = self.last();
        let cancel = Sign::plain(cancel(self.ids().collect()), tr!("Cancel order"), then)
            .or_if_closed(account.address(first.point, "&done=closed#orders"));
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

pub(super) fn list<T>(all: &[T], row: impl Fn(&T) -> Html) -> Html {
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
