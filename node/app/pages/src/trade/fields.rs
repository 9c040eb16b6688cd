//! The inputs that the trading forms share, and how their values are read.

use std::str::FromStr;

use maud::{Html, html};
use tr::tr;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Price, WattHours};
use wattle_reports::schedule::time;
use wattle_words::{amount, moment};

/// The names and values that a form sent.
#[derive(Debug)]
pub struct Fields(pub Vec<(String, String)>);

impl Fields {
    pub(super) fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.0
            .iter()
            .filter(move |(key, _)| key == name)
            .map(|(_, value)| value.trim())
    }

    /// A missing field is empty.
    pub(super) fn text(&self, name: &str) -> &str {
        self.all(name).next().unwrap_or_default()
    }

    pub(super) fn number<T: FromStr>(&self, name: &str) -> Result<T, String> {
        number(self.text(name))
    }

    /// Energy, in kWh unless it has a unit.
    pub(super) fn energy(&self, name: &str) -> Result<WattHours, String> {
        amount::kwh(self.text(name))
    }

    pub(super) fn price(&self, name: &str) -> Result<Price, String> {
        match amount::price(self.text(name))? {
            price if price < Price::ZERO => Err(tr!("The price cannot be negative.")),
            price => Ok(price),
        }
    }

    pub(super) fn optional_price(&self, name: &str) -> Result<Option<Price>, String> {
        (!self.text(name).is_empty())
            .then(|| self.price(name))
            .transpose()
    }

    /// The first interval of a date.
    pub(super) fn day(&self, name: &str, offset: i16) -> Result<DeliveryInterval, String> {
        moment::first_of_day(self.text(name), offset).ok_or_else(|| tr!("Select a date."))
    }

    /// The values of [`hours`], in intervals since midnight. They differ, but in either order.
    pub(super) fn hours(&self) -> Result<(u8, u8), String> {
        match (self.number("from")?, self.number("until")?) {
            (from @ 0..96, until @ 1..=96) if from != until => Ok((from, until)),
            _ => Err(ends_too_early()),
        }
    }
}

pub(super) fn number<T: FromStr>(text: &str) -> Result<T, String> {
    amount::plain(text)
        .parse()
        .map_err(|_| tr!("“{}” is not a whole number in the allowed range.", text))
}

pub(super) fn ends_too_early() -> String {
    tr!("The end must be later than the start.")
}

/// Selectors for a start and an end time.
pub(super) fn hours(from: u8, until: u8) -> Html {
    let select = |name, first: u8, chosen| {
        html! { select name=(name) {
            @for at in first..first + 96 { option value=(at) selected[at == chosen] { (time(at)) } }
        } }
    };
    html! { div.pair {
        label { (tr!("Start time")) (select("from", 0, from)) }
        label { (tr!("End time")) (select("until", 1, until)) }
    } }
}

/// The inputs for an order's energy and price.
pub(super) fn amounts(quantity: &str, limit: &str) -> Html {
    let input = |name, value| {
        html! {
            input name=(name) value=(value) inputmode="decimal" autocomplete="off" required;
        }
    };
    html! { div.pair {
        label { (tr!("Total energy, kWh")) (input("quantity", quantity)) }
        label { (tr!("Limit, CNY/kWh")) (input("limit", limit)) }
    } }
}

/// A choice between two values.
pub(super) fn choice(name: &str, legend: &str, options: [(&str, String); 2], chosen: &str) -> Html {
    html! { fieldset.segments {
        legend.hidden { (legend) }
        @for (value, label) in options {
            label { input type="radio" name=(name) value=(value) checked[value == chosen]; (label) }
        }
    } }
}
