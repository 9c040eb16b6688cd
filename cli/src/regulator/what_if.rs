//! `wattle what-if`: recalculates an export's settlements under other prices or rules.

use std::path::PathBuf;

use clap::Args as ClapArgs;
use serde::Serialize;
use tr::tr;
use wattle_analysis::what_if::{AccountComparison, Change, Retail, WhatIf, what_if};
use wattle_market::units::Price;
use wattle_verdict::reports::{Basis, OPEN_END};
use wattle_words::document::Document;
use wattle_words::language::translated;
use wattle_words::table::Table;
use wattle_words::{amount, shown};

use crate::shared::arguments::time_argument::{Moment, Month};
use crate::shared::exports::export::{Export, ExportArgs, nothing_settled};
use crate::shared::exports::verified::progress;
use crate::shared::files::settings::Settings;
use crate::shared::files::{published, tariff_file};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, PageFormat};

/// `wattle what-if`.
#[derive(Debug, ClapArgs)]
pub(crate) struct WhatIfArgs {
    #[command(flatten)]
    pub(crate) export: ExportArgs,

    /// First delivery interval [default: the first settled interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    /// Last delivery interval [default: the last settled interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) to: Option<Moment>,

    /// Calendar month in park time, instead of --from and --to
    #[arg(long, value_name = "YYYY-MM", conflicts_with_all = ["from", "to"])]
    pub(crate) month: Option<Month>,

    /// Retail tariff file to apply to all points (see docs/guides/auditor/what-if.md for the
    /// format)
    #[arg(long, value_name = "FILE", conflicts_with = "retail_flat")]
    pub(crate) retail_tariff: Option<PathBuf>,

    /// Single retail price for all points and hours, in CNY/kWh
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) retail_flat: Option<Price>,

    /// Published tariff to apply to all points, such as shanghai-2026-10/10kV
    #[arg(long, value_name = "NAME", conflicts_with_all = ["retail_flat", "retail_tariff"])]
    pub(crate) retail_published: Option<String>,

    /// Feed-in price for on-site generation, in CNY/kWh
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) feed_in: Option<Price>,

    /// Price for all other exports, in CNY/kWh; must not exceed the feed-in price
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) export_price: Option<Price>,

    /// Wheeling charge paid by buyers of park energy, in CNY/kWh
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) wheeling: Option<Price>,

    /// Simulate without the surplus pool
    #[arg(long)]
    pub(crate) no_pool: bool,

    /// Simulate without forward trades
    #[arg(long)]
    pub(crate) no_forward: bool,

    /// Output format
    #[arg(long, value_enum, default_value_t = PageFormat::Text)]
    pub(crate) format: PageFormat,
}

/// The simulation's limits, which every output states.
pub(crate) const UNKNOWN: &str = "\
This simulation uses the actual readings and trades. It does not model how other prices would \
change orders, consumption or battery use, and does not recheck collateral, credit limits or \
order acceptance.";

/// The result, with its basis and its limits.
#[derive(Debug, Serialize)]
struct WhatIfReport<'a> {
    #[serde(flatten)]
    basis: Basis,
    /// The simulation's limits.
    unknown: &'static str,
    #[serde(flatten)]
    answer: &'a WhatIf,
}

pub(crate) fn run(
    args: &WhatIfArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != PageFormat::Text)?;
    let retail = match (
        &args.retail_flat,
        &args.retail_tariff,
        &args.retail_published,
    ) {
        (Some(price), ..) => Retail::Flat(*price),
        (None, Some(path), _) => Retail::Tariff(tariff_file::read(path)?),
        (None, None, Some(name)) => {
            let table = published::tariff(name, None)?;
            Retail::Calendar(table.prices.clone(), table.calendars())
        }
        (None, None, None) => Retail::Pinned,
    };
    let change = Change {
        retail,
        feed_in: args.feed_in,
        export: args.export_price,
        wheeling: args.wheeling,
        no_pool: args.no_pool,
        no_forward: args.no_forward,
    };
    let export = Export::open(&args.export, settings)?;
    let period = export.period(args.month, [args.from, args.to])?;
    let answer = what_if(
        &export.directory,
        &change,
        period,
        &mut progress("recalculated"),
    )
    .map_err(|error| Failure::of(Exit::Failure, &error, tr!("choose other prices")))?;
    if answer.intervals == 0 {
        return Err(nothing_settled());
    }
    let basis = export.basis((
        period.from.unwrap_or_default(),
        period.to.unwrap_or(OPEN_END),
    ))?;
    let document = basis.document(tr!("What-if settlement"), |document| {
        add_content(document, &answer, &change);
        if basis.coverage.provisional_intervals > 0 && basis.coverage.estimated_lines > 0 {
            document.notes([tr!(
                "Open months are as first settled, with estimates in place of any readings that \
                 arrived later. Their amounts can differ greatly from the bills."
            )]);
        }
    });
    output.document(
        &WhatIfReport {
            basis,
            unknown: UNKNOWN,
            answer: &answer,
        },
        &document,
        args.format,
    )
}

