//! Amounts as a study shows them. It is an estimate, so they are rounded to whole units.

use tr::tr;
use wattle_market::units::{Money, Price};
use wattle_words::{moment, shown};

use crate::accounts::Costs;
use crate::investment::Investment;
use crate::results::{Gain, Study};

/// Nano-yuan as `12,214`.
pub(super) fn yuan(amount: i128) -> String {
    shown::decimal(amount, Money::YUAN.0.into(), 0)
}

/// The same with its unit.
pub(super) fn money(amount: i128) -> String {
    wattle_words::message!("unit.cny", yuan(amount))
}

/// A gain with its sign.
pub(super) fn signed(amount: i128) -> String {
    let is_positive = 2 * amount >= Money::YUAN.0.into();
    format!("{}{}", if is_positive { "+" } else { "" }, yuan(amount))
}

/// Watt-hours or watts in thousands.
pub(super) fn kilo(value: impl Into<i128>) -> String {
    shown::decimal(value.into(), 1_000, 0)
}

/// A price without trailing zeros beyond the fen.
pub(super) fn price(price: Price) -> String {
    match price.0 % 10_000 {
        0 => shown::fixed(price.0 / 10_000, 2),
        _ => shown::price(price),
    }
}

pub(super) fn payback(months: Option<i128>) -> String {
    match months {
        Some(months) => tr!("{} years", shown::decimal(months, 12, 1)),
        None => tr!("Not within its life"),
    }
}

pub(super) fn period(study: &Study) -> String {
    let date = |at| moment::day_and_time(at, study.prices.offset()).0;
    let first = date(study.from);
    let last = date(study.until.minus(1));
    tr!(
        "{0} to {1} ({2} day)" | "{0} to {1} ({2} days)" % study.days,
        first,
        last,
        study.days
    )
}

/// What is built, such as `300 kW of solar`.
pub(super) fn equipment(investment: &Investment) -> String {
    let solar = investment
        .solar
        .map(|it| tr!("{} kW of solar", kilo(it.power_w)));
    let battery = investment.battery.map(|battery| {
        tr!(
            "a battery of {0} kWh and {1} kW",
            kilo(battery.capacity.0),
            kilo(battery.power_w)
        )
    });
    let parts = solar.into_iter().chain(battery);
    let joined = parts.reduce(|solar, battery| tr!("{0} and {1}", solar, battery));
    joined.unwrap_or_default()
}

/// The headings of [`cost_cells`].
pub(super) fn cost_headings(study: &Study) -> Vec<String> {
    relevant(
        study,
        [
            tr!("Cost with Wattle"),
            tr!("Gain against resale"),
            tr!("Gain against separate accounts"),
        ],
    )
}

pub(super) fn cost_cells(study: &Study, costs: Costs) -> Vec<String> {
    let gain = Gain::of(costs, study.coverage);
    relevant(
        study,
        [
            yuan(costs.wattle),
            signed(gain.against_resale),
            signed(gain.against_separate_accounts.unwrap_or_default()),
        ],
    )
}

/// The header of a table with a label and these columns of numbers.
pub(super) fn header(
    label: String,
    numbers: impl IntoIterator<Item = String>,
) -> impl Iterator<Item = String> {
    let numbers = numbers.into_iter().map(|heading| format!(">{heading}"));
    [label].into_iter().chain(numbers)
}

/// Drops the gain against resale where nobody trades, and the other gain where it is unknown.
pub(super) fn relevant(study: &Study, cells: [String; 3]) -> Vec<String> {
    let [cost, resale, separate] = cells;
    [
        Some(cost),
        study.has_trades.then_some(resale),
        study.coverage.has_tenant_curves.then_some(separate),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// Basis points without trailing zeros.
pub(super) fn rate(basis_points: u32) -> String {
    format!("{}%", f64::from(basis_points) / 100.0)
}
