//! The tenant lists that a sheet's rows stand for.

use std::collections::{BTreeMap, BTreeSet};

use wattle_defaults::park::TARIFF;
use wattle_files::sheet::{RowKind, SheetRole};
use wattle_formats::record::Request;
use wattle_formats::registration::Point;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};
use wattle_reports::changes::sheet_reason;
use wattle_words::shown;

use super::period::SheetPeriod;
use super::values::{Registers, RowPrice};
use super::{Conversion, ConvertedRow, RowStatus, registers};
use crate::entry::task::{closing_field, list_fields};
use crate::plan::pass_on;
use crate::plan::tenancy::held_since;
use crate::plan::tenants::{self, COLUMNS, ReadMode, carried_w, rating_of_stated};
use crate::values::BAND_NAMES;
use crate::{Fields, Park, directory};

/// A number from this one up is a room's, and not a building's.
const ROOM_MIN: u16 = 100;
/// A meter is rated for so many times its mean load, so that a busy month is not rejected.
const PEAK_FACTOR: i128 = 4;

/// The cells of a list's row, by column.
type Cells = BTreeMap<&'static str, String>;

/// What makes rows one metering point.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Unit<'a> {
    Registered(PointId),
    /// A tenant's rows with one price, or the common areas.
    Priced(&'a str, Option<RowPrice>),
    /// A plant or a main meter, by its line.
    Alone(u64),
}

pub(super) fn needs_profile(row: &ConvertedRow<'_>) -> bool {
    let has_bands = row
        .values
        .previous
        .or(row.values.current)
        .is_some_and(|it| it.bands.is_some());
    (row.status, row.kind) == (RowStatus::New, RowKind::Tenant)
        && row.values.price.is_none()
        && !has_bands
}

/// Whether a registered meter's tenant got it in this month. Only then does the row's previous
/// reading correct the opening register.
pub(super) fn opens_meter(row: &ConvertedRow<'_>, period: &SheetPeriod, park: Park<'_>) -> bool {
    let since = row.meter.map(|it| held_since(it, period.last, park));
    since.is_some_and(|it| period.first <= it && it < period.read_at)
}

/// The list that registers the tenants and common areas, and updates their terms.
pub(super) fn of_tenants(conversion: &Conversion<'_>, mode: ReadMode) -> Option<Fields> {
    let usable = conversion.rows.iter().filter(|row| row.is_usable());
    let mut rows = Vec::from_iter(usable);
    rows.retain(|row| !(row.is_landlords_supply() && row.status == RowStatus::New));

    // An answer may return a meter to a payer that it had before, but no other cell may do that.
    let reassigned = rows.iter().filter(|row| row.is_reassigned);
    let payers = BTreeSet::from_iter(reassigned.map(|row| row.payer()));
    if !payers.is_empty() {
        rows.retain(|row| payers.contains(&row.payer()));
        return Some(fields(conversion, &rows, mode).with("replace", "all"));
    }
    (!rows.is_empty()).then(|| fields(conversion, &rows, mode))
}

/// The list of the new main meters and plants, with their closing readings. A browser may sign
/// none of it, and everything after such a step would wait too.
pub(super) fn of_landlord(conversion: &Conversion<'_>, waiting: &[&Request]) -> Option<Fields> {
    let (period, park) = (&conversion.period, conversion.park);
    let rows = Vec::from_iter(new_supplies(conversion).filter(|it| !waits(it, waiting)));
    let is_requested = waiting_fields(waiting).any(|it| it.0 == "day");
    let day = period.sets_reading_day(park).filter(|_| !is_requested);
    if rows.is_empty() && day.is_none() {
        return None;
    }

    let mut all = fields(conversion, &rows, ReadMode::DayShift).with("replace", "none");
    for row in rows.iter().filter(|it| it.values.previous.is_some()) {
        if let Some(current) = row.values.current {
            let at = registers::closing_time(row, period, park);
            let (name, value) = closing_field(row.source.line, at, current.total, park);
            all = all.with(&name, value);
        }
    }
    Some(all.with("day", day.map(|it| it.to_string()).unwrap_or_default()))
}

/// Whether an earlier upload has asked for one of the new main meters or plants.
pub(super) fn is_waiting(conversion: &Conversion<'_>, waiting: &[&Request]) -> bool {
    new_supplies(conversion).any(|it| waits(it, waiting))
}

