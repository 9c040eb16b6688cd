use std::time::Duration;

use super::*;
use proptest::prelude::{prop, prop_assert, prop_assert_eq};
use wattle_agent::delivery::Deliveries;
use wattle_agent::plan::{FallbackReason, PlanError};
use wattle_agent::sales::Sales;
use wattle_agent::site::SiteError;
use wattle_market::order::Side;
use wattle_testkit::properties;
use wattle_testkit::property::occurs;

const SUN_HOURS: std::ops::Range<u64> = 10..14;

fn certain(energy: impl Fn(u64) -> i64) -> Forecast {
    Forecast::perfect(&series(JULY, (0..192).map(energy)), JULY)
}

fn sum(plan: &Plan, of: impl Fn(&Step) -> WattHours) -> i64 {
    plan.steps.iter().map(|step| of(step).0).sum()
}

#[test]
fn battery_charges_in_cheap_night_hours_for_the_expensive_evening() {
    // 5 kWh in each quarter hour; 0.3 until 06:00, 0.6 by day, and 1.0 from 18:00 to 21:00.
    let load = certain(|_| 5_000);
    let prices = prices(|hour| match hour % 24 {
        0..6 => (300, 0),
        18..21 => (1_000, 0),
        _ => (600, 0),
    });
    let plan = Plan::make(&site(), &Situation::new(&load, &prices, WattHours(0))).unwrap();
    assert_eq!(plan.trouble, None);
    assert_eq!(plan.steps[0].reason, Reason::FillsInCheapHours);
    assert_eq!(plan.steps[0].price, Price(300_000));
    // Each day 100 kWh that cost 111.1 · 0.3: 60 kWh save 1.0 each, and 40 kWh save 0.6.
    let saved = (plan.bill_without.0 - plan.bill.0) as f64 / 1e9;
    let expected = 2.0 * (60.0 + 24.0 - 100.0 / 0.9 * 0.3);
    assert!(
        (saved - expected).abs() < 0.01,
        "{saved} and not {expected}"
    );
    let evening = plan
        .steps
        .iter()
        .find(|step| step.from == JULY.plus(72))
        .unwrap();
    assert_eq!(evening.reason, Reason::ServesDearHours);
    assert_eq!(evening.bought, WattHours(0));
}

#[test]
fn feed_in_price_above_the_retail_price_allows_no_arbitrage() {
    let load = certain(|_| 4_000);
    let sun = certain(|quarter| {
        if SUN_HOURS.contains(&(quarter / 4 % 24)) {
            10_000
        } else {
            0
        }
    });
    let prices = prices(|_| (170, 415));
    let mut situation = Situation::new(&load, &prices, WattHours(0));
    situation.sun = Some(&sun);
    let plan = Plan::make(&site(), &situation).unwrap();
    // Each of 32 sunny intervals has a surplus of 6 kWh, and no stored energy is sold.
    assert!(sum(&plan, |step| step.sold) <= 32 * 6_000);
    assert!(sum(&plan, |step| step.bought) <= 160 * 4_000 + 100_000 * 10 / 9 + 10);
    let mut site = site();
    site.sells_stored = true;
    let plan = Plan::make(&site, &situation).unwrap();
    assert!(sum(&plan, |step| step.sold) <= 32 * 6_000);
}

#[test]
fn stored_energy_is_sold_only_if_the_site_allows_it() {
    let load = certain(|_| 0);
    let prices = prices(|hour| {
        if hour % 24 == 18 {
            (1_000, 900)
        } else {
            (200, 100)
        }
    });
    let situation = Situation::new(&load, &prices, WattHours(50_000));
    let sold = |site: &Site| {
        let plan = Plan::make(site, &situation).unwrap();
        (sum(&plan, |step| step.sold), plan)
    };
    assert_eq!(sold(&site()).0, 0);
    let mut site = site();
    site.sells_stored = true;
    // An hour of 40 kW on each of two days.
    let (energy, plan) = sold(&site);
    assert_eq!(energy, 80_000);
    let evening = plan
        .steps
        .iter()
        .find(|step| step.sold > WattHours(0))
        .unwrap();
    assert_eq!(evening.from, JULY.plus(72));
    assert_eq!(evening.reason, Reason::SellsInDearHours);
    assert_eq!(evening.price, Price(900_000));
}

