//! `log compare` and `evidence verify`: what two files prove against each other, offline.

use std::fs;
use std::path::{Path, PathBuf};

use wattle_client::{Author, keyfile};
use wattle_formats::event::Action;
use wattle_formats::evidence::Evidence;
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{NodeId, ParticipantId, Role};
use wattle_market::interval::Timestamp;
use wattle_market::units::Money;

use super::parks::Park;
use super::program::{CommandOutput, wattle};
use crate::wording;

fn run(park: &Park, words: &[&str], files: &[&Path]) -> CommandOutput {
    let files = files.iter().map(|path| path.to_str().unwrap());
    let words: Vec<&str> = words.iter().copied().chain(files).collect();
    wattle(&park.path("unused"), &words)
}

fn compare(park: &Park, one: &Path, other: &Path) -> CommandOutput {
    let policy = park.path("park/policy");
    run(
        park,
        &["log", "compare", "--policy"],
        &[&policy, one, other],
    )
}

/// A checkpoint that the park's own node signed, but that does not match its log.
fn forged(park: &Park, size: u64) -> PathBuf {
    let path = park.path(&format!("forged-{size}"));
    fs::write(&path, park.signed(size, Hash([9; 32])).to_string()).unwrap();
    path
}

#[test]
fn exports_and_checkpoints_of_one_log_are_consistent() {
    let park = Park::founded();
    let one = park.export("one");
    let other = park.export("other");
    for other in [&other, &one.join("checkpoint")] {
        let ended = compare(&park, &one, other).succeeded();
        wording::check_with(&ended.stdout, "4");
    }
    let first = park.checkpoint_of_first(2);
    let smaller = park.path("smaller");
    fs::write(&smaller, first).unwrap();
    let ended = compare(&park, &smaller, &one).succeeded();
    wording::check_with(&ended.stdout, "4 2");
    let words = ["log", "compare", "--json"];
    let json = run(&park, &words, &[&one, &smaller]).succeeded().json();
    assert_eq!(json["agree"], true);

    // Two checkpoints alone do not show whether one continues the other.
    compare(&park, &smaller, &one.join("checkpoint")).assert_error_snapshot(1);
}

#[test]
fn a_contradicting_checkpoint_becomes_evidence_that_names_the_node() {
    let park = Park::founded();
    let export = park.export("export");
    for size in [2, 4] {
        let forged = forged(&park, size);
        let out = park.path(&format!("evidence-{size}"));
        let words = ["log", "compare", "--evidence"];
        let ended = run(&park, &words, &[&out, &export, &forged]);
        let ended = ended.assert_error_snapshot(5);
        wording::check_with(&ended.stdout, "1 --policy");

        let policy = park.path("park/policy");
        let words = ["evidence", "verify", "--policy"];
        let ended = run(&park, &words, &[&policy, &out]).succeeded();
        wording::check(&ended.stdout);
        assert!(!ended.stdout.contains("--policy"), "{ended:?}");
        let words = ["evidence", "verify", "--json"];
        let json = run(&park, &words, &[&out]).succeeded().json();
        assert_eq!(json["kind"], "heads");
        assert_eq!(json["pinned"], false);
        assert_eq!(json["convicted"][0]["node"], 1);
        assert_eq!(json["prefix"].is_null(), size == 4);

        let mut bytes = fs::read(&out).unwrap();
        let last = bytes.len() - 40;
        bytes[last] ^= 1;
        fs::write(&out, bytes).unwrap();
        run(&park, &["evidence", "verify"], &[&out]).failed(5, "");
    }
    let other = Park::founded();
    let policy = other.path("park/policy");
    let out = park.path("again");
    let words = ["log", "compare", "--evidence"];
    let checkpoint = export.join("checkpoint");
    let ended = run(&park, &words, &[&out, &forged(&park, 4), &checkpoint]);
    ended.assert_error_snapshot(1);
    let genesis = park.path("park/genesis");
    let words = ["log", "compare", "--evidence"];
    let files = [
        &*out,
        &forged(&park, 4),
        &checkpoint,
        Path::new("--genesis"),
        &genesis,
    ];
    run(&park, &words, &files).assert_error_snapshot(5);
    let words = ["evidence", "verify", "--policy"];
    run(&park, &words, &[&policy, &out]).assert_error_snapshot(5);
    let unsigned = park.path("park/policy");
    run(&park, &["evidence", "verify"], &[&unsigned]).assert_error_snapshot(5);
}

