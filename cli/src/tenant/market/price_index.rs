//! `wattle price-index`: the daily average price of energy traded within the park.

use tr::tr;
use wattle_client::api::IndexedPrice;
use wattle_words::moment::day_and_time;
use wattle_words::shown;
use wattle_words::table::Table;

use crate::shared::client::park::{Park, PeriodArgs, parts};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

pub(crate) fn run(
    args: &PeriodArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    output.show_times(park.offset());
    let client = park.reader()?;
    let index = parts(
        park.period(args)?,
        |from, to| client.price_index(from, to),
        |all, mut more| {
            all.days.append(&mut more.days);
            all.log = more.log;
        },
    )?;
    let mut table = Table::new(&[
        &tr!("day"),
        &tr!(">forward, kWh"),
        &tr!(">price"),
        &tr!(">pool, kWh"),
        &tr!(">price"),
        &tr!(">total, kWh"),
        &tr!(">price"),
    ]);
    for day in &index.days {
        let (date, _) = day_and_time(day.day, park.offset());
        let mut row = vec![date];
        for IndexedPrice { volume, price } in [day.auction, day.pool, day.together] {
            row.push(volume.map_or_else(|| "-".to_owned(), |it| shown::kwh(it.0.into())));
            row.push(price.map_or_else(|| "-".to_owned(), shown::price));
        }
        table.row(row);
    }
    output.print(&index, |writer| {
        let nothing = tr!(
            "No price index for this period. The registrar must enable it (wattle registrar \
             rules activate price-index). Each day is then priced once its last interval is \
             settled."
        );
        table.write(writer, &nothing)
    })
}