#[test]
fn flexible_load_is_scheduled_during_solar_surplus() {
    let load = certain(|_| 1_000);
    let sun = certain(|quarter| {
        if SUN_HOURS.contains(&(quarter / 4 % 24)) {
            9_000
        } else {
            0
        }
    });
    let prices = prices(|_| (600, 100));
    let mut site = site();
    site.battery.capacity = WattHours(0);
    let lorries = FlexibleLoad {
        energy: WattHours(20_000),
        power_watts: 20_000,
        earliest: JULY.plus(20),
        latest: JULY.plus(79),
    };
    let mut situation = Situation::new(&load, &prices, WattHours(0));
    situation.sun = Some(&sun);
    let movable = [lorries];
    situation.movable = &movable;
    let plan = Plan::make(&site, &situation).unwrap();
    assert_eq!(sum(&plan, |step| step.moved[0]), 20_000);
    for step in plan
        .steps
        .iter()
        .filter(|step| step.moved[0] > WattHours(0))
    {
        assert!(
            SUN_HOURS.contains(&((step.from.0 - JULY.0) / 4)),
            "{step:?}"
        );
        assert_eq!(step.bought, WattHours(0));
    }
    let late = [FlexibleLoad {
        latest: JULY.plus(22),
        ..lorries
    }];
    situation.movable = &late;
    let error = PlanError::DoesNotFit {
        place: 0,
        energy: WattHours(20_000),
        most: WattHours(15_000),
    };
    assert_eq!(Plan::make(&site, &situation), Err(error));
}

#[test]
fn battery_plan_respects_the_connection_limit_and_shaves_the_monthly_peak() {
    // 8 kWh in each quarter hour, and 16 kWh from 12:00 to 14:00; one price.
    let load = certain(|quarter| {
        if (48..56).contains(&quarter) {
            16_000
        } else {
            8_000
        }
    });
    let prices = prices(|_| (600, 0));
    let mut site = site();
    site.connection_watts = Some(40_000);
    let plan = Plan::make(&site, &Situation::new(&load, &prices, WattHours(0))).unwrap();
    let most = |plan: &Plan| {
        let mean = |step: &Step| step.bought.0 / i64::from(step.quarters);
        plan.steps.iter().map(mean).max().unwrap()
    };
    assert!(most(&plan) <= 10_001, "{}", most(&plan));
    let noon = plan
        .steps
        .iter()
        .find(|step| step.from == JULY.plus(48))
        .unwrap();
    assert_eq!(noon.reason, Reason::CutsPeak);

    site.connection_watts = None;
    site.demand_charge = Some(Money(40 * Money::YUAN.0));
    let mut situation = Situation::new(&load, &prices, WattHours(0));
    // Charging from 00:00 to 12:00 covers the discharge from 12:00 to 14:00. Without losses, the
    // peak would fall to 8 + 8 / 7 kWh.
    let plan = Plan::make(&site, &situation).unwrap();
    assert!(most(&plan) < 9_500, "{}", most(&plan));
    // A peak that is paid for anyway is no reason to do anything.
    situation.peak = WattHours(16_000);
    let plan = Plan::make(&site, &situation).unwrap();
    assert_eq!(most(&plan), 16_000);
}

