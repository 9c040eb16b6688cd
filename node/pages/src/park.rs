//! The park page: the day's results, the market and the ledger's health.

mod energy;

use std::sync::Arc;

use maud::{Markup, html};
use tr::tr;
use wattle_checks::node::{self, Problem};
use wattle_client::api::{Registry, Status};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::BuildingId;
use wattle_market::units::WattHours;
use wattle_reports::park::{ParkDay, Ratio};
use wattle_words::text::one_line;
use wattle_words::{moment, shown};

use crate::assets::{PARK_SCRIPT, PARK_STYLE};
use crate::frame::Content;
use crate::market::{Auction, DayPrices, auctions, prices};
use crate::notice::dated;
use crate::ui::{Tone, badge, heading};

/// Buildings that are shown; those with silent meters come first.
const BUILDINGS_MAX: usize = 60;
/// Alarms that are shown.
const ALARMS_MAX: usize = 5;

/// The energy of the whole park in one interval.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Flow {
    /// Which.
    pub interval: DeliveryInterval,
    /// Meters that reported it.
    pub reported: usize,
    /// All meters.
    pub meters: usize,
    /// From the sun.
    pub sun: WattHours,
    /// Out of storage.
    pub discharged: WattHours,
    /// From the grid.
    pub bought: WattHours,
    /// What people and machines used.
    pub used: WattHours,
    /// Into storage.
    pub charged: WattHours,
    /// Into the grid.
    pub fed: WattHours,
    /// What points gave to other points.
    pub shared: WattHours,
    /// Whether totals are withheld, as zero, because they would reveal a tenant's meter.
    pub is_partial: bool,
}

/// A building's meters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Building {
    /// Which.
    pub building: BuildingId,
    /// Who is in it.
    pub names: Vec<String>,
    /// Its meters.
    pub meters: usize,
    /// Those that report.
    pub reporting: usize,
    /// The last interval that one of them reported.
    pub latest: Option<DeliveryInterval>,
}

/// Everything on the page.
#[derive(Debug)]
pub struct Park {
    /// The node and its log.
    pub status: Status,
    /// The latest interval that most meters reported; none: none yet, or too few participants.
    pub flow: Option<Flow>,
    /// The day's public totals.
    pub day: ParkDay,
    /// Buildings with meters.
    pub buildings: Vec<Building>,
    /// Auctions whose gates close next.
    pub auctions: Vec<Auction>,
    /// Prices of today.
    pub prices: DayPrices,
    /// Who and what is registered, as it was lately.
    pub registry: Arc<Registry>,
    /// The time of the node's last entry, while the majority may have newer ones.
    pub stale_since: Option<Timestamp>,
    /// Real time.
    pub now: Timestamp,
    /// Sealed sizes that the node remembers, with their times, the latest first.
    pub seals: Vec<(u64, Timestamp)>,
}

/// The public page. `address` streams its content after each change.
pub fn watched(park: &Park, address: &str) -> Content {
    page(&html! { div id="overview" data-live=(address) { (self::park(park)) } })
}

/// The page with the totals and annual ratios that a signed-in user may see.
pub fn signed_in(park: &Park, day: &ParkDay, year: Option<[Ratio; 3]>) -> Content {
    page(&html! {
        script src=(PARK_SCRIPT.address()) defer {}
        div id="overview" { (content(park, day, year)) }
    })
}

/// The content of the public page.
pub fn park(park: &Park) -> Markup {
    content(park, &park.day, None)
}

fn page(content: &Markup) -> Content {
    Content {
        title: tr!("Park overview"),
        body: html! {
            link rel="stylesheet" href=(PARK_STYLE.address());
            p.verdict id="silent" hidden {
                (tr!("The node is not responding. Live updates have stopped."))
            }
            (content)
        },
    }
}

fn content(park: &Park, day: &ParkDay, year: Option<[Ratio; 3]>) -> Markup {
    let (status, offset) = (&park.status, park.status.utc_offset_minutes);
    let clock = html! { span.soft.desktop {
        (tr!("Park time: {}", moment::minute_text(status.park_time_ms, offset)))
        @if status.speed() > 1 { " " (tr!("(running at {}× speed)", status.speed())) }
    } };
    let body = html! {
        (heading(&tr!("Park overview"), &energy::period(day, park.prices.first, offset), clock))
        (energy::figures(day))
        div.cards.park-energy {
            (energy::flow(park.flow, day, offset))
            (energy::chart(day, offset))
        }
        @if let Some(ratios) = year { (energy::targets(ratios)) }
        (prices(&park.prices))
        (auctions(&park.auctions, offset))
        (health(park))
    };
    dated(body, park.stale_since, status.park_time_ms, offset)
}

