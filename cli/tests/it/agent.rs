//! Battery backtests and efficiency reports on files of readings.

use std::fmt::Write as _;
use std::path::Path;

use serde_json::Value;

use super::program::{CommandOutput, wattle};
use crate::wording;

const BATTERY: &str = "--battery 200kWh --power 60kW --feed-in 0.4155";

/// Readings of a site that uses 10 kWh per 15-minute interval, and 20 kWh from 18:00 to 21:00.
fn readings(folder: &Path, days: usize) -> String {
    let mut text = "time,load kWh,pv kWh\n".to_owned();
    for day in 0..days {
        for quarter in 0..96 {
            let hour = quarter / 4;
            let minute = quarter % 4 * 15;
            let load = if (18..21).contains(&hour) { 20 } else { 10 };
            let sun = if (10..14).contains(&hour) { 16 } else { 0 };
            // 2026-03-02 is a Monday.
            let (month, day) = if day < 30 {
                (3, day + 2)
            } else {
                (4, day - 29)
            };
            let time = format!("2026-{month:02}-{day:02} {hour:02}:{minute:02}");
            writeln!(text, "{time},{load},{sun}").unwrap();
        }
    }
    let path = folder.join(format!("{days}.csv"));
    std::fs::write(&path, text).unwrap();
    path.into_os_string().into_string().unwrap()
}

fn backtest(folder: &Path, file: &str, more: &str) -> CommandOutput {
    let line = format!("agent backtest {file} --as zone=Asia/Shanghai {BATTERY} {more}");
    let words: Vec<&str> = line.split_whitespace().collect();
    wattle(folder, &words)
}

#[test]
fn backtest_ranks_strategies_on_the_weeks_after_training() {
    let folder = tempfile::tempdir().unwrap();
    // The agent plans for whole billing months, so the readings end with April.
    let file = readings(folder.path(), 60);
    let tariff = "--published shanghai-2026-10/10kV";
    let ended = backtest(
        folder.path(),
        &file,
        &format!("{tariff} --critical 0.5 --json"),
    );
    let report = ended.succeeded().json();
    let cost = |way: &str| -> i64 {
        let mut ways = report["ways"].as_array().unwrap().iter();
        let way = ways.find(|row| row["way"] == way).unwrap();
        let months = way["months"].as_array().unwrap().iter();
        let of = |month: &Value, part: &str| month[part].as_i64().unwrap();
        months
            .map(|month| of(month, "bill") + of(month, "wear") - of(month, "left"))
            .sum()
    };
    let [nothing, greedy, clock, agent, foresight, reserve] = [
        "nothing",
        "greedy",
        "clock",
        "agent",
        "foresight",
        "reserve",
    ]
    .map(cost);
    // 24 of the 48 kWh of noon surplus return in the evening, and the timer also charges at night.
    assert!(
        clock < greedy && greedy < nothing,
        "{nothing} {greedy} {clock}"
    );
    // Every day is the same, so the agent's forecast is accurate.
    let slack = nothing / 1_000;
    assert!(agent <= clock + slack, "{agent} {clock}");
    assert!(foresight <= agent + slack, "{foresight} {agent}");
    assert!(reserve >= agent - slack, "{reserve} {agent}");

    let text = backtest(folder.path(), &file, tariff).succeeded().stdout;
    wording::check_with(&text, "2026-03 2026-04");
}

#[test]
fn invalid_backtest_input_is_rejected_with_the_reason() {
    let folder = tempfile::tempdir().unwrap();
    let file = readings(folder.path(), 20);
    let tariff = "--published shanghai-2026-10/10kV";
    backtest(folder.path(), &file, tariff).reported_with(2, "20 28");
    backtest(folder.path(), &file, "").failed(2, "--published");
    backtest(folder.path(), &file, "--published mars/10kV").assert_error_snapshot(2);
    let yields = format!("{tariff} --learn 5 --yield 0");
    backtest(folder.path(), &file, &yields).assert_error_snapshot(2);
}

