//! An order for a time range: its form, and its review against the grid's prices.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::RegisteredPoint;
use wattle_formats::event::OrderItem;
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};
use wattle_office::plan::order::{Execution, Limit, OrderRequest, submit};
use wattle_office::plan::{Plan, Refusal};
use wattle_reports::checks::order;
use wattle_reports::checks::price::{PoolForecast as _, PoolHistory, source_text};
use wattle_reports::offers::{Offer, period_text};
use wattle_reports::price_basis::PriceBasis;
use wattle_reports::quote::Quote;
use wattle_reports::schedule::time;
use wattle_words::moment::day_and_time;
use wattle_words::shown;

use super::fields::{self, Fields};
use super::{Account, confirmation, invalid, price_warnings, review_page};
use crate::frame::Content;
use crate::sign;

pub(super) fn card(
    account: &Account,
    point: &RegisteredPoint,
    fields: &Fields,
    pool: &PoolHistory,
    basis: PriceBasis,
) -> Html {
    // Orders for the next gate may be firm at once, and could then not be cancelled.
    let first = account.now.next_open.next();
    let offset = account.offset();
    let terms = account
        .registry
        .terms_of(point.point.id, first, &account.genesis);
    let hint = account.retail(point.point.id, first).map(|retail| {
        let [retail, wheeling, feed_in] =
            [retail, terms.wheeling, terms.feed_in].map(shown::average);
        tr!(
            "At {0} the grid charges {1} and pays {2}. Buyers in the park add {3} for wheeling.",
            day_and_time(first, offset).1,
            retail,
            feed_in,
            wheeling
        )
    });
    let expected = pool.expected(first);
    let advice = expected.map(|forecast| {
        tr!(
            "Without an order, the pool is expected to trade at {}. An order gives you a firm \
             price and priority.",
            tr!(
                "{0} ({1})",
                shown::price(forecast.price),
                source_text([forecast.source]).unwrap_or_default()
            )
        )
    });
    let hints = hint
        .into_iter()
        .chain(advice)
        .filter(|_| !basis.is_unstated());
    let hint = Vec::from_iter(hints).join(" ");
    form(account.participant, point, (first, offset), fields, &hint)
}

/// Mentions a neighbor's offer, with a link to the review of an order that takes it.
pub(super) fn offer_notice(account: &Account, offer: &Offer) -> Html {
    let offset = account.offset();
    let review = account.path(&format!(
        "/order?point={}&side=buy&day={}&from={}&until={}&quantity={}&limit={}",
        offer.point.0,
        day_and_time(offer.first, offset).0,
        quarter(offer.first, offset),
        quarter(offer.last, offset) + 1,
        plain_kwh(offer.total()),
        shown::price(offer.price)
    ));

    html! { section #offer {
        p { (offer.sentence(offset)) }
        @if !account.is_office { a.button href=(review) { (tr!("Review order")) } }
    } }
}

pub(crate) fn form(
    participant: ParticipantId,
    point: &RegisteredPoint,
    (first, offset): (DeliveryInterval, i16),
    fields: &Fields,
    hint: &str,
) -> Html {
    let date = |at| day_and_time(at, offset).0;
    let day = date(fields.day("day", offset).unwrap_or(first));
    let start = quarter(first, offset);
    let can_sell = point.point.generation_w > 0;
    let side = if fields.text("side") == "sell" {
        "sell"
    } else {
        "buy"
    };
    let sides = [("buy", tr!("Buy")), ("sell", tr!("Sell"))];
    html! { section id="order" {
        h2 { @if can_sell { (tr!("New order")) } @else { (tr!("New buy order")) } }
        form.form data-direct action={ "/participants/" (participant) "/order" } {
            input type="hidden" name="point" value=(point.point.id.0);
            @if can_sell { (fields::choice("side", &tr!("side"), sides, side)) }
            @else { input type="hidden" name="side" value="buy"; }
            label {
                (tr!("Delivery date"))
                input type="date" name="day" required value=(day) min=(date(first.minus(1)))
                    max=(date(first.plus(ORDER_HORIZON_INTERVALS)));
            }
            @let (from, until) = fields.hours().unwrap_or((start, (start + 4).min(96)));
            (fields::hours(from, until))
            (fields::amounts(fields.text("quantity"), fields.text("limit")))
            p.soft { (hint) }
            button { (tr!("Review order")) }
            (sign::status())
        }
    } }
}

