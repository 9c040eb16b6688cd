use super::*;
use wattle_agent::savings::Saving;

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
fn daily_savings_are_summed_and_have_a_margin_only_with_enough_days() {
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
