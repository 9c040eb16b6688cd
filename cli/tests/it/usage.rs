//! Usage errors, help and unreachable nodes.

use std::process::Stdio;

use super::program::{command, wattle};
use crate::closed_port;
use crate::wording;

#[test]
fn new_computer_is_welcomed_without_an_error_and_keeps_the_exit_code() {
    let folder = tempfile::tempdir().unwrap();
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_wattle"));
    let output = command
        .env_clear()
        .env("HOME", folder.path())
        .output()
        .unwrap();

    assert!(
        String::from_utf8(output.stdout)
            .unwrap()
            .contains("wattle setup")
    );
    assert_eq!(String::from_utf8(output.stderr).unwrap(), "");
    assert_eq!(output.status.code(), Some(2));
}

#[test]
fn invalid_arguments_are_a_usage_error_and_create_no_files() {
    let folder = tempfile::tempdir().unwrap();
    let data_dir = folder.path().join("data");
    let order = "buy --point 1 --at 2026-11-24T10:00 --price 0.65";
    let rows = [
        ("--frobnicate balance", "--frobnicate"),
        ("frobnicate", "frobnicate"),
        ("balance", ""),
        ("balance --url ftp://127.0.0.1:1", "ftp://127.0.0.1:1"),
        (&format!("{order} 1.0001kWh"), "1.0001kWh"),
        (
            &format!("{order} 99999999999999999999Wh"),
            "99999999999999999999Wh",
        ),
        (&format!("{order} -- -5kWh"), "-5kWh"),
        ("book --interval 2026-11-24T10:01", "2026-11-24T10:01"),
        ("key new --no-input", "--passphrase-file"),
        ("park init", "--node"),
    ];
    for (line, values) in rows {
        let words: Vec<&str> = line.split_whitespace().collect();
        wattle(&data_dir, &words).reported_with(2, values);
    }
    assert!(!data_dir.exists());
}

#[test]
fn help_at_every_level_goes_to_stdout_and_succeeds() {
    let folder = tempfile::tempdir().unwrap();
    for line in [
        "--help",
        "park init --help",
        "order change -h",
        "help log compare",
        "--version",
    ] {
        let words: Vec<&str> = line.split_whitespace().collect();
        let ended = wattle(folder.path(), &words).succeeded();
        assert!(ended.stdout.contains("wattle"), "{ended:?}");
        assert_eq!(ended.stderr, "", "{ended:?}");
    }
    let help = wattle(folder.path(), &["park", "init", "--help"]);
    // The introduction warns that the default prices are assumptions.
    wording::check(&help.stdout);
    let help = wattle(folder.path(), &["commands", "options"]);
    assert!(help.stdout.contains("WATTLE_URL"), "{help:?}");
}

#[test]
fn unreachable_node_has_its_own_exit_code_and_the_error_names_the_url() {
    let folder = tempfile::tempdir().unwrap();
    let url = closed_port::url();
    for line in [
        "book",
        "balance",
        "node status",
        "treasurer credit --participant 1 --limit 1",
    ] {
        let mut words: Vec<&str> = line.split_whitespace().collect();
        words.extend(["--url", &url]);
        wattle(folder.path(), &words).reported_with(6, &url);
    }
    // The same with the URL in the environment.
    let output = command(folder.path())
        .env("WATTLE_URL", &url)
        .arg("book")
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(6));
}

#[test]
fn command_succeeds_silently_when_stdout_is_closed() {
    let folder = tempfile::tempdir().unwrap();
    let passphrase = super::program::passphrase_file(folder.path(), "correct-horse");
    let words = ["key", "new", "--passphrase-file", &passphrase];
    wattle(folder.path(), &words).succeeded();
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut show = command(folder.path());
    show.args(["key", "show", "--passphrase-file", &passphrase]);
    let output = show.stdout(writer).stderr(Stdio::piped()).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    assert_eq!(output.stderr, b"", "{output:?}");
}

#[test]
fn empty_outbox_is_listed_without_a_node() {
    let folder = tempfile::tempdir().unwrap();
    let ended = wattle(folder.path(), &["outbox", "list"]).succeeded();
    wording::check(&ended.stdout);
    let ended = wattle(folder.path(), &["outbox", "list", "--json"]).succeeded();
    assert_eq!(ended.json(), serde_json::json!([]));
}
