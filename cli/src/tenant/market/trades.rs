//! `wattle trades`: a tenant's filled orders.

use tr::tr;

use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::{Park, RangeArgs, parts};
use crate::client::settings::Settings;
use crate::client::trade_table::table;

pub(crate) fn run(
    args: &RangeArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let period = park.period(&args.period)?;
    let (client, participant) = park.private_of(&args.who)?;
    let trades = parts(
        period,
        |from, to| client.trades(participant, from, to),
        |all, mut more| {
            all.trades.append(&mut more.trades);
            all.log = more.log;
        },
    )?;
    let table = table(&park, &trades.trades);
    output.print(&trades, |writer| {
        let nothing = tr!(
            "No trades in this period; choose another with --from and --to. For surplus pool \
             results, run: wattle statement"
        );
        table.write(writer, &nothing)
    })
}
