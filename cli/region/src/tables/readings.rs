//! `readings`: register readings, and the registrar's corrections of them.

use wattle_formats::event::{Action, Reading};
use wattle_formats::export::IndexedEntry;
use wattle_formats::registration::{MeterId, Role};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use super::{
    Cell, Column, Reader, Row, Table, code, energy, integer, kwh, label, number, text, utc, words,
};

const COLUMNS: [Column; 15] = [
    integer("entry"),
    integer("item"),
    utc("recorded_utc"),
    integer("interval"),
    label("end_local"),
    utc("end_utc"),
    integer("meter"),
    label("meter_kind"),
    integer("point"),
    integer("participant"),
    text("participant_name"),
    kwh("register_kwh"),
    label("by"),
    label("outcome"),
    text("reason"),
];

pub(super) const TABLE: Table = Table {
    name: "readings",
    columns: &COLUMNS,
    rows,
};

/// A register reading and its source.
struct Register<'a> {
    item: usize,
    meter: Option<MeterId>,
    interval: DeliveryInterval,
    register: WattHours,
    by: &'static str,
    reason: Option<&'a str>,
}

fn rows(reader: &Reader, entry: &IndexedEntry) -> Vec<Row> {
    let Some(event) = reader.event() else {
        return Vec::new();
    };
    let body = event.body();
    let entered = body.action.as_submitted();
    let (action, meter, by) = match (&entered, reader.registry.role(&body.author)) {
        (Some((meter, action)), _) => (action, Some(*meter), "office"),
        (None, Some(Role::Meter(meter))) => (&body.action, Some(meter), "meter"),
        (None, _) => (&body.action, None, "meter"),
    };
    match action {
        Action::SubmitReadings(list) => {
            let one = |(item, reading): (usize, &Reading)| {
                let register = Register {
                    item,
                    meter,
                    interval: reading.interval,
                    register: reading.register,
                    by,
                    reason: None,
                };
                row(reader, entry, &register)
            };
            list.iter().enumerate().map(one).collect()
        }
        Action::CorrectReading {
            meter,
            interval,
            register,
            reason,
        } => {
            let register = Register {
                item: 0,
                meter: Some(*meter),
                interval: *interval,
                register: *register,
                by: "registrar",
                reason: Some(reason),
            };
            vec![row(reader, entry, &register)]
        }
        Action::SubmitBillingReads(reads) => {
            let registers = reads.iter().enumerate().map(|(item, read)| Register {
                item,
                meter,
                interval: read.interval,
                register: read.register,
                by,
                reason: None,
            });
            registers
                .map(|register| row(reader, entry, &register))
                .collect()
        }
        Action::ReviseReadings(revision) => {
            let reads = revision
                .reads
                .iter()
                .map(|read| (read.interval, read.register));
            let all = revision
                .registers
                .iter()
                .map(|item| (item.interval, item.register))
                .chain(reads);
            let registers = all.map(|(interval, register)| Register {
                item: 0,
                meter: Some(revision.meter),
                interval,
                register,
                by: "registrar",
                reason: Some(&revision.reason),
            });
            registers
                .map(|register| row(reader, entry, &register))
                .collect()
        }
        _ => Vec::new(),
    }
}

fn row(reader: &Reader, entry: &IndexedEntry, register: &Register<'_>) -> Row {
    let kind = register.meter.and_then(|meter| reader.kinds.get(&meter));
    let interval = register.interval;
    let point = register
        .meter
        .and_then(|meter| reader.point(meter, interval));
    let participant = point.and_then(|point| reader.of_point(point));
    let mut row: Vec<Cell> = vec![
        number(entry.index),
        number(register.item),
        reader.batch_time(),
    ];
    row.extend(reader.interval_by_end(interval));
    row.extend([
        register.meter.and_then(|meter| number(meter.0)),
        kind.and_then(code),
        point.and_then(|point| number(point.0)),
    ]);
    row.extend(reader.participant(participant));
    row.extend([
        energy(register.register),
        words(register.by),
        reader.outcome(register.item),
        register.reason.and_then(words),
    ]);
    row
}