/// Energy of a quarter of an hour as power.
pub fn power(energy: WattHours) -> String {
    let watts = i128::from(energy.0) * 4;
    let tenths = (watts + 50).div_euclid(100);
    match tenths.abs() {
        0..1_000 => format!("{}.{} kW", tenths / 10, (tenths % 10).abs()),
        _ => {
            let whole = shown::grouped(((watts + 500).div_euclid(1_000)).unsigned_abs());
            format!("{whole} kW")
        }
    }
}

fn alarms(all: &[Problem]) -> Markup {
    let more = all.len().saturating_sub(ALARMS_MAX);
    html! {
        @if !all.is_empty() {
            div {
                h2 { (tr!("Alerts")) }
                ul {
                    @for problem in all.iter().take(ALARMS_MAX) {
                        li { (one_line(&problem.what)) }
                    }
                }
                @if more > 0 { p { (tr!("{} more. To see all, run: wattle doctor", more)) } }
                @else { p { (tr!("The operator finds each remedy with wattle doctor.")) } }
            }
        }
    }
}

fn buildings(all: &[Building], offset: i16) -> Markup {
    let mut order: Vec<&Building> = all.iter().collect();
    order.sort_by_key(|one| (one.reporting == one.meters, one.building));
    let more = order.len().saturating_sub(BUILDINGS_MAX);
    html! {
        @if !all.is_empty() {
            h2 { (tr!("Buildings")) }
            ul.buildings {
                @for one in order.iter().take(BUILDINGS_MAX) {
                    li.text-warn[one.reporting < one.meters] {
                        b { (tr!("Building {}", one.building.0)) }
                        span { @for (place, name) in one.names.iter().enumerate() {
                            @if place > 0 { ", " }
                            bdi { (one_line(name)) }
                        } }
                        span.soft {
                            (tr!("{0} of {1} meters reporting", one.reporting, one.meters))
                            @if let Some(latest) = one.latest {
                                @let time = moment::plain_text(latest.next(), offset);
                                ", " (tr!("latest reading at {}", time))
                            }
                        }
                    }
                }
            }
            @if more > 0 { p.soft { (tr!("{} more buildings with all meters reporting", more)) } }
        }
    }
}

/// One line that opens to the seal, the operator's warnings and the meters.
fn health(park: &Park) -> Markup {
    let (status, offset) = (&park.status, park.status.utc_offset_minutes);
    let problems = node::all(status, &park.registry, park.now);
    let faults = [
        node::leader(status),
        node::sealing(status),
        node::contradiction(status),
    ];
    let state = match park.stale_since.is_none() && faults.iter().all(Option::is_none) {
        true => badge(Tone::Good, &tr!("Ledger healthy")),
        false => badge(Tone::Bad, &tr!("Ledger needs attention")),
    };
    let (today, _) = moment::day_and_time(park.prices.first, offset);
    html! { details.card.health {
        summary {
            (state) " "
            @if let Some((_, time)) = park.seals.first() {
                @let time = moment::minute_text(*time, offset);
                (tr!("sealed {}", time.trim_start_matches(&today).trim())) " "
            }
            @if !problems.is_empty() { (badge(Tone::Warn, &tr!("Warnings: {}", problems.len()))) }
        }
        p {
            (tr!(
                "{0} entries. The last seal was signed by {1} of {2} nodes ({3} required).",
                shown::grouped(status.tree_size.into()),
                status.sealing.cosigners.len(),
                status.sealing.voters,
                status.sealing.needed
            ))
            " " a href="/verify" { (tr!("How to verify the ledger")) }
        }
        (alarms(&problems))
        (buildings(&park.buildings, offset))
    } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn energy_of_a_quarter_is_power() {
        for (energy, text) in [
            (0, "0.0 kW"),
            (1_525, "6.1 kW"),
            (24_999, "100 kW"),
            (2_500_000, "10,000 kW"),
        ] {
            assert_eq!(power(WattHours(energy)), text);
        }
    }

    #[test]
    fn names_stay_text_and_silent_buildings_come_first() {
        let building = |number: u16, reporting| Building {
            building: BuildingId(number),
            names: vec!["<b>mill</b>".to_owned()],
            meters: 2,
            reporting,
            latest: None,
        };
        let page = buildings(&[building(1, 2), building(2, 1)], 480).into_string();
        assert!(page.contains("&lt;b&gt;mill&lt;/b&gt;"), "{page}");
        assert!(page.find("Building 2").unwrap() < page.find("Building 1").unwrap());
    }
}
