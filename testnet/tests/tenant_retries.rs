//! Orders whose request or answer is lost, and what a tenant or a script does next.

use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::{fs, thread};

use serde_json::{Value, json};

use crate::founding::FoundingFixture;
use crate::tenant::{ask, code, started};

const FIRST: &str = "buy 10kWh --price 0.3 --at 2027-03-01T11:00";
const OTHER: &str = "buy 12kWh --price 0.3 --at 2027-03-01T12:00";

#[derive(Debug, Clone, Copy, PartialEq)]
enum Loss {
    Request,
    Answer,
}

/// The URL of a relay to a node that breaks off this many submissions.
fn lossy(node: &str, loss: Loss, count: usize) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let (node, left) = (node.to_owned(), Arc::new(AtomicUsize::new(count)));
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let (node, left) = (node.clone(), left.clone());
            thread::spawn(move || relay(client, &node, loss, &left));
        }
    });
    url
}

fn relay(mut client: TcpStream, node: &str, loss: Loss, left: &AtomicUsize) -> io::Result<()> {
    let mut upstream = TcpStream::connect(node)?;
    let is_cut = Arc::new(AtomicBool::new(false));
    let (mut answers, mut back) = (upstream.try_clone()?, client.try_clone()?);
    let is_answer_cut = is_cut.clone();
    thread::spawn(move || {
        let mut buffer = [0; 8192];
        while let Ok(length @ 1..) = answers.read(&mut buffer) {
            if is_answer_cut.load(Ordering::SeqCst) || back.write_all(&buffer[..length]).is_err() {
                break;
            }
        }
        back.shutdown(Shutdown::Both)
    });

    let mut buffer = [0; 8192];
    while let length @ 1.. = client.read(&mut buffer)? {
        let take = || left.try_update(Ordering::SeqCst, Ordering::SeqCst, |n| n.checked_sub(1));
        if buffer.starts_with(b"POST /v1/events") && take().is_ok() {
            if loss == Loss::Request {
                break;
            }
            is_cut.store(true, Ordering::SeqCst);
        }
        upstream.write_all(&buffer[..length])?;
    }
    upstream.shutdown(Shutdown::Both)
}

#[track_caller]
fn fail(park: &FoundingFixture, node: &str, loss: Loss, line: &str) {
    let url = lossy(node, loss, usize::MAX);
    assert_eq!(code(park, &format!("--url {url} --json {line}")), 6);
}

/// The hour, the kWh and the limit in fen of some orders.
fn rows(orders: &Value) -> Vec<(String, i64, i64)> {
    let row = |order: &Value| {
        let number = |key: &str| order[key].as_i64().unwrap();
        let time = order["interval_time"].as_str().unwrap()[11..].to_owned();
        (time, number("quantity") / 1_000, number("limit") / 10_000)
    };
    orders.as_array().unwrap().iter().map(row).collect()
}

/// Checks the book, and empties it.
#[track_caller]
fn take_book(park: &FoundingFixture, expected: &[(&str, i64, i64)]) {
    let list = ask(park, "orders");
    let expected = expected.iter().map(|row| (row.0.to_owned(), row.1, row.2));
    assert_eq!(rows(&list["orders"]), Vec::from_iter(expected));
    assert_eq!(list["unconfirmed"], json!([]));
    ask(park, "cancel --all");
}

fn assert_no_evidence(park: &FoundingFixture) {
    let listed = park.done("desk", "evidence list --json").0;
    let listed: Value = serde_json::from_str(&listed).unwrap();
    assert_eq!(listed["evidence"], json!([]));
}

