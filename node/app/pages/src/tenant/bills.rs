//! The list of a tenant's bills, notes and payments, and a single bill.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::Registry;
use wattle_reports::account::{Customer, Entry, EntryKind, bill_number};
use wattle_reports::balance::AccountSummary;
use wattle_reports::invoice::{Bill, BillChange, Line};
use wattle_reports::overview::{BilledMonth, Dues, Status, adjustments};
use wattle_reports::payment::Payment;
use wattle_reports::usage::{Period, month_name};
use wattle_words::document::Document;
use wattle_words::shown;
use wattle_words::text::one_line;

use super::{Links, amount, back_link, card_head, content, payment, pending};
use crate::frame::Content;
use crate::ui::{Icon, Tone, badge, empty, heading, icon};

/// The number of rows in a list before the rest is folded.
const ROWS_VISIBLE: usize = 12;

/// A tenant's bills.
#[derive(Debug)]
pub struct Bills<'a> {
    /// The tenant's account.
    pub customer: &'a Customer,
    /// The park's registry.
    pub registry: &'a Registry,
    /// Its balance and what is due.
    pub summary: AccountSummary,
    /// What the tenant has to pay.
    pub dues: Dues,
    /// Bills and drafts, oldest first.
    pub months: Vec<BilledMonth>,
    /// Months of the tenancy that have neither, oldest first.
    pub unbilled: Vec<Period>,
    /// Whether the drafts are still being calculated.
    pub is_pending: bool,
}

impl Bills<'_> {
    fn instructions(&self, amount: i128, reference: &str, is_open: bool) -> Html {
        let remittance = payment::Remittance {
            customer: self.customer,
            options: &self.registry.payment_options(),
            amount,
            reference,
        };
        remittance.instructions(is_open && amount > 0)
    }
}

/// Renders the account with its bills, notes and payments.
pub fn overview(page: &Bills<'_>) -> Content {
    let customer = page.customer;
    let links = Links(page.customer.id);
    let body = html! {
        (heading(&tr!("Bills"), &customer.name, html! {}))
        @if page.is_pending { (pending()) }
        div.split {
            @if !customer.is_landlord { section id="dues" {
                (payment::headline(&page.summary, |label| html! { h2 { (label) } }))
                (payment::figures(&page.summary, |_| true))
                (page.instructions(page.dues.outstanding, &page.dues.reference, true))
            } }
            div {
                (history(page))
                section id="offline" { details {
                    summary { (tr!("Check your bills offline")) }
                    p.soft { (tr!(
                        "Download your entries of the signed ledger. The verifier reproduces your \
                         closed bills from them, and they show no neighbor's use or money."
                    )) }
                    div.actions {
                        a.button.secondary.small href=(links.page("view.zip")) download {
                            (icon(Icon::Download)) (tr!("Download my entries"))
                        }
                        a.button.secondary.small href="/verify" { (tr!("Get the verifier")) }
                    }
                } }
            }
        }
    };
    content(tr!("Bills"), &body)
}

/// The monthly bills, notes and payments, newest first.
pub(crate) fn history(page: &Bills<'_>) -> Html {
    let customer = page.customer;
    let links = Links(page.customer.id);
    let billed = page
        .months
        .iter()
        .map(|it| (it.month, month_row(it, links)));
    let unbilled = page.unbilled.iter().map(|period| {
        let label =
            html! { div { b { (period.name()) } } (badge(Tone::Neutral, &tr!("Not billed"))) };
        (period.month(), row(&links.energy(*period), &label))
    });
    let mut months: Vec<_> = billed.chain(unbilled).collect();
    months.sort_by_key(|(month, _)| *month);
    let payments: Vec<_> = customer.payments().map(payment_row).collect();
    html! {
        section id="months" {
            h2 { (tr!("Monthly bills")) }
            @if months.is_empty() { (empty(Icon::Bill, &tr!("There are no bills yet."))) }
            (rows(months.into_iter().rev().map(|(_, row)| row)))
        }
        (notes(adjustments(customer), links))
        section id="payments" {
            h2 { (tr!("Deposits and payouts")) }
            @if payments.is_empty() { p.soft { (tr!("No payments are recorded yet.")) } }
            (rows(payments.into_iter().rev()))
        }
    }
}

