//! What operators and treasurers type, through the real binaries and a park of three nodes.

use std::process::Output;

use serde_json::Value;
use wattle_client::keyfile;
use wattle_formats::keys::SigningKey;
use wattle_testnet::keyring::Signer;

use crate::small_park::{SmallPark, passed_checks};
use crate::wording;

/// Asserts the exit code, and returns standard output and standard error.
#[track_caller]
fn assert_exit(output: &Output, code: i32) -> (String, String) {
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
    let told = text(&output.stdout);
    let errors = text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{told}{errors}");
    (told, errors)
}

#[test]
fn operator_records_payments_sets_tariffs_and_diagnoses_a_park_from_the_cli() {
    let small = SmallPark::legacy(3, 41);
    for (name, signer) in [
        ("registrar.pem", Signer::Registrar),
        ("treasurer.pem", Signer::Treasurer),
    ] {
        let seed = small.keyring.seed(&signer);
        keyfile::write(&small.folder.path().join(name), &seed, None).unwrap();
    }
    money_goes_where_it_says(&small);
    holidays_have_prices_of_their_own(&small);
    lists_fit_a_terminal(&small);
    let doctor = || String::from_utf8(small.run("none", "doctor --json").stdout).unwrap();
    let checks: Vec<Value> = serde_json::from_str(&doctor()).unwrap();
    let setup = checks.iter().find(|check| {
        check["problems"][0]["mend"]
            .to_string()
            .contains("wattle registrar start")
    });
    park_is_started_once(&small);
    table_is_registered_once(&small);
    doctor_finds_a_node_that_is_down(&small, setup.unwrap()["name"].as_str().unwrap());
    small.park.stop().unwrap();
}

fn money_goes_where_it_says(small: &SmallPark) {
    let registrar = |line: &str| assert_exit(&small.run("registrar.pem", line), 0);
    let treasurer = |line: &str, code| assert_exit(&small.run("treasurer.pem", line), code);
    registrar("registrar participant --id 117 118");
    registrar("registrar participant --id 118 117");
    let deposit = "treasurer deposit --amount 500 --reference ICBC-0002 --participant";
    let (_, error) = treasurer(&format!("{deposit} 117"), 2);
    assert!(error.contains("#117") && error.contains("#118"), "{error}");

    let (told, _) = treasurer(&format!("{deposit} #117"), 0);
    assert!(told.contains("118 (#117)"), "{told}");
    let (_, error) = treasurer(&format!("{deposit} #118"), 2);
    assert!(error.contains(" 500"), "{error}");
    wording::check(&error);
    assert!(
        error.contains("118 (#117)") && error.contains("--again"),
        "{error}"
    );

    let (json, _) = treasurer(&format!("{deposit} #117 --again --json"), 0);
    let moved: Value = serde_json::from_str(&json).unwrap();
    assert_eq!(moved["participant"]["id"], 117);
    assert_eq!(moved["participant"]["name"], "118");
    assert!(moved["leaf"].is_u64(), "{moved}");
    let long = format!("{deposit} #117 --reference {}", "x".repeat(60_000));
    let (_, error) = treasurer(&long.replacen("--reference ICBC-0002", "", 1), 2);
    wording::check(&error);
    let back = "treasurer withdraw --amount 500 --reference ICBC-0002 --participant #117";
    treasurer(back, 0);
    let (balance, _) = treasurer("balance --participant #117", 0);
    assert!(balance.contains("balance: 500.00 CNY\n"), "{balance}");
}

fn table_is_registered_once(small: &SmallPark) {
    let key = |seed: u8| SigningKey::from_seed(&[seed; 32]).public();
    let table = format!(
        "participant,key,building,connection,meter,meter key,rated\n\
         上海第一冷库有限公司宝山分公司与仓储物流中心,{},9,1MW,load,{},1MW\n",
        key(201),
        key(202)
    );
    let file = small.folder.path().join("tenants.csv");
    std::fs::write(&file, table).unwrap();
    let import = format!("registrar import {} --json", file.display());
    let mut counts = Vec::new();
    for flags in [" --dry-run", "", ""] {
        let output = small.run("registrar.pem", &format!("{import}{flags}"));
        let report: Value = serde_json::from_str(&assert_exit(&output, 0).0).unwrap();
        let items = report["items"].as_array().unwrap().len();
        counts.push((items, report["known"].as_u64().unwrap()));
    }
    assert_eq!(counts, [(4, 0), (4, 0), (0, 4)]);
}

