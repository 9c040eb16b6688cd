//! Tests the browser verifier natively, on scenarios that cover all kinds of rules.

use std::fs;
use std::path::Path;
use std::process::Command;

use wattle_formats::edition::EDITIONS;
use wattle_formats::hash::sha256;
use wattle_testnet::doctor::Files;
use wattle_testnet::scenario::play;
use wattle_verifier::Inspection;

use crate::wording;

const PASSED: &str = "class=\"verdict good\"";
const FAILED: &str = "class=\"verdict\"";
const PROOF: &str = "class=\"proof\"";

/// All internal links of a page.
fn links(page: &str) -> Vec<String> {
    let links = page.split("href=\"#").skip(1);
    let links = links.filter_map(|rest| rest.split('"').next());
    links.map(str::to_owned).collect()
}

fn inspection(files: Files, policy: &str) -> Inspection {
    let now = "2026-12-23 10:00 UTC";
    Inspection::of(Box::new(files), policy.as_bytes(), now, &mut |_| {})
}

#[test]
fn every_browser_verifier_link_in_a_valid_log_leads_to_an_entry() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios");
    let mut scenarios: Vec<_> = fs::read_dir(folder).unwrap().collect();
    scenarios.sort_by_key(|file| file.as_ref().unwrap().path());
    for file in scenarios.into_iter().step_by(9) {
        let path = file.unwrap().path();
        let (_, mut park) = play(&fs::read_to_string(&path).unwrap()).unwrap();
        let recording = park.recording();
        let policy = recording.genesis().policy().to_string();
        let inspection = inspection(Files(recording.files()), &policy);
        let first = inspection.page("");
        assert!(first.contains(PASSED), "{}: {first}", path.display());
        assert!(inspection.report().starts_with("<!doctype html>"));
        let size = recording.leaves().len() as u64;
        for entry in (0..size).step_by(7) {
            let page = inspection.page(&format!("entry/{entry}"));
            assert!(page.contains(PROOF), "{page}");
            for link in links(&page).iter().filter(|link| !link.is_empty()) {
                let page = inspection.page(link);
                let is_there = page.contains("#entry/") || page.contains(PROOF);
                assert!(is_there, "{}, entry {entry}: {link}", path.display());
            }
        }
    }
}

#[test]
fn browser_verifier_never_passes_a_forged_or_empty_export_or_an_invalid_policy() {
    let park = wattle_testnet::scenario::play;
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios");
    let first = fs::read_dir(folder).unwrap().next().unwrap().unwrap();
    let (_, mut park) = park(&fs::read_to_string(first.path()).unwrap()).unwrap();
    let recording = park.recording();
    let policy = recording.genesis().policy().to_string();
    let mut files = recording.files();
    let (_, bundle) = files
        .iter_mut()
        .find(|(path, _)| path.starts_with("tile/entries/"))
        .unwrap();
    let last = bundle.len() - 1;
    bundle[last] ^= 1;
    let forged = inspection(Files(files), &policy);
    for address in [
        "",
        "entry/1",
        "entry/x",
        "entries",
        "seals",
        "participant/1",
    ] {
        let page = forged.page(address);
        assert!(
            page.contains(FAILED) && !page.contains(PASSED) && !page.contains(PROOF),
            "{page}"
        );
    }
    let none = inspection(Files(recording.files()), "no policy").page("");
    assert!(!none.contains(PASSED), "{none}");
    wording::check(
        none.split_once(FAILED)
            .unwrap()
            .1
            .split('<')
            .next()
            .unwrap(),
    );
    let empty = inspection(Files(Default::default()), &policy).page("");
    assert!(!empty.contains(PASSED), "{empty}");
}

/// The browser tests compare its results with the CLI's. This finds a forgotten edition sooner.
#[test]
fn committed_webassembly_verifier_is_built_for_the_current_edition() {
    let inputs = include_str!("../../cli/verifier/inputs");
    let edition = format!("edition {}", EDITIONS.newest());
    assert!(
        inputs.lines().any(|line| line == edition),
        "the browser verifier is stale; run cli/verifier/make"
    );
    for required in [
        "verifier.wasm.gz",
        "signer.wasm",
        "ledger/state/src/lib.rs",
        "package ed25519-dalek",
    ] {
        assert!(inputs.contains(required), "{required} is not listed");
    }
    assert!(
        !inputs.contains(".po "),
        "rewording must not change the WebAssembly file"
    );
}

#[test]
fn a_verifier_whose_sources_or_packages_changed_cannot_be_released() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let copy = tempfile::tempdir().unwrap();
    let write = |path: &str, text: &str| fs::write(copy.path().join(path), text).unwrap();
    for script in ["cli/verifier/check-inputs", "packaging/release"] {
        fs::create_dir_all(copy.path().join(script).parent().unwrap()).unwrap();
        fs::copy(root.join(script), copy.path().join(script)).unwrap();
    }
    let hash = sha256(&[b"// A comment."]);
    write(
        "cli/verifier/inputs",
        &format!("edition 6\nfile lib.rs {hash}\npackage sha2 0.11.0\n"),
    );
    let is_stale = |script: &str, (source, version): (&str, &str)| {
        write("lib.rs", source);
        write(
            "Cargo.lock",
            &format!("name = \"sha2\"\nversion = \"{version}\"\n"),
        );
        let mut command = Command::new("bash");
        command.arg(copy.path().join(script)).arg(copy.path());
        let done = command.output().unwrap();
        let is_stale = String::from_utf8_lossy(&done.stderr).contains("verifier is stale");
        assert_eq!(done.status.success(), !is_stale, "{done:?}");
        is_stale
    };
    assert!(!is_stale(
        "cli/verifier/check-inputs",
        ("// A comment.", "0.11.0")
    ));
    assert!(is_stale("packaging/release", ("// Reworded.", "0.11.0")));
    assert!(is_stale("packaging/release", ("// A comment.", "0.11.1")));
}