#[test]
fn retry_places_a_failed_order_once_whatever_ran_in_between() {
    let (park, node, _advance) = started();
    for loss in [Loss::Request, Loss::Answer] {
        for (between, is_repeated) in [
            ("", true),
            (OTHER, true),
            ("outbox resend", true),
            ("cancel --at 2027-03-01T13:00", true),
            ("cancel --at 2027-03-01T11:00-12:00", false),
            ("cancel --all", false),
        ] {
            fail(&park, &node, loss, FIRST);
            let list = ask(&park, "orders");
            let lengths = ["orders", "unconfirmed"].map(|key| rows(&list[key]).len());
            assert_eq!(
                lengths,
                if loss == Loss::Request {
                    [0, 1]
                } else {
                    [1, 0]
                }
            );

            if !between.is_empty() {
                ask(&park, between);
            }
            let retried = ask(&park, FIRST);
            assert_eq!(retried["repeated"], is_repeated, "{loss:?}, {between}");
            let both = [("11:00", 10, 30), ("12:00", 12, 30)];
            take_book(&park, &both[..1 + usize::from(between == OTHER)]);
        }
    }

    // Once the order is reported, the same command means another one.
    fail(&park, &node, Loss::Answer, FIRST);
    ask(&park, FIRST);
    ask(&park, FIRST);
    take_book(&park, &[("11:00", 10, 30); 2]);
    assert_no_evidence(&park);
}

#[test]
fn retry_survives_a_queued_cancellation_and_a_full_connection() {
    let (park, node, _advance) = started();
    // The point's 1 MW is 250 kWh in an interval, so a second order would not fit.
    let large = "buy 400kWh --price 0.3 --at 2027-03-01T11:00-11:30";
    fail(&park, &node, Loss::Answer, large);
    fail(&park, &node, Loss::Request, "cancel --at 2027-03-01T11:15");
    fail(&park, &node, Loss::Request, large);

    let (_, said) = park.done("mill", &format!("{large} --dry-run"));
    assert!(said.contains("would not be added"), "{said}");
    let (table, _) = park.done("mill", large);
    assert!(
        table.contains("no longer open") && table.contains("placed: 1."),
        "{table}"
    );
    take_book(&park, &[("11:00", 200, 30)]);
    assert_no_evidence(&park);
}

#[test]
fn retry_with_a_renewed_key_places_the_order_once() {
    let (park, node, _advance) = started();
    for loss in [Loss::Request, Loss::Answer] {
        fail(&park, &node, loss, FIRST);
        fs::remove_file(park.path("mill/key.pem")).unwrap();
        let key = park.done("mill", "key new --no-passphrase").0;
        park.done("desk", &format!("registrar key add {key} --tenant mill"));

        let retried = ask(&park, FIRST);
        ask(&park, "outbox resend");
        assert_eq!(
            retried["orders"][0],
            ask(&park, "orders")["orders"][0]["order"]
        );
        take_book(&park, &[("11:00", 10, 30)]);
    }
    assert_no_evidence(&park);
}

#[test]
fn change_keeps_what_a_failed_change_has_set() {
    let (park, node, _advance) = started();
    let placed = ask(&park, FIRST);
    let change = format!("order change {}", placed["orders"][0].as_str().unwrap());

    fail(
        &park,
        &node,
        Loss::Request,
        &format!("{change} --limit 0.25"),
    );
    ask(&park, &format!("{change} --quantity 5kWh"));
    take_book(&park, &[("11:00", 5, 25)]);
}

#[test]
fn order_with_a_warning_is_placed_although_nobody_reads_it() {
    let (park, _, _advance) = started();
    let (reader, writer) = io::pipe().unwrap();
    drop(reader);

    let mut shell = park.beside("sh");
    shell.args([
        "-c",
        "wattle --data-dir mill buy 10kWh --price 1.1 --at 2027-03-01T11:00",
    ]);
    assert!(shell.stderr(writer).output().unwrap().status.success());
    take_book(&park, &[("11:00", 10, 110)]);
}

