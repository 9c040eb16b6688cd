//! `wattle study`, on small files whose results can be calculated by hand.

mod coverage;
mod investments;
mod landlord_files;
mod plans;

use std::fs;

use serde_json::Value;
use tempfile::TempDir;

use super::program::{CommandOutput, command, command_output};

/// A column's name, and its kWh by day and hour.
type Column = (&'static str, fn(usize, usize) -> f64);

const FLAT: &str = "--uniform 0.8 --feed-in 0.4";
/// From 10:00 to 14:00, the roof has 1,600 kWh a day, of which the mill can use 400.
const ROOF_AND_MILL: [Column; 2] = [
    ("roof pv", |_, hour| noon(hour, 100.0)),
    ("mill load", |_, _| 25.0),
];

fn noon(hour: usize, kwh: f64) -> f64 {
    if (10..14).contains(&hour) { kwh } else { 0.0 }
}

/// A directory with the file `park.csv`, which starts on 1 June 2026.
struct StudyFixture(TempDir);

impl StudyFixture {
    fn new(days: usize, columns: &[Column]) -> StudyFixture {
        let mut text = "time".to_owned();
        for (name, _) in columns {
            text += &format!(",{name} (kWh)");
        }
        for (day, quarter) in (0..days).flat_map(|day| (0..96).map(move |it| (day, it))) {
            let hour = quarter / 4;
            let minute = quarter % 4 * 15;
            text += &format!("\n2026-06-{:02} {hour:02}:{minute:02}", day + 1);
            for kwh in columns.iter().map(|(_, kwh)| kwh(day, hour)) {
                text += &format!(",{kwh:.3}").replace("NaN", "");
            }
        }
        let fixture = StudyFixture(tempfile::tempdir().unwrap());
        fs::write(fixture.0.path().join("park.csv"), text).unwrap();
        fixture
    }

    fn run(&self, options: &str) -> CommandOutput {
        let mut wattle = command(self.0.path());
        wattle.current_dir(self.0.path());
        wattle.args(["study", "park.csv"]);
        command_output(wattle.args(options.split_whitespace()).output().unwrap())
    }

    fn json(&self, options: &str) -> Value {
        self.run(&format!("{options} --json")).succeeded().json()
    }

    /// Returns the error, which follows the description of the file and must contain `name`.
    #[track_caller]
    fn refused(&self, options: &str, name: &str) -> String {
        let mut ended = self.run(options);
        ended.stderr.drain(..ended.stderr.find("error: ").unwrap());
        ended.failed(2, name).stderr
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).unwrap()
    }
}

fn yuan(amount: &Value) -> f64 {
    (amount.as_f64().unwrap() / 1e7).round() / 100.0
}

/// An amount of each party: the landlord, and then the tenants by falling consumption.
fn of_parties(study: &Value, pointer: &str) -> Vec<f64> {
    let parties = study["parties"].as_array().unwrap().iter();
    parties
        .map(|it| yuan(it.pointer(pointer).unwrap()))
        .collect()
}

/// The wheeling charges that benefit all.
fn fair_charges(study: &Value, baseline: &str) -> Vec<i64> {
    let cases = study["wheeling"].as_array().unwrap().iter();
    let fair = cases.filter(|case| case[baseline]["benefits_all"] == true);
    fair.map(|it| it["wheeling"].as_i64().unwrap() / 10_000)
        .collect()
}

fn note_kinds(study: &Value) -> Vec<&str> {
    let notes = study["notes"].as_array().unwrap().iter();
    notes.map(|note| note["kind"].as_str().unwrap()).collect()
}

#[test]
fn trading_only_redistributes_costs_and_net_gain_comes_from_the_shared_connection() {
    // 400 kWh are traded at 0.575. The mill's 100 kW cost 100 CNY for one day of June.
    let study = StudyFixture::new(1, &ROOF_AND_MILL).json(&format!("{FLAT} --demand 30"));
    assert_eq!(yuan(&study["utility"][0]["bill"]), 1_600.0 - 480.0 + 100.0);
    assert_eq!(
        of_parties(&study, "/costs/wattle"),
        [-20.0, 1_950.0, -710.0]
    );
    assert_eq!(
        of_parties(&study, "/gain/against_resale"),
        [-140.0, 70.0, 70.0]
    );
    assert_eq!(
        of_parties(&study, "/gain/against_separate_accounts"),
        [20.0, 70.0, 70.0]
    );
    assert_eq!(study["real_gain"]["against_resale"], 0);
    assert_eq!(
        yuan(&study["real_gain"]["against_separate_accounts"]),
        160.0
    );
    assert_eq!(fair_charges(&study, "against_resale"), [0; 0]);
    assert_eq!(fair_charges(&study, "against_separate_accounts").len(), 9);
}

