//! Fetches the agent's inputs from a node: the served meter's past load, generation and prices.

use tr::tr;
use wattle_agent::controller::{History, history_start, month_start};
use wattle_agent::delivery::Deliveries;
use wattle_agent::limits::HORIZON;
use wattle_agent::prelude::*;
use wattle_agent::sales::Sales;
use wattle_agent::site::{self, ServedMeter};
use wattle_client::Client;
use wattle_client::api::{Extent, MeasuredInterval, Registry, SettledLine};
use wattle_formats::registration::{CarbonFactor, MeterKind, Point, RuleSet, TariffId};
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_market::schedule::{PriceRecords, PriceSchedule};
use wattle_market::settlement::supply::Supply;
use wattle_office::price_basis;
use wattle_ordered::Map;

use super::args::PointArgs as AgentPointArgs;
use super::{main_meter, trade};
use crate::shared::arguments::point::point_of;
use crate::shared::client::accounts::lines;
use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// How far back a simulated battery is replayed: five weeks.
pub(super) const REPLAY_INTERVALS: u64 = 5 * DeliveryInterval::PER_WEEK;

/// How far the agent looks ahead, so that an interval's setpoint reaches the battery in time.
const AHEAD_MS: u64 = 60_000;

/// The served meter's past, and the prices that are known of its future.
pub(super) struct SiteHistory {
    pub(super) point: PointId,
    pub(super) now: DeliveryInterval,
    pub(super) load: Series,
    pub(super) sun: Option<Series>,
    /// The net energy charged into its batteries, if it has any. Discharge is negative.
    pub(super) stored: Option<Series>,
    /// The irradiance forecast, if one was given.
    pub(super) weather: Option<Weather>,
    pub(super) prices: Prices,
    pub(super) days: Days,
    pub(super) offset: i16,
    pub(super) log: Extent,
    pub(super) park_time: Timestamp,
    pub(super) speed: u64,
    /// The next interval that is open for orders.
    pub(super) next_open: DeliveryInterval,
    /// Whether the office has stated the retail prices, from which every limit follows.
    pub(super) has_stated_prices: bool,
    /// Its expected pool price.
    pub(super) pool_price: Option<Price>,
    /// The wheeling charge of each interval in the planning horizon.
    pub(super) wheeling: Map<DeliveryInterval, Price>,
    /// The grid's emission factor.
    pub(super) factor: CarbonFactor,
    /// Rule sets that the park has activated.
    pub(super) rules: Vec<RuleSet>,
    /// The solar contracts that deliver in the next open interval.
    pub(super) supplies: Vec<Supply>,
    /// The stored energy that neighbors would buy, if the agent trades.
    pub(super) sales: Option<Sales>,
    /// The point's fills, and the open offers for which the battery must be ready.
    pub(super) deliveries: Deliveries,
    /// The served meter, with its peak and the park's terms for it.
    pub(super) meter: site::Supply,
    /// Whether the battery's own flows are missing from the load, as they should be.
    pub(super) excludes_battery: bool,
    /// Why a plan may be poor.
    pub(super) warnings: Vec<String>,
}

