//! The park page: a picture of the park, its way to zero carbon, and the day's results and prices.

mod building;
mod direct_connection;
mod energy;
mod picture;

use std::sync::Arc;

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{Registry, Status};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::BuildingId;
use wattle_market::units::WattHours;
use wattle_reports::park::flows::{FlowPeriod, ParkFlows, ParkTotals};
use wattle_reports::park::{Audience, ParkDay, Ratio};
use wattle_reports::trading::has_sellers;
use wattle_reports::year::Year;
use wattle_words::{moment, shown};

use crate::assets::{PARK_SCRIPT, PARK_STYLE};
use crate::frame::Content;
use crate::market::{DayPrices, prices, retail_prices};
use crate::notice::dated;
use crate::observed::co2_stat;
use crate::ui::heading;
use crate::zero_carbon;

/// The energy of the whole park in one interval.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Flow {
    /// The interval.
    pub interval: DeliveryInterval,
    /// Meters that reported it.
    pub reported: usize,
    /// All meters.
    pub meters: usize,
    /// Solar generation.
    pub sun: WattHours,
    /// Battery discharge.
    pub discharged: WattHours,
    /// From the grid.
    pub bought: WattHours,
    /// Consumption.
    pub used: WattHours,
    /// Battery charge.
    pub charged: WattHours,
    /// Into the grid.
    pub fed: WattHours,
    /// Energy delivered between points.
    pub shared: WattHours,
    /// Whether totals are withheld, as zero, because they would reveal a tenant's meter.
    pub is_partial: bool,
}

impl Flow {
    /// The same totals, with `None` for those that may be withheld.
    pub fn totals(&self) -> ParkTotals {
        let shown = |energy: i64| (energy != 0 || !self.is_partial).then_some(WattHours(energy));
        let mut totals = ParkTotals::default();
        (totals.solar, totals.used) = (shown(self.sun.0), shown(self.used.0));
        (totals.grid, totals.shared) = (shown(self.bought.0 - self.fed.0), shown(self.shared.0));
        if let (Some(used), Some(solar), Some(grid)) = (totals.used, totals.solar, totals.grid) {
            totals.battery = Some(WattHours(used.0 - solar.0 - grid.0));
        }
        totals
    }
}

/// A building's meters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Building {
    /// Its ID.
    pub building: BuildingId,
    /// The names of its tenants.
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
    /// The latest interval that most meters reported. `None` if there is none yet, or if the park
    /// has too few participants.
    pub flow: Option<Flow>,
    /// The day's public totals.
    pub day: ParkDay,
    /// Buildings with meters.
    pub buildings: Vec<Building>,
    /// Today's prices. Those of the market are only for the intervals with a public volume.
    pub prices: DayPrices,
    /// A recent copy of the whole registry.
    pub registry: Arc<Registry>,
    /// The time of the node's last entry, if the node may be behind the others.
    pub stale_since: Option<Timestamp>,
    /// Real time.
    pub now: Timestamp,
    /// Sealed sizes that the node remembers, with their times, the latest first.
    pub seals: Vec<(u64, Timestamp)>,
}

/// The park as one reader may see it.
#[derive(Debug)]
pub struct Overview<'a> {
    /// What everyone may see.
    pub park: &'a Park,
    /// The buildings, with their tenants' names if the reader may see them.
    pub buildings: &'a [Building],
    /// The day's totals.
    pub day: &'a ParkDay,
    /// Today's prices.
    pub prices: &'a DayPrices,
    /// The annual ratios, for a signed-in reader.
    pub year: Option<[Ratio; 3]>,
    /// The year's energy and CO₂, for a signed-in reader.
    pub months: Option<&'a Year>,
    /// The flows in the picture, if anything was measured or billed.
    pub flows: Option<ParkFlows>,
}