#[test]
fn landlord_breaks_even_only_if_wheeling_covers_the_demand_charge() {
    // Wheeling on 400 kWh must cover the 100 CNY.
    let options = format!("{FLAT} --demand 30 --tenant-demand 0");
    let study = StudyFixture::new(1, &ROOF_AND_MILL).json(&options);
    assert_eq!(
        fair_charges(&study, "against_separate_accounts"),
        [25, 30, 35, 40]
    );
}

#[test]
fn wheeling_comparison_matches_a_separate_study_for_each_charge() {
    let columns: [Column; 3] = [
        ("roof pv", |_, hour| {
            7.0 * (12.0 - hour.abs_diff(12) as f64 * 2.0).max(0.0)
        }),
        ("mill load", |day, hour| (20 + day + hour) as f64),
        ("park-operator load", |_, _| 3.0),
    ];
    let fixture = StudyFixture::new(2, &columns);
    let tariff = "--published zhejiang-2026-10/10kV";
    let compared = fixture.json(tariff);
    let cases = compared["wheeling"].as_array().unwrap();
    assert!(cases.len() > 5);
    for case in cases {
        let charge = case["wheeling"].as_f64().unwrap() / 1e6;
        let own = fixture.json(&format!("{tariff} --wheeling {charge}"));
        let gain = &own["parties"][0]["gain"]["against_resale"];
        assert_eq!(&case["against_resale"]["landlord_gain"], gain, "{charge}");
    }
}

#[test]
fn renaming_a_tenant_does_not_change_the_study_results() {
    let results = |name: &'static str, twin: fn(usize, usize) -> f64| {
        // The two roofs compete for an odd number of watt-hours.
        let columns: [Column; 3] = [
            (name, |_, hour| noon(hour, 60.0)),
            ("b-roof pv", twin),
            ("mill load", |_, _| 50.001),
        ];
        let study = StudyFixture::new(2, &columns).json(FLAT).to_string();
        let mut study: Value = serde_json::from_str(&study.replace(&name[..6], "x")).unwrap();
        let mut parties = study["parties"].take().as_array().unwrap().clone();
        parties.sort_by_key(|party| party["name"].to_string());
        (parties, study["wheeling"].take())
    };
    let twins: [fn(usize, usize) -> f64; 2] = [
        |_, hour| noon(hour, 60.0),
        |day, hour| noon(hour, 60.0 + day as f64),
    ];
    for twin in twins {
        assert_eq!(results("a-roof pv", twin), results("z-roof pv", twin));
    }
}

#[test]
fn solar_investment_gain_equals_the_reduction_of_the_utility_bill() {
    // The mill uses all of it, so each kWh saves 0.80 CNY and 0.42 kg.
    let fixture = StudyFixture::new(9, &[("mill load", |_, _| 100.0)]);
    let study = fixture.json(&format!("{FLAT} --solar 100kW --cost 300000"));
    let investment = &study["investment"];
    let kwh = yuan(&investment["annual_gain"]) / 0.8;
    assert!(
        (kwh / 105_000.0 - 1.0).abs() < 0.005,
        "June must not stand for the year: {kwh}"
    );
    let kilograms = investment["annual_co2_avoided_kg"].as_f64().unwrap();
    assert!((kilograms - 0.42 * kwh).abs() < 1.0);
    assert_eq!(
        investment["payback_months"],
        (12.0 * 300_000.0 / (0.8 * kwh)).ceil() as i64
    );
    // The landlord sells at 0.575 and collects 0.05 for wheeling.
    let gains = of_parties(&study, "/investment_gain");
    assert!((gains[0] - 0.625 * kwh).abs() < 0.02 && (gains[1] - 0.175 * kwh).abs() < 0.02);
    assert_eq!(fair_charges(&study, "with_investment").len(), 9);

    let costly = fixture.json(&format!("{FLAT} --solar 100kW --cost 3000000"));
    assert_eq!(fair_charges(&costly, "with_investment"), [0; 0]);
}