/// The first differing entry is found from the two exports' tiles.
#[test]
fn compare_finds_the_first_entry_where_exports_diverge() {
    let park = Park::founded();
    let one = park.export("one");
    let other = park.export_with("other", 2, b"another leaf");
    let out = park.path("evidence");
    let words = ["log", "compare", "--evidence"];
    let ended = run(&park, &words, &[&out, &one, &other]).assert_error_snapshot(5);
    wording::check_with(&ended.stdout, "2");
    let words = ["log", "compare", "--json"];
    let ended = run(&park, &words, &[&one, &other]).failed(5, "--evidence FILE");
    assert_eq!(ended.json()["first_difference"], 2);

    // A copy whose hashes are not its checkpoint's proves nothing.
    fs::copy(one.join("tile/0/000.p/4"), other.join("tile/0/000.p/4")).unwrap();
    compare(&park, &one, &other).assert_error_snapshot(5);
    let strange = Park::founded();
    compare(&park, &one, &strange.export("strange")).assert_error_snapshot(1);
    compare(&park, &one, &park.path("park")).assert_error_snapshot(1);
    compare(&strange, &one, &one).assert_error_snapshot(5);
}

/// Verification lists the evidence that a node recorded, and the extracted file verifies on its
/// own.
#[test]
fn recorded_evidence_is_listed_and_can_be_taken_out_of_an_export() {
    let park = Park::founded();
    let registrar = keyfile::read(&park.path("park/registrar.pem"), None).unwrap();
    let treasurer = keyfile::read(&park.path("park/treasurer.pem"), None).unwrap();
    let node = SigningKey::from_seed(&[30; 32]);
    let sign = |key: &SigningKey, sequence, action| {
        Author::new(park.genesis.park(), key.clone(), sequence).sign(action, Timestamp(0))
    };
    let limit = |yuan: i64| Action::SetCreditLimit {
        participant: ParticipantId(1),
        limit: Money(yuan * 1_000_000_000),
    };
    let one = sign(&treasurer, 5, limit(1));
    let other = sign(&treasurer, 5, limit(2));
    let evidence = Evidence::two_events(&park.genesis, Vec::new(), one, other).unwrap();
    let add = Action::AddKey {
        key: node.public(),
        role: Role::Node(NodeId(1)),
    };
    let file = evidence.bytes().to_vec();
    let events = [
        sign(&registrar, 1, add),
        sign(&node, 1, Action::RecordEvidence { file }),
    ];
    let events = events.map(|event| event.bytes().to_vec()).to_vec();
    let export = park.export_of("export", &park.leaves_of(events));
    let policy = park.path("park/policy");
    let page = park.path("report.html");
    let words = [
        "verify",
        "--json",
        "--report",
        page.to_str().unwrap(),
        "--policy",
    ];
    let verified = run(&park, &words, &[&policy, &export]).succeeded();
    let json = verified.json();
    let case = &json.as_array().unwrap().last().unwrap()["coverage"]["double_signing"][0];
    assert_eq!([&case["entry"], &case["sequence"]], [4, 5]);
    assert_eq!(case["key"], treasurer.public().to_string());
    assert!(
        std::fs::read_to_string(page)
            .unwrap()
            .contains(&treasurer.public().to_string())
    );
    let words = ["verify", "--verbose", "--policy"];
    let verified = run(&park, &words, &[&policy, &export]).succeeded();
    let key = treasurer.public().to_string();
    wording::check_with(
        wording::paragraph_with(&verified.stdout, &key),
        "4 treasurer 5",
    );

    // Extraction accepts the event's entry, or the derived entry that names the convicted key.
    for entry in ["3", "4"] {
        let out = park.path(&format!("out-{entry}"));
        let words = ["evidence", "extract", export.to_str().unwrap(), entry];
        run(&park, &[&words[..], &["--out"]].concat(), &[&out]).succeeded();
        assert_eq!(fs::read(&out).unwrap(), evidence.bytes());
        let words = ["evidence", "verify", "--policy"];
        let told = run(&park, &words, &[&policy, &out]).succeeded();
        wording::check_with(&told.stdout, &key);
    }
    let words = [
        "evidence",
        "extract",
        export.to_str().unwrap(),
        "2",
        "--out",
    ];
    run(&park, &words, &[&park.path("none")]).assert_error_snapshot(2);
}