impl<'a> Overview<'a> {
    /// A visitor's overview.
    pub fn new(park: &'a Park, flows: Option<ParkFlows>) -> Self {
        Overview {
            park,
            buildings: &park.buildings,
            day: &park.day,
            prices: &park.prices,
            year: None,
            months: None,
            flows,
        }
    }

    /// The page. It follows the public `stream` at that address, or else polls.
    pub fn page(&self, stream: Option<&str>) -> Content {
        Content {
            title: tr!("Park overview"),
            body: html! {
                link rel="stylesheet" href=(PARK_STYLE.address());
                p.verdict id="silent" hidden {
                    (tr!("The node is not responding. Live updates have stopped."))
                }
                @if stream.is_none() { script src=(PARK_SCRIPT.address()) defer {} }
                div id="overview" data-live=[stream] { (self.content()) }
            },
        }
    }

    /// The part of the page that changes.
    pub fn content(&self) -> Html {
        let park = self.park;
        let day = self.day;
        let status = &park.status;
        let offset = park.status.utc_offset_minutes;
        let clock = html! { span.soft.desktop {
            (tr!("Park time: {}", moment::minute_text(status.park_time_ms, offset)))
            @if status.speed() > 1 { " " (tr!("(running at {}× speed)", status.speed())) }
        } };
        let has_market = self.has_market();
        let today = if has_market {
            prices(self.prices)
        } else {
            retail_prices(self.prices)
        };
        let body = html! {
            (heading(&tr!("Park overview"), &self.purpose(has_market), clock))
            (picture::picture(self, has_market))
            @if let Some(year) = self.months { (zero_carbon::card(year, emissions(year))) }
            @if self.is_unmeasured() {
                @if let Some(flows) = &self.flows {
                    @if let FlowPeriod::Month(month) = flows.period {
                        (energy::billed_month(month, flows.totals, self.months))
                    }
                }
                p.soft.disclosure {
                    (tr!("No meter has reported today, so today's energy is not known."))
                }
                (today)
            } @else {
                h2 { (energy::period(day, park.prices.first, offset)) }
                (energy::figures(day, has_market))
                div.cards { (energy::chart(day, offset)) (today) }
            }
            @if let Some(ratios) = self.year {
                (direct_connection::targets(ratios, self.months))
            }
        };
        dated(body, park.stale_since, status.park_time_ms, offset)
    }

    fn has_market(&self) -> bool {
        let now = DeliveryInterval::containing(self.park.status.park_time_ms);
        has_sellers(&self.park.registry, now)
    }

    fn purpose(&self, has_market: bool) -> String {
        let has_roof = self
            .park
            .registry
            .points
            .iter()
            .any(|row| row.point.generation_w > 0);
        if has_market {
            tr!("Tenants sell spare solar power to their neighbors, on one signed ledger.")
        } else if has_roof && self.day.audience == Audience::Office {
            tr!(
                "To let tenants share the roof's power, read the main meter's export register each \
                 month, and enroll the tenants and the roof in the surplus pool. The guide to \
                 moving in has the two commands."
            )
        } else {
            tr!("The park's readings and bills are on one signed ledger.")
        }
    }

    /// Whether the day is settled on estimates alone.
    fn is_unmeasured(&self) -> bool {
        let has_figures = match self.flows.as_ref().map(|it| it.period) {
            Some(FlowPeriod::Month(_)) => false,
            Some(_) => true,
            None => self.day.intervals.is_empty(),
        };
        !has_figures && self.day.intervals.values().all(|it| it.is_estimate)
    }
}

fn emissions(year: &Year) -> Html {
    let co2 = co2_stat(year.energy(|it| it.co2_ug), &tr!("From grid electricity"));
    html! { div.stats { (co2) } }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn interval_energy_is_shown_as_average_power() {
        for (energy, text) in [
            (0, "0.0 kW"),
            (1_525, "6.1 kW"),
            (24_999, "100 kW"),
            (2_500_000, "10,000 kW"),
        ] {
            assert_eq!(power(WattHours(energy)), text);
        }
    }
}