fn holidays_have_prices_of_their_own(small: &SmallPark) {
    let registrar = |line: &str| assert_exit(&small.run("registrar.pem", line), 0);
    let file = small.folder.path().join("calendar.toml");
    let days = "[2100]\nsource = \"a notice\"\nholidays = [\"01-01..01-03\"]\n";
    std::fs::write(&file, days).unwrap();
    let (_, told) = registrar(&format!(
        "registrar calendar 2100 --file {}",
        file.display()
    ));
    wording::assert_values(&told, "3 2100");
    assert!(told.contains("a notice"), "{told}");

    let tariff = "registrar tariff set 7 --published shanghai-2026-10/10kV";
    let (_, error) = assert_exit(&small.run("registrar.pem", tariff), 2);
    assert!(error.contains("--export-above-retail"), "{error}");
    let (_, told) = registrar(&format!("{tariff} --export-above-retail"));
    assert!(told.contains("上海市2026年10月"), "{told}");
    let (told, _) = registrar("park list tariffs");
    wording::check_with(wording::lines_with(&told, "0.173107")[0], "0.173107");
}

fn lists_fit_a_terminal(small: &SmallPark) {
    for (what, word) in [
        ("", "participants"),
        ("participants", "rolling-mill"),
        ("points", "rolling-mill (#1)"),
        ("meters", "generation"),
        ("keys", "treasurer"),
        ("tariffs", "0.173107"),
        ("pool", "rolling-mill"),
    ] {
        let (told, _) = assert_exit(&small.run("registrar.pem", &format!("park list {what}")), 0);
        assert!(told.contains(word), "{what}: {told}");
        if ["tariffs", "pool"].contains(&what) {
            wording::check(&told.lines().take(2).collect::<Vec<_>>().join("\n\n"));
        }
        let widest = told.lines().map(|line| line.chars().count()).max();
        assert!(widest <= Some(100), "{what}: {told}");
        let (json, _) = assert_exit(
            &small.run("registrar.pem", &format!("park list {what} --json")),
            0,
        );
        let value: Value = serde_json::from_str(&json).unwrap();
        assert!(value["log"]["committed"].is_u64(), "{what}: {value}");
    }
    let (own, _) = assert_exit(
        &small.run(
            "registrar.pem",
            "park list points --participant rolling-mill",
        ),
        0,
    );
    assert!(
        own.contains("rolling-mill") && !own.contains("offices"),
        "{own}"
    );
}

fn park_is_started_once(small: &SmallPark) {
    let start = |flags: &str| {
        let line = format!("registrar start --json {flags}");
        let (json, _) = assert_exit(&small.run("registrar.pem", &line), 0);
        let steps: Vec<Value> = serde_json::from_str(&json).unwrap();
        let what = |step: usize| steps[step]["what"].as_str().unwrap();
        wording::assert_values(what(0), "final-runs");
        wording::assert_values(what(1), "fairness");
        wording::check(what(2));
        wording::assert_values(what(steps.len() - 1), "month-close");
        let signed = steps.iter().filter(|step| step["outcome"].is_object());
        (signed.count(), steps)
    };
    let missing = |steps: &[Value]| steps.iter().filter(|step| step["from"].is_u64()).count();
    let (signed, planned) = start("--dry-run");
    assert!(signed == 0 && missing(&planned) > 0, "{planned:?}");
    assert_eq!(start("").0, missing(&planned));
    let (signed, steps) = start("");
    assert_eq!((signed, missing(&steps)), (0, 0), "{steps:?}");
}

fn doctor_finds_a_node_that_is_down(small: &SmallPark, setup_check: &str) {
    small.park.nodes()[2].kill().unwrap();
    let urls: Vec<String> = small
        .park
        .nodes()
        .iter()
        .map(|node| node.url().to_owned())
        .collect();
    let line = format!("doctor --url {} --url {}", urls[1], urls[2]);
    let (told, error) = assert_exit(&small.run("none", &line), 1);
    let told = wording::unwrapped_rows(&told);
    let lines = wording::lines_with(&told, "PROBLEM answer");
    assert_eq!(lines.len(), 1, "{told}");
    let (cause, consequences) = lines[0].split_once(" - ").unwrap();
    wording::check_with(cause, "3");
    assert!(consequences.contains("sealing has stalled"), "{told}");
    assert!(told.contains("wattle node remove 3"), "{told}");
    wording::check(&error);
    let (json, _) = assert_exit(&small.run("none", &format!("{line} --json")), 1);
    assert!(
        passed_checks(&json).iter().any(|name| name == setup_check),
        "{json}"
    );
}