#[test]
fn weather_forecast_lowers_the_backtest_cost() {
    let folder = tempfile::tempdir().unwrap();
    // The bright days follow no pattern that the agent could learn from history.
    let is_bright = |day: u32| (day * day * 7 + day * 3) % 11 < 5;
    let mut readings = "time,load kWh,pv kWh\n".to_owned();
    let mut forecast = "latitude,longitude,utc_offset_seconds\n31.25,121.5,0\n\n\
                        time,temperature_2m (°C),shortwave_radiation (W/m²)\n"
        .to_owned();
    let date = |day: u32| match day {
        0..31 => format!("2026-03-{:02}", day + 1),
        _ => format!("2026-04-{:02}", day - 30),
    };
    for hour in 0..60 * 24_u32 {
        let day = hour / 24;
        let of_day = hour % 24;
        let radiation = if !(10..15).contains(&of_day) {
            0
        } else if is_bright(day) {
            800
        } else {
            80
        };
        for minute in [0, 15, 30, 45] {
            let time = format!("{} {of_day:02}:{minute:02}", date(day));
            writeln!(readings, "{time},5,{}", radiation / 20).unwrap();
        }
        // The forecast is stamped with the end of each hour in UTC, eight hours behind the
        // readings.
        if let Some(end) = (hour + 1).checked_sub(8) {
            let time = format!("{}T{:02}:00", date(end / 24), end % 24);
            writeln!(forecast, "{time},20.5,{radiation}").unwrap();
        }
    }
    let write = |name: &str, text: &str| {
        let path = folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path.into_os_string().into_string().unwrap()
    };
    let file = write("site.csv", &readings);
    let weather = write("weather.csv", &forecast);
    let cost = |more: &str| {
        let more = format!("--published shanghai-2026-10/10kV --json {more}");
        let report = backtest(folder.path(), &file, &more).succeeded().json();
        let mut ways = report["ways"].as_array().unwrap().iter();
        let agent = ways.find(|row| row["way"] == "agent").unwrap();
        let months = agent["months"].as_array().unwrap().iter();
        let part = |month: &Value, part: &str| month[part].as_i64().unwrap();
        months
            .map(|month| part(month, "bill") - part(month, "left"))
            .sum::<i64>()
    };
    let alone = cost("");
    let told = cost(&format!("--weather {weather}"));
    assert!(told < alone, "{told} {alone}");

    let rain = write("rain.csv", "time,rain,wind\n2026-03-01 12:00,1,2\n");
    let tariff = "--published shanghai-2026-10/10kV";
    backtest(folder.path(), &file, &format!("{tariff} --weather {rain}"))
        .failed(2, "\"rain\", \"wind\"");
    backtest(
        folder.path(),
        &file,
        &format!("{tariff} --weather none.csv"),
    )
    .failed(1, "none.csv");
}

#[test]
fn main_meter_backtest_respects_the_existing_peak_and_usable_capacity() {
    let folder = tempfile::tempdir().unwrap();
    // The park takes 80 kW by day and 60 kW at night. An existing battery adds 40 kW at noon.
    let mut text =
        "time,M1 import kWh,mill load kWh,shop load kWh,park-operator charge kWh\n".to_owned();
    for (day, quarter) in (2..=6).flat_map(|day| (0..96).map(move |it| (day, it))) {
        let hour = quarter / 4;
        let minute = quarter % 4 * 15;
        let load = if hour < 8 { 15 } else { 20 };
        let charge = if hour == 12 { 10 } else { 0 };
        let time = format!("2026-03-{day:02} {hour:02}:{minute:02}");
        writeln!(text, "{time},{},{},5,{charge}", load + charge, load - 6).unwrap();
    }
    let file = folder.path().join("park.csv");
    std::fs::write(&file, text).unwrap();
    let run = |more: &str| {
        let more =
            format!("--published shanghai-2026-10/10kV --learn 3 --demand-charge 0 --json {more}");
        backtest(folder.path(), file.to_str().unwrap(), &more)
    };
    let peaks = |report: &Value| {
        let ways = report["ways"].as_array().unwrap().iter();
        Vec::from_iter(ways.map(|way| way["months"][0]["greatest"].as_i64().unwrap()))
    };
    let report = run("--as main=M1 --usable 10-95").succeeded().json();
    assert_eq!(report["site"]["serves"], "main");
    assert_eq!(report["site"]["battery"]["capacity"], 170_000);
    assert_eq!(peaks(&report), [20_000; 5]);
    let wider = run("--as main=M1 --connection 100kW").succeeded().json();
    assert_eq!(peaks(&wider).into_iter().max(), Some(25_000));
    assert!(run("").succeeded().stderr.contains("--as main=NAME"));
    run("--as main=M2").failed(2, "M2");
}

