#![allow(deprecated)]

use super::*;
use wattle_agent::savings::{ConsumptionChange, Saving};

/// Days from `JULY` on, each with the same energy in all quarter hours.
fn by_day(count: usize, energy: impl Fn(usize) -> i64) -> Series {
    series(JULY, (0..count * 96).map(|quarter| energy(quarter / 96)))
}

/// Pseudorandom noise from -1,000 to 1,000.
fn noise(day: usize) -> i64 {
    let mixed = (day as u64 + 1).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    (mixed >> 40) as i64 % 2_001 - 1_000
}

#[test]
fn real_reduction_exceeds_the_margin_of_error() {
    let until = JULY.plus(120 * 96);
    let from = JULY.plus(90 * 96);
    let judge = |less: i64| {
        let load = by_day(120, |day| {
            10_000 + noise(day) - if day >= 90 { less } else { 0 }
        });
        ConsumptionChange::judge(&load, &days(), (from, until)).unwrap()
    };
    let nothing = judge(0);
    assert_eq!((nothing.days, nothing.baseline_days), (30, 84));
    assert!(nothing.energy.0.abs() <= nothing.margin.0, "{nothing:?}");
    let less = judge(2_000);
    // 2 kWh in each of 96 quarter hours of 30 days.
    assert_eq!(less.energy.0 - nothing.energy.0, 2 * 96 * 30 * 1_000);
    assert!(less.energy.0 > less.margin.0, "{less:?}");
    assert_eq!(less.margin, nothing.margin);
}

#[test]
fn baseline_matches_day_type_and_season() {
    // July begins on a Wednesday: days 3 and 4 are a weekend. Winters need twice as much.
    let energy = |day: usize| {
        let weekday = (day + 2) % 7;
        let winter = if (130..270).contains(&(day % 364)) {
            2
        } else {
            1
        };
        winter * if weekday >= 5 { 1_000 } else { 8_000 }
    };
    let load = by_day(560, energy);
    let judge = |days_: std::ops::Range<u64>| {
        let stretch = (JULY.plus(days_.start * 96), JULY.plus(days_.end * 96));
        ConsumptionChange::judge(&load, &days(), stretch).unwrap()
    };
    // A winter period, whose baseline comes from the previous year.
    let winter = judge(364 + 170..364 + 190);
    assert_eq!((winter.energy, winter.days), (WattHours(0), 20));
    assert_eq!(winter.baseline_days, 20 + 56);
}

#[test]
fn too_few_days_give_no_savings_estimate() {
    let load = by_day(60, |_| 10_000);
    let stretch = (JULY.plus(50 * 96), JULY.plus(60 * 96));
    assert_eq!(ConsumptionChange::judge(&load, &days(), stretch), None);
}

#[test]
fn saving_is_the_cost_difference_with_a_margin_from_daily_variation() {
    let load = by_day(28, |day| 5_000 + noise(day));
    let prices = Prices::by(JULY, JULY.plus(28 * 96), |interval| {
        let buy = match interval.0 % 96 {
            0..48 => Price(300_000),
            _ => Price(900_000),
        };
        Some(Rate {
            buy,
            sell: Price(0),
        })
    });
    let site = site();
    let days = days();
    let prices = prices.unwrap();
    let test = Backtest::new(&site, &load, &prices, &days, JULY..JULY.plus(28 * 96));
    let nothing = test.run(Strategy::Nothing).unwrap();
    let clock = test.run(Strategy::Clock).unwrap();
    let saving = Saving::between(&nothing, &clock);
    let cost = |months: &[Month]| months.iter().map(|month| month.cost().0).sum::<i64>();
    assert_eq!(saving.money.0, cost(&nothing) - cost(&clock));
    // The battery serves the same hours each day, so that days hardly differ. It loses energy.
    let margin = saving.money_margin.unwrap();
    assert!(margin.0 < saving.money.0 / 5, "{saving:?}");
    assert!(saving.bought < WattHours::ZERO, "{saving:?}");
    assert_eq!(Saving::between(&nothing, &nothing).money, Money(0));
}

#[test]
fn savings_estimate_is_the_same_from_daily_totals_and_interval_data() {
    let load = by_day(120, |day| 10_000 + noise(day));
    let used: Vec<_> = (0..120)
        .map(|day| {
            let energy = 96 * (10_000 + noise(day));
            (JULY.plus(day as u64 * 96), WattHours(energy))
        })
        .collect();
    let stretch = (JULY.plus(90 * 96), JULY.plus(120 * 96));
    let judged = ConsumptionChange::judge(&load, &days(), stretch);
    assert!(judged.is_some());
    assert_eq!(ConsumptionChange::by_day(&used, &days(), stretch), judged);

    let saved = [
        (Money(3_000_000_000), WattHours(500)),
        (Money(-1), WattHours(-20)),
    ];
    let few = Saving::of_days(&saved);
    assert_eq!(
        (few.money, few.bought),
        (Money(2_999_999_999), WattHours(480))
    );
    assert_eq!((few.money_margin, few.bought_margin), (None, None));
    let many = Saving::of_days(&saved.repeat(10));
    assert!(many.money_margin.is_some_and(|margin| margin > Money(0)));
}