/// Describes the changed prices and rules.
fn changes(change: &Change) -> Vec<String> {
    let mut words = Vec::new();
    match &change.retail {
        Retail::Pinned => {}
        Retail::Flat(price) => words.push(tr!(
            "flat retail price of {price} for all participants",
            price
        )),
        Retail::Tariff(_) => words.push(tr!("the file's retail tariff for all participants")),
        Retail::Calendar(..) => words.push(tr!("the published retail tariff for all participants")),
    }
    for (name, price) in [
        (tr!("feed-in price"), change.feed_in),
        (tr!("export price"), change.export),
        (tr!("wheeling"), change.wheeling),
    ] {
        if let Some(price) = price {
            words.push(format!("{name} {price}"));
        }
    }
    if change.no_pool {
        words.push(tr!("no surplus pool"));
    }
    if change.no_forward {
        words.push(tr!("no forward trades"));
    }
    if words.is_empty() {
        words.push(tr!("nothing (same terms as the ledger)"));
    }
    words
}

fn add_content(document: &mut Document, answer: &WhatIf, change: &Change) {
    document.text(tr!(
        "{0} settled intervals; changed: {1}",
        answer.intervals,
        changes(change).join("; ")
    ));
    document.table(participants(answer));
    let mut table = Table::new(&[
        &tr!("park account"),
        &tr!(">actual"),
        &tr!(">what-if"),
        &tr!(">difference"),
    ]);
    for (name, row) in &answer.park_accounts {
        table.row(vec![
            translated(name),
            shown::yuan(row.settled),
            shown::yuan(row.what_if),
            shown::yuan(row.what_if - row.settled),
        ]);
    }
    document.table(table);
    let energy = [
        answer.pool_what_if,
        answer.pool_settled,
        answer.received_what_if,
        answer.received_settled,
    ];
    let [pool, pool_settled, local, local_settled] = energy.map(shown::kwh);
    document.text(tr!("Surplus pool: {0} kWh ({1} as settled). Supplied within the park: {2} kWh ({3} as settled).", pool, pool_settled, local, local_settled));
    document.notes([
        tr!("Amounts are account movements in CNY: negative is a payment."),
        tr!(
            "The rows add up to the utility bill for energy behind one connection, at the \
             tenants' prices. Only a change in that bill is a gain for the park."
        ),
        translated(UNKNOWN),
    ]);
}

fn participants(answer: &WhatIf) -> Table {
    let mut table = Table::new(&[
        &tr!("participant"),
        &tr!(">actual"),
        &tr!(">what-if"),
        &tr!(">difference"),
        &tr!(">grid-only"),
        &tr!(">what-if"),
    ]);
    let cells = |name: String, row: &AccountComparison| {
        vec![
            name,
            shown::yuan(row.settled),
            shown::yuan(row.what_if),
            shown::yuan(row.what_if - row.settled),
            shown::yuan(row.grid_alone_settled),
            shown::yuan(row.grid_alone_what_if),
        ]
    };
    for (id, row) in &answer.participants {
        table.row(cells(format!("{id} {}", row.name), row));
    }
    table.row(cells(tr!("Landlord"), &answer.landlord));
    table.rule();
    table.row(cells(tr!("Utility bill"), &answer.utility));
    table.limit(0, 16);
    table
}