/// 4 to 7 October are national holidays, but have ordinary prices in Zhejiang.
#[test]
fn a_backtest_uses_the_holidays_of_its_tariff() {
    let folder = tempfile::tempdir().unwrap();
    let mut text = "time,load kWh\n".to_owned();
    for (month, day) in (6..=30)
        .map(|day| (9, day))
        .chain((1..=7).map(|day| (10, day)))
    {
        for quarter in 0..96 {
            let hour = quarter / 4;
            let minute = quarter % 4 * 15;
            let load = 9 + quarter % 2 * 2;
            writeln!(
                text,
                "2026-{month:02}-{day:02} {hour:02}:{minute:02},{load}"
            )
            .unwrap();
        }
    }
    let file = folder.path().join("load.csv");
    std::fs::write(&file, text).unwrap();
    let more = "--published zhejiang-2026-10/10kV --json";
    let ended = backtest(folder.path(), file.to_str().unwrap(), more);
    let report = ended.succeeded().json();
    let bill = report["ways"][0]["months"][0]["bill"].as_i64().unwrap();
    // Four days at 40 kW, each with ten valley, seven flat and seven peak hours.
    let expected = 4 * 40_000 * (10 * 335_191 + 7 * 606_620 + 7 * 991_144);
    // The peak of 44 kW costs the published 47.20 CNY/kW.
    let expected = expected + 44 * 47_200_000_000;
    assert!(bill.abs_diff(expected) < 1_000, "{bill}");
}

#[test]
fn blank_generation_cells_at_night_give_the_same_backtest_as_zeros() {
    let folder = tempfile::tempdir().unwrap();
    let file = readings(folder.path(), 5);
    let more = "--published shanghai-2026-10/10kV --learn 3 --demand-charge 0 --json";
    let run = || backtest(folder.path(), &file, more).succeeded().json();
    let zeros = run();
    assert!(zeros["site"]["demand_charge"].is_null());
    let text = std::fs::read_to_string(&file).unwrap();
    let blank = |line: &str| {
        let is_night = line.contains(" 01:") || line.contains(" 00:");
        format!("{}\n", &line[..line.len() - usize::from(is_night)])
    };
    std::fs::write(&file, text.lines().map(blank).collect::<String>()).unwrap();
    assert_eq!(run()["ways"], zeros["ways"]);
}

#[test]
fn savings_are_verified_from_hourly_and_daily_files() {
    let folder = tempfile::tempdir().unwrap();
    let mut hourly = "time,temp_c,load kWh\n".to_owned();
    let mut daily = "日期,平均气温,用电量\n".to_owned();
    for day in 0..112 {
        // From 2024-01-01. The load falls by 10 kW on 25 March.
        let date = wattle_words::date::Date::from_number(19_723 + day);
        let celsius = 18 + day * day % 11;
        let kw = 2 * celsius + if day < 84 { 20 } else { 10 };
        writeln!(daily, "{date},{celsius},{}", 24 * kw).unwrap();
        for hour in 0..24 {
            writeln!(
                hourly,
                "{date} {hour:02}:00,{celsius},{}",
                kw - 1 + hour % 2 * 2
            )
            .unwrap();
        }
    }
    let path = folder.path().join("site.csv");
    for text in [hourly, daily] {
        std::fs::write(&path, text).unwrap();
        let line = format!(
            "efficiency report {} --measure LED=2024-03-25 --price 0.5 --json",
            path.display()
        );
        let report = wattle(folder.path(), &line.split(' ').collect::<Vec<_>>())
            .succeeded()
            .json();
        let cny = report["progress"]["verified_cny"].as_f64().unwrap();
        assert!((cny - 10.0 * 24.0 * 28.0 * 0.5).abs() < 50.0, "{cny}");
    }
}

#[test]
fn efficiency_report_derives_closed_hours_from_the_opening_hours_option() {
    let folder = tempfile::tempdir().unwrap();
    let file = readings(folder.path(), 21);
    let report = |hours: &str| {
        let words = ["efficiency", "report", &file, "--opening-hours", hours];
        wattle(folder.path(), &words)
    };
    let text = report("Mon-Sat 7:30-21").succeeded().stdout;
    assert!(text.contains("00:00-07:00, 21:00-24:00"), "{text}");
    report("9-5").failed(2, "Mon-Fri 08:00-18:00");
}
