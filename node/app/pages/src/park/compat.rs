//! Released functions that [`Overview`] supersedes.

use maud::Markup;
use wattle_reports::park::flows::{FlowPeriod, ParkFlows};
use wattle_reports::park::{ParkDay, Ratio};

use super::{Overview, Park};
use crate::frame::Content;

fn overview(park: &Park) -> Overview<'_> {
    let live = park
        .flow
        .map(|it| ParkFlows::new(FlowPeriod::Live(it.interval), it.totals()));
    Overview::new(park, live)
}

/// The public page. `address` streams its content after each change.
#[deprecated(note = "use Overview::page")]
pub fn watched(park: &Park, address: &str) -> Content {
    overview(park).page(Some(address))
}

/// The page with the totals and annual ratios that a signed-in user may see.
#[deprecated(note = "use Overview::page")]
pub fn signed_in(park: &Park, day: &ParkDay, year: Option<[Ratio; 3]>) -> Content {
    Overview {
        day,
        year,
        ..overview(park)
    }
    .page(None)
}

/// The content of the public page.
#[deprecated(note = "use Overview::content")]
pub fn park(park: &Park) -> Markup {
    overview(park).content()
}
