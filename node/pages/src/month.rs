//! A participant's month: what it cost, where the power came from, and what is best to do next.

use maud::{Markup, html};
use tr::tr;
use wattle_client::api::{Balance, Day, Invoice, OpenOrder, Position, RegisteredPoint};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::order::Side;
use wattle_market::units::Price;
use wattle_reports::daily::{self, Measure};
use wattle_reports::draft;
use wattle_reports::invoice::{self, Bill};
use wattle_words::document::{Block, Report};
use wattle_words::text::one_line;
use wattle_words::{moment, shown};

use crate::chart::{Column, Part, bar, columns};
use crate::frame::Content;
use crate::saved::{self, Saved};
use crate::ticket;

/// Open orders that are shown.
const ORDERS_MAX: usize = 40;

/// Everything on the page.
#[derive(Debug)]
pub struct Month {
    /// Whose.
    pub participant: ParticipantId,
    /// His name.
    pub name: String,
    /// The month.
    pub month: LocalMonth,
    /// Its days on which something was settled.
    pub days: Vec<Day>,
    /// Its invoice, once the month is closed.
    pub invoice: Option<Invoice>,
    /// What they saved.
    pub saved: Saved,
    /// Money.
    pub balance: Balance,
    /// The balance after unbilled charges, under the billing rules.
    pub position: Option<Position>,
    /// His points.
    pub points: Vec<RegisteredPoint>,
    /// His open orders.
    pub orders: Vec<OpenOrder>,
    /// The day that begins now.
    pub ahead: Ahead,
    /// The park's clock, in minutes ahead of UTC.
    pub utc_offset_minutes: i16,
}

/// Prices of the next day.
#[derive(Debug, Clone, Default)]
pub struct Ahead {
    /// The next interval that takes orders.
    pub first: DeliveryInterval,
    /// What the grid will ask at his first point, by interval.
    pub grid: Vec<Option<Price>>,
    /// What the park's market paid a day earlier, by interval.
    pub before: Vec<Option<Price>>,
}

/// A figure with its name below.
pub(crate) fn figure(value: &str, name: &str) -> Markup {
    html! { div { b { (value) } span { (name) } } }
}

/// The page.
pub fn month(page: &Month) -> Content {
    let all: Day = page.days.iter().sum();
    let mut figures = daily::costs(&all);
    figures.push(daily::green_share(&all));
    figures.push((
        tr!("Available balance"),
        shown::amount(page.balance.available),
    ));
    let base = format!("/participants/{}", page.participant);
    let beside = |month: u32| format!("{base}?month={}", LocalMonth(month));
    let body = html! {
        div.title {
            h1 { bdi { (one_line(&page.name)) } }
            nav.months aria-label=(tr!("Months")) {
                a href=(beside(page.month.0.saturating_sub(1))) rel="prev" { "←" span.hidden { (tr!("Previous month")) } }
                " " b { (page.month) } " "
                a href=(beside(page.month.0 + 1)) rel="next" { "→" span.hidden { (tr!("Next month")) } }
            }
        }
        @if let Some(invoice) = &page.invoice {
            (Block::Figures(invoice::totals(invoice)).html())
            p { a href={ (beside(page.month.0)) "&bill=1" } { (tr!("View bill")) } }
        }
        (Block::Figures(figures).html())
        p.soft { (daily::legend()) }
        @if let Some(position) = &page.position {
            (Block::Figures(draft::position_figures(position)).html())
            p.soft { (draft::calculated(position.calculated_ms, page.utc_offset_minutes)) }
        }
        p { a href={ (base) "/efficiency" } { (tr!("Energy efficiency")) " →" } }
        @if page.days.is_empty() {
            p { (tr!("There are no settlements for this month. Each 15-minute interval appears \
                 an hour after it ends.")) }
        } @else {
            (origin(&all))
            (days(page, &base))
            (saved::saved(&page.saved))
        }
        (crate::market::outlook(&page.ahead, page.utc_offset_minutes))
        (ticket::form(page.participant, &page.points, &page.ahead, page.utc_offset_minutes))
        (orders(&page.orders, page.utc_offset_minutes))
    };
    Content {
        title: format!("{} {}", page.name, page.month),
        body,
    }
}

/// The page of a month's bill.
pub fn bill(bill: &Bill) -> Content {
    let document = bill.document();
    let body = html! { h1 { bdi { (document.title) } } (document.body()) };
    Content {
        title: document.title,
        body,
    }
}

