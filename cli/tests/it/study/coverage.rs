//! Figures that the files cannot support are unknown, and those that they can are not lost.

use std::fs;

use super::{Column, FLAT, StudyFixture, noon};

const MILL: Column = ("mill load", |_, _| 25.0);
const IMPORT: Column = ("M1 import", |_, hour| 25.0 - noon(hour, 25.0));
const EXPORT: Column = ("M1 export", |_, hour| noon(hour, 15.0));

#[test]
fn green_share_is_unknown_if_solar_generation_is_missing_from_the_files() {
    let main = "--as main=M1";
    let used_on_site: Column = ("M1 import", |_, hour| 25.0 - noon(hour, 15.0));
    for (columns, roles) in [
        (vec![IMPORT, EXPORT], ""),
        (vec![IMPORT, EXPORT], main),
        (vec![IMPORT], ""),
        (vec![IMPORT, EXPORT, MILL], main),
        (vec![used_on_site, MILL], main),
    ] {
        let fixture = StudyFixture::new(2, &columns);
        let study = fixture.json(&format!("{FLAT} {roles}"));
        for scenario in study["zero_carbon"]["scenarios"].as_array().unwrap() {
            assert!(scenario["green_share_bp"].is_null(), "{columns:?} {roles}");
            let indicators = scenario["indicators"].as_array().unwrap();
            assert!(indicators.iter().all(|it| it["value"].is_null()));
        }
        assert!(
            fixture
                .read("study.html")
                .contains("generation meter's file")
        );
    }
}

#[test]
fn green_share_is_reported_if_solar_is_metered_or_absent() {
    let roof: Column = ("roof pv", |_, hour| noon(hour, 40.0));
    let with_losses: Column = ("M1 import", |_, _| 26.0);
    for (columns, share_bp) in [
        (vec![IMPORT, EXPORT, MILL, roof], 1_666..=1_667),
        (vec![IMPORT, EXPORT, roof], 1_666..=1_667),
        (vec![with_losses, MILL], 0..=0),
    ] {
        let study = StudyFixture::new(2, &columns).json(&format!("{FLAT} --as main=M1"));
        let share = study["zero_carbon"]["scenarios"][0]["green_share_bp"].as_i64();
        assert!(
            share.is_some_and(|it| share_bp.contains(&it)),
            "{columns:?}: {share:?}"
        );
    }
}

#[test]
fn waste_is_analyzed_on_the_main_meter_if_tenants_have_only_monthly_totals() {
    let park = |day: usize, hour| {
        if day % 7 < 5 && (8..18).contains(&hour) {
            200.0
        } else {
            80.0
        }
    };
    let fixture = StudyFixture::new(30, &[("M1 load", park)]);
    let alone = fixture.json(FLAT)["waste"].take();
    assert!(alone["closed_wh_per_year"].as_i64().unwrap() > 1_000_000_000);
    assert_eq!(
        fixture.json(&format!("{FLAT} --as main=M1"))["waste"],
        alone
    );

    let totals = "月份,甲(kWh),乙(kWh)\n2026年6月,200000,100000";
    fs::write(fixture.0.path().join("tenants.csv"), totals).unwrap();
    let study = fixture.json(&format!("tenants.csv {FLAT} --as main=M1 --demand 40"));
    assert_eq!(study["waste"], alone);
    // Tenants that are shaped alike would seem to gain nothing from one connection.
    assert!(study["real_gain"]["against_separate_accounts"].is_null());
    assert!(
        !fixture
            .read("study.html")
            .contains("Gain against separate accounts")
    );
}
