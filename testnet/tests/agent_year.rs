//! The agent's forecasts and savings on the bundled year of measurements.

use wattle_agent::prelude::*;
use wattle_testnet::datasets::simbench::year::{ONE_PER_UNIT, QUARTERS, Year};

/// 2016-01-01 00:00 in Shanghai.
const YEAR: DeliveryInterval = DeliveryInterval(1_612_864);

fn days() -> Days {
    Days::new(480, Vec::new()).unwrap()
}

/// Columns of SimBench's year, with their rated kilowatts.
fn measured(parts: &[(&str, i64)]) -> Series {
    let year = Year::bundled();
    let columns = parts.iter().map(|(name, kilowatts)| {
        let column = year.column(name).unwrap();
        let energy = move |value: i64| value * kilowatts * 250 / ONE_PER_UNIT;
        column.into_iter().map(move |value| value.map(energy))
    });
    let mut sum = vec![Some(0); QUARTERS];
    for column in columns {
        for (sum, value) in sum.iter_mut().zip(column) {
            *sum = sum.zip(value).map(|(sum, value)| sum + value);
        }
    }
    let energies = sum.into_iter().map(|energy| energy.map(WattHours));
    Series::new(YEAR, energies.collect()).unwrap()
}

/// A day of 2016, counted from 0.
fn day_of_2016(day: u64) -> DeliveryInterval {
    YEAR.plus(day * DeliveryInterval::PER_DAY)
}

fn cost(months: &[Month]) -> f64 {
    months.iter().map(|month| month.cost().0 as f64 / 1e9).sum()
}

/// Cheap nights, and expensive mornings and evenings.
fn tariff(interval: DeliveryInterval) -> Option<Rate> {
    let buy = match (interval.0 / 4 + 8) % 24 {
        22 | 23 | 0..6 => 345_994,
        8 | 9 | 10 | 18 | 19 | 20 => 979_911,
        _ => 634_138,
    };
    let sell = Price(415_500);
    Some(Rate {
        buy: Price(buy),
        sell,
    })
}

#[test]
fn agent_captures_over_half_of_the_perfect_foresight_gain_over_simple_rules() {
    let load = measured(&[("load.G4-H", 350)]);
    let sun = measured(&[("pv.PV8", 700)]);
    let prices = Prices::by(YEAR, day_of_2016(366), tariff).unwrap();
    let site = Site::new(Battery {
        capacity: WattHours(400_000),
        power_watts: 100_000,
        charge_efficiency: 0.9,
        discharge_efficiency: 1.0,
        wear: Price(0),
    });
    let days = days();
    // October, which was held out from model selection.
    let stretch = day_of_2016(274)..day_of_2016(305);
    let mut test = Backtest::new(&site, &load, &prices, &days, stretch);
    test.sun = Some(&sun);
    let run = |strategy| cost(&test.run(strategy).unwrap());
    let simple = run(Strategy::Greedy).min(run(Strategy::Clock));
    let agent = run(Strategy::Agent);
    let foresight = run(Strategy::Foresight);
    assert!(foresight < simple && simple < run(Strategy::Nothing));
    assert!(
        simple - agent > 0.5 * (simple - foresight),
        "{simple} {agent} {foresight}"
    );
}

#[test]
fn forecasts_beat_previous_day_and_previous_week_baselines_in_held_out_months() {
    let offices: &[(&str, i64)] = &[("load.G1-A", 500)];
    let mill: &[(&str, i64)] = &[("load.G3-M", 1_800)];
    let roof: &[(&str, i64)] = &[("pv.PV8", 1_000)];
    for (subject, parts, most) in [
        (Subject::Load, offices, 0.85),
        (Subject::Load, mill, 0.8),
        (Subject::Sun, roof, 0.9),
    ] {
        // September to December, every fourth day at another time.
        let stretch = day_of_2016(244)..day_of_2016(366);
        let score = Score::of(subject, &measured(parts), &days(), stretch, 401).unwrap();
        let bar = score.error_of_last_week.min(score.error_of_yesterday);
        assert!(score.error < most * bar, "{parts:?}: {score:?}");
        assert!(
            score.pinball < 0.6 * score.pinball_of_last_week,
            "{parts:?}"
        );
        assert!(
            score.below_low + score.above_high < 0.3,
            "{parts:?}: {score:?}"
        );
    }
}

#[test]
fn a_weather_forecast_is_weighted_by_its_past_accuracy() {
    let roof = measured(&[("pv.PV8", 1_000)]);
    let radiation = |of: &dyn Fn(DeliveryInterval) -> f64| {
        let quarters = (day_of_2016(0).0..day_of_2016(366).0).map(DeliveryInterval);
        let radiation: Vec<_> = quarters.map(|at| (at, of(at))).collect();
        Weather::new(&radiation).unwrap()
    };
    // A good forecast based on another roof's actual output, and a useless constant one.
    let elsewhere = measured(&[("pv.PV5", 1_000)]);
    let good = radiation(&|at| elsewhere.get(at).unwrap().0 as f64 / 250.0);
    let useless = radiation(&|_| 300.0);
    let error = |weather: Option<&Weather>| {
        let days = (245..360).step_by(3).map(day_of_2016);
        let errors = days.map(|now| {
            let truth = |later: usize| roof.get(now.plus(later as u64)).unwrap().0 as f64;
            let forecast = Forecast::sun(&roof, weather, now).unwrap();
            let quarters = forecast.quarters().iter().enumerate();
            let errors = quarters.map(|(later, quarter)| (quarter.middle - truth(later)).abs());
            errors.sum::<f64>()
        });
        errors.sum::<f64>()
    };
    let alone = error(None);
    assert!(
        error(Some(&good)) < 0.6 * alone,
        "{}",
        error(Some(&good)) / alone
    );
    let told = error(Some(&useless));
    assert!((0.9..1.1).contains(&(told / alone)), "{}", told / alone);
    // A weather forecast that has expired is ignored.
    let old = Weather::new(&[(day_of_2016(100), 500.0)]).unwrap();
    let now = day_of_2016(250);
    let forecast = Forecast::sun(&roof, Some(&old), now);
    assert_eq!(forecast, Forecast::sun(&roof, None, now));
}