/// Renders a month's bill, or states that there is none.
pub fn bill(page: &Bills<'_>, period: Period, bill: Option<&Bill>) -> Content {
    let links = Links(page.customer.id);
    let month = period.month();
    let status = page
        .months
        .iter()
        .find(|it| it.month == month)
        .map(|it| it.status);
    let body = html! {
        (back_link(&links.page("bills"), &tr!("Bills")))
        (heading(&period.name(), &page.customer.name, html! { @if bill.is_some() {
            @for (format, symbol, name) in [
                ("print", Icon::Print, tr!("Print")),
                ("csv", Icon::Download, "CSV".to_owned()),
            ] {
                a.button.secondary.small href={ "?format=" (format) } { (icon(symbol)) (name) }
            }
        } }))
        @if let Some((bill, status)) = bill.zip(status) { div.split {
            (summary(page, bill, status))
            div {
                section id="lines" {
                    (card_head(&tr!("Itemized charges"), &links.energy(period), &tr!("Energy")))
                    (lines(bill.lines(page.registry).iter()))
                }
                (notes(adjustments(page.customer).filter(|it| it.month == Some(month)), links))
                (readings(bill))
                @if let Some(account) = bill.account_document() {
                    section.wrapped { (account.body()) }
                }
                (remarks(bill))
            }
        } } @else { section {
            (card_head(&tr!("Not billed"), &links.energy(period), &tr!("Energy")))
            (empty(Icon::Bill, &tr!("There is no bill for this month.")))
        } }
    };
    content(tr!("Electricity bill {}", month), &body)
}

/// Renders a bill or note as an A4 sheet.
pub fn sheet(document: &Document, links: Links) -> Content {
    let body = html! {
        div.title.no-print {
            (back_link(&links.page("bills"), &tr!("Bills")))
            button.small data-print { (icon(Icon::Print)) (tr!("Print or save as PDF")) }
        }
        article.card.a4.wrapped { h1 { bdi { (document.title) } } (document.body()) }
    };
    content(document.title.clone(), &body)
}

fn summary(page: &Bills<'_>, bill: &Bill, status: Status) -> Html {
    html! { section id="total" {
        div.card-head { h2 { (tr!("Bill total")) } (status_badge(status)) }
        (amount(bill.total))
        @if let Some(text) = bill.approval_warning() {
            (crate::ui::notice(crate::ui::Tone::Warn, html! { p { (text) } }))
        }
        @if let Status::Due(unpaid, _) | Status::Overdue(unpaid, _) = status {
            @let asked = bill.amount_to_pay().max(unpaid);
            @if asked > unpaid {
                p.soft { (tr!("With earlier unpaid bills, {} is due.", shown::money(asked))) }
            }
            (page.instructions(asked, &bill.number, false))
        }
        @if bill.is_draft() { p.soft { (tr!("This draft can change until the month closes.")) } }
        @if let Some(own) = bill.change() { (change(&own, true)) }
        dl.facts.savings {
            @for (label, value) in bill.trading_figures() { dt { (label) } dd { (value) } }
        }
        @if let Some(footprint) = bill.footprint() { dl.facts id="footprint" {
            @for (label, value) in footprint.figures() { dt { (label) } dd { (value) } }
        } }
        dl.facts {
            dt { (tr!("Bill number")) } dd { (bill.number) }
            @if let Status::Due(unpaid, date) | Status::Overdue(unpaid, date) = status {
                dt { (tr!("Still to pay")) } dd { (shown::money(unpaid)) }
                dt { (tr!("Due date")) } dd { (date) }
            }
        }
    } }
}