/// A table of totals. Each row has a label and the address of its details.
pub(crate) fn table(rows: impl Iterator<Item = (String, String, Day)>, total: &Day) -> Markup {
    let columns = Measure::columns(total);
    html! { div.wide tabindex="0" { table {
        thead { tr {
            th { (tr!("Period")) }
            @for measure in &columns { th.number { (measure.label()) } }
        } }
        tbody { @for (label, address, day) in rows { tr {
            td { a href=(address) { (label) } }
            @for measure in &columns { td.number { (measure.cell(&day)) } }
        } } }
    } } }
}

fn origin(all: &Day) -> Markup {
    let parts = [
        ("sun", Measure::Own),
        ("park", Measure::Park),
        ("grid", Measure::Grid),
    ];
    let parts = parts.map(|(class, measure)| Part {
        class,
        name: measure.label(),
        text: tr!("{} kWh", measure.cell(all)),
        value: i64::try_from(measure.value(all)).unwrap_or(i64::MAX),
    });
    html! {
        section {
            h2 { (tr!("Usage: {} kWh", shown::short_kwh(all.used.0.into()))) }
            (bar(&tr!("By source"), &parts))
            p.soft {
                (tr!("Sold within the park and to the grid: {} kWh.", shown::short_kwh(all.given.0.into())))
                " "
                @if all.stored.0 > 0 {
                    (tr!("Purchased to charge batteries: {} kWh.", shown::short_kwh(all.stored.0.into()))) " "
                }
                (tr!("The certificate-matched green share counts solar energy generated on site or delivered with a park certificate. For the physically allocated share, run: wattle carbon own"))
                @if all.estimated > 0 {
                    " " (tr!("Interval records based on estimated readings: {}.", all.estimated))
                }
            }
        }
    }
}

fn days(page: &Month, base: &str) -> Markup {
    let date = |day: &Day| moment::day_and_time(day.first, page.utc_offset_minutes).0;
    let column = |day: &Day| {
        let date = date(day);
        let (name, amount) = daily::costs(day).remove(0);
        Column {
            address: format!("{base}/days/{date}"),
            mark: date.rsplit('-').next().unwrap_or_default().to_owned(),
            text: tr!(
                "{0}: {1} kWh used, {2} {3}",
                date,
                shown::short_kwh(day.used.0.into()),
                name,
                amount
            ),
            parts: vec![
                ("sun", day.own.0),
                ("park", day.park.0),
                ("grid", day.grid.0),
            ],
        }
    };
    let all: Vec<Column> = page.days.iter().map(column).collect();
    html! {
        section {
            h2 { (tr!("Daily usage")) }
            (columns(&all))
            details {
                summary { (tr!("Show table")) }
                @let row = |day: &Day| (date(day), format!("{base}/days/{}", date(day)), *day);
                (table(page.days.iter().map(row), &page.days.iter().sum()))
            }
        }
    }
}

/// A side as people say it.
pub(crate) fn side(side: Side) -> String {
    match side {
        Side::Buy => tr!("buy"),
        Side::Sell => tr!("sell"),
    }
}

/// An order without its key, as the command line takes it from who has that key.
fn name(order: &str) -> &str {
    order.split_once('-').map_or(order, |(_, name)| name)
}

fn orders(orders: &[OpenOrder], offset: i16) -> Markup {
    let more = orders.len().saturating_sub(ORDERS_MAX);
    html! {
        @if !orders.is_empty() {
            section {
                h2 { (tr!("Open orders")) }
                div.wide tabindex="0" role="region" aria-label=(tr!("Open orders")) {
                    table {
                        thead { tr {
                            th { (tr!("interval start")) } th { (tr!("side")) } th.number { (tr!("point")) }
                            th.number { "kWh" } th.number { (tr!("limit price")) } th { (tr!("order")) }
                        } }
                        tbody { @for order in orders.iter().take(ORDERS_MAX) { tr {
                            td { (moment::plain_text(order.interval, offset)) }
                            td { (side(order.side)) }
                            td.number { (order.point.0) }
                            td.number { (shown::kwh(order.quantity.0.into())) }
                            td.number { (shown::price(order.limit)) }
                            td { (name(&order.order)) }
                        } } }
                    }
                }
                p.soft {
                    @if more > 0 { (tr!("{} more.", more)) " " }
                    (tr!("To cancel an order, run:")) " " code { "wattle order cancel ORDER" }
                }
            }
        }
    }
}
