//! Clears one interval's call auction, and prints the price and what each party trades.
//!
//! Run it with `cargo run -p wattle-market --example clear_auction`.

use std::error::Error;

use wattle_market::{Price, Quote, WattHours, clear};

/// An order for whole kilowatt-hours, with a limit in fen per kWh.
fn order(tenant: &str, kwh: i64, limit_fen: i64) -> Quote<&str> {
    Quote {
        key: tenant,
        quantity: WattHours(1_000 * kwh),
        limit: Price(10_000 * limit_fen),
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let asks = [order("warehouse", 60, 42), order("workshop", 40, 50)];
    let bids = [order("mill", 80, 70), order("canteen", 30, 45)];

    let clearing = clear(&asks, &bids);
    let price = clearing.price.ok_or("no bid meets an ask")?;
    println!("{} traded at {price}", clearing.volume);
    for (verb, fills) in [("sells", &clearing.asks), ("buys", &clearing.bids)] {
        for (tenant, energy) in fills {
            let amount = energy.cost(price).ok_or("the amount is too large")?;
            println!("{tenant} {verb} {energy} for {amount}");
        }
    }
    Ok(())
}
