use super::*;
use crate::api::Problem;
use std::io::{Read as _, Write as _};
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use wattle_formats::rejection::Rejection;

/// Starts a server that sends a fixed response to each request and closes the connection.
fn mock_server(answer: &str) -> String {
    let answer = answer.to_owned();
    serve(move |_| answer.clone())
}

/// Starts a server whose response depends on the first bytes of the request.
fn serve(respond: impl Fn(&[u8]) -> String + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            let mut request = [0; 4096];
            let read = stream.read(&mut request).unwrap();
            let answer = respond(&request[..read]);
            let length = answer.split_once("\n\n").unwrap().1.len();
            let head = format!("\ncontent-length: {length}\nconnection: close\n\n");
            let answer = answer.replacen("\n\n", &head, 1);
            stream.write_all(answer.as_bytes()).unwrap();
        }
    });
    url
}

fn problem(status: u16, refusal: Option<Rejection>) -> String {
    let problem = Problem {
        code: refusal.map(Rejection::code),
        ..Problem::new(status, "name", "detail")
    };
    let text = serde_json::to_string(&problem).unwrap();
    format!("HTTP/1.1 {status} Status\n\n{text}")
}

#[test]
fn a_request_that_fails_at_one_node_goes_to_the_next() {
    let good = &format!("HTTP/1.1 200 OK\n\nnote\n\n— log {}\n", "A".repeat(92));
    for (bad, is_final) in [
        ("HTTP/1.1 502 Bad Gateway\n\n<html>", false),
        ("HTTP/1.1 503 Unavailable\n\n", false),
        ("HTTP/1.1 404 Not Found\n\n", false),
        (&problem(500, None), false),
        (&problem(404, None), false),
        // A node that has not seen the key's last events yet.
        (&problem(409, Some(Rejection::WrongSequence)), false),
        (&problem(409, Some(Rejection::SequenceUsed)), true),
        (&problem(400, None), true),
        ("HTTP/1.1 400 Bad Request\n\n", false),
    ] {
        let client = Client::new(&[mock_server(bad), mock_server(good)]).unwrap();
        let checkpoint = client.checkpoint();
        assert_eq!(checkpoint.is_err(), is_final, "{bad}: {checkpoint:?}");
    }
}

#[test]
fn old_checkpoint_missing_on_all_nodes_fails_without_retries() {
    let without = || mock_server(&problem(404, None));
    let client = Client::new(&[without(), without()]).unwrap();
    // Far longer than any test runs.
    let client = client.with_retries(Duration::from_secs(3_600));
    assert!(client.checkpoint_of(7).unwrap_err().is_not_found());
}

#[test]
fn base_url_must_be_a_valid_http_or_https_url() {
    for url in ["http://127.0.0.1:8080", "https://node-1.example"] {
        assert_eq!(base_url(&format!("{url}/")).unwrap(), url);
    }
    for url in [
        "",
        "127.0.0.1:80",
        "https://",
        "http://",
        "ftp://a",
        "http://a?b",
        "http:// ",
    ] {
        assert!(
            matches!(base_url(url), Err(ClientError::BadUrl { .. })),
            "{url:?}"
        );
    }
    assert!(Client::new(&[]).is_err());
}

/// A node whose key list reflects `committed` entries.
fn node(committed: u64, stale_ms: Option<u64>) -> String {
    let header = stale_ms.map_or_else(String::new, |age| format!("\nwattle-stale-ms: {age}"));
    let body = serde_json::json!({ "keys": [], "log": { "committed": committed, "sealed": 0 } });
    mock_server(&format!("HTTP/1.1 200 OK{header}\n\n{body}"))
}

