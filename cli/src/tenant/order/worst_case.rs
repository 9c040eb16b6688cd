//! The maximum cost of orders, which is the collateral that the ledger would reserve for them.

use serde::Serialize;
use tr::tr;
use wattle_formats::event::OrderItem;
use wattle_market::order::Side;
use wattle_market::units::Money;
use wattle_office::plan::order::collateral;
use wattle_words::shown;
use wattle_words::table::Table;

use crate::shared::client::park::Park;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::trade_table::side_text;

/// An order in a dry run, with its collateral.
#[derive(Debug, Serialize)]
struct OrderWithCollateral<'a> {
    #[serde(flatten)]
    order: &'a OrderItem,
    collateral: Money,
}

/// All orders, and their total collateral.
#[derive(Debug, Serialize)]
struct WorstCase<'a> {
    orders: Vec<OrderWithCollateral<'a>>,
    total: Money,
}

/// Prints the worst case; nothing is signed or sent.
pub(super) fn print(
    items: &[OrderItem],
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let registry = park.registry()?;
    let too_large = || {
        Failure::usage(
            tr!("the order's maximum cost is too large to calculate"),
            tr!("check the units of the quantity and price"),
        )
    };
    let mut table = Table::new(&[
        &tr!("interval"),
        &tr!("side"),
        &tr!(">kWh"),
        &tr!(">limit"),
        &tr!(">collateral, CNY"),
    ]);
    let (each, total) = collateral(items, park.office(&registry)).ok_or_else(too_large)?;
    let mut orders = Vec::new();
    for (order, collateral) in items.iter().zip(each) {
        table.row(vec![
            park.interval_text(order.interval),
            side_text(order.side),
            shown::kwh(order.quantity.0.into()),
            shown::price(order.limit),
            shown::yuan(collateral.0.into()),
        ]);
        orders.push(OrderWithCollateral { order, collateral });
    }
    let why = match items.first().map(|order| order.side) {
        Some(Side::Sell) => {
            tr!(
                "if you deliver nothing and the full quantity is bought back at the shortfall \
             price"
            )
        }
        _ => tr!(
            "if the full quantity is bought at your limit price, including the wheeling \
             charge"
        ),
    };
    let worst = WorstCase { orders, total };
    output.print(&worst, |writer| {
        table.write(writer, "")?;
        writeln!(
            writer,
            "{}",
            tr!("Maximum cost: {0}, {1}", shown::amount(total), why)
        )
    })?;
    inform!("{}", unsent());
    Ok(())
}

/// The message after a dry run: nothing was sent.
pub(crate) fn unsent() -> String {
    tr!(
        "Dry run: nothing was signed or sent. This amount would be reserved as \
             collateral."
    )
}
