//! `verify`: valid exports pass, and others exit with 5 and name the failure.

use std::fs;
use std::path::Path;

use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::log::policy::Policy;
use wattle_verify::directory::Directory;
use wattle_verify::verify as verify_export;

use super::parks::Park;
use super::program::{CommandOutput, wattle};
use crate::wording;

const CLAIMS: [&str; 14] = [
    "form",
    "bytes to root",
    "tiles",
    "log signatures",
    "quorum",
    "author signatures",
    "sequences",
    "key validity",
    "replay",
    "trades",
    "settlement",
    "journal",
    "energy balance",
    "certificates",
];

fn verify(park: &Park, export: &Path, extra: &[&str]) -> CommandOutput {
    verify_by(park, export, &park.path("park/policy"), extra)
}

fn verify_by(park: &Park, export: &Path, policy: &Path, extra: &[&str]) -> CommandOutput {
    let words = [
        "verify",
        export.to_str().unwrap(),
        "--policy",
        policy.to_str().unwrap(),
        "--verbose",
    ];
    let words: Vec<&str> = words.iter().chain(extra).copied().collect();
    wattle(&park.path("unused"), &words)
}

#[test]
fn valid_export_passes_every_verification_check() {
    let park = Park::founded();
    let export = park.export("export");
    fs::write(export.join("note-to-self"), "hello").unwrap();
    let ended = verify(&park, &export, &[]).succeeded();
    for claim in CLAIMS {
        ended.claim(claim, "ok");
    }
    assert!(ended.stdout.contains(&park.genesis.origin()), "{ended:?}");
    wording::check_with(wording::paragraph_with(&ended.stdout, "note-to-self"), "1");
    let kept = fs::read_dir(park.path("unused")).unwrap();
    let kept = Vec::from_iter(kept.map(|entry| entry.unwrap().file_name()));
    assert_eq!(kept, ["verified"], "verification is offline");

    let claims = verify(&park, &export, &["--json"]).succeeded().json();
    let claims = claims.as_array().unwrap();
    let verdict = &claims[CLAIMS.len()];
    assert_eq!(claims.len(), CLAIMS.len() + 1);
    assert_eq!(
        (&verdict["claim"], &verdict["status"]),
        (&"verdict".into(), &"ok".into())
    );
    assert_eq!(verdict["log"], park.genesis.origin());
    for (finding, name) in claims.iter().zip(CLAIMS) {
        let expected = serde_json::json!(
            {"claim": name, "status": "ok", "entry": null, "reason": ""}
        );
        assert_eq!(*finding, expected);
    }
}

/// Writes an export with one altered settlement amount, but valid hashes and signatures.
fn forged(folder: &Path) -> (super::day::Day, u64) {
    let day = super::day::Day::closed();
    let mut leaves = day.leaves.clone();
    let changed = leaves.iter().enumerate().find_map(|(index, leaf)| {
        let mut entry = Entry::decode(leaf).unwrap();
        let Entry::Derived { fact, .. } = &mut entry else {
            return None;
        };
        let Fact::PointSettled { line, .. } = fact else {
            return None;
        };
        line.credit.0 = line.credit.0 / 10 * 9;
        Some((index, entry.encode()))
    });
    let (index, leaf) = changed.unwrap();
    leaves[index] = leaf;
    day.write(&leaves, &folder.join("forged"));
    day.write(&day.leaves, &folder.join("export"));
    fs::write(folder.join("policy"), day.genesis.policy().to_string()).unwrap();
    (day, index as u64)
}

#[test]
fn forged_amount_is_reported_with_its_entry_and_correct_value() {
    let folder = tempfile::tempdir().unwrap();
    let (day, index) = forged(folder.path());
    let path = |name: &str| {
        folder
            .path()
            .join(name)
            .into_os_string()
            .into_string()
            .unwrap()
    };
    let forged = path("forged");
    let policy = path("policy");
    let report = path("report.html");
    let words = ["verify", &forged, "--policy", &policy, "--report", &report];
    let ended = wattle(folder.path(), &words).assert_error_snapshot(5);
    let finding = wording::paragraph_with(&ended.stdout, "wattle statement explain --export");
    let Ok(Entry::Derived {
        fact: Fact::PointSettled { line, .. },
        ..
    }) = Entry::decode(&day.leaves[index as usize])
    else {
        panic!("entry {index} settles no point")
    };
    let [correct, recorded] = [line.credit.0, line.credit.0 / 10 * 9].map(|nano| nano as f64 / 1e9);
    let page = fs::read_to_string(&report).unwrap();
    for text in [finding, &page] {
        wording::assert_values(text, &index.to_string());
        let numbers = text
            .split([' ', '\n', ','])
            .filter_map(|word| word.parse().ok());
        let numbers: Vec<f64> = numbers.collect();
        assert!(
            numbers.contains(&correct) && numbers.contains(&recorded),
            "{text}"
        );
    }
    wording::check(finding);
    wording::check(wording::first_paragraph(&ended.stdout));
    assert!(!page.contains("<script"), "{page}");
    wording::check(wording::lines_with(&page.replace('<', "\n"), "class verdict")[0]);

    // Totals are shown only for an export that verifies.
    let details = |export: &str| {
        let words = ["verify", export, "--policy", &policy, "--verbose"];
        wattle(folder.path(), &words)
    };
    let honest = details(&path("export")).succeeded();
    let total = wording::lines_with(&honest.stdout, "Energy cost")[0]
        .rsplit(' ')
        .nth(1)
        .unwrap();
    assert!(
        !details(&forged).stdout.contains(total) && !page.contains(total),
        "{total}: {page}"
    );
}