#[test]
fn response_from_a_non_wattle_server_fails_over_to_the_next_node() {
    let tile = |kind| TilePath::new(kind, 0, 1).unwrap();
    for foreign in [
        "HTTP/1.1 200 OK\n\n",
        "HTTP/1.1 200 OK\n\n{}",
        "HTTP/1.1 200 OK\n\n<html>down for scheduled maintenance</html>",
        "HTTP/1.1 302 Found\nlocation: /login\n\n",
        "HTTP/1.1 401 Unauthorized\n\n",
        "HTTP/1.1 403 Forbidden\n\nx",
        &problem(403, None).replace("urn:wattle", "urn:other"),
    ] {
        let urls = [mock_server(foreign), node(7, None)];
        let client = Client::new(&urls).unwrap();
        assert_eq!(client.keys().unwrap().log.committed, 7, "{foreign}");
        assert_eq!(client.url(), urls[1]);

        // Every kind of request skips the foreign server, and the real node's error is the one
        // reported.
        let client =
            Client::new(&[mock_server(foreign), mock_server(&problem(503, None))]).unwrap();
        for error in [
            client.status().err(),
            client.genesis().err(),
            client.checkpoint().err(),
            client.evidence(&Hash::ZERO).err(),
            client.tile(&tile(TileKind::Entries)).err(),
            client.tile(&"tile/0/000.p/1".parse().unwrap()).err(),
            client.session().err(),
            client.report_meter_fault(MeterId(1), "").err(),
        ] {
            assert!(
                matches!(error, Some(ClientError::NoQuorum { .. })),
                "{foreign}: {error:?}"
            );
        }
    }
}

#[test]
fn a_stale_response_is_used_only_when_no_node_is_current() {
    let read = |urls: &[String]| {
        let client = Client::new(urls).unwrap();
        (
            client.keys().ok().map(|keys| keys.log.committed),
            client.stale_ms(),
        )
    };
    assert_eq!(read(&[node(1, Some(0)), node(2, None)]), (Some(2), None));
    let stale = [node(1, Some(90)), node(3, Some(10)), node(2, Some(50))];
    assert_eq!(read(&stale), (Some(3), Some(10)));
    // A current node's response wins, whether the key has since been revoked or added.
    let rejection = problem(403, None);
    assert_eq!(
        read(&[node(1, Some(9)), mock_server(&rejection)]),
        (None, None)
    );
    let outdated = rejection.replacen('\n', "\nwattle-stale-ms: 9\n", 1);
    assert_eq!(
        read(&[mock_server(&outdated), node(2, None)]),
        (Some(2), None)
    );
}

#[test]
fn lagging_node_cannot_cause_reuse_of_a_recorded_sequence_number() {
    use crate::outbox::OutboxError;
    use crate::{Author, Outbox};
    use wattle_formats::event::Action;
    use wattle_formats::keys::SigningKey;
    use wattle_formats::registration::Role;
    use wattle_market::interval::Timestamp;

    let folder = tempfile::tempdir().unwrap();
    let key = SigningKey::from_seed(&[9; 32]);
    let outbox = Outbox::open(folder.path()).unwrap();
    let signer = (Hash::ZERO, &key);
    let action = || (Action::PlaceImmediate(Vec::new()), Timestamp(0));
    let recorded = Author::new(Hash::ZERO, key.clone(), 7).sign(action().0, Timestamp(0));
    outbox
        .confirm(
            &recorded,
            &EventOutcome::from_codes(recorded.hash(), 1, &[0]),
        )
        .unwrap();

    let status = serde_json::json!({
        "key": key.public(), "role": Role::Treasurer, "next_sequence": 7, "added": 0,
        "frozen": false, "log": { "committed": 1, "sealed": 0 },
    });
    let behind = Client::new(&[mock_server(&format!("HTTP/1.1 200 OK\n\n{status}"))]).unwrap();
    let event = outbox.sign(&behind, signer, action()).unwrap();
    assert_eq!(event.body().sequence, 8);
    // That node rejects the event as too far ahead, which is no reason to renumber it.
    let error = outbox.renew(&behind, signer, 8).unwrap_err();
    assert!(
        matches!(error, OutboxError::Client(ClientError::NoQuorum { .. })),
        "{error}"
    );
    assert_eq!(outbox.waiting().unwrap(), [event]);
}

