//! Published figures against known energy, the carbon reports and a full replay.

use std::collections::BTreeMap;

use serde_json::json;
use wattle_analysis::green_trace::GreenTrace;
use wattle_analysis::green_use::{GreenUse, Use};
use wattle_analysis::opening::Opening;
use wattle_formats::bill::{LineKind, Note, NoteLine};
use wattle_formats::certificate::{CancelItem, CancelPurpose, CertificateId, TransferItem};
use wattle_formats::event::{Action, Reading};
use wattle_formats::hash::Hash;
use wattle_formats::log::tiles::TileBuilder;
use wattle_formats::metering::Revision;
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId};
use wattle_formats::trace::TraceTerms;
use wattle_formats::yearly::YearlyInput;
use wattle_market::interval::LocalMonth;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};
use wattle_region::collect::Collector;
use wattle_region::status::Condition;
use wattle_region::sync::summary::Summary;
use wattle_verdict::reports::Basis;
use wattle_verdict::reports::carbon::Carbon;
use wattle_verdict::reports::green::{Green, Origin};
use wattle_verify::directory::Directory;
use wattle_words::moment;

use super::district::{District, assert_has};
use super::park::{FINAL_RULES, JULY, PLANT, Park, START, TENANT, TREASURER, factor, key};

/// Shanghai's average and the national residual factor of 2023, in mg/kWh.
const LOCATION_MG: i128 = 573_700;
const MARKET_MG: i128 = 609_600;

/// Four tenants use 1 kWh per interval. The plant generates 6 kWh in each of July's intervals, and
/// tenant 2 stores 2 kWh each time, to discharge them in August. The last generation reading is
/// 2 kWh too low until the registrar corrects it, which changes August's green energy too.
fn corrected(is_billing: bool, noted_wh: i64) -> Park {
    let mut park = Park::new(1, &FINAL_RULES, &[1, 2, 3, 4]);
    park.meter(11, 2, MeterKind::Charge);
    park.meter(12, 2, MeterKind::Discharge);
    park.office(Action::SetFactor {
        from: START.plus(2),
        factor: factor(600_000),
    });
    park.office(Action::SetTrace {
        from: START.plus(5),
        terms: TraceTerms {
            is_hourly: true,
            ..TraceTerms::default()
        },
    });
    if is_billing {
        park.activate_billing();
    }
    for point in (1..=4).map(PointId) {
        park.office(Action::EndPoint {
            point,
            from: START.plus(8),
        });
    }
    for step in 0..8 {
        let (charge, discharge) = if step < 4 { (2_000, 0) } else { (0, 2_000) };
        park.read(
            step,
            (1..=4)
                .map(|meter| (meter, 1_000))
                .chain([(11, charge), (12, discharge)]),
        );
        park.read(
            step,
            [6_000, 6_000, 6_000, 4_000]
                .get(step as usize)
                .map(|wh| (PLANT, *wh)),
        );
    }
    park.settle(8);
    let meter = MeterId(PLANT);
    let interval = START.plus(3);
    let register = WattHours(24_000);
    let reason = "SECRET".into();
    if is_billing {
        let registers = vec![Reading { interval, register }];
        park.office(Action::ReviseReadings(Revision {
            meter,
            first: interval,
            last: interval,
            registers,
            reads: vec![],
            energies: vec![],
            reason,
        }));
        park.sign(TREASURER, Action::ApproveMonth { month: JULY });
    } else {
        park.office(Action::CorrectReading {
            meter,
            interval,
            register,
            reason,
        });
    }
    let days = if is_billing { 3 } else { 7 };
    park.settle(days * 96 + 16);
    let certificate = CertificateId::direct(START, PointId(1));
    let quantity = WattHours(400);
    park.sign(
        TENANT + 1,
        Action::TransferCertificates(vec![TransferItem {
            certificate,
            to: ParticipantId(3),
            quantity,
        }]),
    );
    park.sign(
        TENANT + 3,
        Action::CancelCertificates(vec![CancelItem {
            certificate,
            quantity,
            purpose: CancelPurpose::Use(PointId(3)),
        }]),
    );
    if is_billing {
        let lines = vec![NoteLine {
            kind: LineKind::FeedIn,
            energy: WattHours(noted_wh),
            amount: Money(400_000_000),
            vat_bp: 0,
        }];
        let note = Note {
            participant: ParticipantId(1),
            month: JULY,
            lines,
            reason: "SECRET".into(),
            evidence: Hash([1; 32]),
        };
        let event = park.sign(TREASURER, Action::IssueNote(note));
        park.office(Action::CountersignNotes(vec![event]));
    }
    if is_billing {
        park.settle(31 * 96 + 16);
        park.sign(
            TREASURER,
            Action::ApproveMonth {
                month: LocalMonth(JULY.0 + 1),
            },
        );
    }
    park.settle((31 + days) * 96 + 32);
    park
}