pub(super) fn review(account: &Account, fields: &Fields) -> Result<Content, String> {
    let point = PointId(fields.number("point")?);
    let offset = account.offset();
    let side = match fields.text("side") {
        "buy" => Side::Buy,
        "sell" => Side::Sell,
        _ => return Err(tr!("Choose whether to buy or sell.")),
    };
    let (first, count) = if fields.text("interval").is_empty() {
        let (from, until) = fields.hours()?;
        (
            fields.day("day", offset)?.plus(from.into()),
            until.checked_sub(from).ok_or_else(fields::ends_too_early)?,
        )
    } else {
        (DeliveryInterval(fields.number("interval")?), 1)
    };
    let total = fields.energy("quantity")?;
    let limit = fields.price("limit")?;
    let request = OrderRequest {
        point,
        side,
        first,
        has_time: true,
        quantities: split(total, count.into())?,
        limit: Limit::Fixed(limit),
        execution: Execution::default(),
    };
    let (items, plan) = account
        .with_trader(|trader| submit(&request, &account.pool, trader, account.park()))
        .map_err(|rule| refusal_text(&rule.into()))?;
    let then = account.address(point, "&done=placed#orders");
    let content = match checked(account, &items, plan, tr!("Place order"), &then) {
        Ok(content) => content,
        // The request is well-formed, so this route responds with 200.
        Err(problem) => return Ok(invalid(account, &problem)),
    };
    let from = quarter(first, offset);
    let input = format!(
        "&side={}&day={}&from={from}&until={}&quantity={}&limit={}#order",
        fields.text("side"),
        day_and_time(first, offset).0,
        from + count,
        plain_kwh(total),
        shown::price(limit)
    );
    Ok(review_page(
        tr!("Review order"),
        &account.address(point, &input),
        content,
    ))
}

pub(super) fn split(total: WattHours, count: usize) -> Result<Vec<WattHours>, String> {
    match total {
        // `checked` has the better message for this.
        WattHours::ZERO => Ok(vec![total; count]),
        _ => order::split(total, count as i64).map_err(sentence),
    }
}

/// Shows planned orders, with a button that signs them and then opens a page.
pub(super) fn checked(
    account: &Account,
    items: &[OrderItem],
    plan: Plan,
    label: String,
    then: &str,
) -> Result<Html, String> {
    // A price beyond the device's limit explains a lack of collateral better.
    let lacks_funds = |it: &Refusal| it.rule == Some(Rejection::InsufficientCollateral);
    if plan.obstacle.as_ref().is_none_or(lacks_funds) {
        check_key_limits(account, &items[0])?;
    }
    let reviewed = account.review(plan);
    if let Some(obstacle) = reviewed.obstacle() {
        return Err(refusal_text(obstacle));
    }
    let quote = Quote::of(items, &account.registry, &account.genesis)
        .ok_or_else(|| tr!("No grid price is set for this time."))?;
    Ok(html! {
        (summary(items, &account.place(items[0].point), quote.collateral, account.offset()))
        (comparison(&quote, items[0].side, account.offset()))
        @for (label, value) in reviewed.preview() { dl.facts { dt { (label) } dd { (value) } } }
        (price_warnings(&reviewed))
        (confirmation(&reviewed, label, then).form())
    })
}

