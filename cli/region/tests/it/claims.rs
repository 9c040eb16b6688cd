//! Double claims that are found, and honest parks that are not accused.

use serde_json::{Value, json};
use wattle_formats::certificate::ExternalLink;
use wattle_formats::event::Action;
use wattle_formats::identifier::{IdentifierKind, IdentifierPeriod, Identifiers};
use wattle_formats::registration::{MeterId, MeterKind};
use wattle_market::point::PointId;
use wattle_region::claims::Report;

use super::district::{District, assert_has};
use super::park::{FINAL_RULES, JULY, PLANT, Park, START, key};

fn identify(park: &mut Park, kind: IdentifierKind, text: &str, from: u64, until: Option<u64>) {
    identify_meter(park, PLANT, kind, text, from, until);
}

fn identify_meter(
    park: &mut Park,
    meter: u32,
    kind: IdentifierKind,
    text: &str,
    from: u64,
    until: Option<u64>,
) {
    let period = IdentifierPeriod {
        identifier: text.into(),
        from: START.plus(from),
        until: until.map(|step| START.plus(step)),
    };
    park.office(Action::SetIdentifiers(Box::new(Identifiers {
        meter: MeterId(meter),
        kind,
        periods: vec![period],
        reason: "SECRET".into(),
    })));
}

fn kinds(findings: &Value) -> Vec<&str> {
    findings
        .as_array()
        .unwrap()
        .iter()
        .map(|it| it["kind"].as_str().unwrap())
        .collect()
}

#[test]
fn double_claimed_plant_is_excluded_until_corrected_and_its_code_stays_private() {
    let [mut one, mut other, third] = [1, 2, 3].map(|seed| Park::steady(seed, &[1, 2, 3], 2_000));
    identify(&mut one, IdentifierKind::Plant, "SECRET-17", 0, None);
    identify(&mut other, IdentifierKind::Plant, "secret 17", 4, None);
    let district = District::of(&[&one, &other, &third]);
    let summary = district.summary();
    assert_has(
        &summary["claims"][0],
        json!({"kind": "plant", "parks": ["p0", "p1"]}),
    );
    assert_eq!(
        summary["assets"]["plant"],
        json!({"assets": 3, "unidentified": 1})
    );
    assert_eq!(
        summary["assets"]["meter"],
        json!({"assets": 12, "unidentified": 12})
    );
    for (period, generated) in [("2026-07", 12_000), ("2026-08", 4_000), ("2026", 16_000)] {
        assert_eq!(summary["totals"][period]["sums"]["generated_wh"], generated);
    }
    assert_has(
        &district.rows("months/")[3],
        json!({"counted": false, "generated_wh": 4_000}),
    );

    let private = json!(Report::read(&district.roster, &district.store).unwrap());
    assert_has(
        &private["claims"][0]["assets"][1],
        json!({"identifier": "secret 17", "meter": PLANT}),
    );
    let files: Vec<u8> = district.files().into_values().flatten().collect();
    let public = format!(
        "{}{}",
        String::from_utf8_lossy(&files),
        json!(district.rows(""))
    )
    .to_lowercase();
    assert!(!public.contains("secret") && !public.contains(&key(1, PLANT).public().to_string()));

    identify(&mut other, IdentifierKind::Plant, "SECRET-71", 4, None);
    district.sync("p1", &other, &other.driver.ledger);
    assert_eq!(
        district.summary()["totals"]["2026"]["sums"]["generated_wh"],
        24_000
    );
    let summary = district.summary();
    assert_eq!(summary["claims"], json!([]));
    assert_eq!(kinds(&summary["leads"]), ["retracted_plant"]);
    let private = json!(Report::read(&district.roster, &district.store).unwrap());
    assert_has(
        &private["leads"][0]["assets"][1],
        json!({"identifier": "secret 17", "reason": "SECRET"}),
    );
}

#[test]
fn plant_code_repeated_within_one_park_is_flagged_but_is_no_double_claim() {
    let mut park = Park::new(1, &[], &[1, 2, 3]);
    park.meter(11, 2, MeterKind::Generation);
    for meter in [PLANT, 11] {
        identify_meter(&mut park, meter, IdentifierKind::Plant, "PV-17", 0, None);
    }
    park.settle(1);
    let summary = District::of(&[&park]).summary();
    assert_eq!(summary["claims"], json!([]));
    assert_eq!(kinds(&summary["leads"]), ["repeated_plant"]);
}

#[test]
fn relocated_meter_is_a_double_claim_only_if_its_periods_overlap() {
    for (ended, moved_out, arrived, expected) in [
        (Some(4), false, 4, vec![]),
        (None, true, 4, vec![]),
        (None, false, 4, vec!["meter"]),
        (Some(4), false, 3, vec!["meter", "meter_key"]),
    ] {
        let mut old = Park::new(1, &[], &[1]);
        let mut new = Park::new(1, &[], &[1, 2]);
        identify(&mut old, IdentifierKind::Meter, "M-7", 0, ended);
        identify(&mut new, IdentifierKind::Meter, "M-7", arrived, None);
        if moved_out {
            old.office(Action::EndPoint {
                point: PointId(1),
                from: START.plus(4),
            });
        }
        for (park, steps) in [(&mut old, 0..4), (&mut new, arrived..8)] {
            steps.for_each(|step| park.read(step, [(PLANT, 500)]));
            park.settle(8);
        }
        assert_eq!(
            kinds(&District::of(&[&old, &new]).summary()["claims"]),
            expected
        );
    }
}

#[test]
fn overlapping_certificates_are_a_double_claim_but_equal_curves_are_only_flagged() {
    let parks = [
        (1, 0, "G0101..0102"),
        (2, 1, "G0102..0103"),
        (3, 0, "G0104..0105"),
    ]
    .map(|(seed, extra, number)| {
        let mut park = Park::new(seed, &FINAL_RULES, &[1, 2, 3, 4]);
        for step in 0..4 {
            park.read(
                step,
                (1..=4)
                    .map(|meter| (meter, 9))
                    .chain([(PLANT, 600_000 + step as i64 + extra)]),
            );
        }
        park.settle(7 * 96 + 4);
        park.office(Action::LinkCertificates(ExternalLink {
            point: PointId(1),
            month: JULY,
            units: 2,
            tradable: true,
            number: number.into(),
        }));
        park
    });
    let summary = District::of(&parks.each_ref()).summary();
    assert_eq!(kinds(&summary["claims"]), ["certificate"]);
    assert_eq!(summary["claims"][0]["parks"], json!(["p0", "p1"]));
    assert_eq!(summary["leads"][0]["parks"], json!(["p0", "p2"]));
    assert_eq!(summary["totals"]["2026-07"]["parks"], 3);
}