impl SiteHistory {
    /// Fetches the history that the controller needs, or from `since` on if that is earlier.
    pub(super) fn read(
        args: &AgentPointArgs,
        serves: Option<ServedMeter>,
        since: Option<DeliveryInterval>,
        trades: bool,
        settings: &Settings,
    ) -> Result<SiteHistory, Failure> {
        let park = Park::open(settings)?;
        let (client, participant) = park.private_of(&args.who)?;
        let registry = park.registry()?;
        let point = point_of(args.point, &args.who, settings)?;
        let known = registry.points.iter().find(|known| known.point.id == point);
        let known = known.filter(|known| known.point.participant == participant);
        let known = known.ok_or_else(|| {
            Failure::usage(
                tr!(
                    "point {0} does not belong to participant {1}",
                    point.0,
                    participant
                ),
                tr!("wattle park list points"),
            )
        })?;
        let now = DeliveryInterval::containing(park.status.park_time_ms.plus_millis(AHEAD_MS));
        let offset = park.offset();
        let days = Days::new(offset, registry.calendars.clone());
        let days = days.map_err(|error| super::agent_failure(&error))?;
        let learns = history_start(&days, now);
        let from = since.map_or(learns, |since| since.min(learns));
        let own_from = from.max(known.point.from).min(now);
        let mut lines = lines(&client, participant, (own_from, now))?;
        lines.retain(|line| line.point == point);
        let serves = serves.unwrap_or_else(|| usual_meter(&known.point, &registry));
        if trades && serves == ServedMeter::Main {
            return Err(Failure::usage(
                tr!("a battery that serves the main meter cannot trade"),
                tr!("omit --trade, or plan for this point alone with --serves point"),
            ));
        }
        let (from, measured, excludes_battery) = match serves {
            ServedMeter::Main => {
                let load = main_meter::read(&park, &registry, point, from, now)?;
                (from, load.intervals, load.is_battery_metered)
            }
            _ => {
                let own = point_load(&client, &known.point, &lines, own_from, now)?;
                (own_from, own, true)
            }
        };
        let mut warnings = load_warnings(&measured, now, offset);
        if serves == ServedMeter::Main && known.enrolled {
            warnings.push(wattle_office::plan::pool::landlords_battery_warning(point));
        }
        let month = LocalMonth::of(now, offset);
        let basis = price_basis::of_bills(Some(participant), month, park.office(&registry));
        warnings.extend(basis.sentence(month).filter(|_| basis.is_unstated()));
        let read = measured
            .iter()
            .map(|own| (own.interval, [own.load, own.generation, own.stored]));
        let (load, sun, stored) = series(&read.collect::<Vec<_>>())?;
        // A month is billed on the terms of its first invoiced interval.
        let billed = registry
            .month_close_from
            .map(|first| first.max(month_start(&days, now)));
        let billed = billed.filter(|first| days.month(*first) == days.month(now));
        let shared = registry
            .capacity
            .as_ref()
            .filter(|capacity| billed.and_then(|first| capacity.at(first)).is_some());
        let terms = registry
            .month_terms
            .iter()
            .filter(|row| Some(row.from) <= billed && shared.is_none());
        let lease = registry.lease(&known.point, now);
        let park_prices = terms.max_by_key(|row| row.from).map(|row| row.terms.prices);
        let mut meter = site::Supply::new(serves, super::site::peak(&load, sun.as_ref()));
        if serves == ServedMeter::Main {
            // The lease of the battery's point says nothing about the utility's connection.
            meter.demand_price = park_prices.map(|it| Price(it.demand));
        } else {
            meter.demand_price = park_prices.map(|it| Price(lease.prices(it).demand));
            let contract = shared.and_then(|capacity| capacity.contract(point, now));
            meter.limit_watts = contract.or(Some(lease.connection_w.max(meter.peak_watts())));
        }
        let schedule = registry.price_schedule(&park.genesis);
        let wheeling = horizon(now).map(|at| (at, schedule.terms(at).wheeling));
        let feed_in = |at| registry.terms_of(point, at, &park.genesis).feed_in;
        let prices = prices(&schedule, lease.tariff, feed_in, &lines, from, now, &days)?;
        let contracts = client.billing(Some(participant))?.contracts;
        let mut deliveries = trade::deliveries(&known.point, &client, now)?;
        if serves == ServedMeter::Main && !std::mem::take(&mut deliveries).is_empty() {
            warnings.push(tr!(
                "a battery that serves the main meter does not deliver its point's sell orders; \
                 cancel them, or plan for this point alone with --serves point"
            ));
        }
        let next = park.status.next_open();
        let expected = client
            .outlook(next, next, None)?
            .at(next)
            .and_then(|it| it.expected);
        let sales = trades
            .then(|| trade::expected_sales(known, &client, now, &days))
            .transpose()?;
        if sales.as_ref().is_some_and(Sales::is_empty) {
            warnings.push(tr!(
                "no sale to neighbors is planned; it needs a point in the pool, a registered \
                 generation rating, and settled days on which neighbors lacked energy"
            ));
        }
        Ok(SiteHistory {
            sales,
            deliveries,
            supplies: contracts
                .into_iter()
                .filter_map(|contract| contract.at(park.status.next_open()))
                .collect(),
            point,
            now,
            load,
            sun,
            stored,
            weather: None,
            prices,
            days,
            offset,
            factor: registry.factor.clone(),
            rules: registry.rules.clone().unwrap_or_default(),
            log: registry.log,
            park_time: park.status.park_time_ms,
            speed: park.status.speed(),
            next_open: park.status.next_open(),
            has_stated_prices: !price_basis::of_market(
                park.status.next_open(),
                park.office(&registry),
            )
            .is_unstated(),
            pool_price: expected.map(|it| it.price),
            wheeling: wheeling.collect(),
            meter,
            excludes_battery,
            warnings,
        })
    }