#[test]
fn battery_plan_keeps_the_backup_reserve_in_expensive_hours() {
    let load = certain(|_| 10_000);
    let prices = prices(|hour| if hour % 24 < 6 { (300, 0) } else { (900, 0) });
    let mut site = site();
    // Half of the load for two hours: 8 times 5 kWh.
    site.reserve = Some(Critical {
        share: 0.5,
        hours: 2,
    });
    let plan = Plan::make(&site, &Situation::new(&load, &prices, WattHours(0))).unwrap();
    assert_eq!(plan.steps[0].reason, Reason::FillsReserve);
    let later = plan.steps.iter().filter(|step| step.from >= JULY.plus(24));
    assert_eq!(later.map(|step| step.held.0).min(), Some(40_000));
    assert!(
        plan.steps
            .iter()
            .all(|step| step.setpoint.keep == WattHours(40_000))
    );
    let kept = plan
        .steps
        .iter()
        .filter(|step| step.reason == Reason::KeepsReserve);
    assert!(kept.count() > 0);
}

#[test]
fn solver_timeout_falls_back_to_the_timer_and_is_reported() {
    let load = certain(|_| 5_000);
    let prices = prices(|hour| if hour % 24 < 6 { (300, 0) } else { (900, 0) });
    let mut situation = Situation::new(&load, &prices, WattHours(0));
    situation.time_most = Some(Duration::ZERO);
    let plan = Plan::make(&site(), &situation).unwrap();
    assert_eq!(plan.trouble, Some(FallbackReason::Late));
    assert_eq!(plan.steps[0].reason, Reason::FillsInCheapHours);
    assert!(plan.bill < plan.bill_without);
    assert!(plan.setpoint(JULY.plus(191)).is_some() && plan.setpoint(JULY.plus(192)).is_none());
}

#[test]
fn drained_reserve_is_refilled_at_once_at_the_peak_price_even_by_the_timer() {
    let load = certain(|_| 5_000);
    let prices = prices(|hour| if hour % 24 < 6 { (900, 0) } else { (300, 0) });
    let mut site = site();
    site.reserve = Some(Critical {
        share: 1.0,
        hours: 2,
    });

    for time_most in [None, Some(Duration::ZERO)] {
        let mut situation = Situation::new(&load, &prices, WattHours(0));
        situation.time_most = time_most;
        let setpoint = Plan::make(&site, &situation).unwrap().steps[0].setpoint;
        let watts = site.power_over(0.25, &setpoint, WattHours(0), 20_000);
        assert_eq!(watts, i64::from(site.battery.power_watts), "{time_most:?}");
    }
}

#[test]
fn invalid_inputs_return_specific_errors() {
    let load = certain(|_| 5_000);
    let known = prices(|_| (500, 0));
    let plan = |site: &Site, prices: &Prices| {
        Plan::make(site, &Situation::new(&load, prices, WattHours(0)))
    };
    let unknown = Prices::default();
    assert_eq!(plan(&site(), &unknown), Err(PlanError::NoPrice(JULY)));
    let mut wrong = site();
    wrong.battery.charge_efficiency = 95.0;
    let error = PlanError::Site(SiteError::Efficiency(95.0));
    assert_eq!(plan(&wrong, &known), Err(error));
    // A day whose prices end at noon is planned until noon.
    let half = Prices::by(JULY, JULY.plus(48), |interval| known.at(interval)).unwrap();
    let last = plan(&site(), &half).unwrap().steps.pop().unwrap();
    assert_eq!(last.from.plus(u64::from(last.quarters)), JULY.plus(48));
    let later = Forecast::perfect(&Series::default(), JULY.next());
    let mut situation = Situation::new(&load, &known, WattHours(0));
    situation.sun = Some(&later);
    let error = Plan::make(&site(), &situation).unwrap_err();
    assert!(matches!(error, PlanError::Apart { .. }));
}

