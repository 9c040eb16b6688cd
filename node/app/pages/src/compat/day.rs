//! The day page of version 0.1, which `tenant` replaces.

use wattle_client::api::Statement;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::usage::{Period, Settled, Span, Totals, Usage};

use crate::frame::Content;
use crate::tenant::Links;
use crate::tenant::energy::{Energy, energy};

/// Everything on the page.
#[derive(Debug)]
pub struct DayPage<'a> {
    /// The participant's name.
    pub name: &'a str,
    /// The day's first interval.
    pub first: DeliveryInterval,
    /// Its settled intervals.
    pub statement: &'a Statement,
    /// The park's clock, in minutes ahead of UTC.
    pub utc_offset_minutes: i16,
}

/// Renders the day as an Energy page.
#[deprecated(note = "use `tenant::energy::energy`")]
pub fn day(page: &DayPage<'_>) -> Content {
    let lines = page.statement.lines.iter().cloned();
    let settled: Vec<_> = lines
        .map(|line| Settled::new(line, Vec::new(), None))
        .collect();
    let period = Period::of(Span::Day, page.first, page.utc_offset_minutes);
    let usage = Usage::new(period, &Totals::by_interval(&settled));
    energy(&Energy::new(
        Links(page.statement.participant),
        page.name,
        usage,
    ))
}
