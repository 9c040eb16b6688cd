//! The description of a site, and a battery that is kept full for a storm.

use std::time::Duration;

use super::*;
use wattle_agent::site::{ServedMeter, SiteOptions, Supply, UsableRange};

#[test]
fn connection_limit_is_the_option_else_the_registered_limit_else_the_peak() {
    let mut options = SiteOptions::new(WattHours(100_000), 40_000, 8_100);
    options.usable = "10%-95%".parse().unwrap();
    let mut supply = Supply::new(ServedMeter::Main, WattHours(20_000));
    supply.demand_price = Some(Price(44_800_000));
    let site = options.site(&supply).unwrap();
    assert_eq!([site.floor.0, site.battery.capacity.0], [10_000, 85_000]);
    assert_eq!(site.connection_watts, Some(80_000));
    assert_eq!(site.demand_charge, Some(Money(44_800_000_000)));
    supply.limit_watts = Some(90_000);
    assert_eq!(
        options.site(&supply).unwrap().connection_watts,
        Some(90_000)
    );
    (options.connection_watts, options.demand_charge) = (Some(70_000), Some(Money::ZERO));
    let site = options.site(&supply).unwrap();
    assert_eq!(
        (site.connection_watts, site.demand_charge),
        (Some(70_000), None)
    );
    for text in ["0.1-0.9", "90-10", "10-101", "10", "10-10"] {
        assert!(text.parse::<UsableRange>().is_err(), "{text}");
    }
}

#[test]
fn battery_charges_at_any_price_and_stays_full_until_the_storm_ends() {
    let past = series(JULY.minus(672), [5_000; 672]);
    let load = Forecast::load(&past, JULY, &days()).unwrap();
    // Only the eleventh hour is cheap.
    let prices = prices(|hour| {
        if hour % 24 == 10 {
            (300, 0)
        } else {
            (1_000, 0)
        }
    });
    let end = JULY.plus(49);
    for demand_charge in [None, Some(Money(40_000_000_000))] {
        for time_most in [None, Some(Duration::ZERO)] {
            let mut site = site();
            site.demand_charge = demand_charge;
            let mut situation = Situation::new(&load, &prices, WattHours(0));
            (situation.full_until, situation.time_most) = (Some(end), time_most);
            situation.peak = WattHours(5_000);
            let plan = Plan::make(&site, &situation).unwrap();
            let mut held = WattHours(0);
            for at in (JULY.0..end.0).map(DeliveryInterval) {
                let setpoint = plan.setpoint(at).unwrap();
                held = site.held_after(&setpoint, held, (WattHours(5_000), WattHours(0)));
                assert!(at < JULY.plus(24) || held.0 >= 99_900, "{at}: {held}");
                // The 111 kWh are spread over six hours, which adds 4.63 kWh to each interval.
                let limit = setpoint.import_most.map(|it| it.0 / 100);
                assert_eq!(limit, demand_charge.map(|_| 96));
            }
            assert_eq!(plan.setpoint(end).unwrap().keep, WattHours(0));
            assert!(
                plan.steps
                    .iter()
                    .all(|it| it.from >= end || it.given.0 == 0)
            );
        }
    }
}

#[test]
fn storm_plan_predicts_the_state_of_charge_under_a_connection_limit() {
    let flat = prices(|_| (1_000, 0));
    // The load is 20 kW, and 40 kW in one hour of the day.
    let used = |at: u64| if (at % 96) / 4 == 6 { 10_000 } else { 5_000 };
    let past: [i64; 672] = std::array::from_fn(|at| used(at as u64));
    let load = Forecast::load(&series(JULY.minus(672), past), JULY, &days()).unwrap();
    for connection_watts in [20_000, 30_000, 60_000] {
        let mut site = site();
        site.connection_watts = Some(connection_watts);
        let mut situation = Situation::new(&load, &flat, WattHours(0));
        situation.full_until = Some(JULY.plus(96));
        let plan = Plan::make(&site, &situation).unwrap();
        let mut held = WattHours(0);
        for step in plan.steps.iter().take_while(|it| it.from < JULY.plus(96)) {
            for at in step.from.0..step.from.0 + u64::from(step.quarters) {
                let flows = (WattHours(used(at - JULY.0)), WattHours(0));
                held = site.held_after(&step.setpoint, held, flows);
            }
            assert!(
                step.held.0.abs_diff(held.0) < 500,
                "{connection_watts} W: {step:?} and {held}"
            );
        }
        assert_eq!(held.0 > 99_000, connection_watts > 20_000);
    }
}
