//! The verdict, the way to zero carbon and the backup, for a mill that uses 400 kW.

use std::fs;

use super::{FLAT, ROOF_AND_MILL, StudyFixture, of_parties, yuan};

const BATTERY: &str = "--days tariff.toml --feed-in 0.2 --demand 0 \
                       --battery 1000kWh --power 500kW --efficiency 0.81 --cost 900000";

pub(super) fn mill(days: usize) -> StudyFixture {
    StudyFixture::new(days, &[("mill load", |_, _| 100.0)])
}

#[test]
fn investment_verdict_follows_the_net_present_value() {
    // The year's 105,000 kWh save 0.80 each, of which trading leaves the landlord 0.625.
    let fixture = mill(7);
    let annuity = 11.4699;
    for (cost, verdict) in [
        (800_000.0, "with resale, but not with trading"),
        (1_200_000.0, "does not pay"),
    ] {
        let study = fixture.json(&format!("{FLAT} --solar 100kW --cost {cost} --aging 0"));
        for (party, price) in [("owner_with_resale", 0.8), ("owner_with_trading", 0.625)] {
            let value = yuan(&study["investment"]["returns"][party]["net_present_value"]);
            let expected = (105_000.0 * price - 0.01 * cost) * annuity - cost;
            assert!((value - expected).abs() < 2_000.0, "{value} and {expected}");
        }
        assert!(fixture.read("study.html").contains(verdict), "{verdict}");
    }
}

#[test]
fn emission_reductions_of_the_zero_carbon_steps_sum_to_current_emissions() {
    let battery = "--battery 100kWh --power 50kW --efficiency 0.81 --usable 0-100 --cost 90000";
    let study = mill(2).json(&format!(
        "{FLAT} {battery} --carbon-factor 0.5 --critical-load 30kW"
    ));
    let [scenarios, steps] =
        ["scenarios", "steps"].map(|it| study["zero_carbon"][it].as_array().unwrap());
    assert_eq!((scenarios.len(), steps.len()), (7, 5));
    assert_eq!(
        steps
            .iter()
            .map(|it| it["removed_kg"].as_i64().unwrap())
            .sum::<i64>(),
        400 * 8_760 / 2
    );
    assert_eq!(yuan(&steps[4]["cost_per_tonne"]), 0.03 * 2_000.0);
    // The annuity factor for twenty years is 11.46992 at 6%.
    let premium = 0.03 * scenarios[6]["imported"].as_f64().unwrap() / 1e3;
    assert!((yuan(&steps[4]["net_present_value"]) + 11.46992 * premium).abs() < 1.0);
    assert_eq!(study["investment"]["backup"]["minutes_when_full"], 180);
}

/// Energy costs 0.30 until 08:00, and 1.00 afterward.
pub(super) fn with_valley(fixture: StudyFixture) -> StudyFixture {
    let tariff = "[[days]]\n[days.prices]\n\"00:00\" = \"0.3\"\n\"08:00\" = \"1.0\"\n";
    fs::write(fixture.0.path().join("tariff.toml"), tariff).unwrap();
    fixture
}

#[test]
fn proposed_battery_respects_the_connection_limit_and_usable_capacity() {
    // Below today's peak of 400 kW, the valley has room for 40 kW.
    let mill = |_, hour| if hour < 8 { 90.0 } else { 100.0 };
    let fixture = with_valley(StudyFixture::new(5, &[("mill load", mill)]));
    for (options, limit_w, daily_kwh) in [
        ("", 400_000, 320.0),
        ("--at mill", 400_000, 320.0),
        ("--connection 440kW", 440_000, 640.0),
        ("--connection 1MW --usable 10%-90%", 1_000_000, 800.0 / 0.9),
    ] {
        let investment = &fixture.json(&format!("{BATTERY} {options}"))["investment"];
        assert!(investment["main_peaks"]["import_w"].as_i64().unwrap() <= limit_w);
        let expected = 365.0 * daily_kwh * (0.81 - 0.3);
        let gain = yuan(&investment["annual_gain"]);
        assert!(
            (gain / expected - 1.0).abs() < 0.01,
            "{options}: {gain} and {expected}"
        );
    }
}

#[test]
fn study_of_a_few_days_annualizes_the_full_demand_charge_saving() {
    // The battery delivers 90 kWh in the peak hour, and loses 21 kWh a day at 0.80.
    let expected = 90.0 * 40.0 * 365.0 / 30.0 - 365.0 * 0.8 * (100.0 / 0.9 - 90.0);
    let mill = |_, hour| if hour == 14 { 125.0 } else { 75.0 };
    let battery = "--battery 100kWh --power 200kW --efficiency 0.81 --usable 0-100 --cost 90000";
    for days in [1, 3, 6] {
        let fixture = StudyFixture::new(days, &[("mill load", mill)]);
        let study = fixture.json(&format!("{FLAT} --demand 40 {battery}"));
        let gain = yuan(&study["investment"]["annual_gain"]);
        assert!(
            (0.9..1.02).contains(&(gain / expected)),
            "{days} days: {gain} and {expected}"
        );
    }
}

