//! All bills of a month, and their downloads.

use maud::{Html, html};
use tr::tr;
use wattle_market::interval::LocalMonth;
use wattle_office::Fields;
use wattle_office::bills::{BillList, BillRow};
use wattle_office::plan::Refusal;
use wattle_office::records::Notices;
use wattle_office::review::Confirmed;
use wattle_reports::account::Customer;
use wattle_words::shown;

use super::{amount, facts, listing, message, name, page, sentence};
use crate::doubts::{self, Checkbox};
use crate::frame::Content;
use crate::ui::{self, Icon, Tone};

/// A closed month's bills, with a choice of the `closed` months and links to the `drafts`.
pub fn list(
    list: Option<&BillList>,
    closed: &[LocalMonth],
    drafts: &[LocalMonth],
    fields: &Fields,
) -> Content {
    let title = list.map_or_else(|| tr!("Bills"), |it| tr!("Bills for {}", it.month));
    let months = html! {
        @if let Some(list) = list {
            @let notice = "/office/bills/download?file=notice.html&month=";
            a.button.secondary href={ (notice) (list.month) } {
                (ui::icon(Icon::Print)) (tr!("Notice for tenants"))
            }
        }
        a.button.secondary href="/office/corrections" { (tr!("Corrections")) }
        @if !drafts.is_empty() {
            a.button.secondary href="/office/bills/notices" { (tr!("Payment notices")) }
        }
        @for month in drafts {
            a.button.plain href={ "/office/draft?month=" (month) } { (tr!("Draft {}", month)) }
        }
        @if closed.len() > 1 { form.search {
            select name="month" aria-label=(tr!("Month")) { @for month in closed.iter().rev() {
                option selected[list.is_some_and(|it| it.month == *month)] { (month) }
            } }
            button.secondary { (tr!("Show")) }
        } }
    };
    let files = [
        ("summary", tr!("Bill summary")),
        ("vouchers", tr!("Journal vouchers")),
        ("vat-invoices", tr!("VAT invoice lines")),
        ("markup", tr!("Markup by tenant")),
    ];
    let body = html! {
        (ui::heading(&title, "", months))
        @if let Some(list) = list {
            (totals(list))
            (table(list, fields, false))
            section {
                h2 { (tr!("Files for accounting")) }
                ul.rows { @for (file, label) in &files {
                    li { div { (label) } (downloads(file, list.month)) }
                } }
            }
        } @else {
            @let text = tr!("Bills and vouchers are issued when the month closes.");
            section { (ui::empty(Icon::Bill, &text)) }
        }
    };
    page(title, body)
}

/// The button that prints the payment notices, and the tenants whose amounts can still change.
pub fn notices(notices: Result<&Notices, &Refusal>, customers: &[Customer]) -> Content {
    let title = tr!("Payment notices");
    let subtitle =
        tr!("They ask for payment before the month closes, once a bill's readings are in.");
    let list = |notices: &Notices| {
        let is_billed = |id: &&Customer| {
            let mut bills = notices.draft.months.iter().flat_map(|month| &month.bills);
            notices.includes(id) && bills.any(|draft| draft.bill.participant == id.id)
        };
        let count = customers.iter().filter(is_billed).count();
        let withheld = customers
            .iter()
            .filter_map(|it| Some((it.name.clone(), sentence(notices.withheld.get(&it.id)?))));
        let withheld = Vec::from_iter(withheld);
        let is_doubtful = !Confirmed::of(&notices.doubts).is_empty();
        let print = html! { (ui::icon(Icon::Print)) (tr!("Print all")) };

        html! { section #notices {
            div.card-head {
                h2 { (tr!("{n} notice for {0}" | "{n} notices for {0}" % count, notices.month)) }
                @if count > 0 && !is_doubtful {
                    a.button data-print href=(address("notices.html", notices.month)) { (print) }
                }
            }
            @if count > 0 { (doubts::list(&notices.doubts)) }
            @if count > 0 && is_doubtful { form.form action="/office/bills/download" {
                (super::hidden(&Fields::default().with("month", notices.month).with("file", "notices.html")))
                (doubts::confirmation("confirmed", &notices.doubts, Checkbox::Required))
                div { button { (print) } }
            } }
            @if !withheld.is_empty() {
                h3 { (tr!("These bills can still change")) }
                (facts(&withheld))
            }
        } }
    };

    let body = html! {
        (ui::heading(&title, &subtitle, html! {}))
        @match notices {
            Ok(notices) => (list(notices)),
            Err(refusal) if !refusal.missing.is_empty() => (doubts::list(&refusal.missing)),
            Err(refusal) => (message(Tone::Neutral, &refusal.page_text())),
        }
    };
    page(title, body)
}

pub(super) fn totals(list: &BillList) -> Html {
    let count = shown::grouped(list.rows.len() as u128);
    html! { div.stats {
        (amount(Icon::Wallet, "park", &tr!("Charged to tenants"), list.charged))
        @if list.credited != 0 {
            (amount(Icon::Sun, "sun", &tr!("Credited to sellers"), list.credited))
        }
        (ui::stat(Icon::Bill, "grid", &tr!("Number of bills"), &count, "", ""))
    } }
}

/// With `has_sheet`, a script fills in the amounts of the billing sheet, which the browser keeps.
pub(super) fn table(list: &BillList, fields: &Fields, has_sheet: bool) -> Html {
    let rows = |rows: &[&BillRow]| {
        html! { div.wide tabindex="0" { table {
            thead { tr {
                th { (tr!("Tenant")) } th.desktop { (tr!("Bill number")) }
                th.number { (tr!("Previous bill")) }
                @if has_sheet { th.number data-sheet hidden { (tr!("Your sheet")) } }
                th.number { (tr!("Bill total")) }
            } }
            tbody { @for row in rows { tr data-participant=(row.participant) {
                td { a href={ "/participants/" (row.participant) "/bills/" (list.month) } {
                    (name(&row.legal_name))
                } }
                td.desktop { (row.number) }
                td.number.soft { (row.previous.map_or_else(|| "–".to_owned(), shown::yuan)) }
                @if has_sheet { td.number data-sheet=(row.participant) hidden { "–" } }
                td.number { b { (shown::yuan(row.total)) } }
            } } }
        } } }
    };
    let text = |row: &BillRow| format!("{} {} {}", row.name, row.legal_name, row.number);
    html! { section #bills {
        div.card-head {
            h2 { (tr!("All bills, CNY")) }
            @if !list.rows.is_empty() {
                a.button.secondary.small data-print href=(address("bills.html", list.month)) {
                    (ui::icon(Icon::Print)) (tr!("Print all"))
                }
            }
        }
        (listing(&list.rows, fields, text, rows))
    } }
}

pub(super) fn address(file: &str, month: LocalMonth) -> String {
    format!("/office/bills/download?month={month}&file={file}")
}

pub(super) fn downloads(file: &str, month: LocalMonth) -> Html {
    html! { @for (extension, label) in [("xlsx", "Excel"), ("csv", "CSV")] {
        a.button.secondary.small href=(address(&format!("{file}.{extension}"), month)) {
            (ui::icon(Icon::Download)) (label)
        }
    } }
}