/// A node of `version` that gives `answer` to every request except that for its status, of which it
/// sends only the part that every version has. Also returns how often the status was requested.
fn node_of_version(version: &str, answer: &str) -> (String, Arc<AtomicUsize>) {
    let status = serde_json::json!({ "park": Hash::ZERO, "version": version });
    let answer = answer.to_owned();
    let asked = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&asked);
    let url = serve(move |request| {
        if request.starts_with(b"GET /v1/status ") {
            counter.fetch_add(1, Ordering::Relaxed);
            format!("HTTP/1.1 200 OK\n\n{status}")
        } else {
            answer.clone()
        }
    });
    (url, asked)
}

fn problem_with_detail(status: u16, detail: &str) -> String {
    let text = serde_json::to_string(&Problem::new(status, "name", detail)).unwrap();
    format!("HTTP/1.1 {status} Status\n\n{text}")
}

#[test]
fn misunderstanding_between_versions_names_the_side_to_upgrade() {
    // These are the words of the released nodes.
    let no_route = "/v1/keys was not found; see /openapi.json for the available endpoints";
    let no_parameter = "unknown parameter \"draft\"; this endpoint accepts from, to";
    for answer in [
        &problem_with_detail(404, no_route),
        &problem_with_detail(400, no_parameter),
        "HTTP/1.1 200 OK\n\n{}",
    ] {
        let error = |version| {
            let client = Client::new(&[node_of_version(version, answer).0]).unwrap();
            client.keys().unwrap_err()
        };

        let older = error("0.10.0").to_string();
        assert!(older.contains("runs Wattle 0.10.0"), "{older}");
        assert!(older.ends_with("upgrade the node"), "{older}");
        let newer = error("99.0.0").to_string();
        assert!(newer.ends_with("upgrade this program"), "{newer}");
        let same = error(env!("CARGO_PKG_VERSION"));
        assert!(!same.needs_upgrade(), "{same}");
    }
}

#[test]
fn ordinary_answers_cost_no_request_for_the_version() {
    let keys = serde_json::json!({ "keys": [], "log": { "committed": 7, "sealed": 0 } });
    for answer in [
        format!("HTTP/1.1 200 OK\n\n{keys}"),
        problem_with_detail(404, "participant 9 was not found"),
        problem_with_detail(400, "invalid interval"),
    ] {
        let (url, asked) = node_of_version("99.0.0", &answer);
        let result = Client::new(&[url]).unwrap().keys();
        assert!(
            !result.is_err_and(|error| error.needs_upgrade()),
            "{answer}"
        );
        assert_eq!(asked.load(Ordering::Relaxed), 0, "{answer}");
    }
}

#[test]
fn signed_request_to_a_node_that_is_too_old_fails_without_retries() {
    let (url, asked) = node_of_version("0.10.0", "HTTP/1.1 204 No Content\n\n");
    let credentials = Credentials {
        park: Hash::ZERO,
        key: wattle_formats::keys::SigningKey::from_seed(&[9; 32]),
    };
    let client = Client::new(&[url]).unwrap().with_credentials(credentials);
    // Far longer than any test runs.
    let client = client.with_retries(Duration::from_secs(3_600));

    let error = client.report_meter_fault(MeterId(1), "").unwrap_err();
    assert!(matches!(error, ClientError::NodeTooOld { .. }), "{error}");
    assert_eq!(asked.load(Ordering::Relaxed), 1);
}

#[test]
fn node_of_another_version_is_skipped_for_one_that_answers() {
    let (outdated, _) = node_of_version("0.10.0", "HTTP/1.1 200 OK\n\n{}");
    let client = Client::new(&[outdated, node(7, None)]).unwrap();
    assert_eq!(client.keys().unwrap().log.committed, 7);
}