    pub(super) fn history(&self) -> History<'_> {
        History {
            load: &self.load,
            sun: self.sun.as_ref(),
            weather: self.weather.as_ref(),
            prices: &self.prices,
            days: &self.days,
        }
    }

    /// The site at the served meter.
    pub(super) fn site(&self, options: &site::SiteOptions) -> Result<Site, Failure> {
        let mut site = super::site::at(options, &self.meter)?;
        site.sells_stored = self.sales.is_some() || !self.deliveries.is_empty();
        Ok(site)
    }

    /// The month's highest interval import, given what a battery drew in each interval.
    pub(super) fn peak_with(
        &self,
        battery: impl Fn(DeliveryInterval) -> Option<WattHours>,
    ) -> WattHours {
        let import = |at| {
            let sun = self
                .sun
                .as_ref()
                .and_then(|sun| sun.get(at))
                .unwrap_or_default();
            Some(self.load.get(at)?.0 - sun.0 + battery(at).unwrap_or_default().0)
        };
        let month = (month_start(&self.days, self.now).0..self.now.0).map(DeliveryInterval);
        WattHours(month.filter_map(import).fold(0, i64::max))
    }

    /// The month's highest metered interval import.
    pub(super) fn peak(&self) -> WattHours {
        self.peak_with(|at| self.stored.as_ref()?.get(at))
    }
}

/// The landlord's battery serves the main meter. In a park without one, it can serve only a load at
/// its own point.
fn usual_meter(point: &Point, registry: &Registry) -> ServedMeter {
    let landlord = registry.month_terms.last().map(|it| it.terms.residue_owner);
    let mut own = registry.meters.iter().filter(|it| it.point == point.id);
    let has_load = own.any(|it| matches!(it.kind, MeterKind::Load | MeterKind::Import));
    let has_main_meter = registry.has_main_meter(DeliveryInterval(u64::MAX));
    if landlord == Some(point.participant) && (has_main_meter || !has_load) {
        ServedMeter::Main
    } else {
        ServedMeter::Point
    }
}

/// A point's measured intervals from `from` until `now`.
fn point_load(
    client: &Client,
    point: &Point,
    lines: &[SettledLine],
    from: DeliveryInterval,
    now: DeliveryInterval,
) -> Result<Vec<MeasuredInterval>, Failure> {
    let settled = lines.iter().filter_map(MeasuredInterval::of);
    let mut measured: Map<_, _> = settled.map(|own| (own.interval, own)).collect();
    // Settlements lack late readings and the last hour.
    for first in (from.0..now.0).step_by(28 * 96).map(DeliveryInterval) {
        let last = first.plus(28 * 96).min(now).minus(1);
        let profile = client.load_profile((point.participant, point.id), first, last)?;
        let intervals = profile.into_iter().flat_map(|profile| profile.intervals);
        measured.extend(intervals.map(|own| (own.interval, own)));
    }
    Ok(measured.values().copied().collect())
}

