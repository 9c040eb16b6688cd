use crate::market::{meter_key, register};
use crate::park::{FIRST, Node, PATIENCE, Park, participant, submit};
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use wattle_client::api::{EventOutcome, EventState, Problem};
use wattle_client::{Author, ClientError, Outcome};
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::SignedEvent;
use wattle_formats::keys::SigningKey;
use wattle_formats::limits::EVENT_BYTES_MAX;
use wattle_market::interval::Timestamp;

/// Sends raw request bytes, and returns the response's status and body.
fn raw(node: &Node, request: &[u8]) -> (u16, String) {
    let mut stream = TcpStream::connect(node.http_addr()).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    // The node may answer and close before it has read everything.
    let _ = stream.write_all(request);
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer);
    let answer = String::from_utf8_lossy(&answer).into_owned();
    let status = answer
        .split(' ')
        .nth(1)
        .and_then(|status| status.parse().ok());
    let body = answer
        .split_once("\r\n\r\n")
        .map(|(_, body)| body.to_owned());
    (
        status.unwrap_or_else(|| panic!("no status in {answer:?}")),
        body.unwrap(),
    )
}

fn post(node: &Node, query: &str, body: &[u8]) -> (u16, String) {
    let head = format!(
        "POST /v1/events{query} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\
         content-length: {}\r\n\r\n",
        body.len()
    );
    raw(node, &[head.as_bytes(), body].concat())
}

pub fn get(node: &Node, target: &str) -> (u16, String) {
    let request = format!("GET {target} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n");
    raw(node, request.as_bytes())
}

fn problem(text: &str) -> Problem {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text:?}"))
}

#[test]
fn invalid_events_are_rejected_with_a_named_error_and_not_recorded() {
    let park = Park::new(1);
    let node = park.start(1);
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    submit(&client, &mut registrar, participant(1));
    let before = node.status().tree_size;

    let sign = |key: &SigningKey, sequence, park_id| -> SignedEvent {
        Author::new(park_id, key.clone(), sequence).sign(participant(2), Timestamp(0))
    };
    let id = park.id();
    let stranger = SigningKey::from_seed(&[77; 32]);
    let mut flipped = sign(&park.registrar, 2, id).bytes().to_vec();
    *flipped.last_mut().unwrap() ^= 1;
    let other_park = wattle_formats::hash::Hash([9; 32]);
    let mut newer = sign(&park.registrar, 2, id).bytes().to_vec();
    newer[49..53].copy_from_slice(&EDITIONS.0.last().unwrap().actions.to_le_bytes());
    let cases: [(&str, Vec<u8>, u16, u16); 9] = [
        ("nodes_too_old", newer, 409, 10),
        ("malformed_event", Vec::new(), 400, 1),
        ("malformed_event", vec![0xff; 500], 400, 1),
        ("event_too_large", vec![0; EVENT_BYTES_MAX + 1], 413, 2),
        ("bad_signature", flipped, 422, 3),
        (
            "bad_signature",
            sign(&park.registrar, 2, other_park).bytes().to_vec(),
            422,
            3,
        ),
        (
            "unknown_key",
            sign(&stranger, 1, id).bytes().to_vec(),
            422,
            4,
        ),
        (
            "wrong_sequence",
            sign(&park.registrar, 5_000, id).bytes().to_vec(),
            409,
            6,
        ),
        (
            "sequence_used",
            sign(&park.registrar, 1, id).bytes().to_vec(),
            409,
            7,
        ),
    ];
    for (name, body, status, code) in cases {
        let (found, text) = post(&node, "?wait_ms=5000", &body);
        let problem = problem(&text);
        assert_eq!(
            (found, problem.code, problem.name.as_str()),
            (status, Some(code), name)
        );
        assert!(problem.detail.ends_with('.'), "{}", problem.detail);
    }
    let refused = client
        .submit(&sign(&park.registrar, 1, id), PATIENCE)
        .unwrap_err();
    assert!(
        matches!(&refused, ClientError::Refused(r) if r.code == 7),
        "{refused}"
    );
    assert_eq!(node.status().tree_size, before);
    // A validly signed event that a rule rejects is recorded.
    let mut registrar = park.author(&client, &park.registrar);
    let event = registrar.sign(participant(1), Timestamp(0));
    let Outcome::Committed(outcome) = client.submit(&event, PATIENCE).unwrap() else {
        panic!("pending")
    };
    let (place, item) = outcome.first_refusal().unwrap();
    assert_eq!((place, item.name.as_str()), (0, "id_taken"));
    submit(&client, &mut registrar, participant(2));
}

