//! The month page of version 0.1, which `tenant` replaces.

use wattle_client::api::{Balance, Day, OpenOrder, RegisteredPoint};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_reports::usage::{Period, Span, Totals, Usage};
use wattle_words::moment;

use crate::frame::Content;
pub use crate::market::Ahead;
use crate::market::NextDayPrices;
use crate::saved::Saved;
use crate::tenant::Links;
use crate::tenant::energy::{Energy, energy};

/// Everything on the page.
#[derive(Debug)]
pub struct Month {
    /// The tenant.
    pub participant: ParticipantId,
    /// The tenant's name.
    pub name: String,
    /// The month.
    pub month: LocalMonth,
    /// Its days on which something was settled.
    pub days: Vec<Day>,
    /// What they saved.
    pub saved: Saved,
    /// The account balance.
    pub balance: Balance,
    /// The tenant's points.
    pub points: Vec<RegisteredPoint>,
    /// The tenant's open orders.
    pub orders: Vec<OpenOrder>,
    /// The prices of the next 24 hours.
    pub ahead: NextDayPrices,
    /// The park's clock, in minutes ahead of UTC.
    pub utc_offset_minutes: i16,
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