/// Says if the readings show no load, or have stopped. Without any, the forecast fails.
fn load_warnings(measured: &[MeasuredInterval], now: DeliveryInterval, offset: i16) -> Vec<String> {
    let Some(last) = measured.last() else {
        return Vec::new();
    };
    let empty = measured.iter().all(|it| it.load.0 == 0).then(|| {
        tr!(
            "the agent sees no load, so the battery has nothing to supply; choose the point that \
             meters your load with --point"
        )
    });
    let stale = (last.interval.plus(DeliveryInterval::PER_DAY) < now).then(|| {
        tr!(
            "the agent has seen no load since {}, so its forecast and the month's peak may be \
             outdated; check the meters",
            wattle_words::moment::plain_text(last.interval.next(), offset)
        )
    });
    empty.into_iter().chain(stale).collect()
}

/// A point's load, generation and net battery charge.
type Energies = [WattHours; 3];

/// The load series, even if it is all zero, and the generation and storage series unless they are.
fn series(
    read: &[(DeliveryInterval, Energies)],
) -> Result<(Series, Option<Series>, Option<Series>), Failure> {
    let of = |place: usize| {
        let readings = read.iter().map(|(at, energies)| (*at, energies[place]));
        let readings: Vec<(DeliveryInterval, WattHours)> = readings.collect();
        Series::of_readings(&readings).map_err(|error| super::agent_failure(&error))
    };
    let if_any = |place: usize| {
        let mut energies = read.iter().map(|(_, energies)| energies[place]);
        let is_any = energies.any(|energy| energy != WattHours::ZERO);
        is_any.then(|| of(place)).transpose()
    };
    Ok((of(0)?, if_any(1)?, if_any(2)?))
}

fn horizon(now: DeliveryInterval) -> impl Iterator<Item = DeliveryInterval> {
    (0..HORIZON as u64).map(move |later| now.plus(later))
}

/// The prices recorded at settlement, and the point's scheduled ones for all other intervals.
fn prices(
    schedule: &PriceSchedule<impl PriceRecords>,
    tariff: TariffId,
    feed_in: impl Fn(DeliveryInterval) -> Price,
    lines: &[SettledLine],
    from: DeliveryInterval,
    now: DeliveryInterval,
    days: &Days,
) -> Result<Prices, Failure> {
    let settled: Map<_, _> = lines.iter().map(|line| (line.interval, line)).collect();
    let known = |at, price: fn(&SettledLine) -> Option<Price>| {
        let recorded = |at| price(settled.get(&at)?);
        recorded(at).or_else(|| {
            // Without an estimate the schedule assumes the midpoint; history predicts better.
            let (spot, expected) = schedule.records.spot(at)?;
            (expected == spot.middle()).then(|| expected_price(at, days, recorded))?
        })
    };
    let prices = Prices::by(from, now.plus(HORIZON as u64), |at| {
        let buy = known(at, |line| Some(line.retail)).or_else(|| schedule.retail(tariff, at))?;
        let sell = known(at, |line| line.feed_in).unwrap_or_else(|| feed_in(at));
        Some(Rate { buy, sell })
    });
    prices.map_err(|error| super::agent_failure(&error))
}

