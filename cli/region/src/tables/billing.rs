//! `interval_energy`, `bills` and `notes`: the tables of the billing rules.

use wattle_formats::bill::Section;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::Action;
use wattle_formats::export::IndexedEntry;
use wattle_formats::metering::MeterValues;
use wattle_formats::registration::Role;

use super::{
    Reader, Row, Table, cny, code, energy, integer, kwh, label, money, number, price, text,
    unit_price, utc, words,
};

pub(super) const INTERVAL_ENERGY: Table = Table {
    name: "interval_energy",
    columns: &[
        integer("entry"),
        utc("recorded_utc"),
        integer("interval"),
        label("start_local"),
        utc("start_utc"),
        integer("meter"),
        integer("point"),
        integer("participant"),
        text("participant_name"),
        kwh("energy_kwh"),
        label("outcome"),
        text("reason"),
    ],
    rows: interval_energy,
};

pub(super) const BILLS: Table = Table {
    name: "bills",
    columns: &[
        integer("entry"),
        utc("recorded_utc"),
        label("bill"),
        label("month"),
        integer("participant"),
        text("participant_name"),
        label("kind"),
        kwh("energy_kwh"),
        price("price_cny_per_kwh"),
        cny("amount_cny"),
        integer("vat_basis_points"),
    ],
    rows: bills,
};

pub(super) const NOTES: Table = Table {
    name: "notes",
    columns: &[
        integer("entry"),
        utc("recorded_utc"),
        integer("note"),
        label("month"),
        integer("participant"),
        text("participant_name"),
        label("kind"),
        kwh("energy_kwh"),
        cny("amount_cny"),
        integer("vat_basis_points"),
        text("reason"),
        label("evidence"),
    ],
    rows: notes,
};

fn interval_energy(reader: &Reader, entry: &IndexedEntry) -> Vec<Row> {
    let Some(body) = reader.event().map(|event| event.body()) else {
        return Vec::new();
    };
    let (meter, values, reason) = match (&body.action, reader.registry.role(&body.author)) {
        (Action::SubmitEnergy(values), Some(Role::Meter(meter))) => (meter, values, None),
        (
            Action::EnterReadings {
                meter,
                values: MeterValues::Energy(values),
            },
            _,
        ) => (*meter, values, None),
        (Action::ReviseReadings(revision), _) => {
            (revision.meter, &revision.energies, Some(&revision.reason))
        }
        _ => return Vec::new(),
    };
    let rows = values.iter().enumerate().map(|(item, value)| {
        let point = reader.point(meter, value.interval);
        let mut row = vec![number(entry.index), reader.batch_time()];
        row.extend(reader.interval(value.interval));
        row.extend([number(meter.0), point.and_then(|point| number(point.0))]);
        row.extend(reader.participant(point.and_then(|point| reader.of_point(point))));
        row.extend([
            energy(value.energy),
            reader.outcome(item),
            reason.and_then(words),
        ]);
        row
    });
    rows.collect()
}

fn bills(reader: &Reader, entry: &IndexedEntry) -> Vec<Row> {
    let Entry::Derived {
        fact: Fact::Billing(BillingFact::Billed(bill)),
        ..
    } = &entry.entry
    else {
        return Vec::new();
    };
    let rows = bill.lines.iter().map(|line| {
        let section = match line.kind.section() {
            Section::Purchases => bill.purchases,
            Section::Fees => bill.fees,
            Section::Sales => bill.sales,
        };
        let mut row = vec![
            number(entry.index),
            reader.batch_time(),
            words(bill.number()),
            words(bill.month.to_string()),
        ];
        row.extend(reader.participant(Some(bill.participant)));
        row.extend([
            code(line.kind),
            energy(line.energy),
            line.price.and_then(unit_price),
            money(line.amount),
            number(section.vat_bp),
        ]);
        row
    });
    rows.collect()
}

fn notes(reader: &Reader, entry: &IndexedEntry) -> Vec<Row> {
    let Entry::Derived {
        fact: Fact::Billing(BillingFact::NoteIssued(issued)),
        ..
    } = &entry.entry
    else {
        return Vec::new();
    };
    let note = &issued.note;
    let rows = note.lines.iter().map(|line| {
        let mut row = vec![
            number(entry.index),
            reader.batch_time(),
            number(issued.number),
            words(note.month.to_string()),
        ];
        row.extend(reader.participant(Some(note.participant)));
        row.extend([
            code(line.kind),
            energy(line.energy),
            money(line.amount),
            number(line.vat_bp),
            words(&note.reason),
            words(note.evidence.to_string()),
        ]);
        row
    });
    rows.collect()
}
