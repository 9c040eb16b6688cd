//! The tables of `wattle park list`.

use tr::tr;
use wattle_client::api::{RegisteredKey, Registry};
use wattle_formats::event::ScheduleEntry;
use wattle_formats::registration::{MeterId, ParticipantId, Role, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::tariff::{Band, CalendarTariff, Season, Tariff};
use wattle_market::units::Price;
use wattle_ordered::{Map, Set};
use wattle_reports::labels::{meter_name, role_name};
use wattle_reports::schedule;
use wattle_words::moment::interval_text;
use wattle_words::table::Table;
use wattle_words::terminal::shortened;

use crate::shared::arguments::values::number;

/// The maximum width of a participant's name and ID.
const WHOSE_COLUMNS: usize = 20;

/// The most time ranges on one line of a tariff.
const RANGES_IN_LINE: usize = 3;

/// An index of names by ID, because a table can have thousands of rows.
struct Names<'r>(Map<ParticipantId, &'r str>);

impl<'r> Names<'r> {
    fn of(registry: &'r Registry) -> Names<'r> {
        let all = registry.participants.iter();
        Names(all.map(|known| (known.id, known.name.as_str())).collect())
    }

    fn text(&self, id: ParticipantId) -> String {
        let id_text = format!(" (#{id})");
        let name = self.0.get(&id).copied().unwrap_or("?");
        shortened(name, WHOSE_COLUMNS.saturating_sub(id_text.len())) + &id_text
    }
}

/// Keeps the keys of a participant, its delegates and its meters.
pub(super) fn keep_keys(keys: &mut Vec<RegisteredKey>, registry: &Registry, whose: ParticipantId) {
    let points = registry.points.iter().map(|known| &known.point);
    let points = points.filter(|point| point.participant == whose);
    let points: Set<PointId> = points.map(|point| point.id).collect();
    let meters = registry.meters.iter();
    let meters = meters.filter(|meter| points.contains(&meter.point));
    let meters: Set<MeterId> = meters.map(|meter| meter.id).collect();
    keys.retain(|key| match key.role {
        Role::Tenant(participant) | Role::Delegate(participant) => participant == whose,
        Role::Meter(meter) => meters.contains(&meter),
        _ => false,
    });
}

pub(super) fn participants(registry: &Registry) -> Table {
    let mut points: Map<ParticipantId, u32> = Map::new();
    for known in registry.holders(DeliveryInterval(0)) {
        *points.entry(known.participant).or_default() += 1;
    }
    let mut table = Table::new(&[&tr!(">id"), &tr!("name"), &tr!(">points")]);
    for known in &registry.participants {
        let count = points.get(&known.id).copied().unwrap_or(0);
        table.row(vec![
            known.id.to_string(),
            shortened(&known.name, 70),
            count.to_string(),
        ]);
    }
    table
}

pub(super) fn points(registry: &Registry, gate: DeliveryInterval, offset: i16) -> Table {
    let names = Names::of(registry);
    let mut table = Table::new(&[
        &tr!(">point"),
        &tr!("participant"),
        &tr!(">building"),
        &tr!(">tariff"),
        &tr!(">max gen"),
        &tr!(">max load"),
        &tr!("from"),
    ]);
    for known in &registry.points {
        let point = &known.point;
        let lease = registry.lease(point, gate.max(point.from));
        table.row(vec![
            point.id.0.to_string(),
            names.text(point.participant),
            wattle_reports::labels::building_name(point.building),
            lease.tariff.to_string(),
            power(registry.plant_rating(point)),
            power(lease.connection_w),
            match known.until {
                Some(until) => tr!("ends {}", local(until, offset)),
                None => local(point.from, offset),
            },
        ]);
    }
    table
}

pub(super) fn meters(registry: &Registry, gate: DeliveryInterval, offset: i16) -> Table {
    let names = Names::of(registry);
    let points = registry.points.iter().map(|known| &known.point);
    let holders: Map<PointId, ParticipantId> =
        points.map(|point| (point.id, point.participant)).collect();
    let installed = registry.billing.iter().flat_map(|it| &it.meters);
    let assigned = Map::from_iter(installed.filter_map(|it| Some((it.meter, it.point(gate)?))));
    let mut table = Table::new(&[
        &tr!(">meter"),
        &tr!(">point"),
        &tr!("participant"),
        &tr!("measures"),
        &tr!(">rated"),
        &tr!("from"),
    ]);
    for meter in &registry.meters {
        let point = assigned.get(&meter.id).copied().unwrap_or(meter.point);
        let holder = holders.get(&point);
        table.row(vec![
            meter.id.to_string(),
            point.0.to_string(),
            holder.map_or_else(String::new, |holder| names.text(*holder)),
            meter_name(meter.kind),
            power(meter.rated_w),
            local(meter.from, offset),
        ]);
    }
    for meter in &registry.boundary {
        table.row(vec![
            meter.id.to_string(),
            String::new(),
            tr!("park main meter"),
            meter_name(meter.kind),
            power(meter.rated_w),
            local(meter.from, offset),
        ]);
    }
    table
}

pub(super) fn keys(keys: &[RegisteredKey], registry: &Registry) -> Table {
    let names = Names::of(registry);
    let mut table = Table::new(&[&tr!("key"), &tr!("owner"), &tr!("state")]);
    for key in keys {
        let role = match key.role {
            Role::Tenant(participant) => names.text(participant),
            Role::Delegate(participant) => tr!("delegate of #{participant}", participant),
            role => role_name(role),
        };
        let state = match (key.revoked, key.frozen) {
            (Some(_), _) => tr!("revoked"),
            (None, _) if key.expired => tr!("expired"),
            (None, true) => tr!("frozen"),
            (None, false) => tr!("valid"),
        };
        table.row(vec![key.key.to_string(), role, state]);
    }
    table
}

pub(super) fn pool(registry: &Registry) -> Table {
    let names = Names::of(registry);
    let mut table = Table::new(&[
        &tr!(">point"),
        &tr!("participant"),
        &tr!("column" => "enrolled"),
        &tr!(">min sell"),
        &tr!(">max buy"),
        &tr!("via"),
    ]);
    for known in &registry.points {
        let by_schedule = known.scheduled.map(|entry| {
            let ScheduleEntry {
                enrolled,
                ask_limit,
                bid_limit,
                ..
            } = entry;
            (enrolled, ask_limit, bid_limit)
        });
        let is_scheduled = by_schedule.is_some();
        let (enrolled, ask, bid) =
            by_schedule.unwrap_or((known.enrolled, known.ask_limit, known.bid_limit));
        let (sells, buys) = if enrolled {
            (number(ask), bid.map_or_else(|| tr!("retail"), number))
        } else {
            (String::new(), String::new())
        };
        table.row(vec![
            known.point.id.0.to_string(),
            names.text(known.point.participant),
            if enrolled { tr!("yes") } else { tr!("no") },
            sells,
            buys,
            if is_scheduled {
                tr!("pool" => "schedule")
            } else {
                tr!("pool" => "setting")
            },
        ]);
    }
    table
}

pub(super) fn tariffs(registry: &Registry, gate: DeliveryInterval, offset: i16) -> Table {
    let mut table = Table::new(&[
        &tr!(">tariff"),
        &tr!("state"),
        &tr!("months"),
        &tr!("hours"),
        &tr!(">CNY/kWh"),
    ]);
    for tariff in &registry.tariffs {
        let later =
            |other: TariffId, from| other == tariff.id && from > tariff.from && from <= gate;
        let mut others = registry.tariffs.iter();
        let state = if tariff.from > gate {
            tr!("from {}", local(tariff.from, offset))
        } else if others.any(|other| later(other.id, other.from)) {
            continue;
        } else {
            tr!("active")
        };
        let head = [tariff.id.to_string(), state];
        let shown = match (&tariff.prices, &tariff.by_calendar) {
            (_, Some(prices)) => Some(calendar_rows(prices)),
            (Some(prices), None) => Some(rows(prices)),
            (None, None) => None,
        };
        let Some(shown) = shown else {
            let [id, state] = head;
            table.row(vec![
                id,
                state,
                String::new(),
                tr!("now"),
                number(tariff.price),
            ]);
            continue;
        };
        for Row { days, hours, price } in shown {
            let hours: Vec<String> = hours
                .chunks(RANGES_IN_LINE)
                .map(|chunk| chunk.join(" "))
                .collect();
            let mut cells = [head[0].clone(), head[1].clone(), number(price)];
            for line in 0..days.len().max(hours.len()) {
                let [id, state, price] = std::mem::take(&mut cells);
                let of = |texts: &[String]| texts.get(line).cloned().unwrap_or_default();
                table.row(vec![id, state, of(&days), of(&hours), price]);
            }
        }
    }
    table
}

/// A price, and the days and hours to which it applies.
struct Row {
    /// Months, or months and kinds of days.
    days: Vec<String>,
    hours: Vec<String>,
    price: Price,
}

/// Months, hours and price of each band of each season that a month uses.
fn rows(tariff: &Tariff) -> Vec<Row> {
    let mut rows = Vec::new();
    for (place, season) in (0u8..).zip(&tariff.seasons) {
        let months = (1..=12u8).zip(tariff.months);
        let months: Vec<u8> = months
            .filter(|(_, used)| *used == place)
            .map(|(month, _)| month)
            .collect();
        if months.is_empty() {
            continue;
        }
        let months = runs(&months);
        for band in &season.prices {
            let hours = hours(season, band.band);
            if !hours.is_empty() {
                rows.push(Row {
                    days: vec![months.clone()],
                    hours,
                    price: band.price,
                });
            }
        }
    }
    rows
}

/// The same for a calendar tariff, with the day types after the months.
fn calendar_rows(tariff: &CalendarTariff) -> Vec<Row> {
    let mut rows = Vec::new();
    for (place, day) in (0u8..).zip(&tariff.days) {
        // Group the day types by the months in which they use these prices.
        let mut kinds: Map<Vec<u8>, [bool; 4]> = Map::new();
        for (kind, months) in tariff.months.iter().enumerate() {
            let months = (1..=12u8).zip(*months).filter(|(_, used)| *used == place);
            let months: Vec<u8> = months.map(|(month, _)| month).collect();
            kinds.entry(months).or_default()[kind] = true;
        }
        let used = kinds.iter().filter(|(months, _)| !months.is_empty());
        let used: Vec<String> = used
            .map(|(months, kinds)| format!("{} {}", runs(months), kinds_text(*kinds)))
            .collect();
        let mut prices: Vec<Price> = day.iter().map(|range| range.price).collect();
        prices.sort_unstable();
        prices.dedup();
        for price in prices.into_iter().filter(|_| !used.is_empty()) {
            let begins = [0]
                .into_iter()
                .chain(day.iter().map(|range| range.until_quarter));
            let ranges = begins.zip(day).filter(|(_, range)| range.price == price);
            let hours = ranges.map(|(from, range)| clock_range(from, range.until_quarter));
            rows.push(Row {
                days: used.clone(),
                hours: hours.collect(),
                price,
            });
        }
    }
    rows
}

/// Briefly names a set of day types, which is given in the order of `DayKind::ALL`.
fn kinds_text(kinds: [bool; 4]) -> String {
    let names = [
        tr!("workdays"),
        tr!("weekends"),
        tr!("holidays"),
        tr!("make-up days"),
    ];
    match kinds {
        [true, true, true, true] => String::new(),
        [true, true, false, true] => tr!("non-holidays"),
        [true, false, false, true] => tr!("workdays"),
        [false, true, true, false] => tr!("days off"),
        _ => {
            let named = names.into_iter().zip(kinds).filter(|(_, is_in)| *is_in);
            let named: Vec<String> = named.map(|(name, _)| name).collect();
            named.join(", ")
        }
    }
}

/// Formats consecutive numbers as ranges, such as `1-3, 7`.
fn runs(numbers: &[u8]) -> String {
    let mut runs: Vec<(u8, u8)> = Vec::new();
    for number in numbers {
        match runs.last_mut() {
            Some((_, last)) if *last + 1 == *number => *last = *number,
            _ => runs.push((*number, *number)),
        }
    }
    let text = |(first, last): &(u8, u8)| {
        if first == last {
            first.to_string()
        } else {
            format!("{first}-{last}")
        }
    };
    runs.iter().map(text).collect::<Vec<_>>().join(", ")
}

fn hours(season: &Season, band: Band) -> Vec<String> {
    let ranges = season.ranges.iter().filter(|range| range.band == band);
    let text = ranges.map(|range| clock_range(range.from_quarter, range.until_quarter));
    text.collect()
}

/// Formats a range of quarter hours, such as `08:00-11:00`.
fn clock_range(from: u8, until: u8) -> String {
    format!("{}-{}", schedule::time(from), schedule::time(until))
}

/// The start of an interval in park time, without the UTC offset.
fn local(interval: DeliveryInterval, offset: i16) -> String {
    interval_text(interval, offset).chars().take(16).collect()
}

fn power(watts: u32) -> String {
    match watts % 1_000 {
        0 => format!("{} kW", watts / 1_000),
        _ => format!("{watts} W"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::client::registry_fixture::registry;
    use serde_json::json;
    use wattle_formats::keys::PublicKey;

    const ROWS: u32 = 10_000;

    /// A park of the maximum size, whose participants have the longest names.
    fn large() -> (Registry, Vec<RegisteredKey>) {
        let name = "轧钢厂".repeat(7);
        let rows: Vec<(u32, &str)> = (1..=ROWS).map(|id| (id, name.as_str())).collect();
        let mut park = registry(&rows);
        let key = "ff".repeat(32);
        let meter = |id: u32| {
            json!({ "id": id, "point": id, "kind": "generation", "key": key, "from": 1_999_999,
                "register": 0, "rated_w": 4_294_967_295u32 })
        };
        let point = |id: u32| {
            json!({ "id": id, "participant": id, "building": 65_535, "tariff": 65_535,
                "generation_w": 4_294_967_295u32, "connection_w": 4_294_967_295u32,
                "metering": "load_meter", "from": 1_999_999, "until": 2_000_099, "enrolled": true,
                "ask_limit": 99_999_999, "bid_limit": 99_999_999, "retail": null })
        };
        park.meters = (1..=ROWS)
            .map(|id| serde_json::from_value(meter(id)).unwrap())
            .collect();
        park.points = (1..=ROWS)
            .map(|id| serde_json::from_value(point(id)).unwrap())
            .collect();
        // The price alternates every quarter hour.
        let ranges = (0..96u8).map(|quarter| {
            let band = if quarter % 2 == 0 { "valley" } else { "peak" };
            json!({ "from_quarter": quarter, "until_quarter": quarter + 1, "band": band })
        });
        let price = |band| json!({ "band": band, "price": 99_999_999 });
        let season = json!({
            "ranges": ranges.collect::<Vec<_>>(),
            "prices": [price("valley"), price("peak")],
        });
        let tariff = json!({ "id": 65_535, "from": 2_000_000, "price": 1, "prices": {
            "months": [0, 1, 0, 1, 0, 1, 0, 1, 0, 1, 0, 1], "seasons": [season, season],
        }});
        park.tariffs = (0..4)
            .map(|_| serde_json::from_value(tariff.clone()).unwrap())
            .collect();
        let key = |role| RegisteredKey {
            key: PublicKey([255; 32]),
            role,
            added: 1,
            revoked: Some(2),
            frozen: false,
            expired: false,
            until: None,
        };
        let tenants = (1..=ROWS).map(|id| key(Role::Tenant(ParticipantId(id))));
        let meters = (1..=ROWS).map(|id| key(Role::Meter(MeterId(id))));
        let keys = tenants.chain(meters).collect();
        (park, keys)
    }

    #[test]
    fn tables_of_the_largest_park_fit_a_terminal() {
        let (park, mut all) = large();
        for table in [
            participants(&park),
            points(&park, DeliveryInterval(0), 480),
            meters(&park, DeliveryInterval(0), 480),
            keys(&all[..100], &park),
            pool(&park),
            tariffs(&park, DeliveryInterval(1_999_999), 480),
        ] {
            let mut text = Vec::new();
            table.write(&mut text, "none").unwrap();
            let text = String::from_utf8(text).unwrap();
            assert!(text.lines().count() > 100);
            let widest = text.lines().map(wattle_words::terminal::width).max();
            assert!(
                widest <= Some(100),
                "{widest:?}: {}",
                text.lines().last().unwrap()
            );
        }
        keep_keys(&mut all, &park, ParticipantId(ROWS));
        let roles: Vec<Role> = all.iter().map(|key| key.role).collect();
        let own = [
            Role::Tenant(ParticipantId(ROWS)),
            Role::Meter(MeterId(ROWS)),
        ];
        assert_eq!(roles, own);
    }
}
