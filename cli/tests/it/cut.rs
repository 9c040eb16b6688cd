//! `log cut`, and `verify` on cut exports or from a resume file.

use std::fs;
use std::path::{Path, PathBuf};

use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;

use super::day::Day;
use super::program::{CommandOutput, wattle};
use crate::wording;

/// A closed month's export, and a shorter one of the same log that ends with a seal.
struct Fixture {
    folder: tempfile::TempDir,
    day: Day,
    /// The number of entries in the shorter one.
    seal: usize,
}

impl Fixture {
    fn prepare() -> Fixture {
        let day = Day::closed();
        let is_seal = |leaf: &Vec<u8>| matches!(Entry::decode(leaf), Ok(Entry::Seal { .. }));
        let half = day.leaves.len() / 2;
        let seal = 1 + day.leaves[..half].iter().rposition(is_seal).unwrap();
        assert!(seal > 512, "{seal}");
        let folder = tempfile::tempdir().unwrap();
        day.write(&day.leaves, &folder.path().join("export"));
        day.write(&day.leaves[..seal], &folder.path().join("earlier"));
        let policy = day.genesis.policy().to_string();
        fs::write(folder.path().join("policy"), policy).unwrap();
        Fixture { folder, day, seal }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn run(&self, command: &str, export: &str, words: &[&str]) -> CommandOutput {
        let export = self.path(export);
        let policy = self.path("policy");
        let mut all = Vec::from_iter(command.split(' '));
        all.extend([text(&export), "--policy", text(&policy)]);
        all.extend(words);
        all.push("--verbose");
        wattle(&self.path("unused"), &all)
    }
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

#[test]
fn partial_export_verifies_and_is_checked_against_an_earlier_checkpoint() {
    let desk = Fixture::prepare();
    let part = desk.path("part");
    let seal = desk.seal.to_string();
    let after = (desk.seal + 1).to_string();
    let words = ["--after", &after, "--out", text(&part)];
    let made = desk.run("log cut", "export", &words).succeeded();
    wording::assert_values(&made.stdout, &format!("{seal} {}", desk.day.leaves.len()));
    desk.run("log cut", "export", &words)
        .assert_error_snapshot(1);

    let ended = desk.run("verify", "part", &[]).succeeded();
    wording::check_with(ended.claim("history", "not checked"), "0");
    wording::assert_values(
        wording::paragraph_with(&ended.stdout, &desk.day.genesis.origin()),
        &seal,
    );
    ended.claim("replay", "ok");

    let kept = desk.path("earlier/checkpoint");
    let ended = desk
        .run("verify", "part", &["--earlier", text(&kept)])
        .succeeded();
    wording::check(ended.claim("history", "ok"));
    let mut forked = desk.day.leaves[..desk.seal].to_vec();
    forked.swap(1, 2);
    desk.day.write(&forked, &desk.path("forked"));
    let other = desk.path("forked/checkpoint");
    let ended = desk.run("verify", "part", &["--earlier", text(&other)]);
    let ended = ended.failed(5, "history");
    ended.claim("history", "FAILED");

    // A command that needs the whole log rejects the cut.
    let export = text(&part).to_owned();
    let policy = desk.path("policy");
    let words = ["what-if", "--export", &export, "--policy", text(&policy)];
    wattle(&desk.path("unused"), &words).assert_error_snapshot(1);

    // One altered byte in the opening state fails the verification.
    let state = part.join("state/00000");
    let mut bytes = fs::read(&state).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(&state, bytes).unwrap();
    let ended = desk.run("verify", "part", &[]).assert_error_snapshot(5);
    ended.claim("form", "FAILED");
    ended.claim("settlement", "not checked");
}

#[test]
fn export_cut_by_month_ends_at_the_month_close_checkpoint() {
    let desk = Fixture::prepare();
    let entries = || {
        desk.day
            .leaves
            .iter()
            .map(|leaf| Entry::decode(leaf).unwrap())
    };
    let is_close = |entry: Entry| {
        let Entry::Derived { fact, .. } = entry else {
            return false;
        };
        matches!(fact, Fact::MonthClosed { .. })
    };
    let close = entries().position(is_close).unwrap();
    let mut after = entries().skip(close);
    let seal = after.position(|entry| matches!(entry, Entry::Seal { .. }));
    let size = close + seal.unwrap() + 1;
    // Add the closing checkpoint, as nodes retain it and exports include it.
    desk.day
        .write(&desk.day.leaves[..size], &desk.path("closing"));
    fs::create_dir(desk.path("export/checkpoints")).unwrap();
    let kept = desk.path(&format!("export/checkpoints/{size}"));
    let note = fs::read(desk.path("closing/checkpoint")).unwrap();
    for place in (0..note.len()).step_by(note.len() / 9) {
        let mut changed = note.clone();
        changed[place] ^= 1;
        fs::write(&kept, changed).unwrap();
        let output = desk.run("verify", "export", &[]);
        let named = format!("checkpoints/{size}");
        assert!(
            output.stdout.contains("Ledger intact: cannot tell"),
            "{place}"
        );
        assert!(output.stdout.contains(&named), "{place}");
    }
    fs::write(kept, note).unwrap();

    let part = desk.path("july");
    let words = ["--month", "2026-07", "--out", text(&part), "--json"];
    let made = desk.run("log cut", "export", &words).succeeded().json();
    // The park was founded the evening before.
    assert_eq!(made["from"], 0);
    assert_eq!(made["size"], size);
    let ended = desk.run("verify", "july", &["--month", "2026-07"]);
    ended.succeeded();

    let none = desk.path("august");
    let words = ["--month", "2026-08", "--out", text(&none)];
    desk.run("log cut", "export", &words)
        .assert_error_snapshot(1);
    desk.run("log cut", "export", &["--out", text(&none)])
        .failed(2, "--month");
    fs::remove_dir_all(desk.path("closing")).unwrap();
    // No cut is written from an export that fails verification.
    let tile = desk.path("export/tile/0/000");
    let mut bytes = fs::read(&tile).unwrap();
    bytes[700] ^= 1;
    fs::write(&tile, bytes).unwrap();
    let none = desk.path("none");
    let words = ["--after", "600", "--out", text(&none)];
    desk.run("log cut", "export", &words)
        .assert_error_snapshot(5);
    fs::remove_dir_all(desk.path("unused")).unwrap();
    let left: Vec<_> = fs::read_dir(desk.folder.path()).unwrap().collect();
    assert_eq!(left.len(), 4, "{left:?}");
}

#[test]
fn verification_resumes_where_the_last_one_ended() {
    let desk = Fixture::prepare();
    let kept = desk.path("kept");
    let resume = ["--resume", text(&kept)];
    let first = desk.run("verify", "earlier", &resume).succeeded();
    assert!(!first.stdout.contains("\nhistory  "), "{first:?}");
    let before = fs::read(&kept).unwrap();

    // Verified leaves are not read again, so their bundles can be missing.
    for bundle in 0..desk.seal / 256 {
        fs::remove_file(desk.path(&format!("export/tile/entries/{bundle:03}"))).unwrap();
    }
    let second = desk.run("verify", "export", &resume).succeeded();
    wording::check(second.claim("history", "ok"));
    let log = wording::paragraph_with(&second.stdout, &desk.day.genesis.origin());
    wording::assert_values(log, &desk.seal.to_string());
    let after = fs::read(&kept).unwrap();
    assert_ne!(before, after);

    // An older copy and another park's log both fail, and leave the resume file unchanged.
    let older = desk.run("verify", "earlier", &resume).failed(5, "history");
    wording::check(older.claim("history", ""));
    let strange = super::parks::Park::founded();
    let export = strange.export("export");
    let policy = strange.path("park/policy");
    let words = [
        "verify",
        text(&export),
        "--policy",
        text(&policy),
        resume[0],
        resume[1],
        "--verbose",
    ];
    let other = wattle(&desk.path("unused"), &words).failed(5, "history");
    wording::check(other.claim("history", ""));
    assert_eq!(fs::read(&kept).unwrap(), after);

    // A fork of the same log, with different early entries.
    let mut leaves = desk.day.leaves.clone();
    leaves.swap(1, 2);
    desk.day.write(&leaves, &desk.path("forked"));
    let forked = desk
        .run("verify", "forked", &resume)
        .assert_error_snapshot(5);
    forked.claim("history", "FAILED");

    fs::write(&kept, b"something else").unwrap();
    desk.run("verify", "earlier", &resume)
        .assert_error_snapshot(1);
}

#[test]
fn reports_resume_a_verification_and_detect_altered_earlier_entries() {
    let desk = Fixture::prepare();
    let kept = desk.path("kept");
    let policy = desk.path("policy");
    let carbon = |export: &str| {
        let export = desk.path(export);
        let words = [
            "carbon",
            "report",
            "--export",
            text(&export),
            "--policy",
            text(&policy),
        ];
        let resume = ["--resume", text(&kept)];
        wattle(&desk.path("unused"), &[&words[..], &resume[..]].concat())
    };
    let first = carbon("export").succeeded();
    assert!(kept.is_file());
    assert_eq!(carbon("export").succeeded().stdout, first.stdout);
    // Alter an entry that the resumed replay does not read again.
    let bundle = desk.path("export/tile/entries/000");
    let mut bytes = fs::read(&bundle).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(&bundle, bytes).unwrap();
    carbon("export").assert_error_snapshot(5);
}

#[test]
fn log_compare_detects_an_altered_entry_even_if_the_hash_tiles_are_unchanged() {
    let desk = Fixture::prepare();
    desk.day.write(&desk.day.leaves, &desk.path("copy"));
    let compare = || {
        let one = desk.path("export");
        let other = desk.path("copy");
        let words = ["log", "compare", text(&one), text(&other)];
        wattle(&desk.path("unused"), &words)
    };
    wording::check(&compare().succeeded().stdout);
    let bundle = desk.path("copy/tile/entries/001");
    let mut bytes = fs::read(&bundle).unwrap();
    let last = bytes.len() - 1;
    bytes[last] ^= 1;
    fs::write(&bundle, bytes).unwrap();
    compare().reported_with(5, "511");
}

#[test]
fn a_saved_verdict_is_replaced_when_the_export_no_longer_verifies() {
    let desk = Fixture::prepare();
    let saved = desk.path("verdict.txt");
    let verify = |export: &str| {
        let [export, policy] = [export, "policy"].map(|it| desk.path(it));
        let words = [
            "--lang",
            "zh",
            "verify",
            text(&export),
            "--policy",
            text(&policy),
        ];
        wattle(
            &desk.path("unused"),
            &[&words[..], &["--out", text(&saved)]].concat(),
        )
    };
    verify("export").succeeded();
    assert!(
        fs::read_to_string(&saved)
            .unwrap()
            .starts_with("账本是否完好：是")
    );

    let mut leaves = desk.day.leaves.clone();
    leaves.swap(desk.seal / 2, desk.seal / 2 + 1);
    desk.day.write(&leaves, &desk.path("altered"));

    assert_eq!(verify("altered").code, 5);
    assert!(
        fs::read_to_string(&saved)
            .unwrap()
            .starts_with("账本是否完好：否")
    );
}
