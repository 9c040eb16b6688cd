//! Tests of forecasts, plans and backtests against independently calculated figures.
#![allow(clippy::unwrap_used)]

#[path = "it/backtests.rs"]
mod backtests;
#[path = "it/forecasts.rs"]
mod forecasts;
#[path = "it/plans.rs"]
mod plans;
#[path = "it/prices.rs"]
mod price_tests;
#[path = "it/savings.rs"]
mod savings;
#[path = "it/sites.rs"]
mod sites;
#[path = "it/steering.rs"]
mod steering;

use proptest::prelude::ProptestConfig;
use proptest::test_runner::RngSeed;
use wattle_agent::prelude::*;

/// 2026-07-01 00:00 in Shanghai, a Wednesday.
const JULY: DeliveryInterval = DeliveryInterval(1_980_928);

fn days() -> Days {
    Days::new(480, Vec::new()).unwrap()
}

/// A series from a quarter hour on, in watt-hours.
fn series(first: DeliveryInterval, energies: impl IntoIterator<Item = i64>) -> Series {
    let energies = energies.into_iter().map(|energy| Some(WattHours(energy)));
    Series::new(first, energies.collect()).unwrap()
}

/// Prices in yuan per megawatt-hour, by the hour from `JULY` on.
fn prices(hours: impl Fn(u64) -> (i64, i64)) -> Prices {
    let rate = |interval: DeliveryInterval| {
        let (buy, sell) = hours((interval.0 - JULY.0) / 4);
        Some(Rate {
            buy: Price(buy * 1_000),
            sell: Price(sell * 1_000),
        })
    };
    Prices::by(JULY, JULY.plus(96 * 7), rate).unwrap()
}

/// A battery of 100 kWh and 40 kW that loses a tenth when it is charged.
fn site() -> Site {
    Site::new(Battery {
        capacity: WattHours(100_000),
        power_watts: 40_000,
        charge_efficiency: 0.9,
        discharge_efficiency: 1.0,
        wear: Price(0),
    })
}

/// Property tests draw the same cases each time.
fn seeded(cases: u32) -> ProptestConfig {
    ProptestConfig {
        cases,
        rng_seed: RngSeed::Fixed(7),
        ..ProptestConfig::default()
    }
}