properties! {
    #![proptest_config(seeded(48))]

    /// For any load, generation and prices, energy is conserved, the charge stays within its
    /// bounds, and no more than the solar surplus is sold.
    #[test]
    fn battery_plan_conserves_energy(
        loads in prop::collection::vec(0_i64..20_000, 48),
        suns in prop::collection::vec(0_i64..20_000, 48),
        buys in prop::collection::vec(-200_i64..1_500, 48),
        sell in -100_i64..600,
        held in 0_i64..=100_000,
    ) {
        let at = |values: &[i64], quarter: u64| values[quarter as usize / 4];
        let load = certain(|quarter| at(&loads, quarter));
        let sun = certain(|quarter| at(&suns, quarter));
        let prices = prices(|hour| (buys[hour as usize % 48], sell));
        let mut situation = Situation::new(&load, &prices, WattHours(held));
        situation.sun = Some(&sun);
        let plan = Plan::make(&site(), &situation).unwrap();
        prop_assert_eq!(plan.trouble, None);
        let mut before = held;
        for step in &plan.steps {
            let quarters = (0..u64::from(step.quarters)).map(|later| step.from.0 - JULY.0 + later);
            let net = |quarter: u64| at(&loads, quarter) - at(&suns, quarter);
            let mut used = 0;
            let mut surplus = 0;
            for quarter in quarters {
                used += net(quarter);
                surplus += (-net(quarter)).max(0);
            }
            let flow = step.bought.0 - step.sold.0 - used - step.charged.0 + step.given.0;
            prop_assert!(flow.abs() <= 3, "{} Wh came from nowhere: {:?}", flow, step);
            occurs("charging", step.charged.0 > 0);
            occurs("discharging", step.given.0 > 0);
            occurs("a sale", step.sold.0 > 0);
            prop_assert!(step.sold.0 <= surplus + 1);
            let gained = step.charged.0 as f64 * 0.9 - step.given.0 as f64;
            prop_assert!((step.held.0 as f64 - before as f64 - gained).abs() <= 3.0);
            prop_assert!((0..=100_000).contains(&step.held.0));
            if step.quarters == 1 {
                prop_assert!(step.charged.0.min(step.given.0) <= 1, "{:?}", step);
            }
            before = step.held.0;
        }
    }
}

/// The plan of a site with 1 kWh of load, whose owner has sold this much from 18:00 to 19:00.
fn plan_with_sale(each_wh: i64) -> Plan {
    let load = certain(|_| 1_000);
    let prices = prices(|hour| {
        if hour % 24 < 6 {
            (300, 100)
        } else {
            (800, 100)
        }
    });
    let mut deliveries = Deliveries::default();
    for quarter in 72..76 {
        deliveries.add(
            JULY.plus(quarter),
            Side::Sell,
            WattHours(each_wh),
            Price(700_000),
        );
    }

    let no_buyers = Sales::default();
    let mut situation = Situation::new(&load, &prices, WattHours(0));
    situation.sales = Some(&no_buyers);
    situation.deliveries = Some(&deliveries);
    let mut site = site();
    site.sells_stored = true;
    Plan::make(&site, &situation).unwrap()
}

#[test]
fn plan_delivers_a_sale_and_exports_nothing_else() {
    let plan = plan_with_sale(8_000);
    let hour = plan
        .steps
        .iter()
        .filter(|it| it.reason == Reason::DeliversOrder);
    assert_eq!(hour.map(|it| it.sold.0).sum::<i64>(), 32_000);
    assert_eq!(sum(&plan, |it| it.sold), 32_000);
    assert_eq!(plan.shortfalls, []);
}

#[test]
fn plan_says_how_much_of_a_sale_exceeds_the_batterys_power() {
    // 40 kW give 10 kWh in an interval, of which the load takes one.
    let shortfalls = plan_with_sale(15_000).shortfalls;
    let missing = shortfalls
        .iter()
        .map(|it| (it.first, it.last, it.missing.0));
    assert_eq!(
        Vec::from_iter(missing),
        [(JULY.plus(72), JULY.plus(75), 24_000)]
    );
}
