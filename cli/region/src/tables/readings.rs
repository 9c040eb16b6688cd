//! `readings`: register readings, and the registrar's corrections of them.

use wattle_formats::event::{Action, Reading};
use wattle_formats::export::IndexedEntry;
use wattle_formats::metering::BillingRead;
use wattle_formats::registration::{MeterId, Role};

use super::{
    Column, Reader, Row, Table, code, energy, integer, kwh, label, number, text, utc, words,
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

/// The meter that an event's readings are of, who recorded them, and why.
struct Origin<'a> {
    meter: Option<MeterId>,
    by: &'static str,
    /// Only corrections have one.
    reason: Option<&'a str>,
}

impl<'a> Origin<'a> {
    fn correction(meter: MeterId, reason: &'a str) -> Origin<'a> {
        Origin {
            meter: Some(meter),
            by: "registrar",
            reason: Some(reason),
        }
    }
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
    let submitted = Origin {
        meter,
        by,
        reason: None,
    };

    let (origin, readings): (_, Vec<Reading>) = match action {
        Action::SubmitReadings(readings) => (submitted, readings.clone()),
        Action::SubmitBillingReads(reads) => (submitted, reads.iter().map(reading_of).collect()),
        &Action::CorrectReading {
            meter,
            interval,
            register,
            ref reason,
        } => {
            let reading = Reading { interval, register };
            (Origin::correction(meter, reason), vec![reading])
        }
        Action::ReviseReadings(revision) => {
            let mut readings = revision.registers.clone();
            readings.extend(revision.reads.iter().map(reading_of));
            (
                Origin::correction(revision.meter, &revision.reason),
                readings,
            )
        }
        _ => return Vec::new(),
    };

    let rows = readings.iter().enumerate().map(|(index, reading)| {
        // A correction is one item, however many readings it has.
        let item = if origin.reason.is_some() { 0 } else { index };
        let kind = origin.meter.and_then(|meter| reader.kinds.get(&meter));
        let point = origin
            .meter
            .and_then(|meter| reader.point(meter, reading.interval));

        let mut row = vec![number(entry.index), number(item), reader.batch_time()];
        row.extend(reader.interval_by_end(reading.interval));
        row.extend([
            origin.meter.and_then(|meter| number(meter.0)),
            kind.and_then(code),
            point.and_then(|point| number(point.0)),
        ]);
        row.extend(reader.participant(point.and_then(|point| reader.of_point(point))));
        row.extend([
            energy(reading.register),
            words(origin.by),
            reader.outcome(item),
            origin.reason.and_then(words),
        ]);
        row
    });
    rows.collect()
}

fn reading_of(read: &BillingRead) -> Reading {
    Reading {
        interval: read.interval,
        register: read.register,
    }
}
