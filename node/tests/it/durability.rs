use crate::park::{Node, Park, participant, submit, wattled};
use crate::program::check_fatal;
use std::fs;
use std::io::Write as _;
use std::process::{Command, Stdio};
use wattle_market::interval::Timestamp;

/// Runs a node under strace; `None` where there is no strace, or it may not trace.
fn start_under_strace(park: &Park) -> Option<Node> {
    let probe = Command::new("strace")
        .args(["-f", "-e", "trace=fsync", "true"])
        .output();
    match probe {
        Ok(output) if output.status.success() => {}
        Ok(output) => {
            let reason = String::from_utf8_lossy(&output.stderr).into_owned();
            let _ = writeln!(
                std::io::stderr(),
                "skipped: strace may not trace here ({})",
                reason.trim()
            );
            return None;
        }
        Err(error) => {
            let _ = writeln!(
                std::io::stderr(),
                "skipped: no strace on the path ({error})"
            );
            return None;
        }
    }
    let mut command = Command::new("strace");
    command.stdin(Stdio::null()).stdout(Stdio::null());
    command.args([
        "-f",
        "-y",
        "-e",
        "trace=fsync,fdatasync",
        "-e",
        "signal=none",
        "-o",
    ]);
    command.arg(park.path("trace"));
    command
        .arg(env!("CARGO_BIN_EXE_wattled"))
        .args(["run", "--config"]);
    command.arg(park.config_path(1)).env("WATTLE_LOG", "warn");
    Some(Node::start(command, &park.path("node-1")))
}

/// The log is synced between each submission and its answer.
#[test]
fn each_batch_is_synced_to_disk_before_it_is_acknowledged() {
    let park = Park::new(1);
    let Some(node) = start_under_strace(&park) else {
        return;
    };
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    let trace = park.path("trace");
    let syncs = || {
        let text = fs::read_to_string(&trace).unwrap();
        let store = |line: &&str| line.contains("fdatasync(") && line.contains("/wal/");
        text.lines().filter(store).count()
    };
    for number in 1..=20 {
        let before = syncs();
        submit(&client, &mut registrar, participant(number));
        let after = syncs();
        assert!(
            after > before,
            "event {number} was acknowledged without a sync of the log"
        );
    }
    let reported = client_syncs(&node);
    assert!(
        reported <= syncs() as u64,
        "the node counts {reported} syncs that did not happen"
    );
}

fn client_syncs(node: &Node) -> u64 {
    let url = format!("{}/metrics", node.url());
    let text = ureq::get(&url)
        .call()
        .unwrap()
        .body_mut()
        .read_to_string()
        .unwrap();
    let line = text
        .lines()
        .find_map(|line| line.strip_prefix("wattle_disk_syncs_total "));
    line.unwrap().parse().unwrap()
}

#[test]
fn node_exits_with_an_error_after_one_disk_failure() {
    for fail_sync in [false, true] {
        fails_once(fail_sync);
    }
}

fn fails_once(fail_sync: bool) {
    let park = Park::new(1);
    let library = park.path("failing_disk.so");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/failing_disk.c");
    // Rust links with the same compiler.
    let compiled = Command::new("cc")
        .args(["-shared", "-fPIC", "-o"])
        .arg(&library)
        .args([source, "-ldl"])
        .status();
    assert!(compiled.unwrap().success());
    let armed = park.path("armed");
    let mut command = wattled(&park.config_path(1));
    command.env("LD_PRELOAD", &library).env("ARMED", &armed);
    if fail_sync {
        command.env("FAIL_SYNC", "1");
    }
    let node = Node::start(command, &park.path("node-1"));
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    submit(&client, &mut registrar, participant(1));

    fs::write(&armed, "").unwrap();
    let event = registrar.sign(participant(2), Timestamp(0));
    let url = node.url();
    let waits = std::thread::spawn(move || {
        let client = wattle_client::Client::new(&[url]).unwrap();
        client.submit(&event, std::time::Duration::from_secs(5))
    });
    let status = node.wait();
    let said = fs::read_to_string(park.path("node-1/stderr.log")).unwrap();
    assert_eq!(status.code(), Some(1), "{said}");
    assert!(!armed.exists(), "{said}");
    check_fatal(&said, "");
    // The request may have succeeded just before the failure; it only must not hang.
    drop(waits.join().unwrap());
}
