use super::*;
use proptest::prelude::{prop, prop_assert};
use wattle_agent::backtest::BacktestError;
use wattle_agent::controller::{Controller, History};
use wattle_testkit::properties;
use wattle_testkit::property::occurs;

fn cost(months: &[Month]) -> f64 {
    months.iter().map(|month| month.cost().0 as f64 / 1e9).sum()
}

#[test]
fn daily_cost_matches_a_worked_example() {
    // 5 kWh in each quarter hour at 0.3 until 12:00 and 0.9 then; 20 kWh of sun at 06:00.
    let load = series(JULY, [5_000; 96]);
    let sun = series(
        JULY,
        (0..96).map(|quarter| if quarter == 24 { 20_000 } else { 0 }),
    );
    let prices = prices(|hour| if hour < 12 { (300, 100) } else { (900, 100) });
    let site = site();
    let days = days();
    let mut test = Backtest::new(&site, &load, &prices, &days, JULY..JULY.plus(96));
    test.sun = Some(&sun);
    let nothing = test.run(Strategy::Nothing).unwrap();
    // 47 and 48 quarter hours are bought, and 15 kWh are sold.
    let bill = 47.0 * 5.0 * 0.3 + 48.0 * 5.0 * 0.9 - 15.0 * 0.1;
    assert!((cost(&nothing) - bill).abs() < 1e-6);
    assert_eq!(nothing[0].bought, WattHours(475_000));
    assert_eq!(nothing[0].sold, WattHours(15_000));
    // Greedy gives its first 50 kWh by 02:30. It stores 10 of the 15 kWh, and gives 9 of them.
    let greedy = test.run(Strategy::Greedy).unwrap();
    let bill = bill - 59.0 * 0.3 + 10.0 * 0.1;
    // It ends with 50 kWh less than it started with, valued at 0.9 / 0.9 each.
    assert!((cost(&greedy) - bill - 50.0).abs() < 1e-6, "{greedy:?}");
    assert!((greedy[0].cycles - 0.59).abs() < 1e-9);
}

#[test]
fn outage_is_served_from_stored_energy() {
    // Half of 10 kWh is critical: 32 times 5 kWh, of which the battery has 50.
    let load = series(JULY, [10_000; 96]);
    let prices = prices(|_| (500, 0));
    let site = site();
    let days = days();
    let mut test = Backtest::new(&site, &load, &prices, &days, JULY..JULY.next());
    test.critical = Some(Critical::new(0.5));
    let outages = test.run(Strategy::Greedy).unwrap()[0].outages.unwrap();
    assert_eq!((outages.begun, outages.whole), (1, 0));
    assert_eq!(outages.served, WattHours(50_000));
    assert!((outages.share() - 50.0 / 160.0).abs() < 1e-9);
}

#[test]
fn backtest_skips_reading_gaps_and_fails_on_a_missing_price() {
    let mut energies = vec![Some(WattHours(1_000)); 96];
    energies[5] = None;
    let load = Series::new(JULY, energies).unwrap();
    let known = prices(|_| (500, 0));
    let site = site();
    let days = days();
    let test = Backtest::new(&site, &load, &known, &days, JULY..JULY.plus(96));
    let months = test.run(Strategy::Nothing).unwrap();
    assert_eq!((months[0].gaps, months[0].bought), (1, WattHours(95_000)));
    // There is no history on the first day.
    assert!(matches!(
        test.run(Strategy::Agent),
        Err(BacktestError::Forecast(_))
    ));
    let gap = |interval| known.at(interval).filter(|_| interval != JULY.plus(7));
    let prices = Prices::by(JULY, JULY.plus(96), gap).unwrap();
    let test = Backtest::new(&site, &load, &prices, &days, JULY..JULY.plus(96));
    let error = BacktestError::NoPrice(JULY.plus(7));
    assert_eq!(test.run(Strategy::Nothing), Err(error));
    let empty = Backtest::new(&site, &load, &prices, &days, JULY..JULY);
    assert_eq!(empty.run(Strategy::Agent), Ok(Vec::new()));
}