#[test]
fn proposed_solar_uses_the_generation_profile_of_existing_plants() {
    // Whenever the sun shines, the park already exports.
    let study =
        StudyFixture::new(2, &ROOF_AND_MILL).json(&format!("{FLAT} --solar 50kW --cost 150000"));
    assert_eq!(study["investment"]["solar"]["modeled_months"], 0);
    assert_eq!(study["investment"]["annual_co2_avoided_kg"], 0);
    assert!(yuan(&study["investment"]["annual_gain"]) > 20_000.0);
}

#[test]
fn battery_investment_earns_the_tariff_spread_less_its_losses() {
    let fixture = StudyFixture::new(5, &[("mill load", |_, _| 100.0)]);
    let tariff = "[[days]]\n[days.prices]\n\"00:00\" = \"0.3\"\n\"08:00\" = \"1.0\"\n";
    fs::write(fixture.0.path().join("tariff.toml"), tariff).unwrap();
    // Each day, it buys 111 kWh at 0.30 and replaces 90 kWh at 1.00.
    let expected = 365.0 * (90.0 - 0.3 * 100.0 / 0.9);
    for (at, owner) in [("mill", 1), ("park-operator", 0)] {
        let battery = "--battery 100kWh --power 50kW --efficiency 0.81 --usable 0-100 --cost 90000";
        let site = format!("--at {at} --connection 450kW");
        let ended = fixture.run(&format!("--days tariff.toml {battery} {site} --json"));
        assert!(ended.stderr.contains(" 50%\n"), "{ended:?}");
        let investment = &ended.succeeded().json()["investment"];
        assert_eq!(investment["owner"], owner);
        let gain = yuan(&investment["annual_gain"]);
        assert!(
            (gain / expected - 1.0).abs() < 0.01,
            "{gain} and {expected}"
        );
        assert!(investment["annual_co2_avoided_kg"].as_i64() < Some(0));
    }
}

#[test]
fn a_tenants_page_is_escaped_and_shows_nothing_of_the_neighbors() {
    let columns: [Column; 3] = [
        ("roof pv", |_, hour| noon(hour, 100.0)),
        ("<b>mill load", |_, _| 25.0),
        ("bakery load", |day, hour| {
            if (day, hour) == (1, 3) { f64::NAN } else { 7.0 }
        }),
    ];
    let fixture = StudyFixture::new(2, &columns);
    for language in ["en", "zh"] {
        let options = format!("--solar 77kW --at roof --cost 123456 --lang {language}");
        fixture.run(&options).succeeded();
        let whole = fixture.read("study.html");
        assert!(!whole.contains("<b>mill") && !whole.contains("<script"));
        let sheets: Vec<&str> = whole.split("<section").collect();
        let [_, _, _, details, mill, bakery, roof] = sheets[..] else {
            panic!("{whole}");
        };
        assert!(details.contains("bakery") && mill.contains("&lt;b&gt;mill"));
        assert!(bakery.contains("bakery") && roof.contains("123,456"));
        fixture
            .run(&format!("{options} --tenant <b>mill"))
            .succeeded();
        let alone = fixture.read("study.html");
        // The bakery uses 1,344 kWh, and the park 6,144.
        for secret in ["bakery", "roof", "123,456", "77 kW", "1,344", "6,144"] {
            assert!(whole.contains(secret), "{secret}");
            assert!(
                !mill.contains(secret) && !alone.contains(secret),
                "{secret}"
            );
        }
    }
}

#[test]
fn connection_metering_and_load_metering_give_the_same_costs() {
    let load: Column = ("roof load", |_, _| 10.0);
    let import: Column = ("roof import", |_, hour| 10.0 - noon(hour, 10.0));
    let export: Column = ("roof export", |_, hour| noon(hour, 90.0));
    let [pv, mill] = ROOF_AND_MILL;
    let expected = StudyFixture::new(2, &[mill, pv, load]).json(FLAT);
    for (columns, notes) in [
        (vec![mill, pv, import, export], vec![]),
        (vec![mill, import, export], vec!["export_is_solar"]),
        (vec![mill, pv, load, import, export], vec!["skipped"; 2]),
    ] {
        let study = StudyFixture::new(2, &columns).json(FLAT);
        let costs = |study| of_parties(study, "/costs/wattle");
        assert_eq!(costs(&study), costs(&expected));
        assert_eq!(note_kinds(&study), notes);
    }
}