/// Lines of the bill at the current address, each linking to its details.
pub(super) fn lines<'a>(lines: impl Iterator<Item = &'a Line<'a>>) -> Html {
    html! { ul.rows { @for line in lines {
        (row(&format!("?line={}", line.item.key()), &html! {
            div { (line.item.label()) span.soft { (line.formula) } }
            b.number { (shown::yuan(line.item.amount)) }
        }))
    } } }
}

pub(crate) fn readings(bill: &Bill) -> Html {
    let table = bill.readings();
    html! { @if !table.is_empty() { section.wrapped id="readings" {
        h2 { (tr!("Meter readings for {}", month_name(bill.month()))) }
        (table.html())
    } } }
}

pub(super) fn remarks(bill: &Bill) -> Html {
    let details = bill.details();
    html! {
        @for note in bill.notes() { p.soft { (one_line(&note)) } }
        @if !details.is_empty() { details #methods {
            summary { (tr!("How this bill is calculated")) }
            @for text in details { p.soft { (one_line(&text)) } }
        } }
    }
}

/// How a bill compares with the one before it.
pub(super) fn change(change: &BillChange, has_prices: bool) -> Html {
    html! { div data-change {
        p { (change.headline()) }
        dl.facts {
            @for (label, value) in change.parts(has_prices) { dt { (label) } dd { (value) } }
        }
    } }
}

pub(super) fn row(address: &str, content: &Html) -> Html {
    html! { li { a href=(address) { (content) (icon(Icon::Right)) } } }
}

pub(super) fn rows(mut rows: impl Iterator<Item = Html>) -> Html {
    html! {
        ul.rows { @for row in rows.by_ref().take(ROWS_VISIBLE) { (row) } }
        @let rest = rows.collect::<Vec<_>>();
        @if !rest.is_empty() { details {
            summary { (tr!("Show {} more", rest.len())) }
            ul.rows { @for row in rest { (row) } }
        } }
    }
}

fn status_badge(status: Status) -> Html {
    let (tone, text) = match status {
        Status::Running => (Tone::Neutral, tr!("In progress")),
        Status::Draft => (Tone::Neutral, tr!("Awaiting approval")),
        Status::Locked => (Tone::Neutral, tr!("Being issued")),
        Status::Due(..) => (Tone::Warn, tr!("Unpaid")),
        Status::Overdue(..) => (Tone::Bad, tr!("Overdue")),
        Status::Paid => (Tone::Good, tr!("Paid in full")),
        Status::Credited => (Tone::Good, tr!("Credited")),
        Status::OwnUse => (Tone::Neutral, tr!("Own use")),
    };
    badge(tone, &text)
}

pub(super) fn month_row(month: &BilledMonth, links: Links) -> Html {
    let detail = match month.status {
        Status::Due(_, date) | Status::Overdue(_, date) => tr!("Due {}", date),
        Status::Running | Status::Draft | Status::Locked => tr!("Provisional"),
        _ => bill_number(month.month, links.0),
    };
    row(
        &links.bill(month.month),
        &html! {
            div { b { (month_name(month.month)) } span.soft { (detail) } }
            span.trailing { b { (shown::money(month.total)) } (status_badge(month.status)) }
        },
    )
}

fn payment_row(payment: &Payment) -> Html {
    html! { li {
        div { (one_line(&payment.label())) }
        span.trailing {
            b { (shown::amount(payment.amount)) }
            @if payment.reversed { (badge(Tone::Warn, &tr!("Reversed"))) }
        }
    } }
}

fn notes<'a>(entries: impl Iterator<Item = &'a Entry>, links: Links) -> Html {
    let entries = entries.map(|entry| {
        let label = html! {
            div { (one_line(&entry.label())) span.soft { (entry.date) } }
            b.number { (shown::money(entry.amount)) }
        };
        match &entry.kind {
            EntryKind::Note(it) if !entry.is_side_effect() => {
                row(&links.page(&format!("bills?note={}", it.number)), &label)
            }
            _ => html! { li { (label) } },
        }
    });
    let mut entries = entries.peekable();
    html! { @if entries.peek().is_some() { section id="notes" {
        h2 { (tr!("Notes and adjustments")) }
        (rows(entries))
    } } }
}
