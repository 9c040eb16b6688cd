//! The month page of version 0.1, which `tenant` replaces, and inputs of the order form.

use tr::tr;
use wattle_client::api::{Balance, Day, OpenOrder, RegisteredPoint};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::order::Side;
use wattle_market::units::Price;
use wattle_reports::usage::{Period, Span, Totals, Usage};
use wattle_words::moment;

use crate::frame::Content;
use crate::saved::Saved;
use crate::tenant::Links;
use crate::tenant::energy::{Energy, energy};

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
    /// What they saved.
    pub saved: Saved,
    /// Money.
    pub balance: Balance,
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

/// Renders the month as an Energy page.
#[deprecated(note = "use `tenant::energy::energy`")]
pub fn month(page: &Month) -> Content {
    let offset = page.utc_offset_minutes;
    let (first, _) = moment::of_month(page.month, offset).unwrap_or_default();
    let days = page.days.iter().map(|&day| Totals {
        day,
        intervals: 96,
        estimated: day.estimated.min(96),
        ..Totals::default()
    });
    let usage = Usage::new(
        Period::of(Span::Month, first, offset),
        &days.collect::<Vec<_>>(),
    );
    energy(&Energy {
        milligrams_per_kwh: page.saved.milligrams_per_kwh,
        ..Energy::new(Links(page.participant), &page.name, usage)
    })
}

/// A side as people say it.
pub(crate) fn side(side: Side) -> String {
    match side {
        Side::Buy => tr!("buy"),
        Side::Sell => tr!("sell"),
    }
}