#[test]
fn bad_requests_get_a_problem_document() {
    let park = Park::new(1);
    let node = park.start(1);
    let treasurer = park.credentials(&park.treasurer);
    let cases = [
        ("/nothing", 404, "not_found"),
        ("/v1/book", 400, "malformed_request"),
        ("/v1/book?interval=x", 400, "malformed_request"),
        ("/v1/book?interval=1&interval=2", 400, "malformed_request"),
        ("/v1/book?interval=1&hidden=2", 400, "malformed_request"),
        ("/v1/prices?from=2&to=1", 400, "malformed_request"),
        (
            "/v1/prices?from=0&to=18446744073709551615",
            400,
            "malformed_request",
        ),
        ("/v1/keys/zz", 400, "malformed_request"),
        ("/v1/events/0", 400, "malformed_request"),
        ("/v1/balance?participant=1", 401, "unauthorized"),
        ("/v1/registry", 401, "unauthorized"),
        ("/checkpoint/-1", 400, "malformed_request"),
        ("/checkpoint/7777", 404, "not_found"),
        ("/tile/0/0", 404, "not_found"),
        ("/tile/0/../../keys/log.pem", 404, "not_found"),
        ("/tile/0/%2e%2e/keys", 404, "not_found"),
        ("/tile/5/000", 404, "not_found"),
        ("/tile/entries/000", 401, "unauthorized"),
    ];
    for (target, status, name) in cases {
        let mut request = format!("GET {target} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n");
        let signed = treasurer.sign("GET", target, node.status().park_time_ms);
        for (header, value) in signed.headers().iter().filter(|_| status != 401) {
            request += &format!("{header}: {value}\r\n");
        }
        let (found, text) = raw(&node, (request + "\r\n").as_bytes());
        assert_eq!(
            (found, problem(&text).name.as_str()),
            (status, name),
            "{target}"
        );
    }
    let unknown = format!("/v1/keys/{}", SigningKey::from_seed(&[7; 32]).public());
    assert_eq!(get(&node, &unknown).0, 404);
    let delete = b"DELETE /v1/status HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";
    let (status, text) = raw(&node, delete);
    assert_eq!(
        (status, problem(&text).name.as_str()),
        (405, "method_not_allowed")
    );
    let long = format!("GET /?{} HTTP/1.1\r\nhost: x\r\n\r\n", "x".repeat(100_000));
    assert!([414, 431].contains(&raw(&node, long.as_bytes()).0));
    assert_eq!(raw(&node, b"nonsense\r\n\r\n").0, 400);
    assert_eq!(get(&node, "/livez"), (200, "ok\n".to_owned()));
}

#[test]
fn clients_that_send_slowly_or_hang_up_do_not_hold_up_others() {
    let park = Park::new(1);
    let node = park.start(1);
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    let mut slow = Vec::new();
    for _ in 0..200 {
        let mut stream = TcpStream::connect(node.http_addr()).unwrap();
        stream
            .write_all(b"POST /v1/events HTTP/1.1\r\nhost: x\r\ncontent-length: 50\r\n")
            .unwrap();
        slow.push(stream);
    }
    submit(&client, &mut registrar, participant(1));
    // The answer came while even the oldest slow client was still waiting for its own.
    slow[0].set_nonblocking(true).unwrap();
    let waiting = slow[0].peek(&mut [0]).unwrap_err();
    assert_eq!(waiting.kind(), std::io::ErrorKind::WouldBlock);

    // A client that disconnects right after sending cannot know the result. Resending the same
    // bytes returns one outcome, and the event is applied once.
    let event = registrar.sign(participant(2), Timestamp(0));
    for _ in 0..20 {
        let mut stream = TcpStream::connect(node.http_addr()).unwrap();
        let head = format!(
            "POST /v1/events?wait_ms=9000 HTTP/1.1\r\nhost: x\r\ncontent-length: {}\r\n\r\n",
            event.bytes().len()
        );
        let _ = stream.write_all(&[head.as_bytes(), event.bytes()].concat());
    }
    let Outcome::Committed(mut outcome) = client.submit(&event, PATIENCE).unwrap() else {
        panic!("pending")
    };
    assert_eq!(outcome.first_refusal(), None);
    // Only a submission that arrives before the commit gets a receipt, and a lookup never does.
    outcome.receipt = None;
    assert_eq!(
        client.event(&event.hash()).unwrap(),
        EventState::Committed(outcome)
    );
    submit(&client, &mut registrar, participant(3));
    assert_eq!(client.registry().unwrap().participants.len(), 3);
    drop(slow);
}