fn new_supplies<'a, 'b>(
    conversion: &'b Conversion<'a>,
) -> impl Iterator<Item = &'b ConvertedRow<'a>> {
    let rows = conversion.rows.iter();
    rows.filter(|it| it.is_usable() && it.status == RowStatus::New && it.is_landlords_supply())
}

fn waits(row: &ConvertedRow<'_>, waiting: &[&Request]) -> bool {
    let column = COLUMNS.iter().take_while(|it| it.name != "asset").count();
    waiting_fields(waiting).any(|it| it.1.split('\t').nth(column) == Some(&row.asset))
}

fn waiting_fields<'a>(waiting: &'a [&Request]) -> impl Iterator<Item = &'a (String, String)> {
    let lists = waiting.iter().filter(|it| it.form == "list");
    lists.flat_map(|it| &it.fields)
}

fn fields(conversion: &Conversion<'_>, rows: &[&ConvertedRow<'_>], mode: ReadMode) -> Fields {
    let (period, park) = (&conversion.period, conversion.park);
    let mut units = BTreeMap::<Unit<'_>, Vec<&ConvertedRow<'_>>>::new();
    let known = rows.iter().filter(|it| it.status == RowStatus::Known);
    let joined = BTreeMap::from_iter(known.filter_map(|it| Some((new_unit(it), it.point?.id))));
    for row in rows {
        let own = new_unit(row);
        // A further meter joins its tenant's point, unless it has a start of its own.
        let point = joined.get(&own).copied().filter(|_| {
            row.answers
                .from
                .is_none_or(|from| row.is_reassigned && from == period.first)
        });
        let point = row.point.map(|it| it.id).or(point);
        units
            .entry(point.map_or(own, Unit::Registered))
            .or_default()
            .push(row);
    }

    let mut lines = Vec::new();
    for own in units.values() {
        let point = own.iter().find_map(|it| it.point);
        let shared = point_cells(own, point, conversion);
        for row in own {
            let mut cells = shared.clone();
            cells.extend(meter_cells(row, mode, conversion));
            let ordered = COLUMNS
                .iter()
                .map(|it| cells.remove(it.name).unwrap_or_default());
            lines.push((row.source.line, Vec::from_iter(ordered)));
        }
    }

    lines.sort();
    let first = park.time(period.first);
    let fields = list_fields(&lines, park)
        .with("from", &first)
        .with("since", &first);
    fields.with("reason", sheet_reason(period.month))
}

fn new_unit<'a>(row: &'a ConvertedRow<'_>) -> Unit<'a> {
    match row.kind {
        RowKind::Tenant => Unit::Priced(&row.tenant, row.values.price),
        RowKind::CommonArea => Unit::Priced("", None),
        _ => Unit::Alone(row.source.line),
    }
}