#[test]
fn agent_shaves_the_monthly_peak_under_a_demand_charge() {
    // 8 kWh in each quarter hour, and 16 kWh from 12:00 to 14:00.
    let energy = |quarter: i64| {
        if (48..56).contains(&(quarter % 96)) {
            16_000
        } else {
            8_000
        }
    };
    let load = series(JULY, (0..96 * 7).map(energy));
    let prices = prices(|_| (600, 0));
    let mut site = site();
    let days = days();
    site.demand_charge = Some(Money(40 * Money::YUAN.0));
    let stretch = JULY.plus(96 * 4)..JULY.plus(96 * 6);
    let test = Backtest::new(&site, &load, &prices, &days, stretch);
    let nothing = &test.run(Strategy::Nothing).unwrap()[0];
    assert_eq!(nothing.greatest, WattHours(16_000));
    // 64 kW at 40 yuan, and 2 · 832 kWh at 0.6.
    assert_eq!(
        nothing.bill,
        Money((2_560 * 10 + 9_984) * Money::YUAN.0 / 10)
    );
    let agent = &test.run(Strategy::Agent).unwrap()[0];
    assert!(agent.greatest < WattHours(10_000), "{agent:?}");
}

/// Savings of the timer and the agent in the fifth week.
fn against_the_timer(energy: impl Fn(i64) -> i64) -> (f64, f64) {
    let load = series(JULY.plus(3 * 96), (0..35 * 96).map(energy));
    let day = prices(|hour| (if hour % 24 < 8 { 300 } else { 900 }, 0));
    let rate = |at: DeliveryInterval| day.at(JULY.plus((at.0 - JULY.0) % 96));
    let prices = Prices::by(JULY, load.end().plus(192), rate).unwrap();
    let mut site = site();
    let days = days();
    site.demand_charge = Some(Money(40 * Money::YUAN.0));
    let august = JULY.plus(31 * 96);
    let test = Backtest::new(&site, &load, &prices, &days, august..load.end());
    let [nothing, timer, agent] =
        [Strategy::Nothing, Strategy::Clock, Strategy::Agent].map(|way| test.run(way).unwrap());
    let saved = |months: &[Month]| cost(&nothing) - cost(months);
    (saved(&timer), saved(&agent))
}

#[test]
fn agent_saves_more_than_a_timer_in_total_over_flat_falling_and_rising_loads() {
    // Their load stays, falls or rises after the four weeks.
    let savings = [100, 70, 130].map(|percent| {
        against_the_timer(|at| {
            let energy = if at % 96 < 32 { 20_000 } else { 40_000 } + at * at * 37 % 101 * 5;
            energy * if at < 28 * 96 { 100 } else { percent } / 100
        })
    });
    assert!(
        savings
            .iter()
            .map(|(timer, agent)| agent - timer)
            .sum::<f64>()
            > 0.0,
        "{savings:?}"
    );
}

#[test]
fn solar_without_a_battery_serves_no_load_during_an_outage() {
    let [load, sun] = [1_000, 9_000].map(|energy| series(JULY, (0..96).map(|_| energy)));
    let site = site();
    let days = days();
    let prices = prices(|_| (900, 0));
    let mut test = Backtest::new(&site, &load, &prices, &days, JULY..load.end());
    (test.sun, test.critical) = (
        Some(&sun),
        Some(Critical {
            share: 0.2,
            hours: 8,
        }),
    );
    let served = |strategy| test.run(strategy).unwrap()[0].outages.unwrap().share();
    assert_eq!(
        [Strategy::Nothing, Strategy::Greedy].map(served),
        [0.0, 1.0]
    );
}

#[test]
fn agent_saves_more_than_a_timer_that_empties_the_battery_before_the_peak() {
    let (timer, agent) = against_the_timer(|at| if at % 96 / 4 == 20 { 40_000 } else { 20_000 });
    assert!(agent > 1.2 * timer, "{agent} {timer}");
}