fn assert_equals_carbon_reports(park: &Park, district: &District) {
    let mut tiles = TileBuilder::new();
    park.driver.leaves.iter().for_each(|leaf| {
        tiles.push(leaf);
    });
    let mut note = park.driver.ledger.checkpoint().to_note();
    note.add(park.driver.ledger.checkpoint().sign(&key(1, 104)))
        .unwrap();
    let copy = District::of(&[]);
    copy.out
        .put("checkpoint", note.to_string().as_bytes())
        .unwrap();
    for file in tiles.take_full().into_iter().chain(tiles.partials()) {
        copy.out.put(&file.path.to_string(), &file.bytes).unwrap();
    }
    let export = Directory::new(copy.path(""));
    for month in ["2026-07", "2026-08"] {
        let (first, last) = moment::of_month(month.parse().unwrap(), 480).unwrap();
        let opening = Opening::read(&export).unwrap();
        let basis = || Basis::of(&opening, (first, last), None).unwrap();
        let ledger = &park.driver.ledger;

        let trace = GreenTrace::read(&export, (first, last)).unwrap();
        let origin = Origin::Export(Box::new(basis()));
        let mut green = Green::new(origin, ledger.genesis().body(), &trace, (None, None)).unwrap();
        green.add_accounts(&opening, Some(ledger)).unwrap();
        let totals = &json!(green)["park"];

        let mut used = Use::default();
        let uses = GreenUse::of(
            &wattle_analysis::opening::Opening::read(&export).unwrap(),
            None,
            first,
            last,
        )
        .unwrap();
        uses.rows().for_each(|row| used += row.2);
        let mut carbon = Carbon::new(basis(), &uses, None, None).unwrap();
        carbon.add_accounts(&opening, Some(ledger)).unwrap();
        let import = json!(carbon)["grid_import_wh"]["value"].as_i64();

        let expected = json!({
            "generated_wh": totals["generated"], "consumed_wh": totals["used"],
            "green_wh": totals["green"], "exported_wh": totals["exported"],
            "reversed_wh": trace.over_issued_wh, "intervals": trace.intervals,
            "purchased_wh": used.taken, "purchased_co2_ug": used.taken * LOCATION_MG,
            "uncovered_wh": used.rest, "uncovered_co2_ug": used.rest * MARKET_MG,
            "estimated_lines": used.substituted,
            "grid_import_wh": import, "grid_co2_ug": import.map(|it| i128::from(it) * LOCATION_MG),
        });
        assert_has(
            &district.rows(&format!("months/month={month}/"))[0],
            expected,
        );
    }
}

#[test]
fn incremental_sync_at_every_seal_matches_a_full_replay_and_the_expected_totals() {
    for is_billing in [false, true] {
        let park = corrected(is_billing, 0);
        let full = District::of(&[&park]);
        let mut stepped = District::of(&[]);
        let id = stepped.list();
        let mut generated = BTreeMap::new();
        for ledger in park.seals().iter().chain([&park.driver.ledger]) {
            stepped.sync(&id, &park, ledger);
            if ledger.size() % 4 == 0 || ledger.state().clock().next_settlement == START.plus(8) {
                let july = &stepped.summary()["parks"][0]["months"]["2026-07"];
                generated
                    .entry(july["sums"]["generated_wh"].as_i64())
                    .or_insert(july["settlement"].clone());
            }
        }
        // The wrong reading is never published, because July is still open then.
        assert!(generated.keys().eq(&[None, Some(24_000)]), "{generated:?}");
        assert_eq!(stepped.summary(), full.summary());
        assert!(stepped.files() == full.files());
        // Three tenants and the battery purchase 5 kWh per interval, and the certificate covers
        // 0.4 kWh. The park's own factors of 0.5 and 0.6 kg/kWh do not count. The plant supplies
        // all of that, so the park imports nothing. A month's account counts the 8 kWh that the
        // battery kept as consumption, and not again when it returns them.
        let used = if is_billing { 24_000 } else { 16_000 };
        let july = json!({
            "settlement": "final", "generated_wh": 24_000, "consumed_wh": used,
            "green_wh": used, "exported_wh": 0, "purchased_wh": 20_000, "uncovered_wh": 19_600,
            "purchased_co2_ug": 11_474_000_000_i64, "uncovered_co2_ug": 11_948_160_000_i64,
            "lines": 16, "corrections": 1, "notes": i32::from(is_billing),
            "grid_import_wh": 0, "grid_co2_ug": 0, "grid_import_basis": "estimated",
            "reversed_wh": 0, "root": park.driver.ledger.root(),
        });
        let months = full.rows("months/");
        assert_has(&months[0], july);
        assert_has(
            &months[1],
            json!({
                "settlement": "final", "green_wh": 24_000 - used, "consumed_wh": 32_000 - used,
                "grid_co2_ug": 8_000 * LOCATION_MG,
            }),
        );
        assert_equals_carbon_reports(&park, &full);
        let closed = &full.rows("intervals/")[0];
        let seal = park
            .seals()
            .iter()
            .find(|it| it.state().runs.is_final(START.plus(3)))
            .unwrap();
        assert_has(
            closed,
            json!({"tree_size": seal.size(), "root": seal.root()}),
        );
    }
}