#[cfg(test)]
impl SiteHistory {
    /// Four weeks of a point that uses 10 kWh in each quarter of an hour, at 0.80 and 0.40 CNY/kWh.
    pub(super) fn example(now: DeliveryInterval, rules: Vec<RuleSet>) -> SiteHistory {
        let from = now.minus(28 * DeliveryInterval::PER_DAY);
        let load = (from.0..now.0).map(|at| (DeliveryInterval(at), WattHours(10_000)));
        let rate = Rate {
            buy: Price(800_000),
            sell: Price(400_000),
        };
        SiteHistory {
            has_stated_prices: true,
            point: PointId(1),
            now,
            load: Series::of_readings(&load.collect::<Vec<_>>()).unwrap(),
            sun: None,
            stored: None,
            weather: None,
            prices: Prices::by(from, now.plus(HORIZON as u64), |_| Some(rate)).unwrap(),
            days: Days::new(480, Vec::new()).unwrap(),
            offset: 480,
            log: Extent::default(),
            park_time: now.start(),
            speed: 1,
            next_open: now.plus(1),
            pool_price: None,
            wheeling: horizon(now).map(|at| (at, Price(50_000))).collect(),
            factor: CarbonFactor {
                name: String::new(),
                year: 2022,
                milligrams_per_kwh: 420_000,
                source: String::new(),
            },
            rules,
            meter: site::Supply::new(ServedMeter::Point, WattHours(10_000)),
            excludes_battery: true,
            warnings: Vec::new(),
            supplies: Vec::new(),
            sales: None,
            deliveries: Deliveries::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_interval_has_its_own_selling_price() {
        use serde_json::{from_value, json};
        use wattle_market::schedule::Rates;
        use wattle_market::settlement::ParkTerms;
        use wattle_market::spot::SpotTerms;

        /// A Thursday.
        const NOW: DeliveryInterval = DeliveryInterval(1_980_928 + 96);
        struct Estimates(SpotTerms);
        impl PriceRecords for Estimates {
            fn fixed_terms(&self, _: DeliveryInterval) -> ParkTerms {
                wattle_defaults::park::TERMS
            }
            fn rates(&self, _: TariffId, _: DeliveryInterval) -> Option<Rates<'_>> {
                Some(Rates::Fixed(Price(1)))
            }
            fn spot(&self, at: DeliveryInterval) -> Option<(&SpotTerms, Price)> {
                Some((&self.0, Price(if at == NOW.next() { 900 } else { 500 })))
            }
            fn active_tariffs(&self, _: DeliveryInterval) -> impl Iterator<Item = TariffId> {
                [TariffId(1)].into_iter()
            }
            fn has_one_connection(&self, _: DeliveryInterval) -> bool {
                false
            }
        }
        let plus = |add: i64| json!({ "factor": 1_000_000, "add": add });
        let spot = json!({
            "floor": 0, "cap": 1_000, "tariffs": [],
            "feed_in": plus(-10), "export": plus(-10), "retail": plus(200),
        });
        let schedule = PriceSchedule {
            records: Estimates(from_value(spot).unwrap()),
            utc_offset_minutes: 480,
            fair_from: None,
        };
        let yesterday = NOW.minus(96);
        let line = json!({
            "interval": yesterday, "point": 1, "retail": 300, "feed_in": 90, "standing": "final",
        });
        let lines = [from_value(line).unwrap()];
        let days = Days::new(480, Vec::new()).unwrap();
        let feed_in = |at| schedule.terms(at).feed_in;
        let prices = prices(
            &schedule,
            TariffId(1),
            feed_in,
            &lines,
            yesterday,
            NOW,
            &days,
        )
        .unwrap();
        let rates = [yesterday, NOW, NOW.next(), NOW.plus(2)].map(|at| prices.at(at).unwrap());
        assert_eq!(rates.map(|rate| rate.sell.0), [90, 90, 890, 490]);
        assert_eq!(rates.map(|rate| rate.buy.0), [300, 300, 1_100, 700]);
    }

    #[test]
    fn solar_only_site_gets_a_zero_load_forecast_and_a_solar_forecast() {
        let now = DeliveryInterval(2_000_000);
        let day = DeliveryInterval::PER_DAY;
        let read = (1..=28 * day).rev().map(|before| {
            let at = now.minus(before);
            let generated = if at.0 % day > day / 2 { 500 } else { 0 };
            (at, [WattHours::ZERO, WattHours(generated), WattHours::ZERO])
        });
        let (load, sun, stored) = series(&read.collect::<Vec<_>>()).unwrap();
        assert!(stored.is_none());
        let days = Days::new(480, Vec::new()).unwrap();
        let load = Forecast::load(&load, now, &days).unwrap();
        let sun = Forecast::sun(&sun.unwrap(), None, now).unwrap();
        let most = |forecast: &Forecast| {
            let quarters = forecast.quarters().iter();
            quarters.map(|quarter| quarter.middle).fold(0.0, f64::max)
        };
        assert!(most(&load) < 1.0);
        assert!(most(&sun) > 300.0);
    }
}