#[test]
fn perfect_foresight_charges_up_to_the_monthly_peak_before_it_occurs() {
    // 20 kW, with 100 kW once on the last day. The battery cuts that to 60 kW, which leaves room to
    // charge at the full 40 kW in the two cheap hours of every day.
    let load = series(
        JULY,
        (0..672).map(|at| if at == 620 { 25_000 } else { 5_000 }),
    );
    let prices = prices(|hour| (if hour % 24 < 2 { 300 } else { 900 }, 0));
    let mut site = site();
    let days = days();
    site.battery.capacity = WattHours(200_000);
    site.demand_charge = Some(Money(40 * Money::YUAN.0));
    let test = Backtest::new(&site, &load, &prices, &days, JULY..JULY.plus(672));
    let saved =
        cost(&test.run(Strategy::Nothing).unwrap()) - cost(&test.run(Strategy::Foresight).unwrap());
    // After the peak it ends with 90 kWh more, which count at 1.00 instead of 0.90.
    let expected = 40.0 * 40.0 + 7.0 * (72.0 * 0.9 - 80.0 * 0.3) + 90.0 * 0.1;
    assert!((saved - expected).abs() < 0.5, "{saved} {expected}");
}

#[test]
fn a_controller_restarted_for_every_plan_matches_the_backtest() {
    let energy = |at: i64| 4_000 + at * at * 37 % 101 * if at % 96 > 40 { 150 } else { 20 };
    let load = series(JULY, (0..384).map(energy));
    let prices = prices(|hour| (if hour % 24 < 8 { 300 } else { 900 }, 0));
    let mut site = site();
    let days = days();
    site.demand_charge = Some(Money(40 * Money::YUAN.0));
    let mut held = WattHours(50_000);
    let mut peak = WattHours::ZERO;
    let mut told = Vec::new();
    for at in 288..384 {
        let known = series(JULY, (0..at).map(energy));
        let history = History {
            load: &known,
            sun: None,
            weather: None,
            prices: &prices,
            days: &days,
        };
        let outlook = Controller::new(&site, history)
            .outlook(known.end())
            .unwrap();
        let plan = Plan::make(&site, &outlook.situation(held, peak)).unwrap();
        assert_eq!(plan.trouble, None);
        let setpoint = plan.steps[0].setpoint;
        let after = site.held_after(&setpoint, held, (WattHours(energy(at)), WattHours::ZERO));
        let gain = after.0 - held.0;
        (held, peak) = (
            after,
            peak.max(WattHours(energy(at) + gain.max(gain * 10 / 9))),
        );
        told.push(setpoint);
    }
    let end = JULY.plus(31 * 96);
    let prices = Prices::by(JULY, end, |at| prices.at(JULY.plus((at.0 - JULY.0) % 96))).unwrap();
    let mut test = Backtest::new(&site, &load, &prices, &days, JULY.plus(288)..end);
    test.every = 1;
    let live = test
        .run_recorded(&|at| told.get((at.0 - JULY.0) as usize - 288).copied())
        .unwrap();
    let backtest = test.run(Strategy::Agent).unwrap();
    assert!(
        (cost(&live) - cost(&backtest)).abs() < 1.0,
        "{live:?} {backtest:?}"
    );
}

properties! {
    #![proptest_config(seeded(24))]

    #[test]
    fn perfect_foresight_never_costs_more_than_the_rule_based_strategies(
        loads in prop::collection::vec(0_i64..20_000, 96),
        suns in prop::collection::vec(0_i64..20_000, 96),
        buys in prop::collection::vec(100_i64..1_500, 24),
        sell in 0_i64..100,
    ) {
        let hourly = |values: &[i64]| {
            let values = values.to_vec();
            series(JULY, (0..384).map(move |quarter: usize| values[quarter / 4]))
        };
        let load = hourly(&loads);
        let sun = hourly(&suns);
        let prices = prices(|hour| (buys[hour as usize % 24], sell));
        let site = site();
        let days = days();
        let mut test = Backtest::new(&site, &load, &prices, &days, JULY..JULY.plus(192));
        test.sun = Some(&sun);
        let run = |strategy| cost(&test.run(strategy).unwrap());
        let nothing = run(Strategy::Nothing);
        let foresight = run(Strategy::Foresight);
        occurs("a saving", foresight < 0.99 * nothing);
        let slack = 0.002 * nothing.abs();
        for simple in [Strategy::Greedy, Strategy::Clock] {
            let simple = run(simple);
            prop_assert!(foresight <= simple + slack, "{} over {} of {}", foresight, simple, nothing);
        }
    }
}
