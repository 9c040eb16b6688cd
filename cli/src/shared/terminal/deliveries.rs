//! What a tenant traded without a fill: through the pool and contracts, and to settle its orders.

use serde::Serialize;
use tr::tr;
use wattle_client::api::Trade;
use wattle_formats::bill::{LineKind, Section};
use wattle_formats::books::narrow;
use wattle_market::order::Side;
use wattle_market::units::{Money, Price, WattHours};
use wattle_ordered::Map;
use wattle_reports::usage::Settled;
use wattle_words::table::Table;
use wattle_words::{moment, shown};

use crate::shared::terminal::trade_table::side_text;

/// One day's energy of one kind.
#[derive(Debug, Serialize)]
pub(crate) struct Delivery {
    /// The date in park time.
    day: String,
    side: Side,
    energy: WattHours,
    /// The average.
    price: Price,
    /// Like a fill's, it is positive if the tenant receives it.
    amount: Money,
    via: Via,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
enum Via {
    /// Energy that was sold and not delivered is bought back.
    Shortfall,
    Contract,
    Pool,
    /// Energy that was bought and not used is sold back.
    Excess,
}

impl Delivery {
    /// Whether it settles an order that the meter did not follow.
    pub(crate) fn is_imbalance(&self) -> bool {
        matches!(self.via, Via::Shortfall | Via::Excess)
    }
}

/// Sums settled lines by day. `fills` are those of the same period.
pub(crate) fn by_day(lines: &[Settled], fills: &[Trade], offset: i16) -> Vec<Delivery> {
    // The energy sold and the money received through orders, which share a posting with contracts.
    let mut ordered: Map<_, (i128, i128)> = Map::new();
    for fill in fills {
        let sum = ordered.entry((fill.interval, fill.point)).or_default();
        let sign = if fill.side == Side::Sell { 1 } else { -1 };
        *sum = (
            sum.0 + sign * i128::from(fill.filled.0),
            sum.1 + i128::from(fill.amount.0),
        );
    }

    let mut sums: Map<_, (i128, i128)> = Map::new();
    for settled in lines {
        let day = moment::day_and_time(settled.line.interval, offset).0;
        for charge in settled.charges() {
            let sign = if charge.kind.section() == Section::Sales {
                1
            } else {
                -1
            };
            let mut net = (sign * charge.energy, -charge.amount);
            let via = match charge.kind {
                LineKind::PoolBought | LineKind::PoolSold => Via::Pool,
                LineKind::Shortfall => Via::Shortfall,
                LineKind::Excess => Via::Excess,
                LineKind::ForwardBought | LineKind::ForwardSold => {
                    let orders = ordered
                        .get(&(settled.line.interval, settled.line.point))
                        .copied();
                    net = orders.map_or(net, |(energy, amount)| (net.0 - energy, net.1 - amount));
                    Via::Contract
                }
                _ => continue,
            };
            if net.0 != 0 {
                let sum = sums.entry((day.clone(), via, net.0 > 0)).or_default();
                *sum = (sum.0 + net.0, sum.1 + net.1);
            }
        }
    }

    let sums = sums.into_iter();
    sums.map(|((day, via, is_sale), (energy, amount))| Delivery {
        day,
        side: if is_sale { Side::Sell } else { Side::Buy },
        energy: WattHours(narrow(energy.abs())),
        price: Price(narrow(amount / energy)),
        amount: Money(narrow(amount)),
        via,
    })
    .collect()
}

pub(crate) fn table(deliveries: &[Delivery]) -> Table {
    let mut table = Table::of([
        tr!("day"),
        tr!("side"),
        tr!(">kWh"),
        tr!(">price"),
        tr!(">CNY"),
        tr!("via"),
    ]);
    for delivery in deliveries {
        table.row([
            delivery.day.clone(),
            side_text(delivery.side),
            shown::kwh(delivery.energy.0.into()),
            shown::average(delivery.price),
            shown::yuan(delivery.amount.0.into()),
            match delivery.via {
                Via::Shortfall => tr!("buy-back, not delivered"),
                Via::Contract => tr!("contract"),
                Via::Pool => tr!("pool"),
                Via::Excess => tr!("sell-back, not used"),
            },
        ]);
    }
    table
}