/// The cells that all rows of one point share.
fn point_cells(
    rows: &[&ConvertedRow<'_>],
    point: Option<&Point>,
    conversion: &Conversion<'_>,
) -> Cells {
    let (period, park) = (&conversion.period, conversion.park);
    let first = rows[0];
    let mut cells = Cells::from([("participant", first.tenant.clone())]);
    if matches!(first.kind, RowKind::MainMeter | RowKind::MainExport) {
        return cells;
    }

    let watts = |it: u32| format!("{it}W");
    let capacity = rows
        .iter()
        .filter_map(|it| it.values.capacity_w)
        .reduce(u32::saturating_add);
    let fees = rows.iter().filter_map(|it| it.values.fee);
    let fee = fees.reduce(|a, b| Money(a.0.saturating_add(b.0)));
    let fee = fee
        .map(|it| shown::fixed(it.0, 9))
        .filter(|_| fee != Some(Money::ZERO));

    let Some(point) = point else {
        let rating = first.plant_rating().flatten();
        let carried = rows
            .iter()
            .map(|it| carried_w(registers::ratio(it, period, park)));
        let connection = rating.or(capacity).or(carried.reduce(u32::saturating_add));
        cells.extend([
            ("building", building(first).to_string()),
            ("point group", first.source.line.to_string()),
        ]);
        cells.extend(connection.map(|it| ("connection", watts(it))));
        cells.extend(rating.map(|it| ("generation", watts(it))));
        cells.extend(fee.map(|it| ("fee", it)));
        return cells;
    };

    cells.extend([
        ("building", point.building.0.to_string()),
        ("wattle point", point.id.0.to_string()),
    ]);
    let registered = park.point(point.id);
    cells.extend(
        registered
            .and_then(|it| it.until)
            .map(|it| ("until", park.time(it))),
    );
    // The sums say nothing while one of the point's rows is missing.
    let meters = directory::meters_of(point.id, period.last, park);
    if first.kind == RowKind::Tenant
        && meters
            .iter()
            .all(|id| rows.iter().any(|it| it.meter == Some(*id)))
    {
        cells.extend(capacity.map(|it| ("connection", watts(it))));
        if capacity.is_some() && pass_on::is_exempt(point, period.last, park) {
            cells.insert("demand price", "none".to_owned());
        }
        let is_stated = rows.iter().any(|row| row.values.fee.is_some())
            && rows.iter().all(|row| !row.source.is_unread);
        let has_ended = rows.iter().all(|row| row.values.has_lost_fee);
        let cleared = (is_stated || has_ended).then(|| "none".to_owned());
        if rows.iter().all(|row| row.values.has_lost_price) {
            cells.insert("tariff", TARIFF.0.to_string());
            cells.insert("fixed price", "none".to_owned());
        }
        cells.extend(fee.or(cleared).map(|it| ("fee", it)));
    }
    cells
}

fn building(row: &ConvertedRow<'_>) -> u16 {
    let room = row.source.get(SheetRole::Room).unwrap_or_default();
    let is_room = room.parse::<u32>().is_ok_and(|it| it >= ROOM_MIN.into());
    // Room A101 is in building A.
    let lettered = |_| {
        tenants::building(room.trim_end_matches(|sign: char| sign.is_ascii_digit() || sign == '室'))
    };
    tenants::building(room)
        .or_else(lettered)
        .ok()
        .filter(|_| !is_room)
        .unwrap_or(1)
}

fn meter_cells(row: &ConvertedRow<'_>, mode: ReadMode, conversion: &Conversion<'_>) -> Cells {
    let (period, park) = (&conversion.period, conversion.park);
    let values = &row.values;
    let mut cells = Cells::new();
    cells.extend(values.price.map(|price| {
        let column = if price.is_inclusive {
            "fixed price"
        } else {
            "energy price"
        };
        (column, shown::fixed(price.price.0, 6))
    }));
    if row.status == RowStatus::Former {
        return cells;
    }
    cells.extend(
        values
            .ratio
            .map(|it| ("ratio", format!("{}/{}", it.numerator, it.denominator))),
    );

    let Some(meter) = row.meter else {
        cells.extend(new_meter_cells(row, mode, conversion));
        return cells;
    };
    cells.insert("asset", format!("#{meter}"));
    let kind = match row.kind {
        RowKind::MainMeter => Some("main-import"),
        RowKind::MainExport => Some("main-export"),
        _ => None,
    };
    if let Some((kind, installed)) = kind.zip(park.installed(meter)) {
        cells.extend([
            ("meter", kind.to_owned()),
            ("rated", format!("{}W", installed.rated_w)),
        ]);
    }

    let is_lower = |watts: &u32| park.installed(meter).is_some_and(|it| *watts < it.rated_w);
    let rated_w = stated_rating(row, conversion).filter(is_lower);
    cells.extend(rated_w.map(|watts| ("rated", format!("{watts}W"))));

    // A common area is used around the clock, and is billed without its bands.
    let was_common = row.is_reassigned
        && row.kind == RowKind::Tenant
        && directory::tenant(meter, period.last, park) == park.landlord();
    if was_common && mode != ReadMode::Interval {
        cells.insert("profile", mode.name().to_owned());
    }
    let has_windows = was_common || !park.setup(meter, period.last).windows.is_empty();
    let is_successor = row.status == RowStatus::Successor;
    let opening = values
        .previous
        .filter(|_| is_successor || opens_meter(row, period, park));
    cells.extend(
        opening
            .into_iter()
            .flat_map(|it| opening_cells(it, has_windows)),
    );
    if is_successor {
        // The leaver's row, if the sheet has one, was read at the handover.
        let read_at = |row| registers::closing_time(row, period, park);
        let rows = conversion.rows.iter().filter(|it| it.meter == row.meter);
        let left = rows.map(read_at).filter(|at| *at < read_at(row)).max();
        let from = row.answers.from.or(left).unwrap_or(period.first);
        cells.insert("from", park.time(from));
    }
    cells
}

fn new_meter_cells(row: &ConvertedRow<'_>, mode: ReadMode, conversion: &Conversion<'_>) -> Cells {
    let (period, park) = (&conversion.period, conversion.park);
    let values = &row.values;
    let profile = match mode {
        _ if !needs_profile(row) => Some("day-shift"),
        ReadMode::Interval => None,
        _ => Some(mode.name()),
    };
    let (kind, profile) = match row.kind {
        RowKind::MainMeter => ("main-import", Some("")),
        RowKind::MainExport => ("main-export", Some("")),
        RowKind::Plant => ("generation", Some("daylight")),
        RowKind::CommonArea => ("load", Some("flat")),
        _ => ("load", profile),
    };

    let intervals = i128::from(period.last.0 + 1 - period.first.0);
    let mean_w = row.energy.unwrap_or(0) * i128::from(DeliveryInterval::PER_HOUR) / intervals;
    let needed_w = u32::try_from(mean_w.max(0) * PEAK_FACTOR).unwrap_or(u32::MAX);
    let stated_w = row
        .plant_rating()
        .flatten()
        .or(values.capacity_w)
        .unwrap_or(0);
    let usual_w = carried_w(registers::ratio(row, period, park))
        .max(needed_w)
        .max(stated_w);
    let rated_w = stated_rating(row, conversion).filter(|it| i128::from(*it) > mean_w);
    let rated_w = rated_w.unwrap_or(usual_w);

    let mut cells = Cells::from([
        ("meter", kind.to_owned()),
        ("asset", row.asset.clone()),
        ("rated", format!("{rated_w}W")),
        (
            "mode",
            profile.map_or("interval", |_| "periodic").to_owned(),
        ),
        ("profile", profile.unwrap_or_default().to_owned()),
    ]);
    let from = values
        .previous
        .map_or(Some(period.read_at), |_| row.answers.from);
    cells.extend(from.map(|it| ("from", park.time(it))));
    cells.extend(
        values
            .previous
            .or(values.current)
            .into_iter()
            .flat_map(|it| opening_cells(it, true)),
    );
    cells.extend(parent(row, conversion).map(|it| ("parent", it)));
    cells
}

fn stated_rating(row: &ConvertedRow<'_>, conversion: &Conversion<'_>) -> Option<u32> {
    let ratio = registers::ratio(row, &conversion.period, conversion.park);
    let has_load = matches!(row.kind, RowKind::Tenant | RowKind::CommonArea);
    rating_of_stated(row.values.capacity_w, ratio).filter(|_| has_load)
}

/// Time-of-use registers follow the tariff's hours.
fn opening_cells(opening: Registers, takes_bands: bool) -> Cells {
    let energy = |it: WattHours| format!("{}Wh", it.0);
    let mut cells = Cells::from([("register", energy(opening.total))]);
    if let Some(bands) = opening.bands.filter(|_| takes_bands) {
        let names = BAND_NAMES.iter().map(|band| {
            if band[0] == "deep-valley" {
                "deep valley"
            } else {
                band[0]
            }
        });
        cells.extend(names.zip(bands.map(energy)));
        cells.insert("windows", "tariff".to_owned());
    }
    cells
}

/// The upstream meter, which the sheet names by its number or by its row's name. Every meter is
/// behind the main meter.
fn parent(row: &ConvertedRow<'_>, conversion: &Conversion<'_>) -> Option<String> {
    let name = row.source.get(SheetRole::Parent)?;
    let mut rows = conversion.rows.iter();
    match rows.find(|it| it.source.key == name || it.source.name() == name) {
        Some(parent) if parent.kind == RowKind::MainMeter => None,
        Some(parent) => Some(
            parent
                .meter
                .map_or(parent.asset.clone(), |it| format!("#{it}")),
        ),
        None => Some(name.to_owned()),
    }
}
