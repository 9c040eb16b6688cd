//! The verifier of the browser, without a browser: on parks in which all kinds of rules work.

use std::fs;
use std::path::Path;

use wattle_formats::hash::sha256;
use wattle_testnet::doctor::Files;
use wattle_testnet::scenario::play;
use wattle_verifier::Inspection;

use crate::wording;

const PASSED: &str = "class=\"verdict good\"";
const FAILED: &str = "class=\"verdict\"";
const PROOF: &str = "class=\"proof\"";

/// All addresses that a page leads to.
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
fn every_link_of_an_honest_log_leads_to_an_entry() {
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
fn what_cannot_be_verified_is_said_and_never_holds() {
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

/// `inputs` lists every file that the compiler read and every package version. A new source file or
/// dependency changes one of the listed files.
#[test]
fn the_committed_webassembly_was_built_from_the_current_sources() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let inputs = fs::read_to_string(root.join("cli/verifier/inputs")).unwrap();
    let lock = fs::read_to_string(root.join("Cargo.lock")).unwrap();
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
    let is_current = |line: &str| match line.split(' ').collect::<Vec<_>>()[..] {
        ["file", path, hash] => {
            fs::read(root.join(path)).is_ok_and(|bytes| sha256(&[&bytes]).to_string() == hash)
        }
        ["package", name, version] => {
            lock.contains(&format!("name = {name:?}\nversion = {version:?}"))
        }
        _ => false,
    };
    let changed: Vec<&str> = inputs.lines().filter(|line| !is_current(line)).collect();
    assert!(
        changed.is_empty(),
        "the browser verifier is stale; run cli/verifier/make. Changed: {changed:#?}"
    );
}