#[test]
fn study_fills_reading_gaps_and_notes_them() {
    let columns: [Column; 2] = [
        ("roof pv", |day, hour| {
            if (day, hour) == (1, 12) {
                f64::NAN
            } else {
                noon(hour, 100.0)
            }
        }),
        ("mill load", |day, hour| {
            if (day, hour) == (1, 3) {
                f64::NAN
            } else {
                25.0
            }
        }),
    ];
    let study = StudyFixture::new(2, &columns).json(FLAT);
    assert_eq!(note_kinds(&study), ["estimated", "missing"]);
    assert_eq!(study["notes"][0]["intervals"], 4);
    assert_eq!(study["parties"][1]["energy"]["used"], 4_800_000);
    assert_eq!(study["parties"][2]["energy"]["generated"], 2_800_000);
}

#[test]
fn hourly_energy_and_register_files_give_the_same_days_and_consumption() {
    let fixture = StudyFixture::new(0, &[]);
    let stamp = |hour: usize| format!("2026-06-{:02} {:02}:00", 1 + hour / 24, hour % 24);
    let energies = (0..48).map(|hour| format!("\n{},{}", stamp(hour), 10 + hour % 2 * 20));
    let registers = (0..=48).map(|hour| format!("\n{},{}", stamp(hour), 500 + 20 * hour));
    for (rows, kind) in [
        (energies.collect::<String>(), "energy"),
        (registers.collect(), "register"),
    ] {
        fs::write(
            fixture.0.path().join("park.csv"),
            format!("time,mill load (kWh){rows}"),
        )
        .unwrap();
        fixture.refused(&format!("--as {kind}"), "--as spread");
        let study = fixture.json(&format!("--as {kind} --as spread"));
        assert_eq!(study["days"], 2);
        assert_eq!(study["parties"][1]["energy"]["used"], 960_000);
        assert_eq!(note_kinds(&study), ["spread"]);
        assert_eq!(study["notes"][0]["minutes"], 60);
    }
}

#[test]
fn study_waste_equals_the_sum_of_the_tenants_efficiency_reports() {
    // Both leave their equipment running on every third night.
    fn office(day: usize, hour: usize) -> f64 {
        match (
            day % 7 < 5 && (8..18).contains(&hour),
            day.is_multiple_of(3),
        ) {
            (true, _) => 40.0,
            (false, true) => 18.0,
            (false, false) => 10.0,
        }
    }
    let columns: [Column; 2] = [
        ("north load", office),
        ("south load", |day, hour| 2.0 * office(day, hour)),
    ];
    let fixture = StudyFixture::new(30, &columns);
    let waste = &fixture.json("")["waste"];
    let progress = |meter: &str| {
        let mut wattle = command(fixture.0.path());
        wattle.args(["--json", "efficiency", "report", "--meter", meter]);
        let report = command_output(
            wattle
                .arg(fixture.0.path().join("park.csv"))
                .output()
                .unwrap(),
        );
        report.succeeded().json()
    };
    let reports = ["north", "south"].map(progress);
    for (own, theirs) in [
        ("closed_wh_per_year", "/findings/0/total_kwh_per_year"),
        ("goal_wh_per_year", "/progress/target_kwh_per_year"),
    ] {
        let sum: f64 = reports
            .iter()
            .map(|it| it.pointer(theirs).unwrap().as_f64().unwrap())
            .sum();
        assert!(sum > 10_000.0 && (waste[own].as_f64().unwrap() / 1e3 - sum).abs() < 1.0);
    }
}

#[test]
fn study_without_waste_shows_the_savings_goal_and_omits_identified_waste() {
    let fixture = StudyFixture::new(30, &ROOF_AND_MILL);
    assert_eq!(fixture.json(FLAT)["waste"]["identified_wh_per_year"], 0);
    let report = fixture.read("study.html");
    // A tenth of 100 kW for 8,760 hours.
    assert!(report.contains("Closed hours") && report.contains("87,600 kWh a year"));
    assert!(!report.contains("Identified waste is"));
}