/// The note does not say whether its owner generated less or consumed more.
#[test]
fn correction_note_changes_green_energy_by_at_most_the_corrected_energy() {
    let park = corrected(true, -1_000);
    let full = District::of(&[&park]);
    let mut stepped = District::of(&[]);
    let id = stepped.list();
    for ledger in park.seals().iter().chain([&park.driver.ledger]) {
        stepped.sync(&id, &park, ledger);
    }
    assert_eq!(stepped.summary(), full.summary());
    assert!(stepped.files() == full.files());
    let months = full.rows("months/");
    let july = json!({
        "counted": true, "excluded": null, "withheld": null,
        "consumed_wh": 24_000, "generated_wh": 23_000, "green_wh": 23_000,
    });
    assert_has(&months[0], july);
    assert_has(&months[1], json!({"counted": true, "green_wh": 0}));
}

#[test]
fn the_status_of_a_large_roster_fits_a_screen_and_opens_with_the_findings() {
    let mut district = District::of(&[&Park::steady(1, &[1, 2, 3], 2_000)]);
    let mut unsynced = district.roster.parks[0].clone();
    district.edit(&unsynced.id, |it| it.conditions.push(Condition::NewVoters));
    for number in 1..15_000 {
        unsynced.id = format!("q{number}");
        district.roster.parks.insert(0, unsynced.clone());
    }
    let mut text = Vec::new();
    let summary = Summary::stored(&district.roster.parks, &district.store, false).unwrap();
    summary.write_brief(&mut text).unwrap();
    let text = String::from_utf8(text).unwrap();
    assert!(
        text.starts_with("1 of 15000 parks need attention"),
        "{text}"
    );
    assert!(
        text.lines().count() <= 24 && text.find("p0") < text.find("q1"),
        "{text}"
    );
}

#[test]
fn collector_fails_on_missing_ledger_entries_or_damaged_saved_state() {
    assert!(
        Collector::new()
            .finish(&Park::new(1, &[], &[1]).driver.ledger)
            .is_err()
    );
    assert!(Collector::resume(b"damaged").is_err());
}

#[test]
fn zero_carbon_indicators_use_only_the_registrars_latest_declarations() {
    use YearlyInput::{Certificates, GreenTrade, OtherEmissions, OtherEnergy};
    let declare = |input, quantity| Action::DeclareYearly {
        year: 2026,
        input,
        quantity,
        source: "SECRET".into(),
    };
    let mut park = Park::steady(1, &[1, 2, 3, 4], 5_000);
    for (input, quantity) in [
        (OtherEnergy, 1),
        (OtherEnergy, 4_304),
        (GreenTrade, 50_000),
        (Certificates, 2_000),
    ] {
        park.office(declare(input, quantity));
    }
    park.sign(TENANT + 1, declare(OtherEmissions, 7));
    let district = District::of(&[&park, &Park::steady(2, &[1, 2, 3], 2_000)]);
    assert_eq!(
        district.summary()["totals"]["2026"].get("zero_carbon"),
        None
    );
    let missing = json!({
        "electricity": "metered", "other_energy": "declared", "other_emissions": "missing",
        "carbon_per_energy": "missing_input", "co2_g": null,
    });
    assert_has(&district.rows("indicators/")[0], missing);

    park.office(declare(OtherEmissions, 750));
    district.sync("p0", &park, &park.driver.ledger);
    // Of 160 kWh, 8 + 50 + 2 are clean. The other 100 emit 83.25 kg.
    let terms = json!({"co2_g": 84_000, "clean_gce": 17_136, "energy_gce": 50_000});
    assert_has(
        &district.summary()["totals"]["2026"]["zero_carbon"],
        json!({"parks": 1, "terms": terms}),
    );
    assert_eq!(district.rows("indicators/")[0]["clean_share"], "incomplete");
}
