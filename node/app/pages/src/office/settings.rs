//! The Settings page: what applies to the whole park, each with the form that changes it.

use maud::{Html, html};
use tr::tr;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Price;
use wattle_office::entry::tariff::upcoming;
use wattle_office::plan::payment_options;
use wattle_office::{Fields, Park, documents, price_basis};
use wattle_reports::account::Customer;
use wattle_words::shown;

use super::{facts, message, saved};
use crate::frame::Content;
use crate::tenant::price_remark;
use crate::ui::{self, Tone};

/// The page's path.
pub const HERE: &str = "/office/settings";

/// The forms that the field `form` opens at that path.
pub const FORMS: &[&str] = &["payee", "hours", "holidays", "park-prices", "payment-code"];

/// The current values. `open` has the months whose prices can still be entered.
pub fn page(
    customers: &[Customer],
    open: &[LocalMonth],
    fields: &Fields,
    park: Park<'_>,
) -> Content {
    let title = tr!("Settings");
    let subtitle = tr!("A change that needs the office's full keys waits for their signature.");
    let body = html! {
        (ui::heading(&title, &subtitle, html! {}))
        (saved(fields))
        div.cards {
            (payee(customers.first(), park))
            (tariffs(open, park))
            (park_prices(park))
            (holidays(park))
        }
    };
    super::page(title, body)
}

pub(super) fn address(form: &str) -> String {
    format!("{HERE}?form={form}")
}

fn link(address: &str, label: &str) -> Html {
    html! { a.button.secondary.small href=(address) { (label) } }
}

fn payee(customer: Option<&Customer>, park: Park<'_>) -> Html {
    let payee = customer.map(|it| it.landlord.clone()).unwrap_or_default();
    let mut rows = vec![
        (tr!("Legal name"), payee.legal_name),
        (tr!("Bank"), payee.bank),
        (tr!("Account number"), payee.bank_account),
    ];
    rows.retain(|it| !it.1.is_empty());
    rows.extend(payment_options::describe(&park.registry.payment_options()));

    html! { section #payee {
        h2 { (tr!("Payee and bank account")) }
        @if customer.and_then(Customer::payee_warning).is_some() {
            (message(Tone::Warn, &tr!("The bills lack the payee's legal name or bank account.")))
        }
        (facts(&rows))
        div.actions {
            (link(&address("payee"), &tr!("Enter the payee")))
            (link(&address("payment-code"), &tr!("Payment code and phone")))
        }
    } }
}

fn tariffs(open: &[LocalMonth], park: Park<'_>) -> Html {
    let this_month = LocalMonth::of(park.now, park.offset());
    let next = LocalMonth::of(upcoming(park).0, park.offset());

    html! { section #tariffs {
        h2 { (tr!("Hours and prices")) }
        (price_remark(price_basis::of_market(park.now, park), this_month))
        (facts(&documents::month_prices(this_month, park)))
        div.actions {
            @for month in open.iter().chain([&next]) {
                (link(&format!("/office/tariffs?month={month}"), &tr!("Prices for {}", month)))
            }
            (link(&address("hours"), &tr!("Change the hours")))
        }
    } }
}

fn park_prices(park: Park<'_>) -> Html {
    let registry = park.registry;
    let terms = registry
        .price_schedule(park.genesis)
        .uncapped_terms(park.now);
    let monthly = registry.month_terms.iter().rfind(|it| it.from <= park.now);
    let demand = monthly.map(|it| (tr!("Demand price, CNY/kW"), Price(it.terms.prices.demand)));
    let prices = demand.into_iter().chain([
        (tr!("Feed-in price, CNY/kWh"), terms.feed_in),
        (tr!("Wheeling charge, CNY/kWh"), terms.wheeling),
    ]);
    let rows = Vec::from_iter(prices.map(|(label, price)| (label, shown::price(price))));

    html! { section #park-prices {
        h2 { (tr!("Demand, feed-in and wheeling prices")) }
        (facts(&rows))
        div.actions {
            (link(&address("park-prices"), &tr!("Edit prices")))
        }
    } }
}

fn holidays(park: Park<'_>) -> Html {
    let rows = park.registry.calendars.iter().map(|calendar| {
        let days = tr!("{n} holiday" | "{n} holidays" % calendar.holidays.len());
        (calendar.year.to_string(), days)
    });

    html! { section #holidays {
        h2 { (tr!("Holidays")) }
        (facts(&Vec::from_iter(rows)))
        div.actions { (link(&address("holidays"), &tr!("Enter a year's holidays"))) }
    } }
}