#[test]
fn another_price_is_a_question_whose_remedy_changes_the_failed_order() {
    let (park, node, _advance) = started();
    let cheaper = FIRST.replace("0.3", "0.25");
    for between in ["outbox list", "outbox resend"] {
        fail(&park, &node, Loss::Request, FIRST);
        park.done("mill", between);
        let refused = park.run("mill", &cheaper);
        assert_eq!(refused.status.code(), Some(2));
        let said = String::from_utf8(refused.stderr).unwrap();
        let (_, remedy) = said.split_once("run: wattle ").unwrap();

        park.done("mill", remedy.split_once(" [unconfirmed_order]").unwrap().0);
        take_book(&park, &[("11:00", 10, 25)]);
    }

    fail(&park, &node, Loss::Request, FIRST);
    let listed = park.done("mill", "outbox list").0;
    assert!(
        listed.contains("11:00") && listed.contains("0.3000"),
        "{listed}"
    );
    ask(&park, &format!("{cheaper} --yes"));
    take_book(&park, &[("11:00", 10, 30), ("11:00", 10, 25)]);

    fail(&park, &node, Loss::Request, FIRST);
    let id = ask(&park, "orders")["unconfirmed"][0]["order"].clone();
    let said = park.done("mill", &format!("cancel {}", id.as_str().unwrap()));
    assert_eq!(said.0, "1 order cancelled\n");
    take_book(&park, &[]);
    assert_no_evidence(&park);
}

#[test]
fn range_that_would_be_rejected_in_part_places_nothing_in_either_form() {
    let (park, _, _advance) = started();
    // The point's 1 MW is 250 kWh in an interval.
    ask(&park, "buy 245kWh --price 0.3 --at 2027-03-01T11:15");
    for form in ["", " --json"] {
        let range = format!("buy 40kWh --price 0.3 --at 2027-03-01T11:00-12:00{form}");
        assert_eq!(code(&park, &range), 4);
    }
    take_book(&park, &[("11:15", 245, 30)]);
}

#[test]
fn order_beside_a_failed_one_stops_only_if_it_overlaps_or_has_no_time() {
    let (park, node, _advance) = started();
    fail(&park, &node, Loss::Answer, FIRST);
    assert_eq!(code(&park, &FIRST.replace("10kWh", "11kWh")), 2);
    assert_eq!(code(&park, "buy 11kWh --price 0.3"), 2);

    ask(&park, OTHER);
    take_book(&park, &[("11:00", 10, 30), ("12:00", 12, 30)]);
}

#[test]
fn cancellation_lists_the_firm_orders_that_remain() {
    let (park, _, advance) = started();
    let firm = ask(&park, "buy 10kWh --price 0.3 --at 2027-02-28T23:45");
    let other = ask(&park, OTHER);
    advance("2027-02-28T23:36");

    let result = ask(&park, "cancel --all");
    assert_eq!(result["cancelled"], other["orders"]);
    assert_eq!(result["remaining"][0]["order"], firm["orders"][0]);
    assert!(park.done("mill", "cancel --all").0.contains("23:45"));
}

#[test]
fn submission_that_cannot_be_stored_is_not_called_saved() {
    let (park, _, _advance) = started();
    let lock = park.path("desk/outbox/lock");
    fs::remove_file(&lock).unwrap();
    fs::create_dir(&lock).unwrap();

    let deposit = "treasurer deposit --participant mill --amount 5 --reference b";
    let said = String::from_utf8(park.run("desk", deposit).stderr).unwrap();
    assert!(said.contains("neither saved nor sent"), "{said}");
}

#[test]
fn guides_cron_job_orders_once_through_lost_answers() {
    let (park, node, _advance) = started();
    let guide = include_str!("../../docs/guides/tenant/orders.md");
    let (_, job) = guide.split_once("```bash\n").unwrap();
    let job = job.split_once("```").unwrap().0;

    // The park's clock is not this machine's.
    let stand_ins = "date() { echo 2027-03-01; }\nsleep() { echo retried >&2; }\n";
    let ran = park
        .beside("sh")
        .args(["-c", &format!("{stand_ins}{job}")])
        .env("WATTLE_DATA_DIR", "mill")
        .env("WATTLE_URL", lossy(&node, Loss::Answer, 3))
        .output()
        .unwrap();
    let said = String::from_utf8(ran.stderr).unwrap();
    assert!(ran.status.success() && said.contains("retried"), "{said}");

    let quantities = rows(&ask(&park, "orders")["orders"]).into_iter();
    assert_eq!(Vec::from_iter(quantities.map(|row| row.1)), [10; 4]);
    assert_no_evidence(&park);
}
