//! What is due, and how to pay it.

use maud::{Html, html};
use tr::tr;
use wattle_formats::record::PaymentOptions;
use wattle_reports::account::Customer;
use wattle_reports::balance::AccountSummary;
use wattle_reports::payment_code;
use wattle_words::shown;
use wattle_words::text::one_line;

use super::amount;
use crate::ui::{Tone, notice};

/// A payment that a tenant is asked for.
pub(crate) struct Remittance<'a> {
    pub(crate) customer: &'a Customer,
    pub(crate) options: &'a PaymentOptions,
    /// Nano-yuan. Zero leaves the amount out.
    pub(crate) amount: i128,
    pub(crate) reference: &'a str,
}

/// The account's main amount with its label, and the request for payment.
pub(super) fn headline(summary: &AccountSummary, head: impl FnOnce(&str) -> Html) -> Html {
    let (label, main) = &summary.figures()[0];
    html! {
        (head(label))
        (amount(*main))
        @if let Some(request) = summary.request_beside(*main) {
            @let tone = if request.is_late { Tone::Bad } else { Tone::Warn };
            (notice(tone, html! { b { (request.title) } p { (request.text) } }))
        }
    }
}

/// The account's other figures, as far as `is_shown` accepts their amounts.
pub(super) fn figures(summary: &AccountSummary, mut is_shown: impl FnMut(i128) -> bool) -> Html {
    html! { dl.facts { @for (label, value) in &summary.figures()[1..] { @if is_shown(*value) {
        dt { (label) } dd { (shown::money(*value)) }
    } } } }
}

impl Remittance<'_> {
    pub(super) fn instructions(&self, is_open: bool) -> Html {
        let has_payee =
            !self.customer.landlord.bank_account.is_empty() || !self.options.code.is_empty();
        html! { @if !self.customer.is_landlord { details.pay open[is_open] {
            @if self.amount > 0 { summary.button.block { (tr!("Pay")) } }
            @else { summary { (tr!("How to pay")) } }
            (self.details())
            p.soft {
                @if !has_payee { (tr!("Ask the park office for its bank details.")) " " }
                (tr!("A transfer appears here once the office has recorded it."))
            }
        } } }
    }

    /// Where to pay, and the reference to quote.
    pub(crate) fn details(&self) -> Html {
        let payee = &self.customer.landlord;
        let phone = &self.options.phone;
        let amount = (self.amount > 0).then(|| shown::yuan(self.amount).replace(',', ""));
        let rows = [
            (tr!("Payee"), &*payee.legal_name),
            (tr!("Bank"), &payee.bank),
            (tr!("Bank account"), &payee.bank_account),
            (tr!("Amount, CNY"), &amount.unwrap_or_default()),
            (tr!("Payment reference"), self.reference),
        ];
        let hint = html! { p.soft.no-print { (tr!(
            "Press and hold to save the code, then scan it from your album. Put the reference in \
             the payment's note."
        )) } };

        let is_transfer =
            payment_code::needs_transfer(self.amount) && !payee.bank_account.is_empty();
        let caption = html! {
            @if is_transfer { p.soft { (tr!("This code may take only small amounts.")) } }
            (hint)
        };
        let code = payment_code::figure(&self.options.code, &payee.legal_name, &caption);

        html! {
            @if is_transfer { p { b { (tr!("Pay by bank transfer")) } } } @else { (code) }
            dl.facts.remittance {
                @for (label, value) in rows.iter().filter(|(_, value)| !value.is_empty()) {
                    dt { (label) }
                    dd {
                        bdi { (one_line(value)) }
                        button.secondary.small.no-print type="button" data-copy=(tr!("Copied"))
                            aria-label=(tr!("{0}: {1}", tr!("Copy"), label)) { (tr!("Copy")) }
                    }
                }
                @if !phone.is_empty() {
                    dt { (tr!("Office phone")) }
                    dd { a href={ "tel:" (phone.replace(' ', "")) } { (phone) } }
                }
            }
            @if is_transfer { (code) }
        }
    }
}
