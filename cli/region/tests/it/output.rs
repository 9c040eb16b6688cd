//! Coverage, privacy and the upkeep of the published files.

use serde_json::json;
use wattle_formats::registration::MeterKind;
use wattle_region::Error;
use wattle_region::status::Condition;

use super::district::{District, assert_has};
use super::park::{PLANT, Park};

#[test]
fn totals_exclude_invalid_parks_duplicates_and_parks_with_under_three_participants() {
    let [small, large, forged, forked, damaged] =
        [1, 2, 3, 4, 5].map(|seed| Park::steady(seed, &[1, 2, 3], 2_000 * i64::from(seed)));
    let two_tenants = Park::steady(6, &[1, 2, 1, 2], 7_000);
    let mut district = District::of(&[
        &small,
        &large,
        &forged,
        &forked,
        &two_tenants,
        &small,
        &damaged,
    ]);
    district.list();
    district.roster.parks[4].district = "west".into();
    let rejected = Condition::Rejected {
        check: "replay".into(),
        entry: None,
        reason: "SECRET".into(),
    };
    district.edit("p1", |it| it.conditions = vec![Condition::NoSource]);
    district.edit("p2", |it| it.conditions = vec![rejected]);
    district.edit("p3", |it| it.conditions = vec![Condition::Fork]);
    district.store.put("parks/p6/summary", b"damaged").unwrap();
    assert_eq!(district.publish().unwrap().damaged.len(), 1);

    let summary = district.summary();
    let excluded = json!({
        "invalid": 1, "split_view": 1, "few_participants": 1, "duplicate": 1, "no_data": 2,
    });
    let total = &summary["totals"]["2026"];
    assert_has(
        total,
        json!({"parks": 2, "of": 8, "partial": 0, "excluded": excluded}),
    );
    assert_has(
        &total["sums"],
        json!({"consumed_wh": 144_000, "green_wh": 16_000}),
    );
    assert_has(
        &summary["districts"]["west"]["2026"],
        json!({"parks": 0, "sums": null}),
    );
    assert_eq!(summary["claims"], json!([]));
    for table in ["months/", "intervals/"] {
        let sum: i64 = district
            .rows(table)
            .iter()
            .filter_map(|row| row["consumed_wh"].as_i64())
            .sum();
        assert_eq!(sum, 144_000);
    }
    assert!(
        district
            .files()
            .values()
            .all(|bytes| !String::from_utf8_lossy(bytes).contains("SECRET"))
    );

    district.options.now = district.options.now.plus_millis(49 * 3_600_000);
    let later = district.summary();
    assert_eq!(
        later["statuses"],
        json!({"invalid": 1, "split_view": 1, "unchecked": 6})
    );
    assert_eq!(later["totals"]["2026-08"]["partial"], 2);
}

#[test]
fn generation_curve_of_a_park_with_a_single_producer_is_not_published() {
    let mut three = Park::new(2, &[], &[1, 2, 3]);
    three.meter(11, 2, MeterKind::Generation);
    three.meter(12, 3, MeterKind::Generation);
    three.read(
        0,
        [
            (1, 900),
            (2, 900),
            (3, 900),
            (PLANT, 100),
            (11, 200),
            (12, 300),
        ],
    );
    three.settle(1);
    let mut district = District::of(&[&Park::steady(1, &[1, 2, 3], 2_000), &three]);
    district.publish().unwrap();
    let rows = district.rows("intervals/");
    for (column, value) in [
        ("generated_wh", 600),
        ("green_wh", 600),
        ("purchased_wh", 2_100),
    ] {
        assert_has(&rows[0], json!({column: null, "consumed_wh": 6_000}));
        assert_eq!(rows[4][column], value);
    }
    district.options.protects_producers = true;
    assert_eq!(
        district.summary()["totals"]["2026"]["sums"]["generated_wh"],
        600
    );
    assert_eq!(district.rows("intervals/").len(), 1);
}

/// With two constant or estimated neighbors, the park's curve is the mill's plus a known one.
#[test]
fn load_curve_is_published_only_if_metered_neighbors_mask_each_tenants_load() {
    for (swing, is_read, is_public) in [(900, true, true), (0, true, false), (900, false, false)] {
        let mut park = Park::new(1, &[], &[1, 2, 3]);
        for step in 0..4 {
            let high = step as i64 % 2;
            let neighbors = [(2, 1_000 + swing * high), (3, 2_000 - swing * high)];
            let read = neighbors.into_iter().filter(|_| is_read);
            park.read(step, read.chain([(1, 1_000 + 5_000 * high), (PLANT, 0)]));
        }
        park.settle(4);
        let district = District::of(&[&park]);
        district.publish().unwrap();
        let rows = district.rows("intervals/");
        let published = rows.iter().filter(|row| !row["consumed_wh"].is_null());
        assert_eq!(
            published.count(),
            4 * usize::from(is_public),
            "{swing} {is_read}"
        );
    }
}

#[test]
fn republishing_does_not_read_closed_months_again() {
    let mut park = Park::steady(1, &[1, 2, 3], 2_000);
    let district = District::of(&[&park]);
    district.publish().unwrap();
    park.settle(9);
    district.sync("p0", &park, &park.driver.ledger);
    district.store.delete("parks/p0/2026-07").unwrap();
    district.publish().unwrap();
    assert_eq!(district.rows("intervals/").len(), 9);
    std::fs::remove_dir_all(district.path("intervals")).unwrap();
    assert!(matches!(district.publish(), Err(Error::Damaged(_))));
}

#[test]
fn publishing_after_a_roster_change_deletes_stale_files_but_no_unrelated_ones() {
    let parks = [1, 2].map(|seed| Park::steady(seed, &[1, 2, 3], 2_000));
    let mut district = District::of(&parks.each_ref());
    district.out.put("parks/notes.txt", b"mine").unwrap();
    assert!(matches!(district.publish(), Err(Error::Input(_))));
    district.out.delete("parks/notes.txt").unwrap();
    district.publish().unwrap();
    district.out.put("parks/notes.txt", b"mine").unwrap();

    district.roster.parks.pop();
    district.roster.parks[0].name = "</script><img>".into();
    for name in ["𠮷".repeat(80), "../浦东 a=b".into()] {
        district.roster.parks[0].district = name;
        district.publish().unwrap();
    }
    let kept = [
        "parks/district=%2E%2E%2F浦东%20a%3Db/part-0.parquet",
        "parks/notes.txt",
    ];
    assert_eq!(district.out.list("parks/").unwrap(), kept);
    assert_eq!(
        district.out.list("heads/").unwrap(),
        ["heads/p0.checkpoint"]
    );
    assert_eq!(district.rows("intervals/").len(), 8);
    assert!(!district.path("parks/district=east").exists());
    assert!(!String::from_utf8_lossy(&district.files()["index.html"]).contains("<img"));
}