fn check_key_limits(account: &Account, item: &OrderItem) -> Result<(), String> {
    let problem = match (&account.limits, item.side) {
        (Some(limits), Side::Buy) if item.limit > limits.max_price => tr!(
            "This device cannot buy above {}.",
            shown::unit_price(limits.max_price)
        ),
        (Some(limits), Side::Sell) if item.limit < limits.min_price => tr!(
            "This device cannot sell below {}.",
            shown::unit_price(limits.min_price)
        ),
        _ => return Ok(()),
    };
    Err(format!(
        "{problem} {}",
        tr!("Prices are in CNY/kWh: enter 0.55 for 55 fen.")
    ))
}

pub(crate) fn summary(items: &[OrderItem], place: &str, collateral: Money, offset: i16) -> Html {
    let first = items[0];
    let last = items[items.len() - 1];
    let total = WattHours(items.iter().map(|it| it.quantity.0).sum());
    html! {
        p.amount { (headline(first.side, total)) }
        p { (period_text(first.interval, last.interval, offset)) " · " (place) }
        dl.facts {
            dt { (tr!("Limit price")) } dd { (shown::unit_price(first.limit)) }
            dt { (tr!("Collateral reserved")) } dd { (shown::amount(collateral)) }
        }
    }
}

fn comparison(quote: &Quote, side: Side, offset: i16) -> Html {
    let (own, grid, risk) = match side {
        Side::Buy => (
            tr!("Delivered, at most"),
            tr!("Grid price"),
            tr!(
                "The delivered price includes wheeling. A filled order is binding, even if you use \
                 less energy."
            ),
        ),
        Side::Sell => (
            tr!("You get at least"),
            tr!("Feed-in price"),
            tr!(
                "A filled order is binding. If you deliver less, you pay for the shortfall, up to \
                 the collateral."
            ),
        ),
    };
    html! {
        table id="comparison" {
            thead { tr { th { (tr!("CNY/kWh")) } th.number { (own) } th.number { (grid) } } }
            tbody {
                @for row in &quote.periods { tr {
                    @let is_worse = match side {
                        Side::Buy => row.delivered > row.grid,
                        Side::Sell => row.delivered < row.grid,
                    };
                    td { (hours(row.first, row.last, offset)) }
                    td.number.text-bad[is_worse] { (shown::price(row.delivered)) }
                    td.number { (shown::price(row.grid)) }
                } }
                tr.sum {
                    td { (tr!("If filled")) }
                    td.number { (shown::amount(quote.at_limit)) }
                    td.number { (shown::amount(quote.at_grid)) }
                }
            }
        }
        p.soft { (risk) }
    }
}

pub(super) fn headline(side: Side, energy: WattHours) -> String {
    match side {
        Side::Buy => tr!("Buy {} kWh", plain_kwh(energy)),
        Side::Sell => tr!("Sell {} kWh", plain_kwh(energy)),
    }
}

/// `12.5`, as a person types it.
pub(super) fn plain_kwh(energy: WattHours) -> String {
    shown::fixed(energy.0, 3)
        .trim_end_matches('0')
        .trim_end_matches('.')
        .to_owned()
}

pub(super) fn quarter(at: DeliveryInterval, offset: i16) -> u8 {
    LocalQuarter::of(at, offset).quarter_of_day
}

fn hours(first: DeliveryInterval, last: DeliveryInterval, offset: i16) -> String {
    format!(
        "{}–{}",
        time(quarter(first, offset)),
        time(quarter(last, offset) + 1)
    )
}

fn refusal_text(refusal: &Refusal) -> String {
    let what = refusal.what.clone();
    match refusal.remedy.clone() {
        // A page cannot run a command.
        Some(remedy) if remedy.contains("wattle ") => {
            sentence((what, tr!("check your open orders")))
        }
        Some(remedy) if !remedy.contains("--") => sentence((what, remedy)),
        _ => what,
    }
}

fn sentence((what, remedy): (String, String)) -> String {
    tr!("{0}; {1}.", what, remedy)
}
