//! The verdict, the way to zero carbon and the backup, for a mill that uses 400 kW.

use super::{Desk, FLAT, yuan};

fn mill(days: usize) -> Desk {
    Desk::new(days, &[("mill load", |_, _| 100.0)])
}

#[test]
fn the_verdict_follows_the_present_value() {
    // The year's 105,000 kWh save 0.80 each, of which trading leaves the landlord 0.625.
    let (desk, annuity) = (mill(7), 11.4699);
    for (cost, verdict) in [
        (800_000.0, "with resale, but not with trading"),
        (1_200_000.0, "does not pay"),
    ] {
        let study = desk.json(&format!("{FLAT} --solar 100kW --cost {cost} --aging 0"));
        for (party, price) in [("owner_with_resale", 0.8), ("owner_with_trading", 0.625)] {
            let value = yuan(&study["investment"]["returns"][party]["net_present_value"]);
            let expected = (105_000.0 * price - 0.01 * cost) * annuity - cost;
            assert!((value - expected).abs() < 2_000.0, "{value} and {expected}");
        }
        assert!(desk.read("study.html").contains(verdict), "{verdict}");
    }
}

#[test]
fn the_steps_remove_all_of_todays_emissions() {
    let battery = "--battery 100kWh --power 50kW --efficiency 0.81 --cost 90000";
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
    assert_eq!(study["investment"]["backup"]["minutes_when_full"], 180);
}

#[test]
fn shanghais_values_are_defaults_only_on_its_tariffs() {
    let warnings = |options| mill(1).run(options).succeeded().stderr;
    assert!(!warnings("").contains("--feed-in"));
    let other = warnings("--published jiangsu-2026-10/10kV --solar-yield 1100");
    assert!(
        other.contains("--feed-in")
            && other.contains("--carbon-factor")
            && !other.contains("--solar-yield")
    );
    assert!(warnings(FLAT).contains("--demand"));
}
