//! The recommended plan, for a mill that uses 400 kW, or 3,504 MWh a year.

use std::fs;

use serde_json::Value;

use super::investments::{mill, with_valley};
use super::{FLAT, StudyFixture, yuan};

fn kinds(plan: &Value) -> Vec<&str> {
    let steps = plan["steps"].as_array().unwrap().iter();
    steps.map(|it| it["kind"].as_str().unwrap()).collect()
}

#[track_caller]
fn assert_near(found: f64, expected: f64) {
    assert!(
        (found / expected - 1.0).abs() < 0.002,
        "{found} and {expected}"
    );
}

#[test]
fn plan_fills_a_small_roof_and_buys_the_rest() {
    let fixture = mill(7);
    let study = fixture.json(&format!(
        "{FLAT} --demand 0 --carbon-factor 0.5 --goal 90 --roof 100kW"
    ));
    let plan = &study["plan"];
    assert_eq!(kinds(plan), ["solar", "green_power"]);
    assert_eq!(plan["no_battery"], "too_few_days");

    // The plant's 105 MWh save 0.80 each, and its upkeep is 1% of 300,000 CNY.
    let solar = &plan["steps"][0];
    assert_eq!(yuan(&solar["investment"]), 300_000.0);
    assert_near(yuan(&solar["annual_gain"]), 81_000.0);
    assert_near(solar["avoided_kg"].as_f64().unwrap(), 52_500.0);
    assert_eq!(solar["payback_months"], 45);

    assert_near(
        plan["green_power"].as_f64().unwrap() / 1e6,
        0.9 * 3_504.0 - 105.0,
    );
    assert_eq!(yuan(&plan["steps"][1]["cost_per_tonne"]), 60.0);
    assert_eq!(plan["stages"][2]["clean_bp"], 9_000);
    assert!(
        fixture
            .read("study.html")
            .contains("The plant fills the roof.")
    );
}

#[test]
fn plan_builds_nothing_that_costs_more_than_it_saves() {
    let study = mill(7).json(&format!("{FLAT} --goal 50 --solar-price 12000"));
    assert_eq!(kinds(&study["plan"]), ["green_power"]);
    assert_near(study["plan"]["green_power"].as_f64().unwrap(), 1_752e6);
}

#[test]
fn battery_is_recommended_only_if_the_agent_makes_it_pay() {
    // Each night, 200 kW are free below the peak, which is 1,600 kWh in the eight cheap hours.
    let load = |_, hour| if hour < 8 { 50.0 } else { 100.0 };
    let fixture = with_valley(StudyFixture::new(28, &[("mill load", load)]));
    let options = "--days tariff.toml --feed-in 0.2 --demand 0 --goal 90 --roof 0kW";
    let plan = &fixture.json(options)["plan"];
    assert_eq!(kinds(plan), ["battery", "green_power"]);

    let capacity = plan["battery"]["capacity"].as_f64().unwrap() / 1e3;
    let charged = capacity * 0.9 / 0.9_f64.sqrt();
    assert!((1_200.0..2_000.0).contains(&charged), "{capacity} kWh");
    let highest = 365.0 * charged.min(1_600.0) * (0.9 - 0.3) - 0.02 * 900.0 * capacity;
    let gain = yuan(&plan["steps"][0]["annual_gain"]);
    assert!(
        (0.95..1.001).contains(&(gain / highest)),
        "{gain} of {highest}"
    );

    // Without a spread, a battery only loses energy.
    let step = &plan["steps"][0];
    assert!(yuan(&step["spread_gain"]) > gain);
    let [payback, later] =
        ["payback_months", "narrow_spread_payback_months"].map(|it| step[it].as_u64());
    assert!(
        later.is_none_or(|it| 10 * it > 15 * payback.unwrap()),
        "{step}"
    );
    assert!(
        fixture
            .read("study.html")
            .contains("saves money but no carbon")
    );

    let dear = &fixture.json(&format!("{options} --battery-price 3000"))["plan"];
    assert_eq!(dear["no_battery"], "does_not_pay");
}

#[test]
fn monthly_totals_get_a_range_of_plants_and_no_battery() {
    let fixture = mill(1);
    let rows = (1..=12).map(|month| format!("2026-{month:02},292000\n"));
    let file = format!("month,mill (kWh)\n{}", String::from_iter(rows));
    fs::write(fixture.0.path().join("park.csv"), file).unwrap();

    let plan = &fixture.json(&format!("{FLAT} --goal 90"))["plan"];
    let [low, high] = [0, 1].map(|it| plan["solar_range_w"][it].as_u64().unwrap());
    assert!(low < high && (low..=high).contains(&plan["solar_w"].as_u64().unwrap()));
    assert_eq!(plan["no_battery"], "no_curve");
}

#[test]
fn goal_as_a_fraction_or_a_price_per_watt_is_refused() {
    let fixture = mill(1);
    fixture.refused("--goal 0.9", "--goal");
    fixture.refused("--goal 90 --solar-price 3", "--solar-price");
}

#[test]
fn plan_gains_what_its_quote_does_without_export_revenue_and_has_its_warning() {
    // The load falls to 4 kW on two days of the week, when the plant exports all but that.
    let load = |day, _| if day < 5 { 100.0 } else { 1.0 };
    let fixture = StudyFixture::new(7, &[("mill load", load)]);
    let prices = "--uniform 1.2 --feed-in 0.4 --demand 0 --solar-price 1500";
    let plan = &fixture.json(&format!("{prices} --goal 90"))["plan"];
    assert!(fixture.read("study.html").contains("Exports reach"));

    let watts = plan["solar_w"].as_u64().unwrap();
    let cost = watts * 3 / 2;
    let quote = fixture.json(&format!("{prices} --solar {watts}W --cost {cost}"));
    let [paid, unpaid] =
        ["returns", "returns_without_exports"].map(|it| &quote["investment"][it]["park"]);
    let step = &plan["steps"][0];
    assert_near(yuan(&step["annual_gain"]), yuan(&unpaid["first_year_gain"]));
    assert_eq!(step["payback_months"], unpaid["payback_months"]);
    assert_near(
        yuan(&plan["export_revenue"]),
        yuan(&paid["first_year_gain"]) - yuan(&unpaid["first_year_gain"]),
    );
}

#[test]
fn battery_pays_for_the_exports_of_an_existing_plant() {
    // The roof exports 1,600 kWh a day. Storing a kWh saves 0.9 × 0.80, which pays for a battery
    // only if the export earned little.
    let sun = |_, hour| if (10..14).contains(&hour) { 200.0 } else { 0.0 };
    let fixture = StudyFixture::new(28, &[("mill load", |_, _| 100.0), ("roof pv", sun)]);
    let plan = |feed_in| {
        let options = format!("--uniform 0.8 --feed-in {feed_in} --demand 0 --goal 90");
        let options = format!("{options} --roof 0kW --carbon-factor 0.5");
        fixture.json(&options)["plan"].clone()
    };
    assert_eq!(plan(0.5)["no_battery"], "does_not_pay");

    let plan = plan(0.1);
    let step = &plan["steps"][0];
    let returned = step["avoided_kg"].as_f64().unwrap() / 0.5;
    let upkeep = 0.02 * yuan(&step["investment"]);
    assert_near(
        yuan(&step["annual_gain"]),
        returned * (0.8 - 0.1 / 0.9) - upkeep,
    );
}