#[test]
fn verification_report_is_available_in_chinese() {
    let folder = tempfile::tempdir().unwrap();
    forged(folder.path());
    let path = |name: &str| {
        folder
            .path()
            .join(name)
            .into_os_string()
            .into_string()
            .unwrap()
    };
    let export = path("export");
    let policy = path("policy");
    let report = path("report.html");
    let words = [
        "--lang", "zh", "verify", &export, "--policy", &policy, "--month", "2026-07", "--report",
        &report,
    ];
    let ended = wattle(folder.path(), &words).succeeded();
    let verdict = wording::first_paragraph(&ended.stdout);
    assert!(!verdict.is_ascii(), "{verdict}");
    wording::check(verdict);
    let page = fs::read_to_string(&report).unwrap();
    for part in ["lang=\"zh-CN\"", "元", "--month 2026-07"] {
        assert!(page.contains(part), "no {part:?} in {page}");
    }
    let elements = page.replace('<', "\n<");
    let labels = elements
        .lines()
        .filter(|it| it.starts_with("<title>") || it.starts_with("<th "));
    let labels: Vec<&str> = labels.map(|it| it.split_once('>').unwrap().1).collect();
    assert!(labels.iter().all(|label| !label.is_ascii()), "{labels:?}");
    wording::check(&labels.join(" | "));
    let words = ["verify", &export, "--policy", &policy, "--month", "2026-06"];
    wattle(folder.path(), &words).assert_error_snapshot(5);
}

#[test]
fn truncated_export_fails_verification_and_reports_the_missing_part() {
    let park = Park::founded();
    let export = park.export("export");
    let bundle = export.join("tile/entries/000.p/4");
    let bytes = fs::read(&bundle).unwrap();
    fs::write(&bundle, &bytes[..bytes.len() - 1]).unwrap();
    let ended = verify(&park, &export, &[]).assert_error_snapshot(5);
    ended.claim("form", "FAILED");
    ended.claim("settlement", "not checked");

    fs::remove_file(&bundle).unwrap();
    let ended = verify(&park, &export, &["--json"]).assert_error_snapshot(5);
    let statuses: Vec<String> = ended
        .json()
        .as_array()
        .unwrap()
        .iter()
        .map(|finding| finding["status"].as_str().unwrap().to_owned())
        .collect();
    assert_eq!(statuses[0], "FAILED", "{statuses:?}");
    assert!(statuses.contains(&"not checked".to_owned()), "{statuses:?}");

    fs::remove_file(export.join("checkpoint")).unwrap();
    verify(&park, &export, &[]).reported_with(5, "checkpoint");
}

#[test]
fn export_of_another_park_fails_verification() {
    let park = Park::founded();
    let other = Park::founded();
    let export = park.export("export");
    let policy = other.path("park/policy");
    let ended = verify_by(&park, &export, &policy, &[]).assert_error_snapshot(5);
    ended.claim("quorum", "FAILED");
}

#[test]
fn missing_or_invalid_input_files_are_named_in_the_error() {
    let park = Park::founded();
    let export = park.export("export");
    verify_by(&park, &export, &park.path("park/genesis"), &[]).failed(1, "park/genesis");
    verify_by(&park, &export, &park.path("nothing"), &[]).assert_error_snapshot(1);
    verify(&park, &park.path("nothing"), &[]).assert_error_snapshot(1);
    let words = ["log", "policy", "--genesis"];
    let policy = park.path("park/policy");
    let words: Vec<&str> = words.into_iter().chain(policy.to_str()).collect();
    wattle(&park.path("unused"), &words).assert_error_snapshot(1);
}

#[test]
fn export_with_a_month_close_and_adjustments_verifies() {
    let day = super::day::Day::closed();
    let folder = tempfile::tempdir().unwrap();
    day.write(&day.leaves, folder.path());
    let policy = Policy::parse(&day.genesis.policy().to_string()).unwrap();
    let report = verify_export(&Directory::new(folder.path()), &policy, &mut |_| {});
    assert!(report.is_ok());
    assert_eq!(report.summary.closed_months, [(2026, 7)]);
    assert!(
        report.summary.adjusted.len() > 20,
        "{:?}",
        report.summary.adjusted
    );
}
