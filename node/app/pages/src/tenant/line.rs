//! One line of a bill: its calculation and the days, intervals and readings behind it.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::Registry;
use wattle_reports::invoice::{Basis, Bill, Item};
use wattle_reports::usage::{Charge, Period, Span, Usage, month_name};
use wattle_words::shown;

use super::bills::{lines, readings, remarks, row};
use super::{Links, amount, back_link, content};
use crate::frame::Content;
use crate::ui::heading;

/// Renders the page. `usage` is that of the bill's month, or of one of its days.
pub fn line(bill: &Bill, item: &Item, usage: &Usage, registry: &Registry) -> Content {
    let links = Links(bill.participant);
    let all = bill.lines(registry);
    let body = html! {
        @if usage.period.span == Span::Day {
            (back_link(&format!("?line={}", item.key()), &tr!("All days")))
        } @else { (back_link(&links.bill(bill.month()), &month_name(bill.month()))) }
        (heading(&item.label(), &bill.number, html! {}))
        @for line in all.iter().filter(|line| line.item.key() == item.key()) { div.split {
            section id="total" {
                h2 { (month_name(bill.month())) }
                (amount(item.amount))
                p.formula { (line.formula) }
                p.soft { (item.meaning()) }
            }
            div {
                @match &line.basis {
                    Basis::Intervals => (breakdown(bill, item, usage)),
                    Basis::Lines(kinds) => {
                        (basis(&lines(all.iter().filter(|it| kinds.contains(&it.item.kind)))))
                    }
                    Basis::Peak(at) => {
                        @let at = Period::of(Span::Interval, *at, usage.period.utc_offset_minutes);
                        @let name = format!("{} {}", at.within(Span::Day).name(), at.name());
                        (sources([(links.energy(at), name)]))
                    }
                    Basis::Months(months) => {
                        (sources(months.iter().map(|it| (links.bill(*it), month_name(*it)))))
                    }
                    Basis::Terms => {}
                }
                (readings(bill))
                (remarks(bill))
            }
        } }
    };
    content(item.label(), &body)
}

fn basis(list: &Html) -> Html {
    html! { section id="basis" { h2 { (tr!("Calculated from")) } (list) } }
}

fn sources(links: impl IntoIterator<Item = (String, String)>) -> Html {
    basis(&html! { ul.rows {
        @for (address, name) in links { (row(&address, &html! { div { (name) } })) }
    } })
}

fn breakdown(bill: &Bill, item: &Item, usage: &Usage) -> Html {
    let breakdown = bill.breakdown(item, usage);
    let is_day = usage.period.span == Span::Day;
    let address = |period| {
        if is_day {
            Links(bill.participant).energy(period)
        } else {
            format!("?line={}&day={period}", item.key())
        }
    };
    let cells = |charge: &Charge| {
        html! {
            td.number { (shown::kwh(charge.energy)) }
            td.number { (charge.unit_price()) }
            td.number { (shown::yuan(charge.amount)) }
        }
    };
    html! { section id="basis" {
        h2 { @if is_day { (usage.period.name()) } @else { (tr!("By day")) } }
        div.wide tabindex="0" { table {
            thead { tr {
                th { (tr!("Period")) } th.number { "kWh" }
                th.number { (tr!("CNY/kWh")) } th.number { (tr!("CNY")) }
            } }
            tbody {
                @for (period, charge, is_estimate) in &breakdown.rows { tr {
                    td {
                        a href=(address(*period)) { (period.short_name()) }
                        @if *is_estimate { " ~" }
                    }
                    (cells(charge))
                } }
                tr.sum { td { (tr!("Total")) } (cells(&breakdown.total)) }
            }
        } }
        @if breakdown.rows.iter().any(|row| row.2) {
            p.soft { (tr!("~ includes estimated readings.")) }
        }
        @if let Some(rest) = breakdown.remainder(item).filter(|_| !is_day) { p id="remainder" {
            (tr!("The bill differs from this total by {}, because some intervals are on hold or \
                  have not been recalculated yet.", shown::money(rest)))
        } }
    } }
}
