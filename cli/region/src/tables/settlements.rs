//! `settlements`: the result of each settlement run for each point and interval.

use wattle_formats::books::{Booking, PointRun};
use wattle_formats::entry::Entry;
use wattle_formats::export::IndexedEntry;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::WattHours;

use super::{
    Cell, Column, Reader, Row, Table, cny, code, energy, integer, json_name, kwh, label, money,
    number, price, text, unit_price, utc, words,
};

const COLUMNS: [Column; 31] = [
    integer("entry"),
    utc("recorded_utc"),
    label("run"),
    integer("interval"),
    label("start_local"),
    utc("start_utc"),
    integer("participant"),
    text("participant_name"),
    integer("point"),
    integer("building"),
    label("substituted"),
    kwh("used_kwh"),
    kwh("generated_kwh"),
    kwh("surplus_kwh"),
    kwh("need_kwh"),
    kwh("contracted_kwh"),
    kwh("deviation_kwh"),
    kwh("pool_sold_kwh"),
    kwh("pool_bought_kwh"),
    kwh("received_kwh"),
    kwh("from_grid_kwh"),
    kwh("to_grid_kwh"),
    price("retail_cny_per_kwh"),
    cny("wheeling_cny"),
    cny("credit_cny"),
    cny("grid_alone_cny"),
    cny("gain_cny"),
    cny("credit_before_cny"),
    label("enrolled"),
    price("ask_limit_cny_per_kwh"),
    price("bid_limit_cny_per_kwh"),
];

pub(super) const TABLE: Table = Table {
    name: "settlements",
    columns: &COLUMNS,
    rows,
};

fn rows(reader: &Reader, entry: &IndexedEntry) -> Vec<Row> {
    let Entry::Derived {
        participant, fact, ..
    } = &entry.entry
    else {
        return Vec::new();
    };
    match Booking::of(fact) {
        Booking::Point(run) => vec![row(reader, entry, *participant, &run)],
        _ => Vec::new(),
    }
}

fn sum(parts: &[WattHours]) -> Cell {
    number(parts.iter().map(|part| i128::from(part.0)).sum::<i128>())
}

fn row(
    reader: &Reader,
    entry: &IndexedEntry,
    participant: Option<ParticipantId>,
    found: &PointRun<'_>,
) -> Row {
    let line = found.line;
    let pool = &line.pool;
    let rest = &line.unmatched;
    let substituted = Vec::from_iter(found.substituted.iter().filter_map(json_name));
    let gain = line.credit.checked_sub(line.grid_alone);
    let mut row = vec![number(entry.index), reader.batch_time(), code(found.run)];
    row.extend(reader.interval(found.interval));
    row.extend(reader.participant(participant));
    row.extend([
        number(found.point.0),
        number(found.terms.building.0),
        words(substituted.join("+")),
        energy(line.load),
        number(line.green.total()),
        energy(line.surplus),
        energy(line.need),
        energy(line.contracted),
        energy(line.deviation),
        sum(&[pool.green, pool.other, pool.long]),
        sum(&[pool.need, pool.short]),
        energy(line.received),
        energy(rest.need),
        sum(&[rest.green, rest.other]),
        unit_price(found.terms.retail),
        money(line.wheeling),
        money(line.credit),
        money(line.grid_alone),
        gain.and_then(money),
        found.before.and_then(|before| money(before.credit)),
        words(if found.terms.enrolled { "yes" } else { "no" }),
        unit_price(found.terms.ask_limit),
        found.terms.bid_limit.and_then(unit_price),
    ]);
    row
}