#[test]
fn a_tenants_battery_that_raises_the_parks_peak_is_reported() {
    let fixture = with_valley(StudyFixture::new(
        3,
        &[
            ("mill load", |_, hour| if hour < 8 { 10.0 } else { 100.0 }),
            ("bakery load", |_, hour| if hour < 8 { 100.0 } else { 5.0 }),
        ],
    ));
    fixture.run(&format!("{BATTERY} --at mill")).succeeded();
    assert!(
        fixture
            .read("study.html")
            .contains("park's peak from 440 to 800 kW")
    );
}

#[test]
fn the_landlords_battery_changes_no_tenants_bill_but_lowers_the_average_price() {
    // Inside the pool, the mill would buy the battery's energy below the tariff.
    let fixture = with_valley(StudyFixture::new(4, &ROOF_AND_MILL));
    let study = fixture.json(&format!("{BATTERY} --connection 1MW"));
    let investment = &study["investment"];
    let division = &study["investment"]["division"];
    let gain = yuan(&investment["annual_gain"]);
    assert!(gain > 100_000.0);
    assert_eq!(of_parties(&study, "/investment_gain"), [gain, 0.0, 0.0]);
    assert_eq!(
        [yuan(&division["landlord"]), yuan(&division["tenants"])],
        [gain, 0.0]
    );
    // Each day, the mill takes 800 kWh at 0.30 and 1,200 kWh at 1.00 from the grid.
    assert_eq!(division["average_price_before"], 720_000);
    let fall = 0.72 - division["average_price"].as_f64().unwrap() / 1e6;
    let passed_on = yuan(&division["passed_on_at_average_price"]);
    assert!(fall > 0.05 && (passed_on - fall * 2_000.0 * 365.0).abs() < 1.0);
}

#[test]
fn battery_gets_a_verdict_from_28_days_and_has_the_gateways_usable_charge() {
    for (days, has_verdict) in [(5, false), (28, true)] {
        let fixture = with_valley(StudyFixture::new(days, &ROOF_AND_MILL));
        let investment = &fixture.json(&format!("{BATTERY} --connection 1MW"))["investment"];
        assert_eq!(investment["battery"]["usable"]["least"], 10);
        assert!(investment["returns"].is_object());

        let report = fixture.read("study.html");
        for text in ["Rate of return", "the resale cap"] {
            assert_eq!(report.contains(text), has_verdict, "{text}");
        }
    }
}

#[test]
fn study_compares_demand_and_capacity_billing() {
    let fixture = mill(30);
    let options = format!("{FLAT} --demand 40 --capacity-price 25 --transformer 1000");
    let billing = &fixture.json(&options)["demand_billing"];
    assert_eq!(yuan(&billing["by_demand"]), 12.0 * 40.0 * 400.0);
    assert_eq!(yuan(&billing["by_capacity"]), 12.0 * 25.0 * 1_000.0);
    assert_eq!(billing["break_even_kva"], 640);
    assert!(
        fixture
            .read("study.html")
            .contains("Advice needs three months")
    );
}

#[test]
fn present_values_are_also_given_without_export_revenue() {
    let fixture = mill(7);
    let annuity = 11.46992;
    let plant = format!("{FLAT} --solar 8MW --cost 24000000 --aging 0");
    let study = fixture.json(&plant);
    let investment = &study["investment"];
    let kwh = |amount: &serde_json::Value| amount.as_f64().unwrap() / 1e3;
    let used = kwh(&investment["annual_generation"]) - kwh(&investment["annual_export"]);
    let value = |key: &str| yuan(&investment[key]["park"]["net_present_value"]);
    let expected = (0.8 * used - 240_000.0) * annuity - 24e6;
    assert!(value("returns") > 0.0 && expected < 0.0);
    assert!((value("returns_without_exports") - expected).abs() < 100.0);
    // Two steps lead to the proposed plant.
    let steps = &study["zero_carbon"]["steps"];
    for (step, whole) in [
        ("net_present_value", "returns"),
        (
            "net_present_value_without_exports",
            "returns_without_exports",
        ),
    ] {
        let sum = yuan(&steps[0][step]) + yuan(&steps[1][step]);
        assert!((sum - value(whole)).abs() < 1_000.0, "{step}: {sum}");
    }
    let report = fixture.read("study.html");
    assert!(report.contains("only as long as exports") && report.contains("Exports reach"));

    let limited = &fixture.json(&format!("{plant} --connection 1MW"))["investment"];
    assert_eq!(limited["main_peaks"]["export_w"], 1_000_000);
    let output = kwh(&limited["annual_generation"]) + kwh(&limited["annual_curtailed"]);
    assert!((output - kwh(&investment["annual_generation"])).abs() < 1.0);
}

#[test]
fn study_warns_about_shanghai_defaults_on_other_tariffs() {
    let warnings = |options| mill(1).run(options).succeeded().stderr;
    assert!(!warnings("").contains("--feed-in"));
    let other = warnings("--published jiangsu-2026-10/10kV --solar-yield 1100");
    assert!(
        other.contains("--feed-in")
            && !other.contains("--carbon-factor")
            && !other.contains("--solar-yield")
    );
    let own = warnings(FLAT);
    assert!(own.contains("--demand") && own.contains("--carbon-factor"));
}
