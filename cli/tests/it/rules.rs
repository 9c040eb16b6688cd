//! Usage errors of the commands that later rule sets added.

use super::program::{CommandOutput, wattle};
use crate::closed_port;

/// Runs a command for which no node is reachable.
#[track_caller]
fn run(line: &str) -> CommandOutput {
    let folder = tempfile::tempdir().unwrap();
    let data_dir = folder.path().join("data");
    let url = closed_port::url();
    let mut words: Vec<&str> = line.split_whitespace().collect();
    words.extend(["--url", &url, "--timeout", "1", "--no-input"]);
    let ended = wattle(&data_dir, &words);
    assert!(!data_dir.exists(), "{line}");
    ended
}

#[test]
fn invalid_registrar_arguments_are_rejected_with_the_reason() {
    let reading = "correct reading --meter 1 --at #9 --register";
    for (line, values) in [
        ("registrar rules activate magic", "final-runs"),
        ("registrar certificate policy", "--cn"),
        ("registrar certificate policy --energytag", "--yield"),
        (
            "registrar certificate policy --energytag --yield 1.1",
            "0 1",
        ),
        ("registrar certificate policy --cn --yield 0.9", "--yield"),
        (
            "registrar certificate withdraw 9 --holder mill --quantity 5Wh --reason misread",
            "9",
        ),
        ("registrar rules activate", "<RULES>"),
        (&format!("{reading} 5Wh"), "--reason"),
        (&format!("{reading} 5 --reason misread"), "5"),
        ("registrar meter-reset --meter 1 --interval #9", "--last"),
        (
            "registrar meter-replace --meter 1 --interval #9 --last 5kWh --meter-key zz",
            "--meter-key",
        ),
        (
            "registrar meter-ratio --meter 1 --from #9 --register 5kWh --ratio 4:5",
            "4:5",
        ),
        ("registrar meter-assign --meter 1", "--point"),
        ("registrar point-end", "--point"),
        ("registrar key lift-freeze zz", "zz"),
        ("registrar affiliates set --group 1", "--member"),
        (
            "registrar affiliates set --group 1 --member 1 --dissolve",
            "--dissolve",
        ),
        (
            "registrar market halt --from 2026-12-01T00:01",
            "2026-12-01T00:01",
        ),
        ("registrar market bounds --floor 0", "--cap"),
        ("registrar market mode", "<MODE>"),
        ("registrar market mode auction", "call-auction"),
    ] {
        run(line).reported_with(2, values);
    }
}

const ORDER: &str = "buy 12.5kWh --point 1 --at #9 --price 0.65";

#[test]
fn invalid_tenant_arguments_are_rejected_with_the_reason() {
    let id = format!("{}-1-0", "f".repeat(64));
    for (line, values) in [
        (
            &*format!("{ORDER} --minimum 5kWh --fill-or-kill"),
            "--fill-or-kill",
        ),
        (&format!("{ORDER} --minimum 5"), "5"),
        (
            "buy 5kWh --price 0.65 --at 11:00-12:00 --intervals 8",
            "--intervals",
        ),
        (&format!("order change {id}"), "--quantity"),
        ("order change 7 --quantity 5kWh --limit 1", "7"),
        ("delegate add --key-file new.pem --until #99", "--day-money"),
        ("delegate revoke", "<PUBLIC>"),
        ("pool schedule --point 1", "--entry"),
        ("pool schedule --point 1 --clear --file x", "--clear"),
        ("pool schedule --point 1 --entry daily", "daily"),
        ("certificate show x", "x"),
        ("certificate transfer 1-9 --to mill --quantity 5", "5"),
        ("certificate cancel 1-9 --quantity 5kWh", "--point"),
        (
            "certificate cancel 1-9 --quantity 5kWh --point 1 --beneficiary fair",
            "--beneficiary",
        ),
        ("certificate match --point 1 --export d", "--policy"),
        ("carbon report --export d --trust --policy p", "--trust"),
    ] {
        run(line).reported_with(2, values);
    }
}

#[test]
fn invalid_schedule_is_rejected_before_contacting_a_node() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("schedule.toml");
    let words = [
        "pool",
        "schedule",
        "--point",
        "1",
        "--url",
        &closed_port::url(),
        "--timeout",
        "1",
        "--file",
        file.to_str().unwrap(),
    ];
    let run = || wattle(&folder.path().join("data"), &words);
    run().failed(1, "schedule.toml");
    std::fs::write(&file, "entries = [\"sun 10:00-10:07 enroll\"]").unwrap();
    run().assert_error_snapshot(2);
    std::fs::write(&file, "entries = [\"sun 10:00-10:15 enroll bid=0.6\"]").unwrap();
    run().failed(6, &closed_port::url());
}
