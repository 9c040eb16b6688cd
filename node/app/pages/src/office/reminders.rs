//! Printable payment reminders, with one sheet for each tenant.

use maud::{Html, html};
use tr::tr;
use wattle_formats::record::PaymentOptions;
use wattle_reports::account::Customer;
use wattle_reports::overview::Dues;
use wattle_reports::receivables::overdue;
use wattle_words::date::Date;
use wattle_words::shown;

use super::name;
use crate::frame::Content;
use crate::tenant::payment::Remittance;
use crate::tenant::{back_link, content};
use crate::ui::{self, Icon};

/// The reminders for those customers who have an overdue amount.
pub fn page(customers: &[Customer], options: &PaymentOptions, today: Date) -> Content {
    let dues = customers.iter().map(|it| (it, Dues::of(it, today)));
    let debtors = Vec::from_iter(dues.filter(|(_, dues)| dues.overdue > 0));
    let title = tr!("Payment reminders: {}", debtors.len());
    let print =
        html! { button data-print { (ui::icon(Icon::Print)) (tr!("Print or save as PDF")) } };
    let advice = tr!("Import the latest bank statement before you send them.");
    let body = html! {
        (back_link("/office/tenants?show=overdue", &tr!("Tenants")))
        div.no-print { (ui::heading(&title, &advice, print)) }
        @for (customer, dues) in &debtors { (sheet(customer, dues, options, today)) }
    };
    let Content { title, body } = content(title, &body);
    super::page(title, body)
}

fn sheet(customer: &Customer, dues: &Dues, options: &PaymentOptions, today: Date) -> Html {
    let remittance = Remittance {
        customer,
        options,
        amount: dues.overdue,
        reference: &dues.reference,
    };
    let request = tr!(
        "As of {0}, {1} of your electricity charges is overdue. Please pay it now. If you have \
         paid in the last few days, please disregard this reminder.",
        today,
        shown::money(dues.overdue)
    );
    let later = dues.outstanding - dues.overdue;
    html! { article.card.a4.wrapped.reminder data-participant=(customer.id) {
        h2 { (tr!("Payment reminder")) }
        p { b { (name(&customer.party.legal_name)) } br; (name(&customer.party.address)) }
        p { (request) }
        table {
            thead { tr {
                th { (tr!("Item")) }
                th { (tr!("Due date")) }
                th.number { (tr!("Amount, CNY")) }
                th.number { (tr!("Still to pay")) }
            } }
            tbody {
                @for (debt, unpaid) in overdue(customer, today) { tr {
                    td { (name(&debt.label())) }
                    td { (debt.due) }
                    td.number { (shown::yuan(debt.amount)) }
                    td.number { (shown::yuan(unpaid)) }
                } }
                tr.sum {
                    td colspan="3" { (tr!("Overdue")) }
                    td.number { (shown::yuan(dues.overdue)) }
                }
            }
        }
        @if later > 0 { p { (tr!("A further {} is billed, but not overdue.", shown::money(later))) } }
        h3 { (tr!("How to pay")) }
        (remittance.details())
        p.signature { (name(&customer.landlord.legal_name)) br; (today) }
    } }
}