#[test]
fn invalid_study_options_are_named_in_the_error() {
    let fixture = StudyFixture::new(1, &ROOF_AND_MILL);
    let readings = fixture.read("park.csv");
    for (options, name) in [
        ("--out park.csv", "--out"),
        ("--solar 10kW", "--cost"),
        ("--battery 10kWh --cost 1", "--power"),
        ("--solar 10kW --cost 30000 --at mil", "mill"),
        ("--tenant mil", "mill"),
        ("--landlord mil", "mill"),
        ("--demand 4480", "--demand"),
        ("--uniform 0.8 --days tariff.toml", "--days"),
    ] {
        fixture.refused(options, name);
    }
    assert_eq!(fixture.read("park.csv"), readings);

    let nothing = |day, _| if day == 1 { f64::NAN } else { 5.0 };
    let fixture = StudyFixture::new(3, &[("mill load", nothing)]);
    fixture.refused("", "--yes");
    fixture.run("--yes").succeeded();
}

#[test]
fn prices_and_costs_in_the_wrong_unit_need_confirmation() {
    let fixture = StudyFixture::new(1, &ROOF_AND_MILL);
    for options in [
        "--uniform 80",
        "--uniform 0.08",
        "--feed-in 41.55",
        "--feed-in 0.04155",
        "--wheeling 5",
        "--demand 448",
        "--tenant-demand 448",
        "--solar 300kW --cost 90",
        "--solar 300kW --cost 3000",
        "--battery 400kWh --power 200kW --cost 36",
    ] {
        fixture.refused(options, "[implausible_price]");
        let study = fixture.json(&format!("{options} --yes"));
        assert_eq!(study["doubts"][0]["code"], "implausible_price", "{options}");
    }
    for options in [
        "--uniform 0.45 --feed-in 0 --demand 0",
        "--uniform 1.2 --feed-in 0.15 --wheeling 0.6",
        "--demand 51.2 --tenant-demand 5",
        "--solar 300kW --cost 0",
        "--battery 400kWh --power 200kW --cost 200000",
    ] {
        assert_eq!(fixture.json(options).get("doubts"), None, "{options}");
    }
}

#[test]
fn a_main_meter_is_not_taken_for_a_tenant() {
    let columns: [Column; 3] = [
        ("mill load", |_, hour| 20.0 + hour as f64),
        ("shop load", |_, _| 5.0),
        ("M1 load", |_, hour| 1.03 * (25.0 + hour as f64)),
    ];
    let fixture = StudyFixture::new(1, &columns);
    let error = fixture.refused("", "skip=");
    let skip = error
        .split('\'')
        .find(|it| it.starts_with("skip="))
        .unwrap();
    let mut wattle = command(fixture.0.path());
    wattle.current_dir(fixture.0.path());
    wattle.args(["--json", "study", "park.csv", "--as", skip]);
    let study = command_output(wattle.output().unwrap()).succeeded().json();
    assert_eq!(study["points"].as_array().unwrap().len(), 2);
}

#[test]
fn factorys_own_roof_is_asked_about_and_gains_nothing_from_sharing() {
    for plant in ["光伏发电量", "屋顶光伏发电量"] {
        let fixture = StudyFixture::new(
            2,
            &[
                ("厂区用电量", ROOF_AND_MILL[1].1),
                (plant, ROOF_AND_MILL[0].1),
            ],
        );
        fixture.refused(FLAT, "owner=厂区");

        let study = fixture.json(&format!("{FLAT} --as owner=厂区"));
        assert_eq!(study["parties"].as_array().unwrap().len(), 2);
        assert_eq!(study["real_gain"]["against_separate_accounts"], 0);
    }
}

#[test]
fn daily_valley_energy_keeps_its_price_on_weekends_with_a_deep_valley() {
    let fixture = StudyFixture::new(0, &[]);
    let rows = Vec::from_iter((1..=30).map(|day| format!("2026-11-{day:02},100,200,700")));
    let file = format!("日期,峰电量(kWh),平电量,谷电量\n{}", rows.join("\n"));
    fs::write(fixture.0.path().join("park.csv"), file).unwrap();

    let bill = yuan(&fixture.json("--demand 0")["utility"][0]["bill"]);
    let expected = 30.0 * (100.0 * 0.979_911 + 200.0 * 0.634_138 + 700.0 * 0.345_994);
    assert!((bill - expected).abs() < 0.1, "{bill} and {expected}");
}
