use super::*;
use wattle_agent::forecast::ForecastError;
use wattle_agent::series::SeriesError;

#[test]
fn constant_load_history_gives_a_constant_forecast() {
    let load = series(JULY.minus(96), [7_000; 96]);
    let forecast = Forecast::load(&load, JULY, &days()).unwrap();
    assert_eq!(forecast.quarters().len(), 192);
    for quarter in forecast.quarters() {
        for energy in [quarter.low, quarter.middle, quarter.high] {
            assert!((energy - 7_000.0).abs() < 1e-6);
        }
    }
}

#[test]
fn forecast_ignores_readings_after_its_start() {
    let past = |after: i64| {
        let before = (0..96 * 30).map(|quarter| 1_000 + quarter % 96 * 10 + quarter % 7);
        series(JULY.minus(96 * 30), before.chain([after; 400]))
    };
    let one = past(0);
    let other = past(999_999);
    let load = |series| Forecast::load(series, JULY, &days()).unwrap();
    assert_eq!(load(&one), load(&other));
    let sun = |series| Forecast::sun(series, None, JULY).unwrap();
    assert_eq!(sun(&one), sun(&other));
}

#[test]
fn weekends_are_forecast_from_weekends() {
    // Four weeks with 8 kWh on workdays and 1 kWh at weekends. July 2026 begins on a Wednesday.
    let weekday = |day: i64| (2 + day).rem_euclid(7);
    let energy = |quarter: i64| {
        if weekday(quarter.div_euclid(96)) < 5 {
            8_000
        } else {
            1_000
        }
    };
    let friday = JULY.plus(2 * 96);
    let load = series(JULY.minus(28 * 96), (-28 * 96..2 * 96).map(energy));
    let forecast = Forecast::load(&load, friday, &days()).unwrap();
    let middle = |quarter: usize| forecast.quarters()[quarter].middle.round();
    assert_eq!(
        [middle(0), middle(95), middle(96), middle(191)],
        [8e3, 8e3, 1e3, 1e3]
    );
}

#[test]
fn series_without_readings_cannot_be_forecast() {
    let error = ForecastError::NoHistory { now: JULY };
    let gaps = Series::new(JULY.minus(96), vec![None; 96]).unwrap();
    for series in [Series::default(), gaps] {
        assert_eq!(Forecast::load(&series, JULY, &days()), Err(error));
        assert_eq!(Forecast::sun(&series, None, JULY), Err(error));
    }
}

#[test]
fn series_accepts_unordered_readings_and_keeps_the_last_duplicate() {
    let readings = [(JULY.plus(2), 5), (JULY, 1), (JULY.plus(2), 6)];
    let readings = readings.map(|(interval, energy)| (interval, WattHours(energy)));
    let series = Series::of_readings(&readings).unwrap();
    let found: Vec<_> = (0..4).map(|later| series.get(JULY.plus(later))).collect();
    assert_eq!(found, [Some(WattHours(1)), None, Some(WattHours(6)), None]);
    let wild = [
        (JULY, WattHours(1)),
        (DeliveryInterval(u64::MAX), WattHours(1)),
    ];
    let error = Series::of_readings(&wild).unwrap_err();
    assert!(matches!(error, SeriesError::TooLong { .. }));
}
