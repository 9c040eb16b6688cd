//! `prices`: the prices of each interval in each settlement run. Together with `settlements`,
//! `trades` and `readings`, they suffice to recompute a payment.

use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::export::IndexedEntry;

use super::{
    Column, Reader, Row, Table, code, energy, integer, kwh, label, number, price, unit_price, utc,
};

const COLUMNS: [Column; 11] = [
    integer("entry"),
    utc("recorded_utc"),
    label("run"),
    integer("interval"),
    label("start_local"),
    utc("start_utc"),
    price("feed_in_cny_per_kwh"),
    price("export_cny_per_kwh"),
    price("wheeling_cny_per_kwh"),
    price("pool_cny_per_kwh"),
    kwh("pool_kwh"),
];

pub(super) const TABLE: Table = Table {
    name: "prices",
    columns: &COLUMNS,
    rows,
};

fn rows(reader: &Reader, entry: &IndexedEntry) -> Vec<Row> {
    let Entry::Derived { fact, .. } = &entry.entry else {
        return Vec::new();
    };
    let (interval, run, terms, pool_price, pool_volume) = match fact {
        Fact::IntervalSettled {
            interval,
            run,
            terms,
            pool_price,
            pool_volume,
            ..
        }
        | Fact::IntervalAdjusted {
            interval,
            run,
            terms,
            pool_price,
            pool_volume,
            ..
        } => (*interval, *run, terms, *pool_price, *pool_volume),
        _ => return Vec::new(),
    };
    let mut row = vec![number(entry.index), reader.batch_time(), code(run)];
    row.extend(reader.interval(interval));
    row.extend([
        unit_price(terms.feed_in),
        unit_price(terms.export),
        unit_price(terms.wheeling),
        pool_price.and_then(unit_price),
        energy(pool_volume),
    ]);
    vec![row]
}