#[test]
fn node_signs_a_receipt_unless_the_sender_declines_it() {
    let park = Park::new(1);
    let node = park.start(1);
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    submit(&client, &mut registrar, participant(1));
    for (number, header, has_receipt) in [(2, "", true), (3, "Prefer: return=minimal\r\n", false)] {
        let event = registrar.sign(participant(number), Timestamp(0));
        let head = format!(
            "POST /v1/events?wait_ms=9000 HTTP/1.1\r\nhost: x\r\nconnection: close\r\n{header}\
             content-length: {}\r\n\r\n",
            event.bytes().len()
        );
        let (status, body) = raw(&node, &[head.as_bytes(), event.bytes()].concat());
        assert_eq!(status, 200, "{body}");
        let outcome: EventOutcome = serde_json::from_str(&body).unwrap();
        assert_eq!(outcome.first_refusal(), None);
        assert_eq!(outcome.receipt.is_some(), has_receipt);
    }
}

#[test]
fn readiness_and_metrics_reflect_the_node_state() {
    let park = Park::new(1);
    let node = park.start(1);
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    submit(&client, &mut registrar, participant(1));
    let (status, text) = get(&node, "/readyz?verbose");
    assert_eq!(status, 200, "{text}");
    for check in ["leader", "applied", "disk", "clock"] {
        assert!(text.contains(&format!("[+] {check}: ok\n")), "{text}");
    }
    let (_, text) = get(&node, "/metrics");
    for line in [
        "wattle_raft_is_leader 1",
        "wattle_alarms_total 0",
        "wattle_events_promised 0",
    ] {
        assert!(
            text.contains(&format!("\n{line}\n")),
            "{line} is not in\n{text}"
        );
    }
    let leaves = node.status().tree_size;
    assert!(
        text.contains(&format!("\nwattle_log_leaves {leaves}\n")),
        "{text}"
    );
}

#[test]
fn oversized_bodies_are_rejected_without_waiting_for_their_end() {
    let park = Park::stepped(FIRST);
    let node = park.start(1);
    register(&park, &node.client(), FIRST);
    let status = |target: &str, rest: &str| {
        let signed =
            park.credentials(&meter_key(1))
                .sign("POST", target, node.status().park_time_ms);
        let signed = signed
            .headers()
            .map(|(name, value)| format!("{name}: {value}\r\n"))
            .concat();
        let mut stream = TcpStream::connect(node.http_addr()).unwrap();
        write!(
            stream,
            "POST {target} HTTP/1.1\r\nhost: x\r\n{signed}{rest}"
        )
        .unwrap();
        let line = BufReader::new(stream).lines().next().unwrap().unwrap();
        line.split(' ').nth(1).unwrap().to_owned()
    };
    for target in ["/v1/events", "/v1/evidence", "/v1/meters/1/notice"] {
        for expect in ["", "expect: 100-continue\r\n"] {
            let rest = format!("{expect}content-length: 50000000\r\n\r\n");
            assert_eq!(status(target, &rest), "413", "{target} {expect}");
        }
    }
    let chunked = format!(
        "transfer-encoding: chunked\r\n\r\nffff\r\n{}",
        "x".repeat(0xffff)
    );
    assert_eq!(status("/v1/events", &chunked), "413");
    assert_eq!(post(&node, "", &vec![0xff; EVENT_BYTES_MAX]).0, 400);
}
